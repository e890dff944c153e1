#!/usr/bin/env python3
"""After a failover that keeps names, each kind of consumer accepts its own config again, and gets exactly its remaining messages.

Usage: consumers.py FARSHORE
"""
import collections
import datetime
import sys

from checks import check
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS
from matrix_client import Connection
from servers import server_version

# Each stream gets the messages 1 to 20, then its consumers, then 21 to 30. Odd messages are on .odd, the others on .even.
# A consumer takes some messages and acknowledges the first ones of them; `rest` is what it must get after the failover.
Row = collections.namedtuple("Row", "config takes acks rest since keeps_from", defaults=[(2, 10), (2, 10)])
NEW, LAST, MEMORY = {"deliver_policy": "new"}, {"deliver_policy": "last"}, {"mem_storage": True}


def after(floor, step=1):
    return list(range(floor + 1, 31, step))


def table(stream):
    def push(name):
        return {"deliver_subject": f"push.{stream}.{name}", "max_ack_pending": 1}
    odd = {"filter_subject": f"{stream}.odd"}
    return {
        "all": Row({}, 7, 5, after(5)),
        "new": Row(NEW, 4, 2, after(22)),
        "new-idle": Row(NEW, 0, 0, after(20)),
        "new-unacked": Row(NEW, 4, 0, after(20)),
        "new-filtered-unacked": Row({**NEW, **odd}, 3, 0, after(20, 2)),
        "new-done": Row(NEW, 10, 10, []),
        "new-ack-all": Row({**NEW, "ack_policy": "all"}, 4, 3, after(23)),
        "new-ack-none": Row({**NEW, "ack_policy": "none"}, 4, 0, after(24)),
        "new-single": Row({**NEW, "num_replicas": 1}, 2, 2, after(22)),
        "new-double": Row({**NEW, "num_replicas": 2, "inactive_threshold": 3600 * 10**9}, 2, 2, after(22)),
        "new-push": Row({**NEW, **push("new")}, 3, 2, after(22)),
        "new-" + "long" * 30: Row(NEW, 1, 1, after(21)),
        "last": Row(LAST, 3, 3, after(22)),
        "last-unacked": Row({**LAST, **odd}, 2, 0, after(18, 2)),
        "per-subject": Row({"deliver_policy": "last_per_subject", "filter_subject": f"{stream}.>"}, 4, 4, after(22), keeps_from=(2, 12)),
        "sequence-unacked": Row({"deliver_policy": "by_start_sequence", "opt_start_seq": 12}, 3, 0, after(11)),
        "time": Row({"deliver_policy": "by_start_time", "opt_start_time": "2020-01-01T00:00:00Z", **push("time")}, 4, 3, after(3)),
        "push": Row({**push("all"), "deliver_group": "g", "flow_control": True, "idle_heartbeat": 10**9}, 6, 5, after(5)),
        "original": Row({"replay_policy": "original"}, 25, 25, after(25)),
        "pinned": Row({"priority_groups": ["g"], "priority_policy": "pinned_client"}, 3, 3, after(3), since=(2, 11)),
        "paused": Row(NEW, 2, 2, after(22), since=(2, 11)),
        "new-memory": Row({**NEW, **MEMORY}, 3, 3, after(23), keeps_from=(2, 12)),
        "push-memory": Row({**push("memory"), **MEMORY}, 4, 3, after(3), keeps_from=(2, 14)),
        "new-push-memory": Row({**NEW, **push("both"), **MEMORY}, 3, 2, after(22), keeps_from=(2, 15)),
    }


def declare(connection, stream, name, row):
    config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 600 * 10**9, **row.config}
    if config["ack_policy"] == "none":
        del config["ack_wait"]
    return connection.api(f"CONSUMER.DURABLE.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})


def fill(connection, stream, first, last):
    for seq in range(first, last + 1):
        ack = connection.request(f"{stream}.{'odd' if seq % 2 else 'even'}", "x")
        assert ack and ack.get("seq") == seq, ack


def prepare(site, stream, rows):
    """Returns each consumer's CONSUMER.INFO."""
    east = Connection(site.client(ACCOUNT, "east"))
    fill(east, stream, 1, 20)
    infos = {name: declare(east, stream, name, row) for name, row in rows.items()}
    fill(east, stream, 21, 30)
    for name, row in rows.items():
        if row.takes:
            assert len(east.consume(infos[name], row.takes, row.acks)) == row.takes, name
    if "paused" in rows:
        east.api(f"CONSUMER.PAUSE.{stream}.paused", {"pause_until": "2200-01-01T00:00:00Z"})
    if stream == "TRIMMED":  # its copy begins with one replica
        east.api(f"STREAM.PURGE.{stream}_MIRROR", {"seq": 3})
    east.close()
    return infos


def verify(site, stream, rows, before, warnings):
    west = Connection(site.client(ACCOUNT, "west"))
    for name, row in rows.items():
        info = west.api(f"CONSUMER.INFO.{stream}.{name}")
        is_kept = server_version() >= row.keeps_from
        is_named = any(name in text.replace(",", " ").replace(":", " ").split() for text in warnings if stream in text)
        may_change = not is_kept or name == "new-push-memory"  # if its stream cannot begin with one replica
        check(f"{stream} {name[:30]}: G25 names it only if its policy may change", is_named == may_change, warnings)
        if is_kept:
            check(f"{stream} {name[:30]}: its config is unchanged", info["config"] == {**before[name]["config"], **(
                {"pause_until": "2200-01-01T00:00:00Z", "metadata": info["config"]["metadata"]} if name == "paused" else {})}, info)
            declare(west, stream, name, row)
        has_times = server_version() >= (2, 12) and (stream != "MEMORY" or server_version() < (2, 15))  # its snapshot has none
        if is_kept and has_times and row.config.get("deliver_policy") in ("new", "last"):
            times = [datetime.datetime.fromisoformat(each["created"][:19]) for each in (info, before[name])]
            check(f"{stream} {name[:30]}: its creation time is unchanged", times[0] == times[1], times)
        if name == "paused":
            west.api(f"CONSUMER.PAUSE.{stream}.{name}")
        got = west.consume(info, len(row.rest), len(row.rest))
        check(f"{stream} {name[:30]}: it gets the remaining messages", got == row.rest, got)
        # A filtered consumer's num_pending may be too high until a pull finds nothing.
        more = west.consume(info, 1, 0) if west.api(f"CONSUMER.INFO.{stream}.{name}")["num_pending"] else []
        check(f"{stream} {name[:30]}: it gets nothing else", not more, more)
    west.close()


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    tables = {"WHOLE": {name: row for name, row in table("WHOLE").items() if server_version() >= row.since and "memory" not in name},
              "MEMORY": {name: row for name, row in table("MEMORY").items()
                         if server_version() >= row.since and ("memory" in name or server_version() >= (2, 15))},
              "TRIMMED": {name: row for name, row in table("TRIMMED").items() if name in ("new", "new-double", "new-unacked", "push")}}
    with Deployment(sys.argv[1], servers=2, origins={name: {"subjects": [name + ".>"]} for name in tables}) as site:
        before = {stream: prepare(site, stream, rows) for stream, rows in tables.items()}
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        guards = site.plan("failover", retry_on=AFTER_LOSS)["guards"]
        warnings = [guard["text"] for guard in guards if guard["id"] == "G25" and guard["state"] == "WARN"]
        site.finish("failover", waive=["G4", "G23:*", "G25", "G33"], retry_on=AFTER_LOSS)  # G4 and G33: the purge of TRIMMED_MIRROR
        for stream, rows in tables.items():
            verify(site, stream, rows, before[stream], warnings)


main()
