"""The test runner's own logic: verdicts, retries, --resume, clean-up and the choice of tests. Jobs are small shell scripts."""
import contextlib
import io
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import jobs
from jobs import CPU, LAB, Job
from results import Results
from scheduler import Scheduler
from tiers import DEFAULT, EXTENDED, FULL, LABELS, QUICK, ROOT, TIERS, Tier, part_patterns, runs_without_servers

FAILS_ONCE = "test -e tried || { touch tried; exit 1; }"
LEAVES_A_PROCESS = "setsid -f sh -c 'touch left; sleep 600; exit'; until test -e left; do sleep 0.05; done"
NO_LAB = "echo LAB NOT STARTED: a port is taken"


def fails_once_after(script):
    return f"test -e tried || {{ touch tried; {script}; exit 1; }}"


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, CI=""))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="farshore-runner-")))

    def job(self, name, script="true", **more):
        return Job(name, ["sh", "-c", f"echo {name} >>started; {script}"], cwd=self.folder, **more)

    def started(self):
        """The jobs that started since the last call."""
        path = self.folder / "started"
        names = path.read_text().split() if path.exists() else []
        path.unlink(missing_ok=True)
        return names

    def summary(self, *new, resume=False, source="a", labs=2):
        """Run jobs; the lines of the summary."""
        results = Results(self.folder, source, resume)
        self.scheduler = Scheduler(results, self.folder, {CPU: 1, LAB: labs})
        with contextlib.redirect_stdout(io.StringIO()):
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

    @mock.patch("jobs.EXIT_GRACE_S", 0.2)
    def test_a_process_left_running_fails_and_is_ended(self):
        lines = self.summary(self.job("leak", LEAVES_A_PROCESS, may_retry=True))
        self.assertRegex(lines[0], "^FAIL  leak: left running: .*sleep 600")
        self.assertEqual(self.started(), ["leak"])
        self.assertEqual(jobs.marked(self.scheduler.mark), [])

    def test_a_process_that_one_look_misses_is_still_found(self):
        with mock.patch("jobs.marked", side_effect=[[], [7]]):
            self.assertEqual(jobs.wait_until_gone("mark", 0), [7])

    def test_a_sanitizer_report_of_any_process_fails_without_a_retry(self):
        script = 'eval "path=${ASAN_OPTIONS##*log_path=}"; echo "ERROR: LeakSanitizer: leak" >"$path.123"'
        lines = self.summary(self.job("leak", script, pool=LAB, env={"ASAN_OPTIONS": ""}, may_retry=True))
        self.assertEqual(lines[0], "FAIL  leak: a sanitizer reported an error")
        self.assertEqual(self.started(), ["leak"])

    def test_nothing_follows_a_failed_build(self):
        self.summary(self.job("good", then=lambda: [self.job("test")]), self.job("bad", "false", then=lambda: [self.job("never")]))
        self.assertEqual(self.started(), ["good", "bad", "test"])


class Retries(Case):
    def check_is_final(self, script):
        (self.folder / "tried").unlink(missing_ok=True)
        lines = self.summary(self.job("lab", fails_once_after(script), may_retry=True))
        self.assertEqual(lines[-1], "0 passed, 1 failed, 0 skipped")
        self.assertEqual(self.started(), ["lab"])

    def test_a_failure_is_final(self):
        self.check_is_final("echo LAB STARTED; echo FAIL 3 messages are missing")
        self.check_is_final("true")

    def test_a_timeout_is_final(self):
        self.summary(self.job("lab", NO_LAB + "; sleep 600", may_retry=True, timeout_s=0.3))
        self.assertEqual(self.started(), ["lab"])

    def test_a_lab_that_did_not_start_is_tried_again_at_the_end_also_in_ci(self):
        os.environ["CI"] = "true"
        lines = self.summary(self.job("lab", fails_once_after(NO_LAB), may_retry=True), self.job("other"))
        self.assertEqual(lines, ["2 passed, 0 failed, 0 skipped"])
        self.assertEqual(self.started(), ["lab", "other", "lab"])

    def test_a_lab_that_did_not_start_hides_no_other_failure(self):
        self.check_is_final("echo LAB STARTED; " + NO_LAB)
        self.check_is_final(NO_LAB + "; echo LAB STARTED")
        self.check_is_final("echo 12:00:00 FAIL the lock has two holders; " + NO_LAB)

    def test_the_harness_reports_its_labs_as_the_runner_expects(self):
        def first_try(body):
            script = f"from servers import starting_lab\nwith starting_lab():\n    {body}\nraise SystemExit('an audit failed')"
            job = Job("lab", [sys.executable, "-B", "-c", script], env={"PYTHONPATH": f"{ROOT}/tests/integration/support"})
            return jobs.run(job, f"{os.getpid()}-harness.", self.folder / "log")
        self.assertEqual(first_try("raise SystemExit('no port')").reason, "its lab did not start: no port")
        self.assertFalse(first_try("pass").is_untested)

    def test_there_is_no_third_try(self):
        self.assertEqual(self.summary(self.job("lab", NO_LAB + "; false", may_retry=True))[-1], "0 passed, 1 failed, 0 skipped")
        self.assertEqual(self.started(), ["lab", "lab"])

    def test_a_retry_within_a_test_is_flaky_and_fails_in_ci(self):
        for ci, last in (("", "1 passed, 0 failed, 0 skipped"), ("true", "0 passed, 1 failed, 0 skipped")):
            os.environ["CI"] = ci
            self.assertEqual(self.summary(self.job("lab", "echo FLAKY row kill")), ["FLAKY lab: row kill", last])
            self.assertEqual(self.succeeded, not ci)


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
            self.summary(first, self.job("stop", then=interrupt), self.job("long", LEAVES_A_PROCESS + "; touch sleeping", pool=LAB))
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


