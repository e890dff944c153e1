"""`config check` and `config show` print no secret that was put in the wrong place, and no token of a URL."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import parts
from nowhere import PROGRAM

SECRET = "hunter2"
TOKEN = f"Xq7{SECRET}Zr9LmT4vB8wKd1"
REGION = "regions: [{name: a, role: primary, nats: {urls: %s}, probes: [{name: p, url: '%s'}]}]\n"
BASE = REGION % ("h", "http://h")


def view(text: str) -> str:
    return BASE + f"nats:\n  view: {text}\n"


def block(line: str) -> str:
    return view(f"\n    user: u\n    {line}")


def step(text: str) -> str:
    return BASE + f"failover: {{steps: [{{name: s, {text}}}]}}\n"


def webhook(text: str) -> str:
    return BASE + f"name: n\nnotifications: {{webhooks: [{{name: w, {text}}}]}}\n"


# The configuration, and what the output must have instead of the secret.
CASES = [
    (block(f"password_env: the-{SECRET}"), "variable that line 6 names"),
    (block(f"password_env: {SECRET}"), 'password_env: "***"'),
    (block(f"password_env: {SECRET.upper()}"), 'password_env: "***"'),
    (block(f"password_file: {SECRET}-password"), "file that line 6 names"),
    (block(f"password_file: my/{SECRET}+x="), 'password_file: "***"'),
    (block(f"password: !{SECRET} and more"), "begins with !"),
    (block(f"password: !!{SECRET} x"), "begins with !"),
    (view(f"{{password: !{SECRET}, user: u}}"), "put it in quotes"),
    (view(f"{{user: u, password: abc,{SECRET}}}"), "comma"),
    (view(f"{{user: u, password: abc,{SECRET}=x}}"), "comma"),
    (view(f"{{user: u, password: abc,{SECRET}: x}}"), "comma"),
    (view(f"{{{SECRET}}}"), "without a value"),
    (view(f"{{context: 'nats://u:{SECRET}@h'}}"), "nats://…@h"),
    (BASE + f"nats:\n  tls:\n    cert: c\n    key: |\n      -----BEGIN EC PRIVATE KEY-----\n      {SECRET}\n", "line break"),
    (BASE + f"nats: {{tls: {{cert: c, key: {TOKEN * 2}}}}}\n", 'key: "***"'),
    (REGION % (f"[nats://u:{SECRET},def@h]", "http://h"), "nats://u:…"),
    (REGION % (f"['nats://u:abc,{SECRET},def@h']", "http://h"), "nats://…@h"),
    (REGION % ("h", f"https://h/healthz?token={SECRET}"), '"https://h/healthz?…"'),
    (REGION % ("h", f"https://h/x#{SECRET}"), '"https://h/x#…"'),
    (REGION % ("h", f"https://h/ping/{TOKEN}/fail"), '"https://h/ping/…"'),
    (REGION % ("h", f"https://h/?mail=a@b&token={SECRET}"), '"https://h/?…"'),
    (REGION % ("h", f"htps://h/?mail=a@b&token={SECRET}"), "scheme"),
    (REGION % ("h", f"https://u:{SECRET}/x@h/"), "https://…@h"),
    (REGION % ("h", f"hooks.example.org/services/{TOKEN}"), "hooks.example.org/services/…"),
    (step(f"http: {{url: 'https://h/services/T0/B0/{TOKEN}'}}"), '"https://h/services/T0/B0/…"'),
    (step(f"http: {{url_file: 'https://h/{SECRET}'}}"), 'url_file: "***"'),
    (step(f"http: {{url: 'https://h', headers: [{{name: 'Authorization: Bearer {SECRET}'}}]}}"), '"Authorization:…"'),
    (step(f"command: [curl, 'https://u:{SECRET}@h/?key={SECRET}', -v]"), '"https://…@h/?…", "-v"'),
    (step(f"command: [x, --password={SECRET}, --api-token, {SECRET}, --token-file, t]"),
     '"--password=***", "--api-token", "***", "--token-file", t'),
    (webhook(f"type: 'https://h/{TOKEN}'"), "https://h/…"),
    (webhook(f"type: slack, url: https://h/a,{SECRET}"), "comma"),
    (webhook(f"type: pagerduty, routing_key_env: {SECRET}"), "variable that line 4 names"),
]


class ConfigSecrets(unittest.TestCase):
    def output(self, text: str, **variables: str) -> str:
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "farshore.yaml")
            file.touch(0o600)
            file.write_text("version: 1\n" + text)
            pathlib.Path(folder, "present").write_text("x")
            return "".join(subprocess.run([PROGRAM, "--config", file, "config", verb], env={**os.environ, "HOME": folder, **variables},
                                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False).stdout
                           for verb in ("check", "show")).replace(folder, "")

    def test_no_secret_is_printed(self) -> None:
        for text, wanted in CASES:
            with self.subTest(text):
                output = self.output(text)
                self.assertNotIn(SECRET, output.lower())
                self.assertIn(wanted, output)

    def test_real_names_are_printed(self) -> None:
        self.assertIn("$RG1_PASSWORD is not set", self.output(block("password_env: RG1_PASSWORD")))
        self.assertIn("password_env: nats-pw", self.output(block("password_env: nats-pw"), **{"nats-pw": "x"}))
        for name in ("present", "/run/secrets/absent", "absent.txt", "secrets/password"):
            self.assertIn(f"password_file: {name}", self.output(block(f"password_file: {name}")))
        url = "https://h:8443/v1/clusters/production-eu-west-1/promoteReplica"
        self.assertIn(url, self.output(REGION % ("h", url)))
        self.assertIn('did you mean "user"', self.output(view("{password: abc, usr: u}")))


if __name__ == "__main__":
    parts.unittest_main(ConfigSecrets)
