#!/usr/bin/env python3
"""Rewrite the files that are generated from the program: the man pages, the JSON Schema and the completion scripts.

Usage: scripts/man.py FARSHORE            update them
       scripts/man.py FARSHORE --check    exit with 1 if that would change one
"""
import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
COMPLETIONS = {"bash": "farshore.bash", "zsh": "_farshore", "fish": "farshore.fish"}
BEGIN, END = '.\\" BEGIN the output of scripts/man.py\n', '.\\" END the output of scripts/man.py\n'
OPTION = re.compile(r"  (--[a-z-]+)(?: (\S+))?\s{2,}(.+)")
WRAPPED = re.compile(r"\n {25}(?=\S)")  # between the lines of one option
GLOBAL = "\nGlobal options:\n"


def escape(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("`", "\\(ga")
    return "\\&" + text if text.startswith((".", "'")) else text


def options(text: str) -> Iterator[str]:
    lines = WRAPPED.sub(" ", text).splitlines()
    for name, value, meaning in (found.groups() for line in lines if (found := OPTION.fullmatch(line))):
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


def verb(text: str) -> Iterator[str]:
    """Only the names of its options, which the section of `plan` explains."""
    usage, summary, about, example, own = re.match(r"(.*?)\n  (.*?)\n\n(.*?)\nExample:\n(.*?)\n(.*)", text, flags=re.DOTALL).groups()
    yield f".SS {escape(usage.removeprefix('farshore plan ').removesuffix(' [OPTIONS]'))}"
    yield escape(summary[0].upper() + summary[1:] + ".")
    yield from prose(about)
    yield ".PP"
    yield escape("Options: " + ", ".join(found[1] for found in OPTION.finditer(WRAPPED.sub(" ", own))) + ".")
    yield ".PP"
    yield from prose(example)


def output_of(*arguments: str) -> str:
    return subprocess.run(arguments, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout


def commands(program: str) -> Iterator[str]:
    overview = output_of(program, "help")
    console, _, shared = overview.partition(GLOBAL)
    yield ".SH OPTIONS"
    yield ".SS Global options"
    yield from options(shared)
    yield ".SS Options of the console"
    yield from options(console)
    yield ".SH COMMANDS"
    for name in re.findall(r"^  farshore ([a-z]+)", overview, flags=re.MULTILINE):
        yield from command(output_of(program, "help", name))
    yield ".SH VERBS"
    for name in re.findall(r"^  ([a-z]+)  ", output_of(program, "help", "plan"), flags=re.MULTILINE):
        yield from verb(output_of(program, "help", "plan", name))
    yield ".SH CONFIGURATION"
    yield "The file is YAML."
    yield ".BR farshore.yaml (5)"
    yield "lists its keys."


def mapping_name(schema: dict[str, Any]) -> str | None:
    """The definition that a key's value, or each entry of its list, refers to."""
    found = re.search(r'"#/definitions/([^"]+)"', json.dumps(schema))
    return found[1] if found else None


def config_keys(schema: dict[str, Any]) -> Iterator[str]:
    """A section for each mapping. One that several keys share, such as a login, is listed once."""
    mappings = {"": schema, **schema["definitions"]}
    yield ".SH KEYS"
    for name, mapping in mappings.items():
        yield f".SS {escape(name or 'Top level')}"
        for key, value in mapping["properties"].items():
            if key == "<<":
                continue
            yield ".TP"
            yield f'.BR {escape(key)} " (required)"' if key in mapping.get("required", []) else f".B {escape(key)}"
            yield "\n.br\n".join(escape(part).replace("…", "...") for part in value["description"].split("\n\n"))
            if inner := mapping_name(value):
                yield f".br\nThe keys are listed under\n.BR {escape(inner)} ."


def updated_page(name: str, lines: Iterator[str]) -> str:
    old = (ROOT / name).read_text(encoding="utf-8")
    return old[:old.index(BEGIN)] + BEGIN + "".join(line + "\n" for line in lines) + old[old.index(END):]


def generated_files(program: str) -> dict[str, str]:
    schema = output_of(program, "config", "schema")
    pages = {"docs/farshore.1": commands(program), "docs/farshore.yaml.5": config_keys(json.loads(schema))}
    return {"docs/farshore.schema.json": schema,
            **{name: updated_page(name, lines) for name, lines in pages.items()},
            **{f"packaging/completions/{name}": output_of(program, "completion", shell) for shell, name in COMPLETIONS.items()}}


def main() -> int:
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 64
    code = 0
    for name, text in generated_files(sys.argv[1]).items():
        path = ROOT / name
        if not sys.argv[2:]:
            path.write_text(text, encoding="utf-8")
        elif not path.exists() or path.read_text(encoding="utf-8") != text:
            print(f"{name} is out of date: run scripts/man.py {sys.argv[1]}", file=sys.stderr)
            code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
