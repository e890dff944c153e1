"""Moves that keep the streams' names, while the real NACK controller enforces their placement in the primary.

Usage: nack.py FARSHORE

FARSHORE_NACK is a folder with the program `nack` and its `crds.yaml`; see docs/tasks/lab.md.
Both clusters have NACK's Deployment, and one of them has its objects. Only that one runs the program, because NACK's metrics
port is always 8080.
"""
import os
import pathlib
import re

import kube_operators
from kube_operators import PERIOD_S, PRIMARY, REGIONS, STANDBY, Operator, Site, is_ready, pod_spec
from ledger import Wire

NAMESPACE, DEPLOYMENT = "nats", "nack"
FINALIZER = "lab.test/process"
PLACED = {"replicas": 3, "storage": "file", "placement": {"cluster": PRIMARY}}
OBJECTS = {"Stream": {"name": "ORDERS", "subjects": ["orders.>"], **PLACED},
           "Consumer": {"streamName": "ORDERS", "durableName": "billing", "ackPolicy": "explicit"},
           "KeyValue": {"bucket": "PRICES", "history": 1, **PLACED},
           "ObjectStore": {"bucket": "INVOICES", **PLACED}}
SUBJECTS = {"ORDERS": "orders.%d", "KV_PRICES": "$KV.PRICES.item-%d", "OBJ_INVOICES": "$O.INVOICES.C.chunk-%d"}


def nack_folder() -> pathlib.Path:
    if not os.environ.get("FARSHORE_NACK"):
        kube_operators.skip("no NACK: FARSHORE_NACK is empty; see docs/tasks/lab.md")
    return pathlib.Path(os.environ["FARSHORE_NACK"])


def follow_pods(site: Site, region: str, nack: Operator) -> None:
    """NACK runs while its Deployment has a pod. A finalizer keeps a deleted pod until the process has exited."""
    cluster = site.clusters[region]
    code, pods = cluster.request("GET", f"/api/v1/namespaces/{NAMESPACE}/pods")
    pods = pods["items"] if code == 200 else []  # a dead region has none
    deleted = [pod["metadata"]["name"] for pod in pods if "deletionTimestamp" in pod["metadata"]]
    if len(pods) == len(deleted):
        nack.stop()
    elif not nack.process:
        nack.start()
    for name in deleted:
        cluster.patch("Pod", NAMESPACE, name, {"metadata": {"finalizers": None}})


def urls_of(site: Site, region: str) -> str:
    return ",".join(f"nats://app:app@127.0.0.1:{site.lab.nodes[name]['client_port']}" for name in site.lab.names(region))  # the lab's login


def deploy_nack(site: Site, region: str, has_objects: bool) -> None:
    site.install_crds(region, nack_folder() / "crds.yaml")
    spec = pod_spec(DEPLOYMENT, 1)
    spec["template"]["metadata"]["finalizers"] = [FINALIZER] if has_objects else []
    spec["template"]["spec"]["containers"][0]["image"] = "natsio/jetstream-controller:0.22.4"
    site.clusters[region].put("Deployment", NAMESPACE, DEPLOYMENT, spec=spec)
    if not has_objects:
        return
    nack = Operator(site, region, nack_folder() / "nack", "--control-loop", f"--sync-interval={PERIOD_S}s",
                    "--health-probe-bind-address=0", "-s", urls_of(site, region))
    site.repeat(lambda: follow_pods(site, region, nack))


def streams(site: Site) -> dict[str, object]:
    """Of each stream: its cluster, its placement and its number of messages, or else the server's error."""
    infos = {name: site.ask(f"STREAM.INFO.{name}") for name in SUBJECTS}
    return {name: (info["cluster"]["name"], info["config"].get("placement", {}).get("cluster"), info["state"]["messages"])
            if "config" in info else info.get("error") for name, info in infos.items()}


