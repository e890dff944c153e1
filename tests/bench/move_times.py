#!/usr/bin/env python3
"""The time of a switchover that keeps names, there and back, by farshore and by a script that moves all streams at once.

Both work on one lab of small streams with three replicas, each with a mirror and a tail mirror. Both give each stream a temporary
mirror before it moves, and delete that afterwards. The script has no guards, lock or journal, does not renew the tail mirrors, and
moves a mirror together with its origin. Both end when every mirror follows its origin. Each run has a new lab. A missed target is
printed and is no failure. The benchmark fails if a stream, a message or a consumer is not in its place afterwards, if a temporary mirror
is left, if a mirror is stalled, or if a KV get in the standby returns an old value. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import asyncio
import collections
import contextlib
import json
import os
import shlex
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import astuple, dataclass
from pathlib import Path

from floor import Connection, Json, apply, catch_up, side_by_side
from labs import Failure, Lab, Say
from measuring import allow_all_probes, judge, proc_status
from servers import die_with_parent, server_path

MESSAGES = 3
PATIENCE_S = 600
OWN_STREAMS = ("KV_FARSHORE_STATE", "FARSHORE_JOURNAL", "KV_FARSHORE_LOCK")
OTHER = {"rg1": "rg2", "rg2": "rg1"}
COPY_PREFIX = "FARSHORE_COPY_"
TARGET_RATIO = 1.5
BUCKET, KEY = "KV_ZONES", "$KV.ZONES.bench"
STALLED_S = 5  # an origin sends its mirror a heartbeat each second


@dataclass
class Figures:
    """Only farshore has CPU time and memory."""
    done_s: float
    cpu_s: float = 0
    peak_mib: float = 0


Results = dict[tuple[int, str], dict[str, list[Figures]]]  # by the number of streams and the direction, then by contender


async def arrival(nats: Connection, name: str, region: str) -> Json:
    """The stream's info, once it has a leader in the region and no replica elsewhere."""
    until = time.monotonic() + PATIENCE_S
    while time.monotonic() < until:
        info = await nats.request("$JS.API.STREAM.INFO." + name, None, 2)
        cluster = info.get("cluster", {})
        if (cluster.get("name") == region and cluster.get("leader") and "desired" not in cluster
                and len(cluster.get("replicas", ())) + 1 == info["config"]["num_replicas"]):
            return info
        await asyncio.sleep(0.25)
    raise Failure(f"{name} has not arrived in {region}: {info}")


async def await_contact(nats: Connection, mirror: str) -> None:
    """Until the mirror gets a message or a heartbeat. A step-down makes one that has lost its origin reconnect."""
    since = time.monotonic()
    while True:
        await asyncio.sleep(0.25)
        asked = time.monotonic()
        info = await nats.until("$JS.API.STREAM.INFO." + mirror, timeout_s=2)
        if 0 <= info.get("mirror", {}).get("active", -1) / 1e9 < asked - since:
            return
        if asked - since > 1.5 and info["config"]["num_replicas"] > 1:
            await nats.request("$JS.API.STREAM.LEADER.STEPDOWN." + mirror, None, 2)
            since = time.monotonic()


@contextlib.contextmanager
def busy_loops(count: int) -> Iterator[None]:
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"], preexec_fn=die_with_parent) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


