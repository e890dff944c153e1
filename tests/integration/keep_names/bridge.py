#!/usr/bin/env python3
"""Applications work while a large stream is copied under its name, and are never worse off than if they had waited.

Usage: bridge.py FARSHORE STOP_AT

A run is held at the end of a copy, so that the bridge lasts for as long as a test needs it.
"""
import collections
import contextlib
import itertools
import json
import pathlib
import ssl
import sys
import threading
import time

import parts
from clients import find_libraries
from deployment import ACCOUNT, ORIGINS, Apps, check, server_version
from guards import AFTER_KILLED_RUN, AFTER_LOSS
from on_call import DONE, KILLED, Hold, Incident, skip_old_servers
from operator_mode import retry, write_private
from pull_again import wait_until_inboxes_are_stored
from servers import Client

APPS = pathlib.Path(__file__).resolve().parent / "apps"
BULK = 210_000  # messages: enough for a bridge
PUBLISHER = "publish:orders.new"
WORKER = "filtered:ORDERS:worker:orders.new"
LIVE = {"filter_subject": "orders.new"}
WAIVED = ["G23:*", "G33:*"]


class Puller(threading.Thread):
    """Pulls one message at a time with heartbeats, and counts the timeouts that it gets for requests that have had their answer."""

    def __init__(self, site, consumer):
        super().__init__(daemon=True)
        self.client = Client(site.ports["west-n1"]["client"], creds=site.accounts[ACCOUNT].creds, ca=site.ca, headers=True)
        self.consumer, self.acknowledges, self.messages, self.surplus = consumer, True, [], 0
        self.start()

    def run(self):
        body = json.dumps({"batch": 1, "expires": 2 * 10**9, "idle_heartbeat": 10**9})
        self.client.socket.settimeout(3)
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            for number in itertools.count():
                inbox = f"{self.client.inbox}.{number}"
                self.client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.ORDERS.{self.consumer} {inbox} {len(body)}\r\n{body}\r\n")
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


def deploy(farshore, stop_at, names, consumers, servers=2, **options):
    origins = {name: ORIGINS[name] for name in names}
    return Incident(farshore, stop_at, servers=servers, origins=origins, consumers=consumers, **options)


def fill(site, stream, subject):
    site.fill(subject, BULK, 10)
    retry(f"the mirror of {stream}", lambda: site.info(stream + "_MIRROR")["state"]["last_seq"] >= BULK, 120)


def start(site, clients):
    apps = site.start_apps("a", clients)
    apps.wait_until_working()
    return apps


def start_others(site):
    """A fetch loop of nats.py."""
    command = [f"{find_libraries()}/bin/python", "-IB", APPS / "apps.py"]
    apps = Apps(site, "py", ["consume:ORDERS:fetcher"], command, ("west", "east"))
    site.children.append(apps.process)
    apps.wait_until_working()
    return apps


def lose_primary(site, inboxes):
    site.wait_for_ack_floors()
    lost_ms = time.time() * 1000
    site.lose("east")
    wait_until_inboxes_are_stored(site, inboxes, lost_ms)


def begin(machine, **options):
    return machine.begin("failover", waive=WAIVED, retry_on=AFTER_LOSS + AFTER_KILLED_RUN, **options)


def check_copying(site, stream):
    check(f"{stream} is still a copy", "mirror" in site.info(stream)["config"])


def check_works(apps, client, publisher, since):
    """The client handles a message that was written after this time."""
    def handled():
        return {line["id"] for line in publisher.results() if line["at"] > since and "error" not in line} & set(apps.ids(client))
    retry(f"a new message for {client}", handled, 20)


def check_delivered(site, apps, client, publisher, subject, since):
    """All that was written after this time was handled, and hardly anything twice."""
    wanted = {line["id"] for line in publisher.results("publish:" + subject) if line["at"] > since and "error" not in line}
    retry(f"all messages for {client}", lambda: wanted <= set(apps.ids(client)), 45)
    repeated = [name for name, count in collections.Counter(apps.ids(client)).items() if count > 1 and name in wanted]
    check(f"{client} has handled {len(wanted)} messages, {len(repeated)} of them twice", wanted and len(repeated) <= 2, repeated)
    ends = [line for line in apps.results(client) if "eleted" in line.get("error", "") or line["id"] == "ended"]
    check("its loop has not ended", not ends, ends)
    stream, name = client.split(":")[1:3]
    config = site.ask(f"CONSUMER.INFO.{stream}.{name}")["config"]
    is_own = config["deliver_policy"] == "all" and not {"pause_until", "description"} & set(config)
    check("its consumer has its own config", is_own, config)