def publish(site: Site, region: str, number: int) -> None:
    """The message with this number goes to each stream."""
    wire = Wire(site.port(region))
    for name, subject in SUBJECTS.items():
        ack = wire.request(subject % number, wait_s=10) or {}
        count = site.ask(f"STREAM.INFO.{name}")["state"]["messages"]  # a failover leaves a gap in a bucket's sequence
        site.say.check((ack.get("stream"), count) == (name, number), f"{name} stores message {number}: {ack}")
    wire.close()


def set_up(site: Site, home: str) -> None:
    for region in REGIONS:
        deploy_nack(site, region, has_objects=region == home)
    cluster = site.clusters[home]
    for kind, spec in OBJECTS.items():
        cluster.put(kind, NAMESPACE, kind.lower(), spec=spec)
        site.say.wait(f"NACK has created the {kind}", lambda kind=kind: is_ready(cluster.get(kind, NAMESPACE, kind.lower())), 90)
    publish(site, PRIMARY, 1)
    for name in SUBJECTS:
        origin = site.ask(f"STREAM.INFO.{name}")["config"]
        mirror = {**origin, "name": f"{name}_MIRROR", "subjects": [], "mirror": {"name": name}, "placement": {"cluster": STANDBY},
                  "duplicate_window": 0}
        reply = site.ask(f"STREAM.CREATE.{name}_MIRROR", mirror, wait_s=20)
        site.say.check("config" in reply, f"{name} has a mirror {reply.get('error', '')}")
    site.say.wait("the mirrors have the message", lambda: all(
        site.ask(f"STREAM.INFO.{name}_MIRROR")["state"]["messages"] == 1 for name in SUBJECTS), 60)
    site.configure(namespaces=["shop", NAMESPACE], nack=f"{NAMESPACE}/{DEPLOYMENT}")
    site.ask("STREAM.UPDATE.ORDERS", {**site.ask("STREAM.INFO.ORDERS")["config"], "subjects": ["other.>"]})
    site.say.wait("NACK undoes a manual change", lambda: site.owner("orders.1") == "ORDERS", 60)


def check_streams(site: Site, region: str, messages: int) -> None:
    expected = dict.fromkeys(SUBJECTS, (region, region, messages))
    site.comes(lambda: streams(site) == expected, 20)
    site.check_stays("the streams (cluster, placement, messages)", lambda: streams(site), expected)
    consumer = site.ask("CONSUMER.INFO.ORDERS.billing")
    site.say.check((consumer.get("cluster", {}).get("name"), consumer.get("num_pending")) == (region, messages),
                   f"the consumer is in {region} with {messages} pending messages {consumer.get('error', '')}")


def nack_replicas(site: Site) -> list[int]:
    return [site.clusters[region].get("Deployment", NAMESPACE, DEPLOYMENT)["spec"]["replicas"] for region in REGIONS]


def fail_over_and_back(site: Site) -> None:
    site.kill_primary()
    site.run("failover", "--keep-names", waive=("G33:*",))  # this lab has no tail mirrors
    check_streams(site, STANDBY, 1)
    publish(site, STANDBY, 2)
    site.lab.fault("start", PRIMARY)
    site.say.wait("the former primary is back", lambda: len(site.lab.meta_leaders()[1]) == len(site.lab.nodes) and
                  site.clusters[PRIMARY].request("GET", "/readyz")[0] == 200, 120)
    check_streams(site, STANDBY, 2)
    site.say.wait("the watchdog has stopped the former primary's NACK", lambda: nack_replicas(site)[0] == 0, 30)
    site.run("failback")
    check_streams(site, PRIMARY, 2)
    publish(site, PRIMARY, 3)
    site.say.check((replicas := nack_replicas(site)) == [1, 1], f"NACK runs again in both clusters: {replicas}")


def in_standby(site: Site) -> None:
    """NACK survives the primary, and would create its streams again or move them back."""
    set_up(site, STANDBY)
    fail_over_and_back(site)


