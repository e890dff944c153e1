"""A site whose primary can be cut off or frozen.

A border of relays surrounds east. Its servers, watchers, gates and applications are inside; everything else is outside.
"""
import contextlib
import functools
import glob
import os
import select
import signal
import socket
import threading

from checks import retry
from operator_mode import write_private
from relay import Relay
from sites import SuperClusterSite

BOTH_WAYS = ("inbound", "outbound")  # as east sees them
INSIDE = ("service-east", "pod-east")
SELF_FENCING = {"gate": {"self_fence": "10s"}, "verdict": {"hold": "15s", "clear": "4s"}}  # the lease outlasts an election
LATE_S = 8  # a server that wakes so long before its watcher has erased its old streams, even if its gateways had to reconnect


def is_caller(connection, pids):
    """Whether one of these processes has the other end of a connection on loopback."""
    ends = [f"0100007F:{port:04X}" for _, port in (connection.getpeername(), connection.getsockname())]
    with open("/proc/net/tcp", encoding="ascii") as table:
        sockets = {f"socket:[{row[9]}]" for row in map(str.split, table) if row[1:3] == ends}
    for path in (path for pid in pids for path in glob.glob(f"/proc/{pid}/fd/*")):
        with contextlib.suppress(OSError):
            if os.readlink(path) in sockets:
                return True
    return False


class BorderRelay(Relay):
    """find_events(connection) gives an event for each direction. While one is cleared, it holds data, FINs and resets alike."""

    def __init__(self, port, find_events, resets):
        self.find_events, self.resets = find_events, resets
        super().__init__(lambda: port)

    def accept(self):
        while True:
            threading.Thread(target=self.connect, args=(self.listener.accept()[0],), daemon=True).start()

    def connect(self, near):
        """A handshake needs both directions, so until then the caller does not even learn whether the port is open."""
        with near, contextlib.suppress(OSError):
            forth, back = self.find_events(near)
            hangup = select.poll()
            hangup.register(near, select.POLLRDHUP)
            while not (forth.wait(1) and back.wait(1)):
                if hangup.poll(0):
                    return
            with socket.create_connection(("127.0.0.1", self.find_target())) as far:
                replies = threading.Thread(target=self.carry, args=(far, near, back), daemon=True)
                replies.start()
                self.carry(near, far, forth)
                replies.join()

    def carry(self, source, target, is_open):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and (is_open.is_set() or not self.resets):
                is_open.wait()
                target.sendall(data)
        is_open.wait()
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


class WatchedSite(SuperClusterSite):
    """cipher encrypts the stores. With resets, a connection that has met the cut ends when the network heals."""

    def __init__(self, *arguments, self_fence, cipher, resets, **options):
        self.self_fence, self.resets, self.is_isolated = self_fence, resets, False
        self.relays, self.frozen, self.key = {}, {}, cipher and os.urandom(16).hex()
        self.is_open = {direction: threading.Event() for direction in (*BOTH_WAYS, "outside")}
        for event in self.is_open.values():
            event.set()
        super().__init__(*arguments, jetstream=f'cipher: {cipher}, key: "{self.key}"' if cipher else "", **options)

    @functools.cached_property
    def key_options(self):
        return ("--key-file", write_private(os.path.join(self.dir, "store.key"), self.key)) if self.key else ()

    def relayed(self, name, kind):
        """The port of the relay to a server. Gateways pass their URLs on, so all of them use the relays, even if both are outside."""
        def find_events(connection):
            if name in self.regions["east"]:
                return self.is_open["inbound"], self.is_open["outbound"]
            east = (server.pid for server in map(self.running.get, self.regions["east"]) if server)
            if kind == "client" or is_caller(connection, east):
                return self.is_open["outbound"], self.is_open["inbound"]
            return self.is_open["outside"], self.is_open["outside"]
        if (name, kind) not in self.relays:
            self.relays[name, kind] = BorderRelay(self.ports[name][kind], find_events, self.resets)
        return self.relays[name, kind].port

    def urls(self, region, kind="client"):
        if kind != "gateway":
            return super().urls(region, kind)
        return [f"nats://127.0.0.1:{self.relayed(name, kind)}" for name in self.regions[region]]

    def server_config(self, region, name):
        """No server may advertise a way around the border."""
        config = super().server_config(region, name).replace("cluster {", "cluster {no_advertise: true, ")
        return config.replace("gateway {\n", f'gateway {{\n  advertise: "127.0.0.1:{self.relayed(name, "gateway")}"\n')

    def seen_from(self, region, settings):
        """With relays to the servers on the other side of the border."""
        def urls(other):
            if (other == "east") == (region == "east"):
                return self.urls(other)
            return [f"tls://127.0.0.1:{self.relayed(name, 'client')}" for name in self.regions[other]]
        return {**settings, "regions": [{**row, "nats": {"urls": urls(row["name"])}} for row in settings["regions"]]}

    def adapt_settings(self, settings):
        fencing = {key: settings.get(key, {}) | values for key, values in SELF_FENCING.items() if self.self_fence}
        return self.seen_from("west", super().adapt_settings(settings | fencing))

    def declaring(self, _region):
        return ["west"] if self.is_isolated else self.places

    def tenant_urls(self, _region):
        return self.urls("west")

    def list_configs(self, region):
        return super().list_configs(region) if region in self.declaring(region) else ()

    def blip(self, seconds):
        self.cut(BOTH_WAYS)
        self.pause(seconds)
        self.heal()

    def cut(self, directions):
        self.note(f"east's network is cut: {' and '.join(directions)}")
        self.is_isolated = True
        for direction in directions:
            self.is_open[direction].clear()

    def heal(self):
        self.note("east's network heals")
        self.is_isolated = False
        for event in self.is_open.values():
            event.set()

    def freeze(self):
        """The network is cut as well, because the kernel of a frozen machine does not respond either."""
        names = self.regions["east"]
        self.frozen = {"watchers": {f"the watcher of {name}": self.supervisor.watchers[name] for name in names if self.has_watchers},
                       "servers": {name: self.running[name] for name in names},
                       "applications": {name: self.workload.running[name] for name in self.workload.names(INSIDE)}}
        for processes in self.frozen.values():
            for process in processes.values():
                process.send_signal(signal.SIGSTOP)
        self.note("east is frozen")

    def thaw(self, order, dice):
        watchers, others = self.frozen["watchers"], {**self.frozen["servers"], **self.frozen["applications"]}
        everything = [{name: process} for name, process in {**watchers, **others}.items()]
        waves = {"servers_first": [(0, others), (LATE_S, watchers)], "watchers_first": [(0, watchers), (dice.uniform(0, 3), others)],
                 "mixed": [(dice.uniform(0, 2), wave) for wave in dice.sample(everything, len(everything))]}
        for seconds, wave in waves[order]:
            self.pause(seconds)
            self.note("waking: " + ", ".join(wave))
            for process in wave.values():
                process.send_signal(signal.SIGCONT)

    def wait_until_rejoined(self):
        """Until no server of east has a stream that was failed over, and each member of the meta group follows its leader."""
        def has_rejoined(name):
            report = self.monitor(name, "jsz?accounts=true&streams=true")
            streams = {stream["name"] for account in report.get("account_details", ()) for stream in account.get("stream_detail", ())}
            return not streams & set(self.origins) and (report.get("meta_cluster", {}).get("leader") or name in self.list_removed())
        for name in self.regions["east"]:
            retry(f"the return of {name}", lambda name=name: self.pause(0.3) or has_rejoined(name))
        self.note("east has rejoined")
