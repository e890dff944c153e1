"""farshore works with nothing but the logins that `setup users` prints, and those can do only their job.

Usage: printed_logins.py FARSHORE

setup_command.py covers a server configuration through a failover and a failback, with and without the streams' names.
"""
import base64
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

import parts
from checks import ApiError, check, expect, finish, retry
from guards import AFTER_LOSS, AFTER_RESTART
from operator_mode import write_private
from testbed import Testbed

FARSHORE = os.path.abspath(sys.argv[1])
STOCK = {"SYS": "sys", "APP": "app"}  # the accounts and users from before farshore
ACCOUNTS = "accounts {\n" + "".join(f'  "{name}": {{\n    users: [\n    ]\n  }}\n' for name in STOCK) + "}\n"
DOMAINS = {"east": "EAST", "west": "WEST"}
OWN = {"KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"}


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class Site(Testbed):
    """Accounts in the servers' configuration. Each password is the user's name."""

    def __init__(self, domains=None, **settings):
        super().__init__({}, accounts=None, has_tls=False, farshore=FARSHORE, domains=domains, hub="east")
        self.settings, self.printed, self.link = settings, {}, ""
        self.prepare()
        self.super_cluster(dict.fromkeys(domains, 1) if domains else None)
        self.use({"view": self.login("sys"), "operator": {"sys": self.login("sys"), "app": self.login("app")}})

    def prepare(self):
        if self.domains:
            write_private(self.config, json.dumps({"version": 1, "nats": {"view": {"anonymous": True}}, "regions": [
                {"name": name, "role": role, "domain": DOMAINS[name], "nats": {"urls": ["nats://127.0.0.1:1"]}}
                for name, role in (("east", "primary"), ("west", "standby"))]}))
            self.link = "      {user: link, password: link\n" + self.farshore("setup", "link", "config").stdout + "}\n"

    def server_config(self, region, name):
        has_gate = not self.domains and region != "arbiter"
        return super().server_config(region, name) + ('server_tags: ["farshore:gate"]\n' if has_gate else "")

    def describe_remote(self):
        return {"urls": [url.replace("//", "//link:link@") for url in self.urls("east", "gateway")], "account": "APP"}

    def login_config(self, region, passwords=None):
        text = re.sub(r'user: "(\S+)", password: \$\w+', r'user: "\1", password: "\1"', self.printed.get(region, ACCOUNTS))
        for account, user in STOCK.items():
            head = f'  "{account}": {{\n'
            jetstream, link = ("    jetstream: enabled\n", self.link) if account == "APP" else ("", "")
            text = text.replace(head + "    users: [\n", f"{head}{jetstream}    users: [\n      {{user: {user}, password: {user}}}\n{link}")
        return "system_account: SYS\n" + text

    def login(self, user):
        return {"user": user, "password": user}

    def key_of(self, account):
        return account

    def use(self, logins):
        self.configure(nats={"observe": None, **logins}, **self.settings)

    def install(self):
        for region in self.regions:
            self.kill(region, signal.SIGTERM)
        for region, (name,) in self.regions.items():
            self.launch(name, self.server_config(region, name))
            self.wait_until_listening(name)
        self.wait_for_meta_leader()

    def switch(self):
        """Installs the output of `setup users`, and configures the logins that it lists."""
        for region in self.regions:
            if self.domains or not self.printed:
                done = self.farshore("setup", "users", *(["--region", region] if self.domains else []))
                check("the users are printed", done.returncode == 0, done.stderr)
            self.printed[region] = done.stdout
        self.install()
        view, *others = (self.login(user) for user in re.findall(r"{\w+: (farshore-[\w-]+)", done.stdout.partition("# nats:")[2]))
        self.use({"view": view, "observe": others[:2], "operator": {"sys": others[2], "app": others[3:]}})

    def gate_words(self, name, *words, logins=None):
        region = name.rpartition("-")[0]
        settings = self.default_settings(nats={"view": None, "observe": None, "operator": None,
                                               **(logins or {"view": self.login("farshore-gate")})})
        settings.update({} if self.domains else {"gate": {"lock_account": self.key_of("FARSHORE")}})
        config = write_private(os.path.join(self.dir, f"gate-{name}.yaml"), json.dumps(settings))
        return {"config": config, "log": name + ".watcher.log"}, (
            "gate", *words, "--store", os.path.join(self.dir, name), "--region", region, "--name", name)

    def watch(self, name, logins=None):
        options, words = self.gate_words(name, "watch", logins=logins)
        return self.spawn(*words, **options)

    def names(self, who, region="west"):
        return set(self.api(who, region, "STREAM.NAMES")["streams"] or ())

    def put(self, region, subject, body):
        with self.client("app", region) as client:
            client.must(subject, body)

    def last(self, stream, subject):
        reply = self.api("app", "west", "STREAM.MSG.GET." + stream, {"last_by_subj": subject})
        return json.loads(base64.b64decode(reply["message"]["data"]))

    def set_up(self):
        """Runs `setup`, and starts the observer, without the operator's logins."""
        done = self.farshore("setup", "--yes", "--mirrors")
        check("setup succeeds with the printed logins", done.returncode == 0, done.stdout + done.stderr)
        expect("the lock, the state and the journal are in farshore's own account",
               self.names("farshore-operator-farshore") >= OWN and not self.names("app") & OWN)
        settings = json.loads(read(self.config))
        for region in settings["regions"]:
            del region["nats"]["operator"]
        config = write_private(f"{self.dir}/observer.yaml", json.dumps(settings))
        self.spawn("observe", "--check-interval", "5s", config=config, log="observer.log")
        retry("the observer's state, through the view login", lambda: "ORDERS" in self.read_state("streams"))

    def read_state(self, key):
        """A direct get has no body, which Client.request() cannot send."""
        with self.client("farshore-view", "west") as view:
            view.socket.settimeout(2)
            view.send(f"PUB farshore.told.state.{key} {view.inbox}.1 0\r\n\r\n")
            while not (line := view.file.readline()).startswith(b"MSG"):
                assert line and not line.startswith(b"-ERR"), line
            return view.file.read(int(line.split()[-1])).decode()

    def expect_no_violation(self):
        lines = [line for name in self.ports for line in read(f"{self.dir}/{name}.log").splitlines()
                 if "Violation" in line and '"link"' not in line and "lid:" not in line]
        expect("no server logged a permissions violation", not lines, lines[:5])


