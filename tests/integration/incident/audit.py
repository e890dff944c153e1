"""The auditor: compares what the applications were promised with what the streams have, and with what the plans stated.

It sends nothing, so that audit_test.py can give it any ledger. Each event of a ledger has `at`, `by`, `event` and `stream`:

    written     id, seq, sent      a publish or a KV put was acknowledged
    unanswered  id, sent           an attempt had no response, so it may have been stored
    delivered   consumer, id, seq  a Consume loop got the message; `via` names the stream that it came from
    acked       consumer, id, seq  the server confirmed its acknowledgement; it also has `via`, and both have `attempt`
    dropped     consumer, id, seq  a Consume loop got the message and ignored it, so it must come again; it also has `via`
    watched     id, seq            a KV watcher or an ordered consumer got the message
    accepted                       a publish to a deleted stream was acknowledged
    missed      id                 a KV get returned "key not found"
    paused      consumer           the consumer is paused, although no run is under way
    leftover    consumer           a consumer of farshore's exists, although no run is under way
    locked      until, seq         the process holds the lock from `at` until then
    ended       loop               a Consume loop or a KV watcher has ended
    refused     error              a plain create with the owner's config failed
    rejected    request, code      the servers responded to a write or a declare with this `error`
    stored      id, seq            the stream has the message

Events about a message also have checksums: `payload`, and `headers`, which covers the subject. Keys that are overwritten and deleted,
and objects that are replaced, have other events. Their ids end in #NUMBER, which counts the changes. An absent key has an empty id.

    setting     key, id            a change begins; it has `payload` and `is_deleted`, as have `read` and `saw`
    set         key, id, sent      the change was acknowledged
    read        key, id            a direct get or a download returned this
    saw         key, id            a KV watcher got this
    unreadable  key, error         a direct get or a download failed, however often it was tried
    value       key, id            the stream has this

The entry of a tenant's stream (tenants.py) covers one life of that name, and has more keys:

    owner         the names of its processes, and so the ids of its messages, start with this
    state         live, deleted, or stranded: the failover has left it in the dead region
    may_stay      it was created during the last run, and works from either region, so it need not have moved
    restarted_at  it was created during a run across domains, and moved afterwards by a plan that asked to restart its clients
    was_mirrored  it had a mirror at the crash
    was_known     the observer had saved its name by then
    was_stranded  it was stranded earlier
"""
import bisect
import collections
import dataclasses
import itertools
import math
import time

from workload import is_watched

IN_FLIGHT_S = 1  # a delivery and an acknowledgement may cross
OVERTAKEN_S = 30  # a delivery may wait for so long in a gateway that carries a large move
BALLAST = "ballast."  # starts the id of a message that only makes its stream large
UNSAVED_S = 2  # a server writes a consumer's state in the background, so a killed one forgets the last acknowledgements
FINISHED_JOBS = 4  # so many may stay in an idle work queue
AFTERMATH_S = 30  # after an isolated region has rejoined, until its clients have noticed that their consumers are gone
ELECTION_S = 15  # after a disturbance, a stream may reject writes for so long
PAUSE_S = 30  # without a write or a delivery, apart from disturbances
RTO_S = 300  # the same, whatever has happened
LIMIT_ERRORS = {10002, 10026, 10027}  # the account has no room for a message, a consumer, or a stream
HELD_BYTES = 1 << 20  # of a watcher's links to removed files: the servers replace small files all the time

Finding = collections.namedtuple("Finding", "check stream text")
# Sets of regions: those in which a stream accepts writes, has a mirror, and has its name without being a mirror.
Copies = collections.namedtuple("Copies", "origins mirrors named")
# Of a server: the stream of each folder in set-aside/streams and set-aside/unidentified, the bytes of the removed files that only
# the watcher's links keep, and the number of folders that `status` lists, which is None without a watcher.
Disk = collections.namedtuple("Disk", "aside unidentified held listed")


@dataclasses.dataclass
class Outage:
    """The death of the primary, and what the plans stated about it. The dictionaries are by stream."""
    at: float
    failed_over_at: float = math.inf
    is_reconciled: bool = False
    replicated: dict = dataclasses.field(default_factory=dict)  # the ids that the mirrors had
    loss: dict = dataclasses.field(default_factory=dict)  # at most so many are missing after the failover
    unrecoverable: dict = dataclasses.field(default_factory=dict)  # and so many after the reconcile
    floors: dict = dataclasses.field(default_factory=dict)  # by stream and consumer: it continues after this sequence
    redelivery: dict = dataclasses.field(default_factory=dict)  # for a queue, also a number of messages
    copied: dict = dataclasses.field(default_factory=dict)  # the reconcile appends so many, which consumers get as new ones
    filled: dict = dataclasses.field(default_factory=dict)  # and the failover itself so many, from a stream that sources them
    bridged: set = dataclasses.field(default_factory=set)  # the streams whose consumers run on the promoted mirror until a hand-over
    named: set = dataclasses.field(default_factory=set)  # the words in the findings of the failover's guards
    short_gaps: set = dataclasses.field(default_factory=set)  # the streams whose gap in the sequences may not suffice
    least_loss: dict = dataclasses.field(default_factory=dict)  # the mirror lacks at least so many
    values: dict = dataclasses.field(default_factory=dict)  # by stream and key: the id of the change that the mirror had
    planned_at: float = -math.inf
    unseen_s: float = 0  # for so long before the outage, no observer or no mirror may have followed the origins
    promoted_at: dict = dataclasses.field(default_factory=dict)  # after an early return, the old origin may accept writes until then
    has_returned_early: bool = False  # the primary started again while the failover ran


