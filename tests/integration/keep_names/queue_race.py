#!/usr/bin/env python3
"""A job that leaves its queue between the delete of a consumer and the arming of the hold raises JOBS TAKEN, and `requeue` returns it.
A late hold that has missed no job raises no alarm. The observer is paused to make it late.

usage: queue_race.py FARSHORE
"""
import contextlib
import json
import random
import signal
import sys
import time

import parts
from checks import check, finish, retry
from deployment import ACCOUNT
from matrix_client import Connection
from queue_hold import HOLD, WINDOW, Queues
from servers import server_version

AIMED_RELEASES = 8


@contextlib.contextmanager
def paused_observer(site):
    site.observer.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        site.observer.send_signal(signal.SIGCONT)


def end_release(site):
    """Returns whether the observer has found that jobs may have been taken."""
    retry("an armed hold", site.is_armed)
    site.add_worker()
    return site.wait_for_verdict() == "missed"


def recover(site):
    """Follows the manual, and returns the jobs that the worker then gets."""
    retry("the alarm", lambda: "JOBS TAKEN" in json.dumps(site.json("status")), 60)
    done = site.farshore("requeue", ACCOUNT + "/JOBS", "--yes")
    check("`requeue` succeeds", done.returncode == 0, done.stdout)
    jobs = site.work()
    site.wait_until_empty()
    check("the alarm is acknowledged", site.farshore("acknowledge").returncode == 0)
    retry("the end of the alarm", lambda: not site.saved_queue().get("taken_at_ns"), 60)
    return jobs


def late(farshore):
    with Queues(farshore, has_tails=False) as site:
        site.wait_until_held()
        site.wait_for_verdict()
        site.publish("jobs.a", ["waits"])
        site.wait_until_acknowledged()
        with paused_observer(site):
            site.ask("CONSUMER.DELETE.JOBS.runner")
            # The mirror is quiet. This has the effect of the servers' periodic check of a queue.
            with Connection(site.client(ACCOUNT, "east")) as link:
                retry("the job's removal", lambda: link.request(f"$JS.ACK.JOBS.{HOLD}.1.1.1.0.0") is not None
                      and site.info("JOBS")["state"]["messages"] == 0)
        check("a job that left without an acknowledgement of the mirror is found", end_release(site))
        check("`requeue` returns that job", recover(site) == ["waits"])

        with paused_observer(site):
            site.publish("jobs.a", range(5))
            site.work()
            site.ask("CONSUMER.DELETE.JOBS.runner")
            site.wait_until_acknowledged()
        check("finished jobs that leave before the hold is armed are no alarm", not end_release(site))


def aimed(farshore):
    """The job that fills the window makes the mirror acknowledge at once."""
    chance = random.Random(1)
    with Queues(farshore, has_tails=False) as site:
        site.wait_until_held()
        site.wait_for_verdict()
        for release in range(AIMED_RELEASES):
            jobs = [f"{release} {number}" for number in range(WINDOW)]
            pause = paused_observer(site) if release % 2 else contextlib.nullcontext()
            with Connection(site.client(ACCOUNT, "east")) as link, pause:
                for job in jobs[:-1]:
                    check_stored(link, job)
                link.publish("$JS.API.CONSUMER.DELETE.JOBS.runner", reply="_INBOX.unread")
                time.sleep(chance.uniform(0, 0.01))
                check_stored(link, jobs[-1])
                retry("the delete", lambda: "runner" not in site.consumers())
                time.sleep(chance.uniform(0, 0.05))
            is_found = end_release(site)
            delivered = site.work()
            taken = set(jobs) - set(delivered)
            check(f"release {release} has lost {len(taken)} jobs, and the observer agrees", is_found == bool(taken))
            if taken:
                check("`requeue` returns them", taken <= set(recover(site)))
            site.wait_until_empty()


def check_stored(link, job):
    if "seq" not in (link.request("jobs.a", json.dumps(job), seconds=30) or {}):
        check(f"the queue stores job {job}", False)


if __name__ == "__main__":
    if server_version() < (2, 15):
        sys.exit(77)
    for part in parts.select([late, aimed]):
        part(sys.argv[1])
    finish()
