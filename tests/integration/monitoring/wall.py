"""A wallboard in tmux, for tests.

Its big letters are read back with the table of src/ui/widgets/big.c, and what it sends is traced with strace.
"""
import os
import re
import shutil
import subprocess
import tempfile

LETTERS = os.path.join(os.path.dirname(__file__), "..", "..", "..", "src/ui/widgets/big.c")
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
