"""Autoscalers, Argo Rollouts and unknown controllers in a failover.

Usage: scalers.py FARSHORE STOP_AT

The HorizontalPodAutoscaler controller is the real one. KEDA and Argo Rollouts are the CRDs in crds/scalers.yaml.
"""
import json

import kube
import kube_operators
from kube_operators import IDLE, OWN_CRDS, PERIOD_S, PLANNED, PRIMARY, REGIONS, STANDBY, Operator, Site, pod_spec

ROLLOUT_REPLICAS = {PRIMARY: 3, STANDBY: 0}
FLIP_IS_DONE = '"kind":"outcome","step":"flip.'
KEDA = "autoscaling.keda.sh/"
TRIGGERS = [{"type": "nats-jetstream", "metadata": {}}]
PAUSES = {"worker": {KEDA + "paused-replicas": "0"}, "web": {KEDA + "paused": "true"}}  # what keeps the standby idle


def add_idle_metric(site: Site) -> None:
    """A CRD serves the external metrics API: the standby has no requests."""
    group, version, plural = kube.KINDS["ExternalMetricValue"][:3]
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    site.clusters[STANDBY].put("CustomResourceDefinition", None, f"{plural}.{group}",
                               metadata={"annotations": {"api-approved.kubernetes.io": "unapproved, for tests"}},
                               spec={"group": group, "scope": "Namespaced", "names": {"kind": "ExternalMetricValue", "plural": plural},
                                     "versions": [{"name": version, "served": True, "storage": True, "schema": schema}]})
    site.wait_for_crds(STANDBY)
    site.clusters[STANDBY].put("ExternalMetricValue", "shop", "api", metricName=plural, timestamp=kube.timestamp(), value="0")


def add_hpa(site: Site) -> None:
    standby = site.clusters[STANDBY]
    add_idle_metric(site)
    metric = {"type": "External", "external": {"metric": {"name": "requests"}, "target": {"type": "AverageValue", "averageValue": "10"}}}
    standby.put("HorizontalPodAutoscaler", "shop", "api",
                spec={"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "api"}, "minReplicas": 1,
                      "maxReplicas": 10, "metrics": [metric]})
    Operator(site, STANDBY, kube.program("kube-controller-manager"), f"--kubeconfig={site.kubeconfigs[STANDBY]}", "--leader-elect=false",
             "--secure-port=0", "--controllers=horizontalpodautoscaling", f"--horizontal-pod-autoscaler-sync-period={PERIOD_S}s").start()
    site.say.wait("the HPA reads its metric", lambda: any(
        (row["type"], row["status"]) == ("ScalingActive", "True")
        for row in standby.get("HorizontalPodAutoscaler", "shop", "api")["status"]["conditions"]), 60)


def minimum(site: Site) -> int:
    return site.clusters[STANDBY].get("HorizontalPodAutoscaler", "shop", "api")["spec"]["minReplicas"]


def report_rollout_ready(cluster: kube.Client) -> None:
    """The status that the Rollouts controller would write. Its observedGeneration is a string."""
    rollout = cluster.get("Rollout", "shop", "checkout")
    generation = str(rollout["metadata"]["generation"])
    if rollout.get("status", {}).get("observedGeneration") != generation:
        counts = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas", "HPAReplicas"),
                               rollout["spec"]["replicas"])
        cluster.set_status("Rollout", "shop", "checkout", {"observedGeneration": generation, "phase": "Healthy", **counts})


