#!/usr/bin/env python3
"""A second fault hits a run that keeps names, and another operator finishes by following NEXT only.

Usage: second_faults.py FARSHORE STOP_AT [SEED...]

A seed picks the story, the fault and the step at which it fires. It does not fix the timing. Ten seeds in a row have every fault.
In the parts mid_move-N, a region dies while a switchover moves many streams: east, which they leave, if N is odd, and else west.
"""
import collections
import json
import random
import signal
import sys
import time

import parts
from deployment import check
from on_call import DONE, FAILED_OVER, HOME, REFUSED, STREAMS, SWITCHED, Hold, Incident, check_resume_hint, skip_old_servers
from operator_mode import ApiError, retry

Schedule = collections.namedtuple("Schedule", "stage fault step delay")
Stage = collections.namedtuple("Stage", "words goal steps")

AFTER_PROMOTION = ("hold.JOBS", "trial.ORDERS", "erase.KV_PREFS", "erase.JOBS", "erase.ORDERS", "mirror.JOBS", "mirror.KV_PREFS",
                   "fence.ORDERS_MIRROR", "drain.JOBS_MIRROR", "promote.KV_PREFS_MIRROR", "consumer.JOBS.runner",
                   "consumer.ORDERS.worker", "remove.JOBS_MIRROR", "remove.ORDERS_MIRROR")
MOVES = ("delete-tail.JOBS", "delete-mirror.JOBS", "move.JOBS", "mirror.JOBS", "move.ORDERS", "nudge.KV_PREFS", "move-mirror.KV_PREFS",
         "renew-tail.ORDERS", "verify.ORDERS", "follow.KV_FARSHORE_STATE", "follow.FARSHORE_JOURNAL")
STAGES = {
    "failover": Stage(("failover",), FAILED_OVER, ("fence.JOBS", "fence.ORDERS", "promote.JOBS", "verify.KV_PREFS", *AFTER_PROMOTION)),
    "failback": Stage(("failback",), HOME, ("copy.ORDERS", "copy.JOBS", *MOVES)),
    "switchover": Stage(("switchover", "--to", "west"), SWITCHED, ("mark.ORDERS", *MOVES)),
    "switchover back": Stage(("switchover", "--to", "east"), HOME, ("mark.KV_PREFS", *MOVES)),
}

# Each fault gets the first operator's machine and run, which is held. It returns the machine that finishes.


def lost_machine(site, machine, run):
    run.process.kill()
    run.wait()
    machine.lose()
    return site.machine()


def killed_run(_site, machine, run):
    run.process.kill()
    return machine


def frozen_run(site, _machine, run):
    """For longer than its lock lasts, so the run may wake up beside the one that took over."""
    def thaw():
        site.note("the run is thawed")
        run.process.send_signal(signal.SIGCONT)
    run.process.send_signal(signal.SIGSTOP)
    site.later(20, thaw)
    return site.machine()


def standby_server(site, _machine, _run):
    """The leader of the lock, which is always in the standby."""
    site.bounce(site.info("KV_FARSHORE_LOCK")["cluster"]["leader"], 6)
    return site.machine()


def meta_leader(site, _machine, _run):
    site.bounce(site.wait_for_meta_leader(), 6)
    return site.machine()


def arbiter(site, _machine, _run):
    """With east dead, this costs the meta quorum for longer than a run waits."""
    site.bounce("arbiter-n1", 25)
    return site.machine()


def second_operator(site, _machine, run):
    machine = site.machine()
    rival = machine.paste(run.title.partition("$ ")[2]).wait()
    check("the same command is refused on a second machine", rival.code == REFUSED, rival.text)
    return machine


def region_returns(site, _machine, _run):
    site.return_primary()
    site.later(8, lambda: None)  # until its servers have joined
    return site.machine()


def observer_dies(site, _machine, _run):
    site.kill_observer()
    return site.machine()


FAULTS = (observer_dies, lost_machine, frozen_run, standby_server, killed_run, meta_leader, lost_machine, region_returns, arbiter,
          second_operator)
QUICK = Schedule("failover", lost_machine, "erase.JOBS", 0)


def schedule(seed):
    pick, fault = random.Random(seed), FAULTS[seed % len(FAULTS)]
    if fault is region_returns:  # before a promotion, the right end is to unfence
        return Schedule("failover", fault, pick.choice(AFTER_PROMOTION), 0)
    stage = pick.choice(["failover"] * 4 + ["failback"] * 2 + ["switchover", "switchover back"])
    # With a delay, the fault hits the steps that follow, wherever they are.
    return Schedule(stage, fault, pick.choice(STAGES[stage].steps), 0 if fault is second_operator else pick.choice((0, 0, 0.1, 0.5)))


