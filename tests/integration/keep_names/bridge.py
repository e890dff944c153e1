#!/usr/bin/env python3
"""Applications work while a large stream is copied under its name, and are never worse off than if they had waited.

Usage: bridge.py FARSHORE STOP_AT

The cases of a part share one outage, and each fails its own stream over. A run is held at the end of a copy, so that the bridge lasts
for as long as a case needs it.
"""
import collections
import contextlib
import itertools
import json
import pathlib
import signal
import ssl
import sys
import threading
import time

import parts
from checks import check, retry
from clients import find_libraries
from deployment import ACCOUNT, ORIGINS, Apps
from guards import AFTER_LOSS
from on_call import DONE, KILLED, Hold, Incident
from operator_mode import write_private
from pull_again import wait_until_inboxes_are_stored
from servers import server_version
from shared import Cases

APPS = pathlib.Path(__file__).resolve().parent / "apps"
BULK, BULK_BYTES = 2000, 51_000  # just enough for a bridge
WAIVED = ["G23:*", "G33:*"]


class Puller(threading.Thread):
    """Pulls one message at a time with heartbeats, and counts the timeouts that it gets for requests that have had their answer."""

    def __init__(self, site, stream, consumer):
        super().__init__(daemon=True)
        self.client = site.client(ACCOUNT, "west", headers=True)
        self.consumer, self.acknowledges, self.messages, self.surplus = f"{stream}.{consumer}", True, [], 0
        self.start()

    def run(self):
        body = json.dumps({"batch": 1, "expires": 2 * 10**9, "idle_heartbeat": 10**9})
        self.client.socket.settimeout(3)
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            for number in itertools.count():
                inbox = f"{self.client.inbox}.{number}"
                self.client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{self.consumer} {inbox} {len(body)}\r\n{body}\r\n")
                try:
                    self.await_answer(inbox)
                except TimeoutError:
                    self.client.file = self.client.socket.makefile("rb")

    def await_answer(self, inbox):
        while words := self.client.file.readline().decode().split():
            if words[0] == "PING":
                self.client.send("PONG\r\n")
            elif words[0] in ("MSG", "HMSG"):
                data = self.client.file.read(int(words[-1]) + 2).decode()
                if words[3].startswith("$JS.ACK."):
                    self.messages.append(data.split()[-1])
                    if self.acknowledges:
                        self.client.send(f"PUB {words[3]} 0\r\n\r\n")
                    return
                if " 408 " in data and words[1] == inbox:
                    return
                self.surplus += " 408 " in data
        raise ConnectionError


class Site(Incident):
    """Without tail mirrors, which would be one more copy of each large stream."""

    def __init__(self, farshore, stop_at, origins, consumers):
        super().__init__(farshore, stop_at, servers=2, origins=origins, consumers=consumers, has_tails=False)
        self.pull_loops = 0  # the cases count the inboxes that the observer must store

    def fill_bulk(self, stream, subject):
        self.fill(subject, BULK, BULK_BYTES)
        retry(f"the mirror of {stream}", lambda: self.info(stream + "_MIRROR")["state"]["last_seq"] >= BULK)

    def lose_east(self):
        self.wait_until_saved()
        lost_ms = time.time() * 1000
        self.lose("east")
        wait_until_inboxes_are_stored(self, self.pull_loops, lost_ms)


class Shop:
    """A large stream, and a nats.go application that writes to it and has the consumer `worker`."""

    def __init__(self, site, stream, *more):
        self.site, self.stream, self.subject = site, stream, stream.lower() + ".new"
        self.worker = f"filtered:{stream}:worker:{self.subject}"
        site.fill_bulk(stream, stream.lower() + ".bulk")
        self.apps = site.start_apps(stream, ["publish:" + self.subject, self.worker, *more])
        self.apps.wait_until_working()
        site.pull_loops += 1

    def start_puller(self):
        self.site.pull_loops += 1
        return Puller(self.site, self.stream, "single")

    def written(self, since):
        return {line["id"] for line in self.apps.results("publish:" + self.subject) if line["at"] > since and "error" not in line}

    def begin(self, machine=None, **options):
        return begin(machine or self.site.machine(), self.stream, **options)

    def begin_and_hold(self):
        """Returns the run and its hold, once the worker has worked over the bridge."""
        hold = Hold(self.site, "mirror." + self.stream)
        run = self.begin(hold=hold)
        self.check_works()
        check_copying(self.site, self.stream)
        return run, hold

    def check_works(self, apps=None, client=None):
        """The client handles a message that is written from now on."""
        apps, client, since = apps or self.apps, client or self.worker, time.time()
        retry(f"a new message for {client}", lambda: self.written(since) & set(apps.ids(client)), 20)

    def check_delivered(self, since, apps=None, client=None):
        """All that was written after this time was handled, and hardly anything twice."""
        apps, client = apps or self.apps, client or self.worker
        self.check_works(apps, client)
        wanted = self.written(since)
        retry(f"all messages for {client}", lambda: wanted <= set(apps.ids(client)), 45)
        repeated = [name for name, count in collections.Counter(apps.ids(client)).items() if count > 1 and name in wanted]
        check(f"{client} has handled {len(wanted)} messages, {len(repeated)} of them twice", wanted and len(repeated) <= 2, repeated)
        ends = [line for line in apps.results(client) if "eleted" in line.get("error", "") or line["id"] == "ended"]
        check("its loop has not ended", not ends, ends)
        config = self.site.ask(f"CONSUMER.INFO.{self.stream}.{client.split(':')[2]}")["config"]
        is_own = config["deliver_policy"] == "all" and not {"pause_until", "description"} & set(config)
        check("its consumer has its own config", is_own, config)


