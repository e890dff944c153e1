#!/usr/bin/env python3
"""Switchover, reconcile, demote and failback across JetStream domains.

Usage: failback.py FARSHORE STOP_AT
"""
import base64
import collections
import json
import sys
import time

import parts
from checks import check, retry
from failover import (
    ORDERS,
    check_queues,
    config_of,
    expire_locks,
    is_fenced,
    kill_at,
    open_queues,
    prepare_queues,
    resume,
    state_folder,
    take,
)
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import Domains, other_of, require_domains
from operator_mode import write_private

STATE_STREAMS = "$KV.FARSHORE_STATE.streams"


def add_front_steps(site):
    """A custom step changes the clients' address, as DNS would."""
    command = ["sh", "-c", 'printf %s "$1" > "$0.step" && mv "$0.step" "$0"', site.front_file, "{to}"]
    steps = {"steps": [{"name": "front", "undo": "point the clients back", "command": command}]}
    write_private(site.config, json.dumps({**site.settings, "switchover": steps, "failback": steps}))
    return site


def name_in(site, name, region):
    return name + site.suffix if region == "west" and name + site.suffix in site.names() else name


def check_roles(site, writer):
    """Each stream accepts writes in this region, and its mirror in the other one follows it."""
    reader = other_of(writer)
    for name, wanted in site.origins.items():
        origin, mirror = name_in(site, name, writer), name_in(site, name, reader)
        config, copy = config_of(site, origin, writer), config_of(site, mirror, reader)
        check(f"{origin} has its settings in {writer}", "mirror" not in config and all(
            value.items() <= config[key].items() if key == "metadata" else config[key] == value for key, value in wanted.items()), config)
        check(f"{mirror} is its mirror in {reader}", copy.get("mirror", {}).get("name") == origin and not copy.get("subjects")
              and "farshore.promoted" not in copy.get("metadata", {}), copy)
        last = site.info(origin, writer)["state"]["last_seq"]
        if wanted.get("retention", "limits") == "limits":
            retry(f"the mirror of {name}", lambda mirror=mirror, last=last: site.info(mirror, reader)["state"]["last_seq"] >= last)


def repeats(values):
    return [value for value, count in collections.Counter(values).items() if count > 1]


def delivered_since(apps, since):
    """Deliveries that repeat an earlier one, from this time on."""
    seen, again = set(), []
    for line in apps.results():
        if line["client"].startswith("consume:") and "error" not in line:
            key = (line["client"], line["id"])
            again += [key] * (key in seen and line["at"] > since)
            seen.add(key)
    return again


def last_value(site, stream, subject):
    return base64.b64decode(site.ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject}, "east")["message"]["data"]).decode()


def fail_over_with_tail(site, write_tail):
    """East dies with messages that west never got, and returns with all its servers at once."""
    site.stall_link()
    write_tail()
    site.lose("east")
    site.finish("failover", waive=["G23:*", "G60"], retry_on=AFTER_LOSS)
    site.heal_link()  # not earlier, or the relay would still deliver what it holds
    site.point_clients("west")


def bring_back_east(site):
    site.bring_back("east")
    retry("the fences", lambda: all(is_fenced(site, name) for name in site.origins))


