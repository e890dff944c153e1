#!/usr/bin/env python3
"""A failover with nothing prepared: no observer, no buckets, and no configuration before the crash. Names are kept.

usage: tests/integration/run tests/bench/unprepared.py FARSHORE [--streams N] [--late SECONDS]

A 3+3+1 deployment runs in operator mode with TLS, two accounts and the default hold. The primary is killed, and the
commands follow that an operator would paste: `config init`, `plan failover`, the `run offline` that the waiting plan
prints, and the plan's `run failover`. The region is DOWN one hold after the kill; an operator who comes later than that
is counted from the first command. The floor is a second crash, after which this script lists the configs, fences and
promotes by itself.
"""
import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from measuring import judge
from night import FARSHORE, Night
from checks import retry

HOLD_S, TARGET_S = 60, 20
ACCOUNTS = ("ORDERS", "BILLING")


class Deployment(Night):
    def __init__(self, count):
        super().__init__({"east": 3, "west": 3, "arbiter": 1})
        self.names = [(ACCOUNTS[number % 2], f"S{number}") for number in range(count)]
        self.peak_mib = 0.0
        self.each(self.create)
        retry("a meta leader in west", self.lead_from_west)

    def each(self, work):
        with ThreadPoolExecutor(16) as pool:
            return list(pool.map(lambda row: work(*row), self.names))

    def create(self, account, name):
        self.add_stream(account, "east", name, subjects=[name + ".>"])
        self.api(account, "east", f"CONSUMER.DURABLE.CREATE.{name}.worker",
                 {"stream_name": name, "config": {"durable_name": "worker", "ack_policy": "explicit"}})
        retry("an ack", lambda: self.publish(account, "east", name).get("seq"))
        self.add_stream(account, "west", name + "_MIRROR", mirror={"name": name})
        retry("the mirror", lambda: self.info(account, name + "_MIRROR")["state"]["messages"])

    def lead_from_west(self):
        if self.wait_for_meta_leader().startswith("west"):
            return True
        self.api("SYS", "west", "META.LEADER.STEPDOWN", {"placement": {"cluster": "west"}})
        return time.sleep(1)

    def spawn(self, words, **pipes):
        return subprocess.Popen(words, env=self.env, cwd=self.dir, text=True, **pipes)

    def finish(self, process):
        """Returns the standard output, and notes the peak memory."""
        out = process.stdout.read()
        self.peak_mib = max(self.peak_mib, os.wait4(process.pid, 0)[2].ru_maxrss / 1024)
        return out

    def run(self, command):
        end = json.loads(self.finish(self.spawn([*shlex.split(command), "--json"], stdout=subprocess.PIPE,
                                                stderr=subprocess.DEVNULL)).splitlines()[-1])
        if end["result"] != "DONE":
            raise SystemExit(f"{command}: {end}")

    def watch_acks(self, acked):
        """Publishes to every stream until each has acknowledged; appends the time of each first ack."""
        for account in ACCOUNTS:
            threading.Thread(target=self.watch_account, args=(account, acked), daemon=True).start()

    def watch_account(self, account, acked):
        client, waiting = self.client(account, "west"), {name for owner, name in self.names if owner == account}

        def read():
            for line in client.file:
                if line.startswith(b"PING"):
                    client.send("PONG\r\n")
                elif b'"seq"' in line and b'"error"' not in line:
                    if (name := json.loads(line)["stream"].removesuffix("_MIRROR")) in waiting:
                        waiting.discard(name)
                        acked.append(time.monotonic())

        threading.Thread(target=read, daemon=True).start()
        while waiting:
            client.send("".join(f"PUB {name}.new {client.inbox}.1 0\r\n\r\n" for name in list(waiting)))
            time.sleep(0.1)


def measure(count, late):
    with Deployment(count) as nats:
        contexts = [word for account in ("SYS", *ACCOUNTS) for word in ("--context", nats.context(account, "west"))]
        nats.kill("east")
        killed, acked = time.monotonic(), []
        time.sleep(late)
        down = max(killed + HOLD_S, time.monotonic())
        nats.farshore("config", "init", *contexts).check_returncode()
        plan = nats.spawn([FARSHORE, "--config", nats.config, "plan", "failover"], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        nats.run(next(line for line in plan.stderr if line.lstrip().startswith("farshore run offline")))
        flagged = time.monotonic()
        text = nats.finish(plan)
        planned = time.monotonic()
        if not (command := re.search(r"^ +(farshore run failover .*)$", text, re.MULTILINE)):
            raise SystemExit(text)
        nats.watch_acks(acked)
        nats.run(command[1])
        done = time.monotonic()
        retry("every ack", lambda: len(acked) == count)
        print(f"seconds after DOWN: flagged {flagged - down:.1f}, plan printed {planned - down:.1f}, first ack {acked[0] - down:.1f}, "
              f"last ack {acked[-1] - down:.1f}, DONE {done - down:.1f}; peak memory {nats.peak_mib:.0f} MiB", flush=True)
        return acked[-1] - down


def floor(count):
    with Deployment(count) as nats:
        system, clients, acked = nats.client("SYS", "west"), {account: nats.client(account, "west") for account in ACCOUNTS}, []
        mirrors = {name: nats.info(account, name + "_MIRROR")["config"] for account, name in nats.names}
        nats.kill("east")
        nats.watch_acks(acked)
        time.sleep(2)

        def send(client, subject, body):
            client.send(f"PUB {subject} {client.inbox}.0 {len(data := json.dumps(body))}\r\n{data}\r\n")

        def flag(event, body):
            for name in nats.regions["east"]:
                send(system, "$SYS.SERVER.FLOOR." + event, body(name))
            system.request("$SYS.REQ.SERVER.PING.JSZ", {"leader_only": True})

        begin = time.monotonic()
        flag("SHUTDOWN", lambda name: {"name": name})
        configs = {row["config"]["name"]: row["config"] for client in clients.values()
                   for row in client.request("$JS.API.STREAM.LIST", {})["streams"]}
        listed = time.monotonic()
        flag("STATSZ", lambda name: {"server": {"name": name, "id": name, "cluster": "east", "jetstream": True, "seq": 1}, "statsz": {}})
        for account, name in nats.names:
            send(clients[account], "$JS.API.STREAM.UPDATE." + name, {**configs[name], "subjects": [f"_FENCED.{name}.>"]})
        while sum(client.request("$JS.API.STREAM.NAMES", {"subject": "_FENCED.>"})["total"] for client in clients.values()) < count:
            if time.monotonic() - begin > 60:
                raise SystemExit("the floor's fences did not commit")
            time.sleep(0.01)
        for account, name in nats.names:
            send(clients[account], f"$JS.API.STREAM.UPDATE.{name}_MIRROR",
                 {**mirrors[name], "mirror": None, "subjects": configs[name]["subjects"]})
        retry("every ack", lambda: len(acked) == count)
        print(f"floor: configs {listed - begin:.2f} s, last ack {acked[-1] - begin:.2f} s")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore")
    parser.add_argument("--streams", type=int, default=5, choices=range(2, 257), metavar="N")
    parser.add_argument("--late", type=float, default=0, help="seconds from the kill to the first command")
    args = parser.parse_args()
    seconds = measure(args.streams, args.late)
    floor(args.streams)
    sys.exit(0 if judge(f"{args.streams} streams, from DOWN to the last ack", seconds, TARGET_S, "s") else 1)


if __name__ == "__main__":
    main()
