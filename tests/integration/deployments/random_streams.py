#!/usr/bin/env python3
"""The property test's random deployments on real servers: the stated loss contains the true loss, and `check` agrees with the plan.

Usage: random_streams.py FARSHORE CORE_FATE_PROPERTY [SEED]...

The second program prints a deployment as requests, with the messages that it expects in each stream. The true loss is
counted from the messages that the servers return. The deployments of all seeds share one super-cluster.
"""
import base64
import json
import subprocess
import sys

import testbed
from checks import expect, retry

SEEDS = sys.argv[3:] or range(1, 6)
USERS = {"APP": "app", "OTHER": "other"}
REGIONS = {"rg1": "primary", "rg2": "standby", "rg3": "arbiter"}


def held(client, stream):
    """The payloads of a stream, which are numbers that no other message has."""
    numbers, seq = [], 1
    while message := (client.request("$JS.API.STREAM.MSG.GET." + stream, {"seq": seq, "next_by_subj": ">"}) or {}).get("message"):
        numbers.append(int(base64.b64decode(message["data"])))
        seq = message["seq"] + 1
    return numbers


def build(clients, seed):
    """Returns the messages of each (account, stream)."""
    streams = {}
    for line in subprocess.run([sys.argv[2], str(seed)], capture_output=True, text=True, check=True).stdout.splitlines():
        step = json.loads(line)
        client = clients[step["account"]]
        if "holds" in step:
            retry(f"{step['stream']} to hold {step['holds']}", lambda c=client, s=step: held(c, s["stream"]) == s["holds"])
            streams[step["account"], step["stream"]] = set(step["holds"])
        else:
            client.must(step["subject"], step["body"])
    return streams


def judge(fate, streams, checks, plan):
    account, name, loss = fate["account"], fate["stream"], fate["loss"]
    copy = name + "_ALL" if fate["action"] == "sourced" else fate["mirror"]
    truth = len(streams[account, name] - streams.get((account, copy), set()))
    expect(f"{account}/{name} loses {truth}", (loss["low"] or 0) <= truth and (loss["high"] is None or truth <= loss["high"]), fate)
    by_day = [item for kind, about in (("coverage", name), ("complete", fate["mirror"])) for item in checks[kind]["items"]
              if item["name"] == f"{account}/{about}" and item["result"] != "GO"]
    by_night = [one for one in plan["guards"] if one["id"] in ("G4", "G7") and one["state"] != "GO"
                and (one["reason"]["account"], one["reason"]["subject"]) == (account, name)]
    expect(f"{account}/{name}: check and plan agree", bool(by_day) == bool(by_night), by_day, by_night)
    expect(f"{account}/{name}: no loss without a warning", truth == 0 or by_night, fate)


def deployments(site):
    site.super_cluster(dict.fromkeys(REGIONS, 1))
    site.configure(REGIONS, nats={"operator": {"sys": testbed.login("sys"), "app": [testbed.login(user) for user in USERS.values()]}})
    clients = {account: site.client(user, "rg1") for account, user in USERS.items()}
    site.add_buckets(clients["APP"], "rg2")
    streams = {key: value for seed in SEEDS for key, value in build(clients, seed).items()}
    site.move_meta_leader("rg2")
    site.observe()
    checks = retry("every mirror to be in contact", lambda: (found := site.checks())["fresh"]["result"] == "GO" and found, 180)
    site.kill("rg1")
    plan = site.plan_once_dead()
    origins = {key for key in streams if "_" not in key[1]}
    expect("the plan accounts for every stream", origins <= {(fate["account"], fate["stream"]) for fate in plan["inventory"]}, plan)
    for fate in plan["inventory"]:
        judge(fate, streams, checks, plan)


testbed.run(deployments)
