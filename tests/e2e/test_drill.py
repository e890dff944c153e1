"""A region dies, and nobody is asked: `farshore drill region-loss` as its user meets it."""
import json
import os
import signal
import subprocess
import time
import unittest

import evidence
import labs
import parts
from servers import server_path

PROGRAM = os.environ["FARSHORE"]
DNS_SERVERS = os.environ.get("FARSHORE_DNS_SERVERS", "")
PHASES = ["kill", "verdict", "failover", "dns", "verify", "return", "reconcile", "failback", "count"]
KINDS = ["publisher", "consumer", "work_queue", "kv", "object_store"]
HARM = ["locks held twice", "old deliveries", "consumers ended", "writes erased"]


def processes_of(folder):
    """Those whose command line names a folder."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open("/proc/%s/cmdline" % pid, "rb") as file:
                if folder.encode() in file.read() and labs.is_alive(int(pid)):
                    found.append(int(pid))
        except OSError:
            pass
    return found


def check_writes(test, report):
    """Of region-loss: each subject was down and came back, and the plan's bound on the loss held."""
    test.assertEqual({row["subject"] for row in report["writes"]}, {"agentese.>", "events.>"})
    for row in report["writes"]:
        test.assertGreater(row["since_ms"], row["until_ms"])
    messages = report["messages"]
    test.assertGreater(messages["acknowledged"], 0)
    test.assertLessEqual(messages["missing"], messages["predicted_high"])


class Drill(unittest.TestCase):
    """Each has a folder for temporary files, which tells what a drill left behind."""

    def setUp(self):
        self.place = self.enterContext(evidence.temporary_folder("farshore-e2e-"))
        self.environment = {name: value for name, value in os.environ.items() if name != "FARSHORE_CONFIG"}
        self.environment.update(TMPDIR=self.place, XDG_CONFIG_HOME=self.place, FARSHORE_DNS_SERVERS=DNS_SERVERS)

    def start(self, *words, name="region-loss"):
        return subprocess.Popen([PROGRAM, "drill", name, "--no-kubernetes", *words], env=self.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def test_a_region_dies_and_the_objectives_are_met(self):
        path = os.path.join(self.place, "drill.md")
        done = self.start("--server", server_path(), "--report", path, "--json", "--force")
        out, said = done.communicate(timeout=900 * labs.SLOWER)
        print(said)
        self.assertEqual(done.returncode, 0, out)
        report = json.loads(out)
        with open(path, encoding="utf-8") as file:
            self.assertIn("PASSED", file.readline())
        self.assertEqual([row["phase"] for row in report["phases"]], PHASES)
        self.assertEqual({row["state"] for row in report["phases"]}, {"done"})
        check_writes(self, report)
        self.assertTrue(report["keep_names"])
        self.check_applications(report)
        self.assertEqual(os.listdir(self.place), ["drill.md"], "a drill that passed leaves its report alone")
        self.assertEqual(processes_of(self.place), [])

    def check_applications(self, report):
        """Every kind of client was down until the failover, and then worked again."""
        self.assertEqual([(row["phase"], row["kind"], row["down"]) for row in report["clients"]],
                         [(phase, kind, 0) for phase in ("failover", "failback") for kind in KINDS])
        failover = next(row for row in report["phases"] if row["phase"] == "failover")
        for row in report["clients"][:len(KINDS)]:
            self.assertGreater(row["since_ms"], failover["begin_ms"], row)
        counts = {row["name"]: row["value"] for row in report["measurements"]}
        self.assertEqual([counts[name] for name in HARM], [0] * len(HARM))
        self.assertEqual((counts["R1 tail"], counts["R1 missing"], counts["R1 lost"]), (20, 0, 0))
        found = report["applications"]
        self.assertGreater(min(found["work_queue"]["acked"], found["kv"]["entries"], found["object_store"]["entries"]), 0)

    def finish(self, code, *options, name="region-loss"):
        """The report of a drill that must end with this exit code."""
        done = self.start("--server", server_path(), "--json", *options, name=name)
        out, said = done.communicate(timeout=900 * labs.SLOWER)
        self.assertEqual(done.returncode, code, said)
        self.assertEqual(processes_of(self.place), [])
        return json.loads(out)

    def test_without_gates_the_return_harms_clients(self):
        report = self.finish(2, "--no-gate")
        self.assertEqual((report["result"], report["trouble"]), ("failed", "return"))
        self.assertTrue(os.path.exists(os.path.join(report["folder"], "commands.log")))
        self.assertGreater(sum(row["value"] for row in report["measurements"] if row["name"] in HARM), 0)

    def test_a_retired_region_is_replaced(self):
        report = self.finish(0, name="region-retire")
        self.assertEqual([(row["phase"], row["state"]) for row in report["phases"]],
                         [(phase, "done") for phase in (*PHASES[:5], "retire", "rebuild", "demote", "failback", "count")])
        lost = next(row["value"] for row in report["measurements"] if row["name"] == "lost")
        self.assertGreater(lost, 0)
        self.assertEqual(report["messages"]["missing_at_end"], lost)

    def start_lab(self):
        """A drill whose lab is on its way."""
        drill = self.start("--server", server_path())
        until = time.monotonic() + 60 * labs.SLOWER
        while len(processes_of(self.place)) < 4 and time.monotonic() < until:
            time.sleep(0.05)
        return drill

    def test_a_signal_ends_it_and_its_lab(self):
        """Nothing is left but its folder."""
        drill = self.start_lab()
        drill.send_signal(signal.SIGTERM)
        _, said = drill.communicate(timeout=120 * labs.SLOWER)
        self.assertEqual(drill.returncode, 128 + signal.SIGTERM, said)
        self.assertEqual(processes_of(self.place), [])
        self.assertIn(self.place, said.splitlines()[-1], "it says what it left")

    def test_whichever_process_is_killed_the_lab_ends(self):
        """There are two of it."""
        for is_second in (False, True):
            with self.subTest(second=is_second):
                drill = self.start_lab()
                with open("/proc/%d/task/%d/children" % (drill.pid, drill.pid), encoding="ascii") as file:
                    second = int(file.read().split()[0])
                os.kill(second if is_second else drill.pid, signal.SIGKILL)
                drill.communicate(timeout=120 * labs.SLOWER)  # until nobody holds its output any more
                until = time.monotonic() + 10  # a process that was killed ends only when it gets the processor
                while processes_of(self.place) and time.monotonic() < until:
                    time.sleep(0.05)
                self.assertEqual(processes_of(self.place), [])

    def test_wrong_words_begin_nothing(self):
        for words, hint in ((["--report", "drill.txt"], ".md or .json"), (["--report", PROGRAM + ".json/x.md"], "x.md"),
                            (["--topology", "3+2"], "domains-reversed"), (["--topology", "domains", "--no-keep-names"], "super-cluster")):
            drill = self.start(*words)
            _, said = drill.communicate(timeout=30 * labs.SLOWER)
            self.assertIn(drill.returncode, (64, 74))
            self.assertIn(hint, said)
        self.assertEqual(os.listdir(self.place), [])


if __name__ == "__main__":
    server_path()  # without one, the test ends as skipped
    parts.unittest_main(Drill)
