#!/usr/bin/env python3
"""A drill in which Route 53 moves DNS by itself: the alarm, the notification, a failover and a failback.

usage: flip_health.py FARSHORE STOP_AT

Route 53 is a double that evaluates its health checks. A real PowerDNS stands for its name servers, and returns what the double
would answer. The SECONDARY of one name has no health check, and that of the other has one.
"""

import contextlib
import copy
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import dns_servers
import plays
from failover_loss import come_back
from failover_scene import Run, Scene
from guards import AFTER_LOSS, AFTER_RESTART
from labs import Failure, Watch, verdict
from servers import die_with_parent

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
import route53
import webhooks

API, NATS = NAMES = "api.corp.test.", "nats.corp.test."
HOME, AWAY = "192.0.2.10", "198.51.100.10"
Json = dict[str, Any]


class Drill:
    def __init__(self, scene: Scene, zone: dns_servers.PowerDNS, aws: route53.Route53, receiver: webhooks.Receiver) -> None:
        self.scene, self.zone, self.aws, self.receiver, self.check = scene, zone, aws, receiver, scene.say.check
        aws.check("rg2")
        for name, more in ((API, {}), (NATS, {"HealthCheckId": "rg2"})):
            aws.add(name, "A", [HOME], 5, Failover="PRIMARY", SetIdentifier="rg1", HealthCheckId="rg1")
            aws.add(name, "A", [AWAY], 5, Failover="SECONDARY", SetIdentifier="rg2", **more)
        self.original = self.records()
        aws.on_change = self.publish
        aws.check("rg1")
        self.configure()

    def configure(self) -> None:
        address = f"127.0.0.1:{self.zone.port}"
        provider = {"name": "main", "type": "route53", "zone": route53.ZONE, "url": f"http://127.0.0.1:{self.aws.port}",
                    "key_file": self.zone.file("aws.key", route53.KEY), "secret_file": self.zone.file("aws.secret", route53.SECRET),
                    "servers": [address]}
        records = [{"name": name, "type": "A", "provider": "main", "targets": {"rg1": [HOME], "rg2": [AWAY]}} for name in NAMES]
        hooks = [{"name": "pager", "type": "pagerduty", "url": f"{self.receiver.url}/pagerduty/key",
                  "routing_key_file": self.zone.file("pager.key", "0123456789abcdef0123456789abcdef")},
                 {"name": "audit", "type": "json", "url": f"{self.receiver.url}/json/key"}]
        self.scene.config = self.scene.lab.config + ".dns"
        with open(self.scene.lab.config, encoding="utf-8") as file, open(self.scene.config, "w", encoding="utf-8") as out:
            out.write(f"{file.read()}\ndns: {json.dumps({'resolvers': [address], 'providers': [provider], 'records': records})}\n"
                      f"notifications: {json.dumps({'webhooks': hooks})}\n")
        os.chmod(self.scene.config, 0o600)  # a webhook's URL is a secret

    def publish(self) -> None:
        for name in NAMES:
            self.zone.change(name, "A", self.aws.resolve(name, "A"))

    def records(self) -> list[Json]:
        return copy.deepcopy([one for name in NAMES for one in self.aws.find(name, "A")])

    def expect_answers(self, value: str, title: str) -> None:
        found = [self.zone.ask(name).values for name in NAMES]
        self.check(found == [{value}] * 2, f"{title}: {found}")

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.scene.farshore, "--config", self.scene.config, *words], check=False,
                              env=self.scene.environment, capture_output=True, text=True, timeout=120)

    def wait_status(self, title: str, no_writes: bool, answering: str, reason: str) -> Json:
        found: Json = {}

        def is_shown() -> bool:
            done = self.command("status", "--json")
            found.update(json.loads(done.stdout), code=done.returncode)
            return all(row["no_writes"] is no_writes and row.get("failover", {}).get("answering") == answering and
                       reason in row["failover"]["text"] for row in found["dns"])

        try:
            self.scene.say.wait(title, is_shown, 60)
        except Failure as failure:
            raise Failure(f"{failure}: {found.get('dns')}") from failure
        return found

    def is_paging(self) -> bool:
        return any(key.endswith("/dns/no-writes") for key in set(self.receiver.open_alerts))

    def notices(self) -> list[Json]:
        return [one for one in self.receiver.accepted("/json") if one["dedup_key"].endswith("/dns/no-writes")]

    @contextlib.contextmanager
    def observer(self) -> Iterator[None]:
        with subprocess.Popen([self.scene.farshore, "--config", self.scene.config, "observe", "--no-record"],
                              env=self.scene.environment, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent) as process:
            try:
                yield
            finally:
                process.terminate()

    def run(self, verb: str) -> Json:
        plan = self.scene.wait_plan(verb, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
        warnings = [row for row in plan["guards"] if row["id"] in ("G18", "G30") and row["state"] != "GO"]
        self.check(not warnings, f"the {verb} needs no waiver for DNS: {warnings}")
        code, last = Run(self.scene, verb, "--confirm", plan["confirm"], *self.scene.waivers(plan)).end(240)
        self.check(code == 0, f"{verb}: {last['text']}")
        return plan

    def only_the_check_fails(self) -> None:
        self.aws.check("rg1", content=0)
        self.expect_answers(AWAY, "DNS has moved by itself")
        status = self.wait_status("status shows that the SECONDARY answers, and why", True, "SECONDARY", "unhealthy (0 of 16")
        self.check(status["code"] == 2, f"status is critical: {status['code']}")
        self.check(status["next"]["text"].startswith("repair the DNS health check of rg1"), f"no flip is advised: {status['next']}")
        metrics = self.command("status", "--prometheus").stdout
        self.check(f'farshore_dns_no_writes{{name="{API}",type="A",provider="main"}} 1' in metrics, "the metric is 1")
        lack = self.scene.plan("flip", "--to", "rg1")["lack"]
        self.check("SECONDARY failover record answers" in lack and "already points" not in lack, f"plan flip says why: {lack}")
        found = next(row for row in json.loads(self.command("check", "--json").stdout)["checks"] if row["id"] == "dns")
        text = json.dumps(found)
        self.check("which accepts no writes" in text and "unhealthy (0 of 16" in text and "`zone`" not in text,
                   f"check names the health check: {text}")
        self.scene.say.wait("the alarm pages", lambda: self.is_paging() and bool(self.notices()), 90)
        notice = self.notices()[0]
        self.check(notice["severity"] == "critical" and "to rg2" in notice["summary"] and "SECONDARY" in notice["detail"], f"{notice}")
        self.aws.check("rg1")
        self.scene.say.wait("the alarm resolves when the check recovers", lambda: not self.is_paging(), 60)

    def the_region_fails(self) -> None:
        self.scene.lab.fault("kill", "rg1")
        self.aws.check("rg1", content=0)
        with Watch(self.scene.farshore, self.scene.config, self.scene.say) as watch:
            watch.wait("rg1 is DOWN", lambda line: verdict(line, "rg1") == "DOWN", 90)
        self.scene.say.wait("clients that arrive before the streams page", self.is_paging, 90)
        plan = self.run("failover")
        self.check([row["failover"]["pins"] for row in plan["dns"]] == [True] * 2, "both pairs are pinned, although DNS had moved")
        self.scene.say.wait("the failover resolves the alarm", lambda: not self.is_paging(), 60)

    def the_region_returns(self) -> None:
        come_back(self.scene)
        self.aws.check("rg1")
        self.expect_answers(AWAY, "the recovered check sends no client to the fenced region")
        self.aws.check("rg2", content=0)
        self.expect_answers(AWAY, "nor does a failing check of the standby")
        self.aws.check("rg2")
        self.wait_status("status shows the pin", False, "PINNED", "pinned")

    def the_pin_is_reverted(self) -> None:
        """As `terraform apply` would."""
        pinned = self.records()
        self.aws.replace(self.original)
        status = self.wait_status("clients in the fenced region are an alarm", True, "PRIMARY", "healthy (16 of 16")
        self.check(status["code"] == 2 and status["next"]["text"].startswith("flip DNS to rg2"), f"a flip is advised: {status['next']}")
        self.scene.say.wait("that pages too", self.is_paging, 90)
        self.aws.replace(pinned)
        self.scene.say.wait("and resolves", lambda: not self.is_paging(), 60)

    def fail_back(self) -> None:
        self.aws.check("rg1", content=0)
        plan = self.scene.wait_plan("failback", waive=["G13", "G18"], retry_on=AFTER_RESTART)
        warnings = [row["text"] for row in plan["guards"] if (row["id"], row["state"]) == ("G18", "WARN")]
        self.check(any("reports unhealthy" in text for text in warnings), f"G18 warns of a failback while the check fails: {warnings}")
        self.aws.check("rg1")
        self.run("failback")
        self.check(self.records() == self.original, f"the records are as they were: {self.records()}")
        self.expect_answers(HOME, "clients are back")
        self.wait_status("the PRIMARY answers again", False, "PRIMARY", "healthy (16 of 16")
        states = [one["state"] for one in self.notices()]
        self.check(states == ["DNS NO WRITES", "ENDED"] * 3, f"each alarm was posted once, and the failback raised none: {states}")
        self.check(not self.receiver.problems, f"the notifications are valid: {self.receiver.problems}")


def play(scene: Scene) -> None:
    aws = route53.Route53("corp.test.")
    aws.status_burst = 100  # the observer and the commands share the account
    with dns_servers.PowerDNS() as zone, webhooks.Receiver() as receiver, contextlib.ExitStack() as stack:
        aws.start()
        stack.callback(aws.stop)
        drill = Drill(scene, zone, aws, receiver)
        with drill.observer():
            drill.wait_status("status shows that the PRIMARY answers", False, "PRIMARY", "healthy (16 of 16")
            drill.only_the_check_fails()
            drill.the_region_fails()
            drill.the_region_returns()
            drill.the_pin_is_reverted()
            drill.fail_back()


if __name__ == "__main__":
    plays.run(plays.Row("health", play, has_observer=False))
