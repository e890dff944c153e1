"""The test runner: verdicts, measurements, admission, --resume, clean-up and the choice of tests. Jobs are small shell scripts."""
import contextlib
import io
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import costs
import jobs
import lab_coverage
import selection
from costs import Cost
from jobs import Job
from results import Results
from scheduler import Scheduler
from tiers import (
    DEFAULT,
    EXTENDED,
    EXTENDED_PARTS,
    FULL,
    LABELS,
    NATS_SERVERS,
    NEWEST,
    QUICK,
    REST,
    ROOT,
    TIERS,
    UNIT_TESTS_ENDED,
    Tier,
    runs_without_servers,
)
from usage import PEAK_LOOKS, Usage

SRC, INCLUDE, UNIT, SUPPORT = "src", "include/farshore", "tests/unit", "tests/support"
FAILS_ONCE = "test -e tried || { touch tried; exit 1; }"
LEAVES_A_PROCESS = "setsid -f sh -c 'touch left; sleep 600; exit'; until test -e left; do sleep 0.05; done"
SPINS = "import time\nwhile time.process_time() < {}: pass"


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, CI=""))
        self.enterContext(mock.patch("scheduler.LAB_SPACING_S", 0))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="farshore-runner-")))

    def job(self, name, script="true", **more):
        return Job(name, ["sh", "-c", f"echo {name} >>started; {script}"], cwd=self.folder, **more)

    def started(self):
        """The jobs that started since the last call."""
        path = self.folder / "started"
        names = path.read_text().split() if path.exists() else []
        path.unlink(missing_ok=True)
        return names

    def summary(self, *new, resume=False, source="a", cores=1):
        """Run jobs; the lines of the summary."""
        results = Results(self.folder, source, resume)
        self.scheduler = Scheduler(results, self.folder, cores, self.folder / "failed")
        with contextlib.redirect_stdout(io.StringIO()) as self.printed:
            self.scheduler.run(new)
        with contextlib.redirect_stdout(io.StringIO()) as out:
            self.succeeded = results.summarize()
        return out.getvalue().splitlines()


class Verdicts(Case):
    def test_the_last_line_counts_them(self):
        lines = self.summary(self.job("good"), self.job("bad", "exit 2"), self.job("absent", "echo no server; exit 77", skip_code=77))
        self.assertEqual(lines, ["SKIP  absent: no server", "FAIL  bad: exit code 2", "1 passed, 1 failed, 1 skipped"])
        self.assertFalse(self.succeeded)

    def test_a_run_in_which_nothing_passed_fails(self):
        self.assertEqual(self.summary(self.job("absent", "exit 77", skip_code=77))[-1], "0 passed, 0 failed, 1 skipped")
        self.assertFalse(self.succeeded)

    def test_a_program_that_cannot_start_fails(self):
        self.assertEqual(self.summary(Job("gone", [str(self.folder / "gone")]))[0], "FAIL  gone: exit code 127")

    def test_a_timeout_fails_and_ends_the_job(self):
        self.assertEqual(self.summary(self.job("slow", "setsid sleep 600", timeout_s=0.3))[0], "FAIL  slow: timed out after 0.3 s")
        self.assertEqual(jobs.marked(self.scheduler.mark), [])

    def test_a_timeout_shows_where_the_job_waited(self):
        self.summary(Job("stuck", [sys.executable, "-c", "import time\ndef stuck(): time.sleep(600)\nstuck()"], timeout_s=3))
        self.assertRegex((self.folder / "stuck.log").read_text(), r"(?s)line 2 in stuck.*still ran: .*time.sleep")

    @mock.patch("jobs.EXIT_GRACE_S", 0.2)
    def test_a_process_left_running_fails_and_is_ended(self):
        lines = self.summary(self.job("leak", LEAVES_A_PROCESS))
        self.assertRegex(lines[0], "^FAIL  leak: left running: .*sleep 600")
        self.assertEqual(self.started(), ["leak"])
        self.assertEqual(jobs.marked(self.scheduler.mark), [])

    def test_a_process_that_one_look_misses_is_still_found(self):
        with mock.patch("jobs.marked", side_effect=[[], [7]]):
            self.assertEqual(jobs.wait_until_gone("mark", 0), [7])

    def test_a_sanitizer_report_of_any_process_fails(self):
        script = 'eval "path=${ASAN_OPTIONS##*log_path=}"; echo "ERROR: LeakSanitizer: leak" >"$path.123"'
        lines = self.summary(self.job("leak", script, is_lab=True, env={"ASAN_OPTIONS": ""}))
        self.assertEqual(lines[0], "FAIL  leak: a sanitizer reported an error")
        self.assertEqual(self.started(), ["leak"])

    def test_nothing_follows_a_failed_build(self):
        self.summary(self.job("good", then=lambda: [self.job("test")]), self.job("bad", "false", then=lambda: [self.job("never")]))
        self.assertEqual(self.started(), ["good", "bad", "test"])


