"""With only the logins that `setup users` prints, the observer erases from the mirrors what their origins have removed.

Usage: erase_removed.py FARSHORE
"""
import glob
import json
import os
import re
import sys
import time

from checks import check, expect, finish, retry
from operator_mode import write_private
from testbed import Testbed, login

KEEP_S = 12
PART = "x" * (64 << 10)
ACCOUNT_BYTES = 170 << 20
STOCK = {"SYS": "sys", "APP": "app"}  # the accounts and users from before farshore
ACCOUNTS = "accounts {\n" + "".join(f'  "{name}": {{\n    users: [\n    ]\n  }}\n' for name in STOCK) + "}\n"
REPLICATED = ("EVENTS", "OLD")
STREAMS = {
    "EVENTS": {}, "GONE": {}, "ARCHIVE": {}, "AGAIN": {}, "OWN": {}, "OLD": {}, "RECENT": {},
    "FULL": {"discard": "new", "max_msgs": 10},
    "JOBS": {"retention": "workqueue"},
    "KV_KEYS": {"max_msgs_per_subject": 1, "deny_delete": True, "allow_rollup_hdrs": True},
}


class Site(Testbed):
    merges_output = True

    def __init__(self):
        super().__init__({}, accounts=None, has_tls=False, farshore=os.path.abspath(sys.argv[1]))
        self.printed = ACCOUNTS
        self.super_cluster({"east": 3, "west": 3})

    def login_config(self, region, passwords=None):
        """Each password is the user's name."""
        text = re.sub(r'user: "(\S+)", password: \$\w+', r'user: "\1", password: "\1"', self.printed)
        for account, user in STOCK.items():
            head = f'  "{account}": {{\n'
            limits = f"    jetstream: {{max_file: {ACCOUNT_BYTES}, max_mem: -1}}\n" if account == "APP" else ""
            text = text.replace(head + "    users: [\n", f"{head}{limits}    users: [\n      {{user: {user}, password: {user}}}\n")
        return "system_account: SYS\n" + text

    def install_logins(self):
        self.configure(nats={"view": login("sys"), "observe": None}, copies={"archives": ["APP/ARCHIVE_MIRROR"]})
        self.merges_output = False
        self.printed = self.farshore("setup", "users").stdout
        self.merges_output = True
        for region in self.regions:
            self.kill(region)
        for region, names in self.regions.items():
            for name in names:
                self.launch(name, self.server_config(region, name))
        self.wait_until_joined(list(self.ports))
        users = re.findall(r"{\w+: (farshore-[\w-]+)", self.printed.partition("# nats:")[2])
        view, *others = ({"user": user, "password": user} for user in users)
        self.configure(nats={"view": view, "observe": others[:2], "operator": {"sys": others[2], "app": others[3:]}})

    def start_observer(self, keep):
        with open(self.config, encoding="utf-8") as file:
            settings = {**json.load(file), "copies": {"keep_deleted": keep, "archives": ["APP/ARCHIVE_MIRROR"]}}
        for region in settings["regions"]:
            del region["nats"]["operator"]
        config = write_private(f"{self.dir}/observer.yaml", json.dumps(settings))
        return self.spawn("observe", config=config, log="observer.log")

    def log(self):
        with open(f"{self.dir}/observer.log", encoding="utf-8") as file:
            return re.sub(r"\n.* mirrors: \.\.\. ", " ", file.read())  # joins continued lines


def held(client, name):
    return client.info(name + "_MIRROR")["state"]["messages"]


def fill(client, name, count, body="x", tokens="a"):
    for number in range(count):
        client.must(f"{name.lower()}.{tokens[number % len(tokens)]}", body)
    client.wait_for_sequence(name + "_MIRROR", client.info(name)["state"]["last_seq"])


def purge(client, name, **how):
    client.must("$JS.API.STREAM.PURGE." + name, how)


