#!/usr/bin/env python3
"""`evacuate` leaves a region that still responds, in two regions of three with gates and watchers.

killed        A run from a working region is killed at each kind of step, and a new machine resumes it each time.
stalled_drain A mirror stops copying just before the fence. The run lifts that fence, and moves the other stream.
sourced       The same happens to a stream that sources another. That one keeps its origin, which is not sourced twice.
way_home      After a drain, NEXT offers the failback, which needs no reconcile and deletes the watchers' folders.
planned_again With two dead servers, a run is killed at six steps, and a new machine makes a new plan each time.
returning     Two dead servers return between a promotion and the delete.
returning_late They return just before the delete, so that the consumer gets pull requests again.
revived       They return before the fence instead, and the origin works again. Its consumer does not repeat that time.
unmirrored    With two dead servers, a small work queue and a named stream are created empty, and the gates save their messages.
dying*        The sick region dies after a promotion or a delete, and a failover finishes. No finished job runs again.
clients_*     Applications in the libraries of clients.py, connected to either region, are never restarted.

Usage: evacuate.py FARSHORE STOP_AT
"""
import collections
import functools
import glob
import json
import os
import sys
import time

import clients
import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT, ORIGINS
from gate import local_subjects, start_after_gates
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from on_call import DONE, KILLED, STOPPED, STREAMS, Hold, Incident
from resumed import IN_ORDER, after_kill, check_kinds, next_stop, steps_of
from servers import server_version
from watcher import watch

WAIVE = ["G13", "G23:JOBS*"]
SICK = ("G75", "G21", "G22", *AFTER_KILLED_RUN)  # the hold runs, and the survivors elect a meta leader
DEAD = ("east-n2", "east-n3")
PAIR = {name: STREAMS[name] for name in ("ORDERS", "JOBS")}


class Sick(Incident):
    def __init__(self, *programs, origins=None, has_watchers=True):
        super().__init__(*programs, origins=origins, has_tails=False, has_arbiter=False)
        for name in self.regions["east"] * has_watchers:
            watch(self, name)

    def server_config(self, region, name):
        return super().server_config(region, name).replace("server_tags: [", 'server_tags: ["farshore:gate", ')

    def adapt_settings(self, settings):
        return {**settings, "failover": {**settings["failover"], "accept_two_regions": "a test"}}

    def folders(self):
        return glob.glob(os.path.join(self.dir, "*/set-aside/[su]*/*/ORDERS/*"))

    def lose_two(self):
        self.move_meta_leader("west")
        self.note(f"{DEAD} are killed")
        for name in DEAD:
            self.stop(name)

    def check_one_writer(self):
        """No server of east has the subjects of a stream that accepts writes in west."""
        subjects = {region: {subject for name in names if name in self.running for own in local_subjects(self, name).values()
                             for subject in own if not subject.startswith(("_", "farshore", "$KV.FARSHORE"))}
                    for region, names in self.regions.items()}
        check("no subject has a stream in both regions", not subjects["east"] & subjects["west"], subjects)

    def check_evacuated(self):
        for name in self.origins:
            check(f"{name} is in west with its consumers", self.region_of(name) == "west"
                  and retry("the consumers", lambda name=name: self.consumers_of(name) == self.consumers[name], 30))
        self.check_one_writer()

    def check_nothing_lost(self):
        self.check_working()
        self.audit(*self.all_apps)
        twice = [text for text, count in collections.Counter(self.payloads("ORDERS")).items() if text and count > 1]
        check("no message of ORDERS is stored twice", not twice, twice)
        check("no client has given up", not clients.find_ended(self.all_apps[0]), clients.find_ended(self.all_apps[0]))

    def recover(self):
        """Starts the dead servers through their gates, and does what NEXT says until the reconcile is over."""
        start_after_gates(self, [name for name in self.regions["east"] if name not in self.running])
        self.wait_for_meta_leader()
        self.expect_next("reconcile")
        self.finish("reconcile", waive=WAIVE, retry_on=AFTER_RESTART)
        self.check_one_writer()

    def expect_next(self, *texts):
        def has_them():
            found = machine.status()["next"]
            if not all(text in json.dumps(found) for text in texts):
                raise ApiError(found)
            return True
        machine = self.machine()
        retry(f"NEXT with {texts}", has_them, 60)


