"""Two regions of three servers on a link with a limited bandwidth, and clients in both that record how long they wait.

    with NarrowSite(farshore, {"ORDERS": 0.1, "EVENTS": 50}, mbit=100) as site:     # megabytes, which are loaded before the link narrows
        mirrors = site.create_mirrors()
        switchover = site.run_plan("switchover")
        waits = site.take_waits()
        site.audit()

The operator and the observer are in west, so their connections to east share the link with the gateways. Each application connects to its
own region. The link loses no packets. Logins have passwords and there is no TLS, which leaves the CPU to the copies.
"""
import contextlib
import itertools
import json
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
from dataclasses import dataclass, field

import guards
from checks import ApiError, check, retry
from ledger import Roamer
from relay import Distant, Relay
from servers import die_with_parent, server_version
from testbed import Testbed
from writer import Writer

OTHER = {"east": "west", "west": "east"}
CATCHUP_MIB = 8  # the servers' max_outstanding_catchup
BURST_S = 0.02  # of unused bandwidth that the link makes up for, since threads wake up late
RECEIVE_BUFFER = 256 << 10  # small, so that a backlog waits in the server, where GATEWAYZ reports it
MESSAGE_BYTES, BATCH = 20_000, 200
TIMEOUT_S = 5  # the client libraries' default
PAUSE_S, RETRY_S = 0.5, 0.25  # of a client, after a success and after an error
POD_STREAM, BUCKET, QUEUE = "ORDERS", "KV_PREFS", "JOBS"
SPECIAL_CONFIGS = {
    BUCKET: {"max_msgs_per_subject": 5, "deny_delete": True, "allow_direct": True, "allow_rollup_hdrs": True, "discard": "new"},
    QUEUE: {"retention": "workqueue"},
}
CATCHING_UP = ("G26", "G27")  # for retry_on: a region or a mirror is behind for a moment after a copy


class Link:
    """All connections share each direction's bandwidth. Without mbit it has no limit. While it is cut, it drops all data."""

    def __init__(self):
        self.mbit, self.is_cut, self.lock = None, False, threading.Lock()
        self.sent = dict.fromkeys(OTHER, 0)  # bytes, by the region that sent them
        self.busy_until = dict.fromkeys(OTHER, 0.0)

    def seconds_for(self, size):
        return size * 8 / (self.mbit * 1e6) if self.mbit else 0

    def transmit(self, region, size):
        """Returns when so many bytes have left the region. Each connection waits with one read, so they take turns."""
        with self.lock:
            now = time.monotonic()
            end = self.busy_until[region] = max(self.busy_until[region], now - BURST_S) + self.seconds_for(size)
            self.sent[region] += size
        if end > now:
            time.sleep(end - now)


class ThrottledSocket:
    """The receiving side of a socket whose peer is in this region."""

    def __init__(self, source, link, region):
        self.source, self.link, self.region = source, link, region

    def recv(self, size):
        while (data := self.source.recv(size)) and self.link.is_cut:
            pass
        self.link.transmit(self.region, len(data))
        return data

    def close(self):
        self.source.close()


class NarrowRelay(Relay):
    """Connects the other region to a port in this one."""

    def __init__(self, target, region, link):
        self.region, self.link = region, link
        super().__init__(lambda: target)

    def forward(self, source, target):
        source.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER)
        is_inbound = source.getsockname()[1] == self.port
        super().forward(ThrottledSocket(source, self.link, OTHER[self.region] if is_inbound else self.region), target)


@dataclass
class Wait:
    """From the first attempt at a request to its success."""
    kind: str  # "publisher" or "pod"
    stream: str
    region: str
    began: float = field(default_factory=time.time)
    seconds: float = 0
    timeouts: int = 0
    error: str = ""  # of the last attempt that failed
    is_outage: bool = False

    def __str__(self):
        details = f", {self.timeouts} timed out" * bool(self.timeouts) + f", last error: {self.error}" * bool(self.error)
        began = time.strftime("%T", time.localtime(self.began))
        return f"{self.seconds:.1f} s ({self.stream}, from {self.region}, at {began}{details})"


