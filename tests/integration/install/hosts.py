"""Debian 12 hosts with a real systemd, on this machine's kernel.

    with Network() as network:                  # skips the test without root or cgroup v1
        host = network.add("east-n1")
        host.boot()
        host.run("systemctl start nats-server")
        host.cut_power()                        # the disk stays, and loses no unsynced writes

The test moves into a network namespace of its own, where it has the hosts' switch and no route to anywhere else. Each host has its own
network, mount, PID, UTS, IPC and cgroup namespaces, and cgroups below the test's. It dies with the test. Only a SIGKILL of the test leaves
something behind: its temporary folders, and empty cgroups named farshore-*.
FARSHORE_TEST_ROOTS names a folder in which the bootstrapped system is kept for the next run.
"""
import contextlib
import hashlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import debian_root
from checks import retry
from image import leave_network, require, skip
from servers import die_with_parent

SUBNET = "10.77.0"
PACKAGES = ("busybox-static,catatonit,containerd,containernetworking-plugins,dbus,dnsmasq-base,iproute2,iptables,openssh-server,procps,"
            "runc,sudo,systemd,systemd-sysv")
# These would work on the machine's kernel or disks, or need a console or the internet. kube_node.py starts containerd itself.
MASKED = ("apt-daily.timer", "apt-daily-upgrade.timer", "console-getty.service", "containerd.service", "e2scrub_all.timer",
          "e2scrub_reap.service", "fstrim.timer", "proc-sys-fs-binfmt_misc.automount", "sys-fs-fuse-connections.mount",
          "systemd-binfmt.service", "systemd-modules-load.service", "systemd-sysctl.service")
NAMESPACES = ["--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup"]
# No namespace confines these capabilities.
CONFINED = ["/usr/bin/setpriv", "--bounding-set=-sys_module,-sys_time,-sys_rawio,-syslog,-audit_control,-audit_read,-mac_admin,-wake_alarm",
            "/usr/bin/env", "-i", "container=other", "HOME=/root", "LANG=C.UTF-8", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"]


def run(*words, **options) -> str:
    """The standard output of a command. A failure ends the test."""
    options.setdefault("input", "")
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=600, check=False, **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(done.args)} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def own_cgroups() -> list[pathlib.Path]:
    """This process's folder in each hierarchy."""
    rows = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return [pathlib.Path("/sys/fs/cgroup", controllers.removeprefix("name=") or "unified", path[1:]) for _, controllers, path in rows]


def create_cgroup(group: pathlib.Path) -> None:
    group.mkdir(exist_ok=True)
    for name in ("cpuset.cpus", "cpuset.mems"):  # A new cpuset is empty, and so accepts no process.
        if (group / name).exists():
            (group / name).write_text((group.parent / name).read_text())


def remove_cgroup(group: pathlib.Path) -> bool:
    """Raises OSError while it has a process."""
    for folder, _, _ in os.walk(group, topdown=False):
        os.rmdir(folder)
    return True


def require_hosts() -> None:
    require("debootstrap", "nsenter")
    if reason := debian_root.why_unavailable():
        skip(reason)
    if not os.path.isdir("/sys/fs/cgroup/memory"):
        skip("the test hosts need cgroup v1; boot with systemd.unified_cgroup_hierarchy=0")
    if refused := [group for group in own_cgroups() if not os.access(group, os.W_OK)]:
        skip(f"cannot create a cgroup in {refused[0]}")


def provide_system(folder: pathlib.Path) -> pathlib.Path:
    name = "host-" + hashlib.sha256(PACKAGES.encode()).hexdigest()[:8]
    system = pathlib.Path(os.environ.get("FARSHORE_TEST_ROOTS") or folder, name).resolve()
    debian_root.bootstrap_once("bookworm", system, "--include=" + PACKAGES)
    return system


