"""Two regions of three servers: a failover that begins 5 to 20 s after the crash gets a quorum from its own rescue.

In that time the servers forget the meta leader one by one: after 4 to 9 s if it has died, and from 17 s on if it is in the standby.

usage: early_rescue.py FARSHORE STOP_AT
"""
import sys
import time

import guards
import parts
from checks import check
from on_call import Incident
from servers import server_version
from step_down import ORIGINS, check_done

# The region of the meta leader, and the seconds from the crash to the run.
STARTS = [("east", 5), ("east", 7), ("east", 10), ("east", 20), ("west", 5), ("west", 12), ("west", 17), ("west", 20)]


def fail_over(site, leader_region, seconds):
    site.publish("orders.old", range(20), "east")
    site.move_meta_leader(leader_region)
    site.wait_until_mirrored()
    site.wait_until_saved()
    machine = site.machine()
    phrase = machine.plan("failover")["confirm"]  # after the crash, a plan would take longer than the shortest wait
    site.kill("east")
    crashed = time.monotonic()
    site.pause(seconds)
    leaders = [site.monitor(name, "jsz")["meta_cluster"].get("leader") for name in site.regions["west"]]
    site.note(f"the run begins {time.monotonic() - crashed:.1f} s after the crash, when west's servers name the leaders {leaders}")
    retries = guards.Retries("the failover", guards.AFTER_LOSS)
    words = ("run", "failover", "--from", "east", "--to", "west", "--confirm", phrase, "--reason", "a test")
    while retries.are_needed((run := machine.farshore(*words)).refusal()):
        site.note(f"the run is refused, and begins again {time.monotonic() - crashed:.1f} s after the crash")
    check_done(site, run)
    check("the run has made the rescue, and removed a server", "form a quorum until" in run.text and "is removed" in run.text, run.text)


if __name__ == "__main__":
    if server_version() < (2, 15):
        print("a rescue needs nats-server 2.15: skipped")
        sys.exit(77)
    for start in parts.select(STARTS):
        with Incident(*sys.argv[1:], origins=ORIGINS, has_arbiter=False) as incident:
            fail_over(incident, *start)
