"""A minimal Debian system in a temporary folder, bootstrapped from the mirror that this machine's apt uses.

Every command runs in its own mount and PID namespaces. No mount is ever visible to this process, so removing a root
cannot delete through one, and no process outlives its command.
FARSHORE_TEST_ROOTS names a folder in which the bootstrapped systems are kept for the next run.
"""
import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

UNSHARE = ["unshare", "--mount", "--propagation", "private", "--pid", "--kill-child", "--mount-proc"]
NOBODY = "65534:65534"
ENTER = """
root=$1 cache=$2
shift 2
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
if [ -n "$cache" ]; then mount --bind "$cache" "$root/ccache"; fi
"$@"
"""


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True).strip()


def mirror() -> str:
    """The URL of Debian's main archive in this machine's apt settings, or an empty string."""
    return output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").partition("\n")[0]


def why_unavailable() -> str:
    """Why no root can be created on this machine, or an empty string."""
    if not shutil.which("apt-get"):
        return "this machine has no apt"
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "--net", "true"]).returncode != 0:
        return "debootstrap and chroot need root, with the right to create namespaces"
    return "" if mirror() else "apt knows no Debian mirror; run apt-get update"


def bootstrap(suite: str, target: pathlib.Path, *options: str) -> None:
    partial = target.with_suffix(".partial")
    shutil.rmtree(partial, ignore_errors=True)
    subprocess.run([*UNSHARE, "debootstrap", "--variant=minbase", *options, suite, partial, mirror()], check=True)
    settings = re.findall(r"^Acquire::(?:Check-|https?::Proxy).*\n", output("apt-config", "dump") + "\n", flags=re.M)
    (partial / "etc/apt/apt.conf.d/90host").write_text("".join(settings))
    (partial / "etc/dpkg/dpkg.cfg.d/unsafe-io").write_text("force-unsafe-io\n")
    policy = partial / "usr/sbin/policy-rc.d"  # Installing a package must not start its service.
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    (partial / "ccache").mkdir()
    partial.rename(target)


def bootstrap_once(suite: str, target: pathlib.Path, *options: str) -> None:
    """Tests that run side by side may share the target."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with target.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.exists():
            bootstrap(suite, target, *options)


class Root:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.cache = output("ccache", "--get-config", "cache_dir") if shutil.which("ccache") else ""
        if not os.path.isdir(self.cache):
            self.cache = ""

    def command(self, script: str, user: str, variables: list[str]) -> list[str]:
        return ["sh", "-ec", ENTER, "sh", str(self.path), self.cache, "chroot", f"--userspec={user}", str(self.path),
                "env", "-i", "HOME=/tmp", "LANG=C.UTF-8", *variables, "sh", "-ec", script]

    def as_root(self, script: str) -> None:
        """Run a shell script that must succeed. Compilers share this machine's ccache."""
        print(f"# {script}", flush=True)
        variables = ["PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive",
                     "CCACHE_DIR=/ccache", "CCACHE_BASEDIR=/src", "CCACHE_NOHASHDIR=true"]
        subprocess.run([*UNSHARE, *self.command(script, "0:0", variables)], stdin=subprocess.DEVNULL, check=True)

    def as_user(self, script: str) -> subprocess.CompletedProcess[str]:
        """Run a shell script without privileges, and with no network but its own loopback. stdout includes stderr."""
        print(f"$ {script}", flush=True)
        command = self.command(script, NOBODY, ["PATH=/usr/local/bin:/usr/bin:/bin"])
        done = subprocess.run([*UNSHARE, "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", *command],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        print(done.stdout, flush=True)
        return done

    def install(self, packages: str) -> None:
        self.as_root(f"apt-get -qq update; apt-get -qq -o Dpkg::Use-Pty=0 install --no-install-recommends {packages}")


@contextlib.contextmanager
def bare_root(suite: str) -> Iterator[Root]:
    with tempfile.TemporaryDirectory(prefix="farshore-root-") as folder:
        path = pathlib.Path(folder, suite)
        if kept := os.environ.get("FARSHORE_TEST_ROOTS"):
            original = pathlib.Path(kept, suite).resolve()
            bootstrap_once(suite, original)
            subprocess.run(["cp", "-a", original, path], check=True)
        else:
            bootstrap(suite, path)
        yield Root(path)
