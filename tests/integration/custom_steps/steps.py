"""The team's own steps in runs on real servers, with SIGKILL in the middle of a step.

Usage: steps.py FARSHORE STOP_AT
"""

import contextlib
import getpass
import http.server
import json
import pathlib
import re
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import plays
from failover_loss import come_back
from failover_scene import Run, Scene
from guards import AFTER_LOSS, AFTER_RESTART

Json = dict[str, Any]
URL_TOKEN = "7q-z"  # written into the URL
SECRET = "s3cret pass!"
# It records its start, and hangs in a child of its own while a file says so.
SCRIPT = """#!/bin/sh
echo "$FARSHORE_STEP $FARSHORE_VERB $1" >> calls
if [ -e "hang-$FARSHORE_STEP" ]; then sleep 3600 & echo $! > child.tmp; mv child.tmp child; wait; fi
touch "done-$FARSHORE_STEP"
echo "promoted with $PASS"
"""


class Receiver(http.server.BaseHTTPRequestHandler):
    requests: list[tuple[str, str, str]] = []
    statuses: list[int] = []  # of the next requests; 0 closes the connection without a response

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.requests.append((self.path, self.headers["Authorization"], body))
        status = self.statuses.pop(0) if self.statuses else 200
        if status:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(f"you sent {self.headers['Authorization']} to {self.path}".encode())

    def log_message(self, *_: Any) -> None:
        pass


@contextlib.contextmanager
def receiver(*statuses: int) -> Iterator[Json]:
    """An HTTP step whose requests go to Receiver."""
    Receiver.requests, Receiver.statuses = [], list(statuses)
    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield {
                "name": "page",
                "phase": "after-dns",
                "http": {
                    "url": f"http://127.0.0.1:{server.server_port}/{{to}}?token={URL_TOKEN}",
                    "body": '{"run":"{run}"}',
                    "headers": [{"name": "Authorization", "scheme": "Bearer", "value_env": "STEP_PIN"}],
                },
            }
        finally:
            server.shutdown()


def folder(scene: Scene) -> pathlib.Path:
    return pathlib.Path(scene.lab.config).parent


def command(name: str, **more: Any) -> Json:
    return {
        "name": name,
        "command": ["./step.sh", "{from}>{to}"],
        "timeout": "1h",
        "env": [{"name": "PASS", "value_env": "STEP_PIN"}],
        **more,
    }


def configure(scene: Scene, **verbs: list[Json]) -> None:
    text = re.sub(r"(?m)^failover:.*\n( .*\n)*", "", pathlib.Path(scene.lab.config).read_text())
    path = folder(scene) / "steps.yaml"
    path.touch(0o600)
    path.write_text(text + "".join(f"{verb}: {json.dumps({'steps': steps})}\n" for verb, steps in verbs.items()))
    (folder(scene) / "step.sh").write_text(SCRIPT)
    (folder(scene) / "step.sh").chmod(0o700)
    scene.config = str(path)
    scene.environment["STEP_PIN"] = SECRET


def farshore(scene: Scene, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [scene.farshore, "--config", scene.config, *words], env=scene.environment, capture_output=True, text=True, timeout=120, check=False
    )


def calls(scene: Scene) -> list[str]:
    return (folder(scene) / "calls").read_text().splitlines()


def start(scene: Scene, *words: str) -> Run:
    plan = scene.wait_plan(*words, limit_s=90, waive=["G13", "G47"], retry_on=AFTER_LOSS + AFTER_RESTART + ("G27",))  # new mirrors catch up
    return Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan))


def expect(scene: Scene, run: Run, result: str, *texts: str) -> None:
    last = run.end(300)[1]
    scene.say.check(last["result"] == result and all(text in last["text"] for text in texts), f"{result}: {last}")


def last_run(scene: Scene) -> str:
    return [name for name in scene.runs() if "-keep-" not in name][-1]


def resume(scene: Scene, *words: str) -> Run:
    scene.say.wait(
        "the lock is free", lambda: any(row["id"] == "G6" and row["state"] == "GO" for row in scene.plan("leader")["guards"]), 90
    )
    return Run(scene, "--resume", last_run(scene), *words)


def is_alive(pid: str) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    except OSError:
        return False


def kill_during(scene: Scene, run: Run, name: str) -> None:
    child = folder(scene) / "child"
    scene.say.wait(f"{name} runs", lambda: child.exists() or (run.process.poll() is not None and not run.is_repeated()), 120)
    scene.say.check(child.exists(), f"the run is in {name}: {run.lines}")
    run.process.kill()
    run.process.wait()
    scene.say.wait("the command's child died with farshore", lambda: not is_alive(child.read_text().strip()), 30)
    child.unlink()
    (folder(scene) / f"hang-{name}").unlink()


def guard(plan: Json, name: str) -> str:
    return str(next(row["state"] for row in plan["guards"] if row["id"] == name))


