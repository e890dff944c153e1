"""A failover of 200 streams in three accounts, from the console and by keys alone.

Regions, servers and streams have long names, and consumers lag. There are no gates and no tail mirrors, so each
stream needs a waiver, and the phrase must still be short enough to type. The post-mortem must be as short as for five
streams, and agree with what the test did and found.
"""

import base64
import collections
import contextlib
import glob
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest

from incident import PROGRAM, Screen
from checks import retry
from operator_mode import write_private
from post_mortem import SAMPLE_S, PostMortem, fill_column, range_of
from servers import server_version
from testbed import Testbed

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration" / "keep_names"))

from deployment import Deployment  # noqa: E402
from matrix_client import Connection  # noqa: E402

PRIMARY, STANDBY = "aws-eu-central-1-prod", "aws-eu-west-1-prod"
TEAMS = (("CUSTOMER_PLATFORM_PROD", "customer-identity-verification"), ("CUSTOMER_PLATFORM_PROD", "customer-identity-onboarding"),
         ("PAYMENTS_PROD", "payments-settlement-clearing"), ("PAYMENTS_PROD", "payments-fraud-screening"),
         ("LOGISTICS_PROD", "logistics-carrier-integration"))
ACCOUNTS = tuple(dict(TEAMS))
Stream = collections.namedtuple("Stream", "account name")
STREAMS = [Stream(account, f"{team}-{kind}-{country}-v{version}") for (account, team), kind, country, version in itertools.product(
    TEAMS, ("events", "commands", "audit", "deadletter"), ("de", "es", "nl", "fr", "uk"), (1, 2))]
MESSAGES = 4  # in each stream
ACKED = {"ledger-projection-writer": MESSAGES, "data-warehouse-exporter": 1, "notification-dispatcher": 0}  # by each consumer
CONSUMED = STREAMS[::8]  # the streams that have those consumers
PHRASE_MOST = 80


def bodies_of(stream):
    return [f"{stream.name} {number}" for number in range(MESSAGES)]


class Site(Deployment):
    """One server in each region. Of Deployment it uses only the methods that run farshore, since those have no fixed regions."""

    def __init__(self):
        Testbed.__init__(self, {PRIMARY: 1, STANDBY: 1, "arbiter": 1}, accounts=ACCOUNTS)
        self.program, self.children = PROGRAM, []
        system, apps = {"creds_file": self.accounts["SYS"].creds}, [{"creds_file": self.accounts[name].creds} for name in ACCOUNTS]
        self.config = write_private(os.path.join(self.dir, "farshore.yaml"), json.dumps({
            "version": 1, "verdict": {"hold": "4s", "clear": "4s"}, "failover": {"keep_names": True},
            "nats": {"tls": {"ca": self.ca}, "view": system, "observe": apps, "operator": {"sys": system, "app": apps}},
            "regions": [{"name": region, "role": role, "nats": {"urls": self.urls(region)}}
                        for region, role in zip(self.regions, ("primary", "standby", "arbiter"), strict=True)]}))


