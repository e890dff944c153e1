"""What an origin had removed stays removed in a failover, and the jobs that were given up stay in their queues.

usage: removed.py FARSHORE
"""
import contextlib
import json
import sys

from checks import check, expect, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from gate import EAST, pass_gates, unreplicated
from guards import AFTER_LOSS, AFTER_RESTART
from matrix_client import Connection
from shared import Cases
from twin_apps import send
from watcher import wait_until_sound, watch

HOUR = 3600 * 10**9
ROLLUP = {"Nats-Rollup": "sub"}
QUEUES = ("JOBS", "VOLATILE", "OLD", "TIGHT")
STREAMS = {"ORDERS": {"subjects": ["orders.>"]}, "UNMARKED": {"subjects": ["unmarked"]},
           "KV_PREFS": {**ORIGINS["KV_PREFS"], "max_msgs_per_subject": 1},
           "KV_CART": {**ORIGINS["KV_PREFS"], "subjects": ["$KV.CART.>"]}, "OBJ_FILES": ORIGINS["OBJ_FILES"],
           "TOTALS": {"subjects": ["totals"], "allow_rollup_hdrs": True},
           **{name: {"subjects": [name + ".*"], "retention": "workqueue"} for name in QUEUES}}
CONSUMERS = {("JOBS", "worker"): {"max_deliver": 2, "filter_subject": "JOBS.*", "ack_wait": HOUR},
             ("VOLATILE", "worker"): {"max_deliver": 1, "mem_storage": True},
             ("OLD", "worker"): {"max_deliver": 1}, ("TIGHT", "worker"): {"max_deliver": 1}}


class Site(Deployment):
    def add_pair(self, name, config, consumers):
        """The mirrors are marked as those of `setup` are."""
        self.add_stream(ACCOUNT, "east", name, **config)
        if (name, "worker") in consumers:
            self.add_consumer(name, "worker", **consumers[name, "worker"])
        shared = {key: config[key] for key in ("max_msgs_per_subject", "allow_rollup_hdrs", "deny_delete") if key in config}
        self.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name},
                        metadata={} if name == "UNMARKED" else {"farshore.auto": "true"}, **shared)

    def limit_mirror(self, name, max_msgs):
        self.ask(f"STREAM.UPDATE.{name}_MIRROR", {**self.info(name + "_MIRROR")["config"], "max_msgs": max_msgs})

    def samples(self, name):
        return [sample for line in self.stored_lines("holes") for sample in line["samples"] if sample["mirror"] == name + "_MIRROR"]

    def wait_for_sample(self, name, **wanted):
        def is_saved():
            samples = self.samples(name)
            return samples and wanted.items() <= samples[0].items()
        retry(f"a sample of {name} with {wanted}", is_saved, 90)

    def work(self, name, region, count, answers=None):
        """Takes up to so many jobs within 2 s, and acknowledges those that have no other answer."""
        body, jobs = json.dumps({"batch": count, "expires": 2 * 10**9}), []
        with self.client(ACCOUNT, region, headers=True) as client:
            client.socket.settimeout(20)
            client.send(f"SUB jobs 9\r\nPUB $JS.API.CONSUMER.MSG.NEXT.{name}.worker jobs {len(body)}\r\n{body}\r\n")
            with contextlib.suppress(TimeoutError):
                while len(jobs) < count and (line := client.file.readline()) and not line.startswith(b"NATS/1.0 40"):
                    if line.startswith(b"MSG"):
                        jobs.append(int(client.file.readline()))
                        answer = (answers or {}).get(jobs[-1], "+ACK")
                        client.send(f"PUB {line.split()[3].decode()} {len(answer)}\r\n{answer}\r\n")
            client.request("$JS.API.INFO", {})
        return jobs

    def send(self, subject, payload, headers, region="east"):
        with self.client(ACCOUNT, region, headers=True) as client:
            send(Connection(client), subject, payload, headers)

    def put_object(self, name, nuid, old=None, region="east"):
        """As nats.go does it. An object's one chunk holds its ID, and None deletes the object."""
        if nuid not in (None, old):
            self.send("$O.FILES.C." + nuid, nuid, None, region)
        self.send("$O.FILES.M." + name, json.dumps({"name": name, "nuid": nuid or old, "deleted": not nuid}), ROLLUP, region)
        if old not in (None, nuid):
            self.purge_files("C." + old, region)

    def purge_files(self, subject, region="east"):
        self.ask("STREAM.PURGE.OBJ_FILES", {"filter": "$O.FILES." + subject}, region)

    def chunks(self):
        return {payload for payload in self.payloads("OBJ_FILES") if not payload.startswith("{")}

    def numbers(self, name, region="west"):
        return [int(payload) for payload in self.payloads(name, region)]

    def wait_for_jobs(self, name, jobs, region):
        retry(f"{name} to hold only {jobs}", lambda: self.numbers(name, region) == jobs)


