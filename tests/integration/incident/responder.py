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
from leaf_deployment import PAIRS
from on_call import DONE, REFUSED, TAIL, Hold, check_resume_hint, confirm_setup, status_problems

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


def delete_old_mirror(responder, step, line):
    """As in "find out why X was deleted: only its mirror remains". The tenant confirms that it has deleted the stream.

    The old mirror of a stream that was created again keeps a move from running (G27), so it is deleted even if there is a command to paste.
    """
    site = responder.site
    match = re.search(r"find out why (\w+) was deleted|check mirror (\w+?)(?:_MIRROR)?: its origin was recreated", step["text"])
    if match and (match[2] or not line) and (name := match[1] or match[2]) in (entry["name"] for entry in site.tenants.in_state("deleted")):
        for region in site.tenants.locate()[name].mirrors:
            site.note(f"the mirror of {name} in {region} is deleted: {step['text']}; {step['cost']}")
            site.request("$JS.API.STREAM.DELETE." + name + site.suffix, region=region)
            if f"`nats stream edit {PAIRS}`" in (step["cost"] or ""):
                config = site.info(PAIRS, region)["config"]
                token = name.removeprefix("KV_").lower()
                config["subjects"] = [subject for subject in config["subjects"] if token not in subject.lower().split(".")]
                site.ask("STREAM.UPDATE." + PAIRS, config, region)
            responder.progressed = time.monotonic()
        if "tail mirror" in (step["cost"] or ""):
            site.request("$JS.API.STREAM.DELETE." + TAIL + name)
    return line


def move_stranded(responder, step, line):
    """As in "move X out of west". G63 then asks to restart the clients of that stream, which follow() does."""
    if line or not (match := re.match(r"run `(farshore plan switchover .*--streams (\w+)[^`]*)`", step["cost"] or "")):
        return line
    responder.waivers.add("G63")
    responder.moved_alone.add(match[2])
    return match[1]


# Each gets NEXT and its command, and returns the command to paste.
CHORES = (import_exports, restart_server, delete_old_mirror, move_stranded)


class Responder:
    """on_plan(plan) gets the JSON of each plan that is run, with the time "printed_at", and on_run(plan, run) also its command.

    waivers adds to WAIVERS.
    """

    def __init__(self, site, on_plan, on_run, waivers=()):
        self.site, self.on_plan, self.on_run, self.waivers = site, on_plan, on_run, {*WAIVERS, *waivers}
        self.machine, self.progressed, self.refusals = site.machine(), time.monotonic(), collections.Counter()
        self.chores = list(CHORES)
        self.accepted = set()  # (guard, stream): findings that may be waived too
        self.moved_alone = set()  # the streams whose clients must be restarted once the goal is reached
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
        waivable = (*self.waivers, *(guard for guard, _ in self.accepted))
        if unlisted := reasons - {*REFUSALS, *unknown, *waivable, *(REFUSALS_AFTER_FAULT if self.struck else ())}:
            sys.exit(f"a refusal for reasons that are not listed, {sorted(unlisted)}: {command.title}\n{command.text}")
        self.refusals.update(reasons)

    def find_accepted(self, plan):
        """The guards of which every finding is accepted."""
        found = {(row["id"].partition(":")[0], (row.get("reason") or {}).get("subject"))
                 for row in plan.get("guards", ()) if row["state"] != "GO"}
        return {guard for guard, _ in found} - {guard for guard, _ in found - self.accepted}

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
        asked -= self.find_accepted(plan)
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

    def launch(self, line, plan, env=None):
        run = self.machine.paste(line, env)
        self.on_run(plan, run)
        return run

    def start(self, line, plan):
        """Starts the run. If the trap is for its verb, holds it at a step for the fault."""
        if plan.get("steps"):
            self.on_plan(plan)
        if self.trap and plan and f" run {self.trap[0]} " in line:
            self.trap_step = self.trap[1]([step["id"] for step in plan["steps"]])
        elif not (self.trap and self.trap_step and " --resume " in line):
            return self.launch(line, plan)
        step, fault = self.trap_step, self.trap[2]
        hold = Hold(self.site, step)
        run = self.launch(line, plan, hold.env)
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
            found = min((site.problems(goal) + site.tenants.problems(goal) + status_problems(status, goal) for goal in goals), key=len)
            is_offered = last and f" plan {last}" in (step.get("command") or "")
            if (is_offered or not found) and not is_disturbed and not first:
                self.struck = None
                while self.stopped_pods:
                    site.workload.spawn(self.stopped_pods.pop().split("-")[1], "pod")
                while self.moved_alone:
                    site.tenants.restart(self.moved_alone.pop())
                    self.waivers.discard("G63")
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