def killed(*programs):
    with Sick(*programs, origins=PAIR) as site:
        site.start_load()
        plan, seen = site.plan("evacuate"), set()
        check("the plan states no loss", all(stream["loss"]["high"] == 0 for stream in plan["streams"]), plan["streams"])
        steps = [step for step in steps_of(plan) if "JOBS" not in step]
        first = site.machine()
        command = first.begin("evacuate", waive=WAIVE, more=IN_ORDER, stop=site.killed_at(*next_stop(steps, seen)))
        check("the run is killed at its first step", command.code == KILLED, command.text)
        run = first.last_run()
        site.expire_lock()
        while stop := next_stop(steps, seen):
            machine = site.machine()
            after_kill(site, machine, machine.resume(run, *IN_ORDER, stop=site.killed_at(*stop)), stop)
            site.check_one_writer()
        command = site.machine().resume(run)
        check("the last resume finishes the run", command.code == DONE, command.text)
        check_kinds("evacuation", seen, {"fence", "drain-origin", "promote", "close-pulls", "await-pulls", "erase", "mirror", "remove"})
        site.check_evacuated()
        site.check_nothing_lost()


def stall_mirror(site, name):
    """Returns the config that lets the mirror go on. A replicated mirror applies no limit to what it copies."""
    config = site.info(name + "_MIRROR")["config"]
    site.ask(f"STREAM.UPDATE.{name}_MIRROR", {**config, "num_replicas": 1, "max_msg_size": 1})
    retry("a backlog", lambda: site.info(name)["state"]["last_seq"] > site.info(name + "_MIRROR")["state"]["last_seq"] + 5, 20)
    return config


def stalled_drain(*programs):
    """The mirror of ORDERS stops storing just before the fence, when no guard can see it any more."""
    with Sick(*programs, origins=PAIR) as site:
        site.start_load()
        machine, hold = site.machine(), Hold(site, "shed-leaders.ORDERS")
        run = machine.begin("evacuate", waive=WAIVE, hold=hold)
        stall_mirror(site, "ORDERS")
        hold.release()
        check("the run stops, and lifts that fence", run.wait().code == STOPPED and "ORDERS accepts writes again" in run.text, run.text)
        check("the other stream has moved", site.region_of("JOBS") == "west")
        for _ in range(3):  # longer than the fence watchdog needs to repeat a fence
            last_seq = site.info("ORDERS")["state"]["last_seq"]
            site.pause(3)
            check("ORDERS works in east", site.region_of("ORDERS") == "east" and site.info("ORDERS")["state"]["last_seq"] > last_seq)
        site.check_one_writer()


def sourced(*programs):
    def check_sourced_once():
        site.publish("orders.new", [marker := f"marker {time.time()}"])
        retry("the marker in TRAIL", lambda: site.pause(1) or json.dumps(marker) in site.payloads("TRAIL"), 120)
        twice = [text for text, count in collections.Counter(site.payloads("TRAIL")).items() if text and count > 1]
        check("TRAIL has no message twice", not twice, twice)

    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.add_pair("TRAIL", {"sources": [{"name": "ORDERS"}]}, {})
        site.wait_until_saved()
        site.start_load()
        machine, hold = site.machine(), Hold(site, "shed-leaders.ORDERS")
        run = machine.begin("evacuate", waive=WAIVE, retry_on=("G27",), hold=hold)
        config = stall_mirror(site, "TRAIL")
        hold.release()
        check("the run stops, and lifts that fence", run.wait().code == STOPPED and "TRAIL accepts writes again" in run.text, run.text)
        site.ask("STREAM.UPDATE.TRAIL_MIRROR", config)
        site.pause(40)  # for TRAIL to notice if its source is a new stream
        run = machine.resume(machine.last_run(), retry_on=("G27", "G76"))
        check("the resume finishes the run", run.code == DONE, run.text)
        check_sourced_once()
        site.check_nothing_lost()


def way_home(*programs):
    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.start_load()
        site.finish("evacuate", waive=WAIVE)
        site.expect_next("failback")
        check("the watchers have set the drained origin aside", site.folders())
        site.finish("failback", waive=[*WAIVE, "G37:*"], retry_on=("G27",))
        check("a failback needs no reconcile first", site.region_of("ORDERS") == "east")
        check("the failback deletes their folders", not site.folders(), site.folders())
        site.check_nothing_lost()


def planned_again(*programs):
    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.start_load()
        site.lose_two()
        for stop in ("fence.ORDERS", "quiesce.ORDERS", "fill.ORDERS", "promote.ORDERS", "await-pulls.ORDERS", "erase.ORDERS"):
            machine = site.machine()
            command = machine.begin("evacuate", waive=WAIVE, retry_on=SICK, stop=site.killed_at(stop))
            after_kill(site, machine, command, (stop, "outcome"))
            site.check_one_writer()
        command = site.machine().begin("evacuate", waive=WAIVE, retry_on=SICK)
        check("the last plan finishes the run", command.code == DONE, command.text)
        site.check_evacuated()
        site.expect_next("1 of 3 servers are up", "plan return")
        text = site.machine().farshore("plan", "return").text
        check("that plan names the dead servers", all(name in text for name in DEAD), text)
        site.recover()
        site.check_nothing_lost()