class Site:
    def __init__(self, lab: Lab, count: int) -> None:
        self.lab, self.port = lab, lab.nodes["rg2-n1"]["wan_client_port"]
        self.names = ["AGENTESE", "EVENTS", *(f"X{number:04}" for number in range(1, count - 2)), BUCKET]
        self.env = {**os.environ, "XDG_STATE_HOME": str(Path(lab.dir, "state"))}
        self.farshore = [lab.program, "--config", lab.config]
        self.before: dict[str, Json] = {}  # each origin's state after the last write
        self.plan: Json = {}

    def query(self, *words: str) -> Json:
        done = subprocess.run([*self.farshore, *words, "--json"], env=self.env, capture_output=True, text=True, timeout=300, check=False)
        return json.loads(done.stdout)

    async def create(self, replicas: int) -> None:
        async def create_pair(name: str) -> None:
            subject = "$KV.ZONES.>" if name == BUCKET else name.lower() + ".>"
            shared = {"num_replicas": replicas, **({"allow_direct": True, "max_msgs_per_subject": 64} if name == BUCKET else {})}
            for config in ({"name": name, "subjects": [subject], "placement": {"cluster": "rg1"}},
                           {"name": name + "_MIRROR", "mirror": {"name": name}, "placement": {"cluster": "rg2"}}):
                await nats.until("$JS.API.STREAM.CREATE." + config["name"], {**config, **shared})

        async with Connection(self.port) as nats:
            await side_by_side(create_pair, self.names[2:])

    async def verify_mirrors(self, standby: str) -> None:
        """Straight after a move: no mirror is stalled, and a get in the standby returns a value that was put a second before."""
        async def verify_one(name: str) -> None:
            link = (await nats.until(f"$JS.API.STREAM.INFO.{name}_MIRROR"))["mirror"]
            if not 0 <= link["active"] / 1e9 < STALLED_S:
                raise Failure(f"the mirror of {name} is stalled: {link}")

        async def verify_get() -> None:
            value = {"at": time.time()}
            await nats.until(KEY, value)
            await asyncio.sleep(1)
            if (found := await nats.request(f"$JS.API.DIRECT.GET.{BUCKET}.{KEY}")) != value:
                raise Failure(f"a get in {standby} returns {found} after a put of {value}")

        async with Connection(self.lab.nodes[standby + "-n1"]["client_port"]) as nats:
            await asyncio.gather(verify_get(), side_by_side(verify_one, reversed(self.names)))

    async def verify(self, primary: str) -> None:
        """Each origin has its messages and consumers, and accepts writes, which reach its mirror."""
        async def verify_one(name: str) -> None:
            info = await arrival(nats, name, primary)
            state, before = info["state"], self.before.get(name, info["state"])
            if state["messages"] < before["messages"] or state["last_seq"] < before["last_seq"]:
                raise Failure(f"{name} has lost messages: {before} became {state}")
            for consumer in before.get("durables", ()):
                await nats.until(f"$JS.API.CONSUMER.INFO.{name}.{consumer}", None, lambda reply: reply["cluster"]["name"] == primary)
            for number in range(MESSAGES):
                ack = await nats.until(info["config"]["subjects"][0].replace(">", "bench"), {"number": number})
            await arrival(nats, name + "_MIRROR", OTHER[primary])
            await nats.until(f"$JS.API.STREAM.INFO.{name}_MIRROR", None, lambda reply: reply["state"]["last_seq"] >= ack["seq"])
            consumers = (await nats.until("$JS.API.CONSUMER.LIST." + name))["consumers"]
            self.before[name] = {**(await nats.until("$JS.API.STREAM.INFO." + name))["state"],
                                 "durables": [row["name"] for row in consumers if not row["name"].startswith(("JS_", "FARSHORE_"))
                                              and "durable_name" in row["config"]]}

        async with Connection(self.port) as nats:
            await side_by_side(verify_one, self.names)
            if left := [name for name in (await nats.until("$JS.API.STREAM.NAMES"))["streams"] if name.startswith(COPY_PREFIX)]:
                raise Failure(f"{len(left)} temporary mirrors are left, such as {left[0]}")

    async def time_floor(self, primary: str) -> Figures:
        async def move(config: Json, region: str) -> None:
            # The reply is lost if the stream changes its leader first, so the config shows whether the update must be sent again.
            while config["placement"]["cluster"] != region:
                await nats.request("$JS.API.STREAM.UPDATE." + config["name"], {**config, "placement": {"cluster": region}}, 2)
                config = (await nats.until("$JS.API.STREAM.INFO." + config["name"], timeout_s=2))["config"]
            await arrival(nats, config["name"], region)

        async def move_pair(name: str) -> None:
            mirror, copy = infos[name + "_MIRROR"]["config"], f"{COPY_PREFIX}{standby}_{name}"
            await apply(nats, "CREATE", {**mirror, "name": copy, "placement": {"cluster": standby}})
            await catch_up(nats, copy, infos[name])
            await asyncio.gather(move(infos[name]["config"], primary), move(mirror, standby))
            await await_contact(nats, mirror["name"])
            await nats.until("$JS.API.STREAM.DELETE." + copy)

        standby = OTHER[primary]
        names = [*self.names, *(name + "_MIRROR" for name in self.names), *OWN_STREAMS]
        async with Connection(self.port) as nats:
            infos = dict(zip(names, await asyncio.gather(*(nats.until("$JS.API.STREAM.INFO." + name) for name in names)), strict=True))
            began = time.monotonic()
            await asyncio.gather(*map(move_pair, self.names), *(move(infos[name]["config"], standby) for name in OWN_STREAMS))
            return Figures(time.monotonic() - began)

    def has_plan(self, words: list[str]) -> bool:
        self.plan = self.query("plan", *words)
        obstacles = [f"{guard['id']}: {guard['text']}" for guard in self.plan["guards"]
                     if guard["state"] in ("STOP", "WARN") and guard["id"] != "G13"]
        if self.plan["exit_code"] not in (0, 1) or obstacles or len(self.plan["streams"]) != len(self.names):
            raise ValueError(self.plan["lack"], obstacles[:3])  # Say.wait tries again, and prints the last error
        return True

    def time_farshore(self, primary: str, extra: list[str]) -> Figures:
        words = ["switchover", "--keep-names", "--to", primary, *(["--waive", "G13"] if primary == "rg1" else [])]  # it reverses a run
        self.lab.say.wait(f"the switchover to {primary} has a plan", lambda: self.has_plan(words), 45)
        command = [*self.farshore, "run", *words, "--confirm", self.plan["confirm"], "--reason", "benchmark", "--json", *extra]
        lines, peak_kib, began = [], 0, time.monotonic()
        with subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE) as run:
            for text in run.stdout:
                lines.append({"t": time.monotonic() - began, **json.loads(text)})
                peak_kib = max(peak_kib, proc_status(run.pid).get("VmHWM", 0))
            usage = os.wait4(run.pid, 0)[2]
        print_profile(lines)
        if not lines or lines[-1].get("result") != "DONE":
            raise Failure(f"the run is not DONE: {lines[-1:]} {[line for line in lines if line.get('outcome', 'OK') != 'OK'][:8]}")
        return Figures(lines[-1]["t"], usage.ru_utime + usage.ru_stime, peak_kib / 1024)