def act_as_keda(site: Site, seen: dict[str, object]) -> None:
    """One round in the standby, after reconcileScaledObject() in KEDA's scaledobject_controller.go.

    A paused ScaledObject is reconciled only when its spec or its pause changes, and then sets the replicas if it has a count.
    The triggers of any other ask for the planned replicas, within its limits.
    """
    for item in site.clusters[STANDBY].get("ScaledObject", "shop")["items"]:
        name, spec, pause = item["metadata"]["name"], item["spec"], pause_of(item)
        has_changed = seen.get(name) != (item["metadata"]["generation"], pause)
        if not pause:
            site.scale(STANDBY, name, min(max(PLANNED[name], spec.get("minReplicaCount", 0)), spec.get("maxReplicaCount", 100)))
        elif has_changed and KEDA + "paused-replicas" in pause:
            site.scale(STANDBY, name, int(pause[KEDA + "paused-replicas"]))
        seen[name] = item["metadata"]["generation"], pause


def pause_of(item: kube.Json) -> dict[str, str]:
    return {key: value for key, value in item["metadata"].get("annotations", {}).items() if key.startswith(KEDA)}


def check_role_without_patch(site: Site) -> None:
    """The plan refuses an operator who may not patch ScaledObjects."""
    roles = site.output("config", "rbac", "--view-subject=user:farshore-view", "--operate-subject=user:farshore-operate")
    site.kubectl(STANDBY, "apply", "--validate=false", "--filename=-", text=roles.replace("scaledobjects", "scaledjobs"))
    site.clusters[STANDBY].grant("farshore-view", [{"apiGroups": ["keda.sh"], "resources": ["*"], "verbs": ["get", "list", "watch"]}])
    site.clusters[STANDBY].grant("farshore-operate", [{"apiGroups": ["keda.sh"], "resources": ["*"], "verbs": ["get"]}])
    guards = json.loads(site.output("plan", "scale", "--to", STANDBY, "--json"))["guards"]
    found = [row for row in guards if "may not patch scaledobjects" in json.dumps(row)]
    site.say.check(bool(found) and '"STOP"' in json.dumps(found), f"without the right to patch, the plan stops: {found or guards}")
    site.kubectl(STANDBY, "apply", "--validate=false", "--filename=-", text=roles)


def paused_standby(site: Site) -> None:
    """KEDA's pause stays lifted after the hold and after `run unfreeze`, and the failback restores it."""
    def read(part):
        return {item["metadata"]["name"]: part(item) for item in site.clusters[STANDBY].get("ScaledObject", "shop")["items"]}

    site.install_crds(STANDBY, OWN_CRDS / "scalers.yaml")
    for name, pause in PAUSES.items():
        site.clusters[STANDBY].put("ScaledObject", "shop", name, metadata={"annotations": pause},
                                   spec={"scaleTargetRef": {"name": name}, "triggers": TRIGGERS})
    specs, seen = read(lambda item: item["spec"]), {}
    site.repeat(lambda: act_as_keda(site, seen))
    site.configure(autoscaler_hold="5s")
    check_role_without_patch(site)
    site.kill_primary()
    site.run("failover", "--no-keep-names")
    site.check_serves(STANDBY, is_over=lambda: read(lambda item: item["spec"]) == specs)
    site.check_stays("the replicas after the hold", lambda: site.replicas(STANDBY), PLANNED)
    site.say.check(not any(read(pause_of).values()), "KEDA scales the region that has the users")
    plan = json.loads(site.output("plan", "unfreeze", "--to", STANDBY, "--json"))
    site.say.check(not plan["steps"], f"an unfreeze would not pause that region: {plan['steps']}")

    site.start_primary(lambda: None)
    site.run("failback")
    site.check_serves(PRIMARY)
    annotations = read(lambda item: item["metadata"]["annotations"])
    site.say.check(annotations == PAUSES, f"the standby has its pauses back, and nothing of farshore's: {annotations}")
    site.say.wait("KEDA has scaled the standby to its paused count", lambda: site.replicas(STANDBY)["worker"] == 0, 30)


