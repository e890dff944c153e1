#!/usr/bin/env python3
"""`farshore check` asks the DNS providers, and says "can be flipped" only with proof.

usage: check_flip.py FARSHORE

A real PowerDNS answers for the zone. The provider is that server, or a double with the same record. No NATS server runs,
so only the check `dns` is looked at.
"""
import json
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

import dns_servers
from checks import expect, failed

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "doubles"))
import cloudflare  # noqa: E402
import route53  # noqa: E402

FARSHORE = sys.argv[1]
ZONE, API = "example.org.", "api.example.org."
HOME, AWAY = "192.0.2.10", "198.51.100.10"
Json = dict[str, Any]


def finish(process: "subprocess.Popen[str]") -> tuple[str, str]:
    try:
        return process.communicate(timeout=120)
    finally:
        process.kill()


class Checker:
    """Runs farshore with one provider and one record."""

    def __init__(self, server: dns_servers.PowerDNS, closed_port: int) -> None:
        self.server, self.closed_port = server, closed_port

    def start(self, provider: Json, secrets: dict[str, str], targets: Json | None, *words: str) -> "subprocess.Popen[str]":
        authority = f"127.0.0.1:{self.server.port}"
        nats = {"urls": [f"nats://127.0.0.1:{self.closed_port}"]}
        config = {
            "version": 1,
            "regions": [{"name": "rg1", "role": "primary", "nats": nats}, {"name": "rg2", "role": "standby", "nats": nats}],
            "dns": {"resolvers": [authority],
                    "providers": [{"name": "main", "servers": [authority], "key_env": "KEY", **provider}],
                    "records": [{"name": API, "type": "A", "provider": "main",
                                 "targets": targets or {"rg1": [HOME], "rg2": [AWAY]}}]}}
        path = self.server.file("farshore.yaml", json.dumps(config))
        env = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        return subprocess.Popen([FARSHORE, "--config", path, *words], env={**env, "HOME": self.server.folder, **secrets},
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def dns(self, provider: Json, secrets: dict[str, str], targets: Json | None = None) -> Json:
        for time in ("500ms", "3s", "10s"):
            out, errors = finish(self.start(provider, secrets, targets, "check", "--json", "--for", time))
            assert out and "Sanitizer" not in errors, errors
            assert not any(secret in out + errors for secret in secrets.values()), "a secret was printed"
            found: Json = next(one for one in json.loads(out)["checks"] if one["id"] == "dns")
            if not any(sign in json.dumps(found) for sign in ("has answered", "does not answer", "answered later")):
                break  # else this machine was too busy
        return found


def check_result(title: str, found: Json, result: str, *parts: str) -> None:
    text = json.dumps(found)
    is_honest = ("1 of 1 records can be flipped" in text) == (result == "GO" and found["check"] == "CHECKED")
    expect(title, found["result"] == result and is_honest and all(part in text for part in parts), found)


def with_powerdns(checker: Checker) -> None:
    server = checker.server
    provider = {"type": "powerdns", "url": f"http://127.0.0.1:{server.control_port}", "zone": ZONE}
    key = {"KEY": server.api_key}
    before = server.api("GET", f"/zones/{ZONE}")
    check_result("a login that may write is proof", checker.dns(provider, key), "GO", "1 of 1 records can be flipped")
    check_result("a wrong key stops", checker.dns(provider, {"KEY": "another-key"}), "STOP", "HTTP 401", "credentials")
    check_result("a key that is not set stops", checker.dns(provider, {}), "STOP", "KEY", "credentials")
    check_result("an API that is down stops", checker.dns({**provider, "url": f"http://127.0.0.1:{checker.closed_port}"}, key),
                 "STOP", "the proxy and the firewall")
    with socket.create_server(("127.0.0.1", 0)) as silent:  # the kernel accepts connections, and nothing answers
        check_result("an API that never answers stops",
                     checker.dns({**provider, "url": f"http://127.0.0.1:{silent.getsockname()[1]}"}, key),
                     "STOP", "the proxy and the firewall")
    check_result("a record without a target in the standby stops", checker.dns(provider, key, {"rg1": [HOME]}), "STOP",
                 "no target in rg2")
    check_result("after a flip the way back is tested", checker.dns(provider, key, {"rg2": [HOME]}), "STOP", "no target in rg1")
    expect("the zone and its serial are unchanged", before[0] == 200 and server.api("GET", f"/zones/{ZONE}") == before)


def with_route53(checker: Checker, double: route53.Route53) -> None:
    provider = {"type": "route53", "url": f"http://127.0.0.1:{double.port}", "zone": route53.ZONE, "secret_env": "SECRET"}
    keys = {"KEY": route53.KEY, "SECRET": route53.SECRET}
    double.add(API, "A", [HOME])
    check_result("a wrong secret stops", checker.dns(provider, {**keys, "SECRET": "another-secret"}), "STOP", "Signature")
    double.fault("throttle", 2)
    check_result("a read that Route 53 throttles is repeated", checker.dns(provider, keys), "GO")
    expect("the throttled requests were sent", double.faults["throttle"] == 0)
    double.remove(API, "A")
    double.add(API, "A", ["192.0.2.99"])
    check_result("an API that differs from the answers warns", checker.dns(provider, keys), "WARN", "API has 192.0.2.99")
    double.remove(API, "A")
    double.add(API, "A", [HOME], Region="eu-central-1", SetIdentifier="eu")
    check_result("latency routing stops", checker.dns(provider, keys), "STOP", "cannot plan the flip")
    double.remove(API, "A")
    double.add(API, "A", [HOME], Failover="PRIMARY", SetIdentifier="eu")
    double.add(API, "A", ["203.0.113.7"], Failover="SECONDARY", SetIdentifier="us")
    check_result("a target that no record has stops", checker.dns(provider, keys), "STOP", "cannot plan the flip", AWAY)
    edge = {"HostedZoneId": route53.CLOUDFRONT, "DNSName": "d111111abcdef8.cloudfront.net.", "EvaluateTargetHealth": "false"}
    double.remove(API, "A")
    double.add(API, "A", [HOME], Failover="PRIMARY", SetIdentifier="eu")
    double.add(API, "A", [], Failover="SECONDARY", SetIdentifier="us", AliasTarget=edge)
    targets = {"rg1": [HOME], "rg2": ["alias:{HostedZoneId}/{DNSName}".format(**edge)]}
    check_result("a pin onto CloudFront stops, and names the remedy", checker.dns(provider, keys, targets), "STOP", "CloudFront", "switch")
    for words in (("check",), ("plan", "flip", "--to", "rg2")):
        double.fault("throttle", 100)
        process = checker.start(provider, keys, None, *words, "--for", "500ms")
        try:
            dns_servers.wait_for("three throttled reads", lambda: double.faults["throttle"] <= 97)
        finally:
            process.send_signal(signal.SIGINT)
            out, errors = finish(process)
        expect(f"Ctrl-C ends a {words[0]} that is being throttled", (process.returncode, out) == (3, ""), out, errors)


def with_cloudflare(checker: Checker, double: cloudflare.Cloudflare) -> None:
    provider = {"type": "cloudflare", "url": f"http://127.0.0.1:{double.port}/client/v4", "zone": ZONE}
    double.add(API, "A", HOME)
    before = json.dumps(double.records)
    check_result("a token that may only read stops", checker.dns(provider, {"KEY": cloudflare.READER}), "STOP",
                 "would refuse the flip")
    double.fault("throttle", 1)
    check_result("a read that Cloudflare answers with 429 is repeated", checker.dns(provider, {"KEY": cloudflare.TOKEN}), "GO")
    expect("the records are unchanged", double.faults["throttle"] == 0 and json.dumps(double.records) == before)


def main() -> int:
    with dns_servers.PowerDNS(records=(f"{API} 60 A {HOME}",), zone=ZONE) as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))  # it never listens, so connections are refused
        checker = Checker(server, closed.getsockname()[1])
        with_powerdns(checker)
        for part, double in ((with_route53, route53.Route53()), (with_cloudflare, cloudflare.Cloudflare())):
            double.start()
            try:
                part(checker, double)
            finally:
                double.stop()
    return 1 if failed else 0


sys.exit(main())
