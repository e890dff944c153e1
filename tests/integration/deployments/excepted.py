#!/usr/bin/env python3
"""Streams that cannot fail over do not hold back the others, and follow once their cause is gone.

The operator may not update the mirror of AUDIT, and may not publish to the subjects of LATE.
A second copy of BULK would exceed its account's limit.

Usage: excepted.py FARSHORE
"""
import glob
import os
import re

from approval_console import Console
from checks import expect, retry
from guards import AFTER_LOSS
from testbed import login, run

ACCOUNTS = """accounts {
  SYS {users: [{user: view, password: view}, {user: sys, password: sys}]}
  APP {jetstream: {max_file: 25MB, max_mem: 10MB}, users: [
    {user: app, password: app}, {user: observe, password: observe}
    {user: other, password: other, permissions: {publish: {deny: ["late.>", "$JS.API.STREAM.UPDATE.AUDIT_MIRROR"]}}}]}
}
system_account: SYS
"""
KEEP_NAMES = {"keep_names": True}


def stream_of(client, subject):
    return client.request_ok(subject, {})["stream"]


def take_offer_by_keys(site):
    console = Console(site, "ana", (80, 24))
    try:
        console.wait("east is DOWN")
        console.wait(r"clients +1 +[│|]\n")  # west has this test's connection, beside farshore's
        console.command("arm INC-7")
        console.wait("ARM this console")
        console.press("Tab", "Enter")
        console.wait("WRITE")
        console.command("failover")
        print(console.wait("fail over 2 other streams now").string)
        console.press("C-o")
        print(console.wait("type the phrase first").string)
        console.wait("AUDIT, BULK: left out")
    finally:
        console.tmux("kill-server")


def finished_post_mortem(site):
    recording, = glob.glob(os.path.join(site.dir, "**", "*-observe-*.frec"), recursive=True)
    page = site.farshore("export", recording, "--format", "markdown").stdout
    stages = re.findall(r"^\| (\w+) \| [\d:]+Z .*except for 2 streams left out", page, re.M)
    return stages == ["failover"] and re.search(r"^\| apps \| - .* only partly done", page, re.M) and page


def the_others_fail_over(site):
    east, west = site.standard(accounts=ACCOUNTS)
    marker = os.path.join(site.dir, "custom-step")
    site.configure(nats={"operator": {"sys": login("sys"), "app": login("other")}},
                   failover={**KEEP_NAMES, "steps": [{"name": "mark", "phase": "after-dns", "command": ["touch", marker]}]})
    for name in ("AUDIT", "BULK", "LATE", "ORDERS"):
        site.mirrored(name)
    for _ in range(20):
        east.request_ok("bulk.a", {"text": "x" * 500_000})
    west.wait_for_sequence("BULK_MIRROR", 50)
    site.observe()
    site.lose("east")
    offered = retry("an offer", lambda: site.json("plan", "failover").get("offered_except"))
    expect("the plan offers to leave the two stopped streams", offered == "APP/AUDIT,APP/BULK", offered)
    text = site.farshore("plan", "failover").stdout
    print(text)
    expect("its last line plans the others", text.endswith(f"--except {offered}\n"), text)
    take_offer_by_keys(site)
    result = site.finish("failover", "--except", offered, waive=["G4", "G33:*", "G38"], retry_on=AFTER_LOSS)
    expect("the result names the streams that stay", "Writes still fail for APP/AUDIT, APP/BULK" in str(result), result)
    expect("and so does its outcome", "2 streams left out (APP/AUDIT, APP/BULK)" in str(result), result)
    expect("they accept writes under their names", [stream_of(west, "late.a"), stream_of(west, "orders.a")] == ["LATE", "ORDERS"])
    expect("the custom step has run", os.path.exists(marker))
    for name in ("AUDIT", "BULK"):
        config = west.request_ok(f"$JS.API.STREAM.INFO.{name}_MIRROR", {})["config"]
        expect(f"the mirror of {name} is unchanged", config["mirror"]["name"] == name, config)

    page = retry("the failover's time in the post-mortem", lambda: finished_post_mortem(site))
    expect("the post-mortem names the streams", "`west`, except APP/AUDIT, APP/BULK." in page, page)

    site.configure(failover=KEEP_NAMES)
    site.finish("failover", "--streams", "AUDIT", waive=["G33:*"], retry_on=AFTER_LOSS)
    expect("AUDIT follows with a login that may promote it", stream_of(west, "audit.a") == "AUDIT")


run(the_others_fail_over)
