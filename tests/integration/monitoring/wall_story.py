#!/usr/bin/env python3
"""A wallboard that starts in an outage, or after a failover, shows what a console shows.

usage: wall_story.py FARSHORE

With an observer it takes the verdict and the origins from the state bucket, with no login but `view`. Without one it
says so. Each board has a state folder of its own, so that it cannot learn from a journal or a recording.
"""
import contextlib
import json
import os
import re
import subprocess
import sys

import parts
from guards import AFTER_LOSS, Retries
from labs import PRODUCTION, Failure, Lab, Say, Watch, nats_servers, verdict
from servers import Client
from wall import MAY_ASK, Board, halves

FARSHORE = sys.argv[1]
OPTIONS = {"password": (), "production": PRODUCTION, "names": ("--keep-names",), "unobserved": ()}


@contextlib.contextmanager
def new_board(lab, say):
    board = Board(FARSHORE, lab)
    try:
        yield board
    finally:
        say("--", "\n" + board.screen())
        subjects = board.end() or ()
    other = sorted(subject for subject in subjects if not MAY_ASK.match(subject))
    say.check(not other, "the wallboard sent only read requests %s" % other)


def fail_over(lab, say, waive):
    def farshore(*words):
        return subprocess.run([FARSHORE, "--config", lab.config, *words, "--json"], text=True, capture_output=True,
                              check=False, timeout=240, env={**os.environ, "XDG_STATE_HOME": lab.dir + "/state"})

    def run(plan, waivers):
        done = farshore("run", "failover", *waivers, "--confirm", plan["confirm"], "--reason", "wall_story.py")
        return json.loads(done.stdout.splitlines()[-1])
    result = Retries("the failover", AFTER_LOSS).run(lambda: json.loads(farshore("plan", "failover").stdout), run, waive)
    say.check(result["result"] == "DONE", "the failover is done: %s" % result["text"])


def check_mapping(lab, say):
    """A value in several parts can be read, and a request with a body stores nothing."""
    def client(user):
        with open(os.path.join(lab.dir, "password." + user), encoding="utf-8") as file:
            return Client(lab.nodes["rg2-n1"]["client_port"], user, file.read().strip())

    def read():
        view.send(f"PUB farshore.told.state.test.2 {view.inbox}.0 0\r\n\r\n")
        while not (line := view.file.readline()).startswith(b"MSG"):
            assert line and not line.startswith(b"-ERR"), line
        return view.file.read(int(line.split()[-1]))
    app, view = client("app"), client("view")
    app.request("$KV.FARSHORE_STATE.test.2", "second part")
    view.request_text("farshore.told.state.test.2", "overwritten")
    say.wait("the view login reads a second part, and has not changed it", lambda: b"second part" in read(), 10)
    app.close()
    view.close()


def shown_seconds(screen):
    found = re.search(r"for (\d\d):(\d\d)", screen)
    return int(found[1]) * 60 + int(found[2]) if found else -1


def check_outage(lab, say, watch, has_observer):
    watch.wait("rg1 is DOWN", lambda line: verdict(line, "rg1") == "DOWN", 60)
    watch.see(5)
    with new_board(lab, say) as board:
        if not has_observer:
            say.wait("it says that it has no observer", lambda: "No observer" in board.screen(), 20)
            return
        say.wait("it shows DOWN", lambda: halves(board.screen()).get("rg1") == "DOWN", 8)
        screen = board.screen()
        say.check(shown_seconds(screen) >= 3, "since the observer's verdict, not since its own start")
        say.wait("it knows the loss and the observer", lambda: re.search(r"(?s)\d messages.*observer OK", board.screen()), 8)


def play(name, server):
    say = Say("wall_story " + name)
    has_observer = name != "unobserved"
    with Lab(FARSHORE, server, say, "--rate", "20", *OPTIONS[name], has_observer=has_observer) as lab:
        with Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("the mirrors have caught up", lambda line: line["mirrors"] and all(
                row["state"] == "CAUGHT UP" and row["origin_config_age_ms"] is not None for row in line["mirrors"]), 30)
            if name == "password":
                check_mapping(lab, say)
            watch.see(4)  # the loss is unknown until the observer has several samples of each origin
            lab.fault("kill", "rg1")
            check_outage(lab, say, watch, has_observer)
        fail_over(lab, say, [] if has_observer else ["G4", "G25"])  # only an observer knows the loss and the ack floors
        with new_board(lab, say) as board:
            say.wait("it shows the failover", lambda: "FAILED OVER TO rg2, UNPROTECTED" in board.screen(), 20)
            if name == "names":
                say.wait("and lists streams, not tail mirrors", lambda: re.search(r"and \d+ more", board.screen()) and
                         "FARSHORE_TAIL" not in board.screen(), 20)
                return
            say.wait("and the state of each stream", lambda: re.search(r"AGENTESE +PROMOTED", board.screen()), 20)


def main():
    servers = nats_servers()
    jobs = [("password", servers[0]), ("production", servers[-1]), ("names", servers[-1]), ("unobserved", servers[-1])]
    try:
        for job in parts.select(jobs, lambda name, _: (name,)):
            play(*job)
    except Failure as failure:
        sys.exit("wall_story: %s" % failure)


main()
