"""The verbs of a failover one by one. Each is killed after its first request, and resumed."""
import json

from failover_scene import Run
from failover_stops import Streams, go_on, killed
from labs import Watch, verdict
from ledger import Wire

FIRST_ANSWER = ('"kind":"answer"', "before")


class Verb(Streams):
    """A run of this verb for this stream."""

    def __init__(self, scene, verb, name):
        super().__init__(scene)
        self.verb, self.name = verb, name

    def take(self):
        return self.name

    def check(self, name, title):
        """(who takes its writes, who its parked subject, is there a mirror, a consumer)"""
        scene, heir = self.scene, name + "_MIRROR"
        found = (scene.owner(name.lower() + ".a"), scene.owner("_FENCED.%s.a" % name),
                 "mirror" in scene.ask("STREAM.INFO." + heir)["config"],
                 scene.ask("CONSUMER.INFO.%s.d" % heir).get("name") == "d")
        wanted = {"fence": (None, name, True, False), "reopen": (None, name, True, False),
                  "unfence": (name, None, True, False), "promote": (heir, name, False, False),
                  "consumers": (heir, name, False, True)}[self.verb]
        scene.say.check(found == wanted, "%s, %s: %s" % (self.verb, title, found))


def one_by_one(scene, name):
    for verb in ("fence", "promote", "consumers"):
        killed(scene, Verb(scene, verb, name), *FIRST_ANSWER)


def sent_in(lines):
    """The kinds of steps that sent a request, such as "announce" of "announce.rg1-n1"."""
    return [line["step"].split(".")[0] for line in lines if line["kind"] == "intent"]


def flag_offline(scene):
    """Publishes what a server sends when it shuts down. After a crash, the others flag it only 150 to 240 s later."""
    wire = Wire(scene.port(), "sys")
    for name in scene.lab.names("rg1"):
        wire.publish("$SYS.SERVER.%s.SHUTDOWN" % name, "", json.dumps({"name": name, "cluster": "rg1", "id": name}))
    wire.request("$SYS.REQ.SERVER.PING")  # so that they have arrived
    wire.close()
    scene.say.wait("the meta leader calls all of rg1 offline", lambda: any(
        sum(bool(peer.get("offline")) for peer in scene.lab.get(leader, "/jsz")["meta_cluster"]["replicas"]) == 3
        for leader in scene.lab.meta_leaders()[0]), 30)


def after_offline(scene, streams, name):
    """The servers refuse a fence once they have flagged its region offline. A run then announces a dead server, and withdraws that."""
    flag_offline(scene)
    streams.plan("AGENTESE")
    code, _ = Run(scene, *streams.words("AGENTESE"), stop='"kind":"outcome","step":"fence.', where="before").end()
    run = scene.runs()[-1]
    before = scene.journal(run)
    scene.say.check(code < 0 and "announce" in sent_in(before), "a failover is killed after %s" % sent_in(before))
    go_on(scene, streams, "AGENTESE", "after the announcement")
    after = scene.journal(run)[len(before):]
    sent = sent_in(after)
    scene.say.check(sent[0] == "withdraw" and sent.count("withdraw") > sent.count("announce"), "the resume withdraws it first: %s" % sent)
    answer = scene.ask("STREAM.UPDATE.EVENTS", {"name": "EVENTS", "subjects": ["_FENCED.EVENTS.>"]})
    scene.say.check(answer.get("error", {}).get("err_code") == 10118, "the servers refuse a fence again: %s" % answer.get("error"))
    killed(scene, Verb(scene, "reopen", name), *FIRST_ANSWER)


def unfence(scene, name):
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 lives", lambda line: verdict(line, "rg1") in ("OK", "DEGRADED"), 90)
    killed(scene, Verb(scene, "unfence", name), *FIRST_ANSWER)