def returning(*programs):
    with Sick(*programs, origins=PAIR) as site:
        site.start_load()
        site.lose_two()
        hold = Hold(site, "promote.JOBS")
        command = site.machine().begin("evacuate", waive=WAIVE, retry_on=SICK, more=IN_ORDER, hold=hold)
        start_after_gates(site, DEAD)
        retry("a leader of ORDERS", lambda: site.info("ORDERS")["cluster"].get("leader"))
        site.check_one_writer()
        hold.release()
        check("the run is DONE", command.wait().code == DONE, command.text)
        site.check_evacuated()
        site.recover()
        site.check_nothing_lost()


def returning_late(*programs):
    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.start_load()
        site.lose_two()
        retry("a consumer without a leader", lambda: "num_waiting" not in site.request("$JS.API.CONSUMER.INFO.ORDERS.worker"))
        hold = Hold(site, "await-pulls.ORDERS")
        command = site.machine().begin("evacuate", waive=[*WAIVE, "G25"], retry_on=SICK, hold=hold)
        start_after_gates(site, DEAD)
        retry("a pull request", lambda: site.request("$JS.API.CONSUMER.INFO.ORDERS.worker").get("num_waiting"), 90)
        hold.release()
        check("the run is DONE", command.wait().code == DONE, command.text)
        site.check_evacuated()
        site.recover()
        site.check_nothing_lost()


def revived(*programs):
    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.start_load()
        site.lose_two()
        hold = Hold(site, "fence.ORDERS", "intent")
        command = site.machine().begin("evacuate", waive=[*WAIVE, "G25"], retry_on=SICK, hold=hold)
        start_after_gates(site, DEAD)
        site.check_working()
        delivered = functools.partial(site.all_apps[0].ids, "consume:ORDERS:worker")
        before = len(delivered())
        retry("more work", lambda: site.pause(1) or len(delivered()) > before + 40)
        site.ask("STREAM.LEADER.STEPDOWN.ORDERS_MIRROR")  # or it would wait out its back-off
        site.wait_until_mirrored()
        hold.release()
        check("the run is DONE", command.wait().code == DONE, command.text)
        site.check_evacuated()
        site.recover()
        site.check_nothing_lost()
        twice = [text for text, count in collections.Counter(delivered()[before:]).items() if count > 1]
        check("only the last moment's messages came again", len(twice) < 10, twice)


