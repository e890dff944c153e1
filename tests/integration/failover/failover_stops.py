"""Runs that are killed, held or hindered at a line of their journal, each on a stream of its own.

The lab's extra streams X0001, X0002 … are all dead at once; a row takes the next one, and ends when that one
is promoted, fenced and has its consumer, whatever came between.
"""
import collections
import re
import signal

from failover_scene import Failure, Run
from guards import AFTER_KILLED_RUN, AFTER_LOSS
from labs import LATE, Watch, verdict
from ledger import Wire

DURABLE = {"durable_name": "d", "deliver_policy": "all", "ack_policy": "explicit", "replay_policy": "instant"}
FEW, MANY = 8, 100  # streams in the lab
IN_PLACE = (2, 12)  # from here on a mirror is promoted by one update


class Streams:
    """Dead streams that nobody has failed over yet."""

    verb = "failover"

    def __init__(self, scene):
        self.scene, self.next = scene, 0
        self.taking_over = '"step":"%s.' % ("promote" if scene.version >= IN_PLACE else "restore")
        self.sentence = self.waivers = None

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

    def words(self, name):
        """Of `run` for one of them; the sentence is the same for each."""
        name = "APP/EVENTS" if name == "EVENTS" else name  # every account has one
        if self.sentence is None:
            plan = self.scene.wait_plan(self.verb, "--streams", name, waive=["G13"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
            self.sentence, self.waivers = plan["confirm"], self.scene.waivers(plan)
        return [self.verb, "--streams", name, "--confirm", self.sentence, *self.waivers]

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
    elif LATE > 1 and last["result"] == "STOPPED" and re.search(rf"\b({'|'.join(AFTER_LOSS)})\b", last["text"]):
        # A busy machine was blind for longer than the run waits.
        scene.say("--", "%s: once more, as %s" % (title, last["text"]))
        code, last = Run(scene, "--resume", run, may_repeat=False).end()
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
    if code == 0:
        return False
    scene.say.check(code == -signal.SIGKILL, "%s: it is dead %s" % (title, last if code >= 0 else ""))
    kinds = [line["kind"] for line in scene.journal(scene.runs()[-1])]
    if not kinds:  # it had not begun
        code, last = Run(scene, *streams.words(name)).end()
        scene.say.check(code == 0, "%s: a new run does it %s" % (title, last))
        streams.check(name, title)
    elif kinds[-1] == "end":
        streams.check(name, title)
        streams.sentence = None  # nobody gave its lock back: the next plan waits until it is forgotten
    else:
        go_on(scene, streams, name, title)
    return True


def two_operators(scene, streams):
    first, second = streams.take(), streams.take()
    run = Run(scene, *streams.words(first), stop=streams.taking_over, hold=True)
    let_go = run.wait_until_held()
    code, last = Run(scene, *streams.words(second)).end()
    scene.say.check(code == 3 and last["result"] == "REFUSED" and scene.runs()[0] in last["text"],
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
    go_on(scene, streams, name, "TERM")


def hindered(scene, streams, fault):
    """Something breaks between fence and promotion: whatever the run says must be so."""
    name, title = streams.take(), fault.title
    run = Run(scene, *streams.words(name), stop='"kind":"outcome","step":"fence.', hold=True)
    let_go = run.wait_until_held()
    fault.start(name)
    let_go()
    if fault.is_short:
        fault.end()
    code, last = run.end(240)
    scene.say("--", "%s: %s %s" % (title, last["result"], last["text"]))
    if not fault.is_short:
        fault.end()
    if last["result"] == "DONE":
        scene.say.check(code == 0, "%s: done" % title)
        streams.check(name, title)
    else:
        scene.say.check(code == 2 and last["result"] == "STOPPED" and not fault.is_short,
                        "%s: stopped, and said so" % title)
        go_on(scene, streams, name, title)


class Fault:
    """Of the servers that are left. A short one is over in seconds, and must be waited for by the run."""

    def __init__(self, scene, title, strike, is_short=False):
        self.scene, self.title, self.strike, self.is_short = scene, title, strike, is_short
        self.broken = []

    def start(self, name):
        self.strike(self, name)

    def kill(self, node):
        self.broken.append(node)
        self.scene.lab.fault("kill", "%s/%s" % (node[:3], node))

    def stall(self, way):
        self.broken.append(way)
        self.scene.lab.fault("stall", way)

    def end(self):
        lab = self.scene.lab
        for what in self.broken:
            lab.fault(*(["start", "%s/%s" % (what[:3], what)] if what in lab.nodes else ["heal", what]))
        self.scene.say.wait("all that is left is well again", lambda: lab.meta_leaders()[0] and len(
            lab.meta_leaders()[1]) == 4, 60)

    def meta_leader(self):
        return next(iter(self.scene.lab.meta_leaders()[0]))

    def leader_of(self, name):
        return self.scene.ask("STREAM.INFO.%s_MIRROR" % name)["cluster"]["leader"]

    def step_down(self):
        wire = Wire(self.scene.port(), "sys")
        wire.request("$JS.API.META.LEADER.STEPDOWN")
        wire.close()


def faults(scene):
    """rg1 is dead: without one server more the meta group has no quorum."""
    yield Fault(scene, "the meta leader steps down", lambda fault, _: fault.step_down(), True)
    yield Fault(scene, "the meta leader dies and comes back", lambda fault, _: fault.kill(fault.meta_leader()), True)
    yield Fault(scene, "the meta leader dies", lambda fault, _: fault.kill(fault.meta_leader()))
    yield Fault(scene, "the mirror's only server dies", lambda fault, name: fault.kill(fault.leader_of(name)))
    yield Fault(scene, "another server of the standby dies", lambda fault, name: fault.kill(
        next(node for node in scene.lab.names("rg2") if node != fault.leader_of(name))))
    yield Fault(scene, "the WAN stands still for a moment", lambda fault, _: fault.stall("rg2-rg3"), True)
    yield Fault(scene, "the WAN stands still", lambda fault, _: fault.stall("rg2-rg3"))


def points(is_in_place):
    """Each line of a run's journal: killed before it is written, in its middle and behind it; one of these in turn
    where a promotion takes many lines (recipes.py kills such runs at every point)."""
    places = ("before", "torn", "behind")
    for number in range(1, 100):
        for where in places if is_in_place else [places[number % 3]]:
            yield '{"n":%d,' % number, where


def dead_streams(scene, count, *more):
    """The lab's extra streams, and more by name."""
    streams = Streams(scene)
    streams.prepare([*("X%04d" % number for number in range(1, count + 1)), *more])
    scene.wait_observed()
    scene.lab.fault("kill", "rg1")
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 is DOWN", lambda line: verdict(line, "rg1") == "DOWN", 60)
    return streams


def in_two(scene, streams):
    """Fenced early, promoted when that was decided: each with the sentence that its plan tells."""
    name = streams.take()
    for verb in ("fence", "promote"):
        plan = scene.wait_plan(verb, "--streams", name, waive=["G13"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
        code, last = Run(scene, verb, "--streams", name, "--confirm", plan["confirm"], *scene.waivers(plan)).end()
        scene.say.check(code == 0, "`%s` alone: %s" % (verb, last))
    scene.say.check(scene.owner(name.lower() + ".a") == name + "_MIRROR", "and its mirror takes the writes")


def play(scene, streams):
    two_operators(scene, streams)
    signalled(scene, streams, signal.SIGHUP)
    signalled(scene, streams, signal.SIGTERM)
    killed(scene, streams, streams.taking_over, "behind")
    in_two(scene, streams)


def play_faults(scene):
    streams = dead_streams(scene, FEW)
    for fault in faults(scene):
        hindered(scene, streams, fault)


def play_kills(scene):
    streams, count = dead_streams(scene, MANY), 0
    for text, where in points(scene.version >= IN_PLACE):
        if not killed(scene, streams, text, where):
            break  # the run was over before
        count += 1
    scene.say.check(count > 20, "killed at %d points" % count)
