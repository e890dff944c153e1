"""A planned move ends with mirrors that follow their origins, and renews its lock on connections of its own.

usage: moved_mirrors.py FARSHORE STOP_AT
"""
import sys
import time

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS
from on_call import Hold, Incident, skip_old_servers


def deploy(farshore, stop_at, servers):
    site = Incident(farshore, stop_at, servers=servers, origins={"ORDERS": ORIGINS["ORDERS"]})
    site.wait_until_saved()
    return site


def check_follows(site, mirror):
    link = site.info(mirror, "east")["mirror"]
    check(f"{mirror} is in contact with its origin", 0 <= link["active"] < 3e9, link)


def one_replica(farshore, stop_at):
    """The bucket's mirror stays in place while its origin leaves, as in a failback, and no step-down can wake it."""
    with deploy(farshore, stop_at, 1) as site:
        site.add_stream(ACCOUNT, "east", "KV_PREFS", **ORIGINS["KV_PREFS"])
        site.publish("$KV.PREFS.colour", [{"is": "old"}], "east")
        run = site.machine().begin("switchover", "--streams", "KV_PREFS", "--to", "west", waive=["G37:*"])
        check("the switchover is DONE", run.code == 0 and "NOT FOLLOW" not in run.text, run.text)
        site.publish("$KV.PREFS.colour", [{"is": "new"}])
        time.sleep(2)
        value = site.request("$JS.API.DIRECT.GET.KV_PREFS", {"last_by_subj": "$KV.PREFS.colour"}, "east")
        check("a get in the standby returns the newest value", value == {"is": "new"}, value)
        check_follows(site, "KV_PREFS_MIRROR")


def heartbeat_connections(site):
    """The run's connections in east that have sent more than one message. Those of the system account are left out."""
    rows = [row for name in site.regions["east"] for row in site.monitor(name, "connz?auth=1")["connections"]]
    return [row for row in rows if "-switchover-" in row.get("name", "") and row["in_msgs"] > 1 and row.get("name_tag") == ACCOUNT]


def late_election(farshore, stop_at):
    """The origin changes its leader after its own steps have ended, as on busy servers."""
    with deploy(farshore, stop_at, 3) as site:
        hold = Hold(site, "verify.ORDERS")
        run = site.machine().begin("switchover", waive=["G37:*"], hold=hold)
        retry("heartbeats on a second connection", lambda: len(heartbeat_connections(site)) == 2)
        site.ask("STREAM.LEADER.STEPDOWN.ORDERS")
        time.sleep(3)
        hold.release()
        check("the switchover is DONE", run.wait().code == 0 and "NOT FOLLOW" not in run.text, run.text)
        check_follows(site, "ORDERS_MIRROR")


def main():
    for part in parts.select([one_replica, late_election]):
        skip_old_servers()
        part(*sys.argv[1:])


if __name__ == "__main__":
    main()
