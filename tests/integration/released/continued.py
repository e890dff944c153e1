#!/usr/bin/env python3
"""This version continues what 0.3.0 and 0.4.0 began: tests/fixtures/7597419c and 2a889339.

The requests in a release's journal are sent again, up to the step at which the run is to have died. That leaves the servers as
the release left them, and the journal's lines up to there are what a killed run leaves.

Usage: continued.py FARSHORE STOP_AT
"""
import datetime
import json
import os
import re
import sys
import time

from story import ACKED, CONSUMERS, FIXTURES_0_3_0, FIXTURES_0_4_0, MESSAGES, ORIGINS, REFUSED, STRANDED, SUBJECTS, fill, identities, take

# isort: split
import parts
from checks import check, retry
from gate import pass_gates
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART, obstacles
from leaf_deployment import ACCOUNT, PAIRS, Domains
from on_call import DONE, FAILED_OVER, HOME, Incident
from operator_mode import write_private
from released_runs import copy_to_stream, seal, store_in_file
from servers import server_version


def spellings(created):
    """Of a server's time: its own, in nanoseconds since 1970, and as a journal has it."""
    seconds, _, fraction = created.rstrip("Z").partition(".")
    fraction = fraction.ljust(9, "0")
    return created, f"{datetime.datetime.fromisoformat(seconds + 'Z').timestamp():.0f}{fraction}", f"{seconds}.{fraction[:3]}Z"


def now():
    return f"{datetime.datetime.now(datetime.UTC):%FT%T.%f}"[:-3] + "Z"


def redate(messages):
    """A fixture's messages would be older than their stream's max_age."""
    return re.sub(r'(?<="time":")[^"]+', now(), messages)


def load(name, folder=FIXTURES_0_4_0):
    return json.loads((folder / name).read_text(encoding="utf-8"))


def send(site, subject, body):
    client = site.client(ACCOUNT, "west")
    client.send(f"PUB {subject} _INBOX.unread {len(body.encode())}\r\n{body}\r\n")
    client.request("$JS.API.INFO", {})  # so that it has arrived
    client.close()


class Release:
    """The fixtures, with this deployment's account key and creation times. Create it while both regions run."""

    def __init__(self, site, name, regions, folder=FIXTURES_0_3_0):
        self.site, self.name, self.folder = site, name, folder
        old, own = load(f"{name}.json", folder), identities(site, regions)
        self.words = {old["account_key"]: own["account_key"]}
        for stream, created in old["created"].items():
            self.words.update(zip(spellings(created), spellings(own["created"][stream]), strict=True))

    def read(self, file):
        text = (self.folder / file).read_text(encoding="utf-8")
        return re.sub("|".join(map(re.escape, self.words)), lambda match: self.words[match[0]], text)

    def replay(self, last_step=None):
        """Up to that step's outcome. Returns the run's id and its journal, with today's times."""
        texts, lines = self.read(f"{self.name}.journal").splitlines(), []
        is_answered = {line["request"]: line["outcome"] == "OK" for line in map(json.loads, texts) if line["kind"] == "answer"}
        for text in texts:
            text = re.sub(r'(?<=\\"at\\\\\\":)\d+', str(time.time_ns()), text)  # in the record of a promotion
            line = json.loads(text)
            lines.append(text.replace(line["at"], now(), 1))
            if line.get("subject", "").endswith(".KV_FARSHORE_LOCK"):
                continue  # today's `setup` has closed the release's lock bucket
            if line["kind"] == "intent" and is_answered[line["request"]]:
                self.site.ask(line["subject"].removeprefix("$JS.API."), json.loads(line["body"]) if line.get("body") else None)
            elif line["kind"] == "intent":  # for a dead stream: the meta group applies it, and no server responds
                send(self.site, line["subject"], line.get("body", ""))
            elif line.get("name") == "drained":
                name = line["step"].removeprefix("drain.").removesuffix("_MIRROR")
                retry(f"the copy of {name}", lambda name=name: self.site.info(name)["state"]["last_seq"] == len(MESSAGES))
            elif line["kind"] == "outcome" and line["step"] == last_step:
                break
        return json.loads(texts[0])["run"], seal(lines)


def texts_of(site, name, region="west"):
    return [json.loads(payload) for payload in site.payloads(name, region)]


def lose_east(site):
    site.lose("east")
    site.plan("failover", retry_on=AFTER_LOSS)  # the release could not have begun earlier


def by_resume(site, run, lines):
    machine = site.machine()
    store_in_file(site, machine, run, lines)
    return machine.resume(run)


def by_plan(site, _run, _lines):
    return site.machine().begin("reclaim", waive=["G13", "G23:JOBS"])


