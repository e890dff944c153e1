#!/usr/bin/env python3
"""A farshore DNS provider for public Azure DNS zones, through az. Keep farshore_exec.py beside it.

    - {name: main, type: exec, zone: example.org, command: [./azure_dns.py, --subscription=ID, --resource-group=GROUP]}

It uses `az rest`, which replaces all values of a record set in one request. The request carries the etag that was
read, so Azure rejects it after a concurrent change. Metadata is kept. Alias record sets are not supported.
"""
import argparse
import json
import uuid
from typing import Any

from farshore_exec import Change, Failure, Json, Key, RecordSet, Zone, run_cli, serve

API_VERSION = "api-version=2018-05-01"
ADDRESS_FIELDS = {"A": ("ARecords", "ipv4Address"), "AAAA": ("AAAARecords", "ipv6Address")}
RESULTS = {  # `az rest` prints the HTTP reason phrase, then the body.
    r"^ERROR: Precondition Failed": "stale",
    r"^ERROR: Too Many Requests": "throttled",
    r"^ERROR: (Unauthorized|Forbidden)|az login": "denied",
    r"^ERROR: Not Found": "not_found",
    r"^ERROR: (Bad Request|Conflict)": "refused",
}


def values_of(kind: str, properties: Json) -> list[str]:
    if kind in ADDRESS_FIELDS:
        records, address = ADDRESS_FIELDS[kind]
        return [one[address] for one in properties.get(records) or []]
    return [properties["CNAMERecord"]["cname"]] if properties.get("CNAMERecord") else []


class AzureDns(Zone):
    def __init__(self, subscription: str, group: str, zone: str) -> None:
        self.zone = zone.lower().rstrip(".")
        self.path = f"/subscriptions/{subscription}/resourceGroups/{group}/providers/Microsoft.Network/dnsZones/{self.zone}"

    def az(self, method: str, url: str, *words: str) -> Any:
        return run_cli(["az", "rest", "--method", method, "--url", url, *words, "--output", "json", "--only-show-errors"], RESULTS)

    def fetch(self) -> dict[Key, RecordSet]:
        sets = {}
        url = f"{self.path}/recordsets?{API_VERSION}"
        while url:
            page = self.az("get", url)
            for one in page["value"]:
                kind, properties = one["type"].rsplit("/", 1)[1], one["properties"]
                name = f"{self.zone}." if one["name"] == "@" else f"{one['name'].lower()}.{self.zone}."
                unsupported = "is an alias record set" if properties.get("targetResource") else ""
                sets[name, kind] = RecordSet(properties["TTL"], values_of(kind, properties), one, unsupported)
            url = page.get("nextLink")
        return sets

    def put(self, change: Change, condition: str) -> None:
        name, kind = change.key
        if not f".{name}".endswith(f".{self.zone}."):
            raise Failure("refused", f"{name} is not in the zone {self.zone}")
        properties: Json = {"TTL": change.ttl_s}
        if metadata := change.current.native.get("properties", {}).get("metadata"):
            properties["metadata"] = metadata
        if kind in ADDRESS_FIELDS:
            records, address = ADDRESS_FIELDS[kind]
            properties[records] = [{address: value} for value in change.values]
        else:  # Azure stores a target with or without its final dot. Keep the record's style.
            has_dot = any(value.endswith(".") for value in change.current.values)
            properties["CNAMERecord"] = {"cname": change.values[0] if has_dot else change.values[0].rstrip(".")}
        relative = name.removesuffix(f"{self.zone}.").rstrip(".") or "@"
        self.az("put", f"{self.path}/{kind}/{relative}?{API_VERSION}", "--headers", condition,
                "--body", json.dumps({"properties": properties}))

    def write(self, changes: list[Change]) -> None:
        for index, change in enumerate(changes):
            etag = change.current.native.get("etag")
            try:
                self.put(change, f"If-Match={etag}" if etag else "If-None-Match=*")
            except Failure as failure:  # Azure has no transactions, so earlier records stay changed.
                raise Failure("unknown" if index > 0 else failure.result, str(failure)) from failure

    def write_mismatched(self, change: Change) -> None:
        self.put(Change(change.key, change.current, change.current.ttl_s, change.current.values), f"If-Match={uuid.uuid4()}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="A farshore DNS provider for Azure DNS.")
    parser.add_argument("--subscription", required=True, help="the id of the zone's subscription")
    parser.add_argument("--resource-group", required=True, help="the zone's resource group")
    options = parser.parse_args()
    serve(lambda zone: AzureDns(options.subscription, options.resource_group, zone))
