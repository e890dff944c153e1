"""Rows about ways: between the regions, from here, and our own link; and those in which all is well."""
import time

from labs import CUT, links, mirror_states, verdict
from situations_region import all_ways, move_leader, rg1, said
from situations_row import ALIVE, SEEN_S, Row, Stage, are_ok, regions, step


# Messages a second, and a way that takes half of them; a third of it where other tests share the machine.
LOAD, BYTES_PER_S = (1500, 500000) if CUT == "full" else (450, 150000)


def fault(*words):
    return lambda scene: scene.fault(*words)


def all_of(*acts):
    def act(scene):
        for one in acts:
            one(scene)
    return act


HERE = all_of(*(fault("cut", "here-" + name) for name in ("rg1", "rg2", "rg3")), fault("control", "down"))
HERE_BACK = all_of(*(fault("heal", "here-" + name) for name in ("rg1", "rg2", "rg3")), fault("control", "up"))


# --- well ----------------------------------------------------------------------------------------


def is_told(row):
    """Did the mirror's own server say that it had heard nothing for so long? The lab's links and disks pause, too."""
    return row["contact_age_ms"] >= {"BEHIND": 500, "STALLED": 1500}.get(row["state"], float("inf"))


def calm_words(*states):
    def check(scene):
        before = {}
        for line in said(scene):
            for row in line["mirrors"]:
                if row["state"] not in states and before.get(row["stream"]) != row["state"]:
                    scene.say.check(is_told(row), "%s is %s, silent for %d ms" % (
                        row["stream"], row["state"], row["contact_age_ms"]))
                before[row["stream"]] = row["state"]
        steps = {step(line) for line in said(scene)}
        scene.say.check(not steps & {"fence", "promote", "rescue", "reconnect", "repair link"},
                        "no step of an outage was named: %s" % sorted(map(str, steps)))
    return check


def true_lag(scene):
    """A slow way's lag is true: messages are under way though the server says none."""
    lags = [max(row["lag_msgs"] or 0 for row in line["mirrors"]) for line in said(scene)[2:]]
    scene.say.check(max(lags) > 20, "the true lag is shown: at most %d messages" % max(lags))
    calm_words("CAUGHT UP", "BEHIND")(scene)


def leader_moved(scene):
    now = next(iter(scene.lab.meta_leaders()[0]), "rg3")[:3]
    other = {"rg1": "rg2", "rg2": "rg3", "rg3": "rg2"}[now]
    move_leader(scene, other)


def well_row(name, title, make, mend, besides, dwell_s=6, **more):
    return Row(name, title, make, mend, [Stage("OK", rg1("OK"), SEEN_S)], allowed={"OK"}, dwell_s=dwell_s,
               stays=are_ok, besides=besides, others=set(), own_link={"OK"}, **more)


# --- links ---------------------------------------------------------------------------------------


def stalled(scene):
    line = scene.watch.wait("mirrors STALLED", lambda line: mirror_states(line) == ["STALLED"] * 2, 8)
    state = links(line)
    scene.say("--", "GATEWAYZ of rg2 to rg1 says %s; next: %s" % (state["rg2", "rg1"], line.get("next")))
    scene.say.check(step(line) in ("repair link", "watch", "wait"), "the next step is %s" % line.get("next"))


def no_failover(scene):
    steps = {step(line) for line in said(scene)}
    scene.say.check(not steps & {"fence", "promote", "rescue"}, "no failover was recommended: %s" %
                    sorted(map(str, steps)))


def partition(scene):
    no_failover(scene)
    line = scene.last()
    text = " ".join(str((line.get("next") or {}).get(key)) for key in ("text", "cost"))
    scene.say.check(step(line) == "repair link" and "split" in text.lower(), "split brain is named: %s" %
                    line.get("next"))


def cut_off(scene):
    scene.fault("cut", "rg1-rg2")
    scene.fault("cut", "rg1-rg3")
    scene.watch.wait("PARTITION", rg1("PARTITION"), 8)


def lost_sight(scene):
    """Others lost it while it lived: their silence proves no death."""
    no_failover(scene)
    line = scene.last()
    region = next(r for r in line["regions"] if r["name"] == "rg1")
    scene.say.check("cut off from the other regions before" in region["reason"], "the reason is %s" % region["reason"])
    text = " ".join(str((line.get("next") or {}).get(key)) for key in ("text", "cost"))
    scene.say.check(step(line) == "wait" and "split brain" in text, "the next step is %s" % line.get("next"))


def from_here(scene):
    no_failover(scene)
    line = scene.last()
    region = next(r for r in line["regions"] if r["name"] == "rg1")
    others = [w for w in region["witnesses"] if w["class"] in ("B", "C") and w["says"] == "UP"]
    scene.say.check(bool(others), "others testify that it lives: %s" % [w["name"] for w in others])
    scene.say.check(step(line) == "reconnect", "the next step is %s" % line.get("next"))


def blind(scene):
    no_failover(scene)
    line = scene.last()
    scene.say.check(line["own_link"]["state"] == "BLIND" and line["exit_code"] == 3, "own link %s, exit %d" %
                    (line["own_link"]["state"], line["exit_code"]))
    scene.say.check(step(line) == "reconnect", "the next step is %s" % line.get("next"))


def flap(scene):
    """Cut and healed every 4 s, until the verdict says so or a minute has passed."""
    until = time.monotonic() + 60
    while time.monotonic() < until and verdict(scene.last(), "rg1") != "FLAPPING":
        all_ways("cut")(scene)
        end = time.monotonic() + 4
        scene.look(max(0.1, end - time.monotonic()))
        all_ways("heal")(scene)
        end = time.monotonic() + 4
        scene.look(max(0.1, end - time.monotonic()))


