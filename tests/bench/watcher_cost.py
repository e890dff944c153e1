#!/usr/bin/env python3
"""What an idle `farshore gate watch` costs, in operator mode over TLS, with self-fencing on.

A missed target is printed and is no failure. The server is the one of tests/integration.
"""
import argparse
import sys
import time
from pathlib import Path

for folder in ("support", "failover", "keep_names"):
    sys.path.append(str(Path(__file__).resolve().parents[1] / "integration" / folder))
from deployment import Deployment  # noqa: E402
from gate import ORDERS  # noqa: E402
from measuring import cpu_seconds, judge, proc_status  # noqa: E402
from watcher import EAST, report_of, wait_until_sound, watch, with_config  # noqa: E402

CPU_PERCENT = 0.1
PRIVATE_MIB = 4


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("farshore")
    parser.add_argument("--streams", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=60)
    args = parser.parse_args()
    with Deployment(args.farshore, origins=ORDERS, has_tails=False) as site:
        client = site.client("SHOP", "east")
        for number in range(args.streams):
            client.request(f"$JS.API.STREAM.CREATE.IDLE_{number}",
                           {"name": f"IDLE_{number}", "subjects": [f"idle.{number}"], "placement": {"cluster": "east"}})
        pid = watch(site, EAST, *with_config(site, gate={"self_fence": "3s"})).pid
        wait_until_sound(site)
        time.sleep(5)
        before, began = cpu_seconds(pid), time.monotonic()
        time.sleep(args.seconds)
        percent = 100 * (cpu_seconds(pid) - before) / (time.monotonic() - began)
        status = proc_status(pid)
        print(f"{report_of(site)['streams']} streams are linked, by {status['Threads']} threads")
        judge("CPU", percent, CPU_PERCENT, "% of a core")
        judge("private memory", status["RssAnon"] / 1024, PRIVATE_MIB, "MiB")
        print(f"peak memory: {status['VmHWM'] / 1024:.0f} MiB")


if __name__ == "__main__":
    main()
