"""The wallboard on a pseudo terminal, with every target unreachable."""

import os
import shutil
import signal
import subprocess
import time
import unittest

from nowhere import COLOUR, LEAVE_SCREEN, Nowhere, PROGRAM, SHOW_CURSOR
from terminal import Terminal, environment_for


class Wall(Nowhere):
    """Each test has a board of its own."""

    @classmethod
    def write(cls, name, logins="", head="on_call: ana\n"):
        return super().write(name, logins, head)

    def open(self, *arguments, config=None, **options):
        """Start a board; it is closed when the test ends."""
        terminal = Terminal([PROGRAM, "--config", config or self.config, "wall", *arguments], **options)
        self.addCleanup(terminal.close)
        return terminal

    def open_shown(self, *arguments, **options):
        """The same, once its first frame is there."""
        terminal = self.open(*arguments, **options)
        self.assertTrue(terminal.read_until(b"WALLBOARD"), terminal.output[-400:])
        return terminal

    def test_paints_at_once_and_stays_up(self):
        """What nobody answers to is said as such, and the board stays."""
        terminal = self.open_shown("--ascii")
        self.assertTrue(terminal.read_until(b"no server has answered yet"), terminal.output[-400:])
        terminal.read_for(4.0)
        self.assertTrue(terminal.is_alive())
        self.assertIn(b"ana", terminal.output)
        self.assertNotIn(b"DNS", terminal.output)  # nothing watches it
        self.assertIn(b"NO DATA", terminal.output)  # the window's title

    def test_keys_but_three_do_nothing(self):
        """Neither commands nor danger keys, Ctrl-Z or pastes; q leaves and the terminal is as before."""
        terminal = self.open_shown()
        terminal.read_for(1.5)
        terminal.forget()
        terminal.type(b":fence\rPFXWDUA/z\x1a\x0c\x1b[200~q\x1b[201~\x1b[A\r")
        terminal.read_for(2.5)
        self.assertTrue(terminal.is_alive())
        self.assertNotIn(LEAVE_SCREEN, terminal.output)
        self.assertLess(len(terminal.output), 2048)  # nothing but clocks
        terminal.type(b"?")
        self.assertTrue(terminal.read_until(b"wallboard is read-only"))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertTrue(terminal.is_restored())
        self.assertIn(LEAVE_SCREEN, terminal.output)
        self.assertIn(SHOW_CURSOR, terminal.output)

    def test_t_takes_the_next_theme(self):
        """In the order of their names, of which only `mono` has no colours; after the last comes the first."""
        terminal = self.open_shown()
        terminal.read_for(0.5)
        self.assertIsNotNone(COLOUR.search(terminal.output))
        for has_colour in (True, True, False, True):
            terminal.forget()
            terminal.type(b"t")
            self.assertTrue(terminal.read_until(b"WALLBOARD"), "no fresh frame")
            terminal.read_for(0.5)
            self.assertEqual(COLOUR.search(terminal.output) is not None, has_colour)

    def test_ends_by_signals_and_control_c(self):
        """However it ends, the terminal is given back."""
        for key, number in ((b"\x03", None), (None, signal.SIGTERM), (None, signal.SIGHUP),
                            (None, signal.SIGSEGV)):
            with self.subTest(key=key, number=number):
                terminal = self.open_shown(env=environment_for(number))
                if key is not None:
                    terminal.type(key)
                else:
                    terminal.process.send_signal(number)
                self.assertIsNotNone(terminal.wait(), "does not end")
                self.assertTrue(terminal.is_restored())
                self.assertIn(SHOW_CURSOR, terminal.output)

    def test_any_size_and_terminal(self):
        """A storm of sizes, and the Linux console without UTF-8."""
        terminal = self.open_shown(env={"TERM": "linux", "LANG": "C", "LC_ALL": "C"})
        for cols, rows in [(300, 100), (160, 45), (80, 24), (40, 12), (10, 3), (1, 1), (200, 1), (1, 40)] * 3:
            terminal.resize(cols, rows)
            terminal.read_for(0.02)
            self.assertTrue(terminal.is_alive(), (cols, rows))
        terminal.forget()
        terminal.resize(120, 36)
        self.assertTrue(terminal.read_until(b"WALLBOARD"))
        self.assertTrue(all(byte < 127 for byte in terminal.output))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_only_the_clock_changes_in_small_frames(self):
        """While nobody answers it writes about a frame a second, and little of it."""
        terminal = self.open_shown(cols=200, rows=50)
        terminal.read_for(4.0)
        terminal.forget()
        terminal.read_for(5.0)
        self.assertLess(len(terminal.output), 5 * 400)

    def test_a_view_that_is_the_operator_is_refused(self):
        """It ends with 78 and says where, before it touches the terminal."""
        config = self.write("operator.yaml", ", view: {user: op, password: hunter2}, "
                                             "operator: {sys: {user: op, password: hunter2}}")
        terminal = self.open(config=config)
        self.assertEqual(terminal.wait(), 78)
        self.assertIn(b"operator.yaml:4:", terminal.output)
        self.assertIn(b"The wallboard needs a view-only user", terminal.output)
        self.assertNotIn(b"\x1b[?1049h", terminal.output)
        self.assertNotIn(b"hunter2", terminal.output)

    def test_no_other_credential_is_fetched(self):
        """Commands that would print the logins of observe and operator never run; that of view does."""
        made = {name: os.path.join(self.folder.name, f"ran-{name}") for name in ("view", "observe", "sys")}

        def login(name):
            return f'{{user: {name}, password_command: "touch {made[name]}; echo x"}}'
        config = self.write("commands.yaml", f", view: {login('view')}, observe: {login('observe')}, "
                                             f"operator: {{sys: {login('sys')}}}")
        terminal = self.open_shown(config=config)
        end = time.monotonic() + 60
        while time.monotonic() < end and not os.path.exists(made["view"]):
            terminal.read_some(0.05)
        self.assertTrue(os.path.exists(made["view"]))
        terminal.read_for(2.0)
        self.assertFalse(os.path.exists(made["observe"]))
        self.assertFalse(os.path.exists(made["sys"]))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_inside_tmux(self):
        """In a real terminal program the board holds what was drawn."""
        if shutil.which("tmux") is None:
            self.skipTest("tmux is not installed")
        tmux = ["tmux", "-L", f"farshore-wall-{os.getpid()}", "-f", "/dev/null"]
        env = dict(os.environ, LANG="C.UTF-8")
        subprocess.run(tmux + ["new-session", "-d", "-x", "120", "-y", "36", PROGRAM, "--config",
                               self.config, "wall", "--ascii"], check=True, env=env)
        try:
            end = time.monotonic() + 60
            screen = ""
            while "no server has answered" not in screen and time.monotonic() < end:
                time.sleep(0.1)
                screen = subprocess.run(tmux + ["capture-pane", "-p"], check=True,
                                        capture_output=True, text=True).stdout
            self.assertIn("WALLBOARD", screen.splitlines()[0])
            self.assertIn("#####", screen)
        finally:
            subprocess.run(tmux + ["kill-server"], check=False)


if __name__ == "__main__":
    unittest.main()
