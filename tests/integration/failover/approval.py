"""A failover that waits for a second person, while the primary is dead and the lock's bucket is new.

Usage: approval.py FARSHORE
"""
import glob
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import sys
from typing import Any

from checks import expect, retry
from guards import waivers
from testbed import ACCOUNTS, Testbed, run

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Receiver

KEY = "$KV.FARSHORE_LOCK.approval"
PROMPT = "Is the database replica promoted?"


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def as_person(scenario: Testbed, name: str) -> Testbed:
    """The following commands are this person's, on a machine with its own state folder."""
    scenario.env.update(FARSHORE_OPERATOR=name, XDG_STATE_HOME=os.path.join(scenario.dir, "state-" + name))
    return scenario


def start(scenario: Testbed, verb: str, plan: dict[str, Any], *words: str) -> Any:
    return as_person(scenario, "ana").spawn("run", verb, *words, *waivers(plan, ["G4", "G25"]), "--confirm", plan["confirm"], "--reason",
                                            "INC-7")


def resume(scenario: Testbed, run_id: str) -> Any:
    return as_person(scenario, "ana").spawn("run", "--resume", run_id, "--reason", "INC-7 again")


def await_request(runner: Any, name: str) -> tuple[str, str]:
    """The run's id and the phrase, as the runner prints them."""
    def find() -> tuple[str, str] | None:
        has_ended = runner.poll() is not None
        found = re.search(rf'`farshore approve (\S+)` and type "(approve {name} \w+)"', read(runner.log))
        if found is None and has_ended:
            raise SystemExit(f"the run ended without asking for {name}: {read(runner.log)}")
        return (found[1], found[2]) if found else None
    return retry("the request " + name, find, 120)


def decide(scenario: Testbed, person: str, run_id: str, phrase: str, *flags: str) -> Any:
    return as_person(scenario, person).farshore("approve", run_id, *flags, "--confirm", phrase, "--reason", f"{person} checked it")


def decide_on_terminal(scenario: Testbed, run_id: str, typed: str) -> tuple[int, str]:
    primary, secondary = pty.openpty()
    with subprocess.Popen([scenario.program, "--config", scenario.config, "approve", run_id], env=as_person(scenario, "bob").env,
                          stdin=secondary, stdout=secondary, stderr=secondary) as child:
        os.write(primary, typed.encode())
        code = child.wait(120)
    output = os.read(primary, 1 << 16).decode()
    os.close(primary)
    os.close(secondary)
    return code, output


def check_others_see_it(scenario: Testbed, run_id: str, phrase: str) -> None:
    listed = as_person(scenario, "bob").json("approve")["waiting"]
    request = listed[0]["request"]
    expect("`approve` lists the request", (request["run"], request["prompt"], listed[0]["phrases"]["approve"]) == (run_id, PROMPT, phrase),
           listed)
    shown = scenario.farshore("approve", run_id)
    expect("without a terminal, the request is only shown",
           shown.returncode == 1
           and all(part in shown.stdout for part in (PROMPT, "failover east -> west by ana", "fence 1 origin", phrase)),
           shown.stdout)
    status = retry("the approval in status", lambda: scenario.json("status").get("approval"))
    expect("status --json has the run and the phrase", status["run"] == run_id and phrase in status["text"], status)


def check_refusals(scenario: Testbed, run_id: str, phrase: str) -> None:
    for what, result, why in (
            ("the run's operator", decide(scenario, "ana", run_id, phrase), "ana started or resumed this run"),
            ("a wrong phrase", decide(scenario, "bob", run_id, phrase + "0"), "phrase"),
            ("another run", decide(scenario, "bob", run_id + "0", phrase), "is not waiting"),
            ("another hash", decide(scenario, "bob", run_id, phrase, "--hash", "0123"), "hash")):
        expect(what + " is refused", result.returncode == 3 and why in result.stdout.splitlines()[-1], result.stdout)


def check_records(scenario: Testbed, run_id: str, decisions: list[str]) -> None:
    state = as_person(scenario, "ana").env["XDG_STATE_HOME"]
    journal = read(f"{state}/farshore/runs/{run_id}.jsonl")
    recordings = glob.glob(state + "/farshore/recordings/*")
    exports = "".join(scenario.farshore("export", path, "--format", "markdown").stdout for path in recordings)
    for decision in decisions:
        expect(f"the journal has: {decision}", re.search(decision, journal), journal)
        expect(f"the export of the recording has: {decision}", re.search(decision, exports), exports)


