#!/usr/bin/env python3
"""A failover across JetStream domains, the fence of the returned region, and its watchdog.

Usage: failover.py FARSHORE STOP_AT
"""
import json
import os
import pathlib
import sys

import parts
from checks import check, retry
from guards import AFTER_LOSS
from leaf_deployment import ACCOUNT, ORIGINS, Domains, require_domains
from operator_mode import write_private

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}
QUEUES = {"ORDERS": ORIGINS["ORDERS"], "MAIL": {"subjects": ["mail.>"], "retention": "workqueue"},
          "NEWS": {"subjects": ["news.>"], "retention": "interest"}}
CONSUMERS = {("MAIL", "red"): {"filter_subject": "mail.red"}, ("MAIL", "blue"): {"filter_subjects": ["mail.blue", "mail.navy"]},
             ("MAIL", "idle"): {"filter_subject": "mail.idle"}, ("NEWS", "reader"): {}}


def config_of(site, name, region="west"):
    return site.info(name, region)["config"]


def is_fenced(site, name, region="east"):
    return config_of(site, name, region).get("subjects") == [f"_FENCED.{name}.>"]


def set_subjects(site, name, region, **changes):
    """As an application's CreateOrUpdateStream does where the subjects are not reserved."""
    site.drop_reservations(region)
    config = {"name": name, "num_replicas": len(site.regions[region]), **site.origins[name], **changes}
    site.ask("STREAM.UPDATE." + name, config, region)


def stop_watchdogs(site):
    for pid in site.keepers():
        os.kill(pid, 9)


def state_folder(site, name):
    return {"XDG_STATE_HOME": os.path.join(site.dir, name)}


def take(site, stream, consumer, count, region):
    """Fetches and acknowledges so many messages. Returns their bodies."""
    client, found = site.client(ACCOUNT, region), []
    for _ in range(count):
        client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer} {client.inbox}.pull 1\r\n1\r\n")
        while not (words := client.file.readline().decode().split()) or words[0] != "MSG":
            pass
        found.append(json.loads(client.file.read(int(words[-1]) + 2)))
        client.send(f"PUB {words[3]} 0\r\n\r\n")
    client.request("$JS.API.INFO", {})  # so that the acks have arrived
    client.close()
    return found


def kill_at(site, stop_at, verb, step, **options):
    """Kills a run that has sent the step's request, and has not journaled the outcome. Each run has a state folder of its own."""
    env = state_folder(site, step)
    killer = {"LD_PRELOAD": stop_at, "FS_STOP_TEXT": f'"kind":"outcome","step":"{step}"', "FS_STOP_WHERE": "before"}
    result = site.act(verb, env={**env, **killer}, **options)
    check(f"a {verb} is killed at {step}", result["returncode"] == -9, result)
    return env


def expire_locks(site, *regions):
    for region in regions:
        site.ask("STREAM.PURGE.KV_FARSHORE_LOCK", {"filter": "$KV.FARSHORE_LOCK.lock"}, region)


def resume(site, env, *options):
    """Of the only run in that state folder."""
    (journal,) = pathlib.Path(env["XDG_STATE_HOME"], "farshore", "runs").glob("*.jsonl")
    return site.json("run", "--resume", journal.stem, *options, "--reason", "a test", env=env)


def check_origins_are_spared(plan):
    kinds = {step["id"].partition(".")[0] for step in plan["steps"]}
    check("the plan fences and deletes no origin",
          not kinds & {"fence", "erase", "remove"} and "delete-origins" not in plan["confirm"], plan)


def check_return(site, name, boundary):
    """After a failover of all streams, of which this one ended at that sequence."""
    check("each stream has its name and retention, and no mirror is left",
          {name: config_of(site, name)["retention"] for name in site.names() if "FARSHORE" not in name}
          == {name: config.get("retention", "limits") for name, config in site.origins.items()}, site.names())
    record = json.loads(site.notes()["promoted." + name])
    check("the promotion is recorded", (record["from"], record["origin"], record["seq"]) == ("east", name, boundary), record)
    check("a second failover is refused",
          retry("a refusal", lambda: "already failed over" in (site.json("plan", "failover").get("lack") or "")))
    site.bring_back("east")
    check("the watchdog fences the returned origins", retry("the fences", lambda: all(is_fenced(site, name) for name in site.origins)))
    set_subjects(site, name, "east")
    check("it fences again what an application has unfenced", retry("the fence", lambda: is_fenced(site, name)))


