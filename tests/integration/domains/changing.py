#!/usr/bin/env python3
"""Applications create and delete streams before and during an outage. Each part runs in both topologies.

Usage: changing.py FARSHORE
"""
import concurrent.futures
import json
import os
import sys
import time

import parts
from failover import is_fenced, take
from guards import AFTER_LOSS, AFTER_RESTART, BEFORE_MOVE
from leaf_deployment import ORIGINS, Deployment, Domains, check, other_of, require_domains, server_version
from operator_mode import retry, write_private

WAIVED = ["G13", "G60", "G63"]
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
    return "; ".join(f"{row['state']} {row['text']}" for row in plan["guards"] if row["id"].partition(":")[0] == guard)


def coverage(site):
    return next(row for row in site.json("check")["checks"] if row["id"] == "coverage")


def wait_for_next(site, text):
    check(f"NEXT says: {text}", retry("NEXT", lambda: text in site.json("status")["next"]["text"], 40))


def fail_over(site):
    site.lose("east")
    site.finish("failover", waive=[*WAIVED, "G4"], retry_on=AFTER_LOSS)


def bring_back(site, fenced=("ORDERS",)):
    if isinstance(site, Domains):
        site.bring_back("east")
        retry("the fences", lambda: all(is_fenced(site, name) for name in fenced), 30)
    else:
        site.forget_meta_state("east")
        site.start("east")


def move(site, verb, *options, waive=()):
    """G11: the phrase counts the streams, and a region that has just returned is still erasing some."""
    return site.finish(verb, *options, waive=[*WAIVED, *waive], retry_on=(*AFTER_RESTART, *BEFORE_MOVE, "G11"))


def created_in_outage(site):
    """The standby's own streams stay."""
    fail_over(site)
    names = create_all(site, "west")
    create(site, "west", "LOCAL", **({"placement": {"cluster": "west"}} if site.suffix else {"allow_msg_counter": True}))
    bring_back(site)
    plan = site.plan("failback", retry_on=AFTER_RESTART + BEFORE_MOVE)
    check("the plan names what stays", "LOCAL stays in west" in findings(plan, "G7"), plan["guards"])
    if site.suffix:
        check("the phrase is as without the new streams", plan["confirm"].startswith("failback east 1"), plan["confirm"])
    else:
        check("a stranded stream needs a waiver", "G7" in plan["confirm"], plan["confirm"])
    result = move(site, "failback", waive=[] if site.suffix else ["G7"])
    check("the run names a stream that is out of reach", ("LOCAL" in result.get("remedy", "")) == (not site.suffix), result)
    check_moved(site, movable(site, names), "east")
    check("LOCAL has stayed", "LOCAL" in names_in(site, "west") - names_in(site, "east"))
    check("check finds that it has no mirror", "LOCAL" in str(row := coverage(site)) and "setup --mirrors" in row["remedy"], row)


def demoted(site):
    fail_over(site)
    names = create_all(site, "west")
    bring_back(site)
    move(site, "demote")
    check_moved(site, names, "west")
    if not site.suffix:
        reply = site.request("$JS.API.STREAM.UPDATE.TENANT", {"name": "TENANT", "subjects": ["tenant.>"]}, "east")
        check("no application can promote the new mirror", reply.get("error", {}).get("err_code") == 10065, reply)


def switched(site):
    """A stream that appears during the run is named, and the advised command moves it."""
    names = create_all(site, "east")
    started, awaited = os.path.join(site.dir, "started"), os.path.join(site.dir, "created")
    step = {"name": "pause", "phase": "before-fence", "undo": "nothing",
            "command": ["sh", "-c", 'touch "$0"; until [ -e "$1" ]; do sleep 0.1; done', started, awaited]}
    with open(site.config, encoding="utf-8") as file:
        write_private(site.config + ".new", json.dumps({**json.load(file), "switchover": {"steps": [step]}}))
    os.replace(site.config + ".new", site.config)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(move, site, "switchover")
        retry("the run", lambda: running.done() or os.path.exists(started), 120)
        create(site, "east", "LATE")
        write_private(awaited, "")
        run = running.result()
    check("the run names the late stream", "switchover --from east --streams SHOP/LATE" in run.get("remedy", ""), run)
    check_moved(site, movable(site, names), "west")
    if not site.suffix:
        wait_for_next(site, "move LATE out of east")
    move(site, "switchover", "--from", "east", "--streams", "LATE")
    check_pair(site, "LATE", "west")


def delete_origin(site):
    site.ask("STREAM.DELETE.GONE", region="east")
    check("check names the leftover", retry("check", lambda: "GONE is left out: it was deleted" in str(coverage(site)), 30))


