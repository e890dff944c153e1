"""What `setup gate`, `check`, the plans and NEXT say when the primary's servers declare a gate.

Only the tag is tested: no gate runs, and the old region returns with an empty store instead.

usage: gate_tags.py FARSHORE
"""
import json
import os
import shutil
import subprocess
import sys

from deployment import ORIGINS, Deployment, check
from operator_mode import retry, write_private


class Tagged(Deployment):
    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("server_tags: [", 'server_tags: ["Farshore:Gate", ') if region == "east" else config


def check_setup(site):
    folder = os.path.join(site.dir, "gate")
    os.mkdir(folder)
    text = site.farshore("setup", "gate", "config").stdout
    config = write_private(os.path.join(folder, "gate.yaml"), text)
    shutil.copy(site.accounts["SYS"].creds, os.path.join(folder, "view.creds"))
    shutil.copy(site.ca, os.path.join(folder, "ca.pem"))
    done = subprocess.run([site.program, "--config", config, "status", "--json"], env=site.env, capture_output=True, text=True, check=False)
    check("the gate's configuration reaches every region", [row["verdict"] for row in json.loads(done.stdout)["regions"]] == ["OK"] * 3, done)

    secret = write_private(os.path.join(folder, "secret.yaml"), json.dumps({
        "version": 1, "nats": {"view": {"user": "viewer", "password": "hunter2"}, "operator": {"sys": {"token": "hunter3"}}},
        "regions": [{"name": "no", "role": "primary", "nats": {"urls": site.urls("east")}},
                    {"name": "1.0", "role": "standby", "nats": {"urls": site.urls("west"), "view": {"user": "viewer", "password": "hunter4"}}}]}))

    def setup(*words):
        return subprocess.run([site.program, "--config", secret, "setup", "gate", *words], env=site.env, capture_output=True, text=True, check=False)

    text = setup("--store", '/a b/"100%$x').stdout
    check("no secret is printed", "hunter" not in text and 'password_file: "1.0.view.password"' in text, text)
    check("the drop-in quotes its arguments", r'--store "/a b/\"100%%$$x" --region "no"' in text, text)
    for words in (["helm"], ["systemd", "--region", "nowhere"], ["--store", "relative"], ["chart"]):
        check(f"setup gate {' '.join(words)} is refused", setup(*words).returncode == 64)


def main():
    with Tagged(sys.argv[1], origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False) as site:
        check_setup(site)
        site.publish("orders.new", ["one"], "east")
        site.wait_until_mirrored()
        checks = {row["id"]: row for row in site.json("check")["checks"]}
        check("check counts the gates", "1 of 1 in east, 0 of 1 in west" in checks["gate"]["evidence"], checks["gate"])
        check("no tail mirror is asked for", checks["gate"]["result"] == checks["tails"]["result"] == "GO", checks["tails"])
        site.wait_until_observed()
        site.lose("east")

        plan = site.plan("failover")
        check("a new process has the tags from the observer", plan["streams"][0]["tail_mirror"] == "gate", plan["streams"])
        check("G33 needs no waiver", "G33" not in plan["confirm"], plan["confirm"])
        check("the plan names the gates", "through its gates" in (text := site.farshore("plan", "failover").stdout), text)
        done = retry("a failover", lambda: (run := site.farshore(*site.run_words("failover", site.plan("failover")))).returncode != 3 and run)
        check("the failover ends with the gates", done.returncode == 0 and "through their gates" in done.stdout, done)
        back = site.json("plan", "return")
        check("plan return is short", (back["way"], back["returncode"]) == ("gate", 0) and "gate export" in back["commands"]["systemd"], back)
        for commands in back["commands"].values():
            subprocess.run(["sh", "-n"], input=commands, text=True, check=True)
        retry("advice about frozen servers", lambda: "frozen" in json.dumps(site.json("status")["next"]))

        shutil.rmtree(os.path.join(site.dir, "east-n1", "jetstream"))
        site.start("east")
        retry("advice about the folders", lambda: "gate export" in json.dumps(site.json("status")["next"]), 60)
        check("NEXT says how the folders get to reconcile", True)


main()
