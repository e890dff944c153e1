#!/usr/bin/env python3
"""`farshore check` against real regions: all well, and every way in which a failover would not be.

usage: check.py FARSHORE

All rows share one lab. Each makes something wrong, reads `check --json`, and looks that the right check says so, that the exit
code is the documented one and that nothing else turned. What could not be asked must never be GO. The rows here need the survey
or the logins; situations/replay_situations.py has stalled mirrors and the quorum without an arbiter.
"""
import concurrent.futures
import json
import os
import re
import signal
import subprocess
import sys

from labs import SLOWER, Failure, Lab, Say
from servers import Client, server_path

FARSHORE = sys.argv[1]
ORDER = ["GO", "WARN", "UNKNOWN", "STOP"]
GO, WARN, UNKNOWN, STOP = ("GO",), ("WARN",), ("UNKNOWN",), ("STOP",)
ANY = tuple(ORDER)
OF_CONTACT = ("complete", "fresh", "lag")  # these turn whenever a mirror's server pauses for 1.5 s
CODES = {"GO": 0, "WARN": 1, "STOP": 2, "UNKNOWN": 3}


class Checker:
    """`check` with a lab's configuration, or an edited copy of it."""

    def __init__(self, lab, say):
        self.lab, self.say = lab, say

    def edited(self, name, *edits):
        path = os.path.join(self.lab.dir, name + ".yaml")
        with open(self.lab.config, encoding="utf-8") as file:
            text = file.read()
        for pattern, replacement in edits:
            text, count = re.subn(pattern, replacement, text)
            self.say.check(count > 0, "%s: the configuration could be edited" % name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o600)
        return path

    def run(self, *options, config=None):
        done = subprocess.run([FARSHORE, "--config", config or self.lab.config, "check", *options],
                              capture_output=True, text=True, timeout=60 * SLOWER, check=False)
        if "Sanitizer" in done.stderr:
            raise Failure(done.stderr[-2000:])
        return done

    def text(self, *options, config=None, code):
        done = self.run(*options, config=config)
        output = "" if done.returncode == code else "\n" + done.stdout + done.stderr
        self.say.check(done.returncode == code, "%s exits with %d%s" % (" ".join(["check", *options]), done.returncode, output))
        return done.stdout

    def json(self, *options, config=None):
        done = self.run("--json", *options, config=config)
        report = json.loads(done.stdout)
        report["by"] = {check["id"]: check for check in report["checks"]}
        worst = max((check["result"] for check in report["checks"]), key=ORDER.index)
        self.say.check(report["result"] == worst and done.returncode == CODES[worst] ==
                       report["exit_code"], "the worst is %s, exit %d" % (worst, done.returncode))
        return report

    def wait_until_well(self):
        """All is GO, and the observer writes, which may wait for its next round. Returns the checks."""
        reports = []

        def is_well():
            reports.append(self.json())
            return reports[-1]["exit_code"] == 0 and reports[-1]["by"]["observer"]["age_ms"] < 12000
        self.say.wait("all is well", is_well, 90)
        return reports[-1]["by"]

    def expect(self, what, wanted, config=None, code=None, for_time="3s"):
        """Results by check's id, GO for all others. Several words for one id only where the row says
        why. Besides, in every report: evidence, and a remedy for whatever is not GO."""
        wanted = {"plan": ANY, **dict.fromkeys(OF_CONTACT, ANY), **wanted}  # `plan` repeats the findings of other checks
        report = self.json("--for", for_time, config=config)
        bad = [(name, check["result"], check["evidence"], [item for item in check["items"] if item["result"] != "GO"][:4])
               for name, check in report["by"].items() if check["result"] not in wanted.get(name, GO)]
        self.say.check(not bad, "%s: as expected %s" % (what, bad or ""))
        self.say.check(code is None or report["exit_code"] in code, "%s: exit %d" % (what, report["exit_code"]))
        self.shape(what, report["by"])
        return report["by"]

    def shape(self, what, by):
        """What holds whatever the machine: no check without evidence, none but GO without a remedy, a
        result that its items bear out, and no count of what is unknown as "0 of"."""
        for name, check in by.items():
            worst = max([item["result"] for item in check["items"]] or ["GO"], key=ORDER.index)
            mute = [item["name"] for item in check["items"] if not item["evidence"]]
            is_sound = (check["evidence"] and not mute and
                        (check["result"] == "GO" or check["remedy"]) and
                        ORDER.index(check["result"]) >= ORDER.index(worst))
            is_counted = (worst == "UNKNOWN" and check["evidence"].startswith("0 of"))
            if not is_sound or is_counted:
                self.say.check(False, "%s: %s says what it is and what to do: %s" % (what, name, check))
        self.say("ok", "%s: each of %d says what it is and what to do" % (what, len(by)))


