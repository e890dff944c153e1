"""The watchers of encrypted stores save the unreplicated messages, and `reconcile` fetches these from them.

usage: gate_fetch.py FARSHORE
"""
import base64
import contextlib
import glob
import json
import os
import shlex
import signal
import subprocess
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ORIGINS, Deployment
from gate import EAST, SAMPLE_S, fail_over, freeze_east, frozen, local_subjects, others, start_cut_off, unreplicated
from guards import AFTER_RESTART
from operator_mode import write_private
from relay import Relay
from servers import die_with_parent
from watcher import log_of

SECRET = "a secret of the shop, "
SMALL = [f"{SECRET}{number}" for number in range(20)]
LARGE = [SECRET * 30000 + str(number) for number in range(4)]  # each line of the export is larger than a chunk
FETCH = "farshore.gate.fetch."
KEY = ("--key-env", "JS_KEY")


class Site(Deployment):
    """Two encrypted replicas, and the gate's user as 0.4.0 printed it: in the system account."""

    def __init__(self, farshore, cipher):
        super().__init__(farshore, servers=2, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False,
                         jetstream=f'cipher: {cipher}, key: "a test key"')
        self.env["JS_KEY"], self.watchers = "a test key", {}
        self.script = self.farshore("setup", "users").stdout
        gate = self.accounts["SYS"].user("gate", ["$SYS.REQ.USER.INFO", "$SYS.REQ.SERVER.*.JSZ", "$SYS.REQ.SERVER.*.HEALTHZ"],
                                         allow_subscribe=["_INBOX.>", "farshore.gate.>"], responds=True)
        self.users = {"gate": gate, "operator-sys": self.printed_user("operator-sys")}
        with open(self.config, encoding="utf-8") as file:
            self.settings = json.load(file)
        self.settings["nats"]["operator"]["sys"] = {"creds_file": self.users["operator-sys"]}
        write_private(self.config, json.dumps(self.settings))

    def printed_user(self, name, deny_publish=()):
        """Writes its creds file, which has the same path each time."""
        words = shlex.split(self.script.partition(f"--name farshore-{name} ")[2].partition("nsc generate")[0].replace("\\\n", ""))
        publish, subscribe = ([words[at + 1] for at, word in enumerate(words) if word == flag] for flag in ("--allow-pub", "--allow-sub"))
        return self.accounts["SYS"].user(name, publish, deny_publish, subscribe)

    def gate_words(self, name, *words, port=None):
        regions = [{**region, "nats": {"urls": [f"tls://127.0.0.1:{port}"]}} if port and region["name"] == "east" else region
                   for region in self.settings["regions"]]
        config = write_private(os.path.join(self.dir, f"gate-{name}.yaml"), json.dumps(
            {"version": 1, "regions": regions, "nats": {"tls": {"ca": self.ca}, "view": {"creds_file": self.users["gate"]}}}))
        return [self.program, "--config", config, "gate", *words, "--store", os.path.join(self.dir, name),
                "--region", name.rpartition("-")[0], "--name", name]

    def watch(self, name, port=None):
        with open(os.path.join(self.dir, name + ".watcher.log"), "a", encoding="utf-8") as log:
            self.watchers[name] = subprocess.Popen(self.gate_words(name, "watch", *KEY, port=port), env=self.env, stdout=log, stderr=log,
                                                   preexec_fn=die_with_parent)
        self.children.append(self.watchers[name])

    def wait_for_watcher(self, name):
        with contextlib.closing(self.client("SYS", "west")) as client:
            retry(f"the watcher of {name}", lambda: client.request("farshore.gate.folders." + name, {}))

    def glob(self, name, pattern):
        return glob.glob(os.path.join(self.dir, name, pattern))

    def mirror_metadata(self):
        return self.info("ORDERS_MIRROR")["config"]["metadata"]

    def check_recovered(self, tail):
        orders = [json.loads(text) for text in self.payloads("ORDERS")]
        check("each unreplicated message is back once", orders == ["first", *tail], [text[-40:] for text in orders])


