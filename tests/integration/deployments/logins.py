#!/usr/bin/env python3
"""Listeners and logins that need more than a URL and a password, and the roles that `config init` finds.

usage: logins.py FARSHORE
"""
import base64
import contextlib
import json
import os
import re
import subprocess
import threading
import types

import nkeys
from checks import expect
from operator_mode import Certificates, write_context
from servers import Client
from testbed import ACCOUNTS, login, run
from without_proc import WITHOUT_PROC, can_hide_proc

ONLY_SYSTEM_USERS = 'accounts {"$SYS" {users: [{user: sys, password: sys}, {user: view, password: view}]}}'
ANONYMOUS = {"anonymous": True}
UNLIMITED = {"subs": -1, "data": -1, "payload": -1}
PREFIX = "_INBOX_UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4"  # with a user's public key
ROLES = {"west": "primary", "east": "standby", "central": "arbiter"}
OBSERVE_WITHOUT_TRACES = ["orders.farshore-probe", "$SYS.REQ.USER.INFO", "$KV.FARSHORE_STATE.>", "$JS.API.DIRECT.GET.>",
                          "$JS.API.STREAM.INFO.*"]


def streams_in_the_default_account(scenario):
    scenario.super_cluster(accounts=ONLY_SYSTEM_USERS)
    scenario.add_buckets(scenario.client(None, "west"), "west")
    scenario.configure(nats={"observe": ANONYMOUS, "operator": {"sys": login("sys"), "app": ANONYMOUS}})
    logins = scenario.checks()["logins"]
    expect("anonymous observe and operator.app logins work", logins["result"] == "GO", logins)


def roles_do_not_follow_the_alphabet(scenario):
    url = f"nats://127.0.0.1:{scenario.ports['west-n1']['client']}"
    result = scenario.farshore("config", "init", "--url", url, "--user", "view", "--password-env", "PASSWORD_VIEW")
    expect("config init writes a configuration", os.path.exists(scenario.config), result.stdout)
    with open(scenario.config, encoding="utf-8") as file:
        roles = dict(re.findall(r'- name: "(\w+)".*\n *role: (\w+)', file.read()))
    expect("the roles follow the origin and its mirror", roles == ROLES, roles)
    os.remove(scenario.config)


def config_init_uses_the_inbox_prefix(scenario):
    write_context(scenario.env["XDG_CONFIG_HOME"], "prefixed-sys", [f"nats://127.0.0.1:{scenario.ports['east-n1']['client']}"],
                  user="prefixed-sys", password="sys", inbox_prefix=PREFIX)
    result = scenario.farshore("config", "init", "--context", "prefixed-sys")
    expect("config init finds the regions", result.returncode == 0 and "central" in result.stdout, result.stdout)


def the_system_account_needs_no_login(scenario):
    scenario.configure(ROLES, {"view": ANONYMOUS, "observe": login("app"), "operator": {"sys": ANONYMOUS, "app": login("app")}})
    logins = scenario.checks()["logins"]
    expect("anonymous view and operator.sys logins work", logins["result"] == "GO", logins)


def a_long_inbox_prefix_works_for_a_run(scenario):
    def use(user):
        write_context(scenario.env["XDG_CONFIG_HOME"], user, [], user=user, password="app", inbox_prefix=PREFIX)
        scenario.configure(ROLES, {"operator": {"sys": login("sys"), "app": {"context": user}}})

    use("shallow")
    logins = scenario.checks()["logins"]
    expect("check finds a login that may not subscribe to a run's inbox", logins["result"] == "STOP" and
           PREFIX + ".farshore." in json.dumps(logins), logins)
    use("prefixed")
    result = scenario.execute(scenario.json("plan", "leader"))
    expect("a run takes the lock and ends DONE", result.returncode == 0, result.stdout)


def probes_without_the_right_to_trace(scenario):
    """The observe users of releases up to 0.7.0 may not publish to the destination of a trace."""
    scenario.configure(ROLES, {"observe": {**login("observe"), "user": "observe-no-trace"}})
    for when in ("without", "with"):
        for _ in range(3):
            metrics = scenario.farshore("status", "--prometheus").stdout.splitlines()
            found = [line for line in metrics if line.startswith("farshore_write_rtt_seconds")]
            expect(f"{when} an observer, status has the round trip through each region", len(found) == 3, found)
        if when == "without":
            scenario.observe()


