"""What a console records: that its screens can be drawn again, and what is left when it dies."""

import contextlib
import glob
import json
import os
import pty
import random
import re
import shutil
import signal
import subprocess
import sys
import time
import unittest

from nowhere import Nowhere, PROGRAM
from terminal import Terminal

SOURCE = os.environ["FS_SOURCE_DIR"]
KEYS = (b"?", b"\x1b", b"l", b"L", b"e", b"d", b"j", b"k", b"\r", b"z", b"s", b"u", b"\t", b"/a", b"\x7f",
        b":", b"th\t", b"P", b"G", b"m", b"a \xe6\x97\xa5 note\r", b"\x1b[A", b"\x1b[200~x\ty\x1b[201~",
        b":theme mono\r", b":theme default\r", b":status\r", b"\x0c")


def fill(writer):
    """Empty lines, until it takes no more."""
    os.set_blocking(writer, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n" * 4096)
    os.set_blocking(writer, True)


class Recording(Nowhere):
    """Each test has a folder of recordings of its own."""

    def setUp(self):
        self.home = os.path.join(self.folder.name, self.id().rsplit(".", 1)[1])

    def open(self, *arguments, home=None, **options):
        """Start a console that records into this test's folder; it is closed when the test ends."""
        terminal = Terminal([PROGRAM, "--config", self.config, *arguments],
                            env={"XDG_STATE_HOME": home or self.home}, **options)
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"rg1"), terminal.output[-400:])
        return terminal

    def files(self):
        """The recordings of this test."""
        return sorted(glob.glob(os.path.join(self.home, "farshore", "recordings", "*.frec")))

    def verify(self, path, *options):
        """`verify`: its exit code and what it says."""
        done = subprocess.run([PROGRAM, "verify", *options, path], capture_output=True, text=True,
                              timeout=60, check=False)
        return done.returncode, done.stdout + done.stderr

    def wait_for_growth(self, reader):
        """Until what is recorded grew three times, while somebody reads a few bytes now and then."""
        sizes = {0}
        end = time.monotonic() + 60
        while len(sizes) < 4:
            self.assertLess(time.monotonic(), end, f"the recording does not grow: {sizes}")
            os.read(reader, 7)
            time.sleep(0.05)
            sizes |= {os.stat(path).st_size for path in self.files()}

    def play(self, terminal, seconds, dice):
        """Keys and sizes at random."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if dice.random() < 0.15:
                terminal.resize(dice.randint(1, 220), dice.randint(1, 60))
            else:
                terminal.type(dice.choice(KEYS))
            terminal.read_for(dice.random() * 0.08)
            self.assertTrue(terminal.is_alive())

    def test_every_frame_is_drawn_again(self):
        """Whatever was typed at whatever size: the recording gives the frames that left, hash for hash."""
        for words, mode in (((), "live"), (("--ascii", "--theme", "mono"), "live"), (("wall",), "wall")):
            with self.subTest(words=words):
                before = self.files()
                terminal = self.open(*words)
                self.play(terminal, 5, random.Random(mode + str(words)))
                terminal.type(b"\x1b\x1b")
                terminal.read_for(0.2)
                terminal.process.terminate()
                self.assertEqual(terminal.wait(), 0)
                path, = set(self.files()) - set(before)
                self.assertIn(f"-{mode}-", path)
                self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
                code, text = self.verify(path, "--frames")
                self.assertEqual(code, 0, text)
                same, different, gaps = (int(word.replace(",", "")) for word in re.search(
                    r"screens +([\d,]+) match when redrawn, ([\d,]+) differ, ([\d,]+) not", text).groups())
                print(f"{mode} {' '.join(words)}: {same} frames the same", file=sys.stderr)
                self.assertGreater(same, 20)
                self.assertEqual((different, gaps), (0, 0), text)

    def test_killed_it_loses_a_second_at_most(self):
        """kill -9 at any moment: the file opens, and is whole up to the last second. The full cut kills a hundred."""
        dice = random.Random(1)
        for _ in range(4):
            before = self.files()
            terminal = self.open()
            self.play(terminal, 1.5 + dice.random(), dice)
            terminal.process.send_signal(signal.SIGKILL)
            killed_ns = time.time_ns()
            terminal.wait()
            path, = set(self.files()) - set(before)
            code, text = self.verify(path, "--frames")
            self.assertEqual(code, 0, text)
            self.assertIn("truncated last frame", text)
            done = subprocess.run([sys.executable, os.path.join(SOURCE, "tests", "tools", "frec.py"), path],
                                  capture_output=True, text=True, timeout=60, check=True)
            last = json.loads(done.stdout.splitlines()[-1])
            self.assertLess(killed_ns - last["at_ns"], (1.3 + terminal.late_s) * 1e9)

    def test_no_secret_is_recorded(self):
        """Neither a password of the configuration nor one that a variable held, in events or states."""
        if shutil.which("zstd") is None:
            self.skipTest("zstd is not installed")
        config = self.write("secret.yaml", ", view: {user: ana, password: hunter2}, "
                                           "observe: {user: ben, password_env: HUNTER}")
        terminal = Terminal([PROGRAM, "--config", config],
                            env={"XDG_STATE_HOME": self.home, "HUNTER": "hunter3"})
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"rg1"), terminal.output[-400:])
        terminal.read_for(2.5)
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        path, = self.files()
        text = subprocess.run(["zstd", "-dcq", path], capture_output=True, timeout=60, check=True).stdout
        self.assertIn(b'"config_sha256":"', text)
        self.assertNotIn(b"hunter", text)

    def test_a_place_that_cannot_be_written_is_shown(self):
        """The console lives on, says that nothing is kept, and so does a mark."""
        terminal = self.open(home="/proc/nowhere")
        self.assertTrue(terminal.read_until(b"FAILING"), terminal.output[-400:])
        terminal.type(b"mhere\r")
        self.assertTrue(terminal.read_until(b"marked in the event log only"), terminal.output[-400:])
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        self.assertIn(b"farshore: the recording: ", terminal.output)

    def test_an_observer_whose_lines_nobody_reads_goes_on(self):
        """Neither a full pipe nor a terminal that stands still holds it up; then no line is torn."""
        for name, (reader, writer) in (("pipe", os.pipe()), ("terminal", pty.openpty())):
            with self.subTest(name), os.fdopen(reader, "rb", 0) as lines:
                self.home = os.path.join(self.folder.name, name)
                fill(writer)
                process = subprocess.Popen([PROGRAM, "--config", self.config, "observe"], stdout=writer,
                                           env=dict(os.environ, XDG_STATE_HOME=self.home))
                self.addCleanup(process.kill)
                self.wait_for_growth(reader)
                text = b""
                while b" state " not in text or not text.endswith(b"\n"):
                    text += lines.read(65536)
                process.terminate()
                self.assertEqual(process.wait(60), 0)
                os.close(writer)
                said = [line for line in text.splitlines() if line]
                self.assertIn(b"farshore observes", said[0])
                self.assertEqual([line for line in said if not re.match(rb"20\S+Z \S+ +\S", line)], [])

    def test_one_can_say_where_or_not_at_all(self):
        """--record takes a new file, --no-record none; lines without a screen are recorded too."""
        terminal = self.open("--no-record")
        self.assertTrue(terminal.read_until(b"rec OFF"))
        terminal.type(b"q")
        self.assertEqual(terminal.wait(), 0)
        path = os.path.join(self.folder.name, "mine.frec")
        process = subprocess.Popen([PROGRAM, "--config", self.config, "--plain", "--record", path],
                                   stdout=subprocess.PIPE, text=True,
                                   env=dict(os.environ, XDG_STATE_HOME=self.home))
        self.assertIn("farshore watches", process.stdout.readline())
        process.terminate()
        process.communicate(timeout=60)
        self.assertEqual(process.returncode, 0)
        self.assertEqual(self.verify(path)[0], 0)
        self.assertEqual(self.files(), [])
        for words, message in ((["--record", path], "already exists"),
                               (["--record", path, "--no-record"], "not both"),
                               (["--record", "/nonexistent/x"], "No such file"),
                               (["status", "--record", "x"], "does not take --record")):
            done = subprocess.run([PROGRAM, "--config", self.config, *words], capture_output=True,
                                  text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 64, words)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()
