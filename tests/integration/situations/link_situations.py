"""Situations in which the regions run, but a link, farshore's own network or the application fails or is slow."""
import itertools
import statistics
import time

from labs import ORIGINS, links, mirror_states, mirrors, region, verdict, wall
from region_situations import DEGRADED, UNSURE, move_meta_leader
from situation import ALIVE, Situation, Stage, are_ok, faults, nothing, readiness, require, rg1_is, step, verdicts

OK = frozenset({"OK"})
UNREACHABLE = "UNREACHABLE-FROM-HERE"
LOAD = ("--rate", "450")
HEAL = faults("heal rg1-rg2")
CUT_ALL, HEAL_ALL = (faults(f"{word} here-rg1", f"{word} rg2-rg1", f"{word} rg3-rg1") for word in ("cut", "heal"))


# ---- healthy ----

def mirrors_are(*states):
    """Another state is right only if the mirror's own server reported a pause, which the lab's links and disks also have."""
    def check(history):
        for before, line in itertools.pairwise(history.during):
            for name, row in mirrors(line).items():
                if row["state"] not in (*states, mirrors(before)[name]["state"]):
                    require(row["contact_age_ms"] >= {"BEHIND": 500, "STALLED": 1500}.get(row["state"], float("inf")),
                            f"{name} is {row['state']} after {row['contact_age_ms']} ms without contact")
    return check


def advises_no_repair(history):
    steps = {step(line) for line in history.during}
    require(not steps & {"reconnect", "repair link"}, f"the next steps are {steps}")


def hides_nothing_behind_server_lag(rows):
    shown, reported = (statistics.median(row[key] for row in rows) for key in ("lag_msgs", "server_lag"))
    require(shown > 20 and reported <= max(20, 0.2 * shown), f"the median lag is {shown}, and the server reports {reported}")


def shows_messages_in_flight(history):
    """Each direction takes 250 ms, and the server itself reports no lag."""
    rows = [row for line in history.since(2) for row in line["mirrors"]]
    hides_nothing_behind_server_lag(rows)
    in_flight = statistics.median(row["rate_per_s"] for row in rows) / 4
    wrong = [row["lag_msgs"] for row in rows if not 0.5 * in_flight <= row["lag_msgs"] <= 1.5 * in_flight]
    require(len(wrong) <= len(rows) / 10, f"{in_flight} messages are in flight, but the lag was {wrong}")


def measure_lag(scene):
    """By the servers' monitoring ports: [time, {mirror: lag}] for 10 s."""
    scene.facts["lags"] = []
    for _ in range(20):
        streams = {name: row["state"]["last_seq"] for place in ("rg1", "rg2") for name, row in scene.lab.leading(place).items()}
        scene.facts["lags"].append([round(time.time(), 1), {name: streams[origin] - streams[name] for name, origin in ORIGINS.items()}])
        time.sleep(0.5)


def shows_true_lag(history):
    """A line's samples are up to 1.5 s old. The slack is what the origin writes between two of the test's own."""
    lags = history.facts["lags"]
    lines = [line for line in history.during if lags[0][0] + 2 <= wall(line) <= lags[-1][0]]
    hides_nothing_behind_server_lag([row for line in lines for row in line["mirrors"]])
    for line, name in itertools.product(lines, ORIGINS):
        true, shown = [lag[name] for at, lag in lags if wall(line) - 2 <= at <= wall(line)], mirrors(line)[name]["lag_msgs"]
        require(min(true) - 120 <= shown <= max(true) + 120, f"at {line['time']} the lag of {name} is {shown}, but it was {true}")


def move_meta_leader_away(scene):
    move_meta_leader(scene, "rg3" if scene.last()["meta"]["region"] == "rg2" else "rg2")


def healthy(name, title, cause, repair, *history, stages=(), **more):
    return Situation(name, title, cause, repair, [*stages, Stage("OK", are_ok, 3)], history=[advises_no_repair, *history], others=OK,
                     own_link=OK, **more)


# ---- between the regions ----

def none_has_caught_up(line):
    return "CAUGHT UP" not in mirror_states(line)


def only_this_link_is_down(line):
    return {pair: state for pair, state in links(line).items() if state != "UP"} == {("rg1", "rg2"): "DOWN", ("rg2", "rg1"): "DOWN"}


