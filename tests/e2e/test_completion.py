"""Shell completion: the candidates that the program computes, and the Tab key in real shells."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import parts
from terminal import Terminal

PROGRAM = os.path.abspath(os.environ["FARSHORE"])
SCRIPTS = pathlib.Path(os.environ["FS_SOURCE_DIR"]) / "packaging" / "completions"
CONFIG = """version: 1
regions:
  - {name: %s, role: primary, nats: {urls: ["nats://127.0.0.1:1"], view: {user: u, password_command: touch fetched}}}
  - {name: west, role: standby}
"""
FILES = {".config/farshore/farshore.yaml": CONFIG % "east", "other.yaml": CONFIG % "north", "incident.frec": "", "lab.txt": "",
         "labs/one": "", "my notes.md": "", ".config/nats/context/orders.json": "", ".config/nats/context/$(touch fetched).json": "",
         "state/farshore/runs/run-17.jsonl": ""}

# What is typed before Tab, and how the line ends afterwards.
TABS = (("stat", "status"), ("config sch", "config schema"), ("plan failo", "plan failover"), ("status --prom", "--prometheus"),
        ("export --format mark", "--format markdown"), ("export --format=mark", "--format=markdown"),
        ("--config ~/other.yaml plan flip --to n", "--to north"), ("--config=other.yaml plan flip --to=n", "--to=north"),
        ("run --waive G23:JOBS --reason 'east is down' failo", "down failover"), ("lab fault band", "fault bandwidth"),
        ("replay inci", "replay incident.frec"), ("--config=oth", "--config=other.yaml"), ("drill --report my", "--report my notes.md"),
        ("lab up --dir la", "--dir labs"), ("lab up --dir=la", "--dir=labs"), ("--context=", "--context=orders"),
        ("run --reason inci", "--reason inci"), ("status inci", "status inci"))


class Completion(unittest.TestCase):
    """Each test has a home folder with a configuration, a context and a journal."""

    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in FILES.items():
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text(text, encoding="utf-8")
        self.env = {"HOME": str(self.home), "XDG_STATE_HOME": str(self.home / "state"), "XDG_CONFIG_HOME": str(self.home / ".config"),
                    "FARSHORE_CONFIG": "", "PATH": f"{os.path.dirname(PROGRAM)}:{os.environ['PATH']}"}

    def tearDown(self) -> None:
        self.assertEqual(list(self.home.rglob("fetched")), [], "completion ran a command")

    def output(self, *arguments: str) -> str:
        return subprocess.run([PROGRAM, *arguments], env={**os.environ, **self.env}, cwd=self.home, stdout=subprocess.PIPE, text=True,
                              timeout=60, check=True).stdout

    def candidates(self, line: str) -> list[str]:
        kind, *rows = self.output("completion", "__complete", *line.split(" ")).splitlines()
        return [row.partition("\t")[0] for row in rows] if kind == "words" else [f"<{kind}>"]

    def test_candidates(self) -> None:
        """Every command and option of the help is offered, and so are operands and values."""
        commands = re.findall(r"^  farshore ([a-z]+)", self.output("help"), flags=re.M)
        self.assertEqual(self.candidates(""), commands)
        for command in ["", *commands, "lab up", "lab status"]:
            listed = re.findall(r"^ +(?:-\w, )?(--[a-z-]+)(?:[ ,]\S*)*  ", self.output(*command.split(), "--help"), flags=re.M)
            self.assertEqual(set(self.candidates(f"{command} --".strip())), {*listed, "--help"}, command)
        for line, expected in (("config ", "check init show rbac schema"), ("config check ", "<files>"), ("config show x", ""),
                               ("setup ", "logins folders users unit link mapping gate nack"), ("drill reg", "region-loss region-retire"),
                               ("drill sp", "split-brain"), ("drill li", "list"),
                               ("completion ", "bash zsh fish"), ("help ve", "verify"),
                               ("help plan fail", "failover failback"), ("help status fail", ""),
                               ("plan --max", "--max-erase"), ("plan repair --max", "--max-erase"), ("plan fence --max", ""),
                               ("run return --con", "--config"), ("run failover --con", "--confirm --config"),
                               ("lab ", "up down status fault audit secrets"), ("lab fault st", "stop start stall"),
                               ("lab fault stop st", ""),
                               ("lab up --topology d", "domains domains-reversed"), ("drill region-loss --top", "--topology"),
                               ("lab down ", "--dir --help"), ("lab up --auth ", "password operator"), ("lab --dir ", "<dirs>"),
                               ("run re", "reopen rescue reconcile reclaim restore retire repair relieve return"),
                               ("plan fence re", ""),
                               ("plan --from ", "east west"),
                               ("plan --config missing.yaml --to ", ""), ("export --from ", ""), ("--format json exp", "export"),
                               ("plan --recipe ", "in-place restore sources"), ("plan --unknown-floors=", "redeliver skip"),
                               ("run --resume ", "run-17"), ("keep ", "run-17"), ("status --context ", "orders"),
                               ("--theme mon", "mono"), ("--theme ./", "<files>"), ("theme check mon", "mono"), ("theme list m", ""),
                               ("keymap check vi", "vim"), ("verify a b ", "<files>"), ("verify -- --f", "<files>"), ("replay a i", ""),
                               ("drill --server ", "<files>"), ("status --server ", ""), ("status -s ", ""), ("nonsense --", ""),
                               ("--password-env XDG_STATE_H", "XDG_STATE_HOME"), ("config init --f", "--force"), ("config show --f", "")):
            self.assertEqual(self.candidates(line), expected.split(), line)
        self.assertIn("restore\trestore a Velero backup", self.output("completion", "__complete", "plan", "rest"))
        for arguments in ([], ["ksh"], ["bash", "zsh"]):
            done = subprocess.run([PROGRAM, "completion", *arguments], capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual((done.returncode, done.stdout), (64, ""), arguments)

    def press_tab(self, shell: list[str], setup: str) -> None:
        """Complete each line, then put `show` in front of it, so that the shell prints the line instead of running it."""
        if shutil.which(shell[0]) is None:
            parts.skip(f"{shell[0]} is not installed")
        terminal = Terminal(shell, cols=200, env=self.env)
        self.addCleanup(terminal.close)
        terminal.type(f"cd; {setup}; show ready\n".encode())
        self.assertTrue(terminal.read_until(b"<ready>"), terminal.output)
        for typed, expected in TABS:
            self.assertTrue(terminal.read_until(b"prompt%"), terminal.output)
            terminal.forget()
            terminal.type(f"farshore {typed}\t\x01show \n".encode())
            self.assertTrue(terminal.read_until(b">end\r\n"), terminal.output)
            shown, _, terminal.output = terminal.output.partition(b">end\r\n")
            self.assertRegex(shown.decode(), rf"<farshore (.* )?{re.escape(expected)}/?$")

    def test_bash(self) -> None:
        self.press_tab(["bash", "--norc", "--noprofile", "-i"],
                       """PS1=prompt'%'; unset HISTFILE; show() { echo "<$*>end"; }; source <(farshore completion bash)""")

    def test_zsh_sourced(self) -> None:
        self.press_tab(["zsh", "-f"], """PS1=prompt'%%'; bindkey -e; show() { echo "<$*>end" }; autoload compinit; compinit -uD; """
                                      "source <(farshore completion zsh)")

    def test_zsh_installed(self) -> None:
        self.press_tab(["zsh", "-f"], """PS1=prompt'%%'; bindkey -e; show() { echo "<$*>end" }; """
                                      f"fpath=('{SCRIPTS}' $fpath); autoload compinit; compinit -uD")

    def test_fish(self) -> None:
        self.press_tab(["fish", "--no-config", "--private"],
                       """function fish_prompt; echo prompt'%'; end; function show; echo "<$argv>end"; end; """
                       "farshore completion fish | source")


if __name__ == "__main__":
    parts.unittest_main(Completion)
