#!/usr/bin/env python3
"""How long a publisher goes without an ack while a switchover moves its stream with its name.

ORDERS (three replicas) is moved to the standby and back under a nats.go publisher, which sends a message 100 ms after the last
one's ack and gives a request up after 2 s. A switchover's gap is the longest time between two acks, less that pause. Afterwards the
stream must have every acknowledged message. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import itertools
import os
import statistics
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "integration", folder) for folder in ("support", "keep_names")]
from checks import check  # noqa: E402
from deployment import Deployment  # noqa: E402
from measuring import UNDER_LOAD  # noqa: E402
from servers import server_version  # noqa: E402

PAUSE = 0.1


def switch_over(site, apps):
    """Returns the gap, and the seconds of the origin's move."""
    began = time.time()
    result = site.finish("switchover", waive=["G13", "G37:*"], retry_on=UNDER_LOAD)
    apps.wait_until_working()
    acks = [line["at"] for line in apps.results() if line["at"] > began and "error" not in line]
    move = next(line["ms"] for line in result["lines"] if line.get("step") == "move.ORDERS")
    return max(after - before for before, after in itertools.pairwise([began, *acks])) - PAUSE, move / 1000


def main():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("farshore")
    words.add_argument("moves", type=int, nargs="?", default=10)
    options = words.parse_args()
    with Deployment(os.path.abspath(options.farshore), servers=3, origins={"ORDERS": {"subjects": ["orders.>"]}}) as site:
        apps = site.start_apps("a", ["publish:orders.new"])
        apps.wait_until_working()
        gaps, moves = zip(*(switch_over(site, apps) for _ in range(options.moves)), strict=True)
        apps.stop()
        acknowledged = set(apps.ids(None))
        lost = acknowledged - set(site.payloads("ORDERS"))
        check("no acknowledged message is lost", not lost, lost)
    print("| server | moves | acknowledged | write gap: median, worst | move: median |\n" + "|---" * 5 + "|")
    print(f"| {'.'.join(map(str, server_version()))} | {len(gaps)} | {len(acknowledged):,} | "
          f"{statistics.median(gaps):.1f} s, {max(gaps):.1f} s | {statistics.median(moves):.1f} s |")


if __name__ == "__main__":
    main()
