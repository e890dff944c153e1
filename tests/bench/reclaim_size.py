#!/usr/bin/env python3
"""How long applications wait for a large stream or bucket, in a failover that keeps names.

The stream has messages of 16 KiB, a publisher that sends 10 small messages a second, a nats.go Consume loop and a nats.py fetch loop.
The bucket has values of 100 bytes, and a nats.go client that gets 50 random keys a second. All of them run with their default
settings from before the outage. The floor is the time in which a plain mirror copies the same data, which is measured during the outage,
or before it if the outage leaves no quorum.
"""
import argparse
import collections
import itertools
import json
import math
import os
import pathlib
import shutil
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "integration" / folder) for folder in ("support", "keep_names")]
from clients import find_libraries  # noqa: E402
from checks import check, retry  # noqa: E402
from deployment import ORIGINS, Apps, Deployment  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402
from measuring import has_forgotten_meta_leader, judge, proc_status  # noqa: E402
from relay import Distant  # noqa: E402
from servers import server_version  # noqa: E402

MESSAGE_BYTES, VALUE_BYTES = 16 * 1024, 100
LIVE = "orders.new"  # the consumers get only this subject, so that they need not work off the bulk first
PUBLISHER = "publish:" + LIVE
LOOPS = {"nats.go Consume": f"filtered:ORDERS:worker:{LIVE}", "nats.py fetch": "consume:ORDERS:fetcher"}
OUTAGE_S = 35  # a Consume loop repeats its request every 30 s, and the default verdict.hold is longer
CONSUMER_TARGET_S, GET_TARGET_S, MEMORY_TARGET_MIB = 3, 1, 64

Run = collections.namedtuple("Run", "began ended steps peak_mib")


class Site(Distant, Deployment):
    def server_config(self, region, name):
        return super().server_config(region, name).replace("max_file: 2GB", "max_file: 1000GB")

    def wait_for_copy(self, name, last):
        retry(f"the copy {name}", lambda: self.info(name)["state"]["last_seq"] >= last, 3600)

    def fill_origin(self, name, subject, count, size):
        self.fill(subject, count, size)
        retry(f"all messages of {name}", lambda: self.info(name)["state"]["messages"] == count)
        self.wait_for_copy(name + self.suffix, count)

    def start_clients(self, tag, clients, command):
        apps = Apps(self, tag, clients, command)
        self.children.append(apps.process)
        apps.wait_until_working()
        return apps

    def time_plain_mirror(self, name):
        source = self.info(name + self.suffix)
        config = {"name": "PLAIN", "mirror": {"name": name + self.suffix}, "placement": {"cluster": "west"},
                  **{key: source["config"][key] for key in ("num_replicas", "max_msgs_per_subject")}}
        began = time.time()
        self.ask("STREAM.CREATE.PLAIN", config)
        self.wait_for_copy("PLAIN", source["state"]["last_seq"])
        seconds = time.time() - began
        retry("the end of the plain mirror", lambda: self.request("$JS.API.STREAM.DELETE.PLAIN") and "PLAIN" not in self.names())
        return seconds

    def lose_primary(self) -> None:
        self.kill("east")
        if "arbiter" in self.regions:
            self.wait_for_meta_leader()
        else:
            retry("the end of the meta leader's term", lambda: has_forgotten_meta_leader(self, "west"))
        for server in self.regions["east"]:  # to save disk space
            shutil.rmtree(os.path.join(self.dir, server))

    def fail_over(self):
        words = self.run_words("failover", self.plan("failover", retry_on=AFTER_LOSS), waive=["G23:*", "G33:*"])
        path, began, peak_kib = pathlib.Path(self.dir, "run.jsonl"), time.time(), 0
        with path.open("w", encoding="utf-8") as output:
            run = subprocess.Popen([self.program, "--config", self.config, *words, "--json"], env=self.env, stdout=output)
        self.children.append(run)
        while run.poll() is None:
            peak_kib = proc_status(run.pid).get("VmHWM", peak_kib)
            time.sleep(0.05)
        text = path.read_text(encoding="utf-8")
        print(text, file=sys.stderr)
        check("the failover is DONE", run.returncode == 0, text)
        return Run(began, time.time(), {line["step"]: line for line in map(json.loads, text.splitlines()) if "ms" in line}, peak_kib / 1024)


def successes(apps, client, since=0):
    return [line for line in apps.results(client) if "error" not in line and line["at"] >= since]


def longest_pause(times):
    return max((later - earlier for earlier, later in itertools.pairwise(sorted(times))), default=math.inf)


def number_of(line):
    return int(line["id"].rpartition("-")[2])


def report_loop(title, lines, written, run, lost_at):
    """lines are the messages that the loop has handled, and written those that were acknowledged to the publisher."""
    first = next(line for line in written if line["at"] > run.began)
    new = [line for line in lines if number_of(line) >= number_of(first)]
    back = new[0]["at"] if new else math.inf
    counts = collections.Counter(line["id"] for line in lines)
    # The last second before the outage may not have been replicated.
    skipped = {line["id"] for line in written if not lost_at - 1 < line["at"] < run.began} - set(counts)
    pause = longest_pause([*(line["at"] for line in new), written[-1]["at"]])
    print(f"{title}: a new message {back - run.began:.1f} s after the start of the run; the longest pause afterwards {pause:.1f} s "
          f"({longest_pause(line['at'] for line in lines if line['at'] < lost_at):.1f} s before the outage); {len(skipped)} skipped; "
          f"{len(lines) - len(counts)} repeated, {len(new) - len({line['id'] for line in new})} of them written after the outage")
    return judge(f"{title}, after the first accepted write", back - first["at"], CONSUMER_TARGET_S, "s") and not skipped


