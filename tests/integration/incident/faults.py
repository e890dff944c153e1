"""What can go wrong in an incident besides the death of the primary, and how a seed chooses."""
import collections
import dataclasses
import random
import re
import resource
import signal
import sys
import time

from checks import check
from day import pick_day
from on_call import DONE, REFUSED
from starvation import pick_starvation
from tenants import DURING_RUNS, pick_tenants

MINORITY_AWAY_S = 45
CUT_S = 15  # long enough for elections, and too short for the servers to close the connections
LOCK_S = 20  # longer than a dead run keeps the lock

# ---- during a run: each gets the responder, and the run, which is held at a step ----


def killed_run(responder, run):
    run.process.kill()
    responder.site.later(LOCK_S, lambda: None)  # until then, `status` takes the run for alive, and calls no stream UNFINISHED


def lost_machine(responder, run):
    killed_run(responder, run)
    run.wait()
    responder.machine.lose()
    responder.machine = responder.site.machine()


def killed_in_copy(responder, run):
    """The story first lets the run go on until the copy of the step's stream has begun."""
    lost_machine(responder, run)


def frozen_run(responder, run):
    """For longer than its lock lasts, so the run may wake up beside the one that took over."""
    def thaw():
        responder.site.note("the run is thawed")
        run.process.send_signal(signal.SIGCONT)
    run.process.send_signal(signal.SIGSTOP)
    responder.site.later(LOCK_S, thaw)
    responder.machine = responder.site.machine()


def frozen_in_copy(responder, run):
    """As killed_in_copy. The run wakes up once another machine has finished the failover."""
    def thaw():
        if responder.runs[-1] is run or responder.runs[-1].code != DONE:
            responder.site.later(1, thaw)
            return
        run.process.send_signal(signal.SIGCONT)
        claims = re.findall(r"^STOPPED .*(?:ARE DOWN|ARE FAILING|waits for --resume)", run.wait().text, re.MULTILINE)
        check("the thawed run claims nothing about the streams that another run has finished", not claims, run.text)
    run.process.send_signal(signal.SIGSTOP)
    responder.site.later(LOCK_S, thaw)
    responder.machine = responder.site.machine()


def standby_server(responder, _run):
    """The leader of the lock."""
    responder.site.bounce(responder.site.info("KV_FARSHORE_LOCK")["cluster"]["leader"], 6)


def meta_leader(responder, _run):
    responder.site.bounce(responder.site.wait_for_meta_leader(), 6)


def arbiter(responder, _run):
    """With east dead, this costs the meta quorum for longer than a run waits."""
    responder.site.bounce("arbiter-n1", 25)


def second_operator(responder, run):
    rival = responder.site.machine().paste(run.title.partition("$ ")[2]).wait()
    check("the same command is refused on a second machine", rival.code == REFUSED, rival.text)


def region_returns(responder, _run):
    responder.site.return_primary()
    responder.site.later(8, lambda: None)  # until its servers have joined


def server_returns(responder, _run):
    """One dead server of east boots, and the run goes on at once."""
    site = responder.site
    name = random.Random(f"return {site.seed}").choice([name for name in site.regions["east"] if name not in site.running])
    site.note(f"the machine of {name} boots")
    site.muted.clear()
    site.supervisor.boot(name)
    site.later(8, lambda: None)  # until it has joined


def pair_cut(responder, _run):
    """Two running servers lose each other for a while."""
    site = responder.site
    site.cut_pairs([random.Random(f"pair {site.seed}").sample(sorted(site.running), 2)])
    site.later(CUT_S, site.heal_pairs)


def observer_dies(responder, _run):
    responder.site.kill_observer()


RUN_FAULTS = {fault.__name__: fault for fault in (killed_run, lost_machine, killed_in_copy, frozen_run, frozen_in_copy, standby_server,
                                                  meta_leader, arbiter, second_operator, region_returns, server_returns, pair_cut,
                                                  observer_dies)}
RETURNS = ("region_returns", "server_returns")
IN_COPY = ("killed_in_copy", "frozen_in_copy")
SEEDED = ("none", "killed_run", "lost_machine", "frozen_run", "standby_server", "second_operator")  # a seed picks none of the others

Fault = collections.namedtuple("Fault", "moment kind step delay_s")  # see Schedule

# ---- before the outage ----

