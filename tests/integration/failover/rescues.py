#!/usr/bin/env python3
"""Failovers that the servers refuse at first.

usage: rescues.py FARSHORE

rescue: two regions without an arbiter, where JetStream's meta group loses its quorum with region 1. Servers from 2.15 on
take a smaller one for five minutes; before that the plan says STOP, and why.
standby_short: the same with an arbiter, while a server of the standby is down.
reopen: region 1 says goodbye, so that servers refuse its fence at once. One of its servers is announced for the fence, and
that is taken back: by the run that was killed in between, too, and first of all.
lapse (full cut): a run is stopped behind its rescue until that is over, and goes on.
The full cut does each ten times, a sanitizer's only reopen.
"""
import concurrent.futures
import glob
import json
import os
import re
import subprocess
import sys
import time

import parts
from guards import AFTER_LOSS
from labs import CUT, SLOWER, Failure, Lab, Say, Watch, nats_servers
from returns import REASON, act, app, check_return, farshore, is_kept, lose

FARSHORE = sys.argv[1]


def outcome(steps, name):
    """What a run said of a step; "" nothing."""
    return next((step["outcome"] + " " + step["text"] for step in steps if step.get("step", "").split(".")[0] == name), "")


def version(lab):
    return tuple(int(part) for part in lab.get("rg2-n1", "/varz")["version"].split(".")[:2])


def check_refusal(lab, say):
    """Before 2.15 nothing brings the quorum back: the plan says so, and a run sends nothing."""
    code, plan = farshore(lab, "plan", "failover")
    text = next((guard["text"] for guard in plan[0]["guards"] if guard["id"] == "G21" and guard["state"] == "STOP"), "")
    say.check(code == 2 and "no rescue before 2.15" in text, "the plan says STOP: %s" % text)
    code, plan = farshore(lab, "plan", "rescue")
    say.check(code == 3 and "a rescue needs nats-server 2.15" in plan[0]["lack"], "no plan for a rescue: %s" % plan[0]["lack"])
    code, steps = farshore(lab, "run", "failover", "--confirm", "failover rg2 2", "--reason", REASON)
    say.check(code == 3 and steps[-1]["result"] == "REFUSED", "the run is refused: %s" % steps[-1]["text"])


def rescue(server, say):
    with Lab(FARSHORE, server, say, "--no-gate", "--topology", "3+3", "--rate", "60", has_observer=True) as lab, \
            Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
        if version(lab) < (2, 15):
            check_refusal(lab, say)
            return
        code, steps = act(lab, say, "failover", waive=["G4", "G22", "G25"], retry_on=AFTER_LOSS)
        say.check(code == 0, "failover: %s" % steps[-1])
        say.check("a quorum until" in outcome(steps, "rescue"), "rescue: %s" % outcome(steps, "rescue"))
        check_return(lab, say, watch, steps[-1:])


def standby_short(server, say):
    """The arbiter is not enough if a server of the standby is down too, which a process that starts later has never seen."""
    with Lab(FARSHORE, server, say, "--no-gate", "--rate", "60", has_observer=True) as lab, Watch(FARSHORE, lab.config, say) as watch:
        if version(lab) < (2, 15):
            return
        lab.fault("kill", "rg2/rg2-n3")
        time.sleep(12)  # its streams elect other leaders
        lose(lab, say, watch)
        code, steps = act(lab, say, "failover", waive=["G4", "G22", "G25"], retry_on=AFTER_LOSS)
        say.check(code == 0, "failover: %s" % steps[-1])
        say.check("a quorum until" in outcome(steps, "rescue"), "rescue: %s" % outcome(steps, "rescue"))


def journal(lab):
    """The newest run's, as far as it is written."""
    lines = []
    for path in sorted(glob.glob(lab.dir + "/state/farshore/runs/*.jsonl"))[-1:]:
        with open(path, encoding="utf-8") as file:
            lines = [json.loads(line) for line in file.read().split("\n")[:-1]]
    return lines


def steps_sent(lines):
    """By kind, as "announce" of "announce.rg1-n1"."""
    return [line["step"].split(".")[0] for line in lines if line["kind"] == "intent"]


