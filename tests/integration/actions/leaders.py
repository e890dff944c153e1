#!/usr/bin/env python3
"""Other leaders: mirrors that sleep are woken, and the meta leader goes where it is asked to.

usage: leaders.py FARSHORE

`farshore run leader` moves the meta leader into each region, and sends nothing when it is there already. `farshore run relieve` then
moves every leader off one server. Last, rg1 is killed and returns after 20 s, which leaves its mirrors in back-off.
`farshore run nudge` must reconnect them all.
"""
import sys
import time

from labs import ORIGINS, Lab, Say
from servers import server_path

FARSHORE = sys.argv[1]
AWAY_S = 20
FRESH_NS = 1500 * 10 ** 6  # a healthy mirror hears something each second
say = Say("leaders")


def run(lab, *words):
    """A run that must be DONE. Returns the outcome of each step."""
    last = lab.json("run", *words, "--reason", "a test")
    say.check(last["returncode"] == 0 and last["result"] == "DONE", f"{' '.join(words[:3])}: {last.get('text') or last['stderr']}")
    return {line["step"]: line["outcome"] for line in last["lines"] if "step" in line}


def leader_region(lab):
    """Where the one server is that calls itself meta leader; None: none does, or several do."""
    leaders, _ = lab.meta_leaders()
    return lab.nodes[leaders.pop()]["region"] if len(leaders) == 1 else None


def check_leader(lab):
    for region in ("rg1", "rg2", "rg3", "rg2"):
        steps = run(lab, "leader", "--to", region, "--confirm", "leader %s 0" % region)
        say.check(steps == {"leader": "OK"}, "its one step is OK: %s" % steps)
        say.check(leader_region(lab) == region, "the meta leader is in %s" % region)
    leaders, _ = lab.meta_leaders()
    run(lab, "leader", "--to", "rg2", "--confirm", "leader rg2 0")
    say.check(lab.meta_leaders()[0] == leaders, "%s is there already, and leads on" % leaders)


def led_by(lab, server):
    """The replicated streams and consumers that the server leads, by its own report."""
    report = lab.get(server, "/jsz?accounts=true&streams=true&consumers=true")
    streams = [row for account in report.get("account_details") or [] for row in account.get("stream_detail") or []]
    rows = streams + [row for stream in streams for row in stream.get("consumer_detail") or []]
    return {row["name"] for row in rows if row.get("cluster", {}).get("leader") == server and row["cluster"].get("replicas")}


def check_relieve(lab):
    """The meta leader's server is in rg2, as are the lock and the journal. Those of rg1 lead the consumers."""
    for server in (*lab.meta_leaders()[0], *lab.names("rg1")[:2]):
        before = led_by(lab, server)
        steps = run(lab, "relieve", server, "--confirm", "relieve " + server)
        say.check(set(steps.values()) == {"OK"}, f"its {len(steps)} steps are OK")
        say.check(not led_by(lab, server) and server not in lab.meta_leaders()[0], f"{server} led {sorted(before)}, and leads nothing now")


def origins(lab):
    """The last sequences that the origins' leaders tell; {} until all have one."""
    rows = lab.leading("rg1")
    return {name: rows[name]["state"]["last_seq"] for name in ORIGINS.values()} if set(ORIGINS.values()) <= set(rows) else {}


def hear(lab, least):
    """The mirrors that heard their origins lately, and have what those had then."""
    rows = lab.leading("rg2")
    return {name for name, origin in ORIGINS.items() if name in rows and rows[name]["state"]["last_seq"] >= least[origin]
            and 0 <= rows[name]["mirror"]["active"] < FRESH_NS}


def check_nudge(lab):
    lab.fault("kill", "rg1")
    time.sleep(AWAY_S)
    lab.fault("start", "rg1")
    least = {}
    say.wait("the origins have leaders", lambda: least.update(origins(lab)) or least, 60)
    say.check(not hear(lab, least), "every mirror is in back-off")
    steps = run(lab, "nudge", "--confirm", f"nudge lab rg2 {len(ORIGINS)}")
    say.check(any("nudge." + name in steps for name in ORIGINS) and set(steps.values()) == {"OK"}, f"its steps are OK: {steps}")
    say.wait("all mirrors have caught up", lambda: hear(lab, least) == set(ORIGINS), 5)


def main():
    with Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "10") as lab:
        lab.streams("rg2", ORIGINS)
        check_leader(lab)
        check_relieve(lab)
        check_nudge(lab)


if __name__ == "__main__":
    main()
