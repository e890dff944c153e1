"""Rows about a region that dies, freezes, loses servers, or comes back."""
import signal
import time

from labs import LATE, ORIGINS, Watch, mirror_states, server_state, verdict
from situations_row import ALIVE, SEEN_S, Row, Stage, regions, step

DEAD = {"DEGRADED", "SUSPECT", "DOWN"}
COUNTED_S = 2.0  # gateways that stay open count what came in: the last of it is dated by the next look, a second later


def rg1(word):
    return lambda line: verdict(line, "rg1") == word


def is_dead(line):
    return verdict(line, "rg1") in ("SUSPECT", "DOWN")


def version(lab, region=""):
    """Of the servers, as numbers."""
    text = lab.get(next(n["name"] for n in lab.status()["nodes"]
                        if n["state"] == "running" and n["region"].startswith(region)),
                   "/varz")["version"]
    return tuple(int(part) for part in text.split("-")[0].split("."))


def fence(line):
    return (next(r for r in line["regions"] if r["name"] == "rg1").get("fence") or {}).get("window")


def losses(line):
    return [mirror["loss"] for mirror in line["mirrors"]]


def said(scene):
    """The lines from the fault on."""
    return [line for _, line in scene.watch.since(scene.begun)]


def outage(scene):
    """What holds of every region that is gone, however it went."""
    say, line = scene.say, scene.last()
    say.check(mirror_states(line) == ["LAST KNOWN"] * len(ORIGINS), "its mirrors are LAST KNOWN: %s" %
              mirror_states(line))
    say.check(all(loss["known"] and loss["high"] is not None and loss["low"] <= loss["high"] and loss["high"] >= 1
                  for loss in losses(line)), "the loss is a range: %s" % losses(line))
    before = {step(line) for line in said(scene) if verdict(line, "rg1") == "SUSPECT"}
    say.check(before <= {"wait"}, "while SUSPECT the step is to wait: %s" % sorted(map(str, before)))
    classes = {w["class"] for r in line["regions"] if r["name"] == "rg1" for w in r["witnesses"]
               if w["says"] == "SILENT"}
    say.check({"A", "B"} <= classes, "silent by classes %s" % sorted(classes))


def fence_first(scene):
    """Fence while a window is open; where nothing closes, as a promotion's first half."""
    line = scene.last()
    wanted = ("open", "uncertain") if version(scene.lab, "rg2") >= (2, 11, 4) else ("always",)
    scene.say.check(fence(line) in wanted, "the fence window is %s" % fence(line))
    scene.say.check(step(line) in (("fence", "promote") if wanted == ("always",) else ("fence",))
                    and "fence" in line["next"]["text"], "the next step is %s" % line["next"])


def after_kill(scene):
    outage(scene)
    fence_first(scene)
    line = scene.last()
    scene.say.check(line["meta"]["has_quorum"] is True and line["meta"]["region"] in (None, "rg2", "rg3"),
                    "the quorum holds, led from %s" % line["meta"]["region"])


def after_term(scene):
    outage(scene)
    line = scene.last()
    wanted = "closed" if version(scene.lab) >= (2, 11, 4) else "always"
    scene.say.check(fence(line) == wanted, "the fence window is %s, wanted %s" % (fence(line), wanted))
    if wanted == "always":
        fence_first(scene)
    scene.say.check(step(line) != "fence" or wanted == "always", "the next step is %s" % line["next"])
    states = {s["state"] for s in line["servers"] if s["region"] == "rg1"}
    scene.say.check(states == {"GONE"}, "its servers said goodbye: %s" % states)


def after_freeze(scene):
    outage(scene)
    links = [scene.lab.outbounds(place, "rg1") for place in ("rg2", "rg3")]
    scene.say("--", "gateways to rg1 that the servers still list: %s" % links)
    fence_first(scene)


def all_ways(word):
    def act(scene):
        for other in ("here", "rg2", "rg3"):
            scene.fault(word, "%s-rg1" % other)
    return act


