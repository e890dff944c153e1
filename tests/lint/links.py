#!/usr/bin/env python3
"""links.py - every link and source path in the manual leads somewhere.

Usage: links.py ROOT    prints file:line: message for each finding; exit 1 when there is one
"""
import pathlib
import re
import sys
from collections.abc import Iterator

LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)")
PATH = re.compile(r"(?<![\w/.$-])((?:src|include|tests|scripts)/[\w./-]*\w)(?![\w/.-]*[A-Z])")


def anchors(page: pathlib.Path) -> set[str]:
    """The anchors that GitHub gives the headings outside code blocks."""
    prose = re.sub(r"^```.*?^```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", prose, flags=re.M)}


def check_links(page: pathlib.Path, text: str) -> Iterator[str]:
    for name, anchor in LINK.findall(text):
        target = page.parent / name if name else page
        if not target.is_file():
            yield f"{name} does not exist"
        elif anchor and anchor not in anchors(target):
            yield f"{target.name} has no heading #{anchor}"


def check_line(root: pathlib.Path, page: pathlib.Path, line: str) -> Iterator[str]:
    yield from check_links(page, line)
    for name in PATH.findall(line):
        if not re.search("[A-Z]{4}", name) and not (root / name).exists():  # capitals are placeholders
            yield f"{name} does not exist"


def check(root: pathlib.Path) -> list[str]:
    return [f"{page.relative_to(root)}:{number}: {message}"
            for page in sorted([*root.glob("*.md"), *root.glob("docs/**/*.md"), *root.glob("tests/*.md")])
            for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), start=1)
            for message in check_line(root, page, line)]


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
