"""Planned moves while pods keep declaring their streams and consumers. Each stream must end with its owner's config.

usage: move_declaring.py FARSHORE
"""
import collections
import json
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from on_call import AFTER_MOVE, skip_old_servers
from servers import server_version

HOME = "farshore.home"
NONE = {"placement": None}
STREAMS = {
    "ORDERS": {**ORIGINS["ORDERS"], **NONE},
    "JOBS": {**ORIGINS["JOBS"], **NONE},
    "EVENTS": {"subjects": ["events.>"], "retention": "interest", **NONE},
    "TAGGED": {"subjects": ["tagged.>"], "placement": {"tags": ["!gpu"]}},  # every server matches
    "KV_PREFS": {**ORIGINS["KV_PREFS"], **NONE},
}
DURABLES = {("EVENTS", "reader"): {}, ("EVENTS", "archive"): {}, ("TAGGED", "reader"): {}}
BACKLOG = 300
DETACHED = ["G37:JOBS", "G37:EVENTS"]


def declared(site, name):
    config = {"name": name, "num_replicas": min(3, len(site.regions["east"])), **site.origins[name]}
    return {key: value for key, value in config.items() if value is not None}


class Pods:
    """One pod in each region for each stream. Until the block ends, it sends what CreateOrUpdateStream, CreateStream and
    CreateOrUpdateConsumer send."""

    def __init__(self, site, streams, regions=("east", "west")):
        self.site, self.is_over, self.answers = site, threading.Event(), collections.Counter()
        self.threads = [threading.Thread(target=self.run, args=(name, region)) for name in streams for region in regions]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, kind, value, trace):
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        print("the pods' answers:", dict(self.answers))

    def run(self, name, region):
        config, client = declared(self.site, name), self.site.client(ACCOUNT, region)
        requests = [(f"STREAM.UPDATE.{name}", config), (f"STREAM.CREATE.{name}", config)]
        requests += [(f"CONSUMER.CREATE.{name}.{durable}",
                      {"stream_name": name, "config": {"durable_name": durable, "ack_policy": "explicit"}})
                     for stream, durable in DURABLES if stream == name]
        while not self.is_over.wait(0.2):
            for subject, body in requests:
                reply = client.request("$JS.API." + subject, body)
                self.answers[subject.rpartition(".")[0], reply.get("error", {}).get("err_code", "ok") if reply else "timeout"] += 1
        client.close()


def configs_of(site, names):
    def without_server_notes(config):
        return {**config, "metadata": {key: value for key, value in config.get("metadata", {}).items() if not key.startswith("_nats.")}}
    return {name: without_server_notes(site.info(name)["config"]) for name in names}


def check_regions(site, primary):
    standby = "west" if primary == "east" else "east"
    regions = {name: (site.region_of(name), site.region_of(site.mirror_of(name))) for name in site.origins}
    check(f"origins are in {primary}, and mirrors in {standby}", set(regions.values()) == {(primary, standby)}, regions)


def check_configs(site, configs):
    now = configs_of(site, configs)
    check("no config has changed", now == configs, {name: config for name, config in now.items() if config != configs[name]})
    for name in set(configs) & set(site.origins):
        for region in ("east", "west"):
            site.ask("STREAM.CREATE." + name, declared(site, name), region)


def switch_over(site, *options, retry_on=()):
    site.finish("switchover", *options, waive=["G13", *DETACHED], retry_on=retry_on)


def start_switchover(site):
    return site.spawn(*site.run_words("switchover", site.plan("switchover"), waive=["G13"]), "--json")


def result_of(process):
    process.wait()
    with open(process.log, encoding="utf-8") as log:
        return json.loads([line for line in log if line.startswith("{")][-1])


def wait_until_moving(site, process):
    """A small stream moves within two seconds."""
    with site.client(ACCOUNT, "west") as client:
        while not (client.request("$JS.API.STREAM.INFO.ORDERS", {}) or {}).get("cluster", {}).get("replicas"):
            if process.poll() is not None:
                sys.exit(f"the run has ended before ORDERS moved: {result_of(process)}")
            time.sleep(0.02)


def fill(site):
    for subject in ("events.a", "tagged.a"):
        site.publish(subject, [{"text": "x" * 20_000}] * BACKLOG, "east")
    site.wait_until_mirrored()


def check_backlog(site):
    for stream, durable in DURABLES:
        pending = site.ask(f"CONSUMER.INFO.{stream}.{durable}")["num_pending"]
        check(f"{stream} has all {BACKLOG} messages for {durable}", pending == len(site.payloads(stream)) == BACKLOG, pending)
    left = site.ask("CONSUMER.NAMES.EVENTS")["consumers"]
    check("the run has left no consumer of its own",
          not any(name.startswith("FARSHORE_") for name in left), left)


def switchovers(farshore):
    with Deployment(farshore, origins=STREAMS, consumers=DURABLES) as site:
        configs = configs_of(site, STREAMS)
        fill(site)
        for region, retry_on in (("west", ()), ("east", AFTER_MOVE)):
            with Pods(site, set(STREAMS) - {"KV_PREFS"}):  # no pod helps to restore the bucket's config
                switch_over(site, retry_on=retry_on)
            check_regions(site, region)
            check_configs(site, configs)
            check_backlog(site)


