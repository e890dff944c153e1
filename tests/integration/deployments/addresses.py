#!/usr/bin/env python3
"""A standby whose URL reaches no server, or the primary, is one STOP in `check` and in a plan.

Usage: addresses.py FARSHORE
"""
import json
import os

from checks import expect
from operator_mode import write_private
from servers import free_ports
from testbed import run


def write_with_standby_at(site, urls):
    settings = {**site.default_settings(), "failover": {"keep_names": True}}
    next(region for region in settings["regions"] if region["name"] == "west")["nats"]["urls"] = urls
    path = os.path.join(site.dir, "desk.yaml")
    write_private(path, json.dumps(settings))
    return path


def expect_one_stop(what, done):
    print(done.stdout)
    stops = [line for line in done.stdout.splitlines() if line.startswith("STOP ")]
    expect(what, done.returncode == 2 and len(stops) == 1 and "no connection to west" in stops[0], done.stdout)


def the_standby_is_out_of_reach(site):
    site.standard()
    site.configure(failover={"keep_names": True})
    site.mirrored("ORDERS")
    site.farshore("setup", "--tail-mirrors", "--yes")
    site.observe()
    config = write_with_standby_at(site, site.urls("east"))
    expect_one_stop("check stops for a URL that ends in the primary", site.farshore("check", config=config))
    config = write_with_standby_at(site, [f"nats://127.0.0.1:{free_ports(1)[0]}"])
    expect_one_stop("check stops for a closed port", site.farshore("check", config=config))
    site.lose("east")
    site.plan_once_dead()
    for option in ("--keep-names", "--no-keep-names"):
        expect_one_stop(f"a plan with {option} stops for it", site.farshore("plan", "failover", option, config=config))


run(the_standby_is_out_of_reach)
