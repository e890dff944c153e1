"""What under_systemd.py and under_kubelet.py share: a super-cluster on test hosts, its set-up, and one incident.

The deployment is in operator mode, with TLS and a full resolver. The test's own process is the engineer's machine.
"""
import abc
import base64
import json
import os
import pathlib

from checks import ApiError, check, retry
from guards import AFTER_LOSS, AFTER_RESTART
from hosts import run
from image import skip, static_folder
from operator_mode import Certificates
from servers import JetStream, server_path
from testbed import HTTP, Testbed

SIZES = {"east": 2, "west": 2, "arbiter": 1}
GATED = ("east", "west")
PORTS = {"client": 4222, "route": 6222, "gateway": 7222, "monitor": 8222}
BATCH = 20  # messages in each phase of the incident
PATIENCE_S = 400  # for a mirror's back-off, and verdict.clear after it
ACCOUNTS = """nsc add operator --name acme --sys --alg ed25519
nsc add account --name SHOP
nsc edit account --name SHOP --js-disk-storage -1 --js-mem-storage -1
nsc add user --account SHOP --name shop
nsc generate creds --account SHOP --name shop >shop.creds
nsc generate creds --account SYS --name sys >sys.creds
"""


def require_programs():
    """Skips the test before it bootstraps a system in vain."""
    static_folder()
    server_path()
    if not os.environ.get("FARSHORE_NSC"):
        skip("FARSHORE_NSC is not set; scripts/fetch/nsc prints its value")


