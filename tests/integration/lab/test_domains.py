"""`lab up --topology domains-reversed`: two JetStream domains behind a closed link, and a workload that finds the writable one.

The streams are moved by hand here, so that this tests the lab alone. test_domain_drills.py has the drills, with either hub.
Usage: test_domains.py FARSHORE
"""
import subprocess
import sys
import time

import labs
import servers

ORIGINS = {"AGENTESE", "EVENTS", "JOBS", "KV_CONFIG", "OBJ_FILES"}
OWN = {"KV_FARSHORE_STATE", "KV_FARSHORE_LOCK", "FARSHORE_JOURNAL"}
HUB = "rg2"


def connect(lab, region):
    return servers.Client(lab.nodes[region + "-n1"]["client_port"], **lab.login("app"))


def audit(lab, *options):
    return subprocess.run([lab.program, "lab", "audit", "--dir", lab.dir, *options], check=False, timeout=300, capture_output=True,
                          text=True)


def check_layout(lab, say):
    say.check({(row["region"], row["domain"]) for row in lab.nodes.values()} == {("rg1", "east"), ("rg2", "west")}, "a domain each")
    for name, node in lab.nodes.items():
        leafs = lab.get(name, "/leafz")["leafs"] or []
        if node["region"] == HUB:
            say.check(not any(leaf["is_spoke"] for leaf in leafs), f"{name} is part of the hub")
        else:
            say.check([leaf["is_spoke"] for leaf in leafs] == [True] * len(lab.accounts), f"{name} has a link for each account")
    primary, standby = lab.streams("rg1", ORIGINS | OWN), lab.streams("rg2", ORIGINS | OWN)
    say.check(set(primary) == set(standby) == ORIGINS | OWN, "both regions have the same streams")
    for name in sorted(ORIGINS):
        origin, mirror = primary[name]["config"], standby[name]["config"]
        different = {key for key in {*origin, *mirror} if origin.get(key) != mirror.get(key)}
        say.check(different == {"subjects", "mirror", "placement", "duplicate_window"}
                  and mirror["mirror"]["external"]["api"] == "$JS.east.API",
                  f"{name} has its origin's config, but for {sorted(different)}")


def check_link(lab, say):
    say.check("seq" in connect(lab, "rg1").request("events.test", 1), "the primary stores a publish")
    say.check("seq" not in (connect(lab, "rg2").request("events.test", 1) or {}), "a publish does not cross the link")
    say.wait("the audit passes", lambda: audit(lab).returncode == 0, 30)
    lab.fault("stall", "rg1-rg2")
    time.sleep(2)
    say.check(audit(lab).returncode == 0 and audit(lab, "--mirrors").returncode == 1, "a stall holds up only the mirrors")
    lab.fault("heal", "rg1-rg2")
    say.wait("the mirrors catch up", lambda: audit(lab, "--mirrors").returncode == 0, 60)


def check_move(lab, say):
    def update(region, config):
        say.wait(f"{region} updates AGENTESE", lambda: "config" in (connect(lab, region).request(subject, config) or {}), 60)

    def last_sequence(region):
        return lab.streams(region, ["AGENTESE"])["AGENTESE"]["state"]["last_seq"]

    subject = "$JS.API.STREAM.UPDATE.AGENTESE"
    origin = lab.streams("rg1", ["AGENTESE"])["AGENTESE"]["config"]
    promoted = {**origin, "placement": {"cluster": "rg2"}}
    lab.fault("kill", "rg1")
    say.check("work queue" in audit(lab).stderr, "without a writable work queue the audit fails")
    update("rg2", promoted)
    boundary = last_sequence("rg2")
    say.wait("the workload writes to rg2", lambda: last_sequence("rg2") > boundary + 50, 30)
    lab.fault("start", "rg1")
    say.wait("the audit reports two writers", lambda: "two streams" in audit(lab).stderr, 60)
    end = last_sequence("rg1")
    time.sleep(4)
    say.check(last_sequence("rg1") == end, "the workload stays away from the returned region")
    update("rg2", {**promoted, "subjects": ["fenced.>"]})
    say.wait("the workload leaves a fenced region", lambda: last_sequence("rg1") > end + 50, 30)


def main():
    say = labs.Say("domains")
    with labs.Lab(sys.argv[1], servers.server_path(), say, "--topology", "domains-reversed", "--rate", "40", *labs.PRODUCTION) as lab:
        check_layout(lab, say)
        check_link(lab, say)
        check_move(lab, say)


if __name__ == "__main__":
    main()
