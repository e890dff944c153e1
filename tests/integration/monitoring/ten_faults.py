"""Ten ordinary faults on two regions of three: the main screen names each cause, the wallboard agrees, the chat stays short,
and the post-mortem has the true start.

Usage: ten_faults.py FARSHORE [FAULT...] [--minutes N] [--screens]

A relay loses no packets, so the lossy gateway is a narrow one. The slow disk is a server that is stopped for most of each three seconds.
The part `ordinary` has a rolling restart, a release and a switchover, which must turn nothing red and page nobody. Quiet times between
them stretch it to --minutes. --screens also prints the screens of faults that pass.
"""
import argparse
import contextlib
import datetime
import http.server
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time

import parts
from bandwidth import CATCHING_UP, Link, NarrowSite
from checks import check, expect, finish, retry
from ledger import Consumer, Publisher
from relay import Distant
from servers import connect, free_ports, server_version
from testbed import ACCOUNTS, HTTP, Testbed

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Receiver

PARSER = argparse.ArgumentParser()
PARSER.add_argument("farshore", type=os.path.abspath)
PARSER.add_argument("faults", nargs="*")
PARSER.add_argument("--minutes", type=float, default=0)
PARSER.add_argument("--screens", action="store_true")
OPTIONS = PARSER.parse_args()
FARSHORE = OPTIONS.farshore
RED = "38;5;203m"  # sev.crit of the default theme
NAMED_S, MESSAGES_MOST = 30, 4
APART_S = 20  # trouble within 30 s of a recovery joins its incident, and verdict.clear covers 15 s of these
START_ERROR_S = 7  # consumers and links are sampled every 5 s
STREAMS = {"ORDERS": {}, "STATEMENTS": {}, "CLICKS": {"max_msgs": 300},
           "EMAILS": {"retention": "workqueue", "max_msgs": 500, "discard": "new"}}
CONSUMERS = {"ORDERS": "shipper", "EMAILS": "mailer"}
# As `farshore setup logins` prints them, so that the wallboard reads the observer's state and the runs.
MAPPINGS = {"farshore.told.run": "$JS.API.DIRECT.GET.KV_FARSHORE_STATE.$KV.FARSHORE_STATE.run",
            "farshore.told.lock": "$JS.API.DIRECT.GET.KV_FARSHORE_LOCK.$KV.FARSHORE_LOCK.lock",
            "farshore.told.state.*": "$JS.API.DIRECT.GET.KV_FARSHORE_STATE.$KV.FARSHORE_STATE.{{wildcard(1)}}"}
LIMITED = (ACCOUNTS.replace("SYS {", 'SYS {imports: [{service: {account: APP, subject: "farshore.told.>"}}], ')
           .replace("APP {jetstream: enabled", 'APP {jetstream: {max_file: 600MB}, exports: [{service: "farshore.told.>"}], '
                    f"mappings: {json.dumps(MAPPINGS)}"))


