#!/usr/bin/env python3
"""Makes tests/fixtures/eee7351d. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures_0_5_0.py FARSHORE
    FARSHORE is built from commit eee7351d. taken_over.py has the tests with servers, and tests/compat the others.
"""
import base64
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from story import FIXTURES_0_5_0 as FIXTURES

# isort: split
import parts
from checks import check, finish, retry
from conflicts import OF_SUBJECT, ORIGINS, check_appended, check_held, put, strand
from follow import TAIL, log_of, set_up, wait_for
from gate import fail_over
from guards import AFTER_LOSS, AFTER_RESTART
from make_fixtures import HOST
from orphans import add_bucket, add_worker, alarms_of, begin_with_buckets, delete, snapshots, wait_for_status, work
from reclaim import wait_for_return
from restored import Gated, stored
from testbed import Testbed

IMPORTS = "/srv"  # a private mount, because a journal stores the whole path of an imported file
STATE_KEYS = ("observer", "streams", "consumers", "servers", "verdicts")


def save(name, value):
    (FIXTURES / name).write_text(json.dumps(value, indent=1) + "\n", encoding="utf-8")


def save_newest(site, pattern, name):
    """Of the files in farshore's state folder."""
    shutil.copyfile(max(Path(site.env["XDG_STATE_HOME"], "farshore").glob(pattern), key=os.path.getmtime), FIXTURES / name)


def end(observer):
    observer.terminate()
    observer.wait()


def read_state(client, key):
    reply = client.must("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE." + key})
    return base64.b64decode(reply["message"]["data"])


def recreate_bucket(site, east, west):
    """The log of this observer names the snapshot's folder, so its recording is not kept."""
    observer = site.spawn("observe")
    delete(east, "KV_T_AGAIN")
    add_bucket(east, "T_AGAIN", token="new")
    retry("the snapshot", lambda: "its snapshot is in" in log_of(observer), 120)
    wait_for(west, "KV_T_AGAIN_MIRROR", TAIL + "KV_T_AGAIN")
    wait_for_status(site, "a status without problems", lambda status: status["exit_code"] == 0)
    end(observer)
    (folder,) = snapshots(site)
    shutil.copytree(Path(folder).parents[1], FIXTURES / "deleted")


def observer(farshore):
    """Of three buckets, one is created again and one is deleted. A work queue loses its consumer, and its mirror takes two jobs."""
    with Testbed.blank(farshore) as site:
        east, west = begin_with_buckets(site, "T_LIVE", "T_GONE", "T_AGAIN")
        recreate_bucket(site, east, west)
        east.add("JOBS", "east", subjects=["jobs.>"], retention="workqueue")
        add_worker(east)
        set_up(site, "--tail-mirrors")
        east.publish("jobs.a", 3)
        work(east, 3)
        process = site.observe()
        delete(east, "KV_T_GONE")
        wait_for_status(site, "the kept mirror", lambda status: status["kept_mirrors"])
        east.must("$JS.API.CONSUMER.DELETE.JOBS.worker")
        east.publish("jobs.a", 2)
        retry("the alarm", lambda: "has no consumer for jobs.>" in log_of(process))
        add_worker(east)
        status = wait_for_status(site, "the advice", lambda status: "requeue the jobs" in status["next"]["text"])
        check("the only alarm is that of the queue", alarms_of(status) == [("JOBS TAKEN", "JOBS")], status)
        retry("the stored alarm", lambda: b'"taken_after_seq":3' in read_state(west, "streams"))
        (FIXTURES / "bucket").mkdir()
        for key in STATE_KEYS:
            (FIXTURES / "bucket" / f"{key}.jsonl").write_bytes(read_state(west, key))
        end(process)
        save_newest(site, "recordings/*.frec", "observer.frec")
        names = ["KV_T_LIVE", *(name for bucket in ("KV_T_LIVE", "KV_T_GONE") for name in (bucket + "_MIRROR", TAIL + bucket))]
        save("marks.json", {name: west.info(name) for name in names})


def notes(farshore):
    """SAME is created again with the same messages, and compared. LARGE fails over, and its reservation does not fit twice."""
    with Testbed.blank(farshore) as site:
        site.super_cluster()
        site.configure(failover={"keep_names": True})
        east, west = site.client("app", "east"), site.client("app", "west")
        east.add("LARGE", "east", subjects=["large"], max_bytes=1400 << 20)
        east.add("SAME", "east", subjects=["same"])
        for subject in ("large", "same"):
            east.publish(subject, 3)
        set_up(site, "--tail-mirrors", "--tail-mirror-size", "1MiB")
        west.wait_for_sequence("SAME_MIRROR", 3)
        delete(east, "SAME")
        east.add("SAME", "east", subjects=["same"])
        east.publish("same", 4)
        site.finish("repair", "--streams", "SAME", retry_on=AFTER_RESTART)
        compared = {name: west.info(name) for name in ("SAME", "SAME_MIRROR")}
        delete(west, "SAME", "SAME_MIRROR", TAIL + "SAME")
        process = site.observe()
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        save("notes.json", {**compared, "LARGE_MIRROR": west.info("LARGE_MIRROR")})
        save_newest(site, "runs/*failover*.jsonl", "failover.journal")
        retry("the observer's report of the failover", lambda: re.search(r"failover .*DONE|failed over", log_of(process)))
        end(process)
        save_newest(site, "recordings/*.frec", "failover.frec")
        save("failover.json", json.loads(site.farshore("export", FIXTURES / "failover.frec", "--format", "json").stdout))


def conflicts(farshore):
    """A demote imports a gate's folders, and holds back what the writes after the failover have overtaken."""
    with Gated(farshore, origins=ORIGINS) as site:
        store, folders, export = Path(site.dir, "east-n1"), Path(IMPORTS, "folders.jsonl"), Path(site.dir, "conflicts.jsonl")
        a1 = strand(site)
        fail_over(site)
        put(site, "west", "ledger.a", "a2 new", {OF_SUBJECT: a1})
        put(site, "west", "log.z", "new")
        retry("the gate", lambda: site.farshore("gate", "--store", store, "--region", "east").returncode == 0)
        wait_for_return(site)
        folders.write_text(site.farshore("gate", "export", "--store", store).stdout, encoding="utf-8")
        site.finish("demote", "--import", folders, retry_on=AFTER_RESTART)
        check_held(site)
        save_newest(site, "runs/*demote*.jsonl", "demote.journal")
        check("the export succeeds", (done := site.farshore("run", "reconcile", "--export", export)).returncode == 0, done)
        shutil.copyfile(export, FIXTURES / "conflicts.jsonl")
        plan = site.plan("reconcile", "--append-conflicts", retry_on=AFTER_RESTART)
        held = {name: {"config": site.info(name)["config"], "messages": stored(site, name)} for name in site.names() if "REFUSED" in name}
        save("conflicts.json", {"streams": held, "confirm": plan["confirm"],
                                "words": site.run_words("reconcile", plan, "--append-conflicts")})
        check_appended(site)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        script = f'hostname {HOST} && mount -t tmpfs none {IMPORTS} && exec "$@"'
        namespace = ["unshare", "--map-root-user", "--uts", "--mount", "sh", "-c", script, "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    farshore = os.path.abspath(sys.argv[1])
    for part in parts.select([observer, notes, conflicts]):
        part(farshore)
    for path in filter(Path.is_file, FIXTURES.rglob("*")):
        data = subprocess.run(["zstdcat", "-f", path], capture_output=True, check=True).stdout
        check(f"{path.name} names no folder of this machine", tempfile.gettempdir().encode() + b"/" not in data)
    finish()


if __name__ == "__main__":
    main()
