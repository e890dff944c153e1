"""`lab up --keep-names`: its applications bind by name, and `lab audit` finds each kind of damage to their data.

Usage: test_apps.py FARSHORE
"""
import subprocess
import sys
import time

import labs
import servers

ORIGINS = {"AGENTESE", "EVENTS", "JOBS", "KV_CONFIG", "OBJ_FILES"}
KINDS = {"publisher", "consumer", "work_queue", "kv", "object_store"}


class Api:
    """The JetStream API of the account APP."""

    def __init__(self, lab):
        self.client = servers.Client(lab.nodes["rg1-n1"]["client_port"], **lab.login("app"))

    def __call__(self, subject, body=None):
        reply = self.client.request("$JS.API." + subject, body or {})
        if not reply or "error" in reply:
            raise labs.Failure(f"{subject}: {reply}")
        return reply

    def divert(self, stream):
        """Give a stream's subjects to a stream of another name, as a failover without keep_names does."""
        config = self("STREAM.INFO." + stream)["config"]
        self("STREAM.UPDATE." + stream, {**config, "subjects": ["fenced." + stream]})
        self("STREAM.CREATE.NEW_" + stream, {**config, "name": "NEW_" + stream})


def clients(lab):
    return {row["name"]: row for row in (lab.status()["workload"]["worker"] or {}).get("clients", [])}


def audit_exit_code(lab):
    return subprocess.run([lab.program, "lab", "audit", "--dir", lab.dir], check=False, timeout=300, capture_output=True).returncode


def check_intact(lab, say):
    say.wait("every kind of client works", lambda: {row["kind"] for row in clients(lab).values() if row["last_ok_ms"]} == KINDS, 30)
    mirrored = [name for name in ORIGINS if name != "JOBS" or servers.server_version() < (2, 15)]
    say.check({"FARSHORE_TAIL_" + name for name in mirrored} <= set(lab.leading("rg1")), "each mirrored origin has a tail mirror in rg1")
    say.check({name + ("_MIRROR" if name in mirrored else "_COPY") for name in ORIGINS} <= set(lab.leading("rg2")),
              "each origin has a mirror or a copy in rg2")
    with open(lab.config, encoding="utf-8") as file:
        say.check("keep_names: true" in file.read(), "the configuration keeps names")
    say.wait("several objects are stored", lambda: lab.audit()["object_store"]["entries"] > 3, 30)
    say.check(audit_exit_code(lab) == 0, "the audit passes")


def check_lost_jobs(lab, say, api):
    config = api("CONSUMER.INFO.JOBS.runner")["config"]
    config.update(max_ack_pending=1, ack_wait=3600 * 10**9)
    api("CONSUMER.CREATE.JOBS.runner", {"stream_name": "JOBS", "config": config})
    api.client.send(f"PUB $JS.API.CONSUMER.MSG.NEXT.JOBS.runner {api.client.inbox}.job 1\r\n1\r\n")  # never acknowledged
    say.wait("jobs wait while the consumer is blocked", lambda: lab.audit()["work_queue"]["waiting"] > 10, 30)
    say.check(lab.audit()["work_queue"]["lost"] == 0, "and are not lost")
    api("STREAM.PURGE.JOBS")
    say.check(lab.audit()["work_queue"]["lost"] > 10 and audit_exit_code(lab) == 1, "purged jobs are lost, and fail the audit")
    ranges = lab.audit()["work_queue"]["missing_ranges"]
    say.check(ranges and all(row["stream"] == "JOBS" and row["first_seq"] > 0 for row in ranges), f"which names them: {ranges}")


def check_lost_writes(lab, say, api):
    api.client.request("$KV.CONFIG.entry-1", 1)
    chunks = api.client.request("$JS.API.STREAM.INFO.OBJ_FILES", {"subjects_filter": "$O.FILES.C.>"})["state"]["subjects"]
    for subject in list(chunks)[:5]:  # each costs the audit a timeout
        api("STREAM.PURGE.OBJ_FILES", {"filter": subject})
    audit = lab.audit()
    say.check(audit["kv"]["lost"] == 1, f"a key with an old value is lost: {audit['kv']}")
    say.check(audit["object_store"]["lost"] >= 3, f"objects without their chunks are lost: {audit['object_store']}")


def check_bound_by_name(lab, say, api):
    api.divert("KV_CONFIG")
    api.divert("EVENTS")
    api("CONSUMER.CREATE.NEW_EVENTS.audit", {"stream_name": "NEW_EVENTS", "config": {"durable_name": "audit", "ack_policy": "explicit"}})
    api("CONSUMER.DELETE.EVENTS.audit")
    deleted_ms = time.time() * 1000
    say.wait("publishers go on for 8 s", lambda: clients(lab)["EVENTS"]["last_ok_ms"] > deleted_ms + 8000, 30)
    say.check(api("CONSUMER.INFO.NEW_EVENTS.audit")["delivered"]["consumer_seq"] == 0, "the consumer does not follow its subject")
    say.wait("reads of the old bucket are stale", lambda: lab.audit()["kv"]["stale_reads"] > 0, 30)


def main():
    server, say = servers.server_path(), labs.Say("apps")
    is_old = "v2.9." in subprocess.run([server, "--version"], check=True, capture_output=True, text=True).stdout
    with labs.Lab(sys.argv[1], server, say, "--keep-names", "--topology", "3+3", "--rate", "20") as lab:
        say.check(lab.status()["keep_names"] != is_old, "it keeps names from nats-server 2.10 on")
        if is_old:
            say.check("work_queue" not in lab.audit() and not clients(lab), "an older server gets the plain lab")
            return
        api = Api(lab)
        check_intact(lab, say)
        check_lost_jobs(lab, say, api)
        check_lost_writes(lab, say, api)
        check_bound_by_name(lab, say, api)


if __name__ == "__main__":
    main()
