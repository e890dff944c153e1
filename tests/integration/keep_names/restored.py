#!/usr/bin/env python3
"""`reconcile` stores each message once under its stored subject, from tail mirrors and from the gates' folders.

Usage: restored.py FARSHORE
"""
import base64
import json
import os
import re
import sys

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from gate import fail_over, unreplicated
from guards import AFTER_RESTART
from operator_mode import write_private
from reclaim import wait_for_return
from servers import server_version

HOUR = 3600 * 10**9
STREAMS = {
    "SHARDS": {"subjects": ["in.*.*"], "subject_transform": {"src": "in.*.*", "dest": "kept.{{partition(7,1)}}.{{wildcard(2)}}"}},
    "NESTED": {"subjects": ["n.>"], "subject_transform": {"src": "n.>", "dest": "n.again.>"}},
    "SOURCE": {"subjects": ["source.>"], "republish": {"src": "source.>", "dest": "echo.>"}},
    "ECHO": {"subjects": ["echo.>"]},
    "BRIEF": {"subjects": ["brief.>"], "max_age": 10 * 10**9, "duplicate_window": 10**9},
    "LASTING": {"subjects": ["lasting.>"], "max_age": HOUR},
    "JOBS": {**ORIGINS["JOBS"], "duplicate_window": 10**8},
    "KV_PREFS": ORIGINS["KV_PREFS"],
}
WRITES = ("in.a.x", "in.b.y", "n.a", "n.again.b", "source.a", "source.b", "brief.a", "lasting.a", "jobs.a", "jobs.b", "$KV.PREFS.k")
REFUSING = {"LIMITED": {"subjects": ["LIMITED"]}, "LIMITED_JOBS": {"subjects": ["LIMITED_JOBS"], "retention": "workqueue"}}
SIZES = ["small", "large " * 150000, "last"]


class Gated(Deployment):
    def server_config(self, region, name):
        return super().server_config(region, name).replace("server_tags: [", 'server_tags: ["farshore:gate", ')


def streams():
    return {**STREAMS, "LASTING": {**STREAMS["LASTING"], **({"allow_msg_ttl": True} if server_version() >= (2, 11) else {})}}


def stored(site, stream, region="west"):
    found = []
    while "message" in (reply := site.request("$JS.API.STREAM.MSG.GET." + stream,
                                              {"seq": found[-1]["seq"] + 1 if found else 1, "next_by_subj": ">"}, region)):
        found.append(reply["message"])
    return found


def strand_and_fail_over(site):
    """Leaves messages in east alone. Returns the creation time and the messages of each of STREAMS."""
    created = {name: site.info(name)["created"] for name in STREAMS}
    with unreplicated(site):
        for name in set(REFUSING) & set(site.origins):
            site.publish(name, SIZES, "east")
        for subject in WRITES:
            site.publish(subject, [subject], "east")
        retry("the republished messages", lambda: len(stored(site, "ECHO", "east")) == 2)
        had = {name: stored(site, name, "east") for name in STREAMS}
    fail_over(site)
    return created, had


def check_restored(site, had):
    for name, messages in had.items():
        wanted = [] if name == "BRIEF" else [(message["subject"], message["data"]) for message in messages]
        got = [(message["subject"], message["data"]) for message in stored(site, name)]
        check(f"{name} has each message once, under its stored subject", messages and got == wanted, (got, wanted))
    if server_version() >= (2, 11):
        ttl = re.search(rb"Nats-TTL: (\d+)", base64.b64decode(stored(site, "LASTING")[0]["hdrs"]))
        check("a copy keeps only the time that it had left", ttl and 3000 < int(ttl[1]) < 3596, ttl)


def write_folders(site, name, created, had, cut=0):
    """A file as `gate export` writes it, without each stream's last `cut` messages."""
    lines = []
    for stream, messages in had.items():
        kept, of = messages[:len(messages) - cut], {"account_key": site.accounts[ACCOUNT].key, "stream": stream}
        lines.append({"folder": 1, **of, "origin_created": created[stream], "after_seq": 0, "first_seq": 1,
                      "last_seq": len(kept), "replicas": 2})
        for message in kept:
            headers = [line.split(": ", 1) for line in base64.b64decode(message.get("hdrs", "")).decode().split("\r\n")[1:] if line]
            lines.append({**of, **{key: message[key] for key in ("seq", "time", "subject", "data")}, "headers": headers})
        lines.append({"end": 1, "messages": len(kept)})
    return write_private(os.path.join(site.dir, name), "".join(json.dumps(line) + "\n" for line in lines))


