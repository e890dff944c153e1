"""Streams on their way home, by runs that are killed at a line of their journal: each run on a stream of its own.

A region is cut off, takes one more message into each of the lab's extra streams, and dies. One failover promotes their mirrors, which take
the next message; then the region returns, fenced. However a run was killed, all three are there once when it has gone on to its end.
"""
from failover_fields import CHANGED, compare, config_of
from failover_loss import come_back
from failover_scene import Run
from failover_stops import Streams, killed
from guards import AFTER_LOSS, AFTER_RESTART
from ledger import read_stream
from switchover_load import SETTLING
from writer import Writer

WAYS = ("rg1-rg2", "rg1-rg3")
# Made, and not yet written down: what only the old region had is copied; the old origin is deleted; the writes stop; they move.
FAILBACKS = [('"kind":"outcome","step":"%s.' % step, "before") for step in ("copy", "remove", "fence", "promote", "verify")]
DEMOTES = [('"kind":"outcome","step":"%s.' % step, "before") for step in ("remove", "mirror")]
STREAMS = len(FAILBACKS) + len(DEMOTES)


class Homes(Streams):
    """Fenced streams of a region that is back, whose successors took writes."""

    verb = "failback"
    retry_on = AFTER_RESTART + SETTLING
    changed = set()

    def __init__(self, scene, before):
        super().__init__(scene)
        self.before = before

    def roles(self, name):
        """Who takes the writes in the end, and who follows."""
        return name, name + "_MIRROR"

    def check(self, name, title):
        scene, (owner, copy) = self.scene, self.roles(name)
        found = (scene.owner(name.lower() + ".a"), (config_of(scene, copy).get("mirror") or {}).get("name"),
                 scene.ask("CONSUMER.INFO.%s.d" % owner).get("name"), scene.ask("CONSUMER.INFO.%s.d" % copy).get("name"))
        scene.say.check(found == (owner, owner, "d", None), "%s: %s takes the writes, has the consumer and is followed %s" % (
            title, owner, found))
        for stream in (owner, copy):
            ids = sorted(str(one) for one in read_stream(scene.port(), stream).values())
            scene.say.check(ids == ["None", "after", "tail"], "%s: %s has each message once %s" % (title, stream, ids))
            before = self.before[stream]
            if "farshore.no_gets" in self.before[name + "_MIRROR"]["metadata"]:  # each of the two has been such a mirror
                before = {**before, "metadata": {**before["metadata"], "farshore.no_gets": "true"}}
            compare(scene, stream, before, self.changed)


class Mirrors(Homes):
    """They only become mirrors of what took their place."""

    verb = "demote"
    changed = CHANGED["RICH_MIRROR"]

    def roles(self, name):
        return name + "_MIRROR", name


def put(scene, region, names, word):
    """A message of that id into each."""
    writer = Writer(scene.port(region))
    writer.put([(name.lower() + ".a", b"Nats-Msg-Id: %s\r\n" % word.encode(), b"") for name in names])
    writer.wire.close()


def begin(scene):
    names = ["X%04d" % number for number in range(1, STREAMS + 1)]
    streams = Homes(scene, {})
    streams.prepare(names)
    scene.lab.wait_until_saved()
    streams.before.update((stream, config_of(scene, stream)) for name in names for stream in (name, name + "_MIRROR"))
    for way in WAYS:
        scene.lab.fault("cut", way)
    put(scene, "rg1", names, "tail")
    scene.lab.fault("kill", "rg1")
    for way in WAYS:
        scene.lab.fault("heal", way)
    words = ["failover", "--assert-death", "the test killed it"]  # cut off before, it may be called FLAPPING for minutes
    plan = scene.wait_plan(*words, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
    code, last = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan)).end(900)
    scene.say.check(code == 0, "run failover: %s" % last)
    put(scene, "rg2", names, "after")
    come_back(scene, names)
    return streams


def play(scene):
    homes = begin(scene)
    for text, where in FAILBACKS:
        killed(scene, homes, text, where)
    mirrors = Mirrors(scene, homes.before)
    mirrors.next = homes.next
    for text, where in DEMOTES:
        killed(scene, mirrors, text, where)
