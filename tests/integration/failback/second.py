"""The second night: after a switchover the region dies that has the streams by now, and farshore acts from the other one.

Its lock, what its observer knew of the dead, and the journal's copy must have moved with the mirrors. Who acts is a
process that has seen nothing of it.
"""

from failover_loss import Load, account, wait_down
from failover_scene import Run
from guards import AFTER_LOSS, AFTER_RESTART
from ledger import read_stream

OWN = ("KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL")
HEIRS = {"AGENTESE_MIRROR": "AGENTESE", "EVENTS_MIRROR": "EVENTS"}
RATE = 50  # a second
TAIL = 5
SECOND = ("failover", "--from", "rg2", "--to", "rg1")


def act(scene, *words):
    """Plan and run it, each by a process of its own; the plan."""
    plan = scene.wait_plan(*words, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
    run = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end()
    scene.say("--", "steps in ms: %s" % {line["step"]: line["ms"] for line in run.lines if "step" in line})
    scene.say.check(code == 0 and last["result"] == "DONE", "run %s: %s %s" % (words[0], code, last))
    return plan


def own(scene):
    """farshore's own streams by a server of rg1: where they live, and since when. A run's journal names its servers by that."""
    infos = {name: scene.ask("STREAM.INFO." + name, region="rg1") for name in OWN}
    return {name: (info["cluster"]["name"], info["created"]) for name, info in infos.items()}


def is_behind(scene):
    """Do the mirrors lack some of what was acknowledged?"""
    had, have = scene.lab.leading("rg1"), scene.lab.leading("rg2")
    return all(have[name]["state"]["last_seq"] - had[heir]["state"]["last_seq"] >= TAIL for name, heir in HEIRS.items())


def play(scene):
    load = Load(scene, RATE, scene.ports()[::-1])  # of clients beside rg2
    scene.say.wait("all consumers are at work", lambda: all(one.deliveries for one in load.consumers.values()), 30)
    before = own(scene)
    act(scene, "switchover")
    scene.say.check(own(scene) == {name: ("rg1", since) for name, (_, since) in before.items()},
                    "its own streams have followed, and are the same: %s" % own(scene))
    scene.say.wait("all consumers are at work again", lambda: all(
        any(consumer.of(name) for name in HEIRS) for consumer in load.consumers.values()), 30)
    scene.lab.wait_until_saved()
    scene.lab.fault("cut", "rg1-rg2")
    scene.say.wait("the mirrors lack what comes now", lambda: is_behind(scene), 20)
    scene.lab.fault("kill", "rg2")
    scene.lab.fault("heal", "rg1-rg2")
    wait_down(scene, "rg2")
    plan = act(scene, *SECOND)
    for origin, heir in HEIRS.items():
        since = max(ack[2] for ack in load.acks().values() if ack[0] == origin)
        scene.say.wait("writes are taken by %s" % heir, lambda name=heir, at=since: load.first_ack(name, at), 20)
    for publisher in load.publishers.values():
        publisher.is_ending.set()
    scene.lab.fault("start", "rg2")
    scene.say.wait("the dead region's streams can be read", lambda: all(
        read_stream(scene.port("rg2"), name) for name in HEIRS), 60)  # who just started knows no others yet
    tails = account(scene, load, "rg1", "rg2")
    scene.say.check(min(tails.values()) >= TAIL, "some is: %s" % tails)
    for row in plan["streams"]:
        lost = tails["%s/%s" % (row["account"], row["stream"])]
        scene.say("--", "%s: planned loss %s, lost %d" % (row["stream"], row["loss"], lost))
        scene.say.check(row["loss"]["high"] is None or lost <= row["loss"]["high"],
                        "%s: no more is lost than the plan says" % row["stream"])
    for consumer in load.consumers.values():
        consumer.end()
