"""Reads a stream's state for matrix.py, lists how two states differ, and finds where `farshore check` announced a difference."""
import base64
import collections
import dataclasses
import re

from checks import ApiError
from matrix_generate import SHORT_AGE, SHORT_TTL

NO_MESSAGE, NO_CONSUMER = 10037, 10014
LIMITS = {"max_age", "max_msgs", "max_bytes", "max_msgs_per_subject", "max_msg_size", "discard", "discard_new_per_subject",
          "duplicate_window"}  # max_age caps the last
START = {"deliver_policy", "opt_start_seq", "opt_start_time"}

Difference = collections.namedtuple("Difference", "kind text consumer count", defaults=[None, None])  # count: of messages
Position = collections.namedtuple("Position", "config waiting")  # waiting: the sequences that are not acknowledged yet

# A warning's id is CHECK/EFFECT (docs/reference/formats.md "Check"), or GUARD/KIND for a finding of the check `plan`.
RENAMED = ("names/renamed",)
NO_MIRROR = ("coverage/no-mirror", "coverage/only-sourced")
LEFT_OUT = ("names/stays-down", "G7/cannot-move", "G7/no-steps", *NO_MIRROR,
            *(f"coverage/{reason}" for reason in ("sealed", "aggregate", "chained", "local-mirror")))
NOT_MIRRORING = "complete/not-mirroring"  # it says that any message may be missing
LACKS = ("complete/lacks-messages", "complete/lacks-newest")
KEEPS_REMOVED = ("complete/keeps-removed", "copies/keeps-removed")
# Maps a kind of difference to the warnings that announce it. Nothing excuses a kind that is not listed.
EXCUSES = {
    "name": (*RENAMED, *LEFT_OUT),
    "region": (*RENAMED, *LEFT_OUT),
    "no-copy": NO_MIRROR,
    "mirror": (*RENAMED, *LEFT_OUT),
    "left-out-of-failback": ("retention/other-retention", "names/no-failback"),
    "write-refused": (*LEFT_OUT, "names/loses-counters"),
    "messages-missing": (*LACKS, NOT_MIRRORING),
    "last-seq": (*LACKS, NOT_MIRRORING),
    "messages-extra": (*KEEPS_REMOVED, "complete/lacks-newest"),  # a message that it lacks would have replaced them
    "limit-raised": (*KEEPS_REMOVED, "names/raises-limits"),  # to what it holds
    "config-of-renamed": ("names/loses-settings", NOT_MIRRORING),  # sequences that begin at 1 rule out a first_seq
    "consumer-missing": tuple(f"G25/{kind}" for kind in ("bad-name", "no-config", "needs-acks", "overlaps", "over-limit")),
    "consumer-policy": ("names/deliver-policy", *RENAMED),
    "consumer-gets-replaced-values": ("fit/replaced-values",),
}


@dataclasses.dataclass
class State:
    region: str  # "" on a hub without a cluster
    config: dict
    last_seq: int
    size: int
    messages: dict  # sequence: (subject, headers, payload)
    consumers: dict  # name: Position

    def is_expiring(self):
        """Does it have a message that will be gone in a few seconds?"""
        brief = re.compile(rf"^Nats-TTL: {SHORT_TTL}\r$", re.M)
        return any(self.config["max_age"] == SHORT_AGE or brief.search(headers) for _, headers, _ in self.messages.values())

    def accepts_writes(self):
        """Of a small message on a new subject. Derived, because a trial would change the history."""
        config = self.config
        is_full = 0 < config["max_msgs"] <= len(self.messages) or 0 < config["max_bytes"] <= self.size + 100
        return bool(config.get("subjects")) and not config["sealed"] and not (config["discard"] == "new" and is_full)


def own_config(config):
    """Without the placement, the record of a promotion, and what the answering server adds."""
    metadata = {key: value for key, value in config.get("metadata", {}).items()
                if not key.startswith(("_nats", "farshore.promoted", "farshore.overrides"))}
    inert = {"subject_delete_marker_ttl": None} if config.get("sealed") else {}  # with it, servers refuse every update
    return {**config, "placement": None, "metadata": metadata, **inert}


def matches(config, subject):
    """The generated filters end with ">", and have no other wildcard."""
    filters = config.get("filter_subjects") or [config.get("filter_subject") or ">"]
    return any(subject.startswith(each[:-1]) for each in filters)


def waiting(info, messages):
    """The sequences that a consumer has yet to deliver, or to deliver again. The lab acknowledges in order."""
    config, delivered = info["config"], info["delivered"]["stream_seq"]
    own = [seq for seq, (subject, _, _) in messages.items() if matches(config, subject)]
    if config["deliver_policy"] == "last_per_subject" and info["num_pending"] < sum(seq > delivered for seq in own):
        own = sorted({messages[seq][0]: seq for seq in own}.values())
    unacked = [seq for seq in own if info["ack_floor"]["stream_seq"] < seq <= delivered]
    return unacked[max(len(unacked) - info["num_ack_pending"], 0):] + [seq for seq in own if seq > delivered]


