#!/usr/bin/env python3
"""`setup --mirrors` for a replicated origin that has dropped messages and is being written to.

Such a mirror starts with one replica. Before 2.15, a message that arrives while the others are added disconnects it for good.

Usage: busy_origin.py FARSHORE
"""
import json
import os
import subprocess
import sys
import threading

from operator_mode import SuperCluster, retry, write_private


def publish(client, is_over):
    while not is_over.wait(0.005):
        client.request("orders.new", {})


def main(farshore):
    with SuperCluster({"east": 3, "west": 3, "arbiter": 1}, accounts=("SHOP",), has_tls=False) as nats:
        def state(stream):
            return nats.api("SHOP", "west", "STREAM.INFO." + stream)["state"]

        system, app = ({"creds_file": nats.accounts[account].creds} for account in ("SYS", "SHOP"))
        roles = {"east": "primary", "west": "standby", "arbiter": "arbiter"}
        config = write_private(os.path.join(nats.dir, "farshore.yaml"), json.dumps({
            "version": 1, "nats": {"view": system, "observe": app, "operator": {"sys": system, "app": app}},
            "regions": [{"name": region, "role": role, "nats": {"urls": nats.urls(region)}} for region, role in roles.items()]}))
        nats.add_stream("SHOP", "east", "ORDERS", subjects=["orders.>"], max_msgs=2000, first_seq=100)
        is_over = threading.Event()
        publisher = threading.Thread(target=publish, args=(nats.client("SHOP", "east"), is_over), daemon=True)
        publisher.start()
        try:
            retry("setup", lambda: subprocess.run([farshore, "--config", config, "setup", "--mirrors", "--yes"], env=nats.env,
                                                  check=False).returncode == 0)
            goal = state("ORDERS")["last_seq"] + 100
            retry("messages that were published after the set-up", lambda: state("ORDERS_MIRROR")["last_seq"] >= goal, 30)
        finally:
            is_over.set()
            publisher.join()


if __name__ == "__main__":
    main(sys.argv[1])
