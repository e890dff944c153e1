"""The commands of docs/start/setup.md lead from nats CLI contexts to GO, and print what the page shows.

Usage: manual_steps.py FARSHORE

The deployment is a super-cluster in operator mode, with TLS and a full resolver. The commands are read from the page. What the
page asks for in prose is done by Reader, and what needs root is done by Machine, which logs each replacement.
"""
import dataclasses
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys

import manual
from checks import ApiError, check, finish, retry
from operator_mode import write_private
from servers import die_with_parent
from testbed import Testbed

FARSHORE = os.path.abspath(sys.argv[1])
PAGE = "docs/start/setup.md"
TEXT = (manual.SOURCE / PAGE).read_text(encoding="utf-8")
EXAMPLE_URL = "nats://nats.example.com:4222"
UNKNOWN = 3  # the exit code for a server that did not respond in time
ACCOUNTS = """nsc add operator --name acme --sys
nsc add account --name SHOP
nsc edit account --name SHOP --js-disk-storage -1 --js-mem-storage -1
nsc add user --account SHOP --name shop
nsc generate creds --account SHOP --name shop >shop.creds
nsc generate creds --account SYS --name sys >sys.creds
nsc generate config --mem-resolver --sys-account SYS >resolver.conf
"""


def read(path):
    return pathlib.Path(path).read_text(encoding="utf-8")


def read_steps():
    """The commands under each numbered heading."""
    starts = [number for number, line in enumerate(TEXT.splitlines(), 1) if re.match(r"## \d\. ", line)]
    steps = [[] for _ in starts]
    for command in manual.read_commands(PAGE):
        steps[sum(start < command.line for start in starts) - 1].append(command)
    return steps


