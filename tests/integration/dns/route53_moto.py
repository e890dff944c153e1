#!/usr/bin/env python3
"""The Route 53 driver against moto's server, an emulator that others wrote: reads, paging and forward flips.

usage: route53_moto.py TEST_PROVIDER

moto judges the wire format only. It compares a DELETE with the zone's history instead of its records, refuses a CREATE that
it has seen before, and removes a set identifier from every name. So records are seeded by UPSERT, identifiers are unique,
and nothing is flipped back. It has no NextRecordIdentifier, so no name's records cross the end of a page.
"""
import http.client
import os
import pathlib
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as tree
from typing import Any

from checks import expect, failed
from provider import NOTE, OK, Provider, to
from provider_row import wait_until
from servers import die_with_parent, free_ports

SPACE = "https://route53.amazonaws.com/doc/2013-04-01/"
WITHIN = {"": SPACE}
# moto finds the service by the signature's scope, and does not verify the signature.
AUTHORIZATION = "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/route53/aws4_request, SignedHeaders=host, Signature=0"
HERE, BESIDE, THERE = "192.0.2.10", "192.0.2.11", "198.51.100.10"
EU, US = "Z215JYRZR1TBD5/eu.elb.example.net.", "Z35SXDOTRQ7X7K/us.elb.example.net."
FILLERS = 650


def find_moto() -> str | None:
    """An empty FARSHORE_MOTO says that there is none."""
    given = os.environ.get("FARSHORE_MOTO")
    if given is not None:
        return given or None
    script = pathlib.Path(__file__).resolve().parents[3] / "scripts/fetch/moto"
    return subprocess.run([script, "--cached"], capture_output=True, text=True, check=False).stdout.strip() or None


def record(name: str, value: str, routing: str = "", health_check: str = "", kind: str = "A") -> str:
    """A value with a slash is an alias."""
    zone, is_alias, target = value.partition("/")
    inner = (f"<AliasTarget><HostedZoneId>{zone}</HostedZoneId><DNSName>{target}</DNSName>"
             "<EvaluateTargetHealth>true</EvaluateTargetHealth></AliasTarget>" if is_alias else
             f"<TTL>60</TTL><ResourceRecords><ResourceRecord><Value>{value}</Value></ResourceRecord></ResourceRecords>")
    inner += f"<HealthCheckId>{health_check}</HealthCheckId>" if health_check else ""
    return f"<ResourceRecordSet><Name>{name}.example.org.</Name><Type>{kind}</Type>{routing}{inner}</ResourceRecordSet>"


def routed(identifier: str, element: str, value: str) -> str:
    return f"<SetIdentifier>{identifier}</SetIdentifier><{element}>{value}</{element}>"


class Moto:
    """Seeds and inspects moto without the driver."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.zone = ""

    def call(self, path: str, root: str = "", inner: str = "") -> tree.Element:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        try:
            connection.request("POST" if root else "GET", "/2013-04-01/" + path,
                               f'<{root} xmlns="{SPACE}">{inner}</{root}>' if root else None,
                               {"Authorization": AUTHORIZATION, "Content-Type": "text/xml"})
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        if response.status // 100 != 2:
            raise SystemExit(f"moto refused {path}: {response.status} {text!r}")
        return tree.fromstring(text)

    def is_up(self) -> bool:
        try:
            self.call("hostedzone")
        except ConnectionError:
            return False
        return True

    def create_zone(self, is_private: bool) -> str:
        made = self.call("hostedzone", "CreateHostedZoneRequest",
                         f"<Name>example.org.</Name><CallerReference>{is_private}</CallerReference>"
                         f"<HostedZoneConfig><PrivateZone>{str(is_private).lower()}</PrivateZone></HostedZoneConfig>")
        return made.findtext("HostedZone/Id", "", WITHIN).removeprefix("/hostedzone/")

    def create_check(self, reference: str, config: str) -> str:
        made = self.call("healthcheck", "CreateHealthCheckRequest",
                         f"<CallerReference>{reference}</CallerReference><HealthCheckConfig>{config}</HealthCheckConfig>")
        return made.findtext("HealthCheck/Id", "", WITHIN)

    def seed(self, *records: str) -> None:
        for begin in range(0, len(records), 400):
            changes = "".join(f"<Change><Action>UPSERT</Action>{one}</Change>" for one in records[begin:begin + 400])
            self.call(f"hostedzone/{self.zone}/rrset/", "ChangeResourceRecordSetsRequest",
                      f"<ChangeBatch><Changes>{changes}</Changes></ChangeBatch>")

    def look(self, name: str, *paths: str) -> list[tuple[str, ...]]:
        """These elements of each of the name's records, sorted."""
        page = self.call(f"hostedzone/{self.zone}/rrset?name={name}.example.org.&maxitems=20")
        return sorted(tuple(one.findtext(path, "", WITHIN) for path in paths)
                      for one in page.iterfind("ResourceRecordSets/ResourceRecordSet", WITHIN)
                      if one.findtext("Name", "", WITHIN) == f"{name}.example.org.")

    def open(self, **more: Any) -> Provider:
        return Provider(sys.argv[1], {"type": "route53", "url": f"http://127.0.0.1:{self.port}", "zone": self.zone,
                                      "key": "test", "secret": "test", **more})


