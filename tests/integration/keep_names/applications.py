#!/usr/bin/env python3
"""After a move, `status` names the nats.go applications that have not returned, from the observer's baseline.

Usage: applications.py FARSHORE
"""
import glob
import os
import sys
import time

import parts
from checks import ApiError, check, retry
from deployment import ORIGINS, Apps, Deployment
from guards import AFTER_LOSS
from servers import server_version

SHOP = ["publish:orders.new", "consume:ORDERS:worker", "push:ORDERS:mailer"]
BILLING = ["consume:ORDERS:invoices"]
ALL = {"shop", "worker", "mailer", "billing", "invoices"}


def start(site, name, clients, regions):
    apps = Apps(site, f"{name}-{len(site.children)}", clients, [site.apps_path, "-name", name, "-in-order"], regions)
    site.children.append(apps.process)
    apps.wait_until_working()
    return apps


def start_both(site):
    """shop knows both regions. billing knows only east. No application uses the consumer `unused`."""
    site.add_consumer("ORDERS", "unused")
    shop = start(site, "shop", SHOP, ("east", "west"))
    start(site, "billing", BILLING, ("east",))

    def stored():
        lines = site.stored_lines("applications")
        time.sleep(1)
        return {line["name"] for line in lines if line.get("usual")} >= ALL
    retry("the observer's copy of the applications in use", stored)
    check("there is nothing to compare before a move", site.json("status")["applications"] is None)
    return shop


def wait_for_states(site, **wanted):
    def attempt():
        found = site.json("status")["applications"]
        if not found or {row["name"]: row["state"] for row in found["list"]} != wanted:
            raise ApiError(found)
        return found
    return retry(f"the states {wanted}", attempt)


def restart_observer(site):
    site.observer.terminate()
    site.observer.wait()
    site.start_observer()


def check_recordings(site):
    site.observer.terminate()
    site.observer.wait()
    files = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "recordings", "*.frec"))
    results = [site.farshore("verify", "--frames", file) for file in files]
    check("the recordings replay to the same state", results and all(done.returncode == 0 for done in results), (files, results))


def failover(site):
    shop = start_both(site)
    site.wait_until_mirrored()
    site.lose("east")
    restart_observer(site)  # the new one never saw east
    site.finish("failover", retry_on=AFTER_LOSS)
    shop.wait_until_working()
    found = wait_for_states(site, shop="BACK", worker="BACK", mailer="BACK", billing="MISSING", invoices="MISSING")
    check("the applications do not count as working", found["state"] == "MISSING" and found["working_at"] is None, found)
    text = site.farshore("status").stdout
    check("the text has the counts and the names", "2 of 3 consumers and 1 of 2 clients back in west" in text and "invoices" in text, text)
    start(site, "billing", BILLING, ("west",))
    found = wait_for_states(site, **dict.fromkeys(ALL, "BACK"))
    check("they work since the last one returned",
          found["state"] == "WORKING" and found["working_at"] == max(row["back_at"] for row in found["list"]), found)
    check_recordings(site)


def switchover(site):
    start_both(site)
    site.finish("switchover")
    found = wait_for_states(site, shop="STAYED", billing="STAYED", worker="BACK", mailer="BACK", invoices="BACK")
    check("clients that work through the gateways are not missing", found["state"] == "WORKING", found)


def main(farshore):
    for part in parts.select([failover, switchover]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        with Deployment(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
            part(site)


if __name__ == "__main__":
    main(*sys.argv[1:])