class Host:
    def __init__(self, network: "Network", name: str, number: int) -> None:
        self.name, self.number, self.address = name, number, f"{SUBNET}.{number}"
        self.system, self.folder = network.system, network.folder / name
        self.cgroups = [group / f"{network.folder.name}-{name}" for group in own_cgroups()]
        self.process, self.pid = None, None
        for folder in ("disk/etc/systemd/system", "work", "root", "state", "opt"):
            (self.folder / folder).mkdir(parents=True)
        for file, text in {"hostname": name + "\n", "hosts": f"127.0.0.1 localhost {name}\n", "resolv.conf": "",
                           "machine-id": f"{number:032x}\n"}.items():
            (self.folder / "disk/etc" / file).write_text(text)
        for unit in MASKED:
            (self.folder / "disk/etc/systemd/system" / unit).symlink_to("/dev/null")

    def share(self, name: str, folder: str | os.PathLike) -> None:
        """From the next boot on, the host can read this folder as /opt/NAME."""
        (self.folder / "opt" / name).symlink_to(os.path.realpath(folder))

    def enter_cgroups(self, below: str = "") -> None:
        """Runs in a child, before its exec."""
        die_with_parent()
        for group in self.cgroups:
            create_cgroup(group / below)
            (group / below / "cgroup.procs").write_text(str(os.getpid()))

    def boot(self) -> None:
        """The network is up before systemd starts. Returns once systemctl works."""
        script = pathlib.Path(__file__).with_name("boot-host")
        await_network = ["sh", "-ec", 'read -r _; exec "$@" </dev/null', "sh"]
        self.process = subprocess.Popen(["unshare", *NAMESPACES, "--propagation=private", "--kill-child", *await_network,
                                         script, self.system, self.folder, *CONFINED, "/lib/systemd/systemd"],
                                        stdin=subprocess.PIPE, preexec_fn=self.enter_cgroups, start_new_session=True)
        self.pid = int(self.await_boot(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text))
        # The MAC address survives a reboot, so that the other hosts' ARP entries stay right.
        run("ip", "link", "add", "name", self.name, "up", "master", "switch", "type", "veth",
            "peer", "eth0", "address", f"02:00:00:00:00:{self.number:02x}", "netns", self.pid)
        run("nsenter", "-t", self.pid, "--net", "ip", "-batch", "-", input=f"address add {self.address}/24 dev eth0\nlink set eth0 up\n")
        with self.process.stdin as pipe:
            pipe.write(b"\n")
        self.await_boot(lambda: pathlib.Path(f"/proc/{self.pid}/comm").read_text() == "systemd\n")  # Until then its root is the machine's.
        self.await_boot(self.path("/run/dbus/system_bus_socket").exists)

    def await_boot(self, condition):
        def attempt():
            if self.process.poll() is not None:
                sys.exit(f"{self.name} did not boot: its init exited with {self.process.returncode}")
            return condition()
        return retry(f"the boot of {self.name}", attempt)

    def cut_power(self) -> None:
        """The link goes first, so that the peers get no reset."""
        if self.process:
            subprocess.run(["ip", "link", "delete", self.name], check=False)
            self.process.kill()
            self.process.wait()
        self.process, self.pid = None, None
        for group in self.cgroups:
            retry(f"the end of all processes in {group}", lambda group=group: remove_cgroup(group))

    def path(self, path: str) -> pathlib.Path:
        """A file of the running host. The path must not pass an absolute link, which would lead out of the host."""
        return pathlib.Path(f"/proc/{self.pid}/root{path}")

    def write(self, path: str, text: str) -> None:
        self.run(f"install -D -m 644 /dev/stdin {path}", input=text)

    def run(self, script: str, **options) -> str:
        """Runs a shell script as root, and returns its output. A failure ends the test."""
        return run("nsenter", "-t", self.pid, *NAMESPACES, *CONFINED, "sh", "-ec", script,
                   preexec_fn=lambda: self.enter_cgroups("login"), **options)


class Network(contextlib.ExitStack):
    """Owns the hosts and their folder."""

    def __init__(self) -> None:
        super().__init__()
        require_hosts()
        os.umask(0o022)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="farshore-hosts-")))
        self.system, self.hosts = provide_system(self.folder), {}
        leave_network()
        run("ip", "link", "add", "switch", "up", "address", "02:00:00:00:00:01", "type", "bridge")
        run("ip", "address", "add", f"{SUBNET}.1/24", "dev", "switch")

    def add(self, name: str) -> Host:
        host = self.hosts[name] = Host(self, name, 10 + len(self.hosts))
        self.callback(host.cut_power)
        return host