class Health(http.server.BaseHTTPRequestHandler):
    """The primary's API."""

    status = 200

    def do_GET(self):
        self.send_response(Health.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Screen:
    """One of farshore's screens in tmux."""

    def __init__(self, site, name, *words):
        self.tmux = ["tmux", "-S", f"{site.dir}/{name}.tmux", "-f", "/dev/null"]
        subprocess.run([*self.tmux, "new-session", "-d", "-x", "120", "-y", "36", "env", "TERM=xterm-256color", FARSHORE, "--config",
                        site.config, *words], env={**site.env, "LANG": "C.UTF-8"}, check=True)

    def ask(self, *words):
        return subprocess.run([*self.tmux, *words], capture_output=True, text=True, check=False).stdout

    def text(self):
        return self.ask("capture-pane", "-p")

    def red_lines(self):
        """With 0 for each number, so that a line repeats."""
        lines = [re.sub(r"\x1b\[[\d;]*m", "", line) for line in self.ask("capture-pane", "-p", "-e").splitlines() if RED in line]
        return {re.sub(r"\b\d+", "0", " ".join(line.split())) for line in lines}

    def has(self, patterns):
        text = " ".join(self.text().split())
        return all(re.search(pattern, text) for pattern in patterns)


class Site(Distant, Testbed):
    """Mirrored streams in an account with a limit, two applications, an observer with a chat, a console and a wallboard."""

    relay_url = NarrowSite.relay_url

    def __init__(self, receiver):
        self.link, self.receiver, self.screens, self.clients = Link(), receiver, [], []
        self.api_server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Health)
        threading.Thread(target=self.api_server.serve_forever, daemon=True).start()
        super().__init__({}, accounts=None, has_tls=False, farshore=FARSHORE)
        self.env.update(no_proxy="127.0.0.1")
        self.super_cluster({"east": 3, "west": 3}, accounts=LIMITED)
        self.move_meta_leader("west")
        self.set_up()
        self.clients += [Publisher(self.all_ports(), "orders", 5), Publisher(self.all_ports(), "emails", 5)]
        self.workers = {stream: self.start_worker(stream) for stream in CONSUMERS}
        self.listener = f"127.0.0.1:{free_ports(1)[0]}"
        self.spawn("observe", "--listen", self.listener, log="observer.log")
        self.observers_server = retry("the observer's connection", self.find_monitored_server)
        self.screens = self.console, self.wall = Screen(self, "console"), Screen(self, "wall", "wall")
        self.wait_until_saved()
        self.wait_until_calm("at first")

    def set_up(self):
        regions = self.default_settings()["regions"]
        regions[0]["probes"] = [{"name": "api", "url": f"http://127.0.0.1:{self.api_server.server_port}/"}]
        hooks = [{"name": "chat", "type": "slack", "url": f"{self.receiver.url}/slack/all"},
                 {"name": "bus", "type": "json", "url": f"{self.receiver.url}/json/all"}]
        self.configure(regions=regions, verdict={"hold": "60s", "clear": "15s"}, notifications={"webhooks": hooks},
                       failover={"keep_names": True, "accept_two_regions": "there is no third site"})
        for name, config in STREAMS.items():
            self.add_stream("app", "east", name, subjects=[name.lower() + ".>"], **config)
        for stream, name in CONSUMERS.items():
            self.add_consumer(stream, name)
        retry("the mirrors", lambda: self.farshore("setup", "--yes", "--mirrors").returncode == 0)

    def end(self):
        for client in self.clients:
            client.end()
        for screen in self.screens:
            screen.ask("kill-server")
        self.clients, self.screens = [], []
        super().end()

    def all_ports(self):
        return [ports["client"] for ports in self.ports.values()]

    def add_consumer(self, stream, name):
        config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 5_000_000_000}
        self.api("app", "east", f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})

    def start_worker(self, stream):
        self.clients.append(Consumer(self.all_ports(), stream.lower() + ".1", CONSUMERS[stream]))
        return self.clients[-1]

    def restart(self, name):
        self.launch(name)
        self.wait_until_listening(name)
        retry(f"a healthy {name}", lambda: self.monitor(name, "healthz")["status"] == "ok")

    def find_monitored_server(self):
        """The server of east through which farshore polls that region."""
        return next((name for name in self.regions["east"] for client in self.monitor(name, "connz?acc=SYS")["connections"]
                     if client.get("name") == "farshore view"), None)

    def gateway_pending(self, name):
        return self.monitor(name, "gatewayz")["outbound_gateways"]["west"]["connection"]["pending_bytes"]

    def critical_problems(self):
        with HTTP.open(f"http://{self.listener}/metrics", timeout=5) as reply:
            return re.findall(r'(?im)^farshore_problem\{.*severity="crit.*', reply.read().decode())

    def pages(self):
        return [body["summary"] for body in self.receiver.accepted("/json") if body["severity"] == "critical"]

    def open_incidents(self):
        last = {body["dedup_key"]: body for body in self.receiver.accepted("/json") if body["event"] not in ("check", "run")}
        return [body["summary"] for body in last.values() if not body["resolved"] and body["severity"] != "info"]

    def is_calm(self):
        """The chat gets a region's recovery later than a JSON webhook does."""
        chat = "\n".join(body["text"] for body in self.receiver.accepted("/slack"))
        verdicts = dict(re.findall(r"Region (\S+) \S+ is (\w+)", chat))
        return not self.open_incidents() and set(verdicts.values()) <= {"OK"} and self.console.has(["both regions are OK"])

    def incident_start(self, during):
        """According to the post-mortem of the incident that went on at this time."""
        moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(during))
        export = self.farshore("export", "--incident", moment, "--format", "json")
        if export.returncode != 0:
            return 0
        start = json.loads(export.stdout)["incidents"][0]["times"]["fault"]["at"]
        return datetime.datetime.fromisoformat(start).timestamp()

    def wait_until_calm(self, when):
        try:
            retry(when, self.is_calm)
        except SystemExit:
            expect(f"the deployment is calm {when}", False, self.open_incidents(), "\n" + self.console.text())


