"""Two JetStream domains, east and west, that are joined by leaf nodes: operator mode, TLS, and nats.go applications.

    with Domains(farshore, servers=1, hub="west") as site:   # streams, same-name mirrors, buckets and an observer
        apps = site.start_apps("a")                          # they connect through a front door, which stands for DNS
        site.wait_until_saved()
        site.lose("east")
        site.finish("failover", waive=["G23:JOBS", "G60"], retry_on=AFTER_LOSS)
        site.point_clients("west")
        apps.wait_until_working()
        site.audit(apps)

It has the methods of keep_names/deployment.py. Those that take a region default to west.
"""
import json
import os
import pathlib
import random
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

from checks import retry  # noqa: E402
from deployment import ACCOUNT, CLIENTS, ORIGINS, Apps, Deployment  # noqa: E402
from operator_mode import write_private  # noqa: E402
from relay import Relay  # noqa: E402
from servers import server_version  # noqa: E402
from testbed import Testbed  # noqa: E402

DOMAINS = {"east": "EAST", "west": "WEST"}  # they differ from the regions' names, so that a mix-up shows
PAIRS = "FARSHORE_PAIRS"
REPLICATION = ["$JS.M.>", "$JSC.R.>", "$JS.FC.>", *(f"$JS.{domain}.API.CONSUMER.>" for domain in DOMAINS.values())]


def require_domains():
    if server_version() < (2, 12):
        print("a failover across JetStream domains needs nats-server 2.12: skipped")
        sys.exit(77)


def other_of(region):
    return "west" if region == "east" else "east"


class Domains(Deployment):
    """hub is east, west or third. allow is what the link may carry; None leaves it open.

    A region of one server has no cluster. suffix is added to the mirrors' names; with None there are no mirrors.
    Without is_set_up, there are no buckets and no observer. settings are merged into farshore's configuration.
    """

    def __init__(self, farshore, servers=1, hub="east", origins=None, allow=tuple(REPLICATION), suffix="", consumers=None, is_set_up=True,
                 settings=None):
        self.origins, self.allow, self.suffix = origins or ORIGINS, allow, suffix
        self.relays, self.link_creds, self.is_link_flowing = {}, None, threading.Event()
        self.is_link_flowing.set()
        Testbed.__init__(self, {"east": servers, "west": servers, **({"third": 1} if hub == "third" else {})}, accounts=(ACCOUNT,),
                         jetstream="max_mem: 512MB, max_file: 4GB", farshore=farshore, domains=DOMAINS, hub=hub)
        self.front_file = os.path.join(self.dir, "front")
        self.point_clients("east")
        self.relays["front"] = Relay(self.find_front_target)
        self.wait_for_link()
        self.settings = {**self.default_settings(), "failover": {"keep_names": True}, **(settings or {})}
        write_private(self.config, json.dumps(self.settings))
        for name, config in self.origins.items():
            self.add_pair(name, config, consumers or {})
        if is_set_up:
            self.set_up()

    def __exit__(self, kind, value, trace):
        self.is_link_flowing.set()
        for relay in self.relays.values():
            relay.close()
        super().__exit__(kind, value, trace)

    # ---- the servers ----

    def describe_remote(self):
        if not self.link_creds:
            self.link_creds = self.accounts[ACCOUNT].user("link", allow_publish=self.allow or (), allow_subscribe=self.allow or ())
            for name in self.regions[self.hub]:
                self.relays[name] = Relay(lambda name=name: self.ports[name]["gateway"], self.is_link_flowing)
        urls = [f"nats://127.0.0.1:{self.relays[name].port}" for name in self.regions[self.hub]]
        return {**super().describe_remote(), "urls": urls, "credentials": self.link_creds}

    def urls(self, region, kind="client"):
        return [f"tls://127.0.0.1:{self.relays['front'].port}"] if region == "front" else super().urls(region, kind)

    def running_in(self, region):
        return [name for name in self.regions[region] if name in self.running]

    def wait_for_link(self):
        leaves = [name for region in self.regions if region != self.hub for name in self.running_in(region)]
        retry("the leaf node connections", lambda: all(self.monitor(name, "leafz")["leafnodes"] for name in leaves))

    def stall_link(self):
        self.is_link_flowing.clear()

    def heal_link(self):
        self.is_link_flowing.set()

    def bring_back(self, region):
        """Starts all of its servers at once."""
        self.start(region)
        self.wait_for_meta_leader()
        self.wait_for_link()

    # ---- streams and clients ----

    def add_pair(self, name, config, consumers):
        self.add_stream(ACCOUNT, "east", name, **config)
        for (stream, consumer), settings in consumers.items():
            if stream == name:
                self.add_consumer(name, consumer, **settings)
        for client in CLIENTS.get(name, ()):
            if client.startswith("consume:"):  # before the mirror, which would drain a work queue without a consumer
                self.add_consumer(name, client.rpartition(":")[2])
        if self.suffix is not None:
            self.add_mirror("west", name, name + self.suffix, config)

    def add_mirror(self, region, origin, name, config):
        source = {"name": origin, "external": {"api": f"$JS.{DOMAINS[other_of(region)]}.API"}}
        self.add_stream(ACCOUNT, region, name, **{**config, "subjects": [], "mirror": source})

    def has_pairs(self, region):
        return PAIRS in self.ask("STREAM.NAMES", region=region)["streams"]

    def notes(self, region="west"):
        """The metadata of farshore's stream of notes and reservations."""
        return self.info(PAIRS, region)["config"].get("metadata", {}) if self.has_pairs(region) else {}

    def drop_reservations(self, region="west"):
        """As in a deployment that an earlier release has set up."""
        if self.has_pairs(region):
            self.ask("STREAM.UPDATE." + PAIRS, {**self.info(PAIRS, region)["config"], "subjects": ["_FARSHORE.pairs.unused"]}, region)

    def wait_until_mirrored(self):
        for name in self.origins:
            last = self.info(name, "east")["state"]["last_seq"]
            retry(f"the mirror of {name}", lambda name=name, last=last: self.info(name + self.suffix)["state"]["last_seq"] >= last)

    def point_clients(self, region):
        """New connections go to this region. A custom step can do the same by writing the name into front_file."""
        os.replace(write_private(self.front_file + ".new", region), self.front_file)

    def find_front_target(self):
        region = pathlib.Path(self.front_file).read_text(encoding="utf-8").strip()
        return self.ports[random.choice(self.regions.get(region, self.regions["east"]))]["client"]

    def start_apps(self, tag, clients=None, region="front"):
        apps = Apps(self, tag, clients or [client for name in self.origins for client in CLIENTS.get(name, ())], regions=(region,))
        self.children.append(apps.process)
        return apps
