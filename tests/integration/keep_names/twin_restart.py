#!/usr/bin/env python3
"""A failover, a reconcile and a failback leave what a restart would have left.

Two deployments get the same generated streams (matrix_generate.py) and the same applications (twin_apps.py). One has no farshore, and its
servers restart. The other loses its link and then its primary, fails over, returns through gates, reconciles and fails back, with all the
comparisons of matrix.py. Afterwards their messages, keys, objects, open jobs and listings are equal, apart from the sequences of recovered
and moved messages. No warning excuses a difference, unless the stream is not replicated or stays behind, or its mirror was made by hand.

Usage: twin_restart.py FARSHORE [SEED...]

Without seeds, the PARTS run. Seeds and FARSHORE_MATRIX_STREAMS and FARSHORE_MATRIX_KEEP are as in matrix.py, but there are no traits.
With an odd seed, the regions have one server each.
"""
import concurrent.futures
import contextlib
import copy
import re
import signal
import socket
import sys

import gate
import guards
import matrix
import parts
from checks import check, retry
from deployment import ACCOUNT
from matrix_compare import KEEPS_REMOVED, LEFT_OUT, NOT_MIRRORING, RENAMED, Difference, State
from matrix_generate import fit_replicas, generate
from matrix_lab import Lab
from matrix_traits import Trait, settle
from relay import Relay
from servers import TERM, server_version
from testbed import Testbed
from twin_apps import APPLICATIONS, send
from twin_compare import compare_twins, read_twin

PARTS = {"applications": matrix.Part(0, (), 1, False), "quick": matrix.QUICK, "rare": matrix.PARTS[Lab.topology]["rare"]}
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
        self.kill(region)
        self.cut_links(False)
        self.wait_for_meta_leader()

    def forget_meta_state(self, region):
        """The gates do that here."""
        for name in self.regions[region]:
            done = self.farshore(*gate.gate_command(self, name)[3:])
            check(f"the gate of {name} passes", done.returncode == 0, done)


class RestartedLab(Lab):
    """Only the primary, without farshore. It keeps in files what the other has in memory, so that its restart loses nothing."""

    def __init__(self):
        self.traits, self.refusals = [], []
        Testbed.__init__(self, {"east": 3}, accounts=(ACCOUNT,), has_tls=False)

    def build(self, cases):
        cases = copy.deepcopy(cases)
        for case in cases:
            case.config.pop("storage", None)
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
    is_lost_in_a_crash = case.config.get("storage") == "memory" or config.get("persist_mode") == "async" or config.get("no_ack")
    is_tight = 0 < config["max_bytes"] < COPY_BYTES or (config["discard"] == "new" and 0 < config["max_msgs"] < len(state.messages) + 3)
    if is_lost_in_a_crash or is_tight or not state.accepts_writes() or case.kind == "object" or config.get("discard_new_per_subject"):
        return []
    return [(f"{case.prefix}.tail", *(("", {"Nats-Incr": "+3"}) if config.get("allow_msg_counter") else ("tail", {})))] * 2


class Twins(Trait):
    """Plays each step of the applications in both deployments, at the matrix's moments."""

    def __init__(self, seed, cases, restarted):
        self.cases, self.restarted = cases, restarted
        self.ours, self.theirs = ([kind(seed) for kind in APPLICATIONS] for _ in range(2))
        self.streams = tuple(application.name for application in self.ours)
        self.replicated_seqs = {}
        self.keeps_name = None  # says so of a stream, once `check` has run

    def play(self, lab, step, region="east"):
        """Returns how the observations differ."""
        wanted, found = (site.each(where, lambda connection, application: getattr(application, step)(connection), applications)
                         for site, where, applications in ((self.restarted, "east", self.ours), (lab, region, self.theirs)))
        return [f"{name}: {what}: {found[name][what]}, but after a restart {value}"
                for name in wanted for what, value in (wanted[name] or {}).items() if found[name][what] != value]

    def wait_for_mirrors(self, lab):
        for name in self.streams:
            last_seq = self.replicated_seqs[name] = lab.info(name, "east")["state"]["last_seq"]
            retry(f"the mirror of {name}", lambda name=name, seq=last_seq: lab.info(name + lab.suffix)["state"]["last_seq"] >= seq)

    def build(self, lab):
        for site in (self.restarted, lab):
            for application in self.ours:
                site.add_stream(ACCOUNT, "east", application.name, num_replicas=len(lab.regions["east"]), **application.config)
                if application.worker_config:
                    site.add_consumer(application.name, "worker", **application.worker_config)

    def use(self, lab):
        self.play(lab, "write")
        self.wait_for_mirrors(lab)
        self.play(lab, "remove")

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
        # Sourced and published messages interleave by chance, so the twins' sequences and ack floors differ from the start.
        self.replicated_seqs |= {case.name: 0 for case in self.cases if case.kind == "sourcing"}
        self.play(lab, "write_last")
        self.wait_for_mirrors(lab)
        lab.cut_links(True)
        self.play(lab, "write_tail")
        for site in (lab, self.restarted):
            site.each("east", lambda connection, case: [send(connection, *message) for message in tail_of(case, states[case.name])],
                      [case for case in self.cases if self.keeps_name(case.name)])

    def in_outage(self, lab):
        self.restarted.restart([*self.streams, *(case.name for case in self.cases)])
        return []

    def compare(self, lab, name, has_ordered_acks=True):
        """A queue removes a finished job a moment after its ack."""
        def read(site):
            with site.connect("east") as connection:
                return read_twin(connection, name)
        return settle(lambda: list(compare_twins(read(self.restarted), read(lab), self.replicated_seqs[name], has_ordered_acks)), 3)

    def judge(self, lab, verb, region, is_announced):
        if verb == "failover":
            return self.play(lab, "resume", region)
        return [f"{application.name}: {difference.kind}: {difference.text}" for application in self.ours
                for difference in self.compare(lab, application.name, not application.worker_config)] + self.play(lab, "finish")


