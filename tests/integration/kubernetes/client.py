"""The Kubernetes client against a real API server, and its kubeconfig reader against kubectl on the same files.

A scripted HTTPS server stands in for what the real one cannot be made to do, and a proxy tunnels only to the test's own servers.
Usage: client.py KUBE_REQUEST
"""
import contextlib
import gzip
import http.server
import json
import os
import pathlib
import select
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterator
from typing import Any

import kube
from kube import Json
from servers import free_ports

PROGRAM = os.path.abspath(sys.argv.pop(1))
REVIEW = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
EXEC_V1 = "client.authentication.k8s.io/v1"
PLUGIN = """#!/bin/sh
cd "$(dirname "$0")"
echo "$KUBERNETES_EXEC_INFO" >> runs
echo "$GREETING $*" > arguments
while [ -e hold ]; do sleep 0.05; done
if [ -e error ]; then cat error >&2; exit 3; fi
cat credential
"""
cluster: kube.Cluster


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: "Server"

    def log_message(self, *_: Any) -> None:
        pass

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.seen.append({"path": self.path, "port": self.client_address[1], **self.headers})
        status, headers, body = self.server.reply
        if status == 0:
            self.close_connection = True
            return
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_PATCH = do_POST = do_GET

    def do_CONNECT(self) -> None:
        self.server.seen.append({"path": self.path, **self.headers})
        self.tunnel(b"HTTP/1.1 200 OK\r\n\r\n")

    def handle(self) -> None:
        if self.rfile.peek(1)[:1] != b"\5":
            return super().handle()
        self.rfile.read(self.rfile.read(2)[1])  # SOCKS5, without a login and with a host name
        self.wfile.write(b"\5\0")
        self.server.seen.append({"socks": self.rfile.read(self.rfile.read(5)[4] + 2)[:-2].decode()})
        return self.tunnel(b"\5\0\0\1" + bytes(6))

    def tunnel(self, reply: bytes) -> None:
        """Connect to the test's API server, whatever the target is."""
        self.close_connection = True
        with socket.create_connection(("127.0.0.1", cluster.port)) as upstream, contextlib.suppress(OSError):
            self.wfile.write(reply)
            other = {upstream: self.connection, self.connection: upstream}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


class Server(http.server.ThreadingHTTPServer):
    def __init__(self, is_tls: bool) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.seen: list[Json] = []
        self.reply: tuple[int, dict[str, str], bytes] = (200, {}, b"{}")
        self.url = f"http{'s' if is_tls else ''}://127.0.0.1:{self.server_port}"
        if is_tls:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(cluster.dir / "server.crt", cluster.dir / "server.key")
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def handle_error(self, *_: Any) -> None:
        pass  # a client may close its connection at any time


