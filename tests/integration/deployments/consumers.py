#!/usr/bin/env python3
"""Consumers that do not fit the promoted stream, that outlive their client without being durable, or that are many."""
import time

import testbed
from checks import expect, retry
from guards import NO_GUARD, findings, state_of
from servers import KILL, server_version
from shared import Cases
from testbed import ACCOUNTS

SECOND = 10**9
WAIVE = ["G4", "G13", "G23:*", "G25", "G33:*"]
REPLICATED = {"east": 2, "west": 1, "arbiter": 2}  # the smallest in which an R2 origin's region can die


def add_consumer(client, stream, name, **config):
    body = {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit", **config}}
    return client.must(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{name}", body)


def add_named(client, stream, name, seconds):
    config = {"name": name, "ack_policy": "explicit", "inactive_threshold": seconds * SECOND}
    client.must(f"$JS.API.CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})


def consumer(client, stream, name):
    """Its CONSUMER.INFO, or None."""
    info = retry("the consumer's info", lambda: client.request(f"$JS.API.CONSUMER.INFO.{stream}.{name}", {}))
    return None if "error" in info else info


def acknowledge(client, stream, name, count):
    for _ in range(count):
        reply = f"{client.inbox}.pull"
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.{name} {reply} 1\r\n1\r\n")
        while (words := client.file.readline().split())[0] != b"MSG":
            client.send("PONG\r\n")
        client.file.read(int(words[-1]) + 2)
        client.send(f"PUB {words[3].decode()} 4\r\n+ACK\r\n")
    retry("the ack floor", lambda: consumer(client, stream, name)["ack_floor"]["stream_seq"] == count)


def planned(plan, *streams):
    """The names of these streams' consumers that the plan creates, in order."""
    ids = [step["id"].split(".") for step in plan["steps"]]
    return sorted(words[-1] for words in ids if words[0] == "consumer" and words[1] in streams)


def evidence(plan):
    return "\n".join(one["text"] for one in findings(plan, "G25"))


def items(report):
    return "\n".join(f"{item['name']}: {item['evidence']}" for item in report["items"])


def observe(lab):
    lab.move_meta_leader("west")
    lab.observe()


def lose_east(lab):
    observe(lab)
    lab.kill("east")
    return lab.plan_once_dead()


def misfits_are_adapted_or_left_out(lab):
    east, west = lab.client("app", "east"), lab.client("app", "west")
    lab.mirrored("ORDERS", num_replicas=2, mirror={"consumer_limits": {"max_ack_pending": 50, "inactive_threshold": 3600 * SECOND}})
    lab.mirrored("JOBS", mirror={"retention": "workqueue"})
    lab.mirrored("LATE", mirror={"mirror": {"name": "LATE", "opt_start_seq": 21}})
    add_consumer(east, "ORDERS", "wide", num_replicas=2, max_ack_pending=500, inactive_threshold=86400 * SECOND)
    add_consumer(east, "JOBS", "audit", ack_policy="none")
    add_consumer(east, "JOBS", "first")
    add_consumer(east, "JOBS", "second")
    add_consumer(east, "LATE", "slow")
    acknowledge(east, "ORDERS", "wide", 7)
    acknowledge(east, "JOBS", "first", 3)
    fit, plan = yield
    for name in ("audit", "first", "second", "slow"):
        expect(f"check and G25 name {name}", name in items(fit) and name in evidence(plan), items(fit), evidence(plan))
    expect("both warn", fit["result"] == "WARN" and any(one["state"] == "WARN" and "audit" in one["text"] for one in findings(plan, "G25")),
           fit, evidence(plan))
    names = planned(plan, "ORDERS", "JOBS", "LATE")
    expect("the plan leaves out what the servers would refuse", names == ["first", "slow", "wide"], names)
    yield
    wide = consumer(west, "ORDERS_MIRROR", "wide")
    expect("wide continues after its ack floor", wide and wide["num_pending"] == 23 and wide["config"]["max_ack_pending"] == 50, wide)
    expect("first is on the work queue", consumer(west, "JOBS_MIRROR", "first"))


def filters_that_mean_something_else_are_named(lab):
    east, west = lab.client("app", "east"), lab.client("app", "west")
    lab.mirrored("PART", mirror={"mirror": {"name": "PART", "filter_subject": "part.a"}})
    lab.mirrored("MAPPED", mirror={"mirror": {"name": "MAPPED", "subject_transforms": [{"src": "mapped.>", "dest": "copy.>"}]}})
    east.publish("part.b", 5)
    east.publish("part.a", 1)
    west.wait_for_sequence("PART_MIRROR", 36)
    add_consumer(east, "PART", "inside", filter_subject="part.a")
    add_consumer(east, "PART", "outside", filter_subject="part.b")
    add_consumer(east, "MAPPED", "literal", filter_subject="mapped.a")
    acknowledge(east, "PART", "inside", 7)
    fit, plan = yield
    by_day = items(fit)
    for name in ("outside", "literal"):
        expect(f"check and G25 name {name}", name in by_day and name in evidence(plan), by_day, evidence(plan))
    expect("neither names the one that the mirror covers", "inside" not in by_day + evidence(plan), by_day, evidence(plan))
    yield
    pending = {name: (consumer(west, stream + "_MIRROR", name) or {}).get("num_pending")
               for stream, name in (("PART", "inside"), ("PART", "outside"), ("MAPPED", "literal"))}
    expect("the warnings were true", pending == {"inside": 24, "outside": 0, "literal": 0}, pending)


def named_consumers_are_failed_over(lab):
    east = lab.client("app", "east")
    lab.mirrored("REPORTS")
    add_named(east, "REPORTS", "weekly", 7 * 86400)
    acknowledge(east, "REPORTS", "weekly", 7)
    yield
    yield
    moved = consumer(lab.client("app", "west"), "REPORTS_MIRROR", "weekly")
    expect("a failover creates the named consumer", moved and moved["num_pending"] == 23, moved)


def failover(lab):
    lab.standard(REPLICATED)
    with Cases(lab, misfits_are_adapted_or_left_out, filters_that_mean_something_else_are_named, named_consumers_are_failed_over) as cases:
        fit = lab.checks()["fit"]
        plan = lose_east(lab)
        cases.resume((fit, plan))
        run = lab.execute(plan, waive=WAIVE)
        expect("the failover is done", run.returncode == 0, run.stdout)
        cases.resume()


def named_consumers_move_with_their_stream(lab):
    east, west = lab.client("app", "east"), lab.client("app", "west")
    lab.mirrored("REPORTS")
    add_named(east, "REPORTS", "weekly", 7 * 86400)
    add_named(east, "REPORTS", "brief", 300)
    acknowledge(east, "REPORTS", "weekly", 7)
    yield
    moved = consumer(west, "REPORTS_MIRROR", "weekly")
    expect("a switchover moves the named consumer", moved and moved["num_pending"] == 23, moved)
    expect("it is still not durable", moved and "durable_name" not in moved["config"], moved)
    expect("an ephemeral consumer is left behind", not consumer(west, "REPORTS_MIRROR", "brief"))


def a_changed_deliver_policy_is_announced(lab):
    """Without keep_names the servers refuse an application's own declaration afterwards."""
    east, west = lab.client("app", "east"), lab.client("app", "west")
    lab.mirrored("ORDERS")
    add_consumer(east, "ORDERS", "worker")
    acknowledge(east, "ORDERS", "worker", 7)
    by_day = items(lab.checks()["names"])
    expect("check says so", "CreateOrUpdateConsumer" in by_day, by_day)
    for verb in ("failover", "switchover"):
        text = lab.farshore("plan", verb, "--verbose").stdout
        expect(f"the plan of a {verb} says so", "by_start_sequence" in text and "create or update" in " ".join(text.split()), text)
    yield
    response = west.request("$JS.API.CONSUMER.CREATE.ORDERS_MIRROR.worker",
                            {"stream_name": "ORDERS_MIRROR", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
    expect("the servers do refuse it", response.get("error", {}).get("err_code") == 10012, response)


def a_long_list_has_every_consumer_once(lab):
    """nats-server 2.10 orders each page anew if the configs have no `name`."""
    east = lab.client("app", "east")
    lab.mirrored("DEVICES")
    names = sorted(f"c{number}" for number in range(300))
    for name in names:
        add_consumer(east, "DEVICES", name, mem_storage=True)
    plan = yield
    expect("all 300 are planned, each once", planned(plan, "DEVICES") == names, len(planned(plan, "DEVICES")))


def messages_are_counted_under_consumer_limits(lab):
    """The drain counts messages if the two streams begin at different sequences, and so does the check before the removal."""
    limits = {"consumer_limits": {"inactive_threshold": 15 * SECOND}}
    lab.mirrored("TRIMMED", mirror=limits, **limits)
    lab.client("app", "east").must("$JS.API.STREAM.PURGE.TRIMMED", {"keep": 20})
    yield
    expect("the old origin is now a mirror", "mirror" in lab.client("app", "west").info("TRIMMED")["config"])


def resume_after_stalls(lab, result):
    """While a busy nats-server 2.10 creates 300 consumers, its mirrors can stall. G27 then stops their streams, as it must."""
    for _ in range(10):
        if result["result"] != "STOPPED" or not all("is STALLED" in row["text"] for row in result["unfinished"]):
            break
        print("resume after:", result["text"], flush=True)
        time.sleep(3)
        result = lab.json("run", "--resume", result["run"], "--reason", "a test")
    return result


def switchover(lab):
    lab.standard()
    with Cases(lab, a_changed_deliver_policy_is_announced, named_consumers_move_with_their_stream, a_long_list_has_every_consumer_once,
               messages_are_counted_under_consumer_limits) as cases:
        may_stall = server_version()[:2] == (2, 10)
        retry_on = ["G27", NO_GUARD] if may_stall else []  # if G27 stops every fence, the run is refused with a step's text
        plan = lab.plan("switchover", retry_on=retry_on)
        result = lab.act("switchover", waive=WAIVE, retry_on=retry_on)
        if may_stall:
            result = resume_after_stalls(lab, result)
        expect("the switchover is done", result["result"] == "DONE", result)
        cases.resume(plan)


def a_refused_consumer_stops_nothing(lab):
    """Only the standby's server limits the account, which no monitoring request shows."""
    limited = ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_ack_pending: 100}")
    east, west = lab.standard(accounts={"east": ACCOUNTS, "west": limited, "arbiter": ACCOUNTS})
    lab.mirrored("ORDERS")
    lab.move_meta_leader("east")
    add_consumer(east, "ORDERS", "a", max_ack_pending=500)
    add_consumer(east, "ORDERS", "b", max_ack_pending=10)
    run = lab.execute(lose_east(lab), waive=WAIVE)
    last = run.stdout[run.stdout.rfind("STOPPED"):]
    expect("the run stops, and names the consumer", run.returncode != 0 and "consumer.ORDERS.a" in last, run.stdout)
    expect("but only after the later steps", consumer(west, "ORDERS_MIRROR", "b") and "verify.ORDERS" in run.stdout, run.stdout)
    add_consumer(west, "ORDERS_MIRROR", "a", max_ack_pending=100)
    again = lab.farshore("run", "--resume", run.stdout.split("--resume ")[1].split()[0], "--reason", "a test")
    expect("the resumed run accepts the operator's consumer", again.returncode == 0, again.stdout)


def the_reader_fits_the_limits(lab):
    """Reconciling reads the old origin through a consumer of its own."""
    east, west = lab.standard(jetstream="limits {max_request_batch: 7}")
    limits = {"consumer_limits": {"inactive_threshold": 15 * SECOND}}  # a mirror needs 10 s
    lab.mirrored("ORDERS", mirror=limits, **limits)
    lab.mirrored("PLAIN")
    observe(lab)
    lab.kill("west")
    for name in ("orders", "plain"):
        east.publish(name + ".a", 40)
    lab.kill("east")
    lab.start("west")
    west = lab.client("app", "west")
    west.info("ORDERS_MIRROR")
    dead = ("--assert-death", "a test")  # west's restart leaves the verdict on east SUSPECT
    run = lab.execute(lab.plan_once_dead(*dead), *dead, waive=WAIVE)
    if run.returncode != 0:
        raise SystemExit(run.stdout)
    lab.start("east")
    for name in ("ORDERS", "PLAIN"):
        plan = retry("a plan", lambda name=name: (one := lab.json("plan", "reconcile", "--streams", name))["steps"] and one)
        run = lab.execute(plan, "--streams", name, waive=WAIVE)
        expect(f"the tail of {name} is copied", west.info(name + "_MIRROR")["state"]["messages"] == 70, run.stdout)


def a_consumer_on_a_dead_server_is_remembered(lab):
    east, _ = lab.standard({"east": 3, "west": 1, "arbiter": 3})
    lab.mirrored("ORDERS", num_replicas=3, storage="memory")
    hosts = {f"c{number}": add_consumer(east, "ORDERS", f"c{number}", num_replicas=1)["cluster"]["leader"] for number in range(12)}
    leader = east.info("ORDERS")["cluster"]["leader"]
    observe(lab)
    first = next(host for host in hosts.values() if host != leader)
    lab.stop(first, KILL)
    time.sleep(45)  # the stream's leader lists its consumers four times
    for key in set(lab.regions["east"]) - {first}:
        lab.stop(key, KILL)
    plan = lab.plan_once_dead()
    expect("all 12 are planned", planned(plan, "ORDERS") == sorted(hosts), planned(plan, "ORDERS"))


def replies_fit_max_pending(lab):
    """One server's list fits into 256 kB and those of both servers do not; then not even one does."""
    east, _ = lab.standard(REPLICATED, more="max_payload: 128KB\nmax_pending: 256KB")
    lab.mirrored("ORDERS", num_replicas=2, storage="memory")
    system = lab.client("sys", "east")

    def add(numbers):
        for number in numbers:
            add_consumer(east, "ORDERS", f"c{number}", num_replicas=1, description="x" * 300)

    def closed():
        return sum(system.must("$SYS.REQ.SERVER.PING.VARZ", {"server_name": key})["data"]["slow_consumers"] for key in lab.regions["east"])

    add(range(250))
    report = lab.checks()["consumers"]
    expect("check knows all 250", report["result"] == "GO" and "250" in report["evidence"], report)
    add(range(250, 800))
    report = lab.checks()["consumers"]
    expect("check does not claim to know 800", report["result"] == "UNKNOWN" and "max_pending" in report["remedy"], report)
    lab.move_meta_leader("west")
    lab.spawn("observe")
    lab.wait_until_saved(has_consumers=False)
    expect("no connection was closed", closed() == 0, closed())
    lab.kill("east")
    plan = lab.plan_once_dead()
    expect("the config is still known", state_of(plan, "G7") == "GO", findings(plan, "G7"))
    expect("G25 says that they were not sampled", "not sampled" in evidence(plan), evidence(plan))


def consumers_on_followers_are_sampled(lab):
    """Above 1,000 streams on a server only stream leaders report, but R1 consumers run on the followers too."""
    east, _ = lab.standard(REPLICATED)
    lab.mirrored("ORDERS", num_replicas=2, storage="memory")
    names = sorted(f"c{number}" for number in range(30))
    for name in names:
        add_consumer(east, "ORDERS", name, num_replicas=1)
    for number in range(2040):
        east.add(f"FILLER{number}", "east", storage="memory")
    report = lab.checks()["consumers"]
    expect("check knows all 30", report["result"] == "GO" and "30 " in report["evidence"], report)
    alone = planned(lab.json("plan", "failover"), "ORDERS")
    expect("a plan samples them without an observer", alone == names, len(alone))
    plan = lose_east(lab)
    expect("all 30 are planned", planned(plan, "ORDERS") == names, len(planned(plan, "ORDERS")))


if __name__ == "__main__":
    testbed.run(failover, switchover, a_refused_consumer_stops_nothing, the_reader_fits_the_limits,
                 a_consumer_on_a_dead_server_is_remembered, replies_fit_max_pending, consumers_on_followers_are_sampled)
