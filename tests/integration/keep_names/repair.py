#!/usr/bin/env python3
"""Copies follow their origins: `check` reports a changed limit, a purge and a delete, and `repair` repeats them.

usage: repair.py FARSHORE
"""
import glob
import json
import os
import pathlib
import shutil
import signal
import sys
import threading
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from operator_mode import write_private

PLAIN = {"EVENTS": {"subjects": ["events.>"]}}
TAIL = "FARSHORE_TAIL_"


def findings(site, name):
    """The items of one check that are not GO, as one text."""
    (found,) = (row for row in site.json("check")["checks"] if row["id"] == name)
    return "\n".join(f"{item['name']}: {item['evidence']}" for item in found["items"] if item["result"] != "GO")


def lack(site, *options):
    return site.json("plan", "repair", *options).get("lack") or ""


def update(site, stream, **members):
    site.ask("STREAM.UPDATE." + stream, {**site.info(stream)["config"], **members})


def configure(site, **copies):
    with open(site.config, encoding="utf-8") as file:
        config = json.load(file)
    os.unlink(site.config)
    write_private(site.config, json.dumps({**config, "copies": copies}))


def count(site, stream):
    return site.info(stream)["state"]["messages"]


def texts(site, stream):
    return list(map(json.loads, site.payloads(stream)))


def await_copies(site):
    site.wait_until_mirrored()
    for name in site.origins:
        retry("the tail mirror", lambda name=name: count(site, TAIL + name) >= count(site, name))


def check_under_load(site):
    """Limits that drop messages all the time are no difference, between copies or between replicas."""
    for name, config in {"AGED": {"subjects": ["aged"], "max_age": 2 * 10**9}, "RING": {"subjects": ["ring"], "max_msgs": 50}}.items():
        site.add_pair(name, config, {})
    retry("the new tail mirrors", lambda: site.farshore("setup", "--yes", "--tail-mirrors").returncode == 0)
    site.finish("repair")
    is_over = threading.Event()

    def write():
        client = site.client(ACCOUNT, "east")
        while not is_over.wait(0.01):
            for subject in ("aged", "ring", "$KV.PREFS.a", "$KV.PREFS.b"):
                client.request(subject, 1)
        client.close()

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(3):
            found = findings(site, "copies") + findings(site, "replicas")
            check("no false alarm", not found and "nothing to repair" in (found := lack(site)), found)
    finally:
        is_over.set()
        writer.join()


