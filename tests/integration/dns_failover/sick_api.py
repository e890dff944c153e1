"""A region's API and its NATS servers fail one without the other.

usage: sick_api.py FARSHORE
"""
import contextlib
from collections.abc import Iterator
from typing import Any

import guards
from approval_console import Console
from checks import ApiError, check, retry
from public_api import PublicApi
from testbed import Testbed, run

Json = dict[str, Any]


@contextlib.contextmanager
def shop(site: Testbed) -> Iterator[PublicApi]:
    """ORDERS and its mirror, the public API, and an observer."""
    with PublicApi() as api:
        site.standard()
        site.mirrored("ORDERS")
        site.move_meta_leader("west")
        site.configure(**api.settings(site.default_settings()["regions"]))
        site.observe()
        yield api


def wait_for_advice(site: Testbed, words: str) -> Json:
    def find() -> Json:
        status = site.json("status")
        if words not in status["next"]["text"]:
            raise ApiError(status["next"]["text"])
        return status
    return retry(f'the advice "{words}"', find)


def check_failed_over(site: Testbed, api: PublicApi) -> None:
    with site.client("app", "west") as west:
        ack = west.request("orders.a", {})
    check("west accepts writes", ack.get("seq") == 31, ack)
    check("DNS points to west", api.points_to("west"))


def dns_is_flipped_alone_and_back(site: Testbed) -> None:
    with shop(site) as api:
        api.statuses["east"] = api.statuses["west"] = 503
        status = wait_for_advice(site, "repair east")
        check("a failing endpoint is critical", status["returncode"] == 2, status["problems"])
        plan = site.json("plan", "flip", "--to", "west")
        check("no flip leads to a standby that fails too", guards.state_of(plan, "G29") == "STOP", guards.findings(plan, "G29"))

        api.statuses["west"] = 200
        wait_for_advice(site, "flip DNS to west: the endpoint of east fails")
        site.finish("flip", waive=["G29"])
        check("DNS points to west", api.points_to("west"))
        status = wait_for_advice(site, "repair the endpoint of east")
        check("that is only a warning", status["returncode"] == 1, status["problems"])

        api.statuses["east"] = 200
        wait_for_advice(site, "flip DNS to east")
        site.finish("flip", waive=["G13"])
        check("DNS points to east again", api.points_to("east"))


def a_failing_api_keeps_no_stream_alive(site: Testbed) -> None:
    with shop(site) as api:
        site.lose("east")
        api.statuses["east"] = 503
        site.finish("failover", retry_on=guards.AFTER_LOSS)
        check_failed_over(site, api)


def a_healthy_api_needs_an_assertion_by_keys(site: Testbed) -> None:
    with shop(site) as api:
        console = Console(site, "ana", (120, 36))
        try:
            console.wait("regions are OK")
            site.lose("east")
            console.wait("its API is healthy")
            plan = site.json("plan", "failover", "--for", "10s")
            check("the failover stops after the hold", "may only be cut off" in guards.findings(plan, "G1")[0]["text"] and
                  guards.state_of(plan, "G1") == "STOP", guards.findings(plan, "G1"))
            console.press("n")
            console.wait("ARM this console")
            console.submit("INC-7")
            console.wait("dead REASON")
            console.press("Escape")
            console.command("failover dead the pods are gone")
            console.wait("type the phrase first")
            console.submit(console.wait(r"Type (failover [^│]*\S) +│")[1])
            console.wait("FAILOVER east -> west  DONE")
        finally:
            console.tmux("kill-server")
        check_failed_over(site, api)


if __name__ == "__main__":
    run(dns_is_flipped_alone_and_back, a_failing_api_keeps_no_stream_alive, a_healthy_api_needs_an_assertion_by_keys)
