#!/usr/bin/env python3
"""Switchovers and failbacks without names kept, in real labs: streams and their mirrors change places, and nothing is lost.

usage: switchover.py FARSHORE STOP_AT

load    Streams of many kinds move there and back together, under load. Operator mode, TLS and two accounts.
stops   Switchovers are killed, aborted, frozen or hindered, each with a stream of its own.
homes   So are failbacks and demotes, after one outage.
late    A fenced origin accepts a write after its drain, and a new plan finishes the switchover.
second  After a switchover, the region that has the streams dies.
"""
import failback_stops
import final_state
import plays
import second
import switchover_drops
import switchover_load
import switchover_same
import switchover_stops
from failover_stops import killed
from labs import PRODUCTION
from shared import Cases

STOPS = 17  # extra streams in that lab


def load(scene):
    with Cases(scene, switchover_same.rich_stream, switchover_drops.full_streams, switchover_load.workload,
               switchover_drops.expiring_keys) as cases:
        for way in (switchover_load.THERE, switchover_load.BACK):
            switchover_load.move(scene, way)
            cases.resume()


def stops(scene):
    streams = switchover_stops.begin(scene, STOPS)
    for text, where in switchover_stops.KILLS:
        killed(scene, streams, text, where)
    for text, where in switchover_stops.ABORTS:
        switchover_stops.aborted(scene, streams, text, where)
    for play in (switchover_stops.terminate, final_state.killed_at_end, final_state.frozen, switchover_stops.written_meanwhile,
                 switchover_stops.deleted_by_hand, switchover_stops.cut, switchover_stops.fenced_after_rollback, switchover_stops.stall):
        play(scene, streams)


if __name__ == "__main__":
    plays.run(plays.Row("load", load, [*PRODUCTION, "--rate", "0"], has_observer=False),
              plays.Row("stops", stops, ["--rate", "0", "--streams", str(STOPS)]),
              plays.Row("late", switchover_stops.written_late, ["--rate", "0", "--streams", "1"]),
              plays.Row("homes", failback_stops.play, ["--rate", "0", "--streams", str(failback_stops.STREAMS)]),
              plays.Row("second", second.play))
