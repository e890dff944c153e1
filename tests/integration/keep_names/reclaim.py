#!/usr/bin/env python3
"""What a failover that keeps names, `reclaim` and `reconcile` do with unreplicated messages, and with unusual streams and consumers.

Usage: reclaim.py FARSHORE
"""
import csv
import glob
import json
import sys
import time

import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from servers import TERM, server_version


def own_config(site, stream):
    """Without what says where it is, and what the answering server adds."""
    config = site.info(stream)["config"]
    metadata = {key: value for key, value in config.get("metadata", {}).items() if not key.startswith("_nats")}
    return {**config, "placement": None, "metadata": metadata}


def check_names(site, configs, region):
    for name, config in configs.items():
        check(f"{name} is in {region} with its own config", site.region_of(name) == region and own_config(site, name) == config,
              (own_config(site, name), config))


def is_stale(apps, line):
    """A healthy mirror may answer a read a moment late. A stale one lacks several writes that were read back before."""
    _, found, value = line.get("error", "").partition("old value ")
    ids = [other["id"] for other in apps.results(line["client"]) if other["at"] < line["at"] and "error" not in other] if found else []
    return sum(int(name.rpartition("-")[2]) > int(value.rpartition("-")[2]) for name in ids) >= 5


def check_working(apps, when, move=(0, 0)):
    """Between the two times of a move, a mirror that has lost its origin may answer a read with an old value."""
    print("    seconds until each client worked:", apps.wait_until_working())
    old = [line for line in apps.results() if line["id"] == "start" or (is_stale(apps, line) and not move[0] <= line["at"] <= move[1])]
    check(f"all clients work {when}, and none read an old value", not old, old)


def wait_for_return(site):
    site.start("east")
    site.wait_for_meta_leader()
    retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))


def start(site):
    """Returns the applications, and the origins' configs."""
    apps = site.start_apps("a")
    apps.wait_until_working()
    site.wait_until_saved()
    return apps, {name: own_config(site, name) for name in site.origins}


def sampled_ends(site):
    """Each origin's last sequence as the observer has recorded it. Unlike the state bucket, the recording needs no server."""
    recording = max(glob.glob(site.dir + "/home/**/*-observe*.frec", recursive=True))
    rows = csv.DictReader(site.farshore("export", recording, "--format", "csv", "--from", "-3s").stdout.splitlines())
    return {row["subject"].rpartition("/")[2].removesuffix(site.suffix): row["value"] for row in rows if row["field"] == "origin_last_seq"}


def wait_for_tail_mirrors(site):
    """Until each one has the newest message of its origin."""
    def newest(stream):
        return site.ask("STREAM.MSG.GET." + stream, {"last_by_subj": ">"}, "east")["message"]

    names = site.ask("STREAM.NAMES", region="east")["streams"]
    for name in site.origins:
        if "FARSHORE_TAIL_" + name in names and site.info(name, "east")["state"]["messages"] > 0:
            retry(f"the tail mirror of {name}", lambda name=name: all(
                newest("FARSHORE_TAIL_" + name)[key] == newest(name)[key] for key in ("subject", "data")))


def strand(site, count, logs=0):
    """Leaves messages in east alone, and kills it. West is down meanwhile, which its mirrors cannot tell from a partition.

    Returns once the saved state has these messages. The one from before them may be young enough for a plan to accept it.
    """
    site.publish("$KV.PREFS.both", ["first"], "east")
    site.wait_until_mirrored()
    site.wait_until_saved()
    site.lose("west")
    site.publish("orders.new", [f"tail-{n}" for n in range(count)], "east")
    site.publish("jobs.mail", [f"job-{n}" for n in range(20)], "east")
    site.publish("log.east", [f"tail-{n}" for n in range(logs)], "east")
    wait_for_tail_mirrors(site)
    # These come last, so that a sample which has them also has the other streams' complete tail mirrors.
    site.publish("$KV.PREFS.both", ["stranded"], "east")
    site.publish("$KV.PREFS.east", ["stranded"], "east")
    wait_for_tail_mirrors(site)
    ends = {name: str(site.info(name, "east")["state"]["last_seq"]) for name in site.origins}
    retry("the observer's sample of the stranded messages", lambda: sampled_ends(site).items() >= ends.items())
    site.kill("east")
    site.start("west")
    site.wait_for_meta_leader()
    site.wait_until_saved()


