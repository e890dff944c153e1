#!/usr/bin/env python3
"""The time of a failover, by farshore and by the script in floor.py, each on a fresh lab whose primary is DOWN.

A missed target is printed and is no failure. The benchmark fails if a stream is not failed over after a run. The server is the last of
FARSHORE_NATS_SERVER.
"""
import argparse
import asyncio
import contextlib
import json
import os
import shlex
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import astuple, dataclass, replace
from pathlib import Path

import floor
from floor import Connection, Json, Stream, side_by_side
from labs import Failure, Lab, Say
from measuring import allow_all_probes, cpu_seconds, has_forgotten_meta_leader, judge, proc_status
from servers import die_with_parent, server_path

HOLD = "2s"
MESSAGES = 3  # in each stream before the outage
TRAFFIC_S = 8  # long enough for the observer to measure a rate
FIRST_ACK_S = 0.7
LARGE, LARGE_FIRST_ACK_S = 1000, 2
TIMES_THE_FLOOR = {True: 1.5, False: 1.3}  # with and without names kept
GROWTH = 12  # of the time, for ten times the streams
META_CHANGE = re.compile(r'"kind":"intent".*?"subject":"\$JS\.API\.(STREAM|CONSUMER)\.(CREATE|DURABLE|UPDATE|DELETE|RESTORE)')
DEFAULT_ROWS = ["2", "202", "2002", "names-202", "names-2002"]


@dataclass(frozen=True)
class Row:
    streams: int
    keeps_names: bool
    has_traffic: bool = False
    has_arbiter: bool = True

    def __str__(self) -> str:
        return (f"{self.streams} streams" + (", --keep-names" if self.keeps_names else "") + (", with traffic" if self.has_traffic else "")
                + ("" if self.has_arbiter else ", no arbiter"))


@dataclass
class Figures:
    """Seconds from the command. Only farshore has a first step, CPU time, memory and a count of its requests."""
    done_s: float = 0
    first_ack_s: float = 0
    first_step_s: float = 0
    cpu_s: float = 0
    peak_mib: float = 0
    servers_cpu_s: float = 0
    writable_s: float = 0  # until the last mirror is promoted
    meta_changes: float = 0  # requests for each stream


