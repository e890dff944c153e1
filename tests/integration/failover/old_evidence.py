#!/usr/bin/env python3
"""Configs change after farshore has seen them for the last time, and no message is dropped because of that.

usage: old_evidence.py FARSHORE
"""
import json
import os
import re
import subprocess

import parts
from checks import retry
from night import FARSHORE, Night, check
from servers import KILL

HOUR = 3600 * 10**9
MESSAGES = 6
DEATH = ("--assert-death", "a test")


class Site(Night):
    def call(self, subject, body=None, region="east"):
        return self.api("ORDERS", region, subject, body)

    def update(self, stream, **changes):
        self.call("STREAM.UPDATE." + stream, {**self.call("STREAM.INFO." + stream)["config"], **changes})

    def add_consumer(self, stream, name):
        self.call(f"CONSUMER.DURABLE.CREATE.{stream}.{name}",
                  {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit"}})

    def write(self, *subjects):
        for subject in subjects * (MESSAGES // len(subjects)):
            retry("an ack", lambda subject=subject: self.publish("ORDERS", "east", subject).get("seq"))

    def carry_out(self, *words):
        def planned():
            plan = self.farshore("plan", *words)
            return plan if plan.returncode in (0, 1) else print(plan.stdout[:600], flush=True)
        return self.paste(retry("a plan of " + words[0], planned))

    def status(self):
        return json.loads(self.farshore("status", "--json").stdout)


def raised_limits():
    """A fence and an unfence from outdated files. The files of KEPT and TOPIC are up to date."""
    outdated = {"MSGS": {"max_msgs": 2}, "BYTES": {"max_bytes": 100}, "AGE": {"max_age": 10**9, "duplicate_window": 10**9},
                "KEYS": {"max_msgs_per_subject": 2}}
    current = {"KEPT": {"description": "Orders", "max_msgs": 50, "max_bytes": 10**6, "max_age": HOUR, "max_msgs_per_subject": 3},
               "TOPIC": {"retention": "interest"}}
    with Site() as nats:
        if not nats.monitor("west-n1", "varz")["version"].startswith("2.9."):  # which cannot change a retention
            outdated["ACKED"] = {"retention": "interest"}
        files, configs = [], {}
        for name, limits in {**outdated, **current}.items():
            nats.add_stream("ORDERS", "east", name, subjects=[name + ".>"], **current.get(name, {}))
            if name == "TOPIC":
                nats.add_consumer(name, "reader")
            nats.write(name + ".a", name + ".b")
            nats.add_stream("ORDERS", "west", name + "_MIRROR", mirror={"name": name})
            info = nats.call("STREAM.INFO." + name)
            configs[name] = info["config"]
            files += ["--stream-config", nats.save(name + ".json", {**info, "config": {**info["config"], **limits}})]
        nats.lose_east(KILL)
        nats.carry_out("reopen", *files, *DEATH)
        for watchdog in nats.keepers():  # it would resend the fence with the returning server's own config
            os.kill(watchdog, KILL)
        nats.start("east")

        def read(is_fenced):
            infos = {name: nats.call("STREAM.INFO." + name) for name in configs}
            return all(info["config"]["subjects"][0].startswith("_FENCED.") == is_fenced for info in infos.values()) and infos
        for verb, is_fenced in (("the fence", True), ("the unfence", False)):
            if not is_fenced:
                lines = nats.carry_out("unfence", "--from", "east", "--to", "west")
            infos = retry(verb, lambda is_fenced=is_fenced: read(is_fenced))
            counts = {name: info["state"]["messages"] for name, info in infos.items()}
            check(verb + " deletes no message", set(counts.values()) == {MESSAGES}, counts)
        for name, limits in outdated.items():
            text = next(line["text"] for line in reversed(lines) if line.get("step") == "unfence." + name)
            check(f"the unfence names the limit that {name} lacks", f"SET ITS {next(iter(limits))} AGAIN" in text, text)
        if any("KEPT has its subjects, but SET ITS max_bytes AGAIN" in line.get("text", "") for line in lines):
            configs["KEPT"]["max_bytes"] = -1  # the arbiter leads the meta group, and has no space to reserve
        for name in current:
            retry(f"the original config of {name}", lambda name=name: nats.call("STREAM.INFO." + name)["config"] == configs[name], 20)


def check_unseen_stream(nats):
    """Only the meta leader knows NEWS. The failover has left it behind, and every later process must learn that."""
    status = nats.farshore("status")
    check("status names the stream that is still down", status.returncode == 2 and "still down after the failover: NEWS" in status.stdout,
          status.stdout)
    found = nats.status()
    check("its JSON says so", (found["applications"]["state"], found["coverage"]["still_down"]) == ("MISSING", 1), found)
    found = json.loads(nats.farshore("plan", "return", "--json").stdout)
    check("plan return says so", [row["stream"] for row in found["still_down"]] == ["NEWS"], found)
    found = nats.farshore("check")
    check("check says so", found.returncode == 2 and re.search(r"failover has left .*NEWS", found.stdout), found.stdout)
    nats.carry_out("offline", *DEATH)
    nats.carry_out("failover", "--keep-names", "--create-empty", "NEWS", *DEATH)
    check("it accepts writes once it is created empty", nats.publish("ORDERS", "west", "news.a").get("stream") == "NEWS")
    names = nats.call("CONSUMER.NAMES.NEWS", region="west")["consumers"]
    check("it has its consumer", names == ["reader"], names)
    status = nats.farshore("status")
    check("status no longer names it as down", "still down" not in status.stdout, status.stdout)


def dead_observer():
    with Site() as nats:
        nats.add_stream("ORDERS", "east", "ORDERS", subjects=["orders.>"], max_msgs=2)
        nats.add_stream("ORDERS", "west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
        for name in ("kept", "deleted"):
            nats.add_consumer("ORDERS", name)
        nats.init()
        check("setup creates the buckets", nats.farshore("setup", "--yes").returncode == 0)
        with subprocess.Popen([FARSHORE, "--config", nats.config, "observe"], env=nats.env, stdout=subprocess.DEVNULL) as observer:
            try:
                nats.wait_until_saved("deleted")
            finally:
                observer.kill()
        nats.update("ORDERS", max_msgs=100, subjects=["orders.>", "refunds.>"])
        nats.call("CONSUMER.DELETE.ORDERS.deleted")
        nats.add_consumer("ORDERS", "added")
        nats.write("orders")
        status = retry("a dead observer", lambda: (found := nats.status())["observer"]["state"] == "OLD" and found)
        check("a dead observer is a warning", status["exit_code"] == 1 and "observer" in status["summary"], status["summary"])
        nats.add_stream("ORDERS", "east", "NEWS", subjects=["news.>"])
        nats.add_consumer("NEWS", "reader")

        nats.kill("east")
        nats.wait_for_meta_leader()
        retry("a command in NEXT", lambda: "plan failover" in (nats.status()["next"]["command"] or ""))
        plan = nats.farshore("plan", "failover", *DEATH)
        check("the plan stops, and names offline", plan.returncode == 2 and "farshore plan offline" in plan.stdout, plan.stdout)
        nats.carry_out("offline", *DEATH)
        nats.carry_out("failover", "--keep-names", *DEATH)
        info = nats.call("STREAM.INFO.ORDERS", region="west")
        check("the stream has its messages and its latest config",
              (info["state"]["messages"], info["config"]["max_msgs"], len(info["config"]["subjects"])) == (MESSAGES, 100, 2), info)
        names = nats.call("CONSUMER.NAMES.ORDERS", region="west")["consumers"]
        check("it has its latest consumers", sorted(names) == ["added", "kept"], names)
        check_unseen_stream(nats)


def last_moment():
    """The observer has saved everything else, so no plan asks the meta leader for a config."""
    with Site() as nats:
        nats.add_stream("ORDERS", "east", "ORDERS", subjects=["orders.>"])
        nats.add_stream("ORDERS", "west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
        nats.add_stream("ORDERS", "west", "REPORTS", subjects=["reports.>"])
        nats.add_stream("ORDERS", "east", "ARCHIVE", mirror={"name": "REPORTS"})
        nats.add_consumer("ORDERS", "kept")
        nats.init()
        check("setup creates the buckets", nats.farshore("setup", "--yes").returncode == 0)
        with subprocess.Popen([FARSHORE, "--config", nats.config, "observe"], env=nats.env, stdout=subprocess.DEVNULL) as observer:
            try:
                nats.wait_until_saved("kept")
            finally:
                observer.kill()
        nats.add_stream("ORDERS", "east", "NEWS", subjects=["news.>"])
        nats.add_consumer("NEWS", "reader")
        nats.add_stream("ORDERS", "east", "REPORTS_MIRROR", mirror={"name": "REPORTS"})
        nats.kill("east")
        nats.wait_for_meta_leader()
        lines = nats.carry_out("failover", "--keep-names", *DEATH)
        check("the outcome counts the stream, and neither mirror", "STILL DOWN: 1 stream" in lines[-1]["text"], lines[-1])
        check_unseen_stream(nats)


if __name__ == "__main__":
    for part in parts.select([raised_limits, dead_observer, last_moment]):
        part()
