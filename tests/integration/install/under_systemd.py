"""The set-up and one incident on hosts with a real systemd. The set-up's install scripts reach them through ssh and sudo.

Usage: under_systemd.py

The primary's servers run in a sandbox like that of NATS's hardened unit, and the others in a plain unit. The outage is a power cut.
"""
import json
import os
import pathlib
import shutil

from checks import check, finish
from hosted_site import GATED, PORTS, SIZES, HostedSite, require_programs
from hosts import Network, run
from image import require
from operator_mode import write_private
from servers import server_path

STORE = "/var/lib/nats"
UNIT = """[Install]
WantedBy=multi-user.target

[Service]
User=nats
ExecStart=/usr/local/bin/nats-server -c /etc/nats/server.conf
ExecReload=kill -HUP $MAINPID
"""
# The gate inherits these, and PrivateUsers hides the server's files from its watcher.
SANDBOX = f"""ProtectSystem=strict
ReadWritePaths={STORE}
PrivateUsers=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectProc=invisible
ProcSubset=pid
CapabilityBoundingSet=
MemoryDenyWriteExecute=yes
RestrictAddressFamilies=AF_INET AF_INET6
SystemCallFilter=@system-service
UMask=0077
"""
SERVERS = {region: [f"{region}-n{number + 1}" for number in range(size)] for region, size in SIZES.items()}


class Site(HostedSite):
    def __init__(self, network):
        servers = [network.add(name) for names in SERVERS.values() for name in names]
        super().__init__("IP:" + host.address for host in servers)
        self.hosts, self.observer, self.regions = network.hosts, network.add("observer"), SERVERS
        self.addresses = {host.name: host.address for host in servers}
        self.ports = dict.fromkeys(self.addresses, PORTS)

    def hosts_of(self, region):
        return [self.hosts[name] for name in self.regions[region]]

    def configure_ssh(self):
        """Returns the engineer's public key. ssh ignores HOME, so a wrapper keeps it from the developer's files."""
        run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", f"{self.dir}/ssh-key")
        config = write_private(f"{self.dir}/ssh-config",
                               f"User engineer\nIdentityFile {self.dir}/ssh-key\nIdentityAgent none\nBatchMode yes\nLogLevel ERROR\n"
                               f"UserKnownHostsFile {self.dir}/known-hosts\nStrictHostKeyChecking accept-new\n"
                               + "".join(f"Host {host.name}\nHostName {host.address}\n" for host in self.hosts.values()))
        os.chmod(write_private(f"{self.dir}/bin/ssh", f'#!/bin/sh\nexec {shutil.which("ssh")} -F {config} "$@"\n'), 0o700)
        return pathlib.Path(self.dir, "ssh-key.pub").read_text()

    def prepare_host(self, host, key):
        host.boot()
        host.run("useradd --create-home --password '*' engineer")
        host.write("~engineer/.ssh/authorized_keys", key)
        host.write("/etc/sudoers.d/engineer", "engineer ALL=(ALL) NOPASSWD: ALL\n")
        run("install", self.program, host.path("/usr/local/bin/farshore"))

    def server_config(self, region, name):
        address = self.addresses[name]
        gateways = [{"name": other, "urls": self.urls(other, "gateway")} for other in self.regions]
        return (f'server_name: {name}\nlisten: "{address}:4222"\nhttp: 8222\nserver_tags: ["region:{region}"]\n'
                f'jetstream {{store_dir: "{STORE}", max_mem: 64MB, max_file: 2GB}}\n'
                f'cluster {{name: {region}, port: 6222, routes: {json.dumps(self.urls(region, "route"))}}}\n'
                f'gateway {{name: {region}, port: 7222, gateways: {json.dumps(gateways)}}}\ninclude logins.conf\n')

    def start_servers(self):
        key, files = self.configure_ssh(), self.login_files("/etc/nats", STORE)
        for host in self.hosts.values():
            self.prepare_host(host, key)
        for region in self.regions:
            for host in self.hosts_of(region):
                run("install", server_path(), host.path("/usr/local/bin/nats-server"))
                for name, text in {**files, "server.conf": self.server_config(region, host.name)}.items():
                    host.write("/etc/nats/" + name, text)
                host.write("/etc/systemd/system/nats-server.service", UNIT + (SANDBOX if region == "east" else ""))
                host.run(f"useradd --system nats; install -d -o nats -g nats -m 750 {STORE}; systemctl enable --now nats-server")

    def write_config(self):
        self.type("farshore config init --context sys --context shop")

    def install_gates(self, region):
        """The script can be run again, and restarts no server."""
        def find_starts():
            return [self.monitor(name, "varz")["start"] for name in self.regions[region]]

        before = find_starts()
        for _ in range(2):
            self.type(f"sh farshore.d/gate-{region}/install.sh {' '.join(self.regions[region])}")
        check("the servers were not restarted", find_starts() == before)
        for name in self.regions[region]:
            tags = self.monitor(name, "varz")["tags"]
            check(f"{name} has the gate's tag beside its own", sorted(tags) == ["farshore:gate", "region:" + region], tags)

    def install_observer(self):
        for _ in range(2):
            self.type("sh farshore.d/observer/install.sh observer")

    def block_gateways(self):
        for host in self.hosts_of("east"):
            host.run("for chain in INPUT OUTPUT; do iptables -A $chain -p tcp -m multiport --ports 7222 -j DROP; done")

    def kill_primary(self):
        for host in self.hosts_of("east"):
            host.cut_power()

    def return_primary(self):
        for host in self.hosts_of("east"):
            host.boot()

    def server_log(self, name):
        return self.hosts[name].run("journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID nats-server)")

    def observer_log(self):
        return self.observer.run("journalctl --unit farshore-observe")

    def check_platform(self):
        units = [(host, unit) for region in GATED for host in self.hosts_of(region) for unit in ("nats-server", "farshore-watcher")]
        for host, unit in (*units, (self.observer, "farshore-observe")):
            state = set(host.run(f"systemctl show -p ActiveState,NRestarts,UnitFileState {unit}").split())
            check(f"{unit} on {host.name} is enabled, and has never failed",
                  state == {"ActiveState=active", "NRestarts=0", "UnitFileState=enabled"}, state)

    def print_logs(self):
        for host in self.hosts.values():
            print(f"---- {host.name}\n" + (host.run("journalctl --lines=50") if host.pid else "has no power"))


def main():
    require_programs()
    require("ssh", "ssh-keygen")
    with Network() as network, Site(network) as site:
        site.play()
    finish()


if __name__ == "__main__":
    main()
