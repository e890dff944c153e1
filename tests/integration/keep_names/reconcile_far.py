#!/usr/bin/env python3
"""A reconcile from afar works on its streams side by side, downloads each payload once, and shows its progress.

Usage: reconcile_far.py FARSHORE
"""
import collections
import contextlib
import json
import pathlib
import subprocess
import sys
import time

from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from gate import fail_over, unreplicated
from guards import AFTER_RESTART
from reclaim import wait_for_return
from relay import Distant
from unrecovered import rewritten

BUCKET, KEYS, FEW = "KV_PREFS", 20, 2
Command = collections.namedtuple("Command", "code out err seconds peak_mib read_mb")


class Site(Distant, Deployment):
    """Streams S00 and so on, and a bucket. S00 is the large one."""

    def __init__(self, farshore, streams):
        self.streams = [f"S{number:02}" for number in range(streams)]
        origins = {**{name: {"subjects": [name + ".>"]} for name in self.streams}, BUCKET: ORIGINS[BUCKET]}
        super().__init__(farshore, origins=origins)

    def strand(self, replicated, stranded, size, few=FEW):
        """Fails over, and lets east return with unreplicated messages in every tail mirror. Returns each stream's full count."""
        self.fill("S00.early", replicated, size)
        with unreplicated(self):
            self.fill("S00.late", stranded, size)
            for number in range(KEYS):
                self.publish(f"$KV.PREFS.key{number}", ["old"], "east")
            for name in self.streams[1:]:
                self.fill(name + ".late", few, min(size, 500))
            retry("the tail mirror of S00", lambda: self.request("$JS.API.STREAM.INFO.FARSHORE_TAIL_S00", region="east")
                  .get("state", {"messages": 0})["messages"] == replicated + stranded)
        fail_over(self)
        for name in self.streams:
            self.publish(name + ".new", ["new"])
        wait_for_return(self)
        self.plan("reconcile", retry_on=AFTER_RESTART)
        return {**dict.fromkeys(self.streams, few + 1), "S00": replicated + stranded + 1}

    def measure(self, *words):
        """Nearly all that the command reads comes from its TLS connections."""
        out, err = pathlib.Path(self.dir, "out"), pathlib.Path(self.dir, "err")
        began, figures = time.time(), {"VmHWM:": 0, "rchar:": 0}
        with out.open("w", encoding="utf-8") as stdout, err.open("w", encoding="utf-8") as stderr:
            process = subprocess.Popen([self.program, "--config", self.config, *words], env=self.env, stdin=subprocess.DEVNULL,
                                       stdout=stdout, stderr=stderr)
        self.children.append(process)
        while process.poll() is None:
            with contextlib.suppress(OSError):
                for name in ("status", "io"):
                    rows = map(str.split, pathlib.Path(f"/proc/{process.pid}/{name}").read_text(encoding="utf-8").splitlines())
                    figures.update({row[0]: int(row[1]) for row in rows if row[0] in figures})
            time.sleep(0.05)
        return Command(process.returncode, out.read_text(encoding="utf-8"), err.read_text(encoding="utf-8"), time.time() - began,
                       figures["VmHWM:"] / 1024, figures["rchar:"] / 1e6)

    def reconcile(self):
        """Returns the two commands. Meanwhile an application rewrites a key that also has an unreplicated value."""
        with rewritten(self, "$KV.PREFS.key0", 0.05):
            plan = self.measure("plan", "reconcile", "--json")
            run = self.measure(*self.run_words("reconcile", json.loads(plan.out)))
        check("the reconcile is DONE", run.code == 0, run)
        return plan, run

    def check_counts(self, counts):
        found = {name: self.info(name)["state"]["messages"] for name in counts}
        check("each message is stored once", found == counts, found)
        values = self.payloads(BUCKET)
        check("the other keys are back, and the busy key has only new values", values.count('"old"') == KEYS - 1, values)


@contextlib.contextmanager
def overheard(site):
    """Yields a list, which at the end has the subjects of the requests that create or delete consumers, in order."""
    subjects = []
    with contextlib.closing(site.client(ACCOUNT, "east")) as client:
        client.send("SUB $JS.API.CONSUMER.CREATE.* 2\r\nSUB $JS.API.CONSUMER.DELETE.*.* 3\r\n")
        yield subjects
        client.send("PING\r\n")
        while (line := client.file.readline().decode()) not in ("PONG\r\n", ""):
            if line.startswith("MSG"):
                subjects.append(line.split()[1])


def main():
    replicated, stranded, size = 2000, 1000, 10000
    with Site(sys.argv[1], streams=11) as site:
        counts = site.strand(replicated, stranded, size, few=10)  # too many to be read without a consumer
        site.set_distance(regions=0, operator=0.5)  # so that the counting outlasts the 2 s between two lines of progress
        with overheard(site) as requests:
            plan, run = site.reconcile()
        site.check_counts(counts)

        check("a stream with one new message is compared without a consumer",
              not any(subject.split(".")[4] in site.streams for subject in requests), requests)
        check("the returned region has a lock stream again", "config" in site.info("FARSHORE_LOCK_east", "east"))
        subjects = [subject for subject in requests if ".FARSHORE_TAIL_" in subject]
        verbs = [subject.split(".")[3] for subject in subjects]
        check("the plan reads the streams side by side", verbs.index("DELETE") > len(site.origins) / 2, subjects)
        in_run = verbs[2 * len(site.origins):]
        check("so does the run", in_run.index("DELETE") > len(site.origins) / 2, subjects)
        check("a tail mirror is read once by the plan, and once by the run",
              subjects.count("$JS.API.CONSUMER.CREATE.FARSHORE_TAIL_S00") == 2, subjects)
        payloads_mb = stranded * size / 1e6
        check("the plan downloads no payloads", plan.read_mb < payloads_mb / 2, plan.read_mb)
        check("the run downloads the missing ones once", payloads_mb < run.read_mb < payloads_mb * 1.5, run.read_mb)
        tail = next(tail for tail in json.loads(plan.out)["tails"] if tail["stream"] == "FARSHORE_TAIL_S00")
        check("the plan counts them", tail["missing"] == stranded, tail)
        check("the plan reports its progress", f"of {len(site.origins)} streams done" in plan.err, plan.err)


if __name__ == "__main__":
    main()
