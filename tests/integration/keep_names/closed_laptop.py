"""The machine of a failover is gone before the region returns, and another machine takes over its fence watchdog.

usage: closed_laptop.py FARSHORE STOP_AT
"""
import sys

import guards
from checks import check, retry
from on_call import DONE, REFUSED, STREAMS, Incident, skip_old_servers

if __name__ == "__main__":
    skip_old_servers()
    with Incident(*sys.argv[1:], servers=1, origins={"ORDERS": STREAMS["ORDERS"]}, keeps_names=False, has_tails=False) as site:
        site.publish("orders.old", range(20), "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        laptop, other = site.machine(), site.machine()
        failover = laptop.begin("failover", waive=["G32", "G32:*", "G37:*"], retry_on=guards.AFTER_LOSS)
        check("the failover is DONE, and leaves a watchdog", failover.code == DONE and site.keepers(), failover.text)
        run = laptop.last_run()
        laptop.lose()
        retry("the end of the laptop's watchdog", lambda: not site.keepers())

        unknown = other.farshore("keep", "20200101T000000Z-failover-0000")
        check("an unknown run is refused", unknown.code == REFUSED and "there is no run" in unknown.text, unknown.text)
        started = other.farshore("keep", "--detach", run)
        check("another machine starts the watchdog", started.code == 0 and site.keepers() == [int(started.text)], started.text)
        site.start("east")
        retry("the end of the watchdog's work", lambda: not site.keepers(), 120)
        with open(f"{other.state}/farshore/keepers/{run}.log", encoding="utf-8") as file:
            log = file.read()
        check("it has seen the fence on every server", "every server of east has applied the fence" in log, log)
