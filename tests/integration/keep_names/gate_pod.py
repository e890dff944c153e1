"""The primary's server runs as a pod of the NATS chart, with the values of `setup gate helm` and the program from the image.

usage: gate_pod.py FARSHORE
"""
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

import charts
import kube
import parts
from checks import check, retry
from deployment import ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from image import Image
from pods import Pod, ServerImage
from servers import free_ports, wait_for_port

SERVER, WATCHER, NAME = "nats", "farshore", "east-n1"
RESTORED = re.compile(r"Starting restore for stream '.* > ORDERS'")
RESTRICTED = charts.restricted(runAsUser=1000, fsGroup=2000)


def read(path):
    return pathlib.Path(path).read_text()


class Site(Deployment):
    def __init__(self, farshore):
        super().__init__(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False)
        self.store = os.path.join(self.dir, NAME)
        self.publish("orders.new", ["first"], "east")
        self.wait_until_mirrored()
        self.secret = {"gate.yaml": self.farshore("setup", "gate", "config").stdout, "view.creds": read(self.accounts["SYS"].creds),
                       "ca.pem": read(self.ca)}

    def own_values(self):
        """The chart sets the name, the ports, the tags and the store. The rest of the configuration is an included file."""
        rest = re.sub(r"(?s)^.*?(?=cluster \{)", "", self.server_config("east", NAME)).replace(self.dir, "/etc/nats-config")
        files = {os.path.basename(path): read(path) for path in (self.tls.ca, self.tls.cert, self.tls.key)}
        return {"configMap": {"merge": {"data": {"rest.conf": rest, **files}}},
                "config": {"nats": {"port": self.ports[NAME]["client"]}, "monitor": {"port": self.ports[NAME]["monitor"]},
                           "jetstream": {"fileStore": {"pvc": {"size": "2Gi"}}},
                           "merge": {"host": "127.0.0.1", "server_tags": ["region:east"], "$include": "rest.conf"}}}

    def replace_with_pod(self, image, variant, team):
        """Stops the plain server, and gives its store to a new pod, whose init container has run."""
        objects = charts.render_nats(self.own_values(), team, self.farshore("setup", "gate", "helm", "--region", "east").stdout)
        self.kill("east", signal.SIGTERM)
        pod = Pod(self.dir, NAME, charts.pod_of(objects), images={"localhost/farshore": image, "nats": ServerImage(self.dir, variant)},
                  files={"nats-config": objects["ConfigMap"]["data"], "farshore-gate": self.secret}, claim=self.store)
        subprocess.run(["chown", "-R", f"{pod.security.get('runAsUser', 0)}:{pod.security.get('fsGroup', 0)}", self.store], check=True)
        pod.initialize()
        return pod

    def start_server(self, pod):
        self.running[NAME] = pod.start(SERVER)
        pod.wait_for_log(SERVER, "Server is ready")
        self.wait_for_meta_leader()

    def wait_for_watcher(self):
        def is_working():
            (found,) = (row for row in self.json("check")["checks"] if row["id"] == "watchers")
            return any(item["name"] == NAME and item["result"] == "GO" for item in found["items"])
        retry("a watcher without problems", is_working)

    def strand(self, pod, number):
        """East alone stores a message, its server gets the signal, and west takes over."""
        self.wait_until_saved()
        self.lose("west")
        self.publish("orders.new", ["stranded"], "east")
        time.sleep(2)  # for the observer's next sample
        os.kill(pod.pid(SERVER), number)
        del self.running[NAME]
        self.start("west")
        self.wait_for_meta_leader()
        self.wait_until_saved()
        self.finish("failover", waive=["G4", "G33:ORDERS"], retry_on=[*AFTER_LOSS, *AFTER_RESTART])

    def check_return(self, pod):
        check("the old stream is set aside", any(pathlib.Path(self.store, "set-aside/streams").rglob("*.blk")))
        check("the server never restored it", not RESTORED.search(pod.log(SERVER)), pod.log(SERVER))
        done = pod.run(WATCHER, ["farshore", "gate", "export", "--store", "/data"])
        check("the export of `plan return` runs in the watcher's container", done.returncode == 0 and "ORDERS" in done.stdout, done)
        self.wait_for_watcher()
        self.finish("reconcile", retry_on=AFTER_RESTART)
        orders = [json.loads(text) for text in self.payloads("ORDERS")]
        check("the watcher supplies the stranded message", orders == ["first", "stranded"], orders)
        check("the watcher's container never exited", pod.running[WATCHER].poll() is None)


