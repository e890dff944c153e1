#!/usr/bin/env python3
"""A failover that keeps names is killed, while other clients go on, or its old region returns in the middle of it.

resumed.py kills it at each kind of step.

Usage: interrupted.py FARSHORE STOP_AT
"""
import sys
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from on_call import DONE, KILLED, STOPPED, Hold, Incident, skip_old_servers
from reclaim import check_names, check_recovered, check_working, start, strand, wait_for_return
from shared import Cases

IN_ORDER = ("--parallel", "1")
# The region returns after these steps: while two origins are still to be deleted, and in the last swap, before any mirror is deleted.
PHASES = ("erase.KV_PREFS", "fence.ORDERS_MIRROR")
WORKER = {"durable_name": "worker", "ack_policy": "explicit"}


def parallel_kills(farshore, stop_at):
    """All streams run at once, and each process is killed a few journal lines after its start."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        apps, configs = start(site)
        site.lose("east")
        env = {"LD_PRELOAD": site.stop_at, "FS_STOP_TEXT": '"kind":', "FS_STOP_WHERE": "behind", "FS_STOP_SKIP": "12"}
        machine = site.machine()
        command, count = machine.begin("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS, more=["--json"], stop=env), 0
        while command.code == KILLED and count < 60:
            # A trial has more lines than that, and begins anew. A process that finished no step is followed by a longer one.
            env["FS_STOP_SKIP"] = "12" if command.json() else str(int(env["FS_STOP_SKIP"]) * 2)
            command, count = machine.farshore("run", "--resume", machine.last_run(), "--reason", "a test", "--json", env=env), count + 1
        check(f"it is done after {count} kills", count > 8 and site.has_ended_done(command.json()), command.text)
        check_names(site, configs, "west")
        check_working(apps, "afterwards")
        site.forget_meta_state("east")
        wait_for_return(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        site.audit(apps)


def kill_run(site, name, step):
    """Of that stream alone. Returns a function that resumes the run."""
    machine = site.machine()
    run = machine.begin("failover", "--streams", name, waive=["G4", "G13"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN,
                        stop=site.killed_at(step))
    check("the run dies", run.code == KILLED, run.text)
    site.expire_lock()
    return lambda *options: machine.resume(machine.last_run(), *options)


def stalled_copy(site):
    """The run dies while the new stream copies nothing. The resume starts it again, and loses no message."""
    resume = kill_run(site, "STALLED", "mirror.STALLED")
    site.ask("STREAM.UPDATE.STALLED", {**site.info("STALLED")["config"], "max_msgs": 1, "discard": "new"})
    site.publish("stalled.new", ["second"])
    site.ask("CONSUMER.DURABLE.CREATE.STALLED.worker", {"stream_name": "STALLED", "config": WORKER})
    connecting_until = time.monotonic() + 31
    yield
    site.pause(max(0, connecting_until - time.monotonic()))
    check("the copy has stalled", site.payloads("STALLED") == ['"first"'])
    resumed = resume()
    check("the resume is done", resumed.code == DONE, resumed.text)
    check("the stream has both messages", site.payloads("STALLED") == ['"first"', '"second"'])
    check("the run warns of the deleted consumer", "restart applications" in resumed.text, resumed.text)
    check("the consumer is back", "worker" in site.consumers_of("STALLED"))


def aborted_in_the_swap(site):
    resume = kill_run(site, "ABORTED", "drain.ABORTED_MIRROR")
    aborted = resume("--abort")
    check("an abort gives the subjects back", site.publish("aborted.new", ["second"])["stream"] == "ABORTED_MIRROR", aborted.text)
    resumed = resume()
    check("a resume finishes it with both messages", resumed.code == DONE and site.payloads("ABORTED") == ['"first"', '"second"'],
          resumed.text)
    yield


def name_taken_after_the_delete(site):
    resume = kill_run(site, "TAKEN", "erase.TAKEN")
    site.add_stream(ACCOUNT, "west", "TAKEN", subjects=["other.>"])
    resumed = resume()
    check("the run stops, and deletes neither stream", resumed.code == STOPPED and "another client has created" in resumed.text
          and site.payloads("TAKEN_MIRROR") == ['"first"'] and "TAKEN" in site.names(), resumed.text)
    site.ask("STREAM.DELETE.TAKEN")
    check("it finishes once that stream is gone", resume().code == DONE and site.payloads("TAKEN") == ['"first"'])
    yield


def name_taken_in_the_swap(site):
    """The former mirror is left fenced."""
    kill_run(site, "CLOSED", "fence.CLOSED_MIRROR")
    site.ask("STREAM.DELETE.CLOSED")
    site.add_stream(ACCOUNT, "west", "CLOSED", mirror={"name": "OTHER"})
    hint, machine = "`farshore plan unfence --from west --streams CLOSED_MIRROR`", site.machines[-1]
    retry("the plan's hint", lambda: hint in str(machine.plan("failover")))
    site.finish("unfence", "--from", "west", "--streams", "CLOSED_MIRROR", waive=["G13"])
    site.publish("closed.new", ["second"])
    check("the former mirror has both messages", site.payloads("CLOSED_MIRROR") == ['"first"', '"second"'])
    yield


def dead_runs(farshore, stop_at):
    """One outage, and a stream and a killed run for each case."""
    origins = {name: {"subjects": [name.lower() + ".>"]} for name in ("STALLED", "ABORTED", "TAKEN", "CLOSED")}
    with Incident(farshore, stop_at, servers=1, origins=origins, consumers={("STALLED", "worker"): {}}) as site:
        for name in origins:
            site.publish(name.lower() + ".new", ["first"], "east")
        site.wait_until_mirrored()
        site.wait_until_saved("worker")
        site.lose("east")
        with Cases(site, stalled_copy, aborted_in_the_swap, name_taken_after_the_delete, name_taken_in_the_swap) as cases:
            cases.resume()


def comes_back(farshore, stop_at, step):
    """The run is held after the step, until the region is back. Parallel steps could leave the bucket parked meanwhile."""
    with Incident(farshore, stop_at) as site:
        strand(site, 50)
        machine, hold = site.machine(), Hold(site, step)
        run = machine.begin("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS + AFTER_RESTART, more=IN_ORDER, hold=hold)
        check(f"the run reaches {step}", run.code is None, run.text)
        site.publish("$KV.PREFS.both", ["newer"])
        site.start("east")
        site.wait_for_meta_leader()
        hold.release()
        if run.wait().code != DONE:  # it stops while the returned servers elect their leaders
            retry("a resumed run", lambda: machine.farshore("run", "--resume", machine.last_run(), "--reason", "a test").code == DONE)
        site.finish("failback", waive=["G37:JOBS"], retry_on=AFTER_RESTART)
        check_recovered(site, 50)
        check("the streams are home", all(site.region_of(name) == "east" for name in site.origins))


def main():
    for play, *arguments in parts.select([(parallel_kills,), (dead_runs,), *((comes_back, step) for step in PHASES)]):
        skip_old_servers()
        play(*sys.argv[1:3], *arguments)


if __name__ == "__main__":
    main()
