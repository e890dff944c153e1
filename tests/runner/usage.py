"""How much CPU each job used at its peak, and how long it had to wait for a core.

A starved lab really is sick. So the peak decides how many labs run at once, and a failure needs the delay beside it.
"""
import collections
import contextlib
import dataclasses
import os
import pathlib
import re
import threading
import time

INTERVAL_S = 1
PEAK_LOOKS = 10  # a peak is the mean over so many intervals, which is about the length of a small failover
SMOOTHING = 0.2  # the share of the last look in a mean
MARK = re.compile(rb"(?:^|\0)FARSHORE_TEST_RUN=([^\0]*)")
TICKS_PER_S = os.sysconf("SC_CLK_TCK")


def mark_of(pid: str) -> str | None:
    """None during exec(), when the environment reads as empty."""
    with contextlib.suppress(OSError):
        if environment := pathlib.Path("/proc", pid, "environ").read_bytes():
            return found[1].decode() if (found := MARK.search(environment)) else ""
    return None


def waited_ns(pid: str) -> dict[str, int]:
    """{thread: its time on a run queue so far}. The kernel adds a wait when it ends, so a long one arrives whole."""
    found = {}
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            file = os.open(f"/proc/{pid}/task/{thread}/schedstat", os.O_RDONLY)
            try:
                found[thread] = int(os.read(file, 100).split()[1])
            finally:
                os.close(file)
    return found


def parent_and_cpu_s(pid: str) -> tuple[str, float] | None:
    """The CPU time includes that of the children which the process has waited for, such as short commands."""
    with contextlib.suppress(OSError, IndexError):
        fields = pathlib.Path("/proc", pid, "stat").read_bytes().rpartition(b")")[2].split()
        return fields[1].decode(), sum(map(int, fields[11:15])) / TICKS_PER_S
    return None


@dataclasses.dataclass
class Usage:
    delay_s: float = 0  # the longest that one of its threads waited between two looks, or that the whole machine stood still
    queued: float = 0  # how many of its threads have lately waited at a time, on average
    peak_cores: float = 0  # 0 until the job has run for PEAK_LOOKS intervals
    totals: collections.deque = dataclasses.field(default_factory=lambda: collections.deque(maxlen=PEAK_LOOKS + 1))

    def add_waits(self, waits_s: list[float], overslept_s: float) -> None:
        self.delay_s = max(self.delay_s, overslept_s, *waits_s)
        self.queued += SMOOTHING * (sum(waits_s) / (INTERVAL_S + overslept_s) - self.queued)

    def add_total(self, now: float, cpu_s: float) -> None:
        """A process that ends during a look is missed once, so the total never falls."""
        self.totals.append((now, max(cpu_s, self.totals[-1][1] if self.totals else 0)))
        if len(self.totals) == self.totals.maxlen:
            (first_at, first_s), (last_at, last_s) = self.totals[0], self.totals[-1]
            self.peak_cores = max(self.peak_cores, (last_s - first_s) / (last_at - first_at))


class Meter:
    """Looks at the processes of the running jobs, on a thread of its own."""

    def __init__(self) -> None:
        self.running: dict[str, Usage] = {}  # by the job's mark
        self.marks: dict[str, str | None] = {}  # by pid
        self.waited: dict[str, int] = {}  # by thread
        threading.Thread(target=self.work, daemon=True).start()

    def begin(self, mark: str) -> None:
        self.running[mark] = Usage()

    def end(self, mark: str) -> Usage:
        return self.running.pop(mark)

    def queued(self, mark: str) -> float:
        return self.running.get(mark, Usage()).queued

    def work(self) -> None:
        while True:
            due = time.monotonic() + INTERVAL_S
            time.sleep(INTERVAL_S)
            if self.running:
                self.look(time.monotonic() - due)

    def find_processes(self) -> None:
        """A process that was started with a clean environment has its parent's mark."""
        before, self.marks = self.marks, {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            mark = before.get(pid)
            if mark is None and not (mark := mark_of(pid)) and (found := parent_and_cpu_s(pid)):
                mark = self.marks.get(found[0]) or mark
            self.marks[pid] = mark

    def look(self, overslept_s: float) -> None:
        self.find_processes()
        before, self.waited = self.waited, {}
        for mark, usage in list(self.running.items()):
            pids = [pid for pid in self.marks if self.marks[pid] == mark]
            usage.add_total(time.monotonic(), sum(found[1] for found in map(parent_and_cpu_s, pids) if found))
            waited = {thread: total_ns for pid in pids for thread, total_ns in waited_ns(pid).items()}
            usage.add_waits([(total_ns - before.get(thread, 0)) / 1e9 for thread, total_ns in waited.items()], overslept_s)
            self.waited.update(waited)