OLD_LIMIT = 3000  # ORDERS gets about six messages a second, and the day with its audit can last minutes
OBSERVER_DEAD_S = 35


def change_configs_unobserved(site):
    """While the observer is dead, ORDERS gets a higher limit and more messages than the old one, a subject, and a consumer."""
    workload, orders, died = site.workload, site.streams[0], time.monotonic()
    site.kill_observer()
    workload.kill("service", "pod")  # a pod of the old version would undo the change
    if site.info("ORDERS")["state"]["last_seq"] >= OLD_LIMIT:
        sys.exit("ORDERS has reached its limit before the limit was raised")
    orders["config"].update(max_msgs=100 * OLD_LIMIT, subjects=["orders.>", "refunds.>"])
    orders["consumers"].append("auditor")
    workload.deploy("east")
    site.ask("STREAM.UPDATE.ORDERS_MIRROR", {**site.info("ORDERS_MIRROR")["config"], "max_msgs": 100 * OLD_LIMIT})
    site.start_applications()
    workload.run("east", "fill", "ORDERS", str(OLD_LIMIT), "0")
    site.pause(max(0, died + OBSERVER_DEAD_S - time.monotonic()))


# ---- the primary fails in part: each gets the site ----


def minority_dies(site):
    site.bounce(site.info("ORDERS")["cluster"]["leader"], MINORITY_AWAY_S)


def majority_dies(site):
    site.kills.append(time.time())
    for name in site.regions["east"][:2]:
        site.note(f"{name} is killed")
        site.stop(name, signal.SIGKILL)


def disks_fail(site):
    """No file of east's servers may grow, as on a full disk. A real one would need a mount."""
    site.kills.append(time.time())
    site.note("the disks of east refuse writes")
    for name in site.regions["east"]:
        resource.prlimit(site.running[name].pid, resource.RLIMIT_FSIZE, (0, 0))


PARTIAL_FAULTS = {fault.__name__: fault for fault in (minority_dies, majority_dies, disks_fail)}

# ---- the choice ----

WITH_ARBITER, TWO_REGIONS, EXTRA_SERVER = "3+3+1", "3+3", "3+4"
SIZES = {WITH_ARBITER: {"east": 3, "west": 3, "arbiter": 1}, TWO_REGIONS: {"east": 3, "west": 3}, EXTRA_SERVER: {"east": 3, "west": 4}}


