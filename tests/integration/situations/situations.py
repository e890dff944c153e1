#!/usr/bin/env python3
"""The table of docs/CONCEPTS.md "What to expect in each situation" in real labs: each row made, read from `farshore status --watch`, and judged.

usage: situations.py FARSHORE [--rows NAME,...] [--times N] [--hold SECONDS] [--json FILE] [--keep FOLDER]

Groups of rows have a lab each, side by side. FARSHORE_TEST_CUT=fast runs every row once with the newest
server (a row that needs an older one, with the oldest), under less load; sanitizer a few; full every row with every
server, three times, and ten times those that a failover hangs on. But in the full cut a row that failed while the machine stood
still is played again. The log of every run, a line for each that
status printed, is kept under --keep (a temporary folder, kept when a row failed).
"""
import argparse
import concurrent.futures
import functools
import json
import os
import shutil
import statistics
import sys
import tempfile
import time
import traceback

import parts
import situations_loss
import situations_region
import situations_stream
import situations_way
from labs import CUT, SLOWER, Failure, Lab, Say, in_time, nats_servers
from situations_row import Scene, play

IS_FULL = CUT == "full"
SIDE_BY_SIDE = 3 if IS_FULL else 4
SANITIZED = {"kill", "here", "suspended"}


def groups(hold):
    """Rows by the lab that they share: name, topology, rate, rows."""
    region = {row.name: row for row in situations_region.rows(hold, IS_FULL)}
    way = {row.name: row for row in situations_way.rows(hold, IS_FULL)}
    stream = {row.name: row for row in situations_stream.rows(hold, IS_FULL)}

    def take(rows, *names):
        return [rows.pop(name) for name in names]
    rate = 200 if IS_FULL else 60
    found = [  # the longest first
        ("ways", "3+3+1", situations_way.LOAD, take(way, "calm", "leader-moved", "slow-wan", "narrow-wan", "cut-link",
                                                    "stall-link", "controls", "app-503", "app-down")),
        ("dead", "3+3+1", rate, take(region, "kill", "term", "frozen", "black-hole", "late", "return")),
        ("nodes", "3+3+1", rate, take(region, "one-node", "two-nodes", "nats-gone", "leader-rg1", "leader-rg2",
                                      "suspended", "suspended-dead")),
        ("here", "3+3+1", rate, take(way, "partition", "partition-lost", "here", "blind", "flapping")),
        ("streams", "3+3+1", 200, take(stream, "mirror-deleted", "origin-purged", "origin-recreated", "disk-full")),
        ("old", "3+3+1", 100, take(stream, "old-subjects")),
        ("two", "3+3", rate, situations_region.rows_two(hold)),
    ]
    assert not region and not way and not stream, "every row has a lab"
    return found


def label(server):
    return os.path.basename(server).replace("nats-server-", "")


class Results:
    """What was found, by server and row."""

    def __init__(self):
        self.rows, self.skipped = {}, {}

    def add(self, server, row, failed, took):
        self.rows.setdefault((label(server), row.name), {"title": row.title, "first": row.stages[0].what if row.stages else "",
                                                         "failed": [], "took": []})
        entry = self.rows[label(server), row.name]
        entry["took"].append(took)
        entry["failed"] += failed

    def table(self):
        print("%-8s %-40s %-22s %5s %8s %8s" % ("server", "row", "first right verdict", "n", "median s", "worst s"))
        for (server, _), entry in sorted(self.rows.items()):
            first = [took[entry["first"]] for took in entry["took"] if entry["first"] in took]
            figures = ("%8.2f %8.2f" % (statistics.median(first), max(first))) if first else "%8s %8s" % ("-", "-")
            print("%-8s %-40.40s %-22.22s %5s %s  %s" % (
                server, entry["title"], entry["first"], "%d/%d" % (len(first), len(entry["took"])), figures,
                "FAIL" if entry["failed"] else ""))
        for (server, title), reason in sorted(self.skipped.items()):
            print("%-8s %-40.40s skipped: %s" % (server, title, reason))

    def write(self, path):
        with open(path, "w", encoding="utf-8") as file:
            json.dump([{"server": server, "row": name, **entry} for (server, name), entry in sorted(self.rows.items())],
                      file, indent=1)

    def has_failed(self):
        return any(entry["failed"] for entry in self.rows.values())


