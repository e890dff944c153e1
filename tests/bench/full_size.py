#!/usr/bin/env python3
"""The console with 10,000 mirrors beside a real lab: private memory, loop holds, CPU, bytes.

usage: full_size.py BUILD_DIR [--mirrors N] [--seconds S] [--warm-up S] [--nats-server PATH] [--primary] [--strict]

A stand-in answers for two more regions as real servers do (standin.c); the shipped program runs on a
pseudo terminal of 200x50, with loop_hold.so before its loop. Keys are typed while it is measured. Figures
count after the warm-up; the first replies are printed beside them. With --strict it ends with 1 when a
target is missed: 5 % of a core, 44 MiB of private memory, 20 ms of own work at once. A busy machine slows the
stand-in, so the console polls it less often and costs less: compare `paces_ms` between runs.
"""
import argparse
import glob
import json
import os
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "integration", "support"), os.path.join(HERE, "..", "e2e")]
from labs import Lab, Say  # noqa: E402 # pylint: disable=wrong-import-position
from servers import free_ports, server_path, wait_for_port  # noqa: E402 # pylint: disable=wrong-import-position
from measuring import cpu_seconds, judge, proc_status  # noqa: E402 # pylint: disable=wrong-import-position
from terminal import Terminal  # noqa: E402 # pylint: disable=wrong-import-position
from testbed import Testbed  # noqa: E402

RSS_ANON_KIB = 44 * 1024
HOLD_US = 20000
CPU_PERCENT = 5
KEYS = (b"\t", b"s", b"z", b"\x1b[B", b"\x1b[6~", b"\x1b[6~", b"z", b"?", b"\x1b", b"\x1b[5~")
# Not the system account: the real server would answer too, and make its region a single server with a JetStream of its own.
ACCOUNTS = """
accounts {
  STANDIN { users: [ {user: sys, password: sys}, {user: view, password: view} ] }
}
"""


def parse():
    words = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    words.add_argument("build")
    words.add_argument("--mirrors", type=int, default=10000)
    words.add_argument("--seconds", type=int, default=60)
    words.add_argument("--warm-up", type=int, default=30)
    words.add_argument("--nats-server", default=None)
    words.add_argument("--keys", type=int, default=len(KEYS), help="how many of the keys to type")
    words.add_argument("--primary", action="store_true", help="make the stand-in's regions the primary and the standby")
    words.add_argument("--strict", action="store_true")
    return words.parse_args()


def write_config(lab, port, is_primary):
    """The lab's regions and two more, which the stand-in answers for."""
    with open(lab.config, encoding="utf-8") as file:
        text = file.read()
    if is_primary:
        text = text.replace("role: primary", "role: arbiter").replace("role: standby", "role: arbiter")
    more = "".join('  - {name: %s, role: %s, nats: {urls: ["nats://127.0.0.1:%d"], view: {user: view, '
                   'password_file: "%s/password.view"}}}\n' % (name, role if is_primary else "arbiter", port, lab.dir)
                   for name, role in (("big1", "primary"), ("big2", "standby")))
    path = os.path.join(lab.dir, "full-size.yaml")
    with open(path, "w", encoding="utf-8") as file:
        file.write(text.replace("controls:", more + "controls:", 1))
    return path


