#!/usr/bin/env python3
"""A run acts in each stream's own account, in operator mode over TLS.

Three accounts have a stream ORDERS on the same subject. Two of them have the same name, and the third has no login in
the configuration. The operator's users may not publish to $SYS.REQ.USER.INFO.

Usage: accounts.py FARSHORE
"""
import json
import os
import sys

from checks import check, retry
from operator_mode import write_private
from testbed import Testbed

USER_INFO, CONNZ = "$SYS.REQ.USER.INFO", "$SYS.REQ.SERVER.PING.CONNZ"
BUCKET = {"max_msgs_per_subject": 1, "allow_direct": True, "allow_rollup_hdrs": True, "deny_delete": True, "discard": "new"}


class Deployment(Testbed):
    """The accounts "first" and "second" are both named SHOP."""

    def __init__(self):
        super().__init__({"east": 1, "west": 1, "arbiter": 1}, accounts=("SHOP", "SHOP", "OTHER"), farshore=sys.argv[1])
        self.accounts["first"], self.accounts["second"] = self.operator.accounts[1:3]

    def fill(self):
        for count, account in enumerate(("first", "second", "OTHER"), start=1):
            self.add_stream(account, "east", "ORDERS", subjects=["orders.>"], max_msgs=1000 * count)
            self.add_stream(account, "west", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
            for _ in range(count):
                retry("an ack", lambda account=account: self.publish(account, "east").get("seq"))
            retry("a whole mirror", lambda account=account, count=count: self.info(account)["state"]["messages"] >= count)
        for bucket in ("FARSHORE_STATE", "FARSHORE_LOCK"):
            self.add_stream("first", "west", "KV_" + bucket, subjects=[f"$KV.{bucket}.>"], **BUCKET)
        self.add_stream("first", "west", "FARSHORE_JOURNAL", subjects=["farshore.journal.>"], deny_delete=True)

    def publish(self, account, region):
        client = self.client(account, region)
        try:
            return client.request("orders.new", {}) or {}
        finally:
            client.close()

    def info(self, account):
        return self.api(account, "west", "STREAM.INFO.ORDERS_MIRROR")

    def owners(self, account):
        return self.api(account, "west", "STREAM.NAMES", {"subject": "orders.new"})["streams"]

    def write_config(self, name, system_denied):
        system = {"creds_file": self.accounts["SYS"].user(name, deny_publish=system_denied)}
        apps = [{"creds_file": self.accounts[account].user(name, deny_publish=[USER_INFO])} for account in ("first", "second")]
        settings = self.default_settings()
        settings["nats"].update(view=system, observe=apps, operator={"sys": system, "app": apps})
        return write_private(os.path.join(self.dir, name + ".yaml"), json.dumps(settings))

    def json_with(self, config, *words):
        done = self.farshore(*words, "--json", config=config)
        return {"stderr": done.stderr, **json.loads((done.stdout.splitlines() or ["{}"])[-1])}

    def run(self, config, plan, waive=()):
        return self.json_with(config, *self.run_words("failover", plan, waive=waive))


def guards(plan, name):
    return [guard for guard in plan["guards"] if guard["id"] == name]


def fail_over(nats, good, blind):
    keys = sorted(nats.accounts[account].key for account in ("first", "second"))

    def planned():
        plan = nats.json_with(good, "plan", "failover")
        return plan if plan.get("exit_code") in (0, 1) else print(plan, flush=True)

    plan = retry("a plan that can run", planned)
    check("the plan has the streams of the two accounts with a login",
          sorted(stream["account_key"] for stream in plan["streams"]) == keys, plan)
    check("G4 names the account without a login", any("OTHER" in guard["text"] for guard in guards(plan, "G4")), plan)

    stopped = nats.json_with(blind, "plan", "failover")
    check("a plan whose accounts no server confirms is a STOP",
          stopped["exit_code"] == 2 and any(guard["state"] == "STOP" for guard in guards(stopped, "G7")), stopped)
    result = nats.run(blind, stopped, waive=["G4"])  # no observer has sampled the origins
    check("its run sends nothing", result["result"] == "REFUSED" and nats.owners("first") == ["ORDERS"], result)

    result = nats.run(good, plan, waive=["G4"])
    check("one run moves both accounts", result["result"] == "DONE", result)
    for count, account in enumerate(("first", "second"), start=1):
        ack = retry("an ack", lambda account=account: (ack := nats.publish(account, "west")).get("seq") and ack)
        check(f"the {account} account's mirror continues its own sequence",
              ack["stream"] == "ORDERS_MIRROR" and ack["seq"] > count, ack)
    check("the account without a login is untouched",
          nats.owners("OTHER") == ["ORDERS"] and "mirror" in nats.info("OTHER")["config"])


def main():
    with Deployment() as nats:
        nats.fill()
        good, blind = nats.write_config("good", []), nats.write_config("blind", [CONNZ])
        nats.spawn("observe", config=good)
        nats.wait_until_saved()
        nats.lose("east")
        fail_over(nats, good, blind)


if __name__ == "__main__":
    main()
