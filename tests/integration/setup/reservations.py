"""farshore sums the reservations of streams with mixed replicas as the servers do, to the byte.

Usage: reservations.py FARSHORE
"""
import json
import re
import sys

from checks import check
from testbed import ACCOUNTS, Testbed

MIB = 1 << 20
LIMIT = 200 * MIB
MIRRORED = 40 * MIB
INSUFFICIENT_STORAGE = 10047


def try_to_reserve(client, max_bytes):
    """The servers' error code for a stream with one replica, or None."""
    config = {"name": "REST", "max_bytes": max_bytes, "placement": {"cluster": "west"}}
    return client.request("$JS.API.STREAM.CREATE.REST", config).get("error", {}).get("err_code")


with Testbed.blank(sys.argv[1]) as site:
    limited = ACCOUNTS.replace("APP {jetstream: enabled", f"APP {{jetstream: {{max_file: {LIMIT}}}")
    east, west = site.standard({"east": 1, "west": 3}, accounts=limited)
    site.mirrored("ORDERS", max_bytes=MIRRORED, mirror={"max_bytes": MIRRORED})
    west.add("THREE", "west", num_replicas=3, max_bytes=25 * MIB)
    west.add("TWO", "west", num_replicas=2, max_bytes=10 * MIB)
    report = json.dumps(site.checks()["limits"])
    stated = re.search(r"would reserve ([\d.]+) ?MiB", report)
    check("check says that a second stream like the mirror does not fit", stated, report)
    left = LIMIT - (int(float(stated[1]) * MIB) - MIRRORED)
    check(f"the servers refuse one byte more than {left}", try_to_reserve(west, left + 1) == INSUFFICIENT_STORAGE, report)
    check(f"the servers accept {left} bytes", try_to_reserve(west, left) is None, report)
