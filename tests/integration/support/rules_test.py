"""The rules by which a test may assert (checks.py), waive, retry (guards.py) and excuse (keep_names/matrix_compare.py), and what a
Testbed reserves and removes. Needs no server."""
import contextlib
import io
import os
import pathlib
import subprocess
import sys
import unittest
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

import checks  # noqa: E402
from guards import NO_GUARD, Retries, Unstated  # noqa: E402
from matrix_compare import Announcements, Difference  # noqa: E402
from servers import BLOCK, claim, free_blocks, free_ports  # noqa: E402
from testbed import Testbed  # noqa: E402

DONE = {"result": "DONE"}


def plan(*findings):
    """Each finding is such as "WARN G23:JOBS"."""
    rows = [{"state": state, "id": guard, "text": "why", "waivable": state == "WARN", "waived": False}
            for state, guard in map(str.split, findings)]
    return {"verb": "failover", "exit_code": 0, "guards": rows}


def refused(text):
    return {"result": "REFUSED", "text": text}


class Checks(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch("checks.failed", []))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def test_a_failed_check_ends_the_test(self):
        checks.check("true", True)
        with self.assertRaisesRegex(SystemExit, "false: evidence"):
            checks.check("false", False, "evidence")

    def test_failed_expectations_fail_the_test_at_its_end(self):
        for what, is_true in (("first", False), ("second", True), ("third", False)):
            checks.expect(what, is_true)
        with self.assertRaisesRegex(SystemExit, "first; third"):
            checks.finish()

    def test_a_wait_outlasts_request_errors_only(self):
        self.assertEqual(checks.retry("it", mock.Mock(side_effect=[OSError(), checks.ApiError(), 7])), 7)
        with self.assertRaises(KeyError):
            checks.retry("it", mock.Mock(side_effect=[KeyError(), 7]))
        with self.assertRaisesRegex(SystemExit, "it: not within"):
            checks.retry("it", lambda: False, 0.01)


class Resources(unittest.TestCase):
    def test_ports_are_given_once(self):
        first = free_blocks(2)
        for taken in (*free_ports(3), first, first + BLOCK):
            self.assertFalse(claim(taken))

    def test_the_end_kills_only_its_own_children_and_watchdogs(self):
        def start(*words):
            process = subprocess.Popen([sys.executable, "-c", "print(flush=True); input()", *words], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
            self.enterContext(process)
            self.addCleanup(process.kill)
            process.stdout.readline()
            return process

        with Testbed.blank() as other:
            with Testbed.blank() as site:
                child, watchdog, bystander = start(), start("--config", site.config, "keep"), start("--config", other.config, "keep")
                site.children.append(child)
                self.assertEqual(site.keepers(), [watchdog.pid])
            self.assertEqual([child.wait(60), watchdog.wait(60), bystander.poll()], [-9, -9, None])
            self.assertFalse(os.path.exists(site.dir))


class Guards(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch("time.sleep"))
        self.log = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def play(self, plans, results, waive=(), retry_on=(), seconds=60):
        """The waivers of each run."""
        plans, results, given = iter(plans), iter(results), []
        Retries("it", retry_on, seconds).run(lambda: next(plans), lambda _, words: given.append(words[1::2]) or next(results), waive)
        return given

    def test_only_stated_waivers_are_given(self):
        self.assertEqual(self.play([plan("WARN G23:JOBS")], [DONE], waive=["G4", "G23:*"]), [["G23:JOBS"]])
        with self.assertRaisesRegex(Unstated, "G23:MAIL"):
            self.play([plan("WARN G23:JOBS", "WARN G23:MAIL")], [DONE], waive=["G23:JOBS"])

    def test_a_listed_reason_is_retried_and_logged_but_not_waived(self):
        plans = [plan("STOP G2"), plan("WARN G22"), plan(), plan()]
        self.assertEqual(self.play(plans, [refused("G2 Hold time: 1s left"), DONE], retry_on=["G2", "G22"]), [[], []])
        self.assertEqual(self.log.getvalue().count("retry it"), 3)

    def test_any_other_reason_fails_at_once(self):
        for reason, plans, results in (("G21", [plan("STOP G2", "STOP G21")], []),
                                       ("G15", [plan()], [refused("G15 Journal: not recorded")]),
                                       (NO_GUARD, [plan()], [refused("cannot connect")]),
                                       (NO_GUARD, [{"exit_code": 3, "lack": "no stream"}], [])):
            with self.assertRaisesRegex(Unstated, reason):
                self.play(plans, results, retry_on=["G2"])

    def test_a_listed_reason_must_end(self):
        with self.assertRaisesRegex(Unstated, "still stopped"):
            self.play([plan("STOP G2")], [], retry_on=["G2"], seconds=-1)


class Excuses(unittest.TestCase):
    @staticmethod
    def excuses(count, result="WARN", effect="lacks-messages", messages=3, stream="S1"):
        item = {"name": "SHOP/S1_MIRROR", "result": result, "evidence": "it lacks some", "effects": [{"id": effect, "messages": messages}]}
        report = {"checks": [{"id": "plan", "items": []}, {"id": "complete", "items": [item]}]}
        return bool(Announcements(report).excuse(stream, Difference("messages-missing", "", count=count)))

    def test_a_warning_excuses_as_many_messages_as_it_states(self):
        self.assertEqual([self.excuses(3), self.excuses(4), self.excuses(1, messages=None)], [True, False, False])

    def test_it_must_be_a_warning_with_that_id_about_that_stream(self):
        for other in ({"result": "GO"}, {"result": "UNKNOWN"}, {"effect": "keeps-removed"}, {"stream": "S2"}):
            self.assertFalse(self.excuses(1, **other), other)


if __name__ == "__main__":
    unittest.main()
