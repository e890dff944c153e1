#!/usr/bin/env python3
"""Subscribers that have no durable name, or that find their stream by its subject, work after a failover or a planned move.

Usage: subscribers.py FARSHORE STOP_AT

The cases of the part `failover` share one outage, and each fails its own stream over.
"""
import contextlib
import json
import socket
import sys
import threading
import time

import guards
import parts
from bridge import BULK, BULK_BYTES, WAIVED, begin
from checks import check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS
from on_call import DONE, KILLED, Hold, Incident
from readers import wait_for_states
from servers import server_version
from shared import Cases

SECOND = 10**9
TOO_MANY_CONSUMERS = 10026


class Subscriber:
    """Like a framework, it never creates its consumer again. It pulls again only after a message or a status."""

    def __init__(self, site, stream, name, inbox=None):
        self.site, self.stream, self.name, self.inbox = site, stream, name, inbox
        self.messages, self.client = [], None

    @classmethod
    def create(cls, site, stream, **config):
        """The server chooses the name, unless the config has one."""
        subject = f"CONSUMER.CREATE.{stream}" + (f".{config['name']}" if "name" in config else "")
        info = site.ask(subject, {"stream_name": stream, "config": {"ack_policy": "explicit", **config}})
        return cls(site, stream, info["name"], config.get("deliver_subject"))

    def connect(self, region):
        self.client = self.site.client(ACCOUNT, region, headers=True)
        self.client.socket.settimeout(None)
        if self.inbox:
            self.client.send(f"SUB {self.inbox} 2\r\n")
        threading.Thread(target=self.read, args=(self.client,), daemon=True).start()
        return self

    def stop(self):
        self.client.socket.shutdown(socket.SHUT_RDWR)

    def pull(self, client):
        body = json.dumps({"batch": 1, "expires": 20 * SECOND})
        if not self.inbox:
            client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{self.stream}.{self.name} {client.inbox}.pull {len(body)}\r\n{body}\r\n")

    def read(self, client):
        with contextlib.suppress(OSError):
            self.pull(client)
            while words := client.file.readline().decode().split():
                if words[0] == "PING":
                    client.send("PONG\r\n")
                elif words[0] in ("MSG", "HMSG"):
                    data = client.file.read(int(words[-1]) + 2).decode()
                    if words[3].startswith("$JS.ACK."):
                        self.messages.append(json.loads(data.split()[-1]))
                        client.send(f"PUB {words[3]} 0\r\n\r\n")
                    else:
                        time.sleep(0.2)
                    self.pull(client)

    def check_has(self, *wanted):
        retry(f"the message {wanted[-1]} for {self.stream}/{self.name}", lambda: wanted[-1] in self.messages, 40)
        check(f"{self.stream}/{self.name} got {', '.join(wanted)}, each once", self.messages == list(wanted), self.messages)


def declare(site, stream, **config):
    """The error code, or None."""
    subject = f"$JS.API.CONSUMER.CREATE.{stream}" + (f".{config['durable_name']}" if "durable_name" in config else "")
    reply = site.request(subject, {"stream_name": stream, "config": {"ack_policy": "explicit", **config}})
    check("the servers respond to the declaration", reply)
    return reply.get("error", {}).get("err_code")


def check_closed(site, stream):
    found = site.ask("STREAM.NAMES", {"subject": stream.lower() + ".>"})["streams"]
    check("a look-up by subject finds the promoted mirror", found == [stream + "_MIRROR"], found)
    codes = [declare(site, found[0], durable_name="pod"), declare(site, found[0])]
    check("it refuses a durable and an ephemeral consumer", codes == [TOO_MANY_CONSUMERS] * 2, codes)


def check_open(site, stream):
    config, names = site.info(stream)["config"], site.ask("CONSUMER.NAMES." + stream)["consumers"]
    check(f"{stream} has no consumer limit", config["max_consumers"] == -1 and "farshore.max_consumers" not in config["metadata"], config)
    check(f"{stream} has no placeholder", "FARSHORE_PLACEHOLDER" not in names, names)


