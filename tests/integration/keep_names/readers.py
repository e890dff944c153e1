#!/usr/bin/env python3
"""Readers that a failover does not recreate: sources in other accounts, and an ordered consumer of nats.js.

Usage: readers.py FARSHORE
"""
import signal
import sys
import time

from checks import ApiError, check, retry
from clients import HERE, find_libraries
from deployment import ACCOUNT, ORIGINS, Apps, Deployment
from guards import AFTER_LOSS
from servers import server_version
from shared import Cases

ORDERED = "ordered consumers"
REFUSED = {"BANK.HIDDEN", "BANK.LOCKED"}
EXPORTS = [{"subject": "$JS.API.CONSUMER.>", "type": "service", "response_type": "Stream"},
           {"subject": "$JS.FC.>", "type": "service"}, {"subject": "deliver.>", "type": "stream"}]


class Shared(Deployment):
    """BANK and CRM import the consumer API of SHOP. The operator has no login in CRM."""

    def server_config(self, region, name):
        if "BANK" not in self.accounts:
            shop = self.accounts[ACCOUNT]
            shop.jwt = shop.sign(exports=EXPORTS)
            for other in ("BANK", "CRM"):
                account = self.accounts[other] = self.operator.account(other)
                account.jwt = account.sign(imports=[{"account": shop.key, **entry} for entry in (
                    {"subject": "$JS.API.CONSUMER.>", "local_subject": "shop.API.CONSUMER.>", "type": "service"},
                    {"subject": "$JS.FC.>", "type": "service"}, {"subject": f"deliver.{other}.>", "type": "stream"})])
        return super().server_config(region, name)

    def adapt_settings(self, settings):
        paths = self.accounts[ACCOUNT].creds, self.accounts["BANK"].user("operator")
        settings["nats"]["operator"]["app"] = [{"creds_file": path} for path in paths]
        return settings

    def add_importer(self, account, region, name, source="ORDERS"):
        self.add_stream(account, region, name, subjects=[name.lower()],
                        sources=[{"name": source, "external": {"api": "shop.API", "deliver": "deliver." + account}}])

    def count(self, account, stream):
        return self.api(account, "west", "STREAM.INFO." + stream)["state"]["messages"]


def wait_until_in_use(site, *texts):
    def stored():
        time.sleep(1)
        lines = site.stored_lines("applications")
        return set(texts) <= {f"{line.get('stream')}/{line['name']}" for line in lines if line.get("usual")}
    retry("the observer's copy of the applications in use", stored)


def wait_for_states(site, wanted, seconds=120):
    def attempt():
        found = site.json("status")["applications"]
        states = {f"{row['stream']}/{row['name']}": row["state"] for row in found["list"]} if found else {}
        if not wanted.items() <= states.items():
            time.sleep(2)
            raise ApiError(states)
        return found
    return retry(f"the states {wanted}", attempt, seconds)


def list_pauses(result):
    """The text of each step that pauses a source, by its account and stream."""
    return {line["step"].removeprefix("pause-source.SHOP/ORDERS."): line["text"] for line in result["lines"]
            if line.get("step", "").startswith("pause-source")}


def importers(site):
    copies = [("BANK", "west", "SURVIVOR"), ("BANK", "east", "MOVED"), ("CRM", "west", "FOREIGN")]
    for copy in copies:
        site.add_importer(*copy)
    site.add_stream("BANK", "west", "MOVED_MIRROR", mirror={"name": "MOVED"})
    yield ["G33:*", "G35:SHOP/ORDERS"]  # from 2.15 on, FOREIGN stores all messages again
    retry("the copies", lambda: site.count("BANK", "MOVED_MIRROR") == site.count("BANK", "SURVIVOR") == 10)
    site.wait_until_saved("moved")
    wait_until_in_use(site, *(f"{name}/source ORDERS" for _, _, name in copies))
    yield
    result = yield
    site.publish("orders.new", range(11, 16))
    for name in ("SURVIVOR", "MOVED"):
        retry(f"the new messages in {name}", lambda name=name: site.count("BANK", name) >= 15, 20)
        check(f"{name} has each message once", site.count("BANK", name) == 15, site.count("BANK", name))
    check("neither the stream that moves nor the one without a login is paused",
          list_pauses(result).keys() - REFUSED == {"BANK.SURVIVOR"}, list_pauses(result))
    states = {"SURVIVOR/source ORDERS": "BACK", "MOVED/source ORDERS": "BACK"}
    found = wait_for_states(site, states, 30)
    state = next(row["state"] for row in found["list"] if row["stream"] == "FOREIGN")
    check(f"the other one is {state}", state == "MISSING" or site.count("CRM", "FOREIGN") > 10, found)
    yield
    wait_for_states(site, {**states, "FOREIGN/source ORDERS": "BACK"}, 180)
    count = site.count("CRM", "FOREIGN")
    check(f"it is BACK only when it copies again, and has {count} messages", count > 10)


def refused(site):
    """The operator's login in the other account may not read one sourcing stream, and may not update the other."""
    for name in ("HIDDEN", "LOCKED"):
        site.add_importer("BANK", "west", name)
    site.accounts["BANK"].user("operator", deny_publish=["$JS.API.STREAM.INFO.HIDDEN", "$JS.API.STREAM.UPDATE.LOCKED"])
    yield
    wait_until_in_use(site, "HIDDEN/source ORDERS", "LOCKED/source ORDERS")
    yield
    pauses = list_pauses((yield))
    check("both pauses warn", all(pauses.get(name, "").startswith("WARN") for name in REFUSED), pauses)


def ordered(site):
    """The nats.js reader is suspended during the outage, so that it returns after that of nats.go."""
    go = site.start_apps("go", ["publish:feed.new", "ordered:FEED"])
    js = Apps(site, "js", ["ordered:FEED"], ["env", f"NODE_PATH={find_libraries()}/node_modules", "node", HERE / "apps" / "apps.cjs"])
    site.children.append(js.process)
    js.wait_until_working()
    yield
    retry("both ordered consumers in the baseline", lambda: time.sleep(1) or any(
        line.get("name") == ORDERED and line["usual"] == 2 for line in site.stored_lines("applications")))
    yield
    js.process.send_signal(signal.SIGSTOP)
    yield
    go.wait_until_working()
    wait_for_states(site, {f"FEED/{ORDERED}": "MISSING"}, 30)
    check("status names the ordered consumers", ORDERED in site.farshore("status").stdout)
    js.process.send_signal(signal.SIGCONT)
    yield
    wait_for_states(site, {f"FEED/{ORDERED}": "BACK"}, 180)
    check("they are BACK only when nats.js receives again", js.wait_until_working(10))


def main(farshore):
    find_libraries()  # or skip
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    origins = {"ORDERS": ORIGINS["ORDERS"], "FEED": {"subjects": ["feed.>"]}}
    with Shared(farshore, origins=origins) as site, Cases(site, importers, refused, ordered) as cases:
        site.publish("orders.new", range(1, 11), "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        cases.resume()
        site.lose("east")
        cases.resume()
        time.sleep(75)  # until the sources wait longer between their attempts than the run takes
        cases.resume(site.finish("failover", waive=cases.waive, retry_on=AFTER_LOSS))
        cases.resume()  # the readers that no run wakes take a minute or more


if __name__ == "__main__":
    main(*sys.argv[1:])