def restricted_logins(scenario):
    def user(name, password, **permissions):
        return f"{{user: {name}, password: {password}, permissions: {json.dumps(permissions)}}}, "

    system = user("prefixed-sys", "sys", subscribe=PREFIX + ".>")
    app = (user("prefixed", "app", subscribe=PREFIX + ".>") + user("shallow", "app", subscribe=PREFIX + ".*.*")
           + user("observe-no-trace", "observe", publish=OBSERVE_WITHOUT_TRACES))
    accounts = ACCOUNTS.replace("{user: view,", system + "{user: view,").replace("{user: app,", app + "{user: app,")
    scenario.super_cluster(dict.fromkeys(ROLES, 1), accounts=accounts + "no_auth_user: sys")
    client = scenario.client("app", "west")
    client.add("ORDERS", "west", subjects=["orders.>"])
    client.add("ORDERS_DR", "east", mirror={"name": "ORDERS"})
    client.publish("orders.a", 1)
    client.wait_for_sequence("ORDERS_DR", 1)
    scenario.move_meta_leader("west")
    roles_do_not_follow_the_alphabet(scenario)
    config_init_uses_the_inbox_prefix(scenario)
    scenario.add_buckets(client, "east")
    the_system_account_needs_no_login(scenario)
    a_long_inbox_prefix_works_for_a_run(scenario)
    probes_without_the_right_to_trace(scenario)


class Callout:
    """An operator whose account AUTH calls out. The service puts the right password or token into the system account."""

    def __init__(self, folder):
        self.folder = folder
        operator, self.system, self.auth, service = map(nkeys.Key, ("operator", "account", "account", "user"))
        limits = {"limits": {**UNLIMITED, "conn": -1, "leaf": -1, "imports": -1, "exports": -1, "wildcards": True}}
        calls_out = {"authorization": {"auth_users": [service.public], "allowed_accounts": [self.system.public]}}
        accounts = {self.system.public: operator.claim(self.system, "SYS", limits),
                    self.auth.public: operator.claim(self.auth, "AUTH", {**limits, **calls_out})}
        self.config = (f"operator: {operator.claim(operator, 'operator', {})}\nsystem_account: {self.system.public}\n"
                       f"resolver: MEMORY\nresolver_preload: {json.dumps(accounts)}")
        self.service_creds = self.write_creds("service", service, UNLIMITED)
        self.sentinel = self.write_creds("sentinel", nkeys.Key("user"), {**UNLIMITED, "pub": {"deny": [">"]}})

    def write_creds(self, name, key, claims):
        path = os.path.join(self.folder, name + ".creds")
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
            file.write(nkeys.creds(self.auth.claim(key, name, claims), key.seed))
        return path

    def respond(self, token):
        request = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["nats"]
        given = request["connect_opts"]
        verdict = {"error": "wrong password or token"}
        if (given.get("user"), given.get("pass")) == ("view", "view") or given.get("auth_token") == "view":
            verdict = {"jwt": self.system.claim(types.SimpleNamespace(public=request["user_nkey"], kind="user"), "view", UNLIMITED)}
        claims = {"iss": self.auth.public, "sub": request["user_nkey"], "aud": request["server_id"]["id"],
                  "nats": {**verdict, "type": "authorization_response", "version": 2}}
        body = ".".join(nkeys.b64(json.dumps(part).encode()) for part in ({"typ": "JWT", "alg": "ed25519-nkey"}, claims))
        return body + "." + nkeys.b64(self.auth.sign(body.encode()))

    def serve(self, client):
        with contextlib.suppress(OSError):
            while words := client.file.readline().split():
                if words[0] == b"PING":
                    client.send("PONG\r\n")
                elif words[0] == b"MSG":
                    response = self.respond(client.file.read(int(words[-1]) + 2).decode().strip())
                    client.send(f"PUB {words[3].decode()} {len(response)}\r\n{response}\r\n")

    def start(self, port):
        client = Client(port, creds=self.service_creds, timeout=300)
        client.send("SUB $SYS.REQ.USER.AUTH 2\r\n")
        threading.Thread(target=self.serve, args=(client,), daemon=True).start()


