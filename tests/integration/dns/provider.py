#!/usr/bin/env python3
"""One suite for all DNS providers.

usage: provider.py TEST_PROVIDER [TYPE]     without TYPE: has each provider of the table a row?

The row of a provider (provider_TYPE.py, see provider_row.py) starts its server and knows it from behind. What a
provider cannot do is declared by its traits and printed as `told`; everything else must hold for all of them.
"""
import importlib
import json
import os
import subprocess
import sys

import evidence
from checks import expect, failed
from provider_row import Missing, wait_until
from servers import die_with_parent

OK, AGAIN, INVALID, NOT_FOUND, REFUSED, TIMEOUT, UNSUPPORTED = 0, 2, 3, 5, 10, 9, 11
OLD, NEW, OTHER = ["192.0.2.10"], ["198.51.100.10"], ["203.0.113.66"]
API, WEB, NONE = "api.example.org.", "web.example.org.", "none.example.org."
NOTE = "epoch 7 by anna, run 20261223T200000Z-flip-0001"


def told(*words):
    print("told", *words, flush=True)


class Provider:
    """test_provider at work; everything that it ever said is kept."""

    said = []

    def __init__(self, program, options=None):
        self.process = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True, preexec_fn=die_with_parent)
        self.opened = self.ask("open", **options) if options else None

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.process.stdin.close()
        rest = self.process.stdout.read()
        self.said.append(rest)
        code = self.process.wait(60)
        if kind is None and (code != 0 or rest):
            expect(f"test_provider ends with {code}", False, rest)

    def ask(self, word, **words):
        self.process.stdin.write(json.dumps({"do": word, **words}) + "\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        self.said.append(line)
        if not line.startswith("{"):
            raise SystemExit(f"{word}: {line}{self.process.stdout.read()}")
        return json.loads(line)

    def read(self, *names):
        """The sets of A records; ends the suite when they cannot be read."""
        answer = self.ask("read", wanted=[[name, "A"] for name in names])
        if answer["status"] != OK:
            raise SystemExit(f"cannot read {names}: {answer}")
        return answer["sets"]

    def swap(self, *pairs, note=NOTE):
        return self.ask("swap", note=note, changes=[{"before": before, "after": after} for before, after in pairs])


def to(one, values, **more):
    """What is wanted in place of a set that was read."""
    return {"name": one["name"], "type": one["type"], "ttl_s": one["ttl_s"], "values": values, **more}


def back(one):
    """A set of a snapshot as it is put back: whole."""
    return {"note": "", **one}


def is_unchanged(answer):
    return answer["status"] == OK and answer["outcome"] in ("STALE", "REFUSED")


class Suite:
    def __init__(self, program, row, traits):
        self.program, self.row, self.traits = program, row, traits
        self.ttl_s = max(row.least_ttl_s, int(traits["least_ttl_s"]))

    def open(self, **more):
        return Provider(self.program, {"type": self.row.type, **self.row.options, **more})

    def fill(self):
        """The same beginning for each part."""
        self.row.put(API, "A", self.ttl_s, OLD)
        self.row.put(WEB, "A", self.ttl_s, OLD + ["192.0.2.11"])
        self.row.put(NONE, "A", 0, [])

    def values(self, name=API):
        found = self.row.look(name, "A")
        return found[1] if found else []

    def read(self, main):
        api, none, web = main.read(API, NONE, WEB)
        expect("what is there is read", api["values"] == OLD and api["ttl_s"] == self.ttl_s, api)
        expect("names come in the order asked for", [api["name"], none["name"], web["name"]] == [API, NONE, WEB])
        expect("values are a sorted set", web["values"] == ["192.0.2.10", "192.0.2.11"], web)
        expect("a name that is missing has no values", none["values"] == [], none)
        text = main.ask("snapshot")
        expect("the snapshot has the whole zone", text["status"] == OK and
               all(word in text["text"] for word in ("api", "web", "192.0.2.11")), text)

    def swap(self, main):
        before = main.read(API)[0]
        pair = before, to(before, NEW)
        printed = main.ask("print", note=NOTE, changes=[dict(zip(("before", "after"), pair))])
        expect("a change is printed before it is made", printed["status"] == OK and NEW[0] in printed["text"], printed)
        expect("and printing makes nothing", self.values() == OLD)
        answer = main.swap(pair)
        expect("a change is made", answer["status"] == OK and answer["outcome"] == "OK", answer)
        expect("and is there", self.row.look(API, "A") == (self.ttl_s, NEW), self.row.look(API, "A"))
        self.settle(main, answer["change"])
        after = main.read(API)[0]
        if self.row.has_notes:
            expect("with its note", after.get("note") == NOTE, after)
        else:
            told("no note can be left beside a record")
        answer = main.swap((after, back(before)), note="back")
        now = main.read(API)[0]
        expect("a snapshot is put back", answer.get("outcome") == "OK" and self.values() == OLD, answer)
        expect("with its note, or without one", now.get("note") == before.get("note"), before, now)

    def settle(self, main, change):
        answer = main.ask("settle", change=change)
        if not self.traits["is_told"]:
            expect("only answers show that it is everywhere", answer["status"] == UNSUPPORTED, answer)
            return
        last = []

        def is_settled():
            last[:] = [main.ask("settle", change=change)]
            return last[0]["status"] != AGAIN
        expect("it comes to be everywhere", wait_until(is_settled) and last[0]["status"] == OK, last)

    def sizes(self, main):
        before = main.read(WEB)[0]
        answer = main.swap((before, to(before, NEW)))
        expect("two values become one", answer.get("outcome") == "OK" and self.values(WEB) == NEW, answer)
        answer = main.swap((main.read(WEB)[0], back(before)))
        expect("one becomes two", answer.get("outcome") == "OK" and self.values(WEB) == before["values"], answer)
        none = main.read(NONE)[0]
        answer = main.swap((none, to(none, NEW, ttl_s=self.ttl_s)))
        expect("a record that was missing is made", answer.get("outcome") == "OK" and self.values(NONE) == NEW, answer)

    def stale(self, main):
        before = main.read(API)[0]
        for what, values in (("changed", OTHER), ("removed", []), ("given another value", OLD + OTHER)):
            self.row.put(API, "A", self.ttl_s, values)
            answer = main.swap((before, to(before, NEW)))
            expect(f"a record that was {what} behind our back is left alone",
                   is_unchanged(answer) and self.values() == values, answer, self.values())
        none = main.read(NONE)[0]
        self.row.put(NONE, "A", self.ttl_s, OTHER)
        answer = main.swap((none, to(none, NEW, ttl_s=self.ttl_s)))
        expect("so is one that was made", is_unchanged(answer) and self.values(NONE) == OTHER, answer)

    def several(self, main):
        api, web = main.read(API, WEB)
        answer = main.swap((api, to(api, NEW)), (web, to(web, NEW)))
        expect("several names change at once", answer.get("outcome") == "OK" and
               (self.values(), self.values(WEB)) == (NEW, NEW), answer)
        api, web = main.read(API, WEB)
        self.row.put(WEB, "A", self.ttl_s, OTHER)
        answer = main.swap((api, to(api, OLD)), (web, to(web, OLD)))
        expect("one of them was changed: none is written", is_unchanged(answer) and
               (self.values(), self.values(WEB)) == (NEW, OTHER), answer, self.values(), self.values(WEB))
        if not self.traits["is_atomic"]:
            told("several names do not change in one moment")
        if not self.traits["is_compared"]:
            told("it does not compare by itself: a change between reading and writing would be lost")

    def lost(self, main):
        before = main.read(API)[0]
        expect("an answer can be lost", self.row.fault("lost"))
        _, writes = self.row.counts()
        answer = main.swap((before, to(before, NEW)))
        expect("a lost answer is UNKNOWN", answer.get("outcome") == "UNKNOWN" and not answer["is_unsent"], answer)
        expect("and the change sent once", self.row.counts()[1] == writes + 1, writes, self.row.counts())
        expect("reading settles it", main.read(API)[0]["values"] == NEW and self.values() == NEW)
        answer = main.swap((before, to(before, NEW)))
        expect("it is not made twice", is_unchanged(answer) and self.values() == NEW, answer)

    def fails(self, main):
        before = main.read(API)[0]
        if not self.row.fault("5xx"):
            told("it has no answer for a fault of its own")
            return
        answer = main.swap((before, to(before, NEW)))
        expect("a fault of the server is UNKNOWN", answer.get("outcome") == "UNKNOWN", answer)
        expect("reading settles that, too", main.read(API)[0] == before and self.values() == OLD)

    def transient(self, main):
        before = main.read(API)[0]
        for kind in ("5xx", "reset"):
            if not self.row.fail_reads(kind, 2):
                return
            answer = main.ask("read", wanted=[[API, "A"]])
            expect(f"a read is retried after {kind}", answer.get("sets") == [before], answer)
        self.row.fail_reads("5xx", 99)
        requests = self.row.counts()[0]
        answer = main.ask("read", wanted=[[API, "A"]])
        expect("a read gives up after 5 attempts, and says that the API failed", answer["status"] == TIMEOUT and
               "the API failed 5 times: HTTP 5" in answer["err"] and self.row.counts()[0] == requests + 5, answer)
        self.row.fault("none")
        self.row.fail_reads("reset", 1)
        answer = main.swap((before, to(before, NEW)))
        expect("one failed read does not cost the change", answer.get("outcome") == "OK" and self.values() == NEW, answer)
        self.row.fault("none")

    def throttled(self, main):
        before = main.read(API)[0]
        if not self.row.fault("throttle"):
            told("it never asks to wait")
            return
        answer = main.swap((before, to(before, NEW)))
        expect("its limit is a refusal that says how long to wait", answer.get("outcome") == "REFUSED" and
               answer["retry_s"] > 0 and self.values() == OLD, answer)
        self.row.fault("none")
        answer = main.swap((before, to(before, NEW)))
        expect("afterwards it is taken", answer.get("outcome") == "OK" and self.values() == NEW, answer)

    def never(self, main):
        """What is refused here, without asking anybody."""
        before = main.read(API)[0]
        counts = self.row.counts()
        answer = main.swap((before, to(before, [])))
        expect("an empty set is never sent", answer["status"] == INVALID and answer["err"], answer)
        for ttl_s in {0, -1, 2 ** 31, int(self.traits["least_ttl_s"]) - 1}:
            if 0 < ttl_s < self.traits["least_ttl_s"] or ttl_s < 0 or ttl_s >= 2 ** 31:
                answer = main.swap((before, to(before, NEW, ttl_s=ttl_s)))
                expect(f"nor a TTL of {ttl_s}", answer["status"] == INVALID and answer["err"], answer)
        expect("nobody was asked", self.row.counts() == counts, counts, self.row.counts())
        expect("nothing has changed", self.values() == OLD)

    def strangers(self, before):
        with self.open(**self.row.wrong) as main:
            answer = main.ask("read", wanted=[[API, "A"]])
            expect("a wrong key reads nothing", answer["status"] == REFUSED, answer)
            answer = main.swap((before, to(before, NEW)))
            expect("and writes nothing", answer.get("outcome") == "REFUSED" and self.values() == OLD, answer)
        with self.open(**self.row.nowhere) as main:
            answer = main.ask("read", wanted=[[API, "A"]])
            expect("a zone that is not there is said", answer["status"] == NOT_FOUND, answer)

    def quiet(self):
        secrets = {*self.row.secrets, *(self.row.options.get(name) for name in ("key", "secret")),
                   *(self.row.wrong.get(name) for name in ("key", "secret"))} - {None, ""}
        expect("no secret stands in any text", bool(secrets) and
               not [one for one in secrets if one in "".join(Provider.said)])

    def run(self):
        if not self.row.has_records:
            self.row.own(self)
            self.quiet()
            return
        for part in (self.read, self.swap, self.sizes, self.stale, self.several, self.lost, self.fails,
                     self.transient, self.throttled, self.never):
            self.fill()
            with self.open() as main:
                expect(f"{part.__name__}: it opens", main.opened["status"] == OK, main.opened)
                part(main)
        self.fill()
        with self.open() as main:
            before = main.read(API)[0]
        self.strangers(before)
        self.row.own(self)
        self.row.stop()
        with self.open() as main:
            answer = main.swap((before, to(before, NEW)))
            expect("a server that is not there got nothing", answer.get("outcome") == "REFUSED" and
                   answer["is_unsent"], answer)
        self.quiet()


def main():
    with Provider(sys.argv[1]) as one:
        table = {each["type"]: each for each in one.ask("types")["types"]}
    here = os.path.dirname(os.path.abspath(__file__))
    if len(sys.argv) < 3:
        for kind in table:
            expect(f"{kind} has a row", os.path.exists(os.path.join(here, f"provider_{kind}.py")))
        sys.exit(1 if failed else 0)
    row = importlib.import_module("provider_" + sys.argv[2]).ROW()
    if row.type not in table:
        print(f"skip {row.type}: the table of providers has no such driver")
        sys.exit(77)
    folder = evidence.make_folder("farshore-test-")
    try:
        row.start(folder)
        Suite(sys.argv[1], row, table[row.type]).run()
    except Missing as why:
        print(f"skip {row.type}: {why}")
        sys.exit(77)
    finally:
        row.stop()
        evidence.remove_folder(folder)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
