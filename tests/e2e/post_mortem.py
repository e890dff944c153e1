"""A post-mortem as its reader sees it, and its comparison with what a test knows to have happened.

Times are seconds since 1970. A test notes the clock before it causes something and after it has seen the effect, so no
comparison depends on the machine's speed. It also makes each period that it looks for in the chart long enough, with fill_column().
"""

import csv
import json
import pathlib
import re
import struct
import subprocess
import time

import labs

FIRST_PAGE_LINES, UNFOLDED_LINES = 60, 300
SAMPLE_S = 3  # between two samples of a large deployment, plus the second that a printed time leaves out
RATE_S = 4  # over which a rate is measured
COLUMN_S = 8  # of the chart, for an incident of ten minutes
LEDGER_ENTRY = struct.Struct("=QIHBB")  # struct worker_ledger_entry


def read_acks(folder):
    """When each message in a folder of the lab's ledger was acknowledged, in order."""
    return sorted((int(path.name.partition("-")[0], 16) + after_ms) / 1000 for path in pathlib.Path(folder).iterdir()
                  for _, after_ms, _, is_acked, _ in LEDGER_ENTRY.iter_unpack(path.read_bytes()) if is_acked)


def fill_column(since, column_s=COLUMN_S):
    """Waits until the period from this moment has a whole column in the chart. On a fast machine, a stage may be shorter than one."""
    time.sleep(max(0, since + 2 * column_s + 1 - time.time()))


def seconds_of(length):
    """Of "38.0s" or "3m12s"."""
    return sum(float(number) * {"h": 3600, "m": 60, "s": 1}[unit] for number, unit in re.findall(r"([\d.]+)([hms])", length))


def range_of(text):
    """Of "1,204" or "0-918"."""
    numbers = [int(number.replace(",", "")) for number in text.strip("*").split("-")]
    return numbers[0], numbers[-1]


