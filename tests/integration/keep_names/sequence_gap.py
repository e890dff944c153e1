#!/usr/bin/env python3
"""Readers that were ahead of the mirror skip nothing after a failover, because it leaves a gap in the sequences.

Usage: sequence_gap.py FARSHORE STOP_AT

A nats.go KV watcher and an ordered consumer get 5 messages that the standby lacks, and then 8 new ones. The control turns the gap off.
"""
import json
import os
import pathlib
import signal
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "domains"))

import parts  # noqa: E402
from checks import check, retry  # noqa: E402
from deployment import ACCOUNT, BUCKET, Apps, Deployment  # noqa: E402
from gate import start_after_gates  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from leaf_deployment import Domains, require_domains  # noqa: E402
from operator_mode import write_private  # noqa: E402
from servers import TERM, server_version  # noqa: E402
from shared import Cases  # noqa: E402

ORIGINS = {
    "KV_LIVE": {"subjects": ["$KV.LIVE.>"], "max_msgs_per_subject": 64, **BUCKET},
    "FEED": {"subjects": ["feed.>"]},
    # No reader and no later write, so its gap stays at its end. It is full, so a marker has no space.
    "KV_IDLE": {"subjects": ["$KV.IDLE.>"], "max_msgs_per_subject": 1, "max_msgs": 3, **BUCKET},
    "PLAIN": {"subjects": ["plain.>"]},
}
KINDS = {
    "FULL": {"subjects": ["full.>"], "max_msgs": 20, "max_bytes": 1000, "max_msg_size": 128},
    "MEMORY": {"subjects": ["memory.>"], "storage": "memory"},
    "NEWS": {"subjects": ["news.>"], "retention": "interest"},
    "ECHO": {"subjects": ["echo.>"], "republish": {"src": ">", "dest": "heard.>"}},
    "AUDIT": {"subjects": ["audit.>"], "deny_purge": True, "deny_delete": True},
    "SEALED": {"subjects": ["sealed.>"]},  # after its writes
    "OBJ_FILES": {"subjects": ["$O.FILES.C.>", "$O.FILES.M.>"], **BUCKET},
}
READERS = {"watch:LIVE": "$KV.LIVE.a", "ordered:FEED": "feed.a"}
IDLE = ["$KV.IDLE.a", "$KV.IDLE.b", "$KV.IDLE.c"]
OLD, TAIL, NEW = ([f"{word}{number}" for number in range(count)] for word, count in (("old", 20), ("tail", 5), ("new", 8)))
LEAST_GAP = 1000
WAIVE = ["G4", "G13", "G60"]
REPLICAS = int(os.environ.get("REPLICAS", "1"))


def write(site, bodies, region):
    for subject in READERS.values():
        site.publish(subject, bodies, region)


def received(apps, client):
    return [json.loads(text) if text else "a marker" for text in apps.ids(client)]


def wait_for(apps, body):
    retry(f"{body} at each reader", lambda: all(body in received(apps, client) for client in READERS))


def last_seq(site, name, region="west"):
    return site.info(name, region)["state"]["last_seq"]


def wait_until_counted(site, names):
    retry("the observer's count of the readers", lambda: set(names) <= {
        line.get("stream") for line in site.stored_lines("applications") if line.get("name") == "ordered consumers"})


def start_readers(site, limit):
    settings = json.loads(pathlib.Path(site.config).read_text(encoding="utf-8"))
    settings["failover"].update({} if limit is None else {"max_sequence_gap": limit})
    write_private(site.config, json.dumps(settings))
    write(site, OLD, "east")
    for subject in (*IDLE, "plain.a"):
        site.publish(subject, ["old"], "east")
    site.add_consumer("KV_IDLE", "latecomer", deliver_policy="new")
    apps = Apps(site, "a", list(READERS), [site.apps_path, "-in-order"])
    site.children.append(apps.process)
    wait_for(apps, OLD[-1])
    site.wait_until_mirrored()
    site.wait_until_saved("latecomer")
    wait_until_counted(site, ("KV_LIVE", "FEED"))
    return apps


