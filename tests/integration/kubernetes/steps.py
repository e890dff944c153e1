"""Kubernetes steps against a real API server that refuses, throttles and dies. The test plays the controllers.

Usage: steps.py FARSHORE STOP_AT
"""
import json
import os
import pathlib
import socket
import sys
import types
from collections.abc import Callable
from typing import Any

import kube
import parts
from failover_scene import Run, Scene
from guards import AFTER_KILLED_RUN
from labs import Say, moment
from testbed import Testbed

Json = dict[str, Any]
INTENT = '"kind":"intent"'
IN_FLIGHT = 8  # writes that the API server takes at a time
POD_RULES = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]
SCALE, READY = "kube-scale.west/shop/web", "kube-ready.west/shop/web"


class Site(Scene):
    """Three NATS servers for the lock, and a Kubernetes cluster in the standby."""

    def __init__(self, scenario: Testbed, say: Say) -> None:
        super().__init__(scenario.program, os.path.abspath(sys.argv[2]), None,
                         types.SimpleNamespace(dir=scenario.dir, config=scenario.config), say)
        self.scenario, self.plans = scenario, {}
        self.environment = {**scenario.env, "XDG_STATE_HOME": os.path.join(scenario.dir, "state")}
        self.west = kube.Cluster("west", [f"--max-mutating-requests-inflight={IN_FLIGHT}"])
        (self.west.dir / "audit.json").write_text(json.dumps({**kube.AUDIT_POLICY, "omitStages": []}))
        self.west.launch()
        scenario.standard()
        self.west.start()
        self.west.add_node("node")
        self.west.add_workload("shop", "web", replicas=0)
        self.west.grant("viewer", kube.READ_RULES)
        self.west.grant("operator", kube.OPERATE_RULES + POD_RULES)
        self.kubeconfig = pathlib.Path(scenario.dir, "kubeconfig")
        kube.write_kubeconfig(self.kubeconfig, {"view": (self.west, "viewer"), "operate": (self.west, "operator")})
        self.configure()

    def configure(self, **more: Any) -> None:
        self.scenario.configure(kubernetes={
            "kubeconfig": str(self.kubeconfig), "namespaces": ["shop"], "replicas": [{"workload": "shop/web", "count": 3}],
            "clusters": [{"region": "west", "context": "view", "operate_context": "operate"}], "timeout": "10s", **more})

    def start(self, verb: str, **stop: Any) -> Run:
        if verb not in self.plans:
            self.plans[verb] = self.wait_plan(verb, "--to", "west", retry_on=AFTER_KILLED_RUN)
        plan = self.plans[verb]
        return Run(self, verb, "--to", "west", "--confirm", plan["confirm"], *self.waivers(plan), **stop)

    def resume(self) -> Run:
        return Run(self, "--resume", self.runs()[-1])

    def expect(self, run: Run, result: str, *texts: str) -> None:
        last = run.end()[1]
        self.say.check(last["result"] == result and all(text in last["text"] for text in texts), f"{result}: {last}")

    def crash(self, verb: str, line: str, where: str) -> None:
        self.say.check(self.start(verb, stop=line, where=where).end()[0] == -9, f"`run {verb}` is killed {where} {line}")

    def lines(self, kind: str) -> list[Json]:
        return [line for line in self.journal(self.runs()[-1]) if line["kind"] == kind]

    def answers(self) -> list[str]:
        return [line["outcome"] for line in self.lines("answer")]

    def web(self) -> Json:
        return self.west.get("Deployment", "shop", "web")

    def scale_to_zero(self) -> None:
        self.west.add_workload("shop", "web", replicas=0)

    def finish_scale(self, run: Run) -> None:
        self.say.wait("the workload is scaled", lambda: self.web()["spec"]["replicas"] == 3, 60)
        self.west.set_ready("shop", "web")
        self.expect(run, "DONE", "scaled")

    def patches(self, stage: str) -> list[Json]:
        return [event for event in self.west.audit("operator")
                if event["verb"] == "patch" and event["stage"] == stage and "dryRun" not in event["requestURI"]]


def occupy(west: kube.Cluster) -> socket.socket:
    """A write that stays in flight, because its body never arrives."""
    connection = west.tls.wrap_socket(socket.create_connection(("127.0.0.1", west.port)), server_hostname="127.0.0.1")
    connection.sendall(f"POST {kube.path_of('Deployment', 'shop')} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n"
                       f"Authorization: Bearer {west.tokens['operator']}\r\n\r\n".encode())
    return connection


