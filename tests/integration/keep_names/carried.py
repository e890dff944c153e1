#!/usr/bin/env python3
"""After a failover, a retry is stored once, and an idle stream's last sequence has its newest message.

Usage: carried.py FARSHORE STOP_AT
"""
import base64
import os
import pathlib
import sys

import parts
from checks import check, retry
from conflicts import OF_SUBJECT, put, texts
from deployment import ACCOUNT, BUCKET, Deployment
from gate import start_after_gates, unreplicated
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from restored import stored
from servers import server_version

ID = "Nats-Msg-Id"
WINDOW = {"duplicate_window": 3600 * 10**9}
KV = {"deny_delete": True, **BUCKET}
ORIGINS = {
    "FULL": {"subjects": ["full.>"], "max_msgs": 20, **WINDOW},
    "JOBS": {"subjects": ["jobs.>"], "retention": "workqueue", **WINDOW},
    "HEARD": {"subjects": ["heard.>"]},
    "ECHO": {"subjects": ["echo.>"], "republish": {"src": "echo.>", "dest": "echoed.>"}},
    "KV_ONE": {"subjects": ["$KV.ONE.>"], "max_msgs_per_subject": 1, **KV},
    "KV_THREE": {"subjects": ["$KV.THREE.>"], "max_msgs_per_subject": 3, **KV},
}
EVENTS = [f"event{number}" for number in range(20)]
REPLICAS = int(os.environ.get("REPLICAS", "1"))
WAIVE = ["G4", "G13", "G23:*", "G33:*", "G60"]
WAITS = AFTER_LOSS + AFTER_RESTART + AFTER_KILLED_RUN


def relay(site, region, prefix):
    for event in EVENTS:
        put(site, region, prefix + ".a", event, {ID: event})


def consumer(site, name, region="west"):
    return site.ask(f"CONSUMER.INFO.FULL.{name}", region=region)


def fill_up(site):
    """FULL is at its limit. One of its consumers has finished all events, and the other none."""
    site.add_consumer("FULL", "finished", deliver_policy="by_start_sequence", opt_start_seq=len(EVENTS), ack_policy="none")
    site.add_consumer("FULL", "waiting")
    relay(site, "east", "full")
    with site.client(ACCOUNT, "east") as client:
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.FULL.finished {client.inbox}.next 1\r\n1\r\n")
        retry("the delivery", lambda: consumer(site, "finished", "east")["delivered"]["consumer_seq"] == 1)


def has_newest_at_end(site, name):
    return stored(site, name)[-1]["seq"] == site.info(name)["state"]["last_seq"] > 100


def check_config(site, name):
    config = site.info(name)["config"]
    check(f"{name} has its owner's config", all(config[key] == value for key, value in ORIGINS[name].items())
          and not any(key.startswith("farshore.") for key in config.get("metadata", {})), config)


def check_full(site, has_moved=True):
    check_config(site, "FULL")
    relay(site, "west", "full")
    check("each event is stored once, and no marker has displaced one", texts(site, "FULL") == EVENTS, texts(site, "FULL"))
    states = [(info["num_pending"], info.get("paused", False)) for info in (consumer(site, "finished"), consumer(site, "waiting"))]
    check("each consumer has what it had before it, and is not paused", states == [(0, False), (len(EVENTS), False)], states)
    check("the newest event is at the end", has_newest_at_end(site, "FULL") or not has_moved, stored(site, "FULL")[-1])


def print_steps(result):
    for line in result.get("lines", ()):
        if line.get("step", "").startswith(("fill.", "align.", "carry.", "newest.")):
            print(line)


