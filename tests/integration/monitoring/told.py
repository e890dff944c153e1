#!/usr/bin/env python3
"""A run is seen everywhere: who acts, how far it is, and how it ended.

usage: told.py FARSHORE

For each server of FARSHORE_NATS_SERVER a lab. Region 1 dies, one process fails it over, slowed down so that others can
watch: `status --watch` and a wallboard, which has no login but `view`, must show the run, its operator and its steps;
a second run is refused and names the first; who starts afterwards is told how it ended. The journal's copy in
FARSHORE_JOURNAL must be the file, byte for byte, also of a run that was killed and went on. Without that stream a run goes
on, and says so.
"""
import base64
import concurrent.futures
import getpass
import glob
import json
import os
import socket
import subprocess
import sys
import time

import parts
from guards import AFTER_LOSS, Retries
from labs import CUT, IS_TIMED, SLOWER, Failure, Lab, Say, Watch, nats_servers
from servers import Client

FARSHORE = sys.argv[1]
HERE = "%s on %s" % (getpass.getuser(), socket.gethostname())
SEEN_S = 2.5  # a second between two looks, the way there, and a busy machine


def words_of(lab, *words):
    return [FARSHORE, "--config", lab.config, *words]


def env_of(lab):
    return {**os.environ, "XDG_STATE_HOME": lab.dir + "/state"}


def farshore(lab, *words):
    """Its lines, as JSON; the exit code."""
    done = subprocess.run(words_of(lab, *words, "--json"), text=True, capture_output=True, check=False, timeout=240,
                          env=env_of(lab))
    lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    return done.returncode, lines or [{"text": done.stderr.strip()[-300:]}]


def run_words(lab, say, verb):
    """What an operator types after reading the plan."""
    plan = Retries("the " + verb, AFTER_LOSS).plan(lambda: farshore(lab, "plan", verb)[1][0], waive=())
    return ["run", verb, "--confirm", plan["confirm"], "--reason", "told.py"]


def run_of(line):
    """The run that status tells of; {} none."""
    return (line["runs"] or [{}])[0]


class Wall:
    """A wallboard's lines."""

    def __init__(self, lab):
        self.path = os.path.join(lab.dir, "wall.txt")
        with open(self.path, "w", encoding="utf-8") as out:
            self.process = subprocess.Popen(words_of(lab, "wall", "--plain", "--no-record"), stdout=out, stderr=out,
                                            env=env_of(lab))

    def has(self, text):
        with open(self.path, encoding="utf-8") as file:
            return text in file.read()

    def end(self):
        self.process.terminate()
        self.process.wait(60)


def app(lab):
    with open(os.path.join(lab.dir, "password.app"), encoding="utf-8") as file:
        return Client(lab.nodes["rg2-n1"]["client_port"], "app", file.read().strip())


def copied(client):
    """All that FARSHORE_JOURNAL holds, in order."""
    last = client.request("$JS.API.STREAM.INFO.FARSHORE_JOURNAL", {})["state"]["last_seq"]
    rows = [client.request("$JS.API.STREAM.MSG.GET.FARSHORE_JOURNAL", {"seq": seq})["message"]
            for seq in range(1, last + 1)]
    return b"".join(base64.b64decode(row["data"]) for row in rows), {row["subject"] for row in rows}


def begin(lab, words):
    """A run that has made its first step, and that step. Who has only just begun to look may not be sure yet that rg1 is
    dead (G1): such a one is begun again."""
    while True:
        acting = subprocess.Popen(  # pylint: disable=consider-using-with
            words_of(lab, *words, "--json"), stdout=subprocess.PIPE, text=True, env=env_of(lab))
        first = json.loads(acting.stdout.readline())
        if not first.get("text", "").startswith("G1 "):
            return acting, first
        acting.wait(20)


def run_whole(lab, words):
    """Its exit code and its last word, once it is sure that rg1 is dead."""
    code, text = 0, "G1 "
    while text.startswith("G1 "):
        code, lines = farshore(lab, *words)
        text = lines[-1]["text"]
    return code, text


def check_second(lab, say, words, run):
    """Nobody acts beside it."""
    code, text = run_whole(lab, words)
    say.check(code == 3 and run in text and getpass.getuser() in text, "a second run is refused and names the first: %s" % text)


