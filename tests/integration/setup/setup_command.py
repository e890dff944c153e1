"""`farshore setup` against real servers.

Usage: setup_command.py FARSHORE create   in operator mode: confirmation, farshore's own streams, mirrors
       setup_command.py FARSHORE users    the printed server configuration carries a failover and a failback
       setup_command.py FARSHORE names    the same with failover.keep_names; then the observer mirrors a new stream of each account
"""
import base64
import glob
import json
import os
import pty
import re
import signal
import subprocess
import sys
import time

from checks import expect, failed, retry
from guards import AFTER_LOSS, AFTER_RESTART, Retries
from operator_mode import write_private
from servers import KILL, Client, die_with_parent
from testbed import Testbed

FARSHORE = sys.argv[1]
ROLES = {"east": "primary", "west": "standby", "arbiter": "arbiter"}
OWN = {"KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"}
BUCKET = {"max_msgs_per_subject": 5, "discard": "new", "allow_rollup_hdrs": True, "deny_delete": True, "allow_direct": True}
PIPED = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}


def configure(nats, logins, more=""):
    regions = "".join(f"  - {{name: {name}, role: {role}, nats: {{urls: {json.dumps(nats.urls(name))}}}}}\n"
                      for name, role in ROLES.items())
    write_private(os.path.join(nats.dir, "farshore.yaml"),
                  f"version: 1\nverdict: {{hold: 4s, clear: 4s}}\n{logins}regions:\n{regions}{more}")


def start(nats, *words, stdin=subprocess.DEVNULL, **how):
    return subprocess.Popen([FARSHORE, "--config", os.path.join(nats.dir, "farshore.yaml"), *words], env=nats.env,
                            stdin=stdin, preexec_fn=die_with_parent, **(how or PIPED))  # noqa: PLW1509 (no threads here)


def farshore(nats, *words):
    process = start(nats, *words)
    out = process.communicate(timeout=300)[0]
    return process.returncode, out


def names(nats, account):
    return set(nats.api(account, "west", "STREAM.NAMES")["streams"] or [])


def info(nats, account, stream):
    return nats.api(account, "west", "STREAM.INFO." + stream)


def publish(nats, account, region, subject, **headers):
    """Publishes one message, and returns once the stream has stored it."""
    stream = nats.api(account, region, "STREAM.NAMES", {"subject": subject})["streams"][0]
    def last():
        return nats.api(account, region, "STREAM.INFO." + stream)["state"]["last_seq"]
    before, client = last(), nats.client(account, region)
    head = "NATS/1.0\r\n" + "".join(f"{key.replace('_', '-')}: {value}\r\n" for key, value in headers.items()) + "\r\n"
    client.send(f"HPUB {subject} {len(head)} {len(head)}\r\n{head}\r\n")
    retry(f"a message in {stream}", lambda: last() > before, 30)
    client.close()


def follows(nats, account, origin):
    wanted = info(nats, account, origin)["state"]["last_seq"]
    retry(f"the mirror of {origin}", lambda: info(nats, account, origin + "_MIRROR")["state"]["last_seq"] >= wanted, 60)


# ---- create ----

class Strict(Testbed):
    """Has one more account, STRICT, in which every stream needs max_bytes of at most 8 MiB."""

    def server_config(self, region, name):
        if "STRICT" not in self.accounts:
            self.accounts["STRICT"] = self.operator.account("STRICT", max_bytes_required=True, disk_max_stream_bytes=8 << 20)
        return super().server_config(region, name)

    def client(self, account, region):
        return Client(self.ports[self.regions[region][0]]["client"], creds=self.accounts[account].creds, ca=self.ca, headers=True)


def use_accounts(nats, *accounts):
    """There is no operator.sys: setup then reads with `view`."""
    apps = ", ".join(f"{{creds_file: {nats.accounts[name].creds}}}" for name in accounts)
    configure(nats, f"nats:\n  tls: {{ca: {nats.ca}}}\n  view: {{creds_file: {nats.accounts['SYS'].creds}}}\n"
                    f"  operator: {{app: [{apps}]}}\n", 'objectives: {accept_loss: ["BILLING/CACHE*"]}\n')