def items(check):
    return {item["name"]: (item["result"], item["evidence"]) for item in check["items"]}


def version_of(lab):
    return tuple(int(part) for part in lab.get("rg2-n1", "/varz")["version"].split(".")[:2])


def api(lab, say, verb, name, body=None):
    """One request of the JetStream API in rg2, tried again while there is no leader."""
    answer = {}

    def ask():
        nonlocal answer
        port = lab.nodes["rg2-n1"]["client_port"]
        answer = Client(port, "app").request("$JS.API.STREAM.%s.%s" % (verb, name), body or {})
        return answer is not None and (answer.get("error") or {}).get("code") not in (500, 503)
    say.wait("%s %s answered" % (verb, name), ask, 30)
    return answer


def make(lab, say, name, **more):
    body = {"name": name, "num_replicas": 1, "storage": "file", **more}
    answer = api(lab, say, "CREATE", name, body)
    say.check("error" not in answer, "stream %s made %s" % (name, answer.get("error", "")))


def all_well(checker, lab, say):
    by = checker.wait_until_well()
    say.check(len(by) >= 28 and all(check["evidence"] for check in by.values()), "each check has its evidence")
    in_place = version_of(lab) >= (2, 12)
    recipe = items(by["promotion"])["APP/AGENTESE_MIRROR"][1]
    say.check(("in place" if in_place else "restore") in recipe, "the recipe: " + recipe)
    say.check("3 definitions on 2 streams" in by["consumers"]["evidence"], "consumers are known")
    named = items(by["logins"])["rg2/operator.app"][1]
    say.check(("works as app in account APP" if version_of(lab) >= (2, 10) else "in account APP; its permissions are unchecked") in named,
              "the login: " + named)
    brief, text, metrics = together(*(lambda options=options: checker.text(*options, code=0)
                                      for options in ([], ["--verbose"], ["--prometheus"])))
    brief = brief.splitlines()
    say.check(len(brief) == 3 and brief[1].startswith("GO: ") and "NOT CHECKED" in brief[2], "text: three lines: %s" % brief)
    say.check(re.findall(r"(?m)^(?:GO|NOT CHECKED) +(\w+) +(?:\d+s|-) ", text) == list(by), "text: a line for each check")
    say.check(re.search(r"(?m)^NOT CHECKED +rehearsal .*never rehearsed", text) is not None, "text: never rehearsed")
    say.check("farshore_check_status 0" in metrics, "prometheus: status 0")


def together(*looks):
    """Looks that change nothing in the lab need not wait for each other."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return [look.result() for look in [pool.submit(look) for look in looks]]


def logins(checker, lab, say):
    """Without an able operator.app in the standby nobody tells the account's limits."""
    together(lambda: wrong_password(checker, lab, say), lambda: wrong_login(checker, say))


def wrong_password(checker, lab, say):
    wrong = os.path.join(lab.dir, "password.wrong")
    with open(wrong, "w", encoding="utf-8") as file:
        file.write("n0t-the-passw0rd")
    os.chmod(wrong, 0o600)
    config = checker.edited("wrong", (r"app: \{user: app, password_file: [^}]*\}",
                                      "app: {user: app, password_file: \"%s\"}" % wrong))
    by = checker.expect("wrong password", {"logins": STOP, "limits": UNKNOWN}, config, (2,))
    found = items(by["logins"])
    say.check(found["rg2/operator.app"][0] == "STOP" and "uthorization" in found["rg2/operator.app"][1]
              and found["rg1/operator.app"][0] == "WARN" and found["rg2/operator.sys"][0] == "GO",
              "the standby's login stops, the primary's warns")
    shown = checker.run("--for", "2s", config=config)
    say.check("n0t-the-passw0rd" not in shown.stdout + shown.stderr, "no secret is shown")


