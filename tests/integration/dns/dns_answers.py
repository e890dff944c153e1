"""The DNS servers that tests and the lab use do what is built on them: answer, follow, take updates, keep a TTL."""
import os
import subprocess
import sys
import time

import dns_servers
from checks import expect, failed

OLD, NEW, UPDATED = "192.0.2.10", "198.51.100.10", "198.51.100.99"
NAME = "api.corp.test."


def update(server, value):
    """nsupdate, as an operator would."""
    words = "server 127.0.0.1 %d\nzone %s\nupdate delete %s A\nupdate add %s 5 A %s\nsend\n" % (
        server.port, dns_servers.ZONE, NAME, NAME, value)
    subprocess.run([dns_servers.tool("nsupdate"), "-k", server.nsupdate_file], input=words, text=True, check=True)


def follows(what, server, value):
    dns_servers.wait_for(what, lambda: server.ask(NAME).values == {value})
    expect(what, True)


def test_powerdns():
    with dns_servers.PowerDNS() as main, dns_servers.Bind(primary=main) as second, \
            dns_servers.PowerDNS(same_database_as=main) as node, dns_servers.Unbound(main, second) as resolver:
        for server in (main, second, node):
            answer = server.ask(NAME)
            expect("%s answers with authority" % type(server).__name__, answer.values == {OLD} and "aa" in answer.flags, answer)
        first = resolver.ask(NAME)
        begun = time.monotonic()
        main.change(NAME, "A", [NEW])
        main.notify()
        follows("a secondary follows a notify", second, NEW)
        follows("the resolver has the new answer when the old one has run out", resolver, NEW)
        expect("not before", time.monotonic() - begun > first.ttl - 1.5, first)
        update(main, UPDATED)
        follows("PowerDNS takes a signed update", main, UPDATED)
        resolver.kill()
        expect("who is dead answers nothing", resolver.ask(NAME).rcode == "")
        folders = [server.folder for server in (main, second, node, resolver)]
        processes = [server.process for server in (main, second, node)]
    expect("nothing is left", not any(map(os.path.exists, folders)) and all(one.poll() is not None for one in processes))


def test_bind():
    with dns_servers.Bind() as main, dns_servers.PowerDNS(primary=main) as second:
        before = main.serial()
        update(main, UPDATED)
        follows("BIND takes a signed update", main, UPDATED)
        expect("its serial rises", main.serial() > before)
        follows("PowerDNS follows it", second, UPDATED)


test_powerdns()
test_bind()
sys.exit(1 if failed else 0)
