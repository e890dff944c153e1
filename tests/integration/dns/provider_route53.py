"""Route 53 for provider.py: its double, as nothing of the real one can run here."""
import copy
import itertools
import os
import sys

from checks import expect
from provider_row import Row

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
from route53 import CLOUDFRONT, KEY, PASSING_KEY, SECRET, TOKEN, ZONE, Route53  # noqa: E402  pylint: disable=wrong-import-position

API, WEB, NONE, SHOP = "api.example.org.", "web.example.org.", "none.example.org.", "shop.example.org."
HERE, THERE = ["192.0.2.10"], ["198.51.100.10"]
BALANCERS = {"eu": {"HostedZoneId": "Z215JYRZR1TBD5", "DNSName": "dualstack.eu.elb.amazonaws.com.",
                    "EvaluateTargetHealth": "true"},
             "us": {"HostedZoneId": "Z35SXDOTRQ7X7K", "DNSName": "dualstack.us.elb.amazonaws.com.",
                    "EvaluateTargetHealth": "true"}}
DISTRIBUTION = {"HostedZoneId": CLOUDFRONT, "DNSName": "d111111abcdef8.cloudfront.net.", "EvaluateTargetHealth": "false"}


def to(one, values, **more):
    return {"name": one["name"], "type": one["type"], "ttl_s": one["ttl_s"], "values": values, **more}


