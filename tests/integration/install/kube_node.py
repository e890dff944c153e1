"""Makes a host of hosts.py a Kubernetes cluster of one node, with a real kubelet, kube-proxy and containerd.

The test reaches the API server and node ports, but no pod or Service. No image is pulled. dnsmasq stands in for CoreDNS, and knows only
the names that add_name() gives it.
"""
import hashlib
import json
import pathlib
import secrets
import shutil
import tarfile
import tempfile

import kube
from checks import retry
from hosts import Host, run
from image import NATIVE
from kube import Json
from operator_mode import Certificates, write_private

PODS, SERVICES = "10.88.0.0/24", "10.96.0.0/24"
FILES = "/opt/node"  # Node.folder, as the host sees it
SOCKET = "/run/containerd/containerd.sock"
CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
"""
# The kubelet exits unless it finds or can set these values. It is shown plain files, so that the machine's kernel keeps its own.
TUNABLES = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1}


class Node:
    def __init__(self, host: Host) -> None:
        self.host, self.folder = host, host.folder / "node"
        self.folder.mkdir()
        self.env = {"HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig")}
        self.write_logins()
        host.share("node", self.folder)
        host.share("kubernetes", pathlib.Path(kube.program("kubelet")).parents[1])
        host.boot()

    def start(self) -> None:
        self.start_control_plane()
        self.start_runtime()
        self.start_kubelet()
        retry("the node's registration", lambda: self.items("nodes"), kube.PATIENCE_S)
        self.kubectl("wait", "--for=condition=Ready", "--timeout=5m", "node", self.host.name)

    def write_logins(self) -> None:
        ca, token = pathlib.Path(Certificates(self.folder, "IP:" + self.host.address).ca), secrets.token_hex(16)
        write_private(self.folder / "tokens", f"{token},admin,admin,system:masters\n")
        write_private(self.env["KUBECONFIG"], json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://{self.host.address}:6443", "certificate-authority": ca.name}}]}))

    def start_unit(self, program: str, *options: str) -> None:
        """A program that starts before one that it needs is restarted."""
        self.host.run(f"cd {FILES}; PATH=$PATH:/opt/kubernetes/bin; systemd-run --unit node-{program} --same-dir -E PATH -p Restart=always "
                      f"-p RestartSec=3 -p Delegate=yes -p TasksMax=infinity {program} {' '.join(options)}")

    def start_control_plane(self) -> None:
        self.start_unit("etcd", "--data-dir=/var/lib/etcd", "--unsafe-no-fsync")
        self.start_unit("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={self.host.address}",
                        "--tls-cert-file=server.pem", "--tls-private-key-file=server.key", "--token-auth-file=tokens",
                        "--authorization-mode=RBAC", f"--service-cluster-ip-range={SERVICES}", "--service-account-issuer=test",
                        "--service-account-key-file=server.pem", "--service-account-signing-key-file=server.key",
                        "--kubelet-preferred-address-types=InternalIP")
        ready = f"/opt/kubernetes/bin/kubectl --kubeconfig {FILES}/kubeconfig get --raw /readyz || true"
        retry("the API server", lambda: self.host.run(ready) == "ok", kube.PATIENCE_S)
        alone = ("--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0")
        self.start_unit("kube-controller-manager", *alone, "--root-ca-file=ca.pem")
        self.start_unit("kube-scheduler", *alone)

    def start_runtime(self) -> None:
        addresses = {"type": "host-local", "subnet": PODS, "routes": [{"dst": SERVICES}, {"dst": self.host.address + "/32"}]}
        self.host.write("/etc/cni/net.d/pods.conflist",
                        json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": addresses}]}))
        self.host.write("/etc/containerd/config.toml", CONTAINERD)
        self.start_unit("containerd")
        retry("containerd", self.host.path(SOCKET).exists)
        self.add_program_image("pause", self.host.system / "usr/bin/catatonit", Entrypoint=["pause", "-P"], User="65535:65535")

    def start_kubelet(self) -> None:
        (self.folder / "kubelet.json").write_text(json.dumps({
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "oomScoreAdj": 0,
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"},
            "clusterDNS": [self.host.address], "clusterDomain": "cluster.local",
            "imageGCHighThresholdPercent": 100, "evictionHard": {"memory.available": "100Mi"}}))
        for name, value in TUNABLES.items():
            self.host.write(f"/run/tunables/{name}", f"{value}\n")
            self.host.run(f"mount --bind -o ro /run/tunables/{name} /proc/sys/{name}")
        self.host.run(f"ln -s null /dev/kmsg; ip route add {SERVICES} dev eth0; mkdir /run/names")
        self.start_unit("dnsmasq", "--keep-in-foreground", "--no-resolv", "--no-hosts", "--local=/#/", "--hostsdir=/run/names")
        self.start_unit("kubelet", "--kubeconfig=kubeconfig", "--config=kubelet.json", f"--node-ip={self.host.address}")
        self.start_unit("kube-proxy", "--kubeconfig=kubeconfig", "--oom-score-adj=0", "--conntrack-max-per-core=0",
                        "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")

    # ---- images ----

    def import_image(self, archive: pathlib.Path) -> None:
        """The archive must be in .folder."""
        self.host.run(f"ctr --namespace k8s.io images import {FILES}/{archive.name}")

    def add_program_image(self, name: str, program: str | pathlib.Path, **config) -> None:
        """The image localhost/NAME:test has only this static program, as /usr/local/bin/NAME."""
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        with tarfile.open(folder / "layer.tar", "w", dereference=True) as layer:
            layer.add(program, "usr/local/bin/" + name, filter=make_executable)
        digest = "sha256:" + hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()
        (folder / "config.json").write_text(json.dumps({
            "architecture": NATIVE, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [digest]},
            "config": {"Env": ["PATH=/usr/local/bin"], "Entrypoint": [name], **config}}))
        manifest = {"Config": "config.json", "RepoTags": [f"localhost/{name}:test"], "Layers": ["layer.tar"]}
        (folder / "manifest.json").write_text(json.dumps([manifest]))
        self.import_image(pathlib.Path(shutil.make_archive(str(folder), "tar", folder)))

    # ---- objects ----

    def kubectl(self, *words: str, **options) -> str:
        return run(kube.program("kubectl"), *words, env=self.env, **options)

    def helm(self, *words: str | pathlib.Path, **options) -> str:
        return run(kube.program("helm"), *words, env=self.env, **options)

    def items(self, *words: str) -> list[Json]:
        return json.loads(self.kubectl("get", *words, "--output=json"))["items"]

    def create(self, kind: str, spec: Json, **metadata) -> Json:
        item = {"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec}
        return json.loads(self.kubectl("create", "--validate=false", "--output=json", "--filename=-", input=json.dumps(item)))

    def add_namespace(self, name: str) -> None:
        self.create("Namespace", {}, name=name, labels={"pod-security.kubernetes.io/enforce": "restricted"})

    def add_volume(self, name: str) -> None:
        """Like a new disk, it belongs to root and has a lost+found. Any claim may get it."""
        self.host.run(f"install -d -m 700 /var/lib/volumes/{name}/lost+found")
        anywhere = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}
        self.create("PersistentVolume", {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"],
                                         "local": {"path": f"/var/lib/volumes/{name}"}, "nodeAffinity": anywhere}, name=name)

    def add_name(self, name: str, service: Json) -> None:
        """NAME.NAMESPACE.svc.cluster.local leads to the Service."""
        name += f".{service['metadata']['namespace']}.svc.cluster.local"
        # dnsmasq reads a new file only once, so it must appear with its final mode.
        self.host.write("/run/name", f"{service['spec']['clusterIP']} {name}\n")
        self.host.run(f"mv /run/name /run/names/{name}")


def make_executable(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.mode = 0o755
    return member
