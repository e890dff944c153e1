"""A mirror that has other messages than its origin: that one is not fenced for it."""
from failover_fields import create_pair
from failover_scene import Failure, Run
from guards import BEFORE_MOVE
from ledger import Wire
from switchover_same import FOLLOWED


def put(scene, subjects):
    wire = Wire(scene.port("rg1"))
    for subject in subjects:
        if "error" in (wire.request(subject, {"of": subject}) or {"error": "no ack"}):
            raise Failure("%s is not taken" % subject)
    wire.close()


def messages(scene, name):
    return scene.ask("STREAM.INFO." + name).get("state", {}).get("messages")


def deleted_by_hand(scene):
    """Servers take a message out of the origin alone."""
    create_pair(scene, FOLLOWED if scene.version >= (2, 10) else {})
    put(scene, ["rich.a.x"] * 5)
    scene.say.wait("the mirror has all", lambda: messages(scene, "RICH_MIRROR") == 5, 20)
    scene.ask("STREAM.MSG.DELETE.RICH", {"seq": 3})
    plan = scene.wait_plan("switchover", "--streams", "RICH", waive=["G25"], retry_on=BEFORE_MOVE)
    run = Run(scene, "switchover", "--streams", "RICH", "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end()
    scene.say.check(code != 0 and "1 more message than" in last["text"], "it is told: %s" % last)
    scene.say.check("fence.RICH" not in run.steps() and scene.owner("rich.a.x") == "RICH", "nothing was fenced %s" % run.steps())


def play(scene):
    deleted_by_hand(scene)