class Client:
    def __init__(self, process: subprocess.Popen) -> None:
        self.process = process
        self.opened = json.loads(process.stdout.readline())

    def send_all(self, count: int, **request: Any) -> list[Json]:
        print(json.dumps({"path": "/api", "timeout_ms": 60000, **request}), file=self.process.stdin, flush=True)
        return [json.loads(self.process.stdout.readline()) for _ in range(count)]

    def call(self, method: str = "GET", body: Any = None, **request: Any) -> Json:
        return self.send_all(1, method=method, body=json.dumps(body), **request)[0]

    def get(self, **request: Any) -> Json:
        """The same on the event loop."""
        return self.send_all(1, **{"async": 1}, **request)[0]

    def whoami(self) -> Json | str:
        """The user as the API server sees it, or an error's text."""
        if self.opened["error"]:
            return self.opened["error"]
        response = self.call("POST", {}, path=REVIEW)
        return json.loads(response["body"])["status"]["userInfo"] if response["outcome"] == "ok" else response["message"]


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.dir), **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}}
        self.token = cluster.tokens["alice"]

    def write(self, name: str, text: str) -> str:
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def config(self, user: Json | None = None, name: str = "kube/config", **fields: Any) -> str:
        """A kubeconfig with one context. `fields` go into its cluster, with - for _."""
        entry = {"server": cluster.url, "certificate-authority": cluster.ca_file, **{k.replace("_", "-"): v for k, v in fields.items()}}
        return self.write(name, json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c", "clusters": [{"name": "k", "cluster": entry}],
            "users": [{"name": "u", "user": user or {"token": self.token}}],
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}]}))

    def plugin(self, status: Json | None = None, **fields: Any) -> Json:
        os.chmod(self.write("kube/plugin", PLUGIN), 0o700)
        self.issue(status or {"token": self.token})
        return {"exec": {"apiVersion": EXEC_V1, "command": "./plugin", "interactiveMode": "Never", **fields}}

    def issue(self, status: Json) -> None:
        self.write("kube/credential", json.dumps({"apiVersion": EXEC_V1, "kind": "ExecCredential", "status": status}))

    def runs(self) -> list[Json]:
        return [json.loads(line) for line in (self.dir / "kube/runs").read_text().splitlines() if line]

    def server(self, is_tls: bool = True) -> Server:
        server = self.enterContext(Server(is_tls))
        self.addCleanup(server.shutdown)
        return server

    @contextlib.contextmanager
    def running(self, paths: str, context: str) -> Iterator[Client]:
        with subprocess.Popen([PROGRAM, "", context], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=self.dir,
                              env={**self.env, "KUBECONFIG": paths}) as process:
            client = Client(process)
            yield client
        self.assertEqual(process.returncode, 1 if client.opened["error"] else 0)

    def open(self, paths: str, context: str = "") -> Client:
        return self.enterContext(self.running(paths, context))

    def expect(self, response: Json, **wanted: Any) -> None:
        self.assertEqual({key: response[key] for key in wanted}, wanted, response)


