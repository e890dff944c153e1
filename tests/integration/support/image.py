"""Builds the container image with buildah, and runs its containers with bubblewrap. No daemon or registry is needed.

    image = Image(folder)                               # skips the test without the static build, or without root
    command = image.command(["status"], mounts=[Mount(config_folder, "/etc/farshore"), Mount(state, "/var/lib/farshore", True)])
    process = subprocess.Popen(command, preexec_fn=die_with_parent)
    os.kill(main_pid(process), signal.SIGTERM)          # process.kill() ends the whole container

A container has its own mounts and pids, and shares the host's network. Its user is real, so files keep their owners.
"""
import ctypes
import json
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from typing import NamedTuple, NoReturn

SOURCE = pathlib.Path(__file__).resolve().parents[3]
STATIC_VARIABLES = {"amd64": "FARSHORE_STATIC", "arm64": "FARSHORE_STATIC_ARM64"}
CLONE_NEWNET = 0x40000000
NATIVE = "arm64" if platform.machine() == "aarch64" else "amd64"
# bubblewrap runs as pid 1 of an outer namespace, so that its death ends everything, also after a change of user.
OUTER = ["unshare", "--pid", "--kill-child", "--mount-proc"]


class Mount(NamedTuple):
    source: str | os.PathLike
    target: str
    is_writable: bool = False


def skip(reason: str) -> NoReturn:
    print(f"skip: {reason}")
    sys.exit(77)


def require(*programs: str) -> None:
    if missing := [program for program in programs if not shutil.which(program)]:
        skip(f"{' and '.join(missing)} not found; run scripts/deps full")


def static_folder(arch: str = NATIVE) -> pathlib.Path:
    """The folder with the static farshore of that architecture."""
    if not (folder := os.environ.get(STATIC_VARIABLES[arch])):
        skip(f"{STATIC_VARIABLES[arch]} is not set; scripts/static {arch} prints its value")
    return pathlib.Path(folder)


def require_namespaces() -> None:
    require("bwrap")
    if os.geteuid() != 0 or subprocess.run([*OUTER, "bwrap", "--dev-bind", "/", "/", "true"], check=False).returncode != 0:
        skip("containers need root, with the right to create namespaces")


def leave_network() -> None:
    """From now on, this process and its children have only a loopback of their own, on which every port is free."""
    require_namespaces()
    require("ip")
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        skip("cannot create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def confined(root: str | os.PathLike, argv: Sequence[str], *, mounts: Sequence[Mount] = (), env: Mapping[str, str], user: str,
             groups: Sequence[int] = (), is_read_only: bool = True, has_proc: bool = True) -> list[str]:
    """The command that runs argv as pid 1 in the root, with only that environment. user is "UID:GID".

    Missing mount points are created in the root. Its /dev has only null, zero, random, tty and the like.
    """
    words = [*OUTER, "bwrap", "--dev-bind", "/", "/", "--unshare-pid", "--as-pid-1", "--bind", root, root, "--dev", f"{root}/dev"]
    words += ["--proc", f"{root}/proc"] if has_proc else []
    for source, target, is_writable in sorted(mounts, key=lambda mount: mount.target):
        words += ["--perms", "0755", "--dir", os.path.dirname(f"{root}{target}")]
        words += ["--dev-bind" if target.startswith("/dev/") else "--bind" if is_writable else "--ro-bind", source, f"{root}{target}"]
    words += ["--remount-ro", root] if is_read_only else []
    words += [shutil.which("env"), "-i", *(f"{name}={value}" for name, value in env.items())]
    words += [shutil.which("chroot"), f"--userspec={user}", f"--groups={','.join(map(str, groups))}", root, *argv]
    return [str(word) for word in words]


def main_pid(process: subprocess.Popen) -> int:
    """The host's pid of the container's pid 1, once that has started: the child of bubblewrap, which is the child of unshare."""
    pid = process.pid
    for _ in range(2):
        pid = int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])
    return pid


class Image:
    """The image of packaging/Containerfile. .root has its files, .config its OCI settings, and .size_bytes is its unpacked size."""

    def __init__(self, folder: str | os.PathLike, arch: str = NATIVE) -> None:
        static = static_folder(arch)
        require("buildah")
        require_namespaces()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="image-", dir=folder))
        context, layout, self.root = self.folder / "context", self.folder / "oci", self.folder / "root"
        subprocess.run([SOURCE / "scripts/release/image-context", context, f"{arch}={static}"], stdout=subprocess.DEVNULL, check=True)
        self.buildah("bud", "--platform", f"linux/{arch}", "-f", SOURCE / "packaging/Containerfile", "-t", "farshore", context)
        self.buildah("push", "--disable-compression", "farshore", f"oci:{layout}")

        def blob(descriptor: dict) -> pathlib.Path:
            return layout / "blobs" / descriptor["digest"].replace(":", "/")
        manifest = json.loads(blob(json.loads((layout / "index.json").read_text())["manifests"][0]).read_text())
        described = json.loads(blob(manifest["config"]).read_text())
        self.arch, self.config = described["architecture"], described["config"]
        self.root.mkdir()
        self.root.chmod(0o755)
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-xpf", blob(layer), "--numeric-owner", "-C", self.root], check=True)
        self.size_bytes = sum(path.lstat().st_size for path in self.root.rglob("*"))

    def buildah(self, *words: str | os.PathLike) -> None:
        done = subprocess.run(["buildah", "--root", self.folder / "storage", "--runroot", self.folder / "run", "--storage-driver", "vfs",
                               *words], env={**os.environ, "BUILDAH_ISOLATION": "chroot"}, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"buildah {words[0]} failed:\n{done.stdout}{done.stderr}")

    def command(self, args: Sequence[str] | None = None, *, entrypoint: Sequence[str] | None = None, mounts: Sequence[Mount] = (),
                env: Mapping[str, str] | None = None, user: str | None = None, groups: Sequence[int] = (),
                is_read_only: bool = True) -> list[str]:
        """The command that runs a new container. entrypoint and args are a pod's `command` and `args`, and groups has its fsGroup."""
        root = pathlib.Path(tempfile.mkdtemp(prefix="container-", dir=self.folder), "root")
        subprocess.run(["cp", "-a", self.root, root], check=True)
        argv = [*(entrypoint or self.config["Entrypoint"]), *(args or ([] if entrypoint else self.config["Cmd"]))]
        user = user or self.config["User"]
        homes = {fields[2]: fields[5] for line in (root / "etc/passwd").read_text().splitlines() if (fields := line.split(":"))}
        variables = {"HOME": homes.get(user.partition(":")[0], "/"), **dict(entry.split("=", 1) for entry in self.config["Env"])}
        # Container runtimes add these files.
        added = [Mount(path, path) for path in ("/etc/hosts", "/etc/resolv.conf")
                 if os.path.exists(path) and all(mount.target != path for mount in mounts)]
        return confined(root, argv, mounts=[*added, *mounts], env={**variables, **(env or {})}, user=user, groups=groups,
                        is_read_only=is_read_only)