class PostMortem:
    """The three exports of a recording that has one incident."""

    def __init__(self, test, program, recording):
        def export(*words):
            return subprocess.run([program, "export", recording, "--format", *words], capture_output=True, text=True, check=True,
                                  timeout=300).stdout
        self.test, self.text = test, export("markdown")
        self.page = self.text.partition("\n---\n")[0]
        (self.incident,) = (row for row in json.loads(export("json"))["incidents"] if row["failover"])
        self.csv = {field: value for _, subject, field, value, _ in csv.reader(export("csv", "--every", "1h").splitlines())
                    if subject.startswith("net loss ")}
        self.chart = re.search(r"(?s)```text\n(.*?)```", self.page)[1]

    def expect_counts(self, recording):
        """Without these fields the export would read the texts, as it does for earlier releases, and nothing else would show it."""
        text = subprocess.run(["zstd", "-dcq", recording], capture_output=True, text=True, check=False).stdout
        lines = text.split("\n")[:-1]  # the last frame of a live recording is open
        events = [json.loads(line) for line in lines if line.startswith(('{"type":"run",', '{"type":"step",'))]
        runs = [event for event in events if event["type"] == "run" and event.get("state") == "DONE"]
        copies = [event for event in events if event.get("state") == "DONE" and "copied now" in event.get("text", "")]
        self.check(runs and copies, "the recording has finished runs and copy steps")
        self.test.assertEqual([event for event in runs + copies if not event.get("counts")], [])

    def check(self, condition, what):
        self.test.assertTrue(condition, f"{what}\n{self.page}")

    def expect_short(self):
        unfolded = re.sub(r"(?ms)^<details>.*?^</details>$", "folded", self.text)
        self.check(len(self.page.splitlines()) <= FIRST_PAGE_LINES, "the first page is too long")
        self.test.assertLessEqual(len(unfolded.splitlines()), UNFOLDED_LINES, unfolded)
        self.test.assertEqual(re.findall(r"(?m)^## (.*)", self.page), ["Impact", "Times and objectives", "Net loss", "Causes and actions"])

    def table(self, heading):
        """The rows of the first page's table under this heading, as dictionaries."""
        lines = re.search(rf"## {heading}\n\n((?:\|.*\n)+)", self.page)[1].splitlines()
        head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in lines)
        return [dict(zip(head, row, strict=True)) for row in rows]

    def moment(self, clock):
        """Of a time of day within hours of the incident."""
        near = labs.moment(self.incident["begin"])
        at = labs.moment(self.incident["begin"][:11] + clock)
        return at + 86400 * round((near - at) / 86400)

    def expect_times(self, happened, console_line):
        """happened has the earliest and the latest moment of some stages. Those of console_line must be the same everywhere.

        The test watches a console, but the time of a stage is the observer's, which may see the stage one sample later."""
        rows = {row["Stage"]: row for row in self.table("Times and objectives")}
        for stage, (earliest, latest) in happened.items():
            at = labs.moment(self.incident["stages"][stage]["at"])
            self.check(earliest <= at <= latest + SAMPLE_S, f"{stage} is {at - earliest:.1f} s into a period of {latest - earliest:.1f} s")
        for stage, took in re.findall(r"(\w+) (\d+:\d\d)", console_line):
            self.check(rows[stage]["Elapsed"] == took, f"the console had {console_line}")
            self.check(re.search(rf"\d {stage} {took}\b", self.chart), f"the chart has no chapter {stage} {took}")
            self.check(0 <= labs.moment(self.incident["stages"][stage]["at"]) - self.moment(rows[stage]["At (UTC)"]) < 1, stage)

    def expect_write_outage(self, began, ended, calm):
        """began and ended are the earliest and the latest moment. Until calm, a later pause may count as well."""
        length, first, last = re.search(r"Writes: .*\*\*(\S+)\*\* in all, between (\S+) and (\S+)\.", self.page).groups()
        self.check(began[0] - SAMPLE_S <= self.moment(first) <= began[1], f"writes stopped in {began}")
        self.check(ended[0] - 1 <= self.moment(last) <= calm + SAMPLE_S, f"writes resumed in {ended}")
        self.check(ended[0] - began[1] - 1 <= seconds_of(length) <= ended[1] - began[0] + 2 * SAMPLE_S, "the length of the outage")

    def row(self, name, first, last):
        """A row of the chart: the columns that are wholly between two moments, and the total or scale on its right."""
        start, blanks, axis, end = re.search(r"(?m)^(\d\d:\d\d:\d\dZ)( +)(\S+) +(\S+Z)$", self.chart).groups()
        left_out = re.search(r"// (\S+) left out", self.chart)
        shown_s = self.moment(end) - self.moment(start) - (seconds_of(left_out[1]) if left_out else 0)
        column_s = shown_s / (len(axis) - axis.count("/"))
        line, below = (text[len(start + blanks):].ljust(len(axis))
                       for text in re.search(rf"(?m)^({re.escape(name)}(?: .*)?)\n(.*)", self.chart).groups())
        glyphs = below if name in ("writes", "at risk") else line  # a curve's second row has its zero
        edges = [self.moment(start) + column * column_s for column in range(len(axis.partition("/")[0]))]
        cells = "".join(glyphs[column] for column, edge in enumerate(edges) if first <= edge and edge + column_s + 1 <= last)
        return cells, line[len(axis):].strip()

    def expect_row(self, name, first, last, pattern):
        cells = self.row(name, first, last)[0]
        self.check(re.fullmatch(pattern, cells), f"{name} has {cells!r} for {last - first:.0f} s, not {pattern}")

    def net_loss(self):
        """The ranges of the first page by their JSON names. They add up, and JSON and CSV have the same."""
        (row,) = self.table("Net loss")
        loss = {name.lower().replace(" ", "_"): range_of(cell) for name, cell in row.items()}
        for name, (low, high) in loss.items():
            self.test.assertEqual(self.incident["net_loss"][name], {"low": low, "high": high})
            self.test.assertEqual((self.csv[name + "_low"], self.csv[name + "_high"]), (str(low), str(high)))
        parts = [bounds for name, bounds in loss.items() if name != "stranded"]
        self.check(tuple(map(sum, zip(*parts, strict=True))) == loss["stranded"], "the net loss does not add up")
        return loss
