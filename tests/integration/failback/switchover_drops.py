"""Streams that drop old messages all the while move there and back under load: their mirrors never hold quite the same.

Both cases are generators for shared.py.
"""
import time

from failover_loss import RATE
from failover_scene import Failure
from ledger import Publisher, read_stream
from switchover_load import wait_for_acks
from writer import Writer

AGE_S, MOST = 10, 500
KEYS = 3000
LIMITS = {"AGED": {"max_age": AGE_S * 10 ** 9}, "FEW": {"max_msgs": MOST}}


def create(scene, name, more):
    config = {"name": name, "num_replicas": 3, **LIMITS[name.removesuffix("_MIRROR")], **more}
    answer = scene.ask("STREAM.CREATE." + name, config, wait_s=10)
    if "error" in answer or not answer:
        raise Failure("no stream %s: %s" % (name, answer))


def create_pair(scene, name):
    create(scene, name, {"subjects": [name.lower() + ".>"], "placement": {"cluster": "rg1"}})
    create(scene, name + "_MIRROR", {"mirror": {"name": name}, "placement": {"cluster": "rg2"}})


def is_dropping(scene, name):
    return scene.ask("STREAM.INFO." + name)["state"]["first_seq"] > 1


def check_kept(scene, name, publisher):
    """Each message that is there was promised at its number, and none between them is missing."""
    publisher.is_ending.set()
    scene.say.wait("%s: every message has its ack" % name, lambda: not publisher.waiting, 30)
    publisher.end()
    stored = read_stream(scene.port("rg1"), name)
    first = scene.ask("STREAM.INFO." + name, region="rg1")["state"]["first_seq"]  # some were dropped while others were read
    stored = {seq: message for seq, message in stored.items() if seq >= first}
    promised = {seq: message for message, (_, seq, _) in publisher.acks.items()}
    wrong = [seq for seq, message in promised.items() if stored and seq >= min(stored) and stored.get(seq) != message]
    scene.say.check(stored and not wrong, "%s: the newest %d messages are there %s" % (name, len(stored), wrong[:5]))


def full_streams(scene):
    for name in LIMITS:
        create_pair(scene, name)
    publishers = {name: Publisher(scene.ports(), name.lower() + ".x", RATE) for name in LIMITS}
    scene.say.wait("all four drop old messages", lambda: all(
        is_dropping(scene, name + end) for name in LIMITS for end in ("", "_MIRROR")), 60)
    for end in ("_MIRROR", ""):
        yield
        wait_for_acks(scene, [(name + end, publisher) for name, publisher in publishers.items()])
    for name, publisher in publishers.items():
        check_kept(scene, name, publisher)


def expiring_keys(scene):
    """Keys end all the while, ten a second, and the origin's server writes a marker for each: no fence stops that."""
    both = {"num_replicas": 3, "max_msgs_per_subject": 1, "allow_msg_ttl": True, "allow_rollup_hdrs": True}
    for name, more in (("LEASES", {"subjects": ["leases.>"], "placement": {"cluster": "rg1"}, "subject_delete_marker_ttl": 600 * 10 ** 9}),
                       ("LEASES_MIRROR", {"mirror": {"name": "LEASES"}, "placement": {"cluster": "rg2"}})):
        answer = scene.ask("STREAM.CREATE." + name, {"name": name, **both, **more}, wait_s=10)
        if "error" in answer or not answer:
            raise Failure("no stream %s: %s" % (name, answer))
    writer = Writer(scene.port("rg1"))
    for part in range(10):  # of each second
        writer.put([("leases.%d" % number, b"Nats-TTL: %ds\r\n" % (5 + number // 10), b"held") for number in range(part, KEYS, 10)])
        time.sleep(0.1)
    scene.say.wait("keys end", lambda: scene.ask("STREAM.INFO.LEASES")["state"]["last_seq"] > KEYS + 20, 30)
    yield
    scene.say.check(scene.owner("leases.0") == "LEASES_MIRROR", "the mirror of the keys takes the writes")
    yield
    scene.say.check(scene.ask("STREAM.INFO.LEASES")["state"]["last_seq"] < 2 * KEYS, "not all of them had ended by then")