def on_terminal(nats, answer, meanwhile=lambda: None):
    """Runs `setup --mirrors` on a terminal, and types the answer at its prompt."""
    ours, theirs = pty.openpty()
    process = start(nats, "setup", "--mirrors", stdin=theirs, stdout=theirs, stderr=theirs)
    os.close(theirs)
    seen, has_typed = b"", False
    try:
        while chunk := os.read(ours, 4096):
            seen += chunk
            if b'Type "yes"' in seen and not has_typed:
                meanwhile()
                has_typed = os.write(ours, answer.encode() + b"\n") > 0
    except OSError:
        pass  # the terminal was closed
    os.close(ours)
    return process.wait(), seen.decode()


def add_origins(nats):
    """Returns the streams of ORDERS that must get a mirror."""
    def add(name, subject, **config):
        return nats.add_stream("ORDERS", "east", name, subjects=[subject], **config)["config"]
    version = tuple(map(int, nats.monitor("east-n1", "varz")["version"].split("-")[0].split(".")))
    newer = {"compression": "s2", "metadata": {"team": "shop"}, "first_seq": 100,
             "subject_transform": {"src": "orders.>", "dest": "stored.>"}} if version >= (2, 10) else {}
    add("ORDERS", "orders.>", max_age=2592000 * 10**9, max_bytes=1 << 20, republish={"src": ">", "dest": "seen.>"}
        if version >= (2, 10) else {"src": "orders.>", "dest": "seen.>"}, **newer)
    add("R&D", "rnd.>", storage="memory", num_replicas=1)
    add("KV_CONFIG", "$KV.CONFIG.>", **BUCKET)
    files = add("OBJ_FILES", "$O.FILES.>", allow_rollup_hdrs=True, discard="new")
    for _ in range(2):
        publish(nats, "ORDERS", "east", "orders.new")
        publish(nats, "ORDERS", "east", "rnd.new")
        publish(nats, "ORDERS", "east", "$KV.CONFIG.key", Nats_Rollup="sub")
        publish(nats, "ORDERS", "east", "$O.FILES.M.file", Nats_Rollup="sub")
    nats.api("ORDERS", "east", "STREAM.UPDATE.OBJ_FILES", {**files, "sealed": True})
    for name, retention in (("JOBS", "workqueue"), ("NEWS", "interest")):
        add(name, name.lower(), retention=retention, **({"metadata": {"farshore.mirror": "always"}} if version >= (2, 15) else {}))
    publish(nats, "ORDERS", "east", "jobs")
    origins = ["ORDERS", "R&D", "KV_CONFIG", "OBJ_FILES"]
    if version[:2] == (2, 10) or version >= (2, 15):
        origins.append("NEWS")
    if version >= (2, 12):
        add("TIMED", "timed.>", allow_msg_ttl=True, subject_delete_marker_ttl=60 * 10**9, allow_atomic=True, allow_msg_schedules=True)
        publish(nats, "ORDERS", "east", "timed.ttl", Nats_TTL="1h")
        publish(nats, "ORDERS", "east", "timed.later", Nats_Schedule="@at 2099-01-01T00:00:00Z", Nats_Schedule_Target="timed.now")
        add("COUNTS", "counts.>", allow_msg_counter=True)
        publish(nats, "ORDERS", "east", "counts.a", Nats_Incr="+1")
        origins += ["TIMED", "COUNTS"]
    return origins


