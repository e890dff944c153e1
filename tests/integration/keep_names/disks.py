"""A watcher and its server's disk: a hung watcher, a deleted stream, and the set-aside folders after a failover.

usage: disks.py FARSHORE
"""
import contextlib
import glob
import json
import os
import sys

from checks import check, retry
from deployment import ORIGINS, Deployment
from gate import EAST, TAIL, check_tail, fail_over, frozen, gate, unreplicated
from guards import AFTER_RESTART
from watcher import log_of, wait_until_sound, watch


class Site(Deployment):
    """Only east has a gate."""

    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("server_tags: [", 'server_tags: ["farshore:gate", ') if region == "east" else config

    def set_aside(self, pattern):
        return glob.glob(os.path.join(self.dir, EAST, "set-aside", pattern), recursive=True)

    def watcher(self):
        (found,) = self.json("status")["watchers"]
        return found


def check_hung_watcher(site, watcher):
    site.add_stream("SHOP", "east", "BRIEF", subjects=["brief"])
    site.publish("brief", ["personal"], "east")
    retry("the links of BRIEF", lambda: site.set_aside("links/now/*/streams/BRIEF/msgs/*.blk"))
    found = site.watcher()
    check("status has the watcher and its disk", found["state"] == "UP" and found["free_bytes"] > 0 and found["folders"] == 0, found)
    with frozen(watcher):
        done = site.farshore("status")
        check("a hung watcher is a warning",
              done.returncode == 1 and "SILENT" in done.stdout and "next: restart `farshore gate watch`" in done.stdout, done)
        site.ask("STREAM.DELETE.BRIEF")
        site.add_stream("SHOP", "west", "BRIEF", subjects=["brief"])
    retry("the release of a stream that was recreated meanwhile", lambda: not site.set_aside("**/BRIEF"))
    site.ask("STREAM.DELETE.BRIEF")


def check_failback(site):
    (folder,) = site.set_aside("streams/*/ORDERS/*")
    account, _, stamp = folder.split("/")[-3:]
    os.makedirs(os.path.join(site.dir, EAST, "set-aside/unidentified", account, "OLD/T-1/stream"))
    retry("both folders in status", lambda: site.watcher()["folder_streams"] == "ORDERS, OLD")
    with contextlib.closing(site.client("SYS", "west")) as client:
        reply = client.request("farshore.gate.delete." + EAST,
                               {"server": EAST, "folders": [{"account_key": account, "stream": "ORDERS", "stamp": stamp}]})
    check("a system user alone has nothing deleted", reply.get("retry") == "key" and os.path.isdir(folder), reply)
    plan = site.plan("failback", retry_on=AFTER_RESTART)
    steps = [step["id"] for step in plan["steps"]]
    check("the plan deletes between the import and the move",
          steps.index("import.ORDERS") < steps.index("clear." + EAST) < steps.index("move.ORDERS"), steps)
    disks = [(row["state"], row["check"]) for row in plan["guards"] if row["id"] == "G68"]
    check("it has counted the disk", disks == [("GO", "CHECKED")], plan["guards"])
    site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
    check_tail(site)
    check("only the recovered folder is gone", not os.path.exists(folder) and site.set_aside("unidentified/*/OLD"), log_of(site, EAST))


def check_clear(site):
    text = site.farshore("status").stdout
    check("status lists the other one, and how to decide", "OLD" in text and "farshore plan clear --from east" in text, text)
    plan = site.plan("clear", "--from", "east", retry_on=AFTER_RESTART)
    check("its deletion needs a waiver", [row["id"] for row in plan["guards"] if row["state"] != "GO"] == ["G69"], plan["guards"])
    site.finish("clear", "--from", "east", waive=["G69"], retry_on=AFTER_RESTART)
    check("no folder is left", not site.set_aside("unidentified/*") and site.watcher()["folders"] == 0, log_of(site, EAST))
    check("nor is the confirmation", "farshore.clear" not in json.dumps(site.info("FARSHORE_JOURNAL")["config"]))


def main(farshore):
    with Site(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False) as site:
        watcher = watch(site, EAST)
        wait_until_sound(site)
        site.observer.kill()  # only the observer knows that a silent watcher ever ran, and a new one polls at once
        site.start_observer()
        site.wait_until_saved()
        check_hung_watcher(site, watcher)
        site.publish("orders.new", ["first"], "east")
        with unreplicated(site):
            site.publish("orders.new", TAIL, "east")
        watcher.kill()
        watcher.wait()
        fail_over(site)
        check("the gate sets ORDERS aside", "ORDERS was replaced" in gate(site, EAST).stdout)
        site.start("east")
        site.wait_for_meta_leader()
        watch(site, EAST)
        wait_until_sound(site)
        check_failback(site)
        check_clear(site)


if __name__ == "__main__":
    main(sys.argv[1])
