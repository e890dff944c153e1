#!/usr/bin/env python3
"""Every way to log in, as `farshore status` is configured with it: let in, and refused with the reason.

usage: logins.py FARSHORE

Token, nkey, user and password, creds of an operator's account (JWT), TLS with an own CA and with a
client's certificate, contexts of the nats CLI. A refusal shows its reason and never a secret, and `config check`
passes exactly what does not fail on this side.
The test makes its own keys with openssl.
"""
import base64
import concurrent.futures
import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.parse
from pathlib import Path

from labs import Failure, Say, Watch
from nkeys import Key, creds, openssl
from servers import free_ports, server_path, wait_for_port
from testbed import Testbed

FARSHORE = sys.argv[1]
SECRET = "s3cret-w0rd"
ODD = 's3 $HOME"\\%41:@/,'  # what a URL, JSON or a shell would change
LOCAL = "local: "  # starts a reason that `config check` finds without a server


def make_certificates(folder):
    """A CA, a server's certificate for this host, one for another, a client's."""
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", folder + "/ca.key", "-out",
            folder + "/ca.pem", "-subj", "/CN=test ca", "-days", "2")
    for name, alternative in (("good", "DNS:localhost,IP:127.0.0.1"), ("other", "DNS:elsewhere"),
                              ("client", "email:view@example.org")):
        base = os.path.join(folder, name)
        with open(base + ".ext", "w", encoding="utf-8") as out:
            out.write("subjectAltName=%s\n" % alternative)
        openssl("req", "-newkey", "rsa:2048", "-nodes", "-keyout", base + ".key", "-out",
                base + ".csr", "-subj", "/CN=" + name)
        openssl("x509", "-req", "-in", base + ".csr", "-CA", folder + "/ca.pem", "-CAkey",
                folder + "/ca.key", "-CAcreateserial", "-out", base + ".pem", "-days", "2",
                "-extfile", base + ".ext")
        os.chmod(base + ".key", 0o600)


class Place:
    """Servers that each want another login, and the files that open them."""

    def __init__(self):
        self.servers = Testbed.blank()
        self.dir = self.servers.dir
        self.ports = {}
        self.jwt = self.bearer = None
        version = subprocess.run([server_path(), "--version"], text=True, capture_output=True, check=True).stdout
        self.has_tls_first = "v2.9." not in version
        self.secrets = [SECRET, ODD]
        make_certificates(self.dir)
        self.user, self.stranger = (Key("user") for name in ("view", "stranger"))
        self.secrets += [self.user.seed, self.stranger.seed]

    def write(self, name, text, mode=0o600):
        path = os.path.join(self.dir, name)
        with open(path, "w", encoding="utf-8") as out:
            out.write(text)
        os.chmod(path, mode)
        return path

    def start(self, name, more):
        port, route = free_ports(2)
        self.ports[name] = port
        self.servers.launch(name, 'server_name: "%s"\nlisten: "127.0.0.1:%d"\n'
                           'cluster { name: rg1, listen: "127.0.0.1:%d" }\n%s' % (name, port, route, more))

    def system_user(self, user, rest=""):
        return "accounts { SYS { users: [ {%s} ] } }\nsystem_account: SYS\n%s" % (user, rest)

    def start_all(self):
        password = 'user: view, password: "%s"' % SECRET
        tls = 'tls {{ cert_file: "%s/{0}.pem", key_file: "%s/{0}.key" {1} }}' % (self.dir, self.dir)
        self.start("password", self.system_user(password))
        self.start("odd", self.system_user("user: view, password: '%s'" % ODD))
        if self.has_tls_first:
            self.start("first", self.system_user(password, tls.format("good", ", handshake_first: true")))
        self.start("token", 'authorization { token: "%s" }\n' % SECRET)
        self.start("nkey", self.system_user('nkey: "%s"' % self.user.public))
        self.start("tls", self.system_user(password, tls.format("good", "")))
        self.start("other", self.system_user(password, tls.format("other", "")))
        self.start("mutual", self.system_user(
            password, tls.format("good", ', ca_file: "%s/ca.pem", verify: true' % self.dir)))
        self.start("operator", self.operator())
        for port in self.ports.values():
            wait_for_port(port)

    def operator(self):
        """An operator with one account, the system's, and a user in it, all as JWT."""
        operator = Key("operator")
        account = Key("account")
        self.secrets += [operator.seed, account.seed]
        limits = {"subs": -1, "data": -1, "payload": -1, "imports": -1, "exports": -1,
                  "wildcards": True, "conn": -1, "leaf": -1}
        of_account = operator.claim(account, "SYS", {"limits": limits})
        of_operator = operator.claim(operator, "test", {"system_account": account.public})
        of_user = {"subs": -1, "data": -1, "payload": -1, "pub": {}, "sub": {}}
        for name, user in (("view", self.user), ("mixed", self.stranger)):
            token = account.claim(self.user, "view", of_user)
            self.write(name + ".creds", creds(token, user.seed))
        self.jwt = token
        self.bearer = account.claim(self.user, "view", {**of_user, "bearer_token": True})
        return ('operator: "%s"\nsystem_account: "%s"\nresolver: MEMORY\n'
                'resolver_preload: { %s: "%s" }\n'
                % (self.write("operator.jwt", of_operator), account.public, account.public, of_account))

    def embed(self, text):
        """A value as `nats context add --embed` stores it."""
        encoded = base64.b64encode(text.encode()).decode()
        self.secrets.append(encoded[-60:])
        return "data:;base64," + encoded

    def context(self, name, **fields):
        folder = os.path.join(self.dir, "xdg", "nats", "context")
        os.makedirs(folder, exist_ok=True)
        with open(os.path.join(folder, name + ".json"), "w", encoding="utf-8") as out:
            json.dump(fields, out)
        return "{context: %s}" % name


