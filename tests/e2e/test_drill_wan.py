"""`farshore drill mirror-lag` and `latency-spike` pass. tests/unit/drill/test_drill_wan.c has the measurements that fail them."""
import json
import os
import subprocess
import unittest
from typing import Any

import evidence
import labs
import parts
from servers import server_path

PROGRAM = os.environ["FARSHORE"]


def rows_of(report: dict[str, Any], key: str) -> list[dict[str, Any]]:
    return next(table["rows"] for table in report["tables"] if table["table"] == key)


class WanDrills(unittest.TestCase):
    def drill(self, name: str, *options: str) -> tuple[dict[str, Any], str]:
        """The JSON and the Markdown report of a drill that must pass."""
        with evidence.temporary_folder("farshore-e2e-") as folder:
            environment = {key: value for key, value in os.environ.items() if key != "FARSHORE_CONFIG"}
            environment.update(TMPDIR=folder, XDG_CONFIG_HOME=folder)
            path = os.path.join(folder, "drill.md")
            command = [PROGRAM, "drill", name, "--server", server_path(), "--report", path, "--json"]
            done = subprocess.run([*command, *options], env=environment, text=True, capture_output=True,
                                  timeout=900 * labs.SLOWER, check=False)
            print(done.stderr)
            self.assertEqual(done.returncode, 0, done.stdout)
            with open(path, encoding="utf-8") as file:
                return json.loads(done.stdout), file.read()

    def test_mirror_lag_names_the_rate_that_breaks_the_rpo(self) -> None:
        report, markdown = self.drill("mirror-lag")
        rows = rows_of(report, "rates")
        self.assertEqual([(row["link"], row["requested_per_s"]) for row in rows],
                         [("free", 100), ("free", 400), ("free", 1600),
                          ("narrow", 100), ("narrow", 200), ("narrow", 400), ("narrow", 800)])
        self.assertEqual([rows[0]["objective"], rows[3]["objective"]], ["holds", "holds"])
        # The narrow link carries under 300 messages a second.
        self.assertIn("breaks (projected)", rows[-1]["objective"])
        self.assertGreater(rows[-1]["growth_msgs_per_s"], 0)
        self.assertRegex(report["conclusion"], r"breaks at [\d,]+/s after about \S+ \(projected .*, not measured\)")
        self.assertIn("not measured", markdown)
        texts = {phase["phase"]: phase["text"] for phase in report["phases"]}
        breaks = [row for row in report["measurements"] if row["name"] == "rate that breaks the RPO"]
        self.assertEqual(breaks[-1]["phase"], "narrow")
        for row in breaks:
            self.assertIn(f"breaks at {row['value']:,}/s", texts[row["phase"]])
        self.assertEqual(report["messages"]["missing_at_end"], 0)

    def test_latency_spike_has_no_false_down(self) -> None:
        report, markdown = self.drill("latency-spike", "--objective", "rpo=4m")
        self.assertIn(("100ms", 240_000), [(row["phase"], row["objective"]) for row in report["measurements"]])
        held, reported = rows_of(report, "held"), rows_of(report, "reported")
        self.assertEqual([row["latency_ms"] for row in held], [100, 500, 1000, 2000])
        for row in reported:
            self.assertGreaterEqual(row["watched_ms"], 15000)
            self.assertNotIn("DOWN", row["verdicts"])
        self.assertGreater(held[-1]["lag_ms"], 800, "a message takes 1 s to cross the delayed link")
        self.assertIn("DOWN in none of", markdown)
        self.assertEqual(report["messages"]["missing_at_end"], 0)


if __name__ == "__main__":
    server_path()  # without one, the test ends as skipped
    parts.unittest_main(WanDrills)
