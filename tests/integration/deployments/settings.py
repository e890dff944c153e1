"""The table of settings against the fields of nats-server, and `check` and a failover where the regions differ.

Usage: settings.py FARSHORE

The table is read from tests/fixtures/setting_fields.txt, which a unit test keeps equal to the source.
"""
import contextlib
import json
import pathlib
import re

import nkeys
from approval_console import Console
from checks import check, expect, retry
from guards import AFTER_LOSS
from operator_mode import Operator
from servers import Client, free_ports, server_path, server_version
from testbed import ACCOUNTS, SMALLEST, Testbed, run

FIELDS = pathlib.Path(__file__).resolve().parents[2] / "fixtures/setting_fields.txt"
# Each table's heading, and the type in nats-server's source.
TYPES = {"Servers: VARZ": "Varz", "Servers: JSZ": "JSInfo", "Accounts: ACCOUNTZ": "AccountInfo", "Accounts: JSZ": "AccountDetail",
         "Accounts: JetStream": "JetStreamAccountStats", "Streams": "StreamConfig", "Consumers": "ConsumerConfig"}


# ---- the table ----

def read_tables():
    """{heading: the fields that servers report}"""
    sections = (section.splitlines() for section in FIELDS.read_text(encoding="utf-8").split("# ")[1:])
    tables = {heading: set(fields) for heading, *fields in sections}
    tables["Servers: JSZ"] |= {"account_details", *(field.removeprefix("jetstream.") for field in tables["Servers: VARZ"]
                                                     if field.startswith(("jetstream.config.", "jetstream.limits.")))}
    return tables


def find_lacking(table, value, path=""):
    """The paths in a JSON value that the table has no rule for."""
    if path in table:
        return set()
    if not any(field.startswith(path + "." if path else "") for field in table):
        return {path}
    members = value.items() if isinstance(value, dict) else ()
    return {found for key, member in members for found in find_lacking(table, member, f"{path}.{key}".lstrip("."))}


def read_go_types(folders):
    """{struct's name: [(its member's JSON name, or "" if it is embedded; that member's type)]}"""
    types = {}
    for path in (path for folder in folders for path in folder.glob("*.go") if not path.name.endswith("_test.go")):
        for name, body in re.findall(r"(?ms)^type (\w+) struct \{(.*?)^\}", path.read_text(encoding="utf-8")):
            prefix = "" if path.parent.name == "server" else "jwt."
            members = re.findall(r'(?m)^\t(?:\w+ +)?\*?(\S+) +`json:"(\w+)', body)
            embedded = re.findall(r'(?m)^\t\*?([\w.]+)(?: +`json:",.*| *//.*)?$', body)
            types[prefix + name] = [(key, prefix + kind) for kind, key in members] + [("", prefix + kind) for kind in embedded]
    return types


def build_example(types, name, depth=0):
    """A JSON value that has every member of the Go type."""
    value = {}
    for key, kind in types.get(name, ()) if depth < 8 else ():
        member = build_example(types, kind, depth + 1)
        value.update({key: member} if key else member)
    return value


def compare_with_the_source(tables):
    """A server leaves out the fields that are not set, so only its source has all. scripts/servers keeps that."""
    modules = pathlib.Path(server_path()).resolve().parent / ".go" / "mod" / "github.com" / "nats-io"
    source = modules / "nats-server" / ("v2@v%d.%d.%d" % server_version()[:3])
    if not source.is_dir():
        print(f"the source of this server is not in {source}: only its replies are compared")
        return
    jwt = re.search(r"nats-io/jwt/(v2) (\S+)", (source / "go.mod").read_text(encoding="utf-8"))
    types = read_go_types([source / "server", modules / "jwt" / "@".join(jwt.groups())])
    for heading, name in TYPES.items():
        example = build_example(types, name)
        lacking = find_lacking(tables[heading], example)
        expect(f"the table has each of the {len(example)} members of {name}", example and not lacking, lacking)


def find_accepted(client, subject, wrap):
    """Tries every JSON name in the server's program. A strict server names an unknown field in its error."""
    names = {name.decode() for name in re.findall(rb'json:"([a-z][a-z0-9_]*)[,"]', pathlib.Path(server_path()).read_bytes())}
    return {name for name in names if "unknown field" not in client.request(subject, wrap({name: None}))["error"]["description"]}


