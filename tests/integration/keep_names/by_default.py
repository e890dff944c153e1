"""Without `failover.keep_names`, a primary with gates keeps names, and a deployment that is failed over keeps its mode.

usage: by_default.py FARSHORE
"""
import sys

import parts
from checks import check
from deployment import ORIGINS
from gate import EAST, pass_gates
from guards import AFTER_LOSS, AFTER_RESTART
from restored import Gated
from watcher import wait_until_sound, watch

WAIVED = ["G4", "G23:*", "G33:*"]


class Site(Gated):
    def adapt_settings(self, settings):
        return {key: value for key, value in settings.items() if key != "failover"}

    def lose_east(self):
        self.publish("orders.new", [1], "east")
        self.wait_until_mirrored()
        self.wait_until_saved()
        self.kill("east")

    def check_command(self, verb, option):
        text = self.farshore("plan", verb).stdout
        check(f"the {verb}'s command has {option}", option in text.partition(f"farshore run {verb}")[2].partition("\n")[0].split(), text)

    def return_east(self):
        self.start("east")
        self.wait_for_meta_leader()


def kept(site):
    names = next(each for each in site.json("check")["checks"] if each["id"] == "names")
    check("check expects the names to be kept", names["result"] == "GO" and "keep their names" in str(names), names)
    site.lose_east()
    plan = site.plan("failover", retry_on=AFTER_LOSS)
    check("the plan knows the dead servers' gates", "delete-origins" in plan["confirm"], plan)
    site.check_command("failover", "--keep-names")
    result = site.finish("failover", waive=WAIVED, retry_on=AFTER_LOSS)
    check("the run's id tells fence watchdogs that it reclaims", "failover_reclaim" in result["run"], result)
    check("the stream has its name", site.payloads("ORDERS") == ["1"], site.payloads("ORDERS"))
    pass_gates(site)
    site.return_east()
    watch(site, EAST)
    wait_until_sound(site)
    site.finish("reconcile", retry_on=AFTER_RESTART)
    site.finish("failback", waive=WAIVED, retry_on=AFTER_RESTART)
    check("it is home under its name", site.info("ORDERS")["cluster"]["name"] == "east", site.info("ORDERS"))


def not_kept(site):
    site.lose_east()
    site.finish("failover", "--no-keep-names", waive=WAIVED, retry_on=AFTER_LOSS)
    site.return_east()
    site.plan("failback", retry_on=AFTER_RESTART)
    site.check_command("failback", "--no-keep-names")


def main(farshore):
    for part in parts.select((kept, not_kept)):
        with Site(farshore, origins={"ORDERS": ORIGINS["ORDERS"]}) as site:
            part(site)


if __name__ == "__main__":
    main(sys.argv[1])
