"""A deployment whose stream DEVICES has many consumers. Each has two messages of its own: dN has N + 1 and count + N + 1."""
import json

from checks import check
from deployment import ACCOUNT, Deployment

WINDOW = 128  # requests in flight


def pipeline(client, requests):
    """Sends each (subject, body), with WINDOW of them in flight. Returns each reply's own reply subject and body."""
    replies, sent = [], 0
    client.socket.settimeout(120)
    while len(replies) < len(requests):
        for subject, body in requests[sent:len(replies) + WINDOW]:
            data = json.dumps(body) if body else ""
            client.send(f"PUB {subject} {client.inbox}.{sent} {len(data)}\r\n{data}\r\n")
            sent += 1
        words = client.file.readline().split()
        if words[0] == b"PING":
            client.send("PONG\r\n")
        elif words[0] == b"MSG":
            replies.append((words[3].decode(), client.file.read(int(words[-1]) + 2)[:-2]))
    return replies


def create_consumers(client, stream, count, start=lambda number: {}):
    replies = pipeline(client, [(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.d{number}", {"stream_name": stream, "config": {
        "durable_name": f"d{number}", "filter_subject": f"devices.d{number}", "ack_policy": "explicit", **start(number)}})
        for number in range(count)])
    errors = [body for _, body in replies if "error" in json.loads(body)]
    check(f"{count} consumers are created on {stream}", not errors, errors[:1])


class Crowd(Deployment):
    """With has_acks, each consumer has acknowledged its first message."""

    def __init__(self, farshore, count, has_acks=True, **options):
        self.count, self.has_acks = count, has_acks
        super().__init__(farshore, origins={"DEVICES": {"subjects": ["devices.>"], "max_consumers": 2 * count}}, **options)
        self.wait_until_saved()

    def add_pair(self, name, config, _consumers):
        self.add_stream(ACCOUNT, "east", name, **config)
        self.add_stream(ACCOUNT, "west", name + self.suffix, mirror={"name": name}, max_consumers=2 * self.count)
        for _ in range(2):
            self.fill("devices.d{}", self.count, 10)
        client = self.client(ACCOUNT, "east")
        create_consumers(client, name, self.count)
        if self.has_acks:
            messages = pipeline(client, [(f"$JS.API.CONSUMER.MSG.NEXT.{name}.d{number}", None) for number in range(self.count)])
            pipeline(client, [(ack, None) for ack, _ in messages])
        client.close()
        self.wait_until_mirrored()

    def check_positions(self, stream):
        client = self.client(ACCOUNT, "west")
        replies = pipeline(client, [(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.d{number}", {"batch": 1}) for number in range(self.count)])
        client.close()
        got = sorted(int(ack.split(".")[5 if ack.count(".") == 8 else 7]) for ack, _ in replies)
        first = self.count + 1 if self.has_acks else 1
        *wanted, last = range(first, first + self.count)
        if self.has_acks:  # that is the stream's newest message, which a failover may move
            last = self.ask("STREAM.MSG.GET." + stream, {"last_by_subj": f"devices.d{self.count - 1}"})["message"]["seq"]
        check("each consumer gets its first unacknowledged message", got == [*wanted, last], (got[:10], got[-1]))