class Listener(threading.Thread):
    """An unrestricted system user in east, who receives everything and repeats each request for a chunk."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.client, self.messages = site.client("SYS", "east"), []
        self.client.socket.settimeout(None)
        self.client.send("SUB > 2\r\n")
        self.start()

    def run(self):
        with contextlib.suppress(OSError):
            while words := self.client.file.readline().decode().split():
                if words[0] == "PING":
                    self.client.send("PONG\r\n")
                elif words[0] == "MSG":
                    body = self.client.file.read(int(words[-1]) + 2)[:-2]
                    self.messages.append((words[1], body))
                    if words[1].startswith(FETCH) and self.client.inbox not in words[3]:
                        self.client.send(f"PUB {words[1]} {self.client.inbox}.copy {len(body)}\r\n{body.decode()}\r\n")

    def readable(self):
        """The subjects of messages with a payload, also in base64. The servers' own Raft traffic has every replicated write."""
        forms = [SECRET.encode(), base64.b64encode(json.dumps(SECRET)[:21].encode())]
        return {subject for subject, body in self.messages if not subject.startswith("$NRG.") and any(form in body for form in forms)}


def wake_watcher_first(site, name, server):
    """The server is started again without the gate, as Kubernetes does."""
    site.watchers[name].send_signal(signal.SIGCONT)
    check("a watcher that wakes first kills its server", server.wait(120) == -signal.SIGKILL, log_of(site, name))
    with frozen(*others(site)):
        site.launch(name)
        site.wait_until_listening(name, site.ports[name]["client"])
        time.sleep(2)
        served = local_subjects(site, name)
    check("that server starts without its old streams", "orders.>" not in json.dumps(served), served)
    site.wait_for_meta_leader()


def wake_server_first(site, name, server):
    server.send_signal(signal.SIGCONT)
    site.running[name] = server
    retry("the erase", lambda: not site.glob(name, "jetstream/*/streams/ORDERS/msgs/*.blk"))
    site.watchers[name].send_signal(signal.SIGCONT)
    retry("the folder of a watcher that woke last", lambda: "has erased" in log_of(site, name))
    check("that folder is not open-ended", not site.glob(name, "set-aside/streams/*/ORDERS/*/stream/unattended"), log_of(site, name))
    site.wait_for_meta_leader()


def check_fetch(site):
    listener = Listener(site)
    plan = site.plan("reconcile", retry_on=AFTER_RESTART)
    check("the plan counts the watchers' messages",
          [(tail["messages"], tail["awaits_import"]) for tail in plan["tails"]] == [(24, False)], plan)
    done = site.farshore("run", "reconcile", "--export", os.path.join(site.dir, "tail.jsonl"))
    check("an export gets no message", done.returncode != 0 and "only to a confirmed run" in done.stderr, done)
    names = [name for name in os.listdir(site.dir) if name.startswith("tail.jsonl")]
    check("the unfinished file is named so", len(names) == 1 and ".partial." in names[0] and names[0] in done.stdout, names)
    result = site.finish("reconcile", retry_on=AFTER_RESTART)
    check("both folders count as whole", "NOT FULLY" not in result["text"], result)
    chunks = [body for _, body in listener.messages if body[:1] == b"\1" and len(body) > 500000]
    check("the system account saw the chunks, and no payload", len(chunks) > 10 and not listener.readable(), listener.readable())
    site.check_recovered(SMALL + LARGE)  # only now, because the JetStream API's replies pass through the system account
    check("the key is gone from the mirror", "farshore.fetch" not in site.mirror_metadata(), site.mirror_metadata())

    subject, body = next(message for message in listener.messages if message[0].startswith(FETCH))
    with contextlib.closing(site.client("SYS", "west")) as client:
        for key in ("09" + "00" * 31, json.loads(body)["key"]):
            retry("the refusal of a key that is not on the mirror", lambda key=key:
                  client.request(subject, {**json.loads(body), "key": key}).get("retry") == "key")
    site.ask("STREAM.PURGE.ORDERS")
    site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
    check("the failback does not copy the folders again", site.payloads("ORDERS") == [])


def frozen_region(farshore):
    """The watchers run all the time. After the failover, one wakes before its server, and the other after it."""
    with Site(farshore, "aes") as site:
        for name in (*site.regions["east"], *site.regions["west"]):
            site.watch(name)
            site.wait_for_watcher(name)
        site.publish("orders.new", ["first"], "east")
        with unreplicated(site):
            site.publish("orders.new", SMALL + LARGE, "east")
            time.sleep(SAMPLE_S)
            servers = freeze_east(site)
            for name in site.regions["east"]:
                site.watchers[name].send_signal(signal.SIGSTOP)
        fail_over(site)
        wake_watcher_first(site, "east-n1", servers[0])
        wake_server_first(site, "east-n2", servers[1])
        for name in site.watchers:
            site.wait_for_watcher(name)
        check_fetch(site)
        for name in site.regions["east"]:
            check(f"{name} has no folder after the failback, and was not killed once it was up to date", site.running[name].poll() is None
                  and not site.glob(name, "set-aside/streams/*/ORDERS/*"), log_of(site, name))


