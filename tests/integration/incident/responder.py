"""The operator of an incident, who pastes the command that NEXT names, and then the one that its plan prints.

The responder waives only what WAIVERS explains, and tries again only after a refusal that one of the story's CAUSES explains, which it
logs. It accepts a stopped run only after a fault or starvation. It does none of the observer's work, such as deleting or creating the
mirror of a tenant's stream, and acknowledges no harm that the story did not allow.
To teach the responder something that NEXT asks for in words, add a function to CHORES.
"""
import collections
import os
import re
import shlex
import sys
import time

import guards
import resting
from on_call import DONE, REFUSED, Hold, check_resume_hint, confirm_setup, status_problems
from servers import server_version
from testbed import has_start_race
from workload import config_of


def is_queue(config):
    return config.get("retention", "limits") != "limits"


# Each gets the responder and the config of the finding's stream, and says whether the story explains the finding.
WAIVERS = {
    # An earlier run has moved the streams the other way, or is unfinished.
    "G13": lambda responder, _config: responder.has_moved,
    # A promoted queue delivers messages again; the auditor checks the number.
    "G23": lambda responder, config: is_queue(config) and ("the outage" in responder.causes or not responder.site.is_one_namespace),
    # A queue in memory loses the jobs that its copy lacks; the auditor checks the number.
    "G33": lambda _responder, config: is_queue(config) and config.get("storage") == "memory",
    # Older servers allow a queue no temporary mirror, and can lose a stream with one replica, for which the responder follows the remedy.
    "G37": lambda _responder, config: server_version() < (2, 15) and (is_queue(config) or config.get("num_replicas") == 1),
}
RUN_S = 300  # a run that hangs then fails the incident with its transcript
REJOIN_S = 360  # the meta leader admits a removed server five minutes after the removal
UNKNOWN_CONFIGS = "G7 while a region is UNKNOWN"
CATCHING_UP = ("G27",)
CAUSES = {  # with the guards that may refuse for a while
    "the outage": (*guards.AFTER_LOSS, "G75"),
    "the return": (*guards.AFTER_RESTART, *CATCHING_UP, UNKNOWN_CONFIGS),
    "new mirrors": CATCHING_UP,
    "a cut": ("G76",),  # until the mirrors have reconnected
    "a tenant's new stream": (*CATCHING_UP, "G11"),  # it gets a mirror at any time, which changes the number in the phrase
    "the fault": (*guards.AFTER_RESTART, *guards.AFTER_KILLED_RUN, *CATCHING_UP, UNKNOWN_CONFIGS),
    "a mirror's reconnect": (guards.NO_GUARD,),  # between NEXT and the plan, which then has nothing to nudge
    "starvation": (*guards.AFTER_LOSS, *guards.AFTER_RESTART, *CATCHING_UP, "G7"),
}

# It holds a run of the verb, or its resume, at a step, and calls strike(run, hold). A step from 0 to 1 is a position in the plan.
Trap = collections.namedtuple("Trap", "verb step strike")


class Pause(Hold):
    """Holds a run before the outcome of a step, besides any Hold for a fault."""

    def __init__(self, site, step):
        super().__init__(site, step)
        self.env = {"LD_PRELOAD": site.stop_at, "FS_PAUSE_TEXT": self.env["FS_STOP_TEXT"], "FS_PAUSE_HOLD": self.fifo}


def import_exports(responder, step, line):
    """With watchers, the operator has no shell on the servers."""
    if "gate export" in f"{step['text']} {step['cost']}" and line and not responder.site.has_watchers:
        line += "".join(" --import " + shlex.quote(path) for path in responder.site.export(step["region"]))
    return line


def restart_server(responder, step, line):
    """As in "restart east-n1 if this lasts over a minute"."""
    site = responder.site
    if not line and time.monotonic() > responder.progressed + (20 if step["step"] == "restart" else 55):
        for name in set(re.findall(r"restart (\w+-n\d)", f"{step['text']} {step['cost']}")) & set(site.running):
            site.bounce(name, 0)
            responder.progressed = time.monotonic()
    return line


def restart_outsider(responder, step, line):
    """A 2.10 server can stay outside the meta group after its start. docs/variants/older-servers.md says to restart it.

    NEXT may offer the reconcile first, although the watcher of such a server cannot verify a run.
    """
    site = responder.site
    if not has_start_race() or not ("do not respond to the meta leader" in step["text"] or step["step"] == "reconcile"):
        return line
    outsiders = {peer["name"] for peer in site.read_meta_group()["replicas"] if not peer["current"]} & set(site.running)
    for name in outsiders if time.monotonic() > responder.progressed + 20 else ():
        site.note(f"{name} is not current in the meta group (a race in nats-server 2.10): restarting it")
        site.bounce(name, 0)
        responder.progressed = time.monotonic()
    return None if outsiders else line


