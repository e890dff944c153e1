"""Planned work on a narrow link: it takes turns, waits behind its own backlog, and still notices a dead region.

usage: narrow_link.py FARSHORE
"""
import contextlib
import pathlib
import signal
import subprocess
import sys

import parts
from bandwidth import CATCHING_UP, POD_STREAM, TIMEOUT_S, NarrowSite, longest
from checks import check, expect, finish, retry

MBIT = 40


def check_stage(site, title, outcome):
    check(f"{title} is DONE, after {outcome.seconds:.0f} s", outcome.result == "DONE", outcome)
    waits = site.take_waits()
    print(f"the longest wait of a publisher: {longest(waits, 'publisher')}; of a pod: {longest(waits, 'pod')}")
    # A request that crosses the link while its stream changes its leader gets no reply. A client has that once, and its retry succeeds.
    late = [wait for wait in waits if wait.seconds >= TIMEOUT_S]
    clients = {(wait.kind, wait.stream, wait.region) for wait in late}
    is_dropped = len(clients) == len(late) and all(wait.timeouts == 1 and wait.seconds < 1.5 * TIMEOUT_S for wait in late)
    expect(f"no backlog makes clients time out during {title}", is_dropped, [f"{wait.kind}: {wait}" for wait in late])


def applications(farshore):
    """If all streams are copied at once, the backlog is longer than the clients' timeout. One alone needs less than 2 s for a copy."""
    with NarrowSite(farshore, {POD_STREAM: 0.1, **{f"BULK{number}": 8 for number in range(6)}}, MBIT) as site:
        check_stage(site, "`setup --mirrors`", site.create_mirrors())
        check_stage(site, "the switchover", site.run_plan("switchover"))
        site.audit()


def first_mirrors(farshore):
    def mirrors():
        return {name.removesuffix("_MIRROR") for name in site.read_replicas("west") if name.endswith("_MIRROR")}

    def copying():
        replicas = site.read_replicas("west")
        return [name for name in mirrors() & {"HUGE", "LARGE", "MEDIUM"}
                if max(row["state"]["bytes"] for row in replicas[name + "_MIRROR"]) < 150e6]

    with NarrowSite(farshore, {"HUGE": 170, "LARGE": 160, "MEDIUM": 150, POD_STREAM: 0.1}, 100) as site:
        child = site.spawn("setup", "--mirrors", "--yes")
        retry("the progress of setup", lambda: "/s, " in output_of(child))
        check("the small mirror is created first, and then one large one", mirrors() == {POD_STREAM, "MEDIUM"}, mirrors())
        site.finish("leader", "--to", "east")  # which needs the lock, as a failover would
        child.send_signal(signal.SIGINT)
        check("an interrupt ends setup in its wait", child.wait(30) == -signal.SIGINT and "HUGE" not in mirrors(), mirrors())

        site.configure(failover={"keep_names": True}, copies={"auto_mirror": ["APP/*"]})
        site.add_stream("app", "east", "TENANT", subjects=["tenant.>"])
        turn = site.farshore("setup", "--mirrors", "--yes", "--unattended")
        check("the observer's turn creates a small mirror, and leaves a large one", mirrors() & {"TENANT", "HUGE"} == {"TENANT"}, turn)
        check("it has counted the copy that the interrupted setup began", len(copying()) <= 1, copying())

        outcome = site.create_mirrors()
        check("a second setup creates the rest", outcome.result == "DONE", outcome)
        link = site.plan("switchover", retry_on=CATCHING_UP)["estimate"]["link"]
        check("a plan sends three copies each way", min(link["bytes_to"], link["bytes_from"]) >= 3 * 480e6, link)
        check("and knows the bandwidth from those mirrors", link["bandwidth"] == "measured", link)
        site.audit()


@contextlib.contextmanager
def flooding_switchover(farshore):
    """Yields once BULK is moving. The servers' default keeps its three copies in flight, which is 24 s of the link."""
    with NarrowSite(farshore, {POD_STREAM: 0.1, "BULK": 20}, None, has_setting=False) as site:
        site.create_mirrors()
        site.link.mbit = 20
        child = site.spawn(*site.run_words("switchover", site.plan("switchover", retry_on=CATCHING_UP)))
        before = site.link.sent["east"]
        retry("the move of BULK", lambda: site.link.sent["east"] > before + 15e6, 120)
        yield site, child


def output_of(child):
    return pathlib.Path(child.log).read_text(encoding="utf-8")


def backlog(farshore):
    """For a while every gateway connection is as late as the one with the copies, so the stream and the meta group have no leader."""
    with flooding_switchover(farshore) as (site, child):
        site.set_distance(16, 0.07)
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(50)
        site.set_distance(0.07, 0.07)
        site.link.mbit = None
        check("the run waits behind the backlog, and is DONE", child.wait(400) == 0, output_of(child)[-1500:])
        site.audit()


def death(farshore):
    with flooding_switchover(farshore) as (site, child):
        site.stop_clients("east")
        site.kill("east")
        child.wait(240)  # behind a backlog the run would wait for 5 minutes
        text = output_of(child)
        check("the run stops for the dead region, and not for the link", "STOPPED" in text and "congested link" not in text, text[-800:])


def main():
    for part in parts.select([applications, first_mirrors, backlog, death]):
        part(sys.argv[1])
    finish()


if __name__ == "__main__":
    main()
