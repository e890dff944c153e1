"""The floor of failover_times.py: a failover with nothing but its requests, for 32 streams at a time.

It has no guards, lock or journal, and it gets every stream's config in advance. It needs nats-server 2.12 or later.
The servers search all streams for each update, even a refused one, and for each STREAM.INFO and STREAM.NAMES. So it polls sparingly.
"""
import asyncio
import itertools
import json
import os
import time
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from typing import Any

Json = dict[str, Any]

WIDTH = 32
POLL_S = 0.005
CONNECT_S = 0.15  # a new mirror connects after 100 to 200 ms
PATIENCE_S = 120


class Connection:
    """A NATS connection with any number of requests in flight. A lab's password is the name of its user."""

    def __init__(self, port: int, user: str = "app") -> None:
        self.port, self.user = port, user
        self.inbox = "_INBOX." + os.urandom(8).hex()
        self.numbers = itertools.count()
        self.waiting: dict[bytes, asyncio.Future[Json]] = {}

    async def __aenter__(self) -> Connection:
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", self.port)
        await self.reader.readline()
        login = {"user": self.user, "pass": self.user, "verbose": False, "headers": True, "no_responders": True}
        self.writer.write(f"CONNECT {json.dumps(login)}\r\nSUB {self.inbox}.* 1\r\n".encode())
        self.receiver = asyncio.create_task(self.receive())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.receiver.cancel()
        self.writer.close()

    async def receive(self) -> None:
        while line := await self.reader.readline():
            words = line.split()
            if words[0] == b"PING":
                self.writer.write(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                data = await self.reader.readexactly(int(words[-1]) + 2)
                body = data[int(words[-2]) if words[0] == b"HMSG" else 0:-2]
                reply = self.waiting.pop(words[1], None)
                if reply and not reply.done():
                    reply.set_result(json.loads(body) if body else {"error": {"description": "no responders"}})

    def send(self, subject: str, body: Json | None = None) -> asyncio.Future[Json]:
        """Sends a request. The caller need not wait for the reply."""
        inbox, data = f"{self.inbox}.{next(self.numbers)}", "" if body is None else json.dumps(body)
        reply = self.waiting[inbox.encode()] = asyncio.get_running_loop().create_future()
        self.writer.write(f"PUB {subject} {inbox} {len(data)}\r\n{data}\r\n".encode())
        return reply

    async def request(self, subject: str, body: Json | None = None, timeout_s: float = 10) -> Json:
        try:
            return await asyncio.wait_for(self.send(subject, body), timeout_s)
        except TimeoutError:
            return {"error": {"description": "timeout"}}

    async def until(self, subject: str, body: Json | None = None, is_done: Callable[[Json], Any] = bool, timeout_s: float = 10) -> Json:
        """Repeats a request until its reply has no error and satisfies is_done. The pauses grow, to leave the CPU to the servers."""
        began = time.monotonic()
        while "error" in (reply := await self.request(subject, body, timeout_s)) or not is_done(reply):
            waited_s = time.monotonic() - began
            if waited_s > PATIENCE_S:
                raise RuntimeError(f"{subject}: the reply after {PATIENCE_S} s is still {reply}")
            await asyncio.sleep(min(max(POLL_S, waited_s), 0.25))
        return reply


@dataclass
class Stream:
    """The configs of an origin, its mirror, its consumers and its tail mirror, from before the outage."""
    origin: Json
    mirror: Json
    consumers: list[Json]
    tail_mirror: Json | None = None

    @property
    def subject(self) -> str:
        return self.origin["subjects"][0].replace(">", "bench")


async def side_by_side[Item, Result](work: Callable[[Item], Awaitable[Result]], items: Iterable[Item]) -> list[Result]:
    slots = asyncio.Semaphore(WIDTH)

    async def one(item: Item) -> Result:
        async with slots:
            return await work(item)
    return await asyncio.gather(*map(one, items))


def fenced(config: Json) -> Json:
    return {**config, "subjects": [f"_FENCED.{config['name']}.>"]}


def without(config: Json, *keys: str) -> Json:
    return {key: value for key, value in config.items() if key not in keys}


async def apply(nats: Connection, verb: str, config: Json) -> Json:
    return await nats.until(f"$JS.API.STREAM.{verb}.{config['name']}", config)


async def catch_up(nats: Connection, mirror: str, origin_info: Json) -> None:
    last = origin_info["state"]["last_seq"]
    # A stream without a leader does not reply, but busy servers answer reads last.
    await nats.until("$JS.API.STREAM.INFO." + mirror, None, lambda info: info["state"]["last_seq"] >= last, 1)


async def hold(nats: Connection, tail_mirror: Json, last_seq: int) -> None:
    """Detaches a dead tail mirror from its origin. The request gets no reply, so a new subject shows that it has committed."""
    subject = f"_HELD.{tail_mirror['name']}.{last_seq}"
    nats.send("$JS.API.STREAM.UPDATE." + tail_mirror["name"], {**without(tail_mirror, "sources"), "subjects": [subject]})
    await asyncio.sleep(POLL_S)
    await nats.until("$JS.API.STREAM.NAMES", {"subject": subject}, lambda reply: reply["streams"])


async def fail_over(nats: Connection, stream: Stream) -> Json:
    """A dead origin's fence commits but gets no reply. The servers refuse the promotion until then, so it needs no other read-back."""
    nats.send("$JS.API.STREAM.UPDATE." + stream.origin["name"], fenced(stream.origin))
    await asyncio.sleep(POLL_S)
    return await apply(nats, "UPDATE", {**without(stream.mirror, "mirror", "mirror_direct"), "subjects": stream.origin["subjects"]})


async def fail_over_and_hold(nats: Connection, stream: Stream) -> tuple[Stream, Json]:
    interim = await fail_over(nats, stream)
    await hold(nats, stream.tail_mirror, interim["state"]["last_seq"])
    return stream, interim


async def take_name(nats: Connection, stream: Stream, interim: Json) -> None:
    """The promoted mirror is copied into a new stream with the origin's name, and is then replaced by a mirror of that stream."""
    name = stream.origin["name"]
    successor = {**stream.origin, "placement": stream.mirror["placement"]}
    nats.send("$JS.API.STREAM.DELETE." + name)
    await asyncio.sleep(POLL_S)
    await apply(nats, "CREATE", {**without(successor, "subjects", "duplicate_window"), "mirror": {"name": stream.mirror["name"]}})
    await asyncio.sleep(CONNECT_S)
    await catch_up(nats, name, interim)
    closed = await apply(nats, "UPDATE", fenced(interim["config"]))
    if closed["state"]["last_seq"] > interim["state"]["last_seq"]:
        await catch_up(nats, name, closed)
    await apply(nats, "UPDATE", successor)
    for consumer in stream.consumers:
        await nats.until(f"$JS.API.CONSUMER.DURABLE.CREATE.{name}.{consumer['name']}", {"stream_name": name, "config": consumer})
    await nats.until("$JS.API.STREAM.DELETE." + stream.mirror["name"])
    await apply(nats, "CREATE", stream.mirror)


async def run(port: int, streams: list[Stream], keeps_names: bool) -> None:
    """All updates of dead streams come first: the servers refuse them once they have flagged the region offline, after 150 s or more."""
    async with Connection(port) as nats:
        if keeps_names:
            promoted = await side_by_side(lambda stream: fail_over_and_hold(nats, stream), streams)
            await side_by_side(lambda pair: take_name(nats, *pair), promoted)
        else:
            await side_by_side(lambda stream: fail_over(nats, stream), streams)


async def run_with_rescue(port: int, streams: list[Stream], keeps_names: bool) -> None:
    """For two regions of three: the survivors get a quorum first, and the removal of one dead server then makes it last."""
    async with Connection(port, "sys") as system, Connection(port) as nats:
        await system.until("$JS.API.META.RESCUE", {"quorum_needed": 3})
        await nats.until("$JS.API.STREAM.NAMES", {"subject": streams[0].subject}, timeout_s=0.1)  # only a meta leader replies
        await run(port, streams, keeps_names)
        await system.until("$JS.API.SERVER.REMOVE", {"peer": "rg1-n3"})
