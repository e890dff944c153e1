"""Observers and watchers follow their files and outlast broken ones, and a gate that would not work gets no GO.

usage: rotation.py FARSHORE
"""
import json
import os
import pathlib
import signal
import tempfile

from checks import check, retry
from guards import AFTER_LOSS
from operator_mode import Certificates, write_private
from servers import free_ports
from testbed import ROLES, run

TAG = 'server_tags: ["farshore:gate"]\n'
FAULT = "the gate would not work"
VIEW = {"user": "view", "password_file": "view.password"}


def read(path):
    return pathlib.Path(path).read_text(encoding="utf-8")


class Secret:
    """A folder that changes as the kubelet changes a mounted Secret: all at once, through the link ..data."""

    def __init__(self, site, files):
        self.folder, self.files = pathlib.Path(tempfile.mkdtemp(dir=site.dir)), {}
        self.config = str(self.folder / "config.yaml")
        for name in files:
            (self.folder / name).symlink_to("..data/" + name)
        self.update(files)

    def update(self, changes):
        """None removes a file, and a dict is written as JSON."""
        self.files.update(changes)
        version = tempfile.mkdtemp(dir=self.folder)
        for name, content in self.files.items():
            if content is not None:
                write_private(os.path.join(version, name), content if isinstance(content, str) else json.dumps(content))
        (self.folder / "..new").symlink_to(version)
        (self.folder / "..new").rename(self.folder / "..data")


def gate_words(site):
    return "--region", "east", "--store", os.path.join(site.dir, "east-n1")


def await_report(site, what, is_wanted):
    def attempt():
        with site.client("sys", "east") as client:
            report = client.request("farshore.gate.status", {})
        return report and "login_problem" in report and is_wanted(report)
    check(what, retry(what, attempt, 150))


def await_fault(site, what, text):
    await_report(site, what, lambda report: report["login_problem"].startswith(FAULT) and text in report["login_problem"])


def await_health(site, what, lease_ns=0):
    await_report(site, what, lambda report: not report["login_problem"] and report["self_fence_ns"] == lease_ns)


def connections(site):
    """One server with a token, which verifies its clients' certificates. The operator's logins are a domain watcher's."""
    port, monitor = free_ports(2)
    site.ports["one"] = {"client": port, "monitor": monitor}
    old, new = (Certificates(tempfile.mkdtemp(dir=site.dir)) for _ in range(2))

    def restart(own, trusted, token):
        if site.running:
            site.stop("one")
        site.launch("one", f'listen: "127.0.0.1:{port}"\nhttp: "127.0.0.1:{monitor}"\nauthorization {{token: {token}, timeout: 10}}\n'
                    + own.server_config("verify: true").replace(own.ca, trusted.ca))

    def await_connections(what):
        def are_all_there():
            names = [row.get("name", "") for row in site.monitor("one", "connz")["connections"]]
            return names.count("farshore gate") == names.count("farshore/watcher/east") == 2 and "farshore watcher" in names
        check(what, retry(what, are_all_there))

    def await_log(what, text):
        start = len(read(observer.log))
        check(what, retry(what, lambda: text in read(observer.log)[start:]))

    login = {"token_file": "token"}
    regions = [{"name": name, "role": ROLES[name], "nats": {"urls": [f"tls://127.0.0.1:{port}"]}} for name in ("east", "west")]
    settings = {"version": 1, "regions": regions,
                "nats": {"view": login, "operator": {"app": login}, "tls": {"ca": "ca.pem", "cert": "cert.pem", "key": "key.pem"}}}
    domains = {**settings, "regions": [{**row, "domain": row["name"]} for row in regions]}
    secret = Secret(site, {"config.yaml": settings, "domains.yaml": domains, "token": "first", "ca.pem": read(old.ca),
                           "cert.pem": read(old.cert), "key.pem": read(old.key)})
    restart(old, old, "first")
    os.mkdir(gate_words(site)[-1])
    observer = site.spawn("observe", config=secret.config)
    for config in (secret.config, str(secret.folder / "domains.yaml")):
        site.spawn("gate", "watch", *gate_words(site), "--name", "one", config=config)
    await_connections("the watchers connect")
    retry("the observer's connection", lambda: "connected to east" in read(observer.log))

    secret.update({"ca.pem": "damaged", "token": None})
    restart(new, old, "first")
    await_log("a failed handshake is named", "TLS handshake failed")
    restart(old, old, "first")
    await_connections("broken files leave the old CA and login in use")

    secret.update({"ca.pem": read(new.ca), "token": "first"})
    restart(new, old, "first")
    await_log("the observer reads a new CA", "connected to east")
    await_connections("so do the watchers")

    secret.update({"cert.pem": read(new.cert), "key.pem": read(new.key)})
    restart(new, new, "first")
    await_log("the observer reads a new client certificate", "connected to east")
    await_connections("so do the watchers")

    secret.update({"token": "second"})
    restart(new, new, "second")
    await_log("the observer reads a new token", "connected to east")
    await_connections("so do the watchers")


