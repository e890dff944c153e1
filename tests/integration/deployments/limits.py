"""The check `limits` against the limits of accounts and servers, as real servers report and apply them.

Usage: limits.py FARSHORE
"""
import json

from operator_mode import SuperCluster, retry
from scenario import ACCOUNTS, ROLES, run
from servers import check


def add_consumer(client, stream, name):
    client.must(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{name}",
                {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit"}})


def max_consumers_applies_to_each_stream(scenario):
    east, west = scenario.standard(accounts=ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_consumers: 2}"))
    for stream in ("A", "B"):
        scenario.mirrored(stream, 1)
        add_consumer(east, stream, "worker")
        add_consumer(east, stream, "audit")
    limits = scenario.checks()["limits"]
    check("two streams with two consumers each fit", limits["result"] == "GO", limits)
    add_consumer(west, "A_MIRROR", "reader")
    limits = scenario.checks()["limits"]
    check("a mirror's own consumer leaves no room for them", limits["result"] == "WARN" and
          "A_MIRROR would have 3 consumers" in json.dumps(limits), limits)


def max_ha_assets_limits_replicated_consumers(scenario):
    if "-2.9." in scenario.servers.path or "-2.10." in scenario.servers.path:
        print("servers before 2.11 do not report their limits")
        return
    east, west = scenario.standard({"east": 1, "west": 2, "arbiter": 1}, jetstream="limits {max_ha_assets: 2}")
    scenario.mirrored("A", 1, mirror={"num_replicas": 2})
    add_consumer(east, "A", "first")
    limits = scenario.checks()["limits"]
    check("the mirror and one consumer fit", limits["result"] == "GO", limits)
    add_consumer(east, "A", "second")
    limits = scenario.checks()["limits"]
    check("a second consumer does not", limits["result"] == "WARN" and "max_ha_assets allows 2" in json.dumps(limits), limits)
    add_consumer(west, "A_MIRROR", "first")
    response = west.request("$JS.API.CONSUMER.DURABLE.CREATE.A_MIRROR.second",
                            {"stream_name": "A_MIRROR", "config": {"durable_name": "second", "ack_policy": "explicit"}})
    check("the servers refuse it, or (2.12) leave it without a Raft group", "raft_group" not in json.dumps(response), response)


class Tiered(SuperCluster):
    def server_config(self, region, name):
        if "TIERED" not in self.accounts:
            tier = {"mem_storage": 0, "disk_storage": 100_000, "streams": -1, "consumer": -1}
            self.accounts["TIERED"] = self.operator.account("TIERED", has_jetstream=False, tiered_limits={"R1": tier})
        return super().server_config(region, name)


def a_full_tier_is_a_stop(scenario):
    with Tiered(accounts=(), has_tls=False) as nats:
        nats.add_stream("TIERED", "east", "A", subjects=["a"])
        nats.add_stream("TIERED", "west", "A_MIRROR", mirror={"name": "A"})
        nats.add_stream("TIERED", "west", "FILLER", subjects=["filler"])
        ack = nats.client("TIERED", "west").request("filler", "x" * 95_000)
        check("the tier takes 95 %", ack and ack.get("seq") == 1, ack)
        retry("the usage", lambda: nats.api("TIERED", "west", "INFO")["tiers"]["R1"]["storage"] > 0)
        system, app = ({"creds_file": nats.accounts[name].creds} for name in ("SYS", "TIERED"))
        with open(scenario.config, "w", encoding="utf-8") as file:
            json.dump({"version": 1, "nats": {"view": system, "operator": {"sys": system, "app": app}},
                       "regions": [{"name": name, "role": role, "nats": {"urls": nats.urls(name)}} for name, role in ROLES.items()]}, file)
        limits = scenario.checks()["limits"]
        check("the check sees it", limits["result"] == "STOP" and "of storage used" in json.dumps(limits), limits)


run(max_consumers_applies_to_each_stream, max_ha_assets_limits_replicated_consumers, a_full_tier_is_a_stop)
