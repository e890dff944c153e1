"""Cloudflare for provider.py: its double, as nothing of the real one can run here."""
import contextlib
import copy
import os
import sys
import time

from checks import expect
from provider_row import Row

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
from cloudflare import READER, TOKEN, Cloudflare  # noqa: E402  pylint: disable=wrong-import-position

API, SHOP = "api.example.org.", "shop.example.org."
NEW = ["198.51.100.10"]
NOTE = "farshore 20261223T200000Z-flip-0001 epoch=7 by anna"
OK, TIMEOUT, REFUSED, UNSUPPORTED = 0, 9, 10, 11


def flip(before: dict, values: list[str] = NEW) -> tuple[dict, dict]:
    """A change as a plan makes it."""
    return before, {"name": before["name"], "type": before["type"], "ttl_s": before["ttl_s"], "values": values}


def ask_about(main, word: str, *pairs: tuple[dict, dict]) -> dict:
    return main.ask(word, note="", changes=[{"before": before, "after": after} for before, after in pairs])


def doubt(main, name: str, kind: str = "A", values: list[str] = NEW) -> dict:
    before = main.ask("read", wanted=[[name, kind]])["sets"][0]
    return ask_about(main, "doubt", flip(before, values))["doubts"][0]


class ROW(Row):
    type = "cloudflare"
    has_notes = True
    secrets = (READER,)
    wrong = {"key": TOKEN[:-3] + "xyz"}
    nowhere = {"zone": "example.net"}
    least_ttl_s = 60

    def __init__(self):
        self.double = Cloudflare()

    def start(self, folder):
        self.double.start()
        self.options = {"url": f"http://127.0.0.1:{self.double.port}/client/v4", "zone": self.zone, "key": TOKEN}

    def stop(self):
        self.double.stop()

    def put(self, name, kind, ttl_s, values):
        """As a person does it: a record gets another value and keeps its id."""
        there = [one for one in self.double.records if (one["name"] + ".", one["type"]) == (name, kind)]
        for record, value in zip(there, values):
            record.update(content=value, ttl=ttl_s, comment=None, proxied=False, tags=[], settings={})
            self.double.stamp(record)
        for value in values[len(there):]:
            self.double.add(name, kind, value, ttl_s)
        for record in there[len(values):]:
            self.double.records.remove(record)

    def look(self, name, kind):
        found = [one for one in self.double.records if (one["name"] + ".", one["type"]) == (name, kind)]
        return (found[0]["ttl"], sorted(one["content"] for one in found)) if found else None

    def fault(self, kind, times=1):
        self.double.fault(kind, times)
        return True

    def fail_reads(self, kind, times):
        self.double.fault(kind, times, reads=True)
        return True

    def counts(self):
        return self.double.requests, self.double.writes

    def own(self, suite):
        for part in (self.pages, self.limits, self.rights, self.auto, self.whole, self.pools, self.steered, self.parts,
                     self.comments, self.attributes, self.mixed_proxy, self.fallback, self.changed_pools, self.hidden,
                     self.health, self.many_balancers, self.rules, self.flattening, self.location, self.access,
                     self.retry_after, self.quota):
            self.double.records = []
            suite.fill()
            self.double.balancers, self.double.pools = [], []
            with suite.open() as main:
                part(suite, main)

    def pages(self, suite, main):
        """A zone of several pages is whole in a snapshot; a name of several is read whole."""
        for i in range(120):
            self.double.add(f"n{i}.example.org", "A", "192.0.2.1")
        for i in range(60):
            self.double.add("many.example.org", "A", f"192.0.2.{i + 1}")
        text = main.ask("snapshot")["text"]
        expect("a snapshot has all pages", all(f'"n{i}.example.org"' in text for i in range(120)))
        found = main.read("many.example.org.")[0]
        expect("so has a name", len(found["values"]) == 60, found)
        names = ["n7.example.org.", "many.example.org.", API, "n99.example.org.", "none.example.org."]
        requests = self.double.requests
        counts = [len(one["values"]) for one in main.read(*names)]
        expect("so have several names", counts == [1, 60, 1, 1, 0], counts)
        expect("which are not asked for one by one", self.double.requests < requests + 7, self.double.requests - requests)
        self.double.records = [one for one in self.double.records if one["name"][0] not in "nm"]

    def limits(self, suite, main):
        before = main.read(API)[0]
        for without, wait_s in ((None, 7), ("retry-after", 9)):
            self.double.fault("throttle", writes=True, without=without)
            answer = main.swap((before, {**before, "values": ["198.51.100.10"]}))
            expect(f"a batch that is one too many says to wait {wait_s} s", answer.get("outcome") == "REFUSED" and
                   answer["retry_s"] == wait_s and suite.values() == before["values"], answer)

    def rights(self, suite, main):
        before = main.read(API)[0]
        with suite.open(key=READER) as reader:
            expect("a token that may read reads", reader.read(API)[0] == before)
            answer = reader.swap((before, {**before, "values": ["198.51.100.10"], "detail": None}))
            expect("and is refused a change", answer.get("outcome") == "REFUSED" and
                   "the token lacks the permission" in answer["text"] and suite.values() == before["values"], answer)
        with suite.open(zone=self.double.zone["id"]) as by_id:
            expect("a zone can be given by its id", by_id.read(API)[0] == before)
        self.double.zones.insert(0, {**self.double.zone, "id": "0" * 32, "status": "moved"})
        expect("of several zones of a name the active one counts", main.read(API)[0] == before)
        del self.double.zones[0]
        self.double.tokens[TOKEN] -= {"lb:read"}
        expect("a token that sees no load balancers does for records",
               {**main.read(API)[0], "status": before.get("status")} == {"status": None, **before})
        self.double.tokens[TOKEN] |= {"lb:read"}

    def auto(self, suite, main):
        """TTL 1 is Cloudflare's choice, and stays so; a proxied name is told as one."""
        self.double.remove(API, "A")
        self.double.add(API, "A", "192.0.2.10", proxied=True)
        before = main.read(API)[0]
        expect("a proxied name is known", (before["how"], before["is_proxied"], before["ttl_s"]) ==
               ("proxied", True, 300), before)
        answer = main.swap((before, {"name": API, "type": "A", "ttl_s": 300,
                                     "values": ["198.51.100.10", "198.51.100.11"]}))
        records = [one for one in self.double.records if one["name"] + "." == API]
        expect("and stays one, each of its records", answer.get("outcome") == "OK" and
               [(one["proxied"], one["ttl"]) for one in records] == [(True, 1)] * 2, answer, records)

    def whole(self, suite, main):
        """What a record had beside its value comes back with it, also when it was deleted."""
        self.double.remove(API, "A")
        self.double.add(API, "A", "192.0.2.10", 120, comment="ours \u202e\u00fc", tags=["team:a"])
        self.double.add(API, "A", "192.0.2.11", 600, comment="theirs", settings={"x": True})
        wanted = ("content", "ttl", "comment", "tags", "settings", "proxied")

        def records():
            return sorted([one[name] for name in wanted] for one in self.double.records if one["name"] + "." == API)
        was, before = records(), main.read(API)[0]
        main.swap((before, {"name": API, "type": "A", "ttl_s": 60, "values": ["198.51.100.10"]}), note="n" * 300)
        expect("the remaining record keeps its comment and tags",
               records() == [["198.51.100.10", 60, "ours \u202e\u00fc", ["team:a"], {}, False]], records())
        answer = main.swap((main.read(API)[0], before))
        expect("all of it is put back", answer.get("outcome") == "OK" and records() == was, answer, was, records())
        main.swap((main.read(API)[0], {"name": API, "type": "A", "ttl_s": 60, "values": ["192.0.2.11"]}))
        self.double.remove(API, "A")
        self.double.add(API, "A", "203.0.113.5", 60)
        answer = main.swap((main.read(API)[0], before))
        expect("even into a record that somebody else made", answer.get("outcome") == "OK" and records() == was,
               answer, was, records())
        now = main.read(API)[0]
        del now["detail"]
        answer = main.swap((now, {"name": API, "type": "A", "ttl_s": 60, "values": ["198.51.100.10"]}))
        expect("a set that is not as it was read is left alone", answer.get("outcome") == "STALE" and records() == was,
               answer)

    def balance(self, **more):
        pools = [self.double.add_pool(name, *addresses) for name, addresses in (
            ("primary", ["192.0.2.10", "192.0.2.11"]), ("third", ["203.0.113.1"]), ("dr", ["198.51.100.10"]))]
        return pools, self.double.add_balancer(SHOP, pools[:], **more)

    def pools(self, suite, main):
        (primary, third, standby), balancer = self.balance()
        self.double.add(SHOP, "A", "203.0.113.99")
        before = main.read(SHOP)[0]
        expect("a load balancer hides the records of its name", (before["how"], before["values"], before["ttl_s"],
               before["is_proxied"]) == ("pool", ["192.0.2.10", "192.0.2.11"], 30, False), before)
        after = {"name": SHOP, "type": "A", "ttl_s": 30, "values": ["198.51.100.10"]}
        printed = main.ask("print", note="", changes=[{"before": before, "after": after}])
        expect("its change is printed", "PATCH" in printed["text"] and standby in printed["text"], printed)
        answer = main.swap((before, after))
        expect("another pool becomes the first", answer.get("outcome") == "OK" and
               balancer["default_pools"] == [standby, primary, third] and balancer["fallback_pool"] == standby,
               answer, balancer)
        expect("no pool is switched off", all(one["enabled"] for one in self.double.pools))
        stale = main.swap((before, after))
        expect("a balancer that has changed is left alone", stale.get("outcome") == "STALE", stale)
        now = main.read(SHOP)[0]
        answer = main.swap((now, before))
        expect("its order is put back", answer.get("outcome") == "OK" and
               balancer["default_pools"] == [primary, third, standby] and balancer["fallback_pool"] == standby,
               answer, balancer)
        answer = main.swap((main.read(SHOP)[0], {**after, "values": ["198.51.100.77"]}))
        expect("addresses of no pool are refused", answer["status"] != 0 and "no pool" in answer["err"], answer)

    def steered(self, suite, main):
        self.balance(steering_policy="geo")
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        expect("a balancer that does not go by order is never changed", answer["status"] == 11 and
               "steering policy" in answer["err"], answer)

    def parts(self, suite, main):
        """Records and a balancer are two requests: when the second fails, nobody says that nothing was made."""
        _, balancer = self.balance()
        api, shop = main.read(API, SHOP)
        self.double.tokens[TOKEN] -= {"lb:write"}
        answer = main.swap(*((one, {"name": one["name"], "type": "A", "ttl_s": one["ttl_s"],
                                    "values": ["198.51.100.10"]}) for one in (api, shop)))
        self.double.tokens[TOKEN] |= {"lb:write"}
        expect("a change that was made in part is UNKNOWN", answer.get("outcome") == "UNKNOWN" and
               "applied only in part" in answer["text"] and suite.values() == ["198.51.100.10"] and
               balancer["default_pools"] == self.double.balancers[0]["default_pools"], answer)

    @contextlib.contextmanager
    def without(self, *rights: str):
        self.double.tokens[TOKEN] -= set(rights)
        yield
        self.double.tokens[TOKEN] |= set(rights)

    def records(self, *members: str) -> list[list]:
        """Of API, by value. No comment and an empty one are the same."""
        found = sorted((one for one in self.double.records if one["name"] + "." == API), key=lambda one: one["content"])
        return [[one[member] or "" if member == "comment" else one[member] for member in members] for one in found]

    def comments(self, suite, main) -> None:
        self.double.remove(API, "A")
        for i, comment in enumerate(("ticket OPS-7", "farshore flips this record", "farshore run-1 epoch=3", None)):
            self.double.add(API, "A", f"192.0.2.{i + 1}", comment=comment)
        note = NOTE + "n" * 300
        main.swap(flip(main.read(API)[0], [f"198.51.100.{i + 1}" for i in range(4)]), note=note)
        expect("a flip keeps the owner's comments; its note, cut to fit, replaces only its own", self.records("comment")
               == [["ticket OPS-7"], ["farshore flips this record"], [note[:100]], [note[:100]]], self.records("comment"))

    def attributes(self, suite, main) -> None:
        members = ("id", "content", "ttl", "proxied", "comment", "tags", "settings")
        self.double.remove(API, "A")
        self.double.add(API, "A", "192.0.2.11", proxied=True, tags=["team:a"], settings={"ipv4_only": True})
        self.double.add(API, "A", "192.0.2.10", 120, comment="spare")
        was, before = self.records(*members), main.read(API)[0]
        main.swap(flip(before, ["198.51.100.10", "198.51.100.11", "198.51.100.12"]), note=NOTE)
        added = self.records("proxied", "tags", "settings")[2]
        expect("a record that a flip adds has the tags and settings of its name",
               added == [True, ["team:a"], {"ipv4_only": True}], added)
        for record in self.double.records:
            record.update(tags=["edited:yes"], settings={"ipv4_only": False}, proxied=False)
        answer = main.swap((main.read(API)[0], before), note=NOTE)
        expect("flipping back gives each record its value and attributes again",
               answer.get("outcome") == "OK" and self.records(*members) == was, answer, was, self.records(*members))

    def mixed_proxy(self, suite, main) -> None:
        for what, values in (("a new value", NEW), ("the value of its DNS-only record", ["192.0.2.10"])):
            self.double.remove(API, "A")
            self.double.add(API, "A", "192.0.2.10", 120)
            self.double.add(API, "A", "192.0.2.11", proxied=True)
            was, before = self.records("content", "proxied", "ttl"), main.read(API)[0]
            main.swap(flip(before, values))
            now = self.records("content", "proxied")
            expect(f"a partly proxied name stays proxied with {what}", now == [[values[0], True]], now)
            main.swap((main.read(API)[0], before))
            expect("and gets its flags back", self.records("content", "proxied", "ttl") == was, self.double.records)
        self.put(API, "A", 60, ["192.0.2.10"])
        self.double.add(API, "AAAA", "2001:db8::1", proxied=True)
        expect("a proxied AAAA record makes the A records proxied", main.read(API)[0]["is_proxied"])

    def fallback(self, suite, main) -> None:
        (primary, sorry, standby), balancer = self.balance()
        for what, order, fallback, wanted in (("an error page stays the fallback", [primary, standby], sorry, sorry),
                                              ("the old region stops being the fallback", [primary, standby], primary,
                                               standby),
                                              ("a target that was only the fallback is first", [primary], standby,
                                               standby)):
            balancer.update(default_pools=order, fallback_pool=fallback)
            before = main.read(SHOP)[0]
            main.swap(flip(before))
            expect(what, (balancer["default_pools"], balancer["fallback_pool"]) == ([standby, primary], wanted), balancer)
            main.swap((main.read(SHOP)[0], before))
            expect("flipping back restores order and fallback",
                   (balancer["default_pools"], balancer["fallback_pool"]) == (order, fallback), balancer)

    def changed_pools(self, suite, main) -> None:
        """An earlier reading may no longer fit the load balancer."""
        (primary, third, standby), balancer = self.balance()
        before = main.read(SHOP)[0]
        main.swap(flip(before))
        balancer["default_pools"].remove(third)
        del self.double.pools[1]
        answer = main.swap((main.read(SHOP)[0], before))
        expect("flipping back works after a pool was deleted", answer.get("outcome") == "OK" and
               balancer["default_pools"] == [primary, standby], answer, balancer)
        before = main.read(SHOP)[0]
        main.swap(flip(before))
        self.double.pools[0]["origins"][0]["address"] = "203.0.113.7"
        answer = main.swap((main.read(SHOP)[0], before))
        expect("an order whose first pool has other addresses by now is not restored", "no pool" in answer["err"] and
               balancer["default_pools"] == [standby, primary], answer, balancer)

    def hidden(self, suite, main) -> None:
        self.double.add(SHOP, "A", "192.0.2.1", proxied=True)
        self.double.add("example.org", "CNAME", "rg1.example.net")
        expect("a token that sees no load balancer has no doubt", doubt(main, SHOP) == {"is_unwell": False, "text": ""})
        self.balance(proxied=True)
        with self.without("lb:read"):
            found = doubt(main, SHOP)
            expect("a proxied name that may have an unseen load balancer is a warning",
                   found["is_unwell"] and found["text"].endswith("grant Load Balancers Read"), found)
            found = doubt(main, "example.org.", "CNAME", ["rg2.example.net."])
            expect("so is a flattened name", found["is_unwell"], found)
            found = doubt(main, API)
            expect("for a name that DNS confirms it is a note",
                   not found["is_unwell"] and "cannot read load balancers" in found["text"], found)

    def health(self, suite, main) -> None:
        (primary, _, standby), balancer = self.balance()
        pools = self.double.pools
        detail = main.read(SHOP)[0]["detail"]
        expect("a pool without a monitor raises no doubt", doubt(main, SHOP) == {"is_unwell": False, "text": ""})
        balancer["session_affinity"] = "cookie"
        found = doubt(main, SHOP)
        expect("session affinity is a warning", found["is_unwell"] and "session affinity" in found["text"], found)
        balancer["session_affinity"] = "none"
        for words, state in (("has no health result", {}), ("sheds load", {"healthy": True, "load_shedding": {
                "default_percent": 0.5}}), ("is unhealthy", {"healthy": False, "load_shedding": None})):
            pools[2].update(state, monitor="m1")
            found = doubt(main, SHOP)
            expect(f"a target pool that {words} is a warning", found["is_unwell"] and words in found["text"], found)
        expect("a change of health does not look like an edit", main.read(SHOP)[0]["detail"] == detail)
        self.double.fault("lost")
        change = main.swap(flip(main.read(SHOP)[0]))["change"]
        answer = main.ask("settle", change=change)
        expect("a flip is not confirmed while the old pool gets the users, even if its response was lost",
               balancer["default_pools"][:2] == [standby, primary] and answer["status"] == REFUSED and
               "pool dr is now first but is unhealthy" in answer["err"] and "pool primary" in answer["err"], answer)
        for pool in pools[:2]:
            pool.update(monitor="m1", healthy=False)
        expect("it is confirmed when the target gets them as the fallback", main.ask("settle", change=change)["status"] == OK)
        pools[0]["healthy"] = True
        pools[2].update(healthy=True, load_shedding={"default_percent": 0})
        self.double.add_balancer("other.example.org", [pools[1]["id"], primary])
        expect("or is healthy, whatever other load balancers do", main.ask("settle", change=change)["status"] == OK)
        with self.without("lb:read"):
            expect("it is unknown when the load balancer cannot be read",
                   main.ask("settle", change=change)["status"] == TIMEOUT)

    def many_balancers(self, suite, main) -> None:
        """Their ids do not fit into the id of one change."""
        (primary, _, standby), _ = self.balance()
        sick = self.double.add_pool("sick", *NEW)
        self.double.pools[-1].update(monitor="m1", healthy=False)
        names = [f"lb{i}.example.org." for i in range(6)]
        for name in names:
            self.double.add_balancer(name, [primary, sick if name == names[-1] else standby])
        answer = main.ask("settle", change=main.swap(*map(flip, main.read(*names)))["change"])
        expect("each load balancer of a flip must follow", answer["status"] == REFUSED and "lb5." in answer["err"], answer)

    def rules(self, suite, main) -> None:
        _, balancer = self.balance(rules=[{"name": "maintenance", "disabled": True}])
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        expect("disabled rules do not refuse a load balancer", answer["status"] == OK, answer)
        balancer["rules"].append({"name": "canary"})
        expect("an enabled rule does", main.ask("read", wanted=[[SHOP, "A"]])["status"] == UNSUPPORTED)
        pool_set = {"disabled": True, "match": {"default": True}, "overrides": {"pools": balancer["default_pools"]}}
        balancer.update(rules=[], pool_sets=[pool_set])
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        expect("a load balancer with a disabled pool set is accepted", answer["status"] == OK, answer)
        del pool_set["disabled"]
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        expect("an enabled pool set is refused", answer["status"] == UNSUPPORTED and "pool sets" in answer["err"], answer)

    def flattening(self, suite, main) -> None:
        rows = {"example.org.": ("rg1.example.net", {}), "plain.example.org.": ("rg1.notexample.org", {}),
                "own.example.org.": ("rg1.example.net", {"settings": {"flatten_cname": True}}),
                "inner.example.org.": ("rg1.example.org", {})}
        for name, (target, more) in rows.items():
            self.double.add(name, "CNAME", target, **more)

        def flattened(provider) -> list[bool]:
            sets = provider.ask("read", wanted=[[API, "A"], *([name, "CNAME"] for name in rows)])["sets"]
            return [one["is_flattened"] for one in sets]
        usual = [False, True, False, True, True]
        expect("a CNAME is flattened at the apex, by its setting, and within its zone", flattened(main) == usual)
        with suite.open(zone=self.double.zone["id"]) as by_id:
            expect("also in a zone that is given by its id", flattened(by_id) == usual)
        self.double.settings["flatten_all_cnames"] = True
        expect("the zone's setting flattens every CNAME", flattened(main) == [False, True, True, True, True])
        with self.without("settings:read"):
            found = doubt(main, "plain.example.org.", "CNAME", ["rg2.example.net."])
            expect("a token that cannot read that setting says so", flattened(main) == usual and
                   "DNS settings" in found["text"], found)
        self.double.settings["flatten_all_cnames"] = False

    def location(self, suite, main) -> None:
        self.double.is_address_allowed = False
        text = main.ask("read", wanted=[[API, "A"]])["err"]
        self.double.is_address_allowed = True
        expect("a token that is restricted to other addresses is not called unknown",
               "127.0.0.1" in text and "client IP filter" in text and "recognise" not in text, text)
        with suite.open(**self.wrong) as stranger:
            text = stranger.ask("read", wanted=[[API, "A"]])["err"]
        expect("an unknown token is", "does not recognise the token" in text, text)

    def access(self, suite, main) -> None:
        self.balance()
        api, shop = map(flip, main.read(API, SHOP))
        was = copy.deepcopy((self.double.records, self.double.balancers, self.double.changes))
        for what, lacking, pairs, wanted, words in (
                ("DNS Write is proven", (), [api], "GRANTED", "does not exist"),
                ("a missing DNS Write is found", ("dns:write",), [api, shop], "DENIED", "DNS Write"),
                ("a missing Load Balancers Write is found", ("lb:write",), [api, shop], "DENIED", "Load Balancers Write"),
                ("Load Balancers Write is never claimed", (), [api, shop], "NOT_CHECKED", "Load Balancers Write"),
                ("a load balancer needs no DNS Write", ("dns:write",), [shop], "NOT_CHECKED", "Load Balancers Write")):
            with self.without(*lacking):
                answer = ask_about(main, "access", *pairs)
            expect(what, answer.get("access") == wanted and words in answer["text"], answer)
        self.double.fault("5xx")
        answer = ask_about(main, "access", api)
        expect("a server error proves nothing", answer.get("access") == "NOT_CHECKED", answer)
        self.double.fault("none")
        expect("testing access changes nothing", (self.double.records, self.double.balancers, self.double.changes) == was)

    def retry_after(self, suite, main) -> None:
        """The wait is in the Ratelimit header alone, and longer than a read waits."""
        self.double.fault("throttle", without="retry-after", seconds=290)
        requests = self.double.requests
        answers = [main.ask("read", wanted=[[API, "A"]]) for _ in range(3)]
        expect("after a throttled read none is sent before the time that Cloudflare names",
               self.double.requests == requests + 1 and all(one["status"] == TIMEOUT for one in answers), answers)

    def quota(self, suite, main) -> None:
        """An upper limit of the rate: a slow machine only lowers it."""
        begin, requests = time.monotonic(), self.double.requests
        while self.double.requests - requests < 108:
            main.read(API)
        allowed = 100 + 3 + 2 * (time.monotonic() - begin)  # a read is 3 requests
        expect("polling slows down to 2 requests a second after 100", self.double.requests - requests <= allowed, allowed)
