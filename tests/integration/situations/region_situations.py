"""Situations in which a region dies, freezes or loses servers, and in which farshore itself starts late or is suspended."""
import signal
import time

from labs import ORIGINS, links, mirror_states, mirrors, region, server_state, verdict
from situation import ALIVE, DEAD, HOLD_S, Situation, Stage, are_ok, faults, nothing, readiness, require, rg1_is, step

SEEN_S = 3  # an outage is noticed within this time
DEGRADED = frozenset({"DEGRADED"})
UNSURE = frozenset({"BLIND", "UNKNOWN"})
START = faults("start rg1")
is_dead = rg1_is("SUSPECT", "DOWN")


def version(line):
    return tuple(int(part) for part in next(row["version"] for row in line["servers"] if row["region"] == "rg2").split("."))


def servers_of_rg1(line, *states):
    return {row["name"] for row in line["servers"] if row["region"] == "rg1" and row["state"] in states}


# ---- the whole region ----

def shows_outage(line, _facts):
    require(mirror_states(line) == ["LAST KNOWN"] * len(ORIGINS), f"the mirrors are {mirror_states(line)}")
    losses = [row["loss"] for row in line["mirrors"]]
    require(all(loss["known"] and loss["high"] is not None and max(1, loss["low"]) <= loss["high"] for loss in losses),
            f"the loss is no range: {losses}")
    classes = {row["class"] for row in region(line, "rg1")["witnesses"] if row["says"] == "SILENT"}
    require({"A", "B"} <= classes, f"only the signals of the classes {sorted(classes)} are silent")


def advises_fence(line, _facts):
    """Before 2.11.4 the fence window never closes."""
    window, can_close = region(line, "rg1")["fence"]["window"], version(line) >= (2, 11, 4)
    require(window in (("open", "uncertain") if can_close else ("always",)), f"the fence window is {window}")
    require(step(line) in (("fence",) if can_close else ("fence", "promote")) and "fence" in line["next"]["text"],
            f"the next step is {line['next']}")


def shows_survivors(line, _facts):
    meta, states = line["meta"], links(line)
    require(meta["has_quorum"] is True and meta["region"] in ("rg2", "rg3") and meta["alive"] == 4, f"the meta group is {meta}")
    require(states["rg2", "rg1"] == states["rg3", "rg1"] == "DOWN" and states["rg1", "rg2"] in ("DOWN", "UNKNOWN"),
            f"the links are {states}")


def shows_shutdown(line, facts):
    if version(line) < (2, 11, 4):
        advises_fence(line, facts)
    else:
        window = region(line, "rg1")["fence"]["window"]
        require(window == "closed" and step(line) != "fence", f"the fence window is {window}, and the next step is {line['next']}")


def waits_while_suspect(history):
    steps = {step(line) for line in history.during if verdict(line, "rg1") == "SUSPECT"}
    require(steps <= {"wait"}, f"while rg1 is SUSPECT, the next steps are {steps}")


def forgets_dead_leader(history):
    dead = history.before[-1]["meta"]["leader"]
    require(all(line["meta"]["leader"] != dead for line in history.since(SEEN_S)), f"{dead} is still named as the meta leader")
    require(history.lines[-1]["meta"]["leader"] not in (None, dead), "no new meta leader is named")


def counts_no_dead_peer(history):
    counts = {line["meta"]["alive"] for line in history.during if line["meta"]["region"] in ("rg2", "rg3")}
    require(counts == {4}, f"under the new meta leader, {counts} peers count as alive")


def advises_nudge(history):
    steps = {step(line) for line in history.after if "ASLEEP" in mirror_states(line)}
    require("nudge" in steps, f"while the mirrors are in back-off, the next steps are {steps}")
    states = {state for line in history.after if verdict(line, "rg1") == "OK" for state in mirror_states(line)}
    require(states <= {"CAUGHT UP", "BEHIND", "ASLEEP", "UNKNOWN"}, f"once rg1 is OK, the mirrors are {states}")


def check_knows_no_lag(history):
    fresh, lag = (readiness(history.during[-1], name) for name in ("fresh", "lag"))
    require(fresh["result"] == lag["result"] == "UNKNOWN" and
            "unknown whether 2 mirrors are in contact with their origins" in fresh["evidence"], f"check says {fresh} and {lag}")


