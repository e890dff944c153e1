"""A region's API and its NATS servers fail one without the other.

usage: sick_api.py FARSHORE
"""
import contextlib
import http.server
import threading
from collections.abc import Iterator
from typing import Any

import dns_servers
import guards
from approval_console import Console
from checks import ApiError, check, retry
from servers import free_ports
from testbed import Testbed, run

NAME = "api.corp.test."
ADDRESSES = {"east": "127.0.1.100", "west": "127.0.2.100"}
Json = dict[str, Any]


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(self.server.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def shop(site: Testbed) -> Iterator[tuple[dict[str, Any], dns_servers.Bind]]:
    """ORDERS and its mirror, an API with a pinned probe in each region, their name in BIND, and an observer."""
    (port,) = free_ports(1)
    with contextlib.ExitStack() as stack:
        zone = stack.enter_context(dns_servers.Bind(records=[f"{NAME} 2 A {ADDRESSES['east']}"]))
        apis = {region: stack.enter_context(http.server.ThreadingHTTPServer((address, port), Health))
                for region, address in ADDRESSES.items()}
        for api in apis.values():
            api.status = 200
            threading.Thread(target=api.serve_forever, daemon=True).start()
            stack.callback(api.shutdown)
        site.standard()
        site.mirrored("ORDERS")
        site.move_meta_leader("west")
        regions = site.default_settings()["regions"]
        for region in regions[:2]:
            region["probes"] = [{"name": "api", "url": f"http://{NAME.rstrip('.')}:{port}/", "pin": ADDRESSES[region["name"]]}]
        server = f"127.0.0.1:{zone.port}"
        provider = {"name": "main", "type": "rfc2136", "url": f"dns://{server}", "zone": dns_servers.ZONE, "key_file": zone.nsupdate_file,
                    "servers": [server]}
        record = {"name": NAME, "type": "A", "provider": "main", "targets": {region: [address] for region, address in ADDRESSES.items()}}
        site.configure(regions=regions, dns={"resolvers": [server], "providers": [provider], "records": [record]})
        site.observe()
        yield apis, zone


def wait_for_advice(site: Testbed, words: str) -> Json:
    def find() -> Json:
        status = site.json("status")
        if words not in status["next"]["text"]:
            raise ApiError(status["next"]["text"])
        return status
    return retry(f'the advice "{words}"', find)


def check_failed_over(site: Testbed, zone: dns_servers.Bind) -> None:
    with site.client("app", "west") as west:
        ack = west.request("orders.a", {})
    check("west accepts writes", ack.get("seq") == 31, ack)
    check("DNS points to west", zone.ask(NAME).values == {ADDRESSES["west"]})


def dns_is_flipped_alone_and_back(site: Testbed) -> None:
    with shop(site) as (apis, zone):
        apis["east"].status = apis["west"].status = 503
        status = wait_for_advice(site, "repair east")
        check("a failing endpoint is critical", status["returncode"] == 2, status["problems"])
        plan = site.json("plan", "flip", "--to", "west")
        check("no flip leads to a standby that fails too", guards.state_of(plan, "G29") == "STOP", guards.findings(plan, "G29"))

        apis["west"].status = 200
        wait_for_advice(site, "flip DNS to west: the endpoint of east fails")
        site.finish("flip", waive=["G29"])
        check("DNS points to west", zone.ask(NAME).values == {ADDRESSES["west"]})
        status = wait_for_advice(site, "repair the endpoint of east")
        check("that is only a warning", status["returncode"] == 1, status["problems"])

        apis["east"].status = 200
        wait_for_advice(site, "flip DNS to east")
        site.finish("flip", waive=["G13"])
        check("DNS points to east again", zone.ask(NAME).values == {ADDRESSES["east"]})


def a_failing_api_keeps_no_stream_alive(site: Testbed) -> None:
    with shop(site) as (apis, zone):
        site.lose("east")
        apis["east"].status = 503
        site.finish("failover", retry_on=guards.AFTER_LOSS)
        check_failed_over(site, zone)


def a_healthy_api_needs_an_assertion_by_keys(site: Testbed) -> None:
    with shop(site) as (_, zone):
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
            console.wait(r"\bDONE\b")
        finally:
            console.tmux("kill-server")
        check_failed_over(site, zone)


if __name__ == "__main__":
    run(dns_is_flipped_alone_and_back, a_failing_api_keeps_no_stream_alive, a_healthy_api_needs_an_assertion_by_keys)
