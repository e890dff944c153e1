#!/usr/bin/env python3
"""The lab against real servers: everything that its help promises.

usage: test_lab.py FARSHORE

Every wait is for a condition with a deadline; every lab is taken down again, whatever happens.
"""
import base64
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

import evidence
import parts
from labs import PRODUCTION, layout_options, patience
from servers import Client, server_path

PROGRAM = [sys.argv[1], "lab"]
RATE = 60
MIRRORS = {"AGENTESE": "AGENTESE_MIRROR", "EVENTS": "EVENTS_MIRROR"}
failures = []


def check(condition, text):
    print(("ok    " if condition else "FAIL  ") + text, flush=True)
    if not condition:
        failures.append(text)


def wait(what, condition, limit_s):
    """Ask until condition() is true; returns the seconds it took, or None."""
    start = time.monotonic()
    last = None
    while time.monotonic() - start < patience(limit_s):
        try:
            last = condition()
        except (OSError, KeyError, ValueError, urllib.error.URLError) as error:
            last = error
        if last is True or (last and not isinstance(last, Exception)):
            took = time.monotonic() - start
            check(True, "%s (%.1f s)" % (what, took))
            return took
        time.sleep(0.25)
    check(False, "%s: not within %g s, last: %r" % (what, patience(limit_s), last))
    return None


def run(*words, code=0):
    done = subprocess.run(PROGRAM + list(words), capture_output=True, text=True, timeout=180)
    if code is not None and done.returncode != code:
        check(False, "%s: exit %d, wanted %d: %s" % (" ".join(words), done.returncode, code,
                                                     done.stderr.strip()[-400:]))
    return done


def alive(pid):
    try:
        with open("/proc/%d/stat" % pid) as file:
            return file.read().rsplit(")", 1)[1].split()[0] not in "ZX"
    except OSError:
        return False


class Nats:
    """As much of the protocol as the checks need."""

    def __init__(self, port, user, limit_s=60):
        self.socket = socket.create_connection(("127.0.0.1", port), limit_s)
        self.file = self.socket.makefile("rb")
        self.info = self.file.readline()
        options = {"user": user, "pass": user, "verbose": False, "pedantic": False,
                   "headers": True, "no_responders": True, "name": "test"}
        self.send(b"CONNECT " + json.dumps(options).encode() + b"\r\n")
        self.ping()

    def send(self, data):
        self.socket.sendall(data)

    def ping(self):
        """The seconds to the answer; a server may ask the same, or send its INFO, before it."""
        start = time.monotonic()
        self.send(b"PING\r\n")
        while True:
            line = self.file.readline().strip()
            if line == b"PONG":
                return time.monotonic() - start
            if line == b"PING":
                self.send(b"PONG\r\n")
            assert line and not line.startswith(b"-ERR"), line

    def message(self):
        """The next message's payload, or the error line."""
        while True:
            line = self.file.readline()
            if line.startswith(b"MSG") or line.startswith(b"HMSG"):
                words = line.split()
                payload = self.file.read(int(words[-1]) + 2)[:-2]
                return payload[int(words[-2]):] if line.startswith(b"HMSG") else payload
            if line.startswith(b"-ERR") or line == b"":
                return line

    def request(self, subject, payload=b"", headers=b""):
        self.send(b"SUB _INBOX.test.> 1\r\n")
        if headers:
            headers = b"NATS/1.0\r\n" + headers + b"\r\n\r\n"
            self.send(b"HPUB %s _INBOX.test.1 %d %d\r\n%s\r\n" % (
                subject, len(headers), len(headers) + len(payload), headers + payload))
        else:
            self.send(b"PUB %s _INBOX.test.1 %d\r\n%s\r\n" % (subject, len(payload), payload))
        return self.message()

    def close(self):
        self.file.close()
        self.socket.close()


