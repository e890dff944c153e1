"""Two regions of one server each, whose gateways pass through a proxy that counts bytes.

Unlike the lab's, these gateways can use TLS, and nothing else passes through the proxy.
"""
import contextlib
import json
import select
import socket
import threading
import time

from checks import retry
from operator_mode import Certificates
from servers import Client, free_ports, wait_for_port
from testbed import Testbed

OTHER = {"east": "west", "west": "east"}


class CountedPair:
    """The regions east and west; sent[region] is what the proxy has passed on from that region."""

    def __init__(self, has_tls: bool) -> None:
        self.servers = Testbed.blank()
        self.sent = dict.fromkeys(OTHER, 0)
        self.connected_at = 0.0  # when east first connected to west
        self.lock = threading.Lock()
        self.sockets: list[socket.socket] = []
        self.ports = {name: dict(zip(("client", "route", "gateway", "proxy"), free_ports(4), strict=True)) for name in OTHER}
        tls = Certificates(self.servers.dir).server_config() if has_tls else ""
        for name in OTHER:
            listener = socket.create_server(("127.0.0.1", self.ports[name]["proxy"]))
            threading.Thread(target=self.accept, args=(listener, name), daemon=True).start()
            self.servers.launch(name, self.config(name, tls))
        for name in OTHER:
            wait_for_port(self.ports[name]["client"])

    def config(self, name: str, tls: str) -> str:
        ports = self.ports[name]
        return f"""server_name: {name}-n1
listen: 127.0.0.1:{ports["client"]}
jetstream {{store_dir: "{self.servers.dir}/{name}", max_mem: 1GB}}
cluster {{name: {name}, listen: "127.0.0.1:{ports["route"]}", routes: ["nats://127.0.0.1:{ports["route"]}"]}}
gateway {{
  name: {name}
  listen: "127.0.0.1:{ports["gateway"]}"
  advertise: "127.0.0.1:{ports["proxy"]}"
  gateways: [{{name: {OTHER[name]}, url: "nats://127.0.0.1:{self.ports[OTHER[name]]["proxy"]}"}}]
  {tls}
}}
accounts {{
  APP: {{jetstream: enabled, users: [{{user: app, password: app}}]}}
  SYS: {{users: [{{user: view, password: view}}]}}
}}
system_account: SYS
"""

    def accept(self, listener: socket.socket, name: str) -> None:
        while True:
            near, _ = listener.accept()
            try:
                far = socket.create_connection(("127.0.0.1", self.ports[name]["gateway"]))
            except OSError:
                near.close()
                continue
            if name == "west" and not self.connected_at:
                self.connected_at = time.time()
            self.sockets += [near, far]
            for source, target, sender in ((near, far, OTHER[name]), (far, near, name)):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self.pump, args=(source, target, sender), daemon=True).start()

    def pump(self, source: socket.socket, target: socket.socket, sender: str) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 18):
                self.count(sender, data)
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def count(self, sender: str, data: bytes) -> None:
        with self.lock:
            self.sent[sender] += len(data)

    def disconnect(self) -> None:
        """Close the gateway connections; the servers make new ones."""
        for one in list(self.sockets):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def client(self, region: str, user: str = "app") -> Client:
        return Client(self.ports[region]["client"], user)

    def add_stream(self, region: str, name: str, **config: object) -> None:
        def attempt() -> bool:
            with contextlib.closing(self.client(region)) as client:
                response = client.request("$JS.API.STREAM.CREATE." + name, {
                    "name": name, "storage": "memory", "max_bytes": 200_000_000, "placement": {"cluster": region}, **config})
            return bool(response) and "error" not in response
        retry("stream " + name, attempt)

    def publish(self, subject: str, size: int, rate: int, burst: int, seconds: float) -> None:
        """Publish in east, `burst` messages at a time."""
        with contextlib.closing(self.client("east")) as client:
            batch = f"PUB {subject} {size}\r\n{'x' * size}\r\n" * burst
            start = time.monotonic()
            for number in range(int(seconds * rate / burst)):
                time.sleep(max(0.0, start + number * burst / rate - time.monotonic()))
                client.send(batch)
                if select.select([client.socket], [], [], 0)[0] and b"PING" in client.socket.recv(4096):
                    client.send("PONG\r\n")
            client.request("$JS.API.INFO", {})

    def wait_for_mirror(self) -> None:
        def last_seq(region: str, stream: str) -> int | None:
            with contextlib.closing(self.client(region)) as client:
                return (client.request("$JS.API.STREAM.INFO." + stream, {}) or {}).get("state", {}).get("last_seq")
        last = retry("the origin's state", lambda: last_seq("east", "ORDERS"))
        retry("the mirror to catch up", lambda: last_seq("west", "ORDERS_MIRROR") == last)

    def farshore_config(self) -> str:
        path = self.servers.dir + "/farshore.yaml"
        regions = [{"name": name, "role": role, "nats": {"urls": [f"nats://127.0.0.1:{self.ports[name]['client']}"],
                                                         "view": {"user": "view", "password_env": "VIEW_PASSWORD"}}}
                   for name, role in (("east", "primary"), ("west", "standby"))]
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"version": 1, "regions": regions, "cost": {"per_gb": 0.02, "currency": "USD"}}, file)
        return path
