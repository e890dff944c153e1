#!/usr/bin/env python3
"""Applications declare their streams and consumers before, during and after runs across JetStream domains.

Usage: declaring.py FARSHORE [servers=N]
"""
import contextlib
import itertools
import json
import sys
import threading

import parts
from failback import add_front_steps, bring_back_east, check_roles, fail_over_with_tail, repeats
from failover import config_of, set_subjects, stop_watchdogs, take
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from leaf_deployment import ACCOUNT, ORIGINS, Domains, check, require_domains, server_version
from operator_mode import retry

STREAMS = {"ORDERS": ORIGINS["ORDERS"], "KV_PREFS": ORIGINS["KV_PREFS"], "OBJ_FILES": {**ORIGINS["OBJ_FILES"], "max_bytes": 8 << 20},
           "MAIL": {"subjects": ["mail"], "retention": "workqueue", "max_msgs": 500},
           "NEWS": {"subjects": ["news.*"], "retention": "interest", "max_msgs": 500}}
# A restarting 2.15.3 loads consumers by name, and drops what JS_MIRROR_ has acknowledged unless an earlier one needs it.
CONSUMERS = {("ORDERS", "worker"): {}, ("MAIL", "sender"): {}, ("NEWS", "ARCHIVE"): {}}
SUBJECTS = {"ORDERS": "orders.x", "MAIL": "mail", "NEWS": "news.x"}
MOVE_WAIVERS = ["G13", "G37:*", "G63"]
NAMED = ("--streams", ",".join(STREAMS))  # so that no run waits a minute for the pods to leave their region
NO_STREAM, OVERLAP = 10059, 10065


def declared(site, name):
    return {"name": name, "num_replicas": len(site.regions["east"]), **site.origins[name]}


def code_of(response):
    return (response or {"error": {"err_code": -1}}).get("error", {}).get("err_code", 0)