def dead_row(hold, name, title, make, mend, **more):
    limit, late = more.pop("suspect_s", SEEN_S), more.pop("down_late_s", 1.0)
    return Row(name, title, make, mend, [
        Stage("SUSPECT", is_dead, limit), Stage("DOWN", rg1("DOWN"), hold + late)],
        allowed=set(DEAD), ok_false_after_s=limit, may_be_down=True, is_main=True, clears=True,
        dwell_s=3, stays=rg1("DOWN"), back_s=60 + hold, **more)


# --- it comes back -------------------------------------------------------------------------------


def be_away(seconds):
    return lambda scene: stay_away(scene, seconds)


def stay_away(scene, seconds):
    """Long enough that the mirrors' retries back off."""
    scene.facts["gone"] = time.monotonic()
    scene.fault("kill", "rg1")
    scene.watch.wait("return: DOWN before it returns", rg1("DOWN"), scene.hold_s + 3)
    scene.look(seconds)


def returned(scene):
    ok_at = next(at for at, line in scene.watch.since(scene.begun) if verdict(line, "rg1") == "OK")
    scene.say.check(ok_at - scene.begun >= scene.hold_s - 0.3,
                    "OK came %.2f s after the start, not before the clear time" % (ok_at - scene.begun))
    away = [at for at, line in scene.watch.since(scene.facts["gone"] + SEEN_S)
            if at < scene.begun and verdict(line, "rg1") == "OK"]
    scene.say.check(not away, "it was never OK while away")
    lines = said(scene)
    asleep = [line for line in lines if "ASLEEP" in mirror_states(line)]
    scene.say.check("nudge" in {step(line) for line in asleep},
                    "mirrors asleep in %d of %d lines, and the nudge is named then" % (len(asleep), len(lines)))
    tail = [line for line in lines if verdict(line, "rg1") == "OK" and line["meta"]["has_quorum"]]
    words = {state for line in tail for state in mirror_states(line)}
    scene.say.check(words <= {"CAUGHT UP", "BEHIND", "ASLEEP", "UNKNOWN"}, "its mirrors' words once it is OK: %s" % sorted(words))


def stop_long(scene, seconds):
    """status itself stands still; nothing can be awaited of it meanwhile."""
    scene.watch.process.send_signal(signal.SIGSTOP)
    since = time.monotonic()
    if scene.facts.get("meanwhile"):
        scene.facts["meanwhile"](scene)
    end = since + seconds
    scene.say.wait("status stood still for %g s" % seconds, lambda: time.monotonic() >= end, seconds + 5)
    scene.paused.append((since, time.monotonic()))
    scene.watch.process.send_signal(signal.SIGCONT)


def suspended(seconds):
    def make(scene):
        stop_long(scene, seconds)
        scene.begun = scene.paused[-1][1]  # the fault is noticed when it ends
    return make


def suspended_dead(seconds):
    def make(scene):
        scene.facts["meanwhile"] = lambda scene: scene.fault("kill", "rg1")
        stop_long(scene, seconds)
        scene.facts["meanwhile"] = None
        scene.begun = scene.paused[-1][1]
    return make


def first_is_blind(scene):
    lines = said(scene)
    scene.say.check(bool(lines) and verdict(lines[0], "rg1") == "BLIND",
                    "the first line after it is BLIND: %s" % (regions(lines[0]) if lines else None))


# --- status starts in the middle of it -----------------------------------------------------------


def make_late(scene):
    """The region is dead; a new status comes."""
    scene.fault("kill", "rg1")
    scene.watch.wait("late: the one before sees it DOWN", rg1("DOWN"), scene.hold_s + 3, scene.begun)
    before = scene.watch
    scene.begun = time.monotonic()
    scene.watch = Watch(scene.farshore, scene.config, scene.say)
    before.end()


def late_loss(scene):
    line = scene.last()
    scene.say.check(len(losses(line)) == len(ORIGINS) and
                    all(loss["known"] is False and loss["high"] is None for loss in losses(line)),
                    "the loss is unknown: %s" % losses(line))
    words = {verdict(line, "rg1") for line in said(scene)}
    scene.say.check("OK" not in words and words <= {"UNKNOWN", "SUSPECT", "DOWN"},
                    "a new status said %s" % sorted(words))


# --- some of its servers -------------------------------------------------------------------------


