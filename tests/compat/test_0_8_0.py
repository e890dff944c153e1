#!/usr/bin/env python3
"""Today's program opens all that 0.8.0 stored. tests/integration/released/make_fixtures_0_8_0.py says how each file came about.

Usage: test_0_8_0.py FARSHORE PRINT_BUCKET RESUME_JOURNAL [unittest arguments]
"""
import json
import sys
import unittest

import test_released
from released import TESTS, output_of, parse_documents
from test_released import FARSHORE, PRINT_BUCKET

FIXTURES = TESTS / "fixtures" / "13d7c1e3"
RECORDINGS = ("failover", "console", "wide")
NOTE = "called the mail team"


def read(name):
    return (FIXTURES / name).read_text(encoding="utf-8")


class Recordings(test_released.Case):
    def test_they_are_intact(self):
        for name in RECORDINGS:
            self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", FIXTURES / f"{name}.frec"))

    def test_their_csvs_have_the_released_rows(self):
        for name in RECORDINGS:
            today = output_of(FARSHORE, "export", FIXTURES / f"{name}.frec", "--format", "csv", "--every", "10s")
            self.assert_in_order(today, read(name + ".csv"))

    def test_the_observer_has_both_incidents_with_the_released_figures(self):
        full, outage = self.assert_same_figures(FIXTURES / "failover.frec")["incidents"]
        self.assertEqual([problem["kind"] for problem in full["problems"]], ["stream-full"])
        self.assertEqual([(run["verb"], run["result"]) for run in outage["actions"]], [("failover", "DONE")])

    def test_the_console_has_the_full_stream_with_the_released_figures(self):
        (full,) = self.assert_same_figures(FIXTURES / "console.frec")["incidents"]
        self.assertEqual([problem["kind"] for problem in full["problems"]], ["stream-full"])

    def test_both_replays_show_the_problem_and_the_note(self):
        for name in ("failover", "console"):
            lines = output_of(FARSHORE, "replay", "--plain", FIXTURES / f"{name}.frec")
            self.assertIn("EMAILS is full", lines)
            self.assertIn(NOTE, lines)

    def test_the_replay_shows_the_early_erasure(self):
        lines = output_of(FARSHORE, "replay", "--plain", FIXTURES / "failover.frec")
        self.assertIn("removed messages of APP/EMAILS_MIRROR were erased before copies.keep_deleted", lines)

    def test_format_2_has_the_released_figures(self):
        self.assert_same_figures(FIXTURES / "wide.frec")


class Journals(test_released.Case):
    chained_lines, read_and_resume = test_released.Journal.chained_lines, test_released.Journal.read_and_resume

    def assert_resumed_at(self, name, *steps):
        """The journal is cut off before the first line of each step."""
        text = (FIXTURES / name).read_bytes()
        for step in steps:
            path = self.copy_of(name, FIXTURES)
            path.write_bytes(text[:text.rindex(b"\n", 0, text.index(f'"step":"{step}"'.encode())) + 1])
            left, process = self.read_and_resume(path)
            self.assertEqual((step in left, process.returncode, process.stderr), (True, 0, ""))

    def test_the_finished_runs_are_read(self):
        for name in ("setup", "erased", "failover", "relieve", "evacuate"):
            left, process = self.read_and_resume(self.copy_of(name + ".journal", FIXTURES))
            self.assertEqual((left, process.returncode), ([], 1))

    def test_a_failover_is_resumed_where_it_erases_holes_or_bridges_gets(self):
        self.assert_resumed_at("failover.journal", "holes.ORDERS", "holes.JOBS", "holes-first.KV_PREFS", "unbridge-gets.KV_PREFS")

    def test_an_evacuation_is_resumed_at_its_own_steps(self):
        self.assert_resumed_at("evacuate.journal", "shed-leaders.ORDERS", "drain-origin.ORDERS", "await-pulls.ORDERS",
                               "carry.ORDERS_MIRROR")


class Bucket(test_released.Case):
    KEYS = ("observer", "servers", "streams", "consumers", "positions")

    def lines(self, *keys):
        return parse_documents(output_of(PRINT_BUCKET, *(FIXTURES / "bucket" / f"{key}.jsonl" for key in keys)))

    def rows(self, table):
        return [line for line in self.lines(*self.KEYS) if (line["type"], line.get("of")) == ("state", table)]

    def test_its_values_are_decoded_with_every_field(self):
        test_released.Bucket.assert_decoded_with_every_field(self, FIXTURES, *self.KEYS, "verdicts", "observer-erased", "marks")

    def test_the_model_has_the_streams_and_the_position_of_the_worker(self):
        self.assertLessEqual({"ORDERS", "KV_PREFS", "JOBS", "EMAILS"}, {row["stream"] for row in self.rows("stream")})
        self.assertEqual([row["delivered_seq"] for row in self.rows("consumer") if row["name"] == "worker"], [6])

    def test_the_model_has_the_problem_of_the_observer(self):
        self.assertIn("stream-full", [row["kind"] for row in self.rows("problem")])

    def test_the_note_has_its_author(self):
        (mark,) = (line for line in self.lines("marks") if line["type"] == "mark")
        self.assertRegex(mark["text"], rf"^root at \S+: {NOTE}$")

    def test_the_run_is_a_finished_failover(self):
        stored = [json.loads(line) for line in read("bucket/run.jsonl").splitlines()]
        today = self.lines("run")
        self.assertEqual([line["type"] for line in today[1:len(stored)]], [line["type"] for line in stored[1:]])
        self.assertEqual([(line["verb"], line["state"]) for line in today if line["type"] == "run"], [("failover", "DONE")])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
