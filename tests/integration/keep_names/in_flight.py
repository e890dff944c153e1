#!/usr/bin/env python3
"""Message schedules fire once, and consumers that a pod created in the standby get their open messages, in each mode.

Usage: in_flight.py FARSHORE

The story is a failover, a reconcile and a failback.
"""
import base64
import contextlib
import json
import pathlib
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "domains"))

import parts  # noqa: E402
from checks import ApiError, check, expect, retry  # noqa: E402
from deployment import ACCOUNT, Deployment  # noqa: E402
from guards import AFTER_LOSS, AFTER_RESTART  # noqa: E402
from leaf_deployment import Domains  # noqa: E402
from servers import TERM, server_version  # noqa: E402
from shared import Cases  # noqa: E402

SCHEDULES = {"allow_msg_schedules": True, "allow_rollup_hdrs": True}
ORIGINS = {
    "REMIND": {"subjects": ["remind.>"], **SCHEDULES},
    "FEED": {"subjects": ["feed.>"]},
}
WAIVE = ["G4", "G13", "G25", "G36", "G60", "G63", "G37:*"]
DAY_S = 86400
POLICIES = {"everything": "all", "fresh": "new", "latest": "last", "states": "last_per_subject", "timed": "by_start_time"}


def publish(site, region, subject, body, headers):
    block = "NATS/1.0\r\n" + "".join(f"Nats-{name}: {value}\r\n" for name, value in headers.items()) + "\r\n"
    with site.client(ACCOUNT, region, headers=True) as client:
        client.send(f"HPUB {subject} {len(block)} {len(block) + len(body)}\r\n{block}{body}\r\n")
        client.request("$JS.API.INFO", {})


def schedule(site, stream, name, when, region="east"):
    """when is a time, or a pattern. The fired message has the name as its payload."""
    pattern = when if isinstance(when, str) else time.strftime("@at %Y-%m-%dT%H:%M:%SZ", time.gmtime(when))
    publish(site, region, f"{stream.lower()}.plan.{name}", name, {"Schedule": pattern, "Schedule-Target": stream.lower() + ".due"})


def read(site, stream, subjects, region):
    """The sorted payloads on these subjects."""
    found, seq = [], 1
    while "message" in (reply := site.request("$JS.API.STREAM.MSG.GET." + stream, {"seq": seq, "next_by_subj": subjects}, region)):
        found.append(base64.b64decode(reply["message"].get("data", "")).decode())
        seq = reply["message"]["seq"] + 1
    if reply.get("error", {}).get("err_code") != 10037:
        raise ApiError(reply)
    return sorted(found)


def promoted(site, stream):
    return stream if site.keeps_names else stream + site.suffix


def expect_fired(site, when, stream, region, names):
    subject = stream.lower().removesuffix("_mirror") + ".due"
    retry(f"the firings {when}", lambda: set(read(site, stream, subject, region)) >= set(names), 30)
    time.sleep(1)  # a server fires a due schedule within 250 ms
    fired = read(site, stream, subject, region)
    expect(f"each schedule of {stream} has fired once {when}", fired == sorted(names), fired)


def schedules_fire_once(site):
    schedule(site, "REMIND", "before", time.time())
    schedule(site, "REMIND", "cancelled", time.time() + DAY_S)
    publish(site, "east", "remind.note", "", {"Scheduler": "remind.plan.cancelled", "Schedule-Next": "purge"})
    schedule(site, "REMIND", "tomorrow", time.time() + DAY_S)
    retry("the first firing", lambda: read(site, "REMIND", "remind.due", "east"))
    yield
    schedule(site, "REMIND", "during", time.time() + 6)
    yield
    schedule(site, "REMIND", "unreplicated", time.time() + 8)
    yield
    yield
    expect_fired(site, "after the failover", promoted(site, "REMIND"), "west", ["before", "during"])
    yield
    expect_fired(site, "after the reconcile", promoted(site, "REMIND"), "west", ["before", "during", "unreplicated"])
    schedule(site, "REMIND", "late", time.time() + 20, "west")
    yield
    expect_fired(site, "after the failback", "REMIND", "east", ["before", "during", "unreplicated", "late"])
    expect("the pending schedule is still there", read(site, "REMIND", "remind.plan.*", "east") == ["tomorrow"])


