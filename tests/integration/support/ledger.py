"""Clients that write down what they were promised: each publish with its id, each ack, each delivery.

Why: a failover is judged by single messages, and by nobody that it had a hand in. These speak the protocol
themselves, past the proxy and past nats.c, like clients that know subjects and a list of servers and no stream.
A message without an ack is sent again with the same Nats-Msg-Id, as its publisher must.
"""
import json
import select
import threading
import time

from checks import retry
from labs import login_at
from servers import connect

RETRY_S = 1.0     # without an ack a message is sent again
QUIET_S = 2.5     # a server that says nothing for so long is left
LOGIN_S = 10      # also for the rest of a TLS record
READ_BYTES = 1 << 18
MOST_WAITING = 400


class Wire:
    """One connection: lines and messages of the protocol, without waiting longer than asked."""

    def __init__(self, port, user="app"):
        self.socket, file = connect(port, timeout=LOGIN_S, headers=True, no_responders=True, name="ledger",
                                    **login_at(port, user))
        file.close()
        self.rest, self.kept = b"", []
        self.inbox = "_INBOX.%x.%x" % (id(self), time.monotonic_ns())
        self.heard = time.monotonic()
        self.send("SUB %s.* 1\r\n" % self.inbox)

    def close(self):
        self.socket.close()

    def send(self, text):
        self.socket.sendall(text.encode())

    def publish(self, subject, reply, body, headers=""):
        if headers:
            headers = "NATS/1.0\r\n" + headers + "\r\n\r\n"
            self.send("HPUB %s %s %d %d\r\n%s%s\r\n" % (subject, reply, len(headers), len(headers) + len(body),
                                                       headers, body))
        else:
            self.send("PUB %s %s %d\r\n%s\r\n" % (subject, reply, len(body), body))

    def receive(self, wait_s):
        """The bytes that are there, or that come within wait_s. Over TLS one read gives one record."""
        data = b""
        while len(data) < READ_BYTES and select.select([self.socket], [], [], 0 if data else wait_s)[0]:
            part = self.socket.recv(READ_BYTES)
            if not part and not data:
                raise ConnectionError("closed")
            if not part:
                break
            data += part
        return data

    def messages(self, wait_s):
        """What came within wait_s: (subject, reply, headers, body). Raises OSError when the server is gone."""
        if data := self.receive(wait_s):
            self.rest += data
            self.heard = time.monotonic()
        elif time.monotonic() - self.heard > QUIET_S:
            raise ConnectionError("silent")
        elif time.monotonic() - self.heard > QUIET_S / 3:
            self.send("PING\r\n")
        found, self.kept, at = self.kept, [], 0
        while (end := self.rest.find(b"\r\n", at)) >= 0:
            words = self.rest[at:end].split()
            if words and words[0] in (b"MSG", b"HMSG"):
                size, head = int(words[-1]), int(words[-2]) if words[0] == b"HMSG" else 0
                if len(self.rest) < end + 4 + size:
                    break
                body = self.rest[end + 2:end + 2 + size]
                has_reply = len(words) == (6 if head else 5)
                found.append((words[1].decode(), words[3].decode() if has_reply else "", body[:head].decode(errors="replace"),
                              body[head:]))
                end += 2 + size
            elif words and words[0] == b"PING":
                self.send("PONG\r\n")
            elif words and words[0] == b"-ERR":
                raise ConnectionError(self.rest[at:end].decode())
            at = end + 2
        self.rest = self.rest[at:]
        return found

    def request(self, subject, body=None, wait_s=2.0):
        """One answer as JSON; None: none came, or nobody is there."""
        reply = "%s.r%d" % (self.inbox, time.monotonic_ns())
        self.publish(subject, reply, json.dumps(body or {}))
        until = time.monotonic() + wait_s
        while time.monotonic() < until:
            came = self.messages(0.05)
            answers = [row for row in came if row[0] == reply]
            self.kept += [row for row in came if row[0] != reply]
            if answers:
                return json.loads(answers[0][3]) if answers[0][3] else None
        return None


def header(headers, name):
    for line in headers.split("\r\n"):
        if line.startswith(name + ":"):
            return line.split(":", 1)[1].strip()
    return None


class Roamer(threading.Thread):
    """Keeps a connection to the first of some servers that takes one."""

    def __init__(self, ports, user):
        super().__init__(daemon=True)
        self.ports, self.user, self.is_over = ports, user, threading.Event()

    def run(self):
        while not self.is_over.is_set():
            for port in self.ports:
                try:
                    wire = Wire(port, self.user)
                except OSError:
                    continue
                try:
                    self.serve(wire)
                except OSError:
                    pass
                wire.close()
                break
            self.is_over.wait(0.1)

    def serve(self, wire):
        raise NotImplementedError

    def end(self):
        self.is_over.set()
        self.join(10)


