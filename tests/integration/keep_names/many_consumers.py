#!/usr/bin/env python3
"""A stream with more consumers than one page of a list fails over with at most one request for each. A run that stalls is not refused.

Usage: many_consumers.py FARSHORE STOP_AT_LIBRARY
"""
import os
import re
import signal
import subprocess
import sys
import time

import parts
from checks import check
from crowd import Crowd, pipeline
from deployment import ACCOUNT
from guards import AFTER_LOSS
from servers import server_version

COUNT = 300
WAIVE = ["G4", "G23:*", "G25", "G33"]


class CrowdWithNamedConsumer(Crowd):
    """`weekly` is not durable, but outlives its client. It has acknowledged one of its two messages."""

    def add_pair(self, name, config, consumers):
        super().add_pair(name, config, consumers)
        self.ask(f"CONSUMER.CREATE.{name}.weekly", {"stream_name": name, "config": {
            "name": "weekly", "ack_policy": "explicit", "filter_subject": "devices.d0", "inactive_threshold": 7 * 86400 * 10**9}}, "east")
        client = self.client(ACCOUNT, "east")
        ((ack, _),) = pipeline(client, [(f"$JS.API.CONSUMER.MSG.NEXT.{name}.weekly", None)])
        pipeline(client, [(ack, None)])
        client.close()


def count_requests(site, fail_over):
    """Returns the number of the run's requests that named one of the consumers, except the pause of the newest message's reader."""
    site.lose("east")
    spy = site.client(ACCOUNT, "west")
    spy.send("SUB $JS.API.CONSUMER.> 2\r\n")
    fail_over(site)
    spy.send("PUB $JS.API.CONSUMER.END 0\r\n\r\n")
    count = 0
    while not (line := spy.file.readline()).startswith(b"MSG $JS.API.CONSUMER.END "):
        assert line, "the server has closed the connection"
        count += bool(re.match(rb"MSG \S+\.d\d+ ", line)) and b".PAUSE.DEVICES.d%d " % (COUNT - 1) not in line
    spy.close()
    return count


def fail_over_with_a_stall(site):
    """Before its first step, the run is suspended for as long as a very large plan would keep it busy."""
    words = site.run_words("failover", site.plan("failover", retry_on=AFTER_LOSS), waive=WAIVE)
    fifo = os.path.join(site.dir, "hold")
    os.mkfifo(fifo)
    hold = {"LD_PRELOAD": sys.argv[2], "FS_STOP_TEXT": '"kind":"begin"', "FS_STOP_WHERE": "behind", "FS_STOP_HOLD": fifo}
    run = subprocess.Popen([site.program, "--config", site.config, *words], env={**site.env, **hold}, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    site.children.append(run)
    with open(fifo, "w", encoding="utf-8"):
        os.unlink(fifo)  # or the watchdog would be held at its own journal
        run.send_signal(signal.SIGSTOP)
        time.sleep(4)
        run.send_signal(signal.SIGCONT)
    output = run.communicate(timeout=120)[0]
    check("the run waits for new samples, and is DONE", run.returncode == 0 and "waiting for new samples" in output, output)


def names_kept():
    with CrowdWithNamedConsumer(sys.argv[1], COUNT) as site:
        count = count_requests(site, fail_over_with_a_stall)
        if server_version() >= (2, 12):
            check("consumers that come with their stream cost no request", count == 0, count)
        site.check_positions("DEVICES")
        weekly = site.ask("CONSUMER.INFO.DEVICES.weekly")
        with site.client(ACCOUNT, "west") as client:
            ((ack, _),) = pipeline(client, [("$JS.API.CONSUMER.MSG.NEXT.DEVICES.weekly", None)])
        check("the named consumer continues at its second message, with its deliver policy",
              (int(ack.split(".")[5]), weekly["config"]["deliver_policy"]) == (COUNT + 1, "all"), (ack, weekly))


def names_not_kept():
    with Crowd(sys.argv[1], COUNT, keeps_names=False) as site:
        count = count_requests(site, lambda site: site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS))
        check("each consumer costs one request", count == COUNT, count)
        site.check_positions("DEVICES_MIRROR")


def main():
    for part in parts.select([names_kept, names_not_kept]):
        if server_version() < (2, 10):
            print("keeping names needs nats-server 2.10: skipped")
            sys.exit(77)
        part()


main()
