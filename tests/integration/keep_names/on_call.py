"""Operators who each have a machine of their own, and what an incident must leave behind.

    with Incident(farshore, stop_at) as site:
        site.start_load()
        site.lose_primary()
        site.machine().begin("failover", waive=["G23:JOBS"], stop=site.killed_at("erase.JOBS"))
        site.machine().follow_next(FAILED_OVER)         # another state folder
        site.check_ledger()

A test that fails prints every command with its output.
"""
import base64
import collections
import contextlib
import glob
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import threading
import time

import guards
from checks import ApiError, check, retry
from deployment import ACCOUNT, CLIENTS, ORIGINS, Deployment, as_mirror, copy_names, is_regional
from servers import KILL, die_with_parent, server_version, wait_for_port

RECREATE_MIRROR = r"if this lasts, run `nats stream rm (\w+)`, then `(farshore setup [^`]*)`"
STREAMS = {name: ORIGINS[name] for name in ("ORDERS", "JOBS", "KV_PREFS")}
OWN_STREAMS = ("KV_FARSHORE_LOCK", "KV_FARSHORE_STATE", "FARSHORE_JOURNAL")
TAIL = "FARSHORE_TAIL_"
AFTER_MOVE = ("G27",)  # in retry_on: mirrors that were moved or created reconnect, and catch up
DONE, STOPPED, REFUSED, KILLED = 0, 2, 3, -KILL  # how a run exits

Goal = collections.namedtuple("Goal", "origins mirrors")  # their regions
FAILED_OVER, HOME, SWITCHED = Goal("west", "west"), Goal("east", "west"), Goal("west", "east")
LASTING_MARKS = ("farshore.auto", "farshore.no_gets", "farshore.copy_of")  # of the mirrors that farshore makes


def skip_old_servers():
    if server_version() < (2, 12):
        print("before nats-server 2.12, a promotion needs a snapshot on the machine of the run: skipped")
        sys.exit(77)


def portable(config):
    """Without the placement, and what the servers add."""
    metadata = {key: value for key, value in (config.get("metadata") or {}).items() if not key.startswith("_nats.")}
    return {**config, "placement": None, "metadata": metadata}


def differences(config, wanted):
    return {key: config.get(key) for key in {*config, *wanted} if config.get(key) != wanted.get(key)}


class Command:
    """A shell command line that runs on a machine."""

    def __init__(self, machine, line, env=None):
        self.site, self.title = machine.site, f"{machine.name}$ {line}"
        self.path = os.path.join(self.site.dir, f"output-{next(self.site.numbers)}")
        self.site.commands.append((time.strftime("%T"), self))
        self.summary = None  # replaces the output in the transcript
        with open(self.path, "w", encoding="utf-8") as output:
            self.process = subprocess.Popen(["sh", "-c", "exec " + line], env={**machine.env, **(env or {})}, stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=subprocess.STDOUT, preexec_fn=die_with_parent)
        self.site.children.append(self.process)

    @property
    def code(self):
        return self.process.poll()

    @property
    def text(self):
        with open(self.path, encoding="utf-8", errors="replace") as output:
            return output.read()

    def json(self):
        """The last object that it printed, or {}."""
        return json.loads(["{}", *(line for line in self.text.splitlines() if line.startswith("{"))][-1])

    def refusal(self):
        """As guards.refusal(), of a run that has ended, with or without --json."""
        if self.code != REFUSED:
            return {}
        text = self.json().get("text") or re.split(r"^\s*REFUSED\W*", self.text, flags=re.MULTILINE)[-1]
        if not self.json() and (guard := re.search(r"\((G\d+[^\s)]*)\)", text)):
            return {guard[1]: text}
        return guards.refusal({"result": "REFUSED", "text": text})

    def wait(self, seconds=600):
        until = time.monotonic() + seconds
        while self.code is None:
            if time.monotonic() > until:
                sys.exit(f"{self.title}: has not ended within {seconds} s")
            self.site.pause(0.05)
        if self.code not in (0, 1, 2, 3, KILLED):
            sys.exit(f"{self.title}: exit code {self.code}: {self.text}")
        return self


