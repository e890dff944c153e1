"""What users expect of any command: --version, plain output off a terminal, and stopping a background process."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from nowhere import COLOUR, PROGRAM, Nowhere
from terminal import Terminal

SOURCE = pathlib.Path(os.environ["FS_SOURCE_DIR"])
RECORDING = str(SOURCE / "tests/fixtures/0.1.0/failover.frec")
RUN = "20260101T000000Z-fence-0001"
# Opens a file, with a lock if it is for writing, and sleeps. With `keep RUN` as further arguments it looks like a watchdog.
HOLDER = """
import fcntl, signal, sys, time
file = open(sys.argv[1], sys.argv[2])
if file.writable():
    fcntl.flock(file, fcntl.LOCK_EX)
if "stubborn" in sys.argv:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
print(flush=True)
time.sleep(600)
"""


def run(*arguments: str, **env: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=120, stdin=subprocess.DEVNULL,
                          check=False, env={**os.environ, **env})


class Version(unittest.TestCase):
    def test_it_names_the_linked_library_and_what_that_lacks(self) -> None:
        done = run("-V")
        self.assertEqual((done.returncode, done.stdout), (0, run("--version").stdout))
        first, second, *lacks = done.stdout.splitlines()
        self.assertRegex(first, r"^farshore \d+\.\d+\.\d+$")
        linked = subprocess.run(["ldd", PROGRAM], capture_output=True, text=True, check=True).stdout
        if found := re.search(r"libnats\S* => (\S+)", linked):
            ask = f"import ctypes; f = ctypes.CDLL({found[1]!r}).nats_GetVersion; f.restype = ctypes.c_char_p; print(f().decode())"
            version = subprocess.run([sys.executable, "-c", ask], capture_output=True, text=True, check=True).stdout
            self.assertEqual(second.split()[:2], ["nats.c", version.strip()])
        number = tuple(int(part) for part in re.findall(r"\d+", second)[:2])
        for since, text in (((3, 8), "busy loop"), ((3, 9), "TLS handshake first"), ((3, 11), "a lock"), ((99, 0), "WebSocket")):
            self.assertEqual(any(text in line for line in lacks), number < since, text)


class Output(Nowhere):
    """Every command, on servers that never answer or on a recording."""

    def commands(self) -> dict[str, tuple[list[str], bytes]]:
        """Each command's arguments, and for one that runs until it is ended, a text that shows it has begun."""
        folder = pathlib.Path(self.folder.name)
        commands = {
            "": (["--no-record"], b"rg1"), "wall": (["--no-record"], b"rg1"), "observe": (["--no-record"], b"\n"),
            "setup": (["unit"], b""), "status": (["--for", "200ms"], b""), "check": (["--for", "200ms"], b""),
            "plan": (["fence", "--for", "200ms"], b""), "run": (["fence", "--confirm", "x", "--reason", "x", "--for", "200ms"], b""),
            "approve": ([], b""), "acknowledge": ([], b""), "orphans": ([], b""), "requeue": (["APP/JOBS"], b""),
            "gate": (["export", "--store", str(folder / "none")], b""), "notify": (["test"], b""),
            "keep": ([RUN], b""), "lab": (["status", "--dir", str(folder / "lab")], b""),
            "drill": (["region-loss", "--server", str(folder / "none")], b""), "replay": ([RECORDING], b"rg1"),
            "incidents": ([RECORDING], b"rg1"),
            "verify": ([RECORDING], b""), "export": ([RECORDING, "--format", "csv"], b""), "config": (["check"], b""),
            "keymap": (["check"], b""), "theme": (["list"], b""), "completion": (["bash"], b""), "help": ([], b"")}
        self.assertEqual(set(commands), {"", *re.findall(r"^  farshore ([a-z]+)", run("help").stdout, flags=re.MULTILINE)})
        return {name: ([PROGRAM, "-c", self.config, *name.split(), *words], text) for name, (words, text) in commands.items()}

    def on_terminal(self, arguments: list[str], text: bytes, **env: str) -> bytes:
        terminal = Terminal(arguments, env=env)
        try:
            if text:
                self.assertTrue(terminal.read_until(text), terminal.output)
                terminal.process.terminate()
            self.assertIsNotNone(terminal.wait(), terminal.output)
            self.assertTrue(terminal.output)
            return terminal.output.replace(b"\r\n", b"\n")
        finally:
            terminal.close()

    def test_a_pipe_gets_no_control_sequence(self) -> None:
        for name, (arguments, text) in self.commands().items():
            with self.subTest(name), subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                      env={**os.environ, "TERM": "xterm-256color"}, bufsize=0) as process:
                assert process.stdout is not None
                output = b""
                while text not in output and (line := process.stdout.readline()):
                    output += line
                if text:
                    process.terminate()
                output += process.communicate(timeout=120)[0]
                self.assertTrue(output)
                self.assertNotRegex(output.replace(b"\r\n", b"\n"), b"[\x1b\r\b\a]")

    def test_a_dumb_terminal_gets_no_control_sequence(self) -> None:
        for name, (arguments, text) in self.commands().items():
            with self.subTest(name):
                self.assertNotRegex(self.on_terminal(arguments, text, TERM="dumb").replace(b"\r\n", b"\n"), b"[\x1b\r\b\a]")

    def test_no_color_leaves_no_colour(self) -> None:
        for name, (arguments, text) in self.commands().items():
            with self.subTest(name):
                self.assertNotRegex(self.on_terminal(arguments, text, NO_COLOR="1"), COLOUR)

    def test_a_terminal_gets_colour_and_progress(self) -> None:
        commands = self.commands()
        for name in ("", "wall", "replay"):
            self.assertRegex(self.on_terminal(*commands[name]), COLOUR, name)
        self.assertRegex(self.on_terminal(*commands["export"]), b"\r +\r")


