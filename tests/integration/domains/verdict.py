"""A JetStream domain that is only cut off never reads DOWN, and one whose servers are gone does. readiness.py runs this for each hub."""
import signal
import time

from checks import check, retry

HOLDS_S = 14  # over three holds


def read_verdicts(site):
    return {region["name"]: region["verdict"] for region in site.json("status")["regions"]}


def watch(site):
    """Every verdict that `status` gives either region meanwhile, and the last of east."""
    seen, until = set(), time.monotonic() + HOLDS_S
    while time.monotonic() < until:
        verdicts = read_verdicts(site)
        seen |= set(verdicts.values())
        time.sleep(1)
    return seen, verdicts["east"]


def is_refused(site):
    plan = site.json("plan", "failover")
    return any(guard["id"] == "G1" and guard["state"] == "STOP" for guard in plan["guards"])


def signal_east(site, number):
    for name in site.regions["east"]:
        site.running[name].send_signal(number)


def check_verdicts(site):
    """It ends with east killed."""
    site.start_apps("a", ["publish:orders.new"]).wait_until_working()
    retry("two healthy regions", lambda: set(read_verdicts(site).values()) == {"OK"})
    site.stall_link()
    seen, last = watch(site)
    check(f"{site.hub} is the hub: a stalled link is never DOWN, and ends as {last}", "DOWN" not in seen and last != "OK", seen)
    check("the primary still accepts writes, and a failover is refused", site.publish("orders.x", [1], "east") and is_refused(site))
    signal_east(site, signal.SIGSTOP)
    seen, last = watch(site)
    check("a region that is silent from here too is only SUSPECT", "DOWN" not in seen and last == "SUSPECT", seen)
    check("NEXT says what to confirm", "confirm from outside the link" in site.json("status")["next"]["text"] and is_refused(site))
    site.kill("east")
    check("it is DOWN once its ports refuse connections", retry("DOWN", lambda: read_verdicts(site)["east"] == "DOWN"))
