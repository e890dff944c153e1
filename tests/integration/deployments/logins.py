#!/usr/bin/env python3
"""Logins that are not one credential: none at all, and sentinel creds with a password or token for an auth callout.
Also creds and an nkey without /proc.

usage: logins.py FARSHORE
"""
import base64
import contextlib
import json
import os
import subprocess
import threading
import types

import nkeys
from scenario import ACCOUNTS, login, run
from servers import Client, check
from without_proc import WITHOUT_PROC, can_hide_proc

ONLY_SYSTEM_USERS = 'accounts {"$SYS" {users: [{user: sys, password: sys}, {user: view, password: view}]}}'
ANONYMOUS = {"anonymous": True}
UNLIMITED = {"subs": -1, "data": -1, "payload": -1}


def streams_in_the_default_account(scenario):
    scenario.super_cluster(accounts=ONLY_SYSTEM_USERS)
    scenario.add_buckets(scenario.client("west", None), "west")
    scenario.configure(nats={"observe": ANONYMOUS, "operator": {"sys": login("sys"), "app": ANONYMOUS}})
    logins = scenario.checks()["logins"]
    check("anonymous observe and operator.app logins work", logins["result"] == "GO", logins)


def the_system_account_needs_no_login(scenario):
    accounts = "accounts {SYS {users: [{user: sys, password: sys}]}\nAPP {jetstream: enabled, users: [{user: app, password: app}]}}"
    scenario.super_cluster(accounts=accounts + "\nsystem_account: SYS\nno_auth_user: sys")
    scenario.add_buckets(scenario.client("west"), "west")
    scenario.configure(nats={"view": ANONYMOUS, "observe": login("app"), "operator": {"sys": ANONYMOUS, "app": login("app")}})
    logins = scenario.checks()["logins"]
    check("anonymous view and operator.sys logins work", logins["result"] == "GO", logins)


def probes_with_the_permissions_of_0_2_0(scenario):
    """That release's observe user may send neither CONNZ nor STREAM.INFO, so `view` looks for subscribers first."""
    allowed = ["orders.farshore-probe", "$SYS.REQ.USER.INFO", "$KV.FARSHORE_STATE.>", "$JS.API.DIRECT.GET.>"]
    scenario.standard(accounts=ACCOUNTS.replace("password: observe", f"password: observe, permissions: {{publish: {json.dumps(allowed)}}}"))
    scenario.mirrored("ORDERS")
    for when in ("without", "with"):
        for _ in range(3):
            metrics = scenario.farshore("status", "--prometheus").stdout.splitlines()
            found = [line for line in metrics if line.startswith("farshore_write_rtt_seconds")]
            check(f"{when} an observer, status has the round trip through each region", len(found) == 3, found)
        if when == "without":
            scenario.observe()


class Callout:
    """An operator whose account AUTH calls out. The service puts the right password or token into the system account."""

    def __init__(self, folder):
        self.folder = folder
        operator, self.system, self.auth, service = (nkeys.Key(folder, *key) for key in (
            ("operator", "operator"), ("system", "account"), ("auth", "account"), ("service", "user")))
        limits = {"limits": {**UNLIMITED, "conn": -1, "leaf": -1, "imports": -1, "exports": -1, "wildcards": True}}
        calls_out = {"authorization": {"auth_users": [service.public], "allowed_accounts": [self.system.public]}}
        accounts = {self.system.public: operator.claim(self.system, "SYS", limits),
                    self.auth.public: operator.claim(self.auth, "AUTH", {**limits, **calls_out})}
        self.config = (f"operator: {operator.claim(operator, 'operator', {})}\nsystem_account: {self.system.public}\n"
                       f"resolver: MEMORY\nresolver_preload: {json.dumps(accounts)}")
        self.service_creds = self.write_creds("service", service, UNLIMITED)
        self.sentinel = self.write_creds("sentinel", nkeys.Key(folder, "sentinel", "user"), {**UNLIMITED, "pub": {"deny": [">"]}})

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


def an_auth_callout_gets_the_password_or_token(scenario):
    callout = Callout(scenario.dir)
    scenario.server("east", accounts=callout.config + "\nauthorization {timeout: 10}")
    callout.start(scenario.ports["east-n1"])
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
        check(title, ('"connection":"up"' in output) == state and '"connection":' in output, output[:900])


def signed_logins_need_no_proc(scenario):
    if not can_hide_proc():
        print("SKIP cannot hide /proc here")
        return
    callout = Callout(scenario.dir)
    key = nkeys.Key(scenario.dir, "plain", "user")
    seed = os.path.join(scenario.dir, "plain.nk")
    with open(os.open(seed, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
        file.write(key.seed)
    for region, accounts, view in (
            ("east", callout.config, {"creds_file": callout.service_creds}),
            ("west", f"accounts {{SYS {{users: [{{nkey: {key.public}}}]}}}}\nsystem_account: SYS", {"nkey_file": seed})):
        scenario.server(region, accounts=accounts)
        scenario.configure({region: "primary"}, nats={"view": view, "observe": None, "operator": None})
        done = subprocess.run([*WITHOUT_PROC, scenario.program, "--config", scenario.config, "status", "--json", "--for", "5s"],
                              env=scenario.env, capture_output=True, text=True, timeout=120, check=False)
        check(f"{next(iter(view))} connects", '"connection":"up"' in done.stdout, done.stdout[:900] + done.stderr)


run(streams_in_the_default_account, the_system_account_needs_no_login,
    since_2_10=(probes_with_the_permissions_of_0_2_0, an_auth_callout_gets_the_password_or_token, signed_logins_need_no_proc))
