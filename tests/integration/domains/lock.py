#!/usr/bin/env python3
"""Each JetStream domain has its own lock, journal copy and observer state, and either region is enough.

Usage: lock.py FARSHORE STOP_AT
"""
import base64
import contextlib
import copy
import json
import os
import pathlib
import sys
import threading

import parts
from checks import check, retry
from failover import state_folder, stop_watchdogs
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import ACCOUNT, ORIGINS, Domains, other_of, require_domains
from operator_mode import write_private
from relay import Relay

REGIONS = ("east", "west")
ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def read_key(site, region, bucket, key):
    reply = site.request(f"$JS.API.STREAM.MSG.GET.KV_FARSHORE_{bucket}", {"last_by_subj": f"$KV.FARSHORE_{bucket}.{key}"}, region)
    return base64.b64decode(reply.get("message", {}).get("data", "")).decode()


def read_lock(site, region):
    return json.loads(read_key(site, region, "LOCK", "lock") or "{}")


def wait_for_state(site, region, text):
    return retry(f"{text} in the bucket of {region}", lambda: text in read_key(site, region, "STATE", "streams"), 40)


def finding(plan):
    return next(guard for guard in plan["guards"] if guard["id"] == "G65")


@contextlib.contextmanager
def configured(site, settings):
    usual = site.config
    site.config = write_private(os.path.join(site.dir, "other.yaml"), json.dumps(settings))
    try:
        yield
    finally:
        site.config = usual


@contextlib.contextmanager
def only_reaching(site, region):
    """Within it, farshore's connections to the other region hang, as on one side of a partition."""
    far, settings = other_of(region), copy.deepcopy(site.settings)
    relay = Relay(lambda: site.ports[site.regions[far][0]]["client"], threading.Event())
    settings["regions"][REGIONS.index(far)]["nats"]["urls"] = [f"tls://127.0.0.1:{relay.port}"]
    with contextlib.closing(relay), configured(site, settings):
        yield
        stop_watchdogs(site)


def observer(farshore, _stop_at):
    with Domains(farshore, origins=ORDERS) as site:
        check("the observer writes to both domains", all(wait_for_state(site, region, "orders.") for region in REGIONS))
        for lost in REGIONS:
            left = other_of(lost)
            site.add_stream(ACCOUNT, lost, f"ONLY_{lost}", subjects=[f"only.{lost}"])
            wait_for_state(site, left, f"only.{lost}")
            site.lose(lost)
            site.observer.kill()
            status = site.json("status", env=state_folder(site, lost))
            check(f"without {lost}, a new process reads the state in {left}",
                  status["observer"]["host"] and "ONLY_east" in json.dumps(status["inventory"]), status)
            site.start_observer()
            site.add_stream(ACCOUNT, left, f"NEW_{left}", subjects=[f"new.{left}"])
            check(f"an observer that starts without {lost} writes to {left}", wait_for_state(site, left, f"new.{left}"))
            check("it keeps what the earlier one knew", f"only.{lost}" in read_key(site, left, "STATE", "streams"))
            site.bring_back(lost)
            check(f"the bucket of {lost} catches up", wait_for_state(site, lost, f"new.{left}"))


def killed(farshore, stop_at):
    with Domains(farshore, origins=ORDERS) as site:
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": '"kind":"outcome","step":"promote.ORDERS"', "FS_STOP_WHERE": "before"}
        result = site.act("failover", env={**state_folder(site, "first"), **killer}, waive=["G60"], retry_on=AFTER_LOSS)
        check("the run is killed", result["returncode"] == -9, result)
        run, env = read_lock(site, "west")["run"], state_folder(site, "second")
        status = site.json("status", env=env)
        check("another state folder sees it", run in json.dumps(status), status)
        result = retry("the lock", lambda: (done := site.json("run", "--resume", run, "--reason", "a test", env=env))
                       and "holds the lock" not in json.dumps(done) and done, 60)
        check("it is finished from there", result.get("result") == "DONE", result)
        check("the stream continues", site.publish("orders.x", [3])["seq"] == 3)
        lock = read_lock(site, "west")
        check("the lock is released, and marked", not lock["is_held"] and lock["alone"]["run"] == run, lock)
        stop_watchdogs(site)
        site.bring_back("east")
        check("runs on one side only need no waiver", finding(site.plan("fence", retry_on=AFTER_RESTART))["state"] == "GO")
        run = site.finish("fence", retry_on=AFTER_RESTART)["run"]
        locks = [read_lock(site, region) for region in REGIONS]
        check("the next run takes both locks, and erases the mark",
              all(lock["run"] == run and not lock["is_held"] and "alone" not in lock for lock in locks), locks)


