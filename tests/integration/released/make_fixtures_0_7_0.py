#!/usr/bin/env python3
"""Makes tests/fixtures/bfb1870b. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures_0_7_0.py FARSHORE
    FARSHORE is built from commit bfb1870b. tests/compat/test_0_7_0.py has the tests.
"""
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
import parts
from bandwidth import CATCHING_UP, NarrowSite
from checks import check, finish, retry
from follow import TAIL, add_worker, log_of, set_up, wait_for
from guards import AFTER_LOSS
from make_fixtures import HOST
from make_fixtures_0_5_0 import end, read_state
from make_fixtures_0_6_0 import STATE_KEYS, add_consumer
from nsc_store import SmallSite
from testbed import ACCOUNTS, Testbed

FIXTURES = TESTS / "fixtures" / "bfb1870b"
FOLDER = "/srv/shop"  # replaces the lab's folder in the configurations
BUCKET = {"max_msgs_per_subject": 5, "discard": "new", "allow_direct": True, "allow_rollup_hdrs": True, "deny_delete": True}
ADDED_BY_HAND = """write_probes: never
copies:
  archives: [SHOP/AUDIT_*]
  auto_mirror: [SHOP/T_*]
  auto_mirror_share: 40
  auto_mirror_may_take_jobs: [SHOP/T_JOBS]
  keep_deleted: 3d
  repair_interval: 1h
  repair_max_erase: 100
link: {mbit_per_s: 100, max_outstanding_catchup: 8MiB}
"""


def save(name, value):
    (FIXTURES / name).parent.mkdir(parents=True, exist_ok=True)
    (FIXTURES / name).write_text(value if isinstance(value, str) else json.dumps(value, indent=1) + "\n", encoding="utf-8")


def save_newest(site, pattern, name):
    """Of the files in farshore's state folder."""
    shutil.copyfile(max(Path(site.env["XDG_STATE_HOME"], "farshore").glob(pattern), key=os.path.getmtime), FIXTURES / name)


def save_recording(site, observer, name):
    """With the exports that the release makes of it."""
    end(observer)
    save_newest(site, "recordings/*observe*.frec", name + ".frec")
    for kind, options in (("json", ()), ("csv", ("--every", "10s"))):
        done = site.farshore("export", FIXTURES / f"{name}.frec", "--format", kind, *options)
        check(f"{name}.{kind} is printed", done.returncode == 0, done)
        save(f"{name}.{kind}", done.stdout)


def configurations(_farshore):
    """The template, what `config init` discovers, and what `setup logins` makes of that after the owner has added keys."""
    def save_config(name, path):
        shown = site.farshore("config", "show", config=path)
        check(f"{name} is shown", shown.returncode == 0, shown)
        for ending, text in ((".yaml", path.read_text(encoding="utf-8")), (".shown.yaml", shown.stdout)):
            save(f"configs/{name}{ending}", text.replace(str(config.parent), FOLDER).replace(site.dir, FOLDER))

    with SmallSite([os.environ["FARSHORE_NSC"]]) as site:
        config = Path(site.env["XDG_CONFIG_HOME"], "farshore", "farshore.yaml")
        site.succeeds("the template is written", "farshore config init")
        save("configs/template.yaml", config.read_text(encoding="utf-8"))
        site.succeeds("the deployment is discovered",
                      "farshore config init --force --context sys --context shop --context billing --accept-two-regions 'no third site'")
        save_config("init", config)
        config.write_text(config.read_text(encoding="utf-8") + ADDED_BY_HAND, encoding="utf-8")
        site.succeeds("the logins are created", "farshore setup logins --yes --with-operator")
        save_config("logins", config)
        for name, path in (("gate", "gate-rg1/etc/gate.yaml"), ("observer", "observer/etc/farshore.yaml")):
            save_config(name, config.parent / "farshore.d" / path)


