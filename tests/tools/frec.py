#!/usr/bin/env python3
"""frec.py - a reader of recordings that shares nothing with ours but docs/develop/stored-formats.md "Recording".

Why:   a format that only its own program can read is no format; the test holds the two together.
How:   zstdcat gives the text; the tables below are those of that page.
Usage: frec.py FILE      prints every event as a complete line, as event_encode() does
"""
import json
import subprocess
import sys

MS = 1_000_000

# type: (keys, teller, shared, [(moving field, step)])
KINDS = {
    "region": ("region", "", "", []), "conn": ("region", "", "", []), "verdict": ("region", "", "", []),
    "past": ("region", "", "", []), "ask": ("region kind", "", "", []), "pace": ("region kind", "", "", []),
    "tick": ("", "", "", [("late_ns", MS)]),
    "window": ("region kind", "", "", [("rtt_ns", 100_000)]),
    "server": ("server kind", "", "", [("rtt_ns", 100_000)]),
    "stats": ("server is_push", "", "", [(name, 1) for name in (
        "cpu_milli_pct", "mem_bytes", "in_msgs", "out_msgs", "in_bytes", "out_bytes")]),
    "bye": ("server", "", "", []), "meta": ("server", "", "", []), "gateways": ("server", "", "", []),
    "gateway": ("server remote direction peer_id", "", "",
                [("msgs", 1), ("bytes", 1), ("uptime_ns", 1000 * MS)]),
    "gateway_config": ("server remote", "", "", []),
    "meta_peer": ("server peer", "", "", [("active_ns", MS), ("lag", 1)]),
    "stream": ("account stream", "server",
               "leader msgs bytes first_seq last_seq last_ts_ns deleted consumers created_ns",
               [("msgs", 1), ("bytes", 1), ("last_seq", 1), ("last_ts_ns", MS)]),
    "mirror": ("server account stream", "", "", [("lag", 1), ("active_ns", MS)]),
    "replica": ("server peer", "", "", []),
    "stream_config": ("account stream", "server",
                      "subjects origin external retention storage replicas sources raw", []),
    "streams": ("server has_config", "", "", []),
    "advisory": ("kind account stream", "", "", []), "probe_config": ("name region", "", "", []),
    "probe": ("name region", "", "", [("rtt_ns", 100_000)]),
    "write": ("via subject", "", "", [("rtt_ns", 100_000)]),
    "drop": ("where", "", "", []), "note": ("severity source", "", "", []),
    "start": ("", "", "", []), "settings": ("", "", "", []), "key": ("", "", "", []),
    "resize": ("", "", "", []), "fault": ("", "", "", []),
    "recorder": ("", "", "", []), "mark": ("", "", "", []), "screen": ("", "", "", []), "shown": ("", "", "", []),
    "past_server": ("server", "", "", []), "past_stream": ("account stream", "", "", []),
    "consumer": ("account stream consumer", "server", "created_ns ack_seq delivered_seq unacked pending raw",
                 [("ack_seq", 1), ("delivered_seq", 1), ("unacked", 1), ("pending", 1)]),
    "observer": ("", "", "", []),
    "run": ("run", "", "", []), "step": ("run id", "", "", []), "lock": ("", "", "", []),
    "stream_end": ("account stream", "", "", []),
    "dns_record": ("name kind region", "", "", []), "dns_server": ("name kind role server", "", "", []),
    "dns_answer": ("name kind role server", "", "", [("ttl_s", 1), ("rtt_ns", 100_000)]),
    "cost": ("", "", "", []), "gateway_tls": ("server remote", "", "", []),
}
# These types have no number, and nothing follows them.
APART = {"run", "step", "lock", "stream_end", "dns_record", "dns_server", "dns_answer", "cost", "gateway_tls"}
CLOCKS = {("gateway", "uptime_ns")}
OWN = {"type", "seq", "mono_ns", "at_ns", "after_ms", "by", "of"}


class Kind:
    """The last event of one kind."""

    def __init__(self, type_name, names):
        self.type = type_name
        self.names = names  # keys and teller with their values
        self.values = {}
        self.mono_ns = 0
        self.next = None


