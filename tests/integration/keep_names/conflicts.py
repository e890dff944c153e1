#!/usr/bin/env python3
"""A conditional message that a write after the failover has overtaken is kept, with its successors, until it is asked for.

Usage: conflicts.py FARSHORE STOP_AT
"""
import base64
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys

import parts
from checks import check, retry
from deployment import ACCOUNT, Deployment
from gate import fail_over, unreplicated
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from operator_mode import write_private
from reclaim import wait_for_return
from restored import Gated, stored
from servers import server_version

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "domains"))
from leaf_deployment import Domains, require_domains

OF_SUBJECT, OF_STREAM = "Nats-Expected-Last-Subject-Sequence", "Nats-Expected-Last-Sequence"
ORIGINS = {"LEDGER": {"subjects": ["ledger.>"]}, "LOG": {"subjects": ["log.>"]}}
QUEUE = {"TASKS": {"subjects": ["tasks.>"], "retention": "workqueue"}}
FREE = ["a1", "b1", "b2", "b3", "c1"]  # of LEDGER: replicated, or without a conflict


class Interrupted(Gated):
    def stated(self, waive):
        return [*super().stated(waive), "G13"]  # the killed run stays unfinished


def put(site, region, subject, text, headers=None):
    """Returns the message's sequence."""
    block = "NATS/1.0\r\n" + "".join(f"{name}: {value}\r\n" for name, value in (headers or {}).items()) + "\r\n"
    with site.client(ACCOUNT, region, headers=True) as client:
        client.socket.settimeout(30)
        client.send(f"HPUB {subject} {client.inbox}.ack {len(block)} {len(block) + len(text)}\r\n{block}{text}\r\n")
        next(line for line in client.file if line.startswith(b"MSG"))
        return json.loads(client.file.readline())["seq"] or sys.exit(f"{text} was rejected")


def texts(site, stream):
    return [base64.b64decode(message["data"]).decode() for message in stored(site, stream)]


@contextlib.contextmanager
def unlinked(site):
    """As unreplicated(), across JetStream domains."""
    site.wait_until_saved()
    site.stall_link()
    yield
    site.lose("east")


def strand(site, cut_off=unreplicated):
    """Returns the sequence of the last replicated message of ledger.a."""
    a1, b1 = (put(site, "east", f"ledger.{key}", key + "1", {OF_SUBJECT: 0}) for key in "ab")
    site.wait_until_mirrored()
    with cut_off(site):
        retry("east", lambda: all(site.info(name, "east").get("cluster", {"leader": True}).get("leader") for name in site.origins))
        put(site, "east", "ledger.a", "a2 old", {OF_SUBJECT: a1})
        b2 = put(site, "east", "ledger.b", "b2", {OF_SUBJECT: b1})
        put(site, "east", "ledger.a", "a3 old")
        put(site, "east", "ledger.b", "b3", {OF_SUBJECT: b2})
        put(site, "east", "ledger.c", "c1")
        put(site, "east", "log.x", "plain")
        put(site, "east", "log.x", "second", {OF_STREAM: 1})
        put(site, "east", "log.y", "third")
        for key in "ab" if "TASKS" in site.origins else "":
            put(site, "east", f"tasks.{key}", key + " old", {OF_SUBJECT: 0})
    return a1


def check_held(site, suffix=""):
    ledger, log = texts(site, "LEDGER" + suffix), texts(site, "LOG" + suffix)
    check("only the conflicting version and its successor are left out", sorted(ledger) == sorted([*FREE, "a2 new"]), ledger)
    check("a condition on the stream holds back all later messages", log == ["new", "plain"], log)


def check_appended(site):
    site.finish("reconcile", "--append-conflicts", retry_on=AFTER_RESTART)
    ledger, log = texts(site, "LEDGER"), texts(site, "LOG")
    check("on request they are appended once, in order", len(ledger) == len(FREE) + 3 and ledger[-2:] == ["a2 old", "a3 old"]
          and log == ["new", "plain", "second", "third"], (ledger, log))
    check("the streams that kept them are gone", not any("REFUSED" in name for name in site.names()), site.names())