def check_recovered(site, count):
    orders = [json.loads(text) for text in site.payloads("ORDERS")]
    check(f"all {count} stranded messages are there, once each and in order",
          [text for text in orders if text.startswith("tail-")] == [f"tail-{n}" for n in range(count)], len(orders))
    jobs = sorted(json.loads(text) for text in site.payloads("JOBS"))
    check("the work queue has each stranded job once", jobs == sorted(f"job-{n}" for n in range(20)), jobs)
    values = [json.loads(text) for text in site.payloads("KV_PREFS")]
    check("the bucket has the stranded key, and no old value follows the newer one", values == ["first", "newer", "stranded"], values)


def tails(farshore):
    """Tail mirrors keep what was not replicated. LOG is full when its messages return."""
    origins = {**ORIGINS, "LOG": {"subjects": ["log.>"], "num_replicas": 1, "max_msgs": 5, "discard": "new"}}
    with Deployment(farshore, servers=3, origins=origins) as site:
        configs = {name: own_config(site, name) for name in origins}
        strand(site, 1000, logs=4)
        plan = site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
        streams = {stream["stream"]: stream for stream in plan["streams"]}
        check("the phrase says what is destroyed", plan["confirm"].startswith("failover west 5 delete-origins"), plan["confirm"])
        check("the plan counts every tail as recoverable", streams["ORDERS"]["recoverable"] >= 1000
              and all(stream["unrecoverable"] == 0 for stream in streams.values()),
              {name: f"{stream['recoverable']} recoverable, {stream['unrecoverable']} not" for name, stream in streams.items()})
        site.finish("failover", waive=["G23:JOBS"], retry_on=AFTER_LOSS + AFTER_RESTART)
        check_names(site, configs, "west")
        retry("the end of the fence watchdog", lambda: not site.keepers())
        site.publish("orders.new", [f"west-{n}" for n in range(1100)])  # past the old origin's end, so its tail mirror could follow
        site.publish("$KV.PREFS.both", ["newer"])
        site.publish("log.west", [f"west-{n}" for n in range(4)])
        wait_for_return(site)
        result = site.act("reconcile", retry_on=AFTER_RESTART)
        check("reconcile stops at the limit", result["result"] == "STOPPED" and "maximum messages" in result["text"], result)
        site.observer.kill()  # the servers alone must show what is to be done
        result = site.finish("demote", "--no-keep-names", waive=["G13"], retry_on=AFTER_RESTART)
        check("the result mentions the refusal", "1 STREAM REFUSED" in result["text"], result)
        check("the run names the stream that keeps them", "3 are saved in the stream FARSHORE_REFUSED_LOG" in json.dumps(result), result)
        check("LOG has what fitted", json.loads(site.payloads("LOG")[-1]) == "tail-0")
        check_recovered(site, 1000)
        check_names(site, configs, "west")
        regions = {name: (site.region_of(name + "_MIRROR"), site.region_of("FARSHORE_TAIL_" + name)) for name in origins}
        check("the mirrors are in east, and the tail mirrors in west", set(regions.values()) == {("east", "west")}, regions)
        check("the lock is in east", site.region_of("KV_FARSHORE_LOCK") == "east")
        check("nothing is left to demote", "nothing to fail back" in site.json("plan", "demote")["lack"])
        site.ask("STREAM.UPDATE.LOG", {**site.info("LOG")["config"], "max_msgs": -1})
        site.finish("reconcile", retry_on=AFTER_RESTART)
        tail = [json.loads(text) for text in site.payloads("LOG")[4:]]
        check("a reconcile adds the rest once the limit is gone", tail == [f"tail-{n}" for n in range(4)], tail)
        check_recovered(site, 1000)
        site.wait_until_mirrored()