def flip(main: Provider, name: str, kind: str, how: str, before: list[str], after: list[str]) -> dict[str, Any]:
    def read() -> dict[str, Any]:
        return main.ask("read", wanted=[[f"{name}.example.org.", kind]])["sets"][0]

    found = read()
    expect(f"{name}: the record is read", (found["how"], found["values"]) == (how, before), found)
    answer = main.swap((found, to(found, after)))
    expect(f"{name}: moto accepts the flip", answer.get("outcome") == "OK", answer)
    found = read()
    expect(f"{name}: the new values are read", found["values"] == after, found)
    return answer


def test_flips(moto: Moto, main: Provider) -> None:
    value = "ResourceRecords/ResourceRecord/Value"
    moto.seed(record("simple", HERE), record("alias", EU), record("eu", "eu.example.net.", kind="CNAME"),
              record("us", "us.example.net.", kind="CNAME"), record("www", f"{moto.zone}/eu.example.org.", kind="CNAME"),
              *(record("weighted", address, routed(name, "Weight", weight))
                for name, address, weight in (("a", HERE, "90"), ("b", BESIDE, "10"), ("c", THERE, "0"))))
    answer = flip(main, "simple", "A", "simple", [HERE], [THERE])
    expect("simple: moto has the new value", moto.look("simple", "TTL", value) == [("60", THERE)])
    expect("simple: the change is INSYNC", main.ask("settle", change=answer.get("change", ""))["status"] == OK, answer)
    flip(main, "alias", "A", "alias", ["alias:" + EU], ["alias:" + US])
    found = moto.look("alias", "AliasTarget/HostedZoneId", "AliasTarget/DNSName", "AliasTarget/EvaluateTargetHealth")
    expect("alias: moto has the new target", found == [(*US.split("/"), "true")], found)
    flip(main, "www", "CNAME", "alias", [f"alias:{moto.zone}/eu.example.org."], [f"alias:{moto.zone}/us.example.org."])
    expect("www: moto has the new target", moto.look("www", "Type", "AliasTarget/DNSName") == [("CNAME", "us.example.org.")])
    flip(main, "weighted", "A", "weighted", [HERE, BESIDE], [THERE])
    found = moto.look("weighted", "SetIdentifier", "Weight", value)
    expect("weighted: moto has the new weights", found == [("a", "0", HERE), ("b", "0", BESIDE), ("c", "90", THERE)], found)


