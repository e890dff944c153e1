#!/usr/bin/env python3
"""What observers post while the primary dies, they restart, and a failover is killed and resumed.

usage: notifications.py FARSHORE STOP_AT
"""
import contextlib
import json
import os
import pathlib
import subprocess
import sys

from guards import AFTER_LOSS, Retries
from labs import Lab, Say
from servers import server_path

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Json, Receiver

FARSHORE, STOP_AT = (os.path.abspath(path) for path in sys.argv[1:3])
SECRET = "s3cr3tpart"
REASON = "<!channel> *now* & <@U123>"


class Scene(contextlib.ExitStack):
    def __init__(self, lab: Lab, say: Say, receiver: Receiver) -> None:
        super().__init__()
        self.lab, self.say, self.receiver = lab, say, receiver
        self.warnings = self.enter_context(Receiver())  # a PagerDuty service that also gets the warnings
        self.folder = pathlib.Path(lab.dir)
        self.env = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
        self.env.update(XDG_STATE_HOME=f"{lab.dir}/state", ROUTING_KEY=(SECRET * 4)[:32])

    def spawn(self, config: str, name: str, *words: str, **env: str) -> subprocess.Popen:
        with (self.folder / f"{name}.out").open("w") as file:
            child = subprocess.Popen([FARSHORE, "--config", config, *words], stdout=file, stderr=file, env={**self.env, **env})
        self.callback(child.wait)
        self.callback(child.kill)
        return child

    def observe(self, name: str) -> subprocess.Popen:
        """Each observer has its own paths at the receiver, and knows of the others only from the bucket."""
        url = self.receiver.url
        hooks = [{"name": "hung", "type": "json", "url": f"{url}/hang/{SECRET}", "timeout": "5m"},
                 {"name": "bus", "type": "json", "url": f"{url}/json/{name}/{SECRET}"},
                 {"name": "chat", "type": "slack", "url": f"{url}/slack/{name}/{SECRET}"},
                 {"name": "pager", "type": "pagerduty", "url": f"{url}/pagerduty/{name}/{SECRET}", "routing_key_env": "ROUTING_KEY"}]
        hooks.append({**hooks[-1], "name": "warnings", "url": f"{self.warnings.url}/pagerduty/{name}", "min_severity": "warning"})
        config = self.folder / "hooks.yaml"
        config.touch(0o600)
        config.write_text(pathlib.Path(self.lab.config).read_text() + f"notifications: {json.dumps({'webhooks': hooks})}\n")
        return self.spawn(str(config), name, "observe", XDG_STATE_HOME=f"{self.lab.dir}/state-{name}")

    def posted(self, name: str, **members: object) -> list[Json]:
        return [body for body in self.receiver.accepted(f"/json/{name}/") if members.items() <= body.items()]

    def events(self, name: str, action: str) -> list[str]:
        return [body["dedup_key"].split("/")[-1] for body in self.receiver.accepted(f"/pagerduty/{name}/")
                if body["event_action"] == action]

    def pages(self) -> list[str]:
        """Without the observer's own, which a stalled machine can cause."""
        return [key.split("/")[-1] for key in self.receiver.pages if not key.endswith("/blind")]

    def command(self, *words: str) -> Json:
        done = subprocess.run([FARSHORE, "--config", self.lab.config, *words, "--json"], text=True, capture_output=True, timeout=300,
                              env=self.env, check=False)
        return json.loads((done.stdout.splitlines() or [done.stderr])[-1])

    def run_words(self, verb: str) -> list[str]:
        plan = Retries(f"the {verb}", AFTER_LOSS).plan(lambda: self.command("plan", verb), waive=())
        return ["run", verb, "--confirm", plan["confirm"], "--reason", REASON]


