#!/usr/bin/env python3
"""Record situations in real labs, as fixtures for replay_situations.py.

usage: record_situations.py FARSHORE [NAME...]      default: all that are recorded on the server in FARSHORE_NATS_SERVER

Each situation is played while `farshore --plain --record` watches. The recording goes to tests/fixtures/situations/NAME.frec, and
the test's own facts, such as the time of the fault, to NAME.json. Use an idle machine, and replay a fixture before you commit it.
"""
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

from labs import Lab, Say
from replay_situations import FIXTURES, SITUATIONS
from servers import server_path
from situation import CALM_S, Scene, play

# With the user name below, this keeps the files from saying anything about the machine.
NEUTRAL_HOST = ["unshare", "--user", "--map-root-user", "--uts", "sh", "-c", 'hostname console-1 && exec "$@"', "sh"]


class RecordedScene(Scene):
    def __init__(self, lab, say, situation):
        super().__init__(lab, say, situation.hold_s)
        self.recording = pathlib.Path(lab.dir, situation.name + ".frec")

    def start_watching(self):
        """The recorder connects first, and replaces an earlier recording."""
        self.recording.unlink(missing_ok=True)
        recorder = self.enter_context(subprocess.Popen(
            [*NEUTRAL_HOST, self.lab.program, "--config", self.config, "--plain", "--record", self.recording.name], cwd=self.lab.dir,
            env={"USER": "operator", "XDG_STATE_HOME": self.lab.dir, "PATH": os.environ["PATH"]}, stdout=subprocess.DEVNULL))
        self.callback(recorder.terminate)
        self.processes.append(recorder)
        time.sleep(1)
        super().start_watching()


def record(lab, say, situation):
    with RecordedScene(lab, say, situation) as scene:
        play(situation, scene, situation.dwell_s)
        time.sleep(CALM_S)  # the recorder polls on its own schedule, and may see the recovery later than `status`
    shutil.copyfile(scene.recording, FIXTURES / scene.recording.name)
    (FIXTURES / f"{situation.name}.json").write_text(json.dumps(scene.facts) + "\n", encoding="ascii")


def main():
    farshore, server, say = os.path.abspath(sys.argv[1]), server_path(), Say("record")
    version = subprocess.run([server, "--version"], capture_output=True, text=True, check=True).stdout
    possible = {name: situation for name, situation in SITUATIONS.items() if f"v{situation.server}." in version}
    if unknown := set(sys.argv[2:]) - set(possible):
        sys.exit(f"{sorted(unknown)} cannot be recorded on {version.strip()}; these can: {' '.join(possible)}")
    wanted = sorted((possible[name] for name in sys.argv[2:] or possible), key=lambda situation: situation.lab_options)
    for options, situations in itertools.groupby(wanted, lambda situation: situation.lab_options):
        with Lab(farshore, server, say, "--no-gate", *options) as lab:
            for situation in situations:
                record(lab, say, situation)


if __name__ == "__main__":
    main()
