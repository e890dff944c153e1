"""Once a run is finished, every machine sees that, whatever became of its processes."""
import base64
import json
import os
import signal
import subprocess
import time

from failover_scene import Run

LOCK_EXPIRY_S = 16


def use_machine(scene, name):
    """The lab's first one is called "state"."""
    scene.environment["XDG_STATE_HOME"] = os.path.join(scene.lab.dir, name)


def check_finished(scene):
    use_machine(scene, "bystander")
    done = subprocess.run([scene.farshore, "--config", scene.config, "status", "--json", "--for", "3s"], check=False,
                          env=scene.environment, capture_output=True, text=True, timeout=60)
    use_machine(scene, "state")
    status = json.loads(done.stdout)
    scene.say.check("--resume" not in (status["next"]["command"] or ""), f"NEXT names no resume: {status['next']}")
    stored = scene.ask("STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE.run"})["message"]
    lines = [json.loads(line) for line in base64.b64decode(stored["data"]).splitlines()]
    states = [line["state"] for line in lines if line.get("type") == "run"]
    scene.say.check([state.upper() for state in states] == ["DONE"], f"the stored state is that of a finished run: {states}")


def frozen(scene, streams):
    """The first process wakes up after another machine has finished its run."""
    first = Run(scene, *streams.words(streams.take()), stop='"kind":"outcome","step":"fence.', hold=True)
    release = first.wait_until_held()
    time.sleep(1)  # for the copy of its journal
    first.process.send_signal(signal.SIGSTOP)
    run = scene.runs()[-1]
    time.sleep(LOCK_EXPIRY_S)
    use_machine(scene, "successor")
    code, last = Run(scene, "--resume", run).end()
    scene.say.check(code == 0, f"another machine finishes the run: {last}")
    first.process.send_signal(signal.SIGCONT)
    release()
    code, last = first.end()
    scene.say.check(code != 0 and "ARE FAILING" not in last["text"], f"the first process stops without an alarm: {last}")
    reasons = [line["text"] for line in first.lines if line.get("outcome") in ("REFUSED", "UNKNOWN")]
    scene.say.check(all("the lock was taken" in text for text in reasons), f"its steps blame nothing else: {reasons}")
    streams.plans.clear()
    check_finished(scene)


def killed_at_end(scene, streams):
    """The process dies between the last line of its journal and the publication of its result."""
    code, last = Run(scene, *streams.words(streams.take()), stop='"kind":"end"').end()
    scene.say.check(code == -signal.SIGKILL, f"the process is killed {last if code >= 0 else ''}")
    _, last = Run(scene, "--resume", scene.runs()[-1]).end()
    scene.say.check("the run has ended" in last["text"], f"the resume has nothing to do: {last}")
    streams.plans.clear()
    check_finished(scene)
