#!/usr/bin/env python3
"""Where the servers' CPU time goes in a failover that keeps names, by their own profiler (PROFILEZ).

It profiles the surviving servers three times: during the outage with the observer stopped, with the observer, and during the run.
The profiles stay in the folder, for `scripts/fetch/go tool pprof -top -cum FOLDER/run-*`. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import asyncio
import base64
import contextlib
import itertools
import os
import shlex
import shutil
import signal
import time
from collections.abc import AsyncIterator
from pathlib import Path

from failover_times import Outage, Row, contend, outage_of
from floor import Connection

SLICE_S = 4
IDLE_S = 2 * SLICE_S - 0.5


@contextlib.asynccontextmanager
async def profiled(outage: Outage, prefix: Path) -> AsyncIterator[None]:
    async def sample(name: str) -> None:
        async with Connection(outage.lab.nodes[name]["client_port"], "sys") as nats:
            request = {"server_name": name, "name": "cpu", "duration": SLICE_S * 10**9}
            for number in itertools.takewhile(lambda _: not ended.is_set(), itertools.count()):
                reply = await nats.request("$SYS.REQ.SERVER.PING.PROFILEZ", request, 60)
                Path(f"{prefix}-{name}-{number:03}.pprof").write_bytes(base64.b64decode(reply["data"]["profile"]))

    ended, began, cpu_s = asyncio.Event(), time.monotonic(), outage.servers_cpu_seconds()
    samplers = asyncio.gather(*(sample(name) for name in outage.lab.nodes if not name.startswith("rg1")))
    try:
        yield
    finally:
        took_s, cpu_s = time.monotonic() - began, outage.servers_cpu_seconds() - cpu_s
        print(f"{prefix.name}: the servers used {cpu_s:.1f} s of CPU in {took_s:.1f} s, or {cpu_s / took_s:.0%} of a core", flush=True)
        ended.set()
        await samplers


async def profile_phases(outage: Outage, options: argparse.Namespace) -> None:
    outage.observer.send_signal(signal.SIGSTOP)
    try:
        async with profiled(outage, options.folder / "unobserved"):
            await asyncio.sleep(IDLE_S)
    finally:
        outage.observer.send_signal(signal.SIGCONT)
    async with profiled(outage, options.folder / "observed"):
        await asyncio.sleep(IDLE_S)
    outage.lab.say.wait("the failover has a plan again", outage.has_plan, 60)
    async with profiled(outage, options.folder / "run"):
        print(await contend(outage, "floor" if options.floor else "farshore", options.extra))


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("streams", type=int)
    words.add_argument("folder", type=Path, help="for the profiles, and the run's output and journal")
    words.add_argument("--floor", action="store_true", help="profile the floor's failover instead")
    words.add_argument("--extra", type=shlex.split, default=[], help="more arguments for the run")
    options = words.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the lab is taken down
    options.folder.mkdir(parents=True)
    with outage_of(options.farshore, Row(options.streams, keeps_names=True)) as outage:
        try:
            asyncio.run(profile_phases(outage, options))
        finally:
            shutil.copytree(outage.state, options.folder / "state")


if __name__ == "__main__":
    main()
