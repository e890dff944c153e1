#!/usr/bin/env python3
"""`farshore run failover` without names kept, in real labs.

usage: failover.py FARSHORE STOP_AT

kill     A region dies under load, and every acknowledged message is accounted for. Operator mode, TLS and two accounts.
refused  The region is alive or only cut off, and the servers confirm that nothing was sent.
slow     Replies are late or missing after the loss, and the plan keeps its steps, its hash and its phrase.
stops    Runs are killed, held or signalled. All share one outage, and each has streams of its own.
faults   The same with faults of the surviving servers and of the disks.
restore  The same on nats-server 2.9, which promotes a mirror by a snapshot and a restore.
"""
import signal

import failover_disk
import failover_faults
import failover_fields
import failover_loss
import failover_parallel
import failover_refused
import failover_restore
import failover_slow
import failover_stops
import failover_verbs
import plays
import watchdog_stop
from failover_stops import dead_streams, kill_at_each, stop_watchdogs
from labs import PRODUCTION

STOPS, FAULTS, RESTORES = 22, 6, 13  # extra streams in these labs


def stops(scene):
    configs = failover_fields.create_pair(scene, lacks=failover_fields.OPTIONAL)
    streams = dead_streams(scene, STOPS, "AGENTESE")
    watchdog_stop.play(scene, streams.take())
    failover_verbs.one_by_one(scene, streams.take())
    failover_stops.two_operators(scene, streams)
    failover_stops.signalled(scene, streams, signal.SIGHUP)
    failover_stops.signalled(scene, streams, signal.SIGTERM)
    fenced = streams.take()
    failover_verbs.after_offline(scene, streams, fenced)  # before the servers flag rg1 by themselves, after 150 s or more
    kill_at_each(scene, streams, failover_stops.IN_PLACE_POINTS)
    failover_parallel.killed(scene, streams, streams.taking_over, "behind")
    failover_parallel.one_fails(scene, streams)
    stop_watchdogs(scene)
    failover_fields.fail_over(scene, configs)
    scene.lab.fault("start", "rg1")
    failover_fields.check_origin(scene, configs)
    failover_verbs.unfence(scene, fenced)


def faults(scene):
    with failover_disk.Disk(scene) as disk:
        streams = dead_streams(scene, FAULTS, "AGENTESE")
        disk.fill_at(streams, '"kind":"outcome","step":"fence.', "full before the promotion")
        for fault in failover_faults.faults(scene):
            failover_faults.hindered(scene, streams, fault)
            stop_watchdogs(scene)
        disk.fill_standby(streams)
        failover_faults.standby_short(scene, streams)


def restore(scene):
    with failover_disk.Disk(scene) as disk:
        configs = failover_fields.create_pair(scene, lacks=failover_fields.OPTIONAL)
        streams = dead_streams(scene, RESTORES, "AGENTESE", "EVENTS")
        kill_at_each(scene, streams, failover_restore.POINTS)
        failover_restore.kill_in_restore(scene, streams)
        failover_parallel.killed(scene, streams, streams.taking_over, "behind")
        disk.fill_at(streams, '"kind":"begin"', "full at the snapshot")
        disk.fill_at(streams, '"kind":"outcome","step":"snapshot.', "full after the snapshot")
        stop_watchdogs(scene)
        failover_fields.fail_over(scene, configs)
        disk.fill_standby(streams)
        scene.lab.fault("start", "rg1")
        failover_fields.check_origin(scene, configs)


def with_streams(play, count):
    return plays.Row(play.__name__, play, ["--rate", "0", "--streams", str(count)])


if __name__ == "__main__":
    plays.run(plays.Row("kill", failover_loss.kill, [*PRODUCTION, "--rate", "0"]),
              plays.Row("refused", failover_refused.play, ["--rate", "20"], has_observer=False),
              plays.Row("slow", failover_slow.play),
              with_streams(stops, STOPS), with_streams(faults, FAULTS), *([with_streams(restore, RESTORES)] if plays.is_2_9() else []))
