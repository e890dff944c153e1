#!/usr/bin/env python3
"""A whole incident under real nats.go applications whose pods keep restarting, handled by NEXT alone, and audited from a ledger.

Usage: incident.py FARSHORE STOP_AT [SEED [FIELD=VALUE]... | SEED mid_move]

A seed picks the faults, the applications' pauses, and how each stream is declared. It does not fix the timing of the servers.
FIELD is one of faults.Schedule, such as topology=domains, story=switchover or fault=none. Without a seed, the parts run.
East crashes, unless outage=both_ways, one_way, flapping, frozen or any isolates it; self_fence=yes and encrypted=yes go with those.
distance=far or any delays the links, large=yes adds streams that are bridged, and fault=killed_in_copy kills the run during their copy.
In a crash or a switchover, tenants create and delete streams throughout. tenants=no turns them off, and tenants.py explains a list.
FARSHORE_NATS_SERVER names the server, and FARSHORE_TEST_KEEP a folder for the logs of a failed incident. Several may run at once.

    workload.py, app/  the applications and their ledger     responder.py  the operator
    sites.py           the topologies                        audit.py      the auditor, which audit_test.py tests
    faults.py          the faults, and the seed's choice     this file     the stories
    isolation.py       the border, watchers and supervisor    tenants.py    the streams that come and go
"""
import dataclasses
import itertools
import json
import os
import pathlib
import random
import re
import sys
import time

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("keep_names", "domains")]

import parts  # noqa: E402
from audit import Books, Evidence, Isolation, Outage, audit, summarize  # noqa: E402
from deployment import server_version  # noqa: E402
from faults import OLD_LIMIT, OUTAGES, PARTIAL_FAULTS, RUN_FAULTS, Schedule, change_configs_unobserved, pick_schedule  # noqa: E402
from isolation import BOTH_WAYS, INSIDE, WatchedSite  # noqa: E402
from mid_move import play_mid_move  # noqa: E402
from on_call import FAILED_OVER, HOME, SWITCHED, skip_old_servers  # noqa: E402
from responder import Responder  # noqa: E402
from sites import DistantSite, DomainSite, GatewaySite  # noqa: E402
from tenants import Tenants  # noqa: E402
from workload import pick_large_streams, pick_streams  # noqa: E402

PATIENCE_S = 75  # a client that lost its pull request or its watcher's consumer notices after some missed heartbeats


