#!/usr/bin/env python3
"""There and back leaves every record set as it was, apart from farshore's own note, at every provider.

usage: flip_back.py FARSHORE STOP_AT

One lab has all providers: PowerDNS and BIND for real, Route 53 and Cloudflare as doubles, and a program for `type: exec`.
A flip only goes where the streams are. So that they need not move each time, most flips go to rg1, with a configuration
that has the wanted addresses as rg1's targets. Switchovers there and back come last.
"""
import contextlib
import hashlib
import json
import pathlib
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import dns_servers
import plays
from failover_scene import Run, Scene
from guards import AFTER_KILLED_RUN, AFTER_RESTART

DOUBLES = pathlib.Path(__file__).resolve().parents[2] / "doubles"
sys.path.insert(0, str(DOUBLES))
import cloudflare  # noqa: E402
import route53  # noqa: E402
import zone_file  # noqa: E402

Json = dict[str, Any]
HOME, AWAY, THIRD = 0, 1, 2
A1, A2, A3, B1, B2, C1 = "192.0.2.10", "192.0.2.11", "192.0.2.12", "198.51.100.10", "198.51.100.11", "203.0.113.10"
WEIGHTED, RECORDS, POOL = "shop.aws.test.", "www.cloud.test.", "lb.cloud.test."
DISABLED, UPDATED, PROGRAM = "api.corp.test.", "web.dyn.test.", "app.example.org."
TARGETS = {WEIGHTED: ("aws", [A1, A2, A3], [B1, B2], [C1]), RECORDS: ("cloud", [A1, A2], [B1], [C1]),
           POOL: ("cloud", [A1], [B1], [C1]), DISABLED: ("main", [A1], [B1], [C1]),
           UPDATED: ("updates", [A1, A2], [B1], [C1]), PROGRAM: ("program", [A1], [B1], [C1])}


