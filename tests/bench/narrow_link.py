#!/usr/bin/env python3
"""The whole job on a link with a limited bandwidth: first mirrors, a failover, the return, a reconcile, a failback and a switchover.

Two regions of three servers have streams of mixed sizes, a KV bucket and a work queue, all with three replicas and random payloads. Each
region has a publisher for each stream, and a pod that keeps declaring a consumer. East's clients are down from the crash until the return.
For a client in west, the outage ends with its first success. The operator and the observer are in west. farshore is not given the
bandwidth, and all stages use one state folder. A missed target is printed and is no failure. The benchmark fails if a run is not DONE, or
if an acknowledged message is missing at the end. The server is FARSHORE_NATS_SERVER, 2.15 or later.
"""
import argparse
import os
import pathlib
import signal
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration" / "support"))
from bandwidth import BUCKET, POD_STREAM, QUEUE, TIMEOUT_S, NarrowSite, Outcome, longest  # noqa: E402
from checks import retry  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from measuring import judge  # noqa: E402

STAGES = ("mirrors", "failover", "reconcile", "failback", "switchover")
INSTEAD = "evacuate"  # of all stages after the first, because it also leaves east
PERCENTAGES = (30, 20, 15, 12, 10, 6, 4, 2, 1)
SMALL_MEGABYTES = {POD_STREAM: 0.1, "AUDIT": 0.1, "ALERTS": 0.02, BUCKET: 0.2, QUEUE: 0.1}
UNREPLICATED_SHARE, UNREPLICATED_STREAMS = 0.02, 3  # of the data, in the largest streams
TARGET_RATIO, TARGET_SLACK_S, ESTIMATE_FACTOR = 1.5, 45, 1.5
REPLICAS = 3  # in a move, each one copies by itself
REJOIN_S = 420  # the meta leader admits a removed server five minutes after the removal
WAIVERS = ("G13", "G23:*", "G33:*")