def a_repeating_schedule_makes_up_one_firing(site):
    """Its mirror has no allow_rollup_hdrs, so it keeps the schedule that has fired."""
    config = {"subjects": ["tick.>"], **SCHEDULES}
    site.add_stream(ACCOUNT, "east", "TICK", **config)
    if isinstance(site, Domains):
        site.add_mirror("west", "TICK", "TICK", {})
    else:
        site.add_stream(ACCOUNT, "west", "TICK_MIRROR", mirror={"name": "TICK"})
    site.publish("tick.first", ["x"], "east")
    retry("the mirror's start", lambda: site.info("TICK" + site.suffix)["state"]["messages"])
    schedule(site, "TICK", "before", time.time() + 3)
    retry("the first firing", lambda: read(site, "TICK", "tick.due", "east"))
    site.wait_until_saved("tick.")
    yield ["G33:TICK"]
    schedule(site, "TICK", "often", "@every 6s")
    retry("the schedule in the mirror", lambda: read(site, "TICK" + site.suffix, "tick.plan.*", "west") == ["before", "often"], 20)
    yield
    due = time.time() + 7
    yield
    time.sleep(max(0, due - time.time()))
    result = yield
    texts = [line.get("text") or "" for line in result["lines"]]
    expect("the run publishes the missed firing", any("restarted: 1; missed firings published: 1" in text for text in texts), texts)
    retry("the next firing", lambda: read(site, promoted(site, "TICK"), "tick.due", "west").count("often") >= 2, 30)
    expect("the ended schedule has not fired again", read(site, promoted(site, "TICK"), "tick.due", "west").count("before") == 1)
    yield
    yield
    fired = read(site, "TICK", "tick.due", "east")
    retry("a firing after the failback", lambda: len(read(site, "TICK", "tick.due", "east")) > len(fired), 30)


def a_queue_fires_its_delayed_jobs(site):
    site.add_pair("LATER", {"subjects": ["later.>"], "retention": "workqueue", **SCHEDULES},
                  {("LATER", "runner"): {"filter_subject": "later.due"}})
    site.wait_until_saved("later.due")
    yield ["G23:LATER", "G33:LATER"]
    names = [f"job{number}" for number in range(150)]
    due = time.time() + 12
    for name in names:
        schedule(site, "LATER", name, due)
    retry("the schedules in the mirror", lambda: site.info("LATER" + site.suffix)["state"]["messages"] == len(names))
    yield
    yield
    yield
    expect_fired(site, "after the failover", "LATER", "west", names)


def fetch(site, stream, consumer, region, count, acks=True):
    """The numbers in the next messages."""
    found = []
    with site.client(ACCOUNT, region, headers=True) as client:
        client.send(f"SUB got.{consumer} 99\r\n")
        body = json.dumps({"batch": count, "expires": 10**9})
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer} got.{consumer} {len(body)}\r\n{body}\r\n")
        while len(found) < count and (words := client.file.readline().split())[0] != b"HMSG":
            if words[0] == b"MSG":
                found.append(int(client.file.read(int(words[-1]) + 2)))
                client.send(f"PUB {words[3].decode()} 0\r\n\r\n" * acks)
        client.request("$JS.API.INFO", {})
    return found


def consume(site, found):
    """Pulls until it has 10 messages. Like a library's loop, it ends at "Consumer Deleted", and pulls again after silence."""
    body = json.dumps({"batch": 10, "expires": 3 * 10**9})
    until = time.time() + 120
    while len(found) < 10 and time.time() < until:
        with site.client(ACCOUNT, "west", headers=True) as client, contextlib.suppress(TimeoutError):
            client.socket.settimeout(4)
            client.send(f"SUB loop 99\r\nPUB $JS.API.CONSUMER.MSG.NEXT.FEED.looping loop {len(body)}\r\n{body}\r\n")
            while b" 408 " not in (line := client.file.readline()):
                if b"Consumer Deleted" in line or not line:
                    return
                if line.startswith(b"MSG"):
                    found.append(int(client.file.readline()))


