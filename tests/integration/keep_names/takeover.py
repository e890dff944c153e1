#!/usr/bin/env python3
"""A run that keeps names is killed, its machine is lost, and another state folder finishes it.

Usage: takeover.py FARSHORE STOP_AT
"""
import json
import os
import shlex
import sys

import parts
import released_runs
from deployment import ACCOUNT, check
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from on_call import DONE, FAILED_OVER, HOME, KILLED, STOPPED, STREAMS, SWITCHED, Hold, Incident, skip_old_servers, unfinished
from operator_mode import ApiError, retry, write_private

IN_ORDER = ("--parallel", "1")
DESTRUCTIVE = ("erase", "remove", "delete-mirror")  # also killed between the intent and the request
MOVE_KINDS = {"delete-tail", "delete-mirror", "move", "mirror", "nudge", "move-mirror", "renew-tail", "verify"}
KINDS = {  # of steps, which each verb must have been killed at
    "failover": {"fence", "promote", "hold", "trial", "erase", "mirror", "drain", "consumer", "remove"},
    "failback": {"copy", *MOVE_KINDS},
    "switchover": {"mark", "move-copy", "end-copy", "follow", *MOVE_KINDS},
}
GUARDS = {
    "failover": {"waive": ["G23:JOBS"], "retry_on": AFTER_LOSS + AFTER_KILLED_RUN},
    "failback": {"waive": ["G13", "G37:JOBS"], "retry_on": AFTER_RESTART + BEFORE_MOVE},
    "switchover": {"waive": ["G13", "G37:JOBS"], "retry_on": BEFORE_MOVE + AFTER_KILLED_RUN},
}
DIRECTION = {"switchover": ("--from", "east", "--to", "west")}  # once all streams have moved, the verb alone means the way back
ALARMED = ("erase.JOBS", "delete-mirror.JOBS")  # after which the work queue is gone, or has no mirror


def next_stop(plan, killed, spared=()):
    """The first step of a kind that no run was killed at, and the line of its journal; or None. Adds it to killed.

    The steps of a mirror are kinds of their own, and so are those of the work queue, which takes another path.
    """
    for step in (step["id"] for step in plan["steps"] if step["id"] not in spared):
        kind = step.partition(".")[0]
        for line in ("intent", "outcome") if kind in DESTRUCTIVE else ("outcome",):
            if (key := (kind, step.endswith("_MIRROR"), "JOBS" in step, line)) not in killed:
                killed.add(key)
                return step, line
    return None


def check_alarm(site, stream):
    def alarmed():
        status = machine.status()
        if stream not in unfinished(status) or not status["next"].get("command"):
            raise ApiError({key: status[key] for key in ("summary", "stream_alarms", "next")})
        return status
    machine = site.machine()
    status = retry(f"the alarm UNFINISHED for {stream}, and a command as NEXT", alarmed, 45)
    check(f"status calls {stream} UNFINISHED, and does not exit with 0", status["exit_code"] != 0, status["summary"])


def after_kill(site, machine, command, stop):
    step, line = stop
    check(f"{machine.name} is killed at the {line} of {step}", command.code == KILLED, command.text)
    machine.lose()
    site.expire_lock()


def by_resume(site, verb, _goal):
    """One run, which a new machine resumes after each kill. Returns the kinds of steps that it was killed at."""
    options, killed, run = DIRECTION.get(verb, ()), set(), None
    plan = site.plan(verb, *options, retry_on=AFTER_LOSS + BEFORE_MOVE)
    while stop := next_stop(plan, killed):
        machine, env = site.machine(), site.killed_at(*stop)
        command = (machine.resume(run, *IN_ORDER, stop=env) if run
                   else machine.begin(verb, *options, **GUARDS[verb], more=IN_ORDER, stop=env))
        run = run or machine.last_run()
        after_kill(site, machine, command, stop)
        if stop[0] in ALARMED and stop[1] == "outcome":
            check_alarm(site, "JOBS")
    command = site.machine().resume(run)
    check(f"the last resume finishes the {verb}", command.code == DONE, command.text)
    return killed


