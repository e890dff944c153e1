#!/usr/bin/env python3
"""route53.py [PORT]: a double of Amazon Route 53, as far as a flip needs it. Loopback and tests only.

One hosted zone: GetHostedZone, ListResourceRecordSets, ChangeResourceRecordSets, GetChange; health checks: GetHealthCheck,
GetHealthCheckStatus, UpdateHealthCheck (what it inverts). It refuses what the real one does, by its codes: signatures (Version 4, from AWS's own description),
clocks, keys, zones, batches that do not fit, checks that are not there, the status of a check that has no endpoint, and more
than one such question a second. A batch is made whole or not at all, and a DELETE must name what is there. Faults: see
double.py. `denied` holds what the login's IAM policy leaves out: operations, and the actions, names and types of a batch. Also
prior  the next N writes are refused as another one is being made
zone   the next N GetHostedZone requests are throttled
It serves no DNS queries: resolve() returns what its name servers would answer, given the health checks.
Source: docs.aws.amazon.com/Route53/latest/APIReference, and answers as they stand in public bug reports.
"""
import calendar
import copy
import hashlib
import hmac
import ipaddress
import re
import sys
import time
import urllib.parse
import xml.etree.ElementTree as tree
from xml.sax.saxutils import escape

from double import Double, serve_for_ever

KEY, SECRET = "AKIDDOUBLE", "double/secret+0123456789abcdefghijklmnop"
PASSING_KEY, TOKEN = "ASIDDOUBLE", "double//token+0123456789=="
ZONE, API = "Z0123456789DOUBLE", "/2013-04-01/"
CLOUDFRONT = "Z2FDTNDATAQYW2"  # the hosted zone of every distribution
SPACE = "https://route53.amazonaws.com/doc/2013-04-01/"
ORDER = ["Name", "Type", "SetIdentifier", "Weight", "Region", "GeoLocation", "Failover", "MultiValueAnswer", "TTL",
         "ResourceRecords", "AliasTarget", "HealthCheckId", "TrafficPolicyInstanceId"]
ROUTES = ["Weight", "Region", "GeoLocation", "Failover", "MultiValueAnswer"]
HEALTHY_PCT = 18  # more than this share of the checkers must succeed
LATE_S, MOST_ITEMS, MOST_COMMENT, MOST_WEIGHT = 300, 300, 256, 255
ENDPOINTS = ["HTTP", "HTTPS", "HTTP_STR_MATCH", "HTTPS_STR_MATCH", "TCP"]
CONTENT, UNWELL = "Success: HTTP Status Code 200, OK", "Failure: Connection timed out. The endpoint or the internet"


class Refused(Exception):
    def __init__(self, status, code, message):
        super().__init__(message)
        self.answer = status, xml_headers(), document("ErrorResponse", f"<Error><Type>Sender</Type><Code>{code}</Code>"
                                                      f"<Message>{escape(message)}</Message></Error>"
                                                      "<RequestId>double</RequestId>")


class Unfit(Exception):
    """A change that does not fit: its error is a document of its own."""


def xml_headers():
    return {"Content-Type": "text/xml", "x-amzn-RequestId": "0b5c3a52-double"}


def document(name, inside):
    return f'<?xml version="1.0"?>\n<{name} xmlns="{SPACE}">{inside}</{name}>'


# Signatures

def encoded(text):
    return urllib.parse.quote(text, safe="-_.~")


def canonical(request, names):
    """The request as it is signed; None when a signed header did not come."""
    pairs = [pair.partition("=")[::2] for pair in request.query.split("&") if pair]
    query = "&".join("=".join(pair) for pair in sorted(
        tuple(encoded(urllib.parse.unquote(one)) for one in pair) for pair in pairs))
    lines = [request.method, "/".join(map(encoded, request.path.split("/"))), query]
    for name in names:
        values = request.headers.get_all(name)
        if values is None:
            return None
        lines.append(f"{name}:{','.join(' '.join(value.split()) for value in values)}")
    return "\n".join([*lines, "", ";".join(names), hashlib.sha256(request.body).hexdigest()])


def signature(secret, scope, moment, text):
    key = ("AWS4" + secret).encode()
    for part in scope.split("/"):
        key = hmac.new(key, part.encode(), hashlib.sha256).digest()
    to_sign = "\n".join(["AWS4-HMAC-SHA256", moment, scope, hashlib.sha256(text.encode()).hexdigest()])
    return hmac.new(key, to_sign.encode(), hashlib.sha256).hexdigest()


