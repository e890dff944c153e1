#!/usr/bin/env python3
"""How long a failover takes to leave the largest default gap in a watched bucket, and the smallest in an idle one.

Both have three replicas. The watched one gets 100,000 values while the standby is down. No write follows the failover, so `align` has to
carry each gap into the copy. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import importlib.util
import os
import sys
import time

from guards import AFTER_LOSS, AFTER_RESTART
from relay import Distant
from servers import TERM

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration", "keep_names")
sys.path.insert(0, FOLDER)
from deployment import Deployment  # noqa: E402

# By its path, because the test has the name of this file.
SPEC = importlib.util.spec_from_file_location("sequence_gap_test", os.path.join(FOLDER, "sequence_gap.py"))
test = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(test)


class Site(Distant, Deployment):
    pass


def measure(farshore, distance):
    with Site(farshore, servers=3, origins=test.ORIGINS) as site:
        test.start_readers(site, None).stop()
        site.kill("west", TERM)
        site.wait_for_meta_leader()
        site.fill("$KV.LIVE.key{}", 100000, 8)
        time.sleep(3)  # for the observer's next sample
        site.kill("east")
        site.start("west")
        site.wait_for_meta_leader()
        site.wait_until_saved()
        if distance == "far":
            site.set_distance()
        waits = AFTER_LOSS + AFTER_RESTART
        gaps = {row["stream"]: row.get("sequence_gap") for row in site.plan("failover", retry_on=waits)["streams"]}
        print(site.farshore("plan", "failover", "--verbose").stdout.partition("\nGAPS\n")[2].partition("\n\n")[0])
        result = site.finish("failover", waive=[*test.WAIVE, "G33:*", "G35:*"], retry_on=waits)
        steps = {line.get("step"): line for line in result["lines"]}
        for name in ("KV_IDLE", "KV_LIVE"):
            fill, align = steps["fill." + name], steps[f"align.{name}_MIRROR"]
            print(f"{distance}: a gap of {gaps[name]}: fill {fill['ms'] / 1000:.2f} s ({fill['text']}), align {align['ms'] / 1000:.2f} s; "
                  f"the stream ends at {site.info(name)['state']['last_seq']}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("farshore")
    parser.add_argument("--distance", choices=("near", "far"), nargs="+", default=("near", "far"))
    options = parser.parse_args()
    for distance in options.distance:
        measure(options.farshore, distance)


if __name__ == "__main__":
    main()
