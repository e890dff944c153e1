"""Renders Helm charts with the helm of scripts/kubernetes.

FARSHORE_NATS_CHART is the folder helm/charts/nats of github.com/nats-io/k8s.
"""
import json
import os
import pathlib
import subprocess
import tempfile

import kube
import yaml
from image import SOURCE, skip
from kube import Json
from labs import Failure

OBSERVER = SOURCE / "packaging/helm/farshore-observer"
LOCKED = {"securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
NOT_ROOT = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}


def nats_chart() -> pathlib.Path:
    if not os.environ.get("FARSHORE_NATS_CHART"):
        skip("no chart: FARSHORE_NATS_CHART is empty; see tests/README.md")
    return pathlib.Path(os.environ["FARSHORE_NATS_CHART"])


def restricted(**ids: int) -> Json:
    """The values with which a team runs the NATS chart under Pod Security `restricted`."""
    return {"container": {"merge": LOCKED}, "reloader": {"merge": LOCKED},
            "podTemplate": {"merge": {"spec": {"securityContext": {**NOT_ROOT, **ids}}}}}


def render(chart: pathlib.Path, *values: Json | str) -> dict[str, Json]:
    """The objects by their kinds. Each of the values is a file, and later ones win."""
    with tempfile.TemporaryDirectory() as folder:
        files = [pathlib.Path(folder, f"{number}.yaml") for number in range(len(values))]
        for file, content in zip(files, values, strict=True):
            file.write_text(content if isinstance(content, str) else json.dumps(content))
        done = subprocess.run([kube.program("helm"), "template", "nats", chart, "--skip-tests", *(f"--values={file}" for file in files)],
                              env={"HOME": folder}, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(done.stderr)
    return {item["kind"]: item for item in yaml.safe_load_all(done.stdout) if item}


def render_nats(*values: Json | str) -> dict[str, Json]:
    return render(nats_chart(), {"config": {"jetstream": {"enabled": True}}, "natsBox": {"enabled": False}}, *values)


def pod_of(objects: dict[str, Json]) -> Json:
    """The spec of the pod that the workload's controller would create."""
    workload = (objects.get("StatefulSet") or objects["Deployment"])["spec"]
    claims = [{"name": claim["metadata"]["name"], "persistentVolumeClaim": {"claimName": "claim"}}
              for claim in workload.get("volumeClaimTemplates") or ()]
    spec = workload["template"]["spec"]
    return {**spec, "volumes": spec["volumes"] + claims}


def container_of(pod: Json, name: str) -> Json:
    (found,) = (container for container in (*pod.get("initContainers", ()), *pod["containers"]) if container["name"] == name)
    return found