@dataclasses.dataclass
class Isolation(Outage):
    """The primary was cut off or frozen, and not dead. `replicated` and `loss` are from the time of the plan."""
    inside: tuple = ()  # the names of the applications there start like this
    is_fenced: bool = False  # self-fencing has promised that no loop ends, and that no lock has two holders
    rejoined_at: float = math.inf  # by then, no server has an old stream


@dataclasses.dataclass
class Evidence:
    streams: list  # as in workload.py
    events: list  # in order of time; read after `stored`
    stored: dict  # the ids in each stream
    read_at: float  # when the reading of `stored` began
    is_drained: bool  # the writes have ended, and the consumers have had their time
    outage: Outage | None = None
    kills: list = dataclasses.field(default_factory=list)  # when single servers were killed
    domain_moves: list = dataclasses.field(default_factory=list)  # from when to when a run moved writes to another domain
    readers: list = dataclasses.field(default_factory=list)  # the services that still run
    region: str = ""  # where the applications write now
    is_protected: bool = False  # both regions run, and NEXT has had its time
    copies: dict = dataclasses.field(default_factory=dict)  # the Copies of each tenant's name
    mirrored: dict = dataclasses.field(default_factory=dict)  # the ids in the tenants' mirrors, once the writes have ended
    sourced: dict = dataclasses.field(default_factory=dict)  # by stream, and by each one that sources it: its ids there, read later
    stalls: list = dataclasses.field(default_factory=list)  # from when to when starvation stopped some servers
    # By stream, and then by the name of its mirror or tail mirror. The configs are without what a move is meant to change.
    old_configs: dict = dataclasses.field(default_factory=dict)  # before the incident
    configs: dict = dataclasses.field(default_factory=dict)  # once the streams are at home again
    tail_messages: dict = dataclasses.field(default_factory=dict)  # by stream: how many its tail mirror has by then
    disturbances: list = dataclasses.field(default_factory=list)  # from when to when the story or a run kept streams from working
    ends: list = dataclasses.field(default_factory=list)  # when, and which server, ended without the story's doing
    disks: dict = dataclasses.field(default_factory=dict)  # the Disk of each server, while both regions run
    budget: dict = dataclasses.field(default_factory=dict)  # by limit of the account: what farshore's streams take, and their share
    earlier: "Evidence | None" = None  # the last one of the first incident, during the second

    @property
    def since(self):
        return self.earlier.read_at if self.earlier else -math.inf


def sample(ids):
    return f"{len(ids)} ({', '.join(sorted(ids)[:5])}{', ...' if len(ids) > 5 else ''})"


def went_to_old_origin(outage, write):
    if isinstance(outage, Isolation):  # while the network flaps, applications outside write to the primary too
        return write["at"] < outage.planned_at or (write["by"].startswith(outage.inside) and write["sent"] < outage.rejoined_at)
    return bool(outage) and (write["sent"] < outage.at or write["at"] < outage.promoted_at.get(write["stream"], -math.inf))