def renamed(farshore, stop_at):
    """The mirrors have other names than the applications use, and two runs are killed while they give a work queue its name."""
    with Domains(farshore, suffix="_M", hub="third") as site:
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_saved()
        apps.stop()
        site.wait_until_mirrored()
        boundary = site.info("ORDERS", "east")["state"]["last_seq"]
        site.lose("east")
        check_origins_are_spared(site.plan("failover", retry_on=AFTER_LOSS))
        options = {"waive": ["G13", "G23:JOBS", "G60"], "retry_on": AFTER_LOSS}
        for step in ("rename.JOBS", "unmirror.JOBS"):
            kill_at(site, stop_at, "failover", step, **options)
            expire_locks(site, "west")
        site.finish("failover", **options)
        site.point_clients("west")
        later = site.start_apps("b")
        check("unchanged applications work", later.wait_until_working())
        site.audit(apps, later)
        check("the consumer keeps its deliver policy", site.ask("CONSUMER.INFO.ORDERS.worker")["config"]["deliver_policy"] == "all")
        check_return(site, "ORDERS", boundary)


def prepare_queues(site):
    """Of the jobs, red has finished 1 and 2, and blue 4. The reader has had the news up to 2."""
    site.add_consumer("ORDERS", "late", deliver_policy="new")
    for subject, bodies in (("mail.idle", [7]), ("mail.red", [1, 2, 3]), ("mail.blue", [4]), ("mail.navy", [5]), ("news.x", [1, 2, 3])):
        site.publish(subject, bodies, "east")
    retry("the mirrors",
          lambda: site.info("MAIL" + site.suffix)["state"]["last_seq"] == 6 and site.info("NEWS" + site.suffix)["state"]["last_seq"] == 3)
    for stream, consumer, count in (("MAIL", "red", 2), ("MAIL", "blue", 1), ("NEWS", "reader", 2)):
        take(site, stream, consumer, count, "east")
    site.wait_until_saved("late", '"ack_seq":2', '"ack_seq":3', '"ack_seq":5')


def check_queues(site):
    check("the work queue has only its open jobs", site.payloads("MAIL") == ["7", "3", "5"], site.payloads("MAIL"))
    check("the interest stream has its retention, and its unread message",
          config_of(site, "NEWS")["retention"] == "interest" and take(site, "NEWS", "reader", 1, "west") == [3])
    check("a consumer of new messages keeps its policy", site.ask("CONSUMER.INFO.ORDERS.late")["config"]["deliver_policy"] == "new")
    check("each stream accepts writes", all(site.publish(subject, [9]) for subject in ("orders.x", "mail.red", "news.x")))


def open_queues(farshore, **layout):
    site = Domains(farshore, origins=QUEUES, consumers=CONSUMERS, **{**layout, "suffix": None})
    site.suffix = layout.get("suffix", "")
    for name, config in QUEUES.items():
        site.add_mirror("west", name, name + site.suffix, {**config, **({"retention": "limits"} if name == "NEWS" else {})})
    return site


def killed(farshore, stop_at):
    """Each run is killed one step later than the one before, and the next is planned afresh. The last is resumed."""
    with open_queues(farshore) as site:
        prepare_queues(site)
        site.lose("east")
        for step in ("unmirror.MAIL", "purge.MAIL.blue", "consumer.MAIL.red", "promote.MAIL", "interest.NEWS"):
            env = kill_at(site, stop_at, "failover", step, waive=["G13", "G23:*", "G60"], retry_on=AFTER_LOSS)
            expire_locks(site, "west")
        check("the last run is resumed to its end", (result := resume(site, env)).get("result") == "DONE", result)
        check_queues(site)
        check("no other mirror is left", {name for name in site.names() if "FARSHORE" not in name} == set(QUEUES), site.names())


