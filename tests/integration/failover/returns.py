#!/usr/bin/env python3
"""A region dies, its streams move, it returns: who writes where, and is nothing lost?

usage: returns.py FARSHORE STOP_AT

Region 1 is killed under load, and all its servers return at once, without gates.

rescue: two regions without an arbiter, so the failover rescues the meta group's quorum. The standby's servers restart in between and
forget that, and the resumed run asks again. At the return, a console must raise the alarm, show each server's own view, and count what
was written to the old streams since, exactly as the messages' own times say. The fence watchdog ends once all servers show the fence.
Each acknowledged message must be in the stream that acknowledged it.

The other parts are for nats-server 2.9.10, which forgets fences. They run in operator mode, with TLS and two accounts.
fence: nothing is promoted. One server returns late, and brings back no old limit; the next step is `unfence`, and it gives the
writes back.
strays: two runs promote the mirrors, and their watchdogs are ended. The old streams then take writes, and each one is counted, whether
a watchdog is started again or `run fence` leaves a new one.
"""
import base64
import json
import os
import signal
import socket
import subprocess
import sys
import time

import plays
from failover_scene import Run
from guards import AFTER_LOSS, AFTER_RESTART, Retries
from labs import PRODUCTION, SLOWER, Watch
from labs import is_alive as is_running
from servers import Client

FARSHORE = sys.argv[1]
REASON = "returns.py"
STRAYS = 20  # that each old stream takes at least


def moved(line, region="rg1"):
    """What status says of a region whose streams moved; {} when nothing did."""
    return next((row for row in line["moved"] if row["region"] == region), {})


def farshore(lab, *words):
    """One JSON line each; the exit code."""
    done = subprocess.run([FARSHORE, "--config", lab.config, *words, "--json"], text=True, capture_output=True,
                          check=False, timeout=240, env={**os.environ, "XDG_STATE_HOME": lab.dir + "/state"})
    lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    return done.returncode, lines or [{"text": done.stderr.strip()[-300:]}]


def act(lab, say, verb, *words, waive=(), retry_on=()):
    """Plans and runs. Returns the exit code and the lines. support/guards.py explains waive and retry_on."""
    runs = []

    def run(plan, waivers):
        say("--", "%s has a plan: %s" % (verb, plan["confirm"]))
        runs.append(farshore(lab, "run", verb, *words, "--confirm", plan["confirm"], "--reason", REASON, *waivers))
        return runs[-1][1][-1]
    Retries("the " + verb, retry_on, 90 * SLOWER).run(lambda: farshore(lab, "plan", verb, *words)[1][0], run, waive)
    return runs[-1]


def is_alive(lab, region):
    """Does a server there take connections?"""
    for name in lab.names(region):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", lab.nodes[name]["client_port"])) == 0:
                return True
    return False


def app(lab, region, account="APP"):
    """A client of an application account, past the proxy."""
    return Client(lab.nodes[lab.names(region)[0]]["client_port"], **lab.login(lab.accounts[account]["user"]))


def count_since(client, stream, moment):
    """Messages of a stream that were written after a moment, by their own times."""
    state = client.request("$JS.API.STREAM.INFO." + stream, {})["state"]
    low, high = state["first_seq"], state["last_seq"] + 1
    while low < high:
        middle = (low + high) // 2
        message = client.request("$JS.API.STREAM.MSG.GET." + stream, {"seq": middle})["message"]
        low, high = (low, middle) if message["time"] >= moment else (middle + 1, high)
    return state["last_seq"] + 1 - low


def check_acked(lab, say):
    """Each stream holds all that it ever acknowledged."""
    for row in lab.status()["accounts"]:
        worker, client = row["workload"]["worker"], app(lab, "rg2", row["account"])
        say.check(worker["acked_seq"], "the workload of %s has acks" % row["account"])
        for stream, seq in worker["acked_seq"].items():
            state = client.request("$JS.API.STREAM.INFO." + stream, {})["state"]
            whole = state["messages"] == state["last_seq"] - state["first_seq"] + 1 and state["first_seq"] <= 1
            say.check(state["last_seq"] >= seq and whole, "%s/%s holds all that it acknowledged: %d of %d, %s acks" % (
                row["account"], stream, seq, state["last_seq"], worker["acks"].get(stream)))