class OperatorSite(Site):
    """Accounts from nsc, which pushes them to the running servers."""

    def prepare(self):
        self.shell("nsc add operator acme --sys --alg ed25519; nsc add account APP; nsc edit account APP --js-disk-storage -1\n"
                   "nsc add user app --account APP; nsc generate creds --account APP --name app >app.creds\n"
                   "nsc generate creds --account SYS --name sys >sys.creds")
        self.resolver = self.shell("nsc generate config --mem-resolver --sys-account SYS")

    def shell(self, script, *words):
        done = subprocess.run(["sh", "-ec", script, "sh", *words], env=self.env, cwd=self.dir, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"nsc failed: {done.stderr[-2000:]}")
        return done.stdout

    def login_config(self, region, passwords=None):
        return self.resolver.replace("resolver: MEMORY", f'resolver {{type: full, dir: "{self.dir}/{region}.jwt"}}')

    def credentials(self, who):
        return {"creds": f"{self.dir}/{who}.creds"}

    def login(self, user):
        return {"creds_file": f"{self.dir}/{user}.creds"}

    def key_of(self, account):
        return json.loads(self.shell(f"nsc describe account {account} --field sub"))

    def install(self):
        """Twice, as after an upgrade."""
        for _ in range(2):
            self.shell(self.printed["west"], "-u", *self.urls("west"))


