"""`farshore gate watch` beside real servers, and the starts that a gate must not delay.

usage: watcher.py FARSHORE

A region is cut off by freezing all others, or frozen itself. tests/integration/incident has real network outages.
"""
import concurrent.futures
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

import parts
from deployment import ORIGINS, Deployment, check, server_version
from gate import ORDERS, check_tail, export, gate, gate_command, local_subjects, strand
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from operator_mode import retry, write_private
from servers import TERM, die_with_parent

EAST = "east-n1"


def watch(site, name, *options):
    """The watcher finds the server's process and name by itself."""
    command = gate_command(site, name)[:-2]
    with open(os.path.join(site.dir, name + ".watcher.log"), "a", encoding="utf-8") as log:
        process = subprocess.Popen([*command, "watch", *options], env=site.env, stdout=log, stderr=log, preexec_fn=die_with_parent)
    site.children.append(process)
    return process


def log_of(site, name):
    with open(os.path.join(site.dir, name + ".watcher.log"), encoding="utf-8") as log:
        return log.read()


def report_of(site, region="east"):
    client = site.client("SYS", region)
    try:
        return client.request("farshore.gate.status", {}) or {}
    finally:
        client.close()


def wait_until_sound(site):
    retry("a report without a problem", lambda: (report := report_of(site)).get("streams")
          and not any(text for key, text in report.items() if key.endswith("_problem")))


def blocks(site, tree, stream):
    """The names of a stream's blocks in the store of east, or in its links."""
    return {os.path.basename(path) for path in glob.glob(os.path.join(site.dir, EAST, tree, "*/streams", stream, "msgs/*.blk"))}


def with_config(site, **changes):
    with open(site.config, encoding="utf-8") as file:
        config = json.load(file)
    return "--config", write_private(os.path.join(site.dir, "-".join(changes) + ".yaml"), json.dumps({**config, **changes}))


@contextlib.contextmanager
def frozen(*processes):
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            process.send_signal(signal.SIGCONT)


def others(site, region="east"):
    return [process for name, process in site.servers.running.items() if name not in site.regions[region]]


def releases(farshore):
    """With proof, what the server removed is released. Without it, it is held."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        watcher = watch(site, EAST)
        site.add_stream("SHOP", "east", "SMALL", subjects=["small"], max_bytes=100000)
        wait_until_sound(site)
        check("the watcher reports its server's name", report_of(site)["server"] == EAST, report_of(site))

        def churn():
            site.publish("small", ["x" * 20000] * 30, "east")

        def are_equal():
            return blocks(site, "set-aside/links/now", "SMALL") == blocks(site, "jetstream", "SMALL")

        churn()
        retry("the release of the removed blocks", are_equal)
        check("blocks were removed", "1.blk" not in blocks(site, "jetstream", "SMALL"))
        with frozen(*others(site)):
            time.sleep(3)
            before = blocks(site, "jetstream", "SMALL")
            churn()
            time.sleep(4)
            check("a cut-off server's removed blocks are held",
                  not before & blocks(site, "jetstream", "SMALL") and before <= blocks(site, "set-aside/links/now", "SMALL"))
            check("the report counts them", report_of(site)["held_bytes"] > 400000, report_of(site))
        retry("their release once no failover is found", are_equal)
        site.ask("STREAM.DELETE.SMALL")
        retry("the release of a deleted stream",
              lambda: not glob.glob(os.path.join(site.dir, EAST, "set-aside/**/SMALL"), recursive=True))
        shutil.rmtree(os.path.join(site.dir, EAST, "set-aside"))
        retry("new links after the folder's deletion", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
        watcher.terminate()
        check("the watcher ends on SIGTERM, and its server never got a signal",
              watcher.wait(30) == 0 and site.servers.running[EAST].poll() is None)
        check("it leaves no links behind", not blocks(site, "set-aside/links/now", "ORDERS"))


def strand_frozen(site, watcher):
    """Leaves 20 messages in east, freezes its machine, and fails over. Returns the server's process."""
    site.publish("orders.new", ["first"], "east")
    site.wait_until_mirrored()
    site.wait_until_observed()
    wait_until_sound(site)
    site.lose("west")
    site.publish("orders.new", [f"tail-{n}" for n in range(20)], "east")
    time.sleep(2)
    server = site.servers.running.pop(EAST)
    site.children.append(server)
    server.send_signal(signal.SIGSTOP)
    watcher.send_signal(signal.SIGSTOP)
    site.start("west")
    site.wait_for_meta_leader()
    site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
    return server