def own_streams(nats):
    use_accounts(nats, "ORDERS")
    code, out = farshore(nats, "setup")
    expect("without --yes, its own streams are missing and the exit code is 1", code == 1 and out.count("missing  ") == 4, code, out)
    expect("an account with streams and no login is named", "account BILLING has streams" in out, out)
    code, out = on_terminal(nats, "no")
    expect("neither that nor the answer no creates anything", code == 1 and not OWN & names(nats, "ORDERS"), code, out)

    racers = [start(nats, "setup", "--yes") for _ in range(2)]
    outs = [racer.communicate(timeout=300)[0] for racer in racers]
    expect("two operators at once both succeed", [racer.returncode for racer in racers] == [0, 0], outs)
    made = [info(nats, "ORDERS", name) for name in OWN]
    expect("the streams are in the standby, on both of its servers",
           all(one["cluster"]["name"] == "west" and one["config"]["num_replicas"] == 2 for one in made), made)
    expect("no mirror is created without --mirrors", "ORDERS_MIRROR" not in names(nats, "ORDERS"))

    use_accounts(nats, "BILLING", "ORDERS")
    code, out = farshore(nats, "setup", "--yes")
    expect("a second lock in another account is refused", code == 2 and "login first" in out and "account ORDERS" in out and
           not OWN & names(nats, "BILLING"), code, out)


