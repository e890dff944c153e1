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


def capture(cluster: kube.Cluster, name: str, path: str) -> None:
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=cluster.tls)) as connection:
        connection.request("GET", path, headers={"Authorization": f"Bearer {cluster.tokens['admin']}"})
        (FOLDER / name).write_bytes(connection.getresponse().read())


def main() -> None:
    FOLDER.mkdir(exist_ok=True)
    cluster, = kube.start("east", flags=["--watch-cache=true", "--watch-cache-sizes=statefulsets.apps#0"])
    kube_samples.add_built_in(cluster)
    kube_samples.add_custom(cluster)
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
