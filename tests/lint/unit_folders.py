#!/usr/bin/env python3
"""unit_folders.py - each unit test is in the folder of its source.

Why:   a contributor looks for the tests of src/core/plan in tests/unit/core/plan.
Rules: src has the test's folder. If the module has a source with the test's name, the test is in that source's folder.
       The files of exempt.txt stay where they are.
Usage: unit_folders.py ROOT    prints file: message for each finding; exit 1 when there is one
"""
import collections
import pathlib
import sys


def check(root: pathlib.Path) -> list[str]:
    exempt = set((root / "tests/lint/exempt.txt").read_text(encoding="utf-8").splitlines())
    folders_of = collections.defaultdict(list)
    for source in sorted(root.glob("src/*/**/*.c")):
        folder = source.parent.relative_to(root / "src")
        folders_of[folder.parts[0], f"test_{source.name}"].append(folder)
    findings = []
    for test in sorted(root.glob("tests/unit/*/**/test_*.c")):
        name, folder = test.relative_to(root).as_posix(), test.parent.relative_to(root / "tests/unit")
        wanted = folders_of[folder.parts[0], test.name]
        if name in exempt or folder in wanted:
            continue
        if wanted:
            findings.append(f"{name}: its source is in src/{wanted[0]}; move the test to tests/unit/{wanted[0]}")
        elif not (root / "src" / folder).is_dir():
            findings.append(f"{name}: src/{folder} does not exist; move the test to the folder of the source that it tests")
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
