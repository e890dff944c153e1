"""A standby that lacks one of its three servers takes over, and its streams get their replicas when that server returns.

In the part `observed`, a stream with one replica has also died with its server, long before the rest of its region.
In `unseen`, no process has ever seen the missing server.

usage: short_standby.py FARSHORE
"""
import os
import sys
import time

import guards
import parts
from checks import ApiError, check, retry
from deployment import ORIGINS, Deployment
from servers import server_version

SIZES = {"east": 3, "west": 3, "arbiter": 3}  # five of nine keep the meta group's quorum
REPLICATED = {name: ORIGINS[name] for name in ("ORDERS", "JOBS", "KV_PREFS")}
SINGLE = {"AUDIT": {"subjects": ["audit.>"], "num_replicas": 1}}
MISSING = "west-n3"
OUTDATED_S = 50  # after which an unreported config counts as older than the outage


def has_all_replicas(site, name):
    info = site.info(name)
    peers = info["cluster"].get("replicas", ())
    if len(peers) != 2 or not all(peer["current"] for peer in peers) or "desired" in info["cluster"]:
        raise ApiError(f"{name}: {info['cluster']}")
    return True


def take_over(site, apps, waive=()):
    site.lose("east")
    plan = site.plan("failover", retry_on=guards.AFTER_LOSS)
    check("the plan warns of the missing server", "lack a replica" in guards.warnings(plan).get("G22", ""), guards.warnings(plan))
    began = time.monotonic()
    site.finish("failover", waive=["G22", "G23:JOBS", *waive], retry_on=guards.AFTER_LOSS)
    print(f"the plan and the run took {time.monotonic() - began:.0f} s", flush=True)
    apps.wait_until_working()
    for name in REPLICATED:
        info = site.info(name)
        check(f"{name} is in west with its three replicas", (info["cluster"]["name"], info["config"]["num_replicas"]) == ("west", 3), info)


def return_missing_server(site, apps):
    site.launch(MISSING)
    for name in REPLICATED:
        retry(f"the replicas of {name}", lambda name=name: has_all_replicas(site, name))
    site.stop("west-n2")
    apps.wait_until_working()
    check("the returned server gives the streams a quorum", site.publish("orders.last", ["x"]))


def begin(site):
    site.move_meta_leader("arbiter")
    apps = site.start_apps("a")
    apps.wait_until_working()
    site.stop(MISSING)
    return apps


def observed(program):
    with Deployment(program, sizes=SIZES, origins={**REPLICATED, **SINGLE}) as site:
        site.publish("audit.a", range(5), "east")
        site.wait_until_saved()
        apps = begin(site)
        lost = site.info("AUDIT")["cluster"]["leader"]
        site.stop(lost)
        site.regions["east"].remove(lost)
        time.sleep(OUTDATED_S)
        apps.wait_until_working()
        take_over(site, apps, waive=["G33:*"])  # that server may have had tail mirrors too
        check("the stream that died first has moved too", site.region_of("AUDIT") == "west" and len(site.payloads("AUDIT")) == 5)
        return_missing_server(site, apps)


def unseen(program):
    with Deployment(program, sizes=SIZES, origins=REPLICATED) as site:
        site.observer.kill()
        site.observer.wait()
        site.ask("STREAM.PURGE.KV_FARSHORE_STATE", {"filter": "$KV.FARSHORE_STATE.servers"})
        apps = begin(site)
        site.start_observer()
        apps.wait_until_working()
        site.wait_until_saved()
        take_over(site, apps)
        return_missing_server(site, apps)


if __name__ == "__main__":
    if server_version() < (2, 15):
        print("a replica on a server that is down needs nats-server 2.15: skipped")
        sys.exit(77)
    for part in parts.select((observed, unseen)):
        part(os.path.abspath(sys.argv[1]))