def consumer_config(name):
    start = {"opt_start_time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 1))}
    return {"deliver_policy": POLICIES.get(name, "new"), "filter_subject": "feed.>", **(start if name == "timed" else {})}


def declared_consumers_get_their_open_messages(site):
    """The pods find the mirror. One of them is pulling during the run."""
    for name in (*POLICIES, "looping"):
        site.add_consumer("FEED", name, **consumer_config(name))
    site.publish("feed.a", range(1, 31), "east")
    for name in (*POLICIES, "looping"):
        check(f"{name} finishes 20 messages", fetch(site, "FEED", name, "east", 20) == list(range(1, 21)))
    site.wait_until_saved()
    yield
    yield
    yield
    mirror = "FEED" + site.suffix
    for name in (*POLICIES, *["looping"] * (mirror == "FEED")):
        site.ask(f"CONSUMER.DURABLE.CREATE.{mirror}.{name}",
                 {"stream_name": mirror, "config": {"durable_name": name, "ack_policy": "explicit", **consumer_config(name)}})
    if mirror == "FEED":
        looped = []
        loop = threading.Thread(target=consume, args=(site, looped), daemon=True)
        loop.start()
        retry("a waiting pull request", lambda: site.ask("CONSUMER.INFO.FEED.looping")["num_waiting"], 10)
    yield
    for name in POLICIES:
        got = fetch(site, promoted(site, "FEED"), name, "west", 40)
        expect(f"the consumer with the policy {POLICIES[name]} gets exactly its open messages", got == list(range(21, 31)), got)
    if mirror == "FEED":
        loop.join()
        expect("the running loop goes on, and gets its open messages", looped == list(range(21, 31)), looped)


def finished_messages_are_counted(site):
    site.add_consumer("REMIND", "sender", filter_subject="remind.mail", ack_wait=3600 * 10**9)
    site.publish("remind.mail", range(6), "east")
    site.publish("remind.other", range(3), "east")
    site.publish("remind.mail", [6], "east")
    for count, acks in ((2, True), (1, False), (4, True)):
        fetch(site, "REMIND", "sender", "east", count, acks)
    retry("the observer's count", lambda: any(line.get("open_deliveries") == 5 for line in site.stored_lines("consumers")))
    expect("check counts the finished messages", "up to 4 finished messages" in json.dumps(site.checks()["retention"]))
    yield
    yield
    yield
    plan = site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART)
    expect("the plan counts them", any("up to 4 finished messages" in row["text"] for row in plan["guards"]), plan["guards"])


def stop_replication(site):
    if isinstance(site, Domains):
        site.stall_link()
    else:
        site.kill("west", TERM)
        site.wait_for_meta_leader()


def lose_east(site):
    if isinstance(site, Domains):
        site.lose("east")
    else:
        retry("the tail mirror", lambda: "REMIND_TAIL" not in site.ask("STREAM.NAMES", region="east")["streams"]
              or "unreplicated" in read(site, "REMIND_TAIL", ">", "east"))
        site.kill("east", TERM)
        site.start("west")
        site.wait_for_meta_leader()


def bring_back(site):
    if isinstance(site, Domains):
        site.heal_link()
        site.bring_back("east")
    else:
        site.start("east")
        site.wait_for_meta_leader()
    retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))


def play(site, keeps_names, *more):
    site.keeps_names = keeps_names
    with Cases(site, declared_consumers_get_their_open_messages, schedules_fire_once, a_repeating_schedule_makes_up_one_firing,
               *more) as cases:
        cases.resume()
        site.wait_until_mirrored()
        stop_replication(site)
        cases.resume()
        lose_east(site)
        cases.resume()
        cases.resume(site.finish("failover", waive=WAIVE + cases.waive, retry_on=AFTER_LOSS + AFTER_RESTART))
        bring_back(site)
        site.finish("reconcile", waive=WAIVE, retry_on=AFTER_RESTART)
        cases.resume()
        site.finish("failback", waive=WAIVE, retry_on=AFTER_RESTART + ("G27",))
        cases.resume()


def names_kept(farshore):
    with Deployment(farshore, origins=ORIGINS) as site:
        play(site, True, a_queue_fires_its_delayed_jobs, finished_messages_are_counted)


def names_not_kept(farshore):
    with Deployment(farshore, origins=ORIGINS, has_tails=False, keeps_names=False) as site:
        play(site, False)


class ScheduledDomains(Domains):
    def add_mirror(self, region, origin, name, config):
        super().add_mirror(region, origin, name, {**config, "allow_msg_schedules": False})


def domains(farshore):
    with ScheduledDomains(farshore, origins=ORIGINS) as site:
        play(site, True)


if __name__ == "__main__":
    for part in parts.select([names_kept, names_not_kept, domains]):
        if server_version() < (2, 15):
            parts.skip("mirrors copy message schedules from nats-server 2.15 on")
        part(sys.argv[1])
