"""From the death of a region to the finished failback, in an 80x24 tmux, with the next-step key and the forms' phrases alone.

It follows docs/start/tutorial.md, whose `:lab` commands it types: the link is cut before the kill, while the workload writes.
The reconcile gets no file from the servers' hosts. In the end, the post-mortem is compared with the lab's ledger.
"""

import contextlib
import glob
import os
import pathlib
import re
import subprocess
import time
import unittest

import incident
from incident import TIME
from post_mortem import RATE_S, SAMPLE_S, PostMortem, range_of, read_acks

FAULTS = re.findall(r"`:(lab fault [^`]+)`", (pathlib.Path(__file__).parents[2] / "docs/start/tutorial.md").read_text(encoding="utf-8"))
STRANDED = r"\d\+? (messages )?stranded"
HEADLINE = r"\A.*\n.*"


class Journey(incident.Incident):
    """Every stage, in order."""

    def setUp(self):
        super().setUp()
        self.during = {}

    @contextlib.contextmanager
    def timing(self, name):
        """Note the clock before the test causes something, and after it has seen the effect."""
        before = time.time()
        yield
        self.during[name] = before, time.time()

    def end_console(self):
        """Returns its recording."""
        self.console.press("q")
        self.say.wait("the console has ended", lambda: not self.console.text(), 10)
        (recording,) = glob.glob(os.path.join(self.folder, "console", "farshore", "recordings", "*.frec"))
        return recording

    def expect_same_replay(self, recording):
        """Every frame of the console, with its incident line, is drawn again from the recording."""
        done = subprocess.run([incident.PROGRAM, "verify", "--frames", recording], capture_output=True, text=True, check=False,
                              timeout=120)
        self.say.check(done.returncode == 0, "verify --frames: " + done.stdout + done.stderr)

    def expect_true_times(self, review, stages):
        """Returns the last acknowledgement before the outage and the first after it, by the ledger."""
        during, acks = self.during, read_acks(os.path.join(self.lab.dir, "acked"))
        stopped, resumed = max(at for at in acks if at < during["failover"][0]), min(at for at in acks if at > during["failover"][0])
        review.expect_times({"outage": (stopped - SAMPLE_S, stopped + SAMPLE_S), "detected": during["outage"],
                             "apps": (during["failover"][0], during["return"][0]),
                             **{stage: during[stage] for stage in ("failover", "return", "reconcile", "failback")}}, stages)
        review.expect_write_outage((stopped, stopped + SAMPLE_S), (during["failover"][0], max(resumed, during["failover"][1])),
                                   during["reconcile"][1])
        return stopped, resumed

    def expect_true_chart(self, review, stopped, resumed, missing):
        dead = self.during["outage"][1], self.during["return"][0]
        review.expect_row("rg1", 0, stopped - SAMPLE_S, r"[^#]+")
        review.expect_row("rg1", *dead, r"[#A-Z]+")
        review.expect_row("rg1", self.during["return"][1], time.time(), r"[^#]+")
        for region in ("rg2", "rg3"):
            review.expect_row(region, *dead, r"[^#]*-[^#]*")
        review.expect_row("writes", 0, stopped - 1, r".*[^_ ]")
        review.expect_row("writes", stopped, resumed, r".*_.*")
        review.expect_row("writes", stopped + RATE_S, resumed - RATE_S, r"[_?]*")
        review.expect_row("writes", max(resumed, self.during["failover"][1]) + RATE_S, self.during["failback"][0], r"[^_ ]+")
        self.assertGreaterEqual(range_of(review.row("at risk", 0, 0)[1])[1], missing, review.chart)

    def expect_true_loss(self, review, before, outcome):
        """before is the audit before the reconcile; the one after it has found nothing missing."""
        loss = review.net_loss()
        copied = {row["stream"].rpartition("/")[2]: row["copied"] for row in review.incident["recovered"]["streams"]}
        recovered = range_of(re.search(r"([\d,]+)[ │\n]+messages?[ │\n]+recovered", outcome)[1])
        self.assertGreater(before["missing"], 0)
        self.assertEqual(copied["AGENTESE"] + copied["EVENTS"], before["missing"], copied)
        self.assertGreaterEqual(copied["JOBS"], before["work_queue"]["lost"], copied)
        self.assertEqual((loss["recovered"], recovered[0], loss["lost"]), (recovered, sum(copied.values()), (0, 0)), review.page)
        self.assertEqual(review.incident["net_loss"]["caveats"], [])
        self.assertIn("**No message was lost.**", review.page)

    def test_keys_alone(self):
        console, wall = self.console, self.wall
        cut, kill, heal, start = FAULTS
        console.wait("all 3 regions are OK for 00:(0[6-9]|[1-5])")  # enough samples for the loss
        self.command(cut)
        console.wait("mirrors are stalled")
        with self.timing("outage"):
            self.command(kill)
            for screen in (console, wall):
                screen.wait(rf"{TIME} of RTO {TIME} +detected {TIME} +\[failover\] +apps +return +reconcile +failback")
        with self.timing("failover"):
            self.fail_over(words_most=90)
        self.open_next("repair rg1", "return rg1: READY")
        for screen in (console, wall):
            screen.wait(rf"failover {TIME} +apps {TIME} +\[return\]")
        console.wait(HEADLINE + STRANDED)
        wall.wait(STRANDED)
        console.press("Escape")
        self.command(heal)
        console.wait("healed")
        with self.timing("return"):
            self.command(start)
            console.wait(rf"return {TIME} +\[reconcile\]", 120)  # before nats-server 2.12.4, the gates wait up to 65 s
        console.wait(HEADLINE + STRANDED)
        stranded = self.audit()
        self.open_next(r"\[n\] reconcile", "RECONCILE rg1")
        console.wait(r"To copy +(up to )?[1-9][\d,]* message")
        with self.timing("reconcile"):
            self.confirm("reconcile", incident.RECOVERED)
        outcome = console.text().partition("Outcome")[2]
        self.expect_nothing_missing()
        console.press("Escape")
        self.assertNotRegex(console.wait(rf"reconcile {TIME} +\[failback\]").string, HEADLINE + STRANDED)
        self.open_next(r"\[n\] fail back", "FAILBACK of rg1")
        with self.timing("failback"):
            self.confirm("failback", incident.FAILED_BACK, 200)
        console.press("Escape")
        self.expect_same_line(incident.ALL_STAGES, console, wall, self.open("late console"))
        stages = console.wait(incident.ALL_STAGES)[0]
        self.expect_nothing_missing()
        recording = self.end_console()
        self.expect_same_replay(recording)
        review = PostMortem(self, incident.PROGRAM, recording)
        review.expect_short()
        self.expect_true_loss(review, stranded, outcome)
        self.expect_true_chart(review, *self.expect_true_times(review, stages), stranded["missing"])


if __name__ == "__main__":
    unittest.main()
