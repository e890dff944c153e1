#!/usr/bin/env python3
"""runs.py TEST_RUN: a run that is killed at each of its points goes on to the same end."""
import json
import subprocess
import sys
import time

from checks import expect, failed
from servers import Client, free_ports
from testbed import Testbed

servers = Testbed.blank()
port = free_ports(1)[0]


def run(name, stream, word):
    done = subprocess.run([sys.argv[1], servers.dir + "/runs", name, f"nats://127.0.0.1:{port}", "app",
                           stream, word], capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout.strip().split("\n")


def create(client, **config):
    answer = client.request("$JS.API.STREAM.CREATE." + config["name"],
                            {"storage": "file", "retention": "limits", "num_replicas": 1, **config})
    if answer is None or "error" in answer:
        raise SystemExit(f"no stream: {answer}")


def subjects(client, stream):
    config = client.request("$JS.API.STREAM.INFO." + stream, {})["config"]
    return config.get("subjects"), "mirror" in config


def make_pair(client, stream):
    create(client, name=stream, subjects=[stream + ".>"], max_age=31536000000000000)
    create(client, name=stream + "_DR", mirror={"name": stream}, max_age=3600 * 10 ** 9)


def raise_limit(client, stream):
    """What an operator does to save the messages of a stream whose run has stopped. Returns the limit."""
    config = client.request("$JS.API.STREAM.INFO." + stream, {})["config"]
    config["max_age"] = 48 * 3600 * 10 ** 9
    answer = client.request("$JS.API.STREAM.UPDATE." + stream, config)
    return answer["config"]["max_age"]


def kinds(name):
    with open(f"{servers.dir}/runs/{name}.jsonl", encoding="utf-8") as file:
        return [json.loads(line)["kind"] for line in file]


def check_looks(name, stream):
    """Neither reading again nor skipping sends anything, and the run can go on behind both.

    Returns what was said when it has ended so: every step was made before. Else None.
    """
    before = kinds(name).count("intent")
    _, lines = run(name, stream, "reread")
    expect("reading again leaves it open", lines[-1].startswith("STOPPED") and
           ("without changing anything" in lines[-1] or "no step is UNSURE" in lines[-1]), lines)
    _, lines = run(name, stream, "skip")
    is_over = lines[-1].startswith("DONE") and kinds(name).count("outcome") >= 3
    expect("so does skipping its stream", is_over or
           lines[-1].startswith("STOPPED") and "skipped" in lines[-1], lines)
    expect("and nothing was sent", kinds(name).count("intent") == before, kinds(name))
    return lines if is_over else None


def check_kill(client, stop):
    """Returns whether the run was killed before its end."""
    name, stream = f"r{stop}", f"S{stop}"
    make_pair(client, stream)
    code, lines = run(name, stream, str(stop))
    if code == 0:
        expect("a run that nobody kills", lines[-1].startswith("DONE") and len(lines) == 4, lines)
        expect("two requests in its journal", kinds(name).count("intent") == 2, kinds(name))
        return False
    ended = check_looks(name, stream) if stop % 3 == 0 else None
    limits = {each: raise_limit(client, each) for each in (stream, stream + "_DR")}
    code, lines = (0, ended) if ended else run(name, stream, "resume")
    state = subjects(client, stream), subjects(client, stream + "_DR")
    wanted = ([f"_FENCED.{stream}.>"], False), ([stream + ".>"], False)
    expect(f"killed at point {stop}, then done", lines[-1].startswith("DONE") and state == wanted,
           code, lines, state)
    for each, limit in limits.items():
        config = client.request("$JS.API.STREAM.INFO." + each, {})["config"]
        expect("no limit of before comes back", config["max_age"] == limit, config)
    expect("no request too many", kinds(name).count("intent") <= 3, kinds(name))
    return True


def main():
    servers.start_one(port)
    client = Client(port, "app")
    create(client, name="KV_FARSHORE_LOCK", subjects=["$KV.FARSHORE_LOCK.>"], max_msgs_per_subject=1,
           allow_direct=True)
    make_pair(client, "OLD")
    begin = time.time()
    _, lines = run("old", "OLD", "0")
    if any("10055" in line or "older than 2.12" in line for line in lines):
        expect("a server below 2.12 refuses, and the run stops", lines[-1].startswith("STOPPED"), lines)
        _, lines = run("back", "OLD", "unfence")
        expect("unfence takes it back", subjects(client, "OLD")[0] == ["OLD.>"], lines)
        sys.exit(1 if failed else 0)
    expect("fence, promote and verify", lines[-1].startswith("DONE"), lines)
    print(f"     in {time.time() - begin:.2f} s with its start")
    make_pair(client, "LATE")
    _, lines = run("early", "LATE", "early")
    expect("a guard that wants time refuses a run that sent nothing", lines[-1].startswith("REFUSED")
           and lines[-1].endswith("not yet"), lines)
    _, lines = run("patient", "LATE", "late")
    expect("and is waited for by one that did", lines[-1].startswith("DONE"), lines)
    stop = 1
    while check_kill(client, stop):
        stop += 1
    expect("each point was tried", stop > 10, stop)
    _, lines = run("late", "OLD", "unfence")
    expect("no unfence over another owner", lines[-1].startswith("STOPPED") and "10065" not in lines[-1]
           and "overlap with another stream" in lines[-1], lines)
    sys.exit(1 if failed else 0)


main()
