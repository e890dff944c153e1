"""An application moves a failed-over stream to the dead region, and NEXT brings its writes back.

usage: stranded.py FARSHORE STOP_AT
"""
import sys
import time

import guards
from deployment import check
from on_call import HOME, STREAMS, Incident, skip_old_servers
from operator_mode import ApiError, retry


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


def main():
    skip_old_servers()
    with Incident(*sys.argv[1:], origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.publish("orders.old", range(20), "east")
        site.wait_until_mirrored()
        site.wait_until_observed()
        site.lose_primary()
        machine = site.machine()
        machine.begin("failover", retry_on=guards.AFTER_LOSS)
        site.publish("orders.new", range(20, 30))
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
        check("ORDERS has every message", site.payloads("ORDERS") == written)
        check("ORDERS accepts writes", site.publish("orders.new", [30])["seq"] == 31)
        site.start("east")
        machine.follow_next(HOME)
        check("ORDERS has every message at home", site.payloads("ORDERS") == [*written, "30"], site.payloads("ORDERS"))


if __name__ == "__main__":
    main()
