#!/usr/bin/env python3
"""farshore with logins in the application's account only, as on a shared service.

usage: no_system_account.py FARSHORE
"""
import json
import signal
import time

from operator_mode import retry
from scenario import ACCOUNTS, findings, login, run, state_of
from servers import check, free_ports

ACCOUNT_ONLY = {"view": None, "operator": {"app": login("app")}}
CAUSE = "system account"


def deploy(scenario, sizes=None, replicas=1, **settings):
    """ORDERS with 30 messages and a consumer that has acknowledged none, its mirror, and the configuration."""
    east, west = scenario.standard(sizes)
    scenario.configure(nats=ACCOUNT_ONLY, no_system_account=True, **settings)
    scenario.mirrored("ORDERS", num_replicas=replicas, mirror={"num_replicas": replicas})
    east.must("$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.billing",
              {"stream_name": "ORDERS", "config": {"durable_name": "billing", "ack_policy": "explicit"}})
    scenario.move_meta_leader("west")
    return east, west


def verdicts(status):
    return {region["name"]: region["verdict"] for region in status["regions"]}


def status_when(scenario, region, verdict, *words):
    def attempt():
        status = scenario.json("status", *words)
        return status if verdicts(status)[region] == verdict else None
    return retry(f"{region} to be {verdict}", attempt)


def check_healthy(scenario):
    status = scenario.json("status")
    check("healthy reads as healthy", status["exit_code"] == 0 and set(verdicts(status).values()) == {"OK"}, status)
    check("the mirror is caught up", [(one["stream"], one["state"]) for one in status["mirrors"]] == [("ORDERS_MIRROR", "CAUGHT UP")],
          status["mirrors"])
    check("no server or link is listed or counted", status["servers"] == status["links"] == [] and
          all(region["servers_up"] is None for region in status["regions"]), status)
    text = scenario.farshore("status").stdout
    check("the topology is named", status["topology"]["kind"] == "account_only", status["topology"])
    check("the text says why", "not available without the system account" in text, text)


def check_unreachable_is_not_down(scenario):
    with open(scenario.config, encoding="utf-8") as file:
        original = file.read()
    config = json.loads(original)
    config["regions"][0]["nats"]["urls"] = [f"nats://127.0.0.1:{free_ports(1)[0]}"]
    with open(scenario.config, "w", encoding="utf-8") as file:
        json.dump(config, file)
    plan = scenario.json("plan", "failover", "--for", "8s")
    check("a region that only this machine cannot reach is not DOWN",
          state_of(plan, "G1") == "STOP" and "UNREACHABLE" in findings(plan, "G1")[0]["text"], findings(plan, "G1"))
    with open(scenario.config, "w", encoding="utf-8") as file:
        file.write(original)


def a_killed_region_is_failed_over(scenario):
    _, west = deploy(scenario)
    check_healthy(scenario)
    check_unreachable_is_not_down(scenario)
    scenario.observe()
    scenario.kill("east")
    status = status_when(scenario, "east", "DOWN")
    check("the other regions stay OK", verdicts(status) == {"east": "DOWN", "west": "OK", "arbiter": "OK"}, verdicts(status))
    for words in (["rescue"], ["reopen"], ["leader", "--to", "west"]):
        refused = scenario.farshore("plan", *words, "--for", "2s")
        check(f"{words[0]} is refused with its cause", refused.returncode != 0 and CAUSE in refused.stdout, refused.stdout)
    plan = scenario.plan_once_dead()
    check("the guards about servers say NOT CHECKED", all(findings(plan, name)[0]["check"] == "NOT_CHECKED" for name in ("G21", "G22")),
          findings(plan, "G21"), findings(plan, "G22"))
    done = scenario.execute(plan, waive=["G4", "G13", "G25", "G33:*"])
    check("the failover is done", done.returncode == 0, done.stdout)
    check("the promoted mirror takes the next write", west.must("orders.a", "x") == {"stream": "ORDERS_MIRROR", "seq": 31})
    check("the consumer exists again", west.must("$JS.API.CONSUMER.INFO.ORDERS_MIRROR.billing")["num_pending"] == 31)
    scenario.restart("east")
    moved = retry("the fence of the returned region",
                  lambda: [one for one in scenario.json("status")["moved"] if one["state"] == "FENCED"])
    check("the returned region shows the fence", moved[0]["region"] == "east", moved)
    status_when(scenario, "east", "OK")
    done = scenario.execute(scenario.json("plan", "failback"), waive=["G4", "G13", "G25", "G33:*"])
    check("the failback is done", done.returncode == 0, done.stdout)
    check("ORDERS takes the next write", west.must("orders.a", "x") == {"stream": "ORDERS", "seq": 32})