def lose_super_cluster(site, apps):
    """The readers sit out the run, because a watcher that meets the missing name starts over."""
    site.kill("west", TERM)
    site.wait_for_meta_leader()
    write(site, TAIL, "east")
    wait_for(apps, TAIL[-1])
    retry("the tail mirror's copy", lambda: last_seq(site, "FARSHORE_TAIL_FEED", "east") == len(OLD + TAIL))  # no gate's export is read
    apps.process.send_signal(signal.SIGSTOP)
    site.kill("east")
    site.start("west")
    site.wait_for_meta_leader()


def lose_domain(site, apps):
    """The readers reconnect at once, and wait on the mirror while it gets its markers."""
    site.stall_link()
    write(site, TAIL, "east")
    wait_for(apps, TAIL[-1])
    site.lose("east")
    retry("the readers on the mirrors", lambda: all(site.info(name)["state"]["consumer_count"] for name in ("KV_LIVE", "FEED")))


def gives_all_a_gap(site):
    return not isinstance(site, Domains) and server_version() >= (2, 12)


def fail_over_after_kill(site, stop_at):
    """The first run dies before it purges its markers. Another machine finishes."""
    plan = site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
    gaps = {row["stream"]: row["sequence_gap"] for row in plan["streams"] if "sequence_gap" in row}
    check("the streams with readers and the buckets get a gap, without a waiver",
          set(gaps) == {"KV_LIVE", "FEED", "KV_IDLE", *["PLAIN"] * gives_all_a_gap(site)} and "G35" not in plan["confirm"], plan)
    check("the plan shows the gap", "sequences, which delay its writes by about" in site.farshore("plan", "failover", "--verbose").stdout)
    killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": f"STREAM.PURGE.FEED{site.suffix}", "FS_STOP_WHERE": "before", "FS_STOP_SKIP": "1",
              "XDG_STATE_HOME": os.path.join(site.dir, "killed")}
    # Before 2.12, a stream that is killed in its restore can only be resumed on the same machine.
    alone = ("--parallel", "1") if server_version() < (2, 12) else ()
    result = site.act("failover", env=killer, waive=WAIVE, retry_on=AFTER_LOSS + AFTER_RESTART, run_options=alone)
    state = site.info("FEED" + site.suffix)["state"]
    check("a run is killed with markers in the stream", result["returncode"] == -9 and state["messages"] > 1000, (result, state))
    site.expire_lock()
    site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS + AFTER_RESTART)
    added = 2 if gives_all_a_gap(site) else 1  # the marker of `align`, and the newest message
    check("the second run does not enlarge the gap", 0 <= last_seq(site, "FEED") - state["last_seq"] <= added, site.info("FEED"))


def check_streams(site, when, region, idle_end):
    state, config = (site.info("KV_IDLE", region)[key] for key in ("state", "config"))
    check(f"the idle bucket has its values, its limit and its gap {when}",
          (state["messages"], config["max_msgs"]) == (3, 3) and state["last_seq"] >= idle_end, (state, config))
    consumer = site.ask("CONSUMER.INFO.KV_IDLE.latecomer", region=region)
    check(f"a consumer before the gap has its deliver policy {when}", consumer["config"]["deliver_policy"] == "new", consumer)
    check(f"a stream without readers has a gap only where all streams get one {when}",
          (last_seq(site, "PLAIN", region) > 1) == gives_all_a_gap(site))


def check_mirrors(site):
    def list_states():
        return {row["stream"]: row["state"] for row in site.json("status")["mirrors"]}

    retry("mirrors that are caught up", lambda: set(list_states().values()) == {"CAUGHT UP"}, 60)
    text = site.farshore("check", "--verbose").stdout
    check("no mirror seems to lack the sequences of a gap", "lacks the last" not in text and "had removed" not in text, text)


