#!/usr/bin/env python3
"""`setup` and `config init` across JetStream domains, and servers that use exactly what `setup link` and `setup mapping` print.

Usage: setup.py FARSHORE
"""
import json
import os
import re
import shutil
import subprocess
import sys
import time

import parts
from checks import check, retry
from leaf_deployment import ACCOUNT, DOMAINS, ORIGINS, PAIRS, REPLICATION, Domains, other_of, require_domains
from operator_mode import Certificates, write_context, write_private
from readiness import is_healthy
from servers import Client, die_with_parent, free_ports, server_version, wait_for_port
from testbed import Testbed

from deployment import Apps, apps_program  # isort: skip  # leaf_deployment puts its folder on the path

FARSHORE = sys.argv[1]
BUCKETS = {"KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"}
ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def run(site, *words):
    done = site.farshore(*words)
    return done.returncode, done.stdout + done.stderr


def names_in(site, region):
    return set(site.ask("STREAM.NAMES", region=region)["streams"] or ())


def configure(site, change):
    settings = json.loads(json.dumps(site.settings))
    change(settings)
    write_private(site.config, json.dumps(settings))


# ---- buckets and mirrors ----

def check_mirrors(site):
    has_queue = server_version() >= (2, 15)
    wanted = set(site.origins) - (set() if has_queue else {"JOBS"})
    check("each region has the buckets, and west has the mirrors",
          (names_in(site, "east"), names_in(site, "west")) == (BUCKETS | set(site.origins), BUCKETS | wanted | {PAIRS}),
          names_in(site, "west"))
    for name in wanted:
        config = site.info(name)["config"]
        check(f"{name} mirrors its namesake through the domain's API", config["mirror"]["name"] == name and not config.get("subjects")
              and config["mirror"]["external"]["api"] == "$JS.EAST.API" and not config.get("placement"), config)
    site.publish("events.x", [1], "east")
    retry("the interest stream's mirror keeps a message", lambda: site.info("EVENTS")["state"]["messages"] == 1)
    retry("the mirror of a stream that starts late", lambda: site.payloads("ORDERS") == ["4", "5"])
    check("the mirror has its origin's replicas", site.info("ORDERS")["config"]["num_replicas"] == 2)
    if has_queue:
        site.publish("jobs.x", [1], "east")
        retry("the job in the mirror", lambda: site.info("JOBS")["state"]["messages"] == 1)
        check("a work queue's mirror is a work queue, and leaves the job in the origin",
              site.info("JOBS")["config"]["retention"] == "workqueue" and site.info("JOBS", "east")["state"]["messages"] == 1)


def check_refusals(site):
    for words in (("drill", "canary"), ("drill", "streams")):
        code, said = run(site, *words)
        check(f"{' '.join(words)} refuses", code != 0 and "does not work across JetStream domains" in said, (code, said))


def check_users(site):
    code, said = run(site, "setup", "users")
    check("setup users asks for a region", code == 64 and "--region east or --region west" in said, said)
    code, said = run(site, "setup", "users", "--region", "west")
    check("the standby's users may publish to the subjects of the primary's streams", code == 0 and "--allow-pub '>'" in said and
          "--allow-pub orders.farshore-probe" in said, said)


def check_nudge(site):
    leader = site.info("ORDERS", "east")["cluster"]["leader"]
    site.stall_link()
    site.publish("orders.x", [6], "east")
    plan = site.plan("nudge", "--streams", "ORDERS")
    check("the nudge goes to the standby's stream", plan["to"] == "west", plan)
    result = site.json(*site.run_words("nudge", plan, "--streams", "ORDERS"))
    check("a mirror that cannot reach its origin is not taken for connected", result.get("result") not in (None, "DONE"), result)
    check("the origin keeps its leader", site.info("ORDERS", "east")["cluster"]["leader"] == leader)
    site.heal_link()


