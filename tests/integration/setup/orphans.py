"""A mirror never changes what an application gets: deleted and recreated streams, and jobs that a mirror takes.

Usage: orphans.py FARSHORE
"""
import glob
import json
import os
import re
import time

import guards
import servers
import testbed
from checks import expect, retry
from follow import TAIL, begin, log_of, names, set_up, wait_for

SIZES = {"east": 1, "west": 1, "arbiter": 1}
PATTERNS = ["APP/KV_T_*"]


def add_bucket(client, name, region="east", **values):
    client.add("KV_" + name, region, subjects=[f"$KV.{name}.>"], allow_direct=True, allow_rollup_hdrs=True, max_msgs_per_subject=1)
    for key, value in values.items():
        client.must(f"$KV.{name}.{key}", value)


def get(client, bucket, key):
    """None if the key is missing, or no stream responds."""
    return client.request("$JS.API.DIRECT.GET.KV_" + bucket, {"last_by_subj": f"$KV.{bucket}.{key}"})


def delete(client, *streams):
    for name in streams:
        client.must("$JS.API.STREAM.DELETE." + name)


def begin_with_buckets(site, *buckets):
    """Their mirrors and tail mirrors are the observer's."""
    east, west = begin(site, SIZES, PATTERNS)
    for name in buckets:
        add_bucket(east, name, token="old", card="old")
    set_up(site, "--unattended")
    for name in buckets:
        west.wait_for_sequence(f"KV_{name}_MIRROR", 2)
    return east, west


def keep_for(site, duration):
    site.configure(failover={"keep_names": True}, copies={"auto_mirror": PATTERNS, "keep_deleted": duration})


def wait_for_status(site, what, condition):
    return retry(what, lambda: condition(status := site.json("status")) and status)


def alarms_of(status):
    return [(alarm["kind"], alarm["stream"]) for alarm in status["stream_alarms"]]


def snapshots(site):
    return glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "deleted", "APP", "*_MIRROR.*"))


def restore(client, folder):
    """As `nats stream restore` does."""
    with open(os.path.join(folder, "backup.json"), encoding="utf-8") as file:
        backup = json.load(file)
    with open(os.path.join(folder, "stream.tar.s2"), "rb") as file:
        archive = file.read()
    subject = client.must("$JS.API.STREAM.RESTORE." + backup["config"]["name"], backup)["deliver_subject"]
    for chunk in (archive, b""):
        client.socket.sendall(f"PUB {subject} {client.inbox}.chunk {len(chunk)}\r\n".encode() + chunk + b"\r\n")
    client.wait_for_sequence(backup["config"]["name"], backup["state"]["last_seq"])


def reclaim(site, client, bucket):
    site.finish("reclaim", "--streams", "KV_" + bucket, "--from", "east", waive=["G33:KV_" + bucket])  # no tail mirror was observed
    expect(f"the values of {bucket} are back", get(client, bucket, "card") == "old")


