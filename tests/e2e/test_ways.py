"""Four faults of a sick primary. An operator who follows only NEXT has the applications working again in at most 100 keys.

The time is printed. It should be under 2 minutes, and fails the test only at twice that, because the machine may be busy.
The lab has two regions of three, and the console and the observer have the default hold. FARSHORE_TEST_SCREENS=1 prints the screens.
"""

import pathlib
import re
import time
import urllib.error

import dns_servers
import incident
import labs
import parts
from checks import has_strace
from testbed import HTTP

LIMIT_S, KEYS_MOST = 120, 100
RATE = 20  # messages a second
WINDOW_S = 3  # over which the applications must work
SLOW_MS = 400  # for each write to the slow disk
ADDRESSES = {"127.0.1.1": "rg1", "127.0.2.1": "rg2"}


class Operator:
    """Presses the keys of a console, and counts those that a person who mistypes nothing needs."""

    def __init__(self, console):
        self.console, self.keys = console, 0

    def press(self, *keys):
        self.keys += len(keys)
        self.console.press(*keys)

    def submit(self, text):
        self.keys += len(text)
        self.console.submit(text)

    def follow_next(self):
        """Returns the verb, and the form as it was confirmed."""
        console = self.console
        console.wait(r"NEXT +\[n\] ", LIMIT_S)
        self.press("n")
        console.wait("ARM this console")
        self.submit("INC-1")
        self.press("Enter")
        phrase = console.wait(r"Type +([^│\n]*?) *│(?s:.*)type the phrase first", LIMIT_S)[1]
        self.submit(phrase)
        form = console.text()
        self.press("Tab", "Enter")
        verb = phrase.split()[0]
        if console.wait_for_end(verb, LIMIT_S) != "DONE":
            raise AssertionError(console.text())
        return verb, form


class Ways(incident.Incident):
    def start_lab_and_console(self):
        self.lab = labs.Lab(incident.PROGRAM, incident.SERVER, self.say, "--keep-names", "--topology", "3+3", "--rate", str(RATE),
                            has_dns=True)
        self.addCleanup(self.lab.__exit__, None, None, None)
        config = pathlib.Path(self.lab.config)
        text, count = re.subn(r"(?m)^verdict: .*\n", "", config.read_text(encoding="utf-8"))
        self.assertEqual(count, 1)
        config.write_text(text, encoding="utf-8")
        self.lab.spawn("observe")
        self.console = incident.Screen(self.folder, "console", "--config", self.lab.config, size=(120, 36))
        self.addCleanup(self.console.tmux, "kill-server")

    def does_api_work(self, status):
        """As a client finds it: through the resolver."""
        (address,) = dns_servers.ask(status["dns"][-1]["port"], "api.lab.test.", "A", "+recurse").values
        port = next(app["port"] for app in status["apps"] if app["region"] == ADDRESSES[address])
        try:
            with HTTP.open(f"http://127.0.0.1:{port}/healthz", timeout=2):
                return True
        except (urllib.error.URLError, OSError):
            return False

    def is_write_prompt(self):
        """The workload does not wait for each acknowledgement, so its rate hides a slow disk. The best of three counts."""
        with self.client() as client:
            client.timeout_s = SLOW_MS / 1000
            return any("seq" in (client.request("agentese.probe", {}) or {}) for _ in range(3))

    def do_applications_work(self):
        """The API responds, writes are prompt, and the workload writes and reads at least half as fast as it wants to."""
        before = self.lab.status()["workload"]
        time.sleep(WINDOW_S)
        status = self.lab.status()
        is_busy = all(status["workload"][key] - before[key] >= RATE * WINDOW_S / 2 for key in ("acked", "consumed"))
        return is_busy and self.does_api_work(status) and self.is_write_prompt()

    def recover(self, verb, *fault):
        """Returns the form."""
        self.console.wait("regions are OK for 00:[2-5]", 90)  # the observer has saved the state
        self.say.wait("working applications before the fault", self.do_applications_work, 20)
        began, operator = self.lab.fault(*fault), Operator(self.console)
        self.say.wait("failing applications", lambda: not self.do_applications_work(), 20)
        taken, form = operator.follow_next()
        self.assertEqual(taken, verb, form)
        self.say.wait("working applications", self.do_applications_work, LIMIT_S)
        seconds = time.monotonic() - began - WINDOW_S
        self.say("ok", f"after `{' '.join(fault)}`, {verb} took {seconds:.0f} s and {operator.keys} keys")
        self.assertLessEqual(seconds, labs.patience(LIMIT_S))
        self.assertLessEqual(operator.keys, KEYS_MOST)
        return form

    def test_slow_disk(self):
        if not has_strace():
            parts.skip("no strace")
        leader = self.lab.streams("rg1", ["AGENTESE"])["AGENTESE"]["cluster"]["leader"]
        form = self.recover("relieve", "slow", leader, str(SLOW_MS))
        self.assertRegex(form, "Or +:evacuate: you lose no messages")
        self.assertRegex(form, "No help +switchover: ")

    def test_dead_api(self):
        self.assertRegex(self.recover("flip", "app", "503", "rg1"), "No help +failover: ")

    def test_two_dead_servers(self):
        self.assertRegex(self.recover("evacuate", "lose", "quorum", "rg1"), "No help +flip: ")

    def test_dead_nats_behind_a_live_api(self):
        self.recover("failover", "lose", "nats", "rg1")


if __name__ == "__main__":
    parts.unittest_main(Ways)
