#!/usr/bin/env python3
"""copies.py TEST_COPY [MESSAGES TAIL]: what only a fenced stream has is copied once, wherever the run is killed.

With numbers it measures: so many messages in the successor, and such a tail.
"""
import json
import subprocess
import sys
import time

from checks import expect, failed
from ledger import Wire, read_stream
from servers import Client, free_ports
from testbed import Testbed
from writer import Writer

servers = Testbed.blank()
port = free_ports(1)[0]
HAD = 20     # messages that the successor had of the old stream
LARGE = 1 << 20  # as much as a server takes
ODD = [
    ("odd.plain", b"", b"no id"),
    ("odd.plain", b"", b"no id"),  # the same again: two messages
    ("odd.empty", b"", b""),
    ("odd.large", b"", b"\x00\xff" * (LARGE // 2)),
    ("odd.headers", b"X-Odd: \xff\xfe \xc3\xa9\r\nX-Two: 1\r\nX-Two: 2\r\nNats-Expected-Stream: OLD\r\n", b"\r\n"),
]


def command(name, old, new, word, had=HAD):
    return [sys.argv[1], servers.dir + "/runs", name, f"nats://127.0.0.1:{port}", "app", old, new, str(had), word]


def call(name, old, new, word, had=HAD, limit_s=60):
    done = subprocess.run(command(name, old, new, word, had), capture_output=True, timeout=limit_s, check=False)
    return done.returncode, done.stdout.decode().strip().split("\n")


def ask(subject, body=None):
    client = Client(port, "app")
    answer = client.request("$JS.API." + subject, body or {})
    client.close()
    if answer is None or "error" in answer:
        raise SystemExit(f"{subject}: {answer}")
    return answer


def named(stream, count, first=0):
    return [(f"{stream}.{number % 5}", b"Nats-Msg-Id: %s-%d\r\n" % (stream.encode(), number), b"%d" % number)
            for number in range(first, first + count)]


def make_pair(stream, more, there, **config):
    """A stream with `more` behind what its successor had of it, fenced; and that one, which has `there`."""
    subjects = [stream + ".>", "odd." + stream + ".>"]
    config = {"name": stream, "subjects": subjects, "storage": "file", "num_replicas": 1, **config}
    ask("STREAM.CREATE." + stream, config)
    writer = Writer(port)
    writer.put(named(stream, HAD) + more)
    ask("STREAM.UPDATE." + stream, {**config, "subjects": [f"_FENCED.{stream}.>"]})
    ask("STREAM.CREATE." + stream + "_DR", {**config, "name": stream + "_DR"})
    writer.put(named(stream, HAD) + there)


def last_seq(stream):
    return ask("STREAM.INFO." + stream)["state"]["last_seq"]


def message(stream, subject):
    return ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject})["message"]


def check_odd():
    """Ids, none, no payload, the largest, headers of any bytes; a stray that both streams have, and two that only look so."""
    odd = [(subject.replace("odd.", "odd.ODD."), headers.replace(b"OLD", b"ODD"), body) for subject, headers, body in ODD]
    both = [("ODD.both", b"", b"once"), ("ODD.vote", b"", b"up"), ("ODD.vote", b"", b"up")]
    make_pair("ODD", named("ODD", 30, HAD) + odd + both, both[:2] + named("ODD", 10, HAD) + [("ODD.new", b"", b"new")])
    _, lines = call("count", "ODD", "ODD_DR", "count")
    expect("the tail is counted", lines[0] == "OK 38 messages 11 there 27 missing 0 old 0 others"
           and "odd.ODD.plain 2 0" in lines and "ODD.both 1 1" in lines and "ODD.vote 2 0" in lines, lines)
    _, rows = call("export", "ODD", "ODD_DR", "export")
    rows = [json.loads(row) for row in rows]
    expect("and exported", len(rows) == 27 and any(["X-Odd", {"base64": "//4gw6k="}] in row["headers"] for row in rows),
           len(rows))
    before = last_seq("ODD_DR")
    _, lines = call("odd", "ODD", "ODD_DR", "0")
    expect("it is copied", lines[-1].startswith("DONE") and last_seq("ODD_DR") == before + 27, lines, last_seq("ODD_DR"))
    for subject in {row[0] for row in odd}:
        old, new = message("ODD", subject), message("ODD_DR", subject)
        expect(f"{subject} has its bytes", old.get("data") == new.get("data"), len(new.get("data", "")))
    _, lines = call("again", "ODD", "ODD_DR", "0")
    expect("a second run adds nothing", lines[-1].startswith("DONE") and last_seq("ODD_DR") == before + 27, lines)


