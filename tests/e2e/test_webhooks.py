"""`notify test`, the webhooks' configuration, and an observer that reaches no region, against a receiver on loopback."""

import contextlib
import json
import os
import pathlib
import re
import select
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable

import parts
from nowhere import PROGRAM, Nowhere

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "doubles"))
from webhooks import Json, Receiver

SECRET = "s3cr3tpart"
ROUTING_KEY = (SECRET * 4)[:32]
NAME = "prod <!channel> & *all*"


class Tunnel(socketserver.StreamRequestHandler):
    """A proxy that connects only to `server.port` on loopback."""

    def handle(self) -> None:
        self.server.lines.append(self.rfile.readline().decode().strip())
        while self.rfile.readline().strip():
            pass
        with socket.create_connection(("127.0.0.1", self.server.port)) as peer, contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            while True:
                source = select.select([peer, self.connection], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                (peer if source is self.connection else self.connection).sendall(data)


class Webhooks(Nowhere):
    def setUp(self) -> None:
        self.receiver = self.enterContext(Receiver())
        self.addCleanup(lambda: self.assertEqual(self.receiver.problems, []))
        self.env = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
        self.env.update(XDG_STATE_HOME=self.folder.name, ROUTING_KEY=ROUTING_KEY, TOKEN=f"Bearer {SECRET}")

    def hook(self, name: str, kind: str, **more: object) -> Json:
        key = {"routing_key_env": "ROUTING_KEY"} if kind == "pagerduty" else {}
        return {"name": name, "type": kind, "url": f"{self.receiver.url}/{kind}/{name}/{SECRET}", "timeout": "5m", **key, **more}

    def configure(self, *hooks: Json) -> None:
        head = f"name: {json.dumps(NAME)}\nverdict: {{hold: 1s}}\nnotifications: {json.dumps({'webhooks': hooks})}\n"
        self.config = self.write("hooks.yaml", head=head)

    def farshore(self, code: int, *words: str) -> str:
        done = subprocess.run([PROGRAM, "--config", self.config, *words], text=True, timeout=120, env=self.env,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertNotIn(SECRET, done.stdout)
        return re.sub(r".*: warning: the file contains a secret.*\n", "", done.stdout)

    def wait(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 120
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.receiver.requests)
            time.sleep(0.1)

    def test_each_type_accepts_the_test_message(self) -> None:
        generic = self.hook("bus", "json", headers=[{"name": "Authorization", "value_env": "TOKEN"}])
        pathlib.Path(self.folder.name, "url").write_text(generic.pop("url") + "\n")
        self.configure({**generic, "url_file": "url"}, self.hook("chat", "slack"), self.hook("pager", "pagerduty"))
        self.assertEqual(self.farshore(0, "notify", "test"), "bus (json): delivered: HTTP 200\nchat (slack): delivered: HTTP 200\n"
                                                             "pager (pagerduty): triggered and resolved: HTTP 202\n")
        self.assertEqual(self.receiver.requests[0].headers["Authorization"], f"Bearer {SECRET}")
        self.assertIn("prod &lt;!channel&gt; &amp; *all*: ", self.receiver.accepted("/slack")[0]["text"])
        self.assertEqual((self.receiver.pages, self.receiver.open_alerts), ([f"farshore/{NAME}/test"], set()))
        self.assertEqual(self.farshore(0, "notify", "test", "chat"), "chat (slack): delivered: HTTP 200\n")
        self.assertIn('no webhook is named "slack"; the names are: bus, chat, pager', self.farshore(64, "notify", "test", "slack"))
        self.assertIn("min_severity: critical", self.farshore(0, "config", "show"))
        self.farshore(0, "config", "check")

    def test_failures_are_explained_without_secrets(self) -> None:
        self.receiver.faults = {f"/slack/gone/{SECRET}": [(410, {}, "channel_is_archived")],
                                f"/json/echo/{SECRET}": [(400, {}, f"cannot POST {SECRET}")],
                                f"/json/moved/{SECRET}": [(307, {"Location": "/json/other"}, "")]}
        self.env["TWO_LINES"] = f"a\r\nX-Other: {SECRET}"
        self.configure(self.hook("gone", "slack"), self.hook("echo", "json"), self.hook("moved", "json"),
                       self.hook("unset", "pagerduty", routing_key_env="UNSET_KEY"),
                       self.hook("lines", "json", headers=[{"name": "X-Key", "value_env": "TWO_LINES"}]),
                       {"name": "junk", "type": "json", "url_command": f"echo {SECRET}"})
        output = self.farshore(1, "notify", "test")
        for line in ("gone (slack): FAILED: HTTP 410: channel_is_archived\n", "echo (json): FAILED: HTTP 400\n",
                     "HTTP 307: redirects are not followed\n", "cannot read the routing key: $UNSET_KEY is not set\n",
                     "a header's value must be one line", "junk (json): FAILED: the URL must be http"):
            self.assertIn(line, output)
        self.assertEqual(len(self.receiver.requests), 3)

    def test_mistakes_in_the_configuration_are_named(self) -> None:
        url = self.hook("a", "json")["url"]
        for hooks, text in (([{"name": "a", "type": "slack"}], "needs url"),
                            ([{"name": "a", "type": "pagerduty", "url": url}], "needs routing_key_file"),
                            ([{"name": "a", "type": "json", "url_env": url}], "not the secret itself"),
                            ([self.hook("a", "pagerduty", routing_key_env=ROUTING_KEY)], "not the secret itself"),
                            ([self.hook("a", "json", headers=[{"name": "X", "value_env": f"Bearer {SECRET}"}])], "not the secret itself"),
                            ([self.hook("a", "json", url=f"http://user:{SECRET}@127.0.0.1/")], "url must be"),
                            ([self.hook("a", "slack", routing_key_env="X")], "only a webhook of type pagerduty"),
                            ([self.hook("a", "json", events=["runs"])], 'not "runs"'),
                            ([self.hook("a", "json", events=[])], "is empty"),
                            ([self.hook("a", "json", headers=[{"name": "X"}])], "a header needs value"),
                            ([self.hook("a", "json")] * 2, "same name"),
                            ([self.hook(f"a{i}", "json") for i in range(17)], "at most 16")):
            self.configure(*hooks)
            self.assertIn(text, self.farshore(78, "config", "check"))

    def test_tls_is_verified_also_through_a_proxy(self) -> None:
        cert, key = (os.path.join(self.folder.name, name) for name in ("ca.pem", "key.pem"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key,
                        "-out", cert, "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        self.receiver = self.enterContext(Receiver((cert, key)))
        other = self.hook("other", "json", ca_file="ca.pem")
        other["url"] = other["url"].replace("127.0.0.1", "localhost")
        self.configure(self.hook("trusted", "json", ca_file="ca.pem"), self.hook("untrusted", "json"), other)
        output = self.farshore(1, "notify", "test")
        self.assertRegex(output, r"trusted \(json\): delivered.*\nuntrusted \(json\): FAILED: TLS: self.signed.*\n.* another host name\n")
        self.assertNotIn("localhost", output)
        proxy = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), Tunnel))
        proxy.lines, proxy.port = [], self.receiver.server_port
        threading.Thread(target=proxy.handle_request, daemon=True).start()
        self.env["HTTPS_PROXY"] = f"http://127.0.0.1:{proxy.server_address[1]}"
        self.farshore(0, "notify", "test", "trusted")
        self.assertEqual(proxy.lines, [f"CONNECT 127.0.0.1:{proxy.port} HTTP/1.1"])
        self.assertEqual(len(self.receiver.requests), 2)

    def test_a_blind_observer_posts_while_other_webhooks_hang_or_fail(self) -> None:
        self.receiver.faults = {f"/pagerduty/pager/{SECRET}": [(503, {}, "")], f"/slack/chat/{SECRET}": [(404, {}, "no_service")],
                                f"/json/later/{SECRET}": [(429, {"Retry-After": "900"}, "")]}
        self.configure(self.hook("hung", "json", url=f"{self.receiver.url}/hang/{SECRET}"), self.hook("chat", "slack"),
                       self.hook("later", "json"), self.hook("runs", "json", events=["run"]), self.hook("pager", "pagerduty"))
        log, debug = (pathlib.Path(self.folder.name, name) for name in ("observer.out", "observer.log"))
        with log.open("w") as file:
            observer = subprocess.Popen([PROGRAM, "--config", self.config, "--log", debug, "observe", "--no-record", "--listen", ":0"],
                                        stdout=file, stderr=file, env=self.env)
        self.addCleanup(observer.wait)
        self.addCleanup(observer.kill)
        self.wait(lambda: self.receiver.pages and self.receiver.hanging.is_set())
        url = re.search(r"/healthz on (\S+)", log.read_text())[1]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        samples = {'up{webhook="pager",type="pagerduty"} 1', 'failures_total{webhook="pager",type="pagerduty"} 1',
                   'up{webhook="later",type="json"} 0', 'queued{webhook="hung",type="json"} 1',
                   'rejected_total{webhook="chat",type="slack"} 1', 'queued{webhook="chat",type="slack"} 0'}
        self.wait(lambda: samples <= set(re.findall(r"farshore_webhook_(.*)", opener.open(f"{url}/metrics").read().decode())))
        lines = ("cannot post to later, retrying: HTTP 429", "chat rejected a notification, which is not retried (HTTP 404: no_service)")
        self.wait(lambda: all(line in log.read_text() for line in lines))
        observer.terminate()
        self.assertEqual(observer.wait(120), 0)
        self.assertIn("notifications not delivered to hung before shutdown: 1", log.read_text())
        self.assertNotIn(SECRET, log.read_text() + debug.read_text())
        self.assertEqual(self.receiver.pages, [f"farshore/{NAME}/blind"])
        self.assertEqual(sorted(one.path.split("/")[2] for one in self.receiver.requests), ["chat", "later", "pager", "pager"])
        first, second = (one.body for one in self.receiver.requests if "/pager/" in one.path)
        self.assertEqual(first, second)

    def test_deployments_without_a_name_have_keys_of_their_own(self) -> None:
        def key(file: str, *urls: str) -> str:
            regions = [{"name": "rg1", "role": "primary", "nats": {"urls": urls}}]
            self.config = os.path.join(tempfile.mkdtemp(dir=self.folder.name), file)
            pathlib.Path(self.config).touch(0o600)
            pathlib.Path(self.config).write_text(json.dumps({"version": 1, "regions": regions,
                                                             "notifications": {"webhooks": [self.hook("pager", "pagerduty")]}}))
            self.farshore(0, "notify", "test")
            return self.receiver.pages[-1]

        first = key("farshore.yaml", *self.urls)
        self.assertNotEqual(key("farshore.yaml", self.urls[0]), first)
        self.assertEqual(key("other.yaml", *reversed(self.urls)), first)
        self.assertIn('warning: webhooks are configured, but "name" is not', self.farshore(0, "config", "check"))
        self.configure(self.hook("pager", "pagerduty"))
        self.assertNotIn("warning", self.farshore(0, "config", "check"))


if __name__ == "__main__":
    parts.unittest_main(Webhooks)