@contextlib.contextmanager
def repeating(action, pause_s):
    """Calls action() on a thread until the block ends."""
    def repeat():
        while not is_over.wait(pause_s):
            with contextlib.suppress(OSError):
                action()

    is_over, thread = threading.Event(), threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def flooding(client, subject, count, size):
    """Ten times a second."""
    return repeating(lambda: client.send("PONG\r\n" + f"PUB {subject} {size}\r\n{'x' * size}\r\n" * count), 0.1)


# Each fault yields, once it hurts, what the console must show and what the wallboard must. Then it is repaired.

def dead_workers(site):
    site.workers["EMAILS"].end()
    with site.client("app", "east") as app:
        check("the queue refuses a job", any("maximum messages" in str(app.request("emails.a", "x")) for _ in range(1000)))
    yield ["EMAILS is full", "mailer has no worker", "Writes are refused"], ["only partly served", "EMAILS is full"]
    site.workers["EMAILS"] = site.start_worker("EMAILS")


def full_account(site):
    def is_refused(subject, size):
        return "resource limits" in str(app.request(subject, "x" * size))

    with site.client("app", "east") as app:
        for subject, size in (("statements.a", 900_000), ("statements.a", 20_000), ("orders.a", 200)):
            check(f"the account refuses {size} bytes", any(is_refused(subject, size) for _ in range(1000)))
    yield ["account APP is full", "in STATEMENTS", "refuses? writes", "will not help"], ["are not served", "APP is full"]
    for stream in ("STATEMENTS", "STATEMENTS_MIRROR"):
        site.api("app", "east", "STREAM.PURGE." + stream)


def wrong_password(site):
    with repeating(lambda: connect(site.all_ports()[0], "app", "outdated", name="checkout"), 0.5):
        yield ["login of client checkout is refused", "cannot connect"], ["checkout"]


def slow_subscriber(site):
    with site.client("app", "east", name="ticker") as ticker, site.client("app", "east") as app:
        ticker.send("SUB prices 2\r\n")
        with flooding(app, "prices", 1, 500_000):
            retry("a disconnect", lambda: any(site.monitor(name, "varz")["slow_consumers"] for name in site.regions["east"]))
            yield ["client ticker was disconnected as a slow consumer", "misses messages"], ["ticker"]


def flood(site):
    site.add_consumer("CLICKS", "warehouse")
    with site.client("app", "east") as app, flooding(app, "clicks.a", 20, 10):
        yield ["CLICKS discards messages before consumer warehouse", "has missed about"], ["warehouse"]
    site.api("app", "east", "CONSUMER.DELETE.CLICKS.warehouse")


def api_down(_site):
    Health.status = 503
    yield ["the endpoint of east fails", "probe api: 503", "not served"], ["not served: the probe api fails in east"]
    Health.status = 200


def slow_server(site):
    def stall():
        site.running[name].send_signal(signal.SIGSTOP)
        time.sleep(2.7)
        site.running[name].send_signal(signal.SIGCONT)

    name = site.observers_server  # the hardest to name, because it also delays the replies of the others
    with repeating(stall, 0.3):
        yield [f"server {name} is slow", "slow writes|replicas lag"], [f"{name} is slow"]


def narrow_gateway(site):
    with site.client("app", "west") as reader, site.client("app", "east") as app:
        reader.send("SUB backups 2\r\n")
        site.link.mbit = 4
        with repeating(lambda: reader.socket.recv(1 << 22), 0.02), flooding(app, "backups", 1, 200_000):
            retry("a backlog of 5 s", lambda: max(map(site.gateway_pending, site.regions["east"])) > 5 * site.link.mbit * 1e6 / 8)
            yield ["link east -> west is CONGESTED", "Requests across the link time out"], ["CONGESTED"]
        site.link.mbit = None


def frozen_server(site):
    site.running["east-n3"].send_signal(signal.SIGSTOP)
    yield ["east is DEGRADED", "east-n3 not responding"], ["east is DEGRADED"]
    site.running["east-n3"].send_signal(signal.SIGCONT)


