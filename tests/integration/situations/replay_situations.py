#!/usr/bin/env python3
"""Recorded situations, folded through today's core again: are the verdicts and the advice still right?

usage: replay_situations.py FARSHORE

record_situations.py recorded rows of situations.py in real labs. `farshore replay --plain` applies the recorded events
to a model and prints that model's verdicts, not the recorded ones. They must satisfy the rules of the live row (no false
OK, no false DOWN, no verdict that the row forbids), reach the expected verdict in time, and recover after the repair.
"""
import json
import pathlib
import re
import subprocess
import sys
import types

from labs import Say, moment
from situations import groups
from situations_row import CALM_S, Judge

FIXTURES = pathlib.Path(__file__).resolve().parents[2] / "fixtures" / "situations"
HOLD_S = 4.0
SAMPLE_S = 0.25
FAILOVER_STEPS = ("fence", "promote", "rescue", "reopen")

# Just before the repair: whose verdict, the verdict, the seconds after the fault by which it must have been reached, and how
# the next step begins (None: any step but those of a failover).
EXPECTED = {
    "calm": ("rg1", "OK", 0, None),
    "slow-wan": ("rg1", "OK", 0, None),
    "kill": ("rg1", "DOWN", HOLD_S + 1, "fail over to rg2, or fence only"),
    "term": ("rg1", "DOWN", HOLD_S + 1, "fail over to rg2: the failover fences rg1"),
    "frozen": ("rg1", "DOWN", HOLD_S + 2, "fail over to rg2, or fence only"),
    "black-hole": ("rg1", "DOWN", HOLD_S + 2, "fail over to rg2, or fence only"),
    "two-killed": ("rg1", "DOWN", HOLD_S + 1, "rescue the JetStream quorum"),
    "one-node": ("rg1", "DEGRADED", 5, "repair rg1"),
    "two-nodes": ("rg1", "DEGRADED", 5, None),
    "nats-gone": ("rg1", "DEGRADED", 5, None),
    "leader-rg2": ("rg2", "DEGRADED", 6, None),
    "cut-link": ("rg1", "DEGRADED", 5, "repair the gateway between rg1 and rg2"),
    "stall-link": ("rg1", "DEGRADED", 6, "repair the gateway between rg1 and rg2"),
    "partition": ("rg1", "PARTITION", 5, "repair the gateways of rg1"),
    "partition-lost": ("rg1", "SUSPECT", 5, "check rg1 from another network"),
    "here": ("rg1", "UNREACHABLE-FROM-HERE", 5, "reconnect to rg1"),
    "blind": ("rg1", "BLIND", 5, "fix this machine's network"),
    "controls": ("connection", "DEGRADED", 5, None),
    "flapping": ("rg1", "FLAPPING", 40, None),
    "app-503": ("rg1", "DEGRADED", 5, "repair rg1"),
}
CHANGES = (re.compile(r"verdict (\S+) \S+ -> (\S+):"), re.compile(r"my (connection) (?:\S+ -> )?(\S+):"), re.compile(r"(next): (.*)"))


def replay(farshore, path):
    """(time, subject, value) of each change of a verdict or of the next step."""
    done = subprocess.run([farshore, "replay", "--plain", path], stdout=subprocess.PIPE, text=True, check=True)
    lines = (line.split(maxsplit=2) for line in done.stdout.splitlines())
    return [(moment(time), *match.groups()) for time, _, text in lines for pattern in CHANGES if (match := pattern.match(text))]


def state_at(changes, at):
    return {subject: value for time, subject, value in changes if time <= at}


def status_line(state):
    """As much of a line of `status --watch --json` as Judge reads."""
    regions = [{"name": name, "verdict": value, "witnesses": []} for name, value in state.items() if name.startswith("rg")]
    return {"time": "replayed", "regions": regions, "own_link": {"state": state["connection"]}}


def judge(row, changes, fault, repair):
    """The findings of the live row's Judge, over samples from just before the fault until the last change."""
    start = fault - CALM_S
    times = [start + SAMPLE_S * number for number in range(int((max(repair, changes[-1][0]) - start) / SAMPLE_S) + 2)]
    watch = types.SimpleNamespace(lines=[(at, status_line(state_at(changes, at))) for at in times])
    scene = types.SimpleNamespace(watch=watch, begun=fault, mending=repair, paused=[], hold_s=row.hold_s or HOLD_S)
    return Judge(row, scene, start).all()


def findings(row, changes, fault, repair):
    subject, verdict, limit_s, step = EXPECTED[row.name]
    state = state_at(changes, repair)
    since = max(time for time, name, _ in changes if name == subject and time <= repair)
    if state[subject] != verdict or since > fault + limit_s:
        yield f"{subject} is {state[subject]} since {since - fault:+.2f} s; expected {verdict} within {limit_s} s"
    if step and not state["next"].startswith(step):
        yield f"the next step is '{state['next']}'; expected '{step}'"
    advice = [value for _, name, value in changes if name == "next" and value.startswith(FAILOVER_STEPS)]
    if advice and verdict != "DOWN":
        yield f"a failover was advised for a region that is not DOWN: {advice[0]}"
    last = state_at(changes, changes[-1][0])
    if last[subject] != "OK":
        yield f"{subject} is still {last[subject]} at the end"
    yield from judge(row, changes, fault, repair)


def main():
    rows = {row.name: row for *_, rows in groups(HOLD_S) for row in rows}
    has_failed = False
    for name in EXPECTED:
        times = json.loads((FIXTURES / f"{name}.json").read_text(encoding="ascii"))
        found = list(findings(rows[name], replay(sys.argv[1], FIXTURES / f"{name}.frec"), **times))
        Say(name)("FAIL" if found else "ok", "; ".join(found[:5]) or rows[name].title)
        has_failed |= bool(found)
    return 1 if has_failed else 0


if __name__ == "__main__":
    sys.exit(main())
