#!/usr/bin/env python3
"""In two regions of three servers, the observer's copies protect queues without touching them, through every verb.

usage: queue_copy.py FARSHORE
"""
import base64
import json
import signal
import sys
import time

import parts
import rehearsal
from checks import ApiError, check, finish, retry
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS, AFTER_RESTART, state_of
from in_flight import SCHEDULES, schedule
from matrix_client import Connection
from servers import server_version

MAX_PAYLOAD = 1 << 20
ORIGINS = {
    # `setup` gave neither a mirror: the first has a small limit and a subject without a worker, and the second refuses writes when full.
    "JOBS": {"subjects": ["jobs.>"], "retention": "workqueue", "max_msgs": 500, "deny_purge": True, "num_replicas": 3},
    "NEWS": {"subjects": ["news.>"], "retention": "interest", "max_msgs": 500, "discard": "new", "num_replicas": 3},
    "FAST": {"subjects": ["fast.>"], "retention": "workqueue", "storage": "memory", "num_replicas": 3},
}
CONSUMERS = {("JOBS", "runner"): {"filter_subject": "jobs.a", "max_deliver": 2}, ("NEWS", "quick"): {}, ("NEWS", "slow"): {},
             ("FAST", "runner"): {}, ("FED", "runner"): {}, ("LATER", "runner"): {"filter_subject": "later.due"}}
WAIVE = ["G4", "G13", "G33:*", "G60"]


def are_same(jobs, wanted):
    if jobs != wanted:
        raise ApiError({"more": [str(job)[:150] for job in jobs or [] if job not in (wanted or [])][:5],
                        "lacks": [str(job)[:150] for job in wanted or [] if job not in (jobs or [])][:5]})
    return True


