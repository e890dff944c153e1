"""Runs that are killed, held or signalled at a line of their journal, each on a stream of its own.

The lab's extra streams X0001, X0002 … are all dead at once; a row takes the next one, and ends when that one
is promoted, fenced and has its consumer, whatever came between.
"""
import collections
import contextlib
import json
import os
import signal
import subprocess

from failover_loss import wait_down
from failover_scene import Failure, Run
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from ledger import Wire

DURABLE = {"durable_name": "d", "deliver_policy": "all", "ack_policy": "explicit", "replay_policy": "instant"}
IN_PLACE = (2, 12)  # from here on a mirror is promoted by one update
# Where a run is killed: the text of a line of its journal, and whether before that line, in its middle or after it.
IN_PLACE_POINTS = [
    ('"kind":"begin"', "torn"), ('"kind":"begin"', "behind"),
    *(point for step in ("fence", "promote", "consumer")
      for point in (('"step":"%s.' % step, "behind"), ('"kind":"outcome","step":"%s.' % step, "torn"))),
    ('"kind":"end"', "before")]


class Streams:
    """Dead streams that nobody has failed over yet."""

    verb = "failover"
    retry_on = AFTER_LOSS + AFTER_KILLED_RUN + AFTER_RESTART

    def __init__(self, scene):
        self.scene, self.next = scene, 0
        self.taking_over = '"step":"%s.' % ("promote" if scene.version >= IN_PLACE else "restore")
        self.plans = {}  # by the number of streams, on which alone the phrase depends

    def take(self):
        self.next += 1
        return "X%04d" % self.next

    def prepare(self, names):
        """A message and a consumer for each: there is something to lose."""
        wire = Wire(self.scene.port("rg1"))
        for name in names:
            wire.request("%s.a" % name.lower(), {"name": name})
            answer = wire.request("$JS.API.CONSUMER.DURABLE.CREATE.%s.d" % name,
                                  {"stream_name": name, "config": DURABLE}, 10)
            if not answer or "error" in answer:
                raise Failure("no consumer on %s: %s" % (name, answer))
        wire.close()

    def plan(self, *names):
        """Waits until a run can start. Call it after a run has kept its lock or stayed unfinished, which changes the next plan."""
        self.plans = {len(names): self.scene.wait_plan(self.verb, "--streams", ",".join(names), waive=["G13"], retry_on=self.retry_on)}

    def words(self, *names):
        """Of `run` for these."""
        if len(names) not in self.plans:
            self.plan(*names)
        plan = self.plans[len(names)]
        return [self.verb, "--streams", ",".join(names), "--confirm", plan["confirm"], *self.scene.waivers(plan)]

    def check(self, name, title):
        """Fenced, promoted, with its consumer."""
        scene = self.scene
        owner, parked = scene.owner(name.lower() + ".a"), scene.owner("_FENCED.%s.a" % name)
        info = scene.ask("STREAM.INFO.%s_MIRROR" % name)
        consumer = scene.ask("CONSUMER.INFO.%s_MIRROR.d" % name)
        scene.say.check((owner, parked) == (name + "_MIRROR", name) and "mirror" not in info["config"]
                        and info["state"]["messages"] == 1 and consumer.get("name") == "d",
                        "%s: fenced, promoted, with its message and its consumer %s" % (
                            title, (owner, parked, info["state"]["messages"], consumer.get("error"))))


def go_on(scene, streams, name, title):
    """--resume until it is done; the journal holds no request too many."""
    run = scene.runs()[-1]
    code, last = Run(scene, "--resume", run, may_repeat=False).end()
    if last["result"] == "REFUSED":  # it had sent nothing: that is its end
        code, last = Run(scene, *streams.words(name)).end()
    scene.say.check(code == 0 and last["result"] == "DONE", "%s: resumed and done %s" % (title, last))
    streams.check(name, title)
    check_requests(scene, scene.journal(run), title)


