"""The commands of docs/start/setup.md lead from nats CLI contexts to GO, and print what the page shows.

Usage: manual_steps.py FARSHORE

The deployment is two regions of three in operator mode, with TLS and a full resolver. The commands are read from the page. The
install scripts run as they are, but each host is a folder, and STAND_INS replace ssh and the programs that need root.
"""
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
UNKNOWN = 3  # the exit code for a server that did not respond in time
ACCOUNTS = """nsc add operator --name acme --sys --alg ed25519
for user in shop billing search; do
  account=$(echo $user | tr a-z A-Z)
  nsc add account --name $account
  nsc edit account --name $account --js-disk-storage -1 --js-mem-storage -1
  nsc add user --account $account --name $user
  nsc generate creds --account $account --name $user >$user.creds
done
nsc generate creds --account SYS --name sys >sys.creds
nsc generate config --mem-resolver --sys-account SYS >resolver.conf
"""
STAND_INS = {
    "ssh": 'while [ "$1" != -- ]; do shift; done; export DESTDIR="$MACHINES/$2"; TMPDIR=$DESTDIR/tmp exec sh -c "$3"',
    "sudo": 'exec "$@"', "runuser": 'shift 3; exec "$@"', "useradd": "", "chown": "",
    "systemctl": """case $* in
*MainPID*) cat "$DESTDIR/pid" ;;
*User*) echo broker ;;
reload*) kill -HUP "$(cat "$DESTDIR/pid")" ;;
restart*) echo "$2" >"$DESTDIR/restart" ;;
esac"""}


def read(path):
    return pathlib.Path(path).read_text(encoding="utf-8")


class Site(Testbed):
    """What the reader has before the first step: servers, two accounts' streams, the contexts, and nsc with the keys."""

    def __init__(self, nsc):
        super().__init__({}, accounts=None, farshore=FARSHORE)
        self.has_placement = True
        self.env["MACHINES"] = f"{self.dir}/machines"
        self.env.pop("NKEYS_PATH", None)
        self.env.pop("NSC_HOME", None)
        self.env["XDG_CONFIG_HOME"] = os.path.join(self.env["HOME"], ".config")
        self.env["PATH"] = f"{self.dir}/bin{os.pathsep}{self.env['PATH']}"
        programs = {"farshore": f'exec {shlex.quote(FARSHORE)} "$@"', "nsc": f'exec {shlex.join(nsc)} "$@"', **STAND_INS}
        for name, script in programs.items():
            os.chmod(write_private(f"{self.dir}/bin/{name}", f"#!/bin/sh\n{script}\n"), 0o700)
        done = subprocess.run(["sh", "-ec", ACCOUNTS], env=self.env, cwd=self.dir, capture_output=True, text=True, check=False)
        check("nsc creates the accounts", done.returncode == 0, done.stderr)
        self.super_cluster({"rg1": 3, "rg2": 3})
        self.add_stream("billing", "rg1", "INVOICES", subjects=["invoices.>"])
        self.add_stream("shop", "rg1", "ORDERS", subjects=["orders.>"])
        self.add_stream("shop", "rg1", "KV_SESSIONS", subjects=["$KV.SESSIONS.>"], max_msgs_per_subject=1, discard="new",
                        allow_direct=True, allow_rollup_hdrs=True, deny_delete=True, storage="memory")
        self.api("shop", "rg1", "CONSUMER.DURABLE.CREATE.ORDERS.billing",
                 {"stream_name": "ORDERS", "config": {"durable_name": "billing", "ack_policy": "explicit"}})
        with self.client("shop", "rg1") as client:
            client.publish("orders.new", 20)
            client.publish("$KV.SESSIONS.one", 1)
        for who in ("sys", "shop", "billing"):
            self.context(who, "rg1", who, password=None)

    def credentials(self, who):
        return {"creds": os.path.join(self.dir, who + ".creds"), "ca": self.ca}

    def own_config(self, region, name, jetstream, server_name=None):
        """A region's first server has its tags in its main file, the second in an included one, and the third has none."""
        text = super().own_config(region, name, jetstream, server_name)
        tags = re.search(r"server_tags: \[.*?\]", text)[0]
        write_private(f"{self.dir}/{name}.tags", tags + "\n")
        return text.replace(tags, {"1": tags, "2": f'include "{name}.tags"', "3": '# server_tags: ["farshore:gate"]'}[name[-1]])

    def server_config(self, region, name):
        return super().server_config(region, name).replace("resolver: MEMORY", f'resolver {{type: full, dir: "{self.dir}/{name}.jwt"}}')

    def login_config(self, region, passwords=None):
        return self.tls.server_config() + read(f"{self.dir}/resolver.conf")


