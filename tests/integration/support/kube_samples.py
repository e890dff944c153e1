"""One object of each kind that the Kubernetes feed reads, and a configuration that points farshore at test clusters."""
import contextlib
import http.client
import json
import pathlib
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import kube
from labs import Failure
from servers import free_ports

DNS_ENDPOINTS = "/apis/externaldns.k8s.io/v1alpha1/dnsendpoints"
READ_RULES = [*kube.READ_RULES, {"apiGroups": ["externaldns.k8s.io"], "resources": ["*"], "verbs": ["list", "watch"]}]
REVISION = "4f1c2d9e8b7a6c5d4e3f2a1b0c9d8e7f6a5b4c3d"


def ready(status: bool, reason: str) -> list[kube.Json]:
    return [{"type": "Ready", "status": str(status), "reason": reason}]


def add_built_in(cluster: kube.Client) -> None:
    cluster.put("Node", None, "node-1", metadata={"labels": {"topology.kubernetes.io/zone": "zone-a"}},
                status={"conditions": [{"type": "MemoryPressure", "status": "False"}, *ready(True, "KubeletReady")]})
    cluster.put("Node", None, "node-2", spec={"unschedulable": True},
                status={"conditions": [{"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown"}]})
    cluster.add_workload("shop", "api", replicas=3, ready=2, image="shop/api:2",
                         metadata={"annotations": {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/api"}})
    cluster.add_workload("shop", "web", replicas=0)
    cluster.set_status("Deployment", "shop", "web",
                       {"conditions": [{"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}]})
    cluster.add_workload("shop", "cache", replicas=2, kind="StatefulSet", metadata={"labels": {"app.kubernetes.io/instance": "cache"}})


def add_dns_endpoint(cluster: kube.Client) -> None:
    """With its CRD, which needs an annotation because its group ends in k8s.io."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    cluster.put("CustomResourceDefinition", None, "dnsendpoints.externaldns.k8s.io",
                metadata={"annotations": {"api-approved.kubernetes.io": "unapproved, for tests"}},
                spec={"group": "externaldns.k8s.io", "scope": "Namespaced", "names": {"kind": "DNSEndpoint", "plural": "dnsendpoints"},
                      "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]})
    kube.wait_until("the CRD of DNSEndpoint", lambda: cluster.request("GET", DNS_ENDPOINTS)[0] == 200)
    cluster.must("POST", DNS_ENDPOINTS.replace("/dnsendpoints", "/namespaces/default/dnsendpoints"),
                 {"apiVersion": "externaldns.k8s.io/v1alpha1", "kind": "DNSEndpoint", "metadata": {"name": "shop"},
                  "spec": {"endpoints": [{"dnsName": "shop.example.com"}, {"dnsName": "api.example.com"}]}})


def add_custom(cluster: kube.Client) -> None:
    """One object of each custom kind, with its CRD."""
    cluster.install_crds(*kube.OPERATOR_GROUPS, "jetstream.nats.io")
    add_dns_endpoint(cluster)
    cluster.put("Schedule", "velero", "daily", spec={"schedule": "0 3 * * *", "paused": True},
                status={"phase": "Enabled", "lastBackup": "2026-01-02T03:00:00Z"})
    cluster.put("Restore", "velero", "drill", spec={"backupName": "daily-1"},
                status={"phase": "PartiallyFailed", "errors": 1, "completionTimestamp": "2026-01-02T03:00:00Z"})
    cluster.put("SecretStore", "shop", "vault", status={"conditions": ready(False, "InvalidProviderConfig")})
    cluster.put("ClusterSecretStore", None, "shared", status={"conditions": ready(True, "Valid")})
    cluster.put("Backup", "velero", "daily-1", metadata={"labels": {"velero.io/schedule-name": "daily"}},
                spec={"storageLocation": "default"},
                status={"phase": "PartiallyFailed", "errors": 2, "startTimestamp": "2026-01-02T03:00:00Z",
                        "completionTimestamp": "2026-01-02T03:01:00Z", "expiration": "2026-02-01T03:00:00Z"})
    cluster.put("BackupStorageLocation", "velero", "default", spec={"default": True, "accessMode": "ReadOnly"},
                status={"phase": "Unavailable", "message": "no such bucket", "lastSyncedTime": "2026-01-02T03:00:00Z"})
    owner = {"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "name": "regions", "uid": "1"}
    cluster.put("Application", "argocd", "shop", metadata={"ownerReferences": [owner]},
                spec={"destination": {"namespace": "shop"}, "syncPolicy": {"automated": {"selfHeal": True}},
                      "ignoreDifferences": [{"group": "apps", "kind": "Deployment", "jsonPointers": ["/spec/replicas"]}]},
                status={"sync": {"status": "Synced", "revision": REVISION}, "health": {"status": "Healthy"},
                        "operationState": {"phase": "Succeeded"}})
    cluster.put("ExternalSecret", "shop", "database", spec={"refreshInterval": "15m", "secretStoreRef": {"name": "vault"}},
                status={"refreshTime": "2026-01-02T03:00:00Z", "conditions": ready(True, "SecretSynced")})
    cluster.put("Gateway", "istio-system", "public",
                spec={"servers": [{"hosts": ["shop.example.com", "api.example.com"], "port": {"number": 443, "protocol": "HTTPS"}},
                                  {"hosts": ["*"], "port": {"number": 80, "protocol": "HTTP"}}]})
    cluster.put("Stream", "nats", "orders", spec={"name": "ORDERS", "preventUpdate": True})


def add_workloads(cluster: kube.Client, namespace: str, count: int, kind: str = "Deployment", container: kube.Json | None = None) -> None:
    """Workloads app-0000 and so on, without a status."""
    def add(numbers: range) -> None:
        headers = {"Authorization": f"Bearer {cluster.tokens['admin']}", "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=cluster.tls)) as connection:
            for number in numbers:  # on one connection: a TLS handshake costs more than the request
                labels = {"app": f"app-{number:04}"}
                containers = [{"name": "main", "image": "app:1", **(container or {})}]
                template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
                spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
                body = json.dumps({"metadata": {"name": labels["app"]}, "spec": spec}).encode()
                connection.request("POST", kube.path_of(kind, namespace), body, headers)
                response = connection.getresponse()
                text = response.read()
                if response.status != 201:
                    raise Failure(f"cannot create {kind} {labels['app']}: HTTP {response.status}: {text!r}")

    cluster.put("Namespace", None, namespace)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(add, (range(first, count, 4) for first in range(4))))


def write_config(folder: pathlib.Path, kubeconfig: kube.Json, **settings: Any) -> str:
    """Each context is a region, the first one the primary. No NATS server listens on their ports."""
    names = [context["name"] for context in kubeconfig["contexts"]]
    regions = [{"name": name, "role": "standby" if index else "primary", "nats": {"urls": [f"nats://127.0.0.1:{port}"]}}
               for index, (name, port) in enumerate(zip([*names, "spare"][:max(2, len(names))], free_ports(2), strict=True))]
    section = {"kubeconfig": str(folder / "kubeconfig"), "clusters": [{"region": name, "context": name} for name in names], **settings}
    for name, content in (("kubeconfig", kubeconfig), ("farshore.yaml", {"version": 1, "regions": regions, "kubernetes": section})):
        (folder / name).touch(mode=0o600)
        (folder / name).write_text(json.dumps(content, indent=1))
    return str(folder / "farshore.yaml")
