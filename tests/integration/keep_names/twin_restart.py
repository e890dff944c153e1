#!/usr/bin/env python3
"""A failover, a reconcile and a failback leave what a restart would have left.

Two deployments get the same generated streams (matrix_generate.py) and the same applications (twin_apps.py). One has no farshore, and its
servers restart. The other loses its link and then its primary, fails over, returns through gates, reconciles and fails back, with all the
comparisons of matrix.py. After the reconcile and after the failback, their messages, keys, objects, open jobs and listings are equal, apart
from the sequences of recovered and moved messages. Only the failover's plan can excuse a difference (twin_compare.py), and none of an
application. A run reports all differences at its end.

Usage: twin_restart.py FARSHORE [SEED...]

Without seeds, the PARTS run. Seeds and FARSHORE_MATRIX_STREAMS and FARSHORE_MATRIX_KEEP are as in matrix.py, but there are no traits.
With an odd seed, the regions have one server each.
"""
import base64
import concurrent.futures
import contextlib
import copy
import dataclasses
import re
import signal
import socket
import sys

import gate
import guards
import matrix
import parts
from checks import ApiError, check, retry
from deployment import ACCOUNT
from matrix_compare import LEFT_OUT, RENAMED, State
from matrix_generate import fit_replicas, generate
from matrix_lab import Lab
from matrix_traits import Trait, settle
from relay import Relay
from servers import TERM, server_version
from testbed import Testbed
from twin_apps import APPLICATIONS, Jobs
from twin_compare import Statements, compare_twins, read_twin

QUICK, RARE = (matrix.PARTS[Lab.topology][name] for name in ("quick", "rare"))
# `short` has a bucket, an interest stream, a counter, a sourcing stream, a full stream, one in memory, and one with a hand-made mirror.
PARTS = {"short": matrix.Part(0, (1, 6, 7, 16, 19, 24, 36), 1, False), "kinds": matrix.Part(0, (*QUICK.streams, *RARE.streams), 1, False),
         "quick": QUICK, "rare": RARE}
TAIL_MIRROR = "FARSHORE_TAIL_"
COPY_BYTES = 4096  # a stream with a smaller max_bytes gets no tail: a copy's id takes room, and would push out other messages


class Link(Relay):
    """While it is cut, whatever arrives is lost with its connection."""

    is_cut = False

    def forward(self, source, target):
        with contextlib.suppress(OSError):
            while (data := source.recv(1 << 16)) and not self.is_cut:
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        source.close()


class FailingLab(Lab):
    """What other regions send to the standby passes relays."""

    def __init__(self, farshore, servers, traits):
        self.links = {}
        super().__init__(farshore, servers, traits)

    def urls(self, region, kind="client"):
        if (region, kind) != ("west", "gateway"):
            return super().urls(region, kind)
        for name in set(self.regions[region]) - set(self.links):
            self.links[name] = Link(lambda name=name: self.ports[name]["gateway"])
        return [f"nats://127.0.0.1:{self.links[name].port}" for name in self.regions[region]]

    def server_config(self, region, name):
        text = super().server_config(region, name)
        return text.replace("gateway {\n", f'gateway {{\n  advertise: "127.0.0.1:{self.links[name].port}"\n') if region == "west" else text

    def cut_links(self, is_cut):
        for link in self.links.values():
            link.is_cut = is_cut

    def lose(self, region):
        """Under the arbiter, which has no store, the servers refuse to raise a max_bytes."""
        self.kill(region)
        self.cut_links(False)
        self.move_meta_leader("arbiter")

    def forget_meta_state(self, region):
        """The gates do that here."""
        for name in self.regions[region]:
            done = self.farshore(*gate.gate_command(self, name)[3:])
            check(f"the gate of {name} passes", done.returncode == 0, done)


