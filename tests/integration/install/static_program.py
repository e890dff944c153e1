"""The static program works alone in an empty root: without libraries, /proc, terminfo, a locale or passwd.

Usage: static_program.py
With FARSHORE_TEST_SCREENS=FOLDER, the screens are saved there with their colours.
"""
import contextlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import parts
from checks import check
from confined_site import NAMES, UID, USER, ConfinedSite, Window, give, journals
from deployment import apps_program
from guards import AFTER_LOSS
from image import NATIVE, Mount, confined, leave_network, require, static_folder
from operator_mode import Certificates
from servers import free_ports, wait_for_port
from testbed import Testbed
from webhooks import Receiver

ENV = {"FARSHORE_CONFIG": "/etc/farshore/farshore.yaml", "XDG_STATE_HOME": "/var/lib"}
HOSTS = {"/etc/hosts": "127.0.0.1 nats.corp.test hooks.corp.test nats.other.test hooks.other.test\n"}
BUNDLES = {"Debian": "/etc/ssl/certs/ca-certificates.crt", "RHEL": "/etc/pki/tls/certs/ca-bundle.crt", "SUSE": "/etc/ssl/ca-bundle.pem",
           "Alpine": "/etc/ssl/cert.pem"}
FOLDER = tempfile.TemporaryDirectory(prefix="farshore-static-")


def alone(words, files=None, mounts=(), env=None, arch=NATIVE):
    """The command that runs the program in a new root, which has only the mounts and the files, given as {path: text}."""
    root = pathlib.Path(tempfile.mkdtemp(dir=FOLDER.name))
    for path, text in (files or {}).items():
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / path[1:]).write_text(text)
    subprocess.run(["chmod", "-R", "a+rX", root], check=True)
    argv, mounts = ["/farshore", *words], [Mount(static_folder(arch) / "farshore", "/farshore"), *mounts]
    if arch != NATIVE:
        qemu = shutil.which({"arm64": "qemu-aarch64", "amd64": "qemu-x86_64"}[arch])
        libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", qemu], capture_output=True, text=True, check=False).stdout)
        argv, mounts = [qemu, *argv], [*mounts, *(Mount(path, path) for path in (qemu, *libraries))]
        env = {**(env or {}), "LD_LIBRARY_PATH": ":".join(sorted({str(pathlib.Path(path).parent) for path in libraries}))}
    return confined(root, argv, mounts=mounts, env={**ENV, **(env or {})}, user=USER, has_proc=arch != NATIVE)


class Services(contextlib.ExitStack):
    """A nats-server and a webhook's receiver, whose certificate is valid for *.corp.test."""

    def __init__(self, tls_options=""):
        super().__init__()
        self.servers, (self.port,) = Testbed.blank(), free_ports(1)
        self.callback(self.servers.end)
        self.dir, self.tls = self.servers.dir, Certificates(self.servers.dir, NAMES)
        self.ca = pathlib.Path(self.tls.ca).read_text()
        self.servers.launch("one", f"listen: 127.0.0.1:{self.port}\n{self.tls.server_config(tls_options)}"
                                  "accounts {SYS {users: [{user: view, password: view}]}}\nsystem_account: SYS\n")
        wait_for_port(self.port)
        self.receiver = self.enter_context(Receiver((self.tls.cert, self.tls.key)))

    def command(self, words, files, env=None, domain=".corp.test", tls=None, mounts=()):
        config = {"version": 1, "name": "test", "notifications": {"webhooks": [{"name": "audit", "type": "json", "url_env": "HOOK"}]},
                  "regions": [{"name": "rg1", "role": "primary", "nats": {
                      "urls": [f"tls://nats{domain}:{self.port}"], "tls": tls or {}, "view": {"user": "view", "password_env": "VIEW"}}}]}
        env = {"VIEW": "view", "HOOK": f"https://hooks{domain}:{self.receiver.server_port}/json", **(env or {})}
        return alone(words, {**files, ENV["FARSHORE_CONFIG"]: json.dumps(config)}, mounts, env)

    def run(self, words, *arguments, **options):
        return subprocess.run(self.command(words, *arguments, **options), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=120, check=False)

    def connect(self, *arguments, **options):
        """"up", or why the program cannot connect to NATS."""
        for duration in ("2s", "15s"):  # a silent server takes longer
            done = self.run(["status", "--json", "--for", duration], *arguments, **options)
            if not done.stdout:
                sys.exit(f"status exits with {done.returncode}: {done.stderr}")
            region = json.loads(done.stdout)["regions"][0]
            if result := "up" if region["connection"] == "up" else region["connection_reason"]:
                return result
        sys.exit(f"status shows neither a connection nor a reason: {region}")

    def post(self, *arguments, **options):
        """"up", or why the program cannot post through HTTPS."""
        before = len(self.receiver.requests)
        done = self.run(["notify", "test"], *arguments, **options)
        return "up" if len(self.receiver.requests) > before else done.stdout + done.stderr

    def expect(self, title, pattern, *arguments, **options):
        for protocol, attempt in (("NATS", self.connect), ("HTTPS", self.post)):
            result = attempt(*arguments, **options)
            check(f"{protocol}: {title}", re.search(pattern, result, re.IGNORECASE), result)


