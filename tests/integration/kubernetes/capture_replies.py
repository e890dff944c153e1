#!/usr/bin/env python3
"""Rewrites the replies in tests/fuzz/corpus/feeds_kube from a real API server. The decoders' unit tests read them too.

usage: tests/integration/run tests/integration/kubernetes/capture_replies.py
"""
import contextlib
import http.client
import pathlib
import threading

import kube
import kube_samples

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "fuzz/corpus/feeds_kube"
NAMESPACES = {"Node": None, "Deployment": "shop", "StatefulSet": "shop", "Backup": "velero", "BackupStorageLocation": "velero",
              "Application": "argocd", "ExternalSecret": "shop", "Gateway": None, "Stream": None, "Schedule": "velero",
              "Restore": "velero", "SecretStore": "shop", "ClusterSecretStore": None}

TARGET = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "api"}}
# Kinds whose CRD is a stand-in that accepts any spec: (API, plural, kind, spec).
SCHEMALESS = {
    "Rollout": ("argoproj.io/v1alpha1", "rollouts", "Rollout", {"replicas": 4}),
    "ApplicationSet": ("argoproj.io/v1alpha1", "applicationsets", "ApplicationSet", {"generators": [], "template": {}}),
    "Kustomization": ("kustomize.toolkit.fluxcd.io/v1", "kustomizations", "Kustomization", {"interval": "1m", "prune": True}),
    "HelmRelease": ("helm.toolkit.fluxcd.io/v2", "helmreleases", "HelmRelease", {"suspend": True}),
    "ScaledObject": ("keda.sh/v1alpha1", "scaledobjects", "ScaledObject", {"scaleTargetRef": {"name": "web"}}),
    "Consumer": ("jetstream.nats.io/v1beta2", "consumers", "Consumer", {"streamName": "ORDERS"}),
    "KeyValue": ("jetstream.nats.io/v1beta2", "keyvalues", "KeyValue", {"bucket": "carts"}),
    "ObjectStore": ("jetstream.nats.io/v1beta2", "objectstores", "ObjectStore", {"bucket": "images"}),
    "APIGateway": ("gateway.networking.k8s.io/v1", "gateways", "Gateway",
                   {"listeners": [{"hostname": "shop.example.com", "port": 443, "protocol": "HTTPS"}]}),
}


def add_schemaless(cluster: kube.Client, api: str, plural: str, kind: str, spec: kube.Json) -> str:
    """Returns the path that lists the new object."""
    group, version = api.split("/")
    path = f"/apis/{api}/namespaces/shop/{plural}"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    if cluster.request("GET", path)[0] != 200:
        cluster.put("CustomResourceDefinition", None, f"{plural}.{group}",
                    metadata={"annotations": {"api-approved.kubernetes.io": "unapproved, for tests"}},
                    spec={"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                          "versions": [{"name": version, "served": True, "storage": True, "schema": schema}]})
    kube.wait_until(f"the CRD of {kind}", lambda: cluster.request("GET", path)[0] == 200)
    cluster.must("POST", path, {"apiVersion": api, "kind": kind, "metadata": {"name": "sample"}, "spec": spec})
    return path


def capture(cluster: kube.Cluster, name: str, path: str) -> None:
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=cluster.tls)) as connection:
        connection.request("GET", path, headers={"Authorization": f"Bearer {cluster.tokens['admin']}"})
        (FOLDER / name).write_bytes(connection.getresponse().read())


def main() -> None:
    FOLDER.mkdir(exist_ok=True)
    cluster, = kube.start("east", flags=["--watch-cache=true", "--watch-cache-sizes=statefulsets.apps#0"])
    kube_samples.add_built_in(cluster)
    kube_samples.add_custom(cluster)
    for name, row in SCHEMALESS.items():
        capture(cluster, f"list-{name}", add_schemaless(cluster, *row))
    autoscalers = "/apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers"
    cluster.must("POST", autoscalers, {"metadata": {"name": "api"}, "spec": {**TARGET, "minReplicas": 2, "maxReplicas": 9}})
    capture(cluster, "list-HPA", autoscalers)
    cluster.add_workload("nats", "nack", image="natsio/jetstream-controller")
    capture(cluster, "list-NACKDeployment", kube.path_of("Deployment", "nats"))
    capture(cluster, "groups", "/apis")
    for kind, namespace in NAMESPACES.items():
        capture(cluster, f"list-{kind}", kube.path_of(kind, namespace))
    capture(cluster, "list-DNSEndpoint", kube_samples.DNS_ENDPOINTS)
    capture(cluster, "list-empty", kube.path_of("Deployment", "none"))
    capture(cluster, "list-first-page", kube.path_of("Deployment", "shop") + "?limit=1")

    version = cluster.get("Deployment", "shop")["metadata"]["resourceVersion"]
    watch = f"?watch=true&allowWatchBookmarks=true&timeoutSeconds=5&resourceVersion={version}"
    cluster.patch("Deployment", "shop", "api", {"spec": {"replicas": 5}})
    cluster.delete("Deployment", "shop", "web")
    threading.Timer(1, cluster.add_workload, ("other", "api")).start()  # a bookmark needs a change during the watch
    capture(cluster, "watch", kube.path_of("Deployment", "shop") + watch)
    cluster.compact()
    capture(cluster, "watch-expired", kube.path_of("StatefulSet", "shop") + watch)
    cluster.freeze(kube.ETCD)
    capture(cluster, "readyz-without-etcd", "/readyz")


if __name__ == "__main__":
    main()
