#!/usr/bin/env python3
"""`check` across JetStream domains: healthy layouts are GO, and each kind of open link is found without harm.

Usage: readiness.py FARSHORE
"""
import json
import os
import subprocess
import sys

import parts
from guards import AFTER_LOSS
from leaf_deployment import ACCOUNT, DOMAINS, ORIGINS, REPLICATION, Domains, check, server_version
from operator_mode import ApiError, retry, write_private
from servers import Client, die_with_parent
from setup import Printed

DENIED = ["orders.>", "$O.>", "$JS.ACK.>", "$JS.*.API.$KV.>"]
STREAMS = {name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS", "OBJ_FILES")}
BOTH = {"east", "west"}


def denying(subjects):
    return {"deny_imports": subjects, "deny_exports": subjects}


def without(subject, *others):
    return denying([other for other in DENIED if other != subject] + list(others))


# The leaf user's allow list, the remote's options, and the regions that receive what they should not. West is the leaf.
LINKS = [
    (None, denying(DENIED), set()),
    (None, {}, BOTH),
    ([*REPLICATION, "orders.new"], {}, BOTH),
    ([*REPLICATION, "$JS.ACK.>"], {}, BOTH),
    ([*REPLICATION, "$JS.EAST.API.>"], {}, {"east"}),
    ([*REPLICATION, "$JS.EAST.API.$KV.PREFS.>"], {}, {"east"}),
    (None, without("$O.>"), BOTH),
    (None, without("orders.>", "orders.*"), BOTH),
    (None, {"deny_exports": DENIED}, {"west"}),
    (None, {"deny_imports": DENIED}, {"east"}),
    (REPLICATION, {}, set()),
]


class Site(Domains):
    remote = None

    def describe_remote(self):
        return {**super().describe_remote(), **(self.remote or {})}

    def relink(self, allow, remote):
        self.remote = remote
        self.link_creds = self.accounts[ACCOUNT].user("link", allow_publish=allow or (), allow_subscribe=allow or ())
        leaves = [region for region in DOMAINS if region != self.hub]
        for region in leaves:
            self.kill(region)
            for name in self.regions[region]:
                self.servers.start(name, self.server_config(region, name))
        self.wait_for_meta_leader()
        self.wait_for_link()

    def snapshot(self):
        """What a check must leave as it is: the links, and the streams' messages."""
        links = {name: sorted(leaf["id"] for leaf in self.monitor(name, "leafz")["leafs"] or ()) for name in self.servers.running}
        return links, [self.info(name, "east")["state"]["last_seq"] for name in self.origins]


def read_checks(site):
    return {row["id"]: row for row in json.loads(site.farshore("check", "--json").stdout)["checks"]}


def is_healthy(site):
    checks = read_checks(site)
    if bad := [row for row in checks.values() if row["result"] != "GO"]:
        raise ApiError(bad)
    return checks


def read_g60(site):
    """From a fresh state folder, as on another machine."""
    site.env["XDG_STATE_HOME"] = os.path.join(site.dir, "fresh")
    return next(guard for guard in site.json("plan", "failover")["guards"] if guard["id"] == "G60")


def set_up(site, primary, contexts):
    for words in (("config", "init", "--force", "--primary", primary, *(word for name in contexts for word in ("--context", name))),
                  ("setup", "--mirrors", "--yes")):
        done = site.farshore(*words)
        check(" ".join(words[:2]), done.returncode == 0, done.stdout + done.stderr)


def play_printed(farshore, hub):
    """Config mode, with the link and the mapping that `setup` prints."""
    site = Printed(hub, has_nsc=False)
    for name, config in STREAMS.items():
        site.ask("east", "STREAM.CREATE." + name, {"name": name, **config})
    set_up(site, "EAST", ["sys-east", "app-east", "sys-west", "app-west"])
    observer = subprocess.Popen([farshore, "--config", site.config, "observe"], env=site.env, stdout=subprocess.DEVNULL,
                                preexec_fn=die_with_parent)
    try:
        retry("every check to be GO", lambda: is_healthy(site), 30)
        check(f"config mode, {hub} is the hub: check exits with 0", site.farshore("check").returncode == 0)
        client = site.client("west")
        check("reserved subjects make the users' permissions irrelevant", read_checks(site)["updaters"]["check"] == "CHECKED")
        site.ask("west", "STREAM.DELETE.FARSHORE_PAIRS", {})
        row = read_checks(site)["updaters"]
        check("a user whose permissions are not reported is named, with the permission",
              row["check"] != "CHECKED" and "app in WEST" in row["evidence"] and "STREAM.UPDATE" in row["remedy"], row)
        client.close()
    finally:
        observer.kill()
        observer.wait()
        site.servers.end()


def play_unseen(farshore):
    with Site(farshore, origins=STREAMS) as site:
        site.wait_until_observed()
        site.lose("east")
        guard = read_g60(site)
        check("a link that was never tested is a risk", guard["state"] == "WARN" and "no test of the link" in guard["text"], guard)
        check("the phrase names it", "G60" in site.plan("failover", retry_on=AFTER_LOSS)["confirm"])
        site.finish("failover", waive=["G23:*", "G60"], retry_on=AFTER_LOSS)


def play_old(farshore):
    with Site(farshore, origins=STREAMS) as site:
        row = read_checks(site)["versions"]
        check("a standby before 2.12 is STOP", row["result"] == "STOP" and "needs 2.12" in row["evidence"], row)


def play_healthy(farshore, hub, servers):
    with Site(farshore, servers=servers, hub=hub, origins=STREAMS, suffix=None, is_set_up=False) as site:
        contexts = [site.context(account, region) for region in DOMAINS for account in site.accounts]
        set_up(site, "east" if servers > 1 else "EAST", contexts)
        site.start_observer()
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_observed()
        before = site.snapshot()
        checks = retry("every check to be GO", lambda: is_healthy(site), 30)
        check(f"{hub} is the hub, {servers} a region: every check is GO, and none is about a super-cluster",
              "link" in checks and not {"tails", "gate", "reclaim"} & set(checks), list(checks))
        check("the test of the link closed no connection and stored no message", site.snapshot() == before, (before, site.snapshot()))
        site.lose("east")
        check("without the primary the link is UNKNOWN", read_checks(site)["link"]["result"] == "UNKNOWN")
        guard = read_g60(site)
        check("the failover knows that it was closed, and needs no waiver for it",
              guard["state"] == "GO" and "was closed" in guard["text"], guard)


def play_links(farshore, hub):
    with Site(farshore, hub=hub, origins=STREAMS) as site:
        for allow, remote, receivers in LINKS if hub == "east" else LINKS[:4]:
            site.relink(allow, remote)
            before = site.snapshot()
            link = read_checks(site)["link"]
            found = {item["name"].partition("/")[2] for item in link["items"] if item["result"] == "STOP"}
            check(f"{hub} is the hub, allowed {allow and allow[len(REPLICATION):]}, {remote}: messages cross to {sorted(receivers)}",
                  found == receivers and link["result"] == ("STOP" if receivers else "GO") and site.snapshot() == before, link)
        site.relink(None, {})
        read_checks(site)
        site.wait_until_observed()
        site.stall_link()
        site.lose("east")
        guard = read_g60(site)
        check("at night the open link is a risk that can be waived", guard["state"] == "WARN" and "was open" in guard["text"], guard)


def play_users(farshore):
    with Site(farshore, origins=STREAMS) as site:
        account = site.accounts[ACCOUNT]

        def connect(region, name, **permissions):
            return Client(site.ports[site.regions[region][0]]["client"], creds=account.user(name, **permissions), ca=site.ca)

        site.drop_reservations()
        clients = [connect("west", "careful", deny_publish=["$JS.API.STREAM.UPDATE.>"])]
        row = read_checks(site)["updaters"]
        check("a user that may not update streams is GO", row["result"] == "GO" and len(row["items"]) == 1, row)
        clients += [connect("west", "web"), connect("east", "batch")]
        site.wait_until_observed()
        report = site.json("check")
        row = next(row for row in report["checks"] if row["id"] == "updaters")
        able = {item["name"] for item in row["items"] if item["result"] == "WARN"}
        check("the others are named with the remedy, and cost no waiver", able == {f"{ACCOUNT}/web", f"{ACCOUNT}/batch"}
              and "--deny-pub" in row["remedy"] and "waive" not in report["confirm"], report)

        site.stall_link()
        check("a stalled link is UNKNOWN", read_checks(site)["link"]["result"] == "UNKNOWN")
        site.heal_link()
        site.settings["nats"]["operator"]["app"] = {"creds_file": account.user("blind", deny_subscribe=["orders.>"])}
        write_private(site.config, json.dumps(site.settings))
        row = read_checks(site)["link"]
        check("so is one that the login may not test", row["result"] == "UNKNOWN" and "may not subscribe" in str(row["items"]), row)
        for client in clients:
            client.close()


if __name__ == "__main__":
    PLAYS = {"healthy": play_healthy, "links": play_links, "users": play_users, "printed": play_printed, "unseen": play_unseen}
    jobs = parts.select([("healthy", "east", 1), ("healthy", "west", 3), ("healthy", "third", 1), ("links", "east"), ("links", "west"),
                         ("links", "third"), ("users",), ("unseen",), *(("printed", hub) for hub in ("east", "west", "third"))])
    if server_version() < (2, 12):
        play_old(sys.argv[1])
        sys.exit(0)
    for play, *arguments in jobs:
        PLAYS[play](sys.argv[1], *arguments)
