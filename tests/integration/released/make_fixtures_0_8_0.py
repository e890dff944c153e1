#!/usr/bin/env python3
"""Makes tests/fixtures/13d7c1e3. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures_0_8_0.py FARSHORE
    FARSHORE is built from commit 13d7c1e3. tests/compat/test_0_8_0.py and test_0_8_0_mirrors.c have the tests.
"""
import contextlib
import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from story import TESTS

# isort: split
import erase_removed
import parts
from checks import check, finish, retry
from follow import TAIL, log_of, wait_for
from guards import AFTER_LOSS
from make_fixtures import HOST
from make_fixtures_0_5_0 import end, read_state
from make_fixtures_0_6_0 import STATE_KEYS, add_consumer
from matrix_client import Connection
from testbed import Testbed

FIXTURES = TESTS / "fixtures" / "13d7c1e3"
NOTE = "called the mail team"
BUCKET = {"max_msgs_per_subject": 5, "discard": "new", "allow_direct": True, "allow_rollup_hdrs": True, "deny_delete": True}
STREAMS = {"ORDERS": {"subjects": ["orders.>"]},
           "KV_PREFS": {"subjects": ["$KV.PREFS.>"], **BUCKET},
           "JOBS": {"subjects": ["jobs.>"], "retention": "workqueue"},
           "EMAILS": {"subjects": ["emails.>"], "max_msgs": 10, "discard": "new"}}
CONSUMERS_EACH = 750  # on three streams; a consumer takes two of the 4,096 records of format 1


class Site(erase_removed.Site):
    """Two regions of three, with the logins and the mirrors' import that `setup users` prints."""

    def default_settings(self, roles=None, nats=None):
        return {**super().default_settings(roles, nats), "failover": {"keep_names": True, "accept_two_regions": "no third site"}}


def save(name, value):
    (FIXTURES / name).parent.mkdir(parents=True, exist_ok=True)
    (FIXTURES / name).write_text(value if isinstance(value, str) else json.dumps(value, indent=1) + "\n", encoding="utf-8")


def find_newest(site, pattern):
    """Of the files in farshore's state folder."""
    return max(Path(site.env["XDG_STATE_HOME"], "farshore").glob(pattern), key=os.path.getmtime)


def save_newest(site, pattern, name):
    shutil.copyfile(find_newest(site, pattern), FIXTURES / name)


def save_recording(site, mode, name):
    """With the exports that the release makes of it."""
    save_newest(site, f"recordings/*-{mode}-*.frec", name + ".frec")
    for kind, options in (("json", ()), ("csv", ("--every", "10s"))):
        done = site.farshore("export", FIXTURES / f"{name}.frec", "--format", kind, *options)
        check(f"{name}.{kind} is printed", done.returncode == 0, done)
        save(f"{name}.{kind}", done.stdout)


def add_streams(site, names):
    for name in names:
        site.add_stream("app", "east", name, **STREAMS[name])
    with site.client("app", "east") as east:
        add_consumer(east, "JOBS", "worker", 0, 0, durable_name="worker", max_deliver=1)


def create_mirrors(site, *options):
    retry("the mirrors", lambda: site.farshore("setup", "--mirrors", *options, "--yes").returncode == 0)


def remove_messages(east):
    """ORDERS loses 1 to 3 and 7, and the bucket its second key. Of six jobs that were taken, the first is given up."""
    for subject, count in (("orders.new", 10), ("$KV.PREFS.theme", 2), ("$KV.PREFS.font", 2), ("$KV.PREFS.size", 2), ("jobs.mail", 10)):
        east.publish(subject, count)
    for name, last_seq in (("ORDERS", 10), ("KV_PREFS", 6), ("JOBS", 10)):
        east.wait_for_sequence(name + "_MIRROR", last_seq)
    east.must("$JS.API.STREAM.PURGE.ORDERS", {"seq": 4})
    east.must("$JS.API.STREAM.MSG.DELETE.ORDERS", {"seq": 7})
    east.must("$JS.API.STREAM.PURGE.KV_PREFS", {"filter": "$KV.PREFS.font"})
    link = Connection(east)
    worker = link.api("CONSUMER.INFO.JOBS.worker")
    check("the first job is refused", link.consume(worker, 1, 1, "-NAK") == [1])
    check("five jobs are finished", link.consume(worker, 5, 5) == [2, 3, 4, 5, 6])
    link.close()


@contextlib.contextmanager
def console(site):
    """Yields a function that types into it."""
    def tmux(*words):
        return subprocess.run(["tmux", "-S", f"{site.dir}/tmux", "-f", "/dev/null", *words], env={**site.env, "LANG": "C.UTF-8"},
                              capture_output=True, text=True, check=False).stdout

    tmux("new-session", "-d", "-x", "120", "-y", "36", "env", "TERM=xterm-256color", site.program, "--config", site.config)
    try:
        retry("the console", lambda: "EMAILS" in tmux("capture-pane", "-p"))
        yield lambda *keys: tmux("send-keys", *keys)
        tmux("send-keys", "q")
        retry("the console's end", lambda: not tmux("list-sessions"))
    finally:
        tmux("kill-server")


