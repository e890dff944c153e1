"""`farshore gate` before the start of real servers.

usage: gate.py FARSHORE STOP_AT

With FARSHORE_RELEASED set to the program of an earlier release, that one fails over in the part `released`.
"""
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import parts
from deployment import ORIGINS, Deployment, check, server_version
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from namesakes import recreate
from operator_mode import retry
from servers import TERM, die_with_parent, wait_for_port

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def gate_command(site, name, *options):
    return [site.program, "--config", site.config, "gate", "--store", os.path.join(site.dir, name),
            "--region", name.rpartition("-")[0], "--name", name, *options]


def gate(site, name, *options):
    done = subprocess.run(gate_command(site, name, *options), env=site.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=300, check=False)
    print(done.stdout, end="")
    return done


def files(site, name):
    """Each file's size and time."""
    paths = glob.glob(os.path.join(site.dir, name, "**"), recursive=True)
    return {path: (os.stat(path).st_size, os.stat(path).st_mtime_ns) for path in paths}


def local_subjects(site, name):
    """Of each stream that the server runs."""
    accounts = site.monitor(name, "jsz?streams=true&config=true").get("account_details", ())
    return {stream["name"]: stream["config"].get("subjects", []) for account in accounts for stream in account.get("stream_detail", ())}


def strand(site):
    """Leaves 20 messages and a stream without a mirror in east, and kills it."""
    site.add_stream("SHOP", "east", "LOCAL", subjects=["local"])
    site.publish("local", ["kept"], "east")
    site.publish("orders.new", ["first"], "east")
    site.wait_until_mirrored()
    site.wait_until_observed()
    site.lose("west")
    site.publish("orders.new", [f"tail-{n}" for n in range(20)], "east")
    time.sleep(2)  # for the observer's next sample
    site.kill("east")
    site.start("west")
    site.wait_for_meta_leader()


def start_cut_off(site):
    """Starts east while no other server runs, and checks that it does not take the old subjects."""
    others = [site.servers.running[name] for name in site.servers.running]
    for process in others:
        process.send_signal(signal.SIGSTOP)
    site.start("east")
    time.sleep(2)
    served = {name: local_subjects(site, name) for name in site.regions["east"]}
    for process in others:
        process.send_signal(signal.SIGCONT)
    check("east has no stream on the old subjects, although it is cut off", "orders.>" not in json.dumps(served), served)
    site.wait_for_meta_leader()
    retry("the stream that was never failed over", lambda: site.payloads("LOCAL") == ['"kept"'])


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
    check("each unreplicated message is back once", orders == ["first", *(f"tail-{n}" for n in range(20))], orders)


