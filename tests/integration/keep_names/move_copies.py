"""A region dies in a planned move, and each kind of stream fails over to the copy that the move has left in the other one.

usage: move_copies.py FARSHORE STOP_AT
"""
import json
import sys

import guards
import parts
from checks import check, retry
from gate import export, local_subjects, start_after_gates
from on_call import AFTER_MOVE, HOME, SWITCHED, Incident, skip_old_servers
from servers import server_version

KINDS = {
    "ORDERS": {"subjects": ["orders.>"]},
    "TASKS": {"subjects": ["tasks.>"], "retention": "workqueue"},
    "NEWS": {"subjects": ["news.>"], "retention": "interest"},
}
CONSUMERS = {(name, "worker"): {} for name in KINDS}
COPY = "FARSHORE_COPY_"
LIMITED = {"has_tails": False, "limits": {"disk_storage": 24_000_000}}
OWN_STREAMS = ("KV_FARSHORE_STATE", "FARSHORE_JOURNAL", "KV_FARSHORE_LOCK")
WRITTEN = [json.dumps(number) for number in range(20)]
AFTER_DEATH = (*guards.AFTER_LOSS, *guards.AFTER_KILLED_RUN, "G15", guards.NO_GUARD)


class WithoutWorkers(Incident):
    """No client pulls, which is a warning once a story has lasted for minutes."""

    def default_settings(self, *arguments, **options):
        settings = super().default_settings(*arguments, **options)
        settings["verdict"]["accept"] = [f"no-worker/SHOP/{stream}/{name}" for stream, name in CONSUMERS]
        return settings


def deploy(farshore, stop_at, *names):
    site = WithoutWorkers(farshore, stop_at, origins={name: KINDS[name] for name in names}, consumers=CONSUMERS)
    for name in names:
        site.publish(name.lower() + ".old", range(20), "east")
    site.wait_until_mirrored()
    site.wait_until_saved()
    return site


def kill_switchover(site, machine, to, name, step, line="outcome", retry_on=()):
    """Each stream has a run of its own, so that it is left exactly at the step."""
    run = machine.begin("switchover", "--to", to, *["--streams", name] * (len(site.origins) > 1), waive=["G13", "G37:*"],
                        retry_on=retry_on, stop=site.killed_at(f"{step}.{name}", line))
    check(f"the switchover of {name} is killed at {step}", run.code < 0, run.text)
    site.expire_lock()


def fail_over(site, machine, dead, alive, stop=None):
    return machine.begin("failover", "--from", dead, "--to", alive, waive=["G4", "G13", "G23:*", "G33:*"], retry_on=AFTER_DEATH, stop=stop)


def check_failed_over(site, region):
    names = site.ask("STREAM.NAMES", region=region)["streams"]
    check("no temporary mirror is left", not [name for name in names if name.startswith(COPY)], names)
    for name in site.origins:
        check(f"{name} has every message in {region}", site.payloads(name, region) == WRITTEN, site.payloads(name, region))
        check(f"{name} has its consumer", site.ask(f"CONSUMER.INFO.{name}.worker", region=region)["num_pending"] == len(WRITTEN))
        last = site.publish(name.lower() + ".new", [20], region)["seq"]
        retry(f"{name}_MIRROR", lambda name=name, last=last: site.info(name + "_MIRROR", region)["state"]["last_seq"] == last)


def check_recovery(site, machine, dead):
    plan = site.json("plan", "return")
    check("`plan return` is about the dead region", plan["region"] == dead, plan)
    site.start(dead)
    machine.follow_next(SWITCHED, HOME)
    for name in site.origins:
        check(f"{name} has every message afterwards", site.payloads(name) == [*WRITTEN, "20"], site.payloads(name))


def destination_dies(farshore, stop_at):
    """The queues have arrived, and have no mirrors yet. The mirror of ORDERS has begun to leave. The failover is interrupted too."""
    queues = () if server_version() >= (2, 15) else ("TASKS",)
    with deploy(farshore, stop_at, "ORDERS", *queues) as site:
        machine = site.machine()
        for name in queues:
            kill_switchover(site, machine, "west", name, "move")
        kill_switchover(site, machine, "west", "ORDERS", "move-mirror", "intent")
        site.request("$JS.API.STREAM.UPDATE.ORDERS_MIRROR", {**site.info("ORDERS_MIRROR")["config"], "placement": {"cluster": "east"}})
        site.lose("west")
        run = fail_over(site, machine, "west", "east", stop=site.killed_at(f"remove.{COPY}east_{(*queues, 'ORDERS')[0]}"))
        check("the failover is killed", run.code < 0, run.text)
        run = machine.resume(machine.last_run(), retry_on=AFTER_DEATH)
        check("the resumed failover is DONE", run.code == 0, run.text)
        check_failed_over(site, "east")
        check_recovery(site, machine, "west")


