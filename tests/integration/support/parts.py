"""Long tests are lists of parts, one lab each, so that scripts/test can run and resume them one by one.

FARSHORE_TEST_PART chooses: unset or empty runs every part, a name runs that part, and "?" prints the names.
A test that calls select() has the keyword PARTS in its fs_lab_test().
"""
import collections
import os
import sys
import unittest


def word(value):
    """A function by its name."""
    return "-".join(str(getattr(value, "__name__", value)).replace(",", "").split())


def select(jobs, describe=lambda *job: job):
    """The jobs to run now. A job is a tuple or a single value; describe(*job) gives the words of its name."""
    named, seen = {}, collections.Counter()
    for job in jobs:
        name = "-".join(word(value) for value in describe(*(job if isinstance(job, tuple) else (job,)))
                        if value != os.environ.get("FARSHORE_NATS_SERVER")) or "all"
        seen[name] += 1
        named[name if seen[name] == 1 else f"{name}-{seen[name]}"] = job
    wanted = os.environ.get("FARSHORE_TEST_PART")
    if wanted == "?":
        print("\n".join(named))
        sys.exit(0)
    if wanted and wanted not in named:
        sys.exit(f"there is no part {wanted}, only: {' '.join(named)}")
    return [named[wanted]] if wanted else list(named.values())


def skip(reason: str) -> None:
    """Skip a test method of unittest_main(). If it is the only part that runs, the runner reports a SKIP."""
    if os.environ.get("FARSHORE_TEST_PART"):
        print(f"SKIPPED ALL: {reason}")
    raise unittest.SkipTest(reason)


def unittest_main(case):
    """unittest.main() with each test method of the class as a part."""
    methods = select(name for name in unittest.defaultTestLoader.getTestCaseNames(case)
                     if not getattr(getattr(case, name), "__unittest_skip__", False))
    unittest.main(defaultTest=[f"{case.__name__}.{name}" for name in methods])
