#!/usr/bin/env python3
"""Makes tests/fixtures/2a889339. They record what was released, so never make them again to let a test pass.

Usage: make_fixtures_0_4_0.py FARSHORE STOP_AT
    FARSHORE is built from commit 2a889339, and tmux is installed. continued.py has the tests with servers, and tests/compat the others.
"""
import base64
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from story import FIXTURES_0_4_0 as FIXTURES
from story import ORIGINS, REFUSED, STRANDED, TESTS, fill, identities

# isort: split
import parts
from checks import check, retry
from deployment import is_regional
from gate import gate
from guards import AFTER_LOSS, AFTER_RESTART
from leaf_deployment import ACCOUNT, PAIRS, Domains
from make_fixtures import HOST
from on_call import OWN_STREAMS, Hold, Incident
from operator_mode import write_private
from reclaim import wait_for_return
from watcher import EAST, blocks, wait_until_sound, watch

sys.path.append(str(TESTS / "e2e"))
os.environ["FARSHORE"] = os.path.abspath(sys.argv[1]) if len(sys.argv) == 3 else sys.exit(__doc__)
from incident import Screen  # noqa: E402



def save(name, value):
    (FIXTURES / name).write_text(json.dumps(value, indent=1) + "\n", encoding="utf-8")


def dump(site, name, *subjects, region="west"):
    """A stream's config, and the last message on each of the subjects."""
    replies = [site.ask("STREAM.MSG.GET." + name, {"last_by_subj": subject}, region)["message"] for subject in subjects]
    return {"config": site.info(name, region)["config"],
            "messages": {reply["subject"]: base64.b64decode(reply.get("data", "")).decode() for reply in replies}}


def dump_own_streams(site):
    locks = {"KV_FARSHORE_LOCK": ["$KV.FARSHORE_LOCK.lock"],
             **{f"FARSHORE_LOCK_{region}": [f"$KV.FARSHORE_LOCK.region.{region}"] for region in ("east", "west")}}
    names = [name for name in site.ask("STREAM.NAMES")["streams"] if is_regional(name) or name in OWN_STREAMS]
    return {name: dump(site, name, *locks.get(name, ())) for name in sorted(names)}


def record_console(site):
    """A filter, the arming form, and the failover's form with the start of its phrase."""
    relative = Path(site.config).read_text(encoding="utf-8").replace(site.dir + "/", "")  # the arming form shows the paths
    write_private(os.path.join(site.dir, "console.yaml"), relative)
    console = Screen(site.dir, "console", "--config", "console.yaml")
    try:
        console.wait(r"NEXT +\[n\] fail over", 90)
        console.press("/", "O", "R", "D", "Enter", "n")
        console.wait("ARM this console")
        console.submit("INC-1")
        console.press("Enter")
        console.wait("type the phrase first")
        console.press(*"fail")
        console.wait("> fail")
        console.press("Escape", "q")
        retry("the console's end", lambda: not console.text())
    finally:
        console.tmux("kill-server")
    (recording,) = Path(site.dir, "console", "farshore", "recordings").glob("*.frec")
    shutil.copyfile(recording, FIXTURES / "console.frec")


def locks(farshore, stop_at):
    """While a run holds the lock of both regions."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        fill(site)
        hold = Hold(site, "leader")
        run = site.machine().begin("leader", "--to", "east" if site.wait_for_meta_leader() == "west-n1" else "west", hold=hold,
                                   retry_on=AFTER_RESTART)
        check("the run is held", run.code is None, run.text)
        save("locks.json", dump_own_streams(site))
        hold.release()
        run.wait()


def phrase(farshore, stop_at):
    """Without tail mirrors, each stream needs a waiver."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS, has_tails=False) as site:
        fill(site)
        site.lose_primary()
        record_console(site)
        plan = site.plan("failover", retry_on=AFTER_LOSS)
        words = site.run_words("failover", plan, waive=["G23:JOBS", "G33:*"])
        save("phrase.json", {"confirm": plan["confirm"], "words": words})
        check("the release accepts these words", (result := site.json(*words)).get("result") == "DONE", result)


