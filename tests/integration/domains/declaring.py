#!/usr/bin/env python3
"""Applications declare their streams and consumers before and after runs across JetStream domains.

The incidents in ../incident have pods that declare them during the runs too.

Usage: declaring.py FARSHORE
"""
import contextlib
import itertools
import sys
import threading

import parts
from checks import check, retry
from failback import add_front_steps, bring_back_east, check_roles, repeats
from failover import config_of, set_subjects, stop_watchdogs, take
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import ACCOUNT, ORIGINS, Domains, require_domains
from servers import server_version

STREAMS = {"ORDERS": ORIGINS["ORDERS"], "KV_PREFS": ORIGINS["KV_PREFS"], "OBJ_FILES": {**ORIGINS["OBJ_FILES"], "max_bytes": 8 << 20},
           "MAIL": {"subjects": ["mail"], "retention": "workqueue", "max_msgs": 500},
           "NEWS": {"subjects": ["news.*"], "retention": "interest", "max_msgs": 500}}
# A restarting 2.15.3 loads consumers by name, and drops what JS_MIRROR_ has acknowledged unless an earlier one needs it.
CONSUMERS = {("ORDERS", "worker"): {}, ("MAIL", "sender"): {}, ("NEWS", "ARCHIVE"): {}}
SUBJECTS = {"ORDERS": "orders.x", "MAIL": "mail", "NEWS": "news.x"}
MOVE_WAIVERS = ["G13", "G37:*", "G63"]
OVERLAP = 10065
FIRST_ORDER = 100


def declared(site, name):
    return {"name": name, "num_replicas": len(site.regions["east"]), **site.origins[name]}


def code_of(response):
    return (response or {"error": {"err_code": -1}}).get("error", {}).get("err_code", 0)


def declare_consumers(site, region, consumers):
    """As a pod that starts there does, even on a mirror."""
    for stream, name in consumers:
        config = {"durable_name": name, "ack_policy": "explicit"}
        site.ask(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config}, region)


@contextlib.contextmanager
def writing_orders(site, region):
    """Meanwhile, a client publishes the orders from FIRST_ORDER on. Yields the list of those that were acknowledged."""
    acknowledged, is_over = [], threading.Event()

    def write():
        with contextlib.suppress(OSError), contextlib.closing(site.client(ACCOUNT, region)) as client:
            for number in itertools.count(FIRST_ORDER):
                if code_of(client.request("orders.x", number)) == 0:
                    acknowledged.append(number)
                if is_over.wait(.1):
                    return

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    retry("an order in " + region, lambda: acknowledged)
    yield acknowledged
    is_over.set()
    writer.join()


def open_site(farshore):
    """setup creates the mirrors that are safe. Each consumer has acknowledged the first of three messages."""
    site = add_front_steps(Domains(farshore, origins=STREAMS, consumers=CONSUMERS, suffix=None))
    site.suffix = ""
    if server_version() < (2, 15):  # where setup mirrors no work queue
        site.add_mirror("west", "MAIL", "MAIL", STREAMS["MAIL"])
    if server_version() >= (2, 14):
        said = site.farshore("setup", "--mirrors", "--yes").stdout
        check("setup skips the interest stream of a lone server", "unclustered" in said and "NEWS" not in site.names(), said)
        site.add_mirror("west", "NEWS", "NEWS", {**STREAMS["NEWS"], "retention": "limits"})
    retry("the mirrors", lambda: site.farshore("setup", "--mirrors", "--yes").returncode == 0)
    for subject in SUBJECTS.values():
        site.publish(subject, [1, 2, 3], "east")
    site.wait_until_mirrored()
    for stream, name in CONSUMERS:
        take(site, stream, name, 1, "east")
    site.wait_until_saved()
    return site


def check_creates(site, region):
    codes = {name: code_of(site.request("$JS.API.STREAM.CREATE." + name, declared(site, name), region)) for name in site.origins}
    check(f"a plain create of each stream succeeds in {region}", not any(codes.values()),
          {name: config_of(site, name, region) for name, code in codes.items() if code})


