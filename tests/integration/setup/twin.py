#!/usr/bin/env python3
"""Applications observe the same on an ordinary day, whether or not farshore is installed.

Usage: twin.py FARSHORE [SEED [ROUNDS]]

Two equal deployments of two regions of three run the seeded applications in twin_app. One of them has been set up by the commands of
docs/start/setup.md. A round takes about 5 s.
"""
import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys

import go_programs
import manual_steps
import two_regions
from checks import check, expect, finish, retry
from relay import Distant
from servers import die_with_parent

SEED = sys.argv[2] if len(sys.argv) > 2 else "1"
ROUNDS = sys.argv[3] if len(sys.argv) > 3 else "8"
ROUND_TRIP_S = 0.03
BILLING_BYTES = 30_000_000  # less than the application writes in seven rounds, and over ten times what it keeps
COPIES = {"shop": ("JOBS_COPY", "PRINTS_COPY", "KV_CARTS_MIRROR", "KV_FLAGS_MIRROR", "EVENTS_MIRROR", "CLICKS_MIRROR"),
          "billing": ("OBJ_REPORTS_MIRROR",)}


class Site(Distant, manual_steps.Site):
    def __init__(self, nsc):
        super().__init__([nsc])
        self.reader = manual_steps.Reader(self)
        done = self.reader.shell(f"nsc edit account --name BILLING --js-disk-storage {BILLING_BYTES} && "
                                 f"nsc push --account BILLING -u nats://127.0.0.1:{self.ports['rg1-n1']['client']} --ca-cert {self.ca}")
        check("the account gets its limit", done.returncode == 0, done.stdout)
        self.play("declare")

    def play(self, command):
        """Returns each application's observations."""
        program = go_programs.build(pathlib.Path(__file__).with_name("twin_app"))
        done = subprocess.run([program, command, SEED, ROUNDS, self.urls("rg1")[0], self.urls("rg2")[0], self.ca, self.dir],
                              capture_output=True, text=True, preexec_fn=die_with_parent, check=False)
        check(f"the applications end their {command}", done.returncode == 0, done.stderr)
        observations = collections.defaultdict(list)
        for line in done.stdout.splitlines():
            application, _, observation = line.partition("\t")
            observations[application].append(observation)
        return observations

    def play_day(self):
        self.set_distance(regions=ROUND_TRIP_S)
        return self.play("day")


def install(site):
    two_regions.set_up(site.reader)
    for account, streams in COPIES.items():
        names = site.api(account, "rg2", "STREAM.NAMES")["streams"]
        check(f"the streams of {account} have mirrors or copies", set(streams) <= set(names), names)
    retry("a running observer", lambda: "observer: on" in site.reader.shell("farshore status").stdout)


def check_copies(site):
    def list_states():
        rows = json.loads(site.reader.shell("farshore status --json | tail -n 1").stdout)["mirrors"]
        return {row["state"] for row in rows if row["stream"].endswith("_COPY")}

    retry("copies that are caught up", lambda: list_states() == {"CAUGHT UP"}, 30)


def compare(without, installed):
    check("both deployments ran the same applications", len(without) > 1 and without.keys() == installed.keys(), installed.keys())
    for application, wanted in without.items():
        differences = [f"\n  without farshore: {one}\n  with farshore:    {other}"
                       for one, other in itertools.zip_longest(wanted, installed[application]) if one != other]
        expect(f"{application}: {len(wanted)} observations are equal", not differences, f"{len(differences)} differ", *differences[:3])


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with Site(nsc) as installed:
        install(installed)
        with Site(nsc) as without, concurrent.futures.ThreadPoolExecutor() as threads:
            days = list(threads.map(Site.play_day, (without, installed)))
        check_copies(installed)
        compare(*days)
        observer = installed.reader.machines["monitor"]
        for log in pathlib.Path(observer.root).glob("*.log"):
            print(log.read_text(encoding="utf-8"))
        check("the observer ran all day", observer.service.poll() is None)
    finish()


if __name__ == "__main__":
    main()