def the_table_has_every_field(site):
    tables, operator = read_tables(), Operator(site.dir)
    app = operator.account("APP")
    ports = free_ports(3)
    listeners = 'mqtt {listen: "127.0.0.1:%d"}\nwebsocket {listen: "127.0.0.1:%d", no_tls: true}\nleafnodes {listen: "127.0.0.1:%d"}'
    port = site.ports[site.server("east", listeners % tuple(ports), accounts=operator.server_config())]["client"]
    system, client = Client(port, creds=operator.system.creds), Client(port, creds=app.creds)
    stream = client.request_ok("$JS.API.STREAM.CREATE.A", {"name": "A"})
    consumer = client.request_ok("$JS.API.CONSUMER.DURABLE.CREATE.A.c", {"stream_name": "A", "config": {"durable_name": "c"}})
    jsz = system.request_ok("$SYS.REQ.SERVER.PING.JSZ", {"accounts": True})["data"]
    replies = (system.request_ok("$SYS.REQ.SERVER.PING.VARZ", {})["data"], jsz,
               system.request_ok("$SYS.REQ.SERVER.PING.ACCOUNTZ", {"account": app.key})["data"]["account_detail"],
               jsz["account_details"][0], client.request_ok("$JS.API.INFO", {}), stream["config"], consumer["config"])
    for heading, reply in zip(TYPES, replies, strict=True):
        expect(f"{heading}: the table has every field that is reported", not (lacking := find_lacking(tables[heading], reply)), lacking)
    expect("a field without a rule is found", find_lacking(tables["Servers: VARZ"], {"mqtt": {"new": 1}}) == {"mqtt.new"})
    if server_version()[:2] >= (2, 12):  # both requests are refused in any case, for the stream's name
        for heading, subject, wrap in (("Streams", "$JS.API.STREAM.CREATE.B", lambda config: config),
                                       ("Consumers", "$JS.API.CONSUMER.CREATE.B", lambda config: {"stream_name": "A", "config": config})):
            accepted = find_accepted(client, subject, wrap) - {"pedantic"}  # an option of the request
            expect(f"{heading}: the table has each of the {len(accepted)} fields that are accepted",
                   len(accepted) > 30 and accepted <= tables[heading], accepted - tables[heading])
    compare_with_the_source(tables)


# ---- differences ----

def find_items(checks, name, result):
    return " | ".join(f"{item['name']}: {item['evidence']}" for item in checks[name]["items"] if item["result"] == result)


def restart(site, region, config):
    name = site.regions[region][0]
    site.stop(name)
    site.launch(name, config)
    site.wait_until_listening(name)
    site.wait_until_joined(list(site.ports))


def differences(site):
    shared = ACCOUNTS.replace("OTHER {", "OTHER {exports: [{stream: news}], ").replace(
        "APP {", "APP {imports: [{stream: {account: OTHER, subject: news}}], ")
    east, west = site.standard(accounts=shared)
    site.mirrored("A", 1)
    checks = site.checks()
    expect("equal regions have no difference", checks["settings"]["result"] == "GO" and not checks["settings"]["items"], checks["settings"])
    expect("their logins are checked", (checks["logins"]["result"], checks["logins"]["check"]) == ("GO", "CHECKED"), checks["logins"])
    expect("a limit in the configuration is not", (checks["limits"]["result"], checks["limits"]["check"]) == ("GO", "NOT_CHECKED"),
           checks["limits"])

    east.update("A", allow_direct=True)
    east.send("SUB $SYS.REQ.USER.AUTH 7\r\n")
    with site.client("other", "east") as monitor:
        monitor.send("SUB > 7\r\n")
        smaller = ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_file: 100MB}")
        restart(site, "west", site.own_config("west", "west-n1", 'limits {duplicate_window: "1m"}') + site.links_config("west", "west-n1")
                + smaller + "max_payload: 64KB\n")
        with site.client("app", "west") as west:
            west.info("A_MIRROR")
        checks = site.checks()
    warnings = find_items(checks, "settings", "WARN")
    for part in ("west: max_payload is 64", 'account/APP: imports has "stream news OTHER', "account/APP: reserved_storage is 100",
                 "APP/A_MIRROR: allow_direct is false"):
        expect(f"a warning has {part}", part in warnings, warnings)
    stops = find_items(checks, "logins", "STOP")
    expect("a callout in the primary is a STOP, and a wildcard subscriber is none",
           stops == "account/APP: its auth callout service is connected only to east", stops)
    if server_version()[:2] >= (2, 11):
        expect("the default duplicate window does not fit", "APP/A: has the duplicate_window 2m" in find_items(checks, "limits", "STOP"),
               checks["limits"])


