#!/usr/bin/env python3
"""farshore with logins in the application's account only, as on a shared service.

usage: no_system_account.py FARSHORE
"""
import json
import signal

from checks import expect, retry
from guards import findings, state_of
from servers import free_ports, server_version
from testbed import ACCOUNTS, login, run

ACCOUNT_ONLY = {"view": None, "operator": {"app": login("app")}}
CAUSE = "system account"
WAIVE = ["G4", "G13", "G25", "G33:*"]


def configure(scenario, **settings):
    scenario.configure(nats=ACCOUNT_ONLY, no_system_account=True, **settings)


def deploy(scenario, sizes=None, replicas=1, streams=("ORDERS",)):
    """Each stream has 30 messages, a consumer that has acknowledged none, and a mirror."""
    east, west = scenario.standard(sizes)
    configure(scenario)
    for name in streams:
        scenario.mirrored(name, num_replicas=replicas, mirror={"num_replicas": replicas})
        east.must(f"$JS.API.CONSUMER.DURABLE.CREATE.{name}.billing",
                  {"stream_name": name, "config": {"durable_name": "billing", "ack_policy": "explicit"}})
    scenario.move_meta_leader("west")
    return east, west


def run_verb(scenario, verb, stream):
    words = ("--from", "east", "--streams", stream)
    done = scenario.execute(scenario.json("plan", verb, *words), *words, waive=WAIVE)
    expect(f"the {verb} of {stream} is done", done.returncode == 0, done.stdout)


def check_next_write(west, subject, stream):
    ack, info = west.must(subject, "x"), west.info(stream)
    expect(f"{stream} takes the next write in west", ack == {"stream": stream, "seq": info["state"]["last_seq"]}
           and (info["state"]["messages"], info["cluster"]["name"]) == (31, "west"))


def verdicts(status):
    return {region["name"]: region["verdict"] for region in status["regions"]}


def status_when(scenario, region, verdict, *words):
    def attempt():
        status = scenario.json("status", *words)
        return status if verdicts(status)[region] == verdict else None
    return retry(f"{region} to be {verdict}", attempt)


def check_healthy(scenario):
    status = scenario.json("status")
    expect("healthy reads as healthy", status["exit_code"] == 0 and set(verdicts(status).values()) == {"OK"}, status)
    expect("the mirror is caught up", [(one["stream"], one["state"]) for one in status["mirrors"]] == [("ORDERS_MIRROR", "CAUGHT UP")],
           status["mirrors"])
    expect("no server or link is listed or counted", status["servers"] == status["links"] == [] and
           all(region["servers_up"] is None for region in status["regions"]), status)
    text = scenario.farshore("status").stdout
    expect("the topology is named", status["topology"]["kind"] == "account_only", status["topology"])
    expect("the text says why", "not available without the system account" in text, text)