class Lab:
    def __init__(self, *options, rate=RATE, directory=None, has_observer=False, has_dns=False):
        self.dir = directory or evidence.make_folder("farshore-lab-test-")
        words = ["up", "--dir", self.dir, "--rate", str(rate), "--nats-server", server_path(), *layout_options(options)]
        words += [] if has_observer else ["--no-observer"]
        words += [] if has_dns else ["--no-dns"]
        done = run(*words)
        if done.returncode != 0:
            for path in sorted(pathlib.Path(self.dir).glob("logs/*.log")):
                print(f"--- {path.name}\n{path.read_text(errors='replace')[-1500:]}")
            finish(self)
            sys.exit(done.stderr)
        self.log = done.stderr
        self.config = done.stdout.strip().splitlines()[-1] if done.stdout.strip() else None

    def status(self):
        return json.loads(run("status", "--dir", self.dir, "--json").stdout)

    def fault(self, *words, code=0):
        return run("fault", "--dir", self.dir, *words, code=code)

    def pids(self):
        status = self.status()
        pids = [node["pid"] for node in status["nodes"]] + [status["supervisor_pid"],
                                                            status["workload"]["pid"]]
        with open(os.path.join(self.dir, "processes")) as file:
            pids += [int(line.split()[1]) for line in file]
        return sorted(set(pid for pid in pids if pid > 0))

    def get(self, node, path):
        port = self.ports()[node]["monitor_port"]
        with urllib.request.urlopen("http://127.0.0.1:%d%s" % (port, path), timeout=10) as reply:
            return json.load(reply)

    def ports(self):
        if not hasattr(self, "_ports"):
            self._ports = {node["name"]: node for node in self.status()["nodes"]}
        return self._ports

    def nodes(self, region):
        return [name for name in self.ports() if name.startswith(region)]

    def outbound(self, node):
        return self.get(node, "/gatewayz")["outbound_gateways"]

    def links(self, a, b):
        """Servers of a that have an outbound to b."""
        return sum(1 for node in self.nodes(a) if b in self.outbound(node))

    def stream(self, node, name):
        for account in self.get(node, "/jsz?acc=APP&streams=true").get("account_details", []):
            for detail in account.get("stream_detail", []):
                if detail["name"] == name:
                    return detail
        return None

    def last_seq(self, region, name):
        found = [self.stream(node, name) for node in self.nodes(region)]
        return max(detail["state"]["last_seq"] for detail in found if detail)

    def mirror_active_s(self, name):
        for node in self.nodes("rg2"):
            detail = self.stream(node, name)
            if detail and detail.get("mirror") and detail["cluster"].get("leader") == node:
                return detail["mirror"]["active"] / 1e9
        return None

    def lag(self, name):
        return self.last_seq("rg1", name) - self.last_seq("rg2", MIRRORS[name])

    def caught_up(self):
        return all(self.lag(name) <= 20 for name in MIRRORS)

    def meta(self):
        for node in self.ports():
            try:
                meta = self.get(node, "/jsz").get("meta_cluster", {})
            except OSError:
                continue
            if meta.get("leader") == node:
                return meta
        return {}

    def whole(self):
        regions = sorted(set(node["region"] for node in self.ports().values()))
        return all(self.links(a, b) == len(self.nodes(a)) for a in regions for b in regions if a != b)

    def down(self):
        return run("down", "--dir", self.dir)


def test_up_and_status(lab):
    check(lab.config == os.path.join(lab.dir, "farshore.yaml"), "the last line is the config's path")
    check(os.stat(lab.dir).st_mode & 0o777 == 0o700, "the directory is 0700")
    for name in os.listdir(lab.dir):
        path = os.path.join(lab.dir, name)
        if os.path.isfile(path):
            check(os.stat(path).st_mode & 0o077 == 0, "%s is private" % name)
    status = lab.status()
    check(len(status["nodes"]) == 7 and all(n["state"] == "running" for n in status["nodes"]),
          "seven servers run")
    check(status["topology"] == "3+3+1" and status["config"] == lab.config, "topology and config")
    check(set(status["workload"]) >= {"published", "acked", "consumed", "errors"}, "workload counts")
    meta = lab.meta()
    check(meta.get("cluster_size") == 7, "the meta group has 7 peers")
    wait("all six links are up", lab.whole, 10)
    wan = {node["wan_gateway_port"] for node in lab.ports().values()}
    used = {link["connection"]["port"] for node in lab.ports()
            for link in lab.outbound(node).values()}
    check(used and used <= wan, "every gateway connection goes through the proxy: %s" % sorted(used - wan))
    acked = status["workload"]["acked"]
    wait("acks come in", lambda: lab.status()["workload"]["acked"] > acked, 5)
    wait("messages are consumed", lambda: lab.status()["workload"]["consumed"] > 0, 10)
    wait("mirrors follow", lab.caught_up, 10)