def owners(lab, account):
    """The account's streams that have subjects other than a fence's."""
    streams = app(lab, "rg2", account).request("$JS.API.STREAM.LIST", {}) or {}
    return {row["config"]["name"] for row in streams["streams"]
            if any(not subject.startswith("_FENCED.") for subject in row["config"].get("subjects") or [])}


def kept(client, key):
    """The records under a key of the observer's bucket."""
    answer = client.request("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE." + key})
    return [json.loads(line) for line in base64.b64decode(answer["message"]["data"]).decode().splitlines()]


def is_kept_end(client, account, stream):
    """Did a keeper say where it ended?"""
    return any(line["type"] == "stream_end" and (line["account"], line["stream"]) == (account, stream)
               and line["after_seq"] == line["before_seq"] + 1 for line in kept(client, "ends"))


def lose(lab, say, watch):
    lab.wait_until_saved()
    watch.wait("it has seen the streams", lambda line: line["mirrors"] and all(
        row["origin_region"] == "rg1" and row["state"] == "CAUGHT UP" for row in line["mirrors"]), 30)
    lab.fault("kill", "rg1")
    watch.wait("rg1 is DOWN", lambda line: any(row["name"] == "rg1" and row["verdict"] == "DOWN"
                                               for row in line["regions"]), 40)
    say("--", "next: %s" % watch.lines[-1][1]["next"]["text"])


def read_keeper(lab, run):
    """The journal of what a run left behind."""
    with open("%s/state/farshore/keepers/%s.jsonl" % (lab.dir, run), encoding="utf-8") as file:
        return [json.loads(line) for line in file]


def check_keeper(lab, say, end):
    """It ends by itself, once each replica shows the fence. A server that was removed gets its replica back after five minutes."""
    say.wait("the keeper ends", lambda: not is_running(end["keeper"]), 60 if lab.names("rg3") else 360)
    lines = read_keeper(lab, end["run"])
    say.check(lines[-1]["kind"] == "end" and lines[-1]["result"] == "DONE",
              "the keeper sent %d requests: %s" % (sum(line["kind"] == "intent" for line in lines), lines[-1].get("text")))


def end_keeper(say, end):
    os.kill(end["keeper"], signal.SIGTERM)
    say.wait("a keeper ends by TERM", lambda: not is_running(end["keeper"]), 10)


def keep_again(lab, say, end):
    """A keeper that was ended is started again by hand."""
    done = subprocess.run([FARSHORE, "--config", lab.config, "keep", "--detach", end["run"]], text=True,
                          capture_output=True, check=False, timeout=30,
                          env={**os.environ, "XDG_STATE_HOME": lab.dir + "/state"})
    say.check(done.returncode == 0, "and is started again: %s" % (done.stdout + done.stderr).strip())
    return {**end, "keeper": int(done.stdout)}


def check_return(lab, say, watch, end):
    """After a failover, by its last line: alarm, each server's view, strays, nothing lost."""
    say.check(is_running(end["keeper"]), "a keeper waits for the return: process %s" % end["keeper"])
    watch.wait("the console knows that the streams moved", lambda line: moved(line).get("state") == "AWAY", 15)
    watch.wait("and that the run is over", lambda line: "in progress" not in line["next"]["text"], 15)
    before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
    lab.run("fault", "start", "rg1")
    say.wait("rg1 lives", lambda: is_alive(lab, "rg1"), 30)
    since = time.monotonic()
    line = watch.wait("the alarm", lambda line: moved(line).get("state") not in (None, "AWAY"), 3, since - 1)
    say.check(line["exit_code"] == 2 and line["next"]["severity"] == "crit", "it is critical: %s" % line["next"]["text"])
    line = watch.wait("each server shows the fence", lambda line: moved(line).get("state") == "FENCED", 90, since)
    say.check(all(row["fenced"] == len(lab.origins()) and row["split"] == 0 for row in moved(line)["servers"]),
              "per server: %s" % [(row["name"], row["fenced"]) for row in moved(line)["servers"]])
    states = [moved(row).get("state") for _, row in watch.since(since)]
    say("--", "states: %s" % sorted(set(states), key=states.index))
    check_keeper(lab, say, end)
    watch.wait("next is to reconcile, once the clear time is over",
               lambda line: line["next"]["step"] == "reconcile", 30, since)
    check_strays(lab, say, watch, before)