def fence_and_promote_run_by_themselves(scenario):
    _, west = deploy(scenario)
    scenario.observe()
    scenario.kill("east")
    scenario.plan_once_dead()
    for verb, owners in (("fence", None), ("promote", ["ORDERS_MIRROR"])):
        done = scenario.execute(scenario.json("plan", verb), waive=["G4", "G13", "G25", "G33:*"])
        check(f"the {verb} is done", done.returncode == 0, done.stdout)
        found = west.must("$JS.API.STREAM.NAMES", {"subject": "orders.a"})["streams"] or None
        check(f"after the {verb}, orders.a belongs to {owners}", found == owners, found)
    check("the promoted mirror takes the next write", west.must("orders.a", "x") == {"stream": "ORDERS_MIRROR", "seq": 31})


def a_failover_keeps_names(scenario):
    _, west = deploy(scenario, failover={"keep_names": True})
    scenario.observe()
    scenario.kill("east")
    done = scenario.execute(scenario.plan_once_dead(), waive=["G4", "G13", "G25", "G33:*"])
    check("the failover is done", done.returncode == 0, done.stdout)
    check("ORDERS takes the next write in west", west.must("orders.a", "x") == {"stream": "ORDERS", "seq": 31} and
          west.info("ORDERS")["cluster"]["name"] == "west")


def a_region_that_was_never_seen(scenario):
    _, west = deploy(scenario)
    saved = scenario.dir + "/orders.json"
    with open(saved, "w", encoding="utf-8") as file:
        json.dump(west.info("ORDERS"), file)
    scenario.kill("east")
    status = scenario.json("status", "--for", "10s")
    check("it is DOWN without an observer", verdicts(status)["east"] == "DOWN", status["regions"])
    check("its stream is named", "ORDERS" in status["account_api"]["problem"], status["account_api"])
    words = ("--stream-config", saved)
    done = scenario.execute(scenario.plan_once_dead(*words), *words, waive=["G4", "G5", "G13", "G25", "G33:*"])
    check("a saved config lets the failover finish", done.returncode == 0, done.stdout)


def a_refused_fence_names_its_cause(scenario):
    deploy(scenario)
    scenario.observe()
    scenario.servers.signal("east-n1", signal.SIGTERM)
    plan = scenario.plan_once_dead()
    is_refusing = "2.10" not in scenario.servers.path
    check("G5 stops where the servers refuse the fence", (state_of(plan, "G5") == "STOP") == is_refusing and
          (CAUSE in findings(plan, "G5")[0]["text"]) == is_refusing, findings(plan, "G5"))


