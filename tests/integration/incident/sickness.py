"""A primary that is sick but alive.

With two dead servers, an evacuation takes the place of the failover. The other sicknesses are handled, healed and audited before the crash.
"""
import os
import random
import subprocess
import sys
import time

from checks import check, has_strace
from mesh import MeshSite
from on_call import HOME
from servers import die_with_parent
from sites import GatewayRelay, GatewaySite
from stories import PATIENCE_S, Story

SLOW_WRITE_MS = 400
LOSS, LOSSY_S = 0.3, 40
RTO_S, RTO_MOST_S = 0.2, 3.2
MOVES = ("failover", "evacuate", "fence", "flip")


class LossyRelay(GatewayRelay):
    """A relay cannot lose a packet, so it holds the connection for as long as TCP would take to send the packet again."""

    loss = 0

    def receive(self, source):
        data, timeout_s = super().receive(source), RTO_S
        while random.random() < self.loss:
            time.sleep(timeout_s)
            timeout_s = min(2 * timeout_s, RTO_MOST_S)
        return data


class LossySite(GatewaySite):
    relay_class = LossyRelay

    def set_loss(self, share):
        self.note(f"the gateways from east lose {share:.0%} of their packets")
        for relay in self.relays.values():
            relay.loss = share


class ApiSite(GatewaySite):
    """The API of east outlives the crash of its NATS servers, and responds with 503."""

    def __init__(self, *arguments, **options):
        from public_api import PublicApi  # only this site needs the DNS servers
        self.public = PublicApi()
        super().__init__(*arguments, **options)

    def __exit__(self, kind, value, trace):
        with self.public:
            super().__exit__(kind, value, trace)

    def adapt_settings(self, settings):
        return {**super().adapt_settings(settings), **self.public.settings(settings["regions"])}

    def set_api(self, status):
        self.note(f"the API of east responds with {status}")
        self.public.statuses["east"] = status

    def crash(self):
        self.set_api(503)
        super().crash()

    def return_primary(self, before_removed=None):
        super().return_primary(before_removed)
        self.set_api(200)


class EvacuatedSite(GatewaySite):
    """The applications of east stay connected to its last server."""

    def crash(self):
        self.kills.append(time.time())
        for name in self.regions["east"][1:]:
            self.power_off(name)

    def start_applications(self, *places):
        if not self.workload.names("service-east"):
            super().start_applications(*places)


class EvacuatedMeshSite(EvacuatedSite, MeshSite):
    pass


class EvacuationStory(Story):
    leaving_verb = "evacuate"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.responder.waivers.add("G25")  # the last server has only followers of the consumers, as after a partial crash

    def with_meta_leader(self, action):
        """Four of six servers still have a quorum."""
        self.site.wait_for_meta_leader()
        action()

    def list_removable(self):
        return []


class RecoveryStory(Story):
    """Before the first crash, suffer() has the sickness, and heals it."""

    def fail_over(self):
        if not self.earlier:
            with self.site.disturbed():
                self.suffer()
                self.responder.follow(HOME, after=["the return"])
            self.check("after the sickness", "east")
            self.settle()
        super().fail_over()

    def take(self, verb):
        """NEXT must recommend the verb, and nothing else that moves streams or clients."""
        self.responder.causes = ["the return"]  # the sick server comes and goes
        for _ in range(5):
            status = self.responder.expect(f"the verb {verb}", lambda status: self.find_verb(status) in (verb, *MOVES))
            check(f"NEXT recommends {verb}", self.find_verb(status) == verb, status["next"])
            if self.responder.paste(status["next"]["command"]):
                return
        sys.exit(f"{verb} was refused five times")

    @staticmethod
    def find_verb(status):
        return (status["next"]["command"] or "").partition(" plan ")[2].partition(" ")[0]

    def expect_working(self, stuck=()):
        """Except for the streams that are stuck on the sick server."""
        since = time.time()
        while ((idle := [line for line in self.workload.idle(since) if line.partition(":")[0] not in stuck])
               and time.time() < since + PATIENCE_S):
            self.site.pause(0.5)
        check("the applications work while east is still sick", not idle, idle)


class SlowDiskStory(RecoveryStory):
    def suffer(self):
        site = self.site
        if not has_strace():
            print("a slow disk needs strace: skipped")
            sys.exit(77)
        slow = site.info("ORDERS")["cluster"]["leader"]
        stuck = site.list_sole_streams("east")[slow]  # a stream with one replica has no other leader, as the plan says
        site.note(f"each write of {slow} takes {SLOW_WRITE_MS} ms")
        tracer = subprocess.Popen(["strace", "-fqq", "-o" + os.devnull, "-esignal=none", "-etrace=pwrite64",
                                   f"-einject=pwrite64:delay_exit={SLOW_WRITE_MS}ms", f"-p{site.running[slow].pid}"],
                                  preexec_fn=die_with_parent)
        site.children.append(tracer)
        self.take("relieve")
        check("ORDERS has another leader", site.info("ORDERS")["cluster"]["leader"] != slow)
        self.expect_working(stuck)
        tracer.kill()
        tracer.wait()


class DeadApiStory(RecoveryStory):
    def suffer(self):
        self.responder.waivers.update(("G29", "G13"))  # clients in the standby, and their way back
        self.site.set_api(503)
        self.take("flip")
        check("DNS points to west", self.site.public.points_to("west"))
        self.expect_working()
        self.site.set_api(200)
        self.take("flip")
        check("DNS points to east again", self.site.public.points_to("east"))
        self.responder.waivers.discard("G29")


class LossyLinkStory(RecoveryStory):
    def suffer(self):
        self.site.set_loss(LOSS)
        until = time.monotonic() + LOSSY_S
        while time.monotonic() < until:
            status = self.responder.machine.status()
            if self.find_verb(status) in MOVES:
                sys.exit(f"no move helps against a lossy link, but NEXT is: {status['next']}")
            self.site.pause(2)
        self.site.set_loss(0)


SICK_REGIONS = {"two_dead": (EvacuatedSite, EvacuationStory), "slow_disk": (GatewaySite, SlowDiskStory),
                "dead_api": (ApiSite, DeadApiStory), "lossy_link": (LossySite, LossyLinkStory)}
