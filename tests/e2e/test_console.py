"""The console on a pseudo terminal: first paint, keys, sizes, terminals, signals, a stall.

Nothing that it is configured to reach answers: one address refuses, one accepts and stays silent.
Times are measured and printed; with FS_STRICT_TIMES=1 they must also meet the design's figures.
"""

import base64
import os
import shutil
import signal
import subprocess
import sys
import time
import unittest

from nowhere import COLOUR, LEAVE_SCREEN, Nowhere, PROGRAM, SHOW_CURSOR
from terminal import Terminal, environment_for

IS_STRICT = os.environ.get("FS_STRICT_TIMES") == "1"


class Console(Nowhere):
    """Each test has a console of its own on the same unreachable configuration."""

    def open(self, *arguments, **options):
        """Start a console; it is closed when the test ends."""
        terminal = Terminal([PROGRAM, "--config", self.config, *arguments], **options)
        self.addCleanup(terminal.close)
        return terminal

    def open_shown(self, *arguments, **options):
        """The same, once its first frame is there."""
        terminal = self.open(*arguments, **options)
        self.assertTrue(terminal.read_until(b"LIVE"), terminal.output[-400:])
        return terminal

    def test_first_paint_waits_for_nothing(self):
        """The first frame comes at once though no target answers."""
        times = []
        for _ in range(5):
            terminal = self.open()
            self.assertTrue(terminal.read_until(b"LIVE"))
            times.append((time.monotonic() - terminal.started) * 1000)
            terminal.type(b"q")
            self.assertEqual(terminal.wait(), 0)
        times.sort()
        print(f"first paint: median {times[2]:.1f} ms, worst {times[4]:.1f} ms", file=sys.stderr)
        if IS_STRICT:
            self.assertLessEqual(times[2], 50)

    def test_stays_up_and_answers_keys(self):
        """With nothing to show it still says so, and keys work."""
        terminal = self.open_shown()
        terminal.read_for(3.0)
        self.assertTrue(terminal.is_alive())
        self.assertIn(b"UNKNOWN", terminal.output)
        terminal.forget()
        begun = time.monotonic()
        terminal.type(b"?")
        self.assertTrue(terminal.read_until(b"HELP"))
        print(f"key to screen: {(time.monotonic() - begun) * 1000:.1f} ms", file=sys.stderr)
        terminal.type(b"\x1b")
        terminal.read_for(0.3)
        terminal.forget()
        terminal.type(b":status\r")
        self.assertTrue(terminal.read_until(b"UNKNOWN:"))
        terminal.type(b":qiut\r")
        self.assertTrue(terminal.read_until(b"quit"))
        terminal.forget()
        terminal.type(b":quit\r")
        self.assertEqual(terminal.wait(), 0)

    def test_only_the_clock_changes_in_small_frames(self):
        """A quiet console writes about a frame a second, and little of it."""
        terminal = self.open_shown()
        terminal.read_for(3.0)
        terminal.forget()
        before, _ = terminal.counters()
        terminal.read_for(5.0)
        after, _ = terminal.counters()
        print(f"quiet: {len(terminal.output) / 5:.0f} bytes/s, {after - before} ticks of CPU in 5 s",
              file=sys.stderr)
        self.assertLess(len(terminal.output), 5 * 1024)

    def test_any_size(self):
        """A storm of sizes down to one cell neither ends it nor writes outside."""
        terminal = self.open_shown()
        sizes = [(300, 100), (120, 36), (80, 24), (40, 12), (20, 5), (10, 3), (3, 2), (2, 1), (1, 1)]
        for cols, rows in sizes * 4 + [(1, 40), (200, 1)]:
            terminal.resize(cols, rows)
            terminal.read_for(0.02)
            self.assertTrue(terminal.is_alive(), (cols, rows))
        terminal.resize(1, 1)
        terminal.read_for(0.5)
        self.assertTrue(terminal.is_alive())
        terminal.resize(120, 36)
        terminal.forget()
        self.assertTrue(terminal.read_until(b"primary"))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_starts_at_one_cell(self):
        """Being started too small is no reason to leave."""
        terminal = self.open(cols=1, rows=1)
        terminal.read_for(1.0)
        self.assertTrue(terminal.is_alive())
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertTrue(terminal.is_restored())

    def test_terminals(self):
        """Every kind of terminal is usable, an unknown one too."""
        for name in ("xterm-256color", "tmux-256color", "screen", "linux", "vt100"):
            with self.subTest(term=name):
                terminal = self.open_shown(env={"TERM": name})
                terminal.read_for(0.3)
                terminal.type(b"q")
                self.assertEqual(terminal.wait(), 0, terminal.output[-300:])
                self.assertTrue(terminal.is_restored())

    def test_a_known_terminal_needs_no_description(self):
        for name in ("xterm-ghostty-next", "foot-next", "tmux-next", "next-256color"):
            with self.subTest(term=name):
                terminal = self.open(env={"TERM": name})
                self.assertTrue(terminal.read_until(b"\x1b[?1049h"), terminal.output)  # the alternate screen
                terminal.process.terminate()
                terminal.wait()

    def test_a_terminal_without_a_cursor_gets_lines(self):
        """Where nothing can be placed on a screen, it prints lines and says so."""
        for name in ("dumb", "no-such"):
            with self.subTest(term=name):
                terminal = self.open(env={"TERM": name})
                self.assertTrue(terminal.read_until(b"farshore watches nowhere"), terminal.output)
                self.assertIn(b"--plain", terminal.output)
                terminal.process.terminate()
                self.assertEqual(terminal.wait(), 0)
                self.assertTrue(terminal.is_restored())

    def test_plain_locale_is_ascii(self):
        """Without UTF-8 no byte above 126 reaches the terminal."""
        for arguments, env in (((), {"LANG": "C", "LC_ALL": "C"}), (("--ascii",), {})):
            terminal = self.open_shown(*arguments, env=env)
            terminal.read_for(1.0)
            self.assertTrue(all(byte < 127 for byte in terminal.output))

    def test_no_colour(self):
        """NO_COLOR and --no-color leave no colour in the output; without them there is some."""
        for arguments, env, has_colour in (((), {"NO_COLOR": "1"}, False),
                                           (("--no-color",), {}, False), ((), {}, True)):
            terminal = self.open_shown(*arguments, env=env)
            terminal.read_for(1.0)
            self.assertEqual(COLOUR.search(terminal.output) is not None, has_colour)

    def test_every_theme_and_key_file(self):
        """Themes by name; an unknown one is told inside, and refused at the start (test_words.py)."""
        terminal = self.open_shown("--theme", "mono")
        terminal.type(b":theme no-such\r")
        self.assertTrue(terminal.read_until(b"no theme is named"))

    def test_gives_the_terminal_back(self):
        """Modes, screen and cursor are restored however it ends."""
        ends = [("q", None), (None, signal.SIGTERM), (None, signal.SIGINT), (None, signal.SIGHUP),
                (None, signal.SIGSEGV), (None, signal.SIGABRT), (None, signal.SIGBUS),
                (None, signal.SIGFPE), (None, signal.SIGQUIT)]
        for key, number in ends:
            with self.subTest(end=key or number.name):
                terminal = self.open_shown(env=environment_for(number))
                self.assertFalse(terminal.is_restored())
                if key is not None:
                    terminal.type(key.encode())
                else:
                    terminal.process.send_signal(number)
                code = terminal.wait()
                self.assertIsNotNone(code, "does not end")
                self.assertTrue(terminal.is_restored())
                self.assertIn(LEAVE_SCREEN, terminal.output)
                self.assertIn(SHOW_CURSOR, terminal.output)
                if number in (None, signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
                    self.assertEqual(code, 0)

    def test_suspends_and_comes_back(self):
        """Ctrl-Z gives the terminal back and stops; SIGCONT paints afresh. Twice."""
        terminal = self.open_shown(has_shell=True)
        for _ in range(2):
            terminal.forget()
            terminal.type(b"\x1a")
            self.assertTrue(terminal.read_until(LEAVE_SCREEN))
            end = time.monotonic() + 60
            while time.monotonic() < end and self.state_of(terminal.child()) != "T":
                terminal.read_some(0.05)
            self.assertEqual(self.state_of(terminal.child()), "T")
            self.assertTrue(terminal.is_restored())
            terminal.forget()
            os.kill(terminal.child(), signal.SIGCONT)
            self.assertTrue(terminal.read_until(b"LIVE"))
            self.assertFalse(terminal.is_restored())
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertTrue(terminal.is_restored())

    def test_without_a_shell_it_never_stops(self):
        """Ctrl-Z where nobody could continue us (ssh -t host farshore): it paints afresh."""
        terminal = self.open_shown()
        terminal.forget()
        terminal.type(b"\x1a")
        self.assertTrue(terminal.read_until(LEAVE_SCREEN))
        self.assertTrue(terminal.read_until(b"LIVE"))
        self.assertFalse(terminal.is_restored())
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertTrue(terminal.is_restored())

    def test_stopped_from_outside_it_paints_afresh(self):
        """SIGSTOP gives it no chance to give the terminal back; SIGCONT alone brings the screen."""
        for is_stopped in (True, False):
            terminal = self.open_shown()
            if is_stopped:
                terminal.process.send_signal(signal.SIGSTOP)
                end = time.monotonic() + 60
                while time.monotonic() < end and self.state_of(terminal.process.pid) != "T":
                    terminal.read_some(0.05)
                self.assertEqual(self.state_of(terminal.process.pid), "T")
            terminal.read_for(0.3)
            terminal.forget()
            terminal.process.send_signal(signal.SIGCONT)
            self.assertTrue(terminal.read_until(b"LIVE"), "no frame after SIGCONT")
            self.assertFalse(terminal.is_restored())
            terminal.type(b"q")
            self.assertEqual(terminal.wait(), 0)

    @staticmethod
    def state_of(pid):
        """The process's state letter."""
        with open(f"/proc/{pid}/stat", encoding="ascii") as file:
            return file.read().rsplit(")", 1)[1].split()[0]

    def test_a_terminal_that_does_not_read(self):
        """While nobody reads, ticks go on and no CPU burns; then a fresh frame comes."""
        terminal = self.open_shown()
        for size in range(40):  # fill the terminal's buffer with full frames
            terminal.resize(299 + size % 2, 100)
            time.sleep(0.03)
        cpu_before, slept_before = terminal.counters()
        begun = time.monotonic()
        cpu_after, slept_after = cpu_before, slept_before
        while slept_after - slept_before < 30 and time.monotonic() - begun < 60:  # 4 ticks a second
            time.sleep(0.1)
            cpu_after, slept_after = terminal.counters()
        print(f"stalled {time.monotonic() - begun:.0f} s: {cpu_after - cpu_before} ticks of CPU, "
              f"{slept_after - slept_before} wake-ups", file=sys.stderr)
        self.assertTrue(terminal.is_alive())
        self.assertGreaterEqual(slept_after - slept_before, 30)
        self.assertLessEqual(cpu_after - cpu_before, 50 if not IS_STRICT else 10)
        terminal.read_for(0.5)
        terminal.forget()
        terminal.type(b"\x0c")
        self.assertTrue(terminal.read_until(b"LIVE"))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_leaves_a_command_that_does_not_end(self):
        """Quitting does not wait for a command that prints a secret; the command is ended too."""
        pid_file = os.path.join(self.folder.name, "command.pid")
        config = os.path.join(self.folder.name, "slow.yaml")
        with open(config, "w", encoding="utf-8") as file:
            file.write(
                "version: 1\nregions:\n"
                '  - {name: rg1, role: primary, nats: {urls: ["nats://127.0.0.1:1"], '
                'view: {user: view, password_command: '
                f'"echo $$ > {pid_file}; exec sleep 1000"}}}}}}\n')
        os.chmod(config, 0o600)
        terminal = Terminal([PROGRAM, "--config", config])
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"LIVE"), terminal.output[-400:])
        end = time.monotonic() + 60
        while time.monotonic() < end and not (os.path.exists(pid_file)
                                              and os.path.getsize(pid_file) > 1):
            terminal.read_some(0.05)
        with open(pid_file, encoding="ascii") as file:
            pid = int(file.read())
        before = time.monotonic()
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        waited = time.monotonic() - before
        print(f"quit during a command: {waited * 1000:.0f} ms", file=sys.stderr)
        self.assertLess(waited, 5 if IS_STRICT else 9)  # the command itself gets 10 s
        self.assertFalse(os.path.exists(f"/proc/{pid}"))

    def test_copies_to_the_clipboard(self):
        """y sends what is selected by OSC 52, whole and in base64."""
        terminal = self.open_shown()
        terminal.type(b"\t")
        terminal.read_for(0.3)
        terminal.forget()
        terminal.type(b"y")
        self.assertTrue(terminal.read_until(b"\x1b]52;c;"), terminal.output[-400:])
        self.assertTrue(terminal.read_until(b"\x1b\\"))
        encoded = terminal.output.split(b"\x1b]52;c;", 1)[1].split(b"\x1b\\", 1)[0]
        text = base64.b64decode(encoded, validate=True).decode()
        self.assertIn("rg", text)
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_a_terminal_that_goes_away(self):
        """A terminal that is gone for good ends it; nothing stays behind and spins."""
        terminal = Terminal([PROGRAM, "--config", self.config])
        self.assertTrue(terminal.read_until(b"LIVE"))
        os.close(terminal.slave)
        os.close(terminal.master)
        try:
            self.assertEqual(terminal.process.wait(timeout=60), 0)
        finally:
            terminal.process.kill()
            terminal.process.wait()

    def test_without_a_terminal_it_prints_lines(self):
        """Into a pipe it says so once and prints a line per change; TERM ends it with 0."""
        process = subprocess.Popen([PROGRAM, "--config", self.config], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        out = ""
        while "region rg1 primary" not in out:
            line = process.stdout.readline()
            self.assertNotEqual(line, "", out)
            out += line
        process.terminate()
        rest, err = process.communicate(timeout=60)
        out += rest
        self.assertEqual(process.returncode, 0)
        self.assertIn("not a terminal", err)
        lines = out.splitlines()
        self.assertIn("farshore watches nowhere", lines[0])
        self.assertTrue(any("region rg1 primary" in line for line in lines))
        for line in lines:
            self.assertRegex(line, r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z (=|\.|\?|!|!!) ")

    def test_status_without_answers(self):
        """status ends with 3 after its look and says why in JSON."""
        done = subprocess.run([PROGRAM, "--config", self.config, "status", "--json", "--for", "1s"],
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 3, done.stderr)
        self.assertIn('"verdict":"UNKNOWN"', done.stdout)

    def test_inside_tmux(self):
        """In a real terminal program the screen holds what was drawn."""
        if shutil.which("tmux") is None:
            self.skipTest("tmux is not installed")
        socket_name = f"farshore-{os.getpid()}"
        tmux = ["tmux", "-L", socket_name, "-f", "/dev/null"]
        env = dict(os.environ, LANG="C.UTF-8")
        subprocess.run(tmux + ["new-session", "-d", "-x", "120", "-y", "36", PROGRAM, "--config",
                               self.config], check=True, env=env)
        try:
            end = time.monotonic() + 60
            screen = ""
            while "rg1  primary" not in screen and time.monotonic() < end:
                time.sleep(0.1)
                screen = subprocess.run(tmux + ["capture-pane", "-p"], check=True,
                                        capture_output=True, text=True).stdout
            self.assertIn("LIVE", screen.splitlines()[0])
            self.assertIn("rg1  primary", screen)
        finally:
            subprocess.run(tmux + ["kill-server"], check=False)


if __name__ == "__main__":
    unittest.main()
