"""A lab with Kubernetes in which the test itself runs real operators, and the moves that must survive them.

A test calls main() with its parts. Each part gets a Site, which has a lab of its own.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

import dns_servers
import kube
import parts
from failover_loss import come_back
from failover_scene import Run, Scene, version_of
from guards import AFTER_LOSS, AFTER_RESTART
from labs import Failure, Lab, Sampler, Say
from servers import die_with_parent, server_path

Json = dict[str, Any]
PRIMARY, STANDBY = REGIONS = ("rg1", "rg2")
PLANNED = {"api": 3, "web": 2, "worker": 4, "cache": 2}  # the lab's workloads in the primary
IDLE = {"api": 1, "web": 0, "worker": 0, "cache": 0}  # and in the standby
ADDRESSES = {"127.0.1.1": PRIMARY, "127.0.2.1": STANDBY}
PERIOD_S = 3  # every operator's reconcile period
OWN_CRDS = pathlib.Path(__file__).resolve().parents[1] / "kubernetes/crds"  # of controllers that a test imitates


def skip(reason: str) -> None:
    print(reason)
    sys.exit(77)


def operator_folder(name: str) -> pathlib.Path:
    """The folder that `scripts/operators NAME` fills."""
    root = os.environ.get("FARSHORE_OPERATORS")
    if not root:
        skip("no operators: FARSHORE_OPERATORS is empty; `scripts/operators all` prints its value")
    if not pathlib.Path(root, name, "crds.yaml").exists():
        raise Failure(f"{name} is not in {root}; run `scripts/operators {name}`")
    return pathlib.Path(root, name)


def kind_of(name: str) -> str:
    return "StatefulSet" if name == "cache" else "Deployment"


def pod_spec(name: str, replicas: int, version: str = "1.4.2") -> Json:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": f"shop/{name}:{version}"}]}}
    return {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}


def manifest(name: str, replicas: int, version: str = "1.4.2") -> str:
    """One of the lab's workloads, as a Git repository has it."""
    return json.dumps({"apiVersion": "apps/v1", "kind": kind_of(name), "metadata": {"namespace": "shop", "name": name},
                       "spec": pod_spec(name, replicas, version)})


def is_ready(item: Json) -> bool:
    return any((row["type"], row["status"]) == ("Ready", "True") for row in item.get("status", {}).get("conditions", []))


class Operator:
    """A program that manages one cluster, with a folder of its own in the lab's."""

    def __init__(self, site: "Site", cluster: str, *argv: Any, **environment: str) -> None:
        self.name, self.argv, self.process = f"{cluster}-{pathlib.Path(argv[0]).name}", argv, None
        self.dir = pathlib.Path(site.lab.dir, "operators", self.name)
        self.dir.mkdir(parents=True)
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.dir), "TMPDIR": str(self.dir),
                            "KUBECONFIG": str(site.kubeconfigs[cluster]), "GOGC": "200", **environment}
        site.operators.append(self)

    def start(self) -> None:
        with open(self.dir / "log", "ab") as log:
            self.process = subprocess.Popen(self.argv, cwd=self.dir, env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, preexec_fn=die_with_parent)

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def has_crashed(self) -> bool:
        process = self.process
        return process is not None and process.poll() not in (None, -signal.SIGKILL)

    def log_tail(self) -> str:
        log = self.dir / "log"
        return "\n".join(line[:400] for line in log.read_text().splitlines()[-8:]) if log.exists() else ""


