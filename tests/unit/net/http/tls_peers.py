#!/usr/bin/env python3
"""HTTPS servers with certificates good and bad, for test_http_tls.c.

Prints one line: the file of the CA, then the ports: good, expired, self-signed, for another name, one that
breaks off the handshake, one that speaks plain HTTP. Ends, and takes its files along, when stdin ends.
Exits with 77 without the openssl command.
"""
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

REPLY = b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n"
CA_CONFIG = """[ca]
default_ca = own
[own]
dir = .
new_certs_dir = .
database = index
rand_serial = yes
default_md = sha256
policy = any
copy_extensions = copy
[any]
commonName = supplied
"""


def openssl(folder, *words):
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


def make_key(folder, name):
    openssl(folder, "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", name + ".key")


def make_ca(folder):
    make_key(folder, "ca")
    openssl(folder, "req", "-new", "-x509", "-key", "ca.key", "-subj", "/CN=test CA", "-days", "2",
            "-out", "ca.pem")
    open(os.path.join(folder, "index"), "w", encoding="ascii").close()
    with open(os.path.join(folder, "ca.conf"), "w", encoding="ascii") as file:
        file.write(CA_CONFIG)


def make_cert(folder, name, host, *dates):
    make_key(folder, name)
    openssl(folder, "req", "-new", "-key", name + ".key", "-subj", "/CN=" + name,
            "-addext", "subjectAltName=" + host, "-out", name + ".csr")
    openssl(folder, "ca", "-batch", "-notext", "-config", "ca.conf", "-cert", "ca.pem",
            "-keyfile", "ca.key", "-in", name + ".csr", "-out", name + ".pem", *dates)


def make_selfsigned(folder):
    make_key(folder, "self")
    openssl(folder, "req", "-new", "-x509", "-key", "self.key", "-subj", "/CN=self", "-days", "2",
            "-addext", "subjectAltName=IP:127.0.0.1", "-out", "self.pem")


def serve(listener, answer):
    while True:
        client, _ = listener.accept()
        try:
            client.settimeout(10)
            answer(client)
        except OSError:
            pass
        client.close()


def start(answer):
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=serve, args=(listener, answer), daemon=True).start()
    return listener.getsockname()[1]


def secure(folder, name):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(os.path.join(folder, name + ".pem"), os.path.join(folder, name + ".key"))

    def answer(client):
        with context.wrap_socket(client, server_side=True) as wrapped:
            wrapped.recv(4096)
            wrapped.sendall(REPLY)
    return start(answer)


def main():
    if shutil.which("openssl") is None:
        print("no openssl command", file=sys.stderr)
        return 77
    with tempfile.TemporaryDirectory(prefix="farshore-tls-") as folder:
        make_ca(folder)
        make_cert(folder, "good", "IP:127.0.0.1", "-days", "1")
        make_cert(folder, "old", "IP:127.0.0.1", "-startdate", "20200101000000Z",
                  "-enddate", "20200201000000Z")
        make_cert(folder, "other", "DNS:other.test", "-days", "1")
        make_selfsigned(folder)
        ports = [secure(folder, name) for name in ("good", "old", "self", "other")]
        ports.append(start(lambda client: client.recv(4096)))
        ports.append(start(lambda client: (client.recv(4096), client.sendall(REPLY))))
        print(os.path.join(folder, "ca.pem"), *ports, flush=True)
        sys.stdin.read()
    return 0


if __name__ == "__main__":
    sys.exit(main())
