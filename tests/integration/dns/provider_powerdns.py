"""PowerDNS for provider.py: a real one, its answers lost on the way."""
import dns_servers
from checks import expect
from provider_row import HttpWay, Row

API, WEB, NEW = "api.example.org.", "web.example.org.", ["198.51.100.10"]


class Way(HttpWay):
    """What makes a change known (notify, flush) writes nothing: only a PATCH counts, and only it has faults."""

    def __init__(self, host, port):
        super().__init__(host, port)
        self.patches = 0

    def is_faulty(self, request):
        return request.command == "PATCH"

    def pass_on(self, request):
        if request.command == "PATCH" and self.take("read-only"):
            request.rfile.read(int(request.headers["Content-Length"]))
            request.send_error(403)
            return
        self.patches += request.command == "PATCH"
        super().pass_on(request)


class ROW(Row):
    type = "powerdns"
    wrong = {"key": "another-key"}
    nowhere = {"zone": "example.net."}

    def __init__(self, backend="gsqlite3"):
        self.server = self.way = None
        self.backend, self.has_notes = backend, backend != "lmdb"

    def start(self, folder):
        self.server = dns_servers.PowerDNS(records=(), zone=self.zone, backend=self.backend)
        self.server.__enter__()
        self.way = Way("127.0.0.1", self.server.control_port)
        self.options = {"url": f"http://127.0.0.1:{self.way.port}", "zone": "example.org", "key": self.server.api_key}

    def stop(self):
        if self.way:
            self.way.close()
        if self.server:
            self.server.end()
        self.server = self.way = None

    def put(self, name, kind, ttl_s, values):
        self.server.change(name, kind, values, ttl_s)

    def look(self, name, kind):
        answer = self.server.ask(name, kind)
        return (answer.ttl, sorted(answer.values)) if answer.values else None

    def fault(self, kind, times=1):
        if kind not in ("lost", "5xx", "none"):
            return False
        self.way.faults = {} if kind == "none" else {kind: times}
        return True

    def fail_reads(self, kind, times):
        self.way.faults = {"read " + kind: times}
        return True

    def counts(self):
        return self.way.requests, self.way.patches

    def own(self, suite):
        for part in (self.disabled, self.disabled_target, self.access, self.told, self.serial, self.copy):
            suite.fill()
            with suite.open() as main:
                part(suite, main)
        self.on_lmdb(suite)

    def on_lmdb(self, suite):
        """That backend has no comments before 5.1, and refuses a change that has one."""
        other = ROW("lmdb")
        try:
            other.start(None)
            print("     LMDB", flush=True)
            again = type(suite)(suite.program, other, suite.traits)
            for part in (again.read, again.swap, again.sizes, again.stale, again.several,
                         lambda main: other.disabled_target(again, main), lambda main: other.access(again, main)):
                again.fill()
                with again.open() as main:
                    part(main)
        finally:
            other.stop()

    def disabled_target(self, suite, main):
        """The standby's address is kept as a disabled record, in IPv6 with another spelling than the target's."""
        for kind, old, new, target in (("A", "192.0.2.10", NEW[0], NEW[0]), ("AAAA", "2001:db8::1", "2001:db8::a", "2001:DB8:0::A")):
            records = [{"content": old, "disabled": False}, {"content": new, "disabled": True}]
            self.server.must("PATCH", "/zones/" + self.zone, {"rrsets": [
                {"name": API, "type": kind, "ttl": 30, "changetype": "REPLACE", "records": records}]})
            read = lambda kind=kind: main.ask("read", wanted=[[API, kind]])["sets"][0]
            was, before = self.zone_set(API, kind), read()
            answer = main.swap((before, {"name": API, "type": kind, "ttl_s": 30, "values": [target]}))
            expect(f"a disabled {kind} record can be the target",
                   answer.get("outcome") == "OK" and self.look(API, kind) == (30, [new]), answer)
            answer = main.swap((read(), {"note": "", **before}))
            now = self.zone_set(API, kind)
            expect("and is disabled again on the way back",
                   sorted(map(str, now["records"])) == sorted(map(str, was["records"])), answer, now)

    def access(self, suite, main):
        before = main.read(API)[0]
        changes = [{"before": before, "after": {**before, "values": NEW}}]
        zone = self.server.must("GET", "/zones/" + self.zone)
        answer = main.ask("access", changes=changes)
        expect("write permission is proven without a change",
               answer["access"] == "GRANTED" and self.server.must("GET", "/zones/" + self.zone) == zone, answer)
        self.way.faults = {"read-only": 1}
        answer = main.ask("access", changes=changes)
        expect("a gateway that allows only reads is found", answer["access"] == "DENIED", answer)
        self.fault("5xx")
        answer = main.ask("access", changes=changes)
        expect("a fault of the server proves nothing", answer["access"] == "NOT_CHECKED", answer)

    def zone_set(self, name, kind="A"):
        """A set as the API has it, disabled records and comments with it."""
        _, zone = self.server.api("GET", "/zones/" + self.zone)
        return next(one for one in zone["rrsets"] if (one["name"], one["type"]) == (name, kind))

    def disabled(self, suite, main):
        """A set is replaced whole: what no answer shows must be told again."""
        self.server.must("PATCH", "/zones/" + self.zone, {"rrsets": [{
            "name": API, "type": "A", "ttl": 30, "changetype": "REPLACE",
            "records": [{"content": "192.0.2.10", "disabled": False}, {"content": "192.0.2.9", "disabled": True}],
            "comments": [{"content": "ask bert first", "account": "bert"}]}]})
        before = main.read(API)[0]
        expect("a disabled record is no value", before["values"] == ["192.0.2.10"] and "note" not in before, before)
        answer = main.swap((before, {"name": API, "type": "A", "ttl_s": 30, "values": NEW}), note="epoch 7")
        now = self.zone_set(API)
        expect("it survives a change, and the comments of others", answer.get("outcome") == "OK" and
               {(one["content"], one["disabled"]) for one in now["records"]} == {(NEW[0], False), ("192.0.2.9", True)} and
               {one["content"] for one in now["comments"]} == {"ask bert first", "epoch 7"}, answer, now)
        answer = main.swap((main.read(API)[0], {"note": "", **before}))
        now = self.zone_set(API)
        expect("and the way back", answer.get("outcome") == "OK" and len(now["records"]) == 2 and
               [one["content"] for one in now["comments"]] == ["ask bert first"], answer, now)

    def told(self, suite, main):
        """Secondaries are notified; a node on the same database forgets what it has cached."""
        with dns_servers.PowerDNS(zone=self.zone, same_database_as=self.server,
                                  options="api-key=" + self.server.api_key) as node, \
                dns_servers.Bind(zone=self.zone, primary=self.server) as second:
            peers = [node.url]
            with suite.open(peers=peers) as other:
                before = other.read(API)[0]
                expect("the node has the old answer cached", node.ask(API).values == {"192.0.2.10"})
                answer = other.swap((before, {"name": API, "type": "A", "ttl_s": 30, "values": NEW}))
                expect("a node of the same database has the new one at once", answer.get("outcome") == "OK" and
                       answer["text"] == "" and node.ask(API).values == set(NEW), answer, node.ask(API))
                dns_servers.wait_for("the secondary follows", lambda: second.ask(API).values == set(NEW), 20)
                expect("a secondary follows before it would have asked", True)
                node.kill()
                answer = other.swap((other.read(API)[0], {**before, "note": ""}))
                expect("a peer that was not told is named", answer.get("outcome") == "OK" and
                       node.url in answer["text"], answer)
                expect("and not waited for", other.ask("settle", change=answer["change"])["status"] == 0)
        self.server.must("PUT", f"/zones/{self.zone}/metadata/ALSO-NOTIFY", {"metadata": []})

    def serial(self, suite, main):
        """PowerDNS takes any word for soa_edit_api, and then its serial stands still."""
        self.server.must("PUT", "/zones/" + self.zone, {"soa_edit_api": "NONSENSE"})
        answer = main.swap((main.read(API)[0], {"name": API, "type": "A", "ttl_s": 30, "values": NEW}))
        expect("a serial that does not move is said", answer.get("outcome") == "OK" and answer["change"] == "" and
               "NONSENSE" in answer["text"], answer)
        self.server.must("PUT", "/zones/" + self.zone, {"soa_edit_api": "INCREASE"})

    def copy(self, suite, main):
        """What is changed in a copy is lost with the next transfer."""
        before = main.read(API)[0]
        self.server.must("PUT", "/zones/" + self.zone, {"kind": "Slave", "masters": ["127.0.0.1:1"]})
        answer = main.swap((before, {"name": API, "type": "A", "ttl_s": 30, "values": NEW}))
        expect("a copy is not changed", answer.get("outcome") == "REFUSED" and suite.values() == ["192.0.2.10"], answer)
        answer = main.ask("access", changes=[{"before": before, "after": {**before, "values": NEW}}])
        expect("and the permission check says so", answer["access"] == "DENIED" and "secondary" in answer["text"], answer)
        self.server.must("PUT", "/zones/" + self.zone, {"kind": "Master", "masters": []})
