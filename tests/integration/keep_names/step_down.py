"""Two regions of three servers: the command that a plan prints runs, whatever the old meta leader does meanwhile.

A meta leader in the standby still responds for about 17 s after the primary's crash, although it has no quorum.

usage: step_down.py FARSHORE STOP_AT
"""
import sys

import guards
import parts
from checks import check, retry
from deployment import ACCOUNT
from on_call import DONE, OWN_STREAMS, STOPPED, STREAMS, Incident
from servers import server_version

ORIGINS = {name: STREAMS[name] for name in ("ORDERS", "JOBS")}
USAGE_SECONDS = 13  # the servers exchange an account's usage within 2 s, and the observer polls it every 10 s
LIMITED = {"has_tails": False, "limits": {"disk_storage": 24_000_000}}


def claims_to_lead(site):
    return any(site.monitor(name, "jsz")["meta_cluster"].get("leader") == name for name in site.regions["west"])


def lose_primary(site):
    site.publish("orders.old", range(20), "east")
    site.move_meta_leader("west")
    site.wait_until_mirrored()
    site.wait_until_saved()
    site.kill("east")


def crash(site):
    """Returns a machine, and the first command that a plan prints there."""
    lose_primary(site)
    machine = site.machine()
    return machine, retry("a plan that can run", lambda: machine.printed_run(machine.farshore("plan", "failover")))


def check_done(site, run):
    check("the printed command is DONE", run.wait().code == DONE, run.text)
    check("ORDERS accepts writes", site.publish("orders.new", [20])["seq"] > 20)
    check("the dead region's lock stream is deleted", "FARSHORE_LOCK_east" not in site.regional_names())


def run_at_once(site):
    """The leader steps down while the run holds the lock, or takes it."""
    machine, line = crash(site)
    site.note(f"the old leader claims to lead: {claims_to_lead(site)}")
    check_done(site, machine.paste(line))


def restore_own_streams(site):
    """They die with the primary, and only the rescued meta group can restore them."""
    for name in OWN_STREAMS:
        site.ask("STREAM.UPDATE." + name, {**site.info(name)["config"], "placement": {"cluster": "east"}})
    for name in OWN_STREAMS:
        retry(f"{name} in east", lambda name=name: (cluster := site.info(name)["cluster"]).get("leader", "").startswith("east")
              and len(cluster["replicas"]) == 2)
    machine, line = crash(site)
    run = machine.paste(line)
    check_done(site, run)
    check("farshore's own streams are restored", "own streams are now in west" in run.text, run.text)


def run_later(site):
    """The plan is made before the step-down, and runs after it."""
    machine, line = crash(site)
    before = machine.plan("failover")
    site.note(f"the old leader claims to lead: {claims_to_lead(site)}")
    retry("the step-down", lambda: not claims_to_lead(site))
    after = machine.plan("failover")
    check("the waivers are the same", guards.warnings(before).keys() == guards.warnings(after).keys(), guards.warnings(after))
    check("so are the phrase and the hash", (before["confirm"], before["hash"]) == (after["confirm"], after["hash"]), after)
    check_done(site, machine.paste(f"{line} --hash {before['hash']}"))


def know_saved_limits(site):
    """Without a meta leader, the plan has the limits that the observer saved, and offers the stream that fits."""
    site.fill("orders.large", 30, 100_000)
    site.pause(USAGE_SECONDS)
    lose_primary(site)
    retry("the step-down", lambda: not claims_to_lead(site))
    machine = site.machine()
    offer = retry("an offer", lambda: (plan := machine.plan("failover")).get("offered_except") and plan)
    check("only ORDERS is excepted", offer["offered_except"] == f"{ACCOUNT}/ORDERS", offer)
    text = machine.farshore("plan", "failover").text
    check("--except is the first advice", 0 < text.find("--except") < text.find("--no-keep-names"), text)
    run = machine.paste(machine.printed_run(machine.farshore("plan", "failover", "--except", "ORDERS")) or "false").wait()
    check("the failover of JOBS is DONE", run.code == DONE and site.info("JOBS")["cluster"]["name"] == "west", run.text)


def stop_for_space(site):
    """The account fills up when no meta leader can report that, so the run stops after its rescue."""
    site.fill("orders.large", 20, 100_000)
    site.ask("STREAM.CREATE.LOCAL", {"name": "LOCAL", "subjects": ["local"], "num_replicas": 3, "placement": {"cluster": "west"}})
    machine, line = crash(site)
    retry("the step-down", lambda: not claims_to_lead(site))
    site.publish("local", ["x" * 100_000] * 25)
    run = machine.paste(line).wait()
    check("the run stops for the account's limit", run.code == STOPPED and "G34" in run.text, run.text)
    check("ORDERS is not fenced", site.ask("STREAM.NAMES", {"subject": "orders.new"})["streams"] == ["ORDERS"])
    check("JOBS is failed over, and a server is removed",
          site.info("JOBS")["cluster"]["name"] == "west" and "is removed" in run.text, run.text)
    site.ask("STREAM.DELETE.LOCAL")
    run = machine.resume(machine.last_run())
    check("with space, the resumed run fences ORDERS although a server is removed", run.code == DONE, run.text)


# For each part, its test and the options of its deployment.
PARTS = {"at_once": (run_at_once, {}), "own_streams": (restore_own_streams, {}), "later": (run_later, {}),
         "saved_limits": (know_saved_limits, LIMITED), "full_account": (stop_for_space, LIMITED)}

if __name__ == "__main__":
    if server_version() < (2, 15):
        print("a rescue needs nats-server 2.15: skipped")
        sys.exit(77)
    for part in parts.select(PARTS):
        test, options = PARTS[part]
        with Incident(*sys.argv[1:], origins=ORIGINS, has_arbiter=False, **options) as incident:
            test(incident)