class RestartedLab(Lab):
    """Without farshore. East restarts. What is in memory is in west, and so survives as it does in a rolling restart."""

    def __init__(self):
        self.traits, self.refusals = [], []
        Testbed.__init__(self, {"east": 1, "west": 1}, accounts=(ACCOUNT,), has_tls=False)

    def build(self, cases):
        cases = [fit_replicas(case, 1) for case in copy.deepcopy(cases)]
        for case in cases:
            if case.config.get("storage") == "memory":
                case.config["placement"] = {"cluster": "west"}
            else:
                for consumer in case.consumers:
                    consumer.config.pop("mem_storage", None)
        self.create(cases)
        self.each("east", lambda connection, case: self.play(connection, case, case.writes), cases)
        self.each("east", self.change, cases)
        self.read(cases, "east")
        self.each("east", self.use_consumers, cases)

    def restart(self, names):
        self.kill("east", TERM)
        self.start("east")
        self.wait_for_meta_leader()
        for name in names:
            retry(f"a leader of {name}", lambda name=name: self.info(name, "east")["cluster"].get("leader"))


def tail_of(case, state):
    """Two equal messages, if the order of the tail and the later write cannot decide what the stream keeps."""
    config = state.config
    is_tight = 0 < config["max_bytes"] < COPY_BYTES or (config["discard"] == "new" and 0 < config["max_msgs"] < len(state.messages) + 3)
    if is_tight or not state.accepts_writes() or case.kind == "object" or config.get("discard_new_per_subject"):
        return []
    return [("publish", f"{case.prefix}.tail", *(({"Nats-Incr": "+3"}, "") if config.get("allow_msg_counter") else ({}, "tail")))] * 2


def is_volatile(case):
    """Does a crash lose its last messages, unless a tail mirror has them?"""
    return case.config.get("storage") == "memory" or case.config.get("persist_mode") == "async"


def strand(lab, connection, case, tail):
    """Writes the tail, and waits until it is in files."""
    def last_seq():
        return connection.api("STREAM.INFO." + case.name)["state"]["last_seq"]

    def last_sourced_seq():
        """The tail mirror's own sequences leave out a value that was replaced before it could be copied."""
        message = connection.api("STREAM.MSG.GET." + TAIL_MIRROR + case.name, {"last_by_subj": ">"})["message"]
        return int(re.search(rb"Nats-Stream-Source: \S+ (\d+)", base64.b64decode(message["hdrs"]))[1])

    wanted = last_seq() + len(tail)
    lab.play(connection, case, tail)
    retry(f"the tail of {case.name}", lambda: (last_sourced_seq() if tail and is_volatile(case) else last_seq()) >= wanted, 60)