def set_up(site):
    for name, config in STREAMS.items():
        site.add_stream("app", "east", name, subjects=[name.lower() + ".>"], num_replicas=3 if name in REPLICATED else 1, **config)
    site.api("app", "east", "CONSUMER.CREATE.JOBS.worker",
             {"stream_name": "JOBS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
    site.add_stream("app", "west", "OWN_COPY", mirror={"name": "OWN"}, num_replicas=1)
    site.add_stream("app", "west", "JOBS_MIRROR", mirror={"name": "JOBS"}, num_replicas=1, metadata={"farshore.auto": "true"})
    site.install_logins()
    others = ",".join("APP/" + name for name in STREAMS if name != "JOBS")
    retry("the mirrors", lambda: site.farshore("setup", "--mirrors", "--yes", "--streams", others).returncode == 0)
    return site.client("app", "east")


def stored_times(site):
    with site.client("farshore-operator-farshore", "west") as client:
        return client.request_ok("$JS.API.STREAM.MSG.GET.KV_FARSHORE_STATE", {"last_by_subj": "$KV.FARSHORE_STATE.removed"})


def after_keep_deleted(site, east):
    for name in ("EVENTS", "GONE", "ARCHIVE", "AGAIN", "JOBS"):
        fill(east, name, 10)
    east.publish("own.a", 10)
    east.wait_for_sequence("OWN_COPY", 10)
    fill(east, "KV_KEYS", 4, tokens="abcd")
    purge(east, "EVENTS", seq=4)
    for name, seq in (("EVENTS", 7), ("JOBS", 1), ("JOBS", 5)):
        east.must("$JS.API.STREAM.MSG.DELETE." + name, {"seq": seq})
    purge(east, "KV_KEYS", filter="kv_keys.c")
    for name in ("ARCHIVE", "OWN"):
        purge(east, name)
    for name in ("GONE", "AGAIN"):
        east.must("$JS.API.STREAM.DELETE." + name)
    east.add("AGAIN", "east", subjects=["again.>"])
    observer = site.start_observer("7d")
    retry("the stored times", lambda: stored_times(site))
    observer.kill()
    time.sleep(KEEP_S)
    expect("nothing is erased before its time", [held(east, name) for name in ("EVENTS", "GONE", "KV_KEYS")] == [10, 10, 4])

    purge(east, "EVENTS", seq=6)
    observer = site.start_observer(f"{KEEP_S}s")
    retry("the first erasure", lambda: "EVENTS_MIRROR: erased" in site.log())
    expect("a restart keeps the times, so the older removals go first",
           "EVENTS_MIRROR: erased 4 removed messages after" in site.log(), site.log())
    wanted = {"EVENTS": 4, "GONE": 0, "KV_KEYS": 3}
    retry("mirrors without the removed messages", lambda: {name: held(east, name) for name in wanted} == wanted)
    expect("an archive, a team's own mirror and the mirror of a recreated stream keep everything",
           [east.info(name)["state"]["messages"] for name in ("ARCHIVE_MIRROR", "OWN_COPY", "AGAIN_MIRROR")] == [10, 10, 10], site.log())
    expect("the erasures are journaled", glob.glob(os.path.join(site.env["XDG_STATE_HOME"], "farshore", "erased", "*")))
    observer.kill()


def near_a_limit(site, east):
    """OLD's mirror takes a third of the account, and a failover would copy it once more."""
    observer = site.start_observer("7d")
    for count in (8, 2, 2):
        fill(east, "FULL", count)
        purge(east, "FULL")
        retry("space in a mirror that would stall at its limit", lambda: held(east, "FULL") == 7, 30)

    for _ in range(4):
        fill(east, "OLD", 80, PART)
        purge(east, "OLD")
    time.sleep(8)  # the observer must see these removals before the next
    fill(east, "RECENT", 40, PART)
    purge(east, "RECENT")
    expect("below the limit nothing is erased", held(east, "OLD") == 320)
    fill(east, "OLD", 85, PART)
    retry("the report", lambda: "before copies.keep_deleted, because account APP has reached" in site.log())
    done = retry("the report in status", lambda: "were erased before copies.keep_deleted: account APP has reached" in
                 (one := site.farshore("status")).stdout and one)
    expect("an early erasure is no problem of status", "erased" not in done.stdout.splitlines()[0], done.stdout)
    time.sleep(5)
    state = east.info("OLD_MIRROR")["state"]
    expect("only as many of the oldest removals go as are needed", 250 < state["messages"] < 405 and held(east, "RECENT") == 40, state)
    expect("the mirror has all of its origin's messages", state["first_seq"] <= 321 and state["last_seq"] == 405, state)
    expect("nothing is erased from a queue's mirror", held(east, "JOBS") == 10, (east.info("JOBS_MIRROR"), site.log()))
    observer.kill()


def a_stalled_mirror(site, east):
    """No observer makes space, so the mirror refuses the last two messages."""
    fill(east, "FULL", 10 - held(east, "FULL"))
    purge(east, "FULL")
    east.publish("full.a", 2)
    done = retry("the stalled mirror in setup's list", lambda: "FULL_MIRROR" in (one := site.farshore("setup", "--mirrors")).stdout
                 and "has stopped copying" in one.stdout and one)
    expect("setup says that it is outdated", done.returncode == 1, done.stdout)


def the_new_mirror_copies(east):
    fill(east, "FULL", 1)
    mirror, origin = (east.info(name)["state"] for name in ("FULL_MIRROR", "FULL"))
    expect("the new mirror has its origin's messages, under their sequences",
           all(mirror[key] == origin[key] for key in ("messages", "first_seq", "last_seq", "last_ts")), mirror, origin)


def retired_by_a_person(site, east):
    done = site.farshore("check", "--verbose")
    expect("check names the command for the recreated stream", "saves its old mirror" in " ".join(done.stdout.split()), done.stdout)
    done = site.farshore("setup", "--mirrors", "--yes")
    check("setup replaces its mirror of a recreated stream", "APP/AGAIN was created again" in done.stdout and
          "AGAIN_MIRROR" in east.must("$JS.API.STREAM.NAMES")["streams"] and held(east, "AGAIN") == 0, done.stdout)


def main():
    with Site() as site:
        east = set_up(site)
        after_keep_deleted(site, east)
        near_a_limit(site, east)
        a_stalled_mirror(site, east)
        retired_by_a_person(site, east)
        the_new_mirror_copies(east)
        for name in site.ports:
            with open(f"{site.dir}/{name}.log", encoding="utf-8") as log:
                denied = [line for line in log if "Violation" in line]
            expect(f"{name} denied no request", not denied, denied[:3])
    finish()


if __name__ == "__main__":
    main()
