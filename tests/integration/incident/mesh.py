"""A site in which any two servers can be cut from each other, in a region or across the gateways.

Each server's route and gateway ports are behind a relay, which knows a caller by its process. A cut is silent, and
loses its data: a connection that has met it ends when it heals.
"""
import collections
import itertools
import random
import threading

from isolation import BorderRelay, is_caller
from sites import GatewaySite


def pick_cuts(seed, regions):
    """The pairs that are cut before the outage: one pair, a server from its neighbours, or two servers from all others."""
    dice, east = random.Random(f"cuts {seed}"), regions["east"]
    everyone, lonely = [name for names in regions.values() for name in names], dice.choice(east)
    pair = [name for name in east if name != lonely]
    shapes = ([(lonely, dice.choice([name for name in everyone if name != lonely]))],
              [(lonely, name) for name in pair],
              [(lonely, name) for name in regions["west"]],
              list(itertools.product(pair, (name for name in everyone if name not in pair))))
    return shapes[seed % len(shapes)]


def open_event():
    event = threading.Event()
    event.set()
    return event


class MeshSite(GatewaySite):
    def __init__(self, *arguments, **options):
        self.mesh_relays, self.is_linked = {}, collections.defaultdict(open_event)  # the latter by the set of two names
        super().__init__(*arguments, **options)

    def relayed(self, name, kind, port):
        def find_events(connection):
            caller = next((other for other, server in dict(self.running).items() if is_caller(connection, [server.pid])), None)
            return [self.is_linked[frozenset((name, caller))]] * 2
        if (name, kind) not in self.mesh_relays:
            self.mesh_relays[name, kind] = BorderRelay(port, find_events, resets=True)
        return f"127.0.0.1:{self.mesh_relays[name, kind].port}"

    def urls(self, region, kind="client"):
        urls = super().urls(region, kind)
        if kind not in ("route", "gateway"):
            return urls
        return ["nats://" + self.relayed(name, kind, int(url.rpartition(":")[2]))
                for name, url in zip(self.regions[region], urls, strict=True)]

    def server_config(self, region, name):
        """No server may advertise a way around its relays."""
        route, gateway = (self.urls(region, kind)[self.regions[region].index(name)].removeprefix("nats://")
                          for kind in ("route", "gateway"))
        config = "".join(line for line in super().server_config(region, name).splitlines(keepends=True)
                         if not line.startswith("  advertise:"))
        config = config.replace("cluster {", f'cluster {{advertise: "{route}", ')
        return config.replace("gateway {\n", f'gateway {{\n  advertise: "{gateway}"\n')

    def cut_pairs(self, pairs):
        self.note("these servers are cut from each other: " + ", ".join(map("/".join, pairs)))
        for pair in pairs:
            self.is_linked[frozenset(pair)].clear()

    def heal_pairs(self):
        self.note("all servers reach each other again")
        for event in list(self.is_linked.values()):
            event.set()