def failover_waits_for_a_second_person(scenario: Testbed) -> None:
    scenario.super_cluster()
    scenario.configure(failover={"steps": [{"name": "db", "phase": "before-fence", "approval": PROMPT},
                                           {"name": "last", "phase": "after-dns", "approval": "Do orders arrive?"}]})
    scenario.mirrored("ORDERS")
    scenario.move_meta_leader("west")
    expect("nothing waits before there is a bucket", scenario.json("approve")["result"] == "NONE")
    saved = ("--stream-config", scenario.dir + "/orders.json")  # without a bucket, no observer has stored it
    with open(saved[1], "w", encoding="utf-8") as file:
        json.dump(scenario.client("app", "east").info("ORDERS"), file)
    scenario.kill("east")
    runner = start(scenario, "failover", scenario.plan_once_dead(*saved), *saved)
    run_id, phrase = await_request(runner, "db")
    check_others_see_it(scenario, run_id, phrase)
    check_refusals(scenario, run_id, phrase)
    west = scenario.client("app", "west")
    expect("nothing is promoted while the run waits", runner.poll() is None and "mirror" in west.info("ORDERS_MIRROR")["config"])

    result = decide(scenario, "bob", run_id, phrase.replace("approve", "reject"), "--reject")
    expect("a rejection stops the run", (result.returncode, runner.wait(60)) == (0, 2), result.stdout, read(runner.log))
    result = decide(scenario, "bob", run_id, phrase)
    expect("no approval can be given in advance", result.returncode == 3 and "was rejected by bob" in result.stdout, result.stdout)

    runner = resume(scenario, run_id)
    code, output = decide_on_terminal(scenario, run_id, f"bob checked it\n{await_request(runner, 'db')[1]}\n")
    expect("bob approves on a terminal", code == 0 and "APPROVED" in output, output)
    _, phrase = await_request(runner, "last")
    expect("the run has promoted the mirror", "mirror" not in west.info("ORDERS_MIRROR")["config"])
    result = decide(scenario, "ana", run_id, phrase.replace("approve", "override"), "--override")
    expect("the operator overrides, and the run ends", (result.returncode, runner.wait(60)) == (0, 0), result.stdout, read(runner.log))
    check_records(scenario, run_id, [r"rejected by bob on \S+: bob checked it", r"approved by bob on \S+: bob checked it",
                                     r"OVERRIDDEN without approval by ana on \S+: ana checked it"])


def use_printed_permissions(scenario: Testbed) -> dict[str, list[str]]:
    """Gives the users `app` and `observe` exactly what `setup users` prints."""
    advice = scenario.farshore("setup", "users").stdout
    allowed = {name: [json.loads(line) for line in subjects.split()]
               for name, subjects in re.findall(r'user: "farshore-([\w-]+)".*?publish: { allow: \[(.*?)\]', advice, re.DOTALL)}
    accounts = ACCOUNTS
    for user, role in (("app", "operator-app"), ("observe", "observe-app")):
        entry = f"user: {user}, password: {user}"
        accounts = accounts.replace(entry, f"{entry}, permissions: {{publish: {{allow: {json.dumps(allowed[role])}}}}}")
    for key in scenario.ports:
        path = f"{scenario.dir}/{key}.conf"
        config = read(path).replace(ACCOUNTS, accounts)
        with open(path, "w", encoding="utf-8") as file:
            file.write(config)
        scenario.running[key].send_signal(signal.SIGHUP)
        retry("the reload", lambda key=key: "Reloaded server configuration" in read(f"{scenario.dir}/{key}.log"))
    return allowed


def check_it_is_posted(scenario: Testbed, steps: dict[str, Any], run_id: str, phrase: str) -> None:
    with Receiver() as receiver:
        scenario.env["HOOK_URL"] = f"{receiver.url}/json/bus"
        scenario.configure(switchover=steps, notifications={"webhooks": [{"name": "bus", "type": "json", "url_env": "HOOK_URL"}]})
        observer = scenario.spawn("observe")
        posted = retry("the webhook", lambda: [body for body in receiver.accepted("/json") if body["state"] == "WAITING"], 120)
        observer.kill()
        observer.wait()
    expect("an observer posts what to type", f'`farshore approve {run_id}` and type "{phrase}"' in posted[0]["detail"], posted)


def only_the_operator_login_decides_and_a_killed_run_asks_again(scenario: Testbed) -> None:
    scenario.standard()
    scenario.mirrored("ORDERS")
    scenario.move_meta_leader("east")
    steps = {"steps": [{"name": "db", "phase": "before-fence", "approval": PROMPT}]}
    scenario.configure(switchover=steps)
    allowed = use_printed_permissions(scenario)
    writers = [role for role, subjects in allowed.items() if any(subject.startswith("$KV.FARSHORE_LOCK") for subject in subjects)]
    expect("only operator.app may write to the lock's bucket", writers == ["operator-app"] and KEY in allowed["operator-app"], writers)
    plan = retry("a plan", lambda: (plan := scenario.json("plan", "switchover"))["exit_code"] <= 1 and plan)
    runner = start(scenario, "switchover", plan)
    run_id, old_phrase = await_request(runner, "db")
    check_it_is_posted(scenario, steps, run_id, old_phrase)

    observe = {"user": "observe", "password_env": "PASSWORD_OBSERVE"}
    scenario.configure(switchover=steps, nats={"operator": {"app": observe}})
    result = decide(scenario, "bob", run_id, old_phrase)
    expect("the observer's login cannot approve", result.returncode == 3 and "cannot write the key" in result.stdout, result.stdout)
    scenario.configure(switchover=steps)

    runner.kill()
    runner.wait()
    retry("the killed run's request to be unlisted", lambda: scenario.json("approve")["result"] == "NONE")
    runner = resume(scenario, run_id)
    _, phrase = await_request(runner, "db")
    if phrase != old_phrase:  # one pair of requests in 65,536 has the same phrase
        expect("the earlier phrase is refused", decide(scenario, "bob", run_id, old_phrase).returncode == 3)
    result = decide(scenario, "bob", run_id, phrase)
    expect("the switchover ends with the printed permissions", (result.returncode, runner.wait(180)) == (0, 0), result.stdout,
           read(runner.log))


if __name__ == "__main__":
    run(failover_waits_for_a_second_person, only_the_operator_login_decides_and_a_killed_run_asks_again)
