"""TCP relays on loopback that can delay or stall their connections, and a deployment at a distance.

    class Site(Distant, Deployment):                    # or Incident, or another subclass of Deployment
        pass

    with Site(farshore, servers=3) as site:             # set up and filled without any delay
        site.set_distance()                             # the regions are 80 ms apart, and the operator is 150 ms away
        site.set_distance(regions=0, operator=0.3)      # it also applies to open connections
        site.finish("failover")

Every command that reads site.config is the operator's. The observer reads site.near_config, and applications and the test's own clients
connect directly. Gateways advertise their relays, and farshore ignores the client URLs that servers advertise, so nothing bypasses a relay.
A relay loses no packets and has no congestion window, so a real link is slower.
"""
import collections
import contextlib
import json
import socket
import threading
import time

from operator_mode import write_private
from servers import free_ports

REGIONS_RTT, OPERATOR_RTT = 0.08, 0.15
WINDOW = 32 << 20  # bytes under way in one direction: 400 MB/s at a round trip of 150 ms


class DelayedSocket:
    """The sending side of a socket. What is sent, and the shutdown, arrive in order after half of the relay's round trip."""

    def __init__(self, link, relay):
        self.link, self.relay = link, relay
        self.queue, self.size, self.changed, self.thread = collections.deque(), 0, threading.Condition(), None

    def sendall(self, data):
        if not self.thread and not self.relay.rtt:
            self.link.sendall(data)
        else:
            self.enqueue(data)

    def shutdown(self, how):
        if not self.thread and not self.relay.rtt:
            self.link.shutdown(how)
        else:
            self.enqueue(b"")

    def close(self):
        with contextlib.suppress(OSError):
            self.shutdown(socket.SHUT_RDWR)

    def enqueue(self, data):
        if not self.thread:
            self.thread = threading.Thread(target=self.deliver, daemon=True)
            self.thread.start()
        with self.changed:
            self.changed.wait_for(lambda: self.size < WINDOW)
            self.queue.append((time.monotonic() + self.relay.rtt / 2, data))
            self.size += len(data)
            self.changed.notify()

    def deliver(self):
        while True:
            with self.changed:
                self.changed.wait_for(lambda: self.queue)
                due, data = self.queue.popleft()
                self.size -= len(data)
                self.changed.notify()
            if (seconds := due - time.monotonic()) > 0:
                time.sleep(seconds)
            with contextlib.suppress(OSError):  # the other direction reports the end of the connection
                if data:
                    self.link.sendall(data)
                else:
                    self.link.shutdown(socket.SHUT_RDWR)
            if not data:
                return


class Relay:
    """find_target() returns the port for each new connection. Nothing is forwarded while the event `is_flowing` is cleared.

    rtt is the round trip that the relay adds, in seconds. It may be changed at any time.
    """

    def __init__(self, find_target, is_flowing=None, rtt=0):
        self.find_target, self.is_flowing, self.rtt = find_target, is_flowing, rtt
        (self.port,) = free_ports(1)
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.connect, args=(near,), daemon=True).start()

    def connect(self, near):
        time.sleep(1.5 * self.rtt)  # a server accepts a connection after the third packet of the TCP handshake
        try:
            far = socket.create_connection(("127.0.0.1", self.find_target()))
        except OSError:
            near.close()
            return
        for source, target in ((near, far), (far, near)):
            threading.Thread(target=self.forward, args=(source, self.delayed(target)), daemon=True).start()

    def delayed(self, link):
        with contextlib.suppress(OSError):
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return DelayedSocket(link, self)

    def forward(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                self.wait()
                target.sendall(data)
        self.wait()
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        source.close()

    def wait(self):
        if self.is_flowing:
            self.is_flowing.wait()


class Distant:
    """A mixin that precedes a Deployment among the bases. It puts a relay before each server's gateway, and another for the operator."""

    def __init__(self, *arguments, **options):
        self.gateway_relays, self.operator_relays, self.near_config = {}, {}, None
        super().__init__(*arguments, **options)

    def set_distance(self, regions=REGIONS_RTT, operator=OPERATOR_RTT):
        """Round trips in seconds. The arbiter is as far from each region as they are from each other."""
        for relays, rtt in ((self.gateway_relays, regions), (self.operator_relays, operator)):
            for relay in relays.values():
                relay.rtt = rtt

    @staticmethod
    def relay_url(relays, url):
        """The URL of the relay before this URL."""
        address, _, port = url.rpartition(":")
        if port not in relays:
            relays[port] = Relay(lambda: int(port))
        return f"{address}:{relays[port].port}"

    def urls(self, region, kind="client"):
        urls = super().urls(region, kind)
        return [self.relay_url(self.gateway_relays, url) for url in urls] if kind == "gateway" else urls

    def server_config(self, region, name):
        """Replaces what another base class advertises, since that is behind this relay."""
        lines = [line for line in super().server_config(region, name).splitlines(keepends=True) if not line.startswith("  advertise:")]
        address = self.urls(region, "gateway")[self.regions[region].index(name)].removeprefix("nats://")
        return "".join(lines).replace("gateway {\n", f'gateway {{\n  advertise: "{address}"\n')

    def adapt_settings(self, settings):
        settings = super().adapt_settings(settings)
        self.near_config = write_private(f"{self.dir}/farshore-near.yaml", json.dumps(settings))
        regions = [{**row, "nats": {"urls": [self.relay_url(self.operator_relays, url) for url in row["nats"]["urls"]]}}
                   for row in settings["regions"]]
        return {**settings, "regions": regions}

    def start_observer(self, config=None):
        super().start_observer(config or self.near_config)
