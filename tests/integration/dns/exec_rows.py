"""What the rows of `type: exec` share: a zone in a file, and the checks of the programs in examples/dns."""
import contextlib
import pathlib
import shlex
import sys
from typing import Any

from checks import expect
from provider_row import Row

ROOT = pathlib.Path(__file__).resolve().parents[3]
DOUBLES = ROOT / "tests" / "doubles"
sys.path.insert(0, str(DOUBLES))
import zone_file  # noqa: E402

API, NONE = "api.example.org.", "none.example.org."
OLD, NEW, OTHER = ["192.0.2.10"], ["198.51.100.10"], ["203.0.113.66"]
OK, UNSUPPORTED = 0, 11
SECRET = "secret-of-the-program"
Json = dict[str, Any]


def flipped(before: Json, values: list[str]) -> tuple[Json, Json]:
    return before, {"name": before["name"], "type": before["type"], "ttl_s": before["ttl_s"] or 30, "values": values}


def write_launcher(path: pathlib.Path, *argv: object) -> None:
    """The environment is empty but for a PATH of the test's own, so no real CLI or login can be found."""
    words = ["/usr/bin/env", "-i", f"PATH={path.parent}", f"TOKEN={SECRET}", sys.executable, "-BS", *map(str, argv)]
    path.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n', encoding="utf-8")
    path.chmod(0o700)


class FileRow(Row):
    type = "exec"
    secrets = (SECRET,)
    reader: Json = {}  # options with a login that may only read

    def __init__(self) -> None:
        self.program: pathlib.Path | None = None
        self.path = ""

    def start(self, folder: str) -> None:
        self.program, self.path = pathlib.Path(folder, "program"), f"{folder}/zone.json"
        self.install(self.program)
        self.options = {"command": self.command("admin"), "zone": self.zone, "timeout_ms": 300_000}
        self.wrong, self.reader = {"command": self.command("wrong")}, {"command": self.command("reader")}
        self.nowhere = {"zone": "nowhere"}

    def install(self, program: pathlib.Path) -> None:
        raise NotImplementedError

    def command(self, login: str) -> list[str]:
        raise NotImplementedError

    def stop(self) -> None:
        if self.program is not None:
            self.program.unlink(missing_ok=True)

    def state(self) -> contextlib.AbstractContextManager[zone_file.State]:
        return zone_file.opened(self.path)

    def put(self, name: str, kind: str, ttl_s: int, values: list[str], **more: Any) -> None:
        with self.state() as state:
            state.put(name, kind, ttl_s, values, **more)

    def records(self) -> Json:
        with self.state() as state:
            return state.records

    def look(self, name: str, kind: str) -> tuple[int, list[str]] | None:
        found = self.records().get(f"{name} {kind}")
        return (found["ttl"], sorted(found["values"])) if found else None

    def fault(self, kind: str, times: int = 1) -> bool:
        with self.state() as state:
            state.faults = {kind: times}
        return True

    def counts(self) -> tuple[int, int]:
        with self.state() as state:
            return state.requests, state.writes

    def access_is_checked_without_a_change(self, suite: Any, main: Any) -> None:
        changes = [dict(zip(("before", "after"), flipped(main.read(API)[0], NEW), strict=True))]
        records = self.records()
        answer = main.ask("access", changes=changes)
        expect("write permission is confirmed", answer.get("access") == "GRANTED", answer)
        with suite.open(**self.reader) as reader:
            answer = reader.ask("access", changes=changes)
        expect("a login that may only read is denied", answer.get("access") == "DENIED", answer)
        expect("and neither check changed a record", self.records() == records)

    def run_parts(self, suite: Any, *parts: Any) -> None:
        for part in (self.access_is_checked_without_a_change, *parts):
            suite.fill()
            with suite.open() as main:
                part(suite, main)


class ExampleRow(FileRow):
    example = cli = ""
    kept: Json = {}  # what the service stores with a record besides its values
    targets: tuple[str, ...] = ("rg1.example.net.",)  # spellings of a CNAME target that the service stores

    def install(self, program: pathlib.Path) -> None:
        write_launcher(program, ROOT / "examples" / "dns" / self.example)
        write_launcher(program.with_name(self.cli), DOUBLES / "cloud_cli.py", self.path, self.cli)

    def own(self, suite: Any) -> None:
        self.run_parts(suite, self.races, self.resent, self.there_and_back, self.steered)

    def races(self, suite: Any, main: Any) -> None:
        for name, values in ((API, OTHER), (NONE, OTHER), (API, [])):
            before = main.read(name)[0]
            with self.state() as state:
                state.race = [name, "A", 30, values]
            answer = main.swap(flipped(before, NEW))
            expect(f"a change of {name} to {values} between the program's read and its write is kept",
                   answer.get("outcome") == "STALE" and suite.values(name) == values, answer)

    def resent(self, suite: Any, main: Any) -> None:
        before = main.read(API)[0]
        self.fault("resent")
        answer = main.swap(flipped(before, NEW))
        expect("a write that the CLI sent twice is not reported as stale", answer.get("outcome") == "OK" and suite.values() == NEW, answer)

    def there_and_back(self, _: Any, main: Any) -> None:
        def contents() -> Json:
            return {key: {**one, "etag": None} for key, one in self.records().items()}

        cases = [("example.org.", "A", OLD + OTHER, NEW), ("*.example.org.", "AAAA", ["2001:db8::1"], ["2001:db8::2"]),
                 *(("www.example.org.", "CNAME", [target], ["rg2.example.net."]) for target in self.targets)]
        for name, kind, home, away in cases:
            self.put(name, kind, 45, home, **self.kept)
            original = contents()
            before = main.ask("read", wanted=[[name, kind]])["sets"][0]
            there = main.swap(flipped(before, away))
            after = main.ask("read", wanted=[[name, kind]])["sets"][0]
            back = main.swap(flipped(after, before["values"]))
            expect(f"there and back leaves {name} {kind} {home} as it was",
                   after["values"] == away and contents() == original, there, back, contents())

    def steered(self, _: Any, main: Any) -> None:
        self.put(API, "A", 30, [], steering={"id": "elsewhere"})
        answer = main.ask("read", wanted=[[API, "A"]])
        expect("a record that the service steers is unsupported, not empty", answer["status"] == UNSUPPORTED, answer)
