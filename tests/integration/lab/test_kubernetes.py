#!/usr/bin/env python3
"""`lab up --kubernetes`: the clusters, their faults, and that nothing outlives the lab.

usage: test_kubernetes.py FARSHORE
"""
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

import kube
import labs
import parts
import returns
from guards import AFTER_LOSS
from labs import Lab, Say
from servers import free_blocks, server_path

FARSHORE = os.path.abspath(sys.argv[1])
PROCESSES = ("api", "etcd", "controllers", "scheduler", "kubelet")
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl")
FULL_SIZE = {"api": 3, "web": 2, "worker": 4, "cache": 2}
SCALED_DOWN = {"api": 1, "web": 0, "worker": 0, "cache": 0}


def states(lab: Lab) -> dict[str, str]:
    return {row["name"]: row["state"] for site in lab.status()["kubernetes"] for row in site["processes"]}


def all_in(rg1: str, rg2: str = "running") -> dict[str, str]:
    return {f"{region}-{name}": state for region, state in (("rg1", rg1), ("rg2", rg2)) for name in PROCESSES}


def ready_replicas(client: kube.Client) -> dict[str, int]:
    return {row["metadata"]["name"]: row["status"].get("readyReplicas", 0)
            for kind in ("Deployment", "StatefulSet") for row in client.get(kind, "shop")["items"]}


def ready_nodes(client: kube.Client) -> int:
    return sum(row["type"] == "Ready" and row["status"] == "True"
               for node in client.get("Node")["items"] for row in node["status"]["conditions"])


def scale(client: kube.Client, replicas: int) -> int:
    return client.request("PATCH", kube.path_of("Deployment", "shop", "web") + "/scale", {"spec": {"replicas": replicas}})[0]


def answers(client: kube.Client, timeout_s: float = 30) -> bool:
    return client.request("GET", "/api/v1/nodes", timeout_s=timeout_s)[0] == 200


def listening(pid: int) -> set[tuple[str, int]]:
    """(address as /proc prints it, port) of a process's listening TCP sockets."""
    inodes = set()
    for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        try:
            inodes |= set(re.findall(r"socket:\[(\d+)\]", os.readlink(link)))
        except FileNotFoundError:
            continue
    rows = [line.split() for file in pathlib.Path("/proc/net").glob("tcp*") for line in file.read_text().splitlines()[1:]]
    return {(row[1].split(":")[0], int(row[1].split(":")[1], 16)) for row in rows if row[3] == "0A" and row[9] in inodes}


def check_fresh_lab(say: Say, lab: Lab) -> None:
    say.check(states(lab) == all_in("running"), "every process runs")
    text = lab.run("status")
    say.check(all(re.search(rf"^{name} +running", text, re.M) for name in all_in("running")), "lab status lists them")
    sockets = set().union(*(listening(row["pid"]) for site in lab.status()["kubernetes"] for row in site["processes"]))
    say.check(len(sockets) == 6 and all(address == "0100007F" and 64 <= port - lab.base_port < 128 for address, port in sockets),
              f"they listen on 127.0.0.1 and in the lab's block only: {sorted(sockets)}")
    say.check(os.stat(os.path.join(lab.dir, "kubeconfig")).st_mode & 0o777 == 0o600, "the kubeconfig is private")
    for region, wanted in (("rg1", FULL_SIZE), ("rg2", SCALED_DOWN)):
        view = kube.lab_client(lab.dir, f"{region}-view")
        say.check(ready_replicas(view) == wanted and ready_nodes(view) == 3, f"{region} has three ready nodes and {wanted}")
        say.check(scale(view, 9) == 403, f"{region}-view cannot scale")
        for context in ("view", "operate"):
            client = kube.lab_client(lab.dir, f"{region}-{context}")
            say.check(client.request("GET", kube.path_of("Secret", "shop"))[0] == 403, f"{region}-{context} cannot read Secrets")


def check_region(say: Say, lab: Lab) -> None:
    """Scaling, and a region that is killed and started again."""
    with labs.Watch(FARSHORE, lab.config, say) as watch:
        watch.wait("farshore reads both clusters with the lab's configuration",
                   lambda line: [(row["nodes"] or {}).get("ready") for row in line["kubernetes"]] == [3, 3], 60)
    primary, standby = kube.lab_client(lab.dir, "rg1-admin"), kube.lab_client(lab.dir, "rg2-admin")
    primary.put("ConfigMap", "shop", "last-write", data={"kept": "yes"})
    lab.fault("kill", "rg1")
    say.check(states(lab) == all_in("stopped") and not answers(primary), "kill rg1 ends its cluster, and no other")
    say.check(scale(kube.lab_client(lab.dir, "rg2-operate"), 5) == 200, "rg2-operate scales")
    say.wait("the new pods are ready", lambda: ready_replicas(standby)["web"] == 5, 60)
    scale(standby, 0)
    say.wait("deleted pods are gone", lambda: len(standby.get("Pod", "shop")["items"]) == 1, 60)
    lab.fault("start", "rg1")
    say.wait("rg1 answers again", lambda: primary.request("GET", "/readyz")[0] == 200, 60)
    say.check(primary.get("ConfigMap", "shop", "last-write")["data"] == {"kept": "yes"}, "with its data")
    scale(primary, 3)
    say.wait("and with its controllers, scheduler and nodes", lambda: ready_replicas(primary) == {**FULL_SIZE, "web": 3}, 60)
    scale(primary, FULL_SIZE["web"])


