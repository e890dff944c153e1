#!/usr/bin/env python3
"""A region whose streams moved returns by the way of `farshore plan return`: does it take a single write of theirs?

usage: return_.py FARSHORE STOP_AT

A lab under load, in operator mode with TLS and two accounts. Region 1 is killed, `farshore run failover` promotes its mirrors, and the
region comes back, each server once alone and then all. Nothing may have been written to the old streams since, by their messages' own
times, while the publishers went on; and each acknowledged message must be in the stream that acknowledged it. Then `run failback` brings
the streams of both accounts home, and `lab audit` must find every acknowledged message. returns.py lets all servers return at once.

by_run   `farshore run return` brings the region back. It is killed on its way and run again.
by_hand  On nats-server 2.9, the commands that `plan return` prints do that.
single   A stream with one replica returns.
"""
import functools
import os
import shutil
import signal
import subprocess
import sys
import threading
import time

import plays
from checks import retry
from failover_scene import Run
from guards import AFTER_LOSS, AFTER_RESTART
from labs import PRODUCTION, Watch, moment
from returns import FARSHORE, act, app, check_acked, count_since, farshore, lose


def fail_over(lab, say, streams):
    code, steps = act(lab, say, "failover", "--streams", ",".join("%s/%s" % stream for stream in streams), retry_on=AFTER_LOSS)
    say.check(code == 0, "failover: %s" % steps[-1])


def check_elsewhere(lab, say):
    """A configuration that no lab wrote: its servers are not ours to start."""
    folder = os.path.join(lab.dir, "logs")
    shutil.copy(lab.config, folder)
    done = subprocess.run([FARSHORE, "--config", os.path.join(folder, "farshore.yaml"), "run", "return"], text=True,
                          capture_output=True, check=False, timeout=60)
    os.unlink(os.path.join(folder, "farshore.yaml"))
    say.check(done.returncode == 3 and "plan return" in done.stdout, "refused elsewhere: %s" % done.stdout.strip())


def check_plan(lab, say, wanted, code=0):
    """What `plan return` says now."""
    done, (plan,) = farshore(lab, "plan", "return", "--region", "rg1")
    say.check((done, plan.get("moment")) == (code, wanted), "plan return: %s (%d): %s" % (
        plan.get("moment"), done, plan.get("advice") or plan))
    return plan


def interrupt(lab, say):
    """Begin, and be killed while the second server is alone."""
    with subprocess.Popen([FARSHORE, "--config", lab.config, "run", "return", "--region", "rg1"], text=True,
                          stdout=subprocess.PIPE) as process:
        line = process.stdout.readline()
        say.check("alone:" in line, "the first: %s" % line.strip())
        say.wait("another one runs", lambda: any(node["state"] == "running" and not node["ending"]
                                                 for node in lab.status()["nodes"] if node["region"] == "rg1"), 10)
        process.send_signal(signal.SIGKILL)


def run_return(lab, say, _plan):
    interrupt(lab, say)
    code, lines = farshore(lab, "run", "return", "--region", "rg1")
    for line in lines:
        say("--", line)
    say.check(code == 0 and lines[-1]["result"] == "DONE", "it is back")
    alone = [line["ms"] / 1000 for line in lines if line.get("step", "").startswith("alone:")]
    say.check(len(alone) == 3, "each was alone: %s s" % alone)


CURL = """#!%s
import sys, urllib.request
ports = %r
name, rest = sys.argv[2].removeprefix("http://").split(":8222")
try:
    sys.stdout.write(urllib.request.urlopen("http://127.0.0.1:%%d%%s" %% (ports[name], rest), timeout=5).read().decode())
except OSError:
    sys.exit(22)
"""
SSH = """#!/bin/sh
case "$2 $3 $4 $5" in
"sudo systemctl start nats-server") exec %s lab fault --dir %s start rg1/$1 ;;
"sudo systemctl stop nats-server") exec %s lab fault --dir %s term rg1/$1 ;;
esac
exit 64
"""


def paste_commands(lab, say, plan):
    """The commands that the plan prints for systemd, word for word: ssh and curl lead to the lab's servers."""
    folder = os.path.join(lab.dir, "logs", "hand")
    os.mkdir(folder)
    ports = {name: lab.nodes[name]["monitor_port"] for name in lab.names("rg1")}
    for name, text in (("curl", CURL % (sys.executable, ports)), ("ssh", SSH % ((FARSHORE, lab.dir) * 2))):
        with open(os.path.join(folder, name), "w", encoding="ascii") as file:
            file.write(text)
        os.chmod(file.name, 0o700)
    done = subprocess.run(["bash", "-c", plan["commands"]["systemd"]], text=True, capture_output=True, check=False,
                          timeout=600, env={**os.environ, "PATH": folder + ":" + os.environ["PATH"]})
    orders = done.stdout.splitlines()
    say.check(done.returncode == 0 and len(orders) == 9, "by the printed commands it is back: %s" % (orders or done.stderr[-300:]))


def check_strays(lab, say, streams, since):
    """None: the leaders' own messages, by their times."""
    clients = {account: app(lab, "rg2", account) for account, _ in streams}
    for account in clients:
        lab.streams("rg1", [stream for of, stream in streams if of == account], account)
    say.wait("the old streams answer", lambda: all(  # a meta leader may be elected once more
        "state" in (clients[account].request("$JS.API.STREAM.INFO." + stream, {}) or {}) for account, stream in streams), 30)
    strays = [count_since(clients[account], stream, since) for account, stream in streams]
    say.check(not any(strays), "written to the old streams since the return: %s" % strays)


