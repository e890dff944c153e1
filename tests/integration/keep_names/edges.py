#!/usr/bin/env python3
"""Edge leaf nodes with mirrors and sources of the hub's streams: `check`, the applications of `status`, and the runs.

Usage: edges.py FARSHORE
"""
import base64
import json
import pathlib
import sys
import time

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parents[1] / "domains"))  # its failover.py, not the shared one

import parts
from applications import check_recordings, restart_observer
from checks import ApiError, check, retry
from deployment import ACCOUNT, Deployment
from failback import add_front_steps
from failover import is_fenced
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import Domains, require_domains
from servers import Client, free_ports, server_version, wait_for_port
from testbed import Testbed

ORIGINS = {"PRICES": {"subjects": ["prices.>"]}, "NEWS": {"subjects": ["news.>"]}, "QUIET": {"subjects": ["quiet.>"]}}
HUB = {"api": "$JS.hub.API"}
LISTS_COPIES_FROM = (2, 12, 2)


def starts_over():
    """Whether the edge's source reads NEWS again when that gets another creation time."""
    return server_version() >= (2, 15)


def repeats(guard):
    return [guard + ":NEWS"] * starts_over()


class Edge:
    """One server with a JetStream domain of its own, which dials these ports in their order."""

    def __init__(self, site, name, ports):
        self.name, self.servers, (self.port,) = name, Testbed.blank(), free_ports(1)
        remote = {"urls": [f"nats://127.0.0.1:{port}" for port in ports], "credentials": site.accounts[ACCOUNT].creds, "no_randomize": True}
        self.servers.launch(name, f"""server_name: {name}
            listen: 127.0.0.1:{self.port}
            jetstream {{domain: {name}, store_dir: "{self.servers.dir}/store"}}
            leafnodes {{remotes: [{json.dumps(remote)}]}}""")
        wait_for_port(self.port)
        retry("the edge's connection", lambda: "type" in self.request("$JS.hub.API.INFO", {}) or
              "type" in self.request("$JS.EAST.API.INFO", {}))

    def request(self, subject, body):
        client = Client(self.port)
        try:
            return client.request(subject, body) or {}
        finally:
            client.close()

    def add(self, name, **config):
        retry(name, lambda: "config" in self.request("$JS.API.STREAM.CREATE." + name, {"name": name, **config}))

    def add_copies(self, external=HUB):
        self.add("PRICES", mirror={"name": "PRICES", "external": external})
        self.add("FEED", sources=[{"name": "NEWS", "external": external}])

    def payloads(self, stream):
        found, seq = [], 1
        while "message" in (reply := self.request("$JS.API.STREAM.MSG.GET." + stream, {"seq": seq, "next_by_subj": ">"})):
            found.append(json.loads(base64.b64decode(reply["message"]["data"])))
            seq = reply["message"]["seq"] + 1
        return found

    def follow(self, site, region, word):
        """Publishes the word in the hub, and waits until both copies have it."""
        began = time.monotonic()
        for subject in ("prices.a", "news.a"):
            site.publish(subject, [word], region)
        for stream in ("PRICES", "FEED"):
            retry(f"{word} in the edge's {stream}", lambda stream=stream: word in self.payloads(stream), 240)
            check(f"the edge's {stream} has '{word}' after {time.monotonic() - began:.0f} s: {self.payloads(stream)}", True)


class Hub(Deployment):
    """Every server has the domain `hub`, and those of these regions accept leaf nodes."""

    def __init__(self, farshore, listening=("east", "west")):
        self.leaf_ports = dict(zip(listening, free_ports(len(listening)), strict=True))
        super().__init__(farshore, origins=ORIGINS, jetstream="domain: hub")

    def server_config(self, region, name):
        listener = f'leafnodes {{listen: "127.0.0.1:{self.leaf_ports[region]}"}}\n' if region in self.leaf_ports else ""
        return super().server_config(region, name) + listener


class DomainHub(Domains):
    """Both regions accept leaf nodes. With is_mapped, both also answer for the domain `hub`."""

    def __init__(self, farshore, is_mapped):
        self.is_mapped = is_mapped
        super().__init__(farshore, origins=ORIGINS)
        self.leaf_ports = {region: self.ports[self.regions[region][0]]["gateway"] for region in ("east", "west")}

    def server_config(self, region, name):
        if self.is_mapped:
            self.accounts[ACCOUNT].jwt = self.accounts[ACCOUNT].sign(mappings={"$JS.hub.API.>": [{"subject": "$JS.API.>"}]})
        listener = f'listen: "127.0.0.1:{self.ports[name]["gateway"]}", no_advertise: true, '
        return super().server_config(region, name).replace("leafnodes {remotes", "leafnodes {" + listener + "remotes")


def find_check(site):
    return next((row for row in site.json("check")["checks"] if row["id"] == "edges"), None)


def wait_until_stored(site, *edges):
    """Exactly these edges, and the copies of exactly PRICES and NEWS."""
    wanted = {("leaf node", name) for name in ("all edges", *edges)}
    wanted |= {(stream, "edge copies") for stream in ("PRICES", "NEWS") if server_version() >= LISTS_COPIES_FROM}

    def attempt():
        lines = site.stored_lines("applications")
        found = {(line["stream"], line["name"]) for line in lines if line.get("type") == "past_edge" and line["usual"]}
        if found != wanted:
            raise ApiError(found)
        return True
    retry("the observer's copy of the edges", attempt)


