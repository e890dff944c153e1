"""Listeners and logins that need more than a URL and a password, and the roles that `config init` finds.

Usage: connections.py FARSHORE
"""
import json
import os
import re

from nkeys import openssl
from operator_mode import Certificates, retry, write_context
from scenario import ACCOUNTS, login, run
from servers import check

PREFIX = "_INBOX_UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4"  # with a user's public key


def is_older_than_2_10(scenario):
    return "-2.9." in scenario.servers.path


def status_over_tls(scenario, tls, ca, host):
    scenario.super_cluster({"east": 1}, tls)
    scenario.configure({"east": "primary"}, {"urls": [f"tls://{host}:{scenario.ports['east-n1']}"], "tls": {"ca": ca},
                                             "observe": None, "operator": None})
    return scenario.json("status", "--for", "8s")["regions"][0]


def the_server_name_selects_a_certificate(scenario):
    if is_older_than_2_10(scenario):
        print("servers before 2.10 have one certificate")
        return
    ours = Certificates(scenario.dir)
    cert, key = scenario.dir + "/default.pem", scenario.dir + "/default.key"
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=default",
            "-CA", ours.ca, "-CAkey", scenario.dir + "/ca.key", "-keyout", key, "-out", cert, "-addext", "subjectAltName=DNS:other.test")
    tls = f'tls {{certs: [{{cert_file: "{cert}", key_file: "{key}"}}, {{cert_file: "{ours.cert}", key_file: "{ours.key}"}}]}}'
    region = status_over_tls(scenario, tls, ours.ca, "localhost")
    check("the second certificate is chosen by its name", region["servers_up"] == 1, region["connection_reason"])


def a_handshake_first_listener_is_named(scenario):
    if is_older_than_2_10(scenario):
        print("servers before 2.10 have no handshake_first")
        return
    ours = Certificates(scenario.dir)
    region = status_over_tls(scenario, ours.server_config("handshake_first: true"), ours.ca, "127.0.0.1")
    check("the reason is the TLS handshake", "TLS handshake first" in (region["connection_reason"] or ""), region["connection_reason"])


def a_long_inbox_prefix_works_for_a_run(scenario):
    users = "".join(f'{{user: {name}, password: app, permissions: {{subscribe: "{PREFIX}.{rest}"}}}}, '
                    for name, rest in (("prefixed", ">"), ("shallow", "*.*")))
    scenario.standard(accounts=ACCOUNTS.replace("{user: app,", users + "{user: app,"))
    scenario.move_meta_leader("east")

    def use(user):
        write_context(scenario.env["XDG_CONFIG_HOME"], user, [], user=user, password="app", inbox_prefix=PREFIX)
        scenario.configure(nats={"operator": {"sys": login("sys"), "app": {"context": user}}})

    use("shallow")
    logins = scenario.checks()["logins"]
    check("check finds a login that may not subscribe to a run's inbox", logins["result"] == "STOP" and
          PREFIX + ".farshore." in json.dumps(logins), logins)
    use("prefixed")
    result = scenario.execute(scenario.json("plan", "leader"))
    check("a run takes the lock and ends DONE", result.returncode == 0, result.stdout)


def config_init_uses_the_inbox_prefix(scenario):
    user = f'{{user: prefixed, password: sys, permissions: {{subscribe: "{PREFIX}.>"}}}}, '
    scenario.super_cluster(accounts=ACCOUNTS.replace("{user: view,", user + "{user: view,"))
    write_context(scenario.env["XDG_CONFIG_HOME"], "prefixed", [f"nats://127.0.0.1:{scenario.ports['east-n1']}"],
                  user="prefixed", password="sys", inbox_prefix=PREFIX)
    scenario.move_meta_leader("west")
    result = scenario.farshore("config", "init", "--context", "prefixed")
    check("config init finds the regions", result.returncode == 0 and "arbiter" in result.stdout, result.stdout)


def roles_do_not_follow_the_alphabet(scenario):
    scenario.super_cluster({"west": 1, "east": 1, "central": 1})
    client = scenario.client("west")
    client.add("PLAIN", "west", subjects=["plain.>"])
    client.add("PLAIN_DR", "east", mirror={"name": "PLAIN"})
    url = f"nats://127.0.0.1:{scenario.ports['west-n1']}"
    retry("a configuration", lambda: scenario.farshore("config", "init", "--url", url, "--user", "view", "--password-env", "PASSWORD_VIEW")
          and os.path.exists(scenario.config))
    with open(scenario.config, encoding="utf-8") as file:
        roles = dict(re.findall(r'- name: "(\w+)".*\n *role: (\w+)', file.read()))
    check("the roles follow the origin and its mirror", roles == {"west": "primary", "east": "standby", "central": "arbiter"}, roles)


run(the_server_name_selects_a_certificate, a_handshake_first_listener_is_named, a_long_inbox_prefix_works_for_a_run,
    config_init_uses_the_inbox_prefix, roles_do_not_follow_the_alphabet)
