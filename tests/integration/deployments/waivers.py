"""A waiver covers the reasons that were shown at the confirmation, during a run and after a resume.

usage: waivers.py FARSHORE STOP_AT_LIBRARY
"""
import glob
import json
import os
import sys

import guards
import testbed
from checks import expect, retry
from servers import KILL

BUCKETS = ("KV_FARSHORE_STATE", "KV_FARSHORE_LOCK", "FARSHORE_JOURNAL")
STREAMS = ("ORDERS", "BILLS", "LOGS")


def prepare(site):
    """East is dead. West has three servers, and its streams survive the loss of one."""
    _, west = site.standard({"east": 1, "west": 3, "arbiter": 1})
    for name in BUCKETS:
        west.update(name, num_replicas=3)
    for name in STREAMS:
        site.mirrored(name, mirror={"num_replicas": 3})
    site.move_meta_leader("arbiter")
    site.observe()
    site.kill("east")


def lose_a_standby_server(site):
    site.stop("west-n3", KILL)
    west = site.client("app", "west")
    for name in (*BUCKETS, *(name + "_MIRROR" for name in STREAMS)):
        retry(f"a leader of {name}", lambda name=name: west.info(name)["cluster"].get("leader") in ("west-n1", "west-n2"))
    retry("a WARN of G22", lambda: guards.state_of(site.json("plan", "failover", "--streams", "BILLS"), "G22") == "WARN")


def interrupt(site, stream, phrase, *words):
    """Runs the stream's failover until the fence is done. Returns the process and the first line of its journal."""
    stop = {"LD_PRELOAD": os.path.abspath(sys.argv[2]), "FS_STOP_TEXT": f'"outcome","step":"fence.{stream}"',
            "FS_STOP_WHERE": "behind", "ASAN_OPTIONS": site.env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    process = site.farshore("run", "failover", "--streams", stream, *words, "--confirm", phrase, "--reason", "a test", env=stop)
    expect("the run was killed after the fence", process.returncode == -KILL, process.stdout)
    site.api("app", "west", "STREAM.PURGE.KV_FARSHORE_LOCK", {"filter": "$KV.FARSHORE_LOCK.lock"})  # saves the 15 s of its lease
    with open(max(glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*.jsonl"))), encoding="utf-8") as file:
        return process, json.loads(file.readline())


def resume(site, run, *words):
    return site.farshore("run", "--resume", run, "--reason", "a test", *words)


def shown_reason_stays_waived(site):
    process, head = interrupt(site, "BILLS", "failover west 1 waive G22", "--waive", "G22")
    expect("the run prints the reason that it accepts", "waived: 2 of 3 servers of west" in process.stdout, process.stdout)
    expect("the journal has that reason", "G22 " in head["accepted"], head["accepted"])
    process = resume(site, head["run"])
    expect("the resumed run needs no new waiver", process.returncode == 0, process.stdout)


def short_phrase_needs_no_option(site):
    plan = site.plan_once_dead("--streams", "LOGS")
    expect("the plan has both phrases", (plan["confirm"], plan["confirm_short"]) ==
           ("failover west 1 waive G22", "failover west 1 accept standby"), plan["confirm"], plan["confirm_short"])
    process = site.farshore("run", "failover", "--streams", "LOGS", "--confirm", "failover west 1 accept space", "--reason", "a test")
    expect("a phrase for another risk is refused", process.returncode != 0 and "G11" in process.stdout, process.stdout)
    process, head = interrupt(site, "LOGS", plan["confirm_short"])
    expect("the run prints the risk that it accepts", "accepted: that the standby is not fully healthy" in process.stdout, process.stdout)
    expect("the journal has the phrase and its reason", head["sentence"] == plan["confirm_short"] and "WARN G22 " in head["accepted"], head)
    process = resume(site, head["run"])
    expect("the resumed run needs no waiver", process.returncode == 0, process.stdout)


def new_reason_stops_the_run(site):
    _, head = interrupt(site, "ORDERS", "failover west 1 waive G22", "--waive", "G22")
    expect("nothing was accepted", head["accepted"] == "", head["accepted"])
    lose_a_standby_server(site)
    process = resume(site, head["run"])
    expect("the resumed run stops at the new reason", process.returncode != 0 and "new since the confirmation" in process.stdout,
           process.stdout)
    expect("the mirror was not promoted", "mirror" in site.client("app", "west").info("ORDERS_MIRROR")["config"])
    process = resume(site, head["run"], "--waive", "G22")
    expect("--waive on the resume accepts it", process.returncode == 0 and
           "waived: 2 of 3 servers of west" in process.stdout, process.stdout)


def interrupted_failovers(site):
    """Each stream has a run of its own. West loses a server during the first."""
    prepare(site)
    site.plan_once_dead()
    new_reason_stops_the_run(site)
    shown_reason_stays_waived(site)
    short_phrase_needs_no_option(site)


def a_note_needs_no_waiver(site):
    """G13 is only a note in a switchover that reverses another. A run may waive it all the same."""
    east, _ = site.standard({"east": 1, "west": 1, "arbiter": 1})
    site.mirrored("ORDERS")

    def switch(phrase, *words):
        # G27: the previous switchover has just created the mirror.
        plan = guards.Retries("the switchover", ("G27",)).plan(lambda: site.json("plan", "switchover"), waive=())
        expect("the plan's phrase has no guard number", plan["confirm"] == f"switchover {phrase.split()[0]} 1", plan["confirm"])
        return site.farshore("run", "switchover", *words, "--confirm", "switchover " + phrase, "--reason", "a test")

    for phrase, words in (("west 1", []), ("east 1", []), ("west 1 waive G13", ["--waive", "G13"])):
        process = switch(phrase, *words)
        expect(f"{phrase!r} with {words} confirms the run", process.returncode == 0, process.stdout)
    process = switch("east 1 waive G22")
    expect("a waiver in the phrase also needs --waive", process.returncode != 0 and "G11" in process.stdout, process.stdout)
    expect("the stream has stayed", east.must("$JS.API.STREAM.NAMES", {"subject": "orders.a"})["streams"] == ["ORDERS_MIRROR"])


testbed.run(interrupted_failovers, a_note_needs_no_waiver)