class Machine:
    """An operator's machine: a state folder, and `farshore` in the PATH."""

    def __init__(self, site):
        self.site, self.name = site, f"operator-{len(site.machines) + 1}"
        self.state = os.path.join(site.dir, self.name)
        os.mkdir(self.state, 0o700)
        self.env = {**site.env, "XDG_STATE_HOME": self.state, "USER": self.name, "LOGNAME": self.name,
                    "PATH": site.bin + os.pathsep + site.env["PATH"], **site.clock_of("operator")}

    def paste(self, line, env=None):
        return Command(self, line, env)

    def start(self, *words, env=None):
        return self.paste(shlex.join(["farshore", "--config", self.site.config, *words]), env)

    def farshore(self, *words, env=None):
        return self.start(*words, env=env).wait()

    def status(self):
        command = self.farshore("status", "--json")
        status = command.json()
        alarms = [f"{alarm['kind']} {alarm['stream']}" for alarm in status["stream_alarms"]]
        command.summary = f"{status['summary']}\nnext: {json.dumps(status['next'])}\nacting: {status['acting']}\nalarms: {alarms}"
        return status

    def plan(self, verb, *options):
        """As JSON."""
        command = self.farshore("plan", verb, *options, "--json")
        if self.site.replace_queue_mirrors(command.json()):
            command = self.farshore("plan", verb, *options, "--json")
        plan = command.json()
        flagged = [f"{guard['state']} {guard['id']} {guard['text']}" for guard in plan.get("guards", ()) if guard["state"] != "GO"]
        if plan:
            command.summary = "\n".join([plan.get("lack") or " ".join(step["id"] for step in plan["steps"]), *flagged])
        return plan

    @staticmethod
    def printed_run(plan):
        """The command that the text of a plan ends with, or None."""
        return [None, *re.findall(r"^\s*(farshore .*\brun\b.* --confirm .*)$", plan.text, re.MULTILINE)][-1]

    def begin(self, verb, *options, waive=(), retry_on=(), more=(), stop=None, hold=None):
        """Plans the verb and runs it with more options. Returns the run once it has ended or is held, and is no refusal.

        support/guards.py explains waive and retry_on.
        """
        retries = guards.Retries(f"the {verb}", retry_on)
        while True:
            words = self.site.run_words(verb, retries.plan(lambda: self.plan(verb, *options), waive), *options, waive=waive)
            run = self.start(*words, *more, env=hold.env if hold else stop)
            if (hold and hold.catches(run)) or not retries.are_needed(run.wait().refusal(), waive):
                return run

    def resume(self, run, *options, waive=(), retry_on=(), stop=None):
        """Returns the resumed run once it has ended, and is no refusal. waive has whole ids, which are all passed."""
        retries, waivers = guards.Retries(f"the resume of {run}", retry_on), [word for guard in waive for word in ("--waive", guard)]
        while True:
            command = self.farshore("run", "--resume", run, "--reason", "a test", *waivers, *options, env=stop)
            if not retries.are_needed(command.refusal()):
                return command

    def last_run(self):
        journals = glob.glob(os.path.join(self.state, "farshore", "runs", "*.jsonl"))
        return os.path.basename(max(journals, key=os.path.getmtime)).removesuffix(".jsonl")

    def lose(self):
        """Its fence watchdogs die with it."""
        for keeper in self.site.keepers():
            with contextlib.suppress(OSError), open(f"/proc/{keeper}/environ", "rb") as file:
                if f"XDG_STATE_HOME={self.state}".encode() in file.read().split(b"\0"):
                    os.kill(keeper, KILL)
        shutil.rmtree(self.state, ignore_errors=True)

    def take_step(self, line):
        """Pastes NEXT's command, and the command that a plan prints."""
        command = self.paste(confirm_setup(line)).wait()
        if "plan" in shlex.split(line):
            if not (line := self.printed_run(command)):
                return
            command = self.paste(line).wait()
        check_resume_hint(command)

    def follow_next(self, *goals, needs_regions=False, seconds=420):
        """Does what `status` says and nothing else, until one of the goals is reached.

        needs_regions also waits until every region is OK, and pastes nothing.
        """
        site, until = self.site, time.monotonic() + seconds
        tries, progressed, restarted = collections.Counter(), time.monotonic(), time.monotonic()
        while True:
            is_disturbed = bool(site.timers)
            status = self.status()
            step, line = status["next"]["step"], status["next"].get("command")
            found = [] if is_disturbed else min((site.problems(goal) + status_problems(status, goal) for goal in goals), key=len)
            if needs_regions:
                found += [f"{row['name']} is {row['verdict']}" for row in status["regions"] if row["verdict"] != "OK"]
                line = None
            if not is_disturbed and not found:
                return
            if is_disturbed or step == "wait":
                progressed = time.monotonic()
            if time.monotonic() > until or time.monotonic() > progressed + 60 or tries[line] >= 4:
                sys.exit(f"NEXT does not lead to {goals[0]}: {status['next']}; what is wrong: {found}")
            if line:
                self.take_step(line)
                tries[line] += not is_disturbed
                progressed = time.monotonic()
            elif (advice := re.search(RECREATE_MIRROR, status["next"]["cost"] or "")) and time.monotonic() > restarted + 20:
                site.note(f"{advice[1]} is deleted, as NEXT says")
                site.request("$JS.API.STREAM.DELETE." + advice[1], region=status["next"]["region"])
                self.take_step(advice[2])
                tries.clear()
                progressed = time.monotonic()
            elif time.monotonic() > restarted + (20 if step == "restart" else 75):  # "restart east-n1 if this lasts over a minute"
                advice = f"{status['next']['text']} {status['next']['cost']}"
                for name in set(re.findall(r"restart (\w+-n\d)", advice)) & set(site.running):
                    site.bounce(name, 0)
                    restarted = time.monotonic()
            site.pause(2)