def flapping(scene):
    no_failover(scene)
    steps = {step(line) for line in said(scene) if verdict(line, "rg1") == "FLAPPING"}
    scene.say.check(steps <= {"wait"}, "while it flaps the step is to wait: %s" % sorted(map(str, steps)))


def app_half(scene):
    no_failover(scene)
    region = next(r for r in scene.last()["regions"] if r["name"] == "rg1")
    sick = [w["name"] for w in region["witnesses"] if w["says"] in ("SICK", "SILENT")]
    scene.say.check(any("api" in name for name in sick), "the application is named: %s, %s" % (sick, region["reason"]))


def rows(hold, _is_full):
    unreachable = "UNREACHABLE-FROM-HERE"
    return [
        well_row("calm", "nothing wrong", lambda scene: None, lambda scene: None,
                 calm_words("CAUGHT UP"), 8),
        well_row("leader-moved", "meta leader moved", leader_moved, lambda scene: None,
                 calm_words("CAUGHT UP", "BEHIND")),
        well_row("slow-wan", "slow WAN, 500 ms", fault("delay", "rg1-rg2", "500"), fault("heal", "rg1-rg2"),
                 true_lag, 8),
        well_row("narrow-wan", "narrow WAN under load", fault("bandwidth", "rg1-rg2", str(BYTES_PER_S)),
                 fault("heal", "rg1-rg2"), calm_words("CAUGHT UP", "BEHIND"), 10),
        Row("cut-link", "cut rg1-rg2 alone", fault("cut", "rg1-rg2"), fault("heal", "rg1-rg2"),
            [Stage("DEGRADED", rg1("DEGRADED"), 5)], allowed={"DEGRADED"}, ok_false_after_s=5, is_main=True,
            dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=no_failover),
        Row("stall-link", "black hole rg1-rg2 alone", fault("stall", "rg1-rg2"), fault("heal", "rg1-rg2"),
            [Stage("DEGRADED", rg1("DEGRADED"), 6)], allowed={"DEGRADED"}, ok_false_after_s=6, is_main=True,
            dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=stalled),
        Row("partition", "rg1 cut from rg2 and rg3, we reach it",
            all_of(fault("cut", "rg1-rg2"), fault("cut", "rg1-rg3")),
            all_of(fault("heal", "rg1-rg2"), fault("heal", "rg1-rg3")),
            [Stage("PARTITION", rg1("PARTITION"), 5)], allowed={"DEGRADED", "PARTITION"}, ok_false_after_s=5,
            dwell_s=hold + 2, stays=rg1("PARTITION"), besides=partition),
        Row("partition-lost", "partition, then we lose rg1 too", fault("cut", "here-rg1"),
            all_of(fault("heal", "here-rg1"), fault("heal", "rg1-rg2"), fault("heal", "rg1-rg3")),
            [Stage("SUSPECT", rg1("SUSPECT"), 5)], allowed={"DEGRADED", "PARTITION", "SUSPECT"},
            ok_false_after_s=0, prepare=cut_off, preparing={"DEGRADED", "PARTITION"}, own_link={"DEGRADED"},
            dwell_s=hold + 4, stays=rg1("SUSPECT"), besides=lost_sight),
        Row("here", "we cut from rg1 only", fault("cut", "here-rg1"), fault("heal", "here-rg1"),
            [Stage(unreachable, rg1(unreachable), 5)], allowed={"DEGRADED", unreachable}, ok_false_after_s=5,
            own_link={"DEGRADED"}, dwell_s=hold + 2, stays=rg1(unreachable), besides=from_here),
        Row("blind", "we cut from everyone and the controls", HERE, HERE_BACK,
            [Stage("BLIND", lambda line: set(regions(line).values()) == {"BLIND"}, 5)],
            allowed={"DEGRADED", unreachable, "UNKNOWN", "BLIND"}, ok_false_after_s=5,
            others={"BLIND", "UNKNOWN"}, own_link={"BLIND", "DEGRADED"}, dwell_s=hold + 2,
            stays=lambda line: set(regions(line).values()) == {"BLIND"}, besides=blind),
        Row("controls", "controls down alone", fault("control", "down"), fault("control", "up"),
            [Stage("OK, own link DEGRADED", lambda line: are_ok(line) and line["own_link"]["state"] == "DEGRADED", 5)],
            allowed={"OK"}, others=set(), own_link={"DEGRADED"}, dwell_s=hold + 2, stays=are_ok,
            besides=no_failover),
        Row("flapping", "links cut and healed every 4 s", flap, all_ways("heal"),
            [Stage("FLAPPING", rg1("FLAPPING"), 40)], allowed={"DEGRADED", "SUSPECT", "FLAPPING"},
            besides=flapping, returning={"FLAPPING"}, back_s=90, hold_s=max(10, hold), others=ALIVE | {"FLAPPING"}),
        Row("app-503", "application 5xx, NATS well", fault("app", "503", "rg1"), fault("app", "ok", "rg1"),
            [Stage("DEGRADED", rg1("DEGRADED"), 5)], allowed={"DEGRADED"}, ok_false_after_s=5,
            dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=app_half),
        Row("app-down", "application gone, NATS well", fault("app", "down", "rg1"), fault("app", "ok", "rg1"),
            [Stage("DEGRADED", rg1("DEGRADED"), 5)], allowed={"DEGRADED"}, ok_false_after_s=5,
            dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=app_half),
    ]


__all__ = ["rows"]