class Story:
    """Plays an incident on a site, and collects the evidence."""

    def __init__(self, site, schedule):
        self.site, self.schedule, self.workload, self.outage, self.handovers = site, schedule, site.workload, None, []
        self.tenants = site.tenants = Tenants(site, schedule.tenants, schedule.seed, server_version())
        self.awaited = None  # the verbs of the next run, the tenants' moment during it, and the region in which they create streams
        self.responder = Responder(site, self.note_plan, self.note_run, ["G25"] * (schedule.dead_observer or schedule.partial != "none"))
        if schedule.fault != "none":
            self.responder.trap = (schedule.verb, self.pick_step, self.strike)

    def pick_step(self, ids):
        step = self.schedule.step
        return ids[int(float(step) * (len(ids) - 1))] if step[0].isdigit() else step

    def strike(self, run, hold):
        fault = self.schedule.fault
        delay_s = 0 if fault == "second_operator" else self.schedule.delay_s
        goes_on = delay_s or fault == "killed_in_copy"
        if goes_on:
            hold.release()
        if fault == "killed_in_copy":
            self.site.wait_for_copy(self.schedule.step.partition(".")[2], run)
        if delay_s:
            self.site.pause(delay_s)
        self.site.note(f"the fault {fault} fires")
        RUN_FAULTS[fault](self.responder, run)
        if not goes_on:
            hold.release()

    def note_run(self, plan, run):
        """The tenants act up to two seconds after the run's first step, so that its plan cannot know their streams."""
        def poll():
            if re.search(r"^\s*OK ", run.text, re.MULTILINE):
                if self.awaited:
                    (_, moment, region), self.awaited = self.awaited, None
                    self.site.later(self.tenants.dice.uniform(0, 2), lambda: self.tenants.reach(moment, region))
            elif run.code is None:
                self.site.later(0.1, poll)
        if self.awaited and plan.get("verb", "").startswith(self.awaited[0]) and self.tenants.act_at(self.awaited[1]):
            poll()

    def note_plan(self, plan):
        """Records what a plan states. A later plan for the same outage cannot raise a bound."""
        outage = self.outage
        if not outage:
            return
        for tail in plan.get("tails", ()):
            outage.copied[tail["stream"]] = max(outage.copied.get(tail["stream"], 0), tail["missing"] or 0)
        if not plan["verb"].startswith("failover"):
            return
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

    def gather(self, place, is_drained):
        site, workload, tenants = self.site, self.workload, self.tenants
        live, is_protected = tenants.in_state("live"), not self.outage or (self.outage.is_reconciled and self.schedule.fails_back)
        probes = [event for region in site.declaring(place) for event in workload.run(region, "verify", streams=workload.streams + live)]
        if gone := [entry for entry in tenants.in_state("deleted") if entry["name"] not in (other["name"] for other in live)]:
            probes += workload.run(place, "probe", streams=gone)
        read_at = time.time()
        stored, mirrored = workload.read(place, streams=workload.streams + live), {}
        if live and is_drained and is_protected:
            tenants.wait_until_mirrored(place)
            kept = [entry for entry in live if entry["is_followed"]]
            found = workload.read("west", site.suffix, kept)
            mirrored = {entry["name"]: found[entry["name"]] for entry in kept}
        return probes, Evidence(workload.streams + tenants.entries, workload.events() + probes, stored, read_at, is_drained, self.outage,
                                site.kills, self.handovers, list(workload.running), place, is_protected, tenants.locate(), mirrored)

    def check(self, stage, place, is_last=False, deferred=()):
        """The applications must work, and the audit must pass. The deferred checks are left to a later audit."""
        problems = self.wait_until_working()
        if is_last:
            self.workload.end_writes()
            self.site.pause(1)
        (probes, evidence), until = self.gather(place, is_last), time.time() + PATIENCE_S
        while (findings := audit(evidence)) and {finding.check for finding in findings} <= {"skipped", "watched"} and time.time() < until:
            self.site.pause(0.5)  # the consumers may still be working off their backlog
            evidence.events = self.workload.events() + probes
        problems += [f"{finding.check}: {finding.stream}: {finding.text}" for finding in findings if finding.check not in deferred]
        self.site.note("\n".join([f"the audit {stage}:", *summarize(evidence)]).replace("\n", "\n" + " " * 16))
        if problems:
            sys.exit("\n".join([f"AUDIT FAILED {stage}:", *problems]))
        return evidence

    def wait_until_observed(self):
        entries = self.site.streams + self.tenants.in_state("live")
        self.site.wait_until_observed(*(name for entry in entries for name in (entry["name"], *entry["consumers"])))
        self.site.wait_for_ack_floors(entries)

    def begin(self):
        site = self.site
        site.start_applications()
        self.tenants.reach("early", "east")
        if self.schedule.topology == "gateways":
            site.move_meta_leader(self.schedule.meta_leader)
        if idle := self.wait_until_working():
            sys.exit(f"the applications do not work before the incident: {idle}")
        if self.tenants.entries:
            site.note(f"the tenants have mirrors after another {self.tenants.wait_until_mirrored('east'):.0f} s")
        self.wait_until_observed()
        self.tenants.reach("settled", "east")
        self.tenants.wait_until_noticed()
        if any(entry["moment"] == "settled" for entry in self.tenants.entries):  # a namesake needs a mirror of its own
            self.responder.follow(HOME)
            self.tenants.wait_until_mirrored("east")
            self.wait_until_observed()
        if self.tenants.entries and self.schedule.topology == "domains":
            site.machine().farshore("check")  # the scheduled one, which verifies the link for the new subjects
        if self.schedule.large:
            site.wait_until_mirrored()
        site.note("the applications work")

    def fail_in_part(self):
        """A minority needs no run, and returns. Otherwise NEXT must offer to stop the region, which the crash then does."""
        PARTIAL_FAULTS[self.schedule.partial](self.site)
        if self.schedule.partial == "minority_dies":
            self.site.pause(12)
            self.responder.expect("a repair", lambda status: not status["next"]["command"] and "server" in status["next"]["text"])
            self.responder.follow(HOME)
            self.check("after the server's return", "east")
        else:
            self.responder.expect("the way to fail over", lambda status: status["exit_code"] == 2
                                  and "stop all servers of east" in status["next"]["cost"])

    def fail_over(self):
        site, schedule = self.site, self.schedule
        is_repaired = schedule.partial == "minority_dies"  # which needs the observer, whereas a config cannot change after the others
        if is_repaired:
            self.fail_in_part()
        if schedule.dead_observer:
            change_configs_unobserved(site)
        self.tenants.reach("late", "east")
        if schedule.partial != "none" and not is_repaired:
            self.fail_in_part()
        if schedule.tail_s:
            site.cut_replication()
            site.pause(schedule.tail_s)
        site.crash()
        self.outage = Outage(time.time())
        site.note("east has crashed")
        self.outage.replicated = self.workload.read("west", site.suffix)
        self.note_tenants()
        self.tenants.reach("outage", "west")
        self.awaited = ("failover", "leaving", "west")
        self.responder.follow(FAILED_OVER, *[HOME] * (schedule.fault == "region_returns"))
        self.outage.failed_over_at = time.time()
        self.tenants.strand(self.outage.loss)
        if site.observer.poll() is not None:
            site.start_observer()
        self.check("after the failover", "west")
        if schedule.large and schedule.topology == "gateways" and server_version() >= (2, 14) and "BULK" not in self.outage.bridged:
            sys.exit("no plan has bridged BULK, so the incident proves nothing about a bridge")
        self.tenants.reach("away", "west")

    def note_tenants(self):
        """Records what the crash has left of them. The operator accepts that a new stream has no mirror, or that no check has seen it."""
        self.outage.replicated.update(self.tenants.note_crash())
        for entry in (entry for entry in self.tenants.entries if entry["moment"] == "late"):
            entry["was_known"] = f'"{entry["name"]}"' in json.dumps(self.site.stored_lines("streams"))
            self.responder.accepted.update((guard, entry["name"]) for guard in ("G4", "G60"))

    def fail_back(self):
        self.site.return_primary()
        self.tenants.reach("returned", "west")
        self.responder.accepted.update(("G7", entry["name"]) for entry in self.tenants.in_state("deleted"))  # its old origin is deleted
        self.move(HOME, last=None if self.schedule.fails_back else "failback")
        self.outage.is_reconciled = True
        if self.schedule.fails_back:
            self.tenants.resume()

    def move(self, goal, **options):
        began = time.time()
        self.tenants.begin_move()
        region = "front" if self.schedule.topology == "domains" else goal.mirrors
        self.awaited = (("failback", "switchover"), "homing" if goal == HOME else "leaving", region)
        self.responder.follow(goal, **options)
        if self.schedule.topology == "domains":
            self.handovers.append((began, time.time()))

    def play(self):
        self.begin()
        if self.schedule.story == "outage":
            self.fail_over()
            self.fail_back()
        else:
            self.tenants.reach("late", "east")
            self.move(SWITCHED, first=f"farshore --config {self.site.config} plan switchover --to west")
            self.check("after the switchover", "west")
            self.tenants.reach("away", "west")
            self.tenants.reach("returned", "west")
            self.move(HOME, first=f"farshore --config {self.site.config} plan switchover --to east")
        self.check("at the end", "east" if self.schedule.fails_back or self.schedule.story != "outage" else "west", is_last=True)
        self.site.wait_until_mirrored()
        if self.responder.trap:
            sys.exit(f"the fault never fired, because no plan of {self.schedule.verb} was run")
        if self.tenants.script and self.schedule.fails_back:
            sys.exit(f"the story never reached these moments of its tenants: {sorted({row[0] for row in self.tenants.script})}")


