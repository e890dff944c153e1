#!/usr/bin/env python3
"""Applications create and delete streams before and during an outage. Each part runs in both topologies.

This checks what plans, runs and `check` report about them. The tenants of ../incident have such streams under load.

Usage: changing.py FARSHORE
"""
import concurrent.futures
import json
import os
import re
import sys
import time

import parts
from checks import check, retry
from failover import is_fenced, take
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import ORIGINS, Deployment, Domains, other_of, require_domains
from operator_mode import write_private
from servers import server_version

WAIVED = ["G13", "G60", "G63"]
RECREATED = "was deleted and created again"
NEW = {"TENANT": ({"subjects": ["tenant.>"]}, "tenant.a"),
       "MAIL": ({"subjects": ["mail.>"], "retention": "workqueue"}, "mail.a"),
       "NEWS": ({"subjects": ["news.>"], "retention": "interest"}, "news.a"),
       "KV_PREFS": (ORIGINS["KV_PREFS"], "$KV.PREFS.a"),
       "OBJ_FILES": (ORIGINS["OBJ_FILES"], "$O.FILES.M.YQ==")}


def plain(*names):
    return {name: {"subjects": [name.lower() + ".>"]} for name in names}


def create(site, region, name, **config):
    """As an application does it: without a placement."""
    site.ask("STREAM.CREATE." + name, {"name": name, "subjects": [name.lower() + ".>"], **config}, region)


def create_all(site, region):
    """Each with the messages 1 to 3, of which a consumer has acknowledged the first. Setup mirrors no queue before 2.15."""
    names = [name for name, (config, _) in NEW.items() if "retention" not in config or server_version() >= (2, 15)]
    for name in names:
        config, subject = NEW[name]
        if name == "NEWS" and isinstance(site, Domains):  # on a lone server, only one in memory gets a mirror
            config = {**config, "storage": "memory"}
        create(site, region, name, **config)
        site.ask(f"CONSUMER.DURABLE.CREATE.{name}.worker",
                 {"stream_name": name, "config": {"durable_name": "worker", "ack_policy": "explicit"}}, region)
        site.publish(subject, [1, 2, 3], region)
        take(site, name, "worker", 1, region)
    return names


def names_in(site, region):
    return {row["config"]["name"] for row in site.ask("STREAM.LIST", region=region)["streams"]
            if isinstance(site, Domains) or row["cluster"]["name"] == region}


def check_pair(site, name, region):
    """The stream accepts writes in the region, and has a mirror in the other one."""
    mirror = name + site.suffix
    check(f"{name} is in {region}", name in names_in(site, region) and "mirror" not in site.info(name, region)["config"])
    check(f"its mirror is in {other_of(region)}", mirror in names_in(site, other_of(region))
          and site.info(mirror, other_of(region))["config"].get("mirror", {}).get("name") == name)


def movable(site, names):
    """Servers before 2.15 can lose a stream with one replica in a move, so only --streams moves it."""
    return names if not site.suffix or server_version() >= (2, 15) else []


def check_moved(site, names, region):
    for name in names:
        check_pair(site, name, region)
        site.publish(NEW[name][1], [4], region)
        check(f"the consumer of {name} continues", take(site, name, "worker", 3, region) == [2, 3, 4])


def findings(plan, guard):
    return "\n".join(f"{row['state']} {row['text']}" for row in plan["guards"] if row["id"].partition(":")[0] == guard)


def coverage(site):
    return next(row for row in site.json("check")["checks"] if row["id"] == "coverage")


def wait_for_next(site, text):
    check(f"NEXT says: {text}", retry("NEXT", lambda: text in site.json("status")["next"]["text"]))


def old_streams(site):
    accounts = site.monitor("east-n1", "jsz?accounts=true&streams=true").get("account_details", ())
    return {row["name"] for account in accounts for row in account.get("stream_detail", ())} & set(site.origins)


def bring_back(site, fenced=("ORDERS",)):
    if isinstance(site, Domains):
        site.bring_back("east")
        retry("the fences", lambda: all(is_fenced(site, name) for name in fenced))
    else:
        site.forget_meta_state("east")
        site.start("east")
        # Without a gate, a server lists the streams that were deleted meanwhile until it erases them, up to 30 s after its start.
        site.wait_for_meta_leader()
        print(time.strftime("%T"), "old streams in east:", sorted(old_streams(site)), flush=True)
        retry("east to erase its old streams", lambda: not old_streams(site))