def interrupt(lab, say, is_it, how):
    """Begin a failover, and end its process where is_it(journal) says so; its run. One that was refused because a
    busy machine had not heard enough begins again: nothing was sent."""
    for _ in range(4):
        with subprocess.Popen([FARSHORE, "--config", lab.config, "run", "failover", "--confirm", "failover rg2 2", "--reason", REASON],
                              env={**os.environ, "XDG_STATE_HOME": lab.dir + "/state"}, stdout=subprocess.PIPE, text=True) as process:
            end = time.monotonic() + 60 * SLOWER
            while process.poll() is None and time.monotonic() < end and not is_it(journal(lab)):
                time.sleep(0.002)
            getattr(process, how)()
            said = process.stdout.read()
        lines = journal(lab)
        if is_it(lines) or steps_sent(lines) or not re.search(rf"REFUSED .*\b({'|'.join(AFTER_LOSS)})\b", said):
            break
        say("--", "again, as %s" % said.strip()[-300:])
    say.check(is_it(lines), "interrupted behind %s %s" % (steps_sent(lines), said[-300:]))
    return lines[0]["run"]


def resume(lab, say, run):
    code, steps = farshore(lab, "run", "--resume", run, "--reason", REASON)
    say.check(code == 0, "it goes on: %s" % steps[-1])
    lines = journal(lab)
    behind = next(i for i, line in enumerate(lines) if line["kind"] == "resume")
    return steps, steps_sent(lines[behind:])


def reopen(server, say):
    with Lab(FARSHORE, server, say, "--no-gate", "--rate", "60", has_observer=True) as lab, Watch(FARSHORE, lab.config, say) as watch:
        client = app(lab, "rg2")
        say.wait("the observer has heard a server of rg1", lambda: is_kept(client, "servers", cluster="rg1"), 45)
        lose(lab, say, watch, "term")
        run = interrupt(lab, say, lambda lines: "announce" in steps_sent(lines), "kill")
        steps, sent = resume(lab, say, run)
        say.check(sent[0] == "withdraw" and sent.count("withdraw") > sent.count("announce") > 0,
                  "what was announced is taken back first: %s" % sent)
        say.check("is marked offline again" in outcome(steps, "withdraw"), "withdraw: %s" % outcome(steps, "withdraw"))
        answer = app(lab, "rg2").request("$JS.API.STREAM.UPDATE.EVENTS", {"name": "EVENTS", "subjects": ["_FENCED.EVENTS.>"]})
        say.check((answer.get("error") or {}).get("err_code") == 10118, "the window is closed again: %s" % (answer.get("error") or answer))
        check_return(lab, say, watch, steps[-1:])


def lapse(server, say):
    with Lab(FARSHORE, server, say, "--no-gate", "--topology", "3+3", "--rate", "20", has_observer=True) as lab, \
            Watch(FARSHORE, lab.config, say) as watch:
        lose(lab, say, watch)
        run = interrupt(lab, say, lambda lines: "rescue" in steps_sent(lines), "terminate")
        say.wait("the rescue is over", lambda: not lab.meta_leaders()[0], 400)
        steps, sent = resume(lab, say, run)
        say.check("rescue" in sent, "it was asked for again: %s" % sent)


def one(job):
    function, server = job
    say = Say(function.__name__ + " " + os.path.basename(server).replace("nats-server-", ""))
    try:
        function(server, say)
    except Failure as failure:
        say("FAIL", failure)
        return False
    return True


def main():
    servers = nats_servers()
    times = 10 if CUT == "full" else 1
    jobs = [(function, servers[-1]) for function in (rescue, standby_short, reopen) for _ in range(times)]
    jobs += [(rescue, servers[0])] if len(servers) > 1 else []
    jobs += [(lapse, servers[-1])] if CUT == "full" else []
    jobs = [(reopen, servers[-1])] if CUT == "sanitizer" else jobs
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        sys.exit(0 if all(list(pool.map(one, parts.select(jobs)))) else 1)


if __name__ == "__main__":
    main()
