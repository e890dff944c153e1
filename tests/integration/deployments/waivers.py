"""A waiver covers the reasons that were shown at the confirmation, during a run and after a resume.

usage: waivers.py FARSHORE STOP_AT_LIBRARY
"""
import base64
import glob
import json
import os
import sys

import guards
import scenario
from operator_mode import retry
from servers import KILL, check


def prepare(site):
    """East is dead. West has three servers, and its streams survive the loss of one."""
    _, west = site.standard({"east": 1, "west": 3, "arbiter": 1})
    for name in ("KV_FARSHORE_STATE", "KV_FARSHORE_LOCK", "FARSHORE_JOURNAL"):
        west.update(name, num_replicas=3)
    site.mirrored("ORDERS", mirror={"num_replicas": 3})
    site.move_meta_leader("arbiter")
    site.observe()
    last = {"last_by_subj": "$KV.FARSHORE_STATE.streams"}
    retry("the observer's copy of the config",
          lambda: b'"raw"' in base64.b64decode(west.must("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", last)["message"]["data"]))
    site.kill("east")


def lose_a_standby_server(site):
    site.servers.signal("west-n3", KILL)
    retry("a WARN of G22", lambda: (plan := site.json("plan", "failover"))["exit_code"] == 1 and scenario.state_of(plan, "G22") == "WARN")


def interrupt(site, plan, *words, phrase=None):
    """Runs the plan until the fence is done. Returns the process and the first line of its journal."""
    before = site.env
    site.env = {**before, "LD_PRELOAD": os.path.abspath(sys.argv[2]), "FS_STOP_TEXT": '"outcome","step":"fence.ORDERS"',
                "FS_STOP_WHERE": "behind",
                "ASAN_OPTIONS": before.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    process = (site.farshore("run", "failover", "--confirm", phrase, "--reason", "a test") if phrase
               else site.execute(plan, *words, waive=["G22"]))
    site.env = before
    paths = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*.jsonl"))
    check("the run was killed after the fence", process.returncode == -KILL and len(paths) == 1, process.stdout)
    with open(paths[0], encoding="utf-8") as file:
        return process, json.loads(file.readline())


def resume(site, run, *words):
    """The lock of the killed process expires first."""
    def attempt():
        process = site.farshore("run", "--resume", run, "--reason", "a test", *words)
        return None if "lock" in process.stdout.splitlines()[0] else process
    return retry("the lock", attempt)


def shown_reason_stays_waived(site):
    prepare(site)
    site.plan_once_dead()
    lose_a_standby_server(site)
    process, head = interrupt(site, site.plan_once_dead())
    check("the run prints the reason that it accepts", "waived: 2 of 3 servers of west" in process.stdout, process.stdout)
    check("the journal has that reason", "G22 " in head["accepted"], head["accepted"])
    process = resume(site, head["run"])
    check("the resumed run needs no new waiver", process.returncode == 0, process.stdout)


def short_phrase_needs_no_option(site):
    prepare(site)
    site.plan_once_dead()
    lose_a_standby_server(site)
    plan = site.plan_once_dead()
    check("the plan has both phrases", (plan["confirm"], plan["confirm_short"]) ==
          ("failover west 1 waive G22", "failover west 1 accept standby"), plan["confirm"], plan["confirm_short"])
    process = site.farshore("run", "failover", "--confirm", "failover west 1 accept space", "--reason", "a test")
    check("a phrase for another risk is refused", process.returncode != 0 and "G11" in process.stdout, process.stdout)
    process, head = interrupt(site, plan, phrase=plan["confirm_short"])
    check("the run prints the risk that it accepts", "accepted: that the standby is not fully healthy" in process.stdout, process.stdout)
    check("the journal has the phrase and its reason", head["sentence"] == plan["confirm_short"] and "WARN G22 " in head["accepted"], head)
    process = resume(site, head["run"])
    check("the resumed run needs no waiver", process.returncode == 0, process.stdout)


def new_reason_stops_the_run(site):
    prepare(site)
    _, head = interrupt(site, site.plan_once_dead() | {"confirm": "failover west 1 waive G22"}, "--waive", "G22")
    check("nothing was accepted", head["accepted"] == "", head["accepted"])
    lose_a_standby_server(site)
    process = resume(site, head["run"])
    check("the resumed run stops at the new reason", process.returncode != 0 and "new since the confirmation" in process.stdout,
          process.stdout)
    check("the mirror was not promoted", "mirror" in site.client("west").info("ORDERS_MIRROR")["config"])
    process = resume(site, head["run"], "--waive", "G22")
    check("--waive on the resume accepts it", process.returncode == 0 and
          "waived: 2 of 3 servers of west" in process.stdout, process.stdout)


def a_note_needs_no_waiver(site):
    """Earlier releases asked for G13 in each switchover after the first, so a script may have it in --waive, the phrase, or both."""
    east, _ = site.standard({"east": 1, "west": 1, "arbiter": 1})
    site.mirrored("ORDERS")

    def switch(phrase, *words):
        plan = guards.Retries("the switchover", guards.BEFORE_MOVE).plan(lambda: site.json("plan", "switchover"), waive=())
        check("the plan's phrase has no guard number", plan["confirm"] == f"switchover {phrase.split()[0]} 1", plan["confirm"])
        return site.farshore("run", "switchover", *words, "--confirm", "switchover " + phrase, "--reason", "a test")

    for phrase, words in (("west 1", []), ("east 1", []), ("west 1 waive G13", ["--waive", "G13"]), ("east 1 waive G13", []),
                          ("west 1", ["--waive", "G13"])):
        process = switch(phrase, *words)
        check(f"{phrase!r} with {words} confirms the run", process.returncode == 0, process.stdout)
    process = switch("east 1 waive G22")
    check("any other waiver in the phrase still needs --waive", process.returncode != 0 and "G11" in process.stdout, process.stdout)
    check("the stream has stayed", east.must("$JS.API.STREAM.NAMES", {"subject": "orders.a"})["streams"] == ["ORDERS_MIRROR"])


scenario.run(shown_reason_stays_waived, short_phrase_needs_no_option, new_reason_stops_the_run, a_note_needs_no_waiver)
