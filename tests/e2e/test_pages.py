"""The pages of Raft groups and connections, on a real lab. Skipped without a nats-server."""

import os
import re
import subprocess
import tempfile
import time
import unittest

import labs
from servers import Client, server_path
from terminal import Terminal

PROGRAM = os.environ["FARSHORE"]
SERVER = server_path()


class Pages(unittest.TestCase):
    """One lab for each server version."""

    def wait(self, terminal, pattern, meanwhile=lambda: None):
        """Repaint until the screen's text matches; a row is one stretch of words there."""
        end = time.monotonic() + 60
        while True:
            meanwhile()
            terminal.forget()
            terminal.type(b"\x0c")
            terminal.read_for(0.5)
            text = re.sub(r"(?:\x1b(?:\[[0-9;?]*[A-Za-z]|\(B)|\s)+", " ", terminal.output.decode(errors="replace"))
            if re.search(pattern, text):
                return
            self.assertLess(time.monotonic(), end, f"no {pattern} in: {text}")

    def check_connections(self, lab, terminal):
        """A publisher appears with its account, server and rate."""
        with open(os.path.join(lab.dir, "password.app"), encoding="utf-8") as file:
            client = Client(lab.nodes["rg2-n1"]["client_port"], "app", file.read().strip())
        self.addCleanup(client.close)
        port = client.socket.getsockname()[1]
        terminal.type(b"N")
        self.wait(terminal, rf"rg2-n1 rg2 127\.0\.0\.1:{port} [1-9][0-9.,k]*/s",
                  lambda: client.send("PUB unused 1\r\nx\r\n" * 200))
        terminal.type(b"\r")
        self.wait(terminal, r"connection \d+ on .* account APP .* messages in")
        terminal.type(b"N")

    def check_raft(self, lab, terminal):
        """A dead server degrades its groups, and a dead region takes their quorum."""
        terminal.type(b"R")
        self.wait(terminal, r"AGENTESE rg1 OK rg1-n\d 3/3 2 0 current: rg1-n\d, rg1-n\d")
        lab.fault("kill", "rg1-n2")
        self.wait(terminal, r"AGENTESE rg1 DEGRADED rg1-n[13] 2/3 2 0 (no contact|offline): rg1-n2")
        lab.fault("kill", "rg1")
        self.wait(terminal, r"AGENTESE rg1 NO QUORUM none 0/3")

    def test_both_pages_show_what_the_servers_report(self):
        """And the recording reproduces every screen but those of the connections."""
        with labs.Lab(PROGRAM, SERVER, labs.Say("pages"), "--streams", "0") as lab, \
                tempfile.TemporaryDirectory() as folder:
            recording = os.path.join(folder, "pages.frec")
            terminal = Terminal([PROGRAM, "--config", lab.config, "--ascii", "--record", recording], 200, 50)
            self.addCleanup(terminal.close)
            self.assertTrue(terminal.read_until(b"LIVE"))
            self.check_connections(lab, terminal)
            self.check_raft(lab, terminal)
            terminal.type(b":quit\r")
            self.assertEqual(terminal.wait(), 0)
            done = subprocess.run([PROGRAM, "verify", "--frames", recording], capture_output=True, text=True,
                                  timeout=120, check=False)
            self.assertEqual(done.returncode, 0, done.stdout)
            self.assertIn("the page of connections", done.stdout)


if __name__ == "__main__":
    unittest.main()
