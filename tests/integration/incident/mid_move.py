"""A region dies at any step of a switchover or failback of many streams: east if the seed is odd, and else west. The run may die too.

These parts of incident.py run without applications, and only compare each stream with what was written to it.
"""
import collections
import json
import random
import sys
import time

from deployment import check, server_version
from guards import BEFORE_MOVE
from on_call import FAILED_OVER, HOME, STREAMS, SWITCHED, Hold, Incident, check_resume_hint
from operator_mode import retry

MANY = {**{f"S{number}": {"subjects": [f"s{number}.>"]} for number in range(10)}, "KV_PREFS": STREAMS["KV_PREFS"],
        "TASKS": {"subjects": ["tasks.>"], "retention": "workqueue"}}
if server_version() >= (2, 15):  # older servers allow an interest stream no tail mirror
    MANY["NEWS"] = {"subjects": ["news.>"], "retention": "interest"}
IDLE_CONSUMERS = {(name, "idle"): {} for name, config in MANY.items() if "retention" in config}  # they keep the messages
STOP_S = 40  # the hold-down time, and the timeouts of the requests in flight


def write_to_all(site, written, region):
    for name, config in MANY.items():
        bodies = [len(written[name]) + number for number in range(3)]
        for body in bodies:
            site.publish(config["subjects"][0].replace(">", f"key{body}"), [{"n": body}], region)
        written[name].update(json.dumps({"n": body}) for body in bodies)


def check_complete(site, written, region):
    def is_complete(name):
        if lost := written[name] - set(site.payloads(name, region)):
            sys.exit(f"{name} has lost {sorted(lost)}")
        return True
    for name in MANY:
        retry(f"the messages of {name}", lambda name=name: is_complete(name))
    site.note("every stream has all of its messages")


def first_away(site, region):
    """A stream that has no leader in the region, or still is a mirror. Each dead one costs a timeout."""
    def is_there(name):
        info = site.request("$JS.API.STREAM.INFO." + name, region=region) or {}
        cluster = info.get("cluster", {})
        return cluster.get("name") == region and cluster.get("leader") and "mirror" not in info["config"]
    return next((name for name in MANY if not is_there(name)), None)


def fail_over_the_rest(site, machine, region):
    """Follows NEXT until the region has every stream."""
    until = time.monotonic() + 150
    while away := first_away(site, region):
        step = machine.status()["next"]
        if time.monotonic() > until:
            sys.exit(f"NEXT does not bring {away} to {region}: {step}")
        if step.get("command"):
            machine.take_step(step["command"])
        site.pause(2)


def prepare(site, verb, written):
    write_to_all(site, written, "east")
    site.wait_until_mirrored()
    site.wait_until_observed()
    if verb == "failback":
        site.lose("east")
        site.machine().follow_next(FAILED_OVER)
        write_to_all(site, written, "west")
        site.start("east")
        site.machine().follow_next(FAILED_OVER, needs_regions=True)
        site.wait_until_mirrored()


def begin_move(site, machine, verb, position):
    """Returns the run, which has just passed the step at that position of its plan."""
    options = ["--to", "west"] * (verb == "switchover")
    steps = retry("a plan", lambda: machine.plan(verb, *options).get("steps"))
    step = steps[int(position * len(steps))]["id"]
    hold = Hold(site, step)
    run = machine.begin(verb, *options, waive=["G13", "G37:*"], retry_on=BEFORE_MOVE, hold=hold)
    check(f"the {verb} reaches {step}", run.code is None, run.text)
    hold.release()
    return run


def end_run(site, run, region):
    """The run must not keep the lock from a failover, even if its streams have kept their leaders."""
    began = time.monotonic()
    while run.code is None and time.monotonic() < began + STOP_S:
        site.pause(0.5)
    check(f"the run ends within {STOP_S} s of the outage", run.code is not None, run.text)
    site.note(f"the run has ended after {time.monotonic() - began:.0f} s")
    check_resume_hint(run.wait())
    if f"{region} is DOWN;" in run.text:
        check("it advises a failover before a resume", "plan failover" in run.text and "To resume: " not in run.text, run.text)


def play_mid_move(farshore, stop_at, seed):
    """If west dies in a failback, the streams that are not home yet have to wait for it."""
    pick, region = random.Random(seed), "east" if seed % 2 else "west"
    verb, position = pick.choice(("switchover", "failback")), pick.random()
    delay, run_dies = pick.choice((0, 0.5, 1, 2)), pick.random() < 0.5
    print(f"{region} dies in the {verb}, {delay} s after {position:.0%} of its steps; the run dies too: {run_dies}", flush=True)
    with Incident(farshore, stop_at, origins=MANY, consumers=IDLE_CONSUMERS) as site:
        written, machine = collections.defaultdict(set), site.machine()
        prepare(site, verb, written)
        run = begin_move(site, machine, verb, position)
        site.pause(delay)
        if run_dies:
            run.process.kill()
        site.note(f"{region} is killed")
        site.lose(region)
        end_run(site, run, region)
        if region == "east" or verb == "switchover":
            survivor = "west" if region == "east" else "east"
            fail_over_the_rest(site, machine, survivor)
            write_to_all(site, written, survivor)
            check_complete(site, written, survivor)
        site.note(f"{region} starts")
        site.start(region)
        machine.follow_next(SWITCHED, HOME)
        write_to_all(site, written, "west")
        site.wait_until_mirrored()
        check_complete(site, written, "west")
