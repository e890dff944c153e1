"""check, write probes and the observer with two accounts, on real servers in operator mode.

check_accounts.py FARSHORE

Both accounts have a stream ORDERS on the subjects orders.>, and BILLING also has INVOICES.
"""
import json
import os
import sys

from checks import expect, failed, retry
from operator_mode import write_private
from testbed import Testbed

FARSHORE = sys.argv[1]
USER_INFO, CONNZ = "$SYS.REQ.USER.INFO", "$SYS.REQ.SERVER.PING.CONNZ"
STREAMS = (("SHOP", "ORDERS"), ("BILLING", "ORDERS"), ("BILLING", "INVOICES"))


class Deployment:
    def __init__(self, nats):
        self.nats = nats
        self.shop, self.billing, self.system = (nats.accounts[name] for name in ("SHOP", "BILLING", "SYS"))
        self.stock = [self.shop.creds, self.billing.creds]
        self.denied = [account.user("denied", deny_publish=[USER_INFO]) for account in (self.shop, self.billing)]
        self.no_connz = self.system.user("no-connz", deny_publish=[CONNZ])
        for account, stream in STREAMS:
            nats.add_stream(account, "east", stream, subjects=[stream.lower() + ".>"])
            nats.add_stream(account, "west", stream + "_MIRROR", mirror={"name": stream})

    def config(self, name, app, observe=None, view=None, without_urls=None):
        """Writes a configuration whose logins are these creds files; JSON is YAML."""
        def logins(paths):
            return [{"creds_file": path} for path in paths]
        regions = [{"name": region, "role": role, "nats": {} if region == without_urls else {"urls": self.nats.urls(region)}}
                   for region, role in (("east", "primary"), ("west", "standby"), ("arbiter", "arbiter"))]
        shared = {"tls": {"ca": self.nats.ca}, "view": {"creds_file": view or self.system.creds},
                  "observe": logins(observe or app),
                  "operator": {"sys": {"creds_file": self.system.creds}, "app": logins(app)}}
        return write_private(os.path.join(self.nats.dir, name + ".yaml"),
                             json.dumps({"version": 1, "name": name, "nats": shared, "regions": regions,
                                         "failover": {"keep_names": False}}))

    def run(self, config, *words):
        return self.nats.farshore(*words, config=config)

    def checks(self, config):
        done = self.run(config, "check", "--json")
        return {row["id"]: row for row in json.loads(done.stdout or sys.exit(done.stderr))["checks"]}

    def check_finds(self, title, config, **results):
        """Exactly these checks must not be GO. Returns all by id."""
        checks = self.checks(config)
        bad = {name: row["result"] for name, row in checks.items() if row["result"] != "GO"}
        if results and not any(item["result"] != "GO" and not is_repeated(checks, item) for item in checks["plan"]["items"]):
            bad.pop("plan", None)
        expect(title, bad == results, [(name, checks[name]["result"], checks[name]["evidence"]) for name in {*bad, *results}])
        return checks


def is_repeated(checks, finding):
    """Does a check other than `plan` have this guard's finding?"""
    return any(item.get("guard") == finding["guard"] for name, row in checks.items() if name != "plan" for item in row["items"])


def items(row):
    return {item["name"]: item for item in row["items"]}


def two_accounts_pass(place):
    checks = place.check_finds("two accounts pass", place.config("stock", place.stock))
    login = items(checks["logins"])["west/operator.app[1]"]
    expect("a login has its account's name and key", (login["account"], login["account_key"]) == ("BILLING", place.billing.key), login)
    keys = {name: item["account_key"] for name, item in items(checks["coverage"]).items()}
    expect("so has each stream", keys == {f"{account}/{stream}": place.nats.accounts[account].key for account, stream in STREAMS}, keys)


