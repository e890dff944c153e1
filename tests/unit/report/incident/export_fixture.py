#!/usr/bin/env python3
"""export_fixture.py - every export of a real incident, read by the programs that it is made for.

Usage: export_fixture.py FARSHORE RECORDING       unittest's exit code
"""
import csv
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

PROGRAM, RECORDING = sys.argv[1:3]
GUIDE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "..", "docs", "tasks", "review.md")
SECTIONS = ["Impact", "Times and objectives", "Net loss", "Causes and actions", "Review", "Runs", "Timeline", "Details",
            "Recording"]
STEPS = ["fault", "detected", "declared", "fenced", "promoted", "dns", "verified", "api", "well"]


def export(*words, code=0, recording=RECORDING):
    """What an export prints."""
    done = subprocess.run([PROGRAM, "export", recording, *words], capture_output=True, text=True, timeout=60,
                          check=False, stdin=subprocess.DEVNULL)
    if done.returncode != code:
        raise AssertionError(f"{words}: ended with {done.returncode}: {done.stderr}")
    return done.stdout if code == 0 else done.stderr


class Choice(unittest.TestCase):
    """Which recording of a folder is taken."""

    def choose(self, *modes, first=RECORDING, last=RECORDING):
        """The mode of the exported recording, of one for each mode from oldest to newest; and standard error."""
        with tempfile.TemporaryDirectory() as folder:
            for i, mode in enumerate(modes):
                shutil.copy(last if i == len(modes) - 1 else first, os.path.join(folder, f"20261124T00191{i}Z-{mode}-3fa2.frec"))
            done = subprocess.run([PROGRAM, "export", folder, "--format", "markdown"], capture_output=True, text=True, timeout=60,
                                  check=True, stdin=subprocess.DEVNULL)
        return re.search(r"- Recording: `\w+-(\w+)-", done.stdout)[1], done.stderr

    def test_one_that_knows_more_is_preferred(self):
        """And named on standard error."""
        mode, said = self.choose("observe", "live", "run", "wall")
        self.assertEqual(mode, "live")
        self.assertRegex(said, r"using \S+-live-3fa2.frec, which knows more than the newest recording, \S+-wall-")
        self.assertEqual(self.choose("observe", "run")[0], "observe")

    def test_otherwise_the_newest(self):
        """Also if the console had ended before."""
        other = os.path.join(os.path.dirname(RECORDING), "version-0.1.0.frec")
        self.assertEqual(self.choose("live", "observe")[0], "observe")
        self.assertEqual(self.choose("run", "wall")[0], "wall")
        self.assertEqual({self.choose("live", "wall", first=other)[0], self.choose("live", "wall", last=other)[0]}, {"live", "wall"})
        self.assertIn("the newest recording is", self.choose("wall")[1])


class Markdown(unittest.TestCase):
    """The post-mortem."""

    def test_every_section_is_there_in_order(self):
        """And the incident in them."""
        text = export("--format", "markdown")
        self.assertEqual(re.findall(r"^## (.*)$", text, flags=re.M), SECTIONS)
        self.assertIn("# Post-mortem: region rg1 DOWN, ", text)
        self.assertIn("injected into the lab: kill rg1", text)
        self.assertIn("No run was recorded.", text)
        self.assertIn("| 2 streams | 0-10 | ", text)
        self.assertRegex(text, r"`stream_rto` 15m00s: met")

    def test_the_guide_quotes_it(self):
        """What docs/tasks/review.md shows of this incident is what is printed."""
        text = export("--format", "markdown").splitlines()
        with open(GUIDE, encoding="utf-8") as file:
            quoted = re.findall(r"^\| 02:01:..Z \| .*$", file.read(), flags=re.M)
        self.assertEqual(len(quoted), 1)
        self.assertEqual([line for line in quoted if line not in text], [])

    def test_tables_are_whole(self):
        """Each row has as many cells as its head."""
        head = 0
        for line in export("--format", "markdown").splitlines():
            cells = len(re.findall(r"(?<!\\)\|", line)) if line.startswith("|") else 0
            self.assertTrue(head in (0, cells) or cells == 0, line)
            head = cells

    def test_github_renders_it(self):
        """By GitHub's own renderer, where it is installed."""
        renderer = shutil.which("cmark-gfm")
        if renderer is None:
            self.skipTest("cmark-gfm is not installed")
        text = export("--format", "markdown")
        page = subprocess.run([renderer, "--unsafe", "-e", "table", "-e", "autolink", "-e", "tagfilter"],
                              input=text, capture_output=True, text=True, check=True).stdout
        self.assertEqual(page.count("<table>"), len(re.findall(r"^\|-", text, flags=re.M)))
        self.assertEqual(page.count("<h2>"), len(SECTIONS))
        self.assertNotIn("<a href", page)


