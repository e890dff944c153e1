#!/usr/bin/env python3
"""A failover from afar, by farshore and by the script in floor.py: when consumers work again, and how long writes pause at the name swap.

The lab has 30 streams with three replicas and three pull consumers each. Its regions are 80 ms apart, the operator is 150 ms from each,
and the observer and the applications are in the standby. A missed target is printed and is no failure. The server is the last of
FARSHORE_NATS_SERVER.
"""
import argparse
import asyncio
import itertools
import json
import os
import shutil
import signal
import statistics
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

import floor
from failover_times import Outage, Row, outage_of, time_farshore, time_floor
from floor import Connection, Stream
from labs import Failure
from measuring import judge

REGIONS_MS, OPERATOR_MS = 80, 150
CONSUMERS = ("a", "b", "c")
BUSY_STREAMS, BUSY_PAUSE_S, IDLE_PAUSE_S = 5, 0.05, 1  # between two publishes; only the busy streams show the write gap
EXPIRY_S = 30
COLUMNS = ("first ack", "consumers back", "write gap", "later pause")
CONSUMERS_BACK_S, GAP_ROUND_TRIPS = 10, 8


@dataclass
class Timeline:
    """Seconds from the command."""
    began: float = 0
    acks: dict[str, list[float]] = field(default_factory=dict)  # by subject
    messages: dict[str, list[float]] = field(default_factory=dict)  # by consumer

    def now(self) -> float:
        return time.monotonic() - self.began


def longest_gap(times: list[float]) -> float:
    return max(later - earlier for earlier, later in itertools.pairwise(times))


class FarOutage(Outage):
    @staticmethod
    def lab_streams(row: Row) -> int:
        return 0  # they would have one replica

    async def add_streams(self) -> None:
        async def add_pair(name: str) -> None:
            await floor.apply(nats, "CREATE", {"name": name, "subjects": [name + ".>"], "num_replicas": 3, "placement": {"cluster": "rg1"}})
            await floor.apply(nats, "CREATE", {"name": name + "_MIRROR", "mirror": {"name": name}, "num_replicas": 3,
                                               "placement": {"cluster": "rg2"}})

        async with Connection(self.port) as nats:
            await floor.side_by_side(add_pair, self.names()[2:])

    async def fill(self) -> None:
        async def add_consumers(name: str) -> None:
            for consumer in CONSUMERS:
                await nats.until(f"$JS.API.CONSUMER.DURABLE.CREATE.{name}.{consumer}",
                                 {"stream_name": name, "config": {"durable_name": consumer, "ack_policy": "explicit"}})

        async def acknowledge_one(name: str) -> None:
            for consumer in CONSUMERS:
                nats.send(f"$JS.API.CONSUMER.MSG.NEXT.{name}.{consumer}", {"batch": 1})
                info = f"$JS.API.CONSUMER.INFO.{name}.{consumer}"
                await nats.until(info, None, lambda reply: reply["num_ack_pending"])
                nats.send(f"$JS.ACK.{name}.{consumer}.1.1.1.0.0")
                await nats.until(info, None, lambda reply: reply["ack_floor"]["stream_seq"])

        async with Connection(self.port) as nats:
            await floor.side_by_side(add_consumers, self.names())
        await super().fill()
        async with Connection(self.port) as nats:
            await floor.side_by_side(acknowledge_one, self.names())

    def observer_config(self) -> str:
        text, path = Path(self.lab.config).read_text(encoding="utf-8"), Path(self.lab.dir, "observer.yaml")
        for node in map(self.lab.nodes.get, self.lab.names("rg2")):
            text = text.replace(f":{node['wan_client_port']}", f":{node['client_port']}")
        path.write_text(text.replace("keep_names: false", "keep_names: true"), encoding="utf-8")  # so that it listens to pull requests
        return str(path)

    def lose_primary(self) -> None:
        time.sleep(6)  # for the observer to store the ack floors
        for link in itertools.combinations(("rg1", "rg2", "rg3", "here"), 2):
            self.lab.fault("delay", "-".join(link), str(OPERATOR_MS if "here" in link else REGIONS_MS))
        super().lose_primary()


async def publish(nats: Connection, stream: Stream, timeline: Timeline, pause_s: float) -> None:
    while True:
        if "error" not in await nats.request(stream.subject, {}, 0.5):
            timeline.acks.setdefault(stream.subject, []).append(timeline.now())
        await asyncio.sleep(pause_s)