class IsolationStory(Story):
    """East is cut off or frozen, and comes back by itself. The harness restarts none of its servers."""

    def __init__(self, site, schedule):
        super().__init__(site, schedule)
        self.dice = random.Random(f"isolation {schedule.seed}")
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
            self.outage.planned_at = plan["printed_at"]
            self.outage.replicated = self.workload.read("west", self.site.suffix)  # in a one-way outage they may have grown until now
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
        self.outage = Isolation(time.time(), inside=INSIDE, is_fenced=schedule.self_fence and schedule.outage != "frozen")
        blocked = [schedule.blocked] if schedule.outage == "one_way" else BOTH_WAYS
        site.cut(blocked)
        if schedule.outage == "flapping":
            self.flap()
        elif schedule.outage == "frozen":
            site.pause(schedule.tail_s)
            site.freeze()
        self.responder.follow(FAILED_OVER)
        self.outage.failed_over_at = time.time()
        evidence = self.check("after the failover", "west", deferred=("bound", "lock"))  # so that the loss is known too
        if "outbound" in blocked and not any(Books(evidence, entry).lacked() for entry in site.streams):
            sys.exit("the mirrors lacked nothing, so the incident proves nothing")

    def check_supervisor(self):
        """A watcher may stop only a server of east after its failover was planned, or any server by self-fencing."""
        problems = self.site.supervisor.problems()
        if not self.schedule.self_fence:
            problems += [f"{name} has ended without a failover of its region" for at, name in self.site.supervisor.ends
                         if at < self.outage.planned_at or name not in self.site.regions["east"]]
        if problems:
            sys.exit("\n".join(["SUPERVISOR:", *problems]))

    def play(self):
        site, schedule = self.site, self.schedule
        self.begin()
        self.fail_over()
        if schedule.outage == "flapping":
            self.flap()
        site.heal()
        if schedule.outage == "frozen":
            site.thaw(schedule.wake, self.dice)
        site.wait_until_rejoined()
        self.outage.rejoined_at = time.time()
        self.responder.follow(HOME, last=None if schedule.fails_back else "failback")
        self.outage.is_reconciled = True
        self.check("at the end", "east" if schedule.fails_back else "west", is_last=True)
        self.check_supervisor()
        site.wait_until_mirrored()


