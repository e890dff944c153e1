"""The deployments of an incident: three or four servers in each of east and west, in operator mode over TLS, with the workload on them.

A site knows its topology: where applications connect, how replication is cut, and how a region returns.
"""
import contextlib
import glob
import hashlib
import json
import math
import os
import pathlib
import re
import signal
import socket
import string
import subprocess
import sys
import time

from audit import Disk
from bandwidth import CATCHUP_MIB, Link, NarrowRelay
from checks import ApiError, retry
from deployment import ACCOUNT, Deployment, as_mirror, copy_names, is_regional
from leaf_deployment import Domains, other_of
from on_call import FAILED_OVER, OWN_STREAMS, TAIL, Incident, portable
from operator_mode import ACCOUNT_LIMITS, JETSTREAM_LIMITS, write_private
from relay import Distant, Relay
from servers import KILL, TERM
from supervisor import Supervisor
from tenants import PATTERNS
from workload import BALLAST_BYTES, SOURCING, Workload, config_of

GIB = 1 << 30
LIMITS = {"disk_storage": 24 * GIB, "mem_storage": GIB, "streams": 300, "consumer": 200}  # of the applications' account
PEER_DIGITS = string.digits + string.ascii_uppercase + string.ascii_lowercase


def peer_id(name):
    """A server's id in Raft groups. A meta leader that has restarted knows a dead member only by this."""
    return "".join(PEER_DIGITS[byte % len(PEER_DIGITS)] for byte in hashlib.sha256(name.encode()).digest()[:8])


