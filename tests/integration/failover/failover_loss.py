"""A region dies under load: what was acknowledged is in the promoted stream or in the fenced origin's tail."""
import collections
import json

from failover_scene import Run
from guards import AFTER_LOSS, AFTER_RESTART
from labs import Watch, verdict
from ledger import MOST_WAITING, Consumer, Publisher, read_stream

RATE = 100  # a second, for each stream
WAN_MS = 100  # both ways: what is on its way when the region dies is its tail
KEEPS_FENCES = (2, 9, 12)
PAIRS = {"AGENTESE": "AGENTESE_MIRROR", "EVENTS": "EVENTS_MIRROR"}


class Flow(collections.namedtuple("Flow", "account user origin subject durables")):
    """The traffic of one origin."""

    @property
    def mirror(self):
        return PAIRS[self.origin]

    def name(self, stream=None):
        return "%s/%s" % (self.account, stream or self.origin)


FLOWS = [Flow("APP", "app", "AGENTESE", "agentese.task", ("agents", "tasks")),
         Flow("APP", "app", "EVENTS", "events.audit", ("audit",)),
         Flow("APP2", "app2", "EVENTS", "app2.event", ("worker2",))]
FLOW_OF = {durable: flow for flow in FLOWS for durable in flow.durables}


class Load:
    """A publisher for each origin in each of the lab's accounts, by flow, and their consumers, by name."""

    def __init__(self, scene, rate=RATE, ports=None):
        ports = ports or scene.ports()
        flows = [flow for flow in FLOWS if flow.account in scene.lab.accounts]
        self.publishers = {flow: Publisher(ports, flow.subject, rate, flow.user) for flow in flows}
        self.consumers = {name: Consumer(ports, flow.subject + ".x", name, flow.user) for flow in flows for name in flow.durables}

    def acks(self, account="APP"):
        return {name: ack for flow, publisher in self.publishers.items() if flow.account == account
                for name, ack in list(publisher.acks.items())}

    def first_ack(self, stream, since=0.0, account="APP"):
        return min((at for owner, _, at in self.acks(account).values() if owner == stream and at >= since), default=None)

    def finish(self, scene):
        """Publish no more, and wait for the last acks."""
        for publisher in self.publishers.values():
            publisher.is_ending.set()
        scene.say.wait("every message has its ack", lambda: not any(one.waiting for one in self.publishers.values()), 30)
        for publisher in self.publishers.values():
            publisher.end()


def step_name(scene, flow):
    """The origin's name in the step ids of a plan for all of the lab's streams."""
    return flow.name() if len(scene.lab.accounts) > 1 else flow.origin


def wait_observed(scene, load):
    """Load for so long that the observer has written the consumers down while they were at work."""
    scene.say.wait("all consumers are at work", lambda: all(
        len(consumer.deliveries) > RATE for consumer in load.consumers.values()), 30)
    scene.lab.wait_until_saved()


def wait_down(scene, region="rg1"):
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("%s is DOWN" % region, lambda line: verdict(line, region) == "DOWN", 60)


def fail_over(scene, load):
    """The run, from a new process; its journal."""
    plan = scene.wait_plan("failover", retry_on=AFTER_LOSS)
    run = Run(scene, "failover", "--confirm", plan["confirm"], *scene.waivers(plan), "--hash", plan["hash"])
    code, last = run.end()
    scene.say.check(code == 0 and last["result"] == "DONE", "run failover: %s %s" % (code, last))
    lines = scene.journal(last["run"])
    scene.say("--", "steps in ms: %s" % {line["step"]: line["ms"] for line in run.lines if "step" in line})
    for flow in load.publishers:
        scene.say.wait("writes are taken by %s" % flow.name(flow.mirror), lambda of=flow: load.first_ack(of.mirror, account=of.account), 20)
    return lines


