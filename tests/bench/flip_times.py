#!/usr/bin/env python3
"""How long a flip takes through each provider, beside curl and nsupdate that do the same in the same lab.

usage: flip_times.py FARSHORE [--rounds N] [--providers NAME,...]

By hand a name is led to rg2, `farshore run flip` leads it home, and again. Every server is asked for it all the time. PowerDNS and
BIND are real; Route 53 and Cloudflare are doubles before them (flip_clouds.py). It prints
a table in milliseconds, median and worst, counted from when the request leaves; `before` is what the command did until then. The server
is FARSHORE_NATS_SERVER. Nothing is judged.
"""
import argparse
import datetime
import json
import os
import random
import socket
import statistics
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "integration", folder) for folder in ("support", "failover")]
import flip_clouds  # noqa: E402 # pylint: disable=wrong-import-position
import dns_servers  # noqa: E402 # pylint: disable=wrong-import-position
from failover_scene import Run, Scene  # noqa: E402 # pylint: disable=wrong-import-position
from labs import Lab, Say  # noqa: E402 # pylint: disable=wrong-import-position
from servers import server_path  # noqa: E402

HOME, AWAY = "127.0.1.1", "127.0.2.1"
DYNAMIC = "web.dyn.test."
LIMIT_S = 120
TTL_S = 5
COLUMNS = ("before", "API ok", "ns1", "ns2", "ns3", "AUTH n/n", "resolver", "command")


