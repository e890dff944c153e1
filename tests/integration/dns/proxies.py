#!/usr/bin/env python3
"""A provider's API is reached through HTTPS_PROXY, and trusted by ca_file.

usage: proxies.py READ_RECORDS
"""
import base64
import contextlib
import select
import socket
import socketserver
import ssl
import subprocess
import sys
import threading

from aws_site import KEYS, Site, aws
from checks import expect, failed

CA = "ca_file: ca.pem"


class Tunnel(socketserver.StreamRequestHandler):
    server: "Proxy"

    def handle(self) -> None:
        head = b"".join(iter(lambda: self.rfile.readline().strip(b"\r\n") + b"\n", b"\n")).decode()
        self.server.heads.append(head)
        method, target = head.split()[:2]
        if "Basic " + base64.b64encode(b"anna:hunter2").decode() not in head:
            self.wfile.write(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
        elif method == "CONNECT" and target in self.server.targets:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", int(target.split(":")[1]))) as peer:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                other = {peer: self.connection, self.connection: peer}
                while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[ready].sendall(data)


class Proxy(socketserver.ThreadingTCPServer):
    """It needs a password, and tunnels only to the test's own servers."""

    daemon_threads = True

    def __init__(self, targets: list[str]) -> None:
        super().__init__(("127.0.0.1", 0), Tunnel)
        self.targets = targets
        self.heads: list[str] = []
        self.host = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self) -> list[str]:
        heads, self.heads = self.heads, []
        return heads


def serve_tls(site: Site, server: socketserver.TCPServer) -> str:
    """Make a double speak TLS from now on; returns its host and port."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(site.home / "ca.pem", site.home / "key.pem")

    def accept() -> tuple[socket.socket, object]:
        connection, address = server.socket.accept()
        return context.wrap_socket(connection, server_side=True), address

    server.get_request = accept  # type: ignore[method-assign]
    return f"127.0.0.1:{server.server_address[1]}"


def plain_http(site: Site, proxy: Proxy, url: str) -> None:
    every = dict.fromkeys(("https_proxy", "http_proxy", "all_proxy", "HTTP_PROXY"), url)
    site.reads("an http URL is read directly", "aws_credentials: instance", **every)
    expect("neither that nor IMDS uses a proxy", not proxy.take())


def tunnels(site: Site, proxy: Proxy, url: str) -> None:
    site.fails("a private CA is not trusted by default", "certificate", **KEYS)
    site.reads("ca_file, beside the configuration, is trusted", CA, **KEYS)
    site.reads("so is AWS_CA_BUNDLE", **KEYS, AWS_CA_BUNDLE=str(site.home / "ca.pem"))
    site.reads("ca_file wins over it", CA, **KEYS, AWS_CA_BUNDLE=str(site.home / "gone.pem"))
    site.fails("a missing ca_file trusts nothing", "gone.pem", "ca_file: gone.pem", **KEYS)
    for name in ("https_proxy", "HTTPS_PROXY"):
        site.reads(f"the API is read with {name}", CA, **KEYS, **{name: url})
        heads = proxy.take()
        expect("the proxy sees a tunnel and no signature", heads and all(
             head.startswith("CONNECT ") and "AWS4" not in head for head in heads), heads)
    for name in ("no_proxy", "NO_PROXY"):
        site.reads(f"the API is read with {name}", CA, **KEYS, HTTPS_PROXY=url, **{name: "example.org,127.0.0.1"})
        expect("the proxy sees nothing", not proxy.take())


def failures(site: Site, proxy: Proxy) -> None:
    site.fails("the proxy's refusal is shown without its password", f"proxy {proxy.host} refused the tunnel: HTTP 407",
               CA, **KEYS, https_proxy=f"http://anna:hunter3@{proxy.host}")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        host = f"127.0.0.1:{closed.getsockname()[1]}"
        site.fails("a proxy that is down is named", f"connection refused (HTTPS_PROXY is {host})", CA, **KEYS,
                   https_proxy=f"http://anna:hunter2@{host}")
    for bad in (f"http://anna:hunter2@{proxy.host}x", f"ftp://anna:hunter2@{proxy.host}"):
        site.fails("a malformed proxy is named without its password", proxy.host, CA, **KEYS, https_proxy=bad)
    proxy.take()


def credential_endpoints(site: Site, proxy: Proxy, url: str) -> None:
    host = serve_tls(site, site.source.server)
    proxy.targets.append(host)
    site.reads("STS is reached with the provider's CA file", CA, HTTPS_PROXY=url, AWS_ENDPOINT_URL_STS=f"https://{host}/sts",
               AWS_WEB_IDENTITY_TOKEN_FILE=site.write("token", aws.WEB_TOKEN), AWS_ROLE_ARN=aws.ROLE_ARN)
    expect("and through the proxy", any(head.startswith("CONNECT " + host) for head in proxy.take()))
    site.reads("or with AWS_CA_BUNDLE", AWS_CA_BUNDLE=str(site.home / "ca.pem"), AWS_ENDPOINT_URL_STS=f"https://{host}/sts",
               AWS_WEB_IDENTITY_TOKEN_FILE=site.write("token", aws.WEB_TOKEN), AWS_ROLE_ARN=aws.ROLE_ARN)
    site.fails("a container endpoint with https is verified", "certificate", "aws_credentials: container", HTTPS_PROXY=url,
               AWS_CONTAINER_CREDENTIALS_FULL_URI=f"https://{host}/container")
    expect("and never reached through the proxy", not proxy.take())


def main() -> int:
    with contextlib.ExitStack() as stack:
        site = Site(sys.argv[1], stack)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out",
                        "ca.pem"], cwd=site.home, check=True, capture_output=True)
        proxy = stack.enter_context(Proxy([]))
        stack.callback(proxy.shutdown)
        url = f"http://anna:hunter2@{proxy.host}"
        plain_http(site, proxy, url)
        proxy.targets.append(serve_tls(site, site.api.server))
        site.url = "https://" + proxy.targets[0]
        tunnels(site, proxy, url)
        failures(site, proxy)
        credential_endpoints(site, proxy, url)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
