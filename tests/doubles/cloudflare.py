#!/usr/bin/env python3
"""cloudflare.py [PORT [ZONE]]: a double of Cloudflare's API, as far as a flip needs it. Loopback and tests only.

Zones, their DNS settings, records with their batch, load balancers and pools under /client/v4. It refuses what the real one does, in
its envelope and with its codes: tokens and what they may, zones, ids, TTLs, contents, records that are there already.
A batch is one transaction: deletes, patches, puts, posts; all or none. Faults: see double.py.
Source: developers.cloudflare.com/api, and its answers as they stand in public bug reports.
"""
import datetime
import hashlib
import ipaddress
import json
import sys

from double import Double, serve_for_ever

TOKEN = "double-token-0123456789-abcdefghijklmnopq"
READER = "double-token-may-only-read-0123456789-abc"
RIGHTS = {"zone:read", "dns:read", "dns:write", "lb:read", "lb:write", "pool:read", "settings:read"}
API = "/client/v4"
MOST_IN_BATCH, MOST_COMMENT, MOST_PAGE = 200, 100, 50  # a page of the real one may be longer: this one is turned
ROUTE = "Could not route to %s, perhaps your object identifier is invalid?"


class Refused(Exception):
    def __init__(self, status, code, message, chain=None):
        super().__init__(message)
        error = {"code": code, "message": message}
        if chain:
            error["error_chain"] = [{"code": chain[0], "message": chain[1]}]
        self.answer = status, {}, json.dumps({"success": False, "errors": [error], "messages": [], "result": None})


def identifier(*parts):
    return hashlib.md5("/".join(map(str, parts)).encode()).hexdigest()


def invalid(code, message):
    return Refused(400, 1004, "DNS Validation Error", (code, message))


