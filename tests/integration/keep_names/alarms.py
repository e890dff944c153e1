"""What `status`, NEXT, `plan return` and the observer's log conclude around failovers and stream moves.

usage: alarms.py FARSHORE
"""
import base64
import contextlib
import glob
import json
import re
import socket
import subprocess
import sys
import threading
import time

import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from gate import ORDERS, check_local, local_subjects, pass_gates, start_cut_off, strand
from guards import AFTER_LOSS, AFTER_RESTART
from servers import TERM, die_with_parent, free_ports


class Watcher:
    """A `status --watch` that runs through the whole scenario."""

    def __init__(self, site):
        self.path = site.dir + "/watch.jsonl"
        with open(self.path, "w", encoding="utf-8") as log:
            site.children.append(subprocess.Popen([site.program, "--config", site.config, "status", "--watch", "--json"], env=site.env,
                                                  stdout=log, preexec_fn=die_with_parent))
        self.wait("the watcher sees the mirror caught up", lambda line: {row["state"] for row in line["mirrors"]} == {"CAUGHT UP"})

    def lines(self):
        with open(self.path, encoding="utf-8") as log:
            return [json.loads(line) for line in log if line.endswith("\n")]

    def wait(self, what, holds):
        return wait(what, lambda: (self.lines() or [None])[-1], holds)


def wait(what, read, holds):
    def attempt():
        line = read()
        if line and holds(line):
            return line
        time.sleep(0.3)
        raise ApiError(line and {key: line.get(key) for key in ("summary", "next", "moved", "stream_alarms", "mirrors")})
    line = retry(what, attempt)
    check(what, True)
    return line


def wait_anew(site, what, holds, env=None):
    """The same in a process that starts now."""
    return wait(what, lambda: site.json("status", env=env), holds)


def alarms(line):
    return [(alarm["kind"], alarm["stream"], alarm["region"], alarm["consumer"] or alarm["from"]) for alarm in line["stream_alarms"]]


def states(line):
    return {region["region"]: region["state"] for region in line["moved"]}


def observer_log(site):
    """The incident report of the observer's recording."""
    recording, = glob.glob(site.dir + "/home/**/*-observe*.frec", recursive=True)
    return site.farshore("export", recording, "--format", "markdown").stdout


def place(site, stream, region):
    site.ask("STREAM.UPDATE." + stream, {**site.info(stream)["config"], "placement": {"cluster": region}})


def check_moves(site, watcher):
    """An owner moves the stream without a run, and back. Then a switchover moves it."""
    place(site, "ORDERS", "west")
    expected = [("MOVED", "ORDERS", "west", "east"), ("UNPROTECTED", "ORDERS", "west", None)]
    line = watcher.wait("the watcher names the stream that moved", lambda line: alarms(line) == expected)
    check("that is a warning", line["exit_code"] == 1 and line["next"]["text"].startswith("check placement"), line)
    wait_anew(site, "a later process has it from the observer", lambda line: alarms(line) == expected)
    metrics = site.farshore("status", "--prometheus").stdout
    check("a metric names it", f'farshore_stream_alarm{{kind="MOVED",account="{ACCOUNT}",stream="ORDERS"}} 1' in metrics, metrics)
    place(site, "ORDERS", "east")
    watcher.wait("moving it back ends the alarms", lambda line: not alarms(line))
    retry("the end of the move", lambda: (group := site.info("ORDERS")["cluster"]).get("leader") == "east-n1" and not group.get("replicas"))
    watcher.wait("the mirror follows again", is_healthy)

    before = len(watcher.lines())
    site.finish("switchover")
    count = len(watcher.lines())
    watcher.wait("after a switchover all is well", lambda line: len(watcher.lines()) > count + 8 and not alarms(line))
    raised = [line for line in watcher.lines()[before:] if line["exit_code"] == 2 or any(row[0] == "MOVED" for row in alarms(line))]
    check("the switchover raised neither MOVED nor anything critical", not raised, raised[:1])


