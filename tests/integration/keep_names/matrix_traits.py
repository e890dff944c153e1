"""The traits of matrix.py: what a deployment has beyond single streams, and what its applications must still be able to do.

A seed decides which traits a lab has, and their values. A trait builds its part, acts at the moments of the outage, and tries it after each
run. What does not work fails the test, unless `farshore check` has warned of it by day. A harmless variant must get no such warning.
"""
import base64
import contextlib
import json
import os
import pathlib
import random
import re
import threading
import time

import nkeys
from checks import ApiError, retry
from deployment import ACCOUNT
from matrix_client import Connection
from matrix_compare import read_state
from matrix_generate import HOUR, make_reserving_case
from servers import JetStream, free_ports, older_server_path, server_path, server_version, wait_for_port

SUPER_CLUSTER, DOMAINS = "super-cluster", "domains"
PARTNER = "PARTNER"  # a second account with JetStream, in which farshore has logins too


def payloads(connection, stream):
    """Without the empty messages that end a gap."""
    return [payload for _, _, payload in read_state(connection, stream, (), 15).messages.values() if payload]


def store(connection, subject, payload, headers=None):
    """Returns the message's sequence. A repeated attempt has the same id."""
    headers = {"Nats-Msg-Id": f"{subject} {payload}", **(headers or {})}
    return retry(f"an ack on {subject}", lambda: (ack := connection.request(subject, payload, headers)) and ack.get("seq"), 30)


def declare(connection, stream, **config):
    """The consumer `worker`."""
    return connection.api(f"CONSUMER.CREATE.{stream}.worker",
                          {"stream_name": stream, "config": {"durable_name": "worker", "ack_policy": "explicit", **config}})


def settle(find_problems, seconds):
    """What is still wrong after so long."""
    until = time.monotonic() + seconds
    while (problems := find_problems()) and time.monotonic() < until:
        time.sleep(1)
    return problems


class Trait:
    """The constructor only draws values. The methods are called in their order here."""

    topologies = (SUPER_CLUSTER,)
    since = (2, 10)  # the oldest version that has it
    streams = ()  # that it creates in the first account
    warning = None  # a pattern for the WARN or STOP of `check` that announces its problems
    needs_failback = False  # its problems show only then
    ends_before_failback = False
    is_harmless = False

    def __init__(self, rng):
        pass

    def __str__(self):
        return f"{type(self).__name__} {self.values}"

    def variants(self):
        """The kinds of situation that this one stands for."""
        return set() if self.is_harmless else {type(self).__name__}

    def cases(self, version, store_bytes):
        """Streams that the matrix treats like its others."""
        return []

    def add_accounts(self, lab):
        pass

    def server_config(self, region, name):
        return ""

    def server_program(self, lab, name):
        return None

    def build(self, lab):
        """Before `setup`."""

    def use(self, lab):
        """Once the mirrors exist, and before `check`."""

    def before_loss(self, lab):
        pass

    def in_outage(self, lab):
        """Before the failover. Returns what does not work, like judge()."""
        return []

    def judge(self, lab, verb, region, is_announced):
        """After a run. Returns what does not work as before."""
        return []

    def explains_stop(self, text):
        """Is this STOP of the failback's plan the right outcome?"""
        return False

    def is_announced(self, findings):
        """findings has the result and the text of everything that `check` has reported."""
        return bool(self.warning) and any(result in ("WARN", "STOP") and re.search(self.warning, text) for result, text in findings)


class MixedVersions(Trait):
    """An upgrade has reached some regions. The failover works, the failback works or is refused with both versions, and no server ends."""

    since = (2, 15)
    ends_before_failback = True

    def __init__(self, rng):
        self.older = rng.choice([("east", "arbiter"), ("east",), ("west",), ("west", "arbiter")])

    def server_program(self, lab, name):
        return older_server_path() if name.partition("-")[0] in self.older else None

    def judge(self, lab, verb, region, is_announced):
        return [f"{name} has ended" for name, process in lab.running.items() if process.poll() is not None]

    def explains_stop(self, text):
        return all("{}.{}".format(*server_version(path)) in text for path in (older_server_path(), server_path()))


