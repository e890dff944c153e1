"""One row of the table of situations: made in a real lab, read from `status --watch`, judged sample by sample.

A row is data (Row) and two functions that make and mend its fault. play() runs it with a Watch of its own,
so that nothing is carried from row to row, keeps every line that status printed as a log, and afterwards
looks at each single line: an OK after the fault must have shown, a DOWN before the hold or of a region
that lives, and any word that the row does not allow, are failures, however short they were.
"""
import dataclasses
import json
import os
import re
import time
import typing

from labs import LATE, ORIGINS, SLOWER, Failure, Watch, mirror_states, patience, server_state, verdict
from servers import Client

SEEN_S = 3.0        # an outage of a region must not be called OK for longer
SAMPLE_S = 1.5      # a sign of life is at most so much older than the fault that ended them
RETURN_S = 8.0      # a server that starts says nothing for so long at most
GAP_S = 2.5         # between two lines of one a second
CALM_S = 2.5        # all well for so long before a fault: histories have begun
NUDGE_S = 4         # mirrors that are not back by then sleep
WELL_S = 90
ALIVE = {"OK", "DEGRADED"}


@dataclasses.dataclass
class Stage:
    """A state that the row must reach, counted from the fault."""
    what: str
    holds: typing.Callable[[dict], bool]
    limit_s: float


def nothing(_scene):
    pass


@dataclasses.dataclass
class Row:
    name: str
    title: str
    make: typing.Callable
    mend: typing.Callable
    stages: list                      # the first is the first right verdict
    allowed: set                      # what rg1 may be called from the fault until it is mended
    ok_false_after_s: float = None    # None: OK is right all the time
    may_be_down: bool = False
    others: set = dataclasses.field(default_factory=lambda: set(ALIVE))
    own_link: set = dataclasses.field(default_factory=lambda: {"OK", "DEGRADED"})
    dwell_s: float = 0                # look on for so long after the last stage
    stays: typing.Callable = None     # of every line of the dwell
    besides: typing.Callable = nothing
    prepare: typing.Callable = nothing  # before the fault that is timed
    preparing: set = dataclasses.field(default_factory=set)  # what else rg1 may be called meanwhile
    returning: set = dataclasses.field(default_factory=set)  # also allowed once it is mended
    clears: bool = False              # rg1 is not OK before the clear time has passed
    back: typing.Callable = None      # what ends the row; all regions OK by default
    back_s: float = 60
    faulty: set = dataclasses.field(default_factory=set)  # others that the fault is in: only never DOWN
    hold_s: float = None              # where the row's own times need another than the run's
    is_main: bool = False             # ten times instead of three in the full cut
    skip: typing.Callable = lambda _version: None


class Scene:
    """What a row's functions work with."""

    def __init__(self, farshore, lab, say, hold_s):
        self.farshore, self.lab, self.say, self.hold_s = farshore, lab, say, hold_s
        self.config = edited(lab, hold_s)
        self.watch = None
        self.begun = self.made = self.mending = None
        self.paused = []  # (from, to) while status itself was stopped
        self.facts = {}   # a row's own

    def start(self):
        self.watch = Watch(self.farshore, self.config, self.say)

    def fault(self, *words):
        self.lab.run("fault", *words)

    def api(self, subject, body=None, region="rg2", user="app"):
        """One answer of the JetStream API, through a server that runs."""
        for node in self.lab.status()["nodes"]:
            if node["region"] == region and node["state"] == "running":
                return Client(node["client_port"], user).request(subject, body or {})
        return None

    def must(self, subject, body=None, **more):
        """The same until it is granted: there may be no leader yet."""
        last = {}

        def granted():
            last["answer"] = self.api(subject, body, **more)
            return last["answer"] is not None and "error" not in last["answer"]
        self.say.wait(subject, granted, 30)
        return last["answer"]

    def look(self, seconds):
        """Read on for so long; the lines."""
        since = time.monotonic()
        while time.monotonic() - since < seconds:
            if not self.watch.see(1, 5):
                raise Failure("status prints nothing any more")
        return [line for _, line in self.watch.since(since)]

    def last(self):
        return self.watch.lines[-1][1]


