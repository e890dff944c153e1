#!/usr/bin/env python3
"""Across JetStream domains, `setup` and copies.auto_mirror protect the origins of both regions, also after a failover.

Usage: follow.py FARSHORE
"""
import sys

import guards
import parts
from checks import check, retry
from leaf_deployment import ACCOUNT, ORIGINS, PAIRS, Domains, other_of, require_domains

FARSHORE = sys.argv[1]
ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def names_in(site, region):
    return set(site.ask("STREAM.NAMES", region=region)["streams"] or ())


def add(site, name, region):
    site.add_stream(ACCOUNT, region, name, subjects=[name.lower() + ".>"])
    site.publish(name.lower() + ".a", [1, 2], region)


def check_protected(site, name, region):
    other = other_of(region)
    retry(f"the messages of {name} in {other}", lambda: name in names_in(site, other) and site.payloads(name, other) == ["1", "2"])
    retry(f"the reservation of {name}",
          lambda: any(subject.startswith(name.lower() + ".") for subject in site.info(PAIRS, other)["config"]["subjects"]))
    check(f"{name} has a mirror in {other}", "mirror" in site.info(name, other)["config"])


def both_regions():
    with Domains(FARSHORE, origins=ORDERS, settings={"copies": {"auto_mirror": [f"{ACCOUNT}/T_*"]}}) as site:
        for name, region in (("T_EAST", "east"), ("T_WEST", "west")):
            add(site, name, region)
            check_protected(site, name, region)
        retry("the observer's test of the link, for T_EAST too",
              lambda: [row["state"] for row in site.json("plan", "failover")["guards"] if row["id"] == "G60"] == ["GO"])
        add(site, "LOCAL", "west")
        retry("setup", lambda: site.farshore("setup", "--mirrors", "--yes").returncode == 0)
        check_protected(site, "LOCAL", "west")
        site.ask("STREAM.DELETE.T_EAST", region="east")
        retry("the end of the deleted stream's mirror, which has its name", lambda: "T_EAST" not in names_in(site, "west"))
        reserved = {subject.partition(".")[0] for subject in site.info(PAIRS, "west")["config"]["subjects"]}
        check("only its subject is released", "t_east" not in reserved and "orders" in reserved, reserved)
        add(site, "T_EAST", "west")
        check_protected(site, "T_EAST", "west")


def after_a_failover():
    with Domains(FARSHORE, origins=ORDERS) as site:
        site.publish("orders.a", [1], "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.kill("east")
        site.finish("failover", waive=["G60"], retry_on=guards.AFTER_LOSS)
        add(site, "TENANT", "west")
        done = site.farshore("setup", "--mirrors", "--yes")
        check("setup names what is unprotected", done.returncode == 3 and "TENANT (east): the stream is unprotected" in done.stdout,
              done.stdout)
        site.bring_back("east")
        retry("the old origin's fence", lambda: site.info("ORDERS", "east")["config"]["subjects"][0].startswith("_FENCED"))
        done = site.farshore("setup", "--mirrors", "--yes")
        check("the promoted stream is left to the failback", done.returncode == 0 and "it is the promoted mirror of ORDERS" in done.stdout,
              done.stdout)
        check_protected(site, "TENANT", "west")
        site.finish("failback", waive=["G63"], retry_on=guards.AFTER_RESTART)
        check("the failback works beside the new pair", "mirror" in site.info("ORDERS", "west")["config"])


if __name__ == "__main__":
    chosen = parts.select([both_regions, after_a_failover])
    require_domains()
    for test in chosen:
        test()
