"""`config init`, and the console, status and check without a file, on real servers in operator mode with TLS.

usage: discover.py FARSHORE
"""
import fcntl
import json
import os
import pty
import re
import select
import signal
import struct
import subprocess
import sys
import termios
import time

from checks import expect, failed, retry
from operator_mode import write_context
from servers import free_ports, wait_for_port
from testbed import Testbed

FARSHORE = sys.argv[1]
ROLES = {"west": "primary", "east": "standby", "arbiter": "arbiter"}  # not the order of the alphabet


def run(nats, *words, **env):
    done = subprocess.run([FARSHORE, *words], env={**nats.env, **env}, cwd=nats.dir, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout, done.stderr


def contexts(*names):
    return [word for name in names for word in ("--context", name)]


def init(nats, *words):
    """Returns the exit code, all that was printed, and the file's text."""
    path = os.path.join(nats.dir, "written.yaml")
    if os.path.exists(path):
        os.unlink(path)
    code, out, errors = run(nats, "--config", path, "config", "init", *words)
    if not os.path.exists(path):
        return code, out + errors, None
    with open(path, encoding="utf-8") as file:
        return code, out + errors, file.read()


def roles(text):
    return dict(re.findall(r'^  - name: "(.*)"\n    role: (\w+)', text or "", re.MULTILINE))


def urls(text):
    return {name: json.loads(found) for name, found in re.findall(r'name: "(.*)"\n.*\n    nats: {urls: (.*)}', text or "")}


def listed(text):
    """The contexts of operator.app, in their order."""
    return re.findall(r'^      - {context: "(.*?)"}', text or "", re.MULTILINE)


def check_verdicts(nats, title, want, *words, **env):
    _, out, errors = run(nats, "status", "--json", *words, **env)
    regions = json.loads(out)["regions"] if out.startswith("{") else []
    expect(title, {region["name"]: region["verdict"] for region in regions} == want, regions, errors)


def has_gateways(nats):
    """A restarted server can follow the meta leader before the other servers have all reconnected to it."""
    return all(len(nats.monitor(name, "gatewayz")["outbound_gateways"] or ()) == len(ROLES) - 1 for name in nats.ports)


def without_mirrors(nats, all_three):
    code, said, text = init(nats, *all_three)
    expect("without mirrors, the region with the streams is the primary", code == 0 and roles(text) == ROLES, said, text)
    expect("the standby is called a guess", "role standby of east is a guess" in said, said)


def healthy(nats, all_three):
    code, said, text = init(nats, *all_three)
    expect("roles follow origins and mirrors", code == 0 and roles(text) == ROLES and "guess" not in said, said, text)
    expect("each region has its own URLs", urls(text) == {name: sorted(nats.urls(name)) for name in ROLES}, text)
    expect("each account has a login", listed(text) == ["billing-east", "orders-east"], text)
    expect("no secret is copied", "SEED" not in text and ".creds" not in text, text)
    expect("the next command is named", "Next: farshore --config " in said and said.endswith(" setup logins\n"), said)
    written = ["--config", os.path.join(nats.dir, "written.yaml")]
    expect("the file passes config check", run(nats, *written, "config", "check")[0] == 0)
    check_verdicts(nats, "the file works unedited", dict.fromkeys(ROLES, "OK"), *written)
    for url, result in ((nats.urls("east")[0], "WARN"), (nats.urls("east")[0].replace("127.0.0.1", "localhost"), "GO")):
        with open(written[1], "w", encoding="utf-8") as file:
            file.write(re.sub(r'(name: "east"\n.*\n    nats: {urls: ).*', rf'\1["{url}"]}}', text))
        regions = next(row for row in json.loads(run(nats, *written, "check", "--json")[1])["checks"] if row["id"] == "regions")
        expect(f"with only {url}, a region of two servers is {result}", regions["result"] == result, regions)
    again = init(nats, *contexts("orders-east", "sys-east", "billing-east", "orders-west", "sys-east"))
    expect("order, repeats and a second context of an account change nothing", again[2] == text, again)
    code, said, _ = init(nats, *contexts("sys-east", "orders-east"))
    expect("an account without a context is named", code == 0 and "account BILLING has 2 streams but no" in said, said)


def unusual_contexts(nats):
    odd = 'odd: "name" #1'
    denied = nats.accounts["BILLING"].user("denied", deny_publish=["$SYS.>"])
    nats.context("BILLING", "west", name=odd, creds=denied)
    nats.add_stream("ORDERS", "east", "KV_FARSHORE_LOCK", subjects=["$KV.FARSHORE_LOCK.>"])
    # The URLs of two regions, and one where nothing listens.
    mixed = [*nats.urls("west"), nats.urls("east")[0], f"tls://127.0.0.1:{free_ports(1)[0]}"]
    write_context(nats.env["XDG_CONFIG_HOME"], "sys-all", mixed, creds=nats.accounts["SYS"].creds, ca=nats.ca)
    code, said, text = init(nats, *contexts("sys-all", odd, "orders-west"))
    expect("a user who is denied USER.INFO is looked up", code == 0 and f"{odd}: account BILLING" in said, said)
    expect("the lock's account is first", listed(text) == ["orders-west", json.dumps(odd)[1:-1]], text)
    want = {name: sorted(nats.urls(name)) for name in ROLES}
    expect("each URL of a context goes to the region that it reaches, with the other servers' URLs", urls(text) == want, text)
    code, said, text = init(nats, "-s", ",".join(nats.urls("east")), "--tlsca", "ca.pem",
                            "--creds", os.path.relpath(nats.accounts["SYS"].creds, nats.dir))
    expect("--creds and --tlsca are written as absolute paths",
           code == 0 and f'"{nats.accounts["SYS"].creds}"' in text and f'"{nats.ca}"' in text, said, text)


def errors(nats):
    code, said, text = init(nats, *contexts("orders-east"))
    expect("no system context", code == 78 and "no access to the system account" in said and text is None, said)
    code, said, text = init(nats, *contexts("sys-east", "typo"))
    expect("an unknown context", code == 78 and "typo" in said and text is None, said)
    code, said, text = init(nats, "-s", nats.urls("east")[0], "--creds", "missing.creds")
    expect("a missing creds file", code == 78 and "missing.creds" in said and text is None, code, said)
    other, port = Testbed.blank(), free_ports(1)[0]
    other.start_one(port)
    write_context(nats.env["XDG_CONFIG_HOME"], "other", [f"nats://127.0.0.1:{port}"], user="app", password="app")
    code, said, text = init(nats, *contexts("sys-east", "other"))
    expect("two deployments", code == 78 and "different deployments" in said and text is None, said)
    other.end()
    nothing = f"127.0.0.1:{port}"
    for command in ("status", "check"):
        code, _, said = run(nats, "-s", nothing, command)
        expect(f"{command} exits with 3 when nothing answers", code == 3 and nothing in said, code, said)
    for words in (["-s", f"nats://me:hunter2@{nothing}"], ["-s", nothing, "--password=hunter2"]):
        code, _, said = run(nats, *words, "status")
        expect("a password in argv is refused", code == 64 and "hunter2" not in said and "--context" in said, said)
    with open(nats.accounts["SYS"].creds, encoding="utf-8") as file:
        seed = re.search(r"^SU\w+", file.read(), re.MULTILINE)[0]
    code, _, said = run(nats, "-s", nothing, "status", NATS_NKEY=seed)
    expect("a seed in place of its file is not printed", code == 78 and seed not in said, code)
    code, _, said = run(nats, "--config", "a.yaml", "--context", "sys-east", "status")
    expect("--config conflicts with --context", code == 64 and "--config" in said, said)
    for command in (["plan", "failover"], ["observe"]):
        for words, env in ((["--context", "sys-east"], {}), ([], {"NATS_CONTEXT": "sys-east"})):
            code, _, said = run(nats, *words, *command, **env)
            expect(f"{command[0]} needs a file", code in (64, 78) and "needs a configuration file" in said, said)


def console(nats, all_three):
    """Even with the logins of a failover, a console without a file stays read-only."""
    master, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 160, 0, 0))

    def wait_for_text(title, text):
        seen, until = b"", time.monotonic() + 60
        while text not in seen and time.monotonic() < until:
            if select.select([master], [], [], 1)[0]:
                seen += os.read(master, 65536)
        expect(title, text in seen, seen[-3000:])

    with subprocess.Popen(["setsid", "--ctty", FARSHORE, *all_three], env={**nats.env, "TERM": "xterm-256color", "LC_ALL": "C.UTF-8"},
                          stdin=terminal, stdout=terminal, stderr=terminal) as process:
        wait_for_text("the console opens without a file", b"arbiter")
        os.write(master, b":arm\r")
        wait_for_text("it cannot be armed, and names config init", b"config init")
        process.send_signal(signal.SIGKILL)
    os.close(master)
    os.close(terminal)


