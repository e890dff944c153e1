#!/usr/bin/env python3
"""A failover that keeps names is killed or frozen in the middle of a restore, which the servers then drop.

Usage: stalled_restore.py FARSHORE STOP_AT
"""
import json
import pathlib
import sys

import parts
from checks import check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS
from matrix_client import Connection
from on_call import DONE, KILLED, Hold, Incident, skip_old_servers
from servers import server_version

SENT, ACKED = 12, 5  # before the outage
STALLED_S, ELECTED_S = 7, 14  # by then a server has dropped the restore, and the other replicas have a leader
WORKER = {"durable_name": "worker", "ack_policy": "explicit", "ack_wait": 600 * 10**9}


def origins(**configs):
    return {name: {"subjects": [name.lower() + ".>"], **config} for name, config in configs.items()}


class Site(Incident):
    options = ()

    def take(self, name, count, region="west"):
        link = Connection(self.client(ACCOUNT, region))
        taken = link.consume(link.api(f"CONSUMER.INFO.{name}.worker"), count, count)
        link.close()
        return taken

    def work_and_crash(self):
        for name in self.origins:
            self.add_consumer(name, "worker", **WORKER)
            self.publish(name.lower() + ".new", range(SENT), "east")
        self.wait_until_mirrored()
        for name in self.origins:
            self.take(name, ACKED, "east")
        self.add_consumer(next(iter(self.origins)), "sentinel")  # a sample that has it has the final positions
        self.wait_until_saved("sentinel")
        self.lose("east")

    def before_the_end(self, stream):
        """The environment of a run that stops once it has sent all of a snapshot, but not its end."""
        return {"LD_PRELOAD": self.stop_at, "FS_STOP_TEXT": f'"subject":"$JS.SNAPSHOT.RESTORE.{stream}.', "FS_STOP_WHERE": "behind"}

    def fail_over(self, name, machine=None, **options):
        return (machine or self.machine()).begin("failover", "--streams", name, *self.options, waive=["G13", "G25"], retry_on=AFTER_LOSS,
                                                 **options)

    def kill_run(self, name, stop):
        machine = self.machine()
        run = self.fail_over(name, machine, stop=stop)
        check(f"the failover of {name} is killed", run.code == KILLED, run.text)
        return machine

    def freeze_run(self, name, stop):
        """For too short a time to lose the lock."""
        hold = Hold(self, "")
        hold.env.update(stop)
        run = self.fail_over(name, hold=hold)
        check(f"the failover of {name} is held", run.code is None, run.text)
        self.pause(STALLED_S)
        hold.release()
        check("the thawed run finishes", run.wait().code == DONE, run.text)

    def resume(self, machine):
        self.expire_lock()
        run = machine.resume(machine.last_run(), retry_on=AFTER_LOSS)
        check("the first resume finishes it", run.code == DONE, run.text)

    def declare_worker(self, name):
        """As a starting application does. Returns how many messages it would get, or None if that fails."""
        return self.request(f"$JS.API.CONSUMER.CREATE.{name}.worker", {"stream_name": name, "config": WORKER}).get("num_pending")

    def verify(self, name):
        newest = self.ask("STREAM.MSG.GET." + name, {"last_by_subj": name.lower() + ".new"})["message"]["seq"]  # it ends the gap, if any
        wanted = [*range(ACKED + 1, SENT), newest]
        retry(f"all replicas of {name}", lambda: all(peer["current"] for peer in self.info(name)["cluster"].get("replicas", ())), 15)
        check(f"{name} has its replicas", self.info(name)["config"]["num_replicas"] == self.origins[name].get("num_replicas", 3))
        if self.origins[name].get("num_replicas") != 1:  # the added replicas must have the position too
            retry("the worker's replicas", lambda: [True, True] == [
                peer["current"] for peer in self.ask(f"CONSUMER.INFO.{name}.worker")["cluster"].get("replicas", ())])
            self.ask(f"CONSUMER.LEADER.STEPDOWN.{name}.worker")
            self.pause(1)
        check(f"the worker of {name} goes on at its ack floor", self.declare_worker(name) == len(wanted)
              and self.take(name, len(wanted)) == wanted)


def killed(site, name):
    machine = site.kill_run(name, site.before_the_end(name))
    site.pause(ELECTED_S)
    info = site.request("$JS.API.STREAM.INFO." + name)
    check(f"the restore leaves no stream {name} for an application to use", "config" not in info and not site.declare_worker(name), info)
    site.resume(machine)
    site.verify(name)


def frozen(site, name):
    site.freeze_run(name, site.before_the_end(name))
    machine = site.machines[-1]
    journal = pathlib.Path(machine.state, "farshore", "runs", machine.last_run() + ".jsonl").read_text(encoding="utf-8")
    sent = [line["subject"] for line in map(json.loads, journal.splitlines()) if line["kind"] == "intent"]
    changes = [subject for subject in sent if subject.endswith(name + ".worker") and ".PAUSE." not in subject]  # `align` pauses it
    check("it has restored the consumer with the stream", not changes, sent)
    site.verify(name)


def replicated(site, name):
    """What 0.3.0 leaves behind, and so does a run in an account that allows no stream with one replica."""
    machine = site.kill_run(name, site.killed_at("erase." + name))
    config = {"name": name, "storage": "file", "num_replicas": 3, "placement": {"cluster": "west"}, "mirror": {"name": name + "_MIRROR"}}
    site.ask("STREAM.RESTORE." + name, {"config": config, "state": {}})
    retry("the other replicas' copy", lambda: site.info(name)["state"]["messages"] == SENT)
    site.resume(machine)
    site.verify(name)


def presets(farshore, stop_at):
    skip_old_servers()
    streams = origins(THREE={}, ONE={"num_replicas": 1}, FROZEN={}, OLDER={})
    with Site(farshore, stop_at, origins=streams) as site:
        site.work_and_crash()
        killed(site, "THREE")
        killed(site, "ONE")
        frozen(site, "FROZEN")
        replicated(site, "OLDER")


def promotion(farshore, stop_at):
    """By a restore of the whole stream, which is what servers before 2.12 need."""
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    with Site(farshore, stop_at, servers=1, origins=origins(KILLED={"num_replicas": 1}, FROZEN={"num_replicas": 1})) as site:
        site.options = ("--recipe", "restore")
        site.work_and_crash()
        machine = site.kill_run("KILLED", site.before_the_end("KILLED_MIRROR"))
        site.pause(STALLED_S)
        site.resume(machine)
        site.verify("KILLED")
        site.freeze_run("FROZEN", site.before_the_end("FROZEN_MIRROR"))
        site.verify("FROZEN")


if __name__ == "__main__":
    for play in parts.select([presets, promotion]):
        play(*sys.argv[1:3])