def by_plan(site, verb, goal):
    """After each kill a new machine plans the verb again, without a journal and without an observer."""
    options, killed = DIRECTION.get(verb, ()), set()
    # A new plan has no nudge for a stream that has moved, so only by_resume() kills between a move and its nudge.
    spared = ("wake-clients.ORDERS", "nudge-copy.ORDERS") if "nudge" in KINDS[verb] else ()

    def runnable_plan():
        plan = machine.plan(verb, *options)
        if plan.get("exit_code") not in (0, 1) or not plan.get("steps"):
            is_waiting = any(guard["id"] == "G26" and guard["state"] == "STOP" for guard in plan.get("guards", ()))
            if killed and not is_waiting and not site.problems(goal):  # the last kill left only steps that change nothing
                return {"steps": []}
            raise ApiError([plan.get("lack"), *(guard["text"] for guard in plan.get("guards", ()) if guard["state"] == "STOP")])
        return plan

    while True:
        machine = site.machine()
        plan = retry(f"a plan for the rest of the {verb}", runnable_plan, 60)
        if not plan["steps"]:
            return killed
        if not (stop := next_stop(plan, killed, spared)):
            break
        command = machine.begin(verb, *options, **GUARDS[verb], more=IN_ORDER, stop=site.killed_at(*stop))
        run = machine.last_run()
        after_kill(site, machine, command, stop)
        site.purge_journal(run)
        if site.observer.poll() is None:
            site.kill_observer()
        if stop == ("delete-mirror.JOBS", "outcome"):
            check_alarm(site, "JOBS")
            if options:
                check("without a direction, the plan goes the same way", site.machine().plan(verb).get("to") == "west")
    command = machine.begin(verb, *options, **GUARDS[verb])
    check(f"the last plan finishes the {verb}", command.code == DONE, command.text)
    return killed


def kill_at_each_kind(site, take_over, verb, goal):
    kinds = {kind for kind, *_ in take_over(site, verb, goal)}
    check(f"the {verb} was killed at each kind of step", kinds >= KINDS[verb], KINDS[verb] - kinds)
    check_streams(site, goal)


def check_streams(site, goal):
    def is_reached():
        if found := site.problems(goal):
            raise ApiError(found)
        return True
    retry(f"{goal}", is_reached, 45)


def bring_back(site):
    site.return_primary()
    site.machine().follow_next(FAILED_OVER, needs_regions=True)


def check_end(site, goal):
    if site.observer.poll() is not None:  # or `status` warns of it
        site.start_observer()
    site.check_goal(goal)
    site.check_ledger()


def outage(start, take_over):
    with start() as site:
        site.start_load()
        site.lose_primary()
        kill_at_each_kind(site, take_over, "failover", FAILED_OVER)
        site.check_working()
        bring_back(site)
        kill_at_each_kind(site, take_over, "failback", HOME)
        check_end(site, HOME)


def switchover(start, take_over):
    with start() as site:
        site.start_load()
        kill_at_each_kind(site, take_over, "switchover", SWITCHED)
        check_end(site, SWITCHED)


