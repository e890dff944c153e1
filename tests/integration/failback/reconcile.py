#!/usr/bin/env python3
"""`farshore run reconcile` in real labs: what only the old region has comes home, each message once.

usage: reconcile.py FARSHORE STOP_AT

A region is cut off, takes more messages than an intent stands for, and dies: that is its tail. Its streams are
promoted elsewhere, and clients send a part of the tail again, with the same ids. It returns behind the cut, takes strays on
its old subjects, and is joined again. Then `plan reconcile` must count both exactly, `--export` write as many lines, and
`run reconcile`, killed in its middle and resumed, bring over each message that was ever acknowledged: once.

The lab is in operator mode with TLS. The second account has a tail in its stream EVENTS, the first one in its EVENTS has none.
"""
import collections
import json
import os
import stat
import subprocess

import plays
from failover_loss import come_back
from failover_scene import Run
from guards import AFTER_LOSS, AFTER_RESTART
from labs import PRODUCTION, Failure
from ledger import read_stream
from writer import Writer

BATCH = 10000   # messages of one intent
TAIL = BATCH + 2000
AGAIN = 300     # of the tail, sent once more by their clients
STRAYS = 40
SECOND_TAIL = 25  # of APP2/EVENTS
HEIR = "AGENTESE_MIRROR"
BUCKET = {"name": "PLACES", "subjects": ["places.>"], "storage": "file", "num_replicas": 3, "max_msgs_per_subject": 1,
      "discard": "new", "allow_rollup_hdrs": True, "deny_delete": True}


def named(name, count, first=0, family="agentese"):
    """Messages with ids of their own."""
    return [("%s.%s.%d" % (family, name, number % 7), b"Nats-Msg-Id: %s-%d\r\n" % (name.encode(), number),
             b'{"number":%d}' % number) for number in range(first, first + count)]


ODD = [
    ("agentese.odd.plain", b"", b"no id"),
    ("agentese.odd.plain", b"", b"no id"),  # the same again: two messages
    ("agentese.odd.empty", b"", b""),
    ("agentese.odd.large", b"", b"\x00\xff" * (1 << 19)),  # as much as a server takes: no room for an id
    ("agentese.odd.headers", b"X-Odd: \xff\xfe \xc3\xa9\r\nX-Two: 1\r\nX-Two: 2\r\nNats-Expected-Stream: AGENTESE\r\n", b"\r\n"),
]


def make_bucket(scene):
    for name, region, more in (("PLACES", "rg1", {}), ("PLACES_MIRROR", "rg2", {"mirror": {"name": "PLACES"}})):
        config = {**BUCKET, **more, "name": name, "placement": {"cluster": region}}
        if more:
            del config["subjects"]
        answer = scene.ask("STREAM.CREATE." + name, config, region, 10)
        if "error" in answer or not answer:
            raise Failure("no stream %s: %s" % (name, answer))


def is_mirrored(scene, name, user="app"):
    return scene.ask("STREAM.INFO.%s_MIRROR" % name, user=user)["state"]["last_seq"] == scene.ask(
        "STREAM.INFO." + name, region="rg1", user=user)["state"]["last_seq"]


def cut(scene, how):
    for way in ("rg1-rg2", "rg1-rg3"):
        scene.lab.fault(how, way)


def lose(scene):
    """A tail, and the death of its region; what was there before."""
    writer = Writer(scene.port("rg1"))
    writer.put(named("before", 500) + [("places." + key, b"", b"0") for key in "abc"])
    Writer(scene.port("rg1"), "app2").put(named("before", 10, family="app2"))
    scene.say.wait("all is mirrored", lambda: is_mirrored(scene, "AGENTESE") and is_mirrored(scene, "PLACES")
                   and is_mirrored(scene, "EVENTS", "app2"), 30)
    scene.lab.wait_until_saved()
    cut(scene, "cut")
    writer.put(named("tail", TAIL) + ODD + [("places." + key, b"", b"1") for key in "ab"])
    Writer(scene.port("rg1"), "app2").put(named("tail", SECOND_TAIL, family="app2"))
    scene.lab.fault("kill", "rg1")
    cut(scene, "heal")


