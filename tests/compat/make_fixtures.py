#!/usr/bin/env python3
"""Make the fixtures in tests/fixtures/0.1.0 with the released program (commit c30a725).

Usage: make_fixtures.py SOURCE FARSHORE NATS_SERVER
    SOURCE is a checkout of the release and FARSHORE the program built from it. Needs scripts/dns-servers and takes some minutes.

The fixtures record what was released, so never make them again to let a test pass. every-key.yaml is an input of this script.
"""
import os
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

from lab_scenario import Scenario
from released import FIXTURES, output_of

HOST = "ops-1"  # journals, recordings and the bucket store the host name
WORK = Path("/tmp/farshore-compat")


def copy_files(source, saved):
    for name in ("failover.frec", "stopped-run.journal", "finished-run.journal"):
        shutil.copyfile(saved / name, FIXTURES / name)
    shutil.copytree(saved / "bucket", FIXTURES / "bucket", dirs_exist_ok=True)
    for name in ("themes/default.theme", "themes/mono.theme", "keymaps/default.keys"):
        shutil.copyfile(source / name, FIXTURES / Path(name).name)


def write_config(farshore):
    shutil.copyfile(FIXTURES / "every-key.yaml", WORK / "every-key.yaml")
    (WORK / "every-key.yaml").chmod(0o600)
    shown = output_of(farshore, "--config", "every-key.yaml", "config", "show", cwd=WORK)
    keys = re.findall(r"^ +(\w+)  ", output_of(farshore, "config", "--help").partition("Keys of the file:")[2], re.MULTILINE)
    if unused := {key for key in keys if f"{key}:" not in (WORK / "every-key.yaml").read_text()}:
        sys.exit(f"every-key.yaml lacks {unused}")
    (FIXTURES / "every-key.shown.yaml").write_text(shown)


def write_bucket_model(source):
    """Build print_bucket.c against the released sources, and save what it prints."""
    program = WORK / "print_bucket"
    sources = [*source.glob("src/base/*.c"), *source.glob("src/core/*.c"), source / "src/feeds" / "state_value.c"]
    subprocess.run(["cc", "-D_GNU_SOURCE", f"-I{source}/include", f"-I{source}/src/feeds", "-o", program,
                    Path(__file__).with_name("print_bucket.c"), *sources], check=True)
    (FIXTURES / "bucket-model.jsonl").write_text(output_of(program, *sorted((FIXTURES / "bucket").iterdir())))


def write_exports(farshore):
    (FIXTURES / "failover.json").write_text(output_of(farshore, "export", FIXTURES / "failover.frec", "--format", "json"))
    (FIXTURES / "failover.csv").write_text(output_of(farshore, "export", FIXTURES / "failover.frec", "--format", "csv", "--every", "60s"))


def write_fixtures(source, farshore, saved):
    copy_files(source, saved)
    write_config(farshore)
    write_bucket_model(source)
    write_exports(farshore)


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    if socket.gethostname() != HOST:
        namespace = ["unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-"]
        os.execvp(namespace[0], [*namespace, sys.executable, *sys.argv])
    source, farshore, nats_server = (Path(argument).resolve() for argument in sys.argv[1:])
    WORK.mkdir()
    scenario = Scenario(farshore, WORK)
    scenario.play(nats_server)
    write_fixtures(source, farshore, scenario.saved)
    shutil.rmtree(WORK)


if __name__ == "__main__":
    main()
