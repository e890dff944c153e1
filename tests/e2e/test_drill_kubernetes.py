"""The drills that use Kubernetes: `secret-rotation`, and `region-loss` where the programs are installed."""
import json
import os
import subprocess
import unittest
from typing import Any

import evidence
import labs
import parts
from servers import server_path
from test_drill import PHASES, check_writes, processes_of

Json = dict[str, Any]
PROGRAM = os.environ["FARSHORE"]
HAS_PROGRAMS = bool(os.environ.get("FARSHORE_KUBERNETES") and os.environ.get("FARSHORE_DNS_SERVERS"))
needs_programs = unittest.skipUnless(HAS_PROGRAMS, "needs FARSHORE_KUBERNETES and FARSHORE_DNS_SERVERS")


def measurements(report: Json) -> dict[tuple[str, str], Json]:
    return {(row["phase"], row["name"]): row for row in report["measurements"]}


def missed(report: Json) -> set[tuple[str, str]]:
    return {key for key, row in measurements(report).items() if row["met"] is False}


class KubernetesDrill(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(evidence.temporary_folder("farshore-e2e-"))

    def start(self, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        environment = {name: value for name, value in os.environ.items() if name != "FARSHORE_CONFIG"}
        environment.update(variables, TMPDIR=self.folder, XDG_CONFIG_HOME=self.folder)
        done = subprocess.run([PROGRAM, "drill", *words, "--server", server_path(), "--json"], env=environment,
                              text=True, capture_output=True, timeout=900 * labs.SLOWER, check=False)
        print(done.stderr)
        self.log = done.stderr
        self.assertEqual(processes_of(self.folder), [])
        return done

    def drill(self, code: int, *words: str, **variables: str) -> Json:
        """Run a drill whose phases all succeed, whether it meets its objectives or not."""
        done = self.start(*words, **variables)
        self.assertEqual(done.returncode, code, done.stdout)
        report: Json = json.loads(done.stdout)
        self.assertEqual({row["state"] for row in report["phases"]}, {"done"}, report["waived"])
        return report

    def check_versions(self, report: Json) -> str:
        """The standby was stale twice, and was refreshed each time. Returns the controller."""
        rows = next(table["rows"] for table in report["tables"] if table["table"] == "secret_versions")
        self.assertEqual([(row["source"], row["held"]) for row in rows], [(2, 1), (2, 2), (3, 2), (3, 3)])
        return str(rows[-1]["controller"])

    @needs_programs
    def test_secret_rotation_passes(self) -> None:
        report = self.drill(0, "secret-rotation", "--objective", "secret_stale=4m")
        controller = self.check_versions(report)
        if os.environ.get("FARSHORE_OPERATORS"):
            self.assertEqual(controller, "external-secrets")
        self.assertEqual("stand-in" in report["conclusion"], controller == "stand-in")
        self.assertGreater(measurements(report)["verify", "stale during the run"]["value"], 0)
        for name in ("stale before the run", "stale during the run"):
            self.assertEqual(measurements(report)["verify", name]["objective"], 240_000)

    @needs_programs
    def test_region_loss_includes_the_pods_and_misses_an_impossible_objective(self) -> None:
        """Without DNS, clients write before the pods are Ready, so the pods may decide the API RTO.

        Without names and gates, the region returns one server at a time.
        """
        report = self.drill(2, "region-loss", "--no-keep-names", "--no-gate", "--objective", "api_rto=1ms", FARSHORE_DNS_SERVERS="")
        found = measurements(report)
        self.assertEqual([row["phase"] for row in report["phases"]], PHASES)
        for phase in ("failover", "return", "failback"):
            self.assertGreater(found[phase, "pods Ready"]["value"], 0)
        self.assertGreater(found["failover", "pods Ready"]["value"], found["verdict", "DOWN"]["value"])
        self.assertEqual(missed(report), {("failover", "pods Ready"), ("verify", "API RTO"), ("failback", "pods Ready")})
        writes_ms = max(row["since_ms"] for row in report["writes"] if row["phase"] == "failover")
        self.assertEqual(found["verify", "API RTO"]["value"], max(writes_ms, found["failover", "pods Ready"]["value"]))
        check_writes(self, report)
        self.assertEqual((report["keep_names"], report["clients"], report["applications"]), (False, [], None))
        self.assertIn("do not keep their names", self.log)

    def test_they_cannot_run_without_the_programs(self) -> None:
        for words, code, hint in ((["secret-rotation"], 3, "scripts/kubernetes"),
                                  (["region-loss", "--kubernetes"], 3, "scripts/kubernetes"),
                                  (["secret-rotation", "--no-kubernetes"], 3, "remove --no-kubernetes"),
                                  (["region-loss", "--kubernetes", "--no-kubernetes"], 64, "together")):
            with self.subTest(words=words):
                done = self.start(*words, FARSHORE_KUBERNETES=self.folder)
                self.assertEqual(done.returncode, code)
                self.assertIn(hint, done.stderr)
        self.assertEqual(os.listdir(self.folder), [])


if __name__ == "__main__":
    server_path()  # without one, the test ends as skipped
    parts.unittest_main(KubernetesDrill)
