"""Protection follows the streams: `setup` in both regions, and an observer with copies.auto_mirror.

Usage: follow.py FARSHORE
"""
import glob
import json
import os
import re
import signal
import time

import guards
import testbed
from checks import expect, retry

SIZES = {"east": 2, "west": 2, "arbiter": 1}
TAIL = "FARSHORE_TAIL_"
MIB = 1 << 20


def names(client):
    return set(client.must("$JS.API.STREAM.NAMES")["streams"] or ())


def wait_for(client, *wanted, seconds=180):
    retry(f"the streams {wanted[:3]}", lambda: set(wanted) <= names(client), seconds)


def log_of(observer):
    with open(observer.log, encoding="utf-8") as file:
        return re.sub(r"\n.* auto_mirror: \.\.\. ", " ", file.read())  # joins continued lines


def journals(site):
    return glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*-setup-auto-*"))


def has_child(observer):
    for path in glob.glob(f"/proc/{observer.pid}/task/*/children"):
        try:
            with open(path, encoding="ascii") as file:
                if file.read():
                    return True
        except OSError:
            continue
    return False


def is_idle(observer, seconds):
    until = time.monotonic() + seconds
    while time.monotonic() < until and not has_child(observer):
        time.sleep(0.05)
    return time.monotonic() >= until


def set_up(site, *words):
    done = site.farshore("setup", "--mirrors", *words, "--yes")
    expect(f"setup {' '.join(words)} succeeds", done.returncode == 0, done.stdout)


def begin(site, sizes=None, patterns=("APP/T_*",), copies=None, **options):
    site.super_cluster(sizes or SIZES, **options)
    site.configure(failover={"keep_names": True}, copies={"auto_mirror": list(patterns), **(copies or {})},
                   objectives={"accept_loss": ["APP/T_CACHE"]})
    east = site.client("app", "east")
    east.add("ORDERS", "east", subjects=["orders.>"])
    east.publish("orders.a", 3)
    set_up(site, "--tail-mirrors")
    return east, site.client("app", "west")


def add(client, name, region, **config):
    client.add(name, region, subjects=[name.lower() + ".>"], **config)


def copies_queues(client):
    return tuple(map(int, client.must("$SYS.REQ.USER.INFO")["server"]["ver"].split(".")[:2])) >= (2, 15)


def add_worker(client, stream):
    return client.must(f"$JS.API.CONSUMER.CREATE.{stream}.worker",
                       {"stream_name": stream, "config": {"durable_name": "worker", "ack_policy": "explicit"}})


def both_regions(site, east):
    expect("without origins in the standby, there is no plan for them", "standby" not in site.checks())
    for name, region in (("A", "east"), ("B", "west"), ("C", "west")):
        add(east, name, region, num_replicas=2)
    done = site.farshore("setup", "--mirrors", "--tail-mirrors", "--streams", "APP/A,APP/B*", "--yes")
    expect("--streams limits the mirrors", done.returncode == 0 and "C_MIRROR" not in names(east), done.stdout)
    places = {name: east.info(name)["cluster"]["name"] for name in ("A_MIRROR", "B_MIRROR", TAIL + "B")}
    expect("each mirror is in the other region, and a tail mirror beside its origin", list(places.values()) == ["west", "east", "west"],
           places)
    done = site.farshore("setup", "--mirrors", "--streams", "B")
    expect("a pattern without an account is a usage error", done.returncode == 64 and "account/stream" in done.stdout, done.stdout)
    set_up(site, "--streams", "APP/C")
    found = site.checks()["standby"]
    warned = {(item["name"], item["guard"]) for item in found["items"] if item["result"] == "WARN"}
    expect("check plans the standby's death too, and only C lacks a tail mirror", warned == {("APP/C", "G33")}, found)
    expect("it does not claim to have checked what needs the operator's logins", found["check"] == "NOT_CHECKED", found)