class Fuse(Relay):
    """Calls blow() in the middle of the first transfer."""

    def __init__(self, port, blow):
        self.blow = blow
        super().__init__(lambda: port)

    def forward(self, source, target):
        total = 0
        with contextlib.suppress(OSError):
            while total < 1 << 20 and (data := source.recv(1 << 16)):
                total += len(data)
                target.sendall(data)
        if total >= 1 << 20:
            self.blow()
        source.close()
        target.close()


def return_through_gates(site):
    """The second server's gate has no key. It finds Raft groups only in a meta snapshot, which nats-server does not encrypt."""
    for name, options, warnings in (("east-n1", KEY, 0), ("east-n2", (), 2)):
        done = subprocess.run(site.gate_words(name, *options), env=site.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=300, check=False)
        check(f"the gate of {name} sets ORDERS aside, with {warnings} warnings",
              done.returncode == 0 and "ORDERS was replaced" in done.stdout and done.stdout.count("WARNING") == warnings, done)
        groups, snapshots = site.glob(name, "set-aside/streams/*/ORDERS/*/raft/*"), site.glob(name, "set-aside/meta/*/snapshots/*")
        check("and the Raft groups that it can identify", len(groups) == 2 if options else snapshots or not groups, (groups, snapshots))
    start_cut_off(site)


def fail_back_without_permission(site):
    """The operator's system user has no subject of the watchers, as earlier releases printed it."""
    site.printed_user("operator-sys", deny_publish=["farshore.gate.>"])
    plan = site.plan("reconcile", retry_on=AFTER_RESTART)
    check("the plan names the missing permission", "may not ask the watchers" in plan["import_notes"], plan)
    site.finish("failback", waive=["G13", "G48"], retry_on=AFTER_RESTART)
    check("the mirror is in west, and nothing was copied", site.region_of("ORDERS_MIRROR") == "west" and len(site.payloads("ORDERS")) == 1)
    check("the mirror records that messages are missing", "farshore.unrecovered" in site.mirror_metadata(), site.mirror_metadata())
    site.printed_user("operator-sys")


def dying_watcher(farshore):
    """A reconcile after the failback. Only one server has a watcher, and the other's folder comes from a file."""
    with Site(farshore, "chachapoly") as site:
        site.publish("orders.new", ["first"], "east")
        with unreplicated(site):
            site.publish("orders.new", LARGE, "east")
        fail_over(site)
        return_through_gates(site)
        fuse = Fuse(site.ports[EAST]["client"], lambda: site.watchers[EAST].kill())
        site.watch(EAST, fuse.port)
        site.wait_for_watcher(EAST)
        fail_back_without_permission(site)
        files = {}
        for name in site.regions["east"]:
            export = site.farshore("gate", "export", "--store", os.path.join(site.dir, name), *KEY).stdout
            files[name] = ["--import", write_private(os.path.join(site.dir, name + ".jsonl"), export)]
        plan = site.plan("reconcile", *files[EAST], retry_on=AFTER_RESTART)
        check("a server's file and its watcher are one replica", plan["tails"][0]["awaits_import"], plan)

        result = site.act("reconcile", *files["east-n2"], retry_on=AFTER_RESTART)
        check("the run names the watcher that died",
              result["result"] != "DONE" and "from the watcher of east-n1" in json.dumps(result), result)
        site.watch(EAST)
        site.wait_for_watcher(EAST)
        result = site.json("run", "--resume", result["run"], "--reason", "a test")
        check("the resumed run is DONE", result.get("result") == "DONE", result)
        site.check_recovered(LARGE)
        record = site.mirror_metadata().get("farshore.unrecovered")
        check("both replicas count as read",
              "NOT FULLY" not in result["text"] and (not record or json.loads(record).get("imported")), (result, record))


if __name__ == "__main__":
    for part in parts.select([frozen_region, dying_watcher]):
        part(sys.argv[1])
