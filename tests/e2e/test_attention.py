"""What two consoles, the wallboard and the webhooks report while an incident goes as intended, and when it does not.

The lab has the default hold. Each screen is sampled with its colours, and its bells are counted in the terminal's raw output.
"""

import contextlib
import glob
import json
import os
import pathlib
import re
import signal
import sys
import time

import incident
import labs
import parts
from post_mortem import PostMortem

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("bench", "doubles"))
from measuring import allow_all_probes
from webhooks import Receiver

OWN_STREAMS = 5  # of a lab that keeps names
RED, AMBER = r"\[[\d;]*[34]8;5;203m", r"\[[\d;]*[34]8;5;214m"
CALM = r"\A.*\n *all 3 regions are OK for (?!00:0)[\d:]+ *\n"
# What an amber headline may say from the failover's end to the failback's.
EXPECTED = (r"(rg1 (is )?(DOWN|DEGRADED)( for)? [\d:]+|watching rg\d)(, .*)?|OK in \w+|rg1 is back|checking that .*|confidence \w+"
            r"|failed over( to rg2)?(, unprotected)?|failing back to rg1|.* stranded.*|(all )?3 regions (are )?OK( for [\d:]+)?")
# The first sign of life withdraws DOWN. Servers with many streams need a moment longer until they reply.
STARTING = r"rg1 (\(primary\) )?is SUSPECT( for 00:0\d,|; it was DOWN)"


def without_colours(text):
    return re.sub(r"\x1b\[[\d;]*m", "", text)


class Watched(incident.Screen):
    """A screen that is sampled from its headline on. The wallboard has the headline below its first answer."""

    def __init__(self, folder, name, *words):
        super().__init__(folder, name, *words, size=(160, 40))
        self.raw = pathlib.Path(folder, name + ".raw")
        self.tmux("pipe-pane", f"cat > {self.raw}")
        self.sampler = labs.Sampler(lambda: self.tmux("capture-pane", "-p", "-e", "-S", "1"), 0.5)

    def frames(self, since):
        return [(at, frame) for at, _, frame in self.sampler.rows if at >= since and frame]

    def headlines(self, colour, since):
        rows = slice(9 if self.name == "wallboard" else 1)
        tops = ("\n".join(frame.splitlines()[rows]) for _, frame in self.frames(since))
        return [without_colours(top).strip() for top in tops if re.search(colour, top)]

    def bells(self):
        return re.sub(rb"\x1b\][^\x07\x1b]*\x07", b"", self.raw.read_bytes()).count(7)

    def progress(self, since):
        """(time, finished streams, all streams) of each frame that shows a run's progress."""
        found = ((at, re.search(r"STREAMS .* (\d+)/(\d+) done", without_colours(frame))) for at, frame in self.frames(since))
        return [(at, int(match[1]), int(match[2])) for at, match in found if match]


