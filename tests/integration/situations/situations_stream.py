"""Rows about streams: mirrors that are deleted or have no room, origins that are purged or made anew."""
import time

from labs import ORIGINS, Failure, mirrors, verdict
from situations_region import rg1, said
from situations_row import Row, Stage, step

MIRROR, ORIGIN = "AGENTESE_MIRROR", "AGENTESE"
API = "$JS.API.STREAM."


def config_of(scene, name, region="rg1"):
    return scene.must(API + "INFO." + name, region=region)["config"]


def mirror(line, name=MIRROR):
    return mirrors(line).get(name)


def make_anew(scene, config):
    scene.must(API + "CREATE." + config["name"], config)


# --- a mirror is deleted -------------------------------------------------------------------------


def delete_mirror(scene):
    scene.facts["config"] = config_of(scene, MIRROR, "rg2")
    scene.begun = time.monotonic()
    scene.must(API + "DELETE." + MIRROR)


def deleted(scene):
    line = scene.last()
    row = mirror(line)
    scene.say.check(row is None or row["state"] not in ("CAUGHT UP", "BEHIND"),
                    "a deleted mirror is not green: %s" % [row and (row["state"], row["error"])])
    scene.say.check(row is None or "deleted" in (row["error"] or ""), "and it is said: %s" % [row and row["error"]])
    scene.say.check(mirror(line, "EVENTS_MIRROR")["state"] == "CAUGHT UP", "the other one is CAUGHT UP")


# --- its disk is full ----------------------------------------------------------------------------


def not_green(line):
    """None of the mirrors pretends to be well."""
    return not {row["state"] for row in line["mirrors"]} & {"CAUGHT UP"}


def full(scene):
    line = scene.last()
    scene.say("--", "disk full: %s" % [(row["stream"], row["state"], row["lag_msgs"], row["error"])
                                       for row in line["mirrors"]])
    scene.say.check(step(line) not in ("fence", "promote", "rescue"), "the next step is %s" % line.get("next"))


def room(scene):
    """Room again; what failed to write is started anew."""
    scene.fault("disk", "ok", "rg2")
    scene.fault("kill", "rg2")
    scene.fault("start", "rg2")


# --- an origin is purged, or made anew -----------------------------------------------------------


def purge(scene):
    scene.begun = time.monotonic()
    scene.must(API + "PURGE." + ORIGIN, region="rg1")


def purged(scene):
    row = mirror(scene.last())
    scene.say("--", "purged: %s holes %s loss %s break %s" % (row["state"], row["holes"], row["loss"],
                                                            row["origin_break"]))
    scene.say.check(bool(row["origin_break"]), "the purge is named: %s" % row["origin_break"])
    lines = [mirror(line) for line in said(scene)]
    scene.say.check(all(row["loss"]["low"] < 5000 for row in lines if row and row["loss"]["low"] is not None),
                    "a purge is no loss")
    scene.say.check(row["state"] in ("CAUGHT UP", "BEHIND"), "it copies on: %s" % row["state"])


def recreate(scene):
    scene.facts["config"] = config_of(scene, ORIGIN)
    scene.facts["mirror"] = config_of(scene, MIRROR, "rg2")
    scene.begun = time.monotonic()
    scene.must(API + "DELETE." + ORIGIN, region="rg1")
    scene.must(API + "CREATE." + ORIGIN, scene.facts["config"], region="rg1")


def recreated(scene):
    """The origin's sequences are below the mirror's: never a lag of 0 that looks well."""
    row = mirror(scene.last())
    scene.say("--", "recreated: %s lag %s error %s break %s" % (row["state"], row["lag_msgs"], row["error"],
                                                              row["origin_break"]))
    scene.watch.wait("it is told that its origin was made anew, and that somebody has to look",
                     lambda line: (mirror(line) or {}).get("origin_break") == "recreated"
                     and line["exit_code"] != 0 and step(line) == "watch", 10, scene.begun)


def remake_mirror(scene):
    scene.must(API + "DELETE." + MIRROR)
    make_anew(scene, scene.facts["mirror"])


def mended(line):
    return (verdict(line, "rg1") == "OK" and set(mirrors(line)) >= set(ORIGINS)
            and all(row["state"] == "CAUGHT UP" for row in line["mirrors"]))


# --- a returned server that keeps old subjects ---------------------------------------------------


def meta_snapshot(scene):
    """Whoever comes back now gets a snapshot, not the log."""
    name = "SITUATION"
    scene.must(API + "CREATE." + name, {"name": name, "subjects": ["situation.>"], "num_replicas": 1})
    scene.must(API + "DELETE." + name)
    scene.must("$JS.API.META.LEADER.STEPDOWN", user="sys")
    scene.say.wait("a meta leader", lambda: scene.lab.meta_leaders()[0], 20)