def demoted(farshore, _stop_at):
    """The steps of a failback as three runs, under applications. East has the only copy of some orders, a key and an object."""
    with add_front_steps(Domains(farshore, hub="west")) as site:
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_saved()

        def write_tail():
            site.publish("$KV.PREFS.only-east", [1], "east")
            site.publish("$KV.PREFS.both", [1], "east")
            site.publish("jobs.mail", [7001], "east")
            once = site.start_apps("tail", ["object:FILES"])
            once.wait_until_working()
            once.stop()
            time.sleep(1)
        fail_over_with_tail(site, write_tail)
        check("the applications work in west", apps.wait_until_working())
        site.publish("$KV.PREFS.both", [2])
        tail = set(apps.ids("publish:orders.new")) - set(site.payloads("ORDERS"))
        check(f"{len(tail)} acknowledged orders are only in east", tail)
        bring_back_east(site)
        for verb in ("reconcile", "demote"):
            site.finish(verb, retry_on=AFTER_RESTART)
            check(f"after {verb}, west has those orders", tail <= set(site.payloads("ORDERS")))
        check_roles(site, "west")
        since = time.time()
        site.finish("switchover", waive=["G13", "G37:JOBS"])
        check("the applications work in east", apps.wait_until_working())
        check_roles(site, "east")
        site.audit(apps, region="east")
        check("no order is stored twice", not (twice := repeats(site.payloads("ORDERS", "east"))), twice)
        again = [key for key in delivered_since(apps, since) if key[1] not in tail]
        check("the consumers keep their positions", len(again) <= 2, again)
        values = {key: last_value(site, "KV_PREFS", "$KV.PREFS." + key) for key in ("only-east", "both")}
        check("a key that only east had is back, and a newer value stays", values == {"only-east": "1", "both": "2"}, values)
        stored = json.loads(last_value(site, "OBJ_FILES", "$O.FILES.M.dGFpbA=="))
        check("an object that only east had is back", last_value(site, "OBJ_FILES", "$O.FILES.C." + stored["nuid"]).startswith("tail-"))


def is_observed_in_west(site):
    return any("west" in line and "orders." in line for line in last_value(site, "KV_FARSHORE_STATE", STATE_STREAMS).splitlines())


def lost(farshore, _stop_at):
    """West dies as soon as the observer has seen the stream that a switchover opened there, so its write rate may be unknown (G4)."""
    with add_front_steps(Domains(farshore, origins=ORDERS)) as site:
        site.publish("orders.x", [1, 2], "east")
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_mirrored()
        site.wait_until_saved('"ack_seq":1')
        site.finish("switchover")
        retry("the observer's copy of west's config", lambda: is_observed_in_west(site))
        site.lose("west")
        site.finish("failover", "--from", "west", waive=["G4", "G13", "G60"], retry_on=AFTER_LOSS)
        check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [2])


def queues(farshore, _stop_at):
    with add_front_steps(open_queues(farshore)) as site:
        prepare_queues(site)
        site.finish("switchover", waive=["G13"])
        check_roles(site, "west")
        check_queues(site)
        site.finish("switchover", waive=["G13"])
        check_roles(site, "east")
        jobs = site.payloads("MAIL", "east")
        check("the work queue has only its open jobs again", jobs == ["7", "3", "5", "9"], jobs)
        check("the interest stream delivers only what was unread", take(site, "NEWS", "reader", 1, "east") == [9])


def aborted(farshore, stop_at):
    """A switchover of an interest stream is killed after its fence, given up, and run again."""
    with add_front_steps(open_queues(farshore)) as site:
        site.ask("CONSUMER.CREATE.NEWS.reader", {"stream_name": "NEWS", "config": {
            **site.ask("CONSUMER.INFO.NEWS.reader", region="east")["config"], "filter_subject": "news.x"}}, "east")
        site.publish("news.x", [1], "east")
        retry("the mirror's consumer, whose interest keeps the next message", lambda: site.info("NEWS")["state"]["messages"] == 1)
        for subject in ("news.only_mirrored", "news.x"):
            site.publish(subject, [1], "east")
        retry("a gap that only the origin has",
              lambda: [site.info("NEWS", region)["state"]["messages"] for region in ("east", "west")] == [2, 3])
        site.wait_until_saved()
        before = config_of(site, "NEWS", "east")

        def kill_after_fence(folder):
            """Then lifts the retention, as a fence does that cannot read its stream. Returns the run's environment."""
            env = state_folder(site, folder)
            killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": '"kind":"outcome","step":"fence.NEWS"', "FS_STOP_WHERE": "behind"}
            result = site.act("switchover", "--streams", "NEWS", env={**env, **killer}, waive=["G13", "G63"])
            check("a run is killed after the fence", result["returncode"] == -9, result)
            fenced.append(config_of(site, "NEWS", "east"))
            site.ask("STREAM.UPDATE.NEWS",
                     {**fenced[-1], "retention": "limits", "description": "farshore lifted the limits: at=1 retention=1; "}, "east")
            expire_locks(site, "east", "west")
            return env

        fenced = []
        result = resume(site, kill_after_fence("aborted"), "--abort")
        check("the origin has its subjects and its retention again", config_of(site, "NEWS", "east") == before, result)
        result = resume(site, kill_after_fence("resumed"))
        check("the drain allows for consumed messages", result.get("result") == "DONE", result)
        check("the fence of a running origin changes only its subjects", {**fenced[0], "subjects": before["subjects"]} == before, fenced)