def fail_over(scene):
    words = ["failover", "--assert-death", "the test killed it"]  # cut off before, it may be called FLAPPING for minutes
    plan = scene.wait_plan(*words, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
    code, last = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan)).end()
    scene.say.check(code == 0, "run failover: %s" % last)
    writer = Writer(scene.port())
    writer.put(named("tail", AGAIN, 100) + named("after", 500) + [("places.b", b"", b"2")])
    Writer(scene.port(), "app2").put(named("after", 10, family="app2"))


def stray(scene):
    """Behind the cut the old region knows of no fence, and takes what comes."""
    cut(scene, "cut")
    scene.lab.fault("start", "rg1")

    def takes_writes():
        writer = Writer(scene.port("rg1"))
        return writer.put(named("stray", 1))
    scene.say.wait("the old stream takes writes behind the cut", takes_writes, 60)
    Writer(scene.port("rg1")).put(named("stray", STRAYS - 1, 1))
    cut(scene, "heal")
    come_back(scene)


def check_counts(scene):
    """The dry run counts, and changes nothing."""
    before = scene.ask("STREAM.INFO." + HEIR)["state"]
    plan = scene.wait_plan("reconcile", waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
    tails = {(row["account"], row["stream"]): row for row in plan["tails"]}
    events = {account: tails.get((account, "EVENTS"), {"missing": 0})["missing"] for account in scene.lab.accounts}
    scene.say.check(events == {"APP": 0, "APP2": SECOND_TAIL}, "missing of EVENTS, by account: %s" % events)
    tail = tails["APP", "AGENTESE"]
    wanted = {"messages": TAIL + len(ODD) + STRAYS, "there": AGAIN, "missing": TAIL + len(ODD) + STRAYS - AGAIN}
    scene.say.check({key: tail[key] for key in wanted} == wanted, "the tail of AGENTESE: %s" % (
        {key: value for key, value in tail.items() if key != "subjects"}))
    rows = {row["subject"]: (row["messages"], row["there"]) for row in tail["subjects"]}
    scene.say.check(rows.get("agentese.odd.plain") == (2, 0) and sum(row[0] for row in rows.values()) == wanted["messages"],
                    "by subject: %s" % dict(list(rows.items())[:4]))
    places = tails["APP", "PLACES"]
    scene.say.check((places["messages"], places["missing"], places["superseded"]) == (2, 1, 1),
                    "a bucket's old value stays behind the newer one: %s" % places)
    scene.say.check(scene.ask("STREAM.INFO." + HEIR)["state"] == before, "and nothing has changed")
    return plan, wanted["missing"] + 2 + SECOND_TAIL


def check_export(scene, count):
    """As many lines as messages, in a file that is its owner's alone and never another one."""
    path = os.path.join(scene.lab.dir, "tail.jsonl")
    words = [scene.farshore, "--config", scene.config, "run", "reconcile", "--export", path]
    done = subprocess.run(words, check=False, env=scene.environment, capture_output=True, text=True, timeout=120)
    scene.say.check(done.returncode == 0, "the tail is written: %s" % (done.stdout + done.stderr).strip().replace("\n", "; "))
    with open(path, encoding="utf-8") as file:
        rows = [json.loads(line) for line in file]
    scene.say.check(len(rows) == count and stat.S_IMODE(os.stat(path).st_mode) == 0o600, "%d lines of %d" % (len(rows), count))
    accounts = {(row["account"], row["subject"].startswith("app2.")) for row in rows}
    scene.say.check(accounts == {("APP", False), ("APP2", True)}, "each line names its account: %s" % accounts)
    odd = next(row for row in rows if row["subject"] == "agentese.odd.headers")
    scene.say.check(odd["data"] == "DQo=" and sorted(odd["headers"], key=str)[-2:] == [["X-Two", "1"], ["X-Two", "2"]],
                    "with headers and bytes: %s" % odd)
    done = subprocess.run(words, check=False, env=scene.environment, capture_output=True, text=True, timeout=120)
    scene.say.check(done.returncode == 3 and len(rows) == sum(1 for _ in open(path, encoding="utf-8")),
                    "no file is written over: %s" % done.stderr.strip())


def reconcile(scene, plan):
    """Killed behind its first thousands, resumed, and made again."""
    words = ["reconcile", "--confirm", plan["confirm"], *scene.waivers(plan)]
    code, _ = Run(scene, *words, stop="messages were acknowledged", may_repeat=False).end()
    scene.say.check(code < 0, "the run is killed in its middle: %d" % code)
    left = sum(row["missing"] for row in scene.plan("reconcile")["tails"])
    scene.say.check(0 < left < TAIL, "%d messages are left" % left)
    code, last = Run(scene, "--resume", scene.runs()[-1]).end()
    scene.say.check(code == 0, "it goes on to its end: %s" % last)
    scene.say("--", "%s" % [line.get("value") for line in scene.journal(last["run"]) if line.get("name") == "drained"])
    before = scene.ask("STREAM.INFO." + HEIR)["state"]["last_seq"]
    plan = scene.plan("reconcile")
    scene.say.check(sum(row["missing"] for row in plan["tails"]) == 0, "nothing is missing any more")
    run = Run(scene, "reconcile", "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end()
    scene.say.check(code == 0 and scene.ask("STREAM.INFO." + HEIR)["state"]["last_seq"] == before,
                    "a second run adds nothing: %s" % run.lines)


def message(scene, stream, subject):
    return scene.ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject})["message"]


