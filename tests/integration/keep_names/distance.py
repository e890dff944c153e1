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
MOST_ROUNDS = 10  # two are of the step `carry`, whose consumer also reads the recent ids
LOOP = "consume:ORDERS:worker"


class FarDeployment(Distant, Deployment):
    pass


class RequestLog:
    """The time, subject and body of each request about the streams ORDERS and ORDERS_MIRROR, as a subscriber sees them."""

    def __init__(self, site):
        self.client, self.requests = site.client(ACCOUNT, "west"), []
        self.client.socket.settimeout(None)
        for stream in ("ORDERS", "ORDERS_MIRROR"):
            for verb in ("INFO", "UPDATE", "MSG.GET"):
                self.client.send(f"SUB $JS.API.STREAM.{verb}.{stream} {verb}.{stream}\r\n")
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
        fence = next(at for at, subject, body in self.requests if subject == "UPDATE.ORDERS_MIRROR" and "_FENCED" in body)
        rounds, began = [], fence
        for at, subject, _ in (request for request in self.requests if request[0] > fence):
            if at - began > 0.9 * ROUND_TRIP_S or not rounds:
                began = at
                rounds.append([])
            rounds[-1].append(subject)
            if subject == "UPDATE.ORDERS":
                return rounds
        sys.exit(f"ORDERS was not promoted: {rounds}")


def main(farshore):
    if server_version() < (2, 12):
        print("before nats-server 2.12, the swap is a snapshot and a restore: skipped")
        sys.exit(77)
    with FarDeployment(farshore, servers=3, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        apps = start(site, [LOOP])
        site.set_distance(operator=ROUND_TRIP_S)
        lost_ms = time.time() * 1000
        site.lose("east")
        wait_until_inboxes_are_stored(site, 1, lost_ms)
        log = RequestLog(site)
        site.finish("failover", retry_on=AFTER_LOSS)
        rounds = log.rounds_of_swap()
        check(f"the swap has {len(rounds)} rounds of requests about its streams, and at most {MOST_ROUNDS}", len(rounds) <= MOST_ROUNDS,
              rounds)
        outcomes = read_outcomes(site)
        delivered = [line["at"] for line in apps.results(LOOP) if "error" not in line and line["at"] > outcomes["erase.ORDERS"].ended]
        check("the consumer works before the swap ends", delivered and delivered[0] < outcomes["promote.ORDERS_MIRROR"].ended, outcomes)
        apps.wait_until_working()


if __name__ == "__main__":
    main(*sys.argv[1:])