class Queues(Deployment):
    """`farshore setup` creates the copies."""

    def __init__(self, farshore, origins=None, **options):
        super().__init__(farshore, servers=3, origins=origins or ORIGINS, consumers=CONSUMERS, has_arbiter=False, **options)

    def add_pair(self, name, config, consumers):
        self.add_stream(ACCOUNT, "east", name, **config)
        for (stream, consumer), settings in consumers.items():
            if stream == name:
                self.add_consumer(name, consumer, **settings)

    def set_up(self, *options):
        super().set_up("--mirrors", *options)

    def take(self, stream, consumer, count, answer=lambda _body: "+ACK"):
        """Pulls so many jobs, answers each unless that is None, and returns their bodies."""
        bodies = []
        with Connection(self.client(ACCOUNT, "west")) as link:
            link.send("SUB _INBOX.jobs 9")
            for _ in range(count):
                link.publish(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", "1", reply="_INBOX.jobs")
                job = link.delivery("9", time.monotonic() + 30)
                bodies.append(json.loads(job.payload))
                if word := answer(bodies[-1]):
                    link.request(job.reply, word)
        return bodies

    def drain(self, stream, consumer):
        return self.take(stream, consumer, self.ask(f"CONSUMER.INFO.{stream}.{consumer}")["num_pending"])

    def stored(self, stream):
        """All its messages, as STREAM.MSG.GET returns them."""
        found = []
        with self.client(ACCOUNT, "west") as client:
            while "message" in (reply := client.request("$JS.API.STREAM.MSG.GET." + stream,
                                                        {"seq": found[-1]["seq"] + 1 if found else 1, "next_by_subj": ">"}) or {}):
                found.append(reply["message"])
        return found if reply.get("error", {}).get("err_code") == 10037 else None

    def copied(self, copy):
        pages = sorted(self.stored("FARSHORE_PAGES_" + copy), key=lambda page: [int(word) for word in page["subject"].split(".")[-2:]])
        return [json.loads(line) for line in b"".join(base64.b64decode(page.get("data", "")) for page in pages).splitlines()]

    def wait_until_copied(self, suffix="_COPY", seconds=30):
        for name in self.origins:
            retry(f"the jobs of {name} in its pages", lambda name=name: (
                self.info(name + suffix)["state"]["last_seq"] == self.info(name)["state"]["last_seq"]
                and are_same(self.copied(name + suffix), self.stored(name))), seconds)
        print(time.strftime("%T"), "the pages have exactly the queues' jobs", flush=True)

    def states(self):
        return {row["stream"]: row["state"] for row in self.json("status")["mirrors"]}

    def layout(self):
        return {name: self.region_of(name) for name in self.names() if any(queue in name for queue in self.origins)}

    def check_layout(self, what, primary, standby, suffix):
        wanted = {name: region for queue in self.origins
                  for name, region in ((queue, primary), (queue + suffix, standby), (f"FARSHORE_PAGES_{queue}{suffix}", standby))}
        check(what, (found := self.layout()) == wanted, found)


def numbered(word, count):
    return [f"{word}{number}" for number in range(count)]


def publish_with_id(site, subject, region, headers=None):
    with Connection(site.client(ACCOUNT, region, headers=True)) as link:
        return link.request(subject, '"marked"', headers={"Nats-Msg-Id": "marked", **(headers or {})})


def add_backlog(site):
    """JOBS has a given-up job, gaps, a job without a worker, one with headers, and one of max_payload."""
    site.publish("jobs.a", ["poison", *numbered("job", 30)], "east")
    site.take("JOBS", "runner", 2, lambda _body: "-NAK")
    site.take("JOBS", "runner", 10)
    site.publish("jobs.unread", ["unread"], "east")
    publish_with_id(site, "jobs.a", "east", {"Nats-Expected-Stream": "JOBS", "Team": "shop"})
    site.publish("jobs.a", ["x" * (MAX_PAYLOAD - 2), "last"], "east")
    site.publish("news.a", numbered("news", 20), "east")
    site.take("NEWS", "quick", 15)
    site.take("NEWS", "slow", 5)
    site.publish("fast.a", numbered("fast", 20), "east")
    site.take("FAST", "runner", 5)
    publish_with_id(site, "fast.a", "east")
    site.wait_until_copied()
    return {name: (site.stored(name), site.info(name)["config"]) for name in site.origins}


def check_backlog(site, before, when):
    for name, (jobs, config) in before.items():
        retry(f"{name} with its jobs, their sequences, times and headers {when}",
              lambda name=name, jobs=jobs: are_same(site.stored(name), jobs), 20)
        now = site.info(name)["config"]
        check(f"{name} has its config {when}", {**now, "placement": None} == {**config, "placement": None}, (now, config))


def work_off(site):
    site.publish("jobs.a", ["new"])
    jobs = [job[:10] for job in site.drain("JOBS", "runner")]
    check("the worker gets the waiting jobs in order, and not the one that it gave up",
          jobs == [*numbered("job", 30)[10:], "marked", "x" * 10, "last", "new"], jobs)
    got = site.drain("NEWS", "quick"), site.drain("NEWS", "slow"), site.drain("FAST", "runner")
    wanted = numbered("news", 20)[15:], numbered("news", 20)[5:], [*numbered("fast", 20)[5:], "marked"]
    check("each consumer goes on at its position", got == wanted, got)
    retry("only the given-up job and the one without a worker", lambda: site.payloads("JOBS") == ['"poison"', '"unread"'])


def wait_for_positions(site):
    retry("the saved positions", lambda: {(line.get("consumer"), line.get("ack_seq")) for line in site.stored_lines("consumers")}
          >= {("quick", 15), ("slow", 5), ("runner", 5), ("runner", 11)})


def failover(farshore):
    with Queues(farshore) as site:
        site.check_layout("each queue has a copy and pages, and no tail mirror", "east", "west", "_COPY")
        check("a queue has only its own consumers", site.ask("CONSUMER.NAMES.JOBS")["consumers"] == ["runner"])
        before = add_backlog(site)
        retry("copies that are caught up", lambda: site.states() == {name + "_COPY": "CAUGHT UP" for name in site.origins})
        wait_for_positions(site)
        site.kill("east")
        site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS)
        check_backlog(site, before, "after the failover")
        ack = publish_with_id(site, "fast.a", "west")
        check("a retry of a waiting job is a duplicate", ack.get("duplicate"), ack)
        work_off(site)
        site.wait_until_copied()


