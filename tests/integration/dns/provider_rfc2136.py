"""RFC 2136 for provider.py: a real BIND, its answers lost on the way; then a real PowerDNS."""
import select
import subprocess

import dns_servers
from checks import expect
from provider_row import DatagramWay, Row

API, MANY = "api.example.org.", "many.example.org."


class UdpWay(DatagramWay):
    """Nobody takes connections."""

    def serve(self):
        self.tcp.close()
        while self.is_open:
            if select.select([self.udp], [], [], 0.1)[0]:
                message, peer = self.udp.recvfrom(65535)
                answer = self.ask(message, False)
                if answer is not None:
                    self.udp.sendto(answer, peer)


class ROW(Row):
    type = "rfc2136"
    wrong = {"key": "YW5vdGhlciBrZXkgdGhhbiB0aGUgc2VydmVyIGhhcyE="}
    nowhere = {"zone": "example.net."}

    def __init__(self, server=dns_servers.Bind):
        self.make, self.server, self.way = server, None, None

    def start(self, folder):
        self.server = self.make(records=(), zone=self.zone)
        self.server.__enter__()
        if self.make is dns_servers.PowerDNS:
            self.server.must("PUT", "/zones/" + self.zone, {"master_tsig_key_ids": [dns_servers.TSIG_NAME + "."]})
        self.way = DatagramWay("127.0.0.1", self.server.port)
        self.options = {"url": f"dns://127.0.0.1:{self.way.port}", "zone": self.zone,
                        "key_name": dns_servers.TSIG_NAME, "key": dns_servers.TSIG_SECRET}

    def stop(self):
        if self.way:
            self.way.close()
        if self.server:
            self.server.end()
        self.server = self.way = None

    def put(self, name, kind, ttl_s, values):
        words = [f"server 127.0.0.1 {self.server.port}", f"zone {self.zone}", f"update delete {name} {kind}"]
        words += [f"update add {name} {ttl_s} {kind} {value}" for value in values]
        subprocess.run([dns_servers.tool("nsupdate"), "-k", self.server.nsupdate_file], check=True, text=True,
                       input="\n".join(words) + "\nsend\n")

    def look(self, name, kind):
        answer = self.server.ask(name, kind)
        return (answer.ttl, sorted(answer.values)) if answer.values else None

    def fault(self, kind, times=1):
        if kind not in ("lost", "none"):
            return False
        self.way.faults = {} if kind == "none" else {kind: times}
        return True

    def counts(self):
        return self.way.requests, self.way.writes

    def own(self, suite):
        if self.make is dns_servers.PowerDNS:
            return
        for part in (self.many, self.hidden, self.datagram, self.access, self.key_files, self.wildcards):
            suite.fill()
            with suite.open() as main:
                part(suite, main)
        other = ROW(dns_servers.PowerDNS)
        try:
            other.start(None)
            print("     PowerDNS", flush=True)
            again = type(suite)(suite.program, other, suite.traits)
            self.refused(again, other.server)
            for part in (again.read, again.swap, again.sizes, again.stale, again.several, again.lost,
                         lambda main: other.access(again, main), lambda main: other.wildcards(again, main)):
                again.fill()
                with again.open() as main:
                    part(main)
            again.fill()
            with again.open() as main:
                before = main.read(API)[0]
            again.strangers(before)
        finally:
            other.stop()

    def refused(self, suite, server):
        """A key that may update, and get no transfer."""
        server.must("PUT", "/zones/" + self.zone, {"master_tsig_key_ids": []})
        with suite.open() as main:
            answer = main.ask("snapshot")
            expect("a transfer that is refused is said", answer["status"] != 0 and
                   "refuses this key a transfer" in answer["err"], answer)
        server.must("PUT", "/zones/" + self.zone, {"master_tsig_key_ids": [dns_servers.TSIG_NAME + "."]})

    def access(self, suite, main):
        self.put("alias.example.org.", "CNAME", 30, [API])
        self.put(API, "AAAA", 30, ["2001:db8::1"])
        wanted = [[API, "A"], [API, "AAAA"], ["alias.example.org.", "CNAME"]]
        sets, serial = main.ask("read", wanted=wanted)["sets"], self.server.serial()
        answer = main.ask("access", changes=[{"before": one, "after": one} for one in sets])
        expect("write permission is proven without a change", answer["access"] == "GRANTED" and
               self.server.serial() == serial and main.ask("read", wanted=wanted)["sets"] == sets, answer)

    def wildcards(self, _, main):
        for kind, old, new in (("A", "192.0.2.10", "198.51.100.10"), ("CNAME", API, "web.example.org.")):
            parent = f"{kind.lower()}.example.org."
            real = [label + parent for label in ("own.", "parent.", "*.parent.", "*.")]
            for name in real:
                self.put(name, kind, 30, [old])
            for name in ("shop." + parent, "deep.shop." + parent, "shop.parent." + parent):
                answer = main.ask("read", wanted=[[name, kind]])
                expect(f"{name} has only a wildcard, and is refused", answer["status"] == 11 and "wildcard" in answer["err"], answer)
            for name in real:
                before = main.ask("read", wanted=[[name, kind]]).get("sets", [{}])[0]
                answer = before and main.swap((before, {**before, "values": [new]}))
                expect(f"{name} has its own record, and flips", answer.get("outcome") == "OK", before, answer)

    def key_files(self, suite, _):
        """Keys as tsig-keygen writes them, in one file. The server lets each update only API."""
        names = ("sha224", "sha256", "sha384", "sha512")
        keys = {name: subprocess.check_output([dns_servers.tool("tsig-keygen"), "-a", "hmac-" + name, name], text=True) for name in names}
        policy = "".join(f"grant {name} name {API} A; " for name in names)
        with dns_servers.Bind(records=(f"{API} 30 A 192.0.2.10",), zone=self.zone, keys="".join(keys.values()), policy=policy) as server:
            url = f"dns://127.0.0.1:{server.port}"
            for number, name in enumerate(names):
                key = {"key": "".join(keys.values()), "key_name": name} if number % 2 else {"key": keys[name], "key_name": None}
                with suite.open(url=url, **key) as main:
                    before, values = main.read(API)[0], [f"198.51.100.{number + 1}"]
                    answer = main.swap((before, {**before, "values": values}))
                    expect(f"a tsig-keygen file with hmac-{name} flips",
                           answer.get("outcome") == "OK" and server.ask(API).values == set(values), answer)
            with suite.open(url=url, key=keys["sha256"], key_name=None) as main:
                for name, access in ((API, "GRANTED"), (MANY, "DENIED")):
                    before = main.read(name)[0]
                    answer = main.ask("access", changes=[{"before": before, "after": {**before, "ttl_s": 30, "values": ["198.51.100.10"]}}])
                    expect(f"the update policy for {name} is {access}", answer["access"] == access, answer)

    def many(self, suite, main):
        """An answer that a datagram cannot hold comes by a connection; a long update goes by one."""
        values = sorted(f"192.0.2.{i}" for i in range(60))
        self.put(MANY, "A", 30, values)
        before = main.read(MANY)[0]
        expect("a set that no datagram holds is read whole", before["values"] == values, before)
        answer = main.swap((before, {"name": MANY, "type": "A", "ttl_s": 30, "values": ["198.51.100.10"]}))
        expect("and compared whole", answer.get("outcome") == "OK" and self.look(MANY, "A") == (30, ["198.51.100.10"]), answer)

    def hidden(self, suite, main):
        """A server ignores an address beside a CNAME, and says that all is well."""
        before = main.read("none.example.org.")[0]
        self.put("none.example.org.", "CNAME", 30, [API])
        answer = main.swap((before, {"name": before["name"], "type": "A", "ttl_s": 30, "values": ["198.51.100.10"]}))
        expect("nothing is put beside a CNAME", answer.get("outcome") == "STALE", answer)
        alias = main.ask("read", wanted=[["none.example.org.", "CNAME"]])["sets"][0]
        answer = main.swap((alias, {"name": alias["name"], "type": "CNAME", "ttl_s": 30, "values": ["web.example.org"]}))
        expect("a CNAME is led elsewhere", alias["values"] == [API] and answer.get("outcome") == "OK" and
               self.look(alias["name"], "CNAME") == (30, ["web.example.org."]), alias, answer)
        self.put("none.example.org.", "CNAME", 30, [])

    def datagram(self, suite, main):
        way = UdpWay("127.0.0.1", self.server.port)
        try:
            with suite.open(url=f"dns://127.0.0.1:{way.port}") as other:
                before = other.read(API)[0]
                answer = other.swap((before, {"name": API, "type": "A", "ttl_s": 30, "values": ["198.51.100.10"]}))
                expect("without connections a datagram does", answer.get("outcome") == "OK" and
                       suite.values() == ["198.51.100.10"] and way.writes == 1, answer, way.writes)
        finally:
            way.close()
