#!/usr/bin/env python3
"""Write the manual's pictures from one real incident: the console, its form, the wallboard, the replay, and the animated failover.

Starts a lab of two regions of three in a temporary folder, runs the programs in a private tmux server, and fails over and reconciles
by keys. The only edits of a screen are that the local user, host and state folder get neutral names. The animation shortens the waits,
and the console's clock in it shows the real time. Takes about three minutes, and leaves nothing running.
"""

import argparse
import contextlib
import dataclasses
import getpass
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

sys.dont_write_bytecode = True
from manual.screen_svg import Frame, Row, animation, parse, picture, text_of  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parent.parent
USER, HOST = "oncall", "ops1"
FOLDER_PREFIX = "farshore-shot-"
COLS, ROWS = 120, 30
TALL_ROWS = 36  # for the wallboard's large letters, and the replay's timeline
FRAMES_PER_S = 4
KEY_S = 0.1  # faster keys count as a paste
TITLES = {"console": "The farshore console while region rg1 is down", "form": "The form of a failover",
          "wallboard": "The wallboard while region rg1 is down", "replay": "The replay of an incident, with its timeline"}


@dataclasses.dataclass(frozen=True)
class Scene:
    caption: str
    seconds: float  # in the animation
    captures: list[str] = dataclasses.field(default_factory=list)


