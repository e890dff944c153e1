"""docs/reference/configuration-keys.md, from the JSON Schema."""
import json
import re
from collections.abc import Iterator
from typing import Any

from . import markdown
from .markdown import inline, paragraph, table

Schema = dict[str, Any]

# A key's help has its default in parentheses, at the end of a clause. A provider's type stands there too: "(exec; 30s)".
REMARK = re.compile(r" \(([^()]*)\)(?=;|$)")
TYPES = (("a whole number", "integer"), ("a duration such as 90s or 5m", "duration"), ("a size such as 512MiB or 4GiB", "size"),
         ("true or false", "boolean"), ("a name of letters, digits, - _ and .", "name"), ("a file path", "path"),
         ("account/stream, where a trailing * matches any suffix", "stream pattern"), ("A list; each entry is", "list:"))

INTRODUCTION = """This page lists every key of `farshore.yaml` with its type, its default and its meaning. Use it to look up a key.
[Configuration](configuration.md) has the reasons and examples, and [`farshore config init`](../guide/configure.md#write-a-configuration)
writes a first file for you."""
LEGEND = """A *name* consists of letters, digits, `-`, `_` and `.`. A *stream pattern* is `ACCOUNT/STREAM`, where a final `*` matches any
ending. A *duration* looks like `90s` or `5m`, and a *size* like `512MiB`; [other spellings](configuration.md#how-values-are-written) work
too. A relative *path* starts at the file's folder. Keys of the same shape share one table: for example, every login has the keys of
[`nats.view`](#natsview). Keys that differ only in the ending `_file`, `_env` or `_command` share one row, and say [where a secret
comes from](configuration.md#where-secrets-come-from)."""
SECRET_SOURCE = re.compile(r"_(env|command)$")


def mapping_name(schema: Schema) -> str | None:
    """The definition that a key's value, or each entry of its list, refers to."""
    found = re.search(r'"#/definitions/([^"]+)"', json.dumps(schema))
    return found[1] if found else None


def choices(value: Schema) -> list[str]:
    return value.get("anyOf", [{}])[0].get("enum", [])


def type_of(value: Schema) -> str:
    if inner := mapping_name(value):
        link = f"[`{inner}`](#{inner.replace('.', '')})"
        return f"list of {link}" if '"array"' in json.dumps(value) else link
    if choices(value):
        return ", ".join(f"`{word}`" for word in choices(value))
    text = value["description"].partition("\n\n")[2].removeprefix("The value is ").removesuffix(".")
    for long, short in TYPES:
        text = text.replace(long, short)
    text = re.sub(r"^(\w+) and at most", r"\1, at most", re.sub(r"at least (.*) and at most", r"\1 to", text))
    text = re.sub(r"(?<=\d[dhm])00[hms]", "", text)
    return inline(re.sub(r"(^|(?<=list: ))([Aa]n?|the) ", "", text))


def meaning_and_default(value: Schema, types: list[str]) -> tuple[str, str]:
    """`types` are the values of the mapping's key `type`."""
    meaning, default = value["description"].partition("\n\n")[0], ""
    if remark := REMARK.search(meaning):
        meaning, default = REMARK.sub("", meaning, count=1), remark[1]
        first, _, rest = default.partition("; ")
        if first in types:
            meaning, default = f"{meaning}; only for the type `{first}`", rest
    if stated := re.search(r"; default ([\w-]+)", meaning):
        meaning, default = meaning.replace(stated[0], ""), stated[1]
    return meaning.replace("; a trailing * matches any suffix", ""), default or ("false" if value.get("default") is False else "")


def keys(mapping: Schema) -> str:
    types = choices(mapping["properties"].get("type", {}))
    rows: dict[str, list[str]] = {}
    for key, value in mapping["properties"].items():
        if (first := rows.get(SECRET_SOURCE.sub("_file", key))) is not None:
            first[0] += f", `{key}`"
        elif key != "<<":
            meaning, default = meaning_and_default(value, types)
            default = "**required**" if key in mapping.get("required", []) else inline(default)
            rows[key] = [f"`{key}`", type_of(value), default, inline(meaning)]
    return table(("key", "type", "default", "meaning"), rows.values())


def blocks(schema: Schema) -> Iterator[str]:
    yield paragraph(INTRODUCTION)
    yield paragraph(LEGEND)
    yield "## Top level"
    yield keys(schema)
    for name, mapping in schema["definitions"].items():
        yield f"{'###' if '.' in name else '##'} {name}"
        yield keys(mapping)


def page(schema: Schema) -> str:
    return markdown.page("Configuration keys", "the output of `farshore config schema`", blocks(schema))