def play(site, stop_at, lose, limit):
    apps = start_readers(site, limit)
    lose(site, apps)
    if limit == 0:
        site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS + AFTER_RESTART)
    else:
        fail_over_after_kill(site, stop_at)
        idle_end = len(IDLE) + LEAST_GAP  # each process adds its own bound of the loss
        check_streams(site, "after the failover", "west", idle_end)
    write(site, NEW, "west")
    apps.process.send_signal(signal.SIGCONT)
    wait_for(apps, NEW[-1])
    for client in READERS:
        got = received(apps, client)
        later = got[got.index(TAIL[-1]) + 1:]
        if gives_all_a_gap(site) and later[0] == OLD[-1]:  # the newest replicated message has moved behind the gap
            del later[0]
        check(f"{client} skips 5 messages without a gap" if limit == 0 else f"{client} gets each new message, and nothing else",
              later == (NEW[len(TAIL):] if limit == 0 else NEW), got)
    apps.stop()
    if limit == 0:
        return
    site.kill("west")
    site.start("west")
    site.wait_for_meta_leader()
    check_streams(site, "after a restart", "west", idle_end)
    if isinstance(site, Domains):
        site.heal_link()
        site.bring_back("east")
    else:
        start_after_gates(site, site.regions["east"])
        site.wait_for_meta_leader()
    retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
    site.finish("failback", waive=["G13", "G37:*", "G63"], retry_on=AFTER_RESTART + ("G27",))
    check("the unreplicated messages follow the new ones", [json.loads(text) for text in site.payloads("FEED", "east")] == OLD + NEW + TAIL,
          site.payloads("FEED", "east"))
    # Across domains the failback promotes a new mirror, which ends at the last message. No reader of the idle bucket was ahead.
    check_streams(site, "after the failback", "east", len(IDLE) if isinstance(site, Domains) else idle_end)
    check_mirrors(site)
    idle_end = last_seq(site, "KV_IDLE", "east")
    site.wait_until_saved("latecomer")
    site.lose("east")
    site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS + AFTER_RESTART)
    check_streams(site, "after a second failover", "west", idle_end)
    check("the second failover keeps every message", [json.loads(text) for text in site.payloads("FEED")] == OLD + NEW + TAIL,
          site.payloads("FEED"))


def super_cluster(farshore, stop_at):
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    with Deployment(farshore, servers=REPLICAS, origins=ORIGINS) as site:
        play(site, stop_at, lose_super_cluster, None)


def domains(farshore, stop_at, limit=None):
    require_domains()
    with Domains(farshore, servers=REPLICAS, origins=ORIGINS) as site:
        play(site, stop_at, lose_domain, limit)


def kinds(site):
    """Each stream keeps its messages and its config, and no reader or durable consumer gets a marker."""
    names = [name for name in site.origins if name != "OBJ_FILES"]
    apps = Apps(site, "a", [client for name in names for client in (f"ordered:{name}", f"consume:{name}:worker")],
                [site.apps_path, "-in-order"])
    site.children.append(apps.process)
    retry("the readers", lambda: all(site.info(name, "east")["state"]["consumer_count"] >= 2 for name in names))
    for name in names:
        site.publish(name.lower() + ".a", OLD, "east")
    site.wait_until_mirrored()
    if "SEALED" in names:
        site.ask("STREAM.UPDATE.SEALED", {**site.info("SEALED", "east")["config"], "sealed": True, "description": "closed"}, "east")
    site.wait_until_saved("worker")
    wait_until_counted(site, names)
    configs = {name: site.info(name, "east")["config"] for name in site.origins}
    yield ["G23:*"]
    check("the plan names the stream that may lose its gap", isinstance(site, Domains) or any(
        "ECHO loses its gap" in row["text"] for row in site.plan("failover", retry_on=AFTER_LOSS)["guards"]))
    result = yield
    for name, config in configs.items():
        info = site.info(name)
        check(f"{name} has its config", all(info["config"].get(key) == config[key] for key in site.origins[name]), (info, config))
        if name not in ("AUDIT", "SEALED") and (name != "ECHO" or isinstance(site, Domains)):
            check(f"{name} has a gap", info["state"]["last_seq"] > 1000,
                  (info["state"], [line for line in result["lines"] if name in line.get("step", "")]))
    for name in {"FULL", "AUDIT", "SEALED"}.intersection(names):
        check(f"{name} has exactly its messages", site.payloads(name) == [json.dumps(body) for body in OLD], site.payloads(name))
    for name in set(names) - {"SEALED"}:
        site.publish(name.lower() + ".a", NEW)
    retry("the new messages", lambda: all(set(NEW) <= set(received(apps, client)) for client in apps.clients if "SEALED" not in client))
    # An ordered consumer comes back on its client's timer, which can fall between the pause of the others and the marker's purge.
    reported = {"ordered:" + name for name in names for line in result["lines"]
                if line.get("step", "").endswith(f".{name}_MIRROR") and "MAY HAVE GOT EMPTY MESSAGES" in line.get("text", "")}
    reached = {client for client in apps.clients if "a marker" in received(apps, client)}
    check("no client got a marker, except a new consumer that the run has reported", reached <= reported, (reached, reported))


