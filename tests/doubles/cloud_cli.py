"""Stand-ins for `gcloud dns record-sets` and `az rest`, with the DNS API behind each of them.

usage: cloud_cli.py STATE_FILE gcloud|az ARGUMENT...

They accept only the commands and flags that they know. The project or subscription selects the login: "wrong" may do
nothing, and "reader" may only read. As in the services, Cloud DNS applies a change only if each deletion matches
exactly and no addition exists, and Azure DNS replaces a record set whole and honours If-Match and If-None-Match.
"""
import argparse
import http
import json
import os
import re
import sys
from typing import Any

from zone_file import Json, State, opened

ZONE = "example.org"
GOOGLE_STATUS = {403: "PERMISSION_DENIED", 404: "NOT_FOUND", 409: "ALREADY_EXISTS", 412: "FAILED_PRECONDITION"}
AZURE_FIELDS = {"A": ("ARecords", "ipv4Address"), "AAAA": ("AAAARecords", "ipv6Address")}
AZURE_PAGE = 3
AZURE_URL = (r"(?:https://management\.azure\.com)?(/subscriptions/([^/]+)/resourceGroups/dns/providers/Microsoft\.Network/dnsZones/([^/]+))"
             r"/(?:recordsets|(A|AAAA|CNAME)/([^/?]+))\?api-version=2018-05-01(?:&\$skipToken=(\d+))?")


class ApiError(Exception):
    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


def admit(state: State, login: str, has_zone: bool, is_write: bool) -> None:
    state.requests += 1
    if login == "wrong" or (login == "reader" and is_write):
        raise ApiError(403, "Forbidden")
    if not has_zone:
        raise ApiError(404, "The zone does not exist.")
    if state.take("throttle"):
        raise ApiError(429, "Too many requests.")
    if is_write:
        state.begin_write()
        if state.take("5xx"):
            raise ApiError(503, "The service is unavailable.")


# ---- Google Cloud DNS ----

def google_list(state: State, project: str, zone: str) -> list[Json]:
    admit(state, project, zone == "example", False)
    return [{"kind": "dns#resourceRecordSet", "name": key.split()[0], "type": key.split()[1], "ttl": one["ttl"],
             **({"routingPolicy": one["steering"]} if "steering" in one else {"rrdatas": one["values"]})}
            for key, one in state.records.items()]


def google_change(state: State, project: str, zone: str, deletions: list[Json], additions: list[Json]) -> Json:
    admit(state, project, zone == "example", True)
    left = dict(state.records)
    for index, one in enumerate(deletions):
        found = left.pop(f"{one['name']} {one['type']}", None)
        if found is None:
            raise ApiError(404, f"The 'entity.change.deletions[{index}]' resource named '{one['name']}' does not exist.")
        if (found["ttl"], sorted(found["values"])) != (one["ttl"], sorted(one["rrdatas"])):
            raise ApiError(412, f"Precondition not met for 'entity.change.deletions[{index}]'")
    for index, one in enumerate(additions):
        if f"{one['name']} {one['type']}" in left:
            raise ApiError(409, f"The resource 'entity.change.additions[{index}]' named '{one['name']}' already exists")
        if one["type"] == "CNAME" and not one["rrdatas"][0].endswith("."):
            raise ApiError(400, f"Invalid value for 'entity.change.additions[{index}].rrdata[0]'")
    state.records = left
    for one in additions:
        state.put(one["name"], one["type"], one["ttl"], one["rrdatas"])
    return {"id": str(state.version), "status": "pending", "additions": additions, "deletions": deletions}


def gcloud(state: State, argv: list[str]) -> Any:
    parser = argparse.ArgumentParser(prog="gcloud", allow_abbrev=False)
    parser.add_argument("command", nargs="+")
    for flag in ("--zone", "--project"):
        parser.add_argument(flag, required=True)
    parser.add_argument("--format", required=True, choices=["json"])
    parser.add_argument("--quiet", action="store_true")
    parser.add_argument("--transaction-file", default="transaction.yaml")
    options = parser.parse_args(argv)
    command = ".".join(["gcloud", *options.command])
    try:
        if command == "gcloud.dns.record-sets.list":
            return google_list(state, options.project, options.zone)
        if command != "gcloud.dns.record-sets.transaction.execute":
            parser.error(f"invalid command {command}")
        with open(options.transaction_file, encoding="utf-8") as file:
            change = json.load(file)
        for _ in range(2 if state.take("resent") else 1):
            done = google_change(state, options.project, options.zone, change["deletions"], change["additions"])
        if state.take("lost"):
            sys.exit("ERROR: gcloud crashed (ConnectionError): Connection aborted.")
        os.remove(options.transaction_file)
        return [done]
    except ApiError as error:
        if error.status == 429:  # It has retried for a while, and prints the last response.
            sys.exit(f"ERROR: ({command}) HttpError accessing <URL>: response: <{{'status': 429}}>, content <{error}>")
        label = GOOGLE_STATUS[error.status] if state.faults.get("status_names") else f"HTTPError {error.status}"
        sys.exit(f"ERROR: ({command}) {label}: {error}")


