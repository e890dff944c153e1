#!/usr/bin/env python3
"""A run is seen everywhere: who acts, how far it is, and how it ended.

usage: told.py FARSHORE STOP_AT

rg1 dies, and a failover is held before its first promotion. `status --watch` and a wallboard, which has no login but `view`, must
show the run, its operator and its steps, and a second run must be refused. The run is then killed and resumed, and a process that
starts afterwards learns how it ended. The journal's copy in FARSHORE_JOURNAL must be the file, byte for byte. Without that stream
a run goes on, and says so.
"""
import base64
import getpass
import os
import socket
import sys
import time

from guards import AFTER_LOSS
from labs import Lab, Say, Watch
from servers import server_path

FARSHORE, STOP_AT = (os.path.abspath(path) for path in sys.argv[1:3])
HERE = "%s on %s" % (getpass.getuser(), socket.gethostname())
SEEN_S = 2.5  # a second between two looks, the way there, and a busy machine


def run_words(lab, verb):
    """What an operator types after reading the plan."""
    return lab.run_words(verb, lab.plan(verb, retry_on=AFTER_LOSS))


def run_of(line):
    """The run that status tells of; {} none."""
    return (line["runs"] or [{}])[0]


def has_printed(child, text):
    with open(child.log, encoding="utf-8") as file:
        return text in file.read()


def copied(client):
    """All that FARSHORE_JOURNAL holds, in order."""
    last = client.request("$JS.API.STREAM.INFO.FARSHORE_JOURNAL", {})["state"]["last_seq"]
    rows = [client.request("$JS.API.STREAM.MSG.GET.FARSHORE_JOURNAL", {"seq": seq})["message"]
            for seq in range(1, last + 1)]
    return b"".join(base64.b64decode(row["data"]) for row in rows), {row["subject"] for row in rows}


def run_whole(lab, words):
    """Its exit code and its last text."""
    last = lab.json(*words)
    return last["returncode"], last.get("text") or last["stderr"]


def check_watched(lab, say, watch, wall):
    """One acts, and the others look. Returns the run's id."""
    words = run_words(lab, "failover")
    os.mkfifo(lab.dir + "/hold")
    hold = {"LD_PRELOAD": STOP_AT, "FS_STOP_TEXT": '"step":"promote.', "FS_STOP_WHERE": "before", "FS_STOP_HOLD": lab.dir + "/hold"}
    since = time.monotonic()
    acting = lab.spawn(*words, env=hold)
    line = watch.wait("status shows it and its step", lambda line: run_of(line).get("state") == "RUNNING" and
                      run_of(line)["verb"] == "failover" and run_of(line)["step"], SEEN_S, since)
    run = run_of(line)
    say.check("%s on %s" % (run["operator"], run["host"]) == HERE and run["steps"] > 5,
              "by whom, from where, and what: %s" % line["acting"])
    say.wait("the wallboard does", lambda: has_printed(wall, "%s began failover rg1 -> rg2" % HERE), SEEN_S)
    code, text = run_whole(lab, words)
    say.check(code == 3 and run["run"] in text and getpass.getuser() in text, "a second run is refused and names the first: " + text)
    acting.kill()
    acting.wait()
    resume = ("run", "--resume", run["run"], "--reason", "a test")
    acting = lab.spawn(*resume, env={**hold, "FS_STOP_TEXT": '"step":"verify.'})
    watch.wait("status shows a later step", lambda line: (run_of(line).get("step") or run["step"])["id"] != run["step"]["id"], SEEN_S)
    acting.kill()
    acting.wait()
    last = lab.json(*resume)
    say.check(last.get("result") == "DONE", "the run ends: %s" % last["text"])
    watch.wait("status tells its end", lambda line: run_of(line).get("state") == "DONE" and
               line["lock"]["state"] == "FREE" and line["acting"] is None, SEEN_S)
    say.wait("the wallboard does", lambda: has_printed(wall, "failover rg1 -> rg2 by %s is DONE" % getpass.getuser()), SEEN_S)
    return run["run"]


def check_copy(lab, say, run):
    with open("%s/farshore/runs/%s.jsonl" % (lab.env["XDG_STATE_HOME"], run), "rb") as file:
        journal = file.read()
    data, subjects = copied(lab.client("app", "rg2"))
    say.check(data == journal and subjects == {"farshore.journal." + run},
              "FARSHORE_JOURNAL has the journal: %d of %d bytes" % (len(data), len(journal)))


def check_without_stream(lab, say):
    """What is missing there stops no run. Afterwards the stream is there again."""
    client, subject = lab.client("app", "rg2"), "$JS.API.STREAM.%s.FARSHORE_JOURNAL"
    config = client.request(subject % "INFO", {})["config"]

    def is_there():
        return "error" not in (client.request(subject % "INFO", {}) or {})
    say.wait("the journal's stream is deleted", lambda: client.request(subject % "DELETE", {}) and not is_there(), 30)
    code, text = run_whole(lab, run_words(lab, "fence"))
    say.check(code == 0 and "the journal is only on this machine" in text, "without the stream: %s" % text)
    config = {name: value for name, value in config.items() if name != "metadata"}
    say.wait("the stream is there again", lambda: client.request(subject % "CREATE", config) and is_there(), 30)


def main():
    say = Say("told")
    with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "10", has_observer=True) as lab, \
            Watch(FARSHORE, lab.config, say) as watch:
        watch.wait("it has seen the streams", lambda line: line["lock"]["state"] == "FREE" and line["mirrors"] and all(
            row["state"] == "CAUGHT UP" and row["origin_config_age_ms"] is not None for row in line["mirrors"]), 30)
        watch.see(4)  # the loss is unknown until the observer has several samples of each origin
        lab.fault("kill", "rg1")
        wall = lab.spawn("wall", "--plain", "--no-record")
        watch.wait("rg1 is DOWN", lambda line: any(row["name"] == "rg1" and row["verdict"] == "DOWN" for row in line["regions"]), 40)
        check_without_stream(lab, say)
        run = check_watched(lab, say, watch, wall)
        late = run_of(lab.json("status"))
        say.check(late.get("run") == run and late["state"] == "DONE", "who starts later is told how it ended: %s" % late.get("text"))
        check_copy(lab, say, run)


main()