def pick_site(schedule):
    """The class of the site, its options, and the class of the story."""
    if schedule.distance != "none" and (schedule.distance, schedule.topology, schedule.outage) != ("far", "gateways", "crash"):
        sys.exit("distance is none, far or any; it needs the topology gateways and the outage crash")
    if schedule.fault == "killed_in_copy" and (schedule.topology, schedule.story) != ("gateways", "outage"):
        sys.exit("the fault killed_in_copy needs the topology gateways and the story outage, because nothing else makes that copy")
    if schedule.outage == "crash":
        if schedule.self_fence or schedule.encrypted:
            sys.exit(f"self_fence and encrypted need one of the outages {', '.join(OUTAGES)}")
        if schedule.topology == "domains":
            return DomainSite, {}, Story
        return DistantSite if schedule.distance == "far" else GatewaySite, {"has_tails": schedule.tail_mirrors}, Story
    others = (schedule.topology, schedule.story, schedule.fault, schedule.partial, schedule.dead_observer, schedule.tenants)
    if schedule.outage not in OUTAGES or others != ("gateways", "outage", "none", "none", False, "no"):
        sys.exit(f"outage is crash, any, or one of {', '.join(OUTAGES)}; only a crash goes with tenants, another topology, story or fault")
    cipher = ("chacha", "aes")[schedule.seed % 2] if schedule.encrypted else None
    return WatchedSite, {"has_tails": schedule.tail_mirrors, "has_watchers": schedule.watchers, "self_fence": schedule.self_fence,
                         "cipher": cipher, "resets": schedule.resets}, IsolationStory