def begin(machine, stream, **options):
    return machine.begin("failover", "--streams", stream, waive=WAIVED, retry_on=AFTER_LOSS, **options)


def check_copying(site, stream):
    check(f"{stream} is still a copy", "mirror" in site.info(stream)["config"])


def consumers(site):
    """Pull and push consumers of nats.go, a fetch loop of nats.py, and single pulls with heartbeats."""
    shop = Shop(site, "ORDERS", "bound-push:ORDERS:pushed")
    python = Apps(site, "py", ["consume:ORDERS:fetcher"], [f"{find_libraries()}/bin/python", "-IB", APPS / "apps.py"], ("west", "east"))
    site.children.append(python.process)
    python.wait_until_working()
    site.pull_loops += 1
    puller, others = shop.start_puller(), [(shop.apps, "bound-push:ORDERS:pushed"), (python, "consume:ORDERS:fetcher")]
    yield
    since = time.time()
    run, hold = shop.begin_and_hold()
    for apps, client in others:
        shop.check_works(apps, client)
    late = site.start_apps("late", [shop.worker])
    late.wait_until_working()
    late.stop()
    check("an application that starts now gets no old message", len(late.ids(shop.worker)) < 100, len(late.ids(shop.worker)))
    time.sleep(3)
    messages, surplus = len(puller.messages), puller.surplus
    retry("60 messages for the puller", lambda: len(puller.messages) >= messages + 60)
    messages, surplus = len(puller.messages) - messages, puller.surplus - surplus
    check(f"{surplus} of {messages} requests with heartbeats got a second answer", surplus < messages / 3)
    released = time.time()
    hold.release()
    check("the run is DONE", run.wait().code == DONE, run.text)
    for apps, client in others:
        shop.check_delivered(since, apps, client)
    shop.check_delivered(released)
    wanted = shop.written(since)
    retry("all messages for the puller", lambda: wanted <= set(puller.messages), 45)
    retry("all messages for both workers", lambda: wanted <= {*shop.apps.ids(shop.worker), *late.ids(shop.worker)}, 45)
    shop.apps.stop()
    python.stop()


def work_queue(site):
    shop = Shop(site, "TASKS")
    yield
    since = time.time()
    run, hold = shop.begin_and_hold()
    hold.release()
    check("the run is DONE, and has handed over", run.wait().code == DONE and "handed over 2 consumers" in run.text, run.text)
    shop.check_delivered(since)
    shop.apps.stop()  # a mirrored work queue keeps its finished jobs until it is idle
    left = retry("the end of the finished jobs", lambda: (count := site.info("TASKS")["state"]["messages"]) <= BULK + 5 and count)
    check("the unfinished jobs are still there", left >= BULK, left)


def bucket(site):
    site.fill_bulk("KV_PREFS", "$KV.PREFS.{}")
    reader = f"get:PREFS:{BULK}"
    apps = site.start_apps("reader", [reader])
    apps.wait_until_working()
    yield
    apps.wait_until_working()
    hold, since = Hold(site, "mirror.KV_PREFS"), time.time()
    run = begin(site.machine(), "KV_PREFS", hold=hold)
    apps.wait_until_working(10)
    check_copying(site, "KV_PREFS")
    hold.release()
    check("the run is DONE", run.wait().code == DONE, run.text)
    retry("the new mirror", lambda: site.info("KV_PREFS_MIRROR")["state"]["last_seq"] >= BULK)
    apps.wait_until_working(10)
    apps.stop()
    missed = [(time.strftime("%T", time.localtime(line["at"])), line["id"]) for line in apps.results(reader)
              if line.get("error") == "nats: key not found" and line["at"] > since]
    check("no key was reported missing", not missed, missed)


def expiring(site):
    """A stream with message TTLs is handed over after its swap."""
    shop = Shop(site, "EXPIRING")
    yield
    since = time.time()
    run, hold = shop.begin_and_hold()
    hold.release()
    check("the run is DONE, and has handed over", run.wait().code == DONE and "handed over 1 consumer" in run.text, run.text)
    shop.check_delivered(since)
    shop.apps.stop()


