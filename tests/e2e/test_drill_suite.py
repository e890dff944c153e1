"""`farshore drill split-brain`, `list`, `all`, `--objective` and `--compare` as their user meets them."""
import json
import os
import subprocess
import unittest
from pathlib import Path

import evidence
import labs
import parts
from servers import server_path
from test_drill import PROGRAM, processes_of

OLD_REPORT = Path(__file__).parent.parent / "fuzz/corpus/drill_baseline/release-0.1.0"
PHASES = ("cut", "verdict", "writes", "refuse", "heal", "count", "isolate", "failover", "reconnect", "reconcile")


class Suite(unittest.TestCase):
    def setUp(self) -> None:
        self.place = Path(self.enterContext(evidence.temporary_folder("farshore-e2e-")))

    def drill(self, code: int, *words: str | Path) -> subprocess.CompletedProcess[str]:
        environment = {name: value for name, value in os.environ.items() if name != "FARSHORE_CONFIG"}
        environment.update(TMPDIR=str(self.place), XDG_CONFIG_HOME=str(self.place))
        done = subprocess.run([PROGRAM, "drill", *words], env=environment, text=True, capture_output=True,
                              timeout=900 * labs.SLOWER, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertEqual(processes_of(str(self.place)), [])
        return done

    def test_split_brain_passes(self) -> None:
        path, earlier = self.place / "drill.md", self.place / "earlier.json"
        earlier.write_text(json.dumps({"scenario": "all", "drills": [{
            "scenario": "split-brain", "passed": True, "phases": [], "nats_server": "2.0.0", "rate_per_s": 100,
            "measurements": [{"phase": "heal", "name": "worst RPO", "unit": "ms", "value": 0}]}]}), encoding="utf-8")
        report = json.loads(self.drill(0, "split-brain", "--server", server_path(), "--objective", "rpo=4m", "--compare", earlier,
                                       "--report", path, "--json").stdout)
        self.assertEqual((report["scenario"], report["result"], report["killed"]), ("split-brain", "passed", None))
        self.assertEqual([(row["phase"], row["state"]) for row in report["phases"]], [(name, "done") for name in PHASES])
        self.assertGreater(report["messages"]["missing"], 200, "the isolated primary went on acknowledging writes")
        self.assertEqual(report["messages"]["missing_at_end"], 0)
        values = {row["name"]: row["value"] for row in report["measurements"]}
        for name in ("false DOWN", "missing in origins", "twice in origins", "missing in mirrors", "twice in mirrors"):
            self.assertEqual(values[name], 0, name)
        self.assertGreater(values["worst RPO"], 10_000, "the mirrors were really cut off")
        self.assertGreater(report["messages"]["acknowledged"], 400)
        refusals = [row["attempt"] for row in report["tables"][0]["rows"] if row["guard"] == "G1"]
        self.assertEqual(refusals, ["failover", "with --assert-death"])
        self.assertTrue(path.read_text(encoding="utf-8").startswith("# Drill: split brain: PASSED\n"))
        self.assertEqual(set(self.place.iterdir()), {path, earlier})
        self.assertEqual([row["objective"] for row in report["measurements"] if row["name"] == "worst RPO"], [240_000])
        comparison = report["comparison"]
        self.assertEqual([(row["name"], row["change"]) for row in comparison["measurements"] if row["before"] is not None],
                         [("worst RPO", "worse")])
        self.assertRegex(comparison["warnings"][0], r"^The nats-server version differs: 2\.0\.0 before, \S+ now\.$")
        self.assertEqual(comparison["warnings"][1:],
                         ["The handling of stream names differs: not kept before, kept now."] * report["keep_names"])

    def test_quick_all_skips_what_cannot_run_and_does_not_pass(self) -> None:
        drills = json.loads(self.drill(0, "list", "--json").stdout)["drills"]
        listed = [line.split()[0] for line in self.drill(0, "list").stdout.splitlines() if line[0] != " "]
        self.assertEqual(listed, [row["name"] for row in drills])
        self.assertLessEqual({"region-loss", "split-brain"}, set(listed))
        path = self.place / "all.md"
        report = json.loads(self.drill(3, "all", "--server", self.place / "none", "--compare", OLD_REPORT,
                                       "--report", path, "--json").stdout)
        self.assertEqual((report["passed"], report["result"]), (False, "inconclusive"))
        self.assertEqual([(row["scenario"], row["result"]) for row in report["drills"]],
                         [(row["name"], "skipped") for row in drills if row["lab"]])
        self.assertNotIn("canary", [row["scenario"] for row in report["drills"]])
        self.assertIn("no such program", report["drills"][0]["reason"])
        self.assertIn("SKIPPED", path.read_text(encoding="utf-8"))

    def test_quick_bad_input_starts_no_lab(self) -> None:
        cases: list[tuple[list[str | Path], str]] = [
            (["split-brian"], "split-brain"),
            (["list", "--tls"], "does not take --tls"),
            (["split-brain", "--objective", "rpo=soon"], "needs a duration"),
            (["split-brain", "--objective", "api_rto=1s"], "api_rto"),
            (["split-brain", "--compare", OLD_REPORT], "has no run of split-brain"),
            (["all", "--compare", __file__], "not valid JSON"),
            (["region-loss", "--compare", self.place / "none.json"], "none.json"),
        ]
        for words, hint in cases:
            with self.subTest(words=words):
                self.assertIn(hint, self.drill(64, *words).stderr)
                self.assertEqual(list(self.place.iterdir()), [])


if __name__ == "__main__":
    server_path()  # without one, the test ends as skipped
    parts.unittest_main(Suite)