class Application(Roamer):
    """Sends one request at a time, and repeats it until it succeeds."""

    kind = None

    def __init__(self, site, region, stream, number):
        ports = [site.ports[name]["client"] for name in site.regions[region]]
        super().__init__(ports[number % len(ports):] + ports[:number % len(ports)], "app")
        self.site, self.region, self.stream = site, region, stream
        self.waits, self.wait, self.attempts = [], None, itertools.count()
        self.succeeded, self.is_in_outage = 0, False
        self.start()

    def begin(self):
        """Prepares the next request."""

    def send(self, wire, reply):
        raise NotImplementedError

    def record_success(self):
        pass

    def attempt(self, wire):
        """Returns the error, or None."""
        reply, until = f"{wire.inbox}.{next(self.attempts)}", time.monotonic() + TIMEOUT_S
        self.send(wire, reply)
        while (left := until - time.monotonic()) > 0 and not self.is_over.is_set():
            for subject, _, _, body in wire.messages(min(left, PAUSE_S)):
                if subject == reply:
                    return json.loads(body).get("error", {}).get("description") if body else "no responders"
        self.wait.timeouts += left <= 0
        return "timeout"

    def serve(self, wire):
        while not self.is_over.is_set():
            if not self.wait:
                self.wait = Wait(self.kind, self.stream, self.region)
                self.begin()
            wait = self.wait
            if error := self.attempt(wire):
                wait.error = error
            else:
                self.record_success()
                wait.seconds, wait.is_outage = time.time() - wait.began, self.is_in_outage
                self.waits.append(wait)
                self.wait, self.succeeded, self.is_in_outage = None, time.time(), False
            self.is_over.wait(RETRY_S if error else PAUSE_S)

    def take_waits(self):
        """Those since the last call, including a request that has already failed and is still being repeated."""
        taken = [self.waits.pop(0) for _ in range(len(self.waits))]
        if (wait := self.wait) and wait.error and self.is_alive():
            wait.seconds, wait.is_outage = time.time() - wait.began, self.is_in_outage
            taken.append(wait)
        return taken


class Publisher(Application):
    kind = "publisher"

    def begin(self):
        self.subject = self.site.new_subject(self.stream)

    def send(self, wire, reply):
        wire.publish(self.subject, reply, "{}", "Nats-Msg-Id: " + self.subject)

    def record_success(self):
        self.site.acknowledged[self.stream].add(self.subject)


class Pod(Application):
    """Declares its durable consumer, as an application does at each start."""

    kind = "pod"

    def send(self, wire, reply):
        config = {"durable_name": "pod-" + self.region, "ack_policy": "explicit"}
        wire.publish(f"$JS.API.CONSUMER.CREATE.{self.stream}.pod-{self.region}", reply,
                     json.dumps({"stream_name": self.stream, "config": config}))


@dataclass
class Outcome:
    result: str  # DONE, or what happened instead
    text: str
    seconds: float
    sent: dict  # bytes, by the region that sent them
    estimate: dict | None = None  # the plan's


def prefix_of(stream):
    return "$KV.PREFS" if stream == BUCKET else stream.lower()


def copied_up_to(replica):
    """The origin's sequence that a copy has reached. A tail mirror sources its origin, and numbers the messages from 1."""
    sources = replica["config"].get("sources") or [{}]
    return replica["state"]["last_seq"] + sources[0].get("opt_start_seq", 1) - 1


def longest(waits, kind):
    return max((wait for wait in waits if wait.kind == kind), key=lambda wait: wait.seconds, default=None)