class Books:
    """The evidence about one stream."""

    def __init__(self, evidence, entry):
        self.evidence, self.outage, self.name, self.consumers = evidence, evidence.outage, entry["name"], entry["consumers"]
        self.events = collections.defaultdict(list)
        self.entry, self.owner = entry, entry.get("owner", "")
        self.inherited = collections.Counter(evidence.earlier.stored.get(self.name, ()) if evidence.earlier else ())
        for event in evidence.events:
            is_own = event["stream"] == self.name and (event["by"].startswith(self.owner) or not event["by"].startswith("tenant-"))
            if is_own and (event["at"] > evidence.since or self.outlasts_incident(event)):
                self.events[event["event"]].append(event)
        self.is_lock = entry.get("is_lock", False)
        stored = [] if self.is_lock else evidence.stored.get(self.name, [])
        self.stored = [name for name in stored if not name.startswith(BALLAST)]
        self.ballast = collections.Counter(name for name in stored if name.startswith(BALLAST))
        self.filled = {f"{BALLAST}{number}" for number in range(entry.get("ballast", 0))}  # and replicated before any outage
        self.written = {event["id"]: event for event in self.events["written"] if event["at"] < evidence.read_at}
        self.retention = entry.get("config", {}).get("retention", "limits")
        self.isolation = self.outage if isinstance(self.outage, Isolation) else None
        is_queue = self.retention != "limits"  # it deletes what was delivered
        self.present = {*self.stored, *(event["id"] for event in self.events["delivered"] if is_queue)}
        self.replicated = set(self.outage.replicated.get(self.name, ())) - self.filled if self.outage and not self.is_lock else set()
        self.replicated = {name for name in self.replicated if name.startswith(self.owner)}
        self.kills = [*evidence.kills, *([self.outage.at] if entry.get("was_stranded") else [])]
        self.missing = set(self.written) - self.present
        # A promotion forgets the message ids (docs/guide/fail-over.md), so it cannot detect the repeat of an unanswered publish.
        promotions = [*evidence.domain_moves, *([(self.outage.at, self.outage.failed_over_at)] if self.outage else [])]
        promotions += [(self.outage.at, self.outage.rejoined_at)] if self.isolation else []
        answered = {event["id"]: event["at"] for event in self.events["written"]}
        self.resent = {event["id"] for event in self.events["unanswered"]
                       if any(event["sent"] < end and answered.get(event["id"], math.inf) > start for start, end in promotions)}

    def outlasts_incident(self, event):
        """Whether an event of the first incident says what the second must preserve, or must not repeat."""
        return (event["event"] in ("delivered", "acked", "setting", "set", "unanswered")
                or (event["event"] == "written" and event["id"] in self.inherited))

    def is_unreplicated(self, name):
        return name not in self.replicated and went_to_old_origin(self.outage, self.written[name])

    def is_split(self, at):
        """Whether both regions may have served the stream at that time, or a client may not yet have noticed the end of that."""
        return bool(self.isolation) and self.isolation.at - UNSAVED_S < at < self.isolation.rejoined_at + AFTERMATH_S

    def is_race(self, at):
        """Without self-fencing, an isolated region serves its old streams until its watchers have proof of the failover."""
        return self.is_split(at) and not self.isolation.is_fenced

    def lacked(self):
        """What was acknowledged when the failover of an isolated region was planned, and not in the mirror."""
        return {name for name, event in self.written.items() if event["at"] < self.isolation.planned_at} - self.replicated


def check_used(books):
    if not books.events["locked" if books.is_lock else "set" if "objects" in books.entry else "written"]:
        yield "the ledger has no write, so it proves nothing"


def check_replicated(books):
    if lost := books.replicated - books.present:
        yield f"messages that the mirror had are lost: {sample(lost)}"


def check_ballast(books):
    if wrong := {name for name in books.filled if books.ballast[name] != 1}:
        yield f"old messages are lost or stored twice: {sample(wrong)}"


def check_missed(books):
    """The mirror may have lacked a key before the outage, and an isolated region has its own copies."""
    def is_false(event):
        is_after_outage = books.outage and event["at"] > books.outage.at + IN_FLIGHT_S
        return event["id"] in books.filled or (event["id"] in books.replicated and is_after_outage and not books.isolation)
    if false := list(filter(is_false, books.events["missed"])):
        times = " to ".join(time.strftime("%T", time.localtime(false[index]["at"])) for index in (0, -1))
        yield f'gets returned "key not found" for replicated keys from {times}: {sample({event["id"] for event in false})}'


def check_loss(books):
    tail = set(filter(books.is_unreplicated, books.missing))
    if lost := books.missing - tail - books.replicated:
        yield f"messages that no outage explains are lost: {sample(lost)}"
    if tail and books.isolation:
        if books.outage.is_reconciled:
            yield f"unreplicated messages are lost: {sample(tail)}"
    elif tail:
        stated = (books.outage.unrecoverable if books.outage.is_reconciled else books.outage.loss).get(books.name) or 0
        if len(tail) > stated:
            yield f"unreplicated messages are lost: {sample(tail)}; the plan stated at most {stated}"


def check_bound(books):
    """An isolated region goes on writing, so the stated loss holds only for the time of the plan. None stands for no bound."""
    stated = books.outage.loss.get(books.name, 0) if books.isolation else None
    if stated is not None and len(books.lacked()) > stated:
        yield f"the mirror lacked {sample(books.lacked())}; the plan stated at most {stated}"


def find_peak_rate(books, until):
    """The most writes within one second, in the two minutes before that time."""
    times = sorted(event["at"] for kind in ("written", "set", "unanswered") for event in books.events[kind]
                   if until - 120 < event["at"] < until)
    return max((bisect.bisect(times, at + 1) - index for index, at in enumerate(times)), default=0)