def fill_emails(site, bucket):
    """A full stream is a problem, and a console adds a note. The purge then makes the observer erase from the full mirror."""
    with console(site) as type_keys, site.client("app", "east") as east:
        east.publish("emails.a", 10)
        check("the stream refuses writes", "maximum messages" in str(east.request("emails.a", "x")))
        retry("the problem", lambda: b"stream-full" in read_state(bucket, "observer"))
        type_keys("m", NOTE, "Enter")
        retry("the note in the bucket", lambda: NOTE.encode() in read_state(bucket, "marks"))
        retry("the note in the observer's log", lambda: NOTE in site.log())
        for key in (*STATE_KEYS, "marks"):
            save(f"bucket/{key}.jsonl", read_state(bucket, key).decode())
        east.must("$JS.API.STREAM.PURGE.EMAILS")
        retry("the erasure", lambda: "EMAILS_MIRROR: erased" in site.log(), 120)
        retry("its warning", lambda: b'"erased_early":"' in read_state(bucket, "observer"))
        save("bucket/observer-erased.jsonl", read_state(bucket, "observer").decode())
    save_recording(site, "live", "console")


def failover(_farshore):
    """An observer without the operator's logins samples the removed messages, and a failover erases them."""
    with Site() as site:
        add_streams(site, STREAMS)
        site.install_logins()
        create_mirrors(site, "--tail-mirrors", "--tail-mirror-size", "1MiB")
        save_newest(site, "runs/*setup*.jsonl", "setup.journal")
        west, bucket = site.client("app", "west"), site.client("farshore-operator-farshore", "west")
        mirrors = [name + "_MIRROR" for name in STREAMS]
        copies = [*mirrors, *(TAIL + name for name in STREAMS)]
        wait_for(west, *copies)
        save("mirrors.json", {name: west.info(name)["config"] for name in (*STREAMS, *copies)})
        save("queue-consumers.json", west.must("$JS.API.CONSUMER.LIST.JOBS")["consumers"])
        remove_messages(site.client("app", "east"))
        observer = site.start_observer("7d")
        for key in ("holes", "removed"):
            retry(f"each mirror in {key}", lambda key=key: all(f'"{name}_MIRROR"'.encode() in read_state(bucket, key)
                                                               for name in ("ORDERS", "KV_PREFS", "JOBS")), 120)
            save(f"bucket/{key}.json", read_state(bucket, key).decode())
        site.wait_until_saved(who="farshore-operator-farshore")
        fill_emails(site, bucket)
        site.kill("east")
        site.finish("failover", waive=["G23:*"], retry_on=AFTER_LOSS)
        save_newest(site, "runs/*failover*.jsonl", "failover.journal")
        save("failed-over.json", {name: west.info(name)["config"] for name in (*STREAMS, *mirrors)})
        retry("the observer's report of the failover", lambda: re.search("failover .*DONE", site.log()))
        save("bucket/run.jsonl", read_state(bucket, "run").decode())
        end(observer)
        save_recording(site, "observe", "failover")
        save_newest(site, "erased/*", "erased.journal")


def evacuate(_farshore):
    """The leaders leave one server, and then the streams leave a region that still works."""
    with Site() as site:
        add_streams(site, ("ORDERS", "JOBS"))
        site.install_logins()
        create_mirrors(site)
        east = site.client("app", "east")
        for subject in ("orders.new", "jobs.mail"):
            east.publish(subject, 10)
        site.finish("relieve", east.info("ORDERS")["cluster"]["leader"])
        save_newest(site, "runs/*relieve*.jsonl", "relieve.journal")
        site.finish("evacuate", waive=["G13", "G23:*"], retry_on=("G75", "G21", "G22"))
        save_newest(site, "runs/*evacuate*.jsonl", "evacuate.journal")


def many_consumers(farshore):
    """The observer's recording outgrows format 1."""
    def count_wide_frames():
        text = subprocess.run(["zstdcat", find_newest(site, "recordings/*-observe-*.frec")], capture_output=True, check=False).stdout
        return text.count(b'"type":"frame","format":2')

    with Testbed.blank(farshore) as site:
        east, _ = site.standard()
        for name, number in itertools.product(("ORDERS", "EVENTS", "AUDIT"), range(CONSUMERS_EACH)):
            if number == 0:
                site.mirrored(name)
            east.must(f"$JS.API.CONSUMER.CREATE.{name}.c{number}",
                      {"stream_name": name, "config": {"durable_name": f"c{number}", "ack_policy": "explicit", "mem_storage": True}})
        observer = site.spawn("observe")
        retry("the observer's start", lambda: " state " in log_of(observer))
        retry("a frame of format 2", count_wide_frames, 300)
        east.publish("orders.a", 5)
        site.wait_until_saved(has_consumers=False)
        end(observer)
        save_recording(site, "observe", "wide")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    for part in parts.select([failover, evacuate, many_consumers]):
        part(os.path.abspath(sys.argv[1]))
    for path in filter(Path.is_file, FIXTURES.rglob("*")):
        data = subprocess.run(["zstdcat", "-f", path], capture_output=True, check=True).stdout
        check(f"{path.name} names no folder of this machine", tempfile.gettempdir().encode() + b"/" not in data)
    finish()


if __name__ == "__main__":
    main()