def leave_to_observer(responder, _step, line):
    """`setup` would also create the mirrors that the observer owes the tenants."""
    return None if line and shlex.split(line)[1] == "setup" and responder.site.tenants.list_unmirrored() else line


def acknowledge_harm(responder, _step, line):
    """Any other alarm of a return must end by itself, as with a reconcile."""
    return None if line and shlex.split(line)[1] == "acknowledge" and not responder.expects_harm else line


def delete_mirror_of_run(responder, step, line):
    """Across domains a run makes a new mirror in place of the old origin, and the observer deletes only its own."""
    site, match = responder.site, re.search(r"find out why (\w+) was deleted", step["text"])
    if site.is_one_namespace or line or not match or match[1] not in (entry["name"] for entry in site.tenants.in_state("deleted")):
        return line
    name = match[1]
    for region in site.tenants.locate()[name].mirrors:
        if "farshore.auto" not in site.info(name, region)["config"].get("metadata", {}):
            site.note(f"the mirror of {name} in {region} is not the observer's, and is deleted")
            site.request("$JS.API.STREAM.DELETE." + name, region=region)
            config, token = site.info("FARSHORE_PAIRS", region)["config"], name.removeprefix("KV_").lower()
            config["subjects"] = [subject for subject in config["subjects"] if token not in subject.lower().split(".")]
            site.ask("STREAM.UPDATE.FARSHORE_PAIRS", config, region)
            responder.progressed = time.monotonic()
    return line


def move_stranded(responder, step, line):
    """As in "move X out of west". G63 then asks to restart the clients of that stream, which follow() does."""
    if line or not (match := re.match(r"run `(farshore plan switchover .*--streams (\w+)[^`]*)`", step["cost"] or "")):
        return line
    responder.waivers.add("G63")
    responder.moved_alone.add(match[2])
    return match[1]


# Each gets NEXT and its command, and returns the command to paste.
CHORES = (import_exports, restart_server, restart_outsider, leave_to_observer, acknowledge_harm, delete_mirror_of_run,
          move_stranded)


