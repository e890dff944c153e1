"""Tenants: applications that create a stream or a bucket while the deployment runs, use it, and may delete it again.

A tenant is written KIND:CREATED[-DELETED[-CREATED]], such as bucket:early or stream:early-away-returned. KIND is stream, queue or
bucket, and the others are MOMENTS. A tenant creates its stream only once, so that it never hides the loss of it.
"""
import itertools
import random
import sys
import time

from audit import Copies, find_misplaced
from checks import retry
from deployment import ACCOUNT, copy_names
from on_call import FAILED_OVER, TAIL
from workload import allow_overwrites, bucket, stream

MOMENTS = (
    "early",       # at the start; the story waits until the observer has mirrored the stream
    "settled",     # after that, as the ordinary day begins
    "late",        # a second before the outage or the switchover, which is too late for a mirror
    "outage",      # the primary is dead, and the failover has not begun
    "leaving",     # while the failover or the first switchover runs
    "away",        # the streams are in the standby
    "returned",    # the primary has started again, or the switchover back is about to begin
    "homing",      # while the failback or the switchover back runs
)
DURING_RUNS = ("leaving", "homing")
PREFIX = "TENANT"
PATTERNS = [f"{ACCOUNT}/{PREFIX}*", f"{ACCOUNT}/KV_{PREFIX}*"]  # for copies.auto_mirror


def pick_tenants(seed, story, is_isolated):
    """They have dice of their own, so that the rest of a seed's schedule stays the same."""
    dice = random.Random(f"tenants {seed}")
    in_outage = ("outage", "leaving", "away") if story == "outage" else ("leaving", "away")
    lives = ["early", "late", *dice.sample(in_outage, 2), dice.choice(("returned", "homing", "homing")),
             "early-settled" + dice.choice(("", "", "-settled", "-away")),
             dice.choice(("early", "early", in_outage[0])) + dice.choice(("-away", "-returned", "-away-away", "-away-returned"))]
    if is_isolated:  # east goes on serving what it has, so no stream is left there, and no name is used again while it does
        lives = ["early", "away", lives[4], "early-settled" + dice.choice(("", "-settled")), "early" + dice.choice(("-away", "-returned"))]
    return ",".join(["bucket:early", *(f"{dice.choice(('stream', 'stream', 'queue', 'bucket'))}:{life}" for life in lives)])


def parse_tenants(text):
    """Yields the kind and the moments of each."""
    for word in () if text == "no" else text.split(","):
        kind, _, life = word.partition(":")
        moments = life.split("-")
        if (kind not in ("stream", "queue", "bucket") or len(moments) > 3 or set(moments) - set(MOMENTS)
                or moments != sorted(moments, key=MOMENTS.index) or set(moments[1:2]) & set(DURING_RUNS)):
            sys.exit(f"{word} is not a tenant: its moments must be in order, and none is deleted during a run\n{__doc__}")
        yield kind, moments


