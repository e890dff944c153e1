"""`status` lists the fence watchdog that a run left, and `keep --stop` ends it.

With FARSHORE_RELEASED set to the program of an earlier release, a watchdog of that one is found and stopped too.
"""
import json
import os
import signal
import subprocess

from failover_scene import Run, Scene
from guards import AFTER_LOSS
from labs import is_alive
from without_proc import WITHOUT_PROC, can_hide_proc

# A watchdog hides its descriptors from its own user, but not from root, unless root gives up its capabilities.
AS_USER = ["setpriv", "--inh-caps=-all", "--bounding-set=-all"] if os.getuid() == 0 else []


def call(scene: Scene, program: list[str], *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*program, "--config", scene.config, *words], env=scene.environment, capture_output=True, text=True,
                          check=False, timeout=120)


def list_and_stop(scene: Scene, program: list[str], run: str, pid: int) -> None:
    def listed() -> object:
        return json.loads(call(scene, program, "status", "--json", "--for", "200ms").stdout)["watchdogs"]

    check = scene.say.check
    check(listed() == [{"run": run, "pid": pid}], f"status --json lists process {pid}")
    check(f"run {run}: process {pid}\n" in call(scene, program, "status", "--for", "200ms").stdout, "so does the text")
    done = call(scene, program, "keep", "--detach", run)
    check((done.returncode, done.stdout) == (0, f"{pid}\n"), f"keep --detach names the running one: {done.stdout}{done.stderr}")
    done = call(scene, program, "keep", run)
    check(done.returncode == 3 and f"process {pid}" in done.stderr, f"a second one is refused: {done.stderr}")
    done = call(scene, program, "keep", "--stop", run)
    check(done.returncode == 0 and "split brain" in done.stdout and not is_alive(pid), f"it has exited: {done.stdout}{done.stderr}")
    check(listed() == [], "status lists none")
    done = call(scene, program, "keep", "--stop", run)
    check(done.returncode == 1 and "already exited" in done.stderr, f"a second stop: {done.stderr}")


def stop_without_proc(scene: Scene, run: str) -> None:
    if not can_hide_proc():
        scene.say("SKIP", "cannot hide /proc here")
        return
    program = [*WITHOUT_PROC, scene.farshore]
    pid = int(call(scene, program, "keep", "--detach", run).stdout)
    done = call(scene, program, "keep", "--detach", run)
    scene.say.check(done.stdout == f"{pid}\n", f"without /proc, keep --detach names the running one: {done.stdout}{done.stderr}")
    done = call(scene, program, "keep", "--stop", run)
    scene.say.check(done.returncode == 0 and not is_alive(pid), f"and keep --stop ends it: {done.stdout}{done.stderr}")


def play(scene: Scene, stream: str) -> None:
    """rg1 is dead, and no watchdog runs."""
    words = ["fence", "--streams", stream]
    plan = scene.wait_plan(*words, retry_on=AFTER_LOSS)
    code, last = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan)).end()
    scene.say.check(code == 0, f"fence: {last['text']}")
    run = last["run"]
    list_and_stop(scene, [scene.farshore], run, last["keeper"])
    can_drop = subprocess.run([*AS_USER, "true"], check=False).returncode == 0
    if not can_drop:
        scene.say("SKIP", "cannot give up root's capabilities here")
    program = [*AS_USER, scene.farshore] if can_drop else [scene.farshore]
    for starter in (program, *([*program[:-1], path] for path in os.environ.get("FARSHORE_RELEASED", "").split())):
        pid = int(call(scene, starter, "keep", "--detach", run).stdout)
        list_and_stop(scene, program, run, pid)
    pid = int(call(scene, program, "keep", "--detach", run).stdout)
    os.kill(pid, signal.SIGSTOP)
    list_and_stop(scene, program, run, pid)
    stop_without_proc(scene, run)