def erased_data_stays_erased(farshore):
    with Deployment(farshore, servers=2, origins={name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS")}) as site:
        update(site, "KV_PREFS_MIRROR", deny_delete=True)
        for _ in range(3):
            site.publish("orders.ana", ["secret"] * 100, "east")
            site.publish("orders.bob", ["kept"], "east")
        site.publish("orders.bob", ["wrong", "kept"], "east")
        site.publish("$KV.PREFS.theme", range(1, 9), "east")
        site.publish("$KV.PREFS.card", ["secret"], "east")
        site.publish("$KV.PREFS.theme", [9], "east")
        await_copies(site)
        check("KV history is no erasure", site.plan("repair")["erases"] == 0)
        site.ask("STREAM.PURGE.ORDERS", {"filter": "orders.ana"})
        site.ask("STREAM.MSG.DELETE.ORDERS", {"seq": 304})
        site.ask("STREAM.PURGE.KV_PREFS", {"filter": "$KV.PREFS.card"})
        update(site, "KV_PREFS", max_msgs_per_subject=2)
        found = findings(site, "copies")
        check("check reports the limits and the removed messages",
              all(part in found for part in ("max_age unlimited instead of 3d", "at least 301 messages", "subject 5 instead of 2", TAIL)),
              found)
        done = site.farshore("setup", "--yes")
        check("setup shows them, and erases nothing",
              done.returncode == 0 and "ORDERS_MIRROR differs" in done.stdout and count(site, "ORDERS_MIRROR") == 305, done)
        done = site.farshore("setup", "--repair", "--yes")
        check("nor does --repair without --max-erase",
              done.returncode == 2 and "--max-erase" in done.stdout and count(site, "ORDERS_MIRROR") == 305, done)
        plan = site.plan("repair")
        check("the phrase has the number", plan["confirm"] == "repair west 2 erase-up-to 305", plan)
        done = site.farshore("plan", "repair")
        check("the plan says what is lost", "305 removed messages" in done.stdout and "--max-erase 305" in done.stdout, done)
        refused = site.json("run", "repair", "--confirm", "repair west 2", "--reason", "a test")
        check("a run without that number is refused", refused["result"] == "REFUSED", refused)
        site.finish("repair")
        for stream in ("ORDERS_MIRROR", TAIL + "ORDERS"):
            check(f"{stream} has exactly the origin's messages", texts(site, stream) == ["kept"] * 4, texts(site, stream))
        check("so has the bucket's mirror", texts(site, "KV_PREFS_MIRROR") == [8, 9], texts(site, "KV_PREFS_MIRROR"))
        check("and its tail mirror lacks the purged key", "secret" not in texts(site, TAIL + "KV_PREFS"))
        check("nothing differs", not (found := findings(site, "copies")) and "nothing to repair" in lack(site), found)
        check_under_load(site)
        site.publish("orders.bob", ["later"], "east")
        await_copies(site)
        site.wait_until_saved('max_msgs_per_subject\\":2', "AGED", "RING")
        site.lose("east")
        check("a dead origin's mirror is left alone", site.json("plan", "repair")["returncode"] in (2, 3))
        site.finish("failover", retry_on=AFTER_LOSS)
        check("the failover brings nothing back", texts(site, "ORDERS") == ["kept"] * 4 + ["later"], texts(site, "ORDERS"))


def check_observer(site):
    site.publish("events.a", range(1, 11), "east")
    await_copies(site)
    configure(site, repair_interval="5s", repair_max_erase=2)
    observer = site.spawn("observe")
    site.ask("STREAM.MSG.DELETE.EVENTS", {"seq": 4})
    update(site, "EVENTS", max_msgs=1000)
    retry("the observer's repair", lambda: site.info("EVENTS_MIRROR")["config"]["max_msgs"] == 1000)
    check("the observer repeats a delete", count(site, "EVENTS_MIRROR") == count(site, TAIL + "EVENTS") == 9)
    site.ask("STREAM.PURGE.EVENTS")

    def is_logged():
        with open(observer.log, encoding="utf-8") as file:
            return "exceed --max-erase" in file.read()

    retry("the observer's warning", is_logged)
    check("but no purge above its limit", count(site, "EVENTS_MIRROR") == 9)
    observer.terminate()
    observer.wait()
    done = site.farshore("setup", "--repair", "--yes", "--max-erase", "9")
    check("which setup repeats on request",
          done.returncode == 0 and count(site, "EVENTS_MIRROR") == count(site, TAIL + "EVENTS") == 0, done)


def check_raised_limit(site):
    """The observer needs no setting for that, and erases nothing."""
    site.add_pair("RAISED", {"subjects": ["raised"], "max_msgs": 100}, {})
    update(site, "RAISED_MIRROR", max_msgs=100, metadata={"farshore.auto": "true"})
    site.publish("raised", range(5), "east")
    retry("the mirror's messages", lambda: count(site, "RAISED_MIRROR") == 5)
    site.ask("STREAM.PURGE.RAISED", {"keep": 2})
    configure(site)
    observer = site.spawn("observe")
    update(site, "RAISED", max_msgs=1000)
    retry("the mirror's raised limit", lambda: site.info("RAISED_MIRROR")["config"]["max_msgs"] == 1000, 60)
    check("the mirror keeps the purged messages", count(site, "RAISED_MIRROR") == 5, site.info("RAISED_MIRROR"))
    observer.terminate()
    observer.wait()
    for name in ("RAISED_MIRROR", "RAISED"):
        site.ask("STREAM.DELETE." + name)


def check_single_deletes(site):
    """The observer overwrites a single delete at once, and leaves a larger removal alone."""
    def is_on_disk():
        blocks = glob.glob(f"{site.dir}/**/streams/SECRET_MIRROR/msgs/*.blk", recursive=True)
        return any(b"the-password" in pathlib.Path(block).read_bytes() for block in blocks)

    site.add_pair("SECRET", {"subjects": ["secret.>"]}, {})
    update(site, "SECRET_MIRROR", metadata={"farshore.auto": "true"})
    observer = site.spawn("observe")
    site.publish("secret.a", ["first", "the-password"], "east")
    site.publish("secret.b", range(20), "east")
    site.publish("secret.a", ["last"], "east")
    retry("the password on the mirror's disk", is_on_disk)
    time.sleep(15)  # an observer that has just started trusts no removal
    site.ask("STREAM.MSG.DELETE.SECRET", {"seq": 2})
    retry("a mirror without the password", lambda: count(site, "SECRET_MIRROR") == 22 and not is_on_disk(), 30)
    site.ask("STREAM.PURGE.SECRET", {"filter": "secret.b"})
    time.sleep(25)
    check("a larger removal stays in the mirror", count(site, "SECRET_MIRROR") == 22)
    observer.terminate()
    observer.wait()
    for name in ("SECRET_MIRROR", "SECRET"):
        site.ask("STREAM.DELETE." + name)


def check_refusals(site):
    origins = {name: {"subjects": [name.lower()]} for name in ("AGAIN", "DENIED", "ARCHIVED", "WIPED")}
    for name, config in {**origins, "JOBS": ORIGINS["JOBS"]}.items():
        site.add_pair(name, config, {})
    site.origins = origins
    for name in origins:
        site.publish(name.lower(), range(1, 6), "east")
    site.wait_until_mirrored()
    update(site, "DENIED_MIRROR", deny_delete=True, deny_purge=True)
    site.ask("STREAM.DELETE.AGAIN")
    site.add_stream(ACCOUNT, "east", "AGAIN", **origins["AGAIN"])
    site.publish("again", range(1, 9), "east")
    for name in ("AGAIN", "DENIED", "ARCHIVED"):
        site.ask("STREAM.PURGE." + name)
    for name, options, reason in (("AGAIN", (), "recreated"), ("DENIED", (), "denies deletes and purges"),
                                  ("JOBS", (), "mirrors of queues"),
                                  ("ARCHIVED", ("--max-erase", "4"), "exceed --max-erase")):
        check(f"{name}: {reason}", reason in (found := lack(site, "--streams", name, *options)), found)
    check("a whole purge is planned", site.plan("repair", "--streams", "ARCHIVED")["erases"] == 5)
    configure(site, archives=[f"{ACCOUNT}/ARCHIVED_*"])
    check("an archive is not repaired", "copies.archives" in (found := lack(site, "--streams", "ARCHIVED")), found)
    check("or reported", "ARCHIVED" not in (found := findings(site, "copies")) and "DENIED" in found, found)

    site.add_consumer("WIPED", "reader")
    site.request("$JS.API.CONSUMER.MSG.NEXT.WIPED.reader", {"batch": 5}, "east")
    (server,) = site.regions["east"]
    site.stop(server, signal.SIGTERM)
    for folder, _, _ in os.walk(os.path.join(site.dir, server)):
        if folder.endswith(os.path.join("WIPED", "msgs")):
            shutil.rmtree(folder)
    site.start("east")
    retry("the refusal for an origin without its messages", lambda: "lost its disks" in lack(site, "--streams", "WIPED"))
    check("its consumer is ahead of it", "reader is at sequence 5" in (found := findings(site, "replicas")), found)
    site.publish("wiped", range(11, 18), "east")
    site.ask("STREAM.MSG.DELETE.WIPED", {"seq": 2})
    found = lack(site, "--streams", "WIPED")
    check("also once it has overtaken its mirror", "other messages under the same sequences" in found, found)
    check("no mirror has lost a message", all(texts(site, name + "_MIRROR")[:5] == [1, 2, 3, 4, 5] for name in origins))


def check_refills(site):
    """Both origins are created again and filled from their owner's records, but one message of OTHER differs."""
    site.origins = {name: {"subjects": [name.lower()]} for name in ("SAME", "OTHER")}
    for name, config in site.origins.items():
        site.add_pair(name, config, {})
        site.publish(name.lower(), [1, 2, 3], "east")
    site.wait_until_mirrored()
    for name, bodies in (("SAME", [1, 2, 3, 4]), ("OTHER", [1, 7, 3, 4])):
        site.ask("STREAM.DELETE." + name)
        site.add_stream(ACCOUNT, "east", name, **site.origins[name])
        site.publish(name.lower(), bodies, "east")
    check("check doubts both mirrors", (found := findings(site, "copies")).count("was recreated") == 2, found)
    check("a repair finds the difference", "recreated" in (found := lack(site, "--streams", "OTHER")), found)
    site.finish("repair", "--streams", "SAME")
    for name in ("copies", "complete"):
        doubted = [line for line in findings(site, name).splitlines() if "recreated" in line or "created again" in line]
        check(f"{name} doubts only the mirror that differs", len(doubted) == 1 and "OTHER" in doubted[0], doubted)


def restart_with_store(site, store):
    """Replaces the origins' messages with a copy that save_store() has returned."""
    (server,) = site.regions["east"]
    site.stop(server, signal.SIGTERM)
    for folder, copy in store.items():
        shutil.rmtree(folder)
        shutil.copytree(copy, folder)
    site.start("east")


def save_store(site, names, label):
    (server,) = site.regions["east"]
    site.stop(server, signal.SIGTERM)
    folders = [folder for name in names for folder in glob.glob(os.path.join(site.dir, server, "jetstream", "*", "streams", name, "msgs"))]
    store = {folder: shutil.copytree(folder, os.path.join(site.dir, f"{label}-{number}")) for number, folder in enumerate(folders)}
    site.start("east")
    return store


def rollbacks(farshore):
    """Both origins report an earlier sequence for a while. SAME then has its messages again, and OTHER writes new ones."""
    origins = {name: {"subjects": [name.lower()]} for name in ("SAME", "OTHER")}

    def publish(name, numbers):
        site.publish(name.lower(), numbers, "east")

    def rolled_back():
        return {row["origin"] for row in site.json("status")["mirrors"] if row["origin_break"] == "thrown back"}

    with Deployment(farshore, origins=origins, has_tails=False) as site:
        for name in origins:
            publish(name, range(1, 6))
        early = save_store(site, origins, "early")
        for name in origins:
            publish(name, range(6, 11))
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.kill("west", signal.SIGTERM)
        publish("SAME", range(11, 16))
        late = save_store(site, ["SAME"], "late")
        restart_with_store(site, early)
        site.start("west")
        retry("both alarms", lambda: rolled_back() == set(origins))
        restart_with_store(site, late)
        publish("OTHER", range(106, 116))
        site.wait_until_mirrored()
        site.wait_until_saved()
        check("the sequences cannot tell them apart", rolled_back() == set(origins))
        check("a repair finds the difference", "other messages" in (found := lack(site, "--streams", "OTHER")), found)
        site.finish("repair", "--streams", "SAME", retry_on=AFTER_RESTART)
        check("status doubts only the mirror that differs", (found := rolled_back()) == {"OTHER"}, found)
        check("and so does check", "SAME" not in (found := findings(site, "complete")) and "OTHER" in found, found)
        check("no mirror has lost a message", all(texts(site, name + "_MIRROR")[:10] == list(range(1, 11)) for name in origins))


def limits_and_refusals(farshore):
    with Deployment(farshore, origins=PLAIN) as site:
        site.observer.kill()
        check_observer(site)
        check_raised_limit(site)
        check_single_deletes(site)
        check_refills(site)
        check_refusals(site)


if __name__ == "__main__":
    for part in parts.select([erased_data_stays_erased, limits_and_refusals, rollbacks]):
        part(sys.argv[1])
