#!/usr/bin/env python3
"""How soon running nats.go Consume loops get messages again after a move and after a failover that keeps names.

Each figure is the time from the stream and its consumers being ready until the slowest loop has a message. The floor is the same
time after one forced reconnect. A publisher sends 10 messages a second, so both include up to 0.1 s of waiting for one.
The failover begins once each loop has repeated its request, which takes 30 s; the default verdict.hold is longer.
"""
import argparse
import importlib.util
import os
import sys
import time

from measuring import UNDER_LOAD, judge, proc_status

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration")
sys.path[:0] = [os.path.join(FOLDER, folder) for folder in ("support", "failover", "keep_names")]
from deployment import ORIGINS, Deployment  # noqa: E402
from checks import retry  # noqa: E402

TARGET_S = 3
# By its path, because the test has the name of this file.
SPEC = importlib.util.spec_from_file_location("pull_again_test", os.path.join(FOLDER, "keep_names", "pull_again.py"))
test = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(test)


def slowest_s(apps, loops, since):
    def firsts():
        found = {}
        for line in apps.results():
            if line["at"] >= since and line["client"] in loops and "error" not in line:
                found.setdefault(line["client"], line["at"])
        return len(found) == len(loops) and found
    return max(retry("a message for each loop", firsts).values()) - since


def reconnect_s(site, apps, loops):
    for name in site.running:
        listed = site.monitor(name, "connz")
        for connection in listed["connections"]:
            if connection.get("lang") == "go":
                client = site.client("SYS", "west")
                began = time.time()
                client.request(f"$SYS.REQ.SERVER.{listed['server_id']}.KICK", {"cid": connection["cid"]})
                kicked = time.time()
                client.close()
                return kicked - began + slowest_s(apps, loops, kicked)
    sys.exit("the application is not connected")


def measure(args, verb, count):
    loops = [f"consume:ORDERS:worker{number or ''}" for number in range(count)]
    with Deployment(args.farshore, servers=args.servers, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        apps = test.start(site, loops)
        if verb == "failover":
            test.fail_over(site, loops)
        else:
            site.finish(verb, retry_on=UNDER_LOAD)
        outcomes = test.read_outcomes(site)
        ready = outcomes["move.ORDERS" if verb == "switchover" else "consumers.ORDERS"].ended
        figure = slowest_s(apps, loops, ready)
        waited = f", after {outcomes['listen'].ended - outcomes['listen'].began:.1f} s of listening" if "listen" in outcomes else ""
        print(f"{verb}, {count} consumers{waited}: {figure:.2f} s; one reconnect {reconnect_s(site, apps, loops):.2f} s; "
              f"the observer's peak memory {proc_status(site.observer.pid)['VmHWM'] / 1024:.0f} MiB")
        return judge(f"{verb}, {count} consumers", figure, TARGET_S, "s")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore")
    parser.add_argument("--consumers", type=int, nargs="+", default=[1, 10])
    parser.add_argument("--servers", type=int, default=3, help="in each region")
    parser.add_argument("--verbs", nargs="+", choices=["switchover", "failover"], default=["switchover", "failover"])
    args = parser.parse_args()
    results = [measure(args, verb, count) for count in args.consumers for verb in args.verbs]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
