"""How a test asserts and waits: check() ends it at once, expect() lets it go on, and retry() waits for a condition."""
import os
import shutil
import sys
import time

failed = []  # what expect() has found; a test that uses it ends with finish()


class ApiError(Exception):
    """A JetStream request that failed or had no response."""


def report(what, is_true, *evidence):
    print(time.strftime("%T"), "ok  " if is_true else "FAIL", what, *([] if is_true else evidence), flush=True)


def check(what, is_true, evidence=""):
    report(what, is_true)
    if not is_true:
        sys.exit(f"{what}: {evidence}")


def expect(what, is_true, *evidence):
    report(what, is_true, *evidence)
    if not is_true:
        failed.append(what)


def finish():
    """Ends the test. It fails if an expectation did."""
    check("every check passed", not failed, "; ".join(failed))
    sys.exit(0)


def has_strace() -> bool:
    """Without it a test skips what it would trace or slow down. In CI that is a failure."""
    is_installed = shutil.which("strace") is not None
    if not is_installed and os.environ.get("CI") == "true":
        sys.exit("strace is not installed; run scripts/deps")
    return is_installed


def pause(since):
    """Sleeps between two polls of a wait that began at this monotonic time. A long wait polls less often."""
    time.sleep(min(0.5, max(0.1, (time.monotonic() - since) / 10)))


def retry(what, attempt, seconds=120):
    """Calls attempt() until it returns something true, and returns that."""
    since, last = time.monotonic(), None
    while time.monotonic() < since + seconds:
        try:
            if last := attempt():
                return last
        except (OSError, ApiError) as error:
            last = error
        pause(since)
    raise SystemExit(f"{what}: not within {seconds} s; last: {last!r}")