def moves(farshore):
    with Queues(farshore) as site:
        before = add_backlog(site)
        site.finish("switchover", waive=["G13"], retry_on=AFTER_RESTART)
        site.check_layout("the queues and their copies have changed regions", "west", "east", "_COPY2")
        check_backlog(site, before, "after the switchover")
        site.wait_until_copied("_COPY2")
        site.observer.kill()
        site.finish("switchover", waive=["G13"], retry_on=AFTER_RESTART)
        site.check_layout("they change back without an observer", "east", "west", "_COPY")
        site.wait_until_copied()
        site.start_observer()
        site.finish("evacuate", waive=WAIVE, retry_on=AFTER_RESTART)
        check_backlog(site, before, "after the evacuation")
        site.finish("failback", waive=["G13"], retry_on=(*AFTER_RESTART, "G27"))
        site.check_layout("the queues are home, and their copies stay", "east", "west", "_COPY")
        check_backlog(site, before, "after the failback")
        site.finish("evacuate", waive=WAIVE, retry_on=AFTER_RESTART)
        site.finish("demote", waive=["G13"], retry_on=(*AFTER_RESTART, "G27"))
        site.check_layout("a demote replaces the copies", "west", "east", "_COPY2")
        work_off(site)
        site.wait_until_copied("_COPY2")


def unfed(farshore):
    with Queues(farshore, {"FAST": ORIGINS["FAST"]}) as site:
        site.publish("fast.a", numbered("fast", 5), "east")
        site.wait_until_copied()
        site.wait_until_saved()
        site.observer.kill()
        site.publish("fast.a", ["late"], "east")
        retry("a plan that names the stalled copy", lambda: state_of(site.json("plan", "evacuate"), "G76") != "GO")
        site.finish("evacuate", "--waive", "G76:FAST", waive=WAIVE, retry_on=AFTER_RESTART)
        check("the run has copied the last job itself", site.drain("FAST", "runner") == [*numbered("fast", 5), "late"])


def observers(farshore):
    with Queues(farshore, {"JOBS": {**ORIGINS["JOBS"], "max_msgs": -1}}, limits={"disk_storage": 60_000_000}) as site:
        first = site.observer
        site.publish("jobs.a", numbered("job", 20), "east")
        site.take("JOBS", "runner", 20, lambda body: "+ACK" if int(body[3:]) % 3 else None)
        site.wait_until_copied()

        first.send_signal(signal.SIGSTOP)
        site.publish("jobs.a", ["unfed"], "east")
        retry("a stalled copy", lambda: site.states() == {"JOBS_COPY": "STALLED"})
        remedy = site.checks()["fresh"]["remedy"]
        check("`check` blames the observer, and not the gateways", "start the observer" in remedy and "gateways" not in remedy, remedy)
        site.start_observer()
        site.wait_until_copied()
        first.send_signal(signal.SIGCONT)
        for number in range(30):
            site.publish("jobs.a", [f"shared{number}"], "east")
            time.sleep(0.1)
        site.wait_until_copied()
        site.observer.kill()
        site.publish("jobs.a", ["taken over"], "east")
        site.wait_until_copied(seconds=15)

        site.fill("jobs.big", 100, 100_000)
        retry("the end of the budget", lambda: site.states() == {"JOBS_COPY": "STALLED"}, 40)
        used = site.info("FARSHORE_PAGES_JOBS_COPY")["state"]["bytes"]
        check("the pages take at most a quarter of the account's space", 1e6 < used < 5.05e6, used)
        for job in site.stored("JOBS"):
            if job["subject"] == "jobs.big":
                site.ask("STREAM.MSG.DELETE.JOBS", {"seq": job["seq"], "no_erase": True})
        site.wait_until_copied()

        jobs = site.stored("JOBS")
        site.ask("STREAM.DELETE.JOBS")
        site.add_stream(ACCOUNT, "east", "JOBS", **site.origins["JOBS"])
        site.publish("jobs.a", numbered("second", 200), "east")
        retry("the problem of a recreated queue", lambda: "recreated" in site.farshore("status").stdout)
        check("the pages keep the jobs of a deleted queue", site.copied("JOBS_COPY") == jobs)