def killed(farshore, stop_at, step, finish):
    """After the release has died, each stream gets one more message."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        fill(site)
        site.remember_configs()
        release = Release(site, "failover", ["west"])
        lose_east(site)
        for subject, body in json.loads(release.read("failover.json"))["moves"].items():
            send(site, subject, body)
        run, lines = release.replay(step)
        copy_to_stream(site, run, lines)
        written = {name: [] if step == f"fence.{name}_MIRROR" else ["after"] for name in ORIGINS}
        for name, bodies in written.items():
            site.publish(SUBJECTS[name], bodies)
        command = finish(site, run, lines)
        check("this version finishes the failover", command.code == DONE, command.text)
        site.check_goal(FAILED_OVER)
        for name, kept in (("ORDERS", MESSAGES), ("JOBS", MESSAGES[ACKED:])):
            check(f"{name} has each message once", texts_of(site, name) == kept + written[name], texts_of(site, name))
            check(f"its consumer resumes after message {ACKED}", take(site, name, 1) == [ACKED + 1])
            check(f"{name} accepts writes", site.publish(SUBJECTS[name], ["later"])["stream"] == name)


def exported(farshore, stop_at):
    """The release has finished. The stranded messages are only in its gate's export."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        fill(site)
        site.remember_configs()
        release = Release(site, "failover", ["west"])
        messages = redate(release.read("export.jsonl"))
        lose_east(site)
        release.replay()
        site.check_goal(FAILED_OVER)
        pass_gates(site)
        site.start("east")
        export = write_private(os.path.join(site.dir, "export.jsonl"), messages)
        site.finish("failback", "--import", export, waive=["G13", "G37:JOBS"], retry_on=AFTER_RESTART)
        site.check_goal(HOME)
        check("each stranded message is back once", texts_of(site, "ORDERS") == MESSAGES + STRANDED, texts_of(site, "ORDERS"))


def across_domains(farshore, _stop_at, folder=FIXTURES_0_3_0):
    """The journal is lost, so only the release's notes on the servers have the boundaries."""
    with Domains(farshore, origins=ORIGINS) as site:
        fill(site)
        release = Release(site, "domains", ["east", "west"], folder)
        for region in filter(site.has_pairs, ("east", "west")):
            site.ask("STREAM.DELETE." + PAIRS, region=region)
        for region, config in load("domains.json", folder).get("pairs_after_setup", {}).items():  # 0.3.0 had no such stream
            site.ask("STREAM.CREATE." + PAIRS, config, region)
        site.stall_link()
        site.publish("orders.new", STRANDED, "east")
        lose_east(site)
        release.replay()
        site.heal_link()  # not earlier, or the relay would still deliver what it holds
        site.publish("orders.new", ["after"])
        check("a watchdog starts", (started := site.farshore("keep", "--detach", "east")).returncode == 0, started)
        site.bring_back("east")
        retry("the fences", lambda: all(site.info(name, "east")["config"]["subjects"] == [f"_FENCED.{name}.>"] for name in ORIGINS), 30)
        site.finish("failback", waive=["G13", "G37:JOBS", "G63"], retry_on=AFTER_RESTART)
        for name, wanted in (("ORDERS", [*MESSAGES, "after", *STRANDED]), ("JOBS", MESSAGES[ACKED:])):
            check(f"{name} is back in east with each message once", texts_of(site, name, "east") == wanted, texts_of(site, name, "east"))
            check("its consumer keeps its position", site.ask(f"CONSUMER.INFO.{name}.{CONSUMERS[name]}", region="east")["num_pending"]
                  == len(wanted) - ACKED * (name == "ORDERS"))
            for region in ("east", "west"):
                metadata = site.info(name, region)["config"]["metadata"]
                check(f"the release's record is gone from {region}", "farshore.promoted" not in metadata, metadata)


def pairs(farshore, stop_at):
    """As across_domains, with the stream of notes and reservations of 0.4.0."""
    across_domains(farshore, stop_at, FIXTURES_0_4_0)


def locks(site):
    """0.4.0 has set the deployment up, and one of its runs holds the lock."""
    streams = load("locks.json")
    for name, stream in streams.items():
        site.ask("STREAM.UPDATE." + name, stream["config"])
    check("`setup` has nothing to change", (done := site.farshore("setup", "--tail-mirrors")).returncode == 0, done)
    for stream in streams.values():
        for subject, body in stream["messages"].items():
            if not subject.endswith(".lock"):  # only the regions' streams have the lock
                send(site, subject, body.replace(json.loads(body)["at"], now()))
    stop = obstacles(site.json("plan", "switchover")).get("G6", "")
    check("the plan names the holder", "ops-1" in stop, stop)
    site.expire_lock()


def refused(site):
    """A demote of 0.4.0 has kept a message that ORDERS refused."""
    fill(site)
    stream = load("refused.json")
    site.ask("STREAM.CREATE." + stream["config"]["name"], stream["config"])
    for subject, body in stream["messages"].items():
        send(site, subject, redate(body))
    site.finish("reconcile", retry_on=AFTER_KILLED_RUN)
    check("the message is delivered once", texts_of(site, "ORDERS") == [*MESSAGES, REFUSED], texts_of(site, "ORDERS"))
    check("the stream that kept it is gone", stream["config"]["name"] not in site.names())


def own_streams(farshore, stop_at):
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        locks(site)
        refused(site)


def main():
    # A promotion here is that of the new stream.
    kills = [("fence.JOBS_MIRROR", by_resume), ("fence.JOBS_MIRROR", by_plan), ("promote.JOBS_MIRROR", by_plan),
             ("promote.ORDERS_MIRROR", by_resume)]
    chosen = parts.select([*((killed, *kill) for kill in kills),
                           *((play,) for play in (exported, across_domains, pairs, own_streams))])
    if server_version() < (2, 15):
        print("the release sent these requests to nats-server 2.15: skipped")
        sys.exit(77)
    for play, *arguments in chosen:
        play(*sys.argv[1:3], *arguments)


if __name__ == "__main__":
    main()
