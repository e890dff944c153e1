#!/usr/bin/env python3
"""TWO WRITERS follows an application's update within seconds, and names the loser. The streams are changed by hand.

Usage: writers.py FARSHORE
"""
import json
import sys
import time

import parts
from leaf_deployment import ORIGINS, Domains, check, require_domains
from operator_mode import retry

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def update(site, region, **changes):
    """As an application's CreateOrUpdateStream does where the subjects are not reserved."""
    site.drop_reservations(region)
    site.ask("STREAM.UPDATE.ORDERS", {"name": "ORDERS", "num_replicas": len(site.regions[region]), **ORDERS["ORDERS"], **changes}, region)


def fence(site, region):
    update(site, region, subjects=["_FENCED.ORDERS.>"])


def read_writers(status):
    return [(alarm["cause"], alarm["loser"]) for alarm in status["stream_alarms"] if alarm["kind"] == "TWO WRITERS"]


def wait_for_status(site, what, is_it):
    status = retry(what, lambda: is_it(latest := site.json("status")) and latest, 60)
    check(what, True)
    return status


def expect_writers(site, cause, loser, command):
    status = wait_for_status(site, f"the loser is {loser}: {cause}", lambda status: read_writers(status) == [(cause, loser)])
    check("status is critical, and names the fence", status["returncode"] == 2 and command in status["next"]["command"], status["next"])


def begin(site):
    site.publish("orders.new", range(20), "east")
    site.wait_until_mirrored()
    status = wait_for_status(site, "by day there is nothing to do", lambda status: status["next"]["step"] == "nothing")
    check("the topology allows a failover", "cannot" not in json.dumps(status["topology"]) and status["returncode"] == 0, status)


def accident(site):
    begin(site)
    update(site, "west")
    status = site.json("status")
    check("the very next status is critical", status["returncode"] == 2 and read_writers(status), status)
    expect_writers(site, "accidental-promotion", "west", "plan fence --from west --streams ")
    fence(site, "west")
    status = wait_for_status(site, "the fence ends the alarm", lambda status: status["next"]["step"] == "reconcile")
    check("demote is next", not read_writers(status) and "plan demote --from west" in status["next"]["command"], status["next"])


def outage(site):
    begin(site)
    site.wait_until_observed()
    site.lose("east")
    status = wait_for_status(site, "a failover is next", lambda status: status["next"]["step"] == "promote")
    check("the loss is known from the observer", "unknown" not in status["next"]["cost"], status["next"])
    # The record as earlier releases stored it.
    record = {"from": "east", "origin": "ORDERS", "seq": 20, "at": time.time_ns()}
    update(site, "west", metadata={"farshore.promoted": json.dumps(record)})
    plan = site.json("plan", "return")
    check("plan return knows the stream", (plan["moment"], plan["way"], len(plan["streams"])) == ("READY", "watchdog", 1), plan)
    site.bring_back("east")
    expect_writers(site, "not-fenced", "east", "plan fence")
    fence(site, "east")
    wait_for_status(site, "the way home is next", lambda status: "plan failback" in (status["next"]["command"] or ""))
    check("plan return is finished", site.json("plan", "return")["moment"] == "SHOWN")


if __name__ == "__main__":
    plays = {"accident": (accident, 1), "outage": (outage, 1), "accident-clustered": (accident, 3), "outage-clustered": (outage, 3)}
    names = parts.select(list(plays))
    require_domains()
    for name in names:
        play, servers = plays[name]
        with Domains(sys.argv[1], servers=servers, origins=ORDERS) as deployment:
            play(deployment)