class Site(Incident):
    has_gates, has_watchers, key_options = False, False, ()  # the options give the gate an encrypted store's key
    is_one_namespace = False  # whether an application reaches the streams of both regions
    standing_warning = None  # the summary of `status` for a healthy deployment that always has a warning

    def __init__(self, farshore, stop_at, streams, seed, has_pods=True, is_calm=False, has_sourcing=False, **options):
        # For a stream with ballast, `setup` reserves up to half of what the servers have.
        self.share, self.max_file = (75, "4GB") if any(entry.get("ballast") for entry in streams) else (25, "8GB")
        self.more_settings = {"copies": {"auto_mirror": [*PATTERNS, f"{ACCOUNT}/DAY_*"], "auto_mirror_may_take_jobs": PATTERNS,
                                         "auto_mirror_share": self.share}}
        self.disturbances, self.ends = [], []  # as in audit.Evidence
        self.tenants = self.starvation = None  # the story sets them
        self.deleted_queues = []  # the observer has mirrored them, and keeps their copies for copies.keep_deleted
        self.is_calm = is_calm  # between runs
        self.sourcing = SOURCING if has_sourcing else {}
        self.modes = ("service", "pod") if has_pods else ("service",)
        self.streams, self.seed, self.workload, self.kills = streams, seed, None, []
        super().__init__(farshore, stop_at, origins={entry["name"]: config_of(entry) for entry in streams}, **options)

    def __exit__(self, kind, value, trace):
        self.workload.kill()
        super().__exit__(kind, value, trace)

    def default_settings(self, *arguments, **options):
        """Some consumers are offline on purpose."""
        settings = super().default_settings(*arguments, **options)
        settings["verdict"]["accept"] = [f"no-worker/{ACCOUNT}/{entry['name']}/{name}"
                                         for entry in self.streams for name in entry["offline"]]
        return settings

    def super_cluster(self, *arguments):
        account = self.accounts[ACCOUNT]
        account.jwt = account.sign(limits={**ACCOUNT_LIMITS, **JETSTREAM_LIMITS, **LIMITS})
        super().super_cluster(*arguments)

    def server_config(self, region, name):
        return re.sub(r"max_file: \dGB", "max_file: " + self.max_file, super().server_config(region, name))

    def add_pair(self, _name, _config, _consumers):
        """The applications own the streams, and `setup` creates the mirrors: all at the first call."""
        if not self.workload:
            self.workload = Workload(self.dir, self.streams, self.urls, ["-creds", self.accounts[ACCOUNT].creds, "-ca", self.ca], self.seed)
            self.workload.switch("calm", self.is_calm)
            self.workload.deploy("east")
            for entry in self.streams:
                if count := entry.get("ballast"):
                    self.fill(self.origins[entry["name"]]["subjects"][0].rstrip("*>") + "ballast.{}", count, BALLAST_BYTES)
            for name, (region, sources) in self.sourcing.items():
                self.add_stream(ACCOUNT, region, name, sources=[{"name": source} for source in sources])
            retry("the mirrors", lambda: self.farshore("setup", "--mirrors", "--yes").returncode == 0)
            if in_memory := [f"{ACCOUNT}/{name}" for name, config in self.origins.items()
                             if config.get("storage") == "memory" and config["retention"] == "limits"]:
                options = ("--tail-mirrors", "--streams", ",".join(in_memory), "--yes")  # no gate can save these
                retry("the tail mirrors", lambda: self.farshore("setup", *options).returncode == 0)

    def read_configs(self, server):
        report = retry(server, lambda: self.monitor(server, "jsz?accounts=true&streams=true&config=true"))
        return [as_mirror(row["config"]) for account in report.get("account_details", ()) for row in account.get("stream_detail", ())
                if row.get("config")]

    def list_configs(self, region):
        """Of the streams that the running servers of the region have, with repeats."""
        for server in set(self.regions[region]) & set(self.running):
            yield from self.read_configs(server)

    def list_sole_streams(self, region):
        """For each running server of the region, the names of its streams with one replica."""
        return {server: {config["name"] for config in self.read_configs(server) if config["num_replicas"] == 1}
                for server in self.regions[region] if server in self.running}

    def bounce(self, name, seconds):
        self.kills.append(time.time())
        self.disturbances.append((time.time(), time.time() + seconds))
        super().bounce(name, seconds)

    @contextlib.contextmanager
    def disturbed(self):
        """Meanwhile, the auditor excuses pauses and rejected writes."""
        index, began = len(self.disturbances), time.time()
        self.disturbances.append((began, math.inf))
        yield
        self.disturbances[index] = (began, time.time())

    def power_off(self, name, number=KILL):
        self.stop(name, number)

    def boot(self, *names):
        for name in names:
            self.launch(name)
        for name in names:
            self.wait_until_listening(name)

    def reboot(self, name):
        self.note(f"the machine of {name} reboots")
        self.kills.append(time.time())
        self.power_off(name, TERM)
        self.boot(name)

    def list_watchers(self):
        return []

    def list_removed(self):
        """The servers that are no members of the meta group."""
        return []

    def read_disks(self, _status):
        """Evidence.disks. status() runs `farshore status`."""
        return {}

    def read_budget(self):
        """Evidence.budget, by what the streams reserve."""
        made = {config["name"]: max(0, config["max_bytes"]) * config["num_replicas"] for region in ("east", "west")
                for config in self.list_configs(region) if "mirror" in config or "FARSHORE" in config["name"]}
        return {limit: (taken, LIMITS[limit] * self.share // 100)
                for limit, taken in (("streams", len(made)), ("disk_storage", sum(made.values())))}

    def export(self, region):
        """What an operator does on each server. Returns the files."""
        paths = []
        for store in self.stores(region):
            with open(f"{store}-export-{next(self.numbers)}.jsonl", "w", encoding="utf-8") as file:
                done = subprocess.run([self.program, "gate", "export", "--store", store, *self.key_options], env=self.env, stdout=file,
                                      stderr=subprocess.PIPE, text=True, check=False)
            self.note(f"gate export on {os.path.basename(store)} exits with {done.returncode} {done.stderr.strip()}")
            if done.returncode == 0:
                paths.append(file.name)
            elif done.returncode != 1:  # this server has set nothing aside
                sys.exit(f"gate export fails in {store}: {done.stderr}")
        return paths

    def wait_for_copy(self, name, run):
        """Until a server of west has the first messages under the origin's name."""
        def count(server):
            accounts = self.monitor(server, "jsz?accounts=true&streams=true").get("account_details", ())
            return sum(row["state"]["messages"] for account in accounts for row in account.get("stream_detail", ()) if row["name"] == name)
        while not (copied := max(map(count, self.regions["west"]))):
            if run.code is not None:
                sys.exit(f"the run has ended before the copy of {name}: {run.text}")
            self.pause(0.02)
        self.note(f"the copy of {name} has {copied} messages")

    def stores(self, region):
        return [os.path.join(self.dir, name) for name in self.regions[region]]

    def find_stream(self, name, _region):
        """The name of a mirror also finds a queue's copy."""
        info = self.read("STREAM.INFO." + (self.mirror_of(name.removesuffix(self.suffix)) if name.endswith(self.suffix) else name))
        return {**info, "config": as_mirror(info["config"])}

    def read_copied(self, _entries):
        """By queue, the last sequence of its copy, which keeps no finished job."""
        return {}

    def read_copies(self):
        """Evidence.configs and Evidence.tail_messages. Across domains, a move makes a new mirror from the origin's config."""
        return {}, {}

    def role_problems(self, name, region, origin=None):
        """Unless it is led from the region with all its replicas, and takes writes, or with an origin copies that."""
        info = self.find_stream(name, region)
        config, cluster = info["config"], info["cluster"]
        if cluster.get("name") != region or not cluster.get("leader") or len(cluster.get("replicas", ())) + 1 != config["num_replicas"]:
            yield f"{name} is not settled in {region}: {cluster}"
        copied = [source["name"] for source in [config.get("mirror"), *config.get("sources", ())] if source]
        subjects = [] if origin else self.origins[name]["subjects"]
        if copied != ([origin] if origin else []) or (config.get("subjects") or []) != subjects:
            yield f"{name} in {region} has the subjects {config.get('subjects')}, and copies {copied}"


class SuperClusterSite(Site):
    """A super-cluster with names kept. Each region has applications, which know only its servers."""

    places, is_one_namespace = ("east", "west"), True

    def __init__(self, *arguments, has_gates, has_watchers, **options):
        self.has_gates, self.has_watchers, self.gate_configs, self.supervisor = has_gates, has_watchers, {}, None
        super().__init__(*arguments, **options)
        if "arbiter" not in self.regions:  # `status` names this only if nothing else is wrong
            self.standing_warning = f"quorum would not survive the loss of {max(self.places, key=lambda place: len(self.regions[place]))}"
        self.supervisor = Supervisor(self)
        self.supervisor.start()
        for name in self.supervisor.watchers:
            retry(f"the links of {name}", lambda name=name: self.pause(0) or glob.glob(f"{self.dir}/{name}/set-aside/links/*"))

    def __exit__(self, kind, value, trace):
        self.supervisor.is_done.set()
        self.supervisor.join()
        super().__exit__(kind, value, trace)

    def pause(self, seconds):
        super().pause(seconds)
        if problems := self.supervisor and self.supervisor.problems():
            sys.exit("; ".join(problems))

    def pid_file(self, name):
        return os.path.join(self.dir, name + ".pid")

    def server_config(self, region, name):
        config = super().server_config(region, name) + f'pid_file: "{self.pid_file(name)}"\n'
        return config.replace("server_tags: [", 'server_tags: ["farshore:gate", ') if self.has_gates and region != "arbiter" else config

    def seen_from(self, _region, settings):
        """farshore's configuration on a machine in the region."""
        return settings

    def adapt_settings(self, settings):
        view_only = {**settings, "nats": {key: settings["nats"][key] for key in ("tls", "view")},
                     "gate": {**settings.get("gate", {}), "lock_account": self.accounts[ACCOUNT].key}}
        for region in self.places:
            self.gate_configs[region] = write_private(f"{self.dir}/gate-{region}.yaml", json.dumps(self.seen_from(region, view_only)))
        return {**settings, **self.more_settings}

    def power_off(self, name, number=KILL):
        super().power_off(name, number)
        self.supervisor.kill_watcher(name)

    def boot(self, *names):
        """Each server starts as soon as its gate has ended."""
        if not self.has_gates:
            super().boot(*names)
            return
        for name in names:
            self.supervisor.boot(name)
        for name in names:
            retry(f"the gate of {name}", lambda name=name: self.pause(0) or name not in self.supervisor.gates, 180)
            self.wait_until_listening(name)

    def blip(self, seconds):
        name = self.regions.get("arbiter", self.regions["west"])[-1]
        self.note(f"{name} is frozen")
        self.running[name].send_signal(signal.SIGSTOP)
        self.pause(seconds)
        self.running[name].send_signal(signal.SIGCONT)

    def read_meta_group(self):
        """The meta leader's report. West names the leader, because a server that was removed or cut off knows none."""
        def read():
            self.pause(0)
            server = next(name for name in self.regions["west"] if name in self.running)
            leader = self.monitor(server, "jsz").get("meta_cluster", {}).get("leader")
            group = self.monitor(leader, "jsz").get("meta_cluster", {}) if leader in self.running else {}
            return group.get("replicas") and group.get("leader") == leader and group
        return retry("the meta leader's report", read)

    def list_removed(self):
        group = self.read_meta_group()
        members = {peer_id(group["leader"]), *(peer["peer"] for peer in group["replicas"])}
        return [name for name in self.ports if peer_id(name) not in members]

    def change_meta_leader(self):
        def has_changed():
            system.request("$JS.API.META.LEADER.STEPDOWN", {})
            self.pause(1)
            return self.read_meta_group()["leader"] != old

        old = self.read_meta_group()["leader"]
        with self.client("SYS", "west") as system:
            retry("another meta leader", has_changed)
        self.note(f"{self.read_meta_group()['leader']} has replaced {old} as the meta leader")

    def list_tail_servers(self):
        """Those that have a tail mirror."""
        return {self.info(name)["cluster"]["leader"] for name in self.names() if name.startswith(TAIL)}

    def list_watchers(self):
        return list(self.supervisor.watchers.values())

    def read_disks(self, status):
        def list_folders(name, kind):
            return [path.parent.name for path in pathlib.Path(self.dir, name, "set-aside", kind).glob("*/*/*")]

        def count_held(name):
            held = 0
            for folder, _, files in os.walk(os.path.join(self.dir, name, "set-aside", "links")):
                for file in files:
                    with contextlib.suppress(FileNotFoundError):
                        info = os.stat(os.path.join(folder, file))
                        held += info.st_size * (info.st_nlink == 1)
            return held

        names = self.supervisor.regions
        listed = {row["server"]: row["folders"] for row in status().get("watchers", ())} if self.has_watchers else {}
        return {name: Disk(list_folders(name, "streams"), list_folders(name, "unidentified"), count_held(name),
                           (listed.get(name) or 0) if self.has_watchers else None) for name in names}

    def tenant_urls(self, region):
        return self.urls(region) + self.urls(other_of(region))

    def start_applications(self, *places):
        for place in places or self.places:
            for mode in self.modes:
                self.workload.spawn(place, mode)

    def declaring(self, _region):
        """The places from which applications declare the streams of that region."""
        return [place for place in self.places if self.regions[place][0] in self.running]

    def read_copied(self, entries):
        copies = {entry["name"]: self.mirror_of(entry["name"]) for entry in entries}
        return {name: self.info(copy)["state"]["last_seq"] for name, copy in copies.items() if copy in copy_names(name)}

    def read_copies(self):
        def comparable(config):
            """Also without the sequence at which it starts."""
            return {**portable(config), "mirror": config.get("mirror", {}).get("name"),
                    "sources": [source["name"] for source in config.get("sources", ())]}

        present, configs, tail_messages = set(self.names()), {}, {}
        for name, origin in self.origins.items():
            has_copy = not present.isdisjoint(copy_names(name))
            infos = {copy: self.find_stream(copy, None) for copy in (name + self.suffix, TAIL + name)
                     if copy in present or (has_copy and copy.endswith(self.suffix))}
            configs[name] = {copy: comparable(info["config"]) for copy, info in infos.items()}
            if TAIL + name in infos and origin.get("retention") == "limits":
                tail_messages[name] = infos[TAIL + name]["state"]["messages"]
        return configs, tail_messages

    def problems(self, goal, _names=None):
        """What keeps the streams from the goal, by the JetStream API alone."""
        found = []
        try:
            wanted, optional = self.all_names | self.all_regional, self.tenants.own_names(goal)
            optional |= {copy for name in self.deleted_queues for copy in (name + self.suffix, TAIL + name, *copy_names(name))}
            tails = {TAIL + name for name in (*self.origins, *self.sourcing)}
            optional |= tails if optional else set()  # a tenant in memory gets one, and `setup` then all others
            present = set(self.read("STREAM.NAMES")["streams"])
            for name in self.origins:  # a move gives a queue's copy and its pages the other name
                if wanted & copy_names(name):
                    wanted = wanted - copy_names(name) | {(copy := self.mirror_of(name)), "FARSHORE_PAGES_" + copy}
            wanted -= tails - present  # with gates, NEXT does not ask for one that a stopped run deleted
            changed = (present - (optional - wanted)) ^ wanted
            if changed := {name for name in changed if goal != FAILED_OVER or not is_regional(name)}:
                found.append(f"these streams are missing or left over: {sorted(changed)}")
            for name in self.origins:
                found += self.role_problems(name, goal.origins)
                found += self.role_problems(name + self.suffix, goal.mirrors, name)
                if goal != FAILED_OVER and TAIL + name in wanted:
                    found += self.role_problems(TAIL + name, goal.origins, name)
            found += [f"{name} is not in {goal.origins}" for name, (home, _) in self.sourcing.items()
                      if home == "east" and self.read("STREAM.INFO." + name)["cluster"].get("name") != goal.origins]
            found += [f"{name} is not in {goal.mirrors}" for name in OWN_STREAMS
                      if self.read("STREAM.INFO." + name)["cluster"].get("name") != goal.mirrors]
        except ApiError as error:
            found.append(str(error))
        return found


class GatewayRelay(Relay):
    """Discards what the clusters in the set `muted` send."""

    def __init__(self, port, muted):
        self.muted = muted
        super().__init__(lambda: port)

    def receive(self, source):
        return source.recv(1 << 16)

    def forward(self, source, target):
        cluster = None
        with contextlib.suppress(OSError):
            while data := self.receive(source):
                cluster = cluster or (match := re.search(rb'"gateway":"(\w+)"', data)) and match[1].decode()
                if cluster not in self.muted:
                    target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        source.close()


class GatewaySite(SuperClusterSite):
    """East crashes with its watchers, and returns through its gates, if it has those."""

    relay_class = GatewayRelay

    def __init__(self, *arguments, **options):
        self.relays, self.muted = {}, set()
        super().__init__(*arguments, **options)

    def urls(self, region, kind="client"):
        if (region, kind) != ("west", "gateway"):
            return super().urls(region, kind)
        for name in set(self.regions[region]) - set(self.relays):
            self.relays[name] = self.relay_class(self.ports[name]["gateway"], self.muted)
        return [f"nats://127.0.0.1:{self.relays[name].port}" for name in self.regions[region]]

    def server_config(self, region, name):
        config = super().server_config(region, name)
        if region == "west":
            config = config.replace("gateway {\n", f'gateway {{\n  advertise: "127.0.0.1:{self.relays[name].port}"\n')
        return config

    def cut_replication(self):
        self.muted.add("east")

    def crash(self):
        self.workload.kill("service-east", "pod-east")
        for name in set(self.regions["east"]) & set(self.running):
            self.power_off(name)

    def return_primary(self, before_removed=None):
        """Without gates, the operator removes the meta state first, as `plan return` prescribes for streams with one replica.

        With before_removed, the server that was removed from the meta group starts last, after a call of that function.
        """
        self.muted.clear()
        if names := [name for name in self.regions["east"] if name not in self.running]:
            if not self.has_gates:
                self.forget_meta_state("east")
            last = self.list_removed() if before_removed else []
            self.boot(*(name for name in names if name not in last))
            if last:
                self.note(f"east has started, except {', '.join(last)}")
                before_removed()
                self.boot(*last)
            self.note("east has started")
            self.start_applications("east")


class DistantSite(Distant, GatewaySite):
    """The regions are 80 ms apart, and the operators 150 ms away, from the start of the applications on."""

    def start_applications(self, *places):
        self.set_distance()
        super().start_applications(*places)


class NarrowLinkSite(DistantSite):
    """The gateways also share 100 Mbit/s in each direction, and the servers have the setting that the manual gives for such a link."""

    def __init__(self, *arguments, **options):
        self.link = Link()
        super().__init__(*arguments, **options)

    def relay_url(self, relays, url):
        port = url.rpartition(":")[2]
        if relays is self.gateway_relays and port not in relays:
            region = "west" if any(relay.port == int(port) for relay in self.relays.values()) else "east"
            relays[port] = NarrowRelay(int(port), region, self.link)
        return super().relay_url(relays, url)

    def server_config(self, region, name):
        return super().server_config(region, name).replace("max_file: ", f"max_outstanding_catchup: {CATCHUP_MIB}MB, max_file: ")

    def adapt_settings(self, settings):
        return super().adapt_settings({**settings, "link": {"max_outstanding_catchup": f"{CATCHUP_MIB}MiB"}})

    def start_applications(self, *places):
        self.link.mbit = 100
        super().start_applications(*places)


class DomainSite(Site, Domains):
    """Two JetStream domains. Applications connect through a front door that stands for DNS, and that a custom step turns.

    By day no application may reach the standby, where one update would promote a mirror for good.
    """

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        command = ["sh", "-c", 'printf %s "$1" > "$0.step" && mv "$0.step" "$0"', self.front_file, "{to}"]
        steps = {"steps": [{"name": "front", "undo": "point the clients back", "command": command}]}
        write_private(self.config, json.dumps({**self.settings, "failover": {**self.settings["failover"], **steps}, "switchover": steps,
                                               "failback": steps, **self.more_settings}))
        self.kill_observer()
        Deployment.start_observer(self)
        self.machine().farshore("check")  # it stores the proof that the link carries only replication

    def start_applications(self):
        for mode in 2 * self.modes:
            self.workload.spawn("front", mode)

    def tenant_urls(self, _region):
        return self.urls("front")

    def declaring(self, region):
        return [region]

    def blip(self, seconds):
        self.note("the link between the domains stalls")
        self.stall_link()
        self.pause(seconds)
        self.heal_link()

    def cut_replication(self):
        self.stall_link()

    def crash(self):
        self.kill("east")

    def return_primary(self):
        self.heal_link()  # the relays now deliver what they held, to streams that are no longer mirrors
        self.bring_back("east")
        self.note("east has started")

    def find_stream(self, name, region):
        with contextlib.closing(self.client(ACCOUNT, region)) as client:
            reply = client.request("$JS.API.STREAM.INFO." + name, {})
        if not reply or "error" in reply:
            raise ApiError(f"{name} in {region}: {reply}")
        return reply

    def problems(self, goal, _names=None):
        found = []
        try:
            for name in self.origins:
                found += self.role_problems(name, goal.origins)
                if goal != FAILED_OVER:
                    found += self.role_problems(name, other_of(goal.origins), name)
        except (ApiError, OSError) as error:
            found.append(str(error))
        return found
