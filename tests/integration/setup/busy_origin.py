#!/usr/bin/env python3
"""`setup --mirrors` for a replicated origin that has dropped messages and is being written to.

Such a mirror starts with one replica. Before 2.15, a message that arrives while the others are added disconnects it for good.

Usage: busy_origin.py FARSHORE
"""
import sys
import threading

from checks import check, retry
from testbed import Testbed


def publish(client, is_over):
    while not is_over.wait(0.005):
        client.request("orders.new", {})


def main(farshore):
    with Testbed({"east": 3, "west": 3, "arbiter": 1}, accounts=("SHOP",), has_tls=False, farshore=farshore) as nats:
        def state(stream):
            return nats.api("SHOP", "west", "STREAM.INFO." + stream)["state"]

        nats.configure()
        nats.add_stream("SHOP", "east", "ORDERS", subjects=["orders.>"], max_msgs=2000, first_seq=100)
        is_over = threading.Event()
        publisher = threading.Thread(target=publish, args=(nats.client("SHOP", "east"), is_over), daemon=True)
        publisher.start()
        try:
            done = nats.farshore("setup", "--mirrors", "--yes")
            check("setup succeeds", done.returncode == 0, done.stdout + done.stderr)
            goal = state("ORDERS")["last_seq"] + 100
            retry("messages that were published after the set-up", lambda: state("ORDERS_MIRROR")["last_seq"] >= goal, 30)
        finally:
            is_over.set()
            publisher.join()


if __name__ == "__main__":
    main(sys.argv[1])
