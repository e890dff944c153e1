"""Two operators, who each reach one region, never hold the lock at the same time while the regions lose each other.

usage: partitioned_lock.py FARSHORE HOLD_LOCK
"""
import contextlib
import itertools
import os
import re
import socket
import subprocess
import sys
import time

import parts
from deployment import ORIGINS, Deployment, check
from operator_mode import retry
from relay import Relay
from servers import die_with_parent

GAP_S = 10  # the least time between the last change of one holder and the first of the next, unless it released the lock


class CutRelay(Relay):
    """In front of a gateway of `region`. Discards what a cluster sends while {cluster, region} is among `cuts`."""

    def __init__(self, port, region, cuts):
        self.region, self.cuts = region, cuts
        super().__init__(lambda: port)

    def forward(self, source, target):
        cluster = None
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                cluster = cluster or (match := re.search(rb'"gateway":"(\w+)"', data)) and match[1].decode()
                if {cluster, self.region} not in self.cuts:
                    target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        source.close()


class Site(Deployment):
    def __init__(self, farshore):
        self.relays, self.cuts = {}, []
        super().__init__(farshore, origins={"ORDERS": ORIGINS["ORDERS"]})

    def urls(self, region, kind="client"):
        if kind != "gateway":
            return super().urls(region, kind)
        for name in set(self.regions[region]) - set(self.relays):
            self.relays[name] = CutRelay(self.ports[name]["gateway"], region, self.cuts)
        return [f"nats://127.0.0.1:{self.relays[name].port}" for name in self.regions[region]]

    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("gateway {\n", f'gateway {{\n  advertise: "127.0.0.1:{self.relays[name].port}"\n')

    def lead_from(self, region):
        def is_there():
            if self.wait_for_meta_leader() in self.regions[region]:
                return True
            self.client("SYS", "west").request("$JS.API.META.LEADER.STEPDOWN", {"placement": {"cluster": region}})
            return False
        retry(f"the meta leader in {region}", is_there)


class Operator:
    def __init__(self, site, region):
        self.name, self.log = region, os.path.join(site.dir, f"holder-{region}")
        with open(self.log, "w", encoding="utf-8") as log:
            site.children.append(subprocess.Popen([sys.argv[2], site.config, region, "west" if region == "east" else "east"],
                                                  env=site.env, stdout=log, preexec_fn=die_with_parent))

    def moments(self):
        with open(self.log, encoding="utf-8") as log:
            return [(int(line) / 1e9, self.name) for line in log if line.endswith("\n")]

    def holds_since(self, began):
        return any(at > began for at, _ in self.moments())


def play(site, holder, cuts, winners):
    """holder None: both ask for the free lock after the cut."""
    site.lead_from("arbiter")
    operators = {}
    if holder:
        operators[holder] = Operator(site, holder)
        retry("the first holder", operators[holder].moments)
    site.cuts.extend(cuts)
    began = time.time()
    operators.update({region: Operator(site, region) for region in ("east", "west") if region not in operators})
    retry("a holder during the cut", lambda: any(operator.holds_since(began + 5) for operator in operators.values()))
    time.sleep(35)  # long enough for the other side to see the heartbeat expire, and to delete a stream
    moments = sorted(moment for operator in operators.values() for moment in operator.moments())
    changes = [(before, after) for before, after in itertools.pairwise(moments) if before[1] != after[1]]
    check("the holders never overlap", len(changes) <= 1 and all(after[0] - before[0] >= GAP_S for before, after in changes), changes)
    check(f"the lock ends in one of {winners}", moments[-1][1] in winners and moments[-1][0] > time.time() - 10, moments[-1])


LINK, ISLAND = [{"east", "west"}], [{"east", "west"}, {"east", "arbiter"}]
PARTS = {"link-east": ("east", LINK, ("east", "west")), "link-west": ("west", LINK, ("west",)), "link-free": (None, LINK, ("east", "west")),
         "island-east": ("east", ISLAND, ("west",)), "island-free": (None, ISLAND, ("west",))}

if __name__ == "__main__":
    for part in parts.select(PARTS):
        with Site(sys.argv[1]) as deployment:
            play(deployment, *PARTS[part])