def are_stalled(line):
    return mirror_states(line) == ["STALLED"] * len(ORIGINS)


def shows_stall(line, _facts):
    require(are_stalled(line) and line["exit_code"] >= 1, f"the mirrors are {mirror_states(line)}; the exit code is {line['exit_code']}")
    require(step(line) in ("repair link", "watch", "wait"), f"the next step is {line['next']}")


def sees_stall_before_gateways(history):
    first, last = next(filter(are_stalled, history.during)), history.during[-1]
    require(links(first)["rg2", "rg1"] == "UP", "the mirrors are STALLED only once the gateway is down")
    require(all(map(none_has_caught_up, history.since(history.age(first)))), "a mirror is CAUGHT UP during the stall")
    require(all(row["contact_age_ms"] >= mirrors(first)[name]["contact_age_ms"] + 2000 for name, row in mirrors(last).items()),
            "the age of the last contact does not grow")


def check_stops_at_stall(history):
    for name in ("fresh", "lag"):
        check = readiness(history.during[-1], name)
        require(check["result"] == "STOP" and "STALLED (APP/AGENTESE_MIRROR, APP/EVENTS_MIRROR): " in check["remedy"],
                f"check says {check}")


def warns_of_split_brain(next_step):
    def check(line, _facts):
        text = f"{line['next']['text']} {line['next']['cost']}".lower().replace("-", " ")
        require(step(line) == next_step and "split brain" in text, f"the next step is {line['next']}")
    return check


def isolate(scene):
    faults("cut rg1-rg2", "cut rg1-rg3")(scene)
    scene.watch.wait("PARTITION", rg1_is("PARTITION"), 8)


def remembers_partition(line, _facts):
    reason = region(line, "rg1")["reason"]
    require("cut off from the other regions before" in reason, f"the reason is: {reason}")


def flap(scene):
    for _ in range(8):
        for change in (CUT_ALL, HEAL_ALL):
            change(scene)
            time.sleep(4)
        if verdict(scene.last(), "rg1") == "FLAPPING":
            return


def waits_while_flapping(history):
    steps = {step(line) for line in history.during if verdict(line, "rg1") == "FLAPPING"}
    require(steps == {"wait"}, f"while rg1 is FLAPPING, the next steps are {steps}")


# ---- from farshore ----

def is_seen_through_others(line, _facts):
    rg1 = region(line, "rg1")
    require(rg1["via"] in ("rg2", "rg3") and rg1["servers_up"] == 3 and rg1["connection"] != "up" and
            any(row["class"] in ("B", "C") and row["says"] == "UP" for row in rg1["witnesses"]), f"rg1 is {rg1}")
    require(set(mirror_states(line)) == {"CAUGHT UP"} and step(line) == "reconnect", f"{mirror_states(line)}; next: {line['next']}")


def has_own_connection(line):
    return are_ok(line) and (region(line, "rg1")["via"], region(line, "rg1")["connection"]) == ("rg1", "up")


def blames_own_network(line, _facts):
    require((line["own_link"]["state"], line["exit_code"], step(line)) == ("BLIND", 3, "reconnect"), f"status says {line['summary']}")


# ---- the application ----

def names_application(line, _facts):
    failing = [row["name"] for row in region(line, "rg1")["witnesses"] if row["says"] in ("SICK", "SILENT")]
    require(any("api" in name for name in failing), f"the failing signals are {failing}")


def degraded(name, title, cause, repair, limit_s=5, stages=(), **more):
    return Situation(name, title, cause, repair, [*stages, Stage("DEGRADED", rg1_is("DEGRADED"), limit_s)], allowed=DEGRADED,
                     ok_until_s=limit_s, **more)