def new_streams(site):
    east, _ = begin(site)
    both_regions(site, east)
    observer = site.observe()
    retry("an idle observer", lambda: is_idle(observer, 5), 60)
    expect("an observer without work takes no lock", not journals(site), log_of(observer))
    for name, region in (("T_CACHE", "east"), ("OTHER", "east"), ("T_EAST", "east"), ("T_WEST", "west")):
        add(east, name, region, num_replicas=2)
    east.publish("t_east.a", 5)
    wait_for(east, "T_EAST_MIRROR", "T_WEST_MIRROR", TAIL + "T_EAST", TAIL + "T_WEST")
    expect("the standby's stream is mirrored in the primary", east.info("T_WEST_MIRROR")["cluster"]["name"] == "east")
    expect("no other stream is mirrored", not names(east) & {"T_CACHE_MIRROR", "OTHER_MIRROR"}, names(east))
    retry("the log line", lambda: "mirror APP/T_EAST_MIRROR of T_EAST" in log_of(observer))
    with open(journals(site)[0], encoding="utf-8") as file:
        expect("the journal names the key", "copies.auto_mirror" in file.readline())

    east.must("$JS.API.STREAM.DELETE.T_WEST_MIRROR")
    wait_for(east, "T_WEST_MIRROR")

    add(east, "T_JOBS", "east", retention="workqueue")
    if copies_queues(east):
        east.publish("t_jobs.a", 3)
        wait_for(east, "T_JOBS_COPY")
        east.wait_for_sequence("T_JOBS_COPY", 3)
        return
    retry("the queue's warning", lambda: "APP/T_JOBS gets no mirror" in log_of(observer))
    retry("an observer that leaves a skipped queue alone", lambda: is_idle(observer, 15), 90)
    expect("the queue's warning was logged once", log_of(observer).count("APP/T_JOBS gets no mirror") == 1, log_of(observer))


def many_streams(site):
    """Some of them are deleted while the mirrors are created."""
    east, _ = begin(site, {"east": 1, "west": 1, "arbiter": 1})
    waits_for_the_lock(site, east)
    observer = site.observe()
    many = [f"T_NEW{number}" for number in range(60)]
    for name in many:
        add(east, name, "east")
    retry("the first mirror", lambda: "T_NEW0_MIRROR" in names(east))
    for name in many[-20:]:
        east.must("$JS.API.STREAM.DELETE." + name)
    wait_for(east, *(name + "_MIRROR" for name in many[:-20]), *(TAIL + name for name in many[:-20]))
    retry("an idle observer", lambda: is_idle(observer, 12), 90)
    observer.terminate()
    site.configure(nats={"operator": None}, copies={"auto_mirror": ["APP/*"]})
    done = site.farshore("observe", timeout=30)
    expect("an observer without an operator's login does not start", done.returncode == 78 and "nats.operator.app" in done.stdout,
           done.stdout)


def waits_for_the_lock(site, east):
    """The observer's setup is paused while it holds the lock."""
    add(east, "OTHER", "east")
    for number in range(40):
        add(east, f"T_{number}", "east")
    child = site.spawn("setup", "--unattended", "--mirrors", "--yes")
    while not any(name.startswith("T_") and name.endswith("_MIRROR") for name in names(east)):
        time.sleep(0.01)
    child.send_signal(signal.SIGSTOP)
    operator = site.spawn("setup", "--mirrors", "--streams", "APP/OTHER", "--yes")
    plan = site.json("plan", "switchover", "--streams", "ORDERS", "--for", "2s")
    expect("the observer's lock stops no plan",
           [one["state"] for one in guards.findings(plan, "G6") if "observer" in one["text"]] == ["GO"], plan)
    retry("the operator's journal", lambda: len(glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "runs", "*-setup-*"))) >= 3)
    child.send_signal(signal.SIGCONT)
    expect("the operator's run waits for the lock", operator.wait(120) == 0 and "OTHER_MIRROR" in names(east), log_of(operator))
    child.wait(120)


