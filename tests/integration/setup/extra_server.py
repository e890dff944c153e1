#!/usr/bin/env python3
"""A server that starts from what `farshore setup --extra-server` prints joins the meta group, whose quorum then survives the primary.

Usage: extra_server.py FARSHORE
"""
import os
import pathlib
import sys

from checks import check, retry
from testbed import Testbed

NAME = "west-extra1"


class Site(Testbed):
    """Routes and gateways have TLS too, and each server has a zone of its own."""

    def server_config(self, region, name):
        config = super().server_config(region, name).replace("server_tags: [", f'server_tags: ["zone:{name}", ')
        tls = self.tls.server_config()
        return config.replace("cluster {", "cluster {pool_size: 2\n" + tls).replace("gateway {\n", "gateway {\n" + tls)


def start_as_printed(site, printed):
    """It shares the machine with its template, so it gets other ports and another store."""
    site.ports[NAME] = site.ports.pop(site.add_name("west"))
    site.regions["west"][-1] = NAME
    for kind, port in site.ports["west-n1"].items():
        printed = printed.replace(f"port: {port}\n", f"port: {site.ports[NAME][kind]}\n")
    printed = printed.replace(f'"{site.dir}/west-n1"', f'"{site.dir}/{NAME}"').replace("$SERVER_ADDRESS", "127.0.0.1")
    pathlib.Path(site.dir, "shared.conf").write_text(site.login_config("west"), encoding="utf-8")
    for block in ("cluster", "gateway"):
        pathlib.Path(site.dir, block + "-tls.conf").write_text(site.tls.server_config(), encoding="utf-8")
    site.launch(NAME, printed)
    site.wait_until_listening(NAME)
    site.wait_until_joined(list(site.ports))


def quorum_of(site):
    return retry("a known quorum", lambda: (row := site.checks()["quorum"])["result"] != "UNKNOWN" and row)


def main():
    with Site({"east": 3, "west": 3}, accounts=("ORDERS",), farshore=os.path.abspath(sys.argv[1])) as site:
        site.configure()
        quorum = quorum_of(site)
        check("check offers the server beside the arbiter", "arbiter" in quorum["remedy"] and "--extra-server" in quorum["remedy"], quorum)
        check("the option only prints", site.farshore("setup", "--extra-server", "--yes").returncode == 64)
        check("it refuses an unknown region", site.farshore("setup", "--extra-server", "--region", "north").returncode == 64)

        done = site.farshore("setup", "--extra-server")
        print(done.stdout)
        check("setup prints the configuration", done.returncode == 0 and f'server_name: "{NAME}"' in done.stdout, done.stderr)
        start_as_printed(site, done.stdout)
        varz = site.monitor(NAME, "varz")
        check("the server has only the tags that its neighbours share", varz["tags"] == ["region:west"], varz["tags"])
        retry("the new server's gateway", lambda: "east" in site.monitor(NAME, "gatewayz")["outbound_gateways"])
        retry("a quorum that check accepts", lambda: quorum_of(site)["result"] == "GO")

        site.lose("east")
        info = site.add_stream("ORDERS", "west", "ORDERS", num_replicas=4)
        check("without east, a new stream gets a replica on each server", len(info["cluster"]["replicas"]) == 3, info)
        site.stop("west-n3")
        done = site.farshore("setup", "--extra-server")
        check("without a quorum, setup still prints, with another name", 'server_name: "west-extra2"' in done.stdout, done.stderr)
        done = site.farshore("setup", "--extra-server", "--region", "east")
        check("a dead region has no template", (done.returncode, done.stdout) == (3, "") and "east" in done.stderr, done)


if __name__ == "__main__":
    main()
