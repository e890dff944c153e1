"""Regions that no gateways join: healthy reads as healthy, a killed region reads as DOWN, and nothing is failed over."""
import glob
import os
import signal

from operator_mode import retry
from scenario import run, urls
from servers import check, free_ports

PAIR = {"east": "primary", "west": "standby"}


def leaf_nodes(scenario, size, shares_system, name=None):
    """east is the hub of west. Each has its own JetStream domain, and with size 1 no cluster block."""
    hubs = free_ports(size)
    for region in PAIR:
        routes = free_ports(size)
        for i in range(size):
            cluster = f'cluster {{name: {region}, listen: "127.0.0.1:{routes[i]}", routes: {urls(routes)}}}\n' if size > 1 else ""
            remotes = ", ".join(f'{{url: "nats://{user}:{user}@127.0.0.1:{hubs[0]}", account: {account}}}'
                                for user, account in [("app", "APP"), ("sys", "SYS")][:1 + shares_system])
            leaf = f'listen: "127.0.0.1:{hubs[i]}"' if region == "east" else f"remotes: [{remotes}]"
            scenario.server(region, f"{cluster}leafnodes {{{leaf}}}", name and f"{name}-{i}", f"domain: {region}-js")
    east, west = scenario.client("east"), scenario.client("west")
    scenario.configure(PAIR)
    scenario.add_buckets(west)
    east.add("ORDERS", subjects=["orders.>"])
    east.publish("orders.a", 20)
    west.add("ORDERS", mirror={"name": "ORDERS", "external": {"api": "$JS.east-js.API"}})
    west.wait_for_sequence("ORDERS", 20)


def one_cluster(scenario, regions, tagged):
    routes = free_ports(len(regions))
    for region, route in zip(regions, routes, strict=True):
        tags = f'server_tags: ["region:{region}"]' if tagged else ""
        scenario.server(region, f'cluster {{name: main, listen: "127.0.0.1:{route}", routes: {urls(routes)}}}\n{tags}')
    client = scenario.client(regions[0])
    client.add("ORDERS", subjects=["orders.>"], num_replicas=3)
    client.publish("orders.a", 20)
    return client