def returns_with_primary(site: Site) -> None:
    """NACK dies with the primary, and may start before the Kubernetes watchdog stops it. preventUpdate covers that moment."""
    set_up(site, PRIMARY)
    for kind in OBJECTS:
        site.clusters[PRIMARY].patch(kind, NAMESPACE, kind.lower(), {"spec": {"preventUpdate": True}})
    fail_over_and_back(site)


def in_primary(site: Site) -> None:
    """In a switchover, the old region's NACK keeps running too."""
    set_up(site, PRIMARY)
    site.lab.wait_until_saved()
    site.run("switchover", "--keep-names")
    check_streams(site, STANDBY, 1)
    publish(site, STANDBY, 2)


def check_printed(site: Site, nack: Operator, name: str) -> None:
    """NACK creates the mirror that `setup nack` prints, and then neither undoes its promotion nor deletes it."""
    cluster, mirror = site.clusters[STANDBY], f"{name}_MIRROR"
    settings = {"description": 'a "b": #c\n---\n\x85\U0001f600', "max_bytes": 1 << 24, "max_msgs_per_subject": 5, "storage": "file",
                "allow_rollup_hdrs": True, "deny_delete": True, "compression": "s2", "max_age": 0, "num_replicas": 3}
    site.ask(f"STREAM.CREATE.{name}", {"name": name, "subjects": [name.lower()], "placement": {"cluster": PRIMARY}, **settings}, wait_s=20)
    objects = site.output("setup", "nack")
    site.kubectl(STANDBY, "apply", "--validate=strict", f"--namespace={NAMESPACE}", "--filename=-", text=objects)
    (label,) = re.findall(r'metadata:\n  name: "(.*)"', objects)
    nack.start()
    site.say.wait("NACK has created the mirror", lambda: is_ready(cluster.get("Stream", NAMESPACE, label)), 90)
    config = site.ask(f"STREAM.INFO.{mirror}")["config"]
    site.say.check({key: config[key] for key in settings} == settings and config["placement"]["cluster"] == STANDBY,
                   f"the mirror has its origin's settings: {config}")
    reply = site.ask(f"STREAM.UPDATE.{mirror}", {**config, "mirror": None, "subjects": ["promoted." + name]})
    site.say.check("config" in reply, f"the mirror is promoted {reply.get('error', '')}")
    cluster.patch("Stream", NAMESPACE, label, {"spec": {"maxMsgs": 1}})
    site.say.wait("NACK has seen the changed object", lambda: cluster.get("Stream", NAMESPACE, label)["status"]["observedGeneration"] == 2,
                  60)
    site.kubectl(STANDBY, "delete", f"--namespace={NAMESPACE}", "stream", label)
    site.check_stays("the promoted stream", lambda: site.ask(f"STREAM.INFO.{mirror}").get("config"), reply["config"])
    nack.stop()
    for stream in (mirror, name):
        site.ask(f"STREAM.DELETE.{stream}")


def printed_mirrors(site: Site) -> None:
    site.install_crds(STANDBY, nack_folder() / "crds.yaml")
    site.clusters[STANDBY].put("Namespace", None, NAMESPACE)
    site.kubectl(STANDBY, "apply", "--validate=strict", "--dry-run=server", "--filename=-", text=site.output("setup", "nack", "all"))
    nack = Operator(site, STANDBY, nack_folder() / "nack")
    program = (*nack.argv, "-s", urls_of(site, STANDBY))
    for name, options in (("LOOP", ("--control-loop", f"--sync-interval={PERIOD_S}s", "--health-probe-bind-address=0")),
                          ("LEGACY", (f"--kubeconfig={site.kubeconfigs[STANDBY]}",))):
        nack.argv = (*program, *options)
        check_printed(site, nack, name)


if __name__ == "__main__":
    kube_operators.main([in_standby, returns_with_primary, in_primary, printed_mirrors], nack_folder)
