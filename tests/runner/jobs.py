"""Jobs: one command, one log, one verdict. Nothing that a job starts outlives it.

Every process of a job carries a mark in its environment (FARSHORE_TEST_RUN), so daemons such as a lab's servers are found
even after they have left the job's process group.
"""
import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import failures
import lab_coverage
from usage import Meter

PASS, FLAKY, FAIL, SKIP = "PASS", "FLAKY", "FAIL", "SKIP"
EXIT_GRACE_S = 20  # how long after a job its processes may take to exit; a fence watchdog may first await a reply
SECOND_LOOK_S = 0.02
STACKS_S = 1

SANITIZER_REPORT = re.compile(r"ERROR: [A-Z][a-z]+Sanitizer|WARNING: ThreadSanitizer|runtime error: ")
SANITIZER_OPTIONS = ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")
REAPER = [sys.executable, "-I", "-S", str(pathlib.Path(__file__).with_name("reaper.py"))]

meter = Meter()


@dataclasses.dataclass
class Job:
    name: str
    command: list[str]
    cwd: str = "."
    env: dict[str, str] = dataclasses.field(default_factory=dict)
    timeout_s: float = 3600
    skip_code: int | None = None
    skip_pattern: str | None = None  # in its output
    weight: float = 1  # the cores that are set aside for it
    is_lab: bool = False  # it starts servers
    is_long: bool = False  # a lab that waits for minutes, and says so with tests/integration/support/resting.py
    is_idle: bool = False  # its command runs under scripts/idle
    after: tuple[str, ...] = ()  # it starts when the jobs of these names have ended
    rank: tuple = (0,)  # of the jobs that fit, the lowest starts first
    is_quiet: bool = False  # print nothing when it passes
    is_required: bool = False  # it installs something: its failure ends the run, and its last line says why
    then: Callable[[], list["Job"]] | None = None  # the jobs that can run once it has passed


@dataclasses.dataclass
class Result:
    verdict: str
    reason: str = ""
    seconds: float = 0
    log: pathlib.Path | None = None
    cpu_s: float = 0
    delay_s: float = 0  # its worst scheduling delay
    peak_cores: float = 0
    evidence: pathlib.Path | None = None  # the folder of a failed attempt


def marked(prefix):
    """The processes whose mark starts with the prefix."""
    wanted, found = b"\0FARSHORE_TEST_RUN=" + prefix.encode(), []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if wanted in b"\0" + pathlib.Path("/proc", pid, "environ").read_bytes():
                found.append(int(pid))
    return found


def marked_on_two_looks(prefix):
    """One look can miss a process: its environment reads as empty during exec(), and it may fork and exit during the look."""
    if pids := marked(prefix):
        return pids
    time.sleep(SECOND_LOOK_S)
    return marked(prefix)


def wait_until_gone(prefix, seconds):
    """The marked processes that are still there after so long."""
    deadline = time.monotonic() + seconds
    while (pids := marked_on_two_looks(prefix)) and time.monotonic() < deadline:
        time.sleep(0.05)
    return pids


def end_marked(prefix):
    for number in (signal.SIGTERM, signal.SIGKILL, signal.SIGKILL):
        for pid in marked(prefix):
            with contextlib.suppress(OSError):
                os.kill(pid, number)
        if not wait_until_gone(prefix, 3):
            return


def describe(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path("/proc", str(pid), "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace").strip()
    return str(pid)


def environment(job, mark, reports):
    """Sanitizers write to files: tests discard the standard error of many processes, such as observers and keepers."""
    env = {**os.environ, **job.env, "FARSHORE_TEST_RUN": mark, "PYTHONFAULTHANDLER": "1"}
    if job.is_lab:
        env.update({name: f"{env[name]}:log_path='{reports}'" for name in SANITIZER_OPTIONS if name in env})
    return env


def execute(job, env, log):
    """The exit code, or None after a timeout, and the CPU seconds."""
    with log.open("wb") as out:
        try:
            process = subprocess.Popen([*REAPER * job.is_lab, *job.command], cwd=job.cwd, env=env, stdin=subprocess.DEVNULL,
                                       stdout=out, stderr=out, start_new_session=True)
        except OSError as error:
            out.write(f"cannot start {job.command[0]}: {error}\n".encode())
            return 127, 0
    timed_out = threading.Event()

    def stop():
        """The log gets the processes that still ran, and Python's stacks, which it prints on SIGABRT."""
        timed_out.set()
        running = [describe(pid) for pid in marked(env["FARSHORE_TEST_RUN"] + "\0")]
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGABRT)
            time.sleep(STACKS_S)
            os.killpg(process.pid, signal.SIGKILL)
        with log.open("a", encoding="utf-8") as out:
            out.writelines(f"still ran: {command}\n" for command in running)
    timer = threading.Timer(job.timeout_s, stop)
    timer.daemon = True
    timer.start()
    _, status, usage = os.wait4(process.pid, 0)
    timer.cancel()
    timer.join()
    process.returncode = os.waitstatus_to_exitcode(status)
    return None if timed_out.is_set() else process.returncode, usage.ru_utime + usage.ru_stime


def judge(job, code, output, left):
    if SANITIZER_REPORT.search(output):
        return Result(FAIL, "a sanitizer reported an error")
    if code is None:
        return Result(FAIL, f"timed out after {job.timeout_s:g} s")
    last_line = output.strip().rpartition("\n")[2]
    if code not in (0, job.skip_code):
        return Result(FAIL, last_line if job.is_required and last_line else f"exit code {code}")
    if left:
        return Result(FAIL, "left running: " + "; ".join(left))
    if code == job.skip_code or (job.skip_pattern and re.search(job.skip_pattern, output, re.M)):
        return Result(SKIP, last_line)
    return Result(PASS)


def resting_file(log):
    """It exists while a long lab only waits."""
    return log.absolute().with_suffix(".resting")


def run(job, mark, log):
    """Run a job to its end. The mark must not be a prefix of another job's."""
    started, reports = time.monotonic(), log.with_suffix(".sanitizer")
    env = environment(job, mark, reports)
    if job.is_lab:
        lab_coverage.report_of(log).write_text("")
        env["FARSHORE_TEST_REACHED"] = str(lab_coverage.report_of(log))
        env[failures.VARIABLE] = str(failures.copies_of(log))
    if job.is_long:
        resting_file(log).unlink(missing_ok=True)
        env["FARSHORE_TEST_RESTING"] = str(resting_file(log))
    meter.begin(mark)
    code, cpu_s = execute(job, env, log)
    usage = meter.end(mark)
    left = [describe(pid) for pid in wait_until_gone(mark, 0 if code is None else EXIT_GRACE_S)]
    if left:
        failures.collect(log)  # on SIGTERM, `farshore lab` removes all but its logs
        end_marked(mark)
    with log.open("ab") as out:
        for report in log.parent.glob(reports.name + ".*"):
            out.write(report.read_bytes())
            report.unlink()
    result = judge(job, code, log.read_text(errors="replace"), left)
    return dataclasses.replace(result, seconds=time.monotonic() - started, log=log, cpu_s=cpu_s, delay_s=usage.delay_s,
                               peak_cores=usage.peak_cores)
