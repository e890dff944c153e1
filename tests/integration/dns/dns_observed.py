"""What real DNS servers answer is what farshore says of a record: a change made by plain tools is followed from server to
server and cache to cache, and whoever is silent, empty or broken is named.

usage: dns_observed.py DNS_WATCH
"""
import json
import os
import subprocess
import sys
import tempfile
import time

import dns_servers
import servers
from checks import expect, failed

OLD, NEW, NAME = "192.0.2.10", "198.51.100.10", "api.corp.test."
CONFIG = """version: 1
regions:
  - {name: rg1, role: primary, nats: {urls: ["nats://127.0.0.1:1"]}}
  - {name: rg2, role: standby, nats: {urls: ["nats://127.0.0.1:1"]}}
dns:
  resolvers: [%s]
  providers: [{name: main, %s, url: "http://127.0.0.1:1", zone: corp.test., key_env: NONE, servers: [%s]}]
  records:
    - {name: %s, type: %s, provider: main, targets: {rg1: [%s], rg2: [%s]}}
"""


def local(server):
    return "127.0.0.1:%d" % server.port


class Watch:
    """dns_watch at work; what it says, line by line."""

    def __init__(self, program, zone, resolvers, provider="type: powerdns", record=(NAME, "A", OLD, NEW)):
        with tempfile.NamedTemporaryFile("w", suffix=".yaml", delete=False) as file:
            file.write(CONFIG % (", ".join('"%s"' % local(one) for one in resolvers), provider,
                                 ", ".join('"%s"' % local(one) for one in zone), *record))
        self.path, self.last = file.name, {}
        self.process = subprocess.Popen([program, file.name], stdout=subprocess.PIPE, text=True,
                                        preexec_fn=servers.die_with_parent)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate()
        os.unlink(self.path)

    def until(self, what, condition, limit_s=90):
        """The first line of which the condition is true; one comes at least every few seconds."""
        begun = time.monotonic()
        while time.monotonic() - begun < limit_s:
            line = self.process.stdout.readline()
            if not line:
                break
            self.last = json.loads(line)
            if condition(self.last):
                expect(what, True)
                return self.last
        expect(what, False, json.dumps(self.last))
        return self.last

    def outcome(self, server):
        """What a server said last."""
        return self.last["answers"].get(local(server), {}).get("outcome")


def stands(verdict, auth, caches):
    return lambda now: (now["verdict"], now["auth"], now["caches"]) == (verdict, auth, caches)


def follow_a_change(watch, main, second, resolver):
    watch.until("all answer alike", stands("PRIMARY", [2, 2], [1, 1]))
    main.change(NAME, "A", [NEW])
    half = watch.until("a secondary that was not told lags", lambda now: now["auth"] == [1, 2] and now["values"] == NEW)
    expect("and gives the old answer away", half["old_ms"] == -1 and half["verdict"] == "MIXED", half)
    main.notify()
    both = watch.until("then it has it, too", lambda now: now["auth"] == [2, 2])
    expect("old answers live as long as their TTL", 0 < both["old_ms"] <= 5000, both)
    done = watch.until("the resolver is done after three new answers", stands("STANDBY", [2, 2], [1, 1]))
    expect("and by then nobody has the old one", done["old_ms"] == 0 and not done["answers"][local(resolver)]["is_old"], done)
    expect("serials are told", done["answers"][local(second)]["serial"] == main.serial(), done)


def name_what_is_wrong(watch, main, second, resolver):
    main.change(NAME, "A", ["198.51.100.%d" % number for number in range(1, 151)])
    big = watch.until("a cut answer is fetched whole", lambda now: len(now["values"].split()) == 150)
    expect("a set of one known address and many others is mixed", big["verdict"] == "MIXED", big["verdict"])
    main.change(NAME, "A", [])
    watch.until("an empty zone is the worst", lambda now: now["verdict"] == "EMPTY" and watch.outcome(main) == "NXDOMAIN")
    main.change(NAME, "A", [OLD])
    main.notify()
    watch.until("and passes", lambda now: now["verdict"] == "PRIMARY" and now["auth"] == [2, 2])
    second.stop("STOP")
    watch.until("a silent server is named", lambda now: watch.outcome(second) == "timeout" and now["auth"] == [1, 2])
    second.stop("CONT")
    watch.until("and back", lambda now: now["auth"] == [2, 2])
    second.kill()
    main.kill()
    watch.until("nobody listens", lambda now: watch.outcome(main) == watch.outcome(second) == "unreachable")
    watch.until("a resolver that finds nobody says so", lambda now: watch.outcome(resolver) == "SERVFAIL")
    expect("what was known stands", watch.last["values"] == OLD and watch.last["auth"] == [0, 2], watch.last)


def test_observed(program):
    forgets = "cache-max-negative-ttl: 5"  # a resolver that asks while the zone is empty would keep NXDOMAIN for an hour
    with dns_servers.PowerDNS() as main, dns_servers.Bind(primary=main) as second, \
            dns_servers.Unbound(main, second, options=forgets) as resolver, Watch(program, (main, second), (resolver,)) as watch:
        follow_a_change(watch, main, second, resolver)
        name_what_is_wrong(watch, main, second, resolver)


def claim(owner: str) -> str:
    return '"heritage=external-dns,external-dns/owner=%s" ",external-dns/resource=ingress/shop/api"' % owner


def test_cloud_zones(program: str) -> None:
    """Real servers that answer as Cloudflare, Route 53 and a VPC's resolver do, and a zone that external-dns manages."""
    one = (f"{NAME} 5 A {OLD}", f"a-{NAME} 5 TXT {claim('rg1')}", f"own.a-{NAME} 5 TXT {claim('prefixed')}",
           "www.corp.test. 5 A 203.0.113.1", f"*.corp.test. 5 TXT {claim('wildcard')}")
    with dns_servers.PowerDNS(one) as main, dns_servers.PowerDNS((f"{NAME} 5 A 192.0.2.11",)) as other, \
            dns_servers.Unbound(main) as inside, dns_servers.Unbound(other) as outside:
        def first(what: str, answers: int, watch: Watch) -> dict:
            with watch:
                return watch.until(what, lambda now: now["owner"] != "" and len(
                    [1 for answer in now["answers"].values() if answer["outcome"] != "timeout"]) == answers)

        now = first("a flattened CNAME is queried", 2, Watch(
            program, (main,), (inside,), "type: cloudflare", ("www.corp.test.", "CNAME", "a.example.", "b.example.")))
        expect("it is unknown, not missing", now["verdict"] == "UNKNOWN" and "flattened" in now["remark"], now)
        expect("a wildcard's ownership record is not its own", now["owner"] == "-", now)
        now = first("weighted records are queried", 3, Watch(
            program, (main, other), (outside,), "type: route53", (NAME, "A", OLD + ", 192.0.2.11", NEW)))
        expect("servers with different records of one region agree", stands("PRIMARY", [2, 2], [1, 1])(now), now)
        now = first("a private zone is queried", 1, Watch(program, (inside,), (outside,), "type: route53, private: true"))
        expect("its resolver counts, and the public zone does not", stands("PRIMARY", [1, 1], [0, 0])(now), now)
        expect("external-dns's record names the owner", now["owner"] == "rg1", now)
        now = first("a zone with a TXT prefix is queried", 2, Watch(program, (main,), (inside,), "type: powerdns, txt_prefix: own."))
        expect("the prefix selects the record", now["owner"] == "prefixed", now)


test_observed(sys.argv[1])
test_cloud_zones(sys.argv[1])
sys.exit(1 if failed else 0)