class Large(unittest.TestCase):
    def setUp(self):
        if not all(map(shutil.which, ("tmux", "zstd"))) or server_version() < (2, 12):
            print("SKIPPED ALL: needs tmux, zstd and nats-server 2.12")
            self.skipTest("needs tmux, zstd and nats-server 2.12")
        self.site = self.enterContext(Site())

    def connect(self, region):
        return {account: self.enterContext(contextlib.closing(Connection(self.site.client(account, region)))) for account in ACCOUNTS}

    def create_streams(self):
        links = self.connect(PRIMARY)
        for stream in STREAMS:
            link = links[stream.account]
            link.api("STREAM.CREATE." + stream.name, {"name": stream.name, "subjects": [stream.name], "placement": {"cluster": PRIMARY}})
            for body in bodies_of(stream):
                self.assertIn("seq", link.request(stream.name, body))
            for name, acked in ACKED.items() if stream in CONSUMED else ():
                info = link.api(f"CONSUMER.DURABLE.CREATE.{stream.name}.{name}",
                                {"stream_name": stream.name, "config": {"durable_name": name, "ack_policy": "explicit"}})
                self.assertEqual(len(link.consume(info, acked, acked)), acked)

    def protect_streams(self):
        site, links = self.site, self.connect(STANDBY)
        retry("setup", lambda: site.farshore("setup", "--mirrors", "--yes").returncode == 0, 300)
        site.start_observer()
        for stream in STREAMS:
            retry(f"the mirror of {stream.name}", lambda stream=stream:
                  links[stream.account].api(f"STREAM.INFO.{stream.name}_MIRROR")["state"]["messages"] == MESSAGES)
        site.wait_until_saved()

    def fail_over(self, console):
        """Returns the times before and after the kill, at the verdict, and before and after the run."""
        console.wait(r"all 3 regions are OK for (?!00:0[0-5])", 60)  # enough samples for the loss
        times = [time.time()]
        self.site.kill(PRIMARY)
        times.append(time.time())
        console.wait(r"NEXT +\[n\] fail over", 60)
        times.append(time.time())
        console.press("n")
        console.wait("ARM this console")
        console.type("INC-1")
        console.press("Enter")
        phrase = console.read_phrase(f"failover {STANDBY} {len(STREAMS)}")
        self.assertIn("unrecoverable", phrase)
        self.assertLessEqual(len(phrase), PHRASE_MOST, phrase)
        console.type(phrase)
        console.wait("TAB, then ENTER")
        fill_column(times[-1], column_s=2)  # in which no writes are accepted
        times.append(time.time())
        console.press("Tab", "Enter")
        self.assertEqual(console.wait_for_end("failover", 300), "DONE", console.text())
        console.wait(f"Outcome +{len(STREAMS)} streams failed over")
        return *times, time.time()

    def expect_undisturbed(self, console):
        """The recording has every verdict and every message of the bottom line, however briefly it was shown. Returns its path."""
        console.press("q")
        retry("the console's end", lambda: not console.text())
        (recording,) = glob.glob(os.path.join(self.site.dir, "console", "farshore", "recordings", "*.frec"))
        text = subprocess.run(["zstd", "-dcq", recording], capture_output=True, text=True, check=True).stdout
        self.assertIn('"after":"DOWN"', text)
        self.assertIn('"type":"screen"', text)
        self.assertEqual(re.findall(r".{0,60}(?:BLIND|paste).{0,60}", text), [])
        return recording

    def expect_true_post_mortem(self, recording, times, stages, outcome):
        """expect_moved() has found every message, so the loss must include 0."""
        alive, dead, declared, confirmed, done = times
        review = PostMortem(self, PROGRAM, recording)
        review.expect_short()
        self.assertLess(sum(stream.name in review.text for stream in STREAMS), len(STREAMS) / 4, review.text)
        review.expect_times({"outage": (alive - SAMPLE_S, dead + SAMPLE_S), "detected": (alive, declared), "failover": (confirmed, done)},
                            stages)
        review.expect_write_outage((alive, dead), (confirmed, done), done)
        review.expect_row(PRIMARY, 0, alive, r"[^#]*-")
        review.expect_row(PRIMARY, declared, done, r"[#A-Z]+")
        review.expect_row(STANDBY, 0, done, r"[^#]*-[^#]*")
        review.expect_row("writes", declared, confirmed, r"[_?]+")
        lost = range_of(re.search(r"([\d,-]+)[ │\n]+messages[ │\n]+lost", outcome)[1])
        self.assertEqual(review.net_loss(), {"stranded": lost, "recovered": (0, 0), "not_needed": (0, 0), "lost": (0, lost[1])})

    def expect_moved(self, link, stream):
        info = link.api("STREAM.INFO." + stream.name)
        self.assertEqual((info["cluster"]["name"], info["config"].get("mirror")), (STANDBY, None), stream)
        sequences = [*range(1, MESSAGES), info["state"]["last_seq"]]  # the newest message ends the gap
        stored = [link.api("STREAM.MSG.GET." + stream.name, {"seq": seq})["message"]["data"] for seq in sequences]
        self.assertEqual([base64.b64decode(data).decode() for data in stored], bodies_of(stream))
        self.assertEqual(info["state"]["messages"], MESSAGES, stream)
        ack = link.request(stream.name, "after the failover")
        self.assertEqual(ack.get("stream"), stream.name, ack)
        for name, acked in ACKED.items() if stream in CONSUMED else ():
            due = [*sequences[acked:], ack["seq"]]
            self.assertEqual(link.consume(link.api(f"CONSUMER.INFO.{stream.name}.{name}"), len(due), 0), due, (stream, name))

    def test_200_streams_fail_over_by_keys_alone(self):
        self.create_streams()
        self.protect_streams()
        console = Screen(self.site.dir, "console", "--config", self.site.config, size=(120, 36))
        self.addCleanup(console.tmux, "kill-server")
        times = self.fail_over(console)
        outcome = console.text().partition("Outcome")[2]
        console.press("Escape")
        stages = console.wait(r"detected \d+:\d\d +failover \d+:\d\d")[0]
        recording = self.expect_undisturbed(console)
        links = self.connect(STANDBY)
        for stream in STREAMS:
            self.expect_moved(links[stream.account], stream)
        self.expect_true_post_mortem(recording, times, stages, outcome)


if __name__ == "__main__":
    unittest.main()
