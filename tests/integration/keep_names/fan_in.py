#!/usr/bin/env python3
"""Streams with sources, and other copies of an origin, through a failover that keeps names, the return and the failback.

Every payload is unique, so each stream must hold exactly the acknowledged messages of its sources, once.

Usage: fan_in.py FARSHORE
"""
import collections
import json
import sys
import time

from checks import ApiError, check, retry
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from servers import TERM, server_version

ORIGINS = {name: {"subjects": [name.lower() + ".>"]} for name in ("ORDERS", "BILLS", "LOGS")}
# Their mirrors are created by `setup --mirrors`.
FAN_INS = {
    "ALL": {"sources": [{"name": "ORDERS"}, {"name": "BILLS", "filter_subject": "bills.paid"}, {"name": "LOCAL"}]},
    "MIXED": {"subjects": ["mixed.>"], "sources": [{"name": "ORDERS", "subject_transforms": [{"src": "orders.>", "dest": "copy.>"}]}]},
    "TOP": {"sources": [{"name": "ALL"}]},
}
CHOICE = ("--mirror", "ORDERS_MIRROR")  # although ORDERS_SECOND has more
CUT_OFF = "west-n3"
ALL = ("orders.", "bills.paid", "local.")
HOLDS = {"ORDERS": ("orders.",), "BILLS": ("bills.",), "LOGS": ("logs.",), "ALL": ALL, "TOP": ALL, "MIXED": ("orders.", "mixed."),
         "WEST_COPY": ("orders.", "bills.paid"), "ORDERS_SECOND": ("orders.",)}
if server_version() >= (2, 15):  # an older server does not notice that the failover recreates the mirror
    HOLDS["OF_MIRROR"] = ALL


class Ledger:
    def __init__(self, site):
        self.site, self.acknowledged = site, []

    def publish(self, subjects, region, count=3):
        for _ in range(count):
            for subject in subjects:
                payload = f"{subject}-{len(self.acknowledged)}"
                self.site.publish(subject, [payload], region)
                self.acknowledged.append(payload)

    def publish_everywhere(self, region):
        self.publish(("orders.new", "bills.paid", "bills.open", "logs.line", "mixed.own", "local.note"), region)

    def audit(self, when, absent=(), holds=None, seconds=60):
        def compare(name, prefixes):
            wanted = collections.Counter(text for text in self.acknowledged if text.startswith(prefixes) and text not in absent)
            found = collections.Counter(json.loads(text) for text in self.site.payloads(name))
            if found != wanted:
                raise ApiError(f"{name} lacks {list(wanted - found)}, and has too many of {list(found - wanted)}")
            return True

        for name, prefixes in (holds or HOLDS).items():
            retry(f"{name} {when}", lambda name=name, prefixes=prefixes: compare(name, prefixes), seconds)
        check(f"no stream has a gap or a duplicate {when}", True)


def config_of(site, name):
    """From 2.15 on, a source that was recreated needs its start in the config."""
    config = {**site.info(name)["config"], "placement": None, "metadata": None}
    for source in config["sources"] if server_version() >= (2, 15) else ():
        source.pop("opt_start_seq", None)
    return config


def build(site, has_dead_copy):
    site.add_stream(ACCOUNT, "west", "LOCAL", subjects=["local.>"])
    for name, config in FAN_INS.items():
        site.add_stream(ACCOUNT, "east", name, **config)
    site.add_consumer("ALL", "reader")  # as ORDERS has one; the failover then creates the stream by a restore
    done = site.farshore("setup", "--mirrors", "--tail-mirrors", "--yes")
    check("setup mirrors the streams with sources", {name + "_MIRROR" for name in FAN_INS} <= set(site.names()), done.stdout + done.stderr)
    site.add_stream(ACCOUNT, "west", "WEST_COPY", sources=[{"name": "ORDERS"}, {"name": "BILLS", "filter_subject": "bills.paid"}])
    site.add_stream(ACCOUNT, "west", "ORDERS_SECOND", mirror={"name": "ORDERS"})
    if "OF_MIRROR" in HOLDS:
        site.add_stream(ACCOUNT, "west", "OF_MIRROR", sources=[{"name": "TOP_MIRROR"}])
    if has_dead_copy:
        site.add_stream(ACCOUNT, "east", "EAST_COPY", sources=[{"name": "LOGS"}])


