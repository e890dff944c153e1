"""From the death of a region to the finished failback, in an 80x24 tmux, with the next-step key and the forms' phrases alone.

The lab kills the region and starts it again. Stream names are kept, as by default. Its streams have one replica and tail
mirrors: a replicated stream would wait 185 s before it moves, and the files of `gate export` come from the servers' hosts.
"""

import re
import unittest

import incident
from incident import TIME


class Journey(incident.Incident):
    """Every stage, in order."""

    def prepare_streams(self):
        client = self.client()
        for stream in client.request("$JS.API.STREAM.LIST", {})["streams"]:
            config = stream["config"]
            if not re.fullmatch("(KV_)?FARSHORE_[A-Z]+", config["name"]):
                self.assertNotIn("error", client.request("$JS.API.STREAM.UPDATE." + config["name"], {**config, "num_replicas": 1}))

    def test_keys_alone(self):
        console, wall = self.console, self.wall
        self.kill_with_a_tail()
        for screen in (console, wall):
            screen.wait(rf"{TIME} of RTO {TIME} +down {TIME} +\[failover\] +apps +back +reconciled +protected")
        self.fail_over()
        console.wait("NEXT +repair rg1")
        console.press("n")
        console.wait("return rg1: READY")
        self.expect_same_line(rf"down {TIME} +failover {TIME} +apps {TIME} +\[back\]", console, wall)
        console.press("Escape")
        self.lab.fault("start", "rg1")
        console.wait(rf"back {TIME} +\[reconciled\]")
        console.wait(r"NEXT +\[n\] reconcile")
        console.press("n")
        console.wait(r"To copy +[1-9]\d* message")
        self.confirm("reconcile")
        console.press("Escape")
        console.wait(rf"reconciled {TIME} +\[protected\]")
        console.wait(r"NEXT +\[n\] fail back")
        console.press("n")
        self.confirm("failback", 200)
        console.press("Escape")
        self.expect_same_line(rf"failover {TIME} +apps {TIME} +back {TIME} +reconciled {TIME} +protected {TIME}",
                              console, wall, self.open("late console"))
        self.expect_nothing_missing()


if __name__ == "__main__":
    unittest.main()