def wait_until_counted(site, stream, count):
    def is_counted():
        rows = [line for line in site.stored_lines("applications") if line.get("name") == "ephemeral consumers"]
        return any(row["stream"] == stream and row["usual"] == count for row in rows)
    retry(f"the observer to count {count} ephemeral consumers of {stream}", is_counted, 60)


def late_clients_find_their_consumers(site):
    site.publish("news.a", ["older"])
    puller = Subscriber.create(site, "NEWS", name="x7Kq2").connect("east")
    pushed = Subscriber.create(site, "NEWS", deliver_subject="_INBOX.pushed", deliver_policy="new").connect("east")
    restarted = Subscriber.create(site, "NEWS").connect("east")
    Subscriber.create(site, "NEWS", deliver_subject="_INBOX.ordered", ack_policy="none", mem_storage=True, num_replicas=1).connect("east")
    site.publish("news.a", ["before"])
    wait_until_counted(site, "NEWS", 3)
    yield
    run = begin(site.machine(), "NEWS")
    check("the run is DONE, and asks for no restart", run.code == DONE and "RESTART" not in run.text, run.text)
    configs = {row["name"]: row["config"] for row in site.ask("CONSUMER.LIST.NEWS")["consumers"]}
    check("all but the ordered consumer are back", set(configs) == {puller.name, pushed.name, restarted.name}, configs)
    check("each expires without a client", all(config["inactive_threshold"] == 600 * SECOND for config in configs.values()), configs)
    site.publish("news.a", ["after"])
    time.sleep(7)  # longer than their own inactive_threshold
    puller.connect("west").check_has("older", "before", "after")
    pushed.connect("west").check_has("before", "after")
    wait_for_states(site, {"NEWS/ephemeral consumers": "MISSING"})
    Subscriber.create(site, "NEWS").connect("west")
    wait_for_states(site, {"NEWS/ephemeral consumers": "BACK"})


def a_work_queue_stays_free_for_a_restarted_client(site):
    Subscriber.create(site, "TASKS", name="p3Zr8", filter_subject="tasks.quick").connect("east")
    wait_until_counted(site, "TASKS", 1)
    fit = site.checks()["fit"]
    check("check names the consumer", "p3Zr8: left out" in json.dumps(fit), fit)
    yield
    plan = site.plan("failover", "--streams", "TASKS", retry_on=AFTER_LOSS)
    check("the plan names it", "p3Zr8: left out" in json.dumps(guards.findings(plan, "G25")), plan["guards"])
    site.finish("failover", "--streams", "TASKS", waive=[*WAIVED, "G25"], retry_on=AFTER_LOSS)
    check("a restarted client creates its consumer at once", declare(site, "TASKS", filter_subject="tasks.quick") is None)
    wait_for_states(site, {"TASKS/ephemeral consumers": "MISSING"})


def the_mirror_stays_closed_until_another_machine_replaces_it(site):
    site.publish("mails.a", ["before"])
    yield
    run = begin(site.machine(), "MAILS", stop=site.killed_at("promote.MAILS"))
    check("the run is killed after the promotion", run.code == KILLED, run.text)
    check_closed(site, "MAILS")
    site.publish("mails.a", ["during"])
    site.expire_lock()
    hold = Hold(site, "fence.MAILS_MIRROR")
    run = begin(site.machine(), "MAILS", hold=hold)
    check_closed(site, "MAILS")
    hold.release()
    check("the second run is DONE", run.wait().code == DONE, run.text)
    check_open(site, "MAILS")
    check_open(site, "MAILS_MIRROR")
    Subscriber(site, "MAILS", "worker").connect("west").check_has("before", "during")


def a_mirror_that_keeps_serving_is_opened(site):
    site.publish("notes.a", ["before"])
    yield
    run = begin(site.machine(), "NOTES", stop=site.killed_at("promote.NOTES"))
    check("the run is killed after the promotion", run.code == KILLED, run.text)
    retry("the observer to save the promotion", lambda: any(row.get("heir") == "NOTES_MIRROR" for row in site.stored_lines("streams")))
    site.expire_lock()
    site.finish("consumers", "--streams", "NOTES", retry_on=AFTER_LOSS)
    check_open(site, "NOTES_MIRROR")
    Subscriber(site, "NOTES_MIRROR", "worker").connect("west").check_has("before")


