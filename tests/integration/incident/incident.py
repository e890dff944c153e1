#!/usr/bin/env python3
"""An ordinary day and a whole incident under nats.go applications whose pods keep restarting, handled by NEXT alone, and audited.

Usage: incident.py FARSHORE STOP_AT [SEED [FIELD=VALUE]... | SEED mid_move | SEED partition]

Without a seed, the parts run. They have each kind of fault, but leave a frozen region to keep_names/gate_fetch.py.
Other seeds are for a soak by hand.
A seed picks the faults, the applications' pauses, and how each stream is declared. It does not fix the timing of the servers.
FIELD is one of faults.Schedule, such as topology=domains, story=switchover, fault=none or starve=yes.
East crashes, unless outage=both_ways, one_way, flapping, frozen or any isolates it; self_fence=yes and encrypted=yes go with those.
distance=far or any delays the links, large=yes adds streams that are bridged, and fault=killed_in_copy kills the run during their copy.
Tenants create and delete streams throughout. tenants=no turns them off, and tenants.py explains a list; likewise day=no and day.py.
sourcing=yes adds a stream in each region that sources others, and sourcing=no leaves them out.
Most seeds have gates and watchers; gates=no leaves only tail mirrors. second=yes or short adds a second outage, and second=no does not.
servers=3+3 leaves out the arbiter, as two thirds of the seeds do from nats-server 2.15 on; servers=3+4 has one more in west instead.
Without any FIELD, a fifth of the seeds with 3+3 have outage=both_ways, and another fifth distance=narrow, which also limits the link.
A third of all such seeds have sick=two_dead, slow_disk, dead_api or lossy_link.
cuts=east-n1/west-n2 or any cuts pairs of servers before the outage, and fault=pair_cut during a run. fault=server_returns boots a dead one.
SEED partition has a seeded cut, and a return at a seeded step of the failover or the evacuation.
outage_s=1800 keeps east away for so long after the failover. standby_restart=yes and removed_last=yes add to that outage and its end.
operator_clock_s=7200 and observer_clock_s=-300 give those processes a clock that is fast or slow by so many seconds.
FARSHORE_NATS_SERVER names the server, and FARSHORE_TEST_KEEP a folder for the logs, journals and recordings. Several may run at once.

    stories.py         the course of an incident               responder.py   the operator
    workload.py, app/  the applications and their ledger       audit.py       the auditor, which audit_test.py tests
    sites.py           the topologies                          faults.py      the faults, and the seed's choice
    isolation.py       the border around east                  starvation.py  processes that get too little CPU time
    tenants.py         the streams that come and go            mid_move.py    a region dies during a planned move
    day.py             the ordinary day                        supervisor.py  the gates and watchers
    pod_starts.py      how long pods could not start           sickness.py    a primary that is sick but alive
    mesh.py            cuts between any two servers
"""
import dataclasses
import os
import pathlib
import random
import sys
import time

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("keep_names", "domains")]

import parts  # noqa: E402
from faults import (  # noqa: E402
    EXTRA_SERVER,
    IN_COPY,
    OLD_LIMIT,
    OUTAGES,
    SIZES,
    TWO_REGIONS,
    WITH_ARBITER,
    Schedule,
    pick_fields,
    pick_partition,
    pick_schedule,
)
from isolation import WatchedSite  # noqa: E402
from mesh import MeshSite  # noqa: E402
from mid_move import Death, pick_death, play_mid_move  # noqa: E402
from on_call import skip_old_servers  # noqa: E402
from servers import server_version  # noqa: E402
from sickness import SICK_REGIONS, EvacuatedMeshSite  # noqa: E402
from sites import DistantSite, DomainSite, GatewaySite, NarrowLinkSite  # noqa: E402
from stories import IsolationStory, Story  # noqa: E402
from workload import pick_large_streams, pick_memory_streams, pick_streams  # noqa: E402

CRASH_SITES = {"none": GatewaySite, "far": DistantSite, "narrow": NarrowLinkSite}  # by the distance


def part(seed, **fields):
    """By default with an arbiter and watchers, but without tenants, a fault or a second incident."""
    protection = {"gates": True, "watchers": True} if fields.get("topology") != "domains" and fields.get("gates", True) else {}
    return pick_schedule(seed, **{"calm": True, "tenants": "no", "fault": "none", "verb": "failover", "delay_s": 0, "dead_observer": False,
                                  "second": "no", "sourcing": False, "servers": WITH_ARBITER, **protection, **fields})