def play(farshore, stop_at, schedule):
    print(" ".join(f"{key}={value}" for key, value in dataclasses.asdict(schedule).items()), flush=True)
    began, streams = time.monotonic(), pick_streams(random.Random(f"streams {schedule.seed}"), server_version())
    if schedule.large:
        streams += pick_large_streams(random.Random(f"large streams {schedule.seed}"), server_version())
    if schedule.dead_observer:
        streams[0]["config"]["max_msgs"] = OLD_LIMIT
    options = {"has_pods": schedule.pods, "has_tenants": schedule.tenants != "no", "keep": os.environ.get("FARSHORE_TEST_KEEP")}
    kind, more, story_kind = pick_site(schedule)
    with kind(farshore, stop_at, streams, schedule.seed, **options, **more) as site:
        story = story_kind(site, schedule)
        story.play()
    print(f"seed {schedule.seed} passed in {time.monotonic() - began:.0f} s; refusals: {dict(story.responder.refusals)}")


def parse_field(word):
    key, _, text = word.partition("=")
    kind = {field.name: field.type for field in dataclasses.fields(Schedule)}.get(key)
    if not kind:
        sys.exit(f"{key} is not a field of a schedule\n{Schedule.__doc__}")
    return key, text.lower() in ("1", "true", "yes") if kind is bool else kind(text)


PLAIN = {"dead_observer": False, "delay_s": 0}
PARTS = {
    "quick": pick_schedule(1, fault="none", tail_s=1, tail_mirrors=False, meta_leader="west", **PLAIN),
    "lost_machine": pick_schedule(1, fault="lost_machine", verb="failover", step="fence.KV_PREFS_MIRROR", tail_s=1, tail_mirrors=False,
                                  meta_leader="west", **PLAIN),
    "switchover": pick_schedule(1, story="switchover", fault="none", tail_mirrors=True),
    **{f"seed-{seed}": pick_schedule(seed) for seed in range(1, 9)},
    **{f"domains-{seed}": pick_schedule(seed, "domains") for seed in range(1, 4)},
    "domains-switchover": pick_schedule(1, "domains", "switchover", fault="none"),
    "both_ways": pick_schedule(1, outage="both_ways"),
    "one_way-self_fence": pick_schedule(2, outage="one_way", blocked="outbound", self_fence=True, fails_back=False),
    "flapping": pick_schedule(3, outage="flapping", fails_back=False),
    "frozen-encrypted": pick_schedule(4, outage="frozen", wake="servers_first", encrypted=True, fails_back=False),
    **{f"switchover-{fault}": pick_schedule(seed, story="switchover", fault=fault)
       for seed, fault in enumerate(("lost_machine", "frozen_run", "standby_server"))},
    **{fault: pick_schedule(seed, fault=fault, verb="failover", dead_observer=False)
       for seed, fault in enumerate(("meta_leader", "arbiter", "observer_dies"))},
    **{partial: pick_schedule(seed, fault="none", partial=partial, tail_s=0, **PLAIN) for seed, partial in enumerate(PARTIAL_FAULTS)},
    "region_returns": pick_schedule(1, fault="region_returns", verb="failover", step="0.9", tail_mirrors=True, **PLAIN),
    "far-large": pick_schedule(425, distance="far", large=True, fault="none", fails_back=False, **PLAIN),
    "killed_in_copy": pick_schedule(424, fault="killed_in_copy", step="erase.KV_CACHE", fails_back=False, dead_observer=False),
}
PARTS = {name: dataclasses.replace(schedule, tenants="no") for name, schedule in PARTS.items()}
PARTS.update({f"tenants-{topology}-{story}": pick_schedule(seed, topology, story, fault="none", **PLAIN) for seed, (story, topology)
              in enumerate(itertools.product(("outage", "switchover"), ("gateways", "domains")), 330)})


def main():
    farshore, stop_at, *words = sys.argv[1:]
    farshore = os.path.abspath(farshore)
    if words:
        skip_old_servers()
        if words[1:] == ["mid_move"]:
            play_mid_move(farshore, stop_at, int(words[0]))
        else:
            play(farshore, stop_at, pick_schedule(int(words[0]), **dict(map(parse_field, words[1:]))))
        return
    for part in parts.select([*PARTS, *(f"mid_move-{seed}" for seed in range(1, 7))]):
        skip_old_servers()
        if part in PARTS:
            play(farshore, stop_at, PARTS[part])
        else:
            play_mid_move(farshore, stop_at, int(part.rpartition("-")[2]))


if __name__ == "__main__":
    main()
