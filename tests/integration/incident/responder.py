"""The operator of an incident, who pastes the command that NEXT names, and then the one that its plan prints.

The responder waives only what WAIVERS lists, tries again only after the refusals in REFUSALS, and accepts a stopped run only
after a fault, or if it asks to stop the pods.
To teach the responder something that NEXT asks for in words, add a function to CHORES.
"""
import collections
import os
import re
import shlex
import sys
import time

import guards
from on_call import DONE, REFUSED, Hold, check_resume_hint, confirm_setup, status_problems

WAIVERS = {
    "G13": "the streams were moved within the last hour",
    "G23": "a queue delivers messages again; the auditor checks the number",
    "G37": "a queue has only a snapshot while it moves",
}
NO_LIST = "no stream list from"  # a server was slow, and the message asks for a retry
REFUSALS = (*guards.AFTER_LOSS, *guards.BEFORE_MOVE, NO_LIST)  # NEXT, the plan and the run each look at the servers for themselves
REFUSALS_AFTER_FAULT = (*guards.AFTER_RESTART, *guards.AFTER_KILLED_RUN)
PASSING = ("G22", *guards.BEFORE_MOVE)  # their WARNs are not waived: a busy server responds again
STOP_PODS = "Stop that application, and resume the run"  # before 2.15, a stream with one replica cannot move while it is updated


def import_exports(responder, step, line):
    """With watchers, the operator has no shell on the servers."""
    if "gate export" in f"{step['text']} {step['cost']}" and line and not responder.site.has_watchers:
        line += "".join(" --import " + shlex.quote(path) for path in responder.site.export(step["region"]))
    return line


def restart_server(responder, step, line):
    """As in "restart east-n1 if this lasts over a minute"."""
    site = responder.site
    if not line and time.monotonic() > responder.progressed + (20 if step["step"] == "restart" else 55):
        for name in set(re.findall(r"restart (\w+-n\d)", f"{step['text']} {step['cost']}")) & set(site.servers.running):
            site.bounce(name, 0)
            responder.progressed = time.monotonic()
    return line


CHORES = (import_exports, restart_server)  # each gets NEXT and its command, and returns the command to paste