def returned(farshore):
    """Without tail mirrors, a failover under the mirrors' names and a reclaim after the return lose nothing."""
    with Deployment(farshore, has_tails=False, keeps_names=False) as site:
        strand(site, 50)
        plan = site.plan("failover", "--keep-names", "--waive", "G23:JOBS", retry_on=AFTER_LOSS + AFTER_RESTART)
        check("each stream without a tail mirror needs its own waiver",
              all(f"G33:{name}" in plan["confirm"] for name in ORIGINS), plan["confirm"])
        site.finish("failover", "--waive", "G23:JOBS", "--streams", "ORDERS,JOBS,KV_PREFS", waive=["G16"],
                    retry_on=AFTER_LOSS + AFTER_RESTART)
        site.publish("$KV.PREFS.both", ["newer"])
        wait_for_return(site)
        lost = [stream["unrecoverable"] for stream in site.plan("reclaim", retry_on=AFTER_RESTART)["streams"]]
        text = site.farshore("plan", "reclaim").stdout
        check("the plan announces no loss", set(lost) == {0} and "permanently" not in text.lower(), (lost, text))
        site.finish("reclaim", waive=["G23:JOBS"], retry_on=AFTER_RESTART)
        check_recovered(site, 50)
        check("the streams have their names in west", all(site.region_of(name) == "west" for name in ("ORDERS", "JOBS", "KV_PREFS")))


def read_checks(site):
    return {row["id"]: row["result"] for row in site.json("check")["checks"] if row["id"] != "observer"}


def fail_back(site, apps, checks):
    """Without an observer, and although the configuration does not keep names."""
    def has_recovered():
        if changed := {key: result for key, result in read_checks(site).items() if result != checks[key]}:
            raise ApiError(changed)
        return True

    site.observer.kill()
    stored, began = site.payloads("ORDERS"), time.time()
    site.finish("failback", waive=["G37:JOBS"], retry_on=AFTER_RESTART)
    check_working(apps, "after the failback", (began, time.time()))
    check(f"the {len(stored)} messages from before the move are unchanged", site.payloads("ORDERS")[:len(stored)] == stored)
    check("nothing is left to fail back", "nothing to fail back" in site.json("plan", "failback")["lack"])
    retry("the results that `check` had before the outage", has_recovered, 60)


def later(farshore):
    """A failover under the mirrors' names leaves buckets alone. `reclaim` takes them too, and the fence watchdog harms nothing.

    The applications also use an object store, and are never restarted. East returns without gates.
    """
    with Deployment(farshore, servers=3, keeps_names=False) as site:
        apps, configs = start(site)
        checks = read_checks(site)
        site.lose("east")
        plan = site.plan("failover", "--waive", "G23:JOBS", retry_on=AFTER_LOSS)
        streams = {stream["stream"]: stream for stream in plan["streams"]}
        check("the phrase is the usual one", plan["confirm"] == "failover west 4 waive G23:JOBS", plan["confirm"])
        check("the plan says what stays down and what differs", "worker" in streams["ORDERS"]["stays_down"]
              and "max_age" in streams["ORDERS"]["differences"] and streams["KV_PREFS"]["left_alone"], streams)
        site.finish("failover", "--waive", "G23:JOBS", retry_on=AFTER_LOSS)
        check("the bucket's mirror is still one", "mirror" in site.info("KV_PREFS_MIRROR")["config"])
        interim = site.start_apps("c", ["consume:ORDERS_MIRROR:extra"])
        interim.wait_until_working()
        check("its keeper runs", site.keepers())
        site.finish("reclaim", waive=["G23:JOBS"])
        interim.stop()
        extra = site.ask("CONSUMER.INFO.ORDERS.extra")
        check("a consumer of the interim stream has kept its ack floor", extra["ack_floor"]["stream_seq"] > 0 or
              extra["delivered"]["stream_seq"] > 0, extra)
        check_working(apps, "after the reclaim")
        retry("the keepers' end", lambda: not site.keepers())
        wait_for_return(site)
        check_names(site, configs, "west")
        check_working(apps, "after the return")
        fail_back(site, apps, checks)
        check_names(site, configs, "east")
        site.audit(apps)


