#!/usr/bin/env python3
"""`status`, `plan` and `run` go ahead once their replies confirm the observer, and only then.

usage: early_start.py FARSHORE

The log of each command says which of the two happened, and why, so no duration is asserted. An early start needs
a fresh verdict from the observer, so those commands wait for one. The same lab shows that failover.priority orders a run.
"""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from labs import Failure, Lab, Say
from servers import server_path

FARSHORE = sys.argv[1]
EARLY = "the replies confirm the observer's verdicts"
say = Say("early start")


@dataclass
class Result:
    why: str  # the reason that the log gives
    lines: list[Any]

    @property
    def last(self) -> Any:
        return self.lines[-1]


def farshore(lab: Lab, *words: str, config: str | None = None) -> Result:
    with tempfile.NamedTemporaryFile("r", dir=lab.dir, suffix=".log") as log:
        done = lab.farshore(*words, "--json", "--log", log.name, config=config)
        found = re.search(r"(?:going ahead after \d+ ms|observed for the full time): (.*)", log.read())
    if found is None or not done.stdout:
        raise Failure(f"{words}: exit {done.returncode}: {done.stderr[-300:]}")
    return Result(found[1], [json.loads(line) for line in done.stdout.splitlines()])


def until(lab: Lab, why: str, *words: str, config: str | None = None, verdict: str | None = None) -> Result:
    """Repeat a command until it gives this reason, and this verdict of rg1."""
    results: list[Result] = []

    def has_reason() -> bool:
        results.append(farshore(lab, *words, config=config))
        return results[-1].why == why and verdict in (None, verdict_of(results[-1]))

    say.wait(f"{words[0]}: {why}", has_reason, 60)
    return results[-1]


def verdict_of(result: Result) -> str | None:
    return result.last["regions"][0]["verdict"] if "regions" in result.last else None


@contextlib.contextmanager
def frozen(process: subprocess.Popen) -> Iterator[None]:
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def known_keys(value: Any, path: str = "") -> set[str]:
    """The paths that have a value in some row. Signals come and go with time, so they are left out."""
    if isinstance(value, dict):
        return {key for name, item in value.items() if name != "witnesses" for key in known_keys(item, f"{path}.{name}")}
    if isinstance(value, list):
        return {key for item in value for key in known_keys(item, path)}
    return set() if value is None else {path}


def check_healthy(lab: Lab) -> None:
    early = until(lab, EARLY, "status", verdict="OK")
    full = farshore(lab, "status", "--for", "3s")
    say.check(full.why == "--for was given", "--for is never cut short")
    for table in ("regions", "servers", "mirrors"):
        missing = known_keys(full.last[table]) - known_keys(early.last[table])
        say.check(len(early.last[table]) == len(full.last[table]) and not missing - {".change", ".dissent"},
                  f"an early status has all {table} and their values {sorted(missing)}")
    say.check(len(early.last["writes"]) == 6, "it has both streams' write probes through all three regions")
    say.check(until(lab, EARLY, "plan", "switchover").last["lack"] is None, "a switchover can be planned")


def check_outage(lab: Lab, observer: subprocess.Popen) -> None:
    with frozen(observer):
        lab.fault("kill", "rg1")
        say.check(farshore(lab, "status").why != EARLY, "the observer's OK is not believed of a dead region")
        until(lab, "the observer's verdict is stale", "status")
    until(lab, EARLY, "status", verdict="DOWN")
    early, full = until(lab, EARLY, "plan", "failover").last, farshore(lab, "plan", "failover", "--for", "3s").last
    say.check(early["hash"] is not None and early["hash"] == full["hash"], "the early plan is the same plan")
    say.check(early["loss"]["known"], "its loss has a range")


def check_run(lab: Lab, observer: subprocess.Popen) -> None:
    config = os.path.join(lab.dir, "priority.yaml")
    with open(lab.config, encoding="utf-8") as source, open(config, "w", encoding="utf-8") as file:
        file.write(source.read().replace("failover: {", "failover: {priority: [APP/EVENTS, APP/TYPO], "))
    plan = until(lab, EARLY, "plan", "failover", config=config).last
    say.check([row["stream"] for row in plan["streams"]] == ["EVENTS", "AGENTESE"], "the listed stream is first")
    say.check(plan["priority_unmatched"] == "APP/TYPO", "the entry without a stream is named")
    refused = until(lab, EARLY, "run", "failover", "--reason", "test", "--confirm", "wrong", config=config)
    say.check(refused.last["result"] == "REFUSED", "an early run still needs its phrase")
    run = farshore(lab, "run", "failover", "--reason", "test", "--confirm", plan["confirm"], config=config)
    say.check(run.last["result"] == "DONE", f"the failover is done ({run.why}): {run.last['text']}")
    after = farshore(lab, "status").last
    say.check(not after["mirrors"] and len(after["moved"]) == 1, "a status right after it shows the failover")
    later = until(lab, "the replies do not confirm the observer's streams, or a mirror is not caught up", "status", verdict="DOWN")
    say.check(len(later.last["moved"]) == 1, "so does a later one, which still observes for the full time")
    again = farshore(lab, "plan", "failover").last
    say.check("already failed over" in (again["lack"] or ""), f"so does a plan, whose steps are {[step['id'] for step in again['steps']]}")
    with frozen(observer):
        lab.fault("start", "rg1")
        back = farshore(lab, "status")
        say.check(back.why != EARLY, f"the observer's DOWN is not believed of a region that is back: {back.why}")


def main() -> int:
    try:
        with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "20") as lab:
            say.check(farshore(lab, "status").why == "there is no verdict from an observer", "no observer: a full look")
            observer = lab.spawn("observe", env={"XDG_STATE_HOME": os.path.join(lab.dir, "observer-state")})
            check_healthy(lab)
            check_outage(lab, observer)
            check_run(lab, observer)
    except Failure as failure:
        say("FAIL", str(failure))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
