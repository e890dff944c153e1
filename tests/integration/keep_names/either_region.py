"""farshore's lock, state and journal survive the loss of either region.

usage: either_region.py FARSHORE STOP_AT
"""
import base64
import json
import signal
import sys

import guards
import parts
from checks import ApiError, check, retry
from on_call import DONE, FAILED_OVER, HOME, OWN_STREAMS, REFUSED, STREAMS, Hold, Incident, skip_old_servers
from stranded import check_move_to_dead_region

LOCKS = {"FARSHORE_LOCK_east", "FARSHORE_LOCK_west"}
COPIES = {f"FARSHORE_{kind}_COPY_{region}" for kind in ("STATE", "JOURNAL") for region in ("east", "west")}
OPEN_BUCKET = {"name": "KV_FARSHORE_LOCK", "subjects": ["$KV.FARSHORE_LOCK.>"], "max_msgs_per_subject": 1, "allow_direct": True,
               "num_replicas": 2, "placement": {"cluster": "west"}}


def journal(site):
    """{sequence: (subject, body)}"""
    state = site.info("FARSHORE_JOURNAL")["state"]
    rows = (site.ask("STREAM.MSG.GET.FARSHORE_JOURNAL", {"seq": seq})["message"] for seq in range(1, state["last_seq"] + 1))
    return {row["seq"]: (row["subject"], row["data"]) for row in rows}


def last_value(site, stream, subject):
    return json.loads(base64.b64decode(site.ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject})["message"]["data"]))


def deployment_of(machine):
    with open(f"{machine.state}/farshore/runs/{machine.last_run()}.jsonl", encoding="utf-8") as file:
        return json.loads(file.readline())["cluster"]


def check_buckets(site, wanted):
    def row():
        found = next(row for row in json.loads(site.farshore("check", "--json").stdout)["checks"] if row["id"] == "buckets")
        if wanted not in found["evidence"] or found["result"] != "GO":
            raise ApiError(found)
        return found
    check(f"check says: {wanted}", retry("the check of the buckets", row))


def move_leader(site, machine, hold=None):
    """A short run."""
    other = "east" if site.wait_for_meta_leader().startswith("west") else "west"
    return machine.begin("leader", "--to", other, hold=hold, retry_on=guards.AFTER_RESTART)


def move_own_streams(site, region):
    for name in OWN_STREAMS:
        site.ask("STREAM.UPDATE." + name, {**site.info(name)["config"], "placement": {"cluster": region}})
    for name in OWN_STREAMS:
        retry(f"{name} in {region}", lambda name=name: (cluster := site.info(name)["cluster"]).get("leader", "").startswith(region)
              and len(cluster["replicas"]) == 2)


def lose_own_streams(site):
    """They die with the origins. The failover restores them, and the failback completes both regions again."""
    machine = site.machine()
    site.publish("orders.old", range(20), "east")
    move_leader(site, machine)
    deployment, before = deployment_of(machine), journal(site)
    move_own_streams(site, "east")
    site.wait_until_mirrored()
    check_buckets(site, "with a lock and copies in each region")
    site.wait_until_saved()  # G7 trusts no state that is over about 10 s old
    site.kill_observer()  # so the plan has only the state's copy
    site.kill("east")
    run = machine.begin("failover", retry_on=(*guards.AFTER_LOSS, "G6"))
    check("the failover is done", run.code == DONE and "own streams are now in west" in run.text, run.text)
    check("ORDERS accepts writes", site.publish("orders.new", [20])["seq"] > 20)
    check("the journal has its messages under their sequences", before and before.items() <= journal(site).items())
    check("the run belongs to the same deployment", deployment_of(machine) == deployment)
    check("consoles see the lock", last_value(site, "KV_FARSHORE_LOCK", "$KV.FARSHORE_LOCK.lock")["run"] == machine.last_run())
    check("the state bucket has the observer's values", site.info("KV_FARSHORE_STATE")["state"]["messages"] > 3)
    site.start_observer()
    machine.follow_next(FAILED_OVER)
    check_move_to_dead_region(site, machine)
    site.start("east")
    machine.follow_next(HOME)
    check("ORDERS has every message at home", site.payloads("ORDERS") == [str(number) for number in range(22)], site.payloads("ORDERS"))
    check("the failback belongs to the same deployment", deployment_of(machine) == deployment)
    check_buckets(site, "with a lock and copies in each region")


