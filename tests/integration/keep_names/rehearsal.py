#!/usr/bin/env python3
"""`farshore drill streams` under nats.go applications: it changes nothing of theirs, and never delays a failover.

Usage: rehearsal.py FARSHORE
"""
import os
import signal
import subprocess
import sys
import time

from checks import check
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_KILLED_RUN, AFTER_LOSS
from servers import server_version

PREFIX = "FARSHORE_REHEARSAL_"
STREAMS = {
    **ORIGINS,
    "NEWS": {"subjects": ["news.>"], "allow_msg_ttl": True, "deny_purge": True, "republish": {"src": "news.>", "dest": "seen.echo.>"}},
    "GUARDED": {"subjects": ["guarded.>"]},
}
CONSUMERS = {("NEWS", "pushed"): {"deliver_subject": "seen.pushed", "ack_policy": "none"}, ("NEWS", "idle"): {"filter_subject": "news.a"}}


def update(site, stream, **changes):
    site.ask("STREAM.UPDATE." + stream, {**site.info(stream)["config"], **changes})


def temporary(site):
    return [name for name in site.names() if PREFIX in name]


def definitions(site):
    """Each real stream and consumer, with the time of its creation."""
    found = {}
    for name in (name for name in site.names() if "FARSHORE" not in name):
        info = site.info(name)
        found[name] = (info["created"], info["config"], info["state"]["first_seq"] if name in ("ORDERS_MIRROR", "JOBS_MIRROR") else 0)
        for consumer in site.ask("CONSUMER.LIST." + name)["consumers"]:
            if "durable_name" in consumer["config"]:
                found[name, consumer["name"]] = (consumer["created"], consumer["config"])
    return found


def rows(report):
    return {row["stream"]: row for table in report.get("tables", ()) for row in table["rows"]}


def rehearsed(site):
    return next(one for one in site.json("check")["checks"] if one["id"] == "rehearsed")


def start(site):
    """Returns once the rehearsal has created a stream."""
    process = subprocess.Popen([site.program, "--config", site.config, "drill", "streams", "--yes"], env=site.env, start_new_session=True,
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    site.children.append(process)
    with site.client(ACCOUNT, "west") as client:
        while PREFIX not in str(client.request("$JS.API.STREAM.NAMES", {})):
            if process.poll() is not None:
                sys.exit("the rehearsal ended without a stream: " + process.stdout.read())
            time.sleep(0.02)
    return process


def kill(site):
    process = start(site)
    os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    check("a killed rehearsal leaves streams", temporary(site))


def passes(site, apps):
    check("`check` says that there was none", "never rehearsed" in rehearsed(site)["evidence"])
    preview = site.farshore("drill", "streams")
    check("without a confirmation, it only shows its phrase", preview.returncode == 3 and "streams west" in preview.stderr, preview.stderr)
    before, seen, since = definitions(site), site.info("SEEN")["state"]["last_seq"], time.time()
    report = site.json("drill", "streams", "--yes")
    results = {name: row["result"] for name, row in rows(report).items()}
    check("each stream passes, and a mirror with max_consumers is not read", report["returncode"] == 0
          and results == {**dict.fromkeys(STREAMS, "passed"), "GUARDED": "skipped"}, report)
    check("each has its time", all(row["took_ms"] > 0 for row in rows(report).values() if row["result"] == "passed"), report)
    check("no temporary stream is left", not temporary(site))
    check("no stream or consumer has changed", definitions(site) == before)
    check("nothing was republished or pushed", site.info("SEEN")["state"]["last_seq"] == seen > 0)
    errors = [line for line in apps.results() if line["at"] > since and "error" in line]
    check("no application saw an error", not errors, errors[:3])
    shown = rehearsed(site)
    check("`check` shows the result", shown["result"] == "GO" and "5 passed" in shown["evidence"] and "GUARDED" in str(shown), shown)


def is_cleaned_after_a_kill(site):
    kill(site)
    outputs = [site.farshore(*words).stdout for words in (("status", "--json"), ("check", "--json"), ("plan", "failover", "--json"))]
    check("no command lists them, and `check` says how to delete them", PREFIX not in "".join(outputs) and "--clean" in outputs[1], outputs)
    done = site.farshore("drill", "streams", "--clean", "--yes")
    check("--clean deletes them", done.returncode == 0 and not temporary(site), done.stderr)
    check("--clean prints no report, which would hide a failed rehearsal's", not done.stdout and "deleted: " in done.stderr, done)


def refuses_without_space(site):
    most = site.monitor(site.regions["west"][0], "jsz")["config"]["max_storage"]
    site.add_stream(ACCOUNT, "west", "BALLAST", subjects=["ballast"], num_replicas=2, max_bytes=most - 12 * 2**20)
    report = site.json("drill", "streams", "--yes", "--streams", "NEWS")
    check("a stream that does not fit is not copied", report["returncode"] == 3 and rows(report)["NEWS"]["result"] == "no-space"
          and "fullest server" in rows(report)["NEWS"]["text"], report)
    site.ask("STREAM.DELETE.BALLAST")


def yields_to_a_run(site):
    process = start(site)
    subjects = [f"$KV.FARSHORE_LOCK.region.{region}" for region in ("east", "west")]
    for subject in subjects:
        site.publish(subject, [{"is_held": True, "run": "colleague"}])
    output = process.communicate(timeout=120)[0]
    check("it stops for a run, and deletes its streams", process.returncode == 3 and "stopped for the run colleague" in output
          and not temporary(site), output)
    for subject in subjects:
        site.publish(subject, [{"is_held": False}])


def main():
    if server_version() < (2, 12):
        print("the rehearsal needs nats-server 2.12: skipped")
        sys.exit(77)
    with Deployment(sys.argv[1], servers=2, origins=STREAMS, consumers=CONSUMERS) as site:
        site.add_stream(ACCOUNT, "west", "SEEN", subjects=["seen.>"], no_ack=True)
        for name, limits in (("GUARDED", {"max_consumers": 5}), ("NEWS", {"max_bytes": 8 * 2**20})):  # no update may set them
            site.ask(f"STREAM.DELETE.{name}_MIRROR")
            site.add_stream(ACCOUNT, "west", name + "_MIRROR", mirror={"name": name}, **limits)
        update(site, "ORDERS_MIRROR", allow_direct=True)
        site.publish("news.a", [{"n": n} for n in range(20)], "east")
        apps = site.start_apps("a")
        apps.wait_until_working()
        site.wait_until_saved()
        passes(site, apps)
        is_cleaned_after_a_kill(site)
        refuses_without_space(site)
        yields_to_a_run(site)
        kill(site)
        site.lose("east")
        site.finish("failover", waive=["G23:*", "G25"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
        apps.wait_until_working()
        check("the leftovers did not stop the failover", temporary(site))


if __name__ == "__main__":
    main()