# Records: a set is a dict in the order of its schema; nested elements are dicts, records a list of values.

def stored_name(name):
    """As Route 53 keeps names: lower case, last dot, escapes."""
    plain = re.sub(r"\\([0-3][0-7][0-7])", lambda found: chr(int(found[1], 8)), name.lower().rstrip(".") + ".")
    return "".join(c if re.match(r"[a-z0-9_.-]", c) else f"\\{ord(c):03o}" for c in plain)


def read_set(element):
    names = [child.tag.removeprefix("{" + SPACE + "}") for child in element]
    if names != sorted(set(names) & set(ORDER), key=ORDER.index):
        raise Refused(400, "MalformedInput", f"Unexpected element or order in ResourceRecordSet: {names}")
    out = {}
    for name, child in zip(names, element):
        if name == "ResourceRecords":
            out[name] = [one[0].text or "" for one in child]
        elif len(child) > 0:
            out[name] = {one.tag.removeprefix("{" + SPACE + "}"): one.text or "" for one in child}
        else:
            out[name] = child.text or ""
    out["Name"] = stored_name(out.get("Name", ""))
    return out


def print_set(one):
    text = ""
    for name in ORDER:
        value = one.get(name)
        if isinstance(value, list):
            inner = "".join(f"<ResourceRecord><Value>{escape(each)}</Value></ResourceRecord>" for each in value)
        elif isinstance(value, dict):
            inner = "".join(f"<{key}>{escape(each)}</{key}>" for key, each in value.items())
        else:
            inner = escape(value or "")
        text += f"<{name}>{inner}</{name}>" if value is not None else ""
    return f"<ResourceRecordSet>{text}</ResourceRecordSet>"


def place(one):
    """Where it stands in a list: by its labels from the last on, then type and identifier."""
    return one["Name"].rstrip(".").split(".")[::-1], one["Type"], one.get("SetIdentifier", "")


def content(one):
    return {**one, "ResourceRecords": sorted(one.get("ResourceRecords", []))}


def is_cloudfront(one):
    return one.get("AliasTarget", {}).get("HostedZoneId") == CLOUDFRONT


def is_value(kind, value):
    try:
        return kind not in ("A", "AAAA") or ipaddress.ip_address(value).version == (4 if kind == "A" else 6)
    except ValueError:
        return False