def check_record(scene: Scene) -> None:
    journal = scene.journal(last_run(scene))
    decisions = [(line["step"], json.loads(line["value"])) for line in journal if line.get("name") == "decision"]
    scene.say.check(
        decisions
        == [
            ("custom.cache", {"action": "run-again", "operator": getpass.getuser()}),
            ("custom.cache", {"action": "take-as-done", "operator": getpass.getuser()}),
            *2 * [("custom.page", {"action": "run-again", "operator": getpass.getuser()})],
        ],
        f"the decisions are journaled: {decisions}",
    )
    order = list(
        dict.fromkeys(
            line["step"].split(".")[0] if "custom" not in line["step"] else line["step"] for line in journal if line["kind"] == "intent"
        )
    )
    wanted = ["custom.stop", "fence", "promote", "custom.db", "custom.cache", "flip", "custom.page"]
    scene.say.check([name for name in order if name in wanted] == wanted, f"the order is {order}")
    scene.say.check(
        "promoted with ***" in json.dumps(journal) and SECRET not in json.dumps(journal), "the journal has the output, without the secret"
    )
    scene.say.check("?token=" in json.dumps(journal) and URL_TOKEN not in json.dumps(journal), "the journal lacks the URL's token")
    recordings = list((folder(scene) / "state").rglob("*-run-*.frec"))
    exported = "".join(farshore(scene, "export", str(path), "--format", "json").stdout for path in recordings)
    scene.say.check("taken as done by" in exported and SECRET not in exported, "the export has the steps, without the secret")
    scene.say.check(URL_TOKEN not in exported, "the export lacks the URL's token")


def failover(scene: Scene) -> None:
    with receiver(0, 403) as page:
        steps = [command("stop", phase="before-fence"), command("db", verify=["test", "-e", "done-db"]), command("cache"), page]
        configure(scene, failover=steps, failback=[command("back", phase="before-fence"), command("home")])
        (folder(scene) / "hang-db").touch()
        (folder(scene) / "hang-cache").touch()
        scene.lab.wait_until_saved()
        scene.lab.fault("kill", "rg1")
        kill_during(scene, start(scene, "failover"), "db")
        kill_during(scene, resume(scene), "cache")
        ran = [f"{name} failover rg1>rg2" for name in ("stop", "db", "db", "cache")]
        scene.say.check(calls(scene) == ran, f"db ran again, because its verify command reported that it was not done: {calls(scene)}")
        expect(scene, resume(scene), "STOPPED", "custom.cache: outcome unknown", "--run-again cache")
        configure(scene, failover=[*steps[:2], command("cache", timeout="2h"), page])
        expect(scene, resume(scene, "--run-again", "cache"), "STOPPED", "differs from the journal")
        configure(scene, failover=steps, failback=[command("back", phase="before-fence"), command("home")])
        scene.say.check(
            farshore(scene, "run", "--resume", last_run(scene), "--reason", "x", "--run-again", "db").returncode == 64,
            "a step that is done is not run again",
        )
        expect(scene, resume(scene, "--take-as-done", "cache"), "STOPPED", "custom.page: outcome unknown", "no response")
        expect(scene, resume(scene), "STOPPED", "custom.page: outcome unknown")
        scene.say.check(len(Receiver.requests) == 1, "a request that lost its response is not repeated")
        expect(scene, resume(scene, "--run-again", "page"), "STOPPED", "HTTP 403: you sent Bearer *** to /rg2?token=***")
        expect(scene, resume(scene, "--run-again", "page"), "DONE")
        scene.say.check(
            Receiver.requests == 3 * [(f"/rg2?token={URL_TOKEN}", f"Bearer {SECRET}", f'{{"run":"{last_run(scene)}"}}')],
            "the requests are as configured",
        )
        scene.say.check(calls(scene) == ran, "no command ran once more")
        check_record(scene)
    scene.say.check(guard(scene.plan("failover"), "G47") == "WARN", "a second failover needs a waiver")
    scene.say.check("already failed over" in scene.plan("failover", "--without-steps")["lack"], "without the steps, nothing is left")
    come_back(scene)
    expect(scene, start(scene, "failback"), "DONE")
    scene.say.check(calls(scene)[4:] == ["back failback rg2>rg1", "home failback rg2>rg1"], f"the failback ran its steps: {calls(scene)}")


def switchover(scene: Scene) -> None:
    missing = {"name": "db", "command": ["./db.sh"]}
    configure(scene, failover=[missing])
    row = next(row for row in json.loads(farshore(scene, "check", "--json").stdout)["checks"] if row["id"] == "custom_steps")
    scene.say.check(row["items"] and row["remedy"].count("provide the file") == 1, f"the check and G46 give one remedy: {row}")
    configure(scene, switchover=[command("stop", phase="before-fence"), missing])
    row = next(row for row in json.loads(farshore(scene, "check", "--json").stdout)["checks"] if row["id"] == "custom_steps")
    scene.say.check(row["result"] == "WARN" and "./db.sh does not exist" in row["evidence"], f"check names the program: {row}")
    scene.say.check(guard(scene.plan("switchover"), "G46") == "STOP", "so does the plan")
    (folder(scene) / "db.sh").write_text("#!/bin/sh\ntest -e mended || exit 2\nexec ./step.sh db\n")
    (folder(scene) / "db.sh").chmod(0o700)
    expect(scene, start(scene, "switchover", "--without-dns"), "STOPPED", "custom.db: command: failed with status 2")
    (folder(scene) / "mended").touch()
    expect(scene, resume(scene), "DONE")
    scene.say.check(calls(scene)[6:] == ["stop switchover rg1>rg2", "db switchover db"], f"each step succeeded once: {calls(scene)}")


def play(scene: Scene) -> None:
    failover(scene)
    switchover(scene)


if __name__ == "__main__":
    plays.run(plays.Row("steps", play, has_dns=True))