def move(site, verb, *options, waive=()):
    return site.finish(verb, *options, waive=[*WAIVED, *waive], retry_on=AFTER_RESTART)


def change_before_outage(site):
    """EARLY is deleted. RENEWED is created again, so its mirror has the old messages, and skips the new one. TWICE gets no mirror."""
    for name in ("EARLY", "RENEWED"):
        site.ask("STREAM.DELETE." + name, region="east")
        check(f"check names the mirror that {name} has left",
              retry("check", lambda name=name: f"{name} is left out: it was deleted" in str(coverage(site))))
    create(site, "east", "RENEWED")
    site.publish("renewed.a", [7], "east")
    time.sleep(12)  # the observer saves every 10 s
    if not site.suffix:
        plan = site.json("plan", "switchover")
        check("no switchover promotes the old mirror", "STOP RENEWED " + RECREATED in findings(plan, "G27"), plan["guards"])
    create(site, "east", "TWICE")
    site.publish("twice.a", [1, 2], "east")


def change_in_outage(site):
    """GONE is deleted, and AGAIN is created again. LOCAL cannot leave west. A super-cluster still knows TWICE, and creates no second."""
    if site.suffix:  # the run does not wait for its new mirrors, and an empty one would simply follow the new stream
        retry("the new mirror of AGAIN", lambda: site.info("AGAIN" + site.suffix)["state"]["messages"] == 2)
    for name in ("GONE", "AGAIN"):
        site.ask("STREAM.DELETE." + name)
    time.sleep(3)  # creation times within 2 s count as one
    create(site, "west", "AGAIN")
    site.publish("again.a", [7])
    create(site, "west", "LOCAL", **({"placement": {"cluster": "west"}} if site.suffix else {"allow_msg_counter": True}))
    if not site.suffix and server_version() >= (2, 14):
        create(site, "west", "ALERTS", retention="interest")
    site.request("$JS.API.STREAM.CREATE.TWICE", {"name": "TWICE", "subjects": ["twice.>"]})
    if not site.suffix:
        site.publish("twice.a", [7, 8, 9])


def prepare_failback(site):
    if site.suffix:  # the failover has given the deleted stream a mirror in west
        retry("the STOP for the old mirror",
              lambda: "STOP AGAIN " + RECREATED in findings({"guards": [], **site.json("plan", "failback")}, "G27"))
        site.ask("STREAM.DELETE.AGAIN" + site.suffix)
    else:
        plan = site.plan("failback", retry_on=AFTER_RESTART)
        check("the plan names the namesake", "WARN TWICE stays in west" in findings(plan, "G7"), plan["guards"])
        move(site, "fence", "--from", "east", "--streams", "TWICE")
    move(site, "reconcile")
    plan = site.plan("failback", retry_on=AFTER_RESTART)
    found = findings(plan, "G7")
    check("the plan names what stays", "LOCAL stays in west" in found, found)
    if site.suffix:
        check("the phrase counts no new stream", plan["confirm"].startswith("failback east 2"), plan["confirm"])
    else:
        check("the interest stream of a lone server gets no mirror",
              server_version() < (2, 14) or re.search("WARN ALERTS stays in west.*unclustered", found), found)
        check("the plan counts what it deletes", any("GONE" in row and "with its 2 messages" in row for row in found.split("\n")), found)
        check("only stranded and deleted streams need a waiver",
              "G7" in plan["confirm"] and not re.search("WARN .*(EARLY|RENEWED|TWICE)", found), found)