def outage(name, title, cause, repair, suspect_s=SEEN_S, down_s=HOLD_S + 1, stages=(), final=(), history=(), **more):
    more.setdefault("advice", "fail over to rg2, or fence only")
    return Situation(name, title, cause, repair, [Stage("SUSPECT", is_dead, suspect_s), *stages, Stage("DOWN", rg1_is("DOWN"), down_s)],
                     final=[shows_outage, *final], history=[waits_while_suspect, *history], allowed=DEAD, ok_until_s=suspect_s,
                     dwell_s=3, **more)


# ---- the loss ----

def measure_loss(scene):
    """What the origins acknowledged and their mirrors lack. The workload reports once a second."""
    def acked():
        return scene.lab.status()["workload"]["worker"]["acked_seq"]

    def has_stopped():
        before = acked()
        time.sleep(2.5)
        return acked() == before
    scene.say.wait("the origins acknowledge nothing more", has_stopped, 10)
    sequences, held = acked(), scene.lab.streams("rg2", ORIGINS)
    scene.facts["lost"] = {name: max(0, sequences[origin] - held[name]["state"]["last_seq"]) for name, origin in ORIGINS.items()}


def contains_loss(line, facts):
    for name, count in facts["lost"].items():
        loss = mirrors(line)[name]["loss"]
        require(loss["known"] and loss["high"] is not None and loss["low"] <= count <= loss["high"],
                f"{name} lacks {count} messages, but its loss at {line['time']} is {loss}")


def always_contains_loss(history):
    for line in filter(is_dead, history.since(SEEN_S)):
        contains_loss(line, history.facts)


def has_lost_some(_line, facts):
    require(min(facts["lost"].values()) > 0, f"a mirror lacks nothing: {facts['lost']}")


def stall_for(seconds):
    def prepare(scene):
        time.sleep(11)  # the range narrows once ten polls have seen no long pause
        scene.lab.fault("stall", "rg1-rg2")
        time.sleep(seconds)
    return prepare


def loss(name, title, cause, repair, final=(), **more):
    return outage(name, title, cause, repair, down_s=HOLD_S + 2, measure=measure_loss, final=[contains_loss, *final],
                  history=[always_contains_loss], lab_options=("--rate", "200"), **more)


# ---- two regions without an arbiter ----

def has_lost_quorum(line):
    return line["meta"]["has_quorum"] is False and line["meta"]["leader"] is None and line["exit_code"] == 2


def advises_rescue(line, _facts):
    can_rescue = version(line) >= (2, 15)
    require(line["meta"]["has_rescue"] is can_rescue, f"the meta group is {line['meta']}")
    require(step(line) == "rescue" if can_rescue else step(line) not in ("rescue", "fence", "promote"), f"the next step is {line['next']}")


def quorum_stays_lost(history):
    first = next(line for line in history.during if has_lost_quorum(line))
    require(all(map(has_lost_quorum, history.since(history.age(first) + 0.01))), "the quorum does not stay lost")


def warns_of_quorum(history):
    """Before the fault, while everything is healthy."""
    line = history.before[-1]
    require(line["meta"]["survives_loss_of"] == {"rg1": False, "rg2": False}, f"the meta group is {line['meta']}")
    require(line["exit_code"] == 1 and "quorum would not survive" in line["summary"], f"status says {line['summary']}")
    quorum, can_rescue = readiness(line, "quorum"), version(line) >= (2, 15)
    primary, standby = (next(item for item in quorum["items"] if item["name"].endswith(name)) for name in ("rg1", "rg2"))
    require(quorum["result"] == primary["result"] == ("WARN" if can_rescue else "STOP") and standby["result"] == "WARN"
            and ("`rescue` can restore" in primary["evidence"]) == can_rescue and "arbiter" in quorum["remedy"], f"check says {quorum}")


def without_arbiter(name, **more):
    return outage(name, "rg1 is killed, and there is no arbiter", faults("kill rg1"), START,
                  stages=[Stage("no quorum", has_lost_quorum, 8)], final=[advises_rescue], history=[quorum_stays_lost, warns_of_quorum],
                  recovered=lambda line: are_ok(line) and line["meta"]["has_quorum"] is True and line["meta"]["alive"] == 6,
                  lab_options=("--rate", "60", "--topology", "3+3"), **more)


# ---- farshore starts late, or is suspended ----

def start_in_outage(scene):
    """No process sees the death, since a console would store its loss for the others."""
    scene.stop_watching()
    scene.lab.fault("kill", "rg1")
    time.sleep(HOLD_S + 2)
    scene.begin_fault()
    scene.start_watching()


def knows_no_loss(line, _facts):
    losses = [row["loss"] for row in line["mirrors"]]
    require([(loss["known"], loss["high"]) for loss in losses] == [(False, None)] * len(ORIGINS), f"the loss is {losses}")


