#!/usr/bin/env python3
"""Generated streams and consumers go through a failover that keeps names, the region's return, and a failback.

After each run, every stream has its name, config, messages and consumers, and accepts writes as before. Any other outcome fails the
test, unless `farshore check` warned of it beforehand, by id and with enough messages (EXCUSES in matrix_compare.py).
Every WARN or STOP of the failover's plan must have been in `farshore check` too.

A seed also gives the deployment traits, such as mixed versions or an auth callout, which matrix_traits.py judges by the same rule.

Usage: matrix.py FARSHORE [SEED...]

Without seeds, the PARTS run. A SEED is such a name, or a number, which has 100 streams and is for a soak by hand.
Mixed versions need FARSHORE_OLDER_NATS_SERVER.

    FARSHORE_MATRIX_STREAMS   only the streams with these numbers, such as 7,12-15 for S007, KV_S012 and so on; each is as in the whole seed
    FARSHORE_MATRIX_TRAITS    only these of the seed's traits, such as Sourcing,Edge or none
    FARSHORE_MATRIX_KEEP      a folder for the output of check, the plans and the runs, and for the servers' logs
"""
import collections
import dataclasses
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

import guards
import parts
from checks import ApiError
from matrix_compare import Announcements, Difference, State, compare, compare_messages, compare_waiting
from matrix_generate import fit_replicas, generate
from matrix_lab import Lab
from matrix_traits import DOMAINS, OLDER, SUPER_CLUSTER, MixedVersions, draw_traits
from servers import server_version

Part = collections.namedtuple("Part", "seed streams servers has_traits")
QUICK = Part(0, range(1, 31), 3, False)
# `quick` and `rare` together have each kind, history and setting of a stream. matrix_test.py proves that the others have each trait.
PARTS = {
    SUPER_CLUSTER: {"short": Part(0, range(1, 11), 3, False), "quick": QUICK, "rare": Part(0, (31, 36, 47, 56, 70), 3, False),
                    "traits": Part(4705, (2,), 3, True), "upgrade": Part(213, (2,), 1, True)},
    DOMAINS: {"quick": QUICK, "traits": Part(17, (4,), 1, True)},
}
STREAMS = range(1, 101)  # of a seed
# Seven servers share a small machine: with 64 streams at a time they answer so late that steps time out.
RUN_OPTIONS = {"failover": ("--parallel", "8"), "failback": ("--parallel", "16", "--parallel-moves", "16")}


def log(*words):
    print(time.strftime("%T"), *words, flush=True)


def restrict(cases):
    wanted = set()
    for word in os.environ.get("FARSHORE_MATRIX_STREAMS", "").replace(",", " ").split():
        numbers = [int(number) for number in re.findall(r"\d+", word)]
        wanted |= set(range(numbers[0], numbers[-1] + 1))
    return [case for case in cases if not wanted or int(re.search(r"\d+", case.name)[0]) in wanted]


def restrict_traits(traits):
    wanted = os.environ.get("FARSHORE_MATRIX_TRAITS", "").replace(",", " ").split()
    return [trait for trait in traits if not wanted or type(trait).__name__ in wanted]


class Refused(Exception):
    """The plan has a STOP that is the right outcome for a trait."""


