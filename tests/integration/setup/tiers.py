"""`config init`, `setup` and the canary in accounts with tiered limits, and the mirrors of queues.

Usage: tiers.py FARSHORE
"""
import os
import subprocess
import sys

from checks import expect, failed, retry
from testbed import Testbed

FARSHORE = sys.argv[1]
MIB = 1 << 20
TAIL = "FARSHORE_TAIL_"
OWN = {"KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL"}


def tier(mib, streams=-1, **more):
    return {"mem_storage": 0, "disk_storage": mib * MIB, "streams": streams, "consumer": -1, **more}


TIERS = {"APP": {"R1": tier(12), "R2": tier(20, streams=4, max_bytes_required=True)},  # the first by name
         "BIG": {"R1": tier(200, max_bytes_required=True), "R2": tier(100, max_bytes_required=True, disk_max_stream_bytes=10 * MIB)},
         "NO_R1": {"R2": tier(20)}}


class Deployment(Testbed):
    def server_config(self, region, name):
        for account, tiers in TIERS.items():
            if account not in self.accounts:
                self.accounts[account] = self.operator.account(account, has_jetstream=False, tiered_limits=tiers)
        return super().server_config(region, name)

    def farshore(self, *words):
        done = subprocess.run([FARSHORE, "--config", os.path.join(self.dir, "farshore.yaml"), *words], env=self.env, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        return done.returncode, done.stdout

    def init(self, *accounts):
        contexts = [word for account in ("SYS", *accounts) for word in ("--context", self.context(account, "west"))]
        return self.farshore("config", "init", "--force", *contexts)

    def names(self, account):
        return set(self.api(account, "west", "STREAM.NAMES")["streams"] or [])

    def info(self, account, stream):
        return self.api(account, "west", "STREAM.INFO." + stream)


def add_origins(nats):
    nats.add_stream("APP", "east", "ORDERS", subjects=["orders"], max_bytes=4 * MIB)
    nats.add_stream("APP", "east", "WIDE", subjects=["wide"], max_bytes=10 * MIB)
    nats.add_stream("NO_R1", "east", "LOGS", subjects=["logs"])
    for name, retention, replicas in (("JOBS", "workqueue", 2), ("NEWS", "interest", 1)):
        nats.add_stream("BIG", "east", name, subjects=[name], retention=retention, max_bytes=2 * MIB, num_replicas=replicas)
        nats.api("BIG", "east", f"CONSUMER.DURABLE.CREATE.{name}.worker",
                 {"stream_name": name, "config": {"durable_name": "worker", "ack_policy": "explicit"}})


def space(nats):
    code, out = nats.init(*TIERS)
    expect("config init lists the account with space first", code == 0 and out.index("account BIG") < out.index("account APP"), out)
    code, out = nats.farshore("setup", "--mirrors", "--tail-mirrors", "--yes")
    before = out.partition("created  ")[0]
    expect("what does not fit is named before anything is created", code == 2 and
           "reserves 10.0 MiB of file storage, and tier R2 of account APP has 2.0 MiB unreserved" in before and
           "NO_R1 has no tier R1" in before, code, out)
    expect("the rest is created", OWN <= nats.names("BIG") and nats.names("NO_R1") == {"LOGS"} and
           nats.names("APP") == {"ORDERS", "ORDERS_MIRROR", TAIL + "ORDERS", "WIDE"}, out)
    expect("the tail mirror takes at most half of its tier", nats.info("APP", TAIL + "ORDERS")["config"]["max_bytes"] <= 6 * MIB, out)

    client = nats.client("APP", "west")
    refusal = client.request("$JS.API.STREAM.CREATE.WIDE_MIRROR", {"name": "WIDE_MIRROR", "mirror": {"name": "WIDE"}, "max_bytes": 10 * MIB,
                                                                   "num_replicas": 2, "placement": {"cluster": "west"}})
    expect("the servers would have refused that mirror", refusal.get("error", {}).get("err_code") == 10047, refusal)
    nats.add_stream("NO_R1", "west", "LOGS_MIRROR", mirror={"name": "LOGS"})
    retry("the error of a mirror without the tier R1", lambda: nats.info("NO_R1", "LOGS_MIRROR").get("mirror", {}).get("error"), 30)
    nats.api("NO_R1", "west", "STREAM.DELETE.LOGS_MIRROR")
    return out


def queues(nats, out, version):
    made = {name for name in nats.names("BIG") if name.endswith(("_MIRROR", "_COPY"))}
    if version >= (2, 15):
        expect("each queue gets a copy and its pages",
               made == {prefix + name + "_COPY" for prefix in ("", "FARSHORE_PAGES_") for name in ("JOBS", "NEWS")}, out)
        return
    expect("only the safe queue gets a mirror", made == {"NEWS_MIRROR"}, out)
    nats.client("BIG", "east").request("NEWS", "waiting")
    retry("the message in the mirror of NEWS", lambda: nats.info("BIG", "NEWS_MIRROR")["state"]["messages"] == 1, 60)
    expect("NEWS keeps the message that its mirror has copied", nats.info("BIG", "NEWS")["state"]["messages"] == 1)
    entry = out[out.index("\nfailover:\n"):].partition("\n\n")[0]
    with open(os.path.join(nats.dir, "farshore.yaml"), "r+", encoding="utf-8") as file:
        text = file.read().replace("\nfailover:\n", entry + "\n")
        file.seek(0)
        file.write(text)
    out = nats.farshore("setup", "--mirrors")[1]
    expect("the printed entry is valid, and settles the queue", "skipped  BIG/JOBS" in out and "risk: empty" not in out, out)


def canary(nats):
    out = nats.farshore("drill", "canary", "--account", "APP")[1]
    expect("the canary is refused in a full account", "APP has no space" in out, out)
    out = nats.farshore("drill", "canary")[1]
    phrase = out.partition("Confirmation phrase: ")[2].partition("\n")[0]
    code, out = nats.farshore("drill", "canary", "--confirm", phrase, "--reason", "a test")
    expect("by default it runs where it fits, with a smaller limit", code == 0 and "10 MiB" in out, code, out)


def main():
    with Deployment({"east": 2, "west": 2, "arbiter": 1}, accounts=(), has_tls=False) as nats:
        version = tuple(map(int, nats.monitor("east-n1", "varz")["version"].split("-")[0].split(".")))
        if version < (2, 10):
            print("skipped: there are no tail mirrors before 2.10")
            sys.exit(77)
        add_origins(nats)
        nats.init("APP")
        code, out = nats.farshore("setup", "--yes")
        expect("no bucket is created unless all fit", code == 2 and "max_streams" in out and not OWN & nats.names("APP"), code, out)
        queues(nats, space(nats), version)
        canary(nats)


main()
sys.exit(1 if failed else 0)