def server_wakes_first(farshore):
    """The watcher loses the race, in an encrypted store."""
    with Deployment(farshore, origins=ORDERS, has_tails=False, jetstream='cipher: aes, key: "a test key"') as site:
        site.env["JS_KEY"] = "a test key"
        watcher = watch(site, EAST, "--key-env", "JS_KEY")
        server = strand_frozen(site, watcher)
        server.send_signal(signal.SIGCONT)
        site.servers.running[EAST] = server
        retry("the erase", lambda: not blocks(site, "jetstream", "ORDERS"))
        watcher.send_signal(signal.SIGCONT)
        retry("the kept folder", lambda: "has erased" in log_of(site, EAST))
        check("the folder counts as whole", "NOT FULLY" not in site.finish("reconcile", retry_on=AFTER_RESTART)["text"])
        check_tail(site)
        check("a server that has caught up is not restarted", server.poll() is None, log_of(site, EAST))


def watcher_wakes_first(farshore):
    """The server is started again without the gate, as Kubernetes does."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        watcher = watch(site, EAST)
        server = strand_frozen(site, watcher)
        watcher.send_signal(signal.SIGCONT)
        check("the watcher kills the server", server.wait(120) == -signal.SIGKILL, log_of(site, EAST))
        with frozen(*others(site)):
            site.start("east")
            time.sleep(2)
            check("it starts without its old streams", "orders.>" not in json.dumps(local_subjects(site, EAST)))
        site.wait_for_meta_leader()
        site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
        check_tail(site)
        check("there is one folder and one kill", len(glob.glob(os.path.join(site.dir, EAST, "set-aside/streams/*/ORDERS/*"))) == 1
              and site.servers.running[EAST].poll() is None, log_of(site, EAST))


def failback(farshore):
    """A work queue moves home while the record of replaced origins still lists its name, and fails over again."""
    with Deployment(farshore, origins={"JOBS": ORIGINS["JOBS"]}, has_tails=False, servers=2) as site:
        def folders():
            return sorted(glob.glob(os.path.join(site.dir, "*/set-aside/[su]*/*/JOBS/*")))

        def lose_and_recover(tag):
            tail = [f"{tag}-{n}" for n in range(20)]
            site.wait_until_mirrored()
            site.wait_until_observed()
            site.lose("west")
            site.publish("jobs.mail", tail, "east")
            time.sleep(2)  # for the observer's next sample
            site.kill("east")
            site.start("west")
            site.wait_for_meta_leader()
            site.wait_until_saving()
            site.finish("failover", waive=["G4", "G13", "G23:JOBS", "G33:JOBS"], retry_on=AFTER_LOSS + AFTER_RESTART)
            for name in site.regions["east"]:
                gate(site, name)
            site.start("east")
            site.wait_for_meta_leader()
            before = site.payloads("JOBS")
            site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
            added = site.payloads("JOBS")[len(before):]
            check("the reconcile copies each unreplicated job once, and no other", list(map(json.loads, added)) == tail, added)

        watchers = [watch(site, name) for name in (*site.regions["east"], *site.regions["west"])]
        site.publish("jobs.mail", ["first"], "east")
        lose_and_recover("one")
        kept = folders()
        apps = site.start_apps("a")
        apps.wait_until_working()
        is_moved = threading.Event()

        def disturb():
            """As on a loaded machine, a watcher finds that a folder has changed all its files since its last turn."""
            while not is_moved.wait(0.1):
                with frozen(*watchers):
                    time.sleep(0.7)
                    site.request("$JS.API.STREAM.PURGE.JOBS")  # begins a new block

        with concurrent.futures.ThreadPoolExecutor() as pool:
            disturbing = pool.submit(disturb)
            try:
                site.finish("failback", waive=["G13", "G37:JOBS"], retry_on=AFTER_RESTART + BEFORE_MOVE)
            finally:
                is_moved.set()
            disturbing.result()
        apps.stop()
        site.ask("STREAM.PURGE.JOBS")
        retry("the release of the removed replicas", lambda: not glob.glob(os.path.join(site.dir, "*/set-aside/links/removed/*")))
        check("the failback sets no folder aside", folders() == kept, folders())
        lose_and_recover("two")
        check("each server has one folder of each failover", len(folders()) == 2 * len(kept) == 4, folders())


def moved_by_owner(farshore):
    """The successor visits the old region without a failback, so the record lists its name all the time."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        gate(site, EAST)
        site.start("east")
        site.wait_for_meta_leader()
        watch(site, EAST)
        wait_until_sound(site)
        config = site.info("ORDERS")["config"]

        def move(region):
            retry("the move", lambda: site.ask("STREAM.UPDATE.ORDERS", {**config, "placement": {"cluster": region}}))
            retry("its end", lambda: (group := site.info("ORDERS")["cluster"]).get("leader") == region + "-n1"
                  and not group.get("replicas"))

        def check_released(what):
            retry("the removal", lambda: not blocks(site, "set-aside/links/now", "ORDERS"))
            retry("the judgement", lambda: not glob.glob(os.path.join(site.dir, EAST, "set-aside/links/removed/*")))
            folders = glob.glob(os.path.join(site.dir, EAST, "set-aside/streams/*/ORDERS/*"))
            check(f"{what} is not taken for the origin", len(folders) == 1, log_of(site, EAST))

        move("east")
        retry("the replica's links", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
        move("west")
        check_released("a replica that moved away")
        check("its links are released", not os.path.exists(os.path.join(site.dir, EAST, "set-aside/unidentified")))
        move("east")
        retry("the replica's links", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
        site.ask("STREAM.DELETE.ORDERS")
        check_released("a stream that its owner deleted")
        check("it is kept, because a second failover would look the same",
              glob.glob(os.path.join(site.dir, EAST, "set-aside/unidentified/*/ORDERS/*/stream/msgs/*.blk")), log_of(site, EAST))


def self_fence(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        fencing = with_config(site, gate={"self_fence": "3s"})
        watch(site, EAST, *fencing)
        watch(site, "west-n1", *fencing)
        retry("both watchers",
              lambda: all(os.path.isdir(os.path.join(site.dir, name, "set-aside/links/now")) for name in (EAST, "west-n1")))
        with frozen(site.servers.running["arbiter-n1"], site.servers.running["west-n1"]):
            check("a cut-off primary is stopped", site.servers.running.pop(EAST).wait(60) == -signal.SIGKILL)
            site.servers.start(EAST)
            check("and again if it starts without the gate", site.servers.running.pop(EAST).wait(60) == -signal.SIGKILL)
            waiting = subprocess.Popen([*gate_command(site, EAST, "--wait", "1s"), *fencing], env=site.env)
            site.children.append(waiting)
            time.sleep(6)
            check("its gate waits beyond --wait", waiting.poll() is None)
        check("until the others respond", waiting.wait(120) == 0)
        site.start("east")
        site.wait_for_meta_leader()
        time.sleep(6)
        check("the server then stays", site.servers.running[EAST].poll() is None, log_of(site, EAST))
        with frozen(*others(site, "west")):
            time.sleep(8)
            check("a cut-off standby is not stopped", site.servers.running["west-n1"].poll() is None, log_of(site, "west-n1"))


def misconfigured(farshore):
    """Even with self-fencing, and while the region is cut off."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        fence = {"self_fence": "2s"}
        no_system = {"tls": {"ca": site.ca}, "view": {"creds_file": site.accounts["SHOP"].creds}}
        fencing = with_config(site, gate=fence)
        for options, problem in ((with_config(site, gate=fence, nats=no_system), "not in the system account"),
                                 ((*fencing, "--region", "west"), "correct --region"),
                                 ((*fencing, "--pid-file", os.path.join(site.dir, "missing")), "no nats-server process")):
            watcher = watch(site, EAST, *options)
            retry(f"the warning {problem!r}", lambda problem=problem: problem in log_of(site, EAST))
            with frozen(*others(site)):
                time.sleep(5)
            check("the server runs on", site.servers.running[EAST].poll() is None and watcher.poll() is None, log_of(site, EAST))
            watcher.kill()
            watcher.wait()


def unchecked_start(farshore):
    """The gate alone: the power returns before the network."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        with frozen(*others(site)):
            done = gate(site, EAST, "--wait", "2s")
            check("the gate preserves the store", done.returncode == 0 and "preserved" in done.stdout and "unchecked" in done.stdout, done)
            site.start("east")
        retry("the erase", lambda: not blocks(site, "jetstream", "ORDERS"))
        site.wait_for_meta_leader()
        files = export(site)
        check("the run does not call such links whole", "NOT FULLY" in site.finish("reconcile", *files, retry_on=AFTER_RESTART)["text"])
        check("and the plan says why", "later messages may be lost" in " ".join(site.farshore("plan", "reconcile", *files).stdout.split()))
        check_tail(site)
        retry("NEXT, which moves on", lambda: site.json("status")["next"]["step"] == "failback")
        site.servers.signal(EAST, TERM)
        check("the next checked start releases the links",
              gate(site, EAST).returncode == 0 and not os.path.exists(os.path.join(site.dir, EAST, "set-aside/links/now")))


def survivors(farshore):
    """One region is dead, and the quorum needs the server that restarts in the other."""
    with Deployment(farshore, origins=ORDERS, has_tails=False, servers=2) as site:
        for dead, names, reason in (("west", ["east-n2"], "needs it for a quorum"),
                                    ("east", ["west-n1", "west-n2"], "has a mirror in another")):
            site.lose(dead)
            for name in names:
                site.servers.signal(name, TERM)
            for name in names:
                done = gate(site, name, "--wait", "1h")
                check(f"the gate of {name} lets it start", done.returncode == 0 and reason in done.stdout, done)
            site.start(dead)
            for name in names:
                site.servers.start(name)
            site.wait_for_meta_leader()


def other_stores(farshore):
    """The stream's folder is on another file system, and the store_dir is not writable."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site, contextlib.ExitStack() as stack:
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        store = os.path.join(site.dir, EAST)
        (account,) = (path.partition("/streams/")[0] for path in glob.glob(store + "/jetstream/*/streams/ORDERS"))
        elsewhere = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        os.symlink(shutil.move(account, elsewhere), account)
        if os.geteuid() == 0:  # root may write anywhere, but an earlier choice of the folder stands
            os.mkdir(store + "/jetstream/.set-aside")
        os.chmod(store, 0o555)
        stack.callback(os.chmod, store, 0o755)
        done = gate(site, EAST)
        check("the gate sets the stream aside",
              done.returncode == 0 and "is now in " + store + "/jetstream/.set-aside" in done.stdout, done)
        site.start("east")
        site.wait_for_meta_leader()
        site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
        check_tail(site)
        site.kill("east")


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([releases, server_wakes_first, watcher_wakes_first, failback, moved_by_owner, self_fence, misconfigured,
                              unchecked_start, survivors, other_stores]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