def without_a_file(nats, all_three):
    all_ok = dict.fromkeys(ROLES, "OK")
    check_verdicts(nats, "status with NATS_CONTEXT", all_ok, NATS_CONTEXT="sys-east")
    check_verdicts(nats, "status with NATS_URL", all_ok, NATS_URL=nats.urls("west")[0],
                   NATS_CREDS=nats.accounts["SYS"].creds, NATS_CA=nats.ca)
    _, out, said = run(nats, *all_three, "check", "--json")
    results = {row["id"]: row for row in json.loads(out)["checks"]} if out.startswith("{") else {}
    expect("check tests the given logins", results.get("logins", {}).get("result") == "GO", results.get("logins"), said)
    console(nats, all_three)
    default = os.path.join(nats.env["XDG_CONFIG_HOME"], "farshore", "farshore.yaml")
    os.makedirs(os.path.dirname(default))
    with open(default, "w", encoding="utf-8") as file:
        file.write("version: broken\n")
    code, _, said = run(nats, "status", NATS_CONTEXT="sys-east")
    expect("a file outranks NATS_CONTEXT", code == 78 and default in said, said)
    check_verdicts(nats, "--context outranks the default file", all_ok, "--context", "sys-east")
    os.unlink(default)


def dead_primary(nats):
    nats.kill("west")
    nats.wait_for_meta_leader()
    code, said, text = init(nats, *contexts("sys-east", "orders-west", "billing-east"))
    expect("a dead primary is found", code == 0 and roles(text) == ROLES and "guess" not in said, said, text)
    expect("the dead region has no URLs", set(urls(text)) == {"east", "arbiter"} and "add its URLs" in text, text)
    expect("a context of the dead region still gives its account", "orders-west: account ORDERS" in said, said)
    expect("the next command is the failover", said.endswith(" plan failover\n"), said)
    path = os.path.join(nats.dir, "written.yaml")
    with open(path, "w", encoding="utf-8") as file:
        file.write(text.replace("hold: 60s, clear: 120s", "hold: 2s, clear: 1s"))
    check_verdicts(nats, "a region that was never seen is DOWN after the hold",
                   {"west": "DOWN", "east": "OK", "arbiter": "OK"}, "--config", path, "--for", "8s")
    nats.start("west")
    retry("the gateways", lambda: has_gateways(nats))
    nats.wait_for_meta_leader()
    check_verdicts(nats, "a region without URLs is OK when it is back", dict.fromkeys(ROLES, "OK"), "--config", path)