def strand_and_fail_over(site, waive=(), watcher=None):
    site.lose("west")
    site.publish("orders.new", [*STRANDED, REFUSED], "east")
    time.sleep(3)  # for the tail mirror, the links, and the observer's next sample
    if watcher:
        watcher.kill()
    site.kill("east")
    site.start("west")
    site.wait_for_meta_leader()
    site.finish("failover", waive=["G4", "G23:JOBS", *waive], retry_on=[*AFTER_LOSS, *AFTER_RESTART, "G7"])


def links(farshore, stop_at):
    """The watcher dies with its server, which returns without a gate and erases its streams. Only the links have their messages."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS, has_tails=False) as site:
        watcher = watch(site, EAST)
        fill(site)
        wait_until_sound(site)
        strand_and_fail_over(site, ["G33:*"], watcher)
        wait_for_return(site)
        retry("the erase", lambda: not any(blocks(site, "jetstream", name) for name in ORIGINS))
        site.kill("east")
        store = Path(site.dir, EAST)
        shutil.make_archive(FIXTURES / "links", "gztar", store)
        export = site.farshore("gate", "export", "--store", store)
        check("the links have the stranded messages", export.stdout.count('"subject":"orders.new"') > len(STRANDED), export)
        (FIXTURES / "links.jsonl").write_text(export.stdout, encoding="utf-8")


def returned(farshore, stop_at):
    """Through the gate. Afterwards, ORDERS refuses one of its stranded messages."""
    with Incident(farshore, stop_at, servers=1, origins=ORIGINS) as site:
        fill(site)
        strand_and_fail_over(site)
        save("replaced.json", {"account_key": site.accounts[ACCOUNT].key, "config": site.info("FARSHORE_JOURNAL")["config"]})
        check("the gate passes", gate(site, EAST).returncode == 0)
        wait_for_return(site)
        site.ask("STREAM.UPDATE.ORDERS", {**site.info("ORDERS")["config"], "max_msg_size": len(REFUSED) // 2})
        site.finish("demote", waive=["G37:*", "G48"], retry_on=AFTER_RESTART + ("G26", "G27"))
        save("refused.json", {"account_key": site.accounts[ACCOUNT].key,
                              **dump(site, "FARSHORE_REFUSED_ORDERS", *(f"_REFUSED.ORDERS.{part}" for part in ("head", "part", "end")))})


def domains(farshore, _stop_at):
    with Domains(farshore, origins=ORIGINS) as site:
        fill(site)
        own = identities(site, ("east", "west"))
        site.stall_link()
        site.publish("orders.new", STRANDED, "east")
        pairs = {region: site.info(PAIRS, region)["config"] for region in ("east", "west") if site.has_pairs(region)}
        site.lose("east")
        site.finish("failover", waive=["G4", "G23:JOBS", "G60"], retry_on=AFTER_LOSS)
        save("domains.json", {**own, "pairs_after_setup": pairs, "pairs_after_failover": site.info(PAIRS)["config"]})
        (journal,) = Path(site.env["XDG_STATE_HOME"], "farshore", "runs").glob("*failover*.jsonl")
        shutil.copyfile(journal, FIXTURES / "domains.journal")


def main():
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, "-B", *sys.argv])
    FIXTURES.mkdir(exist_ok=True)
    for part in parts.select([locks, phrase, links, returned, domains]):
        part(*sys.argv[1:])
    for path in filter(Path.is_file, FIXTURES.rglob("*")):
        data = subprocess.run(["zstdcat", "-f", path], capture_output=True, check=True).stdout
        check(f"{path.name} names no folder of this machine", tempfile.gettempdir().encode() + b"/" not in data)


if __name__ == "__main__":
    main()
