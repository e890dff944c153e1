"""One region loss in a lab, whose recording, journals and stored values are saved to a folder. make_fixtures.py runs it."""
import base64
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration" / "support"))
from ledger import Wire  # noqa: E402

STATE_KEYS = "observer standby streams consumers servers verdicts run ends".split()
BASE_PORT = os.environ.get("FARSHORE_TEST_BASE_PORT", "23000")


def wait_for(what, condition, limit_s=300):
    print("waiting for", what, flush=True)
    deadline = time.monotonic() + limit_s
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if result := condition():
                return result
        time.sleep(0.5)
    raise TimeoutError(what)


class Scenario:
    def __init__(self, farshore, work):
        self.farshore, self.lab_dir, self.saved = farshore, work / "lab", work / "saved"
        self.state = work / "state" / "farshore"
        self.environment = dict(os.environ, XDG_STATE_HOME=str(self.state.parent), USER="oncall",
                                FARSHORE_CONFIG=str(self.lab_dir / "farshore.yaml"))
        (self.saved / "bucket").mkdir(parents=True)

    def start(self, *args):
        return subprocess.Popen([self.farshore, *args], env=self.environment, stdout=subprocess.PIPE, text=True)

    def output(self, *args):
        return self.start(*args).communicate(timeout=600)[0]

    def lab(self, *args):
        subprocess.run([self.farshore, "lab", *args, "--dir", self.lab_dir], env=self.environment, check=True)

    def json(self, *args):
        """Run a command with --json. Returns the last document, or {}."""
        lines = self.output(*args, "--json").splitlines()
        return json.loads(lines[-1]) if lines else {}

    def request(self, node, subject, body):
        nodes = json.loads(self.output("lab", "status", "--json", "--dir", self.lab_dir))["nodes"]
        with contextlib.closing(Wire(next(row["client_port"] for row in nodes if row["name"] == node))) as wire:
            return wire.request(subject, body) or {}

    def save_value(self, bucket, key, name=None):
        """Save the value of a key. Returns whether it has one."""
        reply = self.request("rg2-n1", f"$JS.API.STREAM.MSG.GET.KV_{bucket}", {"last_by_subj": f"$KV.{bucket}.{key}"})
        if "message" in reply:
            (self.saved / "bucket" / f"{name or key}.jsonl").write_bytes(base64.b64decode(reply["message"]["data"]))
        return "message" in reply

    def verdicts_are(self, **wanted):
        verdicts = {row["name"]: row["verdict"] for row in self.json("status")["regions"]}
        return wanted.items() <= verdicts.items()

    def run_arguments(self, verb):
        """The command line that runs a verb, as soon as no guard says STOP."""
        def runnable_plan():
            plan = self.json("plan", verb)
            return plan.get("exit_code") in (0, 1) and plan
        plan = wait_for(f"a {verb} plan", runnable_plan)
        names = {row["id"] for row in plan["guards"] if row["state"] == "WARN" and row["waivable"]}
        waivers = [word for name in sorted(names) for word in ("--waive", name)]
        plan = self.json("plan", verb, *waivers)
        return ["run", verb, "--confirm", plan["confirm"], "--reason", "compatibility fixture", *waivers]

    def healthy(self):
        wait_for("healthy regions", lambda: self.verdicts_are(rg1="OK", rg2="OK"))
        wait_for("a standby observer", lambda: self.save_value("FARSHORE_STATE", "standby"))

    def stopped_failover(self):
        """Kill the primary and stop the failover after its second step. Returns the run's id."""
        self.lab("fault", "kill", "rg1")
        wait_for("rg1 DOWN", lambda: self.verdicts_are(rg1="DOWN"))
        run = self.start(*self.run_arguments("failover"), "--json")
        steps = 0
        for line in run.stdout:
            last = json.loads(line)
            steps += "outcome" in last
            if steps == 2 and "outcome" in last:
                run.send_signal(signal.SIGSTOP)
                self.save_value("FARSHORE_LOCK", "lock", "lock-held")
                run.terminate()
                run.send_signal(signal.SIGCONT)
        if run.wait() != 2:
            raise RuntimeError(f"the failover did not stop: {last}")
        shutil.copy(self.state / "runs" / f"{last['run']}.jsonl", self.saved / "stopped-run.journal")
        self.save_value("FARSHORE_LOCK", "lock", "lock-released")
        for key in STATE_KEYS:
            self.save_value("FARSHORE_STATE", key)
        return last["run"]

    def resume(self, run):
        self.json("run", "--resume", run, "--reread", "--reason", "read back")
        wait_for("the resumed run", lambda: self.json("run", "--resume", run, "--reason", "resume").get("result") == "DONE")
        shutil.copy(self.state / "runs" / f"{run}.jsonl", self.saved / "finished-run.journal")

    def split_brain(self):
        """Start the old primary in isolation and write to it, so that the keeper stores the key `ends`."""
        links = ("rg1-rg2", "rg1-rg3")
        for link in links:
            self.lab("fault", "cut", link)
        self.lab("fault", "start", "rg1")
        wait_for("a write to the old primary", lambda: "seq" in self.request("rg1-n1", "events.split-brain", {}))
        for link in links:
            self.lab("fault", "heal", link)
        wait_for("the key `ends`", lambda: self.save_value("FARSHORE_STATE", "ends"))
        wait_for("healthy regions", lambda: self.verdicts_are(rg1="OK", rg2="OK"))

    def play(self, nats_server):
        try:
            self.lab("up", "--nats-server", nats_server, "--base-port", BASE_PORT, "--rate", "20", "--no-gate")
            observer = self.start("observe", "--record", self.saved / "failover.frec")
            try:
                self.healthy()
                self.resume(self.stopped_failover())
                self.split_brain()
            finally:
                observer.terminate()
                observer.communicate()
        finally:
            self.lab("down")
