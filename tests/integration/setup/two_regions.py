#!/usr/bin/env python3
"""With --accept-two-regions, the set-up page's commands make two regions of three green, until a server stops.

Usage: two_regions.py FARSHORE
"""
import json
import os
import shutil
import signal
import sys

import manual
import manual_steps
from checks import check, finish, retry

REASON = "we have no third site"
METRIC = "farshore_meta_two_regions_accepted"


def set_up(reader):
    commands = [command.text for command in manual.read_commands(manual_steps.PAGE)]
    for text in commands[:commands.index("farshore check")]:
        code = 1 if text == "farshore setup logins" else 0
        retry(text, lambda command=text, wanted=code: reader.shell(command).returncode == wanted)


def wait_for(reader, command, code, text):
    def attempt():
        done = reader.shell(command)
        return done.returncode == code and text in done.stdout

    retry(f"{command} to exit with {code}, and to print {text!r}", attempt, 200)


def is_accepted_while_watching(reader):
    return json.loads(reader.shell("farshore status --watch --json --for 5s | tail -n 1").stdout)["meta"]["two_regions_accepted"]


def is_green(reader):
    wait_for(reader, "farshore check --verbose", 0, "two regions are accepted: " + REASON)
    wait_for(reader, "farshore status", 0, "accepted: " + REASON)
    answers = [reader.shell("farshore status").stdout for _ in range(5)]
    check("status waits for the facts that it needs", sum("accepted: " + REASON in answer for answer in answers) >= 4, answers)
    wait_for(reader, "farshore status --prometheus", 0, f"\n{METRIC} 1\n")
    retry("the acceptance in a session that keeps running", lambda: is_accepted_while_watching(reader))


def warns_without_the_key(reader):
    config = f"{reader.folder}/.config/farshore/plain.yaml"
    reader.shell(f"grep -v accept_two_regions ~/.config/farshore/farshore.yaml >{config}")
    wait_for(reader, f"farshore --config {config} check", 1, "accept_two_regions: WHY")
    wait_for(reader, f"farshore --config {config} status", 1, "would not survive the loss of")


def warns_without_a_server(reader):
    reader.site.stop("rg2-n3", signal.SIGTERM)
    wait_for(reader, "farshore status --prometheus", 1, f"\n{METRIC} 0\n")
    done = reader.shell("farshore check --verbose")
    check("check is no longer GO, and says why", done.returncode != 0 and "applies only while" in done.stdout, done.stdout)


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with manual_steps.Site([nsc]) as site:
        reader = manual_steps.Reader(site)
        set_up(reader)
        is_green(reader)
        warns_without_the_key(reader)
        warns_without_a_server(reader)
    finish()


if __name__ == "__main__":
    main()