class Trial:
    """One seed in one lab."""

    # A failover may waive what `check` has foreseen. support/guards.py explains both lists.
    failback_waivers = ("G37:*",)
    retry_on = {"failover": guards.AFTER_LOSS, "failback": guards.AFTER_RESTART}

    def __init__(self, lab, label, cases):
        self.lab, self.label, self.cases = lab, label, cases
        self.failures = []  # of the whole lab
        self.findings = collections.defaultdict(list)  # by stream
        self.excused = collections.defaultdict(set)  # streams, by kind of difference and reason
        self.announced = None
        self.reread = set()  # the streams that the failback is to leave as they were after the failover
        self.left_out = set()  # of the latest plan, by --streams
        self.warnings = ""  # of the latest plan

    def keep(self, name, report):
        if folder := os.environ.get("FARSHORE_MATRIX_KEEP"):
            os.makedirs(folder := os.path.join(folder, self.label), exist_ok=True)
            with open(os.path.join(folder, name + ".json"), "w", encoding="utf-8") as file:
                json.dump(report, file, indent=1)
            for path in glob.glob(os.path.join(self.lab.dir, "*.log")):
                shutil.copy(path, folder)

    def fail(self, text):
        log("FAIL", text)
        self.failures.append(text)

    def has_plan_warned(self, name, difference):
        """Whether a consumer has begun its backlog depends on the moment, so `check` cannot say."""
        pattern = {"consumer-skips": f"consumer {difference.consumer} of {name} may skip",
                   "messages-missing": f" of {name} may skip .* deletes them"}.get(difference.kind)
        return pattern and re.search(pattern, self.warnings)

    def judge(self, verb, name, differences):
        for difference in differences:
            is_spent = difference.count is not None and name in self.reread  # `check` has stated the messages of the failover
            if not is_spent and (excuse := self.announced.excuse(name, difference)):
                self.excused[f"{difference.kind}, by {' and '.join(excuse)}"].add(name)
            elif self.has_plan_warned(name, difference):
                self.excused[f"{difference.kind}, by the failback's G37"].add(name)
            else:
                consumer = f" ({difference.consumer})" if difference.consumer else ""
                self.findings[name].append((verb, difference.kind, f"{verb}: {difference.kind}{consumer}: {difference.text}"))

    def judge_traits(self, moment, find_problems):
        for trait in self.lab.traits:
            name, is_announced = type(trait).__name__, trait.is_announced(self.announced.texts)
            try:
                problems = find_problems(trait, is_announced)
            except (ApiError, OSError, SystemExit) as error:  # no warning excuses this
                problems, is_announced = [f"it cannot be tried: {error}"], False
            for text in problems:
                if is_announced:
                    self.excused[f"{name}: {text[:80]}"].add(name)
                else:
                    self.findings[name].append((moment, "trait", f"{moment}: {text}"))

    def judge_run(self, verb, region):
        self.judge_traits(verb, lambda trait, is_announced: trait.judge(self.lab, verb, region, is_announced))

    # ---- farshore ----

    def waivers(self, verb, plan):
        """What may be waived. `check` is the plan: by day it has named every finding that a failover has now."""
        if verb == "failback":
            return self.failback_waivers
        findings = [guard for guard in plan.get("guards", ()) if guard["state"] != "GO" and guard["waivable"]]
        unforeseen = {guard["id"] for guard in findings if not self.announced.has_foreseen(guard)}
        return [glob.escape(guard["id"]) for guard in findings if guard["id"] not in unforeseen]

    def plan(self, verb, retries):
        """Returns a plan that can run, and its options."""
        options, names = [], {case.name for case in self.cases if not self.announced.is_left_out(case.name)}
        self.left_out, others = set(), {*self.lab.origins, *(name for trait in self.lab.traits for name in trait.streams)}
        while True:
            chosen = ["--streams", ",".join(sorted(names - self.left_out | others))] if self.left_out else []
            plan = self.lab.plan_now(verb, *options, *chosen)
            self.keep("plan-" + verb, plan)
            waive = self.waivers(verb, plan)
            stops = [guard for guard in plan.get("guards", ()) if guard["state"] == "STOP" and not guard["waived"]]
            if right := [guard["text"] for guard in stops for trait in self.lab.traits
                         if verb == "failback" and trait.explains_stop(guard["text"])]:
                raise Refused(right[0])
            by_stream = {guard["id"] for guard in stops if ":" in guard["id"] and guards.is_listed(guard["id"], waive)}
            unmovable = {stream.removesuffix("_MIRROR"): guard["text"] for guard in stops
                         if verb == "failback" and guard["id"] == "G7" and (stream := (guard.get("reason") or {}).get("subject"))}
            if new := by_stream - set(options):
                options += [word for guard in sorted(new) for word in ("--waive", guard)]  # such as G23:JOBS
            elif new := set(unmovable) - self.left_out:  # the other streams go on, also if `check` has not named this one
                for stream in new:
                    self.judge(verb, stream, [Difference("left-out-of-failback", unmovable[stream])])
                self.left_out |= new
            elif not retries.are_needed(guards.obstacles(plan, waive)):
                return plan, [*options, *chosen, *guards.waivers(plan, waive)]

    def attempt(self, verb, retries):
        plan, options = self.plan(verb, retries)
        log(f"{verb}: {plan['confirm']}")
        self.warnings = "\n".join(guard["text"] for guard in plan["guards"] if guard["state"] == "WARN")
        try:
            result = self.lab.json("run", verb, *options, *RUN_OPTIONS[verb], "--confirm", plan["confirm"], "--reason", "a test")
        except subprocess.TimeoutExpired as error:
            result = {"result": "KILLED", "text": f"after {error.timeout:.0f} s; its output ends with {(error.stdout or b'')[-500:]}"}
        self.keep("run-" + verb, result)
        return result

    def run(self, verb):
        """Returns whether anything was sent."""
        retries = guards.Retries(f"the {verb}", self.retry_on[verb])
        try:
            while retries.are_needed(guards.refusal(result := self.attempt(verb, retries))):
                pass
        except Refused as refusal:
            log(f"ok   the {verb} is refused: {refusal}")
            self.judge_run(verb, "west")
            return False
        except guards.Unstated as error:
            self.failures.append(str(error))
            return False
        if result.get("result") == "DONE":
            log(f"ok   the {verb} is DONE")
        else:
            self.fail(f"the {verb} is {result.get('result')}: {result.get('text') or result['stderr']}")
        for stream in result.get("unfinished", ()):
            self.judge(verb, stream["stream"].rpartition("/")[2].removesuffix("_MIRROR"), [Difference("unfinished", stream["text"])])
        return result.get("result") in ("DONE", "STOPPED", "KILLED")

    def return_east(self):
        self.lab.forget_meta_state("east")
        self.lab.start("east")
        self.lab.wait_for_meta_leader()
        until = time.monotonic() + 90
        while (plan := self.lab.json("plan", "return", "--region", "east")).get("moment") != "SHOWN":
            if time.monotonic() > until:
                self.fail(f"the return is {plan.get('moment')}: {plan.get('advice') or plan['stderr']}")
                break
            time.sleep(1)
        self.keep("plan-return", plan)

    # ---- comparisons ----

    def compare_all(self, verb, cases, expected, region):
        """Returns the states of the streams that have their names."""
        renamed = [case.name for case in cases if verb == "failover" and self.announced.excuse(case.name, Difference("name", ""))]
        states = self.lab.read(cases, region, may_be_offline=renamed)
        without_name = [case for case in cases if not isinstance(states[case.name], State) or (
            expected[case.name].config.get("subjects") and "mirror" in states[case.name].config)]
        successors = self.lab.read(without_name, region, self.lab.suffix, seconds=5)
        for name in (case.name for case in cases):
            if name in successors:
                text = "it is a mirror" if isinstance(states[name], State) else states[name]
                self.judge(verb, name, [Difference("name", text)])
                if isinstance(successors[name], State):  # it may have more, since it need not have the origin's limits
                    self.judge(verb, name, [each for each in compare_messages(expected[name], successors[name])
                                            if each.kind != "messages-extra"])
                else:
                    self.judge(verb, name, [Difference("no-copy", f"{name}_MIRROR: {successors[name]}")])
            else:
                # After a move, num_pending can leave out replaced values that the consumer delivers. drain_all() tests those.
                self.judge(verb, name, [each for each in compare(expected[name], states[name], region)
                                        if (verb, each.kind) != ("failback", "consumer-skips-replaced-values")])
        return {name: state for name, state in states.items() if name not in successors}

    def read_restarted(self, cases, before):
        """Of the streams that no run has touched. Their restarted servers have lost what was in memory."""
        return {name: state if state.config["storage"] == "memory" else dataclasses.replace(before[name], consumers=state.consumers)
                for name, state in self.lab.read(cases, "east").items() if isinstance(state, State)}

    def write_all(self, verb, cases, expected, named, region):
        def write(connection, case):
            is_stored = verb == "failback" or (case.is_written_in_standby and case.name in named)
            if case.name not in named and expected[case.name].config.get("no_ack") and not is_stored:
                return None  # nothing shows a write to it but storing one, which the failback would then be blamed for
            try:
                stream = case.name if case.name in named else case.name + self.lab.suffix
                return self.lab.write(connection, case, expected[case.name], stream, verb, is_stored)
            except ApiError as error:
                return str(error)

        for name, error in self.lab.each(region, write, [case for case in cases if expected[case.name].accepts_writes()]).items():
            self.judge(verb, name, [Difference("write-refused", error)] if error else [])

    def drain_all(self, cases, expected, named):
        """What the consumers really deliver, which cannot be tried earlier."""
        def drain(connection, case):
            before, after = expected[case.name], named[case.name]
            try:
                delivered = self.lab.drain(connection, case, before, after)
            except ApiError as error:
                return [Difference("consumer-fails", str(error))]
            return [difference._replace(text="drained: " + difference.text) for name, sequences in delivered.items()
                    if name in before.consumers and before.consumers[name].config
                    for difference in compare_waiting(name, before, after, sequences)
                    if sequences != after.consumers[name].waiting or difference.kind == "consumer-skips-replaced-values"]

        for name, differences in self.lab.each("east", drain, [case for case in cases if case.name in named]).items():
            self.judge("failback", name, differences)

    def play(self):
        lab, cases = self.lab, self.cases
        lab.build(cases)
        for text in lab.refusals:
            log("the servers refused", text)
        if len(lab.refusals) > max(len(cases) // 10, 1):
            self.fail(f"the servers refused {len(lab.refusals)} generated requests")
        before, copies = lab.read(cases, "east"), lab.copies(cases)
        if unsettled := {name: state for name, state in before.items() if not isinstance(state, State) or state.is_expiring()}:
            sys.exit(f"the lab is not ready: {unsettled}")
        report = lab.json("check")
        self.keep("check", report)
        self.announced = Announcements(report)
        log(f"check is {report['result']}; not GO:", *(each["id"] for each in report["checks"] if each["result"] != "GO"))

        for trait in lab.traits:
            if trait.is_harmless and trait.is_announced(self.announced.texts):
                self.findings[type(trait).__name__].append(("check", "trait", "check warns, although the trait is harmless"))
            trait.before_loss(lab)

        lab.lose("east")
        self.judge_traits("outage", lambda trait, _: trait.in_outage(lab))
        if not self.run("failover"):
            return
        named = self.compare_all("failover", cases, before, "west")
        self.write_all("failover", cases, before, named, "west")
        self.judge_run("failover", "west")
        if self.failures:  # no failback is planned while a failover is unfinished
            return
        # The failback answers for what it changes itself. A stream that was left without its name must get its old state back.
        cases = [case for case in cases if case.name in named or not self.findings.get(case.name)]
        written = lab.read([case for case in cases if case.name in named], "west")
        self.reread = {name for name, state in written.items() if isinstance(state, State)}
        before |= {name: written[name] for name in self.reread}

        self.return_east()
        before |= self.read_restarted([case for case in cases if self.announced.is_left_out(case.name)], before)
        if not self.run("failback"):
            return
        cases = [case for case in cases if case.name not in self.left_out]
        named = self.compare_all("failback", cases, before, "east")
        # The observer gives a mirror its origin's new limits, if one of them was raised.
        updated = {case.name: f"west with max_bytes {case.update['max_bytes'] or -1}" for case in cases if "max_bytes" in case.update}
        for name, now in lab.copies(cases).items():
            if "copy" in now:  # which has replaced a queue's mirror and tail mirror
                copies[name] = {"copy": "west"}
            if name in updated and now.get("mirror") == updated[name]:
                copies[name].pop("mirror", None)
            self.judge("failback", name, [Difference(kind, f"it was in {region}, and is {'in ' + now[kind] if kind in now else 'missing'}")
                                          for kind, region in copies[name].items() if now.get(kind) != region])
        self.drain_all(cases, before, named)
        self.write_all("failback", cases, before, named, "east")
        self.judge_run("failback", "east")

    def report(self):
        """Returns whether the seed has passed."""
        cases = {case.name: case for case in self.cases}
        for name, findings in sorted(self.findings.items()):
            print(f"\nFAIL {name}")
            for _, _, text in findings:
                print("   ", text)
            for item in self.announced.items[name] if self.announced else ():
                print(f"    check said: {item['id']} {item['result']} {item['name']}: {item['evidence']}")
            if name in cases:
                case = dataclasses.asdict(cases[name])
                for key in ("writes", "removals"):
                    case[key] = [" ".join(str(part)[:70] for part in step if part and part != "publish") for step in case[key]]
                print("    case:", json.dumps({key: value for key, value in case.items() if isinstance(value, str | bool)}))
                for key in ("config", "update", "writes", "removals"):
                    if case[key]:
                        print(f"    {key}:", json.dumps(case[key], ensure_ascii=False))
                for consumer in case["consumers"]:
                    print("    consumer:", json.dumps(consumer, ensure_ascii=False))
        print(f"\n{self.label}: {len(cases)} streams, {sum(len(case.consumers) for case in self.cases)} consumers; "
              f"{len(set().union(*self.excused.values()))} streams differ as check had said, {len(self.findings)} failed")
        for reason, names in sorted(self.excused.items()):
            print(f"    named beforehand: {len(names):3} {reason}")
        kinds = collections.defaultdict(set)
        for name, findings in self.findings.items():
            for verb, kind, _ in findings:
                kinds[f"{verb}: {kind}"].add(name)
        for kind, names in sorted(kinds.items()):
            print(f"    FAIL {kind}: {' '.join(sorted(names))}")
        for text in self.failures:
            print("    FAIL", text)
        return not self.findings and not self.failures


def play(farshore, label, make_lab, make_trial):
    part = PARTS[make_lab.topology].get(label) or Part(int(label.removeprefix("seed-")), STREAMS, 3, True)
    traits = restrict_traits(draw_traits(part.seed, make_lab.topology, server_version())) if part.has_traits else []
    version = OLDER if any(isinstance(trait, MixedVersions) for trait in traits) else server_version()
    cases = restrict(generate(part.seed, part.streams, version))
    if not cases:
        sys.exit(f"FARSHORE_MATRIX_STREAMS matches none of the streams of {label}")
    cases = [fit_replicas(case, part.servers)
             for case in cases + [case for trait in traits for case in trait.cases(version, make_lab.store_bytes)]]
    log(f"{label}: {len(cases)} streams on nats-server {'.'.join(map(str, server_version()))}", *(f"\n    {trait}" for trait in traits))
    with make_lab(farshore, part.servers, traits) as lab:
        trial = make_trial(lab, label, cases)
        try:
            trial.play()
        finally:
            has_passed = trial.report()
    log("ok  " if has_passed else "FAIL", label)
    return has_passed


def main(make_lab=Lab, make_trial=Trial):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # reports what it has, and ends the run and its keeper
    named = PARTS[make_lab.topology]
    given = [word if word in named else f"seed-{int(word)}" for word in sys.argv[2:]]
    labels = parts.select(given or named)
    if server_version() < (2, 10):
        print("keeping names needs nats-server 2.10: skipped")
        sys.exit(77)
    results = [play(sys.argv[1], label, make_lab, make_trial) for label in labels]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
