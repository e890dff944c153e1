#!/usr/bin/env python3
"""An application declares its stream or consumer at the worst moment of a failover that keeps names.

The incident harness finds such moments by chance. In `moments`, each run is held at one, and has a stream of its own.
In `throughout`, services declare their consumers from the outage on, and read as soon as they can.

Usage: declaring.py FARSHORE STOP_AT
"""
import contextlib
import json
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS
from matrix_client import Connection
from on_call import FAILED_OVER, KILLED, Hold, Incident, skip_old_servers
from servers import server_version

OVERLAP = 10065
SENT, ACKED = 12, 5  # before the outage
OWNERS = {
    "LIFTED": {"subjects": ["lifted.>"]},
    "RESERVED": {"subjects": ["reserved.new", "reserved.*.x"], "retention": "interest"},
    "EARLY": {"subjects": ["early.new"]},
    "QUEUE": {"subjects": ["queue.new"], "retention": "workqueue"},
    "SHARED": {"subjects": ["shared.*"], "retention": "workqueue"},
    "MEMORY": {"subjects": ["memory.>"]},
    "NEWER": {"subjects": ["newer.>"], "deny_purge": True, "max_msgs": 20},
    "KV_WATCHED": {"subjects": ["$KV.WATCHED.>"], "max_msgs_per_subject": 1},
    "DROPPED": {"subjects": ["dropped.>"], "retention": "interest"},
}
WORKED = [name for name in OWNERS if not name.startswith("KV_")]
CONSUMERS = {(name, "worker"): {"ack_wait": 600 * 10**9} for name in WORKED}
CONSUMERS["MEMORY", "worker"]["mem_storage"] = True
CONSUMERS["SHARED", "worker"]["filter_subject"] = "shared.new"
CONSUMERS["SHARED", "idle"] = {"filter_subject": "shared.idle"}


def bodies(word, first, last):
    return [f"{word}-{number}" for number in range(first, last + 1)]


class Site(Incident):
    def add_stream(self, account, region, name, **config):
        """An application's stream has no placement."""
        if name in OWNERS:
            return self.ask("STREAM.CREATE." + name, self.declared(name), region)
        return super().add_stream(account, region, name, **config)

    @staticmethod
    def declared(name, **changes):
        return {"name": name, "storage": "file", "num_replicas": 1, **OWNERS[name], **changes}

    def update(self, name, **changes):
        """The error code of the owner's CreateOrUpdateStream, or 0."""
        return self.request("$JS.API.STREAM.UPDATE." + name, self.declared(name, **changes)).get("error", {}).get("err_code", 0)

    def declare_worker(self, name):
        config = {"durable_name": "worker", "ack_policy": "explicit", **CONSUMERS[name, "worker"]}
        return self.ask(f"CONSUMER.CREATE.{name}.worker", {"stream_name": name, "config": config})

    def texts(self, name):
        return [json.loads(payload) for payload in self.payloads(name)]

    def take(self, name, count, region="west"):
        """The sequences of the worker's next messages, which it acknowledges."""
        link = Connection(self.client(ACCOUNT, region))
        taken = link.consume(link.api(f"CONSUMER.INFO.{name}.worker"), count, count)
        link.close()
        return taken

    def fail_over(self, name, step=None, action=None, line="outcome"):
        """Runs the stream's failover, and calls action once the step is done."""
        machine, hold = self.machine(), step and Hold(self, step, line)
        run = machine.begin("failover", "--streams", name, waive=["G23:" + name, "G33:SHARED"], retry_on=AFTER_LOSS, hold=hold)
        if hold:
            check(f"the run reaches {step}", run.code is None, run.text)
            action()
            hold.release()
        check(f"the failover of {name} is DONE", run.wait().code == 0, run.text)
        return run.text

    def verify(self, name, rest):
        """The worker gets so many messages and no more, and the owner's CreateStream succeeds."""
        pending = self.ask(f"CONSUMER.INFO.{name}.worker")["num_pending"]
        check(f"{name}: the worker has its {rest} messages", pending == rest == len(self.take(name, rest)), pending)
        created = self.request("$JS.API.STREAM.CREATE." + name, self.declared(name))
        check(f"{name}: the owner's create succeeds", "config" in created, created)


