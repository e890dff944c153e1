#!/usr/bin/env python3
"""Account, stream and consumer names that JSON escapes, that a shell interprets, or that have 255 bytes.

usage: names.py FARSHORE STOP_AT

Every run is started by passing the command that `farshore plan` prints through /bin/sh. The streams go through a failover by the restore
recipe, which servers before 2.12 need, and then through the region's return, a failback and a switchover, which promote in place.
"""
import ast
import json
import os
import signal
import subprocess
import sys
import time

from checks import expect, finish, retry
from labs import SLOWER
from testbed import Testbed

FARSHORE, STOP_AT = (os.path.abspath(word) for word in sys.argv[1:3])
RD, OPS = "R&D", "o'ps, eu.1"
LONG = "&" + "é" * 126


class Pair:
    """An origin in east, its mirror in west, and a durable consumer."""

    def __init__(self, account, origin, mirror, consumer, prefix):
        self.account, self.origin, self.mirror, self.consumer = account, origin, mirror, consumer
        self.subjects, self.subject = [prefix + ".>"], prefix + ".<a>"
        self.ref = f"{account}/{origin}"

    def __str__(self):
        return f"{self.account}/{self.origin[:12]}…{self.origin[-2:]}"

    def streams_option(self):
        return ["--streams", self.ref.replace(",", "\\,")]


PAIRS = [
    Pair(RD, "R&D", "R&D<dr", "a&b", "r&d"),
    Pair(OPS, "R&D", "R&D\U000f0000", "{start_seq}", "r&d"),
    Pair(RD, "-a,G4:{state}%s", "-m,{config}%n", "-c,%s:", "dash"),
    Pair(OPS, "$(exit);'\"`id`", "$HOME;\"'", "\"'$;", "quote"),
    Pair(RD, LONG + "o1", LONG + "m1", LONG + "c1", "long1"),
    Pair(RD, LONG + "o2", LONG + "m2", "<" * 255, "long2"),
]
SOURCED = Pair(OPS, "S&<ü", "S&<ü,m", "s&c", "sourced")
UNFENCED = Pair(OPS, "U&" + "&" * 253, "U&m", "u", "unfenced")
UNSENDABLE = [Pair(RD, "bell\a", "BELL", "c", "bell"), Pair(RD, "BIDI", "bidi\u202e", "c", "bidi")]


class Deployment:
    def __init__(self, cluster):
        self.cluster = cluster
        self.env = dict(cluster.env, PATH=os.path.dirname(FARSHORE) + os.pathsep + os.environ["PATH"])
        cluster.configure(lock={"region": "west"})

    def call(self, words, **env):
        return subprocess.run(words, env=dict(self.env, **env), capture_output=True, text=True, check=False,
                              timeout=300 * SLOWER)

    def printed_command(self, *words):
        """The command that the plan prints, once nothing but warnings are in its way."""
        until = time.monotonic() + 90 * SLOWER
        while (done := self.cluster.farshore("plan", *words)).returncode > 1:
            if time.monotonic() > until:
                raise SystemExit(f"plan {words[0]} stays stopped:\n{done.stdout}{done.stderr}")
        return done.stdout.splitlines()[-1]

    def run(self, *words):
        done = self.call(["/bin/sh", "-c", self.printed_command(*words)])
        expect(f"run {words[0]} ends DONE", done.returncode == 0, done.stdout[-1500:], done.stderr)
        if done.returncode != 0:
            raise SystemExit(1)

    def newest_run(self):
        folder = os.path.join(self.env["XDG_STATE_HOME"], "farshore", "runs")
        return max(name for name in os.listdir(folder) if name.endswith(".jsonl")).removesuffix(".jsonl")

    def api(self, pair, subject, body=None):
        return self.cluster.api(pair.account, "west", subject, body)

    def publish(self, pair, region="west"):
        """The name of the stream that stored a message."""
        def attempt():
            client = self.cluster.client(pair.account, region)
            try:
                ack = client.request_text(pair.subject, {"at": time.time_ns()}) or "{}"
                return ast.literal_eval(ack.strip()).get("stream")  # the name is quoted by Go's %q, which is not JSON
            finally:
                client.close()
        return retry(f"an ack for {pair}", attempt)

    def messages(self, pair, stream):
        return self.api(pair, "STREAM.INFO." + stream)["state"]["messages"]

    def owner(self, pair):
        return self.api(pair, "STREAM.NAMES", {"subject": pair.subject})["streams"]

    def add(self, pair):
        self.cluster.add_stream(pair.account, "east", pair.origin, subjects=pair.subjects)
        self.cluster.add_stream(pair.account, "west", pair.mirror, mirror={"name": pair.origin})
        self.api(pair, f"CONSUMER.DURABLE.CREATE.{pair.origin}.{pair.consumer}", {
            "stream_name": pair.origin,
            "config": {"durable_name": pair.consumer, "ack_policy": "explicit", "filter_subject": pair.subject}})

    def expect(self, pair, stream, messages, title):
        """The stream takes the writes, and has the consumer and so many messages after one more."""
        found = (self.publish(pair), self.messages(pair, stream), self.api(pair, "CONSUMER.NAMES." + stream)["consumers"])
        expect(f"{title}: {pair}", found[:2] == (stream, messages) and pair.consumer in found[2], found)