def check_bucket():
    """Where a subject keeps its newest message alone, an old one never lands on it."""
    make_pair("KV", [("KV.a", b"", b"old"), ("KV.b", b"", b"old"), ("KV.c", b"", b"older"), ("KV.c", b"", b"old")], [],
              max_msgs_per_subject=1)
    time.sleep(2.1)  # later than what one moment may have written to both
    Writer(port).put([("KV.b", b"", b"new")])
    _, lines = call("bucket", "KV", "KV_DR", "0")
    values = {key: message("KV_DR", "KV." + key)["data"] for key in "abc"}
    expect("a bucket's newest values stand", lines[-1].startswith("DONE") and values == {"a": "b2xk", "b": "bmV3", "c": "b2xk"},
           lines, values)
    before = last_seq("KV_DR")
    _, lines = call("bucket2", "KV", "KV_DR", "0")
    expect("and a second run leaves them", lines[-1].startswith("DONE") and last_seq("KV_DR") == before, lines)


def make_tail(stream, messages):
    """A held tail mirror with `messages`, and the bucket that took its deleted origin's name."""
    bucket = {"name": stream, "subjects": [stream + ".>"], "storage": "file", "max_msgs_per_subject": 1}
    tail = {"name": "FARSHORE_TAIL_" + stream, "storage": "file"}
    ask("STREAM.CREATE." + stream, {**bucket, "max_msgs_per_subject": -1})  # so that the tail mirror misses no value
    ask("STREAM.CREATE." + tail["name"], {**tail, "sources": [{"name": stream}]})
    Writer(port).put(messages)
    until = time.monotonic() + 15
    while last_seq(tail["name"]) < len(messages):
        if time.monotonic() > until:
            raise SystemExit("the tail mirror copied nothing")
        time.sleep(0.05)
    ask("STREAM.UPDATE." + tail["name"], {**tail, "subjects": [f"_HELD.{tail['name']}.0"]})
    ask("STREAM.DELETE." + stream)
    ask("STREAM.CREATE." + stream, bucket)
    return tail["name"]


