"""`farshore gate watch` beside real servers, and a start that no gate could check.

usage: watcher.py FARSHORE

A region is cut off by freezing all others. gate_fetch.py has a frozen region, and tests/integration/incident has network outages.
"""
import concurrent.futures
import contextlib
import fcntl
import glob
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ORIGINS, Deployment
from gate import (EAST, ORDERS, SAMPLE_S, TAIL, check_tail, export, fail_over, freeze_east, frozen, gate, gate_command, others, strand,
                  unreplicated)
from guards import AFTER_RESTART
from operator_mode import write_private
from servers import TERM, die_with_parent, free_ports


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


def check_releases(site):
    """With proof, what the server removed is released. Without it, it is held."""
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
    with frozen(watcher):  # which is still removing the stream's empty folders
        shutil.rmtree(os.path.join(site.dir, EAST, "set-aside"))
    retry("new links after the folder's deletion", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
    watcher.terminate()
    check("the watcher ends on SIGTERM, and its server never got a signal",
          watcher.wait(30) == 0 and site.running[EAST].poll() is None)
    check("it leaves no links behind", not blocks(site, "set-aside/links/now", "ORDERS"))


def check_unreadable_meta_state(site):
    """As if a newer server had written its snapshot in another format. The streams' own files stay readable."""
    (folder,) = glob.glob(os.path.join(site.dir, EAST, "jetstream/*/_js_/_meta_/snapshots"))
    watcher = watch(site, EAST)
    wait_until_sound(site)
    path = os.path.join(folder, "snap.1.1")

    def is_reported():
        with open(path, "wb") as file:  # the server removes it with its next snapshot
            file.write(b"a format of the future" * 4)
        return "snap.1.1" in report_of(site).get("store_problem", "")

    retry("the report of an unreadable meta state", is_reported)
    check("check shows that the watcher cannot read the store", "cannot read the store" in json.dumps(site.checks()))
    with contextlib.suppress(FileNotFoundError):
        os.remove(path)
    wait_until_sound(site)
    watcher.terminate()
    check("the server runs on", watcher.wait(30) == 0 and site.running[EAST].poll() is None)


def check_misconfigured(site):
    """Even with self-fencing, and while the region is cut off."""
    fence = {"self_fence": "2s"}
    no_system = {"tls": {"ca": site.ca}, "view": {"creds_file": site.accounts["SHOP"].creds}}
    fencing = with_config(site, gate=fence)
    for options, problem in ((with_config(site, gate=fence, nats=no_system), "no server responds to the view login"),
                             ((*fencing, "--region", "west"), "correct --region"),
                             ((*fencing, "--pid-file", os.path.join(site.dir, "missing")), "no nats-server process")):
        watcher = watch(site, EAST, *options)
        retry(f"the warning {problem!r}", lambda problem=problem: problem in log_of(site, EAST))
        with frozen(*others(site)):
            time.sleep(5)
        check("the server runs on", site.running[EAST].poll() is None and watcher.poll() is None, log_of(site, EAST))
        watcher.kill()
        watcher.wait()
        site.wait_for_meta_leader()
    shutil.rmtree(os.path.join(site.dir, EAST, "set-aside"))  # so that new links show when the next watcher works


def regions_of(site):
    with open(site.config, encoding="utf-8") as file:
        return json.load(file)["regions"]


def check_without_arbiter(site):
    """The other region's death would look the same."""
    pair = with_config(site, gate={"self_fence": "2s"}, regions=[row for row in regions_of(site) if row["role"] != "arbiter"])
    watcher = watch(site, EAST, *pair)
    wait_until_sound(site)
    check("a watcher without an arbiter reports no lease", report_of(site)["self_fence_ns"] == 0 and "no arbiter" in log_of(site, EAST))

    def answer(config, *words):
        return json.loads(site.farshore(*words, "--json", config=config[1]).stdout)

    (found,) = (row for row in answer(pair, "check")["checks"] if row["id"] == "watchers")
    check("check says STOP for the key", found["result"] == "STOP" and "needs an arbiter" in json.dumps(found), found)
    leases = [answer(config, "plan", "failover")["self_fence_ms"] for config in (pair, with_config(site, gate={"self_fence": "2s"}))]
    check("plans count on the lease only with an arbiter", leases == [None, 2000], leases)
    with frozen(*others(site)):
        time.sleep(5)
    check("the watcher does not fence", site.running[EAST].poll() is None, log_of(site, EAST))
    watcher.terminate()
    watcher.wait()
    site.wait_for_meta_leader()


def check_route_without_way_out(site):
    """The watcher's connection ends on a server of east that has no gateways, while its own server has them."""
    client, route, unused = free_ports(3)
    lone, nowhere = "east-n2", f"tls://127.0.0.1:{unused}"
    site.launch(lone, f'server_name: "{lone}"\nlisten: "127.0.0.1:{client}"\n{site.login_config("east")}'
                      f'cluster {{name: "east", listen: "127.0.0.1:{route}", routes: {json.dumps(site.urls("east", "route"))}}}\n')
    site.wait_until_listening(lone, client)
    through_lone = f"tls://127.0.0.1:{client}"
    for how, own, outside in (("through another region", [through_lone], None),
                              ("through its other URL", [through_lone, *site.urls("east")], [nowhere])):
        regions = [{**row, "nats": {**row["nats"], "urls": own if row["name"] == "east" else outside or row["nats"]["urls"]}}
                   for row in regions_of(site)]
        with frozen(site.running[EAST]):  # so that only the lone server accepts the connection
            watcher = watch(site, EAST, *with_config(site, gate={"self_fence": "3s"}, regions=regions))
            time.sleep(3)
        time.sleep(7)
        check(f"a watcher that sees its region's contact {how} does not fence", site.running[EAST].poll() is None, log_of(site, EAST))
        watcher.terminate()
        watcher.wait()
    site.stop(lone)
    site.wait_for_meta_leader()


def check_slow_replies_after_pause(site):
    """The lease ends while the watcher is paused. On a busy machine, the other regions then take a second to respond."""
    watcher = watch(site, EAST, *with_config(site, gate={"self_fence": "8s"}, verdict={"hold": "20s"}))
    wait_until_sound(site)
    watcher.send_signal(signal.SIGSTOP)
    time.sleep(9)
    with frozen(*others(site)):
        watcher.send_signal(signal.SIGCONT)
        time.sleep(1.3)
    time.sleep(3)
    check("a watcher that was paused waits for slow replies", site.running[EAST].poll() is None, log_of(site, EAST))
    watcher.terminate()
    watcher.wait()
    site.wait_for_meta_leader()


def check_self_fence(site):
    fencing = with_config(site, gate={"self_fence": "3s"})
    watch(site, EAST, *fencing)
    watch(site, "west-n1", *fencing)
    for name in (EAST, "west-n1"):
        retry(f"the watcher of {name}", lambda name=name: os.path.isdir(os.path.join(site.dir, name, "set-aside/links/now")))
    with frozen(site.running["arbiter-n1"], site.running["west-n1"]):
        check("a cut-off primary is stopped", site.running.pop(EAST).wait(60) == -signal.SIGKILL)
        site.launch(EAST)
        check("and again if it starts without the gate", site.running.pop(EAST).wait(60) == -signal.SIGKILL)
        waiting = subprocess.Popen([*gate_command(site, EAST, "--wait", "1s"), *fencing], env=site.env)
        site.children.append(waiting)
        time.sleep(6)
        check("its gate waits beyond --wait", waiting.poll() is None)
    check("until the others respond", waiting.wait(120) == 0)
    site.start("east")
    site.wait_for_meta_leader()
    time.sleep(6)
    check("the server then stays", site.running[EAST].poll() is None, log_of(site, EAST))
    with frozen(*others(site, "west")):
        time.sleep(8)
        check("a cut-off standby is not stopped", site.running["west-n1"].poll() is None, log_of(site, "west-n1"))


def without_failover(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        check_releases(site)
        check_unreadable_meta_state(site)
        check_without_arbiter(site)
        check_route_without_way_out(site)
        check_slow_replies_after_pause(site)
        check_misconfigured(site)
        check_self_fence(site)


def failback(farshore):
    """A work queue moves home while the record of replaced origins still lists its name, and fails over again."""
    with Deployment(farshore, origins={"JOBS": ORIGINS["JOBS"]}, has_tails=False, servers=2) as site:
        def folders():
            return sorted(glob.glob(os.path.join(site.dir, "*/set-aside/[su]*/*/JOBS/*")))

        def lose_and_recover(tag):
            tail = [f"{tag}-{n}" for n in range(20)]
            with unreplicated(site):
                site.publish("jobs.mail", tail, "east")
            fail_over(site, waive=["G13"])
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
        copies = [shutil.copytree(folder, os.path.join(site.dir, f"copy-{n}"), copy_function=os.link) for n, folder in enumerate(kept)]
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
                site.finish("failback", waive=["G13", "G37:JOBS"], retry_on=AFTER_RESTART)
            finally:
                is_moved.set()
            disturbing.result()
        apps.stop()
        site.ask("STREAM.PURGE.JOBS")
        retry("the release of the removed replicas", lambda: not glob.glob(os.path.join(site.dir, "*/set-aside/links/removed/*")))
        check("the failback deletes the recovered folders, and sets none aside", not folders(), folders())
        for copy, folder in zip(copies, kept, strict=True):  # as a watcher of 0.4.0 leaves them
            os.renames(copy, folder)
        lose_and_recover("two")
        check("each server has one folder of each failover", len(folders()) == 2 * len(kept) == 4, folders())


def check_unchecked_start(site):
    """The gate alone: the power returns before the network."""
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
    site.stop(EAST, TERM)
    check("the next checked start releases the links",
          gate(site, EAST).returncode == 0 and not os.path.exists(os.path.join(site.dir, EAST, "set-aside/links/now")))
    site.start("east")
    site.wait_for_meta_leader()


def check_moves_by_owner(site):
    """The successor visits the old region without a failback, so the record lists its name all the time."""
    def folders():
        return glob.glob(os.path.join(site.dir, EAST, "set-aside/streams/*/ORDERS/*"))

    before = folders()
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
        check(f"{what} is not taken for the origin", folders() == before, log_of(site, EAST))

    move("east")
    retry("the replica's links", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
    move("west")
    check_released("a replica that moved away")
    check("its links are released", not glob.glob(os.path.join(site.dir, EAST, "set-aside/unidentified/*/ORDERS")), log_of(site, EAST))
    move("east")
    retry("the replica's links", lambda: blocks(site, "set-aside/links/now", "ORDERS"))
    site.ask("STREAM.DELETE.ORDERS")
    check_released("a stream that its owner deleted")
    check("it is kept, because a second failover would look the same",
          glob.glob(os.path.join(site.dir, EAST, "set-aside/unidentified/*/ORDERS/*/stream/msgs/*.blk")), log_of(site, EAST))


def after_failover(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        fail_over(site)
        check_unchecked_start(site)
        check_moves_by_owner(site)


def purges(farshore):
    """A purge moves the newest block away and back. A watcher sees that gap only now and then, so many streams are purged."""
    names = [f"PURGED{number}" for number in range(100)]
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        watch(site, EAST)
        for name in names:
            site.add_stream("SHOP", "east", name, subjects=[name])
            site.publish(name, ["before"], "east")
        wait_until_sound(site)
        for name in names:
            site.ask("STREAM.PURGE." + name)
            site.publish(name, ["after"], "east")
        retry("the release of the purged blocks", lambda: "1.blk" not in blocks(site, "set-aside/links/now", "PURGED*"))
        unlinked = [name for name in names if blocks(site, "set-aside/links/now", name) != {"2.blk"}]
        check("the block with the later messages stays linked", not unlinked, unlinked)


def delayed(farshore):
    """A watcher that was held up in its work does not take that time for the cost of the work, and rest for a multiple of it."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        removed = os.path.join(site.dir, EAST, "set-aside/links/removed")
        watch(site, EAST)
        site.add_stream("SHOP", "east", "BRIEF", subjects=["brief"])
        site.publish("brief", ["one"], "east")
        wait_until_sound(site)
        retry("the links", lambda: blocks(site, "set-aside/links/now", "BRIEF"))
        os.makedirs(removed, exist_ok=True)
        lock = os.open(removed, os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_EX)  # as a gate does while it judges the removed streams
        site.ask("STREAM.DELETE.BRIEF")
        retry("the removal", lambda: os.listdir(removed))
        time.sleep(20)
        os.close(lock)
        retry("the release of the deleted stream", lambda: not os.listdir(removed))


def unfinished_stop(farshore):
    """A limit on the size of files kills the first watcher at its first write, which follows its SIGSTOP."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        site.publish("orders.new", ["first"], "east")
        with unreplicated(site):
            site.publish("orders.new", TAIL, "east")
            time.sleep(SAMPLE_S)
            (server,) = freeze_east(site)
        fail_over(site)
        pid_file = os.path.join(site.dir, "east.pid")  # which holds the watcher back until it has logged in
        first = subprocess.Popen([*gate_command(site, EAST), "watch", "--pid-file", pid_file], env=site.env, stdout=subprocess.PIPE,
                                 text=True, preexec_fn=die_with_parent)
        site.children.append(first)
        check("the first watcher waits for its server", any("--pid-file" in line for line in first.stdout))
        resource.prlimit(first.pid, resource.RLIMIT_FSIZE, (0, 0))
        write_private(pid_file, str(server.pid))
        check("it dies, and leaves the server stopped", first.wait(60) == -signal.SIGXFSZ and server.poll() is None)
        for part in glob.glob(os.path.join(site.dir, EAST, "jetstream/*/_js_/_meta_/*/")):  # as if it had got further
            shutil.rmtree(part)
        watch(site, EAST)
        check("the next watcher kills the server", server.wait(30) == -signal.SIGKILL, log_of(site, EAST))
        check("after it has set the origin aside", not blocks(site, "jetstream", "ORDERS")
              and glob.glob(os.path.join(site.dir, EAST, "set-aside/streams/*/ORDERS/*/stream/msgs/*.blk")), log_of(site, EAST))
        retry("the removal of the mark", lambda: not os.path.exists(os.path.join(site.dir, EAST, "set-aside/stopping")))


def replayed_meta_log(farshore):
    """After its gate, a server replays the leader's log, and has the old assignments for a moment. Here that moment never ends."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        fail_over(site)
        (meta,) = glob.glob(os.path.join(site.dir, EAST, "jetstream/*/_js_/_meta_"))
        old_meta = shutil.copytree(meta, os.path.join(site.dir, "old-meta"))
        gate(site, EAST)
        with frozen(*others(site)):
            site.start("east")
            server = site.running[EAST]
            server.send_signal(signal.SIGSTOP)
        watch(site, EAST)
        retry("the watcher's first warning, for which it has read the store", lambda: "cannot query east" in log_of(site, EAST))
        shutil.rmtree(meta)
        os.rename(old_meta, meta)
        time.sleep(5)
        check("the watcher lets the server catch up", server.poll() is None, log_of(site, EAST))
        check("but kills it if the meta state stays old", server.wait(60) == -signal.SIGKILL, log_of(site, EAST))


if __name__ == "__main__":
    for part in parts.select([without_failover, after_failover, purges, delayed, unfinished_stop, replayed_meta_log, failback]):
        part(sys.argv[1])
