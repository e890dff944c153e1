#!/usr/bin/env python3
"""The unprepared night: stock contexts, no observer, no buckets, and the primary is dead before farshore first runs.

usage: night.py FARSHORE

Every run is the command that `plan` printed, given to a shell. The meta leader lists the streams of a region that has shut down at
once, and those of a crashed one only after 150 to 240 s. offline.py shortens that wait.
"""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys

import parts
from checks import check, retry
from servers import KILL, TERM
from testbed import Testbed

FARSHORE = os.path.abspath(sys.argv[1])
# account, stream, subject, consumer, further config
STREAMS = (("ORDERS", "ORDERS", "orders", "worker", {"max_age": 72 * 3600 * 10**9}),
           ("ORDERS", "JOBS", "jobs", "runner", {"retention": "workqueue"}),
           ("BILLING", "ORDERS", "invoices", "worker", {}))
MESSAGES = 5


class Night(Testbed):
    def __init__(self, regions=None):
        super().__init__(regions, farshore=FARSHORE)
        self.config = os.path.join(self.dir, "the night.yaml")
        self.env["PATH"] = os.path.dirname(FARSHORE) + os.pathsep + self.env["PATH"]

    def publish(self, account, region, subject):
        client = self.client(account, region)
        try:
            return client.request(subject + ".new", {}) or {}
        finally:
            client.close()

    def fill(self):
        self.add_stream("ORDERS", "east", "AUDIT", subjects=["audit.>"])
        for account, stream, subject, consumer, more in STREAMS:
            self.add_stream(account, "east", stream, subjects=[subject + ".>"], **more)
            self.api(account, "east", f"CONSUMER.DURABLE.CREATE.{stream}.{consumer}",
                     {"stream_name": stream, "config": {"durable_name": consumer, "ack_policy": "explicit", "max_deliver": 7}})
            if stream != "JOBS":  # before 2.11 a work queue with a consumer cannot be mirrored
                for _ in range(MESSAGES):
                    retry("an ack", lambda account=account, subject=subject: self.publish(account, "east", subject).get("seq"))
            self.add_stream(account, "west", stream + "_MIRROR", mirror={"name": stream})
        for account in ("ORDERS", "BILLING"):
            retry("the mirror", lambda account=account: self.info(account, "ORDERS_MIRROR")["state"]["messages"] == MESSAGES)

    def info(self, account, stream):
        return self.api(account, "west", "STREAM.INFO." + stream)

    def streams(self):
        return [name for account in ("ORDERS", "BILLING") for name in self.api(account, "west", "STREAM.NAMES")["streams"]]

    def consumer(self, account):
        return self.api(account, "west", "CONSUMER.INFO.ORDERS_MIRROR.worker")

    def save(self, name, value):
        path = os.path.join(self.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            json.dump(value, file, indent=2)
        return path

    def lose_east(self, number):
        self.kill("east", number)
        self.wait_for_meta_leader()
        self.init()

    def init(self):
        contexts = [word for account in ("SYS", "ORDERS", "BILLING") for word in ("--context", self.context(account, "west"))]
        done = self.farshore("config", "init", "--force", *contexts)
        check("config init writes a file", done.returncode == 0, done)
        with open(self.config, encoding="utf-8") as file:
            text = re.sub(r"^verdict:.*\n(?: .*\n)*", "", file.read(), flags=re.MULTILINE)
        with open(self.config, "w", encoding="utf-8") as file:
            file.write(text.replace("keep_names: true", "keep_names: false") + "verdict: {hold: 8s, clear: 2s}\n")

    def plan(self, *words):
        done = self.farshore("plan", *words, "--json")
        check("plan prints JSON", done.stdout.startswith("{"), done)
        return json.loads(done.stdout)

    def shell(self, command, is_interrupted=False):
        """Runs a `farshore run` command; returns the lines of its JSON. An interrupt comes after the first fence."""
        with subprocess.Popen(["sh", "-c", f"exec {command} --json"], env=self.env, cwd=self.dir, text=True,
                              stdout=subprocess.PIPE) as run:
            lines = []
            for line in run.stdout:
                lines.append(json.loads(line))
                if is_interrupted and lines[-1].get("step", "").startswith("fence."):
                    run.send_signal(signal.SIGINT)
                    is_interrupted = False
        check("a run over TLS exits without a crash", run.returncode in (0, 2, 3), run.returncode)
        return lines

    def paste(self, plan, is_interrupted=False):
        """Runs the command at the end of a plan's text to its end."""
        command = re.search(r"^ +(farshore run .*)$", plan.stdout, re.MULTILINE)
        check("the plan prints a command", command, plan.stdout + plan.stderr)
        lines = self.shell(command[1], is_interrupted)
        if is_interrupted and lines[-1]["result"] == "STOPPED":
            print("resuming after:", lines[-1]["text"], flush=True)
            lines += self.shell(shlex.join(["farshore", "--config", self.config, "run", "--resume", lines[-1]["run"], "--reason", "again"]))
        check("the pasted command ends DONE", lines[-1]["result"] == "DONE", lines)
        return lines

    def check_writes(self):
        for account, stream, subject, _, _ in STREAMS:
            ack = retry("an ack", lambda a=account, s=subject: (ack := self.publish(a, "west", s)).get("seq") and ack)
            check(f"{account}/{stream} takes writes again", ack["stream"] == stream + "_MIRROR", ack)


def guard(plan, name):
    return next(row for row in plan["guards"] if row["id"] == name)


def from_the_servers():
    with Night() as nats:
        nats.fill()
        nats.init()
        healthy = nats.farshore("plan", "failover")
        check("a healthy region is refused without waiting", healthy.returncode == 2 and "hold" not in healthy.stderr, healthy)
        nats.lose_east(TERM)

        plan = nats.farshore("plan", "failover")
        check("plan waits for the hold, and says so", "for the hold" in plan.stderr, plan)
        check("only the work queue is a STOP",
              re.findall(r"^STOP +\S.*\((G.*)\)$", plan.stdout, re.MULTILINE) == ["G23:ORDERS/JOBS"], plan.stdout)
        check("the stream without a mirror is named", re.search(r"^WARN +\S*AUDIT: no mirror", plan.stdout, re.MULTILINE), plan.stdout)
        check("the unknown floors are a stated risk",
              re.search(r"^WARN .*consumers at unknown positions", plan.stdout, re.MULTILINE), plan.stdout)
        check("plan creates nothing", "KV_FARSHORE_LOCK" not in nats.streams())

        lines = nats.paste(plan, is_interrupted=True)
        check("the first step creates the buckets", lines[0]["step"] == "setup" and "FARSHORE_JOURNAL" in nats.streams(), lines)
        nats.check_writes()
        for account in ("ORDERS", "BILLING"):
            consumer = nats.consumer(account)
            config = consumer["config"]
            check(f"the consumer in {account} has its own config, and gets every message",
                  (config["max_deliver"], config["deliver_policy"], consumer["num_pending"]) == (7, "all", MESSAGES + 1), consumer)

        back = nats.plan("return")
        check("plan return knows which streams moved", (back["moment"], len(back["streams"])) == ("READY", len(STREAMS)), back)
        check("plan return says that the hosts must be filled in", "never seen from here" in nats.farshore("plan", "return").stdout)
        status = nats.farshore("status", "--for", "5s").stdout
        check("status does not wait for a hold",
              "will be declared DOWN" not in status and ("repair east" in status or "next: reclaim" in status), status)
        check("status does not take the run for an observer", "observer: none" in status, status)
        home, nats.env["XDG_STATE_HOME"] = nats.env["XDG_STATE_HOME"], os.path.join(nats.dir, "another machine")
        back = nats.plan("return", "--for", "6s")
        check("another machine does not advise starting as always", (back["moment"], back["exit_code"]) == ("UNKNOWN", 3), back)
        nats.env["XDG_STATE_HOME"] = home

        nats.start("east")
        whole = retry("a failback with the work queue", lambda: (plan := nats.plan("failback"))["streams"] and plan)
        check("a work queue stops a failback in its plan", "JOBS" in guard(whole, "G7")["text"] and whole["exit_code"] == 2, whole)

        def planned():
            plan = nats.farshore("plan", "failback", "--streams", "BILLING/ORDERS")
            return plan if plan.returncode in (0, 1) else print(plan.stdout[:400], flush=True)

        nats.paste(retry("a failback that can run", planned, 180))
        ack = retry("an ack", lambda: (ack := nats.publish("BILLING", "east", "invoices")).get("seq") and ack)
        check("a failback finds the night's run, and loses nothing", (ack["stream"], ack["seq"]) == ("ORDERS", MESSAGES + 2), ack)


def from_files():
    with Night() as nats:
        nats.fill()
        infos = {account: nats.info(account, "ORDERS") for account in ("ORDERS", "BILLING")}
        files = ["--stream-config", "ORDERS=" + nats.save("orders $1.json", infos["ORDERS"]),
                 "--stream-config", nats.save("jobs.json", nats.info("ORDERS", "JOBS")["config"])]
        billing = nats.save("billing.json", infos["BILLING"])
        stale = nats.save("stale.json", {**infos["BILLING"]["config"], "subjects": ["old.>"]})
        nats.lose_east(KILL)

        remedy = guard(nats.plan("failover", "--for", "3s"), "G7")["remedy"]
        check("the remedy for an unseen config names both ways", "--stream-config" in remedy and "Wait" in remedy, remedy)
        refused = nats.farshore("run", "failover", "--for", "3s", "--confirm", "x", "--reason", "a test", "--json")
        check("a refused run has a remedy", refused.returncode == 3 and json.loads(refused.stdout)["remedy"], refused)
        plan = nats.plan("failover", "--for", "3s", "--stream-config", billing)
        check("a name that two accounts have needs the account", "ACCOUNT=FILE" in plan["lack"], plan)
        plan = nats.plan("failover", "--for", "3s", *files, "--stream-config", "BILLING=" + stale)
        check("a file with other subjects than the stream is a STOP", "old.>" in guard(plan, "G7")["text"], plan)

        plan = nats.farshore("plan", "failover", "--verbose", *files, "--stream-config", "BILLING=" + billing)
        check("the plan says that the consumers come later", "farshore plan consumers" in plan.stdout, plan.stdout)
        nats.paste(plan)
        nats.check_writes()

        # What a server says when it shuts down: the meta leader lists its streams at once, not minutes later.
        system, goodbye = nats.client("SYS", "west"), json.dumps({"name": "east-n1", "cluster": "east", "id": "TEST"})
        system.send(f"PUB $SYS.SERVER.TEST.SHUTDOWN {len(goodbye)}\r\n{goodbye}\r\n")
        system.request("$SYS.REQ.SERVER.PING", {})
        system.close()
        nats.paste(nats.farshore("plan", "consumers", "--unknown-floors", "skip"))
        consumer = nats.consumer("BILLING")
        check("a consumer that skips gets only what came after the failover", consumer["num_pending"] == 1, consumer)


def main():
    if not shutil.which("openssl"):
        print("skipped: no openssl")
        sys.exit(77)
    for part in parts.select([from_the_servers, from_files]):
        part()


if __name__ == "__main__":
    main()