def test_users(lab):
    port = lab.ports()["rg1-n1"]["wan_client_port"]
    view = Nats(port, "view")
    reply = view.request(b"$SYS.REQ.SERVER.PING.JSZ", b'{"leader_only":true}')
    check(b"meta_cluster" in reply, "view may ask JSZ through the proxy")
    check(b"ermissions" in view.request(b"$JS.API.STREAM.DELETE.AGENTESE"), "view may do nothing else")
    view.close()
    observe = Nats(port, "observe")
    reply = observe.request(b"agentese.farshore-probe", b"",
                            b"Nats-Expected-Last-Sequence: 999999999")
    check(b"10071" in reply and b"AGENTESE" in reply, "the write probe names the stream")
    check(b"ermissions" in observe.request(b"agentese.other", b"x"), "observe may write nothing else")
    observe.close()
    check(b"connect_urls" not in Nats(port, "app").info, "servers do not gossip ways around the WAN")


def app_answer(lab, region):
    port = [app["wan_port"] for app in lab.status()["apps"] if app["region"] == region][0]
    try:
        with urllib.request.urlopen("http://127.0.0.1:%d/healthz" % port, timeout=10) as reply:
            return reply.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


def test_app_and_control(lab):
    check(app_answer(lab, "rg1") == 200, "the application answers 200 through the proxy")
    lab.fault("app", "503", "rg1")
    check(app_answer(lab, "rg1") == 503, "app 503")
    lab.fault("app", "down", "rg1")
    check(app_answer(lab, "rg1") is None, "app down")
    lab.fault("app", "ok", "rg1")
    wait("app ok", lambda: app_answer(lab, "rg1") == 200, 5)
    port = lab.status()["control"]["port"]
    socket.create_connection(("127.0.0.1", port), 60).close()
    lab.fault("control", "down")
    try:
        socket.create_connection(("127.0.0.1", port), 60).close()
        check(False, "control down refuses")
    except OSError:
        check(True, "control down refuses")
    lab.fault("control", "up")


def test_names(lab):
    for words, part in (("kil rg1", '"kill"'), ("kill rg9", '"rg'), ("cut rg1-rg4", '"rg'),
                        ("kill rg1/rg1-m2", '"rg1-n2"'), ("delay rg1-rg2", "usage"),
                        ("delay rg1-rg2 -1", "whole number"), ("cut rg1-rg1", "different")):
        done = lab.fault(*words.split(), code=64)
        check(part in done.stderr, "fault %s: %s" % (words, done.stderr.strip()))
    check(run("fautl", code=64).returncode == 64, "an unknown word is usage")
    for word in ("up", "status", "fault", "down"):
        check("usage" in run(word, "--help").stdout, "%s --help" % word)


def clients(lab, node):
    """Connections of the workload's publisher to a node."""
    return sum(one.get("name") == "farshore-lab-publish" for one in lab.get(node, "/connz")["connections"])


def test_kill_and_start(lab):
    check(clients(lab, "rg1-n1") == 1, "the workload publishes to the first server of rg1")
    lab.fault("kill", "rg1")
    status = lab.status()
    check(all(n["state"] == "stopped" and n["pid"] == 0 for n in status["nodes"]
              if n["region"] == "rg1"), "kill rg1: all three are gone on return")
    check(app_answer(lab, "rg1") is None, "the application went with its region")
    wait("links to rg1 are down", lambda: lab.links("rg2", "rg1") == 0 and lab.links("rg3", "rg1") == 0, 5)
    wait("a new meta leader outside rg1", lambda: not lab.meta().get("leader", "rg1").startswith("rg1"),
         20)
    lab.fault("start", "rg1")
    wait("start rg1: links whole", lab.whole, 20)
    wait("application answers again", lambda: app_answer(lab, "rg1") == 200, 5)
    wait("mirrors caught up after the return", lab.caught_up, 90)
    wait("the worker is back with its first server", lambda: clients(lab, "rg1-n1") > 0, 20)

    lab.fault("kill", "rg1/rg1-n2")
    check([n["name"] for n in lab.status()["nodes"] if n["state"] == "stopped"] == ["rg1-n2"],
          "kill rg1/rg1-n2: only that one")
    check(app_answer(lab, "rg1") == 200, "the application stays when a node is killed")
    lab.fault("start", "rg1/rg1-n2")
    wait("node back", lab.whole, 20)


def lead_to(lab, address):
    """Lead the lab's names to an address, by the APIs of its PowerDNS: the second node answers from its cache until told."""
    ports = {row["server"]: row["api_port"] for row in lab.status()["dns"] if "api_port" in row}
    with open(os.path.join(lab.dir, "password.dns"), encoding="ascii") as file:
        headers = {"X-API-Key": file.read(), "Content-Type": "application/json"}
    zone = "zones/lab.test."
    sets = [{"name": name, "type": "A", "ttl": 5, "changetype": "REPLACE",
             "records": [{"content": address, "disabled": False}]} for name in ("api.lab.test.", "nats.lab.test.")]
    for server, method, path, body in (("ns1", "PATCH", zone, {"rrsets": sets}), ("ns1", "PUT", zone + "/notify", None),
                                       ("ns3", "PUT", "cache/flush?domain=lab.test.", None)):
        url = "http://127.0.0.1:%d/api/v1/servers/localhost/%s" % (ports[server], path)
        data = json.dumps(body).encode() if body else None
        urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method), timeout=60).close()


