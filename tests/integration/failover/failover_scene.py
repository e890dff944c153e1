"""What the rows of failover.py share: a lab with clients of its own, `farshore run`, and the servers' audit."""
import itertools
import json
import os
import socket
import subprocess
import tempfile
import threading
import time

import guards
from labs import SLOWER, Failure, patience
from ledger import Wire

MUTATES = ("STREAM.CREATE", "STREAM.UPDATE", "STREAM.DELETE", "STREAM.PURGE", "STREAM.RESTORE", "STREAM.SNAPSHOT",
           "CONSUMER.CREATE", "CONSUMER.DURABLE", "CONSUMER.DELETE", "STREAM.PEER", "LEADER.STEPDOWN", "META.")


def version_of(server):
    return tuple(int(part) for part in os.path.basename(server).rsplit("-", 1)[1].split("."))


class Audit(threading.Thread):
    """Every JetStream request that the servers tell of, and every word said in a dead server's name."""

    def __init__(self, port, users=("app",)):
        super().__init__(daemon=True)
        self.apps, self.sys = [Wire(port, user) for user in users], Wire(port, "sys")
        self.requests, self.announced = [], []
        self.is_over = threading.Event()
        for app in self.apps:
            app.send("SUB $JS.EVENT.ADVISORY.API 2\r\n")
        self.sys.send("SUB $SYS.SERVER.*.STATSZ 2\r\nSUB $SYS.SERVER.*.SHUTDOWN 2\r\n")
        self.start()

    def run(self):
        while not self.is_over.is_set():
            for _, _, _, body in (message for app in self.apps for message in app.messages(0.05)):
                said = json.loads(body)
                self.requests.append(((said.get("client") or {}).get("name", ""), said["subject"]))
            for subject, _, _, body in self.sys.messages(0.05):
                if subject.endswith(".STATSZ") and "jetstream" not in json.loads(body).get("statsz", {}):
                    self.announced.append(subject)

    def changes(self):
        """What farshore changed, or tried to."""
        return [row for row in self.requests if row[0].startswith("farshore/") and any(
            word in row[1] for word in MUTATES)] + self.announced

    def end(self):
        self.is_over.set()
        self.join(5)


LOOK = [] if SLOWER == 1 else ["--for", "%ds" % (1 + 2 * SLOWER)]  # a sanitized program reads the observer's state late


class Run:
    """One `farshore run`, which may be stopped at a line of its journal (stop_at.c)."""

    def __init__(self, scene, *words, stop=None, where="behind", hold=False, may_repeat=True):
        self.environment = dict(scene.environment)
        self.words = [scene.farshore, "--config", scene.config, "run", *LOOK, *words, "--reason", "test", "--json"]
        self.tries = 4 if may_repeat else 1
        self.retry_on = set(scene.retry_on) - {"G6"}  # the plan has waited for the lock, so another run has taken it
        self.fifo, self.lines, self.errors = None, [], ""
        self.processes = scene.processes
        if stop:
            self.environment.update(LD_PRELOAD=scene.stop_at, FS_STOP_TEXT=stop, FS_STOP_WHERE=where)
        if hold:
            self.fifo = os.path.join(scene.lab.dir, "hold-%x" % time.monotonic_ns())
            os.mkfifo(self.fifo)
            self.environment["FS_STOP_HOLD"] = self.fifo
        self.start()

    def start(self):
        self.tries -= 1
        self.out = tempfile.TemporaryFile("w+", encoding="utf-8")  # pylint: disable=consider-using-with # a pipe gets full
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            self.words, env=self.environment, stdout=self.out, stderr=subprocess.PIPE, text=True)
        self.processes.append(self.process)

    def wait_until_held(self, limit_s=60):
        """Wait until it stands at its line; returns the way to let it go on."""
        until = time.monotonic() + limit_s * SLOWER
        while time.monotonic() < until:
            try:
                fd = os.open(self.fifo, os.O_WRONLY | os.O_NONBLOCK)
                self.tries = 0  # a refusal from now on is what the test has caused
                return lambda: os.close(fd)
            except OSError:
                time.sleep(0.02)
            if self.process.poll() is not None and not self.is_repeated():
                break
        raise Failure("the run never came to its line: %s" % self.lines)

    def end(self, limit_s=120):
        """Wait for it; (exit code, its last line)."""
        while True:
            try:
                self.process.wait(limit_s * SLOWER)
            except subprocess.TimeoutExpired as error:
                self.process.kill()
                self.process.wait()
                raise Failure("a run does not end: %s" % self.told()[-2000:]) from error
            if not self.is_repeated():
                return self.process.returncode, self.last()

    def told(self):
        self.out.seek(0)
        return self.out.read()

    def last(self):
        return self.lines[-1] if self.lines else {"result": None, "text": self.errors}

    def is_repeated(self):
        """Of a run that has ended. Starts it again if a guard that the test lists has refused it."""
        self.errors = self.process.communicate()[1]
        self.lines = [json.loads(line) for line in self.told().splitlines()]
        reasons = guards.refusal(self.last())
        if reasons and self.retry_on.issuperset(reasons) and self.tries > 0:
            print(f"retry a refused run: {reasons}", flush=True)
            self.start()
            return True
        return False

    def steps(self):
        return {line["step"]: line["outcome"] for line in self.lines if "step" in line}