def edited(lab, hold_s):
    """The lab's configuration with a short hold and clear time."""
    path = os.path.join(lab.dir, "situations-%gs.yaml" % hold_s)
    with open(lab.config, encoding="utf-8") as file:
        text = re.sub(r"(?m)^verdict: .*$", "verdict: {hold: %gs, clear: %gs}" % (hold_s, hold_s),
                      file.read())
    with open(path, "w", encoding="utf-8", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
        file.write(text)
    return path


def regions(line):
    return {region["name"]: region["verdict"] for region in line["regions"]}


def step(line):
    return (line.get("next") or {}).get("step")


def witness_life_ms(line, name):
    """The youngest sign of life that any witness of a region saw; None: none tells."""
    ages = [witness.get("life_age_ms") for region in line["regions"] if region["name"] == name
            for witness in region["witnesses"]]
    return min((age for age in ages if age is not None), default=None)


def is_calm(line, count):
    """Everything as it should be; what every row starts from."""
    return (len(line["regions"]) == count and set(regions(line).values()) == {"OK"}
            and line["own_link"]["state"] == "OK"
            and {server["state"] for server in line["servers"]} == {"UP"}
            and {link["state"] for link in line["links"]} == {"UP"}
            and len(line["mirrors"]) >= 2 and set(mirror_states(line)) == {"CAUGHT UP"}
            and line["meta"]["has_quorum"] is True and line["meta"]["alive"] == line["meta"]["size"])


def are_ok(line):
    return set(regions(line).values()) == {"OK"}


# --- judging -------------------------------------------------------------------------------------


class Judge:
    """Looks at every line of a row's log."""

    def __init__(self, row, scene, well_at):
        self.row, self.scene, self.well_at = row, scene, well_at
        self.findings = []
        self.unpaused = max([to for _, to in scene.paused], default=None)

    def find(self, at, line, text):
        self.findings.append("%+.2f s (%s): %s" % (at - self.scene.begun, line["time"], text))

    def phase(self, at):
        if at < self.well_at:
            return "start"
        if at < self.scene.begun:
            return "before"
        return "during" if at < self.scene.mending else "after"

    def subject(self, at, line):
        """What is said of rg1."""
        row, word, phase = self.row, verdict(line, "rg1"), self.phase(at)
        allowed = {"start": ALIVE | {"UNKNOWN", "SUSPECT"}, "before": {"OK"} | row.preparing, "during": row.allowed | {"OK"},
                   "after": row.allowed | ALIVE | row.returning}[phase]
        late = at - self.scene.begun
        if word not in allowed:
            self.find(at, line, "rg1 is called %s" % word)
        if word == "OK" and phase == "during" and row.ok_false_after_s is not None \
                and late > row.ok_false_after_s * LATE:
            self.find(at, line, "FALSE OK")
        if word == "OK" and phase == "after" and row.clears \
                and at < self.scene.mending + self.scene.hold_s - 0.3:
            self.find(at, line, "FALSE OK, the clear time has not passed")
        if word == "DOWN":
            self.down(at, line, phase)

    def down(self, at, line, phase):
        """Is it really dead, and for so long?"""
        since = self.unpaused or self.scene.begun
        if not self.row.may_be_down or phase == "start" or (phase == "before" and not self.row.preparing):
            self.find(at, line, "FALSE DOWN")
        elif phase == "during" and not self.row.preparing and at < since + self.scene.hold_s - SAMPLE_S:
            self.find(at, line, "FALSE DOWN, the hold has not passed")
        elif phase == "after" and at > self.scene.mending + RETURN_S * LATE:
            self.find(at, line, "FALSE DOWN, it has returned")
        life = witness_life_ms(line, "rg1")
        if life is not None and life < 1000 * self.scene.hold_s - 300:
            self.find(at, line, "FALSE DOWN, a sign of life is only %d ms old" % life)

    def rest(self, at, line):
        """What is said of the other regions and of our own link."""
        phase = self.phase(at)
        more = {"start": {"UNKNOWN", "SUSPECT"}, "before": set()}.get(phase, self.row.others)
        for name, word in regions(line).items():
            if name == "rg1" or (name in self.row.faulty and word != "DOWN"):
                continue
            if word not in ALIVE | more:
                self.find(at, line, "%s%s is called %s" % ("FALSE DOWN: " if word == "DOWN" else "", name, word))
        link = line["own_link"]["state"]
        allowed = {"start": {"OK", "DEGRADED", "UNKNOWN", "BLIND"}, "before": {"OK"} | ({"DEGRADED"} if self.row.preparing else set())}.get(
            phase, {"OK"} | self.row.own_link)
        if link not in allowed:
            self.find(at, line, "our own link is called %s" % link)

    def gaps(self, lines):
        for (before, _), (at, line) in zip(lines, lines[1:]):
            is_paused = any(before <= since + 1 and at >= to for since, to in self.scene.paused)
            if at - before > GAP_S * LATE and not is_paused:
                self.find(at, line, "no line for %.1f s" % (at - before))

    def all(self):
        lines = list(self.scene.watch.lines)
        for at, line in lines:
            self.subject(at, line)
            self.rest(at, line)
        self.gaps(lines)
        return self.findings


def summary(line):
    """What a reader of a log wants of a line first."""
    return {"regions": regions(line), "own_link": line["own_link"]["state"], "step": step(line),
            "mirrors": [(row["stream"], row["state"], (row.get("loss") or {}).get("low"),
                         (row.get("loss") or {}).get("high")) for row in line["mirrors"]]}


def write_log(path, scene):
    with open(path, "w", encoding="utf-8") as file:
        for at, line in scene.watch.lines:
            begun = scene.begun or at
            file.write(json.dumps({"t": round(at - begun, 3), "short": summary(line), "line": line}) + "\n")


# --- playing -------------------------------------------------------------------------------------


def nudge(scene):
    """Mirrors that sleep are woken, so that the next row need not wait for their own time."""
    for name in ORIGINS:
        try:
            scene.api("$JS.API.STREAM.LEADER.STEPDOWN." + name)
        except OSError:
            pass


def settle(scene, count):
    """From whatever was before to all well, as a new process sees it."""
    scene.start()
    begun, nudged = time.monotonic(), []

    def settled(line):
        if time.monotonic() - begun > NUDGE_S and not nudged and are_ok(line):
            nudged.append(True)
            nudge(scene)
        rows = scene.watch.since(time.monotonic() - CALM_S)
        return (is_calm(line, count) and len(rows) >= 2 and all(is_calm(row, count) for _, row in rows)
                and scene.watch.lines[0][0] < time.monotonic() - CALM_S)
    scene.watch.wait("all well", settled, WELL_S)
    return time.monotonic() - CALM_S


def stages(row, scene):
    """Wait for each state; the seconds that each took from the fault."""
    took = {}
    for stage in row.stages:
        scene.watch.wait("%s: %s" % (row.name, stage.what), stage.holds,
                         max(0.1, stage.limit_s * SLOWER - (time.monotonic() - scene.begun)) / SLOWER,
                         scene.begun)
        took[stage.what] = next(at for at, line in scene.watch.since(scene.begun) if stage.holds(line)) - scene.begun
        if took[stage.what] > patience(stage.limit_s):
            raise Failure("%s: %s after %.2f s, not %.2f" % (row.name, stage.what, took[stage.what], stage.limit_s))
    return took


def dwell(row, scene):
    until = time.monotonic()
    bad = [line for line in scene.look(row.dwell_s) if row.stays and not row.stays(line)] if row.dwell_s else []
    scene.say.check(not bad, "%s: it stays so for %.1f s %s" % (
        row.name, time.monotonic() - until, [summary(line) for line in bad[:2]] or ""))


def act(row, scene, took, failed):
    """Make it, see it, mend it, and see it mended; what else is wrong does not hide how it ends."""
    row.prepare(scene)
    scene.begun = time.monotonic()
    row.make(scene)
    scene.made = time.monotonic()
    took.update(stages(row, scene))
    dwell(row, scene)
    try:
        row.besides(scene)
    except Failure as failure:
        failed.append(str(failure))
    scene.mending = time.monotonic()
    row.mend(scene)
    scene.watch.wait("%s: mended" % row.name, row.back or are_ok, row.back_s, scene.mending)
    took["back"] = time.monotonic() - scene.mending


def play(row, make_scene, log, pulse):
    """One run; what failed ([] nothing) and how long each stage took."""
    scene = make_scene()
    count = len({name[:3] for name in scene.lab.nodes})
    took, failed = {}, []
    well_at = None
    try:
        well_at = settle(scene, count)
        pulse.pid = scene.watch.process.pid
        act(row, scene, took, failed)
    except Failure as failure:
        failed.append(str(failure))
        if scene.begun and scene.mending is None:
            scene.mending = time.monotonic()
            row.mend(scene)
    finally:
        pulse.pid = None
        scene.watch.end()
        scene.lab.pids()
    if scene.begun and scene.mending:
        failed += Judge(row, scene, well_at).all()
    write_log(log, scene)
    for text in failed[:8]:
        scene.say("FAIL", "%s: %s" % (row.name, text))
    return failed, took


__all__ = ["Row", "Stage", "Scene", "play", "regions", "step", "is_calm", "are_ok", "nudge", "settle", "write_log",
           "server_state", "verdict", "ALIVE", "SEEN_S"]
