"""Each failed attempt at a job gets a new folder, which no later run changes.

It has the job's log, what it takes to repeat the job, and what a lab has kept (tests/integration/support/evidence.py).
"""
import itertools
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import time

VARIABLE = "FARSHORE_TEST_KEEP"
COLLECTOR = pathlib.Path(__file__).resolve().parents[1] / "integration/support/evidence.py"


def copies_of(log: pathlib.Path) -> pathlib.Path:
    """Where a running lab keeps the copies of its folders."""
    return log.absolute().with_suffix(".kept")


def discard(log: pathlib.Path) -> None:
    shutil.rmtree(copies_of(log), ignore_errors=True)


def collect(log: pathlib.Path, *options: str) -> None:
    """Copies the folders that a lab has not removed itself."""
    if copies_of(log).exists():
        subprocess.run([sys.executable, "-I", "-B", COLLECTOR, *options], env={**os.environ, VARIABLE: str(copies_of(log))}, check=False)


def make_folder(parent: pathlib.Path, name: str) -> pathlib.Path:
    parent.mkdir(parents=True, exist_ok=True)
    for attempt in itertools.count(1):
        try:
            (folder := parent / f"{name}.{attempt}").mkdir()
        except FileExistsError:
            continue
        return folder


def describe_command(command: list[str], cwd: str, env: dict[str, str]) -> str:
    """A line for the shell. The part in it, or an argument, decides a lab's seed."""
    words = ["env", *(f"{name}={value}" for name, value in env.items() if value), *map(str, command)]
    return f"cd {shlex.quote(os.path.abspath(cwd))} && {shlex.join(words)}"


def save(parent: pathlib.Path, log: pathlib.Path, facts: dict[str, str]) -> pathlib.Path:
    """The job's processes must have ended. Returns the new folder."""
    folder, copies = make_folder(parent, log.stem), copies_of(log)
    shutil.copyfile(log, folder / "job.log")
    facts = {"ended": time.strftime("%F %T %z"), **facts}
    (folder / "job.txt").write_text("".join(f"{name}: {value}\n" for name, value in facts.items()), encoding="utf-8")
    collect(log, "--remove")
    for path in list(copies.glob("*")):
        shutil.move(path, folder)
    return folder
