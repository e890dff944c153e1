"""What the suite of provider.py must know of one provider: a row, in provider_TYPE.py as ROW.

A row starts the server that the provider talks to, looks at it and changes it behind the provider's back, past
everything that is tested, and makes its faults. Real servers get theirs on the way to them: HttpWay, DatagramWay.
"""
import http.client
import http.server
import select
import socket
import threading
import time


class Missing(Exception):
    """The server is not on this machine: the row is skipped, and CI fails."""


class Row:
    """What a provider does not have stays as it is here, and the suite says so."""

    type = ""
    zone = "example.org."
    has_records = True  # False: it only switches between configured targets, and own() is the whole suite
    has_notes = False  # a comment field, which is read back
    options = {}  # of provider_open(): url, zone, key_name, key, secret
    wrong = {}  # the same with a login that is not taken
    nowhere = {}  # the same with a zone that is not there
    secrets = ()  # texts that may stand nowhere; key and secret of the options are among them anyway
    least_ttl_s = 30  # that its records may have

    def start(self, folder):
        """Start it, with an empty zone, and fill the options. Raises Missing."""
        raise NotImplementedError

    def stop(self):
        """End all that start() began."""

    def put(self, name, kind, ttl_s, values):
        """Change a record behind the provider's back; without values it is removed."""
        raise NotImplementedError

    def look(self, name, kind):
        """(TTL, sorted values) as the server itself has them; None."""
        raise NotImplementedError

    def fault(self, kind, times=1):
        """lost: the next writes are made and not answered; 5xx: the next writes end so and are not made;
        throttle: the next requests are turned away. False: it has no such fault."""
        return False

    def fail_reads(self, kind, times):
        """The next reads end in 5xx, or in a reset. False: it has no such fault."""
        return False

    def counts(self):
        """(requests, writes) that have reached the server since start()."""
        raise NotImplementedError

    def own(self, suite):
        """What only this provider has, by suite.open() and check(). Each part begins with suite.fill()."""


class HttpWay:
    """A way to a real HTTP server that can lose its answers. A read is a GET or a HEAD."""

    def __init__(self, host, port):
        self.target, self.faults, self.requests, self.writes = (host, port), {}, 0, 0
        self.lock = threading.Lock()
        way = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, format, *args):  # pylint: disable=redefined-builtin
                pass

            def __getattr__(self, name):
                if name.startswith("do_"):
                    return lambda: way.pass_on(self)
                raise AttributeError(name)

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def take(self, kind):
        """Is there such a fault, and one fewer then?"""
        with self.lock:
            left = self.faults.get(kind, 0)
            self.faults[kind] = max(0, left - 1)
            return left > 0

    def is_faulty(self, request):
        """May a fault of a write come to it?"""
        return request.command not in ("GET", "HEAD")

    def pass_on(self, request):
        is_write = request.command not in ("GET", "HEAD")
        is_faulty = self.is_faulty(request)
        body = request.rfile.read(int(request.headers.get("Content-Length") or 0))
        with self.lock:
            self.requests += 1
            self.writes += is_write
        if not is_write and self.take("read reset"):
            request.close_connection = True
            return
        if (is_faulty and self.take("5xx")) or (not is_write and self.take("read 5xx")):
            request.send_response(503)
            request.send_header("Content-Length", "0")
            request.end_headers()
            return
        upstream = http.client.HTTPConnection(*self.target, timeout=30)
        upstream.request(request.command, request.path, body or None, dict(request.headers))
        answer = upstream.getresponse()
        text = answer.read()
        upstream.close()
        if is_faulty and self.take("lost"):
            request.close_connection = True
            return
        request.send_response(answer.status)
        for name, value in answer.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding", "connection", "date", "server"):
                request.send_header(name, value)
        request.send_header("Content-Length", str(len(text)))
        request.end_headers()
        request.wfile.write(text)

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class DatagramWay:
    """The same for DNS by UDP and TCP on one port; a write is an UPDATE (opcode 5)."""

    def __init__(self, host, port):
        self.target, self.faults, self.requests, self.writes = (host, port), {}, 0, 0
        self.is_open = True
        self.tcp = socket.create_server(("127.0.0.1", 0))
        self.port = self.tcp.getsockname()[1]
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind(("127.0.0.1", self.port))
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def ask(self, message, is_stream, peer=None):
        """The server's answer; None when it is lost, or there is none. Peer, of a connection, gets it here."""
        is_write = len(message) > 2 and message[2] >> 3 & 15 == 5
        self.requests += 1
        self.writes += is_write
        kind = socket.SOCK_STREAM if is_stream else socket.SOCK_DGRAM
        with socket.socket(socket.AF_INET, kind) as one:
            one.settimeout(5)
            try:
                one.connect(self.target)
                one.sendall(len(message).to_bytes(2, "big") + message if is_stream else message)
                if peer and not (is_write and self.faults.get("lost", 0) > 0):
                    return self.pass_on(one, peer)
                answer = read_framed(one) if is_stream else one.recv(65535)
            except OSError:
                return None
        if is_write and self.faults.get("lost", 0) > 0:
            self.faults["lost"] -= 1
            return None
        return answer

    def pass_on(self, server, peer):
        """All messages of a transfer, until one of them has enough."""
        while select.select([server, peer], [], [], 5)[0] == [server]:
            more = server.recv(65535)
            if not more:
                return
            peer.sendall(more)

    def serve(self):
        while self.is_open:
            for ready in select.select([self.udp, self.tcp], [], [], 0.1)[0]:
                if ready is self.udp:
                    message, peer = self.udp.recvfrom(65535)
                    answer = self.ask(message, False)
                    if answer is not None:
                        self.udp.sendto(answer, peer)
                else:
                    self.serve_stream(self.tcp.accept()[0])

    def serve_stream(self, peer):
        with peer:
            peer.settimeout(5)
            try:
                message = read_framed(peer)
                if message:
                    self.ask(message, True, peer)
            except OSError:
                pass

    def close(self):
        self.is_open = False
        self.thread.join()
        self.udp.close()
        self.tcp.close()


def read_framed(stream):
    """A DNS message of a TCP connection: its length comes first."""
    with stream.makefile("rb") as file:
        return file.read(int.from_bytes(file.read(2), "big"))


def wait_until(condition, limit_s=60):
    """Whether it came true in time."""
    until = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > until:
            return False
        time.sleep(0.05)
    return True
