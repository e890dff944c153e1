#!/usr/bin/env python3
"""What an origin with very many messages costs as it moves, dies, returns, and comes home.

usage: large_origin.py FARSHORE [--messages N] [--tail N]

AGENTESE of a lab gets N messages (10^6). It is switched over and back; then its region is cut off with a tail, dies, its streams fail
over, it returns, is reconciled, and fails back. For each run a table has its seconds, the most memory that farshore and a server had
meanwhile, how long no write was taken, and the longest answer of the meta group to a new consumer. Messages are counted at the end. The
server is FARSHORE_NATS_SERVER. Nothing is judged by time.
"""
import argparse
import json
import os
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "integration", folder) for folder in ("support", "failover")]
from failover_loss import come_back  # noqa: E402 # pylint: disable=wrong-import-position
from failover_scene import Run, Scene, version_of  # noqa: E402 # pylint: disable=wrong-import-position
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from labs import Lab, Say  # noqa: E402 # pylint: disable=wrong-import-position
from ledger import Roamer  # noqa: E402 # pylint: disable=wrong-import-position
from measuring import UNDER_LOAD  # noqa: E402
from servers import server_path  # noqa: E402
from writer import Writer  # noqa: E402 # pylint: disable=wrong-import-position

STREAM, HEIR, PROBED = "AGENTESE", "AGENTESE_MIRROR", "PROBED"
LIMIT_S = 1800
COLUMNS = ("s", "farshore MiB", "server MiB", "no writer s", "meta s")


class Pulse(Roamer):
    """Asks for one thing all the time; `worst_s`: how long it was not done."""

    def __init__(self, ports, *questions):
        super().__init__(ports)
        self.questions, self.worst_s, self.done_at = questions, 0.0, time.monotonic()
        self.start()

    def serve(self, wire):
        while not self.is_over.wait(0.05):
            answers = [wire.request(subject, body, 1) for subject, body in self.questions]
            if all(answer and "error" not in answer for answer in answers):
                now = time.monotonic()
                self.worst_s, self.done_at = max(self.worst_s, now - self.done_at), now

    def take(self):
        """The worst since it was last taken."""
        worst_s = max(self.worst_s, time.monotonic() - self.done_at)
        self.worst_s = 0.0
        return worst_s


class Memory(threading.Thread):
    """The most that processes had, by their names."""

    def __init__(self, lab):
        super().__init__(daemon=True)
        self.lab, self.most, self.is_over = lab, {}, threading.Event()
        self.start()

    def run(self):
        while not self.is_over.wait(0.2):
            for pid in filter(str.isdigit, os.listdir("/proc")):
                try:
                    with open("/proc/%s/cmdline" % pid, encoding="utf-8") as file:
                        words = file.read().split("\0")
                    with open("/proc/%s/status" % pid, encoding="ascii") as file:
                        lines = dict(line.split(":", 1) for line in file)
                except (OSError, ValueError):
                    continue
                if any(word.startswith(self.lab.dir) for word in words) and "VmRSS" in lines:
                    name = "run" if "run" in words else "server" if "nats-server" in words[0] else "other"
                    self.most[name] = max(self.most.get(name, 0), int(lines["VmRSS"].split()[0]) / 1024)

    def take(self, name):
        return self.most.pop(name, 0)