def measure(program, config, hold, options):
    """Run the console so long, typing; its figures."""
    environment = {"LD_PRELOAD": os.path.abspath(hold), "FARSHORE_LOOP_HOLD": config + ".holds",
                   "FARSHORE_LOOP_HOLD_AFTER": str(options.warm_up),
                   "XDG_STATE_HOME": config + ".state"}
    terminal = Terminal([program, "--config", config], cols=200, rows=50, env=environment)
    try:
        terminal.read_for(options.warm_up)
        pid = terminal.process.pid
        before, began = cpu_seconds(pid), time.monotonic()
        written, most = 0, 0
        end = time.monotonic() + options.seconds
        turn, typed = 0, {}
        while time.monotonic() < end:
            terminal.forget()
            terminal.read_for(1.0)
            written += len(terminal.output)
            most = max(most, proc_status(pid)["RssAnon"])
            if options.keys > 0:
                typed[round((time.monotonic() - terminal.started) * 1000)] = KEYS[turn % options.keys]
                terminal.type(KEYS[turn % options.keys])
            turn += 1
        cpu_share = (cpu_seconds(pid) - before) / (time.monotonic() - began)
        status = proc_status(pid)
        figures = {"rss_anon_kib": status["RssAnon"], "rss_anon_most_kib": most,
                   "rss_kib": status["VmRSS"], "rss_peak_kib": status["VmHWM"],
                   "threads": status["Threads"],
                   "cpu_percent": round(100 * cpu_share, 2),
                   "bytes_per_s": written // options.seconds}
        terminal.process.send_signal(signal.SIGTERM)
        figures["exit_code"] = terminal.wait()
    finally:
        terminal.close()
    with open(config + ".holds", encoding="ascii") as file:
        holds = json.load(file)
    at = holds["later"]["longest_at_ms"]
    nearest = min(typed, key=lambda moment: abs(moment - at), default=None)
    if nearest is not None:
        figures["longest_after_key"] = "%r, %d ms" % (typed[nearest], at - nearest)
    return {**figures, **holds}


def recorded(program, config):
    """What `farshore verify` says of the recording's events."""
    files = glob.glob(config + ".state/farshore/recordings/*.frec")
    done = subprocess.run([program, "verify", *files], capture_output=True, text=True, timeout=90, check=False)
    return next((line.split(None, 1)[1] for line in done.stdout.splitlines() if " events " in line), done.stderr)


def look(program, config):
    """What one look at the same regions counts."""
    done = subprocess.run([program, "--config", config, "status", "--json", "--for", "30s"],
                          capture_output=True, text=True, timeout=90, check=False)
    line = json.loads(done.stdout)
    return {"mirrors": len(line["mirrors"]), "servers": len(line["servers"]),
            "links": len(line["links"]), "overflow": line["overflow"],
            "paces_ms": {row["name"]: row["streams_interval_ms"] for row in line["regions"]}}


def main():
    options = parse()
    program = os.path.join(options.build, "bin", "farshore")
    tools = os.path.join(options.build, "tests", "bench")
    if options.nats_server:
        os.environ["FARSHORE_NATS_SERVER"] = options.nats_server
    beside = Testbed.blank()
    port = free_ports(1)[0]
    say = Say("full size")
    with Lab(program, server_path(), say) as lab:
        beside.launch("beside", "server_name: beside\nlisten: 127.0.0.1:%d\nmax_payload: 64MB\n%s"
                     % (port, ACCOUNTS))
        wait_for_port(port)
        # The lab's own two mirrors belong to the number, and 20,000 streams are the limit.
        count = options.mirrors - 8
        life = str(options.seconds + options.warm_up + 120)
        with subprocess.Popen([os.path.join(tools, "standin"), "nats://127.0.0.1:%d" % port, "sys", "3",
                               str(count), life], stdout=subprocess.PIPE) as fake:
            try:
                fake.stdout.readline()
                config = write_config(lab, port, options.primary)
                figures = {**look(program, config),
                           **measure(program, config, os.path.join(tools, "loop_hold.so"), options),
                           "recorded_events": recorded(program, config)}
            finally:
                fake.kill()
    beside.end()
    for name, value in figures.items():
        print("%-18s %s" % (name, json.dumps(value)))
    if figures["mirrors"] < count or figures["overflow"]["streams"] > 0:
        sys.exit(f"FAIL  the model holds {figures['mirrors']} of {count} mirrors, so the figures are not of that size")
    is_met = all([judge("CPU", figures["cpu_percent"], CPU_PERCENT, "% of a core"),
                  judge("private memory", figures["rss_anon_most_kib"] / 1024, RSS_ANON_KIB / 1024, "MiB"),
                  judge("longest work in one turn of the loop", figures["later"]["longest_cpu_us"] / 1000, HOLD_US / 1000, "ms")])
    sys.exit(1 if options.strict and not is_met else 0)


main()