class World:
    """The providers, and what they hold."""

    def __init__(self, scene: Scene, main: Any, bind: Any, aws: Any, cloud: Any) -> None:
        self.scene, self.main, self.bind = scene, main, bind
        self.folder = pathlib.Path(scene.lab.dir)
        self.zone_path = str(self.folder / "zone.json")
        self.aws, self.cloud = aws, cloud
        for address, weight in ((A1, 90), (A2, 10), (A3, 0), (B1, 0), (B2, 0), (C1, 0)):
            self.aws.add(WEIGHTED, "A", [address], 60, SetIdentifier=address, Weight=str(weight))
        self.cloud.add(RECORDS, "A", A1, 60, comment="owned by the shop team", tags=["team:shop"])
        self.cloud.add(RECORDS, "A", A2, 60, comment="the canary", tags=["role:canary"], settings={"ipv4_only": True})
        pools = [self.cloud.add_pool(address, address) for address in (A1, C1, B1)]
        self.cloud.add_balancer(POOL, pools, fallback_pool=self.cloud.add_pool("sorry", "203.0.113.99"))
        main.must("PATCH", "/zones/corp.test.", {"rrsets": [{
            "name": DISABLED, "type": "A", "ttl": 30, "changetype": "REPLACE",
            "records": [{"content": value, "disabled": value != A1} for value in (A1, A3, B1)],
            "comments": [{"content": "ask Anna first", "account": "ops"}]}]})
        with zone_file.opened(self.zone_path) as zone:
            zone.put(PROGRAM, "A", 30, [A1], detail="weight=90")
        self.configs = [self.write_config(place) for place in (HOME, AWAY, THIRD)]

    def secret(self, name: str, text: str) -> pathlib.Path:
        path = self.folder / name
        path.touch(0o600)
        path.write_text(text)
        return path

    def write_config(self, place: int) -> str:
        """The addresses of that place are rg1's targets."""
        own = [f"127.0.0.1:{self.main.port}"]  # it refuses queries for the doubles' zones, so no answer is waited for
        providers = [
            {"name": "aws", "type": "route53", "url": f"http://127.0.0.1:{self.aws.port}", "zone": route53.ZONE,
             "key_file": str(self.secret("aws.key", route53.KEY)), "secret_file": str(self.secret("aws.secret", route53.SECRET))},
            {"name": "cloud", "type": "cloudflare", "url": f"http://127.0.0.1:{self.cloud.port}/client/v4", "zone": "cloud.test",
             "key_file": str(self.secret("cloud.token", cloudflare.TOKEN))},
            {"name": "main", "type": "powerdns", "url": self.main.url, "zone": "corp.test.", "key_file": self.main.key_file},
            {"name": "updates", "type": "rfc2136", "url": f"dns://127.0.0.1:{self.bind.port}", "zone": "dyn.test.",
             "key_name": dns_servers.TSIG_NAME, "key_file": self.bind.tsig_file, "servers": [f"127.0.0.1:{self.bind.port}"]},
            {"name": "program", "type": "exec", "zone": "example.org.",
             "command": [sys.executable, "-B", str(DOUBLES / "exec_program.py"), self.zone_path]}]
        records = [{"name": name, "type": "A", "provider": provider,
                    "targets": {"rg1": sets[place], "rg2": sets[AWAY if place == HOME else HOME]}}
                   for name, (provider, *sets) in TARGETS.items()]
        dns = {"resolvers": own, "providers": [{"servers": own, **one} for one in providers], "records": records}
        path = pathlib.Path(f"{self.scene.lab.config}.{place}")
        path.write_text(f"{pathlib.Path(self.scene.lab.config).read_text()}\ndns: {json.dumps(dns)}\n")
        return str(path)

    def state(self) -> Json:
        """All that the providers hold, without ids, times, serials and farshore's own comment at PowerDNS."""
        volatile = ("id", "created_on", "modified_on", "etag")

        def lasting(rows: Any) -> list[str]:
            return sorted(json.dumps({key: value for key, value in row.items() if key not in volatile}, sort_keys=True) for row in rows)
        rrsets = [{**one, "records": lasting(one["records"]), "comments": [row for row in one["comments"] if row["account"] != "farshore"]}
                  for one in self.main.must("GET", "/zones/corp.test.")["rrsets"] if one["type"] != "SOA"]
        transfer = subprocess.run([dns_servers.tool("dig"), "@127.0.0.1", "-p", str(self.bind.port), "+noall", "+answer",
                                               "dyn.test.", "AXFR"], capture_output=True, text=True, check=True).stdout
        program = json.loads(pathlib.Path(self.zone_path).read_text())["records"]
        return {WEIGHTED: lasting(self.aws.sets), RECORDS: lasting(self.cloud.records),
                              POOL: lasting(self.cloud.balancers + self.cloud.pools), DISABLED: lasting(rrsets),
                              UPDATED: sorted(line for line in transfer.splitlines() if "SOA" not in line),
                              PROGRAM: lasting(program.values())}

    def weights(self) -> list[int]:
        return [int(one["Weight"]) for one in self.aws.find(WEIGHTED, "A")]

    def expect(self, wanted: Json, title: str, names: Any = TARGETS) -> None:
        found = self.state()
        for name in names:
            differs = "" if found[name] == wanted[name] else f": {found[name]} instead of {wanted[name]}"
            self.scene.say.check(not differs, f"{title}: {name} is as it was{differs}")

    def plan(self, place: int, machine: str, *words: str) -> tuple[list[str], Json]:
        """The words of `run` with the plan's hash, and what the plan says of each record."""
        scene = self.scene
        scene.config = self.configs[place]
        scene.environment["XDG_STATE_HOME"] = str(self.folder / machine)
        words = words or ("flip", "--to", "rg1")
        plan = scene.wait_plan(*words, waive=["G13", "G18", "G30", "G31"], retry_on=AFTER_RESTART + AFTER_KILLED_RUN)
        said = {row["name"]: row.get("restore", {"run": None, "warning": False, "text": ""}) for row in plan["dns"]}
        return [*words, "--confirm", plan["confirm"], "--hash", plan["hash"], *scene.waivers(plan)], said

    def run(self, words: list[str]) -> Run:
        run = Run(self.scene, *words)
        code, last = run.end(240)
        self.scene.say.check(code == 0, f"{words[0]}: {last['text']}")
        return run

    def flip(self, place: int, machine: str, *words: str) -> Json:
        asked, said = self.plan(place, machine, *words)
        self.run(asked)
        return said


def from_another_machine(world: World, home: Json) -> None:
    check = world.scene.say.check
    said = world.flip(AWAY, "anna")
    check("no earlier weights are known" in said[WEIGHTED]["text"], f"the first flip has no weights to restore: {said[WEIGHTED]}")
    away = world.state()
    check(all(away[name] != home[name] for name in TARGETS), "every record has moved")
    words, said = world.plan(HOME, "bert")
    check(all(said[name]["run"] and not said[name]["warning"] for name in (WEIGHTED, RECORDS, POOL, DISABLED)),
          f"the plan restores: {said}")
    text = subprocess.run([world.scene.farshore, "--config", world.scene.config, "plan", "flip", "--to", "rg1"], check=False,
                          env=world.scene.environment, capture_output=True, text=True).stdout
    check(f"{WEIGHTED} A: restores the weights from before run " in text, f"and says so: {text}")
    world.run(words)
    world.expect(home, "there and back")
    world.flip(AWAY, "carl")
    world.expect(away, "there again")
    world.flip(THIRD, "anna")
    world.flip(HOME, "bert")
    world.expect(home, "through a third place")


def interrupted(world: World, home: Json) -> None:
    """The process dies right after Route 53 took the change, and its machine is never used again."""
    words, _ = world.plan(THIRD, "lost", "flip", WEIGHTED, "--to", "rg1")
    code, _ = Run(world.scene, *words, stop='"name":"change"').end()
    world.scene.say.check(code == -signal.SIGKILL and world.weights() == [0, 0, 0, 0, 0, 90], f"killed after the change: {world.weights()}")
    world.flip(HOME, "bert")
    world.expect(home, "an interrupted flip")


