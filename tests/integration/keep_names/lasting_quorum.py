#!/usr/bin/env python3
"""In two regions of three servers, a failover removes one dead server from the meta group, and the failback waits for it.

usage: lasting_quorum.py FARSHORE
"""
import json
import os
import sys
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from matrix_client import Connection
from operator_mode import write_private
from servers import server_version

RESCUE_S = 300
REQUEST_S = 5  # the client libraries' default timeout


class TwoRegions(Deployment):
    def __init__(self, farshore, origins=None):
        super().__init__(farshore, servers=3, origins=origins or {"ORDERS": {**ORIGINS["ORDERS"], "num_replicas": 3}}, has_tails=False)

    def super_cluster(self, sizes=None, *options):
        super().super_cluster({region: size for region, size in sizes.items() if region != "arbiter"}, *options)

    def change_settings(self, change):
        with open(self.config, encoding="utf-8") as file:
            settings = json.load(file)
        change(settings)
        os.unlink(self.config)
        write_private(self.config, json.dumps(settings))

    def members(self):
        """The names of the meta group's members, as its leader reports them."""
        leader = retry("a meta leader in west", lambda: self.monitor("west-n1", "jsz")["meta_cluster"].get("leader"))
        return {leader, *(peer["name"] for peer in self.monitor(leader, "jsz")["meta_cluster"]["replicas"])}

    def flagged(self):
        leader = self.monitor("west-n1", "jsz")["meta_cluster"]["leader"]
        return {peer["name"] for peer in self.monitor(leader, "jsz")["meta_cluster"]["replicas"] if peer.get("offline")}

    def crash(self, *saved):
        self.publish("orders.new", ["before"], "east")
        self.wait_until_mirrored()
        self.wait_until_saved(*saved)
        self.kill("east")


def finding(plan, guard):
    return next(row for row in plan["guards"] if row["id"] == guard)


def removal(plan):
    return next((step for step in plan["steps"] if step["id"] == "remove-peer"), None)


def leave_on_two_servers(site):
    """One server gets a stream with one replica, and another a durable with one replica. Returns the third server."""
    site.add_stream(ACCOUNT, "east", "SCRATCH", subjects=["scratch"], num_replicas=1)
    site.add_stream(ACCOUNT, "east", "SHARED", subjects=["shared"], num_replicas=3)
    site.publish("scratch", ["kept"], "east")
    site.publish("shared", ["kept"], "east")
    first = site.info("SCRATCH")["cluster"]["leader"]

    def place_durable():
        site.request("$JS.API.CONSUMER.DELETE.SHARED.reader")
        site.add_consumer("SHARED", "reader", num_replicas=1)
        server = site.ask("CONSUMER.INFO.SHARED.reader")["cluster"]["leader"]
        return server != first and server

    second = retry("a durable on another server", place_durable)
    (third,) = set(site.regions["east"]) - {first, second}
    retry("the observer's list of that durable",
          lambda: any(line.get("server") == second and len(line.get("sole_durables") or "") > 1 for line in site.stored_lines("servers")))
    return third


