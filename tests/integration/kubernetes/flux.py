"""Failover and failback while Flux's real kustomize-controller applies the workloads in each cluster.

Usage: flux.py FARSHORE

The test does the work of source-controller: it serves each revision as an archive, and writes the GitRepository's status.
"""
import hashlib
import http.server
import io
import tarfile
import threading

import kube
import kube_operators
from kube_operators import IDLE, OWN_CRDS, PERIOD_S, PLANNED, PRIMARY, REGIONS, STANDBY, Operator, Site, is_ready, manifest, operator_folder

NAMESPACE = "flux-system"
archives: dict[str, bytes] = {}  # by their URL's path


class ArchiveHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(archives[self.path])))
        self.end_headers()
        self.wfile.write(archives[self.path])

    def log_message(self, *_: object) -> None:
        pass


def publish(cluster: kube.Client, port: int, replicas: dict[str, int]) -> None:
    """Give the cluster's GitRepository a new revision with these replicas."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name, count in replicas.items():
            text, member = manifest(name, count).encode(), tarfile.TarInfo(f"{name}.yaml")
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text))
    digest = hashlib.sha256(buffer.getvalue()).hexdigest()
    archives[f"/{digest}.tar.gz"] = buffer.getvalue()
    artifact = {"url": f"http://127.0.0.1:{port}/{digest}.tar.gz", "path": f"{digest}.tar.gz", "digest": f"sha256:{digest}",
                "revision": f"main@sha1:{digest[:40]}", "lastUpdateTime": kube.timestamp()}
    cluster.put("GitRepository", NAMESPACE, "shop", spec={"url": "https://git.lab.test/shop", "interval": "1m"},
                status={"artifact": artifact})


def start_flux(site: Site, region: str, port: int) -> Operator:
    folder, cluster = operator_folder("flux"), site.clusters[region]
    site.install_crds(region, folder / "crds.yaml", OWN_CRDS / "flux_sources.yaml")
    publish(cluster, port, PLANNED if region == PRIMARY else IDLE)
    cluster.put("Kustomization", NAMESPACE, "shop",
                spec={"interval": f"{PERIOD_S}s", "prune": True, "sourceRef": {"kind": "GitRepository", "name": "shop"}})
    flux = Operator(site, region, folder / "flux", "--metrics-addr=0", "--health-addr=0", RUNTIME_NAMESPACE=NAMESPACE)
    flux.start()
    return flux


def is_suspended(site: Site, region: str) -> bool:
    return site.clusters[region].get("Kustomization", NAMESPACE, "shop")["spec"].get("suspend", False)


def failover_and_failback(site: Site) -> None:
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), ArchiveHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    flux = {region: start_flux(site, region, server.server_port) for region in REGIONS}
    site.configure()
    site.say.wait("Flux has applied both regions", lambda: all(
        is_ready(site.clusters[region].get("Kustomization", NAMESPACE, "shop")) for region in REGIONS), 90)
    site.check_undoes_scale()

    site.kill_primary()
    flux[PRIMARY].stop()
    site.run("failover", "--no-keep-names")
    site.check_serves(STANDBY)
    site.say.check(is_suspended(site, STANDBY), "the standby's Kustomization stays suspended")

    site.start_primary(flux[PRIMARY].start)
    publish(site.clusters[PRIMARY], server.server_port, {**PLANNED, "web": 0})
    site.say.wait("Flux lowers a workload of the former primary", lambda: site.replicas(PRIMARY)["web"] == 0, 60)
    site.run("failback")
    site.check_serves(PRIMARY)
    site.say.check(is_suspended(site, PRIMARY), "the primary's Kustomization stays suspended")

    site.run("unfreeze", "--to", STANDBY)
    site.say.wait("after `run unfreeze`, Flux makes the standby idle again", lambda: site.replicas(STANDBY) == IDLE, 60)


if __name__ == "__main__":
    kube_operators.main([failover_and_failback], lambda: operator_folder("flux"))