def outage(site):
    change_before_outage(site)
    site.lose("east")
    plan = site.plan("failover", retry_on=AFTER_LOSS)
    check("the failover of the old mirror needs a waiver", "WARN RENEWED " + RECREATED in findings(plan, "G4"), plan["guards"])
    check("the plan counts what it deletes", not site.suffix or "up to 1 acknowledged" in findings(plan, "G33"), plan["guards"])
    site.finish("failover", waive=[*WAIVED, "G4", "G33", "G33:RENEWED"], retry_on=AFTER_LOSS)
    check("the mirror of a deleted stream is not promoted", "mirror" in site.info("EARLY" + site.suffix)["config"])
    change_in_outage(site)
    names = create_all(site, "west")
    bring_back(site, fenced=("ORDERS", "GONE"))
    prepare_failback(site)
    result = move(site, "failback", waive=[] if site.suffix else ["G7"])
    check("the run names a stream that is out of reach", ("LOCAL" in result.get("remedy", "")) == (not site.suffix), result)
    check_moved(site, movable(site, names), "east")
    for name in ("ORDERS", "AGAIN"):
        check_pair(site, name, "east")
    stored = {name: sorted(site.payloads(name, "east")) for name in ("AGAIN", "RENEWED", "TWICE")}
    check("a stream that was created again in the outage has only its new message", stored["AGAIN"] == ["7"], stored)
    check("across domains, the message that the old mirror skipped is recovered", site.suffix or "7" in stored["RENEWED"], stored)
    check("a stream that was created in both regions has all messages", stored["TWICE"] == list("12" if site.suffix else "12789"), stored)
    check("LOCAL has stayed", "LOCAL" in names_in(site, "west") - names_in(site, "east"))
    check("check finds that it has no mirror", "LOCAL" in str(row := coverage(site)) and "setup --mirrors" in row["remedy"], row)
    check("the deleted streams stay deleted",
          not {"EARLY", "GONE"} & names_in(site, "east") and "seq" not in site.request("gone.a", 3, "east"))
    create(site, "east", "GONE")  # nothing holds its name or its subjects


def create_during_switchover(site, region, name):
    """Returns the result of the run, which a custom step holds until the stream exists."""
    started, awaited = os.path.join(site.dir, "started"), os.path.join(site.dir, "created")
    step = {"name": "pause", "phase": "before-fence", "undo": "nothing",
            "command": ["sh", "-c", 'touch "$0"; until [ -e "$1" ]; do sleep 0.1; done', started, awaited]}
    with open(site.config, encoding="utf-8") as file:
        write_private(site.config + ".new", json.dumps({**json.load(file), "switchover": {"steps": [step]}}))
    os.replace(site.config + ".new", site.config)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(move, site, "switchover", "--to", other_of(region))
        retry("the run", lambda: running.done() or os.path.exists(started), 120)
        create(site, region, name)
        write_private(awaited, "")
        return running.result()


def moves(site):
    """`demote` mirrors the streams of the outage. A stream that appears during a switchover is named, and the advised command moves it."""
    site.lose("east")
    site.finish("failover", waive=WAIVED, retry_on=AFTER_LOSS)
    names = create_all(site, "west")
    bring_back(site)
    move(site, "demote")
    for name in names:
        check_pair(site, name, "west")
    if not site.suffix:
        reply = site.request("$JS.API.STREAM.UPDATE.TENANT", {"name": "TENANT", "subjects": ["tenant.>"]}, "east")
        check("no application can promote the new mirror", reply.get("error", {}).get("err_code") == 10065, reply)
    run = create_during_switchover(site, "west", "LATE")
    check("the run names the late stream", "switchover --from west --streams SHOP/LATE" in run.get("remedy", ""), run)
    check_moved(site, movable(site, names), "east")
    if not site.suffix:
        wait_for_next(site, "move LATE out of west")
    move(site, "switchover", "--from", "west", "--streams", "LATE")
    check_pair(site, "LATE", "east")


SCENES = {outage: ("ORDERS", "EARLY", "RENEWED", "GONE", "AGAIN"), moves: ("ORDERS",)}

if __name__ == "__main__":
    chosen = parts.select([(scene, kind) for scene in SCENES for kind in (Domains, Deployment)],
                          lambda scene, kind: (scene, "domains" if kind is Domains else "super"))
    require_domains()
    for scene, kind in chosen:
        with kind(sys.argv[1], origins=plain(*SCENES[scene])) as deployed:
            for origin in deployed.origins:
                deployed.publish(origin.lower() + ".a", [1, 2], "east")
            deployed.wait_until_mirrored()
            deployed.wait_until_saved()
            scene(deployed)