SITUATIONS = [
    healthy("calm", "nothing is wrong", nothing, nothing, mirrors_are("CAUGHT UP")),
    healthy("leader-moved", "the meta leader moves", move_meta_leader_away, nothing, mirrors_are("CAUGHT UP", "BEHIND"), dwell_s=3),
    healthy("slow-wan", "a round trip to the standby takes 500 ms", faults("delay rg1-rg2 500"), HEAL, mirrors_are("CAUGHT UP", "BEHIND"),
            shows_messages_in_flight, lab_options=LOAD, dwell_s=8),
    healthy("narrow-wan", "the link to the standby carries half of the load", faults("bandwidth rg1-rg2 150000"), HEAL,
            mirrors_are("CAUGHT UP", "BEHIND"), shows_true_lag, stages=[Stage("BEHIND", lambda line: "BEHIND" in mirror_states(line), 40)],
            measure=measure_lag, recovered=lambda line: set(mirror_states(line)) == {"CAUGHT UP"}, lab_options=LOAD, dwell_s=0),
    degraded("cut-link", "the link to the standby is cut", faults("cut rg1-rg2"), HEAL,
             stages=[Stage("both directions are DOWN", only_this_link_is_down, 3), Stage("no mirror is CAUGHT UP", none_has_caught_up, 3)],
             recovered=lambda line: are_ok(line) and set(links(line).values()) == {"UP"}, advice="repair the gateway between rg1 and rg2"),
    degraded("stall-link", "the link to the standby drops all packets", faults("stall rg1-rg2"), HEAL, 6,
             [Stage("no mirror is CAUGHT UP", none_has_caught_up, 3), Stage("STALLED", are_stalled, 5)], final=[shows_stall],
             history=[sees_stall_before_gateways, check_stops_at_stall], advice="repair the gateway between rg1 and rg2"),
    Situation("partition", "rg1 is cut off from the other regions", faults("cut rg1-rg2", "cut rg1-rg3"),
              faults("heal rg1-rg2", "heal rg1-rg3"), [Stage("PARTITION", rg1_is("PARTITION"), 5)],
              final=[warns_of_split_brain("repair link")], advice="repair the gateways of rg1", allowed=DEGRADED | {"PARTITION"},
              ok_until_s=5),
    Situation("partition-lost", "after a partition, farshore loses rg1 too", faults("cut here-rg1"), HEAL_ALL,
              [Stage("SUSPECT", rg1_is("SUSPECT"), 5)], prepare=isolate, final=[remembers_partition, warns_of_split_brain("wait")],
              advice="check rg1 from another network", allowed=DEGRADED | {"PARTITION", "SUSPECT"}, preparing=DEGRADED | {"PARTITION"},
              ok_until_s=0, dwell_s=8),
    Situation("flapping", "all links of rg1 are cut and healed every 4 s", flap, HEAL_ALL, [Stage("FLAPPING", rg1_is("FLAPPING"), 40)],
              history=[waits_while_flapping], allowed=DEGRADED | {"SUSPECT", "FLAPPING"}, others=ALIVE | {"FLAPPING"}, hold_s=10,
              dwell_s=0),
    Situation("here", "only farshore is cut off from rg1", faults("cut here-rg1"), faults("heal here-rg1"),
              [Stage(UNREACHABLE, rg1_is(UNREACHABLE), 5)], final=[is_seen_through_others], recovered=has_own_connection,
              advice="reconnect to rg1", allowed=DEGRADED | {UNREACHABLE}, ok_until_s=5),
    Situation("blind", "farshore is cut off from everything", faults("cut here-rg1", "cut here-rg2", "cut here-rg3", "control down"),
              faults("heal here-rg1", "heal here-rg2", "heal here-rg3", "control up"),
              [Stage("BLIND", lambda line: verdicts(line) == {"BLIND"}, 5)], final=[blames_own_network],
              advice="fix this machine's network", allowed=DEGRADED | UNSURE | {UNREACHABLE}, ok_until_s=5, others=ALIVE | UNSURE,
              own_link=ALIVE | {"BLIND"}),
    Situation("controls", "only the controls fail", faults("control down"), faults("control up"),
              [Stage("farshore's connection is DEGRADED", lambda line: line["own_link"]["state"] == "DEGRADED", 5)],
              recovered=lambda line: line["own_link"]["state"] == "OK", others=OK),
    degraded("app-503", "the application responds with 503", faults("app 503 rg1"), faults("app ok rg1"), final=[names_application],
             advice="repair rg1"),
    degraded("app-down", "the application is down", faults("app down rg1"), faults("app ok rg1"), final=[names_application],
             advice="repair rg1"),
]
