#!/usr/bin/env python3
"""Rewrite the generated part of the man page from the program's own help.

Usage: scripts/man.py FARSHORE            update docs/farshore.1
       scripts/man.py FARSHORE --check    exit with 1 if that would change it
"""
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

PAGE = pathlib.Path(__file__).resolve().parents[1] / "docs" / "farshore.1"
BEGIN, END = '.\\" BEGIN the output of scripts/man.py\n', '.\\" END the output of scripts/man.py\n'
OPTION = re.compile(r"  (--[a-z-]+)(?: (\S+))?\s{2,}(.+)")
GLOBAL, KEYS = "\nGlobal options:\n", "\nKeys of the file:\n"


def escape(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("`", "\\(ga")
    return "\\&" + text if text.startswith((".", "'")) else text


def options(text: str) -> Iterator[str]:
    for name, value, meaning in (found.groups() for line in text.splitlines() if (found := OPTION.fullmatch(line))):
        yield ".TP"
        yield f'.BI "{escape(name)} " {escape(value)}' if value else f".B {escape(name)}"
        yield escape(meaning)


def prose(text: str) -> Iterator[str]:
    """Sentences are filled. A line that is indented, or has columns, keeps its layout."""
    is_table = False
    for line in filter(None, text.splitlines()):
        if ("  " in line) != is_table:
            is_table = not is_table
            yield ".nf" if is_table else ".fi"
        yield escape(line)
    if is_table:
        yield ".fi"


def command(text: str) -> Iterator[str]:
    usage, summary, rest = text.partition(GLOBAL)[0].split("\n", 2)
    about, *own_options = re.split(r"^Options.*:$", rest, flags=re.MULTILINE)
    summary = summary.strip()
    yield f".SS {escape(usage.removesuffix(' [OPTIONS]'))}"
    yield escape(summary[0].upper() + summary[1:] + ".")
    yield ".PP"
    yield from prose(about)
    yield from options("".join(own_options))


def generate(program: str) -> Iterator[str]:
    def help_of(*words: str) -> str:
        return subprocess.run([program, "help", *words], stdout=subprocess.PIPE, text=True, check=True).stdout
    overview = help_of()
    console, _, shared = overview.partition(GLOBAL)
    yield ".SH OPTIONS"
    yield ".SS Global options"
    yield from options(shared)
    yield ".SS Options of the console"
    yield from options(console)
    yield ".SH COMMANDS"
    for name in re.findall(r"^  farshore ([a-z]+)", overview, flags=re.MULTILINE):
        yield from command(help_of(name))
    yield ".SH CONFIGURATION"
    yield "The file is YAML. These are its keys, indented as they nest, with their defaults in parentheses:"
    yield ".PP"
    yield from prose(help_of("config").partition(KEYS)[2])


def main() -> int:
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 64
    old = PAGE.read_text(encoding="utf-8")
    new = old[:old.index(BEGIN)] + BEGIN + "".join(line + "\n" for line in generate(sys.argv[1])) + old[old.index(END):]
    if not sys.argv[2:]:
        PAGE.write_text(new, encoding="utf-8")
    elif new != old:
        print(f"{PAGE.name} is out of date: run scripts/man.py {sys.argv[1]}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
