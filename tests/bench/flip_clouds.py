"""For flip_times.py: Route 53 and Cloudflare, which cannot run here. Their doubles take the requests; what they accepted the
lab's BIND gives out SPREAD_S later, as the servers of the real ones do, and only then a change of Route 53 is INSYNC.
"""
import json
import os
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "doubles")]
import cloudflare  # noqa: E402 # pylint: disable=wrong-import-position
import route53  # noqa: E402 # pylint: disable=wrong-import-position

SPREAD_S = 1
PENDING = 1 << 30
ZONE = "dyn.test."
CHANGE = """<?xml version="1.0"?><ChangeResourceRecordSetsRequest xmlns="%s"><ChangeBatch><Changes>%s</Changes></ChangeBatch>
</ChangeResourceRecordSetsRequest>"""


class Spreading:
    """Beside a Double: its one record, and the way to the servers that give it out."""

    def begin(self, record, spread):
        """spread(name, ttl_s, address) changes the servers, and returns when they have it."""
        self.record, self.spread_to = record, spread
        self.start()
        spread(record, self.ttl_s, self.address())

    def serve_one(self, request):
        answer = super().serve_one(request)
        if request.method == "POST" and answer is not None and answer[0] == 200:
            threading.Thread(target=self.spread, daemon=True).start()
        return answer

    def spread(self):
        time.sleep(SPREAD_S)
        self.spread_to(self.record, self.ttl_s, self.address())
        self.settle()

    def settle(self):
        """Nothing tells of it."""


class Aws(Spreading, route53.Route53):
    title, provider, name, ttl_s = "Route 53", "aws", "shop." + ZONE, 5

    def __init__(self, address):
        super().__init__(ZONE)
        self.polls = PENDING
        self.add(self.name, "A", [address], self.ttl_s)

    def address(self):
        return self.find(self.name, "A")[0]["ResourceRecords"][0]

    def settle(self):
        with self.lock:
            self.changes = dict.fromkeys(self.changes, 0)

    def config(self, secret_file):
        return "type: route53, url: \"http://127.0.0.1:%d\", zone: %s, key_file: %s, secret_file: %s" % (
            self.port, route53.ZONE, secret_file("aws.key", route53.KEY), secret_file("aws.secret", route53.SECRET))

    def curl(self, address):
        """As a person would."""
        one = ("<Change><Action>%s</Action><ResourceRecordSet><Name>%s</Name><Type>A</Type><TTL>%d</TTL><ResourceRecords>"
               "<ResourceRecord><Value>%s</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></Change>")
        text = "".join(one % (action, self.name, self.ttl_s, value)
                       for action, value in (("DELETE", self.address()), ("CREATE", address)))
        return ["curl", "-sSf", "--aws-sigv4", "aws:amz:us-east-1:route53", "--user", route53.KEY + ":" + route53.SECRET,
                "-H", "Content-Type: text/xml", "-d", CHANGE % (route53.SPACE, text),
                "http://127.0.0.1:%d%shostedzone/%s/rrset" % (self.port, route53.API, route53.ZONE)]


class Switch(Aws):
    """A failover pair, and the health check that leads it by being inverted."""
    title, provider, name, check_id = "Route 53 switch", "aws-switch", "pay." + ZONE, "switch"

    def __init__(self, address, other):
        super().__init__(address)
        self.remove(self.name, "A")
        self.check(self.check_id, "CALCULATED", HealthThreshold="0")
        for role, value, more in (("PRIMARY", address, {"HealthCheckId": self.check_id}), ("SECONDARY", other, {})):
            self.add(self.name, "A", [value], self.ttl_s, Failover=role, SetIdentifier=role, **more)

    def address(self):
        return self.resolve(self.name, "A")[0]

    def config(self, secret_file):
        return super().config(secret_file) + ", switches: [%s]" % self.check_id

    def curl(self, address):
        text = "<HealthCheckVersion>%d</HealthCheckVersion><Inverted>%s</Inverted>" % (
            self.versions.get(self.check_id, 1), str(address != self.address()).lower())
        words = super().curl(address)
        return words[:-2] + ['<?xml version="1.0"?><UpdateHealthCheckRequest xmlns="%s">%s</UpdateHealthCheckRequest>' % (
            route53.SPACE, text), "http://127.0.0.1:%d%shealthcheck/%s" % (self.port, route53.API, self.check_id)]


class Cloud(Spreading, cloudflare.Cloudflare):
    title, provider, name, ttl_s = "Cloudflare", "cloud", "cdn." + ZONE, 60

    def __init__(self, address):
        super().__init__(ZONE.rstrip("."))
        self.add(self.name, "A", address, self.ttl_s)

    def address(self):
        return self.records[0]["content"]

    def config(self, secret_file):
        return "type: cloudflare, url: \"http://127.0.0.1:%d/client/v4\", zone: %s, key_file: %s" % (
            self.port, ZONE.rstrip("."), secret_file("cloud.token", cloudflare.TOKEN))

    def curl(self, address):
        body = {"patches": [{"id": self.records[0]["id"], "content": address}]}
        return ["curl", "-sSf", "-H", "Authorization: Bearer " + cloudflare.TOKEN, "-H", "Content-Type: application/json",
                "-d", json.dumps(body), "http://127.0.0.1:%d%s/zones/%s/dns_records/batch" % (
                    self.port, cloudflare.API, self.zone["id"])]


def join(lab, clouds, servers, targets):
    """A configuration like the lab's with a record of each of them; its path."""
    def secret_file(name, text):
        path = os.path.join(lab.dir, name)
        with open(path, "w", encoding="ascii", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(text)
        return path
    with open(lab.config, encoding="utf-8") as file:
        text = file.read()
    ports = json.dumps(["127.0.0.1:%d" % port for port in servers])
    places = ", ".join("%s: [%s]" % pair for pair in targets.items())
    providers = "".join("    - {name: %s, %s, servers: %s}\n" % (one.provider, one.config(secret_file), ports) for one in clouds)
    records = "".join("    - {name: %s, type: A, provider: %s, targets: {%s}}\n" % (one.name, one.provider, places) for one in clouds)
    path = lab.config + ".clouds"
    with open(path, "w", encoding="utf-8") as out:
        out.write(text.replace("  providers:\n", "  providers:\n" + providers, 1).replace(
            "  records:\n", "  records:\n" + records, 1))
    return path