def check_tight(books):
    """The stated range must not exaggerate. The ledger has no count of the writes to a lock, of chunks, or of ballast."""
    outage = books.outage
    if not outage or books.name not in outage.least_loss or books.is_lock or books.filled or "objects" in books.entry:
        return
    if books.entry.get("moment") in ("away", "returned", "homing"):  # the plan was about a deleted stream of this name
        return
    lacked = sum(map(books.is_unreplicated, books.written))
    lacked += sum(is_unreplicated_change(books, outage, event) for event in books.events["set"])
    lacked += sum(outage.at - outage.unseen_s - IN_FLIGHT_S < event["sent"] < outage.planned_at for event in books.events["unanswered"])
    lacked += len(books.evidence.readers)  # a killed application may not have recorded its last write
    if outage.least_loss[books.name] > lacked:
        yield f"the plan stated a loss of at least {outage.least_loss[books.name]}, and the mirror lacked at most {lacked}"
    seconds = outage.unseen_s + outage.planned_at - outage.at + 3  # for the last sample's age, and the plan's margin
    most = lacked + math.ceil(seconds * 2 * max(1, find_peak_rate(books, outage.planned_at)))  # a late sample raises a measured rate
    if (outage.loss.get(books.name) or 0) > most:
        yield f"the plan stated a loss of up to {outage.loss[books.name]}, and the applications can have written at most {most}"


def check_twice(books):
    counts = collections.Counter(books.stored)
    if twice := {name for name, count in counts.items() if count > max(1 + (name in books.resent), books.inherited[name])}:
        yield f"messages are stored twice: {sample(twice)}"


def check_reused(books):
    """A sequence must name one acknowledged message for ever, unless a failover's plan said that the gap may not suffice.

    No gap covers what a region without self-fencing goes on writing after the plan. So of that time, only the stored messages count.
    """
    outages = (books.outage, books.evidence.earlier and books.evidence.earlier.outage)
    if any(outage and books.name in outage.short_gaps for outage in outages):
        return
    writes = [event for kind in ("written", "locked") for event in books.events[kind]
              if not (books.is_race(event["at"]) and event["at"] > books.outage.planned_at)]
    names = collections.defaultdict(set)
    for event in writes + [event for event in books.events["stored"] if event["id"] in books.written]:
        if "seq" in event:
            names[event["seq"]].add(event.get("id") or f"the lock of {event['by']} at {event['at']}")
    if reused := sorted(seq for seq in names if len(names[seq]) > 1):
        yield f"sequences are used twice: {sample(list(map(str, reused)))}; {reused[0]} names {' and '.join(sorted(names[reused[0]]))}"


def check_sourced_twice(books):
    """A sourcing stream may have a message as often as its source."""
    own = collections.Counter(books.stored)
    for copy, ids in books.evidence.sourced.get(books.name, {}).items():
        if twice := {name for name, count in collections.Counter(ids).items() if count > max(1 + (name in books.resent), own[name])}:
            yield f"{copy} has sourced messages twice: {sample(twice)}"


def check_unsourced(books):
    for copy, ids in books.evidence.sourced.get(books.name, {}).items():
        if skipped := set(books.stored) - set(ids):
            yield f"{copy} has not sourced: {sample(skipped)}"


def check_order(books):
    """A message must follow each one that was acknowledged before it was sent. A reconcile appends the unreplicated ones."""
    stored = [name for name in dict.fromkeys(books.stored) if name in books.written]
    old = [name for name in stored if name in books.inherited]
    if early := {one for one, other in zip(old, filter(set(old).__contains__, books.inherited), strict=True) if one != other}:
        yield f"messages have changed their order since the first incident: {sample(early)}"
    new = [name for name in stored if name not in books.inherited]
    tail = [name for name in new if books.is_unreplicated(name)]
    tail = list(filter(books.lacked().__contains__, tail)) if books.isolation else tail  # later, it also writes to the new stream
    if early := {one for one, other in itertools.pairwise(tail) if books.written[one]["seq"] > books.written[other]["seq"]}:
        yield f"unreplicated messages are stored before older ones: {sample(early)}"
    unsure = {event["id"] for event in books.events["unanswered"]}  # an earlier attempt may have stored them
    writes = [books.written[name] for name in new if name not in unsure and not books.is_unreplicated(name)]
    writes = [event for event in writes if not books.is_split(event["at"]) or event["id"] in books.replicated]
    last_sent = itertools.accumulate((event["sent"] for event in writes), max)
    if late := {event["id"] for event, sent in zip(writes, last_sent, strict=True) if event["at"] < sent}:
        yield f"messages are stored after ones that were sent later: {sample(late)}"


def check_finished(books):
    finished = set(books.stored) & {event["id"] for event in books.events["acked"] if event["at"] < books.evidence.read_at}
    if books.retention == "workqueue" and books.evidence.is_drained and len(finished) > FINISHED_JOBS:
        yield f"it still has finished jobs: {sample(finished)}"


def check_skipped(books):
    """Without a tail mirror or a folder, an interest stream loses unreplicated messages that only some of its consumers had got."""
    for consumer in books.consumers if books.evidence.is_drained else ():
        skipped = books.present - {event["id"] for event in books.events["delivered"] if event["consumer"] == consumer}
        skipped -= {event["id"] for event in books.events["delivered"] if event["at"] < books.evidence.since}
        lost = set(filter(books.is_unreplicated, (skipped & set(books.written)) - set(books.stored)))
        if lost and len(lost | books.missing) <= (books.outage.unrecoverable.get(books.name) or 0):
            skipped -= lost
        if skipped:
            yield f"{consumer} never got: {sample(skipped)}"


