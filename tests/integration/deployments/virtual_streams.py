"""Virtual streams: healthy reads as healthy with each source's lag, and a killed region reads as DOWN.
A failover is a DNS flip alone, and states what was not replicated.

usage: virtual_streams.py FARSHORE
"""
import re
import time

import dns_servers
import guards
import testbed
from checks import expect, retry

NAME, ADDRESSES = "nats.corp.test.", {"east": "192.0.2.20", "west": "198.51.100.20"}


def source_of(status, stream):
    return next(row for row in status["sources"] if row["stream"] == stream)


def verdict_of(status, region):
    return next(row["verdict"] for row in status["regions"] if row["name"] == region)


def prepare(site):
    """Each region's stream takes its own subjects, and sources those of the other."""
    east, west = site.standard()
    east.add("V_EAST", "east", subjects=["v.east.>"])
    west.add("V_WEST", "west", subjects=["v.west.>"], sources=[{"name": "V_EAST", "filter_subject": "v.east.>"}])
    east.update("V_EAST", sources=[{"name": "V_WEST", "filter_subject": "v.west.>"}])
    east.publish("v.east.a", 30)
    west.publish("v.west.a", 20)
    east.wait_for_sequence("V_EAST", 50)
    west.wait_for_sequence("V_WEST", 50)
    site.move_meta_leader("arbiter")
    return east, west


def check_healthy(site):
    status = site.json("status", "--for", "7s")
    expect("the topology is named", status["topology"]["kind"] == "virtual_streams", status["topology"])
    expect("every region is OK", all(row["verdict"] == "OK" for row in status["regions"]), status["regions"])
    expect("the exit code is 0", status["exit_code"] == 0, status["summary"])
    for stream in ("V_EAST", "V_WEST"):
        row = source_of(status, stream)
        expect(f"the source of {stream} has caught up", (row["state"], row["lag_msgs"], row["lag_trust"]) == ("CAUGHT UP", 0, "ok"), row)
        expect("next to nothing is unreplicated", row["unreplicated"]["known"] and row["unreplicated"]["high"] < 20, row)
    metrics = site.farshore("status", "--prometheus").stdout
    expect("the lag is a metric", 'farshore_source_lag_messages{account="APP",stream="V_WEST",origin="V_EAST"' in metrics, metrics)


def configure_dns(site, dns):
    site.configure(dns={
        "providers": [{"name": "main", "type": "powerdns", "url": dns.url, "zone": dns.zone, "key_file": dns.key_file,
                       "servers": [f"127.0.0.1:{dns.port}"]}],
        "records": [{"name": NAME, "type": "A", "provider": "main", "targets": {key: [value] for key, value in ADDRESSES.items()}}],
        "resolvers": [f"127.0.0.1:{dns.port}"]})


def check_ready(site):
    unready = [one for one in site.checks().values() if one["result"] != "GO" and one["id"] not in ("places", "privileges")]
    expect("check raises no alarm", not unready, unready)
    plan = site.json("plan", "failover")
    expect("a failover away from a living region is refused", plan["exit_code"] == 2 and guards.state_of(plan, "G1") == "STOP", plan)


def check_failover(site, dns, dead, survivor, truth):
    """Fails over from a dead region of which `truth` messages were not sourced."""
    words = ("--to", survivor)
    advice = retry("a DOWN verdict", lambda: verdict_of(one := site.json("status"), dead) == "DOWN" and one)["next"]
    expect("NEXT advises the flip with its cost",
           advice["step"] == "flip" and f"fail over to {survivor}" in advice["text"] and "not replicated" in advice["cost"], advice)
    plan = site.plan_once_dead(*words)
    print(site.farshore("plan", "failover", *words).stdout)
    expect("the plan only probes and flips", [step["id"].split(".")[0] for step in plan["steps"]] == ["verify", "flip"], plan["steps"])
    expect("it needs no waiver", (plan["exit_code"], plan["confirm"]) == (0, f"failover {survivor} 1"), plan["guards"])
    loss, (finding,) = plan["loss"], guards.findings(plan, "G4")
    stated = f"{loss['low']}-{loss['high']}" if loss["high"] > loss["low"] else loss["low"]
    expect(f"G4 states a range that contains {truth}",
           loss["low"] <= truth <= loss["high"] and finding["text"].startswith(f"{stated} message"), loss, finding)
    done = site.execute(plan, *words)
    expect("the run points DNS to the survivor", done.returncode == 0 and dns.ask(NAME).values == {ADDRESSES[survivor]}, done.stdout)
    expect("it advises nothing about promoted streams", "reclaim" not in done.stdout and "plan return" not in done.stdout, done.stdout)
    retry("the advice to restore the region", lambda: site.json("status")["next"]["text"].startswith(f"restore {dead}"))
    expect("a second failover has nothing to do", "already" in site.json("plan", "failover", *words)["lack"])


