#!/usr/bin/env python3
"""This version takes over what 0.5.0 left on the servers and on the observer's disk: tests/fixtures/eee7351d.

Usage: taken_over.py FARSHORE
"""
import base64
import datetime
import json
import os
import shutil
import sys
from pathlib import Path

from story import FIXTURES_0_5_0 as FIXTURES

# isort: split
import parts
from checks import check, finish, retry
from conflicts import ORIGINS, put, texts
from continued import load, now, send
from deployment import Deployment
from follow import TAIL, begin, names
from guards import AFTER_RESTART
from orphans import PATTERNS, SIZES, add_bucket, delete, get, keep_for, restore, snapshots, wait_for_status
from servers import server_version
from testbed import Testbed


def copies_of(bucket):
    return {f"KV_{bucket}_MIRROR", f"{TAIL}KV_{bucket}"}


def marks(farshore):
    """The observer of 0.5.0 has mirrored two buckets, and kept the copies of T_GONE after its deletion."""
    configs = {name: info["config"] for name, info in load("marks.json", FIXTURES).items()}
    with Testbed.blank(farshore) as site:
        east, west = begin(site, SIZES, PATTERNS)
        for bucket in ("T_LIVE", "T_GONE"):
            add_bucket(east, bucket, card="old")
            for name in copies_of(bucket):
                west.must("$JS.API.STREAM.CREATE." + name, configs[name])
                west.wait_for_sequence(name, 1)
        delete(east, "KV_T_GONE")
        deleted_at = now()  # a time before the mirror's creation does not count
        for name in copies_of("T_GONE"):
            old = configs[name]["metadata"]["farshore.deleted"]
            west.must("$JS.API.STREAM.UPDATE." + name, json.loads(json.dumps(configs[name]).replace(old, deleted_at)))
        done = site.farshore("orphans")
        check("nothing is due for the kept mirror", (done.returncode, done.stdout) == (0, "kept     mirrors of deleted streams: 1\n"), done)
        (kept,) = wait_for_status(site, "the kept mirror", lambda status: status["kept_mirrors"])["kept_mirrors"]
        check("status has the time of the deletion",
              datetime.datetime.fromisoformat(kept["deleted_at"]) == datetime.datetime.fromisoformat(deleted_at), kept)

        keep_for(site, "1s")
        retry("the end of the kept copies", lambda: site.farshore("orphans", "--yes") and not copies_of("T_GONE") & names(west))
        check("the other bucket's copies stay", copies_of("T_LIVE") <= names(west), names(west))

        keep_for(site, "7d")
        delete(east, "KV_T_LIVE")
        check("its mirror still answers", get(west, "T_LIVE", "card") == "old")
        done = site.farshore("orphans", "--yes")
        check("that mirror counts as the observer's", "KV_T_LIVE_MIRROR is kept" in done.stdout and not get(west, "T_LIVE", "card"), done)


def saved(farshore):
    """The observer of 0.5.0 has saved the copies of a bucket that was created again."""
    with Testbed.blank(farshore) as site:
        _, west = begin(site, SIZES, PATTERNS)
        state = Path(site.env["XDG_STATE_HOME"], "farshore")
        state.mkdir(0o700, exist_ok=True)
        deleted = shutil.copytree(FIXTURES / "deleted", state / "deleted")
        check("the snapshots are listed", "kept     snapshots: " in (done := site.farshore("orphans")).stdout, done)
        (folder,) = snapshots(site)
        restore(west, folder)
        for key in ("token", "card"):
            reply = west.must("$JS.API.STREAM.MSG.GET.KV_T_AGAIN_MIRROR", {"last_by_subj": "$KV.T_AGAIN." + key})
            check(f"the restored mirror has the value of {key}", base64.b64decode(reply["message"]["data"]) == b'"old"', reply)
        keep_for(site, "1s")
        site.spawn("observe")
        retry("the end of the snapshots", lambda: not list(deleted.glob("APP/*")))


def read_export(path):
    """Without the account's key, which differs in every deployment."""
    return [{**json.loads(line), "account_key": None} for line in Path(path).read_text(encoding="utf-8").splitlines()]


def held(farshore):
    """A demote of 0.5.0 has held back two conflicting messages of each stream."""
    released = load("conflicts.json", FIXTURES)
    with Deployment(farshore, origins=ORIGINS) as site:
        put(site, "east", "ledger.a", "a2 new")
        put(site, "east", "log.z", "new")
        site.wait_until_mirrored()
        for name, stream in released["streams"].items():
            site.ask("STREAM.CREATE." + name, stream["config"])
            for message in stream["messages"]:
                send(site, message["subject"], base64.b64decode(message["data"]).decode())
        path = os.path.join(site.dir, "conflicts.jsonl")
        check("the export succeeds", (done := site.farshore("run", "reconcile", "--export", path)).returncode == 0, done)
        today, old = read_export(path), read_export(FIXTURES / "conflicts.jsonl")
        check("it has the released lines", len(today) == len(old) and all(
            line.items() >= old_line.items() for line, old_line in zip(today, old, strict=True)), (today, old))

        site.finish("reconcile", retry_on=AFTER_RESTART)
        found = texts(site, "LEDGER"), texts(site, "LOG")
        check("a plain reconcile appends none of them", found == (["a2 new"], ["new"]), found)
        plan = site.plan("reconcile", "--append-conflicts", retry_on=AFTER_RESTART)
        check("the plan's JSON has the same phrase", plan["confirm"] == released["confirm"], plan["confirm"])
        check("the released command is DONE", (result := site.json(*released["words"])).get("result") == "DONE", result)
        found = texts(site, "LEDGER"), texts(site, "LOG")
        check("it appends each once, in order", found == (["a2 new", "a2 old", "a3 old"], ["new", "second", "third"]), found)
        check("the streams that kept them are gone", released["streams"].keys().isdisjoint(site.names()), site.names())


def main():
    chosen = parts.select([marks, saved, held])
    if server_version() < (2, 15):
        print("the release stored these on nats-server 2.15: skipped")
        sys.exit(77)
    for part in chosen:
        part(os.path.abspath(sys.argv[1]))
    finish()


if __name__ == "__main__":
    main()
