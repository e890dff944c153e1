"""The applications of an incident: their streams, their processes (app/main.go), and the ledger that those write."""
import collections
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys

import go_programs
from servers import die_with_parent

DECLARE = ("create", "update", "both")  # see app/main.go
BALLAST, BALLAST_BYTES = 2000, 60_000  # 120 MB, which is enough for a failover to bridge the copy
# By name: the region and the sources. The harness creates them, since an application's update could remove a source's start.
SOURCING = {"AUDIT": ("east", ("ORDERS", "LOGS")), "WAREHOUSE": ("west", ("ORDERS",))}


def stream(name, replicas, retention, *consumers, offline=(), **config):
    """The offline consumers are declared, but read their backlog only at the end."""
    return {"name": name, "consumers": [*consumers, *offline], "offline": list(offline), "declare": "both",
            "config": {"name": name, "subjects": [name.lower() + ".>"], "num_replicas": replicas, "retention": retention, **config}}


def bucket(name, replicas, history=1, is_lock=False):
    return {"name": "KV_" + name, "consumers": [], "offline": [], "declare": "both", "is_lock": is_lock,
            "bucket": {"bucket": name, "num_replicas": replicas, "history": history}}


def object_store(name, replicas):
    return {"name": "OBJ_" + name, "consumers": [], "offline": [], "declare": "both", "is_overwritten": True,
            "objects": {"bucket": name, "num_replicas": replicas}}


def config_of(entry):
    """Of a bucket or an object store, only the subjects and the replicas."""
    if "config" in entry:
        return entry["config"]
    own = entry.get("bucket") or entry["objects"]
    subjects = [f"$KV.{own['bucket']}.>"] if "bucket" in entry else [f"$O.{own['bucket']}.{kind}.>" for kind in "CM"]
    return {"subjects": subjects, "num_replicas": own["num_replicas"]}


def allow_overwrites(entries, version):
    """An older server's mirror can stall when it misses a revision (docs/variants/older-servers.md)."""
    return [{**entry, "is_overwritten": version >= (2, 12)} if "bucket" in entry and not entry["is_lock"] else entry for entry in entries]


def is_watched(entry):
    """Whether each of its services has a KV watcher or an ordered consumer."""
    return not entry.get("is_lock") and ("bucket" in entry or entry.get("is_followed", False))


def pick_streams(dice, version):
    """No config has a placement, or a setting that makes a failback wait 185 s for the compaction of a Raft log.

    An update by a pod repairs a config that a run left changed, so some streams are only ever created.
    Before nats-server 2.15, `setup` mirrors no work queue, and no interest stream with several replicas.
    """
    streams = [stream("ORDERS", 3, "limits", "worker", metadata={"team": "shop"}), stream("LOGS", 1, "limits", "shipper"),
               stream("JOBS", 3, "workqueue", "runner"), stream("MAIL", 1, "workqueue", "sender"),
               stream("NEWS", 3, "interest", "reader", offline=["indexer"]), stream("ALERTS", 1, "interest", "pager"),
               bucket("PREFS", 1), bucket("LOCKS", 3, history=10, is_lock=True)]
    if version < (2, 15):
        streams = [entry for entry in streams if entry["name"] not in ("JOBS", "MAIL")]
        next(entry for entry in streams if entry["name"] == "NEWS")["config"]["num_replicas"] = 1
    if version < (2, 12):  # a move can empty a stream with one replica, so G37 refuses it
        streams = [entry for entry in streams if entry["name"] not in ("NEWS", "ALERTS")]
        for entry in streams:
            entry.get("bucket", entry.get("config"))["num_replicas"] = 3
    if version < (2, 11):  # a mirror stalls when it misses a revision of a lock, as it does in any move (docs/variants/older-servers.md)
        streams = [entry for entry in streams if not entry.get("is_lock")]
    for entry, declare in zip(dice.sample(streams, len(streams)), itertools.cycle(DECLARE)):
        entry["declare"] = declare
    if version >= (2, 12):  # a replaced object leaves gaps too
        streams.append({**object_store("FILES", 3), "declare": dice.choice(DECLARE)})
    return allow_overwrites(streams, version)


