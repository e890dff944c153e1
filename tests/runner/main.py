"""Build everything and run the tests of one tier.

  --quick     the release build, its unit and golden tests, and the main journey with real servers: set-up, the loss of a
              region, the failover, the return and the failback. Under 10 minutes on 2 cores, from an empty cache.
  default     all unit, golden and lint tests, in the release build and under ASan; the fuzz seeds; the linters;
              and a selection of the tests with real servers. CI runs this tier: at most 30 minutes on 2 cores.
  --extended  also: every test with servers once, the unit tests under TSan, the clang build, cppcheck, clang-tidy's
              analyzer, and 4 s of fuzzing for each target.
  --full      also: every row of every matrix with every server, with its time limits enforced; every test with servers
              under both sanitizers; and 60 s of fuzzing for each target. Takes hours.

A failure is final. Only a test whose first lab did not start is tried once more, at the end and alone. A test that
fails, and passes with --resume on the same source, is FLAKY. A server that cannot be installed is a SKIP. With CI=true,
both are failures. Logs and results.tsv are in build/test-logs/TIER.
"""
import argparse
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import time

from jobs import CPU, FAIL, LAB, Result
from results import Results
from scheduler import Scheduler
from tiers import CORES, DEFAULT, EXTENDED, FULL, LABELS, QUICK, ROOT, Tier, labels_of

INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def parse_options():
    parser = argparse.ArgumentParser("scripts/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    tier = parser.add_mutually_exclusive_group()
    for name in (QUICK, EXTENDED, FULL):
        tier.add_argument(f"--{name}", dest="tier", action="store_const", const=name, default=DEFAULT, help="see above")
    parser.add_argument("--resume", action="store_true", help="skip what passed in the last run of this tier")
    parser.add_argument("--jobs", type=int, metavar="N", help="labs at a time (default: 2 a core; with --full, cores + 1)")
    parser.add_argument("--label", action="append", choices=LABELS, help="only this kind of test; may be repeated")
    parser.add_argument("--only", action="append", metavar="PATTERN",
                        help="only tests whose name contains this shell pattern; may be repeated. "
                             "One that starts with a build, as in 'asan*return', builds only that one")
    options = parser.parse_args()
    if options.jobs is None:
        options.jobs = CORES + 1 if options.tier == FULL else 2 * CORES
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if absent := sorted(set(options.label or ()) - set(labels_of(options.tier))):
        parser.error(f"the {options.tier} tier has no tests with the label {absent[0]}; remove --{options.tier}")
    return options


def source_state():
    """A hash of the commit and the uncommitted changes."""
    done = subprocess.run("git rev-parse HEAD; git diff HEAD", shell=True, capture_output=True)
    return hashlib.sha256(done.stdout).hexdigest()[:12]


def interrupt(_number, _frame):
    for number in INTERRUPTS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def main():
    options = parse_options()
    os.chdir(ROOT)
    for number in INTERRUPTS:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup
            signal.signal(number, interrupt)
    if shutil.which("ccache"):
        os.environ.update(CMAKE_C_COMPILER_LAUNCHER="ccache", CCACHE_BASEDIR=str(ROOT), CCACHE_NOHASHDIR="true", CCACHE_DEPEND="true")

    logs = ROOT / "build/test-logs" / options.tier
    if not (options.resume or options.label or options.only):  # trying one test must not discard hours of results
        shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True, exist_ok=True)
    started = time.monotonic()
    results = Results(logs, source_state(), options.resume)
    scheduler = Scheduler(results, logs, {CPU: CORES, LAB: options.jobs})
    tier = Tier(options.tier, options.label or LABELS, options.only, logs)
    try:
        scheduler.run(tier.set_up())
        scheduler.run(tier.first_jobs())
    except KeyboardInterrupt:
        print("\ninterrupted; add --resume to continue")
        return 130
    if options.only and not any(tier.is_wanted(name) for name in results.verdicts):
        results.add("--only", Result(FAIL, f"no test of the {options.tier} tier matches"))
    results.repeat_failures()
    print(f"\n{options.tier} tier: {time.monotonic() - started:.0f} s")
    return 0 if results.summarize() else 1


if __name__ == "__main__":
    sys.exit(main())
