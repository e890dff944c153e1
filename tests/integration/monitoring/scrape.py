#!/usr/bin/env python3
"""What `observe --listen` serves in a lab, before and after the primary dies, and which alerts that fires.

usage: scrape.py FARSHORE
"""
import os
import pathlib
import re
import subprocess
import sys
import urllib.request

import promtool
from labs import Failure, Lab, Say
from servers import server_path

FARSHORE = sys.argv[1]
UNSCHEDULED = {"FarshoreCheckStopped"}  # this observer has no --check-interval; pages.py has that


def get(url: str) -> str:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60) as response:
        return response.read().decode()


def wait_for_alerts(say: Say, url: str, firing: set[str], patterns: list[str]) -> None:
    """Wait for a scrape that has every pattern and that, if it stayed so, would fire exactly these alerts."""
    def is_reached() -> bool:
        text = get(f"{url}/metrics")
        if not all(re.search(f"^{pattern}$", text, flags=re.M) for pattern in patterns):
            return False
        promtool.run("check", "metrics", text=text)
        try:
            promtool.test_rules([promtool.case("scrape", promtool.samples(text), firing)])
        except Failure as error:
            raise ValueError(str(error)) from error  # say.wait() tries again, and reports the last error
        return True
    say.wait(f"the alerts are {sorted(firing)}", is_reached, 90)


def play(lab: Lab, say: Say, log: pathlib.Path) -> None:
    say.wait("the observer listens", lambda: re.search(r"/healthz on \S+\n", log.read_text()), 10)
    url = re.search(r"/healthz on (\S+)", log.read_text())[1]
    wait_for_alerts(say, url, UNSCHEDULED, ["farshore_status 0", "farshore_observer_state 3", "farshore_observer_recording 2"])
    lab.fault("kill", "rg1")
    wait_for_alerts(say, url, {"FarshoreRegionDown", "FarshoreWritesFailing", *UNSCHEDULED},
                    [r'farshore_region_verdict\{region="rg1".*\} 6', r'farshore_write_age_seconds\{via="rg1".*\} ([3-9]\d|\d{3,})\.\d+'])
    say.check(get(f"{url}/healthz") == "ok\n", "the observer is healthy while the primary is down")


def main() -> int:
    promtool.program()
    say = Say("scrape")
    with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "10") as lab:
        log = pathlib.Path(lab.dir, "logs", "scraped.log")
        with log.open("w") as file:
            observer = subprocess.Popen([FARSHORE, "--config", lab.config, "observe", "--listen", "0"], stdout=file,
                                        env=dict(os.environ, XDG_STATE_HOME=str(log.parent)))
        try:
            play(lab, say, log)
            observer.terminate()
            say.check(observer.wait(120) == 0, "SIGTERM stops the observer with exit code 0")
        finally:
            observer.kill()
            observer.wait()
    return 0


if __name__ == "__main__":
    sys.exit(main())