def from_init_to_check(scenario):
    scenario.super_cluster()
    east = scenario.client("east")
    east.add("ORDERS", "east", subjects=["orders.>"])
    east.publish("orders.a", 30)
    words = ("config", "init", "--url", ",".join(f"nats://127.0.0.1:{scenario.ports[key]}" for key in ("east-n1", "west-n1")),
             "--user", "app", "--password-env", "PASSWORD_APP")
    refused = scenario.farshore(*words)
    check("without the flag, init names it", refused.returncode == 78 and "--no-system-account" in refused.stdout, refused.stdout)
    for step in ((*words, "--no-system-account"), ("config", "check"), ("setup", "--mirrors", "--tail-mirrors", "--yes")):
        done = scenario.farshore(*step)
        check(" ".join(step[:2]) + " succeeds", done.returncode == 0, done.stdout)
    scenario.observe()
    report = scenario.json("check")
    check("check passes", report["exit_code"] == 0, [one for one in report["checks"] if one["result"] != "GO"])
    unchecked = {one["id"] for one in report["checks"] if one["check"] == "NOT_CHECKED"}
    check("it names what it could not check",
          unchecked == {"quorum", "versions", "gate", "reclaim", "clock", "limits", "rehearsal", "rehearsed"}, unchecked)
    east.must("$JS.API.STREAM.PURGE.ORDERS")
    check("it finds a purge that the mirror missed", (copies := scenario.checks()["copies"])["result"] == "WARN", copies)
    east.add("BARE", "east", subjects=["bare.>"])
    east.publish("bare.a", 1)
    coverage = scenario.checks()["coverage"]
    check("it finds a stream without a mirror", coverage["result"] != "GO" and "BARE" in json.dumps(coverage), coverage)


def the_printed_users_are_enough(scenario):
    deploy(scenario)
    result = scenario.farshore("setup", "users")
    printed = result.stdout
    check("the users are printed", result.returncode == 0 and "farshore-operator-app" in printed, printed)
    others = printed.replace("$SYS.REQ.SERVER.PING.CONNZ", "")  # every account may list its own connections
    check("no user of the system account is printed", "operator-sys" not in others and "$SYS.REQ.SERVER" not in others, printed)
    logins = {}
    for role in ("view", "observe", "operator"):
        variable = f"FARSHORE_{role.upper()}_APP_PASSWORD"
        scenario.env[variable] = role
        printed = printed.replace("$" + variable, f'"{role}"')
        logins[role] = {"user": f"farshore-{role}-app", "password_env": variable}
    accounts = printed.replace("    users: [\n", "    jetstream: enabled\n    users: [\n      {user: app, password: app}\n")
    accounts = accounts.replace("accounts {\n", "system_account: SYS\naccounts {\n  SYS {}\n")
    for region in scenario.regions:
        scenario.kill(region)
        for key in scenario.regions[region]:
            with open(f"{scenario.dir}/{key}.conf", encoding="utf-8") as file:
                config = file.read()
            scenario.servers.start(key, config.replace(ACCOUNTS, accounts))
    scenario.client("west").wait_for_sequence("ORDERS_MIRROR", 30)
    for title, keys in (("view", {"view": logins["view"], "observe": None}), ("observe", {"observe": logins["observe"]})):
        scenario.configure(nats={"view": None, "operator": {"app": logins["operator"]}, **keys}, no_system_account=True)
        retry(f"a healthy status with the {title} user", lambda: scenario.json("status")["exit_code"] == 0, 120)
    done = scenario.execute(scenario.json("plan", "switchover"), waive=["G4", "G13", "G25", "G33:*"])
    check("a switchover is done with them", done.returncode == 0, done.stdout)


def switch_over(scenario, heir, **settings):
    _, west = deploy(scenario, {"east": 2, "west": 2, "arbiter": 1}, 2, **settings)
    done = scenario.execute(scenario.json("plan", "switchover"), waive=["G4", "G13", "G25", "G33:*"])
    check("the switchover is done", done.returncode == 0, done.stdout)
    check(f"{heir} takes the next write in west", west.must("orders.a", "x") == {"stream": heir, "seq": 31} and
          west.info(heir)["cluster"]["name"] == "west")
    time.sleep(2)
    status = scenario.json("status")
    check("every region is still OK", set(verdicts(status).values()) == {"OK"}, status["regions"])


def a_switchover_promotes(scenario):
    switch_over(scenario, "ORDERS_MIRROR")


def a_switchover_keeps_names(scenario):
    switch_over(scenario, "ORDERS", failover={"keep_names": True})


run(since_2_10=(  # this mode needs $SYS.REQ.USER.INFO
    a_killed_region_is_failed_over, fence_and_promote_run_by_themselves, a_failover_keeps_names, a_region_that_was_never_seen,
    a_refused_fence_names_its_cause, a_switchover_promotes, a_switchover_keeps_names, from_init_to_check, the_printed_users_are_enough))
