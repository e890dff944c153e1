"""A DNS zone in a JSON file, shared by a test and the short-lived programs that stand in for a DNS service."""
import contextlib
import json
import os
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]


class State:
    """`records` maps "NAME TYPE" to {"ttl", "values", "etag"}, and whatever else the service keeps with a record."""

    def __init__(self) -> None:
        self.records: dict[str, Json] = {}
        self.faults: dict[str, int] = {}
        self.requests = self.writes = self.version = 0
        self.script: Json = {}  # for exec_program.py: what to do instead of responding
        self.last_request: Json = {}
        self.race: list[Any] = []  # arguments of put(): a change that arrives just before the next write

    def put(self, name: str, kind: str, ttl_s: int, values: list[str], **more: Any) -> None:
        self.version += 1
        self.records.pop(f"{name} {kind}", None)
        if values or more:
            self.records[f"{name} {kind}"] = {"ttl": ttl_s, "values": values, "etag": f"etag-{self.version}", **more}

    def take(self, fault: str) -> bool:
        left = self.faults.get(fault, 0)
        self.faults[fault] = max(left - 1, 0)
        return left > 0

    def begin_write(self) -> None:
        self.writes += 1
        if self.race:
            self.put(*self.race)
            self.race = []


@contextlib.contextmanager
def opened(path: str) -> Iterator[State]:
    state = State()
    if os.path.exists(path):
        with open(path, encoding="utf-8") as file:
            vars(state).update(json.load(file))
    try:
        yield state
    finally:
        with open(f"{path}.new", "w", encoding="utf-8") as file:
            json.dump(vars(state), file)
        os.replace(f"{path}.new", path)