class Evidence(Case):
    LAB = """
import pathlib, subprocess, sys, time, testbed
with testbed.Testbed.blank() as site:
    print(site.root, file=open("roots", "a"), flush=True)
    for name in ("east-n1.log", "east-n1/jetstream/APP/1.blk", "home/state/runs/a.jsonl", "home/state/a:b.frec", "program"):
        path = pathlib.Path(site.root, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(sys.argv[1] * (5 << 20 if name == "program" else 1))
    print("seed", sys.argv[1], flush=True)
    {inside}
{after}
"""
    KEPT = ["east-n1.log", "home/state/a_b.frec", "home/state/runs/a.jsonl"]

    def run_lab(self, inside="pass", after="", seed="7", **more):
        self.summary(Job("a lab", [sys.executable, "-B", "-c", self.LAB.format(inside=inside, after=after), seed], self.folder,
                         {"PYTHONPATH": f"{ROOT}/tests/integration/support", "FARSHORE_TEST_PART": "kill"}, is_lab=True, **more))
        self.assertEqual([root for root in (self.folder / "roots").read_text().split() if os.path.exists(root)], [])
        self.assertEqual(list(self.folder.glob("*.kept")), [])

    def check_attempt(self, number, seed="7"):
        folder = self.folder / f"failed/a-lab.{number}"
        [site] = folder.glob("farshore-test-*")
        self.assertEqual({str(path.relative_to(site)): path.read_text() for path in site.rglob("*") if path.is_file()},
                         dict.fromkeys(self.KEPT, seed))
        self.assertIn(f"seed {seed}", (folder / "job.log").read_text())
        self.assertIn("FARSHORE_TEST_PART=kill", (folder / "job.txt").read_text())
        self.assertIn("program: too large", (folder / "left-out.txt").read_text())
        return folder

    def test_a_failed_lab_keeps_all_but_its_stores_in_a_folder_that_is_printed(self):
        self.run_lab("sys.exit(1)")
        self.assertIn(f"evidence: {self.check_attempt(1)}\n", self.printed.getvalue())

    def test_so_does_one_that_fails_after_its_servers_have_ended(self):
        self.run_lab(after="sys.exit(1)")
        self.check_attempt(1)

    def test_so_does_one_that_times_out(self):
        self.run_lab("time.sleep(600)", timeout_s=8)
        self.assertIn("reason: timed out", (self.check_attempt(1) / "job.txt").read_text())

    def test_a_timeout_keeps_what_a_daemon_removes_when_it_is_ended(self):
        script = "trap 'rm east-n1.log; exit' TERM; sleep 600 & wait"
        self.run_lab(f"subprocess.run({script!r}, shell=True, cwd=site.root, start_new_session=True)", timeout_s=8)
        self.check_attempt(1)

    def test_no_later_attempt_changes_it(self):
        self.run_lab("sys.exit(1)", seed="1")
        self.run_lab("sys.exit(1)", seed="2")
        self.run_lab()
        self.assertEqual([self.check_attempt(1, "1"), self.check_attempt(2, "2")], sorted((self.folder / "failed").iterdir()))

    def test_a_lab_that_passes_leaves_nothing(self):
        self.run_lab()
        self.assertFalse((self.folder / "failed").exists())


class MissingPrograms(Case):
    def test_a_missing_strace_is_a_failure_in_ci_only(self):
        command = [sys.executable, "-B", "-c", "import checks; print(checks.has_strace())"]
        found = [subprocess.run(command, cwd=ROOT / "tests/integration/support", env={"PATH": str(self.folder), "CI": value},
                                capture_output=True, text=True) for value in ("", "true")]
        self.assertEqual([(done.returncode, done.stdout) for done in found], [(0, "False\n"), (1, "")])


