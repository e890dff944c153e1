"""One reconcile fetches from the watchers the backlog of a queue that was created empty, and the tails of streams with no_ack.

usage: reconcile_special.py FARSHORE
"""
import sys

from checks import check, retry
from deployment import ACCOUNT, Deployment
from gate import EAST, fail_over, pass_gates, unreplicated
from guards import AFTER_RESTART
from watcher import wait_until_sound, watch

LOG = [f"line-{number}" for number in range(5000)]  # more than one batch
JOBS = [f"job-{number}" for number in range(10)]
EMPTIED = {"MAIL": {}, "MUTE": {"no_ack": True}}


def send(site, subject, bodies):
    with site.client(ACCOUNT, "east") as client:
        client.send("".join(f"PUB {subject} {len(body)}\r\n{body}\r\n" for body in bodies))
        client.request("$JS.API.INFO", {})


def check_advice(site):
    """A failover can create a queue empty, with sources or without."""
    site.add_stream(ACCOUNT, "east", "FED", subjects=["fed"], retention="workqueue", sources=[{"name": "LOG"}])
    text = retry("check's advice for FED", lambda: (out := site.farshore("check").stdout).count(f'"{ACCOUNT}/FED"') and out)
    check("check offers `risk: empty` for both",
          all(f'{{stream: "{ACCOUNT}/{name}", risk: empty' in text for name in ("MAIL", "FED")), text)
    site.ask("STREAM.DELETE.FED")


def main(farshore):
    with Deployment(farshore, origins={"LOG": {"subjects": ["log"], "no_ack": True}}, has_tails=False) as site:
        for name, config in EMPTIED.items():
            site.add_stream(ACCOUNT, "east", name, subjects=[name + ".*"], retention="workqueue", **config)
            site.add_consumer(name, "worker", filter_subject=name + ".new")
            send(site, name + ".new", JOBS)
        check_advice(site)
        send(site, "log", ["first"])
        site.wait_until_saved("MAIL.new", "MUTE.new")
        with unreplicated(site):
            send(site, "log", LOG)
        fail_over(site, *(word for name in EMPTIED for word in ("--create-empty", name)), waive=["G54:*"])
        pass_gates(site)
        site.start("east")
        site.wait_for_meta_leader()
        watch(site, EAST)
        wait_until_sound(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check("the stream with no_ack has each message once, in order", site.payloads("LOG") == ["first", *LOG])
        for name in EMPTIED:
            check(f"{name} has its jobs back", site.payloads(name) == JOBS, site.payloads(name))


if __name__ == "__main__":
    main(sys.argv[1])
