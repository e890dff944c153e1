"""`farshore gate` before the start of real servers.

usage: gate.py FARSHORE STOP_AT

With FARSHORE_RELEASED set to the program of an earlier release, that one fails over in the part `released`.
"""
import contextlib
import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import parts
from checks import check, retry
from deployment import ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from namesakes import recreate
from servers import TERM, die_with_parent, wait_for_port

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}
EAST = "east-n1"
TAIL = [f"tail-{number}" for number in range(20)]
SAMPLE_S = 3  # by then the observer, the tail mirrors and the consumers' files have a write


def gate_command(site, name, *options):
    return [site.program, "--config", site.config, "gate", "--store", os.path.join(site.dir, name),
            "--region", name.rpartition("-")[0], "--name", name, *options]


def gate(site, name, *options):
    done = subprocess.run(gate_command(site, name, *options), env=site.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=300, check=False)
    print(done.stdout, end="")
    return done


def files(site, name):
    """Each file's size and time, apart from the links, which each gate makes anew."""
    paths = glob.glob(os.path.join(site.dir, name, "**"), recursive=True)
    return {path: (os.stat(path).st_size, os.stat(path).st_mtime_ns) for path in paths if "/set-aside/links" not in path}


def local_subjects(site, name):
    """Of each stream that the server runs."""
    accounts = site.monitor(name, "jsz?streams=true&config=true").get("account_details", ())
    return {stream["name"]: stream["config"].get("subjects", []) for account in accounts for stream in account.get("stream_detail", ())}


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
    return [process for name, process in site.running.items() if name not in site.regions[region]]


def freeze_east(site):
    """Returns the servers' processes, which no longer count as running."""
    servers = [site.running.pop(name) for name in site.regions["east"]]
    site.children.extend(servers)
    for server in servers:
        server.send_signal(signal.SIGSTOP)
    return servers


@contextlib.contextmanager
def unreplicated(site):
    """West is down while the block writes to east. East is then killed, unless the block has frozen it."""
    site.wait_until_mirrored()
    site.wait_until_saved()
    site.lose("west")
    yield
    if EAST in site.running:
        time.sleep(SAMPLE_S)
        site.kill("east")
    site.start("west")
    site.wait_for_meta_leader()
    site.wait_until_saved()


def strand(site):
    """Leaves 20 messages and a stream without a mirror in east, and kills it."""
    site.add_stream("SHOP", "east", "LOCAL", subjects=["local"])
    site.publish("local", ["kept"], "east")
    site.publish("orders.new", ["first"], "east")
    with unreplicated(site):
        site.publish("orders.new", TAIL, "east")


def fail_over(site, *options, waive=()):
    site.finish("failover", *options, waive=["G4", "G23:*", "G33:*", *waive], retry_on=AFTER_LOSS + AFTER_RESTART)


def start_cut_off(site, subject="orders.>"):
    """Starts east while no other server runs, and checks that it does not take the old subjects."""
    with frozen(*others(site)):
        site.start("east")
        time.sleep(2)
        served = {name: local_subjects(site, name) for name in site.regions["east"]}
    check("east has no stream on the old subjects, although it is cut off", subject not in json.dumps(served), served)
    site.wait_for_meta_leader()


def check_local(site):
    check("the stream that was never failed over has its message", retry("LOCAL", lambda: site.payloads("LOCAL")) == ['"kept"'])


def pass_gates(site, *options):
    for name in site.regions["east"]:
        done = gate(site, name, *options)
        check(f"the gate of {name} sets folders aside", done.returncode == 0 and "is now in" in done.stdout, done)
        before = files(site, name)
        done = gate(site, name, *options)
        check("a second run changes nothing", done.returncode == 0 and files(site, name) == before, done)


def export(site, *options):
    """Returns the options that import the files."""
    words = []
    for name in site.regions["east"]:
        words += ["--import", os.path.join(site.dir, name + ".jsonl")]
        with open(words[-1], "w", encoding="utf-8") as file:
            done = subprocess.run([site.program, "gate", "export", "--store", os.path.join(site.dir, name), *options],
                                  env=site.env, stdout=file, check=False)
        check(f"{name} exports its folders", done.returncode == 0)
    return words


def check_tail(site):
    orders = [json.loads(text) for text in site.payloads("ORDERS")]
    check("each unreplicated message is back once", orders == ["first", *TAIL], orders)


