"""Clients that use nats.py as its documentation shows, with its default settings. main.go describes the arguments and the output."""
import argparse
import asyncio
import itertools
import json
import os
import ssl
import time

import nats


class Client:
    def __init__(self, js, name, tag):
        self.js, self.name, self.tag = js, name, tag

    def report(self, subject, error=None):
        line = {"at": time.time(), "client": self.name, "id": subject}
        print(json.dumps({**line, "error": repr(error)} if error else line), flush=True)

    async def repeat(self, pause, attempt):
        for number in itertools.count(1):
            name = f"{self.tag}-{number}"
            try:
                await attempt(name)
                self.report(name)
            except nats.errors.Error as error:
                self.report(name, error)
            await asyncio.sleep(pause)

    async def receive(self, message):
        self.report(message.data.decode())

    async def publish(self, subject):
        await self.repeat(0.2, lambda name: self.js.publish(subject, name.encode(), headers={"Nats-Msg-Id": name}))

    async def push(self, stream, durable):
        await self.js.subscribe(f"{stream.lower()}.>", durable=durable, cb=self.receive)
        await asyncio.Future()

    async def consume(self, stream, durable):
        subscription = await self.js.pull_subscribe(f"{stream.lower()}.>", durable)
        while True:
            try:
                for message in await subscription.fetch(10):
                    await message.ack()
                    await self.receive(message)
            except (nats.errors.Error, TimeoutError) as error:
                self.report("fetch", error)
                await asyncio.sleep(1)

    async def ordered(self, stream):
        await self.js.subscribe(f"{stream.lower()}.>", ordered_consumer=True, cb=self.receive)
        await asyncio.Future()

    async def kv(self, bucket):
        store = await self.js.key_value(bucket)

        async def put_and_get(name):
            await store.put(self.tag, name.encode())
            if (await store.get(self.tag)).value != name.encode():  # a mirror may answer a moment late
                await asyncio.sleep(0.3)
                if (value := (await store.get(self.tag)).value) != name.encode():
                    raise nats.errors.Error(f"old value {value}")
        await self.repeat(0.5, put_and_get)

    async def watch(self, bucket):
        async for entry in await (await self.js.key_value(bucket)).watch(self.tag):
            if entry:
                self.report(entry.value.decode())

    async def list(self, bucket, file):
        store = await self.js.key_value(bucket)
        self.report("opened")

        async def list_keys():
            """On any busy server, nats.py's keys() finds nothing if the consumer's info overtakes its messages."""
            try:
                return await store.keys()
            except nats.js.errors.NoKeysError:
                return await store.keys()

        while True:
            await asyncio.sleep(0.3)
            try:
                if os.path.exists(file):
                    self.report(str(len(await list_keys())))
            except nats.js.errors.NoKeysError:
                self.report("0")
            except nats.errors.Error as error:
                self.report("0", error)

    async def object(self, bucket):
        store = await self.js.object_store(bucket)

        async def put_and_get(name):
            await store.put(self.tag, name.encode())
            try:
                value = (await asyncio.wait_for(store.get(self.tag), 5)).data
            except TimeoutError:
                raise nats.errors.Error("the get has waited for purged chunks") from None
            if value != name.encode():
                raise nats.errors.Error(f"old value {value}")
        await self.repeat(1, put_and_get)

    async def run(self):
        pattern, *words = self.name.split(":")
        try:
            await getattr(self, pattern)(*words)
            self.report("ended", "the iterator ended")
        except Exception as error:  # whatever would end an application
            self.report("ended", error)


async def main():
    parser = argparse.ArgumentParser()
    for option in ("-servers", "-creds", "-ca", "-tag"):
        parser.add_argument(option, required=True)
    parser.add_argument("clients", nargs="+")
    args = parser.parse_args()

    async def on_error(error):
        Client(None, "connection", args.tag).report("error", error)
    connection = await nats.connect(args.servers.split(","), user_credentials=args.creds, dont_randomize=True, error_cb=on_error,
                                    tls=ssl.create_default_context(cafile=args.ca))
    await asyncio.gather(*(Client(connection.jetstream(), name, args.tag).run() for name in args.clients))


asyncio.run(main())