class Twins(Trait):
    """Plays each step of the applications in both deployments, at the matrix's moments."""

    def __init__(self, seed, cases, restarted):
        self.cases, self.restarted = cases, restarted
        self.ours, self.theirs = ([kind(seed) for kind in APPLICATIONS] for _ in range(2))
        self.streams = tuple(application.name for application in self.ours)
        self.replicated_seqs, self.tails = {}, {}
        self.keeps_name = None  # says so of a stream, once `check` has run

    def play(self, lab, step, region="east"):
        """Returns how the observations differ."""
        def play_one(connection, application):
            try:
                return {"error": None, **(getattr(application, step)(connection) or {})}
            except ApiError as error:
                return {"error": str(error)}

        wanted, found = self.restarted.each("east", play_one, self.ours), lab.each(region, play_one, self.theirs)
        return [f"{name}: {step}: {what}: {found[name].get(what)}, and after a restart {value}" for name in wanted
                for what, value in wanted[name].items() if found[name].get(what) != value or (what == "error" and value)]

    def prepare(self, lab, step):
        if problems := self.play(lab, step):
            sys.exit(f"the applications fail before the outage: {problems}")

    def wait_for_mirrors(self, lab):
        for name in self.streams:
            last_seq = self.replicated_seqs[name] = lab.info(name, "east")["state"]["last_seq"]
            retry(f"the mirror of {name}", lambda name=name, seq=last_seq: lab.info(name + lab.suffix)["state"]["last_seq"] >= seq)

    def build(self, lab):
        for site in (self.restarted, lab):
            for application in self.ours:
                site.add_stream(ACCOUNT, "east", application.name, **application.config)
                if application.worker_config:
                    site.add_consumer(application.name, "worker", **application.worker_config)

    def use(self, lab):
        self.prepare(lab, "write")
        self.wait_for_mirrors(lab)
        self.prepare(lab, "remove")

    @staticmethod
    def lacks_sample(lab, name):
        """Has the observer yet to save what the stream has removed? A failover prunes an object store without that."""
        origin, mirror = (lab.info(each)["state"] for each in (name, name + lab.suffix))
        saved = [max(sample["first_seq"] - mirror["first_seq"], 0) + sum(sample["holes"][1::2])
                 for line in lab.stored_lines("holes") for sample in line["samples"] if sample["mirror"] == name + lab.suffix]
        return not name.startswith("OBJ_") and max(saved, default=0) < mirror["messages"] - origin["messages"]

    def before_loss(self, lab):
        if names := settle(lambda: [name for name in self.streams if self.lacks_sample(lab, name)], 60):
            matrix.log("the observer has not saved the removed messages of", *names)
        states = self.restarted.read(self.cases, "east")
        self.replicated_seqs = {name: max(state.messages, default=0) for name, state in states.items()}
        tail_mirrors = {name.removeprefix(TAIL_MIRROR) for name in lab.names() if name.startswith(TAIL_MIRROR)}
        self.prepare(lab, "write_last")
        self.wait_for_mirrors(lab)
        lab.cut_links(True)
        self.prepare(lab, "write_tail")
        stranded = [dataclasses.replace(case, config=states[case.name].config) for case in self.cases  # an update may have set no_ack
                    if self.keeps_name(case.name) and (case.name in tail_mirrors or not is_volatile(case))]
        self.tails = {case.name: tail_of(case, states[case.name]) for case in stranded}
        lab.each("east", lambda connection, case: strand(lab, connection, case, self.tails[case.name]), stranded)
        self.restarted.each("east", lambda connection, case: self.restarted.play(connection, case, self.tails[case.name]), stranded)

    def in_outage(self, lab):
        self.restarted.restart([*self.streams, *(case.name for case in self.cases)])
        return []

    def judge(self, lab, verb, region, is_announced):
        return self.play(lab, "resume" if verb == "failover" else "finish", region)


