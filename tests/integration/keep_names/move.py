"""Switchover, failback and demote by the servers' own stream move, under running nats.go applications.

usage: move.py FARSHORE
"""
import json
import subprocess
import sys
import time

import parts
from deployment import ORIGINS, Deployment, check, server_version
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE, NO_GUARD
from operator_mode import ApiError, retry
from servers import die_with_parent

HOME, TAIL = "farshore.home", "FARSHORE_TAIL_"
ORDERS = {"ORDERS": ORIGINS["ORDERS"]}


def config_of(site, stream):
    """Without the placement, where a copy starts, and what the servers add."""
    config = site.info(stream)["config"]
    metadata = {key: value for key, value in config.pop("metadata", {}).items() if not key.startswith("_nats.")}
    return {**config, "placement": None, "metadata": metadata, "mirror": config.get("mirror", {}).get("name"),
            "sources": [source["name"] for source in config.get("sources", ())]}


def configs_of(site):
    return {name: config_of(site, name) for name in site.names() if name.removeprefix(TAIL).removesuffix("_MIRROR") in site.origins}


def check_end(site, primary, configs):
    """Each origin and its tail mirror are in that region, each mirror follows from the other, and no config has changed."""
    standby = "west" if primary == "east" else "east"
    regions = {name: site.region_of(name) for name in configs}
    check(f"mirrors are in {standby}, origins and tail mirrors in {primary}",
          regions == {name: standby if name.endswith("_MIRROR") else primary for name in configs}, regions)
    check("only placements have changed", configs_of(site) == configs, configs_of(site))
    check(f"the lock is in {standby}", site.region_of("KV_FARSHORE_LOCK") == standby)
    last = site.publish("orders.marker", [{}])["seq"]
    retry("the mirror", lambda: site.info("ORDERS_MIRROR")["state"]["last_seq"] >= last)
    retry("the tail mirror", lambda: site.info(TAIL + "ORDERS")["state"]["messages"] > 0)


def start(site, *words):
    process = subprocess.Popen([site.program, "--config", site.config, *words, "--json"], env=site.env, stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent)
    site.children.append(process)
    return process


def start_verb(site, verb):
    return start(site, *site.run_words(verb, site.plan(verb, retry_on=BEFORE_MOVE + AFTER_KILLED_RUN), waive=["G13", "G37:JOBS"]))


def wait_for(process, what, is_true):
    """Polls without a pause: a small stream moves within two seconds."""
    while not is_true():
        if process.poll() is not None:
            sys.exit(f"the run ended before {what}: {process.stdout.read()}")
    print(time.strftime("%T"), what, flush=True)


def is_placed(site, stream, region):
    return site.request("$JS.API.STREAM.INFO." + stream).get("config", {}).get("placement", {}).get("cluster") == region


def guards_of(site):
    return retry("a plan", lambda: site.json("plan", "switchover").get("guards"))


def unfinished_run(site):
    return next(guard["text"] for guard in guards_of(site) if guard["id"] == "G13").partition(" is unfinished")[0]


def wait_for_lock(site):
    retry("the lock's expiry", lambda: any(guard["id"] == "G6" and guard["state"] == "GO" for guard in guards_of(site)))


def there_and_back(farshore):
    with Deployment(farshore, servers=3) as site:
        configs, apps = configs_of(site), site.start_apps("a")
        apps.wait_until_working()
        for region in ("west", "east"):
            result = site.finish("switchover", waive=["G13", "G37:JOBS"], retry_on=BEFORE_MOVE)
            print({line["step"]: line["ms"] for line in result["lines"] if line.get("step", "").startswith("move")})
            print("seconds until each client worked:", apps.wait_until_working())
            check_end(site, region, configs)
        print("failed requests:", {client: sum("error" in line for line in apps.results(client)) for client in apps.clients})
        site.audit(apps)
        last = site.info("JOBS")["state"]["last_seq"]  # jobs whose acks were lost in a move are delivered again after 30 s
        retry("the acks of all jobs", lambda: site.ask("CONSUMER.INFO.JOBS.runner")["ack_floor"]["stream_seq"] >= last)
        apps.stop()
        print(site.info("JOBS")["state"])
        # On 2.15 the mirror's own consumer holds finished jobs back until the queue is idle for a second.
        retry("a work queue without its finished jobs", lambda: site.info("JOBS")["state"]["messages"] < 5)


