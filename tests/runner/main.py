"""Build everything and run the tests of one tier.

  --quick     the release build, its unit and golden tests, and the main journey with real servers: set-up, the loss of a
              region, the failover, the return and the failback. At most 15 minutes on 2 cores, from an empty cache.
  default     also the checks in tests/lint and a whole incident. `--part rest` runs the linters, the unit tests under ASan and
              UBSan, an incident on nats-server 2.12, and a selection of the other tests with servers. CI runs both: at most 55 minutes.
  --extended  also every other test with nats-servers, DNS servers or an API server, incidents on each supported version of
              nats-server, ThreadSanitizer, and 2 s of fuzzing for each target. Takes hours; each --part takes at most one.
  --full      the checklist before a release. Also clang-tidy's analyzer on all files, the static programs, the image, real
              Kubernetes operators, bare Debian systems, and 60 s of fuzzing for each target. Takes hours.

A lab starts only when the cores that it needs at its peak are free. Each result has the job's CPU time and its worst scheduling delay.
A failure is final. A test that fails, and passes with --resume on the same source, is FLAKY, which with CI=true is a failure.
A server that cannot be installed ends the run as a failure. Logs and results.tsv are in build/test-logs/TIER.
Each failed attempt keeps its log in a folder of build/test-logs/failed, with a lab's server logs, journals and recordings.
"""
import argparse
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import time

import costs
import lab_coverage
import selection
from jobs import FAIL, SKIP, Result
from results import Results
from scheduler import Scheduler
from tiers import CORES, DEFAULT, EXTENDED, EXTENDED_PARTS, FULL, LABELS, QUICK, REST, ROOT, Tier, labels_of

INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def parse_options():
    parser = argparse.ArgumentParser("scripts/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    tier = parser.add_mutually_exclusive_group()
    for name in (QUICK, EXTENDED, FULL):
        tier.add_argument(f"--{name}", dest="tier", action="store_const", const=name, default=DEFAULT, help="see above")
    parser.add_argument("--part", choices=(REST, *EXTENDED_PARTS), help="the rest of the default tier, or a part of --extended")
    parser.add_argument("--resume", action="store_true", help="skip what passed in the last run of this tier")
    parser.add_argument("--jobs", type=float, default=CORES, metavar="CORES",
                        help="the cores that tests may fill, such as 0.5 on a busy machine (default: all)")
    parser.add_argument("--save-costs", action="store_true",
                        help="write the times of the jobs that passed, and what the labs covered, to costs.tsv and coverage.tsv")
    parser.add_argument("--label", action="append", choices=LABELS, help="only this kind of test; may be repeated")
    chosen = parser.add_mutually_exclusive_group()
    chosen.add_argument("--only", action="append", metavar="PATTERN",
                        help="only tests whose name contains this shell pattern, and what they need; may be repeated. "
                             "One that starts with a build, as in 'asan*return', selects that build")
    chosen.add_argument("--changed", action="store_true",
                        help="only the linters, and the tests of the files that differ from main: a source's unit tests, "
                             "the labs that cover a step or a guard, or a test itself")
    options = parser.parse_args()
    if options.jobs <= 0:
        parser.error("--jobs must be above 0")
    if options.part == REST and options.tier != DEFAULT:
        parser.error(f"{REST} is a part of the default tier; remove --{options.tier}")
    if options.part in EXTENDED_PARTS and options.tier != EXTENDED:
        parser.error(f"{options.part} is a part of --extended; add that option")
    if absent := sorted(set(options.label or ()) - set(labels_of(options.tier))):
        parser.error(f"the {options.tier} tier has no tests with the label {absent[0]}; remove --{options.tier}")
    return options


def source_state():
    """The commit, and a hash of the uncommitted changes if there are any."""
    commit, changes = (subprocess.run(command, shell=True, capture_output=True).stdout
                       for command in ("git rev-parse --short=12 HEAD", "git diff HEAD"))
    return commit.decode().strip() + ("+" + hashlib.sha256(changes).hexdigest()[:8] if changes else "")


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

    logs = ROOT / "build/test-logs" / "-".join(filter(None, (options.tier, options.part)))
    if not (options.resume or options.label or options.only or options.changed):  # trying one test must not discard hours of results
        shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True, exist_ok=True)
    slowness = costs.slowness()  # while no job runs
    started = time.monotonic()
    results = Results(logs, source_state(), options.resume)
    scheduler = Scheduler(results, logs, options.jobs, logs.parent / "failed")
    tier = Tier(options.tier, options.label or LABELS, options.only, logs, options.part,
                selection.changed_files(ROOT) if options.changed else None)
    try:
        scheduler.run(tier.start())
    except KeyboardInterrupt:
        print("\ninterrupted; add --resume to continue")
        return 130
    if options.only and not results.count(FAIL) and not any(tier.is_wanted(name) for name in results.verdicts):
        results.add("--only", Result(FAIL, f"no test of the {options.tier} tier matches"))
    results.repeat_failures()
    covered = {name: lab_coverage.reached_by(result.log) for name, result in results.passed.items()
               if result.log and lab_coverage.report_of(result.log).exists()}
    lab_coverage.save(covered, lab_coverage.LOCAL)
    if options.save_costs:
        lab_coverage.save(covered, lab_coverage.PATH)
        is_partial = any((options.resume, options.part, options.label, options.only, options.changed, results.count(FAIL, SKIP)))
        costs.save({name: costs.Cost(result.seconds, result.cpu_s, result.peak_cores)
                    for name, result in results.passed.items() if name in tier.tests}, options.tier in (EXTENDED, FULL) and not is_partial)
    print(f"\n{options.tier} tier: {time.monotonic() - started:.0f} s, CPU {sum(os.times()[:4]):.0f} s, "
          f"on a machine that needs {slowness:.2f} times the CPU time of the reference")
    return 0 if results.summarize() else 1


if __name__ == "__main__":
    sys.exit(main())
