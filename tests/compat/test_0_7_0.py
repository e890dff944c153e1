#!/usr/bin/env python3
"""Today's program opens all that 0.7.0 stored. tests/integration/released/make_fixtures_0_7_0.py says how each file came about.

Usage: test_0_7_0.py FARSHORE PRINT_BUCKET RESUME_JOURNAL [unittest arguments]
"""
import json
import re
import sys
import tempfile
import unittest
from pathlib import Path

import test_released
from released import TESTS, output_of, parse_documents
from test_released import FARSHORE, PRINT_BUCKET

FIXTURES = TESTS / "fixtures" / "bfb1870b"
FOLDER = "/srv/shop"  # in the configurations
ORIGINS = {"ORDERS", "KV_PREFS", "JOBS", "T_ORDERS", "KV_T_PREFS", "T_JOBS"}


def read(name):
    return (FIXTURES / name).read_text(encoding="utf-8")


class Recordings(test_released.Case):
    def test_they_are_intact(self):
        for name in ("failover.frec", "congestion.frec"):
            self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", FIXTURES / name))

    def test_the_export_of_the_failover_has_the_released_figures(self):
        (incident,) = self.assert_same_figures(FIXTURES / "failover.frec")["incidents"]
        self.assertEqual([(run["verb"], run["result"]) for run in incident["actions"]], [("failover", "DONE")])

    def test_their_csvs_have_the_released_rows(self):
        for name in ("failover", "congestion"):
            today = output_of(FARSHORE, "export", FIXTURES / f"{name}.frec", "--format", "csv", "--every", "10s")
            self.assert_in_order(today, read(name + ".csv"))

    def test_the_replay_shows_the_write_probes(self):
        lines = output_of(FARSHORE, "replay", "--plain", FIXTURES / "failover.frec")
        self.assertRegex(lines, r"(?s) orders\S* through west +accepted -> no responders.* orders\S* are now accepted by ORDERS_MIRROR")

    def test_the_replay_shows_the_congestion_and_its_end(self):
        lines = output_of(FARSHORE, "replay", "--plain", FIXTURES / "congestion.frec")
        self.assertRegex(lines, r"(?s)gateway east -> west is CONGESTED.*gateway east -> west is no longer congested")


class Journals(test_released.Case):
    chained_lines, read_and_resume = test_released.Journal.chained_lines, test_released.Journal.read_and_resume

    def test_the_finished_runs_are_read(self):
        for name in ("setup", "auto-mirror", "failover", "switchover"):
            left, process = self.read_and_resume(self.copy_of(name + ".journal", FIXTURES))
            self.assertEqual((left, process.returncode), ([], 1))

    def test_the_setup_has_the_bandwidth_of_the_link(self):
        _, process = self.read_and_resume(self.copy_of("setup.journal", FIXTURES))
        link = json.loads(parse_documents(process.stdout)[1]["read_values"]["link"])
        self.assertIn(link["bytes_per_s"], range(1_000_000, 15_000_000))  # the lab's link has 100 Mbit/s

    def test_a_failover_is_resumed_at_each_step_of_a_stream(self):
        text = (FIXTURES / "failover.journal").read_bytes()
        for step in ("fill.ORDERS", "erase.ORDERS", "align.ORDERS_MIRROR", "remove.ORDERS_MIRROR"):
            path = self.copy_of("failover.journal", FIXTURES)
            path.write_bytes(text[:text.rindex(b"\n", 0, text.index(f'"step":"{step}"'.encode())) + 1])
            left, process = self.read_and_resume(path)
            self.assertEqual((step in left, process.returncode, process.stderr), (True, 0, ""))


class Bucket(test_released.Case):
    KEYS = ("observer", "servers", "streams", "consumers", "positions")

    def rows(self, table):
        lines = parse_documents(output_of(PRINT_BUCKET, *(FIXTURES / "bucket" / f"{key}.jsonl" for key in self.KEYS)))
        return [line for line in lines if (line["type"], line.get("of")) == ("state", table)]

    def test_its_values_are_decoded_with_every_field(self):
        test_released.Bucket.assert_decoded_with_every_field(self, FIXTURES, *self.KEYS, "verdicts")

    def test_the_model_has_the_streams_and_the_positions(self):
        self.assertLessEqual(ORIGINS, {row["stream"] for row in self.rows("stream")})
        positions = [[row.get(key) for key in ("ack_seq", "delivered_seq", "pending")] for row in self.rows("consumer")]
        self.assertIn([4, 6, 4], positions)

    def test_the_model_has_the_usage_of_the_account(self):
        (usage,) = (json.loads(row["raw"]) for row in self.rows("account_usage"))
        self.assertEqual((usage["streams"], usage["limits"]["max_storage"]), (27, 4 << 30))


class Configurations(test_released.Case):
    def test_they_have_the_released_meaning(self):
        for name in ("init", "logins", "gate", "observer"):
            folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
            path = folder / ("gate.yaml" if name == "gate" else "farshore.yaml")  # which gives the default name
            path.touch(0o600)
            path.write_text(read(f"configs/{name}.yaml"), encoding="utf-8")
            shown = output_of(FARSHORE, "--config", path, "config", "show").replace(str(folder), FOLDER)
            old = re.sub(r"(?m)^#.*\n|/farshore\.d/\S+/etc", "", read(f"configs/{name}.shown.yaml"))
            self.assert_in_order(shown, test_released.with_new_defaults(old))

    def test_the_template_opens(self):
        shown = output_of(FARSHORE, "--config", self.copy_of("template.yaml", FIXTURES / "configs"), "config", "show")
        self.assertIn("keep_names: true", shown)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