def renamed(farshore, _stop_at):
    """Without keep_names, the writes move between the two names."""
    with add_front_steps(Domains(farshore, origins=ORDERS, suffix="_M", hub="third")) as site:
        site.publish("orders.x", [1, 2], "east")
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_mirrored()
        site.wait_until_saved('"ack_seq":1')
        refusal = site.farshore("plan", "switchover")
        check("a switchover does not rename a stream unasked", refusal.returncode == 2 and "--no-keep-names" in refusal.stdout, refusal)
        for region in ("west", "east"):
            site.finish("switchover", "--no-keep-names", waive=["G13"])
            check_roles(site, region)
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_saved('"ack_seq":2')  # of the new consumer
        fail_over_with_tail(site, lambda: site.publish("orders.x", [3], "east"))
        site.publish("orders.x", [4])
        bring_back_east(site)
        site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
        check_roles(site, "east")
        check("each message is stored once", site.payloads("ORDERS", "east") == ["1", "2", "4", "3"], site.payloads("ORDERS", "east"))
        check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [4])


def kill_failbacks(farshore, stop_at, steps, is_resumed):
    """Each run is killed later than the one before, and the next is planned afresh."""
    with add_front_steps(open_queues(farshore)) as site:
        prepare_queues(site)
        fail_over_with_tail(site, lambda: [site.publish(subject, [8], "east") for subject in ("orders.x", "mail.red", "news.x")])
        check_queues(site)
        bring_back_east(site)
        options = {"waive": ["G13", "G37:*", "G63"], "retry_on": AFTER_RESTART}
        for step in steps:
            env = kill_at(site, stop_at, "failback", step, **options)
            expire_locks(site, "east", "west")
        result = resume(site, env) if is_resumed else site.act("failback", env=state_folder(site, "last"), **options)
        check("the failback is finished", result.get("result") == "DONE", result)
        check_roles(site, "east")
        stored = {name: site.payloads(name, "east") for name in ("ORDERS", "MAIL")}
        check("each open message is stored once", stored == {"ORDERS": ["9", "8"], "MAIL": ["7", "3", "5", "9", "8"]}, stored)
        check("the interest stream delivers what was unread", take(site, "NEWS", "reader", 2, "east") == [9, 8])


def killed(farshore, stop_at):
    kill_failbacks(farshore, stop_at, ("copy.MAIL", "remove.MAIL", "mirror.MAIL", "fence.MAIL.back", "unmirror.MAIL.back",
                                       "handover.NEWS.back", "promote.ORDERS.back", "remove.MAIL.back"), is_resumed=False)


def resumed(farshore, stop_at):
    kill_failbacks(farshore, stop_at, ("unmirror.MAIL.back",), is_resumed=True)


if __name__ == "__main__":
    chosen = parts.select([demoted, lost, queues, aborted, renamed, killed, resumed])
    require_domains()
    for part in chosen:
        part(*sys.argv[1:3])
