"""`farshore drill canary` measures a move on a deployment, is invisible to its on-call team, and leaves nothing behind.

Usage: canary.py FARSHORE STOP_AT
"""
import contextlib
import glob
import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from checks import expect, retry
from guards import state_of
from operator_mode import write_private
from servers import die_with_parent
from testbed import ROLES, Testbed, login, run

STREAM, MIRROR = "FARSHORE_CANARY", "FARSHORE_CANARY_MIRROR"
CONFIRMED = ("drill", "canary", "--confirm", "canary east west APP", "--reason", "a test")
Json = dict[str, Any]


def deploy(site: Testbed, sizes: dict[str, int] | None = None) -> None:
    east, _ = site.standard(sizes)
    site.mirrored("ORDERS")
    east.must("$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.worker",
              {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})


def assets(site: Testbed) -> Json:
    """Every server's own list of streams and consumers, with their configs and creation times."""
    found = {}
    system = site.client("sys", "west")
    for server in site.ports:
        report = system.must("$SYS.REQ.SERVER.PING.JSZ",
                             {"server_name": server, "accounts": True, "streams": True, "config": True, "consumer": True})
        for account in report["data"].get("account_details") or []:
            for stream in account.get("stream_detail") or []:
                consumers = {one["name"]: one.get("config") for one in stream.get("consumer_detail") or []}
                found[f"{server}/{account['name']}/{stream['name']}"] = (stream["config"], stream.get("created"), consumers)
    system.close()
    return found


def check_unchanged(site: Testbed, before: Json, when: str) -> None:
    with contextlib.suppress(SystemExit):  # followers apply a deletion a moment later
        retry("the same assets", lambda: assets(site) == before, 20)
    now = assets(site)
    expect(f"{when}, the servers have the same streams, consumers and configs", now == before,
           [name for name in {*now, *before} if now.get(name) != before.get(name)])


def measured(report: Json) -> dict[str, int]:
    return {row["name"]: row["value"] for row in report["measurements"]}


def report_of(output: str) -> Json:
    return next((json.loads(line) for line in output.splitlines() if line.startswith("{")), {})


def check_passes(site: Testbed, when: str) -> Json:
    done = site.farshore(*CONFIRMED, "--json")
    expect(f"{when}, the rehearsal passes", done.returncode == 0, done.stdout)
    return report_of(done.stdout)


def start(site: Testbed, text: str, skip: int = 0, hold: str | None = None) -> subprocess.Popen[str]:
    """A rehearsal that is killed, or held, right after it has written this text to a journal."""
    env = {**site.env, "LD_PRELOAD": os.path.abspath(sys.argv[2]), "FS_STOP_TEXT": text, "FS_STOP_WHERE": "behind",
           "FS_STOP_SKIP": str(skip), **({"FS_STOP_HOLD": hold} if hold else {})}
    child = subprocess.Popen([site.program, "--config", site.config, *CONFIRMED, "--json"], env=env, stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, preexec_fn=die_with_parent)
    site.children.append(child)
    return child


@contextlib.contextmanager
def held(site: Testbed, text: str) -> Iterator[subprocess.Popen[str]]:
    fifo = os.path.join(site.dir, f"hold-{len(site.children)}")
    os.mkfifo(fifo)
    child = start(site, text, hold=fifo)

    def reached() -> int | None:
        if child.poll() is not None:
            sys.exit(f"the rehearsal ended before {text}: {child.communicate()[0]}")
        with contextlib.suppress(OSError):
            return os.open(fifo, os.O_WRONLY | os.O_NONBLOCK)
        return None
    fd = retry("the rehearsal at " + text, reached)
    try:
        yield child
    finally:
        os.close(fd)


def outcome(step: str) -> str:
    return f'"kind":"outcome","step":"{step}"'


def passes_and_is_reported(site: Testbed) -> None:
    before, first = assets(site), site.json("check")
    never = next(row for row in first["checks"] if row["id"] == "rehearsal")
    expect("check says that it was never rehearsed, without a warning",
           never["result"] == "GO" and never["check"] == "NOT_CHECKED" and "never rehearsed" in never["evidence"], never)
    path = Path(site.dir, "report.json")
    done = site.farshore(*CONFIRMED, "--report", str(path))
    expect("the rehearsal passes, and names its report", done.returncode == 0 and f"PASSED; the report is in {path}" in done.stdout,
           done.stdout)
    report = json.loads(path.read_text(encoding="utf-8"))
    expect("the report says that names were not kept", report["keep_names"] is False, report)
    counts = measured(report)
    expect("messages flowed, and none was lost", counts["acknowledged"] >= 75 and counts["lost"] == counts["never consumed"] == 0, counts)
    expect("the fence shows as a write gap", counts["write gap"] >= 400 and counts["publish retries"] > 0, counts)
    check_unchanged(site, before, "after a rehearsal")
    site.env["XDG_STATE_HOME"] += "-of-another-machine"
    second = site.json("check")
    passed = next(row for row in second["checks"] if row["id"] == "rehearsal")
    expect("another machine sees the rehearsal", passed["check"] == "CHECKED" and "last passed" in passed["evidence"], passed)
    expect("the exit code of check is the same", first["exit_code"] == second["exit_code"], second["summary"])