def print_profile(lines: list[Json]) -> None:
    kinds = collections.defaultdict(list)
    for line in lines:
        if "ms" in line and "step" in line:
            kinds[line["step"].partition(".")[0]].append((line["t"], line["ms"] / 1000))
    for kind, rows in kinds.items():
        times = [took for _, took in rows]
        print(f"    {kind:12} {len(rows):4} steps from {min(end - took for end, took in rows):5.1f} s to {rows[-1][0]:5.1f} s; "
              f"median {statistics.median(times):.2f} s, longest {max(times):.2f} s", flush=True)


def measure(count: int, options: argparse.Namespace, results: Results) -> None:
    say = Say(f"{count} streams")
    with Lab(options.farshore, server_path(), say, "--rate", "0") as lab:
        allow_all_probes(lab.config)
        site = Site(lab, count)
        asyncio.run(site.create(options.replicas))
        subprocess.run([*site.farshore, "setup", "--tail-mirrors", "--yes"], env=site.env, stdout=subprocess.DEVNULL, check=True)
        asyncio.run(site.verify("rg1"))
        with subprocess.Popen([*site.farshore, "observe"], env=site.env, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent) as observer:
            try:
                for contender in [options.only] if options.only else ["farshore", "floor"]:
                    for way, primary in (("there", "rg2"), ("back", "rg1")):
                        time.sleep(options.rest)
                        with busy_loops(options.busy):
                            figures = (asyncio.run(site.time_floor(primary)) if contender == "floor"
                                       else site.time_farshore(primary, options.extra))
                            asyncio.run(site.verify_mirrors(OTHER[primary]))
                        asyncio.run(site.verify(primary))
                        say("ok", f"{contender}: every stream is complete in {primary}; the move took {figures.done_s:.1f} s")
                        results.setdefault((count, way), {}).setdefault(contender, []).append(figures)
            finally:
                observer.terminate()


def median_of(runs: list[Figures]) -> Figures:
    return Figures(*map(statistics.median, zip(*map(astuple, runs), strict=True)))


def report(results: Results) -> None:
    print("\n| switchover | by | median | runs | CPU | peak memory |\n" + "|---" * 6 + "|")
    for (count, way), by in results.items():
        for name, runs in by.items():
            median, each = median_of(runs), ", ".join(f"{run.done_s:.1f}" for run in runs)
            cost = f"{median.cpu_s:.2f} s | {median.peak_mib:.1f} MiB" if name == "farshore" else "|"
            print(f"| {count} streams, {way} | {name} | {median.done_s:.1f} s | {each} | {cost} |")
    print()
    for (count, way), by in results.items():
        if len(by) == 2:
            ratio = median_of(by["farshore"]).done_s / median_of(by["floor"]).done_s
            judge(f"{count} streams, {way}", ratio, TARGET_RATIO, "times the floor")


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("sizes", nargs="*", type=int, default=[20, 200], metavar="STREAMS", help="at least 3 (default: 20 200)")
    words.add_argument("--runs", type=int, default=1, help="the number of runs whose median counts (default: 1)")
    words.add_argument("--rest", type=float, default=0, metavar="SECONDS",
                       help="a pause before each move; within 15 s of another run, farshore first observes for 3 s (default: 0)")
    words.add_argument("--replicas", type=int, default=3, help="of all streams but two, which have 3 (default: 3)")
    words.add_argument("--busy", type=int, default=0, metavar="LOOPS", help="keep so many other processes busy during each move")
    words.add_argument("--only", choices=("farshore", "floor"), help="skip the other contender")
    words.add_argument("--extra", type=shlex.split, default=[], help="more arguments for the run, as in --extra='--parallel-moves 8'")
    options = words.parse_args()
    if min(options.sizes) < 3:
        words.error("the benchmark needs at least 3 streams")
    if options.runs < 1:
        words.error("--runs must be at least 1")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the lab is taken down
    results: Results = {}
    try:
        for count in options.sizes:
            for _ in range(options.runs):
                measure(count, options, results)
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")
    finally:
        report(results)


if __name__ == "__main__":
    main()
