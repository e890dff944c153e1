"""`farshore gate export` prints what real servers acknowledged, from the files that a crash leaves.

Usage: gate_export.py FARSHORE

Of the three servers of one cluster, one has a plain store, and the others have one cipher each.
"""
import base64
import contextlib
import json
import pathlib
import random
import signal
import subprocess
import sys
import time

from checks import expect, finish, retry
from servers import server_version
from testbed import Testbed
from writer import Writer

KEY = "a key for this test"
CIPHERS = {"east-n1": None, "east-n2": "chacha", "east-n3": "aes"}
AFTER_SEQ = 3
STREAMS = {
    "PLAIN": {"allow_rollup_hdrs": True},
    "PACKED": {"compression": "s2"},
    "JOBS": {"retention": "workqueue"},
    "KV_B": {"max_msgs_per_subject": 1, "discard": "new", "allow_rollup_hdrs": True},
    "SHAPED": {},
    "BURST": {},
}


class Cluster(Testbed):
    def __init__(self, farshore):
        super().__init__({"east": len(CIPHERS)}, accounts=None, has_tls=False, farshore=farshore)

    def own_config(self, region, name, _jetstream):
        return super().own_config(region, name, f'key: "{KEY}", cipher: {CIPHERS[name]}' if CIPHERS[name] else "")


class Ledger:
    """What the streams must hold: {stream: {seq: (subject, headers, body)}}."""

    def __init__(self, world):
        self.world, self.streams = world, {}
        self.connect()

    def connect(self):
        self.api, self.writer = self.world.client("app", "east"), Writer(self.world.ports["east-n1"]["client"])

    def put(self, stream, rows):
        rows = [(f"{stream}.{subject}", headers, body) for subject, headers, body in rows]
        for number, ack in self.writer.put(rows).items():
            self.streams.setdefault(stream, {})[ack["seq"]] = rows[number]

    def put_refused(self, stream):
        """Before 2.12 this takes a place in the Raft log, but no sequence."""
        with contextlib.suppress(OSError):
            self.put(stream, [("refused", b"Nats-Expected-Last-Sequence: 99999\r\n", b"x")])

    def forget(self, stream, sequences):
        for seq in sequences:
            del self.streams[stream][seq]


def numbered(count, subject="a"):
    return [(subject, b"", b"message %d" % number) for number in range(count)]


def create(ledger, has_batches):
    for kind, config in STREAMS.items():
        for name, replicas in ((kind + "1", 1), (kind + "3", 3)):
            more = {"allow_atomic": True} if has_batches and kind == "SHAPED" else {}
            if kind == "SHAPED":
                more["subject_transform"] = {"src": name + ".*.>", "dest": "to.{{partition(7,1)}}.{{wildcard(1)}}.>"}
            ledger.api.add(name, subjects=[name + ".>"], num_replicas=replicas, **config, **more)
            ledger.api.info(name)


def write_before_restart(ledger, r):
    """Removals that leave no tombstone: only the index, which a clean stop writes, has them."""
    ledger.put("KV_B" + r, [("first", b"", b"v")] * 4 + [("kept", b"", b"v")] + [("key", b"", b"%d" % n) for n in range(5)])
    ledger.forget("KV_B" + r, [1, 2, 3, 6, 7, 8, 9])
    ledger.put("PLAIN" + r, numbered(10))
    ledger.put("PACKED" + r, numbered(10))
    ledger.api.must("$JS.API.STREAM.PURGE.PACKED" + r, {"seq": 7})
    ledger.forget("PACKED" + r, range(1, 7))
    ledger.put("SHAPED" + r, numbered(5, "a.b"))
    ledger.put_refused("SHAPED" + r)


