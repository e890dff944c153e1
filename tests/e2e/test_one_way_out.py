"""A failover by keys on two regions of three, with 30 streams in three accounts, of which one is too large and one has no mirror.

The operator presses only NEXT's key and the keys that a form recommends, and types only the phrases that it shows. From DOWN until
every other stream accepts writes and DNS has moved, that takes at most 100 keys, and the forms and NEXT have at most 400 words.
FARSHORE_TEST_SCREENS=1 prints the screens.
"""

import json
import re
import shutil
import time
import unittest

import dns_servers
import incident
import parts
from checks import retry
from servers import server_version
from testbed import Testbed

KEYS_MOST, WORDS_MOST, STOPPED_WORDS_MOST = 100, 400, 120
MIB = 1 << 20
USAGE_SECONDS = 13  # the servers exchange an account's usage within 2 s, and the observer polls it every 10 s
ACCOUNTS = {"SHOP": {}, "BILLING": {}, "ANALYTICS": {"disk_storage": 240 * MIB}}
LARGE, UNMIRRORED = ("ANALYTICS", "CLICKS"), ("SHOP", "PROMOS")
STREAMS = [(account, f"{account[0]}{number}") for account in ACCOUNTS for number in range(10)][1:-1] + [LARGE, UNMIRRORED]
NAME, ADDRESSES = "nats.corp.test.", {"east": ["192.0.2.20"], "west": ["198.51.100.20"]}
FORM = r"(?s)┌─ {}.*?┘"


def count_words(text):
    return sum(bool(re.search(r"\w", word)) for word in text.split())


class Operator:
    """Counts the keys that are pressed, and the words that are read."""

    def __init__(self, screen):
        self.screen, self.keys, self.words = screen, 0, 0

    def read(self, pattern, limit_s=60):
        text = self.screen.wait(pattern, limit_s).group()
        self.words += count_words(text)
        return text

    def press(self, *keys):
        self.keys += len(keys)
        self.screen.press(*keys)

    def type(self, text):
        self.keys += len(text)
        self.screen.submit(text)

    def arm(self):
        self.press("n")
        self.read(FORM.format("ARM this console"))
        self.type("INC1")
        self.press("Enter")

    def read_plan(self):
        """Returns the phrase."""
        self.read(FORM.format("FAILOVER.*type the phrase first"))
        return self.screen.read_phrase("failover west ")

    def confirm(self, phrase):
        self.type(phrase)
        self.press("Tab", "Enter")