def throttled_then_in_conflict(site: Site) -> None:
    west, held = site.west, []
    run = site.start("scale", stop=INTENT, hold=True)
    release = run.wait_until_held()

    def is_full() -> bool:
        held.append(occupy(west))
        return west.request("POST", kube.path_of("Deployment", "shop"), {}, user="operator")[0] == 429 and len(held) > 2 * IN_FLIGHT
    site.say.wait("the API server takes no more writes", is_full, 30)
    release()
    site.say.wait("the step is throttled twice", lambda: len(site.answers()) >= 2, 60)
    for connection in held:
        connection.close()
    site.finish_scale(run)
    answers, intents = site.lines("answer"), site.lines("intent")
    site.say.check("429" in answers[0]["text"] and answers[-1]["outcome"] == "OK", f"HTTP 429, then success: {site.answers()}")
    site.say.check(moment(intents[1]["at"]) - moment(answers[0]["at"]) >= 0.99, "the retry waited for Retry-After")

    site.scale_to_zero()
    run = site.start("scale", stop=INTENT, hold=True)
    release = run.wait_until_held()
    site.say.check(site.web()["spec"]["replicas"] == 0, "the intent is in the journal before the request leaves")
    version = west.patch("Deployment", "shop", "web", {"metadata": {"labels": {"by": "another"}}})["metadata"]["resourceVersion"]
    release()
    site.finish_scale(run)
    site.say.check(site.answers() == ["REFUSED", "OK"] and "409" in site.lines("answer")[0]["text"], "HTTP 409, then success")
    site.say.check(json.loads(site.lines("intent")[1]["body"])["metadata"]["resourceVersion"] == version,
                   "the second request has the resourceVersion that was read again")


def killed_then_refused(site: Site) -> None:
    west = site.west
    site.scale_to_zero()
    run = site.start("scale", stop=INTENT, hold=True)
    release = run.wait_until_held()
    received = len(site.patches("RequestReceived"))
    west.freeze(kube.ETCD)
    release()
    site.say.wait("the request has reached the API server", lambda: len(site.patches("RequestReceived")) > received, 60)
    west.kill()
    site.expect(run, "STOPPED", SCALE, "outcome unknown")
    site.say.check(site.answers() == ["UNKNOWN"], f"nothing is sent again without a read: {site.answers()}")
    west.launch()
    west.thaw()

    good = site.kubeconfig.read_text()
    site.kubeconfig.write_text(good.replace(west.tokens["operator"], "expired-token"))
    run = site.resume()
    site.expect(run, "STOPPED", "HTTP 401", "context operate", "Renew them")
    site.say.check("expired-token" not in run.told() + json.dumps(site.journal(site.runs()[-1])), "the token is in no output")
    site.kubeconfig.write_text(good)

    twin = {"region": "east", "context": "operate"}
    site.configure(clusters=[twin, {"region": "west", "context": "view", "operate_context": "operate"}])
    site.expect(site.resume(), "STOPPED", "east and west have the same API server")
    site.configure()

    west.grant("operator", kube.READ_RULES)
    site.expect(site.resume(), "STOPPED", "HTTP 403", "deployments/scale", "farshore config rbac")
    west.grant("operator", kube.OPERATE_RULES)
    site.finish_scale(site.resume())
    site.say.check(site.answers() == ["UNKNOWN", "REFUSED", "OK"], f"the resumed run scaled once: {site.answers()}")


def faults(site: Site) -> None:
    throttled_then_in_conflict(site)
    killed_then_refused(site)


def crashes(site: Site) -> None:
    for line, where, requests in ((INTENT, "torn", 1), (INTENT, "behind", 2), ('"kind":"answer"', "before", 1),
                                  ('"kind":"outcome"', "before", 1), ('"kind":"outcome"', "behind", 1)):
        site.scale_to_zero()
        generation = site.web()["metadata"]["generation"]
        site.crash("scale", line, where)
        site.finish_scale(site.resume())
        site.say.check((site.web()["metadata"]["generation"], len(site.lines("intent"))) == (generation + 1, requests),
                       "the workload was changed once")


def not_ready(site: Site) -> None:
    site.configure(ready_timeout="10s")
    site.west.put("Pod", "shop", "web-1", metadata={"labels": {"app": "web"}}, spec={"containers": [{"name": "main", "image": "app:1"}]},
                  status={"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no node"}]})
    plan = site.wait_plan("scale", "--to", "west", retry_on=AFTER_KILLED_RUN)
    child = site.scenario.spawn("run", "scale", "--to", "west", "--confirm", plan["confirm"], *site.waivers(plan), "--reason", "test")
    site.say.wait("the workload is scaled", lambda: site.web()["spec"]["replicas"] == 3, 60)
    site.west.set_ready("shop", "web", 1)
    site.say.check(child.wait(120) != 0, "the run fails")
    output, why = pathlib.Path(child.log).read_text(), "1 of 3 pods are Ready; pod web-1: Unschedulable: no node"
    site.say.check(f"WAITING  {READY}: {why}" in output and f"(kubernetes.ready_timeout): {why}" in output, output)


