#!/usr/bin/env python3
"""In two regions of three servers, a mirrored work queue loses and repeats no job in a release, also after a move and a failover.
A release that no observer watched raises an alarm.

usage: queue_hold.py FARSHORE
"""
import json
import signal
import sys
import time

import parts
from checks import check, finish, retry
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS
from matrix_client import Connection
from servers import server_version

HOLD, WINDOW = "FARSHORE_HOLD", 64
PARKED_FLOOR, VERDICTS = 2**50, {0: "clean", 1: "missed"}
QUEUE = {"retention": "workqueue", "num_replicas": 3}
ORIGINS = {"JOBS": {"subjects": ["jobs.>"], "max_consumers": 1, **QUEUE}}


class Queues(Deployment):
    """The queues have mirrors instead of copies, as those from 0.8.0."""

    def __init__(self, farshore, origins=None, has_tails=True):
        super().__init__(farshore, servers=3, origins=origins or ORIGINS, has_tails=has_tails, has_arbiter=False)

    def add_pair(self, name, config, consumers):
        self.add_stream(ACCOUNT, "east", name, **config)
        self.add_worker(name)

    def set_up(self, *options):
        done = self.set_up_queue_mirrors("--streams", ACCOUNT + "/JOBS", *options)
        check("the queues get mirrors", done.returncode == 0, done.stdout)
        super().set_up()

    def add_worker(self, queue="JOBS"):
        config = {"durable_name": "runner", "ack_policy": "explicit"}
        self.ask(f"CONSUMER.DURABLE.CREATE.{queue}.runner", {"stream_name": queue, "config": config})

    def consumers(self, queue="JOBS"):
        """Their kinds, with one name for all windows."""
        names = self.ask("CONSUMER.NAMES." + queue)["consumers"]
        return sorted("window" if name.startswith("FARSHORE_MIRROR_") else name for name in names)

    def work(self):
        """Finishes the jobs that are waiting, and returns them."""
        jobs = []
        info = self.ask("CONSUMER.INFO.JOBS.runner")
        with Connection(self.client(ACCOUNT, "west")) as link:
            link.send("SUB _INBOX.jobs 9")
            link.publish("$JS.API.CONSUMER.MSG.NEXT.JOBS.runner", json.dumps({"batch": max(1, info["num_pending"])}), reply="_INBOX.jobs")
            for _ in range(info["num_pending"]):
                job = link.delivery("9", time.monotonic() + 30)
                jobs.append(json.loads(job.payload))
                link.request(job.reply, "+ACK")
        return jobs

    def saved_queue(self):
        """What the observer has saved about JOBS."""
        return next((line for line in self.stored_lines("streams") if line.get("stream") == "JOBS"), {})

    def saved_floors(self):
        return [one["seq"] for one in json.loads(self.saved_queue().get("taken_floors", "{}")).get("consumers", [])]

    def is_armed(self):
        return self.ask("CONSUMER.INFO.JOBS." + HOLD)["ack_floor"]["stream_seq"] == 0

    def wait_until_held(self):
        """A request to delete a consumer that does not exist shows that the observer guards the queue."""
        retry("an armed hold", lambda: self.request("$JS.API.CONSUMER.DELETE.JOBS.missing") and self.is_armed())
        retry("a parked hold", lambda: not self.is_armed())

    def wait_for_verdict(self):
        """Of the observer's audit of the last release, which it stores in the hold's position."""
        def verdict():
            floor = self.ask("CONSUMER.INFO.JOBS." + HOLD)["ack_floor"]["stream_seq"]
            return floor >= PARKED_FLOOR and VERDICTS.get(floor % 4)
        return retry("the audit of the release", verdict, 90)

    def wait_until_empty(self):
        retry("an empty queue", lambda: self.info("JOBS")["state"]["messages"] == 0, 60)

    def wait_until_acknowledged(self):
        """Without a hold, the copies have now taken the jobs."""
        def have_acknowledged():
            windows = [one for one in self.ask("CONSUMER.LIST.JOBS")["consumers"] if one["name"].startswith("FARSHORE_MIRROR_")]
            return windows and all(one["num_pending"] + one["num_ack_pending"] == 0 for one in windows)
        retry("the copies' acknowledgements", have_acknowledged)


def release(site, when):
    jobs = [f"{when} {number}" for number in range(20)]
    site.wait_until_held()
    site.ask("CONSUMER.DELETE.JOBS.runner")
    site.publish("jobs.a", jobs)
    site.wait_until_acknowledged()
    site.add_worker()
    check(f"{when}, the new consumer gets the jobs that arrived without one", site.work() == jobs)
    site.wait_until_empty()


