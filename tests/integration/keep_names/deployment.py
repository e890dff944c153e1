"""An operator-mode deployment over TLS whose applications are written with nats.go, and name their streams.

    with Deployment(farshore, servers=3) as site:       # streams, mirrors, tail mirrors, buckets and an observer
        apps = site.start_apps("a")
        site.wait_until_saved()
        site.lose("east")
        done = site.act("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS)
        apps.wait_until_working()
        site.audit(apps)
"""
import base64
import functools
import json
import os
import subprocess
import sys
import time

import go_programs
from checks import ApiError, check, retry
from operator_mode import write_private
from servers import die_with_parent, server_version
from testbed import Testbed

ACCOUNT = "SHOP"
BUCKET = {"allow_direct": True, "allow_rollup_hdrs": True, "discard": "new"}
COPY_SUFFIXES = ("_COPY", "_COPY2")
ORIGINS = {
    "ORDERS": {"subjects": ["orders.>"], "max_age": 72 * 3600 * 10**9, "allow_direct": True, "metadata": {"team": "shop"}},
    "JOBS": {"subjects": ["jobs.>"], "retention": "workqueue"},
    "KV_PREFS": {"subjects": ["$KV.PREFS.>"], "max_msgs_per_subject": 5, "deny_delete": True, **BUCKET},
    "OBJ_FILES": {"subjects": ["$O.FILES.C.>", "$O.FILES.M.>"], **BUCKET},
}
CLIENTS = {
    "ORDERS": ("publish:orders.new", "consume:ORDERS:worker"),
    "JOBS": ("publish:jobs.mail", "consume:JOBS:runner"),
    "KV_PREFS": ("kv:PREFS",),
    "OBJ_FILES": ("object:FILES",),
}


def copy_names(queue):
    """The names that a queue's copy and its pages can have."""
    return {prefix + queue + suffix for prefix in ("", "FARSHORE_PAGES_") for suffix in COPY_SUFFIXES}


def as_mirror(config):
    """A queue's copy gets the name and the origin of a mirror, so that one check serves both. Other configs stay as they are."""
    queue = (config.get("metadata") or {}).get("farshore.copy_of")
    if not queue or config.get("subjects") != ["_COPY." + config["name"]]:
        return config
    return {**config, "name": queue + "_MIRROR", "subjects": [], "mirror": {"name": queue}}


def is_regional(name):
    """A region's lock stream or copy, which a failover may delete."""
    return name.startswith(("FARSHORE_LOCK_", "FARSHORE_STATE_COPY_", "FARSHORE_JOURNAL_COPY_"))


def apps_program():
    """The path of the nats.go applications."""
    return go_programs.build(os.path.join(os.path.dirname(os.path.abspath(__file__)), "apps"))


class Apps:
    """One process with the given clients. command replaces the nats.go program."""

    def __init__(self, site, tag, clients, command=None, regions=("east", "west")):
        self.clients, self.log = clients, os.path.join(site.dir, f"apps-{tag}.jsonl")
        with open(self.log, "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [*(command or [site.apps_path]), "-servers", ",".join(url for region in regions for url in site.urls(region)),
                 "-creds", site.accounts[ACCOUNT].creds, "-ca", site.ca, "-tag", tag, *clients], stdout=log, preexec_fn=die_with_parent)

    def results(self, client=None):
        with open(self.log, encoding="utf-8") as log:
            lines = [json.loads(line) for line in log if line.endswith("\n")]
        return [line for line in lines if client in (None, line["client"])]

    def ids(self, client):
        """Of what succeeded, in order."""
        return [line["id"] for line in self.results(client) if "error" not in line]

    def wait_until_working(self, seconds=90):
        """Waits until each client has succeeded from now on. Returns the seconds that each took."""
        since = time.time()
        while True:
            first = {}
            for line in self.results():
                if line["at"] > since and "error" not in line:
                    first.setdefault(line["client"], round(line["at"] - since, 1))
            if len(first) == len(self.clients):
                return first
            if time.time() > since + seconds:
                sys.exit(f"clients do not work: { {client: self.results(client)[-1:] for client in self.clients if client not in first} }")
            time.sleep(0.3)

    def stop(self):
        self.process.kill()
        self.process.wait()