def suspend(meanwhile):
    def cause(scene):
        for process in scene.processes:
            process.send_signal(signal.SIGSTOP)
        try:
            meanwhile(scene)
            time.sleep(HOLD_S + 3)
            scene.begin_fault()
        finally:
            for process in scene.processes:
                process.send_signal(signal.SIGCONT)
    return cause


def wakes_blind(history):
    require(verdict(history.during[0], "rg1") == "BLIND", f"after the pause, rg1 is {verdict(history.during[0], 'rg1')} at first")


# ---- single servers ----

def kill_servers(count):
    """The meta leader is the last choice."""
    def cause(scene):
        leaders, _ = scene.lab.meta_leaders()
        scene.facts["killed"] = sorted(scene.lab.names("rg1"), key=lambda name: name in leaders)[:count]
        for name in scene.facts["killed"]:
            scene.lab.fault("kill", "rg1/" + name)
    return cause


def names_killed_servers(line, facts):
    silent = servers_of_rg1(line, "STALE", "DOWN")
    require(silent == set(facts["killed"]), f"{facts['killed']} were killed, but {silent} are shown as silent")


def still_replicates(line, _facts):
    require(set(mirror_states(line)) == {"CAUGHT UP"} and set(links(line).values()) == {"UP"} and line["exit_code"] == 1 and
            verdict(line, "rg2") == verdict(line, "rg3") == "OK", f"status says {line['summary']}; {mirror_states(line)}; {links(line)}")


def names_stream_quorum(line, _facts):
    text = f"{region(line, 'rg1')['reason']}; {line['next']['text']}; {line['summary']}"
    require("quorum" in text or "accept writes" in text, f"the streams' lost quorum is not named: {text}")


def servers_killed(name, title, count, final=(), allowed=DEGRADED, **more):
    def are_silent(line):
        return verdict(line, "rg1") == "DEGRADED" and len(servers_of_rg1(line, "STALE", "DOWN")) == count
    return Situation(name, title, kill_servers(count), START,
                     [Stage("DEGRADED", rg1_is("DEGRADED"), 5), Stage("the servers are named", are_silent, 7)],
                     final=[names_killed_servers, *final], allowed=allowed, ok_until_s=5, **more)


def move_meta_leader(scene, to):
    def has_arrived():
        scene.saved["leader"] = next((name for name in scene.lab.meta_leaders()[0] if name.startswith(to)), None)
        if not scene.saved["leader"]:
            scene.request("META.LEADER.STEPDOWN", {"placement": {"cluster": to}}, user="sys")
            time.sleep(1)
        return scene.saved["leader"]
    scene.say.wait(f"the meta leader is in {to}", has_arrived, 30)
    scene.watch.wait("status names the meta leader", lambda line: line["meta"]["leader"] == scene.saved["leader"], 20)


def wait_for_true_leader(scene):
    scene.watch.wait("status names the server that reports itself as the meta leader",
                     lambda line: line["meta"]["leader"] in scene.lab.meta_leaders()[0], 30)


def freeze_own_server(scene):
    """The server of rg1 to which the oldest farshore process is connected."""
    _, name = min((client["start"], name) for name in scene.lab.names("rg1") for client in scene.lab.get(name, "/connz")["connections"]
                  if client.get("name") == "farshore view")
    scene.facts["killed"] = [name]
    scene.lab.fault("stop", "rg1/" + name)


def two_servers_respond(line):
    ages = sorted(row["age_ms"] for row in line["servers"] if row["region"] == "rg1")
    return ages[1] < 1500 and ages[2] > 2500


def has_reconnected(line):
    return len(servers_of_rg1(line, "DOWN")) == 1 and len(servers_of_rg1(line, "UP")) == 2 and region(line, "rg1")["via"] == "rg1"


def other_servers_stay_up(history):
    states = {server_state(line, row["name"]) for line in history.during for row in line["servers"]
              if row["name"] not in history.facts["killed"]}
    require(states <= {"UP", "STALE"}, f"the other servers were {states}")


ALL_SHUT_DOWN = Stage("all servers are GONE", lambda line: len(servers_of_rg1(line, "GONE")) == 3, SEEN_S)

