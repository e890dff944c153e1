"""Small deployments of any shape, with password logins, and farshore with a home of its own beside them.

A test is a list of functions that take a Scenario; run() gives each one new servers, and makes each a part.
"""
import contextlib
import json
import os
import signal
import subprocess
import sys
import time

import guards
import parts
from guards import findings, state_of  # noqa: F401
from labs import nats_servers
from checks import retry
from servers import KILL, JetStream, Servers, check, die_with_parent, failed, free_ports, starting_lab, wait_for_port

USERS = ("view", "sys", "app", "observe", "other")  # each one's password is its name
ACCOUNTS = """accounts {
  SYS {users: [{user: view, password: view}, {user: sys, password: sys}]}
  APP {jetstream: enabled, users: [{user: app, password: app}, {user: observe, password: observe}]}
  OTHER {jetstream: enabled, users: [{user: other, password: other}]}
}
system_account: SYS
"""
ROLES = {"east": "primary", "west": "standby", "arbiter": "arbiter"}


def urls(ports):
    return json.dumps([f"nats://127.0.0.1:{port}" for port in ports])


def login(user):
    return {"user": user, "password_env": "PASSWORD_" + user.upper()}


class Scenario:
    """.regions maps a region to the keys of its servers, and .ports a key to its client port."""

    def __init__(self, program, server):
        self.program, self.servers = program, Servers()
        self.servers.path, self.dir = server, self.servers.dir
        self.regions, self.ports, self.children = {}, {}, []
        self.config = os.path.join(self.dir, "farshore.yaml")
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(("NATS_", "FARSHORE_CONFIG"))}
        self.env.update({"PASSWORD_" + user.upper(): user for user in USERS})
        for key in ("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_RUNTIME_DIR"):
            self.env[key] = os.path.join(self.dir, key.lower())
            os.mkdir(self.env[key], 0o700)

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        for child in self.children:
            child.kill()
            child.wait()
        for pid in filter(str.isdigit, os.listdir("/proc")):  # a run leaves a fence watchdog, which names this folder
            with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as file:
                if self.config.encode() in file.read():
                    os.kill(int(pid), signal.SIGKILL)
        self.servers.end()

    def server(self, region, more="", name=None, jetstream="", accounts=ACCOUNTS):
        """Starts the region's next server, REGION-n1 and so on. `jetstream` is added to that block."""
        keys = self.regions.setdefault(region, [])
        key = f"{region}-n{len(keys) + 1}"
        keys.append(key)
        self.ports[key], = free_ports(1)
        self.servers.start(key, f'server_name: "{name or key}"\nlisten: "127.0.0.1:{self.ports[key]}"\n'
                                f'jetstream {{\nstore_dir: "{self.dir}/{key}"\nmax_mem: 256MB\nmax_file: 2GB\n{jetstream}\n}}\n'
                                f"{more}\n{accounts}")
        wait_for_port(self.ports[key])
        return key

    def super_cluster(self, sizes=None, more="", **options):
        """Clusters joined by gateways. The default is the smallest in which the meta group survives east."""
        sizes = sizes or {"east": 1, "west": 1, "arbiter": 1}
        routes, gateways = ({region: free_ports(count) for region, count in sizes.items()} for _ in range(2))
        remotes = ", ".join(f'{{name: "{region}", urls: {urls(ports)}}}' for region, ports in gateways.items())
        with starting_lab():
            for region in sizes:
                for route, gateway in zip(routes[region], gateways[region], strict=True):
                    self.server(region, f'cluster {{name: "{region}", listen: "127.0.0.1:{route}", routes: {urls(routes[region])}}}\n'
                                        f'gateway {{name: "{region}", listen: "127.0.0.1:{gateway}", gateways: [{remotes}]}}\n{more}',
                                **options)

    def client(self, region, user="app"):
        return retry("a connection", lambda: JetStream(self.ports[self.regions[region][0]], user))

    def configure(self, roles=None, nats=None, **more):
        """Writes the configuration. `nats` replaces a region's keys (None removes one); `more` are top-level keys."""
        def region(name, role):
            keys = {"urls": json.loads(urls(self.ports[key] for key in self.regions[name])), "view": login("view"),
                    "observe": login("observe"), "operator": {"sys": login("sys"), "app": login("app")}, **(nats or {})}
            return {"name": name, "role": role, "nats": {key: value for key, value in keys.items() if value is not None}}
        regions = [region(*item) for item in (roles or ROLES).items()]
        with open(self.config, "w", encoding="utf-8") as file:
            json.dump({"version": 1, "verdict": {"hold": "4s", "clear": "4s"}, "regions": regions, **more}, file, indent=1)

    def standard(self, sizes=None, **options):
        """A configured super-cluster with farshore's buckets. Returns a client in east and one in west."""
        self.super_cluster(sizes, **options)
        self.configure()
        east, west = self.client("east"), self.client("west")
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
        east, west = self.client("east"), self.client("west")
        east.add(name, "east", subjects=[name.lower() + ".>"], **origin)
        west.add(name + "_MIRROR", "west", **{"mirror": {"name": name}, **(mirror or {})})
        east.publish(name.lower() + ".a", count)
        west.wait_for_sequence(name + "_MIRROR", count)

    def move_meta_leader(self, region):
        """After this, killing another region causes no election."""
        system = self.client(region, "sys")

        def is_there():
            report = system.request("$SYS.REQ.SERVER.PING.JSZ", {"cluster": region})
            if report and report["data"].get("meta_cluster", {}).get("leader") in self.regions[region]:
                return True
            system.request("$JS.API.META.LEADER.STEPDOWN", {"placement": {"cluster": region}})
            time.sleep(1)
            return False
        retry("the meta leader in " + region, is_there)

    def spawn(self, *words):
        """Starts farshore in the background. Its output goes to the file `.log` of the result."""
        log = os.path.join(self.dir, f"farshore-{len(self.children)}.log")
        with open(log, "w", encoding="utf-8") as file:
            child = subprocess.Popen([self.program, "--config", self.config, *words], env=self.env, stdin=subprocess.DEVNULL,
                                     stdout=file, stderr=file, preexec_fn=die_with_parent)
        child.log = log
        self.children.append(child)
        return child

    def observe(self, standby="west"):
        """Starts an observer, and waits until it has stored what it knows."""
        child, client = self.spawn("observe"), self.client(standby)
        retry("the observer's state", lambda: client.info("KV_FARSHORE_STATE")["state"]["messages"] >= 3)
        time.sleep(3)
        return child

    def kill(self, region):
        for key in self.regions[region]:
            self.servers.signal(key, KILL)

    def restart(self, region):
        for key in self.regions[region]:
            self.servers.start(key)
            wait_for_port(self.ports[key])

    def farshore(self, *words, timeout=300):
        """The finished process; its stdout includes standard error."""
        return subprocess.run([self.program, "--config", self.config, *words], env=self.env, stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=timeout, check=False)

    def json(self, *words):
        output = self.farshore(*words, "--json").stdout
        documents = [line for line in output.splitlines() if line.startswith("{")]
        if not documents:
            raise SystemExit(f"farshore {' '.join(words)} printed no JSON: {output}")
        return json.loads(documents[-1])

    def checks(self):
        return {one["id"]: one for one in self.json("check")["checks"]}

    def plan_once_dead(self, *words):
        """The plan of a failover, once its guards accept that the primary is dead."""
        def attempt():
            plan = self.json("plan", "failover", *words)
            return plan if plan["exit_code"] == 3 or all(state_of(plan, name) == "GO" for name in ("G1", "G2", "G3")) else None
        return retry("a plan for a dead region", attempt)

    def execute(self, plan, *words, waive=()):
        """Runs a plan once, with the waivers that it needs. They must be stated (guards.py)."""
        if plan["confirm"] is None:
            raise SystemExit(f"there is no plan: {plan['lack']}")
        return self.farshore("run", plan["verb"], *words, *guards.waivers(plan, waive), "--confirm", plan["confirm"], "--reason", "a test")


def run(*tests, since_2_10=()):
    """The main function of a script whose argument is the farshore program. Tests report through servers.check().

    The tests in since_2_10 use features that nats-server 2.9 lacks, and run with the later servers only.
    """
    jobs = [(test, server) for test in (*tests, *since_2_10) for server in nats_servers()
            if test not in since_2_10 or "nats-server-2.9." not in server]
    for test, server in parts.select(jobs):
        print(f"---- {test.__name__}, {os.path.basename(server)}", flush=True)
        with Scenario(os.path.abspath(sys.argv[1]), server) as scenario:
            test(scenario)
    check("every check passed", not failed, *failed)
    sys.exit(1 if failed else 0)
