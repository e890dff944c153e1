#!/usr/bin/env python3
"""Recorded situations, folded through today's core: are the verdicts, the advice, the guards and `check` right, and in time?

usage: replay_situations.py REPLAY_STATUS [NAME...]

record_situations.py recorded each situation in a real lab. replay_status.c applies the recorded events to a model, and prints that
model's status at each tick and each change. Every line is checked, so a wrong verdict fails however short it was.
"""
import json
import pathlib
import subprocess
import sys

import link_situations
import region_situations
import stream_situations
from labs import Failure, Say, mirror_states, region, verdict, wall
from situation import CALM_S, History, are_ok, readiness, require, step

FIXTURES = pathlib.Path(__file__).resolve().parents[2] / "fixtures" / "situations"
SITUATIONS = {one.name: one for module in (region_situations, link_situations, stream_situations) for one in module.SITUATIONS}
SAMPLE_S = 1.5  # the last sign of life is at most this much older than the fault
RETURN_S = 8  # a server that starts is silent for at most this long
FAILOVER_STEPS = ("fence", "promote", "rescue", "reopen")


def each_line(rule):
    def check(situation, history):
        for line in history.lines:
            try:
                rule(situation, history, line)
            except Failure as failure:
                raise Failure(f"{history.age(line):+.2f} s: {failure}") from failure
    return check


@each_line
def only_allowed_verdicts(situation, history, line):
    age, own_link = history.age(line), line["own_link"]["state"]
    if age < -CALM_S or wall(line) < wall(history.lines[0]) + 1:  # `status --watch` prints nothing in its first second
        return
    for row in line["regions"]:
        if row["name"] == "rg1":
            allowed = situation.preparing if age < 0 else situation.allowed
        else:
            allowed = situation.others
        if wall(line) >= history.facts["repair"]:
            allowed |= {"DEGRADED"} if row["name"] == "rg1" else situation.repairing
        require(row["verdict"] in allowed | {"OK"}, f"{row['name']} is {row['verdict']}: {row['reason']}")
    require(own_link in (situation.own_link if age >= 0 or situation.preparing else {"OK"}), f"farshore's connection is {own_link}")


@each_line
def no_false_ok(situation, history, line):
    if verdict(line, "rg1") != "OK" or situation.ok_until_s is None or history.age(line) < situation.ok_until_s:
        return
    repaired_s = wall(line) - history.facts["repair"]
    require(repaired_s >= 0, "rg1 is OK during the fault")
    require("DOWN" not in situation.allowed or repaired_s >= situation.hold_s - 0.3, "rg1 is OK before the clear time has passed")


@each_line
def no_false_down(situation, history, line):
    if verdict(line, "rg1") != "DOWN":
        return
    require("DOWN" in situation.allowed, "rg1 is DOWN, but it is alive")
    require(history.age(line) >= situation.hold_s - SAMPLE_S, "rg1 is DOWN before the hold has passed")
    require(wall(line) <= history.facts["repair"] + RETURN_S, "rg1 is DOWN after its return")
    ages = [row["life_age_ms"] for row in region(line, "rg1")["witnesses"] if row["life_age_ms"] is not None]
    require(all(age >= 1000 * situation.hold_s - 300 for age in ages), f"rg1 is DOWN, but its signs of life are {ages} ms old")


@each_line
def failover_only_when_down(_situation, _history, line):
    guards = [row["state"] for row in line["failover"] if row["id"] in ("G1", "G2", "G3")]
    if verdict(line, "rg1") == "DOWN":
        require("STOP" not in guards, f"rg1 is DOWN, but the guards G1 to G3 are {guards}")
    else:
        require(step(line) not in FAILOVER_STEPS, f"rg1 is {verdict(line, 'rg1')}, but the next step is {line['next']}")
        require(not line["failover"] or "STOP" in guards, f"rg1 is {verdict(line, 'rg1')}, but the guards G1 to G3 are {guards}")


@each_line
def check_has_no_false_go(_situation, _history, line):
    require(readiness(line, "regions")["result"] != "GO" or are_ok(line), "the check `regions` is GO")
    require(readiness(line, "quorum")["result"] != "GO" or line["meta"]["has_quorum"], "the check `quorum` is GO")
    require(readiness(line, "fresh")["result"] != "GO" or not {"STALLED", "ASLEEP", "LAST KNOWN"} & set(mirror_states(line)),
            f"the check `fresh` is GO, but the mirrors are {mirror_states(line)}")


def reaches_its_stages(situation, history):
    reached_s = 0
    for stage in situation.stages:
        first = next((line for line in history.during if stage.holds(line)), None)
        require(first, f"never reached: {stage.what}")
        require(history.age(first) <= stage.limit_s, f"{stage.what} after {history.age(first):.2f} s, instead of {stage.limit_s} s")
        reached_s = max(reached_s, history.age(first))
    last = situation.stages[-1]
    lapses = [round(history.age(line), 2) for line in history.since(reached_s + 0.01) if not last.holds(line)]
    require(not lapses, f"{last.what} does not last: it lapses at {lapses[:5]} s")


def gives_its_advice(situation, history):
    text = history.during[-1]["next"]["text"]
    require(text.startswith(situation.advice), f"the next step is '{text}', instead of '{situation.advice}'")


def recovers(situation, history):
    require(situation.recovered(history.lines[-1]), f"it has not recovered at the end: {history.lines[-1]['summary']}")


RULES = (only_allowed_verdicts, no_false_ok, no_false_down, failover_only_when_down, check_has_no_false_go, reaches_its_stages,
         gives_its_advice, recovers)


def replay(program, name):
    done = subprocess.run([program, FIXTURES / f"{name}.frec"], stdout=subprocess.PIPE, text=True, check=True)
    return History([json.loads(line) for line in done.stdout.splitlines()], json.loads((FIXTURES / f"{name}.json").read_text("ascii")))


def findings(situation, history):
    checks = [*((rule, situation, history) for rule in RULES), *((check, history) for check in situation.history),
              *((check, history.during[-1], history.facts) for check in situation.final)]
    for check, *arguments in checks:
        try:
            check(*arguments)
        except Failure as failure:
            yield str(failure)


def main():
    has_failed = False
    for name in sys.argv[2:] or SITUATIONS:
        found = list(findings(SITUATIONS[name], replay(sys.argv[1], name)))
        for text in found or [SITUATIONS[name].title]:
            Say(name)("FAIL" if found else "ok", text)
        has_failed |= bool(found)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
