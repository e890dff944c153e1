#!/usr/bin/env python3
"""Today's program opens what earlier versions stored. Needs no server.

Usage: test_released.py FARSHORE PRINT_BUCKET RESUME_JOURNAL [unittest arguments]
"""
import hashlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import released
from released import FIXTURES, TESTS, output_of, parse_documents

FARSHORE, PRINT_BUCKET, RESUME_JOURNAL = (Path(argument).resolve() for argument in sys.argv[1:4])
RECORDING = FIXTURES / "failover.frec"
FIXTURES_0_3_0, FIXTURES_0_4_0 = TESTS / "fixtures" / "7597419c", TESTS / "fixtures" / "2a889339"
FIXTURES_0_5_0, FIXTURES_0_6_0 = TESTS / "fixtures" / "eee7351d", TESTS / "fixtures" / "09adbdd6"


def with_new_defaults(shown):
    """An old `config show`, with the defaults that the changelog's upgrade steps have changed. No fixture sets these values."""
    return shown.replace("keep_deleted: 7d", "keep_deleted: 1d").replace("  keep_names: false\n", "")


class Case(unittest.TestCase):
    maxDiff = None

    def copy_of(self, name, folder=FIXTURES):
        """A fixture in a temporary folder, with mode 0600."""
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / name
        shutil.copyfile(folder / name, path)
        path.chmod(0o600)
        return path

    def assert_has(self, today, old):
        """Today's object has each member of the old one. It may have more."""
        self.assertEqual({key: today.get(key) for key in old}, old)

    def assert_in_order(self, today, old):
        """Today's lines include the old ones, in their order."""
        rest = iter(today.splitlines())
        for line in old.splitlines():
            self.assertTrue(line in rest, f"missing: {line}")

    def assert_same_figures(self, recording, evaluated=()):
        """Today's JSON export has the keys and figures of the release's, which is beside the recording. Returns today's.

        evaluated has the endings of the paths whose figures today's model computes differently. The log's verdicts are
        always today's, and so is the choice of its main lines.
        """
        today = json.loads(output_of(FARSHORE, "export", recording, "--format", "json"))
        old = json.loads(recording.with_suffix(".json").read_text())
        keys = released.paths_of("export", [old])

        def figures(document):
            incidents = [{**incident, "log": [line for line in incident["log"] if not line["text"].startswith("region ")]}
                         for incident in document["incidents"]]
            return [(path, value) for path, value in released.walk({**document, "incidents": incidents}, "export")
                    if path in keys and not path.endswith((*evaluated, "log[].is_main")) and not isinstance(value, (dict, list, str))]
        self.assertEqual(keys - released.paths_of("export", [today]), set())
        self.assertEqual(figures(today), figures(old))
        return today


class Recording(Case):
    def test_it_is_intact(self):
        self.assertIn("intact", output_of(FARSHORE, "verify", RECORDING))

    def test_its_snapshots_are_not_held_against_a_newer_model(self):
        self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", RECORDING))

    def test_its_export_has_the_released_keys_and_figures(self):
        """Today's model dates the death by the connection's reset, which narrows the loss, and logs other lines."""
        evaluated = ("rpo_ms", "high", "incidents[].more")
        (incident,) = self.assert_same_figures(RECORDING, evaluated)["incidents"]
        self.assertEqual([(row["high"], row["rpo_ms"]) for row in incident["loss"]["streams"]], [(4, 363), (3, 272)])

    def test_its_snapshot_does_not_repeat_log_lines(self):
        """The snapshot has more lines than today's model has logged until then, and in other words."""
        for words in (("export", "--format", "json"), ("replay", "--plain")):
            self.assertNotIn("are taken by", output_of(FARSHORE, *words, RECORDING))

    def test_its_post_mortem_says_that_the_net_loss_is_unknown(self):
        """It ends before a reconcile, and the old streams accepted 101 writes after their return."""
        page = output_of(FARSHORE, "export", RECORDING, "--format", "markdown").partition("\n---\n")[0]
        self.assertLessEqual(len(page.splitlines()), 60)
        self.assertIn("| 101-108 | 0 | 0 | unknown | **unknown** |", page)
        self.assertIn("No reconcile was recorded", page)

    def test_its_csv_has_the_released_rows(self):
        today = output_of(FARSHORE, "export", RECORDING, "--format", "csv", "--every", "60s")
        old = (FIXTURES / "failover.csv").read_text()
        self.assert_in_order(*(re.sub(r",loss_high,\d+,", ",loss_high,N,", text) for text in (today, old)))


