#!/usr/bin/env python3
"""`farshore run switchover` in real labs: streams and their mirrors change places, and nothing is lost.

usage: switchover.py FARSHORE STOP_AT [--rows NAME,...]

STOP_AT is the library of stop_at.c. The fast cut moves three streams of two accounts there and back under load, kills one run and stops
another; FARSHORE_TEST_CUT=full plays every row with every server, one lab at a time: seconds are measured.
Every lab is in operator mode, with TLS and two accounts.
"""
import failback_stops
import plays
import switchover_drops
import switchover_load
import switchover_parts
import switchover_refused
import switchover_same
import switchover_stops
from labs import PRODUCTION


def short(scene):
    """One of each."""
    streams = switchover_stops.begin(scene, 2)
    load = switchover_load.begin(scene)
    switchover_load.move_loaded(scene, load, switchover_load.THERE)
    switchover_load.move_loaded(scene, load, switchover_load.BACK)
    switchover_load.settle(scene, load, 1)
    switchover_stops.terminate(scene, streams)
    scene.say.check(switchover_stops.killed(scene, streams, '"kind":"outcome","step":"remove.', "before"),
                    "the origin was deleted, and nothing of it written down")


def rows():
    """Name, options of its lab, has it an observer, what is done, is it in the fast cut."""
    def lab(streams):
        return [*PRODUCTION, "--rate", "0", "--streams", str(streams)]
    return [
        ("short", lab(2), False, short, True),
        ("load", lab(0), False, switchover_load.play, False),
        ("drops", lab(0), False, switchover_drops.play, False),
        ("keys", lab(0), False, switchover_drops.play_keys, False),
        ("parts", lab(0), False, switchover_parts.play, False),
        ("same", lab(0), False, switchover_same.play, False),
        ("stops", lab(switchover_stops.FEW), False, switchover_stops.play, False),
        ("refused", lab(2), False, switchover_refused.play, False),
        ("kills", lab(switchover_stops.MANY), False, switchover_stops.play_kills, False),
        ("aborts", lab(switchover_stops.MANY), False, switchover_stops.play_aborts, False),
        ("homes", lab(len(failback_stops.FEW)), True, failback_stops.play, False),
        ("homekills", lab(failback_stops.MANY), True, failback_stops.play_kills, False),
        ("demotions", lab(failback_stops.MANY_DEMOTED), True, failback_stops.play_demotions, False),
    ]


if __name__ == "__main__":
    plays.main(rows(), 1)