def reconcile_with_folders(site, created, had):
    """Of STREAMS only. Returns the options that import the folders."""
    site.finish("reconcile", "--streams", "SHARDS,JOBS,KV_PREFS,ECHO", retry_on=AFTER_RESTART)
    for name in ("SHARDS", "NESTED", "JOBS", "KV_PREFS"):  # the last moment, which the tail mirrors missed
        had[name].append({**had[name][-1], "seq": len(had[name]) + 1, "data": base64.b64encode(b'"last"').decode()})
    short, whole = write_folders(site, "short", created, had, 1), write_folders(site, "whole", created, had)
    older = write_folders(site, "older", dict.fromkeys(had, "2020-01-01T00:00:00Z"), {"JOBS": [{**had["JOBS"][0], "seq": 9}]})
    options = ("--streams", ",".join(STREAMS), "--import", short)
    plan = site.plan("reconcile", *options, "--import", older, retry_on=AFTER_RESTART)
    check("the plan names the missing replica and the other incarnation",
          "only 1 of its 2 replicas" in plan["import_notes"] and "an earlier stream" in plan["import_notes"], plan["import_notes"])
    check("the plan counts what has expired", any(tail["expired"] == 1 for tail in plan["tails"]), plan["tails"])
    site.finish("reconcile", *options, "--import", older, retry_on=AFTER_RESTART)
    site.finish("reconcile", *options, "--import", whole, retry_on=AFTER_RESTART)
    check_restored(site, had)
    return "--import", whole, "--import", short


def limit_size(site, size):
    for name in REFUSING:
        site.ask("STREAM.UPDATE." + name, {**site.info(name)["config"], "max_msg_size": size})


def check_refused(site):
    """The demote has replaced the tail mirrors that had the refused messages."""
    advice = site.json("status")["next"]
    check("NEXT does not loop", advice["step"] not in ("reconcile", "failback"), advice)
    result = site.json(*site.run_words("reconcile", site.plan("reconcile", retry_on=AFTER_RESTART)))
    check("they stay while the limit does", result["result"] != "DONE" and "stay in FARSHORE_REFUSED_" in json.dumps(result), result)
    limit_size(site, -1)
    site.finish("reconcile", retry_on=AFTER_RESTART)
    for name in REFUSING:
        texts = sorted(map(json.loads, site.payloads(name)))
        check(f"{name} has each message once", texts == sorted(SIZES), [text[:9] for text in texts])
    check("the streams that kept them are gone", not any("REFUSED" in name for name in site.names()), site.names())


def mirrored(farshore):
    """With tail mirrors. Two of the new streams refuse a message of theirs."""
    with Deployment(farshore, origins={**streams(), **REFUSING}, consumers={("LIMITED_JOBS", "runner"): {}}) as site:
        created, had = strand_and_fail_over(site)
        wait_for_return(site)
        files = reconcile_with_folders(site, created, had)
        limit_size(site, 1000)
        result = site.finish("demote", *files, retry_on=AFTER_RESTART)
        check("the run says where the refused messages are", "wait in FARSHORE_REFUSED_" in result["text"], result)
        check("the record is gone", "farshore.tail" not in site.info("JOBS_MIRROR")["config"].get("metadata", {}))
        check_refused(site)
        check_restored(site, had)


def gated(farshore):
    with Gated(farshore, origins=streams(), has_tails=False) as site:
        _, had = strand_and_fail_over(site)
        store = os.path.join(site.dir, site.regions["east"][0])
        retry("the gate", lambda: site.farshore("gate", "--store", store, "--region", "east").returncode == 0)
        wait_for_return(site)
        text = " ".join(site.farshore("plan", "reconcile").stdout.split())
        check("the plan says where the messages are", "or more messages are only in the gates' folders" in text
              and "You lose no" not in text, text)
        check("a demote needs a waiver", "G48" in site.plan("demote", retry_on=AFTER_RESTART)["confirm"])
        exported = site.farshore("gate", "export", "--store", store).stdout
        cut = site.farshore("plan", "reconcile", "--import", write_private(os.path.join(site.dir, "cut"), exported[:-30]))
        check("a cut file is refused", cut.returncode > 1 and re.search(r"line \d+", cut.stderr), cut.stderr)
        path = write_private(os.path.join(site.dir, "folders"), exported)
        for _ in range(2):
            site.finish("reconcile", "--import", path, retry_on=AFTER_RESTART)
            check_restored(site, had)
        check("a demote needs no waiver after the import", "G48" not in site.plan("demote", retry_on=AFTER_RESTART)["confirm"])


if __name__ == "__main__":
    for part in parts.select([mirrored, gated]):
        part(sys.argv[1])
