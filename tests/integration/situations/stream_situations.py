"""Situations in which a mirror is deleted or has no space, an origin is purged or recreated, or a replica has an old config."""
import time

from labs import ORIGINS, Failure, mirror_states, mirrors, region, verdict
from link_situations import none_has_caught_up
from region_situations import DEGRADED, UNSURE
from situation import Situation, Stage, are_ok, faults, nothing, require, step

MIRROR, ORIGIN = "AGENTESE_MIRROR", "AGENTESE"


def save_configs(scene):
    scene.saved.update({name: scene.must("STREAM.INFO." + name)["config"] for name in (MIRROR, ORIGIN)})


def delete(name):
    return lambda scene: scene.must("STREAM.DELETE." + name)


def create(name):
    return lambda scene: scene.must("STREAM.CREATE." + name, scene.saved[name])


def recreate(name):
    def act(scene):
        delete(name)(scene)
        create(name)(scene)
    return act


def mirror(line):
    return mirrors(line).get(MIRROR, {})


def replicates(line):
    return are_ok(line) and mirror_states(line) == ["CAUGHT UP"] * len(ORIGINS)


def shows_deletion(line, _facts):
    require(not mirror(line) or "deleted" in (mirror(line)["error"] or ""), f"the deleted mirror is {mirror(line)}")
    require(mirrors(line)["EVENTS_MIRROR"]["state"] == "CAUGHT UP", f"the mirrors are {mirror_states(line)}")


def shows_purge(line, _facts):
    require(mirror(line)["origin_break"] and mirror(line)["state"] in ("CAUGHT UP", "BEHIND"), f"the mirror is {mirror(line)}")


def counts_purge_as_no_loss(history):
    purged = mirror(history.before[-1])["msgs"]
    lows = [mirror(line)["loss"]["low"] or 0 for line in history.during]
    require(max(lows) < purged / 2, f"{purged} messages were purged, and at least {max(lows)} count as lost")


def shows_recreation(line, _facts):
    require(mirror(line).get("origin_break") == "recreated" and line["exit_code"] != 0 and step(line) == "watch",
            f"the mirror is {mirror(line)}, and the next step is {line['next']}")


# ---- a server that returns with a stream's old subjects, as servers before 2.9.12 can ----

def subjects_on(scene, node):
    return next((row["config"]["subjects"] for row in scene.lab.stream_details(node) if row["name"] == ORIGIN), None)


def choose_follower(scene):
    save_configs(scene)
    leaders = scene.lab.meta_leaders()[0] | {scene.lab.streams("rg1", [ORIGIN])[ORIGIN]["cluster"]["leader"]}
    scene.facts["server"] = next(name for name in scene.lab.names("rg1") if name not in leaders)


def miss_an_update(scene):
    """The server gets the update in a meta snapshot. It applies one that arrives while it is still starting, so this may take several."""
    node, config = scene.facts["server"], scene.saved[ORIGIN]
    for number in range(5):
        subjects = [*config["subjects"], f"agentese-more{number}.>"]
        scene.lab.fault("kill", "rg1/" + node)
        scene.must("STREAM.UPDATE." + ORIGIN, {**config, "subjects": subjects})
        scene.must("STREAM.CREATE.SITUATION", {"name": "SITUATION", "subjects": ["situation.>"]})
        scene.must("STREAM.DELETE.SITUATION")
        scene.must("META.LEADER.STEPDOWN", user="sys")
        scene.say.wait("a meta leader", lambda: scene.lab.meta_leaders()[0], 20)
        scene.begin_fault()
        scene.lab.fault("start", "rg1/" + node)
        scene.say.wait(f"{node} has the stream", lambda: subjects_on(scene, node), 20)
        time.sleep(5)  # longer than it takes to catch up
        if subjects_on(scene, node) != subjects:
            return
    raise Failure(f"{node} does not keep the old subjects")


def names_server(line, facts):
    text = f"{line['next']['text']}; {region(line, 'rg1')['reason']}"
    require(facts["server"] in text, f"{facts['server']} is not named: {text}")


def restart_server(scene):
    scene.lab.fault("term", "rg1/" + scene.facts["server"])
    scene.must("STREAM.UPDATE." + ORIGIN, scene.saved[ORIGIN])
    scene.lab.fault("start", "rg1/" + scene.facts["server"])


SITUATIONS = [
    Situation("mirror-deleted", "a mirror is deleted", delete(MIRROR), create(MIRROR),
              [Stage("it is not healthy", lambda line: mirror(line).get("state") not in ("CAUGHT UP", "BEHIND"), 6)],
              prepare=save_configs, final=[shows_deletion], recovered=replicates, dwell_s=3),
    Situation("origin-purged", "an origin is purged", lambda scene: scene.must("STREAM.PURGE." + ORIGIN), nothing, [Stage("OK", are_ok, 3)],
              final=[shows_purge], history=[counts_purge_as_no_loss], recovered=replicates, dwell_s=3),
    Situation("origin-recreated", "an origin is recreated with lower sequences", recreate(ORIGIN), recreate(MIRROR),
              [Stage("its mirror is not CAUGHT UP", lambda line: mirror(line).get("state") not in (None, "CAUGHT UP"), 15)],
              prepare=save_configs, final=[shows_recreation], recovered=replicates, allowed=DEGRADED, dwell_s=3),
    Situation("disk-full", "the standby's disks are full", faults("disk full rg2"), faults("disk ok rg2", "kill rg2", "start rg2"),
              [Stage("no mirror is CAUGHT UP", none_has_caught_up, 40)], recovered=replicates, repairing=UNSURE | {"SUSPECT"}, dwell_s=3),
    Situation("old-subjects-2.9", "a server returns with a stream's old subjects", miss_an_update, restart_server,
              [Stage("a restart is advised", lambda line: verdict(line, "rg1") == "DEGRADED" and step(line) == "restart", 60)],
              prepare=choose_follower, final=[names_server], allowed=DEGRADED, preparing=DEGRADED, server="2.9"),
]
