#!/usr/bin/env python3
"""The pull loops of async-nats end at a refused request, and those of nats-jetstream have no timer. No run ends or forgets one.

evacuated    Idle and busy loops, on a work queue, and on a consumer with one replica. No message comes twice.
failed_over  Loops without a timer, alone and beside another client. Other loops pull while their consumers may not deliver yet.
left_alone   The observer subscribes to an account's pull requests only while that has a client which may lack a timer.

Usage: fragile_loops.py FARSHORE STOP_AT
"""
import base64
import collections
import sys
import time

import parts
from checks import check, retry
from clients import find_ended, find_libraries, list_commands
from deployment import ACCOUNT, ORIGINS, Apps
from evacuate import PAIR, WAIVE, Sick
from guards import AFTER_LOSS
from on_call import DONE, Hold, Incident
from servers import server_version

BACKLOG = 4000  # 45 s of work for consume-slowly


def start(site, language, clients):
    apps = Apps(site, language, clients, list_commands(site, find_libraries())[language], ("west",))
    site.children.append(apps.process)
    return apps


def check_received(all_apps, durables, text):
    """Some client of each consumer receives the message, and no loop has ended."""
    def find_missing():
        return set(durables) - {line["client"].rpartition(":")[2] for apps in all_apps for line in apps.results() if line["id"] == text}

    deadline = time.time() + 90
    while find_missing() and not any(map(find_ended, all_apps)) and time.time() < deadline:
        time.sleep(1)
    check("no loop has ended", not any(map(find_ended, all_apps)), [find_ended(apps) for apps in all_apps])
    check(f"each consumer delivers the message {text!r}", not find_missing(), find_missing())


def evacuated(*programs):
    with Sick(*programs, origins=PAIR) as site:
        site.add_consumer("ORDERS", "single", num_replicas=1, filter_subject="orders.new")
        for name in ("idle", "one"):
            site.add_consumer("ORDERS", name, filter_subject="orders.new")
        rust = start(site, "rust", ["consume:ORDERS:idle", "consume-one:ORDERS:one", "consume:ORDERS:single", "consume:JOBS:runner",
                                    "consume-slowly:ORDERS:worker"])
        all_apps, durables = [rust, start(site, "core", ["consume:ORDERS:python"])], ["idle", "one", "single", "runner", "worker", "python"]

        def check_served(text):
            for subject in ("orders.new", "jobs.mail"):
                site.publish(subject, [text])
            check_received(all_apps, durables, f'"{text}"')

        check_served("before")
        site.wait_until_saved(*durables)
        site.fill("orders.old", BACKLOG, 16)
        site.wait_until_mirrored()
        site.finish("evacuate", waive=WAIVE, retry_on=("G27",))
        check("the busy loop had work left at the end of the run", len(rust.ids("consume-slowly:ORDERS:worker")) < BACKLOG)
        check_served("after")
        errors = [line for line in rust.results() if "error" in line and not line["client"].endswith(":single")]
        check("the loops are woken before they miss a heartbeat", not errors, errors)
        counts = collections.Counter(line["client"] for line in rust.results() if "error" not in line)
        check("no message comes twice", counts == {name: 2 + BACKLOG * ("slowly" in name) for name in rust.clients}, counts)
        single = site.ask("CONSUMER.INFO.ORDERS.single")
        check("the consumers have their own configs", single["config"]["num_replicas"] == 1 and not single.get("paused"), single)


def read_sampled(site):
    with site.client(ACCOUNT, "west") as client:
        replies = [client.request("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": f"$KV.FARSHORE_STATE.pulls.sampled-{shard}"})
                   for shard in range(64)]
    return b"".join(base64.b64decode((reply or {}).get("message", {}).get("data", "")) for reply in replies).decode()


def is_sampled(site, durable):
    found = site.monitor("west-n1", f"subsz?subs=1&test=$JS.API.CONSUMER.MSG.NEXT.ORDERS.{durable}")
    return any("MSG.NEXT" in row["subject"] for row in found.get("subscriptions_list", ()))


def failed_over(*programs):
    """With message TTLs, the consumers of the copy deliver nothing until it is complete."""
    with Incident(*programs, servers=1, origins={"ORDERS": {**ORIGINS["ORDERS"], "allow_msg_ttl": True}}) as site:
        durables = ["alone", "shared", "eager"]
        for name in durables:
            site.add_consumer("ORDERS", name)
        site.wait_until_saved(*durables)
        python = start(site, "core", ["consume:ORDERS:alone", "consume:ORDERS:shared"])
        rust = start(site, "rust", ["consume-5s:ORDERS:shared", "consume-5s:ORDERS:eager"])
        site.publish("orders.new", ["before"])
        check_received([python, rust], durables, '"before"')
        retry("the sample of both loops without heartbeats", lambda: time.sleep(1) or read_sampled(site).count("no_heartbeat") == 2, 60)
        check("it has no other client", "eager" not in read_sampled(site))
        check("a missing consumer still has no responders", is_sampled(site, "alone") and not is_sampled(site, "missing"))

        site.lose_primary()
        hold = Hold(site, "drain.ORDERS_MIRROR")
        run = site.machine().begin("failover", waive=["G23:*"], retry_on=AFTER_LOSS, hold=hold)
        retry("a request for a consumer of the copy", lambda: find_ended(rust) or site.ask("CONSUMER.INFO.ORDERS.eager")["num_waiting"], 30)
        hold.release()
        check("the run is DONE", run.wait().code == DONE, run.text)
        site.publish("orders.new", ["after"])
        check_received([python, rust], durables, '"after"')
        rust.stop()
        site.publish("orders.new", [*range(350), "last"])  # more than three of its batches
        check_received([python], ["alone", "shared"], '"last"')


def left_alone(*programs):
    with Incident(*programs, servers=1, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
        rust = start(site, "rust", ["consume:ORDERS:worker"])
        retry("the sampling", lambda: time.sleep(1) or is_sampled(site, "worker"), 40)
        site.link.close()  # the test's own connection names no library
        retry("the end of the sampling", lambda: time.sleep(1) or not is_sampled(site, "worker"), 90)
        python = start(site, "core", ["consume:ORDERS:worker"])
        retry("the sampling for Python", lambda: time.sleep(1) or is_sampled(site, "worker"), 40)
        check("no loop has ended", not find_ended(rust) and not find_ended(python))


if __name__ == "__main__":
    chosen = parts.select([evacuated, failed_over, left_alone])
    find_libraries()  # or skip
    if server_version() < (2, 15):
        print("two regions of three need nats-server 2.15: skipped")
        sys.exit(77)
    for part in chosen:
        part(*sys.argv[1:])
