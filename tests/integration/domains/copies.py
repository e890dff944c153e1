#!/usr/bin/env python3
"""Across JetStream domains, `check` names what a mirror has not copied, and a repair changes only the mirror.

usage: copies.py FARSHORE
"""
import json
import os
import shutil
import signal
import sys

from checks import check, retry
from leaf_deployment import ACCOUNT, ORIGINS, Domains, require_domains  # isort: skip (it puts keep_names on the path)

import parts
from operator_mode import write_private
from repair import count, findings, lack, texts

EVENTS = {"subjects": ["events.>"]}


def update(site, stream, region, **members):
    site.ask("STREAM.UPDATE." + stream, {**site.info(stream, region)["config"], **members}, region)


def describe(site, region, names):
    """All that a repair could change."""
    return [(site.info(name, region)["config"], site.payloads(name, region)) for name in names]


def same_names(farshore):
    origins = {"EVENTS": EVENTS, "NEWEST": {"subjects": ["newest"]}, "RING": {"subjects": ["ring"], "max_msgs": 100},
               "KV_PREFS": {**ORIGINS["KV_PREFS"], "deny_delete": True}}
    with Domains(farshore, origins=origins) as site:
        for subject in ("events.a", "newest", "ring", "$KV.PREFS.card"):
            site.publish(subject, range(1, 6), "east")
        site.publish("$KV.PREFS.theme", [6], "east")
        site.wait_until_mirrored()
        found = findings(site, "copies") + findings(site, "replicas")
        check("equal copies are no finding", not found and "nothing to repair" in (found := lack(site)), found)
        site.ask("STREAM.MSG.DELETE.EVENTS", {"seq": 3}, "east")
        site.ask("STREAM.MSG.DELETE.NEWEST", {"seq": 5}, "east")
        site.ask("STREAM.PURGE.KV_PREFS", {"filter": "$KV.PREFS.card"}, "east")
        update(site, "RING", "east", max_msgs=2)
        found = findings(site, "copies")
        check("check names an interior delete, a deleted newest message, a purge and a limit",
              all(f"/{name}: " in found for name in origins) and "max_msgs 100 instead of 2" in found, found)
        done = site.farshore("setup", "--yes")
        check("setup shows them", done.returncode == 0 and "EVENTS differs from EVENTS in east" in done.stdout, done)
        before = describe(site, "east", origins)
        check("the phrase has the number", (plan := site.plan("repair"))["confirm"] == "repair west 4 erase-up-to 10", plan)
        print(site.farshore("plan", "repair").stdout)
        site.finish("repair")
        check("the origins are unchanged", describe(site, "east", origins) == before)
        for name, (_, payloads) in zip(origins, before, strict=True):
            check(f"the mirror {name} has exactly its origin's messages", site.payloads(name) == payloads, site.payloads(name))
        check("nothing differs", not (found := findings(site, "copies")) and "nothing to repair" in lack(site), found)
        site.publish("ring", [6], "east")
        retry("the updated mirror's next message", lambda: texts(site, "RING") == [5, 6])

        site.finish("switchover", waive=["G63"])
        site.ask("STREAM.MSG.DELETE.EVENTS", {"seq": 2})
        check("after a switchover, check names the mirror in east", "/EVENTS: " in (found := findings(site, "copies")), found)
        before = describe(site, "west", origins)
        done = site.farshore("setup", "--repair", "--yes", "--max-erase", "1")
        check("and setup repairs it", done.returncode == 0 and site.payloads("EVENTS", "east") == ["1", "4", "5"], done)
        check("the origins in west are unchanged", describe(site, "west", origins) == before)


def refusals(farshore):
    origins = {name: {"subjects": [name.lower()]} for name in ("AGAIN", "PROMOTED", "LOCAL", "STALLED", "WIPED")}
    with Domains(farshore, origins=origins, hub="west") as site:
        site.observer.kill()
        for name in origins:
            site.publish(name.lower(), range(1, 6), "east")
        site.wait_until_mirrored()
        site.ask("STREAM.DELETE.AGAIN", region="east")
        site.add_stream(ACCOUNT, "east", "AGAIN", **origins["AGAIN"])
        site.publish("again", range(1, 9), "east")
        site.add_stream(ACCOUNT, "west", "LOCAL_COPY", mirror={"name": "LOCAL"})
        retry("the mirror of west's own stream", lambda: count(site, "LOCAL_COPY") == 5)
        for name in ("AGAIN", "PROMOTED", "LOCAL", "STALLED"):
            site.ask("STREAM.PURGE." + name, region="east")
        check("a recreated origin proves nothing", "recreated" in (found := lack(site, "--streams", "AGAIN")), found)
        found = lack(site, "--streams", "LOCAL_COPY")
        check("a mirror within west is not compared with east's stream of that name", "no mirror in west" in found, found)

        plan = site.plan("repair", "--streams", "PROMOTED")
        site.drop_reservations()
        update(site, "PROMOTED", "west", mirror=None, subjects=["promoted"])
        result = site.json(*site.run_words("repair", plan, "--streams", "PROMOTED"))
        check("a stream that is no longer a mirror is not repaired", result.get("result") == "REFUSED", result)

        site.stall_link()
        retry("the partition", lambda: any(row["id"] == "G59" and row["state"] == "STOP" for row in
                                           site.json("plan", "repair", "--streams", "STALLED").get("guards", ())), 120)
        site.heal_link()

        site.add_consumer("WIPED", "reader")
        site.request("$JS.API.CONSUMER.MSG.NEXT.WIPED.reader", {"batch": 5}, "east")
        (server,) = site.regions["east"]
        site.stop(server, signal.SIGTERM)
        for folder, _, _ in os.walk(os.path.join(site.dir, server)):
            if folder.endswith(os.path.join("WIPED", "msgs")):
                shutil.rmtree(folder)
        site.bring_back("east")
        retry("the refusal for an origin without its messages", lambda: "lost its disks" in lack(site, "--streams", "WIPED"))
        check("its consumer is ahead of it", "reader in east is at sequence 5" in (found := findings(site, "replicas")), found)
        check("no stream in west has lost a message", all(texts(site, name)[:5] == [1, 2, 3, 4, 5] for name in (*origins, "LOCAL_COPY")))


def observed(farshore):
    """With replicas, which must agree before anything is erased, and a mirror that has another name."""
    with Domains(farshore, servers=2, origins={"EVENTS": EVENTS}, suffix="_MIRROR") as site:
        site.observer.kill()
        site.publish("events.a", range(1, 11), "east")
        site.wait_until_mirrored()
        (found,) = (row for row in site.json("check")["checks"] if row["id"] == "replicas")
        total = sum(len(site.ask("STREAM.NAMES", region=region)["streams"]) for region in ("east", "west"))
        check("check compares the replicas of both regions", found["result"] == "GO" and f"{total} of {total}" in found["evidence"], found)
        os.unlink(site.config)
        write_private(site.config, json.dumps({**site.settings, "copies": {"repair_interval": "5s", "repair_max_erase": 2}}))
        site.start_observer()
        site.ask("STREAM.MSG.DELETE.EVENTS", {"seq": 4}, "east")
        update(site, "EVENTS", "east", max_msgs=1000)
        retry("the observer's repair", lambda: site.info("EVENTS_MIRROR")["config"]["max_msgs"] == 1000)
        check("the observer repeats a delete", texts(site, "EVENTS_MIRROR") == [1, 2, 3, 5, 6, 7, 8, 9, 10])


if __name__ == "__main__":
    chosen = parts.select([same_names, refusals, observed])
    require_domains()
    for play in chosen:
        play(sys.argv[1])
