"""The journey of test_journey.py between two JetStream domains, where the watchdog fences the returning region."""

import subprocess
import unittest

import incident
from incident import TIME


class Journey(incident.Incident):
    """Every stage, in order."""

    lab_options = ("--topology", "domains")

    def test_keys_alone(self):
        console, wall = self.console, self.wall
        # A prepared deployment has a test of its link on record, so that the failover needs no waiver of G60.
        checked = subprocess.run([incident.PROGRAM, "--config", self.lab.config, "check", "--verbose"], capture_output=True, text=True,
                                 timeout=120, check=False)
        self.assertRegex(checked.stdout, r"GO +link|link +GO")
        console.wait("regions are OK for (00:[2-5]|01)")  # the observer has stored the applications
        self.lab.fault("kill", "rg1")
        for screen in (console, wall):
            screen.wait(rf"detected {TIME} +\[failover\]", 60)
        self.fail_over()
        console.press("Escape")
        for screen in (console, wall):
            screen.wait(rf"failover {TIME} +apps {TIME} +\[return\]", 60)
        self.lab.fault("start", "rg1")
        console.wait(rf"return {TIME} +\[reconcile\]", 60)
        self.open_next(r"\[n\] fail back", "FAILBACK of rg1")  # it reconciles first
        self.confirm("failback", incident.FAILED_BACK, 200)
        console.press("Escape")
        self.expect_same_line(incident.ALL_STAGES, console, wall)
        self.expect_nothing_missing()


if __name__ == "__main__":
    unittest.main()