def streams(pairs):
    return [word for pair in pairs for word in pair.streams_option()]


def check_refusals(deployment):
    done = deployment.cluster.farshore("plan", "switchover", "--streams", "R&D")
    expect("an ambiguous name lists its candidates", done.returncode == 3 and f"{RD}/R&D, {OPS}/R&D" in done.stdout,
           done.stdout)
    plan = json.loads(deployment.cluster.farshore("plan", "switchover", "--json", "--streams", "bell\\x07,BIDI").stdout)
    lacks = [row["lack"] or "" for row in plan["streams"]]
    expect("names with control characters are refused", len(lacks) == 2 and plan["exit_code"] == 2 and not plan["steps"]
           and all("control or invisible characters" in lack for lack in lacks), lacks, plan["steps"])


def lose_east(deployment):
    """Each origin takes one message that its mirror never gets."""
    cluster = deployment.cluster
    cluster.kill("west")
    for pair in PAIRS:
        deployment.publish(pair, "east")
    cluster.kill("east")
    cluster.start("west")
    cluster.wait_for_meta_leader()


def fail_over(deployment):
    """The run is killed after its first fence, resumed without two streams, and resumed again."""
    command = deployment.printed_command("failover", *streams(PAIRS), "--recipe", "restore")
    done = deployment.call(["/bin/sh", "-c", "exec " + command + " --parallel 1"], LD_PRELOAD=STOP_AT, FS_STOP_WHERE="behind",
                           FS_STOP_TEXT='"kind":"outcome","step":"fence.')
    expect("run failover is killed", done.returncode == -signal.SIGKILL, done.stdout, done.stderr)
    resume = ["run", "--resume", deployment.newest_run(), "--reason", "test"]
    done = deployment.cluster.farshore(*resume, "--skip", "R&D")
    expect("an ambiguous --skip lists its candidates", done.returncode == 64 and f"{OPS}/R&D" in done.stderr, done.stderr)
    by_key = f"{deployment.cluster.accounts[OPS].key}/R&D"
    done = deployment.cluster.farshore(*resume, "--skip", by_key, "--skip", PAIRS[3].origin)
    owners = [deployment.owner(pair) for pair in PAIRS]
    expect("both skipped streams stay, and the others move",
           owners == [[pair.origin if pair.account == OPS else pair.mirror] for pair in PAIRS], owners, done.stdout[-1500:])
    done = deployment.call(["/bin/sh", "-c", done.stdout.splitlines()[-1].removeprefix("To resume: ")])
    expect("the printed resume command ends DONE", done.returncode == 0, done.stdout[-1500:], done.stderr)
    for pair in PAIRS:
        deployment.expect(pair, pair.mirror, 2, "failed over")


def promote_by_sources(deployment):
    deployment.run("failover", *SOURCED.streams_option(), "--recipe", "sources")
    deployment.expect(SOURCED, SOURCED.mirror + "_DR", 2, "promoted by sources")


def fail_back(deployment):
    deployment.run("reopen", *UNFENCED.streams_option())
    expect("fenced", not deployment.owner(UNFENCED), deployment.owner(UNFENCED))
    deployment.cluster.start("east")
    retry("`plan return` shows every fence", lambda: json.loads(
        deployment.cluster.farshore("plan", "return", "--region", "east", "--json").stdout)["moment"] == "SHOWN")
    deployment.run("unfence", *UNFENCED.streams_option())
    deployment.expect(UNFENCED, UNFENCED.origin, 1, "unfenced")
    deployment.run("reconcile", *streams(PAIRS[:2]))
    for pair in PAIRS[:2]:
        expect(f"reconciled: {pair}", deployment.messages(pair, pair.mirror) == 3)
    deployment.run("failback", *streams(PAIRS))
    for pair in PAIRS:
        deployment.expect(pair, pair.origin, 4, "failed back")
    deployment.run("switchover", *streams(PAIRS))
    for pair in PAIRS:
        deployment.expect(pair, pair.mirror, 5, "switched over")


def main():
    with Testbed(accounts=(RD, OPS), has_tls=False, farshore=FARSHORE) as cluster:
        deployment = Deployment(cluster)
        for pair in (*PAIRS, SOURCED, UNFENCED, *UNSENDABLE):
            deployment.add(pair)
        for pair in (*PAIRS, SOURCED):
            deployment.publish(pair)
            retry(f"the mirror of {pair}", lambda pair=pair: deployment.messages(pair, pair.mirror) == 1)
        done = deployment.cluster.farshore("setup", "--yes")
        if done.returncode != 0:
            raise SystemExit(f"farshore setup failed:\n{done.stdout}{done.stderr}")
        cluster.spawn("observe")
        check_refusals(deployment)
        cluster.wait_until_saved()
        lose_east(deployment)
        fail_over(deployment)
        promote_by_sources(deployment)
        fail_back(deployment)
    finish()


if __name__ == "__main__":
    main()