def migrate(site):
    """The deployment has what 0.3.0 created."""
    for name in (*LOCKS, *COPIES, "KV_FARSHORE_LOCK"):
        site.ask("STREAM.DELETE." + name)
    site.ask("STREAM.CREATE.KV_FARSHORE_LOCK", OPEN_BUCKET)
    check_buckets(site, "run `farshore setup` so that they survive")
    machine, hold = site.machine(), Hold(site, "leader")
    run = move_leader(site, machine, hold)
    done = site.farshore("setup", "--yes")
    check("setup does not close a bucket whose lock is held", done.returncode == 2 and not LOCKS & site.regional_names(), done)
    hold.release()
    check("a run works with the one bucket", run.wait().code == DONE, run.text)
    deployment = deployment_of(machine)
    check("setup asks first", site.farshore("setup").returncode == 1)
    retry("setup", lambda: site.farshore("setup", "--yes").returncode == 0)
    check("each region has its streams", LOCKS | COPIES <= site.regional_names(), site.regional_names())
    check("the old lock accepts no write", "seq" not in site.request("$KV.FARSHORE_LOCK.lock", {"is_held": True}))
    site.ask("STREAM.DELETE.KV_FARSHORE_LOCK")
    check("the old bucket cannot be created again", "error" in site.request("$JS.API.STREAM.CREATE.KV_FARSHORE_LOCK", OPEN_BUCKET))
    before = journal(site)
    retry("the journal's copy", lambda: site.info("FARSHORE_JOURNAL_COPY_west")["state"]["last_seq"] == len(before))
    site.ask("STREAM.DELETE.FARSHORE_JOURNAL")
    done = site.farshore("setup", "--yes")
    check("setup restores deleted streams", done.returncode == 0 and journal(site) == before, done)
    for name in LOCKS:
        site.ask("STREAM.DELETE." + name)
    run = move_leader(site, machine)
    check("a run creates a lock stream if there is none", run.code == DONE and "FARSHORE_LOCK_west" in site.regional_names(), run.text)
    check("the deployment is the same", deployment_of(machine) == deployment)
    retry("setup", lambda: site.farshore("setup", "--yes").returncode == 0)
    check_buckets(site, "with a lock and copies in each region")


def brief_silence(site):
    """A region is silent for so long that a run deletes its lock stream, and returns before the run ends."""
    site.wait_until_mirrored()
    site.wait_until_saved()
    hold, before = Hold(site, "leader"), site.regional_names()
    run = move_leader(site, site.machine(), hold)
    site.kill("east")
    retry("the deletion of the silent lock stream", lambda: "FARSHORE_LOCK_east" not in site.regional_names(), 60)
    site.start("east")
    retry("east's return", lambda: {row["verdict"] for row in site.json("status")["regions"]} == {"OK"}, 90)
    hold.release()
    check("the run is DONE", run.wait().code == DONE, run.text)
    check("both regions have their lock streams again", site.regional_names() == before, run.text)


def exclude(site):
    """A holder outlives either lock stream, and one that was frozen cannot act again."""
    site.wait_until_mirrored()
    site.wait_until_saved()
    first, second, hold = site.machine(), site.machine(), Hold(site, "leader")
    run = move_leader(site, first, hold)
    site.kill("east")
    retry("the deletion of the dead lock stream", lambda: "FARSHORE_LOCK_east" not in site.regional_names(), 60)
    plan = guards.Retries("the failover", guards.AFTER_LOSS).plan(lambda: {**(plan := second.plan("failover")), "guards": [
        {**row, "waived": True} if row["id"] == "G6" else row for row in plan.get("guards", ())]})
    lock = next(row for row in plan["guards"] if row["id"] == "G6")
    check("the holder still excludes a second run", lock["state"] == "STOP" and "holds the lock" in lock["text"], lock)
    run.process.send_signal(signal.SIGSTOP)
    failover = second.begin("failover", retry_on=(*guards.AFTER_LOSS, "G6"))
    check("a frozen holder is replaced", failover.code == DONE, failover.text)
    run.process.send_signal(signal.SIGCONT)
    hold.release()
    check("the frozen run ends", run.wait().code in (DONE, 2, REFUSED))
    value = last_value(site, "FARSHORE_LOCK_west", "$KV.FARSHORE_LOCK.region.west")
    check("it has not written the lock again", value["run"] == second.last_run(), value)


def late_server(site):
    """A server of the old region is silent for a few seconds of a switchover."""
    site.wait_until_mirrored()
    site.wait_until_saved()
    hold = Hold(site, "move-copy.ORDERS")
    run = site.machine().begin("switchover", hold=hold)
    meta_leader = site.wait_for_meta_leader()
    server = next(name for name in site.regions["east"] if name != meta_leader)
    site.running[server].send_signal(signal.SIGSTOP)
    site.pause(5)
    hold.release()
    site.pause(3)
    site.running[server].send_signal(signal.SIGCONT)
    check("the run waits for it, and is DONE", run.wait().code == DONE, run.text)


# For each part, the servers in a region, and its checks in order.
PARTS = {"outage": (3, (lose_own_streams, late_server)), "locks": (2, (migrate, brief_silence, exclude))}

if __name__ == "__main__":
    for part in parts.select(PARTS):
        skip_old_servers()
        servers, steps = PARTS[part]
        with Incident(*sys.argv[1:], servers=servers, origins={"ORDERS": STREAMS["ORDERS"]}) as incident:
            for step in steps:
                incident.note(step.__name__)
                step(incident)
