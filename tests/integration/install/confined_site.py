"""What the tests of the static program and of the image share: a deployment that has host names, and a terminal."""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "keep_names"))

from approval_console import Console  # noqa: E402
from checks import check  # noqa: E402
from deployment import ACCOUNT, Deployment  # noqa: E402
from image import Mount  # noqa: E402
from operator_mode import Certificates  # noqa: E402
from servers import die_with_parent  # noqa: E402

UID = 501  # the first user on macOS
USER = f"{UID}:20"
NAMES = "IP:127.0.0.1,DNS:*.corp.test"


def give(path, user):
    subprocess.run(["chown", "-R", user, path], check=True)


def journals(state):
    """The lines of each journal in farshore's state folder, oldest first."""
    return [[json.loads(line) for line in path.read_text().splitlines()] for path in sorted(state.glob("runs/*.jsonl"))]


class ConfinedSite(Deployment):
    """farshore sees only .etc as /etc/farshore, .state as /var/lib/farshore, and .hosts. Its URLs have host names.

    command(site, words) returns the command that runs it so.
    """

    def __init__(self, command, user=USER, **options):
        self.command, self.user, self.has_names = command, user, False
        super().__init__(None, **options)

    def server_config(self, region, name):
        if not self.has_names:
            self.tls, self.has_names = Certificates(self.dir, NAMES), True
        return super().server_config(region, name)

    def adapt_settings(self, settings):
        self.etc, self.state, hosts = (pathlib.Path(self.dir, name) for name in ("etc", "state", "hosts"))
        for folder in (self.etc, self.state):
            folder.mkdir(0o700)
        hosts.write_text("".join(f"127.0.0.1 {region}.corp.test\n" for region in self.regions))
        hosts.chmod(0o644)
        self.hosts = Mount(hosts, "/etc/hosts")
        self.mounts = [Mount(self.etc, "/etc/farshore"), Mount(self.state, "/var/lib/farshore", True), self.hosts]
        for region in settings["regions"]:
            region["nats"]["urls"] = [url.replace("127.0.0.1", region["name"] + ".corp.test") for url in region["nats"]["urls"]]
        text = json.dumps(settings)
        for name, path in (("ca.pem", self.ca), ("sys.creds", self.accounts["SYS"].creds), ("app.creds", self.accounts[ACCOUNT].creds)):
            shutil.copy(path, self.etc / name)
            text = text.replace(path, name)
        (self.etc / "farshore.yaml").write_text(text)
        for folder in (self.etc, self.state):
            give(folder, self.user)
        return settings

    def farshore(self, *words, env=None):
        return subprocess.run(self.command(self, words), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900, check=False)

    def start_observer(self, config=None):
        self.observer = self.start_in_background(self.command(self, ["observe"]))

    def start_in_background(self, command):
        self.children.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent))
        return self.children[-1]


class Window(Console):
    """A command in a tmux server of its own. The terminal belongs to the user, and the exit code appears on the screen."""

    def __init__(self, folder, name, command, user=USER):
        self.name, self.socket, self.env = name, f"{folder}/{name}.tmux", {**os.environ, "LC_ALL": "C.UTF-8"}
        script = f'chown {user} "$(tty)"; {shlex.join(command)}; echo "exit code $?"; read -r _'
        self.tmux("-u", "-f", os.devnull, "new-session", "-d", "-x", "120", "-y", "36", "sh", "-c", script,
                  ";", "set", "-g", "status", "off")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tmux("kill-server")

    def check_drawing(self, text):
        """tmux shows the line drawing set of VT100 as letters, so these characters prove UTF-8."""
        self.wait(text)
        screen = self.tmux("capture-pane", "-e", "-p")
        self.save("main")
        check(f"{self.name}: the console draws lines in UTF-8", "───" in screen, screen)
        colours = set(re.findall(r"\x1b\[(?:\d+;)*?([349][1-6]|[34]8;5;\d+)m", screen))
        check(f"{self.name}: it has several colours", len(colours) > 1, screen)