class Measurements(Case):
    def measure(self, script):
        return jobs.run(self.job("lab", script, is_lab=True), f"{os.getpid()}-measured.", self.folder / "log")

    def test_a_daemon_counts_towards_the_cpu_time_of_its_lab(self):
        result = self.measure(f"setsid -f sh -c 'echo $$ >pid.new; mv pid.new pid; exec {sys.executable} -c \"{SPINS.format(0.5)}\"'; "
                              "until test -e pid; do sleep 0.05; done; while test -e /proc/$(cat pid); do sleep 0.05; done")
        self.assertEqual(result.verdict, "PASS")
        self.assertGreaterEqual(result.cpu_s, 0.5)

    def test_a_lab_keeps_its_exit_code(self):
        self.assertEqual([self.measure(script).reason for script in ("exit 5", "kill -9 $$")], ["exit code 5", "exit code 137"])

    def test_threads_that_share_a_core_have_a_delay(self):
        spin = f"taskset -c {min(os.sched_getaffinity(0))} {sys.executable} -c '{SPINS.format(0.7)}'"
        queued, end = [], jobs.meter.end
        with mock.patch.object(jobs.meter, "end", lambda mark: queued.append(jobs.meter.queued(mark)) or end(mark)):
            self.assertGreater(self.measure(f"{spin} & {spin} & {spin}; wait").delay_s, 0.1)
        self.assertGreater(queued[0], 0.05)

    def test_a_peak_is_the_busiest_window_and_not_the_mean(self):
        usage = Usage()
        for second in range(100):
            usage.add_total(second, 1.5 * min(max(second - 40, 0), PEAK_LOOKS))
        self.assertAlmostEqual(usage.peak_cores, 1.5)

    @mock.patch("usage.PEAK_LOOKS", 1)
    def test_short_commands_with_a_clean_environment_count_towards_the_peak(self):
        command = f"env -i {sys.executable} -I -S -c '{SPINS.format(0.1)}'"
        self.assertGreater(self.measure(f"for _ in $(seq 30); do {command}; done").peak_cores, 0.05)

    def test_saved_costs_keep_other_jobs_unless_all_have_run(self):
        path = self.folder / "costs.tsv"
        with mock.patch("costs.slowness", return_value=1):
            costs.save({"old": Cost(60, 6), "short": Cost(1, 1)}, True, path)
            costs.save({"new": Cost(100, 50, 1.25)}, False, path)
            self.assertEqual(costs.read(path), {"old": Cost(60, 6), "new": Cost(100, 50, 1.25)})
            costs.save({"new": Cost(90, 40, 1)}, True, path)
        self.assertEqual(costs.read(path), {"new": Cost(90, 40, 1)})

    def test_a_slower_machine_saves_the_costs_of_the_reference(self):
        with mock.patch("costs.slowness", return_value=2):
            costs.save({"lab": Cost(100, 50, 1)}, True, self.folder / "costs.tsv")
        self.assertEqual(costs.read(self.folder / "costs.tsv"), {"lab": Cost(100, 25, 0.5)})

    def test_a_lab_is_booked_at_its_peak_on_this_machine(self):
        for slowness, weights in ((1, [0.8, 0.75, 0.15]), (2, [1.6, 1.5, 0.3]), (0.5, [0.4, 0.375, 0.075])):
            with mock.patch("costs.slowness", return_value=slowness):
                self.assertEqual([costs.weight(cost, True) for cost in (Cost(100, 10, 0.8), Cost(100, 25), Cost(100, 1, 0.02))], weights)

    def test_a_slower_machine_books_one_core_for_a_unit_test(self):
        with mock.patch("costs.slowness", return_value=2):
            self.assertEqual(costs.weight(Cost(10, 10, 1), False), 1)


