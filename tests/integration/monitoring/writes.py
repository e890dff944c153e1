#!/usr/bin/env python3
"""Write probes against real regions: who takes writes, through whom, and that nothing is stored.

usage: writes.py FARSHORE WRITE_WATCH

The lab has no workload. What is stored and delivered is asked of the servers' monitor ports.
"""
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time

from labs import Failure, Lab, Say, patience
from servers import Client, server_path, server_version

FARSHORE, WRITE_WATCH = sys.argv[1:3]
AGENTESE, EVENTS, OTHER = ("%s.farshore-probe" % name for name in ("agentese", "events", "other"))
REGIONS = ("rg1", "rg2", "rg3")
SECONDS = 8


class Writes:
    """A session's write probes: each event, and the moment it was read."""

    def __init__(self, config, say):
        self.say, self.events = say, []
        self.process = subprocess.Popen([WRITE_WATCH, config], stdout=subprocess.PIPE, text=True,
                                        env={**os.environ, "XDG_STATE_HOME": os.path.dirname(config) + "/state"})
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        code = self.end()
        if kind is None:
            self.say.check(code == 0, "the session ends well")

    def read(self):
        for line in self.process.stdout:
            self.events.append((time.monotonic(), json.loads(line)))

    def end(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(60)
        self.thread.join()
        return code

    def found(self, since, via=None, subject=None, kind="write"):
        """Events since a moment."""
        return [event for at, event in list(self.events)
                if at >= since and event["type"] == kind and via in (None, event.get("via"))
                and subject in (None, event.get("subject"))]

    def wait(self, what, limit_s, condition, since=None):
        """Until condition(events since the moment) is true; seconds since the moment."""
        since = time.monotonic() if since is None else since
        while time.monotonic() - since < patience(limit_s):
            if condition(since):
                took = time.monotonic() - since
                self.say("ok", "%s after %.2f s" % (what, took))
                return took
            time.sleep(0.02)
        tail = [event for at, event in list(self.events) if at >= since][-12:]
        self.say("FAIL", "%s: not within %g s; last: %s" % (what, patience(limit_s), json.dumps(tail)))
        raise Failure(what)

    def wait_for(self, what, limit_s, subject, results, stream=None, through=REGIONS, since=None):
        """The subject's result through every named region."""
        def is_so(since):
            return all(any(event["result"] in results and stream in (None, event.get("stream"))
                           for event in self.found(since, via, subject)) for via in through)
        return self.wait(what, limit_s, is_so, since)


def api(lab, word, name, body, region="rg1"):
    port = lab.nodes[lab.names(region)[0]]["client_port"]
    client = Client(port, "app")
    answer = client.request("$JS.API.STREAM.%s.%s" % (word, name), body)
    client.socket.close()
    return answer or {}


def make(lab, name, **more):
    answer = api(lab, "CREATE", name, {"name": name, "num_replicas": 1, "storage": "file", **more})
    if "error" in answer or not answer:
        raise Failure("stream %s: %s" % (name, answer))


def update(lab, name, region="rg1", **changes):
    """Send a stream's own config with changes; the answer."""
    config = api(lab, "INFO", name, {}, region)["config"]
    config.update(changes)
    for key in [key for key, value in changes.items() if value is None]:
        del config[key]
    return api(lab, "UPDATE", name, config, region)


HELD = {"AGENTESE", "EVENTS", ("AGENTESE", "agents"), ("AGENTESE", "tasks"), ("EVENTS", "audit")}


def held(lab):
    """What every stream of rg1 holds, and what each of its consumers got, by their leaders."""
    rows = {}
    for node in lab.names("rg1"):
        answer = lab.get(node, "/jsz?acc=APP&streams=true&consumers=true")
        for account in answer.get("account_details") or []:
            for row in account.get("stream_detail") or []:
                if (row.get("cluster") or {}).get("leader") == node:
                    state = row["state"]
                    rows[row["name"]] = (state["messages"], state["last_seq"], state["bytes"])
                for consumer in row.get("consumer_detail") or []:
                    if (consumer.get("cluster") or {}).get("leader") == node:
                        rows[row["name"], consumer["name"]] = (
                            consumer["delivered"]["consumer_seq"], consumer["delivered"]["stream_seq"],
                            consumer["num_pending"])
    return rows


def rtts(events):
    return sorted(event["rtt_ns"] / 1e6 for event in events if event["rtt_ns"] >= 0)


def fill(lab, say):
    """Something to hold, and for consumers to get, before the probes begin."""
    client = Client(lab.nodes[lab.names("rg1")[0]]["client_port"], "app")
    for subject in ["agentese.task.1", "events.audit.1"] * 5:
        answer = client.request(subject, {"test": True})
        if not answer or "error" in answer:
            raise Failure("%s: %s" % (subject, answer))
    client.socket.close()
    say.wait("five messages a stream", lambda: [held(lab)[name][0] for name in ("AGENTESE", "EVENTS")] == [5, 5],
             10)


def taken(lab, writes, say):
    writes.wait_for("%s is taken by AGENTESE through every region" % AGENTESE, 10, AGENTESE, ("taken",),
                    "AGENTESE")
    writes.wait_for("%s is taken by EVENTS through every region" % EVENTS, 10, EVENTS, ("taken",),
                    "EVENTS")
    say.wait("both streams and the three consumers have leaders", lambda: HELD <= set(held(lab)), 30)
    before = held(lab)
    say.check(HELD <= set(before), "streams and consumers are seen: %s" % sorted(map(str, before)))
    since = time.monotonic()
    writes.wait("%d probes a subject and region" % SECONDS, SECONDS + 5, lambda since: all(
        len(writes.found(since, via, subject)) >= SECONDS for via in REGIONS for subject in (AGENTESE, EVENTS)), since)
    after = held(lab)
    say.check(after == before, "nothing was stored, no consumer got anything: %s" % after["AGENTESE"][0])
    answers = [event for event in writes.found(since) if event["result"] != "timeout"]
    say.check(len(answers) >= SECONDS and all(event["result"] == "taken" for event in answers) and all(rtts(answers)),
              "all %d answers: taken" % len(answers))


def denied(lab, writes, say):
    make(lab, "OTHER", subjects=["other.>"], placement={"cluster": "rg1"})
    make(lab, "OTHER_MIRROR", mirror={"name": "OTHER"}, placement={"cluster": "rg2"})
    since = time.monotonic()
    writes.wait_for("%s is denied through every region" % OTHER, 20, OTHER, ("denied",))
    again = time.monotonic()
    writes.wait("the others go on", 10,
                lambda since: len(writes.found(since, "rg2", AGENTESE)) >= 4, again)
    found = writes.found(since, None, OTHER)
    say.check(len(found) == 3 and all("ermission" in event["detail"] for event in found),
              "it is said once a region: %s" % found[0]["detail"])
    api(lab, "DELETE", "OTHER_MIRROR", {})
    api(lab, "DELETE", "OTHER", {})


def slow(lab, writes, say):
    """Answers that come after their window count, and the window grows with them."""
    since = lab.fault("delay", "rg1-rg2", "1000")

    def late(since):
        return [event for event in writes.found(since, "rg2", AGENTESE)
                if event["result"] == "taken" and event["rtt_ns"] >= 1000000000]
    writes.wait("a second away: taken, with its own round trip", 10, lambda since: len(late(since)) >= 2, since)
    settled = time.monotonic()
    writes.wait("the window has grown: four in a row", 15, lambda since: len(late(since)) >= 4 and {
        event["result"] for event in writes.found(since, "rg2", AGENTESE)[-4:]} == {"taken"}, settled)
    times = rtts(writes.found(since, "rg1", AGENTESE))
    say.check(times[len(times) // 2] < 700, "rg1 is not slower")
    lab.run("fault", "heal", "rg1-rg2")


def frozen(lab, writes, say):
    """A stream that says nothing is a timeout; what came late is told, what was overtaken is not."""
    since = lab.fault("stop", "rg1")
    writes.wait_for("rg1 frozen: timeout through rg2 and rg3", 4, EVENTS, ("timeout",),
                    through=("rg2", "rg3"), since=since)
    since = lab.fault("cont", "rg1")
    writes.wait_for("rg1 thawed: taken through every region", 30, EVENTS, ("taken",), "EVENTS", since=since)


def fenced(lab, writes, say):
    since = time.monotonic()
    answer = update(lab, "AGENTESE", subjects=["_FENCED.AGENTESE.>"])
    say.check("error" not in answer and answer, "AGENTESE is fenced")
    writes.wait_for("fenced: no responders through every region", 5, AGENTESE, ("no responders",),
                    since=since)
    writes.wait_for("EVENTS goes on", 3, EVENTS, ("taken",), "EVENTS")
    writes.wait("the original subject is still asked for when configs were read anew", 15,
                lambda since: len(writes.found(since, "rg2", AGENTESE)) >= 11)
    since = time.monotonic()
    update(lab, "AGENTESE", subjects=["agentese.>"])
    writes.wait_for("taken again after the fence", 5, AGENTESE, ("taken",), "AGENTESE", since=since)


def promoted(lab, writes, say):
    """In place: what servers from 2.12 on allow."""
    version = lab.get(lab.names("rg2")[0], "/varz")["version"]
    if tuple(int(part) for part in version.split(".")[:2]) < (2, 12):
        say("ok", "no promotion in place on %s" % version)
        return None
    update(lab, "AGENTESE", subjects=["_FENCED.AGENTESE.>"])
    answer = update(lab, "AGENTESE_MIRROR", "rg2", mirror=None, subjects=["agentese.>"])
    say.check("error" not in answer and answer, "AGENTESE_MIRROR is promoted")
    writes.wait_for("taken by AGENTESE_MIRROR through every region", 5, AGENTESE, ("taken",),
                    "AGENTESE_MIRROR")
    writes.wait("it is still asked for when configs were read anew", 15,
                lambda since: len(writes.found(since, "rg3", AGENTESE)) >= 11)
    return "AGENTESE_MIRROR"


def killed(lab, writes, say, owner):
    since = lab.fault("kill", "rg1")
    took = time.monotonic() - since
    writes.wait_for("rg1 killed (the fault took %.2f s): no writes of EVENTS through rg2" % took, 2 + took,
                    EVENTS, ("no responders", "timeout"), through=("rg2",), since=since)
    writes.wait_for("nor through rg3", 3 + took, EVENTS, ("no responders", "timeout"), through=("rg3",),
                    since=since)
    if owner:
        writes.wait_for("those of AGENTESE go on by " + owner, 5, AGENTESE, ("taken",), owner, ("rg2", "rg3"))
    later = time.monotonic()
    writes.wait("probes through rg2 go on", 8, lambda since: len(writes.found(since, "rg2", EVENTS)) >= 3,
                later)
    say.check(not [event for event in writes.found(later) if event["via"] == "rg1"],
              "nothing is said through a connection that is down")
    since = lab.fault("start", "rg1")
    writes.wait_for("rg1 back: taken through every region", 60, EVENTS, ("taken",), "EVENTS", since=since)


def refused(lab, say):
    """A wrong password is a note, and found again when it was mended."""
    path, config = os.path.join(lab.dir, "observe.wrong"), os.path.join(lab.dir, "wrong.yaml")

    def write(text):
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o600)
    with open(lab.config, encoding="utf-8") as file:
        text = re.sub(r'(observe: \{user: observe, password_file: )"[^"]*"', r'\1"%s"' % path, file.read())
    with open(config, "w", encoding="utf-8") as file:
        file.write(text)
    write("n0t-the-passw0rd")
    with Writes(config, say) as writes:
        def notes(since, part):
            return {event["source"] for event in writes.found(since, kind="note") if part in event["text"]}
        start = time.monotonic()
        writes.wait("the refused login is noted a region", 10, lambda since: len(notes(since, "login rejected")) == 3,
                    start)
        done = subprocess.run([FARSHORE, "--config", config, "status", "--json", "--for", "3s"], text=True,
                              capture_output=True, check=False, timeout=120)
        line = json.loads(done.stdout)
        say.check(done.returncode == 0 and {row["verdict"] for row in line["regions"]} == {"OK"},
                  "it changes no verdict")
        waited = subprocess.run([FARSHORE, "--config", config, "status"], text=True, capture_output=True, check=False, timeout=120)
        say.check(waited.returncode == 1 and "WARNING: the observe login cannot connect to read bucket FARSHORE_STATE" in waited.stdout,
                  "without --for, status waits for the state bucket, and warns: " + waited.stdout[:300])
        say.check(not writes.found(0), "nothing is said of writes")
        write("observe")
        writes.wait_for("mended: taken through every region", 25, AGENTESE, ("taken",), "AGENTESE",
                        since=start)
        writes.wait("which is noted too", 30, lambda since: len(notes(since, "accepted")) == 3, start)
        say.check("n0t-the" not in json.dumps(writes.events) + done.stdout + done.stderr, "no secret is shown")


def main():
    say = Say("writes")
    with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "0") as lab:
        lab.streams("rg2", ("AGENTESE_MIRROR", "EVENTS_MIRROR"))
        lab.streams("rg1", ("AGENTESE", "EVENTS"))
        fill(lab, say)
        with Writes(lab.config, say) as writes:
            taken(lab, writes, say)
            if server_version() >= (2, 11):  # older servers get no publish
                denied(lab, writes, say)
            fenced(lab, writes, say)
            slow(lab, writes, say)
            frozen(lab, writes, say)
        refused(lab, say)
        with Writes(lab.config, say) as writes:
            writes.wait_for("a new session: taken", 10, EVENTS, ("taken",), "EVENTS")
            killed(lab, writes, say, promoted(lab, writes, say))


if __name__ == "__main__":
    main()
