"""What `setup gate`, `check`, the plans and NEXT say when the primary's servers declare a gate.

The old region returns through the command and the configuration that `setup gate` printed.

usage: gate_tags.py FARSHORE
"""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time

from checks import check, retry
from deployment import ORIGINS, Deployment
from guards import AFTER_LOSS
from matrix_client import Connection
from operator_mode import write_private
from servers import die_with_parent


class Tagged(Deployment):
    def server_config(self, region, name):
        config = super().server_config(region, name)
        return config.replace("server_tags: [", 'server_tags: ["Farshore:Gate", ') if region == "east" else config


def check_setup(site):
    folder = os.path.join(site.dir, "gate")
    os.mkdir(folder)
    text = site.farshore("setup", "gate", "config").stdout
    check("the gate's configuration names the lock's account", f'lock_account: "{site.accounts["SHOP"].key}"' in text, text)
    config = write_private(os.path.join(folder, "gate.yaml"), text)
    shutil.copy(site.accounts["SYS"].creds, os.path.join(folder, "view.creds"))
    shutil.copy(site.ca, os.path.join(folder, "ca.pem"))
    done = site.farshore("status", "--json", config=config)
    verdicts = [row["verdict"] for row in json.loads(done.stdout)["regions"]]
    check("the gate's configuration reaches every region", verdicts == ["OK"] * 3, done)

    secret = write_private(os.path.join(folder, "secret.yaml"), json.dumps({
        "version": 1, "gate": {"self_fence": "90s"}, "verdict": {"hold": "2m"},
        "nats": {"view": {"user": "viewer", "password": "hunter2"}, "operator": {"sys": {"token": "hunter3"}}},
        "regions": [{"name": "no", "role": "primary", "nats": {"urls": site.urls("east")}},
                    {"name": "1.0", "role": "standby",
                     "nats": {"urls": site.urls("west"), "view": {"user": "viewer", "password": "hunter4"}}},
                    {"name": "third", "role": "arbiter"}]}))

    def setup(*words):
        return site.farshore("setup", "gate", *words, config=secret)

    text = setup("--store", '/a b/"100%$x').stdout
    check("no secret is printed", "hunter" not in text and 'password_file: "1.0.view.password"' in text, text)
    check("the drop-in quotes its arguments", r'--store "/a b/\"100%%$$x" --region "no"' in text, text)
    check("the gate's configuration has the lease", "gate:\n  self_fence: 90s\nverdict: {hold: 2m}\n" in text, text)
    check("and says that the lock's account is unknown", "gate.lock_account is missing" in text, text)
    for words in (["helm"], ["watcher"], ["systemd", "--region", "nowhere"], ["--store", "relative"], ["chart"]):
        check(f"setup gate {' '.join(words)} is refused", setup(*words).returncode == 64)


def check_units(site):
    if not shutil.which("systemd-analyze"):
        print("SKIPPED: no systemd-analyze")
        return
    folder = os.path.join(site.dir, "units")
    os.makedirs(os.path.join(folder, "nats-server.service.d"))
    units = [write_private(os.path.join(folder, "nats-server.service"), "[Service]\nExecStart=/bin/true\n")]
    for part, name in (("systemd", "nats-server.service.d/farshore-gate.conf"), ("watcher", "farshore-watcher.service")):
        text = site.farshore("setup", "gate", part, "--region", "east").stdout
        path = write_private(os.path.join(folder, name), re.sub(r"(?m)^(ExecStart\w*)=\S+", r"\1=/bin/true", text))
        check(f"{part}: no unit requires or waits for another", not re.search(r"(?m)^(Requi|BindsTo|PartOf|Before|After)", text), text)
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", *units, path], capture_output=True, text=True, check=False)
    check("systemd accepts every line of the units", done.returncode == 0 and not re.search(r"(service|conf):\d+:", done.stderr), done)


def start_watcher(site, region):
    return subprocess.Popen([site.program, "gate", "watch", "--config", os.path.join(site.dir, "gate", "gate.yaml"), "--store",
                             os.path.join(site.dir, f"{region}-n1"), "--region", region], env=site.env, preexec_fn=die_with_parent)


def check_watchers(site):
    def judged(name):
        checks = {row["id"]: row for row in site.json("check")["checks"]}
        return "2 of 2" in checks["watchers"]["evidence"] and checks[name]

    watchers = [start_watcher(site, region) for region in ("east", "west")]
    try:
        found = retry("two working watchers", lambda: judged("watchers"), 60)
        check("a watcher without the tag is reported", found["result"] == "WARN" and "but not the tag" in json.dumps(found), found)
        with site.client("SYS", "east") as client:
            report = client.request("farshore.gate.status", {})
        check("a watcher reports the lock's account", report["lock_account"] == site.accounts["SHOP"].key, report)
        check("with watchers, no tail mirror is asked for", (found := judged("tails"))["result"] == "GO", found)
        check("and setup calls it optional", "is optional" in (text := site.farshore("setup").stdout), text)
    finally:
        for watcher in watchers:
            watcher.terminate()
            watcher.wait()
    check_lost_request(site, {**report, "server": "east-n1", "region": "east"})