def write_config(place, title, nats):
    return place.write("%s.yaml" % title.replace(" ", "-"),
                       "version: 1\nregions:\n  - {name: rg1, role: primary, nats: %s}\n" % nats)


def command(place, title, nats, *words):
    """The arguments of subprocess.Popen() for farshore with this login."""
    environment = {**os.environ, "XDG_CONFIG_HOME": os.path.join(place.dir, "xdg"),
                   "VIEW_PASSWORD": SECRET, "VIEW_SEED": place.user.seed}
    if title == "TLS with a system CA":
        environment["SSL_CERT_FILE"] = place.dir + "/ca.pem"
    return {"args": [FARSHORE, "--config", write_config(place, title, nats), *words], "env": environment, "text": True}


def watch_until(place, title, nats, condition):
    """Reads `status --watch` until a line meets the condition, for at most a minute. Returns the last line and the whole output."""
    texts = []
    with tempfile.TemporaryFile("w+") as errors:
        with subprocess.Popen(**command(place, title, nats, "status", "--json", "--watch", "--for", "60s"),
                              stdout=subprocess.PIPE, stderr=errors) as status:
            for text in status.stdout:
                texts.append(text)
                if condition(json.loads(text)):
                    break
            status.terminate()
        errors.seek(0)
        output = "".join(texts) + errors.read()
    if not texts:
        raise Failure("%s: exit %d: %s" % (title, status.returncode, output))
    return json.loads(texts[-1]), output


def check(place, say, title, server, nats, refused=None):
    """`refused`: a word of the reason; None: let in, and where it is the system account, answered."""
    checked = subprocess.run(**command(place, title, nats, "config", "check"), capture_output=True, timeout=60, check=False)
    if server == "first" and refused is None and "needs nats.c 3.9" in checked.stderr:
        refused = LOCAL + "needs nats.c 3.9"
    is_local = refused is not None and refused.startswith(LOCAL)
    refused = refused[len(LOCAL):] if is_local else refused
    say.check(checked.returncode == (78 if is_local else 0) and (not is_local or refused in checked.stderr),
              "%s: config check exits %d %s" % (title, checked.returncode, checked.stderr))

    def is_as_expected(line):
        found = line["regions"][0]
        if refused is not None:
            reason = found["connection_reason"]
            return found["connection"] != "up" and reason and refused.lower() in reason.lower() and line["exit_code"] == 3
        # A token belongs to no system account, so that its server can be reached but not asked.
        names = [row["name"] for row in line["servers"] if row["state"] == "UP"]
        return found["connection"] == "up" and (names == [server] or server == "token")
    line, text = watch_until(place, title, nats, is_as_expected)
    text += checked.stdout + checked.stderr
    say.check(not any(secret in text for secret in place.secrets), "%s: no secret in the output" % title)
    found = line["regions"][0]
    say.check(is_as_expected(line), "%s: the connection is %s: %s" % (title, found["connection"], found["connection_reason"]))