def fetch(site, stream, consumer, count):
    """The payloads of up to so many messages, each acknowledged."""
    client, found = site.client(ACCOUNT, "west"), []
    client.socket.settimeout(2)
    client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer} {client.inbox}.0 {len(str(count))}\r\n{count}\r\n")
    try:
        while len(found) < count:
            words = client.file.readline().split()
            if words[0] == b"MSG":
                found.append(json.loads(client.file.read(int(words[-1]) + 2)))
                client.send(f"PUB {words[3].decode()} 0\r\n\r\n")
    except TimeoutError:
        client.file = client.socket.makefile("rb")
    client.request("$JS.API.INFO", {})  # the acknowledgements have arrived
    client.close()
    return found


def kinds(farshore):
    """Streams and consumers whose settings no mirror has. Each consumer gets exactly what it had not acknowledged."""
    origins = {"EVENTS": {"subjects": ["events.>"], "retention": "interest"},
               "TASKS": {"subjects": ["tasks.a.*", "tasks.b.*"], "retention": "workqueue"},
               "LOG": {"subjects": ["log.>"], "first_seq": 500, "max_msgs": 1000}, "OLD": {"subjects": ["old.>"]}}
    consumers = {("EVENTS", "fast"): ({}, 8), ("EVENTS", "slow"): ({}, 3), ("TASKS", "a"): ({"filter_subject": "tasks.a.*"}, 4),
                 ("TASKS", "b"): ({"filter_subject": "tasks.b.*"}, 1), ("LOG", "odd"): ({"filter_subject": "log.b.*"}, 2),
                 ("LOG", "recent"): ({"deliver_policy": "new"}, 6), ("LOG", "idle"): ({}, 0)}
    with Deployment(farshore, origins=origins, consumers={key: config for key, (config, _) in consumers.items()}) as site:
        site.ask("CONSUMER.DURABLE.CREATE.LOG_MIRROR.reader",
                 {"stream_name": "LOG_MIRROR", "config": {"durable_name": "reader", "ack_policy": "explicit"}})
        for name in origins:
            for n in range(10):
                site.publish(f"{name.lower()}.{'ab'[n % 2]}.new", [n], "east")
        site.wait_until_mirrored()
        site.ask("STREAM.UPDATE.OLD", {**site.info("OLD")["config"], "sealed": True})
        taken = {key: fetch(site, *key, count) if count else [] for key, (_, count) in consumers.items()}
        taken["LOG_MIRROR", "reader"] = fetch(site, "LOG_MIRROR", "reader", 5)
        configs = {name: own_config(site, name) for name in origins}
        site.wait_until_saved('sealed\\":true')
        site.kill("east", TERM)  # after a shutdown, servers refuse to update its streams
        site.wait_for_meta_leader()
        site.finish("failover", waive=["G23:EVENTS", "G23:TASKS", "G33:TASKS"], retry_on=AFTER_LOSS)
        check_names(site, configs, "west")
        for (stream, name), had in taken.items():
            wanted = {"a": range(0, 10, 2), "b": range(1, 10, 2), "odd": range(1, 10, 2)}.get(name, range(10))
            policy = site.ask(f"CONSUMER.INFO.{stream}.{name}")["config"]["deliver_policy"]
            check(f"{stream}'s consumer {name} has the deliver policy that it can keep",
                  policy == {"recent": "new", "reader": "by_start_sequence"}.get(name, "all"), policy)
            got = fetch(site, stream, name, 10)
            check(f"{stream}'s consumer {name} gets exactly the rest", had + got == list(wanted), (had, got))
        retry("empty queues", lambda: site.info("TASKS")["state"]["messages"] == site.info("EVENTS")["state"]["messages"] == 0)
        check("the sealed stream has its messages", len(site.payloads("OLD")) == 10)


def main():
    for play in parts.select([tails, returned, later, kinds]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        play(sys.argv[1])


if __name__ == "__main__":
    main()
