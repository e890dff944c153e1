"""A switchover in one console waits for approval; another console approves, and a wallboard only shows it.

Usage: approval_console.py FARSHORE
With FARSHORE_TEST_SCREENS=FOLDER, the screens are saved there with their colours.
"""
import contextlib
import glob
import os
import re
import shlex
import subprocess
import time
from collections.abc import Iterator

from approval import PROMPT, as_person, read
from checks import expect
from testbed import ACCOUNTS, Testbed, run

KEY_S = 0.08  # a phrase that comes faster counts as pasted
MAPPINGS = ", ".join(f'"farshore.told.{key}": "$JS.API.DIRECT.GET.KV_{bucket}.$KV.{bucket}.{key}"'
                     for key, bucket in (("run", "FARSHORE_STATE"), ("lock", "FARSHORE_LOCK")))
VIEW_READS_RUNS = (ACCOUNTS
                   .replace("SYS {", 'SYS {imports: [{service: {account: APP, subject: "farshore.told.>"}}], ')
                   .replace("APP {", f'APP {{exports: [{{service: "farshore.told.>"}}], mappings: {{{MAPPINGS}}}, '))


class Console:
    """farshore in a tmux server of its own."""

    def __init__(self, scenario: Testbed, person: str, size: tuple[int, int], *words: str) -> None:
        self.name, self.socket = person, f"{scenario.dir}/{person}.tmux"
        self.env = {**as_person(scenario, person).env, "LC_ALL": "C.UTF-8"}
        self.tmux("-u", "-f", os.devnull, "new-session", "-d", "-x", str(size[0]), "-y", str(size[1]),
                  "exec " + shlex.join([scenario.program, "--config", scenario.config, *words]), ";", "set", "-g", "status", "off")

    def tmux(self, *words: str) -> str:
        return subprocess.run(["tmux", "-S", self.socket, *words], env=self.env, capture_output=True, encoding="utf-8", timeout=60,
                              check=False).stdout

    def wait(self, pattern: str, seconds: int = 60) -> re.Match[str]:
        deadline = time.monotonic() + seconds
        while not (match := re.search(pattern, screen := self.tmux("capture-pane", "-p"))):
            if time.monotonic() > deadline:
                raise SystemExit(f"{self.name}'s console never showed {pattern!r}:\n{screen}")
            time.sleep(0.2)
        return match

    def save(self, label: str) -> None:
        if folder := os.environ.get("FARSHORE_TEST_SCREENS"):
            with open(f"{folder}/{self.name}-{label}.ansi", "w", encoding="utf-8") as file:
                file.write(self.tmux("capture-pane", "-e", "-p"))

    def press(self, *keys: str) -> None:
        for key in keys:
            time.sleep(5 * KEY_S)
            self.tmux("send-keys", key)

    def type(self, text: str) -> None:
        time.sleep(5 * KEY_S)
        for character in text:
            self.tmux("send-keys", "-l", character)
            time.sleep(KEY_S)

    def command(self, line: str) -> None:
        self.type(":" + line)
        self.press("Enter")

    def submit(self, text: str) -> None:
        """On a busy machine, keys can arrive together and are then refused: the text is typed again."""
        for _ in range(4):
            self.press("C-u")
            self.type(text)
            time.sleep(5 * KEY_S)
            screen = self.tmux("capture-pane", "-p")
            if text in screen and (hint := re.search("TAB, then ENTER|ENTER confirms", screen)):
                self.press(*(("Tab", "Enter") if hint[0].startswith("TAB") else ("Enter",)))
                return
        raise SystemExit(f"{self.name}'s form never took {text!r}:\n{screen}")


@contextlib.contextmanager
def consoles(scenario: Testbed) -> Iterator[list[Console]]:
    opened = [Console(scenario, "ana", (120, 36)), Console(scenario, "bob", (80, 24)), Console(scenario, "wall", (120, 36), "wall")]
    try:
        yield opened
    finally:
        for console in opened:
            console.tmux("kill-server")


def start_switchover(ana: Console) -> str:
    """Returns the phrase that the run's form asks the second person for."""
    ana.wait("regions are OK")
    ana.command("arm INC-7")
    ana.wait("ARM this console")
    ana.press("Tab", "Enter")
    ana.wait("WRITE")
    ana.command("switchover")
    ana.wait("type the phrase first")
    ana.submit(ana.wait(r"Type (switchover [^│]*\S) +│")[1])
    return ana.wait(r'and type "(approve db \w+)"')[1]


def consoles_approve_and_override(scenario: Testbed) -> None:
    scenario.standard(accounts=VIEW_READS_RUNS)
    scenario.mirrored("ORDERS")
    scenario.move_meta_leader("east")
    scenario.configure(switchover={"steps": [{"name": "db", "phase": "before-fence", "approval": PROMPT},
                                             {"name": "last", "phase": "after-dns", "approval": "Do orders arrive?"}]})
    with consoles(scenario) as (ana, bob, wall):
        phrase = start_switchover(ana)
        ana.save("waiting")
        bob.wait(r"APPROVAL  \[:run\] .* WAITS FOR APPROVAL")
        bob.wait("step approval.db is waiting")
        bob.save("main")
        wall.wait("WAITS FOR APPROVAL")
        wall.save("waiting")
        status = scenario.farshore("status").stdout
        expect("status says what to type", re.search(f'^approval: .*"{phrase}"', status, re.MULTILINE), status)

        bob.command("run")
        bob.wait("review and approve")
        bob.save("run")
        bob.press("a")
        bob.wait("ARM this console")
        bob.submit("replica checked")
        bob.wait("Type " + phrase)
        bob.save("approve")
        bob.press("Tab", "Enter")
        expect("keys without the phrase decide nothing", scenario.json("approve")["result"] == "WAITING")
        bob.press("Escape")
        bob.wait("nothing was sent")
        bob.command("run")
        bob.wait("review and approve")
        bob.press("a")
        bob.wait("Your reason")
        bob.submit("lag is zero")
        bob.wait("Type " + phrase)
        bob.submit(phrase)

        ana.wait('type "approve last', 180)
        ana.press("v")
        ana.wait("Your reason")
        ana.save("override")
        ana.submit("bob is offline")
        ana.submit(ana.wait(r"Type (override last \w+)")[1])
        ana.wait("SWITCHOVER east -> west  DONE")
    journal = read(*glob.glob(f"{scenario.dir}/state-ana/farshore/runs/*.jsonl"))
    for decision in (r"approved by bob on \S+: lag is zero", r"OVERRIDDEN without approval by ana on \S+: bob is offline"):
        expect("the journal has: " + decision, re.search(decision, journal), journal)


if __name__ == "__main__":
    run(consoles_approve_and_override)