class ConsoleRecording(Case):
    """In 0.4.0, the operator filters the streams, arms the console, and begins to type the phrase of a failover."""

    PATH = FIXTURES_0_4_0 / "console.frec"

    def test_it_is_intact(self):
        self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", self.PATH))

    def test_it_has_a_post_mortem(self):
        self.assertIn("\n## Net loss\n", output_of(FARSHORE, "export", self.PATH, "--format", "markdown"))

    def test_its_screens_have_the_filter_and_the_forms(self):
        _, *events = parse_documents(output_of(FARSHORE, "export", self.PATH, "--format", "asciicast"))
        rest = "".join(text for _, kind, text in events if kind == "o")
        phrase = json.loads((FIXTURES_0_4_0 / "phrase.json").read_text())["confirm"]
        for text in ("1 of 2", "ARM this console", "ORDERS has no tail mirror", phrase, "incomplete"):
            self.assertTrue(text in rest, f"missing, or out of order: {text}")
            rest = rest.partition(text)[2]


class ObserverRecordings(Case):
    """In 0.5.0, one observer sees a deleted bucket and a queue without its consumer, and another one sees a failover."""

    def test_they_are_intact(self):
        for name in ("observer.frec", "failover.frec"):
            self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", FIXTURES_0_5_0 / name))

    def test_the_review_has_the_kept_mirror_and_the_taken_jobs(self):
        page = output_of(FARSHORE, "export", FIXTURES_0_5_0 / "observer.frec", "--format", "markdown")
        for text in ("KV_T_GONE_MIRROR is kept for 7d", "JOBS has no consumer for jobs.>", "1,537 events"):
            self.assertIn(text, page)

    def test_the_export_of_the_failover_has_the_released_figures(self):
        self.assert_same_figures(FIXTURES_0_5_0 / "failover.frec")


class RecordingsWithGateways(Case):
    """In 0.6.0, observers see a failover that removes a server, a switchover, and two quiet regions until a snapshot is due."""

    def assert_has_rows(self, name, *options):
        old = (FIXTURES_0_6_0 / f"{name}.csv").read_text()
        self.assertIn(",gateway east->west,msgs_per_s,", old)
        self.assert_in_order(output_of(FARSHORE, "export", FIXTURES_0_6_0 / f"{name}.frec", "--format", "csv", *options), old)

    def test_they_are_intact(self):
        for name in ("failover.frec", "switchover.frec", "snapshot.frec"):
            self.assertIn("intact", output_of(FARSHORE, "verify", "--frames", FIXTURES_0_6_0 / name))

    def test_the_exports_of_the_runs_have_the_released_figures(self):
        (incident,) = self.assert_same_figures(FIXTURES_0_6_0 / "failover.frec")["incidents"]
        runs = incident["actions"] + self.assert_same_figures(FIXTURES_0_6_0 / "switchover.frec")["actions"]
        self.assertEqual([(run["verb"], run["result"], run["steps"][-1]["id"]) for run in runs],
                         [("failover", "DONE", "remove-peer"), ("switchover", "DONE", "await-mirrors")])

    def test_the_csvs_of_the_runs_have_the_released_rows(self):
        self.assert_has_rows("failover", "--every", "10s")
        self.assert_has_rows("switchover", "--every", "5s")

    def test_the_snapshot_gives_the_released_rows(self):
        """An export that begins at a snapshot reads no earlier event."""
        self.assert_has_rows("snapshot", "--from", "2027-01-04T12:57:10.950Z", "--every", "60s")

    def test_the_replay_shows_the_loss_of_the_gateway(self):
        lines = output_of(FARSHORE, "replay", "--plain", FIXTURES_0_6_0 / "failover.frec")
        self.assertEqual(re.findall(r"gateway west -> east +\w+ -> (\w+)", lines), ["UP", "DEGRADED", "DOWN"])