def without_acks(site):
    shop = Shop(site, "SILENT")
    puller = shop.start_puller()
    yield
    puller.acknowledges, since = False, time.time()
    run, hold = shop.begin_and_hold()
    time.sleep(22)  # the bridge notices the missing acknowledgements after 10 s, and more messages follow
    hold.release()
    check("the run is DONE, and names the consumer", run.wait().code == DONE and "single had left the bridge" in run.text, run.text)
    puller.acknowledges = True
    wanted = shop.written(since)
    retry("all messages for the puller", lambda: wanted <= set(puller.messages))
    once = [name for name, count in collections.Counter(puller.messages).items() if count == 1 and name in wanted]
    check("the messages after it had left were delivered once", len(once) > 50, len(once))
    shop.check_delivered(since)
    shop.apps.stop()


def denied(site):
    """A login from before the bridge may not subscribe to requests, so its applications wait for the copy. The login stays."""
    shop = Shop(site, "DENIED")
    yield
    since = time.time()
    settings = json.loads(pathlib.Path(site.config).read_text(encoding="utf-8"))
    for name, denials in (("reports", []), ("hides", ["$SYS.REQ.USER.INFO"])):
        login = site.accounts[ACCOUNT].user(name, allow_subscribe=["_INBOX.>"], deny_publish=denials)
        settings["nats"]["operator"]["app"] = {"creds_file": login}
        write_private(site.config, json.dumps(settings))
        steps = [step["id"] for step in site.plan("failover", "--streams", "DENIED", retry_on=AFTER_LOSS)["steps"]]
        check(f"the plan has a bridge only if it cannot know better ({name})", ("bridge.DENIED" in steps) == bool(denials), steps)
    run = shop.begin()
    check("the run is DONE, and warns", run.code == DONE and "the consumers wait for the copy" in run.text, run.text)
    shop.check_delivered(since)
    shop.apps.stop()


def killed(site):
    """The run dies or freezes at each step of the bridge. Its own machine resumes the first time, and others go on after that."""
    shop = Shop(site, "KILLED")
    yield
    machine, since = site.machine(), time.time()
    run = shop.begin(machine, stop=site.killed_at("trial.KILLED"))
    check("the run is killed before the copy", run.code == KILLED, run.text)
    site.expire_lock()
    resumed = machine.resume(machine.last_run(), stop=site.killed_at("mirror.KILLED"))
    check("its resume opens the bridge again", resumed.code == KILLED and "consumer works on KILLED_MIRROR" in resumed.text, resumed.text)
    machine.lose()
    site.expire_lock()
    run, hold = shop.begin_and_hold()
    run.process.terminate()
    time.sleep(1)
    hold.release()
    check("an interrupted run says that its clients are down", "ARE DOWN UNTIL A RESUME" in run.wait().text, run.text)
    site.expire_lock()
    frozen, hold = shop.begin_and_hold()
    frozen.process.send_signal(signal.SIGSTOP)
    site.expire_lock()
    run = shop.begin(stop=site.killed_at("unbridge.KILLED"))
    check("the run is killed at the hand-over", run.code == KILLED, run.text)
    site.expire_lock()
    run = shop.begin()
    check("the last run is DONE", run.code == DONE, run.text)
    frozen.process.send_signal(signal.SIGCONT)
    hold.release()
    text = frozen.wait().text
    check("a run that wakes up after that does not call the clients down", "may have finished" in text and "ARE DOWN" not in text, text)
    shop.check_delivered(since)
    shop.apps.stop()


def play(site, *cases):
    with site, Cases(site, *cases) as running:
        site.lose_east()
        running.resume()


def clients(farshore, stop_at):
    find_libraries()
    live = {"filter_subject": "orders.new"}
    queue = {"subjects": ["tasks.bulk", "tasks.new"], "retention": "workqueue"}  # a subject without a consumer would arm the hold
    origins = {"ORDERS": ORIGINS["ORDERS"], "TASKS": queue, "KV_PREFS": ORIGINS["KV_PREFS"]}
    declared = {("ORDERS", "fetcher"): live, ("ORDERS", "single"): {**live, "inactive_threshold": 3600 * 10**9},
                ("ORDERS", "pushed"): {**live, "deliver_subject": "deliver.pushed"},
                ("TASKS", "idle"): {"filter_subject": "tasks.bulk"}, ("TASKS", "worker"): {"filter_subject": "tasks.new"}}
    play(Site(farshore, stop_at, origins, declared), bucket, work_queue, consumers)


def faults(farshore, stop_at):
    origins = {name: {"subjects": [name.lower() + ".>"]} for name in ("EXPIRING", "SILENT", "DENIED", "KILLED")}
    origins["EXPIRING"]["allow_msg_ttl"] = True
    declared = {("SILENT", "single"): {"filter_subject": "silent.new", "ack_wait": 600 * 10**9}}
    play(Site(farshore, stop_at, origins, declared), expiring, without_acks, killed, denied)


def main(farshore, stop_at):
    for part in parts.select([clients, faults]):
        if server_version() < (2, 14):
            print("before nats-server 2.14, only buckets and work queues are bridged: skipped")
            sys.exit(77)
        part(farshore, stop_at)


if __name__ == "__main__":
    main(*sys.argv[1:])