class Deployment(Testbed):
    """Origins in east, and in west a mirror of each, called NAME_MIRROR, which has none of the origin's limits."""

    suffix = "_MIRROR"

    def __init__(self, farshore, servers=1, origins=None, has_tails=True, keeps_names=True, consumers=None, jetstream="", has_arbiter=True,
                 limits=None, sizes=None):
        regions = sizes or {"east": servers, "west": servers, **({"arbiter": 1} if has_arbiter else {})}
        super().__init__(regions, accounts={ACCOUNT: limits or {}}, jetstream=jetstream, farshore=farshore)
        if server_version() < (2, 10):  # if two requests make such a server load an account at once, its JSZ omits the account's streams
            for name in self.ports:
                self.client(ACCOUNT, name).close()
        if server_version() < (2, 11):  # 30 s after its meta group starts, such a server deletes the consumers of mirrors as orphans
            time.sleep(31)
        self.origins = origins or ORIGINS
        write_private(self.config, json.dumps(self.adapt_settings({**self.default_settings(), "failover": {"keep_names": keeps_names}})))
        for name, config in self.origins.items():
            self.add_pair(name, config, consumers or {})
        self.set_up(*(["--tail-mirrors"] if has_tails else []))

    def set_up(self, *options):
        """Runs `farshore setup`, and starts the observer."""
        done = self.farshore("setup", "--yes", *options)
        check("setup succeeds", done.returncode == 0, f"{done.stdout}{done.stderr}")
        self.start_observer()

    @functools.cached_property
    def apps_path(self):
        return apps_program()

    def adapt_settings(self, settings):
        """A subclass may change farshore's configuration before its first use."""
        return settings

    def clock_of(self, _who):
        """A subclass may return an environment that gives the "operator" or the "observer" a wrong clock."""
        return {}

    def start_observer(self, config=None):
        self.observer = self.spawn("observe", env=self.clock_of("observer"), config=config, log="observer.log")

    def add_pair(self, name, config, consumers):
        """consumers maps a stream's and a consumer's name to a config."""
        self.add_stream(ACCOUNT, "east", name, **config)
        for (stream, consumer), settings in consumers.items():
            if stream == name:
                self.add_consumer(name, consumer, **settings)
        for client in CLIENTS.get(name, ()):
            if client.startswith("consume:"):  # before the mirror, which on 2.10 would take a work queue's only slot
                self.add_consumer(name, client.rpartition(":")[2])
        shared = {key: config[key] for key in ("max_msgs_per_subject", "allow_rollup_hdrs") if key in config}
        self.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name}, **shared)

    def add_consumer(self, stream, name, **config):
        self.ask(f"CONSUMER.DURABLE.CREATE.{stream}.{name}",
                 {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit", **config}}, "east")

    def start_apps(self, tag, clients=None):
        apps = Apps(self, tag, clients or [client for name in self.origins for client in CLIENTS.get(name, ())])
        self.children.append(apps.process)
        return apps

    # ---- the servers ----

    def ask(self, subject, body=None, region="west"):
        return self.api(ACCOUNT, region, subject, body)

    def request(self, subject, body=None, region="west"):
        """Sends it once. {} without a response."""
        with self.client(ACCOUNT, region) as client:
            return client.request(subject, body or {}) or {}

    def expire_lock(self):
        """Saves the 15 s that the lock of a dead run lasts."""
        self.ask("STREAM.PURGE.KV_FARSHORE_LOCK", {"filter": "$KV.FARSHORE_LOCK.lock"})
        dead = {region for region, names in self.regions.items() if self.running.keys().isdisjoint(names)}
        for name in self.regional_names():
            if name.startswith("FARSHORE_LOCK_") and name.removeprefix("FARSHORE_LOCK_").lower() not in dead:
                self.request("$JS.API.STREAM.PURGE." + name)

    def publish(self, subject, bodies, region="west"):
        """Each body until it is acknowledged. Returns the last acknowledgement."""
        client, ack = self.client(ACCOUNT, region), None
        for body in bodies:
            ack = retry("an ack", lambda body=body: (reply := client.request(subject, body))
                        and "seq" in reply and "error" not in reply and reply)
        client.close()
        return ack

    def fill(self, subject, count, size):
        """Quickly publishes so many messages in east. {} in the subject stands for their number, from 0."""
        body, batch = os.urandom(size), max(1, min(5000, 4 * 10**6 // size))
        client = self.client(ACCOUNT, "east")
        for first in range(0, count, batch):
            *others, last = (subject.format(number) for number in range(first, min(first + batch, count)))
            client.socket.settimeout(60)
            client.socket.sendall(b"".join(b"PUB %s %d\r\n%s\r\n" % (other.encode(), size, body) for other in others))
            if "error" in (ack := client.request(last, "x" * (size - 2)) or {}):  # without a response, the servers are only slow
                sys.exit(f"cannot fill {subject}: {ack}")
        client.close()

    def info(self, stream, region="west"):
        return self.ask("STREAM.INFO." + stream, region=region)

    def region_of(self, stream):
        return self.info(stream)["cluster"]["name"]

    def names(self):
        return [name for name in self.ask("STREAM.NAMES")["streams"] if not is_regional(name)]

    def mirror_of(self, name):
        """The name of the stream's mirror, or of a queue's copy."""
        present = self.names()
        return next((name + suffix for suffix in COPY_SUFFIXES if name + suffix in present), name + "_MIRROR")

    def regional_names(self):
        return set(filter(is_regional, self.ask("STREAM.NAMES")["streams"]))

    def payloads(self, stream, region="west"):
        """Of all messages, as text, in order."""
        client, found, seq = self.client(ACCOUNT, region), [], 1
        while "message" in (reply := client.request("$JS.API.STREAM.MSG.GET." + stream, {"seq": seq, "next_by_subj": ">"}) or {}):
            found.append(base64.b64decode(reply["message"].get("data", "")).decode())
            seq = reply["message"]["seq"] + 1
        client.close()
        if reply.get("error", {}).get("err_code") != 10037:
            raise ApiError(reply)
        return found

    def wait_until_mirrored(self):
        """A mirror passes a failover's gap in the sequences only with a later message, so it suffices that the origin has none."""
        def has_all(name, origin):
            mirror = self.info(self.mirror_of(name))["state"]
            if mirror["last_seq"] >= origin["last_seq"]:
                return True
            later = self.request("$JS.API.STREAM.MSG.GET." + name, {"seq": mirror["last_seq"] + 1, "next_by_subj": ">"}) or {}
            if not (origin.get("num_deleted") and later.get("error", {}).get("err_code") == 10037):
                raise ApiError({"origin": origin, "mirror": mirror})
            return True

        for name in self.origins:
            origin = self.info(name)["state"]
            retry(f"the mirror of {name}", lambda name=name, origin=origin: has_all(name, origin))

    def stored_lines(self, key):
        """The events that the observer has stored under this key."""
        reply = self.request("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE." + key})
        return [json.loads(line) for line in base64.b64decode(reply.get("message", {}).get("data", "")).splitlines()]

    # ---- farshore ----

    def stated(self, waive):
        """Before 2.15, G37 also warns of each stream with one replica."""
        return [*waive, "G37:*"] if server_version() < (2, 15) and len(self.regions["east"]) == 1 else waive

    @staticmethod
    def has_ended_done(result):
        """Of a resume. A process that was killed after its journal's last line leaves nothing to resume."""
        journal = result.get("text", "").partition("the run has ended: journal ")[2]
        if journal:
            with open(journal, encoding="utf-8") as file:
                result = json.loads(file.readlines()[-1])
        return result.get("result") == "DONE"

    def audit(self, *all_apps, region="west"):
        """Every acknowledged publish is in ORDERS, and was delivered; every acknowledged job was delivered."""
        def ids(client):
            return {name for apps in all_apps for name in apps.ids(client)}

        def are_delivered(wanted, consumer):
            if missing := wanted - ids(consumer):
                lines = [line for apps in all_apps for line in apps.results(consumer)]
                raise ApiError(f"{len(missing)} were not delivered; the consumer's last results: {lines[-3:]}")
            return True

        for name in set(self.origins) & {"ORDERS", "JOBS"}:
            publisher, consumer = CLIENTS[name]
            acknowledged = ids(publisher)
            retry(f"the delivery of all of {name}", lambda wanted=acknowledged, consumer=consumer: are_delivered(wanted, consumer))
            missing = acknowledged - set(self.payloads(name, region)) if name == "ORDERS" else set()
            check(f"all {len(acknowledged)} acknowledged messages of {name} are accounted for", acknowledged and not missing, missing)
