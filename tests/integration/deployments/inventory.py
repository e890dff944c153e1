#!/usr/bin/env python3
"""Every stream is accounted for: `check` by day and the plan by night agree, and the run does what they said.

Usage: inventory.py FARSHORE
"""
import signal

import testbed
from checks import expect
from guards import findings
from shared import Cases

ACTIONS = {"PLAIN": "promote", "SALES": "promote", "WHOLE": "promote", "LONE": "lose", "YEAR": "leave-out", "ARCHIVE": "leave-out",
           "KV_prefs": "leave-out"}
IMPORTING = testbed.ACCOUNTS.replace("APP {", """APP {exports: [{service: "$JS.API.CONSUMER.>", response_type: stream},
    {stream: "deliver.>"}, {service: "$JS.FC.>"}], """).replace("OTHER {", """OTHER {imports: [
    {service: {account: APP, subject: "$JS.API.CONSUMER.>"}, to: "app.API.CONSUMER.>"},
    {stream: {account: APP, subject: "deliver.>"}}, {service: {account: APP, subject: "$JS.FC.>"}}], """)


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
    expect("a sealed stream leaves its region OK", status["regions"][0]["verdict"] == "OK", status["regions"][0])
    actions = {row["stream"]: row["action"] for row in status["inventory"]}
    expect("status has the fate of every stream", actions == ACTIONS, actions)
    results = {name: item["result"] for name, item in items(checks, "coverage").items() if item["result"] != "GO"}
    expect("check names what would not fail over", results == {"LONE": "STOP", "YEAR": "WARN", "ARCHIVE": "WARN"}, results)
    expect("check does not hold the cache against SALES", checks["complete"]["result"] == "GO", checks["complete"])
    expect("check says that the bucket's clients stay down", "KV_prefs" in str(checks["names"]), checks["names"])

    site.kill("east")
    plan = site.plan_once_dead()
    expect("the plan does what status said", {row["stream"]: row["action"] for row in plan["inventory"]} == actions, plan["inventory"])
    expect("the stream without a mirror is counted", says(plan, "G4", "WARN", "LONE", "30 messages") and plan["loss"]["low"] == 30, plan)
    expect("the plan says why it prefers a mirror", says(plan, "G4", "GO", "SALES_MIRROR", "SALES_CACHE"), findings(plan, "G4"))
    expect("the others are left out by name", says(plan, "G7", "WARN", "YEAR", "sealed") and says(plan, "G7", "WARN", "ARCHIVE"), plan)
    expect("and they stop nothing", plan["confirm"] == "failover west 6 waive G4,G7" and plan["exit_code"] == 1, plan)
    named = site.json("plan", "failover", "--mirror", "SALES_CACHE")
    expect("--mirror overrides, at its cost", says(named, "G4", "WARN", "SALES_CACHE lacks 25"), findings(named, "G4"))

    observer.kill()  # so that only the journal knows which streams were promoted
    done = site.execute(plan, waive=["G4", "G7"])
    status = site.json("status")
    expect("the run ends DONE", done.returncode == 0, done.stdout)
    lost = [row["stream"] for row in status["inventory"] if row["action"] == "lose"]
    expect("a process that starts at once learns of the failover", lost == ["LONE"], lost)
    promoted = {row["stream"] for row in status["inventory"] if row["action"] == "promoted"}
    expect("each promoted stream is shown as such", promoted == {name for name in ACTIONS if ACTIONS[name] == "promote"}, promoted)
    expect("the whole mirror took over", west.must("sales.a", "x")["stream"] == "SALES_MIRROR")
    expect("the sealed stream's mirror is still a mirror", "mirror" in west.info("YEAR_MIRROR")["config"])
    again = site.json("plan", "failover")
    expect("nothing is left to fail over", "is already failed over" in (again["lack"] or ""), again)
    step = status["next"]
    expect("status advises no second failover", step["step"] not in ("fence", "promote"), step)


def without_an_observer(site):
    """Only the meta leader knows the streams. It lists them at once after a graceful shutdown."""
    build(site)
    site.stop("east-n1", signal.SIGTERM)
    plan = site.plan_once_dead()
    actions = {row["stream"]: row["action"] for row in plan["inventory"]}
    expect("the plan has the fate of every stream", actions == ACTIONS, actions)
    expect("the stream without a mirror is named", says(plan, "G4", "WARN", "LONE", "all its messages"), findings(plan, "G4"))


def a_recreated_origin_overtakes_its_mirror(site):
    """No process sees it happen, and the counts are equal."""
    east, west = site.client("app", "east"), site.client("app", "west")
    site.mirrored("LEDGER")
    east.must("$JS.API.STREAM.DELETE.LEDGER")
    east.add("LEDGER", "east", subjects=["ledger.>"])
    east.publish("ledger.a", 40, "new")
    west.wait_for_sequence("LEDGER_MIRROR", 40)
    expect("check stops", site.checks()["complete"]["result"] == "STOP")
    status = site.json("status")
    expect("status warns", status["exit_code"] == 1 and status["mirrors"][0]["origin_break"], status["summary"])
    _, plan = yield
    expect("the plan warns", says(plan, "G4", "WARN", "created again"), findings(plan, "G4"))
    loss = next(row["loss"] for row in plan["inventory"] if row["stream"] == "LEDGER")
    expect("its range has the 30 messages", loss["low"] <= 30 <= loss["high"], loss)


def a_mirror_in_another_account(site):
    east, other = site.client("app", "east"), site.client("other", "west")
    east.add("BILLS", "east", subjects=["bills.>"])
    east.publish("bills.a", 20)
    other.add("BILLS_COPY", "west", mirror={"name": "BILLS", "external": {"api": "app.API", "deliver": "deliver"}})
    other.wait_for_sequence("BILLS_COPY", 20)
    checks, plan = yield
    item = items(checks, "coverage")["BILLS"]
    expect("check stops, and names the mirror", item["result"] == "STOP" and "BILLS_COPY" in item["evidence"], item)
    expect("the plan counts it as lost", says(plan, "G4", "WARN", "another account", "20 messages"), findings(plan, "G4"))


def mirrors_that_cannot_take_over(site):
    site.standard(accounts=IMPORTING)
    site.move_meta_leader("west")
    with Cases(site, a_recreated_origin_overtakes_its_mirror, a_mirror_in_another_account) as cases:
        site.observe()
        checks = site.checks()
        site.kill("east")
        cases.resume((checks, site.plan_once_dead()))


testbed.run(every_kind_of_stream, without_an_observer, mirrors_that_cannot_take_over)