def find_repeats(books, consumer):
    """Each delivery of a message whose acknowledgement was confirmed before, with the latest such acknowledgement."""
    acks = collections.defaultdict(list)
    for event in books.events["acked"]:
        if event["consumer"] == consumer:
            acks[event["id"]].append(event)
    for event in books.events["delivered"]:
        if event["consumer"] == consumer and (earlier := [ack for ack in acks[event["id"]] if ack["at"] < event["at"] - IN_FLIGHT_S]):
            yield event, earlier[-1]


def find_handed_over(books, consumer):
    """The lowest sequence that the hand-over from a bridge may repeat: the oldest one that was unacknowledged on the promoted mirror.

    The hand-over follows the mirror's last delivery, so a later acknowledgement may have come too late for it.
    """
    if not books.outage or books.name not in books.outage.bridged:
        return math.inf
    deliveries = [event for kind in ("delivered", "dropped") for event in books.events[kind]
                  if event["consumer"] == consumer and event["at"] > books.outage.at + IN_FLIGHT_S]
    ended = max((event["at"] for event in deliveries if event["via"] != books.name), default=-math.inf)
    settled = {event["seq"] for event in books.events["acked"]
               if event["consumer"] == consumer and event["via"] != books.name and event["at"] < ended}
    floor = books.outage.floors.get((books.name, consumer), 0)
    unsettled = {event["seq"] for event in deliveries if event["via"] == books.name and event["seq"] > floor} - settled
    return min(unsettled, default=math.inf)


def is_overtaken(delivery, ack):
    """The server sent this delivery first, and repeated it to another client while it was still under way."""
    return (delivery.get("attempt", 1) < ack.get("attempt", 1) and (delivery["via"], delivery["seq"]) == (ack["via"], ack["seq"])
            and delivery["by"] != ack["by"] and delivery["at"] < ack["at"] + OVERTAKEN_S)


def is_stalled(books, delivery, ack):
    """The server may have repeated the delivery before the acknowledgement, and a stopped server then held it up."""
    return any(start - IN_FLIGHT_S < ack["at"] and delivery["at"] < end + IN_FLIGHT_S for start, end in books.evidence.stalls)


def check_redelivery(books):
    outage, name = books.outage, books.name
    for consumer in books.consumers:
        replayed, copied, unstated = set(), set(), set()
        handed_over = find_handed_over(books, consumer)
        for delivery, ack in find_repeats(books, consumer):
            if delivery["at"] < books.evidence.since or books.is_split(ack["at"]):  # count_harm() reports what both regions consumed
                continue
            is_revived = outage and outage.promoted_at and delivery["id"] in books.written and books.is_unreplicated(delivery["id"])
            is_from_old_region = outage and (ack["at"] < outage.at + IN_FLIGHT_S or is_revived)
            is_tail = is_from_old_region and delivery["id"] not in books.replicated  # its sequence may be used again
            is_second_copy = delivery["id"] in books.resent and (is_tail or delivery["seq"] != ack["seq"])
            if is_second_copy or any(kill - UNSAVED_S < ack["at"] < kill + IN_FLIGHT_S for kill in books.kills):
                continue
            spans_outage = is_from_old_region and delivery["at"] > outage.at
            if is_stalled(books, delivery, ack) or (not spans_outage and is_overtaken(delivery, ack)):
                continue
            if ack["via"] != name == delivery["via"] and delivery["seq"] >= handed_over:
                continue
            if not is_from_old_region:
                unstated.add(delivery["id"])
            elif is_tail:
                copied.add(delivery["id"])
            else:
                (replayed if ack["seq"] > outage.floors.get((name, consumer), math.inf) else unstated).add(delivery["id"])
        if unstated:
            yield f"{consumer} got messages again that no plan stated: {sample(unstated)}"
        if replayed and len(replayed) > outage.redelivery.get(name, math.inf):
            yield f"{consumer} got messages again: {sample(replayed)}; the plan stated at most {outage.redelivery[name]}"
        if copied and len(copied) > outage.copied.get(name, 0) + outage.filled.get(name, 0):
            yield f"{consumer} got unreplicated messages again: {sample(copied)}; the reconcile stated {outage.copied.get(name, 0)}"


def check_ended(books):
    for event in books.events["ended"]:
        if event["at"] > books.entry.get("restarted_at", -math.inf) and not books.is_race(event["at"]):
            yield f"{event['loop']} in {event['by']} has ended"


def check_paused(books):
    for consumer in sorted({event["consumer"] for event in books.events["paused"]}):
        yield f"the consumer {consumer} was left paused"


def check_leftover(books):
    for consumer in sorted({event["consumer"] for event in books.events["leftover"]}):
        yield f"a run has left its consumer {consumer}"


