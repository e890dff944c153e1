#!/usr/bin/env python3
"""What a stream does and no mirror does: counting, refusing a resent id, delete markers, and republishing.

Usage: features.py FARSHORE
"""
import base64
import json
import sys

from checks import check
from deployment import ACCOUNT, Deployment
from gate import unreplicated
from guards import AFTER_LOSS, AFTER_RESTART
from reclaim import wait_for_return
from sequence_gap import wait_until_counted
from servers import server_version
from shared import Cases

SECOND = 10**9


def send(site, subject, region="west", **headers):
    """Publishes a message without a payload, once. Returns the acknowledgement."""
    head = "NATS/1.0\r\n" + "".join(f"{key.replace('_', '-')}: {value}\r\n" for key, value in headers.items()) + "\r\n"
    with site.client(ACCOUNT, region, headers=True) as client:
        client.socket.settimeout(10)
        client.send(f"HPUB {subject} {client.inbox}.0 {len(head)} {len(head)}\r\n{head}\r\n")
        while not (line := client.file.readline()).startswith((b"MSG", b"HMSG")):
            if not line:
                raise ConnectionError("the server closed the connection")
        return json.loads(client.file.readline())


def value_of(site, stream, subject):
    return int(json.loads(base64.b64decode(site.ask("STREAM.MSG.GET." + stream, {"last_by_subj": subject})["message"]["data"]))["val"])


def findings(plan, kind):
    return {(guard["reason"]["subject"], guard["state"]) for guard in plan["guards"] if (guard.get("reason") or {}).get("kind") == kind}


def counters(site):
    """TOTALS keeps only each counter's newest value. VISITS has a reader, and so gets a gap in its sequences."""
    streams = {"VISITS": "visits.a", "TOTALS": "totals.a"}
    site.add_stream(ACCOUNT, "east", "VISITS", subjects=["visits.>"], allow_msg_counter=True, duplicate_window=3600 * SECOND)
    site.add_stream(ACCOUNT, "east", "TOTALS", subjects=["totals.>"], allow_msg_counter=True, max_msgs_per_subject=1,
                    duplicate_window=3600 * SECOND)
    site.add_consumer("VISITS", "billing")
    reader = site.client(ACCOUNT, "east")
    reader.send("SUB reader 2\r\n")
    site.ask("CONSUMER.CREATE.VISITS", {"stream_name": "VISITS", "config": {
        "deliver_subject": "reader", "ack_policy": "none", "flow_control": True, "idle_heartbeat": 5 * SECOND, "mem_storage": True,
        "inactive_threshold": 240 * SECOND}}, "east")
    for subject in streams.values():
        send(site, subject, "east", Nats_Incr="+5", Nats_Msg_Id="first")
    yield
    wait_until_counted(site, ["VISITS"])
    yield
    reader.close()
    for subject in streams.values():
        send(site, subject, "east", Nats_Incr="+1")
        send(site, subject, "east", Nats_Incr="+2", Nats_Msg_Id="second")
    yield
    yield
    for name, subject in streams.items():
        check("a restored stream knows a resent id", send(site, subject, Nats_Incr="+5", Nats_Msg_Id="first").get("duplicate"))
        ack = send(site, subject, Nats_Incr="+100")
        check(f"{name} has its name, and counts on", (ack.get("stream"), ack.get("val")) == (name, "105"), ack)
    state = site.info("VISITS")["state"]
    check("VISITS has skipped sequences for its reader", state["last_seq"] > 1000 and state["messages"] == 2, state)
    check("its consumer is back", site.ask("CONSUMER.INFO.VISITS.billing")["num_pending"] > 0)
    yield
    for name, subject in streams.items():
        check(f"{name} has each unreplicated increment once", value_of(site, name, subject) == 108, value_of(site, name, subject))
        check("and counts at home", site.region_of(name) == "east" and send(site, subject, "east", Nats_Incr="+1").get("val") == "109")


def announced(site):
    site.add_stream(ACCOUNT, "east", "ONLINE", subjects=["online.>"], allow_msg_ttl=True, allow_rollup_hdrs=True,
                    subject_delete_marker_ttl=60 * SECOND)
    site.add_consumer("ONLINE", "status")
    site.add_stream(ACCOUNT, "east", "RELAY", subjects=["relay"], sources=[{"name": "FEED"}], republish={"src": "feed", "dest": "seen"})
    site.add_stream(ACCOUNT, "east", "EVENTS", subjects=["events"], duplicate_window=3600 * SECOND,
                    republish={"src": "events", "dest": "heard"})  # which would spread the markers that carry ids
    site.add_stream(ACCOUNT, "east", "CARRIED", subjects=["carried"], duplicate_window=3600 * SECOND)
    yield ["G25", "G23:RELAY", "G23:EVENTS"]
    text = " ".join(site.farshore("check", "--verbose").stdout.split())
    check("check names all three by day",
          all(words in text for words in ("no delete marker", "get those twice", "forgets its message ids")), text)
    yield
    plan = yield
    check("the plan names the missing markers", findings(plan, "no-markers") == {("ONLINE", "WARN")}, plan["guards"])
    forgetting = findings(plan, "forgets-ids") - {("FEED", "GO"), ("RELAY", "GO")}  # notes, because their windows are short
    check("the ids that it cannot carry", forgetting == {("EVENTS", "WARN")}, plan["guards"])
    check("and the repeated republish", findings(plan, "republished-again") == {("RELAY", "WARN")}, plan["guards"])


def main(farshore):
    if server_version() < (2, 12):
        print("counters need nats-server 2.12: skipped")
        sys.exit(77)
    with Deployment(farshore, origins={"FEED": {"subjects": ["feed"]}}) as site, Cases(site, counters, announced) as cases:
        done = site.farshore("setup", "--mirrors", "--tail-mirrors", "--yes")
        check("setup mirrors the new streams", done.returncode == 0, done)
        site.wait_until_saved("billing", "status")
        cases.resume()
        with unreplicated(site):
            cases.resume()
        cases.resume(site.plan("failover", retry_on=AFTER_LOSS + AFTER_RESTART))
        site.finish("failover", waive=["G4", "G33:*", *cases.waive], retry_on=AFTER_LOSS + AFTER_RESTART)
        cases.resume()
        wait_for_return(site)
        for verb in ("reconcile", "reconcile", "failback"):
            site.finish(verb, waive=["G37:*"] if verb == "failback" else [], retry_on=AFTER_RESTART)
        cases.resume()


if __name__ == "__main__":
    main(*sys.argv[1:])