class Bench:
    def __init__(self, scene, count):
        self.scene, self.count, self.rows = scene, count, []
        self.memory = Memory(scene.lab)
        answer = scene.ask("STREAM.CREATE." + PROBED, {"name": PROBED, "subjects": [PROBED], "storage": "memory",
                                                       "placement": {"cluster": "rg3"}})
        scene.say.check("config" in answer, "a stream whose consumers only the meta group makes: %s" % answer.get("error"))
        consumer = {"stream_name": PROBED, "config": {"durable_name": "p", "ack_policy": "explicit"}}
        ports = [scene.lab.nodes[name]["client_port"] for name in scene.lab.names("rg3")] + scene.ports()
        self.meta = Pulse(ports, ("$JS.API.CONSUMER.DURABLE.CREATE.%s.p" % PROBED, consumer),
                          ("$JS.API.CONSUMER.DELETE.%s.p" % PROBED, None))
        self.writer = Pulse(scene.ports(), ("agentese.pulse", {}))

    def measure(self, title, action):
        """What the action costs; what was before it is no part of it."""
        for pulse in (self.writer, self.meta):
            pulse.take()
        self.memory.most.clear()
        begin = time.monotonic()
        action()
        row = (time.monotonic() - begin, self.memory.take("run"), self.memory.take("server"), self.writer.take(), self.meta.take())
        self.rows.append((title, row))
        self.scene.say("--", "%s: %s" % (title, dict(zip(COLUMNS, (round(value, 1) for value in row)))))

    def run(self, title, *words):
        plan = self.scene.wait_plan(*words, limit_s=300, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART + UNDER_LOAD)

        def act():
            run = Run(self.scene, *words, "--confirm", plan["confirm"], *self.scene.waivers(plan))
            code, last = run.end(LIMIT_S)
            slow = sorted(((line["ms"], line["step"]) for line in run.lines if "step" in line), reverse=True)
            self.scene.say.check(code == 0, "%s: %s; the longest steps in ms: %s" % (title, last, slow[:4]))
        self.measure(title, act)

    def put(self, name, count):
        Writer(self.scene.port("rg1")).put([("agentese.%s.%d" % (name, number % 7), b"Nats-Msg-Id: %s-%d\r\n" % (
            name.encode(), number), b'{"number":%d}' % number + b" " * 100) for number in range(count)], 4000)

    def state(self, stream, region="rg2"):
        return self.scene.ask("STREAM.INFO." + stream, None, region).get("state", {"messages": 0, "last_seq": 0})

    def wait_mirrored(self):
        self.scene.say.wait("the mirror has all but what is on its way", lambda: self.state(HEIR)["last_seq"] + 100 >= max(
            self.count, self.state(STREAM)["last_seq"]), 600)

    def lose(self, tail):
        """The region is cut off, takes a tail, and dies."""
        lab = self.scene.lab
        for way in ("rg1-rg2", "rg1-rg3"):
            lab.fault("cut", way)
        self.put("tail", tail)
        lab.fault("kill", "rg1")
        for way in ("rg1-rg2", "rg1-rg3"):
            lab.fault("heal", way)

    def all(self, tail):
        self.measure("%d messages are written" % self.count, lambda: self.put("m", self.count))
        self.wait_mirrored()
        self.run("switchover", "switchover", "--streams", STREAM)
        self.run("and back", "switchover", "--from", "rg2", "--to", "rg1", "--streams", HEIR)
        self.wait_mirrored()
        self.scene.lab.wait_until_saved()
        self.lose(tail)
        self.run("failover", "failover", "--assert-death", "the bench killed it")
        self.measure("the region returns", lambda: come_back(self.scene))
        plan = self.scene.wait_plan("reconcile", limit_s=300, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART + UNDER_LOAD)
        missing = sum(row["missing"] for row in plan["tails"])
        self.scene.say.check(missing >= tail, "%d messages are only in the old region" % missing)
        self.run("reconcile", "reconcile")
        self.run("failback", "failback")
        found = self.state(STREAM, "rg1")
        self.scene.say.check(found["messages"] >= self.count + tail, "all came home: %s" % json.dumps(found))

    def end(self):
        for thread in (self.writer, self.meta):
            thread.end()
        self.memory.is_over.set()
        print("\n| %d messages | %s |\n|---|%s" % (self.count, " | ".join(COLUMNS), "---|" * len(COLUMNS)))
        for title, row in self.rows:
            print("| %s | %s |" % (title, " | ".join("%.1f" % value for value in row)))


def main():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("farshore")
    words.add_argument("--messages", type=int, default=10**6)
    words.add_argument("--tail", type=int, default=10000)
    options = words.parse_args()
    farshore, server = os.path.abspath(options.farshore), server_path()
    say = Say("large %s" % ".".join(map(str, version_of(server))))
    with Lab(farshore, server, say, "--rate", "0", has_observer=True) as lab, \
            Scene(farshore, None, version_of(server), lab, say) as scene:
        bench = Bench(scene, options.messages)
        try:
            bench.all(options.tail)
        finally:
            bench.end()


if __name__ == "__main__":
    try:
        main()
    except subprocess.SubprocessError as failure:
        sys.exit(str(failure))
