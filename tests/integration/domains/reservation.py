#!/usr/bin/env python3
"""A stream reserves 70 % of a server's store, and so does its mirror, which has another name. The failover copies it to keep the name.

Usage: reservation.py FARSHORE
"""
import sys

from leaf_deployment import Domains, require_domains  # isort: skip (it puts keep_names on the path)

from checks import check
from guards import AFTER_LOSS

MAX_BYTES = 2800 << 20  # of 4 GiB

if __name__ == "__main__":
    require_domains()
    with Domains(sys.argv[1], hub="west", suffix="_MIRROR", origins={"LARGE": {"subjects": ["large.>"], "max_bytes": MAX_BYTES}}) as site:
        site.publish("large.a", [1, 2], "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        site.lose("east")
        site.finish("failover", waive=["G60"], retry_on=AFTER_LOSS)
        check("the stream has its name, messages and max_bytes",
              (site.info("LARGE")["config"]["max_bytes"], site.payloads("LARGE")) == (MAX_BYTES, ["1", "2"]), site.info("LARGE"))
        check("its mirror is deleted", "LARGE_MIRROR" not in site.names(), site.names())
