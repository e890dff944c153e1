"""The surviving servers fail between a run's fence and its promotion. With rg1 dead, one more server costs the meta group its quorum."""
from collections.abc import Callable
from typing import NamedTuple

from failover_loss import wait_down
from failover_scene import Run
from failover_stops import go_on
from guards import AFTER_LOSS, AFTER_RESTART
from ledger import Wire


class Fault(NamedTuple):
    title: str
    start: Callable[[str], list[str]]  # takes the stream's name, and returns the words of the `lab fault` that ends it, if any
    is_short: bool = False  # it is over in seconds, and the run must wait for that


def faults(scene):
    def step_down(_name):
        wire = Wire(scene.port(), "sys")
        wire.request("$JS.API.META.LEADER.STEPDOWN")
        wire.close()
        return []

    def kill(node):
        scene.lab.fault("kill", f"{node[:3]}/{node}")
        return ["start", f"{node[:3]}/{node}"]

    def stall(_name):
        scene.lab.fault("stall", "rg2-rg3")
        return ["heal", "rg2-rg3"]

    return [Fault("the meta leader steps down", step_down, True),
            Fault("the meta leader dies and comes back", lambda _: kill(min(scene.lab.meta_leaders()[0])), True),
            Fault("the mirror's only server dies", lambda name: kill(scene.ask(f"STREAM.INFO.{name}_MIRROR")["cluster"]["leader"])),
            Fault("the WAN stalls", stall)]


def wait_for_survivors(scene):
    scene.say.wait("the four surviving servers have a meta leader",
                   lambda: (found := scene.lab.meta_leaders())[0] and len(found[1]) == 4, 60)


def finish(scene, streams, name, title, code, last):
    """The fault is over. The run's result must be true, and a stopped run must go on."""
    wait_for_survivors(scene)
    wait_down(scene)  # its witnesses were away, so the hold may run again
    streams.plans.clear()
    if last["result"] == "DONE":
        scene.say.check(code == 0, f"{title}: done")
        streams.check(name, title)
    else:
        scene.say.check(code == 2 and last["result"] == "STOPPED", f"{title}: the run has stopped, and says so: {last['text']}")
        go_on(scene, streams, name, title)


def hindered(scene, streams, fault):
    name = streams.take()
    run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"fence.', hold=True)
    release = run.wait_until_held()
    repair = fault.start(name)
    release()
    if repair and fault.is_short:
        scene.lab.fault(*repair)
    code, last = run.end(240)
    # A leader that dies can take a request with it. A run never resends one whose outcome is unknown; its resume does.
    is_lost = "outcome unknown, may still take effect" in last["text"]
    scene.say.check(code == 0 or is_lost or not fault.is_short, f"{fault.title}: {last['result']} {last['text']}")
    if not fault.is_short:
        scene.lab.fault(*repair)
    finish(scene, streams, name, fault.title, code, last)


def standby_short(scene, streams):
    """The arbiter is not enough if a server of the standby is down too, which a process that starts later has never seen."""
    scene.lab.fault("kill", "rg2/rg2-n3")
    scene.say.wait("the meta group has lost its quorum", lambda: not scene.lab.meta_leaders()[0], 60)
    scene.lab.streams("rg2", ["AGENTESE_MIRROR", "KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"])
    words = ["failover", "--streams", "AGENTESE"]
    plan = scene.wait_plan(*words, waive=["G4", "G22", "G25"], retry_on=AFTER_LOSS + AFTER_RESTART)
    run = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end()
    rescue = [line["text"] for line in run.lines if line.get("step") == "rescue"]
    scene.say.check(code == 0 and any("a quorum until" in text for text in rescue), f"the failover rescues the quorum: {rescue} {last}")
    streams.check("AGENTESE", "one server of the standby is down")
