#!/usr/bin/env python3
"""Mirrors as 0.7.0 made them are replaced by ones that answer no gets, and a failover serves the gets from its promotion on.

Two regions of three in operator mode. The account BARE lacks the import.

Usage: quiet_mirrors.py FARSHORE STOP_AT
"""
import json
import os
import re
import sys
import threading
import time

from checks import check, expect, finish, retry
from guards import AFTER_LOSS
from servers import KILL
from testbed import Testbed

PREFIX = "$NRG.FARSHORE"
BUCKET = {"allow_direct": True, "max_msgs_per_subject": 1, "discard": "new", "allow_rollup_hdrs": True, "deny_delete": True}
COPY = "FARSHORE_COPY_west_KV_CARTS"
UPGRADE = ("setup", "--mirrors", "--adopt", "SHOP/*,BARE/KV_FLAGS_MIRROR")
SILENT, NOT_FOUND = "no reply", "not found"


def add_old_mirror(site, who, origin, **changes):
    config = site.api(who, "east", "STREAM.INFO." + origin)["config"]
    kept = {key: value for key, value in config.items() if key not in ("name", "subjects", "placement", "duplicate_window", "metadata")}
    site.add_stream(who, "west", origin + "_MIRROR", **{**kept, "mirror": {"name": origin}, "retention": "limits", **changes})


def add_bucket(site, who, name, **mirror):
    site.add_stream(who, "east", "KV_" + name, subjects=[f"$KV.{name}.>"], **BUCKET)
    add_old_mirror(site, who, "KV_" + name, **mirror)
    with site.client(who, "west") as client:
        for key in ("a", "b", "a"):
            client.publish(f"$KV.{name}.{key}", 1, "old")
        client.wait_for_sequence(f"KV_{name}_MIRROR", 3)


def get(client, bucket, key):
    """This client takes no headers, so a status arrives as an empty message."""
    text = client.request_text("$JS.API.DIRECT.GET.KV_" + bucket, {"last_by_subj": f"$KV.{bucket}.{key}"})
    return SILENT if text is None else json.loads(text) if text.strip() else NOT_FOUND


def is_quiet(client, name):
    config = client.info(name)["config"]
    return config["mirror"].get("external", {}).get("api") == PREFIX and not config["mirror_direct"]


def names(client):
    return set(client.must("$JS.API.STREAM.NAMES")["streams"])


def has_line(done, pattern):
    return re.search(pattern, done.stdout, re.M) is not None


def deploy_as_before(site):
    for name in ("CARTS", "SESSIONS", "PRICES", "READ", "AUDIT", "AGAIN"):
        add_bucket(site, "SHOP", name)
    add_bucket(site, "BARE", "FLAGS")
    site.add_stream("SHOP", "east", "ORDERS", subjects=["orders.>"])
    add_old_mirror(site, "SHOP", "ORDERS")
    site.api("SHOP", "west", "CONSUMER.CREATE.KV_READ_MIRROR.reader",
             {"stream_name": "KV_READ_MIRROR", "config": {"durable_name": "reader"}})
    site.api("SHOP", "east", "STREAM.PURGE.KV_SESSIONS")
    site.api("SHOP", "east", "STREAM.DELETE.KV_AGAIN")
    site.add_stream("SHOP", "east", "KV_AGAIN", subjects=["$KV.AGAIN.>"], **BUCKET)
    site.configure(failover={"keep_names": True}, copies={"archives": ["SHOP/KV_AUDIT_MIRROR"], "read_from_mirrors": ["SHOP/KV_PRICES"]})
    retry("farshore's own streams", lambda: site.farshore("setup", "--yes").returncode == 0)


def the_upgrade_is_listed(site, west):
    retry("a purged key from the old mirror", lambda: get(west, "SESSIONS", "b") == "old")
    done = site.farshore("setup", "--mirrors", "--yes")
    check("unasked, setup takes over no mirror", "farshore.auto" not in west.info("ORDERS_MIRROR")["config"]["metadata"] and
          has_line(done, "^skipped  mirror SHOP/KV_CARTS_MIRROR .* may be your own") and "--adopt" in done.stdout, done)
    done = site.farshore(*UPGRADE)
    check("setup lists what is outdated", done.returncode == 1, done)
    for what, pattern in {
        "the reads that end": r"^outdated mirror SHOP/KV_CARTS_MIRROR .* answers no gets of KV_CARTS",
        "the messages that go": r"^outdated mirror SHOP/KV_SESSIONS_MIRROR .* about 2$",
        "a mirror with a consumer": r"^skipped  mirror SHOP/KV_READ_MIRROR .* it has consumers",
        "the mirror of a recreated bucket": r"^skipped  mirror SHOP/KV_AGAIN_MIRROR .* was recreated",
        "a mirror that only lacks the mark": r"^outdated mirror SHOP/ORDERS_MIRROR .* erases from it",
        "the account without the import": r"^warning  account BARE lacks the import",
    }.items():
        expect("the list has " + what, has_line(done, pattern), done.stdout)
    expect("the list leaves out the archive", "AUDIT" not in done.stdout, done.stdout)