def play_stage(site, machine, name, plan):
    """The verb starts the stage, and NEXT must end it. Returns the machine of the operator who is on call afterwards."""
    stage = STAGES[name]
    site.note(f"{name} on {machine.name}")
    if name != plan.stage:
        run = machine.begin(*stage.words)
    else:
        hold = Hold(site, plan.step)
        run = machine.begin(*stage.words, hold=hold)
        check(f"the run reaches {plan.step}", run.code is None, run.text)
        if plan.delay:
            hold.release()
            site.pause(plan.delay)
        site.note(f"the fault {plan.fault.__name__} fires")
        machine = plan.fault(site, machine, run)
        if not plan.delay:
            hold.release()
    # Once east is back, NEXT may lead home without the stop in west.
    machine.follow_next(stage.goal, *([HOME] if plan.fault is region_returns else []), beside=run)
    check_resume_hint(run.wait())
    site.note(f"the first run {'was DONE' if run.code == DONE else f'exited with {run.code}'}, and the {name} is finished")
    return machine


def play(farshore, stop_at, plan):
    print(f"{plan.fault.__name__} in the {plan.stage}, {plan.delay} s after {plan.step}", flush=True)
    with Incident(farshore, stop_at) as site:
        site.start_load()
        machine = site.machine()
        if plan.stage.startswith("switchover"):
            machine = play_stage(site, machine, "switchover", plan)
            play_stage(site, machine, "switchover back", plan)
        else:
            site.lose_primary()
            machine = play_stage(site, machine, "failover", plan)
            if plan.fault is not region_returns and plan is not QUICK:  # a pull consumer may pause for 30 s
                site.check_working()
            site.return_primary()
            machine.follow_next(FAILED_OVER, HOME, needs_regions=True)
            if site.problems(HOME):
                play_stage(site, machine, "failback", plan)
        site.check_goal(HOME)
        site.check_ledger()


# ---- a region dies while many streams move ----

MANY = {**{f"S{number}": {"subjects": [f"s{number}.>"]} for number in range(10)}, "KV_PREFS": STREAMS["KV_PREFS"]}


def write_to_all(site, written, region):
    for name, config in MANY.items():
        bodies = [len(written[name]) + number for number in range(3)]
        for body in bodies:
            site.publish(config["subjects"][0].replace(">", f"key{body}"), [{"n": body}], region)
        written[name].update(json.dumps({"n": body}) for body in bodies)


def check_complete(site, written):
    def is_complete(name):
        if lost := written[name] - set(site.payloads(name)):
            sys.exit(f"{name} has lost {sorted(lost)}")
        return True
    for name in MANY:
        retry(f"the messages of {name}", lambda name=name: is_complete(name))
    site.note("every stream has all of its messages")


def away_from_west(site):
    """The streams that have no leader in west, or still are mirrors."""
    def is_there(name):
        try:
            info = site.read("STREAM.INFO." + name)
        except ApiError:
            return False
        return info["cluster"].get("name") == "west" and info["cluster"].get("leader") and "mirror" not in info["config"]
    return [name for name in MANY if not is_there(name)]


def fail_over_the_rest(site, machine):
    """Follows NEXT until west has every stream."""
    until = time.monotonic() + 150
    while away := away_from_west(site):
        step = machine.status()["next"]
        if time.monotonic() > until:
            sys.exit(f"NEXT does not bring {away} to west: {step}")
        if step.get("command"):
            machine.take_step(step["command"])
        site.pause(2)


def play_mid_move(farshore, stop_at, seed):
    pick, region = random.Random(seed), "east" if seed % 2 else "west"
    step, delay = pick.choice((("mark.S5", 0.5), ("mark.S5", 1), ("mark.S5", 2), ("move.S5", 0), ("move.S5", 0.5)))
    print(f"{region} dies in the switchover, {delay} s after {step}", flush=True)
    with Incident(farshore, stop_at, origins=MANY) as site:
        written, machine, hold = collections.defaultdict(set), site.machine(), Hold(site, step)
        write_to_all(site, written, "east")
        site.wait_until_mirrored()
        site.wait_until_observed()
        run = machine.begin("switchover", "--to", "west", hold=hold)
        check(f"the run reaches {step}", run.code is None, run.text)
        hold.release()
        site.pause(delay)
        site.note(f"{region} is killed")
        site.lose(region)
        until = time.monotonic() + 60  # a stream that keeps its leader keeps the run waiting
        while run.code is None and time.monotonic() < until:
            site.pause(0.5)
        if run.code is None:
            run.process.send_signal(signal.SIGINT)
        check_resume_hint(run.wait())
        check("several streams were unfinished", sum(name in run.text.partition("STOPPED")[2] for name in MANY) > 1, run.text)
        if region == "east":
            fail_over_the_rest(site, machine)
            write_to_all(site, written, "west")
            check_complete(site, written)
        site.note(f"{region} starts")
        site.start(region)
        machine.follow_next(SWITCHED, HOME)
        write_to_all(site, written, "west")
        site.wait_until_mirrored()
        check_complete(site, written)


def main():
    farshore, stop_at, *seeds = sys.argv[1:]
    jobs = [("seed", int(seed)) for seed in seeds] or [("quick",), *(("seed", seed) for seed in range(1, 21)),
                                                       *(("mid_move", seed) for seed in range(1, 7))]
    for kind, *seed in parts.select(jobs):
        skip_old_servers()
        if kind == "mid_move":
            play_mid_move(farshore, stop_at, *seed)
        else:
            play(farshore, stop_at, schedule(*seed) if seed else QUICK)


if __name__ == "__main__":
    main()
