"""Reads the ```console blocks of a page of the manual, so that a test can run their commands and compare their output.

    for command in manual.read_commands("docs/start/setup.md"):
        done = subprocess.run(command.text, shell=True, ...)
        expect(f"{command} prints what the page shows", not manual.find_missing(command.shown, done.stdout), done.stdout)

In a block, a command begins with "$ ", and continues after a backslash. The lines up to the next command are its output.
"""
import dataclasses
import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[3]
CUT = "…"  # a line, or a part of one, that the page leaves out
PATH = r"(?<![\w.:/])(?:~|\.)?/[\w.@/…-]*[\w/…]"
KEY = r"\b[A-Z2-7]{56}\b"  # a public nkey
NUMBER = r"\d+(?:[.,:]\d+)*"
VARYING = re.compile(f"({PATH}|{KEY})|({NUMBER})|({CUT})|( +)")


@dataclasses.dataclass
class Command:
    page: str
    line: int
    text: str  # without "$ ", and in one line
    shown: list = dataclasses.field(default_factory=list)  # the lines of output on the page

    def __str__(self):
        return f"{self.page}:{self.line}: `{self.text}`"


def read_commands(page):
    """The commands of a page, whose path is relative to the source tree, in their order."""
    commands, indent, has_command = [], None, False
    for number, raw in enumerate((SOURCE / page).read_text(encoding="utf-8").splitlines(), 1):
        if indent is None:
            if raw.strip() == "```console":
                indent, has_command = raw.index("`"), False
            continue
        line = raw[indent:]
        if line == "```":
            indent = None
        elif line.startswith("$ "):
            commands.append(Command(page, number, line[2:]))
            has_command = True
        elif not has_command:
            raise SystemExit(f"{page}:{number}: a console block must begin with a command")
        elif commands[-1].text.endswith("\\"):
            commands[-1].text = commands[-1].text[:-1].rstrip() + " " + line.strip()
        else:
            commands[-1].shown.append(line)
    return commands


def make_pattern(shown):
    """Matches a whole line that differs from this one only in numbers, paths, keys, spacing and what CUT stands for.

    A digit that is part of a name, as in rg1, must be the same.
    """
    shown, pattern, end = shown.strip(), "", 0
    for found in VARYING.finditer(shown):
        if found[2] and found.start() > 0 and shown[found.start() - 1].isalpha():
            continue
        pattern += re.escape(shown[end:found.start()]) + (r"\S+", NUMBER, ".*", " +")[found.lastindex - 1]
        end = found.end()
    return re.compile(pattern + re.escape(shown[end:]))


def find_missing(shown, output):
    """The shown lines that the real output lacks, or has in another order."""
    lines, start, missing = [line.strip() for line in output.splitlines()], 0, []
    for line in shown:
        if line.strip() in ("", CUT):
            continue
        pattern = make_pattern(line)
        at = next((index for index in range(start, len(lines)) if pattern.fullmatch(lines[index])), None)
        if at is None:
            missing.append(line)
        else:
            start = at + 1
    return missing
