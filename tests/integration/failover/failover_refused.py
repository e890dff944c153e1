"""What must never be sent, and the servers' own word that it was not: their audit of every request."""
import re
import time

from failover_scene import Audit, Run
from labs import Watch, verdict

DEATH = ("--assert-death", "test")


def refuse(scene, audit, title, guards, *words, verb="failover"):
    """By one of the guards, with the phrase that a plan would have."""
    phrase = "%s rg2 %d" % (verb, len(scene.lab.origins()))
    code, last = Run(scene, verb, "--confirm", phrase, *words, may_repeat=False).end()
    scene.say.check(code == 3 and last["result"] == "REFUSED" and re.search(r"\b(%s)\b" % guards, last["text"]),
                    "%s: refused: %s" % (title, last["text"]))
    scene.say.wait("%s: the servers have told what they were asked" % title, lambda: heard_all(scene, audit), 20)
    scene.say.check(not audit.changes(), "%s: nothing was sent %s" % (title, audit.changes()[:3]))


def heard_all(scene, audit):
    """A request of our own comes out at the audit's end: what was before it has come, too."""
    name = "AUDIT%d" % time.monotonic_ns()
    scene.ask("STREAM.INFO." + name)
    time.sleep(0.1)
    return any(subject.endswith(name) for _, subject in audit.requests)


def while_called(scene, word, play):
    """Once a console says so."""
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 is %s" % word, lambda line: verdict(line, "rg1") == word, 60)
    play()


def calm(scene):
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 is well", lambda line: verdict(line, "rg1") == "OK", 60)


def play(scene):
    audit = Audit(scene.port(), [row["user"] for row in scene.lab.accounts.values()])
    control = scene.ask("STREAM.UPDATE.NONE")
    scene.say.check("error" in control, "the audit is asked for: %s" % control.get("error"))
    scene.say.wait("the audit tells of a change", lambda: any(
        subject.endswith("STREAM.UPDATE.NONE") for _, subject in audit.requests), 10)
    refuse(scene, audit, "a region that lives", "G1")
    refuse(scene, audit, "a region that lives, called dead", "G1", *DEATH)
    scene.lab.fault("cut", "here-rg1")
    while_called(scene, "UNREACHABLE-FROM-HERE", lambda: refuse(scene, audit, "UNREACHABLE-FROM-HERE", "G1", *DEATH))
    scene.lab.fault("heal", "here-rg1")
    calm(scene)
    scene.lab.fault("cut", "rg1-rg2")
    scene.say.wait("a switchover's plan sees that the mirrors are behind", lambda: any(
        row["id"] in ("G7", "G27") and row["state"] == "STOP" for row in scene.plan("switchover")["guards"]), 60)
    refuse(scene, audit, "mirrors that are behind", "G7|G21|G26|G27", verb="switchover")
    scene.lab.fault("cut", "rg1-rg3")
    while_called(scene, "PARTITION", lambda: refuse(scene, audit, "PARTITION", "G1", *DEATH))
    for way in ("rg1-rg2", "rg1-rg3"):
        scene.lab.fault("heal", way)
    calm(scene)
    scene.lab.fault("kill", "rg1")
    refuse(scene, audit, "seen alive 5 s ago", "G1|G2|G3", "--for", "5s", *DEATH)
    refuse(scene, audit, "a switchover from a dead region", "G26", "--from", "rg1", "--to", "rg2", verb="switchover")
    audit.end()