@dataclasses.dataclass
class Schedule:
    """Each field can be set on the command line."""
    seed: int
    topology: str  # gateways or domains
    story: str  # outage: fail over, return, reconcile and fail back; switchover: there and back
    meta_leader: str  # its region at the start; west stands in for a missing arbiter
    tail_mirrors: bool
    tail_s: float  # for so long before the crash, nothing is replicated
    dead_observer: bool
    fault: str  # one of RUN_FAULTS, or none
    verb: str  # the fault hits the first run of this verb
    step: str  # at this step; a number from 0 to 1 is a position in the plan
    delay_s: float  # the run goes on for so long first, so that the fault hits it between two lines of its journal
    early_clients: bool  # across domains, the applications reach the standby while it is failed over, and not by the run's step
    partial: str = "none"  # one of PARTIAL_FAULTS, which comes before the crash
    cuts: str = "no"  # pairs of servers that are cut for CUT_S before the outage, as in east-n1/west-n2,east-n1/east-n2; or any
    sick: str = "none"  # one of SICKNESSES, which sickness.py describes
    more_faults: str = "no"  # after `fault`: MOMENT:FAULT:STEP with commas. MOMENT is leaving or homing; a resume counts as a run
    starve: str = "no"  # yes lets the seed choose; or a list with commas, which starvation.py describes
    calm: bool = False  # the applications slow down while no run is under way, which saves CPU time
    pods: bool = True  # without the restarting pods, the incident is a control
    tenants: str = "no"  # yes, the default, lets the seed choose; or a list with commas, which tenants.py describes
    distance: str = "none"  # far puts the regions 80 ms apart and the operators 150 ms away, and narrow adds 100 Mbit/s; or any
    large: bool = False  # adds a stream, a bucket and a work queue of 120 MB each; the faults IN_COPY imply it
    sourcing: bool = False  # adds the streams of workload.SOURCING on nats-server 2.15 and later; half of a super-cluster's crashes do
    fails_back: bool = True  # otherwise the incident ends when NEXT offers the failback, which saves minutes
    day: str = "no"  # yes, the default, lets the seed choose; or a list with commas, which day.py describes
    second: str = "no"  # yes adds a second outage after the first incident, and short ends that before its failback
    gates: bool = True  # without them there are no watchers either, and only tail mirrors save the unreplicated messages
    watchers: bool = True  # without them, the operator exports the gates' folders after a crash, and any other outage must fail
    servers: str = WITH_ARBITER  # of a super-cluster: one of SIZES; any, the default, lets the seed choose
    outage_s: float = 0  # east stays away for so long after the failover, and no operator acts meanwhile
    standby_restart: bool = False  # the machine of a server of west reboots in the middle of that time
    removed_last: bool = False  # the server that was removed from the meta group returns last, after a change of the meta leader
    operator_clock_s: int = 0  # the clock of each operator's machine is fast by so much, or slow if it is negative
    observer_clock_s: int = 0
    outage: str = "crash"  # or one of OUTAGES, in which east stays alive; any lets the seed choose
    # The other fields are for those outages.
    self_fence: bool = False
    encrypted: bool = False  # the stores, with AES if the seed is odd and else with ChaCha
    blocked: str = "outbound"  # in a one_way outage, what east sends; or inbound
    wake: str = "servers_first"  # frozen processes wake in this order; or watchers_first, or mixed
    resets: bool = False  # the connections that were stalled are reset when the network heals, and otherwise deliver their data

    def list_faults(self):
        """Those that hit runs, in order."""
        faults = [Fault("homing" if self.verb == "failback" else "leaving", self.fault, self.step, self.delay_s)] * (self.fault != "none")
        for word in () if self.more_faults == "no" else self.more_faults.split(","):
            faults.append(Fault(*(*word.split(":", 2), "", "")[:3], 0))
        for fault in faults:
            if fault.moment not in DURING_RUNS or fault.kind not in RUN_FAULTS or not fault.step:
                sys.exit(f"{fault} needs one of the moments {DURING_RUNS}, one of the faults {list(RUN_FAULTS)}, and a step")
        return faults

    def can_save_memory(self):
        """Whether a stream in memory must lose nothing. That takes a failover, and a tail mirror that has the last writes on its disk."""
        may_return = any(fault.kind in RETURNS for fault in self.list_faults())
        return (self.topology, self.outage) == ("gateways", "crash") and self.partial != "disks_fail" and not may_return

    def needs_mesh(self):
        return self.cuts != "no" or any(fault.kind == "pair_cut" for fault in self.list_faults())

    def needs_arbiter(self):
        return self.self_fence or any(fault.kind == "arbiter" for fault in self.list_faults())


SICKNESSES = ("two_dead", "slow_disk", "dead_api", "lossy_link")
OUTAGES = ("both_ways", "one_way", "flapping", "frozen")


def pick_outage(picked, outage):
    """It has dice of its own, so that a seed's crash stays the same."""
    dice = random.Random(f"outage {picked.seed}")
    any_outage = dice.choice(OUTAGES)
    return dataclasses.replace(
        picked, outage=any_outage if outage == "any" else outage, blocked=dice.choice(("outbound", "inbound")),
        wake=dice.choice(("servers_first", "watchers_first", "mixed")), resets=dice.random() < 0.5,
        tail_mirrors=False, tail_s=2, dead_observer=False, fault="none")  # a tail mirror would hide what the watchers lose


def pick_protection(picked):
    """Most seeds have gates and watchers, and some a second incident. Across domains the harness has neither gates nor watchers."""
    dice = random.Random(f"protection {picked.seed}")
    is_crash, second = picked.outage == "crash", dice.choice(("no",) * 7 + ("yes", "yes", "short"))
    gates = picked.topology == "gateways" and not (is_crash and picked.tail_mirrors and dice.random() < 0.5)
    return dataclasses.replace(picked, second=second, gates=gates, watchers=gates and not (is_crash and dice.random() < 0.1))


def pick_servers(picked):
    """Two thirds of the seeds have two regions of three servers. The choice has dice of its own."""
    is_drawn = picked.removed_last or random.Random(f"servers {picked.seed}").random() < 2 / 3
    return TWO_REGIONS if is_drawn and picked.topology == "gateways" and not picked.needs_arbiter() else WITH_ARBITER


