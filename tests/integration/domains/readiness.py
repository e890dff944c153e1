#!/usr/bin/env python3
"""`check` across JetStream domains: healthy layouts are GO, and each kind of open link is found without harm.

The same deployments then show the verdicts on a region that is cut off or dead, and what its failover knows about the link.

Usage: readiness.py FARSHORE
"""
import copy
import json
import os
import sys

import parts
from checks import ApiError, check, retry
from leaf_deployment import ACCOUNT, DOMAINS, ORIGINS, REPLICATION, Domains, require_domains
from operator_mode import write_private
from servers import Client, server_version
from verdict import check_verdicts

DENIED = ["orders.>", "$O.>", "$JS.ACK.>", "$JS.*.API.$KV.>"]
STREAMS = {name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS", "OBJ_FILES")}
BOTH = {"east", "west"}


def denying(subjects):
    return {"deny_imports": subjects, "deny_exports": subjects}


def without(subject, *others):
    return denying([other for other in DENIED if other != subject] + list(others))


# The leaf user's allow list, the remote's options, and the regions that receive what they should not. West is the leaf.
OPEN = (None, {}, BOTH)
LINKS = [
    (None, denying(DENIED), set()),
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
                self.launch(name, self.server_config(region, name))
        self.wait_for_meta_leader()
        self.wait_for_link()

    def snapshot(self):
        """What a check must leave as it is: the links, and the streams' messages."""
        links = {name: sorted(leaf["id"] for leaf in self.monitor(name, "leafz")["leafs"] or ()) for name in self.running}
        return links, [self.info(name, "east")["state"]["last_seq"] for name in self.origins]


def is_healthy(site):
    checks = site.checks()
    if bad := [row for row in checks.values() if row["result"] != "GO"]:
        raise ApiError(bad)
    return checks


def check_g60(site, what, state, text):
    """From a fresh state folder, as on another machine."""
    plan = site.json("plan", "failover", env={"XDG_STATE_HOME": os.path.join(site.dir, "fresh")})
    guard = next(guard for guard in plan["guards"] if guard["id"] == "G60")
    check(what, guard["state"] == state and text in guard["text"], guard)


def versions(farshore):
    with Site(farshore, origins=STREAMS) as site:
        row, is_old = site.checks()["versions"], server_version() < (2, 12)
        check("a standby is STOP if it is older than 2.12", (row["result"] == "STOP" and "needs 2.12" in row["evidence"]) == is_old, row)


def healthy(farshore):
    """Two clusters, from `config init` on. setup.py does the same with single servers."""
    with Site(farshore, servers=3, hub="west", origins=STREAMS, suffix=None, is_set_up=False) as site:
        contexts = [site.context(account, region) for region in DOMAINS for account in site.accounts]
        for words in (("config", "init", "--force", "--primary", "east", *(word for name in contexts for word in ("--context", name))),
                      ("setup", "--mirrors", "--yes")):
            done = site.farshore(*words)
            check(" ".join(words[:2]), done.returncode == 0, done.stdout + done.stderr)
        site.start_observer()
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_saved()
        before = site.snapshot()
        checks = retry("every check to be GO", lambda: is_healthy(site))
        check("every check is GO, and none is about a super-cluster",
              "link" in checks and not {"tails", "gate", "reclaim"} & set(checks), list(checks))
        check("the test of the link closed no connection and stored no message", site.snapshot() == before, (before, site.snapshot()))
        site.lose("east")
        check("without the primary the link is UNKNOWN", site.checks()["link"]["result"] == "UNKNOWN")
        check_g60(site, "the failover knows that the link was closed, and needs no waiver for it", "GO", "was closed")


def check_links(site, links):
    for allow, remote, receivers in links:
        site.relink(allow, remote)
        before = site.snapshot()
        link = site.checks()["link"]
        found = {item["name"].partition("/")[2] for item in link["items"] if item["result"] == "STOP"}
        check(f"{site.hub} is the hub, allowed {allow and allow[len(REPLICATION):]}, {remote}: messages cross to {sorted(receivers)}",
              found == receivers and link["result"] == ("STOP" if receivers else "GO") and site.snapshot() == before, link)


def open_link(farshore):
    """East is the hub. It dies while the link is open."""
    with Site(farshore, origins=STREAMS) as site:
        check_links(site, LINKS)
        check_users(site)
        check_links(site, [OPEN])
        site.wait_until_saved()
        check_verdicts(site)
        check_g60(site, "in the outage, the open link is a risk that can be waived", "WARN", "was open")


def closed_link(farshore, hub):
    with Site(farshore, hub=hub, origins=STREAMS) as site:
        check_links(site, [OPEN, *LINKS[:3], LINKS[-1]])
        site.wait_until_saved()
        check_verdicts(site)
        check_g60(site, "the latest test of the link counts", "GO", "was closed")


def check_users(site):
    account = site.accounts[ACCOUNT]

    def connect(region, name, **permissions):
        return Client(site.ports[site.regions[region][0]]["client"], creds=account.user(name, **permissions), ca=site.ca)

    site.drop_reservations()
    clients = [connect("west", "careful", deny_publish=["$JS.API.STREAM.UPDATE.>"])]
    row = site.checks()["updaters"]
    check("a user that may not update streams is GO", row["result"] == "GO" and len(row["items"]) == 1, row)
    clients += [connect("west", "web"), connect("east", "batch")]
    site.wait_until_saved()
    report = site.json("check")
    row = next(row for row in report["checks"] if row["id"] == "updaters")
    able = {item["name"] for item in row["items"] if item["result"] == "WARN"}
    check("the others are named with the remedy, and cost no waiver", able == {f"{ACCOUNT}/web", f"{ACCOUNT}/batch"}
          and "--deny-pub" in row["remedy"] and "waive" not in report["confirm"], report)

    site.stall_link()
    check("a stalled link is UNKNOWN", site.checks()["link"]["result"] == "UNKNOWN")
    site.heal_link()
    settings = copy.deepcopy(site.settings)
    settings["nats"]["operator"]["app"] = {"creds_file": account.user("blind", deny_subscribe=["orders.>"])}
    write_private(site.config, json.dumps(settings))
    row = site.checks()["link"]
    write_private(site.config, json.dumps(site.settings))
    check("so is one that the login may not test", row["result"] == "UNKNOWN" and "may not subscribe" in str(row["items"]), row)
    for client in clients:
        client.close()


if __name__ == "__main__":
    for play, *arguments in parts.select([(healthy,), (open_link,), (closed_link, "west"), (closed_link, "third"), (versions,)]):
        if play is not versions:
            require_domains()
        play(sys.argv[1], *arguments)