def throttled(world: World) -> None:
    """Route 53 throttles the step's own reads."""
    words, _ = world.plan(AWAY, "anna")
    run = Run(world.scene, *words, stop='"kind":"outcome","step":"verify.', hold=True)
    let_go = run.wait_until_held()
    world.aws.fault("throttle", 3)
    let_go()
    code, last = run.end()
    world.scene.say.check(code == 0 and world.aws.faults["throttle"] == 0, f"throttled reads are repeated: {last['text']}")


def as_released(world: World, home: Json) -> None:
    """Like 0.1.0, the last run leaves neither a shared history nor the journal value `flips`."""
    *older, last = sorted((world.folder / "anna" / "farshore" / "runs").glob("*.jsonl"))
    lines = [json.loads(line) for line in last.read_text().splitlines()]
    chain, text = "0" * 64, ""
    for number, line in enumerate((line for line in lines if line.get("name") != "flips"), 1):
        del line["chain"]
        body = json.dumps({**line, "n": number}, separators=(",", ":"))[:-1]
        chain = hashlib.sha256((chain + body).encode()).hexdigest()
        text += f'{body},"chain":"{chain}"}}\n'
    last.write_text(text)
    for path in older:
        path.unlink()
    purged = world.scene.ask("STREAM.PURGE.FARSHORE_JOURNAL", {"filter": "farshore.journal.dns"})
    world.scene.say.check(purged.get("purged", 0) > 0, f"the shared history is gone: {purged}")
    _, said = world.plan(HOME, "dora")
    world.scene.say.check("no earlier weights are known" in said[WEIGHTED]["text"], f"another machine knows nothing: {said}")
    world.flip(HOME, "anna")
    world.expect(home, "by this machine's journal", (WEIGHTED, POOL, DISABLED, UPDATED, PROGRAM))


def switchovers(world: World) -> None:
    home = world.state()
    world.flip(HOME, "anna", "switchover")
    world.scene.say.check(world.weights()[:3] == [0, 0, 0], "the switchover took the records along")
    world.flip(HOME, "bert", "switchover", "--from", "rg2", "--to", "rg1")
    world.expect(home, "switchovers")


def edited(world: World) -> None:
    words = ("flip", WEIGHTED, "--to", "rg1")
    world.flip(AWAY, "anna", *words)
    stale, _ = world.plan(HOME, "anna", *words)
    world.aws.add(WEIGHTED, "A", ["198.51.100.77"], 60, SetIdentifier="new", Weight="0")
    code, last = Run(world.scene, *stale, may_repeat=False).end()
    world.scene.say.check(code == 3 and last["text"].startswith("G12"), f"the plan that would restore is refused: {last['text']}")
    said = world.flip(HOME, "bert", *words)[WEIGHTED]
    world.scene.say.check(said["run"] is None and "NOT restored" in said["text"], f"the plan says what it leaves: {said}")
    world.scene.say.check(len(world.weights()) == 7 and world.weights()[3:] == [0] * 4, f"the edit is kept: {world.weights()}")


def without_the_stream(world: World) -> None:
    """A history that cannot be shared stops no flip."""
    check, words = world.scene.say.check, ("flip", WEIGHTED, "--to", "rg1")
    check(world.scene.ask("STREAM.DELETE.FARSHORE_JOURNAL").get("success"), "FARSHORE_JOURNAL is deleted")
    next(one for one in world.aws.sets if one.get("SetIdentifier") == A2)["Weight"] = "25"
    home = world.state()
    run = world.run(world.plan(AWAY, "emil", *words)[0])
    text = next(line["text"] for line in run.lines if line.get("step") == "flip.aws")
    check("only this machine can restore" in text, f"the step says so: {text}")
    said = world.flip(HOME, "emil", *words)[WEIGHTED]
    check("FARSHORE_JOURNAL cannot be read" in said["text"], f"and so does the plan: {said}")
    world.expect(home, "without the stream")


@contextlib.contextmanager
def serving(*doubles: Any) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for double in doubles:
            double.start()
            stack.callback(double.stop)
        yield


def play(scene: Scene) -> None:
    scene.environment = {name: value for name, value in scene.environment.items()
                         if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    scene.environment["HOME"] = scene.lab.dir
    aws, cloud = route53.Route53("aws.test."), cloudflare.Cloudflare("cloud.test")
    records = [f"{UPDATED} 30 A {address}" for address in (A1, A2)]
    with dns_servers.PowerDNS() as main, dns_servers.Bind(records, "dyn.test.") as bind, serving(aws, cloud):
        world = World(scene, main, bind, aws, cloud)
        home = world.state()
        from_another_machine(world, home)
        interrupted(world, home)
        throttled(world)
        as_released(world, home)
        switchovers(world)
        edited(world)
        without_the_stream(world)


if __name__ == "__main__":
    plays.run(plays.Row("back", play))