def start_after_gates(site, names, *options):
    """As a service manager would: all gates at once, and each server when its own has passed. Returns their outputs."""
    gates = {name: subprocess.Popen(gate_command(site, name, *options), env=site.env, stdout=subprocess.PIPE, text=True,
                                    preexec_fn=die_with_parent) for name in names}
    outputs = {}

    def have_all_passed():
        for name, process in gates.items():
            if name not in outputs and process.poll() == 0:
                outputs[name] = process.stdout.read()
                site.launch(name)
                wait_for_port(site.ports[name]["client"])
        return len(outputs) == len(gates)

    retry("all gates", have_all_passed)
    return outputs


def check_ordinary_restart(site):
    done = gate(site, EAST)
    check("the gate refuses a running server", done.returncode == 2 and "is in use" in done.stdout, done)
    shutil.copytree(os.path.join(site.dir, EAST), os.path.join(site.dir, "copy"))
    done = gate(site, EAST, "--store", os.path.join(site.dir, "copy"), "--region", "west")
    check("the gate notices a wrong region", "correct --region west" in done.stdout, done)
    site.stop("west-n1", TERM)
    before = files(site, "west-n1")
    done = gate(site, "west-n1")
    check("an ordinary restart passes and changes no file",
          done.returncode == 0 and "waiting" not in done.stdout and files(site, "west-n1") == before, done)
    creds = site.accounts["SYS"].creds
    os.rename(creds, creds + ".away")
    done = gate(site, "west-n1", "--wait", "2s")
    check("a missing login file does not keep the server down", done.returncode == 0, done)
    os.rename(creds + ".away", creds)
    site.start("west")
    site.wait_for_meta_leader()


def check_cold_start(site):
    strand(site)
    site.kill("west")
    site.kill("arbiter")
    strict = subprocess.Popen(gate_command(site, EAST, "--strict"), env=site.env, stdout=subprocess.PIPE, text=True)
    site.children.append(strict)
    check("--strict waits, and says why", "waiting: no other region responds" in strict.stdout.readline())
    strict.kill()
    strict.wait()
    outputs = start_after_gates(site, site.ports, "--wait", "1h")
    check("a cold start needs no person: the standby starts first, and the primary is checked",
          "has a mirror in another" in outputs["west-n1"] and "no stream of this server was superseded" in outputs[EAST], outputs)
    site.wait_for_meta_leader()
    check_tail(site)
    site.wait_until_saved()


def store_unchanged(farshore):
    """The gate moves nothing without a failover, or under a frozen server. It needs no meta quorum."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        check_ordinary_restart(site)
        check_cold_start(site)
        (server,) = freeze_east(site)
        site.wait_for_meta_leader()
        fail_over(site)
        before = files(site, EAST)
        done = gate(site, EAST)
        check("the gate refuses the store of a frozen server",
              done.returncode == 2 and f"process {server.pid}" in done.stdout and files(site, EAST) == before, done)
        server.kill()
        server.wait()

        site.kill("arbiter")
        retry("the loss of the quorum", lambda: not site.monitor("west-n1", "jsz")["meta_cluster"].get("leader"))
        pass_gates(site)


def record(site):
    return site.info("FARSHORE_JOURNAL")["config"].get("metadata", {}).get("farshore.replaced")


def fail_over_and_back(site):
    """East is dead at first, and stopped at the end."""
    fail_over(site, waive=["G13"])
    check("the failover leaves a record", record(site))
    pass_gates(site)
    start_cut_off(site)
    check_local(site)
    site.finish("failback", *export(site), waive=["G13"], retry_on=AFTER_RESTART)
    check("the failback removes it", record(site) is None)
    check_tail(site)
    site.wait_until_mirrored()
    site.stop(EAST, TERM)
    done = gate(site, EAST)
    check("a restart at home changes nothing", "no stream of this server was superseded" in done.stdout, done)


def two_outages(farshore):
    """A failback removes the record, and the next failover writes it again. Without a record, a namesake is no successor."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        fail_over_and_back(site)
        site.start("east")
        site.wait_for_meta_leader()
        retry("two healthy regions", lambda: {row["verdict"] for row in site.json("status")["regions"]} == {"OK"})
        site.wait_until_saved()
        site.lose("east")
        fail_over_and_back(site)

        site.wait_for_meta_leader()
        recreate(site, "ORDERS", subjects=["orders.>"])
        before = files(site, EAST)
        done = gate(site, EAST)
        check("the gate changes no file after an administrator has created the stream again in west",
              done.returncode == 0 and files(site, EAST) == before, done)