class Route53(Double):
    region = "us-east-1"  # that signatures must name; GovCloud and China have their own

    def __init__(self, zone_name="example.org."):
        super().__init__()
        self.zone_name, self.sets, self.changes, self.comments = zone_name, [], {}, []
        self.is_private, self.denied, self.operations = False, set(), []
        self.polls = 2  # until a change is INSYNC
        self.checks, self.versions, self.status_at_s, self.status_burst = {}, {}, [], 4
        self.unhealthy_targets = set()  # DNS names of alias targets
        self.on_change = lambda: None  # called when answers may have changed

    # What tests do past the API.

    def remove(self, name, kind):
        self.sets = [one for one in self.sets if (one["Name"], one["Type"]) != (stored_name(name), kind)]

    def add(self, name, kind, values, ttl=60, **more):
        one = {"Name": stored_name(name), "Type": kind, **more}
        if "AliasTarget" not in more:
            one.update(TTL=str(ttl), ResourceRecords=list(values))
        self.sets.append(one)

    def check(self, identity, kind="HTTPS", content=16, of=16, **config):
        """A health check, and how many of its checkers are content."""
        self.checks[identity] = {"Type": kind, "Inverted": "false", "Disabled": "false", **config}, content, of
        self.on_change()

    def replace(self, sets):
        """Put sets in the place of all others of their names."""
        with self.lock:
            for one in sets:
                self.remove(one["Name"], one["Type"])
            self.sets += copy.deepcopy(sets)
            self.on_change()

    def find(self, name, kind):
        return sorted((one for one in self.sets if (one["Name"], one["Type"]) == (stored_name(name), kind)), key=place)

    # What the name servers do.

    def is_check_healthy(self, identity):
        """A disabled check is healthy, and inversion applies after that. A calculated one counts its healthy children."""
        config, content, of = self.checks[identity]
        if config["Disabled"] == "true":
            is_healthy = True
        elif config["Type"] == "CALCULATED":
            is_healthy = sum(map(self.is_check_healthy, config.get("ChildHealthChecks", []))) >= int(config["HealthThreshold"])
        else:
            is_healthy = of == 0 or content * 100 > of * HEALTHY_PCT  # a new check is healthy until it has data
        return is_healthy != (config["Inverted"] == "true")

    def is_set_healthy(self, one):
        """A record without a health check is healthy, unless it evaluates an unhealthy alias target."""
        alias = one.get("AliasTarget", {})
        if alias.get("EvaluateTargetHealth") == "true" and alias["DNSName"] in self.unhealthy_targets:
            return False
        return "HealthCheckId" not in one or self.is_check_healthy(one["HealthCheckId"])

    def answering(self, name, kind):
        """The sets that may answer a query. If all are unhealthy, Route 53 treats them as healthy."""
        sets = self.find(name, kind)
        healthy = [one for one in sets if self.is_set_healthy(one)] or sets
        preferred = [one for one in healthy if one.get("Failover") == "PRIMARY" or int(one.get("Weight", 0)) > 0]
        return preferred or healthy

    def resolve(self, name, kind):
        """Their values; of an alias, the name of its target."""
        return sorted({value for one in self.answering(name, kind)
                       for value in one.get("ResourceRecords") or [one["AliasTarget"]["DNSName"]]})

    # What the API does.

    def throttled(self):
        return Refused(400, "Throttling", "Rate exceeded").answer

    def broken(self):
        return Refused(500, "InternalFailure", "We encountered an internal error. Please try again.").answer

    def answer(self, request):
        try:
            self.verify(request)
            return 200, xml_headers(), self.route(request)
        except Refused as no:
            return no.answer
        except Unfit as no:
            return 400, xml_headers(), document("InvalidChangeBatch", f"<Messages><Message>{escape(str(no))}</Message>"
                                                "</Messages><RequestId>double</RequestId>")

    def verify(self, request):
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\d{8}/[^,]+), ?SignedHeaders=([^,]+), ?"
                             r"Signature=([0-9a-f]{64})", request.headers.get("Authorization", ""))
        moment = request.headers.get("X-Amz-Date", "")
        if found is None or not re.fullmatch(r"\d{8}T\d{6}Z", moment):
            raise Refused(403, "MissingAuthenticationToken", "Missing Authentication Token")
        key, scope, names, given = found.groups()
        names = names.split(";")
        passing = request.headers.get("X-Amz-Security-Token")
        if (key, passing) not in ((KEY, None), (PASSING_KEY, TOKEN)):
            raise Refused(403, "InvalidClientTokenId", "The security token included in the request is invalid.")
        if scope != f"{moment[:8]}/{self.region}/route53/aws4_request":
            raise Refused(403, "SignatureDoesNotMatch", "Credential should be scoped to a valid region.")
        needed = {"host", "x-amz-date"} | ({"x-amz-security-token"} if passing else set())
        text = canonical(request, names)
        if names != sorted(names) or not needed <= set(names) or text is None:
            raise Refused(403, "IncompleteSignature", "Signed headers are missing: " + ";".join(names))
        now = time.time() + self.clock_off_s
        if abs(calendar.timegm(time.strptime(moment, "%Y%m%dT%H%M%SZ")) - now) > LATE_S:
            raise Refused(403, "SignatureDoesNotMatch", f"Signature not yet current or expired: {moment}")
        if not hmac.compare_digest(given, signature(SECRET, scope, moment, text)):
            raise Refused(403, "SignatureDoesNotMatch", "The request signature we calculated does not match the "
                          "signature you provided. Check your AWS Secret Access Key and signing method.\n\nThe Canonical "
                          f"String for this request should have been\n'{text}'")

    def authorize(self, operation, *conditions):
        """Before anything is looked up, but after the request is parsed."""
        self.operations.append(operation)
        if self.denied & {operation, *conditions}:
            raise Refused(403, "AccessDenied", "User: arn:aws:iam::123456789012:user/double is not authorized to perform: "
                          f"route53:{operation} because no identity-based policy allows the route53:{operation} action")

    def route(self, request):
        parts = request.path[len(API):].split("/") if request.path.startswith(API) else [""]
        if parts[0] == "change" and len(parts) == 2 and request.method == "GET":
            return document("GetChangeResponse", self.poll(parts[1]))
        if parts[0] == "healthcheck" and len(parts) in (2, 3) and request.method == "GET":
            return self.tell_check(*parts[1:])
        if parts[0] == "healthcheck" and len(parts) == 2 and request.method == "POST":
            return self.change_check(parts[1], request.body)
        is_zone = len(parts) == 2 and request.method == "GET"
        if parts[0] != "hostedzone" or not (is_zone or parts[2:3] == ["rrset"]):
            raise Refused(404, "InvalidAction", "No such operation")
        if parts[1] != ZONE:
            raise Refused(404, "NoSuchHostedZone", f"No hosted zone found with ID: {parts[1]}")
        if is_zone:
            self.authorize("GetHostedZone")
            if self.take("zone"):
                raise Refused(400, "Throttling", "Rate exceeded")
            return document("GetHostedZoneResponse", f"<HostedZone><Id>/hostedzone/{ZONE}</Id><Name>{self.zone_name}</Name>"
                            f"<CallerReference>double</CallerReference><Config><PrivateZone>{str(self.is_private).lower()}"
                            "</PrivateZone></Config></HostedZone>")
        if request.method == "GET":
            self.authorize("ListResourceRecordSets")
            return document("ListResourceRecordSetsResponse", self.list(request.pairs))
        if self.take("prior"):
            raise Refused(400, "PriorRequestNotComplete", "The request was rejected because Route 53 was still "
                          "processing a prior request.")
        return document("ChangeResourceRecordSetsResponse", self.change(request.body))

    def tell_check(self, identity, what=None):
        self.authorize("GetHealthCheckStatus" if what else "GetHealthCheck")
        now_s = time.monotonic()
        if what == "status":  # 4 at once, and one more each second
            self.status_at_s = [at_s for at_s in self.status_at_s if at_s > now_s - self.status_burst]
            if len(self.status_at_s) >= self.status_burst:
                raise Refused(400, "Throttling", "Rate exceeded")
            self.status_at_s.append(now_s)
        if identity not in self.checks:
            raise Refused(404, "NoSuchHealthCheck", f"No health check exists with the specified ID: {identity}")
        config, content, of = self.checks[identity]
        if what is None:
            return document("GetHealthCheckResponse", self.print_check(identity))
        if what != "status" or config["Type"] not in ENDPOINTS:
            raise Refused(400, "InvalidInput", f"Status of a health check of type {config['Type']} is not available")
        told = "".join("<HealthCheckObservation><Region>eu-west-1</Region><IPAddress>192.0.2.200</IPAddress><StatusReport>"
                       f"<Status>{CONTENT if i < content else UNWELL}</Status><CheckedTime>2026-12-23T20:00:00.000Z"
                       "</CheckedTime></StatusReport></HealthCheckObservation>" for i in range(of))
        return document("GetHealthCheckStatusResponse", f"<HealthCheckObservations>{told}</HealthCheckObservations>")

    def print_check(self, identity):
        def text(value):
            return escape(value) if isinstance(value, str) else "".join(f"<ChildHealthCheck>{one}</ChildHealthCheck>" for one in value)

        inner = "".join(f"<{key}>{text(value)}</{key}>" for key, value in self.checks[identity][0].items())
        return (f"<HealthCheck><Id>{identity}</Id><HealthCheckConfig>{inner}</HealthCheckConfig>"
                f"<HealthCheckVersion>{self.versions.get(identity, 1)}</HealthCheckVersion></HealthCheck>")

    def change_check(self, identity, body):
        try:
            root = tree.fromstring(body)
        except tree.ParseError as no:
            raise Refused(400, "MalformedInput", f"Invalid XML ; {no}") from no
        names = [child.tag.removeprefix("{" + SPACE + "}") for child in root]
        if root.tag != f"{{{SPACE}}}UpdateHealthCheckRequest" or names not in (
                ["HealthCheckVersion"], ["HealthCheckVersion", "Inverted"]) or any(one.text not in ("true", "false") for one in root[1:]):
            raise Refused(400, "InvalidInput", f"Unexpected element or order in UpdateHealthCheckRequest: {names}")
        self.authorize("UpdateHealthCheck")
        if identity not in self.checks:
            raise Refused(404, "NoSuchHealthCheck", f"No health check exists with the specified ID: {identity}")
        version = self.versions.get(identity, 1)
        if root[0].text != str(version):
            raise Refused(409, "HealthCheckVersionMismatch", f"The health check has version {version}")
        self.versions[identity] = version + 1
        if "Inverted" in names:
            self.checks[identity][0]["Inverted"] = root[1].text
        self.on_change()
        return document("UpdateHealthCheckResponse", self.print_check(identity))

    def poll(self, identity):
        self.authorize("GetChange")
        if identity not in self.changes:
            raise Refused(404, "NoSuchChange", f"Could not find resource with ID: {identity}")
        self.changes[identity] -= 1
        return self.tell_change(identity)

    def tell_change(self, identity):
        status = "PENDING" if self.changes[identity] > 0 else "INSYNC"
        return (f"<ChangeInfo><Id>/change/{identity}</Id><Status>{status}</Status>"
                "<SubmittedAt>2026-12-23T20:00:00.000Z</SubmittedAt></ChangeInfo>")

    def list(self, pairs):
        if "type" in pairs and "name" not in pairs or "identifier" in pairs and "type" not in pairs:
            raise Refused(400, "InvalidInput", "A type needs a name, an identifier needs a type")
        begin = place({"Name": stored_name(pairs.get("name", "")), "Type": pairs.get("type", ""),
                       "SetIdentifier": pairs.get("identifier", "")})
        most = min(int(pairs.get("maxitems", MOST_ITEMS)), MOST_ITEMS)
        found = [one for one in sorted(self.sets, key=place) if "name" not in pairs or place(one) >= begin]
        text = f"<ResourceRecordSets>{''.join(map(print_set, found[:most]))}</ResourceRecordSets>"
        if len(found) <= most:
            return f"{text}<IsTruncated>false</IsTruncated><MaxItems>{most}</MaxItems>"
        then = found[most]
        text += (f"<IsTruncated>true</IsTruncated><NextRecordName>{escape(then['Name'])}</NextRecordName>"
                 f"<NextRecordType>{then['Type']}</NextRecordType>")
        if "SetIdentifier" in then:
            text += f"<NextRecordIdentifier>{escape(then['SetIdentifier'])}</NextRecordIdentifier>"
        return f"{text}<MaxItems>{most}</MaxItems>"

    def change(self, body):
        within = {"": SPACE}
        try:
            root = tree.fromstring(body)
        except tree.ParseError as no:
            raise Refused(400, "MalformedInput", f"Invalid XML ; {no}") from no
        changes = root.findall("ChangeBatch/Changes/Change", within)
        comment = root.findtext("ChangeBatch/Comment", "", within)
        if root.tag != f"{{{SPACE}}}ChangeResourceRecordSetsRequest" or not changes or len(comment) > MOST_COMMENT:
            raise Refused(400, "InvalidInput", "1 validation error detected")
        changes = [(one.findtext("Action", "", within), read_set(one.find("ResourceRecordSet", within))) for one in changes]
        self.authorize("ChangeResourceRecordSets", *(word for action, one in changes for word in (action, one["Name"], one["Type"])))
        kept = copy.deepcopy(self.sets)
        try:
            for action, one in changes:
                self.act(action, one)
            self.judge()
        except (Refused, Unfit):
            self.sets = kept
            raise
        self.comments.append(comment)
        self.on_change()
        identity = f"C{len(self.comments):013d}"
        self.changes[identity] = self.polls
        return self.tell_change(identity)

    def act(self, action, one):
        what = f"resource record set [name='{one['Name']}', type='{one['Type']}'" + (
            f", set-identifier='{one['SetIdentifier']}']" if "SetIdentifier" in one else "]")
        there = [each for each in self.sets if place(each) == place(one)]
        if action == "DELETE":
            if not there:
                raise Unfit(f"[Tried to delete {what} but it was not found]")
            if content(there[0]) != content(one):
                raise Unfit(f"[Tried to delete {what} but the values provided do not match the current values]")
            self.sets.remove(there[0])
        elif action == "CREATE":
            if there:
                raise Unfit(f"[Tried to create {what} but it already exists]")
            self.judge_one(one)
            self.sets.append(one)
        else:
            raise Refused(400, "InvalidInput", f"Invalid XML ; Action {action}")

    def judge_one(self, one):
        if one.get("HealthCheckId", "") not in ["", *self.checks]:
            raise Refused(404, "NoSuchHealthCheck", f"No health check exists with the specified ID: {one['HealthCheckId']}")
        values = one.get("ResourceRecords", [])
        if ("AliasTarget" in one) == bool(values) or ("TTL" in one) != bool(values):
            raise Refused(400, "InvalidInput", "Expected exactly one of AliasTarget, or all of TTL and ResourceRecords")
        if values and not 0 <= int(one["TTL"]) < 2 ** 31 or len(set(values)) != len(values):
            raise Unfit("[Invalid Resource Record: duplicate value or TTL]")
        if not one["Name"].endswith(self.zone_name) or not all(is_value(one["Type"], value) for value in values):
            raise Unfit(f"[Invalid Resource Record: '{one['Name']}' {values}]")
        if one.get("Failover") == "PRIMARY" and values and "HealthCheckId" not in one:
            raise Unfit("[A non-alias primary ResourceRecordSet must have an associated health check.]")
        if ("SetIdentifier" in one) != (sum(name in one for name in ROUTES) == 1):
            raise Refused(400, "InvalidInput", "A SetIdentifier needs one routing policy, and each policy needs one")
        if not 0 <= int(one.get("Weight", 0)) <= MOST_WEIGHT:
            raise Refused(400, "InvalidInput", f"Invalid XML ; Weight must be from 0 to {MOST_WEIGHT}")
        if one["Type"] == "CNAME" and one["Name"] == self.zone_name:
            raise Unfit(f"[RRSet of type CNAME with DNS name {one['Name']} is not permitted at apex in zone {self.zone_name}]")
        if "AliasTarget" in one:
            self.judge_alias(one["Type"], one["AliasTarget"]["HostedZoneId"], one["AliasTarget"]["DNSName"])
        if is_cloudfront(one) and (self.is_private or one["AliasTarget"]["EvaluateTargetHealth"] == "true"):
            raise Unfit("[An alias to CloudFront needs a public zone, and cannot evaluate its target's health]")

    def judge_alias(self, kind, zone, name):
        """The zones of load balancers have addresses only. In this zone the target must exist, with the alias's type."""
        what = f"Tried to create an alias that targets {name}, type {kind} in zone {zone}, but"
        is_distribution = stored_name(name).endswith(".cloudfront.net.")
        if zone == ZONE and not stored_name(name).endswith(self.zone_name) or is_distribution and zone != CLOUDFRONT:
            raise Unfit(f"[{what} the alias target name does not lie within the target zone]")
        if not self.find(name, kind) if zone == ZONE else kind == "CNAME":
            raise Unfit(f"[{what} that target was not found]")

    def judge(self):
        """What no zone may hold: two ways of routing for one name, two of a role, a CNAME beside others."""
        for one in self.sets:
            others = [each for each in self.sets if each["Name"] == one["Name"] and each is not one]
            if any("CNAME" in (one["Type"], each["Type"]) and each["Type"] != one["Type"] for each in others):
                raise Unfit(f"[RRSet of type CNAME with DNS name {one['Name']} is not permitted beside others]")
            for each in others:
                if each["Type"] == one["Type"] and all("Failover" in it and is_cloudfront(it) for it in (one, each)):
                    raise Unfit(f"[Only one failover record of {one['Name']} may be an alias to CloudFront]")
                if each["Type"] == one["Type"] and all("Weight" in it and "TTL" in it for it in (one, each)) and each["TTL"] != one["TTL"]:
                    raise Unfit(f"[Weighted RRSets with DNS name {one['Name']} must have the same TTL]")
                if each["Type"] == one["Type"] and ([name in each for name in ROUTES] != [name in one for name in ROUTES]
                                                    or each.get("Failover", "") == one.get("Failover")):
                    raise Unfit(f"[RRSet with DNS name {one['Name']}, type {one['Type']} cannot be created as other "
                                "RRSets exist with the same name and type]")


if __name__ == "__main__":
    serve_for_ever(Route53(), int(sys.argv[1]) if len(sys.argv) > 1 else 0)