def source_dies(farshore, stop_at):
    """Another machine finishes a killed move. On the way back, the queue's mirror is deleted, and the queue has not begun to move."""
    with deploy(farshore, stop_at, "TASKS") as site:
        kill_switchover(site, site.machine(), "west", "TASKS", "move-copy-to")
        check("the copies exist", {COPY + "east_TASKS", COPY + "west_TASKS"} <= set(site.names()), site.names())
        machine = site.machine()
        run = machine.begin("switchover", "--to", "west", waive=["G13", "G37:*"], retry_on=AFTER_MOVE)
        check("the new switchover is DONE", run.code == 0, run.text)
        site.check_goal(SWITCHED)
        site.wait_until_saved()
        kill_switchover(site, machine, "east", "TASKS", "move", "intent", retry_on=AFTER_MOVE)
        site.lose("west")
        run = fail_over(site, machine, "west", "east")
        check("the failover is DONE", run.code == 0, run.text)
        check_failed_over(site, "east")
        check_recovery(site, machine, "west")


class Gated(WithoutWorkers):
    def server_config(self, region, name):
        return super().server_config(region, name).replace("server_tags: [", 'server_tags: ["farshore:gate", ')


def gates_save_newest_jobs(farshore, stop_at):
    """East dies with the only live copy of three queues: TASKS and NEWS are about to leave, and TEXTS is leaving."""
    origins = {"TASKS": KINDS["TASKS"], "NEWS": KINDS["NEWS"], "TEXTS": {**KINDS["TASKS"], "subjects": ["texts.>"]}}
    with Gated(farshore, stop_at, origins=origins, consumers={(name, "worker"): {} for name in origins}, has_tails=False) as site:
        for name in origins:
            site.publish(name.lower() + ".old", range(10), "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        machine = site.machine()
        for name in origins:
            kill_switchover(site, machine, "west", name, "move", "intent")
            site.publish(name.lower() + ".late", range(10, 20), "east")
        site.wait_until_saved()
        site.request("$JS.API.STREAM.UPDATE.TEXTS", {**site.info("TEXTS")["config"], "placement": {"cluster": "west"}})
        retry("a replica of TEXTS in west", lambda: "TEXTS" in local_subjects(site, "west-n1"))
        site.lose("east")
        run = fail_over(site, machine, "east", "west")
        check("the failover is DONE", run.code == 0, run.text)
        for name in origins:
            check(f"{name} has the jobs of its paused copy", site.payloads(name, "west") == WRITTEN[:10], site.payloads(name, "west"))
        start_after_gates(site, site.regions["east"])
        site.wait_for_meta_leader()
        run = machine.begin("reconcile", "--from", "east", "--to", "west", *export(site), retry_on=guards.AFTER_RESTART)
        check("the reconcile is DONE", run.code == 0, run.text)
        for name in origins:
            check(f"{name} has every job", site.payloads(name) == WRITTEN, site.payloads(name))


def own_streams_moving(farshore, stop_at):
    """The new primary dies while the lock, the state and the journal all leave it, so that none of them has a quorum."""
    with deploy(farshore, stop_at, "ORDERS") as site:
        machine = site.machine()
        kill_switchover(site, machine, "west", "ORDERS", "unmark")
        for config in [site.info(name)["config"] for name in OWN_STREAMS]:
            site.request("$JS.API.STREAM.UPDATE." + config["name"], {**config, "placement": {"cluster": "east"}})
        site.lose("west")
        run = fail_over(site, machine, "west", "east")
        check("the failover is DONE", run.code == 0, run.text)
        check_failed_over(site, "east")


def except_what_does_not_fit(farshore, stop_at):
    """ORDERS is too large for its account to hold the old and the new replicas together."""
    origins = {name: KINDS[name] for name in ("ORDERS", "TASKS")}
    with Incident(farshore, stop_at, origins=origins, consumers=CONSUMERS, **LIMITED) as site:
        site.fill("orders.large", 30, 100_000)
        site.wait_until_mirrored()
        site.wait_until_saved()
        machine = site.machine()
        offered = retry("an offer", lambda: machine.plan("switchover").get("offered_except"))
        check("the plan offers to except ORDERS", offered.endswith("/ORDERS") and "," not in offered, offered)
        run = machine.begin("switchover", "--except", offered, waive=("G37",))
        check("the switchover is DONE, and names ORDERS", run.code == 0 and "ORDERS" in run.text, run.text)
        places = [site.info(name)["cluster"]["name"] for name in origins]
        check("only TASKS has moved", places == ["east", "west"], places)
        check("clients in west reach ORDERS", site.publish("orders.new", [0], "west")["stream"] == "ORDERS")


def main():
    of_mirrored_queues = [source_dies, gates_save_newest_jobs] * (server_version() < (2, 15))  # later servers give a queue a copy
    for part in parts.select([destination_dies, *of_mirrored_queues, own_streams_moving, except_what_does_not_fit]):
        skip_old_servers()
        part(*sys.argv[1:])


if __name__ == "__main__":
    main()