class Machine:
    """A server's or the observer's machine. Its /etc and /var/lib are in a folder, and everything runs as the test's user."""

    def __init__(self, site, name):
        self.site, self.name, self.root = site, name, f"{site.dir}/machines/{name}"
        self.service = None
        for folder in ("etc", "tmp"):
            os.makedirs(f"{self.root}/{folder}")
        if name in site.running:
            write_private(self.root + "/pid", str(site.running[name].pid))

    def localize(self, text):
        return re.sub("/var/lib|/etc/", lambda found: self.root + found[0], text)

    def files(self, folder):
        return set(os.listdir(f"{self.root}/{folder}")) - {".installed"}

    def log(self, *words):
        print(f"  {self.name}:", *words, flush=True)

    def read_unit(self, name, key):
        """The words and the environment of a command in an installed unit."""
        text = self.localize(read(f"{self.root}/etc/systemd/system/{name}"))
        (command,) = re.findall(rf"^{key}=(.*)", text, re.M)
        self.log(f"runs {key} of {name}:", command)
        return shlex.split(command), {"HOME": self.root, **dict(re.findall(r"^Environment=(\w+)=(.*)", text, re.M))}

    def restart_service(self):
        """Does what the install script has asked of systemd."""
        if not os.path.exists(self.root + "/restart"):
            return
        unit = read(self.root + "/restart").strip()
        os.remove(self.root + "/restart")
        if self.service:
            self.service.terminate()
            self.service.wait()
        words, env = self.read_unit(unit + ".service", "ExecStart")
        with open(f"{self.root}/{unit}.log", "a", encoding="utf-8") as log:
            self.service = subprocess.Popen(words, env=env, cwd="/", stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            preexec_fn=die_with_parent)
        self.site.children.append(self.service)

    def restart_server(self):
        """Through the gate, and with the configuration that the script has changed."""
        site = self.site
        site.stop(self.name, signal.SIGTERM)
        words, env = self.read_unit("nats-server.service.d/farshore-gate.conf", "ExecStartPre")
        done = subprocess.run(words, env=env, cwd="/", capture_output=True, text=True, timeout=300, check=False)
        check(f"the gate lets {self.name} start", done.returncode == 0, done.stdout + done.stderr)
        site.launch(self.name)
        site.wait_until_listening(self.name)
        site.wait_until_joined(list(site.ports))
        retry(f"a healthy {self.name}", lambda: site.monitor(self.name, "healthz"))


