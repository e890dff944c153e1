"""Two regions without an arbiter: what is left has a quorum for five minutes at a time, and a run may take longer."""
from failover_scene import Run
from failover_stops import dead_streams, killed
from guards import AFTER_KILLED_RUN, AFTER_LOSS

HAS_RESCUE = (2, 15)
POINTS = [('"kind":"intent"', "behind"), ('"kind":"answer"', "before"), ('"kind":"outcome"', "before")]


class Rescue:
    """What killed() wants of streams, for a verb that is about none."""

    def __init__(self, scene):
        self.scene = scene

    def take(self):
        return None

    def words(self, _):
        plan = self.scene.wait_plan("rescue", retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
        return ["rescue", "--confirm", plan["confirm"], *self.scene.waivers(plan)]

    def check(self, _, title):
        self.scene.say.check(self.scene.lab.meta_leaders()[0], "%s: there is a meta leader" % title)


def forget(scene):
    """Servers that start anew know nothing of a rescue."""
    scene.lab.fault("kill", "rg2")
    scene.lab.fault("start", "rg2")
    left = set(scene.lab.names("rg2"))
    scene.say.wait("rg2 is back, and nobody leads", lambda: scene.lab.meta_leaders() == (set(), left), 60)


def play_kills(scene):
    if scene.version < HAS_RESCUE:
        scene.say("--", "these servers have no rescue")
        return
    dead_streams(scene, 1)
    for text, where in POINTS:
        scene.say.check(killed(scene, Rescue(scene), text, where), "a rescue is killed %s %s" % (where, text))
        forget(scene)


def play_lapse(scene):
    if scene.version < HAS_RESCUE:
        scene.say("--", "these servers have no rescue")
        return
    streams = dead_streams(scene, 1)
    name = streams.take()
    run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"fence.', hold=True)
    let_go = run.wait_until_held()
    scene.say.wait("the rescue is over", lambda: not scene.lab.meta_leaders()[0], 400)
    let_go()
    code, last = run.end(240)
    scene.say.check(code == 0 and last["result"] == "DONE", "the run goes on as if nothing had been: %s" % last)
    streams.check(name, "lapsed in mid-run")
    asked = [line["n"] for line in scene.journal(last["run"]) if line["kind"] == "intent" and line["step"] == "rescue"]
    scene.say.check(len(asked) >= 2, "it asked for the quorum again: lines %s" % asked)