def deleted_before(site):
    delete_origin(site)
    time.sleep(12)  # the observer saves every 10 s
    fail_over(site)
    check("the mirror is still a mirror", "mirror" in site.info("GONE" + site.suffix)["config"])
    bring_back(site)
    move(site, "failback")
    check_pair(site, "ORDERS", "east")
    check("the stream stays deleted", "GONE" not in names_in(site, "east"))


def deleted_in_outage(site):
    fail_over(site)
    site.ask("STREAM.DELETE.GONE")
    bring_back(site, fenced=("ORDERS", "GONE"))
    move(site, "reconcile")
    plan = site.plan("failback", retry_on=AFTER_RESTART + BEFORE_MOVE)
    check("the plan counts what it deletes", site.suffix or "with its 2 messages" in findings(plan, "G7"), plan["guards"])
    move(site, "failback", waive=[] if site.suffix else ["G7"])
    check_pair(site, "ORDERS", "east")
    check("the stream stays deleted", "GONE" not in names_in(site, "east") and "seq" not in site.request("gone.a", 3, "east"))
    create(site, "east", "GONE")  # nothing holds its name or its subjects


def recreated_in_outage(site):
    fail_over(site)
    site.ask("STREAM.DELETE.GONE")
    time.sleep(3)  # creation times within 2 s count as one
    create(site, "west", "GONE")
    site.publish("gone.a", [7])
    bring_back(site)
    if site.suffix:  # the failover has given the deleted stream a mirror in west
        retry("the STOP for the old mirror", lambda: "STOP GONE was deleted and created again" in findings(
            {"guards": [], **site.json("plan", "failback")}, "G27"), 60)
        site.ask("STREAM.DELETE.GONE" + site.suffix)
    move(site, "failback", waive=[] if site.suffix else ["G7"])
    check_pair(site, "GONE", "east")
    check("it has only the new message", site.payloads("GONE", "east") == ["7"], site.payloads("GONE", "east"))


def recreated_before(site):
    """The mirror has the old stream's messages, and skips the new one."""
    delete_origin(site)
    create(site, "east", "GONE")
    site.publish("gone.a", [7], "east")
    time.sleep(12)
    if not site.suffix:
        plan = site.json("plan", "switchover")
        check("no switchover promotes that mirror", "STOP GONE was deleted and created again" in findings(plan, "G27"), plan["guards"])
    site.lose("east")
    plan = site.plan("failover", retry_on=AFTER_LOSS)
    check("a failover needs a waiver", "WARN GONE was deleted and created again" in findings(plan, "G4"), plan["guards"])
    check("and counts what it deletes", not site.suffix or "up to 1 acknowledged" in findings(plan, "G33"), plan["guards"])
    site.finish("failover", waive=[*WAIVED, "G4", "G33", "G33:GONE"], retry_on=AFTER_LOSS)
    bring_back(site)
    move(site, "failback")
    check("across domains, the new message is recovered", site.suffix or "7" in site.payloads("GONE", "east"))


def created_twice(site):
    """A super-cluster still knows the dead stream, and so creates no second one."""
    create(site, "east", "TENANT")
    site.publish("tenant.a", [1, 2], "east")
    fail_over(site)
    site.request("$JS.API.STREAM.CREATE.TENANT", {"name": "TENANT", "subjects": ["tenant.>"]})
    later = [] if site.suffix else ["7", "8", "9"]
    site.publish("tenant.a", map(int, later))
    bring_back(site)
    if later:
        plan = site.plan("failback", retry_on=AFTER_RESTART + BEFORE_MOVE)
        check("the plan names the namesake", "WARN TENANT stays in west" in findings(plan, "G7"), plan["guards"])
        move(site, "fence", "--from", "east", "--streams", "TENANT")
    move(site, "failback")
    check("it has all messages", sorted(site.payloads("TENANT", "east")) == ["1", "2", *later], site.payloads("TENANT", "east"))


SCENES = {created_in_outage: (), demoted: (), switched: (), deleted_before: ("GONE",), deleted_in_outage: ("GONE",),
          recreated_in_outage: ("GONE",), recreated_before: ("GONE",), created_twice: ()}

if __name__ == "__main__":
    chosen = parts.select([(scene, kind) for scene in SCENES for kind in (Domains, Deployment)],
                          lambda scene, kind: (scene, "domains" if kind is Domains else "super"))
    require_domains()
    for scene, kind in chosen:
        with kind(sys.argv[1], origins=plain("ORDERS", *SCENES[scene])) as deployed:
            deployed.publish("orders.a", [1], "east")
            deployed.publish("gone.a", [1, 2] * len(SCENES[scene]), "east")
            deployed.wait_until_mirrored()
            deployed.wait_until_observed()
            scene(deployed)