PARTS = {
    "quick": part(1, day="objects", tail_s=2, tail_mirrors=False, meta_leader="west", sourcing=True, servers=TWO_REGIONS),
    "tenants": part(330, tenants="yes", day="buckets,queue,reserve", tail_s=2, tail_mirrors=True, fault="lost_machine",
                    step="fence.KV_PREFS_MIRROR", more_faults="homing:second_operator:0.3"),
    "starved": part(537, day="erase", starve="yes", tail_s=2),
    "switchover": part(333, story="switchover", tenants="yes", day="objects", tail_mirrors=True,
                       more_faults="leaving:killed_run:mark.ORDERS,leaving:killed_run:renew-tail.ORDERS,"
                       "leaving:killed_run:move-mirror.ORDERS,homing:standby_server:0.4"),
    "domains": part(331, topology="domains", tenants="yes", day="queue,objects", tail_s=2, early_clients=True, fault="lost_machine",
                    more_faults="homing:killed_run:unmirror.MAIL.back"),
    "domains-switchover": part(332, topology="domains", story="switchover", tenants="yes", day="blip", fault="frozen_run"),
    "minority_dies": part(0, day="objects", gates=False, partial="minority_dies", dead_observer=True, fault="meta_leader",
                          fails_back=False),
    "majority_dies-far": part(1, day="objects", partial="majority_dies", tail_s=0, distance="far", fault="observer_dies", second="short"),
    "disks_fail": part(2, day="restart", watchers=False, partial="disks_fail", tail_s=0, fault="arbiter", fails_back=False),
    "region_returns": part(1, day="scale", fault="region_returns", step="0.9", tail_s=2, tail_mirrors=True, fails_back=False),
    "killed_in_copy": part(424, day="objects", fault="killed_in_copy", step="erase.KV_CACHE", fails_back=False),
    "flapping": part(3, day="blip", outage="flapping"),
    "one_way-self_fence": part(2, tenants="bucket:early", day="stall", outage="one_way", blocked="outbound", self_fence=True,
                               fails_back=False),
    "extra_server": part(1, day="objects", servers=EXTRA_SERVER, tail_s=2, tail_mirrors=False, meta_leader="east", outage_s=10),
    "removed_last": part(1, day="no", servers=TWO_REGIONS, tail_s=2, tail_mirrors=True, meta_leader="east", removed_last=True),
    "fast_operator": part(1, day="no", tail_s=2, tail_mirrors=False, operator_clock_s=7200, observer_clock_s=-300),
    "fast_observer": part(1, day="no", tail_s=2, tail_mirrors=True, operator_clock_s=-300, observer_clock_s=7200),
    **{sick: part(1, day="no", servers=TWO_REGIONS, sick=sick, fails_back=sick == "two_dead") for sick in SICK_REGIONS},
    "partition": pick_schedule(13503, **pick_partition(13503)),
    "mid_move-source": Death("switchover", "east", run_dies=True),
    "mid_move-destination": Death("failback", "east", run_dies=False),
}


def check_servers(schedule):
    if schedule.servers not in SIZES:
        sys.exit(f"servers is any, or one of {', '.join(SIZES)}")
    if schedule.servers != WITH_ARBITER and (schedule.topology != "gateways" or schedule.needs_arbiter()):
        sys.exit(f"servers={schedule.servers} needs the topology gateways, and excludes self_fence and the fault arbiter")
    if schedule.removed_last and (schedule.servers, schedule.story, schedule.outage) != (TWO_REGIONS, "outage", "crash"):
        sys.exit(f"removed_last needs servers={TWO_REGIONS}, nats-server 2.15 and a crash")
    if (schedule.standby_restart and not schedule.outage_s) or (schedule.outage_s and schedule.story != "outage"):
        sys.exit("standby_restart needs outage_s, and outage_s needs the story outage")


