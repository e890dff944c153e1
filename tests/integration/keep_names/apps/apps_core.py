"""Clients that use nats-core and nats-jetstream with their default settings. main.go describes the arguments and the output.

It has the clients `publish` and `consume`. The library takes one URL, so it connects to the first server.
"""
import argparse
import asyncio
import itertools
import json
import pathlib
import ssl
import time

import nats.client
import nats.jetstream


def report(client, subject, error=None):
    line = {"at": time.time(), "client": client, "id": subject}
    print(json.dumps({**line, "error": repr(error)} if error else line), flush=True)


async def publish(js, client, tag, subject):
    for number in itertools.count(1):
        name = f"{tag}-{number}"
        try:
            await js.publish(subject, name.encode(), headers={"Nats-Msg-Id": name})
            report(client, name)
        except Exception as error:  # the library's errors have no common base
            report(client, name, error)
        await asyncio.sleep(0.2)


async def consume(js, client, _tag, stream, durable):
    consumer = await js.create_or_update_consumer(stream, name=durable, durable_name=durable, ack_policy="explicit")
    await asyncio.sleep(2)  # "no responders" ends the loop, and the other region may not know the new consumer yet
    async for message in await consumer.messages():
        await message.ack()
        report(client, message.data.decode(errors="replace"))


async def run(js, client, tag):
    pattern, *words = client.split(":")
    try:
        await {"publish": publish, "consume": consume}[pattern](js, client, tag, *words)
        report(client, "ended", "the iterator ended")
    except Exception as error:  # whatever would end an application
        report(client, "ended", error)


async def main():
    parser = argparse.ArgumentParser()
    for option in ("-servers", "-creds", "-ca", "-tag"):
        parser.add_argument(option, required=True)
    parser.add_argument("clients", nargs="+")
    args = parser.parse_args()
    connection = await nats.client.connect(args.servers.partition(",")[0], jwt=pathlib.Path(args.creds),
                                           tls=ssl.create_default_context(cafile=args.ca))
    js = nats.jetstream.new(connection)
    await asyncio.gather(*(run(js, client, args.tag) for client in args.clients))


asyncio.run(main())
