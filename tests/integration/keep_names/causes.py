"""Watching disturbs no subscriber, and NEXT names the cause of a stuck mirror and of lame duck mode.

usage: causes.py FARSHORE
"""
import json
import signal
import sys
import time

import parts
from deployment import ACCOUNT, Deployment, check, server_version
from guards import AFTER_LOSS
from operator_mode import ApiError, retry
from servers import connect

ORIGINS = {"ORDERS": {"subjects": ["orders.>"]}, "LOG": {"subjects": ["log.>"]}}


def wait_for_status(site, what, holds):
    def attempt():
        status = site.json("status", "--for", "3s")
        if not holds(status):
            raise ApiError([status["next"], status["writes"]])
        return status
    retry(what, attempt, 60)
    check(what, True)


def attach(site, region, commands=b""):
    link, reader = connect(site.ports[site.regions[region][0]]["client"], creds=site.accounts[ACCOUNT].creds, ca=site.ca)
    link.sendall(commands)
    return link, reader


def count_messages(link, reader):
    link.sendall(b"PING\r\n")
    return sum(line.startswith((b"MSG", b"HMSG")) for line in iter(reader.readline, b"PONG\r\n"))


def takers(status):
    """Each subject's stream, and whether a probe found it."""
    return {(row["subject"].partition(".")[0], row["stream"], row["code"] == 10071) for row in status["writes"] if row["via"] == "west"}


def subscribers(farshore):
    with Deployment(farshore, origins=ORIGINS, keeps_names=False) as site:
        site.wait_until_observed()
        subscriber = attach(site, "west", b"SUB orders.> 1\r\n")
        time.sleep(13)  # until the observer has looked again
        count_messages(*subscriber)
        wait_for_status(site, "only the subject without a subscriber is probed",
                        lambda status: takers(status) == {("orders", "ORDERS", False), ("log", "LOG", True)})
        check("the subscriber got nothing", count_messages(*subscriber) == 0)
        site.lose("east")
        site.finish("failover", retry_on=AFTER_LOSS)
        wait_for_status(site, "the leader's response follows the subject to the promoted stream",
                        lambda status: ("orders", "ORDERS_MIRROR", False) in takers(status))
        check("the subscriber got only the run's one probe", count_messages(*subscriber) == 1)
        with open(site.config, "r+", encoding="utf-8") as file:
            config = json.load(file)
            file.seek(0)
            json.dump({**config, "write_probes": "always"}, file)
        site.json("status", "--for", "3s")
        check("write_probes: always reaches it", count_messages(*subscriber) > 0)


def stuck_mirror(farshore):
    with Deployment(farshore, origins=ORIGINS) as site:
        site.ask("STREAM.UPDATE.LOG_MIRROR", {**site.info("LOG_MIRROR")["config"], "max_msgs": 2, "discard": "new"})
        site.publish("log.a", ["one", "two", "three"], "east")
        wait_for_status(site, "NEXT says why the mirror is stuck",
                        lambda status: "LOG_MIRROR: it is stuck, and full" in status["next"]["text"])


def lame_duck(farshore):
    with Deployment(farshore, origins=ORIGINS) as site:
        site.wait_until_observed()
        clients = [attach(site, "east") for _ in range(100)]  # the server closes one a second
        site.servers.running["east-n1"].send_signal(signal.SIGUSR2)
        wait_for_status(site, "NEXT names lame duck mode", lambda status: "lame duck" in status["next"]["text"])
        plan = site.farshore("plan", "failover").stdout
        check("so does the plan", "lame duck" in plan and "this machine's connection" not in plan and clients, plan)


def main():
    if server_version() < (2, 10):
        print("tail mirrors need nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([subscribers, stuck_mirror, lame_duck]):
        part(sys.argv[1])


if __name__ == "__main__":
    main()