def files(site):
    site.standard(more=TAG)
    site.mirrored("ORDERS")
    settings = site.default_settings(nats={"view": VIEW})
    secret = Secret(site, {"config.yaml": settings, "view.password": "view"})
    watcher = site.spawn("gate", "watch", *gate_words(site), config=secret.config)
    site.spawn("observe", config=secret.config)
    await_health(site, "the watcher works")

    secret.update({"view.password": None})
    await_fault(site, "a missing login file is reported", "view.password")
    found = retry("the observer's report", lambda: "view.password" in (rows := site.checks())["observer"]["evidence"] and rows)
    for name in ("gate", "watchers", "observer"):
        check(f"the check {name} warns of it", found[name]["result"] == "WARN" and "view.password" in json.dumps(found[name]), found[name])
    secret.update({"view.password": "view", "config.yaml": "regions: ["})
    await_fault(site, "a damaged configuration is reported", "config.yaml")
    secret.update({"view.password": "next", "config.yaml": settings})
    await_fault(site, "a wrong password is reported, over the old connection", "Authorization Violation")
    for name, server in site.running.items():
        path = os.path.join(site.dir, name + ".conf")
        write_private(path, read(path).replace("password: view", "password: next"))
        server.send_signal(signal.SIGHUP)
    site.env["PASSWORD_VIEW"] = "next"
    await_health(site, "no error remains once the servers have that password")
    check("nor does the observer's", retry("GO", lambda: site.checks()["observer"]["result"] == "GO"))
    secret.update({"config.yaml": {**settings, "gate": {"self_fence": "60s"}, "verdict": {"hold": "90s"}}})
    await_health(site, "new settings take effect", 60 * 10**9)
    check("the watcher and its server have run throughout", watcher.poll() is None and site.running["east-n1"].poll() is None)
    watcher.terminate()
    check("the watcher ends cleanly", watcher.wait(30) == 0, read(watcher.log))

    site.kill("east")
    secret.update({"config.yaml": settings, "view.password": None})
    done = site.farshore("gate", *gate_words(site), "--wait", "5s", config=secret.config)
    check("a gate without its login file waits, and starts the server unchecked",
          done.returncode == 0 and "view.password" in done.stdout and "starts unchecked" in done.stdout, done)
    done = site.farshore("gate", *gate_words(site), env={"PASSWORD_VIEW": ""})
    check("an unset variable is an error of the configuration", done.returncode == 78 and "view login" in done.stdout, done)


def addresses(site):
    """In each Kubernetes cluster, a name such as nats.nats.svc leads to the local region."""
    def leading_to(**ends):
        settings = site.default_settings()
        for region in settings["regions"]:
            region["nats"]["urls"] = site.urls(ends.get(region["name"], region["name"]))
        return {"config.yaml": settings}

    site.standard(more=TAG)
    site.mirrored("ORDERS")
    secret = Secret(site, leading_to(west="east", arbiter="east"))
    watcher = site.spawn("gate", "watch", *gate_words(site), config=secret.config)
    site.spawn("observe")
    await_fault(site, "URLs that all lead to the own region are reported", "no connection ends in another region")
    check("check gives the gate no GO", (found := site.checks()["gate"])["result"] == "WARN", found)
    secret.update(leading_to())
    await_health(site, "corrected URLs take effect")
    secret.update(leading_to(east="west"))
    await_fault(site, "an own URL that leads elsewhere is reported", "leads to another cluster")
    secret.update(leading_to(west="east", arbiter="east"))
    await_fault(site, "wrong URLs do not replace working ones", "with its changed files: cannot query west: its URL leads to this")
    for _ in range(3):  # which spans one of the observer's polls of the watchers
        site.wait_until_saved()
    watcher.kill()
    site.lose("east")
    site.finish("failover", retry_on=AFTER_LOSS)
    back = retry("the observer's next save", lambda: FAULT in (plan := site.json("plan", "return"))["advice"] and plan, 30)
    check("plan return has the watcher's last report", back["returncode"] == 1, back)


def servers_with_a_new_ca(site):
    """A reload keeps the watcher's connections open, but the next gate needs new ones."""
    old, new = (Certificates(tempfile.mkdtemp(dir=site.dir)) for _ in range(2))
    both = read(old.ca) + read(new.ca)
    site.tls, site.ca = old, os.path.join(site.dir, "both.pem")
    write_private(site.ca, both)
    site.standard(more=TAG)
    secret = Secret(site, {"config.yaml": {**site.default_settings(), "nats": {"tls": {"ca": "ca.pem"}}}, "ca.pem": read(old.ca)})
    site.spawn("gate", "watch", *gate_words(site), config=secret.config)
    await_health(site, "the watcher works")
    for name, server in site.running.items():
        path = os.path.join(site.dir, name + ".conf")
        write_private(path, read(path).replace(old.server_config(), new.server_config()))
        server.send_signal(signal.SIGHUP)
    await_fault(site, "the outdated CA file is reported", "TLS handshake failed")
    check("check gives the gate no GO", (found := site.checks()["gate"])["result"] == "WARN", found)
    secret.update({"ca.pem": both})
    await_health(site, "the new CA file ends the fault")


run(connections, files, addresses, servers_with_a_new_ca)
