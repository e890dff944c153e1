"""The verbs of a failover one by one, each killed at each line of its journal: another process ends them."""
from failover_loss import is_flagged
from failover_scene import Run
from failover_stops import Streams, dead_streams, killed, points
from guards import AFTER_KILLED_RUN, AFTER_LOSS
from labs import Watch, verdict

CLOSES = (2, 11, 4)  # from here on servers refuse to change a stream whose servers they have flagged as offline
MANY = 60            # streams in the lab: reopened from LATE on, the others fenced in time
LATE = 16


class Verb(Streams):
    """The streams from X0001 on, or from a later one, each for a run of this verb."""

    def __init__(self, scene, verb, first=1):
        super().__init__(scene)
        self.verb, self.next = verb, first - 1

    def check(self, name, title):
        """(who takes its writes, who its parked subject, is there a mirror, a consumer)"""
        scene, heir = self.scene, name + "_MIRROR"
        found = (scene.owner(name.lower() + ".a"), scene.owner("_FENCED.%s.a" % name),
                 "mirror" in scene.ask("STREAM.INFO." + heir)["config"],
                 scene.ask("CONSUMER.INFO.%s.d" % heir).get("name") == "d")
        wanted = {"fence": (None, name, True, False), "reopen": (None, name, True, False),
                  "unfence": (name, None, True, False), "promote": (heir, name, False, False),
                  "consumers": (heir, name, False, True)}[self.verb]
        scene.say.check(found == wanted, "%s: %s" % (title, found))


def kill_each(scene, verb, first=1):
    """Returns how many streams it was done to."""
    streams, count = Verb(scene, verb, first), 0
    for text, where in points(False):
        if not killed(scene, streams, text, where):
            break
        count += 1
    scene.say.check(count >= 4, "%s: killed at %d points" % (verb, count))
    return count + 1


def play(scene):
    dead_streams(scene, MANY)
    fenced = kill_each(scene, "fence")
    scene.say.check(fenced < LATE, "streams are left")
    if scene.version >= CLOSES:
        scene.say.wait("the meta leader calls all of rg1 offline", lambda: is_flagged(scene), 300)
    reopened = kill_each(scene, "reopen", LATE)
    rest = ",".join("X%04d" % number for number in range(LATE + reopened, MANY + 1))
    plan = scene.wait_plan("reopen", "--streams", rest, retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
    code, last = Run(scene, "reopen", "--streams", rest, "--confirm", plan["confirm"], *scene.waivers(plan)).end()
    scene.say.check(code == 0, "the others are fenced at once: %s" % last)
    promoted = kill_each(scene, "promote", LATE)
    scene.say.check(LATE + promoted <= MANY, "for each there was a stream")
    scene.say.check(kill_each(scene, "consumers", LATE) <= promoted, "for each there was a promoted stream")
    scene.lab.fault("start", "rg1")
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 lives", lambda line: verdict(line, "rg1") in ("OK", "DEGRADED"), 90)
    scene.say.check(kill_each(scene, "unfence") <= fenced, "for each there was a fenced stream")
