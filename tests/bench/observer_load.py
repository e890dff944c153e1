#!/usr/bin/env python3
"""What an observer adds to the CPU time of the primary's servers, with many streams and many idle connections.

Two regions of three servers are measured without an observer, then with that of each program, and then without one again.
A missed target is printed and is no failure. The server is the one of tests/integration.
"""
import argparse
import resource
import select
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration" / "support"))
from measuring import cpu_seconds, judge  # noqa: E402
from servers import connect  # noqa: E402
from testbed import Testbed  # noqa: E402

CPU_PERCENT = 2
SETTLE_S = 12


def connect_devices(site: Testbed, count: int, subscriptions: int) -> list:
    """Their subjects are no stream's. Each server gets an equal share."""
    commands = "".join(f"SUB devices.news.{number} {number}\r\n" for number in range(subscriptions)).encode()
    ports = [site.ports[name]["client"] for name in site.regions["east"]]
    links = [connect(ports[number % len(ports)], "app", name="device")[0] for number in range(count)]
    for link in links:
        link.sendall(commands)
    return links


def idle(links: list, seconds: float) -> None:
    """Answers the servers' pings, so that no connection is closed as stale."""
    by_number, until = {link.fileno(): link for link in links}, time.monotonic() + seconds
    with select.epoll() as poller:
        for number in by_number:
            poller.register(number, select.EPOLLIN)
        while (left := until - time.monotonic()) > 0:
            for number, _ in poller.poll(left):
                if not (data := by_number[number].recv(65536)):
                    sys.exit("a server closed a connection")
                by_number[number].sendall(b"PONG\r\n" * data.count(b"PING\r\n"))


def measure(site: Testbed, links: list, seconds: float, label: str) -> list[float]:
    """The percent of a core that each server of the primary uses."""
    idle(links, SETTLE_S)
    pids = [site.running[name].pid for name in site.regions["east"]]
    before, began = [cpu_seconds(pid) for pid in pids], time.monotonic()
    idle(links, seconds)
    used = [cpu_seconds(pid) - start for pid, start in zip(pids, before, strict=True)]
    took = time.monotonic() - began
    print(f"{label}: {', '.join(f'{one:.2f}' for one in used)} CPU seconds in {took:.0f} s", flush=True)
    return [100 * one / took for one in used]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", metavar="farshore")
    parser.add_argument("--streams", type=int, default=64)
    parser.add_argument("--connections", type=int, default=3000)
    parser.add_argument("--subscriptions", type=int, default=50, help="of each connection")
    parser.add_argument("--seconds", type=float, default=60)
    args = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Testbed.blank() as site:
        site.standard({"east": 3, "west": 3}, more="ping_interval: 1h")  # a round of pings would fall into only some measurements
        for number in range(args.streams):
            site.mirrored(f"S{number}", 1, mirror={"num_replicas": 3}, num_replicas=3)
        links = connect_devices(site, args.connections, args.subscriptions)
        first, observed = measure(site, links, args.seconds, "no observer"), {}
        for site.program in args.programs:
            observer = site.spawn("observe")
            observed[site.program] = measure(site, links, args.seconds, site.program)
            if observer.poll() is not None:
                sys.exit(f"the observer has exited:\n{Path(observer.log).read_text(encoding='utf-8')}")
            observer.terminate()
            observer.wait()
        last = measure(site, links, args.seconds, "no observer")
        for program, percents in observed.items():
            added = max(percent - (one + other) / 2 for percent, one, other in zip(percents, first, last, strict=True))
            judge(f"the most that {program} adds to a server", added, CPU_PERCENT, "% of a core")


if __name__ == "__main__":
    main()