class Watchdogs(Nowhere):
    """Processes of the test's own stand in for watchdogs; tests/integration/failover/watchdog_stop.py has real ones."""

    def setUp(self) -> None:
        self.state = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.state)
        for name in ("runs", "keepers"):
            self.journal = pathlib.Path(self.state, "farshore", name, RUN + ".jsonl")
            self.journal.parent.mkdir(parents=True)
            self.journal.touch()

    def start(self, path: object, mode: str, *words: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen([sys.executable, "-c", HOLDER, str(path), mode, *words], stdout=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        assert process.stdout is not None
        process.stdout.readline()
        return process

    def listed(self) -> list[dict[str, object]]:
        return json.loads(run("-c", self.config, "status", "--json", "--for", "100ms", XDG_STATE_HOME=self.state).stdout)["watchdogs"]

    def stop(self, code: int, text: str, name: str = RUN) -> None:
        done = run("keep", "--stop", name, XDG_STATE_HOME=self.state)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(text, done.stderr if code else done.stdout)

    def test_lookalikes_are_neither_listed_nor_signalled(self) -> None:
        others = [self.start(pathlib.Path(self.state, "other"), "a", "keep", RUN), self.start(self.journal, "r", "keep", RUN)]
        self.assertEqual(self.listed(), [])
        self.stop(1, "has already exited")
        others.append(self.start(self.journal, "a"))
        self.assertEqual(self.listed(), [])
        self.stop(2, "locked by a process that is not visible here")
        self.assertEqual([other.poll() for other in others], [None] * 3)

    def test_a_zombie_is_not_listed(self) -> None:
        process = self.start(self.journal, "a", "keep", RUN)
        self.assertEqual(self.listed(), [{"run": RUN, "pid": process.pid}])
        os.kill(process.pid, signal.SIGKILL)
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        self.assertEqual(self.listed(), [])
        self.stop(1, "has already exited")

    def test_one_that_ignores_term_is_killed(self) -> None:
        process = self.start(self.journal, "a", "keep", RUN, "stubborn")
        self.stop(0, f"(process {process.pid})")
        self.assertEqual(process.poll(), -signal.SIGKILL)

    def test_a_run_without_one_and_an_unknown_run_are_told_apart(self) -> None:
        self.journal.unlink()
        self.stop(1, "started no fence watchdog")
        for name in ("other", "../runs/" + RUN, "x" * 5000):
            self.stop(3, "there is no run", name)
        self.assertEqual(run("keep", "--stop").returncode, 64)
        self.assertEqual(run("keep", "--stop", "--detach", RUN).returncode, 64)


if __name__ == "__main__":
    unittest.main()