def pick_site(schedule):
    """The class of the site, its options, and the class of the story."""
    check_servers(schedule)
    is_gateway_crash = (schedule.topology, schedule.outage) == ("gateways", "crash")
    if schedule.distance not in CRASH_SITES or (schedule.distance != "none" and not is_gateway_crash):
        sys.exit("distance is none, far, narrow or any; it needs the topology gateways and the outage crash")
    if schedule.distance == "narrow" and schedule.servers == WITH_ARBITER:
        sys.exit(f"distance=narrow needs two regions without an arbiter, such as servers={TWO_REGIONS} on nats-server 2.15")
    faults = [fault.kind for fault in schedule.list_faults()]
    if set(IN_COPY) & set(faults) and (schedule.topology, schedule.story, schedule.large) != ("gateways", "outage", True):
        sys.exit("a fault in a copy needs large streams, the topology gateways and the story outage, which makes that copy")
    if schedule.second not in ("no", "yes", "short") or (schedule.second != "no" and not schedule.fails_back):
        sys.exit("second is no, yes or short; a second incident needs the failback of the first")
    if schedule.watchers > schedule.gates or (schedule.gates and schedule.topology == "domains"):
        sys.exit("watchers need gates, and gates need the topology gateways")
    if schedule.sourcing and schedule.topology == "domains":
        sys.exit("sourcing needs the topology gateways, because a stream loses its sources in another domain")
    protection = {"has_tails": schedule.tail_mirrors, "has_gates": schedule.gates, "has_watchers": schedule.watchers,
                  "sizes": SIZES[schedule.servers]}
    if schedule.needs_mesh():
        others = (is_gateway_crash, schedule.story, schedule.distance, schedule.partial)
        if schedule.sick not in ("none", "two_dead") or others != (True, "outage", "none", "none"):
            sys.exit("a cut between servers excludes another topology, story or outage, a distance, partial, and any sickness but two_dead")
        return (MeshSite, protection, Story) if schedule.sick == "none" else (EvacuatedMeshSite, protection, SICK_REGIONS["two_dead"][1])
    if schedule.sick != "none":
        others = (is_gateway_crash, schedule.story, schedule.distance, schedule.partial)
        if schedule.sick not in SICK_REGIONS or others != (True, "outage", "none", "none"):
            sys.exit(f"sick is one of {', '.join(SICK_REGIONS)}; it excludes another topology, story or outage, a distance and partial")
        site, story = SICK_REGIONS[schedule.sick]
        return site, protection, story
    if schedule.outage == "crash":
        if schedule.self_fence or schedule.encrypted:
            sys.exit(f"self_fence and encrypted need one of the outages {', '.join(OUTAGES)}")
        if schedule.topology == "domains":
            return DomainSite, {}, Story
        return CRASH_SITES[schedule.distance], protection, Story
    others = (schedule.topology, schedule.story, faults, schedule.partial, schedule.dead_observer, schedule.gates, schedule.starve)
    if schedule.outage not in OUTAGES or others != ("gateways", "outage", [], "none", False, True, "no"):
        sys.exit(f"outage is crash, any, or one of {', '.join(OUTAGES)}; only a crash goes with gates=no, another topology, story or fault")
    cipher = ("chacha", "aes")[schedule.seed % 2] if schedule.encrypted else None
    return WatchedSite, {**protection, "self_fence": schedule.self_fence, "cipher": cipher, "resets": schedule.resets}, IsolationStory


def play(farshore, stop_at, schedule):
    if schedule.topology == "domains":
        skip_old_servers()
    elif server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    if schedule.servers == TWO_REGIONS and server_version() < (2, 15):
        print("before nats-server 2.15, two regions of equal size cannot fail over: this incident has an arbiter")
        schedule = dataclasses.replace(schedule, servers=WITH_ARBITER)
    print(" ".join(f"{key}={value}" for key, value in dataclasses.asdict(schedule).items()), flush=True)
    began, streams = time.monotonic(), pick_streams(random.Random(f"streams {schedule.seed}"), server_version())
    if schedule.can_save_memory():
        streams += pick_memory_streams(server_version())
    if schedule.large:
        streams += pick_large_streams(random.Random(f"large streams {schedule.seed}"), server_version())
    if schedule.dead_observer:
        streams[0]["config"]["max_msgs"] = OLD_LIMIT
    if schedule.operator_clock_s:  # by a clock that is two hours fast, every message of LOGS has expired
        streams[1]["config"]["max_age"] = 90 * 60 * 10**9
    options = {"has_pods": schedule.pods, "is_calm": schedule.calm,
               "has_sourcing": schedule.sourcing and server_version() >= (2, 15),
               "clocks": {"operator": schedule.operator_clock_s, "observer": schedule.observer_clock_s}}
    kind, more, story_kind = pick_site(schedule)
    with kind(farshore, stop_at, streams, schedule.seed, **options, **more) as site:
        story = story_kind(site, schedule)
        story.play()
    print(f"seed {schedule.seed} passed in {time.monotonic() - began:.0f} s; refusals: {dict(story.responder.refusals)}")


def parse_field(word):
    key, _, text = word.partition("=")
    kind = {field.name: field.type for field in dataclasses.fields(Schedule)}.get(key)
    if not kind:
        sys.exit(f"{key} is not a field of a schedule\n{Schedule.__doc__}")
    return key, text.lower() in ("1", "true", "yes") if kind is bool else kind(text)


def main():
    farshore, stop_at, *words = sys.argv[1:]
    if words[1:] == ["mid_move"]:
        chosen = [pick_death(int(words[0]))]
    elif words[1:] == ["partition"]:
        chosen = [pick_schedule(int(words[0]), **pick_partition(int(words[0])))]
    elif words:
        chosen = [pick_schedule(int(words[0]), **(dict(map(parse_field, words[1:])) or pick_fields(int(words[0]))))]
    else:
        chosen = [PARTS[name] for name in parts.select(PARTS)]
    for schedule in chosen:
        (play_mid_move if isinstance(schedule, Death) else play)(os.path.abspath(farshore), stop_at, schedule)


if __name__ == "__main__":
    main()