def check_overtaken():
    """The last missing message needs no copy any more when it is sent. The tail mirror must still be purged."""
    changes = {"REWRITTEN": lambda _: Writer(port).put([("REWRITTEN.a", b"", b"new")]),
               "REMOVED": lambda tail: ask("STREAM.MSG.DELETE." + tail, {"seq": 1})}
    for stream, change in changes.items():
        tail = make_tail(stream, [(stream + ".a", b"", b"old"), (stream + ".b", b"", b"old")])
        Writer(port).put([(stream + ".b", b"", b"new")])
        with subprocess.Popen(command(stream, tail, stream, "pause", 0), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
            expect("the run has compared the streams", run.stdout.readline() == "paused\n")
            change(tail)
            lines = run.communicate("\n", timeout=60)[0].strip().split("\n")
        left = ask("STREAM.INFO." + tail)["state"]["messages"]
        expect(f"a key that is {stream.lower()} meanwhile stops no run", lines[-1].startswith("DONE") and left == 0, lines, left)
    expect("the client's value stands", message("REWRITTEN", "REWRITTEN.a")["data"] == "bmV3")


def check_busy():
    """A client replaces keys after the comparison. The rejection of their copies settles that, and no reader has to catch them."""
    keys = [f"BUSY.key{number}" for number in range(200)]
    make_pair("BUSY", [(key, b"", value) for key in [*keys, "BUSY.quiet"] for value in (b"older", b"old")], [], max_msgs_per_subject=5)
    spy = Wire(port)
    with subprocess.Popen(command("busy", "BUSY", "BUSY_DR", "pause"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
        expect("the run has compared the streams", run.stdout.readline() == "paused\n")
        spy.send("SUB $JS.API.CONSUMER.CREATE.BUSY_DR 2\r\n")
        spy.request("$JS.API.INFO")
        Writer(port).put([(key, b"", b"new") for key in keys])
        lines = run.communicate("\n", timeout=60)[0].strip().split("\n")
    expect("busy keys stop no run", lines[-1].startswith("DONE") and "400 left out" in lines[-2], lines)
    expect("only the quiet key is copied", last_seq("BUSY_DR") == HAD + len(keys) + 2 and
           message("BUSY_DR", "BUSY.quiet")["data"] == "b2xk",
           last_seq("BUSY_DR"))
    expect("the bucket is not read again", not spy.messages(0.1))


def check_history():
    """A tail mirror has every value of a busy key, and the bucket would keep only the last."""
    tail = make_tail("LEASE", [("LEASE.a", b"", b"%d" % number) for number in range(100)])
    _, lines = call("lease", tail, "LEASE", "0", 0)
    expect("replaced values are not copied", lines[-1].startswith("DONE") and last_seq("LEASE") == 1
           and message("LEASE", "LEASE.a")["data"] == "OTk=", lines, last_seq("LEASE"))


def check_markers():
    """A fenced stream's server goes on ending keys: its marker, seconds younger, must not delete a living one."""
    make_pair("TTL", [("TTL.a", b"Nats-TTL: 4s\r\n", b"old"), ("TTL.b", b"", b"kept")], [("TTL.a", b"", b"living")],
              max_msgs_per_subject=1, allow_msg_ttl=True, allow_rollup_hdrs=True, subject_delete_marker_ttl=60 * 10 ** 9)
    if "allow_msg_ttl" not in ask("STREAM.INFO.TTL")["config"]:
        return  # servers before 2.11
    until = time.monotonic() + 15
    while "hdrs" not in message("TTL", "TTL.a") or message("TTL", "TTL.a").get("data"):
        if time.monotonic() > until:
            raise SystemExit("no marker was written")
        time.sleep(0.1)
    _, lines = call("markers", "TTL", "TTL_DR", "0")
    values = {key: message("TTL_DR", "TTL." + key).get("data") for key in "ab"}
    expect("a marker of the old server deletes nothing", lines[-1].startswith("DONE") and values == {"a": "bGl2aW5n", "b": "a2VwdA=="},
           lines, values)


def check_schedules():
    """A fenced stream's server goes on sending what is due: its successor does that by itself."""
    make_pair("JOBS", [("JOBS.timer", b"Nats-Schedule: @every 1s\r\nNats-Schedule-Target: JOBS.out\r\n", b"run")], [],
              allow_msg_schedules=True, allow_rollup_hdrs=True)
    if "allow_msg_schedules" not in ask("STREAM.INFO.JOBS")["config"]:
        return  # servers before 2.12
    until = time.monotonic() + 15
    while last_seq("JOBS") < HAD + 3:
        if time.monotonic() > until:
            raise SystemExit("nothing was sent")
        time.sleep(0.1)
    _, lines = call("jobs", "JOBS", "JOBS_DR", "count")
    expect("what a schedule sent is none of the tail", lines[0].startswith("OK 1 messages 0 there 1 missing"), lines)
    _, lines = call("jobs2", "JOBS", "JOBS_DR", "0")
    expect("and the schedule itself is copied", lines[-1].startswith("DONE") and message("JOBS_DR", "JOBS.timer"), lines)


def check_ids():
    """A client began anew, and counts from 1 again: the successor calls the old message a duplicate."""
    make_pair("IDS", [("IDS.a", b"Nats-Msg-Id: 1\r\n", b"old")], [("IDS.a", b"Nats-Msg-Id: 1\r\n", b"another")])
    before = last_seq("IDS_DR")
    _, lines = call("ids", "IDS", "IDS_DR", "0")
    expect("one whose id is taken is copied all the same", lines[-1].startswith("DONE") and last_seq("IDS_DR") == before + 1 and
           message("IDS_DR", "IDS.a")["data"] == "b2xk", lines, last_seq("IDS_DR"))
    _, lines = call("ids2", "IDS", "IDS_DR", "0")
    expect("once", lines[-1].startswith("DONE") and last_seq("IDS_DR") == before + 1, lines)


def check_refused():
    ask("STREAM.CREATE.WORK", {"name": "WORK", "subjects": ["_FENCED.WORK.>"], "retention": "workqueue", "storage": "file"})
    ask("STREAM.CREATE.WORK_DR", {"name": "WORK_DR", "subjects": ["WORK.>"], "retention": "workqueue", "storage": "file"})
    _, lines = call("work", "WORK", "WORK_DR", "0")
    expect("a work queue is refused", lines[-1].startswith("REFUSED") and "consumed" in lines[-1], lines)
    make_pair("OPEN", named("OPEN", 3, HAD), [])
    config = ask("STREAM.INFO.OPEN")["config"]
    ask("STREAM.UPDATE.OPEN", {**config, "subjects": ["other.>"]})
    _, lines = call("open", "OPEN", "OPEN_DR", "0")
    expect("a stream that is not fenced, too", lines[-1].startswith("REFUSED") and "fence" in lines[-1], lines)


def check_kill(stop):
    """Returns whether the run was killed before its end."""
    stream, name = f"S{stop}", f"r{stop}"
    make_pair(stream, named(stream, 50, HAD) + [(stream + ".x", b"", b"%d" % number) for number in range(20)], [])
    code, lines = call(name, stream, stream + "_DR", str(stop))
    if code != 0:
        _, lines = call(name, stream, stream + "_DR", "resume")
    found = read_stream(port, stream + "_DR")
    wanted = {f"{stream}-{number}" for number in range(HAD + 50)} | {f"recon:{stream}:{HAD + 51 + number}" for number in range(20)}
    expect(f"killed at point {stop}: each message is there once", lines[-1].startswith("DONE") and
           sorted(found.values(), key=str) == sorted(wanted), lines, len(found))
    return code != 0


def resident(process):
    try:
        with open(f"/proc/{process.pid}/status", encoding="ascii") as file:
            return max(int(line.split()[1]) for line in file if line.startswith("RssAnon"))
    except (OSError, ValueError):
        return 0


def measure(messages, tail):
    make_pair("BIG", named("BIG", tail, HAD), [])
    Writer(port).put([("BIG.new", b"Nats-Msg-Id: new-%d\r\n" % number, b"%0200d" % number) for number in range(messages)])
    begin, most = time.time(), 0
    process = subprocess.Popen([sys.argv[1], servers.dir + "/runs", "big", f"nats://127.0.0.1:{port}", "app", "BIG", "BIG_DR",
                                str(HAD), "0"], stdout=subprocess.PIPE)
    while process.poll() is None:
        most = max(most, resident(process))
        time.sleep(0.05)
    lines = process.communicate()[0].decode().split("\n")
    print(f"     {messages} messages there, {tail} copied: {time.time() - begin:.1f} s, {most / 1024:.0f} MiB; {lines[:8]}")
    begin = time.time()
    _, lines = call("big2", "BIG", "BIG_DR", "0", limit_s=600)
    print(f"     a second run: {time.time() - begin:.1f} s; {lines[-2:]}")
    expect("all of it", lines[-1].startswith("DONE") and last_seq("BIG_DR") == HAD + messages + tail, last_seq("BIG_DR"))


def main():
    servers.start_one(port)
    ask("STREAM.CREATE.KV_FARSHORE_LOCK", {"name": "KV_FARSHORE_LOCK", "subjects": ["$KV.FARSHORE_LOCK.>"], "storage": "file",
                                           "max_msgs_per_subject": 1, "allow_direct": True})
    if len(sys.argv) > 3:
        measure(int(sys.argv[2]), int(sys.argv[3]))
        sys.exit(1 if failed else 0)
    check_odd()
    check_bucket()
    check_overtaken()
    check_busy()
    check_history()
    check_markers()
    check_schedules()
    check_ids()
    check_refused()
    stop = 1
    while check_kill(stop):
        stop += 1
    expect("each point was tried", stop > 4, stop)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
