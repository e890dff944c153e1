#!/usr/bin/env python3
"""Makes tests/fixtures/7597419c. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures.py FARSHORE STOP_AT
    FARSHORE is built from commit 7597419c. continued.py has the tests with servers.
"""
import base64
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

from story import FIXTURES_0_3_0 as FIXTURES
from story import ORIGINS, STRANDED, fill, identities

# isort: split
from checks import check
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import Domains
from on_call import Hold, Incident

HOST = "ops-1"  # journals store the host name


def save(name, value):
    (FIXTURES / name).write_text(json.dumps(value, indent=1) + "\n", encoding="utf-8")


def save_journal(name, state):
    (journal,) = Path(state, "farshore", "runs").glob("*.jsonl")
    shutil.copyfile(journal, FIXTURES / name)


def read_moves(site):
    """The move records, and their summary in the state bucket."""
    return {subject: base64.b64decode(site.ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject})["message"]["data"]).decode()
            for stream, subject in (("FARSHORE_JOURNAL", "farshore.journal.moves"), ("KV_FARSHORE_STATE", "$KV.FARSHORE_STATE.moves"))}


def super_cluster(farshore, stop_at):
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        fill(site)
        own = identities(site, ("west",))
        site.lose("west")
        site.publish("orders.new", STRANDED, "east")
        time.sleep(2)  # for the tail mirror
        site.kill("east")
        site.start("west")
        site.wait_for_meta_leader()
        machine, hold = site.machine(), Hold(site, "promote.JOBS_MIRROR")
        run = machine.begin("failover", waive=["G4", "G23:JOBS"], retry_on=AFTER_LOSS + AFTER_RESTART, more=("--parallel", "1"), hold=hold)
        save("failover.json", {**own, "moves": read_moves(site)})
        hold.release()
        check("the failover is DONE", run.wait().code == 0, run.text)
        save_journal("failover.journal", machine.state)

        def gate(*words):
            return subprocess.run([os.path.abspath(farshore), "--config", site.config, "gate", *words, "--store", "east-n1"], cwd=site.dir,
                                  env=site.env, stdout=subprocess.PIPE, check=True).stdout
        gate("--region", "east", "--name", "east-n1")
        (FIXTURES / "export.jsonl").write_bytes(gate("export"))
        shutil.copytree(Path(site.dir, "east-n1", "set-aside", "streams"), FIXTURES / "set-aside" / "streams")


def domains(farshore, _stop_at):
    with Domains(farshore, origins=ORIGINS) as site:
        fill(site)
        own = identities(site, ("east", "west"))
        site.stall_link()
        site.publish("orders.new", STRANDED, "east")
        site.lose("east")
        site.finish("failover", waive=["G4", "G23:JOBS", "G60"], retry_on=AFTER_LOSS)
        save("domains.json", own)
        save_journal("domains.journal", site.env["XDG_STATE_HOME"])


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    for part in (super_cluster, domains):
        part(*sys.argv[1:])


if __name__ == "__main__":
    main()
