"""Operator mode for tests: JWTs, creds files, certificates and nats CLI contexts. testbed.py builds deployments from them.

    operator, tls = Operator(folder), Certificates(folder)
    orders = operator.account("ORDERS")             # .name, .key, .creds
    limited = orders.user("limited", deny_publish=["$SYS.REQ.USER.INFO"])   # the path of a creds file
    site.launch("one", f"listen: 127.0.0.1:{port}\\n" + tls.server_config() + operator.server_config())
    Client(port, creds=orders.creds, ca=tls.ca)
"""
import json
import os

from nkeys import Key, creds, openssl
from servers import server_version

NO_LIMITS = {"subs": -1, "data": -1, "payload": -1}
ACCOUNT_LIMITS = {**NO_LIMITS, "imports": -1, "exports": -1, "wildcards": True, "conn": -1, "leaf": -1}
JETSTREAM_LIMITS = {"mem_storage": -1, "disk_storage": -1, "streams": -1, "consumer": -1}
CONSUMER_API = {"name": "mirrors", "type": "service", "subject": "$JS.API.CONSUMER.>"}


def write_private(path, text):
    """Writes a file of mode 0600 and returns its path."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as file:
        file.write(text)
    return path


def permission(allow, deny):
    """Empty lists are left out, as the server takes an empty allow list to allow nothing."""
    return {key: list(subjects) for key, subjects in (("allow", allow), ("deny", deny)) if subjects}


class Account:
    """An account: its name, its public key, its JWT, and the creds file of a user without restrictions."""

    def __init__(self, folder, name, signer, limits, shares=None):
        self.folder, self.name = folder, name
        self.shares = shares or {}  # its imports and exports, unless sign() gets others
        identity = Key("account")
        self.signer = Key("account")
        self.key = identity.public
        self.sign = lambda dates=(), **more: signer.claim(
            identity, name, {"limits": limits, "signing_keys": [self.signer.public], **self.shares, **more}, **dict(dates))
        self.jwt = self.sign()
        self.creds = self.user("app")

    def user(self, name, allow_publish=(), deny_publish=(), allow_subscribe=(), deny_subscribe=(), responds=False, **dates):
        """Makes a user with the account's signing key; returns the path of the creds file."""
        key = Key("user")
        claims = {**NO_LIMITS, "issuer_account": self.key,
                  "pub": permission(allow_publish, deny_publish), "sub": permission(allow_subscribe, deny_subscribe),
                  **({"resp": {"max": 1}} if responds else {})}
        return write_private(os.path.join(self.folder, name + ".creds"),
                             creds(self.signer.claim(key, name, claims, **dates), key.seed))


class Operator:
    """An operator with a signing key and the system account SYS."""

    def __init__(self, folder, name="acme"):
        self.folder, self.accounts = folder, []
        identity = Key("operator")
        self.signer = Key("operator")
        self.system = self.account("SYS", has_jetstream=False)
        self.jwt = identity.claim(identity, name, {"signing_keys": [self.signer.public], "system_account": self.system.key})

    def account(self, name, has_jetstream=True, has_mirror_import=True, **limits):
        """Adds an account; two may have the same name. limits are fields of the JWT, such as disk_storage.

        has_mirror_import gives it the import that `farshore setup logins` adds, for mirrors that answer no gets.
        """
        folder = os.path.join(self.folder, f"account-{len(self.accounts)}")
        os.makedirs(folder, mode=0o700)
        limits = {**ACCOUNT_LIMITS, **(JETSTREAM_LIMITS if has_jetstream else {}), **limits}
        shares = {}
        if not self.accounts:
            shares = {"exports": [CONSUMER_API]}
        elif has_jetstream and has_mirror_import and server_version()[:2] >= (2, 15):
            shares = {"imports": [{**CONSUMER_API, "account": self.system.key, "local_subject": "$NRG.FARSHORE.CONSUMER.>"}]}
        self.accounts.append(Account(folder, name, self.signer, limits, shares))
        return self.accounts[-1]

    def server_config(self):
        """The operator and a memory resolver with the accounts made so far."""
        preload = "".join(f'  {account.key}: "{account.jwt}"\n' for account in self.accounts)
        return f'operator: "{self.jwt}"\nsystem_account: {self.system.key}\nresolver: MEMORY\nresolver_preload {{\n{preload}}}\n'


class Certificates:
    """A CA (.ca) and a certificate (.cert, .key) for the names, good for servers and for clients."""

    def __init__(self, folder, names="IP:127.0.0.1,DNS:localhost"):
        self.ca, ca_key, self.cert, self.key = (os.path.join(folder, name)
                                                for name in ("ca.pem", "ca.key", "server.pem", "server.key"))
        request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30"]
        openssl(*request, "-subj", "/CN=test-ca", "-keyout", ca_key, "-out", self.ca,
                "-addext", "keyUsage=critical,keyCertSign")
        openssl(*request, "-subj", "/CN=nats", "-CA", self.ca, "-CAkey", ca_key, "-keyout", self.key, "-out", self.cert,
                "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE")

    def server_config(self, more=""):
        """The tls block for client connections; more is such as "handshake_first: true" or "verify: true"."""
        return f'tls {{\n  cert_file: "{self.cert}"\n  key_file: "{self.key}"\n  ca_file: "{self.ca}"\n  timeout: 10\n  {more}\n}}\n'


def write_context(config_home, name, urls, **fields):
    """Writes a nats CLI context under XDG_CONFIG_HOME; fields are such as creds, ca, user. Returns the file's path."""
    context = {"description": "", "url": ",".join(urls), **{key: value for key, value in fields.items() if value}}
    return write_private(os.path.join(config_home, "nats", "context", name + ".json"), json.dumps(context, indent=2))