def argocd(site: Site) -> None:
    west, policy = site.west, {"prune": True, "selfHeal": False}
    west.install_crds("argoproj.io")
    west.put("Application", "argocd", "shop", spec={"syncPolicy": {"automated": policy, "syncOptions": ["Validate=false"]}},
             status={"sync": {"status": "Synced"}})
    before = west.get("Application", "argocd", "shop")

    def application() -> Json:
        return west.get("Application", "argocd", "shop")

    def end_operation(phase: str) -> None:
        site.say.wait("a sync is requested", lambda: "operation" in application(), 60)
        state = {"phase": phase, "message": "by the test", "operation": application()["operation"]}
        west.patch("Application", "argocd", "shop", {"operation": None, "status": {"operationState": state}})

    site.crash("freeze", '"kind":"answer"', "before")
    site.expect(site.resume(), "DONE", "stays paused in west until `farshore run unfreeze --to west`")
    site.say.check(application()["spec"]["syncPolicy"] == {"syncOptions": ["Validate=false"]}, "only automated sync is off")
    run = site.start("sync")
    end_operation("Failed")
    site.expect(run, "STOPPED", "the sync ended as Failed: by the test")
    run = site.resume()
    end_operation("Succeeded")
    site.expect(run, "DONE")
    site.expect(site.start("unfreeze"), "DONE")
    site.say.check(application()["spec"] == before["spec"] and not application()["metadata"].get("annotations"), "the policy is back")


def velero(site: Site) -> None:
    west = site.west
    west.install_crds("velero.io")
    west.put("BackupStorageLocation", "velero", "default", spec={}, status={"phase": "Available"})
    west.put("Backup", "velero", "daily", spec={"storageLocation": "default"},
             status={"phase": "Completed", "startTimestamp": kube.timestamp(70), "completionTimestamp": kube.timestamp(60)})

    def end_restore(**status: Any) -> None:
        site.say.wait("a Restore exists", lambda: west.get("Restore", "velero")["items"], 60)
        west.set_status("Restore", "velero", "farshore-daily", status)

    site.crash("restore", '"request":2,"outcome"', "before")
    site.say.check(west.get("BackupStorageLocation", "velero", "default")["spec"] == {"accessMode": "ReadOnly"},
                   "the location is read-only")
    end_restore(phase="PartiallyFailed", errors=2)
    site.expect(site.resume(), "STOPPED", "daily: the restore ended as PartiallyFailed: 2 errors", "delete the Restore")
    site.say.check(len(site.lines("intent")) == 2, "the resumed run adopted the Restore")
    west.delete("Restore", "velero", "farshore-daily")
    run = site.resume()
    end_restore(phase="Completed")
    site.expect(run, "DONE")


def secrets(site: Site) -> None:
    """An old operator, which serves only v1beta1, in a cluster whose clock is an hour ahead."""
    west, path = site.west, kube.path_of("ExternalSecret", "shop", "database", "v1beta1")
    west.install_crds("external-secrets.io", version="v1beta1")
    west.put("ExternalSecret", "shop", "database", "v1beta1", spec={"refreshInterval": "1h"},
             status={"refreshTime": kube.timestamp(-3600), "syncedResourceVersion": "1-a",
                     "conditions": [{"type": "Ready", "status": "True"}]})

    def reads() -> int:
        return sum(event["verb"] == "get" and event["requestURI"] == path and event["stage"] == "ResponseComplete"
                   for event in west.audit("operator"))

    site.crash("secrets", '"kind":"answer"', "before")
    site.say.check(west.must("GET", path)["metadata"]["annotations"] == {"force-sync": site.runs()[-1]}, "a refresh is requested")
    run, before = site.resume(), reads()
    site.say.wait("the resumed run waits for the refresh", lambda: reads() > before + 4, 60)
    west.set_status("ExternalSecret", "shop", "database", {"syncedResourceVersion": "1-b"}, "v1beta1")
    site.expect(run, "DONE")
    site.say.check(len(site.lines("intent")) == 1, "the refresh was requested once")


def operators(site: Site) -> None:
    for case in (argocd, velero, secrets):
        case(site)


def main() -> None:
    cases: list[Callable[[Site], None]] = parts.select([faults, crashes, not_ready, operators])
    kube.program(kube.API)
    for case in cases:
        with Testbed.blank(os.path.abspath(sys.argv[1])) as scenario, Site(scenario, Say(case.__name__)) as site:
            case(site)
            site.west.end()


if __name__ == "__main__":
    main()
