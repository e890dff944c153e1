"""How long each job had to wait for a processor. A starved lab really is sick, so a failure needs this figure beside it."""
import contextlib
import os
import pathlib
import re
import threading
import time

INTERVAL_S = 1
SMOOTHING = 0.2  # the share of the last look in a mean
MARK = re.compile(rb"(?:^|\0)FARSHORE_TEST_RUN=([^\0]*)")


def mark_of(pid):
    """None during exec(), when the environment reads as empty."""
    with contextlib.suppress(OSError):
        if environment := pathlib.Path("/proc", pid, "environ").read_bytes():
            return found[1].decode() if (found := MARK.search(environment)) else ""
    return None


def waited_ns(pid):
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


class Delays:
    """A job's delay is the longest that one of its threads waited between two looks, or that the whole machine stood still."""

    def __init__(self):
        self.worst_s = {}  # by the mark of a running job
        self.queued = {}  # by the same: how many of its threads have lately waited at a time, on average
        self.marks, self.waited = {}, {}  # by pid, and by thread
        self.lock = threading.Lock()
        threading.Thread(target=self.work, daemon=True).start()

    def begin(self, mark):
        with self.lock:
            self.worst_s[mark] = 0

    def end(self, mark):
        with self.lock:
            self.queued.pop(mark, None)
            return self.worst_s.pop(mark)

    def work(self):
        while True:
            due = time.monotonic() + INTERVAL_S
            time.sleep(INTERVAL_S)
            if self.worst_s:
                self.look(time.monotonic() - due)

    def look(self, overslept_s):
        self.marks = {pid: self.marks[pid] if self.marks.get(pid) is not None else mark_of(pid)
                      for pid in os.listdir("/proc") if pid.isdigit()}
        delays_s, before, self.waited = dict.fromkeys(list(self.worst_s), overslept_s), self.waited, {}
        queued = dict.fromkeys(delays_s, 0)
        for pid, mark in self.marks.items():
            if mark in delays_s:
                for thread, total_ns in waited_ns(pid).items():
                    self.waited[thread] = total_ns
                    waited_s = (total_ns - before.get(thread, 0)) / 1e9
                    delays_s[mark] = max(delays_s[mark], waited_s)
                    queued[mark] += waited_s / (INTERVAL_S + overslept_s)
        with self.lock:
            self.worst_s = {mark: max(worst_s, delays_s.get(mark, 0)) for mark, worst_s in self.worst_s.items()}
            self.queued = {mark: (1 - SMOOTHING) * self.queued.get(mark, 0) + SMOOTHING * queued.get(mark, 0) for mark in self.worst_s}