class UntestedVersion(Trait):
    """The servers report a version from the future. Nothing can show that they work, so `check` must say so."""

    def __init__(self, rng):
        self.digit = rng.choice([0, 2])  # of the major or the minor version

    def build_program(self, lab):
        real = ".".join(map(str, server_version()))
        fake = real[:self.digit] + "9" + real[self.digit + 1:]
        self.path, self.warning = pathlib.Path(lab.dir, "nats-server"), rf"^versions: .*{re.escape(fake.rpartition('.')[0])}"
        self.path.write_bytes(pathlib.Path(server_path()).read_bytes().replace(real.encode(), fake.encode()))
        self.path.chmod(0o755)

    def server_program(self, lab, name):
        if not self.warning:
            self.build_program(lab)
        return str(self.path)

    def in_outage(self, lab):
        return ["farshore is not tested with these servers"]


class Sourcing(Trait):
    """Streams source one that has a consumer, and that is written in every phase. Each must have each message once."""

    needs_failback = True
    streams = ("T_SOURCE", "T_AUDIT")
    warning = r"T_SOURCE.* again"

    def __init__(self, rng):
        self.readers = {ACCOUNT: rng.choice(["east", "west"]), **({PARTNER: rng.choice(["east", "west"])} if rng.random() < .6 else {})}
        self.acked = rng.randint(1, 4)

    def variants(self):
        return {"Sourcing", *(["Sourcing across accounts"] if PARTNER in self.readers else [])}

    def add_accounts(self, lab):
        if PARTNER in self.readers:
            lab.share(PARTNER, "service", "$JS.API.CONSUMER.>", "JS.shop.API.CONSUMER.>")
            lab.share(PARTNER, "service", "$JS.FC.>")
            lab.share(PARTNER, "stream", "deliver.partner.>")

    def write(self, lab, region, phase):
        with lab.connect(region) as connection:
            for number in range(5):
                store(connection, "t.source", f"{phase} {number}")

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_SOURCE", subjects=["t.source"])
        self.write(lab, "east", "day")
        with lab.connect("east") as connection:
            connection.consume(declare(connection, "T_SOURCE"), self.acked, self.acked)
        for account, region in self.readers.items():
            external = {"external": {"api": "JS.shop.API", "deliver": "deliver.partner"}} if account == PARTNER else {}
            lab.add_stream(account, region, "T_AUDIT", sources=[{"name": "T_SOURCE", **external}])

    def use(self, lab):
        if problems := settle(lambda: self.compare(lab, "east"), 30):
            raise ApiError(problems)

    def compare(self, lab, region):
        with lab.connect(region) as connection:
            wanted = payloads(connection, "T_SOURCE")
        problems = []
        for account in self.readers:
            with lab.connect(region, account) as connection:
                if (found := payloads(connection, "T_AUDIT")) != wanted:
                    problems.append(f"{account}/T_AUDIT has {found}, and its source {wanted}")
        return problems

    def judge(self, lab, verb, region, is_announced):
        self.write(lab, region, verb)
        return settle(lambda: self.compare(lab, region), 70)  # a source may be in its reconnect back-off


class Callout(Trait):
    """The applications log in through an auth callout, whose service runs in these regions."""

    warning = r"(?i)callout"

    def __init__(self, rng):
        self.regions = rng.choice([("east",), ("east",), ("east", "west")])
        self.is_harmless = "west" in self.regions

    def add_accounts(self, lab):
        self.account = lab.add_account("AUTH", has_jetstream=False)
        self.sentinel = self.account.user("sentinel")
        service = self.claims_of(nkeys.read_creds(self.account.creds)[0])["sub"]
        lab.claims["AUTH"]["authorization"] = {"auth_users": [service], "allowed_accounts": [lab.accounts[ACCOUNT].key]}

    @staticmethod
    def claims_of(token):
        return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))

    @staticmethod
    def sign(account, nats, **claims):
        parts = ({"typ": "JWT", "alg": "ed25519-nkey"},
                 {"iss": account.signer.public, **claims, "nats": {**nats, "issuer_account": account.key, "version": 2}})
        body = ".".join(nkeys.b64(json.dumps(part).encode()) for part in parts)
        return f"{body}.{nkeys.b64(account.signer.sign(body.encode()))}"

    def serve(self, connection, target):
        """Until its server ends."""
        with contextlib.suppress(OSError):
            while True:
                if message := connection.receive(time.monotonic() + 60):
                    request = self.claims_of(message.payload.decode())["nats"]
                    user = self.sign(target, {"type": "user", "subs": -1, "data": -1, "payload": -1}, sub=request["user_nkey"])
                    connection.publish(message.reply, self.sign(self.account, {"type": "authorization_response", "jwt": user},
                                                                sub=request["user_nkey"], aud=request["server_id"]["id"]))

    def build(self, lab):
        for region in self.regions:
            connection = lab.connect(region, "AUTH")
            connection.send("SUB $SYS.REQ.USER.AUTH logins 2")
            threading.Thread(target=self.serve, args=(connection, lab.accounts[ACCOUNT]), daemon=True).start()

    def log_in(self, lab, region):
        try:
            with JetStream(lab.ports[lab.regions[region][0]]["client"], creds=self.sentinel, ca=lab.ca) as client:
                client.request_ok("$JS.API.STREAM.NAMES", {})
        except (OSError, ApiError) as error:
            return [f"no application can log in at {region}: {error}"]
        return []

    def use(self, lab):
        if problems := settle(lambda: self.log_in(lab, "west"), 30):  # a lost request takes 11 s to time out
            logged = [f"{file.stem}: {line}" for file in pathlib.Path(lab.dir).glob("*.log")
                      for line in file.read_text(errors="replace").splitlines() if "auth" in line.lower()]
            raise ApiError(problems + logged)

    def judge(self, lab, verb, region, is_announced):
        return self.log_in(lab, region) if verb == "failover" else []


