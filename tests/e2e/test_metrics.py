"""`observe --listen` while no region responds, and the shipped alert rules and dashboard against what it serves."""

import json
import os
import pathlib
import re
import socket
import subprocess
import unittest

from nowhere import PROGRAM, Nowhere

SOURCE = pathlib.Path(os.environ["FS_SOURCE_DIR"])
RULES = (SOURCE / "packaging/prometheus/farshore.rules.yml").read_text()
DASHBOARD = (SOURCE / "packaging/grafana/farshore.json").read_text()
METRIC = re.compile(r"\bfarshore_\w+")


def help_lines(text: str) -> dict[str, str]:
    return dict(re.findall(r"^# HELP (\w+) (.*)$", text, flags=re.M))


class Metrics(Nowhere):
    """One observer serves all tests."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.observer = subprocess.Popen([PROGRAM, "--config", cls.config, "observe", "--no-record", "--listen", ":0"],
                                        stdout=subprocess.PIPE, text=True, env=dict(os.environ, XDG_STATE_HOME=cls.folder.name))
        cls.addClassCleanup(cls.observer.kill)
        cls.observer.stdout.readline()
        line = cls.observer.stdout.readline()
        cls.port = int(re.search(r"serving /metrics and /healthz on http://127\.0\.0\.1:(\d+)$", line)[1])

    @classmethod
    def tearDownClass(cls) -> None:
        with cls.connect():  # an open connection must not keep it running
            cls.observer.terminate()
            cls.observer.communicate(timeout=120)
        super().tearDownClass()
        assert cls.observer.returncode == 0, cls.observer.returncode

    @classmethod
    def connect(cls) -> socket.socket:
        return socket.create_connection(("127.0.0.1", cls.port), timeout=120)

    def request(self, line: str, fields: str = "") -> tuple[str, str]:
        """The head and the body of the response."""
        with self.connect() as client, client.makefile("rb") as stream:
            client.sendall(f"{line} HTTP/1.1\r\n{fields}\r\n".encode())
            head, body = stream.read().decode().split("\r\n\r\n", 1)
        return head, body

    def run_program(self, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run([PROGRAM, "--config", self.config, *arguments], capture_output=True, text=True, timeout=120,
                              env=dict(os.environ, XDG_STATE_HOME=self.folder.name))

    def test_it_serves_the_metrics_of_status(self) -> None:
        head, body = self.request("GET /metrics")
        self.assertIn("Content-Type: text/plain; version=0.0.4", head)
        self.assertIn(f"Content-Length: {len(body.encode())}\r\n", head)
        self.assertIn("\nfarshore_objective_rpo_seconds 300.000000000\n", body)
        self.assertEqual(help_lines(body), help_lines(self.run_program("status", "--prometheus", "--for", "100ms").stdout))

    def test_it_is_healthy_without_any_region_and_with_many_silent_clients(self) -> None:
        for _ in range(80):
            self.addCleanup(self.connect().close)
        self.assertNotIn("\nfarshore_status 0\n", self.request("GET /metrics")[1])
        head, body = self.request("GET /healthz")
        self.assertEqual((head.split()[1], body), ("200", "ok\n"))

    def test_other_requests_get_their_status(self) -> None:
        for line, fields, status in (("HEAD /healthz", "", "200"), ("GET /", "", "404"), ("POST /metrics", "", "405"),
                                     ("GET", "", "400"), ("GET /metrics", f"Cookie: {'a' * 5000}\r\n", "431")):
            self.assertEqual(self.request(line, fields)[0].split()[1], status, line)

    def test_a_port_in_use_is_an_error_and_leaves_no_recording(self) -> None:
        recording = pathlib.Path(self.folder.name, "second.frec")
        done = self.run_program("observe", "--listen", str(self.port), "--record", str(recording))
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"cannot listen on 127.0.0.1:{self.port}: the port is in use", done.stderr)
        self.assertFalse(recording.exists())

    def test_a_wrong_address_is_a_usage_error(self) -> None:
        done = self.run_program("observe", "--listen", "127.0.0.1")
        self.assertEqual(done.returncode, 64)
        self.assertIn("--listen: expected PORT or ADDRESS:PORT", done.stderr)

    def test_the_rules_and_the_dashboard_use_only_exported_metrics(self) -> None:
        exported = set(help_lines(self.request("GET /metrics")[1]))
        # These appear only with leaf nodes, in a stretch cluster, or with Kubernetes.
        for section in ("topology", "kube"):
            exported |= set(re.findall(r'"(farshore_\w+)"', (SOURCE / f"src/report/status/status_{section}.c").read_text()))
        for path in ("src/webhooks/webhooks.c", "src/observer/observer_check.c"):  # only with webhooks, or --check-interval
            exported |= set(re.findall(r'"(farshore_\w+)"', (SOURCE / path).read_text()))
        for text in (RULES, DASHBOARD):
            used = set(METRIC.findall(text))
            self.assertGreater(len(used), 10)
            self.assertEqual(used - exported, set())

    def test_the_dashboard_names_each_state_as_its_metric_does(self) -> None:
        helps = help_lines(self.request("GET /metrics")[1])
        compared = 0
        for panel in json.loads(DASHBOARD)["panels"]:
            for mapping in panel.get("fieldConfig", {}).get("defaults", {}).get("mappings", []):
                names = {code: option["text"] for code, option in mapping["options"].items()}
                codes = dict(re.findall(r"[:,] (\d+) ([^,]+)", helps[METRIC.search(panel["targets"][0]["expr"])[0]]))
                self.assertEqual(names, codes or {"0": "no", "1": "yes"}, panel["title"])
                compared += 1
        self.assertGreater(compared, 5)

    def test_each_alert_is_documented_and_names_a_runbook_that_exists(self) -> None:
        manual = (SOURCE / "docs/tasks/monitoring.md").read_text()
        for alert in RULES.split("- alert: ")[1:]:
            name = alert.split()[0]
            self.assertIn(f"`{name}`", manual)
            self.assertIn("summary: ", alert)
            page, _, anchor = re.search(r"runbook: (\S+)", alert)[1].partition("#")
            headings = re.findall(r"^#+ (.*)$", (SOURCE / page).read_text(), flags=re.M)
            self.assertIn(anchor, ["", *(re.sub(r"[^\w -]", "", text).lower().replace(" ", "-") for text in headings)], name)


if __name__ == "__main__":
    unittest.main()
