"""Replies are slow after a region's loss: `plan` and `run` still agree on the plan, and leave nothing out."""
import contextlib
import os
import re
import signal
import subprocess
import threading
from pathlib import Path

from failover_loss import Load, wait_down, wait_observed
from failover_scene import Run
from guards import AFTER_LOSS
from labs import SLOWER
from relay import Relay

SLOW_S = 5  # `plan` and `run` first observe for 3 s


class LossyRelay(Relay):
    """Drops the requests for the keys of the observer's state that are in the set `lost`."""

    def __init__(self, port, lost):
        self.lost = lost
        super().__init__(lambda: port)

    def forward(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                for key in tuple(self.lost):
                    data = re.sub(rb"PUB \S+\.FARSHORE_STATE\.%s \S+ 0\r\n\r\n" % key.encode(), b"", data)
                target.sendall(data)
        target.close()
        source.close()


def connect_through_relays(scene, lost):
    text = Path(scene.config).read_text(encoding="utf-8")
    for name, node in scene.lab.nodes.items():
        if name not in scene.lab.names("rg1"):
            port = node["wan_client_port"]
            text = text.replace(f':{port}"', f':{LossyRelay(port, lost).port}"')
    scene.config = os.path.join(os.path.dirname(scene.config), "relayed.yaml")
    Path(scene.config).touch(0o600)
    Path(scene.config).write_text(text, encoding="utf-8")


@contextlib.contextmanager
def for_a_while(begin, end):
    timer = threading.Timer(SLOW_S, end)
    begin()
    timer.start()
    try:
        yield
    finally:
        timer.join()


def slow_key(lost, key):
    return for_a_while(lambda: lost.add(key), lost.clear)


def slow_server(scene, name):
    pid = scene.lab.nodes[name]["pid"]
    return for_a_while(lambda: os.kill(pid, signal.SIGSTOP), lambda: os.kill(pid, signal.SIGCONT))


def check_same_plan(scene, expected, what):
    plan = scene.plan("failover")
    steps = {step["id"] for step in plan["steps"]} ^ {step["id"] for step in expected["steps"]}
    scene.say.check(plan["hash"] == expected["hash"] and plan["confirm"] == expected["confirm"],
                    f"{what}: the hash and the phrase stay; steps that differ: {sorted(steps)}")


def check_unreadable_state(scene, lost, plan):
    """Without --hash, only the missing reply keeps this run from leaving out every consumer."""
    lost.add("consumers")
    farshore = [scene.farshore, "--config", scene.config]
    commands = ([*farshore, "plan", "failover"], [*farshore, "run", "failover", "--reason", "test", "--confirm", plan["confirm"]],
                [*farshore, "plan", "failover", "--for", "3s"])
    processes = [subprocess.Popen(words, env=scene.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                 for words in commands]
    scene.processes.extend(processes)
    planned, ran, forced = (process.communicate(timeout=90 * SLOWER)[0] for process in processes)
    lost.clear()
    scene.say.check(processes[0].returncode == 3 and "add --for" in planned, f"a part of the state gives no plan: {planned}")
    scene.say.check(processes[1].returncode != 0 and "add --for" in ran and not scene.runs(), f"and no run: {ran}")
    scene.say.check("may lack" in forced and plan["confirm"] in forced, "--for gives a plan, with a warning")


def play(scene):
    load, lost = Load(scene), set()
    wait_observed(scene, load)
    load.finish(scene)
    scene.lab.fault("kill", "rg1")
    wait_down(scene)
    connect_through_relays(scene, lost)
    plan = scene.wait_plan("failover", retry_on=AFTER_LOSS)
    for key in ("consumers", "servers"):
        with slow_key(lost, key):
            check_same_plan(scene, plan, f"the observer's {key} are read late")
    check_unreadable_state(scene, lost, plan)
    with slow_server(scene, "rg2-n3"):
        check_same_plan(scene, plan, "a server of the standby responds late")
    scene.wait_plan("failover", retry_on=AFTER_LOSS)  # the pause may have caused an election
    with slow_key(lost, "consumers"):
        run = Run(scene, "failover", "--confirm", plan["confirm"], "--hash", plan["hash"], may_repeat=False)
        code, last = run.end()
    scene.say.check(code == 0 and last["result"] == "DONE", f"the first plan's hash confirms the run: {last}")
    created = [step for step in run.steps() if step.startswith("consumer.")]
    scene.say.check(len(created) == len(load.consumers), f"every consumer is created: {created}")
