#!/usr/bin/env python3
"""A super-cluster with edge leaf nodes that connect the system account, and one with a JetStream domain for each cluster.

usage: edges.py FARSHORE
"""
import json
import os
import re
import subprocess
import sys

import parts
from checks import expect, failed, retry
from operator_mode import write_context
from servers import Client, free_ports, wait_for_port
from testbed import Testbed

FARSHORE = sys.argv[1]
CLUSTERS = {"east": ["e1", "e2"], "west": ["w1", "w2"]}
EDGES = {"shop": ["s1", "s2"], "till": ["till"]}
CAUSE = "different JetStream domains"
ACCOUNTS = """accounts {APP {jetstream: enabled, users: [{user: app, password: app}]}, SYS {users: [{user: sys, password: sys}]}}
    system_account: SYS
    """


class Site(Testbed):
    def __init__(self):
        super().__init__({}, accounts=None, has_tls=False)
        names = [name for members in (*CLUSTERS.values(), *EDGES.values()) for name in members]
        self.ports = {name: dict(zip(("client", "route", "gateway", "leaf"), free_ports(4), strict=True)) for name in names}
        for name in ("e1", "till"):
            for user in ("sys", "app"):
                write_context(os.path.join(self.dir, ".config"), f"{user}-{name}", self.urls([name], "client"), user=user, password=user)

    def urls(self, names, kind, login=""):
        return [f"nats://{login}127.0.0.1:{self.ports[name][kind]}" for name in names]

    def start_member(self, name, cluster, domain, more):
        members, ports = {**CLUSTERS, **EDGES}[cluster], self.ports[name]
        if len(members) > 1:
            more += f"cluster {{name: {cluster}, listen: 127.0.0.1:{ports['route']}, routes: {json.dumps(self.urls(members, 'route'))}}}\n"
        self.launch(name, f"""server_name: {name}
            listen: 127.0.0.1:{ports['client']}
            jetstream {{domain: {domain}, store_dir: "{self.dir}/{name}", max_file: 1GB}}
            {ACCOUNTS}{more}""")
        wait_for_port(ports["client"])

    def start_hub_server(self, name, cluster, domain):
        gateways = json.dumps([{"name": other, "urls": self.urls(members, "gateway")} for other, members in CLUSTERS.items()])
        self.start_member(name, cluster, domain, f"""leafnodes {{listen: 127.0.0.1:{self.ports[name]['leaf']}}}
            gateway {{name: {cluster}, listen: 127.0.0.1:{self.ports[name]['gateway']}, gateways: {gateways}}}\n""")

    def start_hub(self, domains):
        for cluster, members in CLUSTERS.items():
            for name in members:
                self.start_hub_server(name, cluster, domains[cluster])

    def start_edges(self):
        remotes = json.dumps([{"urls": self.urls(["e1"], "leaf", f"{user}:{user}@"), "account": user.upper()} for user in ("app", "sys")])
        for edge, members in EDGES.items():
            for name in members:
                self.start_member(name, edge, edge, f"leafnodes {{remotes: {remotes}}}\n")

    def request(self, server, subject, body, user="app"):
        client = Client(self.ports[server]["client"], user, user)
        try:
            return client.request(subject, body) or {}
        finally:
            client.close()

    def add(self, server, name, **config):
        retry(name, lambda: "config" in self.request(server, "$JS.API.STREAM.CREATE." + name, {"name": name, **config}), 60)

    def farshore(self, *words):
        done = subprocess.run([FARSHORE, *words], env={"HOME": self.dir}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=120, check=False)
        return done.returncode, done.stdout + done.stderr

    def init(self, app="app-e1"):
        return self.farshore("--config", self.config, "config", "init", "--force", "--context", "sys-e1", "--context", app)

    def status(self, *words):
        """Without a file."""
        output = self.farshore("--context", "sys-e1", "status", "--json", *words)[1]
        return json.JSONDecoder().raw_decode(output)[0]


def edges(site):
    site.start_hub({"east": "hub", "west": "hub"})
    site.start_edges()
    site.add("e1", "ORDERS", placement={"cluster": "east"})
    for server in ("s1", "till"):
        for name in ("SALES", "RETURNS"):
            site.add(server, name, subjects=[f"{server}.{name}"])
        site.add(server, "COPY", mirror={"name": "ORDERS", "external": {"api": "$JS.hub.API"}})
    output = retry("both edges are named", lambda: "left out: shop, till\n" in (text := site.init()[1]) and text)
    with open(site.config, encoding="utf-8") as file:
        roles = re.findall(r'name: "(.*)"\n    role: (\w+)', file.read())
    expect("only the clusters with gateways are regions", roles == [("east", "primary"), ("west", "standby")], output)
    expect("no server counts as missing, and no domain as wrong", "no answer" not in output and CAUSE not in output, output)
    regions = [region["name"] for region in site.status()["regions"]]
    expect("status without a file has the same regions", regions == ["east", "west"], regions)
    code, output = site.init("app-till")
    expect("a context of an edge is refused", code != 0 and "context app-till reaches an edge leaf node" in output, output)


def domain_per_cluster(site):
    site.start_hub({"east": "east", "west": "west"})
    retry("a meta leader", lambda: '"leader"' in json.dumps(site.request("e1", "$SYS.REQ.SERVER.PING.JSZ", {}, "sys")), 60)
    code, output = site.init()
    expect("config init names the cause", code == 0 and CAUSE in output, output)
    status = retry("the quorum is held", lambda: (got := site.status("--for", "5s"))["meta"]["has_quorum"] and got)
    expect("the JSON has the cause", CAUSE in status["topology"]["refusal"] and status["meta"]["alive"] == 4, status)
    code, output = site.farshore("--config", site.config, "status")
    expect("status leads with the cause", code == 2 and CAUSE in output.splitlines()[0] and "set the same" in output, output)
    code, output = site.farshore("--config", site.config, "check")
    expect("check names it", code != 0 and CAUSE in " ".join(output.split()), output)
    for name in CLUSTERS["west"]:
        site.running[name].terminate()
        site.running[name].wait()
        site.start_hub_server(name, "west", "east")
    for cluster in CLUSTERS:
        site.add("e1", cluster, placement={"cluster": cluster})
    status = site.status("--for", "5s")
    expect("the advice cures it", status["topology"]["refusal"] is None and CAUSE not in json.dumps(status), status)


def main():
    for part in parts.select([edges, domain_per_cluster]):
        site = Site()
        part(site)
        site.end()
    return 1 if failed else 0


sys.exit(main())
