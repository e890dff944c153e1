#!/usr/bin/env python3
"""While a bucket is copied under its name, no running watcher ends, and no listing or get misses a key.

Usage: watches.py FARSHORE STOP_AT

The cases of a part share one outage, and each fails its own bucket over.
"""
import json
import os
import pathlib
import re
import sys
import time

import parts
from bridge import WAIVED, Site, begin, check_copying
from checks import check, retry
from clients import PATIENCE_S, find_ended, find_libraries, list_commands
from deployment import ORIGINS, Apps
from evacuate import WAIVE, Sick
from guards import AFTER_LOSS
from on_call import DONE, KILLED, Hold, Incident
from servers import server_version
from shared import Cases

KEYS = 500
RETRY_S = 21  # a watcher of nats.go or nats.py that gets no heartbeats has retried by then


def buckets(*names):
    return {"KV_" + name: {**ORIGINS["KV_PREFS"], "subjects": [f"$KV.{name}.>"]} for name in names}


def start(site, tag, language, client):
    apps = Apps(site, f"{tag}-{language}", [client], list_commands(site, find_libraries())[language], ("west", "east"))
    site.children.append(apps.process)
    return apps


class Watched:
    """A bucket with a watcher in each of these languages, which follows the key that has its tag."""

    def __init__(self, site, name, *languages):
        self.site, self.name, self.stream, self.written = site, name, "KV_" + name, []
        self.watchers = {f"{name}-{language}": start(site, name, language, "watch:" + name) for language in languages}
        self.write("before", "east")
        self.check_received()

    def write(self, value, region="west"):
        self.written.append(json.dumps(value))
        for tag in self.watchers:
            self.site.publish(f"$KV.{self.name}.{tag}", [value], region)

    def wait_until_counted(self):
        retry(f"the count of the watchers of {self.name}", lambda: time.sleep(1) or any(
            (line.get("stream"), line.get("name"), line.get("count")) == (self.stream, "ordered consumers", len(self.watchers))
            for line in self.site.stored_lines("applications")))

    def check_received(self):
        for tag, apps in self.watchers.items():
            retry(f"the values of {tag}", lambda apps=apps: find_ended(apps) or set(self.written) <= set(apps.ids(apps.clients[0])),
                  PATIENCE_S)
            check(f"the watcher {tag} has not ended, and has {self.written}", not find_ended(apps), apps.results())

    def is_closed(self):
        config = {"deliver_subject": "_INBOX.listing", "ack_policy": "none", "deliver_policy": "last_per_subject", "filter_subject": ">"}
        reply = self.site.request("$JS.API.CONSUMER.CREATE." + self.stream, {"stream_name": self.stream, "config": config})
        return reply.get("error", {}).get("err_code") == 10082


def unwatched(site):
    """The listings of all three libraries fail while the bucket is a copy. They begin in the outage, so none counts as a watcher."""
    site.fill("$KV.LISTED.{}", KEYS, 10)
    retry("the mirror", lambda: site.info("KV_LISTED_MIRROR")["state"]["last_seq"] >= KEYS)
    client = "list:LISTED:" + (trigger := os.path.join(site.dir, "list"))
    listers = [start(site, "list", language, client) for language in ("go", "py", "js")]
    retry("the open buckets", lambda: all(apps.ids(client) for apps in listers))
    yield
    yield
    pathlib.Path(trigger).touch()
    hold = Hold(site, "mirror.KV_LISTED")
    run = begin(site.machine(), "KV_LISTED", hold=hold)
    check_copying(site, "KV_LISTED")
    refusal = re.compile("max ack pending|BadRequestError")  # nats.py's error is reported without its text
    retry("a refusal in each library", lambda: all(refusal.search(str(apps.results())) for apps in listers), 60)
    # A listing can miss a key that is overwritten meanwhile, as by `newest`. A new key makes that step needless.
    site.publish("$KV.LISTED.late", ["late"])
    hold.release()
    check("the run is DONE", run.wait().code == DONE and "no message had to move" in run.text, run.text)
    retry("a listing in each library", lambda: all(apps.ids(client)[1:] for apps in listers))
    for apps in listers:
        apps.stop()
        check("each listing had all keys", set(apps.ids(client)[1:]) == {str(KEYS + 1)}, apps.ids(client))
    check("the bucket has no consumer limits", not site.info("KV_LISTED")["config"].get("consumer_limits"))


def killed(site):
    """One run dies before the delete, and the next while the bucket is closed. The watchers outlast both."""
    bucket = Watched(site, "KILLED", "go", "py")
    yield
    bucket.wait_until_counted()
    yield
    run = begin(site.machine(), bucket.stream, stop=site.killed_at("erase.KV_KILLED", "intent"))
    check("the first run holds the watchers, and is killed", run.code == KILLED and "2 watchers wait" in run.text, run.text)
    site.expire_lock()
    run = begin(site.machine(), bucket.stream, stop=site.killed_at("mirror.KV_KILLED"))
    check("the second run is killed while the bucket is closed", run.code == KILLED and bucket.is_closed(), run.text)
    bucket.write("meanwhile")
    time.sleep(RETRY_S)
    site.expire_lock()
    run = begin(site.machine(), bucket.stream)
    check("the third run is DONE, and releases them", run.code == DONE and "2 watchers go on" in run.text, run.text)
    bucket.write("afterwards")
    bucket.check_received()


