"""`farshore setup --tail-mirrors` against real servers: what it creates, and that a tail mirror follows and harms nothing.

Usage: tail_mirrors.py FARSHORE
"""
import base64
import json
import os
import subprocess
import sys

from checks import expect, failed, retry
from operator_mode import write_private
from servers import Client
from testbed import Testbed

FARSHORE = sys.argv[1]
TAIL = "FARSHORE_TAIL_"
SECOND = 10**9
BUCKET = {"max_msgs_per_subject": 5, "discard": "new", "allow_rollup_hdrs": True, "deny_delete": True, "allow_direct": True}


class Deployment(Testbed):
    """Has one more account, SMALL, with 8 MiB of file storage."""

    def server_config(self, region, name):
        if "SMALL" not in self.accounts:
            self.accounts["SMALL"] = self.operator.account("SMALL", disk_storage=8 << 20)
        return super().server_config(region, name)

    def client(self, account, region):
        return Client(self.ports[self.regions[region][0]]["client"], creds=self.accounts[account].creds, headers=True)

    def farshore(self, *words):
        done = subprocess.run([FARSHORE, "--config", os.path.join(self.dir, "farshore.yaml"), *words], env=self.env, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        return done.returncode, done.stdout

    def info(self, stream, account="ORDERS"):
        return self.api(account, "east", "STREAM.INFO." + stream)

    def tails(self, account="ORDERS"):
        return {name.removeprefix(TAIL) for name in self.api(account, "east", "STREAM.NAMES")["streams"] if name.startswith(TAIL)}


def configure(nats):
    apps = ", ".join(f"{{creds_file: {nats.accounts[name].creds}}}" for name in ("ORDERS", "SMALL"))
    regions = "".join(f"  - {{name: {name}, role: {role}, nats: {{urls: {json.dumps(nats.urls(name))}}}}}\n"
                      for name, role in (("east", "primary"), ("west", "standby"), ("arbiter", "arbiter")))
    write_private(os.path.join(nats.dir, "farshore.yaml"),
                  f"version: 1\nfailover: {{keep_names: true}}\nnats:\n  view: {{creds_file: {nats.accounts['SYS'].creds}}}\n"
                  f"  operator: {{app: [{apps}]}}\nregions:\n{regions}")


def next_message(client):
    """The fields of its protocol line, and its headers and body."""
    while not (line := client.file.readline()).startswith((b"MSG", b"HMSG")):
        assert line and not line.startswith(b"-ERR"), line
        client.send("PONG\r\n" if line.startswith(b"PING") else "")
    return line.decode().split(), client.file.read(int(line.split()[-1]) + 2).decode()


def exchange(client, subject, body="", **headers):
    """Sends a request with headers; returns the response with its headers."""
    head = "NATS/1.0\r\n" + "".join(f"{key.replace('_', '-')}: {value}\r\n" for key, value in headers.items()) + "\r\n"
    client.socket.settimeout(30)
    client.send(f"HPUB {subject} {client.inbox}.0 {len(head)} {len(head) + len(body)}\r\n{head}{body}\r\n")
    return next_message(client)[1]


def publish(client, subject, body="x", **headers):
    ack = json.loads(exchange(client, subject, body, **headers))
    assert "error" not in ack, (subject, ack)


def copied(nats, origin):
    """Waits until the tail mirror has the origin's last message; returns the origin's sequences that it holds."""
    def sequences():
        state, found, client = nats.info(TAIL + origin)["state"], [], nats.client("ORDERS", "east")
        for seq in range(max(state["first_seq"], 1), state["last_seq"] + 1):
            if message := client.request(f"$JS.API.STREAM.MSG.GET.{TAIL}{origin}", {"seq": seq}).get("message"):
                found.append(int(base64.b64decode(message["hdrs"]).partition(b"Nats-Stream-Source: ")[2].split()[1]))
        client.close()
        return found if found[-1:] == [nats.info(origin)["state"]["last_seq"]] else None
    return retry(f"the tail mirror of {origin}", sequences, 60)


def add_origins(nats, version):
    def add(name, subject, **config):
        nats.add_stream("ORDERS", "east", name, subjects=[subject], **config)
    add("ORDERS", "orders.>", **({"allow_atomic": True, "allow_msg_schedules": version >= (2, 15)} if version >= (2, 12) else {}))
    add("KV_CONFIG", "$KV.CONFIG.>", **BUCKET,
        **({"allow_msg_ttl": True, "subject_delete_marker_ttl": 2 * SECOND} if version >= (2, 11) else {}))
    add("OBJ_FILES", "$O.FILES.>", allow_rollup_hdrs=True, discard="new", allow_direct=True)
    for name, retention, has_consumer in (("JOBS", "workqueue", True), ("IDLE", "workqueue", False), ("NEWS", "interest", True)):
        add(name, name.lower(), retention=retention)
        if has_consumer:
            nats.api("ORDERS", "east", f"CONSUMER.DURABLE.CREATE.{name}.worker",
                     {"stream_name": name, "config": {"durable_name": "worker", "ack_policy": "explicit"}})
        nats.add_stream("ORDERS", "west", name + "_MIRROR", mirror={"name": name})
    nats.add_stream("ORDERS", "west", "MOVED", subjects=["moved"])
    nats.add_stream("ORDERS", "east", "MOVED_MIRROR", mirror={"name": "MOVED"})
    nats.add_stream("ORDERS", "west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
    nats.add_stream("SMALL", "east", "LOGS", subjects=["logs"])
    client = nats.client("ORDERS", "east")
    for subject in ("orders.old", "orders.old", "$KV.CONFIG.old"):
        publish(client, subject)
    retry("the mirror of ORDERS", lambda: nats.info("ORDERS_MIRROR")["state"]["last_seq"] == 2)


def creation(nats, version):
    mirrored = {"ORDERS", "MOVED", "JOBS"} | ({"NEWS"} if version >= (2, 15) else set())
    code, out = nats.farshore("setup", "--tail-mirrors")
    expect("without --yes, the origins that have a mirror are listed",
           code == 1 and out.count("missing  tail mirror") == len(mirrored) and not nats.tails(), code, out)
    code, out = nats.farshore("setup", "--yes", "--mirrors", "--tail-mirrors")
    expect("with --mirrors, the newly mirrored origins get one too", nats.tails() == mirrored | {"KV_CONFIG", "OBJ_FILES"}, out)
    expect("in a small account it takes at most half of the space",
           code == 0 and 1 << 20 <= nats.info(TAIL + "LOGS", "SMALL")["config"]["max_bytes"] <= 4 << 20, code, out)
    expect("a work queue without a consumer is skipped", "ORDERS/IDLE gets no tail mirror: it is a work queue" in out, out)
    expect("each is in its origin's region",
           [nats.info(TAIL + name)["cluster"]["name"] for name in ("ORDERS", "MOVED")] == ["east", "west"])
    nats.api("SMALL", "east", f"STREAM.DELETE.{TAIL}LOGS")
    code, out = nats.farshore("setup", "--yes", "--tail-mirrors", "--tail-mirror-size", "64MiB")
    expect("a size that does not fit is refused with the remedy",
           code == 2 and "failed   tail mirror SMALL/FARSHORE_TAIL_LOGS" in out and "lower --tail-mirror-size" in out, code, out)
    code, out = nats.farshore("setup", "--yes", "--tail-mirrors", "--tail-mirror-size", "2MiB")
    expect("a second run creates only the rest, with the given size", code == 0 and out.count("created  ") == 1 and
           nats.info(TAIL + "LOGS", "SMALL")["config"]["max_bytes"] == 2 << 20 and
           nats.info(TAIL + "ORDERS")["config"]["max_bytes"] == 64 << 20, code, out)


def following(nats, version):
    client = nats.client("ORDERS", "east")
    for seq in (3, 4, 5):
        publish(client, "orders.new", Nats_Msg_Id=f"id-{seq}", Nats_Expected_Stream="ORDERS", Nats_Expected_Last_Sequence=seq - 1)
    publish(client, "orders.new", Nats_Expected_Last_Msg_Id="id-5", Nats_Expected_Last_Subject_Sequence=5)
    expect("it starts after the mirror's last message, and copies messages with expectations", copied(nats, "ORDERS") == [3, 4, 5, 6])
    if version >= (2, 12):
        publish(client, "orders.batch", Nats_Batch_Id="b", Nats_Batch_Sequence=1, Nats_Batch_Commit=1)
        schedule = {"Nats_Schedule": "@at 2099-01-01T00:00:00Z", "Nats_Schedule_Target": "orders.now"}
        publish(client, "orders.later", **(schedule if version >= (2, 15) else {}))
        publish(client, "orders.new")
        expect("it copies batches, and from 2.15 on schedules", (found := copied(nats, "ORDERS"))[4:] == [7, 8, 9], found)

    publish(client, "$KV.CONFIG.a", Nats_Expected_Last_Subject_Sequence=0)
    publish(client, "$KV.CONFIG.a", Nats_Expected_Last_Subject_Sequence=2)
    publish(client, "$KV.CONFIG.a", "", KV_Operation="DEL")
    publish(client, "$KV.CONFIG.b")
    publish(client, "$KV.CONFIG.b", "", KV_Operation="PURGE", Nats_Rollup="sub")
    expect("it copies a bucket's updates, deletes and purges",
           (found := [seq for seq in copied(nats, "KV_CONFIG") if seq > 1]) == [2, 3, 4, 6], found)
    if version >= (2, 11):
        publish(client, "$KV.CONFIG.brief", Nats_TTL="2s")
        retry("the key's delete marker", lambda: nats.info("KV_CONFIG")["state"]["last_seq"] == 8, 30)
        expect("it copies a key with a TTL, and its delete marker", (found := copied(nats, "KV_CONFIG"))[-1] == 8, found)
    answers = [exchange(client, "$JS.API.DIRECT.GET.KV_CONFIG.$KV.CONFIG." + key) for key in ("old", "a") * 50]
    expect("it answers no direct get", all("Nats-Stream: KV_CONFIG" in answer for answer in answers), set(answers))

    for chunk in ("one", "two"):
        publish(client, "$O.FILES.C." + chunk)
        publish(client, "$O.FILES.M.file", Nats_Rollup="sub")
    nats.api("ORDERS", "east", "STREAM.PURGE.OBJ_FILES", {"filter": "$O.FILES.C.one"})
    publish(client, "$O.FILES.C.three")
    expect("it copies an object that is overwritten", (found := copied(nats, "OBJ_FILES"))[-3:] == [3, 4, 5], found)


def acknowledged(nats, stream):
    client = nats.client("ORDERS", "east")
    for _ in range(3):
        publish(client, stream.lower())
    expect(f"{stream} keeps what only the copies have received",
           copied(nats, stream) == [1, 2, 3] and nats.info(stream)["state"]["messages"] == 3)
    for _ in range(2):
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.worker {client.inbox}.0 0\r\n\r\n")
        words = next_message(client)[0]
        client.send(f"PUB {words[3]} 0\r\n\r\n")
    retry(f"the removal of acknowledged messages from {stream}", lambda: nats.info(stream)["state"]["messages"] == 1, 60)
    expect(f"{stream} removes what its consumer acknowledges, and the tail mirror keeps it", copied(nats, stream) == [1, 2, 3])


def judged(nats, ids):
    """The items of some checks of `farshore check`, by name."""
    report = json.loads(nats.farshore("check", "--json")[1])
    return {item["name"]: (item["result"], item["evidence"]) for one in report["checks"] if one["id"] in ids for item in one["items"]}


def readiness(nats):
    items = judged(nats, ("tails",))
    following = {name for name, (result, _) in items.items() if result == "GO"}
    expect("check finds that each tail mirror follows", following == {"ORDERS/" + name for name in nats.tails()} | {"SMALL/LOGS"}, items)
    items = judged(nats, ("names",))
    expect("only the work queue without a consumer cannot keep its name",
           [name for name, (result, _) in items.items() if result != "GO"] == ["ORDERS/IDLE"], items)
    items = judged(nats, ("coverage", "retention"))
    expect("no tail mirror counts as a stream without a mirror, and a work queue that keeps its name is no STOP",
           all((result == "GO" or (result == "WARN" and "unlike a copy" in text)) and TAIL not in name
               for name, (result, text) in items.items() if name != "ORDERS/IDLE_MIRROR"), items)
    items = [item for one in json.loads(nats.farshore("check", "--json")[1])["checks"] if one["id"] == "retention" for item in one["items"]]
    expect("the mirror that drains its work queue is named",
           [item["name"] for item in items if item["result"] == "WARN" and "not safe" in item["evidence"]] == ["ORDERS/IDLE_MIRROR"], items)


def held(nats):
    name = TAIL + "ORDERS"
    config = {key: value for key, value in nats.info(name)["config"].items() if key != "sources"}
    before = nats.api("ORDERS", "east", "STREAM.UPDATE." + name, {**config, "subjects": [f"_HELD.{name}.2"], "max_bytes": -1})
    code, out = nats.farshore("setup", "--yes", "--tail-mirrors")
    after = nats.info(name)
    expect("a held tail mirror is reported and left alone", code == 0 and "is held" in out and
           all(after[key] == before[key] for key in ("created", "state")) and not after["config"].get("sources"), code, out, before, after)
    items = judged(nats, ("tails",))
    expect("check says that it waits for reconcile", items["ORDERS/" + name][0] == "WARN" and "ORDERS/ORDERS" not in items, items)


def main():
    with Deployment(accounts=("ORDERS",), has_tls=False) as nats:
        version = tuple(map(int, nats.monitor("east-n1", "varz")["version"].split("-")[0].split(".")))
        configure(nats)
        add_origins(nats, version)
        if version < (2, 10):
            code, out = nats.farshore("setup", "--yes", "--tail-mirrors")
            expect("before 2.10 none is created, and setup says why",
                   code == 0 and "needs nats-server 2.10" in out and not nats.tails(), code, out)
            return
        creation(nats, version)
        following(nats, version)
        for stream in sorted(nats.tails() & {"JOBS", "NEWS"}):
            acknowledged(nats, stream)
        readiness(nats)
        held(nats)


main()
sys.exit(1 if failed else 0)