def test_dns(lab):
    status = lab.status()
    servers = {row["server"]: row for row in status["dns"]}
    if not servers:
        check("no DNS servers" in lab.log, "a lab without DNS servers says so")
        return
    import dns_servers  # pylint: disable=import-outside-toplevel  # it ends a test where there are none

    def leads_to(server, address):
        return dns_servers.ask(servers[server]["port"], "nats.lab.test").values == {address}

    check({name: row["kind"] for name, row in servers.items()} ==
          {"ns1": "powerdns", "ns2": "bind", "ns3": "powerdns", "resolver": "unbound"}, "four DNS servers run")
    check(all(leads_to(name, "127.0.1.1") for name in servers), "all of them lead to rg1")
    for address in ("127.0.1.1", "127.0.2.1"):
        url = "http://%s:%d/healthz" % (address, status["base_port"] + 31)
        with urllib.request.urlopen(url, timeout=10) as reply:
            check(reply.status == 200, "an application answers at %s" % address)
    wait("clients are where DNS leads", lambda: clients(lab, "rg1-n1") == 1, 20)

    begun_ms = time.time() * 1000
    lead_to(lab, "127.0.2.1")
    wait("clients follow DNS to rg2", lambda: clients(lab, "rg2-n1") == 1 and clients(lab, "rg1-n1") == 0, 15)
    wait("and the workload says so", lambda: lab.status()["workload"]["worker"]["address"] == "127.0.2.1", 10)
    acked = lab.status()["workload"]["acked"]
    wait("and go on writing", lambda: lab.status()["workload"]["acked"] > acked, 20)

    with open(os.path.join(lab.dir, "password.tsig"), encoding="ascii") as file:
        key = "hmac-sha256:lab:" + file.read()
    words = ["server 127.0.0.1 %d" % servers["ns2"]["port"], "update delete web.dyn.test. A", "update add web.dyn.test. 5 A 127.0.2.1"]
    subprocess.run([dns_servers.tool("nsupdate"), "-y", key], check=True, text=True, input="\n".join([*words, "send"]) + "\n")
    lab.fault("kill", "dns/ns2")
    lab.fault("start", "dns/ns2")
    wait("BIND takes an update with the key, and keeps it", lambda: dns_servers.ask(
        servers["ns2"]["port"], "web.dyn.test").values == {"127.0.2.1"}, 20)

    lab.fault("kill", "dns/ns1")
    check([row["state"] for row in lab.status()["dns"]] == ["stopped"] + ["running"] * 3, "kill dns/ns1: it alone")
    wait("the resolver asks the secondary", lambda: dns_servers.ask(servers["resolver"]["port"], "api.lab.test").ttl == 5, 20)
    lab.fault("start", "dns/ns1")
    wait("start dns/ns1: it leads where it did", lambda: leads_to("ns1", "127.0.2.1"), 20)
    lead_to(lab, "127.0.1.1")
    wait("and clients come home", lambda: clients(lab, "rg1-n1") == 1, 20)
    leads = lab.status()["workload"]["worker"]["leads"]
    check([row["server"] for row in leads] == list(servers) and all(row["since_ms"] > begun_ms for row in leads),
          "it is known since when each server leads there")
    run("audit", "--dir", lab.dir)


def test_term_stop_cont(lab):
    lab.fault("term", "rg2/rg2-n1")
    check([n["state"] for n in lab.status()["nodes"] if n["name"] == "rg2-n1"] == ["stopped"],
          "term: ended gracefully")
    with open(os.path.join(lab.dir, "logs", "rg2-n1.log")) as file:
        check("Exiting" in file.read(), "the server said goodbye in its log")
    lab.fault("start", "rg2/rg2-n1")
    wait("rg2-n1 back", lab.whole, 20)
    lab.fault("stop", "rg3")
    check([n["state"] for n in lab.status()["nodes"] if n["region"] == "rg3"] == ["frozen"], "stop: frozen")
    lab.fault("cont", "rg3")
    wait("cont: answers", lambda: lab.get("rg3-n1", "/varz")["server_name"] == "rg3-n1", 5)
    lab.fault("stop", "rg2")
    check(app_answer(lab, "rg2") is None and lab.status()["apps"][1]["state"] == "frozen",
          "stop rg2: its application is frozen too")
    lab.fault("cont", "rg2")
    check(app_answer(lab, "rg2") == 200, "cont rg2: and answers again")


