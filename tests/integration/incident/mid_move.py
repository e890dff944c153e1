"""A region dies during a switchover or failback of many streams. The run may die too.

These parts of incident.py run without applications, and only compare each stream with what was written to it.
"""
import collections
import dataclasses
import json
import random
import sys
import time

from checks import check, retry
from guards import AFTER_RESTART
from on_call import FAILED_OVER, HOME, STOPPED, STREAMS, SWITCHED, Hold, Incident, check_resume_hint, skip_old_servers
from servers import server_version

LARGE, LARGE_MESSAGES, LARGE_BYTES = "S0", 60, 500_000  # its move takes long enough to be hit
STOP_S = 40  # the hold-down time, and the timeouts of the requests in flight


@dataclasses.dataclass
class Death:
    verb: str
    region: str
    run_dies: bool
    position: float | None = None  # after this share of the plan's steps; by default while the large stream moves
    delay_s: float = 0


def pick_death(seed):
    """East dies if the seed is odd, and else west."""
    dice = random.Random(seed)
    verb, position, delay_s = dice.choice(("switchover", "failback")), dice.random(), dice.choice((0, 0.5, 1, 2))
    return Death(verb, "east" if seed % 2 else "west", dice.random() < 0.5, position, delay_s)


def list_streams():
    streams = {**{f"S{number}": {"subjects": [f"s{number}.>"]} for number in range(10)}, "KV_PREFS": STREAMS["KV_PREFS"],
               "TASKS": {"subjects": ["tasks.>"], "retention": "workqueue"}}
    if server_version() >= (2, 15):  # older servers allow an interest stream no tail mirror
        streams["NEWS"] = {"subjects": ["news.>"], "retention": "interest"}
    return streams


def write_to_all(site, written, region):
    for name, config in site.origins.items():
        bodies = [len(written[name]) + number for number in range(3)]
        for body in bodies:
            site.publish(config["subjects"][0].replace(">", f"key{body}"), [{"n": body}], region)
        written[name].update(json.dumps({"n": body}) for body in bodies)


def check_complete(site, written, region):
    def is_complete(name):
        payloads = site.payloads(name, region)
        if lost := written[name] - set(payloads):
            sys.exit(f"{name} has lost {sorted(lost)}")
        if name == LARGE and (count := sum(len(payload) > LARGE_BYTES for payload in payloads)) != LARGE_MESSAGES:
            sys.exit(f"{name} has {count} of its {LARGE_MESSAGES} large messages")
        return True
    for name in site.origins:
        retry(f"the messages of {name}", lambda name=name: is_complete(name))
    site.note("every stream has all of its messages")


def first_away(site, region):
    """A stream that has no leader in the region, or takes no write. A leader stays for some seconds after its quorum is gone."""
    def is_there(name):
        info = site.request("$JS.API.STREAM.INFO." + name, region=region) or {}
        cluster = info.get("cluster", {})
        is_led = cluster.get("name") == region and cluster.get("leader") and "mirror" not in info["config"]
        return is_led and site.request(site.origins[name]["subjects"][0].replace(">", "probe"), region=region).get("seq")
    return next((name for name in site.origins if not is_there(name)), None)


def fail_over_the_rest(site, machine, region):
    """Follows NEXT until the region has every stream."""
    until = time.monotonic() + 150
    while away := first_away(site, region):
        step = machine.status()["next"]
        if time.monotonic() > until:
            sys.exit(f"NEXT does not bring {away} to {region}: {step}")
        if step.get("command"):
            machine.take_step(step["command"])
        site.pause(2)


def prepare(site, verb, written):
    site.publish(LARGE.lower() + ".large", ["x" * LARGE_BYTES] * LARGE_MESSAGES, "east")
    write_to_all(site, written, "east")
    site.wait_until_mirrored()
    site.wait_until_saved()
    if verb == "failback":
        site.lose("east")
        site.machine().follow_next(FAILED_OVER)
        write_to_all(site, written, "west")
        site.start("east")
        site.machine().follow_next(FAILED_OVER, needs_regions=True)
        site.wait_until_mirrored()


def begin_move(site, machine, death):
    """Returns the run, which has just passed the step at the death's position, or is moving the large stream."""
    verb, target = death.verb, "west" if death.verb == "switchover" else "east"
    options, retry_on = (["--to", target], ()) if verb == "switchover" else ([], (*AFTER_RESTART, "G27"))
    ids = [step["id"] for step in site.plan(verb, *options, retry_on=retry_on)["steps"]]
    before_move = [step for step in ids[:ids.index("move." + LARGE)] if step.endswith("." + LARGE)]
    step = [ids[0], *before_move][-1] if death.position is None else ids[int(death.position * len(ids))]
    hold = Hold(site, step)
    run = machine.begin(verb, *options, waive=["G13", "G37:*"], retry_on=retry_on, hold=hold)
    check(f"the {verb} reaches {step}", run.code is None, run.text)
    hold.release()
    while death.position is None and site.info(LARGE)["config"].get("placement", {}).get("cluster") != target:
        if run.code is not None:
            sys.exit(f"the run has ended before {LARGE} moved: {run.text}")
        site.pause(0.05)
    return run


def end_run(site, run, death):
    """The run must not keep the lock from a failover, even if its streams have kept their leaders."""
    began = time.monotonic()
    while run.code is None and time.monotonic() < began + STOP_S:
        site.pause(0.5)
    check(f"the run ends within {STOP_S} s of the outage", run.code is not None, run.text)
    site.note(f"the run has ended after {time.monotonic() - began:.0f} s")
    check_resume_hint(run.wait())
    names_outage = f"{death.region} is DOWN;" in run.text
    if death.position is None and not death.run_dies:
        check("it is STOPPED, and names the outage", run.code == STOPPED and names_outage, run.text)
    if names_outage:
        check("it advises a failover before a resume", "plan failover" in run.text and "To resume: " not in run.text, run.text)


def play_mid_move(farshore, stop_at, death):
    """If west dies in a failback, the streams that are not home yet have to wait for it."""
    skip_old_servers()
    print(death, flush=True)
    verb, region, streams = death.verb, death.region, list_streams()
    idle_consumers = {(name, "idle"): {} for name, config in streams.items() if "retention" in config}  # they keep the messages
    with Incident(farshore, stop_at, origins=streams, consumers=idle_consumers) as site:
        written, machine = collections.defaultdict(set), site.machine()
        prepare(site, verb, written)
        run = begin_move(site, machine, death)
        site.pause(death.delay_s)
        if death.run_dies:
            run.process.kill()
        site.note(f"{region} is killed")
        site.lose(region)
        end_run(site, run, death)
        if region == "east" or verb == "switchover":
            survivor = "west" if region == "east" else "east"
            fail_over_the_rest(site, machine, survivor)
            write_to_all(site, written, survivor)
            check_complete(site, written, survivor)
        site.note(f"{region} starts")
        site.start(region)
        machine.follow_next(SWITCHED, HOME)
        write_to_all(site, written, "west")
        site.wait_until_mirrored()
        check_complete(site, written, "west")
