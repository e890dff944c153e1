"""From the death of a region to the finished failback, in an 80x24 tmux, with the next-step key and the forms' phrases alone.

It follows docs/start/tutorial.md: it takes every command from that page, runs it as written, and compares the output that the page
shows. A command that the journey does not run fails it. The lab has two regions of three, and rg1 crashes while the workload writes.
The reconcile gets no file from the servers' hosts. The replay and the export read the recording while the failback waits for the
removed server. In the end, the post-mortem is compared with the lab's ledger.
"""

import contextlib
import glob
import os
import re
import shlex
import subprocess
import time
import unittest

import incident
import labs
import manual
import resting
from incident import TIME
from post_mortem import RATE_S, SAMPLE_S, PostMortem, fill_column, range_of, read_acks
from servers import server_version

PAGE = "docs/start/tutorial.md"
STRANDED = r"\d\+? (messages )?stranded"
HEADLINE = r"\A.*\n.*"
COUNTDOWN = rf"Waiting +rg1-n\d rejoins the meta group in about ({TIME})"
REJOIN_S = 300


class Tutorial:
    """What the page tells its reader to type and to expect. The journey takes each item once, and must leave none."""

    def __init__(self):
        text = (manual.SOURCE / PAGE).read_text(encoding="utf-8")
        blocks = re.findall(r"(?ms)^ *```(\w*)\n(.*?)^ *```$", text)
        spans = [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", re.sub(r"(?ms)^ *```.*?^ *```$", "", text))]
        self.commands = manual.read_commands(PAGE)
        self.commands += [manual.Command(PAGE, 0, span) for span in spans if re.match(r":\w|(\S*/)?farshore ", span)]
        self.excerpts = [body for kind, body in blocks if kind != "console"]  # of screens

    def take(self, start):
        """The first command that begins with these words."""
        for command in self.commands:
            if command.text.startswith(start):
                self.commands.remove(command)
                return command
        raise AssertionError(f"{PAGE} has no further command that begins with {start!r}")

    def expect_excerpt(self, screen):
        """The page's next excerpt is on this screen, wherever its lines break."""
        shown = " ".join(self.excerpts.pop(0).split()).replace(" " + manual.CUT, manual.CUT)  # the cut part may be absent
        if not manual.make_pattern(shown).search(" ".join(screen.replace("│", " ").split())):
            raise AssertionError(f"{PAGE} shows {shown!r}, but the screen is:\n{screen}")

    def list_unused(self):
        return [command.text for command in self.commands] + self.excerpts


def expect_output(command, output):
    if missing := manual.find_missing(command.shown, output):
        raise AssertionError(f"{command} did not print {missing}, but:\n{output}")


class TutorialLab(labs.Lab):
    """The lab and the console of the page's command, which has no option for a test: only the environment makes them private."""

    def __init__(self, command, folder, say):
        self.command, self.folder, self.console = command, folder, None
        super().__init__(incident.PROGRAM, incident.SERVER, say)

    def come_up(self, words):
        self.env.update(FARSHORE_NATS_SERVER=incident.SERVER, PATH=os.path.dirname(self.program) + os.pathsep + os.environ["PATH"],
                        XDG_CACHE_HOME=os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"))  # it has the DNS servers
        self.dir = os.path.join(self.env["XDG_RUNTIME_DIR"], "farshore-lab")
        self.config = os.path.join(self.dir, "farshore.yaml")
        self.console = self.open(self.command, "console")
        expect_output(self.command, self.console.wait("STREAMS", 150).string)

    def open(self, command, name):
        return incident.Screen(self.folder, name, *shlex.split(command.text, comments=True)[1:], env=self.env)

    def shell(self, command):
        """Runs a command of the page in another terminal of the same user."""
        return subprocess.run(command.text, shell=True, env=self.env, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, encoding="utf-8", check=False, timeout=300)

    def end(self):
        left = super().end()
        if self.console:
            self.console.tmux("kill-server")
        return left


class Journey(incident.Incident):
    """Every stage, in order."""

    def setUp(self):
        if server_version() < (2, 15):
            print("SKIPPED ALL: two regions of three need nats-server 2.15")
            self.skipTest("no rescue")
        self.page, self.during = Tutorial(), {}
        super().setUp()

    def start_lab_and_console(self):
        """scripts/demo builds farshore, and then starts the same lab."""
        start = self.page.take("farshore lab ")
        demo = (manual.SOURCE / shlex.split(self.page.take("scripts/demo").text, comments=True)[0]).read_text(encoding="utf-8")
        self.assertIn(f'exec "$farshore" {shlex.join(shlex.split(start.text, comments=True)[1:])}\n', demo)
        self.lab = TutorialLab(start, self.folder, self.say)
        self.addCleanup(self.lab.__exit__, None, None, None)
        self.console = self.lab.console

    def inject(self, fault):
        self.command(self.page.take(":lab fault " + fault).text.removeprefix(":"))

    def run_audit(self):
        """Repeats the page's audit while it has no result: the servers cannot list the streams while a returned one catches up."""
        command, runs = self.page.take("farshore lab audit"), []

        def has_result():
            runs.append(self.lab.shell(command))
            return "acknowledged" in runs[-1].stdout
        self.say.wait(str(command), has_result, 60)
        expect_output(command, runs[-1].stdout)
        self.assertEqual(runs[-1].returncode, 0, runs[-1].stdout)  # no message, job, key or object is missing

    @contextlib.contextmanager
    def timing(self, name):
        """Note the clock before the test causes something, and after it has seen the effect."""
        before = time.time()
        yield
        self.during[name] = before, time.time()

    def end_console(self):
        """The lab ends with it. Returns its recording."""
        pids = self.lab.pids()
        self.console.press("q")
        self.say.wait("the console and the lab have ended", lambda: not self.console.text() and not any(map(labs.is_alive, pids)), 30)
        (recording,) = glob.glob(os.path.join(self.lab.env["XDG_STATE_HOME"], "farshore", "recordings", "*.frec"))
        return recording

    def run_replay(self):
        """Without a file, it finds the recording that the console is writing, and the digit of a chapter leads there."""
        command = self.page.take("farshore replay")
        replay = self.lab.open(command, "replay")
        self.addCleanup(replay.tmux, "kill-server")
        chapter = replay.wait(r"(?s)REPLAY.*TIMELINE.* (\d) apps ")  # a crowded legend shortens the longer names
        expect_output(command, chapter.string)
        replay.press(chapter[1])
        replay.wait(HEADLINE + "rg1 is DOWN")
        replay.press("q")
        self.say.wait("the replay has ended", lambda: not replay.text(), 30)

    def run_export(self):
        """Without a file, it prints the post-mortem of that recording. Returns its section on the loss, which is final by now."""
        command = self.page.take("farshore export")
        done = self.lab.shell(command)
        self.assertEqual(done.returncode, 0, done.stdout)
        expect_output(command, done.stdout)
        return re.search(r"(?s)## Net loss\n.*?\n## ", done.stdout)[0]

    def fail_back(self):
        """The page's review fills the wait for the removed server. Returns the export's section on the loss."""
        console = self.console
        self.open_next(rf"\[n\] fail back to rg1 \(rg1-n\d rejoins in about {TIME}\)", "FAILBACK of rg1")
        self.start("failback")
        countdown = console.wait(COUNTDOWN)
        self.page.expect_excerpt(countdown.string)
        self.say.wait("the countdown falls", lambda: console.wait(COUNTDOWN)[1] < countdown[1], 30)
        self.run_replay()
        loss = self.run_export()
        with resting.lend_cores():
            self.say.wait("the countdown has ended", lambda: not re.search(COUNTDOWN, console.text()), REJOIN_S)
        self.assertEqual(console.wait_for_end("failback", REJOIN_S + 200), "DONE", console.text())
        console.wait("Outcome +" + incident.FAILED_BACK)
        return loss

    def expect_same_replay(self, recording):
        """Every frame of the console, with its incident line, is drawn again from the recording."""
        done = subprocess.run([incident.PROGRAM, "verify", "--frames", recording], capture_output=True, text=True, check=False,
                              timeout=300)
        self.say.check(done.returncode == 0, "verify --frames: " + done.stdout + done.stderr)

    def expect_true_times(self, review, stages, acks):
        """Returns the last acknowledgement before the outage and the first after it, by the ledger."""
        during = self.during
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
        review.expect_row("rg2", *dead, r"[^#]*-[^#]*")
        review.expect_row("writes", 0, stopped - 1, r".*[^_ ]")
        review.expect_row("writes", stopped, resumed, r".*_.*")
        review.expect_row("writes", stopped + RATE_S, resumed - RATE_S, r"[_?]*")
        review.expect_row("writes", max(resumed, self.during["failover"][1]) + RATE_S, self.during["failback"][0], r"[^_ ]+")
        # The curve has what was proved missing, which leaves out the writes after the last sample.
        self.assertGreaterEqual(range_of(review.row("at risk", 0, 0)[1])[1], missing / 2, review.chart)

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
        console.wait("both regions are OK")
        fill_column(time.time())  # which also gives enough samples for the loss
        with self.timing("outage"):
            self.inject("crash")
            for screen in (console, wall):
                screen.wait(rf"{TIME} of RTO {TIME} +detected {TIME} +\[failover\] +apps +return +reconcile +failback")
        fill_column(self.during["outage"][0] + SAMPLE_S)  # without writes
        with self.timing("failover"):
            self.fail_over(words_most=101)
        self.open_next("repair rg1", "return rg1: READY")
        for screen in (console, wall):
            screen.wait(rf"failover {TIME} +apps {TIME} +\[return\]")
        console.wait(HEADLINE + STRANDED)
        wall.wait(STRANDED)
        console.press("Escape")
        fill_column(self.during["outage"][1])  # in which rg1 is DOWN
        with self.timing("return"):
            self.inject("start")
            console.wait(rf"return {TIME} +\[reconcile\]", 120)
        console.wait(HEADLINE + STRANDED)
        stranded = self.audit()
        self.open_next(r"\[n\] reconcile", "RECONCILE rg1")
        console.wait(r"To copy +(up to )?[1-9][\d,]* message")
        with self.timing("reconcile"):
            self.confirm("reconcile", incident.RECOVERED)
        outcome = console.text().partition("Outcome")[2]
        self.page.expect_excerpt(console.text())
        self.run_audit()
        console.press("Escape")
        self.assertNotRegex(console.wait(rf"reconcile {TIME} +\[failback\]").string, HEADLINE + STRANDED)
        fill_column(self.during["return"][0])  # with writes
        with self.timing("failback"):
            early_loss = self.fail_back()
        console.press("Escape")
        self.expect_same_line(incident.ALL_STAGES, console, wall, self.open("late console"))
        stages = console.wait(incident.ALL_STAGES)[0]
        self.expect_nothing_missing()
        console.wait("two regions, as accepted", 60)
        acks = read_acks(os.path.join(self.lab.dir, "acked"))  # the ledger ends with the lab
        recording = self.end_console()
        self.expect_same_replay(recording)
        review = PostMortem(self, incident.PROGRAM, recording)
        review.expect_short()
        review.expect_counts(recording)
        review.expect_counts(*glob.glob(os.path.join(self.folder, "wallboard", "farshore", "recordings", "*.frec")))
        self.expect_true_loss(review, stranded, outcome)
        self.expect_true_chart(review, *self.expect_true_times(review, stages, acks), stranded["missing"])
        self.assertIn(early_loss, review.page)
        self.assertEqual(self.page.list_unused(), [], f"{PAGE} has commands or excerpts that this test leaves out")


if __name__ == "__main__":
    unittest.main()
