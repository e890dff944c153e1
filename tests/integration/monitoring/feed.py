#!/usr/bin/env python3
"""feed.py TEST_FEED FEED_WATCH STANDIN: the feed against 3+3+1 servers that die, say goodbye and
return; then against a stand-in with many streams."""
import os
import subprocess
import sys
import time

from labs import SLOWER
from servers import KILL, TERM, free_ports
from testbed import Testbed

REGIONS = {"rg1": 3, "rg2": 3, "rg3": 1}
ACCOUNTS = """
accounts {
  SYS { users: [ {user: sys, password: sys},
    {user: view, password: view, permissions: {
      publish: ["$SYS.REQ.SERVER.PING.>", "$SYS.REQ.USER.INFO"] }} ] }
  APP { jetstream: enabled, users: [{user: app, password: app}] }
}
system_account: SYS
"""


def make_streams(site):
    for origin, subject in (("AGENTESE", "agentese.>"), ("EVENTS", "events.>")):
        site.add_stream("app", "rg1", origin, subjects=[subject])
        site.add_stream("app", "rg2", origin + "_MIRROR", mirror={"name": origin})


def run_test(program, site, number, goodbyes):
    """The test asks for the fault by making a file and for the return by another."""
    fault, heal = (os.path.join(site.dir, word) for word in ("fault", "heal"))
    for file in (fault, heal):
        if os.path.exists(file):
            os.remove(file)
    places = " ".join(f"{region}=" + ",".join(site.urls(region)) for region in REGIONS)
    environment = {**os.environ, "FS_FEED_REGIONS": places, "FS_FEED_GOODBYES": str(goodbyes),
                   "FS_FEED_FAULT": f"touch {fault}", "FS_FEED_HEAL": f"touch {heal}"}
    test = subprocess.Popen([program], env=environment)
    while test.poll() is None:
        if os.path.exists(fault):
            site.kill("rg1", number)
            os.remove(fault)
        if os.path.exists(heal):
            site.start("rg1")
            os.remove(heal)
        time.sleep(0.05)
    return test.returncode == 0


def run_standin(watch, standin, site):
    """2,000 streams a server: asked leaders only, decoded whole, nothing dropped."""
    port, = free_ports(1)
    site.launch("beside", f"listen: 127.0.0.1:{port}\nmax_payload: 64MB\nserver_name: beside\n{ACCOUNTS}")
    site.wait_until_listening("beside", port)
    url = f"nats://127.0.0.1:{port}"
    fake = subprocess.Popen([standin, url, "sys", "3", "2000", "120"], stdout=subprocess.PIPE)
    try:
        fake.stdout.readline()
        done = subprocess.run([watch, str(15 * SLOWER), "1", "view", f"big1={url}", f"big2={url}"], check=False,
                              capture_output=True, text=True, timeout=120)
    finally:
        fake.kill()
        fake.wait()
    text = done.stdout
    print(text)
    figures = dict(line[2:].split(" ", 1) for line in text.splitlines() if line.startswith("# "))
    return (done.returncode == 0 and "cannot parse a reply" not in text and
            "dropped 0 " in figures.get("bridge:", "") and '"is_slowed":true' in text and
            int(figures.get("mirror", "0")) >= 2000 and "# closed: feed 0, library 0" in text)


def main():
    test, watch, standin = sys.argv[1:4]
    site = Testbed.blank()
    site.super_cluster(REGIONS, accounts=ACCOUNTS)
    make_streams(site)
    is_good = run_test(test, site, KILL, 0)
    is_good = run_test(test, site, TERM, 3) and is_good
    for region in REGIONS:
        site.kill(region)
    is_good = run_standin(watch, standin, site) and is_good
    sys.exit(0 if is_good else 1)


main()