class Run:
    """One call of this program."""

    def __init__(self, options):
        self.options, self.results = options, Results()
        self.logs = None  # a folder, once there is something to run

    def times(self, row):
        if self.options.times:
            return self.options.times
        return (10 if row.is_main else 3) if IS_FULL else 1

    def wanted(self, rows):
        names = self.options.rows or (SANITIZED if CUT == "sanitizer" else None)
        return [row for row in rows if names is None or row.name in names]

    def runnable(self, lab, server, rows):
        number = situations_region.version(lab)
        for row in rows:
            reason = row.skip(number)
            if reason:
                self.results.skipped[label(server), row.title] = reason
            else:
                yield row

    def group(self, group, server):
        """All rows of a group, one after the other in one lab."""
        name, topology, rate, rows = group
        say = Say("%s %s" % (name, label(server)))
        started = time.monotonic()
        options = ["--rate", str(rate)] + (["--topology", topology] if topology != "3+3+1" else [])
        with Lab(self.options.farshore, server, say, "--no-gate", *options) as lab:
            for row in self.runnable(lab, server, rows):
                for number in range(self.times(row)):
                    make = functools.partial(Scene, self.options.farshore, lab, say, row.hold_s or self.options.hold)
                    log = os.path.join(self.logs, "%s-%s-%d.jsonl" % (label(server), row.name, number))
                    begun = time.monotonic()
                    failed, took = in_time(say, functools.partial(play, row, make, log))
                    say("FAIL" if failed else "ok", "row %s, %s, %.0f s in all" % (
                        row.name, ", ".join("%s %.2f s" % pair for pair in took.items()), time.monotonic() - begun))
                    self.results.add(server, row, failed, took)
        say("--", "%.0f s" % (time.monotonic() - started))

    def jobs(self, servers):
        """What is to be done: (function, arguments)."""
        if CUT == "sanitizer":
            rows = [row for group in groups(self.options.hold) for row in self.wanted(group[3])]
            yield self.group, (("some", "3+3+1", 60, rows), servers[-1])
            return
        chosen = servers if IS_FULL or self.options.every else servers[-1:]
        for group in groups(self.options.hold):
            rows = self.wanted(group[3])
            oldest = group[0] == "old" and servers[:1] != chosen[:1]
            for server in servers[:1] if oldest else chosen:
                if IS_FULL:  # a lab for each row, which is played up to ten times
                    yield from ((self.group, ((row.name, *group[1:3], [row]), server)) for row in rows)
                elif rows:
                    yield self.group, (group[:3] + (rows,), server)
        if not self.options.rows or "loss" in self.options.rows:
            for server in chosen:
                for rate in (200, 2000) if IS_FULL else (200,):
                    yield situations_loss.run, (self, server, rate, self.options.times or (15 if IS_FULL else 1))

    def describe(self, function, arguments):
        """The name of a job as a part."""
        if function == self.group:
            return arguments[0][0], arguments[1]
        return "loss", arguments[2], arguments[1]

    def one(self, job):
        function, arguments = job
        try:
            function(*arguments)
        except Failure as failure:
            Say("run")("FAIL", failure)
            return False
        except Exception:  # pylint: disable=broad-except # a broken group must not hide the others
            Say("run")("FAIL", traceback.format_exc())
            return False
        return True

    def all(self, servers):
        jobs = parts.select(self.jobs(servers), self.describe)
        self.logs = self.options.keep or tempfile.mkdtemp(prefix="farshore-situations-")
        os.makedirs(self.logs, exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
            done = list(pool.map(self.one, jobs))
        self.results.table()
        if self.options.json:
            self.results.write(self.options.json)
        is_good = all(done) and not self.results.has_failed()
        if is_good and not self.options.keep:
            shutil.rmtree(self.logs, ignore_errors=True)
        else:
            print("logs, a line for each that status printed: %s" % self.logs)
        return is_good


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("farshore")
    parser.add_argument("--rows", type=lambda text: set(text.split(",")))
    parser.add_argument("--times", type=int)
    parser.add_argument("--hold", type=float, default=4.0 * SLOWER)
    parser.add_argument("--json")
    parser.add_argument("--keep")
    parser.add_argument("--every", action="store_true", help="every server, also in the fast cut")
    options = parser.parse_args()
    sys.exit(0 if Run(options).all(nats_servers()) else 1)


if __name__ == "__main__":
    main()