class TwinTrial(matrix.Trial):
    TAIL_WAIVERS = ("G4", "G4:*", "G33:*")  # `check` ran before the link failed

    def __init__(self, lab, label, cases):
        super().__init__(lab, label, cases)
        (self.twins,), self.notes = lab.traits, ""  # what the guards of the latest plan say
        self.twins.keeps_name = lambda name: not self.announced.has(name, (*LEFT_OUT, *RENAMED))

    def has_plan_warned(self, name, difference):
        """The tail of a full stream has pushed out its oldest messages, in the twin too."""
        dropped = re.search(rf"^{name}_MIRROR has up to (\d+) old messages? that {name} had already dropped", self.notes, re.M)
        is_dropped = difference.kind == "messages-missing" and dropped and difference.count <= int(dropped[1])
        return is_dropped or super().has_plan_warned(name, difference)

    def waivers(self, verb, plan):
        self.notes = "\n".join(guard["text"] for guard in plan.get("guards", ()))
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
        imports = gate.export(self.lab)
        streams = ",".join([*self.twins.streams, *filter(self.twins.keeps_name, self.reread)])
        result = self.lab.act("reconcile", "--streams", streams, *imports,
                              retry_on=guards.AFTER_RESTART, run_options=("--parallel", "8"))
        self.keep("run-reconcile", result)
        matrix.log(f"the reconcile is {result.get('result')}: {result.get('text')}")
        if result.get("result") != "DONE" or " 0 messages recovered" in result["text"]:
            self.fail("the reconcile has not recovered the tail")

    def read_restarted(self, cases, before):
        """The twin judges what the reconcile has changed, and the failback must leave that as it is."""
        reconciled = self.lab.read([case for case in self.cases if case.name in self.reread], "west")
        return {name: state for name, state in reconciled.items() if isinstance(state, State)} | super().read_restarted(cases, before)

    def judge_twin(self, case, differences):
        is_handmade = case.mirror == "plain" or "retention" in case.update
        for difference in differences:
            if self.announced.has(case.name, (NOT_MIRRORING,)) or not self.twins.keeps_name(case.name):
                self.excused["differs from its twin, and is not replicated or stays behind"].add(case.name)
            elif is_handmade and difference.kind.endswith("-extra") and self.announced.has(case.name, KEEPS_REMOVED):
                self.excused["has more than its twin, because no holes are saved for a mirror that was made by hand"].add(case.name)
            else:
                self.judge("failback", case.name, [difference])

    def drain_all(self, cases, expected, named):
        self.twins.restarted.read(cases, "east")  # until what expires is gone
        for case in cases:
            is_sized_otherwise = case.config.get("storage") == "memory" and 0 < case.config.get("max_bytes", 0) < COPY_BYTES
            if case.name in named and not is_sized_otherwise:  # than its twin, which is in files
                self.judge_twin(case, self.twins.compare(self.lab, case.name, case.kind != "sourcing"))
        if (lacking := {case.name for case in cases} - set(named)) - self.left_out:
            self.judge("failback", min(lacking), [Difference("twin-streams-missing", str(sorted(lacking)))])
        super().drain_all(cases, expected, named)


def play(farshore, label):
    part = PARTS.get(label) or matrix.Part(seed := int(label.removeprefix("seed-")), matrix.STREAMS, 1 if seed % 2 else 3, False)
    cases = [fit_replicas(case, part.servers) for case in matrix.restrict(generate(part.seed, part.streams, server_version()))]
    for case in cases:  # only a stored message shows that these accept writes
        case.is_written_in_standby |= case.kind == "counter" or bool((case.config | case.update).get("no_ack"))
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
