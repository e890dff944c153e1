"""Watching disturbs no subscriber, and NEXT names the cause of a stuck mirror and of lame duck mode.

usage: causes.py FARSHORE
"""
import signal
import sys

from checks import ApiError, check, retry
from deployment import ACCOUNT, Deployment
from guards import AFTER_LOSS
from servers import connect, server_version
from shared import Cases

ORIGINS = {"ORDERS": {"subjects": ["orders.>"]}, "LOG": {"subjects": ["log.>"]}, "SHARED": {"subjects": ["shared.>"]}}


class Exporting(Deployment):
    def super_cluster(self, *args):
        account = self.accounts[ACCOUNT]
        account.jwt = account.sign(exports=[{"subject": "shared.>", "type": "stream"}])
        super().super_cluster(*args)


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


def subscribers(site):
    subscriber = attach(site, "west", b"SUB orders.> 1\r\n")
    is_traced = server_version() >= (2, 11)
    wait_for_status(site, "a subscriber or an export changes nothing about how a subject is probed",
                    lambda status: takers(status) == {(name.lower(), name, is_traced) for name in ORIGINS})
    yield
    yield
    wait_for_status(site, "the probe follows the subject to the promoted stream",
                    lambda status: ("orders", "ORDERS_MIRROR", is_traced) in takers(status))
    check("the subscriber got nothing", count_messages(*subscriber) == 0)


def stuck_mirror(site):
    config = site.info("LOG_MIRROR")["config"]
    site.ask("STREAM.UPDATE.LOG_MIRROR", {**config, "max_msgs": 2, "discard": "new"})
    site.publish("log.a", ["one", "two", "three"], "east")
    wait_for_status(site, "NEXT says why the mirror is stuck", lambda status: "LOG_MIRROR: it is stuck, and full" in status["next"]["text"])
    site.ask("STREAM.UPDATE.LOG_MIRROR", config)  # so that the failover needs no waiver
    yield


def lame_duck(site):
    yield
    wait_for_status(site, "NEXT names lame duck mode", lambda status: "lame duck" in status["next"]["text"])
    plan = site.farshore("plan", "failover").stdout
    check("so does the plan", "lame duck" in plan and "this machine's connection" not in plan, plan)


def main():
    if server_version() < (2, 10):
        print("tail mirrors need nats-server 2.10: skipped")
        sys.exit(77)
    with Exporting(sys.argv[1], origins=ORIGINS, keeps_names=False) as site:
        site.wait_until_saved()
        with Cases(site, subscribers, stuck_mirror, lame_duck) as cases:
            clients = [attach(site, "east") for _ in range(100)]  # in lame duck mode, the server closes one a second
            site.running["east-n1"].send_signal(signal.SIGUSR2)
            cases.resume()
            site.lose("east")
            for link, _ in clients:
                link.close()
            cases.resume(site.finish("failover", retry_on=AFTER_LOSS))


if __name__ == "__main__":
    main()
