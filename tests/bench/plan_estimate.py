#!/usr/bin/env python3
"""How close a plan's estimate is to the run that follows it.

ORDERS has the given size, in messages of 16 KiB; the other streams are empty. All have three replicas and keep their names. The streams
are switched over, and then failed over. For each run, one table has the estimated and the actual seconds, and another the seconds of each
kind of step, from which the built-in rates in src/core/plan/estimate_rates.c are set. Each run uses the journals of the runs before
it, unless --built-in is given. The server is the last of FARSHORE_NATS_SERVERS.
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
from deployment import Deployment, check  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE  # noqa: E402
from reclaim_size import fill  # noqa: E402


def run(site, verb):
    """Returns the plan's estimate, and the run's steps, each with the seconds from the first step's start to its end."""
    plan, steps = site.plan(verb, retry_on=AFTER_LOSS + AFTER_RESTART + BEFORE_MOVE), []
    command = [site.program, "--config", site.config, *site.run_words(verb, plan, waive=["G13", "G33:*"]), "--json"]
    with subprocess.Popen(command, env=site.env, stdout=subprocess.PIPE, text=True) as process:
        steps += ({**line, "end": time.time()} for line in map(json.loads, process.stdout) if "ms" in line and "step" in line)
    check(f"{verb} is DONE", process.returncode == 0, steps)
    began = min(step["end"] - step["ms"] / 1000 for step in steps)
    return plan.get("estimate") or {}, [{**step, "end": step["end"] - began} for step in steps]


def seconds(milliseconds):
    return "unknown" if milliseconds is None else f"{milliseconds / 1000:.1f}"


def report(verb, estimate, steps):
    print(f"\n| {verb}, {estimate.get('rates')} rates | estimated | actual |\n|---|---|---|")
    if estimate.get("writes_resume_ms") is not None:
        # A reclaim promotes again, under the mirror's name.
        promotions = [step["end"] for step in steps if step["step"].startswith("promote.") and not step["step"].endswith("_MIRROR")]
        print(f"| writes resume | {seconds(estimate['writes_resume_ms'])} | {max(promotions):.1f} |")
    print(f"| done | {seconds(estimate.get('total_ms'))} | {max(step['end'] for step in steps):.1f} |")
    print(", ".join(f"{phase['title']} {seconds(phase['ms'])}" for phase in estimate.get("phases", ())))
    kinds = collections.defaultdict(list)
    for step in steps:
        kinds[step["step"].partition(".")[0]].append(step)
    print("\n| steps | count | median | longest | the last ends |\n|---|---|---|---|---|")
    for kind, rows in kinds.items():
        took = [row["ms"] / 1000 for row in rows]
        print(f"| {kind} | {len(rows)} | {statistics.median(took):.2f} | {max(took):.2f} | {rows[-1]['end']:.1f} |", flush=True)


def main():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("farshore")
    words.add_argument("--streams", type=int, default=4)
    words.add_argument("--megabytes", type=int, default=100)
    words.add_argument("--verbs", nargs="+", default=["switchover", "failover"], help="any switchovers, then at most one failover")
    words.add_argument("--built-in", action="store_true", help="delete the lab's journals before each plan")
    options = words.parse_args()
    origins = {"ORDERS": {"subjects": ["orders.>"]}, **{f"S{i}": {"subjects": [f"s{i}.>"]} for i in range(1, options.streams)}}
    with Deployment(os.path.abspath(options.farshore), servers=3, origins=origins) as site:
        fill(site, options.megabytes)
        for verb in options.verbs:
            if options.built_in:
                for journal in glob.glob(os.path.join(site.dir, "**", "runs", "*.jsonl"), recursive=True, include_hidden=True):
                    os.remove(journal)
            if verb == "failover":
                site.wait_until_observed()
                site.lose(site.region_of("ORDERS"))
            report(verb, *run(site, verb))


if __name__ == "__main__":
    main()