def kept_names(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        done = gate(site, "east-n1")
        check("the gate refuses a running server", done.returncode == 2 and "is in use" in done.stdout, done)
        shutil.copytree(os.path.join(site.dir, "east-n1"), os.path.join(site.dir, "copy"))
        done = gate(site, "east-n1", "--store", os.path.join(site.dir, "copy"), "--region", "west")
        check("the gate notices a wrong region", "correct --region west" in done.stdout, done)
        site.servers.signal("west-n1", TERM)
        before = files(site, "west-n1")
        done = gate(site, "west-n1")
        check("an ordinary restart passes and changes no file",
              done.returncode == 0 and "waiting" not in done.stdout and files(site, "west-n1") == before, done)
        creds = site.accounts["SYS"].creds
        os.rename(creds, creds + ".away")
        done = gate(site, "west-n1")
        check("a missing login is an error of the configuration", done.returncode == 78 and "view login" in done.stdout, done)
        os.rename(creds + ".away", creds)
        site.start("west")
        site.wait_for_meta_leader()
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        pass_gates(site)
        start_cut_off(site)
        site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
        check_tail(site)


def record(site):
    return site.info("FARSHORE_JOURNAL")["config"].get("metadata", {}).get("farshore.replaced")


def released(farshore):
    """Earlier releases left a record only on the recreated mirror."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        site.program = (os.environ.get("FARSHORE_RELEASED", "").split() or [farshore])[0]
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        site.program = farshore
        site.ask("STREAM.UPDATE.FARSHORE_JOURNAL", {**site.info("FARSHORE_JOURNAL")["config"], "metadata": {}})
        pass_gates(site)
        start_cut_off(site)
        site.finish("reconcile", *export(site), retry_on=AFTER_RESTART)
        check_tail(site)


def start_unassigned(site):
    """Starts east while no other server runs. It lists the old stream, which must not accept writes."""
    others = list(site.servers.running.values())
    for process in others:
        process.send_signal(signal.SIGSTOP)
    site.start("east")
    time.sleep(2)
    replies = [site.request(subject, body, "east") for subject, body in (("orders.new", "late"), ("$JS.API.DIRECT.GET.ORDERS", {"seq": 1}))]
    for process in others:
        process.send_signal(signal.SIGCONT)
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
            done = gate(site, "east-n1")
            check("the gate recognizes the run", done.returncode == 0 and finding in done.stdout, done)
            (start_unassigned if "unfinished" in finding else start_cut_off)(site)
            if "outcome" in line:
                old = os.path.join(site.dir, "east-n1", "jetstream", "*", "streams", "ORDERS")
                retry("the end of the deleted origin's folder, which a failback would reuse", lambda old=old: not glob.glob(old), 60)
            else:
                retry("the fenced origin with its messages", lambda site=site: len(site.payloads("ORDERS")) == 21)
                check("it has no subject of its own", "orders.>" not in local_subjects(site, "east-n1")["ORDERS"])
            with open(export(site)[1], encoding="utf-8") as file:
                lines = [json.loads(text) for text in file]
            check("the export has the unreplicated messages", lines[-1].get("messages") == 21, lines[-1:])


def second_outage(farshore):
    """A failback removes the record, and the next failover writes it again."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        site.wait_until_observed()
        for _ in range(2):
            site.lose("east")
            site.finish("failover", waive=["G4", "G13", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
            check("the failover leaves a record", record(site))
            pass_gates(site)
            site.start("east")
            site.finish("failback", *export(site), waive=["G13"], retry_on=AFTER_RESTART + BEFORE_MOVE)
            check("the failback removes it", record(site) is None)
            site.wait_until_mirrored()
            site.servers.signal("east-n1", TERM)
            done = gate(site, "east-n1")
            check("a restart at home changes nothing", "no stream of this server was superseded" in done.stdout, done)
            site.start("east")
            site.wait_for_meta_leader()
            site.plan("switchover", retry_on=AFTER_RESTART + BEFORE_MOVE)  # both regions are healthy again


def namesake(farshore):
    """No failover: an administrator creates the stream again in another region, while its server is down."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        site.lose("east")
        recreate(site, "ORDERS", subjects=["orders.>"])
        before = files(site, "east-n1")
        done = gate(site, "east-n1")
        check("the gate changes no file", done.returncode == 0 and files(site, "east-n1") == before, done)


def encrypted(farshore):
    """Replicated streams, whose Raft groups are found with the key. The last server's gate has none."""
    with Deployment(farshore, origins=ORDERS, has_tails=False, servers=2, jetstream='cipher: chachapoly, key: "a test key"') as site:
        site.env["JS_KEY"] = "a test key"
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        for name, options, warnings in (("east-n1", ("--key-env", "JS_KEY"), 0), ("east-n2", (), 2)):
            done = gate(site, name, *options)
            groups = glob.glob(os.path.join(site.dir, name, "set-aside/streams/*/ORDERS/*/raft/*"))
            check(f"the gate of {name} sets ORDERS aside, and its Raft groups if it has the key",
                  "ORDERS was replaced" in done.stdout and done.stdout.count("WARNING") == warnings and len(groups) == 2 - warnings, done)
        start_cut_off(site)
        site.finish("reconcile", *export(site, "--key-env", "JS_KEY"), retry_on=AFTER_RESTART)
        check_tail(site)


def fenced(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False, keeps_names=False) as site:
        strand(site)
        site.finish("failover", waive=["G4"], retry_on=AFTER_LOSS + AFTER_RESTART)
        pass_gates(site)
        start_cut_off(site)
        retry("the fenced origin", lambda: local_subjects(site, "east-n1").get("ORDERS") == ["_FENCED.ORDERS.>"])
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the origin kept its messages for reconcile", len(site.payloads("ORDERS_MIRROR")) == 21)


def in_memory(farshore):
    """Only the meta state knows of the stream."""
    with Deployment(farshore, origins={"ORDERS": {"subjects": ["orders.>"], "storage": "memory"}}) as site:
        strand(site)
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        pass_gates(site)
        start_cut_off(site)


def frozen(farshore):
    with Deployment(farshore, origins=ORDERS) as site:
        site.wait_until_observed()
        process = site.servers.running.pop("east-n1")
        site.children.append(process)
        process.send_signal(signal.SIGSTOP)
        site.wait_for_meta_leader()
        site.finish("failover", retry_on=AFTER_LOSS)
        before = files(site, "east-n1")
        done = gate(site, "east-n1")
        check("the gate refuses the store of a frozen server",
              done.returncode == 2 and f"process {process.pid}" in done.stdout and files(site, "east-n1") == before, done)


def start_after_gates(site, names, *options):
    """As a service manager would: all gates at once, and each server when its own has passed. Returns their outputs."""
    gates = {name: subprocess.Popen(gate_command(site, name, *options), env=site.env, stdout=subprocess.PIPE, text=True,
                                    preexec_fn=die_with_parent) for name in names}
    outputs = {}

    def have_all_passed():
        for name, process in gates.items():
            if name not in outputs and process.poll() == 0:
                outputs[name] = process.stdout.read()
                site.servers.start(name)
                wait_for_port(site.ports[name]["client"])
        return len(outputs) == len(gates)

    retry("all gates", have_all_passed)
    return outputs


def cold_start(farshore):
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        strand(site)
        site.kill("west")
        site.kill("arbiter")
        strict = subprocess.Popen(gate_command(site, "east-n1", "--strict"), env=site.env, stdout=subprocess.PIPE, text=True)
        site.children.append(strict)
        check("--strict waits, and says why", "waiting: no other region responds" in strict.stdout.readline())
        strict.kill()
        strict.wait()
        outputs = start_after_gates(site, site.ports, "--wait", "1h")
        check("a cold start needs no person: the standby starts first, and the primary is checked",
              "has a mirror in another" in outputs["west-n1"] and "no stream of this server was superseded" in outputs["east-n1"], outputs)
        site.wait_for_meta_leader()
        check_tail(site)

        site.wait_until_saving()
        site.lose("east")
        site.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        site.kill("arbiter")
        retry("the loss of the quorum", lambda: not site.monitor("west-n1", "jsz")["meta_cluster"].get("leader"))
        before = files(site, "east-n1/jetstream")
        done = gate(site, "east-n1", "--wait", "3s")
        check("without a quorum of the others the store stays as it is, and the messages are linked",
              done.returncode == 0 and "no meta quorum" in done.stdout and files(site, "east-n1/jetstream") == before
              and glob.glob(os.path.join(site.dir, "east-n1/set-aside/streams/*/ORDERS/*/stream/msgs/*.blk")), done)


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([kept_names, released, stopped_run, second_outage, namesake, encrypted, fenced, in_memory, frozen,
                              cold_start]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