def wrong_login(checker, say):
    config = checker.edited("unable", (r"app: \{user: app, password_file: \"([^\"]*)app\"\}",
                                       r'app: {user: observe, password_file: "\1observe"}'))
    by = checker.expect("a login that may not", {"logins": ("WARN", "STOP")}, config, (1, 2))
    say.check("may not publish" in items(by["logins"])["rg2/operator.app"][1],
              items(by["logins"])["rg2/operator.app"][1])
    config = checker.edited("swapped", (r"sys: \{user: sys, password_file: \"([^\"]*)sys\"\}",
                                        r'sys: {user: app, password_file: "\1app"}'))
    by = checker.expect("not the system account", {"logins": ("STOP",)}, config, (2,))
    say.check("is not usable" in items(by["logins"])["rg2/operator.sys"][1],
              items(by["logins"])["rg2/operator.sys"][1])
    config = checker.edited("absent", (r"        app: \{user: app[^}]*\}\n", ""))
    by = checker.expect("no login", {"logins": STOP, "limits": UNKNOWN}, config, (2,))
    say.check(items(by["logins"])["rg2/operator.app"][1] == "is not configured", "it is said")


def streams(checker, lab, say):
    """One stream for each finding."""
    east, west = ({"placement": {"cluster": name}} for name in ("rg1", "rg2"))
    make(lab, say, "SCRATCH", subjects=["scratch.>"], **east)
    for name, origin, mirror in (("PLAIN", {}, {}), ("WORK", {"retention": "workqueue"}, {}),
                                 ("META", {}, {"metadata": {"io.nats.monitor.peer-expect": "3"}})):
        make(lab, say, name, subjects=[name.lower() + ".>"], **east, **origin)
        make(lab, say, name + "_MIRROR", mirror={"name": name}, **west, **mirror)
    answer = api(lab, say, "CREATE", "THIEF", {"name": "THIEF", "subjects": ["agentese.task.>"], **west})
    say.check(answer["error"]["err_code"] == 10065, "within a meta group the server refuses an overlap")
    say.wait("every new mirror hears its origin", lambda: checker.json()["by"]["fresh"]["result"] == "GO", 60)
    delete(lab, say, "PLAIN_MIRROR")
    by = checker.expect("unprotected streams", {"coverage": STOP, "retention": STOP}, None, (2,))
    coverage = items(by["coverage"])
    say.check(coverage["APP/SCRATCH"][0] == "STOP", "a stream without a mirror is named")
    say.check(coverage["APP/PLAIN"][0] == "STOP" and "APP/PLAIN_MIRROR" not in items(by["fresh"]), "so is one whose mirror was deleted")
    say.check(by["retention"]["waivable"] and "APP/WORK_MIRROR" in items(by["retention"]), "a work queue's STOP is waivable")
    result, evidence = items(by["lag"])["APP/META_MIRROR"]
    say.check(result == "WARN" and "peer-expect" in evidence, "the operators' own threshold warns: " + evidence)
    for name in ("PLAIN", "WORK_MIRROR", "WORK", "META_MIRROR", "META"):
        delete(lab, say, name)
    config = checker.edited("accepted", (r"lag_warn: 3m\}", "lag_warn: 3m, accept_loss: [APP/SCR*]}"))
    by = checker.expect("a loss that is accepted", {}, config, (0,))
    say.check("accepted" in items(by["coverage"])["APP/SCRATCH"][1], "and said")
    delete(lab, say, "SCRATCH")


def delete(lab, say, name):
    """Until no server lists it: one that was away may answer that it knows no such stream, and may
    apply what was decided late."""
    def is_gone():
        api(lab, say, "DELETE", name)
        return not any(stream["name"] == name for node in lab.nodes
                       for account in lab.get(node, "/jsz?streams=1").get("account_details", [])
                       for stream in account.get("stream_detail", []))
    say.wait("no server lists %s" % name, is_gone, 30)


