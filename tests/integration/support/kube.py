"""A real etcd and kube-apiserver on loopback for tests, independent of the lab.

    east, west = kube.start("east", "west")
    east.install_crds()
    east.add_workload("shop", "web", replicas=3)
    east.grant("viewer", kube.READ_RULES)
    kube.write_kubeconfig(path, {"east": (east, "viewer"), "west": (west, "operator")})

No controller runs: a test writes each status itself, and a deleted namespace stays Terminating.
Any user name has a client certificate, and the names in USERS also have a token. Only `admin` has rights at first.
A start takes several seconds of CPU, so the cases of one script should share a cluster.
"""
import atexit
import base64
import datetime
import http.client
import json
import os
import pathlib
import re
import secrets
import signal
import ssl
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any

import evidence
from labs import Failure
from servers import die_with_parent, free_ports

Json = dict[str, Any]

API, ETCD = "kube-apiserver", "etcd"
USERS = ("admin", "viewer", "operator", "nobody", "alice", "bob")
PATIENCE_S = 180

# kind: (group, version, plural, is namespaced, has a status subresource)
BUILT_IN = {
    "Namespace": ("", "v1", "namespaces", False, True),
    "Node": ("", "v1", "nodes", False, True),
    "Pod": ("", "v1", "pods", True, True),
    "Service": ("", "v1", "services", True, True),
    "ServiceAccount": ("", "v1", "serviceaccounts", True, False),
    "ConfigMap": ("", "v1", "configmaps", True, False),
    "Secret": ("", "v1", "secrets", True, False),
    "Deployment": ("apps", "v1", "deployments", True, True),
    "StatefulSet": ("apps", "v1", "statefulsets", True, True),
    "DaemonSet": ("apps", "v1", "daemonsets", True, True),
    "HorizontalPodAutoscaler": ("autoscaling", "v2", "horizontalpodautoscalers", True, True),
    "Role": ("rbac.authorization.k8s.io", "v1", "roles", True, False),
    "RoleBinding": ("rbac.authorization.k8s.io", "v1", "rolebindings", True, False),
    "ClusterRole": ("rbac.authorization.k8s.io", "v1", "clusterroles", False, False),
    "ClusterRoleBinding": ("rbac.authorization.k8s.io", "v1", "clusterrolebindings", False, False),
    "CustomResourceDefinition": ("apiextensions.k8s.io", "v1", "customresourcedefinitions", False, False),
}
CUSTOM = {
    "Backup": ("velero.io", "v1", "backups", True, False),
    "Restore": ("velero.io", "v1", "restores", True, False),
    "Schedule": ("velero.io", "v1", "schedules", True, False),
    "BackupStorageLocation": ("velero.io", "v1", "backupstoragelocations", True, False),
    "Application": ("argoproj.io", "v1alpha1", "applications", True, False),
    "ApplicationSet": ("argoproj.io", "v1alpha1", "applicationsets", True, True),
    "ExternalSecret": ("external-secrets.io", "v1", "externalsecrets", True, True),
    "SecretStore": ("external-secrets.io", "v1", "secretstores", True, True),
    "ClusterSecretStore": ("external-secrets.io", "v1", "clustersecretstores", False, True),
    "Gateway": ("networking.istio.io", "v1", "gateways", True, True),
    "VirtualService": ("networking.istio.io", "v1", "virtualservices", True, True),
    "Stream": ("jetstream.nats.io", "v1beta2", "streams", True, True),
}
# Kinds that tests use only with CRDs that have a schema (kube_operators.py), so install_crds() leaves them out.
WITH_OWN_CRDS = {
    "AppProject": ("argoproj.io", "v1alpha1", "appprojects", True, False),
    "Rollout": ("argoproj.io", "v1alpha1", "rollouts", True, True),
    "ScaledObject": ("keda.sh", "v1alpha1", "scaledobjects", True, True),
    "ExternalMetricValue": ("external.metrics.k8s.io", "v1beta1", "requests", True, False),
    "GitRepository": ("source.toolkit.fluxcd.io", "v1", "gitrepositories", True, True),
    "Kustomization": ("kustomize.toolkit.fluxcd.io", "v1", "kustomizations", True, True),
    "Consumer": ("jetstream.nats.io", "v1beta2", "consumers", True, True),
    "KeyValue": ("jetstream.nats.io", "v1beta2", "keyvalues", True, True),
    "ObjectStore": ("jetstream.nats.io", "v1beta2", "objectstores", True, True),
}
KINDS = {**WITH_OWN_CRDS, **BUILT_IN, **CUSTOM}
OPERATOR_GROUPS = ("velero.io", "argoproj.io", "external-secrets.io", "networking.istio.io")

