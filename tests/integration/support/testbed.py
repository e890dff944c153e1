"""The base of every test with real nats-servers: a folder, a home, servers, clients, farshore, and the clean-up of all of them.

    with Testbed({"east": 1, "west": 1, "arbiter": 1}, accounts=("ORDERS",), farshore=program) as site:   # operator mode, TLS
        site.configure()                                    # writes site.config
        site.add_stream("ORDERS", "east", "ORDERS", subjects=["orders.>"])
        site.client("ORDERS", "east").request("orders.new", {})
        site.wait_until_saved()                             # if an observer runs
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        site.start("east")

    with Testbed.blank(program) as site:                    # no servers yet; passwords, no TLS
        site.super_cluster({"east": 3, "west": 1}, more="max_payload: 128KB")
        site.server("edge", "leafnodes {...}")              # one more server, in no cluster
        site.launch("odd", "the whole text of a config")

A subclass changes what servers read by overriding server_config(). keep_names/deployment.py adds a shop's streams and
applications, and in labs.py `farshore lab up` starts the servers.
"""
import atexit
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.request

import evidence
import guards
import parts
import reached
import saved_state
from checks import ApiError, check, finish, retry
from operator_mode import Certificates, Operator, write_context, write_private
from servers import JetStream, die_with_parent, free_ports, server_path, server_version, wait_for_port

SMALLEST = {"east": 1, "west": 1, "arbiter": 1}  # in which the meta group survives east
ROLES = {"east": "primary", "west": "standby", "arbiter": "arbiter"}
PORT_KINDS = ("client", "route", "gateway", "monitor")  # a hub accepts leaf nodes on its gateway port
USERS = ("view", "sys", "app", "observe", "other")  # each one's password is its name
ACCOUNTS = """accounts {
  SYS {users: [{user: view, password: view}, {user: sys, password: sys}]}
  APP {jetstream: enabled, users: [{user: app, password: app}, {user: observe, password: observe}]}
  OTHER {jetstream: enabled, users: [{user: other, password: other}]}
}
system_account: SYS
"""
JOIN_S = 10  # for a server to respond to the meta leader, which sends a heartbeat every second
IN_FLIGHT_NS = 500_000_000  # the observer dates a sample by its arrival, so an earlier one may have been taken before a call
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def login(user):
    """One of USERS, as farshore's configuration names it."""
    return {"user": user, "password_env": "PASSWORD_" + user.upper()}


def has_start_race():
    """nats-server 2.10 starts its Raft send queue just before it stores the system account that the queue reads.

    If the queue's thread wins, that process never sends a Raft message. It wins mostly by preempting the thread that wakes it, which
    SCHED_BATCH forbids. So these servers run under that policy until they listen.
    """
    return server_version()[:2] == (2, 10)


def set_policy(pid, policy):
    """Of all threads of the process."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setscheduler(int(thread), policy, os.sched_param(0))


def find_watchdogs(text):
    """The pids of the `farshore keep` processes with an argument that starts with this text."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as file:
            words = file.read().decode(errors="replace").split("\0")
            if "keep" in words and any(word.startswith(text) for word in words):
                found.append(int(pid))
    return found