def keeps_names(site: Testbed) -> None:
    deploy(site, {"east": 3, "west": 3, "arbiter": 1})
    site.configure(failover={"keep_names": True})
    before = assets(site)
    report = check_passes(site, "with keep_names and three replicas")
    expect("the stream kept its name", f"{STREAM} accepts the writes in west" in json.dumps(report), report)
    expect("the report says so", report["keep_names"] is True, report)
    check_unchanged(site, before, "after a rehearsal that kept names")


def without_the_system_account(site: Testbed) -> None:
    site.configure(nats={"view": None, "operator": {"app": login("app")}}, no_system_account=True)
    before = assets(site)
    check_passes(site, "without the system account")
    check_unchanged(site, before, "after it")


def fails_on_loss_and_on_a_missed_objective(site: Testbed) -> None:
    before, east = assets(site), site.client("app", "east")
    with held(site, outcome("mirror." + MIRROR)) as child:
        east.must("$JS.API.STREAM.MSG.DELETE." + STREAM, {"seq": 3})
    output = child.communicate()[0]
    expect("a lost message fails the rehearsal", child.returncode == 2 and measured(report_of(output))["lost"] == 1, output)
    done = site.farshore(*CONFIRMED, "--objective", "stream_rto=1ms")
    expect("so does a write gap above the objective", done.returncode == 2 and "write gap" in done.stdout, done.stdout)
    expect("neither counts as passed", "never rehearsed" in site.checks()["rehearsal"]["evidence"])
    check_unchanged(site, before, "after failed rehearsals")


def refuses(site: Testbed) -> None:
    east = site.client("app", "east")

    def check_refused(what: str, text: str, *words: str) -> None:
        before, done = assets(site), site.farshore(*(words or CONFIRMED))
        expect(f"{what} is refused", done.returncode == 3 and text in done.stdout, done.stdout)
        check_unchanged(site, before, "after that")
    check_refused("a rehearsal without a confirmation", "Confirmation phrase: canary east west APP", "drill", "canary")
    check_refused("the preview", "canary: not started: nothing was changed", "drill", "canary")
    check_refused("a wrong phrase", "not confirmed", "drill", "canary", "--confirm", "yes", "--reason", "a test")
    check_refused("a phrase without a reason", "--reason", *CONFIRMED[:4])
    check_refused("an account without a login", "choose one of: APP", *CONFIRMED, "--account", "OTHER")
    for name, subject, text in ((STREAM, "mine.>", "no rehearsal created it"), (STREAM + "_2", "mine.>", "no rehearsal created it"),
                                ("WIDE", "farshore.canary.*", "overlap")):
        east.add(name, "east", subjects=[subject])
        check_refused(f"a stream {name} on {subject}", text)
        east.must("$JS.API.STREAM.DELETE." + name)


def is_invisible_and_ends_on_a_signal(site: Testbed) -> None:
    observer = site.observe()
    before, healthy = assets(site), site.json("check")["exit_code"]
    with held(site, outcome("verify." + STREAM)) as child:
        for words in (("status",), ("check",), ("plan", "switchover"), ("plan", "failover")):
            output = site.farshore(*words, "--json").stdout
            expect(f"`{' '.join(words)}` does not show its streams", "ORDERS" in output and STREAM not in output, output)
        expect("status reports no fault", site.farshore("status").returncode == 0, site.farshore("status").stdout)
        expect("check has the same exit code", site.json("check")["exit_code"] == healthy)
        expect("it holds the lock", state_of(site.json("plan", "switchover"), "G6") == "STOP")
        child.send_signal(signal.SIGINT)
    output = child.communicate()[0]
    expect("SIGINT ends it", child.returncode == 128 + signal.SIGINT, output)
    check_unchanged(site, before, "after SIGINT")
    expect("the observer logged nothing about it", STREAM not in Path(observer.log).read_text(encoding="utf-8"))
    plan = site.json("plan", "switchover")
    expect("it left neither the lock nor an unfinished run", state_of(plan, "G6") == state_of(plan, "G13") == "GO", plan["guards"])


def cleans_up_when_its_parent_is_killed(site: Testbed) -> None:
    before = assets(site)
    with held(site, outcome("fence." + STREAM)) as parent:
        parent.kill()
        parent.wait()
    output = parent.communicate()[0]
    expect("the report says that it was interrupted", "The rehearsal was interrupted" in json.dumps(report_of(output)), output)
    expect("nothing advises --resume", "--resume" not in output, output)
    check_unchanged(site, before, "after SIGKILL of the parent")