def come_back(scene, more=()):
    """The old region starts; each of its servers must show the fence in the end. more: streams that not all of them have."""
    scene.lab.fault("start", "rg1")
    origins = set(scene.lab.origins())
    seen, names = {}, origins | {("APP", name) for name in more}

    def subjects():
        """Of the origins, as each server of rg1 has them."""
        for node in scene.lab.names("rg1"):
            seen[node] = {(account, row["name"]): row["config"].get("subjects") for account in scene.lab.accounts
                          for row in scene.lab.stream_details(node, account) if (account, row["name"]) in names}
        led = {(account, name) for account in scene.lab.accounts for name in scene.lab.leading("rg1", account)}
        return names <= led and all(origins <= set(told) for told in seen.values())

    def are_fenced():
        return subjects() and all(
            known == ["_FENCED.%s.>" % name] for told in seen.values() for (_, name), known in told.items())
    scene.say.wait("each server of rg1 is back with its streams", subjects, 90)
    if scene.version < KEEPS_FENCES and not scene.comes(are_fenced, 10):
        scene.say("--", "servers so old lose a fence as they return: %s" % seen)
        plan = scene.wait_plan("fence", retry_on=AFTER_LOSS + AFTER_RESTART)
        code, last = Run(scene, "fence", "--confirm", plan["confirm"], *scene.waivers(plan)).end()
        scene.say.check(code == 0, "they are fenced again: %s" % last)
    scene.say.wait("each server of rg1 shows the fence", are_fenced, 90)


def account(scene, load, region="rg2", dead="rg1"):
    """Is each acknowledged message where it was promised, or in what took its place? What was on its way to an
    acknowledgement when its server died is sent again, and a promotion forgets which ids it has.
    Returns how many only the dead region has, by ACCOUNT/STREAM of the origin. When rg2 died, the origins are the former mirrors."""
    tails = {}
    load.finish(scene)
    for flow, publisher in load.publishers.items():
        origin, heir = (flow.origin, flow.mirror) if dead == "rg1" else (flow.mirror, flow.origin)
        new = read_stream(scene.port(region), heir, user=flow.user)
        old = read_stream(scene.port(dead), origin, user=flow.user)
        ids, mine, title = set(new.values()), publisher.acks, flow.name(origin)
        tail = {name for name, (owner, seq, _) in mine.items() if owner == origin and name not in ids and old.get(seq) == name}
        tails[title] = len(tail)
        lost = [name for name in mine if name not in ids and name not in tail]
        moved = [name for name, (owner, seq, _) in mine.items() if owner == heir and new.get(seq) != name]
        scene.say("--", "%s: %d acknowledged, %d by %s, %d only in the fenced tail" % (
            title, len(mine), sum(1 for ack in mine.values() if ack[0] == heir), heir, len(tail)))
        scene.say.check(not lost and not moved, "%s: every acknowledged message is there %s" % (title, (lost + moved)[:5]))
        twice = len(new) - len(ids)
        scene.say.check(twice <= MOST_WAITING, "%s: %d are stored twice in %s" % (title, twice, heir))
    return tails


def deliveries(scene, load, journal):
    """Each consumer goes on behind its floor: nothing left out, nothing twice but what was behind it."""
    for name, consumer in load.consumers.items():
        flow = FLOW_OF[name]
        origin, heir = flow.origin, flow.mirror
        made = next(line for line in journal if line["kind"] == "intent"
                    and line["step"] == "consumer.%s.%s" % (step_name(scene, flow), name))
        start = json.loads(made["body"])["config"].get("opt_start_seq", 1)
        last = scene.ask("STREAM.INFO." + heir, user=flow.user)["state"]["last_seq"]
        wanted = set(range(start, last + 1))  # what went to a connection that the client has left returns after ack_wait
        scene.say.wait("%s has read all of %s" % (name, heir), lambda one=consumer, all_=wanted, of=heir: all_ <= {
            row[1] for row in one.of(of)}, 90)
        consumer.end()
        before = {row[1] for row in consumer.of(origin)}
        after = [row[1] for row in consumer.of(heir)]
        acked = max(before, default=0)
        scene.say("--", "%s: acknowledged to %d, goes on at %d: %d delivered again" % (
            name, acked, start, len(before & set(after))))
        scene.say.check(start > 1, "%s: its floor was known" % name)
        scene.say.check(start <= acked + 1 and set(range(1, start)) <= before, "%s: nothing is left out" % name)
        firsts = collections.Counter(row[1] for row in consumer.of(heir) if row[4] == 1)  # a consumer that is reset counts anew
        wrong = sorted(set(after) - wanted | {seq for seq, times in firsts.items() if times > 1})
        scene.say.check(not wrong, "%s: each from its floor on, and only one first delivery %s" % (name, wrong[:5]))


def kill(scene):
    scene.lab.fault("delay", "rg1-rg2", str(WAN_MS))
    load = Load(scene)
    wait_observed(scene, load)
    scene.lab.fault("kill", "rg1")
    wait_down(scene)
    journal = fail_over(scene, load)
    come_back(scene)
    account(scene, load)
    deliveries(scene, load, journal)