def confirm_setup(line):
    """On a terminal, `setup` would ask."""
    return line + " --yes" if line and shlex.split(line)[1] == "setup" else line


def check_resume_hint(run):
    if run.code == STOPPED and not re.search(r"^\s*To resume[^:\n]*: farshore ", run.text, re.MULTILINE):
        sys.exit(f"a stopped run does not say how to resume it: {run.text}")


def unfinished(status):
    return {alarm["stream"] for alarm in status["stream_alarms"] if alarm["kind"] == "UNFINISHED"}


def status_problems(status, goal, standing_warning=None):
    found = [f"status calls {name} UNFINISHED" for name in unfinished(status)]
    if status["next"]["step"] == "wait" or "--resume" in (status["next"].get("command") or ""):
        found.append("NEXT: " + status["next"]["text"])
    if goal != FAILED_OVER and status["exit_code"] != 0 and (status["exit_code"], status["summary"]) != (1, standing_warning):
        found.append(f"status exits with {status['exit_code']}: {status['summary']}")
    return found


class Hold:
    """Holds a run before it writes the outcome of a step, or at another line of Incident.killed_at()."""

    def __init__(self, site, step, line="outcome"):
        self.site, self.fifo, self.file = site, os.path.join(site.dir, f"hold-{next(site.numbers)}"), None
        os.mkfifo(self.fifo)
        self.env = {**site.killed_at(step, line), "FS_STOP_HOLD": self.fifo}

    def catches(self, run, seconds=600):
        """False if the run ended without reaching the step."""
        until = time.monotonic() + seconds
        while run.code is None and time.monotonic() < until:
            with contextlib.suppress(OSError):
                self.file = os.open(self.fifo, os.O_WRONLY | os.O_NONBLOCK)
                os.unlink(self.fifo)  # the fence watchdog inherits the run's environment, and must not be held
                return True
            self.site.pause(0.05)
        return False

    def release(self):
        os.close(self.file)


