#!/usr/bin/env python3
"""The runs in tests/fixtures/883cff82, which that release was killed in, and the state of the servers that they left.

Usage: released_runs.py FARSHORE STOP_AT
    Makes the fixtures; FARSHORE is built from commit 883cff82. They record what was released, so never make them again
    to let a test pass. resumed.py resumes them.
"""
import datetime
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

from checks import check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS, AFTER_RESTART
from on_call import DONE, KILLED, OWN_STREAMS, STREAMS, TAIL, Incident
from operator_mode import write_private
from servers import Client, die_with_parent

FIXTURES = Path(__file__).resolve().parents[2] / "fixtures" / "883cff82"
HOST = "ops-1"  # journals store the host name
LAB = {"servers": 1, "origins": {name: STREAMS[name] for name in ("ORDERS", "JOBS")}}
SUBJECTS = {"ORDERS": "orders.new", "JOBS": "jobs.mail"}
MESSAGES = [f"before-{number}" for number in range(10)]
WAIVERS = ("G23:JOBS", "G37:JOBS")
KILLED_AT = {"failover": "erase.JOBS", "failback": "delete-mirror.JOBS"}


def fill(site):
    for subject in SUBJECTS.values():
        site.publish(subject, MESSAGES)


def prepare_outage(site):
    fill(site)
    site.wait_until_mirrored()
    retry("the tail mirrors", lambda: all(site.info(TAIL + name)["state"]["messages"] == len(MESSAGES) for name in site.origins))
    site.wait_until_saved()
    site.lose_primary()


# ---- using the fixtures ----


def read_state(verb):
    return json.loads((FIXTURES / f"{verb}.streams.json").read_text(encoding="utf-8"))


def build_failover(site):
    """East dies with the same messages, and the streams get the configs that the release had sent."""
    prepare_outage(site)
    configs = read_state("failover")["streams"]
    site.request("$JS.API.STREAM.DELETE.JOBS")
    retry("the deletion of JOBS", lambda: set(site.names()) == {*configs, *OWN_STREAMS})
    for name in sorted(configs, key=lambda name: name.endswith("_MIRROR")):  # an origin's subjects must be free for its mirror
        if name.endswith("_MIRROR"):
            site.ask("STREAM.UPDATE." + name, configs[name])
        else:
            site.request("$JS.API.STREAM.UPDATE." + name, configs[name])  # the meta group applies it, and no server responds


def build_failback(site):
    """Each stream is created anew, and then an observer starts that has never seen the old ones."""
    site.kill_observer()
    for name in set(site.names()) - set(OWN_STREAMS):
        site.ask("STREAM.DELETE." + name)
    site.ask("STREAM.PURGE.KV_FARSHORE_STATE")
    state = read_state("failback")
    for name, config in sorted(state["streams"].items(), key=lambda item: item[0] not in site.origins):
        site.ask("STREAM.CREATE." + name, config)
    for name, consumers in state["consumers"].items():
        for consumer, config in consumers.items():
            site.ask(f"CONSUMER.DURABLE.CREATE.{name}.{consumer}", {"stream_name": name, "config": config})
    fill(site)
    site.observer = subprocess.Popen([site.program, "--config", site.config, "observe"], env=site.env, stdout=subprocess.DEVNULL,
                                     preexec_fn=die_with_parent)
    site.children.append(site.observer)
    retry("the observer", lambda: site.json("status")["observer"]["state"] == "ALIVE")


def journal_for(site, verb):
    """The run's id, and its lines with this deployment's account key and identity, sealed again."""
    text = (FIXTURES / f"{verb}.journal").read_text(encoding="utf-8")
    begin = json.loads(text.partition("\n")[0])
    created = datetime.datetime.fromisoformat(site.info("KV_FARSHORE_LOCK")["created"])
    text = text.replace(f'"cluster":"{begin["cluster"]}"', f'"cluster":"{created:%FT%T}.{created.microsecond // 1000:03}Z"')
    text = text.replace(read_state(verb)["account_key"], site.accounts[ACCOUNT].key)
    return begin["run"], seal(text.splitlines())


def seal(edited):
    lines, chain = [], "0" * 64
    for line in edited:
        body = line.rpartition(',"chain":"')[0]
        chain = hashlib.sha256((chain + body).encode()).hexdigest()
        lines.append(f'{body},"chain":"{chain}"}}\n')
    return lines


def store_in_file(_site, machine, run, lines):
    write_private(os.path.join(machine.state, "farshore", "runs", run + ".jsonl"), "".join(lines))


def store_in_stream(site, _machine, run, lines):
    """No step of that release waited for the copy, so it lacks the last request."""
    last = max(number for number, line in enumerate(lines) if json.loads(line)["kind"] == "intent")
    copy_to_stream(site, run, lines[:last])


def copy_to_stream(site, run, lines):
    client = Client(site.ports["west-n1"]["client"], creds=site.accounts[ACCOUNT].creds, ca=site.ca, headers=True)
    for number, line in enumerate(lines, 1):
        header = f"NATS/1.0\r\nNats-Msg-Id: {run}:{number}\r\n\r\n"
        client.send(f"HPUB farshore.journal.{run} {len(header)} {len((header + line).encode())}\r\n{header}{line}\r\n")
    retry("the journal's copy", lambda: site.info("FARSHORE_JOURNAL")["state"]["messages"] >= len(lines))
    client.close()


# ---- making the fixtures ----


def kill_and_save(site, verb):
    machine = site.machine()
    command = machine.begin(verb, waive=WAIVERS, retry_on=AFTER_LOSS + AFTER_RESTART, more=("--parallel", "1"),
                            stop={**site.killed_at(KILLED_AT[verb]), "FS_STOP_WHERE": "behind"})
    check(f"the {verb} is killed after {KILLED_AT[verb]}", command.code == KILLED, command.text)
    shutil.copyfile(Path(machine.state, "farshore", "runs", machine.last_run() + ".jsonl"), FIXTURES / f"{verb}.journal")
    machine.lose()
    if verb == "failover":  # the configs of east's streams can be read only there
        site.return_primary()
        retry("the fence", lambda: site.info("ORDERS")["config"]["subjects"] != STREAMS["ORDERS"]["subjects"])
        retry("the held tail mirrors", lambda: not any(site.info(TAIL + name)["config"].get("sources") for name in site.origins))
    streams = {name: site.info(name)["config"] for name in sorted(set(site.names()) - set(OWN_STREAMS))}
    consumers = {name: {consumer: site.ask(f"CONSUMER.INFO.{name}.{consumer}")["config"] for consumer in site.consumers[name]}
                 for name in site.origins if verb == "failback"}
    state = {"account_key": site.accounts[ACCOUNT].key, "streams": streams, "consumers": consumers}
    (FIXTURES / f"{verb}.streams.json").write_text(json.dumps(state, indent=1) + "\n", encoding="utf-8")
    for path in FIXTURES.glob(verb + ".*"):
        check(f"{path.name} names no folder", not re.search(re.escape(site.dir), path.read_text(encoding="utf-8")))


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    with Incident(*sys.argv[1:], **LAB) as site:
        prepare_outage(site)
        kill_and_save(site, "failover")
    with Incident(*sys.argv[1:], **LAB) as site:
        prepare_outage(site)
        command = site.machine().begin("failover", waive=WAIVERS, retry_on=AFTER_LOSS)
        check("the failover is DONE", command.code == DONE, command.text)
        site.return_primary()
        kill_and_save(site, "failback")


if __name__ == "__main__":
    main()
