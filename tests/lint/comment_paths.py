#!/usr/bin/env python3
"""comment_paths.py - the files and folders that comments name exist.

Why:   comments shorten paths, as in core/plan/plan.c, and references.py checks only those that begin at the root.
How:   a path must be the end of a real one. `*` and a placeholder in capitals stand for any text.
Rules: comments also name files of other projects, such as nats.c and server/stream.go. So a word counts as our path
       only if it begins with a top folder or a module, or if it is a C or Python file whose name has an underscore
       or that is in one of our folders. The files of exempt.txt are not read.
Usage: comment_paths.py ROOT    prints file:line: message for each finding; exit 1 when there is one
"""
import fnmatch
import pathlib
import re
import sys
from collections.abc import Iterator

READ = ("cmake", "include", "scripts", "src", "tests")
TOP = (*READ, "keymaps", "packaging", "themes")
DATA = ("tests/fixtures/", "tests/fuzz/corpus/", "tests/golden/")
SOURCE_SUFFIXES = (".c", ".h", ".py")

# Strings are matched too, so that no comment begins inside one.
STRING = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*\''''
C_COMMENT = re.compile(rf"(?P<comment>/\*.*?\*/|//[^\n]*)|{STRING}", re.S)
SCRIPT_COMMENT = re.compile(rf'(?P<comment>^ *""".*?"""|(?<!\S)#[^\n]*)|""".*?"""|{STRING}', re.S | re.M)
WORD = re.compile(r"(?<![\w/.$}>~*-])\w(?:[\w./*-]*[\w*])?")
PLACEHOLDER = re.compile(r"[A-Z]{3,}(?:_[A-Z]+)*")


class Project:
    """The paths of a project, and each of their ends."""

    def __init__(self, root: pathlib.Path) -> None:
        paths = [path for top in TOP for path in sorted((root / top).rglob("*"))]
        self.files = [path for path in paths if path.is_file()]
        self.folder_names = {path.name for path in paths if path.is_dir()}
        self.roots = {*TOP, *(path.name for path in root.glob("src/*") if path.is_dir())}
        parts = [path.relative_to(root).parts for path in paths]
        self.ends = {"/".join(path[start:]) for path in parts for start in range(len(path))}

    def is_ours(self, word: str) -> bool:
        first, slash, _ = word.partition("/")
        if slash and first in self.roots:
            return True
        return word.endswith(SOURCE_SUFFIXES) and (first in self.folder_names if slash else "_" in word)

    def has(self, word: str) -> bool:
        return word in self.ends or bool(fnmatch.filter(self.ends, PLACEHOLDER.sub("*", word)))


def comment_words(path: pathlib.Path) -> Iterator[tuple[int, str]]:
    """Each word in the file's comments and docstrings, with its line number."""
    if path.suffix not in (*SOURCE_SUFFIXES, ".go", ".cmake", ".sh", ".txt", ""):
        return
    text = path.read_text(encoding="utf-8", errors="replace")
    line, counted = 1, 0
    for match in (C_COMMENT if path.suffix in (".c", ".h", ".go") else SCRIPT_COMMENT).finditer(text):
        if match["comment"]:
            line += text.count("\n", counted, match.start())
            counted = match.start()
            for number, part in enumerate(match["comment"].split("\n"), start=line):
                yield from ((number, word) for word in WORD.findall(part))


def check(root: pathlib.Path) -> list[str]:
    project = Project(root)
    exempt = set((root / "tests/lint/exempt.txt").read_text(encoding="utf-8").splitlines())
    findings = []
    for path in project.files:
        name = path.relative_to(root).as_posix()
        if name.startswith(READ) and not name.startswith(DATA) and name not in exempt:
            findings += [f"{name}:{line}: {word} does not exist" for line, word in comment_words(path)
                         if project.is_ours(word) and not project.has(word)]
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
