"""`check` leads a deployment with MQTT to GO, its failover needs no waiver, and no write probe reaches an MQTT client.

usage: devices.py FARSHORE
"""
import contextlib
import json
import re
import shlex
import sys
import time

import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT
from empty import Site, applications, check_devices, list_chosen_at_night
from guards import AFTER_LOSS
from shared import Cases


def add_devices(site):
    for name, topic in (("sensor", "alerts/+"), ("latecomer", "late/news")):
        with site.device("east-n1", name) as device:
            device.subscribe(topic)
    with site.device("east-n1", "door", is_clean=True) as door:
        door.publish("state/window", "open", retain=True)
        door.publish("state/window", "", retain=True)
        door.publish("state/door", "open", retain=True)
        door.publish("alerts/smoke", "waits for the sensor")


def find_probes(device, seconds):
    """The write probes that arrive within that time."""
    until = time.time() + seconds
    with contextlib.suppress(TimeoutError):
        while (left := until - time.time()) > 0:
            device.socket.settimeout(left)
            device.read_packet()
    return [message for message in device.inbox if "farshore-probe" in message["topic"]]


def check_leads_to_go(site):
    site.farshore("setup", "--repair", "--yes")
    add_devices(site)
    text = site.farshore("check").stdout
    problem = text.split("\n\n")[1]
    check("check leads with MQTT", problem.startswith(f"STOP  If east fails, no MQTT client of {ACCOUNT} can connect.\n"), text)
    check("and says so once", text.count("STOP  ") == 1 and "would be lost" not in text, text)

    (command,) = re.findall(r"`farshore --config \S+ (.*?)`", problem)
    (entry,) = re.findall(r"objectives:\s+accept_loss:\s+- (.*)", problem)
    site.add_settings(objectives={"accept_loss": [json.loads(entry)]})
    site.farshore(*shlex.split(command), "--yes")
    add_devices(site)  # a new mirror seems to lag until it gets a message, if its origin's last one was deleted

    def is_go():
        if (done := site.farshore("check")).returncode != 0:
            time.sleep(1)
            raise ApiError(done.stdout)
        return True
    retry("check to say GO after its fix", is_go, 40)
    site.wait_until_saved("$MQTT.msgs.alerts", "$MQTT.msgs.late", "$MQTT_rmsgs_")
    yield
    yield
    check_devices(site, "west-n1", "failover")
    with site.device("west-n1", "door") as door:
        check("a clean session that has ended does not come back", not door.has_session)
        door.subscribe("state/window")
        find_probes(door, 1)
        check("nor does a retained message that was cleared", not door.inbox, door.inbox)


def prepared(farshore):
    """The applications of empty.py, whose streams are also created empty, share the outage."""
    options = [word for name in list_chosen_at_night() for word in ("--create-empty", name)]
    with Site(farshore) as site, Cases(site, check_leads_to_go, applications) as cases:
        site.lose("east")
        cases.resume(site.plan("failover", *options, retry_on=AFTER_LOSS))
        site.finish("failover", *options, retry_on=AFTER_LOSS)
        cases.resume()
        site.start("east")
        site.fail_back()
        cases.resume()


def probes(farshore):
    """A subscriber to all topics comes between the observer's searches, behind a gateway, and stays for a switchover."""
    with Site(farshore, servers=1) as site:
        add_devices(site)
        site.wait_until_saved("$MQTT_rmsgs_")
        with site.device("west-n1", "all") as device:
            device.subscribe("#")
            check("the observer sends no probe", not (found := find_probes(device, 12)), found)
            writes = site.json("status", "--for", "3s")["writes"]
            check("status finds the stream that accepts writes", {row["stream"] for row in writes} == {"ORDERS"}, writes)
            site.farshore("check")
            site.finish("switchover", "--streams", "ORDERS")
            check("nor do status, check and a run", not (found := find_probes(device, 2)), found)


if __name__ == "__main__":
    for part in parts.select([prepared, probes]):
        part(sys.argv[1])
