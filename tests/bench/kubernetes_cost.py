#!/usr/bin/env python3
"""What a recording console costs with 5,000 Deployments, beside k9s on the same API server and on terminals of 200x50.

k9s is taken from the PATH. Its release check is off, and its proxy is a local socket that must get no connection.
"""
import argparse
import contextlib
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
import kube  # noqa: E402
import kube_samples  # noqa: E402
from console_cost import watch  # noqa: E402
from labs import Failure  # noqa: E402
from measuring import cpu_seconds, proc_status  # noqa: E402
from terminal import Terminal  # noqa: E402

NAMESPACES = [f"team-{number}" for number in range(10)]
CHANGES_A_SECOND = 10
CONTAINER = {"env": [{"name": f"SETTING_{number}", "value": f"value-{number}"} for number in range(10)],
             "ports": [{"containerPort": 8080}], "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
             "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}}}


def start_farshore(options: argparse.Namespace, cluster: kube.Cluster, regions: int) -> Terminal:
    """Each of that many regions reads the same API server. No NATS server runs."""
    folder = cluster.dir / f"farshore-{regions}"
    folder.mkdir()
    contexts = kube.kubeconfig({f"rg{number + 1}": (cluster, "viewer") for number in range(max(regions, 1))})
    config = Path(kube_samples.write_config(folder, contexts, namespaces=NAMESPACES))
    if regions == 0:
        config.write_text(json.dumps({key: value for key, value in json.loads(config.read_text()).items() if key != "kubernetes"}))
    environment = {"XDG_STATE_HOME": str(folder), "LD_PRELOAD": options.loop_hold, "FARSHORE_LOOP_HOLD": str(folder / "holds"),
                   "FARSHORE_LOOP_HOLD_AFTER": "15"}
    terminal = Terminal([options.farshore, "--config", str(config)], cols=200, rows=50, env=environment)
    if regions > 0:
        terminal.read_for(1)
        terminal.type(b"K")
    return terminal


def start_k9s(cluster: kube.Cluster, proxy: socket.socket) -> Terminal:
    folder = cluster.dir / "k9s"
    folder.mkdir()
    (folder / "config.yaml").write_text("k9s:\n  skipLatestRevCheck: true\n  readOnly: true\n  imageScans:\n    enable: false\n")
    config = kube.write_kubeconfig(folder / "kubeconfig", {"rg1": (cluster, "alice")})
    url = f"http://127.0.0.1:{proxy.getsockname()[1]}"
    environment = {"HOME": str(folder), "XDG_STATE_HOME": str(folder), "K9S_CONFIG_DIR": str(folder), "K9S_LOGS_DIR": str(folder),
                   "USER": "bench", "HTTP_PROXY": url, "HTTPS_PROXY": url}
    return Terminal(["k9s", "--kubeconfig", config, "--splashless", "--all-namespaces", "--command", "deployments"],
                    cols=200, rows=50, env=environment)


def wait_until_shown(name: str, terminal: Terminal, count: int) -> None:
    """A program that has not loaded the workloads would be cheap for the wrong reason."""
    for _ in range(20):
        terminal.read_for(3)
        text = re.sub(rb"\x1b[\[(][0-9;?]*[A-Za-z]", b" ", terminal.output)
        if re.search(f"(?<![0-9.])({count}|{count:,})(?![0-9])".encode(), text):
            return
        for rows in (49, 50):  # a program sends only the digits that changed, unless it must redraw
            terminal.resize(200, rows)
            terminal.read_for(1)
    raise Failure(f"{name} does not show {count} workloads: {b' '.join(text.split())[-3000:].decode(errors='replace')}")


@contextlib.contextmanager
def changing(cluster: kube.Cluster, per_namespace: int) -> Iterator[None]:
    is_over = threading.Event()

    def change() -> None:
        began, number = time.monotonic(), 0
        while not is_over.wait(max(0, began + number / CHANGES_A_SECOND - time.monotonic())):
            row, namespace = divmod(number, len(NAMESPACES))
            lap, row = divmod(row, per_namespace)
            cluster.patch("Deployment", NAMESPACES[namespace], f"app-{row:04}", {"spec": {"replicas": 2 + lap}})
            number += 1

    thread = threading.Thread(target=change)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def measure(options: argparse.Namespace, cluster: kube.Cluster, terminals: dict[str, Terminal]) -> None:
    watch(terminals, 15)
    start_s = {name: cpu_seconds(terminal.process.pid) for name, terminal in terminals.items()}
    idle = watch(terminals, options.seconds)
    with changing(cluster, options.workloads // len(NAMESPACES)):
        busy = watch(terminals, options.seconds)
    print(f"\n| program | CPU to start | CPU, no changes | CPU, {CHANGES_A_SECOND} changes a second | private memory | peak RSS |")
    print("|---" * 6 + "|")
    for name, terminal in terminals.items():
        peak_mib = proc_status(terminal.process.pid)["VmHWM"] / 1024
        print(f"| {name} | {start_s[name]:.2f} s | {idle[name].cpu_percent:.2f} % | {busy[name].cpu_percent:.2f} % "
              f"| {max(idle[name].private_mib, busy[name].private_mib):.1f} MiB | {peak_mib:.1f} MiB |")
    print(f"\nload average: {os.getloadavg()[0]:.1f}")


def finish_farshore(options: argparse.Namespace, name: str, terminal: Terminal, folder: Path) -> None:
    terminal.process.terminate()
    terminal.wait()
    holds = json.loads((folder / "holds").read_text())
    early_ms, later_ms = (holds[part]["longest_cpu_us"] / 1000 for part in ("early", "later"))
    recording, = folder.rglob("*.frec")
    done = subprocess.run([options.farshore, "verify", "--frames", recording], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{name}: the recording does not verify:\n{done.stdout}{done.stderr}")
    print(f"{name}: the longest turn of the loop took {early_ms:.1f} ms in the first 15 s, and {later_ms:.1f} ms afterwards")


def run(options: argparse.Namespace) -> None:
    cluster, = kube.start("bench", flags=["--watch-cache=true"])
    cluster.grant("viewer", kube_samples.READ_RULES)
    cluster.grant("alice", [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}])
    cluster.add_node("node-1")
    for namespace in NAMESPACES:
        kube_samples.add_workloads(cluster, namespace, options.workloads // len(NAMESPACES), container=CONTAINER)
    size = len(json.dumps(cluster.get("Deployment", NAMESPACES[0], "app-0000"), separators=(",", ":")))
    print(f"{options.workloads} Deployments of {size} bytes on Kubernetes {cluster.must('GET', '/version')['gitVersion']}")
    names = ("farshore without Kubernetes", "farshore, one cluster", "farshore, two clusters")
    with contextlib.ExitStack() as stack, socket.create_server(("127.0.0.1", 0)) as proxy:
        terminals = {}
        for regions, name in enumerate(names):
            terminals[name] = start_farshore(options, cluster, regions)
            stack.callback(terminals[name].close)
        if shutil.which("k9s"):
            terminals["k9s"] = start_k9s(cluster, proxy)
            stack.callback(terminals["k9s"].close)
        else:
            print("SKIP  k9s is not on the PATH")
        for name in list(terminals)[1:]:
            wait_until_shown(name, terminals[name], options.workloads)
        measure(options, cluster, terminals)
        if select.select([proxy], [], [], 0)[0]:
            raise Failure("k9s tried to reach another host")
        for regions, name in enumerate(names):
            finish_farshore(options, name, terminals[name], cluster.dir / f"farshore-{regions}")


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("build", type=lambda text: Path(text).resolve(), help="a release build with farshore and loop_hold")
    words.add_argument("--workloads", type=int, default=5000, help="a multiple of 10 (default: 5000)")
    words.add_argument("--seconds", type=float, default=60, help="how long to measure without changes, and again with them (default: 60)")
    options = words.parse_args()
    options.farshore, options.loop_hold = str(options.build / "bin/farshore"), str(next(options.build.rglob("loop_hold.so")))
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the API server is stopped
    try:
        run(options)
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")


if __name__ == "__main__":
    main()
