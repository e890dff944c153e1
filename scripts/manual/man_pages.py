"""The generated parts of farshore(1) and farshore.yaml(5)."""
from collections.abc import Iterable, Iterator
from typing import Any

from .config_page import mapping_name
from .help_text import Help, Option, Topic

BEGIN, END = '.\\" BEGIN the output of scripts/man.py\n', '.\\" END the output of scripts/man.py\n'


def escape(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("`", "\\(ga")
    return "\\&" + text if text.startswith((".", "'")) else text


def options(entries: list[Option]) -> Iterator[str]:
    for option in entries:
        yield ".TP"
        yield f'.BI "{escape(option.name)} " {escape(option.value)}' if option.value else f".B {escape(option.name)}"
        yield escape(option.meaning)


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


def command(topic: Topic) -> Iterator[str]:
    yield f".SS {escape(topic.usage)}"
    yield escape(topic.summary)
    yield ".PP"
    yield from prose(topic.about)
    yield from options(topic.options)


def verb(topic: Topic) -> Iterator[str]:
    """Only the names of its options, which the section of `plan` explains."""
    yield f".SS {escape(topic.usage.removeprefix('farshore plan '))}"
    yield escape(topic.summary)
    yield from prose(topic.about)
    yield ".PP"
    yield escape("Options: " + ", ".join(option.name for option in topic.options) + ".")
    yield ".PP"
    yield from prose(topic.example)


def commands(texts: Help) -> Iterator[str]:
    yield ".SH OPTIONS"
    yield ".SS Global options"
    yield from options(texts.global_options)
    yield ".SS Options of the console"
    yield from options(texts.console_options)
    yield ".SH COMMANDS"
    for topic in texts.commands:
        yield from command(topic)
    yield ".SH VERBS"
    for topic in texts.verbs:
        yield from verb(topic)
    yield ".SH CONFIGURATION"
    yield "The file is YAML."
    yield ".BR farshore.yaml (5)"
    yield "lists its keys."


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


def updated(old: str, lines: Iterable[str]) -> str:
    """The page, with these lines between its two marks."""
    return old[:old.index(BEGIN)] + BEGIN + "".join(line + "\n" for line in lines) + old[old.index(END):]
