#!/usr/bin/env python3
"""What each command and each page of the console costs at a usual size, and at ten times that.

Each dimension gets two deployments of two single servers and an arbiter, which are small in every other respect. Both go through an
ordinary day, a failover with names kept, the return and the failback. `hours` reads simulated recordings instead.

CPU is farshore's own. Memory and threads are the most that a sample saw. Requests are the messages that the servers received from the
process. The observer, the wallboard and the pages never end, so their figures are for a minute. A recording grows in leaps, at each
snapshot, so the simulator repeats the observer's events to find its size for a day. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import resource
import subprocess
import sys
import tempfile
import time
import traceback
from dataclasses import dataclass

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / folder) for folder in ("integration/support", "integration/keep_names", "e2e")]
from checks import check, retry  # noqa: E402
from crowd import create_consumers, pipeline  # noqa: E402
from deployment import BUCKET  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from measuring import UNDER_LOAD, cpu_seconds, proc_status  # noqa: E402
from servers import die_with_parent  # noqa: E402
from terminal import Terminal  # noqa: E402
from testbed import ACCOUNTS, Testbed, login  # noqa: E402

USUAL = {"streams": 30, "consumers": 1000, "keys": 20000, "connections": 300, "accounts": 10, "stranded": 5000, "hours": 0.5}
SMALL = {"streams": 1, "consumers": 1, "keys": 10, "connections": 0, "accounts": 1, "stranded": 0, "hours": 0}
PAGES = {"main": b"", "evidence": b"e", "links": b"l", "dns": b"d", "log": b"L", "kubernetes": b"K", "applications": b"a",
         "connections": b"N", "consumers": b"C", "raft": b"R", "streams": b"S"}
DOWN, ESCAPE = b"\x1b[B", b"\x1b"
PAGE_S, SETTLE_S = 3, 5
OBSERVER_S = 40  # two rounds of the slowest poll, which is that of 10,000 consumers
KEPT_MIB = 4096  # the default of recording.size
SUBSCRIPTIONS = 10  # of each connection
FASTER = 15  # a growth beyond this is marked, if it is no noise
NOISE_S = 0.1
ANY_TIME = (*AFTER_LOSS, *AFTER_RESTART, *UNDER_LOAD)


@dataclass
class Cost:
    cpu_s: float = 0
    mib: float = 0
    threads: int = 0
    requests: float = 0

    def sample(self, pid):
        status = proc_status(pid)
        self.mib, self.threads = max(self.mib, status.get("VmHWM", 0) / 1024), max(self.threads, status["Threads"])


class Site(Testbed):
    """Measures every command. Of those with the same title, the last one counts."""

    def __init__(self, farshore, dimension, size):
        super().__init__({}, accounts=None, has_tls=False, farshore=farshore)
        self.sizes, self.label = {**SMALL, dimension: size}, f"{size} {dimension}"
        self.costs, self.figures, self.has_placement = {}, {}, True
        self.users = ["app", *(f"app{number}" for number in range(1, self.sizes["accounts"]))]

    # ---- measuring ----

    def received(self):
        """The count of messages from each of farshore's connections, closed ones included."""
        def connections(name):  # a server that is busy with many logins responds late
            return retry(f"CONNZ of {name}", lambda: self.monitor(name, "connz?state=all&limit=100000"))["connections"]

        return {(name, row["cid"], row["start"]): row["in_msgs"] for name in self.running
                for row in connections(name) if row.get("lang") == "C"}

    def farshore(self, *words, env=None, title=None):
        """The finished process. The title is by default the words before the first option."""
        title = title or " ".join(words).partition(" --")[0]
        command = [self.program, *(["--config", self.config] if self.ports else []), *words]
        before, cost = self.received(), Cost()
        with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
            process = subprocess.Popen(command, env={**self.env, **(env or {})}, stdin=subprocess.DEVNULL, stdout=out, stderr=errors,
                                       preexec_fn=die_with_parent)
            while not os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                cost.sample(process.pid)
                time.sleep(0.02)
            cost.cpu_s = cpu_seconds(process.pid)
            cost.requests = sum(count for key, count in self.received().items() if key not in before)
            self.costs[title] = cost
            print(f"{self.label}: {title}: {cost}", flush=True)
            out.seek(0)
            errors.seek(0)
            return subprocess.CompletedProcess(command, process.wait(), out.read(), errors.read())

    def must(self, *words, title=None, codes=(0,)):
        done = self.farshore(*words, title=title)
        check(f"{title or words[0]} ends as expected", done.returncode in codes, (done.returncode, done.stdout[-2000:], done.stderr))
        return done

    @contextlib.contextmanager
    def each_minute(self, title, pid, connections):
        """Measures a running process during the block. connections are keys of received()."""
        def totals():
            return cpu_seconds(pid), sum(count for key, count in self.received().items() if key in connections), time.monotonic()

        before = totals()
        yield
        cpu_s, requests, seconds = (end - start for start, end in zip(before, totals(), strict=True))
        self.costs[title] = Cost(cpu_s=cpu_s * 60 / seconds, requests=requests * 60 / seconds)
        self.costs[title].sample(pid)
        print(f"{self.label}: {title}: {self.costs[title]}", flush=True)

    def show_pages(self, words, pages):
        """Each page is scrolled twice a second."""
        others = self.received().keys()
        with contextlib.closing(Terminal([self.program, "--config", self.config, *words], cols=200, rows=50, env=self.env)) as terminal:
            terminal.read_for(SETTLE_S)
            own = self.received().keys() - others
            for title, key in pages.items():
                with self.each_minute(title, terminal.process.pid, own):
                    terminal.type(key)
                    for _ in range(2 * PAGE_S):
                        terminal.type(DOWN)
                        terminal.read_for(0.5)
                terminal.type(ESCAPE)
                terminal.read_for(0.2)
                terminal.forget()
            check("the screen has stayed open", terminal.is_alive())

    def recordings(self):
        return sorted(pathlib.Path(self.env["XDG_STATE_HOME"]).rglob("*-observe-*.frec"))

    def size_recording(self, simulator):
        command = [simulator, "repeat", self.recordings()[-1], str(OBSERVER_S), os.path.join(self.dir, "repeated.frec")]
        report = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
        mib = float(re.match(r"[\d.]+(?= MiB a day)", report)[0])
        self.figures["MiB of the observer's recording in a day"] = mib
        self.figures["days of recordings that fit by default"] = KEPT_MIB / mib
        print(f"{self.label}: {report}", end="", flush=True)

    # ---- the deployment ----

    def build(self):
        accounts = "".join(f"  {user.upper()} {{jetstream: enabled, users: [{{user: {user}, password: {user}}}]}}\n"
                           for user in self.users[1:])
        self.env.update({"PASSWORD_" + user.upper(): user for user in self.users})
        self.super_cluster(more='ping_interval: "1h"', accounts=ACCOUNTS.replace("{\n", "{\n" + accounts, 1))
        apps = [login(user) for user in self.users]
        self.configure(nats={"observe": apps, "operator": {"sys": login("sys"), "app": apps}}, failover={"keep_names": True})
        streams = [("app", f"S{number}") for number in range(1, self.sizes["streams"])] + [(user, "DEVICES") for user in self.users]
        for user, name in streams:
            self.add_stream(user, "east", name, subjects=[name.lower() + ".>"], max_consumers=2 * self.sizes["consumers"] + 10)
            self.publish(user, name.lower() + ".d{}", range(10))
        self.add_stream("app", "east", "KV_PREFS", subjects=["$KV.PREFS.>"], max_msgs_per_subject=5, **BUCKET)
        self.publish("app", "$KV.PREFS.k{}", range(self.sizes["keys"]))
        with self.client("app", "east") as client:
            create_consumers(client, "DEVICES", self.sizes["consumers"])

    def publish(self, user, subject, numbers):
        with self.client(user, "east") as client:
            acks = pipeline(client, [(subject.format(number), {"number": number}) for number in numbers])
        if errors := [ack for _, ack in acks if b'"error"' in ack]:
            sys.exit(f"cannot publish to {subject}: {errors[0]}")

    def connect_clients(self, stack):
        for number in range(self.sizes["connections"]):
            client = stack.enter_context(self.client("app", "east", name=f"client-{number}"))
            client.send("".join(f"SUB idle.{number}.{sid} {100 + sid}\r\n" for sid in range(SUBSCRIPTIONS)))

    def wait_until_mirrored(self):
        retry("mirrors that have caught up", lambda: all(row["state"] == "CAUGHT UP" for row in self.json("status")["mirrors"]))

    # ---- the story ----

    def ordinary_day(self):
        self.must("config", "check")
        retry("the setup", lambda: self.must("setup", "--yes", "--mirrors", "--tail-mirrors", codes=(0, 3)).returncode == 0)
        others = self.received().keys()
        observer = self.spawn("observe")
        self.wait_until_saved()
        own = self.received().keys() - others
        self.wait_until_mirrored()
        for words in (("check",), ("orphans",), ("plan", "switchover"), ("plan", "repair")):
            self.must(*words, codes=(0, 1, 2, 3))
        self.show_pages(["wall"], {"wall": b""})
        began = time.monotonic()
        with self.each_minute("observe", observer.pid, own):
            self.show_pages([], {"page " + name: key for name, key in PAGES.items()})
            time.sleep(max(0, began + OBSERVER_S - time.monotonic()))
        self.figures["connections of the observer"] = len(own)
        print(f"{self.label}: {self.figures}", flush=True)

    def crash(self):
        if self.sizes["stranded"] == 0:
            self.lose("east")
            return
        self.lose("west")
        for subject in ("devices.d{}", "$KV.PREFS.stranded{}"):
            self.publish("app", subject, range(self.sizes["stranded"]))
        time.sleep(SETTLE_S)
        self.kill("east")
        self.start("west")
        self.wait_for_meta_leader()

    def incident(self):
        store = os.path.join(self.dir, "east-n1")
        self.crash()
        self.finish("failover", waive=["*"], retry_on=ANY_TIME)
        self.must("plan", "return", codes=(0, 1, 2))
        self.must("gate", "--store", store, "--region", "east", "--name", "east-n1")
        exported = pathlib.Path(self.dir, "stranded.jsonl")
        exported.write_text(self.must("gate", "export", "--store", store).stdout, encoding="utf-8")
        self.start("east")
        self.wait_for_meta_leader()
        for kind, name in (("stream", "DEVICES"), ("bucket", "KV_PREFS")) if self.sizes["stranded"] else ():
            self.finish("reconcile", "--streams", name, "--import", str(exported), waive=["*"], retry_on=ANY_TIME)
            for verb in ("plan", "run"):
                self.costs[f"{verb} reconcile, {kind}"] = self.costs.pop(f"{verb} reconcile")
        self.finish("failback", waive=["*"], retry_on=ANY_TIME)

    def review(self, path):
        self.must("verify", path, title="verify")
        for form in ("markdown", "json", "csv"):
            self.must("export", path, "--format", form, title="export " + form)
        self.must("replay", path, "--plain", "--speed", "64", "--at", "-10s", title="replay")
        if self.farshore("incidents", path, title="incidents").returncode != 0:  # before 0.8.0 there is no such command
            del self.costs["incidents"]

    def play(self, args):
        if self.sizes["hours"]:
            path = os.path.join(self.dir, "simulated.frec")
            subprocess.run([args.simulator, str(self.sizes["hours"]), "calm", path], stdout=sys.stderr, check=True)
            self.review(path)
            return
        self.build()
        with contextlib.ExitStack() as stack:
            self.connect_clients(stack)
            self.ordinary_day()
        self.size_recording(args.simulator)
        if not args.no_incident:
            self.incident()
        self.children[0].terminate()
        self.children[0].wait()
        self.review(str(self.recordings()[-1]))