class ROW(Row):
    type = "route53"
    secrets = (TOKEN,)
    wrong = {"secret": SECRET[:-3] + "xyz"}
    nowhere = {"zone": "Z0123456789NOWHERE"}

    def __init__(self):
        self.double = Route53()

    def start(self, folder):
        self.double.start()
        self.options = {"url": f"http://127.0.0.1:{self.double.port}", "zone": ZONE, "key": KEY, "secret": SECRET}

    def stop(self):
        self.double.stop()

    def put(self, name, kind, ttl_s, values):
        self.double.remove(name, kind)
        if values:
            self.double.add(name, kind, values, ttl_s)

    def look(self, name, kind):
        found = self.double.find(name, kind)
        return (int(found[0]["TTL"]), sorted(found[0]["ResourceRecords"])) if found else None

    def fault(self, kind, times=1):
        self.double.fault(kind, times)
        return True

    def fail_reads(self, kind, times):
        self.double.fault(kind, times, reads=True)
        return True

    def counts(self):
        return self.double.requests, self.double.writes

    def own(self, suite):
        for part in (self.failover, self.pinned_kinds, self.answering, self.switched, self.weighted, self.aliases, self.health,
                     self.cloudfront, self.routed, self.pages, self.keys, self.clock,
                     self.refusals, self.earlier_weights, self.cname_aliases, self.fallbacks, self.private_zones, self.access,
                     self.switch_access, self.routing_controls_are_refused):
            suite.fill()
            self.double.remove(SHOP, "A")
            with suite.open() as main:
                part(suite, main)

    def shop(self):
        return [one.copy() for one in self.double.find(SHOP, "A")]

    def there_and_back(self, main, what, values, changed):
        """Swap the shop to values, hold it against changed, and put it back."""
        was, before = self.shop(), main.read(SHOP)[0]
        answer = main.swap((before, to(before, values)))
        expect(f"{what}: it moves", answer.get("outcome") == "OK" and self.shop() == changed, answer, self.shop())
        now = main.read(SHOP)[0]
        expect(f"{what}: and is read so", now["values"] == values, now)
        stale = main.swap((before, to(before, values)))
        expect(f"{what}: an old reading changes nothing", stale.get("outcome") == "STALE" and self.shop() == changed, stale)
        answer = main.swap((now, before))
        expect(f"{what}: it is put back whole", answer.get("outcome") == "OK" and self.shop() == was, answer, self.shop())

    def failover(self, suite, main):
        for role, values, name in (("PRIMARY", HERE, "eu & <co>\u200b"), ("SECONDARY", THERE, "us")):
            self.double.check("check-" + role)
            self.double.add(SHOP, "A", values, 30, Failover=role, SetIdentifier=name, HealthCheckId="check-" + role)
        before = main.read(SHOP)[0]
        expect("a failover pair tells its primary", (before["how"], before["values"]) == ("failover", HERE), before)
        changed = self.shop()
        changed[0]["ResourceRecords"] = THERE
        self.there_and_back(main, "failover", THERE, changed)
        answer = main.swap((before, to(before, ["203.0.113.7"])))
        expect("an address of neither is refused", answer["status"] == 3 and "203.0.113.7" in answer["err"], answer)
        answer = main.swap((before, to(before, sorted(HERE + THERE))))
        expect("so is one that would need two primaries", answer["status"] == 3, answer)

    def put_pair(self, primary, secondary):
        """Each is what its record has besides the role."""
        self.double.remove(SHOP, "A")
        for role, values, more in (("PRIMARY", HERE, primary), ("SECONDARY", THERE, secondary)):
            self.double.add(SHOP, "A", values, Failover=role, SetIdentifier=role, **more)

    def pinned_kinds(self, _, main):
        eu, us = {"HealthCheckId": "eu"}, {"HealthCheckId": "us"}
        alias_eu, alias_us = ({"AliasTarget": one} for one in BALANCERS.values())
        for what, primary, secondary in (("two checks", eu, us), ("no check on the SECONDARY", eu, {}),
                                         ("addresses and an alias", eu, alias_us), ("an alias and addresses", alias_eu, us)):
            self.double.check("eu", content=0)
            self.double.check("us")
            self.put_pair(primary, secondary)
            was, before = self.shop(), main.read(SHOP)[0]
            alias = secondary.get("AliasTarget")
            answer = main.swap((before, to(before, [f"alias:{alias['HostedZoneId']}/{alias['DNSName']}"] if alias else THERE)))
            answers = set()
            for eu_content, us_content in itertools.product((0, 16), repeat=2):
                self.double.check("eu", content=eu_content)
                self.double.check("us", content=us_content)
                answers.update(self.double.resolve(SHOP, "A"))
            expect(f"{what}: after a flip, no health check sends clients back", answer.get("outcome") == "OK" and
                   answers == set([alias["DNSName"]] if alias else THERE), answer, answers)
            now = main.read(SHOP)[0]
            answer = main.swap((now, to(now, before["values"])))
            expect(f"{what}: a flip back restores the pair without a saved copy", now["how"] == "pinned" and self.shop() == was,
                   answer, now, self.shop())
        self.put_pair(alias_eu, {})
        before = main.read(SHOP)[0]
        answer = main.swap((before, to(before, THERE)))
        expect("addresses cannot replace an alias if neither record has a check", answer["status"] == 3 and
               "requires a health check" in answer["err"], answer)

    def answering(self, suite, main):
        def check_role(what, role, *words, reader=main):
            """The double and farshore work it out independently."""
            before = reader.read(SHOP)[0]
            found = reader.ask("doubt", note="", changes=[{"before": before, "after": before}])["doubts"][0]
            real = [one["Failover"] for one in self.double.answering(SHOP, "A")]
            expect(f"{what}: {role}", found["answering"] == role and (role == "UNKNOWN" or real == [role]) and
                   all(word in found["text"] for word in words), found, real)

        self.double.status_burst = 100
        for what, primary, secondary, role, text in (
                ("a healthy PRIMARY", {"content": 3}, {"content": 0}, "PRIMARY", "healthy (3 of 16"),
                ("an unhealthy PRIMARY", {"content": 2}, {}, "SECONDARY", "unhealthy (2 of 16"),
                ("both unhealthy", {"content": 0}, {"content": 0}, "PRIMARY", "SECONDARY's health check is unhealthy"),
                ("a disabled check", {"content": 0, "Disabled": "true"}, {}, "PRIMARY", "healthy (disabled)"),
                ("an inverted check", {"Inverted": "true"}, None, "SECONDARY", "SECONDARY has no health check"),
                ("a disabled and inverted check", {"Inverted": "true", "Disabled": "true"}, None, "SECONDARY", "inverted, disabled"),
                ("a calculated check", {"kind": "CALCULATED", "HealthThreshold": "1", "ChildHealthChecks": ["us"]}, {"content": 0},
                 "UNKNOWN", "is unknown")):
            self.double.check("eu", **primary)
            self.double.check("us", **(secondary or {}))
            self.put_pair({"HealthCheckId": "eu"}, {} if secondary is None else {"HealthCheckId": "us"})
            check_role(what, role, text)
        expect("the double counts a calculated check's children", not self.double.is_check_healthy("eu"))
        self.double.check("eu")
        self.double.denied = {"GetHealthCheckStatus"}
        check_role("a login that may not read the status", "UNKNOWN", "AccessDenied")
        self.double.denied = set()
        self.put_pair({"AliasTarget": BALANCERS["eu"]}, {})
        self.double.unhealthy_targets = {BALANCERS["eu"]["DNSName"]}
        check_role("an alias that evaluates its target", "UNKNOWN", "alias target is unknown")
        expect("the double evaluates that target", self.double.resolve(SHOP, "A") == THERE)
        self.double.unhealthy_targets = set()
        self.double.check("switch", kind="CALCULATED", HealthThreshold="0", Inverted="true")
        self.put_pair({"HealthCheckId": "switch"}, {})
        with suite.open(switches=["switch"]) as switched:
            check_role("an inverted switch", "SECONDARY", "switch is inverted", reader=switched)
        self.double.remove(SHOP, "A")
        self.double.check("eu", content=0)
        self.double.add(SHOP, "A", HERE, Weight="1", SetIdentifier="eu", HealthCheckId="eu")
        self.double.add(SHOP, "A", THERE, Weight="0", SetIdentifier="us")
        before = main.read(SHOP)[0]
        found = main.ask("doubt", note="", changes=[{"before": before, "after": before}])["doubts"][0]
        expect("a record of weight 0 answers for an unhealthy one", found["is_unwell"] and "weight 0" in found["text"] and
               self.double.resolve(SHOP, "A") == THERE, found)

    def routing_controls_are_refused(self, _, main):
        self.double.check("measures")
        self.double.check("control", kind="RECOVERY_CONTROL")
        self.double.add(SHOP, "A", HERE, 30, Failover="PRIMARY", SetIdentifier="eu", HealthCheckId="measures")
        self.double.add(SHOP, "A", THERE, 30, Failover="SECONDARY", SetIdentifier="us", HealthCheckId="control")
        for _ in range(3):  # a reading has 2 s for health checks, and the next one goes on
            answer = main.ask("read", wanted=[[SHOP, "A"]])
            if answer["status"] != 0:
                break
        expect("a record behind an ARC routing control is refused", answer["status"] == 11 and "type arc" in answer["err"], answer)
        requests = self.double.requests
        expect("a health check's type is read once", main.ask("read", wanted=[[SHOP, "A"]])["status"] == 11 and
               self.double.requests == requests + 1, self.double.requests - requests)

    def switched(self, suite, _):
        switch = {"kind": "CALCULATED", "HealthThreshold": "0"}
        self.double.check("switch", **switch)
        self.double.check("check-us")
        self.double.add(SHOP, "A", HERE, 30, Failover="PRIMARY", SetIdentifier="eu", HealthCheckId="switch")
        self.double.add(SHOP, "A", THERE, 60, Failover="SECONDARY", SetIdentifier="us", HealthCheckId="check-us")
        was = self.shop()

        def is_inverted():
            return self.double.checks["switch"][0]["Inverted"] == "true" and self.shop() == was

        with suite.open(switches=["switch", "other"]) as main:
            before, api = main.read(SHOP, API)
            expect("a pair with a switch tells its primary", (before["how"], before["values"]) == ("failover", HERE), before)
            answer = main.swap((before, to(before, THERE)), (api, to(api, THERE)))
            expect("it is never changed beside others", answer["status"] == 3 and "together with other records" in answer["err"], answer)
            writes = self.double.writes
            answer = main.swap((before, to(before, THERE)))
            expect("its switch is inverted, and no record is changed", answer.get("outcome") == "OK" and is_inverted() and
                   self.double.writes == writes + 1, answer, self.shop())
            now = main.read(SHOP)[0]
            expect("then the secondary is told", (now["values"], now["ttl_s"]) == (THERE, 60), now)
            answer = main.swap((before, to(before, THERE)))
            expect("an old reading turns nothing", answer.get("outcome") == "STALE" and is_inverted(), answer)
            self.double.versions["switch"] += 1  # somebody has inverted it twice
            answer = main.swap((now, before))
            expect("nor does one whose switch somebody has touched", answer.get("outcome") == "STALE" and is_inverted(), answer)
            now = inverted = main.read(SHOP)[0]
            self.double.fault("lost", 1)
            answer = main.swap((now, before))
            expect("an answer that is lost is read back", answer.get("outcome") == "UNKNOWN" and not is_inverted() and
                   main.read(SHOP)[0]["values"] == HERE, answer)
            told = main.ask("doubt", note="", changes=[{"before": before, "after": to(before, THERE)},
                                                       {"before": inverted, "after": to(inverted, HERE)}])["doubts"]
            expect("a switch itself is no doubt", [one["text"] for one in told] == ["", ""], told)
            self.double.check("check-us", content=0)
            told = main.ask("doubt", note="", changes=[{"before": before, "after": to(before, THERE)}])["doubts"]
            expect("an unwell secondary is one", told[0]["is_unwell"] and "keep answering with the primary" in told[0]["text"],
                   told)
            answer = main.swap((before, to(before, ["203.0.113.7"])))
            expect("an address of neither is refused", answer["status"] == 3 and "203.0.113.7" in answer["err"], answer)
            before = main.read(SHOP)[0]
            self.double.fault("throttle", 1)
            answer = main.swap((before, to(before, THERE)))
            expect("who must wait is told so", answer.get("outcome") == "REFUSED" and answer["retry_s"] > 0, answer)
            self.double.fault("none")
            del self.double.checks["switch"]
            answer = main.ask("read", wanted=[[SHOP, "A"]])
            expect("a switch that is gone says so, and hides no other name", answer["status"] == 11 and
                   "NoSuchHealthCheck" in answer["err"], answer)
            for wrong in ({"kind": "HTTPS"}, {"kind": "CALCULATED", "HealthThreshold": "1"}):
                self.double.check("switch", **wrong)
                answer = main.ask("read", wanted=[[SHOP, "A"]])
                expect(f"a check that measures is no switch: {wrong}", answer["status"] == 11 and "monitors an endpoint" in answer["err"],
                       answer)
            self.double.check("switch", **switch)
            self.double.remove(SHOP, "A")
            self.double.add(SHOP, "A", HERE, 30, Failover="PRIMARY", SetIdentifier="eu", HealthCheckId="switch")
            self.double.add(SHOP, "A", THERE, 60, Failover="SECONDARY", SetIdentifier="us")
            before = main.read(SHOP)[0]
            expect("where nobody can turn users back it is called a switch", before["how"] == "switch", before)
            self.double.sets[-1]["HealthCheckId"] = "switch"
            answer = main.ask("read", wanted=[[SHOP, "A"]])
            expect("one switch is not for both", answer["status"] == 11 and "both unhealthy" in answer["err"], answer)
        with suite.open(switches=["no/id"]) as other:
            expect("a switch needs an id", other.opened["status"] == 3 and "no/id" in other.opened["err"], other.opened)

    def weighted(self, suite, main):
        for name, values, weight in (("a", HERE, "90"), ("b", THERE, "0"), ("c", ["192.0.2.11"], "10")):
            self.double.add(SHOP, "A", values, 30, Weight=weight, SetIdentifier=name)
        before = main.read(SHOP)[0]
        expect("weighted records tell all that have a weight", (before["how"], before["values"]) ==
               ("weighted", ["192.0.2.10", "192.0.2.11"]), before)
        changed = self.shop()
        for one, weight in zip(changed, ("0", "90", "0")):
            one["Weight"] = weight
        self.there_and_back(main, "weighted", THERE, changed)

    def aliases(self, suite, main):
        eu, us = (f"alias:{one['HostedZoneId']}/{one['DNSName']}" for one in BALANCERS.values())
        self.double.add(SHOP, "A", [], AliasTarget=BALANCERS["eu"])
        before = main.read(SHOP)[0]
        expect("an alias tells zone and name of its target", (before["how"], before["values"]) == ("alias", [eu]), before)
        self.there_and_back(main, "alias", [us], [{**self.shop()[0], "AliasTarget": BALANCERS["us"]}])
        answer = main.swap((before, to(before, THERE)))
        expect("an address is no target of an alias", answer["status"] == 3 and answer["err"], answer)
        self.double.remove(SHOP, "A")
        for role, name in (("PRIMARY", "eu"), ("SECONDARY", "us")):
            self.double.add(SHOP, "A", [], Failover=role, SetIdentifier=name, AliasTarget=BALANCERS[name])
        changed = self.shop()
        changed[0]["AliasTarget"] = BALANCERS["us"]
        self.there_and_back(main, "failover of aliases", [us], changed)

    def cloudfront(self, suite, main):
        def flip(value, writer=main):
            before = writer.read(SHOP)[0]
            return writer.swap((before, to(before, [value])))

        def expect_refusal(what, value, part, writer=main):
            writes, answer = self.double.writes, flip(value, writer)
            expect(f"{what} is refused without a request", answer["status"] == 3 and part in answer["err"] and
                   self.double.writes == writes, answer)

        edge, balancer = (f"alias:{one['HostedZoneId']}/{one['DNSName']}" for one in (DISTRIBUTION, BALANCERS["us"]))
        self.double.check("eu")
        for what, more in (("with a check", {"HealthCheckId": "eu"}), ("without a check", {})):
            self.put_pair({"AliasTarget": DISTRIBUTION, **more}, {"AliasTarget": BALANCERS["us"]})
            was, answers = self.shop(), [flip(balancer), flip(edge)]
            expect(f"a CloudFront PRIMARY {what} is pinned, and restored without a saved copy",
                   [one.get("outcome") for one in answers] == ["OK", "OK"] and self.shop() == was, answers)
        self.put_pair({"AliasTarget": BALANCERS["us"]}, {"AliasTarget": DISTRIBUTION})
        expect_refusal("a pin onto a CloudFront SECONDARY", edge, "switch")
        self.put_pair({"AliasTarget": DISTRIBUTION}, {"AliasTarget": DISTRIBUTION})
        answer = flip(balancer)
        expect("such a pin by an earlier release can be undone", answer.get("outcome") == "OK", answer)

        self.double.remove(SHOP, "A")
        self.double.add(SHOP, "A", [], AliasTarget=BALANCERS["us"])
        self.there_and_back(main, "an alias to CloudFront", [edge], [{**self.shop()[0], "AliasTarget": DISTRIBUTION}])
        expect_refusal("a distribution with another zone's id", f"alias:{ZONE}/{DISTRIBUTION['DNSName']}", CLOUDFRONT)
        self.double.is_private = True
        with suite.open() as private:
            expect_refusal("CloudFront in a private zone", edge, "private", private)
        self.double.is_private = False

    def health(self, suite, main):
        self.double.status_burst = 1  # others have used up the rest
        for role in ("PRIMARY", "SECONDARY"):  # pinned, so that a flip depends on the PRIMARY's check
            self.double.add(SHOP, "A", HERE, 30, Failover=role, SetIdentifier=role, HealthCheckId="check-" + role)
        before = main.read(SHOP)[0]

        def doubt(what, is_unwell, *words, **about):
            self.double.check("check-PRIMARY", **about)
            told = main.ask("doubt", note="", changes=[{"before": before, "after": to(before, THERE)}] * 2)["doubts"]
            text = told[0]["text"]
            expect(what, told[0] == told[1] and told[0]["is_unwell"] == is_unwell and bool(text) == bool(words) and
                   all(word in text for word in words), told)

        requests = self.double.requests
        doubt("nothing speaks against a primary that is well", False)
        expect("a check of several changes is asked for once", self.double.requests == requests + 2)
        doubt("one that is unwell is said", True, "unhealthy (2 of 16", "answer with the old target", content=2)
        doubt("more than 18 of 100 checkers are enough", False, content=3)
        doubt("an inverted check says the opposite", True, "inverted, 16 of 16", Inverted="true")
        doubt("and is healthy when nobody gets there", False, content=0, Inverted="true")
        doubt("one that is switched off counts as healthy", False, "disabled, so it always counts as healthy", content=0,
              Disabled="true")
        doubt("unless it is inverted", True, "inverted, disabled", Disabled="true", Inverted="true")
        doubt("a check without an endpoint has no status", False, "is unknown", "CALCULATED", kind="CALCULATED")
        doubt("nor has one that begins", False, "is unknown", "no checker", content=0, of=0)
        self.double.fault("throttle", 1)
        doubt("what was not told is no reason", False, "is unknown", "Rate exceeded")
        self.double.checks.clear()
        stale = main.swap((before, to(before, THERE)))
        expect("a check that is gone refuses the batch", stale.get("outcome") == "REFUSED" and
               "NoSuchHealthCheck" in stale["text"], stale)

    def routed(self, suite, main):
        self.double.add(SHOP, "A", HERE, Region="eu-central-1", SetIdentifier="eu")
        answer = main.ask("read", wanted=[[SHOP, "A"]])
        expect("a name routed by latency is never changed", answer["status"] == 11 and "routing" in answer["err"], answer)

    def pages(self, suite, main):
        for i in range(25):
            self.double.add(SHOP, "A", [f"192.0.2.{i + 1}"], Weight="1", SetIdentifier=f"n {i:02}")
        for i in range(620):
            self.double.add(f"n{i}.example.org", "A", HERE)
        self.double.add("*.example.org", "A", THERE)
        found = main.read(SHOP)[0]
        expect("a name of several pages is read whole", len(found["values"]) == 25, found)
        requests = self.double.requests
        names = [f"n{i}.example.org." for i in range(100, 120)] + [SHOP]
        found = main.read(*names)
        expect("neighbours are told by one page", [one["values"] for one in found[:-1]] == [HERE] * 20 and
               len(found[-1]["values"]) == 25 and self.double.requests - requests <= 4, self.double.requests - requests, found)
        found = main.read("*.example.org.")[0]
        expect("a name with an escape is found", found["values"] == THERE, found)
        answer = main.swap((found, to(found, HERE)))
        expect("and changed", answer.get("outcome") == "OK" and self.look("*.example.org", "A")[1] == HERE, answer)
        text = main.ask("snapshot")["text"]
        expect("a snapshot has all pages", all(f"<Name>n{i}.example.org.</Name>" in text for i in range(620)))
        self.double.sets = [one for one in self.double.sets if one["Name"][0] not in "n\\"]

    def keys(self, suite, main):
        before = main.read(API)[0]
        with suite.open(key=PASSING_KEY + "\n", secret=f"{SECRET}\n{TOKEN}\n") as passing:
            expect("a key that passes comes with its token", passing.read(API)[0] == before)
            answer = passing.swap((before, to(before, THERE)))
            expect("and changes records", answer.get("outcome") == "OK" and suite.values() == THERE, answer)
        with suite.open(key=PASSING_KEY, secret=f"{SECRET}x\n{TOKEN}") as wrong:
            answer = wrong.ask("read", wanted=[[API, "A"]])
            expect("a wrong secret is said without what was signed", answer["status"] == 10 and
                   "secret does not belong" in answer["err"], answer)
        for more in ({"zone": "example.org."}, {"zone": None}, {"secret": None}, {"url": "127.0.0.1"}, {"url": "https://h/x"}):
            with suite.open(**more) as main_too:
                expect(f"it does not open with {more}", main_too.opened["status"] == 3 and main_too.opened["err"],
                       main_too.opened)

    def clock(self, suite, main):
        self.double.clock_off_s = 3600
        requests = self.double.requests + 1  # the first reading also gets the hosted zone
        before = main.read(API)[0]
        expect("with a wrong clock a reading is signed twice", self.double.requests == requests + 2)
        answer = main.swap((before, to(before, THERE)))
        expect("and from then on all is signed right", answer.get("outcome") == "OK" and
               self.double.requests == requests + 3, answer)
        self.double.clock_off_s = 0
        writes = self.double.writes
        answer = main.swap((before, to(before, THERE)))
        expect("a change is never signed twice", answer.get("outcome") == "REFUSED" and self.double.writes == writes + 1,
               answer)

    def refusals(self, suite, main):
        before = main.read(API)[0]
        self.fault("prior")
        answer = main.swap((before, to(before, THERE)))
        expect("while another change is being made one is asked to wait", answer.get("outcome") == "REFUSED" and
               answer["retry_s"] > 0 and suite.values() == HERE, answer)
        none = main.read(NONE)[0]
        self.double.add(NONE, "CNAME", ["api.example.org."])
        answer = main.swap((none, to(none, THERE, ttl_s=60)))
        expect("a batch that is wrong in itself is not called stale", answer.get("outcome") == "REFUSED" and
               "CNAME" in answer["text"], answer)
        self.double.remove(NONE, "CNAME")
        answer = main.ask("settle", change="C0000000000999")
        expect("a change that is not known is not told", answer["status"] == 9, answer)
        expect("notes are the comments of batches", all(self.double.comments) and "epoch 7" in self.double.comments[0])

    def earlier_weights(self, suite, main):
        """Going back by an earlier reading, after the weights that it had are gone from the zone."""
        self.double.check("check-a")
        self.double.add(SHOP, "A", HERE, 30, Weight="10", SetIdentifier="b & <c>", HealthCheckId="check-a")
        self.double.add(SHOP, "A", [], Weight="90", SetIdentifier="a", AliasTarget=BALANCERS["eu"])
        for name, address in (("c", THERE[0]), ("d", "198.51.100.11"), ("parked", "192.0.2.12")):
            self.double.add(SHOP, "A", [address], 30, Weight="0", SetIdentifier=name)
        was, earlier = self.shop(), main.read(SHOP)[0]
        main.swap((earlier, to(earlier, [THERE[0], "198.51.100.11"])))
        expect("several weighted records of one region share the weight", [one["Weight"] for one in self.shop()] ==
               ["0", "0", "90", "90", "0"], self.shop())
        with suite.open() as later:
            now = later.read(SHOP)[0]
            expect("and are read as weighted, since DNS answers with only one of them", (now["how"], len(now["values"])) ==
                   ("weighted", 2), now)
            answer = later.swap((now, earlier))  # with the TTL 0 of its alias
        expect("another process restores the weights 90, 10 and 0 and every other field", answer.get("outcome") == "OK" and
               self.shop() == was, answer, self.shop())

    def cname_aliases(self, suite, main):
        def alias(name):
            return {"HostedZoneId": ZONE, "DNSName": name + ".example.org.", "EvaluateTargetHealth": "false"}

        def swap_to(name, before):
            return main.swap((before, to(before, [f"alias:{ZONE}/{name}.example.org."])))

        for name in BALANCERS:
            self.double.add(name + ".example.org.", "CNAME", [BALANCERS[name]["DNSName"]])
        self.double.add(SHOP, "CNAME", [], AliasTarget=alias("eu"))
        before = main.ask("read", wanted=[[SHOP, "CNAME"]])["sets"][0]
        answer = swap_to("api", before)
        expect("an alias of type CNAME cannot target an A record", answer.get("outcome") == "REFUSED" and
               "target was not found" in answer["text"], answer)
        answer = swap_to("us", before)
        now = main.ask("read", wanted=[[SHOP, "CNAME"]])["sets"][0]
        outside = main.swap((now, to(now, ["alias:{HostedZoneId}/{DNSName}".format(**BALANCERS["us"])])))
        expect("nor anything outside its zone", outside["status"] == 3 and "same hosted zone" in outside["err"], outside)
        expect("an alias of type CNAME flips to another CNAME of the zone", answer.get("outcome") == "OK" and
               self.double.find(SHOP, "CNAME")[0]["AliasTarget"] == alias("us"), answer)
        self.double.remove(SHOP, "CNAME")

    def fallbacks(self, suite, _):
        def doubt(*new):
            """Of a flip to these weighted records, given as what each has besides its weight."""
            self.double.remove(SHOP, "A")
            self.double.add(SHOP, "A", HERE, Weight="1", SetIdentifier="old")
            values = []
            for i, more in enumerate(new):
                self.double.add(SHOP, "A", [f"198.51.100.{i}"], Weight="0", SetIdentifier=str(i), **more)
                target = more.get("AliasTarget")
                values.append(f"alias:{target['HostedZoneId']}/{target['DNSName']}" if target else f"198.51.100.{i}")
            with suite.open() as main:
                before = main.read(SHOP)[0]
                return main.ask("doubt", note="", changes=[{"before": before, "after": to(before, values)}])["doubts"][0]

        checked = {"HealthCheckId": "check-new"}
        self.double.check("check-new")
        self.double.status_burst = 4
        found = doubt({"AliasTarget": BALANCERS["us"]})
        expect("a weighted alias that evaluates its target's health may fall back to weight 0", not found["is_unwell"] and
               "EvaluateTargetHealth" in found["text"] and found["text"].endswith("is unhealthy"), found)
        found = doubt({"AliasTarget": {**BALANCERS["us"], "EvaluateTargetHealth": "false"}})
        expect("a weighted alias that does not evaluate it cannot", found["text"] == "", found)
        found = doubt(checked, checked)
        expect("weighted records that all have health checks may fall back", "weight 0" in found["text"], found)
        found = doubt(checked, {})
        expect("one record without a health check prevents that", found["text"] == "", found)
        self.double.check("check-new", content=0)
        found = doubt(checked)
        expect("a health check that already fails is reported first", found["is_unwell"] and "0 of 16" in found["text"], found)

    def private_zones(self, suite, main):
        def read_twice():
            """is_private of two readings, and how often the zone was requested."""
            self.double.operations.clear()
            with suite.open() as fresh:
                return [fresh.read(name)[0]["is_private"] for name in (API, NONE)], self.double.operations.count("GetHostedZone")

        expect("a public zone is not private", not main.read(API)[0]["is_private"])
        self.double.is_private = True
        found = read_twice()
        expect("a private zone is requested once, and reported with every record", found == ([True, True], 1), found)
        self.double.denied = {"GetHostedZone"}
        found = read_twice()
        expect("a login without GetHostedZone reads its records, and is refused once", found == ([False, False], 1), found)
        self.double.denied = set()
        self.double.fault("zone")
        found = read_twice()
        expect("a throttled GetHostedZone costs no reading, and is repeated with the next", found == ([False, True], 2), found)
        self.double.is_private = False

    def check_access(self, suite, sets, denied=(), **more):
        """The answer; "is_harmless" says that records, health checks and the list of changes are as before."""
        def state():
            return copy.deepcopy((self.double.sets, self.double.checks, self.double.versions, self.double.changes))

        was, self.double.denied = state(), set(denied)
        with suite.open(**more) as main:
            answer = main.ask("access", note="", changes=[{"before": one, "after": to(one, THERE)} for one in sets])
        self.double.denied = set()
        return {**answer, "is_harmless": state() == was}

    def access(self, suite, main):
        sets = main.read(API, WEB)
        self.double.remove(WEB, "A")  # the test must not depend on what the zone holds
        self.fault("prior")
        answer = self.check_access(suite, sets, ["UPSERT", "CNAME", SHOP])
        expect("a policy for just these names, types and actions is proven, also while another change is made",
               answer["access"] == "GRANTED" and answer["is_harmless"], answer)
        for denied in ("ChangeResourceRecordSets", "DELETE", "CREATE", WEB, "A", "GetChange"):
            answer = self.check_access(suite, sets, [denied])
            expect(f"a policy without {denied} is denied", answer["access"] == "DENIED" and answer["is_harmless"] and
                   ("GetChange" if denied == "GetChange" else "ChangeResourceRecordSets") in answer["text"], answer)
        for more in (self.wrong, self.nowhere):
            answer = self.check_access(suite, sets, **more)
            expect(f"a wrong {next(iter(more))} is denied", answer["access"] == "DENIED", answer)
        self.fault("5xx")
        answer = self.check_access(suite, sets)
        expect("a server error leaves the permission unchecked", answer["access"] == "NOT_CHECKED" and "500" in answer["text"], answer)

    def switch_access(self, suite, _):
        self.double.check("switch", kind="CALCULATED", HealthThreshold="0")
        self.double.add(SHOP, "A", HERE, Failover="PRIMARY", SetIdentifier="eu", HealthCheckId="switch")
        self.double.add(SHOP, "A", THERE, Failover="SECONDARY", SetIdentifier="us")

        def read(version):
            self.double.versions["switch"] = version
            with suite.open(switches=["switch"]) as main:
                return main.read(SHOP, API)

        shop, api = read(1)
        writes = self.double.writes
        answer = self.check_access(suite, [shop])
        expect("a switch that was never changed is not checked", answer["access"] == "NOT_CHECKED" and
               "never been changed" in answer["text"] and self.double.writes == writes, answer)
        answer = self.check_access(suite, [shop, api], ["DELETE"])
        expect("which does not hide that a record beside it is denied", answer["access"] == "DENIED", answer)
        shop, _ = read(2)
        answer = self.check_access(suite, [shop], ["ChangeResourceRecordSets"])
        expect("a switch is proven by an outdated version", answer["access"] == "GRANTED" and answer["is_harmless"], answer)
        answer = self.check_access(suite, [shop], ["UpdateHealthCheck"])
        expect("a policy without UpdateHealthCheck is denied", answer["access"] == "DENIED" and "UpdateHealthCheck" in answer["text"], answer)