def test_failover(moto: Moto, main: Provider) -> None:
    eu, us = (moto.create_check(name, f"<Type>HTTPS</Type><FullyQualifiedDomainName>{name}.example.net</FullyQualifiedDomainName>")
              for name in ("eu", "us"))
    moto.seed(record("pair", HERE, routed("pair-eu", "Failover", "PRIMARY"), eu),
              record("pair", THERE, routed("pair-us", "Failover", "SECONDARY"), us))
    before = main.read("pair.example.org.")[0]
    doubts = main.ask("doubt", note=NOTE, changes=[{"before": before, "after": before}])["doubts"]
    expect("pair: the primary's health check is read as healthy", doubts[0].get("answering") == "PRIMARY", doubts)
    flip(main, "pair", "A", "failover", [HERE], [THERE])
    found = moto.look("pair", "SetIdentifier", "Failover", "HealthCheckId", "ResourceRecords/ResourceRecord/Value")
    expect("pair: moto has it pinned", found == [("pair-eu", "PRIMARY", eu, THERE), ("pair-us", "SECONDARY", us, THERE)], found)


def test_switch(moto: Moto) -> None:
    switch = moto.create_check("switch", "<Type>CALCULATED</Type><HealthThreshold>0</HealthThreshold>")
    moto.seed(record("switched", HERE, routed("switched-eu", "Failover", "PRIMARY"), switch),
              record("switched", THERE, routed("switched-us", "Failover", "SECONDARY")))
    with moto.open(switches=[switch]) as main:
        flip(main, "switched", "A", "switch", [HERE], [THERE])
    expect("switched: moto has the health check inverted",
           moto.call(f"healthcheck/{switch}").findtext("HealthCheck/HealthCheckConfig/Inverted", "", WITHIN) == "true")


def test_pages(moto: Moto, main: Provider) -> None:
    moto.seed(*(record(f"n{i:03}", f"203.0.113.{i % 250}") for i in range(FILLERS)))
    numbers = (0, 299, 300, 301, FILLERS - 1)
    *found, missing = main.read(*(f"n{i:03}.example.org." for i in numbers), "none.example.org.")
    expect("names on different pages are read", [one["values"] for one in found] == [[f"203.0.113.{i % 250}"] for i in numbers], found)
    expect("a missing name has no values", missing["values"] == [], missing)
    text = main.ask("snapshot")["text"]
    expect("the snapshot has every record of three pages once",
           all(text.count(f"<Name>n{i:03}.example.org.</Name>") == 1 for i in range(FILLERS)))


def test_access(moto: Moto, main: Provider) -> None:
    """moto does not refuse the test's DELETE as Route 53 does, and would carry out its CREATE."""
    for name in ("simple", "alias"):
        before, was = main.read(f"{name}.example.org.")[0], moto.look(name, "Type", "SetIdentifier")
        answer = main.ask("access", note=NOTE, changes=[{"before": before, "after": before}])
        expect(f"{name}: the permission test proves nothing here, and changes nothing",
               answer.get("access") == "NOT_CHECKED" and moto.look(name, "Type", "SetIdentifier") == was, answer)


def test_all(moto: Moto) -> None:
    for is_private in (True, False):
        moto.zone = moto.create_zone(is_private)
        with moto.open() as main:
            found = main.read("none.example.org.")[0]
            expect(f"a zone with PrivateZone {is_private} is read so", found["is_private"] == is_private, found)
    with moto.open() as main:
        for test in (test_flips, test_failover, test_access, test_pages):
            test(moto, main)
    test_switch(moto)


def run() -> int:
    program = find_moto()
    if program is None:
        print("skip: moto is not installed; scripts/fetch/moto installs it")
        return 77
    moto = Moto(free_ports(1)[0])
    with tempfile.TemporaryDirectory(prefix="farshore-test-") as home, tempfile.TemporaryFile("w+") as log:
        server = subprocess.Popen([program, "--host", "127.0.0.1", "--port", str(moto.port)], stdout=log, stderr=log,
                                  env={"HOME": home, "AWS_EC2_METADATA_DISABLED": "true"}, preexec_fn=die_with_parent)
        try:
            if not wait_until(lambda: server.poll() is not None or moto.is_up(), 300) or server.poll() is not None:
                log.seek(0)
                raise SystemExit(f"moto did not start:\n{log.read()}")
            test_all(moto)
        finally:
            server.kill()
            server.wait()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(run())