def write_after_restart(ledger, r):
    noise = random.Random(1).randbytes
    ledger.put("PLAIN" + r, [("h", b"A: 1\r\nA: 2\r\nB: x: y\r\n", b""), ("big", b"", noise(900_000)), *numbered(4, "gone"),
                             *[("size", b"", noise(size)) for size in range(70)]])
    ledger.api.must("$JS.API.STREAM.PURGE.PLAIN" + r, {"filter": f"PLAIN{r}.gone"})
    ledger.api.must("$JS.API.STREAM.MSG.DELETE.PLAIN" + r, {"seq": 20, "no_erase": True})
    ledger.forget("PLAIN" + r, [13, 14, 15, 16, 20])
    ledger.put("PACKED" + r, [("a", b"N: %d\r\n" % n, noise(100) * 9000) for n in range(11)])
    ledger.put("KV_B" + r, [("other", b"KV-Operation: PURGE\r\nNats-Rollup: sub\r\n", b"")])
    jobs = "JOBS" + r
    ledger.put(jobs, numbered(12))
    ledger.api.must(f"$JS.API.CONSUMER.CREATE.{jobs}.w", {"stream_name": jobs, "config": {"durable_name": "w", "ack_policy": "explicit"}})
    wire, pulled = ledger.writer.wire, []

    def pull():
        wire.publish(f"$JS.API.CONSUMER.MSG.NEXT.{jobs}.w", wire.inbox + ".pull", '{"batch":12}')
        pulled.extend(message for message in wire.messages(0.5) if message[1])
        return len(pulled) >= 12
    retry("the jobs", pull)
    for seq in (1, 2, 3, 4, 7, 12):
        wire.publish(pulled[seq - 1][1], "", "+ACK")
    ledger.forget(jobs, (1, 2, 3, 4, 7, 12))
    retry("the acks", lambda: ledger.api.info(jobs)["state"]["messages"] == 6)


def write_shaped(ledger, name, has_batches):
    """The server's own answer is the reference for the transformed subjects."""
    ledger.put_refused(name)
    ledger.put(name, [("anchor.x", b"", b"x"), *[(f"k{n}.x.y", b"H: v\r\n", b"cut here" + b"z" * 3000 * n) for n in range(6)]])
    if has_batches:
        rows = [(name + ".batch.x", b"Nats-Batch-Id: b\r\nNats-Batch-Sequence: %d\r\n%s" % (n, b"Nats-Batch-Commit: 1\r\n" * (n == 3)),
                 b"b" * 5000 * n) for n in (1, 2, 3)]
        last = max(ledger.streams[name])
        for number, row in enumerate(rows):
            ledger.writer.send(number, row)
            ledger.streams[name][last + 1 + number] = row
        retry("the batch's ack", lambda: any(b'"seq"' in reply[3] for reply in ledger.writer.wire.messages(0.1)))
    for seq, (_, headers, body) in ledger.streams[name].items():
        stored = ledger.api.must("$JS.API.STREAM.MSG.GET." + name, {"seq": seq})["message"]
        ledger.streams[name][seq] = (stored["subject"], headers, body)


def crash_in_burst(world, ledger):
    wire, rows = Writer(world.ports["east-n2"]["client"]), [(f"BURST{1 + n % 2 * 2}.a", b"", b"%d" % n) for n in range(12000)]
    acks = []
    for number, row in enumerate(rows):
        wire.send(number, row)
        while number % 50 == 0 and number - len(acks) > 1000:
            acks += wire.wire.messages(1)
    for process in world.running.values():
        process.kill()
    world.kill("east")
    with contextlib.suppress(OSError):
        while True:
            acks += wire.wire.messages(1)
    for subject, _, _, body in acks:
        if body and "error" not in (ack := json.loads(body)):
            ledger.streams.setdefault(ack["stream"], {})[ack["seq"]] = rows[int(subject.rsplit(".", 1)[1])]


def set_aside(store, groups):
    for stream in list(store.glob("jetstream/APP/streams/*")):
        folder = store / "set-aside/streams/APP" / stream.name / "stamp"
        (folder / "raft").mkdir(parents=True)
        (folder / "replaced.json").write_text(json.dumps({"version": 1, "after_seq": AFTER_SEQ}))
        stream.rename(folder / "stream")
        if stream.name in groups:
            (store / "jetstream/SYS/_js_" / groups[stream.name]).rename(folder / "raft" / groups[stream.name])


def export(world, store, key):
    """The finished process, the head lines, and the messages in the ledger's form."""
    done = subprocess.run([world.program, "gate", "export", "--store", store, *(["--key-env", "KEY"] if key else [])],
                          env={**world.env, "KEY": key or ""}, capture_output=True, timeout=120, check=False)
    heads, streams = {}, {}
    for line in map(json.loads, done.stdout.splitlines()):
        if "folder" in line:
            heads[line["stream"]], messages = line, streams.setdefault(line["stream"], {})
        elif "end" in line:
            assert line["messages"] == len(messages) and list(messages) == sorted(messages), line
        else:
            headers = "".join(f"{name}: {value}\r\n" for name, value in line["headers"]).encode()
            messages[line["seq"]] = (line["subject"], headers, base64.b64decode(line["data"]))
    return done, heads, streams


