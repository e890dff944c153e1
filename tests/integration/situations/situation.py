"""A situation is a fault, its repair, and what `status --json` must say meanwhile. play() causes one in a real lab."""
import contextlib
import dataclasses
import os
import pathlib
import re
import time
from collections.abc import Callable, Sequence
from typing import Any

from labs import ORIGINS, Failure, Watch, mirror_states, verdict, wall
from operator_mode import write_private

HOLD_S = 4
CALM_S = 2.5  # everything is healthy for this long before a fault
NUDGE_S = 4  # mirrors that have not caught up by then are in back-off
ALIVE = frozenset({"OK", "DEGRADED"})
DEAD = frozenset({"DEGRADED", "SUSPECT", "DOWN"})

Line = dict[str, Any]  # of `status --json`
Facts = dict[str, Any]  # what the test did and measured: the times "fault" and "repair", and what a situation adds


def require(condition: object, text: str) -> None:
    if not condition:
        raise Failure(text)


def nothing(*_arguments: object) -> None:
    pass


def verdicts(line: Line) -> set[str]:
    return {region["verdict"] for region in line["regions"]}


def are_ok(line: Line) -> bool:
    return verdicts(line) == {"OK"}


def rg1_is(*wanted: str) -> Callable[[Line], bool]:
    return lambda line: verdict(line, "rg1") in wanted


def step(line: Line) -> str | None:
    return (line["next"] or {}).get("step")


def is_calm(line: Line) -> bool:
    return (are_ok(line) and line["own_link"]["state"] == "OK" and {row["state"] for row in line["servers"] + line["links"]} == {"UP"}
            and mirror_states(line) == ["CAUGHT UP"] * len(ORIGINS) and line["meta"]["has_quorum"] is True
            and line["meta"]["alive"] == line["meta"]["size"])


@dataclasses.dataclass
class Stage:
    """A state that must be reached. Only a recording is held to limit_s, which counts from the fault."""
    what: str
    holds: Callable[[Line], Any]
    limit_s: float


class History:
    """The lines of a recording, in three phases."""

    def __init__(self, lines: list[Line], facts: Facts) -> None:
        self.lines, self.facts = lines, facts
        self.before = [line for line in lines if wall(line) < facts["fault"]]
        self.during = [line for line in lines if facts["fault"] <= wall(line) < facts["repair"]]
        self.after = [line for line in lines if wall(line) >= facts["repair"]]

    def age(self, line: Line) -> float:
        """Seconds since the fault."""
        return wall(line) - self.facts["fault"]

    def since(self, age_s: float) -> list[Line]:
        return [line for line in self.during if self.age(line) >= age_s]


@dataclasses.dataclass
class Situation:
    name: str
    title: str
    cause: Callable[["Scene"], None]
    repair: Callable[["Scene"], None]
    stages: list[Stage]  # the last one lasts until the repair
    final: Sequence[Callable[[Line, Facts], None]] = ()  # checks of the last line before the repair
    recovered: Callable[[Line], Any] = are_ok
    prepare: Callable[["Scene"], None] = nothing  # before the fault
    measure: Callable[["Scene"], None] = nothing  # after the stages: queries the servers themselves

    # These are checked on the recording only.
    history: Sequence[Callable[[History], None]] = ()
    advice: str | tuple[str, ...] = ""  # how the next step begins at the end of the fault
    allowed: frozenset[str] = frozenset()  # rg1's verdicts besides OK, from the fault on
    preparing: frozenset[str] = frozenset()  # the same before the fault
    ok_until_s: float | None = None  # rg1 may be OK for this long after the fault; None: always
    others: frozenset[str] = ALIVE  # the other regions' verdicts
    repairing: frozenset[str] = frozenset()  # what the repair adds to those
    own_link: frozenset[str] = ALIVE

    # How it is recorded.
    dwell_s: float = HOLD_S + 2  # after the stages
    hold_s: float = HOLD_S
    lab_options: tuple[str, ...] = ("--rate", "60")
    server: str = "2.15"


