"""The check `limits` against the limits of accounts and servers, as real servers report and apply them.

Usage: limits.py FARSHORE
"""
import json

from checks import expect, retry
from testbed import ACCOUNTS, Testbed, run


def add_consumer(client, stream, name):
    client.must(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{name}",
                {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit"}})


def max_consumers_applies_to_each_stream(scenario, east, west):
    for stream in ("B", "C"):
        scenario.mirrored(stream, 1)
        add_consumer(east, stream, "worker")
        add_consumer(east, stream, "audit")
    limits = scenario.checks()["limits"]
    expect("two streams with two consumers each fit", limits["result"] == "GO", limits)
    add_consumer(west, "B_MIRROR", "reader")
    limits = scenario.checks()["limits"]
    expect("a mirror's own consumer leaves no room for them", limits["result"] == "WARN" and
           "B_MIRROR would have 3 consumers" in json.dumps(limits), limits)
    west.must("$JS.API.CONSUMER.DELETE.B_MIRROR.reader")


def max_ha_assets_limits_replicated_consumers(scenario, east, west):
    """Servers report this limit from 2.11 on."""
    scenario.mirrored("A", 1, mirror={"num_replicas": 2})
    add_consumer(east, "A", "first")
    limits = scenario.checks()["limits"]
    expect("the mirror and one consumer fit", limits["result"] == "GO", limits)
    add_consumer(east, "A", "second")
    limits = scenario.checks()["limits"]
    expect("a second consumer does not", limits["result"] == "WARN" and "max_ha_assets allows 2" in json.dumps(limits), limits)
    add_consumer(west, "A_MIRROR", "first")
    response = west.request("$JS.API.CONSUMER.DURABLE.CREATE.A_MIRROR.second",
                            {"stream_name": "A_MIRROR", "config": {"durable_name": "second", "ack_policy": "explicit"}})
    expect("the servers refuse it, or (2.12) leave it without a Raft group", "raft_group" not in json.dumps(response), response)


def consumer_limits(scenario):
    clients = scenario.standard({"east": 1, "west": 2, "arbiter": 1}, jetstream="limits {max_ha_assets: 2}",
                                accounts=ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_consumers: 2}"))
    max_consumers_applies_to_each_stream(scenario, *clients)
    max_ha_assets_limits_replicated_consumers(scenario, *clients)


def a_full_tier_is_a_stop(scenario):
    tiers = {"R1": {"mem_storage": 0, "disk_storage": 100_000, "streams": -1, "consumer": -1}}
    with Testbed(accounts={"TIERED": {"has_jetstream": False, "tiered_limits": tiers}}, has_tls=False, farshore=scenario.program) as nats:
        nats.add_stream("TIERED", "east", "A", subjects=["a"])
        nats.add_stream("TIERED", "west", "A_MIRROR", mirror={"name": "A"})
        nats.add_stream("TIERED", "west", "FILLER", subjects=["filler"])
        ack = nats.client("TIERED", "west").request("filler", "x" * 95_000)
        expect("the tier takes 95 %", ack and ack.get("seq") == 1, ack)
        retry("the usage", lambda: nats.api("TIERED", "west", "INFO")["tiers"]["R1"]["storage"] > 0)
        nats.configure()
        limits = nats.checks()["limits"]
        expect("the check sees it", limits["result"] == "STOP" and "of storage used" in json.dumps(limits), limits)


run(consumer_limits, a_full_tier_is_a_stop)
