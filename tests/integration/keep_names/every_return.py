#!/usr/bin/env python3
"""A server without a watcher passes its gate at every step of a run, and starts only after the run, as with a large store.

The run is held before each step's outcome, and a copy of the dead server's store passes the gate. Afterwards the server starts on each
copy in turn. Whatever the step was, the stranded messages must be in the export, and the old stream must leave the live store.

Usage: every_return.py FARSHORE STOP_AT
"""
import base64
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import parts
from checks import check, retry
from evacuate import SICK, Sick
from gate import SAMPLE_S, TAIL, gate
from guards import AFTER_LOSS, AFTER_RESTART
from on_call import DONE, STREAMS, Hold, Incident
from resumed import IN_ORDER

ORDERS = {"ORDERS": STREAMS["ORDERS"]}


class EveryStep(Hold):
    """Each hold gets a new fifo, so that the run cannot pass two lines on one release."""

    def __init__(self, site):
        super().__init__(site, "")
        self.env = {"LD_PRELOAD": site.stop_at, "FS_PAUSE_TEXT": '"kind":"outcome"', "FS_PAUSE_HOLD": self.fifo}

    def advance(self, run):
        """False once the run has ended."""
        os.mkfifo(self.fifo)
        self.release()
        return self.catches(run)


def strand(site, names):
    """These servers acknowledge messages that reach no other, and die."""
    site.publish("orders.new", ["first"], names[0])
    site.wait_until_mirrored()
    site.wait_until_saved()
    others = [name for name in site.running if name not in names]
    for name in others:
        site.running[name].send_signal(signal.SIGSTOP)
    site.publish("orders.new", TAIL, names[0])
    time.sleep(SAMPLE_S)
    for name in (*names, *others):  # which also discards what waits in the others' sockets
        site.stop(name)
    for name in others:
        site.launch(name)
        site.wait_until_listening(name)
    site.wait_for_meta_leader()


def pass_gates_at_each_step(site, name, verb, **options):
    """Returns the stores that have passed, by the number of their step."""
    store, hold, passed = os.path.join(site.dir, name), EveryStep(site), []
    run = site.machine().begin(verb, more=IN_ORDER, hold=hold, **options)
    while run.code is None:
        passed.append(f"{store}-at-{len(passed)}")
        shutil.copytree(store, passed[-1], ignore=shutil.ignore_patterns("set-aside"))
        done = gate(site, name, "--store", passed[-1])
        check(f"the gate passes at step {len(passed)}", done.returncode == 0, done)
        if not hold.advance(run):
            break
    check("the run is DONE", run.wait().code == DONE, run.text)
    check("it had many steps", len(passed) > 10, passed)
    return passed


def export(site, store):
    done = subprocess.run([site.program, "gate", "export", "--store", store], env=site.env, capture_output=True, text=True, check=False)
    lines = map(json.loads, done.stdout.splitlines())
    return {json.loads(base64.b64decode(line["data"])) for line in lines if line.get("subject") == "orders.new"}


def start_on_each(site, name, stores):
    store = os.path.join(site.dir, name)
    for number, passed in enumerate(stores, 1):
        shutil.rmtree(store)
        os.rename(passed, store)
        site.launch(name)
        retry(f"the stranded messages, after a gate at step {number}",
              lambda: set(TAIL) <= export(site, store) and not glob.glob(store + "/jetstream/*/streams/ORDERS/msgs/*.blk"), 60)
        site.stop(name)
    print(f"ok   the messages survive a return at each of {len(stores)} steps")


def failover(*programs):
    with Incident(*programs, servers=1, origins=ORDERS, has_tails=False) as site:
        strand(site, ["east-n1"])
        stores = pass_gates_at_each_step(site, "east-n1", "failover", waive=["G4", "G33:*"], retry_on=AFTER_LOSS + AFTER_RESTART)
        start_on_each(site, "east-n1", stores)


def evacuation(*programs):
    with Sick(*programs, origins=ORDERS, has_watchers=False) as site:
        leader = site.info("ORDERS")["cluster"]["leader"]
        dead = [leader, next(name for name in site.regions["east"] if name != leader)]
        strand(site, dead)
        stores = pass_gates_at_each_step(site, dead[0], "evacuate", waive=["G4", "G25", "G33:*"],
                                         retry_on=SICK + AFTER_LOSS + AFTER_RESTART)
        start_on_each(site, dead[0], stores)


if __name__ == "__main__":
    for part in parts.select([failover, evacuation]):
        part(*sys.argv[1:])