class Cloudflare(Double):
    def __init__(self, zone="example.org"):
        super().__init__()
        self.tokens = {TOKEN: set(RIGHTS), READER: {right for right in RIGHTS if right.endswith("read")}}
        self.zone = {"id": identifier("zone", zone), "name": zone, "status": "active",
                     "account": {"id": identifier("account"), "name": "double"}}
        self.zones = [self.zone]  # by name; one that has moved away may be among them
        self.records, self.balancers, self.pools = [], [], []
        self.settings = {"flatten_all_cnames": False, "foundation_dns": False, "multi_provider": False}
        self.is_address_allowed = True  # by the tokens' client IP filter
        self.changes = 0

    # What tests do past the API.

    def add(self, name, kind, content, ttl=60, **more):
        record = {"name": name.rstrip("."), "type": kind, "content": content, "ttl": ttl, "proxied": False,
                  "comment": None, "tags": [], "settings": {}, "meta": {}, "proxiable": kind in ("A", "AAAA", "CNAME"),
                  **more}
        if record["proxied"]:
            record["ttl"] = 1
        self.stamp(record)
        record["id"] = identifier("record", self.changes)
        record["created_on"] = record["modified_on"]
        self.records.append(record)
        return record

    def remove(self, name, kind):
        self.records = [one for one in self.records if (one["name"], one["type"]) != (name.rstrip("."), kind)]

    def add_pool(self, name, *addresses):
        """Without a monitor. With one, the list of pools has `healthy` once there is a result."""
        pool = {"id": identifier("pool", name), "name": name, "enabled": True, "description": "",
                "origins": [{"name": f"o{i}", "address": one, "enabled": True, "weight": 1}
                            for i, one in enumerate(addresses)]}
        self.pools.append(pool)
        return pool["id"]

    def add_balancer(self, name, pools, **more):
        balancer = {"id": identifier("balancer", name), "name": name.rstrip("."), "default_pools": list(pools),
                    "fallback_pool": pools[-1], "description": "", "enabled": True, "proxied": False, "ttl": 30,
                    "steering_policy": "off", "region_pools": {}, "country_pools": {}, "pop_pools": {}, "rules": [],
                    "session_affinity": "none", **more}
        self.stamp(balancer)
        self.balancers.append(balancer)
        return balancer

    def stamp(self, thing):
        """Each change has a moment of its own, to the microsecond, as the real ones have."""
        self.changes += 1
        moment = datetime.datetime(2026, 12, 1) + datetime.timedelta(seconds=self.changes, microseconds=self.changes)
        thing["modified_on"] = moment.isoformat(timespec="microseconds") + "Z"

    # What the API does.

    def throttled(self):
        status, _, text = Refused(429, 971, "Please wait and consider throttling your request speed").answer
        seconds = self.details["throttle"].get("seconds")
        headers = {"retry-after": str(seconds or 7), "Ratelimit": f'"default";r=0;t={seconds or 9}',
                   "Ratelimit-Policy": '"default";q=1200;w=300'}
        headers.pop(self.details["throttle"].get("without"), None)
        return status, headers, text

    def broken(self):
        return 502, {"Content-Type": "text/html"}, "<html><head><title>502 Bad Gateway</title></head></html>"

    def answer(self, request):
        try:
            result, info = self.route(request)
        except Refused as no:
            return no.answer
        envelope = {"result": result, "success": True, "errors": [], "messages": [],
                    **({"result_info": info} if info else {})}
        return 200, {"Content-Type": "application/json", "Ratelimit": '"default";r=1100;t=120',
                     "cf-ray": f"{self.requests:016x}-FRA"}, json.dumps(envelope)

    def need(self, request, right):
        kind, _, token = request.headers.get("Authorization", "").partition(" ")
        if kind != "Bearer" or len(token) < 40:
            raise Refused(400, 6003, "Invalid request headers", (6111, "Invalid format for Authorization header"))
        if token not in self.tokens:
            raise Refused(403, 9109, "Invalid access token")
        if not self.is_address_allowed:
            raise Refused(403, 9109, "Cannot use the access token from location: 127.0.0.1")
        if right not in self.tokens[token]:
            raise Refused(403, 10000, "Authentication error")

    def route(self, request):
        parts = request.path[len(API):].strip("/").split("/") if request.path.startswith(API) else []
        access = "read" if request.method == "GET" else "write"
        if parts == ["zones"] and access == "read":
            self.need(request, "zone:read")
            return page([one for one in self.zones if one["name"] == request.pairs.get("name")], request)
        if parts[:1] == ["accounts"]:
            self.need(request, "pool:" + access)
            if parts[1:] != [self.zone["account"]["id"], "load_balancers", "pools"] or access != "read":
                raise Refused(404, 7003, ROUTE % request.path)
            return page(self.pools, request)
        kind = {"dns_records": "dns", "load_balancers": "lb", "dns_settings": "settings"}.get(
            parts[2] if len(parts) > 2 else "", "zone")
        self.need(request, f"{kind}:{access}")
        if len(parts) < 2 or parts[0] != "zones" or parts[1] != self.zone["id"]:
            raise Refused(404, 7003, ROUTE % request.path)
        if len(parts) == 2 and access == "read":
            return self.zone, None
        return self.route_zone(request, parts[2:])

    def route_zone(self, request, parts):
        if parts == ["dns_records"] and request.method == "GET":
            return page([one for one in self.records if is_wanted(one, request.pairs)], request)
        if parts == ["dns_records", "export"] and request.method == "GET":
            raise Refused(405, 10405, "Method not allowed for this authentication scheme")
        if parts == ["dns_records", "batch"] and request.method == "POST":
            return self.batch(body_of(request)), None
        if parts[:1] == ["dns_records"] and len(parts) == 2 and request.method == "PATCH":
            return self.patch({**body_of(request), "id": parts[1]}), None
        if parts == ["dns_settings"] and request.method == "GET":
            return self.settings, None
        if parts[:1] == ["load_balancers"] and len(parts) == 2 and request.method == "GET":
            return self.find_balancer(parts[1]), None
        if parts == ["load_balancers"] and request.method == "GET":
            return page(self.balancers, request)
        if parts[:1] == ["load_balancers"] and len(parts) == 2 and request.method == "PATCH":
            return self.balance(parts[1], body_of(request)), None
        raise Refused(404, 7003, ROUTE % request.path)

    def batch(self, words):
        steps = {name: words.get(name) or [] for name in ("deletes", "patches", "puts", "posts")}
        if set(words) - set(steps) or not any(steps.values()):
            raise Refused(400, 9207, "Request body is invalid.")
        if sum(map(len, steps.values())) > MOST_IN_BATCH:
            raise Refused(400, 9208, f"Batch has more than {MOST_IN_BATCH} operations.")
        kept = json.dumps(self.records)
        try:
            return {"deletes": [self.delete(one) for one in steps["deletes"]],
                    "patches": [self.patch(one) for one in steps["patches"]],
                    "puts": [self.patch(one) for one in steps["puts"]],
                    "posts": [self.post(one) for one in steps["posts"]]}
        except Refused:
            self.records = json.loads(kept)
            raise

    def find(self, identity):
        for record in self.records:
            if record["id"] == identity:
                return record
        raise Refused(404, 81044, "Record does not exist.")

    def delete(self, words):
        record = self.find(words.get("id"))
        self.records.remove(record)
        return record

    def patch(self, words):
        record = self.find(words.get("id"))
        changed = {**record, **words}
        self.judge(changed)
        record.update(changed, ttl=1 if changed["proxied"] else changed["ttl"])
        self.stamp(record)
        return record

    def post(self, words):
        if not {"name", "type", "content"} <= set(words):
            raise Refused(400, 9207, "Request body is invalid.")
        record = {"ttl": 1, "proxied": False, "comment": None, **words}
        self.judge(record)
        return self.add(record.pop("name"), record.pop("type"), record.pop("content"), **record)

    def judge(self, record):
        """What the real one finds wrong with a record as it is to be."""
        zone = self.zone["name"]
        if not (record["name"] == zone or record["name"].endswith("." + zone)):
            raise invalid(9000, "DNS name is invalid.")
        if not isinstance(record["ttl"], int) or record["ttl"] != 1 and not 60 <= record["ttl"] <= 86400:
            raise invalid(9021, "TTL must be between 60 and 86400 seconds, or 1 for Automatic.")
        if record["type"] in ("A", "AAAA") and not is_address(record["content"], record["type"]):
            raise invalid(9005, f"Content for {record['type']} record must be a valid IP address.")
        if len(record["comment"] or "") > MOST_COMMENT:
            raise invalid(9300, f"DNS record comment exceeds {MOST_COMMENT} characters.")
        for other in self.records:
            if other["name"] != record["name"] or other["id"] == record.get("id"):
                continue
            if (other["type"], other["content"]) == (record["type"], record["content"]):
                raise Refused(400, 81058, "An identical record already exists.")
            if "CNAME" in (other["type"], record["type"]):
                raise Refused(400, 81053, "An A, AAAA, or CNAME record with that host already exists.")

    def find_balancer(self, identity):
        for balancer in self.balancers:
            if balancer["id"] == identity:
                return balancer
        raise Refused(404, 1001, "load_balancer not found")

    def balance(self, identity, words):
        balancer = self.find_balancer(identity)
        known = {pool["id"] for pool in self.pools}
        named = [*words.get("default_pools", []), *([words["fallback_pool"]] if "fallback_pool" in words else [])]
        if not set(named) <= known or words.get("default_pools") == []:
            raise Refused(400, 1002, "pool not found: validation failed")
        balancer.update(words)
        self.stamp(balancer)
        return balancer


def body_of(request):
    try:
        words = json.loads(request.body)
    except ValueError:
        words = None
    if not isinstance(words, dict) or request.headers.get("Content-Type") != "application/json":
        raise Refused(400, 9207, "Request body is invalid.")
    return words


def is_wanted(record, pairs):
    """name is what older clients say, name.exact what the documentation has; neither knows upper case."""
    name = pairs.get("name.exact", pairs.get("name"))
    return (name is None or record["name"].lower() == name.lower()) and pairs.get("type", record["type"]) == record["type"]


def is_address(text, kind):
    try:
        return ipaddress.ip_address(text).version == (4 if kind == "A" else 6)
    except ValueError:
        return False


def page(things, request):
    number, size = int(request.pairs.get("page", 1)), min(int(request.pairs.get("per_page", 20)), MOST_PAGE)
    shown = things[(number - 1) * size:number * size]
    return shown, {"page": number, "per_page": size, "count": len(shown), "total_count": len(things),
                   "total_pages": -(-len(things) // size)}


if __name__ == "__main__":
    serve_for_ever(Cloudflare(*sys.argv[2:3]), int(sys.argv[1]) if len(sys.argv) > 1 else 0)
