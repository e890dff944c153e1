#!/usr/bin/env python3
"""A farshore DNS provider for Google Cloud DNS, through gcloud. Keep farshore_exec.py beside it.

    - {name: main, type: exec, zone: MANAGED_ZONE_NAME, command: [./google_cloud_dns.py, --project=PROJECT]}

Its arguments are passed on to gcloud. A change is one transaction that deletes exactly what was read, so Cloud DNS
rejects it after a concurrent change. Records with a routing policy are not supported.
"""
import json
import pathlib
import sys
import tempfile
from typing import Any

from farshore_exec import Change, Json, Key, RecordSet, Zone, run_cli, serve

RESULTS = {  # gcloud prints the HTTP status code, or the name of the status if the API gives one.
    r"HTTPError (409|412)|ALREADY_EXISTS|FAILED_PRECONDITION: Precondition not met": "stale",
    r"(HTTPError 404|NOT_FOUND).*entity\.change": "stale",
    r"(HTTPError|'status':) '?429|RESOURCE_EXHAUSTED": "throttled",
    r"HTTPError 40[13]|does not have permission|PERMISSION_DENIED|UNAUTHENTICATED|gcloud auth login": "denied",
    r"HTTPError 404|NOT_FOUND": "not_found",
    r"HTTPError 400|INVALID_ARGUMENT": "refused",
}


def rrset(key: Key, ttl_s: int, values: list[str]) -> Json:
    return {"name": key[0], "type": key[1], "ttl": ttl_s, "rrdatas": values}


class CloudDns(Zone):
    def __init__(self, zone: str) -> None:
        self.zone = zone

    def gcloud(self, *words: str) -> Any:
        return run_cli(["gcloud", "dns", "record-sets", *words, f"--zone={self.zone}", "--format=json", "--quiet", *sys.argv[1:]], RESULTS)

    def execute(self, deletions: list[Json], additions: list[Json]) -> None:
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "transaction.yaml")  # JSON is valid YAML.
            path.write_text(json.dumps({"deletions": deletions, "additions": additions}), encoding="utf-8")
            self.gcloud("transaction", "execute", f"--transaction-file={path}")

    def fetch(self) -> dict[Key, RecordSet]:
        return {(one["name"].lower(), one["type"]):
                RecordSet(one.get("ttl", 0), one.get("rrdatas", []), one, "has a routing policy" if "routingPolicy" in one else "")
                for one in self.gcloud("list")}

    def write(self, changes: list[Change]) -> None:
        self.execute([rrset(one.key, one.current.ttl_s, one.current.values) for one in changes if one.current.values],
                     [rrset(one.key, one.ttl_s, one.values) for one in changes])

    def write_mismatched(self, change: Change) -> None:
        # A deletion must match in TTL and values. No record has a TTL of 68 years.
        current = change.current
        self.execute([rrset(change.key, 2**31 - 1, current.values)], [rrset(change.key, current.ttl_s, current.values)])


if __name__ == "__main__":
    serve(CloudDns)
