#!/usr/bin/env python3
"""conn.py TEST_CONN: users, tokens, nkeys and TLS against real servers, good and bad."""
import contextlib
import json
import os
import socket
import subprocess
import sys
import threading

from servers import free_ports, wait_for_port
from testbed import Testbed

# The example pair of the NATS documentation; it opens nothing but this test's server.
SEED = "SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY"
PUBLIC = "UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4"
ZERO_NONCE = "nonce80"  # its signature by SEED starts with a zero byte

servers = Testbed.blank()
failed = []


def openssl(*words):
    subprocess.run(["openssl", *words], check=True, cwd=servers.dir, capture_output=True)


def make_certificates():
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "ca.key", "-out", "ca.pem",
            "-subj", "/CN=test ca", "-days", "2")
    for name, alternative in (("good", "DNS:localhost,IP:127.0.0.1"), ("other", "DNS:elsewhere")):
        with open(f"{servers.dir}/{name}.ext", "w", encoding="utf-8") as out:
            out.write(f"subjectAltName={alternative}\n")
        openssl("req", "-newkey", "rsa:2048", "-nodes", "-keyout", f"{name}.key", "-out",
                f"{name}.csr", "-subj", f"/CN={name}")
        openssl("x509", "-req", "-in", f"{name}.csr", "-CA", "ca.pem", "-CAkey", "ca.key",
                "-CAcreateserial", "-out", f"{name}.pem", "-days", "2", "-extfile", f"{name}.ext")


def serve_nonces(listener, nonces):
    """A server with fixed nonces, one for each connection. Like a real one it refuses a CONNECT without a signature."""
    for nonce in nonces:
        peer, _ = listener.accept()
        with peer, peer.makefile("rb") as lines, contextlib.suppress(ConnectionError):
            info = {"server_id": "MOCK", "max_payload": 1024, "auth_required": True, "nonce": nonce}
            peer.sendall(f"INFO {json.dumps(info)}\r\n".encode())
            is_signed = b'"sig"' in lines.readline()
            for line in lines:
                if line.startswith(b"PING"):
                    peer.sendall(b"PONG\r\n" if is_signed else b"-ERR 'Authorization Violation'\r\n")


def check(program, title, expected, never=None, **fields):
    path = os.path.join(servers.dir, "context.json")
    with open(path, "w", encoding="utf-8") as out:
        json.dump(fields, out)
    done = subprocess.run([program, path, expected, "60"], capture_output=True, text=True,
                          timeout=120, check=False)
    text = done.stdout + done.stderr
    is_secret_out = any(secret in text for secret in ("s3cret", SEED))
    is_good = done.returncode == 0 and not is_secret_out and (never is None or never not in text)
    print("ok  " if is_good else "FAIL", title)
    if not is_good:
        print(text)
        failed.append(title)


def main():
    program = sys.argv[1]
    plain, token, nkey, tls, other, nobody = free_ports(6)
    make_certificates()
    cert = 'tls {{ cert_file: "{0}/{1}.pem", key_file: "{0}/{1}.key" }}\n'
    user = "authorization { user: u, password: s3cret }\n"
    servers.launch("plain", f"listen: 127.0.0.1:{plain}\n{user}")
    servers.launch("token", f"listen: 127.0.0.1:{token}\nauthorization {{ token: s3cret }}\n")
    servers.launch("nkey", f"listen: 127.0.0.1:{nkey}\n"
                          f"authorization {{ users: [{{nkey: {PUBLIC}}}] }}\n")
    servers.launch("tls", f"listen: 127.0.0.1:{tls}\n{user}" + cert.format(servers.dir, "good"))
    servers.launch("other", f"listen: 127.0.0.1:{other}\n{user}" + cert.format(servers.dir, "other"))
    for port in (plain, token, nkey, tls, other):
        wait_for_port(port)
    seed = os.path.join(servers.dir, "seed.nk")
    with open(seed, "w", encoding="utf-8") as out:
        out.write(SEED + "\n")
    url = "nats://127.0.0.1:{}".format
    ca = servers.dir + "/ca.pem"
    login = {"user": "u", "password": "s3cret"}
    check(program, "user and password", "up", url=url(plain), **login)
    check(program, "user in the URL", "up", url=f"nats://u:s3cret@127.0.0.1:{plain}")
    check(program, "wrong password", "uthorization", url=url(plain), user="u", password="s3cret2")
    check(program, "token", "up", url=url(token), token="s3cret")
    check(program, "nkey", "up", url=url(nkey), nkey=seed)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve_nonces, args=(listener, [ZERO_NONCE, ZERO_NONCE, "other"]), daemon=True).start()
        check(program, "a signature that nats.c drops", "up", never="uthorization", url=url(listener.getsockname()[1]), nkey=seed)
    check(program, "nkey file missing", "nkey file", url=url(nkey), nkey=seed + "x")
    check(program, "TLS with the CA", "up", url=url(tls), ca=ca, **login)
    check(program, "TLS without the CA", "TLS handshake failed", url=f"tls://127.0.0.1:{tls}", **login)
    check(program, "TLS for another host", "TLS handshake failed", url=url(other), ca=ca, **login)
    check(program, "nobody there", "erver", url=url(nobody), **login)
    check(program, "first URL dead", "up", url=f"{url(nobody)},{url(plain)}", **login)
    sys.exit(1 if failed else 0)


main()