class Pod(threading.Thread):
    """Restarts for ever in one region. It declares as nats.go does, and publishes an order whenever it may."""

    def __init__(self, site, region):
        super().__init__(daemon=True)
        self.site, self.region, self.is_over = site, region, threading.Event()
        self.acknowledged, self.numbers = [], itertools.count()
        self.start()

    def start_once(self, client):
        codes = {}
        for name in self.site.origins:
            config = declared(self.site, name)
            if code_of(client.request("$JS.API.STREAM.UPDATE." + name, config)) in (0, NO_STREAM):
                codes[name] = code_of(client.request("$JS.API.STREAM.CREATE." + name, config))
        for stream, name in CONSUMERS:
            client.request(f"$JS.API.CONSUMER.CREATE.{stream}.{name}",
                           {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit"}})
        order = [self.region, next(self.numbers)]
        if codes.get("ORDERS") == 0 and code_of(client.request("orders.pod", order)) == 0:
            self.acknowledged.append(json.dumps(order))

    def run(self):
        while not self.is_over.wait(.1):
            with contextlib.suppress(OSError, EOFError), contextlib.closing(self.site.client(ACCOUNT, self.region)) as client:
                while not self.is_over.wait(.1):
                    self.start_once(client)

    def stop(self):
        self.is_over.set()
        self.join()


def open_site(farshore, **layout):
    """setup creates the mirrors. Each consumer has acknowledged the first of three messages."""
    site = add_front_steps(Domains(farshore, origins=STREAMS, consumers=CONSUMERS, suffix=None, **layout))
    site.suffix = ""
    if server_version() < (2, 15):  # where setup mirrors no work queue
        site.add_mirror("west", "MAIL", "MAIL", STREAMS["MAIL"])
    retry("the mirrors", lambda: site.farshore("setup", "--mirrors", "--yes").returncode == 0)
    for subject in SUBJECTS.values():
        site.publish(subject, [1, 2, 3], "east")
    site.wait_until_mirrored()
    for stream, name in CONSUMERS:
        take(site, stream, name, 1, "east")
    site.wait_for_ack_floors()
    site.wait_until_observed()
    return site


def check_creates(site, region):
    codes = {name: code_of(site.request("$JS.API.STREAM.CREATE." + name, declared(site, name), region)) for name in site.origins}
    check(f"a plain create of each stream succeeds in {region}", not any(codes.values()),
          {name: config_of(site, name, region) for name, code in codes.items() if code})


def check_next(site, region, number):
    delivered = {stream: take(site, stream, name, 1, region) for stream, name in CONSUMERS}
    check(f"each consumer continues with message {number} in {region}", all(got == [number] for got in delivered.values()), delivered)


def create_again(farshore, **layout):
    """No update repairs a config here. The mirror of ORDERS has a consumer of its own, which must stay in west."""
    with open_site(farshore, **layout) as site:
        local = {"stream_name": "ORDERS", "config": {"durable_name": "local", "ack_policy": "explicit"}}
        site.ask("CONSUMER.DURABLE.CREATE.ORDERS.local", local)
        for region in ("west", "east"):
            site.finish("switchover", waive=MOVE_WAIVERS, retry_on=BEFORE_MOVE)
            check_creates(site, region)
        consumers = [site.ask("CONSUMER.NAMES.ORDERS", region=region)["consumers"] for region in ("east", "west")]
        check("the mirror's own consumer has stayed with it", "local" not in consumers[0] and "local" in consumers[1], consumers)
        site.wait_until_mirrored()
        site.lose("east")
        site.finish("failover", waive=["G13", "G23:*", "G60"], retry_on=AFTER_LOSS)
        check_creates(site, "west")
        bring_back_east(site)
        site.finish("failback", waive=MOVE_WAIVERS, retry_on=AFTER_RESTART + BEFORE_MOVE)
        check_creates(site, "east")


def declare_throughout(farshore, **layout):
    with open_site(farshore, **layout) as site:
        update = site.request("$JS.API.STREAM.UPDATE.NEWS", declared(site, "NEWS"))
        check("an update does not promote a mirror", code_of(update) == OVERLAP, update)
        check("the reserved subject stores nothing", "error" in site.request("mail"))
        pods = [Pod(site, region) for region in ("east", "west")]
        retry("the pod's first order", lambda: pods[0].acknowledged)
        fail_over_with_tail(site, lambda: [site.publish(subject, [4], "east") for subject in SUBJECTS.values()])
        check_next(site, "west", 2)
        retry("an order in west", lambda: pods[1].acknowledged)
        stop_watchdogs(site)
        before = len(pods[0].acknowledged)
        site.bring_back("east")
        retry("orders in the unfenced old stream", lambda: len(pods[0].acknowledged) > before + 2)
        site.finish("failback", *NAMED, waive=MOVE_WAIVERS, retry_on=AFTER_RESTART + BEFORE_MOVE)
        check_roles(site, "east")
        check_next(site, "east", 3)
        site.finish("switchover", *NAMED, waive=MOVE_WAIVERS, retry_on=BEFORE_MOVE)
        check_roles(site, "west")
        for pod in pods:
            pod.stop()
        stored = site.payloads("ORDERS")
        lost = {order for pod in pods for order in pod.acknowledged} - set(stored)
        check("no order is lost or stored twice", not lost and not repeats(stored), (lost, repeats(stored)))
        queues = {name: site.payloads(name) for name in ("MAIL", "NEWS")}
        check("the queues have only the message that was not replicated", queues == {"MAIL": ["4"], "NEWS": ["4"]}, queues)


def promote_first(farshore, **layout):
    """Nothing is reserved, so a pod promotes each mirror as east dies. The servers then empty the interest stream."""
    with open_site(farshore, **layout) as site:
        site.stall_link()
        for subject in SUBJECTS.values():
            site.publish(subject, [4], "east")
        site.lose("east")
        for name in site.origins:
            set_subjects(site, name, "west")
        site.publish("orders.x", [5])
        retry("the observer to see the promotions", lambda: len(site.json("plan", "failover").get("streams", ())) == len(STREAMS))
        site.finish("failover", waive=["G23:*", "G60"], retry_on=AFTER_LOSS)
        site.heal_link()
        delivered = [take(site, "ORDERS", "worker", 3, "west"), take(site, "MAIL", "sender", 2, "west")]
        check("the consumers continue at their positions", delivered == [[2, 3, 5], [2, 3]], delivered)
        bring_back_east(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        stop_watchdogs(site)
        set_subjects(site, "MAIL", "east")  # which replaces its metadata
        site.publish("mail", [6], "east")
        site.finish("failback", waive=MOVE_WAIVERS, retry_on=AFTER_RESTART + BEFORE_MOVE)
        check_roles(site, "east")
        stored = {name: site.payloads(name, "east") for name in SUBJECTS}
        check("nothing is lost or stored twice", stored == {"ORDERS": list("12354"), "MAIL": list("46"), "NEWS": list("234")}, stored)


PARTS = {"create": create_again, "pods": declare_throughout, "unreserved": promote_first}

if __name__ == "__main__":
    chosen = parts.select(list(PARTS))
    require_domains()
    for part in chosen:
        PARTS[part](sys.argv[1], **{key: int(value) for key, value in (word.split("=") for word in sys.argv[2:])})
