"""`type: exec` for provider.py: a program that follows the protocol, and then one that does not."""
import json
import pathlib
import signal
from typing import Any

from checks import expect
from exec_rows import API, DOUBLES, NEW, OK, OLD, FileRow, Json, flipped, write_launcher

RECORD = {"name": API, "type": "A", "ttl_s": 30, "values": OLD}


def response(**members: Any) -> Json:
    return {"stdout": json.dumps({"version": 1, "result": "ok", **members})}


class ROW(FileRow):
    def install(self, program: pathlib.Path) -> None:
        write_launcher(program, DOUBLES / "exec_program.py", self.path)

    def command(self, login: str) -> list[str]:
        return [str(self.program), f"--login={login}", f"--token={self.secrets[0]}"]

    def script(self, script: Json) -> None:
        with self.state() as state:
            state.script = script

    def own(self, suite: Any) -> None:
        self.run_parts(suite, self.request_is_as_documented, self.broken_swaps, self.timeout, self.broken_reads, self.texts_are_cleaned)

    def request_is_as_documented(self, _: Any, main: Any) -> None:
        detail = '{"weight": 90, "owner": "Zoë"}'
        self.put(API, "A", 30, OLD, detail=detail)
        before, after = flipped(main.read(API)[0], NEW)
        printed = main.ask("print", note="run 7", changes=[{"before": before, "after": after}])["text"]
        answer = main.swap((before, after), note="run 7")
        with self.state() as state:
            request = state.last_request
        expect("a swap's request is as documented", request == {
             "version": 1, "operation": "swap", "provider": "main", "zone": "example.org.", "timeout_ms": 300_000, "note": "run 7",
             "changes": [{"name": API, "type": "A", "before": {"ttl_s": 30, "values": OLD, "detail": detail},
                          "after": {"ttl_s": 30, "values": NEW, "detail": detail}}]}, request)
        expect("the plan prints that request", json.loads(printed.split("\n")[1]) == request, printed)
        expect("the program's request id is kept", answer["request"].startswith("request-"), answer)
        self.put(API, "A", 30, NEW, detail="later")
        main.swap((main.read(API)[0], before))
        expect("an earlier reading is put back with its detail", main.read(API)[0] == before)

    def broken_swaps(self, suite: Any, main: Any) -> None:
        before = main.read(API)[0]
        for what, script, text in (
                ("crashes", {"signal": signal.SIGKILL}, "killed by signal 9"),
                ("fails after a refusal", {**response(result="refused"), "status": 2, "stderr": "a\nbad"}, "status 2: a bad"),
                ("fails and prints its arguments", {"status": 1, "stderr": f"got {self.secrets[0]}"}, "status 1: got ***"),
                ("prints nothing", {"stdout": ""}, "one JSON object"),
                ("prints its secret", {"stdout": self.secrets[0]}, "one JSON object"),
                ("responds twice", {**response(), "times": 2}, "one JSON object"),
                ("responds in another version", response(version=2), '"version": 1'),
                ("invents a result", response(result="done"), '"result"'),
                ("nests too deeply", {"stdout": "[" * 65}, "limit of 64 levels"),
                ("floods its output", {"stdout": "x" * 1024, "times": 17 * 1024}, "larger than")):
            self.put(API, "A", 30, OLD)
            self.script(script)
            answer = main.swap(flipped(before, NEW))
            expect(f"the swap of a program that {what} is UNKNOWN", answer.get("outcome") == "UNKNOWN" and
                   not answer["is_unsent"] and text in answer["text"] and suite.values() == NEW, answer)

    def timeout(self, suite: Any, main: Any) -> None:
        before = main.read(API)[0]
        self.script({"hangs": True})
        with suite.open(timeout_ms=300) as hasty:
            answer = hasty.swap(flipped(before, NEW))
        self.script({})
        expect("a swap that times out is UNKNOWN", answer.get("outcome") == "UNKNOWN" and "timed out" in answer["text"], answer)

    def broken_reads(self, _: Any, main: Any) -> None:
        for what, records in (
                ("leaves a record out", []),
                ("lists a record twice", [RECORD, RECORD]),
                ("has no list of values", [{**RECORD, "values": None}]),
                ("has a value of another type", [{**RECORD, "values": ["2001:db8::1"]}]),
                ("has too many values", [{**RECORD, "values": [f"192.0.2.{i}" for i in range(101)]}]),
                ("has no TTL", [{**RECORD, "ttl_s": None}]),
                ("has a detail that is not printable", [{**RECORD, "detail": "\x1b"}])):
            self.script(response(records=records))
            answer = main.ask("read", wanted=[[API, "A"]])
            expect(f"a read that {what} fails", answer["status"] != OK and f"{API} A: expected" in answer["err"], answer)
        self.script(response(later=1, records=[{**RECORD, "name": "other.example.org."}, {**RECORD, "name": "API.example.org"}]))
        expect("other members, records and spellings are accepted", main.read(API)[0]["values"] == OLD)

    def texts_are_cleaned(self, _: Any, main: Any) -> None:
        self.script(response(result="denied", message="no\x1b[2J"))
        answer = main.ask("read", wanted=[[API, "A"]])
        expect("a message is cleaned", answer["err"] == r"provider main: no\x1b[2J", answer)
        self.script(response(text="a\tb\x1b\nc"))
        answer = main.ask("snapshot")
        expect("a snapshot is cleaned, and keeps its lines", answer["text"] == "a\tb\\x1b\nc\n", answer)
