"""Rows of a test in real labs: each with each server, and what has failed at the end.

A test that has rows calls main(). FARSHORE_TEST_CUT=full plays every row with every server, else the newest one
plays those of the fast cut.
"""
import argparse
import concurrent.futures
import os
import sys
import traceback

import parts
from failover_scene import Failure, Lab, Scene
from labs import CUT, Say, nats_servers

IS_FULL = CUT == "full"


def version(server):
    return tuple(int(part) for part in os.path.basename(server).rsplit("-", 1)[1].split("."))


class Play:
    def __init__(self, options, rows, at_once):
        self.options, self.rows, self.at_once, self.failed = options, rows, at_once, []

    def one(self, job):
        server, (name, words, has_observer, play, _, *has_dns) = job
        say = Say("%s %s" % (name, ".".join(str(part) for part in version(server))))
        try:
            with Lab(self.options.farshore, server, say, "--no-gate", *words, has_observer=has_observer,
                     has_dns=any(has_dns)) as lab, \
                    Scene(self.options.farshore, self.options.stop_at, version(server), lab, say) as scene:
                play(scene)
        except Failure as failure:
            say("FAIL", failure)
            self.failed.append(say.name)
        except Exception:  # pylint: disable=broad-except # a broken row must not hide the others
            say("FAIL", traceback.format_exc())
            self.failed.append(say.name)

    def jobs(self):
        for server in nats_servers() if IS_FULL else nats_servers()[-1:]:
            for row in self.rows:
                if row[0] in self.options.rows if self.options.rows else row[4] or IS_FULL:
                    yield server, row

    def all(self):
        with concurrent.futures.ThreadPoolExecutor(self.at_once) as pool:
            count = len(list(pool.map(self.one, parts.select(self.jobs(), lambda server, row: (row[0], server)))))
        print("%d rows, failed: %s" % (count, ", ".join(self.failed) or "none"))
        return count > 0 and not self.failed


def main(rows, at_once):
    """rows: name, options of its lab, has it an observer, what is done, is it in the fast cut; has it DNS (no)."""
    parser = argparse.ArgumentParser()
    parser.add_argument("farshore")
    parser.add_argument("stop_at")
    parser.add_argument("--rows", type=lambda text: set(text.split(",")))
    options = parser.parse_args()
    options.farshore = os.path.abspath(options.farshore)
    options.stop_at = os.path.abspath(options.stop_at)
    sys.exit(0 if Play(options, rows, at_once).all() else 1)