def deleted(site):
    east, west = begin_with_buckets(site, "T_GONE", "T_OOPS", "T_AWAY", "T_AGAIN")
    add_bucket(east, "OWN", card="old")
    set_up(site, "--tail-mirrors")
    west.wait_for_sequence("KV_OWN_MIRROR", 1)
    for name in ("KV_OWN_MIRROR", TAIL + "KV_OWN"):  # without the mark they are the team's own
        west.update(name, metadata={})
    before = {name: found["result"] for name, found in site.checks().items()}
    observer = site.observe()
    delete(east, "KV_T_GONE", "KV_T_OOPS", "KV_OWN")
    status = wait_for_status(site, "two kept mirrors", lambda status: len(status["kept_mirrors"]) == 2 and alarms_of(status))
    expect("the observer's mirror no longer answers", get(west, "T_GONE", "card") is None)
    expect("another mirror is left as it is", get(west, "OWN", "card") == "old")
    expect("status names its wrong reads, and the command", alarms_of(status) == [("WRONG READS", "KV_OWN")] and status["exit_code"] == 1
           and "`nats stream rm KV_OWN_MIRROR`" in status["next"]["cost"], status["next"])
    delete(west, "KV_OWN_MIRROR", TAIL + "KV_OWN")
    wait_for_status(site, "a status without problems", lambda status: status["exit_code"] == 0)
    worse = {name: found for name, found in site.checks().items() if found["result"] not in ("GO", before.get(name))}
    expect("kept mirrors are no problem for check", not worse, worse)
    reclaim(site, west, "T_OOPS")
    site.finish("failback", waive=["G13"], retry_on=guards.AFTER_RESTART)
    retry("the observer's report of the failback", lambda: "failed back" in log_of(observer))
    lines = log_of(observer).split("began reclaim")[-1].splitlines()
    expect("the restore is no incident, and its effects are no warnings",
           not [line for line in lines if re.search(r"Z (. +INCIDENT|!+ +(mirror|stream|region) )", line)], lines)
    done = site.farshore("orphans")
    expect("the restored stream's mirror is no orphan", done.returncode == 0 and "deleted streams: 1" in done.stdout, done.stdout)

    site.move_meta_leader("west")
    site.kill("east")
    site.finish("failover", retry_on=guards.AFTER_LOSS)
    expect("a failover leaves the kept mirror alone",
           "KV_T_GONE" not in names(west) and "mirror" in west.info("KV_T_GONE_MIRROR")["config"])
    west.wait_for_sequence("KV_T_AGAIN_MIRROR", 2)  # an empty mirror would just follow the new bucket
    delete(west, "KV_T_AWAY", "KV_T_AGAIN")
    add_bucket(west, "T_AGAIN", "west", token="new")
    observer.terminate()
    observer.wait()
    keep_for(site, "1s")
    observer = site.spawn("observe")
    time.sleep(5)
    expect("nothing expires during an outage", "KV_T_GONE_MIRROR" in names(west))
    site.start("east")
    retry("the end of the kept copies", lambda: not any(name in stream for stream in names(west) for name in ("T_GONE", "T_AWAY")))
    retry("the new bucket's mirror", lambda: west.info("KV_T_AGAIN_MIRROR")["cluster"]["name"] == "east")
    expect("a bucket that was created again during the outage has no old key", get(west, "T_AGAIN", "card") is None, log_of(observer))
    expect("the other mirrors stay", {TAIL + "ORDERS", "ORDERS_MIRROR"} <= names(west), log_of(observer))


def recreated(site):
    east, west = begin_with_buckets(site, "T_A")
    observer = site.spawn("observe", env={"FARSHORE_STATE_IS_TEMPORARY": "1"})
    delete(east, "KV_T_A")
    add_bucket(east, "T_A", token="new")
    retry("the observer's warning", lambda: "no snapshot can be saved" in log_of(observer))
    wait_for_status(site, "the wrong reads", lambda status: alarms_of(status) == [("WRONG READS", "KV_T_A")])
    expect("without a snapshot the old mirror stays", get(west, "T_A", "card") == "old" and not snapshots(site))
    observer.kill()
    observer = site.spawn("observe")
    retry("the observer's log line", lambda: "orphans:" in log_of(observer), 90)
    expect("it has saved a snapshot", snapshots(site) and "its snapshot is in" in log_of(observer), log_of(observer))
    wait_for(west, "KV_T_A_MIRROR", TAIL + "KV_T_A")
    west.wait_for_sequence("KV_T_A_MIRROR", 1)
    expect("clients get only the new bucket", (get(west, "T_A", "token"), get(west, "T_A", "card")) == ("new", None))
    wait_for_status(site, "a status without problems", lambda status: status["exit_code"] == 0)

    observer.terminate()
    observer.wait()
    delete(west, "KV_T_A", "KV_T_A_MIRROR", TAIL + "KV_T_A")
    (folder,) = snapshots(site)
    restore(west, folder)
    keep_for(site, "1s")
    site.spawn("observe")
    retry("the end of the snapshot", lambda: not snapshots(site))
    reclaim(site, west, "T_A")


