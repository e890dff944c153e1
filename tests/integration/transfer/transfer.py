"""The projected data transfer against what a proxy between the gateways counted.

Usage: transfer.py FARSHORE

Each line gives the error of the projection, and that of the servers' counters alone. A figure that is not marked as rough
must be within 5 %, and a rough one within the error that the screen states.
"""
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import labs
import parts
from counted_pair import CountedPair

DAY_S = 86400
LIMIT = {False: 0.05, True: 0.30}  # by `rough`
LAB_WINDOW_S = 180  # the proxy also counts the handshakes, some 10 kB for each connection, which are not projected
LONG_SUBJECT = "orders.eu-central.tenant-4711.created.v2"
# subject, payload bytes, messages a second, messages at a time
TRAFFIC = {"16B": ("orders.created", 16, 500, 1), "16B-bursts": ("orders.created", 16, 5000, 50),
           "16B-long-subject": (LONG_SUBJECT, 16, 500, 1), "512B-long-subject": (LONG_SUBJECT, 512, 500, 1),
           "1kB": ("orders.created", 1000, 500, 1), "64kB": ("orders.created", 65536, 20, 1)}
Json = dict[str, Any]


def status(config: str) -> Json:
    done = subprocess.run([sys.argv[1], "--config", config, "status", "--json"], text=True, check=False, timeout=120,
                          capture_output=True)
    if not done.stdout:
        raise labs.Failure(f"status: exit {done.returncode}: {done.stderr}")
    return json.loads(done.stdout)


def direction(line: Json, source: str, target: str) -> Json:
    return next((row for row in line["transfer"]["directions"] if (row["from"], row["to"]) == (source, target)), {})


def judge(say: labs.Say, row: Json, counted_day_bytes: float, is_strict: bool = False) -> None:
    error = row["day_bytes"] / counted_day_bytes - 1
    alone = row["payload_bytes"] * DAY_S * 1000 / row["window_ms"] / counted_day_bytes - 1
    say.check(abs(error) <= LIMIT[row["rough"] and not is_strict],
              f"{row['from']} > {row['to']}: {error:+.1%}{' rough' if row['rough'] else ''}, counters alone {alone:+.1%}, "
              f"{counted_day_bytes / 1e9:.2f} GB a day over {row['window_ms'] // 1000} s")


def in_lab(server: str, say: labs.Say, *options: str) -> None:
    """One `status` against the proxy's mean rate since the gateways connected. The proxy would also count the connections of watchers."""
    with labs.Lab(sys.argv[1], server, say, "--no-gate", *options, has_observer=True) as lab:
        connected = min(labs.moment(lab.get(node, "/gatewayz")["outbound_gateways"]["rg2"]["connection"]["start"])
                        for node in lab.names("rg1"))

        def rates() -> dict[tuple[str, str], float]:
            ways, age_s = lab.status()["ways"], time.time() - connected
            return {(way[source], way[target]): way[f"bytes_{source}{target}"] / age_s
                    for way in ways for source, target in ("ab", "ba")}

        time.sleep(max(0.0, connected + LAB_WINDOW_S - time.time()))
        before, line, after = rates(), status(lab.config), rates()
        total = 0.0
        for row in line["transfer"]["directions"]:
            key = row["from"], row["to"]
            counted = (before[key] + after[key]) / 2 * DAY_S
            judge(say, row, counted, is_strict=key == ("rg1", "rg2"))  # the direction of the mirrors
            total += counted
        error = line["transfer"]["day_bytes"] / total - 1
        say.check(len(line["transfer"]["directions"]) == 6 and abs(error) <= 0.05, f"all six directions: {error:+.1%}")


def lab_default(server: str, say: labs.Say) -> None:
    in_lab(server, say)


def lab_operator(server: str, say: labs.Say) -> None:
    in_lab(server, say, *labs.PRODUCTION)


def mirrored_pair(server: str, has_tls: bool) -> CountedPair:
    pair = CountedPair(server, has_tls)
    pair.add_stream("east", "ORDERS", subjects=["orders.>"])
    pair.add_stream("west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
    return pair


def reported_at(line: Json) -> float:
    """When east last reported its connection; 0 before that."""
    row = direction(line, "east", "west")
    return labs.wall(line) - row["age_ms"] / 1000 if row else 0.0


def judge_pair(say: labs.Say, pair: CountedPair, line: Json) -> Json:
    """The publisher has stopped, so the bytes are compared, and the window separately."""
    row = direction(line, "east", "west")
    judge(say, row, pair.sent["east"] * DAY_S * 1000 / row["window_ms"])
    window_s = reported_at(line) - pair.connected_at
    say.check(abs(row["window_ms"] / 1000 - window_s) <= 3, f"the window is the proxy's {window_s:.0f} s")
    return row


def sizes(server: str, say: labs.Say, has_tls: bool = False) -> None:
    for name, traffic in TRAFFIC.items():
        pair = mirrored_pair(server, has_tls)
        try:
            pair.publish(*traffic, seconds=12)
            pair.wait_for_mirror()
            row = judge_pair(labs.Say(f"{say.name} {name}"), pair, status(pair.farshore_config()))
            if row["tls"] != has_tls or abs(row["month_cost"] - row["month_bytes"] / 1e9 * 0.02) > 1e-5:
                raise labs.Failure(f"TLS or the cost is wrong: {row}")
        finally:
            pair.servers.end()


def sizes_tls(server: str, say: labs.Say) -> None:
    sizes(server, say, has_tls=True)


def reconnects(server: str, say: labs.Say) -> None:
    """The counters start again twice, and the second connection sends more than the first."""
    pair = mirrored_pair(server, False)
    with labs.Watch(sys.argv[1], pair.farshore_config(), say) as watch:
        for number, seconds in enumerate((4, 8, 2)):
            if number > 0:
                pair.disconnect()
            pair.publish("orders.created", 2000, 200, 1, seconds)
            pair.wait_for_mirror()
            since = time.time() + 2  # a mirror may get messages twice, so their number does not say when all are counted
            line = watch.wait("a later report", lambda line, since=since: reported_at(line) >= since, 30)
        say.check(len(pair.sockets) >= 12, "the gateways have connected three times")
        judge_pair(say, pair, line)
    pair.servers.end()


def main() -> None:
    os.environ["VIEW_PASSWORD"] = "view"
    plays: list[Callable[[str, labs.Say], None]] = [lab_default, lab_operator, sizes, sizes_tls, reconnects]
    for play, server in parts.select([(play, server) for server in labs.nats_servers() for play in plays]):
        play(server, labs.Say(f"{play.__name__} {os.path.basename(server)}"))


if __name__ == "__main__":
    main()
