#!/usr/bin/env python3
"""Makes tests/fixtures/09adbdd6. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures_0_6_0.py FARSHORE
    FARSHORE is built from commit 09adbdd6. tests/compat has the tests.
"""
import contextlib
import datetime
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from story import FIXTURES_0_6_0 as FIXTURES

# isort: split
import parts
from checks import check, finish, retry
from follow import log_of, set_up
from guards import AFTER_LOSS, AFTER_RESTART
from make_fixtures import HOST
from make_fixtures_0_5_0 import end, read_state
from matrix_client import Connection
from operator_mode import openssl, write_private
from testbed import Testbed

STATE_KEYS = ("observer", "streams", "consumers", "positions", "servers", "verdicts")
SETTINGS = {"failover": {"keep_names": True}, "cost": {"per_gb": 0.02, "currency": "USD"}}  # a price makes the gateways' counters count
PLACEHOLDER = "placeholder\n"  # for each password: `setup folders` only copies them
CONFIG = """# The shop's deployment.
version: 1
name: shop
nats:
  tls: {ca: ca.pem}
  view: {user: farshore-view, password_file: farshore.d/logins/farshore-view.password}
  observe: {user: farshore-observe, password_file: farshore.d/logins/farshore-observe.password}
  operator:
    sys: {user: farshore-sys, password_file: farshore.d/logins/farshore-sys.password}
    app: {user: farshore-operator, password_file: farshore.d/logins/farshore-operator.password}
failover: {keep_names: true}
gate: {lock_account: FARSHORE}
regions:
  - {name: east, role: primary, nats: {urls: ["tls://east-tunnel.invalid:4222"]}, service_urls: ["tls://east.invalid:4222"]}
  - {name: west, role: standby, nats: {urls: ["tls://west.invalid:4222"]}}
"""


def save_newest(site, pattern, name):
    """Of the files in farshore's state folder."""
    shutil.copyfile(max(Path(site.env["XDG_STATE_HOME"], "farshore").glob(pattern), key=os.path.getmtime), FIXTURES / name)


def save_output(site, name, *words, config=None):
    check(f"{name} is printed", (done := site.farshore(*words, config=config)).returncode == 0, done)
    (FIXTURES / name).write_text(done.stdout, encoding="utf-8")


def save_recording(site, observer, verb, every):
    """Of a run that has ended, with the exports that the release makes of it."""
    retry(f"the observer's report of the {verb}", lambda: re.search(verb + " .*DONE", log_of(observer)))
    end(observer)
    save_newest(site, "recordings/*observe*.frec", verb + ".frec")
    save_output(site, verb + ".json", "export", FIXTURES / f"{verb}.frec", "--format", "json")
    save_output(site, verb + ".csv", "export", FIXTURES / f"{verb}.frec", "--format", "csv", "--every", every)


def add_consumer(client, stream, name, taken, acked, **config):
    with Connection(client) as link:
        info = link.api(f"CONSUMER.CREATE.{stream}.{name}",
                        {"stream_name": stream, "config": {"name": name, "ack_policy": "explicit", "ack_wait": 3600 * 10**9, **config}})
        check(f"{name} gets {taken} messages", len(link.consume(info, taken, acked)) == taken)


def begin(site, sizes=None):
    """ORDERS has 10 messages. Its durable consumer has acknowledged 4 of 6, and its ephemeral one 7 of 7."""
    site.super_cluster(sizes)
    site.configure(**SETTINGS)
    east = site.client("app", "east")
    east.add("ORDERS", "east", subjects=["orders.>"], num_replicas=len(site.regions["east"]))
    east.publish("orders.new", 10)
    add_consumer(site.client("app", "east"), "ORDERS", "worker", 6, 4, durable_name="worker")
    add_consumer(site.client("app", "east"), "ORDERS", "dashboard", 7, 7, inactive_threshold=30 * 10**9)
    return east