def check_requests(scene, lines, title):
    """No change was sent twice, but for the one whose answer nobody heard. What is announced in a dead server's name
    (the word may be said again) is taken back behind it."""
    refused = {line["request"] for line in lines if line["kind"] == "answer" and line["outcome"] == "REFUSED"}
    undone = {line["step"] for line in lines if line["kind"] == "value" and line["name"] == "undone"}  # made again
    intents = [line for line in lines if line["kind"] == "intent" and line["request"] not in refused and line["step"] not in undone]
    # One process, which has one epoch, creates a mirror again if the servers lost it.
    counted = {(line["subject"], line["epoch"]) if line["step"].startswith("mirror.") and ".CREATE." in line["subject"]
               else line["request"]: line for line in intents}
    sent = collections.Counter((line["step"], line["subject"]) for line in counted.values()
                               if line["step"].split(".")[0] not in ("prove", "announce", "withdraw"))
    again = [subject for (_, subject), count in sent.items() if count > 1]
    scene.say.check(len(again) <= 1 and max(sent.values(), default=0) <= 2,
                    "%s: at most one request was sent twice %s" % (title, again))
    said = {line["subject"].rsplit(".", 1)[0]: line["subject"] for line in intents if line["subject"].startswith("$SYS.SERVER.")}
    scene.say.check(all(subject.endswith(".SHUTDOWN") for subject in said.values()),
                    "%s: of %d servers the last that is announced is their end" % (title, len(said)))


def killed(scene, streams, text, where):
    """A process that dies there, without a word; another one goes on."""
    name = streams.take()
    title = "killed %s %s" % (where, text.replace('"', ""))
    code, last = Run(scene, *streams.words(name), stop=text, where=where).end()
    scene.say.check(code == -signal.SIGKILL, "%s: it is dead %s" % (title, last if code >= 0 else ""))
    if not scene.journal(scene.runs()[-1]):  # it had not begun
        streams.plan(name)
        code, last = Run(scene, *streams.words(name)).end()
        scene.say.check(code == 0, "%s: a new run does it %s" % (title, last))
        streams.check(name, title)
    else:
        go_on(scene, streams, name, title)


def stop_watchdogs(scene):
    """Each run leaves one, which polls the servers until rg1 returns."""
    status = subprocess.run([scene.farshore, "--config", scene.config, "status", "--json", "--for", "200ms"], check=False,
                            env=scene.environment, capture_output=True, text=True, timeout=60)
    for watchdog in json.loads(status.stdout)["watchdogs"]:
        with contextlib.suppress(ProcessLookupError):
            os.kill(watchdog["pid"], signal.SIGTERM)


def kill_at_each(scene, streams, kill_points):
    for text, where in kill_points:
        killed(scene, streams, text, where)
        stop_watchdogs(scene)


def two_operators(scene, streams):
    first, second = streams.take(), streams.take()
    run = Run(scene, *streams.words(first), stop=streams.taking_over, hold=True)
    let_go = run.wait_until_held()
    holder = scene.runs()[-1]
    code, last = Run(scene, *streams.words(second)).end()
    scene.say.check(code == 3 and last["result"] == "REFUSED" and holder in last["text"],
                    "the second operator is refused and told who acts: %s" % last["text"])
    scene.say.check(scene.owner(second.lower() + ".a") == second, "and changed nothing")
    let_go()
    code, last = run.end()
    scene.say.check(code == 0, "the first one ends as if alone: %s" % last)
    streams.check(first, "two operators")


def signalled(scene, streams, number):
    """HUP: it goes on to the end. TERM: it stops behind the step, and says so."""
    name = streams.take()
    run = Run(scene, *streams.words(name), stop='"step":"fence.', hold=True)
    let_go = run.wait_until_held()
    run.process.send_signal(number)
    let_go()
    code, last = run.end()
    if number == signal.SIGHUP:
        scene.say.check(code == 0 and last["result"] == "DONE", "HUP in mid-run: it ends as it should %s" % last)
        streams.check(name, "HUP")
        return
    scene.say.check(code == 2 and last["result"] == "STOPPED" and run.steps()["fence." + name] == "OK"
                    and "verify." + name not in run.steps(), "TERM: it stops behind the step: %s" % last)
    scene.say.check("interrupted; the run stops" in run.errors, "the run acknowledges the signal: " + run.errors)
    go_on(scene, streams, name, "TERM")


def dead_streams(scene, count, *more):
    """The lab's extra streams, and more by name."""
    streams = Streams(scene)
    streams.prepare([*("X%04d" % number for number in range(1, count + 1)), *more])
    scene.lab.wait_until_saved()
    scene.lab.fault("kill", "rg1")
    wait_down(scene)
    return streams
