"""Two real API servers behind one URL, with contexts as `tsh kube login` writes them.

They share one cluster entry, and differ in an argument of their exec plugin. The proxy selects the cluster by the credentials:
here a token, in Teleport a client certificate. No NATS server runs.
Usage: shared_url.py FARSHORE
"""
import contextlib
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest

import kube
import kube_samples
from kube import Json

FARSHORE = os.path.abspath(sys.argv.pop(1))
PLUGIN = """printf '{"apiVersion": "client.authentication.k8s.io/v1beta1", "kind": "ExecCredential", "status": {"token": "%s"}}' "$1" """
clusters: dict[str, kube.Cluster] = {}
proxy: http.server.ThreadingHTTPServer


class Proxy(http.server.BaseHTTPRequestHandler):
    """The token is CLUSTER/USER. The cluster `dead` never responds."""

    def forward(self) -> None:
        name, user = self.headers["Authorization"].removeprefix("Bearer ").split("/")
        if name == "dead":
            self.rfile.read()
            return
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode() or None
        status, reply = clusters[name].request(self.command, self.path, body, user, self.headers["Content-Type"])
        data = (reply if isinstance(reply, str) else json.dumps(reply)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PATCH = forward

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # farshore abandons a request at its deadline
            super().handle()

    def log_message(self, *_: object) -> None:
        pass


def setUpModule() -> None:
    global proxy
    for cluster in kube.start("east", "west"):
        clusters[cluster.name] = cluster
        for user in ("viewer", "alice"):
            cluster.grant(user, kube_samples.READ_RULES)
        cluster.grant("operator", kube.OPERATE_RULES)
        cluster.add_node("node-1")
        cluster.add_workload("shop", "api")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(clusters["east"].dir / "server.crt", clusters["east"].dir / "server.key")
    proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    proxy.socket = tls.wrap_socket(proxy.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()


def farshore(*words: str, east: str = "east/viewer", west: str = "west/viewer",
             operate: str = "west/operator") -> subprocess.CompletedProcess:
    """West is the standby, and the only region with an operate_context."""
    logins = {"east": east, "west": west, "operate": operate}
    entry = {"server": f"https://127.0.0.1:{proxy.server_port}", "tls-server-name": "localhost",
             "certificate-authority": clusters["east"].ca_file}
    plugin = {"apiVersion": "client.authentication.k8s.io/v1beta1", "command": "/bin/sh"}
    contexts = [{"name": name, "context": {"cluster": "proxy", "user": name}} for name in logins]
    users = [{"name": name, "user": {"exec": {**plugin, "args": ["-c", PLUGIN, "tsh", login]}}} for name, login in logins.items()]
    with tempfile.TemporaryDirectory() as folder:
        config = kube_samples.write_config(
            pathlib.Path(folder), {"contexts": contexts[:2]}, namespaces=["shop"], timeout="30s", interval="30s",
            replicas=[{"workload": "shop/api", "count": 3}],
            clusters=[{"region": "east", "context": "east"}, {"region": "west", "context": "west", "operate_context": "operate"}])
        pathlib.Path(folder, "kubeconfig").write_text(json.dumps({"clusters": [{"name": "proxy", "cluster": entry}],
                                                                  "contexts": contexts, "users": users}))
        return subprocess.run([FARSHORE, "--config", config, *words], env={**os.environ, "XDG_STATE_HOME": folder},
                              capture_output=True, text=True, timeout=300, check=False)


def g40(**logins: str) -> Json:
    return next(row for row in json.loads(farshore("plan", "scale", "--json", **logins).stdout)["guards"] if row["id"] == "G40")


class SharedUrl(unittest.TestCase):
    def expect(self, result: str, part: str, **logins: str) -> None:
        """On a loaded machine the queries can miss their deadline, so such a plan is made again."""
        for _ in range(10):
            row = g40(**logins)
            if "in time" not in row["text"] or (result == "NOT_CHECKED" and part in row["text"]):
                break
        self.assertEqual(row["state"] if row["check"] == "CHECKED" else row["check"], result, row["text"])
        self.assertIn(part, row["text"])

    def test_two_clusters_are_accepted(self) -> None:
        self.expect("GO", "passed an access review")
        done = farshore("config", "check")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("right only for a proxy", done.stdout)

    def test_one_cluster_is_refused(self) -> None:
        self.expect("STOP", "reaches the cluster of east: shop/api has the same UID", east="west/alice")
        self.expect("STOP", "each region needs its own cluster", east="west/viewer")
        self.assertEqual(farshore("config", "check", east="west/viewer").returncode, 78)

    def test_check_stops_only_for_one_cluster(self) -> None:
        def check(**logins: str) -> str:
            for _ in range(10):
                row = next(row for row in json.loads(farshore("check", "--json", **logins).stdout)["checks"] if row["id"] == "kubernetes")
                if "no UID was read" not in json.dumps(row):
                    break
            return json.dumps(row)

        self.assertNotRegex(check(), "same API server|no UID was read")
        self.assertIn("same API server as region", check(east="west/alice"))

    def test_an_operator_of_the_other_cluster_is_refused(self) -> None:
        self.expect("STOP", "reaches the cluster of east", operate="east/operator")

    def test_a_dead_primary_is_not_checked_and_hides_no_wrong_operator(self) -> None:
        self.expect("NOT_CHECKED", "that they are two clusters", east="dead/viewer")
        self.expect("STOP", "another cluster than its context", east="dead/viewer", operate="east/operator")


if __name__ == "__main__":
    unittest.main()
