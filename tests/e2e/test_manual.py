"""Every `farshore …` command line in the README and the manual uses only commands, verbs and options that the program has.

The lines are compared with the help, and never run. Placeholders, values and a transcript's output are not checked.
"""

import functools
import os
import pathlib
import re
import subprocess
import unittest
from collections.abc import Iterator

PROGRAM = os.environ["FARSHORE"]
SOURCE = pathlib.Path(os.environ["FS_SOURCE_DIR"])

BLOCK_OR_SPAN = re.compile(r"^ *(?P<fence>```+)(?P<language>\w*)\n(?P<block>.*?)^ *(?P=fence)|`(?P<span>[^`]+)`", flags=re.M | re.S)
# The program's name where a shell, sudo, systemd or `kubectl exec … --` expects a command, and the rest of that command.
COMMAND = re.compile(r"(?:^|[|&;(]|\s--\s|Exec\w+=[-+]?)\s*(?:(?:sudo(?: -u \S+)?|env|exec|timeout \S+|\w+=\S*)\s+)*"
                     r"""(?:[\w~$./-]*/)?farshore(?![\w.:/-])((?: +(?:"[^"]*"|'[^']*'|[^\s|&;()<>#"'])+)*)""")
WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\S)+""")
NAME = re.compile(r"[a-z][a-z-]*")


@functools.cache
def help_of(*words: str) -> str:
    return subprocess.run([PROGRAM, *words, "--help"], capture_output=True, text=True, timeout=60, check=True).stdout


def options_of(*words: str) -> dict[str, bool]:
    """Each option that this help names, and whether it takes a value."""
    text = help_of(*words)
    options = {name: bool(value) for name, value in re.findall(r"(?:^  |\[)(--[a-z-]+)( [A-Z])?", text, flags=re.M)}
    for name, letter in re.findall(r"^  (--[a-z-]+).*also (-\w)$", re.sub(r"\n {25}", " ", text), flags=re.M):
        options[letter] = options[name]
    return options


def global_options() -> dict[str, bool]:
    return options_of("help")


def names_after(*words: str) -> set[str]:
    """The names that may follow these words. No names means that the operands are free, such as files."""
    if words in ((), ("help",)):
        return set(re.findall(r"^  farshore ([a-z]+)", help_of(), flags=re.M))
    if words in (("plan",), ("run",), ("lab", "fault")):
        return set(re.findall(r"^  ([a-z]+) ", help_of(*words), flags=re.M)) - {"preview", "execute"}
    if words == ("drill",):
        return {"all", "list", *re.findall(r"^  ([a-z-]+)  ", help_of("drill").partition("Drills:")[2].partition("\n\n")[0], flags=re.M)}
    return set(NAME.findall(help_of(*words).partition("\n")[0])[2:]) if len(words) == 1 else set()


def mistakes(arguments: str) -> Iterator[str]:
    path: tuple[str, ...] = ()
    used, has_operand = [], False
    words = iter(WORD.findall(arguments))
    for word in words:
        if word == "--":
            break
        if re.match(r"--?[a-zA-Z]", word):
            used.append(word.partition("=")[0])
            if "=" not in word and {**global_options(), **options_of(*path)}.get(word):
                next(words, None)
        elif has_operand or not NAME.fullmatch(word) or not names_after(*path):
            has_operand = True
        elif word not in names_after(*path):
            yield f"`{' '.join(('farshore', *path))}` has no `{word}`"
            return
        elif len(path) < 2 and path != ("help",):
            path += (word,)
        else:
            has_operand = True
    if path or not has_operand:  # else the command is a placeholder
        known = {**global_options(), **options_of(*path)}
        yield from (f"`{' '.join(('farshore', *path))}` does not take {name}" for name in used if name not in known)


def command_lines(page: str) -> Iterator[tuple[int, str]]:
    """The arguments of each command line, with the line on which its code block or span begins."""
    for found in BLOCK_OR_SPAN.finditer(page):
        if found["language"] in ("json", "markdown"):
            continue
        if found["span"]:
            lines = [" ".join(found["span"].split())]
        else:
            lines = [line.strip() for line in found["block"].replace("\\\n", " ").splitlines()]
        if found["language"] == "console":
            lines = [line for line in lines if line.startswith("$ ")]
        for line in lines:
            for arguments in COMMAND.findall(line.removeprefix("$ ")):
                yield page.count("\n", 0, found.start()) + 1, arguments


def findings(page: str) -> list[str]:
    return [f"{line}: {mistake}" for line, arguments in command_lines(page) for mistake in mistakes(arguments)]


class Manual(unittest.TestCase):
    def test_every_command_line_is_one_of_the_program(self) -> None:
        paths = (SOURCE / "README.md", *SOURCE.glob("docs/**/*.md"))
        pages = {path.relative_to(SOURCE): path.read_text(encoding="utf-8") for path in paths}
        self.assertGreater(sum(len(list(command_lines(text))) for text in pages.values()), 200)
        found = [f"{path}:{finding}" for path, text in sorted(pages.items()) for finding in findings(text)]
        self.assertEqual(len(found), 0, "\n" + "\n".join(found))

    def test_mistakes_are_found(self) -> None:
        for page in ("`farshore statsu`", "`farshore plan failvoer`", "`farshore status\n--force`", "`farshore plan fence --max-erase 1`",
                     "`farshore config chekc`", "`farshore lab up --json`", "`farshore lab fault explode rg1`", "`farshore drill flood`",
                     "`farshore -c a.yaml statsu`", "```sh\nsudo -u nats A=b /usr/bin/farshore gate \\\n  --stor x\n```",
                     "```console\n$ true && farshore check --watch | less\n```", "```ini\nExecStart=/usr/bin/farshore observ\n```"):
            self.assertEqual(len(findings(page)), 1, page)

    def test_values_placeholders_and_output_are_no_mistakes(self) -> None:
        for page in ('`farshore run failover --confirm "a --b c" --reason test`', "`farshore COMMAND --json`", "`farshore replay today`",
                     "`farshore gate --store x -- nats-server --js`", "`farshore status --json | jq --raw-output .`", "`farshore-lab x`",
                     "```console\n$ farshore status  # or --nothing\nfarshore would use 21 streams\n```",
                     "````markdown\n```\n```\n| detected | farshore declared the region DOWN |\n````"):
            self.assertEqual(findings(page), [], page)


if __name__ == "__main__":
    unittest.main()
