"""Below 2.12 a run may die while it restores: its servers keep the name, and replicas make an empty stream of it."""
from failover_scene import Run
from failover_stops import IN_PLACE, dead_streams, go_on

ALL_SENT = '"subject":"$JS.SNAPSHOT.RESTORE.'  # the request that ends a restore


class Named:
    """One stream after the other, by name."""

    def __init__(self, streams, *names):
        self.streams, self.names = streams, list(names)

    def take(self):
        return self.names.pop(0)

    def __getattr__(self, name):
        return getattr(self.streams, name)


def is_hollow(scene, name):
    """A stream without what belongs into it; nobody may write to it."""
    told = scene.ask("STREAM.INFO.%s_MIRROR" % name)
    return "config" in told and told["state"]["messages"] == 0


def play(scene):
    if scene.version >= IN_PLACE:
        scene.say("--", "these servers restore nothing")
        return
    streams = Named(dead_streams(scene, 1, "AGENTESE", "EVENTS"), "X0001", "AGENTESE", "EVENTS")
    for title, is_late in (("one replica", False), ("three replicas", False), ("three replicas, later", True)):
        name = streams.take()
        code, _ = Run(scene, *streams.words(name), stop=ALL_SENT, where="before").end()
        scene.say.check(code == -9, "%s: killed in the middle of its restore" % title)
        if is_late:
            scene.say.wait("its replicas have made an empty stream", lambda of=name: is_hollow(scene, of), 60)
            scene.say.check(scene.owner(name.lower() + ".a") is None, "%s: it takes nobody's writes" % title)
        go_on(scene, streams, name, title)