def without_space(site):
    limited = testbed.ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_file: 1GB, max_mem: 10MB}")
    east, _ = begin(site, {"east": 1, "west": 1, "arbiter": 1}, accounts=limited)
    for name in ("T_BIG", "HOG"):
        add(east, name, "east", storage="memory")
        east.publish(name.lower() + ".a", 6, "x" * (MIB // 2))
    observer = site.observe()
    retry("the warning", lambda: "APP/T_BIG does not fit" in log_of(observer))
    expect("the mirror would take the space of the second copy", "beside what a failover needs" in log_of(observer), log_of(observer))
    retry("a second try", lambda: not is_idle(observer, 5), 90)
    retry("its end", lambda: is_idle(observer, 3), 90)
    expect("the observer warns once, and takes no lock", log_of(observer).count("does not fit") == 1 and not journals(site),
           log_of(observer))
    east.must("$JS.API.STREAM.DELETE.HOG")
    wait_for(east, "T_BIG_MIRROR")


def upload(client, bucket, nuid):
    client.publish(f"$O.{bucket}.C.{nuid}", 4, "x" * (MIB // 2))


def finish_upload(client, bucket, name, nuid, purged=None, **metadata):
    """As the client libraries do, it rolls up the object's metadata, and then purges the chunks that are left over."""
    head, body = "NATS/1.0\r\nNats-Rollup: sub\r\n\r\n", json.dumps({"name": name, "nuid": nuid, **metadata})
    before = client.info("OBJ_" + bucket)["state"]["last_seq"]
    client.send(f"HPUB $O.{bucket}.M.{name} {len(head)} {len(head + body)}\r\n{head}{body}\r\n")
    client.wait_for_sequence("OBJ_" + bucket, before + 1)
    if purged:
        client.must(f"$JS.API.STREAM.PURGE.OBJ_{bucket}", {"filter": f"$O.{bucket}.C.{purged}"})


def put_object(client, bucket, name, nuid, replaced=None):
    upload(client, bucket, nuid)
    finish_upload(client, bucket, name, nuid, replaced)


def rename_object(client, bucket, old, new, nuid):
    client.wait_for_sequence(f"OBJ_{bucket}_MIRROR", client.info("OBJ_" + bucket)["state"]["last_seq"])
    finish_upload(client, bucket, new, nuid)
    client.must(f"$JS.API.STREAM.PURGE.OBJ_{bucket}", {"filter": f"$O.{bucket}.M.{old}"})


def chunks_in_mirror(client, bucket):
    return tokens_in_mirror(client, bucket, "C")


def tokens_in_mirror(client, bucket, kind):
    state = client.must(f"$JS.API.STREAM.INFO.OBJ_{bucket}_MIRROR", {"subjects_filter": f"$O.{bucket}.{kind}.*"})["state"]
    return {subject.rsplit(".", 1)[1] for subject in state.get("subjects", ())}


def object_stores(site, east):
    """`setup --erase-replaced` does not wait for copies.keep_deleted, and spares what an accident has purged."""
    for bucket in ("LIVE", "OLD"):
        east.add("OBJ_" + bucket, "east", subjects=[f"$O.{bucket}.C.>", f"$O.{bucket}.M.>"], allow_rollup_hdrs=True)
    set_up(site)
    site.configure(copies={"archives": ["APP/OBJ_OLD_MIRROR"]})

    def erase():
        return site.farshore("setup", "--erase-replaced", "--yes").returncode == 0

    for bucket in ("OLD", "LIVE"):
        upload(east, bucket, "unfinished")
        put_object(east, bucket, "draft", "g1")
        rename_object(east, bucket, "draft", "gone", "g1")
        put_object(east, bucket, "model", "m1")
        finish_upload(east, bucket, "gone", "g1", "g1", deleted=True)
        put_object(east, bucket, "model", "m2", "m1")
    retry("a mirror without the replaced and the deleted object",
          lambda: erase() and chunks_in_mirror(east, "LIVE") == {"unfinished", "m2"})
    expect("the old name of a renamed object is erased", tokens_in_mirror(east, "LIVE", "M") == {"gone", "model"})
    finish_upload(east, "LIVE", "slow", "unfinished")
    east.wait_for_sequence("OBJ_LIVE_MIRROR", east.info("OBJ_LIVE")["state"]["last_seq"])
    east.must("$JS.API.STREAM.PURGE.OBJ_LIVE")
    put_object(east, "LIVE", "later", "l1")
    put_object(east, "LIVE", "later", "l2", "l1")
    retry("the next turn", lambda: erase() and chunks_in_mirror(east, "LIVE") & {"l1", "l2"} == {"l2"})
    expect("a purge of the whole origin is not repeated", chunks_in_mirror(east, "LIVE") == {"unfinished", "m2", "l2"})
    expect("an archive keeps everything", chunks_in_mirror(east, "OLD") == {"unfinished", "g1", "m1", "m2"})
    erased = glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "erased", "*"))
    expect("the purges are journaled, apart from the runs", erased and not journals(site))
    for name in ("OBJ_LIVE_MIRROR", "OBJ_OLD_MIRROR", "OBJ_LIVE", "OBJ_OLD"):
        east.must("$JS.API.STREAM.DELETE." + name)


def warnings(site):
    return {one["id"]: one["text"] for one in site.json("status")["observer"]["warnings"]}


def queues(site, east):
    """The account allows each stream one consumer, which a mirror's must not use up."""
    for name, retention in (("T_JOBS", "workqueue"), ("T_EVENTS", "interest")):
        add(east, name, "east", retention=retention)
        add_worker(east, name)
    copies = ("T_EVENTS_COPY", "T_JOBS_COPY") if copies_queues(east) else ("T_EVENTS_MIRROR",)
    wait_for(east, *copies)
    east.must("$JS.API.CONSUMER.DELETE.T_JOBS.worker")
    east.publish("t_jobs.a", 5)
    east.publish("t_events.a", 5)
    east.wait_for_sequence(copies[0], 5)
    expect("a new worker gets the jobs that arrived without one", add_worker(east, "T_JOBS")["num_pending"] == 5)
    expect("a mirror takes nothing from an interest stream's consumer", east.info("T_EVENTS")["state"]["messages"] == 5)
    east.must("$JS.API.CONSUMER.DELETE.T_EVENTS.worker")
    add_worker(east, "T_EVENTS")
    east.must("$JS.API.STREAM.DELETE.T_JOBS")


def ordinary_day(site):
    limited = testbed.ACCOUNTS.replace("APP {jetstream: enabled", "APP {jetstream: {max_file: 1GB, max_streams: 32, max_consumers: 1}")
    begin(site, {"east": 1, "west": 1, "arbiter": 1}, accounts=limited)
    east = site.client("app", "east", headers=True)
    object_stores(site, east)
    site.configure(failover={"keep_names": True}, copies={"auto_mirror": ["APP/T_*"]})
    observer = site.observe()
    queues(site, east)

    many = [f"T_{number}" for number in range(6)]
    for name in many:
        add(east, name, "east")
    retry("the budget's warning", lambda: "would use 17 of the 32 streams" in warnings(site).get("no-room", ""))
    retry("an idle observer", lambda: is_idle(observer, 3), 60)
    made = {name for name in names(east) if "FARSHORE" in name or name.endswith(("_MIRROR", "_COPY"))}
    expect("farshore has half of the account's streams", len(made) == 16, made)
    status = site.farshore("status")
    expect("status says why", status.returncode == 1 and "copies.auto_mirror_share" in status.stdout, status.stdout)
    set_up(site)
    retry("only the warning about the excess", lambda: "over-budget" in warnings(site))
    expect("the budget deletes no mirror", {name + "_MIRROR" for name in many} <= names(east), names(east))

    retry("probes of the new origins", lambda: any(one["subject"].startswith("t_5.") for one in site.json("status")["writes"]))
    before = len(log_of(observer))
    for name in many:
        east.must("$JS.API.STREAM.DELETE." + name)
    retry("the deletion", lambda: "is gone, but its mirrors remain" in log_of(observer)[before:])
    time.sleep(5)  # a mirror without an origin has then stalled, and is only last known
    log = log_of(observer)[before:]
    expect("a deletion degrades no region, and raises no alarm for each mirror", not re.search("DEGRADED|!!|no responders", log), log)


def through_an_outage(site):
    _, west = begin(site)
    observer = site.observe()
    site.move_meta_leader("west")
    site.kill("east")
    site.finish("failover", retry_on=guards.AFTER_LOSS)
    add(west, "T_NEW", "west")
    west.publish("t_new.a", 8)
    done = site.farshore("setup", "--mirrors", "--yes")
    expect("setup names what is unprotected, and why", done.returncode == 3
           and re.search("T_NEW .*no JetStream server of east", done.stdout)
           and "APP/ORDERS gets no mirror: it is failed over" in done.stdout, done.stdout)
    expect("the observer does nothing during the outage", is_idle(observer, 3) and "T_NEW_MIRROR" not in names(west), log_of(observer))
    site.start("east")
    wait_for(west, "T_NEW_MIRROR")
    west.wait_for_sequence("T_NEW_MIRROR", 8)
    expect("the observer catches up after the return", west.info("T_NEW_MIRROR")["cluster"]["name"] == "east")
    site.finish("failback", waive=["G13", "G37:*"], retry_on=guards.AFTER_RESTART)
    expect("the failback works beside the new pair", west.info("ORDERS")["cluster"]["name"] == "east")


if __name__ == "__main__":
    testbed.run(new_streams, many_streams, without_space, ordinary_day, through_an_outage)