class Outage:
    """A lab with an observer. Both contenders reach it through the lab's proxy. Before the outage, the meta leader is in the standby."""

    def __init__(self, lab: Lab, row: Row) -> None:
        self.lab, self.row = lab, row
        self.port = lab.nodes["rg2-n1"]["wan_client_port"]
        self.state = Path(lab.dir, "state")
        self.env = {**os.environ, "XDG_STATE_HOME": str(self.state)}
        self.farshore = [lab.program, "--config", lab.config]
        self.options = ["--keep-names"] if row.keeps_names else []
        self.streams: list[Stream] = []
        self.plan: Json = {}
        self.observer: subprocess.Popen[bytes]

    def query(self, *words: str) -> Json:
        done = subprocess.run([*self.farshore, *words, "--json"], env=self.env, capture_output=True, text=True, timeout=300, check=False)
        return json.loads(done.stdout)

    @staticmethod
    def lab_streams(row: Row) -> int:
        return row.streams - 2

    async def add_streams(self) -> None:
        """Those of names() that the lab has not created."""

    def names(self) -> list[str]:
        return ["AGENTESE", "EVENTS", *(f"X{number:04}" for number in range(1, self.row.streams - 1))]

    def observer_config(self) -> str:
        return self.lab.config

    def lose_primary(self) -> None:
        self.lab.fault("kill", "rg1")

    async def fill(self) -> None:
        async def fill_one(name: str) -> Stream:
            origin, mirror = [(await nats.until("$JS.API.STREAM.INFO." + each))["config"] for each in (name, name + "_MIRROR")]
            consumers = (await nats.until("$JS.API.CONSUMER.LIST." + name))["consumers"]
            stream = Stream(origin, mirror, [row["config"] for row in consumers if not row["name"].startswith("FARSHORE_")])
            if self.row.keeps_names:
                stream.tail_mirror = (await nats.until("$JS.API.STREAM.INFO.FARSHORE_TAIL_" + name))["config"]
            for number in range(MESSAGES):
                await nats.until(stream.subject, {"number": number})
            return stream

        async def wait_for_mirror(stream: Stream) -> None:
            await nats.until("$JS.API.STREAM.INFO." + stream.mirror["name"], None, lambda info: info["state"]["messages"] >= MESSAGES)

        async with Connection(self.port) as nats:
            self.streams = await side_by_side(fill_one, self.names())
            await side_by_side(wait_for_mirror, self.streams)

    async def send_traffic(self) -> None:
        """Each stream gets two messages a second, so each may have lost some and needs a gap in its sequences."""
        async with Connection(self.port) as nats:
            for _ in range(2 * TRAFFIC_S):
                await asyncio.gather(asyncio.sleep(0.5), *(nats.request(stream.subject, {}) for stream in self.streams))

    def move_meta_leader(self) -> bool:
        async def step_down() -> None:
            async with Connection(self.port, "sys") as nats:
                await nats.request("$JS.API.META.LEADER.STEPDOWN", {"placement": {"cluster": "rg2"}})

        leaders, _ = self.lab.meta_leaders()
        if leaders and leaders <= set(self.lab.names("rg2")):
            return True
        if leaders:
            asyncio.run(step_down())
        return False

    def is_observed(self) -> bool:
        status = self.query("status", "--for", "5s")
        return [mirror["state"] for mirror in status["mirrors"]].count("CAUGHT UP") == self.row.streams

    def has_plan(self) -> bool:
        self.plan = self.query("plan", "failover", *self.options)
        if self.plan["exit_code"] not in (0, 1) or " waive " in self.plan["confirm"] or len(self.plan["streams"]) != self.row.streams:
            obstacles = [f"{guard['id']}: {guard['text']}" for guard in self.plan["guards"] if guard["state"] in ("STOP", "WARN")]
            raise ValueError(self.plan["lack"], obstacles[:3])  # Say.wait tries again, and prints the last error
        return True

    def servers_cpu_seconds(self) -> float:
        return sum(cpu_seconds(node["pid"]) for name, node in self.lab.nodes.items() if not name.startswith("rg1"))

    def command(self, extra: list[str]) -> list[str]:
        return [*self.farshore, "run", "failover", *self.options, "--confirm", self.plan["confirm"], "--reason", "benchmark", *extra]

    async def verify(self) -> None:
        """Each subject is acknowledged by the right stream, which is in the standby, is no mirror, and has the earlier messages."""
        async def verify_one(stream: Stream) -> None:
            name = (stream.origin if self.row.keeps_names else stream.mirror)["name"]
            ack, info = await nats.request(stream.subject, {}), await nats.request("$JS.API.STREAM.INFO." + name)
            if ("error" in ack or "error" in info or ack["stream"] != name or "mirror" in info["config"]
                    or info["cluster"]["name"] != "rg2" or info["state"]["messages"] <= MESSAGES):
                raise Failure(f"{name} is not failed over: the reply to a write is {ack}, and its info is {info}")
            if self.row.keeps_names:
                mirror = await nats.request("$JS.API.STREAM.INFO." + stream.mirror["name"])
                if info["state"]["consumer_count"] < len(stream.consumers) or "mirror" not in mirror.get("config", {}):
                    raise Failure(f"{name} lacks a consumer or its new mirror: {info} {mirror}")

        async with Connection(self.port) as nats:
            await side_by_side(verify_one, self.streams)


@contextlib.contextmanager
def outage_of(program: str, row: Row, kind: type[Outage] = Outage) -> Iterator[Outage]:
    say = Say(str(row))
    topology = "3+3+1" if row.has_arbiter else "3+3"
    with Lab(program, server_path(), say, "--topology", topology, "--rate", "0", "--streams", str(kind.lab_streams(row))) as lab:
        config = Path(lab.config)
        config.write_text(config.read_text().replace("hold: 10s", "hold: " + HOLD))
        allow_all_probes(lab.config)
        outage = kind(lab, row)
        say.wait("the meta leader is in rg2", outage.move_meta_leader, 30)
        asyncio.run(outage.add_streams())
        if row.keeps_names:
            subprocess.run([*outage.farshore, "setup", "--tail-mirrors", "--yes"], env=outage.env, stdout=subprocess.DEVNULL, check=True)
        asyncio.run(outage.fill())
        with subprocess.Popen([lab.program, "--config", outage.observer_config(), "observe"], env=outage.env, stdout=subprocess.DEVNULL,
                              preexec_fn=die_with_parent) as outage.observer:
            try:
                say.wait("every mirror is caught up", outage.is_observed, 120)
                if row.has_traffic:
                    asyncio.run(outage.send_traffic())
                outage.lose_primary()
                if not row.has_arbiter:
                    say.wait("rg2 has no meta leader", lambda: has_forgotten_meta_leader(lab, "rg2"), 30)
                say.wait("rg1 is DOWN and the failover has a plan", outage.has_plan, 60)
                yield outage
            finally:
                outage.observer.terminate()


