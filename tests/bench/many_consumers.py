#!/usr/bin/env python3
"""The cost of planning and of failing over one stream with thousands of consumers, with names kept.

The consumers' time is that of the steps which create or check them: the restore of the stream, and each consumer step.
The floor is a plain script that creates as many consumers at their floors on another stream, with 128 requests in flight.
"""
import argparse
import json
import os
import pathlib
import resource
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "integration" / folder) for folder in ("support", "keep_names")]
from crowd import Crowd, create_consumers  # noqa: E402
from checks import check  # noqa: E402
from deployment import ACCOUNT  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402
from measuring import judge, proc_status  # noqa: E402
from relay import Distant  # noqa: E402
from servers import Client, server_version  # noqa: E402

CPU_TARGET_S, FLOOR_TARGET, MEMORY_TARGET_MIB = 1, 2, 64


class Site(Distant, Crowd):
    def cpu_of(self, *words):
        def used():
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        before = used()
        self.farshore(*words)
        return used() - before

    def time_floor(self):
        self.add_stream(ACCOUNT, "west", "PLAIN", mirror={"name": "DEVICES" + self.suffix}, max_consumers=2 * self.count)
        port = int(self.relay_url(self.operator_relays, self.urls("west")[0]).rpartition(":")[2])
        client = Client(port, creds=self.accounts[ACCOUNT].creds, ca=self.ca)
        began = time.monotonic()
        create_consumers(client, "PLAIN", self.count, lambda number: {"deliver_policy": "by_start_sequence", "opt_start_seq": number + 2})
        seconds = time.monotonic() - began
        client.close()
        return seconds

    def fail_over(self):
        """Returns the seconds of the run and of its consumers, and its peak memory in MiB."""
        words = self.run_words("failover", self.plan("failover", retry_on=AFTER_LOSS), waive=["G4", "G23:*", "G25", "G33"])
        began, peak_kib, spans, restore_s = time.monotonic(), 0, [], 0
        run = subprocess.Popen([self.program, "--config", self.config, *words, "--json"], env=self.env, stdout=subprocess.PIPE)
        self.children.append(run)
        for number, line in enumerate(map(json.loads, run.stdout)):
            step, seconds = line.get("step", ""), line.get("ms", 0) / 1000
            if step.startswith("consumer") and "ms" in line:
                spans += [time.monotonic() - seconds, time.monotonic()]
            restore_s += seconds if step == "mirror.DEVICES" else 0
            if not step.startswith("consumer."):
                print(line, file=sys.stderr)
            if not step.startswith("consumer.") or number % 100 == 0:
                peak_kib = proc_status(run.pid).get("VmHWM", peak_kib)
        check("the failover is DONE", run.wait() == 0, line)
        return time.monotonic() - began, restore_s + max(spans) - min(spans), peak_kib / 1024


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore", type=os.path.abspath)
    parser.add_argument("--consumers", type=int, default=3000)
    parser.add_argument("--replicas", type=int, choices=(1, 2, 3), default=1, help="also the number of servers in each region")
    parser.add_argument("--idle", action="store_true", help="the consumers have acknowledged nothing, so they do not come with the restore")
    parser.add_argument("--far", action="store_true", help="the regions are 80 ms apart, and the operator is 150 ms away")
    args = parser.parse_args()
    with Site(args.farshore, args.consumers, has_acks=not args.idle, servers=args.replicas) as site:
        check_s = site.cpu_of("check")
        if args.far:
            site.set_distance()
        site.lose("east")
        site.plan("failover", retry_on=AFTER_LOSS)
        plan_s = site.cpu_of("plan", "failover")
        run_s, consumers_s, peak_mib = site.fail_over()
        site.check_positions("DEVICES")
        floor_s = site.time_floor()
    print(f"\nnats-server {'.'.join(map(str, server_version()))}, {args.consumers} consumers, R{args.replicas}, "
          f"{'at a distance' if args.far else 'on loopback'}, load average {os.getloadavg()[0]:.1f}")
    print(f"the run {run_s:.1f} s; the floor {floor_s:.1f} s")
    return all([judge("the CPU time of check", check_s, CPU_TARGET_S, "s"), judge("the CPU time of the plan", plan_s, CPU_TARGET_S, "s"),
                judge("the consumers' time", consumers_s, FLOOR_TARGET * floor_s, "s"),
                judge("the run's peak memory", peak_mib, MEMORY_TARGET_MIB, "MiB")])


sys.exit(0 if main() else 1)
