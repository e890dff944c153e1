"""The part of a `type: exec` DNS provider that does not depend on the DNS service.

Subclass Zone and pass it to serve(). The protocol is in docs/reference/formats.md, "Exec provider".
"""
import abc
import ipaddress
import json
import re
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]
Key = tuple[str, str]  # a name in lower case with its final dot, and a type


class Failure(Exception):
    """Ends the request with a result other than "ok"."""

    def __init__(self, result: str, message: str) -> None:
        super().__init__(message)
        self.result = result


@dataclass
class RecordSet:
    ttl_s: int = 0
    values: list[str] = field(default_factory=list)  # empty if the record does not exist
    native: Json = field(default_factory=dict)  # the record as the service returned it
    unsupported: str = ""  # why the record cannot be flipped


@dataclass
class Change:
    key: Key
    current: RecordSet
    ttl_s: int
    values: list[str]


class Zone(abc.ABC):
    @abc.abstractmethod
    def fetch(self) -> dict[Key, RecordSet]:
        """Return every record set of the zone."""

    @abc.abstractmethod
    def write(self, changes: list[Change]) -> None:
        """Make the changes on the condition that each record still is `current`; otherwise fail as "stale"."""

    @abc.abstractmethod
    def write_mismatched(self, change: Change) -> None:
        """Write the record's current values on a condition that cannot hold."""


def run_cli(argv: list[str], results: dict[str, str]) -> Any:
    """Run a CLI and parse its JSON. `results` maps patterns of its error messages to results."""
    try:
        done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    except OSError as error:
        raise Failure("refused", f"cannot run {argv[0]}: {error.strerror}") from error
    if done.returncode == 0:
        return json.loads(done.stdout or "null")
    message = " ".join(done.stderr[max(done.stderr.find("ERROR:"), 0):].split())
    result = next((result for pattern, result in results.items() if re.search(pattern, message)), "unknown")
    raise Failure(result, message or f"{argv[0]} failed with status {done.returncode}")


def canonical(kind: str, values: list[str]) -> set[str]:
    if kind == "CNAME":
        return {value.lower().rstrip(".") for value in values}
    return {str(ipaddress.ip_address(value)) for value in values}


def find(sets: dict[Key, RecordSet], record: Json) -> RecordSet:
    found = sets.get((record["name"], record["type"]), RecordSet())
    if found.unsupported:
        raise Failure("unsupported", f"{record['name']} {found.unsupported}")
    return found


def has_state(sets: dict[Key, RecordSet], change: Json, state: str) -> bool:
    found, wanted = find(sets, change), change[state]
    return (canonical(change["type"], found.values) == canonical(change["type"], wanted["values"])
            and (not found.values or found.ttl_s == wanted["ttl_s"]))


def changes_of(sets: dict[Key, RecordSet], request: Json) -> list[Change]:
    return [Change((one["name"], one["type"]), find(sets, one), one["after"]["ttl_s"], one["after"]["values"])
            for one in request["changes"]]


def read(zone: Zone, request: Json) -> Json:
    sets = zone.fetch()
    return {"records": [{**one, "ttl_s": find(sets, one).ttl_s, "values": find(sets, one).values} for one in request["records"]]}


def snapshot(zone: Zone, _: Json) -> Json:
    return {"text": "\n".join(json.dumps(one.native) for one in zone.fetch().values())}


def swap(zone: Zone, request: Json) -> Json:
    try:
        sets = zone.fetch()
    except Failure as failure:  # Nothing has been written yet, so the outcome is known.
        raise Failure("refused" if failure.result == "unknown" else failure.result, str(failure)) from failure
    for change in request["changes"]:
        if not has_state(sets, change, "before"):
            found = find(sets, change)
            raise Failure("stale", f"{change['name']} is {' '.join(found.values) or 'missing'} with TTL {found.ttl_s}")
    try:
        zone.write(changes_of(sets, request))
    except Failure as failure:
        if failure.result != "stale":
            raise
        # A CLI may resend a request whose response was lost. The condition then fails because of our own write.
        try:
            sets = zone.fetch()
        except Failure as second:
            raise Failure("unknown", str(second)) from second
        if not all(has_state(sets, change, "after") for change in request["changes"]):
            raise
    return {}


def check_access(zone: Zone, request: Json) -> Json:
    """The service checks permissions before conditions, so a failed condition proves write permission."""
    for change in changes_of(zone.fetch(), request):
        if not change.current.values:
            raise Failure("unknown", f"{change.key[0]} does not exist, so write permission cannot be tested")
        try:
            zone.write_mismatched(change)
        except Failure as failure:
            if failure.result != "stale":
                raise
    return {"message": "a write that cannot match was rejected for its condition, not for its permissions"}


def serve(open_zone: Callable[[str], Zone]) -> None:
    """Handle one request. Any other exception ends the program with status 1, which farshore takes as unknown."""
    operations = {"read": read, "swap": swap, "snapshot": snapshot, "check_access": check_access}
    request = json.load(sys.stdin)
    try:
        if request["version"] != 1 or request["operation"] not in operations:
            raise Failure("unsupported", "unknown version or operation")
        if "zone" not in request:
            raise Failure("refused", "the provider needs a `zone` in farshore's configuration")
        response = {"result": "ok", **operations[request["operation"]](open_zone(request["zone"]), request)}
    except Failure as failure:
        response = {"result": failure.result, "message": str(failure)}
    print(json.dumps({"version": 1, **response}))
