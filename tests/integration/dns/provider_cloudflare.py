"""Cloudflare for provider.py: its double, as nothing of the real one can run here."""
import os
import sys

from provider_row import Row
from servers import check

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
from cloudflare import READER, TOKEN, Cloudflare  # noqa: E402  pylint: disable=wrong-import-position

API, SHOP = "api.example.org.", "shop.example.org."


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

    def counts(self):
        return self.double.requests, self.double.writes

    def own(self, suite):
        for part in (self.pages, self.limits, self.rights, self.auto, self.whole, self.pools, self.steered, self.parts):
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
        check("a snapshot has all pages", all(f'"n{i}.example.org"' in text for i in range(120)))
        found = main.read("many.example.org.")[0]
        check("so has a name", len(found["values"]) == 60, found)
        names = ["n7.example.org.", "many.example.org.", API, "n99.example.org.", "none.example.org."]
        requests = self.double.requests
        counts = [len(one["values"]) for one in main.read(*names)]
        check("so have several names", counts == [1, 60, 1, 1, 0], counts)
        check("which are not asked for one by one", self.double.requests < requests + 7, self.double.requests - requests)
        self.double.records = [one for one in self.double.records if one["name"][0] not in "nm"]

    def limits(self, suite, main):
        before = main.read(API)[0]
        for without, wait_s in ((None, 7), ("retry-after", 9)):
            self.double.fault("throttle", writes=True, without=without)
            answer = main.swap((before, {**before, "values": ["198.51.100.10"]}))
            check(f"a batch that is one too many says to wait {wait_s} s", answer.get("outcome") == "REFUSED" and
                  answer["retry_s"] == wait_s and suite.values() == before["values"], answer)
        self.double.fault("5xx", reads=True)
        answer = main.ask("read", wanted=[[API, "A"]])
        check("a fault of its own tells nothing", answer["status"] == 9, answer)

    def rights(self, suite, main):
        before = main.read(API)[0]
        with suite.open(key=READER) as reader:
            check("a token that may read reads", reader.read(API)[0] == before)
            answer = reader.swap((before, {**before, "values": ["198.51.100.10"], "detail": None}))
            check("and is refused a change", answer.get("outcome") == "REFUSED" and
                  "the token lacks the permission" in answer["text"] and suite.values() == before["values"], answer)
        with suite.open(zone=self.double.zone["id"]) as by_id:
            check("a zone can be given by its id", by_id.read(API)[0] == before)
        self.double.zones.insert(0, {**self.double.zone, "id": "0" * 32, "status": "moved"})
        check("of several zones of a name the active one counts", main.read(API)[0] == before)
        del self.double.zones[0]
        self.double.tokens[TOKEN] -= {"lb:read"}
        check("a token that sees no load balancers does for records", main.read(API)[0] == before)
        self.double.tokens[TOKEN] |= {"lb:read"}

    def auto(self, suite, main):
        """TTL 1 is Cloudflare's choice, and stays so; a proxied name is told as one."""
        self.double.remove(API, "A")
        self.double.add(API, "A", "192.0.2.10", proxied=True)
        before = main.read(API)[0]
        check("a proxied name is known", (before["how"], before["is_proxied"], before["ttl_s"]) ==
              ("proxied", True, 300), before)
        answer = main.swap((before, {"name": API, "type": "A", "ttl_s": 300,
                                     "values": ["198.51.100.10", "198.51.100.11"]}))
        records = [one for one in self.double.records if one["name"] + "." == API]
        check("and stays one, each of its records", answer.get("outcome") == "OK" and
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
        check("a long note is cut", records() == [["198.51.100.10", 60, "n" * 100, ["team:a"], {}, False]], records())
        answer = main.swap((main.read(API)[0], before))
        check("all of it is put back", answer.get("outcome") == "OK" and records() == was, answer, was, records())
        main.swap((main.read(API)[0], {"name": API, "type": "A", "ttl_s": 60, "values": ["192.0.2.11"]}))
        self.double.remove(API, "A")
        self.double.add(API, "A", "203.0.113.5", 60)
        answer = main.swap((main.read(API)[0], before))
        check("even into a record that somebody else made", answer.get("outcome") == "OK" and records() == was,
              answer, was, records())
        now = main.read(API)[0]
        del now["detail"]
        answer = main.swap((now, {"name": API, "type": "A", "ttl_s": 60, "values": ["198.51.100.10"]}))
        check("a set that is not as it was read is left alone", answer.get("outcome") == "STALE" and records() == was,
              answer)

    def balance(self, **more):
        pools = [self.double.add_pool(name, *addresses) for name, addresses in (
            ("primary", ["192.0.2.10", "192.0.2.11"]), ("third", ["203.0.113.1"]), ("dr", ["198.51.100.10"]))]
        return pools, self.double.add_balancer(SHOP, pools[:], **more)

    def pools(self, suite, main):
        (primary, third, standby), balancer = self.balance()
        self.double.add(SHOP, "A", "203.0.113.99")
        before = main.read(SHOP)[0]
        check("a load balancer hides the records of its name", (before["how"], before["values"], before["ttl_s"],
              before["is_proxied"]) == ("pool", ["192.0.2.10", "192.0.2.11"], 30, False), before)
        after = {"name": SHOP, "type": "A", "ttl_s": 30, "values": ["198.51.100.10"]}
        printed = main.ask("print", note="", changes=[{"before": before, "after": after}])
        check("its change is printed", "PATCH" in printed["text"] and standby in printed["text"], printed)
        answer = main.swap((before, after))
        check("another pool becomes the first, and the fallback", answer.get("outcome") == "OK" and
              balancer["default_pools"] == [standby, primary, third] and balancer["fallback_pool"] == standby,
              answer, balancer)
        check("no pool is switched off", all(one["enabled"] for one in self.double.pools))
        stale = main.swap((before, after))
        check("a balancer that has changed is left alone", stale.get("outcome") == "STALE", stale)
        now = main.read(SHOP)[0]
        answer = main.swap((now, before))
        check("its order is put back", answer.get("outcome") == "OK" and
              balancer["default_pools"] == [primary, third, standby] and balancer["fallback_pool"] == standby,
              answer, balancer)
        answer = main.swap((main.read(SHOP)[0], {**after, "values": ["198.51.100.77"]}))
        check("addresses of no pool are refused", answer["status"] != 0 and "no pool" in answer["err"], answer)

    def steered(self, suite, main):
        self.balance(steering_policy="geo")
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        check("a balancer that does not go by order is never changed", answer["status"] == 11 and
              "steering policy" in answer["err"], answer)

    def parts(self, suite, main):
        """Records and a balancer are two requests: when the second fails, nobody says that nothing was made."""
        _, balancer = self.balance()
        api, shop = main.read(API, SHOP)
        self.double.tokens[TOKEN] -= {"lb:write"}
        answer = main.swap(*((one, {"name": one["name"], "type": "A", "ttl_s": one["ttl_s"],
                                    "values": ["198.51.100.10"]}) for one in (api, shop)))
        self.double.tokens[TOKEN] |= {"lb:write"}
        check("a change that was made in part is UNKNOWN", answer.get("outcome") == "UNKNOWN" and
              "applied only in part" in answer["text"] and suite.values() == ["198.51.100.10"] and
              balancer["default_pools"] == self.double.balancers[0]["default_pools"], answer)