class Responder:
    """on_plan(plan) gets the JSON of each plan that is run, with the time "printed_at", and on_run(plan, run) also its command."""

    def __init__(self, site, on_plan, on_run):
        self.site, self.on_plan, self.on_run = site, on_plan, on_run
        self.waivers = set()  # the guards of which the story explains every finding, besides WAIVERS
        self.has_moved = self.expects_harm = False  # a run has begun to move streams; a region may return with its old ones
        self.machine, self.progressed, self.refusals = site.machine(), time.monotonic(), collections.Counter()
        self.deadline = 0  # of follow()
        self.chores = list(CHORES)
        self.accepted = set()  # (guard, stream): findings that may be waived too
        self.moved_alone = set()  # the streams whose clients must be restarted once the goal is reached
        self.stopped_pods = []  # their names, until the goal is reached
        self.causes = ()  # of CAUSES: what the story has done before the present goal
        self.runs, self.planned = [], ("", [])  # their commands; the verb and the step ids of the latest plan that was run
        self.after_rescue = None  # called once, while the next run that has a rescue waits after that step
        self.traps = []  # they fire in this order
        self.struck = None  # the run that the fault hit, until its goal is reached

    def is_explained(self, guard, stream):
        configs = {entry["name"]: config_of(entry) for entry in self.site.streams + self.site.tenants.entries}
        return (guard in self.waivers or (guard, stream) in self.accepted
                or (guard in WAIVERS and WAIVERS[guard](self, configs.get(stream, {}))))

    def list_waivable(self):
        """The guards of which the story would explain some finding."""
        streams = [entry["name"] for entry in self.site.streams + self.site.tenants.entries]
        return {*self.waivers, *(guard for guard, _ in self.accepted),
                *(guard for guard in WAIVERS if any(self.is_explained(guard, stream) for stream in streams))}

    def explain(self, reasons, command):
        """Ends the incident, unless each reason has a cause. A listed waiver may have become necessary since the plan."""
        causes = [*self.causes, *["the fault"] * bool(self.struck), *["starvation"] * self.site.starvation.has_struck_since(time.time())]
        causes += ["a tenant's new stream"] * bool(self.site.tenants.entries)
        causes += ["a mirror's reconnect"] * (" plan nudge" in command.title)
        waivable = self.list_waivable()
        for reason in sorted(reasons):
            cause = next((cause for cause in causes if reason in CAUSES[cause]), reason in waivable and "a new finding")
            if not cause:
                sys.exit(f"{reason} is in the way, and none of {causes} explains that: {command.title}\n{command.text}")
            self.site.note(f"the plan is made again because of {reason}, after {cause}")
            self.refusals[f"{reason} after {cause}"] += 1
        self.progressed = time.monotonic()  # only the deadline of follow() limits such a wait

    def refuse(self, command):
        paragraphs = re.findall(r"^\s*(?:STOP|REFUSED) .*(?:\n {4,}\S.*)*", command.text, re.MULTILINE)
        reasons = set(re.findall(r"\bG\d+", " ".join(paragraphs))) or {guards.NO_GUARD}
        self.site.note(f"refused: {command.title}: {' '.join(' '.join(paragraphs or [command.text]).split())}")
        if "G7" in reasons and re.search(r"\w+ is UNKNOWN", command.text) and not self.site.starvation.has_struck_since(time.time()):
            reasons = reasons - {"G7"} | {UNKNOWN_CONFIGS}
        self.explain(reasons, command)

    def find_accepted(self, plan):
        """The guards of which the story explains every finding that needs a waiver. An id may name its stream, as G23:SHOP/JOBS does."""
        found = set()
        for row in (row for row in plan.get("guards", ()) if row["state"] in ("WARN", "STOP")):
            guard, _, stream = row["id"].partition(":")
            found.add((guard, (row.get("reason") or {}).get("subject") or stream.rpartition("/")[2]))
        return self.list_waivable() - {guard for guard, stream in found if not self.is_explained(guard, stream)}

    def paste(self, line):
        """A command of NEXT or of the runbook. Returns whether it led to a run that was not refused."""
        plan, text = {}, None
        if "plan" in shlex.split(line):
            text, data = self.machine.paste(line), self.machine.paste(line + " --json")
            plan, data.summary = data.wait().json(), "(the same plan)"
            if not (line := self.machine.printed_run(text.wait())):
                remedy = re.search(r"`farshore plan (rescue`, and then `farshore plan )?offline`", text.text)  # for outdated configs
                if remedy and " plan offline" not in text.title:
                    return self.paste(f"farshore --config {self.site.config} plan {'rescue' if remedy[1] else 'offline'}")
                self.refuse(text)
                return False
            if not plan.get("steps"):
                self.explain({guards.NO_GUARD}, data)
                return False
            plan["printed_at"] = os.path.getmtime(data.path)
        words = shlex.split(line)
        asked = {guard.partition(":")[0] for at, word in enumerate(words) if word == "--waive" for guard in words[at + 1].split(",")}
        if unlisted := asked - (self.find_accepted(plan) if plan else self.list_waivable()):
            if not text:
                sys.exit(f"NEXT asks for waivers that are not listed, {sorted(unlisted)}: {line}")
            self.explain(unlisted, text)  # a WARN that will pass is not waived
            return False
        self.follow_remedies(plan)
        began = time.time()
        run = self.wait_for_rejoin(self.start(line, plan)).wait(RUN_S)
        if run.code == REFUSED:
            self.refuse(run)
            return False
        waived = f", and has waived {', '.join(sorted(asked))}" * bool(asked)
        self.site.note(f"run {words[words.index('run') + 1]} exits with {run.code}{waived}" if "run" in words else line)
        check_resume_hint(run)
        if run.code != DONE and self.site.starvation.has_struck_since(began):
            self.site.note("the run has stopped after starvation: " + " ".join(run.text.split())[-600:])
            self.refusals["a stopped run after starvation"] += 1
        elif run.code != DONE and not self.struck:
            sys.exit(f"a run has stopped without a fault: {run.title}\n{run.text}")
        return True

    def wait_for_rejoin(self, run):
        """The applications idle while the run waits for a removed server, which saves minutes of CPU time. Returns the run."""
        site, began = self.site, time.monotonic()
        if "rejoin" not in self.planned[1]:
            return run
        site.workload.switch("idle", True)
        with resting.lend_cores():
            while run.code is None and (removed := site.list_removed()):
                if time.monotonic() > began + REJOIN_S:
                    sys.exit(f"{', '.join(removed)} has not rejoined the meta group within {REJOIN_S} s: {run.title}\n{run.text}")
                site.pause(1)
        site.workload.switch("idle", False)
        site.note(f"the run has waited {time.monotonic() - began:.0f} s for a removed server")
        self.deadline += time.monotonic() - began
        return run

    def follow_remedies(self, plan):
        """What a plan for old servers asks of the applications. It lasts until the goal is reached."""
        workload, findings = self.site.workload, plan.get("guards", ())
        moves_single = any(row["id"].startswith("G37") and "has one replica" in row["text"] for row in findings)
        if moves_single:  # before 2.15, a publish or an update can destroy it; the run waits 5 s before such a move
            self.site.note("the writes to streams with one replica are paused, as G37 asks")
            workload.switch("paused", True)
        # Before 2.12, a promotion deletes and restores the stream, and a pod would create it in between (G66).
        # On 2.12, its declaration can reset a consumer whose stream is being scaled up.
        if moves_single or any((row.get("reason") or {}).get("kind") in ("restore-gap", "scaling") for row in findings):
            self.site.note("the pods are stopped, as the plan asks")
            self.stopped_pods += workload.names("pod")
            workload.kill("pod")

    def launch(self, line, plan, env=None):
        self.site.workload.switch("calm", False)
        has_rescue = any(step["id"] == "rescue" for step in plan.get("steps", ()))
        pause = Pause(self.site, "rescue") if has_rescue and self.after_rescue else None
        run = self.machine.paste(line, {**(env or {}), **(pause.env if pause else {})})
        self.runs.append(run)
        self.has_moved |= plan.get("verb", "").startswith(("failover", "evacuate", "switchover", "failback"))
        if pause and pause.catches(run, RUN_S):
            self.site.note(f"the run of {plan['verb']} waits after its rescue")
            action, self.after_rescue = self.after_rescue, None
            action()
            pause.release()
        self.on_run(plan, run)
        return run

    def start(self, line, plan):
        """Starts the run. If the next trap is for its verb, holds it at a step for the fault."""
        if plan.get("steps"):
            self.on_plan(plan)
            self.planned = (re.search(r" run (\S+)", line)[1], [step["id"] for step in plan["steps"]])
        verb, ids = self.planned
        if not (self.traps and self.traps[0].verb == verb and (plan or " --resume " in line)):
            return self.launch(line, plan)
        step = self.traps[0].step
        step = ids[int(float(step) * (len(ids) - 1))] if step[0].isdigit() else step
        hold = Hold(self.site, step)
        run = self.launch(line, plan, hold.env)
        began, is_caught = time.monotonic(), hold.catches(run)
        self.deadline += (time.monotonic() - began) * ("rejoin" in ids)
        if is_caught:
            self.struck = run
            self.site.note(f"the run is held at {step}")
            self.traps.pop(0).strike(run, hold)
            raise Interrupted
        if run.code == DONE:
            sys.exit(f"the run never reached {step}: {run.text}")
        return run

    def expect(self, what, is_true, seconds=60):
        """Waits for a status and returns it, and pastes nothing."""
        until = time.monotonic() + seconds
        while not is_true(status := self.machine.status()):
            if time.monotonic() > until:
                sys.exit(f"NEXT does not give {what}: {status['summary']}: {status['next']}")
            self.site.pause(2)
        self.site.note(f"{status['summary']}; NEXT: {status['next']['text']}")
        return status

    def follow(self, *goals, after=(), first=None, last=None, seconds=420):
        """Does what NEXT says until one of the goals is reached. first is a command that NEXT never names, such as a switchover's.

        after lists CAUSES. last is a verb: the responder also stops when NEXT offers its plan.
        """
        site, tries = self.site, collections.Counter()
        self.progressed, self.deadline, self.causes = time.monotonic(), time.monotonic() + seconds, after
        while True:
            site.workload.switch("calm", site.is_calm and all(run.code is not None for run in self.runs))
            is_disturbed = site.timers or (self.struck and self.struck.code is None)
            status = self.machine.status()
            step = status["next"]
            found = min((site.problems(goal) + site.tenants.problems(goal) + status_problems(status, goal, site.standing_warning)
                         for goal in goals), key=len)
            is_offered = last and f" plan {last}" in (step.get("command") or "")
            if (is_offered or not found) and not is_disturbed and not first:
                self.struck = None
                site.workload.switch("paused", False)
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
            if time.monotonic() > min(self.deadline, self.progressed + 60) or tries[line] >= 4:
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
