"""The course of an incident: what happens to the site, which goals the responder follows, and when the auditor looks."""
import dataclasses
import datetime
import functools
import glob
import json
import os
import random
import re
import sys
import time

from audit import LAGGING, Books, Evidence, Isolation, Outage, audit, summarize
from day import Day
from faults import (
    CUT_S,
    EXTRA_SERVER,
    IN_COPY,
    MINORITY_AWAY_S,
    PARTIAL_FAULTS,
    RETURNS,
    RUN_FAULTS,
    TWO_REGIONS,
    change_configs_unobserved,
)
from isolation import BOTH_WAYS, INSIDE
from mesh import pick_cuts
from on_call import DONE, FAILED_OVER, HOME, SWITCHED, TAIL
from pod_starts import find_longest, list_waits
from responder import Responder, Trap
from servers import server_version
from starvation import Starvation
from tenants import Tenants
from workload import list_ids

PATIENCE_S = 75  # a client that lost its pull request or its watcher's consumer notices after some missed heartbeats
MORE_PODS = 2  # during a long outage, so that some pod starts about once a second
REASSIGN_S = 20  # for a meta leader to see that servers are back, or for a new one to move streams away from a removed server


class Story:
    """Plays an incident on a site, and collects the evidence."""

    leaving_verb = "failover"
    deferred_while_away = ()  # the checks that wait for east's return

    def __init__(self, site, schedule):
        self.site, self.schedule, self.workload, self.outage, self.domain_moves = site, schedule, site.workload, None, []
        self.day, self.earlier = Day(site, schedule.day, schedule.seed), None  # the last evidence of the first incident, in the second
        self.tenants = site.tenants = Tenants(site, self.day.add_tenants(schedule.tenants), schedule.seed, server_version())
        self.sole_streams = {}  # for each server of east that ran until the outage, its streams with one replica
        self.awaited = None  # the verb of the next run, the moment that it begins, and the region in which tenants then create streams
        self.responder = Responder(site, self.note_plan, self.note_run)
        self.responder.waivers.update(["G25"] * (schedule.dead_observer or schedule.partial != "none" or schedule.cuts != "no"))
        self.starvation = site.starvation = Starvation(site, schedule.starve, schedule.seed,
                                                       lambda: [run.process for run in self.responder.runs])
        self.faults, self.old_configs = schedule.list_faults(), {}
        self.dice = random.Random(f"isolation {schedule.seed}")

    def await_run(self, verb, moment, region):
        """Prepares what happens during the next runs of the verb."""
        self.check_faults_fired()
        self.awaited = (verb, moment, region)
        self.responder.traps = [Trap(verb, fault.step, functools.partial(self.strike, fault))
                                for fault in self.faults if fault.moment == moment]
        self.faults = [fault for fault in self.faults if fault.moment != moment]

    def check_faults_fired(self):
        for trap in self.responder.traps:
            sys.exit(f"a fault never fired, because no further {trap.verb} was run")

    def strike(self, fault, run, hold):
        delay_s = 0 if fault.kind == "second_operator" else fault.delay_s
        goes_on = delay_s or fault.kind in IN_COPY
        if goes_on:
            hold.release()
        if fault.kind in IN_COPY:
            self.site.wait_for_copy(fault.step.partition(".")[2], run)
        if delay_s:
            self.site.pause(delay_s)
        self.site.note(f"the fault {fault.kind} fires")
        if fault.kind in RETURNS and self.outage:
            self.outage.has_returned_early = self.responder.expects_harm = True
        RUN_FAULTS[fault.kind](self.responder, run)
        if not goes_on:
            hold.release()

    def note_run(self, plan, run):
        """Starvation begins after the run's first step. The tenants act up to two seconds later, so that no plan knows their streams."""
        def poll():
            if re.search(r"^\s*OK ", run.text, re.MULTILINE):
                if self.awaited:
                    (_, moment, region), self.awaited = self.awaited, None
                    self.starvation.reach(moment)
                    self.site.later(self.tenants.dice.uniform(0, 2), lambda: self.tenants.reach(moment, region))
            elif run.code is None:
                self.site.later(0.1, poll)
        if self.awaited and plan.get("verb", "").startswith(self.awaited[0]) and (
                self.tenants.act_at(self.awaited[1]) or self.starvation.act_at(self.awaited[1])):
            poll()

    def note_plan(self, plan):
        """Records what a plan states. A later plan for the same outage cannot raise a bound."""
        outage = self.outage
        if not outage:
            return
        for tail in plan.get("tails", ()):
            stated = tail["messages" if tail.get("from_watchers") else "missing"]  # a plan cannot read a watcher's messages
            outage.copied[tail["successor"]] = max(outage.copied.get(tail["successor"], 0), stated or 0)
        if not plan["verb"].startswith(self.leaving_verb):
            return
        if not outage.loss:
            outage.planned_at = plan["printed_at"]
            outage.least_loss = {row["stream"]: row["loss"]["low"] or 0 for row in plan["streams"]}
        for row in plan["streams"]:
            outage.loss.setdefault(row["stream"], row["loss"]["high"])
            outage.unrecoverable.setdefault(row["stream"], row.get("unrecoverable"))
        for step in plan["steps"]:
            if (match := re.fullmatch(r"consumer\.(?:\w+/)?(\w+)\.(\w+)", step["id"])) and "ack_seq" in step["values"]:
                outage.floors.setdefault(match.groups(), step["values"]["ack_seq"])
            if match := re.fullmatch(r"unbridge\.(?:\w+/)?(\w+)", step["id"]):
                outage.bridged.add(match[1])
                for row in step["values"]["consumers"]:
                    outage.floors.setdefault((match[1], row["name"]), row.get("ack_seq", 0))
        for guard in plan["guards"]:
            outage.named.update(re.findall(r"\w+", guard["text"]))
            if (reason := guard.get("reason") or {}).get("kind") in ("small-gap", "no-gap"):
                outage.short_gaps.add(reason["subject"])
            match = re.match(r"(\w+) keeps its retention \w+: (?:up to ([\d,]+)|.* has no message)", guard["text"])
            if guard["id"] == "G23" and match:
                outage.redelivery.setdefault(match[1], int((match[2] or "0").replace(",", "")))
        if self.schedule.early_clients:
            self.site.later(2, lambda: self.site.point_clients("west"))

    def wait_until_working(self):
        """Returns what still does not work at the end of the wait."""
        since = time.time()
        while (idle := self.workload.idle(since)) and time.time() < since + PATIENCE_S:
            if any(event["event"] == "ended" for event in self.workload.events()):
                return []  # waiting is in vain, and the audit reports the cause
            self.site.pause(0.5)
        return idle

    def gather(self, place, is_drained, day):
        """Returns the events that it has added to the ledger, and the evidence."""
        site, workload, tenants = self.site, self.workload, self.tenants
        live, is_protected = tenants.in_state("live"), not self.outage or (self.outage.is_reconciled and self.schedule.fails_back)
        is_back = not self.outage or self.outage.is_reconciled  # both regions run
        probes = [event for region in site.declaring(place) for event in workload.run(region, "verify", streams=workload.streams + live)]
        if gone := [entry for entry in tenants.in_state("deleted") if entry["name"] not in (other["name"] for other in live)]:
            probes += workload.run(place, "probe", streams=gone)
        read_at = time.time()
        probes += workload.read(place, streams=workload.streams + live) + workload.read("east", "", tenants.in_state("stranded") * is_back)
        for region in site.declaring(place):  # the observer silences a deleted bucket's mirror only while both regions run
            probes += workload.get(region, workload.streams + live + tenants.in_state("deleted") * is_back)
        evidence = Evidence(workload.streams + tenants.entries + (day.streams if day else []), workload.events() + probes, list_ids(probes),
                            read_at, is_drained, self.outage, site.kills, self.domain_moves, list(workload.running), place, is_protected,
                            stalls=self.starvation.stalls, old_configs=self.old_configs, disturbances=site.disturbances, ends=site.ends,
                            budget=day.budget if day else {}, earlier=self.earlier)
        if live and is_drained and is_protected:
            tenants.wait_until_mirrored(place)
            kept = [entry for entry in live if entry["is_followed"]]
            found = list_ids(workload.read("west", site.suffix, kept))
            evidence.mirrored = {entry["name"]: found[entry["name"]] for entry in kept}
        if is_drained and is_protected:
            evidence.configs, evidence.tail_messages = site.read_copies()
        if is_protected:
            evidence.disks = site.read_disks(self.responder.machine.status)
        evidence.copies, evidence.sourced = tenants.locate(), workload.read_sourced(place, site.sourcing)
        return probes, evidence

    def check(self, stage, place, is_last=False, deferred=(), day=None):
        """The applications must work, and the audit must pass. The deferred checks are left to a later audit."""
        problems = self.wait_until_working()
        if is_last:
            self.workload.end_writes()
            self.site.pause(1)
        (probes, evidence), until, pause_s = self.gather(place, is_last, day), time.time() + PATIENCE_S, 1
        while (failed := {finding.check for finding in audit(evidence)} - set(deferred)) and failed <= LAGGING and time.time() < until:
            self.site.pause(1)
            if failed <= {"skipped", "watched"}:  # which need only the ledger
                evidence.events = self.workload.events() + probes
            else:
                self.site.note(f"the audit waits for {', '.join(sorted(failed))}")
                self.site.pause(pause_s := min(2 * pause_s, 15))
                probes, evidence = self.gather(place, is_last, day)
        problems += [f"{finding.check}: {finding.stream}: {finding.text}" for finding in audit(evidence) if finding.check not in deferred]
        self.site.note("\n".join([f"the audit {stage}:", *summarize(evidence)]).replace("\n", "\n" + " " * 16))
        if problems:
            sys.exit("\n".join([f"AUDIT FAILED {stage}:", *problems]))
        return evidence

    def begin(self):
        """The applications start, and have an ordinary day."""
        site = self.site
        site.start_applications()
        self.day.open()
        self.tenants.reach("early", "east")
        if idle := self.wait_until_working():
            sys.exit(f"the applications do not work before the incident: {idle}")
        if self.tenants.entries:
            site.note(f"the tenants have mirrors after another {self.tenants.wait_until_mirrored('east'):.0f} s")
        self.day.play()
        self.check("after the day", "east", deferred=("placed",), day=self.day)  # a namesake may still wait for its mirror
        self.day.wait_until_noticed()
        self.settle()

    def begin_again(self, evidence):
        """The same deployment has a plain outage, under new processes of the applications."""
        self.site.note("the second incident begins")
        self.check_all_fired()
        self.schedule = dataclasses.replace(self.schedule, story="outage", tail_s=2, dead_observer=False, partial="none",
                                            fails_back=self.schedule.second == "yes")
        self.earlier, self.outage, self.responder.expects_harm = evidence, None, False
        self.responder.waivers.clear()
        self.workload.kill()
        self.site.start_applications()
        self.tenants.begin_again()
        if idle := self.wait_until_working():
            sys.exit(f"the applications do not work before the second incident: {idle}")
        self.settle()

    def settle(self):
        """Until the deployment is ready for an outage."""
        site = self.site
        self.responder.follow(HOME, after=["the return"] * bool({"restart", "blip", "stall"} & set(self.day.events)))
        self.tenants.wait_until_mirrored("east")
        if self.schedule.topology == "gateways":
            site.move_meta_leader(self.schedule.meta_leader if self.schedule.meta_leader in site.regions else "west")
        site.wait_until_saved()
        if self.tenants.entries and self.schedule.topology == "domains":
            site.machine().farshore("check")  # the scheduled one, which verifies the link for the new subjects
        if self.schedule.large:
            site.wait_until_mirrored()
        if self.schedule.removed_last and self.schedule.tail_mirrors and (bare := set(site.regions["east"]) - site.list_tail_servers()):
            sys.exit(f"{', '.join(sorted(bare))} has no tail mirror, so the incident proves nothing about their removal")
        self.check_extra_server()
        self.check_clock()
        site.note("the applications work")

    def check_clock(self):
        """`check` must report a wrong clock, which also proves that the operator has one."""
        if abs(self.schedule.operator_clock_s) > 1:
            text = self.site.machine().farshore("check", "--json").text
            if "fix NTP on this machine" not in text:
                sys.exit(f"`check` does not report the operator's clock: {text}")

    def check_extra_server(self):
        """`check` must accept the quorum of a larger standby. Its other findings are only printed."""
        if self.schedule.servers == EXTRA_SERVER:
            checks = self.site.checks()
            for row in (row for row in checks.values() if row["result"] != "GO"):
                items = [item["evidence"] for item in row["items"] if item["result"] != "GO"]
                self.site.note(f"check: {row['result']} {row['id']}: {'; '.join([row['evidence'], *items[:3]])}")
            if checks["quorum"]["result"] != "GO":
                sys.exit(f"`check` does not accept the quorum: {checks['quorum']}")

    def reach_late(self):
        """The last seconds before the outage or the switchover. Starvation lasts a little beyond them."""
        self.old_configs = self.site.read_copies()[0]
        self.site.pause(max(0, self.starvation.reach("late") - self.schedule.tail_s - 3))
        self.tenants.reach("late", "east")

    def fail_in_part(self):
        """A minority needs no run, and returns. Otherwise NEXT must offer a way out, and the crash comes instead."""
        PARTIAL_FAULTS[self.schedule.partial](self.site)
        if self.schedule.partial == "minority_dies":
            self.site.pause(12)
            self.responder.expect("a repair", lambda status: status["next"]["step"] == "watch" and "server" in str(status["next"]))
            self.pause_until(self.site.kills[-1] + MINORITY_AWAY_S + 1)  # for a stream's only replica, NEXT also offers an evacuation
            self.responder.follow(HOME, after=["the return"])
            self.check("after the server's return", "east")
        elif self.schedule.partial == "majority_dies" and self.site.is_one_namespace:
            self.responder.expect("an evacuation", lambda status: status["exit_code"] == 2 and status["next"]["step"] == "evacuate")
        else:
            self.responder.expect("a way to leave east", lambda status: status["exit_code"] == 2
                                  and re.search("stop all servers of east|evacuate to west", status["next"]["cost"] or ""))

    def fail_over(self):
        site, schedule = self.site, self.schedule
        is_repaired = schedule.partial == "minority_dies"  # which needs the observer, whereas a config cannot change after the others
        if is_repaired:
            self.fail_in_part()
        began = time.time()
        if schedule.dead_observer:
            change_configs_unobserved(site)
        self.reach_late()
        with site.disturbed():
            if schedule.partial != "none" and not is_repaired:
                self.fail_in_part()
            if schedule.cuts != "no":
                site.cut_pairs(pick_cuts(schedule.seed, site.regions) if schedule.cuts == "any"
                               else [pair.split("/") for pair in schedule.cuts.split(",")])
                site.pause(CUT_S)
            if schedule.tail_s:
                site.cut_replication()
                site.pause(schedule.tail_s)
            self.sole_streams = site.list_sole_streams("east")
            site.crash()
            self.outage = Outage(time.time(), unseen_s=time.time() - began)
            site.note("east has crashed")
            if schedule.cuts != "no":
                site.heal_pairs()
            self.accept_late_tenants()
            self.with_meta_leader(self.reach_outage)
            self.starvation.reach("outage")
            may_return = any(fault.kind in RETURNS for fault in self.faults)
            self.await_run(self.leaving_verb, "leaving", "west")
            self.responder.follow(FAILED_OVER, *[HOME] * may_return, after=["the outage", *["a cut"] * (schedule.cuts != "no")])
        self.outage.failed_over_at = time.time()
        self.note_filled()
        if self.outage.has_returned_early:
            self.note_promotions()
        self.tenants.strand(self.outage.loss)
        if site.observer.poll() is not None:
            site.start_observer()
        evidence = self.check("after the failover", "west")
        all_books = [Books(evidence, entry) for entry in site.streams]
        if schedule.tail_s and schedule.partial == "none" and not any(any(map(each.is_unreplicated, each.written)) for each in all_books):
            sys.exit("every message was replicated, so the incident proves nothing about a reconcile")
        if schedule.large and schedule.topology == "gateways" and server_version() >= (2, 14) and "BULK" not in self.outage.bridged:
            sys.exit("no plan has bridged BULK, so the incident proves nothing about a bridge")
        self.tenants.reach("away", "west")

    def note_filled(self):
        """A run takes unreplicated messages from the streams that source them. Consumers get those again, as after a reconcile."""
        for run in self.responder.runs:
            for name, count in re.findall(r"OK +fill\.(\w+): messages added: (\d+)", run.text):
                self.outage.filled[name] = max(self.outage.filled.get(name, 0), int(count))

    def note_promotions(self):
        """By the journals, when each mirror's promotion was first sent."""
        for path in sorted(glob.glob(os.path.join(self.site.dir, "operator-*/farshore/runs/*.jsonl"))):
            with open(path, encoding="utf-8") as journal:
                for at, name in re.findall(r'"at":"([^"]+)","kind":"intent",[^{}]*?"step":"promote\.(\w+)"', journal.read()):
                    self.outage.promoted_at.setdefault(name, datetime.datetime.fromisoformat(at).timestamp())

    def with_meta_leader(self, action):
        """No mirror can be read and no stream created without a meta leader, which two equal regions get only from the run's rescue."""
        if self.schedule.servers == TWO_REGIONS:
            self.responder.after_rescue = action
        else:
            action()

    def reach_outage(self):
        self.note_mirrors()
        self.tenants.reach("outage", "west")

    def note_mirrors(self):
        """Records what the outage has left."""
        entries = self.site.streams + self.tenants.note_crash()
        copied = self.site.read_copied(entries)
        events = self.workload.read("west", self.site.suffix, [entry for entry in entries if entry["name"] not in copied])
        self.outage.replicated = list_ids(events)
        for event in self.workload.events():
            if event["event"] == "written" and event["stream"] in copied and event["seq"] <= copied[event["stream"]]:
                self.outage.replicated[event["stream"]].append(event["id"])
        self.outage.values = {(event["stream"], event["key"]): event["id"] for event in events if event["event"] == "value"}

    def accept_late_tenants(self):
        """The operator accepts that a new stream has no mirror, or that no check has seen it."""
        for entry in (entry for entry in self.tenants.entries if entry["moment"] == "late"):
            entry["was_known"] = f'"{entry["name"]}"' in json.dumps(self.site.stored_lines("streams"))
            self.responder.accepted.update((guard, entry["name"]) for guard in ("G4", "G60"))

    def list_removable(self):
        """The servers of east whose removal erases nothing. Only an observer that runs until the outage can tell a plan which they are."""
        if self.schedule.dead_observer or self.schedule.starve != "no" or self.outage.has_returned_early:
            return []
        on_disk = [name for name, config in self.site.origins.items() if config.get("storage") != "memory"]
        spared = {*self.outage.loss, *(TAIL + name for name in on_disk if self.site.has_gates)}
        return [server for server, names in self.sole_streams.items() if names <= spared]

    def check_lasting_quorum(self):
        """A short outage would hide that the quorum ends with the rescue."""
        if self.schedule.servers != TWO_REGIONS:
            return
        removed, removable = self.site.list_removed(), self.list_removable()
        self.site.note(f"the meta group is without {removed}, and these could safely be removed: {removable}")
        if len(removed) > 1 or (removable and not removed):
            sys.exit(f"the failover should have removed one server from the meta group, and has removed {removed}")

    def stay_away(self):
        """A long outage, in which pods keep starting and no operator acts."""
        site, seconds = self.site, self.schedule.outage_s
        ends = [os.path.getmtime(run.path) for run in self.responder.runs
                if run.code == DONE and re.search(" run (failover|--resume)", run.title)]
        done_at = min((at for at in ends if at > self.outage.at), default=self.outage.failed_over_at)
        place = "west" if site.is_one_namespace else "front"
        pods = [self.workload.spawn(place, "pod") for _ in range(MORE_PODS * self.schedule.pods)]
        site.note(f"east stays away for {seconds:.0f} s")
        until = time.time() + seconds
        self.pause_until(until - seconds / 2)
        stopped_at = started_at = done_at
        if self.schedule.standby_restart:
            with site.disturbed():
                stopped_at = time.time()
                site.reboot(self.dice.choice(site.regions["west"]))
                started_at = time.time()
            site.note(f"the server was down for {started_at - stopped_at:.1f} s")
        self.pause_until(until)
        now = time.time()
        waits = list(list_waits(self.workload.events(), self.workload.names("pod-" + place), now))
        site.note(f"the longest time in which a pod could not start, in the {now - done_at:.0f} s after DONE: "
                  f"{find_longest(waits, (done_at, now)):.1f} s; "
                  f"while all of west's servers were up: {find_longest(waits, (done_at, stopped_at), (started_at, now)):.1f} s")
        for name in pods:
            self.workload.kill(name)
        self.check("after the long outage", "west", deferred=self.deferred_while_away)

    def pause_until(self, until):
        while time.time() < until:
            self.site.pause(1)

    def elect_without_removed(self):
        self.pause_until(time.time() + REASSIGN_S)
        self.site.change_meta_leader()
        self.pause_until(time.time() + REASSIGN_S)

    def return_primary(self):
        self.responder.expects_harm |= not self.site.has_gates
        if not self.schedule.removed_last:
            self.site.return_primary()
        elif self.site.list_removed():
            self.site.return_primary(before_removed=self.elect_without_removed)
        else:
            sys.exit("the failover has removed no server from the meta group, so none can return last")

    def fail_back(self):
        with self.site.disturbed():
            self.return_primary()
        self.tenants.reach("returned", "west")
        self.responder.accepted.update(("G7", entry["name"]) for entry in self.tenants.in_state("deleted"))  # its old origin is deleted
        self.starvation.reach("returned")
        self.move("failback", HOME, after=["the return"], last=None if self.schedule.fails_back else "failback")
        self.outage.is_reconciled = True
        if self.schedule.fails_back:
            self.tenants.resume()

    def move(self, verb, goal, **options):
        began = time.time()
        self.tenants.begin_move()
        region = "front" if self.schedule.topology == "domains" else goal.mirrors
        self.await_run(verb, "homing" if goal == HOME else "leaving", region)
        with self.site.disturbed():
            self.responder.follow(goal, **options)
        if self.schedule.topology == "domains":
            self.domain_moves.append((began, time.time()))

    def switch_over_and_back(self):
        line = f"farshore --config {self.site.config} plan switchover --to "
        self.reach_late()
        self.move("switchover", SWITCHED, first=line + "west")
        self.check("after the switchover", "west")
        self.tenants.reach("away", "west")
        self.tenants.reach("returned", "west")
        self.starvation.reach("returned")
        self.move("switchover", HOME, after=["new mirrors"], first=line + "east")

    def play_incident(self):
        """Returns the last evidence."""
        if self.schedule.story == "outage":
            self.fail_over()
            self.check_lasting_quorum()
            if self.schedule.outage_s:
                self.stay_away()
            self.fail_back()
        else:
            self.switch_over_and_back()
        is_home = self.schedule.fails_back or self.schedule.story != "outage"
        evidence = self.check("at the end", "east" if is_home else "west", is_last=True)
        self.site.wait_until_mirrored()
        if is_home:
            self.check_extra_server()
        return evidence

    def check_all_fired(self):
        self.check_faults_fired()
        if (unreached := {row[0] for row in (*self.tenants.script, *self.starvation.script)}) and self.schedule.fails_back:
            sys.exit(f"the story never reached these moments of its tenants or its starvation: {sorted(unreached)}")

    def play(self):
        self.begin()
        evidence = self.play_incident()
        if self.schedule.second != "no":
            self.begin_again(evidence)
            self.play_incident()
        self.check_all_fired()