def mirrors():
    origins = {**ORIGINS, "EVENTS": {"subjects": ["events.>"], "retention": "interest", "num_replicas": 1}}
    with Domains(FARSHORE, servers=2, hub="west", origins=origins, suffix=None, is_set_up=False) as site:
        site.ask("CONSUMER.CREATE.EVENTS.reader", {"stream_name": "EVENTS", "config": {"durable_name": "reader", "ack_policy": "explicit"}},
                 "east")
        site.publish("orders.x", [1, 2, 3, 4, 5], "east")
        site.ask("STREAM.PURGE.ORDERS", {"seq": 4}, "east")
        code, said = run(site, "setup", "--mirrors")
        check("without --yes nothing is created", code == 1 and not names_in(site, "west"), said)
        code, said = run(site, "setup", "--mirrors", "--tail-mirrors", "--yes")
        check("setup creates what is missing, and no tail mirror", code == 0 and "no tail mirror is needed across" in said, said)
        check_mirrors(site)
        code, said = run(site, "setup", "--mirrors", "--yes")
        check("a second setup finds nothing to do", code == 0 and "\ncreated" not in said and "have a mirror" in said, said)
        check_refusals(site)
        check_users(site)
        check_nudge(site)
        site.drop_reservations()
        site.ask("STREAM.UPDATE.ORDERS", {"name": "ORDERS", "num_replicas": 2, **ORIGINS["ORDERS"]})
        code, said = run(site, "setup", "--mirrors", "--yes")
        check("a promoted mirror is reported, and left alone", code == 2 and "not a mirror" in said and site.payloads("ORDERS"), said)


def faults():
    origins = {**ORDERS, "KV_PREFS": ORIGINS["KV_PREFS"]}
    with Domains(FARSHORE, origins=origins, allow=[subject for subject in REPLICATION if subject != "$JS.M.>"], suffix=None,
                 is_set_up=False) as site:
        configure(site, lambda settings: settings["regions"][1]["nats"].update(urls=site.urls("east")))
        code, said = run(site, "setup", "--mirrors", "--yes")
        check("URLs of the other domain are refused", code == 2 and "is not WEST" in said and names_in(site, "east") == set(origins), said)
        configure(site, lambda settings: None)
        site.kill("east")
        code, said = run(site, "setup", "--mirrors", "--yes")
        check("without the primary, the standby still gets its buckets", code == 3 and names_in(site, "west") == BUCKETS, said)
        site.bring_back("east")
        code, said = run(site, "setup", "--mirrors", "--yes")
        check("a link that does not carry the messages is named", code == 2 and "setup link" in said and "not tried" in said, said)
        check("no mirror stays that cannot follow its origin", names_in(site, "west") == BUCKETS, names_in(site, "west"))


# ---- servers with what farshore prints ----