def custom_steps(start):
    """Each step appends its name to a file. None has `verify`, so only the journal tells whether it ran."""
    with start(servers=1, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        log = write_private(os.path.join(site.dir, "steps.log"), "")
        phases = {"first": "before-fence", "second": "before-dns", "third": "after-dns"}
        with open(site.config, encoding="utf-8") as file:
            config = json.load(file)
        config["failover"]["steps"] = [{"name": name, "phase": phase, "command": ["sh", "-c", f"echo {name} >> {shlex.quote(log)}"]}
                                       for name, phase in phases.items()]
        write_private(site.config, json.dumps(config))

        def ran():
            with open(log, encoding="utf-8") as file:
                return file.read().split()

        site.start_load()
        site.lose_primary()
        machine, stop = site.machine(), ("custom.first", "outcome")
        command = machine.begin("failover", retry_on=AFTER_LOSS, stop=site.killed_at(*stop))
        run = machine.last_run()
        after_kill(site, machine, command, stop)
        machine = site.machine()
        command = machine.resume(run)
        check("a step whose outcome is unknown stops the resumed run, and is not run again",
              command.code == STOPPED and "--take-as-done" in command.text and ran() == ["first"], (ran(), command.text))

        # Killed right after the outcome's line, which the journal stream may therefore lack.
        stop = ("custom.second", "outcome")
        after_kill(site, machine, machine.resume(run, "--take-as-done", "first", stop={**site.killed_at(*stop), "FS_STOP_WHERE": "behind"}),
                   stop)
        machine = site.machine()
        if (command := machine.resume(run)).code == STOPPED:
            check("the step that had just ended is not run again", ran() == ["first", "second"], ran())
            command = machine.resume(run, "--take-as-done", "second")
        check("the run is DONE, and each step ran once", command.code == DONE and ran() == list(phases), (ran(), command.text))
        site.machine().farshore("run", "--resume", run, "--reason", "a test")
        check("resuming the finished run runs no step", ran() == list(phases), ran())
        site.check_goal(FAILED_OVER)


def refused_trial(start):
    """After the confirmation, another stream reserves the space that ORDERS needs for its `max_bytes`."""
    with start(origins={**STREAMS, "ORDERS": {**STREAMS["ORDERS"], "max_bytes": 700 << 20}}) as site:
        site.start_load()
        site.lose_primary()
        hold = Hold(site, "verify.ORDERS")
        run = site.machine().begin("failover", **GUARDS["failover"], more=(*IN_ORDER, "--json"), hold=hold)
        check("the run reaches verify.ORDERS", run.code is None, run.text)
        site.add_stream(ACCOUNT, "west", "FILLER", subjects=["filler"], max_bytes=1500 << 20)  # each server has 2 GiB
        hold.release()
        result = run.wait().json()
        check("the run is STOPPED by the trial of ORDERS alone", run.code == STOPPED and result["result"] == "STOPPED"
              and [(row["stream"], row["step"]) for row in result.get("unfinished", ())] == [("ORDERS", "trial.ORDERS")], result)
        check("its last line has the command that resumes it", f"--resume {result['run']}" in (result.get("command") or ""), result)

        def check_promoted(when):
            check(f"{when}, ORDERS_MIRROR accepts the writes", site.publish("orders.new", [when])["stream"] == "ORDERS_MIRROR")
            check("it has the origin's consumer", "worker" in site.consumers_of("ORDERS_MIRROR"), site.consumers_of("ORDERS_MIRROR"))
            in_west = [stream["name"] for server in site.regions["west"]
                       for account in site.monitor(server, "jsz?streams=true").get("account_details", ())
                       for stream in account.get("stream_detail", ())]
            check("the origin is kept, in east", "ORDERS" in site.names() and "ORDERS" not in in_west, (site.names(), in_west))
            check("the other streams have finished", not (found := site.problems(FAILED_OVER, ("JOBS", "KV_PREFS"))), found)
            check("the trial has left no stream", set(site.names()) == site.all_names | {"FILLER"}, site.names())

        check_promoted("after the refusal")
        check_alarm(site, "ORDERS")
        again = site.machine().paste(result["command"]).wait()
        check("while the cause lasts, a resume does not finish", again.code != DONE, again.text)
        check_promoted("after the second refusal")
        site.ask("STREAM.DELETE.FILLER")
        site.machine().follow_next(FAILED_OVER)
        site.check_goal(FAILED_OVER)
        site.check_ledger()


def resume_after(site, _verb, run):
    return site.machine().resume(run)


def plan_after(site, verb, run):
    site.purge_journal(run)
    return site.machine().begin(verb, **GUARDS[verb])


def outdated(start, finish):
    """The first machine comes back after a colleague has finished. Its journal still has the deletions ahead of it."""
    with start(origins={name: STREAMS[name] for name in ("ORDERS", "JOBS")}) as site:
        def identities():
            return {name: [site.info(name)["created"], *(site.ask(f"CONSUMER.INFO.{name}.{consumer}")["created"]
                                                          for consumer in site.consumers[name])] for name in site.origins}

        def wake_up(machine, run, goal):
            before = identities()
            command = machine.farshore("run", "--resume", run, "--reason", "a test")
            site.note(f"the outdated resume exits with {command.code}: {command.text.strip().splitlines()[-1]}")
            check("no stream or consumer was replaced", identities() == before, (before, identities()))
            check("the streams are as the colleague left them", not (found := site.problems(goal)), found)
            site.check_goal(goal)

        site.start_load()
        site.lose_primary()
        abandoned = []
        for verb, step, goal in (("failover", "hold.ORDERS", FAILED_OVER), ("failback", "delete-tail.JOBS", HOME)):
            if verb == "failback":
                bring_back(site)
            machine = site.machine()
            command = machine.begin(verb, **GUARDS[verb], more=IN_ORDER, stop=site.killed_at(step))
            check(f"the {verb} is killed at {step}", command.code == KILLED, command.text)
            run = machine.last_run()
            site.expire_lock()
            command = finish(site, verb, run)
            check("a colleague finishes it", command.code == DONE, command.text)
            check_streams(site, goal)
            abandoned.append((machine, run))
            for machine, run in abandoned:  # the failover's journal once more after the failback
                wake_up(machine, run, goal)
        site.check_ledger()


def released(start, verb, store):
    """This version resumes the journal of a run that the release 883cff82 was killed in."""
    build, goal = {"failover": (released_runs.build_failover, FAILED_OVER), "failback": (released_runs.build_failback, HOME)}[verb]
    with start(**released_runs.LAB) as site:
        build(site)
        machine = site.machine()
        run, lines = released_runs.journal_for(site, verb)
        store(site, machine, run, lines)
        command = machine.resume(run)
        check(f"the {verb} is DONE", command.code == DONE, command.text)
        site.check_goal(goal)
        for name, subject in released_runs.SUBJECTS.items():
            check(f"{name} has its messages", [json.loads(text) for text in site.payloads(name)] == released_runs.MESSAGES)
            check(f"{name} accepts writes", site.publish(subject, ["after"])["stream"] == name)


def main():
    def start(**options):
        return Incident(sys.argv[1], sys.argv[2], **options)

    jobs = [*((story, way) for story in (outage, switchover) for way in (by_resume, by_plan)), (custom_steps,), (refused_trial,),
            (outdated, resume_after), (outdated, plan_after),
            *((released, verb, store) for verb in released_runs.KILLED_AT
              for store in (released_runs.store_in_file, released_runs.store_in_stream))]
    for play, *arguments in parts.select(jobs):
        skip_old_servers()
        play(start, *arguments)


if __name__ == "__main__":
    main()