def an_auth_callout_gets_the_password_or_token(scenario, callout):
    context = os.path.join(scenario.dir, "context.json")
    with open(context, "w", encoding="utf-8") as file:
        json.dump({"creds": callout.sentinel, "user": "view", "password": "view"}, file)
    creds = {"creds_file": callout.sentinel}
    for title, view, state in (("creds alone are refused", creds, False),
                               ("creds with a user and password connect", {**creds, **login("view")}, True),
                               ("creds with a token connect", {**creds, "token_env": "PASSWORD_VIEW"}, True),
                               ("a context with creds and a password connects", {"context": context}, True)):
        scenario.configure({"east": "primary"}, nats={"view": view, "observe": None, "operator": None})
        output = scenario.farshore("status", "--json", "--for", "5s").stdout
        expect(title, ('"connection":"up"' in output) == state and '"connection":' in output, output[:900])


def signed_logins_need_no_proc(scenario, callout):
    if not can_hide_proc():
        print("SKIP cannot hide /proc here")
        return
    key = nkeys.Key("user")
    seed = os.path.join(scenario.dir, "plain.nk")
    with open(os.open(seed, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
        file.write(key.seed)
    scenario.server("west", accounts=f"accounts {{SYS {{users: [{{nkey: {key.public}}}]}}}}\nsystem_account: SYS")
    for region, view in (("east", {"creds_file": callout.service_creds}), ("west", {"nkey_file": seed})):
        scenario.configure({region: "primary"}, nats={"view": view, "observe": None, "operator": None})
        done = subprocess.run([*WITHOUT_PROC, scenario.program, "--config", scenario.config, "status", "--json", "--for", "5s"],
                              env=scenario.env, capture_output=True, text=True, timeout=120, check=False)
        expect(f"{next(iter(view))} connects", '"connection":"up"' in done.stdout, done.stdout[:900] + done.stderr)


def status_over_tls(scenario, region, tls, ca, host):
    port = scenario.ports[scenario.server(region, tls)]["client"]
    scenario.configure({region: "primary"}, {"urls": [f"tls://{host}:{port}"], "tls": {"ca": ca}, "observe": None, "operator": None})
    return scenario.json("status", "--for", "8s")["regions"][0]


def the_server_name_selects_a_certificate(scenario, ours):
    cert, key = scenario.dir + "/default.pem", scenario.dir + "/default.key"
    nkeys.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
                  "-subj", "/CN=default", "-CA", ours.ca, "-CAkey", scenario.dir + "/ca.key", "-keyout", key, "-out", cert,
                  "-addext", "subjectAltName=DNS:other.test")
    tls = f'tls {{certs: [{{cert_file: "{cert}", key_file: "{key}"}}, {{cert_file: "{ours.cert}", key_file: "{ours.key}"}}]}}'
    region = status_over_tls(scenario, "north", tls, ours.ca, "localhost")
    expect("the second certificate is chosen by its name", region["servers_up"] == 1, region["connection_reason"])


def a_handshake_first_listener_is_named(scenario, ours):
    region = status_over_tls(scenario, "south", ours.server_config("handshake_first: true"), ours.ca, "127.0.0.1")
    expect("the reason is the TLS handshake", "TLS handshake first" in (region["connection_reason"] or ""), region["connection_reason"])


def single_servers(scenario):
    """Each region is one server with another kind of listener or login."""
    callout, certificates = Callout(scenario.dir), Certificates(scenario.dir)
    callout.start(scenario.ports[scenario.server("east", accounts=callout.config + "\nauthorization {timeout: 10}")]["client"])
    an_auth_callout_gets_the_password_or_token(scenario, callout)
    signed_logins_need_no_proc(scenario, callout)
    the_server_name_selects_a_certificate(scenario, certificates)
    a_handshake_first_listener_is_named(scenario, certificates)


run(streams_in_the_default_account, restricted_logins, single_servers)