def test_crash(lab):
    pid = [n["pid"] for n in lab.status()["nodes"] if n["name"] == "rg3-n1"][0]
    os.kill(pid, signal.SIGKILL)
    wait("a server that dies by itself is `exited`", lambda: [
        n["state"] for n in lab.status()["nodes"] if n["name"] == "rg3-n1"] == ["exited"], 5)
    lab.fault("start", "rg3/rg3-n1")
    wait("rg3 back", lab.whole, 20)


def test_cut(lab):
    lab.fault("cut", "rg1-rg2")
    wait("cut: no link rg1-rg2 in either direction", lambda: lab.links("rg1", "rg2") == 0 and
         lab.links("rg2", "rg1") == 0, 3)
    check(lab.links("rg1", "rg3") == 3 and lab.links("rg3", "rg2") == 1, "other links stay")
    check("cut rg1-rg2" in lab.status()["faults"], "status names the fault")
    lab.fault("heal", "rg2-rg1")
    wait("heal: whole again", lab.whole, 10)
    wait("mirrors caught up after the cut", lab.caught_up, 90)


def test_stall(lab):
    lab.fault("stall", "rg1-rg2")
    wait("stall: the mirror hears nothing", lambda: lab.mirror_active_s("AGENTESE_MIRROR") > 1.5, 5)
    wait("true lag grows", lambda: lab.lag("AGENTESE") > 100, 15)
    check(lab.links("rg2", "rg1") == 3, "GATEWAYZ looks healthy in a black hole")
    status = [way for way in lab.status()["ways"] if (way["a"], way["b"]) == ("rg1", "rg2")][0]
    check(status["state"] == "stalled" and status["connections"] > 0, "connections stay open")
    lab.fault("heal", "rg1-rg2")
    wait("mirrors caught up after the stall", lab.caught_up, 90)


def test_here(lab):
    port = lab.ports()["rg1-n1"]["wan_client_port"]
    client = Nats(port, "app")
    lab.fault("delay", "here-rg1", "400")
    rtt = client.ping()
    check(0.39 <= rtt, "delay here-rg1 400: ping %.3f s" % rtt)
    lab.fault("delay", "here-rg1", "0")
    lab.fault("stall", "here-rg1")
    client.socket.settimeout(1)
    try:
        client.ping()
        check(False, "stall here-rg1: nothing comes")
    except TimeoutError:
        check(True, "stall here-rg1: nothing comes")
    client.close()
    client = socket.create_connection(("127.0.0.1", port), 60)
    client.settimeout(0.5)
    try:
        client.recv(1)
        check(False, "stall: a new connection is accepted and hears nothing")
    except TimeoutError:
        check(True, "stall: a new connection is accepted and hears nothing")
    lab.fault("heal", "here-rg1")
    client.settimeout(60)
    check(client.recv(5) == b"INFO ", "after heal the same connection hears the server")
    client.close()
    client = Nats(port, "app")
    lab.fault("bandwidth", "here-rg1", "200000")
    client.send(b"SUB test.echo 9\r\n")
    start = time.monotonic()
    client.send(b"PUB test.echo 600000\r\n" + b"x" * 600000 + b"\r\n")
    size = len(client.message())
    took = time.monotonic() - start
    check(size == 600000 and 5.0 <= took,
          "bandwidth 200000: 600000 bytes there and back in %.1f s" % took)
    lab.fault("cut", "here-rg1")
    try:
        check(client.file.readline() == b"", "cut here-rg1 closes the connection")
    except ConnectionResetError:
        check(True, "cut here-rg1 closes the connection")
    client.close()
    try:
        gone = socket.create_connection(("127.0.0.1", port), 60)
        gone.settimeout(60)
        check(gone.recv(1) == b"", "cut here-rg1 refuses by closing")
    except OSError:
        check(True, "cut here-rg1 refuses by closing")
    check(Nats(lab.ports()["rg1-n1"]["client_port"], "app").info.startswith(b"INFO "), "the server's own port is untouched")
    lab.fault("heal", "here-rg1")