class Data(unittest.TestCase):
    """JSON and CSV."""

    def test_json_has_the_incident(self):
        """Steps in order, exact numbers, times that follow each other."""
        whole = json.loads(export("--format", "json"))
        self.assertEqual(whole["format"], 1)
        incident = whole["incidents"][0]
        self.assertEqual((incident["region"], incident["worst"]), ("rg1", "DOWN"))
        self.assertEqual(list(incident["times"]), STEPS)
        self.assertGreater(incident["times"]["declared"]["after_ms"], 9000)
        self.assertIsNone(incident["times"]["promoted"]["at"])
        self.assertEqual(len(whole["marks"]), 3)
        for stream in incident["loss"]["streams"]:
            self.assertLessEqual(stream["low"], stream["high"])

    def test_a_suspect_region_is_not_said_to_have_responded(self):
        """All its servers were killed. The recorded verdict was SUSPECT, but today's rules find no silence of every signal."""
        recording = os.path.join(os.path.dirname(RECORDING), "..", "situations", "nats-gone.frec")
        incident = json.loads(export("--format", "json", recording=recording))["incidents"][0]
        self.assertEqual((incident["worst"], incident["times"]["fault"]["how"]),
                         ("SUSPECT", "the first unhealthy verdict; the last sign of life is unknown"))

    def test_a_span_is_cut_out(self):
        """Before the fault nothing happened; a time outside of the recording is refused."""
        begin = json.loads(export("--format", "json", "--to", "+10s"))
        self.assertEqual(begin["incidents"], [])
        end = json.loads(export("--format", "json", "--from", "-5s"))
        self.assertLess(end["recording"]["events"], 3000)
        self.assertIn("is only", export("--format", "json", "--from", "+3h", code=64))

    def test_csv_is_read_back(self):
        """By python's own reader: five cells a row, numbers as numbers, a second apart."""
        rows = list(csv.DictReader(io.StringIO(export("--format", "csv"), newline="")))
        self.assertTrue(all(None not in row and None not in row.values() for row in rows))
        lag = [row for row in rows if row["subject"] == "mirror APP/EVENTS_MIRROR" and row["field"] == "lag_msgs"]
        self.assertGreater(len(lag), 50)
        self.assertIn("last known", {row["trust"] for row in lag})
        self.assertTrue(all(row["value"].isdigit() or row["trust"] == "unknown" for row in lag))
        verdicts = {row["value"] for row in rows if row["subject"] == "region rg1" and row["field"] == "verdict"}
        self.assertLessEqual({"OK", "SUSPECT", "DOWN"}, verdicts)


