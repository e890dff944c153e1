#!/usr/bin/env python3
"""`farshore run failover` in real labs: a region dies under load, and every acknowledged message is accounted for.

usage: failover.py FARSHORE STOP_AT [--rows NAME,...]

STOP_AT is the library of stop_at.c. The fast cut plays one failover and a few interruptions with the newest
server; FARSHORE_TEST_CUT=full plays every row with every server. The labs are in operator mode, with TLS and two
accounts; only the row "stops" has passwords and one account.
"""
import failover_disk
import failover_fields
import failover_loss
import failover_parallel
import failover_refused
import failover_rescue
import failover_restore
import failover_stops
import failover_verbs
import plays
from labs import PRODUCTION

STOPS_STREAMS = failover_stops.FEW + 2 * failover_parallel.GROUP


def play_stops(scene):
    streams = failover_stops.dead_streams(scene, STOPS_STREAMS)
    failover_stops.play(scene, streams)
    failover_parallel.play_few(scene, streams)


def rows():
    """Name, options of its lab, has it an observer, what is done, is it in the fast cut."""
    return [
        ("kill", [*PRODUCTION, "--rate", "0"], True, failover_loss.kill, True),
        ("term", [*PRODUCTION, "--rate", "0"], True, failover_loss.term, False),
        ("late", [*PRODUCTION, "--rate", "0"], True, failover_loss.late, False),
        ("refused", [*PRODUCTION, "--rate", "100"], False, failover_refused.play, False),
        ("stops", ["--rate", "0", "--streams", str(STOPS_STREAMS)], True, play_stops, True),
        ("faults", [*PRODUCTION, "--rate", "0", "--streams", str(failover_stops.FEW)], True, failover_stops.play_faults, False),
        ("kills", [*PRODUCTION, "--rate", "0", "--streams", str(failover_stops.MANY)], True, failover_stops.play_kills, False),
        ("parallel", [*PRODUCTION, "--rate", "0", "--streams", str(failover_parallel.MANY)], True, failover_parallel.play_kills, False),
        ("verbs", [*PRODUCTION, "--rate", "0", "--streams", str(failover_verbs.MANY)], True, failover_verbs.play, False),
        ("disk", [*PRODUCTION, "--rate", "0", "--streams", str(failover_disk.STREAMS)], True, failover_disk.play, False),
        ("fields", [*PRODUCTION, "--rate", "0"], True, failover_fields.play, False),
        ("restore", [*PRODUCTION, "--rate", "0", "--streams", "1"], True, failover_restore.play, False),
        ("rescue", [*PRODUCTION, "--rate", "0", "--streams", "1", "--topology", "3+3"], True, failover_rescue.play_kills, False),
        ("lapse", [*PRODUCTION, "--rate", "0", "--streams", "1", "--topology", "3+3"], True, failover_rescue.play_lapse, False),
    ]


if __name__ == "__main__":
    plays.main(rows(), 2)