def stop_at(text, **more):
    return {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": text, "FS_STOP_WHERE": "before", **more}


def deleted(farshore):
    """From a gate's folders and then the tail mirror, which has lost the conditions."""
    with Interrupted(farshore, origins={**ORIGINS, **QUEUE}, consumers={("TASKS", "runner"): {}}) as site:
        a1 = strand(site)
        fail_over(site)
        put(site, "west", "ledger.a", "a2 new", {OF_SUBJECT: a1})
        put(site, "west", "log.z", "new")
        put(site, "west", "tasks.a", "a new", {OF_SUBJECT: 0})
        store = os.path.join(site.dir, site.regions["east"][0])
        retry("the gate", lambda: site.farshore("gate", "--store", store, "--region", "east").returncode == 0)
        wait_for_return(site)
        text = " ".join(site.farshore("plan", "reconcile").stdout.split())
        check("the plan says that a tail mirror may have lost the conditions", "may have lost conditions" in text, text)
        files = "--import", write_private(os.path.join(site.dir, "folders"), site.farshore("gate", "export", "--store", store).stdout)
        options = "--streams", "LEDGER", *files
        plan = site.plan("reconcile", *options, retry_on=AFTER_RESTART)
        subjects = {row["subject"]: row.get("conflicting") for row in plan["tails"][0]["subjects"]}
        check("the plan names the subject", subjects == {"ledger.a": 2, "ledger.b": None, "ledger.c": None}, plan["tails"])

        killed = site.farshore(*site.run_words("reconcile", plan, *options), env=stop_at('"conflicts"'))
        check("a run is killed before it has recorded the folder", killed.returncode < 0, killed)
        site.expire_lock()
        site.finish("reconcile", "--streams", "LEDGER", retry_on=AFTER_RESTART + AFTER_KILLED_RUN)
        check("the tail mirror alone does not append what was kept", "a2 old" not in texts(site, "LEDGER"), texts(site, "LEDGER"))

        result = site.finish("demote", *files, retry_on=AFTER_RESTART)
        check("the run names them", "CONFLICTING MESSAGES WERE NOT APPENDED" in result["text"]
              and "kept in FARSHORE_REFUSED_LEDGER: ledger.a (3), ledger.a (5)" in json.dumps(result), result)
        site.ask("STREAM.PURGE.TASKS", {"filter": "tasks.a"})  # a conflict outlives its cause
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check_held(site)
        check("a queue gets only the job without a conflict", texts(site, "TASKS") == ["b old"], texts(site, "TASKS"))
        check_appended(site)
        check("and the other one on request", texts(site, "TASKS") == ["b old", "a old"], texts(site, "TASKS"))


def fenced(farshore):
    """From fenced origins, which a reclaim then deletes. The conflicting write arrives after the comparison."""
    with Deployment(farshore, origins=ORIGINS, keeps_names=False, has_tails=False) as site:
        a1 = strand(site)
        fail_over(site)
        wait_for_return(site)
        for stream, write in (("LEDGER", ("ledger.a", "a2 new", {OF_SUBJECT: a1})), ("LOG", ("log.z", "new"))):
            os.mkfifo(hold := os.path.join(site.dir, stream + ".fifo"))
            plan = site.plan("reconcile", "--streams", stream, retry_on=AFTER_RESTART)
            check("nothing conflicts yet", plan["tails"][0]["conflicting"] == 0, plan["tails"])
            run = subprocess.Popen([farshore, "--config", site.config, *site.run_words("reconcile", plan, "--streams", stream)], text=True,
                                   env={**site.env, **stop_at("(each message's own)", FS_STOP_HOLD=hold)}, stdout=subprocess.PIPE)
            site.children.append(run)
            with open(retry("the run's first copy", lambda hold=hold: open_fifo(hold)), "wb"):
                put(site, "west", *write)
            text = " ".join(run.communicate(timeout=120)[0].split())
            check("the run notices the write", run.returncode == 0 and f"kept in {stream}:" in text, text)
        check_held(site, "_MIRROR")
        result = site.finish("reclaim", waive=["G4", "G33:*"], retry_on=AFTER_RESTART)
        check("the reclaim keeps them", "kept in FARSHORE_REFUSED_LEDGER" in json.dumps(result), result)
        check_held(site)
        checks = site.farshore("check", "--json").stdout
        check("check names the stream in which they wait", "FARSHORE_REFUSED_LEDGER" in checks and "did not append" in checks, checks)
        check_appended(site)


def too_large(farshore):
    """A message above the standby's max_payload stops the reconcile with its cause, and is not lost."""
    with Deployment(farshore, origins=ORIGINS, keeps_names=False, has_tails=False) as site:
        with unreplicated(site):
            retry("east", lambda: site.info("LOG", "east").get("cluster", {"leader": True}).get("leader"))
            put(site, "east", "log.x", "x" * 200_000, {"Trace": "t" * 8_000})
        fail_over(site)
        wait_for_return(site)
        server = site.regions["west"][0]
        path = pathlib.Path(site.dir, server + ".conf")
        config = path.read_text(encoding="utf-8")

        def set_limit(limit):
            path.write_text(f"{config}\nmax_payload: {limit}\n", encoding="utf-8")
            site.running[server].send_signal(signal.SIGHUP)

        for limit in (204_000, 65_536):  # only its headers take the message over the first limit
            set_limit(limit)
            refused = site.execute(site.plan("reconcile", "--streams", "LOG", retry_on=AFTER_RESTART), "--streams", "LOG")
            check(f"the run names max_payload, at {limit}",
                  refused.returncode != 0 and "max_payload" in refused.stdout + refused.stderr, refused)
        set_limit("1MB")
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the message arrives", texts(site, "LOG_MIRROR") == ["x" * 200_000])


def across_domains(farshore):
    require_domains()
    with Domains(farshore, origins=ORIGINS, hub="west") as site:
        a1 = strand(site, unlinked)
        site.finish("failover", waive=["G4", "G60"], retry_on=AFTER_LOSS)
        site.heal_link()
        put(site, "west", "ledger.a", "a2 new", {OF_SUBJECT: a1})
        put(site, "west", "log.z", "new")
        site.bring_back("east")
        retry("the fences", lambda: all("_FENCED" in site.info(name, "east")["config"]["subjects"][0] for name in ORIGINS))
        result = site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the run names them", "CONFLICTING MESSAGES WERE NOT APPENDED" in result["text"], result)
        check_held(site)
        check_appended(site)


def open_fifo(path):
    """None while it has no reader."""
    try:
        return os.open(path, os.O_WRONLY | os.O_NONBLOCK)
    except OSError:
        return None


if __name__ == "__main__":
    if server_version() < (2, 12):
        print("this test promotes mirrors in place, which needs nats-server 2.12: skipped")
        sys.exit(77)
    for part in parts.select([deleted, fenced, too_large, across_domains]):
        part(sys.argv[1])