async def consume(port: int, streams: list[Stream], timeline: Timeline, wakes_itself: bool) -> None:
    """As the libraries do, a client whose request was lost pulls again only after a status, or after its expiry. Before the
    command it repeats the request sooner, which stands in for the 30 s in which the observer sees every client."""
    names = [f"{stream.origin['name']}.{consumer}" for stream in streams for consumer in CONSUMERS]
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    request = json.dumps({"batch": 100000, "expires": EXPIRY_S * 10**9})

    def pull(name: str) -> None:
        writer.write(f"PUB $JS.API.CONSUMER.MSG.NEXT.{name} _INBOX.far.{name} {len(request)}\r\n{request}\r\n".encode())

    async def repeat() -> None:
        while True:
            for name in set(names) - set(timeline.messages):
                pull(name)
            await asyncio.sleep(0.25)
            if timeline.began and not wakes_itself:
                await asyncio.sleep(EXPIRY_S)

    writer.write(b'CONNECT {"user":"app","pass":"app","verbose":false,"headers":true}\r\n')
    writer.write("".join(f"SUB _INBOX.far.{name} {number}\r\n" for number, name in enumerate(names)).encode())
    repeating = asyncio.create_task(repeat())
    try:
        while words := (await reader.readline()).split():
            if words[0] == b"PING":
                writer.write(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                await reader.readexactly(int(words[-1]) + 2)
                if words[3].startswith(b"$JS.ACK."):
                    timeline.messages.setdefault(names[int(words[2])], []).append(timeline.now())
                    writer.write(b"PUB " + words[3] + b" 0\r\n\r\n")
                else:
                    pull(names[int(words[2])])
    finally:
        repeating.cancel()
        writer.close()


async def contend(outage: Outage, contender: str) -> dict[str, list[float]]:
    timeline, port = Timeline(), outage.lab.nodes["rg2-n1"]["client_port"]
    busy = outage.streams[-BUSY_STREAMS:]
    async with Connection(port) as nats:
        apps = [asyncio.create_task(consume(port, outage.streams, timeline, wakes_itself=contender == "floor"))]
        await asyncio.sleep(4)  # for the observer to store the inboxes
        timeline.began = time.monotonic()
        apps += [asyncio.create_task(publish(nats, stream, timeline, BUSY_PAUSE_S if stream in busy else IDLE_PAUSE_S))
                 for stream in outage.streams]
        figures = await (asyncio.to_thread(time_floor, outage, timeline.began) if contender == "floor" else
                         asyncio.to_thread(time_farshore, outage, timeline.began, []))
        await asyncio.sleep(1)
        for app in apps:
            app.cancel()
    await outage.verify()
    if len(timeline.messages) < len(outage.streams) * len(CONSUMERS):
        raise Failure(f"{contender}: only these consumers work again: {sorted(timeline.messages)}")
    return {"first ack": [timeline.acks[stream.subject][0] for stream in busy],
            "consumers back": [times[0] for times in timeline.messages.values()],
            "write gap": [longest_gap(timeline.acks[stream.subject]) for stream in busy],
            "later pause": [longest_gap(timeline.messages[f"{stream.origin['name']}.{name}"]) for stream in busy for name in CONSUMERS],
            "done": [figures.done_s], "peak MiB": [figures.peak_mib]}


def report(results: dict[str, dict[str, list[float]]]) -> None:
    print("\nSeconds, as median / most.\n\n| by | first ack | consumers back | write gap | later pause | done | peak memory |\n"
          + "|---" * 7 + "|")
    for contender, it in results.items():
        spreads = " | ".join(f"{statistics.median(it[key]):.2f} / {max(it[key]):.2f}" for key in COLUMNS)
        print(f"| {contender} | {spreads} | {it['done'][0]:.1f} | {it['peak MiB'][0]:.1f} MiB |".replace(" 0.0 MiB", ""))
    if ours := results.get("farshore"):
        print()
        judge("the last consumer is back", max(ours["consumers back"]), CONSUMERS_BACK_S, "s")
        judge("the median write gap", statistics.median(ours["write gap"]) * 1000 / OPERATOR_MS, GAP_ROUND_TRIPS, "round trips")


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument("farshore", type=os.path.abspath)
    words.add_argument("--streams", type=int, default=30)
    words.add_argument("--only", choices=("farshore", "floor"), help="skip the other contender")
    words.add_argument("--keep", type=Path, metavar="DIR", help="copy the run's output, journal and recordings to DIR")
    options = words.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the lab is taken down
    results = {}
    try:
        for contender in [options.only] if options.only else ["farshore", "floor"]:
            with outage_of(options.farshore, Row(options.streams, keeps_names=True), FarOutage) as outage:
                try:
                    results[contender] = asyncio.run(contend(outage, contender))
                finally:
                    if options.keep and contender == "farshore":
                        shutil.copytree(outage.state, options.keep, dirs_exist_ok=True)
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")
    finally:
        report(results)


if __name__ == "__main__":
    main()
