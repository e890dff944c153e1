"""What a switchover must not begin, and what it must not delete."""
from failover_refused import calm, while_called
from failover_scene import Run
from ledger import Wire
from switchover_stops import begin


def refuse(scene, title, *guards):
    """By one of them, with the sentence that a plan would have; its journal, if there is one, has no request."""
    before = set(scene.runs())
    plan = scene.plan("switchover")
    for _ in range(5):
        code, last = Run(scene, "switchover", "--confirm", plan["confirm"], *scene.waivers(plan), may_repeat=False).end()
        if "never seen" not in last["text"]:  # it had not heard all configs in its three seconds
            break
    scene.say.check(code == 3 and last["result"] == "REFUSED" and any(guard in last["text"] for guard in guards),
                    "%s: refused: %s" % (title, last["text"]))
    sent = [line for run in set(scene.runs()) - before for line in scene.journal(run) if line["kind"] == "intent"]
    scene.say.check(not sent, "%s: nothing was sent %s" % (title, sent[:1]))


def behind(scene):
    """Its origin is out of its reach, and stays so until the run was refused.

    On 2.9 the cut may take the meta leader, too: then nobody tells the consumers, which comes first.
    """
    def stops():
        found = {row["id"]: row["text"] for row in scene.plan("switchover")["guards"] if row["state"] == "STOP"}
        scene.say("--", "in its way: %s" % found)
        return found
    scene.lab.fault("cut", "rg1-rg2")
    scene.say.wait("a plan sees that the mirror is behind", lambda: {"G27", "G7"} & set(stops()), 60)
    refuse(scene, "a mirror that is behind", "G27", "G7", "G21")
    scene.lab.fault("heal", "rg1-rg2")


def two_runs(scene, streams):
    """A run that has its stream's fence is alone; a stream that was written to meanwhile is not deleted."""
    first, second = streams.take(), streams.take()
    words = streams.words(second)
    run = Run(scene, *streams.words(first), stop='"kind":"outcome","step":"verify.', hold=True)
    let_go = run.wait_until_held()
    code, last = Run(scene, *words).end()
    scene.say.check(code == 3 and last["result"] == "REFUSED" and scene.runs()[0] in last["text"],
                    "a second run is refused, and told who acts: %s" % last["text"])
    scene.say.check(scene.owner(second.lower() + ".a") == second, "and changed nothing")
    wire = Wire(scene.port("rg1"))
    stray = wire.request("_FENCED.%s.a" % first, {"stray": True})
    wire.close()
    scene.say.check(stray and stray.get("stream") == first, "somebody writes to the fenced origin: %s" % stray)
    let_go()
    code, last = run.end()
    scene.say.check(code == 2 and "was written to it" in last["text"], "the origin is not deleted: %s" % last["text"])
    scene.say.check(scene.ask("STREAM.INFO." + first)["state"]["messages"] == 2, "it has the message")


def play(scene):
    streams = begin(scene, 2)
    two_runs(scene, streams)
    scene.lab.fault("stop", "rg1")
    while_called(scene, "DOWN", lambda: refuse(scene, "a dead region", "G26"))
    scene.lab.fault("cont", "rg1")
    calm(scene)
    behind(scene)