def two_dead_servers(site):
    for name in ("east-n2", "east-n3"):
        site.stop(name)
    yield ["4 streams in east have no leader", "accept no writes", "1/3 servers"], ["are not served", "have no leader"]
    for name in ("east-n2", "east-n3"):
        site.launch(name)


FAULTS = (dead_workers, full_account, wrong_password, slow_subscriber, flood, api_down, slow_server, narrow_gateway, frozen_server,
          two_dead_servers)
REFUSING_WRITES = (dead_workers, full_account, two_dead_servers)
OF_ONE_APPLICATION = (wrong_password, slow_subscriber, flood)


def play(site, fault):
    name, chat_before, pages_before = fault.__name__, len(site.receiver.accepted("/slack")), len(site.pages())
    with contextlib.contextmanager(fault)(site) as (on_console, on_wall):
        began, began_at = time.monotonic(), time.time()
        for what, screen, patterns in (("the main screen", site.console, on_console), ("the wallboard", site.wall, on_wall)):
            while not (is_named := screen.has(patterns)) and time.monotonic() < began + NAMED_S:
                time.sleep(0.5)
            expect(f"{name}: {what} names it after {time.monotonic() - began:.0f} s", is_named, patterns)
            if not is_named or OPTIONS.screens:
                print(screen.text(), flush=True)
        time.sleep(max(0, began + NAMED_S - time.monotonic()))  # so long the fault may flood the chat
        if fault in REFUSING_WRITES:
            expect(f"{name}: both screens are red", site.console.red_lines() and site.wall.red_lines())
            expect(f"{name}: the metrics have a critical problem", site.critical_problems())
            expect(f"{name}: the pager is called", site.pages()[pages_before:])
    site.wait_until_calm("after " + name)
    calm = time.monotonic()
    chat = [body["text"] for body in site.receiver.accepted("/slack")[chat_before:]]
    expect(f"{name}: the chat has {len(chat)} messages", len(chat) <= MESSAGES_MOST)
    print(*chat, sep="\n", flush=True)
    error_s = site.incident_start(began_at + NAMED_S - START_ERROR_S) - began_at
    expect(f"{name}: the post-mortem starts at {error_s:+.0f} s", abs(error_s) <= START_ERROR_S)
    if fault in OF_ONE_APPLICATION:
        expect(f"{name}: nothing was paged", not site.pages()[pages_before:], *site.pages()[pages_before:])
    time.sleep(max(0, calm + APART_S - time.monotonic()))


def faults(site):
    for fault in FAULTS:
        if not OPTIONS.faults or fault.__name__ in OPTIONS.faults:
            play(site, fault)


def rolling_restart(site):
    for name in (*site.regions["west"], *site.regions["east"]):
        site.stop(name, signal.SIGTERM)
        site.restart(name)


def release(site):
    for stream in CONSUMERS:
        site.workers[stream].end()
        time.sleep(5)  # the new pod starts
        site.workers[stream] = site.start_worker(stream)


def switchover(site):
    site.finish("switchover", retry_on=CATCHING_UP)


def ordinary(site):
    def note_red():
        red.update(site.critical_problems(), site.console.red_lines(), site.wall.red_lines())

    began, red, chores = time.monotonic(), set(), (rolling_restart, release, switchover)
    with repeating(note_red, 0.5):
        for count, chore in enumerate(chores, 1):
            chore(site)
            site.wait_until_calm("after " + chore.__name__)
            time.sleep(max(0, began + OPTIONS.minutes * 60 * count / len(chores) - time.monotonic()))
            expect(f"{chore.__name__}: nothing was red", not red, *(f"\n{line}" for line in sorted(red)))
            if red:
                print(pathlib.Path(site.dir, "observer.log").read_text(), flush=True)
            red.clear()
    expect("nothing was paged", not site.pages(), *site.pages())
    print(*(body["text"] for body in site.receiver.accepted("/slack")), sep="\n", flush=True)


def main():
    selected = parts.select((faults, ordinary))
    if server_version() < (2, 15):
        print("two regions of three servers need nats-server 2.15: skipped")
        sys.exit(77)
    for part in selected:
        with Receiver() as receiver, Site(receiver) as site:
            part(site)
    finish()


main()