def kill_followers(count):
    """Servers of rg1 that lead neither the meta group nor, where it can be, a stream."""
    def make(scene):
        leaders, _ = scene.lab.meta_leaders()
        names = sorted(scene.lab.names("rg1"), key=lambda name: name in leaders)[:count]
        scene.facts["victims"] = names
        for name in names:
            scene.fault("kill", "rg1/" + name)
    return make


def named(scene):
    """Which servers, and in words."""
    line, victims = scene.last(), scene.facts["victims"]
    states = {name: server_state(line, name) for name in scene.lab.names("rg1")}
    scene.say.check({name for name, state in states.items() if state in ("STALE", "DOWN")} == set(victims),
                    "the servers that do not answer are the killed ones: %s" % states)


def named_two(scene):
    named(scene)
    reason = next(r for r in scene.last()["regions"] if r["name"] == "rg1")["reason"]
    scene.say("--", "two of three: %s; next: %s" % (reason, scene.last().get("next")))
    text = reason + (scene.last().get("next") or {}).get("text", "") + scene.last()["summary"]
    scene.say.check("quorum" in text or "accept writes" in text,
                    "that streams of three replicas lost their quorum is said: %s" % text)


def missing(count):
    """So many servers are silent, and it is called DEGRADED: from then on it stays so."""
    def holds(line):
        states = [server["state"] for server in line["servers"] if server["region"] == "rg1"]
        return verdict(line, "rg1") == "DEGRADED" and len([s for s in states if s in ("STALE", "DOWN")]) == count
    return Stage("named", holds, 7)


def kill_nodes_only(scene):
    for name in scene.lab.names("rg1"):
        scene.fault("kill", "rg1/" + name)


def kill_leader_in(region):
    def make(scene):
        scene.fault("kill", "%s/%s" % (region, scene.facts["leader"]))
    return make


def move_leader(scene, region):
    """The meta leader into a region; who it is."""
    found = {}

    def there():
        leaders, _ = scene.lab.meta_leaders()
        found["name"] = next((name for name in leaders if name.startswith(region)), None)
        if not found["name"]:
            scene.api("$JS.API.META.LEADER.STEPDOWN", {"placement": {"cluster": region}}, user="sys")
        return found["name"]
    scene.say.wait("the meta leader is in %s" % region, there, 30)
    name = found["name"]
    scene.watch.wait("status names it", lambda line: line["meta"]["leader"] == name, 20)
    scene.facts["leader"] = name


def leader_in(region):
    return lambda scene: move_leader(scene, region)


def true_leader(scene):
    """Whoever is named leads; the dead one is not named for longer than it can be known."""
    dead = scene.facts["leader"]
    line = scene.watch.wait("another leader is named", lambda line: line["meta"]["leader"] not in (None, dead), 20,
                            scene.begun)
    late = [line for at, line in scene.watch.since(scene.begun + SEEN_S * LATE) if line["meta"]["leader"] == dead]
    scene.say.check(not late, "the dead one is not named for longer than %g s" % SEEN_S)
    leaders, _ = scene.lab.meta_leaders()
    scene.say.check(line["meta"]["leader"] in leaders, "%s leads: %s" % (line["meta"]["leader"], leaders))


