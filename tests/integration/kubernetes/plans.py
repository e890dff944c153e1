"""What `farshore plan` asks a real API server with the operator's context: access reviews and dry runs.

Both regions are the same cluster under two URLs, and no NATS server runs.
Usage: plans.py FARSHORE
"""
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import kube
import kube_samples
from kube import Json

FARSHORE = os.path.abspath(sys.argv.pop(1))
VERBS = ("freeze", "unfreeze", "restore", "sync", "scale", "secrets")
SAVED = "farshore/paused-automation"
OBJECTS = (("Application", "argocd"), ("Deployment", "shop"), ("Restore", "velero"), ("BackupStorageLocation", "velero"))
cluster: kube.Cluster


def setUpModule() -> None:
    global cluster
    (cluster,) = kube.start("plans")
    cluster.install_crds("velero.io", "argoproj.io")
    cluster.install_crds("external-secrets.io", version="v1beta1")
    cluster.grant("viewer", kube_samples.READ_RULES)
    cluster.grant("operator", kube.OPERATE_RULES)
    cluster.grant("alice", kube.READ_RULES)
    cluster.add_node("node-1")
    cluster.add_workload("shop", "api")
    cluster.put("Application", "argocd", "shop", spec={"syncPolicy": {"automated": {"prune": True}}})
    cluster.put("Application", "argocd", "paused", metadata={"annotations": {SAVED: '{"prune":true}'}}, spec={})
    cluster.put("ExternalSecret", "shop", "database", version="v1beta1", spec={})
    cluster.put("BackupStorageLocation", "velero", "default", spec={}, status={"phase": "Available"})
    for name in ("nightly", "tried"):
        cluster.put("Backup", "velero", name, spec={"storageLocation": "default"},
                    status={"phase": "Completed", "startTimestamp": kube.timestamp(60 if name == "nightly" else 120),
                            "completionTimestamp": kube.timestamp(30)})


def alias(zeros: int) -> str:
    """Another URL of the same API server."""
    return f"https://127.0.0.1:{'0' * zeros}{cluster.port}"


def plan(*words: str, user: str = "operator", context: str = "operate", server: str | None = None,
         east: str | None = None, target: kube.Cluster | None = None) -> Json:
    contexts = kube.kubeconfig({"east": (cluster, "viewer"), "west": (cluster, "viewer")})
    contexts["clusters"][0]["cluster"]["server"] = east or alias(1)
    operator = kube.kubeconfig({"operate": (target or cluster, user)})
    operator["clusters"][0]["cluster"]["server"] = server or (target or cluster).url
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        config = kube_samples.write_config(
            folder, contexts, namespaces=["shop"], timeout="30s", interval="30s", replicas=[{"workload": "shop/api", "count": 3}],
            clusters=[{"region": "east", "context": "east"}, {"region": "west", "context": "west", "operate_context": context}])
        for key in ("clusters", "users", "contexts"):
            contexts[key] += operator[key]
        (folder / "kubeconfig").write_text(json.dumps(contexts))
        done = subprocess.run([FARSHORE, "--config", config, "plan", *words, "--json"], env={**os.environ, "XDG_STATE_HOME": name},
                              capture_output=True, text=True, timeout=300, check=False)
    if not done.stdout:
        raise AssertionError(done.stderr)
    return json.loads(done.stdout)


def finding(made: Json, guard: str) -> tuple[str, str]:
    row = next((row for row in made["guards"] if row["id"] == guard), None)
    return (row["state"] if row["check"] == "CHECKED" else row["check"], row["text"]) if row else ("absent", made["lack"])


def checked_plan(*words: str, **options: Any) -> Json:
    """On a loaded machine the queries can miss their deadline, which the plan reports as NOT CHECKED."""
    for _ in range(10):
        made = plan(*words, **options)
        if not any("in time" in finding(made, guard)[1] for guard in ("G40", "G41")):
            break
    return made


def versions() -> list[str]:
    return [item["metadata"]["resourceVersion"] for kind, namespace in OBJECTS for item in cluster.get(kind, namespace)["items"]]