def rows(place):
    """(title, server, the region's `nats`, a word of the reason when it is to be refused)"""
    folder = place.dir
    plain = {name: 'urls: ["nats://127.0.0.1:%d"]' % port for name, port in place.ports.items()}
    secret = place.write("secret", SECRET + "\n")
    seed = place.write("seed", place.user.seed + "\n")
    strange = place.write("strange", place.stranger.seed + "\n")
    login = "view: {user: view, password_file: %s}" % secret
    url = {name: "nats://127.0.0.1:%d" % port for name, port in place.ports.items()}
    ca = "%s/ca.pem" % folder
    yield "password file", "password", "{%s, %s}" % (plain["password"], login), None
    yield ("password variable", "password", "{%s, view: {user: view, password_env: VIEW_PASSWORD}}"
           % plain["password"], None)
    yield ("password wrong", "password", "{%s, view: {user: view, password_file: %s}}"
           % (plain["password"], seed), "authorization")
    yield "token", "token", "{%s, view: {token_file: %s}}" % (plain["token"], secret), None
    yield "token wrong", "token", "{%s, view: {token_file: %s}}" % (plain["token"], seed), "authorization"
    yield "nkey file", "nkey", "{%s, view: {nkey_file: %s}}" % (plain["nkey"], seed), None
    yield "nkey variable", "nkey", "{%s, view: {nkey_env: VIEW_SEED}}" % plain["nkey"], None
    yield "nkey of a stranger", "nkey", "{%s, view: {nkey_file: %s}}" % (plain["nkey"], strange), \
        "authorization"
    yield ("creds", "operator", "{%s, view: {creds_file: %s/view.creds}}" % (plain["operator"], folder),
           None)
    yield ("creds with a strange seed", "operator",
           "{%s, view: {creds_file: %s/mixed.creds}}" % (plain["operator"], folder), LOCAL + "another user")
    yield "creds not sent", "operator", "{%s}" % plain["operator"], "authorization"
    yield "TLS", "tls", "{%s, tls: {ca: %s}, %s}" % (plain["tls"], ca, login), None
    yield "TLS with a system CA", "tls", "{%s, tls: {}, %s}" % (plain["tls"], login), None
    yield "TLS without its CA", "tls", "{%s, tls: {}, %s}" % (plain["tls"], login), "certificate"
    yield ("TLS for another host", "other", "{%s, tls: {ca: %s}, %s}" % (plain["other"], ca, login),
           "mismatch")
    yield ("TLS with a certificate", "mutual", "{%s, tls: {ca: %s, cert: %s/client.pem, key: "
           "%s/client.key}, %s}" % (plain["mutual"], ca, folder, folder, login), None)
    yield ("TLS without a certificate", "mutual", "{%s, tls: {ca: %s}, %s}"
           % (plain["mutual"], ca, login), "")
    yield "context", "password", place.context("plain", url=url["password"], user="view",
                                               password=SECRET), None
    yield "context creds", "operator", place.context("jwt", url=url["operator"],
                                                     creds=folder + "/view.creds"), None
    yield "context nkey", "nkey", place.context("nk", url=url["nkey"], nkey=seed), None
    yield "context TLS", "tls", place.context("tls", url=url["tls"], ca=ca, user="view",
                                              password=SECRET), None
    yield "context missing", "password", "{context: nowhere}", LOCAL + "context"
    yield ("TLS with the wrong key", "mutual", "{%s, tls: {ca: %s, cert: %s/client.pem, key: %s/good.key}, %s}"
           % (plain["mutual"], ca, folder, folder, login), LOCAL + "does not belong")
    if place.has_tls_first:
        yield "TLS first", "first", "{%s, tls: {ca: %s, handshake_first: true}, %s}" % (plain["first"], ca, login), None
        yield "TLS first not set", "first", "{%s, tls: {ca: %s}, %s}" % (plain["first"], ca, login), "TLS handshake"
    yield from saved_rows(place, plain)
    yield from context_rows(place, plain, url)


def saved_rows(place, plain):
    """Files as Windows saves them and as containers mount them."""
    text = creds(place.jwt, place.user.seed)
    for server, keys, content, mode in (("operator", "creds_file", text, 0o440),
                                        ("nkey", "nkey_file", place.user.seed + "\n", 0o444),
                                        ("odd", "user: view, password_file", ODD + "\n", 0o644)):
        path = place.write("windows-" + server, "\ufeff" + content.replace("\n", "\r\n"), mode)
        yield "BOM and CRLF " + server, server, "{%s, view: {%s: %s}}" % (plain[server], keys, path), None
        path = place.write("powershell-" + server, "")
        Path(path).write_text(content, "utf-16", newline="\r\n")
        os.chmod(path, mode)
        yield "UTF-16 " + server, server, "{%s, view: {%s: %s}}" % (plain[server], keys, path), None
    for name in ("ca.pem", "client.pem", "client.key"):
        place.write("windows-" + name, "\ufeff" + Path(place.dir, name).read_text("utf-8").strip().replace("\n", " \r\n"))
    yield ("BOM and CRLF in PEM", "mutual", "{%s, tls: {ca: windows-ca.pem, cert: windows-client.pem, key: windows-client.key}, "
           "view: {user: view, password_file: secret}}" % plain["mutual"], None)


