"""NEXT leads to protected streams from states that no plain outage leaves.

usage: next.py FARSHORE STOP_AT
"""
import json
import pathlib
import sys

import parts
from checks import check, retry
from deployment import ACCOUNT, ORIGINS
from guards import AFTER_LOSS, AFTER_RESTART
from on_call import FAILED_OVER, HOME, KILLED, SWITCHED, TAIL, Incident, skip_old_servers


def streams(*names):
    """Without metadata, which `setup` would copy to a new mirror."""
    return {name: {key: value for key, value in ORIGINS[name].items() if key != "metadata"} for name in names}


def await_next(machine, part):
    return retry(f"NEXT with {part}", lambda: part in (step := machine.status()["next"])["text"] and step, 90)


def in_a_snapshot(farshore, stop_at):
    """The run's machine is lost with the only snapshot of the mirror, and the origin returns fenced."""
    with Incident(farshore, stop_at, servers=1, origins=streams("ORDERS")) as site:
        site.publish("orders.new", ["first"], "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        first = site.machine()
        run = first.begin("failover", "--recipe", "restore", waive=["G4"], retry_on=AFTER_LOSS, stop=site.killed_at("delete.ORDERS"))
        check("the run dies without a mirror", run.code == KILLED and "ORDERS_MIRROR" not in site.names(), run.text)
        first.lose()
        site.start("east")
        machine = site.machine()
        await_next(machine, "unfence ORDERS")
        machine.follow_next(HOME)
        site.publish("orders.new", ["second"], "east")
        site.wait_until_mirrored()
        check("the stream has both messages", site.payloads("ORDERS_MIRROR") == ['"first"', '"second"'])


def refused_failback(farshore, stop_at):
    """A second mirror keeps a work queue from moving, so NEXT names the demote."""
    with Incident(farshore, stop_at, servers=1, origins=streams("JOBS"), has_tails=False) as site:
        machine = site.machine()
        site.wait_until_saved()
        site.lose("east")
        machine.follow_next(FAILED_OVER)
        site.add_stream(ACCOUNT, "west", "JOBS_AUDIT", mirror={"name": "JOBS"})
        site.start("east")
        step = await_next(machine, "failback cannot run")
        check("NEXT names the obstacle and the demote", "JOBS_AUDIT" in step["cost"] and " plan demote" in step["command"], step)
        check("the plan of the failback is refused too", machine.plan("failback")["exit_code"] == 2)
        site.finish("demote", retry_on=AFTER_RESTART)


def deleted_origin(site, machine):
    """Another client deletes an origin. Only a plan that names the stream brings it back, and the other stream stays."""
    check("a living origin's mirror is not promoted", machine.plan("promote", "--streams", "ORDERS")["exit_code"] == 2)
    site.ask("STREAM.DELETE.ORDERS")
    step = await_next(machine, "ORDERS was deleted")
    check("NEXT names the reclaim, but has no command to paste",
          "plan reclaim --streams ORDERS" in step["cost"] and not step.get("command"), step)
    check("a plan without the name leaves it alone", not machine.plan("reclaim").get("steps"))
    site.finish("reclaim", "--streams", "ORDERS", waive=["G33:ORDERS"])  # nothing shows what the tail mirror got last
    site.publish("orders.new", ["second"], "east")
    machine.follow_next(HOME)
    check("the stream has both messages", site.payloads("ORDERS") == ['"first"', '"second"'])


def deleted_copies(site, machine):
    """After a switchover, the mirrors belong in the configured primary."""
    site.finish("switchover", "--to", "west", waive=["G13"])
    site.check_goal(SWITCHED)
    for name in (TAIL + "KV_PREFS", "ORDERS_MIRROR"):
        site.ask("STREAM.DELETE." + name)
        machine.follow_next(SWITCHED)
    for name in site.origins:
        site.ask(f"STREAM.DELETE.{name}_MIRROR")
    check("setup needs no mirror to see the direction", machine.farshore("setup", "--mirrors", "--yes").code == 0)
    site.check_goal(SWITCHED)
    check("the new mirror has both messages", site.payloads("ORDERS_MIRROR") == ['"first"', '"second"'])


def deleted_streams(farshore, stop_at):
    with Incident(farshore, stop_at, servers=1, origins=streams("ORDERS", "KV_PREFS")) as site:
        machine = site.machine()
        site.publish("orders.new", ["first"], "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        deleted_origin(site, machine)
        deleted_copies(site, machine)


def deleted_unobserved(farshore, stop_at):
    """Only a file has the deleted origin's config, and the mirror keeps its own name."""
    with Incident(farshore, stop_at, servers=1, origins=streams("ORDERS"), has_tails=False) as site:
        site.publish("orders.new", ["first"], "east")
        site.wait_until_mirrored()
        site.kill_observer()
        site.ask("STREAM.PURGE.KV_FARSHORE_STATE")
        file = pathlib.Path(site.dir, "orders.json")
        file.write_text(json.dumps(site.info("ORDERS")))
        site.ask("STREAM.DELETE.ORDERS")
        site.finish("promote", "--streams", "ORDERS", "--stream-config", str(file))
        site.publish("orders.new", ["second"], "east")
        check("the former mirror has both messages", site.payloads("ORDERS_MIRROR") == ['"first"', '"second"'])


def main():
    for part in parts.select([deleted_streams, deleted_unobserved, in_a_snapshot, refused_failback]):
        skip_old_servers()
        part(*sys.argv[1:3])


if __name__ == "__main__":
    main()
