#!/usr/bin/env python3
"""Who starts in the middle of an outage begins with what an observer saw.

usage: observer.py FARSHORE

Region 1 is killed; once the observer calls it
DOWN, a fresh `status --watch` must say so as soon as it has read the observer's state, with a loss that holds the truth (the highest
acknowledged sequence of the workload against the mirror's own), the origin's configuration, and the ages of all
that. Then two observers, none, and a standby that is away.
"""
import glob
import os
import signal
import subprocess
import sys

import evidence
from labs import ORIGINS, SLOWER, Lab, Say, Watch
from servers import server_path

FARSHORE = sys.argv[1]


def rows(line, table, key):
    return {row[key]: row for row in line[table]}


def has_said(lab, text):
    """A line of the lab's observer."""
    with open(os.path.join(lab.dir, "logs", "observer.log"), encoding="utf-8") as file:
        return text in file.read()


def truth(lab):
    """What a promotion now would lose of each origin: acknowledged, and not in the mirror."""
    acked = lab.status()["workload"]["worker"]["acked_seq"]
    held = lab.streams("rg2", ORIGINS)
    return {mirror: max(0, acked[origin] - held[mirror]["state"]["last_seq"])
            for mirror, origin in ORIGINS.items()}


def check_outage(lab, say):
    """The heart of it: all is there at once, with its age."""
    with Watch(FARSHORE, lab.config, say) as watch:
        line = watch.wait("the observer's state has arrived", lambda line: rows(line, "regions", "name")["rg1"]["handed_on_ms"] is not None
                          and set(ORIGINS) <= set(rows(line, "mirrors", "stream"))
                          and set(lab.names("rg1")) <= set(rows(line, "servers", "name")), 5, watch.begun)
    region = rows(line, "regions", "name")["rg1"]
    say.check(region["verdict"] == "DOWN" and line["exit_code"] == 2, "it says DOWN, exit 2")
    say.check(region["handed_on_ms"] is not None and region["silent_ms"] >= 10000,
              "taken over %s ms ago, silent for %s ms" % (region["handed_on_ms"], region["silent_ms"]))
    lost = truth(lab)
    mirrors = rows(line, "mirrors", "stream")
    for name, count in lost.items():
        loss = mirrors[name]["loss"]
        say.check(loss["known"] and loss["low"] <= count <= loss["high"] and count >= 20,
                  "%s: %d lost, said %s..%s of %s ms ago" % (name, count, loss["low"], loss["high"],
                                                             loss["sample_age_ms"]))
        say.check(loss["sample_age_ms"] >= 10000, "%s: the sample is as old as the outage" % name)
        say.check(mirrors[name]["origin_config_age_ms"] >= 10000,
                  "%s: its origin's config is known, %s ms old" % (name, mirrors[name]["origin_config_age_ms"]))
    servers = rows(line, "servers", "name")
    say.check(all(servers[name]["version"] for name in lab.names("rg1")), "versions of dead servers are known")
    say.check(line["observer"]["state"] == "ALIVE" and line["observer"]["host"],
              "the observer is on %s, %s ms ago" % (line["observer"]["host"], line["observer"]["age_ms"]))


def alone(lab):
    """The lab's configuration without the login that reads what an observer knows."""
    path = os.path.join(lab.dir, "alone.yaml")
    with open(lab.config, encoding="utf-8") as file:
        lines = [line for line in file if not line.strip().startswith("observe:")]
    with open(path, "w", encoding="utf-8") as file:
        file.writelines(lines)
    os.chmod(path, 0o600)
    return path


def check_recording(lab, say):
    """Without an observer the last recording on this machine tells what it saw."""
    with Watch(FARSHORE, alone(lab), say) as watch:
        line = watch.wait("the loss is known from a recording", lambda line: line["mirrors"] and
                          all(row["loss"]["known"] for row in line["mirrors"]), 15)
    for name, count in truth(lab).items():
        row = rows(line, "mirrors", "stream")[name]
        say.check(row["loss"]["low"] <= count <= row["loss"]["high"] and row["origin_config_age_ms"] > 10000,
                  "%s: %d lost, said %s..%s of %s ms ago" % (name, count, row["loss"]["low"], row["loss"]["high"],
                                                             row["loss"]["sample_age_ms"]))