def lifted_fence(site):
    def lift():
        site.update("LIFTED")
        retry("the lifted fence", lambda: site.ask("STREAM.NAMES", {"subject": "lifted.a"})["streams"] == ["LIFTED"])
    site.fail_over("LIFTED", "fence.LIFTED", lift)
    site.verify("LIFTED", SENT - ACKED)


def reserved_subjects(site):
    def declare():
        check("the servers refuse the update before the drain", site.update("RESERVED") == OVERLAP)
    site.fail_over("RESERVED", "fence.RESERVED_MIRROR", declare)
    site.verify("RESERVED", SENT - ACKED)


def promote_early(site, name):
    """As if the owner's update had come before the copy had the interim stream's last three messages."""
    interim = site.info(name + "_MIRROR")["config"]
    check(f"{name} stops copying", site.update(name, subjects=["elsewhere." + name]) == 0)
    site.ask(f"STREAM.UPDATE.{name}_MIRROR", {**interim, "subjects": OWNERS[name]["subjects"]})
    site.publish(name.lower() + ".new", bodies("late", 1, 3))
    site.ask(f"STREAM.UPDATE.{name}_MIRROR", interim)
    check(f"nothing reserves the subject of {name}", site.update(name) == 0)
    site.publish(name.lower() + ".new", bodies("new", 1, 4))


def early_promotion(site):
    site.fail_over("EARLY", "fence.EARLY_MIRROR", lambda: promote_early(site, "EARLY"))
    wanted = bodies("old", 1, SENT) + bodies("new", 1, 4) + bodies("late", 1, 3)
    check("EARLY has each message once", site.texts("EARLY") == wanted, site.texts("EARLY"))
    site.verify("EARLY", SENT - ACKED + 7)


def early_promotion_of_a_queue(site):
    def promote_and_work():
        promote_early(site, "QUEUE")
        site.declare_worker("QUEUE")
        check("the worker empties the queue", len(site.take("QUEUE", SENT - ACKED + 4)) == SENT - ACKED + 4)
    site.fail_over("QUEUE", "fence.QUEUE_MIRROR", promote_and_work)
    check("QUEUE has only the jobs that it lacked", site.texts("QUEUE") == bodies("late", 1, 3), site.texts("QUEUE"))
    site.verify("QUEUE", 3)


def consumer_during_the_copy(site):
    def declare():
        site.declare_worker("SHARED")
        check("the worker gets no finished job from the copy", site.take("SHARED", 1) == [ACKED + 2])
    site.fail_over("SHARED", "mirror.SHARED", declare)
    check("SHARED keeps no finished job", site.texts("SHARED") == ["idle", *bodies("old", ACKED + 2, SENT)], site.texts("SHARED"))
    site.verify("SHARED", SENT - ACKED - 1)


def consumer_created_first(site):
    """Before 2.15, no snapshot holds the position of a consumer in memory."""
    created = []
    site.fail_over("MEMORY", "mirror.MEMORY", lambda: created.append(site.declare_worker("MEMORY")))
    finished = SENT - created[0]["num_pending"]
    check("from 2.15 on, the application finds it at its floor", finished == (ACKED if server_version() >= (2, 15) else 0), created)
    check("it was not replaced", site.ask("CONSUMER.INFO.MEMORY.worker")["created"][:23] == created[0]["created"][:23])
    site.verify("MEMORY", SENT - ACKED)


def newer_config(site):
    def raise_limit():
        OWNERS["NEWER"]["max_msgs"] = 500
        check("the owner raises its limit", site.update("NEWER") == 0)
        site.publish("newer.new", bodies("new", 1, 30))
    site.fail_over("NEWER", "promote.NEWER_MIRROR", raise_limit)
    site.verify("NEWER", SENT - ACKED + 30)


