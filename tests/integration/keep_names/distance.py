#!/usr/bin/env python3
"""From afar, the name swap takes few serial round trips, and consumers work before it.

Usage: distance.py FARSHORE

tests/bench/distance.py measures the times.
"""
import contextlib
import sys
import threading
import time

from checks import check
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS
from pull_again import read_outcomes, start, wait_until_inboxes_are_stored
from relay import Distant
from servers import server_version

ROUND_TRIP_S = 0.3
MOST_ROUNDS = 8
MOST_ROUNDS_WITH_IDS = MOST_ROUNDS + 5  # for the markers of `carry`; publishing them takes one more, which the log does not see
LOOP = "consume:ORDERS:worker"
STREAMS = {"ORDERS": ORIGINS["ORDERS"], "EVENTS": {"subjects": ["events.>"]}}


class FarDeployment(Distant, Deployment):
    pass


class RequestLog:
    """The time, subject and body of each request about a stream and its mirror, as a subscriber sees them."""

    def __init__(self, site, name):
        self.client, self.name, self.requests = site.client(ACCOUNT, "west"), name, []
        self.client.socket.settimeout(None)
        for stream in (name, name + "_MIRROR"):
            subjects = [f"STREAM.{verb}.{stream}" for verb in ("INFO", "UPDATE", "MSG.GET", "PURGE")]
            for subject in (*subjects, f"CONSUMER.CREATE.{stream}", f"CONSUMER.LIST.{stream}", f"CONSUMER.PAUSE.{stream}.*"):
                self.client.send(f"SUB $JS.API.{subject} {subject.partition('.')[2]}\r\n")
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        with contextlib.suppress(OSError, ValueError):
            while words := self.client.file.readline().split():
                if words[0] == b"PING":
                    self.client.send("PONG\r\n")
                elif words[0] == b"MSG":
                    self.requests.append((time.monotonic(), words[2].decode(), self.client.file.read(int(words[-1]) + 2).decode()))

    def rounds_of_swap(self):
        """The requests after the fence of the interim stream, up to the promotion. One that waited for a reply begins a round."""
        fence = next(at for at, subject, body in self.requests if subject == f"UPDATE.{self.name}_MIRROR" and "_FENCED" in body)
        rounds, began = [], fence
        for at, subject, body in (request for request in self.requests if request[0] > fence):
            if at - began > 0.9 * ROUND_TRIP_S or not rounds:
                began = at
                rounds.append([])
            rounds[-1].append(subject)
            if subject == "UPDATE." + self.name and ".fill." not in body:
                return rounds
        sys.exit(f"{self.name} was not promoted: {rounds}")


def publish_without_ids(client):
    with contextlib.suppress(OSError, ValueError):
        while True:
            client.send("PUB events.a 0\r\n\r\n")
            time.sleep(0.1)


def main(farshore):
    if server_version() < (2, 12):
        print("before nats-server 2.12, the swap is a snapshot and a restore: skipped")
        sys.exit(77)
    with FarDeployment(farshore, servers=3, origins=STREAMS) as site:
        apps = start(site, [LOOP])
        site.set_distance(operator=ROUND_TRIP_S)
        lost_ms = time.time() * 1000
        site.lose("east")
        wait_until_inboxes_are_stored(site, 1, lost_ms)
        logs = {MOST_ROUNDS: RequestLog(site, "EVENTS"), MOST_ROUNDS_WITH_IDS: RequestLog(site, "ORDERS")}
        threading.Thread(target=publish_without_ids, args=(site.client(ACCOUNT, "west"),), daemon=True).start()
        site.finish("failover", retry_on=AFTER_LOSS)
        outcomes = read_outcomes(site)
        for most, log in logs.items():
            rounds = log.rounds_of_swap()
            check(f"writes to {log.name} pause for {len(rounds)} round trips, and at most {most}", len(rounds) <= most, rounds)
        check("the ids are carried", "ids carried over" in (text := outcomes["carry.ORDERS_MIRROR"].text) and "TWICE" not in text, outcomes)
        delivered = [line["at"] for line in apps.results(LOOP) if "error" not in line and line["at"] > outcomes["erase.ORDERS"].ended]
        check("the consumer works before the swap ends", delivered and delivered[0] < outcomes["promote.ORDERS_MIRROR"].ended, outcomes)
        apps.wait_until_working()


if __name__ == "__main__":
    main(*sys.argv[1:])
