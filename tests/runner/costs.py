"""What each long job cost when it was last measured, and the cores that are booked for it on this machine.

`scripts/test --save-costs` rewrites costs.tsv. Its CPU figures are scaled to one reference machine, so that lines from
different machines fit together.
"""
import functools
import pathlib
import time
import zlib
from typing import NamedTuple

PATH = pathlib.Path(__file__).with_name("costs.tsv")
HEAD = "# job\tseconds\tCPU seconds\tcores at its peak (written by scripts/test --save-costs)\n"
SHORT_S = 5  # shorter jobs are not listed
REFERENCE_S = 0.075  # what the sample of slowness() takes on the reference machine, a Xeon at 2.0 GHz
LEAST_WEIGHT = 0.15
PEAK_TO_MEAN = 3  # assumed for a lab whose peak has not been measured; nine measured labs in ten stay below it


class Cost(NamedTuple):
    seconds: float
    cpu_s: float
    peak_cores: float | None = None


NEW_LAB = Cost(120, 45)  # what a job is taken to cost until it is measured
SHORT_JOB = Cost(1, 1)


@functools.cache
def slowness() -> float:
    """How many times as much CPU time this machine needs as the reference machine."""
    sample = b" ".join(b"%d" % (number * number % 100003) for number in range(100_000))

    def measure() -> float:
        started = time.thread_time()
        zlib.compress(sample)
        return time.thread_time() - started
    return min(measure() for _ in range(9)) / REFERENCE_S


def read(path: pathlib.Path = PATH) -> dict[str, Cost]:
    rows = (line.split("\t") for line in path.read_text(encoding="utf-8").splitlines() if not line.startswith("#"))
    return {name: Cost(*map(float, figures)) for name, *figures in rows}


def save(measured: dict[str, Cost], is_whole: bool, path: pathlib.Path = PATH) -> None:
    """is_whole says that every job has run, so that the other lines are of jobs that no longer exist."""
    rows = {} if is_whole else read(path)
    for name, cost in measured.items():
        rows[name] = Cost(cost.seconds, cost.cpu_s / slowness(), cost.peak_cores and cost.peak_cores / slowness())
    lines = [f"{name}\t{cost.seconds:.0f}\t{cost.cpu_s:.0f}" + (f"\t{cost.peak_cores:.2f}" if cost.peak_cores else "") + "\n"
             for name, cost in sorted(rows.items()) if cost.seconds >= SHORT_S]
    path.write_text(HEAD + "".join(lines), encoding="utf-8")


def weight(cost: Cost, is_lab: bool) -> float:
    """The cores that are booked for a job.

    A lab waits most of the time, but must not be late in its outage, so it is booked at its peak. Other jobs have one busy
    thread, which a slower machine makes longer and not wider."""
    mean = cost.cpu_s / cost.seconds
    if not is_lab:
        return max(LEAST_WEIGHT, min(1, mean * max(1, slowness())))
    peak = cost.peak_cores or max(mean, min(1, PEAK_TO_MEAN * mean))
    return max(LEAST_WEIGHT, peak) * slowness()
