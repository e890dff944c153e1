#!/usr/bin/env python3
"""Record rows of situations.py in real labs, as fixtures for replay_situations.py.

usage: record_situations.py FARSHORE [ROW...]      default: every row that replay_situations.py expects

Each row runs as it does in situations.py while `farshore --plain --record` watches the same lab. The recording goes to
tests/fixtures/situations/ROW.frec, and the times of its fault and of its repair to ROW.json. A row that fails is not saved.
Run this on an idle machine. The recorder gets a neutral user and host name, so the files say nothing about the machine.
"""
import concurrent.futures
import json
import os
import shutil
import subprocess
import sys
import time

from labs import Lab, Pulse, Say, nats_servers
from replay_situations import EXPECTED, FIXTURES, HOLD_S
from situations import groups
from situations_row import CALM_S, Scene, play

NEUTRAL_HOST = ["unshare", "--user", "--map-root-user", "--uts", "sh", "-c", 'hostname console-1 && exec "$@"', "sh"]


def record(farshore, lab, say, row):
    """Run one row and save its fixture. False if the row failed."""
    scene = Scene(farshore, lab, say, row.hold_s or HOLD_S)
    name = row.name + ".frec"
    pulse = Pulse()
    with subprocess.Popen([*NEUTRAL_HOST, farshore, "--config", scene.config, "--plain", "--record", name], cwd=lab.dir,
                          env={"USER": "operator", "XDG_STATE_HOME": lab.dir, "PATH": os.environ["PATH"]},
                          stdout=subprocess.DEVNULL) as recorder:
        try:
            failed, _ = play(row, lambda: scene, os.devnull, pulse)
            time.sleep(CALM_S)  # the recorder polls on its own schedule, and may see the recovery later than `status`
        finally:
            recorder.terminate()
            pulse.end()
    if failed:
        return False
    to_wall_clock = time.time() - time.monotonic()
    times = {"fault": round(scene.begun + to_wall_clock, 3), "repair": round(scene.mending + to_wall_clock, 3)}
    shutil.copyfile(os.path.join(lab.dir, name), FIXTURES / name)
    (FIXTURES / (row.name + ".json")).write_text(json.dumps(times) + "\n", encoding="ascii")
    return True


def record_group(farshore, group, wanted):
    name, topology, rate, rows = group
    rows = [row for row in rows if row.name in wanted]
    if not rows:
        return True
    say = Say(name)
    with Lab(farshore, nats_servers()[-1], say, "--no-gate", "--rate", str(rate), "--topology", topology) as lab:
        return all([record(farshore, lab, say, row) for row in rows])


def main():
    farshore, wanted = os.path.abspath(sys.argv[1]), sys.argv[2:] or EXPECTED
    FIXTURES.mkdir(exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        return 0 if all(list(pool.map(lambda group: record_group(farshore, group, wanted), groups(HOLD_S)))) else 1


if __name__ == "__main__":
    sys.exit(main())