def failover(farshore):
    """Two regions of three. SCRATCH and the durable `audit` have one replica each, so the failover removes another server."""
    with Testbed.blank(farshore) as site:
        east = begin(site, {"east": 3, "west": 3})
        east.add("SCRATCH", "east", subjects=["scratch"])
        east.publish("scratch", 3)
        add_consumer(site.client("app", "east"), "ORDERS", "audit", 1, 1, durable_name="audit", num_replicas=1)
        set_up(site)
        save_newest(site, "runs/*setup*.jsonl", "setup.journal")
        observer = site.observe()
        west = site.client("app", "west")
        retry("the saved list of durables", lambda: b'"sole_durables":"- ' in read_state(west, "servers"))
        retry("the saved ephemeral consumer", lambda: b'"dashboard"' in read_state(west, "positions"))
        (FIXTURES / "bucket").mkdir()
        for key in STATE_KEYS:
            (FIXTURES / "bucket" / f"{key}.jsonl").write_bytes(read_state(west, key))
        sole = {"SCRATCH": east.info("SCRATCH"), "audit": east.must("$JS.API.CONSUMER.INFO.ORDERS.audit")}
        site.kill("east")
        site.finish("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
        west = site.client("app", "west")
        stored = {"sole_servers": {name: info["cluster"]["leader"] for name, info in sole.items()},
                  "FARSHORE_JOURNAL": west.info("FARSHORE_JOURNAL")["config"],
                  "dashboard": west.must("$JS.API.CONSUMER.INFO.ORDERS.dashboard")["config"]}
        (FIXTURES / "notes.json").write_text(json.dumps(stored, indent=1) + "\n", encoding="utf-8")
        check("a server is removed", "farshore.removed" in stored["FARSHORE_JOURNAL"]["metadata"], stored)
        save_newest(site, "runs/*failover*.jsonl", "failover.journal")
        save_recording(site, observer, "failover", "10s")


def switchover(farshore):
    with Testbed.blank(farshore) as site:
        begin(site)
        set_up(site)
        observer = site.observe()
        site.finish("switchover", retry_on=AFTER_RESTART)
        save_newest(site, "runs/*switchover*.jsonl", "switchover.journal")
        save_recording(site, observer, "switchover", "5s")


def snapshot(farshore):
    """A new recording begins with an empty model. A snapshot with rows takes many events, so this observer polls fast."""
    with Testbed.blank(farshore) as site:
        begin(site, {"east": 3, "west": 3})
        set_up(site)
        observer = site.spawn("observe", "--interval", "250ms")
        (path,) = retry("the recording", lambda: list(Path(site.env["XDG_STATE_HOME"]).glob("farshore/recordings/*observe*.frec")))

        def has_events_after_the_snapshot():
            time.sleep(2)
            text = subprocess.run(["zstdcat", path], capture_output=True, check=False).stdout
            return b'{"type":"gateway",' in text.partition(b'{"type":"state","of":"gateway"')[2]
        retry("a snapshot with gateways", has_events_after_the_snapshot, 400)
        end(observer)
        path = shutil.copyfile(path, FIXTURES / "snapshot.frec")
        lines = map(json.loads, subprocess.run(["zstdcat", path], capture_output=True, check=True).stdout.splitlines())
        *_, at_ns = (line["at_ns"] for line in lines if line["type"] == "frame" and line["snapshot"])
        start = datetime.datetime.fromtimestamp(at_ns // 10**6 / 1000 + 0.001, datetime.UTC).isoformat(timespec="milliseconds")
        save_output(site, "snapshot.csv", "export", path, "--format", "csv", "--from", start.replace("+00:00", "Z"), "--every", "60s")


def folders(farshore):
    """Needs no server, because the configuration names the lock's account."""
    with Testbed.blank(farshore) as site, contextlib.chdir(site.dir):
        Path("farshore.d", "logins").mkdir(0o700, parents=True)
        for user in ("gate", "view", "observe", "sys", "operator"):
            write_private(f"farshore.d/logins/farshore-{user}.password", PLACEHOLDER)
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "36500",
                "-subj", "/CN=test-ca", "-keyout", "ca.key", "-out", "ca.pem")  # the key is not kept
        write_private(site.config, CONFIG)
        done = site.farshore("setup", "folders", "--with-operator", config="farshore.yaml")
        check("the folders are written", done.returncode == 0, done)
        shutil.copytree("farshore.d", FIXTURES / "hosts" / "farshore.d")
        for name in ("farshore.yaml", "ca.pem"):
            shutil.copyfile(name, FIXTURES / "hosts" / name)
        for name, path in (("gate", "gate-east/etc/gate.yaml"), ("observer", "observer/etc/farshore.yaml")):
            with contextlib.chdir(Path("farshore.d", path).parent):
                save_output(site, name + ".shown.yaml", "config", "show", config=Path(path).name)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    farshore = os.path.abspath(sys.argv[1])
    for part in parts.select([folders, failover, switchover, snapshot]):
        part(farshore)
    for path in filter(Path.is_file, FIXTURES.rglob("*")):
        data = subprocess.run(["zstdcat", "-f", path], capture_output=True, check=True).stdout
        check(f"{path.name} names no folder of this machine", tempfile.gettempdir().encode() + b"/" not in data)
    finish()


if __name__ == "__main__":
    main()
