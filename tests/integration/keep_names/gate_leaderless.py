"""Gates and a watcher while the standby has no meta leader: after a failover, and beside a server that missed the failback.

usage: gate_leaderless.py FARSHORE
"""
import glob
import os
import shutil
import signal
import subprocess
import sys

from checks import check, retry
from deployment import Deployment
from gate import EAST, ORDERS, check_tail, export, fail_over, files, gate, gate_command, record, strand
from guards import AFTER_RESTART
from servers import TERM, die_with_parent

# After a failback, the gate recognizes ORDERS as the stream that has moved home. But a server that still has the record of the failover,
# and no replica of SINGLE, makes SINGLE look deleted.
ORIGINS = {**ORDERS, "SINGLE": {"subjects": ["single"], "num_replicas": 1}}


def start(site, *names):
    for name in names:
        site.launch(name)
    for name in names:
        site.wait_until_listening(name)
        retry(f"JetStream on {name}", lambda name=name: site.monitor(name, "jsz").get("meta_cluster"))


def stop_all(site):
    for name in list(site.running):
        site.stop(name, TERM)


def check_leaderless(site):
    leaders = [site.monitor(name, "jsz")["meta_cluster"].get("leader") for name in site.running]
    check("there is no meta leader", not any(leaders), leaders)


def start_waiting_gate(site):
    """Returns the gate's process, once it has outlasted its --wait."""
    before = files(site, EAST)
    process = subprocess.Popen(gate_command(site, EAST, "--wait", "5s"), env=site.env, stdout=subprocess.PIPE, text=True,
                               preexec_fn=die_with_parent)
    site.children.append(process)
    lines = []
    while (line := process.stdout.readline()) and "waiting without a limit" not in line:
        lines.append(line)
    check("the gate reports evidence that is no proof", line, lines)
    try:
        process.wait(12)
    except subprocess.TimeoutExpired:
        pass
    check("it neither gives up nor changes a file", process.poll() is None and files(site, EAST) == before)
    return process


def is_set_aside(site, name):
    return glob.glob(os.path.join(site.dir, name, "set-aside/streams/*/ORDERS/*/stream")) and not glob.glob(
        os.path.join(site.dir, name, "jetstream/*/streams/ORDERS"))


def check_return(site, current, stale):
    start(site, current[0])
    waiting = start_waiting_gate(site)
    start(site, current[1])
    check("two of three servers are proof for the gate", waiting.wait(120) == 0 and is_set_aside(site, EAST))
    done = gate(site, "east-n2", "--strict")
    check("they are for a strict gate too", done.returncode == 0 and is_set_aside(site, "east-n2"), done)

    start(site, "east-n3")
    check_leaderless(site)
    watcher = site.spawn("gate", "watch", *gate_command(site, "east-n3")[4:], log="watcher.log")
    server = site.running.pop("east-n3")
    site.children.append(server)
    check("they are for a watcher too", server.wait(120) == -signal.SIGKILL and is_set_aside(site, "east-n3"))
    watcher.kill()

    start(site, stale, *site.regions["arbiter"], *site.regions["east"])
    site.wait_for_meta_leader()


def check_missed_failback(site, current, stale, old_store):
    stop_all(site)
    shutil.rmtree(os.path.join(site.dir, stale))
    os.rename(old_store, os.path.join(site.dir, stale))
    start(site, stale)
    before = files(site, EAST)
    waiting = start_waiting_gate(site)
    start(site, *current)
    check_leaderless(site)
    check("the other two outvote the server that missed the failback",
          waiting.wait(120) == 0 and "no stream of this server was superseded" in waiting.stdout.read() and files(site, EAST) == before)
    start(site, *site.regions["arbiter"], *site.regions["east"])
    site.wait_for_meta_leader()
    retry("the stream at home", lambda: site.payloads("ORDERS"))
    check_tail(site)


def main(farshore):
    with Deployment(farshore, origins=ORIGINS, has_tails=False, servers=3) as site:
        strand(site)
        fail_over(site)
        host = site.info("SINGLE")["cluster"]["leader"]
        *current, stale = sorted(site.regions["west"], key=lambda name: name != host)
        site.stop(stale, TERM)
        old_store = shutil.copytree(os.path.join(site.dir, stale), os.path.join(site.dir, "failed-over"))
        stop_all(site)
        check_return(site, current, stale)
        site.finish("failback", *export(site), retry_on=AFTER_RESTART)
        check("the failback removes the record", record(site) is None)
        check_missed_failback(site, current, stale, old_store)


if __name__ == "__main__":
    main(sys.argv[1])
