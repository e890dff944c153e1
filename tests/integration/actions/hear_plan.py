#!/usr/bin/env python3
"""hear_plan.py HEAR_PLAN: a plan is told the config that it lacks, and who has each subject of a stream with many."""
import json
import subprocess
import sys

from checks import expect, failed
from servers import Client, free_ports, wait_for_port
from testbed import Testbed

MANY = 300  # subjects; of a whole plan 256 are asked for
servers = Testbed.blank()
port = free_ports(1)[0]


def create(client, **config):
    answer = client.request("$JS.API.STREAM.CREATE." + config["name"],
                            {"storage": "file", "retention": "limits", "num_replicas": 1, **config})
    if answer is None or "error" in answer:
        raise SystemExit(f"no stream: {answer}")


def known_config(client, stream):
    """As the console's model has it, byte for byte: by JSZ."""
    text = client.request_text("$SYS.REQ.SERVER.PING.JSZ", {"account": "APP", "streams": True, "config": True})
    at = text.index('"config":', text.index(f'"name":"{stream}"')) + len('"config":')
    return text[at:at + json.JSONDecoder().raw_decode(text[at:])[1]]


def main():
    servers.launch("one", f"""
        server_name: one
        listen: 127.0.0.1:{port}
        jetstream {{ store_dir: "{servers.dir}/one" }}
        accounts {{
            APP: {{ jetstream: enabled, users: [{{user: app, password: app}}] }}
            SYS: {{ users: [{{user: sys, password: sys}}] }}
        }}
        system_account: SYS
        """)
    wait_for_port(port)
    client = Client(port, "app")
    subjects = [f"many.{number}" for number in range(MANY)]
    create(client, name="MANY", subjects=subjects)
    create(client, name="MANY_DR", mirror={"name": "MANY"}, max_age=31536000000000000, description="a > b")
    done = subprocess.run([sys.argv[1], f"nats://127.0.0.1:{port}", "MANY", json.dumps(subjects)],
                          capture_output=True, text=True, timeout=60, check=False)
    lines = done.stdout.split("\n")
    expect("each subject of one stream is asked for", lines[0] == str(MANY), lines[0])
    known = known_config(Client(port, "sys"), "MANY_DR")
    expect("the config that is asked for is the one that is told by itself", lines[1] == known, lines[1], known)
    expect("and stays known", lines[2] == known, lines[2:])
    sys.exit(1 if failed else 0)


main()
