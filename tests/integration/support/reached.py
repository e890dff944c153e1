"""Reports to the test runner which steps and guards a lab reaches, so that `scripts/test --changed` can choose labs."""
import json
import os
import pathlib

VARIABLE = "FARSHORE_TEST_REACHED"  # the runner's file


def report(names):
    if path := os.environ.get(VARIABLE):
        with open(path, "a", encoding="utf-8") as file:
            file.writelines(name + "\n" for name in names)


def report_guards(plan):
    """Those that have an objection. Every plan evaluates all the others."""
    report({row["id"].partition(":")[0] for row in plan.get("guards") or () if row["state"] != "GO"})


def read_lines(journal):
    """Tests kill runs and damage journals, so a line may be torn."""
    for line in journal.read_bytes().splitlines():
        try:
            yield json.loads(line)
        except ValueError:
            continue


def report_steps(folder):
    """The kinds of the steps that have an outcome in a journal below the folder."""
    for journal in pathlib.Path(folder).glob("**/runs/*.jsonl") if VARIABLE in os.environ else ():
        lines = [line for line in read_lines(journal) if isinstance(line, dict)]
        ended = {line.get("step") for line in lines if line.get("kind") == "outcome"}
        report({step["kind"] for line in lines[:1] for step in line.get("steps", ()) if step["id"] in ended})