class Resume(Case):
    def test_only_what_did_not_pass_runs_again(self):
        def new():
            return [self.job("good"), self.job("bad", "false"), self.job("absent", "exit 77", skip_code=77)]
        self.summary(self.job("build", then=new))
        self.started()
        self.assertEqual(self.summary(self.job("build", then=new), resume=True)[-1], "2 passed, 1 failed, 1 skipped")
        self.assertEqual(self.started(), ["build", "bad", "absent"])

    def test_without_resume_everything_runs_again(self):
        self.summary(self.job("good"))
        self.summary(self.job("good"))
        self.assertEqual(self.started(), ["good", "good"])

    def test_an_interrupt_ends_what_runs_and_keeps_what_passed(self):
        def interrupt():
            raise KeyboardInterrupt
        first = self.job("first", "until test -e sleeping; do sleep 0.05; done")
        with self.assertRaises(KeyboardInterrupt):
            self.summary(first, self.job("stop", then=interrupt), self.job("long", LEAVES_A_PROCESS + "; touch sleeping", weight=0))
        self.assertEqual(jobs.marked(self.scheduler.mark), [])
        self.scheduler.ended.get(timeout=60)  # its thread no longer uses the folder
        self.started()
        self.summary(first, self.job("long"), resume=True)
        self.assertEqual(self.started(), ["long"])

    def test_a_pass_without_a_change_is_flaky_and_stays_listed(self):
        self.summary(self.job("lab", FAILS_ONCE))
        for _ in range(2):
            self.assertRegex(self.summary(self.job("lab", FAILS_ONCE), resume=True)[-2], "^FLAKY lab")
        self.assertEqual(self.started(), ["lab", "lab"])

    def test_a_pass_after_a_change_is_a_fix(self):
        self.summary(self.job("lab", "false"), self.job("good"))
        self.assertEqual(self.summary(self.job("lab"), self.job("good"), resume=True, source="b"),
                         ["1 results are from the resumed run, 1 of them from before the source changed", "2 passed, 0 failed, 0 skipped"])


class Admission(Case):
    ALONE = "mkdir lock && sleep 0.2 && rmdir lock"

    def meeting(self, name, other, **more):
        return self.job(name, f"touch {name}; until test -e {other}; do sleep 0.05; done", timeout_s=60, **more)

    def test_jobs_whose_weights_fit_run_side_by_side(self):
        pair = [self.meeting(name, other, weight=0.5, is_lab=True) for name, other in ("ab", "ba")]
        self.assertEqual(self.summary(*pair), ["2 passed, 0 failed, 0 skipped"])

    def test_heavier_jobs_run_one_after_the_other_even_if_one_exceeds_the_machine(self):
        self.assertEqual(self.summary(*(self.job(str(weight), self.ALONE, weight=weight) for weight in (0.6, 0.5, 3))),
                         ["3 passed, 0 failed, 0 skipped"])

    def test_a_light_job_overtakes_one_that_does_not_fit(self):
        self.summary(self.meeting("a", "c", weight=0.7), self.job("b", weight=0.7), self.meeting("c", "a", weight=0.2))
        self.assertEqual((self.succeeded, self.started()[-1]), (True, "b"))

    def test_a_resting_lab_lends_its_cores_to_a_long_lab_and_a_unit_test_but_to_no_other_lab(self):
        script = ("import os, resting, time\ntime.sleep(1)\nwith resting.lend_cores():\n"
                  "    while not (os.path.exists('long') and os.path.exists('unit')): time.sleep(0.05)\nopen('ended', 'w')")
        first = Job("first", [sys.executable, "-B", "-c", script], self.folder, {"PYTHONPATH": f"{ROOT}/tests/integration/support"},
                    timeout_s=60, weight=2, is_lab=True, is_long=True)
        self.assertEqual(self.summary(first, self.job("short", "test -e ended", is_lab=True),
                                      self.job("long", "test -e first.resting && touch long", weight=2, is_lab=True, is_long=True),
                                      self.job("unit", "test -e first.resting && touch unit"), cores=2), ["4 passed, 0 failed, 0 skipped"])

    def test_a_compiler_takes_no_room_from_a_lab(self):
        self.assertEqual(self.summary(self.meeting("a", "b", is_idle=True), self.meeting("b", "a")), ["2 passed, 0 failed, 0 skipped"])

    def test_room_is_kept_for_a_lab_that_waits_for_its_start(self):
        with mock.patch("scheduler.LAB_SPACING_S", 0.5):
            self.summary(self.job("a", is_lab=True, weight=0.5), self.job("b", is_lab=True), self.job("c", weight=0.6))
        self.assertEqual(self.started(), ["a", "b", "c"])

    def test_no_lab_joins_one_whose_threads_wait(self):
        with mock.patch("jobs.meter.queued", return_value=1.5):
            self.summary(*(self.job(name, self.ALONE, is_lab=True, weight=0.1) for name in "ab"))
        self.assertTrue(self.succeeded)

    def test_a_job_waits_for_those_that_it_names_even_if_they_fail(self):
        self.summary(self.job("lab", "test -e found", weight=0, after=("search",)), self.job("search", "sleep 0.2; touch found; false"))
        self.assertEqual(self.started(), ["search", "lab"])


