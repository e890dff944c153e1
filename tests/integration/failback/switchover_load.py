"""Streams move there and back under load: what was acknowledged is there at its number, once."""
import collections
import itertools
import statistics
import time

from failover_loss import FLOW_OF, RATE, Load
from failover_scene import Run
from ledger import MOST_WAITING, read_stream

THERE, BACK = ("switchover",), ("switchover", "--from", "rg2", "--to", "rg1")
SETTLING = ("G26", "G27")  # a new mirror catches up


def move(scene, way):
    """One run, which may reverse the one before it."""
    plan = scene.wait_plan(*way, waive=["G13"], retry_on=SETTLING)
    run = Run(scene, *way, "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end()
    scene.say("--", "steps in ms: %s" % {line["step"]: line["ms"] for line in run.lines if "step" in line})
    scene.say.check(code == 0 and last["result"] == "DONE", "%s: %s" % (" ".join(way), last))


def wait_for_acks(scene, publishers):
    """Until the last ack of each (stream, publisher) is from that stream."""
    scene.say.wait("writes are taken by %s" % ", ".join(stream for stream, _ in publishers), lambda: all(
        list(publisher.acks.values())[-1][0] == stream for stream, publisher in publishers), 20)


def workload(scene):
    """A case of shared.py. Once the streams are home again, all is there that was promised, and each message is delivered."""
    load = Load(scene)
    scene.say.wait("all consumers are at work", lambda: all(
        len(consumer.deliveries) > RATE for consumer in load.consumers.values()), 30)
    yield
    wait_for_acks(scene, [(flow.mirror, publisher) for flow, publisher in load.publishers.items()])
    yield
    wait_for_acks(scene, [(flow.origin, publisher) for flow, publisher in load.publishers.items()])
    load.finish(scene)
    for flow, publisher in load.publishers.items():
        check_stored(scene, flow, publisher)
    for name, consumer in load.consumers.items():
        check_delivered(scene, name, consumer)


def check_stored(scene, flow, publisher):
    stored, origin = read_stream(scene.port("rg1"), flow.origin, user=flow.user), flow.name()
    lost = [name for name, (_, seq, _) in publisher.acks.items() if stored.get(seq) != name]
    twice = {name for name, count in collections.Counter(stored.values()).items() if count > 1}
    scene.say.check(not lost, "%s: each of %d acknowledged messages is there at its number %s" % (
        origin, len(publisher.acks), lost[:5]))
    scene.say.check(twice <= publisher.again, "%s: %d are there twice, all of them sent again without an ack" % (
        origin, len(twice)))
    rows = sorted(publisher.acks.values(), key=lambda ack: ack[2])
    gaps = [after[2] - before[2] for before, after in itertools.pairwise(rows) if before[0] != after[0]]
    scene.say.check(len(gaps) == 2, "%s: without a writer for %.2f s, at worst %.2f s, in %d moves" % (
        origin, statistics.median(gaps), max(gaps), len(gaps)))


def check_delivered(scene, name, consumer):
    """From its first message to the stream's end: nothing left out, and what came twice is counted."""
    last = scene.ask("STREAM.INFO." + FLOW_OF[name].origin, user=FLOW_OF[name].user)["state"]["last_seq"]
    scene.say.wait("%s has read all" % name, lambda: max(row[1] for row in list(consumer.deliveries)) >= last, 60)
    until = time.monotonic() + 45  # what went to a connection that the client has left returns after ack_wait
    while True:
        found = {row[1] for row in list(consumer.deliveries)}
        missing = sorted(set(range(min(found), last + 1)) - found)
        if not missing or time.monotonic() > until:
            break
        scene.say("--", "%s: waiting for %d messages from %d" % (name, len(missing), missing[0]))
        time.sleep(5)
    consumer.end()
    scene.say.check(not missing, "%s: nothing is left out %s" % (name, missing[:5]))
    again = len(consumer.deliveries) - len(found)
    scene.say.check(again <= MOST_WAITING * len(consumer.deliveries), "%s: %d of %d were delivered again" % (
        name, again, len(found)))
