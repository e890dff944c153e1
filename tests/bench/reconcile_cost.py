#!/usr/bin/env python3
"""What a reconcile costs after few and after many new messages, for each kind of stream.

Each stream has one replica, and its stranded messages are imported from a gate's export. Publishers with ids retry some of them after all
the new messages, or on one subject after the first 50,000. The server is FARSHORE_NATS_SERVER.

  plain     no ids, and one subject
  entities  ids, and a subject for each message
  bucket    a key for each message; the new writes replace some stranded values
  ids       ids, and one subject, so that the first 100,000 new messages are read
  events    as entities, in a stream that allows schedules, and each message expects its subject to be empty
"""
import argparse
import collections
import json
import os
import pathlib
import resource
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "integration" / folder) for folder in ("support", "keep_names", "failover")]
from checks import check, retry  # noqa: E402
from deployment import ACCOUNT, BUCKET, Deployment  # noqa: E402
from gate import export, fail_over, pass_gates, unreplicated  # noqa: E402
from guards import AFTER_RESTART  # noqa: E402
from measuring import UNDER_LOAD, cpu_seconds, judge  # noqa: E402

KINDS = ("plain", "entities", "bucket", "ids", "events")
TARGET_RATIO, AGAIN, BATCH = 1.5, 100, 20000
Cost = collections.namedtuple("Cost", "seconds cpu servers_cpu requests")


def config_of(kind, name):
    more = {"bucket": {"max_msgs_per_subject": 5, **BUCKET}, "events": {"allow_msg_schedules": True, "allow_rollup_hdrs": True}}
    return {"subjects": [name + ".>"], "duplicate_window": 10**9, **more.get(kind, {})}


def line_of(kind, name, number):
    subject = f"{name}.{number if kind in ('entities', 'bucket', 'events') else 0}".encode()
    condition = b"Nats-Expected-Last-Subject-Sequence: 0\r\n" if kind == "events" else b""
    headers = b"NATS/1.0\r\nNats-Msg-Id: %d\r\n%s\r\n" % (number, condition) if kind in ("entities", "ids", "events") else b""
    body = b"%020d" % number
    return b"HPUB %s %d %d\r\n%s%s\r\n" % (subject, len(headers), len(headers) + len(body), headers, body)


def last_seq(site, name, region):
    return site.info(name, region)["state"]["last_seq"]


def publish(site, kind, name, numbers, region):
    with site.client(ACCOUNT, region, headers=True) as client:
        for first in range(0, len(numbers), BATCH):
            batch = numbers[first:first + BATCH]
            goal = last_seq(site, name, region) + len(batch)
            client.socket.settimeout(120)
            client.socket.sendall(b"".join(line_of(kind, name, number) for number in batch))
            retry("the stored batch", lambda goal=goal: last_seq(site, name, region) == goal)
            client.request("$JS.API.INFO", {})  # answers the server's pings


def measure(site, *words):
    """The command's output and Cost. The requests are all that the standby's server receives meanwhile, which includes the copies."""
    def sample():
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return Cost(time.time(), usage.ru_utime + usage.ru_stime, sum(cpu_seconds(server.pid) for server in site.running.values()),
                    site.monitor(site.regions["west"][0], "varz")["in_msgs"])
    before = sample()
    done = site.farshore(*words)
    check(f"`{words[0]} reconcile` succeeds", done.returncode == 0, done)
    return done.stdout, Cost(*(end - start for start, end in zip(before, sample(), strict=True)))


def reconcile(site, name, imports):
    """Returns the cost of plan and run together, and the messages that they have added."""
    before, options = last_seq(site, name, "west"), ["--streams", name, *imports]
    out, plan = measure(site, "plan", "reconcile", "--json", *options)
    _, run = measure(site, *site.run_words("reconcile", json.loads(out), *options))
    return Cost(*map(sum, zip(plan, run, strict=True))), last_seq(site, name, "west") - before


def show(title, cost):
    print(f"{title:32} {cost.seconds:6.1f} s, CPU {cost.cpu:5.2f} s, the servers' {cost.servers_cpu:5.2f} s, {cost.requests:7} requests",
          flush=True)


def prepare(site, streams, stranded):
    """Returns the options that import the stranded messages."""
    for (kind, _), name in streams.items():
        publish(site, kind, name, range(10**9, 10**9 + 10), "east")
    with unreplicated(site):
        for (kind, _), name in streams.items():
            publish(site, kind, name, range(stranded), "east")
    fail_over(site, waive=["G13"])
    for (kind, new), name in streams.items():
        retried_after = stranded + (min(new, 50000) if kind == "ids" else new)
        for numbers in (range(stranded, retried_after), range(0 if kind == "plain" else AGAIN), range(retried_after, stranded + new)):
            publish(site, kind, name, numbers, "west")
    pass_gates(site)
    site.start("east")
    site.wait_for_meta_leader()
    site.wait_until_mirrored()
    imports = export(site)
    site.plan("reconcile", "--streams", next(iter(streams.values())), *imports, retry_on=(*AFTER_RESTART, *UNDER_LOAD))
    return imports


def compare(args):
    streams = {(kind, new): f"{kind}{new}" for kind in args.kinds for new in args.new}
    costs = {}
    with Deployment(args.farshore, origins={name: config_of(kind, name) for (kind, _), name in streams.items()}, has_tails=False) as site:
        imports = prepare(site, streams, args.stranded)
        for (kind, new), name in streams.items():
            costs[kind, new], added = reconcile(site, name, imports)
            check("each missing message is copied once", added == args.stranded - (0 if kind == "plain" else AGAIN), added)
            show(f"{kind} after {new}", costs[kind, new])
            cost, added = reconcile(site, name, imports)
            check("a second reconcile adds nothing", added == 0, added)
            show("  a second time", cost)
    few, many = args.new
    return all([judge(f"{kind}, CPU after {many}", costs[kind, many].cpu / costs[kind, few].cpu, TARGET_RATIO, f"times that after {few}")
                for kind in args.kinds])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore", type=os.path.abspath)
    parser.add_argument("--stranded", type=int, default=5000, help="messages of each stream")
    parser.add_argument("--new", type=int, nargs=2, default=[100000, 1000000], help="messages since the failover: few, and many")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=KINDS)
    sys.exit(0 if compare(parser.parse_args()) else 1)


if __name__ == "__main__":
    main()
