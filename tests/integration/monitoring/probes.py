#!/usr/bin/env python3
"""Probes and controls of a lab's own configuration, fault by fault, against the real endpoints.

usage: probes.py FARSHORE PROBE_WATCH

Each fault must be seen as its own result and no other.
Beside the lab's configuration one with text, pin and names that only a pin can reach.
"""
import json
import os
import signal
import subprocess
import sys
import threading
import time

from labs import Failure, Lab, Say, patience
from servers import server_path

FARSHORE, PROBE_WATCH = sys.argv[1:3]
WELL = ["ok", "slow", "timeout"]  # of a probe without a fault; the last two while this machine is busy
SEEN_S = 3.0  # a region that falls silent is known to by then


class Probes:
    """probe_watch at work: what each probe said last, and all of it."""

    def __init__(self, config, say):
        self.say, self.configs, self.words = say, {}, []
        self.process = subprocess.Popen([PROBE_WATCH, config], stdout=subprocess.PIPE, text=True)
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(60)
        self.thread.join()
        if kind is None:
            self.say.check(code == 0, "probe_watch ends with %d" % code)

    def read(self):
        for line in self.process.stdout:
            event = json.loads(line)
            key = event.get("region", "control"), event["name"]
            if event["type"] == "probe_config":
                self.configs[key] = event
            else:
                self.words.append((time.monotonic(), key, event))

    def since(self, key, moment):
        return [(at, word) for at, name, word in list(self.words) if name == key and at >= moment]

    def wait(self, key, result, since, detail="", limit_s=SEEN_S):
        """The first such word since the moment."""
        end = since + patience(limit_s)
        while time.monotonic() < end:
            for at, word in self.since(key, since):
                if word["result"] == result:
                    self.say("ok", "%s %s: %s %s after %.2f s"
                             % (*key, result, word.get("detail", ""), at - since))
                    if detail not in word.get("detail", ""):
                        raise Failure("%s %s: it does not say %r" % (*key, detail))
                    return word
            time.sleep(0.02)
        raise Failure("%s %s: no %s within %g s: %s" % (*key, result, patience(limit_s),
                                                        self.since(key, since)[-3:]))

    def only(self, key, results, since):
        found = {word["result"] for _, word in self.since(key, since)}
        self.say.check(found <= set(results), "%s %s said nothing but %s: %s"
                       % (*key, "/".join(results), sorted(found)))


RG1, RG2, CONTROL = ("rg1", "api"), ("rg2", "api"), ("control", "lab")


def each_fault(lab, probes, say):
    """(words of the fault, probe, its result, a part of the detail, words that mend it, others stay ok)"""
    rows = [
        (("app", "503", "rg1"), RG1, "http5xx", "503 Service Unavailable", ("app", "ok", "rg1")),
        (("app", "down", "rg1"), RG1, "reset", "", ("app", "ok", "rg1")),
        (("cut", "here-rg1"), RG1, "reset", "", ("heal", "here-rg1")),
        (("stall", "here-rg1"), RG1, "timeout", "no answer in 1.5s", ("heal", "here-rg1")),
        (("delay", "here-rg1", "1200"), RG1, "slow", "200 OK after", ("heal", "here-rg1")),
        (("control", "down"), CONTROL, "refused", "connection refused", ("control", "up")),
    ]
    for fault, key, result, detail, mend in rows:
        begin = time.monotonic()
        since = lab.fault(*fault)
        probes.wait(key, result, since, detail)
        for other in (RG1, RG2, CONTROL):
            if other != key:
                probes.wait(other, "ok", since)
                probes.only(other, WELL, begin)
        since = lab.fault(*mend)
        probes.wait(key, "ok", since)


def whole_region(lab, probes):
    """SIGKILL to all of rg1 takes its endpoint along."""
    since = lab.fault("kill", "rg1")
    probes.wait(RG1, "reset", since)
    probes.wait(RG2, "ok", since)
    probes.only(RG2, WELL, since)
    since = lab.fault("start", "rg1")
    probes.wait(RG1, "ok", since, limit_s=20)


MORE = """version: 1
regions:
  - name: rg1
    role: primary
    nats: {{urls: [nats://127.0.0.1:1]}}
    probes:
      - {{name: text, url: "http://127.0.0.1:{0}/healthz?key=hunter2", expect_text: ok}}
      - {{name: other, url: "http://127.0.0.1:{0}/healthz", expect_text: nowhere}}
      - {{name: missing, url: "http://127.0.0.1:{0}/none", expect: 200}}
      - {{name: pinned, url: "http://nowhere.invalid:{0}/healthz", pin: 127.0.0.1}}
      - {{name: unpinned, url: "http://nowhere.invalid:{0}/healthz"}}
      - {{name: port, tcp: "127.0.0.1:{0}", third_party: true}}
"""


def wishes(lab, say):
    """Text, pin and a bare connection, each beside what must not satisfy it."""
    port = lab.status()["apps"][0]["port"]
    path = os.path.join(lab.dir, "probes.yaml")
    with open(path, "w", encoding="ascii") as out:
        out.write(MORE.format(port))
    start = time.monotonic()
    with Probes(path, say) as probes:
        for name, result, detail in (
                ("text", "ok", ""), ("other", "unexpected", "200 OK without the expected text"),
                ("missing", "unexpected", "404 Not Found, expected 200"), ("pinned", "ok", ""),
                ("port", "ok", "")):
            probes.wait(("rg1", name), result, start, detail, limit_s=10)
        # A resolver that is out of reach says nothing in time; either way the region is not blamed.
        probes.wait(("rg1", "unpinned"), "unresolved", start, "name", limit_s=10)
        say.check("hunter2" not in repr(probes.configs), "a query stays out of events")
        say.check(probes.configs["rg1", "port"]["is_third_party"], "a third party is named so")
    os.remove(path)


def main():
    say = Say("probes")
    server = server_path()
    try:
        with Lab(FARSHORE, server, say, "--topology", "3+3", "--no-gate", "--rate", "0") as lab:
            with Probes(lab.config, say) as probes:
                start = time.monotonic()
                for key in (RG1, RG2, CONTROL):
                    probes.wait(key, "ok", start)
                say.check(set(probes.configs) == {RG1, RG2, CONTROL},
                          "the lab's configuration has its endpoints and its control")
                each_fault(lab, probes, say)
                whole_region(lab, probes)
            wishes(lab, say)
    except Failure as failure:
        print("FAIL %s" % failure)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
