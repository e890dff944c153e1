"""How a stream that has failed over and back differs from its twin, which was only restarted."""
import collections
import json
import re

from matrix_compare import Difference, read_state

# A recovered or moved message loses the headers that instruct the server, and may get an id and farshore's own.
NOT_COMPARED = re.compile(r"NATS/1\.0|Nats-(Msg-Id|Expected-|Rollup|TTL|Stream-Source|Marker-Reason)|Farshore-|$")
CHUNK, INFO = (re.compile(rf"\$O\.[^.]+\.{kind}\.") for kind in "CM")
Twin = collections.namedtuple("Twin", "state subjects consumers")  # the last two as the servers list them


def read_twin(connection, name):
    consumers = sorted(each for each in connection.api("CONSUMER.NAMES." + name)["consumers"]
                       if not each.startswith(("FARSHORE_", "JS_MIRROR_", "JS_SRC_")))
    subjects = connection.api("STREAM.INFO." + name, {"subjects_filter": ">"})["state"].get("subjects", {})
    return Twin(read_state(connection, name, consumers, 30), subjects, consumers)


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


def compare_twins(restarted, failed_over, replicated_seq, has_ordered_acks=True):
    """replicated_seq is that of the stream's newest message before its stranded tail."""
    ours, theirs = contents(restarted.state), contents(failed_over.state)
    yield from compare_counted("consumers", restarted.consumers, failed_over.consumers)
    for name in set(restarted.consumers) & set(failed_over.consumers) if has_ordered_acks else ():
        yield from compare_counted("open", [ours[seq] for seq in restarted.state.consumers[name].waiting],
                                   [theirs[seq] for seq in failed_over.state.consumers[name].waiting], name)
    if restarted.state.config["retention"] == "interest":  # the servers may remove at any time what no consumer waits for
        return
    differences = list(compare_counted("messages", ours.values(), theirs.values()))
    yield from differences
    if not differences and restarted.state.config["retention"] == "limits":  # a queue's recovered jobs follow the newer ones
        yield from compare_counted("values", values(ours), values(theirs))
    yield from compare_sequences(ours, theirs, replicated_seq)
    listings = [{subject: count for subject, count in twin.subjects.items() if not CHUNK.match(subject)}
                for twin in (restarted, failed_over)]
    if not differences and listings[0] != listings[1]:
        yield Difference("twin-listing", f"{listings[1]} instead of {listings[0]}")
