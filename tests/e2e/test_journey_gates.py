"""The console reconciles from the files of `gate export`, and explains why a stream waits before it fails back."""

import os
import signal
import subprocess
import unittest

import incident


class Gates(incident.Incident):
    """Without tail mirrors and watchers, only exports have the last messages. max_msg_size makes EVENTS wait for a compaction."""

    lab_options = ("--keep-names", "--no-tail-mirrors")

    def prepare_streams(self):
        client = self.client()
        config = client.request("$JS.API.STREAM.INFO.EVENTS", {})["config"]
        self.assertNotIn("error", client.request("$JS.API.STREAM.UPDATE.EVENTS", {**config, "max_msg_size": 65536}))

    def export(self):
        """What an operator does on each server; the names of the files."""
        names = self.lab.names("rg1")
        for name in names:
            with open(os.path.join(self.folder, name), "w", encoding="utf-8") as file:
                subprocess.run([incident.PROGRAM, "gate", "export", "--store", self.lab.nodes[name]["store"]],
                               stdout=file, check=True, timeout=60)
        return ",".join(names)

    def test_import_and_wait(self):
        console = self.console
        self.kill_with_a_tail()
        self.fail_over()
        console.press("Escape")
        self.lab.fault("start", "rg1")
        for node in self.lab.status()["nodes"]:
            if node["region"] == "rg1":
                os.kill(node["watcher_pid"], signal.SIGKILL)
        console.wait(r"NEXT +\[n\] reconcile", 60)
        self.assertGreater(self.audit()["missing"], 0)
        self.open_next(r"\[n\] reconcile", "RECONCILE rg1")
        console.wait(":reconcile[ │\n]+import")
        console.press("Escape")
        self.command("reconcile import nowhere")
        console.wait("cannot import nowhere")
        self.command("reconcile import " + self.export())
        console.wait(r"To copy +(up to )?[1-9][\d,]* message")
        console.press("C-r")
        console.wait("TO COPY FROM THE FILES OF AGENTESE")
        self.confirm("reconcile", incident.RECOVERED)
        self.expect_nothing_missing()
        self.open_next("fail back", "FAILBACK of rg1")
        console.wait("type the phrase first")
        console.press("C-r")
        console.wait("Sends ")
        console.press("NPage")
        console.wait("waiting[ │\n]+for[ │\n]+Raft")
        self.start("failback")
        console.wait(r"waiting[ │\n]+\d+[ │\n]+s[ │\n]+until")
        console.press("s")  # a run outlives its terminal
        console.wait("FAILBACK .* STOPPED")


if __name__ == "__main__":
    unittest.main()