def buckets(checker, lab, say):
    delete(lab, say, "FARSHORE_JOURNAL")
    by = checker.expect("journal missing", {"buckets": ("WARN",)}, None, (1,))
    say.check("farshore setup" in by["buckets"]["remedy"], "with the command")
    delete(lab, say, "KV_FARSHORE_LOCK")
    by = checker.expect("lock missing", {"buckets": ("STOP",)}, None, (2,))
    say.check("farshore setup" in by["buckets"]["remedy"], "with the command")


def add_account(lab, say):
    """A second account with JetStream and one user, `other`, on every server; servers reread it."""
    loaded = {name: lab.get(name, "/varz")["config_load_time"] for name in lab.nodes}
    path = os.path.join(lab.dir, "accounts.conf")
    with open(path, encoding="utf-8") as file:
        text = file.read()
    with open(path, "w", encoding="utf-8") as file:
        file.write(text.replace("  APP {", "  OTHER { jetstream: enabled, users: [ { user: other, "
                                "password: other } ] }\n  APP {", 1))
    for node in lab.nodes.values():
        os.kill(node["pid"], signal.SIGHUP)
    with open(os.path.join(lab.dir, "password.other"), "w", encoding="utf-8") as file:
        file.write("other")
    os.chmod(os.path.join(lab.dir, "password.other"), 0o600)
    for name in lab.nodes:
        say.wait("%s has read it" % name,
                 lambda node=name: lab.get(node, "/varz")["config_load_time"] > loaded[node], 20)


def accounts(checker, lab, say):
    add_account(lab, say)
    together(lambda: elsewhere(checker, say), lambda: outside(checker, say), lambda: half_outside(checker, say))


def elsewhere(checker, say):
    config = checker.edited("elsewhere", (r"app: \{user: app, password_file: \"([^\"]*)app\"\}",
                                          r'app: {user: other, password_file: "\1other"}'))
    by = checker.expect("an account without the mirrors",
                        {"logins": STOP, "limits": UNKNOWN}, config, (2,))
    said = "in account OTHER, which has no mirror in the standby"
    say.check(said in by["logins"]["evidence"] and "APP in rg2" in by["logins"]["remedy"],
              by["logins"]["evidence"])
    text = checker.text(config=config, code=2)
    say.check(said in text.split("\n\n")[1] and "\nUNKNOWN " not in text, "its first problem names it: " + text)


def outside(checker, say):
    config = checker.edited("outside", (r"view: \{user: view, password_file: \"([^\"]*)view\"\}",
                                        r'view: {user: other, password_file: "\1other"}'))
    ids = checker.json()["by"]
    unknown = {name: UNKNOWN for name in ids}  # nothing is heard; our own disk and configuration are all that is known
    by = checker.expect("view outside the system account", {**unknown, "logins": STOP, "observer": GO, "dns": GO}, config, (2,))
    said = "not in the system account"
    say.check(said in by["logins"]["evidence"] and "nats.view" in by["logins"]["remedy"],
              by["logins"]["evidence"])
    done = subprocess.run([FARSHORE, "--config", config, "status", "--for", "4s"], text=True,
                          capture_output=True, timeout=60 * SLOWER, check=False)
    lines = done.stdout.splitlines()
    say.check(done.returncode == 3 and "nats.view of rg1: no server responds" in lines[0],
              "status says the cause first: " + lines[0])
    advice = next((line for line in lines if line.startswith("next: ")), "no advice")
    say.check(not re.search(r"my connection(?! to \w+: up)", done.stdout) and "next: fix nats.view of rg1" in advice,
              "and not our own link: " + done.stdout)


def half_outside(checker, say):
    """One region's alone: its servers are asked by another region's login."""
    path = checker.edited("half", (r"(?s)view: \{user: view, password_file: \"([^\"]*)view\"\}(.*?- name: rg2)",
                                   r'view: {user: other, password_file: "\1other"}\2'))
    by = checker.expect("view of the primary outside it", {"regions": UNKNOWN, "logins": WARN}, path, (3,), "6s")
    say.check("nats.view" in by["logins"]["remedy"], by["logins"]["evidence"])


