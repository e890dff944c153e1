"""Virtual streams: healthy reads as healthy with each source's lag, and a killed region reads as DOWN.

usage: virtual_streams.py FARSHORE
"""
import time

import scenario
from operator_mode import retry
from servers import check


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
    check("the topology is named", status["topology"]["kind"] == "virtual_streams", status["topology"])
    check("every region is OK", all(row["verdict"] == "OK" for row in status["regions"]), status["regions"])
    check("the exit code is 0", status["exit_code"] == 0, status["reason"])
    for stream in ("V_EAST", "V_WEST"):
        row = source_of(status, stream)
        check(f"the source of {stream} has caught up", (row["state"], row["lag_msgs"], row["lag_trust"]) == ("CAUGHT UP", 0, "OK"), row)
        check("next to nothing is unreplicated", row["unreplicated"]["known"] and row["unreplicated"]["high"] < 20, row)
    metrics = site.farshore("status", "--prometheus").stdout
    check("the lag is a metric", 'farshore_source_lag_messages{account="APP",stream="V_WEST",origin="V_EAST"' in metrics, metrics)


def healthy_then_killed(site):
    east, west = prepare(site)
    check_healthy(site)
    site.observe()
    time.sleep(5)  # the observer sees that the sources have caught up
    west.update("V_WEST", max_msgs=50, discard="new")  # from now on it refuses what it sources
    east.publish("v.east.a", 40)
    time.sleep(6)  # and saves the new counts
    site.kill("east")
    status = retry("a DOWN verdict", lambda: verdict_of(one := site.json("status"), "east") == "DOWN" and one)
    row, truth = source_of(status, "V_WEST"), 90 - west.info("V_WEST")["state"]["last_seq"]
    check("the frozen lag is last known", (row["state"], row["lag_trust"]) == ("LAST KNOWN", "LAST KNOWN"), row)
    check(f"the range contains the {truth} messages that did not arrive",
          truth == 40 and row["unreplicated"]["known"] and row["unreplicated"]["low"] <= truth <= row["unreplicated"]["high"], row)
    check("the topology is still named", status["topology"]["kind"] == "virtual_streams", status["topology"])
    print(site.farshore("status").stdout)


scenario.run(healthy_then_killed)