class Scene(contextlib.ExitStack):
    """A lab with a new `status --watch`, so that no situation sees the history of another."""

    def __init__(self, lab, say, hold_s: float) -> None:
        super().__init__()
        self.lab, self.say = lab, say
        text = re.sub(r"(?m)^verdict: .*$", f"verdict: {{hold: {hold_s}s, clear: {hold_s}s}}", pathlib.Path(lab.config).read_text("utf-8"))
        text = re.sub(r"accept_two_regions: [^,}]*", "", text)  # the situations without an arbiter expect its warning
        self.config = write_private(os.path.join(lab.dir, "situation.yaml"), text)
        self.facts: Facts = {}
        self.saved: dict[str, Any] = {}  # for the repair
        self.processes: list[Any] = []  # of farshore
        self.watch, self.begun = None, 0.0

    def start_watching(self) -> None:
        self.watch = self.enter_context(Watch(self.lab.program, self.config, self.say))
        self.processes.append(self.watch.process)

    def stop_watching(self) -> None:
        self.close()
        self.processes.clear()

    def begin_fault(self) -> None:
        """A situation calls this again if its fault begins later than its first action."""
        self.begun, self.facts["fault"] = time.monotonic(), round(time.time(), 3)

    def request(self, subject: str, body: object = None, region: str = "rg2", user: str = "app") -> Any:
        node = next(node for node in self.lab.status()["nodes"] if node["region"] == region and node["state"] == "running")
        with self.lab.client(user, node["name"]) as client:
            return client.request("$JS.API." + subject, body or {})

    def must(self, subject: str, body: object = None, **how: str) -> Any:
        """Repeats the request until it succeeds, as an election may be under way."""
        responses = []

        def succeeds() -> bool:
            responses.append(self.request(subject, body, **how))
            return responses[-1] is not None and "error" not in responses[-1]
        self.say.wait(subject, succeeds, 30)
        return responses[-1]

    def last(self) -> Line:
        return self.watch.lines[-1][1]

    def settle(self) -> None:
        """Waits until everything has been healthy for CALM_S. Mirrors that an earlier outage left in back-off get a new leader."""
        nudge_at = time.monotonic() + NUDGE_S

        def is_settled(line: Line) -> bool:
            nonlocal nudge_at
            if time.monotonic() > nudge_at and are_ok(line) and {"ASLEEP", "STALLED"} & set(mirror_states(line)):
                nudge_at = time.monotonic() + 15
                for name in ORIGINS:
                    self.request("STREAM.LEADER.STEPDOWN." + name)
            since = time.monotonic() - CALM_S
            return self.watch.lines[0][0] < since and is_calm(line) and all(is_calm(one) for _, one in self.watch.since(since))
        self.watch.wait("everything is healthy", is_settled, 90)


def wait_for_final(situation: Situation, scene: Scene) -> None:
    failures = []

    def passes(line: Line) -> bool:
        try:
            for check in situation.final:
                check(line, scene.facts)
        except Failure as failure:
            failures.append(failure)
            return False
        return True
    try:
        scene.watch.wait(f"{situation.name}: its final state", passes, 30)
    except Failure as failure:
        raise Failure(f"{situation.name}: {failures[-1] if failures else failure}") from failure


def play(situation: Situation, scene: Scene, dwell_s: float = 0) -> None:
    """Causes the fault, waits for each state that it must lead to, and repairs it."""
    scene.start_watching()
    scene.settle()
    situation.prepare(scene)
    scene.begin_fault()
    situation.cause(scene)
    for stage in situation.stages:
        scene.watch.wait(f"{situation.name}: {stage.what}", stage.holds, stage.limit_s, scene.begun)
    situation.measure(scene)
    wait_for_final(situation, scene)
    time.sleep(dwell_s)
    scene.facts["repair"] = round(time.time(), 3)
    situation.repair(scene)
    scene.watch.wait(f"{situation.name}: recovered", situation.recovered, 90)


def faults(*commands: str) -> Callable[[Scene], None]:
    """Each command has the words of one `lab fault`."""
    def inject(scene: Scene) -> None:
        for command in commands:
            scene.lab.fault(*command.split())
    return inject


def readiness(line: Line, name: str) -> dict[str, Any]:
    """One check of `check --json`. Only a recording's lines have them."""
    return next(check for check in line["check"]["checks"] if check["id"] == name)