class Pools(Case):
    def test_labs_run_side_by_side(self):
        pair = [self.job(name, f"touch {name}; until test -e {other}; do sleep 0.05; done", pool=LAB, timeout_s=60)
                for name, other in ("ab", "ba")]
        self.assertEqual(self.summary(*pair), ["2 passed, 0 failed, 0 skipped"])

    def test_no_more_labs_run_than_asked_for(self):
        pair = [self.job(name, "mkdir lock && sleep 0.2 && rmdir lock", pool=LAB) for name in "ab"]
        self.assertEqual(self.summary(*pair, labs=1), ["2 passed, 0 failed, 0 skipped"])

    def test_busy_labs_get_half_of_the_pool_and_others_overtake_them(self):
        script = "mkdir lock && until test -e light; do sleep 0.05; done && rmdir lock"
        busy = [self.job(name, script, pool=LAB, is_busy=True, timeout_s=60) for name in "ab"]
        self.assertEqual(self.summary(*busy, self.job("c", "sleep 0.2; touch light", pool=LAB)), ["3 passed, 0 failed, 0 skipped"])


class Tiers(Case):
    def test_each_tier_includes_the_one_before(self):
        labels = ["integration", "quick=release:main", "default=asan:idle-*", "extended=release"]
        found = [[part_patterns(tier, preset, labels) for preset in ("release", "asan", "tsan")] for tier in TIERS]
        self.assertEqual(found, [[["main"], [], []], [["main"], ["idle-*"], []], [["main", "*"], ["idle-*"], []], [["*"]] * 3])

    def test_every_unit_test_runs_in_the_release_build_of_every_tier(self):
        labels = ["unit", "slow-asan", "not-tsan"]
        found = [[runs_without_servers(tier, preset, labels) for preset in ("release", "asan", "tsan")]
                 for tier in (DEFAULT, EXTENDED, FULL)]
        self.assertEqual(found, [[True, False, False], [True, True, False], [True, True, True]])

    def parts(self, *patterns, tier=DEFAULT, **properties):
        tier = Tier(tier, LABELS, None, self.folder)
        tier.servers["FARSHORE_NATS_SERVER"] = "old new"
        script = ("import parts\nfor job in parts.select([('kill', 'old'), ('kill', 'new'), ('kill', 'new')], lambda *job: job):"
                  " print(*job, file=open('started', 'a'))")
        properties.update(LABELS=["parts", "heavy=*-oldest"], WORKING_DIRECTORY=self.folder,
                          ENVIRONMENT=[f"PYTHONPATH={ROOT}/tests/integration/support"])
        return tier.parts("release", "test", [sys.executable, "-B", "-c", script], properties, patterns)

    def test_a_part_is_a_job_that_runs_only_itself(self):
        found = self.parts("*-newest*")
        self.assertEqual([job.name for job in found], ["release test kill-newest", "release test kill-newest-2"])
        self.summary(found[1])
        self.assertEqual(self.started(), ["kill", "new"])

    def test_the_full_tier_runs_a_heavy_part_last_and_alone(self):
        found = sorted(self.parts("*", tier=FULL), key=lambda job: job.rank)
        self.assertEqual([(job.name.split()[-1], job.slots) for job in found],
                         [("kill-newest", 1), ("kill-newest-2", 1), ("kill-oldest", jobs.WHOLE_POOL)])
        self.assertEqual({job.slots for job in self.parts("*")}, {1})

    def test_a_pattern_without_a_part_fails(self):
        self.assertEqual(self.summary(*self.parts("renamed-*"))[-1], "0 passed, 1 failed, 0 skipped")

    def test_a_test_property_that_would_be_ignored_fails(self):
        self.assertEqual(self.summary(*self.parts("*", WILL_FAIL=True))[-1], "0 passed, 1 failed, 0 skipped")

    def test_only_the_tests_of_the_static_programs_wait_for_their_build(self):
        tests = [(name, ["true"], {"LABELS": ["integration", "extended=release", *more], "WORKING_DIRECTORY": "."})
                 for name, more in (("plain", []), ("image", ["needs-static"]))]
        for arch in ("amd64", "arm64"):
            (self.folder / f"static-{arch}.path").write_text(f"out/{arch}\n")
        tier = Tier(EXTENDED, LABELS, None, self.folder)
        self.assertEqual([job.name for job in tier.set_up() if "static" in job.name], [])
        with mock.patch("tiers.ctest_tests", return_value=tests):
            plain, amd64 = tier.lab_tests("release")
            [image] = amd64.then()[0].then()
            selected = Tier(EXTENDED, LABELS, ["plain"], self.folder).lab_tests("release")
        self.assertEqual([job.name for job in (plain, image, *selected)], ["release plain", "release image", "release plain"])
        self.assertEqual((image.env["FARSHORE_STATIC"], image.env["FARSHORE_STATIC_ARM64"]), ("out/amd64", "out/arm64"))

    def test_checks_with_a_wall_clock_limit_follow_the_labs_of_the_extended_tier(self):
        tier = Tier(EXTENDED, ["static", "fuzz", "integration"], None, self.folder)
        self.assertEqual({job.phase for job in tier.static_checks() + tier.fuzz_targets()}, {1})

    def test_a_missing_server_is_skipped_but_fails_in_ci(self):
        for ci, line in (("", "0 passed, 0 failed, 1 skipped"), ("true", "0 passed, 1 failed, 0 skipped")):
            with mock.patch.dict(os.environ, CI=ci):
                job = Tier(DEFAULT, LABELS, None, self.folder).find_server("server", "FARSHORE_NATS_SERVER", "sh", "-c", "exit 3")
            self.assertEqual(self.summary(job)[-1], line)