class Tiers(Case):
    def test_every_unit_test_runs_in_the_release_build_of_every_tier(self):
        labels = ["unit", "slow-asan", "not-tsan"]
        found = [[runs_without_servers(tier, preset, labels) for preset in ("release", "asan", "tsan")]
                 for tier in (DEFAULT, EXTENDED)]
        self.assertEqual(found, [[True, False, False], [True, True, False]])

    def parts(self, *labels, tier=DEFAULT, preset="release", **properties):
        tier = Tier(tier, LABELS, None, self.folder)
        tier.paths = {"2.15": "new", "2.12": "old"}
        script = ("import os, parts\nfor part in parts.select(['main', 'kill', 'idle']):"
                  " print(part, os.environ['FARSHORE_NATS_SERVER'], file=open('started', 'a'))")
        properties.update(LABELS=["parts", *labels], WORKING_DIRECTORY=self.folder,
                          ENVIRONMENT=[f"PYTHONPATH={ROOT}/tests/integration/support"])
        return tier.parts(preset, "test", [sys.executable, "-B", "-c", script], properties)

    def test_each_tier_includes_the_one_before_and_runs_a_part_once_for_each_server(self):
        labels = "quick=release:main", "default=asan:k*", "extended=release:main@2.10", "rest=extended"
        found = [[job.name for preset in ("release", "asan") for job in self.parts(*labels, tier=tier, preset=preset)] for tier in TIERS]
        everything = ["release test main on 2.10", "release test main", "release test idle", "asan test kill"]
        self.assertEqual(found, [["release test main"], ["release test main", "asan test kill"], everything, everything])

    def test_a_part_is_a_job_that_runs_only_itself_on_its_server(self):
        self.summary(*self.parts("default=release:kill@2.12"))
        self.assertEqual(self.started(), ["kill", "old"])

    def test_only_a_long_test_without_a_clock_runs_on_the_time_that_labs_leave(self):
        tier = Tier(DEFAULT, LABELS, None, self.folder)
        tier.costs = {"asan long": Cost(30, 30)}
        found = [tier.test("asan", name, ["true"], {"LABELS": labels, "WORKING_DIRECTORY": "."}).is_idle
                 for name, labels in (("long", ["unit", "pure"]), ("long", ["unit"]), ("short", ["unit", "pure"]))]
        self.assertEqual(found, [True, False, False])

    def test_the_checklist_runs_only_in_the_full_tier_and_alone(self):
        self.assertEqual(self.parts("rest=full", tier=EXTENDED), [])
        self.assertEqual({job.weight for job in self.parts("rest=full", tier=FULL)}, {len(os.sched_getaffinity(0))})

    def test_a_declaration_that_would_be_ignored_fails(self):
        for found in (self.parts("default=release:renamed-*"), self.parts("default=release@2.10"),
                      self.parts("default=release:main", WILL_FAIL=True)):
            self.assertEqual(self.summary(*found)[-1], "0 passed, 1 failed, 0 skipped")

    def test_the_manual_claims_the_versions_that_the_tiers_run(self):
        rows = re.findall(r"^\| (\d\.\d+) \| `scripts/test( --extended)?`", (ROOT / "docs/reference/servers.md").read_text(), re.M)
        self.assertEqual({version: bool(option) for version, option in rows},
                         {version: tier == EXTENDED for tier, versions in NATS_SERVERS.items() for version in versions})

    def test_the_program_knows_the_newest_version_that_the_tiers_run(self):
        self.assertIn(f'#define VERSION_TESTED "{NEWEST}"', (ROOT / "src/core/util/versions.h").read_text())

    def test_only_the_tests_of_the_static_programs_wait_for_their_build(self):
        tests = [(name, ["true"], {"LABELS": ["integration", "list=install/tests", "rest=full", *more], "WORKING_DIRECTORY": "."})
                 for name, more in (("plain", []), ("image", ["needs-static"]))]
        for arch in ("amd64", "arm64"):
            (self.folder / f"static-{arch}.path").write_text(f"out/{arch}\n")
        with mock.patch("tiers.ctest_tests", return_value=tests):
            plain, *builds, listing = Tier(FULL, LABELS, None, self.folder).lab_tests("release")
            [image] = [job for earlier in (*builds, listing) for job in earlier.then()]
            selected = Tier(FULL, LABELS, ["plain"], self.folder).lab_tests("release")
        self.assertEqual(listing.after, ("static amd64", "static arm64"))
        self.assertEqual([job.name for job in (plain, image, *selected)], ["release plain", "release image", "release plain"])
        self.assertEqual((image.env["FARSHORE_STATIC"], image.env["FARSHORE_STATIC_ARM64"]), ("out/amd64", "out/arm64"))

    def test_a_missing_server_ends_the_run_with_the_reason(self):
        search = Tier(DEFAULT, LABELS, None, self.folder).search("server", "2.15", ["sh", "-c", "echo install Go >&2; exit 3"])
        lines = self.summary(self.job("packages"), search, self.job("build", "sleep 600", is_idle=True), self.job("lab", after=("server",)))
        self.assertEqual((lines, self.succeeded), (["FAIL  server: install Go", "1 passed, 1 failed, 0 skipped"], False))
        self.assertNotIn("lab", self.started())
        self.assertEqual(jobs.marked(self.scheduler.mark), [])

    def jobs_of_part(self, part, lists):
        tests = [(name, ["true"], {"LABELS": ["integration", f"list={name}", "rest=extended"], "WORKING_DIRECTORY": "."}) for name in lists]
        tests.append(("unit", ["true"], {"LABELS": ["unit"], "WORKING_DIRECTORY": "."}))
        tier = Tier(EXTENDED, LABELS, None, self.folder, part)
        with mock.patch("tiers.ctest_tests", return_value=tests):
            return tier.lab_tests("release") + tier.other_tests("release")

    def test_each_test_is_in_exactly_one_part_of_the_extended_tier(self):
        lists = [f"{path.parent.name}/{path.stem}" for path in ROOT.glob("tests/integration/*/*.cmake")] + ["e2e/CMakeLists"]
        found = [job.name for part in EXTENDED_PARTS for job in self.jobs_of_part(part, lists)]
        self.assertEqual(sorted(found), sorted(f"release {name}" for name in (*lists, "unit")))

    def test_a_lab_that_is_in_no_part_fails(self):
        self.assertEqual(self.summary(*self.jobs_of_part(None, ["new/tests"]))[-1], "1 passed, 1 failed, 0 skipped")

    def test_no_two_searches_share_a_name_and_so_a_file(self):
        names = [job.name for job in Tier(FULL, LABELS, None, self.folder).set_up()]
        self.assertEqual(sorted(names), sorted(set(names)))