def check_faults(say: Say, lab: Lab) -> None:
    direct, remote = kube.lab_client(lab.dir, "rg1-admin"), kube.lab_client(lab.dir, "rg1-view")
    for fault, repair in (("cut here-rg1", "heal here-rg1"), ("stall here-rg1", "heal here-rg1"), ("stop rg1", "cont rg1"),
                          ("stop rg1-api", "cont rg1-api"), ("stop rg1/rg1-etcd", "cont rg1-etcd"),
                          ("kill rg1-api", "start rg1-api"), ("kill rg1-etcd", "start rg1-etcd"), ("term rg1", "start rg1")):
        lab.fault(*fault.split())
        say.check(not answers(remote, timeout_s=2), f"{fault}: farshore's context gets no nodes")
        say.check(answers(kube.lab_client(lab.dir, "rg2-view")), f"{fault}: rg2 answers")
        if "here" in fault:
            say.check(answers(direct), f"{fault}: the cluster itself works")
        elif "-" in fault:
            verb, name = fault.split()[0], fault.split()[1].removeprefix("rg1/")
            say.check(lab.status()["faults"] == [f"{verb} rg1/{name}"], f"{fault}: it is the only fault")
        else:
            say.check(states(lab) == all_in("frozen" if "stop" in fault else "stopped"), f"{fault}: the whole cluster follows")
        lab.fault(*repair.split())
        say.wait(f"{repair}: it answers again", lambda: answers(remote), 60)
    say.check(states(lab) == all_in("running"), "every process runs again")
    done = subprocess.run([FARSHORE, "lab", "fault", "--dir", lab.dir, "kill", "rg1/rg1-etc"], capture_output=True, text=True)
    say.check(done.returncode == 64 and 'did you mean "rg1-etcd"' in done.stderr, "a misspelt process is refused")


def check_nodes(say: Say, lab: Lab) -> None:
    """The real node controller notices silent nodes. Then the supervisor is killed while a region is frozen."""
    primary = kube.lab_client(lab.dir, "rg1-admin")
    lab.fault("kill", "rg1-kubelet")
    say.wait("no node is ready", lambda: ready_nodes(primary) == 0, 90)
    lab.fault("start", "rg1-kubelet")
    say.wait("nodes and pods recover", lambda: ready_nodes(primary) == 3 and ready_replicas(primary) == FULL_SIZE, 60)
    lab.fault("stop", "rg2")
    pids = set(lab.pids())
    os.kill(lab.status()["supervisor_pid"], signal.SIGKILL)
    say.wait("no process outlives the supervisor", lambda: not any(map(labs.is_alive, pids)), 30)
    lab.run("down")
    say.check(os.listdir(lab.dir) == ["logs"], "lab down removes the files")


def clusters(say: Say) -> None:
    with Lab(FARSHORE, server_path(), say, "--kubernetes", "--topology", "3+3", "--rate", "0") as lab:
        for check in (check_fresh_lab, check_region, check_faults, check_nodes):
            check(say, lab)


def returning(say: Say) -> None:
    """`run return` brings back the cluster of a region that was frozen, and lost a process, before a failover."""
    with Lab(FARSHORE, server_path(), say, "--kubernetes", "--no-gate", "--rate", "10", has_observer=True) as lab:
        with labs.Watch(FARSHORE, lab.config, say) as watch:
            watch.wait("all is well", labs.is_well, 60)
            lab.fault("stop", "rg1")
            lab.fault("kill", "rg1-etcd")
            watch.wait("rg1 is down", lambda line: labs.verdict(line, "rg1") == "DOWN" and line["meta"]["has_quorum"], 90)
        code, steps = returns.act(lab, say, "failover", retry_on=AFTER_LOSS)
        say.check(code == 0, f"the failover is done: {steps[-1]}")
        watchdog = steps[-1]["keeper"]
        code, steps = returns.farshore(lab, "run", "return", "--region", "rg1")
        say.check(code == 0 and states(lab) == all_in("running"), f"the cluster returns with the region: {steps[-1]}")
        say.wait("and serves its workloads", lambda: answers(kube.lab_client(lab.dir, "rg1-view")), 60)
        say.wait("the fence watchdog ends", lambda: not labs.is_alive(watchdog), 120)
        lab.run("down")
        say.check(not {"kubeconfig", "farshore.yaml"} & set(os.listdir(lab.dir)), "lab down removes the configurations")


def write_program(file: pathlib.Path, text: str) -> None:
    file.write_text(f"#!/bin/sh\n{text}\n")
    file.chmod(0o755)


def programs(say: Say) -> None:
    """Missing and broken programs."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)

        def up(**env: str) -> subprocess.CompletedProcess:
            return subprocess.run([FARSHORE, "lab", "up", "--kubernetes", "--dir", folder / "lab", "--no-dns", "--topology", "3+3",
                                   "--nats-server", server_path(), "--base-port", str(free_blocks(2))],
                                  env={**os.environ, **env}, capture_output=True, text=True, timeout=300)
        done = up(FARSHORE_KUBERNETES="", XDG_CACHE_HOME=name)
        say.check(done.returncode == 1 and "Run scripts/kubernetes" in done.stderr and not (folder / "lab").exists(),
                  "without the programs, lab up says how to get them and creates nothing")
        say.check(up(FARSHORE_KUBERNETES="bin").returncode == 64, "a relative FARSHORE_KUBERNETES is refused")
        for program in PROGRAMS:
            write_program(folder / program, "echo no such flag; exit 2")
        done = up(FARSHORE_KUBERNETES=name)
        say.check(done.returncode == 1 and re.search("rg1-etcd exited; .*no such flag", done.stderr), f"an exit is reported: {done.stderr}")
        say.check(os.listdir(folder / "lab") == ["logs"], "and the lab is taken down")


def main() -> None:
    for part in parts.select([clusters, returning, programs]):
        if part is not programs:
            kube.program(kube.API)
        part(Say(part.__name__))


if __name__ == "__main__":
    main()
