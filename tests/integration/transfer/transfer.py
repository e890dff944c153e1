"""The projected data transfer matches what a proxy between the gateways counted, also after they have reconnected.

Usage: transfer.py FARSHORE

tests/bench/transfer_accuracy.py measures the error for other payloads and for a whole lab.
"""
import os
import sys
import time
from typing import Any

import labs
from counted_pair import CountedPair

DAY_S = 86400
LIMIT = {False: 0.05, True: 0.30}  # by `rough`
Json = dict[str, Any]


def direction(line: Json, source: str, target: str) -> Json:
    return next((row for row in line["transfer"]["directions"] if (row["from"], row["to"]) == (source, target)), {})


def judge(say: labs.Say, row: Json, counted_day_bytes: float, is_strict: bool = False) -> None:
    error = row["day_bytes"] / counted_day_bytes - 1
    alone = row["payload_bytes"] * DAY_S * 1000 / row["window_ms"] / counted_day_bytes - 1
    say.check(abs(error) <= LIMIT[row["rough"] and not is_strict],
              f"{row['from']} > {row['to']}: {error:+.1%}{' rough' if row['rough'] else ''}, counters alone {alone:+.1%}, "
              f"{counted_day_bytes / 1e9:.2f} GB a day over {row['window_ms'] // 1000} s")


def mirrored_pair(has_tls: bool) -> CountedPair:
    os.environ["VIEW_PASSWORD"] = "view"
    pair = CountedPair(has_tls)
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


def main() -> None:
    """The counters start again twice, and the second connection sends more than the first."""
    say, pair = labs.Say("transfer"), mirrored_pair(has_tls=True)
    with labs.Watch(sys.argv[1], pair.farshore_config(), say) as watch:
        for number, seconds in enumerate((4, 8, 2)):
            if number > 0:
                pair.disconnect()
            pair.publish("orders.created", 2000, 200, 1, seconds)
            pair.wait_for_mirror()
            since = time.time() + 2  # a mirror may get messages twice, so their number does not say when all are counted
            line = watch.wait("a later report", lambda line, since=since: reported_at(line) >= since, 30)
        say.check(len(pair.sockets) >= 12, "the gateways have connected three times")
        row = judge_pair(say, pair, line)
        say.check(row["tls"] and abs(row["month_cost"] - row["month_bytes"] / 1e9 * 0.02) <= 1e-5, f"it has TLS and a cost: {row}")


if __name__ == "__main__":
    main()
