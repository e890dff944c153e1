"""Planned moves while pods keep declaring their streams and consumers. Each stream must end with its owner's config.

usage: move_declaring.py FARSHORE
"""
import collections
import json
import signal
import sys
import threading

import parts
from deployment import ACCOUNT, ORIGINS, Deployment, check, server_version
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from move import HOME, is_placed, start_verb, wait_for, wait_for_lock
from operator_mode import retry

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
    regions = {name: (site.region_of(name), site.region_of(name + "_MIRROR")) for name in site.origins}
    check(f"origins are in {primary}, and mirrors in {standby}", set(regions.values()) == {(primary, standby)}, regions)


def check_configs(site, configs):
    now = configs_of(site, configs)
    check("no config has changed", now == configs, {name: config for name, config in now.items() if config != configs[name]})
    for name in set(configs) & set(site.origins):
        for region in ("east", "west"):
            site.ask("STREAM.CREATE." + name, declared(site, name), region)


def switch_over(site, *options):
    site.finish("switchover", *options, waive=["G13", *DETACHED], retry_on=BEFORE_MOVE + AFTER_KILLED_RUN)


def fill(site):
    for subject in ("events.a", "tagged.a"):
        site.publish(subject, [{"text": "x" * 20_000}] * BACKLOG, "east")
    site.wait_until_mirrored()


def check_backlog(site):
    for stream, durable in DURABLES:
        pending = site.ask(f"CONSUMER.INFO.{stream}.{durable}")["num_pending"]
        check(f"{stream} has all {BACKLOG} messages for {durable}", pending == len(site.payloads(stream)) == BACKLOG, pending)
    left = site.ask("CONSUMER.NAMES.EVENTS")["consumers"]
    check("the run has left no consumer of its own", not any(name.startswith("FARSHORE_") for name in left), left)


def switchovers(farshore, servers=3):
    with Deployment(farshore, servers=servers, origins=STREAMS, consumers=DURABLES) as site:
        configs, apps = configs_of(site, STREAMS), site.start_apps("a")
        fill(site)
        for region in ("west", "east"):
            with Pods(site, set(STREAMS) - {"KV_PREFS"}):  # no pod helps to restore the bucket's config
                switch_over(site)
            check_regions(site, region)
            check_configs(site, configs)
            check_backlog(site)
        apps.wait_until_working()
        site.audit(apps)


def switchovers_of_one_replica(farshore):
    if server_version() >= (2, 15):
        switchovers(farshore, 1)
        return
    # Older servers cannot move such a stream while it is updated. The run repairs it, and tries again.
    with Deployment(farshore, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        configs = configs_of(site, ["ORDERS"])
        site.publish("orders.a", [{"text": "x" * 20_000}] * BACKLOG, "east")
        process = start_verb(site, "switchover")
        wait_for(process, "the origin is moving", lambda: is_placed(site, "ORDERS", "west"))
        site.request("$JS.API.STREAM.UPDATE.ORDERS", declared(site, "ORDERS"))
        output = process.communicate()[0]
        check("one update does not stop the run", json.loads(output.splitlines()[-1])["result"] == "DONE", output)
        check_regions(site, "west")
        with Pods(site, ["ORDERS"]):
            result = site.act("switchover", waive=["G13"], retry_on=BEFORE_MOVE)
        check("endless updates stop the run before the move", "another client keeps updating it" in result["text"], result)
        check_configs(site, configs)
        check("no message is lost", len(site.payloads("ORDERS")) == BACKLOG)


def old_messages_vanish(farshore):
    """Before 2.15, a rare race leaves the new replica with only the newest messages. A purge has the same result at will."""
    with Deployment(farshore, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.publish("orders.a", [{"text": "x" * 20_000}] * BACKLOG, "east")
        site.wait_until_mirrored()
        process = start_verb(site, "switchover")
        wait_for(process, "the origin is moving", lambda: site.info("ORDERS")["cluster"].get("replicas"))
        process.send_signal(signal.SIGSTOP)
        site.publish("orders.a", [{"text": "new"}], "east")
        site.ask("STREAM.PURGE.ORDERS", {"keep": 1})
        process.send_signal(signal.SIGCONT)
        result = json.loads(process.communicate()[0].splitlines()[-1])
        check("the run stops, and reports the loss", result["result"] == "STOPPED" and "HAS LOST" in result["text"], result)
        check("the mirror still has the messages", len(site.payloads("ORDERS_MIRROR")) >= BACKLOG)


def failback(farshore):
    with Deployment(farshore, origins=STREAMS, consumers=DURABLES) as site:
        configs = configs_of(site, STREAMS)
        fill(site)
        site.wait_until_observed("archive")
        site.lose("east")
        site.finish("failover", waive=["G23:JOBS", "G23:EVENTS"], retry_on=AFTER_LOSS)
        site.start("east")
        with Pods(site, {"JOBS", "EVENTS"}):
            site.finish("failback", waive=DETACHED, retry_on=AFTER_RESTART)
        check_regions(site, "east")
        check_configs(site, configs)
        check_backlog(site)


def tags_and_a_killed_run(farshore):
    """No server of west has the tag of LOCAL, and none of east that of the mirror of ORDERS."""
    origins = {"ORDERS": STREAMS["ORDERS"], "LOCAL": {"subjects": ["local.>"], "placement": {"tags": ["region:east"]}}}
    with Deployment(farshore, origins=origins) as site:
        mirror = site.info("ORDERS_MIRROR")["config"]
        site.ask("STREAM.UPDATE.ORDERS_MIRROR", {**mirror, "placement": {"cluster": "west", "tags": ["region:west"]}})
        configs = configs_of(site, [*origins, "ORDERS_MIRROR", "LOCAL_MIRROR"])
        site.wait_until_observed()
        process = start_verb(site, "switchover")
        wait_for(process, "the origin is moving", lambda: len(site.info("ORDERS")["cluster"].get("replicas", ())) > 0)
        process.kill()
        wait_for_lock(site)
        switch_over(site)
        check_regions(site, "west")
        check_configs(site, {"ORDERS": configs["ORDERS"]})
        switch_over(site)
        check_regions(site, "east")
        check_configs(site, configs)


def pod_names_the_old_region(farshore):
    """Its update moves the stream back, and no run can prevent that."""
    with Deployment(farshore, origins={"ORDERS": {**ORIGINS["ORDERS"], "placement": {"cluster": "east"}}}) as site:
        with Pods(site, ["ORDERS"], ["east"]):
            result = site.act("switchover", waive=["G13"], retry_on=BEFORE_MOVE)
        check("the run stops, and names the cause", result["result"] == "STOPPED" and "another client" in result["text"], result)
        print(result["text"])
        check("the mirror still knows the home", json.loads(site.info("ORDERS_MIRROR")["config"]["metadata"][HOME]) == {"cluster": "east"})
        retry("the end of the pod's move", lambda: not site.info("ORDERS")["cluster"].get("replicas"))
        switch_over(site, "--to", "west")
        check_regions(site, "west")


def main():
    if server_version() < (2, 12):
        print("these moves need nats-server 2.12: skipped")
        sys.exit(77)
    for part in parts.select([switchovers, switchovers_of_one_replica, old_messages_vanish, failback, tags_and_a_killed_run,
                              pod_names_the_old_region]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