def switchovers_of_one_replica(farshore):
    if server_version() >= (2, 15):
        switchovers(farshore)
        return
    # Older servers cannot move such a stream while it is updated. The run repairs it, and tries again.
    with Deployment(farshore, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        configs = configs_of(site, ["ORDERS"])
        site.publish("orders.a", [{"text": "x" * 20_000}] * BACKLOG, "east")
        site.wait_until_mirrored()
        process = start_switchover(site)
        wait_until_moving(site, process)
        site.request("$JS.API.STREAM.UPDATE.ORDERS", declared(site, "ORDERS"))
        result = result_of(process)
        check("one update does not stop the run", result["result"] == "DONE", result)
        check_regions(site, "west")
        with Pods(site, ["ORDERS"]):
            result = site.act("switchover", waive=["G13"], retry_on=AFTER_MOVE)
        check("endless updates stop the run before the move", "another client keeps updating it" in result["text"], result)
        check_configs(site, configs)
        check("no message is lost", len(site.payloads("ORDERS")) == BACKLOG)


def check_tags_after_a_killed_run(site):
    """No server of west has the tag of LOCAL, and none of east that of the mirror of ORDERS."""
    mirror = site.info("ORDERS_MIRROR")["config"]
    site.ask("STREAM.UPDATE.ORDERS_MIRROR", {**mirror, "placement": {"cluster": "west", "tags": ["region:west"]}})
    configs = configs_of(site, [*site.origins, "ORDERS_MIRROR", "LOCAL_MIRROR"])
    site.wait_until_saved()
    process = start_switchover(site)
    wait_until_moving(site, process)
    process.kill()
    retry("the origin's arrival", lambda: site.region_of("ORDERS") == "west")
    check("both copies are in west", site.region_of("ORDERS_MIRROR") == "west")
    site.expire_lock()
    check("a new plan goes the same way", site.plan("switchover", retry_on=AFTER_MOVE)["to"] == "west")
    switch_over(site, retry_on=AFTER_MOVE)
    check_regions(site, "west")
    check_configs(site, {"ORDERS": configs["ORDERS"]})
    switch_over(site, retry_on=AFTER_MOVE)
    check_regions(site, "east")
    check_configs(site, configs)


def check_pod_that_names_the_old_region(site):
    """Its update moves the stream back, and no run can prevent that."""
    site.origins["ORDERS"] = {**ORIGINS["ORDERS"], "placement": {"cluster": "east"}}
    site.ask("STREAM.UPDATE.ORDERS", declared(site, "ORDERS"))
    with Pods(site, ["ORDERS"], ["east"]):
        result = site.act("switchover", waive=["G13"], retry_on=AFTER_MOVE)
    check("the run stops, and names the cause", result["result"] == "STOPPED" and "another client" in result["text"], result)
    check("the mirror still knows the home", json.loads(site.info("ORDERS_MIRROR")["config"]["metadata"][HOME]) == {"cluster": "east"})
    retry("the end of the pod's move", lambda: not site.info("ORDERS")["cluster"].get("replicas"))
    switch_over(site, "--to", "west", retry_on=AFTER_MOVE)
    check_regions(site, "west")


def placements(farshore):
    origins = {"ORDERS": STREAMS["ORDERS"], "LOCAL": {"subjects": ["local.>"], "placement": {"tags": ["region:east"]}}}
    with Deployment(farshore, origins=origins) as site:
        check_tags_after_a_killed_run(site)
        check_pod_that_names_the_old_region(site)


def read_objects(farshore):
    """Before 2.15, a consumer that is created during a move may land on an old replica, which then stays while the consumer exists."""
    with Deployment(farshore, servers=2, origins={name: ORIGINS[name] for name in ("ORDERS", "OBJ_FILES")}) as site:
        configs, apps = configs_of(site, site.origins), site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_saved()
        process = start_switchover(site)
        # As nats.js reads an object: it leaves the ordered consumer to expire.
        reader = {"ack_policy": "none", "num_replicas": 1, "inactive_threshold": 300 * 10**9}
        body = json.dumps({"stream_name": "OBJ_FILES", "config": reader})
        with site.client(ACCOUNT, "west") as client:
            while process.poll() is None:
                client.send(f"PONG\r\nPUB $JS.API.CONSUMER.CREATE.OBJ_FILES _INBOX.unread {len(body)}\r\n{body}\r\n")
                time.sleep(0.2)
        result = result_of(process)
        check("the switchover is DONE", result["result"] == "DONE", result)
        apps.wait_until_working()
        check_regions(site, "west")
        moved = {name: {**config, "placement": {"cluster": "west"}} for name, config in configs.items()}
        check("only the placements have changed", configs_of(site, configs) == moved, configs_of(site, configs))
        site.audit(apps)


def main():
    for part in parts.select([switchovers_of_one_replica, placements, read_objects]):
        skip_old_servers()
        part(sys.argv[1])


if __name__ == "__main__":
    main()
