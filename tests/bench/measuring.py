"""What the benchmarks share: a lab's configuration, the figures of a process, and the line that compares a figure with its target."""
import ctypes
import os
import time
from pathlib import Path

from testbed import Testbed

UNDER_LOAD = ("G26", "G27")  # for retry_on: a benchmark's workload may put a region or a mirror behind for a moment


def allow_all_probes(config: str) -> None:
    """The lab's `observe` user may not probe the streams of --streams. With the application's login, farshore pays for every probe."""
    path = Path(config)
    text = path.read_text(encoding="utf-8")
    path.write_text(text.replace("user: observe,", "user: app,").replace("password.observe", "password.app"), encoding="utf-8")


def has_forgotten_meta_leader(site: Testbed, region: str) -> bool:
    """Servers refuse a rescue while they remember a leader. They forget it within the default hold, but a benchmark's hold is shorter."""
    return not any(site.monitor(name, "jsz").get("meta_cluster", {}).get("leader") for name in site.regions[region])


def proc_status(pid: int) -> dict[str, int]:
    """The numbers in /proc/PID/status. Memory is in KiB, and is missing once the process has exited."""
    fields = (line.split() for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines())
    return {words[0].rstrip(":"): int(words[1]) for words in fields if len(words) > 1 and words[1].isdigit()}


def cpu_seconds(pid: int) -> float:
    """The CPU time of all threads, including those that have exited. The ticks in /proc are too coarse for an idle program."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def judge(what: str, figure: float, limit: float, unit: str) -> bool:
    is_met = figure <= limit
    print(f"{'met' if is_met else 'MISSED':6} {what}: {figure:.4g} {unit}; the target is at most {limit:.4g} {unit}")
    return is_met
