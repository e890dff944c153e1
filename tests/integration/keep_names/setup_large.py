#!/usr/bin/env python3
"""`setup --mirrors` for streams whose mirrors answer direct gets, which a replicated one would do before it has the messages.

Usage: setup_large.py FARSHORE STOP_AT
"""
import signal
import sys

from checks import check
from deployment import ACCOUNT
from on_call import DONE, STREAMS, Hold, Incident, skip_old_servers

COUNT, BYTES = 2000, 60_000


class Site(Incident):
    def adapt_settings(self, settings):
        return {**super().adapt_settings(settings), "copies": {"read_from_mirrors": [ACCOUNT + "/FLAGS", ACCOUNT + "/CACHE"]}}


def hold_setup(site, verb, mirror="CACHE_MIRROR"):
    """Returns the command and its hold, just before it sends that request for the mirror."""
    hold = Hold(site, "mirror.1")
    place = {"FS_STOP_TEXT": f"STREAM.{verb}.{mirror}", "FS_STOP_SKIP": "1" if verb == "CREATE" else "0"}  # the plan has one too
    command = site.machine().start("setup", "--mirrors", "--yes", env={**hold.env, **place})
    check(f"setup sends a STREAM.{verb}", hold.catches(command), command.text)
    return command, hold


def main():
    skip_old_servers()
    with Site(*sys.argv[1:], servers=2, origins={"ORDERS": STREAMS["ORDERS"]}) as site:
        site.add_stream(ACCOUNT, "east", "FLAGS", subjects=["flags.>"], num_replicas=2, allow_direct=True)
        site.fill("flags.{}", 20, 10)
        command, hold = hold_setup(site, "UPDATE", "FLAGS_MIRROR")
        check("a small stream's mirror also begins without a follower", site.info("FLAGS_MIRROR")["config"]["num_replicas"] == 1)
        hold.release()
        check("and gets its replicas", command.wait().code == DONE and site.info("FLAGS_MIRROR")["config"]["num_replicas"] == 2)

        site.add_stream(ACCOUNT, "east", "CACHE", subjects=["cache.>"], num_replicas=2, allow_direct=True)
        site.fill("cache.{}", COUNT, BYTES)
        command, hold = hold_setup(site, "UPDATE")
        info = site.info("CACHE_MIRROR")
        check("the mirror has caught up without a follower",
              info["config"]["num_replicas"] == 1 and info["state"]["messages"] > COUNT * 0.9, info)
        hold.release()
        check("then it gets its replicas", command.wait().code == DONE and site.info("CACHE_MIRROR")["config"]["num_replicas"] == 2)

        site.ask("STREAM.DELETE.CACHE_MIRROR")
        command, hold = hold_setup(site, "CREATE")
        command.process.send_signal(signal.SIGTERM)
        hold.release()
        command.process.wait(120)
        replicas = site.info("CACHE_MIRROR")["config"]["num_replicas"] if "CACHE_MIRROR" in site.names() else 0
        check(f"an interrupted setup leaves a whole mirror or none ({replicas} replicas)", replicas != 1, command.text)


if __name__ == "__main__":
    main()
