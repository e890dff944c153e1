"""Messages of any bytes, published to one server, each with its ack."""
import json
import time

from ledger import Wire

AGAIN_S = 5   # without any ack: what has an id is sent again, as its publisher must
MOST_S = 60


class Writer:
    def __init__(self, port, user="app"):
        self.wire = Wire(port, user)

    def put(self, rows, most=500):
        """(subject, headers, body) each, the latter two as bytes; their acks by number. OSError: one has none."""
        acks, waiting = {}, {}
        for number, row in enumerate(rows):
            self.send(number, row)
            waiting[number] = row
            while len(waiting) > most:
                self.take(acks, waiting)
        while waiting:
            self.take(acks, waiting)
        return acks

    def send(self, number, row):
        subject, headers, body = row
        head = b"NATS/1.0\r\n" + headers + b"\r\n" if headers else b""
        size = b"%d %d" % (len(head), len(head) + len(body)) if head else b"%d" % len(body)
        self.wire.socket.sendall(b"%s %s %s.%d %s\r\n%s%s\r\n" % (
            b"HPUB" if head else b"PUB", subject.encode(), self.wire.inbox.encode(), number, size, head, body))

    def take(self, acks, waiting):
        """Wait for some of them."""
        begin, sent = time.monotonic(), time.monotonic()
        while not (came := self.wire.messages(0.05)):
            now = time.monotonic()
            if now - begin > MOST_S:
                raise OSError("%d messages have no ack" % len(waiting))
            if now - sent > AGAIN_S:
                sent = now
                for number, row in waiting.items():
                    if b"Nats-Msg-Id" in row[1]:
                        self.send(number, row)
        for subject, _, headers, body in came:
            answer = json.loads(body) if body else {"error": headers}
            if "error" in answer:
                raise OSError("a publish is refused: %s" % answer)
            number = int(subject.rsplit(".", 1)[1])
            acks[number] = answer
            waiting.pop(number, None)
