"""A lab, what `farshore status --watch --json` says of it, and what its servers say themselves.

The product is read by its JSON lines alone; the truth comes from the servers' monitor ports (/jsz,
/gatewayz), past the proxy and past farshore, so that neither can excuse the other. Every wait is for a
condition with a deadline, and every lab checks at its end that none of its processes lives on.
"""
import datetime
import json
import os
import signal
import subprocess
import sys
import threading
import time

import evidence
from checks import pause, retry
from servers import free_blocks
from testbed import Testbed

SLOWER = int(os.environ.get("FARSHORE_TEST_SLOWER", "1"))  # 3 under a sanitizer
INTERVAL_S = 1.0
ORIGINS = {"AGENTESE_MIRROR": "AGENTESE", "EVENTS_MIRROR": "EVENTS"}

PRODUCTION = ("--auth", "operator", "--tls", "--accounts", "2")  # options of a lab that is built as companies build theirs

KUBERNETES_OPTIONS = {"--kubernetes", "--velero", "--secrets", "--argocd"}  # such a lab takes two blocks


class Failure(Exception):
    """A check that failed, or a wait that ran out."""


def patience(limit_s):
    """How long to wait for what should come within a limit: generously, since no test asserts speed."""
    return max(60, 2 * limit_s * SLOWER)


def is_alive(pid):
    try:
        with open("/proc/%d/stat" % pid, encoding="ascii") as file:
            return file.read().rsplit(")", 1)[1].split()[0] not in "ZX"
    except OSError:
        return False


class Say:
    """Lines with the name of their group before them: groups run side by side."""

    def __init__(self, name):
        self.name = name

    def __call__(self, verdict, text):
        sys.stdout.write("%-5s %s: %s\n" % (verdict, self.name, text))
        sys.stdout.flush()

    def check(self, condition, text):
        self("ok" if condition else "FAIL", text)
        if not condition:
            raise Failure(text)

    def wait(self, what, condition, limit_s):
        """Ask until condition() is true; the seconds that it took."""
        start = time.monotonic()
        last = None
        while time.monotonic() - start < patience(limit_s):
            try:
                last = condition()
            except (OSError, KeyError, ValueError) as error:
                last = error
            if last and not isinstance(last, Exception):
                self("ok", "%s after %.2f s" % (what, time.monotonic() - start))
                return time.monotonic() - start
            pause(start)
        self("FAIL", "%s: not within %g s; last: %r" % (what, patience(limit_s), last))
        raise Failure(what)


def run_lab(farshore, folder, *words):
    """The output of a `farshore lab` command, which must succeed."""
    done = subprocess.run([farshore, "lab", *words, "--dir", folder], text=True, check=False, timeout=300, capture_output=True)
    if done.returncode != 0:
        raise Failure("lab %s: exit %d: %s" % (" ".join(words), done.returncode, done.stderr.strip()[-300:]))
    return done.stdout


labs_by_port = {}  # client ports of the labs that run


def login_at(port, user):
    """The arguments of servers.connect() for a user of the server on this port: a lab's, else one with passwords."""
    return labs_by_port[port].login(user) if port in labs_by_port else {"user": user}


def layout_options(options):
    """The options, and the layout that a test has unless it asks for another: an arbiter, which spares it the wait for a removed
    server, and applications that need no names, which run on every server."""
    has_names = {"--keep-names", "--no-keep-names", "--single-replica", "domains", "domains-reversed"} & set(options)
    return [*options, *([] if "--topology" in options else ["--topology", "3+3+1"]), *([] if has_names else ["--no-keep-names"])]


