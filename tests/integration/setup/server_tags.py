"""The gate's install script adds its tag to a server's configuration only where that keeps the other tags.

Usage: server_tags.py FARSHORE

A real server runs with each configuration. The host is a folder, and STAND_INS replace the programs that need root.
"""
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from checks import check, finish, retry
from manual import SOURCE
from servers import die_with_parent, free_ports, server_path

STAND_INS = {"farshore": "", "chown": "", "sleep": "", "systemctl": 'case $* in *MainPID*) echo "$SERVER_PID" ;; esac'}
TAGS = 'server_tags: ["ssd"]\n'
# Each has whether the script edits it, its files, and the server's own tags.
CONFIGURATIONS = {
    "no tags": (True, {"main": "# server_tags: [old]\nmax_payload: 4096"}, []),
    "an empty list": (True, {"main": "server_tags: []\n"}, []),
    "a list": (True, {"main": 'SERVER_TAGS = [ # where\n  "ssd"\n]\n'}, ["ssd"]),
    "an included list": (True, {"main": 'include "more"\n', "more": TAGS}, ["ssd"]),
    "a similar tag": (True, {"main": 'server_tags: ["farshore:gateway"]\n'}, ["farshore:gateway"]),
    "one tag without a list": (False, {"main": "server_tags: ssd\n"}, ["ssd"]),
    "a list after a path": (False, {"main": 'pid_file: "./pid"; ' + TAGS}, ["ssd"]),
    "a list that a later tag replaces": (False, {"main": "server_tags: [old]\nserver_tags: ssd\n"}, ["ssd"]),
    "an include with a space": (False, {"main": 'include "my tags"\n', "my tags": TAGS}, ["ssd"]),
    "two includes in a line": (False, {"main": 'include "more"; include "last"\n', "more": TAGS, "last": "debug: false\n"}, ["ssd"]),
    "a variable of the service": (False, {"main": "server_name: $ONLY_THE_SERVICE\n" + TAGS}, ["ssd"]),
}


def first_line_of(port):
    with socket.create_connection(("127.0.0.1", port), 5) as connection:
        return connection.makefile().readline()


class Host:
    def __init__(self, root, files):
        self.root, (self.port, self.monitor) = root, free_ports(2)
        for folder in ("bin", "etc", "folder/etc"):
            (root / folder).mkdir(parents=True)
        texts = {**files, "main": f'listen: "127.0.0.1:{self.port}"\nhttp: "127.0.0.1:{self.monitor}"\n'
                                  f'jetstream {{store_dir: "{root}/store"}}\n' + files["main"]}
        self.texts = {root / name: text for name, text in texts.items()}
        for path, text in self.texts.items():
            path.write_text(text)
        for name, script in STAND_INS.items():
            (root / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (root / "bin" / name).chmod(0o700)
        for name in ("etc/gate.yaml", "farshore-watcher.service", "farshore-gate.conf"):
            (root / "folder" / name).touch()
        shutil.copy(SOURCE / "packaging/install/install.sh", root / "folder")
        shutil.copy(SOURCE / "packaging/install/gate.sh", root / "folder/steps.sh")

    def with_server(self, action):
        with subprocess.Popen([server_path(), "-c", self.root / "main"], cwd=self.root, env={"ONLY_THE_SERVICE": "n1"},
                              stderr=subprocess.DEVNULL, preexec_fn=die_with_parent) as server:
            try:
                retry("the server's start", lambda: first_line_of(self.port))
                return action(server)
            finally:
                server.kill()

    def install(self, server):
        env = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "DESTDIR": str(self.root), "SERVER_PID": str(server.pid)}
        return subprocess.run(["sh", self.root / "folder/install.sh"], env=env, capture_output=True, text=True, timeout=60, check=False)

    def tags(self, _server):
        with socket.create_connection(("127.0.0.1", self.monitor), 5) as connection:
            connection.sendall(b"GET /varz HTTP/1.0\r\n\r\n")
            return sorted(json.loads(connection.makefile("rb").read().partition(b"\r\n\r\n")[2]).get("tags", []))


def main():
    for name, (is_edited, files, tags) in CONFIGURATIONS.items():
        with tempfile.TemporaryDirectory() as folder:
            host = Host(pathlib.Path(folder), files)
            done = host.with_server(host.install)
            if is_edited:
                check(f"{name}: the script succeeds", done.returncode == 0, done.stderr)
            else:
                check(f"{name}: the script prints the line", done.returncode == 1 and 'server_tags: ["farshore:gate"]' in done.stderr,
                      done.stderr)
                check(f"{name}: no file changes", all(path.read_text() == text for path, text in host.texts.items()))
            found = host.with_server(host.tags)
            check(f"{name}: the server keeps its tags", found == sorted(tags + ["farshore:gate"] * is_edited), found)
    finish()


if __name__ == "__main__":
    main()
