#!/usr/bin/env python3
"""Ctrl-C ends a run's wait for a throttling provider while it plans, but never a change that is on its way.

usage: flip_interrupted.py FARSHORE STOP_AT

The provider is the double of Cloudflare. A real PowerDNS stands in for the zone's servers.
"""
import json
import pathlib
import signal
import sys
import threading
import time
from typing import Any

import dns_servers
import plays
from failover_scene import Run, Scene
from guards import AFTER_KILLED_RUN

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
import cloudflare

NAME, HOME, AWAY = "www.cloud.test.", "192.0.2.10", "198.51.100.10"


class Holding(cloudflare.Cloudflare):
    """Answers a write only when the test lets it."""

    def __init__(self) -> None:
        super().__init__("cloud.test")
        self.has_write, self.may_answer = threading.Event(), threading.Event()

    def serve_one(self, request: Any) -> Any:
        if request.method != "GET":
            self.has_write.set()
            self.may_answer.wait(60)
        return super().serve_one(request)


def while_planning(scene: Scene, cloud: Holding, words: list[str]) -> None:
    cloud.fault("throttle", 1000, seconds=50)
    run = Run(scene, *words, may_repeat=False)
    scene.say.wait("the plan's read is throttled", lambda: cloud.faults["throttle"] < 1000, 60)
    run.process.send_signal(signal.SIGINT)
    code, last = run.end()
    scene.say.check(code == 3 and last["result"] == "REFUSED" and "interrupted" in last["text"], f"the run ends ({code}): {last}")
    scene.say.check(cloud.faults["throttle"] == 999 and not cloud.has_write.is_set(), "it did not wait to ask again, and changed nothing")
    cloud.fault("none")


def while_changing(scene: Scene, cloud: Holding, words: list[str]) -> None:
    run = Run(scene, *words)
    scene.say.wait("the change is on its way",
                   lambda: cloud.has_write.is_set() or (run.process.poll() is not None and not run.is_repeated()), 120)
    run.process.send_signal(signal.SIGINT)
    time.sleep(1)  # a run that abandons the request does so now
    cloud.may_answer.set()
    _, last = run.end()
    lines = [line for line in scene.journal(last["run"]) if line.get("step", "").startswith("flip.")]
    scene.say.check([row["content"] for row in cloud.records] == [HOME], "the record has changed")
    scene.say.check([line["outcome"] for line in lines if line["kind"] == "outcome"][:1] == ["OK"], "the journal has the provider's answer")


def play(scene: Scene) -> None:
    scene.environment = {name: value for name, value in scene.environment.items() if not name.lower().endswith("_proxy")}
    cloud = Holding()
    cloud.add(NAME, "A", AWAY, 60)
    cloud.start()
    try:
        with dns_servers.PowerDNS() as server:
            own = [f"127.0.0.1:{server.port}"]
            provider = {"name": "cloud", "type": "cloudflare", "zone": "cloud.test", "servers": own,
                        "url": f"http://127.0.0.1:{cloud.port}{cloudflare.API}", "key_file": server.file("cf.token", cloudflare.TOKEN)}
            dns = {"resolvers": own, "providers": [provider],
                   "records": [{"name": NAME, "type": "A", "provider": "cloud", "targets": {"rg1": [HOME], "rg2": [AWAY]}}]}
            scene.config = scene.lab.config + ".dns"
            pathlib.Path(scene.config).write_text(f"{pathlib.Path(scene.lab.config).read_text()}\ndns: {json.dumps(dns)}\n")
            plan = scene.wait_plan("flip", "--to", "rg1", waive=["G13"], retry_on=AFTER_KILLED_RUN)
            words = ["flip", "--to", "rg1", "--confirm", plan["confirm"], *scene.waivers(plan)]
            while_planning(scene, cloud, words)
            while_changing(scene, cloud, words)
    finally:
        cloud.may_answer.set()
        cloud.stop()


if __name__ == "__main__":
    plays.run(plays.Row("interrupted", play))
