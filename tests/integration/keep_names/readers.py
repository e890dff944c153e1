#!/usr/bin/env python3
"""Readers that a failover does not recreate: sources in other accounts, and an ordered consumer of nats.js.

Usage: readers.py FARSHORE
"""
import sys
import time

import parts
from clients import HERE, find_libraries
from deployment import ACCOUNT, ORIGINS, Apps, Deployment, check, server_version
from guards import AFTER_LOSS
from operator_mode import ApiError, retry

ORDERED = "ordered consumers"


class Shared(Deployment):
    """BANK and CRM import the consumer API of SHOP. The operator has no login in CRM."""

    def server_config(self, region, name):
        if "BANK" not in self.accounts:
            shop = self.accounts[ACCOUNT]
            shop.jwt = shop.sign(exports=[{"subject": "$JS.API.CONSUMER.>", "type": "service", "response_type": "Stream"},
                                          {"subject": "$JS.FC.>", "type": "service"}, {"subject": "deliver.>", "type": "stream"}])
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

    def add_importer(self, account, region, name):
        self.add_stream(account, region, name, subjects=[name.lower()],
                        sources=[{"name": "ORDERS", "external": {"api": "shop.API", "deliver": "deliver." + account}}])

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
            raise ApiError(states)
        return found
    return retry(f"the states {wanted}", attempt, seconds)


def importers(farshore):
    with Shared(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        copies = [("BANK", "west", "SURVIVOR"), ("BANK", "east", "MOVED"), ("CRM", "west", "FOREIGN")]
        for copy in copies:
            site.add_importer(*copy)
        site.add_stream("BANK", "west", "MOVED_MIRROR", mirror={"name": "MOVED"})
        site.publish("orders.new", range(1, 11), "east")
        retry("the copies", lambda: site.count("BANK", "MOVED_MIRROR") == site.count("BANK", "SURVIVOR") == 10)
        site.wait_until_mirrored()
        site.wait_until_observed("moved")
        wait_until_in_use(site, *(f"{name}/source ORDERS" for _, _, name in copies))
        site.lose("east")
        time.sleep(75)  # until the sources wait longer between their attempts than the run takes
        result = site.finish("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
        site.publish("orders.new", range(11, 16))
        for name in ("SURVIVOR", "MOVED"):
            retry(f"the new messages in {name}", lambda name=name: site.count("BANK", name) >= 15, 20)
            check(f"{name} has each message once", site.count("BANK", name) == 15, site.count("BANK", name))
        steps = [line.get("step") for line in result["lines"]]
        check("only the stream that the operator can update is paused",
              {step for step in steps if step and step.startswith("pause-source")} == {"pause-source.SHOP/ORDERS.BANK.SURVIVOR"}, steps)
        states = {"SURVIVOR/source ORDERS": "BACK", "MOVED/source ORDERS": "BACK"}
        found = wait_for_states(site, states, 30)
        state = next(row["state"] for row in found["list"] if row["stream"] == "FOREIGN")
        check(f"the other one is {state}", state == "MISSING" or site.count("CRM", "FOREIGN") > 10, found)
        wait_for_states(site, {**states, "FOREIGN/source ORDERS": "BACK"}, 180)
        count = site.count("CRM", "FOREIGN")
        check(f"it is BACK only when it copies again, and has {count} messages", count > 10)


def refused(farshore):
    """The operator's login in the other account may not read one sourcing stream, and may not update the other."""
    with Shared(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        for name in ("HIDDEN", "LOCKED"):
            site.add_importer("BANK", "west", name)
        site.accounts["BANK"].user("operator", deny_publish=["$JS.API.STREAM.INFO.HIDDEN", "$JS.API.STREAM.UPDATE.LOCKED"])
        site.publish("orders.new", range(1, 11), "east")
        site.wait_until_mirrored()
        site.wait_until_observed()
        wait_until_in_use(site, "HIDDEN/source ORDERS", "LOCKED/source ORDERS")
        site.lose("east")
        lines = site.finish("failover", retry_on=AFTER_LOSS)["lines"]
        texts = {line["step"]: line["text"] for line in lines if line.get("step", "").startswith("pause-source")}
        check("both pauses warn", len(texts) == 2 and all(text.startswith("WARN") for text in texts.values()), texts)


def ordered(farshore):
    command = ["env", f"NODE_PATH={find_libraries()}/node_modules", "node", HERE / "apps" / "apps.cjs"]
    with Deployment(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        site.start_apps("go", ["publish:orders.new", "ordered:ORDERS"])
        apps = Apps(site, "js", ["ordered:ORDERS"], command)
        site.children.append(apps.process)
        apps.wait_until_working()
        retry("both ordered consumers in the baseline", lambda: time.sleep(1) or any(
            line.get("name") == ORDERED and line["usual"] == 2 for line in site.stored_lines("applications")))
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        wait_for_states(site, {f"ORDERS/{ORDERED}": "MISSING"}, 30)
        check("status names them", ORDERED in site.farshore("status").stdout)
        wait_for_states(site, {f"ORDERS/{ORDERED}": "BACK"}, 180)
        check("they are BACK only when nats.js receives again", apps.wait_until_working(5))


def main(farshore):
    for part in parts.select([importers, refused, ordered]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        part(farshore)


if __name__ == "__main__":
    main(*sys.argv[1:])
