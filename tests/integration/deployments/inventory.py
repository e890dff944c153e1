#!/usr/bin/env python3
"""Every stream is accounted for: `check` by day and the plan by night agree, and the run does what they said.

Usage: inventory.py FARSHORE
"""
import signal

import scenario
from operator_mode import retry
from scenario import findings, state_of
from servers import check

ACTIONS = {"PLAIN": "promote", "SALES": "promote", "WHOLE": "promote", "LONE": "lose", "YEAR": "leave-out", "ARCHIVE": "leave-out",
           "KV_prefs": "leave-out"}


def items(checks, name):
    return {item["name"].partition("/")[2]: item for item in checks[name]["items"]}


def says(plan, guard, state, *words):
    return any(one["state"] == state and all(word in one["text"] for word in words) for one in findings(plan, guard))


def build(site):
    east, west = site.standard()
    site.mirrored("PLAIN")
    east.add("LONE", "east", subjects=["lone.>"])
    east.publish("lone.a", 30)
    site.mirrored("SALES")
    west.add("SALES_CACHE", "west", mirror={"name": "SALES"}, max_msgs=5)
    west.wait_for_sequence("SALES_CACHE", 30)
    site.mirrored("YEAR")
    east.update("YEAR", sealed=True)
    east.add("ARCHIVE", "east", sources=[{"name": "PLAIN"}])
    west.add("ARCHIVE_MIRROR", "west", mirror={"name": "ARCHIVE"})
    west.wait_for_sequence("ARCHIVE_MIRROR", 30)
    site.mirrored("WHOLE", mirror={"mirror": {"name": "WHOLE", "filter_subject": "whole.>"}})
    site.mirrored("KV_prefs", max_msgs_per_subject=1)
    site.move_meta_leader("west")
    return west


def every_kind_of_stream(site):
    west = build(site)
    observer = site.observe()
    status, checks = site.json("status"), site.checks()
    check("a sealed stream leaves its region OK", status["regions"][0]["verdict"] == "OK", status["regions"][0])
    actions = {row["stream"]: row["action"] for row in status["inventory"]}
    check("status has the fate of every stream", actions == ACTIONS, actions)
    results = {name: item["result"] for name, item in items(checks, "coverage").items() if item["result"] != "GO"}
    check("check names what would not fail over", results == {"LONE": "STOP", "YEAR": "WARN", "ARCHIVE": "WARN"}, results)
    check("check does not hold the cache against SALES", checks["complete"]["result"] == "GO", checks["complete"])
    check("check says that the bucket's clients stay down", "KV_prefs" in str(checks["names"]), checks["names"])

    site.kill("east")
    plan = site.plan_once_dead()
    check("the plan does what status said", {row["stream"]: row["action"] for row in plan["inventory"]} == actions, plan["inventory"])
    check("the stream without a mirror is counted", says(plan, "G4", "WARN", "LONE", "30 messages") and plan["loss"]["low"] == 30, plan)
    check("the plan says why it prefers a mirror", says(plan, "G4", "GO", "SALES_MIRROR", "SALES_CACHE"), findings(plan, "G4"))
    check("the others are left out by name", says(plan, "G7", "WARN", "YEAR", "sealed") and says(plan, "G7", "WARN", "ARCHIVE"), plan)
    check("and they stop nothing", plan["confirm"] == "failover west 6 waive G4,G7" and plan["exit_code"] == 1, plan)
    named = site.json("plan", "failover", "--mirror", "SALES_CACHE")
    check("--mirror overrides, at its cost", says(named, "G4", "WARN", "SALES_CACHE lacks 25"), findings(named, "G4"))

    observer.kill()  # so that only the journal knows which streams were promoted
    done = site.execute(plan, waive=["G4", "G7"])
    status = site.json("status")
    check("the run ends DONE", done.returncode == 0, done.stdout)
    lost = [row["stream"] for row in status["inventory"] if row["action"] == "lose"]
    check("a process that starts at once learns of the failover", lost == ["LONE"], lost)
    promoted = {row["stream"] for row in status["inventory"] if row["action"] == "promoted"}
    check("each promoted stream is shown as such", promoted == {name for name in ACTIONS if ACTIONS[name] == "promote"}, promoted)
    check("the whole mirror took over", west.must("sales.a", "x")["stream"] == "SALES_MIRROR")
    check("the sealed stream's mirror is still a mirror", "mirror" in west.info("YEAR_MIRROR")["config"])
    again = site.json("plan", "failover")
    check("nothing is left to fail over", "is already failed over" in (again["lack"] or ""), again)
    step = status["next"]
    check("status advises no second failover", step["step"] not in ("fence", "promote"), step)


