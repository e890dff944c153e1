#!/usr/bin/env python3
"""A run that keeps names is killed, its machine is lost, and another state folder finishes it.

by_resume  One run under load is killed at each kind of step in turn, and a new machine resumes it each time.
by_plan    The same for a failback and a switchover, but each machine makes a new plan, without a journal or an observer.
           In an outage each such command would wait out the hold, so each kill point has a stream, and one plan finishes them all.

Usage: resumed.py FARSHORE STOP_AT
"""
import base64
import json
import os
import shlex
import sys

import parts
import released_runs
from checks import ApiError, check, retry
from deployment import ACCOUNT
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART, Retries
from on_call import DONE, FAILED_OVER, HOME, KILLED, STOPPED, STREAMS, SWITCHED, Hold, Incident, skip_old_servers, unfinished
from operator_mode import write_private

IN_ORDER = ("--parallel", "1")
DESTRUCTIVE = ("erase", "remove", "delete-copy")  # also killed between the intent and the request
# After these, the servers have the same streams and consumers as before, so a new plan starts from the same state.
UNCHANGING = {"announce", "withdraw", "keep", "verify", "prove", "trial", "consumers", "wake-clients", "nudge", "nudge-copy",
              "await-mirrors"}
MOVE_KINDS = {"copy", "copy-again", "delete-copy", "delete-pages", "move", "nudge", "move-mirror", "renew-tail", "verify"}
KINDS = {  # of steps, which each verb must have been killed at
    "failover": {"fence", "promote", "hold", "trial", "erase", "mirror", "drain", "consumer", "remove"},
    "failback": {"delete-tail", *MOVE_KINDS} - {"copy-again", "delete-copy", "delete-pages"},
    "switchover": {"mark", "move-copy", "end-copy", "follow", *MOVE_KINDS},
}
AFTER_KILLED_MOVE = (*AFTER_KILLED_RUN, "G7", "G26", "G27")  # the servers finish the move, and the mirrors connect again
GUARDS = {
    "failover": {"waive": ["G13", "G23:JOBS*"], "retry_on": AFTER_LOSS + AFTER_KILLED_RUN},
    "failback": {"waive": ["G13", "G37:JOBS*"], "retry_on": AFTER_RESTART + AFTER_KILLED_MOVE},
    "switchover": {"waive": ["G13", "G37:JOBS*"], "retry_on": AFTER_KILLED_MOVE},
}
DIRECTION = {"switchover": ("--from", "east", "--to", "west")}  # once all streams have moved, the verb alone means the way back
ALARMED = ("erase.JOBS", "move.JOBS")  # after which the work queue is gone, or in the middle of its move
MESSAGES = ["first", "second"]  # of each stream of numbered()


def next_stop(steps, killed, spared=()):
    """The first step of a kind that no run was killed at, and the line of its journal; or None. Adds it to killed.

    The changes of a mirror are kinds of their own, and so are those of the work queue, which takes another path.
    """
    for step in steps:
        kind = step.partition(".")[0]
        for line in ("intent", "outcome") if kind in DESTRUCTIVE else ("outcome",):
            key = (kind,) if kind in UNCHANGING else (kind, step.endswith("_MIRROR"), "JOBS" in step, line)
            if kind not in spared and key not in killed:
                killed.add(key)
                return step, line
    return None


def steps_of(plan):
    return [step["id"] for step in plan["steps"]]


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


def check_kinds(verb, killed, wanted):
    missing = wanted - {kind for kind, *_ in killed}
    check(f"the {verb} was killed at each kind of step, at {len(killed)} points", not missing, missing)


def by_resume(site, verb, goal):
    """The first machine is only cut off, and comes back in the end."""
    options, killed = DIRECTION.get(verb, ()), set()
    steps = steps_of(site.plan(verb, *options, retry_on=GUARDS[verb]["retry_on"]))
    first = site.machine()
    command = first.begin(verb, *options, **GUARDS[verb], more=IN_ORDER, stop=site.killed_at(*next_stop(steps, killed)))
    check(f"the {verb} is killed at its first step", command.code == KILLED, command.text)
    run = first.last_run()
    site.expire_lock()
    while stop := next_stop(steps, killed):
        machine = site.machine()
        after_kill(site, machine, machine.resume(run, *IN_ORDER, stop=site.killed_at(*stop)), stop)
        if stop[0] in ALARMED and stop[1] == "outcome":
            check_alarm(site, "JOBS")
    command = site.machine().resume(run)
    check(f"the last resume finishes the {verb}", command.code == DONE, command.text)
    check_kinds(verb, killed, KINDS[verb])
    check_streams(site, goal)
    wake_up(site, first, run, goal)


