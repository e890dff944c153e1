"""The set-up and one incident under a real kubelet, with farshore's image, the NATS chart and the observer's chart.

Usage: under_kubelet.py

Each region is a namespace under Pod Security `restricted`. The engineer uses node ports, and the pods use the Services' names.
The servers' image has only nats-server, and the chart's reloader is off.
"""
import json
import pathlib
import re

import charts
import kube
import yaml
from checks import check, finish, retry
from hosted_site import PORTS, SIZES, HostedSite, require_programs
from hosts import Network
from image import SOURCE, Image, require
from kube_node import Node
from operator_mode import write_private
from servers import server_path

IMAGE = "localhost/farshore:test"
ADDED_CONTAINERS = "ephemeralContainerStatuses"
OBSERVER = "deployment/farshore-observer"


def service_of(region):
    return f"nats.{region}.svc.cluster.local"


class Site(HostedSite):
    def __init__(self, node):
        super().__init__(["IP:" + node.host.address, *("DNS:" + service_of(region) for region in SIZES)])
        self.node = node

    def add_images(self):
        archive = self.node.folder / "farshore.tar"
        Image(self.dir).buildah("push", "farshore", f"docker-archive:{archive}:{IMAGE}")
        self.node.import_image(archive)
        self.node.add_program_image("nats-server", server_path())
        self.node.add_program_image("busybox", self.node.host.system / "usr/bin/busybox")

    def add_server(self, region, pod):
        """A Service for the pod alone gives it node ports, and a fixed address for its name in the chart's headless Service."""
        name = f"{region}-{pod}"
        spec = {"type": "NodePort", "publishNotReadyAddresses": True, "selector": {"statefulset.kubernetes.io/pod-name": pod},
                "ports": [{"name": kind, "port": port} for kind, port in PORTS.items()]}
        service = self.node.create("Service", spec, name=pod, namespace=region)
        self.node.add_name(pod + ".nats-headless", service)
        self.node.add_volume(name)
        self.regions.setdefault(region, []).append(name)
        self.addresses[name] = self.node.host.address
        self.ports[name] = {port["name"]: port["nodePort"] for port in service["spec"]["ports"]}

    def install_chart(self, region, *options):
        gateways = [{"name": other, "urls": [f"nats://nats-{number}.nats-headless.{other}:7222" for number in range(size)]}
                    for other, size in SIZES.items()]
        values = {**charts.restricted(runAsUser=1000, fsGroup=2000), "reloader": {"enabled": False}, "natsBox": {"enabled": False},
                  "global": {"image": {"registry": "localhost", "pullPolicy": "Never"}},
                  "configMap": {"merge": {"data": self.login_files("/etc/nats-config", "/data")}},
                  "config": {"serverNamePrefix": region + "-", "jetstream": {"enabled": True}, "merge": {"$include": "logins.conf"},
                             "cluster": {"enabled": True, "replicas": SIZES[region], "merge": {"name": region}},
                             "gateway": {"enabled": True, "merge": {"name": region, "gateways": gateways}}}}
        self.node.helm("upgrade", "--install", "nats", charts.nats_chart(), "--namespace", region, "--values=-", *options,
                       "--set=container.image.repository=nats-server,container.image.tag=test", input=json.dumps(values))

    def wait_for_rollout(self, namespace, workload="statefulset/nats"):
        self.node.kubectl("--namespace", namespace, "rollout", "status", workload, "--timeout=5m")

    def start_servers(self):
        self.node.start()
        self.add_images()
        for region, size in SIZES.items():
            self.node.add_namespace(region)
            for number in range(size):
                self.add_server(region, f"nats-{number}")
            self.install_chart(region)
            self.node.add_name("nats", *self.node.items("services", "--namespace", region, "--field-selector=metadata.name=nats"))
        for region in SIZES:
            self.wait_for_rollout(region)

    def write_config(self):
        """The servers know neither their node ports nor their Services, so the engineer adds both."""
        self.type("farshore config init --context sys --context shop")
        settings = yaml.safe_load(pathlib.Path(self.config).read_text())
        for region in settings["regions"]:
            region["nats"] = {"urls": self.urls(region["name"])}
            region["service_urls"] = [f"tls://{service_of(region['name'])}:4222"]
        write_private(self.config, yaml.safe_dump(settings, sort_keys=False))

    def add_secret(self, namespace, name, folder):
        self.node.kubectl("--namespace", namespace, "create", "secret", "generic", name, f"--from-file={self.folders}/{folder}/etc")

    def install_gates(self, region):
        self.add_secret(region, "farshore-gate", "gate-" + region)
        self.type(f"farshore setup gate helm --region {region} >gate-values.yaml")
        self.install_chart(region, f"--values={self.dir}/gate-values.yaml", f"--set=farshore.image={IMAGE}")
        self.wait_for_rollout(region)

    def install_observer(self):
        self.node.add_volume("recordings")
        self.add_secret("arbiter", "farshore", "observer")
        self.node.helm("install", "farshore", charts.OBSERVER, "--namespace=arbiter",
                       f"--set=image={IMAGE},imagePullPolicy=Never,persistence.enabled=true")
        self.wait_for_rollout("arbiter", OBSERVER)

    def block_gateways(self):
        """The rules can stay, because new pods get new addresses."""
        pods = ",".join(pod["status"]["podIP"] for pod in self.node.items("pods", "--namespace=east"))
        self.node.host.run(f"for side in -s -d; do iptables -I FORWARD $side {pods} -p tcp -m multiport --ports 7222 -j DROP; done")

    def kill_primary(self):
        """The new pods stay Pending, as if their nodes were gone."""
        self.node.kubectl("cordon", self.node.host.name)
        self.node.kubectl("delete", "pods", "--namespace=east", "--all", "--now")

    def return_primary(self):
        self.node.kubectl("uncordon", self.node.host.name)
        self.wait_for_rollout("east")

    def server_log(self, name):
        region, _, pod = name.partition("-")
        return self.node.kubectl("logs", "--namespace", region, pod, "--container=nats")

    def observer_log(self):
        return self.node.kubectl("logs", "--namespace=arbiter", OBSERVER)

    def check_platform(self):
        restarted = [status for pod in self.node.items("pods", "--all-namespaces")
                     for status in pod["status"].get("containerStatuses", ()) if status["restartCount"] > 0]
        check("no container has crashed or failed its probe", not restarted, restarted)
        self.check_review()

    def check_review(self):
        """Runs the commands of the manual's section."""
        def find_pod():
            return next(pod for pod in self.node.items("pods", "--namespace=arbiter") if pod["spec"]["containers"][0]["name"] == "observer")

        section = (SOURCE / "docs/tasks/review.md").read_text().partition("### From the observer's pod")[2].partition("\n## ")[0]
        section = section.replace("POD", find_pod()["metadata"]["name"]).replace("--image busybox", "--image localhost/busybox:test")
        section = section.replace("\nkubectl", f"\n{kube.program('kubectl')} --kubeconfig {self.node.env['KUBECONFIG']} -n arbiter")
        *commands, copy = "".join(re.findall(r"```sh\n(.*?)```", section, re.S)).splitlines()
        for command in commands:
            self.type(command)
        report = pathlib.Path(self.dir, "incident.md").read_text()
        check("the observer's pod exports the incident", "failover" in report and "DOWN" in report, report)
        retry("the added container", lambda: any("running" in one["state"] for one in find_pod()["status"].get(ADDED_CONTAINERS, ())))
        self.type(copy)
        self.type("farshore verify recordings/*-observe-*.frec")

    def print_logs(self):
        print(self.node.host.run("journalctl --lines=60; tail -n 30 /var/log/containers/* || true"))
        print(self.node.kubectl("get", "pods,events", "--all-namespaces"))


def main():
    require_programs()
    require("buildah", kube.program("kubelet"))
    charts.nats_chart()
    with Network() as network, Site(Node(network.add("node"))) as site:
        site.play()
    finish()


if __name__ == "__main__":
    main()