def work_queues(farshore):
    """The servers can drop jobs if a work queue moves while it is mirrored."""
    queues = {f"Q{n}": {"subjects": [f"q{n}"], "retention": "workqueue"} for n in range(4)}
    with Deployment(farshore, servers=3, origins=queues, consumers={(name, "w"): {} for name in queues}) as site:
        apps = site.start_apps("a", [client for name in queues for client in (f"publish:{name.lower()}", f"consume:{name}:w")])
        apps.wait_until_working()
        for _ in range(2):
            site.finish("switchover", waive=["G13", "G37:*"], retry_on=BEFORE_MOVE)

        def is_delivered(name, jobs):
            if missing := jobs - set(apps.ids(f"consume:{name}:w")):
                raise ApiError({"missing": len(missing), "of": len(jobs), "still stored": len(missing & set(site.payloads(name)))})
            return True
        for name in queues:
            jobs = set(apps.ids(f"publish:{name.lower()}"))
            retry(f"the delivery of all jobs of {name}", lambda name=name, jobs=jobs: is_delivered(name, jobs))
        print("every acknowledged job was delivered")


def read_objects(farshore):
    """Before 2.15, a consumer that is created during a move may land on an old replica, which then stays while the consumer exists."""
    with Deployment(farshore, servers=2, origins={name: ORIGINS[name] for name in ("ORDERS", "OBJ_FILES")}) as site:
        configs, apps = configs_of(site), site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_observed()
        process = start_verb(site, "switchover")
        # As nats.js reads an object: it leaves the ordered consumer to expire.
        reader = {"ack_policy": "none", "num_replicas": 1, "inactive_threshold": 300 * 10**9}
        body = json.dumps({"stream_name": "OBJ_FILES", "config": reader})
        while process.poll() is None:
            client = site.client("SHOP", "west")
            client.send(f"PUB $JS.API.CONSUMER.CREATE.OBJ_FILES _INBOX.unread {len(body)}\r\n{body}\r\n")
            time.sleep(0.2)
            client.close()
        result = json.loads(process.communicate()[0].splitlines()[-1])
        check("the switchover is DONE", result["result"] == "DONE", result)
        apps.wait_until_working()
        check_end(site, "west", configs)
        site.audit(apps)


def killed(farshore):
    with Deployment(farshore, origins=ORDERS) as site:
        configs, apps = configs_of(site), site.start_apps("a")
        process = start_verb(site, "switchover")
        stages = {"the mirror is marked": lambda: HOME in site.info("ORDERS_MIRROR")["config"].get("metadata", {}),
                  "the tail mirror is deleted or new": lambda: not is_placed(site, TAIL + "ORDERS", "east"),
                  "the mirror is moving": lambda: is_placed(site, "ORDERS_MIRROR", "east")}
        run = None
        for what, is_true in stages.items():
            wait_for(process, what, is_true)
            process.kill()
            run = run or unfinished_run(site)
            wait_for_lock(site)
            process = start(site, "run", "--resume", run, "--reason", "a test")
        output = process.communicate()[0]
        check("the resumed run is DONE", site.has_ended_done(json.loads(output.splitlines()[-1])), output)
        check_end(site, "west", configs)

        process = start_verb(site, "switchover")
        wait_for(process, "the origin is moving", lambda: is_placed(site, "ORDERS", "east"))
        process.kill()
        retry("the origin's arrival", lambda: site.region_of("ORDERS") == "east")
        check("both copies are in east", site.region_of("ORDERS_MIRROR") == "east")
        check("a new plan goes the same way", site.plan("switchover", retry_on=BEFORE_MOVE + AFTER_KILLED_RUN)["to"] == "east")
        site.finish("switchover", waive=["G13", "G37:JOBS"], retry_on=BEFORE_MOVE + AFTER_KILLED_RUN)
        check_end(site, "east", configs)
        site.audit(apps)