def find_second_holders(books):
    """Each grant of the lock while a rival held it, with that rival."""
    until = {}
    for event in books.events["locked"]:
        if rivals := [name for name, end in until.items() if name != event["by"] and end > event["at"] and event["until"] > event["at"]]:
            yield event, rivals[0]
        until[event["by"]] = event["until"]


def check_lock(books):
    for event, rival in itertools.islice((pair for pair in find_second_holders(books) if not books.is_race(pair[0]["at"])), 1):
        yield f"{event['by']} got the lock while {rival} held it"


def check_config(books):
    for event in books.events["refused"]:
        yield f"the owner's plain create fails in {event['by']}: {event['error']}"


def check_copies(books):
    for name, config in books.evidence.configs.get(books.name, {}).items():
        old = books.evidence.old_configs[books.name].get(name, config)
        if books.outage and books.outage.unrecoverable.get(books.name):  # the mirror then records what may be missing
            old, config = ({**each, "metadata": {**each["metadata"], "farshore.unrecovered": None}} for each in (old, config))
        if changed := {key: (old.get(key), config.get(key)) for key in sorted({*old, *config}) if old.get(key) != config.get(key)}:
            yield f"the config of {name} has changed (before, after): {changed}"


def check_tail(books):
    if books.evidence.tail_messages.get(books.name) == 0:
        yield "its tail mirror has copied no message"


def list_watchers(books):
    """The processes whose KV watchers or ordered consumers have had their time."""
    is_due = books.evidence.is_drained and is_watched(books.entry)
    return [name for name in books.evidence.readers if is_due and name.startswith(books.owner or "service-")]


def check_watched(books):
    """A watcher must see each key that is written once, although it may have been ahead of the promoted mirror."""
    for reader in list_watchers(books):
        seen = [event for event in books.events["watched"] if event["by"] == reader]
        skipped = books.present - {event["id"] for event in seen}
        raced = max((event["seq"] for event in seen if books.is_race(event["at"])), default=0)  # it continues after that sequence
        skipped -= {event["id"] for event in books.events["stored"] if event.get("seq", math.inf) <= raced}
        if books.outage and books.name in books.outage.short_gaps:  # then it may skip the sequences that it had seen before
            ahead = max((event["seq"] for event in seen if event["at"] < books.outage.at + IN_FLIGHT_S), default=0)
            skipped -= {event["id"] for event in books.events["written"] if event["seq"] <= ahead and event["at"] > books.outage.at}
        if skipped:
            yield f"the reader in {reader} never saw: {sample(skipped)}"


def check_content(books):
    for kind, part in itertools.product(("stored", "delivered", "watched"), ("payload", "headers")):
        if changed := {event["id"] for event in books.events[kind] if part in event
                       and event[part] != books.written.get(event["id"], event).get(part)}:
            yield f"messages were {kind} with other {'bytes' if part == 'payload' else 'headers or subjects'}: {sample(changed)}"
    payloads = {event["id"]: event["payload"] for event in books.events["setting"]}
    if changed := {event["id"] for kind in ("read", "saw") for event in books.events[kind]
                   if event["payload"] != payloads.get(event["id"], event["payload"])}:
        yield f"values were read with other bytes: {sample(changed)}"


def number_of(change):
    return int(change.rpartition("#")[2]) if "#" in change else -1


def is_unreplicated_change(books, outage, event):
    replicated = outage.values.get((books.name, event["key"]), "") if outage else ""
    return went_to_old_origin(outage, event) and number_of(event["id"]) > number_of(replicated)


def find_valid_values(books):
    """By key: the ids that a reader may get, and "" if the key may be absent.

    Those are the last acknowledged change that no outage excuses, all later ones, and any whose request may have arrived late.
    """
    outages = [outage for outage in (books.outage, books.evidence.earlier and books.evidence.earlier.outage)
               if outage and (not outage.is_reconciled or outage.unrecoverable.get(books.name))]
    latest = {event["key"]: number_of(event["id"]) for event in books.events["set"] if event["at"] < books.evidence.read_at
              and not any(is_unreplicated_change(books, outage, event) for outage in outages)}
    late = {event["id"] for event in books.events["unanswered"]}
    valid = {event["key"]: set() if event["key"] in latest else {""} for event in books.events["setting"]}
    for event in books.events["setting"]:
        if number_of(event["id"]) >= latest.get(event["key"], 0) or event["id"] in late:
            valid[event["key"]].add("" if event["is_deleted"] else event["id"])
    return valid


def check_latest(books):
    valid = find_valid_values(books)
    reads = [event for event in books.events["read"] if event["key"] in valid]
    for reader in list_watchers(books):
        last = {event["key"]: event for event in books.events["saw"] if event["by"] == reader}
        may_skip = (books.outage and books.name in books.outage.short_gaps) or any(
            books.is_race(event["at"]) for event in books.events["watched"] if event["by"] == reader)
        reads += [] if may_skip else [last.get(key, {"key": key, "by": reader, "is_deleted": True}) for key in valid]
    found = {(event["key"], event["by"], "" if event["is_deleted"] else event["id"]) for event in reads}
    for key, reader, value in sorted(found):
        if value not in valid[key]:
            yield f"{reader} has {value or 'nothing'} for {key}, and should have one of {sorted(valid[key], key=number_of)[-3:]}"
    for key, error in sorted({(event["key"], event["error"]) for event in books.events["unreadable"]}):
        yield f"{key} cannot be read: {error}"


