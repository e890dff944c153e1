"""Measures what a mirror does to a work queue or an interest stream. docs/variants/older-servers.md has the conclusions.

Usage: FARSHORE_NATS_SERVER=PATH tests/integration/run tests/bench/queue_mirrors.py

Each line is one situation, with the result for a work queue and an interest stream of one and of three replicas.
"""
import json
import time
from concurrent.futures import ThreadPoolExecutor

from checks import retry
from servers import Client
from testbed import Testbed

COUNT = 60
KINDS = [(retention, replicas) for retention in ("workqueue", "interest") for replicas in (1, 3)]


class Queue:
    def __init__(self, nats, situation, retention, replicas, **config):
        self.nats, self.name = nats, f"{situation}_{retention}_{replicas}"
        self.client = Client(nats.ports["east-n1"]["client"], creds=nats.accounts["APP"].creds)
        nats.add_stream("APP", "east", self.name, subjects=[self.name + ".*"], retention=retention, num_replicas=replicas, **config)

    def api(self, subject, body=None):
        return retry(subject, lambda: self.client.request("$JS.API." + subject, body or {}))

    def mirror(self):
        self.nats.add_stream("APP", "west", self.name + "_M", mirror={"name": self.name})
        retry("the mirror's contact", lambda: self.api(f"STREAM.INFO.{self.name}_M").get("mirror", {}).get("active", -1) > 0)
        time.sleep(3)

    def await_mirror(self, seconds):
        """Whether the mirror reaches the origin's last message in that time."""
        until, wanted = time.monotonic() + seconds, self.api("STREAM.INFO." + self.name)["state"]["last_seq"]
        while self.api(f"STREAM.INFO.{self.name}_M").get("state", {}).get("last_seq", 0) < wanted:
            if time.monotonic() > until:
                return False
            time.sleep(1)
        return True

    def worker(self, name="w", **config):
        reply = self.api(f"CONSUMER.DURABLE.CREATE.{self.name}.{name}",
                         {"stream_name": self.name, "config": {"durable_name": name, "ack_policy": "explicit", **config}})
        return reply.get("error", {}).get("err_code", "ok")

    def publish(self, count=COUNT, subject="a"):
        return sum("seq" in (ack := self.client.request(f"{self.name}.{subject}", 0) or {}) and "error" not in ack for _ in range(count))

    def work(self, count=COUNT, name="w"):
        """Fetches and acknowledges; returns how many messages came."""
        client, got = self.client, 0
        body = json.dumps({"batch": count, "expires": 2 * 10**9})
        client.socket.settimeout(3)
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{self.name}.{name} {client.inbox}.0 {len(body)}\r\n{body}\r\n")
        try:
            while got < count:
                words = client.file.readline().decode().split()
                client.send("PONG\r\n" if words == ["PING"] else "")
                if words[0] == "MSG":
                    client.file.read(int(words[-1]) + 2)
                    if not words[3].startswith("$JS.ACK"):
                        break
                    client.send(f"PUB {words[3]} 0\r\n\r\n")
                    got += 1
        except TimeoutError:
            client.file = client.socket.makefile("rb")
        return got

    def held(self, suffix=""):
        time.sleep(2.5)
        return self.api(f"STREAM.INFO.{self.name}{suffix}").get("state", {}).get("messages")

    def step_down(self):
        self.api("STREAM.LEADER.STEPDOWN." + self.name)
        time.sleep(3)


def offline(queue):
    queue.worker()
    queue.mirror()
    sent = queue.publish()
    queue.step_down()
    return f"sent {sent}, worker {queue.work()}, mirror {queue.held('_M')}, left {queue.held()}, update {queue.worker(max_deliver=9)}"


def busy(queue):
    queue.worker()
    queue.mirror()
    got = sum(queue.work(queue.publish(5)) for _ in range(COUNT // 5))
    result = f"worker {got}, mirror {queue.held('_M')}, left {queue.held()}"
    queue.publish(1)
    return f"{result}, a waiting message is copied: {queue.await_mirror(20)}"


def backlog(queue):
    queue.worker()
    queue.publish()
    queue.mirror()
    return f"mirror {queue.held('_M')}, worker {queue.work()}"


def no_consumer(queue):
    queue.mirror()
    queue.publish()
    return f"left {queue.held()}, new consumer {queue.worker()}"


def second_consumer(queue):
    queue.worker(filter_subject=queue.name + ".a")
    queue.mirror()
    queue.publish(subject="b")
    return f"left {queue.held()}, new consumer {queue.worker('x', filter_subject=queue.name + '.b')}"


def recreated(queue):
    queue.worker()
    queue.mirror()
    queue.publish()
    queue.held()
    queue.api(f"CONSUMER.DELETE.{queue.name}.w")
    return f"left {queue.held()}, new consumer {queue.worker()}"


def standby_down(nats, pool):
    queues = [Queue(nats, name, *kind, **config) for name, config in (("down", {}), ("full", {"discard": "new", "max_msgs": 30}))
              for kind in KINDS]
    list(pool.map(lambda queue: (queue.worker(), queue.mirror()), queues))
    nats.kill("west")
    nats.wait_for_meta_leader()
    during = list(pool.map(lambda queue: (sum(queue.work(queue.publish(10) or 1) for _ in range(COUNT // 10)), queue.held()), queues))
    nats.start("west")
    list(pool.map(lambda queue: queue.await_mirror(70), queues))
    for queue, (got, left), after in zip(queues, during, pool.map(lambda queue: queue.held(), queues), strict=True):
        print(f"{queue.name:28} worker {got}, left {left}, after the return {after}")


def main():
    with Testbed({"east": 3, "west": 1}, accounts=("APP",), has_tls=False) as nats, ThreadPoolExecutor(24) as pool:
        print(f"nats-server {nats.monitor('east-n1', 'varz')['version']}, {COUNT} messages")
        runs = [(situation, kind) for situation in (offline, busy, backlog, no_consumer, second_consumer, recreated) for kind in KINDS]

        def measure(run):
            queue = Queue(nats, run[0].__name__, *run[1])
            return f"{queue.name:28} {run[0](queue)}"
        print("\n".join(pool.map(measure, runs)), flush=True)
        standby_down(nats, pool)


main()
