#!/usr/bin/env python3
"""Running pull loops of nats.go work again after a move and after a failover, without waiting for a missed heartbeat.

Usage: pull_again.py FARSHORE

With one replica, every server version loses the waiting pull requests in a move. tests/bench/pull_again.py measures the times.
"""
import base64
import collections
import datetime
import glob
import json
import os
import sys
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Apps, Deployment
from guards import AFTER_LOSS
from operator_mode import write_private
from servers import server_version

PUBLISHER = "publish:orders.new"
LOOPS = ["consume:ORDERS:worker", "messages:ORDERS:iterator", "consume-bytes:ORDERS:sized"]
Outcome = collections.namedtuple("Outcome", "began ended text")


def start(site, loops, regions=("east", "west")):
    apps = Apps(site, "a", [PUBLISHER, *loops], regions=regions)
    site.children.append(apps.process)
    apps.wait_until_working()
    site.wait_until_saved(*(loop.rpartition(":")[2] for loop in loops))
    return apps


def read_outcomes(site):
    """Of the newest run, by step id."""
    with open(max(glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*.jsonl"))), encoding="utf-8") as file:
        lines = [line for line in map(json.loads, file) if line["kind"] == "outcome"]
    ends = [datetime.datetime.fromisoformat(line["at"]).timestamp() for line in lines]
    return {line["step"]: Outcome(end - line.get("ms", 0) / 1000, end, line.get("text", "")) for line, end in zip(lines, ends, strict=True)}


def wait_until_inboxes_are_stored(site, count, since_ms):
    """A client repeats its request every 30 s, which the default verdict.hold of 60 s covers."""
    def stored():
        client, inboxes = site.client(ACCOUNT, "west"), 0
        for shard in range(64):
            reply = client.request("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": f"$KV.FARSHORE_STATE.pulls.{shard}"})
            value = json.loads(base64.b64decode((reply or {}).get("message", {}).get("data", "")) or "{}")
            inboxes += len(value.get("pulls", ())) if value.get("since_ms", 0) > since_ms else 0
        client.close()
        time.sleep(0.5)
        return inboxes >= count

    retry("the observer's copy of the inboxes", stored)


def fail_over(site, loops, *options, waive=()):
    lost_ms = time.time() * 1000
    site.lose("east")
    wait_until_inboxes_are_stored(site, len(loops), lost_ms)
    site.finish("failover", *options, waive=waive, retry_on=AFTER_LOSS)


def first_results(apps, loops, since):
    """What each loop reported first after `since`."""
    def firsts():
        found = {}
        for line in apps.results():
            if line["at"] >= since and line["client"] in loops and "leadership change" not in line.get("error", ""):
                found.setdefault(line["client"], line)
        return len(found) == len(loops) and found
    return retry("a result of each loop", firsts)


def check_woken(site, apps, since):
    """A loop that is not woken reports a missed heartbeat before it pulls again."""
    firsts = first_results(apps, LOOPS, since)
    check("each loop gets a message before it misses a heartbeat", not any("error" in line for line in firsts.values()), firsts)
    apps.wait_until_working()
    stored = set(site.payloads("ORDERS"))
    retry("the delivery of all messages", lambda: all(stored <= set(apps.ids(loop)) for loop in LOOPS))
    for loop in LOOPS:
        ids = [line["id"] for line in apps.results(loop) if line["at"] >= since and "error" not in line]
        check(f"{loop} goes on, and gets no message twice", len(ids) == len(set(ids)), ids)


def is_listening(site):
    return any("farshore pull requests" in json.dumps(site.monitor(name, "connz")) for name in site.running)


def wait_until_not_listening(site):
    retry("the end of the observer's subscription", lambda: not is_listening(site))


def moves(site):
    """The move back has a login from before these steps existed, which lacks their permission."""
    apps = start(site, LOOPS)
    site.finish("switchover")
    wake = read_outcomes(site)["wake-clients.ORDERS"]
    check("the run ends lost requests", wake.text.startswith("ended the lost requests"), wake)
    check_woken(site, apps, wake.began)
    wait_until_not_listening(site)

    with open(site.config, encoding="utf-8") as file:
        config = json.load(file)
    limited = site.accounts[ACCOUNT].user("limited", deny_publish=["$JS.API.DIRECT.GET.KV_FARSHORE_STATE.$KV.FARSHORE_STATE.pulls.*"])
    config["nats"]["operator"]["app"] = {"creds_file": limited}
    write_private(site.config, json.dumps(config))
    site.finish("switchover", waive=["G38"], retry_on=("G27",))  # the mirror reconnects after the first move
    outcomes = read_outcomes(site)
    check("both steps warn", all(outcomes[step].text.startswith("WARN") for step in ("listen", "wake-clients.ORDERS")), outcomes)
    apps.wait_until_working()


def failovers(site):
    """LOGS is left behind at first. Without a listener, a pull from it gets "no responders", which ends a loop of nats.net."""
    site.add_pair("LOGS", {"subjects": ["logs.>"]}, {("LOGS", "archiver"): {}})
    # Without a reconnect, the loops repeat their requests 30 s and 60 s after the loss, and the run comes between these.
    apps = start(site, LOOPS, ("west",))
    site.wait_until_saved("archiver")
    site.wait_until_mirrored()
    fail_over(site, LOOPS, "--streams", "ORDERS", waive=["G4"])
    # Consumers that come with the new stream are woken as soon as it exists, and others by the step wake-clients.
    check_woken(site, apps, read_outcomes(site)["mirror.ORDERS"].began)
    time.sleep(15)
    check("the observer listens while a consumer is left in the dead region", is_listening(site))
    site.finish("failover", waive=["G4", "G33:LOGS"], retry_on=AFTER_LOSS)
    wait_until_not_listening(site)


def main(farshore):
    for part in parts.select([moves, failovers]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        with Deployment(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
            part(site)


if __name__ == "__main__":
    main(*sys.argv[1:])
