#!/usr/bin/env python3
"""Across JetStream domains, the servers' watchers fence a returning origin when no watchdog runs.

They run the unit, the configuration and the permissions that `setup gate` printed.

Usage: watcher.py FARSHORE
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

import parts
from checks import check, retry
from failover import is_fenced, stop_watchdogs
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import ACCOUNT, ORIGINS, Domains, require_domains
from operator_mode import write_private
from servers import die_with_parent

STREAMS = {"ORDERS": ORIGINS["ORDERS"], "NEWS": {"subjects": ["news.>"]}}


class Watchers:
    def __init__(self, site, without=None):
        self.site, self.folder, self.running = site, os.path.join(site.dir, "gate"), {}
        os.makedirs(self.folder, exist_ok=True)
        text = site.farshore("setup", "gate", "config").stdout
        subjects = [subject for subject in re.findall(r"^#   - (\S+)$", text, re.M) if subject != without]
        write_private(os.path.join(self.folder, "gate.yaml"), text)
        shutil.copy(site.accounts[ACCOUNT].user("watcher", allow_publish=subjects, allow_subscribe=["_INBOX.>"]),
                    os.path.join(self.folder, "account1.creds"))
        shutil.copy(site.ca, os.path.join(self.folder, "ca.pem"))

    def start(self, region):
        for name in self.site.regions[region]:
            unit = self.site.farshore("setup", "gate", "watcher", "--region", region, "--store", os.path.join(self.site.dir, name)).stdout
            words = shlex.split(re.search("^ExecStart=(.*)", unit, re.M)[1].replace("/etc/farshore-gate", self.folder))
            with open(os.path.join(self.folder, name + ".log"), "ab") as log:
                self.running[name] = subprocess.Popen([self.site.program, *words[1:]], env=self.site.env, stdout=log, stderr=log,
                                                      preexec_fn=die_with_parent)
            self.site.children.append(self.running[name])

    def stop(self, region):
        for name in self.site.regions[region]:
            self.running[name].terminate()
        check("SIGTERM ends the watchers", all(self.running[name].wait(30) == 0 for name in self.site.regions[region]), self.log(region))

    def log(self, region):
        return "".join(pathlib.Path(self.folder, name + ".log").read_text(encoding="utf-8") for name in self.site.regions[region])

    def journals(self, region):
        return "".join(path.read_text(encoding="utf-8") for name in self.site.regions[region]
                       for path in pathlib.Path(self.site.dir, name).rglob("keepers/*.jsonl"))


def fenced_in(site, region):
    return {name for name in site.origins if is_fenced(site, name, region)}


def fail_over(site, region, *options, waive=()):
    """And then the operator's machine is switched off."""
    site.wait_until_saved()
    site.lose(region)
    site.finish("failover", *options, waive=["G60", *waive], retry_on=AFTER_LOSS)
    stop_watchdogs(site)


def undo_fence(site):
    """Whether the subjects are reserved afterwards. A watcher that has not seen the first fence takes its own for the first."""
    reply = site.request("$JS.API.STREAM.UPDATE.ORDERS", {**site.info("ORDERS", "east")["config"], **STREAMS["ORDERS"]}, "east")
    if "error" not in reply:  # otherwise the reservation has arrived since the last look
        check("they restore a fence that an application has undone", retry("the fence", lambda: "ORDERS" in fenced_in(site, "east")))
    return "orders." in json.dumps(site.info("FARSHORE_PAIRS", "east"))


def cluster(farshore):
    with Domains(farshore, servers=3, origins=STREAMS) as site:
        watchers = Watchers(site)
        for region in ("east", "west"):
            watchers.start(region)
            retry("the watchers", lambda region=region: watchers.log(region).count("watching for a failover") >= 3)
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_mirrored()
        check("idle watchers write nothing", not watchers.journals("east") + watchers.journals("west"))

        watchers.stop("east")
        fail_over(site, "east")
        watchers.start("east")
        site.bring_back("east")
        check("watchers that start with their servers fence the origins",
              retry("the fences", lambda: fenced_in(site, "east") == set(STREAMS)))
        check("the fences are journaled", "$JS.API.STREAM.UPDATE.ORDERS" in watchers.journals("east"))
        check("they may reserve its subjects", retry("the reservation", lambda: undo_fence(site)))

        site.finish("failback", waive=["G13", "G37:*", "G63"], retry_on=AFTER_RESTART)
        site.publish("orders.x", [3], "east")
        site.wait_until_mirrored()
        check("they leave a failback alone", not fenced_in(site, "east") and not watchers.journals("west"), watchers.log("west"))

        fail_over(site, "east", "--streams", "ORDERS", waive=["G4", "G13"])
        site.bring_back("east")
        check("watchers that kept running fence after the next failover", retry("the fence", lambda: "ORDERS" in fenced_in(site, "east")))
        check("no other stream is fenced", (fenced_in(site, "east"), fenced_in(site, "west")) == ({"ORDERS"}, set()), watchers.log("west"))
        check("their permissions were enough", "ermission" not in watchers.log("east") + watchers.log("west"), watchers.log("east"))


def denied(farshore):
    """With one server in each region."""
    with Domains(farshore, origins=STREAMS) as site:
        watchers = Watchers(site, without="$JS.API.STREAM.UPDATE.*")
        fail_over(site, "east")
        site.bring_back("east")
        watchers.start("east")
        check("a watcher that may not fence says so", retry("its log", lambda: "ORDERS in east HAS ITS SUBJECTS" in watchers.log("east")))
        config = pathlib.Path(watchers.folder, "gate.yaml")
        config.unlink()
        check("it outlasts a missing gate.yaml", retry("its log", lambda: "keeps its old settings" in watchers.log("east")))
        Watchers(site)
        os.rename(config.with_name("account1.creds"), config.with_name("new.creds"))
        config.write_text(config.read_text(encoding="utf-8").replace("account1.creds", "new.creds"), encoding="utf-8")
        check("with the printed permissions it fences, without a restart",
              retry("the fences", lambda: fenced_in(site, "east") == set(STREAMS)))
        watchers.stop("east")


if __name__ == "__main__":
    chosen = parts.select([cluster, denied])
    require_domains()
    for part in chosen:
        part(sys.argv[1])