def test_delay(lab):
    lab.fault("delay", "rg1-rg2", "500")
    lab.fault("kill", "rg2/rg2-n3")
    lab.fault("start", "rg2/rg2-n3")

    def slow():
        link = lab.outbound("rg2-n3").get("rg1")
        return link and milliseconds(link["connection"].get("rtt", "0s")) >= 490
    wait("GATEWAYZ of a new link shows the round trip", slow, 30)
    lab.fault("delay", "rg1-rg2", "0")
    wait("mirrors caught up without delay", lab.caught_up, 90)


def milliseconds(text):
    total = 0.0
    for number, unit in re.findall(r"([\d.]+)(ms|µs|us|ns|s|m)", text):
        total += float(number) * {"ms": 1, "µs": 1e-3, "us": 1e-3, "ns": 1e-6, "s": 1e3, "m": 6e4}[unit]
    return total


def test_bandwidth(lab):
    lab.fault("bandwidth", "rg1-rg2", "10000")
    wait("true lag grows on a narrow way", lambda: lab.lag("AGENTESE") + lab.lag("EVENTS") > 200, 30)
    lab.fault("heal", "rg1-rg2")
    wait("mirrors caught up after the narrow way", lab.caught_up, 90)


def test_rate(lab):
    last = [lab.status()["workload"]]
    normal = last[0]["rate"]

    def is_rate_between(low, high):
        before, now = last[0]["worker"], lab.status()["workload"]
        if before is None or now["pid"] != last[0]["pid"] or now["worker"]["acked"] < before["acked"]:
            last[0] = now
            return False
        span_ms = now["worker"]["time_ms"] - before["time_ms"]
        if span_ms < 2000:
            return False
        last[0] = now
        return low <= (now["worker"]["published"] - before["published"]) * 1000 / span_ms <= high

    lab.fault("rate", str(4 * normal))
    check(lab.status()["workload"]["rate"] == 4 * normal, "lab status shows the new rate")
    wait("the workload publishes at the new rate", lambda: is_rate_between(2 * normal, 5 * normal), 30)
    os.kill(last[0]["pid"], signal.SIGKILL)
    wait("the worker is restarted", lambda: lab.status()["workload"]["pid"] not in (0, last[0]["pid"]), 30)
    wait("a restarted worker keeps the new rate", lambda: is_rate_between(2 * normal, 5 * normal), 30)
    lab.fault("rate", str(normal))
    wait("the workload slows down again", lambda: is_rate_between(1, 1.5 * normal), 30)


def test_disk(lab):
    done = lab.fault("disk", "full", "rg1", code=None)
    if done.returncode == 1 and "unsupported" in done.stderr:
        check(True, "disk full: said to be unsupported here: %s" % done.stderr.strip())
        return

    def full():
        text = ""
        for node in lab.nodes("rg1"):
            with open(os.path.join(lab.dir, "logs", node + ".log"), errors="replace") as file:
                text += file.read()
        return "no space left" in text or "out of storage" in text.lower()
    wait("disk full: the servers say so", full, 30)
    lab.fault("disk", "ok", "rg1")
    lab.fault("kill", "rg1")
    lab.fault("start", "rg1")
    acked = lab.status()["workload"]["acked"]
    wait("acks again after disk ok and a restart",
         lambda: lab.status()["workload"]["acked"] > acked + 100, 60)


def test_down(lab):
    pids = lab.pids()
    done = lab.down()
    check("is down" in done.stdout, "down: %s" % done.stdout.strip())
    check(not any(alive(pid) for pid in pids), "down: %d processes are gone" % len(pids))
    check(os.listdir(lab.dir) == ["logs"], "only the logs stay: %s" % os.listdir(lab.dir))
    check("no lab runs" in lab.down().stdout, "down again is content")
    check(run("status", "--dir", lab.dir, code=1).returncode == 1, "status of no lab: exit 1")


def test_lost_supervisor():
    lab = Lab("--accounts", "3", "--topology", "3+3", rate=10, has_dns=True)
    try:
        check_accounts(lab, 3)
        pids = lab.pids()
        os.kill(lab.status()["supervisor_pid"], signal.SIGKILL)
        wait("kill -9 of the supervisor: all %d processes end" % len(pids),
             lambda: not any(alive(pid) for pid in pids), 3)
        check(lab.down().returncode == 0 and os.listdir(lab.dir) == ["logs"], "down cleans up after it")
        again = Lab("--topology", "3+3", directory=lab.dir, rate=0)
        check(again.config is not None, "and a new lab starts there")
        again.down()
    finally:
        finish(lab)