def links(farshore):
    """FED sources ORDERS, and AUDIT and FAR source NEWS, one in each region. LATER has schedules."""
    def have_all(when):
        for name, wanted in (("AUDIT", news), ("FAR", news), ("FED", orders[5:])):
            retry(f"each message once in {name} {when}", lambda name=name, wanted=wanted: are_same(
                list(map(json.loads, site.payloads(name))), wanted), 30)

    origins = {"ORDERS": {"subjects": ["orders.>"], "num_replicas": 3}, "NEWS": ORIGINS["NEWS"],
               "FED": {"subjects": ["fed.>"], "retention": "workqueue", "sources": [{"name": "ORDERS"}], "num_replicas": 3},
               "AUDIT": {"sources": [{"name": "NEWS"}], "num_replicas": 3},
               "LATER": {"subjects": ["later.>"], "retention": "workqueue", "num_replicas": 3, **SCHEDULES}}
    with Queues(farshore, origins) as site:
        site.add_stream(ACCOUNT, "west", "FAR", sources=[{"name": "NEWS"}])
        orders, news = numbered("order", 10), numbered("news", 20)
        site.publish("orders.a", orders, "east")
        site.publish("news.a", news, "east")
        site.take("FED", "runner", 5)
        have_all("at first")
        rows = rehearsal.rows(site.json("drill", "streams", "--yes"))
        check("the rehearsal passes", {row["result"] for row in rows.values()} == {"passed"}, rows)
        schedule(site, "LATER", "before", time.time())
        schedule(site, "LATER", "during", time.time() + 20)
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.kill("east")
        site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS)
        orders.append("later")
        news.append("later")
        site.publish("orders.a", ["later"])
        site.publish("news.a", ["later"])
        have_all("after the failover")
        retry("each firing once", lambda: are_same(site.payloads("LATER"), ["before", "during"]), 30)


def backlog(farshore):
    """The observer reads a backlog by direct gets. A job's headers may have the names of those that the servers add."""
    def decode(job):
        return {**job, "hdrs": sorted(base64.b64decode(job.get("hdrs", "")).split(b"\r\n"))}

    with Queues(farshore, {"FAST": {**ORIGINS["FAST"], "allow_direct": True}}) as site:
        site.observer.kill()
        publish_with_id(site, "fast.a", "east", {"Nats-Sequence": "99", "Nats-Stream": "OTHER", "Status": "404"})
        site.fill("fast.{}", 1000, 4000)
        site.publish("fast.a", ["x" * (MAX_PAYLOAD - 2)], "east")
        for seq in range(2, 600, 7):
            site.ask("STREAM.MSG.DELETE.FAST", {"seq": seq, "no_erase": True})
        requests = site.ask("INFO")["api"]["total"]
        site.start_observer()
        retry("the backlog in the copy", lambda: site.info("FAST_COPY")["state"]["last_seq"] == 1002, 30)
        requests = site.ask("INFO")["api"]["total"] - requests
        check("the observer has not requested each job", requests < 600, requests)
        copied, stored = (list(map(decode, jobs)) for jobs in (site.copied("FAST_COPY"), site.stored("FAST")))
        check("the pages have each job", are_same(copied, stored))