class ConnectionLimit(Trait):
    """An account's pods are connected to the primary, and all reconnect to the standby while the dead connections still count."""

    warning = rf"{PARTNER}.*connections|connections.*{PARTNER}"

    def __init__(self, rng):
        self.pods, self.percent = rng.randint(24, 36), rng.choice([15, 55, 60])
        self.is_harmless = self.percent < 50

    def add_accounts(self, lab):
        lab.limit(PARTNER, conn=self.pods * 100 // self.percent)

    def build(self, lab):
        lab.add_stream(PARTNER, "east", "T_PODS", subjects=["t.pods"])

    def use(self, lab):
        self.connections = [lab.client(PARTNER, "east") for _ in range(self.pods)]

    def in_outage(self, lab):
        with contextlib.ExitStack() as pods:
            for number in range(self.pods):
                try:
                    pods.enter_context(lab.client(PARTNER, "west"))
                except OSError as error:
                    return [f"only {number} of {self.pods} pods can reconnect: {error}"]
        return []


class Schedules(Trait):
    """Message schedules are pending at the outage. Each must fire once."""

    topologies = (SUPER_CLUSTER, DOMAINS)
    since = (2, 15)
    streams = ("T_REMIND",)

    def __init__(self, rng):
        self.delays = [rng.randint(5, 6), *rng.sample(range(7, 25), rng.randint(1, 3))]  # the first falls due in the outage

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_REMIND", subjects=["t.remind.>"], allow_msg_schedules=True, allow_rollup_hdrs=True)

    def before_loss(self, lab):
        self.began = time.time()
        with lab.connect("east") as connection:
            for delay in self.delays:
                at = time.strftime("@at %Y-%m-%dT%H:%M:%SZ", time.gmtime(self.began + delay))
                store(connection, f"t.remind.plan.{delay}", str(delay), {"Nats-Schedule": at, "Nats-Schedule-Target": "t.remind.due"})
        lab.wait_for_copy("T_REMIND")

    def judge(self, lab, verb, region, is_announced):
        def compare():
            with lab.connect(region) as connection:
                messages = read_state(connection, "T_REMIND", (), 15).messages.values()
            fired = sorted(int(payload) for subject, _, payload in messages if subject == "t.remind.due")
            return [] if fired == sorted(self.delays) else [f"of the schedules {sorted(self.delays)}, these have fired: {fired}"]

        time.sleep(max(self.began + max(self.delays) - time.time(), 0))
        return settle(compare, 5)


class Postponed(Trait):
    """A worker postpones one message, and finishes those after it. The open one must come again, and `check` must count the others."""

    topologies = (SUPER_CLUSTER, DOMAINS)
    streams = ("T_MAIL",)

    def __init__(self, rng):
        self.before, self.finished = rng.randint(0, 5), rng.randint(20, 60)

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_MAIL", subjects=["t.mail"])
        with lab.connect("east") as connection:
            for number in range(self.before + 1 + self.finished):
                store(connection, "t.mail", str(number))
            worker = declare(connection, "T_MAIL", ack_wait=HOUR)
            connection.consume(worker, self.before, self.before)
            connection.consume(worker, 1, 1, f'-NAK {{"delay": {HOUR}}}')
            connection.consume(worker, self.finished, self.finished)

    def is_announced(self, findings):
        counts = [int(count.replace(",", "")) for _, text in findings for count in re.findall(r"([\d,]+) finished message", text)]
        return max(counts, default=0) >= self.finished

    def judge(self, lab, verb, region, is_announced):
        if verb != "failover":
            return []
        with lab.connect(region) as connection:
            worker = connection.api("CONSUMER.INFO.T_MAIL.worker")
            delivered = connection.consume(worker, worker["num_pending"], worker["num_pending"])
        if delivered[:1] != [self.before + 1]:
            raise ApiError(f"the postponed message {self.before + 1} is not the first of {delivered}")
        return [f"{len(delivered) - 1} finished messages came again"] if len(delivered) > 1 else []


class DeclaredEarly(Trait):
    """In the outage, a restarted pod declares its consumer on the mirror, which has the stream's name. It must get its open messages."""

    topologies = (DOMAINS,)
    streams = ("T_EARLY",)

    def __init__(self, rng):
        self.policy, self.acked, self.open = rng.choice(["all", "new", "new", "last"]), rng.randint(1, 6), rng.randint(2, 6)
        self.is_harmless = self.policy == "all"

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_EARLY", subjects=["t.early"])
        with lab.connect("east") as connection:
            worker = declare(connection, "T_EARLY", deliver_policy=self.policy)
            for number in range(self.acked + self.open):
                store(connection, "t.early", str(number))
            connection.consume(worker, self.acked, self.acked)

    def in_outage(self, lab):
        with lab.connect("west") as connection:
            declare(connection, "T_EARLY", deliver_policy=self.policy)
        return []

    def judge(self, lab, verb, region, is_announced):
        wanted = list(range(self.acked + 1, self.acked + self.open + 1)) if verb == "failover" else []
        with lab.connect(region) as connection:
            worker = connection.api("CONSUMER.INFO.T_EARLY.worker")
            delivered = connection.consume(worker, worker["num_pending"], worker["num_pending"])
        return [] if delivered == wanted else [f"the consumer got {delivered} instead of {wanted}"]


class Conditional(Trait):
    """An event store's last events are not replicated. They return only if it has not written that version again in the standby."""

    topologies = (DOMAINS,)  # where the origin survives; a tail mirror may lose the condition
    needs_failback = True
    streams = ("T_LEDGER",)

    def __init__(self, rng):
        self.header = rng.choice(["Nats-Expected-Last-Subject-Sequence", "Nats-Expected-Last-Sequence"])
        self.unreplicated, self.is_harmless = rng.randint(1, 3), rng.random() < .3

    def append(self, connection, event):
        info = connection.api("STREAM.INFO.T_LEDGER")["state"]
        last = max(read_state(connection, "T_LEDGER", (), 15).messages, default=0) if "Subject" in self.header else info["last_seq"]
        store(connection, "t.ledger", event, {self.header: last})

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_LEDGER", subjects=["t.ledger"])
        with lab.connect("east") as connection:
            self.append(connection, "v1")

    def old_events(self):
        return [f"v{version} old" for version in range(2, 2 + self.unreplicated)]

    def before_loss(self, lab):
        lab.stall_link()
        with lab.connect("east") as connection:
            for event in self.old_events():
                self.append(connection, event)

    def judge(self, lab, verb, region, is_announced):
        with lab.connect(region) as connection:
            if verb == "failover":
                lab.heal_link()
                if not self.is_harmless:
                    self.append(connection, "v2 new")
            events = payloads(connection, "T_LEDGER")
        wanted = ["v1", *(["v2 new"] if not self.is_harmless else self.old_events() if verb == "failback" else [])]
        return [] if events == wanted else [f"the events are {events} instead of {wanted}"]


class Edge(Trait):
    """A leaf node with a domain of its own copies a stream. It must go on, and have each message once."""

    since = (2, 15)  # older servers do not start a source again
    streams = ("T_COMMANDS",)
    warning = r"T_COMMANDS.*edge|edge.*T_COMMANDS"

    def __init__(self, rng):
        self.count, self.is_harmless = rng.randint(3, 9), rng.random() < .3  # a mirror

    def add_accounts(self, lab):
        lab.jetstream, self.ports = "domain: hub", {}

    def server_config(self, region, name):
        self.ports[name] = free_ports(1)[0]
        return f'leafnodes {{listen: "127.0.0.1:{self.ports[name]}"}}\n' if region != "arbiter" else ""

    def build(self, lab):
        lab.add_stream(ACCOUNT, "east", "T_COMMANDS", subjects=["t.commands"])
        self.written, (self.port,) = [], free_ports(1)
        remote = {"urls": [f"nats://127.0.0.1:{self.ports[lab.regions[region][0]]}" for region in ("east", "west")],
                  "credentials": lab.accounts[ACCOUNT].creds, "no_randomize": True}
        lab.launch("edge", f'server_name: edge\nlisten: 127.0.0.1:{self.port}\nleafnodes {{remotes: [{json.dumps(remote)}]}}\n'
                           f'jetstream {{domain: edge, store_dir: "{os.path.join(lab.dir, "edge")}"}}\n')
        wait_for_port(self.port)
        origin = {"name": "T_COMMANDS", "external": {"api": "$JS.hub.API"}}
        with JetStream(self.port) as edge:
            edge.must("$JS.hub.API.INFO")
            edge.add("INBOX", **({"mirror": origin} if self.is_harmless else {"sources": [origin]}))
        if problems := self.follow(lab, "east", "day"):
            raise ApiError(problems)

    def follow(self, lab, region, phase):
        with lab.connect(region) as connection:
            for number in range(self.count):
                self.written.append(f"{phase} {number}")
                store(connection, "t.commands", self.written[-1])
        with Connection(JetStream(self.port, headers=True)) as edge:
            settle(lambda: self.written[-1] not in payloads(edge, "INBOX"), 130)  # the longest reconnect back-off
            found = payloads(edge, "INBOX")
        return [] if found == self.written else [f"the edge has {found} instead of {self.written}"]

    def judge(self, lab, verb, region, is_announced):
        return ["the edge is not tried"] if is_announced else self.follow(lab, region, verb)


class Shared(Trait):
    """An account without JetStream publishes and subscribes to a stream's subjects, through imports. It gets only what was published."""

    streams = ("T_SHARED",)

    def __init__(self, rng):
        self.imported, self.prefix = rng.choice(["t.shared.>", "t.shared.*", "t.>"]), rng.choice(["", "seen."])

    def add_accounts(self, lab):
        lab.add_account("GUEST", has_jetstream=False)
        lab.share("GUEST", "service", "t.shared.in", "shop.submit")
        lab.share("GUEST", "stream", self.imported, self.prefix + self.imported)

    def build(self, lab):
        self.listener = lab.connect("west", "GUEST")
        self.listener.send(f"SUB {self.prefix}t.shared.> 2")
        lab.add_stream(ACCOUNT, "east", "T_SHARED", subjects=["t.shared.>"])

    def judge(self, lab, verb, region, is_announced):
        with lab.connect(region, "GUEST") as guest, lab.connect(region) as owner:
            store(guest, "shop.submit", "of the guest")
            store(owner, "t.shared.out", verb)
        received = [(message.subject, message.payload.decode()) for message in iter(
            lambda: self.listener.receive(time.monotonic() + 1), None) if message.payload != b"of the guest"]
        wanted = [(self.prefix + "t.shared.out", verb)]
        return [] if received == wanted else [f"the importer got {len(received)} messages, such as {received[:2]}, instead of {wanted}"]


class Reservation(Trait):
    """A small stream's max_bytes is this much of each server's store."""

    topologies = (SUPER_CLUSTER, DOMAINS)
    needs_failback = True

    def __init__(self, rng):
        self.percent, self.seed = rng.choice([30, 55, 70, 85]), rng.randrange(1000)
        self.is_harmless = self.percent < 50

    def cases(self, version, store_bytes):
        return [make_reserving_case(self.seed, version, store_bytes * self.percent // 100)]


# Conditional cuts the link before the loss, so it comes last.
TRAITS = (MixedVersions, UntestedVersion, Sourcing, Callout, ConnectionLimit, Schedules, Postponed, DeclaredEarly, Edge, Shared,
          Reservation, Conditional)
OLDER = (2, 12)  # the version that MixedVersions adds


def draw_traits(seed, topology, version):
    """Each trait depends on the seed and its own name alone, apart from those that mixed versions rule out."""
    drawn = []
    for kind in TRAITS:
        rng = random.Random(f"{seed}/{kind.__name__}")
        is_mixed = any(trait.ends_before_failback for trait in drawn)
        is_possible = topology in kind.topologies and kind.since <= (OLDER if is_mixed else version) and not (
            is_mixed and (kind.needs_failback or kind is UntestedVersion))
        if rng.random() < (.2 if kind is MixedVersions else .5) and is_possible:
            drawn.append(trait := kind(rng))
            trait.values = dict(vars(trait))
    return drawn