class Quick(Case):
    CTESTS = {"unit": ["unit"], "golden": ["golden"], "lint": ["lint"], "journey": ["e2e", "quick=release", "extended=release"],
              "other": ["integration", "default=release", "default=asan"]}

    def planned(self, labels=LABELS, only=None):
        """The commands of the set-up, and the names of the jobs after it."""
        tier = Tier(QUICK, labels, only, self.folder)
        tests = [(name, ["true"], {"LABELS": labels, "WORKING_DIRECTORY": "."}) for name, labels in self.CTESTS.items()]
        with mock.patch("tiers.ctest_tests", return_value=tests):
            names = [job.name for first in tier.first_jobs() for job in (first, *(first.then or list)())]
        return [" ".join(job.command[4:] or job.command) for job in tier.set_up()], names

    def test_it_has_one_build_one_nats_server_and_no_linter(self):
        self.assertEqual(self.planned(), (["scripts/deps quick", "scripts/servers lab", "scripts/dns-servers"],
                                          ["build release lab_programs", "release journey", "build release all", "release unit",
                                           "release golden", "test runner"]))

    def test_a_label_without_servers_fetches_none(self):
        self.assertEqual(self.planned(["golden"]), (["scripts/deps quick"], ["build release all", "release golden"]))

    def test_a_pattern_selects_only_within_the_tier(self):
        self.assertEqual(self.planned(only=["journey", "other"])[1], ["build release lab_programs", "release journey", "build release all"])
        self.assertEqual(self.planned(only=["asan*other"])[1], [])

    def test_options_that_contradict_it_are_refused(self):
        for options, message in ((["--label", "static"], "no tests with the label static"), (["--full"], "not allowed with")):
            command = [sys.executable, "-B", ROOT / "tests/runner/main.py", "--quick", *options]
            done = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()
