"""`config init --kube-context`, `config check` and `config rbac` against a real API server.

Usage: set_up.py FARSHORE
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import kube
from servers import free_ports

FARSHORE = os.path.abspath(sys.argv.pop(1))
cluster: kube.Cluster


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.dir / "etc/farshore.yaml"
        self.file.parent.mkdir()
        config = kube.kubeconfig({"admin": (cluster, "admin"), "nobody": (cluster, "nobody"), "dead": (cluster, "admin"),
                                  "revoked": (cluster, "admin"), "alice": (cluster, "alice")})
        config["clusters"][2]["cluster"] = {"server": f"https://127.0.0.1:{free_ports(1)[0]}", "insecure-skip-tls-verify": True}
        config["users"][3]["user"]["token"] = "revoked"
        (self.dir / "kubeconfig").write_text(json.dumps(config))

    def environment(self) -> dict[str, str]:
        return {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")} | {"HOME": str(self.dir)}

    def run_config(self, code: int, *arguments: str, **variables: str) -> str:
        done = subprocess.run([FARSHORE, "--config", self.file, "config", *arguments], capture_output=True, text=True, cwd=self.dir,
                              env=self.environment() | variables, timeout=kube.PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertNotIn(cluster.tokens["admin"], done.stdout + done.stderr)
        return done.stdout if code == 0 else done.stderr

    def configure(self, **section: Any) -> None:
        self.file.write_text(json.dumps({
            "version": 1, "regions": [{"name": "a", "role": "primary", "nats": {"urls": [f"nats://127.0.0.1:{free_ports(1)[0]}"]}}],
            "kubernetes": {"kubeconfig": "missing:../kubeconfig", "clusters": [{"region": "a", "context": "admin"}],
                           "namespaces": ["shop"], **section}}))


class Init(Case):
    def test_it_suggests_namespaces_and_accepts_a_dead_cluster(self) -> None:
        report = self.run_config(0, "init", "--kube-context", "rg1=dead", "--kube-context", "rg2=admin",
                                 "--kube-operate-context", "rg2=revoked", KUBECONFIG="kubeconfig")
        self.assertRegex(report, "rg1: context dead at .*: NOT VERIFIED: connection refused\n  rg1: warning: insecure-skip")
        self.assertIn(f"rg2: context admin at {cluster.url}: verified\n", report)
        self.assertRegex(report, "rg2: operate_context revoked at .*: NOT VERIFIED: HTTP 401")
        self.assertIn("scales: data, shop\n", report)
        shown = self.run_config(0, "show")
        for line in ("namespaces: [data, shop]", "operate_context: revoked", f"kubeconfig: {self.dir}/kubeconfig"):
            self.assertIn(line, shown)
        self.assertIn("warning: kubeconfig context dead: insecure-skip-tls-verify", self.run_config(0, "check"))

    def test_a_context_that_may_not_list_workloads_is_written(self) -> None:
        report = self.run_config(0, "init", "--kubeconfig", "kubeconfig", "--kube-context", "rg1=nobody")
        self.assertIn("cannot suggest namespaces: HTTP 403", report)
        self.assertIn("namespaces: []", self.file.read_text())

    def test_a_mistake_writes_nothing(self) -> None:
        for code, message, *arguments in ((64, "REGION=NAME", "admin"), (64, "twice", "rg1=admin", "--kube-context", "rg1=dead"),
                                          (64, "--kube-context for rg2", "rg1=admin", "--kube-operate-context", "rg2=admin"),
                                          (78, "the regions are rg1, rg2", "rg=admin"), (78, "which has admin, nobody", "rg1=admn"),
                                          (78, "same context", "rg1=admin", "--kube-context", "rg2=admin")):
            self.assertIn(message, self.run_config(code, "init", "--kubeconfig", "kubeconfig", "--kube-context", *arguments))
            self.assertFalse(self.file.exists())


class Check(Case):
    def test_a_missing_context_is_an_error_but_only_a_warning_for_the_operator(self) -> None:
        self.configure(clusters=[{"region": "a", "context": "admin", "operate_context": "gone"}])
        self.assertIn('warning: kubernetes operate_context: context "gone" is not in', self.run_config(0, "check"))
        self.configure(clusters=[{"region": "a", "context": "gone"}])
        self.assertIn('kubernetes context: context "gone" is not in', self.run_config(78, "check"))

    def test_each_region_needs_its_own_cluster(self) -> None:
        def check(code: int, *contexts: tuple[str, str]) -> str:
            self.configure(clusters=[{"region": region, "context": view, "operate_context": operate}
                                     for region, (view, operate) in zip("ab", contexts, strict=False)])
            config = json.loads(self.file.read_text())
            config["regions"].append({"name": "b", "role": "standby", "nats": {"urls": [f"nats://127.0.0.1:{free_ports(1)[0]}"]}})
            self.file.write_text(json.dumps(config))
            return self.run_config(code, "check")

        self.assertRegex(check(78, ("admin", "dead"), ("dead", "alice")), "operate_context of a has .* which is the cluster of b")
        self.assertIn("a and b have the same API server", check(0, ("admin", "alice"), ("nobody", "revoked")))
        self.assertIn("do not have the same URL", check(0, ("admin", "dead")))
        self.assertNotIn("URL", check(0, ("admin", "alice")))


class Rbac(Case):
    def apply(self, *arguments: str) -> None:
        manifests = self.run_config(0, "rbac", *arguments)
        self.assertNotRegex(manifests, r"\*|delete|[ \[]secrets\b")
        cluster.kubectl("apply", "--validate=strict", "-f", "-", text=manifests)
        self.addCleanup(cluster.kubectl, "delete", "--wait=false", "-f", "-", text=manifests)

    def expect(self, user: str, allowed: list[tuple[str, ...]], denied: list[tuple[str, ...]]) -> None:
        for access in allowed:
            kube.wait_until(f"{user} to be allowed {access}", lambda access=access: cluster.is_allowed(user, *access))
        for access in (*denied, ("get", "", "secrets", "shop"), ("list", "", "secrets"), ("delete", "apps", "deployments", "shop")):
            self.assertFalse(cluster.is_allowed(user, *access), f"{user}: {access}")

    def test_the_default_applies_to_a_cluster_without_the_namespaces_of_velero_and_argo_cd(self) -> None:
        self.configure()
        self.apply()
        self.expect("system:serviceaccount:farshore:farshore-view",
                    [("watch", "", "nodes"), ("list", "apps", "deployments", "shop"), ("list", "velero.io", "backups", "velero")],
                    [("list", "apps", "deployments", "data"), ("patch", "apps", "deployments/scale", "shop")])
        self.expect("system:serviceaccount:farshore:farshore-operator",
                    [("patch", "apps", "deployments/scale", "shop"), ("patch", "argoproj.io", "applications", "argocd")],
                    [("patch", "apps", "deployments", "shop"), ("patch", "apps", "statefulsets/scale", "data")])

    def test_sections_limit_the_roles_to_their_namespaces_and_applications(self) -> None:
        for name in ("mine", "theirs"):
            cluster.put("Application", "gitops", name)
        self.configure(velero={"namespace": "shop"}, argocd={"namespace": "gitops", "applications": ["mine"]})
        self.apply("--view-subject", "user:viewer", "--view-subject", "group:sre:eu", "--operate-subject", "user:operator",
                   "--operate-subject", "serviceaccount:shop/bot")
        self.expect("viewer", [("watch", "argoproj.io", "applications", "gitops"), ("list", "apps", "deployments", "shop")],
                    [("list", "velero.io", "backups", "velero")])
        self.expect("system:serviceaccount:shop:bot", [("create", "velero.io", "restores", "shop")],
                    [("create", "velero.io", "restores", "velero")])
        paths = [kube.path_of("Application", "gitops", name) for name in ("mine", "theirs")]
        kube.wait_until("the operator's role", lambda: cluster.request("PATCH", paths[0], {}, user="operator")[0] == 200)
        self.assertEqual(cluster.request("PATCH", paths[1], {}, user="operator")[0], 403)

    def test_status_is_allowed_every_request(self) -> None:
        self.configure(clusters=[{"region": "a", "context": "alice"}], velero={"namespace": "data"}, argocd={"namespace": "data"})
        self.apply("--view-subject", "user:alice", "--operate-subject", "user:bob")
        self.expect("alice", [("list", "", "nodes"), ("list", "apps", "deployments", "shop"), ("list", "velero.io", "backups", "data")], [])
        subprocess.run([FARSHORE, "--config", self.file, "status", "--json"], capture_output=True, timeout=kube.PATIENCE_S,
                       env=self.environment())
        wanted = {"nodes", "deployments", "statefulsets", "backups", "applications", "externalsecrets", "gateways", "streams"}
        kube.wait_until("the audit log", lambda: wanted <= {event.get("objectRef", {}).get("resource") for event in cluster.audit("alice")})
        self.assertEqual([event["requestURI"] for event in cluster.audit("alice") if event["responseStatus"]["code"] == 403], [])

    def test_mistakes(self) -> None:
        self.configure()
        self.assertIn("--view-subject needs user:NAME", self.run_config(64, "rbac", "--view-subject", "alice"))
        self.assertIn("only config rbac", self.run_config(64, "show", "--view-subject", "user:alice"))
        self.file.write_text(self.file.read_text().replace('"clusters"', '"regions"'))
        self.assertIn("has no kubernetes.clusters", self.run_config(78, "rbac"))


if __name__ == "__main__":
    [cluster] = kube.start("set-up")
    cluster.install_crds(*kube.OPERATOR_GROUPS, "jetstream.nats.io")
    cluster.add_workload("shop", "web")
    cluster.add_workload("data", "db", kind="StatefulSet")
    cluster.add_workload("kube-system", "dns")
    unittest.main()