class HostedSite(Testbed, abc.ABC):
    """A subclass fills .regions, and .addresses and .ports with the engineer's way to each server."""

    def __init__(self, certified_names):
        super().__init__({}, accounts=None, has_tls=False, farshore=str(static_folder() / "farshore"))
        self.addresses = {}
        self.tls = Certificates(self.dir, ",".join(certified_names))
        self.ca, self.folders = self.tls.ca, pathlib.Path(self.dir, "farshore.d")
        self.env = {key: value for key, value in self.env.items() if key not in ("NKEYS_PATH", "NSC_HOME")}
        self.env.update(PATH=f"{self.dir}/bin:{static_folder()}:{self.env['PATH']}", FARSHORE_CONFIG=self.config)
        os.mkdir(f"{self.dir}/bin")
        os.symlink(os.environ["FARSHORE_NSC"], f"{self.dir}/bin/nsc")
        run("sh", "-ec", ACCOUNTS, env=self.env, cwd=self.dir)

    # ---- what differs between the platforms ----

    @abc.abstractmethod
    def start_servers(self):
        """As they run before farshore's set-up."""

    @abc.abstractmethod
    def write_config(self):
        """Writes farshore.yaml, with the logins of the contexts sys and shop."""

    @abc.abstractmethod
    def install_gates(self, region):
        """From the region's folder in .folders."""

    @abc.abstractmethod
    def install_observer(self):
        """From its folder in .folders."""

    @abc.abstractmethod
    def block_gateways(self):
        """Drops the packets of east's gateways until east returns."""

    @abc.abstractmethod
    def kill_primary(self):
        """Ends east's servers and watchers, and keeps their disks."""

    @abc.abstractmethod
    def return_primary(self):
        """Lets the platform start east again."""

    @abc.abstractmethod
    def server_log(self, name):
        """What the server and its gate have logged since the return."""

    @abc.abstractmethod
    def observer_log(self):
        """What the observer has logged since its start."""

    @abc.abstractmethod
    def check_platform(self):
        """Runs after the incident."""

    @abc.abstractmethod
    def print_logs(self):
        """Runs after a failure."""

    # ---- the servers ----

    def login_files(self, folder, store):
        """logins.conf for a server to include, and the files that it names in that folder."""
        accounts = run("nsc", "generate", "config", "--mem-resolver", "--sys-account", "SYS", env=self.env, cwd=self.dir)
        accounts = accounts.replace("resolver: MEMORY", f'resolver {{type: full, dir: "{store}/accounts"}}')
        files = {path.name: path.read_text() for path in map(pathlib.Path, (self.tls.ca, self.tls.cert, self.tls.key))}
        return {**files, "logins.conf": self.tls.server_config().replace(self.dir, folder) + accounts}

    def urls(self, region, kind="client"):
        scheme = "tls" if kind == "client" else "nats"
        return [f"{scheme}://{self.addresses[name]}:{self.ports[name][kind]}" for name in self.regions[region]]

    def monitor(self, name, path):
        with HTTP.open(f"http://{self.addresses[name]}:{self.ports[name]['monitor']}/{path}", timeout=5) as reply:
            return json.load(reply)

    def credentials(self, who):
        return {"creds": os.path.join(self.dir, who + ".creds"), "ca": self.ca}

    def client(self, who, where, **options):
        name = self.regions[where][0] if where in self.regions else where
        return JetStream(self.ports[name]["client"], host=self.addresses[name], **self.credentials(who), **options)

    # ---- the set-up ----

    def type(self, command):
        """A command of the engineer's, which must succeed."""
        print("$", command, flush=True)
        print(run("sh", "-ec", f"exec 2>&1; {command}", env=self.env, cwd=self.dir), end="", flush=True)

    def wait_for_go(self):
        def attempt():
            report = self.json("check")
            if report["returncode"] != 0:
                raise ApiError([row for row in report.get("checks", ()) if row["result"] in ("WARN", "STOP")] or report)
            return {row["id"]: row for row in report["checks"]}

        rows = retry("GO from `farshore check`", attempt, PATIENCE_S)
        watched = {item["name"] for item in rows["watchers"]["items"] if item["result"] == "GO"}
        check("check says GO, with a watcher on each server", watched >= {name for one in GATED for name in self.regions[one]}, rows)

    def set_up(self):
        for who in ("sys", "shop"):
            self.context(who, "east", who, password=None)
        self.write_config()
        self.type(r"sed -E -i 's/\b(hold|clear): [0-9]+s/\1: 15s/g' farshore.yaml")  # only to shorten the test
        self.type("farshore setup logins --yes")
        for region in GATED:
            self.install_gates(region)
        self.type("farshore setup --mirrors --needed-tail-mirrors --yes")
        self.install_observer()
        self.wait_for_go()
        # The observer lacks the operator's logins, and logs that when its first scheduled check has run.
        retry("the observer's own check", lambda: "check: logins is NOT CHECKED" in self.observer_log(), PATIENCE_S)

    # ---- the incident ----

    def publish(self, region, phase):
        """No message is sent twice, so a duplicate in the stream is farshore's."""
        texts = [f"{phase} {number}" for number in range(BATCH)]
        with self.client("shop", region) as client:
            client.timeout_s = 30
            for text in texts:
                client.request_ok("orders.new", text)
        return texts

    def audit(self, what, region, wanted):
        with self.client("shop", region) as client:
            info, found, sequence = client.info("ORDERS"), [], 0
            for _ in range(info["state"]["messages"]):
                message = client.must("$JS.API.STREAM.MSG.GET.ORDERS", {"seq": sequence + 1, "next_by_subj": ">"})["message"]
                sequence = message["seq"]
                found.append(json.loads(base64.b64decode(message["data"])))
            consumer = client.must("$JS.API.CONSUMER.INFO.ORDERS.billing")
        check(f"ORDERS is in {region}", info["cluster"]["name"] == region, info)
        check(what, found == wanted, found)
        check("its consumer skips none of them", consumer["num_pending"] == len(wanted), consumer)

    def check_return(self):
        retry("SHOWN from `plan return`", lambda: "SHOWN" in self.farshore("plan", "return").stdout.partition("\n")[0], PATIENCE_S)
        for name in self.regions["east"]:
            log = self.server_log(name)
            before, _, after = log.partition("Starting nats-server")
            check(f"the gate of {name} sets ORDERS aside before its server starts", after and "ORDERS was replaced" in before, log)

    def play_incident(self):
        """No tail mirror exists, so only the gates and watchers can save the stranded messages."""
        mirrored = self.publish("east", "mirrored")
        with self.client("shop", "west") as client:
            client.wait_for_sequence("ORDERS_MIRROR", BATCH)
            streams = client.must("$JS.API.STREAM.NAMES")["streams"]
        check("ORDERS has no tail mirror", "FARSHORE_TAIL_ORDERS" not in streams, streams)
        self.wait_until_saved(who=str(self.folders / "logins/farshore-operator-farshore"))
        self.block_gateways()
        stranded = self.publish("east", "stranded")
        self.kill_primary()

        # If the observer has seen the cut before the death, only the engineer can know that the region is dead.
        self.finish("failover", "--assert-death", "its hosts are off", waive=["G4", "G33:ORDERS"], retry_on=AFTER_LOSS)
        away = self.publish("west", "away")
        self.audit("it lacks only the stranded messages", "west", mirrored + away)

        self.return_primary()
        self.check_return()
        self.finish("reconcile", retry_on=AFTER_RESTART)
        self.finish("failback", retry_on=AFTER_RESTART)
        home = self.publish("east", "home")
        self.audit("it has each acknowledged message once, and in order", "east", mirrored + away + stranded + home)
        self.wait_for_go()

    def play(self):
        try:
            self.start_servers()
            self.wait_until_joined(list(self.ports))
            self.add_stream("shop", "east", "ORDERS", subjects=["orders.>"])
            self.api("shop", "east", "CONSUMER.DURABLE.CREATE.ORDERS.billing",
                     {"stream_name": "ORDERS", "config": {"durable_name": "billing", "ack_policy": "explicit"}})
            self.set_up()
            self.play_incident()
            self.check_platform()
        except (Exception, SystemExit) as error:
            print("FAIL", error, flush=True)
            self.print_logs()
            raise
