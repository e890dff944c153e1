"""An HTTP API in east and one in west, with their public name in BIND. Importing this skips a test that has no DNS servers."""
import contextlib
import http.server
import threading

import dns_servers
from servers import free_ports

NAME = "api.corp.test."
ADDRESSES = {"east": "127.0.1.100", "west": "127.0.2.100"}


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(self.server.statuses[self.server.region])
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class PublicApi(contextlib.ExitStack):
    """statuses has the HTTP status with which each region responds."""

    def __init__(self):
        super().__init__()
        (self.port,), self.statuses = free_ports(1), dict.fromkeys(ADDRESSES, 200)
        self.zone = self.enter_context(dns_servers.Bind(records=[f"{NAME} 2 A {ADDRESSES['east']}"]))
        for region, address in ADDRESSES.items():
            server = self.enter_context(http.server.ThreadingHTTPServer((address, self.port), Health))
            server.region, server.statuses = region, self.statuses
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.callback(server.shutdown)

    def settings(self, regions):
        """The keys `regions`, with a pinned probe for each API, and `dns` of farshore's configuration."""
        def probed(region):
            probe = {"name": "api", "url": f"http://{NAME.rstrip('.')}:{self.port}/", "pin": ADDRESSES.get(region["name"])}
            return {**region, "probes": [probe]} if probe["pin"] else region

        server = f"127.0.0.1:{self.zone.port}"
        provider = {"name": "main", "type": "rfc2136", "url": f"dns://{server}", "zone": dns_servers.ZONE,
                    "key_file": self.zone.nsupdate_file, "servers": [server]}
        record = {"name": NAME, "type": "A", "provider": "main", "targets": {region: [address] for region, address in ADDRESSES.items()}}
        return {"regions": list(map(probed, regions)), "dns": {"resolvers": [server], "providers": [provider], "records": [record]}}

    def points_to(self, region):
        return self.zone.ask(NAME).values == {ADDRESSES[region]}