def partition(farshore, _stop_at):
    with Domains(farshore, origins=ORDERS) as site:
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_mirrored()
        check("the observer has written", all(wait_for_state(site, region, "orders.") for region in REGIONS))
        east = ("--from", "east", "--streams", "ORDERS")
        site.stall_link()
        check("the observer, which reaches both sides, reports the partition",
              retry("its verdict", lambda: "PARTITION" in read_key(site, "west", "STATE", "observer"), 60))
        with only_reaching(site, "west"):
            plan = site.json("plan", "failover", "--assert-death", "a mistake", "--for", "25s", env=state_folder(site, "west"))
            death = next(guard for guard in plan["guards"] if guard["id"] == "G1")
            check("no assertion overrides it, even long after the command has started",
                  death["state"] == "STOP" and "split brain" in death["text"], death)
            site.observer.kill()
            result = site.act("failover", "--assert-death", "a mistake", env=state_folder(site, "west"), waive=["G4", "G60"],
                              retry_on=AFTER_LOSS)
            check("one operator fails over, and is told of the other lock",
                  result.get("result") == "DONE" and "did not hold the lock in east" in result["text"], result)
        site.start_observer()  # only from it can the other operator learn of the promotion
        site.wait_until_saved()
        with only_reaching(site, "east"):
            env = state_folder(site, "east")
            plan = site.json("plan", "consumers", "--streams", "ORDERS", env=env)
            check("the other operator cannot change a region without its lock", finding(plan)["state"] == "STOP", plan)
            other = site.act("unfence", *east, env=env, waive=["G61"])
            check("the run on that side is told of the other lock too",
                  other.get("result") == "DONE" and "did not hold the lock in west" in other["text"], other)
        site.heal_link()
        env = state_folder(site, "healed")
        status = site.json("status", env=env)
        check("a new process shows the later run, which only east knows", other["run"] in json.dumps(status), status)
        check("it reports the two writers", status["returncode"] == 2, status)
        warning = finding(site.json("plan", "fence", *east, env=env))
        check("the next plan names both runs",
              warning["state"] == "WARN" and result["run"] in warning["text"] and other["run"] in warning["text"], warning)
        plan = site.plan("fence", *east, retry_on=AFTER_RESTART)
        refused = site.json("run", "fence", *east, "--confirm", plan["confirm"].partition(" waive ")[0], "--reason", "a test")
        check("no run starts without the waiver", refused["returncode"] != 0 and "G65" in json.dumps(refused), refused)
        site.finish("fence", *east, waive=["G65"], retry_on=AFTER_RESTART)
        check("the waiver acknowledges them", finding(site.json("plan", "unfence", *east))["state"] == "GO")


def check_gate(farshore, servers):
    """A stopped server whose origin has a newer namesake in the other domain."""
    with Domains(farshore, servers=servers, origins=ORDERS, is_set_up=False) as site:
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_mirrored()
        site.kill("east")
        name = site.regions["east"][0]
        store = pathlib.Path(site.dir, name)
        words = ("gate", "--store", str(store), "--region", "east", "--name", name)
        before = sorted(store.rglob("*"))
        done = site.farshore(*words, "--wait", "3s")
        check("the gate lets it start, and changes nothing",
              done.returncode == 0 and "changes nothing" in done.stdout and sorted(store.rglob("*")) == before, done)
        done = site.farshore("setup", "gate", "systemd", "--region", "east")
        check("no gate is offered", done.returncode != 0 and "need no gate" in done.stderr, done)
        regions = [{key: value for key, value in region.items() if key != "domain"} for region in site.settings["regions"]]
        with configured(site, {**site.settings, "regions": regions}):
            done = site.farshore(*words, "--wait", "3s")
        check("nor does a gate whose configuration lacks the domains",
              done.returncode == 0 and "another JetStream domain" in done.stdout
              and sorted(path for path in store.rglob("*") if "set-aside" not in path.parts) == before, done)


def gate(farshore, _stop_at):
    for servers in (1, 2):
        check_gate(farshore, servers)


if __name__ == "__main__":
    chosen = parts.select([observer, killed, partition, gate])
    require_domains()
    for part in chosen:
        part(*sys.argv[1:3])