class Responder:
    """on_plan(plan) gets the JSON of each plan that is run, with the time "printed_at". waivers adds to WAIVERS."""

    def __init__(self, site, on_plan, waivers=()):
        self.site, self.on_plan, self.waivers = site, on_plan, {*WAIVERS, *waivers}
        self.machine, self.progressed, self.refusals = site.machine(), time.monotonic(), collections.Counter()
        self.chores = list(CHORES)
        self.stopped_pods = []  # their names, until the goal is reached
        self.trap = None  # (verb, a function that picks a step from their ids, the fault)
        self.trap_step = None  # the one that was picked; a run that stops before it reaches it in its resume
        self.struck = None  # the run that the fault hit, until its goal is reached

    def refuse(self, command):
        """Ends the incident, unless each reason is listed. A listed waiver may have become necessary since the plan."""
        paragraphs = re.findall(r"^\s*(?:STOP|REFUSED) .*(?:\n {4,}\S.*)*", command.text, re.MULTILINE)
        reasons = set(re.findall(r"\bG\d+", " ".join(paragraphs))) or {NO_LIST if NO_LIST in command.text else guards.NO_GUARD}
        self.site.note(f"refused for {sorted(reasons)}: {command.title}: {' '.join(' '.join(paragraphs or [command.text]).split())}")
        unknown = ("G7",) if re.search(r"\w+ is UNKNOWN", command.text) else ()  # a region that is too busy has not reported its configs
        if unlisted := reasons - {*REFUSALS, *unknown, *self.waivers, *(REFUSALS_AFTER_FAULT if self.struck else ())}:
            sys.exit(f"a refusal for reasons that are not listed, {sorted(unlisted)}: {command.title}\n{command.text}")
        self.refusals.update(reasons)

    def paste(self, line):
        """A command of NEXT or of the runbook. Returns whether it led to a run that was not refused."""
        plan = {}
        if "plan" in shlex.split(line):
            text, data = self.machine.paste(line), self.machine.paste(line + " --json")
            plan, data.summary = data.wait().json(), "(the same plan)"
            if not (line := self.machine.printed_run(text.wait())):
                if "`farshore plan offline`" in text.text and " plan offline" not in text.title:  # the remedy for outdated configs
                    return self.paste(f"farshore --config {self.site.config} plan offline")
                self.refuse(text)
                return False
            if not plan.get("steps"):
                self.site.note("the same plan as JSON has no steps, and both are made again")
                return False
            plan["printed_at"] = os.path.getmtime(data.path)
        words = shlex.split(line)
        asked = {guard.partition(":")[0] for at, word in enumerate(words) if word == "--waive" for guard in words[at + 1].split(",")}
        if unlisted := asked - self.waivers - {*PASSING}:
            sys.exit(f"the plan asks for waivers that are not listed, {sorted(unlisted)}: {line}")
        if passing := asked - self.waivers:
            self.site.note(f"the plan warns of {sorted(passing)}, and is made again")
            self.refusals.update(passing)
            return False
        run = self.start(line, plan).wait()
        if run.code == REFUSED:
            self.refuse(run)
            return False
        self.site.note(f"run {words[words.index('run') + 1]} exits with {run.code}" if "run" in words else line)
        check_resume_hint(run)
        if run.code != DONE and STOP_PODS in run.text and not self.stopped_pods:
            self.site.note("the pods are stopped, as the run asks")
            self.stopped_pods = self.site.workload.names("pod")
            self.site.workload.kill("pod")
        elif run.code != DONE and not self.struck:
            sys.exit(f"a run has stopped without a fault: {run.title}\n{run.text}")
        return True

    def start(self, line, plan):
        """Starts the run. If the trap is for its verb, holds it at a step for the fault."""
        if plan.get("steps"):
            self.on_plan(plan)
        if self.trap and plan and f" run {self.trap[0]} " in line:
            self.trap_step = self.trap[1]([step["id"] for step in plan["steps"]])
        elif not (self.trap and self.trap_step and " --resume " in line):
            return self.machine.paste(line)
        step, fault = self.trap_step, self.trap[2]
        hold = Hold(self.site, step)
        run = self.machine.paste(line, hold.env)
        if hold.catches(run):
            self.trap, self.struck = None, run
            self.site.note(f"the run is held at {step}")
            fault(run, hold)
            raise Interrupted
        if run.code == DONE:
            sys.exit(f"the run never reached {step}: {run.text}")
        return run

    def expect(self, what, is_true, seconds=60):
        """Waits for a status, and pastes nothing."""
        until = time.monotonic() + seconds
        while not is_true(status := self.machine.status()):
            if time.monotonic() > until:
                sys.exit(f"NEXT does not give {what}: {status['summary']}: {status['next']}")
            self.site.pause(2)
        self.site.note(f"{status['summary']}; NEXT: {status['next']['text']}")

    def follow(self, *goals, first=None, last=None, seconds=420):
        """Does what NEXT says until one of the goals is reached. first is a command that NEXT never names, such as a switchover's.

        last is a verb: the responder also stops when NEXT offers its plan.
        """
        site, until, tries = self.site, time.monotonic() + seconds, collections.Counter()
        self.progressed = time.monotonic()
        while True:
            is_disturbed = site.timers or (self.struck and self.struck.code is None)
            status = self.machine.status()
            step = status["next"]
            found = min((site.problems(goal) + status_problems(status, goal) for goal in goals), key=len)
            is_offered = last and f" plan {last}" in (step.get("command") or "")
            if (is_offered or not found) and not is_disturbed and not first:
                self.struck = None
                while self.stopped_pods:
                    site.workload.spawn(self.stopped_pods.pop().split("-")[1], "pod")
                return
            line = first or confirm_setup(step.get("command"))
            if line and " plan return" in line:  # the harness plays the region's return
                line = None
            for chore in self.chores:
                line = chore(self, step, line)
            if is_disturbed or step["step"] == "wait":
                self.progressed = time.monotonic()
            if time.monotonic() > min(until, self.progressed + 60) or tries[line] >= 4:
                sys.exit(f"NEXT does not lead to {goals[0]}: {step}; what is wrong: {found}")
            try:
                if line and self.paste(line):
                    first, self.progressed = None, time.monotonic()
                    tries[line] += not is_disturbed
                    continue
            except Interrupted:
                first = None
            site.pause(1)


class Interrupted(Exception):
    """A fault has hit the run, so the responder no longer waits for it."""