class NarrowSite(Distant, Testbed):
    """The constructor returns with origins in east, no mirrors, an observer, working clients and a narrow link.

    megabytes    maps each stream to its size. POD_STREAM must be among them; BUCKET and QUEUE get their special configs.
    has_setting  gives the servers a max_outstanding_catchup, and states that in farshore's configuration.
    keep         is a folder for each command's output and plan, and at the end for the logs and farshore's state.
    limit_s      is the time after which a command is killed.

    Each message has its own subject, so a stream's list of subjects shows which messages it has.
    """

    store_limit = "100GB"

    def __init__(self, farshore, megabytes, mbit, rtt=0.07, has_setting=True, keep=None, limit_s=300):
        if server_version() < (2, 15):
            print("two regions of three servers need nats-server 2.15: skipped")
            sys.exit(77)
        self.link, self.keep, self.limit_s, self.clients = Link(), keep, limit_s, []
        self.acknowledged, self.numbers = {name: set() for name in megabytes}, itertools.count()
        super().__init__(dict.fromkeys(OTHER, 3), accounts=None, has_tls=False, farshore=farshore,
                         jetstream=f"max_outstanding_catchup: {CATCHUP_MIB}MB" if has_setting else "")
        self.configure(failover={"keep_names": True}, **({"link": {"max_outstanding_catchup": f"{CATCHUP_MIB}MiB"}} if has_setting else {}))
        for name, size in megabytes.items():
            self.add_stream("app", "east", name, subjects=[prefix_of(name) + ".>"], **SPECIAL_CONFIGS.get(name, {}))
            if name == QUEUE:  # without a consumer, its mirror would take the jobs
                self.api("app", "east", f"CONSUMER.CREATE.{name}.runner",
                         {"stream_name": name, "config": {"durable_name": "runner", "ack_policy": "explicit"}})
            self.load(name, size)
        self.set_up()
        self.link.mbit = mbit
        self.set_distance(rtt, rtt)
        self.spawn("observe", log="observer.log")
        for region in OTHER:
            self.start_clients(region)
        self.take_waits()

    def end(self):
        self.stop_clients(*OTHER)
        if self.keep and os.path.exists(self.root):
            for name in os.listdir(self.root):
                if name.endswith(".log"):
                    shutil.copy(os.path.join(self.root, name), self.keep)
            with contextlib.suppress(shutil.Error):  # the observer still replaces files
                shutil.copytree(self.env["XDG_STATE_HOME"], os.path.join(self.keep, "state"), dirs_exist_ok=True)
        super().end()

    # ---- the link ----

    def relay_url(self, relays, url):
        address, _, port = url.rpartition(":")
        if port not in relays:
            (region,) = (region for region, names in self.regions.items() for name in names if int(port) in self.ports[name].values())
            relays[port] = NarrowRelay(int(port), region, self.link)
        return f"{address}:{relays[port].port}"

    def default_settings(self, roles=None, nats=None):
        settings = super().default_settings(roles, nats)
        east = settings["regions"][0]["nats"]
        east["urls"] = [self.relay_url(self.operator_relays, url) for url in east["urls"]]
        return settings

    # ---- messages and clients ----

    def new_subject(self, stream):
        return f"{prefix_of(stream)}.{next(self.numbers)}"

    def load(self, stream, megabytes):
        """Publishes random bytes in east."""
        def put(rows):
            writer = Writer(self.ports["east-n1"]["client"])
            with contextlib.closing(writer.wire):
                return writer.put(rows)

        count = round(megabytes * 1e6 / MESSAGE_BYTES)
        for first in range(0, count, BATCH):
            subjects = [self.new_subject(stream) for _ in range(min(BATCH, count - first))]
            rows = [(subject, f"Nats-Msg-Id: {subject}\r\n".encode(), os.urandom(MESSAGE_BYTES)) for subject in subjects]
            retry(f"the acks of {stream}", lambda rows=rows: put(rows))
            self.acknowledged[stream].update(subjects)

    def start_clients(self, region):
        self.clients += [Publisher(self, region, stream, number) for number, stream in enumerate(self.acknowledged)]
        self.clients.append(Pod(self, region, POD_STREAM, 0))

    def stop_clients(self, *regions):
        clients = [client for client in self.clients if client.region in regions]
        for client in clients:
            client.is_over.set()
        for client in clients:
            client.end()

    def take_waits(self):
        """Lets each client succeed once more, for up to a minute. Returns the waits since the last call."""
        since = time.time()
        while time.time() < since + 60 and any(client.is_alive() and client.succeeded < since for client in self.clients):
            time.sleep(0.1)
        return [wait for client in self.clients for wait in client.take_waits()]

    def read_replicas(self, region):
        """Maps each stream in the region to its replicas' details. The monitoring ports need neither the link nor a meta leader."""
        replicas = {}
        for name in self.regions[region]:
            for account in self.monitor(name, "jsz?accounts=true&streams=true&config=true").get("account_details") or ():
                for row in account.get("stream_detail") or ():
                    replicas.setdefault(row["name"], []).append(row)
        return replicas

    def read_origins(self, region, key):
        """Maps each origin in the region to a figure of its state, such as "bytes"."""
        replicas = self.read_replicas(region)
        return {name: max(row["state"][key] for row in replicas[name]) for name in self.acknowledged}

    def wait_for_copies(self, region, pattern, count, seconds=60):
        """Until so many replicas of each copy in the region have all that east's origins have now. {} in the pattern is the origin."""
        def have_caught_up():
            replicas = self.read_replicas(region)
            if behind := [name for name, end in ends.items()
                          if sum(copied_up_to(row) >= end for row in replicas.get(pattern.format(name), ())) < count]:
                raise ApiError(f"the copies of {behind} are behind")
            return True

        ends = {name: end for name, end in self.read_origins("east", "last_seq").items() if name != QUEUE}  # the observer copies that
        retry(f"the copies {pattern.format('*')}", have_caught_up, seconds)

    def audit(self):
        """Stops the clients, and checks that each origin has every acknowledged message."""
        self.stop_clients(*OTHER)
        self.link.mbit = None
        missing = {}
        for name, acknowledged in self.acknowledged.items():
            stored = set()
            while page := self.api("app", "west", "STREAM.INFO." + name,
                                   {"subjects_filter": ">", "offset": len(stored)})["state"].get("subjects", {}).keys() - stored:
                stored |= page
            if lost := acknowledged - stored:
                missing[name] = f"{len(lost)}, such as {min(lost)}"
        check(f"the streams have all {sum(map(len, self.acknowledged.values()))} acknowledged messages", not missing, missing)

    # ---- farshore ----

    def set_up(self, *options):
        done = self.farshore("setup", "--yes", *options)
        check(f"{' '.join(('setup', *options))} succeeds", done.returncode == 0, f"{done.stdout}{done.stderr}")

    def open_output(self, name):
        return open(os.path.join(self.keep or self.dir, name), "w", encoding="utf-8", buffering=1)

    def record(self, title, *words):
        """Runs farshore, and writes its output with timestamps to TITLE.txt. Returns the exit code and the lines."""
        lines, began = [], time.monotonic()
        with self.open_output(title + ".txt") as file:
            child = subprocess.Popen([self.program, "--config", self.config, *words], env=self.env, text=True, stdin=subprocess.DEVNULL,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_parent)
            self.children.append(child)
            limit = threading.Timer(self.limit_s, child.kill)
            limit.daemon = True
            limit.start()
            for line in child.stdout:
                lines.append(line)
                file.write(f"{time.strftime('%T')} {time.monotonic() - began:7.1f} {line}")
            limit.cancel()
        return child.wait(), lines

    def start_measuring(self):
        """Returns a function that gives the seconds and the bytes sent since this call."""
        began, before = time.monotonic(), dict(self.link.sent)
        return lambda: (time.monotonic() - began, {region: self.link.sent[region] - before[region] for region in before})

    def create_mirrors(self):
        """Runs `setup --mirrors`, and waits until every replica of every mirror has caught up."""
        measure = self.start_measuring()
        code, lines = self.record("mirrors", "setup", "--mirrors", "--yes")
        if code != 0:
            return Outcome(f"exit code {code}", "".join(lines[-20:]), *measure())
        self.wait_for_copies("west", "{}_MIRROR", 3, self.limit_s)
        return Outcome("DONE", "", *measure())

    def run_plan(self, verb, waive=(), retry_on=()):
        """Plans and runs. The outcome's time and bytes are those of the run alone."""
        def run(plan, _waivers):
            nonlocal outcome
            with self.open_output(verb + "-plan.json") as file:
                json.dump(plan, file, indent=1)
            measure = self.start_measuring()
            code, lines = self.record(verb, *self.run_words(verb, plan, waive=waive), "--json")
            last = next((json.loads(line) for line in reversed(lines) if line.startswith("{") and line.endswith("\n")), {})
            outcome = Outcome(last.get("result", f"exit code {code}"), last.get("text", ""), *measure(), plan.get("estimate"))
            return last

        outcome = None
        retries = guards.Retries(f"the {verb}", (*retry_on, *CATCHING_UP), self.limit_s)
        retries.run(lambda: self.plan_now(verb), run, waive)
        return outcome