class AsKubectl(Case):
    def kubectl(self, paths: str, context: str) -> Json | None:
        done = subprocess.run([kube.program("kubectl"), f"--context={context}", "create", "--raw", REVIEW, "-f", "-"], input="{}",
                              text=True, capture_output=True, cwd=self.dir,
                              env={**self.env, "KUBECONFIG": paths}, timeout=kube.PATIENCE_S)
        return json.loads(done.stdout)["status"]["userInfo"] if done.returncode == 0 else None

    def both_are(self, name: str, paths: str, context: str = "") -> None:
        user = self.open(paths, context).whoami()
        self.assertEqual(user, self.kubectl(paths, context))
        self.assertEqual(user["username"], name)

    def both_fail(self, message: str, paths: str) -> None:
        error = self.open(paths).whoami()
        self.assertIn(message, error)
        self.assertNotIn(self.token, error)
        self.assertIsNone(self.kubectl(paths, ""))

    def test_certificates_inline_and_in_files_beside_the_kubeconfig(self) -> None:
        cert, key = cluster.client_certificate("bob")
        self.both_are("bob", self.config({"client-certificate-data": kube.inline(cert), "client-key-data": kube.inline(key)},
                                         certificate_authority=None, certificate_authority_data=kube.inline(cluster.ca_file)))
        for file in (cert, key, cluster.ca_file):
            shutil.copy(file, self.dir / "kube")
        self.config({"client-certificate": cert.name, "client-key": f"../kube/{key.name}"}, certificate_authority="ca.crt")
        self.both_are("bob", "kube/config")

    def test_the_default_file_is_in_the_home_directory(self) -> None:
        self.config(name=".kube/config")
        self.both_are("alice", "")

    def test_the_first_file_of_a_list_wins_and_missing_or_empty_files_are_skipped(self) -> None:
        self.write("a/token", cluster.tokens["bob"] + "\n")
        first = self.write("a/config", "users:\n- name: u\n  user: {tokenFile: token}\n")
        last = self.write("c/config", "current-context: other\ncontexts:\n- name: other\n  context: {cluster: k, user: v}\n"
                                      f"users:\n- name: v\n  user:\n    token: '{cluster.tokens['viewer']}'\n")
        paths = f"missing::{self.write('empty', '')}:{first}:{self.config()}:{last}"
        self.both_are("bob", paths)
        self.both_are("viewer", paths, "other")

    def test_yaml_with_anchors_merge_keys_and_a_wrapped_certificate(self) -> None:
        data = kube.inline(cluster.ca_file)
        self.both_are("alice", self.write("config", f"""\ufeff---
base: &base
  server: {cluster.url}/  # a comment
  certificate-authority-data: |
    {data[:64]}
    {data[64:]}
clusters:
- name: &name arn:aws:eks:eu-west-1:1:cluster/shop
  cluster: {{<<: *base, insecure-skip-tls-verify: no}}
users: [{{name: *name, user: {{token: wrong, token: "{self.token}", exec: null}}}}]
contexts: [{{name: *name, context: {{cluster: *name, user: *name}}}}]
current-context: *name
""".replace("\n", "\r\n")))

    def test_which_credential_wins(self) -> None:
        self.both_are("bob", self.config({"token": self.token, "tokenFile": self.write("token", cluster.tokens["bob"])}))
        self.both_are("bob", self.config({"token": cluster.tokens["bob"], **self.plugin()}))
        cert, key = cluster.client_certificate("bob")
        self.both_are("bob", self.config({"client-certificate": str(cert), "client-key": str(key), **self.plugin()}))
        self.assertFalse((self.dir / "kube/runs").exists())

    def test_impersonation(self) -> None:
        self.both_are("carol", self.config({"token": cluster.tokens["admin"], "as": "carol", "as-uid": "7", "as-groups": ["a", "b"]}))

    def test_a_plugin_gets_the_same_input(self) -> None:
        user = self.plugin(args=["one", "two"], env=[{"name": "GREETING", "value": "hello"}], provideClusterInfo=True)
        self.env["GREETING"] = "overridden"
        extension = {"name": "client.authentication.k8s.io/exec", "extension": {"audience": "shop", "count": 2}}
        paths = self.config(user, extensions=[extension], tls_server_name="localhost")
        self.both_are("alice", paths)
        self.assertEqual(self.runs()[0], self.runs()[1])
        self.open(paths).whoami()
        self.assertEqual((self.dir / "kube/arguments").read_text(), "hello one two\n")

    def test_a_plugin_may_return_a_certificate(self) -> None:
        cert, key = cluster.client_certificate("bob")
        self.both_are("bob", self.config(self.plugin({"clientCertificateData": cert.read_text(), "clientKeyData": key.read_text()})))

    def test_verification_of_the_server(self) -> None:
        self.both_are("alice", self.config(tls_server_name="kubernetes.default"))
        self.both_fail("other.invalid", self.config(tls_server_name="other.invalid"))
        self.both_fail("issuer", self.config(certificate_authority=None))
        self.assertIsNone(self.open(self.config()).opened["warning"])
        paths = self.config(certificate_authority=None, insecure_skip_tls_verify=True)
        self.both_are("alice", paths)
        self.assertIn("not verified", self.open(paths).opened["warning"])

    def test_proxies(self) -> None:
        proxy = self.server(is_tls=False)
        self.env.update(HTTPS_PROXY=proxy.url, NO_PROXY="kubernetes.default,cluster.invalid:1")
        self.both_are("alice", self.config())
        self.assertEqual(proxy.seen, [])  # loopback is never proxied by the environment
        self.both_are("alice", self.config(server="https://cluster.invalid:6443", tls_server_name="kubernetes.default"))
        self.env.update(HTTPS_PROXY="", NO_PROXY="*")
        self.both_are("alice", self.config(proxy_url=proxy.url.replace("//", "//me:pw@")))
        self.assertEqual([(seen["path"], seen.get("Proxy-Authorization")) for seen in proxy.seen],
                         2 * [("cluster.invalid:6443", None)] + 2 * [(f"127.0.0.1:{cluster.port}", "Basic bWU6cHc=")])

    def test_a_socks_proxy_resolves_the_name(self) -> None:
        proxy = self.server(is_tls=False)
        self.both_are("alice", self.config(server="https://cluster.invalid", tls_server_name="localhost",
                                           proxy_url=proxy.url.replace("http", "socks5")))
        self.assertEqual(proxy.seen, 2 * [{"socks": "cluster.invalid"}])

    def test_basic_authentication_sends_the_same_header(self) -> None:
        server = self.server()
        server.reply = (403, {}, b"")
        self.both_fail("HTTP 403", self.config({"username": "me", "password": "sesame"}, server=server.url))
        self.assertEqual([seen["Authorization"] for seen in server.seen], 2 * ["Basic bWU6c2VzYW1l"])

    def test_mistakes(self) -> None:
        cert, _ = cluster.client_certificate("bob")
        self.both_fail("insecure-skip-tls-verify and a certificate authority", self.config(insecure_skip_tls_verify=True))
        self.both_fail("remove one", self.config(certificate_authority_data=kube.inline(cluster.ca_file)))
        self.both_fail("does not belong", self.config({"client-certificate": str(cert), "client-key": str(cluster.dir / "ca.key")}))
        self.both_fail("tokenFile: ", self.config({"tokenFile": "missing"}))
        self.both_fail("auth-provider is not supported", self.config({"auth-provider": {"name": "gcp"}}))
        self.both_fail("interactiveMode is Always", self.config(self.plugin(interactiveMode="Always")))
        self.both_fail("install me", self.config(self.plugin(command="no-such-plugin", installHint="install me")))
        self.both_fail("the kubeconfig's apiVersion", self.config(self.plugin(apiVersion=EXEC_V1 + "beta1")))
        self.both_fail("line 2: invalid YAML", f"{self.config()}:{self.write('broken', f'a: b{os.linesep}c: d: {self.token}')}")


