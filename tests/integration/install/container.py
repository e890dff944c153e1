"""The image is small and runs without root: the observer by default, and the console as docs/reference/installation.md starts it.

Usage: container.py
With FARSHORE_TEST_SCREENS=FOLDER, the screens are saved there with their colours.
"""
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import tempfile
import urllib.request

import parts
from checks import check, retry
from confined_site import USER, ConfinedSite, Window, journals
from deployment import ORIGINS
from image import SOURCE, Image, Mount, leave_network, main_pid, require, static_folder

ORDERS = {"ORDERS": ORIGINS["ORDERS"]}
ELF_MACHINES = {"amd64": 62, "arm64": 183}


def contents(folder):
    for arch, machine in ELF_MACHINES.items():
        image = Image(folder, arch)
        program = (image.root / "usr/bin/farshore").read_bytes()
        check(f"the {arch} image has that architecture's program", image.arch == arch and program[18] == machine
              and program == (static_folder(arch) / "farshore").read_bytes())
        check(f"it has {image.size_bytes / 1e6:.1f} MB, which is under 30", image.size_bytes < 30e6)
        uid = int(image.config["User"].partition(":")[0])
        check("its user is a number, as runAsNonRoot needs, and not root", uid != 0)
        owned = [str(path.relative_to(image.root)) for path in image.root.rglob("*") if path.stat().st_uid != 0]
        check("that user owns only the state folder", owned == ["var/lib/farshore"] and (image.root / owned[0]).stat().st_uid == uid, owned)
        check("every user can write to /tmp", (image.root / "tmp").stat().st_mode & 0o7777 == 0o1777)
        check("it has a CA bundle", (image.root / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 50)
        check("it has the licences", "OpenSSL" in (image.root / "usr/share/doc/farshore/LICENSES.txt").read_text())
        sbom = json.loads((image.root / "usr/share/doc/farshore/sbom.cdx.json").read_text())
        (version,) = [component["version"] for component in sbom["components"] if component["name"] == "openssl"]
        listed = subprocess.check_output(["dpkg-query", "--admindir", admin_folder(image, folder), "--show", "--showformat",
                                          "${Version}", "openssl"], text=True)
        check("its package database has the linked OpenSSL", listed == version, listed)


def admin_folder(image, folder):
    """dpkg reads one file, where scanners also read the files of status.d."""
    admin = pathlib.Path(tempfile.mkdtemp(dir=folder))
    (admin / "status").write_text("\n".join(path.read_text() for path in (image.root / "var/lib/dpkg/status.d").iterdir()))
    return admin


def get(path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:9464{path}", timeout=5) as reply:
        return reply.read().decode()


def observer(folder):
    """The image's own command and user, on a read-only root."""
    image = Image(folder)

    def command(site, words):
        return image.command(None if words == ["observe"] else words, mounts=site.mounts)

    with ConfinedSite(command, image.config["User"], origins=ORDERS) as site:
        site.wait_until_saved()
        check("/healthz responds", retry("/healthz", lambda: get("/healthz")))
        retry("the mirror in /metrics", lambda: "ORDERS_MIRROR" in get("/metrics"))
        pid = main_pid(site.observer)
        check("the observer is not root", "Uid:\t10001" in pathlib.Path(f"/proc/{pid}/status").read_text())
        os.kill(pid, signal.SIGTERM)
        check("as pid 1, it ends on SIGTERM", site.observer.wait(60) == 0, site.observer.returncode)
        (recording,) = site.state.glob("recordings/*.frec")
        done = site.farshore("verify", f"/var/lib/farshore/recordings/{recording.name}")
        check("its recording is intact", done.returncode == 0, done)


def manuals_command(image, site):
    """The manual's `docker run -it`, for the user ana. Docker sets TERM to xterm, and no locale."""
    line = re.search(r"^docker run -it (.*?)\n```", (SOURCE / "docs/reference/installation.md").read_text(), re.MULTILINE | re.DOTALL)[1]
    words = iter(shlex.split(line.replace("\\\n", "").replace("$(id -u):$(id -g)", USER)))
    sources = {"~/.config/farshore": site.etc, "~/.local/state/farshore": site.state}
    mounts, env, user = [site.hosts, Mount("/dev/pts", "/dev/pts", True)], {"TERM": "xterm"}, None
    while (word := next(words)).startswith("-"):
        if word == "-v":
            source, target, *mode = next(words).split(":")
            mounts.append(Mount(sources[source], target, mode != ["ro"]))
        elif word == "-e":
            name = next(words)
            env[name] = {"USER": "ana"}[name]
        elif word == "--user":
            user = next(words)
        else:
            assert word == "--rm", f"the test does not know {word}"
    return image.command(list(words), mounts=mounts, env=env, user=user, is_read_only=False)


def console(folder):
    """A user who is not in the image's passwd arms the console, and fails over."""
    require("tmux")
    image = Image(folder)
    with ConfinedSite(lambda site, words: image.command(words, mounts=site.mounts, user=USER), origins=ORDERS) as site:
        site.publish("orders.old", range(10), "east")
        site.wait_until_mirrored()
        site.wait_until_saved()
        with Window(site.dir, "container", manuals_command(image, site)) as window:
            window.check_drawing("regions are OK for 00:(0[6-9]|[1-5])")  # enough samples to know the loss
            site.lose("east")
            window.wait(r"NEXT +\[n\] fail over")
            window.press("n")
            window.wait("ARM this console")
            window.submit("INC-1")
            window.wait("type the phrase first")
            window.submit(window.wait(r"Type +(failover [^│]*\S) +│")[1])
            check("the failover is DONE", window.wait(r"(?i:failover).*\b(DONE|STOPPED|REFUSED)\b", 120)[1] == "DONE")
        check("ORDERS is whole in west", site.region_of("ORDERS") == "west" and len(site.payloads("ORDERS")) == 10)
        journal = journals(site.state)[-1]
        check("the mounted folder has the journal, which names the user", journal[0]["operator"] == "ana"
              and journal[-1]["result"] == "DONE", (journal[0], journal[-1]))


def main():
    chosen = parts.select([contents, observer, console])
    leave_network()
    for part in chosen:
        with tempfile.TemporaryDirectory(prefix="farshore-image-") as folder:
            part(folder)


if __name__ == "__main__":
    main()
