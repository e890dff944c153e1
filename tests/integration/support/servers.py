"""The nats-server to test with, free ports for it, and a small client. testbed.py starts the servers."""
import ctypes
import fcntl
import functools
import itertools
import json
import os
import random
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time

import nkeys
from checks import ApiError, retry


def server_path():
    """The nats-server to test with; ends the test as skipped without one."""
    path = os.environ.get("FARSHORE_NATS_SERVER", shutil.which("nats-server") or "/usr/sbin/nats-server")
    if not os.path.exists(path):
        print("no nats-server: skipped")
        sys.exit(77)
    return path


def older_server_path():
    """The nats-server to mix with that one; ends the test as skipped without one."""
    path = os.environ.get("FARSHORE_OLDER_NATS_SERVER", "")
    if not os.path.exists(path):
        print("FARSHORE_OLDER_NATS_SERVER names no nats-server (`scripts/servers 2.12` prints its value): skipped")
        sys.exit(77)
    return path


@functools.cache
def server_version(path=None):
    """Such as (2, 12, 15)."""
    text = subprocess.run([path or server_path(), "--version"], capture_output=True, text=True, check=True).stdout
    return tuple(int(part) for part in text.rpartition("v")[2].strip().partition("-")[0].split("."))


PORTS = range(16000, 23000)  # above the default ports of `lab up` and `drill`; the kernel gives clients ports from 32768
BLOCK = 64  # the adjacent ports of a `farshore lab`
BLOCKS = range(int(os.environ.get("FARSHORE_TEST_BASE_PORT", "23000")), 32000 - BLOCK, BLOCK)
claims = []  # locked files, which the kernel releases with this process


def claim(first, count=1):
    """Reserves these ports against other tests, if they are free."""
    folder = os.path.join(tempfile.gettempdir(), f"farshore-test-ports-{os.getuid()}")
    os.makedirs(folder, mode=0o700, exist_ok=True)
    file = open(os.path.join(folder, str(first)), "w", encoding="utf-8")
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        for port in range(first, first + count):
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
    except OSError:
        file.close()
        return False
    claims.append(file)
    return True


def free_ports(count):
    """Ports that are free, and stay this test's: other tests run beside it."""
    start = random.SystemRandom().randrange(len(PORTS))  # a seeded test keeps its own sequence
    candidates = itertools.chain(PORTS[start:], PORTS[:start])
    return list(itertools.islice(filter(claim, candidates), count))


def free_blocks(count=1):
    """The first port of so many adjacent blocks, which stay this test's."""
    found = 0
    for first in BLOCKS:
        found = found + 1 if claim(first, BLOCK) else 0
        if found == count:
            return first - (count - 1) * BLOCK
    raise SystemExit(f"no block of free ports from {BLOCKS.start} on")


def urls(ports):
    """As a server's config lists them."""
    return json.dumps([f"nats://127.0.0.1:{port}" for port in ports])


PRCTL = ctypes.CDLL(None).prctl  # looked up here, because the child of a process with threads may find the loader locked


def die_with_parent():
    """In the child before exec: a test that is killed leaves no server behind (Linux)."""
    PRCTL(1, signal.SIGKILL)


def wait_for_port(port, seconds=60):
    until = time.time() + seconds
    while time.time() < until:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.05)
    raise SystemExit(f"nothing listens on {port}")


def connect(port, user=None, password=None, creds=None, ca=None, is_tls_first=False, timeout=60, host="127.0.0.1", **options):
    """A socket that is logged in to the server on the port, and a file that reads from it.

    creds is the path of a creds file. ca is the path of a CA certificate and turns TLS on. Further options go into
    CONNECT. Raises ConnectionError when the server refuses the login.
    """
    def secure(plain):
        return ssl.create_default_context(cafile=ca).wrap_socket(plain, server_hostname=host)

    link = socket.create_connection((host, port), timeout=timeout)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if is_tls_first:
        link = secure(link)
    with link.makefile("rb", buffering=0) as file:
        line = file.readline()
    if not line.startswith(b"INFO "):
        raise ConnectionError(f"port {port} sent {line!r} instead of INFO")
    if ca and not is_tls_first:
        link = secure(link)
    options = {"verbose": False, "protocol": 1, **options}
    if creds:
        token, seed = nkeys.read_creds(creds)
        options.update(jwt=token, sig=nkeys.b64(nkeys.sign(seed, json.loads(line[5:])["nonce"].encode())))
    elif user:
        options.update({"user": user, "pass": password or user})
    link.sendall(f"CONNECT {json.dumps(options)}\r\nPING\r\n".encode())
    with link.makefile("rb", buffering=0) as file:  # reads nothing beyond the PONG
        while (line := file.readline()).strip() != b"PONG":
            if not line or line.startswith(b"-ERR"):
                raise ConnectionError(f"port {port} refused the login: {line!r}")
    return link, link.makefile("rb")


class Client:
    """The few words of the NATS protocol that a test needs. It takes the arguments of connect()."""

    timeout_s = 5  # of a request

    def __init__(self, port, user=None, password=None, **login):
        self.socket, self.file = connect(port, user, password, **login)
        self.inbox, self.requests = "_INBOX." + os.urandom(8).hex(), 0
        self.send(f"SUB {self.inbox}.* 1\r\n")

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.close()

    def close(self):
        self.file.close()
        self.socket.close()

    def send(self, text):
        self.socket.sendall(text.encode())

    def request(self, subject, body):
        """One answer as JSON; None when nothing came in timeout_s."""
        answer = self.request_text(subject, body)
        return json.loads(answer) if answer and answer.strip() else None

    def request_ok(self, subject, body):
        """The same, but raises ApiError for an error or no response."""
        response = self.request(subject, body)
        if not response or "error" in response:
            raise ApiError(response)
        return response

    def request_text(self, subject, body):
        """The same as it came."""
        data = json.dumps(body)
        self.socket.settimeout(self.timeout_s)
        self.requests += 1
        reply = f"{self.inbox}.{self.requests}"
        self.send(f"PUB {subject} {reply} {len(data)}\r\n{data}\r\n")
        try:
            while True:
                line = self.file.readline()
                if not line:
                    raise ConnectionError("the server closed the connection")
                words = line.split()
                if words and words[0] == b"PING":
                    self.send("PONG\r\n")
                elif words and words[0] == b"MSG":
                    answer = self.file.read(int(words[-1]) + 2).decode()
                    if words[1].decode() == reply:  # not the late answer to an earlier request
                        return answer
        except TimeoutError:
            self.file = self.socket.makefile("rb")
            return None


class JetStream(Client):
    """A client that repeats a request until it succeeds."""

    def must(self, subject, body=None, seconds=60):
        return retry(subject, lambda: self.request_ok(subject, {} if body is None else body), seconds)

    def add(self, name, cluster=None, **config):
        placement = {"placement": {"cluster": cluster}} if cluster else {}
        return self.must("$JS.API.STREAM.CREATE." + name, {"name": name, **placement, **config})

    def update(self, name, **changes):
        return self.must("$JS.API.STREAM.UPDATE." + name, {**self.info(name)["config"], **changes})

    def info(self, name):
        return self.must("$JS.API.STREAM.INFO." + name)

    def publish(self, subject, count, body="x"):
        for _ in range(count):
            self.must(subject, body)

    def wait_for_sequence(self, name, last_seq):
        retry(f"sequence {last_seq} in {name}", lambda: self.info(name)["state"]["last_seq"] >= last_seq)


KILL, TERM = signal.SIGKILL, signal.SIGTERM