class Job:
    def __init__(self, site, megabytes):
        self.site, self.unreplicated_mb = site, max(1, megabytes * UNREPLICATED_SHARE)

    def stored_bytes(self, region):
        return sum(self.site.read_origins(region, "bytes").values())

    def report(self, stage, outcome, size=None, copies=1):
        """With a size in bytes, the stage has a target for its time. A stage that is not DONE ends the benchmark."""
        print(f"\n{stage}: {outcome.result} after {outcome.seconds:.1f} s; east sent {outcome.sent['east'] / 1e6:.0f} MB, "
              f"and west {outcome.sent['west'] / 1e6:.0f} MB")
        if outcome.text:
            print(f"       {outcome.text}")
        if size:
            link_s = self.site.link.seconds_for(copies * size)
            print(f"       the link alone needs {link_s:.1f} s for {copies} x {size / 1e6:.0f} MB")
            judge("the time", outcome.seconds, TARGET_RATIO * link_s + TARGET_SLACK_S, "s")
        if outcome.estimate:
            self.report_estimate(outcome)
        self.report_waits()
        if outcome.result != "DONE":
            if stage in ("mirrors", "failback", "switchover"):  # otherwise the unreplicated messages are still missing
                self.site.audit()
            sys.exit(f"FAIL  {stage}: {outcome.result}")

    @staticmethod
    def report_estimate(outcome):
        estimate = outcome.estimate
        if not estimate.get("total_ms"):
            print(f"       the plan estimated no total time: {estimate}")
            return
        ratio = estimate["total_ms"] / 1000 / outcome.seconds
        print(f"       the plan estimated {estimate['total_ms'] / 1000:.1f} s with {estimate['rates']} rates, {ratio:.2f} times the time")
        judge("the estimate's error", max(ratio, 1 / ratio), ESTIMATE_FACTOR, "times")

    def report_waits(self):
        waits = self.site.take_waits()
        for kind in ("publisher", "pod"):
            if wait := longest([wait for wait in waits if wait.is_outage], kind):
                print(f"       the longest outage of a {kind}: {wait}")
            if wait := longest([wait for wait in waits if not wait.is_outage], kind):
                print(f"{'met' if wait.seconds < TIMEOUT_S else 'MISSED':6} the longest wait of a {kind}: {wait}; "
                      f"the target is under {TIMEOUT_S} s")

    def mirrors(self):
        size = self.stored_bytes("east")
        self.report("mirrors", self.site.create_mirrors(), size)

    def crash(self):
        """Kills east with messages that only its origins and their tail mirrors have."""
        site = self.site
        site.set_up("--tail-mirrors", "--tail-mirror-size", f"{round(self.unreplicated_mb) + 8}MiB")
        site.wait_for_copies("east", "FARSHORE_TAIL_{}", 1)
        site.wait_until_saved()
        site.link.is_cut = True
        for name in list(site.acknowledged)[:UNREPLICATED_STREAMS]:
            site.load(name, self.unreplicated_mb / UNREPLICATED_STREAMS)
        site.stop_clients("east")
        site.wait_for_copies("east", "FARSHORE_TAIL_{}", 1)
        site.kill("east")
        for client in site.clients:
            client.is_in_outage = True

    def failover(self):
        self.crash()
        self.report("failover", self.site.run_plan("failover", WAIVERS, AFTER_LOSS))

    def bring_back(self):
        """East has no gates, so its servers start without their meta state, and its clients start last."""
        site = self.site
        measure = site.start_measuring()
        site.link.is_cut = False
        site.forget_meta_state("east")
        site.start("east")
        retry("the verdict OK for both regions", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        site.start_clients("east")
        self.report("return", Outcome("DONE", "", *measure()))

    def reconcile(self):
        self.bring_back()
        self.report("reconcile", self.site.run_plan("reconcile", WAIVERS, AFTER_RESTART), self.unreplicated_mb * 1e6)

    def wait_for_rejoin(self):
        """The failover removes a server from the meta group only if one has no tail mirror. The failback would wait for that server."""
        def has_all_members():
            leader = site.find_leader(list(site.ports))
            peers = site.monitor(leader, "jsz")["meta_cluster"].get("replicas", ()) if leader else ()
            return sum(peer["current"] for peer in peers) == len(site.ports) - 1

        site, began = self.site, time.monotonic()
        print("\nrejoin: waiting until the meta group has all servers, which can take five minutes")
        retry("a meta group of all servers", has_all_members, REJOIN_S)
        print(f"       the meta group is complete after {time.monotonic() - began:.0f} s")
        self.report_waits()

    def failback(self):
        self.wait_for_rejoin()
        size = self.stored_bytes("west")
        self.report("failback", self.site.run_plan("failback", WAIVERS, AFTER_RESTART), size, REPLICAS)

    def switchover(self):
        size = self.stored_bytes("east")
        self.report("switchover", self.site.run_plan("switchover", WAIVERS), size, REPLICAS)

    def evacuate(self):
        """Nothing is copied across the link, so the target is a quarter of the switchover's."""
        link_s = self.site.link.seconds_for(REPLICAS * self.stored_bytes("east"))
        self.site.wait_until_saved()
        outcome = self.site.run_plan("evacuate", WAIVERS)
        self.report("evacuate", outcome)
        judge("the time", outcome.seconds, (TARGET_RATIO * link_s + TARGET_SLACK_S) / 4, "s")


def with_prerequisites(stages):
    """In order. A failover needs its reconcile for the audit, and its failback before a switchover."""
    if INSTEAD in stages:
        return ["mirrors", INSTEAD]
    wanted = {"mirrors", *stages}
    if wanted & {"failover", "reconcile", "failback"}:
        wanted |= {"failover", "reconcile", *(["failback"] if "switchover" in wanted else [])}
    return [stage for stage in STAGES if stage in wanted]


def main():
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("--mbit", type=float, default=100, help="the bandwidth in each direction, in Mbit/s (default: 100)")
    words.add_argument("--rtt", type=float, default=70, metavar="MS", help="the round trip (default: 70)")
    words.add_argument("--megabytes", type=float, default=1000, help="of all streams together (default: 1000)")
    words.add_argument("--no-setting", action="store_true", help="leave the servers' max_outstanding_catchup at its default")
    words.add_argument("--stages", nargs="+", choices=(*STAGES, INSTEAD), default=STAGES, metavar="STAGE",
                       help=f"run only these and the stages that they need, of: {', '.join(STAGES)}; or {INSTEAD} alone")
    words.add_argument("--keep", type=os.path.abspath, metavar="DIR",
                       help="write each run's plan and timestamped output to DIR, and at the end the logs and journals")
    options = words.parse_args()
    if options.mbit <= 0 or options.megabytes <= 0 or options.rtt < 0:
        words.error("--mbit and --megabytes must be positive, and --rtt must not be negative")
    if options.keep:
        os.makedirs(options.keep, exist_ok=True)
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
    sizes = {f"BULK{share:02}": options.megabytes * share / 100 for share in PERCENTAGES} | SMALL_MEGABYTES
    limit_s = 600 + 10 * REPLICAS * options.megabytes * 8 / options.mbit
    print(f"{options.megabytes:g} MB in {len(sizes)} streams, {options.mbit:g} Mbit/s, {options.rtt:g} ms, "
          f"{'without' if options.no_setting else 'with'} max_outstanding_catchup")
    with NarrowSite(options.farshore, sizes, options.mbit, options.rtt / 1000, not options.no_setting, options.keep, limit_s) as site:
        job = Job(site, options.megabytes)
        for stage in with_prerequisites(options.stages):
            getattr(job, stage)()
        print()
        site.audit()


if __name__ == "__main__":
    main()