class Printed:
    """Single servers whose link and mapping are farshore's output: in config mode, or through nsc and with TLS."""

    def __init__(self, hub, has_nsc):
        self.testbed, self.hub, self.has_nsc = Testbed.blank(), hub, has_nsc
        self.dir = self.testbed.dir
        self.env = {"PATH": os.environ["PATH"], "HOME": self.dir}
        self.config = os.path.join(self.dir, "farshore.yaml")
        self.regions = ["east", "west"] + ["third"] * (hub == "third")
        self.ports = {region: free_ports(2) for region in self.regions}
        self.tls = Certificates(self.dir) if has_nsc else None
        self.ca = self.tls.ca if has_nsc else None
        write_private(self.config, json.dumps({"version": 1, "nats": {"view": {"anonymous": True}}, "regions": [
            {"name": region, "role": role, "domain": DOMAINS[region], "nats": {"urls": self.urls(region)}}
            for region, role in (("east", "primary"), ("west", "standby"))]}))
        self.link, self.mapping = (self.farshore("setup", word, "nsc" if has_nsc else "config").stdout for word in ("link", "mapping"))
        self.denial = self.link.splitlines()[-1].lstrip("# ")
        self.accounts_of = self.run_nsc() if has_nsc else self.write_accounts()
        for region in self.regions:
            self.testbed.launch(region, self.server_config(region))
            wait_for_port(self.ports[region][0])
        for region in self.regions:
            retry("the link", lambda region=region: self.count_links(region) >= (len(self.regions) - 1 if region == hub else 1))
        for region in self.regions:
            for user in ("sys", "app"):
                write_context(os.path.join(self.dir, ".config"), f"{user}-{region}", self.urls(region), **self.login(user, region))

    def farshore(self, *words):
        return subprocess.run([FARSHORE, *(() if words[0] == "--context" else ("--config", self.config)), *words], env=self.env,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)

    def checks(self):
        return {row["id"]: row for row in json.loads(self.farshore("check", "--json").stdout)["checks"]}

    def shell(self, script, *words):
        done = subprocess.run(["sh", "-ec", script, "sh", *words], env=self.env, cwd=self.dir, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{script}\n{done.stderr}")
        return done.stdout

    def run_nsc(self):
        self.shell(f"nsc add operator acme --sys --alg ed25519; nsc add account {ACCOUNT}\n"
                   f"nsc edit account {ACCOUNT} --js-disk-storage -1\n"
                   f"for user in app limited; do nsc add user $user --account {ACCOUNT}; done\n"
                   + self.denial.replace("ACCOUNT", ACCOUNT).replace("USER", "limited") + "\n"
                   f"for user in app limited; do nsc generate creds --account {ACCOUNT} --name $user --output-file $user.creds; done\n"
                   "nsc generate creds --account SYS --name sys --output-file sys.creds")
        self.shell(self.link, ACCOUNT)
        self.key = json.loads(self.shell(f"nsc describe account {ACCOUNT} --field sub"))
        self.shell(self.mapping, ACCOUNT)
        mapped = self.shell("nsc generate config --mem-resolver")
        self.shell(self.mapping, ACCOUNT, "remove")
        check("the script removes its mappings again", "$JS" not in self.shell(f"nsc describe account {ACCOUNT} --json"))
        return {"east": mapped, "west": mapped, "third": self.shell("nsc generate config --mem-resolver")}

    def write_accounts(self):
        """Each region has a system account of its own."""
        return {region: f"""system_account: SYS_{region}
            accounts {{
              SYS_{region} {{users: [{{user: sys, password: sys-{region}}}]}}
              {ACCOUNT} {{
                {"jetstream: enabled" * (region in DOMAINS)}
                users: [{{user: app, password: app-{region}}}, {{user: limited, password: limited-{region}, {self.denial}}}
                        {{user: link, password: link\n{self.link}}}]
                {self.mapping * (region == "west")}
              }}
            }}
            """ for region in self.regions}

    def server_config(self, region):
        text = f'server_name: {region}-n1\nlisten: "127.0.0.1:{self.ports[region][0]}"\n'
        if region in DOMAINS:
            text += f'jetstream {{domain: {DOMAINS[region]}, store_dir: "{self.dir}/{region}", max_file: 1GB}}\n'
        address = f"127.0.0.1:{self.ports[self.hub][1]}"
        remote = ({"url": f"nats://{address}", "account": self.key, "credentials": f"{self.dir}/leaf-link.creds"} if self.has_nsc else
                  {"url": f"nats://link:link@{address}", "account": ACCOUNT})
        text += f'leafnodes {{listen: "{address}"}}\n' if region == self.hub else f"leafnodes {{remotes: [{json.dumps(remote)}]}}\n"
        return text + (self.tls.server_config() if self.tls else "") + self.accounts_of[region]

    def urls(self, region):
        return [f"{'tls' if self.tls else 'nats'}://127.0.0.1:{self.ports[region][0]}"]

    def login(self, user, region):
        return {"creds": f"{self.dir}/{user}.creds", "ca": self.ca} if self.has_nsc else {"user": user, "password": f"{user}-{region}"}

    def client(self, region, user="app"):
        return Client(self.ports[region][0], **self.login(user, region))

    def request(self, region, subject, body=None, user="app"):
        client = self.client(region, user)
        try:
            return client.request(subject, {} if body is None else body) or {}
        finally:
            client.close()

    def ask(self, region, subject, body=None):
        reply = self.request(region, "$JS.API." + subject, body)
        if not reply or "error" in reply:
            sys.exit(f"{subject} in {region}: {reply}")
        return reply

    def count_links(self, region):
        return self.request(region, "$SYS.REQ.SERVER.PING.LEAFZ", user="sys").get("data", {}).get("leafnodes", 0)

    def count(self, region, name):
        return self.ask(region, "STREAM.INFO." + name)["state"]["messages"]


def check_replication(site):
    """More than the window of flow control, in each direction."""
    for region in DOMAINS:
        name = "BIG_" + region
        site.ask(region, "STREAM.CREATE." + name, {"name": name, "subjects": [name]})
        client = site.client(region)
        for _ in range(80):
            client.request(name, "x" * 500_000)
        client.close()
        site.ask(other_of(region), "STREAM.CREATE." + name,
                 {"name": name, "mirror": {"name": name, "external": {"api": f"$JS.{DOMAINS[region]}.API"}}})
        retry(f"the mirror of {name}", lambda region=region, name=name: site.count(other_of(region), name) == 80)
        check(f"40 MB are mirrored from {region}", True)
        for place in (other_of(region), region):
            site.ask(place, "STREAM.DELETE." + name)


def pull(client, prefix):
    """The ack subject of the next message of BOTH's consumer; None without one."""
    client.send(f"PUB {prefix}.CONSUMER.MSG.NEXT.BOTH.w {client.inbox}.pull 1\r\n1\r\n")
    client.socket.settimeout(1)
    try:
        while not (line := client.file.readline().decode()).startswith("MSG"):
            pass
    except TimeoutError:
        return None
    return line.split()[3]


def check_fence(site):
    consumer = {"stream_name": "BOTH", "config": {"durable_name": "w", "ack_policy": "explicit"}}
    for region in DOMAINS:
        site.ask(region, "STREAM.CREATE.BOTH", {"name": "BOTH", "subjects": ["both"]})
        site.ask(region, "CONSUMER.CREATE.BOTH.w", consumer)
    taps = [site.client(region) for region in site.regions]
    for tap in taps:
        tap.send("SUB > 9\r\n")
    time.sleep(0.5)
    for region in DOMAINS:
        site.request(region, "both", region)
    pull(site.client("east"), "$JS.WEST.API")
    check("no pull crosses", site.ask("west", "CONSUMER.INFO.BOTH.w")["delivered"]["stream_seq"] == 0)
    check("no publish crosses", [site.count(region, "BOTH") for region in DOMAINS] == [1, 1])
    for region in DOMAINS:
        for place in DOMAINS:
            site.ask(place, "CONSUMER.DELETE.BOTH.w")
            site.ask(place, "CONSUMER.CREATE.BOTH.w", consumer)
        acks = {place: pull(site.client(place), "$JS.API") for place in DOMAINS}
        taps[site.regions.index(region)].send(f"PUB {acks[region]} 4\r\n+ACK\r\n")
        retry("the ack", lambda region=region: site.ask(region, "CONSUMER.INFO.BOTH.w")["ack_floor"]["stream_seq"] == 1)
        time.sleep(0.5)
        check(f"no ack crosses from {region}", site.ask(other_of(region), "CONSUMER.INFO.BOTH.w")["ack_floor"]["stream_seq"] == 0)
    for region in DOMAINS:
        site.ask(region, "STREAM.DELETE.BOTH")
    for tap in taps:
        tap.close()


def init(site, *words, contexts=("sys-east", "app-east", "sys-west", "app-west")):
    code, said = run(site, "config", "init", "--force", *(word for name in contexts for word in ("--context", name)), *words)
    with open(site.config, encoding="utf-8") as file:
        text = file.read()
    return code, said, re.findall(r'name: "(.*)"\n    role: (\w+).*\n(?:    domain: "(.*)"\n)?', text)


def check_discovery(site):
    pair = [("EAST", "primary", "EAST"), ("WEST", "standby", "WEST")]
    for name in ("ORDERS", "KV_PREFS", "OBJ_FILES"):
        site.ask("east", "STREAM.CREATE." + name, {"name": name, **ORIGINS[name]})
    code, said, regions = init(site, "--primary", "WEST")
    check("--primary decides the roles", code == 0 and regions[0] == ("WEST", "primary", "WEST") and "guess" not in said, said)
    code, said, regions = init(site, contexts=[f"{user}-{region}" for region in site.regions for user in ("sys", "app")])
    check("config init finds both domains, and no third", code == 0 and regions == pair, (said, regions))
    code, said = run(site, "setup", "--mirrors", "--yes")
    check("setup works with that file", code == 0 and said.count("\ncreated ") == 12, said)
    code, said, regions = init(site, contexts=("sys-west", "app-west"))
    check("contexts of one region: the other is named", code == 0 and "add contexts of the JetStream domain EAST" in said, said)
    code, said, regions = init(site, contexts=("sys-west", "app-west", "app-east"))
    check("a missing system context is named", code == 78 and "context app-east reaches the JetStream domain EAST" in said, said)
    code, said, regions = init(site)
    check("the mirrors prove the roles", code == 0 and regions == pair and "warning" not in said, said)
    words = [word for name in ("sys-east", "app-east", "sys-west", "app-west") for word in ("--context", name)]
    retry("status without a file", lambda: [region["verdict"] for region in json.loads(site.farshore(*words, "status", "--json").stdout)
                                            ["regions"]] == ["OK", "OK"])


def check_readiness(site):
    observer = subprocess.Popen([FARSHORE, "--config", site.config, "observe"], env=site.env, stdout=subprocess.DEVNULL,
                                preexec_fn=die_with_parent)
    retry("every check to be GO", lambda: is_healthy(site))
    done = site.farshore("check")
    check(f"{site.hub} is the hub: check exits with 0", done.returncode == 0, done.stdout)
    client = site.client("west")
    check("reserved subjects make the users' permissions irrelevant", site.checks()["updaters"]["check"] == "CHECKED")
    observer.kill()
    observer.wait()
    site.ask("west", "STREAM.DELETE." + PAIRS, {})
    if not site.has_nsc:
        row = site.checks()["updaters"]
        check("a user whose permissions are not reported is named, with the permission",
              row["check"] != "CHECKED" and "app in WEST" in row["evidence"] and "STREAM.UPDATE" in row["remedy"], row)
    client.close()


def check_denial(site):
    """Without the reservations, only the permission protects the mirror."""
    for prefix in ("$JS.API", "$JS.WEST.API", "$JS.EAST.API"):
        client = site.client("west", "limited")
        body = json.dumps({"name": "ORDERS", **ORIGINS["ORDERS"]})
        client.send(f"PUB {prefix}.STREAM.UPDATE.ORDERS {client.inbox}.x {len(body)}\r\n{body}\r\n")
        reply = client.request("$JS.API.STREAM.INFO.ORDERS", {})
        check(f"an application cannot promote a mirror through {prefix}", "mirror" in reply["config"], reply)
        client.close()


def check_applications(site):
    """They name the primary's domain, and the mapping has been in place since the start."""
    site.accounts = {ACCOUNT: type("Account", (), site.login("app", "west"))}
    clients = ["publish:orders.new", "consume-5s:ORDERS:worker", "kv:PREFS", "object:FILES"]
    apps = Apps(site, "a", clients, command=[apps_program(), "-domain", "EAST", "-in-order"])
    apps.wait_until_working()
    retry("the mirrors", lambda: all(site.count("west", name) for name in ("ORDERS", "KV_PREFS", "OBJ_FILES")))
    site.testbed.stop("east", 9)
    for name in ("ORDERS", "KV_PREFS", "OBJ_FILES"):
        site.ask("west", "STREAM.UPDATE." + name, {"name": name, **ORIGINS[name]})
    site.ask("west", "CONSUMER.CREATE.ORDERS.worker",
             {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
    check(f"applications that name the dead domain work after {apps.wait_until_working()}", True)
    apps.stop()


def printed(hub, has_nsc):
    if nsc := os.environ.get("FARSHORE_NSC"):
        os.environ["PATH"] = os.path.dirname(nsc) + os.pathsep + os.environ["PATH"]
    if has_nsc and not shutil.which("nsc"):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    site = Printed(hub, has_nsc)
    check_replication(site)
    check_fence(site)
    check_discovery(site)
    check_readiness(site)
    check_denial(site)
    if has_nsc:
        check_applications(site)
        return
    reply = site.request("west", "$JS.EAST.API.STREAM.INFO.ORDERS")
    check("the standby answers for the primary's domain", "mirror" in reply.get("config", {}), reply)
    site.testbed.stop("east", 9)
    code, said, regions = init(site)
    check("a dead primary is found through the mirrors and its contexts",
          code == 0 and regions == [("EAST", "primary", "EAST"), ("WEST", "standby", "WEST")] and "plan failover" in said, said)


PARTS = {"mirrors": mirrors, "faults": faults, "config_east": lambda: printed("east", has_nsc=False),
         "config_west": lambda: printed("west", has_nsc=False), "nsc_third": lambda: printed("third", has_nsc=True)}

if __name__ == "__main__":
    chosen = parts.select(list(PARTS))
    require_domains()
    for part in chosen:
        PARTS[part]()