def hold_lock(nats):
    """Starts `setup --yes --mirrors` while another run keeps the lock; returns its exit code and output."""
    client = nats.client("ORDERS", "west")
    process = None
    while process is None or process.poll() is None:
        client.request("$KV.FARSHORE_LOCK.region.west", {"is_held": True, "operator": "ana", "host": "h", "run": "r", "holding": "x",
                                                         "epoch": 1, "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())})
        process = process or start(nats, "setup", "--yes", "--mirrors")
        time.sleep(0.5)
    client.close()
    nats.api("ORDERS", "west", "STREAM.PURGE.FARSHORE_LOCK_west")
    return process.returncode, process.stdout.read()


def mirrors(nats, origins):
    use_accounts(nats, "ORDERS", "BILLING")
    before = names(nats, "ORDERS")
    code, out = hold_lock(nats)
    expect("no mirror is created while another run has the lock", code == 2 and "ana" in out and
           names(nats, "ORDERS") == before, code, out)

    def change_origin():
        nats.api("ORDERS", "east", "STREAM.UPDATE.R&D", {**info(nats, "ORDERS", "R&D")["config"], "max_msgs": 77})
    code, out = on_terminal(nats, "yes", change_origin)
    expect("the answer yes creates the mirrors, but none of an origin that changed meanwhile",
           names(nats, "ORDERS") - before == {name + "_MIRROR" for name in origins if name != "R&D"}, out)
    expect("a name that is taken is reported and kept", code == 2 and "another stream has this name" in out and
           info(nats, "BILLING", "TAKEN_MIRROR")["config"]["subjects"] == ["other"], code, out)
    second_page = nats.api("BILLING", "west", "STREAM.NAMES")["streams"]
    expect("the second account gets its mirror, from the second page of its streams; accept_loss is left out",
           [name for name in second_page if name.endswith("_MIRROR")] == ["INVOICES_MIRROR", "TAKEN_MIRROR"], out)
    expect("a work queue without a consumer is skipped", "skipped  ORDERS/JOBS" in out and
           info(nats, "ORDERS", "JOBS")["state"]["messages"] == 1, out)

    nats.api("BILLING", "west", "STREAM.DELETE.TAKEN_MIRROR")
    code, out = farshore(nats, "setup", "--yes", "--mirrors")
    expect("a second run creates only the rest", code == 0 and out.count("created  ") == 2, code, out)
    for name in set(origins) - {"NEWS"}:  # the mirror of a queue has limits of its own
        follows(nats, "ORDERS", name)
        origin, mirror = (info(nats, "ORDERS", one) for one in (name, name + "_MIRROR"))
        kept = ("max_age", "max_bytes", "max_msgs", "max_msgs_per_subject", "storage", "compression", "discard", "allow_direct",
                "num_replicas", "allow_msg_ttl")
        expect(f"the mirror of {name} is in the standby with the origin's limits and messages",
               mirror["cluster"]["name"] == "west" and mirror["state"]["messages"] == origin["state"]["messages"] and
               all(origin["config"].get(key) == mirror["config"].get(key) for key in kept) and
               not any(mirror["config"].get(key) for key in ("subjects", "republish", "subject_transform", "sealed")), mirror, origin)

    journals = sorted(glob.glob(nats.env["XDG_STATE_HOME"] + "/farshore/runs/*-setup-*.jsonl"), key=os.path.getmtime)
    with open(journals[-1], encoding="utf-8") as file:
        text = file.read()
    lines = [json.loads(line) for line in text.splitlines()]
    expect("each request is in the journal", {line["subject"] for line in lines if line["kind"] == "intent"} >=
           {"$JS.API.STREAM.CREATE.R&D_MIRROR", "$JS.API.STREAM.CREATE.TAKEN_MIRROR"} and lines[-1]["result"] == "DONE", lines)
    copied = nats.api("ORDERS", "west", "STREAM.MSG.GET.FARSHORE_JOURNAL", {"last_by_subj": "farshore.journal." + lines[0]["run"]})
    expect("the journal is copied to FARSHORE_JOURNAL", base64.b64decode(copied["message"]["data"]).decode() in text)
    code, out = farshore(nats, "setup", "--mirrors")
    expect("then nothing is missing", code == 0 and "missing  " not in out, code, out)
    code, out = farshore(nats, "setup", "users")
    expect("the users are nsc commands", code == 0 and "add_user --account BILLING" in out and
           "add_user --account SYS" in out, code, out)


def create():
    with Strict({"east": 2, "west": 2, "arbiter": 1}) as nats:
        origins = add_origins(nats)
        nats.add_stream("BILLING", "east", "INVOICES", subjects=["invoices.>"])
        nats.add_stream("BILLING", "east", "TAKEN", subjects=["taken"])
        nats.add_stream("BILLING", "west", "TAKEN_MIRROR", subjects=["other"])
        own_streams(nats)
        client = nats.client("BILLING", "east")
        for name in (f"CACHE{number}" for number in range(256)):
            retry(name, lambda name=name: "config" in (client.request("$JS.API.STREAM.CREATE." + name, {
                "name": name, "storage": "memory", "placement": {"cluster": "east"}}) or {}))
        mirrors(nats, origins)

        use_accounts(nats, "STRICT")
        code, out = farshore(nats, "setup", "--yes")
        expect("a lock in an account without a login is refused too",
               code == 2 and "account ORDERS" in out and not names(nats, "STRICT"), code, out)
        for name in ("KV_FARSHORE_LOCK", "FARSHORE_LOCK_east", "FARSHORE_LOCK_west"):
            nats.api("ORDERS", "west", "STREAM.DELETE." + name)
        nats.kill("east")
        code, out = farshore(nats, "setup", "--yes")
        expect("with the primary dead, and max_bytes required, the streams are created",
               code == 0 and names(nats, "STRICT") == OWN, code, out)
        use_accounts(nats, "STRICT", "ORDERS")
        code, out = farshore(nats, "setup", "users")
        expect("the users are printed although the streams are dead",
               code == 0 and "--name farshore-operator-orders" in out and "are not all known" in out, code, out)


# ---- users ----

ACCOUNTS = {"SYS": "sys", "SHOP": "shop", "R&D's": "rnd"}  # and their stock users


class Configured(Testbed):
    """Accounts in the server configuration, into which the advice is merged."""

    advice = "accounts {\n" + "".join(f'  "{name}": {{\n    users: [\n    ]\n  }}\n' for name in ACCOUNTS) + "}\n"

    def server_config(self, region, name):
        accounts = self.advice
        for account, user in ACCOUNTS.items():
            head, tail = f'  "{account}": {{\n', "    users: [\n"
            jetstream = "" if account == "SYS" else "    jetstream: enabled\n"
            accounts = accounts.replace(head + tail, f"{head}{jetstream}{tail}      {{user: {user}, password: {user}}}\n")
        return super().server_config(region, name).replace(self.operator.server_config(), "system_account: SYS\n" + accounts)

    def client(self, account, where):
        login = ([ACCOUNTS[account]] if account in ACCOUNTS else
                 ["farshore-operator-farshore", self.env["FARSHORE_OPERATOR_FARSHORE_PASSWORD"]])
        return Client(self.ports[self.regions.get(where, [where])[0]]["client"], *login, headers=True)


def run(nats, verb, waive=(), retry_on=()):
    def ask(*words):
        return json.loads([line for line in farshore(nats, *words, "--json")[1].splitlines() if line.startswith("{")][-1])

    result = Retries(f"the {verb}", retry_on).run(
        lambda: ask("plan", verb), lambda plan, waivers: ask("run", verb, *waivers, "--confirm", plan["confirm"], "--reason", "a test"),
        waive)
    expect(f"{verb} ends DONE", result["result"] == "DONE", result)
    if result["result"] != "DONE":
        sys.exit(1)


def stop_keepers(nats):
    """A run leaves a keeper behind, which holds its journal in our folder open."""
    for link in glob.glob("/proc/[0-9]*/fd/*"):
        try:
            if os.readlink(link).startswith(nats.env["XDG_STATE_HOME"] + "/farshore/keepers/"):
                os.kill(int(link.split("/")[2]), KILL)
        except OSError:
            pass


def switch_to_advice(nats, more):
    def login(user):
        nats.env["PASSWORD_" + user] = user
        return f"{{user: {user}, password_env: PASSWORD_{user}}}"
    configure(nats, f"nats:\n  view: {login('sys')}\n  operator: {{sys: {login('sys')}, app: [{login('shop')}, {login('rnd')}]}}\n")
    code, nats.advice = farshore(nats, "setup", "users")
    expect("the users are server configuration", code == 0 and "accounts {" in nats.advice, code, nats.advice)
    for user, variable in re.findall(r'user: "(\S+)", password: \$(\w+)', nats.advice):
        os.environ[variable] = nats.env[variable] = "secret" + os.urandom(8).hex()
        write_private(f"{nats.dir}/{user}.password", nats.env[variable])
    for region in nats.regions:
        nats.kill(region, signal.SIGTERM)
    for region, (name,) in nats.regions.items():
        nats.launch(name, nats.server_config(region, name))
    nats.wait_for_meta_leader()
    configure(nats, re.sub(r"(?m)^# ", "", nats.advice[nats.advice.index("# nats:"):]), more)


def read_as_view(nats, key):
    """A direct get has no body, which Client.request() cannot send."""
    view = Client(nats.ports["west-n1"]["client"], "farshore-view", nats.env["FARSHORE_VIEW_PASSWORD"])
    view.send(f"PUB farshore.told.{key} {view.inbox}.1 0\r\n\r\n")
    while not (line := view.file.readline()).startswith(b"MSG"):
        assert line and not line.startswith(b"-ERR"), line
    return view.file.read(int(line.split()[-1])).decode()


def acknowledge_one(nats):
    """Gives the consumer an ack floor, so that a failover that keeps names has to move it there."""
    publish(nats, "SHOP", "east", "orders.new")
    client = nats.client("SHOP", "east")
    client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.ORDERS.worker {client.inbox}.1 0\r\n\r\n")
    while not (line := client.file.readline()).startswith((b"MSG", b"HMSG")):
        assert line and not line.startswith(b"-ERR"), line
    client.send(f"PUB {line.split()[3].decode()} 0\r\n\r\n")
    retry("the ack floor", lambda: nats.api("SHOP", "east", "CONSUMER.INFO.ORDERS.worker")["ack_floor"]["stream_seq"] == 1)
    client.close()


def mirrors_new_streams(nats):
    for account, region in (("SHOP", "east"), ("R&D's", "west")):
        nats.add_stream(account, region, "NEW", subjects=["new.>"])
        retry(f"the observer's mirror in {account}", lambda account=account: "NEW_MIRROR" in names(nats, account))


def users(keeps_names=False):
    streams = (("SHOP", "ORDERS", "orders.new"), ("R&D's", "IDEAS", "ideas.new"))
    with Configured(accounts=(), has_tls=False) as nats:
        nats.add_stream("SHOP", "east", "ORDERS", subjects=["orders.>", 'odd."a,b"'])
        nats.add_stream("R&D's", "east", "IDEAS", subjects=["ideas.*"])
        nats.api("SHOP", "east", "CONSUMER.DURABLE.CREATE.ORDERS.worker",
                 {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
        switch_to_advice(nats, "failover: {keep_names: true}\ncopies: {auto_mirror: [SHOP/N*, R&D's/N*]}\n" if keeps_names else "")
        if keeps_names and nats.monitor("east-n1", "varz")["version"].startswith("2.9."):
            print("skipped: streams cannot keep their names before 2.10")
            sys.exit(77)
        acknowledge_one(nats)
        publish(nats, "R&D's", "east", "ideas.new")
        code, out = farshore(nats, "setup", "--yes", "--mirrors", *(["--tail-mirrors"] if keeps_names else []))
        expect("setup works with the least-privilege users", code == 0 and out.count("created  ") == (8 if keeps_names else 6), code, out)
        with open(os.path.join(nats.dir, "watch.out"), "w+", encoding="utf-8") as log:
            observer = start(nats, "observe", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            wall = start(nats, "wall", "--plain", stdout=log, stderr=log)
            try:
                nats.wait_until_saved("ORDERS", "IDEAS", "worker", who="FARSHORE")
                code, out = farshore(nats, "status", "--verbose")
                expect("status works", code <= 1 and "IDEAS_MIRROR" in out, code, out)
                checks = {one["id"]: one for one in json.loads(farshore(nats, "check", "--json")[1])["checks"]}
                expect("check accepts the logins", checks["logins"]["result"] == "GO", checks["logins"])

                nats.kill("west")  # the next messages reach no mirror, so that the failback has to copy them
                for account, _, subject in streams:
                    publish(nats, account, "east", subject)
                nats.kill("east")
                nats.start("west")
                # G7: the observer could not save while west was down, so its configs may count as outdated until it has again.
                run(nats, "failover", waive=["G4"], retry_on=(*AFTER_LOSS, "G7", "G11"))
                if keeps_names:
                    worker = nats.api("SHOP", "west", "CONSUMER.INFO.ORDERS.worker")
                    expect("the consumer has its deliver policy and its ack floor",
                           (worker["config"]["deliver_policy"], worker["num_pending"]) == ("all", 0), worker)
                log.seek(0)
                expect("the wallboard runs, and saw the outage", wall.poll() is None and "DOWN" in log.read())
                values = [read_as_view(nats, key) for key in ("run", "lock")]
                expect("its user can read the run and the lock", all("-failover" in value for value in values), values)
                expect("its user can read the observer's state", '"past_stream"' in read_as_view(nats, "state.streams"))
                nats.start("east")
                run(nats, "failback", retry_on=AFTER_RESTART)
                for account, stream, subject in streams:
                    ack = nats.client(account, "east").request(subject, {})
                    state = nats.client(account, "east").request("$JS.API.STREAM.INFO." + stream, {})["state"]
                    expect(f"{stream} has both messages, and takes a third",
                           ack == {"stream": stream, "seq": state["last_seq"]} and state["messages"] == 3, (ack, state))
                if keeps_names:
                    mirrors_new_streams(nats)
            finally:
                for process in (observer, wall):
                    process.kill()
                    process.wait()
                stop_keepers(nats)
        violations = set()
        for name in nats.ports:
            with open(os.path.join(nats.dir, name + ".log"), encoding="utf-8") as file:
                violations |= {line.partition("Violation")[2] for line in file if "Violation" in line}
        violations -= {' - Subject "new.farshore-probe"\n'}  # the users were printed before those streams existed
        expect("no server logged a permissions violation", not violations, violations)


{"create": create, "users": users, "names": lambda: users(keeps_names=True)}[sys.argv[2]]()
sys.exit(1 if failed else 0)