def check_monitoring(site):
    """Everything that the view login reads comes from the system account, once."""
    with site.client("app", "east", name="shop"), site.client("farshore-view", "east") as view:
        view.socket.settimeout(2)
        view.send(f"PUB $SYS.REQ.SERVER.PING.CONNZ {view.inbox}.1 0\r\n\r\n")
        replies = []
        try:
            for line in view.file:
                replies += [json.loads(line)] if line.startswith(b"{") else []
        except TimeoutError:
            pass
    servers = sorted(reply["server"]["name"] for reply in replies)
    expect("each server answers CONNZ once, with the applications' connections",
           servers == (["east-n1"] if site.domains else sorted(site.ports)) and '"shop"' in json.dumps(replies), replies)

    def is_healthy():
        if (done := site.farshore("status")).returncode != 0:
            raise ApiError(done.stdout)
        return True
    retry("a healthy status", is_healthy, 60)

    def is_ready():
        found = site.checks()
        return found if all(found[name]["result"] == "GO" for name in ("watchers", "observer") if name in found) else None
    found = retry("the watchers and the observer in check", is_ready)
    for name in ("logins", "privileges", "buckets", *(["link"] if site.domains else ["watchers"])):
        expect(f"the check {name} is GO", (found[name]["result"], found[name]["check"]) == ("GO", "CHECKED"), found[name])

    def has_no_other_problem():
        results = dict(re.findall(r"check: (\w+) is (NOT CHECKED|\w+)", log := read(f"{site.dir}/observer.log")))
        if any(result not in ("GO", "NOT CHECKED", found[name]["result"]) for name, result in results.items()):
            raise ApiError(log)
        return results.get("logins") == "NOT CHECKED"
    retry("the observer's first check", has_no_other_problem)
    time.sleep(20)  # it would confirm a problem in this time
    retry("a check by the observer without a problem of its own", has_no_other_problem)


def check_reply_subjects(site):
    """Each permitted request names reply subjects that would change something in the responder's account."""
    requests = {"farshore-view": ("$SYS.REQ.SERVER.PING", "$SYS.REQ.SERVER.PING.CONNZ", "farshore.gate.status",
                                  "farshore.told.state.streams"),
                "farshore-gate": ("$SYS.REQ.SERVER.PING.JSZ",)}
    forbidden = ("$JS.API.ACCOUNT.PURGE.NONE", "$JS.API.STREAM.PURGE.NONE", "$SYS.SERVER.NONE.SHUTDOWN", "farshore.gate.delete.NONE")
    with site.client("sys", "west") as listener:
        listener.send("".join(f"SUB {subject} {10 + at}\r\n" for at, subject in enumerate(forbidden)))
        listener.must("$SYS.REQ.SERVER.PING")
        time.sleep(1)  # for the other regions to learn of the subscriptions
        for user, subjects in requests.items():
            for name in site.ports:
                with site.client(user, name) as client:
                    client.send("".join(f"PUB {subject} {reply} 0\r\n\r\n" for subject in subjects for reply in forbidden))
                    client.must("$SYS.REQ.SERVER.PING.JSZ")
        with site.client("sys", "east") as other:
            time.sleep(1)
            other.send(f"PUB {forbidden[2]} 3\r\nend\r\n")
            received = []
            while (line := listener.file.readline()) != b"end\r\n":
                received += [line] if line.startswith(b"MSG") and listener.inbox.encode() not in line else []
    expect("no reply reaches the system account", len(received) == 1, received)


def check_warnings(site):
    """A user of the system account is unsafe as the watcher's login, and as a view login that is not the operator's."""
    watcher = site.watch("east-n1", {"view": site.login("sys")})
    settings = json.loads(read(site.config))
    site.use({"view": site.login("sys"), "operator": settings["regions"][0]["nats"]["operator"]})

    def find_warnings():
        found = site.checks()["privileges"]
        return found if "gate" in found["evidence"] else None
    found = retry("the warning about the watcher", find_warnings)
    expect("check warns of logins in the system account", found["result"] == "WARN" and "setup users" in found["remedy"] and
           {item["name"] for item in found["items"]} == {"east/view", "west/view", "arbiter/view", "east/gate"}, found)
    write_private(site.config, json.dumps(settings))
    with site.client("farshore-view", "west") as view:
        expect("the new view login reaches a watcher in the system account", view.must("farshore.gate.status")["server"] == "east-n1")
    watcher.terminate()
    watcher.wait()


