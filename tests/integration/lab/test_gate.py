#!/usr/bin/env python3
"""The lab's servers start through the gate, faults reach a gate that waits and a watcher, and `rebuild` empties a store.

Usage: test_gate.py FARSHORE
"""
import os
import signal
import sys
from pathlib import Path
from typing import Any

import labs
from servers import server_path

NODE = "rg1-n1"


def node(lab: labs.Lab) -> dict[str, Any]:
    return next(row for row in lab.status()["nodes"] if row["name"] == NODE)


def log(lab: labs.Lab) -> str:
    return Path(node(lab)["log"]).read_text(encoding="utf-8", errors="replace")


def wait_serving(lab: labs.Lab, say: labs.Say, what: str) -> None:
    say.wait(what, lambda: not node(lab)["in_gate"] and lab.get(NODE, "/varz"), 30)


def start_into_gate(lab: labs.Lab, say: labs.Say) -> int:
    """The process id of a gate that waits."""
    waits = log(lab).count("farshore gate: waiting")
    lab.fault("start", NODE)
    say.wait("behind a cut, the gate waits", lambda: log(lab).count("farshore gate: waiting") > waits, 10)
    found = node(lab)
    say.check(found["in_gate"], "the lab responds meanwhile, and shows the gate")
    return int(found["pid"])


def check_restart(lab: labs.Lab, say: labs.Say) -> None:
    say.check(all(lab.get(name, "/varz").get("tags") == ["farshore:gate"] for name in lab.nodes), "each server has the tag")
    lab.fault("kill", NODE)
    lab.fault("start", NODE)
    wait_serving(lab, say, "a server restarts")
    say.check("no stream of this server was superseded" in log(lab), "its gate has read the store and asked the standby")


def check_watcher(lab: labs.Lab, say: labs.Say) -> None:
    def is_frozen(pid: int) -> bool:
        return Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0] == "T"

    before = node(lab)
    watcher = before["watcher_pid"]
    say.check(all(row["watcher_pid"] for row in lab.status()["nodes"]), "each server has a watcher")
    passes = log(lab).count("farshore gate:")
    os.kill(before["pid"], signal.SIGKILL)
    say.wait("a server that is killed as by its watcher passes its gate", lambda: log(lab).count("farshore gate:") > passes, 30)
    wait_serving(lab, say, "and starts again")
    say.check(node(lab)["watcher_pid"] == watcher, "its watcher has kept running")
    lab.fault("stop", NODE)
    say.wait("stop freezes the watcher", lambda: is_frozen(watcher), 5)
    lab.fault("cont", NODE)
    say.wait("cont thaws it", lambda: not is_frozen(watcher), 5)
    lab.fault("kill", NODE)
    say.check(not labs.is_alive(watcher), "kill ends it")
    lab.fault("start", NODE)
    wait_serving(lab, say, "the server is started")
    say.check(node(lab)["watcher_pid"] not in (0, watcher), "with a new watcher")


def check_rebuild(lab: labs.Lab, say: labs.Say) -> None:
    marker = Path(node(lab)["store"], "marker")
    marker.touch()
    lab.fault("rebuild", NODE)
    wait_serving(lab, say, "a running server is rebuilt")
    say.check(not marker.exists(), "its store was erased")
    say.wait("it has its streams again", lambda: lab.stream_details(NODE, "APP"), 60)


def check_faults_in_gate(lab: labs.Lab, say: labs.Say) -> None:
    lab.fault("cut", "rg1-rg2")
    for fault in ("kill", "term"):
        lab.fault("kill", NODE)
        gate = start_into_gate(lab, say)
        lab.fault(fault, NODE)
        say.check(not labs.is_alive(gate) and node(lab)["state"] == "stopped", f"{fault} ends the gate, and no server starts")
    start_into_gate(lab, say)
    lab.fault("stop", NODE)
    say.check(node(lab)["state"] == "frozen", "stop freezes the gate")
    lab.fault("cont", NODE)
    wait_serving(lab, say, "the server starts when the wait is over")
    say.check("starts unchecked" in log(lab), "with a warning")
    lab.fault("kill", NODE)
    start_into_gate(lab, say)  # the lab's end must take this gate along


def main() -> None:
    say = labs.Say("gate")
    with labs.Lab(sys.argv[1], server_path(), say, "--topology", "3+3", "--rate", "0") as lab:
        check_restart(lab, say)
        check_watcher(lab, say)
        check_rebuild(lab, say)
        check_faults_in_gate(lab, say)


if __name__ == "__main__":
    main()
