"""Route 53 ARC for provider.py, against its double. It switches between configured targets, so only these parts apply."""

import json
import os
import socket
import sys
from typing import Any

from checks import expect
from provider_row import Row

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
from arc import AWS_REGIONS, RULE, Cluster, arn_of  # noqa: E402
from route53 import KEY, PASSING_KEY, SECRET, TOKEN  # noqa: E402

OK, INVALID, NOT_FOUND, TIMEOUT, REFUSED = 0, 3, 5, 9, 10
API, WEB = "api.example.org.", "web.example.org."
TARGETS = {
    (API, "A"): {"rg1": ["192.0.2.10"], "rg2": ["198.51.100.10", "198.51.100.11"]},
    (WEB, "CNAME"): {"rg1": ["one.example.net."], "rg2": ["two.example.net."]},
}
Json = dict[str, Any]


def read(main: Any) -> Json:
    return main.ask("read", wanted=list(TARGETS))


def to(one: Json, region: str) -> Json:
    return {**one, "detail": None, "values": TARGETS[one["name"], one["type"]][region]}


def flip(main: Any, region: str, sets: list[Json] | None = None) -> Json:
    return main.swap(*((one, to(one, region)) for one in sets or read(main)["sets"]))


class ROW(Row):
    type = "arc"
    has_records = False
    secrets = (TOKEN,)

    def __init__(self) -> None:
        self.cluster = Cluster({})
        self.closed = socket.socket()  # bound and not listening, so it refuses connections

    def start(self, folder: str) -> None:
        self.cluster.start()
        self.closed.bind(("127.0.0.1", 0))
        self.options = {
            "key": KEY,
            "secret": SECRET,
            "endpoints": self.endpoints(),
            "controls": [{"region": region, "arn": arn_of(region)} for region in ("rg1", "rg2")],
            "targets": [
                {"name": name, "type": kind, "region": region, "values": values}
                for (name, kind), regions in TARGETS.items()
                for region, values in regions.items()
            ],
        }

    def stop(self) -> None:
        self.cluster.stop()
        self.closed.close()

    def endpoints(self, down: int = 0) -> list[Json]:
        """The first `down` of them refuse connections."""
        closed = f"http://127.0.0.1:{self.closed.getsockname()[1]}/v1"
        return [{"url": closed if i < down else one.url, "aws_region": one.aws_region} for i, one in enumerate(self.cluster.endpoints)]

    def set(self, rg1: str, rg2: str) -> None:
        self.cluster.states = {arn_of("rg1"): rg1, arn_of("rg2"): rg2, arn_of("other"): "On"}

    def has(self, rg1: str, rg2: str) -> bool:
        return self.cluster.states == {arn_of("rg1"): rg1, arn_of("rg2"): rg2, arn_of("other"): "On"}

    def own(self, suite: Any) -> None:
        for part in (
            self.there_and_back,
            self.both_on_and_both_off,
            self.stale_controls_are_left_alone,
            self.bad_changes_are_not_sent,
            self.reads_try_each_endpoint,
            self.a_silent_endpoint_is_skipped,
            self.an_unprocessed_update_goes_to_the_next_endpoint,
            self.any_error_passes_the_update_on,
            self.an_unknown_outcome_is_read_back,
            self.an_unknown_outcome_outlasts_refusals,
            self.an_unknown_outcome_outlasts_a_failed_read,
            self.a_read_is_retried_when_every_endpoint_fails,
            self.throttling_says_how_long_to_wait,
            self.safety_rules_are_never_overridden,
            self.check_reads_at_every_endpoint_and_writes_nothing,
            self.logins,
        ):
            self.set("On", "Off")
            self.cluster.updates.clear()
            self.cluster.rule, self.cluster.may_update = lambda _: True, True
            for endpoint in self.cluster.endpoints:
                endpoint.fault("none")
            with suite.open() as main:
                part(suite, main)

    def there_and_back(self, suite: Any, main: Any) -> None:
        self.cluster.rule = lambda states: [states[arn_of(one)] for one in ("rg1", "rg2")].count("On") == 1
        sets = read(main)["sets"]
        expect("records have the targets of rg1", [one["values"] for one in sets] == [["192.0.2.10"], ["one.example.net."]])
        expect("their TTL is unknown", [one["ttl_s"] for one in sets] == [-1, -1], sets)
        backup = json.loads(main.ask("snapshot")["text"])
        printed = main.ask("print", note="", changes=[{"before": one, "after": to(one, "rg2")} for one in sets])["text"]
        expect("the plan shows the present states", "rg1 On, rg2 Off" in printed, printed)
        reply = flip(main, "rg2", sets)
        expect("a flip passes a rule that wants exactly one On", reply["outcome"] == "OK" and self.has("Off", "On"), reply)
        expect("in one request, as printed", self.cluster.updates == [json.loads(printed.splitlines()[1])], printed)
        expect("the reply has AWS's request id", reply["request"] == "6f1c-double", reply)
        reply = flip(main, "rg1")
        expect("flipping back restores the controls", self.has("On", "Off") and read(main)["sets"] == sets, reply)
        expect("the backup is the request that restores them", self.cluster.updates[-1] == backup, backup)

    def both_on_and_both_off(self, suite: Any, main: Any) -> None:
        for state, values in (("On", ["192.0.2.10", "198.51.100.10", "198.51.100.11"]), ("Off", ["all-controls-off"])):
            self.set(state, state)
            sets = read(main)["sets"]
            expect(f"both {state} is not shown as one region", sets[0]["values"] == values, sets)
            expect("the journal gets both states", json.loads(sets[0]["detail"]) == {"controls": {"rg1": state, "rg2": state}})
            doubts = main.ask("doubt", note="", changes=[{"before": sets[0], "after": to(sets[0], "rg2")}])["doubts"]
            expect("and so does the plan", f"rg1 {state}, rg2 {state}" in doubts[0]["text"], doubts)
            reply = flip(main, "rg2", sets)
            expect(f"a flip from both {state} leaves one On", reply["outcome"] == "OK" and self.has("Off", "On"), reply)

    def stale_controls_are_left_alone(self, suite: Any, main: Any) -> None:
        sets = read(main)["sets"]
        for states in (("On", "On"), ("Off", "Off"), ("Off", "On")):
            self.set(*states)
            reply = flip(main, "rg2", sets)
            is_named = f"rg1 {states[0]}, rg2 {states[1]}" in reply["text"]
            expect(f"a change to {states} since the read is STALE", reply["outcome"] == "STALE" and is_named, reply)
        expect("and nothing is sent", not self.cluster.updates)

    def bad_changes_are_not_sent(self, suite: Any, main: Any) -> None:
        api, web = read(main)["sets"]
        for what, pairs in (
            ("part of a region's targets", [(api, {**api, "values": ["198.51.100.10"]})]),
            ("a value of no region", [(api, {**api, "values": ["192.0.2.10", "203.0.113.1"]})]),
            ("records for different regions", [(api, to(api, "rg2")), (web, to(web, "rg1"))]),
            ("every control Off", [(web, {**web, "values": ["all-controls-off."]})]),
        ):
            reply = main.swap(*pairs)
            expect(f"{what}: refused", reply["status"] == INVALID and not self.cluster.updates, reply)
        expect("a record without targets is not found", main.ask("read", wanted=[[WEB, "A"]])["status"] == NOT_FOUND)

    def reads_try_each_endpoint(self, suite: Any, main: Any) -> None:
        endpoints = self.cluster.endpoints
        for endpoint, fault in zip(endpoints[1:4], ("unavailable", "throttle", "garbled"), strict=True):
            endpoint.fault(fault, 99)
        with suite.open(endpoints=self.endpoints(down=1)) as other:
            reply = flip(other, "rg2")
            expect("the last endpoint alone is enough", reply["outcome"] == "OK" and self.has("Off", "On"), reply)
            expect("the failed ones are asked once", [one.faults[next(iter(one.faults))] for one in endpoints[1:4]] == [98] * 3)
            sets = read(other)["sets"]
        with suite.open(endpoints=self.endpoints(down=5)) as other:
            reply = read(other)
            expect("without any endpoint a read fails", reply["status"] == TIMEOUT and "5 of 5" in reply["err"], reply)
            reply = flip(other, "rg1", sets)
            expect("and a flip is known not to be sent", reply["outcome"] == "REFUSED" and reply["is_unsent"], reply)

    def a_silent_endpoint_is_skipped(self, suite: Any, main: Any) -> None:
        self.cluster.endpoints[0].fault("silent", 99)
        reply = read(main)
        expect("a read goes on after an endpoint that never responds", reply["status"] == OK, reply)

    def an_unprocessed_update_goes_to_the_next_endpoint(self, suite: Any, main: Any) -> None:
        first, second, *_ = self.cluster.endpoints
        first.fault("unavailable", writes=True)
        asked = second.requests
        reply = flip(main, "rg2")
        expect("an unavailable endpoint passes the update on", reply["outcome"] == "OK" and self.has("Off", "On"), reply)
        expect("after both controls were compared again", second.requests == asked + 3, second.requests - asked)

    def any_error_passes_the_update_on(self, suite: Any, main: Any) -> None:
        for endpoint, fault in zip(self.cluster.endpoints, ("5xx", "garbled", "denied", "silent"), strict=False):
            endpoint.fault(fault, 99, writes=True)
        reply = flip(main, "rg2")
        expect("the last endpoint takes the update", reply["outcome"] == "OK" and self.has("Off", "On"), reply)
        errors = ("us-east-1: HTTP 500", "us-west-2: the response is not JSON", "eu-west-1: HTTP 403", "ap-northeast-1: no answer")
        expect("each error is shown", all(error in reply["text"] for error in errors), reply)

    def an_unknown_outcome_is_read_back(self, suite: Any, main: Any) -> None:
        self.cluster.endpoints[0].fault("lost")
        reply = flip(main, "rg2")
        expect("an update that was applied is not repeated", reply["outcome"] == "OK" and len(self.cluster.updates) == 1, reply)

    def an_unknown_outcome_outlasts_refusals(self, suite: Any, main: Any) -> None:
        self.cluster.endpoints[0].fault("5xx")
        for endpoint in self.cluster.endpoints[1:]:
            endpoint.fault("throttle", writes=True)
        reply = flip(main, "rg2")
        is_unknown = reply["outcome"] == "UNKNOWN" and not reply["is_unsent"] and not reply["retry_s"]
        expect("the first update may still be applied", is_unknown, reply)
        expect("every endpoint is named", "HTTP 500" in reply["text"] and all(one in reply["text"] for one in AWS_REGIONS), reply)

    def an_unknown_outcome_outlasts_a_failed_read(self, suite: Any, main: Any) -> None:
        def break_reads(_: Any) -> bool:
            for endpoint in self.cluster.endpoints:
                endpoint.fault("denied", 99)
            return True

        self.cluster.rule = break_reads
        self.cluster.endpoints[0].fault("lost")
        reply = flip(main, "rg2")
        expect("without a read the update is not repeated", reply["outcome"] == "UNKNOWN" and len(self.cluster.updates) == 1, reply)

    def a_read_is_retried_when_every_endpoint_fails(self, suite: Any, main: Any) -> None:
        for endpoint in self.cluster.endpoints:
            endpoint.fault("5xx", reads=True)
        reply = read(main)
        expect("a read goes round again", reply["status"] == OK, reply)
        for endpoint in self.cluster.endpoints:
            endpoint.fault("denied" if endpoint.aws_region == "eu-west-1" else "unavailable", 99)
        reply = read(main)
        expect("a failed read shows each kind of error", "HTTP 403" in reply["err"] and "HTTP 503" in reply["err"], reply)

    def throttling_says_how_long_to_wait(self, suite: Any, main: Any) -> None:
        for endpoint in self.cluster.endpoints:
            endpoint.fault("throttle", writes=True)
        reply = flip(main, "rg2")
        expect("throttled everywhere", reply["outcome"] == "REFUSED" and reply["retry_s"] == 7 and self.has("On", "Off"), reply)

    def safety_rules_are_never_overridden(self, suite: Any, main: Any) -> None:
        self.cluster.rule = lambda _: False
        sets = read(main)["sets"]
        for code, named in (("ConflictException", RULE), ("ValidationException", RULE), ("ConflictException", "a rule")):
            self.cluster.refusal = code, named
            self.cluster.updates.clear()
            reply = flip(main, "rg2", sets)
            is_explained = "never overrides" in reply["text"][:300] and named in reply["text"][:300]
            expect(f"{code} is explained", reply["outcome"] == "REFUSED" and is_explained and not reply["retry_s"], reply)
            expect("and every endpoint refuses", len(self.cluster.updates) == 5 and self.has("On", "Off"), self.cluster.updates)

    def check_reads_at_every_endpoint_and_writes_nothing(self, suite: Any, main: Any) -> None:
        changes = [{"before": one, "after": to(one, "rg2")} for one in read(main)["sets"]]
        self.cluster.endpoints[2].fault("unavailable")
        reply = main.ask("access", note="", changes=changes)
        expect("write permission is not checked", reply["access"] == "NOT_CHECKED" and not self.cluster.updates, reply)
        expect("an endpoint that fails is named", "4 of 5" in reply["text"] and "eu-west-1" in reply["text"], reply)

    def logins(self, suite: Any, main: Any) -> None:
        self.cluster.may_update = False
        reply = flip(main, "rg2")
        expect("a login that may only read is refused", reply["outcome"] == "REFUSED" and "AccessDenied" in reply["text"], reply)
        with suite.open(key=PASSING_KEY, secret=f"{SECRET}\n{TOKEN}") as other:
            expect("a session token is sent and signed", read(other)["status"] == OK)
        with suite.open(key=PASSING_KEY, secret=f"wrong\n{TOKEN}", endpoints=self.endpoints()[:1]) as other:
            reply = read(other)
            expect("a wrong secret is refused", reply["status"] == REFUSED and "check the secret" in reply["err"], reply)
        missing = [{"region": "rg1", "arn": arn_of("gone")}, self.options["controls"][1]]
        with suite.open(controls=missing, endpoints=self.endpoints(down=1)[:2]) as other:
            reply = read(other)
            expect("a missing control is named", reply["status"] == NOT_FOUND and "rg1" in reply["err"], reply)