def pick_memory_streams(version):
    """The services keep declaring the consumer of EVENTS, so that one meets each moment of a run. Older servers may then replay it."""
    streams = [{**stream("EVENTS", 3, "limits", "relay", storage="memory"), "is_redeclared": True},
               stream("TEXTS", 3, "workqueue", "texter", storage="memory")]
    return streams if version >= (2, 15) else []


def pick_large_streams(dice, version):
    """Each has ballast, which app/main.go describes."""
    streams = [{**stream("BULK", 3, "limits", "puller", "pusher"), "push": ["pusher"]}, bucket("CACHE", 3)]
    if version >= (2, 15):
        streams.append(stream("TASKS", 1, "workqueue", "doer", subjects=["tasks.*", "tasks.ballast.*"]))
    return allow_overwrites([{**entry, "ballast": BALLAST, "declare": dice.choice(DECLARE)} for entry in streams], version)


def list_ids(events):
    """By stream, the ids in what Workload.read() has returned."""
    stored = collections.defaultdict(list)
    for event in events:
        if event["event"] == "stored":
            stored[event["stream"]].append(event["id"])
    return stored


def read_lines(path, offset=0):
    """The events from the offset on, and the offset after them. A last line may still be incomplete."""
    with open(path, "rb") as file:
        file.seek(offset)
        lines = [line for line in file if line.endswith(b"\n")]
    return list(map(json.loads, lines)), offset + sum(map(len, lines))