def frozen(checker, lab, say):
    """Two servers of the standby take connections and say nothing: the third one answers in time, and
    what the two hold is not known."""
    lab.fault("stop", "rg2/rg2-n1")
    lab.fault("stop", "rg2/rg2-n2")
    report = None

    def is_told():
        nonlocal report
        report = checker.json("--for", "3s")
        return report["by"]["quorum"]["result"] != "UNKNOWN"
    say.wait("the meta group has a leader among the others", is_told, 90)
    found = items(report["by"]["logins"])
    for name in ("rg2/view", "rg2/operator.sys"):
        say.check(found[name][0] == "GO", "%s: %s" % (name, found[name][1]))
    say.check(report["by"]["subjects"]["result"] == "UNKNOWN" and report["by"]["complete"]["result"] != "GO",
              "what the two hold is not known: %s" % [(name, report["by"][name]["result"], report["by"][name]["evidence"])
                                                      for name in ("subjects", "complete")])
    said = report["by"]["subjects"]["evidence"]
    say.check("1 of 3 servers of rg2" in said or "may have streams of rg2" in said, said)
    limits = report["by"]["limits"]
    say.check(items(limits)["rg2-n1"][0] == "UNKNOWN" and "no response from rg2-n" in limits["evidence"], limits["evidence"])
    passed = [name for name in ("regions", "promotion", "copies", "retention", "clock", "watchers") if report["by"][name]["result"] == "GO"]
    say.check(not passed, "no check that needs the two is GO %s" % (passed or ""))
    checker.shape("two frozen servers", report["by"])
    lab.fault("cont", "rg2")
    checker.wait_until_well()


def lost_primary(checker, lab, say):
    """The buckets are still missing."""
    buckets_stop = {"buckets": STOP}
    lab.fault("cut", "here-rg1")
    by = checker.expect("a region out of reach", {**buckets_stop, "regions": WARN + STOP + UNKNOWN,
                                                  "logins": UNKNOWN}, None, (2,))
    say.check(items(by["regions"])["rg1"][0] != "GO", "rg1: %s" % (items(by["regions"])["rg1"],))
    say.check(items(by["logins"])["rg1/operator.app"][0] == "UNKNOWN", "its login is not known")
    lab.fault("heal", "here-rg1")
    lab.fault("kill", "rg1")
    say.wait("the survivors have a meta leader", lambda: lab.meta_leaders()[0], 30)
    # Each further loss takes the quorum. The observer remembers the dead servers' versions, and so how mirrors are promoted.
    by = checker.expect("a dead primary", {
        **buckets_stop, "regions": WARN + STOP + UNKNOWN, "quorum": WARN + UNKNOWN,
        "coverage": UNKNOWN, "complete": UNKNOWN, "fresh": UNKNOWN, "lag": UNKNOWN,
        "subjects": UNKNOWN, "retention": UNKNOWN, "names": UNKNOWN, "copies": UNKNOWN, "gate": UNKNOWN, "watchers": UNKNOWN,
        "consumers": UNKNOWN, "fit": UNKNOWN, "logins": UNKNOWN, "clock": UNKNOWN, "disks": UNKNOWN, "settings": UNKNOWN,
        "limits": GO + UNKNOWN},
        None, (2,))
    stores = {name: result for name, (result, _) in items(by["limits"]).items() if name in lab.nodes}
    say.check(stores == {"rg2-n1": "GO", "rg2-n2": "GO", "rg2-n3": "GO"}, "the standby is still known")


def main():
    say = Say("check")
    with Lab(FARSHORE, server_path(), say, "--rate", "10", has_observer=True) as lab:
        checker = Checker(lab, say)
        rows = [all_well, logins, accounts]  # these depend on what a server reports about a login
        if version_of(lab) >= (2, 10):
            rows += [streams, frozen, buckets, lost_primary]
        for row in rows:
            row(checker, lab, say)


if __name__ == "__main__":
    main()
