"""Deployments in operator mode for tests: JWTs, creds files, certificates, nats CLI contexts and a super-cluster.

Only the openssl program is needed. Everything is made in a temporary folder and ends with the test.

    with SuperCluster({"east": 1, "west": 1, "arbiter": 1}, accounts=("ORDERS", "BILLING")) as nats:
        nats.add_stream("ORDERS", "east", "ORDERS", subjects=["orders.>"])
        nats.add_stream("ORDERS", "west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
        nats.api("ORDERS", "east", "CONSUMER.DURABLE.CREATE.ORDERS.worker",
                 {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
        ack = nats.client("ORDERS", "east").request("orders.new", {})

        orders = nats.accounts["ORDERS"]                # .name, .key, .creds; "SYS" is the system account
        limited = orders.user("limited", deny_publish=["$SYS.REQ.USER.INFO"])   # the path of a creds file
        config = {"urls": nats.urls("west"), "creds": orders.creds, "ca": nats.ca}
        context = nats.context("ORDERS", "west")        # "orders-west", found by programs that run with nats.env
        subprocess.run([farshore, "--context", context, "status"], env=nats.env)

        nats.kill("east")
        nats.start("east")

The parts also work alone, with a server configuration of the test's own:

    operator, tls = Operator(folder), Certificates(folder)
    creds = operator.account("ORDERS").creds
    servers.start("one", f"listen: 127.0.0.1:{port}\\n" + tls.server_config() + operator.server_config())
    Client(port, creds=creds, ca=tls.ca)
"""
import json
import os
import time
import urllib.request

from nkeys import Key, creds, openssl
from servers import KILL, Client, Servers, free_ports, starting_lab

NO_LIMITS = {"subs": -1, "data": -1, "payload": -1}
ACCOUNT_LIMITS = {**NO_LIMITS, "imports": -1, "exports": -1, "wildcards": True, "conn": -1, "leaf": -1}
JETSTREAM_LIMITS = {"mem_storage": -1, "disk_storage": -1, "streams": -1, "consumer": -1}


def write_private(path, text):
    """Writes a file of mode 0600 and returns its path."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as file:
        file.write(text)
    return path


def permission(allow, deny):
    """Empty lists are left out, as the server takes an empty allow list to allow nothing."""
    return {key: list(subjects) for key, subjects in (("allow", allow), ("deny", deny)) if subjects}


class Account:
    """An account: its name, its public key, its JWT, and the creds file of a user without restrictions."""

    def __init__(self, folder, name, signer, limits):
        self.folder, self.name = folder, name
        identity = Key(folder, "account", "account")
        self.signer = Key(folder, "signer", "account")
        self.key = identity.public
        self.sign = lambda **more: signer.claim(identity, name, {"limits": limits, "signing_keys": [self.signer.public], **more})
        self.jwt = self.sign()
        self.creds = self.user("app")

    def user(self, name, allow_publish=(), deny_publish=(), allow_subscribe=(), deny_subscribe=(), responds=False):
        """Makes a user with the account's signing key; returns the path of the creds file."""
        key = Key(self.folder, "user", "user")
        claims = {**NO_LIMITS, "issuer_account": self.key,
                  "pub": permission(allow_publish, deny_publish), "sub": permission(allow_subscribe, deny_subscribe),
                  **({"resp": {"max": 1}} if responds else {})}
        return write_private(os.path.join(self.folder, name + ".creds"),
                             creds(self.signer.claim(key, name, claims), key.seed))


