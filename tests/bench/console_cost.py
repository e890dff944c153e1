#!/usr/bin/env python3
"""What a recording console costs on a terminal of 200x50.

peers:      CPU, threads and private memory at 40 mirrors (or --mirrors), beside nats-top and `nats server watch` from the PATH
recording:  the growth of the recording on the default lab

A missed target is printed and is no failure. The server is FARSHORE_NATS_SERVER. full_size.py measures 10,000 mirrors.
"""
import argparse
import contextlib
import os
import shutil
import signal
import sys
import time
from dataclasses import dataclass
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
from labs import Failure, Lab, Say  # noqa: E402
from measuring import allow_all_probes, cpu_seconds, judge, proc_status  # noqa: E402
from servers import server_path  # noqa: E402
from terminal import Terminal  # noqa: E402

MIRRORS = 40
SHARE_OF_NATS_TOP = 1 / 10
THREADS = 16
PRIVATE_MIB = 8
RECORDING_MIB_AN_HOUR = 2


@dataclass
class Cost:
    """Threads and memory are the most that a sample saw."""
    cpu_percent: float = 0
    threads: int = 0
    private_mib: float = 0


def start(stack: contextlib.ExitStack, lab: Lab, command: list[str]) -> Terminal:
    terminal = Terminal(command, cols=200, rows=50, env={"XDG_CONFIG_HOME": lab.dir, "XDG_STATE_HOME": os.path.join(lab.dir, "state")})
    stack.callback(terminal.close)
    return terminal


def watch(terminals: dict[str, Terminal], seconds: float) -> dict[str, Cost]:
    """Reads every terminal for that long, so that no program blocks on its output."""
    costs = {name: Cost() for name in terminals}
    before = {name: cpu_seconds(terminal.process.pid) for name, terminal in terminals.items()}
    began = time.monotonic()
    while time.monotonic() - began < seconds:
        for name, terminal in terminals.items():
            terminal.output = terminal.output[-300:]
            terminal.read_for(0.05)
            if not terminal.is_alive():
                raise Failure(f"{name} exited with {terminal.process.returncode}: {terminal.output[-300:]!r}")
            status, cost = proc_status(terminal.process.pid), costs[name]
            cost.threads = max(cost.threads, status["Threads"])
            cost.private_mib = max(cost.private_mib, status.get("RssAnon", 0) / 1024)
    for name, terminal in terminals.items():
        costs[name].cpu_percent = 100 * (cpu_seconds(terminal.process.pid) - before[name]) / (time.monotonic() - began)
    return costs


def recorded_bytes(lab: Lab) -> int:
    size = sum(file.stat().st_size for file in Path(lab.dir, "state").rglob("*.frec"))
    if size == 0:
        raise Failure("the console does not record")
    return size


def peers(options: argparse.Namespace) -> None:
    say = Say("peers")
    with (Lab(options.farshore, server_path(), say, "--streams", str(options.mirrors - 2), has_observer=True) as lab,
          contextlib.ExitStack() as stack):
        allow_all_probes(lab.config)
        commands = {
            "farshore": [options.farshore, "--config", lab.config, "--interval", "1s"],
            "nats-top": ["nats-top", "-s", "127.0.0.1", "-m", str(lab.nodes["rg1-n1"]["monitor_port"]), "-d", "1"],
            "nats server watch": ["nats", "--context", "sys-rg2", "server", "watch", "servers"],
        }
        terminals = {}
        for name, command in commands.items():
            if shutil.which(command[0]):
                terminals[name] = start(stack, lab, command)
            else:
                say("SKIP", f"{command[0]} is not on the PATH")
        watch(terminals, options.warm_up)
        costs = watch(terminals, options.seconds or 60)
        recorded_bytes(lab)
    ours = costs["farshore"]
    print("\n| program | CPU, % of a core | farshore's CPU as a multiple | threads | private memory |\n" + "|---" * 5 + "|")
    for name, cost in costs.items():
        print(f"| {name} | {cost.cpu_percent:.2f} | {ours.cpu_percent / max(cost.cpu_percent, 1e-6):.2f} | {cost.threads} "
              f"| {cost.private_mib:.1f} MiB |")
    print()
    if options.mirrors != MIRRORS:
        print(f"The targets are those of {MIRRORS} mirrors.")
    if "nats-top" in costs:
        judge(f"CPU at {options.mirrors} mirrors", ours.cpu_percent, SHARE_OF_NATS_TOP * costs["nats-top"].cpu_percent, "% of a core")
    judge(f"threads at {options.mirrors} mirrors", ours.threads, THREADS, "threads")
    judge(f"private memory at {options.mirrors} mirrors", ours.private_mib, PRIVATE_MIB, "MiB")


def recording(options: argparse.Namespace) -> None:
    with Lab(options.farshore, server_path(), Say("recording"), has_observer=True) as lab, contextlib.ExitStack() as stack:
        terminals = {"farshore": start(stack, lab, [options.farshore, "--config", lab.config])}
        watch(terminals, options.warm_up)
        before, began = recorded_bytes(lab), time.monotonic()
        watch(terminals, options.seconds or 300)
        per_hour = (recorded_bytes(lab) - before) / (time.monotonic() - began) * 3600
    judge("recording on the default lab", per_hour / 2**20, RECORDING_MIB_AN_HOUR, "MiB an hour")


def main() -> None:
    rows = {"peers": peers, "recording": recording}
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("row", nargs="?", choices=rows, help="measure only this")
    words.add_argument("--mirrors", type=int, default=MIRRORS, help=f"of the lab for peers (default: {MIRRORS})")
    words.add_argument("--seconds", type=float, help="how long to measure (default: 60 for peers, 300 for recording)")
    words.add_argument("--warm-up", type=float, default=10, metavar="SECONDS", help="how long to wait first (default: 10)")
    options = words.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the lab is taken down
    try:
        for name in [options.row] if options.row else rows:
            rows[name](options)
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")


if __name__ == "__main__":
    main()
