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
from crowd import Crowd
from deployment import ACCOUNT, check, server_version
from guards import AFTER_LOSS

COUNT = 300
WAIVE = ["G4", "G23:*", "G25", "G33"]


def count_requests(site):
    """Fails over. Returns the number of requests that named one of the consumers."""
    site.lose("east")
    spy = site.client(ACCOUNT, "west")
    spy.send("SUB $JS.API.CONSUMER.> 2\r\n")
    site.finish("failover", waive=WAIVE, retry_on=AFTER_LOSS)
    spy.send("PUB $JS.API.CONSUMER.END 0\r\n\r\n")
    count = 0
    while not (line := spy.file.readline()).startswith(b"MSG $JS.API.CONSUMER.END "):
        assert line, "the server has closed the connection"
        count += bool(re.match(rb"MSG \S+\.d\d+ ", line))
    spy.close()
    return count


def names_kept():
    with Crowd(sys.argv[1], COUNT) as site:
        count = count_requests(site)
        if server_version() >= (2, 12):
            check("consumers that come with their stream cost no request", count == 0, count)
        site.check_positions("DEVICES")


def names_not_kept():
    with Crowd(sys.argv[1], COUNT, keeps_names=False) as site:
        count = count_requests(site)
        check("each consumer costs one request", count == COUNT, count)
        site.check_positions("DEVICES_MIRROR")


def stall_before_the_first_step():
    """The run is suspended for as long as a very large plan would keep it busy."""
    with Crowd(sys.argv[1], 3) as site:
        site.lose("east")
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


def main():
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    for part in parts.select([names_kept, names_not_kept, stall_before_the_first_step]):
        part()


main()