def rows(hold, is_full):
    start = lambda scene: scene.fault("start", "rg1")  # noqa: E731
    pause_s = 30 if is_full else hold + 3
    return [
        dead_row(hold, "kill", "region killed", lambda scene: scene.fault("kill", "rg1"), start,
                 besides=after_kill),
        dead_row(hold, "term", "region gracefully stopped", lambda scene: scene.fault("term", "rg1"), start,
                 besides=after_term, suspect_s=1.0),
        dead_row(hold, "frozen", "region frozen", lambda scene: scene.fault("stop", "rg1"),
                 lambda scene: scene.fault("cont", "rg1"), besides=after_freeze, down_late_s=COUNTED_S),
        dead_row(hold, "black-hole", "black hole of the region for everyone", all_ways("stall"),
                 all_ways("heal"), besides=after_freeze, down_late_s=COUNTED_S),
        Row("return", "region returns", start, lambda scene: None,
            [Stage("OK", rg1("OK"), hold + 30)], allowed=set(DEAD), may_be_down=True,
            prepare=be_away(30 if is_full else 8), preparing=set(DEAD), besides=returned, back_s=10, dwell_s=3, stays=rg1("OK")),
        Row("late", "console started in the middle of an outage", make_late, start,
            [Stage("UNKNOWN or SUSPECT", lambda line: verdict(line, "rg1") in ("UNKNOWN", "SUSPECT"), SEEN_S),
             Stage("DOWN", rg1("DOWN"), hold + 2.5)],
            allowed={"UNKNOWN", "SUSPECT", "DOWN"}, ok_false_after_s=0, may_be_down=True, besides=late_loss,
            others=ALIVE | {"UNKNOWN"}, own_link={"OK", "UNKNOWN", "DEGRADED"}, clears=True),
        Row("suspended", "console suspended", suspended(pause_s), lambda scene: None,
            [Stage("BLIND", rg1("BLIND"), 1.5), Stage("OK", lambda line: set(regions(line).values()) == {"OK"}, 10 + hold)],
            allowed=ALIVE | {"BLIND", "UNKNOWN"}, others=ALIVE | {"BLIND", "UNKNOWN"},
            own_link={"OK", "DEGRADED", "BLIND", "UNKNOWN"}, besides=first_is_blind),
        Row("suspended-dead", "console suspended while the region dies", suspended_dead(pause_s), start,
            [Stage("BLIND", rg1("BLIND"), 1.5), Stage("SUSPECT", rg1("SUSPECT"), 8), Stage("DOWN", rg1("DOWN"), hold + 8)],
            allowed={"BLIND", "UNKNOWN", "SUSPECT", "DOWN"}, others=ALIVE | {"BLIND", "UNKNOWN"},
            own_link={"OK", "DEGRADED", "BLIND", "UNKNOWN"}, ok_false_after_s=0, may_be_down=True, besides=first_is_blind,
            clears=True),
        Row("one-node", "one node of three", kill_followers(1), start,
            [Stage("DEGRADED", rg1("DEGRADED"), 5), missing(1)],
            allowed={"DEGRADED"}, ok_false_after_s=5, dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=named),
        Row("two-nodes", "two of three", kill_followers(2), start,
            [Stage("DEGRADED", rg1("DEGRADED"), 5), missing(2)],
            allowed={"DEGRADED"}, ok_false_after_s=5, dwell_s=hold + 2, stays=rg1("DEGRADED"), besides=named_two),
        Row("nats-gone", "NATS gone, application well", kill_nodes_only, start,
            [Stage("DEGRADED", rg1("DEGRADED"), 5), missing(3)], allowed={"DEGRADED", "SUSPECT"}, ok_false_after_s=5,
            dwell_s=hold + 4, stays=rg1("DEGRADED")),
        Row("leader-rg1", "meta leader killed in rg1", kill_leader_in("rg1"), start, prepare=leader_in("rg1"), stages=
            [Stage("DEGRADED", rg1("DEGRADED"), 6)], allowed={"DEGRADED"}, besides=true_leader),
        Row("leader-rg2", "meta leader killed in rg2", kill_leader_in("rg2"),
            lambda scene: scene.fault("start", "rg2"), prepare=leader_in("rg2"), stages=
            [Stage("OK", lambda line: verdict(line, "rg1") in ALIVE and verdict(line, "rg2") == "DEGRADED", 6)],
            allowed={"DEGRADED"}, besides=true_leader),
    ]


def after_two(scene):
    line = scene.last()
    scene.say.check(line["meta"]["has_quorum"] is False and line["meta"]["leader"] is None, "the quorum is lost")
    can = version(scene.lab) >= (2, 15)
    scene.say.check(step(line) == "rescue" if can else step(line) not in ("rescue", "fence", "promote"),
                    "the next step is %s" % line.get("next"))
    scene.say.check(line["meta"].get("has_rescue") is can, "has_rescue: %s" % line["meta"].get("has_rescue"))


def rows_two(hold):
    """Two regions without an arbiter."""
    row = dead_row(hold, "two-killed", "3+3 with rg1 killed", lambda scene: scene.fault("kill", "rg1"),
                   lambda scene: scene.fault("start", "rg1"), besides=after_two)
    row.is_main = False
    return [row]


__all__ = ["rows", "rows_two", "rg1", "version", "said", "move_leader", "all_ways"]
