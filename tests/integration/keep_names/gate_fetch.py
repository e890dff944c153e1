"""`reconcile` fetches the set-aside messages from the watchers.

usage: gate_fetch.py FARSHORE
"""
import base64
import contextlib
import json
import os
import shlex
import subprocess
import sys
import threading
import time

import parts
from deployment import ORIGINS, Deployment, check, server_version
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from operator_mode import retry, write_private
from relay import Relay
from servers import die_with_parent

SECRET = "a secret of the shop, "
SMALL = [f"{SECRET}{number}" for number in range(20)]
LARGE = [SECRET * 30000 + str(number) for number in range(4)]  # each line of the export is larger than a chunk
FETCH = "farshore.gate.fetch."


class Site(Deployment):
    """Two replicas, and the system users that `setup users` prints."""

    def __init__(self, farshore, key=None):
        super().__init__(farshore, servers=2, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False,
                         jetstream=f'cipher: chachapoly, key: "{key}"' if key else "")
        self.env["JS_KEY"], self.key_options, self.watchers = key or "", ["--key-env", "JS_KEY"] if key else [], {}
        self.script = self.farshore("setup", "users").stdout
        self.users = {name: self.printed_user(name) for name in ("gate", "operator-sys")}
        with open(self.config, encoding="utf-8") as file:
            self.settings = json.load(file)
        self.settings["nats"]["operator"]["sys"] = {"creds_file": self.users["operator-sys"]}
        write_private(self.config, json.dumps(self.settings))

    def printed_user(self, name, deny_publish=()):
        """Writes its creds file, which has the same path each time."""
        words = shlex.split(self.script.partition(f"--name farshore-{name} ")[2].partition("nsc generate")[0].replace("\\\n", ""))
        publish, subscribe = ([words[at + 1] for at, word in enumerate(words) if word == flag] for flag in ("--allow-pub", "--allow-sub"))
        return self.accounts["SYS"].user(name, publish, deny_publish, subscribe, responds="--allow-pub-response" in words)

    def gate_words(self, name, *verb, port=None):
        regions = [{**region, "nats": {"urls": [f"tls://127.0.0.1:{port}"]}} if port and region["name"] == "east" else region
                   for region in self.settings["regions"]]
        config = write_private(os.path.join(self.dir, f"gate-{name}.yaml"), json.dumps(
            {"version": 1, "regions": regions, "nats": {"tls": {"ca": self.ca}, "view": {"creds_file": self.users["gate"]}}}))
        return [self.program, "--config", config, "gate", *verb, "--store", os.path.join(self.dir, name),
                "--region", name.rpartition("-")[0], "--name", name, *self.key_options]

    def watch(self, name, port=None):
        self.watchers[name] = subprocess.Popen(self.gate_words(name, "watch", port=port), env=self.env, preexec_fn=die_with_parent)
        self.children.append(self.watchers[name])

    def wait_for_watcher(self, name):
        with contextlib.closing(self.client("SYS", "west")) as client:
            retry(f"the watcher of {name}", lambda: client.request("farshore.gate.folders." + name, {}))

    def strand_and_return(self, tail):
        """East takes the tail while west gets nothing, and dies. It returns through its gates after a failover."""
        self.publish("orders.new", ["first"], "east")
        self.wait_until_mirrored()
        self.wait_until_observed()
        self.lose("west")
        self.publish("orders.new", tail, "east")
        time.sleep(2)  # for the observer's next sample
        self.kill("east")
        self.start("west")
        self.wait_for_meta_leader()
        self.wait_until_saving()  # otherwise the plan asks a restarted meta leader for the configs
        self.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=[*AFTER_LOSS, *AFTER_RESTART])
        for name in self.regions["east"]:
            subprocess.run(self.gate_words(name), env=self.env, check=True, timeout=300)
        self.start("east")
        self.wait_for_meta_leader()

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


def without_files(farshore):
    """The watchers run all the time, on an encrypted store."""
    with Site(farshore, key="a test key") as site:
        for name in (*site.regions["east"], *site.regions["west"]):
            site.watch(name)
        site.strand_and_return(SMALL + LARGE)
        for name in site.watchers:
            site.wait_for_watcher(name)
        listener = Listener(site)
        plan = site.plan("reconcile", retry_on=AFTER_RESTART)
        check("the plan counts the watchers' messages",
              [(tail["messages"], tail["awaits_import"]) for tail in plan["tails"]] == [(24, False)], plan)
        done = site.farshore("run", "reconcile", "--export", os.path.join(site.dir, "tail.jsonl"))
        check("an export gets no message", done.returncode != 0 and "only to a confirmed run" in done.stderr, done)
        names = [name for name in os.listdir(site.dir) if name.startswith("tail.jsonl")]
        check("the unfinished file is named so", len(names) == 1 and ".partial." in names[0] and names[0] in done.stdout, names)
        site.finish("reconcile", retry_on=AFTER_RESTART)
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
        site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART + BEFORE_MOVE)
        check("the failback does not copy the folders again", site.payloads("ORDERS") == [])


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


def dying_watcher(farshore):
    """Only one server has a watcher, and the other's folder comes from a file."""
    with Site(farshore) as site:
        site.strand_and_return(LARGE)
        fuse = Fuse(site.ports["east-n1"]["client"], lambda: site.watchers["east-n1"].kill())
        site.watch("east-n1", fuse.port)
        site.wait_for_watcher("east-n1")
        files = {}
        for name in site.regions["east"]:
            export = site.farshore("gate", "export", "--store", os.path.join(site.dir, name)).stdout
            files[name] = ["--import", write_private(os.path.join(site.dir, name + ".jsonl"), export)]
        plan = site.plan("reconcile", *files["east-n1"], retry_on=AFTER_RESTART)
        check("a server's file and its watcher are one replica", plan["tails"][0]["awaits_import"], plan)

        result = site.act("reconcile", *files["east-n2"], retry_on=AFTER_RESTART)
        check("the run names the watcher that died",
              result["result"] != "DONE" and "from the watcher of east-n1" in json.dumps(result), result)
        site.watch("east-n1")
        site.wait_for_watcher("east-n1")
        result = site.json("run", "--resume", result["run"], "--reason", "a test")
        check("the resumed run is DONE", result.get("result") == "DONE", result)
        site.check_recovered(LARGE)
        check("both replicas count as read", json.loads(site.mirror_metadata()["farshore.tail"]).get("imported"), site.mirror_metadata())


def after_failback(farshore):
    """Until then, the operator's system user has no subject of the watchers, as earlier releases printed it."""
    with Site(farshore) as site:
        site.printed_user("operator-sys", deny_publish=["farshore.gate.>"])
        site.strand_and_return(SMALL)
        for name in site.regions["east"]:
            site.watch(name)
            site.wait_for_watcher(name)
        plan = site.plan("reconcile", retry_on=AFTER_RESTART)
        check("the plan names the missing permission", "may not ask the watchers" in plan["import_notes"], plan)
        site.finish("failback", waive=["G13", "G48"], retry_on=AFTER_RESTART + BEFORE_MOVE)
        check("the mirror is in west, and nothing was copied",
              site.region_of("ORDERS_MIRROR") == "west" and len(site.payloads("ORDERS")) == 1)
        site.printed_user("operator-sys")
        site.finish("reconcile", retry_on=AFTER_RESTART)
        site.check_recovered(SMALL)


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([without_files, dying_watcher, after_failback]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