def test_killed_up():
    directory = tempfile.mkdtemp(prefix="farshore-lab-test-")
    words = PROGRAM + ["up", "--dir", directory, "--nats-server", server_path()]
    up = subprocess.Popen(words, stderr=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    for line in up.stderr:
        if "listen" in line:
            break
    with open(os.path.join(directory, "processes")) as file:
        pids = [int(line.split()[1]) for line in file]
    up.kill()
    up.wait()
    wait("lab up killed half way: all %d processes end" % len(pids),
         lambda: not any(alive(pid) for pid in pids), 5)
    wait("and nothing but logs stays", lambda: os.listdir(directory) == ["logs"], 3)
    shutil.rmtree(directory)


def test_racing_for_ports():
    """Labs that start at once choose the same block. The losers go on to the next, so none may end with an error."""
    errors = []
    for _ in range(4):
        with tempfile.TemporaryDirectory(prefix="farshore-lab-test-") as parent:
            folders = [os.path.join(parent, str(number)) for number in range(5)]
            ups = [subprocess.Popen([*PROGRAM, "up", "--dir", folder, "--no-dns", "--nats-server", server_path()],
                                    stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) for folder in folders]
            time.sleep(0.6)
            for up in ups:
                up.kill()
                errors += [line for line in up.communicate()[1].splitlines() if line.startswith("farshore lab:")]
            for folder in folders:
                run("down", "--dir", folder, code=None)
    check(not errors, f"20 racing starts had no error: {errors[:3]}")


def test_side_by_side():
    first, second = Lab("--auth", "operator", "--topology", "3+3", rate=10), Lab("--tls", "--topology", "3+3", rate=10)
    try:
        a, b = first.status(), second.status()
        check(a["base_port"] != b["base_port"], "two labs, two blocks of ports")
        check(len(b["nodes"]) == 6 and second.meta().get("cluster_size") == 6, "3+3: six peers")
        done = run("up", "--dir", first.dir, code=1)
        check("already runs in" in done.stderr, "a second lab in the same directory is refused")
        other = tempfile.mkdtemp(prefix="farshore-lab-test-")
        done = run("up", "--dir", other, "--base-port", str(a["base_port"]), code=1)
        check("nearest free block" in done.stderr, "taken ports: %s" % done.stderr.strip())
        shutil.rmtree(other)
        check_accounts(first, 1)
        test_down(first)
        check(all(n["state"] == "running" for n in second.status()["nodes"]), "the other one lives on")
        check_accounts(second, 1)
        test_down(second)
    finally:
        finish(first)
        finish(second)


def count_files(folder):
    return len(os.listdir(folder)) if os.path.isdir(folder) else 0


def saved_configs(lab, key, member):
    """The streams or consumers whose configs are under this key of the observer's bucket."""
    reply = client_of(lab, "app-rg2").request("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE." + key})
    records = map(json.loads, base64.b64decode(reply.get("message", {}).get("data", "")).splitlines())
    return {record[member] for record in records if record.get("raw")}


def test_observer():
    lab = Lab("--topology", "3+3", rate=0, has_observer=True)
    try:
        streams, consumers = saved_configs(lab, "streams", "stream"), saved_configs(lab, "consumers", "consumer")
        check(set(MIRRORS) <= streams and "agents" in consumers, f"lab up returns once the observer has saved: {streams}, {consumers}")
        first = lab.status()["observer"]
        check(first["state"] == "running" and alive(first["pid"]), "an observer runs as part of the lab")
        wait("it records", lambda: count_files(first["recordings"]) == 1, 10)
        os.kill(first["pid"], signal.SIGKILL)
        wait("killed, it is started again",
             lambda: lab.status()["observer"]["pid"] not in (0, first["pid"]), 5)
        wait("and records anew", lambda: count_files(first["recordings"]) == 2, 10)
        pids = lab.pids()
        lab.down()
        check(not any(alive(pid) for pid in pids), "it ends with the lab")
        check(count_files(first["recordings"]) == 2, "and its recordings are kept with the logs")
    finally:
        finish(lab)


def client_of(lab, context):
    """A client that knows nothing but one of the lab's nats CLI contexts."""
    with open(os.path.join(lab.dir, "nats", "context", context + ".json"), encoding="utf-8") as file:
        fields = json.load(file)
    return Client(int(fields["url"].split(",")[0].rsplit(":", 1)[1]), fields.get("user"), fields.get("password"),
                  creds=fields.get("creds"), ca=fields.get("ca"))