def wrong_advertisement():
    """Two clusters with passwords; one advertises an address at which nothing listens."""
    servers = Testbed.blank()
    closed, *ports = free_ports(7)
    gateways = f'[{{name: near, url: "nats://127.0.0.1:{ports[2]}"}}, {{name: far, url: "nats://127.0.0.1:{ports[5]}"}}]'
    for name, (client, route, gateway) in (("near", ports[:3]), ("far", ports[3:])):
        servers.launch(name, f"""server_name: {name}
            listen: 127.0.0.1:{client}
            client_advertise: "127.0.0.1:{closed}"
            cluster {{name: {name}, listen: 127.0.0.1:{route}}}
            gateway {{name: {name}, listen: 127.0.0.1:{gateway}, gateways: {gateways}}}
            accounts {{SYS {{users: [{{user: view, password: "p@ss"}}]}}}}
            system_account: SYS
            """)
        wait_for_port(client)
    servers.env["VIEW"] = "p@ss"
    words = ["--url", f"nats://127.0.0.1:{ports[0]}", "--user", "view", "--password-env", "VIEW"]
    _, said, text = retry("both clusters", lambda: (got := init(servers, *words))[2] and "no server" not in got[1] and got)
    expect("an advertised URL that does not work is not used", urls(text) == {"near": [words[1]]}, said, text)
    expect("the password stays in its variable", 'password_env: "VIEW"' in text and "p@ss" not in text, text)
    check_verdicts(servers, "that region is OK, with the login in NATS_URL", {"near": "OK", "far": "OK"},
                   NATS_URL=f"view:p%40ss@127.0.0.1:{ports[0]}")
    servers.end()


def main():
    with Testbed({"west": 1, "east": 2, "arbiter": 1}) as nats:
        all_three = contexts(*(nats.context(account, "east") for account in ("SYS", "ORDERS", "BILLING")))
        nats.context("ORDERS", "west")
        streams = (("ORDERS", "ORDERS"), ("BILLING", "INVOICES"))
        for account, name in streams:
            nats.add_stream(account, "west", name, subjects=[name.lower()])
        without_mirrors(nats, all_three)
        for account, name in streams:
            nats.add_stream(account, "east", name + "_MIRROR", mirror={"name": name})
        healthy(nats, all_three)
        unusual_contexts(nats)
        errors(nats)
        without_a_file(nats, all_three)
        dead_primary(nats)
    wrong_advertisement()
    return 1 if failed else 0


sys.exit(main())
