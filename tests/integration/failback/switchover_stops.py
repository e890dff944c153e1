"""Switchovers that are killed or hindered at a line of their journal, each on a stream of its own."""
import signal
import time

from failover_scene import Run
from failover_stops import Streams, go_on, killed, points
from guards import AFTER_RESTART, BEFORE_MOVE
from labs import Watch, verdict

MANY = 60  # streams in the lab
FEW = 6
FENCED = '"kind":"outcome","step":"fence.'


class Moves(Streams):
    """Streams with a message and a consumer, whose mirrors follow."""

    verb = "switchover"

    def check(self, name, title):
        """They have changed places, with all that hangs on them."""
        scene, heir = self.scene, name + "_MIRROR"
        old, new = scene.ask("STREAM.INFO." + name), scene.ask("STREAM.INFO." + heir)
        found = (scene.owner(name.lower() + ".a"), scene.owner("_FENCED.%s.a" % name),
                 (old["config"].get("mirror") or {}).get("name"), "mirror" in new["config"],
                 old["state"]["messages"], new["state"]["messages"],
                 scene.ask("CONSUMER.INFO.%s.d" % heir).get("name"), scene.ask("CONSUMER.INFO.%s.d" % name).get("name"))
        scene.say.check(found == (heir, None, heir, False, 1, 1, "d", None), "%s: they have changed places %s" % (title, found))

    def check_back(self, name, title):
        """The origin takes its writes as before, unless its successor does already."""
        scene = self.scene
        owner = scene.owner(name.lower() + ".a")
        is_promoted = "mirror" not in scene.ask("STREAM.INFO.%s_MIRROR" % name).get("config", {"mirror": 0})
        wanted = name + "_MIRROR" if is_promoted else name
        scene.say.check(owner == wanted, "%s: %s takes the writes%s" % (title, owner, ", as it was promoted" if is_promoted else ""))


def begin(scene, count):
    streams = Moves(scene)
    streams.prepare("X%04d" % number for number in range(1, count + 1))
    return streams


def aborted(scene, streams, text, where):
    """Killed there; another process gives the subjects back, and a third one goes on."""
    name = streams.take()
    title = "given up behind %s %s" % (where, text.replace('"', ""))
    code, _ = Run(scene, *streams.words(name), stop=text, where=where).end()
    if code == 0:
        return False
    scene.say.check(code == -signal.SIGKILL, "%s: it is dead" % title)
    run = scene.runs()[-1]
    kinds = [line["kind"] for line in scene.journal(run)]
    if not kinds or kinds[-1] == "end":
        streams.sentence = None  # nobody gave its lock back: the next plan waits until it is forgotten
        return True
    _, last = Run(scene, "--resume", run, "--abort", may_repeat=False).end()
    scene.say("--", "%s: %s" % (title, last))
    if last["result"] == "DONE":  # only its end was not written down
        streams.check(name, title)
        return True
    streams.check_back(name, title)
    if scene.owner(name.lower() + ".a") == name:  # old servers start a mirror anew behind any update, and take their time
        scene.wait_plan("switchover", "--streams", name, limit_s=90, waive=["G13"], retry_on=BEFORE_MOVE + AFTER_RESTART)
    go_on(scene, streams, name, title)
    return True


def kill_each(scene, streams, play):
    """At each line of the journal, until a run ends before it comes to that one."""
    count = 0
    for text, where in points(False):
        if not play(scene, streams, text, where):
            break
        count += 1
    scene.say.check(count > 20, "killed at %d points" % count)


def play_kills(scene):
    kill_each(scene, begin(scene, MANY), killed)


def play_aborts(scene):
    kill_each(scene, begin(scene, MANY), aborted)


def give_back(scene, streams, title, hinder, mend):
    """Something happens to a run that has just fenced its stream."""
    name = streams.take()
    run = Run(scene, *streams.words(name), stop=FENCED, hold=True)
    let_go = run.wait_until_held()
    hinder(run, name)
    let_go()
    check_given_back(scene, run, name, title)
    mend()
    scene.wait_plan("switchover", "--streams", name, limit_s=90, waive=["G13"],
                    retry_on=BEFORE_MOVE + AFTER_RESTART)  # a mirror that was cut off sleeps for a while
    go_on(scene, streams, name, title)


def check_given_back(scene, run, name, title):
    """It stops, and the origin takes writes again."""
    since = time.monotonic()
    code, last = run.end()
    scene.say.check(code == 2 and last["result"] == "STOPPED" and "its subjects are restored" in last["text"],
                    "%s: it says so after %.1f s: %s" % (title, time.monotonic() - since, last))
    # Its own region is asked: the way to the other one may be cut.
    scene.say.check(scene.owner(name.lower() + ".a", "rg1") == name, "%s: the origin takes writes" % title)


def terminate(scene, streams):
    give_back(scene, streams, "TERM", lambda run, _: run.process.send_signal(signal.SIGTERM), lambda: None)


def cut(scene, streams):
    """Between fence and drain: nobody can say whether the mirror has all."""
    give_back(scene, streams, "the way between both is cut", lambda *_: scene.lab.fault("cut", "rg1-rg2"),
              lambda: scene.lab.fault("heal", "rg1-rg2"))


def stall(scene, streams):
    """The fence itself is on its way for as long as the run waits, and arrives when that has given up."""
    name, title = streams.take(), "the fence comes late"
    run = Run(scene, *streams.words(name), stop='"step":"fence.', hold=True)
    let_go = run.wait_until_held()
    scene.lab.fault("stall", "rg1-rg2")
    scene.lab.fault("stall", "rg2-rg3")
    let_go()
    _, last = run.end()
    scene.say("--", "%s: %s" % (title, last))
    scene.lab.fault("heal", "rg1-rg2")
    scene.lab.fault("heal", "rg2-rg3")
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("all is well", lambda line: all(verdict(line, region) == "OK" for region in ("rg1", "rg2")), 60)
    scene.say.wait("%s: the origin takes writes" % title, lambda: scene.owner(name.lower() + ".a") == name, 10)


def play(scene):
    streams = begin(scene, FEW)
    terminate(scene, streams)
    cut(scene, streams)
    stall(scene, streams)
