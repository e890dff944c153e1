#!/usr/bin/env python3
"""Write probes reach no subscriber, by day or in a failover, and still notice a full account and a full server.

usage: probe_reach.py FARSHORE
"""
import json
import sys

from checks import ApiError, check, retry
from guards import AFTER_LOSS
from servers import server_version
from testbed import run

REJECTED, ACCOUNT_FULL, TOO_LARGE = 10071, 10002, 10054
ACCOUNTS = """accounts {
  SYS {users: [{user: view, password: view}, {user: sys, password: sys}]}
  APP {
    jetstream: {max_file: 4MB, max_mem: -1}
    users: [{user: app, password: app, permissions: PERMISSIONS}, {user: observe, password: observe, permissions: PERMISSIONS}]
    exports: [{stream: "shared.>"}]
    mappings: {"mapped.>": "nowhere.>"}
  }
  OTHER {users: [{user: other, password: other}], imports: [{stream: {account: APP, subject: "shared.>"}}]}
}
system_account: SYS
"""


def deploy(site, denied=(), **options):
    permissions = json.dumps({"publish": {"allow": [">"], "deny": list(denied)}})
    return site.standard(accounts=ACCOUNTS.replace("PERMISSIONS", permissions), **options)


def subscribe(site, user, region, *subjects):
    client = site.client(user, region)
    client.send("".join(f"SUB {subject} {number}\r\n" for number, subject in enumerate(subjects, 2)))
    count_messages(client)
    return client


def count_messages(client):
    client.send("PING\r\n")
    return sum(line.startswith((b"MSG", b"HMSG")) for line in iter(client.file.readline, b"PONG\r\n"))


def wait_for_codes(site, what, wanted):
    """wanted maps a subject's first token to the error code through each region. STREAM.INFO has none."""
    def attempt():
        rows = site.json("status", "--for", "2s")["writes"]
        found = {(row["subject"].partition(".")[0], row["via"], row["code"] or None) for row in rows if row["stream"]}
        if not found >= {(token, via, code) for token, code in wanted.items() for via in ("east", "west")}:
            raise ApiError(rows)
        return True
    retry(what, attempt, 60)
    check(what, True)


def fill(client, subject):
    """Publishes ever smaller messages, until not even an empty one fits."""
    for size in (200_000, 10_000, 500, 0):
        while "error" not in client.request(subject, "x" * size):
            pass


def fail_over(site):
    """The text of each step."""
    site.wait_until_saved()
    site.lose("east")
    return {line["step"]: line["text"] for line in site.finish("failover", retry_on=AFTER_LOSS)["lines"] if "step" in line}


def subscribers(site):
    deploy(site)
    for name, config in {"ORDERS": {}, "SHARED": {}, "MAPPED": {}, "SMALL": {"max_msg_size": 100}, "SILENT": {"no_ack": True}}.items():
        site.mirrored(name, 0, **config)
    site.observe()
    subjects = ("orders.>", "shared.>", "mapped.>", "small.>", "silent.>")
    in_east = subscribe(site, "app", "east", *subjects)
    in_west = [subscribe(site, "app", "west", *subjects), subscribe(site, "other", "west", "shared.>")]
    wait_for_codes(site, "each stream replies to a trace, and the one without acks to STREAM.INFO",
                   {"orders": REJECTED, "shared": REJECTED, "small": TOO_LARGE, "silent": None})
    check("no new subscriber got a probe", [count_messages(client) for client in (in_east, *in_west)] == [0, 0, 0])
    steps = fail_over(site)
    check("the run probed the exported subject too",
          all("accepts writes" in steps["verify." + name] for name in ("ORDERS", "SHARED")), steps)
    check("and verified the mapped one without a probe", "no write probe" in steps["verify.MAPPED"], steps)
    check("no subscriber got the run's probes", [count_messages(client) for client in in_west] == [0, 0])


def limits(site):
    east, _ = deploy(site, jetstream="max_memory_store: 1MB")
    site.mirrored("ORDERS", 0)
    site.mirrored("CACHE", 0, storage="memory")
    east.add("BALLAST", "east", subjects=["ballast.disk"])
    east.add("BALLAST_IN_MEMORY", "east", subjects=["ballast.memory"], storage="memory")
    fill(east, "ballast.disk")
    wait_for_codes(site, "a full account fails the probe", {"orders": ACCOUNT_FULL, "cache": REJECTED})
    east.must("$JS.API.STREAM.PURGE.BALLAST")
    wait_for_codes(site, "until it has space again", {"orders": REJECTED})
    observer = site.observe()
    fill(east, "ballast.memory")

    def has_failed():
        with open(observer.log, encoding="utf-8") as log:
            return "writes to cache.farshore-probe through east  accepted -> error" in log.read()
    retry("the observer to report the full server", has_failed, 90)
    check("a full server fails the probe", True)


def logins_without_the_trace(site):
    """As release 0.7.0 set them up."""
    deploy(site, denied=["farshore.trace"])
    site.mirrored("ORDERS", 0)
    subscriber = subscribe(site, "app", "west", "orders.>")
    site.observe()
    wait_for_codes(site, "the stream's leader is queried instead", {"orders": None})
    steps = fail_over(site)
    check("also by the run", "no write probe" in steps["verify.ORDERS"], steps)
    check("the subscriber got nothing", count_messages(subscriber) == 0)


if __name__ == "__main__":
    if server_version() < (2, 11):
        print("message traces need nats-server 2.11: skipped")
        sys.exit(77)
    run(subscribers, limits, logins_without_the_trace)
