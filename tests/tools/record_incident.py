#!/usr/bin/env python3
"""record_incident.py - make the recording that docs/tasks/review.md walks through.

Why:   a review is learned on a real incident, and the exports are tested over one.
How:   a lab of two regions, a console on a terminal of its own that records, a region that is killed
       and started again, keys and notes as an operator on call would leave them. Real time: 90 s.
Rules: nothing of the machine it is made on stays in the file: the operator is $USER, the host has a
       name of its own in a UTS namespace, and the servers listen on 127.0.0.1.
Usage: FARSHORE=build/release/bin/farshore record_incident.py FILE [--base-port P] [--nats-server PATH]
       The file must not be there.
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent.parent / folder) for folder in ("e2e", "integration/support")]
from terminal import Terminal  # noqa: E402  pylint: disable=wrong-import-position

PROGRAM = os.path.abspath(os.environ["FARSHORE"])
HOST = ["unshare", "--user", "--map-root-user", "--uts", "sh", "-c", 'hostname console-1 && exec "$@"', "sh"]

# What is typed, and how long it is looked at: seconds.
STORY = (
    (b"", 15),
    (b"mdrill: loss of region 1 begins\r", 2),
    (b":lab fault kill rg1\r", 4),
    (b"e", 4),
    (b"\x1b", 6),
    (b"mpaged the storage team\r", 3),
    (b"X", 3),
    (b"\x1b", 1),
    (b":lab fault start rg1\r", 28),
    (b"mall regions are back, nothing was promoted\r", 6),
)


def lab(folder, *words):
    """One word of `farshore lab`; its last line."""
    done = subprocess.run([PROGRAM, "lab", words[0], "--dir", folder, *words[1:]], check=True,
                          stdout=subprocess.PIPE, text=True, timeout=120)
    return done.stdout.strip().splitlines()[-1:]


def record(config, path):
    """An operator's ninety seconds."""
    with tempfile.TemporaryDirectory(prefix="farshore-home-") as home:
        terminal = Terminal([*HOST, PROGRAM, "--config", config, "--record", path], cols=120, rows=36,
                            env={"USER": "operator", "XDG_STATE_HOME": home, "PATH": os.environ["PATH"]})
        try:
            for typed, seconds in STORY:
                if typed:
                    terminal.type(typed)
                terminal.read_for(seconds)
            terminal.type(b"q")
            code = terminal.wait()
        finally:
            terminal.close()
    if code != 0:
        sys.exit(f"the console ended with {code}: {terminal.output[-400:]!r}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("file")
    parser.add_argument("--base-port")
    parser.add_argument("--nats-server")
    words = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="farshore-lab-")
    options = ["--base-port", words.base_port] if words.base_port else []
    options += ["--nats-server", words.nats_server] if words.nats_server else []
    try:
        config = lab(folder, "up", "--no-dns", "--rate", "40", "--topology", "3+3+1", "--no-keep-names", *options)[0]
        record(config, os.path.abspath(words.file))
    finally:
        subprocess.run([PROGRAM, "lab", "down", "--dir", folder], check=False, stdout=subprocess.DEVNULL)
        shutil.rmtree(folder, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
