#!/usr/bin/env python3
"""How close a plan's estimate is to the run that follows it. The exit status is 1 if a time is off by more than a factor of 2.

ORDERS has the given size, a nats.go publisher and a Consume loop. The other streams are empty, and have pull consumers without clients.
All keep their names. For each run, one table has the estimated and the actual seconds since the first step, and another the seconds of
each kind of step, from which the built-in rates in src/core/plan/estimate_rates.c are set. Each run uses the journals of the runs
before it, unless --built-in is given. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import collections
import glob
import json
import os
import statistics
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, *(os.path.join(HERE, "..", "integration", folder) for folder in ("support", "keep_names"))]
from checks import check  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from measuring import UNDER_LOAD  # noqa: E402
from reclaim_size import LIVE, OUTAGE_S, PUBLISHER, Site, successes  # noqa: E402
from relay import OPERATOR_RTT, REGIONS_RTT  # noqa: E402

LOOP = f"filtered:ORDERS:worker:{LIVE}"
SLACK_S = 1  # estimates are rounded up to whole seconds


def run(site, verb):
    """Returns the plan's estimate, when the first step began, and the run's steps, each with the seconds from then to its end."""
    plan, steps = site.plan(verb, retry_on=AFTER_LOSS + AFTER_RESTART + UNDER_LOAD), []
    command = [site.program, "--config", site.config, *site.run_words(verb, plan, waive=["G13", "G23:*", "G33:*", "G37:*"]), "--json"]
    with subprocess.Popen(command, env=site.env, stdout=subprocess.PIPE, text=True) as process:
        steps += ({**line, "end": time.time()} for line in map(json.loads, process.stdout) if "ms" in line and "step" in line)
    check(f"{verb} is DONE", process.returncode == 0, steps)
    print(*steps, sep="\n", file=sys.stderr)
    began = min(step["end"] - step["ms"] / 1000 for step in steps)
    return plan.get("estimate") or {}, began, [{**step, "end": step["end"] - began} for step in steps]


def last_end(steps, kinds, is_wanted):
    return max(step["end"] for step in steps if (words := step["step"].split("."))[0] in kinds and is_wanted(words[1]))


def list_times(estimate, steps, first_message_s):
    """Rows of a title, the estimated milliseconds and the actual seconds."""
    if streams := {row["stream"]: row for row in estimate.get("streams", ())}:
        orders = streams.pop("ORDERS")
        # A reclaim promotes again, under the mirror's name.
        yield "writes resume", estimate["writes_resume_ms"], last_end(steps, ["promote"], lambda name: not name.endswith("_MIRROR"))
        yield "the loop on ORDERS gets a new message", orders["consumers_resume_ms"], first_message_s
        yield "ORDERS works for every client", orders["all_clients_resume_ms"], last_end(steps, ["wake-clients"], "ORDERS".__eq__)
        if streams:
            yield ("the other streams' consumers work", max(row["consumers_resume_ms"] for row in streams.values()),
                   last_end(steps, ["wake-clients"], streams.__contains__))
    yield "done", estimate["total_ms"], max(step["end"] for step in steps)


def report_times(verb, estimate, rows):
    print(f"\n| {verb}, {estimate['rates']} rates | estimated | actual | ratio |\n|---|---|---|---|")
    is_close = True
    for title, milliseconds, actual in rows:
        estimated = milliseconds / 1000
        is_close = is_close and (0.5 <= estimated / actual <= 2 or abs(estimated - actual) <= SLACK_S)
        print(f"| {title} | {estimated:.1f} | {actual:.1f} | {estimated / actual:.2f} |")
    print(", ".join(f"{phase['title']} {phase['ms'] / 1000:.1f}" for phase in estimate["phases"]))
    return is_close


def report_steps(steps, rtt):
    kinds = collections.defaultdict(list)
    for step in steps:
        kind, _, rest = step["step"].partition(".")
        kinds[kind + (" of a mirror's name" if rest.endswith("_MIRROR") else "")].append(step)
    print("\n| steps | count | median | in round trips | longest | the last ends |\n|---|---|---|---|---|---|")
    for kind, rows in kinds.items():
        took = [row["ms"] / 1000 for row in rows]
        median = statistics.median(took)
        trips = f"{median / rtt:.1f}" if rtt else "-"
        print(f"| {kind} | {len(rows)} | {median:.2f} | {trips} | {max(took):.2f} | {rows[-1]['end']:.1f} |", flush=True)


def measure(site, apps, verb, rtt):
    if verb == "failover":
        site.wait_until_saved()
        site.lose(site.region_of("ORDERS"))
        time.sleep(OUTAGE_S)
    estimate, began, steps = run(site, verb)
    apps.wait_until_working()
    new = {line["id"] for line in successes(apps, PUBLISHER, began)}
    first_message_s = next(line["at"] for line in successes(apps, LOOP, began) if line["id"] in new) - began
    is_close = report_times(verb, estimate, list_times(estimate, steps, first_message_s))
    report_steps(steps, rtt)
    return is_close


class Lab(Site):
    def __init__(self, options):
        others = [f"S{i}" for i in range(1, options.streams)]
        origins = {name: {"subjects": [name.lower() + ".>"]} for name in ("ORDERS", *others)}
        self.consumers = {(name, f"c{i}"): {} for name in others for i in range(options.consumers)}
        super().__init__(options.farshore, servers=options.replicas, origins=origins, consumers=self.consumers)

    def delete_journals(self):
        for journal in glob.glob(os.path.join(self.dir, "**", "runs", "*.jsonl"), recursive=True, include_hidden=True):
            os.remove(journal)


def main():
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("--streams", type=int, default=4)
    words.add_argument("--consumers", type=int, default=3, help="of each stream but ORDERS; at least 1")
    words.add_argument("--megabytes", type=int, default=300)
    words.add_argument("--message-bytes", type=int, default=16 * 1024)
    words.add_argument("--replicas", type=int, choices=(1, 2, 3), default=3, help="also the number of servers in each region")
    words.add_argument("--regions-rtt", type=float, default=REGIONS_RTT, help="in seconds; 0 to count a step's round trips")
    words.add_argument("--operator-rtt", type=float, default=OPERATOR_RTT, help="in seconds")
    words.add_argument("--verbs", nargs="+", default=["failover"], help="any switchovers, then at most one failover")
    words.add_argument("--built-in", action="store_true", help="delete the lab's journals before each plan")
    options = words.parse_args()
    results = []
    with Lab(options) as site:
        site.fill_origin("ORDERS", "orders.bulk", options.megabytes * 10**6 // options.message_bytes, options.message_bytes)
        site.set_distance(options.regions_rtt, options.operator_rtt)
        apps = site.start_apps("a", [PUBLISHER, LOOP])
        apps.wait_until_working()
        for verb in options.verbs:
            if options.built_in:
                site.delete_journals()
            results.append(measure(site, apps, verb, options.operator_rtt))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
