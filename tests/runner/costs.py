"""What each long job cost when it was last measured: costs.tsv, which `scripts/test --save-costs` rewrites."""
import pathlib

PATH = pathlib.Path(__file__).with_name("costs.tsv")
HEAD = "# job\tseconds\tCPU seconds (written by scripts/test --save-costs)\n"
SHORT_S = 5  # shorter jobs are not listed
HEADROOM = 1.3  # a lab's servers start, elect and copy in bursts, above its mean
LEAST_WEIGHT = 0.15
NEW_LAB = 120, 45  # what a lab is taken to cost until it is measured


def read(path=PATH):
    """{name: (seconds, CPU seconds)}"""
    rows = (line.split("\t") for line in path.read_text(encoding="utf-8").splitlines() if not line.startswith("#"))
    return {name: (float(seconds), float(cpu_s)) for name, seconds, cpu_s in rows}


def save(measured, is_whole, path=PATH):
    """is_whole says that every job has run, so that the other lines are of jobs that no longer exist."""
    rows = {**({} if is_whole else read(path)), **measured}
    lines = [f"{name}\t{seconds:.0f}\t{cpu_s:.0f}\n" for name, (seconds, cpu_s) in sorted(rows.items()) if seconds >= SHORT_S]
    path.write_text(HEAD + "".join(lines), encoding="utf-8")


def weight(seconds, cpu_s):
    """The cores that are set aside for a job. One that only computes has no bursts."""
    mean = cpu_s / seconds
    return max(LEAST_WEIGHT, mean, min(1, HEADROOM * mean))