def killed(site: Testbed) -> None:
    """Each rehearsal finds what the one before it left."""
    deploy(site)
    before = assets(site)
    steps = ("create", "fence." + STREAM, "verify." + STREAM, "remove." + STREAM, "fence." + MIRROR, "mirror." + MIRROR)
    for text, skip in (('"kind":"answer"', 0), *((outcome(step), 0) for step in steps), ('"kind":"end"', 1)):
        child = start(site, text, skip)
        output = child.communicate()[0]
        expect(f"it is killed at {text}", child.returncode == 128 + signal.SIGKILL, output)
        expect("and leaves a stream", any(STREAM in name for name in assets(site)))
    check_passes(site, "after SIGKILL")
    check_unchanged(site, before, "after SIGKILL and another rehearsal")


def leftovers_are_not_failed_over(site: Testbed) -> None:
    site.move_meta_leader("west")
    start(site, outcome("create")).communicate()
    site.kill("east")
    retry("the lock's expiry", lambda: state_of(site.json("plan", "failover"), "G6") == "GO")
    plan = site.plan_once_dead()
    expect("a failover neither lists the leftovers nor waits for the rehearsal",
           STREAM not in json.dumps(plan) and state_of(plan, "G13") == "GO", plan)
    done = site.execute(plan, waive=["G4", "G33:*"])
    expect("the failover succeeds", done.returncode == 0, done.stdout)


def gives_way_when_the_primary_dies(site: Testbed) -> None:
    deploy(site)
    site.move_meta_leader("west")
    site.observe()
    with held(site, outcome("compare." + STREAM)) as child:
        site.kill("east")
    output = child.communicate()[0]
    expect("the rehearsal fails", child.returncode == 2, output)
    done = site.execute(site.plan_once_dead(), waive=["G4", "G33:*"])
    expect("a failover then succeeds", done.returncode == 0, done.stdout)


def operator_mode_with_the_printed_permissions(site: Testbed) -> None:
    with Testbed(dict.fromkeys(ROLES, 1)) as cluster:
        def farshore(allow: dict[str, list[str]], *words: str) -> subprocess.CompletedProcess[str]:
            system = {"creds_file": cluster.accounts["SYS"].user("sys")}
            apps = [{"creds_file": cluster.accounts[name].user("app", allow_publish=allow.get(name, ()))} for name in ("ORDERS", "BILLING")]
            config = {"version": 1, "nats": {"tls": {"ca": cluster.ca}, "view": system, "operator": {"sys": system, "app": apps}},
                      "regions": [{"name": name, "role": role, "nats": {"urls": cluster.urls(name)}} for name, role in ROLES.items()]}
            write_private(site.config, json.dumps(config))
            return site.farshore(*words)
        expect("setup succeeds", farshore({}, "setup", "--yes").returncode == 0)
        script = farshore({}, "setup", "users").stdout
        printed = {name: [line.split()[1].strip("'") for line in
                          script.partition(f"--name farshore-operator-{name.lower()} ")[2].partition("nsc generate")[0].splitlines()
                          if "--allow-pub" in line] for name in ("ORDERS", "BILLING")}
        words = ("drill", "canary", "--account", "BILLING", "--confirm", "canary east west BILLING", "--reason", "a test")
        for account, subject in (("BILLING", "farshore.canary.load"), ("ORDERS", "$KV.FARSHORE_STATE.canary")):
            done = farshore({**printed, account: [one for one in printed[account] if one not in (subject, ">")]}, *words)
            expect(f"a login without {subject} is refused first", done.returncode == 3 and subject in done.stdout, done.stdout)
        expect("nothing was journaled", not glob.glob(site.env["XDG_STATE_HOME"] + "/farshore/canary/*"))
        done = farshore(printed, *words)
        expect("the printed permissions are enough", done.returncode == 0, done.stdout)
        expect("the account has no stream afterwards", cluster.api("BILLING", "west", "STREAM.NAMES")["total"] == 0)
        expect("check names the account", "in account BILLING" in site.checks()["rehearsal"]["evidence"])


def outcomes(site: Testbed) -> None:
    deploy(site)
    refuses(site)
    fails_on_loss_and_on_a_missed_objective(site)
    passes_and_is_reported(site)
    without_the_system_account(site)


def interrupted(site: Testbed) -> None:
    """The observer of the first case keeps running."""
    deploy(site)
    is_invisible_and_ends_on_a_signal(site)
    cleans_up_when_its_parent_is_killed(site)
    leftovers_are_not_failed_over(site)


run(outcomes, interrupted, killed, keeps_names, gives_way_when_the_primary_dies, operator_mode_with_the_printed_permissions)
