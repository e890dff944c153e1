#!/usr/bin/env python3
"""one_way.py - keep waits, API subjects and the values of steps with their one owner each.

Why:   a local loop, subject or append has times, limits and mistakes of its own.
Usage: one_way.py ROOT       prints file:line: message for each finding; exit 1 when there is one
"""
import pathlib
import re
import sys
from typing import NamedTuple


class Rule(NamedTuple):
    pattern: str
    places: tuple[str, ...]  # the beginnings of the paths that it applies to
    owner: str  # the one file there that may match
    advice: str


RULES = (
    Rule(r"\b(clock_sleep_ns|clock_nanosleep|nanosleep|usleep|sleep)\(",
         ("src/actions/", "src/discovery/", "src/drill/", "src/failover/", "src/gate/", "src/setup/"), "",
         "wait with base/wait.h, and put the times into base/wait_times.h"),
    Rule(r'"\$(JS\.API|SYS\.REQ)\.', ("include/", "src/"), "include/farshore/core/formats/js_api.h",
         "take the subject from core/formats/js_api.h"),
    Rule(r"\bvalues\[[^]]*\] *=[^=]|\bvalue_count *(\+\+|--|[-+]?=[^=])", ("src/core/plan/",), "src/core/plan/step_builder.c",
         "add a step's values with step_builder.h"),
    Rule(r'"[^"]*\{\\"\w+\\":(\\"|[^"])*%|\b(JOIN|STRBUF_PUT)\(\w+, *"\{\\"',
         ("src/actions/", "src/core/plan/", "src/failover/", "src/setup/"), "", "build JSON with core/util/small_json.h"),
)
COMMENT = re.compile(r'("(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\')|/\*.*?\*/', re.S)


def check(root: pathlib.Path) -> list[str]:
    findings = []
    for path in sorted(path for folder in ("include", "src") for path in (root / folder).rglob("*.[ch]")):
        name = path.relative_to(root).as_posix()
        code = COMMENT.sub(lambda match: match[1] or "\n" * match[0].count("\n"), path.read_text(encoding="utf-8"))
        rules = [rule for rule in RULES if name.startswith(rule.places) and name != rule.owner]
        findings += [f"{name}:{number}: {rule.advice}"
                     for number, line in enumerate(code.splitlines(), start=1) for rule in rules if re.search(rule.pattern, line)]
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