class Seen(threading.Thread):
    """When does a server first give a name this address, and keep to it?"""

    def __init__(self, port, name, address):
        super().__init__(daemon=True)
        self.port, self.address, self.at = port, socket.inet_aton(address), None
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.rstrip(".").split("."))
        self.question = b"\x00\x01\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00" + labels + b"\x00\x00\x01\x00\x01"
        self.is_over = threading.Event()
        self.start()

    def run(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as way:
            way.connect(("127.0.0.1", self.port))
            way.settimeout(0.5)
            while not self.is_over.wait(0.005):
                try:
                    way.send(self.question)
                    is_new = self.address in way.recv(512)
                except OSError:
                    continue
                self.at = (self.at or time.time()) if is_new else None


class Bench:
    def __init__(self, scene, providers):
        self.scene, self.providers, self.rows = scene, providers, {}
        self.dns = {row["server"]: row for row in scene.lab.status()["dns"]}
        self.clouds = [flip_clouds.Aws(HOME), flip_clouds.Switch(HOME, AWAY), flip_clouds.Cloud(HOME)]
        serving = [server for server, row in self.dns.items() if DYNAMIC in row["names"]]
        for cloud in self.clouds:
            cloud.begin(cloud.name, self.spread)
            for server in serving:
                self.dns[server]["names"].append(cloud.name)
        scene.config = flip_clouds.join(scene.lab, self.clouds, [self.dns[server]["port"] for server in serving
                                                                 if server != "resolver"], {"rg1": HOME, "rg2": AWAY})

    def spread(self, name, ttl_s, address):
        words, text = self.nsupdate(name, ttl_s, address)
        subprocess.run(words, input=text, text=True, check=True)

    def secret(self, name):
        with open(os.path.join(self.scene.lab.dir, name), encoding="ascii") as file:
            return file.read()

    def measure(self, title, name, address, change):
        """change() gives when its command began, when the request left, and when its answer was there."""
        seen = {server: Seen(row["port"], name, address) for server, row in self.dns.items() if name in row["names"]}
        time.sleep(random.uniform(0, TTL_S))  # the resolver's old answer is of any age, whoever changes it
        begun, left, answered = change()
        ended = time.time()
        dns_servers.wait_for(title, lambda: all(one.at for one in seen.values()), LIMIT_S)
        time.sleep(0.5)  # an old answer may still come from somebody's cache
        dns_servers.wait_for(title, lambda: all(one.at for one in seen.values()), LIMIT_S)
        for one in seen.values():
            one.is_over.set()
            one.join()
        found = {server: one.at - left for server, one in seen.items()}
        found.update({"before": left - begun, "API ok": answered - left, "command": ended - left,
                      "AUTH n/n": max(at for server, at in found.items() if server != "resolver")})
        self.rows.setdefault(title, []).append(found)

    def run(self, *commands):
        """As a person would, one behind the other; the first one changes the name."""
        left, answered = time.time(), None
        for words, text in commands:
            subprocess.run(words, input=text, text=True, check=True, stdout=subprocess.DEVNULL)
            answered = answered or time.time()
        return left, left, answered

    def curl(self, server, method, path, body=None):
        words = ["curl", "-sSf", "-X", method, "-H", "X-API-Key: " + self.secret("password.dns"),
                 "http://127.0.0.1:%d/api/v1/servers/localhost/%s" % (self.dns[server]["api_port"], path)]
        return (words + (["-d", json.dumps(body)] if body else []), None)

    def patch(self, name):
        return self.curl("ns1", "PATCH", "zones/lab.test.", {"rrsets": [
            {"name": name, "type": "A", "ttl": TTL_S, "changetype": "REPLACE", "records": [{"content": AWAY, "disabled": False}]}]})

    def nsupdate(self, name, ttl_s=TTL_S, address=AWAY):
        text = "server 127.0.0.1 %d\nupdate delete %s A\nupdate add %s %d A %s\nsend\n" % (
            self.dns["ns2"]["port"], name, name, ttl_s, address)
        return [dns_servers.tool("nsupdate"), "-y", "hmac-sha256:lab:" + self.secret("password.tsig")], text

    def flip(self, name):
        """The moments are those of its journal. Who was refused on a busy machine begins again."""
        for _ in range(5):
            begun = time.time()
            code, last = Run(self.scene, "flip", name, "--to", "rg1", "--confirm", "flip lab rg1 1", may_repeat=False).end()
            if code == 0:
                lines = self.scene.journal(last["run"])
                return [begun] + [next(datetime.datetime.fromisoformat(line["at"]).timestamp()
                                       for line in lines if line["kind"] == kind) for kind in ("intent", "answer")]
            self.scene.say("--", "run flip: %s" % last["text"])
        raise RuntimeError("no flip")

    def round(self):
        api = "api.lab.test."
        by_hand = [("PowerDNS", "curl: PATCH alone", api, [self.patch(api)]),
                   ("PowerDNS", "curl: PATCH, notify, flush", api, [self.patch(api), self.curl("ns1", "PUT", "zones/lab.test./notify"),
                                                                    self.curl("ns3", "PUT", "cache/flush?domain=" + api)]),
                   ("RFC 2136", "nsupdate", DYNAMIC, [self.nsupdate(DYNAMIC)])]
        by_hand += [(cloud.title, "curl: " + cloud.title, cloud.name, [(cloud.curl(AWAY), None)]) for cloud in self.clouds]
        for provider, title, name, commands in by_hand:
            if self.providers and provider not in self.providers:
                continue
            self.measure(title, name, AWAY, lambda commands=commands: self.run(*commands))
            self.measure("farshore, " + provider, name, HOME, lambda name=name: self.flip(name))

    def print(self):
        print("\n| by | times | %s |\n|---|---|%s" % (" | ".join(COLUMNS), "---|" * len(COLUMNS)))
        for title, rounds in self.rows.items():
            cells = []
            for column in COLUMNS:
                values = [1000 * found[column] for found in rounds if column in found]
                cells.append("%.0f, %.0f" % (statistics.median(values), max(values)) if values else "-")
            print("| %s | %d | %s |" % (title, len(rounds), " | ".join(cells)))


def main():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("farshore")
    words.add_argument("--rounds", type=int, default=5)
    words.add_argument("--providers", type=lambda text: text.split(","), help="as in the table: PowerDNS,Route 53")
    options = words.parse_args()
    farshore, server, say = os.path.abspath(options.farshore), server_path(), Say("flip")
    with Lab(farshore, server, say, "--rate", "0", has_observer=True, has_dns=True) as lab, \
            Scene(farshore, None, None, lab, say) as scene:
        scene.lab.wait_until_saved()
        bench = Bench(scene, options.providers)
        try:
            for number in range(options.rounds):
                say("--", "round %d" % (number + 1))
                bench.round()
        finally:
            bench.print()


if __name__ == "__main__":
    main()
