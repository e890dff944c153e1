"""A stream is created again under its name, while a run is paused or dead, or while its fence watchdog waits.

usage: namesakes.py FARSHORE STOP_AT
"""
import glob
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

import parts  # noqa: E402
from deployment import ACCOUNT, ORIGINS, Deployment, check, server_version  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402
from operator_mode import retry  # noqa: E402

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}
WAIVE = ["G4", "G33:ORDERS"]  # the loss comes before enough samples, and some deployments have no tail mirrors
REFUSAL = "is not the stream that this run was planned for"


def recreate(site, name, **config):
    """In west. The delete of a dead stream gets no response."""
    client = site.client(ACCOUNT, "west")
    client.request("$JS.API.STREAM.DELETE." + name, {})
    client.close()
    retry(f"the delete of {name}", lambda: name not in site.names())
    site.add_stream(ACCOUNT, "west", name, **config)
    return site.info(name)


def is_unchanged(site, before):
    now = site.info(before["config"]["name"])
    return (now["created"], now["config"], now["cluster"]["name"]) == (before["created"], before["config"], "west")


def lose_east(site):
    site.publish("orders.new", ["first"], "east")
    site.wait_until_mirrored()
    site.wait_until_observed()
    site.lose("east")


class HeldRun:
    """A failover that waits after a line of its journal."""

    def __init__(self, site, line):
        fifo = os.path.join(site.dir, "hold")
        os.mkfifo(fifo)
        env = {**site.env, "LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": line, "FS_STOP_WHERE": "behind", "FS_STOP_HOLD": fifo}
        words = site.run_words("failover", site.plan("failover", retry_on=AFTER_LOSS), waive=WAIVE)
        self.process = subprocess.Popen([site.program, "--config", site.config, *words, "--json"], env=env,
                                        stdout=subprocess.PIPE, text=True)
        site.children.append(self.process)
        self.file = retry(f"the line {line}", lambda: os.open(fifo, os.O_WRONLY | os.O_NONBLOCK))
        os.unlink(fifo)

    def finish(self):
        os.close(self.file)
        return json.loads(self.process.communicate(timeout=300)[0].splitlines()[-1])


def intent(step):
    return f'"step":"{step}","epoch":'


def paused_run(farshore):
    """The step has passed its guards and read its stream: a dead one, a dead tail mirror, or a running one."""
    for step, name in (("fence.ORDERS", "ORDERS"), ("hold.ORDERS", "FARSHORE_TAIL_ORDERS"), ("erase.ORDERS", "ORDERS"),
                       ("remove.ORDERS_MIRROR", "ORDERS_MIRROR")):
        with Deployment(farshore, origins=ORDERS) as site:
            lose_east(site)
            run = HeldRun(site, intent(step))
            before = recreate(site, name, subjects=["other.>"])
            time.sleep(1.5)  # a shorter gap is no pause
            result = run.finish()
            check(f"{step} leaves the new {name} alone, and says why", is_unchanged(site, before) and REFUSAL in result["text"], result)


def resumed_run(farshore):
    """The run has created the stream itself. It continues with that one, and with no other."""
    for is_recreated in (False, True):
        with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
            lose_east(site)
            kill = {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": intent("promote.ORDERS_MIRROR"), "FS_STOP_WHERE": "behind"}
            result = site.act("failover", waive=WAIVE, retry_on=AFTER_LOSS, env=kill)
            check("the run is killed", result["returncode"] == -signal.SIGKILL, result)
            (journal,) = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore/runs/*failover*.jsonl"))
            with open(journal, encoding="utf-8") as file:
                head = json.loads(file.readline())
            before = recreate(site, "ORDERS", mirror={"name": "ORDERS_MIRROR"}) if is_recreated else None
            result = site.json("run", "--resume", head["run"], "--reason", "a test")
            if is_recreated:
                check("the resume leaves another ORDERS alone", is_unchanged(site, before) and REFUSAL in result["text"], result)
            else:
                check("the resume finishes its own ORDERS", result.get("result") == "DONE", result)


def return_east(site):
    """Without a gate, so that the watchdog sees the stale copy."""
    before = site.info("ORDERS")
    site.start("east")
    retry("the end of the watchdog", lambda: not site.keepers() or not is_unchanged(site, before), 60)
    check("the new ORDERS keeps its config and its region", is_unchanged(site, before), site.info("ORDERS"))


def watchdog_of_paused_run(farshore):
    """The watchdog takes the silent run for dead, and must still notice that it deletes the origins afterwards."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        lose_east(site)
        run = HeldRun(site, '"kind":"outcome","step":"promote.ORDERS"')
        retry("the watchdog", site.keepers)
        run.process.send_signal(signal.SIGSTOP)
        time.sleep(20)  # the lock of a silent run lasts 15 s
        run.process.send_signal(signal.SIGCONT)
        result = run.finish()
        check("the failover is DONE", result.get("result") == "DONE", result)
        return_east(site)


def watchdog_of_fence(farshore):
    """No run takes the lock, so nothing but the stream itself shows the change."""
    with Deployment(farshore, origins=ORDERS, has_tails=False) as site:
        lose_east(site)
        site.finish("fence", waive=WAIVE, retry_on=AFTER_LOSS)
        recreate(site, "ORDERS", subjects=["orders.>"])
        return_east(site)


def main():
    if server_version() < (2, 12):
        print("the steps of this test are those of nats-server 2.12: skipped")
        sys.exit(77)
    for part in parts.select([paused_run, resumed_run, watchdog_of_paused_run, watchdog_of_fence]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