class Operator:
    """An operator with a signing key and the system account SYS."""

    def __init__(self, folder, name="acme"):
        self.folder, self.accounts = folder, []
        identity = Key(folder, "operator", "operator")
        self.signer = Key(folder, "operator-signer", "operator")
        self.system = self.account("SYS", has_jetstream=False)
        self.jwt = identity.claim(identity, name, {"signing_keys": [self.signer.public], "system_account": self.system.key})

    def account(self, name, has_jetstream=True, **limits):
        """Adds an account; two may have the same name. limits are fields of the JWT, such as disk_storage."""
        folder = os.path.join(self.folder, f"account-{len(self.accounts)}")
        os.makedirs(folder, mode=0o700)
        limits = {**ACCOUNT_LIMITS, **(JETSTREAM_LIMITS if has_jetstream else {}), **limits}
        self.accounts.append(Account(folder, name, self.signer, limits))
        return self.accounts[-1]

    def server_config(self):
        """The operator and a memory resolver with the accounts made so far."""
        preload = "".join(f'  {account.key}: "{account.jwt}"\n' for account in self.accounts)
        return f'operator: "{self.jwt}"\nsystem_account: {self.system.key}\nresolver: MEMORY\nresolver_preload {{\n{preload}}}\n'


class Certificates:
    """A CA (.ca) and a certificate (.cert, .key) for the names, good for servers and for clients."""

    def __init__(self, folder, names="IP:127.0.0.1,DNS:localhost"):
        self.ca, ca_key, self.cert, self.key = (os.path.join(folder, name)
                                                for name in ("ca.pem", "ca.key", "server.pem", "server.key"))
        request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30"]
        openssl(*request, "-subj", "/CN=test-ca", "-keyout", ca_key, "-out", self.ca,
                "-addext", "keyUsage=critical,keyCertSign")
        openssl(*request, "-subj", "/CN=nats", "-CA", self.ca, "-CAkey", ca_key, "-keyout", self.key, "-out", self.cert,
                "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE")

    def server_config(self, more=""):
        """The tls block for client connections; more is such as "handshake_first: true" or "verify: true"."""
        return f'tls {{\n  cert_file: "{self.cert}"\n  key_file: "{self.key}"\n  ca_file: "{self.ca}"\n  timeout: 10\n  {more}\n}}\n'


def write_context(config_home, name, urls, **fields):
    """Writes a nats CLI context under XDG_CONFIG_HOME; fields are such as creds, ca, user. Returns the file's path."""
    context = {"description": "", "url": ",".join(urls), **{key: value for key, value in fields.items() if value}}
    return write_private(os.path.join(config_home, "nats", "context", name + ".json"), json.dumps(context, indent=2))


def retry(what, attempt, seconds=120):
    """Calls attempt() until it returns something true, and returns that."""
    until, last = time.monotonic() + seconds, None
    while time.monotonic() < until:
        try:
            if last := attempt():
                return last
        except (OSError, ApiError) as error:
            last = error
        time.sleep(0.2)
    raise SystemExit(f"{what}: not within {seconds} s; last: {last!r}")


class ApiError(Exception):
    """A JetStream request that failed or had no response."""


