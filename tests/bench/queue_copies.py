"""Measures the copies of queues: their pace across a round trip of 70 ms, a failover with a backlog, and the cost of idle queues.

Usage: tests/integration/run tests/bench/queue_copies.py FARSHORE pace [direct] | failover JOBS | idle QUEUES

The observer runs in the standby.
"""
import itertools
import os
import pathlib
import statistics
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration", "keep_names"))

from checks import retry
from deployment import ACCOUNT
from guards import AFTER_LOSS
from queue_copy import WAIVE, Queues
from relay import Distant

ROUND_TRIP_S, JOB_BYTES = 0.07, 1024
QUEUE = {"retention": "workqueue", "num_replicas": 3}
JOBS = {"JOBS": {"subjects": ["jobs.>"], **QUEUE}}


class FarQueues(Distant, Queues):
    def start_observer(self, _config=None):
        """Through the operator's relays, of which pace() delays those to east."""
        super().start_observer(self.config)


def wait_for_copy(site, last_seq):
    with site.client(ACCOUNT, "west") as west:
        while west.request("$JS.API.STREAM.INFO.JOBS_COPY", {})["state"]["last_seq"] < last_seq:
            time.sleep(0.02)


def pace(farshore, kind=""):
    with FarQueues(farshore, {"JOBS": {**JOBS["JOBS"], "allow_direct": kind == "direct"}}) as site:
        site.set_distance(regions=ROUND_TRIP_S, operator=0)
        for relay in (site.operator_relays[str(site.ports[name]["client"])] for name in site.regions["east"]):
            relay.rtt = ROUND_TRIP_S
        delays = []
        with site.client(ACCOUNT, "west") as client:
            for number in range(30):
                time.sleep(number % 7 / 10)
                seq = client.request("jobs.a", "x" * JOB_BYTES)["seq"]
                began = time.monotonic() - ROUND_TRIP_S / 2
                wait_for_copy(site, seq)
                delays.append(time.monotonic() - began)
        print(f"a job is in the standby after {statistics.median(delays):.2f} s in the median, and {max(delays):.2f} s at most")
        site.observer.kill()
        site.fill("jobs.a", count := 40_000, JOB_BYTES)
        site.start_observer()
        wait_for_copy(site, seq + 1)
        first, began = site.info("JOBS_COPY")["state"]["last_seq"], time.monotonic()
        wait_for_copy(site, seq + count)
        print(f"the copy follows {(seq + count - first) / (time.monotonic() - began):.0f} jobs/s")


def failover(farshore, count):
    def publish():
        with site.client(ACCOUNT, "west") as client:
            client.timeout_s = 0.2
            while not is_done.wait(0.02):
                if "seq" in (client.request("jobs.a", 0) or {}):
                    acks.append(time.monotonic())

    with Queues(farshore, JOBS) as site:
        site.fill("jobs.a", count, JOB_BYTES)
        wait_for_copy(site, count)
        site.wait_until_saved()
        site.kill("east")
        acks, is_done = [], threading.Event()
        publisher = threading.Thread(target=publish, daemon=True)
        publisher.start()
        result = site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS)
        is_done.set()
        publisher.join()
        pause_s = max(later - earlier for earlier, later in itertools.pairwise(acks))
        longest = max(result["lines"], key=lambda line: line.get("ms", 0))
        print(f"{count} jobs: the longest step, {longest['step']}, takes {longest['ms'] / 1000:.1f} s;"
              f" publishers then pause for at most {pause_s:.1f} s;"
              f" the queue has {site.info('JOBS')['state']['messages']} jobs of {count + len(acks)}")


def idle(farshore, count):
    def cores(seconds=15):
        def used():
            fields = (pathlib.Path(f"/proc/{server.pid}/stat").read_text(encoding="utf-8").split() for server in site.running.values())
            return sum(int(row[13]) + int(row[14]) for row in fields) / os.sysconf("SC_CLK_TCK")
        before = used()
        time.sleep(seconds)
        return (used() - before) / seconds

    with Queues(farshore, {f"Q{number}": {"subjects": [f"q{number}"], **QUEUE} for number in range(count)}) as site:
        retry("copies that are caught up", lambda: set(site.states().values()) == {"CAUGHT UP"})
        time.sleep(15)
        observed = cores()
        site.observer.kill()
        print(f"{count} idle queues: the six servers use {observed:.2f} cores with the observer, and {cores():.2f} without it")


measure = {"pace": pace, "failover": failover, "idle": idle}[sys.argv[2]]
measure(sys.argv[1], *(int(word) if word.isdigit() else word for word in sys.argv[3:]))
print(f"load average {os.getloadavg()[0]:.1f}")
