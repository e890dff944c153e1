#!/usr/bin/env python3
"""`farshore run flip` with a real PowerDNS: users follow the writes, whatever comes between.

usage: flip.py FARSHORE STOP_AT

Both records lead to rg1 at first. A switchover takes them along to rg2; then they are led back by hand, again and
again, and each row flips them over with something in its way. In the end rg2 dies, and a failover takes them home.
Another lab has names of its own, by two providers: they leave with a failover, and come home with the failback.
"""
import http.client
import http.server
import json
import signal
import socketserver
import threading

import dns_servers
import plays
from failover_loss import come_back
from failover_scene import Run
from guards import AFTER_KILLED_RUN, AFTER_LOSS, AFTER_RESTART
from labs import Watch, verdict

API, NATS = "api.corp.test.", "nats.corp.test."
HOME, AWAY, FOREIGN = "192.0.2.10", "198.51.100.10", "203.0.113.1"


class Way(http.server.BaseHTTPRequestHandler):
    """Between farshore and PowerDNS: counts what changes something, and may keep the answer to itself."""

    protocol_version = "HTTP/1.1"

    def pass_on(self):
        way = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        onward = http.client.HTTPConnection("127.0.0.1", way.to, timeout=30)
        onward.request(self.command, self.path, body, {name: self.headers[name] for name in ("X-API-Key", "Content-Type")
                                                       if self.headers[name]})
        reply = onward.getresponse()
        answer = reply.read()
        onward.close()
        if self.command == "PATCH":
            way.changes.append(json.loads(body))
            if way.loses:
                way.loses -= 1
                self.close_connection = True
                return
        self.send_response(reply.status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_PATCH = do_PUT = do_POST = pass_on

    def log_message(self, *_):
        """Nothing."""


class Proxy(socketserver.ThreadingMixIn, http.server.HTTPServer):
    daemon_threads = True

    def __init__(self, to):
        super().__init__(("127.0.0.1", 0), Way)
        self.to, self.changes, self.loses = to, [], 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


CONFIG = """
dns:
  providers: [{name: main, type: powerdns, url: "http://127.0.0.1:%d", zone: corp.test., key_file: %s}]
  records:
    - {name: %s, type: A, provider: main, targets: {rg1: [%s], rg2: [%s]}}
    - {name: %s, type: A, provider: main, targets: {rg1: [%s], rg2: [%s]}}
"""


class Names:
    """The two records, and the way to them."""

    def __init__(self, scene, main):
        self.scene, self.main = scene, main
        self.proxy = Proxy(main.control_port)
        scene.config = scene.lab.config + ".dns"
        with open(scene.lab.config, encoding="utf-8") as file, open(scene.config, "w", encoding="utf-8") as out:
            out.write(file.read() + CONFIG % (self.proxy.server_port, main.key_file, API, HOME, AWAY, NATS, HOME, AWAY))
        self.lead_home()

    def lead_home(self):
        self.change(API, HOME)
        self.change(NATS, HOME)
        self.proxy.changes.clear()

    def change(self, name, value):
        self.main.change(name, "A", [value], 30)

    def values(self):
        return [self.main.ask(name).values for name in (API, NATS)]

    def check(self, value, title, changes=None):
        found = self.values()
        self.scene.say.check(found == [{value}] * 2, "%s: users are sent to %s %s" % (title, value, found))
        if changes is not None:
            self.scene.say.check(len(self.proxy.changes) == changes, "%s: %d changes were sent" % (title, len(self.proxy.changes)))


def words(scene, *more):
    plan = scene.wait_plan("flip", "--to", "rg2", waive=["G13"], retry_on=AFTER_KILLED_RUN)
    return ["flip", "--to", "rg2", "--confirm", plan["confirm"], *scene.waivers(plan), *more], plan


def a_flip_to_the_healthy_standby_needs_a_waiver(scene, names):
    plan = scene.plan("flip", "--to", "rg2")
    row = next(row for row in plan["guards"] if row["id"] == "G29")
    scene.say.check(row["state"] == "WARN" and row["waivable"], "a flip to the standby is a risk: %s" % row["text"])
    code, last = Run(scene, "flip", "--to", "rg2", "--confirm", "flip lab rg2 2", may_repeat=False).end()
    scene.say.check(code == 3 and last["result"] == "REFUSED", "and `run` refuses it without a waiver: %s" % last["text"])
    names.check(HOME, "a flip to mirrors", 0)


def moves_along(scene, verb, *way):
    """Streams first, then their users."""
    plan = scene.wait_plan(verb, *way, waive=["G13"], retry_on=AFTER_LOSS + AFTER_RESTART)
    without = scene.plan(verb, *way, "--without-dns")
    scene.say.check(any(step["id"] == "flip.main" for step in plan["steps"])
                    and not any(step["id"] == "flip.main" for step in without["steps"]), "%s takes the names along" % verb)
    run = Run(scene, verb, *way, "--confirm", plan["confirm"], *scene.waivers(plan))
    code, last = run.end(240)
    order = list(run.steps())
    scene.say.check(code == 0 and run.steps()["flip.main"] == "OK", "%s: %s" % (verb, last["text"]))
    scene.say("--", "%s: the names took %d ms" % (verb, next(line["ms"] for line in run.lines if line.get("step") == "flip.main")))
    scene.say.check(all(order.index(step) < order.index("flip.main") for step in order if step.startswith("verify.")),
                    "users went when every stream took writes")


def stale(scene, names):
    """Somebody else changed a record since the plan was made, or since the run began."""
    asked, plan = words(scene)
    names.change(NATS, FOREIGN)
    code, last = Run(scene, *asked, "--hash", plan["hash"], may_repeat=False).end()
    scene.say.check(code == 3 and last["text"].startswith("G12"), "an old plan is refused: %s" % last["text"])
    names.lead_home()
    run = Run(scene, *asked, stop='"kind":"outcome","step":"verify.', hold=True)
    let_go = run.wait_until_held()
    names.change(NATS, FOREIGN)
    let_go()
    code, last = run.end()
    scene.say.check(code == 3 and "was changed since it was read" in last["text"], "and so is one that got old: %s" % last["text"])
    scene.say.check(names.values() == [{HOME}, {FOREIGN}] and not names.proxy.changes, "nothing was written")


def lost(scene, names):
    names.lead_home()
    asked, _ = words(scene)
    names.proxy.loses = 1
    code, last = Run(scene, *asked).end()
    scene.say.check(code == 0, "an answer that never came is settled by reading: %s" % last["text"])
    names.check(AWAY, "a lost answer", 1)


def killed(scene, names):
    """At each line of its journal; another process goes on to the same end."""
    count = 0
    for number in range(1, 100):
        text, where = '{"n":%d,' % number, ("before", "torn", "behind")[number % 3]
        names.lead_home()
        asked, _ = words(scene)
        title = "killed %s %s" % (where, text.replace('"', ""))
        code, last = Run(scene, *asked, stop=text, where=where).end()
        if code == 0:
            break
        count += 1
        scene.say.check(code == -signal.SIGKILL, "%s: it is dead %s" % (title, last if code >= 0 else ""))
        lines = scene.journal(scene.runs()[-1])
        if not lines:  # it had not begun
            code, last = Run(scene, *words(scene)[0]).end()
        elif lines[-1]["kind"] != "end":
            code, last = Run(scene, "--resume", scene.runs()[-1], may_repeat=False).end()
        scene.say.check(code == 0 or lines[-1:] and lines[-1]["kind"] == "end", "%s: another one ends it %s" % (title, last["text"]))
        names.check(AWAY, title, 1)
    scene.say.check(count > 5, "killed at %d points" % count)


def play(scene):
    with dns_servers.PowerDNS() as main:
        names = Names(scene, main)
        a_flip_to_the_healthy_standby_needs_a_waiver(scene, names)
        moves_along(scene, "switchover")
        names.check(AWAY, "a switchover", 1)
        names.lead_home()
        stale(scene, names)
        lost(scene, names)
        scene.lab.wait_until_saved()
        scene.lab.fault("kill", "rg2")
        with Watch(scene.farshore, scene.config, scene.say) as watch:
            watch.wait("rg2 is DOWN", lambda line: verdict(line, "rg2") == "DOWN", 60)
        moves_along(scene, "failover", "--from", "rg2", "--to", "rg1")
        names.check(HOME, "a failover")


def play_kills(scene):
    with dns_servers.PowerDNS() as main:
        names = Names(scene, main)
        moves_along(scene, "switchover")
        killed(scene, names)


def leads(scene, address, title):
    """Each of the lab's own DNS servers leads each name there; the resolver when its old answer has run out."""
    def where(row):
        return {value for name in row["names"] for value in dns_servers.ask(row["port"], name).values}

    *zone, resolver = scene.lab.status()["dns"]
    found = {row["server"]: where(row) for row in zone}
    scene.say.check(all(values == {address} for values in found.values()), "%s: all names lead to %s %s" % (title, address, found))
    scene.say.wait("%s: the resolver says so" % title, lambda: where(resolver) == {address}, 10)
    scene.say.wait("%s: clients write there" % title, lambda: scene.lab.status()["workload"]["worker"]["address"] == address, 15)


def play_home(scene):
    scene.lab.wait_until_saved()
    leads(scene, "127.0.1.1", "before")
    scene.lab.fault("kill", "rg1")
    with Watch(scene.farshore, scene.config, scene.say) as watch:
        watch.wait("rg1 is DOWN", lambda line: verdict(line, "rg1") == "DOWN", 60)
    moves_along(scene, "failover")
    leads(scene, "127.0.2.1", "a failover")
    come_back(scene)
    moves_along(scene, "failback")
    leads(scene, "127.0.1.1", "a failback")


if __name__ == "__main__":
    plays.run(plays.Row("flip", play), plays.Row("home", play_home, ["--rate", "20"], has_dns=True), plays.Row("kills", play_kills))
