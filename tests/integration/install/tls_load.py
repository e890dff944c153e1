"""TLS connections survive heavy traffic in both directions, key updates and abrupt ends, with the shared and the static program.

Before 3.11, nats.c reads and writes one SSL object from two threads. Plain data keeps them apart, but a TLS 1.3 key update or
an abrupt end makes the reading thread change the writing state. nats-server starts no key update, so a proxy ends TLS in front
of real servers, as a load balancer may.

Usage: tls_load.py FARSHORE|static
"""
import base64
import collections
import ctypes
import json
import os
import pathlib
import select
import socket
import subprocess
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

import parts  # noqa: E402
import plays  # noqa: E402
from checks import check, retry  # noqa: E402
from deployment import ORIGINS, Deployment  # noqa: E402
from guards import AFTER_LOSS  # noqa: E402
from image import static_folder  # noqa: E402
from operator_mode import Certificates, write_private  # noqa: E402
from servers import die_with_parent, free_ports, server_version  # noqa: E402
from testbed import Testbed  # noqa: E402

REQUESTS, ABRUPT_ENDS = 300, 5
MESSAGES, MESSAGE_BYTES = 400, 100_000
WINDOW = 200  # key updates that the client has not answered yet
RECORD_BYTES = 16384

# Python's ssl module cannot start a key update.
libssl = ctypes.CDLL("libssl.so.3")
for function in (libssl.TLS_server_method, libssl.SSL_CTX_new, libssl.SSL_new):
    function.restype = type("Pointer", (ctypes.c_void_p,), {})  # a subclass is not converted to an int
libssl.ERR_get_error.restype, libssl.ERR_reason_error_string.restype = ctypes.c_ulong, ctypes.c_char_p
FILETYPE_PEM, KEY_UPDATE_REQUESTED, ERROR_WANT_READ, CTRL_CLEAR_MODE, MODE_AUTO_RETRY = 1, 1, 2, 78, 4


class TlsError(Exception):
    """The client has sent a damaged record or an alert."""


def last_error():
    reason = (libssl.ERR_reason_error_string(ctypes.c_ulong(libssl.ERR_get_error())) or b"").decode()
    libssl.ERR_clear_error()
    return TlsError(reason) if reason and "unexpected eof" not in reason else ConnectionError("the client has left")


class Link:
    """One client's TLS connection, and its plain connection to the server. It adds to the proxy's counts."""

    def __init__(self, proxy, client, server):
        self.counts, self.client, self.server = proxy.counts, client, server
        self.from_server, self.to_client, self.last_bytes = bytearray(), bytearray(), b""
        self.buffer, self.is_logged_in, self.unanswered = ctypes.create_string_buffer(RECORD_BYTES), False, 0
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with server.makefile("rb", buffering=0) as file:
            info = json.loads(file.readline().removeprefix(b"INFO "))
        client.sendall(f"INFO {json.dumps({**info, 'tls_required': True})}\r\n".encode())
        self.ssl = libssl.SSL_new(proxy.context)
        libssl.SSL_set_fd(self.ssl, client.fileno())
        if libssl.SSL_accept(self.ssl) != 1:
            raise last_error()
        libssl.SSL_ctrl(self.ssl, CTRL_CLEAR_MODE, ctypes.c_long(MODE_AUTO_RETRY), None)  # a read returns after a key update

    def read_client(self):
        count = libssl.SSL_read(self.ssl, self.buffer, RECORD_BYTES)
        if count <= 0 and libssl.SSL_get_error(self.ssl, count) != ERROR_WANT_READ:
            raise last_error()
        data = ctypes.string_at(self.buffer, max(count, 0))
        self.unanswered -= (self.last_bytes + data).count(b"PONG\r\n")
        self.last_bytes = (self.last_bytes + data)[-5:]
        self.counts.update(bytes_up=len(data), requests=data.count(b"PUB "))
        self.server.sendall(data)
        if count == RECORD_BYTES:  # the client is in the middle of a long write
            self.to_client += b"PING\r\n"

    def read_server(self):
        """Passes on only whole operations, so that a PING can follow."""
        if not (data := self.server.recv(1 << 18)):
            raise ConnectionError("the server has left")
        self.from_server += data
        while (end := self.from_server.find(b"\r\n")) >= 0:
            words = self.from_server[:end].split()
            size = end + 2 + (int(words[-1]) + 2 if words[0].endswith(b"MSG") else 0)
            if size > len(self.from_server):
                break
            self.to_client += self.from_server[:size]
            del self.from_server[:size]
            self.is_logged_in |= words[0].endswith(b"MSG")

    def write_client(self):
        """A key update precedes each record. The client answers it with its next write, which a PING brings about."""
        if not self.to_client:
            self.to_client += b"PING\r\n"
            self.unanswered += 1
        if self.is_logged_in:
            self.counts.update(key_updates=libssl.SSL_key_update(self.ssl, KEY_UPDATE_REQUESTED))
        record = bytes(self.to_client[:RECORD_BYTES])
        del self.to_client[:RECORD_BYTES]
        if libssl.SSL_write(self.ssl, record, len(record)) != len(record):
            raise last_error()
        self.counts.update(bytes_down=len(record))

    def relay(self, floods):
        has_output = self.to_client or (floods and self.is_logged_in and self.unanswered < WINDOW)
        readable, writable, _ = select.select([self.client, self.server], [self.client] if has_output else [], [])
        if self.client in readable:
            self.read_client()
        if self.server in readable:
            self.read_server()
        if writable:
            self.write_client()

    def end_abruptly(self):
        """Sends a FIN without close_notify, and reads to the end."""
        self.counts.update(abrupt_ends=1)
        self.client.shutdown(socket.SHUT_WR)
        while True:
            self.read_client()