class OneWayOut(unittest.TestCase):
    def setUp(self):
        if shutil.which("tmux") is None or server_version() < (2, 15):
            parts.skip("it needs tmux, and nats-server 2.15 for the rescue")
        self.bind = self.enterContext(dns_servers.Bind())
        self.site = site = self.enterContext(Testbed({"east": 3, "west": 3}, accounts=ACCOUNTS, farshore=incident.PROGRAM))
        own = [f"127.0.0.1:{self.bind.port}"]
        provider = {"name": "main", "type": "rfc2136", "url": "dns://" + own[0], "zone": dns_servers.ZONE, "servers": own,
                    "key_name": dns_servers.TSIG_NAME, "key_file": self.bind.tsig_file}
        record = {"name": NAME, "type": "A", "provider": "main", "targets": ADDRESSES}
        site.configure(verdict={"hold": "45s" if "hold" in self.id() else "15s", "clear": "4s"}, failover={"keep_names": True},
                       dns={"resolvers": own, "providers": [provider], "records": [record]})
        for account, stream in STREAMS:
            if (account, stream) != UNMIRRORED:
                self.add(account, stream)
        done = site.farshore("setup", "--yes", "--mirrors")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.add(*UNMIRRORED)
        site.add_stream("ANALYTICS", "west", "LOCAL", subjects=["local"])
        site.spawn("observe")
        self.console = incident.Screen(site.dir, "console", "--config", site.config, env=site.env)
        self.addCleanup(self.console.tmux, "kill-server")
        self.operator = Operator(self.console)

    def add(self, account, stream):
        self.site.add_stream(account, "east", stream, subjects=[stream.lower()])
        retry("a first message", lambda: self.accepts(account, stream, "east"))

    def accepts(self, account, stream, region="west"):
        with self.site.client(account, region) as client:
            return "seq" in (reply := client.request(stream.lower(), {}) or {}) and "error" not in reply

    def fill(self, subject, region, mebibytes):
        with self.site.client("ANALYTICS", region) as client:
            for _ in range(4 * mebibytes):
                self.assertNotIn("error", client.request(subject, "x" * (MIB // 4)))

    def lose_primary(self, large_mib):
        """The account's limit counts all three replicas of a stream, of its mirror and of its second copy."""
        self.fill("clicks", "east", large_mib)
        last = self.site.api("ANALYTICS", "east", "STREAM.INFO.CLICKS")["state"]["last_seq"]
        retry("the mirror", lambda: self.site.api("ANALYTICS", "west", "STREAM.INFO.CLICKS_MIRROR")["state"]["last_seq"] >= last)
        time.sleep(USAGE_SECONDS)
        self.site.wait_until_saved("PROMOS")
        self.site.kill("east")

    def wait_for_end(self):
        return self.console.wait(r"┌─ FAILOVER .* (DONE|STOPPED|REFUSED)\b", 180)[1]

    def expect_others_served(self):
        self.assertEqual(self.wait_for_end(), "DONE", self.console.text())
        self.console.wait("(?s)Outcome.*CLICKS.*┘")
        others = [stream for stream in STREAMS if stream not in (LARGE, UNMIRRORED)]
        self.assertEqual([stream for stream in others if not self.accepts(*stream)], [])
        for account, stream in others:
            self.assertEqual(self.site.api(account, "west", "STREAM.INFO." + stream)["cluster"]["name"], "west")
        self.assertIn(ADDRESSES["west"][0], repr(self.bind.ask(NAME)))
        leader = self.site.wait_for_meta_leader()
        self.assertEqual(self.site.monitor(leader, "jsz")["meta_cluster"]["cluster_size"], 5, "no dead server was removed")
        print(json.dumps({"keys": self.operator.keys, "words": self.operator.words}), flush=True)
        self.assertLessEqual(self.operator.keys, KEYS_MOST)
        self.assertLessEqual(self.operator.words, WORDS_MOST)

    def create_unmirrored(self):
        """This second failover fences a stream after a server was removed. The post-mortem names what is still down."""
        self.console.wait(r"NEXT .*PROMOS")
        self.operator.press("n")
        self.operator.confirm(self.operator.read_plan())
        self.assertEqual(self.wait_for_end(), "DONE", self.console.text())
        self.assertTrue(self.accepts(*UNMIRRORED))
        self.console.wait(r"still down: (ANALYTICS/)?CLICKS\b(?!,)")
        retry("the post-mortem", lambda: re.search(r"still accepted no writes: \S*CLICKS\.",
                                                   self.site.farshore("export", "--format", "markdown").stdout), 30)

    def test_known_by_day(self):
        operator = self.operator
        self.lose_primary(large_mib=28)
        operator.read(r"NEXT +\[n\] fail over.*")
        operator.arm()
        stopped = operator.read(FORM.format(r"FAILOVER.*leave\W+(ANALYTICS/)?CLICKS.*\^O"))
        self.assertLess(stopped.index("^O"), (stopped + "^N").index("^N"), stopped)
        operator.press("C-o")
        operator.confirm(operator.read_plan())
        self.expect_others_served()
        self.create_unmirrored()

    def test_full_after_the_plan(self):
        operator = self.operator
        self.lose_primary(large_mib=20)
        operator.read(r"NEXT +\[n\] fail over.*")
        operator.arm()
        phrase = operator.read_plan()
        self.fill("local", "west", 28)
        operator.confirm(phrase)
        self.assertEqual(self.wait_for_end(), "STOPPED", self.console.text())
        stopped = operator.read(FORM.format(r"FAILOVER.*Stream +ANALYTICS/CLICKS *│.* n +plan the rest[^\n]*recommended"))
        self.assertLessEqual(count_words(stopped), STOPPED_WORDS_MOST, stopped)
        self.assertIn("--except ANALYTICS/CLICKS", self.site.json("status")["next"]["command"])
        operator.press("n")
        operator.confirm(operator.read_plan())
        self.expect_others_served()
        self.console.press("Escape")
        self.assertNotIn("STOPPED", "".join(self.console.wait("NEXT .*").string.splitlines()[:4]))
        self.assertNotIn("--resume", self.site.farshore("status").stdout)

    def test_read_during_the_hold(self):
        """The plan can be read, and its streams chosen, while the region is SUSPECT. The phrase counts only once it is DOWN."""
        operator, console = self.operator, self.console
        self.lose_primary(large_mib=28)
        console.wait(r"NEXT +\[n\] wait \d+s, and meanwhile arm")
        operator.arm()
        console.wait(FORM.format(r"FAILOVER.*WAIT.*\^O"))
        operator.press("C-o")
        phrase = console.wait(r"(?s)Type +(failover west 28 [^│\n]*?) *│.*Blocked: east is not DOWN yet")[1]
        console.type(phrase)
        operator.press("Tab", "Enter")
        console.wait(r"(?s)east is SUSPECT.*nothing was done")
        self.assertEqual(console.wait(r"Type +([^│\n]*?) *│(?s:.*)ENTER confirms", 90)[1], phrase)
        operator.press("Enter")
        self.expect_others_served()


if __name__ == "__main__":
    parts.unittest_main(OneWayOut)
