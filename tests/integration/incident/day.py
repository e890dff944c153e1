"""The ordinary day with which an incident begins. No region fails, so the applications must not notice farshore at all.

The seed picks from EVENTS. Their streams are deleted before the outage, except those of the tenants.
"""
import json
import random
import signal
import sys
import time

from checks import retry
from deployment import ACCOUNT
from sites import LIMITS
from workload import stream

EVENTS = {
    "buckets": "a tenant deletes its mirrored bucket, and another deletes one and creates it again",
    "queue": "the consumer of a work queue that matches copies.auto_mirror is deleted, and created again after 20 jobs",
    "reserve": "a stream that matches copies.auto_mirror reserves as much as farshore's whole share of the account",
    "erase": "a stream is purged, filled, deleted, created again, and deleted",
    "stall": "the same while the watchers and the observer are stopped",
    "scale": "a stream is scaled down, loses its server by a peer removal, and is scaled up",
    "objects": "a large object is replaced again and again",
    "restart": "a machine of each region reboots, with its watcher and through its gate",
    "blip": "east's network, the link between the domains or else the arbiter or a server of west is gone for some seconds",
}
BUCKETS = "bucket:early-settled,bucket:early-settled-settled"
QUEUE, RESERVED, SCRATCH = "DAY_JOBS", "DAY_RESERVED", "SCRATCH"
JOBS = 20
STALL_S = 12  # longer than a self-fencing watcher's lease
NOTICE_S = 15  # the observer lists the streams and saves them at least once in this time


def parse_day(text):
    events = [] if text == "no" else text.split(",")
    if unknown := set(events) - set(EVENTS):
        sys.exit(f"a day has no event {sorted(unknown)}; the events are {list(EVENTS)}")
    return [event for event in EVENTS if event in events]


def pick_day(seed, has_tenants, is_large):
    """It has dice of its own. Only the tenants' mirrors show that the observer has had its time for the first three events."""
    others = ["erase", "stall", "scale", "restart", "blip", *["reserve"] * (has_tenants and not is_large)]
    return ",".join([*["buckets", "queue"] * has_tenants, "objects", *random.Random(f"day {seed}").sample(others, 2)])


class Day:
    """`streams` and `budget` are for the audit after the day."""

    def __init__(self, site, text, seed):
        self.site, self.workload, self.events, self.dice = site, site.workload, parse_day(text), random.Random(f"daytime {seed}")
        self.streams, self.budget, self.deleted, self.deleted_at = [], {}, set(), 0

    def add_tenants(self, text):
        return text if "buckets" not in self.events else BUCKETS if text == "no" else f"{text},{BUCKETS}"

    def open(self):
        """Creates what the observer must have seen."""
        if "queue" in self.events:
            self.streams.append(stream(QUEUE, 1, "workqueue", "day_worker"))
            self.workload.run("east", "deploy", streams=self.streams)
        if "reserve" in self.events:
            self.create(RESERVED, max_bytes=LIMITS["disk_storage"] * self.site.share // 100 // 3)

    def play(self):
        """The tenants act first."""
        self.budget = self.site.read_budget()
        self.site.tenants.reach("settled", "east")
        for entry in self.site.tenants.in_state("deleted"):
            self.note_deletion(entry["name"])
        for event in self.events:
            self.site.note("the day: " + EVENTS[event])
            getattr(self, event)()

    def wait_until_noticed(self):
        """A failover rightly brings back a stream whose deletion no observer has seen."""
        while self.deleted and time.time() < self.deleted_at + NOTICE_S:
            lines = self.site.stored_lines("streams")
            if lines and lines[0]["at_ns"] / 10**9 > self.deleted_at and not any(f'"{name}"' in json.dumps(lines) for name in self.deleted):
                return
            self.site.pause(1)

    def note_deletion(self, name):
        self.deleted.add(name)
        self.deleted_at = time.time()

    # ---- streams ----

    def create(self, name, **config):
        self.site.add_stream(ACCOUNT, "east", name, subjects=[name.lower()], **config)

    def delete(self, name):
        self.workload.run("east", "delete", streams=[stream(name, 1, "limits")])
        self.note_deletion(name)

    def fill_scratch(self):
        """With more than the auditor lets a watcher's links keep. The watchers link the new blocks meanwhile."""
        self.site.fill(SCRATCH.lower(), 8, 400_000)
        self.site.pause(1)

    def set_replicas(self, count):
        config = self.site.info(SCRATCH, "east")["config"]
        self.site.ask("STREAM.UPDATE." + SCRATCH, {**config, "num_replicas": count}, "east")
        retry(f"the replicas of {SCRATCH}", lambda: [True] * (count - 1) == [
            peer["current"] for peer in self.site.info(SCRATCH, "east")["cluster"].get("replicas", ())])

    # ---- the events ----

    def buckets(self):
        """add_tenants() has put this into the tenants' script."""

    def queue(self):
        self.site.ask(f"CONSUMER.DELETE.{QUEUE}.day_worker", region="east")
        self.workload.run("east", "fill", QUEUE, str(JOBS), "0", streams=self.streams)
        self.site.pause(3)
        urls = self.site.urls("east")
        worker = self.workload.spawn("day", "tenant", ",".join(urls), streams=self.streams, urls=urls)
        retry(f"a job for {worker}", lambda: any((event["by"], event["event"]) == (worker, "acked") for event in self.workload.events()))
        self.workload.running[worker].send_signal(signal.SIGUSR1)
        retry(f"an empty {QUEUE}", lambda: self.site.pause(0.5) or self.site.info(QUEUE, "east")["state"]["messages"] == 0)
        self.workload.kill(worker)
        self.delete(QUEUE)
        if self.site.is_one_namespace:  # across domains, the observer mirrors no queue unasked
            self.site.deleted_queues.append(QUEUE)

    def reserve(self):
        self.delete(RESERVED)

    def erase(self):
        self.create(SCRATCH)
        self.fill_scratch()
        self.site.ask("STREAM.PURGE." + SCRATCH, region="east")
        self.fill_scratch()
        self.delete(SCRATCH)
        self.create(SCRATCH)
        self.delete(SCRATCH)

    def stall(self):
        processes = [self.site.observer, *self.site.list_watchers()]
        self.create(SCRATCH)
        self.fill_scratch()
        for process in processes:
            process.send_signal(signal.SIGSTOP)
        self.delete(SCRATCH)
        self.create(SCRATCH)
        self.delete(SCRATCH)
        self.site.pause(STALL_S)
        for process in processes:
            process.send_signal(signal.SIGCONT)
        self.note_deletion(SCRATCH)

    def scale(self):
        self.create(SCRATCH)
        self.fill_scratch()
        self.set_replicas(1)
        leader = self.site.info(SCRATCH, "east")["cluster"]["leader"]
        self.site.request("$JS.API.STREAM.PEER.REMOVE." + SCRATCH, {"peer": leader}, "east")
        self.set_replicas(3)
        self.delete(SCRATCH)

    def objects(self):
        for entry in (entry for entry in self.site.streams if "objects" in entry):
            self.workload.run("east", "fill", entry["name"], "10", "500000")

    def restart(self):
        for region in ("west", "east"):
            with self.site.disturbed():
                self.site.reboot(self.dice.choice(self.site.regions[region]))
                self.site.wait_for_meta_leader()

    def blip(self):
        with self.site.disturbed():
            self.site.blip(self.dice.uniform(1, 3))