class Damage(unittest.TestCase):
    """A flipped bit hides most of the incident."""

    def export(self, *words, cut=False):
        """Of a copy with one bit that is another, or without a part in the middle."""
        with open(RECORDING, "rb") as file:
            whole = bytearray(file.read())
        whole[len(whole) // 4] ^= 0 if cut else 0x10
        if cut:
            del whole[len(whole) // 3:len(whole) // 2]
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "flipped.frec")
            with open(path, "wb") as file:
                file.write(whole)
            done = subprocess.run([PROGRAM, "export", path, *words], capture_output=True, text=True, timeout=60,
                                  check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("events of that period are missing", done.stderr)
        return done.stdout

    def test_the_first_sentence_says_what_is_missing(self):
        """And the index still tells of the region."""
        text = self.export("--format", "markdown")
        self.assertIn("# Post-mortem: region rg1 DOWN, ", text)
        self.assertRegex(text, r"\A# .*\n\n\*\*7,[0-9]{3} events from 02:01:[0-9]{2}Z to 02:02:20Z are missing")
        self.assertIn("injected into the lab: kill rg1", text)
        self.assertNotIn(": met", text)
        self.assertIn("paged the storage team", text)

    def test_json_has_the_verdicts_of_the_index(self):
        """With their times."""
        whole = json.loads(self.export("--format", "json"))
        self.assertGreater(whole["recording"]["lost"], 7000)
        self.assertEqual(whole["recording"]["lost_to"], whole["recording"]["to"])
        incident = whole["incidents"][0]
        self.assertEqual([verdict["after"] for verdict in incident["verdicts"]],
                         ["DEGRADED", "SUSPECT", "DOWN", "DEGRADED", "OK"])
        self.assertGreater(incident["times"]["declared"]["after_ms"], 9000)
        self.assertIsNotNone(incident["end"])

    def test_what_a_summary_says_ends_an_incident(self):
        """The entry that named the verdicts is of no use, but the next one says how it was in the end."""
        text = self.export("--format", "markdown", cut=True)
        self.assertIn("All regions were healthy again", text)
        self.assertIn("not seen; the worst verdict was SUSPECT", text)


class Film(unittest.TestCase):
    """The asciicast."""

    def test_every_line_is_an_event(self):
        """In order, with frames, markers, and the operator's size."""
        for version in ("2", "3"):
            lines = export("--format", "asciicast", "--cast-version", version).splitlines()
            head = json.loads(lines[0])
            size = head if version == "2" else {"width": head["term"]["cols"], "height": head["term"]["rows"]}
            self.assertEqual((head["version"], size["width"], size["height"]), (int(version), 120, 36))
            events = [json.loads(line) for line in lines[1:]]
            times = [event[0] for event in events]
            self.assertTrue(min(times) >= 0 and (version == "3" or times == sorted(times)))
            self.assertGreater(sum(event[1] == "o" for event in events), 100)
            self.assertIn("rg1 SUSPECT -> DOWN", [event[2] for event in events if event[1] == "m"])

    def test_asciinema_plays_it(self):
        """Debian's, on a terminal of its own; what stands there in the end is the console."""
        if shutil.which("asciinema") is None or shutil.which("tmux") is None:
            self.skipTest("asciinema or tmux is not installed")
        with tempfile.TemporaryDirectory() as folder:
            film, done = os.path.join(folder, "x.cast"), os.path.join(folder, "done")
            export("--format", "asciicast", "--to", "+35s", "--output", film)
            tmux = ["tmux", "-u", "-L", f"farshore-{os.getpid()}"]
            wait = f"asciinema play -i 0.01 -s 50 {film}; tmux wait-for -S played; cat"
            env = {**os.environ, "LANG": "C.UTF-8", "LC_ALL": "C.UTF-8", "HOME": folder}
            try:
                subprocess.run([*tmux, "new-session", "-d", "-x", "120", "-y", "36", wait], check=True, env=env)
                subprocess.run([*tmux, "wait-for", "played"], check=True, timeout=60, env=env)
                shown = subprocess.run([*tmux, "capture-pane", "-p"], check=True, env=env, capture_output=True,
                                       text=True).stdout
            finally:
                subprocess.run([*tmux, "kill-server"], check=False, env=env)
        self.assertFalse(os.path.exists(done))
        self.assertRegex(shown.splitlines()[1], r"^ rg1 is DOWN")
        self.assertIn("rg2  standby", shown)


class Output(unittest.TestCase):
    """Where it goes."""

    def test_a_file_that_is_there_stays(self):
        """Somebody may have written into it."""
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "postmortem.md")
            export("--format", "markdown", "--output", path)
            with open(path, encoding="utf-8") as file:
                self.assertIn("## Causes and actions", file.read())
            self.assertIn("use --force to overwrite it", export("--format", "markdown", "--output", path, code=64))
            export("--format", "json", "--output", path, "--force")
            self.assertEqual(os.listdir(folder), ["postmortem.md"])

    def test_mistakes_are_named(self):
        """Usage errors end with 64, what is no recording with 3."""
        self.assertIn("did you mean markdown?", export("--format", "markdwon", code=64))
        self.assertIn("cannot be used with", export("--format", "json", "--size", "80x24", code=64))
        done = subprocess.run([PROGRAM, "export", __file__, "--format", "json"], capture_output=True, text=True,
                              check=False)
        self.assertEqual((done.returncode, done.stdout), (3, ""))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
