"""A failover creates streams without a usable mirror empty, and a failback takes them home. MQTT depends on that.

usage: empty.py FARSHORE STOP_AT
"""
import contextlib
import json
import pathlib
import re
import sys
import time

import gate
import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT, CLIENTS, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from mqtt import Mqtt
from nkeys import Key
from operator_mode import NO_LIMITS, write_private
from servers import KILL, free_ports, server_version

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Receiver

UNMIRRORED = {
    "JOBS": {**ORIGINS["JOBS"], "metadata": {"team": "mail"}, "placement": {"cluster": "east", "tags": ["region:east"]}},
    "KV_PREFS": ORIGINS["KV_PREFS"],
    "NEWS": {"subjects": ["news"], "retention": "interest", "storage": "memory"},
}


class Site(Deployment):
    """ORDERS has a mirror. The servers of east and west accept MQTT clients."""

    def __init__(self, farshore, servers=2, has_gates=False):
        self.mqtt_ports, self.has_gates = {}, has_gates
        super().__init__(farshore, servers=servers, origins={"ORDERS": ORIGINS["ORDERS"]})

    def server_config(self, region, name):
        text = super().server_config(region, name)
        if self.has_gates:
            text = text.replace("server_tags: [", 'server_tags: ["farshore:gate", ')
        if region != "arbiter":
            (self.mqtt_ports[name],) = free_ports(1)
            text += f'mqtt {{listen: "127.0.0.1:{self.mqtt_ports[name]}", stream_replicas: {len(self.regions[region])}}}\n'
        return text

    def add_settings(self, **sections):
        with open(self.config, encoding="utf-8") as file:
            config = json.load(file)
        write_private(self.config, json.dumps({**config, **sections}))

    def accept_empty(self, **limits):
        self.add_settings(failover={"keep_names": True, "accept": [
            {"stream": f"{ACCOUNT}/{name}", "risk": "empty", "limit": limit, "reason": "a test"} for name, limit in limits.items()]})

    def definition(self, name):
        """The configs of the stream and its durable consumers, without the placement and what the servers add."""
        def own(config):
            return {**config, "placement": None, "metadata": {key: value for key, value in (config.get("metadata") or {}).items()
                                                              if not key.startswith("_nats.")}}
        consumers = self.ask("CONSUMER.LIST." + name)["consumers"]
        return own(self.info(name)["config"]), {row["name"]: own(row["config"]) for row in consumers if "durable_name" in row["config"]}

    def check_in(self, region, definitions):
        for name, wanted in definitions.items():
            found = self.definition(name)
            check(f"{name} is in {region}, as it was defined", (self.region_of(name), found) == (region, wanted), (found, wanted))

    def coverage(self):
        return next(row for row in self.json("check")["checks"] if row["id"] == "coverage")

    def device(self, server, name, is_clean=False):
        account = self.accounts[ACCOUNT]
        token = account.signer.claim(Key("user"), name,
                                     {**NO_LIMITS, "issuer_account": account.key, "bearer_token": True})
        port = self.mqtt_ports[server]
        return contextlib.closing(retry(f"an MQTT connection to {server}", lambda: Mqtt(port, name, token, is_clean), 60))

    def fail_back(self, *options):
        retry("a healthy east", lambda: all(row["verdict"] == "OK" for row in self.json("status")["regions"]))
        self.finish("failback", *options, waive=["G37:*", "G48"], retry_on=AFTER_RESTART)
        check("no home marker is left", not [name for name in self.names() if name.startswith("FARSHORE_HOME_")], self.names())


def add_unmirrored(site, names):
    for name in names:
        site.add_stream(ACCOUNT, "east", name, **UNMIRRORED.get(name, {"subjects": ["hits"], "allow_msg_counter": True}))
    site.add_consumer("JOBS", "runner")
    if "NEWS" in names:
        site.add_consumer("NEWS", "late", deliver_policy="new", deliver_subject="late")
    site.wait_until_saved("runner", "team", *(["late"] if "NEWS" in names else []))
    return {name: site.definition(name) for name in names}


def list_chosen_at_night():
    return ["NEWS", *(["HITS"] if server_version() >= (2, 12) else [])]