def killed(farshore, image):
    """Under `restricted`, the server's container dies and alone restarts."""
    with Site(farshore) as site, site.replace_with_pod(image, "alpine", RESTRICTED) as pod:
        pod.start(WATCHER)
        site.start_server(pod)
        check("the server has the container's process", read(f"/proc/{pod.pid(SERVER)}/cmdline").startswith("nats-server\0--config\0"))
        check("without a failover, it gets its stream", RESTORED.search(pod.log(SERVER)), pod.log(SERVER))
        site.wait_for_watcher()
        site.strand(pod, signal.SIGKILL)
        pod.running[SERVER].wait(60)
        check("nothing is set aside before the restart", not os.path.exists(os.path.join(site.store, "set-aside/streams")))
        site.start_server(pod)
        check("the gate sets the store aside", "what the failover superseded is now in" in pod.log(SERVER), pod.log(SERVER))
        site.check_return(pod)
        done = pod.run(SERVER, charts.container_of(pod.spec, SERVER)["lifecycle"]["preStop"]["exec"]["command"])
        check("the preStop hook stops the server", done.returncode == 0 and pod.running[SERVER].wait(60) == 0, done)


def frozen(farshore, image):
    """With the chart's defaults, the server is root with capabilities, and the watcher has none."""
    with Site(farshore) as site, site.replace_with_pod(image, "scratch", {}) as pod:
        (pod.volumes["farshore-gate"] / "gate.yaml").unlink()
        pod.start(WATCHER)
        pod.wait_for_log(WATCHER, "exited with 78")
        pod.write(pod.volumes["farshore-gate"], site.secret)
        site.start_server(pod)
        pod.wait_for_log(WATCHER, "watching")
        os.kill(int(read("/proc/{0}/task/{0}/children".format(pod.pid(WATCHER)))), signal.SIGKILL)
        pod.wait_for_log(WATCHER, "watching", 2)
        site.wait_for_watcher()
        check("the watcher works after a missing configuration and a kill", True)
        site.strand(pod, signal.SIGSTOP)
        pod.wait_for_log(WATCHER, "is killed, to start again")
        pod.running[SERVER].wait(60)
        site.start_server(pod)
        site.check_return(pod)
        check("the watcher's container ends on SIGTERM", pod.stop(WATCHER) == 0)


def waiting(farshore, image):
    """No other region responds, and the pod is deleted."""
    with Site(farshore) as site, site.replace_with_pod(image, "alpine", RESTRICTED) as pod:
        site.kill("west")
        site.kill("arbiter")
        pod.initialize()  # as after a reboot of the node
        pod.start(WATCHER)
        for is_shared in (True, False):  # without a shared namespace, the gate is PID 1
            pod.spec["shareProcessNamespace"] = is_shared
            pod.start(SERVER)
            pod.wait_for_log(SERVER, "waiting without a limit")
            if is_shared:
                pod.wait_for_log(WATCHER, "no nats-server process has the id in --pid-file")
                for word in ("reload", "ldm"):
                    done = pod.run(SERVER, ["nats-server", f"-sl={word}=/var/run/nats/nats.pid"])
                    check(f"{word} finds the gate by the pid file, and leaves it waiting",
                          done.returncode == 0 and pod.running[SERVER].poll() is None, done)
            code = pod.stop(SERVER)
            check("SIGTERM ends the gate without a server", code == 143 and "was not started" in (log := pod.log(SERVER)) and
                  "Starting nats-server" not in log, (code, pod.log(SERVER)))


def observer(farshore, image):
    """The pod of the observer's own chart."""
    with Site(farshore) as site:
        site.observer.kill()
        spec, (port,) = charts.pod_of(charts.render(charts.OBSERVER)), free_ports(1)
        spec["containers"][0]["args"][-1] = f"127.0.0.1:{port}"
        config, files = read(site.config), {}
        for number, path in enumerate((site.ca, *(account.creds for account in site.accounts.values()))):
            config, files[f"file{number}"] = config.replace(path, f"/etc/farshore/file{number}"), read(path)
        files["farshore.yaml"] = config
        with Pod(site.dir, "observer", spec, images={"localhost/farshore": image}, files={"farshore": files}) as pod:
            pod.start("observer")
            wait_for_port(port)
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            retry("the liveness probe", lambda: opener.open(f"http://127.0.0.1:{port}/healthz").status == 200)
            site.wait_until_saved()
            check("the observer saves the state, and records", any(path.is_file() for path in pod.volumes["recordings"].rglob("*")))
            check("and ends on SIGTERM", pod.stop("observer") == 0, pod.log("observer"))


for part in parts.select([killed, frozen, waiting, observer]):
    kube.program("helm")
    if part is not observer:
        charts.nats_chart()
    with tempfile.TemporaryDirectory() as folder:
        part(sys.argv[1], Image(folder))