class Plans(unittest.TestCase):
    def expect(self, made: Json, guard: str, result: str, part: str = "") -> None:
        state, text = finding(made, guard)
        self.assertEqual(state, result, text)
        self.assertIn(part, text)

    def test_each_verb_passes_its_dry_run_and_changes_nothing(self) -> None:
        before = versions()
        for verb in VERBS:
            made = checked_plan(verb)
            self.expect(made, "G40", "GO")
            self.expect(made, "G41", "GO")
        self.assertEqual(versions(), before)
        writes = [event for event in cluster.audit("operator")
                  if event["verb"] != "get" and event["objectRef"]["resource"] != "selfsubjectaccessreviews"]
        self.assertEqual({event["objectRef"]["resource"] for event in writes},
                         {"applications", "backupstoragelocations", "restores", "deployments", "externalsecrets"})
        self.assertEqual([event["requestURI"] for event in writes if "dryRun=All" not in event["requestURI"]], [])
        self.assertEqual({event["verb"] for event in cluster.audit("viewer")} - {"get", "list", "watch"}, set())

    def test_the_hash_ignores_resource_versions(self) -> None:
        before = plan("scale")["hash"]
        cluster.patch("Deployment", "shop", "api", {"metadata": {"labels": {"touched": "yes"}}})
        self.assertIsNotNone(before)
        self.assertEqual(plan("scale")["hash"], before)

    def test_a_missing_permission_stops(self) -> None:
        made = checked_plan("scale", user="alice")
        self.expect(made, "G40", "STOP", "may not patch deployments/scale in the namespace shop")
        self.expect(made, "G41", "NOT_CHECKED")

    def test_a_missing_context_stops(self) -> None:
        self.expect(plan("scale", context="absent"), "G40", "STOP", "absent")

    def test_the_other_regions_cluster_stops(self) -> None:
        self.expect(plan("scale", server=alias(1)), "G40", "STOP", "which is the cluster of east")
        self.expect(plan("scale", east=cluster.url), "G40", "STOP", "have the same API server")

    def test_another_url_is_settled_by_a_uid(self) -> None:
        self.expect(checked_plan("scale", server=alias(2)), "G40", "GO")
        (other,) = kube.start("other")
        other.grant("operator", kube.OPERATE_RULES)
        other.add_workload("shop", "api")
        self.expect(checked_plan("scale", target=other), "G40", "STOP", "shop/api has another UID")
        self.expect(checked_plan("restore", "--backup", "nightly", target=other), "G40", "STOP", "velero/default does not exist")

    def test_a_silent_server_is_not_checked(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            made = plan("scale", server=f"https://127.0.0.1:{silent.getsockname()[1]}")
        self.expect(made, "G40", "NOT_CHECKED", "did not respond in time")

    def test_a_rejected_dry_run_stops(self) -> None:
        spec = cluster.get("Application", "argocd", "shop")["spec"]
        cluster.put("Application", "argocd", "full", spec=spec, metadata={"annotations": {"a": "x" * (256 * 1024 - 1)}})
        self.addCleanup(cluster.delete, "Application", "argocd", "full")
        self.expect(checked_plan("freeze", "full"), "G41", "STOP", "HTTP 422")

    def test_a_damaged_saved_policy_stops(self) -> None:
        cluster.put("Application", "argocd", "damaged", spec={}, metadata={"annotations": {SAVED: '{"prune"'}})
        self.addCleanup(cluster.delete, "Application", "argocd", "damaged")
        self.expect(checked_plan("unfreeze", "damaged"), "G41", "STOP", "is not a JSON object")

    def test_only_a_failed_restore_changes_the_name(self) -> None:
        for phase, name in (("Completed", "farshore-tried"), ("PartiallyFailed", "farshore-tried-retry-1")):
            cluster.put("Restore", "velero", "farshore-tried", spec={"backupName": "tried"}, status={"phase": phase})
            made = checked_plan("restore", "--backup", "tried")
            self.assertEqual(made["kubernetes"]["actions"][-1]["change"], f"Restore {name}")


if __name__ == "__main__":
    unittest.main()