def applications(site):
    """A case of the outage in devices.py. The choice is made by day for two streams, and at night for the others."""
    definitions = add_unmirrored(site, ["JOBS", "KV_PREFS", *list_chosen_at_night()])
    apps = site.start_apps("a", [*CLIENTS["JOBS"], *CLIENTS["KV_PREFS"]])
    apps.wait_until_working()
    site.accept_empty(JOBS=1000, KV_PREFS=1000)
    actions = {row["stream"]: row["action"] for row in site.json("status")["inventory"]}
    check("status shows the choice", (actions["JOBS"], actions["NEWS"]) == ("empty", "lose"), actions)
    last_seq = site.info("KV_PREFS")["state"]["last_seq"]
    plan = yield
    check("the phrase counts the emptied streams, and has no waiver",
          plan["confirm"] == f"failover west {len(actions)} delete-origins", (plan["confirm"], actions, plan["guards"]))
    refused = site.farshore("plan", "failover", "--create-empty", "ORDERS")
    check("a stream with a mirror is refused", refused.returncode > 1 and "a copy in the standby" in refused.stdout, refused)
    yield
    site.check_in("west", definitions)
    check("the bucket's revisions continue", site.info("KV_PREFS")["state"]["first_seq"] > last_seq)
    print("seconds until each client worked:", apps.wait_until_working())
    site.publish("news", ["waits for its consumer"])
    yield
    site.check_in("east", definitions)
    check("JOBS has its placement again", site.info("JOBS")["config"]["placement"] == UNMIRRORED["JOBS"]["placement"])
    check("the interest stream kept its message through the move", site.payloads("NEWS") == ['"waits for its consumer"'])
    apps.stop()  # the old consumers of a returning region can end Consume for good
    site.start_apps("b", apps.clients).wait_until_working()


def killed_then_retired(farshore, stop_at):
    """Each run is killed. The next one has a new state folder and no --create-empty, and soon no observer.

    `retire` then keeps the emptied stream, and notes on its marker that its home is gone."""
    with Site(farshore, servers=1) as site:
        definitions = add_unmirrored(site, ["JOBS"])
        site.lose("east")
        options = ("--streams", "JOBS", "--create-empty", "JOBS")
        for step in ("fence", "empty-erase", "empty", "empty-open"):
            stop = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": f'"kind":"outcome","step":"{step}.JOBS"', "FS_STOP_WHERE": "before",
                    "XDG_STATE_HOME": f"{site.dir}/state-{step}"}
            result = site.act("failover", *options, env=stop, waive=["G13"], retry_on=AFTER_LOSS)
            check(f"the run is killed after {step}", result["returncode"] == -KILL, result)
            site.expire_lock()
            options = options[:2]
            if step == "empty-erase":
                site.observer.kill()
        site.finish("failover", *options, waive=["G13"], retry_on=AFTER_LOSS)
        site.check_in("west", definitions)
        check("JOBS accepts writes, and has its marker", site.publish("jobs.a", [1]) and "FARSHORE_HOME_JOBS" in site.names())

        site.finish("failover", "--streams", "ORDERS", waive=["G4", "G13", "G33:ORDERS"], retry_on=AFTER_LOSS)
        site.finish("retire", "--from", "east", waive=["G13"])
        site.check_in("west", definitions)
        home = site.info("FARSHORE_HOME_JOBS")["config"]["metadata"]["farshore.home"]
        check("the marker names the surviving region", json.loads(home).get("survivor") == "west", home)


def left_down(farshore, _stop_at):
    """A failover leaves two streams down. The webhook and the next step name them, and that step's command restores both."""
    with Receiver() as receiver, Site(farshore, servers=1) as site:
        def posted(state):
            return [body for body in receiver.accepted("/json") if (body["event"], body["state"]) == ("streams", state)]

        site.observer.terminate()
        site.observer.wait()
        site.env["no_proxy"] = "127.0.0.1"
        site.add_settings(notifications={"webhooks": [{"name": "bus", "type": "json", "url": f"{receiver.url}/json/all"}]})
        site.start_observer()
        definitions = add_unmirrored(site, ["JOBS", "KV_PREFS"])
        site.lose("east")
        site.finish("failover", "--streams", "ORDERS", waive=["G4", "G13", "G33:ORDERS"], retry_on=AFTER_LOSS)
        (page,) = retry("the webhook", lambda: posted("DOWN"))
        check("the webhook names both streams", "JOBS" in page["summary"] and "KV_PREFS" in page["summary"], page)
        words = site.json("status")["next"]["command"].split()
        check("the next step creates both empty", words[1:4] == ["plan", "failover", "--create-empty"] and
              sorted(words[4:7:2]) == ["JOBS", "KV_PREFS"], words)
        site.finish(*words[2:7], waive=["G13"], retry_on=AFTER_LOSS)
        site.check_in("west", definitions)
        retry("the end of the incident", lambda: posted("ENDED"))
        check("the next step is the region's return", "plan return" in site.json("status")["next"]["command"])


