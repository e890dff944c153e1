"""Switchovers that are killed or hindered at a line of their journal, each on a stream of its own."""
import base64
import json
import signal
import time

from failover_scene import Run
from failover_stops import Streams, go_on
from guards import AFTER_KILLED_RUN, AFTER_RESTART
from ledger import Wire
from switchover_load import SETTLING

FENCED = '"kind":"outcome","step":"fence.'
KILLS = [*(('"kind":"outcome","step":"%s.' % step, "before") for step in ("fence", "promote", "consumer", "remove", "mirror")),
         ('"step":"remove.', "behind")]
ABORTS = [(FENCED, "torn"), ('"step":"promote.', "behind"), ('"kind":"outcome","step":"promote.', "before")]


class Moves(Streams):
    """Streams with a message and a consumer, whose mirrors follow."""

    verb = "switchover"
    retry_on = AFTER_RESTART + SETTLING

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
    scene.lab.wait_until_saved()
    return streams


def aborted(scene, streams, text, where):
    """Killed there; another process gives the subjects back, and a third one goes on."""
    name = streams.take()
    title = "given up behind %s %s" % (where, text.replace('"', ""))
    code, _ = Run(scene, *streams.words(name), stop=text, where=where).end()
    scene.say.check(code == -signal.SIGKILL, "%s: it is dead" % title)
    _, last = Run(scene, "--resume", scene.runs()[-1], "--abort", may_repeat=False).end()
    scene.say("--", "%s: %s" % (title, last))
    streams.check_back(name, title)
    if scene.owner(name.lower() + ".a") == name:
        streams.plan(name)  # waits until the mirror follows again
    go_on(scene, streams, name, title)
    streams.plans.clear()


def written_meanwhile(scene, streams):
    """A fenced origin that was written to is not deleted."""
    name = streams.take()
    run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"verify.', hold=True)
    let_go = run.wait_until_held()
    wire = Wire(scene.port("rg1"))
    stray = wire.request("_FENCED.%s.a" % name, {"stray": True})
    wire.close()
    scene.say.check(stray and stray.get("stream") == name, "a client writes to the fenced origin: %s" % stray)
    let_go()
    code, last = run.end()
    scene.say.check(code == 2 and "was written to it" in last["text"], "the origin is not deleted: %s" % last["text"])
    scene.say.check(scene.ask("STREAM.INFO." + name)["state"]["messages"] == 2, "it has the message")
    streams.plans.clear()


def written_late(scene):
    """The successor has dropped both the drained message and the late one's sequence. Only the late one is copied."""
    streams = begin(scene, 1)
    name = streams.take()
    heir, subject = name + "_MIRROR", name.lower() + ".a"
    code, _ = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"verify.').end()
    scene.say.check(code == -signal.SIGKILL, "the run dies after the promotion")
    fenced, promoted = (scene.ask("STREAM.INFO." + each)["config"] for each in (name, heir))
    scene.say.check("_FENCED.%s/drained.1" % name in fenced["subjects"], "the origin is marked: %s" % fenced["subjects"])

    def publish(stream, body):
        scene.say.wait("%s has the subject" % stream, lambda: scene.owner(subject) == stream, 10)
        wire = Wire(scene.port("rg1" if stream == name else "rg2"))
        reply = wire.request(subject, body)
        wire.close()
        scene.say.check(reply and reply.get("stream") == stream, "%s stores %s: %s" % (stream, body, reply))

    scene.ask("STREAM.UPDATE." + heir, {**promoted, "subjects": ["aside"]})
    scene.ask("STREAM.UPDATE." + name, {**fenced, "subjects": [subject]})
    publish(name, {"late": True})
    scene.ask("STREAM.UPDATE." + name, fenced)
    scene.ask("STREAM.UPDATE." + heir, {**promoted, "max_msgs": 2})
    for number in range(3):
        publish(heir, {"number": number})
    streams.retry_on += AFTER_KILLED_RUN
    streams.plan(name)
    code, last = Run(scene, *streams.words(name)).end()
    scene.say.check(code == 0, "a new plan finishes the switchover: %s" % last)
    newest = scene.ask("STREAM.MSG.GET." + heir, {"last_by_subj": subject})["message"]
    found = newest["seq"], json.loads(base64.b64decode(newest["data"]))
    scene.say.check(found == (5, {"late": True}), "the successor has gained just the late write: %s" % (found,))
    scene.say.check("mirror" in scene.ask("STREAM.INFO." + name)["config"], "the origin is a mirror")