class Requests(Case):
    def test_writes_and_their_errors(self) -> None:
        client, path = self.open(self.config({"token": cluster.tokens["admin"]})), kube.path_of("ConfigMap", "default")
        self.expect(client.call("POST", {"metadata": {"name": "a"}}, path=path), outcome="ok", status=201, message="")
        self.expect(client.call("POST", {"metadata": {"name": "a"}}, path=path), outcome="rejected", status=409, reason="AlreadyExists")
        self.expect(client.call("PATCH", {"data": {"k": "v"}}, path=f"{path}/a"), outcome="ok")
        self.expect(client.call("PATCH", {"metadata": {"resourceVersion": "1"}}, path=f"{path}/a"), status=409, reason="Conflict")
        self.assertEqual(json.loads(client.get(path=f"{path}/a")["body"])["data"], {"k": "v"})
        self.expect(client.get(path=f"{path}/b"), outcome="rejected", message='HTTP 404: configmaps "b" not found')
        self.expect(self.open(self.config()).get(path=path), outcome="rejected", status=403, reason="Forbidden")

    def test_not_sent_differs_from_no_response(self) -> None:
        closed = f"https://127.0.0.1:{free_ports(1)[0]}"
        self.expect(self.open(self.config(server=closed)).call("PATCH"), outcome="not sent", failure="refused")
        response = self.open(self.config(proxy_url=closed.replace("//", "//me:hunter2@"))).get()
        self.expect(response, outcome="not sent", failure="other", message=f"connection refused (the proxy is {closed[8:]})")
        server = self.server()
        server.reply = (0, {}, b"")
        self.expect(self.open(self.config(server=server.url)).call("PATCH"), outcome="no response", failure="reset")
        self.assertEqual(len(server.seen), 1)

    def test_a_frozen_server_times_out_and_a_cancelled_call_never_ends(self) -> None:
        client = self.open(self.config())
        self.expect(client.get(), outcome="ok")
        cluster.freeze()
        self.addCleanup(cluster.thaw)
        self.expect(client.call("POST", timeout_ms=300), outcome="not sent", failure="timeout")
        self.expect(client.send_all(1, timeout_ms=300, cancel=True, **{"async": 2})[0], failure="timeout")
        cluster.thaw()
        self.expect(client.get(), outcome="ok")

    def test_connections_are_reused_only_on_the_loop(self) -> None:
        server = self.server()
        client = self.open(self.config(server=f"{server.url}/prefix/", tls_server_name="localhost"))
        for send in (client.get, client.get, client.get, client.call, client.call):
            self.expect(send(), outcome="ok")
        ports = [seen["port"] for seen in server.seen]
        self.assertEqual((len(set(ports[:3])), ports[0] in ports[3:]), (1, False))
        self.expect(server.seen[0], path="/prefix/api", Host=server.url[8:])

    def test_the_size_limit_applies_after_decompression(self) -> None:
        server = self.server()
        server.reply = (200, {"Content-Encoding": "gzip"}, gzip.compress(b" " * 100000))
        client = self.open(self.config(server=server.url))
        for send in (client.get, client.call):
            self.assertEqual(len(send(max_bytes=100000)["body"]), 100000)
            self.expect(send(max_bytes=99999), outcome="no response", failure="too large", body="")

    def test_throttling_gateways_and_redirects(self) -> None:
        server = self.server()
        client = self.open(self.config(server=server.url))
        server.reply = (429, {"Retry-After": "7"}, b"Too many requests")
        self.expect(client.get(), outcome="rejected", status=429, retry_after_s=7)
        server.reply = (504, {}, b'{"kind":"Status","message":"a\\u001b[2J","reason":"Timeout","details":{"retryAfterSeconds":2}}')
        self.expect(client.call("PATCH"), outcome="server error", retry_after_s=2, message="HTTP 504: a\\x1b[2J")
        server.reply = (302, {"Location": f"{server.url}/login"}, b"")
        self.expect(client.get(), outcome="rejected", status=302)
        server.reply = (401, {}, json.dumps({"kind": "Status", "message": f"bad token {self.token}"}).encode())
        self.assertNotIn(self.token, client.get()["message"])
        self.assertEqual(len(server.seen), 4)

    def test_no_credentials_go_over_plain_http(self) -> None:
        server = self.server(is_tls=False)
        self.expect(self.open(self.config(server=server.url)).get(), outcome="ok")
        self.assertNotIn("Authorization", server.seen[0])