class Testbed:
    """The constructor returns once every server is in its meta group.

    regions      maps each name to its number of servers, REGION-n1 and so on. They have the tag region:NAME, and "arbiter" no storage.
    accounts     names for operator mode, or a map of names to the arguments of Operator.account(). With None, USERS have passwords.
    more_config  is added to every server's configuration, and jetstream to its block of that name.
    domains      maps regions to JetStream domains, in operator mode. Leaf nodes then join the others to the region hub.
    """

    follows_refusals = True  # see replace_queue_mirrors()

    merges_output = False  # whether the stdout of farshore() includes standard error
    store_limit = "2GB"  # each server's max_file

    def __init__(self, regions=None, accounts=("ORDERS", "BILLING"), has_tls=True, more_config="", jetstream="", farshore=None,
                 domains=None, hub=None):
        self.program, self.more_config, self.jetstream, self.domains, self.hub = farshore, more_config, jetstream, domains, hub
        self.regions, self.ports, self.running, self.children = {}, {}, {}, []
        self.dir = self.root = evidence.make_folder("farshore-test-")
        atexit.register(self.end)
        self.config, self.env = os.path.join(self.dir, "farshore.yaml"), self.make_home()
        self.operator, self.accounts, self.app_accounts, self.passwords = None, {}, [], ACCOUNTS
        if accounts is None:
            self.env.update({"PASSWORD_" + user.upper(): user for user in USERS})
        else:
            self.operator = Operator(self.dir)
            limits = accounts if isinstance(accounts, dict) else {}
            self.app_accounts = [self.operator.account(name, **limits.get(name, {})) for name in accounts]
            self.accounts = {"SYS": self.operator.system, **{account.name: account for account in self.app_accounts}}
        self.tls = Certificates(self.dir) if has_tls else None
        self.ca = self.tls.ca if has_tls else None
        self.has_placement = regions != {}
        if self.has_placement:
            self.super_cluster(regions, more_config, jetstream)

    @staticmethod
    def blank(farshore=None):
        """Without servers. Those that the test adds have passwords, no TLS and no tags, and an arbiter has storage."""
        site = Testbed({}, accounts=None, has_tls=False, farshore=farshore)
        site.merges_output = True
        return site

    def make_home(self):
        """The environment for programs under test: a home of their own, and no NATS settings of the developer's."""
        env = {key: value for key, value in os.environ.items() if not key.startswith(("NATS_", "FARSHORE_CONFIG"))}
        for key, name in (("HOME", ""), ("XDG_CONFIG_HOME", "config"), ("XDG_STATE_HOME", "state"),
                          ("XDG_DATA_HOME", "data"), ("XDG_CACHE_HOME", "cache"), ("XDG_RUNTIME_DIR", "run")):
            env[key] = os.path.join(self.root, "home", name)
            os.makedirs(env[key], mode=0o700)
        return env

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.end()

    def end(self):
        """Kills the children, the servers and the fence watchdogs that runs have left, and removes the folder (see evidence.py)."""
        for process in (*self.children, *self.running.values()):
            process.kill()
            process.wait()
        self.children, self.running = [], {}
        if os.path.exists(self.root):
            for pid in find_watchdogs(self.root + os.sep):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            reached.report_steps(self.root)
            evidence.remove_folder(self.root)

    # ---- the servers' configuration ----

    def add_name(self, region):
        """Gives the region's next server its name and ports."""
        names = self.regions.setdefault(region, [])
        names.append(f"{region}-n{len(names) + 1}")
        self.ports[names[-1]] = dict(zip(PORT_KINDS, free_ports(len(PORT_KINDS)), strict=True))
        return names[-1]

    def urls(self, region, kind="client"):
        scheme = "tls" if self.tls and kind == "client" else "nats"
        return [f"{scheme}://127.0.0.1:{self.ports[name][kind]}" for name in self.regions[region]]

    def server_config(self, region, name):
        return (self.own_config(region, name, self.jetstream) + self.links_config(region, name) + self.login_config(region)
                + self.more_config)

    def own_config(self, region, name, jetstream, server_name=None):
        ports = self.ports[name]
        text = f'server_name: "{server_name or name}"\nlisten: "127.0.0.1:{ports["client"]}"\nhttp: "127.0.0.1:{ports["monitor"]}"\n'
        if self.domains and region not in self.domains:  # a hub without JetStream
            return text
        if self.has_placement:
            text += f'server_tags: ["region:{region}"]\n'
        domain = f"domain: {self.domains[region]}, " if self.domains else ""
        max_file = "0" if self.has_placement and region == "arbiter" else self.store_limit
        return text + f'jetstream {{{domain}store_dir: "{self.dir}/{name}", max_mem: 64MB, max_file: {max_file}\n{jetstream}\n}}\n'

    def links_config(self, region, name):
        """Routes, and gateways or leaf nodes. With gateways, a server that is alone in its cluster needs a route to itself."""
        ports = self.ports[name]
        routes = f'name: "{region}", listen: "127.0.0.1:{ports["route"]}", routes: {json.dumps(self.urls(region, "route"))}'
        listen = f'listen: "127.0.0.1:{ports["gateway"]}"'
        if not self.domains:
            gateways = "".join(f'    {{name: "{other}", urls: {json.dumps(self.urls(other, "gateway"))}}}\n' for other in self.regions)
            return f'cluster {{{routes}}}\ngateway {{\n  name: "{region}"\n  {listen}\n  gateways: [\n{gateways}  ]\n}}\n'
        cluster = f"cluster {{{routes}, no_advertise: true}}\n" if len(self.regions[region]) > 1 else ""
        leaves = f"{listen}, no_advertise: true" if region == self.hub else f"remotes: [{json.dumps(self.describe_remote())}]"
        return f"{cluster}leafnodes {{{leaves}}}\n"

    def describe_remote(self):
        """The leaf node connection to the hub, in the first account of the applications."""
        account = self.app_accounts[0]
        return {"urls": self.urls(self.hub, "gateway"), "account": account.key, "credentials": account.creds}

    def login_config(self, region, passwords=None):
        passwords = passwords or self.passwords
        accounts = self.operator.server_config() if self.operator else passwords[region] if isinstance(passwords, dict) else passwords
        return (self.tls.server_config() if self.tls else "") + accounts + "\n"

    # ---- starting and stopping servers ----

    def server_program(self, name):
        """The nats-server that this server starts with. A subclass may mix versions."""
        return server_path()

    def launch(self, name, config=None):
        """Starts one server, without waiting for it. Without config it reads the same file as before, NAME.conf."""
        path = os.path.join(self.dir, name + ".conf")
        if config is not None:
            with open(path, "w", encoding="utf-8") as file:
                file.write(config)
        command = [*(["chrt", "--batch", "0"] if has_start_race() else []), self.server_program(name), "-c", path]
        with open(os.path.join(self.dir, name + ".log"), "a", encoding="utf-8") as log:
            self.running[name] = subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=die_with_parent)

    def stop(self, name, number=signal.SIGKILL):
        """Ends one server with this signal. Its store stays."""
        process = self.running.pop(name)
        process.send_signal(number)
        process.wait()

    def wait_until_listening(self, name, port=None):
        """A failure has the end of the server's log."""
        try:
            wait_for_port(port or self.ports[name]["client"])
        except SystemExit as error:
            with open(os.path.join(self.dir, name + ".log"), encoding="utf-8", errors="replace") as log:
                sys.exit(f"{error}; {name} has the exit code {self.running[name].poll()}, and logged:\n{log.read()[-3000:]}")
        if has_start_race() and name in self.running:
            set_policy(self.running[name].pid, os.SCHED_OTHER)

    def server(self, region, more="", name=None, jetstream="", accounts=None):
        """Starts the region's next server, with no links but those in `more`. Returns its key; `name` is its server_name, if another."""
        key = self.add_name(region)
        self.launch(key, self.own_config(region, key, jetstream, name) + self.login_config(region, accounts) + more)
        self.wait_until_listening(key)
        return key

    def start_one(self, port):
        """Starts, or starts again, a single server called "one" on this port."""
        self.ports.setdefault("one", {"client": port, "monitor": free_ports(1)[0]})
        self.launch("one", self.own_config("one", "one", "") + self.login_config("one"))
        self.wait_until_listening("one")

    def super_cluster(self, sizes=None, more="", jetstream="", accounts=None):
        """Starts linked regions. accounts replaces the text ACCOUNTS, or maps each region to such a text."""
        self.more_config, self.jetstream, self.passwords = more, jetstream, accounts or self.passwords
        servers = [(region, self.add_name(region)) for region, count in (sizes or SMALLEST).items() for _ in range(count)]
        for region, name in servers:
            self.launch(name, self.server_config(region, name))
        for _, name in servers:
            self.wait_until_listening(name)
        for names in self.meta_groups():
            self.wait_until_joined(names)

    def start(self, region):
        for name in self.regions[region]:
            self.launch(name)
        for name in self.regions[region]:
            self.wait_until_listening(name)

    def kill(self, region, number=signal.SIGKILL):
        for name in self.regions[region]:
            self.stop(name, number)

    def lose(self, region):
        self.kill(region)
        self.wait_for_meta_leader()

    # ---- the meta group ----

    def monitor(self, name, path):
        """The JSON of a server's monitoring endpoint, such as "jsz?streams=true"."""
        with HTTP.open(f"http://127.0.0.1:{self.ports[name]['monitor']}/{path}", timeout=5) as reply:
            return json.load(reply)

    def meta_groups(self):
        """The names of the servers of each one. A single server has none."""
        groups = [self.regions[region] for region in self.domains] if self.domains else [list(self.ports)]
        return [names for names in groups if len(names) > 1]

    def find_leader(self, names):
        """The meta leader, if all of these servers name the same one among them."""
        leaders = {self.monitor(name, "jsz").get("meta_cluster", {}).get("leader") for name in names}
        return leaders.pop() if len(leaders) == 1 and leaders <= set(names) else None

    def wait_for_meta_leader(self):
        """Of each meta group that has several running servers. Returns the name of the last one."""
        leader = None
        for group in self.meta_groups():
            names = [name for name in group if name in self.running]
            if len(names) > 1:
                leader = retry("a meta leader", lambda names=names: self.find_leader(names))
        return leader

    def wait_until_joined(self, names):
        """Waits until the meta leader of these new servers lists them all. A 2.10 server that has lost its start race is replaced."""
        def find_unlisted():
            leader = retry("a meta leader", lambda: self.find_leader(names))
            peers = self.monitor(leader, "jsz")["meta_cluster"].get("replicas", ())
            return set(names) - {leader, *(peer["name"] for peer in peers)}

        def have_joined():
            nonlocal until
            unlisted = find_unlisted()
            if unlisted and has_start_race() and time.monotonic() > until:
                for name in unlisted:
                    print(f"{name} has not joined the meta group (a race in nats-server 2.10): restarting it", flush=True)
                    self.stop(name)
                    self.launch(name)
                    self.wait_until_listening(name)
                until = time.monotonic() + JOIN_S
            return not unlisted

        retry("a meta leader", lambda: self.find_leader(names))
        until = time.monotonic() + JOIN_S
        retry("a meta group of all servers", have_joined)

    def move_meta_leader(self, region):
        """After this, killing another region causes no election."""
        def is_there():
            if self.wait_for_meta_leader() in self.regions[region]:
                return True
            system.request("$JS.API.META.LEADER.STEPDOWN", {"placement": {"cluster": region}})
            time.sleep(1)
            return False

        with self.client("SYS" if self.operator else "sys", region) as system:
            retry("the meta leader in " + region, is_there)

    def forget_meta_state(self, region):
        """As `plan return` prescribes for one replica. Otherwise the old consumers can end the applications' Consume."""
        for name in self.regions[region]:
            (folder,) = glob.glob(os.path.join(self.dir, name, "jetstream", "*", "_js_", "_meta_"))
            for part in ("msgs", "snapshots"):
                shutil.rmtree(os.path.join(folder, part))

    # ---- clients ----

    def credentials(self, who):
        """The arguments of servers.connect(). who is an account in operator mode, and otherwise a user."""
        return {**({"creds": self.accounts[who].creds} if self.operator else {"user": who}), "ca": self.ca}

    def client(self, who, where, **options):
        """A new connection to a server, or to the first one of a region. options go into CONNECT."""
        name = self.regions[where][0] if where in self.regions else where
        return JetStream(self.ports[name]["client"], **self.credentials(who), **options)

    def api(self, who, region, subject, body=None):
        """Sends $JS.API.subject until it succeeds, so the request must be idempotent. Returns the response."""
        def attempt():
            with self.client(who, region) as client:
                return client.request_ok("$JS.API." + subject, body or {})
        return retry(f"{subject} in {who}", attempt)

    def add_stream(self, who, region, name, **config):
        """Creates a stream in the region, with as many replicas as it has servers, at most 3."""
        placement = {} if self.domains else {"placement": {"cluster": region}}
        return self.api(who, region, "STREAM.CREATE." + name,
                        {"name": name, "num_replicas": min(3, len(self.regions[region])), **placement, **config})

    def context(self, who, region, name=None, **fields):
        """Writes a nats CLI context into the home and returns its name, by default as in "orders-west"."""
        name = name or f"{who.lower()}-{region}"
        password = {} if self.operator else {"password": who}
        write_context(self.env["XDG_CONFIG_HOME"], name, self.urls(region), **{**self.credentials(who), **password, **fields})
        return name

    # ---- streams of the user app, where logins have passwords ----

    def standard(self, sizes=None, **options):
        """A configured super-cluster with farshore's buckets. Returns a client in east and one in west."""
        self.super_cluster(sizes, **options)
        self.configure()
        east, west = self.client("app", "east"), self.client("app", "west")
        self.add_buckets(west, "west")
        return east, west

    @staticmethod
    def add_buckets(client, cluster=None):
        for bucket in ("FARSHORE_STATE", "FARSHORE_LOCK"):
            client.add("KV_" + bucket, cluster, subjects=[f"$KV.{bucket}.>"], max_msgs_per_subject=1, discard="new",
                       allow_direct=True, allow_rollup_hdrs=True, deny_delete=True)
        client.add("FARSHORE_JOURNAL", cluster, subjects=["farshore.journal.>"], deny_delete=True)

    def mirrored(self, name, count=30, mirror=None, **origin):
        """NAME in east with messages on name.a, and NAME_MIRROR in west, which `mirror` configures further."""
        with self.client("app", "east") as east, self.client("app", "west") as west:
            east.add(name, "east", subjects=[name.lower() + ".>"], **origin)
            west.add(name + "_MIRROR", "west", **{"mirror": {"name": name}, **(mirror or {})})
            east.publish(name.lower() + ".a", count)
            west.wait_for_sequence(name + "_MIRROR", count)

    # ---- the observer ----

    def observe(self):
        """Starts an observer, and waits until it has saved the state."""
        child = self.spawn("observe")
        self.wait_until_saved()
        return child

    def wait_until_saved(self, *texts, who=None, has_consumers=True):
        """Waits until the state bucket, and its copy in each other region that responds, have only facts newer than this call.

        These are the servers, applications and workloads, each stream's counts, each origin's config and write rate, and the positions
        of the durable consumers. It takes up to 20 s: the observer samples every 10 s, and saves every 10 s.
        The saved streams or consumers must also contain the texts. who reads the bucket: by default its account, or the user app.
        """
        since_ns, before = time.time_ns() + IN_FLIGHT_NS, saved_state.take_inventory(self, self.regions)
        if not has_consumers:  # their list is too large to be sampled
            before.consumers.clear()
        stores = before.stores()
        if not stores:
            sys.exit("no server that responds has the state bucket")
        logins = {account.key: name for name, account in self.accounts.items()} if self.operator else {}
        for store in stores:
            self.wait_for_store(store, who or logins.get(store.account, "app"), before, since_ns, texts)

    def wait_for_store(self, store, who, before, since_ns, texts):
        """One bucket or copy. The servers are listed again only for a new state."""
        client, known, gaps = None, None, []

        def is_saved():
            nonlocal client, known, gaps
            try:
                client = client or self.client(who, before.servers[store.region][0])
                state = saved_state.read_state(client, store.name, since_ns)
            except OSError:
                client = None
                raise
            if state != known:
                text = json.dumps([state["streams"], state["consumers"]], separators=(",", ":"), ensure_ascii=False)
                known, gaps = state, [wanted for wanted in texts if wanted not in text]
                gaps += saved_state.find_gaps(state, saved_state.take_inventory(self, before.servers).shared_with(before), since_ns)
            if gaps:
                raise ApiError(f"it lacks {'; '.join(gaps[:5])}")
            return True

        retry(f"the observer's state in {store.name} in {store.region}", is_saved)
        client.close()

    # ---- farshore ----

    def default_settings(self, roles=None, nats=None):
        """farshore's configuration. roles maps regions to roles; nats replaces keys of each region (None removes one)."""
        settings, logins = {"version": 1, "verdict": {"hold": "4s", "clear": "4s"}, "failover": {"keep_names": False}}, {}
        if self.operator:
            system, *apps = ({"creds_file": account.creds} for account in (self.operator.system, *self.app_accounts))
            apps = apps[0] if len(apps) == 1 else apps
            settings["nats"] = {"view": system, "observe": apps, "operator": {"sys": system, "app": apps}}
        else:
            logins = {"view": login("view"), "observe": login("observe"), "operator": {"sys": login("sys"), "app": login("app")}}
        if self.ca:
            settings["nats"] = {"tls": {"ca": self.ca}, **settings.get("nats", {})}

        def describe(name, role):
            keys = {"urls": self.urls(name), **logins, **(nats or {})}
            return {"name": name, "role": role, **({"domain": self.domains[name]} if self.domains else {}),
                    "nats": {key: value for key, value in keys.items() if value is not None}}

        roles = roles or {name: role for name, role in ROLES.items() if name in self.regions}
        return {**settings, "regions": [describe(*item) for item in roles.items()]}

    def configure(self, roles=None, nats=None, **more):
        """Writes the default settings, with further top-level keys, into the file .config."""
        write_private(self.config, json.dumps({**self.default_settings(roles, nats), **more}, indent=1))

    def farshore(self, *words, env=None, config=None, timeout=900):
        """The finished process. env is added to the environment."""
        return subprocess.run([self.program, "--config", config or self.config, *words], env={**self.env, **(env or {})},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=timeout, check=False,
                              stderr=subprocess.STDOUT if self.merges_output else subprocess.PIPE)

    def replace_queue_mirrors(self, plan):
        """Runs the command with which a plan refuses to move a mirrored queue. Returns whether it does."""
        mirrors = sorted(set(re.findall(r"first replace (\S+) with a copy", json.dumps(plan))))
        if mirrors and self.follows_refusals:
            queues = [f"{account}/{name.removesuffix('_MIRROR')}" for account in self.accounts for name in mirrors]
            done = self.farshore("setup", "--mirrors", "--yes", "--streams", ",".join(queues),
                                 "--adopt", ",".join(name + "_MIRROR" for name in queues))
            print(done.stdout, done.stderr or "", flush=True)
        return bool(mirrors) and self.follows_refusals

    def spawn(self, *words, env=None, config=None, log=None):
        """Starts farshore as a child. Its output is appended to the file `.log` of the result."""
        log = os.path.join(self.root, log or f"farshore-{len(self.children)}.log")
        with open(log, "a", encoding="utf-8") as file:
            child = subprocess.Popen([self.program, "--config", config or self.config, *words], env={**self.env, **(env or {})},
                                     stdin=subprocess.DEVNULL, stdout=file, stderr=file, preexec_fn=die_with_parent)
        child.log = log
        self.children.append(child)
        return child

    def keepers(self):
        """The pids of the fence watchdogs that runs with this configuration have left."""
        return find_watchdogs(self.config)

    def json(self, *words, env=None):
        """The last line of the output, with the earlier ones under "lines", and "stderr" and "returncode"."""
        done = self.farshore(*words, "--json", env=env)
        lines = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{") or not self.merges_output]
        if not lines and self.merges_output:
            sys.exit(f"farshore {' '.join(words)} printed no JSON: {done.stdout}")
        return {**(lines[-1] if lines else {}), "lines": lines[:-1], "stderr": done.stderr, "returncode": done.returncode}

    def plan_now(self, verb, *options):
        plan = self.json("plan", verb, *options)
        return self.json("plan", verb, *options) if self.replace_queue_mirrors(plan) else plan

    def checks(self):
        return {one["id"]: one for one in self.json("check")["checks"]}

    def plan(self, verb, *options, retry_on=()):
        """Plans until nothing but waivers is in the way. guards.py explains retry_on and waive."""
        return guards.Retries(f"the {verb}", retry_on).plan(lambda: self.plan_now(verb, *options))

    def plan_once_dead(self, *options):
        """The plan of a failover, once its guards accept that the primary is dead. Other guards may stop it."""
        def attempt():
            plan = self.json("plan", "failover", *options)
            return plan if plan["exit_code"] == 3 or all(guards.state_of(plan, name) == "GO" for name in ("G1", "G2", "G3")) else None
        return retry("a plan for a dead region", attempt)

    def stated(self, waive):
        """A subclass adds the waivers that all of its runs need."""
        return waive

    def run_words(self, verb, plan, *options, waive=()):
        return ["run", verb, *options, *guards.waivers(plan, self.stated(waive)), "--confirm", plan["confirm"], "--reason", "a test"]

    def execute(self, plan, *options, waive=()):
        """Runs a plan once, and returns the finished process."""
        if plan["confirm"] is None:
            sys.exit(f"there is no plan: {plan['lack']}")
        return self.farshore(*self.run_words(plan["verb"], plan, *options, waive=waive))

    def act(self, verb, *options, waive=(), retry_on=(), env=None, run_options=()):
        """Plans and runs. Returns the result, which is no refusal."""
        return guards.Retries(f"the {verb}", retry_on).run(
            lambda: self.plan_now(verb, *options),
            lambda plan, _waivers: self.json(*self.run_words(verb, plan, *options, waive=waive), *run_options, env=env),
            self.stated(waive))

    def finish(self, verb, *options, waive=(), retry_on=()):
        result = self.act(verb, *options, waive=waive, retry_on=retry_on)
        check(f"{verb} is DONE", result.get("result") == "DONE", result)
        return result


def run(*tests):
    """The main function of a script whose argument is the farshore program. Each test is a part, and gets a blank Testbed."""
    for test in parts.select(tests):
        print(f"---- {test.__name__}", flush=True)
        with Testbed.blank(os.path.abspath(sys.argv[1])) as site:
            test(site)
    finish()
