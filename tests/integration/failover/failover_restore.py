"""Below 2.12 a run may die while it restores: its servers keep the name, and replicas make an empty stream of it."""
from failover_scene import Run
from failover_stops import go_on

ALL_SENT = '"subject":"$JS.SNAPSHOT.RESTORE.'  # the request that ends a restore
POINTS = [('"kind":"outcome","step":"snapshot.', "before"), ('"step":"delete.', "behind"), ('"kind":"outcome","step":"delete.', "before"),
          ('"step":"restore.', "behind"), ('"kind":"outcome","step":"restore.', "before"), ('"kind":"outcome","step":"open.', "before")]


def is_hollow(scene, name):
    """A stream without what belongs into it; nobody may write to it."""
    told = scene.ask("STREAM.INFO.%s_MIRROR" % name)
    return "config" in told and told["state"]["messages"] == 0


def kill_in_restore(scene, streams):
    for name, title, is_late in ((streams.take(), "one replica", False), ("AGENTESE", "three replicas", False),
                                 ("EVENTS", "three replicas, later", True)):
        code, _ = Run(scene, *streams.words(name), stop=ALL_SENT, where="before").end()
        scene.say.check(code == -9, "%s: killed in the middle of its restore" % title)
        if is_late:
            scene.say.wait("its replicas have made an empty stream", lambda of=name: is_hollow(scene, of), 60)
            scene.say.check(scene.owner(name.lower() + ".a") is None, "%s: it takes nobody's writes" % title)
        go_on(scene, streams, name, title)