class Reader:
    """Types the page's commands."""

    def __init__(self, site):
        self.site, self.folder = site, site.env["HOME"]
        self.machines = {name: Machine(site, name) for name in (*site.regions["rg1"], *site.regions["rg2"], "monitor")}

    def shell(self, text):
        done = subprocess.run(["bash", "-o", "pipefail", "-c", text], env=self.site.env, cwd=self.folder, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        print(f"$ {text}\n{done.stdout}", end="", flush=True)
        for machine in self.machines.values():
            machine.restart_service()
        return done

    def type(self, command):
        """A command that had no response in time is repeated, and the page's lines may be from any attempt."""
        def attempt():
            attempts.append(self.shell(command.text))
            return attempts[-1].returncode != UNKNOWN

        attempts, code = [], 1 if command.text == "farshore setup logins" else 0
        retry(str(command), attempt)
        check(f"{command} exits with {code}", attempts[-1].returncode == code, attempts[-1].returncode)
        missing = set.intersection(*(set(manual.find_missing(command.shown, done.stdout)) for done in attempts))
        if command.shown:
            check(f"{command} prints what the page shows", not missing, missing)

    def type_all(self, commands):
        for command in commands:
            self.type(command)
            if command.text == "farshore setup logins --yes":
                done = self.shell(command.text)
                check("a second run leaves the configuration alone", done.returncode == 0 and "Wrote the logins" not in done.stdout)

    def wait_for_go(self, command):
        """The page says to repeat the check while the mirrors catch up."""
        def attempt():
            done = self.shell(command.text)
            if (missing := manual.find_missing(command.shown, done.stdout)) or done.returncode != 0:
                raise ApiError(done.returncode, missing)
            return True

        check("the page promises GO", any(line.startswith("GO: ") for line in command.shown), command.shown)
        retry(str(command), attempt, 400)  # a mirror's back-off, and verdict.clear after a stall

    def follow(self):
        commands = manual.read_commands(PAGE)
        last = [command.text for command in commands].index("farshore check")
        check("the set-up has at most 15 commands, and a new account 3", last < 15 and len(commands[last + 1:]) <= 3)
        self.type_all(commands[:last])
        self.wait_for_go(commands[last])
        self.site.add_stream("search", "rg1", "QUERIES", subjects=["queries.>"])
        check("setup names the way to a new account", "setup logins --account SEARCH" in self.shell("farshore setup --mirrors").stdout)
        self.type_all(commands[last + 1:])
        self.site.add_stream("shop", "rg1", "LATE", subjects=["late.>"])
        for command in ("farshore setup --mirrors --yes", "farshore setup logins --yes"):
            check(f"for a new stream, `{command}` succeeds", self.shell(command).returncode == 0)
        self.wait_for_go(commands[last])

    def check_hosts(self):
        root, server, monitor = f"{self.folder}/.config/farshore/farshore.d", self.machines["rg2-n2"], self.machines["monitor"]
        check("the new account's observer may probe its stream", "queries.farshore-probe" in read(root + "/logins/users.sh"))
        seed = re.search(r"^SU\w+", read(root + "/logins/farshore-gate.creds"), re.M)[0]
        check("a server has one login", server.files("etc/farshore-gate") == {"gate.yaml", "ca.pem", "view.creds"})
        check("and that is the gate's", seed in read(server.root + "/etc/farshore-gate/view.creds"))
        check("the watcher has the server's user", "\nUser=broker\n" in read(server.root + "/etc/systemd/system/farshore-watcher.service"))
        files = {"farshore.yaml", "ca.pem", "view.creds", *(f"observe{number}.creds" for number in range(1, 5))}
        check("the observer has no operator's login", monitor.files("etc/farshore") == files, monitor.files("etc/farshore"))
        check("no copy of a folder stays on a host", not any(machine.files("tmp") for machine in self.machines.values()))
        check("the watchers and the observer still run", all(machine.service.poll() is None for machine in self.machines.values()))

        again = f"farshore setup folders && sh {root}/observer/install.sh monitor"
        self.shell("farshore setup folders --with-operator && " + again)
        check("--with-operator lasts", "operator-sys.creds" in monitor.files("etc/farshore"))
        self.shell(f"rm {root}/observer/with-operator && " + again)
        check("without it, the operator's logins leave the host", monitor.files("etc/farshore") == files)

        done = self.shell(f"sh {root}/gate-rg2/install.sh rg2-n2")
        check("a second run adds no second tag", done.returncode == 0 and read(f"{self.site.dir}/rg2-n2.tags").count("farshore:gate") == 1)
        done = self.shell(f"echo STORE=/nowhere >{root}/gate-rg2/settings; sh {root}/gate-rg2/install.sh rg2-n2 rg2-n3")
        check("a wrong store stops the script at the first host", done.returncode == 1 and "rg2-n3" not in done.stdout)
        server.restart_server()


def follow_page(nsc):
    with Site(nsc) as site:
        reader = Reader(site)
        try:
            reader.follow()
            reader.check_hosts()
        finally:
            for log in pathlib.Path(site.dir).glob("machines/*/*.log"):
                print(f"---- {log}\n{read(log)}")
        streams = site.api("shop", "rg2", "STREAM.NAMES")["streams"]
        check("the lock is not in the applications' account", "KV_FARSHORE_LOCK" not in streams, streams)
        check("a stream that the gates protect has no tail mirror", "FARSHORE_TAIL_ORDERS" not in streams, streams)


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    follow_page([nsc])
    finish()


if __name__ == "__main__":
    main()