class Workload:
    """urls(place) gives the servers that the processes of a place connect to. login has their options, such as -creds."""

    def __init__(self, folder, streams, urls, login, seed):
        self.folder, self.streams, self.urls, self.login, self.seed = os.path.join(folder, "ledger"), streams, urls, login, seed
        self.program = go_programs.build(pathlib.Path(__file__).resolve().parent / "app")
        self.streams_path = os.path.join(self.folder, "streams.json")
        self.running, self.numbers = {}, itertools.count(1)
        self.ledgers, self.known_events = {}, []  # how far each file has been read, and what it had
        self.options = {}  # of spawn(), by name
        self.tenants = []  # their entries, which tenants.py adds
        os.mkdir(self.folder)

    def spawn(self, place, mode, *words, streams=None, urls=None):
        """streams and urls replace the deployed streams and the place's servers."""
        number = next(self.numbers)
        name = f"{mode}-{place}-{number}"
        path, self.options[name] = os.path.join(self.folder, name), {"streams": streams, "urls": urls}
        if streams is not None:
            with open(path + ".json", "w", encoding="utf-8") as file:
                json.dump(streams, file)
        with open(path + ".jsonl", "w", encoding="utf-8") as ledger, open(path + ".log", "w", encoding="utf-8") as log:
            self.running[name] = subprocess.Popen(
                [self.program, "-servers", ",".join(urls or self.urls(place)), *self.login, "-name", name,
                 "-streams", self.streams_path if streams is None else path + ".json",
                 "-seed", str(self.seed * 1000 + number), "-switches", self.folder, mode, *words],
                stdout=ledger, stderr=log, preexec_fn=die_with_parent)
        if mode in ("service", "pod", "fill", "tenant"):
            self.ledgers[path + ".jsonl"] = 0
        return name

    def run(self, place, mode, *words, streams=None):
        """A mode that exits. Returns its events."""
        name = self.spawn(place, mode, *words, streams=streams)
        if self.running.pop(name).wait() != 0:
            with open(os.path.join(self.folder, name + ".log"), encoding="utf-8") as log:
                sys.exit(f"{name} failed: {log.read()}")
        return read_lines(os.path.join(self.folder, name + ".jsonl"))[0]

    def switch(self, name, is_on):
        """app/main.go describes the switches."""
        if is_on:
            pathlib.Path(self.folder, name).touch()
        else:
            pathlib.Path(self.folder, name).unlink(missing_ok=True)

    def deploy(self, place):
        """Gives the servers, and every process that starts from now on, the present self.streams."""
        with open(self.streams_path, "w", encoding="utf-8") as file:
            json.dump(self.streams, file)
        self.run(place, "deploy")

    def names(self, prefix):
        """Of the running processes. A name is MODE-PLACE-NUMBER."""
        return [name for name in self.running if name.startswith(prefix)]

    def kill(self, *prefixes):
        for name in self.names(prefixes or ""):
            process = self.running.pop(name)
            if process.poll() is not None:
                print(f"{name} had exited with {process.returncode}")
            process.kill()
            process.wait()

    def restart_ended(self):
        """Replaces each service and tenant in which a loop has ended. Returns their names."""
        def has_ended(name):
            with open(os.path.join(self.folder, name + ".jsonl"), encoding="utf-8") as ledger:
                return '"event":"ended"' in ledger.read()
        for name in (names := list(filter(has_ended, self.names(("service", "tenant"))))):
            process = self.running.pop(name)
            process.kill()
            process.wait()
            self.spawn(name.split("-")[1], name.split("-")[0], **self.options[name])
        return names

    def end_writes(self):
        self.kill("pod")
        for process in self.running.values():
            process.send_signal(signal.SIGUSR1)

    def events(self):
        for path, offset in self.ledgers.items():
            events, self.ledgers[path] = read_lines(path, offset)
            self.known_events += events
        self.known_events.sort(key=lambda event: event["at"])
        return list(self.known_events)

    def read(self, place, suffix="", streams=None):
        """The events `stored` and `value` of each stream, in order. With a suffix, those of the streams' mirrors."""
        return self.run(place, "read", suffix, streams=streams) if streams != [] else []

    def read_sourced(self, place, sourcing):
        """Evidence.sourced, for streams as in SOURCING. With ballast, only the messages on the entry's first subject are read."""
        found = {}
        for entry in self.streams:
            if names := [name for name, (_, sources) in sourcing.items() if entry["name"] in sources]:
                found[entry["name"]] = {name: [] for name in names}
                for subject in entry["config"]["subjects"]:
                    part = {**entry, "config": {**entry["config"], "subjects": [subject]}, "ballast": 1}
                    stored = list_ids(self.read(place, streams=[{**part, "name": name} for name in names]))
                    for name in names:
                        found[entry["name"]][name] += stored[name]
        return found

    def get(self, place, entries):
        """The events of direct gets and downloads. For a deleted bucket they also cover one of the keys that are written once."""
        wanted, events = {}, self.events()
        for entry in (entry for entry in entries if "config" not in entry and not entry.get("is_lock")):
            own = [event for event in events if event["stream"] == entry["name"] and event["by"].startswith(entry.get("owner", ""))]
            keys = {event["key"] for event in own if event["event"] == "setting"}
            if is_deleted := entry.get("state") == "deleted":
                keys.update(itertools.islice((event["id"] for event in own if event["event"] == "written"), 1))
            row = wanted.setdefault(entry["name"], {**entry, "keys": [], "is_gone": True})
            row.update(keys=row["keys"] + sorted(keys), is_gone=row["is_gone"] and is_deleted)
        return self.run(place, "get", streams=list(wanted.values()))

    def idle(self, since, place=""):
        """What has not worked since that time: each service's writes, watchers and gets, each consumer, the lock, and the pods.

        With a place, only its processes and the tenants count.
        """
        seen = set()
        for event in self.events():
            if event.get("sent", event["at"]) > since and (f"-{place}" in event["by"] or event["by"].startswith("tenant-")):
                seen.update((event["event"], event["stream"], who) for who in (event["by"], event.get("consumer"), None))
        wanted = []
        for entry in self.streams + [entry for entry in self.tenants if entry["state"] == "live"]:
            name = entry["name"]
            kinds = () if entry.get("is_lock") or "objects" in entry else ("written", "watched") if is_watched(entry) else ("written",)
            kinds += ("set",) if entry.get("is_overwritten") else ()
            kinds += ("redeclared",) if entry.get("is_redeclared") else ()
            kinds += ("got",) if "bucket" in entry and entry.get("ballast") else ()
            wanted += [(kind, name, service) for kind in kinds for service in self.names(entry.get("owner", f"service-{place}"))]
            wanted += [("acked", name, consumer) for consumer in entry["consumers"] if consumer not in entry["offline"]]
            wanted += [("locked", name, None)] if entry.get("is_lock") else []
            wanted += [("declared", name, pod) for pod in self.names(f"pod-{place}") if "owner" not in entry]
        return [f"{name}: nothing was {kind} by {who or 'any service'}" for kind, name, who in wanted if (kind, name, who) not in seen]