def isolate_mirrors(site):
    """Leaves each origin's mirror with one replica on CUT_OFF, so that the other copies can go on without that server."""
    def is_led_there(name):
        if site.info(name)["cluster"].get("leader") == CUT_OFF:
            return True
        site.request("$JS.API.STREAM.LEADER.STEPDOWN." + name)
        time.sleep(1)
        return False

    for name in (origin + "_MIRROR" for origin in ORIGINS):
        retry(f"the leader of {name}", lambda name=name: is_led_there(name))
        site.ask("STREAM.UPDATE." + name, {**site.info(name)["config"], "num_replicas": 1})


def ledger(farshore):
    with Deployment(farshore, servers=3, origins=ORIGINS) as site:
        has_dead_copy = server_version() < (2, 15)
        build(site, has_dead_copy)
        isolate_mirrors(site)
        book = Ledger(site)
        book.publish_everywhere("east")
        book.audit("before the failover")
        site.wait_until_mirrored()
        configs = {name: config_of(site, name) for name in (*FAN_INS, "WEST_COPY")}
        text = site.farshore("check", "--verbose").stdout
        check("check expects every stream to keep its name", "GO names:" in text and "G36" not in text, text)

        site.stop(CUT_OFF, TERM)
        site.wait_for_meta_leader()
        before = len(book.acknowledged)
        book.publish(("orders.new", "bills.open", "bills.paid", "logs.line"), "east")
        book.audit("without the origins' mirrors", holds={**HOLDS, **{name + "_MIRROR": HOLDS[name] for name in FAN_INS}})
        site.wait_until_saved("reader")
        site.kill("east")
        site.launch(CUT_OFF)
        site.wait_for_meta_leader()
        check("the fan-in's mirror is ahead of its source's", len(retry("the mirror", lambda: site.payloads("ORDERS_MIRROR"))) == 3)

        plan = site.plan("failover", *CHOICE, retry_on=AFTER_LOSS + AFTER_RESTART)
        check("no waiver is about names or copies", "G35" not in plan["confirm"] and "G36" not in plan["confirm"], plan["confirm"])
        result = site.finish("failover", *CHOICE, waive=["G4"], retry_on=AFTER_LOSS + AFTER_RESTART)
        steps = {line.get("step"): line for line in result["lines"]}
        fills = [steps["fill.ORDERS"], steps["fill.BILLS"]]
        check("fill has read every copy without waiting", all(
            fill["text"].startswith("messages added: 3; sequences left unused: ") and fill["ms"] < 5000 for fill in fills), fills)
        check("the second mirror is nudged", "nudge.ORDERS.ORDERS_SECOND" in steps, list(steps))
        book.publish_everywhere("west")
        stranded = [text for text in book.acknowledged[before:before + 12] if text.startswith(("bills.open", "logs."))]
        book.audit("after the failover", stranded, seconds=15)
        check("each stream has its config", all(config_of(site, name) == configs[name] for name in configs),
              [(config_of(site, name), configs[name]) for name in configs])

        site.start("east")
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        if has_dead_copy:
            book.audit("in the copy that has returned", holds={"EAST_COPY": ("logs.",)})
        site.finish("reconcile", retry_on=AFTER_RESTART)
        book.audit("after reconcile")
        site.finish("failback", retry_on=AFTER_RESTART)
        check("the streams are home", all(site.region_of(name) == "east" for name in FAN_INS))
        book.publish_everywhere("east")
        book.audit("after the failback")


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    ledger(sys.argv[1])


if __name__ == "__main__":
    main()