class Credentials(Case):
    def test_a_token_file_is_read_again_after_401(self) -> None:
        client = self.open(self.config({"tokenFile": self.write("token", "revoked")}))
        self.expect(client.get(), outcome="rejected", status=401)
        (self.dir / "token").unlink()
        self.assertIn("cannot refresh the credentials: tokenFile", client.call()["message"])
        self.write("token", self.token)
        self.expect(client.get(), outcome="ok")

    def test_concurrent_requests_share_one_run_of_the_plugin(self) -> None:
        client = self.open(self.config(self.plugin({"token": self.token, "expirationTimestamp": kube.timestamp(-3600)})))
        self.assertEqual({response["outcome"] for response in [*client.send_all(20, **{"async": 20}), client.call()]}, {"ok"})
        self.assertEqual(len(self.runs()), 1)

    def test_401_runs_the_plugin_once_more(self) -> None:
        server = self.server()
        client = self.open(self.config(self.plugin({"token": "first"}), server=server.url))
        self.expect(client.get(), outcome="ok")
        self.issue({"token": "second"})
        server.reply = (401, {}, b"")
        self.expect(client.call("PATCH"), outcome="rejected", status=401)
        self.assertEqual([seen["Authorization"] for seen in server.seen], ["Bearer first", "Bearer first", "Bearer second"])

    def test_a_slow_plugin_outlives_the_request_and_serves_the_next(self) -> None:
        client = self.open(self.config(self.plugin()))
        self.write("kube/hold", "")
        for send in (client.get, client.call):
            self.expect(send(timeout_ms=100), outcome="not sent", failure="credentials")
        (self.dir / "kube/hold").unlink()
        self.expect(client.get(), outcome="ok")
        self.assertEqual(len(self.runs()), 1)

    def test_a_failing_plugin_is_quoted_without_its_secrets(self) -> None:
        user = self.plugin(args=["--oidc-client-secret=sesame-street", "--region", "eu-west-1"], env=[{"name": "KEY", "value": "hunter22"}])
        self.write("kube/error", "session in eu-west-1 expired: sesame-street hunter22\n")
        self.expect(self.open(self.config(user)).get(), outcome="not sent", failure="credentials",
                    message="exec plugin plugin: failed with status 3: session in eu-west-1 expired: *** ***")


if __name__ == "__main__":
    [cluster] = kube.start("client")
    unittest.main()