def autoscalers(site: Site) -> None:
    """The HPA and KEDA hold the planned replicas until `run unfreeze`, and a Rollout is scaled."""
    standby = site.clusters[STANDBY]
    for region in REGIONS:
        site.install_crds(region, OWN_CRDS / "scalers.yaml")
        site.clusters[region].put("Rollout", "shop", "checkout",
                                  spec={**pod_spec("checkout", ROLLOUT_REPLICAS[region]), "strategy": {"canary": {}}})
        site.repeat(lambda region=region: report_rollout_ready(site.clusters[region]))
    keda = standby.put("ScaledObject", "shop", "worker",  # without minReplicaCount, which then is 0
                       spec={"scaleTargetRef": {"name": "worker"}, "triggers": TRIGGERS})["spec"]
    add_hpa(site)
    site.configure()
    site.kill_primary()
    with site.case("HPA"):
        site.run("failover", "--no-keep-names")
        site.check_serves(STANDBY)
        site.say.check(minimum(site) == PLANNED["api"], "the HPA's minimum is the planned number")
    with site.case("KEDA"):
        count = standby.get("ScaledObject", "shop", "worker")["spec"].get("minReplicaCount")
        site.say.check(count == PLANNED["worker"], f"the ScaledObject's minimum is the planned number: {count}")
    with site.case("Rollout"):
        count = standby.get("Rollout", "shop", "checkout")["spec"]["replicas"]
        site.say.check(count == ROLLOUT_REPLICAS[PRIMARY], f"the Rollout has the planned replicas: {count}")
    if not site.failures:
        site.run("unfreeze")
        site.say.check(minimum(site) == 1, "the HPA has its own minimum again")
        site.say.check(standby.get("ScaledObject", "shop", "worker")["spec"] == keda, "the ScaledObject is as it was")
        site.say.wait("the HPA scales the idle workload down", lambda: site.replicas(STANDBY)["api"] == 1 or
                      standby.get("HorizontalPodAutoscaler", "shop", "api")["status"]["desiredReplicas"] == 1, 60)


def hold_ends(site: Site) -> None:
    """The HPA gets its minimum back by itself, and not before DNS has moved."""
    add_hpa(site)
    site.configure(autoscaler_hold="15s")
    site.kill_primary()
    run = site.start("failover", "--no-keep-names", stop=FLIP_IS_DONE, hold=True)
    release = run.wait_until_held(300)
    site.say.check(minimum(site) == PLANNED["api"], "at the flip, the HPA's minimum is the planned number")
    release()
    last = run.end(300)[1]
    site.say.check(last["result"] == "DONE", f"the failover ends DONE: {last}")
    site.say.wait("the HPA has its own minimum again", lambda: minimum(site) == 1, 60)


def unknown_controller(site: Site) -> None:
    site.say.check(site.check_item("controllers")["check"] == "CHECKED", "without an owner, `controllers` is checked")
    owner = {"apiVersion": "example.com/v1", "kind": "Shop", "name": "shop", "uid": "1", "controller": True}
    site.clusters[STANDBY].patch("Deployment", "shop", "web", {"metadata": {"ownerReferences": [owner]}})
    item = site.check_item("controllers")
    site.say.check(item["check"] == "NOT_CHECKED" and "rg2: unknown controller" in item["evidence"],
                   f"with an unknown owner, it is not: {item}")


def lowered_after_flip(site: Site) -> None:
    site.kill_primary()
    run = site.start("failover", "--no-keep-names", stop=FLIP_IS_DONE, hold=True)
    release = run.wait_until_held(300)
    site.say.check(site.replicas(STANDBY) == PLANNED, "at the flip, the standby has the planned replicas")
    site.scale(STANDBY, "web", IDLE["web"])
    release()
    code, last = run.end(300)
    site.say.check(code != 0 and last["result"] not in ("DONE", None), f"the failover does not end DONE: {last}")
    site.say.check(site.dns_region() == STANDBY, "DNS has moved")


if __name__ == "__main__":
    kube_operators.main([autoscalers, paused_standby, hold_ends, unknown_controller, lowered_after_flip])
