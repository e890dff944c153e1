#!/usr/bin/env python3
"""Applications observe the same on an ordinary day, whether or not farshore is installed.

Usage: twin.py FARSHORE [SEED [ROUNDS [DAYS]]]

Two equal deployments of two regions of three run the seeded applications in twin_app. One of them has been set up by the commands of
docs/start/setup.md. A round takes about 5 s. With DAYS, only the queues work, on so many days with consecutive seeds, and the
observer and the standby of that deployment are killed at random.
"""
import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import time

import go_programs
import manual_steps
import two_regions
from checks import check, expect, finish, retry
from relay import Distant
from servers import die_with_parent

SEED = sys.argv[2] if len(sys.argv) > 2 else "1"
ROUNDS = sys.argv[3] if len(sys.argv) > 3 else "8"
DAYS = int(sys.argv[4]) if len(sys.argv) > 4 else 0
ROUND_TRIP_S = 0.03
BILLING_BYTES = 30_000_000  # less than the application writes in seven rounds, and over ten times what it keeps
QUEUES = ("JOBS", "TASKS", "PRINTS", "MAIL")
COPIES = {"shop": (*(name + "_COPY" for name in QUEUES), "KV_CARTS_MIRROR", "KV_FLAGS_MIRROR", "EVENTS_MIRROR", "CLICKS_MIRROR"),
          "billing": ("OBJ_REPORTS_MIRROR",)}


class Site(Distant, manual_steps.Site):
    def __init__(self, nsc):
        super().__init__([nsc])
        self.reader = manual_steps.Reader(self)
        done = self.reader.shell(f"nsc edit account --name BILLING --js-disk-storage {BILLING_BYTES} && "
                                 f"nsc push --account BILLING -u nats://127.0.0.1:{self.ports['rg1-n1']['client']} --ca-cert {self.ca}")
        check("the account gets its limit", done.returncode == 0, done.stdout)
        self.play("declare")

    def play(self, command, seed=SEED):
        """Returns each application's observations."""
        program = go_programs.build(pathlib.Path(__file__).with_name("twin_app"))
        done = subprocess.run([program, command, str(seed), ROUNDS, self.urls("rg1")[0], self.urls("rg2")[0], self.ca, self.dir],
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
        site.reader.shell("farshore status --json >status.json")
        status.update(json.loads(pathlib.Path(site.reader.folder, "status.json").read_text(encoding="utf-8")))
        return {row["state"] for row in status["mirrors"] if row["stream"].endswith("_COPY")}

    status = {}
    retry("copies that are caught up", lambda: list_states() == {"CAUGHT UP"}, 60)
    alarms = [alarm for alarm in status["stream_alarms"] if alarm["stream"] in QUEUES]
    expect("no queue has an alarm", not alarms, alarms)


def compare(without, installed):
    check("both deployments ran the same applications", len(without) > 1 and without.keys() == installed.keys(), installed.keys())
    for application, wanted in without.items():
        differences = [f"\n  without farshore: {one}\n  with farshore:    {other}"
                       for one, other in itertools.zip_longest(wanted, installed[application]) if one != other]
        expect(f"{application}: {len(wanted)} observations are equal", not differences, f"{len(differences)} differ", *differences[:3])


def disturb(site, day, seed):
    """Until the day has ended. It runs on the main thread, because a process dies with the thread that started it."""
    monitor, dice = site.reader.machines["monitor"], random.Random(seed)
    faults = dice.sample(["observer", "standby", "observer", "both"], 4)
    while faults and not concurrent.futures.wait([day], dice.uniform(1, 5)).done:
        print(time.strftime("%T"), "killed:", fault := faults.pop(), flush=True)
        if fault != "standby":
            monitor.service.kill()
        if fault != "observer":
            site.kill("rg2")
        time.sleep(dice.uniform(1, 6))
        if fault != "observer":
            site.start("rg2")
            site.wait_for_meta_leader()
        if fault != "standby":
            pathlib.Path(monitor.root, "restart").write_text("farshore-observe", encoding="utf-8")
            monitor.restart_service()


def play_disturbed_days(without, installed, threads):
    installed.set_distance(regions=ROUND_TRIP_S)
    for seed in range(int(SEED), int(SEED) + DAYS):
        print("---- seed", seed, flush=True)
        days = [threads.submit(site.play, "queues", seed) for site in (without, installed)]
        disturb(installed, days[1], seed)
        compare(*(day.result() for day in days))
        check_copies(installed)


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with Site(nsc) as installed:
        install(installed)
        with Site(nsc) as without, concurrent.futures.ThreadPoolExecutor() as threads:
            if DAYS:
                play_disturbed_days(without, installed, threads)
            else:
                compare(*threads.map(Site.play_day, (without, installed)))
                check_copies(installed)
        observer = installed.reader.machines["monitor"]
        for log in pathlib.Path(observer.root).glob("*.log"):
            print(log.read_text(encoding="utf-8"))
        check("the observer ran all day", observer.service.poll() is None)
    finish()


if __name__ == "__main__":
    main()
