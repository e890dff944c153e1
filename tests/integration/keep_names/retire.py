#!/usr/bin/env python3
"""`retire` gives up a dead primary, and a region with empty disks takes its place.

usage: retire.py FARSHORE
"""
import glob
import json
import os
import shutil
import signal
import sys
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from operator_mode import write_private
from servers import free_ports

PAIRS = {name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS")}
BEFORE = [f"before-{number}" for number in range(5)]


def meta_size(site):
    return site.monitor(site.wait_for_meta_leader(), "jsz")["meta_cluster"]["cluster_size"]


def other_machine(site):
    """The environment of a process that has no journal and no recording."""
    return {key: os.path.join(site.dir, "other", key) for key in ("XDG_STATE_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME")}


def verdicts(site, env=None):
    status = site.json("status", env=env)
    return {region["name"]: region["verdict"] for region in status["regions"]}, status


def fail_over(site):
    """Each origin is placed by a tag that only the servers of this east have."""
    for name in site.origins:
        config = {**site.info(name)["config"], "placement": {"cluster": "east", "tags": ["region:east"]}}
        site.ask("STREAM.UPDATE." + name, config)
    site.add_stream(ACCOUNT, "east", "SCRATCH", subjects=["scratch.>"], num_replicas=1)
    site.publish("scratch.a", ["only in east"], "east")
    site.publish("orders.new", BEFORE, "east")
    site.wait_until_mirrored()
    site.wait_until_saved("region:east", "SCRATCH")
    plan = site.json("plan", "retire")
    check("a living region cannot be retired", plan["returncode"] == 2 and "G1" in stops(plan), plan)
    site.lose("east")
    plan = retry("the verdict DOWN", lambda: "G1" not in stops(plan := site.json("plan", "retire")) and plan)
    check("nor one that was not failed over", plan["returncode"] == 2 and "G50" in stops(plan), plan)
    site.finish("failover", "--waive", "G4", waive=["G33:*"], retry_on=AFTER_LOSS)


def stops(plan):
    return {guard["id"] for guard in plan.get("guards", ()) if guard["state"] == "STOP"}


def kill_run(site, plan, is_due):
    """Returns the id of a run that was killed as soon as is_due()."""
    run = site.spawn(*site.run_words("retire", plan, waive=["G52"]))
    while run.poll() is None and not is_due():
        time.sleep(0.01)
    run.kill()
    check("the run is killed before its end", run.wait() == -signal.SIGKILL)
    (journal,) = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*-retire-*.jsonl"))
    return os.path.basename(journal).removesuffix(".jsonl")


def resume_after_kill(site, plan):
    run = kill_run(site, plan, lambda: "SCRATCH" not in site.names())
    retry("the resumed run", lambda: site.json("run", "--resume", run, "--reason", "a test").get("result") == "DONE")


def retire(site, names, run=lambda site, _plan: site.finish("retire", waive=["G52"], retry_on=AFTER_LOSS)):
    plan = site.plan("retire", retry_on=AFTER_LOSS)
    check("the phrase accepts the loss, and waives the stream without a mirror",
          plan["confirm"] == f"retire east {len(site.origins)} accept-data-loss waive G52", plan["confirm"])
    check("the plan names that stream", any("SCRATCH" in guard["text"] for guard in plan["guards"] if guard["id"] == "G52"), plan["guards"])
    run(site, plan)
    check("the dead peers are removed", meta_size(site) == len(site.regions["west"]) + 1)
    left = {name for name in site.names() if not name.startswith(("KV_FARSHORE", "FARSHORE_JOURNAL"))}
    check("nothing of east is assigned", left == names, left)
    retry("the end of the fence watchdog", lambda: not site.keepers())
    found, status = verdicts(site, other_machine(site))
    check("another machine shows east as retired", found == {"east": "RETIRED", "west": "OK", "arbiter": "OK"}, found)
    check("which is a warning about unprotected streams, and no outage",
          status["returncode"] == 1 and "UNPROTECTED" in json.dumps(status) and "demote" in status["next"]["text"], status)
    again = site.json("plan", "retire")
    check("a second retire has nothing to do", "already retired" in (again.get("lack") or ""), again)
    site.add_stream(ACCOUNT, "west", "SCRATCH2", subjects=["scratch.>"])


def build(site, region, prefix):
    """Start a region with empty disks and without east's tag. Only a new region gets new ports."""
    old = site.regions.pop("east")
    site.regions[region] = [f"{prefix}{number + 1}" for number in range(len(old))]
    for was, name in zip(old, site.regions[region], strict=True):
        shutil.rmtree(os.path.join(site.dir, was))
        ports = site.ports.pop(was)
        site.ports[name] = ports if region == "east" else dict(zip(ports, free_ports(len(ports)), strict=True))
    for name in site.regions[region]:
        site.launch(name, site.server_config(region, name).replace('"region:east"', '"rebuilt"'))
    site.wait_for_meta_leader()


def await_compaction(site):
    """Until the meta leader's log no longer has the removals. A new server that reads its own name there disables JetStream."""
    def read_log():
        (groups,) = site.monitor(site.wait_for_meta_leader(), "raftz").values()
        return groups["_meta_"]["wal"]
    last = read_log()["last_seq"]
    retry("the meta leader's snapshot", lambda: read_log()["first_seq"] > last)


def replace_in_config(site, region, role, west_role):
    with open(site.config, encoding="utf-8") as file:
        config = json.load(file)
    config["regions"][0] = {"name": region, "role": role, "nats": {"urls": site.urls(region)}}
    config["regions"][1]["role"] = west_role
    os.unlink(site.config)
    write_private(site.config, json.dumps(config))
    site.observer.send_signal(signal.SIGTERM)


def await_peers(site):
    """Well within the five minutes for which a meta leader ignores a removed server."""
    retry("the new peers", lambda: meta_size(site) == len(site.ports), 90)


def check_protected(site, writer, mirror, primary, standby):
    check(f"{writer} is in {primary}, and {mirror} in {standby}", (site.region_of(writer), site.region_of(mirror)) == (primary, standby))
    last = site.publish("orders.new", ["after"])["seq"]
    retry("the mirror's copy", lambda: site.info(mirror)["state"]["last_seq"] == last)
    check("no message is missing", list(map(json.loads, site.payloads(mirror))) == [*BEFORE, "after"], site.payloads(mirror))
    check("the mark is gone", "farshore.home" not in site.info(mirror)["config"].get("metadata", {}))
    retry("a healthy verdict", lambda: all(verdicts(site)[0][region] == "OK" for region in (primary, standby)))


def kept_names(site):
    return {*site.origins, *(name + "_MIRROR" for name in site.origins)}


def same_names(farshore):
    """A meta leader that started after the removal accepts the old names."""
    with Deployment(farshore, servers=2, origins=PAIRS) as site:
        fail_over(site)
        retire(site, kept_names(site))
        await_compaction(site)
        build(site, "east", "east-n")
        time.sleep(5)
        if meta_size(site) < len(site.ports):  # before 2.15, a server can slip in while it catches up
            plan = site.plan("demote", retry_on=AFTER_RESTART)
            check("the plan says which servers the meta leader still ignores", "G53" in plan["confirm"], plan)
            site.stop("arbiter-n1", signal.SIGTERM)
            site.launch("arbiter-n1")
            if site.wait_for_meta_leader() != "arbiter-n1":
                site.finish("leader", "--to", "arbiter", retry_on=AFTER_RESTART)
        await_peers(site)
        site.finish("failback", retry_on=AFTER_RESTART)
        check_protected(site, "ORDERS", "ORDERS_MIRROR", "east", "west")


def new_region(farshore):
    with Deployment(farshore, servers=2, origins=PAIRS) as site:
        fail_over(site)
        retire(site, kept_names(site))
        build(site, "north", "north-n")
        replace_in_config(site, "north", "standby", "primary")
        await_peers(site)
        site.finish("demote", waive=["G13"], retry_on=AFTER_RESTART)
        check_protected(site, "ORDERS", "ORDERS_MIRROR", "west", "north")
        site.finish("switchover", waive=["G13"], retry_on=AFTER_RESTART)
        check("the new region can take the writes", site.region_of("ORDERS") == "north")


def renamed(farshore):
    """After a failover that did not keep names, the origin's name becomes a mirror, as after any demote."""
    with Deployment(farshore, servers=2, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False, keeps_names=False) as site:
        fail_over(site)
        check("the failover left a watchdog", site.keepers())
        retire(site, kept_names(site), resume_after_kill)
        build(site, "east", "east-new")
        await_peers(site)
        site.finish("demote", waive=["G13"], retry_on=AFTER_RESTART)
        check_protected(site, "ORDERS_MIRROR", "ORDERS", "west", "east")
        site.finish("switchover", waive=["G13"], retry_on=AFTER_RESTART)
        check("a switchover gives the writes back to the old name",
              site.publish("orders.new", ["home"])["stream"] == "ORDERS" and site.region_of("ORDERS") == "east")


def unobserved(farshore):
    """The failover's journal is enough to retire the region without an observer, and a new region gets the writes."""
    with Deployment(farshore, servers=2, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False, keeps_names=False) as site:
        fail_over(site)
        site.observer.kill()
        site.finish("retire", waive=["G52"], retry_on=AFTER_LOSS)  # while the observer still counts as alive
        retry("the end of the watchdog", lambda: not site.keepers())
        build(site, "north", "north-n")
        replace_in_config(site, "north", "primary", "standby")
        await_peers(site)
        site.finish("failback", retry_on=AFTER_RESTART)
        check_protected(site, "ORDERS_MIRROR", "ORDERS", "north", "west")


if __name__ == "__main__":
    for play in parts.select([same_names, new_region, renamed, unobserved]):
        play(sys.argv[1])
