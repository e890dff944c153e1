#!/usr/bin/env python3
"""A crash with nothing prepared: `offline` ends the wait for the configs, and the failover keeps the names.

usage: offline.py FARSHORE
"""
import glob
import json
import shutil
import subprocess
import sys
import types

import parts
from approval_console import Console
from checks import retry
from night import FARSHORE, MESSAGES, STREAMS, Night, check, guard
from servers import KILL

NAME = "east-west-arbiter"  # what `config init` calls the deployment


class Crash(Night):
    def init(self):
        super().init()
        with open(self.config, encoding="utf-8") as file:
            text = file.read()
        with open(self.config, "w", encoding="utf-8") as file:
            file.write(text.replace("keep_names: false", "keep_names: true"))

    def flagged(self):
        peers = self.monitor(self.wait_for_meta_leader(), "jsz")["meta_cluster"]["replicas"]
        return [peer["name"] for peer in peers if peer.get("offline")]

    def start_plan(self):
        return subprocess.Popen([FARSHORE, "--config", self.config, "plan", "failover"], env=self.env, cwd=self.dir, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_offline(self, phrase, *words):
        return self.farshore("run", "offline", "--from", "east", "--to", "west", "--reason", "a test", "--confirm", phrase, *words)

    def check_names(self):
        for account, stream, subject, _, _ in STREAMS:
            ack = retry("an ack", lambda a=account, s=subject: (ack := self.publish(a, "west", s)).get("seq") and ack)
            check(f"{account}/{stream} takes writes under its own name", ack["stream"] == stream, ack)
        consumer = self.api("BILLING", "west", "CONSUMER.INFO.ORDERS.worker")
        check("a consumer has its own config", (consumer["config"]["max_deliver"], consumer["num_pending"]) == (7, MESSAGES + 1), consumer)


def first_line(plan, text):
    return next((line for line in plan.stderr if text in line), None)


def lose_east_with_refusals(nats):
    nats.init()
    alive = nats.run_offline(f"offline {NAME} east 1", "--assert-death", "a guess", "--for", "4s")
    check("a running region is not flagged", alive.returncode == 3 and not nats.flagged(), alive)
    shutil.rmtree(nats.env["XDG_STATE_HOME"] + "/farshore/recordings")  # that run may have seen the configs

    system = nats.accounts["SYS"]
    unlimited, system.creds = system.creds, system.user("limited", deny_publish=["$SYS.SERVER.*.SHUTDOWN"])
    nats.lose_east(KILL)
    early = nats.run_offline(f"offline {NAME} east 1", "--for", "3s")
    check("a region is not flagged during the hold", early.returncode == 3 and not nats.flagged(), early)
    with nats.start_plan() as plan:
        line = first_line(plan, "farshore run offline")
        is_waiting = plan.poll() is None
        plan.terminate()
    check("without the permission, the plan says so and waits", is_waiting and "may not publish to $SYS.SERVER" in line, line)
    plan = retry("a plan", lambda: (found := nats.plan("offline"))["guards"] and found)
    check("G38 stops offline", guard(plan, "G38")["state"] == "STOP")
    system.creds = unlimited
    nats.init()


def shell():
    with Crash() as nats:
        nats.fill()
        lose_east_with_refusals(nats)
        dry = nats.plan("offline")
        check("the plan of offline is GO, and flags nothing", dry["exit_code"] == 0 and not nats.flagged(), dry)
        wrong = nats.run_offline(f"offline {NAME} east 2", "--for", "9s")
        check("a wrong phrase flags nothing", wrong.returncode == 3 and "G11" in wrong.stdout and not nats.flagged(), wrong)

        with nats.start_plan() as plan:
            command = first_line(plan, "farshore run offline")
            check("the waiting plan prints a command, and flags nothing", command and not nats.flagged(), command)
            lines = nats.shell(command.strip())
            check("the command flags the dead server only", lines[-1]["result"] == "DONE" and nats.flagged() == ["east-n1"], lines)
            (journal,) = glob.glob(nats.env["XDG_STATE_HOME"] + "/farshore/runs/*-offline-*.jsonl")
            with open(journal, encoding="utf-8") as file:
                check("the event is in the journal", '"intent"' in "".join(line for line in file if ".SHUTDOWN" in line))
            out, err = plan.communicate(timeout=60)
        nats.paste(types.SimpleNamespace(stdout=out, stderr=err))
        nats.check_names()


def waiting_run():
    with Crash() as nats:
        nats.fill()
        nats.lose_east(KILL)
        waivers = ["G25", "G33:BILLING/ORDERS", "G4"]
        words = [FARSHORE, "--config", nats.config, "run", "failover", "--streams", "BILLING/ORDERS", "--reason", "a test", "--json",
                 *("--waive=" + waiver for waiver in waivers),
                 "--confirm", f"failover {NAME} west 1 accept-unknown delete-origins waive G4,G25,G33:ORDERS"]
        with subprocess.Popen(words, env=nats.env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as run:
            nats.shell(first_line(run, "farshore run offline").strip())
            end = json.loads(run.communicate(timeout=120)[0].splitlines()[-1])
        check("a run that waited for the configs continues", end["result"] == "DONE", end)
        with open(f"{nats.env['XDG_STATE_HOME']}/farshore/runs/{end['run']}.jsonl", encoding="utf-8") as file:
            head = json.loads(file.readline())
        check("its journal is tied to the lock bucket that appeared meanwhile", head.get("cluster"), head)


def console():
    if not shutil.which("tmux"):
        print("skipped: no tmux")
        sys.exit(77)
    with Crash() as nats:
        nats.fill()
        nats.lose_east(KILL)
        screen = Console(types.SimpleNamespace(dir=nats.dir, env=nats.env, program=FARSHORE, config=nats.config), "ana", (160, 50))
        try:
            screen.wait("DOWN")
            screen.command("arm INC-7")
            screen.wait("ARM this console")
            screen.press("Tab", "Enter")
            screen.wait("WRITE")
            screen.command("failover")
            screen.wait(":offline")
            screen.press("Escape")
            screen.command("offline")
            screen.wait("type the phrase first")
            screen.submit(f"offline {NAME} east 1")
            screen.wait(r"offline east by \S+ is DONE")
            screen.press("Escape")
            screen.command("failover waive G23:ORDERS/JOBS" + "".join(f",G33:{row[0]}/{row[1]}" for row in STREAMS))
            screen.wait("type the phrase first")
            screen.submit(screen.wait(r"Type (failover [^│]*\S) +│")[1])
            screen.wait(r"failover east -> west by \S+ is DONE")
            nats.check_names()
        finally:
            screen.tmux("kill-server")


if __name__ == "__main__":
    if not shutil.which("openssl"):
        print("skipped: no openssl")
        sys.exit(77)
    for part in parts.select([shell, waiting_run, console]):
        part()
