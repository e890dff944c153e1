#!/usr/bin/env python3
"""In one outage, two consoles, the wallboard, `status` and `plan` show the same loss, and it contains the true loss.

usage: one_figure.py FARSHORE [--no-observer] [--against OLDER_FARSHORE]

The consoles start at different moments, so their own samples differ. With --no-observer a console writes the record.
--against also watches the outage with another build, and prints the upper ends of both.
"""
import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import time

from labs import ORIGINS, Failure, Lab, Say, Watch, is_well, region, verdict
from servers import server_path

FIGURE = r"([\d,]+)(?: messages? \(up to |-(?=[\d,]+ m))([\d,]*\d)"  # in full, or as a range where space is short
AT_RISK = re.compile("at risk: " + FIGURE)
ON_WALL = re.compile(FIGURE)
IN_FORM = re.compile(r"(?i)(?:loss|loses?|lost)\D{1,20}" + FIGURE)
AGAIN = re.compile(r"up to ([\d,]+) messages? after")
say = Say("one figure")


def numbers(found):
    return found and tuple(int(number.replace(",", "")) for number in found.groups())


class Screens:
    """Consoles and a wallboard in one tmux server."""

    def __init__(self, farshore, lab, config):
        self.farshore, self.lab, self.config = farshore, lab, config

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.tmux("kill-server")

    def tmux(self, *words):
        return subprocess.run(["tmux", "-S", os.path.join(self.lab.dir, "tmux"), "-f", "/dev/null", *words],
                              capture_output=True, text=True, check=False).stdout

    def start(self, name, *words):
        command = ["env", f"XDG_STATE_HOME={self.lab.dir}/{name}", self.farshore, "--config", self.config, *words, "--ascii"]
        self.tmux("new-session", "-d", "-s", name, "-x", "160", "-y", "60", "exec " + shlex.join(command))

    def text(self, name):
        return self.tmux("capture-pane", "-p", "-t", name)

    def numbers(self, name, pattern):
        return numbers(pattern.search(self.text(name)))

    def open_failover(self, name):
        self.tmux("send-keys", "-t", name, "X")
        say.wait(f"the {name} console asks to be armed", lambda: "ARM this console" in self.text(name), 10)
        self.tmux("send-keys", "-t", name, "-l", "INC-1")
        say.wait("the reason is accepted", lambda: all(text in self.text(name) for text in ("INC-1", "ENTER confirms")), 10)
        time.sleep(0.5)  # a key right after another counts as pasted
        self.tmux("send-keys", "-t", name, "Enter")  # only once: a second one would cancel the failover's form
        say.wait("it is armed", lambda: "ARM this console" not in self.text(name), 10)

    def losses(self):
        return [self.numbers("first", AT_RISK), self.numbers("second", AT_RISK), self.numbers("wall", ON_WALL)]


def report(farshore, config, *words):
    done = subprocess.run([farshore, "--config", config, *words, "--json"], capture_output=True, text=True, check=False, timeout=120,
                          env={**os.environ, "XDG_STATE_HOME": os.path.join(os.path.dirname(config), "commands")})
    if not done.stdout:
        raise Failure(f"{words}: exit {done.returncode}: {done.stderr[-300:]}")
    return json.loads(done.stdout)


def range_of(line):
    return line["loss"]["low"], line["loss"]["high"]


def is_shared(line):
    return verdict(line, "rg1") == "DOWN" and region(line, "rg1")["recorded_by"] and not line["loss"]["own_estimate"]


def true_loss(lab):
    """What the origins acknowledged and their mirrors lack. Only these two streams have counted acks."""
    acks, held = lab.status()["workload"]["worker"]["acks"], lab.streams("rg2", ORIGINS)
    return {mirror: max(0, acks[origin] - held[mirror]["state"]["last_seq"]) for mirror, origin in ORIGINS.items()}


def check_commands(options, lab, config, screens, watched):
    """Processes that start after the death."""
    status = report(options.farshore, config, "status")
    say.check(region(status, "rg1")["died_at"] == region(watched, "rg1")["died_at"], "a new status has the same time of death")
    ranges = [{row["stream"]: range_of(row) for row in line["mirrors"] if row["stream"] in ORIGINS} for line in (watched, status)]
    say.check(ranges[0] == ranges[1], f"and the same loss of each stream: {ranges}")
    true = true_loss(lab)
    say.check(all(low <= true[name] <= high for name, (low, high) in ranges[0].items()), f"which contains the true loss {true}")
    if options.no_observer:
        return  # a new process lacks the dead streams' configs, and cannot plan
    plan = report(options.farshore, config, "plan", "failover")
    say.check(range_of(plan) == range_of(status) == range_of(watched), f"plan and status: {range_of(plan)}, {range_of(status)}")
    again = AGAIN.search(json.dumps(plan))
    for name in ("first", "second"):
        screens.open_failover(name)
        say.wait(f"the {name} console's form has the plan's loss", lambda name=name: screens.numbers(name, IN_FORM) == range_of(plan), 5)
        screens.tmux("send-keys", "-t", name, "C-g")  # a redelivery loses nothing, so its note is among the checks
        say.wait(f"and its redeliveries: {numbers(again)}", lambda name=name: screens.numbers(name, AGAIN) == numbers(again), 5)
    say.check(report(options.farshore, config, "plan", "failover")["hash"] == plan["hash"], "the plan's hash is stable")


def play(options, lab, config, screens):
    screens.start("first")
    with Watch(options.farshore, config, say) as watch, Watch(options.against or options.farshore, config, say) as other:
        screens.start("wall", "wall")
        watch.wait("all is well", is_well, 30)
        screens.start("second")
        watch.see(8, 20)
        lab.fault("kill", "rg1")
        watch.wait("rg1 is DOWN, and its loss is shared", is_shared, 30)
        time.sleep(2)  # a console with newer ack floors adds them
        watched = watch.see(1)[-1]
        try:
            say.wait(f"both consoles and the wallboard show {range_of(watched)}", lambda: screens.losses() == [range_of(watched)] * 3, 10)
            say.check(not any("own estimate" in screens.text(name) for name in ("first", "second", "wall")), "none calls it its own")
            check_commands(options, lab, config, screens, watched)
        except Failure:
            print(*(screens.text(name) for name in ("first", "second", "wall")), sep="\n")
            raise
        last = watch.see(1)[-1]
        say.check(range_of(last) == range_of(watched), f"the figure has not changed: rg1 is {verdict(last, 'rg1')}, loss {last['loss']}")
        if options.against:
            say("ok", f"upper end {range_of(watched)[1]}; of {options.against}: {range_of(other.see(1)[-1])[1]}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("farshore", type=os.path.abspath)
    parser.add_argument("--no-observer", action="store_true")
    parser.add_argument("--against")
    options = parser.parse_args()
    with Lab(options.farshore, server_path(), say, "--keep-names", "--no-gate", has_observer=not options.no_observer) as lab:
        config = os.path.join(lab.dir, "short-hold.yaml")
        with open(lab.config, encoding="utf-8") as source, open(config, "w", encoding="utf-8") as file:
            file.write(re.sub(r"(?m)^verdict: .*$", "verdict: {hold: 4s, clear: 4s}", source.read()))
        with Screens(options.farshore, lab, config) as screens:
            play(options, lab, config, screens)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"FAIL: {failure}")