def list_disturbances(books):
    isolated = [(books.isolation.at, books.isolation.rejoined_at)] if books.isolation else []
    return [*books.evidence.disturbances, *books.evidence.stalls, *isolated]


def check_rejected(books):
    def is_explained(event):
        is_disturbed = any(start < event["at"] < end + ELECTION_S for start, end in list_disturbances(books))
        return event["code"] not in LIMIT_ERRORS and (event["request"] != "write" or is_disturbed)
    counts = collections.Counter((event["request"], event["code"], event["error"])
                                 for event in books.events["rejected"] if not is_explained(event))
    for (request, code, error), count in counts.items():
        yield f"the servers rejected a {request} {count} times: {error} ({code})"


def count_undisturbed(books, start, end):
    """The seconds between these times in which nothing disturbed the streams."""
    seconds = 0
    for begin, until in sorted(list_disturbances(books)):
        seconds, start = seconds + max(0, min(begin, end) - start), max(start, until)
    return seconds + max(0, end - start)


def check_pause(books):
    """Of each service's writes, and of each consumer. An isolated region's applications wait for as long as the story likes."""
    times = collections.defaultdict(list)
    for event in sorted((event for kind in ("written", "set", "acked") for event in books.events[kind]), key=lambda event: event["at"]):
        if event["at"] > books.evidence.since and event["by"].startswith(("service-", "tenant-")):
            times[event.get("consumer") or event["by"]].append(event["at"])
    for who in () if books.entry.get("was_stranded") else sorted(times):
        for start, end in itertools.pairwise(times[who]):
            if end - start > PAUSE_S and (count_undisturbed(books, start, end) > PAUSE_S or (end - start > RTO_S and not books.isolation)):
                yield f"{who} did not work for {end - start:.0f} s from {time.strftime('%T', time.localtime(start))} on"


def check_foreign(books):
    got = {*books.present, *(event["id"] for kind in ("delivered", "watched") for event in books.events[kind])}
    if foreign := {name for name in got if not name.startswith(books.owner)}:
        yield f"it has messages of the deleted stream of that name: {sample(foreign)}"


def find_misplaced(entry, copies, region):
    """Unless a tenant's stream is in the region, and has a mirror in the other one."""
    if copies.origins != {region} and not (entry["may_stay"] and len(copies.origins) == 1):
        yield f"it accepts writes in {sorted(copies.origins)}, and should do so in {region}"
    if not copies.mirrors - copies.origins:
        yield "it has no mirror in the other region"


def check_placed(books):
    if books.owner and books.evidence.is_protected:
        yield from find_misplaced(books.entry, books.evidence.copies[books.name], books.evidence.region)


def check_mirror(books):
    if books.name in books.evidence.mirrored and (wrong := set(books.evidence.mirrored[books.name]) ^ set(books.stored)):
        yield f"its mirror differs in these messages: {sample(wrong)}"


def check_stranded(books):
    if (books.entry.get("was_known") or books.entry.get("was_mirrored")) and books.name not in books.outage.named:
        yield "the failover has left it behind, and no guard named it"


def check_returned(books):
    """A stranded stream can be read again once its region is back."""
    if books.outage.is_reconciled:
        for check in (check_loss, check_twice, check_order, check_content):
            yield from check(books)


def check_answers(books):
    if old := {event["key"] for event in books.events["read"] if not event["is_deleted"] and event["id"].startswith(books.owner)}:
        yield f"it was deleted, and direct gets return its keys: {sample(old)}"


def check_deleted(books):
    if any(entry["name"] == books.name and entry["state"] != "deleted" for entry in books.evidence.streams):
        return  # check_foreign() covers its successor
    copies = books.evidence.copies[books.name]
    if regions := copies.origins | (copies.named & {books.evidence.region}):
        yield f"it was deleted, and is back in {sorted(regions)}"
    if books.events["accepted"]:
        yield "it was deleted, and a publish to it is acknowledged"


# ---- the servers: each check gets the evidence, and yields a subject and a text ----


def may_end(outage, at, server):
    """A watcher may stop a server of east for its region's failover, or by self-fencing while the region is cut off."""
    if not outage or not server.startswith("east-"):
        return False
    if isinstance(outage, Isolation):
        return (outage.at if outage.is_fenced else outage.planned_at) < at < outage.rejoined_at + AFTERMATH_S
    return outage.has_returned_early and outage.at < at < outage.failed_over_at + AFTERMATH_S


def check_killed(evidence):
    for at, server in evidence.ends:
        if at > evidence.since and not may_end(evidence.outage, at, server):
            yield server, f"it ended at {time.strftime('%T', time.localtime(at))}, although its region was neither cut off nor failed over"