def read_state(connection, name, consumers, seconds):
    """Raises ApiError if the stream does not exist or does not answer. Creates no consumer, and changes nothing."""
    info, messages, positions, seq = connection.api("STREAM.INFO." + name, seconds=seconds), {}, {}, 1
    if not info["cluster"].get("leader"):
        raise ApiError({"description": "no leader"})
    while True:
        try:
            message = connection.api("STREAM.MSG.GET." + name, {"seq": seq, "next_by_subj": ">"}, seconds)["message"]
        except ApiError as error:
            if error.args[0].get("err_code") != NO_MESSAGE:
                raise
            break
        messages[message["seq"]] = (message["subject"], *(base64.b64decode(message.get(key, "")).decode() for key in ("hdrs", "data")))
        seq = message["seq"] + 1
    for consumer in consumers:
        try:
            found = connection.api(f"CONSUMER.INFO.{name}.{consumer}", seconds=seconds)
            positions[consumer] = Position(own_config(found["config"]), waiting(found, messages))
        except ApiError as error:
            if error.args[0].get("err_code") != NO_CONSUMER:
                positions[consumer] = Position(None, error.args[0]["description"])
    state, region = info["state"], info["cluster"].get("name", "").partition("-")[0]  # a leaf node without a cluster reports its own name
    return State(region, own_config(info["config"]), state["last_seq"], state["bytes"], messages, positions)


def changed_fields(before, after):
    return {field: (before.get(field), after.get(field)) for field in sorted({*before, *after}) if before.get(field) != after.get(field)}


def describe(fields):
    return "; ".join(f"{field} was {old!r}, is {new!r}" for field, (old, new) in fields.items())


def find_rearmed(before, after):
    """Maps the sequences of pending schedules to those under which a run has published them again."""
    def schedules(state):
        return {(subject, payload, *sorted(re.findall(r"^Nats-Schedule.*", headers, re.M))): seq
                for seq, (subject, headers, payload) in state.messages.items() if re.search(r"^Nats-Schedule:", headers, re.M)}

    now = schedules(after)
    return {seq: now[key] for key, seq in schedules(before).items() if now.get(key, 0) > seq}


def find_moved(before, after):
    """Maps the sequence of the newest message to the one at the end of the gap, if a failover has moved it there unchanged."""
    old = max(before.messages, default=0)
    moved = [seq for seq, (subject, headers, payload) in after.messages.items()
             if f"Farshore-Moved: {old} {seq}\r" in headers and old not in after.messages
             and before.messages[old][::2] == (subject, payload)]
    return {old: moved[-1]} if moved else {}


def compare_messages(before, after):
    rearmed = find_rearmed(before, after) | find_moved(before, after)
    wanted = set(before.messages)
    if before.config["retention"] == "interest":  # the servers may remove at any time what no consumer waits for
        wanted = {seq for position in before.consumers.values() if position.config for seq in position.waiting}
    if missing := sorted(wanted - set(after.messages) - set(rearmed)):
        yield Difference("messages-missing", f"{missing} of {list(before.messages)}", count=len(missing))
    if extra := sorted(set(after.messages) - set(before.messages) - set(rearmed.values())):
        yield Difference("messages-extra", f"{extra} beside {list(before.messages)}; the first is {after.messages[extra[0]]!r:.200}",
                         count=len(extra))
    if changed := [seq for seq, message in before.messages.items() if after.messages.get(seq, message) != message]:
        yield Difference("messages-changed", f"{changed}; the first was {before.messages[changed[0]]}, is {after.messages[changed[0]]}")


def compare_waiting(name, before, after, now):
    """now is what the consumer has yet to deliver. A message that only one of the states has is the stream's difference."""
    old, moved = before.consumers[name], find_moved(before, after)
    old = old._replace(waiting=[moved.get(seq, seq) for seq in old.waiting])
    common = set(before.messages) & set(after.messages) | set(moved.values())
    text = f"had yet to deliver {old.waiting}, now {now}"
    if skipped := (set(old.waiting) - set(now)) & common:
        newest = {subject: seq for seq, (subject, _, _) in after.messages.items()}.values()
        is_replaced = old.config["deliver_policy"] == "last_per_subject" and skipped.isdisjoint(newest)
        yield Difference("consumer-skips-replaced-values" if is_replaced else "consumer-skips", text, name)
    if repeated := (set(now) - set(old.waiting)) & common:
        is_replaced = old.config["deliver_policy"] == "last_per_subject"  # what it passes over depends on the server version
        yield Difference("consumer-gets-replaced-values" if is_replaced else "consumer-repeats", text, name, len(repeated))


