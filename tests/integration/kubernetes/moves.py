"""Failover, switchover and failback in a lab with Kubernetes, External Secrets and DNS.

Usage: moves.py FARSHORE STOP_AT
"""
import json
from typing import Any

import dns_servers
import kube
import plays
from failover_loss import come_back
from failover_scene import Run, Scene
from guards import AFTER_LOSS, AFTER_RESTART

Json = dict[str, Any]
PLANNED = {"api": 3, "web": 2, "worker": 4, "cache": 2}
REGIONS = {"127.0.1.1": "rg1", "127.0.2.1": "rg2"}
BEGIN = '"kind":"KUBE_READY"'  # in the first line of the run's journal, and not in its fence watchdog's
LAB = ["--secrets", "--rate", "0"]


def admin(scene: Scene, region: str) -> kube.Client:
    return kube.lab_client(scene.lab.dir, f"{region}-admin")


def ready_pods(scene: Scene, region: str) -> dict[str, int]:
    apps = [pod["metadata"]["labels"]["app"] for pod in admin(scene, region).get("Pod", "shop")["items"]
            if any((row["type"], row["status"]) == ("Ready", "True") for row in pod["status"].get("conditions", []))]
    return {app: apps.count(app) for app in apps}


def held_versions(scene: Scene, *words: str) -> list[int | None]:
    return [row["held"] for row in json.loads(scene.lab.run("secrets", "--json", *words))["regions"]]


def dns_regions(scene: Scene) -> set[str]:
    """Where the authoritative servers' answers point."""
    ports = {row["server"]: row["port"] for row in scene.lab.status()["dns"]}
    return {REGIONS[address] for server, name in (("ns1", "api.lab.test"), ("ns1", "nats.lab.test"), ("ns2", "web.dyn.test"))
            for address in dns_servers.ask(ports[server], name).values}


def start(scene: Scene, *words: str, **stop: Any) -> Run:
    """G33: this lab has no tail mirrors, and even an idle origin may have taken a last write."""
    plan = scene.wait_plan(*words, limit_s=90, waive=["G13", "G33:*", "G39"], retry_on=AFTER_LOSS + AFTER_RESTART)
    return Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan), **stop)


def expect(scene: Scene, run: Run, result: str, *texts: str) -> None:
    last = run.end(300)[1]
    scene.say.check(last["result"] == result and all(text in last["text"] for text in texts), f"{result}: {last}")


def numbers(scene: Scene, kind: str, prefix: str) -> list[int]:
    """The numbers of the last journal's lines of this kind, for the steps whose id has the prefix."""
    return [line["n"] for line in scene.journal(scene.runs()[-1]) if line["kind"] == kind and line["step"].startswith(prefix)]


def check_order(scene: Scene, first: str, second: str) -> None:
    ends, begins = numbers(scene, "outcome", first), numbers(scene, "intent", second)
    scene.say.check(bool(ends and begins) and max(ends) < min(begins), f"by the journal, each {first} ends before any {second} is sent")


def check_refreshes(scene: Scene) -> None:
    """Each of the two secrets is refreshed before the pods start, and again between their readiness and the flip."""
    sent, done = numbers(scene, "intent", "kube-refresh."), numbers(scene, "outcome", "kube-refresh.")
    scene.say.check(len(done) == 4 and done[1] < min(numbers(scene, "intent", "kube-scale.")), "the secrets are refreshed before the scale")
    scene.say.check(max(numbers(scene, "outcome", "kube-ready.")) < sent[-2] and done[-1] < min(numbers(scene, "intent", "flip.")),
                    "the secrets are refreshed again after the pods are Ready, and before the flip")


def check_serves(scene: Scene, region: str, version: int) -> None:
    scene.say.check(ready_pods(scene, region) == PLANNED, f"the planned pods are Ready in {region}")
    scene.say.check(held_versions(scene)[region == "rg2"] == version, f"{region} has version {version} of the secrets")
    scene.say.check(dns_regions(scene) == {region}, f"DNS points to {region}")
    check_order(scene, "kube-ready.", "flip.")


def kill_primary(scene: Scene) -> None:
    scene.say.check(held_versions(scene, "--rotate", "rg1") == [2, 1], "the standby's secrets are stale")
    scene.say.check(ready_pods(scene, "rg2") == {"api": 1} and dns_regions(scene) == {"rg1"}, "the standby is idle")
    scene.lab.wait_until_saved()
    scene.lab.fault("kill", "rg1")


def failover(scene: Scene) -> None:
    kill_primary(scene)
    expect(scene, start(scene, "failover", "--no-keep-names"), "DONE", "failed over")
    scene.say.check(scene.owner("events.x") == "EVENTS_MIRROR", "the mirror is promoted")
    check_serves(scene, "rg2", 2)
    check_refreshes(scene)
    check_order(scene, "promote.", "flip.")


def hold_pods(scene: Scene, is_held: bool) -> None:
    """No pod is scheduled on a cordoned node."""
    standby = admin(scene, "rg2")
    for node in standby.get("Node")["items"]:
        standby.patch("Node", None, node["metadata"]["name"], {"spec": {"unschedulable": is_held}})


def names(scene: Scene) -> None:
    """Pods that need their streams' names become Ready only after the reclaim, which therefore must not wait for them."""
    kill_primary(scene)
    run = start(scene, "failover", "--keep-names", stop=BEGIN, hold=True)
    release = run.wait_until_held()
    hold_pods(scene, True)
    release()
    scene.say.wait("the stream has its name back", lambda: scene.owner("events.x") == "EVENTS", 120)
    scene.say.check(dns_regions(scene) == {"rg1"}, "DNS waits for the pods")
    hold_pods(scene, False)
    expect(scene, run, "DONE", "failed over")
    check_serves(scene, "rg2", 2)


def dead_standby(scene: Scene) -> None:
    """The standby's API server dies once the run is confirmed."""
    kill_primary(scene)
    run = start(scene, "failover", "--keep-names", stop=BEGIN, hold=True)
    release = run.wait_until_held()
    scene.lab.fault("kill", "rg2-api")
    release()
    expect(scene, run, "STOPPED", "kube-refresh.rg2/", "the DNS flip waits for --resume", "--without-kubernetes")
    scene.say.check(scene.owner("events.x") == "EVENTS" and dns_regions(scene) == {"rg1"}, "the streams moved, and DNS did not")
    expect(scene, Run(scene, "--resume", scene.runs()[-1], "--without-kubernetes"), "DONE", "left out on request")
    scene.say.check(dns_regions(scene) == {"rg2"}, "DNS moved on request")


def switchover(scene: Scene) -> None:
    held_versions(scene, "--rotate", "rg1")
    expect(scene, start(scene, "switchover"), "DONE", "switched over")
    check_serves(scene, "rg2", 2)
    check_refreshes(scene)


def failback(scene: Scene) -> None:
    failover(scene)
    come_back(scene)
    scene.say.wait("the former primary's API server is back", lambda: held_versions(scene)[0] is not None, 120)
    scene.say.check(held_versions(scene, "--rotate", "rg2") == [2, 3], "the former primary's secrets are stale")
    admin(scene, "rg1").patch("Deployment", "shop", "web", {"spec": {"replicas": 0}})
    expect(scene, start(scene, "failback"), "DONE", "failed back")
    check_serves(scene, "rg1", 3)
    check_refreshes(scene)


if __name__ == "__main__":
    kube.program(kube.API)
    plays.run(*(plays.Row(play.__name__, play, LAB, has_dns=True) for play in (names, dead_standby, switchover, failback)))