class Attention(incident.Incident):
    def setUp(self):
        """Each test starts a lab of its own size."""

    def watch(self, streams):
        self.streams = streams
        super().setUp()

    def start_lab_and_console(self):
        self.receiver = self.enterContext(Receiver())
        self.lab = self.enterContext(labs.Lab(incident.PROGRAM, incident.SERVER, self.say, "--keep-names", "--rate", "20",
                                              "--streams", str(self.streams - OWN_STREAMS), has_dns=True))
        hooks = [{"name": kind, "type": kind, "url": f"{self.receiver.url}/{kind}/x", "min_severity": "info"} for kind in ("json", "slack")]
        config = pathlib.Path(self.lab.config)
        config.write_text(config.read_text().replace("hold: 10s, ", "") + f"notifications: {json.dumps({'webhooks': hooks})}\n")
        allow_all_probes(self.lab.config)
        self.lab.spawn("observe")
        self.console, self.colleague = self.open("console"), self.open("colleague")

    def open(self, name, *words):
        screen = Watched(self.folder, name, "--config", self.lab.config, *words[:1])
        self.addCleanup(screen.tmux, "kill-server")
        self.addCleanup(screen.sampler.end)
        return screen

    def slack(self):
        return [body["text"] for body in self.receiver.accepted("/slack")]

    def begin(self, verb):
        """Confirms the open form, and hides the run's, so that the headline is visible."""
        self.console.submit(self.console.read_phrase(rf"{verb} lab rg\d "))
        self.console.press("Tab", "Enter")
        self.console.wait(rf"(?i:{verb}).* (RUNNING|DONE)", 60)
        self.console.press("Escape")

    def await_end(self, verb):
        def ends():
            return [text for text in self.slack() if re.search(rf"The {verb} .*(DONE|STOPPED|REFUSED|LOST)", text)]
        self.say.wait(f"the end of the {verb}", ends, 600)
        self.assertIn("DONE", ends()[0], self.receiver.accepted("/json")[-3:])

    def lose_primary(self):
        self.console.wait(CALM, 180)
        self.lab.fault("kill", "rg1")
        self.console.wait(r"NEXT +\[n\] fail over", 120)
        self.console.press("n")
        self.console.wait("ARM this console")
        self.console.submit("INC-1")
        self.console.press("Enter")
        self.begin("failover")
        self.await_end("failover")

    def begin_failback(self):
        self.lab.fault("start", "rg1")
        if self.console.wait(r"NEXT +\[n\] (reconcile|fail back)", 240)[1] == "reconcile":
            self.open_next(r"\[n\] reconcile", "RECONCILE rg1")
            self.begin("reconcile")
            self.await_end("reconcile")
        self.open_next(r"\[n\] fail back", "FAILBACK of rg1")
        self.begin("failback")

    def write(self):
        """Beside the lab's own workload, every fifth stream gets a message."""
        with contextlib.closing(self.client()) as client:
            for number in range(1, self.streams - OWN_STREAMS, 5):
                client.socket.sendall(b"PUB x%04d.a 1\r\nx\r\n" % number)

    def expect_same_progress(self, since):
        own = self.console.progress(since)
        self.assertTrue(own and self.colleague.progress(since))
        for at, done, total in self.colleague.progress(since):
            self.assertEqual(total, self.streams)
            self.assertLessEqual(done, next((later for then, later, _ in own if then > at + 2), self.streams))

    def expect_calm(self, since, failed_back):
        for screen in (self.console, self.colleague, self.wall):
            with self.subTest(screen.name):
                self.assertEqual([line for line in screen.headlines(RED, since) if not re.search(STARTING, line)][:5], [])
        for screen in (self.console, self.colleague):
            with self.subTest(screen.name):
                texts = {part for line in screen.headlines(AMBER, since) for part in re.split("  +", line)}
                self.assertIn("failing back to rg1", texts)
                self.assertEqual([part for part in texts if not re.fullmatch(EXPECTED, part) and not re.match(STARTING, part)], [])
                self.assertEqual(screen.headlines(AMBER, failed_back + 30)[:5], [])

    def expect_outage_in_log(self):
        self.colleague.press("L", "/")
        self.colleague.type("DOWN")
        self.colleague.wait("region rg1 SUSPECT -> DOWN")

    def test_only_the_runs_and_the_return_are_reported(self):
        self.watch(200)
        self.addCleanup(labs.Sampler(self.write, 2).end)
        began = time.time()
        self.lose_primary()
        failed_over, posted = time.time(), len(self.slack())
        time.sleep(3)
        with self.subTest("progress"):
            self.expect_same_progress(began)
        bells = [screen.bells() for screen in (self.console, self.colleague)]
        self.begin_failback()
        self.await_end("failback")
        failed_back = time.time()
        time.sleep(60)
        self.expect_calm(failed_over, failed_back)
        news = [text for text in self.slack()[posted:] if not re.search(r"The (reconcile|failback) .*(has started|is DONE)", text)]
        starting = int(bool(news and re.search(STARTING, news[0])))
        verdicts = [re.findall(r"Region (\w+) \S+ is (\w+)", text) for text in news[starting:]]
        self.assertEqual(verdicts, [[("rg1", "DEGRADED")], [("rg1", "OK")]], news)
        runs = sum("is DONE" in text for text in self.slack()[posted:])
        for of_return in (self.console.bells() - bells[0] - runs, self.colleague.bells() - bells[1]):
            self.assertIn(of_return, range(2, 4 + starting))  # its verdicts, and the check of its old streams if that begins later
        self.expect_outage_in_log()
        (recording,) = glob.glob(os.path.join(self.folder, "colleague", "farshore", "recordings", "*.frec"))
        self.assertNotIn("Other incidents", PostMortem(self, incident.PROGRAM, recording).text)

    def test_a_quick_restart_reaches_only_the_json_webhook(self):
        self.watch(OWN_STREAMS)
        self.console.wait(CALM, 60)
        began, posted, bells = time.time(), len(self.slack()), self.console.bells()
        self.lab.fault("term", "rg1/rg1-n2")
        time.sleep(3)
        self.lab.fault("start", "rg1/rg1-n2")
        time.sleep(30)
        states = [body["state"] for body in self.receiver.accepted("/json") if body["event"] == "verdict"]
        self.assertEqual((states[0], states[-1]), ("DEGRADED", "OK"))
        self.assertEqual((self.slack()[posted:], self.console.bells(), self.console.headlines(RED, began)), ([], bells, []))
        self.assertNotIn("DEGRADED", str(self.console.headlines(AMBER, began)))  # but a mirror may be ASLEEP

    def test_a_standby_that_dies_during_the_failback_is_red_before_the_hold_ends(self):
        self.watch(OWN_STREAMS)
        self.lose_primary()
        self.begin_failback()
        self.colleague.wait("failing back to rg1")
        pid = int(self.console.tmux("display", "-p", "#{pane_pid}"))
        self.addCleanup(os.kill, pid, signal.SIGKILL)  # a run outlives its terminal
        killed = time.time()
        self.lab.fault("kill", "rg2")
        for screen in (self.console, self.colleague, self.wall):
            self.say.wait(f"a red {screen.name}", lambda screen=screen: screen.headlines(RED, killed), 20)
            self.assertNotIn("rg2 is DOWN", screen.headlines(RED, killed)[0])


if __name__ == "__main__":
    parts.unittest_main(Attention)