def terminals():
    require("tmux")
    with Services() as services:
        state = pathlib.Path(services.dir, "state")
        state.mkdir()
        give(state, USER)

        def open_console(name):
            return Window(services.dir, name, services.command([], {**HOSTS, BUNDLES["Debian"]: services.ca}, {"TERM": name},
                                                               mounts=[Mount(state, "/var/lib/farshore", True)]))

        with open_console("no-such-terminal") as window:
            check("a terminal of no known family gets lines, and the reason", window.wait(r"(?s)TERM=no-such-terminal.*connected to rg1"))
        for name in ("xterm-256color", "tmux-256color", "screen", "xterm-unknown"):
            with open_console(name) as window:
                window.check_drawing("rg1.*OK")
                window.press("?")
                window.wait("HELP")
                window.press("Escape", ":", "u", "i", "t", "Left", "Left", "Left", "q")
                window.wait(":quit")
                window.press("Enter")
                check(f"{name}: letters, ESC and the arrows work", window.wait(r"exit code (\d+)")[1] == "0")


def trust():
    with Services() as services:
        services.expect("an unknown CA is refused", "certificate|SSL", HOSTS)
        for system, path in BUNDLES.items():
            services.expect(f"{system}'s CA bundle is found", "^up$", {**HOSTS, path: services.ca})
        debian = {**HOSTS, BUNDLES["Debian"]: services.ca}
        services.expect("a wrong host name is refused", "certificate|SSL", debian, domain=".other.test")
        services.expect("SSL_CERT_FILE is used", "^up$", {**HOSTS, "/ca.pem": services.ca}, {"SSL_CERT_FILE": "/ca.pem"})
        hashed = subprocess.check_output(["openssl", "x509", "-hash", "-noout", "-in", services.tls.ca], text=True).strip()
        services.expect("SSL_CERT_DIR is used", "^up$", {**HOSTS, f"/cas/{hashed}.0": services.ca}, {"SSL_CERT_DIR": "/cas"})
        other = pathlib.Path(Certificates(tempfile.mkdtemp(dir=services.dir)).ca).read_text()
        services.expect("another CA is refused", "certificate|SSL", {**HOSTS, BUNDLES["Debian"]: other})


def handshake_first():
    with Services("handshake_first: true") as services:
        files = {**HOSTS, "/ca.pem": services.ca}
        result = services.connect(files, tls={"ca": "/ca.pem", "handshake_first": True})
        check("the handshake comes first", result == "up", result)
        result = services.connect(files, tls={"ca": "/ca.pem", "handshake_first": True}, domain=".other.test")
        check("a wrong host name is still refused", re.search("certificate|SSL", result), result)
        result = services.connect(files, tls={"ca": "/ca.pem"})
        check("without the setting, the reason names it", "handshake_first" in result, result)


def dns():
    import dns_servers  # it skips the test where there are none
    server = dns_servers.PowerDNS(["nats.corp.test. 5 A 127.0.0.1", "hooks.corp.test. 5 CNAME nats.corp.test."])
    server.port = 53
    with Services() as services:
        files = {"/etc/resolv.conf": "nameserver 127.0.0.1\noptions timeout:1\n", BUNDLES["Debian"]: services.ca}
        with server:
            services.expect("names are resolved through DNS", "^up$", files)
            searching = {**files, "/etc/resolv.conf": files["/etc/resolv.conf"] + "search test\n"}
            result = services.connect(searching, domain=".corp")
            check("a name with a dot gets no search domain, and the error says so", "write the full name" in result, result)
            for name in ("nats", "hooks"):
                server.change(f"{name}.corp.test.", "A" if name == "nats" else "CNAME", [])
            services.expect("a deleted name is not", "resolv", files)


def fail_over(arch, files, operator):
    with ConfinedSite(lambda site, words: alone(words, files, site.mounts, arch=arch)) as site:
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_saved()
        apps.process.send_signal(signal.SIGSTOP)  # the audit allows no unreplicated message
        site.wait_until_mirrored()
        site.lose("east")
        apps.process.send_signal(signal.SIGCONT)
        site.finish("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS)
        print(f"the applications work again: {apps.wait_until_working()}")
        check("each stream has its name in west", all(site.region_of(name) == "west" for name in site.origins))
        site.audit(apps)
        head = journals(site.state)[-1][0]
        check(f"the journal names {operator}", head["operator"] == operator, head)


def failover_amd64():
    fail_over("amd64", {}, f"uid {UID}")


def failover_arm64():
    require("qemu-aarch64")
    fail_over("arm64", {"/etc/passwd": f"ana:x:{USER}::/:/bin/false\n"}, "ana")


def main():
    chosen = parts.select([terminals, trust, handshake_first, dns, failover_amd64, failover_arm64])
    static_folder()
    if {failover_amd64, failover_arm64} & set(chosen):
        apps_program()  # Go needs the network
    leave_network()
    for part in chosen:
        part()


if __name__ == "__main__":
    main()
