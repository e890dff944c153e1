#!/usr/bin/env python3
"""How fresh the consumers' saved positions are, and what an observer costs two regions of three servers.

A missed target is printed and is no failure. The server is the one of tests/integration.
"""
import argparse
import itertools
import statistics
import sys
import time
from pathlib import Path

for folder in ("support", "keep_names"):
    sys.path.append(str(Path(__file__).resolve().parents[1] / "integration" / folder))
from deployment import ACCOUNT, Deployment  # noqa: E402
from measuring import cpu_seconds, judge  # noqa: E402
from saved_state import BUCKET, read_value  # noqa: E402

STREAMS = 20
SLACK_S = 0.1


def measure_cpu(groups: list[list[int]], seconds: float) -> list[float]:
    """Of each group of processes, in percent of one core."""
    before = [sum(map(cpu_seconds, pids)) for pids in groups]
    time.sleep(seconds)
    return [100 * (sum(map(cpu_seconds, pids)) - used) / seconds for pids, used in zip(groups, before, strict=True)]


def watch_saves(site: Deployment, key: str, seconds: float) -> tuple[list[float], float]:
    """The seconds between the saved samples of one consumer, and the highest age that a reader finds."""
    samples: list[float] = []
    oldest, until = 0.0, time.monotonic() + seconds
    with site.client(ACCOUNT, "west") as client:
        while time.monotonic() < until:
            head, first, *_ = read_value(client, BUCKET, key)
            sampled = (head["at_ns"] - first["age_ns"]) / 1e9
            oldest = max(oldest, time.time() - sampled)
            if not samples or sampled - samples[-1] > 1:
                samples.append(sampled)
            time.sleep(0.2)
    return [later - earlier for earlier, later in itertools.pairwise(samples)], oldest


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("farshore")
    parser.add_argument("--consumers", type=int, default=1000)
    parser.add_argument("--replicas", type=int, default=3, help="of each consumer")
    parser.add_argument("--key", default="positions", help="`consumers` for farshore 0.5.0")
    parser.add_argument("--seconds", type=float, default=30)
    args = parser.parse_args()
    origins = {f"S{number}": {"subjects": [f"s{number}"]} for number in range(STREAMS)}
    with Deployment(args.farshore, servers=3, origins=origins, has_tails=False, has_arbiter=False) as site:
        with site.client(ACCOUNT, "east") as client:
            for number in range(args.consumers):
                stream = f"S{number % STREAMS}"
                config = {"durable_name": f"c{number}", "ack_policy": "explicit", "num_replicas": args.replicas}
                client.request_ok(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.c{number}", {"stream_name": stream, "config": config})
        time.sleep(15)
        gaps, oldest = watch_saves(site, args.key, args.seconds)
        regions = [[site.running[name].pid for name in site.regions[region]] for region in ("east", "west")]
        *observed, observer = measure_cpu([*regions, [site.observer.pid]], args.seconds)
        site.observer.terminate()
        site.observer.wait()
        idle = measure_cpu(regions, args.seconds)
    judge("median time between saves", statistics.median(gaps), (2 if args.consumers <= 1000 else 10) + SLACK_S, "s")
    print(f"longest time between saves: {max(gaps):.1f} s; highest age of a saved position: {oldest:.1f} s")
    for role, busy, alone in zip(("primary", "standby"), observed, idle, strict=True):
        print(f"the {role}'s three servers: {busy:.1f} % of a core, and {alone:.1f} % without the observer")
    print(f"the observer: {observer:.1f} % of a core")


if __name__ == "__main__":
    main()
