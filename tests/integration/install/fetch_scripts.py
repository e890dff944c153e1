"""The scripts that fetch the toolchain, Go, nats-server and Kubernetes, on a PATH with stand-ins for the installers. No network is used.

Usage: fetch_scripts.py
"""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "scripts"
TOOLS = "awk bash chmod cp dirname find flock ln mkdir mktemp mv readlink rm sed sort tail timeout touch tr uname".split()
KUBERNETES = "etcd kube-apiserver kube-controller-manager kube-scheduler kubectl helm"
PINNED = re.search(r"pinned=\((.*)\)", (SCRIPTS / "servers").read_text())[1].split()
GO_VERSION = re.search(r"readonly version=(.*)", (SCRIPTS / "fetch/go").read_text())[1]
# A Go whose proxy lists one release after the pinned ones, and whose nats-server prints the version that was asked for.
GO = f"""
case $1 in
env) echo go{GO_VERSION}.3 ;;
version) echo "go version go{GO_VERSION}.3" ;;
list) test "$3" != -versions || echo "module v{PINNED[-1]} v2.99.1" ;;
install)
    mkdir -p "$GOBIN"
    printf '#!/bin/sh\\necho nats-server: %s\\n' "${{2##*@}}" >"$GOBIN/nats-server"
    chmod +x "$GOBIN/nats-server" ;;
esac
"""


class Scripts(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="farshore-fetch-")))
        for tool in TOOLS:
            (self.folder / tool).symlink_to(shutil.which(tool))

    def write_program(self, name, script):
        (self.folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / name).chmod(0o755)
        return self.folder / name

    def write_conda(self, programs, target):
        self.write_program("conda", f'echo "$@" >>{self.folder}/arguments; mkdir -p "$5/bin"\n'
                                    f'for name in {programs}; do ln -s {target} "$5/bin/$name"; done')

    def run_script(self, name, *words):
        return subprocess.run([SCRIPTS / name, *words], env={"PATH": str(self.folder), "XDG_CACHE_HOME": str(self.folder)},
                              capture_output=True, text=True, timeout=60)

    def assert_unavailable(self, done, advice):
        self.assertEqual((done.returncode, done.stdout, len(done.stderr.splitlines())), (3, "", 1), done.stderr)
        self.assertIn(advice, done.stderr)

    def test_a_recent_go_on_the_path_is_used(self):
        self.write_program("go", GO)
        self.assertEqual(self.run_script("fetch/go", "version").stdout, f"go version go{GO_VERSION}.3\n")

    def test_an_old_go_is_replaced_once_by_that_of_conda_forge(self):
        self.write_program("go", "echo go1.19.8")
        self.write_conda("go", self.write_program("new-go", GO))
        for _ in range(2):
            self.assertEqual(self.run_script("fetch/go", "version").stdout, f"go version go{GO_VERSION}.3\n")
        [arguments] = (self.folder / "arguments").read_text().splitlines()
        self.assertIn(f"--override-channels --channel conda-forge go-nocgo={GO_VERSION}", arguments)

    def test_a_server_that_cannot_be_built_says_what_to_install(self):
        self.assert_unavailable(self.run_script("servers", "2.15"), f"install Go {GO_VERSION} or later")

    def test_a_version_is_its_pinned_release_and_newest_finds_a_later_one(self):
        self.write_program("go", GO)
        for wanted, version in (("lab", PINNED[-1]), *((pin.rpartition(".")[0], pin) for pin in PINNED), ("newest", "2.99.1"),
                                ("2.99", "2.99.1")):
            done = self.run_script("servers", wanted)
            self.assertEqual(done.stdout, f"{self.folder}/farshore/servers/nats-server-{version}\n", done.stderr)

    def test_kubernetes_is_unavailable_without_a_working_installer(self):
        self.assert_unavailable(self.run_script("kubernetes"), "install micromamba")
        self.write_program("conda", "exit 1")
        self.assert_unavailable(self.run_script("kubernetes"), "conda failed")

    def test_kubernetes_is_installed_again_if_it_did_not_run(self):
        self.write_conda(KUBERNETES, shutil.which("false"))
        self.assert_unavailable(self.run_script("kubernetes"), "etcd does not run")
        self.write_conda(KUBERNETES, shutil.which("true"))
        self.assertEqual(self.run_script("kubernetes").returncode, 0)
        (self.folder / "conda").unlink()
        self.assertEqual(self.run_script("kubernetes").stdout, f"{self.folder}/farshore/kubernetes/current/bin\n")

    def write_toolchain(self, cc="16", cmake="4.4.0", python="3.15.0"):
        self.write_program("cc", f'test "$1" = -dumpversion && echo {cc.split()[-1]} || echo {cc}')
        self.write_program("cmake", f"echo cmake version {cmake}")
        self.write_program("python3", f"echo Python {python}")

    def test_each_old_or_missing_tool_is_named_in_one_message(self):
        self.write_program("apt-get", "exit 1")
        self.write_program("dpkg-query", "echo installed")
        self.assert_unavailable(self.run_script("deps"), "lacks GCC 16 (as cc, or in CC), CMake 4.4, Python 3.15. To use")
        for old, text in (({"cc": "15.2.0"}, "GCC 16 (as cc, or in CC)"), ({"cc": "clang 21.1.0"}, "clang 22"),
                          ({"cmake": "3.25.1"}, "CMake 4.4"), ({"python": "3.9.2"}, "Python 3.15")):
            self.write_toolchain(**old)
            self.assert_unavailable(self.run_script("deps"), f"lacks {text}. To use")
        for recent in ({}, {"cc": "clang 22.1.8"}, {"cc": "17", "cmake": "4.10.0", "python": "3.16.0"}):
            self.write_toolchain(**recent)
            done = self.run_script("deps")
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_the_toolchain_is_unavailable_without_a_working_installer(self):
        self.assert_unavailable(self.run_script("fetch/toolchain"), "install micromamba")

    def test_a_system_without_apt_gets_the_list_and_may_build(self):
        self.write_toolchain()
        done = self.run_script("deps", "build")
        self.assertEqual(done.returncode, 0)
        self.assertIn("libnats-dev", done.stderr)
        self.assertEqual(self.run_script("deps", "--check", "build").returncode, 3)


if __name__ == "__main__":
    unittest.main()
