"""A stream is created again under its name, while a run is paused or dead, or while its fence watchdog waits.

usage: namesakes.py FARSHORE STOP_AT
"""
import pathlib
import signal
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

import parts  # noqa: E402
from checks import check, retry  # noqa: E402
from deployment import ACCOUNT  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402
from on_call import DONE, KILLED, TAIL, Hold, Incident, skip_old_servers  # noqa: E402

# The loss comes before enough samples, other runs have stopped, and one deployment has no tail mirrors.
GUARDS = {"waive": ["G4", "G13", "G33:*"], "retry_on": AFTER_LOSS}
REFUSAL = "is not the stream that this run was planned for"


def recreate(site, name, **config):
    """In west. The delete of a dead stream gets no response."""
    client = site.client(ACCOUNT, "west")
    client.request("$JS.API.STREAM.DELETE." + name, {})
    client.close()
    retry(f"the delete of {name}", lambda: name not in site.names())
    site.add_stream(ACCOUNT, "west", name, **config)
    return site.info(name)


def is_unchanged(site, before):
    now = site.info(before["config"]["name"])
    return (now["created"], now["config"], now["cluster"]["name"]) == (before["created"], before["config"], "west")


def start(*names, **options):
    """Each stream has one case."""
    return Incident(*sys.argv[1:3], servers=1, origins={name: {"subjects": [name.lower() + ".>"]} for name in names}, **options)


def lose_east(site):
    for name in site.origins:
        site.publish(name.lower() + ".new", ["first"], "east")
    site.wait_until_mirrored()
    site.wait_until_saved()
    site.lose("east")


def hold_run(site, name, stop):
    """Returns the hold, and the failover of that stream."""
    hold = Hold(site, "")
    hold.env.update(stop)
    run = site.machine().begin("failover", "--streams", name, **GUARDS, more=["--json"], hold=hold)
    check(f"the failover of {name} is held", run.code is None, run.text)
    return hold, run


def paused_run(site, origin, step, name):
    """The step has passed its guards and read its stream: a dead one, a dead tail mirror, or a running one."""
    hold, run = hold_run(site, origin, site.killed_at(step, "intent"))
    before = recreate(site, name, subjects=[f"other.{origin}.>"])
    site.pause(1.5)  # a shorter gap is no pause
    hold.release()
    result = run.wait().json()
    check(f"{step} leaves the new {name} alone, and says why", is_unchanged(site, before) and REFUSAL in result["text"], result)


def resumed_run(site, name, is_recreated):
    """The run has created the stream itself. It continues with that one, and with no other."""
    machine = site.machine()
    run = machine.begin("failover", "--streams", name, **GUARDS, stop=site.killed_at(f"promote.{name}_MIRROR", "intent"))
    check("the run is killed", run.code == KILLED, run.text)
    before = recreate(site, name, mirror={"name": name + "_MIRROR"}) if is_recreated else None
    resumed = machine.farshore("run", "--resume", machine.last_run(), "--reason", "a test", "--json")
    if is_recreated:
        check(f"the resume leaves another {name} alone", is_unchanged(site, before) and REFUSAL in resumed.json()["text"], resumed.text)
    else:
        check(f"the resume finishes its own {name}", resumed.code == DONE, resumed.text)


def runs():
    with start("FENCE", "HOLD", "ERASE", "REMOVE", "OWN", "FOREIGN") as site:
        lose_east(site)
        resumed_run(site, "OWN", False)
        resumed_run(site, "FOREIGN", True)
        paused_run(site, "REMOVE", "remove.REMOVE_MIRROR", "REMOVE_MIRROR")
        paused_run(site, "ERASE", "erase.ERASE", "ERASE")
        paused_run(site, "HOLD", "hold.HOLD", TAIL + "HOLD")
        paused_run(site, "FENCE", "fence.FENCE", "FENCE")


def watchdogs():
    """East returns without a gate, so that the watchdogs see the stale copies.

    That of PAUSED takes its silent run for dead, and must still notice that the run deletes the origin afterwards.
    No run takes the lock after FENCED was created again, so nothing but the stream itself shows that change.
    """
    with start("FENCED", "PAUSED", has_tails=False) as site:
        lose_east(site)
        site.finish("fence", "--streams", "FENCED", **GUARDS)
        hold, run = hold_run(site, "PAUSED", {**site.killed_at("promote.PAUSED"), "FS_STOP_WHERE": "behind"})
        retry("both watchdogs", lambda: len(site.keepers()) == 2)
        run.process.send_signal(signal.SIGSTOP)
        site.pause(20)  # the lock of a silent run lasts 15 s
        run.process.send_signal(signal.SIGCONT)
        hold.release()
        check("the failover is DONE", run.wait().code == DONE, run.text)
        streams = [site.info("PAUSED"), recreate(site, "FENCED", subjects=["fenced.>"])]
        site.start("east")
        retry("the end of the watchdogs", lambda: not site.keepers(), 60)
        for before in streams:  # a stale copy may still answer, but a change by a watchdog would last
            retry(f"the new {before['config']['name']} with its config and region", lambda before=before: is_unchanged(site, before), 30)


if __name__ == "__main__":
    for part in parts.select([runs, watchdogs]):
        skip_old_servers()
        part()