def start_time(site):
    """The purge of the markers leaves a small stream with a block that has no time, and the server then finds no message by time."""
    small = {"subjects": ["$KV.SMALL.>"], "max_bytes": 2000, "max_msgs_per_subject": 5, **BUCKET}
    site.add_stream(ACCOUNT, "east", "KV_SMALL", **small)
    site.add_mirror("west", "KV_SMALL", "KV_SMALL", small)  # with its origin's name, it is promoted in place
    site.publish("$KV.SMALL.a", TAIL, "east")
    consumers = {"everything": {}, "filtered": {"filter_subject": "$KV.SMALL.a"}}
    for name, config in consumers.items():
        site.add_consumer("KV_SMALL", name, deliver_policy="by_start_time", opt_start_time="2020-01-01T00:00:00Z", **config)
    retry("the bucket's mirror", lambda: last_seq(site, "KV_SMALL") == len(TAIL))
    site.wait_until_saved(*consumers, "$KV.SMALL.")
    yield
    yield
    check("the bucket has a gap", last_seq(site, "KV_SMALL") > 1000, site.info("KV_SMALL"))
    for name in consumers:
        info = site.ask("CONSUMER.INFO.KV_SMALL." + name)
        check(f"the consumer {name} has its deliver policy", info["config"]["deliver_policy"] == "by_start_time", info)
        check(f"the consumer {name} has each message before it, and is not paused",
              (info["delivered"]["stream_seq"], info["num_pending"], info.get("paused", False)) == (0, len(TAIL), False), info)


def fail_over(site, *shared):
    with Cases(site, *shared) as cases:
        site.lose("east")
        cases.resume()
        cases.resume(site.finish("failover", waive=WAIVE + cases.waive, retry_on=AFTER_LOSS))


def kinds_in_super_cluster(farshore, _stop_at):
    with Deployment(farshore, origins={name: KINDS[name] for name in KINDS if name != "MEMORY" or server_version() >= (2, 12)}) as site:
        fail_over(site, kinds)


def only_durables(farshore, _stop_at):
    """Without other readers, each stream gets a gap too, and no worker gets a marker, although the copies serve them at once."""
    origins = {"PLAIN": ORIGINS["PLAIN"], "JOBS": {"subjects": ["jobs.>"], "retention": "workqueue"},
               **{name: KINDS[name] for name in ("NEWS", "MEMORY")}}
    if server_version() < (2, 12):
        print("before nats-server 2.12, only a stream with readers gets a gap: skipped")
        sys.exit(77)
    with Deployment(farshore, origins=origins) as site:
        clients = [f"consume:{name}:{'runner' if name == 'JOBS' else 'worker'}" for name in origins]
        apps = Apps(site, "a", clients, [site.apps_path, "-in-order"])
        site.children.append(apps.process)
        retry("the workers", lambda: all(site.info(name, "east")["state"]["consumer_count"] >= 1 for name in origins))
        for name in origins:
            site.publish(name.lower() + ".a", OLD, "east")
        site.wait_until_mirrored()
        site.wait_until_saved("worker")
        site.lose("east")
        site.finish("failover", waive=[*WAIVE, "G23:*"], retry_on=AFTER_LOSS)
        for name in origins:
            ack = site.publish(name.lower() + ".a", NEW[:1])
            check(f"{name} has a small gap", len(OLD) + 100 < ack["seq"] < LEAST_GAP, ack)
        retry("the new messages", lambda: all(NEW[0] in received(apps, client) for client in clients))
        check("no worker got a marker", not any("a marker" in received(apps, client) for client in clients), apps.results())


def kinds_in_domains(farshore, _stop_at):
    """Across domains, a failover leaves out a sealed stream."""
    require_domains()
    with Domains(farshore, origins={name: KINDS[name] for name in KINDS if name != "SEALED"}, suffix="_MIRROR") as site:
        fail_over(site, start_time, kinds)


def domains_control(farshore, stop_at):
    domains(farshore, stop_at, 0)


if __name__ == "__main__":
    for part in parts.select([super_cluster, domains, domains_control, kinds_in_super_cluster, only_durables, kinds_in_domains]):
        part(*sys.argv[1:3])