class Site(Scene):
    """The lab, an administrator's client for each cluster, and the operators that the test has started."""

    def __init__(self, farshore: str, stop_at: str | None, server: str, lab: Lab, say: Say) -> None:
        super().__init__(farshore, stop_at, version_of(server), lab, say)
        self.clusters: dict[str, kube.Client] = {region: kube.lab_client(lab.dir, f"{region}-admin") for region in REGIONS}
        self.kubeconfigs = {region: pathlib.Path(lab.dir, "kubernetes", region, "kubeconfig") for region in REGIONS}
        self.operators: list[Operator] = []
        self.loops: list[Sampler] = []
        self.failures: list[str] = []

    def __exit__(self, kind, value, trace) -> None:
        for loop in self.loops:
            loop.end()
        for operator in self.operators:
            operator.stop()
            if kind:
                self.say("--", f"the log of {operator.name} ends with:\n{operator.log_tail()}")
        super().__exit__(kind, value, trace)

    @contextlib.contextmanager
    def case(self, name: str) -> Iterator[None]:
        """A failure inside fails the part at its end, so that cases can share a lab without hiding each other."""
        try:
            yield
        except Failure as failure:
            self.failures.append(f"{name}: {failure}")

    def repeat(self, action: Callable[[], Any]) -> Sampler:
        """Call the action again and again until the part ends, also while an API server is down."""
        def attempt() -> Any:
            with contextlib.suppress(Failure):
                return action()
        self.loops.append(Sampler(attempt, 0.3))
        return self.loops[-1]

    # ---- set-up ----

    def kubectl(self, cluster: str, *words: str, text: str = "") -> None:
        config = self.kubeconfigs[cluster]
        done = subprocess.run([kube.program("kubectl"), f"--kubeconfig={config}", *words], input=text, env={"HOME": str(config.parent)},
                              capture_output=True, text=True, timeout=kube.PATIENCE_S, check=False)
        if done.returncode != 0:
            raise Failure(f"{cluster}: kubectl {' '.join(words)}: {done.stderr}")

    def install_crds(self, cluster: str, *files: pathlib.Path) -> None:
        self.kubectl(cluster, "create", "--validate=false", *(f"--filename={file}" for file in files))
        self.wait_for_crds(cluster)

    def wait_for_crds(self, cluster: str) -> None:
        kube.wait_until(f"the CRDs of {cluster}", lambda: all(
            any((row["type"], row["status"]) == ("Established", "True") for row in crd["status"].get("conditions") or [])
            for crd in self.clusters[cluster].get("CustomResourceDefinition")["items"]))

    def add_cluster(self, name: str) -> None:
        """A cluster outside the regions, without nodes. farshore gets the contexts NAME-view and NAME-operate."""
        cluster = self.clusters[name] = kube.start(name)[0]
        self.kubeconfigs[name] = pathlib.Path(kube.write_kubeconfig(cluster.dir / "kubeconfig", {name: (cluster, "admin")}))
        entries = kube.kubeconfig({f"{name}-view": (cluster, "viewer"), f"{name}-operate": (cluster, "operator")})
        file = pathlib.Path(self.lab.dir, "kubeconfig")
        for key in ("clusters", "users", "contexts"):
            rows = "".join(f"- {json.dumps(entry)}\n" for entry in entries[key])
            file.write_text(file.read_text().replace(f"\n{key}:\n", f"\n{key}:\n{rows}"))

    def configure(self, **settings: Any) -> None:
        """Set keys of the section `kubernetes`, grant what `config rbac` then prints, and restart the observer with both."""
        file = pathlib.Path(self.config)
        head, section = file.read_text().split("\nkubernetes:\n")
        for key, value in settings.items():
            section = f"  {key}: {json.dumps(value)}\n" + re.sub(rf"(?m)^  {key}: .*\n", "", section)
        file.write_text(f"{head}\nkubernetes:\n{section}")
        for name, client in self.clusters.items():
            view, operate = ("farshore-view", "farshore-operate") if name in REGIONS else ("viewer", "operator")
            roles = self.output("config", "rbac", f"--view-subject=user:{view}", f"--operate-subject=user:{operate}")
            for namespace in set(re.findall(r"namespace: \"?([\w-]+)", roles)):
                client.put("Namespace", None, namespace)
            self.kubectl(name, "apply", "--validate=false", "--filename=-", text=roles)
        old = self.lab.status()["observer"]["pid"]
        os.kill(old, signal.SIGKILL)
        self.say.wait("the lab has restarted the observer", lambda: self.lab.status()["observer"]["pid"] not in (0, old), 30)

    # ---- farshore ----

    def output(self, *words: str) -> str:
        done = subprocess.run([self.farshore, "--config", self.config, *words], env=self.environment, capture_output=True, text=True,
                              timeout=120, check=False)
        if not done.stdout:
            raise Failure(f"farshore {' '.join(words)}: {done.stderr}")
        return done.stdout

    def check_item(self, name: str) -> Json:
        return next(row for row in json.loads(self.output("check", "--json"))["checks"] if row["id"] == name)

    def start(self, *words: str, waive: tuple[str, ...] = (), **stop: Any) -> Run:
        plan = self.wait_plan(*words, limit_s=90, waive=["G13", "G39", "G42", "G44", "G45", *waive],
                              retry_on=AFTER_LOSS + AFTER_RESTART)
        self.say("--", f"`run {words[0]}` waives: {' '.join(self.waivers(plan)[1::2]) or 'nothing'}")
        self.say("--", f"its steps: {' '.join(step['id'] for step in plan['steps'])}")
        return Run(self, *words, "--confirm", plan["confirm"], *self.waivers(plan), **stop)

    def run(self, *words: str, waive: tuple[str, ...] = ()) -> None:
        last = self.start(*words, waive=waive).end(300)[1]
        self.say.check(last["result"] == "DONE", f"`run {' '.join(words)}` ends DONE: {last}")

    def kill_primary(self) -> None:
        self.lab.wait_until_saved()
        self.lab.fault("kill", PRIMARY)

    def start_primary(self, start_operator: Callable[[], None]) -> None:
        """The primary returns after a failover, and its operator starts as soon as its API server is ready."""
        self.lab.fault("start", PRIMARY)
        self.say.wait("the former primary's API server is back", lambda: self.clusters[PRIMARY].request("GET", "/readyz")[0] == 200, 120)
        start_operator()
        come_back(self)

    # ---- what is true ----

    def replicas(self, region: str, ready: bool = False) -> dict[str, int]:
        """The wanted or the Ready replicas of the lab's workloads."""
        items = [item for kind in ("Deployment", "StatefulSet") for item in self.clusters[region].get(kind, "shop")["items"]]
        return {item["metadata"]["name"]: item["status"].get("readyReplicas", 0) if ready else item["spec"]["replicas"] for item in items}

    def scale(self, region: str, name: str, replicas: int) -> None:
        self.clusters[region].patch(kind_of(name), "shop", name, {"spec": {"replicas": replicas}})

    def dns_region(self) -> str:
        port = next(row["port"] for row in self.lab.status()["dns"] if row["server"] == "ns1")
        (address,) = dns_servers.ask(port, "api.lab.test").values
        return ADDRESSES[address]

    def check_stays(self, what: str, read: Callable[[], Any], expected: Any, is_over: Callable[[], bool] = lambda: True) -> None:
        """read() gives the expected value now, for more than two reconcile periods, and until is_over()."""
        start = time.monotonic()

        def has_lasted() -> bool:
            is_last = time.monotonic() - start > 2 * PERIOD_S + 1 and is_over()
            if (found := read()) != expected:
                self.say.check(False, f"{what}: {found} instead of {expected} after {time.monotonic() - start:.1f} s")
            time.sleep(0.2)
            return is_last
        self.say.wait(f"{what}: still {expected}", has_lasted, 60)
        crashed = [operator.name for operator in self.operators if operator.has_crashed()]
        self.say.check(not crashed, f"no operator has crashed {crashed or ''}")

    def check_serves(self, region: str, is_over: Callable[[], bool] = lambda: True) -> None:
        self.say.check(self.dns_region() == region, f"DNS points to {region}")
        self.check_stays(f"the replicas in {region}", lambda: self.replicas(region), PLANNED, is_over)
        self.say.wait(f"the planned pods are Ready in {region}", lambda: self.replicas(region, ready=True) == PLANNED, 30)

    def check_undoes_scale(self) -> None:
        """Without this, a test would also pass with an operator that does nothing."""
        self.scale(STANDBY, "web", 1)
        self.say.wait("the operator undoes a manual scale", lambda: self.replicas(STANDBY) == IDLE, 60)


def main(plays: list[Callable[[Site], None]], find_operators: Callable[[], Any] = lambda: None) -> None:
    """The arguments of the test are FARSHORE [STOP_AT]. find_operators() skips the test before a lab starts."""
    chosen = parts.select(plays)
    farshore, stop_at = [*map(os.path.abspath, sys.argv[1:]), None][:2]
    server = server_path()
    kube.program(kube.API)
    find_operators()
    for play in chosen:
        say = Say(play.__name__)
        with Lab(farshore, server, say, "--kubernetes", "--no-gate", "--rate", "0", has_observer=True, has_dns=True) as lab, \
                Site(farshore, stop_at, server, lab, say) as site:
            play(site)
            say.check(not site.failures, "; ".join(site.failures) or "every case holds")
