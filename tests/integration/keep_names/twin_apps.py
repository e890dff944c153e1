"""The applications of twin_restart.py. Each plays the same seeded script in both deployments, and says what it observes.

Every message has a payload of its own, unless an application repeats one on purpose. A subject that is written in the stranded tail is
not written after the outage, because a reconcile cannot restore that order. A key with a history of one is the exception.
"""
import json
import random
import time

from checks import ApiError
from deployment import BUCKET
from matrix_compare import read_state
from matrix_generate import FUTURE, HOUR
from matrix_traits import declare

CANCELLED_DUE_S = 40  # the schedule is cancelled long before, and the failback ends long after


def send(connection, subject, payload="", headers=None):
    """Once, so that an application stores no duplicate of its own. Returns the ack."""
    ack = connection.request(subject, payload, headers, seconds=60)
    if not ack or "error" in ack:
        raise ApiError(f"a message on {subject} got {ack or 'no response'}")
    return ack


class Application:
    """One stream in one deployment. The methods are called in their order here, and return their observations."""

    name, config = "", {}
    worker_config = None  # of a queue's consumer, which `setup` needs before it mirrors the queue

    def __init__(self, seed):
        self.rng = random.Random(f"{seed}/{self.name}")

    def write(self, connection):
        """An ordinary day. The mirror gets all of it before the next step."""

    def remove(self, connection):
        """The rest of that day."""

    def write_last(self, connection):
        """The mirror gets this in the last moment before the link fails."""

    def write_tail(self, connection):
        """Only the primary has this."""

    def resume(self, connection):
        """After the failover or the restart."""

    def finish(self, connection):
        """After the failback."""

    def purge(self, connection, subject):
        connection.api("STREAM.PURGE." + self.name, {"filter": subject})

    def delete(self, connection, seq):
        connection.api("STREAM.MSG.DELETE." + self.name, {"seq": seq, "no_erase": self.rng.random() < .5})


class Events(Application):
    """A customer is erased, poison messages are deleted, and publishers retry with their ids."""

    name, config = "A_EVENTS", {"subjects": ["a.events.>"], "duplicate_window": HOUR}

    @staticmethod
    def publish(connection, customer, number):
        return send(connection, f"a.events.{customer}", f"event {number}", {"Nats-Msg-Id": f"event-{number}"})

    def write(self, connection):
        self.events = [(number % 4, number) for number in range(self.rng.randint(16, 24))]
        for event in self.events:
            self.publish(connection, *event)
        acked = self.rng.randint(1, 8)
        connection.consume(declare(connection, self.name), acked, acked)

    def remove(self, connection):
        erased = self.rng.randrange(4)
        self.purge(connection, f"a.events.{erased}")
        self.events = [event for event in self.events if event[0] != erased]
        for event in self.rng.sample(self.events, 3):
            self.delete(connection, event[1] + 1)
            self.events.remove(event)

    def write_tail(self, connection):
        for number in (100, 101, 102):
            self.publish(connection, number, number)
        for _ in range(2):
            send(connection, "a.events.ping", "the same")

    def resume(self, connection):
        self.publish(connection, 101, 101)  # the new stream cannot know it, so the reconcile has to
        self.publish(connection, "new", 200)
        return {"retries that are duplicates": [self.publish(connection, *event).get("duplicate", False) for event in self.events]}


class Ledger(Application):
    """Each event expects the previous one of its entity."""

    name, config = "A_LEDGER", {"subjects": ["a.ledger.>"]}

    def append(self, connection, entity):
        expected = self.last.get(entity, 0)
        self.count += 1
        self.last[entity] = send(connection, f"a.ledger.{entity}", f"entry {self.count}",
                                 {"Nats-Expected-Last-Subject-Sequence": expected})["seq"]

    def write(self, connection):
        self.last, self.count = {}, 0
        for entity in ["x", "y"] * self.rng.randint(1, 3) + ["z"]:
            self.append(connection, entity)

    def write_tail(self, connection):
        for entity in "xxw":
            self.append(connection, entity)

    def resume(self, connection):
        self.append(connection, "y")