class IsolationStory(Story):
    """East is cut off or frozen, and comes back by itself. The harness restarts none of its servers."""

    deferred_while_away = ("bound", "lock")  # so that the loss is known too

    def __init__(self, site, schedule):
        super().__init__(site, schedule)
        self.responder.chores.append(lambda _responder, _step, line: self.restart_ended() or line)

    def restart_ended(self):
        """The ledger keeps the ended loops for the audit."""
        for name in self.workload.restart_ended():
            self.site.note(f"a loop has ended in {name}, which is restarted")

    def wait_until_working(self):
        since = time.time()
        while (idle := self.workload.idle(since, "west" * self.site.is_isolated)) and time.time() < since + PATIENCE_S:
            self.restart_ended()
            self.site.pause(0.5)
        return idle

    def note_plan(self, plan):
        if plan["verb"].startswith("failover") and not self.outage.loss:
            self.with_meta_leader(self.note_mirrors)  # in a one-way outage they may have grown until now
        super().note_plan(plan)

    def flap(self):
        """The network is cut before and after this."""
        for _ in range(2):
            self.site.pause(self.dice.uniform(1, 6))
            self.site.heal()
            self.site.pause(self.dice.uniform(0.2, 3))
            self.site.cut(BOTH_WAYS)

    def fail_over(self):
        site, schedule = self.site, self.schedule
        self.reach_late()
        self.outage = Isolation(time.time(), inside=INSIDE, is_fenced=schedule.self_fence and schedule.outage != "frozen")
        self.responder.expects_harm = not self.outage.is_fenced
        blocked = [schedule.blocked] if schedule.outage == "one_way" else BOTH_WAYS
        self.sole_streams = site.list_sole_streams("east")
        self.accept_late_tenants()
        site.cut(blocked)
        if schedule.outage == "flapping":
            self.flap()
        elif schedule.outage == "frozen":
            site.pause(schedule.tail_s)
            site.freeze()
        self.responder.follow(FAILED_OVER, after=["the outage"])
        self.outage.failed_over_at = time.time()
        evidence = self.check("after the failover", "west", deferred=self.deferred_while_away)
        if "outbound" in blocked and not any(Books(evidence, entry).lacked() for entry in site.streams):
            sys.exit("the mirrors lacked nothing, so the incident proves nothing")
        self.tenants.reach("away", "west")

    def return_primary(self):
        site, schedule = self.site, self.schedule
        if schedule.outage == "flapping":
            self.flap()
        site.heal()
        if schedule.outage == "frozen":
            site.thaw(schedule.wake, self.dice)
        site.wait_until_rejoined()
        self.outage.rejoined_at = time.time()