READ_RULES = [{"apiGroups": [""], "resources": ["nodes", "namespaces"], "verbs": ["get", "list", "watch"]},
              {"apiGroups": ["apps", "autoscaling", "jetstream.nats.io", *OPERATOR_GROUPS], "resources": ["*"],
               "verbs": ["get", "list", "watch"]}]
OPERATE_RULES = [*READ_RULES, {"apiGroups": ["apps", *OPERATOR_GROUPS], "resources": ["*"], "verbs": ["create", "patch"]}]

# API groups that no test needs. Each costs CPU at the start.
UNUSED_GROUPS = ("batch/v1", "certificates.k8s.io/v1", "events.k8s.io/v1", "node.k8s.io/v1", "policy/v1", "resource.k8s.io/v1",
                 "storage.k8s.io/v1", "admissionregistration.k8s.io/v1")
UNUSED_ADMISSION = ("ServiceAccount", "MutatingAdmissionWebhook", "ValidatingAdmissionWebhook", "ValidatingAdmissionPolicy",
                    "MutatingAdmissionPolicy", "RuntimeClass", "DefaultStorageClass", "PersistentVolumeClaimResize",
                    "TaintNodesByCondition")
AUDIT_POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                "rules": [{"level": "None", "userGroups": ["system:masters"]},
                          {"level": "Request", "verbs": ["create", "update", "patch", "delete"]}, {"level": "Metadata"}]}


def program(name: str) -> str:
    """The path of a program of scripts/kubernetes. Without one, the test ends as skipped, or fails in CI."""
    folder = os.environ.get("FARSHORE_KUBERNETES")
    if not folder:
        print("no Kubernetes: FARSHORE_KUBERNETES is empty; scripts/kubernetes prints its value")
        sys.exit(1 if os.environ.get("CI") == "true" else 77)
    return os.path.join(folder, name)


def timestamp(seconds_ago: float = 0) -> str:
    moment = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=seconds_ago)
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")


def path_of(kind: str, namespace: str | None = None, name: str | None = None, version: str | None = None) -> str:
    group, usual_version, plural, is_namespaced, _ = KINDS[kind]
    root = f"/apis/{group}/{version or usual_version}" if group else "/api/v1"
    return "/".join(filter(None, (root, is_namespaced and namespace and f"namespaces/{namespace}", plural, name)))


