"""An application moves a failed-over stream to the dead region, and NEXT brings its writes back. either_region.py runs this."""
import sys
import time

from checks import ApiError, check, retry


def is_settled(site):
    """ORDERS has a leader in west, its three replicas, and no placement in east."""
    try:
        info = site.read("STREAM.INFO.ORDERS")
    except ApiError:
        return False
    cluster, placement = info["cluster"], info["config"].get("placement") or {}
    return (cluster.get("leader", "").startswith("west") and len(cluster.get("replicas", ())) == 2 and "mirror" not in info["config"]
            and placement.get("cluster") != "east")


def send_to_east(site):
    """The reply may never come."""
    config = site.info("ORDERS")["config"]

    def has_begun():
        site.connect().request("$JS.API.STREAM.UPDATE.ORDERS", {**config, "placement": {"cluster": "east"}})
        return not is_settled(site)
    retry("the move to the dead region", has_begun, 30)


def check_move_to_dead_region(site, machine):
    site.wait_until_mirrored()
    written = site.payloads("ORDERS")
    send_to_east(site)
    until = time.monotonic() + 120
    while not is_settled(site):
        step = machine.status()["next"]
        if time.monotonic() > until:
            sys.exit(f"NEXT does not bring ORDERS back: {step}")
        if step.get("command"):
            machine.take_step(step["command"])
        site.pause(2)
    check("ORDERS has every message after its move to the dead region", site.payloads("ORDERS") == written)
    last = site.info("ORDERS")["state"]["last_seq"]
    check("ORDERS accepts writes again", site.publish("orders.new", [len(written)])["seq"] == last + 1 > len(written))