def add_worker(client):
    client.must("$JS.API.CONSUMER.CREATE.JOBS.worker",
                {"stream_name": "JOBS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})


def work(client, count):
    """The payloads of so many jobs, which it acknowledges."""
    jobs = []
    client.socket.settimeout(30)
    client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.JOBS.worker {client.inbox}.jobs {len(str(count))}\r\n{count}\r\n")
    while len(jobs) < count:
        words = client.file.readline().decode().split()
        if words[:1] == ["MSG"]:
            jobs.append(json.loads(client.file.read(int(words[-1]) + 2)))
            client.send(f"PUB {words[3]} 4\r\n+ACK\r\n")
    return jobs


def taken_jobs(site):
    if servers.server_version() < (2, 15):
        raise SystemExit(77)  # setup mirrors no work queue there
    east, west = begin(site, SIZES, PATTERNS)
    east.add("JOBS", "east", subjects=["jobs.>"], retention="workqueue")
    add_worker(east)
    west.add("JOBS_MIRROR", "west", mirror={"name": "JOBS"}, metadata={"farshore.auto": "true"})
    east.publish("jobs.a", 3)
    west.wait_for_sequence("JOBS_MIRROR", 3)  # a new mirror never gets the jobs that are finished before it connects
    work(east, 3)
    observer = site.observe()
    expect("a covered queue is no alarm", site.json("status")["exit_code"] == 0)
    east.must("$JS.API.CONSUMER.DELETE.JOBS.worker")
    for number in range(20):
        east.must("jobs.a", number)
    west.wait_for_sequence("JOBS_MIRROR", 23)
    retry("the alarm", lambda: "has no consumer for jobs.>" in log_of(observer))
    status = wait_for_status(site, "the alarm in status", alarms_of)
    expect("it is critical", status["exit_code"] == 2 and alarms_of(status) == [("JOBS TAKEN", "JOBS")], status["summary"])
    done = site.farshore("requeue", "APP/JOBS", "--yes")
    expect("nothing is requeued without a consumer", done.returncode == 2 and "Create that consumer first" in done.stdout, done.stdout)
    add_worker(east)
    status = wait_for_status(site, "the advice", lambda status: "requeue the jobs" in status["next"]["text"])
    command = re.search(r"`farshore (requeue .*?) --config", status["next"]["cost"])[1].split()
    done = site.farshore(*command)
    expect("the preview counts the jobs", done.returncode == 1 and "has: 20," in done.stdout, done.stdout)
    done = site.farshore("requeue", "APP/JOBS")
    expect("the observer's floors leave out the finished jobs", "has: 20," in done.stdout and "ack floors: 3." in done.stdout, done.stdout)
    done = site.farshore("requeue", "APP/JOBS", "--ignore-floors")
    expect("--ignore-floors includes them", "has: 23," in done.stdout, done.stdout)
    for _ in range(2):
        done = site.farshore(*command, "--yes")
        expect("requeue succeeds", done.returncode == 0, done.stdout)
        west.wait_for_sequence("JOBS_MIRROR", 43)
    expect("a second run finds no job", "has no job" in done.stdout, done.stdout)
    expect("the worker gets each job once, in order", work(east, 20) == list(range(20)) and east.info("JOBS")["state"]["last_seq"] == 43)
    retry("the end of the alarm", lambda: site.farshore("acknowledge") and site.json("status")["exit_code"] == 0)

    east.must("$JS.API.CONSUMER.DELETE.JOBS.worker")
    east.publish("jobs.a", 2)
    add_worker(east)
    wait_for_status(site, "the alarm for a gap between two polls", lambda status: alarms_of(status) == [("JOBS TAKEN", "JOBS")])


if __name__ == "__main__":
    testbed.run(deleted, recreated, taken_jobs)
