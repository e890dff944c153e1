"""The error of the projected data transfer, against what a proxy between the gateways counted.

Usage: transfer_accuracy.py FARSHORE

Each line gives the error of the projection, and that of the servers' counters alone. A figure that is not marked as rough
must be within 5 %, and a rough one within the error that the screen states.
"""
import json
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration" / "transfer"))
from transfer import DAY_S, Json, judge, judge_pair, mirrored_pair

import labs
from servers import server_path

LAB_WINDOW_S = 180  # the proxy also counts the handshakes, some 10 kB for each connection, which are not projected
LONG_SUBJECT = "orders.eu-central.tenant-4711.created.v2"
# subject, payload bytes, messages a second, messages at a time
TRAFFIC = {"16B": ("orders.created", 16, 500, 1), "16B-bursts": ("orders.created", 16, 5000, 50),
           "16B-long-subject": (LONG_SUBJECT, 16, 500, 1), "512B-long-subject": (LONG_SUBJECT, 512, 500, 1),
           "1kB": ("orders.created", 1000, 500, 1), "64kB": ("orders.created", 65536, 20, 1)}


def status(config: str) -> Json:
    done = subprocess.run([sys.argv[1], "--config", config, "status", "--json"], text=True, check=False, timeout=120,
                          capture_output=True)
    if not done.stdout:
        raise labs.Failure(f"status: exit {done.returncode}: {done.stderr}")
    return json.loads(done.stdout)


def in_lab(say: labs.Say, *options: str) -> None:
    """One `status` against the proxy's mean rate since the gateways connected. The proxy would also count the connections of watchers."""
    with labs.Lab(sys.argv[1], server_path(), say, "--no-gate", *options, has_observer=True) as lab:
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


def sizes(has_tls: bool) -> None:
    for name, traffic in TRAFFIC.items():
        pair = mirrored_pair(has_tls)
        try:
            pair.publish(*traffic, seconds=12)
            pair.wait_for_mirror()
            judge_pair(labs.Say(name + (" with TLS" if has_tls else "")), pair, status(pair.farshore_config()))
        finally:
            pair.servers.end()


if __name__ == "__main__":
    sizes(has_tls=False)
    sizes(has_tls=True)
    in_lab(labs.Say("lab"))
    in_lab(labs.Say("lab in operator mode"), *labs.PRODUCTION)
