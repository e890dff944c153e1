#!/usr/bin/env python3
"""Real frameworks, set up as in their first JetStream examples, through a crash, failover, return, reconcile and failback.

Usage: frameworks.py FARSHORE STOP_AT [FOLDER]

Each framework runs as a pod that stays up and as one that keeps restarting. Each pod declares a stream of its own, to which the test
publishes numbers. The test prints a table of the pods' times, and copies all logs into FOLDER.

A driver in framework_pods takes its settings as one JSON argument. It restarts its application when it reads a byte, and a second
after a failure. It prints a JSON line for each event: "starting", "ready", "handled" with the number, and "failed" with the error.
"""
import contextlib
import dataclasses
import itertools
import json
import math
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time

from checks import check, expect, finish, retry
from deployment import ACCOUNT, Deployment
from gate import EAST, start_after_gates
from guards import AFTER_LOSS, AFTER_RESTART
from servers import die_with_parent, server_version
from watcher import wait_until_sound, watch

HERE = pathlib.Path(__file__).resolve().parent
PUBLISH_EVERY_S = 0.5
UPTIME_S, UPTIME_IN_RUN_S = 8, 2  # of a pod that keeps restarting
MAY_REPEAT_S = 5  # a message that was finished earlier than this before an outage or a move must not come again
CRASH_AFTER_SAMPLE_S = 7.7  # more than MAY_REPEAT_S, and just before a sample is due if they are 2 s apart
HOLD_S = 8  # longer than a start that times out and the pause after it
PATIENCE_S = 75  # a delivery that was lost in flight comes again after the ack wait of 30 s


@dataclasses.dataclass(frozen=True)
class Framework:
    name: str
    runtime: str
    starts_at: str  # after a restart: its durable's "position", or the "first" or the "next" message of the stream
    subject: str = "{}"  # {} is the pod's name
    is_fragile: bool = False  # it may hang or exit by its own fault


FRAMEWORKS = (
    Framework("faststream_push", "python", "next"),
    Framework("faststream_pull", "python", "first"),
    Framework("taskiq_push", "python", "position"),
    Framework("taskiq_pull", "python", "position", is_fragile=True),  # its fetch has no timeout, and it catches no other error
    Framework("watermill", "go", "first"),
    Framework("nestjs", "node", "position", subject="{}.created"),
    Framework("moleculer", "node", "position"),
)


def find_drivers():
    """The command for each runtime. An empty FARSHORE_FRAMEWORKS says that there are none."""
    folder = os.environ.get("FARSHORE_FRAMEWORKS")
    if folder is None:
        folder = subprocess.run([HERE.parents[2] / "scripts/fetch/frameworks", "--cached"], stdout=subprocess.PIPE, text=True,
                                check=False).stdout.strip()
    if not folder:
        print("skip: the frameworks are not installed; scripts/fetch/frameworks installs them")
        sys.exit(77)
    # Python is isolated (-I), because the tests' module nkeys would hide the one of nats.py.
    return {"python": [f"{folder}/bin/python", "-IB", HERE / "framework_pods" / "pod.py"],
            "node": ["env", f"NODE_PATH={folder}/node_modules", "node", HERE / "framework_pods" / "pod.cjs"],
            "go": [f"{folder}/bin/watermill"]}


@dataclasses.dataclass
class Start:
    """One start of a pod's application."""
    ready_at: float | None = None
    error: str | None = None
    failed_at: float = 0
    is_stopping: bool = False
    handled: list = dataclasses.field(default_factory=list)  # (number, time)

    def is_running(self):
        return self.ready_at is not None and not self.is_stopping and not self.error


@dataclasses.dataclass(frozen=True)
class Message:
    """An acknowledged publish."""
    number: int
    sent_at: float
    stream: str
    seq: int