async def first_ack(outage: Outage) -> float:
    """The moment when a publisher that keeps trying gets an ack from either of the first two streams."""
    async with Connection(outage.port) as nats:
        while True:
            for stream in outage.streams[:2]:
                if "error" not in await nats.request(stream.subject, {}, 0.1):
                    return time.monotonic()
            await asyncio.sleep(floor.POLL_S)


def time_floor(outage: Outage, began: float) -> Figures:
    run = floor.run if outage.row.has_arbiter else floor.run_with_rescue
    asyncio.run(run(outage.port, outage.streams, outage.row.keeps_names))
    return Figures(done_s=time.monotonic() - began)


def time_farshore(outage: Outage, began: float, extra: list[str]) -> Figures:
    """Leaves the output in the state folder, with "t" for the seconds since the command."""
    figures, lines, sampled = Figures(), [], 0.0
    with (open(outage.state / "stderr.txt", "w", encoding="utf-8") as errors,
          subprocess.Popen(outage.command(["--json", *extra]), env=outage.env, stdout=subprocess.PIPE, stderr=errors) as run):
        for text in run.stdout:
            line = {"t": round(time.monotonic() - began, 4), **json.loads(text)}
            lines.append(line)
            if line["t"] - sampled > 0.02 or "result" in line:
                sampled = line["t"]
                figures.peak_mib = max(figures.peak_mib, proc_status(run.pid).get("VmHWM", 0) / 1024)
        usage = os.wait4(run.pid, 0)[2]
    (outage.state / "output.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    last = lines[-1] if lines else {}
    if last.get("keeper"):
        with contextlib.suppress(ProcessLookupError):
            os.kill(last["keeper"], signal.SIGTERM)
    if last.get("result") != "DONE":
        raise Failure(f"the run is not DONE: {last} {(outage.state / 'stderr.txt').read_text()[-500:]}")
    if not outage.row.has_arbiter:
        print(*(f"{line['step']} took {line['ms']} ms" for line in lines if line.get("step") in ("rescue", "remove-peer") and "ms" in line),
              sep="; ")
    figures.done_s, figures.cpu_s = last["t"], usage.ru_utime + usage.ru_stime
    figures.first_step_s = min(line["t"] - line["ms"] / 1000 for line in lines if "ms" in line)
    figures.writable_s = max(line["t"] for line in lines if re.fullmatch(r"promote\..*(?<!_MIRROR)", line.get("step", "")))
    journal, = outage.state.glob("farshore/runs/*failover*.jsonl")
    figures.meta_changes = len(META_CHANGE.findall(journal.read_text())) / outage.row.streams
    return figures


async def contend(outage: Outage, contender: str, extra: list[str]) -> Figures:
    ack = asyncio.create_task(first_ack(outage))
    await asyncio.sleep(0.2)
    servers_cpu_s, began = outage.servers_cpu_seconds(), time.monotonic()
    if contender == "floor":
        figures = await asyncio.to_thread(time_floor, outage, began)
    else:
        figures = await asyncio.to_thread(time_farshore, outage, began, extra)
    figures.servers_cpu_s = outage.servers_cpu_seconds() - servers_cpu_s
    await outage.verify()
    figures.first_ack_s = await ack - began
    return figures


def measure(row: Row, contender: str, options: argparse.Namespace) -> Figures:
    with outage_of(options.farshore, row) as outage:
        try:
            figures = asyncio.run(contend(outage, contender, options.extra))
        finally:
            if options.keep and contender == "farshore":
                shutil.copytree(outage.state, options.keep / f"{'names-' * row.keeps_names}{row.streams}", dirs_exist_ok=True)
        outage.lab.say("ok", f"{contender}: every stream accepts writes; the failover took {figures.done_s:.2f} s")
        return figures


def wait_for_operator(row: Row, options: argparse.Namespace) -> None:
    with outage_of(options.farshore, row) as outage, contextlib.suppress(KeyboardInterrupt):
        print(f"XDG_STATE_HOME={outage.state} {shlex.join(outage.command(options.extra))}")
        print(f"Ctrl-C or `kill {os.getpid()}` ends the lab. Stop the fence watchdog that the run leaves yourself.", flush=True)
        signal.pause()


def report(results: dict[Row, dict[str, Figures]]) -> None:
    print("\n| failover | by | first step | all writable | first ack | done | servers' CPU | CPU | peak memory "
          "| meta changes a stream |\n" + "|---" * 10 + "|")
    for row, by in results.items():
        for name, it in by.items():
            step, cost = ((f"{it.first_step_s:.2f} s | {it.writable_s:.2f} s",
                           f"{it.cpu_s:.2f} s | {it.peak_mib:.1f} MiB | {it.meta_changes:.1f}")
                          if name == "farshore" else ("|", "| |"))
            print(f"| {row} | {name} | {step} | {it.first_ack_s:.2f} s | {it.done_s:.2f} s | {it.servers_cpu_s:.1f} s | {cost} |")
    print()
    ours = {row: by["farshore"] for row, by in results.items() if "farshore" in by}
    for row, it in ours.items():
        if row == Row(2, False):
            judge(f"{row}, first ack", it.first_ack_s, FIRST_ACK_S, "s")
        elif base := results[row].get("floor"):
            if row.streams > LARGE:
                judge(f"{row}, first ack", it.first_ack_s, LARGE_FIRST_ACK_S, "s")
            judge(f"{row}, done", it.done_s / base.done_s, TIMES_THE_FLOOR[row.keeps_names], "times the floor")
    if Row(202, True) in ours and Row(2002, True) in ours:
        judge("growth from 202 to 2,002 streams", ours[Row(2002, True)].done_s / ours[Row(202, True)].done_s, GROWTH, "times")
    sizes = sorted((row.streams, it.peak_mib) for row, it in ours.items() if not row.keeps_names)
    if len(sizes) > 1:
        (few, small), (many, large) = sizes[-2:]
        judge(f"growth of peak memory from {few} to {many} streams", large / small, many / few, "times")


def parse_row(text: str) -> Row:
    row = Row(int(text.removeprefix("names-")), text.startswith("names-"))
    if row.streams < 2:
        raise argparse.ArgumentTypeError("a lab has at least 2 streams")
    return row


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("rows", nargs="*", type=parse_row, default=[parse_row(text) for text in DEFAULT_ROWS], metavar="ROW",
                       help=f"a number of streams, or names-NUMBER for --keep-names (default: {' '.join(DEFAULT_ROWS)})")
    words.add_argument("--only", choices=("farshore", "floor"), help="skip the other contender")
    words.add_argument("--traffic", action="store_true", help="publish to every stream until the outage")
    words.add_argument("--no-arbiter", action="store_true", help="two regions of three, so that the failover begins with a rescue")
    words.add_argument("--runs", type=int, default=1, help="print the medians of so many runs of each contender, in turn")
    words.add_argument("--extra", type=shlex.split, default=[], help="more arguments for the run, as in --extra='--parallel 8'")
    words.add_argument("--keep", type=Path, metavar="DIR", help="copy the run's output, journal and recordings to DIR/ROW")
    words.add_argument("--by-hand", action="store_true", help="prepare the first row's lab, print the command, and wait")
    options = words.parse_args()
    options.rows = [replace(row, has_traffic=options.traffic, has_arbiter=not options.no_arbiter) for row in options.rows]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the lab is taken down
    if options.by_hand:
        wait_for_operator(options.rows[0], options)
        return
    contenders = [options.only] if options.only else ["farshore", "floor"]
    results: dict[Row, dict[str, Figures]] = {}
    try:
        for row in options.rows:
            runs: dict[str, list[Figures]] = {contender: [] for contender in contenders}
            for contender in contenders * options.runs:
                runs[contender].append(measure(row, contender, options))
                medians = map(statistics.median, zip(*map(astuple, runs[contender]), strict=True))
                results.setdefault(row, {})[contender] = Figures(*medians)
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")
    finally:
        report(results)


if __name__ == "__main__":
    main()