class Lab(Testbed):
    """A Testbed whose servers `farshore lab up` starts, and fault() stops. Leaving `with` checks that no process survives.

    It has an observer only on request, since that would tell a new process what the test wants it to find out. Without DNS, clients know
    every server."""

    def __init__(self, farshore, server, say, *options, base_port=None, has_observer=False, has_dns=False):
        super().__init__({}, accounts=None, has_tls=False, farshore=farshore)
        self.say, self.known_pids = say, set()
        self.dir = os.path.join(self.root, "lab")
        os.mkdir(self.dir, 0o700)
        self.config = os.path.join(self.dir, "farshore.yaml")
        self.base_port = base_port or free_blocks(2 if KUBERNETES_OPTIONS & set(options) else 1)
        words = ["up", "--nats-server", server, "--base-port", str(self.base_port), *layout_options(options)]
        words += [] if has_observer else ["--no-observer"]
        words += [] if has_dns else ["--no-dns"]
        start = time.monotonic()
        try:
            self.come_up(words)
            say("ok", "lab up %s after %.1f s" % (" ".join(options), time.monotonic() - start))
            status = self.status()
            self.nodes = {node["name"]: node for node in status["nodes"]}
            self.accounts = {row["account"]: row for row in status["accounts"]}  # each has account_key and user
            self.auth, self.has_tls = status["auth"], status["tls"]
            for name, node in self.nodes.items():
                self.regions.setdefault(node["region"], []).append(name)
                self.ports[name] = {"client": node["client_port"], "monitor": node["monitor_port"]}
            labs_by_port.update({node[kind]: self for node in status["nodes"] for kind in ("client_port", "wan_client_port")})
        except BaseException:
            self.end()
            raise

    def come_up(self, words):
        """Returns when the lab is usable. words are the arguments of `farshore lab`."""
        self.run(*words)

    def __exit__(self, kind, value, trace):
        left = self.end()
        if kind is None:
            self.say.check(not left, "nothing left running %s" % (left or ""))

    def end(self):
        """Take it down; the processes that live on."""
        if os.path.exists(self.dir):
            self.pids()
            evidence.keep(self.root)  # `lab down` leaves only the logs
            subprocess.run([self.program, "lab", "down", "--dir", self.dir], check=False, timeout=60,
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        left = [pid for pid in sorted(self.known_pids) if is_alive(pid)]
        super().end()
        return left

    def run(self, *words):
        return run_lab(self.program, self.dir, *words)

    def login(self, user):
        """The arguments of servers.connect() for one of its users."""
        login = {"creds": os.path.join(self.dir, "creds", user + ".creds")} if self.auth == "operator" else {"user": user}
        return {**login, "ca": os.path.join(self.dir, "tls", "ca.pem") if self.has_tls else None}

    credentials = login

    def origins(self):
        """(account, stream) of the origins that `lab up` made, without those of --streams."""
        return [("APP", "AGENTESE"), *((account, "EVENTS") for account in self.accounts)]

    def audit(self):
        """`lab audit --json`, also when it finds messages missing."""
        done = subprocess.run([self.program, "lab", "audit", "--json", "--dir", self.dir], text=True, check=False,
                              timeout=300, capture_output=True)
        if not done.stdout:
            raise Failure("lab audit: exit %d: %s" % (done.returncode, done.stderr.strip()[-300:]))
        return json.loads(done.stdout)

    def fault(self, *words):
        """Inject a fault; the moment before it."""
        since = time.monotonic()
        self.run("fault", *words)
        self.pids()
        return since

    def status(self):
        return json.loads(self.run("status", "--json"))

    def pids(self):
        """Every process the lab ever named."""
        try:
            with open(os.path.join(self.dir, "processes"), encoding="ascii") as file:
                self.known_pids |= {int(line.split()[1]) for line in file}
            status = self.status()
            self.known_pids |= {node["pid"] for node in status["nodes"]} - {0}
            self.known_pids |= {status["supervisor_pid"], status["workload"]["pid"]} - {0}
        except (OSError, Failure, KeyError, ValueError):
            pass
        return self.known_pids

    def names(self, region):
        return [name for name in self.nodes if name.startswith(region)]

    def get(self, node, path):
        """What a server says on its monitor port."""
        return self.monitor(node, path.removeprefix("/"))

    def streams(self, region, names, account="APP"):
        """The named streams by their leaders, once all of them have one."""
        found = {}

        def are_led():
            found.clear()
            found.update(self.leading(region, account))
            return set(names) <= set(found)
        if not are_led():
            self.say.wait("streams of %s have leaders" % region, are_led, 30)
        return found

    def leading(self, region, account="APP"):
        """Each stream as its leader in the region knows it: state and mirror."""
        found = {}
        for node in self.names(region):
            try:
                rows = self.stream_details(node, account)
            except OSError:
                continue
            found.update({row["name"]: row for row in rows if (row.get("cluster") or {}).get("leader") == node})
        return found

    def stream_details(self, node, account="APP"):
        """The account's streams that one server has, with their configurations."""
        answer = self.get(node, "/jsz?acc=%s&streams=true&config=true" % self.accounts[account]["account_key"])
        return [row for details in answer.get("account_details") or [] for row in details.get("stream_detail") or []]

    def wait_for_meta_leader(self):
        names = [node["name"] for node in self.status()["nodes"] if node["state"] == "running"]
        return retry("a meta leader", lambda: self.find_leader(names))

    def meta_leaders(self):
        """The servers that name themselves leader of the meta group now, and those that answer."""
        leaders, answering = set(), set()
        for node in self.nodes:
            try:
                meta = self.get(node, "/jsz").get("meta_cluster") or {}
            except (OSError, ValueError):
                continue
            answering.add(node)
            if meta.get("leader") == node:
                leaders.add(node)
        return leaders, answering


class Sampler:
    """Calls a function again and again on a thread; keeps (begun, ended, result)."""

    def __init__(self, function, pause_s=0.05):
        self.function, self.pause_s = function, pause_s
        self.rows = []
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def work(self):
        while not self.is_over.is_set():
            begun = time.time()
            try:
                result = self.function()
            except (OSError, ValueError, KeyError):
                result = None
            self.rows.append((begun, time.time(), result))
            self.is_over.wait(self.pause_s)

    def end(self):
        self.is_over.set()
        self.thread.join()
        return self.rows


class Watch:
    """`status --watch --json`: the last line at hand, every line kept."""

    def __init__(self, farshore, config, say, *options):
        self.lines = []
        self.say = say
        self.has_more = threading.Condition()
        self.begun = time.monotonic()
        self.process = subprocess.Popen(
            [farshore, "--config", config, "status", "--watch", "--json", *options],
            stdout=subprocess.PIPE, text=True)
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.end()

    def read(self):
        for text in self.process.stdout:
            row = time.monotonic(), json.loads(text)
            with self.has_more:
                self.lines.append(row)
                self.has_more.notify_all()

    def await_line(self, count):
        """Until there are more lines than so many, or half a second has passed."""
        with self.has_more:
            self.has_more.wait_for(lambda: len(self.lines) > count, 0.5)

    def since(self, moment):
        """The lines that came after the moment."""
        return [(at, line) for at, line in list(self.lines) if at >= moment]

    def wait(self, what, condition, limit_s, since=0.0):
        """The first line since the moment (now) of which the condition is true."""
        start = time.monotonic()
        since = since or start
        seen = 0
        while time.monotonic() - start < patience(limit_s):
            for at, line in self.lines[seen:]:
                seen += 1
                if at >= since and condition(line):
                    self.say("ok", "%s after %.2f s" % (what, at - since))
                    return line
            if self.process.poll() is not None:
                raise Failure("%s: status ended with %d" % (what, self.process.returncode))
            self.await_line(seen)
        self.say("FAIL", "%s: not within %g s; last: %s"
                 % (what, patience(limit_s), json.dumps(self.lines[-1][1]) if self.lines else None))
        raise Failure(what)

    def see(self, count, limit_s=10):
        """Wait for so many lines more, and give them."""
        before = len(self.lines)
        end = time.monotonic() + patience(limit_s)
        while len(self.lines) < before + count and time.monotonic() < end:
            self.await_line(len(self.lines))
        return [line for _, line in self.lines[before:]]

    def end(self):
        """TERM; the exit code, which is the last judgement."""
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(60)
        self.thread.join()
        return code


def moment(text):
    """Seconds since 1970 of an ISO 8601 time in UTC, also with nanoseconds."""
    whole, _, part = text.rstrip("Z").partition(".")
    at = datetime.datetime.fromisoformat(whole + "+00:00").timestamp()
    return at + float("0." + (part or "0"))


def wall(line):
    """When a line was true."""
    return moment(line["time"])


def verdict(line, name):
    return next((r["verdict"] for r in line["regions"] if r["name"] == name), None)


def region(line, name):
    return next(r for r in line["regions"] if r["name"] == name)


def server_state(line, name):
    return next((s["state"] for s in line["servers"] if s["name"] == name), None)


def links(line):
    return {(link["from"], link["to"]): link["state"] for link in line["links"]}


def mirrors(line):
    return {mirror["stream"]: mirror for mirror in line["mirrors"]}


def mirror_states(line):
    return [mirror["state"] for mirror in line["mirrors"]]


def is_well(line, regions=("rg1", "rg2", "rg3"), peers=7):
    return (all(verdict(line, name) == "OK" for name in regions)
            and [s["state"] for s in line["servers"]] == ["UP"] * peers
            and list(links(line).values()) == ["UP"] * (len(regions) * (len(regions) - 1))
            and len(line["mirrors"]) >= 2 and set(mirror_states(line)) == {"CAUGHT UP"}
            and (line["meta"]["size"], line["meta"]["quorum"]) == (peers, peers // 2 + 1)
            and line["meta"]["has_quorum"] is True and line["meta"]["alive"] == peers)