class Site(Testbed):
    """What the reader has before the first step: servers, a shop's streams, the contexts sys and shop, and nsc with the keys."""

    def __init__(self, nsc):
        super().__init__({}, accounts=None, farshore=FARSHORE)
        self.has_placement, self.tagged = True, set()
        self.env.pop("NKEYS_PATH", None)
        self.env.pop("NSC_HOME", None)
        self.env["XDG_CONFIG_HOME"] = os.path.join(self.env["HOME"], ".config")
        self.env["PATH"] = f"{self.dir}/bin{os.pathsep}{self.env['PATH']}"
        for name, words in (("farshore", [FARSHORE]), ("nsc", nsc)):
            os.chmod(write_private(f"{self.dir}/bin/{name}", f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n'), 0o700)
        done = subprocess.run(["sh", "-ec", ACCOUNTS], env=self.env, cwd=self.dir, capture_output=True, text=True, check=False)
        check("nsc creates the accounts", done.returncode == 0, done.stderr)
        self.super_cluster({"rg1": 1, "rg2": 1, "rg3": 1})
        self.add_stream("shop", "rg1", "ORDERS", subjects=["orders.>"])
        self.add_stream("shop", "rg1", "KV_SESSIONS", subjects=["$KV.SESSIONS.>"], max_msgs_per_subject=1, discard="new",
                        allow_direct=True, allow_rollup_hdrs=True, deny_delete=True)
        self.api("shop", "rg1", "CONSUMER.DURABLE.CREATE.ORDERS.billing",
                 {"stream_name": "ORDERS", "config": {"durable_name": "billing", "ack_policy": "explicit"}})
        with self.client("shop", "rg1") as client:
            client.publish("orders.new", 20)
            client.publish("$KV.SESSIONS.one", 1)
        for who in ("sys", "shop"):
            self.context(who, "rg1", who, password=None)

    def credentials(self, who):
        return {"creds": os.path.join(self.dir, who + ".creds"), "ca": self.ca}

    def own_config(self, region, name, jetstream, server_name=None):
        text = super().own_config(region, name, jetstream, server_name)
        return text.replace("server_tags: [", 'server_tags: ["farshore:gate", ') if name in self.tagged else text

    def server_config(self, region, name):
        return super().server_config(region, name).replace("resolver: MEMORY", f'resolver {{type: full, dir: "{self.dir}/{name}.jwt"}}')

    def login_config(self, region, passwords=None):
        return self.tls.server_config() + read(f"{self.dir}/resolver.conf")


class Machine:
    """A server's or the observer's machine. Its /etc and /var/lib are in a folder, and everything runs as the test's user."""

    def __init__(self, site, name):
        self.site, self.name, self.root = site, name, f"{site.dir}/machines/{name}"
        os.makedirs(self.root + "/etc/systemd/system")

    def localize(self, text):
        places = {"/usr/local/bin/farshore": FARSHORE, "/var/lib/nats": f"{self.site.dir}/{self.name}",
                  "/var/lib": self.root + "/var/lib", "/etc/": self.root + "/etc/"}
        return re.sub("|".join(places), lambda found: places[found[0]], text)

    def replace(self, text):
        """Returns the command for a shell without root, or does what systemd would do."""
        match text.split():
            case ["sudo", "useradd", *_] | ["sudo", "systemctl", "daemon-reload"]:
                self.log("skips", text)
            case ["sudo", "systemctl", "enable", "--now", unit]:
                self.start(unit)
            case ["sudo", "systemctl", "restart", "nats-server"]:
                self.restart_server()
            case _:
                return self.localize(re.sub(r"sudo | -o \w+", "", text))
        return "true"

    def log(self, *words):
        print(f"  {self.name}:", *words, flush=True)

    def read_unit(self, name, key):
        """The words and the environment of a command in an installed unit."""
        text = self.localize(read(f"{self.root}/etc/systemd/system/{name}"))
        (command,) = re.findall(rf"^{key}=(.*)", text, re.M)
        self.log(f"runs {key} of {name}:", command)
        return shlex.split(command), {"HOME": self.root, **dict(re.findall(r"^Environment=(\w+)=(.*)", text, re.M))}

    def start(self, unit):
        words, env = self.read_unit(unit + ".service", "ExecStart")
        with open(f"{self.root}/{unit}.log", "w", encoding="utf-8") as log:
            self.site.children.append(subprocess.Popen(words, env=env, cwd="/", stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                       preexec_fn=die_with_parent))

    def restart_server(self):
        """With the tag that the page asks for, and through the gate."""
        site = self.site
        site.stop(self.name, signal.SIGTERM)
        words, env = self.read_unit("nats-server.service.d/farshore-gate.conf", "ExecStartPre")
        done = subprocess.run(words, env=env, cwd="/", capture_output=True, text=True, timeout=300, check=False)
        check(f"the gate lets {self.name} start", done.returncode == 0, done.stdout + done.stderr)
        site.tagged.add(self.name)
        site.launch(self.name, site.server_config(self.name.partition("-")[0], self.name))
        site.wait_until_listening(self.name)
        site.wait_until_joined(list(site.ports))
        retry(f"a healthy {self.name}", lambda: site.monitor(self.name, "healthz"))


class Reader:
    """Types the page's commands, and does what its text asks for."""

    def __init__(self, site):
        self.site, self.folder = site, site.env["HOME"]

    def shell(self, text):
        url = self.site.urls("rg1")[0].replace("tls:", "nats:")
        text = text.replace(EXAMPLE_URL, url).replace("/etc/nats/ca.pem", self.site.ca)
        done = subprocess.run(["bash", "-o", "pipefail", "-c", text], env=self.site.env, cwd=self.folder, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        print(f"$ {text}\n{done.stdout}", end="", flush=True)
        return done

    def type(self, command, text=None):
        """A command that had no response in time is repeated, and the page's lines may be from any attempt."""
        def attempt():
            attempts.append(self.shell(text))
            return attempts[-1].returncode != UNKNOWN

        text, attempts = text or command.text, []
        if text.startswith("cd "):
            self.folder = self.shell(text + " && pwd").stdout.strip()
            return
        retry(str(command), attempt)
        check(f"{command} exits with 0", attempts[-1].returncode == 0, attempts[-1].returncode)
        missing = set.intersection(*(set(manual.find_missing(command.shown, done.stdout)) for done in attempts))
        if command.shown:
            check(f"{command} prints what the page shows", not missing, missing)

    def type_all(self, commands):
        for command in commands:
            self.type(command)

    def create_users(self, commands):
        self.type_all(commands)
        (section,) = re.findall(r"^```yaml\n(.*?)^```", TEXT, re.M | re.S)
        printed = re.sub(r"^# ", "", "# nats:" + read(f"{self.folder}/users.sh").partition("# nats:")[2], flags=re.M)
        check("the page's section is the script's, with tls", re.sub(r"  tls: .*\n", "", section) == printed, printed)
        path = f"{self.folder}/farshore.yaml"
        write_private(path, re.sub(r"^nats:\n(  .*\n)+", section, read(path), flags=re.M))
        for creds in pathlib.Path(self.folder).glob("*.creds"):
            for name in self.site.ports:
                retry(f"the pushed account of {creds.name} on {name}",
                      lambda creds=creds, name=name: self.site.client(str(creds.with_suffix("")), name).close() or True)

    def install_gates(self, commands):
        """The page shows rg1, and says to repeat the step for rg2."""
        for region in ("rg1", "rg2"):
            own = [dataclasses.replace(one, text=one.text.replace("rg1", region)) for one in commands]
            self.type_all(one for one in own if not one.text.startswith("sudo "))
            for name in self.site.regions[region]:
                self.type_on(Machine(self.site, name), [one for one in own if one.text.startswith("sudo ")])

    def type_on(self, machine, commands):
        for command in commands:
            self.type(command, machine.replace(command.text))

    def wait_for_go(self, command):
        """The page says to repeat the check while the mirrors reconnect."""
        def attempt():
            done = self.shell(command.text)
            if (missing := manual.find_missing(command.shown, done.stdout)) or done.returncode != 0:
                raise ApiError(done.returncode, missing)
            return True

        check("the page promises GO", any(line.startswith("GO: ") for line in command.shown), command.shown)
        retry(str(command), attempt, 400)  # a mirror's back-off, and verdict.clear after a stall

    def follow(self):
        configure, users, mirrors, gates, observer, (last,) = read_steps()
        self.type_all(configure)
        self.create_users(users)
        self.type_all(mirrors)
        self.install_gates(gates)
        self.type_on(Machine(self.site, "observer"), observer)
        self.wait_for_go(last)


def follow_page(nsc):
    with Site(nsc) as site:
        reader = Reader(site)
        try:
            reader.follow()
        finally:
            for log in pathlib.Path(site.dir).glob("machines/*/*.log"):
                print(f"---- {log}\n{read(log)}")
        check("the watchers and the observer still run", [child.poll() for child in site.children] == [None] * 3)
        streams = site.api("shop", "rg2", "STREAM.NAMES")["streams"]
        check("the lock is not in the applications' account", "KV_FARSHORE_LOCK" not in streams, streams)


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/nsc): skipped")
        sys.exit(77)
    follow_page([nsc])
    finish()


if __name__ == "__main__":
    main()
