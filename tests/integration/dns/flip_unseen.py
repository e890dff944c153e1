#!/usr/bin/env python3
"""Flips that DNS answers show only in part or not at all are confirmed, and G18 finds external-dns.

usage: flip_unseen.py FARSHORE STOP_AT

The providers are the doubles of Route 53 and Cloudflare. A real PowerDNS answers in their place: with one of several weighted
records, with addresses for a flattened CNAME, and as the public zone beside a private one.
"""
import json
import os
import sys

import dns_servers
import plays
from failover_scene import Run, Scene

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
import cloudflare
import route53

HOME, AWAY, ALSO_AWAY = "192.0.2.10", "198.51.100.10", "198.51.100.11"
API, WWW, DB = "api.corp.test.", "www.corp.test.", "db.corp.test."
ZONE = (f"{API} 5 A {HOME}", f"{WWW} 5 A 203.0.113.1", f"{DB} 5 A 203.0.113.2",
        f'a-{API} 5 TXT "heritage=external-dns,external-dns/owner=prod-rg1"')


def configure(scene: Scene, server: dns_servers.PowerDNS, ports: dict[str, int]) -> None:
    aws = {"type": "route53", "zone": route53.ZONE, "key_file": server.file("aws.key", route53.KEY),
           "secret_file": server.file("aws.secret", route53.SECRET)}
    providers = {"weighted": aws, "private": aws,
                 "flat": {"type": "cloudflare", "zone": "corp.test", "key_file": server.file("cf.token", cloudflare.TOKEN)}}
    address = f"127.0.0.1:{server.port}"
    dns = {"resolvers": [address],
           "providers": [{"name": name, **provider, "servers": [address],
                          "url": f"http://127.0.0.1:{ports[name]}" + (cloudflare.API if name == "flat" else "")}
                         for name, provider in providers.items()],
           "records": [{"name": API, "type": "A", "provider": "weighted", "targets": {"rg1": [HOME], "rg2": [AWAY, ALSO_AWAY]}},
                       {"name": WWW, "type": "CNAME", "provider": "flat", "targets": {"rg1": ["a.example."], "rg2": ["b.example."]}},
                       {"name": DB, "type": "A", "provider": "private", "targets": {"rg1": [HOME], "rg2": [AWAY]}}]}
    scene.config = scene.lab.config + ".dns"
    with open(scene.lab.config, encoding="utf-8") as file, open(scene.config, "w", encoding="utf-8") as out:
        out.write(f"{file.read()}\ndns: {json.dumps(dns)}\n")


def switch_over(scene: Scene, server: dns_servers.PowerDNS, weighted: route53.Route53) -> None:
    found = {}

    def has_owner() -> bool:
        found["plan"] = scene.wait_plan("switchover", waive=["G18", "G30", "G32"])
        return any(row["id"] == "G18" and row["state"] == "WARN" and "owner prod-rg1" in row["text"]
                   for row in found["plan"]["guards"])

    scene.say.wait("G18 names the external-dns that owns a record", has_owner, 60)
    run = Run(scene, "switchover", "--confirm", found["plan"]["confirm"], *scene.waivers(found["plan"]))
    scene.say.wait("the weights have changed", lambda: bool(weighted.changes), 120)
    server.change(API, "A", [ALSO_AWAY])
    code, last = run.end(240)
    scene.say.check(code == 0, f"the run ends well: {last['text']}")
    texts = {line["step"]: line["text"] for line in run.lines if "step" in line}
    for step, expected in (("flip.weighted", "1 of 1 authoritative servers return the new values"),
                           ("flip.flat", "DNS answers were not checked for a flattened CNAME"),
                           ("flip.private", "DNS answers were not checked for a private zone")):
        text = next((text for name, text in texts.items() if name.startswith(step)), "")
        scene.say.check(expected in text, f"{step}: {text}")


def play(scene: Scene) -> None:
    with dns_servers.PowerDNS(ZONE) as server:
        doubles = {"weighted": route53.Route53("corp.test."), "private": route53.Route53("corp.test."),
                   "flat": cloudflare.Cloudflare("corp.test")}
        for value, weight in ((HOME, 100), (AWAY, 0), (ALSO_AWAY, 0)):
            doubles["weighted"].add(API, "A", [value], SetIdentifier=value, Weight=str(weight))
        doubles["private"].is_private = True
        doubles["private"].add(DB, "A", [HOME])
        doubles["flat"].add(WWW, "CNAME", "a.example", settings={"flatten_cname": True})
        for double in doubles.values():
            double.start()
        try:
            configure(scene, server, {name: double.port for name, double in doubles.items()})
            switch_over(scene, server, doubles["weighted"])
        finally:
            for double in doubles.values():
                double.stop()


if __name__ == "__main__":
    plays.run(plays.Row("unseen", play))
