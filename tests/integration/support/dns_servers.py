"""Real DNS servers on loopback for tests: PowerDNS, BIND and Unbound, each in a folder of its own.

    import dns_servers                          # the test is skipped (77) where there are none
    with dns_servers.PowerDNS() as main, dns_servers.Bind(primary=main) as second, \\
            dns_servers.Unbound(main) as resolver:
        main.change("api.corp.test.", "A", ["198.51.100.10"], ttl=5)        # by its API
        resolver.ask("api.corp.test.").values                               # {"198.51.100.10"}

Each of them has
    port                    DNS, UDP and TCP, on 127.0.0.1
    folder                  its files and log.txt; gone at the end, like the process, however the test ends
    ask(name, type="A")     an Answer: rcode "NOERROR", flags {"aa", "ra", ...}, ttl (the lowest; -1 none),
                            values (a set of texts, as dig prints them); rcode "" when nobody answered
    serial(zone="corp.test.")    of the SOA that it answers with; -1 none
    kill(), start(), stop("STOP" or "CONT")    for what happens without it; its ports and files stay

PowerDNS(records=RECORDS, zone=ZONE, same_database_as=None, primary=None, options="", backend="gsqlite3" or "lmdb")
    url, api_key, key_file (0600)      its HTTP API; api(method, path, body=None) gives (status, JSON or text),
                                       path from "/api/v1/servers/localhost" on
    change(name, type, values, ttl=5)  REPLACE; with an empty list DELETE. Secondaries hear of it after up to a
                                       minute, at once after notify()
    same_database_as=OTHER             a second node on OTHER's database, with an API of its own, whose caches are
                                       as PowerDNS ships them
    primary=OTHER                      a secondary of a PowerDNS or a Bind, by AXFR and NOTIFY
Bind(records=RECORDS, zone=ZONE, primary=None, options="")
    rndc(*words)                       its control
Both take RFC 2136 updates with the TSIG key TSIG_NAME, TSIG_SECRET (base64), hmac-sha256; tsig_file (0600) has
the secret alone, nsupdate_file is for `nsupdate -k`. A secondary takes no updates.
Unbound(*authorities, zone=ZONE, stubs={}, options="")
    a resolver that asks the authorities for the zone, and what stubs say for others: {"other.test.": [port, ...]};
    the records' own TTL counts. control(*words) is unbound-control: control("flush_zone", "corp.test.").

records are lines "NAME TTL TYPE VALUE"; the zone has SOA and NS beside them. options are more lines of the server's
own configuration. tool(name) is the path of any program that came with them: dig, nsupdate, pdnsutil.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request

import evidence
import servers

ZONE = "corp.test."
RECORDS = ("api.corp.test. 5 A 192.0.2.10", "nats.corp.test. 5 A 192.0.2.20")
TSIG_NAME, TSIG_SECRET = "farshore-test", "bG9vcGJhY2sgb25seSwgZm9yIHRlc3RzIGFsb25lISE="
PATIENCE_S = 60


def find():
    """The folder of scripts/dns-servers; None without one. An empty FARSHORE_DNS_SERVERS says that there is none."""
    given = os.environ.get("FARSHORE_DNS_SERVERS")
    if given is not None:
        return given or None
    script = os.path.join(os.path.dirname(__file__), "..", "..", "..", "scripts", "dns-servers")
    done = subprocess.run([script, "--cached"], capture_output=True, text=True, check=False)
    return done.stdout.strip() or None


FOLDER = find()
if not FOLDER:
    print("no DNS servers: FARSHORE_DNS_SERVERS is empty, and scripts/dns-servers has fetched none")
    sys.exit(77)


def tool(name):
    """The path of a program that came with the servers."""
    return os.path.join(FOLDER, "bin", name)


def wait_for(what, condition, limit_s=PATIENCE_S):
    """What condition() gives, once it is true."""
    until = time.monotonic() + limit_s
    while True:
        found = condition()
        if found:
            return found
        if time.monotonic() > until:
            raise RuntimeError("%s: not within %d s" % (what, limit_s))
        time.sleep(0.02)


class Answer:
    """What a server said, as dig tells it."""

    def __init__(self, text):
        header = re.search(r"status: (\w+)", text)
        flags = re.search(r"^;; flags: ([^;]*);", text, re.M)
        rows = [line.split(None, 4) for line in text.splitlines() if line and not line.startswith(";")]
        self.rcode = header.group(1) if header else ""
        self.flags = set(flags.group(1).split()) if flags else set()
        self.values = {row[4] for row in rows}
        self.ttl = min((int(row[1]) for row in rows), default=-1)

    def __repr__(self):
        return "%s %s ttl %d %s" % (self.rcode or "no answer", sorted(self.flags), self.ttl, sorted(self.values))


def ask(port, name, kind="A", *options):
    """Ask one server once."""
    done = subprocess.run([tool("dig"), "@127.0.0.1", "-p", str(port), "+noall", "+comments", "+answer", "+tries=1", "+time=2",
                           *options, name, kind], capture_output=True, text=True, check=False)
    return Answer(done.stdout)


class Server:
    """What they share: a folder, a process that ends with the test, a port."""

    is_resolver = False

    def __init__(self, zone):
        self.zone, self.process = zone, None
        self.folder = evidence.make_folder("farshore-dns-")
        self.port, self.control_port = servers.free_ports(2)
        self.command = []

    def __enter__(self):
        try:
            self.prepare()
            self.start()
            self.settle()
        except BaseException:
            self.end()
            raise
        return self

    def __exit__(self, *_):
        self.end()

    def prepare(self):
        """Write the files."""

    def settle(self):
        """What is done once, when it answers for the first time."""

    def file(self, name, text="", mode=0o600):
        """Write a file of its folder; the path."""
        path = os.path.join(self.folder, name)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w", encoding="utf-8") as out:
            out.write(text)
        return path

    def is_up(self):
        """Does it answer? Its process must live."""
        if self.process.poll() is not None:
            with open(os.path.join(self.folder, "log.txt"), encoding="utf-8", errors="replace") as log:
                raise RuntimeError("%s ended: %s" % (self.command[0], log.read()[-2000:]))
        return ask(self.port, self.zone, "SOA", "+norecurse").rcode != ""

    def start(self):
        with open(os.path.join(self.folder, "log.txt"), "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            cwd=self.folder, preexec_fn=servers.die_with_parent)
        wait_for("%s answers" % self.command[0], self.is_up)

    def stop(self, name):
        self.process.send_signal(getattr(signal, "SIG" + name))

    def kill(self):
        self.process.kill()
        self.process.wait()

    def end(self):
        if self.process:
            self.kill()
        evidence.remove_folder(self.folder)

    def ask(self, name, kind="A"):
        return ask(self.port, name, kind, "+recurse" if self.is_resolver else "+norecurse")

    def serial(self, zone=None):
        for value in self.ask(zone or self.zone, "SOA").values:
            return int(value.split()[2])
        return -1


class Authority(Server):
    """PowerDNS or BIND: a zone, updates with a TSIG key, perhaps a primary."""

    def __init__(self, records, zone, primary, options):
        super().__init__(zone)
        self.records, self.primary, self.options = records, primary, options
        self.tsig_file = self.file("tsig.secret", TSIG_SECRET)
        self.nsupdate_file = self.file("tsig.key", 'key "%s" { algorithm hmac-sha256; secret "%s"; };\n'
                                       % (TSIG_NAME, TSIG_SECRET))

    def settle(self):
        """A secondary has its zone before anybody uses it."""
        if self.primary:
            self.primary.add_secondary(self.port)
            wait_for("the zone came to the secondary", lambda: self.serial() == self.primary.serial())

    def add_secondary(self, port):
        """Tell it of changes at once."""
        raise NotImplementedError


class PowerDNS(Authority):
    def __init__(self, records=RECORDS, zone=ZONE, same_database_as=None, primary=None, options="", backend="gsqlite3"):
        super().__init__(records, zone, primary, options)
        self.other, self.backend = same_database_as, backend
        self.api_key = "key-of-%d" % self.port
        self.key_file = self.file("api.key", self.api_key)
        self.url = "http://127.0.0.1:%d" % self.control_port
        self.secondaries = []

    def prepare(self):
        self.database = self.other.database if self.other else os.path.join(self.folder, "zones.sqlite3")
        if not self.other:
            shutil.copy(os.path.join(FOLDER, "share", "empty.sqlite3"), self.database)
        storage = {"gsqlite3": ("gsqlite3-database=" + self.database, "gsqlite3-pragma-synchronous=0"),
                   "lmdb": ("lmdb-filename=%s/zones.lmdb" % self.folder, "lmdb-shards=1", "lmdb-sync-mode=nosync")}[self.backend]
        self.file("pdns.conf", "\n".join((
            "module-dir=%s/lib/pdns" % FOLDER, "launch=" + self.backend, *storage, "socket-dir=" + self.folder, "local-address=127.0.0.1",
            "local-port=%d" % self.port, "api=yes", "api-key=" + self.api_key, "webserver=yes",
            "webserver-address=127.0.0.1", "webserver-port=%d" % self.control_port, "webserver-allow-from=127.0.0.1",
            "primary=yes", "secondary=yes", "only-notify=", "allow-axfr-ips=127.0.0.1", "dnsupdate=yes",
            self.options)) + "\n")
        self.command = [tool("pdns_server"), "--config-dir=" + self.folder, "--daemon=no", "--guardian=no",
                        "--write-pid=no"]

    def settle(self):
        if self.other:
            return
        if self.primary:
            self.must("POST", "/zones", {"name": self.zone, "kind": "Slave", "masters": ["127.0.0.1:%d" % self.primary.port]})
            self.must("PUT", "/zones/%s/axfr-retrieve" % self.zone)
            super().settle()
            return
        self.must("POST", "/zones", {"name": self.zone, "kind": "Master", "soa_edit_api": "INCREASE",
                                     "nameservers": ["ns1." + self.zone]})
        self.must("POST", "/tsigkeys", {"name": TSIG_NAME, "algorithm": "hmac-sha256", "key": TSIG_SECRET})
        for kind, value in (("TSIG-ALLOW-DNSUPDATE", TSIG_NAME), ("SOA-EDIT-DNSUPDATE", "INCREASE"),
                            ("ALLOW-DNSUPDATE-FROM", "127.0.0.1/32")):
            self.must("PUT", "/zones/%s/metadata/%s" % (self.zone, kind), {"metadata": [value]})
        sets = {}
        for line in ("ns1.%s 60 A 127.0.0.1" % self.zone, *self.records):
            name, ttl, kind, value = line.split(None, 3)
            sets.setdefault((name, kind, int(ttl)), []).append(value)
        for (name, kind, ttl), values in sets.items():
            self.change(name, kind, values, ttl)

    def add_secondary(self, port):
        self.secondaries.append("127.0.0.1:%d" % port)
        self.must("PUT", "/zones/%s/metadata/ALSO-NOTIFY" % self.zone, {"metadata": self.secondaries})
        self.notify()

    def notify(self):
        self.must("PUT", "/zones/%s/notify" % self.zone)

    def api(self, method, path, body=None):
        """What its API says."""
        request = urllib.request.Request(self.url + "/api/v1/servers/localhost" + path, method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"X-API-Key": self.api_key, "Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=30) as reply:
                status, text = reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            status, text = error.code, error.read().decode()
        try:
            return status, json.loads(text)
        except ValueError:
            return status, text

    def must(self, method, path, body=None):
        status, answer = self.api(method, path, body)
        if status >= 300:
            raise RuntimeError("%s %s: %d %s" % (method, path, status, answer))
        return answer

    def change(self, name, kind, values, ttl=5):
        row = {"name": name, "type": kind, "ttl": ttl, "changetype": "REPLACE" if values else "DELETE",
               "records": [{"content": value, "disabled": False} for value in values]}
        self.must("PATCH", "/zones/" + self.zone, {"rrsets": [row]})


class Bind(Authority):
    def __init__(self, records=RECORDS, zone=ZONE, primary=None, options="", keys="", policy=""):
        super().__init__(records, zone, primary, options)
        self.keys, self.policy = keys, policy  # more key statements; the rules of an update-policy
        self.secondaries = []

    def prepare(self):
        plain = self.zone.rstrip(".")
        self.file("zone.db", "$TTL 60\n@ SOA ns1 admin 1 3600 60 86400 5\n@ NS ns1\nns1 A 127.0.0.1\n"
                  + "".join(line + "\n" for line in self.records))
        with open(self.nsupdate_file, encoding="utf-8") as file:
            key = file.read() + self.keys
        if self.primary:
            zone = 'type secondary; primaries port %d { 127.0.0.1; }; file "copy.db";' % self.primary.port
        elif self.policy:
            zone = 'type primary; file "zone.db"; update-policy { %s };' % self.policy
        else:
            zone = 'type primary; file "zone.db"; allow-update { key "%s"; };' % TSIG_NAME
        also = "".join("127.0.0.1 port %d; " % port for port in self.secondaries)
        self.file("named.conf", """
            %s
            options {
                directory "%s"; pid-file none; session-keyfile none; lock-file none;
                listen-on port %d { 127.0.0.1; }; listen-on-v6 { none; };
                recursion no; dnssec-validation no; notify explicit; also-notify { %s }; notify-delay 0;
                allow-transfer { 127.0.0.1; }; allow-notify { 127.0.0.1; };
                %s
            };
            controls { inet 127.0.0.1 port %d allow { 127.0.0.1; } keys { "%s"; }; };
            zone "%s" { %s };
            """ % (key, self.folder, self.port, also, self.options, self.control_port, TSIG_NAME, plain, zone))
        self.command = [tool("named"), "-g", "-n", "1", "-c", os.path.join(self.folder, "named.conf")]

    def add_secondary(self, port):
        self.secondaries.append(port)
        self.prepare()
        self.rndc("reconfig")
        self.rndc("notify", self.zone)

    def rndc(self, *words):
        return subprocess.run([tool("rndc"), "-s", "127.0.0.1", "-p", str(self.control_port), "-k", self.nsupdate_file,
                               *words], check=True, capture_output=True, text=True).stdout


class Unbound(Server):
    is_resolver = True

    def __init__(self, *authorities, zone=ZONE, stubs=None, options=""):
        super().__init__(zone)
        self.stubs = {zone: [authority.port for authority in authorities], **(stubs or {})}
        self.options = options

    def prepare(self):
        stubs = ""
        for zone, ports in self.stubs.items():
            stubs += 'stub-zone:\n  name: "%s"\n' % zone
            stubs += "".join("  stub-addr: 127.0.0.1@%d\n" % port for port in ports)
        self.file("unbound.conf", """
server:
  interface: 127.0.0.1@%d
  directory: "%s"
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
  do-ip6: no
  do-not-query-localhost: no
  module-config: "iterator"
  num-threads: 1
  local-zone: "test." nodefault
  %s
remote-control:
  control-enable: yes
  control-interface: "%s/control"
  control-use-cert: no
%s
""" % (self.port, self.folder, self.options, self.folder, stubs))
        self.command = [tool("unbound"), "-d", "-p", "-c", os.path.join(self.folder, "unbound.conf")]

    def control(self, *words):
        return subprocess.run([tool("unbound-control"), "-c", os.path.join(self.folder, "unbound.conf"), *words],
                              check=True, capture_output=True, text=True).stdout
