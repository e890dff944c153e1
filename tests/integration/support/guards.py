"""What a test lets farshore's guards ask of it. Both lists have ids of docs/reference/guards.md; "G33:*" stands for every stream.

    waive      the WARNs that the test accepts. A plan that asks for another waiver fails the test.
    retry_on   the guards that may stop a plan or refuse a run for a while. Each retry is logged. Any other reason fails the test at once.
"""
import fnmatch
import re
import time

import reached

NO_GUARD = "no-guard"  # in retry_on: no plan can be made, or a run is refused before its guards are evaluated

AFTER_LOSS = ("G1", "G2", "G3", "G21", "G22")  # the hold runs, and the survivors elect a meta leader
AFTER_RESTART = ("G6", "G15", "G21", "G22", "G26", NO_GUARD)  # servers rejoin, and their streams and buckets elect leaders
AFTER_KILLED_RUN = ("G6",)  # its lock expires

PAUSE_S = 1.5  # between two plans, each of which is a process that queries every server


class Unstated(AssertionError):
    """A plan or a run has asked for something that the test does not list."""


def fail(text):
    print("FAIL", text, flush=True)
    raise Unstated(text)


def is_listed(guard, listed):
    return any(fnmatch.fnmatchcase(guard, pattern) for pattern in listed)


def findings(plan, guard):
    reached.report_guards(plan)
    return [one for one in plan["guards"] if one["id"] == guard]


def state_of(plan, guard):
    """The worst state among the guard's findings."""
    return max((one["state"] for one in findings(plan, guard)), key=("GO", "WARN", "STOP").index, default=None)


def warnings(plan):
    """{id: text} of the WARNs that need a waiver."""
    reached.report_guards(plan)
    return {row["id"]: row["text"] for row in plan["guards"] if row["state"] == "WARN" and row["waivable"] and not row["waived"]}


def waivers(plan, waive=()):
    """The words of `run` that waive the plan's WARNs, all of which must be stated."""
    asked = warnings(plan)
    if unstated := {guard: text for guard, text in asked.items() if not is_listed(guard, waive)}:
        fail(f"the {plan['verb']} needs waivers that the test does not state in `waive`: {unstated}")
    return [word for guard in sorted(asked) for word in ("--waive", guard)]


def obstacles(plan, waive=None):
    """{id: text} of what keeps the plan from running. With waive, that includes the other WARNs."""
    reached.report_guards(plan)
    if plan.get("exit_code") not in (0, 1, 2):
        return {NO_GUARD: plan.get("lack") or plan.get("text") or plan.get("stderr")}
    found = {row["id"]: row["text"] for row in plan["guards"] if row["state"] == "STOP" and not row["waived"]}
    if not found and waive is not None:
        return {guard: text for guard, text in warnings(plan).items() if not is_listed(guard, waive)}
    return found


def refusal(result):
    """{id: text} of why a run was refused, from its last line of JSON. Empty for any other result."""
    if result.get("result") != "REFUSED":
        return {}
    guard = re.match(r"G\d+\S*", result["text"])
    return {guard[0] if guard else NO_GUARD: result["text"]}


class Retries:
    """One deadline for all attempts at a plan and its run."""

    def __init__(self, what, retry_on, seconds=90):
        self.what, self.retry_on, self.seconds, self.until = what, retry_on, seconds, time.monotonic() + seconds

    def are_needed(self, reasons, waive=()):
        """False without reasons. A WARN in waive may have appeared since the plan, so it is a reason to plan again."""
        if not reasons:
            return False
        if unlisted := {guard: text for guard, text in reasons.items()
                        if guard.partition(":")[0] not in self.retry_on and not is_listed(guard, waive)}:
            fail(f"{self.what} is stopped for reasons that the test lists in neither `waive` nor `retry_on`: {unlisted}")
        if time.monotonic() > self.until:
            raise Unstated(f"{self.what} is still stopped after {self.seconds} s: {reasons}")
        print(time.strftime("%T"), f"retry {self.what}: {reasons}", flush=True)
        time.sleep(PAUSE_S)
        return True

    def plan(self, make, waive=None):
        """Calls make() until it returns a plan that can run. With waive, it can run with those waivers."""
        while self.are_needed(obstacles(plan := make(), waive)):
            pass
        return plan

    def run(self, make_plan, run, waive=()):
        """Plans, and calls run(plan, waiver_words), which returns the run's last line. Returns that line once it is no refusal."""
        while True:
            plan = self.plan(make_plan, waive)
            result = run(plan, waivers(plan, waive))
            if not self.are_needed(refusal(result), waive):
                return result