def outage(scene: Scene, say: Say) -> subprocess.Popen:
    first = scene.observe("first")
    say.wait("the first observer resolves what may be open", lambda: {"rg1", "rg2", "rg3"} <= set(scene.events("first", "resolve")), 60)
    say.check(not scene.pages() and not scene.posted("first", state="OK", previous_state=None), "a healthy start is not announced")
    second = scene.observe("second")
    say.wait("the first observer is on standby", lambda: "this one is on standby" in (scene.folder / "first.out").read_text(), 60)
    scene.lab.fault("kill", "rg1")
    say.wait("the second observer pages", lambda: "rg1" in scene.pages() and scene.posted("second", region="rg1", state="DOWN"), 60)
    say.check(not scene.posted("first", state="DOWN") and not scene.events("first", "trigger"), "the observer on standby does not")
    second.kill()
    say.wait("the first observer takes over", lambda: "rg1" in scene.events("first", "trigger"), 90)
    first.terminate()
    say.check(first.wait(120) == 0, "SIGTERM stops it while a webhook hangs")
    third = scene.observe("third")
    say.wait("a restarted observer triggers again", lambda: "rg1" in scene.events("third", "trigger"), 60)
    say.check(scene.pages() == ["rg1"], f"three observers paged once: {scene.pages()}")
    return third


def killed_run(scene: Scene, say: Say) -> None:
    os.mkfifo(scene.folder / "hold")
    run = scene.spawn(scene.lab.config, "run", *scene.run_words("failover"), LD_PRELOAD=STOP_AT, FS_STOP_TEXT='"step":"promote.',
                      FS_STOP_WHERE="before", FS_STOP_HOLD=f"{scene.lab.dir}/hold")
    say.wait("the run's start is posted", lambda: scene.posted("third", event="run", state="RUNNING"), 60)
    run.kill()
    started = scene.posted("third", event="run")[0]["run"]
    say.check((started["verb"], started["to"], started["reason"]) == ("failover", "rg2", REASON), f"with its facts: {started}")
    say.wait("the dead run pages", lambda: "run" in scene.pages() and scene.posted("third", state="LOST"), 60)
    say.wait("the run is resumed", lambda: scene.command("run", "--resume", started["id"], "--reason", REASON)["result"] == "DONE", 120)
    say.wait("its end is posted", lambda: scene.posted("third", state="DONE") and "run" in scene.events("third", "resolve"), 60)
    say.wait("Slack has the reason as text", lambda: "&lt;!channel&gt; *now* &amp;" in json.dumps(scene.receiver.accepted("/slack")), 30)


def recovery(scene: Scene, say: Say, observer: subprocess.Popen) -> None:
    observer.kill()
    scene.lab.fault("start", "rg1")
    scene.observe("fourth")
    say.wait("a new observer resolves the incident", lambda: not scene.receiver.open_alerts, 180)
    say.wait("and posts the recovery", lambda: scene.posted("fourth", region="rg1", state="OK"), 30)
    say.check(not scene.posted("fourth", event="run"), "it does not repeat the run")
    say.check(scene.pages() == ["rg1", "run"], f"the pages: {scene.pages()}")
    paged = {key.split("/", 2)[2] for key in scene.warnings.pages}
    say.check({"verdict/rg1/warning", "verdict/rg1", "run/warning", "run"} <= paged, f"a critical event pages after its warning: {paged}")
    say.wait("both levels are resolved", lambda: not scene.warnings.open_alerts, 60)


def main() -> int:
    say = Say("notifications")
    with Receiver() as receiver, Lab(FARSHORE, server_path(), say, "--no-gate", "--rate", "5") as lab, \
            Scene(lab, say, receiver) as scene:
        try:
            observer = outage(scene, say)
            killed_run(scene, say)
            recovery(scene, say, observer)
        finally:
            for one in receiver.requests:
                print(one.path, one.body.get("summary") or one.body.get("text") or (one.body["event_action"], one.body["dedup_key"]))
        problems = receiver.problems + scene.warnings.problems
        say.check(not problems, f"every payload fits its vendor's schema {problems}")
        recorded = subprocess.run([FARSHORE, "replay", "--plain", *scene.folder.glob("state-first/**/*.frec")], text=True,
                                  capture_output=True, timeout=300, check=True).stdout
        output = "".join(path.read_text() for path in scene.folder.glob("*.out"))
        say.check("not delivered to hung" in recorded and SECRET not in recorded + output, "no secret is recorded or printed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
