#!/usr/bin/env python3
"""`check` names what a failover has left in the streams' configs, and `repair` and the failback revert it.

Every payload is unique, and each sourcing stream must get each of them once, also from new leaders.

Usage: overrides.py FARSHORE
"""
import json
import sys
import threading

from checks import ApiError, check, retry
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from servers import server_version

ORIGINS = {"ORDERS": {"subjects": ["orders.>"]}, "QUIET": {"subjects": ["quiet.>"]},
           "FULL": {"subjects": ["full.>"], "discard": "new", "max_msgs": 10}}
SOURCING = {
    "PLAIN": ("west", {"name": "ORDERS"}),
    "LATE": ("west", {"name": "ORDERS", "opt_start_seq": 2}),
    "EDITED": ("west", {"name": "ORDERS"}),
    "PURGED": ("east", {"name": "ORDERS"}),
    "WAITING": ("east", {"name": "QUIET", "subject_transforms": [{"src": "quiet.>", "dest": "copy.>"}]}),
}


class Story:
    def __init__(self, site):
        self.site, self.sent = site, {"ORDERS": [], "QUIET": []}
        self.omitted = {"LATE": 1}  # how many of its source's first messages a stream must lack
        self.configs = {}

    def publish(self, source, region, count=1):
        for _ in range(count):
            payload = f"{source}-{len(self.sent[source])}"
            self.site.publish(source.lower() + ".a", [payload], region)
            self.sent[source].append(payload)

    def audit(self, when, names=SOURCING):
        def compare(name):
            wanted = self.sent[SOURCING[name][1]["name"]][self.omitted.get(name, 0):]
            if (found := [json.loads(text) for text in self.site.payloads(name)]) != wanted:
                raise ApiError(f"{name} has {found} instead of {wanted}")
            return True

        for name in names:
            retry(f"{name} {when}", lambda name=name: compare(name), 90)
        check(f"no stream has a gap or a duplicate {when}", True)

    def config(self, name):
        return {**self.site.info(name)["config"], "placement": None}

    def update(self, name, **changes):
        self.site.ask("STREAM.UPDATE." + name, {**self.site.info(name)["config"], **changes})

    def expect_overridden(self, when, names):
        found = {name: config for name, own in self.configs.items() if (config := self.config(name)) != own}
        check(f"only {sorted(names)} differ from their owners' configs {when}", set(found) == names, found)

    def expect_warnings(self, names):
        found = next(row for row in self.site.json("check")["checks"] if row["id"] == "overrides")
        warned = {item["name"].split("/")[-1] for item in found["items"] if item["result"] == "WARN"}
        check(f"check warns of {sorted(names)}", warned == names, found)

    def fail_over(self):
        site = self.site
        self.publish("ORDERS", "east", 5)
        self.publish("QUIET", "east", 3)
        site.publish("full.a", list("abcdef"), "east")
        self.update("FULL", max_msgs=4)
        for name, (region, source) in SOURCING.items():
            site.add_stream(ACCOUNT, region, name, subjects=[name.lower()], sources=[source], metadata={"team": "shop"})
            if region == "east":
                site.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name})
        self.audit("at first")
        self.configs = {name: self.config(name) for name in (*SOURCING, "FULL")}
        site.wait_until_saved("purged", "waiting")
        site.lose("east")
        site.finish("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
        self.expect_overridden("after the failover", set(self.configs))
        self.expect_warnings(set())
        plan = site.json("plan", "repair")
        check("a repair leaves what is still needed", plan["lack"].startswith("nothing to repair"), plan)

    def repair_under_load(self):
        def write():
            while not is_done.wait(0.02):
                self.publish("ORDERS", "west")

        is_done, writer = threading.Event(), threading.Thread(target=write)
        writer.start()
        try:
            self.site.finish("repair")
        finally:
            is_done.set()
            writer.join()

    def repair(self):
        self.configs["EDITED"]["sources"] = [{"name": "ORDERS", "opt_start_seq": 3}]
        self.publish("ORDERS", "west")
        self.audit("after the failover")
        self.update("EDITED", sources=self.configs["EDITED"]["sources"])
        self.site.ask("STREAM.PURGE.FULL", {"keep": 2})
        self.expect_warnings(set(self.configs) - {"WAITING"})
        self.site.finish("repair", "--streams", "LATE")
        self.expect_overridden("after the repair of one stream", set(self.configs) - {"LATE"})
        self.repair_under_load()
        self.expect_overridden("after the repair", {"WAITING"})
        self.expect_warnings(set())
        check("the lower limit has removed nothing", len(self.site.payloads("FULL")) == 2)
        for name in SOURCING:
            self.site.ask("STREAM.LEADER.STEPDOWN." + name)
        self.publish("ORDERS", "west")
        self.publish("QUIET", "west")
        self.audit("under new leaders")

    def fail_back(self):
        site = self.site
        site.ask("STREAM.PURGE.PURGED")  # its next leader may find no position, so it needs a start again
        self.omitted["PURGED"] = len(self.sent["ORDERS"])
        site.start("east")
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        site.finish("failback", retry_on=AFTER_RESTART)
        self.expect_overridden("after the failback", {"PURGED"})
        check("the stream with the lower limit has moved whole", len(site.payloads("FULL")) == 2)
        self.publish("ORDERS", "east")
        self.publish("QUIET", "east")
        self.audit("after the failback")
        site.finish("repair", "--streams", "PURGED", "--max-erase", str(self.omitted["PURGED"]), retry_on=AFTER_RESTART)
        self.expect_overridden("at the end", set())

    def recreate_source(self):
        self.site.ask("STREAM.DELETE.ORDERS")
        self.site.add_stream(ACCOUNT, "east", "ORDERS", **ORIGINS["ORDERS"])
        self.publish("ORDERS", "east", 10)
        self.audit("from a recreated source", ["PLAIN", "PURGED"])


def main(farshore):
    if server_version() < (2, 15):
        print("only nats-server 2.15 and later report the position of a source: skipped")
        sys.exit(77)
    with Deployment(farshore, servers=3, origins=ORIGINS, has_tails=False) as site:
        story = Story(site)
        story.fail_over()
        story.repair()
        story.fail_back()
        story.recreate_source()


if __name__ == "__main__":
    main(sys.argv[1])