def purged_and_deleted_messages_stay_away(site):
    site.publish("orders.alice", [1, 2], "east")
    site.fill("orders.bob", 1500, 10)  # more than one batch
    site.publish("orders.alice", [3, 4, 5], "east")
    site.wait_until_mirrored()
    site.ask("STREAM.PURGE.ORDERS", {"filter": "orders.bob"}, "east")
    site.ask("STREAM.MSG.DELETE.ORDERS", {"seq": 1504}, "east")
    site.wait_for_sample("ORDERS", holes=[2, 1500, 1, 1])
    yield
    yield
    plan = site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
    expect("the plan erases them", any(step["id"] == "holes.ORDERS" for step in plan["steps"]))
    kept = site.plan("failover", "--keep-removed", retry_on=AFTER_LOSS + AFTER_RESTART)
    expect("--keep-removed erases nothing", not any(step["id"].startswith("holes") for step in kept["steps"]))
    yield
    check("the stream has what its origin had", site.numbers("ORDERS") == [1, 2, 3, 5], site.payloads("ORDERS")[:9])


def the_check_and_the_plan_name_only_the_stream_without_a_sample(site):
    site.publish("unmarked", [1, 2, 3], "east")
    site.wait_until_mirrored()
    site.ask("STREAM.MSG.DELETE.UNMARKED", {"seq": 2}, "east")
    copies = next(each for each in site.json("check")["checks"] if each["id"] == "copies")
    results = {item["name"].partition("/")[2]: item["result"] for item in copies["items"]}
    check("check warns only of the unmarked mirror", (results["ORDERS_MIRROR"], results["UNMARKED_MIRROR"]) == ("GO", "WARN"), copies)
    yield
    yield
    site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
    text = " ".join(site.farshore("plan", "failover").stdout.split())
    named = set(text.partition("May return removed messages of ")[2].partition(", which")[0].split(", "))
    check("the plan names it", named - {"KV_CART", "TOTALS"} == {"UNMARKED"}, text)  # those two have stranded roll-ups


def the_observer_erases_no_given_up_job(site):
    """The mirror is near its limit, so the observer erases its oldest finished jobs."""
    site.publish("TIGHT.a", range(1, 21), "east")
    site.wait_until_mirrored()
    site.work("TIGHT", "east", 21, {1: "-NAK", 3: "-NAK", 20: "-NAK"})
    site.wait_for_jobs("TIGHT", [1, 3, 20], "east")
    site.limit_mirror("TIGHT", 21)
    retry("the erasure of finished jobs", lambda: site.info("TIGHT_MIRROR")["state"]["messages"] <= 15, 120)
    site.limit_mirror("TIGHT", -1)
    check("the mirror still has the given-up jobs", {1, 3, 20} <= set(held := site.numbers("TIGHT_MIRROR")), held)
    site.wait_for_sample("TIGHT", floors={"worker": 20})
    yield
    yield
    yield
    check("so has the new queue", site.numbers("TIGHT") == [1, 3, 20], site.numbers("TIGHT"))


def a_lagging_bucket_keeps_replaced_values_but_no_purged_ones(site):
    for key in range(1, 7):
        site.publish(f"$KV.PREFS.{key}", [key], "east")
    site.wait_until_mirrored()
    for key in (1, 4):
        site.ask("STREAM.PURGE.KV_PREFS", {"filter": f"$KV.PREFS.{key}"}, "east")
    site.wait_for_sample("KV_PREFS", first_seq=2, holes=[2, 1])
    yield
    site.publish("$KV.PREFS.2", [20], "east")
    yield
    yield
    check("the bucket has the replicated values", sorted(site.numbers("KV_PREFS")) == [2, 3, 5, 6], site.numbers("KV_PREFS"))


def a_stranded_purge_removes_a_keys_history_but_no_newer_write(site):
    for subject in ("$KV.CART.purged", "$KV.CART.written", "$KV.CART.other", "totals"):
        site.publish(subject, [1, 2], "east")
    yield
    for key in ("purged", "written"):
        site.send("$KV.CART." + key, "", {"KV-Operation": "PURGE", **ROLLUP})
    site.publish("$KV.CART.purged", [3], "east")
    site.send("totals", "3", ROLLUP)
    yield
    yield
    for subject in ("$KV.CART.written", "totals"):
        site.publish(subject, [4])
    yield
    counts = site.ask("STREAM.INFO.KV_CART", {"subjects_filter": ">"})["state"]["subjects"]
    check("only the purged key has lost its history", counts == {"$KV.CART.purged": 2, "$KV.CART.written": 3, "$KV.CART.other": 2}, counts)
    check("the newer write, the marker and the later value are there", site.payloads("KV_CART")[-3:] == ["4", "", "3"])
    check("a plain stream is not rolled up", site.numbers("TOTALS") == [1, 2, 4, 3], site.numbers("TOTALS"))