def check_lost_request(site, report):
    """This stand-in for east's watcher ignores what each client asks in its first half second."""
    first = {}
    with Connection(site.client("SYS", "east")) as connection:
        connection.send("SUB farshore.gate.status 2")
        child = site.spawn("check", "--verbose")
        while child.poll() is None:
            request = connection.receive(time.monotonic() + .1)
            if request and time.monotonic() - first.setdefault(request.reply.rpartition(".")[0], time.monotonic()) > .5:
                connection.publish(request.reply, json.dumps(report))
    with open(child.log, encoding="utf-8") as file:
        check("a watcher that misses a request is asked again", "1 of 2 servers have a working watcher" in (text := file.read()), text)


def wait_for_poll(site):
    """Until the observer has asked east's watcher, it knows only that the earlier one has stopped."""
    with site.client("SYS", "east") as client:
        retry("the watcher", lambda: client.request("farshore.gate.status", {}))
    with Connection(site.client("SYS", "east")) as connection:
        connection.send("SUB farshore.gate.status 2")
        check("the observer polls the watchers", connection.receive(time.monotonic() + 60))


def check_commands(site, commands):
    """Pastes them into a shell in which `gate export` ends with each of its exit codes."""
    for host, text in commands.items():
        for unwatched, code, wanted in (("", 2, "plan reconcile\n"), ("east-n1", 0, "plan reconcile --import "),
                                        ("east-n1", 1, "NO EXPORT FROM"), ("east-n1", 2, "NOTHING RECONCILED")):
            script = text.replace('unwatched=""', f'unwatched="{unwatched}"')
            tools = "".join(f'{tool}() {{ case "$*" in *export*) return {code};; esac; }}\n' for tool in ("ssh", "kubectl"))
            done = subprocess.run(["sh"], input=tools + 'farshore() { echo "$*"; }\n' + script, cwd=site.dir,
                                  capture_output=True, text=True, check=False)
            check(f"{host}: export exits with {code}", wanted in done.stdout and ("--import" in done.stdout) == (code == 0), done)


def pass_gate(site):
    unit = site.farshore("setup", "gate", "systemd", "--region", "east", "--store", os.path.join(site.dir, "east-n1")).stdout
    (line,) = (line for line in unit.splitlines() if line.startswith("ExecStartPre="))
    words = shlex.split(line.replace("/etc/farshore-gate", os.path.join(site.dir, "gate")))
    done = subprocess.run([site.program, *words[1:]], env=site.env, capture_output=True, text=True, check=False)
    check("the drop-in's command sets the origin aside", done.returncode == 0 and "ORDERS" in done.stdout, done)


def main():
    with Tagged(sys.argv[1], origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False) as site:
        check_setup(site)
        check_units(site)
        site.publish("orders.new", ["one"], "east")
        site.wait_until_mirrored()
        checks = {row["id"]: row for row in site.json("check")["checks"]}
        check("check counts the gates", "1 of 1 in east, 0 of 1 in west" in checks["gate"]["evidence"], checks["gate"])
        check("a tag alone replaces no tail mirror", checks["watchers"]["result"] == checks["tails"]["result"] == "WARN", checks["tails"])
        check("nor does it in setup", "is optional" not in (text := site.farshore("setup").stdout), text)
        check_watchers(site)
        watcher = start_watcher(site, "east")  # G33 does not count on a gate whose watcher had stopped before the outage
        wait_for_poll(site)
        retry("the observer to see the watcher again", lambda: "east-n1" not in json.dumps(site.json("status")["problems"]), 90)
        site.wait_until_saved()
        watcher.kill()
        watcher.wait()
        site.lose("east")

        plan = site.plan("failover", retry_on=AFTER_LOSS)
        check("a new process has the tags from the observer", plan["streams"][0]["tail_mirror"] == "gate", plan["streams"])
        check("G33 needs no waiver", "G33" not in plan["confirm"], plan["confirm"])
        text = " ".join(site.farshore("plan", "failover").stdout.split())
        check("the plan counts on the gates", "returns with them on disk" in text and "except perhaps the newest" not in text, text)
        text = site.farshore("plan", "failover", "--verbose").stdout
        check("and that self-fencing is off", "no self-fencing" in text and plan["self_fence_ms"] is None, text)
        done = site.farshore(*site.run_words("failover", plan))
        check("the failover ends with the gates", done.returncode == 0 and "through their gates" in done.stdout, done)
        back = site.json("plan", "return")
        check("plan return is short", (back["way"], back["returncode"]) == ("gate", 0), back)
        check_commands(site, back["commands"])
        retry("advice about frozen servers", lambda: "frozen" in json.dumps(site.json("status")["next"]))

        pass_gate(site)
        site.start("east")
        retry("advice about the folders", lambda: "gate export" in json.dumps(site.json("status")["next"]), 60)
        check("NEXT says how the folders get to reconcile", True)


main()
