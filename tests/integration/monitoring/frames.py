#!/usr/bin/env python3
"""Consoles used over an outage in a real lab: does their recording give every frame that left, hash for hash?

usage: frames.py FARSHORE [--minutes N]

Consoles of several sizes and themes watch one lab at once, with keys typed at random, while regions die,
stall and return. Afterwards `farshore verify --frames` draws each of their frames again, twice.
FARSHORE_TEST_CUT=full takes 10 minutes.
"""
import argparse
import glob
import os
import random
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "e2e"))
from labs import CUT, SLOWER, Failure, Lab, Say, nats_servers  # noqa: E402 # pylint: disable=wrong-import-position
from terminal import Terminal  # noqa: E402 # pylint: disable=wrong-import-position

FAULTS = ["kill rg1", "start rg1", "stall rg1-rg2", "heal rg1-rg2", "cut here-rg2", "heal here-rg2", "term rg2", "start rg2"]
CONSOLES = [(120, 36, []), (80, 24, ["--ascii"]), (200, 50, []), (120, 36, ["--theme", "mono"])]
KEYS = [b"?", b"\x1b", b"\t", b"s", b"z", b"u", b"e", b"l", b"d", b"L", b"\r", b"\x1b[B", b"\x1b[A", b"\x1b[6~", b"/rg1\r",
        b"\x1b", b" ", b",", b"<", b"[", b" ", b"mseen\r", b"\x0c"]
SAID = re.compile(r"screens +([\d,]+) match when redrawn, ([\d,]+) differ, ([\d,]+) not")


def use(lab, consoles, seconds):
    """Type at random, and inject a fault each 20 seconds."""
    dice, begun, number = random.Random(5), time.monotonic(), 0
    while time.monotonic() - begun < seconds:
        if time.monotonic() - begun > 20 * SLOWER * number + 5:
            lab.fault(*FAULTS[number % len(FAULTS)].split())
            number += 1
        for terminal in consoles:
            if not terminal.is_alive():
                raise Failure("a console ended with %d: %r" % (terminal.process.returncode, terminal.output[-900:]))
            terminal.forget()
            terminal.type(dice.choice(KEYS))
            terminal.read_for(0.2 * dice.random())


def judge(farshore, say, path, what):
    """Both replays of a file."""
    found = []
    for _ in range(2):
        done = subprocess.run([farshore, "verify", "--frames", path], capture_output=True, text=True, timeout=600, check=False)
        said = SAID.search(done.stdout)
        if done.returncode != 0 or not said:
            raise Failure("%s: verify ends with %d: %s" % (what, done.returncode, done.stdout + done.stderr))
        found.append([int(word.replace(",", "")) for word in said.groups()])
    same, different, gaps = found[0]
    say.check(found[0] == found[1] and different == 0 and same > gaps,
              "%s: %d frames the same, %d differ, %d not comparable, twice" % (what, same, different, gaps))


def run(farshore, server, seconds):
    say = Say("frames " + os.path.basename(server).replace("nats-server-", ""))
    with Lab(farshore, server, say, "--rate", "100") as lab:
        consoles = []
        try:
            for number, (cols, rows, words) in enumerate(CONSOLES):
                consoles.append(Terminal([farshore, "--config", lab.config, *words], cols=cols, rows=rows,
                                         env={"XDG_STATE_HOME": "%s/state%d" % (lab.dir, number)}))
            use(lab, consoles, seconds)
            for terminal in consoles:
                terminal.process.terminate()
                terminal.wait()
        finally:
            for terminal in consoles:
                terminal.close()
        for number, (cols, rows, words) in enumerate(CONSOLES):
            path, = glob.glob("%s/state%d/farshore/recordings/*.frec" % (lab.dir, number))
            judge(farshore, say, path, "%dx%d %s" % (cols, rows, " ".join(words)))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("farshore")
    parser.add_argument("--minutes", type=float, default=10 if CUT == "full" else 1)
    options = parser.parse_args()
    try:
        run(os.path.abspath(options.farshore), nats_servers()[-1], options.minutes * 60)
    except Failure as failure:
        sys.exit("frames: %s" % failure)


if __name__ == "__main__":
    main()
