#!/usr/bin/env python3
"""Sourcing streams, also in another account, have each message once after a failover and a failback.

SHOP's tier R1 has no disk space, so the failover must restore ORDERS with all its replicas. RESTORED is restored as farshore 0.4.0 did it,
which gives one replica a creation time of its own.

Usage: sourcing.py FARSHORE
"""
import json
import struct
import sys
import tarfile

from checks import ApiError, check, retry
from deployment import ACCOUNT
from guards import AFTER_LOSS, AFTER_RESTART
from operator_mode import ACCOUNT_LIMITS, JETSTREAM_LIMITS
from readers import EXPORTS, Shared
from servers import server_version

ORIGINS = {name: {"subjects": [name.lower() + ".>"]} for name in ("ORDERS", "QUIET")}
MOVING = {"PURGED": "ORDERS", "DECLARED": "QUIET"}  # with their sources


class Tiered(Shared):
    def server_config(self, region, name):
        if "BANK" not in self.accounts:
            super().server_config(region, name)
            shop, tiers = self.accounts[ACCOUNT], {"R1": {**JETSTREAM_LIMITS, "disk_storage": 0}, "R3": JETSTREAM_LIMITS}
            shop.jwt = shop.sign(exports=EXPORTS, limits={**ACCOUNT_LIMITS, "tiered_limits": tiers})
        return super().server_config(region, name)

    def creation_times(self, stream):
        reports = (self.monitor(server, "jsz?accounts=true&streams=true") for server in self.regions["west"])
        return [row["created"] for report in reports for account in report["account_details"]
                for row in account.get("stream_detail", ()) if row["name"] == stream]

    def expect_counts(self, when, wanted):
        """Each source has got one more message, which arrives after all that are repeated."""
        for (account, name), count in wanted.items():
            retry(f"the messages of {name} {when}", lambda key=(account, name), count=count: self.count(*key) >= count, 90)
        found = {key: self.count(*key) for key in wanted}
        check(f"each stream has each message once {when}", found == wanted, found)


def empty_snapshot(name):
    """A tar archive with only the stream's name, as one uncompressed S2 chunk."""
    config, entry = json.dumps({"name": name}).encode(), tarfile.TarInfo("meta.inf")
    entry.size = len(config)
    data, crc = entry.tobuf() + config.ljust(512, b"\0"), 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    crc ^= 0xFFFFFFFF
    return b"\xff\x06\0\0S2sTwO" + struct.pack("<II", (len(data) + 4) << 8 | 1, ((crc << 17 | crc >> 15) + 0xA282EAD8) & 0xFFFFFFFF) + data


def restore(site, name):
    config = {"name": name, "subjects": [name.lower() + ".>"], "num_replicas": 3, "storage": "file"}
    with site.client(ACCOUNT, "west") as client:
        subject = client.request_ok("$JS.API.STREAM.RESTORE." + name, {"config": config, "state": {}})["deliver_subject"]
        client.request("$JS.API.INFO", {})  # meanwhile, the subscriber of that subject becomes known
        for chunk in (empty_snapshot(name), b""):
            client.socket.sendall(b"PUB %s _INBOX.restore %d\r\n%s\r\n" % (subject.encode(), len(chunk), chunk))
        retry(f"the leader of {name}", lambda: site.info(name)["cluster"].get("leader"))


def publish(site, region, *subjects):
    for subject in subjects:
        site.publish(subject, ["message"], region)


def fail_over(site):
    refusal = site.request("$JS.API.STREAM.CREATE.SINGLE", {"name": "SINGLE", "num_replicas": 1})
    check("SHOP cannot have a stream with one replica", "error" in refusal, refusal)
    for name, source in MOVING.items():
        site.add_stream(ACCOUNT, "east", name, subjects=[name.lower()], sources=[{"name": source}])
        site.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name})
    site.add_importer("BANK", "west", "SURVIVOR")
    publish(site, "east", *["orders.new", "quiet.note"] * 3)
    site.expect_counts("at first", {("BANK", "SURVIVOR"): 3, **{(ACCOUNT, name + "_MIRROR"): 3 for name in (*MOVING, *ORIGINS)}})
    site.wait_until_saved("purged", "declared")
    site.lose("east")
    site.finish("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
    times = site.creation_times("ORDERS")
    check("the replicas of the restored ORDERS have one creation time", len(times) == 3 and len(set(times)) == 1, times)
    publish(site, "west", "orders.new", "orders.new")
    site.expect_counts("after the failover", {("BANK", "SURVIVOR"): 5, (ACCOUNT, "PURGED"): 5, (ACCOUNT, "DECLARED"): 3})


def forget_positions(site):
    """PURGED loses all messages of its source, and an application removes the start that the failover gave DECLARED."""
    site.ask("STREAM.PURGE.PURGED")
    site.ask("STREAM.UPDATE.DECLARED", {**site.info("DECLARED")["config"], "sources": [{"name": "QUIET"}]})


def split(site):
    def is_reported():
        found = next(row for row in site.json("check")["checks"] if row["id"] == "replicas")
        if found["result"] != "WARN" or "RESTORED" not in json.dumps(found["items"]):
            raise ApiError(found)
        return True

    restore(site, "RESTORED")
    check("one replica of RESTORED has another creation time", len(set(site.creation_times("RESTORED"))) == 2)
    site.add_stream(ACCOUNT, "west", "NEAR", sources=[{"name": "RESTORED"}])
    site.add_importer("BANK", "west", "FAR", "RESTORED")
    publish(site, "west", *["restored.a"] * 3)
    site.expect_counts("of RESTORED", {(ACCOUNT, "NEAR"): 3, ("BANK", "FAR"): 3})
    retry("the warning of check", is_reported, 20)


def fail_back(site):
    steps = {line.get("step"): line.get("text") for line in site.finish("failback", retry_on=AFTER_RESTART)["lines"]}
    check("only RESTORED is repaired", [step for step in steps if "step-down" in str(step)] == ["step-down.RESTORED"], steps)
    check("the importer is reconnected", "stepped down" in steps["reconnect.ORDERS.BANK.SURVIVOR"], steps)
    check("the streams are home", {site.region_of(name) for name in ("RESTORED", *ORIGINS, *MOVING)} == {"east"})
    publish(site, "east", "orders.new", "quiet.note", "restored.a")
    for name, source in MOVING.items():
        last = site.info(source)["state"]["last_seq"]
        retry(f"the new message in {name}", lambda name=name, last=last: site.info(name)["sources"][0].get("seq") == last, 90)
    site.expect_counts("after the failback", {("BANK", "SURVIVOR"): 6, ("BANK", "FAR"): 4, (ACCOUNT, "NEAR"): 4, (ACCOUNT, "PURGED"): 1,
                                              (ACCOUNT, "DECLARED"): 4})


def main(farshore):
    if server_version() < (2, 15):
        print("only nats-server 2.15 and later compare the identity of a source: skipped")
        sys.exit(77)
    with Tiered(farshore, servers=3, origins=ORIGINS, has_tails=False) as site:
        fail_over(site)
        forget_positions(site)
        site.start("east")
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        split(site)
        fail_back(site)


if __name__ == "__main__":
    main(*sys.argv[1:])
