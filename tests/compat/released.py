"""The interface of the released version, and how to compare today's output with it.

A test that has a lab calls check_output() on the JSON that it reads anyway:

    released.check_output("status", json.loads(line))
"""
import collections
import functools
import json
import re
import subprocess
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
FIXTURES = TESTS / "fixtures" / "0.1.0"
TYPE_NAMES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number", type(None): "null"}
GOLDENS = {name: name + "/*.json*" for name in ("status", "check", "plan", "export", "drill")}
LAB_COMMANDS = ["lab up", "lab down", "lab status", "lab fault", "lab audit"]
SERVER_JSON = re.compile(r"plan\.steps\[\]\.values\.\w+")  # its keys are the server's, not farshore's
KEYED_BY_NAME = re.compile(r"lab-status\.workload\.worker\.(acks|acked_seq|consumers)")

# types: those of its values. is_always: every object that can have the key has it.
Key = collections.namedtuple("Key", "types is_always")


def read_table(name):
    """The rows of a tab-separated fixture, without its header."""
    return [line.split("\t") for line in (FIXTURES / name).read_text().splitlines()[1:]]


def parse_documents(text):
    """The JSON documents of a text that has one, or one on each line."""
    documents, rest = [], text.strip()
    while rest:
        document, end = json.JSONDecoder().raw_decode(rest)
        documents.append(document)
        rest = rest[end:].lstrip()
    return documents


def read_documents(folder, pattern):
    return [document for path in sorted(folder.glob(pattern)) for document in parse_documents(path.read_text())]


def walk(value, path):
    """(path, value) of a value and of all that it contains. A path looks like `status.regions[].name`."""
    yield path, value
    if SERVER_JSON.fullmatch(path):
        return
    if isinstance(value, dict):
        for key, member in value.items():
            yield from walk(member, f"{path}.{'*' if KEYED_BY_NAME.fullmatch(path) else key}")
    elif isinstance(value, list):
        for item in value:
            yield from walk(item, f"{path}[]")


def root_of(output, document):
    """`run` and `run return` print two kinds of line: progress, and a result at the end."""
    if output in ("run", "run-return"):
        return f"{output}-{'result' if 'result' in document else 'progress'}"
    return output


def keys_of(output, documents):
    """{path: Key} of some documents of one output."""
    types, counts, objects = collections.defaultdict(set), collections.Counter(), collections.Counter()
    for document in documents:
        for path, value in walk(document, root_of(output, document)):
            types[path].add(TYPE_NAMES[type(value)])
            counts[path] += 1
            objects[path] += isinstance(value, dict)
    return {path: Key(types[path], not path.endswith(("[]", "*")) and counts[path] == objects[path.rpartition(".")[0]]) for path in types}


@functools.cache
def released_keys():
    return {path: Key(set(types.split("|")), presence == "always") for path, types, presence, _ in read_table("json-keys.tsv")}


def differences(output, *documents):
    """What a program that was written for the released output would miss in these documents."""
    released, today = released_keys(), keys_of(output, documents)
    if not released.keys() & today.keys():
        return [f"{output}: no documents, or not a released output"]
    found = []
    for path, key in released.items():
        parent, now = today.get(path.rpartition(".")[0]), today.get(path)
        if key.is_always and parent and "object" in parent.types and not (now and now.is_always):
            found.append(f"{path} is missing")
        # Any value may be unknown, and a key that was only seen as null has no known type.
        if now and key.types != {"null"} and now.types - key.types - {"null"}:
            found.append(f"{path} was {'|'.join(sorted(key.types))}, is {'|'.join(sorted(now.types))}")
    return found


def check_output(output, *documents):
    """Raise AssertionError unless parsed JSON has the released keys and types.

    output: status, check, plan, plan-return, run, run-return, lab-status, lab-audit, reconcile-export, export or drill.
    """
    if found := differences(output, *documents):
        raise AssertionError("the JSON differs from version 0.1.0: " + "; ".join(found))


def metrics_of(text):
    """{name: (type, labels)} of the Prometheus metrics that have a sample in a text."""
    types = dict(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.MULTILINE))
    labels = collections.defaultdict(set)
    for name, pairs in re.findall(r"^(\w+)(\{.*\})? \S+$", text, re.MULTILINE):
        labels[name].update(re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', pairs))
    return {name: (types[name], found) for name, found in labels.items()}


def output_of(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=240, **options).stdout


def flags_of(farshore, command):
    """The flags in a command's --help; one that takes a value ends in `=`."""
    text = output_of(farshore, *command.split(), "--help")
    return {flag + "=" * bool(value) for flag, value in re.findall(r"^  (--[a-z-]+)( [A-Z])?", text, re.MULTILINE)}