def check_accounts(lab, count):
    """Each account has its own EVENTS, a workload, and a clean audit."""
    accounts = lab.status()["accounts"]
    check([row["account"] for row in accounts] == ["APP", "APP2", "APP3"][:count], "status lists %d accounts" % count)
    for row, subject in zip(accounts, ("events.>", "app2.>", "app3.>"), strict=False):
        client = client_of(lab, row["user"] + "-rg2")
        wait("%s has its own EVENTS" % row["account"], lambda of=client, own=subject: (
            of.request("$JS.API.STREAM.INFO.EVENTS", {}) or {})["config"]["subjects"] == [own], 10)
        client.close()
    wait("every account's messages are consumed", lambda: all(row["workload"]["consumed"] for row in lab.status()["accounts"]), 10)
    audit = json.loads(run("audit", "--dir", lab.dir, "--json").stdout)
    check(all(row["acked"] > 0 for row in audit["accounts"]) and audit["acked"] == sum(row["acked"] for row in audit["accounts"]),
          "the audit counts every account: %s" % audit["accounts"])


def check_restricted_users(lab):
    port = lab.ports()["rg1-n1"]["wan_client_port"]
    for user, allowed, denied in (("view", "farshore.told.lock", "$SYS.SERVER.NONE.SHUTDOWN"),
                                  ("observe2", "$SYS.REQ.USER.INFO", "app2.other")):
        client = Client(port, creds=os.path.join(lab.dir, "creds", user + ".creds"), ca=os.path.join(lab.dir, "tls", "ca.pem"))
        client.send("PUB %s 0\r\n\r\nPUB %s 0\r\n\r\n" % (allowed, denied))
        error = next(line for line in client.file if line.startswith(b"-ERR"))
        check(denied.encode() in error, "%s may publish to %s, and not to %s" % (user, allowed, denied))
        client.close()
    try:
        Client(port, "app", ca=os.path.join(lab.dir, "tls", "ca.pem")).close()
        check(False, "a password is refused")
    except ConnectionError as error:
        check("Authorization" in str(error), "a password is refused: %s" % error)


def test_production():
    lab = Lab(*PRODUCTION, "--topology", "3+3", rate=10)
    try:
        status = lab.status()
        check((status["auth"], status["tls"]) == ("operator", True), "status names the mode")
        check(all(re.fullmatch("A[A-Z2-7]{55}", row["account_key"]) for row in status["accounts"]), "accounts have keys")
        check(lab.get("rg1-n1", "/varz").get("tls_required"), "the servers require TLS")
        check("XDG_CONFIG_HOME=%s nats --context" % lab.dir in lab.log, "lab up says how to use the contexts")
        check_accounts(lab, 2)
        check_restricted_users(lab)
        client = client_of(lab, "app2-rg1")
        wait("a message of APP2 is deleted", lambda: (client.request("$JS.API.STREAM.MSG.DELETE.EVENTS", {"seq": 1}) or {})["success"], 10)
        audit = json.loads(run("audit", "--dir", lab.dir, "--json", code=1).stdout)
        check([row["missing"] for row in audit["accounts"]] == [0, 1], "the audit misses it in that account")
        with open(os.path.join(lab.dir, "processes"), encoding="ascii") as file:
            pid = next(int(line.split()[1]) for line in file if line.startswith("worker-APP2 "))
        os.kill(pid, signal.SIGKILL)
        wait("the worker of APP2 is started again", lambda: lab.status()["accounts"][1]["workload"]["pid"] not in (0, pid), 5)
        test_down(lab)
    finally:
        finish(lab)


def finish(lab):
    evidence.keep(lab.dir)  # `lab down` leaves only the logs
    run("down", "--dir", lab.dir, code=None)
    evidence.remove_folder(lab.dir)


def run_on(lab, *tests):
    try:
        print(lab.log, end="")
        for test in (*tests, test_down):
            print("--- %s" % test.__name__, flush=True)
            test(lab)
    finally:
        finish(lab)


def run_each(*tests):
    """Tests that start their own labs."""
    for test in tests:
        print("--- %s" % test.__name__, flush=True)
        test()


PARTS = {
    "basics": lambda: run_on(Lab(), test_up_and_status, test_users, test_names, test_crash),
    "faults": lambda: run_on(Lab(has_dns=True), test_dns, test_app_and_control, test_here, test_cut, test_stall, test_delay, test_bandwidth,
                             test_kill_and_start, test_term_stop_cont, test_rate, test_disk),
    "lifecycle": lambda: run_each(test_lost_supervisor, test_killed_up, test_racing_for_ports, test_observer),
    "options": lambda: run_each(test_side_by_side, test_production),
}


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for part in parts.select(list(PARTS)):
        server_path()  # without one, the test ends as skipped
        PARTS[part]()
    print("%d failed" % len(failures), *failures, sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