def user_info_denied(place):
    place.check_finds("without USER.INFO the view establishes the accounts, but the permissions are unchecked",
                 place.config("denied", place.denied), logins="WARN")
    checks = place.check_finds("without CONNZ as well they are unknown", place.config("unknown", place.denied, view=place.no_connz),
                               logins="UNKNOWN", limits="UNKNOWN", buckets="UNKNOWN", privileges="WARN")
    expect("the remedy names both subjects", USER_INFO in checks["logins"]["remedy"] and CONNZ in checks["logins"]["remedy"])


def login_missing(place):
    checks = place.check_finds("an account without a login stops", place.config("missing", place.denied[:1]),
                          logins="STOP", limits="UNKNOWN", observer="WARN")
    expect("it is named", items(checks["logins"])["west/account/BILLING"]["result"] == "STOP"
           and "BILLING in west" in checks["logins"]["remedy"], checks["logins"])


def wrong_order(place):
    checks = place.check_finds("buckets in the second login's account stop", place.config("swapped", place.stock[::-1]),
                          buckets="STOP")
    expect("the remedy is the order", "list the login of account SHOP first" in checks["buckets"]["remedy"], checks["buckets"])
    checks = place.check_finds("observe that begins elsewhere warns", place.config("mixed", place.stock, place.stock[::-1]),
                          buckets="WARN")
    expect("the remedy is the order", "account SHOP first under nats.observe" in checks["buckets"]["remedy"], checks["buckets"])


def region_without_urls(place):
    checks = place.check_finds("a region without URLs passes", place.config("no-urls", place.stock, without_urls="east"))
    expect("with advice", "nats.urls of east" in checks["regions"]["remedy"], checks["regions"])


def probes(place, title, config, expected):
    """expected: the sorted names of the streams that answer probes through the standby."""
    writes = json.loads(place.run(config, "status", "--json", "--for", "5s").stdout)["writes"]
    found = sorted(f'{row["account"]}/{row["stream"]}' for row in writes if row["via"] == "west" and row["result"] == "taken")
    expect(title, found == expected, found)


def receive_until_pong(client):
    """Everything that the server has sent to the client so far."""
    client.send("PING\r\n")
    received = b""
    while (line := client.file.readline()).strip() != b"PONG":
        received += line or sys.exit("the server closed the connection")
    return received


def probes_stay_in_their_account(place):
    spy = place.nats.client("SHOP", "west")
    spy.send("SUB invoices.> 2\r\n")
    receive_until_pong(spy)
    everything = ["BILLING/INVOICES", "BILLING/ORDERS", "SHOP/ORDERS"]
    probes(place, "each account's subjects are probed", place.config("probes", place.stock), everything)
    probes(place, "also without USER.INFO", place.config("probes-denied", place.denied), everything)
    if not place.nats.monitor("west-n1", "varz")["version"].startswith("2.9."):  # there an only login probes every subject
        probes(place, "one login probes its own account only", place.config("probes-one", place.stock[:1]), ["SHOP/ORDERS"])
    received = receive_until_pong(spy)
    expect("no probe is published in another account", b"invoices" not in received, received)


def main():
    with Testbed(accounts=("SHOP", "BILLING"), farshore=FARSHORE) as nats:
        place = Deployment(nats)
        config = place.config("observer", place.stock)
        observer = nats.spawn("observe", config=config)

        def observed():
            with open(observer.log, encoding="utf-8") as file:
                return file.read()
        retry("the observer misses its bucket", lambda: "bucket FARSHORE_STATE" in observed())
        done = place.run(config, "setup", "--yes")
        expect("setup succeeds", done.returncode == 0, done.stdout, done.stderr)
        retry("the observer has found the new bucket", lambda: place.checks(config)["observer"]["result"] == "GO")
        for part in (two_accounts_pass, user_info_denied, login_missing, wrong_order, region_without_urls, probes_stay_in_their_account):
            part(place)
        expect("stock credentials cause no note", "not probed" not in observed() and "another account" not in observed(), observed())
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