def a_killed_upgrade_is_finished(site, west, stop_at):
    untouched = {name: west.info(name)["created"] for name in ("KV_READ_MIRROR", "KV_AUDIT_MIRROR", "KV_AGAIN_MIRROR", "KV_PRICES_MIRROR")}
    kill = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": '"subject":"$JS.API.STREAM.CREATE.KV_CARTS_MIRROR"', "FS_STOP_WHERE": "before"}
    done = site.farshore(*UPGRADE, "--yes", env=kill)
    check("setup is killed between a mirror's delete and its create", done.returncode == -KILL, done)
    copy = west.info(COPY)
    check("the copy protects the bucket", "KV_CARTS_MIRROR" not in names(west) and copy["state"]["messages"] == 2 and
          copy["config"]["num_replicas"] == 3 and copy["cluster"]["name"] == "west", copy)
    done = retry("the end of its lock",
                 lambda: "holds the lock" not in (one := site.farshore(*UPGRADE, "--yes")).stderr and one)
    check("the next setup finishes", done.returncode == 0 and has_line(done, "^replaced mirror SHOP/KV_CARTS_MIRROR"), done)
    expect("no copy is left", not [name for name in names(west) if name.startswith("FARSHORE_COPY")], names(west))
    for name in ("KV_CARTS_MIRROR", "KV_SESSIONS_MIRROR"):
        config = west.info(name)["config"]
        expect(name + " is quiet, marked and replicated",
               is_quiet(west, name) and "farshore.auto" in config["metadata"] and config["num_replicas"] == 3, config)
    expect("the others were not replaced", untouched == {name: west.info(name)["created"] for name in untouched})
    marked = {name for name in (*untouched, "ORDERS_MIRROR") if "farshore.auto" in west.info(name)["config"]["metadata"]}
    expect("only farshore's mirrors are marked", marked == {"KV_PRICES_MIRROR", "ORDERS_MIRROR"}, marked)
    expect("nothing is outdated any more", site.farshore(*UPGRADE).returncode == 0)


def no_read_is_old(west):
    """Only the mirror keeps a purged key. A follower of the origin may lag too, but not for long."""
    west.publish("$KV.CARTS.gone", 1, "old")
    west.wait_for_sequence("KV_CARTS_MIRROR", west.info("KV_CARTS")["state"]["last_seq"])
    west.must("$JS.API.STREAM.PURGE.KV_CARTS", {"filter": "$KV.CARTS.gone"})
    west.must("$JS.API.STREAM.MSG.GET.KV_CARTS_MIRROR", {"last_by_subj": "$KV.CARTS.gone"})
    retry("100 gets in a row without the purged key", lambda: all(get(west, "CARTS", "gone") == NOT_FOUND for _ in range(100)), 30)
    expect("a key that was purged before the upgrade is gone", {get(west, "SESSIONS", "b") for _ in range(30)} == {NOT_FOUND})


def push(site, jwt):
    with site.client("SYS", "west") as system:
        system.send(f"PUB $SYS.REQ.ACCOUNT.{site.accounts['SHOP'].key}.CLAIMS.UPDATE {len(jwt)}\r\n{jwt}\r\n")
        system.request("$SYS.REQ.SERVER.PING", {})


def warnings_of_reads(site):
    return {item["name"]: item["evidence"] for item in site.checks()["reads"]["items"] if item["result"] == "WARN"}


def check_tests_the_import(site):
    found = warnings_of_reads(site)
    expect("check warns only of the account without the import", list(found) == ["BARE/KV_FLAGS_MIRROR"], found)
    push(site, site.accounts["SHOP"].sign(imports=[]))
    retry("a warning after a push without the import", lambda: "lacks on" in warnings_of_reads(site).get("SHOP/KV_CARTS_MIRROR", ""))


class Reader(threading.Thread):
    """Gets a key in the standby, and notes whether a write was accepted before each get."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.client, self.results, self.is_done = site.client("SHOP", "west"), [], False
        self.client.timeout_s = 0.5

    def run(self):
        is_promoted = False
        while not self.is_done:
            is_promoted = is_promoted or "seq" in (self.client.request("$KV.CARTS.written", 1) or {})
            self.results.append((is_promoted, get(self.client, "CARTS", "b")))
            time.sleep(0.01)


def push_import_after_swap(site):
    """The bucket must get its name back without the import. Only its next mirror needs that."""
    with site.client("SHOP", "west") as west:
        west.timeout_s = 1
        retry("the name swap", lambda: "mirror" not in (info := west.request_ok("$JS.API.STREAM.INFO.KV_CARTS", {})) and
              info["cluster"]["name"] == "west", 600)
    push(site, site.accounts["SHOP"].sign())


def a_failover_serves_gets(site):
    observer = site.observe()
    site.kill("east")
    reader = Reader(site)
    expect("a get fails during the outage", get(reader.client, "CARTS", "b") == SILENT)
    reader.start()
    threading.Thread(target=push_import_after_swap, args=(site,), daemon=True).start()
    site.finish("failover", "--streams", "KV_CARTS,ORDERS", waive=["G33:*"], retry_on=AFTER_LOSS)
    reader.is_done = True
    reader.join()
    observer.kill()
    values = [value for is_promoted, value in reader.results if is_promoted]
    print(f"{values.count('old')} of {len(values)} gets after the promotion had a reply")
    expect("no get misses the key", all(value != NOT_FOUND for _, value in reader.results))
    expect("gets work from the promotion on", values and values[0] == values[-1] == "old", values[:20])
    with site.client("SHOP", "west") as west:
        expect("the recreated mirror is quiet", is_quiet(west, "KV_CARTS_MIRROR"))
        west.wait_for_sequence("KV_CARTS_MIRROR", west.info("KV_CARTS")["state"]["last_seq"])


def main():
    accounts = {"SHOP": {}, "BARE": {"has_mirror_import": False}}
    with Testbed({"east": 3, "west": 3}, accounts=accounts, has_tls=False, farshore=os.path.abspath(sys.argv[1])) as site:
        deploy_as_before(site)
        with site.client("SHOP", "west") as west:
            the_upgrade_is_listed(site, west)
            a_killed_upgrade_is_finished(site, west, os.path.abspath(sys.argv[2]))
            no_read_is_old(west)
        check_tests_the_import(site)
        a_failover_serves_gets(site)
    finish()


if __name__ == "__main__":
    main()