def check_two(lab, say):
    """The one that began last writes; the other stands by, and takes over again."""
    environment = dict(os.environ, XDG_STATE_HOME=os.path.join(lab.dir, "logs", "second"))
    with open(os.path.join(lab.dir, "logs", "second.log"), "w", encoding="utf-8") as log:
        second = subprocess.Popen([FARSHORE, "--config", lab.config, "observe"], stdout=log, stderr=log,
                                  env=environment)
    try:
        say.wait("the first observer stands by", lambda: has_said(lab, "this one is on standby"), 12)
        with Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("who starts now hears of two", lambda line: line["observer"]["standby"], 40)
        second.send_signal(signal.SIGTERM)
        say.check(second.wait(60 * SLOWER) == 0, "TERM ends the second one, exit 0")
        say.wait("the first one writes again", lambda: has_said(lab, "this one is now active"), 90)
    finally:
        if second.poll() is None:
            second.kill()
            second.wait()


def check_standby_away(lab, say):
    """A standby that is away is said, and ends nothing."""
    before = lab.status()["observer"]
    lab.fault("kill", "rg2")
    say.wait("the observer says that the bucket is away", lambda: any(has_said(lab, "FARSHORE_STATE " + text) for text in (
        "has no responders", "does not respond")), 60)  # rg1's servers know of none
    lab.fault("start", "rg2")
    with Watch(FARSHORE, lab.config, say) as watch:
        watch.wait("it writes again after the return", lambda line: line["observer"]["state"] == "ALIVE" and
                   line["observer"]["host"] and line["observer"]["age_ms"] < 5000, 60)
    say.check(lab.status()["observer"]["pid"] == before["pid"], "and is the same process")


def check_recordings(lab, say):
    names = glob.glob(os.path.join(lab.dir, "logs", "farshore", "recordings", "*.frec"))
    say.check(len(names) == 1, "the observer's recording is in the lab's folder")
    done = subprocess.run([FARSHORE, "verify", *names], capture_output=True, text=True, check=False,
                          timeout=60 * SLOWER)
    say.check(done.returncode == 0, "and is intact: %s" % done.stdout.strip().splitlines()[-1][:120])


def play():
    say = Say("observer")
    with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "20", has_observer=True) as lab:
        console = subprocess.Popen([FARSHORE, "--config", alone(lab), "--plain"], stdout=subprocess.DEVNULL)
        with Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("the observer is alive", lambda line: line["observer"]["state"] == "ALIVE" and
                       line["observer"]["recording"] == "ON", 20)
            line = watch.wait("configs are known", lambda line: line["mirrors"] and
                              all(row["origin_config_age_ms"] is not None for row in line["mirrors"]), 20)
            say.check(rows(line, "regions", "name")["rg1"]["handed_on_ms"] is None, "nothing well is taken over")
        lab.fault("cut", "rg1-rg2")  # what comes now, the mirrors never get
        say.wait("mirrors lack 20 messages", lambda: min(truth(lab).values()) >= 20, 10)
        lab.fault("kill", "rg1")
        console.send_signal(signal.SIGTERM)
        say.check(console.wait(60 * SLOWER) == 0, "a console that saw it live is closed")
        say.wait("the observer calls rg1 DOWN", lambda: has_said(lab, "region rg1 SUSPECT -> DOWN"), 40)
        check_outage(lab, say)
        check_recording(lab, say)
        check_two(lab, say)  # in the outage, when the first one writes each second
        lab.fault("heal", "rg1-rg2")
        lab.fault("start", "rg1")
        with Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("rg1 is OK again", lambda line: rows(line, "regions", "name")["rg1"]["verdict"] == "OK", 90)
        check_standby_away(lab, say)
        check_recordings(lab, say)


if __name__ == "__main__":
    with evidence.temporary_folder("farshore-observer-test-") as os.environ["XDG_STATE_HOME"]:
        play()
