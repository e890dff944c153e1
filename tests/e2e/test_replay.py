"""Another time than now: looking back from the live console, and a recording replayed as the console."""

import os
import random
import subprocess
import time
import unittest

from nowhere import Nowhere, PROGRAM
from terminal import Terminal

KEYS = (b" ", b"p", b",", b".", b"<", b">", b"[", b"]", b"{", b"}", b"-", b"+", b"=-5s\r", b"/rg1\r", b"g-2s\r",
        b"gstart\r", b"gend\r", b"g99\r", b"m here\r", b"o", b"f", b"\t", b"?", b"e", b"L", b"\x1b", b"j", b"k", b"\r",
        b"G", b"P", b"X", b"z", b"\x0c", b"\x1b[A", b"\x1b[6~", b":find down\r", b":go-to-time 00:00\r")


class Replay(Nowhere):
    """Regions that nobody reaches change their verdicts too, and that is all that is needed."""

    def record(self, name, keys=()):
        """A console that records into a file of its own; left open."""
        path = os.path.join(self.folder.name, name)
        terminal = Terminal([PROGRAM, "--config", self.config, "--record", path])
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"rg1"), terminal.output[-400:])
        terminal.read_for(1.5)
        for key in keys:
            terminal.type(key)
            terminal.read_for(0.2)
        return terminal, path

    def expect(self, terminal, *texts):
        """What the terminal got since the last forget()."""
        for text in texts:
            self.assertTrue(terminal.read_until(text), (text, terminal.output[-600:]))

    def press(self, terminal, key, *texts):
        """Type, and await what must appear."""
        terminal.forget()
        terminal.type(key)
        self.expect(terminal, *texts)

    def test_live_looks_back_and_returns(self):
        """SPACE stops time, nothing can be armed there, and SPACE, q and ESC lead back before they end anything."""
        terminal, _ = self.record("back.frec")
        self.press(terminal, b" ", b"PAST -00:00:0", b"THEN", b"NOW", b"TIMELINE")
        self.press(terminal, b"P", b"nats-failover is off")
        self.press(terminal, b":status\r", b"return to live first")
        self.press(terminal, b"e", b"EVIDENCE")
        self.press(terminal, b" ", b"live again")
        self.press(terminal, b"q", b"STREAMS")  # the page that was opened there
        self.press(terminal, b"g-1s\r", b"PAST -00:00:0")
        self.press(terminal, b"\x1b", b"live again")
        self.press(terminal, b" ", b"PAST")
        self.press(terminal, b"q", b"live again")
        self.assertTrue(terminal.is_alive())
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertTrue(terminal.is_restored())

    @unittest.skipUnless("FS_SLOW_DISK" in os.environ, "nothing is preloaded under a sanitizer")
    def test_a_slow_disk_does_not_hold_the_console(self):
        """It stays live while the recording is opened, and then looks back without a second key."""
        path = os.path.join(self.folder.name, "slow.frec")
        terminal = Terminal([PROGRAM, "--config", self.config, "--record", path],
                            env={"LD_PRELOAD": os.environ["FS_SLOW_DISK"], "FS_SLOW_MS": "3000"})
        self.addCleanup(terminal.close)
        self.expect(terminal, b"rg1")
        terminal.read_for(1.5)
        self.press(terminal, b" ", b"opening the recording")
        self.press(terminal, b"e", b"EVIDENCE")  # not 3 s later
        self.assertNotIn(b"is open now", terminal.output)
        terminal.type(b"\x1b")
        self.expect(terminal, b"PAST -00:00:0", b"TIMELINE")
        self.press(terminal, b" ", b"live again")
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)

    def test_without_a_recording_there_is_no_past(self):
        """It is said, and the console stays live."""
        terminal = Terminal([PROGRAM, "--config", self.config, "--no-record"])
        self.addCleanup(terminal.close)
        self.expect(terminal, b"rg1")
        self.press(terminal, b" ", b"recording is off")
        self.press(terminal, b":export\r", b"cannot export: recording is off")

    def test_export_writes_the_post_mortem_and_replaces_no_file(self):
        terminal, _ = self.record("export.frec", (b"mthe pager rang\r",))
        path = os.path.join(self.folder.name, "a b.md")
        self.press(terminal, f":export {path}\r".encode(), b"wrote ")
        with open(path, "r+") as file:
            self.assertIn("the pager rang", file.read())
            file.write("edited")
        self.press(terminal, f":export {path}\r".encode(), b"already exists")
        with open(path) as file:
            self.assertTrue(file.read().endswith("edited"))

    def test_a_file_is_walked_through(self):
        """The same screen, by its keys; wrong times are said, and stay to be mended."""
        terminal, path = self.record("walk.frec", (b"mthe mark\r",))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        replay = Terminal([PROGRAM, "replay", path])
        self.addCleanup(replay.close)
        self.expect(replay, b"REPLAY", b"walk.frec", b"TIMELINE", b"PAUSED")
        self.press(replay, b"/the mark\r", b"FOUND", b"mark: the mark")
        self.press(replay, b"\r", b"STREAMS")
        self.press(replay, b"g3.12\r", b"expected 03:12, 03:12:44")
        self.press(replay, b"\x15end\r", b"SPACE play")
        self.press(replay, b"o", b"THE OPERATOR'S SCREEN", b"as recorded")
        self.press(replay, b"q", b"TIMELINE")
        self.press(replay, b"X", b"failover is off")
        replay.type(b"q")
        self.assertEqual(replay.wait(), 0)
        self.assertTrue(replay.is_restored())

    def test_a_file_that_is_still_written_is_followed(self):
        """--follow stays at its end, and says when its recorder was killed."""
        terminal, path = self.record("follow.frec")
        replay = Terminal([PROGRAM, "replay", "--follow", path])
        self.addCleanup(replay.close)
        self.expect(replay, b"FOLLOWING")
        terminal.type(b"mfollow me\r")
        terminal.read_for(0.3)
        self.expect(replay, b"mark: follow me")
        terminal.process.kill()
        self.expect(replay, b"the recorder has exited")

    def test_no_key_ends_it_or_sends_anything(self):
        """Random keys at random sizes, looking back and in a replay of the same file."""
        dice = random.Random(5)
        terminal, path = self.record("random.frec", (b" ",))
        replay = Terminal([PROGRAM, "replay", path, "--speed", "64"])
        self.addCleanup(replay.close)
        self.expect(replay, b"REPLAY")
        end = time.monotonic() + 8
        while time.monotonic() < end:
            for one in (terminal, replay):
                if dice.random() < 0.1:
                    one.resize(dice.randint(1, 220), dice.randint(1, 60))
                else:
                    one.type(dice.choice(KEYS))
                one.read_for(dice.random() * 0.05)
                self.assertTrue(one.is_alive(), one.output[-400:])
        terminal.process.terminate()
        self.assertEqual(terminal.wait(), 0)
        done = subprocess.run([PROGRAM, "verify", "--frames", path], capture_output=True, text=True, timeout=60,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def plain(self, *words):
        """What a replay prints where there is no terminal."""
        done = subprocess.run([PROGRAM, "replay", *words], capture_output=True, text=True, timeout=60,
                              stdin=subprocess.DEVNULL, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def test_without_a_terminal_it_prints_lines(self):
        """A folder means its newest recording; marks made in a replay stay beside the file."""
        terminal, path = self.record("lines.frec", (b"mthe first\r",))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        done = self.plain("--plain", path)
        self.assertRegex(done.stdout, r"(?m)^\S+Z \.  mark: the first$")
        self.assertEqual(done.stderr, "")
        again = self.plain(os.path.dirname(path))
        self.assertEqual(again.stdout, done.stdout)
        self.assertIn("the newest recording is", again.stderr)
        self.assertNotIn("the first", self.plain("--at", "end", path).stdout)
        replay = Terminal([PROGRAM, "replay", path])
        self.addCleanup(replay.close)
        self.expect(replay, b"REPLAY")
        self.press(replay, b"mthe second\r", b"marked ")
        replay.type(b"q")
        self.assertEqual(replay.wait(), 0)
        with open(path + ".marks", encoding="utf-8") as file:
            self.assertIn("the second", file.read())

    def test_what_is_no_recording_is_refused(self):
        """With the reason, and the terminal untouched."""
        for words, code, text in (((self.config,), 1, "recording"), ((), 1, "no recording found"),
                                  (("/nonexistent",), 1, "No such file"), (("a", "b"), 64, "one file"),
                                  (("--speed", "3", "a"), 64, "expected 0.25")):
            done = subprocess.run([PROGRAM, "replay", *words], capture_output=True, text=True, timeout=60,
                                  stdin=subprocess.DEVNULL, check=False,
                                  env=dict(os.environ, XDG_STATE_HOME=os.path.join(self.folder.name, "none")))
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(text, done.stderr)


if __name__ == "__main__":
    unittest.main()