class Scene:
    """A lab and what is done in it."""

    def __init__(self, farshore, stop_at, version, lab, say):
        self.farshore, self.stop_at, self.lab, self.say, self.config = farshore, stop_at, lab, say, lab.config
        self.version = version  # of its servers: (2, 15, 3)
        self.waive = self.retry_on = ()
        self.processes = []  # of runs: one that is held would outlive its lab, and find the next one
        self.environment = dict(os.environ, XDG_STATE_HOME=os.path.join(lab.dir, "state"))

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        for process in self.processes:
            if process.poll() is None:
                process.kill()
                process.wait(10)

    def port(self, region="rg2"):
        """A server of a region that runs."""
        for name in self.lab.names(region):
            port = self.lab.nodes[name]["client_port"]
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    return port
        raise OSError("no server of %s takes connections" % region)

    def ports(self):
        """What clients know: the primary's servers, then the standby's."""
        return [self.lab.nodes[name]["client_port"] for name in self.lab.names("rg1") + self.lab.names("rg2")]

    def ask(self, subject, body=None, region="rg2", wait_s=3, user="app"):
        wire = Wire(self.port(region), user)
        try:
            return wire.request("$JS.API." + subject, body, wait_s) or {}
        finally:
            wire.close()

    def owner(self, subject, region="rg2", user="app"):
        return (self.ask("STREAM.NAMES", {"subject": subject}, region, user=user).get("streams") or [None])[0]

    def comes(self, condition, limit_s):
        """Does it become true? Either answer is fine."""
        until = time.monotonic() + limit_s * SLOWER
        while not condition() and time.monotonic() < until:
            time.sleep(0.1)
        return condition()

    def plan(self, *words):
        done = subprocess.run([self.farshore, "--config", self.config, "plan", *words, "--json"], check=False,
                              env=self.environment, capture_output=True, text=True, timeout=60 * SLOWER)
        if not done.stdout:
            raise Failure("no plan: %s" % done.stderr)
        return json.loads(done.stdout)

    def wait_plan(self, *words, waive=(), retry_on=(), limit_s=60):
        """The plan, once it can run with the stated waivers (support/guards.py). Its runs are retried for the same reasons."""
        self.waive, self.retry_on = waive, retry_on
        looks = itertools.chain([[]], itertools.repeat(LOOK))
        retries = guards.Retries(f"`plan {' '.join(words)}`", retry_on, patience(limit_s))
        return retries.plan(lambda: self.plan(*next(looks), *words), waive)

    def waivers(self, plan):
        """The words of `run` for the waivers that the last wait_plan() has stated."""
        return guards.waivers(plan, self.waive)

    def journal(self, run):
        path = os.path.join(self.lab.dir, "state", "farshore", "runs", run + ".jsonl")
        with open(path, encoding="utf-8") as file:
            return [json.loads(line) for line in file.read().split("\n")[:-1]]  # the rest is torn

    def runs(self):
        """Names of the journals, the oldest first."""
        folder = os.path.join(self.lab.dir, "state", "farshore", "runs")
        names = [name for name in (os.listdir(folder) if os.path.isdir(folder) else []) if name.endswith(".jsonl")]
        return [name[:-6] for name in sorted(names, key=lambda name: os.stat(os.path.join(folder, name)).st_ctime)]