def releases(farshore):
    with Queues(farshore) as site:
        kinds = site.consumers()
        check("the queue has a hold, and a window for each copy", kinds == [HOLD, "runner", "window", "window"], kinds)
        release(site, "at first")
        site.publish("jobs.a", range(3 * WINDOW + 10))
        site.work()
        retry("at most a window of finished jobs", lambda: site.info("JOBS")["state"]["messages"] <= WINDOW, 60)
        site.wait_until_saved()
        check("the release is no alarm", "JOBS TAKEN" not in json.dumps(site.json("status")))

        site.ask("CONSUMER.DELETE.JOBS." + HOLD)
        found = site.checks()["retention"]
        check("`check` names the missing hold", found["result"] == "WARN" and HOLD in json.dumps(found), found)
        done = site.set_up_queue_mirrors()
        check("`setup` creates it again", done.returncode == 0 and HOLD in site.consumers() and not site.is_armed(), done.stdout)

        site.publish("jobs.a", ["waits in the move"])
        site.finish("switchover")
        check("the move keeps the waiting job", site.region_of("JOBS") == "west" and site.work() == ["waits in the move"])
        check("the moved queue has its consumers again", site.consumers() == [HOLD, "runner", "window", "window"], site.consumers())
        release(site, "after a move")
        check("the move is no alarm", "JOBS TAKEN" not in json.dumps(site.json("status")))

        site.observer.send_signal(signal.SIGSTOP)
        site.ask("CONSUMER.DELETE.JOBS.runner")
        site.publish("jobs.a", ["slips through"])
        site.wait_until_acknowledged()
        site.observer.send_signal(signal.SIGCONT)
        retry("a hold that is armed late", site.is_armed)
        site.add_worker()
        retry("the alarm for a job that slipped through", lambda: "JOBS TAKEN" in json.dumps(site.json("status")))


def unwatched(farshore):
    with Queues(farshore, has_tails=False) as site:
        site.publish("jobs.a", range(5))
        site.work()
        site.wait_until_empty()
        retry("the saved floor", lambda: site.saved_floors() == [5], 60)
        site.observer.kill()
        site.observer.wait()
        jobs = [f"taken {number}" for number in range(20)]
        site.ask("CONSUMER.DELETE.JOBS.runner")
        site.publish("jobs.a", jobs)
        site.wait_until_empty()
        site.add_worker()
        site.publish("jobs.a", ["later"])
        check("the new consumer gets only the later job", site.work() == ["later"])

        site.start_observer()
        retry("the observer's alarm", lambda: site.saved_queue().get("taken_at_ns"), 60)
        advice = site.farshore("status").stdout
        check("the alarm skips no job", "JOBS TAKEN" in advice and "/JOBS --from-seq 6 " in advice, advice)
        done = site.farshore("requeue", ACCOUNT + "/JOBS", "--yes")
        check("`requeue` returns the taken jobs, and no finished one", done.returncode == 0 and site.work() == jobs, done.stdout)


def failover(farshore):
    small = {"subjects": ["small"], "max_msgs": 100, **QUEUE}
    with Queues(farshore, {**ORIGINS, "SMALL": small}, has_tails=False) as site:
        site.publish("jobs.a", ["finished"])
        site.work()
        site.publish("jobs.a", ["waits in the failover"])
        site.wait_until_acknowledged()
        site.wait_until_saved("SMALL")
        site.kill("east")
        site.finish("failover", waive=["G33:*", "G54:SMALL"], retry_on=AFTER_LOSS)
        site.wait_until_held()  # or the audit might not receive the acknowledgement
        check("the failover keeps the waiting job", site.work() == ["waits in the failover"])
        check("the new queue has one window and a hold", site.consumers() == [HOLD, "runner", "window"], site.consumers())
        check("the small queue is created empty", site.region_of("SMALL") == "west" and site.consumers("SMALL") == ["runner"])
        release(site, "after a failover")
        status = site.json("status")
        check("the failover is no alarm", "JOBS TAKEN" not in json.dumps(status),
              (status["next"], site.ask("CONSUMER.INFO.JOBS." + HOLD)["ack_floor"], site.saved_queue()))


if __name__ == "__main__":
    if server_version() < (2, 15):
        sys.exit(77)
    for part in parts.select([releases, unwatched, failover]):
        part(sys.argv[1])
    finish()
