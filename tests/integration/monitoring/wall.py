"""A wallboard in tmux, for tests.

What it sends is traced with strace.
"""
import os
import re
import subprocess

import evidence
from checks import has_strace

ASKED = re.compile(r"H?PUB (\S+)")
MAY_ASK = re.compile(r"\$SYS\.REQ\.SERVER\.(PING|[A-Z0-9]{56})(\.(JSZ|GATEWAYZ|STATSZ|VARZ|CONNZ|IDZ))?$"
                     r"|farshore\.gate\.status$|farshore\.told\.(run|lock|state\.[a-z]+(\.\d+)?)$")


def region_states(screen):
    """{region: the state in its box}, of an ASCII screen."""
    lines = screen.split("\n")
    return {found[1]: re.match(r"\S+( [A-Z]+)*", below[found.start(1):])[0]
            for line, below in zip(lines, lines[1:]) for found in re.finditer(r"\+- (\S+) (?:primary|standby) ", line)}


class Board:
    """The wallboard in tmux."""

    def __init__(self, farshore, lab):
        self.folder = evidence.make_folder("farshore-wall-")
        self.tmux = ["tmux", "-L", os.path.basename(self.folder), "-f", "/dev/null"]
        command = "exec env XDG_STATE_HOME=%s TERM=xterm-256color %s --config %s wall --ascii" % (
            self.folder, farshore, lab.config)
        subprocess.run(self.tmux + ["new-session", "-d", "-x", "80", "-y", "24", command], check=True)
        self.pid = int(self.ask("display", "-p", "#{pane_pid}"))
        self.path = os.path.join(self.folder, "trace")
        self.trace = None
        if has_strace():
            self.trace = subprocess.Popen(["strace", "-f", "-qq", "-e", "trace=write,sendto,writev,sendmsg", "-s", "200",
                                           "-o", self.path, "-p", str(self.pid)])

    def ask(self, *words):
        return subprocess.run(self.tmux + list(words), capture_output=True, text=True, check=False).stdout

    def screen(self):
        return self.ask("capture-pane", "-p")

    def subjects(self):
        if self.trace is None:
            return None
        with open(self.path, encoding="utf-8", errors="replace") as file:
            return {match for line in file for match in ASKED.findall(line)}

    def end(self):
        self.ask("send-keys", "q")
        if self.trace:
            self.trace.wait(20)
        subjects = self.subjects()
        self.ask("kill-server")
        evidence.remove_folder(self.folder)
        return subjects
