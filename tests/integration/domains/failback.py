#!/usr/bin/env python3
"""Switchover, reconcile, demote and failback across JetStream domains.

Usage: failback.py FARSHORE STOP_AT [hub=east|west|third] [servers=N]
The options replace the layout of each part. The deployment is always in operator mode.
"""
import base64
import collections
import json
import pathlib
import sys
import time

import parts
from failover import CONSUMERS, QUEUES, check_queues, config_of, is_fenced, prepare_queues, set_subjects, state_folder, take
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from leaf_deployment import ORIGINS, Domains, check, other_of, require_domains
from operator_mode import retry, write_private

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


def audit(site, region, *all_apps):
    site.audit(*all_apps, region=region)
    twice = repeats(site.payloads("ORDERS", region))
    check("no order is stored twice", not twice, twice)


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
    retry("the fences", lambda: all(is_fenced(site, name) for name in site.origins), 30)


def round_trip(farshore, _stop_at, verbs=("reconcile", "demote", "switchover"), **layout):
    with add_front_steps(Domains(farshore, **layout)) as site:
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_observed()
        site.wait_for_ack_floors()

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
        lost = set(apps.ids("publish:orders.new")) - set(site.payloads("ORDERS"))
        check(f"{len(lost)} acknowledged orders are only in east", lost)
        bring_back_east(site)
        for verb in verbs[:-1]:
            site.finish(verb, retry_on=AFTER_RESTART)
            check(f"after {verb}, west has those orders", lost <= set(site.payloads("ORDERS")))
        if "demote" in verbs:
            check_roles(site, "west")
        since = time.time()
        site.finish(verbs[-1], waive=["G13", "G37:JOBS"], retry_on=AFTER_RESTART + BEFORE_MOVE)
        check("the applications work in east", apps.wait_until_working())
        check_roles(site, "east")
        audit(site, "east", apps)
        again = [key for key in delivered_since(apps, since) if key[1] not in lost]
        check("the consumers keep their positions", len(again) <= 2, again)
        values = {key: last_value(site, "KV_PREFS", "$KV.PREFS." + key) for key in ("only-east", "both")}
        check("a key that only east had is back, and a newer value stays", values == {"only-east": "1", "both": "2"}, values)
        stored = json.loads(last_value(site, "OBJ_FILES", "$O.FILES.M.dGFpbA=="))
        check("an object that only east had is back", last_value(site, "OBJ_FILES", "$O.FILES.C." + stored["nuid"]).startswith("tail-"))


def switch_over(farshore, _stop_at, **layout):
    with add_front_steps(Domains(farshore, **layout)) as site:
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_observed()
        for region in ("west", "east"):
            site.finish("switchover", waive=["G13", "G37:JOBS"], retry_on=BEFORE_MOVE)
            check(f"the applications work in {region}", apps.wait_until_working())
            check_roles(site, region)
            audit(site, region, apps)
        again = delivered_since(apps, 0)
        check("the consumers keep their positions", len(again) <= 4, again)
        later = site.start_apps("b")
        check("an application can declare its consumers as before", later.wait_until_working())


def is_observed_in_west(site):
    return any("west" in line and "orders." in line for line in last_value(site, "KV_FARSHORE_STATE", STATE_STREAMS).splitlines())


def lose_new_origin(farshore, _stop_at, **layout):
    """West dies as soon as the observer has seen the stream that a switchover opened there."""
    with add_front_steps(Domains(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}, **layout)) as site:
        site.publish("orders.x", [1, 2], "east")
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_mirrored()
        site.wait_until_observed('"ack_seq":1')
        site.finish("switchover", retry_on=BEFORE_MOVE)
        retry("the observer's copy of west's config", lambda: is_observed_in_west(site))
        site.lose("west")
        site.finish("failover", "--from", "west", waive=["G13", "G60"], retry_on=AFTER_LOSS)
        check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [2])


def expire_locks(site):
    for region in ("east", "west"):
        site.ask("STREAM.PURGE.KV_FARSHORE_LOCK", {"filter": "$KV.FARSHORE_LOCK.lock"}, region)