class Terminals:
    """The sessions of a private tmux server. Keys go to the one that was opened last, and a scene collects its screens."""

    def __init__(self, folder: str) -> None:
        self.environment = {**os.environ, "LC_ALL": "C.UTF-8", "TZ": "UTC", "XDG_STATE_HOME": folder, "XDG_CONFIG_HOME": folder}
        self.environment.pop("NO_COLOR", None)
        self.tmux = ["tmux", "-u", "-f", os.devnull, "-S", f"{folder}/tmux"]
        self.session = ""
        self.scenes: list[Scene] = []
        self.captures: list[str] = []

    def run(self, *command: str, check: bool = True) -> str:
        return subprocess.run(command, env=self.environment, stdout=subprocess.PIPE, encoding="utf-8", check=check).stdout

    def open(self, session: str, rows: int, command: list[str]) -> None:
        self.session = session
        self.run(*self.tmux, "new-session", "-d", "-s", session, "-x", str(COLS), "-y", str(rows),
                 shlex.join(["env", "TERM=screen-256color", *command, "--theme", "dark"]))

    def capture(self, session: str = "") -> str:
        return self.run(*self.tmux, "capture-pane", "-t", session or self.session, "-p", "-e", "-N")

    def watch(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            time.sleep(min(seconds, 1 / FRAMES_PER_S))
            self.captures.append(self.capture())

    def press(self, *keys: str) -> None:
        for key in keys:
            self.run(*self.tmux, "send-keys", "-t", self.session, key)
            self.watch(KEY_S)

    def wait_for(self, pattern: str) -> re.Match[str]:
        deadline = time.monotonic() + 90
        while not (match := re.search(pattern, screen := self.run(*self.tmux, "capture-pane", "-t", self.session, "-p"))):
            if time.monotonic() > deadline:
                sys.exit(f"screenshot: the screen never showed '{pattern}':\n{screen}")
            self.watch(1 / FRAMES_PER_S)
        return match

    def type_phrase(self, verb: str) -> None:
        self.wait_for("type the phrase first")
        self.press(*self.wait_for(rf"Type +({verb} [^│\n]*?) *[│\n]")[1], "Tab")

    @contextlib.contextmanager
    def scene(self, caption: str, seconds: float) -> Iterator[None]:
        self.scenes.append(Scene(caption, seconds))
        self.captures = self.scenes[-1].captures
        yield
        self.captures = []


def play_failover(terminals: Terminals, fault: list[str]) -> dict[str, str]:
    with terminals.scene("Two NATS regions of three servers. Every stream in rg1 has a mirror in rg2.", 2):
        terminals.watch(2)
    with terminals.scene("rg1 dies, and JetStream loses its quorum. farshore waits until the outage is certain.", 3):
        terminals.run(*fault, "crash", "rg1")
        terminals.wait_for(r"NEXT +\[n\] fail over")
    with terminals.scene("It shows the messages at risk, and the next step: press n.", 2.5):
        terminals.watch(2.5)
    screens = {"console": terminals.capture(), "wallboard": terminals.capture("wallboard")}
    with terminals.scene("The console is read-only until you arm it.", 1.5):
        terminals.press("n")
        terminals.wait_for("ARM this console")
        terminals.press(*"INC-1")
    terminals.press("Enter")
    terminals.wait_for("type the phrase first")
    terminals.watch(1)
    screens["form"] = terminals.capture()
    with terminals.scene("The plan says what moves and what is lost. You type the phrase.", 4.5):
        terminals.watch(3)
        terminals.type_phrase("failover")
    with terminals.scene("farshore restores the quorum, fences the streams, promotes the mirrors and flips DNS.", 4):
        terminals.press("Enter")
        terminals.wait_for("Outcome +")
    with terminals.scene("The streams are in rg2, with their names and consumers.", 2):
        terminals.watch(1)
    terminals.press("Escape")
    terminals.wait_for(r"apps \d+:\d\d")
    terminals.watch(5)
    with terminals.scene("The applications work again, without a restart.", 2.5):
        terminals.watch(2.5)
    return screens


def play_return(terminals: Terminals, fault: list[str]) -> None:
    terminals.run(*fault, "start", "rg1")
    terminals.wait_for(r"NEXT +\[n\] reconcile")
    terminals.watch(3)
    terminals.press("n")
    terminals.type_phrase("reconcile")
    terminals.press("Enter")
    terminals.wait_for("Outcome +")
    terminals.press("Escape")
    terminals.watch(30)  # long enough for the timeline's label "no mirror"


def capture_incident(farshore: str, server: str | None, folder: str) -> tuple[dict[str, str], list[Scene]]:
    terminals, lab = Terminals(folder), ["--dir", f"{folder}/lab"]
    fault = [farshore, "lab", "fault", *lab]
    try:
        up = terminals.run(farshore, "lab", "up", *lab, "--topology", "3+3",
                           *(["--nats-server", server] if server else []))
        console = [farshore, "--config", up.splitlines()[-1]]
        terminals.open("wallboard", TALL_ROWS, [*console, "wall"])
        terminals.open("console", ROWS, console)
        terminals.wait_for("CAUGHT UP")
        time.sleep(45)  # some history for the sparklines
        screens = play_failover(terminals, fault)
        play_return(terminals, fault)
        terminals.open("replay", TALL_ROWS, [farshore, "replay"])
        terminals.wait_for(r"chapters .*4")
        terminals.press("4")
        terminals.watch(2)
        return {**screens, "replay": terminals.capture()}, terminals.scenes
    finally:
        terminals.run(*terminals.tmux, "kill-server", check=False)
        terminals.run(farshore, "lab", "down", *lab, check=False)


def replace(row: Row, pattern: str, other: str) -> None:
    """Resize the widest later gap too, so that the rest of the line stays in place."""
    for match in reversed(list(re.finditer(pattern, text_of(row)))):
        gap = max(re.compile(r" {2,}|$").finditer(text_of(row), match.end()), key=lambda found: len(found[0]))
        row[gap.start():gap.end()] = [(" ", row[gap.end() - 1][1])] * max(len(gap[0]) + len(match[0]) - len(other), 0)
        row[match.start():match.end()] = [(character, row[match.start()][1]) for character in other]


def anonymize(rows: list[Row]) -> list[Row]:
    for row in rows:
        replace(row, rf"\S*/{FOLDER_PREFIX}\w+", "~/.local/state")
        replace(row, rf"\b{re.escape(getpass.getuser())}\b", USER)
        replace(row, rf"\b{re.escape(socket.gethostname())}\b", HOST)
        if re.search(r"\w@\w|(?<![\w.~])/[a-z]+/", text_of(row).replace(f"{USER}@{HOST}", "")):
            sys.exit(f"screenshot: nothing was written, since this line has a local name or path:\n{text_of(row)}")
    return rows


def frames_of(scene: Scene) -> list[Frame]:
    """Evenly spaced screens, which end with the scene's last."""
    count = min(len(scene.captures), round(scene.seconds * FRAMES_PER_S))
    chosen = [scene.captures[(number + 1) * len(scene.captures) // count - 1] for number in range(count)]
    return [Frame(anonymize(parse(capture)), scene.caption, scene.seconds / count) for capture in chosen]


def write_pictures(screens: dict[str, str], scenes: list[Scene], folder: pathlib.Path) -> None:
    files = {name: picture(anonymize(parse(screen)), COLS, TITLES[name]) for name, screen in screens.items()}
    files["failover"] = animation([frame for scene in scenes for frame in frames_of(scene)], COLS, "A failover in the farshore console")
    for name, text in files.items():
        (folder / f"{name}.svg").write_text(text, encoding="utf-8")
        print(folder / f"{name}.svg")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--farshore", default=ROOT / "build/release/bin/farshore", help="default: the release build")
    parser.add_argument("--nats-server", help="2.15 or later (default: the one that `farshore lab up` finds)")
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / "docs/pictures", help="default: docs/pictures")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the lab is stopped
    with tempfile.TemporaryDirectory(prefix=FOLDER_PREFIX) as folder:
        screens, scenes = capture_incident(os.path.abspath(options.farshore), options.nats_server, folder)
    write_pictures(screens, scenes, options.output)


if __name__ == "__main__":
    main()
