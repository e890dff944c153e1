"""Runs the containers of a rendered pod with bubblewrap, in place of a kubelet, which alone would run probes and apply limits.

    pod = Pod(folder, "nats-0", spec, images={"localhost/farshore": image}, files={"farshore-gate": {"gate.yaml": text}})
    pod.initialize()
    pod.start("nats")
"""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence

from charts import container_of
from checks import retry
from image import OUTER, Mount, confined, main_pid
from kube import Json
from labs import Failure
from servers import die_with_parent, server_path

# chroot needs these three. None of them overrides a file's mode, or the check of a signal or of /proc.
NO_CAPABILITIES = ["setpriv", "--bounding-set=-all,+sys_chroot,+setuid,+setgid"]


class ServerImage:
    """Has the place of nats-server, the PATH and the user of a variant of the official image."""

    def __init__(self, folder: str | os.PathLike, variant: str) -> None:
        self.root = pathlib.Path(folder, variant)
        path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" + (":/" if variant == "scratch" else "")
        self.config = {"User": "0:0", "Env": [f"PATH={path}"]}
        programs = self.root if variant == "scratch" else self.root / "usr/local/bin"
        programs.mkdir(parents=True)
        shutil.copy(server_path(), programs / "nats-server")
        subprocess.run(["chmod", "-R", "a+rX", self.root], check=True)


class Pod:
    """images maps a repository to its image, and files the name of a Secret or ConfigMap to its files. claim is the volume's folder."""

    def __init__(self, folder: str | os.PathLike, name: str, spec: Json, *, images: Mapping, files: Mapping[str, Mapping[str, str]],
                 claim: str | None = None) -> None:
        self.dir, self.name, self.spec, self.images = pathlib.Path(tempfile.mkdtemp(prefix="pod-", dir=folder)), name, spec, images
        self.security, self.running = spec.get("securityContext", {}), {}
        self.volumes = {volume["name"]: self.add_volume(volume, files, claim) for volume in spec["volumes"]}
        self.pause = subprocess.Popen([*OUTER, "sleep", "infinity"], preexec_fn=die_with_parent)
        children = pathlib.Path(f"/proc/{self.pause.pid}/task/{self.pause.pid}/children")
        self.pause_pid = retry("the pod's first process", lambda: children.read_text().strip())

    def add_volume(self, volume: Json, files: Mapping[str, Mapping[str, str]], claim: str | None) -> pathlib.Path:
        if "persistentVolumeClaim" in volume:
            return pathlib.Path(claim)
        folder, source = self.dir / volume["name"], volume.get("secret") or volume.get("configMap") or {}
        folder.mkdir()
        os.chown(folder, 0, self.security.get("fsGroup", 0))
        folder.chmod(0o2777)
        self.write(folder, files.get(source.get("secretName") or source.get("name"), {}), source.get("defaultMode", 0o644))
        return folder

    @staticmethod
    def write(folder: pathlib.Path, files: Mapping[str, str], mode: int = 0o644) -> None:
        for name, text in files.items():
            (folder / name).write_text(text)
            (folder / name).chmod(mode)

    def command(self, name: str, argv: Sequence[str] | None = None) -> list[str]:
        """With argv, as `kubectl exec`."""
        container = container_of(self.spec, name)
        image, security = self.images[container["image"].partition(":")[0]], {**self.security, **container.get("securityContext", {})}
        env = dict(entry.split("=", 1) for entry in image.config["Env"])

        def expand(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda match: env[match[1]], text)
        for entry in container.get("env", ()):
            env[entry["name"]] = self.name if "valueFrom" in entry else expand(entry["value"])
        argv = argv or [expand(word) for word in (*(container.get("command") or image.config["Entrypoint"]), *container.get("args", ()))]
        root = pathlib.Path(tempfile.mkdtemp(dir=self.dir), "root")
        subprocess.run(["cp", "-al", image.root, root], check=True)
        user = f"{security['runAsUser']}:{security.get('runAsGroup', 0)}" if "runAsUser" in security else image.config["User"]
        mounts = [Mount(self.volumes[mount["name"]], mount["mountPath"], not mount.get("readOnly")) for mount in container["volumeMounts"]]
        words = confined(root, argv, mounts=mounts, env=env, user=user, groups=[security["fsGroup"]] if "fsGroup" in security else [],
                         is_read_only=security.get("readOnlyRootFilesystem", False))
        if "ALL" in security.get("capabilities", {}).get("drop", ()):
            at = words.index(shutil.which("env"))
            words[at:at] = NO_CAPABILITIES
        if self.spec.get("shareProcessNamespace"):
            return ["nsenter", "--pid", "--mount", "--target", self.pause_pid,
                    *(word for word in words[len(OUTER):] if word not in ("--unshare-pid", "--as-pid-1"))]
        return words

    def run(self, name: str, argv: Sequence[str] | None = None) -> subprocess.CompletedProcess:
        return subprocess.run(self.command(name, argv), capture_output=True, text=True, timeout=120, check=False)

    def initialize(self) -> None:
        for container in self.spec["initContainers"]:
            subprocess.run(self.command(container["name"]), timeout=120, check=True)

    def start(self, name: str) -> subprocess.Popen:
        with open(self.dir / f"{name}.log", "w", encoding="utf-8") as log:
            self.running[name] = subprocess.Popen(self.command(name), stdout=log, stderr=log, preexec_fn=die_with_parent)
        return self.running[name]

    def log(self, name: str) -> str:
        """Since the container's last start."""
        return (self.dir / f"{name}.log").read_text()

    def wait_for_log(self, name: str, text: str, count: int = 1) -> None:
        retry(f"{text!r} in the log of {name}", lambda: self.log(name).count(text) >= count or self.running[name].poll() is not None)
        if self.log(name).count(text) < count:
            raise Failure(f"{name} exited with {self.running[name].returncode} before it logged {text!r}")

    def pid(self, name: str) -> int:
        return main_pid(self.running[name])

    def stop(self, name: str, number: int = signal.SIGTERM) -> int:
        """Returns the container's exit code."""
        os.kill(self.pid(name), number)
        return self.running[name].wait(60)

    def __enter__(self) -> "Pod":
        return self

    def __exit__(self, kind, value, trace) -> None:
        for name, process in self.running.items():
            if kind:
                print(f"---- {name}\n{self.log(name)[-3000:]}")
            process.kill()
            process.wait()
        self.pause.kill()
        self.pause.wait()