def gated(farshore, _stop_at):
    """The gates set the old jobs aside, and the failback imports them."""
    with Site(farshore, servers=1, has_gates=True) as site:
        add_unmirrored(site, ["JOBS"])
        site.publish("jobs.a", ["old-1", "old-2"])
        site.accept_empty(JOBS=100)
        check("coverage is GO within the limit", (found := site.coverage())["result"] == "GO", found)
        site.accept_empty(JOBS=1)
        check("coverage warns over the limit", (found := site.coverage())["result"] == "WARN", found)
        site.lose("east")
        plan = site.plan("failover", retry_on=AFTER_LOSS)
        check("the plan needs a waiver over the limit", "G54:JOBS" in plan["confirm"], plan["confirm"])
        site.finish("failover", waive=["G54:JOBS"], retry_on=AFTER_LOSS)
        site.publish("jobs.a", ["new"])
        gate.pass_gates(site)
        site.start("east")
        site.fail_back(*gate.export(site))
        jobs = [json.loads(text) for text in site.payloads("JOBS")]
        check("each job is there once", jobs == ["new", "old-1", "old-2"], jobs)


def sourced(farshore, _stop_at):
    """FED sources ORDERS, and no consumer covers its own subject. The team's mirror LOCAL has a reader, which stays behind."""
    with Site(farshore, servers=1) as site:
        def jobs(region):
            return [json.loads(text) for text in site.payloads("FED", region)]

        site.add_stream(ACCOUNT, "east", "FED", subjects=["fed"], retention="workqueue", sources=[{"name": "ORDERS"}])
        site.add_consumer("FED", "runner", filter_subject="orders.>")
        site.add_stream(ACCOUNT, "east", "LOCAL", mirror={"name": "ORDERS"})
        site.add_consumer("LOCAL", "audit", deliver_subject="audit", ack_policy="none")
        site.publish("orders.a", ["old-1", "old-2"], "east")
        retry("the old jobs", lambda: jobs("east")[-2:] == ["old-1", "old-2"])
        text = site.farshore("setup", "--mirrors").stdout
        offer = f"copy {ACCOUNT}/FED_COPY" if server_version() >= (2, 15) else f'{{stream: "{ACCOUNT}/FED", risk: empty'
        check("setup offers a copy, or prints the entry", offer in text, text)
        site.accept_empty(FED=1000)
        with contextlib.closing(site.client(ACCOUNT, "east")) as reader:
            reader.send("SUB audit 99\r\n")
            retry("check to name the reader", lambda: "leaves audit behind" in site.farshore("check", "--verbose").stdout)
            for _ in range(2):  # a source's position follows from several samples
                site.wait_until_saved("runner")
            site.lose("east")
        site.finish("failover", waive=["G13", "G33:ORDERS"], retry_on=AFTER_LOSS)
        site.publish("orders.a", ["new"])
        retry("the new job", lambda: "new" in jobs("west"))
        site.publish("fed", ["own"])
        check("FED has only the new jobs", jobs("west") == ["new", "own"], jobs("west"))
        text = retry("the applications", lambda: " back in west" in (out := site.farshore("status").stdout) and out, 40)
        check("the reader is missing", re.search(r"audit +consumer .* LOCAL +MISSING", text), text)
        site.start("east")
        site.fail_back()
        site.publish("orders.a", ["home"], "east")
        retry("the job after the failback", lambda: "home" in jobs("east"), 90)
        check("the failback repeats no job", jobs("east") == ["new", "own", "home"], jobs("east"))


