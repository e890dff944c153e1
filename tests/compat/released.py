"""What the tests of compatibility share: running the program, and reading its JSON and its help."""
import json
import re
import subprocess
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
FIXTURES = TESTS / "fixtures" / "0.1.0"


def parse_documents(text):
    """The JSON documents of a text that has one, or one on each line."""
    documents, rest = [], text.strip()
    while rest:
        document, end = json.JSONDecoder().raw_decode(rest)
        documents.append(document)
        rest = rest[end:].lstrip()
    return documents


def walk(value, path):
    """(path, value) of a value and of all that it contains. A path looks like `status.regions[].name`."""
    yield path, value
    if isinstance(value, dict):
        for key, member in value.items():
            yield from walk(member, f"{path}.{key}")
    elif isinstance(value, list):
        for item in value:
            yield from walk(item, f"{path}[]")


def paths_of(output, documents):
    return {path for document in documents for path, _ in walk(document, output)}


def output_of(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=240, **options).stdout


def flags_of(farshore, command):
    """The flags in a command's --help; one that takes a value ends in `=`."""
    text = output_of(farshore, *command.split(), "--help")
    return {flag + "=" * bool(value) for flag, value in re.findall(r"^  (--[a-z-]+)( [A-Z])?", text, re.MULTILINE)}
