"""Measures how many jobs a second a work queue's mirror follows across a round trip of 70 ms, and what releases lose there.

Usage: tests/integration/run tests/bench/queue_window.py FARSHORE [RELEASES]

The observer connects to the standby. Each release deletes the consumer while jobs arrive, and creates it again after half a second.
"""
import os
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration", "keep_names"))

from checks import retry
from deployment import ACCOUNT
from queue_hold import HOLD, Queues
from relay import Distant

ROUND_TRIP_S = 0.07


class FarQueues(Distant, Queues):
    pass


def measure_rate(site, window):
    (info,) = (one for one in site.ask("CONSUMER.LIST.JOBS")["consumers"] if one["name"].startswith("FARSHORE_MIRROR_"))
    config = {**info["config"], "max_ack_pending": window}
    site.ask("CONSUMER.DURABLE.CREATE.JOBS." + info["name"], {"stream_name": "JOBS", "config": config})
    jobs = 50 * window
    with site.client(ACCOUNT, "west") as west:
        def copied():
            return west.request("$JS.API.STREAM.INFO.JOBS_MIRROR", {})["state"]["last_seq"]

        goal, began = copied() + jobs, time.monotonic()
        site.fill("jobs.a", jobs, 100)
        filled_s = time.monotonic() - began
        while copied() < goal:
            time.sleep(0.05)
        print(f"window {window}: {jobs / (time.monotonic() - began):.0f} jobs/s, of {jobs / filled_s:.0f} that were published", flush=True)
    site.ask("STREAM.PURGE.JOBS")


def release_under_load(site):
    """Returns how many jobs the new consumer lacks, and whether the hold reports that."""
    done, published = threading.Event(), []

    def publish():
        with site.client(ACCOUNT, "east") as east:
            while not done.wait(0.002):
                published.append(east.request("jobs.a", 0))

    publisher = threading.Thread(target=publish)
    publisher.start()
    time.sleep(0.3)
    site.ask("CONSUMER.DELETE.JOBS.runner", region="east")
    time.sleep(0.5)
    done.set()
    publisher.join()
    site.add_worker()
    retry("a parked hold", lambda: not site.is_armed())
    lost = len(published) - site.info("JOBS")["state"]["messages"]
    site.ask("STREAM.PURGE.JOBS")
    return lost, site.ask("CONSUMER.INFO.JOBS." + HOLD)["ack_floor"]["stream_seq"] % 2 == 1


def main():
    with FarQueues(sys.argv[1], has_tails=False) as site:
        site.wait_until_held()
        site.set_distance(regions=ROUND_TRIP_S, operator=0)
        for region in ("east", "west"):
            site.move_meta_leader(region)
            results = [release_under_load(site) for _ in range(int(sys.argv[2]) if len(sys.argv) > 2 else 10)]
            print(f"meta leader in {region}: of {len(results)} releases,"
                  f" {sum(lost > 0 for lost, _ in results)} left jobs only in the mirror,"
                  f" {sum(lost > 0 and not is_reported for lost, is_reported in results)} of them without an alarm", flush=True)
        for window in (64, 250, 1000):
            measure_rate(site, window)
        print(f"load average {os.getloadavg()[0]:.1f}")


main()