class Pod:
    """A driver, a thread that reads its events, and one that publishes to its stream and restarts it."""

    def __init__(self, site, framework, command, restarts):
        self.site, self.framework, self.restarts = site, framework, restarts
        self.name = f"{framework.name}_{'restarts' if restarts else 'stays'}"
        self.starts, self.published = [Start()], []
        self.unreplicated = set()  # the numbers that only the reconcile can bring back
        settings = {"framework": framework.name, "name": self.name, "servers": site.urls("east") + site.urls("west"),
                    "creds": site.accounts[ACCOUNT].creds, "ca": site.ca}
        with open(os.path.join(site.dir, self.name + ".log"), "w", encoding="utf-8") as log:
            self.process = subprocess.Popen([*command, json.dumps(settings)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            text=True, preexec_fn=die_with_parent)
        site.children.append(self.process)
        threading.Thread(target=self.read_events, daemon=True).start()

    def read_events(self):
        with open(os.path.join(self.site.dir, self.name + ".events.log"), "w", buffering=1, encoding="utf-8") as log:
            for line in self.process.stdout:
                log.write(line)
                match json.loads(line):
                    case {"event": "starting"}:
                        self.starts.append(Start())
                    case {"event": "ready", "at": at}:
                        self.starts[-1].ready_at = at
                    case {"event": "handled", "value": number, "at": at}:
                        self.starts[-1].handled.append((number, at))
                    case {"event": "failed", "value": error, "at": at}:
                        self.starts[-1].error, self.starts[-1].failed_at = error, at

    def encode(self, number):
        if self.framework.name.startswith("taskiq"):
            return {"task_id": str(number), "task_name": "handle", "labels": {}, "args": [number], "kwargs": {}}
        return number

    def publish_and_restart(self):
        """No number is sent twice, so no repeat is the publisher's. A restart comes between two messages, as after a clean shutdown."""
        with contextlib.suppress(OSError), self.site.client(ACCOUNT, "west") as client:  # the servers are killed at the end
            client.timeout_s = 1  # the wait for a lost publish adds to the measured times
            for number in itertools.count(1):
                sent_at = time.time()
                ack = client.request(self.framework.subject.format(self.name), self.encode(number))
                if ack and "error" not in ack:
                    self.published.append(Message(number, sent_at, ack["stream"], ack["seq"]))
                time.sleep(PUBLISH_EVERY_S)
                start = self.starts[-1]
                if self.restarts and start.is_running() and self.site.is_restart_due(start):
                    self.restart()
                    time.sleep(PUBLISH_EVERY_S)

    def restart(self):
        self.starts[-1].is_stopping = True
        os.write(self.process.stdin.fileno(), b"\n")  # a buffer would be flushed again at exit, when the pod is gone

    def histories(self):
        """Lists of (number, time) in which no number may repeat. Without a durable, each start has a history of its own."""
        if self.framework.starts_at == "position":
            return [[delivery for start in self.starts for delivery in start.handled]]
        return [list(start.handled) for start in self.starts]

    def find_recovery(self, since):
        """When the running application first handled a message that was sent after `since`, or None. A backlog does not count."""
        start, fresh = self.starts[-1], {message.number for message in self.published if message.sent_at > since}
        return next((at for number, at in start.handled if number in fresh), None) if start.is_running() else None

    def find_missed(self, until):
        since = (self.starts[-1].ready_at or math.inf) if self.framework.starts_at == "next" else 0
        wanted = {message.number for message in self.published if since < message.sent_at < until}
        return sorted(wanted - self.unreplicated - {number for number, _ in self.histories()[-1]})

    def find_repeats(self, since):
        """For each number that came again after `since`, how many seconds before `since` it was first handled."""
        ages = {}
        for history in self.histories():
            first = {}
            for number, at in history:
                if number in first and at > since:
                    ages[number] = since - first[number]
                first.setdefault(number, at)
        return ages

    def find_exits(self, since):
        """The errors that ended a running application."""
        return [start.error for start in self.starts if start.ready_at and not start.is_stopping and start.failed_at > since]

    def has_caught_up(self, since):
        return self.find_recovery(since) and not self.find_missed(since)

    def describe(self):
        errors = [start.error for start in self.starts if start.error]
        stderr = pathlib.Path(self.site.dir, self.name + ".log").read_text(encoding="utf-8")
        return (f"(last published: {self.published[-1:]}; last handled: {self.starts[-1].handled[-1:]}; last errors: {errors[-2:]}; "
                f"exit code: {self.process.poll()}; standard error: {stderr[-200:]!r})")


class Site(Deployment):
    """The pods declare the streams, `farshore setup` mirrors them, and east has a gate and a watcher."""

    def __init__(self, farshore, drivers):
        self.drivers = drivers
        self.restart_pods()
        super().__init__(farshore, has_tails=False)

    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("server_tags: [", 'server_tags: ["farshore:gate", ') if region == "east" else config

    def add_pair(self, name, config, consumers):
        """This deployment has none of the shop's streams."""

    def set_up(self, *options):
        self.pods = [Pod(self, framework, self.drivers[framework.runtime], restarts)
                     for framework in FRAMEWORKS for restarts in (False, True)]
        wait_for_pods(self.pods, lambda pod: pod.starts[-1].is_running())
        check("all pods start", not (down := {pod.name: pod.describe() for pod in self.pods if not pod.starts[-1].is_running()}), down)
        self.watcher = watch(self, EAST)
        wait_until_sound(self)
        super().set_up("--mirrors", *options)
        for pod in self.pods:
            threading.Thread(target=pod.publish_and_restart, daemon=True).start()

    def restart_pods(self, uptime_s=UPTIME_S, ready_before=math.inf):
        """Sets when the restarting pods restart. A pod that becomes ready after `ready_before` stays up."""
        self.is_restart_due = lambda start: start.ready_at < min(ready_before, time.time() - uptime_s)


def wait_for_pods(pods, condition):
    """Gives up without an error, so that the caller can report on each pod."""
    until = time.monotonic() + PATIENCE_S
    while not all(map(condition, pods)) and time.monotonic() < until:
        time.sleep(1)


def restart_hung_pods(site, when, done):
    """As an operator would, once `status` has named them. Returns these pods."""
    hung = [pod for pod in site.pods if pod.framework.is_fragile and pod.starts[-1].is_running() and not pod.find_recovery(done)]
    for pod in hung:
        applications = site.json("status").get("applications") or {}
        states = {row["state"] for row in applications.get("list", ()) if row["stream"] == pod.name}
        expect(f"{pod.name} hangs {when}, and status shows it as MISSING", states == {"MISSING"}, applications)
        pod.restart()
    wait_for_pods(hung, lambda pod: pod.has_caught_up(done))
    return hung


def audit(site, when, began):
    """Checks each pod, and returns its cells of the table. No pod restarts meanwhile, because that would hide one that is stuck."""
    site.restart_pods(uptime_s=math.inf)
    done, cells = time.time(), {}
    wait_for_pods(site.pods, lambda pod: pod.has_caught_up(done))
    hung = restart_hung_pods(site, when, done)
    for pod in site.pods:
        recovery, missed, repeats = pod.find_recovery(done), pod.find_missed(done), pod.find_repeats(began)
        old = {number: round(age, 1) for number, age in repeats.items() if age > MAY_REPEAT_S}
        expect(f"{pod.name} works {when}", recovery, pod.describe())
        expect(f"{pod.name} has missed nothing {when}", not missed, f"{len(missed)} messages, such as {missed[:10]}")
        expect(f"{pod.name} has repeated no old message {when}", not old, f"{len(old)}, with the ages {list(old.items())[:5]}")
        works = "hangs" if pod in hung else f"{recovery - done:.0f} s" if recovery else "never"
        if exits := pod.find_exits(began):
            expect(f"{pod.name} has exited by its own fault {when}: {exits}", pod.framework.is_fragile)
            works += ", after an exit"
        cells[pod] = [works, f"{len(repeats)} ({max(0, *repeats.values()):.1f} s)" if repeats else "0"]
    site.restart_pods()
    return cells


def wait_until_positions_are_old(site):
    """A crash just after a sample would pass even if the observer sampled rarely. So it comes too long after a known sample."""
    def find_time():
        sampled = max(line["at_ns"] - line.get("age_ns", 0) for line in site.stored_lines("consumers")[1:]) / 1e9
        due = sampled + CRASH_AFTER_SAMPLE_S
        return due > time.time() and due

    time.sleep(max(0, retry("a recent sample of the positions", find_time) - time.time()))


def crash(site):
    """A restarting pod stops in the outage, and then tries to start until it can. So it binds to the first stream that accepts it."""
    site.wait_until_saved()
    wait_until_positions_are_old(site)
    began = time.time()
    site.restart_pods(UPTIME_IN_RUN_S, ready_before=began)
    site.watcher.kill()
    site.lose("east")
    for pod in site.pods:
        mirrored = site.info(site.mirror_of(pod.name))["state"]["last_seq"]
        pod.unreplicated = {message.number for message in pod.published if message.seq > mirrored}
    return began


def fail_over(site, stop_at):
    """The run is held after the promotions, so that each restarting pod tries to start while an interim stream has its subject."""
    fifo, interim = os.path.join(site.dir, "hold"), []

    def hold():
        with open(fifo, "wb"):
            os.unlink(fifo)  # the fence watchdog inherits the run's environment, and must not be held
            time.sleep(HOLD_S)
            interim.extend(pod.name for pod in site.pods if pod.published[-1].stream in (pod.name + site.suffix, pod.name + "_COPY"))

    os.mkfifo(fifo)
    threading.Thread(target=hold, daemon=True).start()
    env = {"LD_PRELOAD": os.path.abspath(stop_at), "FS_STOP_TEXT": '"kind":"outcome","step":"trial.', "FS_STOP_WHERE": "before",
           "FS_STOP_SKIP": str(len(site.pods) - 1), "FS_STOP_HOLD": fifo}
    result = site.act("failover", retry_on=AFTER_LOSS, env=env)
    check("failover is DONE", result.get("result") == "DONE", result)
    expect("each interim stream accepted writes while the run was held", len(interim) == len(site.pods), interim)


def return_and_reconcile(site):
    start_after_gates(site, site.regions["east"])
    site.watcher = watch(site, EAST)
    site.wait_for_meta_leader()
    retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
    site.finish("reconcile", retry_on=AFTER_RESTART)
    for pod in site.pods:
        pod.unreplicated = set()


def fail_back(site):
    began = time.time()
    site.restart_pods(UPTIME_IN_RUN_S)
    site.finish("failback", retry_on=AFTER_RESTART)
    return began


def print_table(pods, failover, failback):
    print("Times are from DONE. Repeats have the age of the oldest one at the crash, or at the start of the failback.")
    print("| pod | works after the failover | repeats | works after the failback | repeats | starts | failed starts |")
    for pod in pods:
        started = sum(start.ready_at is not None for start in pod.starts)
        failed = sum(start.ready_at is None and start.error is not None for start in pod.starts)
        print("|", " | ".join([pod.name, *failover[pod], *failback[pod], str(started), str(failed)]), "|")


def play(site, stop_at):
    retry("a restart of each restarting pod",
          lambda: all(sum(bool(start.handled) for start in pod.starts) > 1 for pod in site.pods if pod.restarts))
    audit(site, "without an outage", time.time())
    crashed = crash(site)
    fail_over(site, stop_at)
    failover = audit(site, "after the failover", crashed)
    return_and_reconcile(site)
    audit(site, "after the reconcile", crashed)
    failback = audit(site, "after the failback", fail_back(site))
    print_table(site.pods, failover, failback)


def main(farshore, stop_at, logs=None):
    drivers = find_drivers()
    if server_version() < (2, 15):
        print("skip: this test needs nats-server 2.15")
        sys.exit(77)
    with Site(farshore, drivers) as site:
        try:
            play(site, stop_at)
        finally:
            if logs:
                os.makedirs(logs, exist_ok=True)
                for path in (*pathlib.Path(site.dir).glob("*.log"), *pathlib.Path(site.dir).glob("home/**/*.jsonl")):
                    shutil.copy(path, logs)
    finish()


if __name__ == "__main__":
    main(*sys.argv[1:])