def check_watched(lab, say, watch, wall, is_killed):
    """One acts, and the others look. is_killed: its process is, in the middle, and another one goes on."""
    words = run_words(lab, say, "failover")
    lab.run("fault", "delay", "here-rg2", "100")
    acting, first = begin(lab, words)
    with acting:
        since = time.monotonic()
        say.check("step" in first, "it begins: %s" % first)
        line = watch.wait("status tells of it", lambda line: run_of(line).get("state") == "RUNNING", SEEN_S, since)
        run = run_of(line)
        say.check("%s on %s" % (run["operator"], run["host"]) == HERE and run["verb"] == "failover" and run["steps"] > 5,
                  "by whom, from where, and what: %s" % line["acting"])
        say.wait("the wallboard does", lambda: wall.has("%s began failover rg1 -> rg2" % HERE), SEEN_S)
        if is_killed:
            acting.kill()
        else:
            check_second(lab, say, words, run["run"])
        lines = [first] + [json.loads(line) for line in acting.stdout]
    if is_killed:
        say.check("result" not in lines[-1], "killed behind %s" % lines[-1].get("step"))
    for _ in range(1 if IS_TIMED else 4):  # servers without time to answer stop a run, too
        if "result" not in lines[-1] or (lines[-1]["result"] == "STOPPED" and "no response within" in lines[-1]["text"]):
            lines += farshore(lab, "run", "--resume", run["run"], "--reason", "told.py")[1]
    ended = time.monotonic()
    say.check(lines[-1]["result"] == "DONE", "the run ends: %s" % lines[-1]["text"])
    watch.wait("status tells its end", lambda line: run_of(line).get("state") == "DONE" and
               line["lock"]["state"] == "FREE" and line["acting"] is None, SEEN_S, ended - 1)
    say.wait("the wallboard does", lambda: wall.has("failover rg1 -> rg2 by %s is DONE" % getpass.getuser()), SEEN_S)
    seen = {(run_of(line).get("step") or {}).get("id") for _, line in watch.since(since)} - {None}
    say.check(len(seen) >= 2, "steps were seen: %s" % sorted(seen))
    lab.run("fault", "heal", "here-rg2")
    return run["run"], lines[-1]["text"]


def check_copy(lab, say, run, text):
    """The journal's copy is whole, or the run has said that no server had time for its end."""
    with open(glob.glob("%s/state/farshore/runs/%s.jsonl" % (lab.dir, run))[0], "rb") as file:
        journal = file.read()
    data, subjects = copied(app(lab))
    is_cut = not IS_TIMED and "the journal is only on this machine" in text
    say.check((journal.startswith(data) if is_cut else data == journal) and subjects == {"farshore.journal." + run},
              "FARSHORE_JOURNAL has the journal: %d of %d bytes" % (len(data), len(journal)))


def check_without_stream(lab, say):
    """What is missing there stops no run. Afterwards the stream is there again."""
    client, subject = app(lab), "$JS.API.STREAM.%s.FARSHORE_JOURNAL"
    config = client.request(subject % "INFO", {})["config"]

    def is_there():
        return "error" not in (client.request(subject % "INFO", {}) or {})
    say.wait("the journal's stream is deleted", lambda: client.request(subject % "DELETE", {}) and not is_there(), 30)
    code, text = run_whole(lab, run_words(lab, say, "fence"))
    say.check(code == 0 and "the journal is only on this machine" in text, "without the stream: %s" % text)
    config = {name: value for name, value in config.items() if name != "metadata"}
    say.wait("the stream is there again", lambda: client.request(subject % "CREATE", config) and is_there(), 30)


def play(server, is_last):
    say = Say("told " + os.path.basename(server).replace("nats-server-", ""))
    try:
        with Lab(FARSHORE, server, say, "--rate", "20", has_observer=True) as lab, \
                Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("it has seen the streams", lambda line: line["lock"]["state"] == "FREE" and line["mirrors"] and all(
                row["state"] == "CAUGHT UP" and row["origin_config_age_ms"] is not None for row in line["mirrors"]), 30)
            lab.fault("kill", "rg1")
            wall = Wall(lab)
            try:
                watch.wait("rg1 is DOWN", lambda line: any(row["name"] == "rg1" and row["verdict"] == "DOWN"
                                                           for row in line["regions"]), 40)
                if is_last or CUT == "full":
                    check_without_stream(lab, say)
                run, text = check_watched(lab, say, watch, wall, is_last)
            finally:
                wall.end()
            _, late = farshore(lab, "status", "--for", "2s")
            say.check(run_of(late[0]).get("run") == run and run_of(late[0])["state"] == "DONE",
                      "who starts later is told how it ended: %s" % run_of(late[0]).get("text"))
            check_copy(lab, say, run, text)
    except Failure as failure:
        say("FAIL", failure)
        return False
    return True


def main():
    servers = nats_servers()
    servers = [servers[0], servers[-1]] if len(servers) > 1 else servers
    with concurrent.futures.ThreadPoolExecutor(1 if SLOWER > 1 else 2) as pool:
        sys.exit(0 if all(list(pool.map(lambda server: play(server, server == servers[-1]), parts.select(servers)))) else 1)


main()