def check_mirror_import(site):
    """Only nats-server 2.15 gets it. A reload creates the accounts anew."""
    has_import = "$NRG.FARSHORE" in site.printed["west"]
    version = tuple(int(part) for part in site.monitor("west-n1", "varz")["version"].split(".")[:2])
    expect("the users come with the mirrors' import from 2.15 on", has_import == (version >= (2, 15)), version)
    if has_import:
        for name, process in site.running.items():
            process.send_signal(signal.SIGHUP)
            retry(f"the reload of {name}", lambda name=name: "Reloaded server configuration" in read(f"{site.dir}/{name}.log"))
        site.add_stream("app", "east", "PRICES", subjects=["prices"], allow_direct=True)
        site.put("east", "prices", "1")
        site.add_stream("app", "west", "PRICES_MIRROR", mirror={"name": "PRICES", "external": {"api": "$NRG.FARSHORE"}})
        with site.client("app", "west") as client:
            client.wait_for_sequence("PRICES_MIRROR", 1)


def server_configuration():
    with Site() as site:
        site.add_stream("app", "east", "ORDERS", subjects=["orders.>"])
        site.switch()
        site.set_up()
        check_warnings(site)
        for name in ("east-n1", "west-n1"):
            site.watch(name)
        check_monitoring(site)
        site.expect_no_violation()
        check_reply_subjects(site)
        check_mirror_import(site)


def written_passwords():
    """`setup logins` changes the configuration only once the servers have its users."""
    with Site() as site:
        site.add_stream("app", "east", "ORDERS", subjects=["orders.>"])
        done = site.farshore("setup", "logins", "--yes")
        expect("regions with their own logins are refused", done.returncode == 2 and "its own logins" in done.stderr, done)
        settings = json.loads(read(site.config))
        for region in settings["regions"]:
            settings["nats"], region["nats"] = region["nats"], {"urls": region["nats"].pop("urls")}
        settings["regions"][0]["service_urls"] = ["nats://east.invalid:4222"]
        before, root = "# Our own comment.\n" + json.dumps(settings, indent=2), os.path.splitext(site.config)[0] + ".d"
        os.remove(site.config)
        os.symlink(write_private(f"{site.dir}/linked.yaml", before), site.config)

        done = site.farshore("setup", "logins", "--yes")
        expect("users that the servers lack leave the file unchanged", done.returncode == 2 and "Merge users.conf" in done.stderr and
               read(site.config) == before and not glob.glob(f"{site.dir}/linked.yaml.*"), done)
        expect("the engineer's logins reach no folder", site.farshore("setup", "folders").returncode == 2)
        site.printed = dict.fromkeys(site.regions, read(root + "/logins/users.conf"))
        site.install()
        done = site.farshore("setup", "logins", "--yes")
        check("then the logins are written", done.returncode == 0 and "farshore-view.password" in read(site.config), done)
        expect("the link, the comment and the old file stay", os.path.islink(site.config) and
               read(site.config).startswith("# Our own comment.") and read(root + "/before-logins.yaml") == before)
        expect("only a loopback URL has a warning", "west has a loopback" in done.stderr and "east has" not in done.stderr, done)
        for path in (root + "/gate-west/etc/gate.yaml", root + "/observer/etc/farshore.yaml"):
            expect(f"{path} is complete, and has the service's URL", site.urls("east")[0] not in read(path) and
                   "east.invalid" in read(path) and site.farshore("config", "check", config=path).returncode == 0, read(path))
        done = site.farshore("setup", "logins", "--account", "NONE", "--yes")
        expect("an unknown account is refused", done.returncode == 2 and "account NONE" in done.stderr, done)
        done = site.farshore("setup", "--yes", "--mirrors", "--needed-tail-mirrors")
        expect("without watchers, a tail mirror is needed", done.returncode == 0 and "FARSHORE_TAIL_ORDERS" in site.names("app"), done)


