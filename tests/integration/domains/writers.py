#!/usr/bin/env python3
"""TWO WRITERS follows an application's update, and names the loser; `fence`, `unfence` and `demote` then leave one writer.

Usage: writers.py FARSHORE
"""
import json
import sys
import time

import parts
from checks import check, retry
from failback import check_roles
from failover import ORDERS, config_of, is_fenced, set_subjects, stops_of, take
from leaf_deployment import Domains, require_domains

WEST, EAST = (("--from", region, "--streams", "ORDERS") for region in ("west", "east"))


def fence_by_hand(site, region):
    site.ask("STREAM.UPDATE.ORDERS", {**config_of(site, "ORDERS", region), "subjects": ["_FENCED.ORDERS.>"]}, region)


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
    site.publish("orders.x", [1, 2], "east")
    take(site, "ORDERS", "worker", 1, "east")
    site.wait_until_mirrored()
    site.wait_until_saved()
    status = wait_for_status(site, "by day there is nothing to do", lambda status: status["next"]["step"] == "nothing")
    check("the topology allows a failover", "cannot" not in json.dumps(status["topology"]) and status["returncode"] == 0, status)


def accident(site):
    """An application promotes the mirror, and both regions take writes."""
    begin(site)
    check("the only writer is not fenced", "G61" in stops_of(site, "fence", *EAST))
    set_subjects(site, "ORDERS", "west")
    status = site.json("status")
    check("the very next status is critical", status["returncode"] == 2 and read_writers(status), status)
    site.publish("orders.x", [3, 4], "east")
    site.publish("orders.x", [5, 6, 7], "west")
    expect_writers(site, "accidental-promotion", "west", "plan fence --from west --streams ")
    check("a stream that accepts writes is not demoted", (plan := site.json("plan", "demote", *WEST))["returncode"] == 2, plan)
    site.finish("fence", *WEST)
    check("only the loser is fenced", is_fenced(site, "ORDERS", "west") and not is_fenced(site, "ORDERS"))
    status = wait_for_status(site, "the fence ends the alarm", lambda status: status["next"]["step"] == "reconcile")
    check("demote is next", not read_writers(status) and "plan demote --from west" in status["next"]["command"], status["next"])
    check("the remaining writer is not fenced, and gets no rival",
          "G61" in stops_of(site, "fence", *EAST) & stops_of(site, "unfence", *WEST))
    site.finish("demote", *WEST)
    check_roles(site, "east")
    stored = [site.payloads("ORDERS", region) for region in ("east", "west")]
    check("both regions have each message once", stored == [list("1234567")] * 2, stored)
    check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [2])
    check_unfence(site)


def check_unfence(site):
    """After a second accident, the operator lets west win."""
    set_subjects(site, "ORDERS", "west")
    site.finish("fence", *WEST)
    set_subjects(site, "ORDERS", "west")
    check("the watchdog restores the loser's fence", retry("the fence", lambda: is_fenced(site, "ORDERS", "west")))
    fence_by_hand(site, "east")
    site.finish("unfence", *WEST)
    time.sleep(2)  # a watchdog would fence it again by then
    check("once the other side is fenced, it is unfenced for good", config_of(site, "ORDERS")["subjects"] == ORDERS["ORDERS"]["subjects"])


def outage(site):
    """The mirror is promoted by hand, and no watchdog fences the returned origin."""
    begin(site)
    site.lose("east")
    status = wait_for_status(site, "a failover is next", lambda status: status["next"]["step"] == "promote")
    check("the loss is known from the observer", "unknown" not in status["next"]["cost"], status["next"])
    # The record as earlier releases stored it.
    record = {"from": "east", "origin": "ORDERS", "seq": 2, "at": time.time_ns()}
    set_subjects(site, "ORDERS", "west", metadata={"farshore.promoted": json.dumps(record)})
    plan = site.json("plan", "return")
    check("plan return knows the stream", (plan["moment"], plan["way"], len(plan["streams"])) == ("READY", "watchdog", 1), plan)
    site.bring_back("east")
    expect_writers(site, "not-fenced", "east", "plan fence")
    fence_by_hand(site, "east")
    wait_for_status(site, "the way home is next", lambda status: "plan failback" in (status["next"]["command"] or ""))
    check("plan return is finished", site.json("plan", "return")["moment"] == "SHOWN")


if __name__ == "__main__":
    chosen = parts.select([(accident, 1), (outage, 3)], lambda play, _servers: (play,))
    require_domains()
    for play, servers in chosen:
        with Domains(sys.argv[1], servers=servers, origins=ORDERS) as deployment:
            play(deployment)
