#!/usr/bin/env python3
"""The program still has all that the last release's manual shows to scripts. surface.txt lists that.

Usage: surface.py FARSHORE            prints what the program lacks, and then exits with 1
       surface.py FARSHORE --write    at a release: writes the list from the manual

Additions need no change of the list. Take an entry out only together with an upgrade step in the changelog.
The goldens stand for the program's JSON and metrics, because their own tests compare them with it.
"""
import collections
import json
import re
import sys
from pathlib import Path

from released import TESTS, flags_of, output_of, parse_documents, paths_of

LIST = Path(__file__).with_name("surface.txt")
HEADER = "# What the last release's manual shows to scripts, as KIND SUBJECT: ITEMS. surface.py writes and tests this list.\n"
REFERENCE = TESTS.parent / "docs" / "reference"
SECTIONS = {"Status": "status", "Check": "check", "Plan": "plan", "Exports": "export"}  # of formats.md, and their goldens
WORD = re.compile(r"[A-Za-z][\w-]*")


def sections_of(page, level):
    """{heading: text} of a reference page, for the headings that match level."""
    prose = re.sub(r"^```.*?^```", "", (REFERENCE / page).read_text(), flags=re.M | re.S)
    parts = re.split(rf"^{level} (.*)$", prose, flags=re.M)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def quoted_words(text):
    return {word for code in re.findall(r"`([^`]+)`", text) for word in WORD.findall(code)}


def config_keys(schema, path="farshore.yaml"):
    for name, member in schema.get("properties", {}).items():
        if WORD.fullmatch(name):  # and not YAML's merge key
            yield f"config {path}", name
        yield from config_keys(member, f"{path}.{name}")
    for name, member in schema.get("$defs", schema.get("definitions", {})).items():
        yield from config_keys(member, name)
    for member in (*schema.get("anyOf", ()), *schema.get("oneOf", ()), *schema.get("allOf", ()), *filter(None, [schema.get("items")])):
        yield from config_keys(member, path)


def json_keys(output):
    documents = [document for path in TESTS.glob(f"golden/{output}/*.json") for document in parse_documents(path.read_text())]
    places = (path.rpartition(".") for path in paths_of(output, documents) if not path.endswith("[]"))
    return {(f"json {parent}", key) for parent, _, key in places if parent}


def metric_labels():
    text = "".join(path.read_text() for path in TESTS.glob("golden/*/*.prom"))
    return {(f"labels {name}", label) for name, pairs in re.findall(r"^(\w+)\{(.*)\} \S+$", text, flags=re.M)
            for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', pairs)}


def source_words():
    """The strings of one word in the source. They stand for the names that only a lab could show in their places."""
    files = [*TESTS.parent.glob("src/**/*.[ch]"), *TESTS.parent.glob("include/**/*.h")]
    return {word for path in files for word in re.findall(rf'"({WORD.pattern})\\?"', path.read_text())}


def shown_by_manual():
    """(subject, item) of each entry."""
    known = source_words()
    for heading, text in sections_of("commands.md", "#{2,4}").items():
        if heading.startswith("farshore") or heading == "Global options":
            command = heading if heading.startswith("farshore") else "farshore"
            listed = re.findall(r"^\| `--[^|]*|^Options .*?\.$", text, flags=re.M | re.S)  # a table's first cell, or a sentence
            for flag, value in re.findall(r"`(--[a-z-]+)( [A-Z])?", " ".join(listed)):
                yield f"options {command}", flag + "=" * bool(value)
            yield f"options {command}", "--help"
    yield from (("names verbs", verb) for verb in re.findall(r"^\| `(\w+)`", sections_of("commands.md", "##")["Verbs"], flags=re.M))
    yield from config_keys(json.loads((REFERENCE.parent / "farshore.schema.json").read_text()))
    yield from (("names metrics", name) for name in re.findall(r"^\| `(farshore_\w+)`", (REFERENCE / "metrics.md").read_text(), flags=re.M))
    yield from metric_labels()
    first_cells = re.findall(r"^\| `([\w-]+)` \|", (REFERENCE / "checks.md").read_text(), flags=re.M)
    yield from (("names checks", name) for name in known.intersection(first_cells))
    for heading, text in sections_of("formats.md", "##").items():
        words = quoted_words(text)
        keys = {entry for entry in json_keys(SECTIONS[heading]) if entry[1] in words} if heading in SECTIONS else set()
        yield from keys
        yield from ((f"names {heading.lower()}", word) for word in (words & known) - {key for _, key in keys})


def write_list():
    items = collections.defaultdict(set)
    for subject, item in shown_by_manual():
        items[subject].add(item)
    rows = [(subject, sorted(found)) for subject, found in sorted(items.items())]
    lines = (f"{subject}: {' '.join(found[at:at + 6])}\n" for subject, found in rows for at in range(0, len(found), 6))
    LIST.write_text(HEADER + "".join(lines))


def find_missing(farshore):
    rows = [line.split(": ") for line in LIST.read_text().splitlines()[1:]]
    listed = {(subject, item) for subject, items in rows for item in items.split()}
    words = source_words()
    found = {(subject, item) for subject, item in listed if subject.startswith("names ") and item in words}
    found |= metric_labels().union(config_keys(json.loads(output_of(farshore, "config", "schema"))), *map(json_keys, SECTIONS.values()))
    for subject in {subject for subject, _ in rows if subject.startswith("options ")}:
        found |= {(subject, flag) for flag in ("--help", *flags_of(farshore, subject.removeprefix("options farshore")))}
    return sorted(listed - found)


def main():
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--write"]):
        sys.exit(__doc__)
    farshore = Path(sys.argv[1]).resolve()
    if sys.argv[2:]:
        write_list()
    missing = find_missing(farshore)
    for subject, item in missing:
        print(f"the program lacks what the manual has shown: {subject}: {item}")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