def released(farshore):
    """Earlier releases left a record only on the recreated mirror. The store_dir is not writable, and spans two file systems."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site, contextlib.ExitStack() as stack:
        strand(site)
        site.program = (os.environ.get("FARSHORE_RELEASED", "").split() or [farshore])[0]
        fail_over(site)
        site.program = farshore
        site.ask("STREAM.UPDATE.FARSHORE_JOURNAL", {**site.info("FARSHORE_JOURNAL")["config"], "metadata": {}})
        store = os.path.join(site.dir, EAST)
        (account,) = (path.partition("/streams/")[0] for path in glob.glob(store + "/jetstream/*/streams/ORDERS"))
        elsewhere = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        os.symlink(shutil.move(account, elsewhere), account)
        if os.geteuid() == 0:  # root may write anywhere, but the gate keeps an earlier choice of the folder
            os.mkdir(store + "/jetstream/.set-aside")
        os.chmod(store, 0o555)
        stack.callback(os.chmod, store, 0o755)
        done = gate(site, EAST)
        check("the gate sets the stream aside, inside the folder that it can write",
              done.returncode == 0 and "is now in " + store + "/jetstream/.set-aside" in done.stdout, done)
        start_cut_off(site)
        site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
        check_tail(site)
        site.kill("east")


def start_unassigned(site):
    """Starts east while no other server runs. It lists the old stream, which must not accept writes."""
    with frozen(*others(site)):
        site.start("east")
        time.sleep(2)
        replies = [site.request("orders.new", "late", "east"), site.request("$JS.API.DIRECT.GET.ORDERS", {"seq": 1}, "east")]
    check("the old stream serves nothing, although east is cut off", not any(replies), replies)
    site.wait_for_meta_leader()


def stopped_run(farshore):
    """The run dies before the origin's delete, after it, or once the name is back but the mirror is not."""
    for line, finding in (('"step":"erase.ORDERS","epoch":', "unfinished failover"),
                          ('"kind":"outcome","step":"erase.ORDERS"', "unfinished failover"),
                          ('"kind":"outcome","step":"remove.ORDERS_MIRROR"', "ORDERS was replaced")):
        with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
            strand(site)
            kill = {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": line, "FS_STOP_WHERE": "behind"}
            result = site.act("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART, env=kill)
            check(f"the run is killed after {line}", result["returncode"] == -signal.SIGKILL, result)
            done = gate(site, EAST)
            check("the gate recognizes the run", done.returncode == 0 and finding in done.stdout, done)
            (start_unassigned if "unfinished" in finding else start_cut_off)(site)
            check_local(site)
            if "outcome" in line:
                old = os.path.join(site.dir, EAST, "jetstream", "*", "streams", "ORDERS")
                retry("the end of the deleted origin's folder, which a failback would reuse", lambda old=old: not glob.glob(old), 60)
            else:
                retry("the fenced origin with its messages", lambda site=site: len(site.payloads("ORDERS")) == 21)
                check("it has no subject of its own", "orders.>" not in local_subjects(site, EAST)["ORDERS"])
            with open(export(site)[1], encoding="utf-8") as file:
                lines = [json.loads(text) for text in file]
            check("the export has the unreplicated messages", lines[-1].get("messages") == 21, lines[-1:])


def check_survivors(site):
    """One region is dead, and the quorum needs the server that restarts in the other."""
    for dead, names, reason in (("west", ["east-n2"], "needs it for a quorum"),
                                ("east", ["west-n1", "west-n2"], "has a mirror in another")):
        site.lose(dead)
        for name in names:
            site.stop(name, TERM)
        for name in names:
            done = gate(site, name, "--wait", "1h")
            check(f"the gate of {name} lets it start", done.returncode == 0 and reason in done.stdout, done)
        site.start(dead)
        for name in names:
            site.launch(name)
        site.wait_for_meta_leader()


def check_in_memory(site):
    """Only a stream in memory is failed over, so only the meta state knows of it."""
    site.add_pair("CACHE", {"subjects": ["cache.>"], "storage": "memory"}, {})
    site.publish("cache.a", ["first"], "east")
    retry("the mirror of CACHE", lambda: site.payloads("CACHE_MIRROR"))
    site.wait_until_saved("cache.")
    site.lose("east")
    fail_over(site, "--streams", "CACHE")
    pass_gates(site)
    start_cut_off(site, "cache.>")
    check("the origin that was not failed over accepts writes", site.publish("orders.new", ["first"], "east")["stream"] == "ORDERS")


def replicated(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False, servers=2) as site:
        check_survivors(site)
        shutil.rmtree(os.path.join(site.dir, "east-n2", "set-aside"))  # its next gates would release the links of its unchecked start
        check_in_memory(site)


SHORT = {"LOG": {}, "PURGED": {}, "THINNED": {}, "KEYED": {"max_msgs_per_subject": 100}}


def dropped(farshore):
    """Each mirror keeps only 5 messages. Of the older ones, a consumer waits for three, and the owner has deleted one.

    After the failover, the owner purges the beginning of PURGED, and one subject of THINNED.
    """
    origins = {name: {"subjects": [name.lower() + ".>"], **config} for name, config in SHORT.items()}
    with Deployment(farshore, origins=origins, has_tails=False) as site:
        for name in SHORT:
            prefix = name.lower()
            site.add_consumer(name, "packer", filter_subject=prefix + ".new")
            site.ask(f"STREAM.UPDATE.{name}_MIRROR", {**site.info(name + "_MIRROR")["config"], "max_msgs": 5})
            site.publish(prefix + ".new", ["a", "deleted", "b", "c"], "east")
            site.publish(prefix + ".seen", ["unread"] * 4, "east")
            for subject, bodies in ((".new", TAIL[:2]), (".rare", TAIL[2:3]), (".new", TAIL[3:5])):
                site.publish(prefix + subject, bodies, "east")
            site.ask("STREAM.MSG.DELETE." + name, {"seq": 2}, "east")
        site.wait_until_mirrored()
        time.sleep(SAMPLE_S)
        site.wait_until_saved()
        site.lose("east")
        fail_over(site, waive=["G25", "G25:*"])
        site.ask("STREAM.PURGE.PURGED", {"seq": 10})
        site.ask("STREAM.PURGE.THINNED", {"filter": "thinned.rare"})
        pass_gates(site)
        start_cut_off(site, "log.>")
        wanted = {"LOG": [*TAIL[:5], "a", "b", "c"], "PURGED": TAIL[1:5], "THINNED": TAIL[:2] + TAIL[3:5], "KEYED": TAIL[:5]}
        for _ in range(2):
            result = json.dumps(site.act("reconcile", *export(site), retry_on=AFTER_RESTART))
            messages = {name: [json.loads(text) for text in site.payloads(name)] for name in SHORT}
            check("what the consumer waited for is back once, and only in LOG", messages == wanted, (messages, result))
            counts = [result.count(f"{number} left out, the mirror had dropped") for number in (4, 7)]
            check("all others are counted as lost", counts[0] > 0 and counts[1] == 3 * counts[0], result)


def check_rolling_restart(site):
    site.stop(EAST, TERM)
    done = gate(site, EAST)
    check("a server joins its running region", done.returncode == 0 and "most of east is running" in done.stdout, done)
    creds = site.accounts["SYS"].creds
    os.rename(creds, creds + ".away")
    shutil.copy(site.accounts["SYS"].user("expired", exp=int(time.time()) - 3600), creds)
    done = gate(site, EAST)
    check("a refused login shows that too", done.returncode == 0 and "most of east is running" in done.stdout, done)
    os.rename(creds + ".away", creds)


def check_release(site):
    release = [site.program, "gate", "release", "--store", os.path.join(site.dir, EAST)]
    check("there is no gate to release", subprocess.run(release, env=site.env, check=False).returncode == 1)
    creds = site.accounts["SYS"].creds
    os.rename(creds, creds + ".away")  # its own refusal of the login must not count as a server's
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(os.path.join(site.dir, "notify"))
        systemd.settimeout(60)
        waiting = subprocess.Popen(gate_command(site, EAST), env={**site.env, "NOTIFY_SOCKET": systemd.getsockname()})
        site.children.append(waiting)
        status = systemd.recv(4096).decode()
        check("the gate tells systemd what it waits for, and how to end that",
              status.startswith("STATUS=waiting without a limit: no other region responds") and "gate release" in status, status)
        with contextlib.suppress(subprocess.TimeoutExpired):
            waiting.wait(10)
        check("it goes on waiting", waiting.poll() is None)
        check("the release starts the server", subprocess.run(release, env=site.env, check=False).returncode == 0 and waiting.wait(60) == 0)
        retry("the end of that status", lambda: systemd.recv(4096) == b"STATUS=")
    os.rename(creds + ".away", creds)


def alone(farshore):
    """No other region runs. A rolling restart goes on, but after a restart of the whole region its gates wait for a person."""
    with Deployment(farshore, origins=ORDERS, has_tails=False, servers=3) as site:
        site.kill("west")
        site.kill("arbiter")
        check_rolling_restart(site)
        for name in list(site.running):
            site.stop(name)
        check_release(site)


if __name__ == "__main__":
    for part in parts.select([store_unchanged, two_outages, released, stopped_run, replicated, dropped, alone]):
        part(sys.argv[1])