class Reader:
    """What a reader knows at each line."""

    def __init__(self):
        self.stamps = (0, 0, 0)
        self.last = None
        self.forget()

    def forget(self):
        """A frame with a snapshot begins."""
        self.kinds, self.numbered, self.shared, self.last = {}, [], {}, None

    def kind_of(self, type_name, names):
        """The kind of these names, made where it is new."""
        key = (type_name, json.dumps(names))
        if key not in self.kinds:
            self.kinds[key] = Kind(type_name, names)
            if type_name not in APART:
                self.numbered.append(self.kinds[key])
        return self.kinds[key]

    def tell(self, kind, members, steps, stamps):
        """One event: what the line said, and what it left out."""
        keys, _, shared, moving = KINDS[kind.type]
        group = self.shared.setdefault((kind.type, json.dumps([kind.names.get(k) for k in keys.split()])), {})
        values = {**kind.values, **group}
        for place, (name, step) in enumerate(moving):
            if name in members or name not in values:
                continue
            if (kind.type, name) in CLOCKS and stamps[1] > kind.mono_ns:
                values[name] += (stamps[1] - kind.mono_ns + step // 2) // step * step
            if place < len(steps):
                values[name] += steps[place] * step
        values.update(members)
        for name, value in values.items():
            (group if name in shared.split() else kind.values)[name] = value
        kind.mono_ns = stamps[1]
        if kind.type not in APART:
            if self.last is not None:
                self.last.next = kind
            self.last = kind
        self.stamps = stamps
        return {"type": kind.type, "seq": stamps[0], "mono_ns": stamps[1], "at_ns": stamps[2],
                **kind.names, **values}

    def members(self, line):
        """A line that tells one event."""
        seq, mono_ns, at_ns = self.stamps
        apart = at_ns - mono_ns
        mono_ns = line.get("mono_ns", mono_ns + line.get("after_ms", 0) * MS)
        stamps = (line.get("seq", seq + 1), mono_ns, line.get("at_ns", mono_ns + apart))
        if line["type"] not in KINDS:  # a type that was added later: only its stamps count
            self.stamps = stamps
            yield {"type": line["type"], "seq": stamps[0], "mono_ns": stamps[1], "at_ns": stamps[2]}
            return
        keys, teller, _, _ = KINDS[line["type"]]
        names = {name: line.get(name) for name in f"{keys} {teller}".split()}
        kind = self.kind_of(line["type"], names)
        rest = {name: value for name, value in line.items() if name not in OWN and name not in names}
        yield self.tell(kind, rest, line.get("by", []), stamps)

    def run(self, line):
        """A line that tells many."""
        after_ms, number = 0, 0
        for element in line["of"]:
            if isinstance(element, int) and element < 0:
                after_ms -= element
            elif isinstance(element, int) and element > 0:
                number = element
            else:
                kind = self.numbered[number - 1] if number > 0 else self.last.next
                assert kind.type == line["type"], "a run of another type"
                seq, mono_ns, at_ns = self.stamps
                stamps = (seq + 1, mono_ns + after_ms * MS, at_ns + after_ms * MS)
                yield self.tell(kind, {}, element if isinstance(element, list) else [], stamps)
                after_ms, number = 0, 0


def events(path):
    """Every event of a file."""
    text = subprocess.run(["zstd", "-dcq", path], capture_output=True, check=False).stdout
    reader = Reader()
    for raw in text.decode().split("\n"):
        line = json.loads(raw) if raw else {"type": "end"}
        if line["type"] == "frame":
            if line["snapshot"]:
                reader.forget()
        elif line["type"] not in ("state", "state_end", "lost", "end"):
            yield from (reader.run if "of" in line else reader.members)(line)


def main():
    """Print them; members sorted and without those that are absent, so that two readers agree."""
    for event in events(sys.argv[1]):
        print(json.dumps({name: value for name, value in event.items() if value is not None}, sort_keys=True))


if __name__ == "__main__":
    main()
