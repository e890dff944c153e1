#!/usr/bin/env python3
"""Other leaders: mirrors that sleep are woken, and the meta leader goes where it is asked to.

usage: leaders.py FARSHORE

For each server of FARSHORE_NATS_SERVER a lab. `farshore run leader` moves the meta leader into each region and back, by
the servers' own word, and sends nothing when it is there already. Then region 1 is killed and returns after 60 s (the fast
cut: 20 s): its mirrors in region 2 sleep until their servers retry. `farshore run nudge` must wake them all, and its end must
be true: each mirror hears its origin. The full cut first plays the same without a nudge, for the time that it saves.
"""
import sys
import time

import parts
from failover_scene import Run, Scene, version_of
from labs import CUT, ORIGINS, Failure, Lab, Say, nats_servers

FARSHORE = sys.argv[1]
AWAY_S = 60 if CUT == "full" else 20
FRESH_NS = 1500 * 10 ** 6  # a healthy mirror hears something each second


def run(scene, *words):
    """A run that must be DONE; its steps."""
    made = Run(scene, *words)
    code, last = made.end()
    scene.say.check(code == 0 and last["result"] == "DONE", "%s: %s" % (" ".join(words[:3]), last["text"]))
    return made.steps()


def leader_region(lab):
    """Where the one server is that calls itself meta leader; None: none does, or several do."""
    leaders, _ = lab.meta_leaders()
    return lab.nodes[leaders.pop()]["region"] if len(leaders) == 1 else None


def check_leader(scene):
    for region in ("rg1", "rg2", "rg3", "rg2"):
        steps = run(scene, "leader", "--to", region, "--confirm", "leader %s 0" % region)
        scene.say.check(steps == {"leader": "OK"}, "its one step is OK: %s" % steps)
        scene.say.check(leader_region(scene.lab) == region, "the meta leader is in %s" % region)
    leaders, _ = scene.lab.meta_leaders()
    run(scene, "leader", "--to", "rg2", "--confirm", "leader rg2 0")
    scene.say.check(scene.lab.meta_leaders()[0] == leaders, "%s is there already, and leads on" % leaders)


def origins(lab):
    """The last sequences that the origins' leaders tell; {} until all have one."""
    rows = lab.leading("rg1")
    return {name: rows[name]["state"]["last_seq"] for name in ORIGINS.values()} if set(ORIGINS.values()) <= set(rows) else {}


def hear(lab, least):
    """The mirrors that heard their origins lately, and have what those had then."""
    rows = lab.leading("rg2")
    return {name for name, origin in ORIGINS.items() if name in rows and rows[name]["state"]["last_seq"] >= least[origin]
            and 0 <= rows[name]["mirror"]["active"] < FRESH_NS}


def be_away(scene):
    """Region 1 dies and returns; what its streams hold as soon as they have leaders, and when that was."""
    lab = scene.lab
    lab.fault("kill", "rg1")
    until = time.monotonic() + AWAY_S  # it is this time that makes them sleep
    while time.monotonic() < until:
        time.sleep(0.2)
    lab.fault("start", "rg1")
    found = {}
    scene.say.wait("the origins have leaders", lambda: found.update(origins(lab)) or found, 60)
    return found, time.monotonic()


def check_nudge(scene, has_nudge):
    lab = scene.lab
    least, back = be_away(scene)
    if has_nudge:
        scene.say.check(not hear(lab, least), "every mirror sleeps")
        sentence = "nudge rg2 %d" % len(ORIGINS)
        made = Run(scene, "nudge", "--confirm", sentence)
        code, last = made.end()
        asked = time.monotonic()
        if "nothing to nudge" in last["text"]:  # servers of 2.9 try again within seconds, and a run looks first
            scene.say.check(code == 3 and hear(lab, least) == set(ORIGINS), "they woke before it: %s" % last["text"])
        else:
            woken = {name for name in ORIGINS if "nudge." + name in made.steps()}
            scene.say.check(code == 0 and woken and set(made.steps().values()) == {"OK"},
                            "it woke %s: %s" % (sorted(woken), last["text"]))
        scene.say.wait("they all have caught up", lambda: hear(lab, least) == set(ORIGINS), 5)
        scene.say("--", "nudged %.1f s behind the return" % (asked - back))
    else:
        scene.say.wait("they all have caught up by themselves", lambda: hear(lab, least) == set(ORIGINS), 120)
    scene.say("--", "%s a nudge, %d s away: caught up %.1f s after the origins had leaders" % (
        "with" if has_nudge else "without", AWAY_S, time.monotonic() - back))


def check(server):
    version = version_of(server)
    say = Say(".".join(str(part) for part in version))
    with Lab(FARSHORE, server, say) as lab, Scene(FARSHORE, None, version, lab, say) as scene:
        lab.streams("rg2", ORIGINS)
        check_leader(scene)
        if CUT == "full":
            check_nudge(scene, False)
        check_nudge(scene, True)


def main():
    failed = []
    for server in parts.select(nats_servers()):
        try:
            check(server)
        except Failure as failure:
            failed.append("%s: %s" % (server, failure))
    print("\n".join(failed) or "all held")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