def check_import(site):
    """The folder's last message gets a subject of another stream."""
    site.add_stream("app", "west", "FLAGS", subjects=["orders-flags"])
    site.put("west", "orders-flags", "live")
    export = site.farshore("gate", "export", "--store", os.path.join(site.dir, "east-n1")).stdout
    check("the export has the unreplicated message", "orders.late" in export, export)
    path = write_private(os.path.join(site.dir, "edited.jsonl"), export.replace("orders.late", "orders-flags"))
    settings = json.loads(read(site.config))
    nats = settings["regions"][0]["nats"]
    site.use({"view": nats["view"], "operator": {**nats["operator"], "app": [nats["operator"]["app"][0], site.login("app")]}})
    done = site.execute(site.plan("reconcile", "--import", path, retry_on=AFTER_RESTART), "--import", path)
    expect("an imported message with another stream's subject is not sent", done.returncode != 0 and
           "orders-flags" in done.stdout + done.stderr and site.last("FLAGS", "orders-flags") == "live", done)
    write_private(site.config, json.dumps(settings))


def operator_mode():
    if nsc := os.environ.get("FARSHORE_NSC"):
        os.environ["PATH"] = os.path.dirname(nsc) + os.pathsep + os.environ["PATH"]
    if not shutil.which("nsc"):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with OperatorSite(failover={"keep_names": True}) as site:
        site.add_stream("app", "east", "ORDERS", subjects=["orders.>"])
        site.put("east", "orders.first", "first")
        site.switch()
        site.set_up()
        watcher = site.watch("east-n1")
        site.watch("west-n1")
        check_monitoring(site)
        wall = site.spawn("wall", "--plain")

        site.lose("west")  # it also has to load the pushed accounts at its start
        site.put("east", "orders.late", "late")
        time.sleep(3)
        watcher.kill()
        site.kill("east")
        site.start("west")
        site.finish("failover", waive=["G4", "G23:*", "G33:*"], retry_on=(*AFTER_LOSS, *AFTER_RESTART, "G7", "G11"))
        expect("the wallboard saw the outage", wall.poll() is None and "DOWN" in read(wall.log), read(wall.log))

        options, words = site.gate_words("east-n1")
        done = site.farshore(*words, config=options["config"])
        check("the gate sets ORDERS aside", done.returncode == 0 and "ORDERS was replaced" in done.stdout + done.stderr, done)
        site.start("east")
        site.wait_for_meta_leader()
        site.expect_no_violation()
        check_import(site)
        site.watch("east-n1")
        with site.client("sys", "west") as client:
            client.must("farshore.gate.folders.east-n1")
        site.finish("reconcile", retry_on=AFTER_RESTART)
        expect("the message is fetched from the watcher", site.last("ORDERS", "orders.late") == "late")
        folders = os.path.join(site.dir, "east-n1", "set-aside/streams/*/ORDERS/*")
        check("the folder is still set aside", glob.glob(folders))
        site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
        expect("the failback has the watcher delete it", not glob.glob(folders))
        expect("the incident causes no readiness page", " is STOP" not in (log := read(f"{site.dir}/observer.log")), log)
        check_reply_subjects(site)


def domains():
    with Site(DOMAINS) as site:
        site.add_stream("app", "east", "ORDERS", subjects=["orders.>"])
        site.put("east", "orders.first", "first")
        site.switch()
        site.set_up()
        check_monitoring(site)
        wall = site.spawn("wall", "--plain")
        site.kill("east")
        site.finish("failover", waive=["G4"], retry_on=AFTER_LOSS)
        expect("the wallboard saw the outage", wall.poll() is None and "DOWN" in read(wall.log), read(wall.log))
        for pid in site.keepers():
            os.kill(pid, signal.SIGKILL)
        site.start("east")
        site.watch("east-n1", {"operator": {"app": [site.login("farshore-gate-" + name) for name in ("farshore", "app")]}})
        retry("the watcher's fence", lambda: "orders.>" not in site.api("app", "east", "STREAM.INFO.ORDERS")["config"]["subjects"])
        site.expect_no_violation()


for part in parts.select([server_configuration, written_passwords, operator_mode, domains]):
    part()
finish()