def without_starts(config):
    """A failover may set where each source continues. The comparison of the messages shows whether that is right."""
    sources = [{key: value for key, value in source.items() if key != "opt_start_seq"} for source in config.get("sources") or ()]
    return {**config, "sources": sources}


def compare(before, after, region):
    if after.region not in ("", region):
        yield Difference("region", f"it is in {after.region}")
    fields = changed_fields(without_starts(before.config), without_starts(after.config))
    for field, kind in (("num_replicas", "replicas"), ("sources", "sources")):
        if field in fields:
            yield Difference(kind, describe({field: fields.pop(field)}))
    # The stream was a mirror, which cannot have these.
    if lost := {field: fields.pop(field) for field in ("allow_msg_counter", "first_seq") if field in fields}:
        yield Difference("config-of-renamed", describe(lost))
    if fields:
        is_raised = all(field in ("max_msgs", "max_bytes") and new > old > 0 for field, (old, new) in fields.items())
        is_renamed = set(fields) <= {"duplicate_window", "max_msg_size"}
        kind = "limit-raised" if is_raised else "config-of-renamed" if is_renamed else "limits" if set(fields) <= LIMITS else "config"
        yield Difference(kind, describe(fields))
    yield from compare_messages(before, after)
    if after.last_seq < before.last_seq:
        yield Difference("last-seq", f"last_seq went back from {before.last_seq} to {after.last_seq}",
                         count=before.last_seq - after.last_seq)
    for name, old in before.consumers.items():
        new = after.consumers.get(name)
        if old.config is None:
            continue
        if new is None or new.config is None:
            yield Difference("consumer-missing", new.waiting if new else "it does not exist", name)
            continue
        fields = changed_fields(old.config, new.config)
        if start := {field: fields.pop(field) for field in sorted(START & set(fields))}:
            yield Difference("consumer-policy", describe(start), name)
        if fields:
            yield Difference("consumer-config", describe(fields), name)
        yield from compare_waiting(name, before, after, new.waiting)


class Announcements:
    """The WARNs and STOPs of `farshore check --json`, by stream."""

    def __init__(self, report):
        self.items = collections.defaultdict(list)
        self.texts = [(each.get("result"), f"{check['id']}: {each.get('name', '')} {each.get('evidence', '')}")
                      for check in report["checks"] for each in (check, *check["items"])]
        plan = next(check for check in report["checks"] if check["id"] == "plan")
        self.findings = {(item["guard"], item["kind"], item["name"]) for item in plan["items"] if not item["accepted"]}
        for check in report["checks"]:
            for item in check["items"]:
                _, stream, consumer = (*item["name"].split("/", 2), None, None)[:3]
                # A mirror's surplus is GO if a failover erases it. The matrix awaits no sample of it, but the twin test does.
                is_surplus = check["id"] == "copies" and item.get("effects")
                if stream and (item["result"] in ("WARN", "STOP") or is_surplus):
                    ids = {f"{check['id']}/{effect['id']}": effect["messages"] for effect in item.get("effects", ())}
                    ids |= {f"{item['guard']}/{item['kind']}": None} if "guard" in item else {}
                    self.items[stream.removesuffix("_MIRROR")].append({**item, "id": check["id"], "consumer": consumer, "ids": ids})

    def has_foreseen(self, guard):
        """Was this finding of a failover's plan in the check `plan`, with the same guard, kind and stream?"""
        name, reason = guard["id"].partition(":")[0], guard.get("reason") or {}
        about = "/".join(filter(None, (reason.get("account"), reason["subject"]))) if reason.get("subject") else name
        return (name, reason.get("kind"), about) in self.findings

    def has(self, stream, wanted):
        return any(name in wanted for item in self.items[stream] for name in item["ids"])

    def is_left_out(self, stream):
        return self.has(stream, LEFT_OUT) and not self.has(stream, RENAMED)

    def excuse(self, stream, difference):
        """The ids of the warnings that announced this difference, or an empty list.

        Together they must state at least as many messages as differ. For a consumer's difference, they must name the consumer.
        """
        def is_about_consumer(item, name):
            return name in RENAMED or difference.consumer in (None, item["consumer"], *re.findall(r"[\w-]+", item["evidence"]))

        found = {name: amount for item in self.items[stream] for name, amount in item["ids"].items()
                 if name in EXCUSES.get(difference.kind, ()) and is_about_consumer(item, name)}
        return sorted(found) if NOT_MIRRORING in found or sum(filter(None, found.values())) >= (difference.count or 0) else []
