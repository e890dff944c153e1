"""What is there after there and back: every field of both streams, and each consumer where it was."""
from failover_fields import YEAR_NS, compare, create_pair
from failover_scene import Failure
from failover_stops import DURABLE
from ledger import Wire

MESSAGES = 30
# No mirror follows a stream that limits max_ack_pending: servers refuse the consumer by which it would.
FOLLOWED = {"consumer_limits": {"inactive_threshold": YEAR_NS}}
# Who reads where, and how many messages it has acknowledged before.
READERS = {("RICH", "work"): 20, ("RICH_MIRROR", "report"): 10}
PLACED = {"deliver_policy", "opt_start_seq", "opt_start_time"}  # where a consumer that was made again begins


def read(scene, stream, durable, count):
    """Pull and acknowledge so many messages; their numbers."""
    wire, found = Wire(scene.port("rg2")), []
    wire.publish("$JS.API.CONSUMER.MSG.NEXT.%s.%s" % (stream, durable), wire.inbox + ".p", '{"batch":%d,"expires":3000000000}' % count)

    def is_read():
        for _, reply, _, _ in wire.messages(0.1):
            if reply.startswith("$JS.ACK."):
                found.append(int(reply.split(".")[5]))
                wire.publish(reply, "", "+ACK")
        return len(found) >= count
    scene.say.wait("%s reads %d messages of %s" % (durable, count, stream), is_read, 10)
    wire.close()
    return found


def info(scene, stream, durable):
    return scene.ask("CONSUMER.INFO.%s.%s" % (stream, durable))


def prepare(scene):
    """Messages, a consumer that works on the origin, and one that reads in the standby."""
    wire = Wire(scene.port("rg1"))
    for number in range(MESSAGES):
        if "error" in (wire.request("rich.a.%d" % number, {"number": number}) or {"error": "no ack"}):
            raise Failure("a message is not taken")
    wire.close()
    scene.say.wait("the mirror has all", lambda: scene.ask("STREAM.INFO.RICH_MIRROR")["state"]["messages"] == MESSAGES, 20)
    for (stream, durable), count in READERS.items():
        config = {**DURABLE, "durable_name": durable, "description": "of " + stream}
        made = scene.ask("CONSUMER.DURABLE.CREATE.%s.%s" % (stream, durable), {"stream_name": stream, "config": config}, wait_s=10)
        if "error" in made or not made:
            raise Failure("no consumer %s: %s" % (durable, made))
        read(scene, stream, durable, count)
        scene.say.wait("%s is acknowledged" % durable, lambda of=stream, name=durable, to=count: info(
            scene, of, name)["ack_floor"]["stream_seq"] == to, 10)


def names(scene, stream):
    return set(scene.ask("CONSUMER.NAMES." + stream).get("consumers") or [])


def config_of(scene, stream, durable):
    config = dict(info(scene, stream, durable)["config"])
    notes = {key: value for key, value in (config.pop("metadata", None) or {}).items() if not key.startswith("_nats.")}
    return {**{key: value for key, value in config.items() if key not in PLACED}, "metadata": notes}


def rich_stream(scene):
    """A case of shared.py."""
    before = create_pair(scene, FOLLOWED)
    prepare(scene)
    consumers = {key: config_of(scene, *key) for key in READERS}
    yield
    scene.say.check(scene.owner("rich.a.x") == "RICH_MIRROR", "the mirror takes the writes")
    scene.say.check(names(scene, "RICH_MIRROR") == {"work", "report"}, "both consumers are on it")
    yield
    scene.say.check(scene.owner("rich.a.x") == "RICH", "the origin takes the writes again")
    for name, config in before.items():
        compare(scene, name, config, set())
    for (stream, durable), count in READERS.items():
        scene.say.check(names(scene, stream) == {durable}, "%s has its own consumer: %s" % (stream, names(scene, stream)))
        now = config_of(scene, stream, durable)
        scene.say.check(now == consumers[stream, durable], "%s is what it was %s" % (durable, now))
        rest = read(scene, stream, durable, MESSAGES - count)
        scene.say.check(rest == list(range(count + 1, MESSAGES + 1)), "%s goes on where it was" % durable)