def measure(args, dimension, size):
    """Returns the costs, the other figures, and whether the story was played to its end."""
    with contextlib.redirect_stdout(sys.stderr), Site(args.farshore, dimension, size) as site:
        try:
            site.play(args)
        except (Exception, SystemExit):
            traceback.print_exc()
            return site.costs, site.figures, False
        return site.costs, site.figures, True


def compare(usual, large, digits):
    return f"{usual:.{digits}f}, {large:.{digits}f}" + (f" (x{large / usual:.1f})" if usual else "")


def show(dimension, sizes, usual, large):
    (costs, figures, _), (large_costs, large_figures, _) = usual, large
    print(f"\n| {sizes[0]:g}, {sizes[1]:g} {dimension} | CPU, s | memory, MiB | threads | requests |\n" + "|---" * 5 + "|")
    for title, cost in costs.items():
        if wide := large_costs.get(title):
            mark = " **faster than the size**" if wide.cpu_s > FASTER * max(cost.cpu_s, NOISE_S) else ""
            print(f"| {title} | {compare(cost.cpu_s, wide.cpu_s, 2)}{mark} | {compare(cost.mib, wide.mib, 0)} "
                  f"| {cost.threads}, {wide.threads} | {compare(cost.requests, wide.requests, 0)} |")
    for title, figure in figures.items():
        if title in large_figures:
            print(f"\n{title}: {compare(figure, large_figures[title], 0)}")
    sys.stdout.flush()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("farshore", type=os.path.abspath)
    parser.add_argument("dimensions", nargs="*", metavar="DIMENSION[=USUAL]", default=list(USUAL), help=f"default: {json.dumps(USUAL)}")
    parser.add_argument("--simulator", default=TESTS.parent / "build/release/tests/bench/bench_recording",
                        help="the program that writes simulated recordings (default: %(default)s)")
    parser.add_argument("--no-incident", action="store_true", help="end after the ordinary day")
    args = parser.parse_args()
    chosen = [word.partition("=") for word in args.dimensions]
    if unknown := [name for name, _, _ in chosen if name not in USUAL]:
        parser.error("no such dimension: " + ", ".join(unknown))
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    is_whole = True
    for dimension, _, given in chosen:
        usual = type(USUAL[dimension])(given or USUAL[dimension])
        with concurrent.futures.ProcessPoolExecutor(2) as pool:  # most of the time is waiting
            results = list(pool.map(measure, (args, args), (dimension, dimension), (usual, 10 * usual)))
        show(dimension, (usual, 10 * usual), *results)
        if not all(has_ended for _, _, has_ended in results):
            print(f"\nFAIL  {dimension}: the later commands were not measured; see standard error", flush=True)
            is_whole = False
    sys.exit(0 if is_whole else 1)


if __name__ == "__main__":
    main()