class Publisher(Roamer):
    """Publishes to one family of subjects; `acks` is what it was promised: id to (stream, seq, when)."""

    def __init__(self, ports, subject, rate, user="app"):
        super().__init__(ports, user)
        self.subject, self.rate = subject, rate
        self.acks, self.waiting = {}, {}  # id to when it was sent last
        self.again = set()  # ids that were sent more than once
        self.count, self.is_ending = 0, threading.Event()
        self.name_ = "%s-%x" % (subject.split(".", 1)[0], time.time_ns())
        self.start()

    def serve(self, wire):
        credit_at = time.monotonic()
        while not self.is_over.is_set():
            now = time.monotonic()
            while now - credit_at > 1 / self.rate:
                credit_at = max(credit_at + 1 / self.rate, now - 0.5)
                if not self.is_ending.is_set() and len(self.waiting) < MOST_WAITING:
                    self.count += 1
                    self.put(wire, self.count)
            for number in [number for number, sent in self.waiting.items() if now - sent > RETRY_S]:
                self.put(wire, number)
            for subject, _, _, body in wire.messages(0.005):
                self.take(subject, body)

    def put(self, wire, number):
        if number in self.waiting:
            self.again.add("%s-%d" % (self.name_, number))
        self.waiting[number] = time.monotonic()
        wire.publish("%s.%d" % (self.subject, number % 50), "%s.%d" % (wire.inbox, number),
                     '{"number":%d,"fill":"%s"}' % (number, "." * 200), "Nats-Msg-Id: %s-%d" % (self.name_, number))

    def take(self, subject, body):
        number = int(subject.rsplit(".", 1)[1])
        answer = json.loads(body) if body else {}
        if number in self.waiting and "error" not in answer and answer.get("stream"):
            del self.waiting[number]
            self.acks["%s-%d" % (self.name_, number)] = (answer["stream"], answer["seq"], time.time())


class Consumer(Roamer):
    """Pulls from a durable of whichever stream has the subject; keeps each delivery: (stream, seq, id, when, attempt)."""

    def __init__(self, ports, subject, durable, user="app"):
        super().__init__(ports, user)
        self.subject, self.durable, self.deliveries = subject, durable, []
        self.start()

    def serve(self, wire):
        names = (wire.request("$JS.API.STREAM.NAMES", {"subject": self.subject}) or {}).get("streams")
        if not names:
            return
        asked, got = 0.0, 0
        while not self.is_over.is_set():
            if got >= 100 or time.monotonic() - asked > 1.5:
                if asked and got == 0:
                    return  # the stream may be another one by now
                asked, got = time.monotonic(), 0
                wire.publish("$JS.API.CONSUMER.MSG.NEXT.%s.%s" % (names[0], self.durable), wire.inbox + ".p",
                             '{"batch":100,"expires":1000000000}')
            for _, reply, headers, _ in wire.messages(0.02):
                if reply.startswith("$JS.ACK."):
                    got += 1
                    tokens = reply.split(".")
                    self.deliveries.append((tokens[2], int(tokens[5]), header(headers, "Nats-Msg-Id"), time.time(), int(tokens[4])))
                    wire.publish(reply, "", "+ACK")
                elif headers.startswith("NATS/1.0 503"):
                    return

    def of(self, stream):
        return [row for row in list(self.deliveries) if row[0] == stream]


def read_stream(port, stream, first=1, user="app"):
    """All that a stream holds from a sequence on: {seq: id}. What got lost on its way here is given out again."""
    wire, found = Wire(port, user), {}

    def ask(subject, body=None):
        """Servers that have just returned drop requests, or refuse them with 503, while they elect leaders."""
        def answer():
            reply = wire.request(subject, body, wait_s=10)
            return reply if reply and reply.get("error", {}).get("code") != 503 else None
        return retry("a reply to " + subject, answer, 60)

    info = ask("$JS.API.STREAM.INFO." + stream)
    if "state" not in info:
        raise OSError("%s cannot be read: %s" % (stream, info))
    last = info["state"]["last_seq"]
    if last < first or info["state"]["messages"] == 0:
        return found
    wanted = min(info["state"]["messages"], last - first + 1)
    config = {"ack_policy": "explicit", "ack_wait": 2000000000, "max_ack_pending": -1, "headers_only": True, "replay_policy": "instant",
              "deliver_policy": "by_start_sequence", "opt_start_seq": first, "num_replicas": 1}
    made = ask("$JS.API.CONSUMER.CREATE." + stream, {"stream_name": stream, "config": config})
    if "error" in made:
        raise OSError("%s cannot be read: %s" % (stream, made))
    grown, asked, heard = time.monotonic(), 0, 0
    while time.monotonic() - grown < 60 and len(found) < wanted:
        if time.monotonic() - max(heard, grown) > 3:  # the rest may have gone by its age meanwhile
            state = (wire.request("$JS.API.STREAM.INFO." + stream, wait_s=10) or info)["state"]
            wanted = min(wanted, sum(seq < state["first_seq"] for seq in found) + state["messages"])
        if len(found) >= asked or time.monotonic() - heard > 3:
            asked, heard = asked + 1000, time.monotonic()
            wire.publish("$JS.API.CONSUMER.MSG.NEXT.%s.%s" % (stream, made["name"]), wire.inbox + ".p", '{"batch":1000}')
        for _, reply, headers, _ in wire.messages(0.1):
            if reply.startswith("$JS.ACK."):
                heard, seq = time.monotonic(), int(reply.split(".")[5])
                grown = grown if seq in found else heard
                found[seq] = header(headers, "Nats-Msg-Id")
                wire.publish(reply, "", "+ACK")  # else it comes again, in place of one that has not come yet
    wire.close()
    if len(found) < wanted:
        raise OSError("of %s only %d of %d messages could be read" % (stream, len(found), wanted))
    return found