def numbered(family, count):
    """Streams like that one of STREAMS, each with subjects of its own."""
    prefix = STREAMS[family]["subjects"][0].removesuffix(".>")
    return {f"{family}{number:02}": {**STREAMS[family], "subjects": [f"{prefix}{number:02}.>"]} for number in range(count)}


def start_numbered(start, plain, queues, buckets=0):
    origins = {**numbered("ORDERS", plain), **numbered("JOBS", queues), **numbered("KV_PREFS", buckets)}
    return start(servers=1, origins=origins, consumers={(name, "reader"): {} for name in origins if not name.startswith("KV_")})


def fill(site):
    for config in site.origins.values():
        site.publish(config["subjects"][0].replace(">", "key"), MESSAGES, "east")
    site.wait_until_mirrored()
    site.add_consumer("ORDERS00", "sentinel")  # a sample that has it has all the messages
    site.wait_until_saved("sentinel")
    site.remember_configs()


def check_messages(site):
    for name in site.origins:
        found = [json.loads(text) for text in site.payloads(name)]
        pending = [site.ask(f"CONSUMER.INFO.{name}.{consumer}")["num_pending"] for consumer in site.consumers[name]]
        check(f"{name} has each message once, and its consumers skip none", found == MESSAGES and set(pending) <= {len(MESSAGES)},
              (found, pending))


def kill_run(site, words, stop):
    """Starts the run on a new machine, which is then lost with the journal."""
    machine, retries = site.machine(), Retries(f"the {words[1]}", GUARDS[words[1]]["retry_on"])
    while retries.are_needed((command := machine.farshore(*words, *IN_ORDER, "--json", env=site.killed_at(*stop))).refusal()):
        pass
    run = machine.last_run()
    after_kill(site, machine, command, stop)
    site.purge_journal(run)


def plan_run(site, verb, *options):
    """Returns the steps of a new plan, and the words that run it."""
    waive = GUARDS[verb]["waive"]
    plan = Retries(f"the {verb}", GUARDS[verb]["retry_on"]).plan(lambda: site.machine().plan(verb, *options), waive)
    return steps_of(plan), site.run_words(verb, plan, *options, waive=waive)


def finish_by_plan(site, verb, goal, killed):
    command = site.machine().begin(verb, *DIRECTION.get(verb, ()), **GUARDS[verb], more=["--json"])
    check(f"a new plan finishes the {verb}", command.code == DONE, command.text)
    check_kinds(verb, killed, KINDS[verb] - UNCHANGING)
    check_streams(site, goal)


def by_plan(site, verb, goal):
    options, killed = DIRECTION.get(verb, ()), set()
    site.kill_observer()
    while True:
        steps, words = plan_run(site, verb, *options)
        if not (stop := next_stop(steps, killed, UNCHANGING)):
            break
        kill_run(site, words, stop)
        if stop == ("move.JOBS", "outcome"):
            check_alarm(site, "JOBS")
            if options:
                check("without a direction, the plan goes the same way", site.machine().plan(verb).get("to") == "west")
    finish_by_plan(site, verb, goal, killed)
    site.start_observer()  # or `status` warns of it
    site.check_goal(goal)


def kill_each_stream(site, killed):
    """Leaves one stream at each kill point of a failover. The last stream of each family is not touched, and shows the steps."""
    for family in STREAMS:
        *names, sample = (name for name in site.origins if name.startswith(family))
        steps, words = plan_run(site, "failover", "--streams", sample)
        while stop := next_stop([step for step in steps if sample in step], killed, UNCHANGING):
            name = names.pop(0) if names else sys.exit(f"{family} has too few streams: none is left for {stop[0]}")
            kill_run(site, [word.replace(sample, name) for word in words], (stop[0].replace(sample, name), stop[1]))


