"""A webhook receiver on loopback that behaves as PagerDuty, Slack or a generic endpoint, by the path's first part.

It refuses what the vendor documents as invalid, and lists that in `problems`. The sources:

PagerDuty  github.com/PagerDuty/api-schema, reference/events-v2/openapiv3.json: members, types, enums, responses.
           github.com/PagerDuty/developer-docs, docs/events-API-v2: lengths, 512 KB, and deduplication.
Slack      github.com/slackapi/python-slack-sdk: webhook/client.py for the members, models/blocks for a section's length.
           api.slack.com/docs/message-formatting for the escaping of &, < and >, and for "mrkdwn".
generic    docs/tasks/monitoring.md
"""
import contextlib
import dataclasses
import datetime
import http.server
import json
import re
import ssl
import threading
from typing import Any

Json = dict[str, Any]


def require(condition: object, problem: str) -> None:
    if not condition:
        raise ValueError(problem)


def check_members(value: Json, required: dict[str, Any], optional: dict[str, Any]) -> None:
    require(isinstance(value, dict) and set(required) <= set(value), f"{sorted(required)} are required")
    for key, member in value.items():
        require(isinstance(member, {**required, **optional}.get(key, ())), f"{key} is unknown or has the wrong type")


def check_time(text: str) -> None:
    require(datetime.datetime.fromisoformat(text).tzinfo, "a time needs its zone")


def check_pagerduty(body: Json) -> None:
    check_members(body, {"routing_key": str, "event_action": str},
                  {"dedup_key": str, "payload": dict, "client": str, "client_url": str, "links": list, "images": list})
    require(len(body["routing_key"]) == 32, "routing_key has 32 characters")
    require(body["event_action"] in ("trigger", "acknowledge", "resolve"), "unknown event_action")
    require(len(body.get("dedup_key", "")) <= 255, "dedup_key is too long")
    if body["event_action"] != "trigger":
        require(body.get("dedup_key"), "only a trigger may lack dedup_key")
        return
    payload = body.get("payload", {})
    check_members(payload, {"summary": str, "severity": str, "source": str},
                  {"timestamp": str, "component": str, "group": str, "class": str, "custom_details": dict})
    require(0 < len(payload["summary"]) <= 1024 and payload["source"], "summary or source has the wrong length")
    require(payload["severity"] in ("critical", "error", "warning", "info"), "unknown severity")
    if "timestamp" in payload:
        check_time(payload["timestamp"])


def check_slack(body: Json) -> None:
    """Stricter than Slack, which would accept a mention or markup, and act on it."""
    check_members(body, {"text": str}, {"blocks": list, "mrkdwn": bool, "unfurl_links": bool, "unfurl_media": bool})
    require(body.get("mrkdwn") is False, "the text would be read as markup")
    texts = [body["text"]]
    for block in body.get("blocks", []):
        check_members(block, {"type": str, "text": dict}, {})
        check_members(block["text"], {"type": str, "text": str}, {"emoji": bool})
        require((block["type"], block["text"]["type"]) == ("section", "plain_text"), "a block would be read as markup")
        require(len(block["text"]["text"]) <= 3000, "a section is too long")
        texts.append(block["text"]["text"])
    for text in texts:
        require(text and not re.search(r"[<>]|&(?!amp;|lt;|gt;)", text), "a text is empty or has a control character")


def check_generic(body: Json) -> None:
    text_or_null = (str, type(None))
    check_members(body, {"version": int, "event": str, "dedup_key": str, "severity": str, "resolved": bool, "at": str, "summary": str,
                         "deployment": str, "observer": str, "state": str, "previous_state": text_or_null, "detail": text_or_null},
                  {"region": str, "run": dict})
    check_time(body["at"])


KINDS = {"pagerduty": (check_pagerduty, 202), "slack": (check_slack, 200), "json": (check_generic, 200)}


@dataclasses.dataclass
class Request:
    path: str
    headers: dict[str, str]
    body: Json
    status: int


class Receiver(http.server.ThreadingHTTPServer):
    """`faults[path]` lists the next responses as (status, headers, text). A path that begins with /hang gets none."""

    def __init__(self, certificate: tuple[str, str] | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.lock, self.closing, self.hanging = threading.Lock(), threading.Event(), threading.Event()
        self.faults: dict[str, list[tuple[int, dict[str, str], str]]] = {}
        self.requests: list[Request] = []
        self.problems: list[str] = []
        self.open_alerts: set[str] = set()
        self.pages: list[str] = []  # the key of each alert that a trigger created; one that joins an open alert pages no one
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self) -> None:
        self.closing.set()
        self.shutdown()
        super().server_close()

    def accepted(self, prefix: str) -> list[Json]:
        with self.lock:
            return [one.body for one in self.requests if one.path.startswith(prefix) and one.status < 300]

    def respond(self, path: str, headers: dict[str, str], data: bytes) -> tuple[int, dict[str, str], str]:
        check, status = KINDS[path.split("/")[1]]
        try:
            require(len(data) <= 512_000 and headers.get("Content-Type") == "application/json", "too large, or not JSON")
            body = json.loads(data.decode())
            check(body)
        except ValueError as error:
            self.problems.append(f"{path}: {error}: {data!r}")
            return 400, {}, "invalid_payload"
        response = self.faults[path].pop(0) if self.faults.get(path) else (status, {}, "ok")
        self.requests.append(Request(path, headers, body, response[0]))
        if check is check_pagerduty and response[0] < 300:
            if body["event_action"] == "resolve":
                self.open_alerts.discard(body["dedup_key"])
            elif body["dedup_key"] not in self.open_alerts:
                self.open_alerts.add(body["dedup_key"])
                self.pages.append(body["dedup_key"])
        return response


class Handler(http.server.BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        data = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path.startswith("/hang"):
            self.server.hanging.set()
            self.server.closing.wait()
            return
        with self.server.lock:
            status, headers, text = self.server.respond(self.path, dict(self.headers), data)
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(text.encode()))}.items():
            self.send_header(name, value)
        with contextlib.suppress(ConnectionError):  # an observer that stops abandons its request
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass
