"""farshore against the real Velero, External Secrets and Argo CD in a lab, and against the stand-in for External Secrets.

Usage: operators.py FARSHORE real|stand-in

farshore acts and reports; kubectl and the operators' own status say what is true.
"""
import base64
import ipaddress
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any

import kube
import parts
from failover_scene import Run, Scene, version_of
from guards import AFTER_LOSS, AFTER_RESTART
from labs import Failure, Lab, Say, Watch, is_alive, verdict
from servers import server_path

Json = dict[str, Any]
FARSHORE, MODE = sys.argv[1:3]
PRIMARY, STANDBY = "rg1", "rg2"
PLANNED = {"api": 3, "web": 2, "worker": 4, "cache": 2}
IN_GIT = {"api": 1, "web": 0, "worker": 0, "cache": 0}
SECOND_WAVE = "\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: late, annotations: {argocd.argoproj.io/sync-wave: '1'}}\n"
LOOPBACK = ipaddress.ip_network("127.0.0.0/8")


def kubectl(scene: Scene, region: str, *words: str) -> str:
    folder = pathlib.Path(scene.lab.dir, "kubernetes", region)
    done = subprocess.run([kube.program("kubectl"), f"--kubeconfig={folder}/kubeconfig", *words], env={"HOME": str(folder)},
                          capture_output=True, text=True, timeout=120, check=False)
    if done.returncode != 0:
        raise Failure(f"kubectl {' '.join(words)}: {done.stderr}")
    return done.stdout


def get(scene: Scene, region: str, namespace: str, *what: str) -> Json:
    """The object or list; {} if it does not exist."""
    return json.loads(kubectl(scene, region, "get", "-n", namespace, *what, "-o", "json", "--ignore-not-found") or "{}")


def patch(scene: Scene, region: str, namespace: str, what: str, change: Json) -> None:
    kubectl(scene, region, "patch", "-n", namespace, what, "--type=merge", "-p", json.dumps(change))


def ready_replicas(scene: Scene, region: str = STANDBY) -> dict[str, int]:
    workloads = get(scene, region, "shop", "deployments,statefulsets")["items"]
    return {item["metadata"]["name"]: item["status"].get("readyReplicas", 0) for item in workloads}


def application(scene: Scene, region: str = STANDBY) -> Json:
    return get(scene, region, "argocd", "application/shop")


def versions(scene: Scene, *words: str) -> list[tuple[int | None, int | None]]:
    """(source, held) of each region, from `lab secrets`."""
    return [(row["source"], row["held"]) for row in json.loads(scene.lab.run("secrets", "--json", *words))["regions"]]


def run(scene: Scene, *words: str) -> Json:
    """Plan and run a verb; the last line of the run."""
    plan = scene.wait_plan(*words, waive=["G13", "G23:*", "G37:*", "G39", "G42", "G43", "G48"],
                           retry_on=AFTER_LOSS + AFTER_RESTART)
    attempt = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = attempt.end(300)
    scene.say.check(code == 0 and last["result"] == "DONE", f"run {' '.join(words)}: {last} {attempt.steps()}")
    return last


def wait_status(scene: Scene, what: str, key: str, condition: Callable[[Json, Json], bool]) -> None:
    """Wait until `status` shows values under `key` of the primary and the standby that meet the condition."""
    def is_met(line: Json) -> bool:
        values = [row[key] for row in line.get("kubernetes", [])]
        return len(values) == 2 and all(values) and condition(*values)
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait(f"status: {what}", is_met, 60)


def operator_pids(scene: Scene) -> set[int]:
    """The processes that run in a cluster's folder, including plugins."""
    found = set()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cwd").readlink().is_relative_to(pathlib.Path(scene.lab.dir, "kubernetes")):
                found.add(int(process.name))
        except OSError:
            continue
    return found


def check_loopback(scene: Scene) -> None:
    """Every TCP and UDP socket of those processes is bound to loopback."""
    sockets = set()
    for pid in operator_pids(scene):
        for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
            sockets.add(os.path.basename(os.path.realpath(descriptor)))
    addresses = []
    for table in pathlib.Path("/proc/net").glob("[tu][cd]p*"):
        for fields in (line.split() for line in table.read_text().splitlines()[1:]):
            if f"socket:[{fields[9]}]" in sockets:
                addresses.append(ipaddress.ip_address(bytes.fromhex(fields[1].partition(":")[0])[::-1]))
    outside = [str(address) for address in addresses if address not in LOOPBACK]
    scene.say.check(bool(addresses) and not outside, f"all {len(addresses)} sockets of the clusters are on loopback {outside or ''}")