def check_streams(site, goal):
    def is_reached():
        if found := site.problems(goal):
            raise ApiError(found)
        return True
    retry(f"{goal}", is_reached, 45)


def bring_back(site):
    site.return_primary()
    site.machine().follow_next(FAILED_OVER, needs_regions=True)


def wake_up(site, machine, run, goal):
    """The machine comes back after a colleague has finished. Its journal still has the deletions ahead of it."""
    def identities():
        return {name: [site.info(name)["created"], *(site.ask(f"CONSUMER.INFO.{name}.{consumer}")["created"]
                                                      for consumer in site.consumers[name])] for name in site.origins}

    before = identities()
    command = machine.farshore("run", "--resume", run, "--reason", "a test")
    site.note(f"the outdated resume exits with {command.code}: {command.text.strip().splitlines()[-1]}")
    check("no stream or consumer was replaced", identities() == before, (before, identities()))
    check("the streams are as the colleague left them", not (found := site.problems(goal)), found)
    site.check_goal(goal)


def outage_by_resume(start):
    with start() as site:
        site.start_load()
        site.lose_primary()
        by_resume(site, "failover", FAILED_OVER)
        site.check_ledger()


def failback(start, take_over):
    with start() as site:
        site.start_load()
        site.lose_primary()
        site.finish("failover", **GUARDS["failover"])
        bring_back(site)
        take_over(site, "failback", HOME)
        site.check_ledger()


def switchover(start, take_over):
    with start() as site:
        site.start_load()
        take_over(site, "switchover", SWITCHED)
        site.check_ledger()


def outage_by_plan(start):
    """The observer runs during the kills, which spares them the hold. What it has learnt meanwhile is then undone."""
    with start_numbered(start, plain=19, queues=18, buckets=5) as site:
        fill(site)
        site.lose_primary()
        site.wait_until_saved()
        stored = {subject: base64.b64decode(site.ask("STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": subject})["message"]["data"])
                  for subject in ("$KV.FARSHORE_STATE.streams", "$KV.FARSHORE_STATE.consumers")}
        kill_each_stream(site, killed := set())
        site.kill_observer()
        with site.client(ACCOUNT, "west") as client:
            for subject, value in stored.items():
                client.send(f"PUB {subject} {len(value)}\r\n{value.decode()}\r\n")
            client.request("$JS.API.INFO", {})  # so that they have arrived
        finish_by_plan(site, "failover", FAILED_OVER, killed)
        check_messages(site)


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
    with start(servers=1, origins={**STREAMS, "ORDERS": {**STREAMS["ORDERS"], "max_bytes": 700 << 20}}) as site:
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


def outdated(start):
    """A colleague finishes by a new plan, so no journal on the servers says that the first machine's run is over."""
    with start_numbered(start, plain=1, queues=1) as site:
        fill(site)
        site.lose_primary()
        abandoned = []
        for verb, step, goal in (("failover", "hold.ORDERS00", FAILED_OVER), ("failback", "move.JOBS00", HOME)):
            if verb == "failback":
                bring_back(site)
            machine = site.machine()
            command = machine.begin(verb, **GUARDS[verb], more=IN_ORDER, stop=site.killed_at(step))
            check(f"the {verb} is killed at {step}", command.code == KILLED, command.text)
            abandoned.append((machine, machine.last_run()))
            site.expire_lock()
            site.purge_journal(machine.last_run())
            command = site.machine().begin(verb, **GUARDS[verb])
            check("a colleague finishes it", command.code == DONE, command.text)
            check_streams(site, goal)
            for machine, run in abandoned:  # the failover's journal once more after the failback
                wake_up(site, machine, run, goal)
        check_messages(site)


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

    jobs = [*((play,) for play in (outage_by_resume, outage_by_plan, custom_steps, refused_trial, outdated)),
            *((story, way) for story in (failback, switchover) for way in (by_resume, by_plan)),
            (released, "failover", released_runs.store_in_stream), (released, "failback", released_runs.store_in_file)]
    for play, *arguments in parts.select(jobs):
        skip_old_servers()
        play(start, *arguments)


if __name__ == "__main__":
    main()
