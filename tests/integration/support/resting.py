"""Tells the test runner that a lab only waits, so that other jobs can use the cores that are booked for it."""
import contextlib
import os
import pathlib
from collections.abc import Iterator

VARIABLE = "FARSHORE_TEST_RESTING"  # the runner's file, which exists during the wait


@contextlib.contextmanager
def lend_cores() -> Iterator[None]:
    """For a wait of minutes. The jobs that start meanwhile may still run when it ends."""
    if not (name := os.environ.get(VARIABLE)):
        yield
        return
    pathlib.Path(name).touch()
    try:
        yield
    finally:
        pathlib.Path(name).unlink()