def consumers(farshore, stop_at):
    declared = {("ORDERS", "fetcher"): LIVE, ("ORDERS", "single"): {**LIVE, "inactive_threshold": 3600 * 10**9},
                ("ORDERS", "pushed"): {**LIVE, "deliver_subject": "deliver.pushed"}}
    with deploy(farshore, stop_at, ["ORDERS"], declared) as site:
        fill(site, "ORDERS", "orders.bulk")
        go, python, puller = start(site, [PUBLISHER, WORKER, "bound-push:ORDERS:pushed"]), start_others(site), Puller(site, "single")
        lose_primary(site, 3)
        hold, since = Hold(site, "mirror.ORDERS"), time.time()
        run = begin(site.machine(), hold=hold)
        held = time.time()
        loops = [(go, WORKER), (go, "bound-push:ORDERS:pushed"), (python, "consume:ORDERS:fetcher")]
        for apps, client in loops:
            check_works(apps, client, go, held)
        check_copying(site, "ORDERS")
        late = site.start_apps("b", [WORKER])
        late.wait_until_working()
        late.stop()
        check("an application that starts now gets no old message", len(late.ids(WORKER)) < 100, len(late.ids(WORKER)))
        time.sleep(3)
        messages, surplus = len(puller.messages), puller.surplus
        time.sleep(8)
        messages, surplus = len(puller.messages) - messages, puller.surplus - surplus
        check(f"{surplus} of {messages} requests with heartbeats got a second answer", messages > 20 and surplus < messages / 3)
        released = time.time()
        hold.release()
        check("the run is DONE", run.wait().code == DONE, run.text)
        time.sleep(3)
        for apps, client in loops[1:]:
            check_delivered(site, apps, client, go, "orders.new", since)
        check_delivered(site, go, WORKER, go, "orders.new", released)
        wanted = {line["id"] for line in go.results(PUBLISHER) if line["at"] > since and "error" not in line}
        retry("all messages for the puller", lambda: wanted <= set(puller.messages), 45)
        retry("all messages for both workers", lambda: wanted <= {*go.ids(WORKER), *late.ids(WORKER)}, 45)


def work_queue(farshore, stop_at):
    """It needs no CONSUMER.RESET, so 2.12 has this bridge too."""
    declared = {("TASKS", "idle"): {"filter_subject": "jobs.bulk"}, ("TASKS", "runner"): {"filter_subject": "jobs.mail"}}
    with Incident(farshore, stop_at, servers=2, origins={"TASKS": ORIGINS["JOBS"]}, consumers=declared) as site:
        fill(site, "TASKS", "jobs.bulk")
        runner = "filtered:TASKS:runner:jobs.mail"
        go = start(site, ["publish:jobs.mail", runner])
        site.wait_until_observed("runner", "idle")
        lost_ms = time.time() * 1000
        site.lose("east")
        wait_until_inboxes_are_stored(site, 1, lost_ms)
        hold, since = Hold(site, "mirror.TASKS"), time.time()
        run = begin(site.machine(), hold=hold)
        check_works(go, runner, go, time.time())
        check_copying(site, "TASKS")
        hold.release()
        check("the run is DONE, and has handed over", run.wait().code == DONE and "handed over 2 consumers" in run.text, run.text)
        check_works(go, runner, go, time.time())
        check_delivered(site, go, runner, go, "jobs.mail", since)
        retry("the end of the finished jobs", lambda: BULK <= site.info("TASKS")["state"]["messages"] <= BULK + 5)


def bucket(farshore, stop_at):
    with deploy(farshore, stop_at, ["KV_PREFS"], {}, servers=3) as site:
        fill(site, "KV_PREFS", "$KV.PREFS.{}")
        reader = f"get:PREFS:{BULK}"
        go = start(site, [reader])
        site.wait_until_observed()
        site.lose("east")
        go.wait_until_working()
        hold, since = Hold(site, "mirror.KV_PREFS"), time.time()
        run = begin(site.machine(), hold=hold)
        go.wait_until_working(10)
        check_copying(site, "KV_PREFS")
        hold.release()
        check("the run is DONE", run.wait().code == DONE, run.text)
        retry("the new mirror", lambda: site.info("KV_PREFS_MIRROR")["state"]["last_seq"] >= BULK, 120)
        go.wait_until_working(10)
        errors = collections.Counter(line["error"] for line in go.results(reader) if "error" in line and line["at"] > since)
        check(f"no key was reported missing; other errors: {dict(errors)}", "nats: key not found" not in errors)