def deleted_by_hand(scene, streams):
    """Servers take a message out of the origin alone. An origin whose mirror has other messages is not fenced."""
    name, wire = streams.take(), Wire(scene.port("rg1"))
    for _ in range(4):
        wire.request(name.lower() + ".a")
    wire.close()
    scene.say.wait("the mirror has all", lambda: scene.ask("STREAM.INFO.%s_MIRROR" % name)["state"]["messages"] == 5, 20)
    scene.ask("STREAM.MSG.DELETE." + name, {"seq": 3})
    run = Run(scene, *streams.words(name), may_repeat=False)
    code, last = run.end()
    scene.say.check(code != 0 and "1 more message than" in last["text"], "the run names the difference: %s" % last)
    scene.say.check("fence." + name not in run.steps() and scene.owner(name.lower() + ".a") == name, "nothing was fenced %s" % run.steps())
    streams.plans.clear()


def give_back(scene, streams, title, hinder, mend):
    """Something happens to a run that has just fenced its stream."""
    name = streams.take()
    run = Run(scene, *streams.words(name), stop=FENCED, hold=True)
    let_go = run.wait_until_held()
    hinder(run, name)
    let_go()
    check_given_back(scene, run, name, title)
    mend()
    streams.plan(name)  # waits until the mirror follows again
    go_on(scene, streams, name, title)
    streams.plans.clear()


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
    has_warned = "the fence can still arrive" in last["text"]
    scene.say.check(has_warned or "its subjects are restored" not in last["text"], "%s: the run does not call it undone: %s" % (title, last))
    scene.lab.fault("heal", "rg1-rg2")
    scene.lab.fault("heal", "rg2-rg3")
    scene.say.wait("%s: the meta group responds" % title, lambda: scene.owner(name.lower() + ".a") or scene.owner("_FENCED.%s.a" % name), 30)
    scene.say.wait("%s: a resume finishes the run" % title, lambda: is_resumed(scene, last["run"], title), 60)
    streams.check(name, title)
    streams.plans.clear()


def is_resumed(scene, run, title):
    code, last = Run(scene, "--resume", run, may_repeat=False).end()
    scene.say("--", "%s: %s" % (title, last))
    return code == 0


def deliver_fence(scene, name, title):
    """Does what a fence does that has waited in a link."""
    config = scene.ask("STREAM.INFO." + name, region="rg1")["config"]
    scene.ask("STREAM.UPDATE." + name, {**config, "subjects": ["_FENCED.%s.>" % name]}, "rg1")
    scene.say.wait("%s: it is in place" % title, lambda: scene.owner("_FENCED.%s.a" % name, "rg1") == name, 10)


def fenced_after_rollback(scene, streams):
    """In stall(), an election decides whether the fence arrives. Here it does, before a resume that has to stop and before the next."""
    name, title = streams.take(), "the fence arrives after its rollback"
    code, _ = Run(scene, *streams.words(name), stop='"step":"fence.').end()
    scene.say.check(code == -signal.SIGKILL, "%s: the run is dead" % title)
    run = scene.runs()[-1]
    _, last = Run(scene, "--resume", run, "--abort", may_repeat=False).end()
    scene.say.check("the fence can still arrive: resume the run" in last["text"], "%s: the abort warns of it: %s" % (title, last))
    deliver_fence(scene, name, title)
    resumed = Run(scene, "--resume", run, stop='"kind":"resume"', hold=True, may_repeat=False)
    let_go = resumed.wait_until_held()  # it has the lock
    scene.lab.fault("cut", "rg1-rg2")
    let_go()
    code, early = resumed.end()
    scene.say.check(code == 2 and early["result"] == "STOPPED", "%s: a resume that cannot go on leaves the run open: %s" % (title, early))
    scene.say.check(scene.owner(name.lower() + ".a", "rg1") == name, "%s: and the origin takes writes" % title)
    scene.lab.fault("heal", "rg1-rg2")
    streams.plan(name)  # waits until the mirror follows again
    deliver_fence(scene, name, title)
    scene.say.check(is_resumed(scene, run, title), "%s: a resume finishes the run" % title)
    streams.check(name, title)
    streams.plans.clear()
