#!/usr/bin/env python3
"""Applications in five client libraries through a failover that keeps names, and the failback, never restarted.

Usage: clients.py FARSHORE [SECONDS]

Each library runs twice: connected to the region that dies, and to the standby. nats-core takes only one URL, so it has only the
standby's. SECONDS is how long the outage lasts before the failover begins. The test prints each library's times.
"""
import itertools
import os
import pathlib
import subprocess
import sys
import time

from checks import ApiError, check, retry
from deployment import ORIGINS, Apps, Deployment
from gate import start_after_gates
from guards import AFTER_LOSS, AFTER_RESTART
from servers import server_version

HERE = pathlib.Path(__file__).resolve().parent
PUBLISHER, WRITER, WATCHER = "publish:orders.new", "kv:PREFS", "watch:PREFS"
ONLY_PULL = ("rust", "core")  # these have a publisher and a pull consumer
PATIENCE_S = 180  # a watcher of nats.js takes up to 90 s


def find_libraries():
    """An empty FARSHORE_CLIENTS says that there are none."""
    folder = os.environ.get("FARSHORE_CLIENTS")
    if folder is None:
        folder = subprocess.run([HERE.parents[2] / "scripts" / "clients", "--cached"], stdout=subprocess.PIPE, text=True,
                                check=False).stdout.strip()
    if not folder:
        print("skip: the client libraries are not installed; scripts/clients installs them")
        sys.exit(77)
    return folder


def find_ended(apps):
    return [line for line in apps.results() if line["id"] in ("start", "ended")]


def start(site, language, command, regions):
    tag = f"{language}-{regions[0]}"
    tuned = {"go": [f"consume-5s:ORDERS:tuned-{tag}"], "js": [f"consume-5s:ORDERS:tuned-{tag}", "ordered-5s:ORDERS"]}
    clients = [PUBLISHER, f"consume:ORDERS:pull-{tag}", *tuned.get(language, ())]
    if language not in ONLY_PULL:
        clients += [f"push:ORDERS:push-{tag}", "ordered:ORDERS", WRITER, WATCHER, "object:FILES"]
    apps = Apps(site, tag, clients, command, regions)
    site.children.append(apps.process)
    retry(f"the start of {tag}", lambda: apps.process.poll() is not None or find_ended(apps) or all(read_successes(apps).values()))
    check(f"{tag} starts", apps.process.poll() is None and not find_ended(apps), find_ended(apps))
    return apps


def list_commands(site, libraries):
    """The command of each language's applications."""
    # Python is isolated (-I), because the tests' module nkeys would hide the one of nats.py.
    return {"go": [site.apps_path, "-in-order"],
            "py": [f"{libraries}/bin/python", "-IB", HERE / "apps" / "apps.py"],
            "js": ["env", f"NODE_PATH={libraries}/node_modules", "node", HERE / "apps" / "apps.cjs"],
            "rust": [f"{libraries}/bin/rust-apps"],
            "core": [f"{libraries}/core/bin/python", "-IB", HERE / "apps" / "apps_core.py"]}


def start_all(site, libraries):
    """Returns the applications by language and region."""
    commands = list_commands(site, libraries)
    started = {}
    for language, regions in itertools.product(commands, itertools.permutations(("east", "west"))):
        if (language, regions[0]) != ("core", "east"):
            started[f"{language}-{regions[0]}"] = start(site, language, commands[language], regions)
    return started


def read_successes(apps):
    """For each client, the time at which each id first succeeded."""
    found = {client: {} for client in apps.clients}
    for line in apps.results():
        if "error" not in line:
            found[line["client"]].setdefault(line["id"], line["at"])
    return found


def source_of(client):
    """The client whose writes this one receives, or itself."""
    return PUBLISHER if ":ORDERS" in client else WRITER if client == WATCHER else client


def find_recovery(successes, client, since):
    """When the client first handled something that was written after `since`, or None. A reader's backlog does not count."""
    written = successes[source_of(client)]
    return min((at for name, at in successes[client].items() if written.get(name, 0) > since), default=None)


def wait_until_all_work(all_apps, when):
    since = time.time()
    while True:
        successes = {tag: read_successes(apps) for tag, apps in all_apps.items()}
        down = [(tag, client) for tag in successes for client in successes[tag] if not find_recovery(successes[tag], client, since)]
        if not down or time.time() > since + PATIENCE_S or any(apps.process.poll() is not None for apps in all_apps.values()):
            break
        time.sleep(3)
    check(f"all clients work {when}", not down, {(tag, client): all_apps[tag].results(client)[-2:] for tag, client in down})


def finish(site, all_apps, verb, began, retry_on):
    """Runs the verb, and prints how the clients recover."""
    site.finish(verb, retry_on=retry_on)
    done = time.time()
    wait_until_all_work(all_apps, f"after the {verb}")
    print(f"    DONE came after {done - began:.0f} s. Seconds from DONE until each client worked (and of its longest pause):")
    for tag, apps in all_apps.items():
        cells, successes = [], read_successes(apps)
        for client, times in successes.items():
            pause = max(end - start for start, end in itertools.pairwise(times.values()) if end > began)
            cells.append(f"{client.partition(':')[0]} {max(0, find_recovery(successes, client, done) - done):.0f} ({pause:.0f})")
        print(f"    {tag:9}", ", ".join(cells), flush=True)


def audit(all_apps, lost):
    """A durable consumer must get every message, and an ordered one each that was acknowledged after the region was lost."""
    published = {name: at for apps in all_apps.values() for name, at in read_successes(apps)[PUBLISHER].items()}
    later = {name for name, at in published.items() if at > lost}

    def has_all():
        for tag, apps in all_apps.items():
            for client, received in read_successes(apps).items():
                wanted = later if client.startswith("ordered") else set(published) if ":ORDERS:" in client else set()
                if missing := wanted - set(received):
                    raise ApiError(f"{tag} {client} lacks {len(missing)} messages, such as {min(missing)}")
        return True

    check(f"each consumer has received the {len(published)} acknowledged messages", later and retry("all messages", has_all, PATIENCE_S))
    for tag, apps in all_apps.items():
        ended = [line for line in find_ended(apps) if (tag[:2], line["client"]) != ("go", WATCHER)]
        check(f"no client of {tag} has given up", not ended and apps.process.poll() is None, ended)


def main(farshore, outage_s=0):
    libraries = find_libraries()
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    with Deployment(farshore, servers=2, origins={name: ORIGINS[name] for name in ("ORDERS", "KV_PREFS", "OBJ_FILES")}) as site:
        all_apps = start_all(site, libraries)
        wait_until_all_work(all_apps, "at the start")
        site.wait_until_saved(*(client.rpartition(":")[2] for apps in all_apps.values() for client in apps.clients
                                if ":ORDERS:" in client))
        lost = time.time()
        site.lose("east")
        dead = time.time()
        time.sleep(float(outage_s))
        finish(site, all_apps, "failover", lost, AFTER_LOSS)
        start_after_gates(site, site.regions["east"])
        site.wait_for_meta_leader()
        retry("east's verdict", lambda: all(region["verdict"] == "OK" for region in site.json("status")["regions"]))
        finish(site, all_apps, "failback", time.time(), AFTER_RESTART)
        audit(all_apps, dead)


if __name__ == "__main__":
    main(*sys.argv[1:])