def bucket_keeps_its_name(site):
    """A watcher ends for good if it reconnects while no stream has the name. A slow disk must not prolong that time."""
    def reconnect():
        time.sleep(1)  # so that the servers have applied the delete
        info = site.request("$JS.API.STREAM.INFO.KV_WATCHED")
        check("the bucket exists as soon as its origin is deleted", info.get("cluster", {}).get("name") == "west", info)
    site.fail_over("KV_WATCHED", "erase.KV_WATCHED", reconnect, line="answer")


def interest_before_the_consumer(site):
    """What a killed run of an older version can leave behind."""
    run = site.machine().begin("failover", "--streams", "DROPPED", waive=["G23:DROPPED"], stop=site.killed_at("promote.DROPPED_MIRROR"))
    check("the run is killed", run.code == KILLED, run.text)
    site.expire_lock()
    site.ask("CONSUMER.DELETE.DROPPED.worker")
    site.update("DROPPED")
    site.ask("STREAM.PURGE.DROPPED")  # as the update itself does from 2.15 on
    site.fail_over("DROPPED")
    check("DROPPED has the unread messages again", site.texts("DROPPED") == bodies("old", ACKED + 1, SENT), site.texts("DROPPED"))
    site.verify("DROPPED", SENT - ACKED)


def moments(farshore, stop_at):
    with Site(farshore, stop_at, servers=1, origins=OWNERS, consumers=CONSUMERS) as site:
        site.publish("shared.idle", ["idle"], "east")
        for name in WORKED:
            site.publish(name.lower() + ".new", bodies("old", 1, SENT), "east")
        site.wait_until_mirrored()
        for name in WORKED:
            site.take(name, ACKED, "east")
        site.add_consumer("LIFTED", "sentinel")  # a sample that has it has the final positions
        site.wait_until_saved("sentinel")
        site.lose("east")
        for situation in (lifted_fence, reserved_subjects, early_promotion, early_promotion_of_a_queue, consumer_during_the_copy,
                          consumer_created_first, newer_config, bucket_keeps_its_name, interest_before_the_consumer):
            situation(site)


# ---- services that declare throughout ----

IN_MEMORY, NEW = {"storage": "memory"}, {"deliver_policy": "new"}
SERVED = {  # a stream's config, and those of its consumers
    "CACHE": (IN_MEMORY, {"all": {}, "new": NEW, "push": {**NEW, "deliver_subject": "push.cache"}, "single": {"num_replicas": 1}}),
    "NEWS": ({**IN_MEMORY, "retention": "interest"}, {"all": {}, "new": NEW}),
    "TASKS": ({**IN_MEMORY, "retention": "workqueue"}, {"all": {}}),
    "MIXED": ({}, {"file": NEW, "memory": {"mem_storage": True}}),
    "FULL": ({"max_consumers": 2}, {"all": {}, "new": NEW}),
    "STALLED": (IN_MEMORY, {"all": {}}),
    "HALTED": ({**IN_MEMORY, "allow_msg_ttl": True}, {"all": {}, "new": NEW}),  # its copy does not serve
}
DURABLES = {(stream, name): {"durable_name": name, "ack_policy": "explicit", "ack_wait": 600 * 10**9, **config}
            for stream, (_, consumers) in SERVED.items() for name, config in consumers.items()}


class Service(threading.Thread):
    """Declares its consumer every 50 ms until that succeeds, and then reads from it."""

    def __init__(self, site, stream, name):
        super().__init__(daemon=True)
        self.link, self.stream, self.consumer = Connection(site.client(ACCOUNT, "west")), stream, name
        self.site, self.got, self.is_stopping = site, [], threading.Event()
        self.start()

    def run(self):
        with contextlib.suppress(OSError):  # the servers end before a pull does
            self.work()

    def work(self):
        body = json.dumps({"stream_name": self.stream, "config": DURABLES[self.stream, self.consumer]})
        info = None
        while "config" not in (info or {}) and not self.is_stopping.wait(0.05):
            info = self.link.request(f"$JS.API.CONSUMER.CREATE.{self.stream}.{self.consumer}", body, seconds=0.3)
        while not self.is_stopping.is_set():
            self.got += self.link.consume(info, SENT - ACKED, SENT)
            time.sleep(0.05)

    def verify(self):
        """The newest message comes before or after the run moves it to the end of the gap."""
        retry(f"the messages of {self.stream} {self.consumer}", lambda: max(self.got, default=0) >= SENT)
        self.is_stopping.set()
        wanted = [[*range(ACKED + 1, SENT), newest] for newest in (SENT, self.site.info(self.stream)["state"]["last_seq"])]
        check(f"{self.stream} {self.consumer} gets each open message once, and no other", self.got in wanted, self.got)