def wait_until(what: str, is_done: Callable[[], Any]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not is_done():
        if time.monotonic() > deadline:
            raise Failure(f"waited {PATIENCE_S} s for {what}")
        time.sleep(0.1)


class Client:
    """Requests to one API server, as the user `admin` unless another is named."""

    def __init__(self, name: str, port: int, ca_file: str, tokens: dict[str, str]) -> None:
        self.name, self.port, self.ca_file, self.tokens = name, port, ca_file, tokens
        self.url = f"https://127.0.0.1:{port}"
        self.tls = ssl.create_default_context(cafile=ca_file)

    def request(self, method: str, path: str, body: Any = None, user: str = "admin", content_type: str | None = None,
                timeout_s: float = 60) -> tuple[int, Any]:
        """(HTTP status, decoded JSON or text). The status is 0 if there was no response. A PATCH is a merge patch by default."""
        usual_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.tokens[user]}", "Content-Type": content_type or usual_type}
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout_s, context=self.tls)
        try:
            connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()
        return response.status, json.loads(text) if "json" in response.getheader("Content-Type", "") else text

    def must(self, method: str, path: str, body: Any = None, **options: Any) -> Any:
        status, answer = self.request(method, path, body, **options)
        if not 200 <= status < 300:
            raise Failure(f"{self.name}: {method} {path}: HTTP {status}: {answer}")
        return answer

    def get(self, kind: str, namespace: str | None = None, name: str | None = None) -> Json:
        """One object, or without a name the list."""
        return self.must("GET", path_of(kind, namespace, name))

    def patch(self, kind: str, namespace: str | None, name: str, patch: Json) -> Json:
        return self.must("PATCH", path_of(kind, namespace, name), patch)

    def delete(self, kind: str, namespace: str | None, name: str) -> None:
        self.must("DELETE", path_of(kind, namespace, name))

    def set_status(self, kind: str, namespace: str | None, name: str, status: Json, version: str | None = None) -> Json:
        return self.must("PATCH", path_of(kind, namespace, name, version) + ("/status" if KINDS[kind][4] else ""), {"status": status})

    def put(self, kind: str, namespace: str | None, name: str, version: str | None = None, **fields: Any) -> Json:
        """Create an object and its namespace, or merge the fields (metadata, spec, status, ...) into the existing object."""
        group = KINDS[kind][0]
        body = {"apiVersion": f"{group}/{version or KINDS[kind][1]}".lstrip("/"), "kind": kind, **fields,
                "metadata": {**fields.get("metadata", {}), "name": name}}
        status, answer = self.request("POST", path_of(kind, namespace, version=version), body)
        if status == 404 and namespace:
            self.put("Namespace", None, namespace)
            answer = self.must("POST", path_of(kind, namespace, version=version), body)
        elif status == 409:
            answer = self.must("PATCH", path_of(kind, namespace, name, version), body)
        elif status != 201:
            raise Failure(f"{self.name}: cannot create {kind} {name}: HTTP {status}: {answer}")
        return self.set_status(kind, namespace, name, fields["status"], version) if "status" in fields and KINDS[kind][4] else answer

    def add_node(self, name: str, is_ready: bool = True) -> Json:
        condition = {"type": "Ready", "status": str(is_ready), "lastHeartbeatTime": timestamp()}
        return self.put("Node", None, name, status={"conditions": [condition]})

    def add_workload(self, namespace: str, name: str, replicas: int = 1, ready: int | None = None, image: str = "app:1",
                     kind: str = "Deployment", metadata: Json | None = None) -> Json:
        """A Deployment or StatefulSet with its status: all replicas are ready unless `ready` is given."""
        labels = {"app": name}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": image}]}}
        self.put(kind, namespace, name, metadata=metadata or {},
                 spec={"replicas": replicas, "selector": {"matchLabels": labels}, "template": template})
        return self.set_ready(namespace, name, ready, kind)

    def set_ready(self, namespace: str, name: str, ready: int | None = None, kind: str = "Deployment") -> Json:
        """Write the status that the workload's controller would write for its present spec."""
        workload = self.get(kind, namespace, name)
        replicas = workload["spec"]["replicas"]
        ready = replicas if ready is None else ready
        return self.set_status(kind, namespace, name, {"observedGeneration": workload["metadata"]["generation"], "replicas": replicas,
                                                       "updatedReplicas": replicas, "readyReplicas": ready, "availableReplicas": ready})

    def install_crds(self, *groups: str, version: str | None = None) -> None:
        """CRDs that accept any fields; by default those of Velero, Argo CD, External Secrets and Istio."""
        kinds = [kind for kind, row in CUSTOM.items() if row[0] in (groups or OPERATOR_GROUPS)]
        for kind in kinds:
            group, usual_version, plural, is_namespaced, has_status = CUSTOM[kind]
            served = {"name": version or usual_version, "served": True, "storage": True,
                      "subresources": {"status": {}} if has_status else {},
                      "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
            self.put("CustomResourceDefinition", None, f"{plural}.{group}",
                     spec={"group": group, "scope": "Namespaced" if is_namespaced else "Cluster",
                           "names": {"kind": kind, "plural": plural}, "versions": [served]})
        for kind in kinds:
            wait_until(f"the CRD of {kind}", lambda kind=kind: self.request("GET", path_of(kind, version=version))[0] == 200)
        wanted = {CUSTOM[kind][0] for kind in kinds}
        wait_until("API discovery", lambda: wanted <= {group["name"] for group in self.must("GET", "/apis")["groups"]})

    def is_allowed(self, user: str, verb: str, group: str, resource: str, namespace: str | None = None) -> bool:
        resource, _, subresource = resource.partition("/")
        attributes = {"verb": verb, "group": group, "resource": resource, "subresource": subresource, "namespace": namespace or ""}
        review = {"spec": {"user": user, "groups": ["system:authenticated"], "resourceAttributes": attributes}}
        return self.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

    def grant(self, user: str, rules: list[Json], namespace: str | None = None) -> None:
        """Replace what an earlier call gave the user, in one namespace or in the cluster, and wait until that is in effect."""
        role, name, marker = "Role" if namespace else "ClusterRole", f"test-{user}", secrets.token_hex(8)
        self.put(role, namespace, name, rules=[*rules, {"apiGroups": ["test.invalid"], "resources": [marker], "verbs": ["get"]}])
        self.put(f"{role}Binding", namespace, name, subjects=[{"kind": "User", "name": user, "apiGroup": "rbac.authorization.k8s.io"}],
                 roleRef={"kind": role, "name": name, "apiGroup": "rbac.authorization.k8s.io"})
        wait_until(f"the role of {user}", lambda: self.is_allowed(user, "get", "test.invalid", marker, namespace))


class Cluster(Client):
    """One etcd and one API server in a folder of their own. Both end with the test."""

    def __init__(self, name: str, flags: Iterable[str] = ()) -> None:
        program(API)
        self.dir = pathlib.Path(evidence.make_folder("farshore-kube-"))
        self.flags = list(flags)  # more flags of the API server; a change takes effect at the next start
        self.running: dict[str, subprocess.Popen] = {}
        atexit.register(self.end)
        port, self.etcd_port, self.etcd_peer_port = free_ports(3)
        self.new_certificate("ca", f"/CN={name} test CA", "basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign")
        self.new_certificate("server", "/CN=kube-apiserver", "basicConstraints=CA:FALSE",
                             "subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:kubernetes.default")
        super().__init__(name, port, str(self.dir / "ca.crt"), {user: secrets.token_hex(16) for user in USERS})
        (self.dir / "tokens.csv").write_text("".join(
            f"{token},{user},{user},{'system:masters' if user == 'admin' else 'tests'}\n" for user, token in self.tokens.items()))
        (self.dir / "audit.json").write_text(json.dumps(AUDIT_POLICY))

    def new_certificate(self, name: str, subject: str, *extensions: str) -> None:
        signer = [] if name == "ca" else ["-CA", "ca.crt", "-CAkey", "ca.key"]
        subprocess.run(["openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-days", "30", "-subj", subject, "-keyout", f"{name}.key", "-out", f"{name}.crt", *signer,
                        *(word for extension in extensions for word in ("-addext", extension))],
                       cwd=self.dir, check=True, capture_output=True)

    def client_certificate(self, user: str) -> tuple[pathlib.Path, pathlib.Path]:
        """The files of a user's certificate and key."""
        if not (self.dir / f"user-{user}.crt").exists():
            self.new_certificate(f"user-{user}", f"/CN={user}" + ("/O=system:masters" if user == "admin" else ""),
                                 "basicConstraints=CA:FALSE", "extendedKeyUsage=clientAuth")
        return self.dir / f"user-{user}.crt", self.dir / f"user-{user}.key"

    def arguments(self, name: str) -> list[str]:
        etcd, peer = f"http://127.0.0.1:{self.etcd_port}", f"http://127.0.0.1:{self.etcd_peer_port}"
        if name == ETCD:
            return ["--data-dir=etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peer}",
                    f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}", "--unsafe-no-fsync"]
        return [f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", f"--secure-port={self.port}",
                "--tls-cert-file=server.crt", "--tls-private-key-file=server.key", "--client-ca-file=ca.crt",
                "--token-auth-file=tokens.csv", "--authorization-mode=RBAC", "--service-account-issuer=https://kubernetes.default",
                "--service-account-key-file=server.crt", "--service-account-signing-key-file=server.key",
                "--service-cluster-ip-range=10.96.0.0/16", "--endpoint-reconciler-type=none", "--watch-cache=false",
                "--enable-priority-and-fairness=false", "--profiling=false", "--etcd-count-metric-poll-period=0",
                "--audit-policy-file=audit.json", "--audit-log-path=audit.log", "--audit-log-maxsize=4096",
                f"--disable-admission-plugins={','.join(UNUSED_ADMISSION)}",
                f"--runtime-config={','.join(f'{group}=false' for group in UNUSED_GROUPS)}", *self.flags]

    def launch(self) -> None:
        """Start whichever of the two is not running, without waiting for it."""
        for name in (ETCD, API):
            if name not in self.running:
                with open(self.dir / f"{name}.log", "ab") as log:
                    self.running[name] = subprocess.Popen([program(name), *self.arguments(name)], cwd=self.dir, stdout=log, stderr=log,
                                                          stdin=subprocess.DEVNULL, env={"GOGC": "400"}, preexec_fn=die_with_parent)

    def is_ready(self) -> bool:
        for name, process in self.running.items():
            if process.poll() is not None:
                raise Failure(f"{self.name}: {name} exited:\n{(self.dir / f'{name}.log').read_text()[-2000:]}")
        return self.request("GET", "/readyz", timeout_s=10)[0] == 200

    def start(self) -> None:
        """Start, or start again with the same data, ports and credentials, and wait until the API server is ready."""
        self.launch()
        wait_until(f"the API server of {self.name}", self.is_ready)

    def kill(self, name: str = API) -> None:
        process = self.running.pop(name)
        process.kill()
        process.wait()

    def restart(self) -> None:
        self.kill()
        self.start()

    def freeze(self, name: str = API) -> None:
        self.running[name].send_signal(signal.SIGSTOP)
        os.waitpid(self.running[name].pid, os.WUNTRACED)

    def thaw(self) -> None:
        for process in self.running.values():
            process.send_signal(signal.SIGCONT)
        wait_until(f"the API server of {self.name}", self.is_ready)

    def compact(self) -> None:
        """Drop etcd's history: the `continue` tokens of all earlier lists then get HTTP 410."""
        revision = self.put("ConfigMap", "default", "compaction", data={"nonce": secrets.token_hex(8)})["metadata"]["resourceVersion"]
        connection = http.client.HTTPConnection("127.0.0.1", self.etcd_port, timeout=60)
        connection.request("POST", "/v3/kv/compaction", json.dumps({"revision": revision, "physical": True}))
        status = connection.getresponse().status
        connection.close()
        if status != 200:
            raise Failure(f"{self.name}: etcd refused the compaction with HTTP {status}")

    def audit(self, user: str | None = None) -> list[Json]:
        """The audit events of all users but `admin`: verb, requestURI, user, objectRef, responseStatus, and of a write requestObject.
        An event is written just after its response."""
        events = [json.loads(line) for line in (self.dir / "audit.log").read_text().split("\n")[:-1]]
        return [event for event in events if user in (None, event["user"].get("username"))]

    def kubectl(self, *arguments: str, text: str = "") -> str:
        """Run kubectl as `admin`. To apply YAML: kubectl("apply", "--validate=false", "-f", "-", text=yaml)."""
        config = write_kubeconfig(self.dir / "admin.kubeconfig", {self.name: (self, "admin")})
        done = subprocess.run([program("kubectl"), f"--kubeconfig={config}", f"--cache-dir={self.dir}/cache", *arguments],
                              input=text, capture_output=True, text=True, timeout=PATIENCE_S, env={"HOME": str(self.dir)})
        if done.returncode != 0:
            raise Failure(f"{self.name}: kubectl {' '.join(arguments)}: {done.stderr}")
        return done.stdout

    def end(self) -> None:
        for name in list(self.running):
            self.kill(name)
        evidence.remove_folder(self.dir)


def start(*names: str, flags: Iterable[str] = ()) -> list[Cluster]:
    """Start a cluster for each name, all at once."""
    clusters = [Cluster(name, flags) for name in names]
    for cluster in clusters:
        cluster.launch()
    for cluster in clusters:
        cluster.start()
    return clusters


def lab_client(lab_dir: str, context: str) -> Client:
    """A client with the address and the token of a context of `lab up --kubernetes`, such as "rg1-admin"."""
    text = pathlib.Path(lab_dir, "kubeconfig").read_text()
    port = re.findall(rf"name: {context}\n  cluster:\n    server: https://127.0.0.1:(\d+)", text)[0]
    token = re.findall(rf'name: {context}\n  user: {{token: "(\w+)"', text)[0]
    return Client(context, int(port), os.path.join(lab_dir, "kubernetes/tls/ca.pem"), {"admin": token})


def inline(file: str | pathlib.Path) -> str:
    return base64.b64encode(pathlib.Path(file).read_bytes()).decode()


def kubeconfig(contexts: dict[str, tuple[Cluster, str]], use_certificates: bool = False) -> Json:
    """{context name: (cluster, user)} as a kubeconfig. Each context has a cluster entry and a user entry with its own name."""
    config: Json = {"apiVersion": "v1", "kind": "Config", "current-context": next(iter(contexts)),
                    "clusters": [], "users": [], "contexts": []}
    for name, (cluster, user) in contexts.items():
        if use_certificates:
            certificate, key = cluster.client_certificate(user)
            login = {"client-certificate-data": inline(certificate), "client-key-data": inline(key)}
        else:
            login = {"token": cluster.tokens[user]}
        config["clusters"].append({"name": name, "cluster": {"server": cluster.url, "certificate-authority-data": inline(cluster.ca_file)}})
        config["users"].append({"name": name, "user": login})
        config["contexts"].append({"name": name, "context": {"cluster": name, "user": name}})
    return config


def write_kubeconfig(file: str | pathlib.Path, contexts: dict[str, tuple[Cluster, str]], use_certificates: bool = False) -> str:
    """Write kubeconfig() as JSON, which is valid YAML, and return the path."""
    pathlib.Path(file).touch(mode=0o600)
    pathlib.Path(file).write_text(json.dumps(kubeconfig(contexts, use_certificates), indent=1))
    return str(file)
