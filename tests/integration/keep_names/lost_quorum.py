"""Two regions of three servers whose failover leaves no lasting meta quorum. Each story ends with a meta leader.

usage: lost_quorum.py FARSHORE

The operator's system login may not remove a server. A restart of the standby's servers ends a rescue, as its five minutes would.
"""
import json
import os
import sys

import parts
from checks import check, retry
from deployment import Deployment
from gate import ORDERS, fail_over, start_after_gates
from guards import AFTER_LOSS, AFTER_RESTART
from servers import server_version

REMOVE = "$JS.API.SERVER.REMOVE"


class TwoRegions(Deployment):
    def __init__(self, farshore):
        super().__init__(farshore, servers=3, origins=ORDERS, has_tails=False, has_arbiter=False)

    def adapt_settings(self, settings):
        settings["nats"]["operator"]["sys"] = {"creds_file": self.accounts["SYS"].user("no-removal", deny_publish=[REMOVE])}
        return settings

    def meta(self, name="west-n1"):
        return self.monitor(name, "jsz")["meta_cluster"]

    def log_index(self, name):
        (groups,) = self.monitor(name, "raftz?group=_meta_").values()
        return groups["_meta_"]["pindex"]

    def status(self):
        """As another machine sees it, which has no journal."""
        return self.json("status", env={"XDG_STATE_HOME": os.path.join(self.root, "elsewhere")})

    def wait_for_next(self, text):
        status = {}

        def is_advised():
            status.update(self.status())
            print("NEXT:", status["next"]["text"], flush=True)
            return text in status["next"]["text"]

        retry(f"the advice to {text}", is_advised)
        return status

    def fail_over(self):
        self.publish("orders.new", ["before"], "east")
        self.wait_until_mirrored()
        self.wait_until_saved()
        self.kill("east")
        fail_over(self)
        self.publish("orders.new", ["after"])

    def end_rescue(self):
        self.kill("west")
        self.start("west")

    def follow_rescue(self, status):
        command = status["next"]["command"]
        check("NEXT names a rescue without regions", command.startswith("farshore plan rescue --config"), command)
        self.finish("rescue", retry_on=AFTER_LOSS + AFTER_RESTART)
        self.wait_for_meta_leader()

    def check_working(self, region):
        self.wait_for_meta_leader()
        self.ask("CONSUMER.DURABLE.CREATE.ORDERS.new", {"stream_name": "ORDERS", "config": {"durable_name": "new"}})
        check(f"ORDERS is in {region} with all its messages",
              self.region_of("ORDERS") == region and list(map(json.loads, self.payloads("ORDERS"))) == ["before", "after"])
        retry("a status with a lasting quorum", lambda: (meta := self.status()["meta"])["has_quorum"] and not meta["rescue"]["is_alarm"])


def check_alarm(site):
    status = site.wait_for_next("start one more JetStream server in west")
    rescue = status["meta"]["rescue"]
    check("the end of the rescue is a critical alarm with a countdown",
          rescue["is_alarm"] and 0 < rescue["left_ms"] < 300000 and status["next"]["severity"] == "crit", status)
    check("the text of status has the alarm", "JetStream quorum ends in 0" in site.farshore("status").stdout)
    check("another machine knows when the rescue began", rescue["is_timed"], rescue)


def check_lapse(site):
    site.end_rescue()
    status = site.wait_for_next("rescue the JetStream quorum, then start one more JetStream server in west")
    check("status says that there is no quorum", status["meta"]["has_quorum"] is False and status["meta"]["quorum"] == 4, status["meta"])
    check("nothing has renewed the rescue", not site.meta().get("rescue") and not site.meta().get("leader"), site.meta())
    return status


def check_no_rescue_of_east(site, reason="east was failed over"):
    plan = site.json("plan", "rescue", "--from", "west", "--to", "east")
    check("no rescue goes into the region that was failed over", plan["exit_code"] == 3 and reason in plan["lack"], plan)


def check_missed_failback(site):
    """West-n3 still has the failover's state when all servers start again, and it starts first."""
    site.stop("west-n3")
    site.wait_for_meta_leader()
    site.finish("failback", waive=["G22", "G23:*", "G33:*", "G37:*"], retry_on=AFTER_RESTART)
    for name in list(site.running):
        site.stop(name)
    site.launch("west-n3")
    site.wait_until_listening("west-n3")
    outputs = start_after_gates(site, [name for name in site.ports if name != "west-n3"])
    check("no gate of east sets the streams aside", not any("is now in" in outputs[name] for name in site.regions["east"]), outputs)
    site.check_working("east")


def two_return(farshore):
    """The rescue ends twice, only two servers return at first, and a standby server misses the failback."""
    with TwoRegions(farshore) as site:
        site.fail_over()
        check_alarm(site)
        site.follow_rescue(check_lapse(site))
        check_alarm(site)
        site.end_rescue()
        start_after_gates(site, ["east-n1", "east-n2"])
        status = site.wait_for_next("or start the other servers of east")
        check("the returned servers' meta logs are empty", site.log_index("east-n1") == site.log_index("east-n2") == 0)
        check_no_rescue_of_east(site)
        site.follow_rescue(status)
        site.check_working("west")
        start_after_gates(site, ["east-n3"])
        site.wait_for_meta_leader()
        check_missed_failback(site)


def five_members(farshore):
    """All servers return after the rescue has ended. Later one is no member, and each region dies in turn."""
    with TwoRegions(farshore) as site:
        site.fail_over()
        check_lapse(site)
        start_after_gates(site, site.regions["east"])
        site.check_working("west")

        site.stop("east-n3")
        site.wait_for_meta_leader()
        with site.client("SYS", "west") as system:
            system.must(REMOVE, {"peer": "east-n3"})
        retry("a meta group of five", lambda: site.meta()["cluster_size"] == 5)
        site.stop("east-n1")
        site.stop("east-n2")
        site.check_working("west")
        check("three of five need no rescue", "keeps its quorum" in site.json("plan", "rescue")["lack"])

        start_after_gates(site, ["east-n1", "east-n2"])
        site.wait_for_meta_leader()
        site.wait_until_saved()
        site.kill("west")
        site.wait_for_next("restore JetStream servers: the meta group has no quorum, 2 of 5")
        check_no_rescue_of_east(site, "east")  # only west may know of the failover, but east has no mirror either
        start_after_gates(site, site.regions["west"])
        site.check_working("west")


if __name__ == "__main__":
    if server_version() < (2, 15):
        print("a rescue needs nats-server 2.15: skipped")
        sys.exit(77)
    for part in parts.select([two_return, five_members]):
        part(os.path.abspath(sys.argv[1]))