def killed(farshore, stop_at):
    """The run dies at each step of the bridge. Its own machine resumes the first time, and others go on after that."""
    with deploy(farshore, stop_at, ["ORDERS"], {}) as site:
        fill(site, "ORDERS", "orders.bulk")
        go = start(site, [PUBLISHER, WORKER])
        lose_primary(site, 1)
        machine, since = site.machine(), time.time()
        check("the run is killed", begin(machine, stop=site.killed_at("hold.ORDERS")).code == KILLED)
        site.expire_lock()
        resumed = machine.resume(machine.last_run(), retry_on=AFTER_KILLED_RUN, stop=site.killed_at("mirror.ORDERS"))
        is_bridged = "consumer works on ORDERS_MIRROR" in resumed.text
        check("its resume opens the bridge again", resumed.code == KILLED and is_bridged, resumed.text)
        machine.lose()
        site.expire_lock()
        hold = Hold(site, "mirror.ORDERS")
        run = begin(site.machine(), hold=hold)
        check_works(go, WORKER, go, time.time())
        check_copying(site, "ORDERS")
        run.process.terminate()
        time.sleep(1)
        hold.release()
        check("an interrupted run says that its clients are down", "ARE DOWN UNTIL A RESUME" in run.wait().text, run.text)
        site.expire_lock()
        check("the run is killed", begin(site.machine(), stop=site.killed_at("unbridge.ORDERS")).code == KILLED)
        site.expire_lock()
        run = begin(site.machine())
        check("the last run is DONE", run.code == DONE, run.text)
        check_works(go, WORKER, go, time.time())
        check_delivered(site, go, WORKER, go, "orders.new", since)


def expiring(farshore, stop_at):
    """A stream with message TTLs is handed over after its swap."""
    with Incident(farshore, stop_at, servers=2, origins={"ORDERS": {**ORIGINS["ORDERS"], "allow_msg_ttl": True}}) as site:
        fill(site, "ORDERS", "orders.bulk")
        go = start(site, [PUBLISHER, WORKER])
        lose_primary(site, 1)
        hold, since = Hold(site, "mirror.ORDERS"), time.time()
        run = begin(site.machine(), hold=hold)
        check_works(go, WORKER, go, time.time())
        check_copying(site, "ORDERS")
        hold.release()
        check("the run is DONE, and has handed over", run.wait().code == DONE and "handed over 1 consumer" in run.text, run.text)
        check_works(go, WORKER, go, time.time())
        check_delivered(site, go, WORKER, go, "orders.new", since)


def edit_config(site, change):
    with open(site.config, encoding="utf-8") as file:
        config = json.load(file)
    change(config)
    write_private(site.config, json.dumps(config))


def without_acks(farshore, stop_at):
    with deploy(farshore, stop_at, ["ORDERS"], {("ORDERS", "single"): {**LIVE, "ack_wait": 600 * 10**9}}) as site:
        fill(site, "ORDERS", "orders.bulk")
        go, puller = start(site, [PUBLISHER, WORKER]), Puller(site, "single")
        lose_primary(site, 2)
        puller.acknowledges, since = False, time.time()
        edit_config(site, lambda config: config["failover"].update(steps=[{"name": "slow", "command": ["sleep", "20"]}]))
        run = begin(site.machine(), more=["--json"])
        check("the run is DONE, and names the consumer", run.code == DONE and "single had left the bridge" in run.text, run.text)
        puller.acknowledges = True
        wanted = {line["id"] for line in go.results(PUBLISHER) if line["at"] > since and "error" not in line}
        retry("all messages for the puller", lambda: wanted <= set(puller.messages))
        once = [name for name, count in collections.Counter(puller.messages).items() if count == 1 and name in wanted]
        check("the messages after it had left were delivered once", len(once) > 50, len(once))
        check_delivered(site, go, WORKER, go, "orders.new", since)


def denied(farshore, stop_at):
    """A login from before the bridge may not subscribe to requests, so its applications wait for the copy."""
    with deploy(farshore, stop_at, ["ORDERS"], {}) as site:
        fill(site, "ORDERS", "orders.bulk")
        go = start(site, [PUBLISHER, WORKER])
        lose_primary(site, 1)
        since = time.time()
        for name, denials in (("reports", []), ("hides", ["$SYS.REQ.USER.INFO"])):
            login = site.accounts[ACCOUNT].user(name, allow_subscribe=["_INBOX.>"], deny_publish=denials)
            edit_config(site, lambda config, login=login: config["nats"]["operator"].update(app={"creds_file": login}))
            steps = [step["id"] for step in site.plan("failover", retry_on=AFTER_LOSS)["steps"]]
            check(f"the plan has a bridge only if it cannot know better ({name})", ("bridge.ORDERS" in steps) == bool(denials), steps)
        run = begin(site.machine())
        check("the run is DONE, and warns", run.code == DONE and "the consumers wait for the copy" in run.text, run.text)
        check_works(go, WORKER, go, time.time())
        check_delivered(site, go, WORKER, go, "orders.new", since)


def main(farshore, stop_at):
    for part in parts.select([consumers, work_queue, bucket, killed, expiring, without_acks, denied]):
        skip_old_servers()
        if server_version() >= (2, 14) or part in (work_queue, bucket):
            part(farshore, stop_at)
        else:
            print(f"before nats-server 2.14, only buckets and work queues are bridged: {part.__name__} is skipped")


if __name__ == "__main__":
    main(*sys.argv[1:])