class Quiet(Application):
    """It starts by reading the last sequence, and writes nothing before."""

    name, config, subject = "A_QUIET", {"subjects": ["a.quiet.>"]}, "a.quiet"

    def write(self, connection):
        for number in range(self.rng.randint(2, 6)):
            send(connection, f"{self.subject}.{number % 3}", f"state {number}")

    def resume(self, connection):
        last_seq = connection.api("STREAM.INFO." + self.name)["state"]["last_seq"]
        reply = connection.request("$JS.API.STREAM.MSG.GET." + self.name, json.dumps({"seq": last_seq}), seconds=60)
        return {"the last sequence has a message": "message" in (reply or {})}


class QuietBucket(Quiet):
    """The key of its newest message gets a stranded value."""

    name, subject = "KV_AQUIET", "$KV.AQUIET"
    config = {"subjects": ["$KV.AQUIET.>"], "max_msgs_per_subject": 1, "deny_delete": True, **BUCKET}

    def write_tail(self, connection):
        for key in range(3):
            send(connection, f"{self.subject}.{key}", "stranded")


class Statuses(Application):
    """Keys return to an earlier value, and are deleted and purged."""

    name, config = "KV_ASTATUS", {"subjects": ["$KV.ASTATUS.>"], "max_msgs_per_subject": 8, "deny_delete": True, **BUCKET}

    def put(self, connection, key, value="", headers=None):
        send(connection, f"$KV.{self.name[3:]}.{key}", value, headers)

    def write(self, connection):
        self.keys = [f"worker{number}" for number in self.rng.sample(range(10), 7)]
        for value in ("starting", "ready"):
            for key in self.keys:
                self.put(connection, key, value)

    def remove(self, connection):
        self.put(connection, self.keys[0], headers={"KV-Operation": "DEL"})
        for key in self.keys[1:3]:
            self.put(connection, key, headers={"KV-Operation": "PURGE", "Nats-Rollup": "sub"})
        self.purge(connection, f"$KV.{self.name[3:]}.{self.keys[2]}")  # its marker too, as PurgeDeletes does

    def write_last(self, connection):
        self.put(connection, self.keys[3], "idle")

    def write_tail(self, connection):
        for value in ("busy", "idle"):
            self.put(connection, self.keys[3], value)
        self.put(connection, self.keys[4], headers={"KV-Operation": "DEL"})
        self.put(connection, self.keys[0], "back")

    def resume(self, connection):
        self.put(connection, self.keys[5], "resumed")


class Latest(Statuses):
    """A value from after the outage replaces a stranded one."""

    name, config = "KV_ALATEST", {**Statuses.config, "subjects": ["$KV.ALATEST.>"], "max_msgs_per_subject": 1}

    def resume(self, connection):
        self.put(connection, self.keys[3], "resumed")
        self.put(connection, self.keys[4], "created again")


class Files(Application):
    """As nats.go does it: the chunks, then the object's info, then a purge of the chunks that it replaces."""

    name, config = "OBJ_AFILES", {"subjects": ["$O.AFILES.C.>", "$O.AFILES.M.>"], **BUCKET}

    def put(self, connection, name, chunks):
        old = self.versions.get(name)
        self.versions[name] = nuid = f"{name}{self.rng.randrange(10**9)}"
        for _ in range(chunks):
            send(connection, f"$O.AFILES.C.{nuid}", "equal chunks")
        info = {"name": name, "bucket": "AFILES", "nuid": nuid if chunks else old, "chunks": chunks, "deleted": not chunks}
        send(connection, f"$O.AFILES.M.{name}", json.dumps(info), {"Nats-Rollup": "sub"})
        if old:
            self.purge(connection, f"$O.AFILES.C.{old}")

    def write(self, connection):
        self.versions = {}
        for name in ("kept", "replaced", "deleted", "later"):
            self.put(connection, name, self.rng.randint(1, 3))

    def remove(self, connection):
        self.put(connection, "replaced", 2)
        self.put(connection, "deleted", 0)

    def write_tail(self, connection):
        self.put(connection, "stranded", 3)

    def resume(self, connection):
        self.put(connection, "later", 1)