def check_all(scene):
    """Each acknowledged message once, the odd ones to the byte."""
    ids = collections.Counter(read_stream(scene.port(), HEIR).values())
    wanted = {"%s-%d" % (name, number) for name, count in (("before", 500), ("tail", TAIL), ("after", 500), ("stray", STRAYS))
              for number in range(count)}
    lost, twice = wanted - set(ids), [name for name, count in ids.items() if name and count > 1]
    scene.say.check(not lost and not twice, "each of %d messages is there once %s" % (len(wanted), (sorted(lost) + twice)[:5]))
    own = [name for name in ids if name and name.startswith("recon:AGENTESE:")]
    scene.say.check(len(own) == len(ODD) - 1 and ids[None] == 1, "those without an id got one where there is room: %s" % own)
    for subject in {row[0] for row in ODD}:
        old, new = message(scene, "AGENTESE", subject), message(scene, HEIR, subject)
        scene.say.check(old.get("data") == new.get("data"), "%s has its bytes" % subject)
    values = {key: message(scene, "PLACES_MIRROR", "places." + key)["data"] for key in "abc"}
    scene.say.check(values == {"a": "MQ==", "b": "Mg==", "c": "MA=="}, "each key has its newest value: %s" % values)


def check_second_account(scene):
    """Its tail is in its own promoted stream, and not in the first account's stream of that name."""
    ids = sorted(read_stream(scene.port(), "EVENTS_MIRROR", user="app2").values())
    wanted = sorted("%s-%d" % (name, number) for name, count in (("before", 10), ("tail", SECOND_TAIL), ("after", 10))
                    for number in range(count))
    scene.say.check(ids == wanted, "APP2: each of %d messages is there once; it has %d" % (len(wanted), len(ids)))
    scene.say.check(scene.ask("STREAM.INFO.EVENTS_MIRROR")["state"]["messages"] == 0, "APP/EVENTS_MIRROR is still empty")


def play(scene):
    make_bucket(scene)
    lose(scene)
    fail_over(scene)
    stray(scene)
    plan, count = check_counts(scene)
    check_export(scene, count)
    reconcile(scene, plan)
    check_all(scene)
    check_second_account(scene)


if __name__ == "__main__":
    plays.run(plays.Row("reconcile", play, [*PRODUCTION, "--rate", "0"]))