def a_failover_that_renames(farshore):
    """East returns through its gate. The fenced origin keeps its messages, and the clients that still name it."""
    with Deployment(farshore, origins={name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS")}, has_tails=False, keeps_names=False) as site:
        site.add_consumer("ORDERS", "pusher", deliver_subject="deliver.pusher")
        site.wait_until_saved("pusher")
        strand(site)
        site.finish("failover", waive=["G4"], retry_on=AFTER_LOSS + AFTER_RESTART)
        line = wait_anew(site, "NEXT offers reclaim", lambda line: line["next"]["step"] == "reclaim")
        check("it names the bucket that was left alone", "restores KV_PREFS" in line["next"]["cost"], line["next"])
        pass_gates(site)
        start_cut_off(site)
        check_local(site)
        retry("the fenced origin", lambda: local_subjects(site, "east-n1").get("ORDERS") == ["_FENCED.ORDERS.>"])
        wait_anew(site, "east is fenced, and no client waits", lambda line: states(line) == {"east": "FENCED"} and not alarms(line))
        client = site.client(ACCOUNT, "east")
        client.send("SUB deliver.pusher 2\r\n")
        apps = site.start_apps("a", ["consume:ORDERS:worker"])
        expected = {("CLIENTS WAITING", "ORDERS", "east", name) for name in ("worker", "pusher")}
        line = wait_anew(site, "a pull and a push client raise the alarm", lambda line: set(alarms(line)) == expected)
        check("it is the first reason", line["exit_code"] == 1 and line["summary"].startswith("clients wait on consumer"), line["summary"])
        apps.stop()
        client.close()
        wait_anew(site, "it ends when they leave", lambda line: not alarms(line))
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the origin kept its messages for reconcile", len(site.payloads("ORDERS_MIRROR")) == 21)

        watcher = Watcher(site)
        site.finish("reclaim")
        watcher.wait("after reclaim NEXT is failback", lambda line: line["next"]["step"] == "failback" and not states(line))
        critical = [line for line in watcher.lines() if line["exit_code"] == 2]
        check("reclaim raised nothing critical", not critical, critical[:1])


def is_healthy(line):
    return {row["state"] for row in line["mirrors"]} == {"CAUGHT UP"} and {row["verdict"] for row in line["regions"]} == {"OK"}


def is_reclaimed(line):
    mirrors = [(row["stream"], row["region"], row["origin_region"], row["state"], row["origin_break"]) for row in line["mirrors"]]
    return mirrors == [("ORDERS_MIRROR", "west", "west", "CAUGHT UP", None)] and alarms(line) == [("UNPROTECTED", "ORDERS", "west", None)]


def start_without_gateways(site):
    """Starts east with no gateway to any region, so that it cannot learn of the delete."""
    config = re.sub(r"  gateways: \[.*?\n  \]\n", "", site.server_config("east", "east-n1"), flags=re.S)
    site.launch("east-n1", config.replace(f':{site.ports["east-n1"]["gateway"]}"', f':{free_ports(1)[0]}"'))


def is_ready_by_commands(site, commands):
    """Runs the function `fenced` of `plan return` against east's own monitoring port."""
    functions = commands[commands.index("streams()"):commands.index("; }\n", commands.index("fenced()")) + 4]
    script = functions.replace(":8222", f':{site.ports["east-n1"]["monitor"]}') + "fenced 127.0.0.1"
    return subprocess.run(["sh", "-c", script], env={**site.env, "no_proxy": "127.0.0.1"}, check=False).returncode == 0


def a_failover_that_keeps_names(farshore):
    with Deployment(farshore, origins=ORDERS) as site:
        site.publish("orders.new", range(20))
        site.wait_until_mirrored()
        site.wait_until_saved()
        watcher = Watcher(site)
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        site.publish("orders.new", range(20, 30))
        watcher.wait("the watcher shows the stream as unprotected", is_reclaimed)
        wrong = [line for line in watcher.lines() if "west" in states(line) or any(row["origin_break"] for row in line["mirrors"])]
        check("the watcher raised no alarm about west", not wrong, wrong[:1])
        line = wait_anew(site, "so does a later process", lambda line: is_reclaimed(line) and states(line) == {"east": "AWAY"}
                         and line["next"]["step"] == "watch")
        check("no promotion is priced", line["loss"]["mirrors"] == 0, line["loss"])
        site.observer.terminate()
        site.observer.wait()
        log = observer_log(site)
        check("the incident report has the new stream and its write gap",
              "created again in west" in log and "paused writes" in log and "accepted no writes for" not in log, log)
        plan = site.json("plan", "return", "--region", "east")
        check("plan return has commands", plan["moment"] == "READY" and [row["stream"] for row in plan["streams"]] == ["ORDERS"], plan)

        site.ask("STREAM.PURGE.KV_FARSHORE_STATE")
        wait_anew(site, "and one without a handover or a journal", lambda line: is_reclaimed(line) and line["next"]["step"] != "promote",
                  {"XDG_STATE_HOME": site.dir + "/elsewhere"})

        last_seq = site.info("ORDERS")["state"]["last_seq"]  # after the failover's gap, so the stale copy has another
        start_without_gateways(site)
        for name, until in (("the watcher", watcher.wait), ("a later process", lambda *rest: wait_anew(site, *rest))):
            line = until(f"{name} reports the stale copy", lambda line: states(line) == {"east": "STALE COPY"} and is_reclaimed(line))
            check("the living stream keeps its row", line["mirrors"][0]["origin_last_seq"] == last_seq and line["exit_code"] == 2, line)
            check("NEXT says to keep clients away", line["next"]["text"].startswith("keep clients away from east"), line["next"])
        without_health = re.sub(r"/healthz\?[^\"]*", "/varz", plan["commands"]["systemd"])
        check("the commands wait while the stream is listed", not is_ready_by_commands(site, without_health))
        site.kill("east", TERM)
        site.launch("east-n1", site.server_config("east", "east-n1"))
        retry("the commands of plan return", lambda: is_ready_by_commands(site, plan["commands"]["systemd"]))
        watcher.wait("after the return NEXT is reconcile", lambda line: not states(line) and line["next"]["step"] == "reconcile")
        site.finish("reconcile", retry_on=AFTER_RESTART)
        watcher.wait("and then failback", lambda line: line["next"]["step"] == "failback")
        site.finish("failback", retry_on=AFTER_RESTART)
        watcher.wait("after which no alarm is left",
                     lambda line: not alarms(line) and not states(line) and line["mirrors"][0]["origin_region"] == "east")
        check("the failback did not raise MOVED", not any(row[0] == "MOVED" for line in watcher.lines() for row in alarms(line)))
        site.start_observer()
        site.wait_until_saved()
        watcher.wait("the new mirror catches up", is_healthy)
        check_moves(site, watcher)


def return_late(site):
    """Starts east with its gateways behind ports that are closed. Returns a function that opens them."""
    detours = dict(zip(site.ports, free_ports(len(site.ports)), strict=True))
    for name in site.regions["east"]:
        config = site.server_config("east", name)
        for other, detour in detours.items():
            config = config.replace(f':{site.ports[other]["gateway"]}"', f':{detour}"')
        site.launch(name, config)

    def pump(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def forward(door, port):
        with contextlib.suppress(OSError):
            while True:
                near, far = door.accept()[0], socket.create_connection(("127.0.0.1", port))
                for ends in ((near, far), (far, near)):
                    threading.Thread(target=pump, args=ends, daemon=True).start()

    def connect():
        for name, detour in detours.items():
            own = site.ports[name]["gateway"]
            door, port = (own, detour) if name in site.regions["east"] else (detour, own)
            threading.Thread(target=forward, args=(socket.create_server(("127.0.0.1", door)), port), daemon=True).start()
    return connect


def harm(line):
    return ({(kind, stream) for kind, stream, _, _ in alarms(line) if kind != "UNPROTECTED"},
            {row["stream"]: row["writes_at_least"] for row in line["returns"]})


def a_return_without_a_gate(farshore):
    """East has two servers, because a server without any route or gateway serves no stream."""
    origins = {name: {**ORIGINS[name], "num_replicas": 1} for name in ("ORDERS", "KV_PREFS")}
    with Deployment(farshore, servers=2, origins=origins) as site:
        site.publish("orders.new", range(20))
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        watcher = Watcher(site)
        apps = site.start_apps("a", ["consume:ORDERS:worker"])
        retry("the observer's sample of a pull request", lambda: '"has_pull_request":true' in base64.b64decode(site.ask(
            "STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE.consumers"})["message"]["data"]).decode())

        connect = return_late(site)
        watcher.wait("the watcher sees the stale copy", lambda line: states(line) == {"east": "STALE COPY"})
        time.sleep(3)  # the observer, too, has seen where the stale copies ended
        site.publish("orders.new", range(100, 107), "east")
        site.publish("$KV.PREFS.lock", ["mine"], "east")
        written = {("WRITES ERASED", "ORDERS"), ("TWO WRITERS", "KV_PREFS")}
        counts = {"ORDERS": 7, "KV_PREFS": 1}
        watcher.wait("it counts the writes", lambda line: harm(line) == (written, counts))
        time.sleep(2)
        connect()
        apps.stop()  # whether the stale consumer gets this client's pull request, and ends it, is a race
        expected = (written | {("CONSUMER STOPPED", "ORDERS")}, counts)
        for name, until in (("the watcher", watcher.wait), ("a later process", lambda *rest: wait_anew(site, *rest))):
            line = until(f"{name} reports the harm after the stale copies are gone",
                         lambda line: not states(line) and harm(line) == expected)
            check("two writers are critical", line["exit_code"] == 2 and "KV_PREFS had two writers" in line["summary"], line["summary"])
        check("the writes are really gone", len(site.payloads("ORDERS")) == 20)
        text = site.farshore("status").stdout
        check("the text has the sum and the remedy", "at least 8" in text and "SPLIT BRAIN: restart" in text, text)
        metrics = site.farshore("status", "--prometheus").stdout
        check("a metric has the count",
              f'farshore_stale_copy_writes{{account="{ACCOUNT}",stream="ORDERS",region="east"}} 7' in metrics, metrics)
        site.start_apps("b", ["consume:ORDERS:worker"])
        watcher.wait("a restart of the application ends its alarm", lambda line: harm(line) == (written, counts))
        site.finish("failback", retry_on=AFTER_RESTART)
        watcher.wait("the alarms outlast the failback", lambda line: harm(line) == (written, {}))
        wait_anew(site, "also for a later process", lambda line: harm(line) == (written, {}))
        done = site.farshore("acknowledge")
        check("acknowledge lists what it ends", done.returncode == 0 and "KV_PREFS had two writers" in done.stdout, done)
        check("a later process has no alarm", not harm(site.json("status"))[0])
        watcher.wait("a running one follows", lambda line: not harm(line)[0])
        site.observer.terminate()
        site.observer.wait()
        log = observer_log(site)
        check("the incident report has all three",
              all(text in log for text in ("at least 7 writes", "had two writers", "has pulled from")), log)


if __name__ == "__main__":
    for part in parts.select([a_failover_that_renames, a_failover_that_keeps_names, a_return_without_a_gate]):
        part(sys.argv[1])
