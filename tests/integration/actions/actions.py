#!/usr/bin/env python3
"""actions.py TEST_ACTIONS: lock, requests and journal against a cluster of three, with two runs at once."""
import json
import subprocess
import sys
import time

from checks import expect, failed
from servers import KILL, Client, free_ports, wait_for_port
from testbed import Testbed

OK, NOT_FOUND, REFUSED, TIMEOUT = 0, 5, 10, 9
FREE, OTHERS, OURS = 3, 4, 5
UPDATE = "$JS.API.STREAM.UPDATE."

servers = Testbed.blank()


class Run:
    """One process that obeys words."""

    def __init__(self, program, name, port):
        self.process = subprocess.Popen(
            [program, servers.dir + "/runs", name, f"nats://127.0.0.1:{port}", "app"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def send(self, *words):
        self.process.stdin.write(" ".join(words) + "\n")
        self.process.stdin.flush()

    def hear(self):
        status, _, text = self.process.stdout.readline().strip().partition(" ")
        return int(status), text

    def ask(self, *words):
        self.send(*words)
        return self.hear()


def start_cluster():
    ports = free_ports(6)
    routes = ", ".join(f'"nats://127.0.0.1:{port}"' for port in ports[3:])
    for i in range(3):
        servers.launch(f"n{i}", f"""
            server_name: n{i}
            listen: 127.0.0.1:{ports[i]}
            jetstream {{ store_dir: "{servers.dir}/n{i}" }}
            cluster {{ name: rg2, listen: 127.0.0.1:{ports[3 + i]}, routes: [{routes}] }}
            accounts {{ APP: {{ jetstream: enabled, users: [{{user: app, password: app}}] }} }}
            """)
    for port in ports[:3]:
        wait_for_port(port)
    return ports


def create(client, config):
    for _ in range(150):
        answer = client.request("$JS.API.STREAM.CREATE." + config["name"], config)
        if answer is not None and "error" not in answer:
            return answer
        time.sleep(0.2)
    raise SystemExit(f"no stream: {answer}")


def check_lock(program, port):
    one, two = Run(program, "r1", port), Run(program, "r2", port)
    expect("a free lock is free", one.ask("who")[1].split()[0] == str(FREE))
    one.send("lock")
    two.send("lock")
    answers = sorted((one.hear(), two.hear()))
    expect("of two at once one gets it", [status for status, _ in answers] == [OK, REFUSED], answers)
    expect("the other is told who", "o on h holds the lock for run r" in answers[1][1], answers)
    if one.ask("check")[0] != OK:
        one, two = two, one
    expect("who sees it", two.ask("who")[1].split()[0] == str(OTHERS))
    epoch = one.ask("who")[1].split()[2]
    time.sleep(3.5)
    expect("heartbeats keep the epoch", one.ask("who")[1].split()[2] == epoch and epoch != "0", epoch)
    expect("given back", one.ask("give")[0] == OK and two.ask("lock")[0] == OK)
    expect("gone for who had it", one.ask("check")[0] == REFUSED)
    return one, two


def check_requests(one, two):
    info = two.ask("read", "$JS.API.STREAM.INFO.ORDERS")
    config = json.loads(info[1].split(" | ")[1])["config"]
    config["subjects"] = ["_FENCED.ORDERS.>"]
    body = json.dumps(config)
    expect("no change by reading", two.ask("read", UPDATE + "ORDERS", body)[0] == 3)
    expect("no change without the lock", one.ask("change", UPDATE + "ORDERS", body)[0] == REFUSED)
    expect("and nothing in its journal", one.ask("story")[1] == "NOT STARTED 0")
    expect("a write probe names the stream", '"stream":"ORDERS"' in two.ask("probe", "orders.x")[1])
    answer = two.ask("change", UPDATE + "ORDERS", body)
    expect("a change with all of it", answer[1].startswith("OK"), answer)
    expect("unsure until read back", two.ask("story")[1] == "UNSURE 1")
    answer = two.ask("change", UPDATE + "NONE", body.replace('"ORDERS"', '"NONE"'))
    expect("a refusal in our words", "REFUSED 10059 there is no such stream" in answer[1], answer)
    answer = two.ask("probe", "orders.x")
    expect("a probe that nobody takes", "no responders for" in answer[1], answer)


def check_drops(client, two):
    """A sender that claims nothing can remove no message."""
    config = create(client, {"name": "KEPT", "subjects": ["kept.>"]})["config"]
    for _ in range(3):
        client.request("kept.a", {})
    for verb, body, words in (("DELETE", "", "accepts writes"), ("PURGE", "{}", "is not purged"),
                              ("UPDATE", json.dumps({**config, "max_msgs": 2}), "max_msgs would remove"),
                              ("UPDATE", json.dumps({**config, "retention": "interest"}), "retention would remove")):
        answer = two.ask("change", f"$JS.API.STREAM.{verb}.KEPT", body)
        expect(f"this {verb} is not sent", answer[0] == REFUSED and words in answer[1], answer)
    answer = two.ask("change", UPDATE + "KEPT", json.dumps({**config, "max_msgs": 3}))
    expect("a limit that removes nothing is set", answer[1].startswith("OK"), answer)
    expect("the stream has its messages", client.request("$JS.API.STREAM.INFO.KEPT", {})["state"]["messages"] == 3)


def check_theft(client, two):
    client.request("$KV.FARSHORE_LOCK.lock", {"is_held": True, "operator": "thief", "host": "x",
                                              "run": "r9", "holding": "1"})
    time.sleep(1.1)
    answer = two.ask("change", UPDATE + "ORDERS", "{}")
    expect("a stolen lock stops the next request", answer[0] == REFUSED and "thief" in answer[1], answer)


def check_expiry(program, port, one):
    begin = time.time()
    answer = one.ask("lock")
    took = time.time() - begin
    expect("a silent holder loses it", answer[0] == OK and took > 10, answer, took)
    one.send("leave")
    one.hear()
    again = Run(program + "", "r1-again", port)
    expect("another run waits for it", again.ask("lock")[0] == REFUSED)
    expect("the same run takes it back at once", one.ask("lock")[0] == OK)
    return again


def check_quorum(one):
    for name in ("n1", "n2"):
        servers.stop(name, KILL)
    time.sleep(1.1)
    answer = one.ask("change", UPDATE + "ORDERS", "{}")
    expect("without the lock's quorum nothing is sent", answer[0] == TIMEOUT, answer)
    for name in ("n1", "n2"):
        servers.launch(name)
    for _ in range(60):
        answer = one.ask("check")
        if answer[0] != TIMEOUT:
            break
        time.sleep(0.5)
    expect("with its quorum it is ours again", answer[0] == OK, answer)
    one.ask("revoke")
    expect("a revoked permit ends it", one.ask("change", UPDATE + "ORDERS", "{}")[0] == REFUSED)


def main():
    ports = start_cluster()
    client = Client(ports[0], "app")
    create(client, {"name": "ORDERS", "subjects": ["orders.>"], "storage": "file",
                    "retention": "limits", "num_replicas": 3})
    bare = Run(sys.argv[1], "r0", ports[0])
    expect("no bucket is said", bare.ask("lock")[0] == NOT_FOUND)
    create(client, {"name": "KV_FARSHORE_LOCK", "subjects": ["$KV.FARSHORE_LOCK.>"], "num_replicas": 3,
                    "max_msgs_per_subject": 1, "allow_direct": True, "discard": "new",
                    "allow_rollup_hdrs": True, "storage": "file", "retention": "limits"})
    one, two = check_lock(sys.argv[1], ports[0])
    check_requests(one, two)
    check_drops(client, two)
    check_theft(client, two)
    check_expiry(sys.argv[1], ports[0], one)
    check_quorum(one)
    sys.exit(1 if failed else 0)


main()