class TwinTrial(matrix.Trial):
    TAIL_WAIVERS = ("G4", "G4:*", "G33:*")  # `check` ran before the link failed

    def __init__(self, lab, label, cases):
        super().__init__(lab, label, cases)
        (self.twins,), self.stated = lab.traits, None  # by the failover's plan
        self.twins.keeps_name = lambda name: not self.announced.has(name, (*LEFT_OUT, *RENAMED))

    def plan(self, verb, retries):
        plan, options = super().plan(verb, retries)
        if verb == "failover":
            self.stated = Statements(plan)
            for application in (*self.twins.ours, *self.twins.theirs):
                if application.name == Jobs.name:
                    application.has_retries = not self.stated.finding(Jobs.name, "forgets-ids")
        return plan, options

    def has_plan_warned(self, name, difference):
        """The tail of a full stream has pushed out its oldest messages, in the twin too."""
        is_dropped = (difference.kind == "messages-missing" and name not in self.reread
                      and difference.count <= min(self.stated.dropped(name), len(self.twins.tails.get(name, ()))))
        return is_dropped or super().has_plan_warned(name, difference)

    def waivers(self, verb, plan):
        return [*super().waivers(verb, plan), *(self.TAIL_WAIVERS if verb == "failover" else ())]

    def write_all(self, verb, cases, expected, named, region):
        super().write_all(verb, cases, expected, named, region)
        if verb == "failover":
            restarted = self.twins.restarted
            written = [case for case in cases if case.is_written_in_standby and case.name in named and expected[case.name].accepts_writes()]
            restarted.each("east", lambda connection, case: restarted.write(connection, case, expected[case.name], case.name, verb, True),
                           written)

    def return_east(self):
        super().return_east()
        streams = ",".join([*self.twins.streams, *filter(self.stated.keeps_name, self.reread)])
        try:
            result = self.lab.act("reconcile", "--streams", streams, *gate.export(self.lab),
                                  retry_on=guards.AFTER_RESTART, run_options=("--parallel", "8"))
        except guards.Unstated as error:
            result = {"result": "REFUSED", "text": str(error)}
        self.keep("run-reconcile", result)
        matrix.log(f"the reconcile is {result.get('result')}: {result.get('text')}")
        if result.get("result") != "DONE" or " 0 messages recovered" in result["text"]:
            self.fail("the reconcile has not recovered the tail")
        self.judge_twins("reconcile", "west")

    def read_restarted(self, cases, before):
        """The twin judges what the reconcile has changed, and the failback must leave that as it is."""
        reconciled = self.lab.read([case for case in self.cases if case.name in self.reread or case.kind == "chained"], "west")
        return super().read_restarted(cases, before) | {name: state for name, state in reconciled.items() if isinstance(state, State)}

    def excuse(self, name, difference):
        if name in self.twins.streams:
            return None
        origin = next(case.config.get("mirror", {}).get("name") for case in self.cases if case.name == name)
        return self.stated.excuse(name, difference, origin, len(self.twins.tails.get(origin, ())))

    def judge_twins(self, verb, region):
        """Every stream, wherever it is. A queue removes a finished job a moment after its ack, so a difference has to last."""
        def read(connection, stream):
            return read_twin(connection, stream.name)

        def find_unstated():
            ours, theirs = self.twins.restarted.each("east", read, streams), self.lab.each(region, read, streams)
            for name in ours:
                found[name] = list(compare_twins(ours[name], theirs[name], self.twins.replicated_seqs[name], name not in queues))
            streams[:] = [stream for stream in streams if not all(self.excuse(stream.name, each) for each in found[stream.name])]
            return streams

        found, streams = {}, [*self.cases, *self.twins.ours]
        queues = {application.name for application in self.twins.ours if application.worker_config}  # `finish` compares their open jobs
        settle(find_unstated, 8)
        for name, differences in found.items():
            for difference in differences:
                if reason := self.excuse(name, difference):
                    matrix.log(f"{verb}: {name}: {difference.kind}: {difference.text:.200}; {reason}")
                    self.excused[f"differs from its twin, and the plan says that {reason}"].add(name)
                else:
                    self.judge(verb, name, [difference])

    def drain_all(self, cases, expected, named):
        self.judge_twins("failback", "east")
        super().drain_all(cases, expected, named)


def play(farshore, label):
    part = PARTS.get(label) or matrix.Part(seed := int(label.removeprefix("seed-")), matrix.STREAMS, 1 if seed % 2 else 3, False)
    cases = [fit_replicas(case, part.servers) for case in matrix.restrict(generate(part.seed, part.streams, server_version()))]
    for case in cases:  # only a stored message shows that these accept writes
        case.is_written_in_standby |= case.kind == "counter" or bool((case.config | case.update).get("no_ack"))
        if case.kind == "feed":  # after the sourcing stream's own messages, or the two would interleave by chance
            case.writes, case.removals = [], case.writes
    matrix.log(f"{label}: {len(cases)} streams and {len(APPLICATIONS)} applications")
    with RestartedLab() as restarted, concurrent.futures.ThreadPoolExecutor() as threads:
        building = threads.submit(restarted.build, cases)
        with FailingLab(farshore, part.servers, [Twins(part.seed, cases, restarted)]) as lab:
            building.result()
            trial = TwinTrial(lab, label, cases)
            try:
                trial.play()
            finally:
                has_passed = trial.report()
    matrix.log("ok  " if has_passed else "FAIL", label)
    return has_passed


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    labels = parts.select([word if word in PARTS else f"seed-{int(word)}" for word in sys.argv[2:]] or PARTS)
    if server_version() < (2, 15):
        print("the applications need nats-server 2.15: skipped")
        sys.exit(77)
    results = [play(sys.argv[1], label) for label in labels]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
