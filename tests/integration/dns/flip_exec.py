#!/usr/bin/env python3
"""`farshore run` flips through a program of `type: exec`, which changes a real PowerDNS.

usage: flip_exec.py FARSHORE STOP_AT
"""
import json
import pathlib
import sys

import dns_servers
import plays
from failover_scene import Run, Scene
from guards import AFTER_LOSS, AFTER_RESTART

API, HOME, AWAY = "api.corp.test.", "192.0.2.10", "198.51.100.10"
STEP = f"flip.main.{API}A"

# It finds its files in its working directory, and logs each swap.
PROGRAM = """
import json, os, sys, urllib.request

def api(body=None):
    request = urllib.request.Request(sys.argv[1], body and json.dumps(body).encode(), {"X-API-Key": open("api.key").read()},
                                     method="PATCH" if body else "GET")
    return json.loads(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).read() or "{}")

request, response = json.load(sys.stdin), {"result": "unsupported"}
if request["operation"] == "read":
    response = {"result": "ok", "records": [{**one, "ttl_s": one["ttl"], "values": [record["content"] for record in one["records"]]}
                                            for one in api()["rrsets"]]}
if request["operation"] == "swap":
    api({"rrsets": [{"name": one["name"], "type": one["type"], "ttl": one["after"]["ttl_s"], "changetype": "REPLACE",
                     "records": [{"content": value} for value in one["after"]["values"]]} for one in request["changes"]]})
    with open("swaps", "a") as log:
        print(request["note"], file=log)
    if os.path.exists("crash"):
        os.kill(os.getpid(), 9)
    response = {"result": "ok"}
print(json.dumps({"version": 1, **response}))
"""


def configure(scene: Scene, server: dns_servers.PowerDNS) -> pathlib.Path:
    """Returns the folder of the configuration and the program."""
    config = pathlib.Path(scene.lab.config + ".dns")
    address = f"127.0.0.1:{server.port}"
    dns = {"resolvers": [address],
           "providers": [{"name": "main", "type": "exec", "servers": [address], "timeout": "2m",
                          "command": ["./dns-program", f"{server.url}/api/v1/servers/localhost/zones/{server.zone}"]}],
           "records": [{"name": API, "type": "A", "provider": "main", "targets": {"rg1": [HOME], "rg2": [AWAY]}}]}
    config.write_text(f"{pathlib.Path(scene.lab.config).read_text()}\ndns: {json.dumps(dns)}\n")
    config.with_name("api.key").write_text(server.api_key)
    config.with_name("dns-program").write_text(f"#!{sys.executable} -S{PROGRAM}")
    config.with_name("dns-program").chmod(0o700)
    scene.config = str(config)
    return config.parent


def play(scene: Scene) -> None:
    with dns_servers.PowerDNS() as server:
        folder = configure(scene, server)

        def run(title: str, *words: str) -> None:
            server.change(API, "A", [HOME], 30)
            (folder / "swaps").write_text("")
            plan = scene.wait_plan(*words, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
            scene.say.check(any(step["id"] == STEP for step in plan["steps"]), f"{title}: the plan flips the record")
            code, last = Run(scene, *words, "--confirm", plan["confirm"], *scene.waivers(plan)).end(240)
            scene.say.check(code == 0 and server.ask(API).values == {AWAY}, f"{title}: {last['text']}")
            notes = (folder / "swaps").read_text().splitlines()
            scene.say.check(len(notes) == 1 and "epoch=" in notes[0], f"{title}: one swap was sent: {notes}")
            journal = json.dumps(scene.journal(scene.runs()[-1]))
            scene.say.check("EXEC ./dns-program" in journal, f"{title}: the journal has the request")

        run("a switchover", "switchover")
        (folder / "crash").touch()
        run("a program that crashes after its write is read back", "flip", "--to", "rg2")

        server.change(API, "A", [HOME], 30)
        (folder / "dns-program").unlink()
        plan = scene.plan("flip", "--to", "rg2")
        scene.say.check(plan["exit_code"] == 2 and any("./dns-program: cannot be started" in row["text"] for row in plan["guards"]),
                        "a missing program stops the plan")


if __name__ == "__main__":
    plays.run(plays.Row("exec", play))