class SetAside(Case):
    def assert_exports(self, store, export, ignored=None):
        today = output_of(FARSHORE, "gate", "export", "--store", store).splitlines()
        for line, old in zip(today, export.read_text().splitlines(), strict=True):
            self.assert_has(json.loads(line), {key: value for key, value in json.loads(old).items() if key != ignored})

    def test_the_folders_of_version_0_3_0_give_its_export(self):
        self.assert_exports(FIXTURES_0_3_0, FIXTURES_0_3_0 / "export.jsonl")

    def test_the_links_of_a_watcher_of_version_0_4_0_give_its_export(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        shutil.unpack_archive(FIXTURES_0_4_0 / "links.tar.gz", store)
        self.assert_exports(store, FIXTURES_0_4_0 / "links.jsonl", ignored="id")  # it depends on when the links become a folder


class Journal(Case):
    def chained_lines(self, path):
        chain = "0" * 64
        for line in path.read_bytes().splitlines():
            body, seal = line.rsplit(b',"chain":"', 1)
            chain = hashlib.sha256(chain.encode() + body).hexdigest()
            self.assertEqual(seal.decode(), chain + '"}')
        return parse_documents(path.read_text())

    def read_and_resume(self, path):
        """Check that the journal is read whole. Returns the ids of the steps that are not done, and the process."""
        lines = self.chained_lines(path)
        process = subprocess.run([RESUME_JOURNAL, path], capture_output=True, text=True, check=False)
        head, *steps = parse_documents(process.stdout)
        self.assert_has(head, {"lines": len(lines), "broken_line": 0, "torn_bytes": 0, "chain": lines[-1]["chain"]})
        self.assert_has(head, {key: value for key, value in lines[0].items() if key not in ("n", "at", "kind", "format", "steps", "chain")})
        if lines[-1]["kind"] == "end":
            self.assert_has(head, {key: lines[-1].get(key) for key in ("text", "counts")})
        done = {line["step"] for line in lines if line["kind"] == "outcome" and line["outcome"] == "OK"}
        for step, stored in zip(steps, lines[0]["steps"], strict=True):
            self.assert_has(step.pop("values"), stored.pop("values", {}))
            self.assert_has(step, stored)
            self.assertEqual(step["state"] == "DONE", step["id"] in done)
            self.assertEqual(step["sent"], sum(line["kind"] == "intent" and line["step"] == step["id"] for line in lines))
            own = [line for line in lines if line.get("step") == step["id"]]
            self.assert_has(step["read_values"], {line["name"]: line["value"] for line in own if line["kind"] == "value"})
            counts = [line.get("counts") for line in own if line["kind"] == "outcome"]
            self.assertEqual(step["counts"], counts[-1] if counts else None)
        return [step["id"] for step in steps if step["id"] not in done], process

    def test_a_stopped_run_is_read_and_resumed(self):
        path = self.copy_of("stopped-run.journal")
        before = self.chained_lines(path)
        left, process = self.read_and_resume(path)
        self.assertEqual((process.returncode, process.stderr), (0, ""))
        after = self.chained_lines(path)
        self.assertEqual(after[:len(before)], before)
        self.assertGreater(len(left), 0)
        self.assertEqual([(line["kind"], line.get("step")) for line in after[len(before):]],
                         [("resume", None), *(("outcome", step) for step in left), ("end", None)])

    def test_a_finished_run_is_read_and_not_resumed(self):
        path = self.copy_of("finished-run.journal")
        left, process = self.read_and_resume(path)
        self.assertEqual((left, process.returncode), ([], 1))
        self.assertEqual(path.read_bytes(), (FIXTURES / path.name).read_bytes())

    def test_the_runs_of_version_0_5_0_are_read(self):
        for name in ("failover.journal", "demote.journal"):
            left, process = self.read_and_resume(self.copy_of(name, FIXTURES_0_5_0))
            self.assertEqual((left, process.returncode), ([], 1))

    def test_the_runs_of_version_0_6_0_are_read(self):
        for name in ("setup.journal", "failover.journal", "switchover.journal"):
            left, process = self.read_and_resume(self.copy_of(name, FIXTURES_0_6_0))
            self.assertEqual((left, process.returncode), ([], 1))

    def test_a_failover_of_version_0_6_0_is_resumed_before_it_removes_the_server(self):
        path = self.copy_of("failover.journal", FIXTURES_0_6_0)
        text = path.read_bytes()
        path.write_bytes(text[:text.rindex(b"\n", 0, text.index(b'"step":"remove-peer"')) + 1])
        left, process = self.read_and_resume(path)
        self.assertEqual((left, process.returncode, process.stderr), (["remove-peer"], 0, ""))


class Bucket(Case):
    # The model writes these lines of the event log itself: they are not stored in the bucket.
    REWORDED = {
        "two observers run, on": "two observers are running, on",
        "the one that began last writes, the other stands by": "the newer one is active, the other is on standby",
        "as another farshore has seen it until now": "taken over from another farshore process",
        "failover rg2 of root STOPPED": "failover rg1 -> rg2 by root STOPPED",
    }

    def test_its_values_give_the_released_events_and_model(self):
        text = (FIXTURES / "bucket-model.jsonl").read_text()
        for before, reworded in self.REWORDED.items():
            text = text.replace(before, reworded)
        old = parse_documents(text)
        tables = {(line["type"], line.get("of")) for line in old}
        today = parse_documents(output_of(PRINT_BUCKET, *sorted((FIXTURES / "bucket").iterdir())))
        for line, old_line in zip((line for line in today if (line["type"], line.get("of")) in tables), old, strict=True):
            self.assert_has(line, old_line)

    def assert_decoded_with_every_field(self, folder, *keys):
        for key in keys:
            path = folder / "bucket" / f"{key}.jsonl"
            _, *stored = parse_documents(path.read_text())
            _, *today = parse_documents(output_of(PRINT_BUCKET, path))
            for line, old_line in zip(today[:len(stored)], stored, strict=True):  # the model follows
                self.assert_has(line, old_line)

    def test_the_values_of_version_0_5_0_are_decoded_with_every_field(self):
        self.assert_decoded_with_every_field(FIXTURES_0_5_0, "observer", "streams", "consumers", "servers", "verdicts")

    def test_the_values_of_version_0_6_0_are_decoded_with_every_field(self):
        self.assert_decoded_with_every_field(FIXTURES_0_6_0, "observer", "streams", "consumers", "positions", "servers", "verdicts")

    def rows_of_0_6_0(self, table, *keys):
        """Of the model that the saved servers, the saved streams and these keys give."""
        paths = (FIXTURES_0_6_0 / "bucket" / f"{key}.jsonl" for key in ("observer", "servers", "streams", *keys))
        return [line for line in parse_documents(output_of(PRINT_BUCKET, *paths)) if (line["type"], line.get("of")) == ("state", table)]

    def test_the_positions_of_version_0_6_0_include_the_ephemeral_consumer(self):
        def positions(key):
            return {row["name"]: (row["ack_seq"], row["delivered_seq"], row["pending"]) for row in self.rows_of_0_6_0("consumer", key)}
        durables = {"worker": (4, 6, 4), "audit": (1, 1, 9)}
        self.assertEqual(positions("consumers"), durables)
        self.assertEqual(positions("positions"), {**durables, "dashboard": (7, 7, 3)})

    def test_the_values_of_version_0_6_0_say_where_the_sole_replicas_are(self):
        sole = json.loads((FIXTURES_0_6_0 / "notes.json").read_text())["sole_servers"]
        self.assertEqual({row["stream"]: row.get("sole_server") for row in self.rows_of_0_6_0("stream")},
                         {"ORDERS": None, "SCRATCH": sole["SCRATCH"]})
        self.assertEqual([row["name"] for row in self.rows_of_0_6_0("server") if row["sole_durables"] != "-"], [sole["audit"]])


class HostFolders(Case):
    """What `setup folders --with-operator` of 0.6.0 wrote, beside the configuration and the logins that it read."""

    CONFIGS = (("gate-east/etc/gate.yaml", "gate"), ("gate-west/etc/gate.yaml", "gate"), ("observer/etc/farshore.yaml", "observer"))

    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = shutil.copytree(FIXTURES_0_6_0 / "hosts", folder / "hosts") / "farshore.d"
        for path in folder.rglob("*"):
            path.chmod(0o700 if path.is_dir() else 0o600)

    def assert_released_meaning(self):
        for name, kind in self.CONFIGS:
            path = self.root / name
            self.assertIn(": OK", output_of(FARSHORE, "config", "check", "--config", path))  # as the install scripts do
            shown = output_of(FARSHORE, "--config", path.name, "config", "show", cwd=path.parent)
            self.assert_in_order(shown, with_new_defaults((FIXTURES_0_6_0 / f"{kind}.shown.yaml").read_text()))

    def test_their_configurations_have_the_released_meaning(self):
        self.assert_released_meaning()

    def test_the_commands_of_their_units_exist(self):
        units = "".join(path.read_text() for pattern in ("*/*.service", "*/*.conf") for path in self.root.glob(pattern))
        commands = re.findall(r"^ExecStart\w*=\S+/farshore ([a-z ]+) (--.*)$", units, re.MULTILINE)
        self.assertEqual({command for command, _ in commands}, {"gate", "gate watch", "observe"})
        for command, options in commands:
            self.assertLessEqual({flag + "=" for flag in options.split()[::2]}, released.flags_of(FARSHORE, command))

    def test_writing_them_again_keeps_the_logins_and_the_choice_of_the_operators(self):
        for name, _ in self.CONFIGS:
            shutil.rmtree((self.root / name).parent)
        output_of(FARSHORE, "--config", "farshore.yaml", "setup", "folders", cwd=self.root.parent)
        self.assert_released_meaning()
        self.assertEqual((self.root / "gate-east/etc/view.user").read_text(), "farshore-gate\n")


class Files(Case):
    def test_a_configuration_with_every_key_has_the_released_meaning(self):
        path = self.copy_of("every-key.yaml")
        shown = output_of(FARSHORE, "--config", path.name, "config", "show", cwd=path.parent, stderr=subprocess.DEVNULL)
        self.assert_in_order(shown, (FIXTURES / "every-key.shown.yaml").read_text())

    def test_themes_and_the_keymap_load(self):
        for command, name in (("theme", "default.theme"), ("theme", "mono.theme"), ("keymap", "default.keys")):
            verdict = output_of(FARSHORE, command, "check", FIXTURES / name).partition("\n")[0]  # a theme's contrast follows
            self.assertEqual(verdict, f"{FIXTURES / name}: OK")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
