#!/usr/bin/env python3
"""What one reconcile does not recover is counted, asked for, and can be recovered after the failback.

Usage: unrecovered.py FARSHORE
"""
import contextlib
import glob
import json
import os
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS
from gate import EAST, fail_over, gate, unreplicated
from guards import AFTER_RESTART
from operator_mode import write_private
from reclaim import wait_for_return
from restored import Gated
from servers import server_version
from watcher import watch

LOG = [f"{number} " + "x" * 60000 for number in range(90)]  # three blocks of an encrypted store
JOBS = [f"job-{number}" for number in range(10)]
KEY = ("--key-env", "JS_KEY")


def bodies(site, stream):
    return [json.loads(text) for text in site.payloads(stream)]


def consume(site, stream, consumer, count, keep=()):
    """Acknowledges the next messages in east, except those at the positions in keep."""
    with contextlib.closing(site.client(ACCOUNT, "east")) as client:
        for position in range(count):
            client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer} {client.inbox}.job 1\r\n1\r\n")
            while (words := client.file.readline().decode().split())[0] != "MSG" or not words[3].startswith("$JS.ACK."):
                if words[0] == "PING":
                    client.send("PONG\r\n")
            client.file.read(int(words[-1]) + 2)
            if position not in keep:
                client.send(f"PUB {words[3]} 4\r\n+ACK\r\n")
        time.sleep(0.5)


def export(site, name, lost_blocks):
    for number in lost_blocks:
        (block,) = glob.glob(os.path.join(site.dir, name, f"set-aside/streams/*/LOG/*/stream/msgs/{number}.blk"))
        os.remove(block)
    done = site.farshore("gate", "export", "--store", os.path.join(site.dir, name), *KEY)
    check(f"{name} exports its folders", done.returncode == 0, done.stderr)
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    first = next(line["seq"] for line in lines if line.get("stream") == "LOG" and "seq" in line)
    return ["--import", write_private(os.path.join(site.dir, name + ".jsonl"), done.stdout)], first


def wait_for_next(site, step, text=""):
    def found():
        advice = site.json("status")["next"]
        print("NEXT:", advice["text"])
        return advice["step"] == step and text in advice["text"]

    retry(f"NEXT {step} {text}", found, 90)


def late(farshore):
    """Each of two replicas has lost blocks, and one is read only after the failback."""
    origins = {"LOG": {"subjects": ["log.>"]}, "JOBS": {**ORIGINS["JOBS"], "duplicate_window": 10**8}}
    with Gated(farshore, servers=2, origins=origins, has_tails=False, jetstream='cipher: chachapoly, key: "a test key"') as site:
        site.env["JS_KEY"] = "a test key"
        with unreplicated(site):
            site.publish("log.a", LOG, "east")
            site.publish("jobs.a", JOBS, "east")
            consume(site, "JOBS", "runner", 7, keep=[2])
        fail_over(site)
        for name in site.regions["east"]:
            check(f"{name} passes its gate", gate(site, name, *KEY).returncode == 0)
        wait_for_return(site)
        (first, first_seq), (second, second_seq) = export(site, "east-n1", [1, 2]), export(site, "east-n2", [1])
        left = [JOBS[2], *JOBS[7:]]

        result = site.act("reconcile", retry_on=AFTER_RESTART)
        check("a run that read nothing says so", result["result"] == "DONE" and "2 STREAMS ARE NOT FULLY" in result["text"], result)
        wait_for_next(site, "reconcile", "the folders of east-n1, east-n2 were not read")

        tails = {tail["stream"]: tail for tail in site.plan("reconcile", *first, retry_on=AFTER_RESTART)["tails"]}
        check("the plan counts the lost blocks", tails["LOG"]["lost_at_least"] == first_seq - 1 > second_seq, tails)
        check("the plan leaves out the finished jobs", tails["JOBS"]["missing"] == 4
              and tails["JOBS"]["finished"] == (6 if server_version() >= (2, 14) else 0), tails)
        site.finish("reconcile", *first, retry_on=AFTER_RESTART)
        check("only the open jobs are back", bodies(site, "JOBS") == left, bodies(site, "JOBS"))
        wait_for_next(site, "reconcile", "the folders of 1 of 2 replicas were not read")

        result = site.finish("failback", waive=["G13", "G37:*", "G48"], retry_on=AFTER_RESTART)
        check("the failback says what it left behind", "2 STREAMS ARE NOT FULLY" in result["text"], result)
        advice = site.json("status")["next"]
        check("NEXT does not ask for what was waived", advice["step"] not in ("reconcile", "failback"), advice)
        site.ask("STREAM.PURGE.LOG")
        for _ in range(2):
            site.finish("reconcile", *second, retry_on=AFTER_RESTART)
            got = bodies(site, "LOG"), bodies(site, "JOBS")
            check("only what no run had read is added", got == (LOG[second_seq - 1:first_seq - 1], left), (len(got[0]), got[1]))
        status = site.json("status")
        check("the late reconcile raises nothing", status["next"]["step"] in ("nothing", "move-leader", advice["step"]), status["next"])
        text = " ".join(site.farshore("plan", "reconcile", "--verbose").stdout.split())
        check("both replicas count, and the rest is lost", f"{second_seq - 1} or more messages are lost for good" in text
              and "gates' folders" not in text, text)