def a_pod_that_binds_to_the_bridge_is_named(site):
    site.fill("large.bulk", BULK, BULK_BYTES)
    pushed = Subscriber.create(site, "LARGE", deliver_subject="_INBOX.large", filter_subject="large.a").connect("west")
    yield
    hold = Hold(site, "mirror.LARGE")
    run = begin(site.machine(), "LARGE", hold=hold)
    check_closed(site, "LARGE")
    bound = Subscriber(site, "LARGE_MIRROR", "worker").connect("west")
    site.publish("large.a", ["during"])
    pushed.check_has("during")
    bound.check_has("during")
    hold.release()
    check("the run names only that consumer", run.wait().code == DONE and "RESTART THE CLIENTS of LARGE/worker:" in run.text, run.text)
    bound.stop()
    site.publish("large.a", ["after"])
    pushed.check_has("during", "after")


def plain(*names):
    return {name: {"subjects": [name.lower() + ".>"]} for name in names}


def failover(farshore, stop_at):
    origins = plain("NEWS", "MAILS", "NOTES", "LARGE", "TASKS")
    origins["TASKS"]["retention"] = "workqueue"
    consumers = {(name, "worker"): {"filter_subject": name.lower() + ".a"} for name in origins if name != "NEWS"}
    cases = (late_clients_find_their_consumers, a_work_queue_stays_free_for_a_restarted_client, a_pod_that_binds_to_the_bridge_is_named,
             the_mirror_stays_closed_until_another_machine_replaces_it, a_mirror_that_keeps_serving_is_opened)
    with Incident(farshore, stop_at, origins=origins, consumers=consumers, has_tails=False) as site, Cases(site, *cases) as running:
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        running.resume()


def switchover(farshore, stop_at):
    """These consumers have their own inactive_threshold of 5 s."""
    origins = plain("NEWS", "MAILS")
    origins["MAILS"]["num_replicas"] = 1
    with Incident(farshore, stop_at, origins=origins, has_tails=False) as site:
        subscribers = [Subscriber.create(site, name, **config).connect("east")
                       for name in origins for config in ({}, {"deliver_subject": "_INBOX." + name})]
        for name in origins:
            site.publish(name.lower() + ".a", ["before"])
        site.wait_until_saved()
        site.finish("switchover")
        time.sleep(7)
        for name in origins:
            site.publish(name.lower() + ".a", ["after"])
        for subscriber in subscribers:
            subscriber.check_has("before", "after")


def last_seconds(farshore, stop_at):
    """A process that watches, like a console, learns from the observer what happened after its own last sample."""
    with Incident(farshore, stop_at, servers=1, origins=plain("NEWS"), consumers={("NEWS", "worker"): {}}, has_tails=False) as site:
        site.wait_until_saved()
        watching = site.machine().start("plan", "failover", "--for", "25s", "--json")
        time.sleep(4)  # it has read the saved state, and samples again after 10 s
        Subscriber.create(site, "NEWS", name="newest").connect("east")
        retry("the new consumer's position", lambda: any(line.get("consumer") == "newest" for line in site.stored_lines("positions")))
        site.kill("east")
        plan = watching.wait().json()
        steps = [step["id"] for step in plan["steps"]]
        check("the plan recreates the newest consumer", "consumer.NEWS.newest" in steps, steps)
        check(f"the plan states the positions' age, {plan.get('positions_age_ms')} ms", plan.get("positions_age_ms"))


def main(farshore, stop_at):
    for part in parts.select([failover, switchover, last_seconds]):
        if server_version() < (2, 15):
            print("before nats-server 2.15, a promoted mirror is not closed: skipped")
            sys.exit(77)
        part(farshore, stop_at)


if __name__ == "__main__":
    main(*sys.argv[1:])
