"""Disks that fill up while a mirror's only copy is a snapshot, or before: nothing is deleted that is not safe here."""
import errno
import os
import subprocess

from failover_faults import finish
from failover_scene import Run
from failover_stops import IN_PLACE, go_on

STATE_BYTES = 160 << 20  # no run begins with less than 64 MiB free


class Disk:
    """A small one of its own for journals, snapshots and recordings. Without the right to mount one, its checks are skipped."""

    def __init__(self, scene):
        self.scene = scene
        self.path = scene.environment["XDG_STATE_HOME"]
        self.filler = os.path.join(self.path, "filler")
        os.makedirs(self.path, exist_ok=True)
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=%d,mode=0700" % STATE_BYTES, "farshore-test", self.path],
                              check=False, capture_output=True, text=True)
        self.why = done.stderr.strip() if done.returncode else ""
        if self.why:
            scene.say("SKIP", "cannot fill a disk: %s" % self.why)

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

    def fill_at(self, streams, text, title):
        """The disk is full from that line of the journal on."""
        if self.why:
            return
        scene, name = self.scene, streams.take()
        run = Run(scene, *streams.words(name), stop=text, hold=True)
        let_go = run.wait_until_held()
        self.fill()
        let_go()
        code, last = run.end(240)
        scene.say.check(code in (2, 3) and last["result"] in ("STOPPED", "REFUSED"), "%s: %s" % (title, last))
        scene.say.check("mirror" in scene.ask("STREAM.INFO.%s_MIRROR" % name).get("config", {}), "%s: the mirror is untouched" % title)
        os.unlink(self.filler)
        if last["result"] == "STOPPED":
            go_on(scene, streams, name, title)
            return
        code, last = Run(scene, *streams.words(name)).end()  # it had sent nothing: that was its end
        scene.say.check(code == 0 and last["result"] == "DONE", "%s: a new run does it %s" % (title, last))
        streams.check(name, title)

    def fill_standby(self, streams):
        """The standby's servers have no room, where the promotion would be: below 2.12 the mirror is deleted by then."""
        if self.why:
            return
        scene, name = self.scene, streams.take()
        behind = "fence." if scene.version >= IN_PLACE else "delete."
        run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"%s' % behind, hold=True)
        let_go = run.wait_until_held()
        scene.lab.fault("disk", "full", "rg2")
        let_go()
        code, last = run.end(240)
        scene.lab.fault("disk", "ok", "rg2")
        scene.lab.fault("kill", "rg2")  # servers that ran out of room want a restart, and do not end by themselves
        scene.lab.fault("start", "rg2")
        finish(scene, streams, name, "the standby's disks are full", code, last)