def own_subjects(lab, node):
    """A stream's subjects as one server has them; None: it does not say."""
    try:
        answer = lab.get(node, "/jsz?acc=APP&streams=true&config=true")
    except OSError:
        return None
    for account in answer.get("account_details") or []:
        for row in account.get("stream_detail") or []:
            if row["name"] == ORIGIN:
                return row["config"]["subjects"]
    return None


def update_without(scene, victim):
    """One more subject, while one server is away."""
    scene.fault("kill", "rg1/" + victim)
    config = config_of(scene, ORIGIN)
    scene.facts["new"].append("agentese-more%d.>" % len(scene.facts["new"]))
    scene.must(API + "UPDATE." + ORIGIN, {**config, "subjects": scene.facts["subjects"] + scene.facts["new"]})
    meta_snapshot(scene)


def keep_old(scene):
    stream = scene.lab.leading("rg1")[ORIGIN]["cluster"]["leader"]
    leaders, _ = scene.lab.meta_leaders()
    victim = next(name for name in scene.lab.names("rg1") if name not in leaders | {stream})
    scene.facts.update(victim=victim, subjects=config_of(scene, ORIGIN)["subjects"], new=[])
    update_without(scene, victim)


def does_keep(scene, victim):
    """Does it say other subjects than its peers, by its own port, for longer than a catch-up takes?"""
    now, since = scene.facts["subjects"] + scene.facts["new"], []

    def told():
        own = own_subjects(scene.lab, victim)
        since.extend([time.monotonic()] if own is not None and not since else [])
        return own == now or (own is not None and time.monotonic() - since[0] > 5)
    scene.say.wait("%s says its subjects" % victim, told, 20)
    return own_subjects(scene.lab, victim) != now


def come_back(scene):
    """A snapshot that comes while it still reads its own state is applied after all: then it is tried again."""
    victim = scene.facts["victim"]
    for _ in range(5):
        scene.begun = time.monotonic()
        scene.fault("start", "rg1/" + victim)
        if does_keep(scene, victim):
            return
        update_without(scene, victim)
    raise Failure("%s does not keep old subjects" % victim)


def keeps_old(scene):
    victim, line = scene.facts["victim"], scene.last()
    text = " ".join([str((line.get("next") or {}).get("text"))] +
                    [r["reason"] for r in line["regions"] if r["name"] == "rg1"])
    scene.say.check(step(line) == "restart" and victim in text, "%s is to be restarted: %s, %s" %
                    (victim, line.get("next"), text))


def restart(scene):
    scene.fault("term", "rg1/" + scene.facts["victim"])
    config = config_of(scene, ORIGIN)
    scene.must(API + "UPDATE." + ORIGIN, {**config, "subjects": scene.facts["subjects"]})
    scene.fault("start", "rg1/" + scene.facts["victim"])


def only_before_2_9_12(number):
    if number < (2, 9, 12):
        return None
    return ("servers from 2.9.12 on apply a snapshot's changes: a returned server, with its old meta store put "
            "back, thawed, or after three snapshots, has the new subjects within 4 s by itself")


def rows(hold, _is_full):
    ok = {"allowed": {"OK"}, "others": {"DEGRADED"}}
    return [
        Row("mirror-deleted", "a mirror deleted", delete_mirror, lambda scene: make_anew(scene, scene.facts["config"]),
            [Stage("not green", lambda line: mirror(line) is None or mirror(line)["state"] not in ("CAUGHT UP", "BEHIND"), 6)],
            dwell_s=3, stays=rg1("OK"), besides=deleted, back=mended, **ok),
        Row("origin-purged", "origin purged", purge, lambda scene: None,
            [Stage("OK", rg1("OK"), 3)], dwell_s=5, stays=rg1("OK"), besides=purged, back=mended, **ok),
        Row("origin-recreated", "origin recreated with lower sequences", recreate, remake_mirror,
            [Stage("not green", lambda line: mirror(line) and mirror(line)["state"] != "CAUGHT UP", 15)],
            dwell_s=4, besides=recreated, back=mended, allowed={"OK", "DEGRADED"}),
        Row("disk-full", "a mirror's disk full", lambda scene: scene.fault("disk", "full", "rg2"), room,
            [Stage("not green", not_green, 40)], dwell_s=3, stays=rg1("OK"), besides=full, back=mended,
            back_s=90, faulty={"rg2"}, **ok),
        Row("old-subjects", "one returned server that keeps the old subjects", come_back, restart,
            prepare=keep_old, preparing={"DEGRADED"}, stages=[Stage("restart named", lambda line: verdict(line, "rg1") == "DEGRADED" and step(line) == "restart", 60)],
            allowed={"DEGRADED"}, dwell_s=hold + 3, stays=rg1("DEGRADED"), besides=keeps_old,
            skip=only_before_2_9_12),
    ]


__all__ = ["rows"]
