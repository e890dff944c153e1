"""Disks that fill up while a mirror's only copy is a snapshot, or before: nothing is deleted that is not safe here."""
import errno
import os
import subprocess

from failover_loss import wait_down
from failover_scene import Failure, Run
from failover_stops import IN_PLACE, dead_streams, go_on

STREAMS = 4
STATE_BYTES = 160 << 20  # no run begins with less than 64 MiB free


class Disk:
    """A small one of its own for journals, snapshots and recordings."""

    def __init__(self, scene):
        self.path = scene.environment["XDG_STATE_HOME"]
        self.filler = os.path.join(self.path, "filler")
        os.makedirs(self.path, exist_ok=True)
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=%d,mode=0700" % STATE_BYTES, "farshore-test", self.path],
                              check=False, capture_output=True, text=True)
        self.why = done.stderr.strip() if done.returncode else ""

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        if not self.why:
            subprocess.run(["umount", "-l", self.path], check=False)

    def fill(self):
        with open(self.filler, "wb", buffering=0) as file:
            for size in (1 << 20, 1 << 12, 1):
                try:
                    while file.write(b"." * size):
                        pass
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def free(self):
        os.unlink(self.filler)


def is_untouched(scene, name):
    """The mirror is there, and is one."""
    return "mirror" in scene.ask("STREAM.INFO.%s_MIRROR" % name).get("config", {})


def full_at(scene, streams, disk, text, title):
    """The disk is full from that line of the journal on."""
    name = streams.take()
    run = Run(scene, *streams.words(name), stop=text, hold=True)
    let_go = run.wait_until_held()
    disk.fill()
    let_go()
    code, last = run.end(240)
    scene.say.check(code in (2, 3) and last["result"] in ("STOPPED", "REFUSED"), "%s: %s" % (title, last))
    scene.say.check(is_untouched(scene, name), "%s: the mirror is untouched" % title)
    disk.free()
    if last["result"] == "STOPPED":
        go_on(scene, streams, name, title)
        return
    code, last = Run(scene, *streams.words(name)).end()  # it had sent nothing: that was its end
    scene.say.check(code == 0 and last["result"] == "DONE", "%s: a new run does it %s" % (title, last))
    streams.check(name, title)


def standby_full(scene, streams):
    """The standby's servers have no room, where the promotion would be: below 2.12 the mirror is deleted by then."""
    name, title = streams.take(), "the standby's disks are full"
    behind = "fence." if scene.version >= IN_PLACE else "delete."
    run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"%s' % behind, hold=True)
    let_go = run.wait_until_held()
    scene.lab.fault("disk", "full", "rg2")
    let_go()
    code, last = run.end(240)
    scene.say("--", "%s: %s %s" % (title, last["result"], last["text"]))
    scene.lab.fault("disk", "ok", "rg2")
    scene.lab.fault("kill", "rg2")  # servers that ran out of room want a restart, and do not end by themselves
    scene.lab.fault("start", "rg2")
    scene.say.wait("all that is left is well again", lambda: scene.lab.meta_leaders()[0] and len(
        scene.lab.meta_leaders()[1]) == 4, 60)
    wait_down(scene)  # whose witnesses were away: a new hold runs
    if last["result"] == "DONE":
        scene.say.check(code == 0, "%s: done" % title)
        streams.check(name, title)
    else:
        scene.say.check(code == 2 and last["result"] == "STOPPED", "%s: stopped, and said so" % title)
        go_on(scene, streams, name, title)


def play(scene):
    with Disk(scene) as disk:
        if disk.why:
            raise Failure("no disk of our own: %s" % disk.why)
        streams = dead_streams(scene, STREAMS)
        if scene.version < IN_PLACE:
            full_at(scene, streams, disk, '"kind":"begin"', "full at the snapshot")
            full_at(scene, streams, disk, '"kind":"outcome","step":"snapshot.', "full behind the snapshot")
        full_at(scene, streams, disk, '"kind":"outcome","step":"fence.', "full before the promotion")
        standby_full(scene, streams)