class Plans(Case):
    CTESTS = {"unit": ["unit"], "golden": ["golden"], "lint": ["lint"],
              "journey": ["e2e", "list=e2e/CMakeLists", "quick=release", "rest=extended"],
              "other": ["integration", "list=dns/tests", "default=release", "default=asan"]}

    def jobs(self, labels=LABELS, only=None, tier=QUICK, **more):
        """Every job by its name, as if each passed."""
        tier = Tier(tier, labels, only, self.folder, **more)
        tier.costs = {"release journey": Cost(400, 100), "release other kill": Cost(50, 10)}
        tests = [(name, [f"/{name}.py"], {"LABELS": labels, "WORKING_DIRECTORY": "."}) for name, labels in self.CTESTS.items()]

        def walk(found):
            return [one for job in found for one in (job, *walk(job.then() if job.then and job.name not in tier.searches else []))]
        with mock.patch("tiers.ctest_tests", return_value=tests):
            with mock.patch("selection.targets_for", lambda _, chosen: [test[0] for test in chosen]):
                return {job.name: job for job in walk(tier.start()) if not job.name.startswith("list ")}

    def planned(self, *arguments, **options):
        return [name for name in self.jobs(*arguments, **options) if name not in ("packages", "configure", UNIT_TESTS_ENDED)]

    def test_the_quick_tier_has_one_build_one_nats_server_and_no_linter(self):
        self.assertEqual(self.jobs()["packages"].command, ["scripts/deps", "quick"])
        self.assertEqual(self.planned(), ["nats-server 2.15", "dns-servers", "build release lab_programs", "release journey",
                                          "build release all", "release unit", "release golden", "test runner"])

    def test_a_label_without_servers_fetches_none(self):
        self.assertEqual(self.planned(["golden"]), ["build release all", "release golden"])

    def test_a_pattern_selects_only_within_the_tier(self):
        self.assertEqual(self.planned(only=["journey", "other"])[2:], ["build release lab_programs", "release journey"])
        self.assertNotIn("asan other", self.planned(only=["asan*other"]))

    def test_a_pattern_for_a_unit_test_fetches_nothing_and_builds_only_that_test_once(self):
        self.assertEqual(self.planned(only=["unit"], tier=DEFAULT), ["build release selection", "release unit"])
        self.assertEqual(self.planned(only=["asan unit"], tier=DEFAULT), ["build asan selection", "asan unit"])
        self.assertEqual(self.jobs(only=["unit"])["build release selection"].command[4:], ["unit"])

    def test_a_pattern_that_may_be_a_part_of_a_lab_gets_the_servers(self):
        for patterns in (["kill"], ["unknown"], ["unit", "unknown"]):
            self.assertIn("nats-server 2.15", self.planned(only=patterns, tier=DEFAULT))

    def test_the_default_tier_and_its_rest_share_out_the_tests(self):
        found = [[name for name in self.planned(tier=DEFAULT, part=part) if name.startswith(("release ", "asan ", "lint tidy", "test "))]
                 for part in (None, REST)]
        self.assertEqual(found, [["release journey", "release unit", "release golden", "release lint", "test runner"],
                                 ["release other", "asan other", "asan unit", "asan golden", "lint tidy"]])

    def test_a_plain_run_fetches_only_what_its_labs_need(self):
        found = [{"nats-server 2.12", "kubernetes"} & set(self.planned(tier=DEFAULT, part=part)) for part in (None, REST)]
        self.assertEqual(found, [set(), {"nats-server 2.12", "kubernetes"}])

    def test_a_label_or_a_pattern_selects_the_linters_without_the_rest(self):
        self.assertIn("lint tidy", self.planned(["static"], tier=DEFAULT))
        self.assertIn("lint tidy", self.planned(only=["tidy"], tier=DEFAULT))

    def test_a_long_lab_does_not_wait_for_the_unit_tests(self):
        with mock.patch("tiers.LONG_LABS", ["release journey"]):
            journey = self.jobs(tier=DEFAULT)["release journey"]
        self.assertEqual((journey.is_long, journey.after), (True, ()))

    def test_no_other_lab_starts_before_the_unit_tests_have_ended(self):
        found = self.jobs(tier=DEFAULT)
        self.assertEqual(found["release journey"].after, ("build release all", UNIT_TESTS_ENDED))
        self.assertIn("release unit", found[UNIT_TESTS_ENDED].after)

    def test_a_change_selects_the_linters_and_needs_servers_only_for_a_changed_lab(self):
        linters = [f"lint {tool}" for tool in ("tidy", "format", "shell", "ruff", "vet")]
        self.assertEqual(self.planned(tier=DEFAULT, changed=[ROOT / "README.md"]), ["build release selection", "release lint", *linters])
        self.assertIn("--changed", self.jobs(tier=DEFAULT, changed=[])["lint tidy"].command)
        with mock.patch("selection.test_files_of", return_value={pathlib.Path("/other.py")}):
            found = self.planned(tier=DEFAULT, changed=[ROOT / "README.md"])
        self.assertEqual([name for name in found if name.startswith(("release ", "asan "))], ["release other", "release lint"])

    def test_a_changed_step_selects_the_labs_that_ran_it_and_those_that_were_never_measured(self):
        def labs(measured):
            with mock.patch("lab_coverage.read", return_value=measured):
                found = self.jobs(tier=DEFAULT, changed=[ROOT / SRC / "actions/steps/mirrors/step_align.c"])
            return [name for name, job in found.items() if job.is_lab]
        self.assertEqual(labs({"release journey": {"FENCE", "G23"}, "release other": {"ALIGN"}}), ["release other"])
        self.assertEqual(labs({"release other": set()}), ["release journey"])

    def test_options_that_contradict_the_quick_tier_are_refused(self):
        for options, message in ((["--label", "static"], "no tests with the label static"), (["--full"], "not allowed with"),
                                 (["--part", "code"], "a part of --extended"), (["--part", REST], "a part of the default tier")):
            command = [sys.executable, "-B", ROOT / "tests/runner/main.py", "--quick", *options]
            done = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


