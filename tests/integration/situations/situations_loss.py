"""Is the loss that status tells true? rg1 is killed or frozen under load again and again, some
times after the way to its mirrors has become a black hole (KINDS).

The truth is the lab's: the workload counts each message that the origin acknowledged, and the mirror's
leader says on its own port what it holds. What was acknowledged and is not in the mirror would be lost by
a promotion now; from three seconds after the kill on, once rg1 is gone, every line's low..high must contain it.
"""
import os
import time

from labs import ORIGINS, Failure, Lab, Say, mirrors
from situations_region import is_dead
from situations_row import Row, Scene, Stage, settle, write_log

# The fault, and the seconds of black hole before it. The shortest lasts only as long as the lab takes for a fault.
KINDS = [("kill", 2), ("kill", None), ("kill", 0), ("stop", None)]


def acks(lab):
    return lab.status()["workload"]["worker"]["acks"]


def still(lab, say):
    """The acks of the origins once no more come: the workload says its counts each second."""
    seen, since = {}, time.monotonic()

    def same():
        nonlocal seen, since
        now = {name: acks(lab).get(name, 0) for name in ORIGINS.values()}
        if now != seen:
            seen, since = now, time.monotonic()
        return time.monotonic() - since > 2.5
    say.wait("the origins acknowledge nothing more", same, 10)
    return seen


def truth(lab, say):
    """Acknowledged by the origin and not in its mirror, by mirror."""
    acked, held = still(lab, say), lab.streams("rg2", ORIGINS)
    return {mirror: max(0, acked[origin] - held[mirror]["state"]["last_seq"]) for mirror, origin in ORIGINS.items()}


def compare(scene, true):
    """(lines compared, what is wrong, the narrowest and widest range)."""
    wrong, widths, count = [], [], 0
    gone = next(at for at, line in scene.watch.since(scene.begun) if is_dead(line))
    for at, line in scene.watch.since(max(gone, scene.begun + 3)):
        for name, row in mirrors(line).items():
            if name not in true or at > scene.mending:
                continue
            loss, count = row["loss"], count + 1
            if not loss["known"] or loss["high"] is None or not loss["low"] <= true[name] <= loss["high"]:
                wrong.append((line["time"], name, loss, true[name]))
            else:
                widths.append(loss["high"] - loss["low"])
    return count, wrong, widths


def kill_once(scene, lab, say, kind):
    fault, cut_s = kind
    settle(scene, 3)
    if fault == "kill" and not cut_s:
        scene.look(11)  # the range narrows once ten polls have seen no long pause, and settle() causes one
    if cut_s is not None:
        lab.run("fault", "stall", "rg1-rg2")
        scene.look(cut_s)
    scene.begun = time.monotonic()
    lab.run("fault", fault, "rg1")
    scene.watch.wait("rg1 is gone", is_dead, 6, scene.begun)
    true = truth(lab, say)
    say.check(not cut_s or min(true.values()) > 0, "something is lost: %s" % true)
    scene.look(2)
    scene.mending = time.monotonic()
    count, wrong, widths = compare(scene, true)
    say("FAIL" if wrong or not count else "ok", "%s: lost %s of %s; %d ranges, %d wrong %s; widths %s..%s" % (
        kind, true, acks(lab), count, len(wrong), wrong[:2], min(widths, default=None), max(widths, default=None)))
    return [] if count and not wrong else ["%d of %d ranges do not hold %s: %s" % (len(wrong), count, true, wrong[:2])]


def run_once(whole, server, rate, number, say):
    """In a lab of its own: then what the origin acknowledged is what it holds, from its first message on."""
    log = "%s-loss-%d-%d.jsonl" % (os.path.basename(server).replace("nats-server-", ""), rate, number)
    with Lab(whole.options.farshore, server, say, "--no-gate", "--rate", str(rate)) as lab:
        scene = Scene(whole.options.farshore, lab, say, whole.options.hold)
        try:
            failed = kill_once(scene, lab, say, KINDS[number % len(KINDS)])
            return failed, {} if failed else {"contained": 0.0}
        except Failure as failure:
            return [str(failure)], {}
        finally:
            scene.watch.end()
            write_log(os.path.join(whole.logs, log), scene)


def run(whole, server, rate, times):
    say = Say("loss %d/s %s" % (rate, os.path.basename(server).replace("nats-server-", "")))
    row = Row("loss-%d" % rate, "loss range holds the truth, %d/s" % rate, None, None, [Stage("contained", None, 0)], set())
    for number in range(times):
        failed, took = run_once(whole, server, rate, number, say)
        whole.results.add(server, row, failed, took)


__all__ = ["run"]