def kinds(farshore, _stop_at):
    with Deployment(farshore, servers=REPLICAS, origins=ORIGINS, consumers={("JOBS", "runner"): {}}) as site:
        fill_up(site)
        for prefix in ("jobs", "heard", "echo"):
            relay(site, "east", prefix)
        revision = 0
        for value in ("v1", "v2", "v3"):
            put(site, "east", "$KV.ONE.key", value)
            revision = put(site, "east", "$KV.THREE.key", value, {OF_SUBJECT: revision, ID: value})
        with unreplicated(site):
            for bucket in ("ONE", "THREE"):
                retry("east", lambda name=bucket: put(site, "east", f"$KV.{name}.key", "stranded"))
                retry("the tail mirror", lambda name=bucket: "stranded" in site.payloads(f"FARSHORE_TAIL_KV_{name}", "east"))
        notes = " ".join(row["text"] for row in site.plan("failover", retry_on=WAITS)["guards"])
        check("the plan names what it leaves out", all(text in notes for text in (
            "ECHO forgets its message ids, because it has republish", "JOBS has no message at its last sequence")), notes)
        with site.client(ACCOUNT, "west") as subscriber:
            subscriber.send("SUB heard.a 9\r\n")
            subscriber.request("$JS.API.INFO", {})
            print_steps(site.finish("failover", waive=WAIVE, retry_on=WAITS))
        check_full(site)
        for name in ("JOBS", "HEARD"):
            relay(site, "west", name.lower())
            check(f"{name} has each event once", texts(site, name) == EVENTS, texts(site, name))
        check("a message with a subscriber is not published again", stored(site, "HEARD")[-1]["seq"] == len(EVENTS))
        for name, values in (("KV_ONE", ["v3"]), ("KV_THREE", ["v1", "v2", "v3"])):
            check_config(site, name)
            check(f"{name} has its history, which ends at its last sequence", texts(site, name) == values and has_newest_at_end(site, name),
                  stored(site, name))
        headers = base64.b64decode(stored(site, "KV_THREE")[-1]["hdrs"]).decode()
        check("the copy has neither the original's id nor its condition", ID not in headers and OF_SUBJECT not in headers, headers)
        start_after_gates(site, site.regions["east"])
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        site.finish("reconcile", retry_on=AFTER_RESTART)
        for name in ("KV_ONE", "KV_THREE"):
            check(f"the moved value of {name} does not count as newer than the stranded one",
                  texts(site, name)[-1] == "stranded", texts(site, name))


# Each is a line of the journal, and how many such lines a process writes before it is killed.
IN_MARKERS = [('STREAM.PURGE.FULL_MIRROR"', 2), ('STREAM.PURGE.FULL"', 0), ('STREAM.PURGE.FULL"', 2), ('"outcome","step":"unreserve', 0)]
IN_MOVE = [('MSG.DELETE.FULL"', 1), ("CONSUMER.RESET.FULL", 0), ('STREAM.UPDATE.FULL"', 0)]


def resume(site, env=None):
    journal = max(pathlib.Path(site.dir).glob("**/farshore/runs/*.jsonl"), key=os.path.getmtime)
    return site.json("run", "--resume", journal.stem, "--reason", "a test", env=env)


def kill_often(farshore, stop_at, points, resumes):
    with Deployment(farshore, servers=REPLICAS, origins={"FULL": ORIGINS["FULL"]}) as site:
        fill_up(site)
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        for number, (text, skip) in enumerate([*points, ("no such line", 0)]):
            env = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": text, "FS_STOP_WHERE": "before", "FS_STOP_SKIP": str(skip)}
            if resumes and number > 0:
                result = resume(site, env)
            else:
                result = site.act("failover", env=env, waive=WAIVE, retry_on=WAITS)
            check(f"the run gets as far as {text}", result["returncode"] == (-9 if number < len(points) else 0), result)
            print_steps(result)
            site.expire_lock()
        # Only the step `align` can see that a subject has no subscriber, and a later plan lacks it.
        check_full(site, has_moved=resumes or points is IN_MOVE)


def killed_in_markers(farshore, stop_at):
    kill_often(farshore, stop_at, IN_MARKERS, False)


def killed_in_move(farshore, stop_at):
    kill_often(farshore, stop_at, IN_MOVE, False)


def killed_and_resumed(farshore, stop_at):
    kill_often(farshore, stop_at, IN_MARKERS + IN_MOVE, True)


def written_after_the_markers(farshore, stop_at):
    """The interim stream gets its subjects back for a while, as in a rollback, when its copy no longer mirrors."""
    with Deployment(farshore, servers=REPLICAS, origins={"JOBS": ORIGINS["JOBS"]}) as site:
        relay(site, "east", "jobs")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        env = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": '"outcome","step":"carry', "FS_STOP_WHERE": "before"}
        check("the run is killed before the promotion", site.act("failover", env=env, waive=WAIVE, retry_on=WAITS)["returncode"] == -9)
        site.expire_lock()
        fenced, late = site.info("JOBS_MIRROR")["config"], [f"late{number}" for number in range(5)]
        site.ask("STREAM.UPDATE.JOBS_MIRROR", {**fenced, "subjects": ["jobs.>"]})
        for event in late:
            put(site, "west", "jobs.a", event, {ID: event})
        site.ask("STREAM.UPDATE.JOBS_MIRROR", fenced)
        result = resume(site)
        check("its resume keeps the interim stream", "something was written to it since" in result["text"], result)
        result = site.act("failover", waive=WAIVE, retry_on=WAITS)
        check("a new plan is DONE", result["returncode"] == 0, result)
        check("the queue has each job once", texts(site, "JOBS") == EVENTS + late, texts(site, "JOBS"))


if __name__ == "__main__":
    if server_version() < (2, 14):
        print("moving a consumer past a copy needs nats-server 2.14: skipped")
        sys.exit(77)
    for part in parts.select([kinds, killed_in_markers, killed_in_move, killed_and_resumed, written_after_the_markers]):
        part(*sys.argv[1:3])