@contextlib.contextmanager
def rewritten(site, subject, interval_s):
    """A client in west rewrites the key while the block runs."""
    def write():
        with contextlib.closing(site.client(ACCOUNT, "west")) as client:
            while not is_over.wait(interval_s):
                client.request(subject, "new")

    is_over, writer = threading.Event(), threading.Thread(target=write)
    site.publish(subject, ["new"])
    writer.start()
    try:
        yield
    finally:
        is_over.set()
        writer.join()


def obsolete(farshore):
    """A reconcile leaves out what every consumer had acknowledged, and the old value of a key that a client has rewritten.

    A watcher has the folders, and a tail mirror has every message. The client is faster than the comparison can begin, so its key is
    never in the range that was planned.
    """
    origins = {"FEED": {"subjects": ["feed.>"], "retention": "interest"}, "KV_PREFS": {**ORIGINS["KV_PREFS"], "max_msgs_per_subject": 1}}
    with Gated(farshore, origins=origins, consumers={("FEED", name): {} for name in ("fast", "slow")}) as site:
        with unreplicated(site):
            site.publish("feed.a", JOBS, "east")
            consume(site, "FEED", "fast", 8)
            consume(site, "FEED", "slow", 4)
            for key in ("busy", "quiet"):
                site.publish("$KV.PREFS." + key, ["stranded"], "east")
        fail_over(site)
        check("the server passes its gate", gate(site, EAST).returncode == 0)
        wait_for_return(site)
        watch(site, EAST)
        retry("the watcher's folders",
              lambda: not any(tail["awaits_import"] for tail in site.plan("reconcile", retry_on=AFTER_RESTART)["tails"]))
        with rewritten(site, "$KV.PREFS.busy", 0):
            result = site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the run counts the finished messages", "4 left out, their consumers had acknowledged" in json.dumps(result)
              and "NOT FULLY" not in result["text"], result)
        check("what one consumer still needs is back", bodies(site, "FEED") == JOBS[4:], bodies(site, "FEED"))
        check("only the quiet key has its old value", sorted(bodies(site, "KV_PREFS")) == ["new", "stranded"], bodies(site, "KV_PREFS"))
        wait_for_next(site, "failback")


def history(farshore):
    """Two streams are created empty. One gets its whole history back, and a failback skips what the other's consumers had finished."""
    with Gated(farshore, origins={"LOG": {"subjects": ["log.>"]}}, has_tails=False) as site:
        for name in ("WHOLE", "REST"):
            site.add_stream(ACCOUNT, "east", name, subjects=[name + ".*"])
            site.publish(name + ".a", JOBS, "east")
            for consumer, count, keep in (("fast", 8, []), ("slow", 5, [1])):
                site.add_consumer(name, consumer, description=f"{name}.{consumer}")
                consume(site, name, consumer, count, keep)
        site.wait_until_saved("WHOLE.slow", "REST.slow")
        with unreplicated(site):
            site.publish("log.a", ["stranded"], "east")
        fail_over(site, "--create-empty", "WHOLE", "--create-empty", "REST", waive=["G54:*"])
        check("the server passes its gate", gate(site, EAST).returncode == 0)
        wait_for_return(site)
        watch(site, EAST)
        retry("the watcher's folders",
              lambda: not any(tail["awaits_import"] for tail in site.plan("reconcile", retry_on=AFTER_RESTART)["tails"]))

        whole = ("--streams", "WHOLE")
        plan, text = site.plan("reconcile", *whole, retry_on=AFTER_RESTART), site.farshore("plan", "reconcile", *whole).stdout
        check("the plan counts the repeats", plan["tails"][0]["repeats_at_most"] == 8 and "skips_at_most" not in plan, plan["tails"])
        check("the plan says who gets the history", "repeat up to 8 messages" in text and "the history of WHOLE goes to" in text, text)
        site.finish("reconcile", *whole, retry_on=AFTER_RESTART)
        check("by default the whole history is back", bodies(site, "WHOLE") == JOBS, bodies(site, "WHOLE"))

        plan = site.plan("reconcile", "--skip-finished", retry_on=AFTER_RESTART)
        check("the phrase has the number", plan["skips_at_most"] == 4 and " skip-up-to 4" in plan["confirm"], plan["confirm"])
        site.finish("failback", "--skip-finished", waive=["G13", "G37:*"], retry_on=AFTER_RESTART)
        check("what one consumer still needs is back", bodies(site, "REST") == [JOBS[1], *JOBS[5:]], bodies(site, "REST"))
        kept = {name: bool(glob.glob(os.path.join(site.dir, EAST, f"set-aside/streams/*/{name}/*/stream"))) for name in ("WHOLE", "REST")}
        check("only the folder that was recovered is deleted", kept == {"WHOLE": False, "REST": True}, kept)


if __name__ == "__main__":
    for part in parts.select([late, obsolete, history]):
        part(sys.argv[1])