class Charges(Application):
    """Schedules are cancelled in each of the three ways, and in the tail."""

    name, config = "A_CHARGES", {"subjects": ["a.charges.>"], "allow_msg_schedules": True, "allow_rollup_hdrs": True}

    @staticmethod
    def schedule(connection, name, at):
        headers = {"Nats-Schedule": "@at " + at, "Nats-Schedule-Target": "a.charges.due"}
        return send(connection, "a.charges.plan." + name, name, headers)["seq"]

    @staticmethod
    def cancel(connection, name):
        send(connection, "a.charges.cancelled", name, {"Nats-Schedule-Next": "purge", "Nats-Scheduler": "a.charges.plan." + name})

    def write(self, connection):
        soon = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + CANCELLED_DUE_S))
        self.schedule(connection, "pending", FUTURE)
        self.seqs = {name: self.schedule(connection, name, soon) for name in self.rng.sample(("deleted", "purged", "ended"), 3)}
        self.schedule(connection, "ended-in-tail", FUTURE)

    def remove(self, connection):
        self.delete(connection, self.seqs["deleted"])
        self.purge(connection, "a.charges.plan.purged")
        self.cancel(connection, "ended")

    def write_tail(self, connection):
        self.schedule(connection, "stranded", FUTURE)
        self.cancel(connection, "ended-in-tail")


class Jobs(Application):
    """A worker gives jobs up, postpones one, finishes those after it, and leaves some waiting.

    The ack floor passes the given-up jobs before one is postponed. Above the floor, no server says which jobs were given up, so a failover
    delivers them again.
    """

    name, config = "A_JOBS", {"subjects": ["a.jobs"], "retention": "workqueue", "duplicate_window": HOUR}
    worker_config = {"max_deliver": 2, "ack_wait": HOUR}
    given_up, has_retries = 2, True

    def add(self, connection, job):
        return send(connection, self.config["subjects"][0], job, {"Nats-Msg-Id": job})

    def work(self, connection, count, ack="+ACK"):
        if len(connection.consume(self.worker, count, count, ack)) != count:
            raise ApiError(f"{self.name} has not delivered {count} jobs")

    def write(self, connection):
        self.worker = declare(connection, self.name, **self.worker_config)
        first = ["given-up"] * self.given_up + ["finished"] * 2
        self.rng.shuffle(first)
        self.plan = [*first, "finished", "postponed", *["finished"] * self.rng.randint(2, 5), "waiting", "waiting"]
        self.jobs = [f"{fate} {number}" for number, fate in enumerate(self.plan)]
        for job in self.jobs:
            self.add(connection, job)

    def remove(self, connection):
        for fate in self.plan:
            if fate == "given-up":
                self.work(connection, 2, "-NAK")
            elif fate != "waiting":
                self.work(connection, 1, f'-NAK {{"delay": {HOUR}}}' if fate == "postponed" else "+ACK")

    def write_tail(self, connection):
        for number in range(2):
            self.add(connection, f"stranded {number}")

    def resume(self, connection):
        self.add(connection, "new")
        return {"a retry is a duplicate": self.add(connection, self.jobs[-1]).get("duplicate", False)} if self.has_retries else {}

    def finish(self, connection):
        """A failover forgets for how long a job was postponed, so the job only has to be open."""
        jobs = {seq: payload for seq, (_, _, payload) in read_state(connection, self.name, (), 30).messages.items()}
        worker = connection.api(f"CONSUMER.INFO.{self.name}.worker")
        delivered = [jobs.get(seq, f"sequence {seq}") for seq in connection.consume(worker, worker["num_pending"], 0)]
        return {"open jobs": worker["num_pending"] + worker["num_ack_pending"],
                "delivered jobs": sorted(job for job in delivered if not job.startswith("postponed"))}


class Mail(Jobs):
    name, config = "A_MAIL", {**Jobs.config, "subjects": ["a.mail"]}
    worker_config = {"ack_wait": HOUR}
    given_up = 0


class Notices(Jobs):
    name, config = "A_NOTICES", {**Jobs.config, "subjects": ["a.notices"], "retention": "interest"}


APPLICATIONS = (Events, Ledger, Quiet, QuietBucket, Statuses, Latest, Files, Charges, Jobs, Mail, Notices)