def round_trip(farshore):
    with TwoRegions(farshore) as site:
        free = leave_on_two_servers(site)
        site.crash("SCRATCH")
        plan = site.plan("failover", "--waive", "G4", retry_on=AFTER_LOSS)
        check("the plan removes the server that has nothing of its own", free in removal(plan)["title"], finding(plan, "G71"))
        retry("NEXT offers that plan, and no rescue of its own", lambda: "how: `farshore plan failover" in site.farshore("status").stdout)
        retry("the JSON names the same plan", lambda: " plan failover" in (site.json("status")["next"]["command"] or ""))
        check("its summary says so", "remove 1 dead server" in site.farshore("plan", "failover").stdout)
        result = site.finish("failover", "--waive", "G4", waive=["G4", "G33:*"], retry_on=AFTER_LOSS)
        check("the meta group has the five others", site.members() == set(site.ports) - {free}, result["text"])
        site.stop("west-n3")
        site.launch("west-n3")
        site.wait_until_listening("west-n3")
        retry("a meta leader after a restart, which would end a rescue", lambda: site.find_leader(site.regions["west"]))
        site.ask("CONSUMER.CREATE.ORDERS", {"stream_name": "ORDERS", "config": {"ack_policy": "none"}})

        site.forget_meta_state("east")
        for name in set(site.regions["east"]) - {free}:
            site.launch(name)
        site.wait_for_meta_leader()
        site.observer.kill()
        site.ask("STREAM.PURGE.KV_FARSHORE_STATE")
        other = {key: os.path.join(site.dir, "other", key) for key in ("XDG_STATE_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME")}
        servers = {server["name"] for server in site.json("status", env=other)["servers"]}
        check("a machine that knows nothing expects the removed server", free in servers, servers)
        site.launch(free)
        site.start_observer()
        retry("the verdict OK", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        plan = site.plan("failback", retry_on=AFTER_RESTART)
        check("the server is no member yet", free not in site.members())
        check("the failback begins with the wait for it", plan["steps"][0]["id"] == "rejoin", plan["steps"][0])
        check("that needs no waiver", finding(plan, "G53")["state"] == "GO", finding(plan, "G53"))
        check("NEXT says what to do if it does not join", f"waits for {free}" in json.dumps(site.json("status")["next"]))
        site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
        check("the meta group has all six", site.members() == set(site.ports), site.members())
        check("east has its lock stream again", "FARSHORE_LOCK_east" in site.regional_names(), site.regional_names())
        check("the record is gone", "farshore.removed" not in site.info("FARSHORE_JOURNAL")["config"].get("metadata", {}))
        check("ORDERS is back", site.region_of("ORDERS") == "east" and site.payloads("ORDERS") == ['"before"'])
        for name in ("SCRATCH", "SHARED"):
            check(f"{name} has its message", retry(name, lambda name=name: site.payloads(name)) == ['"kept"'])


def denied(farshore):
    with TwoRegions(farshore) as site:
        user = site.accounts["SYS"].user("operator", [">"], ["$JS.API.SERVER.REMOVE"], [">"])
        site.change_settings(lambda settings: settings["nats"]["operator"].update(sys={"creds_file": user}))
        logins = site.checks()["logins"]
        check("`check` names the permission", logins["result"] == "WARN" and "$JS.API.SERVER.REMOVE" in json.dumps(logins), logins)
        check("`check` knows that the failover would run all the same", site.json("check")["confirm"] is not None)
        site.crash()
        result = site.finish("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
        check("the run exits with 0, and says that the quorum ends", result["returncode"] == 0 and "QUORUM ENDS" in result["text"], result)
        check("the meta group has all six", len(site.members()) == 6)
        site.publish("orders.new", ["after"])
        site.change_settings(lambda settings: settings["nats"]["operator"].update(sys={"creds_file": site.accounts["SYS"].creds}))
        site.finish("rescue", waive=["G13"])
        check("with the permission, `rescue` removes a server before the quorum ends", len(site.members()) == 5)


def reconnect_watchers(site, stream, run):
    """Asks for an ephemeral consumer five times a second until the run has ended. Yields the responses that are in time."""
    body = json.dumps({"stream_name": stream, "config": {"ack_policy": "none", "num_replicas": 1, "mem_storage": True}})
    with Connection(site.client(ACCOUNT, "west")) as link:
        sent = {}
        while run.poll() is None:
            reply, now = f"{link.inbox}.watcher{len(sent)}", time.monotonic()
            sent[reply] = now
            link.publish("$JS.API.CONSUMER.CREATE." + stream, body, reply=reply)
            while message := link.receive(now + 0.2):
                if time.monotonic() < sent[message.subject] + REQUEST_S and not message.status:
                    yield json.loads(message.payload)


def waiting_clients(farshore):
    """The removal deletes the server's ephemeral consumers. A client that still waits for one gets the response to that delete."""
    with TwoRegions(farshore) as site:
        site.add_stream(ACCOUNT, "east", "LEFT", subjects=["left"], num_replicas=3)
        site.crash("LEFT")
        plan = site.plan("failover", "--waive", "G4", retry_on=AFTER_LOSS)
        run = site.spawn(*site.run_words("failover", plan, "--waive", "G4", waive=["G4", "G33:*"]))
        codes = {response.get("error", {}).get("err_code", response["type"]) for response in reconnect_watchers(site, "LEFT", run)}
        check("the run removes a server", run.returncode == 0 and len(site.members()) == 5)
        check("clients get only the errors after which a KV watcher tries again", codes and codes <= {10008, 10023}, codes)


def long_run(farshore):
    with TwoRegions(farshore) as site:
        released = os.path.join(site.dir, "released")
        step = {"name": "slow", "timeout": "10m", "command": ["sh", "-c", f"until [ -e {released} ]; do sleep 1; done"]}
        site.change_settings(lambda settings: settings["failover"].update(steps=[step]))
        site.crash()
        plan = site.plan("failover", retry_on=AFTER_LOSS)
        run = site.spawn(*site.run_words("failover", plan, waive=["G33:*"]))
        end = time.monotonic() + RESCUE_S
        retry("the promotion", lambda: "mirror" not in site.info("ORDERS_MIRROR")["config"])
        check("the removal does not delay the promotion", len(site.members()) == 6)
        retry("the dead servers are flagged offline ahead of the removal", lambda: site.flagged() == set(site.regions["east"]))
        while len(site.members()) == 6 and time.monotonic() < end:
            time.sleep(2)
        check("a server is removed during the rescue, while an earlier step still runs", len(site.members()) == 5 and run.poll() is None)
        write_private(released, "")
        check("the run ends well", run.wait() == 0)
        check("ORDERS has its name", site.region_of("ORDERS") == "west" and site.payloads("ORDERS") == ['"before"'])


def sole_replicas(farshore):
    """What stands in a removal's way, and what does not: tail mirrors, a team's archive, a named consumer and an ordered one."""
    with TwoRegions(farshore, {"ORDERS": {**ORIGINS["ORDERS"], "num_replicas": 3, "storage": "memory"}}) as site:
        tail = "FARSHORE_TAIL_ORDERS"
        check("setup creates the tail mirror", site.farshore("setup", "--tail-mirrors", "--yes").returncode == 0)
        config = site.info(tail)["config"]
        check("it has its origin's replicas", config["num_replicas"] == 3, config)
        site.ask("STREAM.DELETE." + tail)
        site.ask("STREAM.CREATE." + tail, {**config, "num_replicas": 1})  # as version 0.6.0 created it
        site.publish("orders.new", ["early"], "east")
        retry("the tail mirror's message", lambda: site.payloads(tail) == ['"early"'])
        site.wait_until_mirrored()
        site.finish("repair")
        retry("the new replicas", lambda: [peer["current"] for peer in site.info(tail)["cluster"].get("replicas", ())] == [True, True])
        site.publish("orders.new", ["late"], "east")
        retry("both messages in the tail mirror", lambda: site.payloads(tail) == ['"early"', '"late"'])

        site.add_stream(ACCOUNT, "east", "SHARED", subjects=["shared"], num_replicas=3)
        site.add_stream(ACCOUNT, "east", "ARCHIVE", mirror={"name": "ORDERS"}, num_replicas=1)
        archive = site.info("ARCHIVE")["cluster"]["leader"]

        def place(name, servers, **settings):
            site.request("$JS.API.CONSUMER.DELETE.SHARED." + name)
            body = {"stream_name": "SHARED", "config": {"name": name, "inactive_threshold": 3600 * 10**9, **settings}}
            server = site.ask("CONSUMER.CREATE.SHARED." + name, body)["cluster"]["leader"]
            return server in servers and server

        others = set(site.regions["east"]) - {archive}
        named = retry("a named consumer", lambda: place("named", others, ack_policy="explicit"))
        free = retry("an ordered consumer", lambda: place("ordered", others - {named}, ack_policy="none", mem_storage=True))
        retry("the observer's lists", lambda: {archive, named} == set(site.regions["east"]) & {
            line["server"] for line in site.stored_lines("servers") if len(line.get("sole_durables") or "") > 1})
        site.crash("SHARED")
        plan = site.plan("failover", "--waive", "G4", retry_on=AFTER_LOSS)
        check("the plan removes the server of the ordered consumer", free in removal(plan)["title"], finding(plan, "G71"))
        for server, loss in ((archive, "1 mirror"), (named, f"a consumer of {ACCOUNT}/SHARED")):
            text = finding(site.plan("failover", "--waive", "G4", "--remove-server", server, retry_on=AFTER_LOSS), "G71")["text"]
            check(f"G71 names {loss}", loss in text, text)


def after_deletes(farshore, slow_s=3 * REQUEST_S):
    """After a separate rescue the removal is due at once, but each server has the only replica of an origin."""
    with TwoRegions(farshore, {name: {"subjects": [name.lower() + ".>"], "num_replicas": 1} for name in ("ORDERS", "A", "B")}) as site:
        check("each server has an origin", len({site.info(name)["cluster"]["leader"] for name in site.origins}) == 3)
        started, released = (os.path.join(site.dir, name) for name in ("started", "released"))
        step = {"name": "slow", "timeout": "10m", "command": ["sh", "-c", f"touch {started}; until [ -e {released} ]; do sleep 1; done"]}
        site.change_settings(lambda settings: settings["failover"].update(steps=[step]))
        retry("the observer's lists", lambda: set(site.regions["east"]) <= {
            line["server"] for line in site.stored_lines("servers") if line.get("sole_durables")})
        site.crash()
        site.finish("rescue", retry_on=AFTER_LOSS)
        plan = site.plan("failover", retry_on=AFTER_LOSS)
        run = site.spawn(*site.run_words("failover", plan, waive=["G33:*"]))
        retry("the slow step", lambda: os.path.exists(started))
        time.sleep(slow_s)  # a removal takes about 5 s
        check("there is a meta leader, and no server is removed while its origin exists", len(site.members()) == 6 and run.poll() is None)
        write_private(released, "")
        check("the run ends well, and has removed a server", run.wait() == 0 and len(site.members()) == 5)


def late_deletes(farshore):
    """The deletes come after the end of the rescue, so the run must renew it."""
    after_deletes(farshore, RESCUE_S + 40)


if __name__ == "__main__":
    for part in parts.select([round_trip, denied, waiting_clients, long_run, sole_replicas, after_deletes, late_deletes]):
        if server_version() < (2, 15):
            print("a rescue needs nats-server 2.15: skipped")
            sys.exit(77)
        part(sys.argv[1])
