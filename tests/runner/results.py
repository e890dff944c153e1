"""The verdicts of a run: printed as they come, saved for --resume, and summed up at the end."""
import dataclasses
import os
import re

from jobs import FAIL, FLAKY, PASS, SKIP

# What says why a test failed: the integration tests, cmocka, Python, the sanitizers and the compilers.
FAILURE_LINE = re.compile(r"^ *(FAIL|\[  FAILED  \]|\[  ERROR   \])|Assertion|[Ee]rror: |ERROR: |WARNING: Thread")


def print_log(result, most=30):
    """The end of a failed job's log, after the lines before it that name a failure."""
    lines = result.log.read_text(errors="replace").splitlines()
    for line in [line for line in lines[:-most] if FAILURE_LINE.search(line)][:most] + lines[-most:]:
        print("      | " + line[:400])
    print(f"      evidence: {result.evidence}" if result.evidence else f"      log: {result.log}", flush=True)


class Results:
    """results.tsv gets a line as each job ends, so an interruption loses only the jobs that were running.

    Its columns are the verdict, the name, the seconds, the CPU seconds, the worst scheduling delay, the source, the reason
    and the cores that the job used at its peak.
    `source` identifies the state of the source tree. It tells a fix from a test that passed on its second try.
    """

    def __init__(self, folder, source, is_resumed):
        self.path, self.source = folder / "results.tsv", source
        self.verdicts = {}  # name: (verdict, reason), of this run
        self.earlier = self.read() if is_resumed and self.path.exists() else {}
        self.passed = {}  # name: Result, of the jobs that passed in this run
        self.failed = {}  # name: Result, of those whose log was printed
        self.reused = self.outdated = 0

    def read(self):
        """name: (verdict, source, reason) of each job's last line."""
        rows = (line.split("\t") for line in self.path.read_text(encoding="utf-8", errors="replace").splitlines())
        return {row[1]: (row[0], row[5], row[6]) for row in rows if len(row) == 8}

    def reuse(self, name):
        """Count a job that passed in the run that is resumed. False if it has to run."""
        verdict, source, reason = self.earlier.get(name, (FAIL, "", ""))
        if verdict not in (PASS, FLAKY):
            return False
        self.verdicts[name] = verdict, reason
        self.reused += 1
        self.outdated += source != self.source
        return True

    def add(self, name, result, is_quiet=False):
        verdict, source, reason = self.earlier.get(name, (PASS, "", ""))
        if result.verdict == PASS and (verdict, source) == (FAIL, self.source):
            result = dataclasses.replace(result, verdict=FLAKY, reason=f"passed on its second try; the first: {reason}")
        if result.verdict == PASS:
            self.passed[name] = result
        reason = " ".join(result.reason.split())
        self.verdicts[name] = result.verdict, reason
        self.earlier[name] = result.verdict, self.source, reason
        with self.path.open("a", encoding="utf-8") as file:
            file.write(f"{result.verdict}\t{name}\t{result.seconds:.1f}\t{result.cpu_s:.1f}\t{result.delay_s:.2f}\t"
                       f"{self.source}\t{reason}\t{result.peak_cores:.2f}\n")
        if result.verdict != PASS or not is_quiet:
            figures = f"{result.seconds:.0f} s, CPU {result.cpu_s:.0f} s, delay {result.delay_s:.1f} s"
            print(f"{result.verdict:5} {name} ({figures}){': ' if reason else ''}{reason}", flush=True)
        if result.verdict == FAIL and result.log and result.log.read_text(errors="replace").strip() != result.reason:
            self.failed[name] = result
            print_log(result)

    def count(self, *verdicts):
        return sum(verdict in verdicts for verdict, _ in self.verdicts.values())

    def repeat_failures(self):
        """A CI system may keep only the end of the output."""
        for name, result in self.failed.items():
            if self.verdicts[name][0] == FAIL:
                print(f"the end of {name}:")
                print_log(result, 6)

    def summarize(self):
        """Print the summary, with the counts as its last line. True if the run succeeded. In CI, FLAKY is a failure."""
        if self.reused:
            print(f"{self.reused} results are from the resumed run, {self.outdated} of them from before the source changed")
        for wanted in (SKIP, FLAKY, FAIL):
            for name, (verdict, reason) in sorted(self.verdicts.items()):
                if verdict == wanted:
                    print(f"{verdict:5} {name}: {reason}")
        passed = self.count(PASS) if os.environ.get("CI") == "true" else self.count(PASS, FLAKY)
        failed = self.count(PASS, FLAKY, FAIL) - passed
        print(f"{passed} passed, {failed} failed, {self.count(SKIP)} skipped", flush=True)
        return passed > 0 and failed == 0