def context_rows(place, plain, url):
    """Every way in which a context of the nats CLI holds a secret."""
    seed = place.user.seed
    in_url = url["odd"].replace("//", "//view:%s@" % urllib.parse.quote(ODD, safe="$"))
    for name, server, fields, refused in (
            ("embedded-creds", "operator", {"creds": place.embed(creds(place.jwt, seed))}, None),
            ("embedded-nkey", "nkey", {"nkey": place.embed(seed + "\n")}, None),
            ("jwt-and-seed", "operator", {"user_jwt": place.embed(place.jwt), "user_seed": "env://VIEW_SEED"}, None),
            ("bearer", "operator", {"user_jwt": place.bearer}, None),
            ("env", "password", {"user": "view", "password": "env://VIEW_PASSWORD"}, None),
            ("file", "password", {"user": "view", "password": "file://%s/secret" % place.dir}, None),
            ("url", "odd", {"url": in_url}, None),
            ("embedded-wrongly", "operator", {"creds": place.embed(seed + "\n")}, LOCAL + "no user JWT"),
            ("seed-as-path", "nkey", {"nkey": seed}, LOCAL + "nkey file"),
            ("creds-gone", "operator", {"creds": place.dir + "/gone.creds"}, LOCAL + "gone.creds"),
            ("nsc", "operator", {"creds": "nsc://test/SYS/view"}, LOCAL + "nsc:// is not supported")):
        yield "context " + name, server, place.context(name, **{"url": url[server], **fields}), refused
    yield "context as a login", "odd", "{%s, view: {context: url}}" % plain["odd"], None


def check_recording(place, say):
    """The screen, the log and the recording have the reason why a context fails, but not its seed."""
    for name, reason in (("embedded-wrongly", "no user JWT"), ("seed-as-path", "nkey file")):
        recording, log, screen = (os.path.join(place.dir, name + ending) for ending in (".frec", ".log", ".out"))
        config = write_config(place, name, "{context: %s/xdg/nats/context/%s.json}" % (place.dir, name))
        with open(screen, "w", encoding="utf-8") as out:
            with subprocess.Popen([FARSHORE, "--config", config, "--log", log, "--plain", "--record", recording],
                                  stdin=subprocess.DEVNULL, stdout=out, stderr=out) as console:
                deadline = time.monotonic() + 30
                while reason not in Path(screen).read_text("utf-8") and time.monotonic() < deadline:
                    time.sleep(0.1)
                console.terminate()
        replay = subprocess.run([FARSHORE, "replay", recording, "--plain"], text=True, capture_output=True,
                                timeout=60, check=False).stdout
        text = replay + Path(screen).read_text("utf-8") + Path(log).read_text("utf-8")
        say.check(reason in replay and not any(secret in text for secret in place.secrets),
                  "%s: the recording has the reason and no secret" % name)


def check_later(place, say):
    """A password file that is written after the start, or mended after a refusal, is found without a
    restart; the other region's connection does not wait for it."""
    late = os.path.join(place.dir, "late")
    ready = place.write("ready", SECRET + "\n")
    mended = place.write("mended", "not it\n")
    url = "nats://127.0.0.1:%d" % place.ports["password"]
    region_of = "  - {name: %s, role: %s, nats: {urls: [\"%s\"], view: {user: view, password_file: %s}}}\n"
    config = place.write("later.yaml", "version: 1\nregions:\n" + region_of % ("rg1", "primary", url, late)
                         + region_of % ("rg2", "standby", url, ready)
                         + region_of % ("rg3", "arbiter", url, mended))

    def is_up(line, row):
        return line["regions"][row]["connection"] == "up"
    with Watch(FARSHORE, config, say) as watch:
        watch.wait("a file that is missing is named", lambda line: "late" in
                   (line["regions"][0]["connection_reason"] or ""), 5, watch.begun)
        watch.wait("the other region does not wait for it", lambda line: is_up(line, 1), 5, watch.begun)
        watch.wait("the wrong password is refused", lambda line: "Authorization" in
                   (line["regions"][2]["connection_reason"] or ""), 5, watch.begun)
        place.write("late", SECRET + "\n")
        place.write("mended", SECRET + "\n")
        watch.wait("the file is found", lambda line: is_up(line, 0), 15)
        watch.wait("the mended file is read anew", lambda line: is_up(line, 2), 15)


def main():
    say, place = Say("logins"), Place()
    place.start_all()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        jobs = [pool.submit(check, place, say, *row) for row in rows(place)]
    failures = [job.exception() for job in jobs if job.exception()]
    check_later(place, say)
    check_recording(place, say)
    say.check(not failures, "every login is accepted or refused as expected %s" % (failures or ""))


if __name__ == "__main__":
    main()