def unmirrored(*programs):
    waive = [*WAIVE, "G4", "G25"]  # NOTES stays down at first, and only followers report the ack floors
    with Sick(*programs, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.start_load()
        site.add_stream(ACCOUNT, "east", "JOBS", **{**ORIGINS["JOBS"], "max_msgs": 100, "discard": "new"})
        site.add_stream(ACCOUNT, "east", "NOTES", subjects=["notes"])
        site.add_consumer("JOBS", "runner")
        site.publish("jobs.mail", [1, 2])
        site.publish("notes", ["old"])
        site.wait_until_saved("runner", "NOTES")
        text = site.machine().farshore("plan", "evacuate", "--create-empty", "NOTES").text
        check("a stream that works is not emptied", "still has a quorum in east" in text, text)
        site.lose_two()
        site.expect_next("plan evacuate")
        machine = site.machine()
        command = machine.begin("evacuate", waive=waive, retry_on=SICK, stop=site.killed_at("empty-erase.JOBS"))
        after_kill(site, machine, command, ("empty-erase.JOBS", "outcome"))
        command = site.machine().begin("evacuate", waive=waive, retry_on=SICK)
        check("a new plan finishes the run", command.code == DONE, command.text)
        check("the small queue is in west", site.region_of("JOBS") == "west")
        site.publish("jobs.mail", [3])
        check("its worker gets the new job", work(site, 100) == [3])
        text = site.machine().farshore("plan", "evacuate").text
        check("the next plan names the stream that is still down", "NOTES has no mirror" in text and "--create-empty" in text, text)
        command = site.machine().begin("evacuate", "--create-empty", "NOTES", waive=waive, retry_on=SICK)
        check("a later plan creates the other stream empty", command.code == DONE, command.text)
        site.publish("notes", ["new"])
        site.check_evacuated()
        site.recover()
        check("the reconcile restores the old jobs", work(site, 100) == [1, 2])
        check("and the old note", site.payloads("NOTES") == ['"new"', '"old"'], site.payloads("NOTES"))
        site.check_nothing_lost()


def die_at(programs, step, line):
    with Sick(*programs, origins=PAIR) as site:
        site.start_load()
        hold = Hold(site, step, line)
        command = site.machine().begin("evacuate", waive=WAIVE, more=IN_ORDER, hold=hold)
        site.kill("east")
        hold.release()
        check("the run stops without a meta quorum", command.wait().code == STOPPED, command.text)
        site.expect_next("plan failover")
        command = site.machine().begin("failover", waive=[*WAIVE, "G4", "G71"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
        check("a failover finishes it", command.code == DONE, command.text)
        site.check_evacuated()
        site.recover()
        site.check_nothing_lost()


def dying(*programs):
    die_at(programs, "promote.JOBS", "outcome")


def dying_erased(*programs):
    """The request for the new JOBS is sent without a quorum, and takes effect with the rescue."""
    die_at(programs, "mirror.JOBS", "intent")


def work(site, most):
    """Acknowledges so many of the waiting jobs, and returns their numbers."""
    numbers = []
    with site.client(ACCOUNT, "west") as client:
        while len(numbers) < most and site.ask("CONSUMER.INFO.JOBS.runner")["num_pending"]:
            client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.JOBS.runner {client.inbox}.pull 1\r\n1\r\n")
            words = next(line.split() for line in client.file if line.startswith((b"MSG jobs.", b"HMSG jobs.")))
            numbers.append(int(client.file.read(int(words[-1])).split()[-1]))
            client.send(f"PUB {words[3].decode()} 4\r\n+ACK\r\n")
        retry("the acknowledgements", lambda: site.ask("CONSUMER.INFO.JOBS.runner")["num_ack_pending"] == 0)
    return numbers


def dying_jobs(*programs):
    """Jobs arrive and are finished after the plan, so the evacuation's record does not have them."""
    with Sick(*programs, origins={"JOBS": STREAMS["JOBS"]}) as site:
        site.publish("jobs.mail", range(1, 5))
        check("a worker finishes a job", work(site, 1) == [1])
        site.wait_until_saved()
        machine = site.machine()
        command = machine.begin("evacuate", waive=WAIVE, more=IN_ORDER, stop=site.killed_at("shed-leaders.JOBS"))
        check("the run is killed before its fence", command.code == KILLED, command.text)
        site.expire_lock()
        site.publish("jobs.mail", range(5, 13))
        stop = ("promote.JOBS", "outcome")
        after_kill(site, machine, machine.resume(machine.last_run(), *IN_ORDER, stop=site.killed_at(*stop)), stop)
        check("the drained origin still has a worker", work(site, 5) == [2, 3, 4, 5, 6])
        site.wait_until_saved()
        site.kill("east")
        site.expect_next("plan failover")
        command = site.machine().begin("failover", waive=[*WAIVE, "G4", "G71"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
        check("a failover finishes it", command.code == DONE, command.text)
        rest = work(site, 100)
        site.recover()
        again = work(site, 100)
        check("the open jobs run, and no other", (rest, again) == (list(range(7, 13)), []), {"at once": rest, "reconciled": again})


def survive(programs, loses_two):
    libraries = clients.find_libraries()
    with Sick(*programs, origins={name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS", "OBJ_FILES")}) as site:
        all_apps = clients.start_all(site, libraries)
        clients.wait_until_all_work(all_apps, "at the start")
        site.wait_until_saved(*(client.rpartition(":")[2] for apps in all_apps.values() for client in apps.clients
                                if ":ORDERS:" in client))
        began = time.time()
        if loses_two:
            site.lose_two()
        clients.finish(site, all_apps, "evacuate", began, SICK)
        if loses_two:
            site.recover()
        clients.audit(all_apps, time.time() - 10 if loses_two else 0)
        ended = {tag: clients.find_ended(apps) for tag, apps in all_apps.items()}
        check("no watcher has given up", not any(ended.values()), ended)


def clients_drained(*programs):
    survive(programs, False)


def clients_two_dead(*programs):
    survive(programs, True)


if __name__ == "__main__":
    chosen = parts.select([killed, stalled_drain, sourced, way_home, planned_again, returning, returning_late, revived, unmirrored, dying,
                           dying_erased, dying_jobs, clients_drained, clients_two_dead])
    if server_version() < (2, 15):
        print("two regions of three need nats-server 2.15: skipped")
        sys.exit(77)
    for part in chosen:
        part(*sys.argv[1:])