def special_streams(farshore, _stop_at):
    """Mirrors with lower limits, a stream at its consumer limit, a stream without a mirror, and a link that was never tested."""
    origins = {"TASKS": {"subjects": ["tasks.>"], "retention": "workqueue", "max_msgs": 50, "discard": "new"},
               "FULL": {"subjects": ["full.>"], "max_consumers": 1}, "HUGE": {"subjects": ["huge.>"], "max_bytes": 4 << 20}}
    with Domains(farshore, origins=origins, consumers={("TASKS", "worker"): {}}, suffix=None) as site:
        site.suffix = ""
        for name, config in origins.items():
            site.add_mirror("west", name, name, {**config, "max_bytes": 1 << 20, "discard": "old"})
        site.add_stream(ACCOUNT, "east", "BARE", subjects=["bare.>"])
        site.add_consumer("BARE", "bare_reader")
        for subject in ("tasks.x", "full.x", "bare.x"):
            site.publish(subject, [1, 2, 3], "east")
        site.wait_until_mirrored()
        site.add_consumer("FULL", "worker")  # earlier, a single server would refuse the mirror's own consumer
        take(site, "FULL", "worker", 2, "east")
        site.wait_until_saved('"ack_seq":2')
        take(site, "TASKS", "worker", 2, "east")
        site.wait_until_saved('"first_seq":3', "bare.", "bare_reader")
        site.lose("east")
        plan = site.plan("failover", "--create-empty", "BARE", retry_on=AFTER_LOSS)
        check_origins_are_spared(plan)
        (link,) = (guard for guard in plan["guards"] if guard["id"] == "G60")
        check("a link that was never tested is a risk, which the phrase names",
              link["state"] == "WARN" and "no test of the link" in link["text"] and "G60" in plan["confirm"], plan)
        site.finish("failover", "--create-empty", "BARE", waive=["G23:TASKS", "G60"], retry_on=AFTER_LOSS)
        limits = {name: [config_of(site, name)[key] for key in ("max_bytes", "discard")] for name in origins}
        check("the streams have their origins' limits", limits == {"TASKS": [-1, "new"], "FULL": [-1, "old"], "HUGE": [4 << 20, "old"]},
              limits)
        check("the work queue has only its open job", site.payloads("TASKS") == ["3"], site.payloads("TASKS"))
        check("the last possible consumer keeps its policy and its position",
              site.ask("CONSUMER.INFO.FULL.worker")["config"]["deliver_policy"] == "all" and take(site, "FULL", "worker", 1, "west") == [3])
        site.publish("bare.x", [4])
        check("the empty stream has its consumer, and accepts writes", take(site, "BARE", "bare_reader", 1, "west") == [4])
        site.origins = {**origins, "BARE": {"subjects": ["bare.>"]}}
        check_return(site, "FULL", 3)
        check("the origin of the empty stream has kept its messages", site.payloads("BARE", "east") == ["1", "2", "3"])


def by_hand(farshore, _stop_at):
    """promote and consumers, of mirrors with other names. Then the watchdog of a machine without the journal."""
    with open_queues(farshore, suffix="_M") as site:
        prepare_queues(site)
        site.lose("east")
        for verb in ("rescue", "reopen", "reclaim", "retire", "leader"):
            check(f"{verb} is refused", "across JetStream domains" in site.json("plan", verb)["lack"])
        check("a dead region cannot be fenced", site.json("plan", "fence")["returncode"] == 2)
        site.finish("promote", "--streams", "ORDERS,MAIL", "--waive", "G23:MAIL", waive=["G60"], retry_on=AFTER_LOSS)
        site.finish("consumers", "--streams", "ORDERS,MAIL")
        check("the work queue has only its open jobs", site.payloads("MAIL_M") == ["7", "3", "5"], site.payloads("MAIL_M"))
        stop_watchdogs(site)
        site.bring_back("east")
        check("without a watchdog, the origin returns with its subjects", not is_fenced(site, "MAIL"))
        env = state_folder(site, "elsewhere")
        started = site.farshore("keep", "--detach", "east", env=env)
        check("a watchdog starts without the journal", started.returncode == 0, started)
        check("it fences the replaced origins", retry("the fences", lambda: is_fenced(site, "MAIL") and is_fenced(site, "ORDERS")))
        check("it leaves the stream that was not failed over", not is_fenced(site, "NEWS"))
        check("it can be stopped", site.farshore("keep", "--stop", "east", env=env).returncode == 0)


def stops_of(site, verb, *options):
    return {guard["id"] for guard in site.json("plan", verb, *options).get("guards", ()) if guard["state"] == "STOP"}


def unobserved(farshore, _stop_at):
    with Domains(farshore, origins=ORDERS, is_set_up=False) as site:
        site.publish("orders.x", [1, 2], "east")
        site.wait_until_mirrored()
        saved = write_private(os.path.join(site.dir, "orders.json"), json.dumps(site.info("ORDERS", "east")))
        site.lose("east")
        check("without its config, the stream stops the plan", "G7" in stops_of(site, "failover"))
        site.finish("failover", "--stream-config", saved, waive=["G4", "G25", "G60"], retry_on=AFTER_LOSS)
        check("the stream continues", site.publish("orders.x", [3])["seq"] == 3)


if __name__ == "__main__":
    chosen = parts.select([renamed, killed, special_streams, by_hand, unobserved])
    require_domains()
    for part in chosen:
        part(*sys.argv[1:3])