def without_an_observer(site):
    """Only the meta leader knows the streams. It lists them at once after a graceful shutdown."""
    build(site)
    site.servers.signal("east-n1", signal.SIGTERM)
    plan = site.plan_once_dead()
    actions = {row["stream"]: row["action"] for row in plan["inventory"]}
    check("the plan has the fate of every stream", actions == ACTIONS, actions)
    check("the stream without a mirror is named", says(plan, "G4", "WARN", "LONE", "all its messages"), findings(plan, "G4"))


def a_recreated_origin_overtakes_its_mirror(site):
    """No process sees it happen, and the counts are equal."""
    east, west = site.standard()
    site.mirrored("LEDGER")
    site.move_meta_leader("west")
    east.must("$JS.API.STREAM.DELETE.LEDGER")
    east.add("LEDGER", "east", subjects=["ledger.>"])
    east.publish("ledger.a", 40, "new")
    west.wait_for_sequence("LEDGER_MIRROR", 40)
    check("check stops", site.checks()["complete"]["result"] == "STOP")
    status = site.json("status")
    check("status warns", status["exit_code"] == 1 and status["mirrors"][0]["origin_break"], status["summary"])
    site.observe()
    site.kill("east")
    plan = site.plan_once_dead()
    check("the plan warns", state_of(plan, "G4") == "WARN" and says(plan, "G4", "WARN", "created again"), findings(plan, "G4"))
    check("its range has the 30 messages", plan["loss"]["low"] <= 30 <= plan["loss"]["high"], plan["loss"])


def a_mirror_in_another_account(site):
    accounts = scenario.ACCOUNTS.replace("APP {", """APP {exports: [{service: "$JS.API.CONSUMER.>", response_type: stream},
        {stream: "deliver.>"}, {service: "$JS.FC.>"}], """).replace("OTHER {", """OTHER {imports: [
        {service: {account: APP, subject: "$JS.API.CONSUMER.>"}, to: "app.API.CONSUMER.>"},
        {stream: {account: APP, subject: "deliver.>"}}, {service: {account: APP, subject: "$JS.FC.>"}}], """)
    east, _ = site.standard(accounts=accounts)
    site.mirrored("PLAIN")
    east.add("BILLS", "east", subjects=["bills.>"])
    east.publish("bills.a", 20)
    other = site.client("west", "other")
    other.add("BILLS_COPY", "west", mirror={"name": "BILLS", "external": {"api": "app.API", "deliver": "deliver"}})
    other.wait_for_sequence("BILLS_COPY", 20)
    site.move_meta_leader("west")
    site.observe()
    item = retry("the coverage of BILLS", lambda: items(site.checks(), "coverage").get("BILLS"))
    check("check stops, and names the mirror", item["result"] == "STOP" and "BILLS_COPY" in item["evidence"], item)
    site.kill("east")
    plan = site.plan_once_dead()
    check("the plan counts it as lost", says(plan, "G4", "WARN", "another account", "20 messages"), findings(plan, "G4"))


scenario.run(every_kind_of_stream, without_an_observer, a_recreated_origin_overtakes_its_mirror, a_mirror_in_another_account)
