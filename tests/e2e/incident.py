"""A lab with its stream names kept, and a console and a wallboard in 80x24 tmux windows. FARSHORE_TEST_SCREENS=1 prints them."""

import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
import unittest

import evidence
import labs
from servers import Client, server_path

PROGRAM = os.environ["FARSHORE"]
SERVER = server_path()
KEY_S = 0.04  # between two keys of a person
TIME = r"\d+:\d\d"
RECOVERED = r"\d streams reconciled, [1-9][\d,]* messages? recovered, ([\d,]+ already present, )?([\d,]+ not needed, )?0 lost"
FAILED_BACK = r"\d streams failed back"
ALL_STAGES = rf"failover {TIME} +apps {TIME} +return {TIME} +reconcile {TIME} +failback {TIME}"


class Screen:
    """farshore in a tmux server of its own."""

    def __init__(self, folder, name, *words, size=(80, 24), env=None):
        self.name, self.socket = name, os.path.join(folder, name + ".tmux")
        self.env = {**(env or {**os.environ, "XDG_STATE_HOME": os.path.join(folder, name)}), "LC_ALL": "C.UTF-8"}
        self.tmux("-u", "-f", os.devnull, "new-session", "-d", "-x", str(size[0]), "-y", str(size[1]), "-c", folder,
                  "exec " + shlex.join([PROGRAM, *words]), ";", "set", "-g", "status", "off")

    def tmux(self, *words):
        return subprocess.run(["tmux", "-S", self.socket, *words], env=self.env, capture_output=True, encoding="utf-8",
                              timeout=60, check=False).stdout

    def text(self):
        return self.tmux("capture-pane", "-p")

    def wait(self, pattern, limit_s=30):
        end = time.monotonic() + labs.patience(limit_s)
        while not (match := re.search(pattern, screen := self.text())):
            if time.monotonic() > end:
                raise AssertionError(f"the {self.name} never showed {pattern!r}:\n{screen}")
            time.sleep(0.2)
        if os.environ.get("FARSHORE_TEST_SCREENS"):
            print(f"==== {time.strftime('%X')} {self.name}: {pattern}\n{screen}", flush=True)
        return match

    def press(self, *keys):
        for key in keys:
            time.sleep(0.3)
            self.tmux("send-keys", key)

    def type(self, text, key_s=0.1):
        for character in text:
            self.tmux("send-keys", "-l", "--", character)
            time.sleep(key_s)

    def read_phrase(self, start):
        """Of the open form, once nothing else blocks it. start is a pattern."""
        return self.wait(rf"Type +({start}[^│|\n]*?) *[│|\n](?s:.*)type the phrase first", 60).group(1)

    def wait_for_end(self, verb, limit_s):
        return self.wait(rf"(?i:{verb}).*\b(DONE|STOPPED|REFUSED)\b", limit_s).group(1)

    def submit(self, text):
        """On a busy machine keys can arrive together, and are then refused as a paste: the text is typed again, more slowly."""
        for attempt in range(5):
            self.press("C-u")
            self.type(text, KEY_S * 2**attempt)
            time.sleep(0.3)
            if re.search("TAB, then ENTER|ENTER confirms", self.text()):
                return
        raise AssertionError(f"{text!r} was never accepted:\n{self.text()}")