def wait_for_states(site, **wanted):
    """Edges by their names, and copies by their streams."""
    wanted = {name: state for name, state in wanted.items() if server_version() >= LISTS_COPIES_FROM or name not in ORIGINS}

    def attempt():
        found = site.json("status")["applications"] or {"list": []}
        if {row["stream"] or row["name"]: row["state"] for row in found["list"] if row["kind"] in ("edge", "copy")} != wanted:
            raise ApiError(found)
        return found
    found = retry(f"the states {wanted}", attempt)
    check(f"the states are {wanted}", True)
    return found


def failover_and_failback(farshore):
    with Hub(farshore) as site:
        check("there is no such check without edges", find_check(site) is None)
        shop = Edge(site, "shop", site.leaf_ports.values())
        Edge(site, "kiosk", [site.leaf_ports["east"]])
        shop.add_copies()
        shop.follow(site, "east", "before")
        wait_until_stored(site, "shop", "kiosk")
        found = find_check(site)
        if starts_over():
            check("check names the source that starts over", found["result"] == "WARN" and "again: shop/FEED" in json.dumps(found), found)
        else:
            check("prepared edges need no waiver, but are not checked", (found["result"], found["check"]) == ("GO", "NOT_CHECKED"), found)
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        restart_observer(site)  # the new one never saw east
        plan = json.dumps(site.plan("failover", retry_on=AFTER_LOSS)["guards"])
        check("the plan names that source too", ("again: shop/FEED" in plan) == starts_over(), plan)
        site.finish("failover", waive=repeats("G35"), retry_on=AFTER_LOSS)
        shop.follow(site, "west", "failed over")
        check("only a source of 2.15 starts over", shop.payloads("PRICES") == ["before", "failed over"]
              and shop.payloads("FEED").count("before") == (2 if starts_over() else 1))
        found = wait_for_states(site, shop="BACK", kiosk="MISSING", PRICES="BACK", NEWS="BACK")
        check("an edge that knows only east is named", found["state"] == "MISSING" and "kiosk" in site.farshore("status").stdout, found)
        site.forget_meta_state("east")
        site.start("east")
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        site.finish("failback", retry_on=AFTER_RESTART)
        shop.follow(site, "east", "failed back")
        wait_for_states(site, shop="STAYED", PRICES="BACK", NEWS="BACK")
        check_recordings(site)


def switchover(farshore):
    """The edge can only stay, because west has no listener."""
    with Hub(farshore, listening=("east",)) as site:
        shop = Edge(site, "shop", site.leaf_ports.values())
        shop.add_copies()
        shop.follow(site, "east", "before")
        wait_until_stored(site, "shop")
        found = find_check(site)
        check("check warns of the missing listener", found["result"] == "WARN" and "accepts leaf nodes" in json.dumps(found), found)
        site.finish("switchover")
        shop.follow(site, "west", "switched")
        check("no message is copied twice", shop.payloads("PRICES") == shop.payloads("FEED") == ["before", "switched"])
        wait_for_states(site, shop="STAYED", PRICES="BACK", NEWS="BACK")


def link_ids(site):
    return [leaf["id"] for leaf in site.monitor("east-n1", "leafz")["leafs"] if leaf["name"] == "west-n1"]


def domains(farshore):
    require_domains()
    with add_front_steps(DomainHub(farshore, True)) as site:
        shop = Edge(site, "shop", site.leaf_ports.values())
        shop.add_copies()
        shop.follow(site, "east", "before")
        wait_until_stored(site, "shop")
        found = find_check(site)
        check("check finds the prefix that both regions map", "both regions answer for $JS.hub.API" in json.dumps(found), found)
        link = link_ids(site)
        site.finish("switchover", waive=repeats("G37"))
        check("the link was not disconnected", link and link_ids(site) == link)
        shop.follow(site, "west", "switched")
        wait_for_states(site, shop="BACK", PRICES="BACK", NEWS="BACK")
        site.finish("switchover", waive=repeats("G37"), retry_on=("G27",))  # the first switchover has just created the mirrors
        check("nor was it from its other end", link_ids(site) == link)
        shop.follow(site, "east", "switched back")
        wait_for_states(site, shop="BACK", PRICES="BACK", NEWS="BACK")
        site.wait_until_mirrored()
        site.lose("east")
        site.finish("failover", waive=["G60", *repeats("G35")], retry_on=AFTER_LOSS)
        shop.follow(site, "west", "failed over")
        wait_for_states(site, shop="BACK", PRICES="BACK", NEWS="BACK")
        site.bring_back("east")
        retry("the fences", lambda: all(is_fenced(site, name) for name in ORIGINS))
        site.finish("failback", waive=repeats("G37"), retry_on=AFTER_RESTART)
        shop.follow(site, "east", "failed back")
        wait_for_states(site, shop="BACK", PRICES="BACK", NEWS="BACK")
        check_recordings(site)


def domain_of_primary(farshore):
    require_domains()
    with DomainHub(farshore, False) as site:
        check("the link is no edge", find_check(site) is None)
        Edge(site, "shop", site.leaf_ports.values()).add_copies({"api": "$JS.EAST.API"})
        wait_until_stored(site, "shop")
        found = find_check(site)
        check("check warns that west does not answer", found["result"] == "WARN" and "does not answer" in json.dumps(found), found)


def main(farshore):
    for part in parts.select([failover_and_failback, switchover, domains, domain_of_primary]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        part(farshore)


if __name__ == "__main__":
    main(*sys.argv[1:])
