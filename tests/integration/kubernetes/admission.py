"""A real API server judges the pods of the observer's chart, and of the NATS chart with the values of `setup gate helm`.

Usage: admission.py FARSHORE
"""
import json
import pathlib
import subprocess
import sys
import tempfile

import charts
import kube
import parts
import yaml
from charts import LOCKED, NOT_ROOT, container_of, pod_of, render_nats, restricted
from checks import expect, failed
from labs import Failure

ALL = ("cpu", "memory", "ephemeral-storage")
RESTRICTED = {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
LIMIT_RANGE = {"type": "Container", "default": {"cpu": "500m", "memory": "512Mi"}, "max": {"cpu": "2", "memory": "2Gi"}}


def sized(**kinds):
    resources = {kind: {name: "1" if name == "cpu" else "1Gi" for name in names} for kind, names in kinds.items()}
    return {"container": {"resources": resources}, "reloader": {"merge": {"resources": resources}}}


OWN_USER = {"merge": {"securityContext": {**LOCKED["securityContext"], **NOT_ROOT, "runAsUser": 1000, "runAsGroup": 2000}}}
PRIVILEGED = {"container": {"merge": {"securityContext": {"privileged": True, "capabilities": {"add": ["SYS_RESOURCE"]}}}}}
# name: (the rules of the namespace, the team's values, the QoS class)
TEAMS = {
    "plain": ({}, {}, "BestEffort"),
    "privileged": ({}, PRIVILEGED, "BestEffort"),
    "restricted": (RESTRICTED, restricted(runAsUser=1000, fsGroup=1000), "BestEffort"),
    "no-uid": (RESTRICTED, restricted(), "BestEffort"),
    "user-in-container": (RESTRICTED, {"container": OWN_USER, "reloader": OWN_USER}, "BestEffort"),
    "limits-only": ({"quota": ["limits.memory"]}, sized(limits=ALL[:2]), "Guaranteed"),
    "requests-only": ({"quota": ["requests.cpu", "requests.memory"]}, sized(requests=ALL[:2]), "Burstable"),
    "full-quota": ({"quota": [f"{kind}.{name}" for kind in ("requests", "limits") for name in ALL]},
                   sized(requests=ALL, limits=ALL), "Guaranteed"),
    "limit-range": ({"quota": ["limits.cpu"], "limits": LIMIT_RANGE}, {}, "Guaranteed"),
    "limit-range-sized": ({"limits": LIMIT_RANGE}, sized(requests=ALL[:2], limits=ALL[:2]), "Guaranteed"),
}


def add_namespace(cluster, name, labels=None, quota=(), limits=None):
    root = f"/api/v1/namespaces/{name}"
    cluster.must("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
    if quota:
        hard = dict.fromkeys(quota, "100Gi")
        cluster.must("POST", root + "/resourcequotas", {"metadata": {"name": "quota"}, "spec": {"hard": hard}})
        cluster.must("PATCH", root + "/resourcequotas/quota/status", {"status": {"hard": hard, "used": dict.fromkeys(quota, "0")}})
    if limits:
        cluster.must("POST", root + "/limitranges", {"metadata": {"name": "limits"}, "spec": {"limits": [limits]}})
    if labels or quota or limits:
        careless = {"containers": [{"name": "app", "image": "app"}]}
        kube.wait_until(f"the rules of {name}", lambda: admit(cluster, name, careless) != "BestEffort")


def admit(cluster, namespace, pod):
    """The pod's QoS class, or the refusal."""
    status, reply = cluster.request("POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All&fieldValidation=Strict",
                                    {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}, "spec": pod})
    return reply["status"]["qosClass"] if status == 201 else reply


def gate_values(farshore, has_domains=False):
    regions = [{"name": name, "role": role, "nats": {"urls": [f"nats://{name}.test"]}, **({"domain": name} if has_domains else {})}
               for name, role in (("east", "primary"), ("west", "standby"))]
    with tempfile.NamedTemporaryFile("w") as config:
        json.dump({"version": 1, "regions": regions}, config)
        config.flush()
        return subprocess.check_output([farshore, "--config", config.name, "setup", "gate", "helm", "--region", "east"], text=True)


def check_own_values(gate):
    """What a team has set stays in force, and reaches the watcher."""
    template = {"$tplYaml": "{{ .Release.Namespace }}"}
    team = {"global": {"image": {"registry": "registry.test", "pullPolicy": "Always"}},
            "config": {"serverNamePrefix": "east-", "jetstream": {"fileStore": {"dir": "/my store"}},
                       "merge": {"server_tags": ["zone:a", template]}},
            "container": {"env": {"KEY": "key"}, "merge": {"envFrom": [{"secretRef": {"name": "keys"}}]}},
            "podTemplate": {"merge": {"spec": {"initContainers": [{"name": template, "image": "own"}]}}}}
    patch = [{"op": "add", "path": "/spec/hostname", "value": template}]
    objects = render_nats(team, gate, {"farshore": {"image": "dr/farshore:1"}, "podTemplate": {"patch": patch}})
    pod = pod_of(objects)
    server, watcher, copier = (container_of(pod, name) for name in ("nats", "farshore", "farshore-copy"))
    expect("the registry and the pull policy apply", (copier["image"], copier["imagePullPolicy"], watcher["imagePullPolicy"]) ==
           ("registry.test/dr/farshore:1", "Always", "Always"), pod)
    expect("init containers and patches stay", (pod["initContainers"][0]["name"], pod["hostname"]) == ("default", "default"), pod)
    expect("tags stay", '["zone:a","default","farshore:gate"]' in "".join(objects["ConfigMap"]["data"]["nats.conf"].split()), objects)
    expect("the watcher has the server's image, variables and volumes", watcher["env"][:-1] == server["env"] and
           all(watcher[key] == server[key] for key in ("image", "envFrom", "volumeMounts")), pod)
    expect("both get the store", "--store=/my store" in set(server["command"]) & set(watcher["command"]), pod)
    for merge, wanted in (({"args": ["-DV"]}, ["nats-server", "-DV"]), ({"args": ["nats-server", "-DV"]}, ["nats-server", "-DV"]),
                          ({"command": ["sh", "-c"], "args": ["a, b"]}, ["sh", "-c", "a, b"])):
        server = container_of(pod_of(render_nats({"container": {"merge": merge}}, gate)), "nats")
        words = server["command"] + server["args"]
        expect(f"the gate executes {wanted}", words[words.index("--") + 1:] == wanted, words)


def error_of(render, *values):
    try:
        render(*values)
    except Failure as failure:
        return str(failure)
    return ""


def check_own_patches(gate):
    """Helm replaces lists, so a team's patches must neither remove the gate nor be removed by it."""
    pod_patch = [{"op": "add", "path": "/spec/initContainers", "value": [{"name": "own", "image": "own"}]},
                 {"op": "add", "path": "/spec/containers/0/command", "value": ["wrapper", "nats-server"]}]
    config_patch = [{"op": "add", "path": "/server_tags", "value": ["zone:a"]}]
    plain = {"podTemplate": {"patch": pod_patch}, "config": {"patch": config_patch}}
    computed = {key: {"patch": {"$tplYaml": json.dumps(value["patch"])}} for key, value in plain.items()}
    for name, files in (("before", (plain, gate)), ("after", (gate, plain)), ("from templates", (gate, computed))):
        objects = render_nats(*files)
        pod = pod_of(objects)
        command = container_of(pod, "nats")["command"]
        expect(f"patches {name}: the gate executes the team's command",
               command[:2] + command[-3:] == ["/farshore/bin/farshore", "gate", "--", "wrapper", "nats-server"], command)
        expect(f"patches {name}: both have their init containers and tags",
               [container["name"] for container in pod["initContainers"]] == ["own", "farshore-copy"] and
               '["zone:a","farshore:gate"]' in "".join(objects["ConfigMap"]["data"]["nats.conf"].split()), objects)
    objects = render_nats(gate, {"addFarshore": None})
    expect("without the gate there is no tag", "command" not in container_of(pod_of(objects), "nats") and
           "farshore:gate" not in objects["ConfigMap"]["data"]["nats.conf"], objects)


def check_image(gate):
    def image(*values):
        return container_of(pod_of(render_nats(gate, *values)), "farshore-copy")["image"]
    expect("the default image is not Docker Hub's", image().startswith("localhost/"))
    for name in ("own.test/farshore:1", "own:5000/farshore:1"):
        found = image({"global": {"image": {"registry": "registry.test"}}, "farshore": {"image": name}})
        expect(f"{name} keeps its registry", found == name, found)
    for values, wanted in (({"imgae": "a"}, "farshore.imgae is unknown"), ({"image": ""}, "farshore.image is empty")):
        error = error_of(image, {"farshore": values})
        expect(f"{values} is an error", wanted in error, error)


def servers(farshore):
    charts.nats_chart()
    gate, watcher_only = gate_values(farshore), gate_values(farshore, has_domains=True)
    check_own_values(gate)
    check_own_patches(gate)
    check_image(gate)
    objects = render_nats(watcher_only)
    expect("domains get no gate and no tag", "command" not in container_of(pod_of(objects), "nats") and
           "server_tags" not in objects["ConfigMap"]["data"]["nats.conf"], objects)
    (cluster,) = kube.start("admission", flags=["--allow-privileged"])
    for name, (rules, team, qos) in TEAMS.items():
        add_namespace(cluster, name, **rules)
        pods = [pod_of(render_nats(team, *values)) for values in ((), (gate,), (watcher_only,))]
        found = [admit(cluster, name, pod) for pod in pods]
        expect(f"{name}: {qos} without farshore, with the gate, and with only the watcher", found == [qos] * 3, found)
        users = [[container_of(pods[1], container).get("securityContext", {}).get(key) for key in ("runAsUser", "runAsGroup")]
                 for container in ("nats", "farshore")]
        expect(f"{name}: the watcher has the server's user", users[0] == users[1], users)


def observer(farshore):
    (cluster,) = kube.start("admission")
    add_namespace(cluster, "strict", **RESTRICTED, quota=[f"{kind}.{name}" for kind in ("requests", "limits") for name in ALL[:2]])
    everything = {"contextsSecret": "contexts", "env": [{"name": "A", "value": "b"}], "imagePullSecrets": [{"name": "pull"}],
                  "persistence": {"enabled": True, "storageClassName": "fast"}, "nodeSelector": {"region": "west"},
                  "podSecurityContext": dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"))}
    for values, kinds in (({}, {"Service"}), (everything, {"Service", "PersistentVolumeClaim"}),
                          ({"service": {"enabled": False}, "persistence": {"enabled": True, "existingClaim": "own"}}, set())):
        objects = charts.render(charts.OBSERVER, values)
        cluster.kubectl("-n", "strict", "create", "--dry-run=server", "-f", "-", text=yaml.safe_dump_all(objects.values()))
        found = admit(cluster, "strict", pod_of(objects))
        expect(f"the pod is admitted, beside {sorted(kinds)}", (found, set(objects)) == ("Burstable", {"Deployment", *kinds}), found)
    for values, wanted in (({"imgae": "a"}, "imgae"), ({"persistence": {"enable": True}}, "enable"),
                           ({"resources": {"limits": {"memroy": "1Gi"}}}, "memroy"), ({"podSecurityContext": {"runAsUsr": 5}}, "runAsUsr"),
                           ({"replicas": 2, "persistence": {"enabled": True}}, "only one observer")):
        error = error_of(charts.render, charts.OBSERVER, values)
        expect(f"{values} is an error", wanted in error, error)
    version = subprocess.check_output([farshore, "--version"], text=True).split()[1]
    chart, values = (yaml.safe_load(pathlib.Path(charts.OBSERVER, name).read_text()) for name in ("Chart.yaml", "values.yaml"))
    expect("the chart has farshore's version", {chart["version"], chart["appVersion"], values["image"].partition(":")[2]} == {version})
    expect("the default image is not Docker Hub's", values["image"].startswith("localhost/"))


for part in parts.select([observer, servers]):
    part(sys.argv[1])
sys.exit(1 if failed else 0)
