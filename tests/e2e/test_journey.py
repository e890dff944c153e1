"""From the death of a region to the finished failback, in an 80x24 tmux, with the next-step key and the forms' phrases alone.

It follows docs/TUTORIAL.md, whose `:lab` commands it types: the link is cut before the kill, while the workload writes.
The reconcile gets no file from the servers' hosts.
"""

import glob
import os
import pathlib
import re
import subprocess
import unittest

import incident
from incident import TIME

FAULTS = re.findall(r"`:(lab fault [^`]+)`", (pathlib.Path(__file__).parents[2] / "docs/TUTORIAL.md").read_text(encoding="utf-8"))
STRANDED = r"\d\+? (messages )?stranded"
HEADLINE = r"\A.*\n.*"


class Journey(incident.Incident):
    """Every stage, in order."""

    def expect_same_replay(self):
        """Every frame of the console, with its incident line, is drawn again from the recording."""
        self.console.press("q")
        self.say.wait("the console has ended", lambda: not self.console.text(), 10)
        (recording,) = glob.glob(os.path.join(self.folder, "console", "farshore", "recordings", "*.frec"))
        done = subprocess.run([incident.PROGRAM, "verify", "--frames", recording], capture_output=True, text=True, check=False,
                              timeout=120)
        self.say.check(done.returncode == 0, "verify --frames: " + done.stdout + done.stderr)

    def test_keys_alone(self):
        console, wall = self.console, self.wall
        cut, kill, heal, start = FAULTS
        console.wait("all 3 regions are OK for 00:(0[6-9]|[1-5])")  # enough samples for the loss
        self.command(cut)
        console.wait("mirrors are stalled")
        self.command(kill)
        for screen in (console, wall):
            screen.wait(rf"{TIME} of RTO {TIME} +detected {TIME} +\[failover\] +apps +return +reconcile +failback")
        self.fail_over(words_most=90)
        self.open_next("repair rg1", "return rg1: READY")
        for screen in (console, wall):
            screen.wait(rf"failover {TIME} +apps {TIME} +\[return\]")
        console.wait(HEADLINE + STRANDED)
        wall.wait(STRANDED)
        console.press("Escape")
        self.command(heal)
        console.wait("healed")
        self.command(start)
        console.wait(rf"return {TIME} +\[reconcile\]", 120)  # before nats-server 2.12.4, the gates wait up to 65 s
        console.wait(HEADLINE + STRANDED)
        self.open_next(r"\[n\] reconcile", "RECONCILE rg1")
        console.wait(r"To copy +(up to )?[1-9][\d,]* message")
        self.confirm("reconcile", incident.RECOVERED)
        self.expect_nothing_missing()
        console.press("Escape")
        self.assertNotRegex(console.wait(rf"reconcile {TIME} +\[failback\]").string, HEADLINE + STRANDED)
        self.open_next(r"\[n\] fail back", "FAILBACK of rg1")
        self.confirm("failback", incident.FAILED_BACK, 200)
        console.press("Escape")
        self.expect_same_line(incident.ALL_STAGES, console, wall, self.open("late console"))
        self.expect_nothing_missing()
        self.expect_same_replay()


if __name__ == "__main__":
    unittest.main()