def check_unreachable_is_not_down(scenario):
    with open(scenario.config, encoding="utf-8") as file:
        original = file.read()
    config = json.loads(original)
    config["regions"][0]["nats"]["urls"] = [f"nats://127.0.0.1:{free_ports(1)[0]}"]
    with open(scenario.config, "w", encoding="utf-8") as file:
        json.dump(config, file)
    plan = scenario.json("plan", "failover", "--for", "8s")
    expect("a region that only this machine cannot reach is not DOWN",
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
    expect("the other regions stay OK", verdicts(status) == {"east": "DOWN", "west": "OK", "arbiter": "OK"}, verdicts(status))
    for words in (["rescue"], ["reopen"], ["leader", "--to", "west"]):
        refused = scenario.farshore("plan", *words, "--for", "2s")
        expect(f"{words[0]} is refused with its cause", refused.returncode != 0 and CAUSE in refused.stdout, refused.stdout)
    plan = scenario.plan_once_dead()
    expect("the guards about servers say NOT CHECKED", all(findings(plan, name)[0]["check"] == "NOT_CHECKED" for name in ("G21", "G22")),
           findings(plan, "G21"), findings(plan, "G22"))
    done = scenario.execute(plan, waive=WAIVE)
    expect("the failover is done", done.returncode == 0, done.stdout)
    expect("the promoted mirror takes the next write", west.must("orders.a", "x") == {"stream": "ORDERS_MIRROR", "seq": 31})
    expect("the consumer exists again", west.must("$JS.API.CONSUMER.INFO.ORDERS_MIRROR.billing")["num_pending"] == 31)
    scenario.start("east")
    moved = retry("the fence of the returned region",
                  lambda: [one for one in scenario.json("status")["moved"] if one["state"] == "FENCED"])
    expect("the returned region shows the fence", moved[0]["region"] == "east", moved)
    status_when(scenario, "east", "OK")
    done = scenario.execute(scenario.json("plan", "failback"), waive=WAIVE)
    expect("the failback is done", done.returncode == 0, done.stdout)
    expect("ORDERS takes the next write", west.must("orders.a", "x") == {"stream": "ORDERS", "seq": 32})


def single_steps_and_kept_names(scenario):
    _, west = deploy(scenario, streams=("ORDERS", "KEPT"))
    scenario.observe()
    scenario.kill("east")
    scenario.plan_once_dead()
    for verb, owners in (("fence", None), ("promote", ["ORDERS_MIRROR"])):
        run_verb(scenario, verb, "ORDERS")
        found = west.must("$JS.API.STREAM.NAMES", {"subject": "orders.a"})["streams"] or None
        expect(f"after the {verb}, orders.a belongs to {owners}", found == owners, found)
    check_next_write(west, "orders.a", "ORDERS_MIRROR")
    configure(scenario, failover={"keep_names": True})
    run_verb(scenario, "failover", "KEPT")
    check_next_write(west, "kept.a", "KEPT")


def a_region_that_was_never_seen(scenario):
    _, west = deploy(scenario)
    saved = scenario.dir + "/orders.json"
    with open(saved, "w", encoding="utf-8") as file:
        json.dump(west.info("ORDERS"), file)
    scenario.kill("east")
    status = scenario.json("status", "--for", "10s")
    expect("it is DOWN without an observer", verdicts(status)["east"] == "DOWN", status["regions"])
    expect("its stream is named", "ORDERS" in status["account_api"]["problem"], status["account_api"])
    words = ("--stream-config", saved)
    done = scenario.execute(scenario.plan_once_dead(*words), *words, waive=[*WAIVE, "G5"])
    expect("a saved config lets the failover finish", done.returncode == 0, done.stdout)


def from_init_to_check(scenario):
    scenario.super_cluster()
    east = scenario.client("app", "east")
    east.add("ORDERS", "east", subjects=["orders.>"])
    east.publish("orders.a", 30)
    words = ("config", "init", "--url", ",".join(f"nats://127.0.0.1:{scenario.ports[key]['client']}" for key in ("east-n1", "west-n1")),
             "--user", "app", "--password-env", "PASSWORD_APP")
    refused = scenario.farshore(*words)
    expect("without the flag, init names it", refused.returncode == 78 and "--no-system-account" in refused.stdout, refused.stdout)
    for step in ((*words, "--no-system-account"), ("config", "check"), ("setup", "--mirrors", "--tail-mirrors", "--yes")):
        done = scenario.farshore(*step)
        expect(" ".join(step[:2]) + " succeeds", done.returncode == 0, done.stdout)
    scenario.observe()
    report = scenario.json("check")
    expect("check passes", report["exit_code"] == 0, [one for one in report["checks"] if one["result"] != "GO"])
    unchecked = {one["id"] for one in report["checks"] if one["check"] == "NOT_CHECKED"}
    expect("it names what it could not check",
           unchecked == {"quorum", "versions", "gate", "reclaim", "disks", "clock", "limits", "settings", "rehearsal", "rehearsed"},
           unchecked)
    east.must("$JS.API.STREAM.PURGE.ORDERS")
    copies = scenario.checks()["copies"]
    expect("it finds a purge that the mirror missed", "a failover erases the removed messages" in json.dumps(copies), copies)
    east.add("BARE", "east", subjects=["bare.>"])
    east.publish("bare.a", 1)
    coverage = scenario.checks()["coverage"]
    expect("it finds a stream without a mirror", coverage["result"] != "GO" and "BARE" in json.dumps(coverage), coverage)


def the_printed_users_are_enough(scenario):
    deploy(scenario)
    result = scenario.farshore("setup", "users")
    printed = result.stdout
    expect("the users are printed", result.returncode == 0 and "farshore-operator-app" in printed, printed)
    others = printed.replace("$SYS.REQ.SERVER.PING.CONNZ", "")  # every account may list its own connections
    expect("no user of the system account is printed", "operator-sys" not in others and "$SYS.REQ.SERVER" not in others, printed)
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
            scenario.launch(key, config.replace(ACCOUNTS, accounts))
            scenario.wait_until_listening(key)
    scenario.client("app", "west").wait_for_sequence("ORDERS_MIRROR", 30)
    for title, keys in (("view", {"view": logins["view"], "observe": None}), ("observe", {"observe": logins["observe"]})):
        scenario.configure(nats={"view": None, "operator": {"app": logins["operator"]}, **keys}, no_system_account=True)
        retry(f"a healthy status with the {title} user", lambda: scenario.json("status")["exit_code"] == 0, 120)
    done = scenario.execute(scenario.json("plan", "switchover"), waive=WAIVE)
    expect("a switchover is done with them", done.returncode == 0, done.stdout)


def switchovers_and_a_refused_fence(scenario):
    """One stream is promoted, one keeps its name, and one is still in east when its servers shut down."""
    _, west = deploy(scenario, {"east": 2, "west": 2, "arbiter": 1}, 2, ("ORDERS", "KEPT", "LEFT"))
    run_verb(scenario, "switchover", "ORDERS")
    check_next_write(west, "orders.a", "ORDERS_MIRROR")
    configure(scenario, failover={"keep_names": True})
    run_verb(scenario, "switchover", "KEPT")
    check_next_write(west, "kept.a", "KEPT")
    configure(scenario)
    scenario.observe()
    status = scenario.json("status")
    expect("every region is still OK", set(verdicts(status).values()) == {"OK"}, status["regions"])

    for server in scenario.regions["east"]:
        scenario.stop(server, signal.SIGTERM)
    plan = scenario.plan_once_dead("--from", "east", "--streams", "LEFT")
    is_refusing = server_version() >= (2, 11)
    expect("G5 stops where the servers refuse the fence", (state_of(plan, "G5") == "STOP") == is_refusing and
           (CAUSE in findings(plan, "G5")[0]["text"]) == is_refusing, findings(plan, "G5"))


run(a_killed_region_is_failed_over, single_steps_and_kept_names, a_region_that_was_never_seen, switchovers_and_a_refused_fence,
    from_init_to_check, the_printed_users_are_enough)