def start_services(site, streams):
    return [Service(site, stream, name) for stream, name in DURABLES if stream in streams]


def killed_in_the_restore(site):
    """The server has the whole snapshot, but not the request that ends the restore."""
    stop = {"LD_PRELOAD": site.stop_at, "FS_STOP_TEXT": '"subject":"$JS.SNAPSHOT.RESTORE.STALLED.', "FS_STOP_WHERE": "behind"}
    machine = site.machine()
    run = machine.begin("failover", "--streams", "STALLED", waive=["G23:*"], retry_on=AFTER_LOSS, stop=stop)
    check("the run is killed", run.code == KILLED, run.text)
    check("the copy exists, and has not started", "mirror" not in site.info("STALLED"), site.info("STALLED"))
    service = Service(site, "STALLED", "all")
    site.expire_lock()
    run = machine.resume(machine.last_run(), retry_on=AFTER_LOSS)
    check("the resumed run is DONE", run.code == 0, run.text)
    service.verify()


def killed_while_closed(site):
    run = site.machine().begin("failover", waive=["G23:*", "G25"], retry_on=AFTER_LOSS, stop=site.killed_at("mirror.HALTED"))
    check("the run is killed", run.code == KILLED, run.text)
    closed = site.ask("CONSUMER.INFO.HALTED.all")
    check("the consumer is closed, at its floor",
          (closed.get("paused") if server_version() >= (2, 14) else "max_expires" in closed["config"])
          and closed["num_pending"] == SENT - ACKED, closed)
    site.expire_lock()
    machine = site.machine()
    advice = retry("the end of the lock", lambda: (found := machine.status()["next"])["step"] != "wait" and found)
    check("NEXT names the stream", "HALTED" in json.dumps(advice), advice)
    services = [Service(site, "HALTED", "new")]  # the other one stays closed until the next run
    machine.follow_next(FAILED_OVER)
    for service in [*services, Service(site, "HALTED", "all")]:
        service.verify()


def throughout(farshore, stop_at):
    if server_version() < (2, 15):
        print("before nats-server 2.15, no snapshot holds the position of a consumer in memory: skipped")
        sys.exit(77)
    origins = {name: {"subjects": [name.lower() + ".>"], **config} for name, (config, _) in SERVED.items()}
    with Incident(farshore, stop_at, origins=origins, consumers=DURABLES) as site:
        for stream in SERVED:
            site.publish(stream.lower() + ".new", bodies("old", 1, SENT), "east")
        site.wait_until_mirrored()
        with Connection(site.client(ACCOUNT, "east")) as east:
            for stream, name in DURABLES:
                east.consume(east.api(f"CONSUMER.INFO.{stream}.{name}"), ACKED, ACKED)
        site.add_consumer("MIXED", "sentinel")
        site.remember_configs()
        site.wait_until_saved("sentinel")
        site.lose("east")
        streams = [name for name in SERVED if name not in ("STALLED", "HALTED")]
        services = start_services(site, streams)
        run = site.machine().begin("failover", "--streams", ",".join(streams), waive=["G23:*", "G25"], retry_on=AFTER_LOSS)
        check("the failover is DONE", run.code == 0, run.text)
        for service in services:
            service.verify()
        killed_in_the_restore(site)
        killed_while_closed(site)


def main(farshore, stop_at):
    for part in parts.select([moments, throughout]):
        skip_old_servers()
        part(farshore, stop_at)


main(*sys.argv[1:])