def results_of_check(site):
    return {row["id"]: row["result"] for row in site.json("check")["checks"]}


def after_failover(farshore, verb, primary):
    with Deployment(farshore, servers=3) as site:
        configs, apps = configs_of(site), site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_observed()
        site.wait_until_mirrored()
        before = results_of_check(site)
        site.lose("east")
        site.finish("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS)
        stored = site.payloads("ORDERS")
        site.start("east")
        site.observer.kill()  # the servers alone must show what is to be done
        result = site.finish(verb, "--no-keep-names", waive=["G37:JOBS"], retry_on=AFTER_RESTART)
        print(*(f"{line['step']}: {line['text']}" for line in result["lines"] if line.get("step", "").startswith("copy")), sep="\n")
        check(f"the {len(stored)} messages from before the move are unchanged", site.payloads("ORDERS")[:len(stored)] == stored)
        print("seconds until each client worked:", apps.wait_until_working())
        check_end(site, primary, configs)
        site.audit(apps)
        check("nothing is left to do", "nothing to fail back" in site.json("plan", verb)["lack"])

        def has_recovered():
            changed = {key: result for key, result in results_of_check(site).items() if result != before[key] and key != "observer"}
            if changed:
                raise ApiError(changed)
            return True
        retry("the results that check had before", has_recovered, 60)


def failback(farshore):
    after_failover(farshore, "failback", "east")


def demote(farshore):
    after_failover(farshore, "demote", "west")


def die_in_mid_move(site, region):
    """Returns the run's result, and the last sequence that was acknowledged."""
    last = site.publish("orders.big", [{"text": "x" * 500_000}] * 120, "east")["seq"]
    site.wait_until_mirrored()
    site.wait_until_observed()
    process = start_verb(site, "switchover")
    wait_for(process, "the origin is moving", lambda: is_placed(site, "ORDERS", "west"))
    site.lose(region)
    return process, last


def result_of(process):
    result = json.loads(process.communicate()[0].splitlines()[-1])
    print(result["text"])
    check("the run is STOPPED", result["result"] == "STOPPED", result)
    return result


def survive_in_mid_move(site, dead, survivor):
    """The stream may keep its quorum. Otherwise NEXT must name the failover."""
    def write_or_follow_next():
        if "plan failover" in (site.json("status")["next"]["command"] or ""):
            site.finish("failover", "--from", dead, "--to", survivor, waive=["G4", "G13"],
                        retry_on=(*AFTER_LOSS, *AFTER_KILLED_RUN, NO_GUARD))
        return site.request("orders.new", region=survivor).get("seq")

    process, last = die_in_mid_move(site, dead)
    check("the run names the outage", result_of(process)["text"].startswith(f"{dead} is DOWN; "))
    retry(f"a write in {survivor}", write_or_follow_next, 120)
    state = site.info("ORDERS", survivor)["state"]
    check(f"{survivor} takes the writes, and has every message", state["messages"] == state["last_seq"] > last, state)


def source_dies(farshore):
    with Deployment(farshore, servers=3, origins=ORDERS) as site:
        survive_in_mid_move(site, "east", "west")


def source_dies_after_the_run(farshore):
    with Deployment(farshore, servers=3, origins=ORDERS) as site:
        process, last = die_in_mid_move(site, "east")
        process.kill()
        site.finish("failover", waive=["G4"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN + (NO_GUARD,))
        check("west takes the writes, and has every message", site.publish("orders.new", [{}])["seq"] == last + 1)


def target_dies(farshore):
    with Deployment(farshore, servers=3, origins=ORDERS) as site:
        configs = configs_of(site)
        survive_in_mid_move(site, "west", "east")
        site.start("west")
        site.finish("switchover", waive=["G13"], retry_on=AFTER_RESTART + BEFORE_MOVE)
        check_end(site, "west", configs)


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([there_and_back, work_queues, read_objects, killed, failback, demote, source_dies, source_dies_after_the_run,
                              target_dies]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