def compare(title, found, wanted, may_have_more=False):
    wrong = [seq for seq, row in wanted.items() if seq > AFTER_SEQ and found.get(seq) != row]
    extra = [seq for seq in found if seq <= AFTER_SEQ or (seq not in wanted and not may_have_more)]
    expect(title, len(wanted) > 1 and not wrong and not extra, "missing or different:", wrong[:9], "extra:", extra[:9])


def has_lost_purge(store, name):
    """A 2.10 server that applies the purge again after its restart removes the index, and writes the next one minutes later."""
    index = store / "set-aside/streams/APP" / name / "stamp/stream/msgs/index.db"
    return server_version() < (2, 11) and name == "PACKED3" and not index.exists()


def groups_of(world):
    reply = world.client("sys", "east").must("$SYS.REQ.SERVER.PING.JSZ", {"accounts": True, "streams": True, "raft": True})
    return {stream["name"]: stream["stream_raft_group"] for account in reply["data"]["account_details"]
            for stream in account.get("stream_detail", []) if stream["name"].endswith("3")}


def check_faults(world, store, key, ledger):
    folders = store / "set-aside/streams/APP"
    block = folders / "SHAPED3/stamp/stream/msgs/1.blk"
    block.write_bytes(block.read_bytes()[:1000])  # as if it had not been flushed
    _, heads, streams = export(world, store, key)
    expect(f"{store.name}: the cut block lacks messages",
           heads["SHAPED3"]["stored_seq"] == 7 < heads["SHAPED3"]["last_seq"], heads["SHAPED3"])
    expect(f"{store.name}: the head has the log's term", 0 < heads["SHAPED3"]["term"] < 100, heads["SHAPED3"])
    compare(f"{store.name}: the Raft log supplies them", streams["SHAPED3"], ledger.streams["SHAPED3"])
    if key:
        for wrong in (None, "wrong"):
            done, heads, _ = export(world, store, wrong)
            expect(f"{store.name}: the key {wrong} is refused",
                   done.returncode != 0 and not heads and b"encryption key" in done.stderr, done.stderr)
    else:
        expect(f"{store.name}: a block is compressed",
               any(file.read_bytes()[:3] == b"cmp" for file in folders.glob("PACKED3/stamp/stream/msgs/*.blk")))


def have_applied(world):
    """A follower learns of a commit only with the leader's next entry or heartbeat."""
    states = {(stream["name"], *(stream["state"][key] for key in ("first_seq", "last_seq", "messages")))
              for server in CIPHERS for account in world.monitor(server, "jsz?accounts=true&streams=true")["account_details"]
              for stream in account.get("stream_detail", [])}
    return len(states) == 2 * len(STREAMS)


def play(world):
    has_batches = server_version() >= (2, 12)
    ledger = Ledger(world)
    create(ledger, has_batches)
    for r in "13":
        write_before_restart(ledger, r)
    retry("the followers", lambda: have_applied(world))
    world.kill("east", signal.SIGINT)
    world.start("east")
    ledger.connect()
    for name in (kind + r for kind in STREAMS for r in "13"):
        retry("a leader of " + name, lambda name=name: ledger.api.info(name)["cluster"].get("leader"))
    for r in "13":
        write_after_restart(ledger, r)
        write_shaped(ledger, "SHAPED" + r, has_batches)
    groups = groups_of(world)
    retry("the followers", lambda: have_applied(world))
    time.sleep(1)  # for compression
    crash_in_burst(world, ledger)

    union = {}
    for server, cipher in CIPHERS.items():
        store, key = pathlib.Path(world.dir, server), cipher and KEY
        set_aside(store, groups)
        done, heads, streams = export(world, store, key)
        expect(f"{store.name}: the export succeeds", done.returncode == 0, done.stderr)
        for name, messages in streams.items():
            if name.startswith("BURST"):
                union.setdefault(name, {}).update(messages)
                print(f"     {name}: {heads[name]['last_seq'] - heads[name]['stored_seq']} messages only in the Raft log")
            else:
                compare(f"{store.name}: {name} has exactly its messages", messages, ledger.streams[name], has_lost_purge(store, name))
        check_faults(world, store, key, ledger)
    for name in ("BURST1", "BURST3"):
        compare(f"{name}: no acknowledged message is missing", union[name], ledger.streams[name], may_have_more=True)


if __name__ == "__main__":
    with Cluster(sys.argv[1]) as cluster:
        play(cluster)
    finish()
