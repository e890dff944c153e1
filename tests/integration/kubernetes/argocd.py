"""Failover and failback while one real Argo CD manages both clusters, and Applications that reset the replicas without self-heal.

Usage: argocd.py FARSHORE
"""
import json
import os
import pathlib
import subprocess
from collections.abc import Callable

import kube
import kube_operators
from kube_operators import IDLE, PERIOD_S, PLANNED, PRIMARY, REGIONS, STANDBY, Json, Operator, Site, kind_of, manifest, operator_folder

HUB = "hub"
IN_CLUSTER = {"server": "https://kubernetes.default.svc"}
SELF_HEAL = {"automated": {"selfHeal": True}}
WATCHED = [{"apiGroups": ["apps"], "kinds": ["Deployment", "StatefulSet"]}, {"apiGroups": [""], "kinds": ["ConfigMap", "Namespace"]}]


class ArgoCD:
    """Argo CD in one cluster, and its Git repository."""

    def __init__(self, site: Site, home: str) -> None:
        folder = operator_folder("argocd")
        self.site, self.cluster = site, site.clusters[home]
        self.repository = pathlib.Path(site.lab.dir, "repository")
        self.repository.mkdir()
        self.git("init", "--quiet", "--initial-branch=main")
        site.install_crds(home, folder / "crds.yaml")
        self.cluster.put("ConfigMap", "argocd", "argocd-cm", metadata={"labels": {"app.kubernetes.io/part-of": "argocd"}},
                         data={"resource.inclusions": json.dumps(WATCHED)})
        self.cluster.put("Secret", "argocd", "argocd-secret", stringData={"server.secretkey": "unused-without-the-api-server"})
        self.cluster.put("AppProject", "argocd", "default",
                         spec={"sourceRepos": ["*"], "destinations": [{"server": "*", "namespace": "*"}],
                               "clusterResourceWhitelist": [{"group": "", "kind": "Namespace"}]})
        self.process = Operator(site, home, folder / "argocd", ARGOCD_GPG_ENABLED="false", ARGOCD_RECONCILIATION_TIMEOUT=f"{PERIOD_S}s")

    def git(self, *words: str) -> str:
        return subprocess.check_output(["git", "-C", str(self.repository), "-c", "user.name=test", "-c", "user.email=test@lab.test",
                                        *words], env={"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}, text=True).strip()

    def commit(self, files: dict[str, str]) -> str:
        """Return the new revision."""
        for name, text in files.items():
            (self.repository / name).parent.mkdir(exist_ok=True)
            (self.repository / name).write_text(text)
        self.git("add", ".")
        self.git("commit", "--quiet", "--message=Change the shop")
        return self.git("rev-parse", "HEAD")

    def register(self, region: str, name: str, port: str) -> str:
        """Add a region's cluster, at its "api_port" or at the "wan_api_port" of farshore's contexts; return the URL."""
        client = self.site.clusters[region]
        url = "https://127.0.0.1:%d" % next(row[port] for row in self.site.lab.status()["kubernetes"] if row["region"] == region)
        login = {"bearerToken": client.tokens["admin"], "tlsClientConfig": {"caData": kube.inline(client.ca_file)}}
        self.cluster.put("Secret", "argocd", f"cluster-{name}", metadata={"labels": {"argocd.argoproj.io/secret-type": "cluster"}},
                         stringData={"name": name, "server": url, "config": json.dumps(login)})
        return url

    def spec(self, path: str, destination: Json, policy: Json, **more: list[Json]) -> Json:
        return {"project": "default", "source": {"repoURL": f"file://{self.repository}", "targetRevision": "main", "path": path},
                "destination": {"namespace": "shop", **destination}, "syncPolicy": policy, **more}

    def status(self, name: str) -> Json:
        """Empty until the Application exists and has been reconciled."""
        code, application = self.cluster.request("GET", kube.path_of("Application", "argocd", name))
        return application.get("status", {}) if code == 200 else {}

    def wait_synced(self, *names: str) -> None:
        self.site.say.wait(f"Argo CD has synced {', '.join(names)}", lambda: all(
            (status["sync"]["status"], status["operationState"]["phase"]) == ("Synced", "Succeeded")
            for status in map(self.status, names)), 90)

    def reconciles_twice(self, name: str) -> Callable[[], bool]:
        """A condition: since this call, Argo CD has compared the Application with its cluster twice, and no sync is under way."""
        times = {self.status(name)["reconciledAt"]}

        def is_met() -> bool:
            application = self.cluster.get("Application", "argocd", name)
            if application["status"]["sync"]["status"] != "Unknown":
                times.add(application["status"]["reconciledAt"])
            return len(times) > 2 and "operation" not in application
        return is_met


def manage_both(argocd: ArgoCD, clusters: dict[str, Json], **settings: object) -> None:
    """An ApplicationSet creates the self-healing Applications shop-rg1 and shop-rg2."""
    argocd.commit({f"{region}/{name}.json": manifest(name, count)
                   for region, counts in ((PRIMARY, PLANNED), (STANDBY, IDLE)) for name, count in counts.items()})
    elements = [{"region": region, "name": "", "server": "", **clusters[region]} for region in REGIONS]
    template = {"metadata": {"name": "shop-{{region}}"},
                "spec": argocd.spec("{{region}}", {"name": "{{name}}", "server": "{{server}}"}, SELF_HEAL)}
    argocd.cluster.put("ApplicationSet", "argocd", "shop", spec={"generators": [{"list": {"elements": elements}}], "template": template})
    argocd.process.start()
    argocd.site.configure(argocd={"namespace": "argocd", **settings})
    argocd.wait_synced(*(f"shop-{region}" for region in REGIONS))
    argocd.site.check_undoes_scale()
    argocd.wait_synced(f"shop-{STANDBY}")


def fail_back(argocd: ArgoCD) -> None:
    """Git has lowered a workload of the former primary, so the failback must scale it against Argo CD too."""
    site = argocd.site
    revision = argocd.commit({f"{PRIMARY}/web.json": manifest("web", 0)})
    site.say.wait("Argo CD has applied the commit", lambda: argocd.status(f"shop-{PRIMARY}")["sync"]["revision"] == revision and
                  site.replicas(PRIMARY)["web"] == 0, 120)
    argocd.wait_synced(f"shop-{PRIMARY}")
    site.run("failback")
    site.check_serves(PRIMARY, argocd.reconciles_twice(f"shop-{PRIMARY}"))


def fail_over_and_back(argocd: ArgoCD) -> None:
    """Argo CD survives the primary."""
    site = argocd.site
    site.kill_primary()
    site.run("failover", "--no-keep-names")
    site.check_serves(STANDBY, argocd.reconciles_twice(f"shop-{STANDBY}"))
    site.start_primary(lambda: None)
    site.check_serves(STANDBY, argocd.reconciles_twice(f"shop-{STANDBY}"))
    fail_back(argocd)


def in_standby(site: Site) -> None:
    argocd = ArgoCD(site, STANDBY)
    manage_both(argocd, {PRIMARY: {"server": argocd.register(PRIMARY, "east", "wan_api_port")}, STANDBY: IN_CLUSTER})
    fail_over_and_back(argocd)


def in_third_cluster(site: Site) -> None:
    """farshore knows the primary by its URL. The standby has another URL in Argo CD, so the configuration names it."""
    site.add_cluster(HUB)
    argocd = ArgoCD(site, HUB)
    argocd.register(STANDBY, "west", "api_port")
    manage_both(argocd, {PRIMARY: {"server": argocd.register(PRIMARY, "east", "wan_api_port")}, STANDBY: {"name": "west"}},
                context=f"{HUB}-view", operate_context=f"{HUB}-operate", destinations=[{"cluster": "west", "region": STANDBY}])
    fail_over_and_back(argocd)


def in_primary(site: Site) -> None:
    """Argo CD dies with the primary, so only the failover's Kubernetes watchdog can freeze it, when it returns.

    Argo CD may be faster than the watchdog. The replicas may therefore dip at the return, but must come back and stay."""
    argocd = ArgoCD(site, PRIMARY)
    manage_both(argocd, {PRIMARY: {"name": "in-cluster"}, STANDBY: {"server": argocd.register(STANDBY, "west", "wan_api_port")}})
    site.kill_primary()
    argocd.process.stop()
    site.run("failover", "--no-keep-names")
    site.check_serves(STANDBY)
    samples = site.repeat(lambda: site.replicas(STANDBY))
    site.start_primary(argocd.process.start)
    site.say.wait("Argo CD reconciles again", argocd.reconciles_twice(f"shop-{STANDBY}"), 90)
    site.say.wait("the standby has the planned replicas", lambda: site.replicas(STANDBY) == PLANNED, 30)
    site.say("--", f"the replicas {'dipped' if any(row[2] not in (None, PLANNED) for row in samples.end()) else 'did not dip'}")
    site.check_serves(STANDBY, argocd.reconciles_twice(f"shop-{STANDBY}"))
    fail_back(argocd)


def without_self_heal(site: Site) -> None:
    """Each workload of the standby has an Application of its own. Only that of `web` leaves the replicas alone."""
    argocd, standby = ArgoCD(site, STANDBY), site.clusters[STANDBY]
    rule = [{"group": "apps", "kind": "Deployment", "jsonPointers": ["/spec/replicas"]}]
    respect = {**SELF_HEAL, "syncOptions": ["RespectIgnoreDifferences=true"]}
    cases = {"api": ("automated sync without self-heal", {"automated": {}}, []),
             "worker": ("ignoreDifferences without RespectIgnoreDifferences", SELF_HEAL, rule),
             "cache": ("ignoreDifferences for another kind", respect, rule),
             "web": ("ignoreDifferences that protects", respect, rule)}
    argocd.commit({"reports/settings.json": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}}),
                   **{f"{name}/workload.json": manifest(name, count) for name, count in IDLE.items()}})
    for name, (_, policy, rules) in cases.items():
        standby.put("Application", "argocd", name, spec=argocd.spec(name, IN_CLUSTER, policy, ignoreDifferences=rules))
    standby.put("Application", "argocd", "reports",
                spec=argocd.spec("reports", {**IN_CLUSTER, "namespace": "reports"}, {"syncOptions": ["CreateNamespace=true"]}))
    argocd.process.start()
    site.configure(argocd={"namespace": "argocd", "applications": [*cases, "reports"]}, ready_timeout="60s")
    argocd.wait_synced(*cases)

    with site.case("syncOptions"):
        site.run("sync", "reports")
        site.say.check(standby.request("GET", kube.path_of("ConfigMap", "reports", "settings"))[0] == 200, "the sync created its namespace")

    site.kill_primary()
    site.run("failover", "--no-keep-names")
    revision = argocd.commit({f"{name}/workload.json": manifest(name, count, "1.5.0") for name, count in IDLE.items()})
    site.say.wait("Argo CD has seen the commit", lambda: all(argocd.status(name)["sync"]["revision"] == revision for name in cases), 60)
    for name, (title, _, _) in cases.items():
        with site.case(title):
            site.check_stays(f"the replicas of {name}", lambda name=name: site.replicas(STANDBY)[name], PLANNED[name],
                             argocd.reconciles_twice(name))
    image = standby.get(kind_of("web"), "shop", "web")["spec"]["template"]["spec"]["containers"][0]["image"]
    site.say.check(image == "shop/web:1.5.0", f"the Application that protects the replicas still deploys: {image}")


if __name__ == "__main__":
    kube_operators.main([in_standby, in_primary, in_third_cluster, without_self_heal], lambda: operator_folder("argocd"))
