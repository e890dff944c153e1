#!/usr/bin/env python3
"""recipes.py TEST_RECIPE: a mirror becomes a stream below 2.12, also when the run is killed at any of its points.

The origin has gaps and does not begin at 1, so that copies get other numbers than it has.
"""
import json
import os
import subprocess
import sys

from checks import expect, failed
from servers import Client, free_ports
from testbed import Testbed

FIRST, LAST, DONE = 301, 1000, 700  # what the origin holds, and what `work` acknowledged
GAP = range(401, 411)
servers = Testbed.blank()
port = free_ports(1)[0]


def run(name, recipe, stream, word):
    done = subprocess.run([sys.argv[1], servers.dir + "/runs", name, f"nats://127.0.0.1:{port}",
                           recipe, stream, word], capture_output=True, text=True, timeout=150, check=False)
    return done.returncode, done.stdout.strip().split("\n")


def ask(client, subject, body=None):
    answer = client.request("$JS.API." + subject, body or {})
    if answer is None:
        raise SystemExit(f"{subject}: no answer")
    return answer


def create(client, **config):
    answer = ask(client, "STREAM.CREATE." + config["name"],
                 {"storage": "file", "retention": "limits", "num_replicas": 1, **config})
    if "error" in answer:
        raise SystemExit(f"no stream: {answer}")


def info(client, stream):
    return ask(client, "STREAM.INFO." + stream)


def make_pair(client, stream):
    """The mirror stands still: its origin is parked. Gaps are made in the mirror itself, as 2.9.10 loses messages around
    those of an origin."""
    create(client, name=stream, subjects=[stream + ".>"])
    for number in range(1, LAST + 1):
        client.send(f"PUB {stream}.{number} 4\r\n{number:04}\r\n")
    until(lambda: info(client, stream)["state"]["last_seq"] == LAST)
    create(client, name=stream + "_DR", mirror={"name": stream}, max_age=31536000000000000, max_bytes=2 ** 22,
           description="kept <as> it is")
    until(lambda: info(client, stream + "_DR")["state"]["last_seq"] == LAST)
    ask(client, f"STREAM.PURGE.{stream}_DR", {"seq": FIRST})
    for number in GAP:
        ask(client, f"STREAM.MSG.DELETE.{stream}_DR", {"seq": number, "no_erase": True})
    config = info(client, stream)["config"]
    ask(client, "STREAM.UPDATE." + stream, {**config, "subjects": [f"_FENCED.{stream}.>"]})


def until(condition):
    for _ in range(2000):
        if condition():
            return
    raise SystemExit("it never came so far")


def lines_of(name):
    with open(f"{servers.dir}/runs/{name}.jsonl", encoding="utf-8") as file:
        return [json.loads(line) for line in file]


def faults(client, recipe, stream, before):
    """What is wrong with the promoted stream: every message once, its consumer behind what it was done with."""
    heir = stream + ("_DR" if recipe == "restore" else "_DR_DR")
    told = info(client, heir)
    if "error" in told:
        return told
    found, wrong = told["config"], []
    wanted = {key: value for key, value in before.items() if key not in (
        "mirror", "name", "mirror_direct", "duplicate_window", "subjects")}
    wrong += [key for key, value in wanted.items() if found.get(key) != value]
    wrong += ["mirror"] if "mirror" in found or found["subjects"] != [stream + ".>"] else []
    count = LAST - FIRST + 1 - len(GAP)
    wrong += [told["state"]] if told["state"]["messages"] != count else []
    if recipe == "restore" and (told["state"]["first_seq"], told["state"]["last_seq"]) != (FIRST, LAST):
        wrong.append(told["state"])
    start = ask(client, f"CONSUMER.INFO.{heir}.work")["config"]["opt_start_seq"]
    message = ask(client, f"STREAM.MSG.GET.{heir}", {"seq": start})["message"]
    wrong += [(start, message)] if message["subject"] != f"{stream}.{DONE + 1}" else []
    return wrong


def raise_limit(client, stream):
    """What an operator does to save the messages of a mirror whose run has stopped. Returns its config; None: it is gone."""
    told = info(client, stream)
    if "error" in told:
        return None
    answer = ask(client, "STREAM.UPDATE." + stream, {**told["config"], "max_bytes": 2 ** 24})
    return answer["config"]


def check_run(client, recipe, stop):
    """Returns whether the run was killed before its end."""
    stream = f"{recipe}{stop}"
    make_pair(client, stream)
    before = info(client, stream + "_DR")["config"]
    code, lines = run(stream, recipe, stream, str(stop))
    if code == 0:
        expect(f"{recipe}: nobody kills it", lines[-1].startswith("DONE"), lines)
    else:
        before = recipe == "restore" and raise_limit(client, stream + "_DR") or before
        code, lines = run(stream, recipe, stream, "resume")
        expect(f"{recipe}: killed at point {stop}, then done", lines[-1].startswith("DONE"), code, lines)
    wrong = faults(client, recipe, stream, before)
    expect(f"{recipe}: {stop}: all of it is there", not wrong, wrong)
    return code != 0 or any(line["kind"] == "resume" for line in lines_of(stream))


def check_refusals(client):
    """Nothing is deleted that is not safe here."""
    make_pair(client, "full")
    os.makedirs(servers.dir + "/runs", exist_ok=True)
    with open(servers.dir + "/runs/full", "w", encoding="utf-8"):
        pass  # where the folder of its snapshots would be
    _, lines = run("full", "restore", "full", "0")
    expect("no place for the snapshot: nothing is deleted", not lines[-1].startswith("DONE")
           and "mirror" in info(client, "full_DR")["config"], lines)
    make_pair(client, "torn")
    code, _ = run("torn", "restore", "torn", "3")
    told = [line["step"] for line in lines_of("torn") if line["kind"] == "outcome"]
    expect("killed behind the snapshot", code == 9 and told == ["snapshot"], code, told)
    path = servers.dir + "/runs/torn/snapshot.tar.s2"
    with open(path, "r+b") as file:
        file.seek(100)
        file.write(b"damaged")
    _, lines = run("torn", "restore", "torn", "resume")
    expect("a damaged snapshot: nothing is deleted", "checksum does not match" in lines[-1]
           and "mirror" in info(client, "torn_DR")["config"], lines)


def main():
    servers.start_one(port)
    client = Client(port, "app")
    create(client, name="KV_FARSHORE_LOCK", subjects=["$KV.FARSHORE_LOCK.>"], max_msgs_per_subject=1,
           allow_direct=True)
    for recipe in ("restore", "sources"):
        check_run(client, recipe, 0)
        stop = 1
        while check_run(client, recipe, stop):
            stop += 1
        expect(f"{recipe}: each point was tried", stop > 10, stop)
    check_refusals(client)
    sys.exit(1 if failed else 0)


main()