def report_stream(go, python, run, lost_at):
    written = successes(go, PUBLISHER)
    loops = {title: (apps, client) for (title, client), apps in zip(LOOPS.items(), (go, python), strict=True)}
    until = time.time() + 45  # a message whose delivery was lost comes again after 30 s
    wanted = {line["id"] for line in written if line["at"] > run.began}
    while time.time() < until and any(wanted - set(apps.ids(client)) for apps, client in loops.values()):
        time.sleep(0.5)
    accepted = [line["at"] for line in written if line["at"] > run.began]
    check("the publisher works again", accepted)
    print(f"publisher: the first accepted write {accepted[0] - run.began:.1f} s after the start of the run; "
          f"the longest pause afterwards {longest_pause(accepted):.1f} s")
    return [report_loop(title, successes(apps, client), written, run, lost_at) for title, (apps, client) in loops.items()]


def report_bucket(go, client, run):
    since, now = run.began - 1, time.time()
    errors = collections.Counter(line["error"] for line in go.results(client) if "error" in line and line["at"] >= since)
    times = [line["at"] for line in successes(go, client, since)]
    missed = errors.pop("nats: key not found", 0)
    print(f'direct gets: {len(times)} succeeded; {missed} false "key not found"; other errors: {dict(errors)}')
    return [judge("the longest pause of direct gets", longest_pause([since, *times, now]), GET_TARGET_S, "s") and not missed]


def measure(args):
    name = "KV_PREFS" if args.keys else "ORDERS"
    libraries, reader = None if args.keys else find_libraries(), f"get:PREFS:{args.keys}"
    consumers = {("ORDERS", "fetcher"): {"filter_subject": LIVE}}
    with Site(args.farshore, servers=args.replicas, origins={name: ORIGINS[name]}, consumers=consumers,
              has_arbiter=not args.no_arbiter) as site:
        if args.keys:
            site.fill_origin(name, "$KV.PREFS.{}", args.keys, VALUE_BYTES)
        else:
            site.fill_origin(name, "orders.bulk", args.megabytes * 10**6 // MESSAGE_BYTES, MESSAGE_BYTES)
        if args.far:
            site.set_distance()
        if args.no_arbiter:
            floor_s = site.time_plain_mirror(name)
        go = site.start_clients("go", [reader] if args.keys else [PUBLISHER, LOOPS["nats.go Consume"]], [site.apps_path, "-in-order"])
        if not args.keys:
            command = [f"{libraries}/bin/python", "-IB", TESTS / "integration" / "keep_names" / "apps" / "apps.py"]
            python = site.start_clients("py", [LOOPS["nats.py fetch"]], command)
        site.wait_until_saved()
        time.sleep(3)
        lost_at = time.time()
        site.lose_primary()
        if not args.no_arbiter:
            floor_s = site.time_plain_mirror(name)
        time.sleep(max(0, lost_at + (0 if args.keys else OUTAGE_S) - time.time()))
        run = site.fail_over()
        if args.keys:  # the recreated mirror responds to direct gets too
            site.wait_for_copy(name + site.suffix, args.keys)
        time.sleep(5)  # for a pause that begins with the last steps
        print(f"\nnats-server {'.'.join(map(str, server_version()))}, {f'{args.keys} keys' if args.keys else f'{args.megabytes} MB'}, "
              f"R{args.replicas}, {'no arbiter, ' if args.no_arbiter else ''}{'at a distance' if args.far else 'on loopback'}, "
              f"load average {os.getloadavg()[0]:.1f}")
        print(f"the copy {run.steps['mirror.' + name]['ms'] / 1000:.1f} s; the floor, a plain mirror, {floor_s:.1f} s; "
              f"DONE {run.ended - run.began:.1f} s after the start of the run")
        results = report_bucket(go, reader, run) if args.keys else report_stream(go, python, run, lost_at)
        return all([*results, judge("the run's peak memory", run.peak_mib, MEMORY_TARGET_MIB, "MiB")])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore", type=os.path.abspath)
    size = parser.add_mutually_exclusive_group()
    size.add_argument("--megabytes", type=int, default=300, help="the size of the stream; the disk needs twice that for each replica")
    size.add_argument("--keys", type=int, help="measure a bucket with so many keys instead")
    parser.add_argument("--replicas", type=int, choices=(1, 2, 3), default=3, help="also the number of servers in each region")
    parser.add_argument("--far", action="store_true", help="the regions are 80 ms apart, and the operator is 150 ms away")
    parser.add_argument("--no-arbiter", action="store_true", help="two equal regions, so that the failover begins with a rescue")
    parser.add_argument("--server", help="a nats-server program (default: FARSHORE_NATS_SERVER)")
    args = parser.parse_args()
    if args.server:
        os.environ["FARSHORE_NATS_SERVER"] = args.server
    sys.exit(0 if measure(args) else 1)


if __name__ == "__main__":
    main()