def with_nats_js(site):
    """Heartbeats do not stop the retries of nats.js, so its watcher may end. The bucket is closed all the same, and nats.go is held."""
    bucket = Watched(site, "MIXED", "go", "js")
    yield
    bucket.wait_until_counted()
    yield
    hold = Hold(site, "mirror.KV_MIXED")
    run = begin(site.machine(), bucket.stream, hold=hold)
    check("the copy is closed", bucket.is_closed())
    hold.release()
    check("the run is DONE, and names the bucket", run.wait().code == DONE and "watchers of KV_MIXED may end" in run.text, run.text)
    del bucket.watchers["MIXED-js"]
    bucket.write("afterwards")
    bucket.check_received()


def watchers(farshore, stop_at):
    find_libraries()
    with Site(farshore, stop_at, buckets("LISTED", "KILLED", "MIXED"), {}) as site, Cases(site, unwatched, killed, with_nats_js) as cases:
        cases.resume()
        site.lose_east()
        cases.resume()


def synced(farshore, stop_at):
    """With `sync_interval: always` the copy has all its replicas early, and they answer none of the bridged gets."""
    keys = 5000
    with Incident(farshore, stop_at, servers=2, origins=buckets("PREFS"), has_tails=False, jetstream="sync_interval: always") as site:
        site.fill("$KV.PREFS.{}", keys, 21_000)  # enough for a bridge
        site.wait_until_mirrored()
        reader = site.start_apps("reader", [f"get:PREFS:{keys}"])
        site.wait_until_saved()
        site.lose("east")
        hold, since = Hold(site, "mirror.KV_PREFS"), time.time()
        run = begin(site.machine(), "KV_PREFS", hold=hold)
        config = site.info("KV_PREFS")["config"]
        check("the copy has its replicas, and answers no gets", config["num_replicas"] == 2 and not config["mirror_direct"], config)
        reader.wait_until_working(10)
        hold.release()
        check("the run is DONE", run.wait().code == DONE, run.text)
        reader.stop()
        missed = [line for line in reader.results() if line.get("error") == "nats: key not found" and line["at"] > since]
        check("no key was reported missing", not missed, missed[:5])


def two_regions(farshore, stop_at):
    """The run flags the dead servers offline before it deletes the buckets, so the watchers' retries are refused meanwhile."""
    find_libraries()
    with Incident(farshore, stop_at, origins=buckets("HELD", "MIXED"), has_tails=False, has_arbiter=False) as site:
        watched = [Watched(site, "HELD", "go", "py"), Watched(site, "MIXED", "js")]
        for bucket in watched:
            bucket.wait_until_counted()
        site.wait_until_saved()
        site.kill("east")
        time.sleep(RETRY_S)  # the default hold lasts longer
        run = site.machine().begin("failover", waive=WAIVED, retry_on=AFTER_LOSS)
        check("the run is DONE, and has held the watchers", run.wait().code == DONE and "2 watchers wait" in run.text, run.text)
        check("it has removed a server", "is removed" in run.text, run.text)
        for bucket in watched:
            bucket.write("afterwards")
            bucket.check_received()


ODD_CONSUMERS = {"wide": {"max_ack_pending": 5000}, "unacked": {"ack_policy": "none"},
                 "pushed": {"ack_policy": "none", "deliver_subject": "pushed"}}


def evacuated(farshore, stop_at):
    """The origin serves its watchers until its delete. The copy then stays closed for longer than they take to retry."""
    find_libraries()
    with Sick(farshore, stop_at, origins=buckets("LIVE", "IDLE")) as site:
        bucket, idle = Watched(site, "LIVE", "go", "py"), Watched(site, "IDLE")
        idle.watchers = {f"IDLE-{language}": start(site, "IDLE", language, "watch:IDLE") for language in ("go", "py")}
        idle.written.clear()
        for name, config in ODD_CONSUMERS.items():
            site.add_consumer(bucket.stream, name, **config)
        site.ask(f"CONSUMER.RESET.{bucket.stream}.wide", {"seq": 2})
        site.ask(f"CONSUMER.RESET.{bucket.stream}.unacked", {"seq": 2})
        before = read_consumers(site, bucket.stream)
        site.wait_until_saved(*ODD_CONSUMERS)
        for each in (bucket, idle):
            each.wait_until_counted()
            hold = Hold(site, "mirror." + each.stream)
            run = site.machine().begin("evacuate", "--streams", each.stream, waive=WAIVE, hold=hold)
            check("the copy is closed", each.is_closed())
            each.write("meanwhile")
            site.pause(RETRY_S)
            hold.release()
            check("the run is DONE, and has held the watchers", run.wait().code == DONE and "2 watchers wait" in run.text, run.text)
            each.write("afterwards")
            each.check_received()
        check("the bucket's consumers are as they were", read_consumers(site, bucket.stream) == before,
              (before, read_consumers(site, bucket.stream)))


def read_consumers(site, stream):
    configs = {name: site.ask(f"CONSUMER.INFO.{stream}.{name}")["config"] for name in ODD_CONSUMERS}
    return {name: {**config, "metadata": None} for name, config in configs.items()}


def main(farshore, stop_at):
    for part in parts.select([watchers, synced, two_regions, evacuated]):
        if server_version() < (2, 15):
            print("before nats-server 2.15, a bucket's copy is not closed: skipped")
            sys.exit(77)
        part(farshore, stop_at)


if __name__ == "__main__":
    main(*sys.argv[1:])
