#!/usr/bin/env python3
"""How the size of a stream affects a failover that keeps its name.

For each size, ORDERS (three replicas, messages of 16 KiB) is filled and its region is killed. The table has the seconds from the run's
first step until a nats.go publisher works again, the seconds of the copy, the write gap of the swap, the seconds until DONE, and the
seconds in which a plain mirror of the same stream catches up afterwards. The server is the last of FARSHORE_NATS_SERVERS.
"""
import argparse
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "integration", folder) for folder in ("support", "keep_names")]
from deployment import Deployment, check, server_version  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402

MESSAGE_BYTES = 16 * 1024
PUBLISHERS = 64


def fill(site, megabytes):
    count = megabytes * 10**6 // MESSAGE_BYTES // PUBLISHERS

    def publish(_):
        site.publish("orders.bulk", (os.urandom(MESSAGE_BYTES // 2).hex() for _ in range(count)), "east")

    with ThreadPoolExecutor(PUBLISHERS) as pool:
        list(pool.map(publish, range(PUBLISHERS)))
    site.wait_until_mirrored()


def fail_over(site):
    """Returns when its first step began, and its steps by id."""
    words = site.run_words("failover", site.plan("failover", retry_on=AFTER_LOSS), waive=["G23:*", "G33:*"])
    began, steps = None, {}
    command = [site.program, "--config", site.config, *words, "--json"]
    with subprocess.Popen(command, env=site.env, stdout=subprocess.PIPE, text=True) as run:
        for line in map(json.loads, run.stdout):
            print(line, file=sys.stderr)
            if "ms" in line:
                began = began or time.time() - line["ms"] / 1000
                steps[line["step"]] = line
    check("the failover is DONE", run.returncode == 0, steps)
    return began, steps


def time_plain_mirror(site):
    last, began = site.info("ORDERS")["state"]["last_seq"], time.time()
    site.ask("STREAM.CREATE.PLAIN", {"name": "PLAIN", "mirror": {"name": "ORDERS"}, "num_replicas": 3, "placement": {"cluster": "west"}})
    while site.info("PLAIN")["state"]["last_seq"] < last:
        time.sleep(0.1)
    return time.time() - began


def measure(farshore, megabytes):
    with Deployment(farshore, servers=3, origins={"ORDERS": {"subjects": ["orders.>"]}}) as site:
        fill(site, megabytes)
        apps = site.start_apps("a", ["publish:orders.new"])
        apps.wait_until_working()
        site.wait_until_observed()
        site.lose("east")
        began, steps = fail_over(site)
        done = time.time()
        back = min(line["at"] for line in apps.results() if line["at"] > began and "error" not in line)
        gap_ms = max(step.get("gap_ms") or 0 for step in steps.values())
        site.ask("STREAM.DELETE.ORDERS_MIRROR")  # it is catching up, too
        return back - began, steps["mirror.ORDERS"]["ms"] / 1000, gap_ms / 1000, done - began, time_plain_mirror(site)


def main():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("farshore")
    words.add_argument("megabytes", type=int, nargs="*", default=[0, 1000])
    options = words.parse_args()
    rows = [(size, measure(os.path.abspath(options.farshore), size)) for size in options.megabytes]
    print("| server | MB | publisher | copy | write gap | DONE | plain mirror |\n" + "|---" * 7 + "|")
    for size, row in rows:
        print(f"| {'.'.join(map(str, server_version()))} | {size} | " + " | ".join(f"{seconds:.1f}" for seconds in row) + " |")


if __name__ == "__main__":
    main()