def open_queues(farshore, **layout):
    site = Domains(farshore, origins=QUEUES, consumers=CONSUMERS, **{**layout, "suffix": None})
    site.suffix = ""
    for name, config in QUEUES.items():
        site.add_mirror("west", name, name, {**config, **({"retention": "limits"} if name == "NEWS" else {})})
    return add_front_steps(site)


def switch_queues(farshore, _stop_at, **layout):
    with open_queues(farshore, **layout) as site:
        prepare_queues(site)
        site.finish("switchover", waive=["G13"], retry_on=BEFORE_MOVE)
        check_roles(site, "west")
        check_queues(site)
        site.finish("switchover", waive=["G13"], retry_on=BEFORE_MOVE)
        check_roles(site, "east")
        jobs = site.payloads("MAIL", "east")
        check("the work queue has only its open jobs again", jobs == ["7", "3", "5", "9"], jobs)
        check("the interest stream delivers only what was unread", take(site, "NEWS", "reader", 1, "east") == [9])


def abort_queue(farshore, stop_at, **layout):
    """A switchover of an interest stream is killed after its fence, given up, and run again."""
    with open_queues(farshore, **layout) as site:
        site.ask("CONSUMER.CREATE.NEWS.reader", {"stream_name": "NEWS", "config": {
            **site.ask("CONSUMER.INFO.NEWS.reader", region="east")["config"], "filter_subject": "news.x"}}, "east")
        for subject in ("news.x", "news.only_mirrored", "news.x"):
            site.publish(subject, [1], "east")
        retry("a gap that only the origin has",
              lambda: [site.info("NEWS", region)["state"]["messages"] for region in ("east", "west")] == [2, 3])
        site.wait_until_observed()
        before = config_of(site, "NEWS", "east")

        def kill_after_fence(folder):
            """Then lifts the retention, as a fence does that cannot read its stream. Returns a function that resumes the run."""
            env = state_folder(site, folder)
            killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": '"kind":"outcome","step":"fence.NEWS"', "FS_STOP_WHERE": "behind"}
            result = site.act("switchover", "--streams", "NEWS", env={**env, **killer}, waive=["G13", "G63"], retry_on=BEFORE_MOVE)
            check("a run is killed after the fence", result["returncode"] == -9, result)
            fenced.append(config_of(site, "NEWS", "east"))
            site.ask("STREAM.UPDATE.NEWS",
                     {**fenced[-1], "retention": "limits", "description": "farshore lifted the limits: at=1 retention=1; "}, "east")
            expire_locks(site)
            (journal,) = pathlib.Path(env["XDG_STATE_HOME"], "farshore", "runs").glob("*.jsonl")
            return lambda *options: site.json("run", "--resume", journal.stem, *options, "--reason", "a test", env=env)

        fenced = []
        result = kill_after_fence("aborted")("--abort")
        check("the origin has its subjects and its retention again", config_of(site, "NEWS", "east") == before, result)
        result = kill_after_fence("resumed")()
        check("the drain allows for consumed messages", result.get("result") == "DONE", result)
        check("the fence of a running origin changes only its subjects", {**fenced[0], "subjects": before["subjects"]} == before, fenced)


def undo_accident(farshore, _stop_at, **layout):
    with Domains(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}, **layout) as site:
        site.publish("orders.x", [1, 2], "east")
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_mirrored()
        site.wait_until_observed()
        set_subjects(site, "ORDERS", "west")
        site.publish("orders.x", [3, 4], "east")
        site.publish("orders.x", [5, 6, 7], "west")
        loser = ("--from", "west", "--streams", "ORDERS")
        retry("the alarm", lambda: site.json("status")["stream_alarms"])
        check("a stream that accepts writes is not demoted", (plan := site.json("plan", "demote", *loser))["returncode"] == 2, plan)
        site.finish("fence", *loser)
        site.finish("demote", *loser)
        check_roles(site, "east")
        wanted = [str(number) for number in range(1, 8)]
        stored = [site.payloads("ORDERS", region) for region in ("east", "west")]
        check("both regions have each message once", stored == [wanted, wanted], stored)
        check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [2])