def wait_acks(lab, say, suffix):
    """Until the workload of each account is acknowledged by its origins, or with "_MIRROR" by their mirrors."""
    wanted = {(account, stream + suffix) for account, stream in lab.origins()}
    say.wait("writes are taken by %s" % sorted(wanted), lambda: wanted == {
        (row["account"], taken["stream"]) for row in lab.status()["accounts"] for taken in row["workload"]["worker"]["taken"]}, 30)


def shapes(audit):
    return {(row["account"], row["name"]): (row["region"], row["mirror_of"], row["subjects"], sorted(row["consumers"]))
            for row in audit["streams"]}


def wait_for_redeliveries(lab, say):
    """The workload reconnects when the primary is back, and a delivery in flight then holds its ack floor until the ack wait ends."""
    def has_passed(client, stream, sequence):
        reply = client.request("$JS.API.CONSUMER.LIST." + stream, {}) or {}
        return not reply.get("missing") and all(row["num_ack_pending"] == 0 or row["ack_floor"]["stream_seq"] >= sequence
                                                for row in reply["consumers"])

    for account, origin in lab.origins():
        client, stream = app(lab, "rg2", account), origin + "_MIRROR"
        last = retry(f"the state of {stream}", lambda client=client, stream=stream: (
            client.request("$JS.API.STREAM.INFO." + stream, {}) or {}).get("state"))["last_seq"]
        say.wait(f"the consumers of {stream} have no old message in flight", functools.partial(has_passed, client, stream, last), 90)


def fail_back(scene, before):
    """The streams of every account come home as they were, with every acknowledged message."""
    lab, say = scene.lab, scene.say
    wait_for_redeliveries(lab, say)
    plan = scene.wait_plan("failback", retry_on=AFTER_RESTART)
    run = Run(scene, "failback", "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end(300)
    say.check(code == 0 and last["result"] == "DONE", "failback: %s" % last)
    wait_acks(lab, say, "")
    after = lab.audit()
    for row in after["accounts"]:
        say.check(row["acked"] > 0 and row["missing"] == row["twice_unexplained"] == 0, "the audit is clean: %s" % row)
    say.check(shapes(after) == shapes(before), "regions, subjects and consumers are as before: %s" % shapes(after))


def play(scene, bring_back):
    lab, say = scene.lab, scene.say
    before = lab.audit()
    with Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
    fail_over(lab, say, lab.origins())
    wait_acks(lab, say, "_MIRROR")
    check_elsewhere(lab, say)
    plan = check_plan(lab, say, "READY")
    names = [row["name"] for row in plan["servers"]]
    say.check(names == lab.names("rg1"), "with the servers' names: %s" % names)
    since = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
    bring_back(lab, say, plan)
    check_strays(lab, say, lab.origins(), since)
    check_acked(lab, say)
    check_plan(lab, say, "SHOWN")
    fail_back(scene, before)


class Writer:
    """Writes to a subject of a stream with one replica, from the other region, as fast as it is acknowledged."""

    def __init__(self, lab, subject):
        self.client, self.subject, self.acks, self.is_over = app(lab, "rg2"), subject, [], threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def work(self):
        while not self.is_over.wait(0.01):
            self.acks.append((self.client.request(self.subject, {}) or {}).get("stream"))

    def end(self):
        self.is_over.set()
        self.thread.join()
        return self.acks


def make_single(client, say):
    """An origin with one replica, and its mirror."""
    for name, cluster, body in (("SOLO", "rg1", {"subjects": ["solo.>"]}), ("SOLO_MIRROR", "rg2", {"mirror": {"name": "SOLO"}})):
        answer = client.request("$JS.API.STREAM.CREATE." + name, {
            "name": name, "storage": "file", "retention": "limits", "num_replicas": 1, "placement": {"cluster": cluster}, **body})
        say.check("error" not in answer, "%s is made: %s" % (name, answer.get("error") or "yes"))
    say.check(client.request("solo.x", {}).get("stream") == "SOLO", "and written to")


def uptime(lab, node):
    """Seconds, by its own clock."""
    vitals = lab.get(node, "/varz")
    return moment(vitals["now"]) - moment(vitals["start"])


def single(scene):
    """A stream with one replica leads itself: its servers return without what they knew of the meta group."""
    lab, say = scene.lab, scene.say
    make_single(app(lab, "rg2"), say)
    with Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
    fail_over(lab, say, [("APP", "SOLO")])
    say.check(check_plan(lab, say, "READY", 1)["way"] == "without-meta", "each alone is no way for it")
    since = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
    writer = Writer(lab, "solo.x")
    code, lines = farshore(lab, "run", "return")
    say.check(code == 0, "run return: %s" % [line.get("step") or line for line in lines])
    # Half a minute behind its start a server deletes streams of which it has not heard.
    say.wait("they run for longer than that", lambda: min(uptime(lab, node) for node in lab.names("rg1")) > 35, 60)
    acks = writer.end()
    say.check(len(acks) > 100 and set(acks) == {"SOLO_MIRROR"},
              "writes by who acknowledged them: %s" % {stream: acks.count(stream) for stream in set(acks)})
    check_strays(lab, say, [("APP", "SOLO")], since)


if __name__ == "__main__":
    LOADED = [*PRODUCTION, "--rate", "50"]
    plays.run(plays.Row("by_run", lambda scene: play(scene, run_return), LOADED), plays.Row("single", single),
              *([plays.Row("by_hand", lambda scene: play(scene, paste_commands), LOADED)] if plays.is_2_9() else []))