def check_strays(lab, say, watch, before):
    """What was written to the fenced streams since the moment is counted, and nothing is lost; the counts.

    Messages may lie in the logs of all servers at their death, stored by none: where writes come at once, nobody sees that
    they were there before them. The keeper finds out in the end; until then the tail is not known.
    """
    rows = moved(watch.lines[-1][1])["streams"]
    unsure = [(row["account"], row["stream"]) for row in rows if row["tail"] is None]
    for account in lab.accounts:
        lab.streams("rg1", [row["stream"] for row in rows if row["account"] == account], account)
    watch.see(3)
    rows = moved(watch.wait("it is known where each stream ended, not sure were %s" % unsure, lambda line: all(
        row["tail"] is not None for row in moved(line)["streams"]), 10))["streams"]
    client = app(lab, "rg2")
    say.check(all(is_kept_end(client, *stream) for stream in unsure), "its keeper told where those ended")
    say.check({(row["account"], row["stream"]) for row in rows} == set(lab.origins()), "status lists every origin as moved")
    for row in rows:
        true = count_since(app(lab, "rg2", row["account"]), row["stream"], before)
        say.check(row["strays"] == true, "%s/%s: %s written to it since its return, by its messages' times %d; tail: %s" % (
            row["account"], row["stream"], row["strays"], true, row["tail"]))
    check_acked(lab, say)
    return [row["strays"] for row in rows]


def config_of(client, stream):
    """KeyError: nobody answers."""
    return (client.request("$JS.API.STREAM.INFO." + stream, {}) or {})["config"]


def check_latecomer(lab, say, end):
    """One server returns when somebody has given the fenced stream another limit: that one stays.

    A deleted stream has the meta group make a snapshot, from which old servers learn neither fence nor limit.
    """
    client = app(lab, "rg2")
    journal = "%s/state/farshore/keepers/%s.jsonl" % (lab.dir, end["run"])
    for node in lab.names("rg1")[:2]:
        lab.run("fault", "start", "rg1/" + node)
    say.wait("two servers are back, and it is fenced", lambda: config_of(client, "EVENTS")["subjects"][0].startswith("_FENCED."), 60)
    say.wait("the keeper has nothing to send", lambda: time.time() - os.path.getmtime(journal) > 3, 60)
    config = {**config_of(client, "EVENTS"), "max_age": 48 * 3600 * 10 ** 9}
    answer = client.request("$JS.API.STREAM.UPDATE.EVENTS", config)
    say.check("error" not in answer, "the stream gets another limit: %s" % (answer.get("error") or "taken"))
    client.request("$JS.API.STREAM.CREATE.GONE", {"name": "GONE", "subjects": ["gone"], "storage": "file"})
    answer = client.request("$JS.API.STREAM.DELETE.GONE", {})
    say.check("error" not in answer, "and another one is deleted: %s" % (answer.get("error") or "taken"))
    lab.run("fault", "start", "rg1/" + lab.names("rg1")[2])
    check_keeper(lab, say, end)
    max_age = config_of(client, "EVENTS")["max_age"]
    say.check(max_age == config["max_age"], "and keeps it when the third is back: %d" % max_age)