# ---- Azure DNS ----

def azure_set(key: str, record: Json) -> Json:
    name, kind = key.split()
    properties = {"fqdn": name, "TTL": record["ttl"], "targetResource": record.get("steering", {}), "provisioningState": "Succeeded"}
    if record.get("metadata"):
        properties["metadata"] = record["metadata"]
    if kind in AZURE_FIELDS:
        properties[AZURE_FIELDS[kind][0]] = [{AZURE_FIELDS[kind][1]: value} for value in record["values"]]
    elif kind == "CNAME":
        properties["CNAMERecord"] = {"cname": record["values"][0]}
    return {"name": name.removesuffix(f"{ZONE}.").rstrip(".") or "@", "type": f"Microsoft.Network/dnszones/{kind}",
            "etag": record["etag"], "properties": properties}


def azure_request(state: State, method: str, url: str, headers: dict[str, str], body: str) -> Json:
    match = re.fullmatch(AZURE_URL, url)
    if match is None or (method == "put") != bool(match[4]):
        raise ApiError(400, "The request is invalid.")
    path, subscription, zone, kind, relative, skip = match.groups()
    admit(state, subscription, zone == ZONE, method == "put")
    if method == "get":
        end = int(skip or 0) + AZURE_PAGE
        page: Json = {"value": [azure_set(*item) for item in state.records.items()][end - AZURE_PAGE:end]}
        if end < len(state.records):
            page["nextLink"] = f"https://management.azure.com{path}/recordsets?api-version=2018-05-01&$skipToken={end}"
        return page
    name = f"{ZONE}." if relative == "@" else f"{relative}.{ZONE}."
    etag = state.records.get(f"{name} {kind}", {}).get("etag")
    if headers.get("If-Match", etag) != etag or (headers.get("If-None-Match") == "*" and etag):
        raise ApiError(412, f"The record set {relative} has been modified (etag mismatch).")
    properties = json.loads(body)["properties"]
    values = ([properties["CNAMERecord"]["cname"]] if kind == "CNAME"
              else [one[AZURE_FIELDS[kind][1]] for one in properties[AZURE_FIELDS[kind][0]]])
    state.put(name, kind, properties["TTL"], values, **{key: properties[key] for key in ("metadata",) if key in properties})
    return azure_set(f"{name} {kind}", state.records[f"{name} {kind}"])


def az(state: State, argv: list[str]) -> Any:
    parser = argparse.ArgumentParser(prog="az", allow_abbrev=False)
    parser.add_argument("command", choices=["rest"])
    parser.add_argument("--method", choices=["get", "put"], default="get")
    parser.add_argument("--url", required=True)
    parser.add_argument("--headers", nargs="+", default=[])
    parser.add_argument("--body", default="")
    parser.add_argument("--output", required=True, choices=["json"])
    parser.add_argument("--only-show-errors", action="store_true")
    options = parser.parse_args(argv)
    try:
        for _ in range(2 if options.method == "put" and state.take("resent") else 1):
            done = azure_request(state, options.method, options.url, dict(one.split("=", 1) for one in options.headers), options.body)
    except ApiError as error:
        sys.exit(f"ERROR: {http.HTTPStatus(error.status).phrase}({json.dumps({'message': str(error)})})")
    if options.method == "put" and state.take("lost"):
        sys.exit("ERROR: ('Connection aborted.', RemoteDisconnected('Remote end closed connection without response'))")
    return done


if __name__ == "__main__":
    with opened(sys.argv[1]) as zone_state:
        print(json.dumps({"gcloud": gcloud, "az": az}[sys.argv[2]](zone_state, sys.argv[3:]), indent=2))
