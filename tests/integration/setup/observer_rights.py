"""What `setup logins` gives an application's account in operator mode: the observer's rights, and the mirrors' import.

Usage: observer_rights.py FARSHORE
"""
import json
import os
import shutil
import signal
import sys

from checks import check, finish, retry
from manual_steps import read
from nsc_store import SET_UP, SmallSite

STREAMS = 60  # their subjects exceed max_control_line several times
API = "$JS.API."


def describe(site, what):
    site.shell(f"nsc describe {what} --json >described.json")
    return json.loads(read(site.dir + "/described.json"))


def is_refused(site, who, subject):
    with site.client(who, "rg2") as client:
        client.send(f"PUB {subject} 0\r\n\r\nPING\r\n")
        while not (line := client.file.readline()).startswith((b"-ERR", b"PONG")):
            assert line, "the server closed the connection"
        return b"Permissions Violation" in line


def check_import(site, when, name):
    """A mirror that names the prefix copies its origin, and does not answer that origin's gets."""
    site.add_stream("shop", "rg1", name, subjects=[name], allow_direct=True)
    config = site.add_stream("shop", "rg2", name + "_COPY", mirror={"name": name, "external": {"api": "$NRG.FARSHORE"}})["config"]
    with site.client("shop", "rg2") as client:
        retry("a write", lambda: client.request_ok(name, "x"))
        client.wait_for_sequence(name + "_COPY", 1)
    check(f"{when}, a mirror copies through the import", not config["mirror_direct"], config)


def check_rights(site):
    for number in range(STREAMS):
        site.add_stream("shop", "rg1", f"EVENTS_OF_TENANT_{number}", subjects=[f"tenant.{number}.>"], storage="memory")
    site.succeeds("the account has an observer with permissions of its own, and imports another account's consumer API",
                  "nsc add user --account SHOP --name farshore-observe-shop --allow-pub old\n"
                  "nsc add export --account BILLING --service --subject '$JS.API.CONSUMER.>'\n"
                  "nsc add import --account SHOP --service --remote-subject '$JS.API.CONSUMER.>' --local-subject 'billing.CONSUMER.>' "
                  f"--src-account {describe(site, 'account BILLING')['sub']}\n"
                  f"for name in BILLING SHOP; do nsc push --account $name {site.target()}; done")
    account, user = describe(site, "account SHOP")["nats"], describe(site, "user --account SHOP --name farshore-observe-shop")
    site.succeeds("config init", "farshore config init --context sys --context shop")
    site.succeeds("setup logins", SET_UP)
    shutil.copy(site.env["XDG_CONFIG_HOME"] + "/farshore/farshore.d/logins/farshore-observe-shop.creds", site.dir + "/observer.creds")
    now = describe(site, "account SHOP")["nats"]
    (key,) = now.pop("signing_keys")
    check("the account gains only a signing key and an import", {**now, "imports": account["imports"]} == account and
          len(now["imports"]) == 2 and account["imports"][0] in now["imports"], now)
    check("the observer keeps its key", describe(site, "user --account SHOP --name farshore-observe-shop")["sub"] == user["sub"])
    check("nsc cannot sign another user with the observer's signing key", not site.shell(f"find . -name '{key['key']}*'").stdout)

    site.add_stream("shop", "rg2", "ORDERS_MIRROR", mirror={"name": "ORDERS"})
    site.api("observer", "rg2", "STREAM.PURGE.ORDERS_MIRROR")
    for subject in ("STREAM.MSG.DELETE.ORDERS_MIRROR", f"STREAM.PURGE.EVENTS_OF_TENANT_{STREAMS - 1}_MIRROR"):
        check("the observer may send " + subject, not is_refused(site, "observer", API + subject))
    for subject in ("STREAM.PURGE.ORDERS", "STREAM.MSG.DELETE.ORDERS", "STREAM.DELETE.ORDERS_MIRROR", "STREAM.MSG.GET.ORDERS_MIRROR",
                    "STREAM.CREATE.NEW", "CONSUMER.CREATE.ORDERS", "CONSUMER.RESET.ORDERS.billing", "STREAM.PURGE.LATE_MIRROR"):
        check("the observer may not send " + subject, is_refused(site, "observer", API + subject))
    check("the observer may acknowledge for no consumer", is_refused(site, "observer", "$JS.ACK.ORDERS.billing.1.1.1.0.0"))
    check("no client may use the import", is_refused(site, "shop", "$NRG.FARSHORE.CONSUMER.NAMES.ORDERS"))
    check_import(site, "after the push", "PUSHED")

    site.add_stream("shop", "rg1", "LATE", subjects=["late"])
    config = site.api("shop", "rg2", "STREAM.INFO.ORDERS_MIRROR")["config"]
    site.api("shop", "rg2", "STREAM.UPDATE.ORDERS_MIRROR", {**config, "mirror": None, "mirror_direct": False, "subjects": ["promoted"]})
    site.succeeds("a second run", SET_UP)
    check("the same creds get a new stream's mirror", not is_refused(site, "observer", API + "STREAM.PURGE.LATE_MIRROR"))
    check("and lose a promoted mirror", is_refused(site, "observer", API + "STREAM.PURGE.ORDERS_MIRROR"))

    for region in site.regions:
        site.kill(region, signal.SIGTERM)
    for region in site.regions:
        site.start(region)
    site.wait_for_meta_leader()
    check_import(site, "after a restart", "RESTARTED")
    for process in site.running.values():
        process.send_signal(signal.SIGHUP)
    check_import(site, "after a reload", "RELOADED")


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with SmallSite([nsc]) as site:
        check_rights(site)
    finish()


if __name__ == "__main__":
    main()