class Coverage(Case):
    def concerned_by(self, name):
        return lab_coverage.concerned_by(ROOT, [ROOT / SRC / name])

    def test_the_index_gives_a_source_for_every_step_and_guard(self):
        header = (ROOT / INCLUDE / "core/formats/plan_names.h").read_text()
        kinds = set(re.findall(r'STEP_KIND\(DO_\w+,\s+\w+,[\s\\]+"(\w+)"', header))
        guards = set(re.findall(r"(?m)^[#| ]+(G\d+)\b", (ROOT / "docs/reference/guards.md").read_text()))
        self.assertLessEqual({"ERASE", "G1"}, kinds | guards)
        self.assertEqual(set().union(*lab_coverage.read_index(ROOT).values()), kinds | guards)

    def test_a_planner_an_executor_and_a_guard_concern_their_own_and_a_helper_those_of_its_folder(self):
        self.assertEqual(self.concerned_by("actions/steps/names/step_erase.c"), {"ERASE", "HOLD"})
        self.assertIn("ERASE", self.concerned_by("core/plan/names/plan_reclaim.c"))
        self.assertIn("G1", self.concerned_by("core/guards/regions/guard_region.c"))
        self.assertEqual(self.concerned_by("actions/steps/sourcing/surplus.h") & {"FILL", "ERASE"}, {"FILL"})
        self.assertEqual(self.concerned_by("base/text.c"), set())

    def test_a_lab_reports_the_steps_that_ended_and_the_guards_that_objected(self):
        steps = [{"id": "fence.A", "kind": "FENCE"}, {"id": "erase.A", "kind": "ERASE"}]
        (self.folder / "runs").mkdir()
        (self.folder / "runs/run.jsonl").write_text(json.dumps({"steps": steps}) + '\n{"kind":"outcome","step":"fence.A"}\n{"torn')
        plan = {"guards": [{"id": "G1", "state": "GO"}, {"id": "G33:A", "state": "WARN"}]}
        script = f"import guards, reached; reached.report_steps({str(self.folder)!r}); guards.findings({plan}, 'G1')"
        log = self.folder / "lab.log"
        jobs.run(Job("lab", [sys.executable, "-B", "-c", script], ROOT / "tests/integration/support", is_lab=True), "reached.", log)
        self.assertEqual(lab_coverage.reached_by(log), {"FENCE", "G33"})

    def test_a_new_measurement_replaces_its_line_and_two_tables_add_up(self):
        first, second = self.folder / "first.tsv", self.folder / "second.tsv"
        lab_coverage.save({"a": {"FENCE"}, "b": set()}, first)
        lab_coverage.save({"a": {"ERASE"}}, first)
        lab_coverage.save({"a": {"G1"}}, second)
        self.assertEqual(lab_coverage.read(first, second, self.folder / "absent"), {"a": {"ERASE", "G1"}, "b": set()})