def rename(farshore, _stop_at, **layout):
    """Without keep_names, the writes move between the two names."""
    with add_front_steps(Domains(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}, suffix="_M", **layout)) as site:
        site.publish("orders.x", [1, 2], "east")
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_mirrored()
        site.wait_until_observed('"ack_seq":1')
        refusal = site.farshore("plan", "switchover")
        check("a switchover does not rename a stream unasked", refusal.returncode == 2 and "--no-keep-names" in refusal.stdout, refusal)
        for region in ("west", "east"):
            site.finish("switchover", "--no-keep-names", waive=["G13"], retry_on=BEFORE_MOVE)
            check_roles(site, region)
        take(site, "ORDERS", "worker", 1, "east")
        site.wait_until_observed('"ack_seq":2')  # of the new consumer
        fail_over_with_tail(site, lambda: site.publish("orders.x", [3], "east"))
        site.publish("orders.x", [4])
        bring_back_east(site)
        site.finish("failback", waive=["G13"], retry_on=AFTER_RESTART)
        check_roles(site, "east")
        check("each message is stored once", site.payloads("ORDERS", "east") == ["1", "2", "4", "3"], site.payloads("ORDERS", "east"))
        check("the consumer is where it was", take(site, "ORDERS", "worker", 1, "east") == [4])


def kill_failbacks(farshore, stop_at, steps, is_resumed=False, **layout):
    """Each run is killed later than the one before, and the next has another state folder."""
    with open_queues(farshore, **layout) as site:
        prepare_queues(site)
        fail_over_with_tail(site, lambda: [site.publish(subject, [8], "east") for subject in ("orders.x", "mail.red", "news.x")])
        check_queues(site)
        bring_back_east(site)
        for step in steps:
            env = state_folder(site, step)
            killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": f'"kind":"outcome","step":"{step}"', "FS_STOP_WHERE": "before"}
            result = site.act("failback", env={**env, **killer}, waive=["G13", "G37:*", "G63"], retry_on=AFTER_RESTART)
            check(f"a run is killed at {step}", result["returncode"] == -9, result)
            expire_locks(site)
        if is_resumed:
            (journal,) = pathlib.Path(env["XDG_STATE_HOME"], "farshore", "runs").glob("*.jsonl")
            result = site.json("run", "--resume", journal.stem, "--reason", "a test", env=env)
        else:
            result = site.act("failback", env=state_folder(site, "last"), waive=["G13", "G37:*", "G63"], retry_on=AFTER_RESTART)
        check("the failback is finished", result.get("result") == "DONE", result)
        check_roles(site, "east")
        stored = {name: site.payloads(name, "east") for name in ("ORDERS", "MAIL")}
        check("each open message is stored once", stored == {"ORDERS": ["9", "8"], "MAIL": ["7", "3", "5", "9", "8"]}, stored)
        check("the interest stream delivers what was unread", take(site, "NEWS", "reader", 2, "east") == [9, 8])


PARTS = {
    "failback": (round_trip, {"verbs": ("failback",)}),
    "reconciled": (round_trip, {"verbs": ("reconcile", "failback"), "hub": "third"}),
    "demoted": (round_trip, {"hub": "west"}),
    "switchover": (switch_over, {}),
    "lost": (lose_new_origin, {}),
    "queues": (switch_queues, {}),
    "aborted": (abort_queue, {}),
    "accident": (undo_accident, {}),
    "renamed": (rename, {}),
    "killed": (kill_failbacks, {"steps": ("copy.MAIL", "remove.MAIL", "mirror.MAIL", "fence.MAIL.back", "unmirror.MAIL.back",
                                          "handover.NEWS.back", "promote.ORDERS.back", "remove.MAIL.back")}),
    "resumed": (kill_failbacks, {"steps": ("unmirror.MAIL.back",), "is_resumed": True}),
}

if __name__ == "__main__":
    chosen = parts.select(list(PARTS))
    require_domains()
    given = {key: int(value) if value.isdigit() else value for key, value in (word.split("=") for word in sys.argv[3:])}
    for part in chosen:
        PARTS[part][0](*sys.argv[1:3], **{**PARTS[part][1], **given})
