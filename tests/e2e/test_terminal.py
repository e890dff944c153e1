"""What the console asks of a terminal, and what it does with the answers: background, palette, mouse and bell."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

from nowhere import LEAVE_SCREEN, Nowhere, PROGRAM
from terminal import Terminal, environment_for

ASK_BACKGROUND = b"\x1b]11;?\x1b\\"
DARK_TITLE, LIGHT_TITLE = b"38;5;117m", b"38;5;25m"
MOUSE_ON, MOUSE_OFF = b"\x1b[?1000h", b"\x1b[?1000l"
THEMES = ("default", "dark", "light", "high-contrast", "colour-blind", "mono")


class Abilities(Nowhere):
    def open(self, *arguments, config=None, **options):
        terminal = Terminal([PROGRAM, "--config", config or self.config, *arguments], **options)
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"help"), terminal.output[-400:])  # in the last row
        return terminal

    def test_the_first_frame_is_dark_and_a_late_light_report_repaints_it(self):
        terminal = self.open()
        self.assertIn(ASK_BACKGROUND, terminal.output)
        self.assertIn(DARK_TITLE, terminal.output)
        terminal.type(b"\x1b]11;rgb:ff")
        terminal.read_for(0.5)
        self.assertNotIn(LIGHT_TITLE, terminal.output)
        terminal.type(b"ff/eeee/dddd\x1b\\")
        self.assertTrue(terminal.read_until(LIGHT_TITLE, 20))

    def test_colorfgbg_counts_until_the_terminal_reports(self):
        terminal = self.open(env={"COLORFGBG": "0;15"})
        self.assertIn(LIGHT_TITLE, terminal.output)
        self.assertNotIn(DARK_TITLE, terminal.output)
        terminal.type(b"\x1b]11;rgb:0000/0000/0000\x07")
        self.assertTrue(terminal.read_until(DARK_TITLE, 20))

    def test_the_theme_dark_stays_dark(self):
        terminal = self.open("--theme", "dark", env={"COLORFGBG": "0;15"})
        terminal.type(b"\x1b]11;rgb:ffff/ffff/ffff\x07?")
        self.assertTrue(terminal.read_until(b"HELP"))
        self.assertNotIn(LIGHT_TITLE, terminal.output)

    def test_a_terminal_of_eight_colours_gets_no_others(self):
        terminal = self.open(env={"TERM": "xterm"})
        self.assertRegex(terminal.output, rb"\x1b\[36m")
        self.assertNotRegex(terminal.output, rb"\x1b\[(38;|9[0-7]m|3[0-9][0-9]+m)")

    def test_the_mouse_is_off_unless_asked_for(self):
        self.assertNotIn(MOUSE_ON, self.open().output)
        self.assertIn(MOUSE_ON, self.open(config=self.write("mouse.yaml", head="mouse: true\n")).output)

    def test_the_mouse_is_released_on_every_exit(self):
        for number in (None, signal.SIGTERM, signal.SIGHUP, signal.SIGSEGV):
            with self.subTest(signal=number):
                terminal = self.open("--mouse", env=environment_for(number))
                self.assertIn(MOUSE_ON, terminal.output)
                if number is None:
                    terminal.type(b"q")
                else:
                    terminal.process.send_signal(number)
                self.assertIsNotNone(terminal.wait())
                self.assertIn(LEAVE_SCREEN, terminal.output.partition(MOUSE_OFF)[2])

    def test_the_bell_rings_for_a_bad_verdict_unless_it_is_turned_off(self):
        failing = f'controls: [{{name: own, tcp: "{self.urls[0].removeprefix("nats://")}"}}]\n'  # makes both regions BLIND
        loud, silent = self.write("loud.yaml", head=failing), self.write("silent.yaml", head=failing + "no_bell: true\n")
        quiet = [self.open("--no-bell", config=loud), self.open(config=silent)]
        self.assertTrue(self.open(config=loud).read_until(b"\x07"))
        for terminal in quiet:
            self.assertTrue(terminal.read_until(b"BLIND"))
            terminal.read_for(0.5)
            self.assertNotIn(b"\x07", terminal.output)


class Files(unittest.TestCase):
    def test_a_bare_binary_has_every_theme_and_keymap(self):
        with tempfile.TemporaryDirectory() as place:
            program = shutil.copy(PROGRAM, place)
            environment = {**os.environ, "XDG_CONFIG_HOME": place}
            for name in THEMES:
                self.assertRegex(subprocess.check_output([program, "theme", "check", name], env=environment, text=True),
                                 r"All \d+ roles meet WCAG AA\.\n$")
            for name in ("default", "vim", "emacs"):
                self.assertIn(": OK", subprocess.check_output([program, "keymap", "check", name], env=environment, text=True))

    def test_low_contrast_is_named_with_its_background(self):
        with tempfile.NamedTemporaryFile("w", suffix=".theme") as file:
            file.write("color key #000087 default\n")
            file.flush()
            report = subprocess.check_output([PROGRAM, "theme", "check", file.name], text=True)
        self.assertRegex(report, re.compile(r"^key +4\.5 +1\.\d LOW +15\.\d$", re.M))
        self.assertIn("WARNING: 1 of", report)


if __name__ == "__main__":
    unittest.main()