class Tenants:
    """`entries` has one for each creation so far: as in workload.py, and with the keys that audit.py describes."""

    def __init__(self, site, text, seed, version):
        self.site, self.workload, self.entries, self.dice = site, site.workload, site.workload.tenants, random.Random(f"tenancy {seed}")
        self.script, self.numbers = [], itertools.count(1)  # (moment, method, entry), in the order of each tenant's life
        for number, (kind, moments) in enumerate(parse_tenants(text), 1):
            name, replicas = f"{PREFIX}{number}", self.dice.choice((1, 3))
            replicas = replicas if version >= (2, 15) else 3  # before 2.15, a failback leaves a new stream with one replica where it is
            retention = "workqueue" if kind == "queue" and version >= (2, 15) else "limits"  # see pick_streams()
            entry = bucket(name, replicas) if kind == "bucket" else stream(name, replicas, retention, f"tenant{number}_worker")
            (entry,) = allow_overwrites([{**entry, "declare": "create", "is_followed": retention == "limits"}], version)
            self.script += [(moment, self.delete if at == 1 else self.create, entry) for at, moment in enumerate(moments)]

    def in_state(self, *states):
        return [entry for entry in self.entries if entry["state"] in states]

    def act_at(self, moment):
        return any(row[0] == moment for row in self.script)

    def reach(self, moment, region):
        """Does what is due. New streams are created through the servers of the region."""
        due, created = [row for row in self.script if row[0] == moment], len(self.entries)
        self.script = [row for row in self.script if row[0] != moment]
        for _, action, entry in due:
            action(entry, moment, region)
        if moment not in DURING_RUNS:
            used = {entry["name"] for entry in self.in_state("deleted")}  # an old mirror may have the name for a while
            self.wait_for([entry for entry in self.entries[created:] if entry["name"] not in used],
                          "written" if moment == "late" else "created")

    def create(self, template, moment, region):
        label = next(self.numbers)
        entry = {**template, "owner": f"tenant-{label}-", "state": "live", "moment": moment,
                 "may_stay": moment in DURING_RUNS and self.site.is_one_namespace}
        self.entries.append(entry)
        self.site.note(f"{entry['name']} is created in {region} ({moment})")
        self.start(entry, region, ",".join(self.site.urls(region)))

    def start(self, entry, region, *create_at):
        self.workload.spawn(entry["owner"].split("-")[1], "tenant", *create_at, streams=[entry], urls=self.site.tenant_urls(region))

    def delete(self, template, moment, region):
        (entry,) = (entry for entry in self.in_state("live") if entry["name"] == template["name"])
        self.wait_for([entry], "written")
        self.workload.kill(entry["owner"])
        self.workload.run(region, "delete", streams=[entry])
        entry["state"] = "deleted"
        self.site.note(f"{entry['name']} is deleted ({moment})")

    def wait_for(self, entries, kind):
        for entry in entries:
            retry(f"the event {kind} of {entry['name']}", lambda entry=entry: self.site.pause(0) or any(
                event["event"] == kind and event["by"].startswith(entry["owner"]) for event in self.workload.events()))

    def note_crash(self):
        """Returns those that have mirrors."""
        copies, live = self.locate(), self.in_state("live")
        for entry in live:
            entry["was_mirrored"] = bool(copies[entry["name"]].mirrors)
        return [entry for entry in live if entry["was_mirrored"]]

    def strand(self, failed_over):
        """A stream that no mirror could replace is offline until its region returns, so its tenant stops."""
        for entry in self.in_state("live"):
            if entry["moment"] == "late" and entry["name"] not in failed_over:
                self.site.note(f"{entry['name']} was left in east")
                self.workload.kill(entry["owner"])
                entry.update(state="stranded", was_stranded=True)

    def begin_again(self):
        """A second incident finds them settled, and starts their processes anew."""
        copies = self.locate()
        for entry in self.entries:
            entry["moment"] = "early"
            entry["has_stayed"] = entry["may_stay"] and copies[entry["name"]].origins == {"west"}
            for key in ("was_stranded", "was_mirrored", "was_known", "restarted_at"):
                entry.pop(key, None)
        for entry in self.in_state("live"):
            self.start(entry, "east")

    def resume(self):
        for entry in self.in_state("stranded"):
            entry["state"] = "live"
            self.start(entry, "east")

    def restart(self, name):
        """For a stream that was moved after its clients. A run may leave behind only those that its plan could not know."""
        entry = next((entry for entry in self.in_state("live") if entry["name"] == name and entry["moment"] in DURING_RUNS), None)
        if not entry:
            sys.exit(f"a run has left {name} behind, although that stream is older than the run")
        self.site.note(f"the tenant of {name} is restarted")
        self.workload.kill(entry["owner"])
        entry["restarted_at"] = time.time()
        self.start(entry, "east")

    def begin_move(self):
        """Only the run during which a stream was created may leave it behind. By the next outage it is west's own."""
        for entry in self.entries:
            entry["may_stay"] = entry.get("has_stayed", False)

    def locate(self):
        """The Copies of each name, from what the running servers report."""
        found = {entry["name"]: Copies(set(), set(), set()) for entry in self.entries}
        for region in ("east", "west") if found else ():
            for config in self.site.list_configs(region):
                name = config["name"]
                if name in found and "mirror" not in config:
                    found[name].named.add(region)
                    if any(PREFIX.lower() in subject.lower() and "FENCED" not in subject for subject in config.get("subjects", ())):
                        found[name].origins.add(region)
                elif (origin := config.get("mirror", {}).get("name")) in found and name == origin + self.site.suffix:
                    found[origin].mirrors.add(region)
        return found

    def list_unmirrored(self):
        copies = self.locate()
        return [entry["name"] for entry in self.in_state("live") if not copies[entry["name"]].mirrors - copies[entry["name"]].origins]

    def own_names(self, goal):
        """Of the streams that may exist for them between runs. One that a failover has created empty has a marker until it is home."""
        names = {name for entry in self.entries for name in (entry["name"], entry["name"] + self.site.suffix, TAIL + entry["name"],
                                                               *copy_names(entry["name"]))}
        return names | {"FARSHORE_HOME_" + entry["name"] for entry in self.entries if entry["moment"] == "late" and goal == FAILED_OVER}

    def problems(self, goal):
        """What keeps their streams from the goal."""
        copies, live = self.locate(), self.in_state("live")
        if goal == FAILED_OVER:
            return [f"{entry['name']} accepts no writes in west" for entry in live
                    if entry["moment"] != "late" and "west" not in copies[entry["name"]].origins]
        return [f"{entry['name']}: {text}" for entry in live for text in find_misplaced(entry, copies[entry["name"]], goal.origins)]

    def wait_until_mirrored(self, home):
        """Returns the seconds that it took."""
        began = time.monotonic()
        for entry in self.in_state("live"):
            def is_mirrored(name=entry["name"]):
                self.site.pause(0)
                copies = self.locate()[name]
                if not (mirrors := copies.mirrors - copies.origins):
                    return False
                last = self.site.find_stream(name, home)["state"]["last_seq"]
                return self.site.find_stream(name + self.site.suffix, mirrors.pop())["state"]["last_seq"] >= last
            retry(f"the mirror of {entry['name']}", is_mirrored)
        return time.monotonic() - began