def velero(scene: Scene) -> None:
    wait_status(scene, "both regions see a recent backup", "velero",
                lambda *both: all(one["location"] == "Available" and one["last_good_age_ms"] is not None for one in both))
    bucket = pathlib.Path(scene.lab.dir, "kubernetes", "backups")
    bucket.rename(bucket.with_name("away"))
    wait_status(scene, "the store is unavailable", "velero", lambda *both: all(one["location"] == "Unavailable" for one in both))
    bucket.with_name("away").rename(bucket)
    wait_status(scene, "the store is back", "velero", lambda *both: all(one["location"] == "Available" for one in both))

    catalog = get(scene, PRIMARY, "shop", "configmap/catalog")["data"]
    scene.say.check(not get(scene, STANDBY, "shop", "configmap/catalog"), "the standby lacks the ConfigMap")
    primary = {pid for pid in operator_pids(scene) if os.path.realpath(f"/proc/{pid}/cwd").endswith(PRIMARY)}
    scene.lab.fault("kill", PRIMARY)
    scene.say.wait("the primary's Velero and its plugins have exited", lambda: not any(map(is_alive, primary)), 30)
    run(scene, "restore")
    restores = get(scene, STANDBY, "velero", "restores.velero.io")["items"]
    scene.say.check([item["status"]["phase"] for item in restores] == ["Completed"], "Velero completed one restore")
    scene.say.check(get(scene, STANDBY, "shop", "configmap/catalog").get("data") == catalog, "the standby has the primary's ConfigMap")
    location = get(scene, STANDBY, "velero", "backupstoragelocation/default")
    scene.say.check(location["spec"].get("accessMode") == "ReadOnly", "the standby's storage location is read-only")


def secrets(scene: Scene) -> None:
    controllers = {row["controller"] for row in json.loads(scene.lab.run("secrets", "--json"))["regions"]}
    scene.say.check(controllers == {"stand-in" if MODE == "stand-in" else "external-secrets"}, f"the controller is {controllers}")
    wait_status(scene, "every secret is ready", "external_secrets",
                lambda *both: all((one["ready"], one["stale"], one["of"]) == (2, 0, 2) for one in both))
    scene.say.check(versions(scene) == [(1, 1), (1, 1)], "both regions hold version 1")
    for version in (2, 3):
        scene.say.check(versions(scene, "--rotate", PRIMARY) == [(version, version), (version, version - 1)],
                        "a rotation leaves the standby stale")
        run(scene, "secrets")
        for name in ("database", "payments"):
            value = base64.b64decode(get(scene, STANDBY, "shop", f"secret/{name}")["data"]["password"])
            scene.say.check(value == b"version-%d" % version, f"the standby's {name} is at version {version}")

    patch(scene, STANDBY, "shop", "externalsecret/payments", {"spec": {"data": [{"secretKey": "password", "remoteRef": {"key": "none"}}]}})
    wait_status(scene, "a secret without a source is not ready", "external_secrets",
                lambda primary, standby: (primary["ready"], standby["ready"], standby["of"]) == (2, 1, 2))
    patch(scene, PRIMARY, "shop", "externalsecret/database", {"spec": {"refreshInterval": "2s"}})
    times = set()
    scene.say.wait("a short interval is followed", lambda: times.add(
        get(scene, PRIMARY, "shop", "externalsecret/database")["status"]["refreshTime"]) or len(times) > 2, 30)
    scene.lab.fault("kill", f"{PRIMARY}-secrets")
    wait_status(scene, "a secret without its controller is stale", "external_secrets", lambda primary, _: primary["stale"] == 1)
    scene.lab.fault("kill", PRIMARY)
    scene.say.check(versions(scene) == [(None, None), (3, 3)], "a dead region's versions are unknown")