class CachingStandby(Testbed):
    """Only east has a full resolver."""

    def login_config(self, region, passwords=None):
        kind = "full" if region == "east" else "cache"
        return self.operator.server_config().replace("resolver: MEMORY", f'resolver {{type: {kind}, dir: "{self.dir}/jwt-{region}"}}')


def resolvers_and_the_limit_in_a_jwt(scenario):
    with CachingStandby(SMALLEST, {"SHOP": {"conn": 40}}, has_tls=False, farshore=scenario.program) as site:
        site.add_stream("SHOP", "east", "A", subjects=["a"])
        site.add_stream("SHOP", "west", "A_MIRROR", mirror={"name": "A"})
        site.configure()
        with contextlib.ExitStack() as pods:
            for _ in range(20):
                pods.enter_context(site.client("SHOP", "east"))
            checks = site.checks()
        expect("the cache depends on the primary", "only east has a full" in find_items(checks, "logins", "WARN"), checks["logins"])
        expect("20 pods need more than 40 connections", "its limit is 40" in find_items(checks, "limits", "WARN"), checks["limits"])
        expect("one JWT has no difference", (checks["settings"]["result"], checks["settings"]["items"]) == ("GO", []), checks["settings"])


# ---- logins during the outage ----

def a_silent_callout_is_named(site):
    for region, timeout_s in (("east", 2), ("west", 30)):  # with the second, the server's first PING comes before its reply
        site.server(region, "authorization {timeout: %d, auth_callout {issuer: %s, auth_users: [other], account: OTHER}}"
                    % (timeout_s, nkeys.Key("account").public))
    site.configure()
    status = site.json("status", "--for", "6s")
    for region in status["regions"]:
        expect(f"the reason in {region['name']} is the callout", "auth callout" in (region["connection_reason"] or ""), region)
    expect("NEXT is to restore it", "restore the auth callout service" in json.dumps(status["next"]), status["next"])
    lack = site.json("plan", "failover", "--for", "6s")["lack"]
    expect("the plan does not blame the connection", "auth callout" in lack and "connection" not in lack, lack)


def connect_pods(site, region, pods):
    with contextlib.suppress(ConnectionError):
        while len(pods) < 24:
            pods.append(site.client("app", region))
    return len(pods) == 24


def limit_connections(site):
    """Returns a client in west, and the pods in east."""
    _, west = site.standard(accounts=ACCOUNTS.replace("APP {", "APP {limits: {max_connections: 40}, "))
    site.mirrored("A", 3)
    site.move_meta_leader("west")
    old = []
    check("the pods fit", connect_pods(site, "east", old))
    site.observe()
    return west, old


def lose_east(site):
    """Returns the pods that could connect to west."""
    new = []
    site.lose("east")
    check("not all can connect to the standby", not connect_pods(site, "west", new), len(new))
    return new


def an_armed_console_releases_the_dead_regions_connections(site):
    _west, _pods = limit_connections(site)
    console = Console(site, "ana", (120, 36))
    try:
        console.wait("regions are OK")
        new = lose_east(site)
        console.wait("east is DOWN")
        console.command("arm INC-7")
        console.wait("ARM this console")
        console.press("Tab", "Enter")
        console.wait("WRITE")
        expect("arming releases none", not connect_pods(site, "west", new))
        console.command("failover")
        console.wait("type the phrase first")
        retry("all pods in the standby", lambda: connect_pods(site, "west", new), 10)
    finally:
        console.tmux("kill-server")


def a_failover_releases_the_dead_regions_connections(site):
    west, _pods = limit_connections(site)
    new = lose_east(site)
    plan = site.plan_once_dead()
    expect("the plan says what the run does", plan["exit_code"] < 2 and "first releases them" in json.dumps(plan["guards"]), plan["guards"])
    refused = site.farshore("run", "failover", "--confirm", "failover west 2", "--reason", "a test")
    expect("neither the plan nor a wrong phrase releases any", refused.returncode == 3 and not connect_pods(site, "west", new),
           refused.stdout)
    result = site.finish("failover", waive=["G4", "G6"], retry_on=AFTER_LOSS)
    retry("all pods in the standby", lambda: connect_pods(site, "west", new), 10)
    expect("the mirror takes their writes", west.must("a.a", "x")["stream"] == "A_MIRROR", result)


run(the_table_has_every_field, differences, resolvers_and_the_limit_in_a_jwt, a_silent_callout_is_named,
    a_failover_releases_the_dead_regions_connections, an_armed_console_releases_the_dead_regions_connections)