def waiting_sourced_jobs(farshore, _stop_at):
    """The folders have two jobs that FED had sourced, and one that was published to it."""
    with Site(farshore, servers=1, has_gates=True) as site:
        site.add_stream(ACCOUNT, "east", "FED", subjects=["fed"], retention="workqueue", sources=[{"name": "ORDERS"}])
        site.add_consumer("FED", "runner", filter_subject="orders.>")
        site.publish("orders.a", ["old-1", "old-2"], "east")
        site.publish("fed", ["own"], "east")
        site.accept_empty(FED=1000)
        for _ in range(2):
            site.wait_until_saved("runner")
        site.lose("east")
        site.finish("failover", waive=["G13", "G33:ORDERS"], retry_on=AFTER_LOSS)
        gate.pass_gates(site)
        site.start("east")
        retry("a healthy east", lambda: all(row["verdict"] == "OK" for row in site.json("status")["regions"]))
        lines = site.act("reconcile", *gate.export(site), waive=["G48"], retry_on=AFTER_RESTART)["lines"]
        text = next(line["text"] for line in lines if line.get("step") == "import.FED")
        check("the published job is back", site.payloads("FED") == ['"own"'], site.payloads("FED"))
        check("the sourced jobs count as lost", "2 left out, jobs from before" in text and "2 or more messages are lost" in text, lines)


def check_devices(site, server, stage):
    with site.device(server, "sender", is_clean=True) as sender:
        sender.publish("alerts/fire", stage)
        sender.publish("late/news", stage, qos=2)
        sender.publish("state/" + stage, stage, retain=True)
    for name in ("sensor", "latecomer"):
        with site.device(server, name) as device:
            check(f"{stage}: {name} has its session on {server}", device.has_session)
            check("and its subscription, with what was sent while it was away", device.receive(stage)["qos"] == 1)

    def has_retained():
        with site.device(server, f"reader-{time.time_ns()}", is_clean=True) as reader:
            reader.socket.settimeout(3)
            reader.subscribe("state/+")
            if not (reader.receive("open")["retained"] and reader.receive(stage)["retained"]):
                raise ApiError(reader.inbox)
        return True
    retry(f"{stage}: the old and the new retained message on {server}", has_retained, 30)


def mqtt(farshore, _stop_at):
    """west-n1 has served MQTT clients before the outage, so it does not look the streams up again. west-n2 has not."""
    with Site(farshore) as site:
        with site.device("east-n1", "sensor") as sensor:
            sensor.subscribe("alerts/+")
            sensor.publish("state/door", "open", retain=True)
        with site.device("west-n1", "visitor", is_clean=True):
            pass
        setup = ("setup", "--yes", "--mirrors", "--tail-mirrors", "--tail-mirror-size", "1MiB")
        retry("setup", lambda: site.farshore(*setup).returncode in (0, 1))
        check("coverage is STOP until the loss is accepted", (found := site.coverage())["result"] == "STOP", found)
        site.add_settings(objectives={"accept_loss": [ACCOUNT + "/$MQTT_msgs"]})
        check("and then it is GO", (found := site.coverage())["result"] == "GO", found)
        site.wait_until_saved("$MQTT.msgs.alerts", "$MQTT_rmsgs_")
        site.observer.terminate()
        site.observer.wait()
        with site.device("east-n1", "latecomer") as latecomer:  # no sample has its consumer
            latecomer.subscribe("late/news")
        last = site.info("$MQTT_sess")["state"]["last_seq"]
        retry("the mirror of the sessions", lambda: site.info("$MQTT_sess_MIRROR")["state"]["last_seq"] >= last)
        site.lose("east")
        site.finish("failover", waive=["G23:*", "G25", "G33:*"], retry_on=AFTER_LOSS)
        for server in site.regions["west"]:
            check_devices(site, server, "failover-" + server)
        site.start("east")
        site.fail_back()
        regions = {site.region_of("$MQTT_" + name) for name in ("sess", "rmsgs", "msgs", "out", "qos2in")}
        check("MQTT's streams are home", regions == {"east"}, regions)
        for server in ("east-n1", "west-n1"):
            check_devices(site, server, "failback-" + server)


if __name__ == "__main__":
    for part in parts.select([killed_then_retired, left_down, gated, sourced, waiting_sourced_jobs, mqtt]):
        part(*sys.argv[1:3])