def check_next(site, region, number):
    delivered = {stream: take(site, stream, name, 1, region) for stream, name in CONSUMERS}
    check(f"each consumer continues with message {number} in {region}", all(got == [number] for got in delivered.values()), delivered)


def create(farshore):
    """No update repairs a config here, so each run must leave what a plain create accepts."""
    with open_site(farshore) as site:
        if server_version() >= (2, 14):
            row = next(row for row in site.json("check")["checks"] if row["id"] == "retention")
            check("check warns of the interest stream's mirror",
                  "can lose messages: NEWS" in str(row) and "run a cluster" in row["remedy"], row)
        update = site.request("$JS.API.STREAM.UPDATE.NEWS", declared(site, "NEWS"))
        check("an update does not promote a mirror", code_of(update) == OVERLAP, update)
        check("the reserved subject stores nothing", "error" in site.request("mail"))
        declare_consumers(site, "west", CONSUMERS)
        site.lose("east")
        site.finish("failover", waive=["G23:*", "G60"], retry_on=AFTER_LOSS)
        check_creates(site, "west")
        check_next(site, "west", 2)
        bring_back_east(site)
        site.finish("failback", waive=MOVE_WAIVERS, retry_on=AFTER_RESTART)
        check_creates(site, "east")
        check_roles(site, "east")
        declare_consumers(site, "west", [*CONSUMERS, ("ORDERS", "local")])
        site.finish("switchover", waive=MOVE_WAIVERS)
        check_creates(site, "west")
        check_next(site, "west", 3)
        check_roles(site, "west")
        site.finish("switchover", waive=MOVE_WAIVERS)
        check_creates(site, "east")
        consumers = [site.ask("CONSUMER.NAMES.ORDERS", region=region)["consumers"] for region in ("east", "west")]
        check("the mirror's own consumer has stayed with it", "local" not in consumers[0] and "local" in consumers[1], consumers)


def unreserved(farshore):
    """Nothing is reserved, so a pod promotes each mirror once east is dead. The servers then empty the interest stream."""
    with open_site(farshore) as site:
        site.stall_link()
        for subject in SUBJECTS.values():
            site.publish(subject, [4], "east")
        site.lose("east")
        site.plan_once_dead()  # while the stalled link stays open, only the mirrors confirm the outage
        for name in site.origins:
            set_subjects(site, name, "west")
        site.publish("orders.x", [5])
        retry("the observer to see the promotions", lambda: len(site.json("plan", "failover").get("streams", ())) == len(STREAMS))
        site.finish("failover", waive=["G23:*", "G25", "G60"], retry_on=AFTER_LOSS)  # G25: NEWS lacks two messages until the reconcile
        site.heal_link()
        delivered = [take(site, "ORDERS", "worker", 3, "west"), take(site, "MAIL", "sender", 2, "west")]
        check("the consumers continue at their positions", delivered == [[2, 3, 5], [2, 3]], delivered)
        bring_back_east(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        stop_watchdogs(site)
        set_subjects(site, "MAIL", "east")  # which replaces its metadata
        site.publish("mail", [6], "east")
        set_subjects(site, "ORDERS", "east")
        with writing_orders(site, "east") as acknowledged:
            site.finish("failback", waive=MOVE_WAIVERS, retry_on=AFTER_RESTART)
        check_roles(site, "east")
        orders = [int(text) for text in site.payloads("ORDERS", "east")]
        check("no order that the unfenced old stream took is lost or stored twice",
              set(acknowledged) <= set(orders) and not repeats(orders), (acknowledged, orders))
        stored = {name: [text for text in site.payloads(name, "east") if int(text) < FIRST_ORDER] for name in SUBJECTS}
        check("nothing is lost or stored twice", stored == {"ORDERS": list("12354"), "MAIL": list("46"), "NEWS": list("234")}, stored)


if __name__ == "__main__":
    chosen = parts.select([create, unreserved])
    require_domains()
    for part in chosen:
        part(sys.argv[1])