def healthy_then_killed(site):
    with dns_servers.PowerDNS() as dns:
        east, west = prepare(site)
        configure_dns(site, dns)
        check_healthy(site)
        site.observe()
        time.sleep(5)  # the observer sees that the sources have caught up
        check_ready(site)
        kill_with_backlog(site, east, west)
        check_failover(site, dns, "east", "west", 40)
        west.update("V_WEST", max_msgs=-1)
        west.publish("v.west.a", 5)
        site.start("east")
        east = site.client("app", "east")
        retry("both streams to have every message",
              lambda: east.info("V_EAST")["state"]["messages"] == west.info("V_WEST")["state"]["messages"] == 95, 150)
        retry("a healthy status while DNS points to west", lambda: site.json("status", "--for", "7s")["exit_code"] == 0)


def write_and_read_streams(site):
    """Each region has a stream that takes writes, and one that sources both of those. The standby dies. 2.9 allows no other layout."""
    with dns_servers.PowerDNS([f"{NAME} 5 A {ADDRESSES['west']}"]) as dns:
        site.super_cluster()
        configure_dns(site, dns)
        east = site.client("app", "east")
        site.add_buckets(east, "arbiter")
        for region in ADDRESSES:
            east.add("W_" + region, region, subjects=[f"w.{region}.>"])
            east.publish(f"w.{region}.a", 10)
        for region in ADDRESSES:
            east.add("R_" + region, region, sources=[{"name": "W_east"}, {"name": "W_west"}])
            east.wait_for_sequence("R_" + region, 20)
        site.move_meta_leader("arbiter")
        status = site.json("status", "--for", "7s")
        expect("the deployment is healthy", (status["topology"]["kind"], status["exit_code"]) == ("virtual_streams", 0), status["summary"])
        reasons = {one["stream"]: [reason["id"] for reason in one["reasons"]] for one in status["inventory"]}
        expect("the read stream counts nothing of its own", reasons == {"W_east": ["virtual"], "R_east": ["derived"]}, reasons)
        site.observe()
        time.sleep(5)
        site.kill("west")
        check_failover(site, dns, "west", "east", 0)


def check_agrees_with_the_plan(site):
    """One stream is sourced in part, and one not at all. No DNS records are configured."""
    east = site.client("app", "east")
    east.update("V_EAST", subjects=["v.east.>", "extra"])
    east.add("LONE", "east", subjects=["lone"])
    east.publish("lone", 7)
    site.observe()
    time.sleep(5)
    items = {one["name"].split("/")[-1]: one["result"] for one in site.checks()["coverage"]["items"]}
    expect("check names both streams", items == {"V_EAST": "WARN", "LONE": "STOP"}, items)
    site.kill("east")
    plan = site.plan_once_dead()
    reasons = {one["reason"]["subject"]: one["reason"]["kind"] for one in guards.findings(plan, "G4") if one["state"] == "WARN"}
    expect("so does G4", reasons == {"V_EAST": "source-partial", "LONE": "no-mirror"}, plan["guards"])
    expect("the phrase accepts an unknown loss", plan["confirm"] == "failover west 0 accept-unknown waive G4", plan["confirm"])
    advice = site.json("status")["next"]
    expect("NEXT says to move the clients", advice["text"].startswith("point the clients to west"), advice)


def a_stuck_source_is_reported(site):
    east, west = site.client("app", "east"), site.client("app", "west")
    site.configure(objectives={"lag_warn": "15s"})
    west.update("V_WEST", max_msgs=50, discard="new")
    east.publish("v.east.a", 10)
    retry("a lag", lambda: west.info("V_WEST")["sources"][0]["lag"] > 0)
    lag = site.checks()["lag"]
    expect("without an observer, check does not say GO", lag["result"] != "GO", lag)
    observer = site.observe()
    retry("status to name the source",
          lambda: re.search(r"^also: .*source V_EAST of V_WEST.* limit", site.farshore("status").stdout, re.M), 60)
    expect("its cause comes first", "stream V_WEST is full" in (summary := site.json("status")["summary"]), summary)
    lag = site.checks()["lag"]
    expect("check warns too", lag["result"] == "WARN", lag)
    observer.terminate()
    observer.wait()


def incomplete_sources(site):
    prepare(site)
    a_stuck_source_is_reported(site)
    check_agrees_with_the_plan(site)


def kill_with_backlog(site, east, west):
    west.update("V_WEST", max_msgs=50, discard="new")  # from now on it refuses what it sources
    east.publish("v.east.a", 40)
    time.sleep(6)  # and saves the new counts
    site.kill("east")
    status = retry("a DOWN verdict", lambda: verdict_of(one := site.json("status"), "east") == "DOWN" and one)
    row, truth = source_of(status, "V_WEST"), 90 - west.info("V_WEST")["state"]["last_seq"]
    expect("the frozen lag is last known", (row["state"], row["lag_trust"]) == ("LAST KNOWN", "last known"), row)
    expect(f"the range contains the {truth} messages that did not arrive",
           truth == 40 and row["unreplicated"]["known"] and row["unreplicated"]["low"] <= truth <= row["unreplicated"]["high"], row)
    expect("the topology is still named", status["topology"]["kind"] == "virtual_streams", status["topology"])
    print(site.farshore("status").stdout)


if __name__ == "__main__":
    testbed.run(write_and_read_streams, healthy_then_killed, incomplete_sources)
