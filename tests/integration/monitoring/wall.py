#!/usr/bin/env python3
"""A wallboard over kills, stalls and returns: are its big letters right at each moment, does it only read?

usage: wall.py FARSHORE [--minutes N]

The board runs in tmux beside `farshore status --watch`, as old as itself. Once a second its letters are
read back with the table of src/ui/widgets/big.c and held against the verdicts of the last seconds. What it sends
is traced (strace): no subject but the questions of an observer. Its own memory is measured at the begin,
the middle and the end. FARSHORE_TEST_CUT=full takes 30 minutes, else one round of faults is played.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

from labs import CUT, SLOWER, Failure, Lab, Say, Watch, nats_servers

LETTERS = os.path.join(os.path.dirname(__file__), "..", "..", "..", "src/ui/widgets/big.c")
FAULTS = ["kill rg1", "start rg1", "stall rg1-rg2", "heal rg1-rg2", "kill rg2", "start rg2", "cut here-rg1",
          "heal here-rg1", "term rg1", "start rg1", "stop rg1", "cont rg1"]
STEP_S = 40 * SLOWER
BEHIND_S = 4 * SLOWER  # a board paints later than status prints, and either may see a change first
GROWTH_KIB = 512       # in the second half; what is kept of the past is full by then
ASKED = re.compile(r"H?PUB (\S+)")
MAY_ASK = re.compile(r"\$SYS\.REQ\.SERVER\.(PING|[A-Z0-9]{56})(\.(JSZ|GATEWAYZ|STATSZ|VARZ|CONNZ|IDZ))?$"
                     r"|farshore\.told\.(run|lock|state\.[a-z]+(\.\d+)?)$")


def letters():
    """{style: {rows of a letter: its character}}, of both styles."""
    styles = {"wide": {}, "narrow": {}}
    with open(LETTERS, encoding="utf-8") as file:
        for character, wide, narrow in re.findall(r"\{'(.)', \"([^\"]*)\", \"([^\"]*)\"\}", file.read()):
            styles["wide"][tuple(wide.split("/"))] = character
            styles["narrow"][tuple(narrow.split("/"))] = character
    return styles


TABLE = letters()


def spell(rows, table, gap, at=0):
    """The text of five rows of blocks from a column on; None when they are no letters of this style."""
    width = len(rows[0])
    if at >= width or not any("#" in row[at:] for row in rows):
        return ""
    for shape, character in sorted(table.items(), key=lambda pair: -len(pair[0][0])):
        end = at + len(shape[0])
        if all(row[at:end].ljust(len(shape[0])) == part for row, part in zip(rows, shape)) and \
                not any("#" in row[end:end + gap] for row in rows):
            rest = spell(rows, table, gap, end + gap)
            if rest is not None:
                return character + rest
    return None


def read_big(lines, table):
    """What big letters say, of whatever size; None when there are none that can be read."""
    first = min((len(line) - len(line.lstrip()) for line in lines if "#" in line), default=None)
    if first is None:
        return None
    lines = [line[first:] for line in lines]
    width = max(len(line) for line in lines)
    for scale_y in range(1, len(lines) // 5 + 1):
        for scale_x in range(scale_y, 2 * scale_y + 1):
            rows = [lines[row * scale_y].ljust(width)[::scale_x] for row in range(5)]
            for style, gap in (("wide", 2), ("wide", 1), ("narrow", 1)):
                text = spell(rows, table[style], gap)
                if text:
                    return text
    return None


def read_half(lines):
    """What stands in large below a region's name: a word in big letters, or in plain letters where they do not fit."""
    blocks = []
    for line in lines:
        word = re.match(r"\s*([A-Z][A-Z-]+)\s*$", line)
        if word:
            return word.group(1)
        if re.search(r"[^# ]", line):
            break
        blocks += [line] if blocks or line.strip() else []
    return read_big(blocks, TABLE)


def halves(screen):
    """{region: what stands in large below its name}; {"": text} for a headline over the whole width."""
    lines = screen.split("\n")
    top = next((i for i, line in enumerate(lines) if re.match(r" \S+ \((primary|standby)\)", line)), None)
    if top is None:
        blocks = [line for line in lines[2:] if "#" in line or not line.strip()]
        return {"": read_big(blocks, TABLE)}
    names = re.findall(r"(\S+) \((?:primary|standby)\)", lines[top])
    middle = lines[top].index("|") if "|" in lines[top] else len(lines[top])
    return {name: read_half([line[begin:end] for line in lines[top + 1:]])
            for name, begin, end in zip(names, (0, middle + 1), (middle, None))}