def link(farshore):
    """`setup --mirrors` measures the bandwidth, a burst of writes congests the link, and a switchover sends its copies across it."""
    with NarrowSite(farshore, {"ORDERS": 0.1, "BULK": 40, "MORE": 41}, 100) as site:
        (observer,) = site.children
        end(observer)
        check("the mirrors are created", (outcome := site.create_mirrors()).result == "DONE", outcome)
        save_newest(site, "runs/*setup*.jsonl", "setup.journal")
        check("setup has stored the bandwidth", b"bytes_per_s" in (FIXTURES / "setup.journal").read_bytes())
        observer = site.spawn("observe")
        retry("the observer's view of the link", lambda: re.search(r"gateway east -> west .*UP", log_of(observer)))
        site.link.mbit = 2
        site.load("BULK", 12)
        retry("the congestion", lambda: "is CONGESTED" in log_of(observer), 120)
        site.link.mbit = None
        retry("its end", lambda: "is no longer congested" in log_of(observer), 120)
        save_recording(site, observer, "congestion")
        site.stop_clients("east", "west")
        site.finish("switchover", retry_on=CATCHING_UP)
        save_newest(site, "runs/*switchover*.jsonl", "switchover.journal")


def add_streams(east, prefix):
    """A plain stream, a bucket and a work queue. Returns their names."""
    names = plain, bucket, queue = f"{prefix}ORDERS", f"KV_{prefix}PREFS", f"{prefix}JOBS"
    common = {"num_replicas": 3, "max_bytes": 8 << 20}
    east.add(plain, "east", subjects=[plain.lower() + ".>"], max_age=86400 * 10**9, **common)
    east.add(bucket, "east", subjects=[f"$KV.{prefix}PREFS.>"], **BUCKET, **common)
    east.add(queue, "east", subjects=[queue.lower() + ".>"], retention="workqueue", **common)
    add_worker(east, queue)
    for subject in (plain.lower() + ".new", f"$KV.{prefix}PREFS.theme", queue.lower() + ".mail"):
        east.publish(subject, 10)
    return names


def failover(farshore):
    """Two regions of three, and an account with limits. `setup` mirrors three streams, and the observer those named T_*."""
    with Testbed.blank(farshore) as site:
        site.super_cluster({"east": 3, "west": 3},
                           accounts=ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream {max_file: 4GB, max_streams: 100}"))
        site.configure(failover={"keep_names": True},
                       copies={"auto_mirror": ["APP/T_*", "APP/KV_T_*"], "auto_mirror_may_take_jobs": ["APP/T_JOBS"]})
        names = add_streams(site.client("app", "east"), "")
        add_consumer(site.client("app", "east"), "ORDERS", "worker", 6, 4, durable_name="worker")
        set_up(site, "--tail-mirrors", "--tail-mirror-size", "1MiB")
        names += add_streams(site.client("app", "east"), "T_")
        observer = site.spawn("observe")
        copies = [copy for name in names for copy in (name + "_MIRROR", TAIL + name)]
        retry("the observer's mirrors", lambda: all(f"mirror APP/{name}_MIRROR" in log_of(observer) for name in names[3:]), 180)
        west = site.client("app", "west")
        wait_for(west, *copies)
        save("mirrors.json", {name: west.info(name)["config"] for name in (*names, *copies)})
        save_newest(site, "runs/*setup-auto*.jsonl", "auto-mirror.journal")
        site.wait_until_saved()
        retry("the saved usage", lambda: b'"account_usage"' in read_state(west, "positions"))
        for key in STATE_KEYS:
            save(f"bucket/{key}.jsonl", read_state(west, key).decode())
        site.kill("east")
        site.finish("failover", waive=["G23:*"], retry_on=AFTER_LOSS)
        save_newest(site, "runs/*failover*.jsonl", "failover.journal")
        retry("the observer's report of the failover", lambda: re.search("failover .*DONE", log_of(observer)))
        save_recording(site, observer, "failover")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    for part in parts.select([configurations, link, failover]):
        part(os.path.abspath(sys.argv[1]))
    for path in filter(Path.is_file, FIXTURES.rglob("*")):
        data = subprocess.run(["zstdcat", "-f", path], capture_output=True, check=True).stdout
        check(f"{path.name} names no folder of this machine", tempfile.gettempdir().encode() + b"/" not in data)
    finish()


if __name__ == "__main__":
    main()