def check_held(evidence):
    for server, disk in evidence.disks.items():
        if disk.held > HELD_BYTES:
            yield server, f"the watcher's links keep {disk.held} bytes that the server has removed"


def check_aside(evidence):
    """With watchers, a failback deletes the folders that it has recovered, and `status` lists the others."""
    deleted = {entry["name"] for entry in evidence.streams if entry.get("state") == "deleted"}
    for server, disk in evidence.disks.items():
        folders = [*disk.aside, *disk.unidentified]
        if folders and not (evidence.outage and server.startswith("east-")):
            yield server, f"streams were set aside without a failover of its region: {sample(folders)}"
        elif disk.listed is not None and (recovered := [name for name in disk.aside if name not in deleted]):
            yield server, f"the failback has left the folders of recovered streams: {sample(recovered)}"
        elif disk.listed not in (None, len(folders)):
            yield server, f"`status` lists {disk.listed} of the folders that are set aside: {sample(folders)}"


def check_budget(evidence):
    for limit, (taken, share) in evidence.budget.items():
        if taken > share:
            yield limit, f"farshore's streams and the mirrors take {taken}, and their share is {share}"


CHECKS = {"used": check_used, "replicated": check_replicated, "loss": check_loss, "bound": check_bound, "twice": check_twice,
          "skipped": check_skipped, "redelivery": check_redelivery, "ended": check_ended, "lock": check_lock, "config": check_config,
          "ballast": check_ballast, "missed": check_missed, "paused": check_paused, "watched": check_watched, "foreign": check_foreign,
          "placed": check_placed, "mirror": check_mirror, "order": check_order, "finished": check_finished, "leftover": check_leftover,
          "copies": check_copies, "tail": check_tail, "tight": check_tight, "content": check_content, "latest": check_latest,
          "rejected": check_rejected, "pause": check_pause, "sourced_twice": check_sourced_twice,
          "unsourced": check_unsourced, "reused": check_reused}
CHECKS_BY_STATE = {"live": CHECKS, "stranded": {"stranded": check_stranded, "returned": check_returned},
                   "deleted": {"deleted": check_deleted, "answers": check_answers}}
SERVER_CHECKS = {"killed": check_killed, "held": check_held, "aside": check_aside, "budget": check_budget}
# These may fail while consumers and copies work off their backlog, or until the observer and the watchers have had their time.
LAGGING = {"skipped", "watched", "finished", "tail", "latest", "answers", "held", "aside", "unsourced"}


def audit(evidence):
    """The findings; none if the audit passes."""
    all_books = [Books(evidence, entry) for entry in evidence.streams]
    findings = [Finding(name, books.name, text) for books in all_books
                for name, check in CHECKS_BY_STATE[books.entry.get("state", "live")].items() for text in check(books)]
    return findings + [Finding(name, *found) for name, check in SERVER_CHECKS.items() for found in check(evidence)]


def count_harm(evidence):
    """What an isolation may cost without failing the audit."""
    harm = dict.fromkeys(("Consume loops ended", "KV watchers ended", "grants of a held lock", "jobs run again"), 0)
    for books in (Books(evidence, entry) for entry in evidence.streams):
        harm["Consume loops ended" if books.consumers else "KV watchers ended"] += len(books.events["ended"])
        harm["grants of a held lock"] += len(list(find_second_holders(books)))
        for consumer in books.consumers if books.retention == "workqueue" else ():
            harm["jobs run again"] += len({delivery["id"] for delivery, _ in find_repeats(books, consumer)})
    return harm


def summarize(evidence):
    """A line of figures for each stream, and one for the harm of an isolation."""
    if isinstance(evidence.outage, Isolation):
        yield ", ".join(f"{count} {what}" for what, count in count_harm(evidence).items())
    for entry in evidence.streams:
        books = Books(evidence, entry)
        if entry.get("state", "live") != "live":
            yield f"{books.name}: {entry['state']}"
            continue
        repeats = sum(1 for consumer in books.consumers for _ in find_repeats(books, consumer))
        yield (f"{books.name} ({entry.get('moment', entry['declare'])}): {len(books.written) or len(books.events['locked'])} written, "
               f"{len(books.events['set'])} overwritten, "
               f"{len(books.missing)} missing, {len(books.stored) - len(set(books.stored))} stored twice, {repeats} delivered again, "
               f"{len(books.events['declared'])} pod starts"
               + (f"; {sum(event['via'] != books.name for event in books.events['delivered'])} delivered over a bridge"
                  if books.filled and books.consumers else "")
               + "".join(f"; {copy} has {len(ids)}" for copy, ids in evidence.sourced.get(books.name, {}).items())
               + (f"; the mirror lacked {len(books.lacked())}" if books.isolation and not books.is_lock else "")
               + (f"; the plan stated a loss of {books.outage.least_loss[books.name]} to {books.outage.loss[books.name]}"
                  if books.outage and books.name in books.outage.least_loss else ""))
