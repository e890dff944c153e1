"""Two operators, who each reach one region, never hold the lock at the same time while the regions lose each other.

usage: partitioned_lock.py FARSHORE HOLD_LOCK

Each case has an account with its own lock, so that the cases share one partition.
"""
import contextlib
import itertools
import json
import os
import re
import socket
import subprocess
import sys
import time

import parts
from checks import check, expect, finish, retry
from operator_mode import write_private
from relay import Relay
from servers import die_with_parent
from testbed import Testbed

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


class Site(Testbed):
    def __init__(self, farshore, accounts):
        self.relays, self.cuts = {}, []
        super().__init__(accounts=accounts, farshore=farshore)

    def urls(self, region, kind="client"):
        if kind != "gateway":
            return super().urls(region, kind)
        for name in set(self.regions[region]) - set(self.relays):
            self.relays[name] = CutRelay(self.ports[name]["gateway"], region, self.cuts)
        return [f"nats://127.0.0.1:{self.relays[name].port}" for name in self.regions[region]]

    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("gateway {\n", f'gateway {{\n  advertise: "127.0.0.1:{self.relays[name].port}"\n')

    def account_config(self, account):
        settings, app = self.default_settings(), {"creds_file": self.accounts[account].creds}
        settings["nats"]["observe"] = settings["nats"]["operator"]["app"] = app
        return write_private(os.path.join(self.dir, account + ".yaml"), json.dumps(settings))

    def add_locks(self, first, *others):
        """`setup` refuses a second lock, so the other accounts get copies of the streams that it creates in the first."""
        done = self.farshore("setup", "--yes", config=self.account_config(first))
        check("setup creates a lock stream in each region", done.returncode == 0 and
              {"FARSHORE_LOCK_east", "FARSHORE_LOCK_west"} <= set(self.api(first, "west", "STREAM.NAMES")["streams"]), done)
        for account, name in itertools.product(others, ("KV_FARSHORE_LOCK", "FARSHORE_LOCK_east", "FARSHORE_LOCK_west")):
            self.api(account, "west", "STREAM.CREATE." + name, self.api(first, "west", "STREAM.INFO." + name)["config"])


class Operator:
    def __init__(self, site, config, region):
        self.name, self.log = region, f"{config}.holder-{region}"
        with open(self.log, "w", encoding="utf-8") as log:
            site.children.append(subprocess.Popen([sys.argv[2], config, region, "west" if region == "east" else "east"],
                                                  env=site.env, stdout=log, preexec_fn=die_with_parent))

    def moments(self):
        with open(self.log, encoding="utf-8") as log:
            return [(int(line) / 1e9, self.name) for line in log if line.endswith("\n")]


class Case:
    """holder is the region that has the lock before the cut, or "free". winners are those that may have it at the end."""

    def __init__(self, site, holder, winners):
        self.site, self.holder, self.winners, self.config, self.operators = site, holder, winners, site.account_config(holder), []
        if holder != "free":
            self.operators.append(Operator(site, self.config, holder))
            retry(f"the first holder in {holder}", self.moments)

    def compete(self):
        self.operators += [Operator(self.site, self.config, region) for region in ("east", "west") if region != self.holder]

    def moments(self):
        return sorted(moment for operator in self.operators for moment in operator.moments())

    def judge(self):
        moments = self.moments()
        changes = [(before, after) for before, after in itertools.pairwise(moments) if before[1] != after[1]]
        expect(f"{self.holder}: the holders never overlap",
               len(changes) <= 1 and all(after[0] - before[0] >= GAP_S for before, after in changes), changes)
        expect(f"{self.holder}: the lock ends in one of {self.winners}",
               moments[-1][1] in self.winners and moments[-1][0] > time.time() - 10, moments[-1])


def play(cuts, winners):
    with Site(sys.argv[1], list(winners)) as site:
        site.add_locks(*winners)
        site.move_meta_leader("arbiter")
        cases = [Case(site, *row) for row in winners.items()]
        site.cuts.extend(cuts)
        began = time.time()
        for case in cases:
            case.compete()
        for case in cases:
            retry(f"{case.holder}: a holder during the cut", lambda case=case: any(at > began + 5 for at, _ in case.moments()))
        time.sleep(35)  # long enough for the other side to see the heartbeat expire, and to delete a stream
        for case in cases:
            case.judge()


PARTS = {"link": ([{"east", "west"}], {"east": ("east", "west"), "west": ("west",), "free": ("east", "west")}),
         "island": ([{"east", "west"}, {"east", "arbiter"}], {"east": ("west",), "free": ("west",)})}

if __name__ == "__main__":
    for part in parts.select(PARTS):
        play(*PARTS[part])
    finish()
