"""A program for `type: exec` that keeps its zone in a file, and misbehaves on request.

usage: exec_program.py STATE_FILE [--login=wrong|reader]
"""
import json
import os
import signal
import sys

from zone_file import Json, State, opened


def look(state: State, record: Json) -> Json:
    found = state.records.get(f"{record['name']} {record['type']}", {"ttl": 0, "values": []})
    return {"name": record["name"], "type": record["type"], "ttl_s": found["ttl"], "values": found["values"], "detail": found.get("detail")}


def swap(state: State, changes: list[Json]) -> Json:
    state.begin_write()
    if state.take("5xx"):
        return {"result": "unknown", "message": "HTTP 503"}
    if any(sorted(look(state, one)["values"]) != one["before"]["values"] for one in changes):
        return {"result": "stale"}
    for one in changes:
        state.put(one["name"], one["type"], one["after"]["ttl_s"], one["after"]["values"], detail=one["after"].get("detail"))
    if state.take("lost"):
        sys.exit("connection reset")
    return {"result": "ok", "request_id": f"request-{state.requests}"}


def respond(state: State, request: Json) -> Json:
    operation = request["operation"]
    if "--login=wrong" in sys.argv or ("--login=reader" in sys.argv and operation in ("swap", "check_access")):
        return {"result": "denied"}
    if request["zone"] != "example.org.":
        return {"result": "not_found"}
    if state.take("throttle"):
        return {"result": "throttled", "retry_s": 1}
    if operation == "read":
        return {"result": "ok", "records": [look(state, one) for one in reversed(request["records"])]}
    if operation == "snapshot":
        return {"result": "ok", "text": json.dumps(state.records, indent=1)}
    return swap(state, request["changes"]) if operation == "swap" else {"result": "ok"}


def main() -> None:
    request = json.load(sys.stdin)
    with opened(sys.argv[1]) as state:
        state.requests += 1
        state.last_request = request
        script, state.script = state.script, {}
        response = json.dumps({"version": 1, **respond(state, request)})
    print(script.get("stdout", response) * script.get("times", 1), flush=True)
    print(script.get("stderr", ""), file=sys.stderr, flush=True)
    if "signal" in script:
        os.kill(os.getpid(), script["signal"])
    if script.get("hangs"):
        signal.pause()
    sys.exit(script.get("status", 0))


main()
