#!/usr/bin/env python3
"""Mirrors that a team made with interest retention or tight limits: `check` names them, and a failover loses no acknowledged write.

Usage: own_mirrors.py FARSHORE STOP_AT
"""
import json
import sys

from checks import ApiError, check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS
from interrupted import IN_ORDER
from on_call import DONE, Hold, Incident
from servers import server_version

# The settings of each stream's mirror, and the one that `check` must name. No origin has a limit.
MIRRORS = {
    "EVENTS": ({"retention": "interest"}, "retention"),
    "FEW": ({"max_msgs": 5, "max_msgs_per_subject": 4, "max_age": 3600 * 10**9}, "max_msgs"),
    "FULL": ({"max_bytes": 400, "discard": "new", "max_msg_size": 100}, "max_bytes"),
    "IDLE": ({"consumer_limits": {"inactive_threshold": 10**9}}, "inactive_threshold"),
    "REMADE": ({"retention": "interest", "storage": "memory"}, "storage"),
    "SEALED": ({}, "sealed"),
}
MOVED = [name for name in MIRRORS if name != "SEALED"]
OLD, NEW = ["old-0", "old-1"], [f"new-{n}-" + "x" * 200 for n in range(20)]


class Site(Incident):
    def add_pair(self, name, config, _consumers):
        self.add_stream(ACCOUNT, "east", name, **config)
        self.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name}, **MIRRORS[name][0])


def warnings(site):
    """What `check` warns of for each stream and its mirror, apart from the missing gates."""
    items = [item for row in site.json("check")["checks"] if row["id"] != "gate" for item in row["items"] if item["result"] == "WARN"]
    return {name: [item["evidence"] for item in items if item["name"].removesuffix("_MIRROR") == f"{ACCOUNT}/{name}"] for name in MIRRORS}


def check_by_day(site):
    def has_no_warning():
        if left := warnings(site)["REMADE"]:
            raise ApiError(left)
        return True

    found = warnings(site)
    for name, (_, setting) in MIRRORS.items():
        check(f"check names {setting} for the mirror of {name}", any(setting in text for text in found[name]), found[name])
    site.ask("STREAM.DELETE.REMADE_MIRROR")
    done = site.farshore("setup", "--mirrors", "--yes")
    check("setup creates the mirror again", done.returncode == 0, done.stdout + done.stderr)
    retry("the end of the warnings after their remedy", has_no_warning, 40)


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    with Site(*sys.argv[1:3], servers=1, origins={name: {"subjects": [name.lower() + ".>"]} for name in MIRRORS}) as site:
        for name in MIRRORS:
            site.publish(name.lower() + ".a", OLD, "east")
        site.wait_until_mirrored()
        site.ask("STREAM.UPDATE.SEALED_MIRROR", {**site.info("SEALED_MIRROR")["config"], "sealed": True})
        site.wait_until_saved()
        check_by_day(site)
        site.wait_until_saved()
        site.lose("east")
        # The run is held once all mirrors accept writes, and before any is replaced by a stream with its origin's config.
        hold = Hold(site, "verify." + MOVED[-1])
        run = site.machine().begin("failover", waive=["G4", "G7", "G33"], retry_on=AFTER_LOSS, more=IN_ORDER, hold=hold)
        check("the run promotes the mirrors", run.code is None, run.text)
        for name in MOVED:
            acks = [site.request(name.lower() + ".a", body) for body in NEW]
            check(f"the promoted mirror of {name} acknowledges every write",
                  all(ack.get("stream") == name + "_MIRROR" and "error" not in ack for ack in acks), acks[-1])
        hold.release()
        check("the failover is DONE", run.wait().code == DONE, run.text)
        for name in MOVED:
            stored = [json.loads(text) for text in site.payloads(name)]
            check(f"{name} has every write, and all that its mirror had kept", stored == (NEW if name == "EVENTS" else OLD + NEW),
                  [text[:6] for text in stored])
        check("the sealed mirror is still a mirror", "mirror" in site.info("SEALED_MIRROR")["config"])


if __name__ == "__main__":
    main()