def check_unfence(lab, say, watch):
    """Nothing was promoted: the region takes its writes back."""
    since = time.monotonic()
    line = watch.wait("fenced, and nobody takes the writes", lambda line: moved(line).get("state") == "UNSERVED", 60, since)
    say.check(line["next"]["step"] == "unfence", "next: %s" % line["next"]["text"])
    code, steps = act(lab, say, "unfence", waive=["G13"], retry_on=AFTER_RESTART)
    say.check(code == 0, "unfence: %s" % steps[-1])
    watch.wait("rg1 has its subjects", lambda line: not moved(line), 30)
    say.check(all(stream in owners(lab, account) for account, stream in lab.origins()), "in every account")


def rescue(scene):
    lab, say = scene.lab, scene.say
    with Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
        plan = scene.wait_plan("failover", waive=["G4", "G22", "G25"], retry_on=AFTER_LOSS)
        code, _ = Run(scene, "failover", "--confirm", plan["confirm"], *scene.waivers(plan), stop='"kind":"outcome","step":"rescue"').end()
        run = scene.runs()[-1]
        rescued = scene.journal(run)[-1]
        say.check(code < 0 and "a quorum until" in rescued["text"], "the run is killed after its rescue: %s" % rescued["text"])
        lab.fault("kill", "rg2")
        lab.fault("start", "rg2")
        say.wait("rg2 is back without a meta leader", lambda: lab.meta_leaders() == (set(), set(lab.names("rg2"))), 60)
        # The state bucket was down with rg2. Until the observer has saved again, its configs count as outdated.
        scene.wait_plan("failover", waive=["G4", "G13", "G22", "G25"], retry_on=AFTER_LOSS + AFTER_RESTART + ("G5", "G7"))
        code, last = Run(scene, "--resume", run).end()
        asked = [line["epoch"] for line in scene.journal(run) if line["kind"] == "intent" and line["step"] == "rescue"]
        say.check(code == 0 and len(set(asked)) == 2, "the resumed run asks for the quorum again: %s %s" % (asked, last))
        check_return(lab, say, watch, last)


def strays(scene):
    lab, say = scene.lab, scene.say
    with Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
        ends = []
        for stream, is_last in (("AGENTESE,APP2/EVENTS", False), ("APP/EVENTS", True)):
            code, steps = act(lab, say, "failover", "--streams", stream, waive=["G4", "G25"], retry_on=AFTER_LOSS)
            say.check(code == 0, "failover of %s: %s" % (stream, steps[-1]))
            ends.append(steps[-1])
            promoted = {account: "EVENTS_MIRROR" in owners(lab, account) for account in lab.accounts}
            say.check(promoted == {"APP": is_last, "APP2": True}, "EVENTS is promoted only in the accounts named: %s" % promoted)
            end_keeper(say, steps[-1])
        watch.wait("the console knows that the streams moved", lambda line: moved(line).get("state") == "AWAY", 15)
        before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
        lab.run("fault", "start", "rg1")
        watch.wait("strays are counted", lambda line: min(
            [row["strays"] or 0 for row in moved(line).get("streams", [])], default=0) > STRAYS, 60)
        again = keep_again(lab, say, ends[0])
        code, steps = act(lab, say, "fence", "--streams", "APP/EVENTS", retry_on=AFTER_LOSS + AFTER_RESTART)  # as SPLIT BRAIN advises
        say.check(code == 0, "fence: %s" % steps[-1])
        watch.wait("each server shows the fence", lambda line: moved(line).get("state") == "FENCED", 60)
        for end in (again, steps[-1]):
            check_keeper(lab, say, end)
        say.check(min(check_strays(lab, say, watch, before)) > STRAYS, "and none is forgotten behind the fence")


def fence(scene):
    lab, say = scene.lab, scene.say
    with Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
        code, steps = act(lab, say, "fence", retry_on=AFTER_LOSS + AFTER_RESTART)
        say.check(code == 0, "fence: %s" % steps[-1])
        check_latecomer(lab, say, steps[-1])
        check_unfence(lab, say, watch)


if __name__ == "__main__":
    plays.run(plays.Row("rescue", rescue, ["--topology", "3+3", "--rate", "30"]),
              *(plays.Row(play.__name__, play, [*PRODUCTION, "--rate", "50"]) for play in (fence, strays) if plays.is_2_9()))