SITUATIONS = [
    outage("kill", "rg1 is killed with the meta leader, and returns", faults("kill rg1"), START, final=[advises_fence, shows_survivors],
           history=[forgets_dead_leader, counts_no_dead_peer, advises_nudge, check_knows_no_lag],
           prepare=lambda scene: move_meta_leader(scene, "rg1"), measure=wait_for_true_leader),
    outage("term", "rg1 is shut down", faults("term rg1"), START, suspect_s=1, stages=[ALL_SHUT_DOWN], final=[shows_shutdown],
           advice="fail over to rg2: the failover fences rg1"),
    # Open gateways count what they have received, and the last of it is dated by the next poll.
    outage("frozen", "rg1 is frozen", faults("stop rg1"), faults("cont rg1"), down_s=HOLD_S + 2, final=[advises_fence]),
    outage("black-hole", "all packets of rg1 are dropped", faults("stall here-rg1", "stall rg2-rg1", "stall rg3-rg1"),
           faults("heal here-rg1", "heal rg2-rg1", "heal rg3-rg1"), down_s=HOLD_S + 2, final=[advises_fence]),
    loss("loss-frozen", "the loss when rg1 freezes", faults("stop rg1"), faults("cont rg1"), final=[advises_fence]),
    loss("loss-short-stall", "the loss when rg1 dies right after its link stalls", faults("kill rg1"), faults("heal rg1-rg2", "start rg1"),
         prepare=stall_for(0)),
    loss("loss-long-stall", "the loss when rg1 dies 2 s after its link stalls", faults("kill rg1"), faults("heal rg1-rg2", "start rg1"),
         prepare=stall_for(2), final=[has_lost_some], preparing=DEGRADED),
    without_arbiter("two-killed", advice=("fail over to rg2", "rescue the JetStream quorum")),  # the latter in older recordings
    without_arbiter("two-killed-2.9", advice="", server="2.9"),
    Situation("late", "farshore starts during an outage", start_in_outage, START,
              [Stage("UNKNOWN or SUSPECT", rg1_is("UNKNOWN", "SUSPECT"), SEEN_S), Stage("DOWN", rg1_is("DOWN"), HOLD_S + 2.5)],
              final=[knows_no_loss], allowed=frozenset({"UNKNOWN", "SUSPECT", "DOWN"}), ok_until_s=0, others=ALIVE | {"UNKNOWN"},
              own_link=ALIVE | {"UNKNOWN"}, dwell_s=1),
    Situation("suspended", "farshore is suspended", suspend(nothing), nothing,
              [Stage("BLIND", rg1_is("BLIND"), 1.5), Stage("OK", are_ok, HOLD_S + 10)], history=[wakes_blind],
              allowed=ALIVE | UNSURE, others=ALIVE | UNSURE, own_link=ALIVE | UNSURE, dwell_s=1),
    Situation("suspended-dead", "rg1 dies while farshore is suspended", suspend(faults("kill rg1")), START,
              [Stage("BLIND", rg1_is("BLIND"), 1.5), Stage("SUSPECT", rg1_is("SUSPECT"), 8), Stage("DOWN", rg1_is("DOWN"), HOLD_S + 8)],
              history=[wakes_blind], allowed=UNSURE | {"SUSPECT", "DOWN"}, ok_until_s=0, others=ALIVE | UNSURE, own_link=ALIVE | UNSURE,
              dwell_s=1),
    servers_killed("one-node", "one server of three is killed", 1, [still_replicates], advice="repair rg1"),
    servers_killed("two-nodes", "two servers of three are killed", 2, [names_stream_quorum]),
    Situation("nats-gone", "all servers are killed, but the application responds", kill_servers(3), START,
              [Stage("SUSPECT", rg1_is("SUSPECT"), 7)], allowed=DEGRADED | {"SUSPECT"}, ok_until_s=5),
    Situation("leader-rg2", "the meta leader is killed in rg2", lambda scene: scene.lab.fault("kill", "rg2/" + scene.saved["leader"]),
              faults("start rg2"), [Stage("rg2 is DEGRADED", lambda line: verdict(line, "rg2") == "DEGRADED", 6)],
              prepare=lambda scene: move_meta_leader(scene, "rg2"), measure=wait_for_true_leader, history=[forgets_dead_leader],
              allowed=DEGRADED, dwell_s=1),
    Situation("own-server-frozen", "the server behind farshore's connection freezes", freeze_own_server, faults("cont rg1"),
              [Stage("the other two servers respond", two_servers_respond, 8), Stage("farshore uses another server", has_reconnected, 20)],
              final=[names_killed_servers], history=[other_servers_stay_up], allowed=DEGRADED | {"UNKNOWN", "UNREACHABLE-FROM-HERE"},
              dwell_s=2),
]
