"""The drills across JetStream domains, with each region as the hub: no acknowledged message is lost or stored twice.

Usage: test_domain_drills.py FARSHORE
"""
import json
import os
import subprocess
import sys

import labs
import parts
from servers import server_path

PHASES = ["kill", "verdict", "failover", "dns", "verify", "return", "fence", "reconcile", "failback", "count"]
DRILLS = {
    "quick": ("region-loss", "domains"),
    "split": ("split-brain", "domains-reversed", *labs.PRODUCTION),
}


def check_drill(say, server, name, *options):
    # DNS makes each move wait for a TTL, so the quick drill runs without it.
    environment = os.environ if len(options) > 1 else {**os.environ, "FARSHORE_DNS_SERVERS": ""}
    done = subprocess.run([sys.argv[1], "drill", name, "--no-kubernetes", "--json", "--server", server, "--topology", *options],
                          check=False, timeout=900 * labs.SLOWER, stdout=subprocess.PIPE, text=True, env=environment)
    say.check(done.returncode == 0, f"{name} passes" if done.returncode == 0 else done.stdout)
    report = json.loads(done.stdout)
    messages = report["messages"]
    say.check(messages["acknowledged"] > 0 and (messages["missing_at_end"], messages["twice"]) == (0, 0), f"stored once: {messages}")
    if name == "region-loss":
        say.check([(row["phase"], row["state"]) for row in report["phases"]] == [(phase, "done") for phase in PHASES], "every phase ran")
        say.check(messages["missing"] > 0, "the primary died with unreplicated messages")
    else:
        say.check([row["value"] for row in report["measurements"] if row["name"] == "false DOWN"] == [0], "the primary was never DOWN")
        say.check(messages["missing"] > 0, "the isolated primary went on acknowledging writes")


def main():
    for part in parts.select(list(DRILLS)):
        check_drill(labs.Say(part), server_path(), *DRILLS[part])


if __name__ == "__main__":
    main()