class Incident(Deployment):
    """By default a plain stream, a work queue and a KV bucket, with three replicas each."""

    def __init__(self, farshore, stop_at, servers=3, origins=None, clocks=None, **options):
        """clocks maps "operator" and "observer" to the seconds by which their clocks are fast."""
        self.stop_at, self.clocks = os.path.abspath(stop_at), clocks or {}
        self.commands, self.machines, self.timers, self.all_apps, self.numbers = [], [], [], [], itertools.count()
        super().__init__(farshore, servers=servers, origins=origins or STREAMS, **options)
        self.bin, self.link = os.path.join(self.dir, "bin"), None
        os.mkdir(self.bin)
        os.symlink(os.path.abspath(farshore), os.path.join(self.bin, "farshore"))
        self.keys, self.is_writing, self.writer = {}, threading.Event(), None  # when each key was acknowledged
        self.outage, self.stated_loss = 0, collections.Counter()
        self.remember_configs()

    def __exit__(self, kind, value, trace):
        self.is_writing.clear()
        if kind:
            print("---- transcript ----", *self.transcript(), "---- end of the transcript ----", sep="\n", flush=True)
        super().__exit__(kind, value, trace)

    def transcript(self):
        for when, entry in self.commands:
            if isinstance(entry, str):
                yield f"{when} == {entry}"
            else:
                yield f"{when} {entry.title}"
                yield from (f"    {line}" for line in (entry.summary or entry.text).splitlines() if line)
                yield f"    [exit code {entry.code}]"

    def note(self, text):
        print(time.strftime("%T"), "    ", text, flush=True)
        self.commands.append((time.strftime("%T"), text))

    def machine(self):
        self.machines.append(Machine(self))
        return self.machines[-1]

    # ---- faults ----

    def clock_of(self, who):
        return {"LD_PRELOAD": self.stop_at, "FS_CLOCK_OFF_S": str(self.clocks[who])} if self.clocks.get(who) else {}

    def later(self, seconds, action):
        """pause() calls it, on the main thread: a server dies with the thread that started it."""
        self.timers.append((time.monotonic() + seconds, action))

    def pause(self, seconds):
        time.sleep(seconds)
        for timer in [timer for timer in self.timers if timer[0] <= time.monotonic()]:
            self.timers.remove(timer)
            timer[1]()

    def killed_at(self, step, line="outcome"):
        """The environment of a run that is killed after the step's intent, so that nothing was sent, or before its outcome.

        With the line "answer", it is killed before it writes the first answer that follows that intent.
        """
        if line == "answer":
            return {"LD_PRELOAD": self.stop_at, "FS_STOP_AFTER": f'"step":"{step}","epoch":', "FS_STOP_TEXT": '"kind":"answer"',
                    "FS_STOP_WHERE": "before"}
        text, where = (f'"step":"{step}","epoch":', "behind") if line == "intent" else (f'"kind":"outcome","step":"{step}"', "before")
        return {"LD_PRELOAD": self.stop_at, "FS_STOP_TEXT": text, "FS_STOP_WHERE": where}

    def bounce(self, name, seconds):
        def start():
            self.note(f"{name} starts")
            self.launch(name)
            wait_for_port(self.ports[name]["client"])
        self.note(f"{name} is killed")
        self.stop(name, KILL)
        self.later(seconds, start)

    def kill_observer(self):
        self.note("the observer is killed")
        self.observer.kill()
        self.observer.wait()

    def purge_journal(self, run):
        self.ask("STREAM.PURGE.FARSHORE_JOURNAL", {"filter": "farshore.journal." + run})

    def lose_primary(self):
        """Waits until a failover can run, and records the loss that its plan states."""
        self.note("east is killed")
        self.kill("east")
        self.outage = time.time()
        self.wait_for_meta_leader()
        for stream in self.plan("failover", retry_on=guards.AFTER_LOSS)["streams"]:
            check(f"the plan states the loss of {stream['stream']}", stream["loss"]["high"] is not None, stream)
            self.stated_loss[stream["stream"]] = stream["loss"]["high"]

    def return_primary(self):
        if "east-n1" not in self.running:
            self.note("east starts")
            self.start("east")

    # ---- what the servers say ----

    def connect(self):
        name = next(name for name in self.regions["west"] if name in self.running)
        return self.client(ACCOUNT, name)

    def read(self, subject, body=None):
        """One request to the JetStream API, over a connection that stays open. Raises ApiError."""
        try:
            self.link = self.link or self.connect()
            reply = self.link.request("$JS.API." + subject, body or {})
        except OSError as error:
            self.link, reply = None, {"error": {"description": repr(error)}}
        if not reply or "error" in reply:
            raise ApiError(f"{subject}: {reply['error']['description'] if reply else 'no response'}")
        return reply

    def consumers_of(self, name):
        return {row["name"]: portable(row["config"]) for row in self.read("CONSUMER.LIST." + name)["consumers"]
                if row["config"].get("durable_name") and not row["config"].get("sourcing")}  # those are of mirrors and sources

    def remember_configs(self):
        self.all_names, self.all_regional = set(self.names()), self.regional_names()
        self.configs = {name: portable(self.info(name)["config"]) for name in self.origins}
        self.consumers = retry("the consumers", lambda: {name: self.consumers_of(name) for name in self.origins})

    def stream_problems(self, name, goal):
        def placed(stream, region):
            info = self.read("STREAM.INFO." + stream)
            cluster = info["cluster"]
            if cluster.get("name") != region or not cluster.get("leader"):
                yield f"{stream} is not led from {region}: {cluster.get('leader')}"
            if len(cluster.get("replicas", ())) + 1 != info["config"]["num_replicas"]:
                yield f"{stream} has the replicas {cluster.get('replicas')}"
            return info["config"]

        config = yield from placed(name, goal.origins)
        if changed := differences(portable(config), self.configs[name]):
            yield f"the config of {name} has changed: {changed}"
        if (consumers := self.consumers_of(name)) != self.consumers[name]:
            changed = {key: differences(value, self.consumers[name].get(key, {})) for key, value in consumers.items()}
            yield f"{name} has the consumers {list(consumers)} for {list(self.consumers[name])}; changed: {changed}"
        mirror_name = self.mirror_of(name)
        mirror = as_mirror((yield from placed(mirror_name, goal.mirrors)))
        if mirror.get("mirror", {}).get("name") != name or mirror.get("subjects") or mirror["num_replicas"] != config["num_replicas"]:
            yield f"{name}_MIRROR is not a mirror of {name} with its replicas: {mirror}"
        if goal != FAILED_OVER:
            if metadata := {key: value for key, value in portable(mirror)["metadata"].items() if key not in LASTING_MARKS}:
                yield f"{name}_MIRROR still has the metadata {metadata}"
        if goal != FAILED_OVER and mirror_name.endswith("_MIRROR"):
            tail = yield from placed(TAIL + name, goal.origins)
            if [source["name"] for source in tail.get("sources", ())] != [name]:
                yield f"{TAIL}{name} does not copy {name}: {tail}"

    def problems(self, goal, names=None):
        """What keeps the streams from the goal, by the JetStream API alone."""
        found = []
        try:
            present, wanted = set(self.read("STREAM.NAMES")["streams"]), self.all_names | self.all_regional
            for queue in self.origins:  # a copy and its pages take the place of a queue's mirror and tail mirror
                if len(copies := present & copy_names(queue)) == 2:
                    wanted = wanted - copy_names(queue) - {queue + "_MIRROR", TAIL + queue} | copies
            changed = set() if names else present ^ wanted
            if changed := {name for name in changed if goal != FAILED_OVER or not is_regional(name)}:
                found.append(f"these streams are missing or left over: {sorted(changed)}")
            for name in names or self.origins:
                found.extend(self.stream_problems(name, goal))
            for name in OWN_STREAMS:
                if (region := self.read("STREAM.INFO." + name)["cluster"].get("name")) != goal.mirrors:
                    found.append(f"{name} is in {region}")
        except ApiError as error:
            found.append(str(error))
        return found

    def check_goal(self, goal, seconds=45):
        """By the servers, then by `status` on a new machine; and each mirror follows its origin."""
        def is_reached():
            if found := self.problems(goal):
                raise ApiError(found)
            status = machine.status()
            if found := status_problems(status, goal):
                if (line := status["next"].get("command") or "").startswith("farshore acknowledge"):
                    machine.take_step(line)  # a return without gates did harm, which the ledger judges
                raise ApiError(found)
            return True
        machine = self.machine()
        retry(f"{goal}", is_reached, seconds)
        self.wait_until_mirrored()
        self.note(f"the origins are in {goal.origins} and their mirrors in {goal.mirrors}")

    # ---- the applications and their ledger ----

    def write_keys(self):
        """A new key each time, so that the bucket must keep every acknowledged write."""
        client = None
        for number in itertools.count():
            if not self.is_writing.is_set():
                return
            try:
                client = client or self.connect()
                ack = client.request(f"$KV.PREFS.ledger.{number}", number)
                if ack and "error" not in ack:
                    self.keys[str(number)] = time.time()
            except (OSError, StopIteration):
                client = None
            time.sleep(0.3)

    def start_load(self):
        self.all_apps.append(self.start_apps("a"))
        self.all_apps[0].wait_until_working()
        if "KV_PREFS" in self.origins:
            self.is_writing.set()
            self.writer = threading.Thread(target=self.write_keys, daemon=True)
            self.writer.start()
        self.wait_until_saved()
        self.remember_configs()

    def check_working(self):
        self.note(f"seconds until each client worked: {self.all_apps[-1].wait_until_working()}")

    def acknowledged(self, client):
        """The time of each id."""
        return {line["id"]: line["at"] for apps in self.all_apps for line in apps.results(client) if "error" not in line}

    def stored(self, name):
        found, seq = set(), 1
        last = self.info(name)["state"]["last_seq"]
        while seq <= last:
            message = retry("a message", lambda seq=seq: self.read("STREAM.MSG.GET." + name, {"seq": seq, "next_by_subj": ">"}))["message"]
            found.add(base64.b64decode(message.get("data", "")).decode())
            seq = message["seq"] + 1
        return found

    def check_ledger(self):
        """Only messages from before the outage may be lost, and no more of them than the plan stated."""
        # The old consumers of a returning region can end Consume for good, so the applications are started once more.
        self.all_apps.append(self.start_apps("b"))
        self.check_working()
        self.is_writing.clear()
        if self.writer:
            self.writer.join()

        def is_accounted_for(name, acknowledged, present):
            lost = {key: at for key, at in acknowledged.items() if key not in present}
            late = [key for key, at in lost.items() if at > self.outage + 1]
            if late or len(lost) > self.stated_loss[name]:
                raise ApiError(f"{len(lost)} are lost, and the plan stated {self.stated_loss[name]}; not from before an outage: {late}")
            self.note(f"{name}: {len(acknowledged)} acknowledged, {len(lost)} lost, {self.stated_loss[name]} stated")
            return True

        for name in self.origins:
            written = self.keys if name == "KV_PREFS" else self.acknowledged(CLIENTS[name][0])
            check(f"{name} has acknowledged messages", written)
            kept = None if name == "JOBS" else self.stored(name)

            def is_complete(name=name, written=written, kept=kept):
                delivered = None if name == "KV_PREFS" else set(self.acknowledged(CLIENTS[name][1]))
                if name == "ORDERS" and (skipped := (kept & set(written)) - delivered):
                    raise ApiError(f"stored, but never delivered: {sorted(skipped)}")
                return is_accounted_for(name, written, delivered if kept is None else kept)
            retry(f"the ledger of {name}", is_complete, 75)  # a message whose delivery was lost comes again after 30 s
