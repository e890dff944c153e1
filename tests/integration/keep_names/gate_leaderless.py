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
from deployment import ACCOUNT, Deployment
from gate import EAST, ORDERS, check_tail, export, fail_over, files, gate, gate_command, record, strand
from guards import AFTER_RESTART
from servers import TERM, die_with_parent

STALE = "west-n3"


def start(site, *names):
    for name in names:
        site.launch(name)
    for name in names:
        site.wait_until_listening(name)
        retry(f"JetStream on {name}", lambda name=name: site.monitor(name, "jsz").get("meta_cluster"))


def stop_all(site):
    """A graceful stop replaces the meta log by a snapshot."""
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
    check("the gate reports evidence that is no proof", any("waiting without a limit" in line for line in process.stdout))
    try:
        process.wait(12)
    except subprocess.TimeoutExpired:
        pass
    check("it neither gives up nor changes a file", process.poll() is None and files(site, EAST) == before)
    return process


def is_set_aside(site, name):
    return glob.glob(os.path.join(site.dir, name, "set-aside/streams/*/ORDERS/*/stream")) and not glob.glob(
        os.path.join(site.dir, name, "jetstream/*/streams/ORDERS"))


def check_return(site):
    start(site, "west-n1")
    waiting = start_waiting_gate(site)
    start(site, "west-n2")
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

    start(site, STALE, *site.regions["arbiter"], *site.regions["east"])
    site.wait_for_meta_leader()


def check_missed_failback(site, old_store):
    """The gate recognizes a stream that has only moved home. One that was created again since looks like the old origin."""
    site.ask("STREAM.DELETE.ORDERS")
    site.add_stream(ACCOUNT, "east", "ORDERS", subjects=["orders.>"])
    site.publish("orders.new", ["live"], "east")
    stop_all(site)
    shutil.rmtree(os.path.join(site.dir, STALE))
    os.rename(old_store, os.path.join(site.dir, STALE))
    start(site, STALE)
    before = files(site, EAST)
    waiting = start_waiting_gate(site)
    start(site, "west-n1", "west-n2")
    check_leaderless(site)
    check("the other two outvote the server that missed the failback",
          waiting.wait(120) == 0 and "no stream of this server was superseded" in waiting.stdout.read() and files(site, EAST) == before)
    start(site, *site.regions["arbiter"], *site.regions["east"])
    site.wait_for_meta_leader()
    check("the stream at home has its message", retry("ORDERS", lambda: site.payloads("ORDERS")) == ['"live"'])


def main(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False, servers=3) as site:
        strand(site)
        fail_over(site)
        site.stop(STALE, TERM)
        old_store = shutil.copytree(os.path.join(site.dir, STALE), os.path.join(site.dir, "failed-over"))
        stop_all(site)
        check_return(site)
        site.finish("failback", *export(site), retry_on=AFTER_RESTART)
        check("the failback removes the record", record(site) is None)
        check_tail(site)
        check_missed_failback(site, old_store)


if __name__ == "__main__":
    main(sys.argv[1])
