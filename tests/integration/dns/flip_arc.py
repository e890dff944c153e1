#!/usr/bin/env python3
"""A failover and a failback through routing controls of Route 53 ARC, with one endpoint silent and one that fails updates.

usage: flip_arc.py FARSHORE STOP_AT

The cluster is a double. A real PowerDNS stands for Route 53's name servers: it answers as the controls say.
"""

import json
import os
import subprocess
import sys
from typing import Any

import dns_servers
import plays
from failover_loss import come_back
from flip import API, AWAY, HOME, NATS, moves_along
from labs import Watch, verdict

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "doubles"))
from arc import Cluster, States, arn_of
from route53 import KEY, SECRET

AT_HOME = {arn_of("rg1"): "On", arn_of("rg2"): "Off"}


def configure(scene: Any, cluster: Cluster, zone: Any) -> None:
    provider = {
        "name": "main",
        "type": "arc",
        "key_file": zone.file("aws.key", KEY),
        "secret_file": zone.file("aws.secret", SECRET),
        "servers": [f"127.0.0.1:{zone.port}"],
        "endpoints": [{"url": one.url, "aws_region": one.aws_region} for one in cluster.endpoints],
        "routing_controls": [{"region": region, "arn": arn_of(region)} for region in ("rg1", "rg2")],
    }
    records = [{"name": name, "type": "A", "provider": "main", "targets": {"rg1": [HOME], "rg2": [AWAY]}} for name in (API, NATS)]
    dns = {"resolvers": [f"127.0.0.1:{zone.port}"], "providers": [provider], "records": records}
    scene.config = scene.lab.config + ".dns"
    with open(scene.lab.config, encoding="utf-8") as file, open(scene.config, "w", encoding="utf-8") as out:
        out.write(f"{file.read()}\ndns: {json.dumps(dns)}\n")


def check_dns(scene: Any) -> dict[str, Any]:
    command = [scene.farshore, "--config", scene.config, "check", "--json"]
    done = subprocess.run(command, check=False, env=scene.environment, capture_output=True, text=True, timeout=120)
    return next(row for row in json.loads(done.stdout)["checks"] if row["id"] == "dns")


def there_and_back(scene: Any, cluster: Cluster) -> None:
    scene.lab.wait_until_saved()
    found = json.dumps(check_dns(scene))
    scene.say.check("5 of 5 cluster endpoints" in found, f"check reads at every endpoint: {found}")
    cluster.states = dict.fromkeys(AT_HOME, "Off")
    found = json.dumps(check_dns(scene))
    scene.say.check("all-controls-off" in found, f"check shows that both controls are Off: {found}")
    cluster.states = dict(AT_HOME)
    cluster.endpoints[0].fault("silent", 10**6)
    cluster.endpoints[1].fault("5xx", 10**6)
    scene.lab.fault("kill", "rg1")
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 is DOWN", lambda line: verdict(line, "rg1") == "DOWN", 60)
    moves_along(scene, "failover")
    scene.say.check(cluster.states == {arn_of("rg1"): "Off", arn_of("rg2"): "On"}, f"rg2 is On: {cluster.states}")
    come_back(scene)
    moves_along(scene, "failback")
    scene.say.check(cluster.states == AT_HOME, f"the controls are as they were: {cluster.states}")
    scene.say.check(len(cluster.updates) == 4, f"each flip was one failed update and one more: {cluster.updates}")


def play(scene: Any) -> None:
    cluster = Cluster(dict(AT_HOME))
    with dns_servers.PowerDNS() as zone:

        def follow(states: States) -> bool:
            for name in (API, NATS):
                zone.change(name, "A", [HOME if states[arn_of("rg1")] == "On" else AWAY], 30)
            return True

        follow(AT_HOME)
        cluster.rule = follow
        cluster.start()
        try:
            configure(scene, cluster, zone)
            there_and_back(scene, cluster)
        finally:
            cluster.stop()


if __name__ == "__main__":
    plays.run(plays.Row("arc", play))
