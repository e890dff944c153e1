#!/usr/bin/env python3
"""A failover that keeps names is killed at each kind of step, and its old region returns in each phase.

Usage: interrupted.py FARSHORE STOP_AT
"""
import glob
import json
import os
import subprocess
import sys

import parts
from deployment import Deployment, check, server_version
from guards import AFTER_LOSS, AFTER_RESTART
from operator_mode import retry
from reclaim import check_names, check_recovered, check_working, start, strand, wait_for_return

# Each stop is at a line of the journal: after an intent, nothing was sent yet; before an outcome, it all was.
KILLS = (("hold.JOBS", "intent"), ("hold.ORDERS", "outcome"), ("erase.KV_PREFS", "outcome"), ("mirror.KV_PREFS", "outcome"),
         ("promote.KV_PREFS_MIRROR", "outcome"), ("erase.JOBS", "intent"), ("mirror.JOBS", "intent"), ("fence.JOBS_MIRROR", "outcome"),
         ("promote.JOBS_MIRROR", "intent"), ("drain.ORDERS_MIRROR", "outcome"), ("unreserve.ORDERS_MIRROR", "outcome"),
         ("consumer.ORDERS.worker", "outcome"),
         ("remove.JOBS_MIRROR", "intent"), ("mirror.JOBS_MIRROR", "intent"), ("remove.ORDERS_MIRROR", "outcome"))
IN_ORDER = ("--parallel", "1")
PHASES = ("erase.JOBS", "erase.ORDERS", "mirror.KV_PREFS", "drain.ORDERS_MIRROR", "remove.JOBS_MIRROR")


def stopping(site, step, line):
    """The environment of a run that stops at that line."""
    text = f'"step":"{step}","epoch":' if line == "intent" else f'"kind":"outcome","step":"{step}"'
    return {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": text, "FS_STOP_WHERE": "behind" if line == "intent" else "before"}


def last_run(site):
    journals = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*failover*.jsonl"))
    return os.path.basename(max(journals, key=os.path.getmtime)).removesuffix(".jsonl")


def resume(site, *options, env=None):
    return site.json("run", "--resume", last_run(site), "--reason", "a test", *options, env=env)


def kills(farshore):
    with Deployment(farshore) as site:
        apps, configs = start(site)
        site.lose("east")
        for number, (step, line) in enumerate(KILLS):
            env = stopping(site, step, line)
            result = (resume(site, *IN_ORDER, env=env) if number
                      else site.act("failover", env=env, run_options=IN_ORDER, waive=["G23:JOBS"], retry_on=AFTER_LOSS))
            check(f"the run is killed at the {line} of {step}", result["returncode"] == -9, result)
            if step == "drain.ORDERS_MIRROR":
                aborted = resume(site, "--abort")
                check("a run that stops in the swap gives the subjects back",
                      site.publish("orders.new", ["meanwhile"])["stream"] == "ORDERS_MIRROR", aborted)
        result = resume(site)
        check("the last resume finishes it", result.get("result") == "DONE", result)
        check_names(site, configs, "west")
        check("the consumer is open, and has its own policy",
              "description" not in (config := site.ask("CONSUMER.INFO.ORDERS.worker")["config"])
              and config["deliver_policy"] == "all", config)
        check_working(apps, "afterwards")
        site.forget_meta_state("east")
        wait_for_return(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        site.audit(apps)


def parallel_kills(farshore):
    """All streams run at once, and each process is killed a few journal lines after its start."""
    with Deployment(farshore) as site:
        apps, configs = start(site)
        site.lose("east")
        env = {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": '"kind":', "FS_STOP_WHERE": "behind", "FS_STOP_SKIP": "12"}
        result, count = site.act("failover", env=env, waive=["G23:JOBS"], retry_on=AFTER_LOSS), 0
        while result["returncode"] == -9 and count < 60:
            # A trial has more lines than that, and begins anew. A process that finished no step is followed by a longer one.
            env["FS_STOP_SKIP"] = "12" if result["lines"] else str(int(env["FS_STOP_SKIP"]) * 2)
            result, count = resume(site, env=env), count + 1
        check(f"it is done after {count} kills", count > 8 and site.has_ended_done(result), result)
        check_names(site, configs, "west")
        check_working(apps, "afterwards")
        site.forget_meta_state("east")
        wait_for_return(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        site.audit(apps)


def stranger(farshore):
    """While the run is dead, somebody creates another stream of the free name."""
    with Deployment(farshore, origins={"ORDERS": {"subjects": ["orders.>"]}}) as site:
        site.publish("orders.new", range(5), "east")
        site.wait_until_mirrored()
        site.wait_until_observed()
        site.lose("east")
        site.act("failover", env=stopping(site, "erase.ORDERS", "outcome"), retry_on=AFTER_LOSS)
        site.add_stream("SHOP", "west", "ORDERS", subjects=["other.>"])
        result = resume(site)
        check("the run stops, and deletes neither stream", result["result"] == "STOPPED" and "another client has created" in result["text"]
              and len(site.payloads("ORDERS_MIRROR")) == 5 and "ORDERS" in site.names(), result)
        site.ask("STREAM.DELETE.ORDERS")
        check("it finishes once that stream is gone", resume(site)["result"] == "DONE" and len(site.payloads("ORDERS")) == 5)


def comes_back(farshore, step):
    """The run is held before the step, until the region is back. Parallel steps could leave the bucket parked meanwhile."""
    with Deployment(farshore, servers=3) as site:
        strand(site, 50)
        fifo = os.path.join(site.dir, "hold")
        os.mkfifo(fifo)
        plan = site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
        before = plan["steps"][[one["id"] for one in plan["steps"]].index(step) - 1]["id"]
        env = {**site.env, **stopping(site, before, "outcome"), "FS_STOP_HOLD": fifo}
        words = site.run_words("failover", plan, waive=["G23:JOBS"])
        with subprocess.Popen([farshore, "--config", site.config, *words, "--parallel", "1", "--json"], env=env,
                              stdout=subprocess.PIPE, text=True) as run:
            site.children.append(run)
            def hold():
                if run.poll() is not None:
                    sys.exit("the run ended early: " + run.stdout.read())
                return [os.open(fifo, os.O_WRONLY | os.O_NONBLOCK)]
            held = retry("the run's hold", hold)[0]
            site.publish("$KV.PREFS.both", ["newer"])
            site.start("east")
            site.wait_for_meta_leader()
            os.close(held)
            result = json.loads(run.stdout.readlines()[-1])
        if result["result"] != "DONE":
            result = retry("a resumed run", lambda: (again := resume(site))["result"] == "DONE" and again)
        site.finish("failback", waive=["G37:JOBS"], retry_on=AFTER_RESTART)
        check_recovered(site, 50)
        check("the streams are home", all(site.region_of(name) == "east" for name in site.origins))


def main():
    jobs = [(kills,), (parallel_kills,), (stranger,), *((comes_back, step) for step in PHASES)]
    for play, *arguments in parts.select(jobs):
        if server_version() < (2, 12):
            print("these steps are those of nats-server 2.12 and later: skipped")
            sys.exit(77)
        play(sys.argv[1], *arguments)


if __name__ == "__main__":
    main()