class Board:
    """The wallboard in tmux."""

    def __init__(self, farshore, lab):
        self.folder = tempfile.mkdtemp(prefix="farshore-wall-")
        self.tmux = ["tmux", "-L", os.path.basename(self.folder), "-f", "/dev/null"]
        command = "exec env XDG_STATE_HOME=%s TERM=xterm-256color %s --config %s wall --ascii" % (
            self.folder, farshore, lab.config)
        subprocess.run(self.tmux + ["new-session", "-d", "-x", "80", "-y", "24", command], check=True)
        self.pid = int(self.ask("display", "-p", "#{pane_pid}"))
        self.path = os.path.join(self.folder, "trace")
        self.trace = None
        if shutil.which("strace"):
            self.trace = subprocess.Popen(["strace", "-f", "-qq", "-e", "trace=write,sendto,writev,sendmsg", "-s", "200",
                                           "-o", self.path, "-p", str(self.pid)])

    def ask(self, *words):
        return subprocess.run(self.tmux + list(words), capture_output=True, text=True, check=False).stdout

    def screen(self):
        return self.ask("capture-pane", "-p")

    def own_kib(self):
        with open("/proc/%d/status" % self.pid, encoding="ascii") as file:
            return int(re.search(r"RssAnon:\s*(\d+)", file.read()).group(1))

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
        shutil.rmtree(self.folder, ignore_errors=True)
        return subjects


def is_right(shown, name, lines):
    """Does a word stand for a verdict that `status` gave the region lately?"""
    word = (shown or "").strip()
    verdicts = {row["verdict"] for line in lines for row in line["regions"] if row["name"] == name}
    return any(word and verdict.startswith(word) for verdict in verdicts)


def watch_board(board, lab, watch, say, seconds):
    """A fault each STEP_S, a look each second; the looks that were wrong for longer than BEHIND_S."""
    begun, wrong, looks, since, kib = time.monotonic(), [], 0, {}, [board.own_kib()]
    for number in range(max(1, int(seconds / STEP_S))):
        fault = FAULTS[number % len(FAULTS)]
        lab.fault(*fault.split())
        until = time.monotonic() + STEP_S
        while time.monotonic() < until:
            now = time.monotonic()
            screen = board.screen()
            lines = [line for _, line in watch.since(now - BEHIND_S)]
            for name, shown in halves(screen).items():
                looks += 1
                is_good = shown == "NO DATA" if name == "" else is_right(shown, name, lines)
                since[name] = now if is_good else since.get(name, now)
                if now - since[name] > BEHIND_S:
                    wrong.append("%.0f s, after %s: %s %r" % (now - begun, fault, name or "headline", shown))
                    say("--", "%s\n%s\nstatus: %s" % (wrong[-1], screen, lines[-1]["regions"] if lines else "no line"))
            time.sleep(max(0.0, now + 1 - time.monotonic()))
        kib.append(board.own_kib())
        say("--", "%s: %d KiB of its own" % (fault, kib[-1]))
    return looks, wrong, kib


def run(farshore, server, seconds):
    say = Say("wall " + os.path.basename(server).replace("nats-server-", ""))
    with Lab(farshore, server, say, "--rate", "50") as lab, Watch(farshore, lab.config, say) as watch:
        board = Board(farshore, lab)
        try:
            say.wait("the board shows both regions", lambda: "rg1 (primary)" in board.screen(), 20)
            looks, wrong, kib = watch_board(board, lab, watch, say, seconds)
        finally:
            subjects = board.end()
        say.check(not wrong, "%d looks at big letters, %d wrong" % (looks, len(wrong)))
        growth = kib[-1] - kib[len(kib) // 2]
        say.check(growth <= GROWTH_KIB or CUT != "full", "memory %s KiB, %d of them in the second half" % (
            [kib[0], kib[len(kib) // 2], kib[-1]], growth))
        if subjects is None:
            say("skip", "what it sends: there is no strace")
        else:
            other = sorted(subject for subject in subjects if not MAY_ASK.match(subject))
            say.check(subjects and not other, "it asked %d subjects, all of them of an observer %s" % (len(subjects), other))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("farshore")
    parser.add_argument("--minutes", type=float, default=30 if CUT == "full" else len(FAULTS) * STEP_S / 60)
    options = parser.parse_args()
    try:
        run(options.farshore, nats_servers()[-1], options.minutes * 60)
    except Failure as failure:
        sys.exit("wall: %s" % failure)


if __name__ == "__main__":
    main()
