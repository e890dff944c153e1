#!/usr/bin/env python3
"""The longest turn of the console's event loop, in CPU time: during an outage, with the failover's form open, and during the run.

usage: tests/integration/run tests/bench/console_turns.py BUILD_DIR [--streams N] [--names-not-kept | --tail-mirrors]

The lab is that of failover_times.py. The shipped program runs in tmux at 200x55, with loop_hold.so before its loop, and is
driven by keys. A missed target is printed, and is no failure. The benchmark fails if the console calls itself BLIND, takes the
typed phrase for a paste, or does not fail over every stream.
"""
import argparse
import asyncio
import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from failover_times import Outage, Row, outage_of
from labs import Failure
from measuring import judge, proc_status

TARGET_MS = 50
KEY_S = 0.15


class Console:
    def __init__(self, outage: Outage, build: Path) -> None:
        self.outage, self.log = outage, Path(outage.lab.dir, "turns.log")
        self.phases: list[tuple[str, float, float]] = []
        self.tmux("-f", "/dev/null", "new-session", "-d", "-x", "200", "-y", "55", "env", f"LD_PRELOAD={build}/tests/bench/loop_hold.so",
                  f"FARSHORE_LOOP_HOLD_LOG={self.log}", *outage.farshore)
        self.pid = int(self.tmux("display", "-p", "#{pane_pid}"))

    def tmux(self, *words: str) -> str:
        return subprocess.run(["tmux", "-u", "-S", f"{self.outage.lab.dir}/tmux", *words], env={**self.outage.env, "LC_ALL": "C.UTF-8"},
                              capture_output=True, encoding="utf-8", timeout=60, check=False).stdout

    def text(self) -> str:
        text = self.tmux("capture-pane", "-p")
        if self.phases and re.search("is BLIND|was suspended|like a paste", text):
            raise Failure("the console misjudged its own work:\n" + text)
        return text

    def wait(self, pattern: str, limit_s: float) -> re.Match[str]:
        end = time.monotonic() + limit_s
        while not (match := re.search(pattern, text := self.text())):
            if time.monotonic() > end:
                raise Failure(f"the console never showed {pattern!r}:\n{text}")
            time.sleep(0.3)
        return match

    def watch(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.text()
            time.sleep(0.5)

    def press(self, *keys: str) -> None:
        for key in keys:
            time.sleep(0.4)
            self.tmux("send-keys", key)

    def type(self, text: str) -> None:
        for character in text:
            time.sleep(KEY_S)
            self.tmux("send-keys", "-l", "--", character)

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        began = time.monotonic()
        try:
            yield
        finally:
            self.phases.append((name, began, time.monotonic()))

    def close(self) -> None:
        """A run would outlive the terminal, and its fence watchdog the console."""
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)
        for journal in self.outage.state.glob("farshore/runs/*.jsonl"):
            subprocess.run([*self.outage.farshore, "keep", "--stop", journal.stem], env=self.outage.env, capture_output=True, check=False)

    def report(self) -> None:
        rows = [[int(word) for word in line.split()] for line in self.log.read_text(encoding="ascii").splitlines()]
        for name, began, ended in self.phases:
            turns = [cpu_us / 1000 for pid, at_ms, cpu_us in rows if pid == self.pid and began <= at_ms / 1000 < ended]
            over = sum(ms > TARGET_MS for ms in turns)
            judge(f"longest turn {name} ({ended - began:.0f} s, {over} turns over the target)", max(turns, default=1), TARGET_MS, "ms")
        print(f"peak memory: {proc_status(self.pid)['VmHWM'] / 1024:.0f} MiB")


def fail_over(console: Console, row: Row) -> None:
    console.wait("rg1 is DOWN", 120)
    with console.phase("during the outage"):
        console.watch(10)
    console.press("X")
    console.wait("ARM this console", 10)
    console.type("benchmark")
    with console.phase("with the form open"):
        console.press("Enter")
        if ("delete-origins" in console.wait(r"Type +failover (?:lab )?rg2 [^│]*", 60)[0]) != row.keeps_names:
            console.press("C-n")
        console.watch(10)
        console.press("C-g", "C-r", "C-r")
        console.watch(5)
        console.type(console.wait(rf"Type +(failover (?:lab )?rg2 {row.streams}\b[^│]*)", 60)[1].strip())
        console.wait("TAB, then ENTER", 60)
    with console.phase("during the run"):
        console.press("Tab", "Enter")
        if (end := console.wait(r"FAILOVER rg1 -> rg2 +(DONE|STOPPED|REFUSED)|nothing was done|; nothing was sent", 3600))[1] != "DONE":
            raise Failure("the run is not DONE:\n" + end.string)
        console.watch(2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=lambda path: Path(path).resolve())
    parser.add_argument("--streams", type=int, default=2002)
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--names-not-kept", action="store_true")
    kind.add_argument("--tail-mirrors", action="store_true")
    options = parser.parse_args()
    row = Row(options.streams, not options.names_not_kept)
    with outage_of(str(options.build / "bin" / "farshore"), Row(options.streams, options.tail_mirrors)) as outage:
        outage.row = row  # the row above only decides whether the lab gets tail mirrors
        console = Console(outage, options.build)
        try:
            fail_over(console, row)
            asyncio.run(outage.verify())
        finally:
            console.report()
            console.close()


if __name__ == "__main__":
    main()