def removed_objects_leave_no_chunks_and_uploads_keep_theirs(site):
    """Each object's first ID is its name."""
    later = {"replaced", "deleted", "described", "renamed", "contested"}
    for name in ("kept", "old", "gone", *later):
        site.put_object(name, name)
    site.wait_until_mirrored()
    site.put_object("old", "old2", "old")
    site.put_object("gone", None, "gone")
    retry("a sample with both chunks", lambda: any(sample["holes"] in ([2, 4], [2, 1, 1, 1]) for sample in site.samples("OBJ_FILES")), 90)
    site.send("$O.FILES.C.unfinished", "unfinished", None)
    site.put_object("last", "last")
    yield
    site.put_object("replaced", "replaced2", "replaced")
    site.put_object("deleted", None, "deleted")
    site.put_object("described", "described", "described")
    site.put_object("moved", "renamed", "renamed")
    site.purge_files("M.renamed")
    site.put_object("renamed", "renamed2")
    site.put_object("contested", None, "contested")
    yield
    yield
    kept = {"kept", "old2", "unfinished", "last", *later}
    check("the failover purges what the origin had purged", site.chunks() == kept, site.chunks())
    site.put_object("by-west", "contested", "contested", "west")
    site.purge_files("M.contested", "west")
    site.send("$O.FILES.C.uploading", "uploading", None, "west")
    yield
    kept = kept - {"replaced", "deleted"} | {"replaced2", "renamed2", "uploading"}
    check("the reconcile purges the chunks of replaced and deleted objects", site.chunks() == kept, site.chunks())
    counts = site.ask("STREAM.INFO.OBJ_FILES", {"subjects_filter": "$O.FILES.M.*"})["state"]["subjects"]
    check("each object has its metadata once", set(counts.values()) == {1} and len(counts) == 11, counts)


def given_up_jobs_stay_and_finished_ones_do_not_run_again(site):
    """Job 25 is postponed, so the ack floor stays before the later ones."""
    answers = {7: "-NAK", 18: "-NAK", 25: "+WPI"}
    site.publish("JOBS.a", range(1, 21), "east")
    site.work("JOBS", "east", 22, answers)
    site.work("JOBS", "east", 2, answers)
    for jobs in ([21], range(22, 31)):  # the ack floor passes a given-up job only at an ack that leaves none open
        site.publish("JOBS.a", jobs, "east")
        site.work("JOBS", "east", len(jobs), answers)
    site.wait_for_jobs("JOBS", [7, 18, 25], "east")
    site.wait_for_sample("JOBS", holes=[1, 10, 1, 6, 1, 5], floors={"worker": 24})
    yield
    yield
    yield
    check("the queue has the given-up jobs and the open one", site.numbers("JOBS") == [7, 18, 25], site.numbers("JOBS"))
    check("only the open one is delivered", site.work("JOBS", "west", 30) == [25])
    yield
    site.wait_for_jobs("JOBS", [7, 18], "west")


def the_last_job_of_a_consumer_in_memory_stays(site):
    site.publish("VOLATILE.a", range(1, 6), "east")
    site.work("VOLATILE", "east", 6, {2: "-NAK", 5: "-NAK"})
    site.wait_for_sample("VOLATILE", holes=[1, 2], floors={"worker": 5})
    yield
    yield
    yield
    check("no job is delivered", site.work("VOLATILE", "west", 5) == [])
    check("the queue has the given-up jobs", site.numbers("VOLATILE") == [2, 5], site.numbers("VOLATILE"))


def the_reconcile_copies_a_job_that_the_mirror_had_dropped(site):
    site.publish("OLD.a", range(1, 21), "east")
    site.work("OLD", "east", 21, {3: "-NAK", 20: "-NAK"})
    site.wait_for_jobs("OLD", [3, 20], "east")
    site.wait_for_sample("OLD", holes=[1, 16], floors={"worker": 20})
    site.ask("STREAM.PURGE.OLD_MIRROR", {"seq": 10})
    yield
    yield
    yield
    check("the queue has the job that the mirror had", site.numbers("OLD") == [20], site.numbers("OLD"))
    yield
    check("the reconcile copies only the other one", site.numbers("OLD") == [20, 3], site.numbers("OLD"))


def main(farshore):
    with Site(farshore, origins=STREAMS, consumers=CONSUMERS, has_tails=False) as site, \
            Cases(site, purged_and_deleted_messages_stay_away, a_lagging_bucket_keeps_replaced_values_but_no_purged_ones,
                  given_up_jobs_stay_and_finished_ones_do_not_run_again, the_last_job_of_a_consumer_in_memory_stays,
                  the_reconcile_copies_a_job_that_the_mirror_had_dropped, the_observer_erases_no_given_up_job,
                  a_stranded_purge_removes_a_keys_history_but_no_newer_write, removed_objects_leave_no_chunks_and_uploads_keep_theirs,
                  the_check_and_the_plan_name_only_the_stream_without_a_sample) as cases:
        with unreplicated(site):
            cases.resume()
        cases.resume()
        site.finish("failover", waive=["G4", "G23:*", "G33:*"], retry_on=AFTER_LOSS + AFTER_RESTART)
        cases.resume()
        pass_gates(site)
        site.start("east")
        site.wait_for_meta_leader()
        watch(site, EAST)
        wait_until_sound(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        cases.resume()


if __name__ == "__main__":
    main(sys.argv[1])
