"""A failover works between two minor versions of nats-server, in both directions, and no stream is moved between them.

usage: versions.py FARSHORE

The older server is FARSHORE_OLDER_NATS_SERVER. The arbiter leads the meta group, and so decides which configs are accepted and how a
stream is scaled.
"""
import sys

import guards
import parts
from checks import ApiError, check, expect, finish, retry
from deployment import ACCOUNT, ORIGINS, Deployment
from guards import AFTER_LOSS, AFTER_RESTART
from servers import older_server_path, server_path, server_version

STREAMS = {"ORDERS": ORIGINS["ORDERS"], "KV_PREFS": ORIGINS["KV_PREFS"]}
BATCHED = {"subjects": ["batched.>"], "allow_batched": True}  # from 2.14 on
OWN = ("KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL")


def text_of(path):
    return ".".join(map(str, server_version(path)))


class Mixed(Deployment):
    """The regions in `older` run the older server. `farshore setup` creates the mirrors."""

    def __init__(self, older, origins, servers=3, **options):
        self.older, self.older_program = set(older), older_server_path()
        super().__init__(sys.argv[1], servers=servers, origins=origins, **options)

    def server_program(self, name):
        return self.older_program if name.partition("-")[0] in self.older else server_path()

    def add_pair(self, name, config, consumers):
        if config is BATCHED:  # an older meta leader refuses it
            self.move_meta_leader("east")
        self.add_stream(ACCOUNT, "east", name, **config)
        if name != "KV_PREFS":
            self.add_consumer(name, "worker")
        self.publish(subject_of(name), ["one", "two", "three"], "east")
        if name == "ORDERS":  # a mirror skips such a gap with an entry that an older replica cannot apply
            self.ask("STREAM.MSG.DELETE.ORDERS", {"seq": 2})

    def set_up(self, *options):
        self.move_meta_leader("arbiter")
        super().set_up("--mirrors", *options)

    def upgrade(self, region):
        """One server at a time."""
        self.older.remove(region)
        for name in self.regions[region]:
            self.stop(name)
            self.launch(name)
            retry(f"{name} to be healthy", lambda name=name: self.monitor(name, "healthz")["status"] == "ok")

    def wait_for_replicas(self, stream, region):
        """A config with three replicas proves nothing: an older server ignores a newer meta leader's order to scale."""
        def has_all():
            cluster = self.info(stream)["cluster"]
            if cluster["name"] != region or 1 + sum(peer["current"] for peer in cluster.get("replicas", ())) != len(self.regions[region]):
                raise ApiError(cluster)
            return True
        retry(f"all replicas of {stream} in {region}", has_all, 60)

    def wait_for_next(self, *texts):
        def names_all():
            step = self.json("status", "--for", "3s")["next"]
            if not all(text in step["text"] for text in texts):
                raise ApiError(step)
            return True
        retry(f"NEXT to say {texts}", names_all, 60)


def subject_of(stream):
    return "$KV.PREFS.a" if stream == "KV_PREFS" else stream.lower() + ".a"


def expect_streams(site, region, last):
    """Each stream has its name, messages and consumer in the region, and stores one more message."""
    for name in site.origins:
        site.wait_for_replicas(name, region)
        site.publish(subject_of(name), [last], region)
        payloads = [text.strip('"') for text in site.payloads(name, region) if text]
        expect(f"{name} works in {region}", payloads[0] == "one" and "three" in payloads and payloads[-1] == last, payloads)
        if name != "KV_PREFS":
            pending = site.ask(f"CONSUMER.INFO.{name}.worker")["num_pending"]
            expect("its consumer has all messages before it", pending == len(payloads), pending)


def expect_refusal(site, verb, older):
    plan = site.json("plan", verb)
    texts = [row["text"] for row in guards.findings(plan, "G70") if row["state"] == "STOP" and not row["waivable"]]
    expect(f"the {verb} is a STOP that names both versions and the region to upgrade",
           texts and all(word in texts[0] for word in (text_of(older_server_path()), text_of(server_path()), *older)),
           plan.get("lack"), guards.obstacles(plan))
    return plan


def fail_over(site, waive=()):
    for name in site.origins:
        site.wait_for_replicas(name + "_MIRROR", "west")
    site.wait_until_mirrored()
    site.wait_until_saved()
    versions = site.checks()["versions"]
    expect("check warns that no stream can move", versions["result"] == "WARN" and "cannot move" in str(versions), versions)
    expect_refusal(site, "switchover", site.older)
    site.move_meta_leader("arbiter")
    site.lose("east")
    plan = site.plan("failover", retry_on=AFTER_LOSS)
    site.finish("failover", waive=waive, retry_on=AFTER_LOSS)
    expect_streams(site, "west", "away")
    return plan


def come_back(site):
    site.forget_meta_state("east")
    site.start("east")
    site.finish("reconcile", retry_on=AFTER_RESTART)
    site.wait_for_next("failback cannot run", "upgrade " + " and ".join(region for region in site.regions if region in site.older))
    expect_refusal(site, "demote", site.older)
    plan = expect_refusal(site, "failback", site.older)
    result = site.json("run", "failback", "--waive", "G70", "--confirm", plan["confirm"], "--reason", "a test")
    regions = {site.region_of(name) for name in (*site.origins, *OWN)}
    expect("no waiver lets it run", result["returncode"] != 0 and regions == {"west"}, regions, result)
    check("no server has crashed", all(process.poll() is None for process in site.running.values()))


def standby_is_newer():
    with Mixed({"east", "arbiter"}, STREAMS) as site:
        fail_over(site)
        come_back(site)
        site.upgrade("east")
        site.wait_for_next("failback cannot run", "upgrade arbiter to")
        site.upgrade("arbiter")
        site.finish("failback", retry_on=AFTER_RESTART)
        expect_streams(site, "east", "home")


def lose_feature(site):
    named = [row["text"] for row in guards.findings(fail_over(site, waive=["G57"]), "G57")]
    expect("the plan names only the stream that loses a feature", len(named) == 1 and "BATCHED" in named[0], named)


def standby_is_older():
    with Mixed({"west"}, {**STREAMS, "BATCHED": BATCHED}) as site:
        lose_feature(site)
        come_back(site)


def all_survivors_are_older():
    with Mixed({"west", "arbiter"}, {**STREAMS, "BATCHED": BATCHED}, servers=1) as site:
        lose_feature(site)


if __name__ == "__main__":
    for part in parts.select([standby_is_newer, standby_is_older, all_survivors_are_older]):
        part()
    finish()
