"""The old name of a renamed object does not come back with a failover, a reconcile or a switchover.

Usage: renamed_objects.py FARSHORE
"""
import json
import sys

import parts
from checks import check
from failback import add_front_steps, bring_back_east, fail_over_with_tail
from guards import AFTER_RESTART
from leaf_deployment import ACCOUNT, ORIGINS, Deployment, Domains, require_domains

# isort: split
from gate import export, fail_over, pass_gates, unreplicated

STORE = "OBJ_FILES"
FILES = {STORE: ORIGINS[STORE]}
NO_ERASER = {"copies": {"archives": [f"{ACCOUNT}/{STORE}", f"{ACCOUNT}/{STORE}_MIRROR"]}}
NAMES = {"once", "twice", "back", "moved", "reused", "deleted"}


class SuperCluster(Deployment):
    def adapt_settings(self, settings):
        return {**settings, **NO_ERASER}


class Store:
    """Sends the requests of nats.go's Put, UpdateMeta and Delete."""

    def __init__(self, site, region):
        self.site, self.region = site, region

    def describe(self, name, nuid, **more):
        head, body = "NATS/1.0\r\nNats-Rollup: sub\r\n\r\n", json.dumps({"name": name, "nuid": nuid, **more})
        with self.site.client(ACCOUNT, self.region, headers=True) as client:
            before = client.info(STORE)["state"]["last_seq"]
            client.send(f"HPUB $O.FILES.M.{name} {len(head)} {len(head + body)}\r\n{head}{body}\r\n")
            client.wait_for_sequence(STORE, before + 1)

    def purge(self, subject):
        self.site.ask("STREAM.PURGE." + STORE, {"filter": "$O.FILES." + subject}, self.region)

    def put(self, name, nuid):
        self.site.publish("$O.FILES.C." + nuid, [nuid], self.region)
        self.describe(name, nuid)

    def rename(self, old, new, nuid):
        self.describe(new, nuid)
        self.purge("M." + old)

    def put_and_rename(self, nuid, name, *later):
        """The mirror gets each of the names."""
        self.put(name, nuid)
        for new in later:
            self.site.wait_until_mirrored()
            self.rename(name, new, nuid)
            name = new

    def check(self, title, kind, wanted):
        state = self.site.ask("STREAM.INFO." + STORE, {"subjects_filter": f"$O.FILES.{kind}.*"}, self.region)["state"]
        found = {subject.rpartition(".")[2] for subject in state["subjects"]}
        check(title, found == wanted, found)


def fill(site):
    store = Store(site, "east")
    store.put_and_rename("1", "a", "once")
    store.put_and_rename("2", "b", "c", "twice")
    store.put_and_rename("3", "back", "d", "back")
    store.put_and_rename("4", "reused", "moved")
    store.put("reused", "5")
    store.put_and_rename("6", "e", "deleted")
    store.describe("deleted", "6", deleted=True)
    store.purge("C.6")
    store.put("early", "7")
    store.put("contested", "8")
    site.wait_until_mirrored()
    site.wait_until_saved()


def write_tail(site):
    store = Store(site, "east")
    store.put("f", "9")
    store.rename("early", "late", "7")
    store.rename("contested", "by-east", "8")
    store.rename("f", "new", "9")


def check_failed_over(site):
    store = Store(site, "west")
    store.check("each object has only its last name", "M", NAMES | {"early", "contested"})
    store.rename("contested", "by-west", "8")


def check_reconciled(site):
    Store(site, "west").check("a copied rename removes the old name, but none that a client has written since", "M",
                              NAMES | {"new", "late", "by-east", "by-west"})


def names_kept(farshore, has_tails=False):
    with SuperCluster(farshore, origins=FILES, has_tails=has_tails) as site:
        fill(site)
        with unreplicated(site):
            write_tail(site)
        fail_over(site)
        check_failed_over(site)
        pass_gates(site)
        site.start("east")
        site.wait_for_meta_leader()
        site.finish("reconcile", *([] if has_tails else export(site)), retry_on=AFTER_RESTART)
        check_reconciled(site)


def tail_mirror(farshore):
    """Unlike a folder, a tail mirror has the old names of the objects that were never replicated."""
    names_kept(farshore, has_tails=True)


def domains(farshore):
    require_domains()
    with add_front_steps(Domains(farshore, origins=FILES, settings=NO_ERASER)) as site:
        fill(site)
        fail_over_with_tail(site, lambda: write_tail(site))
        check_failed_over(site)
        bring_back_east(site)
        site.finish("reconcile", retry_on=AFTER_RESTART)
        check_reconciled(site)


def switchover(farshore):
    require_domains()
    with add_front_steps(Domains(farshore, origins=FILES, settings=NO_ERASER)) as site:
        fill(site)
        done = site.finish("switchover")
        check("the old names are purged before the promotion", "5 old names of renamed objects were purged" in json.dumps(done), done)
        check_failed_over(site)


if __name__ == "__main__":
    for part in parts.select([names_kept, tail_mirror, domains, switchover]):
        part(sys.argv[1])