class Incident(unittest.TestCase):
    """One lab, a console and a wallboard."""

    lab_options = ("--keep-names",)

    def setUp(self):
        if shutil.which("tmux") is None:
            print("SKIPPED ALL: no tmux")
            self.skipTest("no tmux")
        self.say = labs.Say("journey")
        self.folder = evidence.make_folder("farshore-journey-")
        self.addCleanup(evidence.remove_folder, self.folder)
        self.start_lab_and_console()
        self.wall = self.open("wallboard", "wall", "--ascii", "--no-color")

    def start_lab_and_console(self):
        self.lab = labs.Lab(PROGRAM, SERVER, self.say, *self.lab_options, "--rate", "20", has_observer=True, has_dns=True)
        self.addCleanup(self.lab.__exit__, None, None, None)
        self.prepare_streams()
        self.console = self.open("console")

    def prepare_streams(self):
        """Change the lab's streams before any screen sees them."""

    def client(self):
        with open(os.path.join(self.lab.dir, "password.app"), encoding="utf-8") as file:
            client = Client(self.lab.nodes["rg2-n1"]["client_port"], "app", file.read().strip())
        self.addCleanup(client.close)
        return client

    def kill_with_a_tail(self):
        """The last second's messages reach the tail mirrors, but not the standby."""
        self.console.wait("all 3 regions are OK for 00:(0[6-9]|[1-5])")  # enough samples for the loss
        workload = self.lab.status()["workload"]["pid"]
        self.lab.fault("cut", "rg1-rg2")
        time.sleep(1)
        os.kill(workload, signal.SIGSTOP)
        try:
            time.sleep(1)
            self.lab.fault("kill", "rg1")
        finally:
            os.kill(workload, signal.SIGCONT)
        self.lab.fault("heal", "rg1-rg2")

    def open(self, name, *words):
        screen = Screen(self.folder, name, "--config", self.lab.config, *words)
        self.addCleanup(screen.tmux, "kill-server")
        return screen

    def command(self, line):
        self.console.press(":")
        self.console.tmux("send-keys", "-l", line)
        self.console.press("Enter")

    def open_next(self, advice, title):
        """Just after a return, NEXT can change between the look and the key."""
        console = self.console
        for _ in range(5):
            console.wait("NEXT .*" + advice, 60)
            console.press("n")
            screen = console.wait(r"no form for this step|Cancel \]|── RETURN").string
            self.assertFalse("waiting for the servers" in screen and "STOP" in screen, screen)
            if title in console.wait(r"(?s)\A(?!.*─ PLAN: ).*").string:  # that title stays until the servers have responded
                return
            console.press("Escape")
        self.fail(f"n never opened {title}:\n{console.text()}")

    def start(self, verb):
        """Confirm the open form with its phrase, which accepts no risk in a prepared deployment."""
        console = self.console
        phrase = console.read_phrase(rf"{verb} lab rg\d ")
        self.assertNotRegex(phrase, " (waive|accept) ", console.text())
        console.submit(phrase)
        console.press("Tab", "Enter")

    def confirm(self, verb, outcome, limit_s=60):
        """The same, and watch the run to its end. outcome is a pattern, in which a blank may be a line break."""
        console = self.console
        self.start(verb)
        self.assertEqual(console.wait_for_end(verb, limit_s), "DONE", console.text())
        console.wait("Outcome +" + outcome.replace(" ", "[ │\n]+"))

    def expect_same_line(self, pattern, *screens):
        """Each screen takes the observer's times when it next reads the heartbeat, every 10 s."""
        self.say.wait("the same stages on every screen", lambda: len({screen.wait(pattern).group(0) for screen in screens}) == 1, 30)

    def fail_over(self, words_most=None):
        """words_most bounds the form's length."""
        console = self.console
        console.wait(r"NEXT +\[n\] fail over")
        console.press("n")
        console.wait("ARM this console")
        console.submit("INC-1")
        console.press("Enter")
        if words_most:
            box = console.wait("(?s)┌─ FAILOVER.*type the phrase first.*?┘", 60).group()
            self.assertLessEqual(sum(bool(re.search(r"\w", word)) for word in box.split()), words_most, box)
            self.assertNotIn("PgDn", box)
        self.confirm("failover", r"\d streams failed over")

    def audit(self):
        """The servers cannot list the streams while a returned server still catches up."""
        for _ in range(5):
            with contextlib.suppress(labs.Failure):
                return self.lab.audit()
        return self.lab.audit()

    def expect_nothing_missing(self):
        audit = self.audit()
        self.assertGreater(audit["acked"], 0)
        self.assertEqual((audit["missing"], audit["work_queue"]["lost"], audit["kv"]["lost"], audit["object_store"]["lost"]),
                         (0, 0, 0, 0), audit)