def create(scene: Scene, region: str, api: str, kind: str, metadata: Json, spec: Json) -> None:
    file = pathlib.Path(scene.lab.dir, "object.json")
    file.write_text(json.dumps({"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec}))
    kubectl(scene, region, "create", "--validate=false", f"--filename={file}")


def cluster_secrets(scene: Scene) -> None:
    """The parent removes the annotation that requests a refresh from its child."""
    spec = get(scene, STANDBY, "shop", "externalsecret/database")["spec"]
    create(scene, STANDBY, "external-secrets.io/v1", "ClusterExternalSecret", {"name": "shared"},
           {"namespaces": ["shop"], "externalSecretSpec": {key: spec[key] for key in ("refreshInterval", "secretStoreRef", "data")}})

    def value() -> bytes:
        return base64.b64decode(get(scene, STANDBY, "shop", "secret/shared")["data"]["password"])
    scene.say.wait("the child has its Secret", lambda: value() == b"version-1", 60)
    for version in (2, 3, 4):
        versions(scene, "--rotate", PRIMARY)
        run(scene, "secrets", "shared")
        scene.say.check(value() == b"version-%d" % version, f"the child's Secret is at version {version}")


def other_backups(scene: Scene) -> None:
    """The newest backup is of another namespace, and the one before it has an object of NACK."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for region in (PRIMARY, STANDBY):
        create(scene, region, "apiextensions.k8s.io/v1", "CustomResourceDefinition", {"name": "streams.jetstream.nats.io"},
               {"group": "jetstream.nats.io", "scope": "Namespaced", "names": {"kind": "Stream", "plural": "streams"},
                "versions": [{"name": "v1beta2", "served": True, "storage": True, "schema": schema}]})
        kubectl(scene, region, "wait", "--for=condition=Established", "crd/streams.jetstream.nats.io")
    create(scene, PRIMARY, "jetstream.nats.io/v1beta2", "Stream", {"namespace": "shop", "name": "events"}, {"name": "EVENTS"})
    labels = get(scene, PRIMARY, "velero", "backups.velero.io")["items"][0]["metadata"]["labels"]
    for name, namespace in (("of-shop", "shop"), ("of-default", "default")):
        create(scene, PRIMARY, "velero.io/v1", "Backup", {"namespace": "velero", "name": name, "labels": labels},
               {"includedNamespaces": [namespace]})
        scene.say.wait(f"the standby lists the backup {name}", lambda name=name: get(
            scene, STANDBY, "velero", f"backups.velero.io/{name}")["status"]["phase"] == "Completed", 90)
    run(scene, "restore")
    restores = get(scene, STANDBY, "velero", "restores.velero.io")["items"]
    scene.say.check([item["spec"]["backupName"] for item in restores] == ["of-shop"], "the backup of the shop was restored")
    scene.say.check(bool(get(scene, STANDBY, "shop", "configmap/catalog")), "the standby has the primary's ConfigMap")
    scene.say.check(not get(scene, STANDBY, "shop", "streams.jetstream.nats.io/events"), "the standby has no object of NACK")


def commit_image(scene: Scene) -> str:
    """Commit a new image for both regions, and a ConfigMap in a second sync wave; return the revision."""
    repository = pathlib.Path(scene.lab.dir, "kubernetes", "repository")
    for file in repository.glob("*/workloads.yaml"):
        file.write_text(file.read_text().replace("shop/api:1.4.2", "shop/api:1.5.0") + SECOND_WAVE)
    git = ["git", "-C", str(repository), "-c", "user.name=test", "-c", "user.email=test@lab.test"]
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
    subprocess.run([*git, "commit", "-qam", "Release 1.5.0"], env=environment, check=True)
    return subprocess.check_output([*git, "rev-parse", "HEAD"], env=environment, text=True).strip()


def argocd(scene: Scene) -> None:
    wait_status(scene, "both regions are in sync", "argocd",
                lambda *both: all((one["synced"], one["healthy"], one["of"], one["same_revision"]) == (1, 1, 1, True) for one in both))
    kubectl(scene, STANDBY, "scale", "-n", "shop", "deployment/web", "--replicas=5")
    scene.say.wait("self-heal undoes a manual scale", lambda: get(scene, STANDBY, "shop", "deployment/web")["spec"]["replicas"] == 0, 60)

    run(scene, "freeze")
    run(scene, "scale")
    scene.say.wait("Argo CD has seen the scale", lambda: application(scene)["status"]["sync"]["status"] == "OutOfSync", 60)
    wait_status(scene, "the standby is out of sync", "argocd", lambda primary, standby: (primary["synced"], standby["synced"]) == (1, 0))
    scene.say.check(ready_replicas(scene) == PLANNED and "operation" not in application(scene), "the paused Application keeps the scale")

    revision = commit_image(scene)
    for region in (PRIMARY, STANDBY):
        patch(scene, region, "argocd", "application/shop", {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
    scene.say.wait("Argo CD has seen the commit", lambda: application(scene)["status"]["sync"]["revision"] == revision, 60)
    run(scene, "sync")
    scene.say.check(bool(get(scene, STANDBY, "shop", "configmap/late")), "the sync is not limited to the last self-heal's resources")
    state = application(scene)["status"]["operationState"]
    scene.say.check((state["phase"], state["syncResult"]["revision"]) == ("Succeeded", revision), "Argo CD synced the new revision")
    image = get(scene, STANDBY, "shop", "deployment/api")["spec"]["template"]["spec"]["containers"][0]["image"]
    scene.say.check(image == "shop/api:1.5.0", "the standby has the new image")
    scene.say.wait("the sync has applied Git's replicas", lambda: ready_replicas(scene) == IN_GIT, 60)

    run(scene, "unfreeze")
    scene.say.check(application(scene)["spec"]["syncPolicy"]["automated"] == {"selfHeal": True}, "the policy is as it was")


def failover(scene: Scene) -> None:
    """With every optional step, so that the restore and the sync must not undo the scale."""
    config = pathlib.Path(scene.config)
    config.write_text(config.read_text().replace("\nkubernetes:\n", "\nkubernetes:\n  steps: [freeze, restore, sync, scale, secrets]\n"))
    versions(scene, "--rotate", PRIMARY)
    scene.lab.wait_until_saved()
    scene.lab.fault("kill", PRIMARY)
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("the primary is DOWN", lambda line: verdict(line, PRIMARY) == "DOWN", 60)
    run(scene, "failover")
    scene.say.check(bool(get(scene, STANDBY, "shop", "configmap/catalog")), "the backup is restored")
    scene.say.check(not application(scene)["status"]["operationState"]["operation"]["initiatedBy"].get("automated"), "the run synced")
    scene.say.check(versions(scene)[1] == (2, 2), "the standby's secrets are refreshed")
    scene.say.wait("Argo CD has seen the scale", lambda: application(scene)["status"]["sync"]["status"] == "OutOfSync", 60)
    scene.say.check("automated" not in application(scene)["spec"].get("syncPolicy", {}), "self-heal stays paused")
    scene.say.check(ready_replicas(scene) == PLANNED, "the standby's pods are Ready")


def is_automated(scene: Scene, region: str) -> bool:
    return "automated" in application(scene, region)["spec"].get("syncPolicy", {})


def failback(scene: Scene) -> None:
    """A whole incident that keeps the names. Afterwards the primary deploys again, and NEXT names what stays paused."""
    failover(scene)
    scene.lab.fault("start", PRIMARY)
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("NEXT names the reconcile", lambda line: line["next"]["step"] == "reconcile", 180)
    run(scene, "reconcile")
    run(scene, "failback")
    scene.say.check(is_automated(scene, PRIMARY), "the primary's Argo CD is resumed")
    commit_image(scene)
    patch(scene, PRIMARY, "argocd", "application/shop", {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
    scene.say.wait("the primary deploys a commit", lambda: bool(get(scene, PRIMARY, "shop", "configmap/late")), 90)
    scene.say.check(ready_replicas(scene, PRIMARY) == PLANNED, "and keeps its replicas")
    is_paused = not is_automated(scene, STANDBY)
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("NEXT names the standby's pause" if is_paused else "NEXT has nothing to do",
                   lambda line: f"unfreeze --to {STANDBY}" in (line["next"]["command"] or "") if is_paused
                   else line["next"]["step"] == "nothing", 90)


def check_missing_operators(server: str) -> None:
    """A folder in FARSHORE_OPERATORS rules out the stand-in."""
    with tempfile.TemporaryDirectory() as empty:
        for option, name in (("--secrets", "external-secrets"), ("--velero", "velero"), ("--argocd", "argocd")):
            folder = f"--dir={empty}/lab"
            done = subprocess.run([FARSHORE, "lab", "up", folder, "--nats-server", server, option], text=True, capture_output=True,
                                  env={**os.environ, "FARSHORE_OPERATORS": empty}, timeout=300, check=False)
            subprocess.run([FARSHORE, "lab", "down", folder], capture_output=True, timeout=60, check=False)
            Say(option).check(done.returncode == 1 and f"`scripts/operators {name}`" in done.stderr, done.stderr.strip())


OPTIONS = {velero: ["--velero"], secrets: ["--secrets"], cluster_secrets: ["--secrets"], other_backups: ["--velero"],
           argocd: ["--argocd"], failover: ["--velero", "--secrets", "--argocd"],
           failback: ["--keep-names", "--velero", "--secrets", "--argocd"]}


def main() -> None:
    chosen = parts.select([secrets] if MODE == "stand-in" else list(OPTIONS))
    server = server_path()
    kube.program("kubectl")
    if MODE == "stand-in":
        check_missing_operators(server)
        os.environ["FARSHORE_OPERATORS"] = ""
    elif not os.environ.get("FARSHORE_OPERATORS"):
        print("no operators: FARSHORE_OPERATORS is empty; `scripts/operators all` prints its value")
        sys.exit(77)
    for part in chosen:
        say = Say(part.__name__)
        with Lab(FARSHORE, server, say, "--rate", "10", *OPTIONS[part], has_observer=part in (failover, failback)) as lab, \
                Scene(FARSHORE, None, version_of(server), lab, say) as scene:
            check_loopback(scene)
            lab.known_pids |= operator_pids(scene)
            part(scene)


main()