class SuperCluster:
    """Regions of real servers, joined by gateways, with JetStream. The constructor returns once there is a meta leader.

    regions maps each name to its number of servers, which are called REGION-n1 and so on. A region called "arbiter"
    stores no streams. more_config is added to every server's configuration, and jetstream to its block of that name.
    """

    def __init__(self, regions=None, accounts=("ORDERS", "BILLING"), has_tls=True, more_config="", jetstream=""):
        self.servers, self.jetstream = Servers(), jetstream
        self.dir = self.servers.dir
        self.regions = {region: [f"{region}-n{number + 1}" for number in range(count)]
                        for region, count in (regions or {"east": 1, "west": 1, "arbiter": 1}).items()}
        self.ports = {name: dict(zip(("client", "route", "gateway", "monitor"), free_ports(4), strict=True))
                      for names in self.regions.values() for name in names}
        self.operator = Operator(self.dir)
        self.accounts = {"SYS": self.operator.system, **{name: self.operator.account(name) for name in accounts}}
        self.tls = Certificates(self.dir) if has_tls else None
        self.ca = self.tls.ca if has_tls else None
        # The environment for programs under test: a home of their own, and no NATS settings of the developer's.
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(("NATS_", "FARSHORE_CONFIG"))}
        for key, name in (("HOME", ""), ("XDG_CONFIG_HOME", "config"), ("XDG_STATE_HOME", "state"),
                          ("XDG_DATA_HOME", "data"), ("XDG_CACHE_HOME", "cache"), ("XDG_RUNTIME_DIR", "run")):
            self.env[key] = os.path.join(self.dir, "home", name)
            os.makedirs(self.env[key], mode=0o700)
        with starting_lab():
            for region, names in self.regions.items():
                for name in names:
                    self.servers.start(name, self.server_config(region, name) + more_config)
            self.wait_for_meta_leader()

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.servers.end()

    def urls(self, region, kind="client"):
        scheme = "tls" if self.tls and kind == "client" else "nats"
        return [f"{scheme}://127.0.0.1:{self.ports[name][kind]}" for name in self.regions[region]]

    def server_config(self, region, name):
        ports = self.ports[name]
        gateways = "".join(f'    {{name: "{other}", urls: {json.dumps(self.urls(other, "gateway"))}}}\n' for other in self.regions)
        # A server that is alone in its cluster needs a route, too: the one to itself.
        return f"""server_name: "{name}"
listen: "127.0.0.1:{ports["client"]}"
http: "127.0.0.1:{ports["monitor"]}"
server_tags: ["region:{region}"]
jetstream {{store_dir: "{self.dir}/{name}", max_mem: 64MB, max_file: {"0" if region == "arbiter" else "2GB"}
{self.jetstream}}}
cluster {{name: "{region}", listen: "127.0.0.1:{ports["route"]}", routes: {json.dumps(self.urls(region, "route"))}}}
gateway {{
  name: "{region}"
  listen: "127.0.0.1:{ports["gateway"]}"
  gateways: [
{gateways}  ]
}}
""" + (self.tls.server_config() if self.tls else "") + self.operator.server_config()

    def monitor(self, name, path):
        """The JSON of a server's monitoring endpoint, such as "jsz?streams=true"."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.ports[name]['monitor']}/{path}", timeout=5) as reply:
            return json.load(reply)

    def wait_for_meta_leader(self):
        """Waits until all running servers name the same running server as the meta leader; returns its name."""
        def agreed():
            leaders = {self.monitor(name, "jsz").get("meta_cluster", {}).get("leader") for name in self.servers.running}
            return leaders.pop() if len(leaders) == 1 and leaders <= set(self.servers.running) else None
        return retry("a meta leader", agreed)

    def kill(self, region, number=KILL):
        """Ends the region's servers; their stores stay."""
        for name in self.regions[region]:
            self.servers.signal(name, number)

    def start(self, region):
        for name in self.regions[region]:
            self.servers.start(name)
        for name in self.regions[region]:
            self.servers.wait_until_listening(name, self.ports[name]["client"])

    def client(self, account, region):
        """A servers.Client of the account's unrestricted user, on the region's first server."""
        return Client(self.ports[self.regions[region][0]]["client"], creds=self.accounts[account].creds, ca=self.ca)

    def api(self, account, region, subject, body=None):
        """Sends $JS.API.subject until it succeeds, so the request must be idempotent. Returns the response."""
        def attempt():
            client = self.client(account, region)
            try:
                response = client.request("$JS.API." + subject, body or {})
            finally:
                client.close()
            if not response or "error" in response:
                raise ApiError(response)
            return response
        return retry(f"{subject} in {account}", attempt)

    def add_stream(self, account, region, name, **config):
        """Creates a stream in the region, with as many replicas as it has servers, at most 3."""
        config = {"name": name, "num_replicas": min(3, len(self.regions[region])), "placement": {"cluster": region}, **config}
        return self.api(account, region, "STREAM.CREATE." + name, config)

    def context(self, account, region, name=None, **fields):
        """Writes a nats CLI context into the home of self.env and returns its name, by default as in "orders-west"."""
        name = name or f"{account.lower()}-{region}"
        fields = {"creds": self.accounts[account].creds, "ca": self.ca, **fields}
        write_context(self.env["XDG_CONFIG_HOME"], name, self.urls(region), **fields)
        return name