def settle(picked, given):
    """Applies the given fields, and what follows from them."""
    if given.get("gates") is False:
        picked = dataclasses.replace(picked, watchers=False, tail_mirrors=True)
    elif picked.topology == "gateways" and (given.get("watchers") or given.get("tail_mirrors") is False):
        picked = dataclasses.replace(picked, gates=True, watchers=picked.watchers or not picked.gates)
    if (picked.topology, picked.outage) == ("gateways", "crash"):
        picked = dataclasses.replace(picked, sourcing=random.Random(f"sourcing {picked.seed}").random() < 0.5)
    if given.get("sick") == "two_dead":  # the last server needs its gateways, and a watcher to keep the stranded messages
        picked = dataclasses.replace(picked, tail_s=0, dead_observer=False, gates=True, watchers=True, second="no")
    if given.get("fails_back") is False:
        picked = dataclasses.replace(picked, second="no")
    return dataclasses.replace(picked, **given)


def pick_link(seed):
    """Of the seeds with two regions, one in five has a cut link, and one a narrow link."""
    if pick_schedule(seed).servers != TWO_REGIONS:
        return {}
    draw = random.Random(f"link {seed}").random()
    return {"outage": "both_ways"} if draw < 1 / 5 else {"distance": "narrow"} if draw < 2 / 5 else {}


def pick_fields(seed):
    """The fields of a seed that is given alone. A third of all seeds have a sick region: 5 in 11 of those without a link's fault."""
    dice = random.Random(f"sickness {seed}")
    fields = pick_link(seed) or ({"sick": dice.choice(SICKNESSES)} if dice.random() < 5 / 11 else {})
    # After a whole day, the pods' declarations put a server with a slow disk minutes behind. Only stopping it helps then.
    return {**fields, "pods": False} if fields.get("sick") == "slow_disk" else fields


def pick_partition(seed):
    """The fields of `SEED partition`: servers are cut before the outage, and one returns in the failover or the evacuation."""
    dice = random.Random(f"partition {seed}")
    fields = {"servers": TWO_REGIONS, "cuts": "any", "fault": "server_returns", "verb": "failover", "dead_observer": False, "gates": True,
              "watchers": True, "tail_mirrors": False, "tenants": "no", "day": "no", "calm": True, "fails_back": False}
    return fields | {"sick": "two_dead"} if dice.random() < 0.5 else fields


def pick_schedule(seed, topology="gateways", story="outage", outage="crash", distance="none", tenants="yes", starve="no", day="yes",
                  servers="any", **given):
    dice, is_gateways = random.Random(f"schedule {seed}"), topology == "gateways"
    picked = Schedule(
        seed, topology, story, meta_leader=dice.choice(("east", "west", "arbiter")), tail_mirrors=dice.random() < 0.3,
        tail_s=dice.choice((0, 1, 2)), dead_observer=dice.random() < 0.25 and is_gateways, fault=dice.choice(SEEDED),
        verb=dice.choice(("failover", "failover", "failback")), step=str(round(dice.uniform(0.05, 0.95), 2)),
        delay_s=dice.choice((0, 0, 0.1, 0.5)), early_clients=dice.random() < 0.5 and not is_gateways)
    if story == "switchover":
        picked = dataclasses.replace(picked, verb="switchover", tail_s=0, dead_observer=False, early_clients=False)
    if outage != "crash":
        picked = pick_outage(picked, outage)
    dice = random.Random(f"distance and size {seed}")  # so that the rest of a seed's schedule stays the same
    any_distance, copied = dice.choice(("none", "far")), dice.choice(("BULK", "BULK", "KV_CACHE"))
    if given.get("fault") in IN_COPY:
        picked = dataclasses.replace(picked, large=True, verb="failover", step="erase." + copied)
    picked = settle(pick_protection(picked), given)
    return dataclasses.replace(picked, distance=any_distance if distance == "any" else distance,
                               servers=pick_servers(picked) if servers == "any" else servers,
                               tenants=pick_tenants(seed, story, outage != "crash") if tenants == "yes" else tenants,
                               starve=pick_starvation(seed, story) if starve == "yes" else starve,
                               day=pick_day(seed, tenants != "no", picked.large) if day == "yes" else day)
