"""How a stream that has failed over and back differs from its twin, which was only restarted."""
import collections
import json
import re

from checks import ApiError
from matrix_compare import Difference, read_state

# A recovered or moved message loses the headers that instruct the server, and may get an id and farshore's own.
NOT_COMPARED = re.compile(r"NATS/1\.0|Nats-(Msg-Id|Expected-|Rollup|TTL|Stream-Source|Marker-Reason)|Farshore-|$")
CHUNK, INFO = (re.compile(rf"\$O\.[^.]+\.{kind}\.") for kind in "CM")
Twin = collections.namedtuple("Twin", "state subjects consumers")  # the last two as the servers list them


def read_twin(connection, name):
    """A Twin, or why the stream cannot be read."""
    try:
        subjects = connection.api("STREAM.INFO." + name, {"subjects_filter": ">"}, 10)["state"].get("subjects", {})
        consumers = sorted(each for each in connection.api("CONSUMER.NAMES." + name)["consumers"]
                           if not each.startswith(("FARSHORE_", "JS_MIRROR_", "JS_SRC_")))
        state = read_state(connection, name, consumers, 10)
        silent = [each for each in consumers if each not in state.consumers or not state.consumers[each].config]
        return f"the consumers {silent} do not respond" if silent else Twin(state, subjects, consumers)
    except ApiError as error:
        return str(error)


def contents(state):
    """Maps each sequence to what an application sees of the message. It never sees the chunks that belong to no object."""
    infos = [json.loads(payload) for subject, _, payload in state.messages.values() if INFO.match(subject)]
    used = {info["nuid"] for info in infos if not info["deleted"]}
    return {seq: (subject, tuple(sorted(line for line in headers.split("\r\n") if not NOT_COMPARED.match(line))), payload)
            for seq, (subject, headers, payload) in state.messages.items()
            if not CHUNK.match(subject) or subject.split(".")[3] in used}


def compare_counted(kind, restarted, failed_over, consumer=None):
    restarted, failed_over = collections.Counter(restarted), collections.Counter(failed_over)
    for word, found in (("missing", restarted - failed_over), ("extra", failed_over - restarted)):
        if found:
            yield Difference(f"twin-{kind}-{word}", f"{sorted(found.elements())}"[:600], consumer, found.total())


def values(messages):
    """The last message of each subject: the keys of a bucket, the objects of a store, and the sums of counters."""
    return {message[0]: message for message in messages.values()}.values()


def compare_sequences(restarted, failed_over, replicated_seq):
    """A failover publishes the newest message and the pending schedules again. Every other replicated message keeps its sequence."""
    moved = [seq for seq, message in restarted.items() if seq < replicated_seq and failed_over.get(seq) != message
             and message in failed_over.values() and not any(line.startswith("Nats-Schedule:") for line in message[1])]
    if moved:
        yield Difference("twin-sequences", f"the messages {moved} have other sequences")


def open_sequences(state, consumer, replicated_seq):
    """After a restart or a move, num_pending of a last_per_subject consumer leaves out the replaced values that it does deliver."""
    config, waiting = state.consumers[consumer]
    if config["deliver_policy"] != "last_per_subject":
        return waiting
    subjects = {state.messages[seq][0] for seq in waiting}
    return {*waiting, *(seq for seq, (subject, _, _) in state.messages.items() if seq > replicated_seq and subject in subjects)}


def compare_twins(restarted, failed_over, replicated_seq, has_ordered_acks=True):
    """replicated_seq is that of the stream's newest message before its stranded tail."""
    if isinstance(restarted, str) or isinstance(failed_over, str):
        yield Difference("twin-unreadable", failed_over if isinstance(failed_over, str) else f"after the restart: {restarted}")
        return
    ours, theirs = contents(restarted.state), contents(failed_over.state)
    yield from compare_counted("consumers", restarted.consumers, failed_over.consumers)
    shared = set(ours.values()) & set(theirs.values())  # any other message is the stream's difference
    for name in set(restarted.consumers) & set(failed_over.consumers) if has_ordered_acks else ():
        waiting = ([messages[seq] for seq in open_sequences(twin.state, name, replicated_seq) if messages[seq] in shared]
                   for twin, messages in ((restarted, ours), (failed_over, theirs)))
        yield from compare_counted("open", *waiting, name)
    differences = list(compare_counted("messages", ours.values(), theirs.values()))
    yield from differences
    if not differences and restarted.state.config["retention"] == "limits":  # a queue's recovered jobs follow the newer ones
        yield from compare_counted("values", values(ours), values(theirs))
    yield from compare_sequences(ours, theirs, replicated_seq)
    listings = [{subject: count for subject, count in twin.subjects.items() if not CHUNK.match(subject)}
                for twin in (restarted, failed_over)]
    if not differences and listings[0] != listings[1]:
        yield Difference("twin-listing", f"{listings[1]} instead of {listings[0]}")


class Statements:
    """What the JSON of a failover's plan says about each stream."""

    def __init__(self, plan):
        self.streams, self.guards = {stream["stream"]: stream for stream in plan["streams"]}, plan["guards"]

    def keeps_name(self, name):
        return self.streams.get(name, {}).get("keeps_name", False)

    def finding(self, name, kind):
        """The text of the guards' findings of this kind, or ""."""
        return " ".join(guard["text"] for guard in self.guards if (guard["reason"]["subject"], guard["reason"]["kind"]) == (name, kind))

    def dropped(self, name):
        """How many old messages of its mirror the new stream does not get."""
        found = re.search(r"up to (\d+)", self.finding(name, "older"))
        return int(found[1]) if found else 0

    def excuse(self, name, difference, origin, origin_tail):
        """How the plan has announced this difference, or None. A mirror has an origin, with so many stranded messages."""
        stream = self.streams.get(name, {})
        if stream.get("name_obstacle"):
            return "it cannot keep its name"
        if difference.kind.endswith("-extra") and difference.count <= origin_tail and self.finding(origin, "copy-ahead"):
            return "a copy in the dead region gets the tail again"
        if difference.kind == "twin-messages-extra" and difference.count <= stream.get("removed_may_return", 0):
            return "removed messages may return"
        if difference.kind == "twin-open-extra" and difference.consumer in re.findall(r"[\w-]+", self.finding(name, "replaced-values")):
            return "a consumer gets replaced values"
        return None