class Proxy:
    """Ends TLS for one server. With `floods`, it sends key updates without a pause, and ends connections abruptly after REQUESTS."""

    def __init__(self, tls, server_port, floods=False):
        self.listener, self.server_port, self.floods = socket.create_server(("127.0.0.1", 0)), server_port, floods
        self.url = f"tls://127.0.0.1:{self.listener.getsockname()[1]}"
        self.context = libssl.SSL_CTX_new(libssl.TLS_server_method())
        assert libssl.SSL_CTX_use_certificate_chain_file(self.context, tls.cert.encode()) == 1
        assert libssl.SSL_CTX_use_PrivateKey_file(self.context, tls.key.encode(), FILETYPE_PEM) == 1
        self.counts, self.faults = collections.Counter(), collections.Counter()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client):
        try:
            with client, socket.create_connection(("127.0.0.1", self.server_port)) as server:
                link, until = Link(self, client, server), max(REQUESTS, self.counts["requests"] + 10)
                self.counts.update(connections=1)
                while not self.floods or self.counts["requests"] < until or not link.is_logged_in:
                    link.relay(self.floods)
                link.end_abruptly()
        except TlsError as error:
            self.faults[str(error)] += 1
        except OSError:
            pass

    def check_faults(self):
        check("farshore sent no damaged record and no alert", not self.faults, dict(self.faults))


def polls(program):
    """The console's requests meet a flood of key updates, and then abrupt ends."""
    servers, (port,) = Testbed.blank(), free_ports(1)
    tls = Certificates(servers.dir)
    servers.start_one(port)
    proxy = Proxy(tls, port, floods=True)
    nats = {"urls": [proxy.url], "tls": {"ca": tls.ca}, "view": {"user": "view", "password_env": "PASSWORD"}}
    config = write_private(os.path.join(servers.dir, "farshore.yaml"),
                           json.dumps({"version": 1, "regions": [{"name": "rg1", "role": "primary", "nats": nats}]}))
    console = subprocess.Popen([program, "--config", config, "--plain", "--no-record", "--interval", "250ms"],
                               env={"XDG_STATE_HOME": servers.dir, "PASSWORD": "view"}, stdin=subprocess.DEVNULL,
                               stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
    try:
        retry("the end of the load", lambda: proxy.counts["abrupt_ends"] > ABRUPT_ENDS or console.poll() is not None, 300)
        print(dict(proxy.counts), dict(proxy.faults))
        check("farshore still runs", console.poll() is None, console.returncode)
        proxy.check_faults()
        check("only the proxy ended connections", proxy.counts["connections"] <= proxy.counts["abrupt_ends"] + 1, proxy.counts)
        check("key updates outnumbered the requests", proxy.counts["key_updates"] > 10 * REQUESTS, proxy.counts)
    finally:
        console.kill()
        console.wait()


class Proxied(Deployment):
    """farshore reaches the standby only through the proxy."""

    def server_config(self, region, name):
        return super().server_config(region, name) + ("allow_non_tls: true\n" if region == "west" else "")

    def adapt_settings(self, settings):
        self.proxy = Proxy(self.tls, self.ports["west-n1"]["client"])
        settings["regions"][1]["nats"]["urls"] = [self.proxy.url]
        return settings


def copy(program):
    """Before nats-server 2.12, a failover downloads a snapshot of the mirror, and uploads it again."""
    keeps_names = server_version() >= (2, 10)
    promoted = "ORDERS" if keeps_names else "ORDERS_MIRROR"
    with Proxied(str(program), origins={"ORDERS": ORIGINS["ORDERS"]}, has_tails=False, keeps_names=keeps_names) as site:
        bodies = [base64.b64encode(os.urandom(MESSAGE_BYTES)).decode() for _ in range(MESSAGES)]
        site.publish("orders.old", bodies, "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        try:
            result = site.act("failover", waive=["G33:*"], retry_on=AFTER_LOSS)
        finally:
            print(dict(site.proxy.counts), dict(site.proxy.faults))
        site.proxy.check_faults()
        check("the failover is DONE", result.get("result") == "DONE", result)
        check(f"{promoted} is whole in west",
              site.region_of(promoted) == "west" and list(map(json.loads, site.payloads(promoted))) == bodies)
        crossed = min(site.proxy.counts["bytes_up"], site.proxy.counts["bytes_down"])
        check("its data crossed the proxy both ways", crossed > MESSAGES * MESSAGE_BYTES, crossed)


def main(farshore):
    for load in parts.select([polls, copy] if plays.is_2_9() else [polls]):
        load(static_folder() / "farshore" if farshore == "static" else farshore)


if __name__ == "__main__":
    main(*sys.argv[1:])