class Selection(Case):
    FILES = {f"{SRC}/ui/table/cell.c": f"/* See: {UNIT}/report/test_rows.c */", f"{INCLUDE}/ui/cell.h": "", f"{SUPPORT}/ui/world.c": "",
             f"{UNIT}/ui/table/test_sort.c": "", f"{UNIT}/ui/old/test_cell.c": "", f"{UNIT}/report/test_rows.c": "",
             f"{UNIT}/ui/test_ui_form.c": '#include "support/ui/world.h"', f"{UNIT}/cli/test_help.c": '#include "ui/cell.h"'}

    def names_for(self, changed):
        for name, text in self.FILES.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)
        tests = [(name, [], {}) for name in ("ui_sort", "ui_cell", "report_rows", "ui_form", "cli_help")]
        return selection.names_for(self.folder, [self.folder / changed], tests)

    def test_a_source_or_its_header_selects_the_tests_of_its_name_its_folder_its_comment_and_its_header(self):
        for changed in (f"{SRC}/ui/table/cell.c", f"{INCLUDE}/ui/cell.h"):
            self.assertEqual(self.names_for(changed), {"ui_sort", "ui_cell", "report_rows", "cli_help"})

    def test_a_test_selects_itself_and_a_support_file_those_that_include_it(self):
        self.assertEqual(self.names_for(f"{UNIT}/ui/old/test_cell.c"), {"ui_cell"})
        self.assertEqual(self.names_for(f"{SUPPORT}/ui/world.c"), {"ui_form"})

    def test_a_test_needs_the_files_that_it_names_and_an_unknown_one_needs_all(self):
        (self.folder / "build.ninja").write_text("build bin/farshore: phony\nbuild ui_cell: phony\nbuild other: phony\n")
        script = ("script", ["python3", "/source/test.py"], {"ENVIRONMENT": [f"FARSHORE={self.folder}/bin/farshore"]})
        self.assertEqual(selection.targets_for(self.folder, [("ui_cell", [], {}), script]), ["bin/farshore", "ui_cell"])
        self.assertEqual(selection.targets_for(self.folder, [("renamed", [], {})]), ["all"])


if __name__ == "__main__":
    unittest.main()