class MirroredQueues(Queues):
    """Each queue has a mirror and a tail mirror with their windows, and a work queue has a parked hold, as in tests/fixtures/13d7c1e3."""

    follows_refusals = False

    def __init__(self, farshore):
        origins = {name: {**ORIGINS[name], "max_msgs": -1, "discard": "old"} for name in ("JOBS", "NEWS")}
        origins["JOBS"]["subjects"] = ["jobs.a"]
        super().__init__(farshore, origins)

    def add_pair(self, name, config, consumers):
        def add_window(number):
            window = f"FARSHORE_MIRROR_{number:016x}"
            self.add_consumer(name, window, deliver_subject=f"$JS.M.{name}{window}", ack_policy="flow_control", flow_control=True,
                              idle_heartbeat=10**9, max_ack_pending=64, sourcing=True)
            return {"name": name, "consumer": {"name": window, "deliver_subject": f"$JS.M.{name}{window}"}}

        super().add_pair(name, config, consumers)
        marked = {"metadata": {"farshore.auto": "true"}, "max_bytes": 1 << 20}
        self.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror=add_window(1), num_replicas=3, **marked)
        self.add_stream(ACCOUNT, "east", "FARSHORE_TAIL_" + name, sources=[add_window(2)], num_replicas=1, allow_rollup_hdrs=True, **marked)
        if config["retention"] == "workqueue":
            self.add_consumer(name, "FARSHORE_HOLD", deliver_subject="$JS.M.FARSHORE_HOLD", sourcing=True)
            self.ask(f"CONSUMER.RESET.{name}.FARSHORE_HOLD", {"seq": 2**50 + 1}, "east")

    def set_up(self, *_options):
        Deployment.set_up(self)

    def upgrade_under_traffic(self, waiting):
        setup, sent, got = self.spawn("setup", "--mirrors", "--yes"), list(waiting), []
        while setup.poll() is None:
            if "JOBS_MIRROR" in self.names():
                sent.append(f"new{len(sent)}")
                self.publish("jobs.a", sent[-1:])
                got += self.take("JOBS", "runner", 1)
        with open(setup.log, encoding="utf-8") as log:
            check("setup succeeds under traffic", setup.returncode == 0, log.read())
        check("the queue has only its worker's consumer", (names := self.ask("CONSUMER.NAMES.JOBS")["consumers"]) == ["runner"], names)
        self.ask("CONSUMER.DELETE.JOBS.runner")
        self.add_consumer("JOBS", "runner", **CONSUMERS["JOBS", "runner"])
        got += self.drain("JOBS", "runner")
        check("the worker gets each job once, although a release follows at once", got == sent, (got, sent))


def upgrade(farshore):
    """No observer runs, because that of 0.8.0 feeds no copy."""
    with MirroredQueues(farshore) as site:
        site.observer.kill()
        site.publish("jobs.a", numbered("old", 10), "east")
        site.publish("news.a", numbered("old", 10), "east")
        found = site.checks()["retention"]
        check("`check` warns of the mirrors", found["result"] == "WARN" and "unlike a copy" in json.dumps(found), found)
        check("a switchover refuses the queues", "`farshore setup --mirrors`" in json.dumps(site.json("plan", "switchover")))
        site.upgrade_under_traffic(numbered("old", 10))
        site.check_layout("copies replace the mirrors and tail mirrors", "east", "west", "_COPY")
        check("setup has copied the jobs itself", site.copied("NEWS_COPY") == site.stored("NEWS") != [])
        site.start_observer()
        site.wait_until_copied()
        check("nothing is left to do", site.farshore("setup", "--mirrors", "--tail-mirrors").returncode == 0)


def upgrade_away(farshore):
    """The mirrors fail over as before, and are replaced before the way home."""
    with MirroredQueues(farshore) as site:
        site.publish("jobs.a", numbered("old", 10), "east")
        site.publish("news.a", numbered("old", 10), "east")
        site.wait_until_mirrored()
        site.finish("evacuate", "--waive", "G23:JOBS", "--waive", "G23:NEWS", waive=WAIVE, retry_on=AFTER_RESTART)
        check("a failback refuses the queues", "`farshore setup --mirrors`" in json.dumps(site.json("plan", "failback")))
        site.upgrade_under_traffic(numbered("old", 10))
        site.publish("jobs.a", ["away"])
        site.finish("failback", waive=["G13"], retry_on=(*AFTER_RESTART, "G27"))
        site.check_layout("the queues are home, with only their copies", "east", "west", "_COPY")
        site.wait_until_copied()
        got = site.drain("JOBS", "runner"), site.drain("NEWS", "slow")
        check("the consumers get the waiting jobs", got == (["away"], numbered("old", 10)), got)


if __name__ == "__main__":
    if server_version() < (2, 15):
        print("copies of queues need nats-server 2.15: skipped")
        sys.exit(77)
    for part in parts.select([failover, moves, unfed, observers, links, backlog, upgrade, upgrade_away]):
        part(sys.argv[1])
    finish()
