"""farshore installs and passes a drill on a bare Debian system, from its package, as static files, and from a clone that is then removed.

The package is built from the working tree, and the clones are of the last commit.
"""
import itertools
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import parts
from debian_root import Root, bare_root, why_unavailable
from image import NATIVE
from installed_files import check_installation, check_relocated

SOURCE = pathlib.Path(__file__).resolve().parents[3]


def build_packages(*options: str) -> list[pathlib.Path]:
    """The files that scripts/package prints, without SHA256SUMS, which must list exactly these, with the right sums."""
    *files, sums = map(pathlib.Path, subprocess.check_output([SOURCE / "scripts/package", *options], text=True).splitlines())
    checked = subprocess.check_output(["sha256sum", "--check", "--strict", sums], cwd=sums.parent, text=True)
    assert [line.rpartition(": ")[0] for line in checked.splitlines()] == [file.name for file in files], checked
    return files


def check_drill(root: Root) -> None:
    done = root.as_user("farshore drill region-loss")
    assert done.returncode == 0, f"the drill exited with {done.returncode}"


def install_server(root: Root, suite: str) -> None:
    """Debian 13's nats-server 2.10 drops messages in some moves, which rightly fails the drill, so a newer one stands in."""
    if suite == "bookworm":
        root.install("nats-server")
    else:
        server = subprocess.check_output([SOURCE / "scripts/servers", "2.15"], text=True).strip()
        shutil.copy(server, root.path / "usr/sbin/nats-server")


def check_advice_without_a_server(root: Root) -> None:
    """Both commands say how to get a server, in a way that works for both."""
    for command, code in (("lab up", 1), ("drill region-loss", 3)):
        done = root.as_user(f"farshore {command}")
        assert done.returncode == code, f"{command} exited with {done.returncode}"
        assert "nats-io/nats-server/releases" in done.stdout and "FARSHORE_NATS_SERVER" in done.stdout
        done = root.as_user(f"FARSHORE_NATS_SERVER=/missing/server farshore {command}")
        assert "/missing/server: no such program" in done.stdout


def check_services(root: Root) -> None:
    """With systemd present, the package creates the users, and its units are valid and sandboxed."""
    root.install("systemd")
    root.install("--reinstall /farshore_*.deb")
    root.as_root("id farshore; id farshore-wall")
    for unit in ("farshore-observe.service", "farshore-wall@tty1.service"):
        done = root.as_user(f"systemd-analyze verify --man=no {unit}")
        assert done.returncode == 0 and not done.stdout, f"systemd-analyze does not accept {unit}"
        done = root.as_user(f"systemd-analyze security --offline=true --threshold=20 {unit}")
        assert done.returncode == 0, f"the exposure level of {unit} is above 2.0"


def packages() -> None:
    deb, tarball = build_packages("--debian", "-DFS_WERROR=ON")
    subprocess.run(["lintian", "--allow-root", "--fail-on", "error", deb], check=True)
    with tempfile.TemporaryDirectory(prefix="farshore-tarball-") as prefix:
        subprocess.run(["tar", "-xf", tarball, "-C", prefix, "--strip-components=1"], check=True)
        check_installation(pathlib.Path(prefix))
        check_relocated(pathlib.Path(prefix))
    with bare_root("bookworm") as root:
        shutil.copy(deb, root.path)
        root.install("/farshore_*.deb")
        check_installation(root.path / "usr", zsh_folder="vendor-completions")
        check_advice_without_a_server(root)
        root.install("/farshore_*.deb nats-server")
        check_drill(root)
        check_services(root)
        root.as_root("apt-get -qq purge farshore; test ! -e /usr/share/farshore")


def static_files() -> None:
    """Copied beside each other, the two static programs pass a drill on a system that has none of their libraries."""
    files = build_packages()
    with bare_root("trixie") as root:
        for arch, program in itertools.product(("amd64", "arm64"), ("farshore", "farshore-lab")):
            (file,) = [file for file in files if re.fullmatch(rf"{program}-[\d.]+-linux-{arch}", file.name)]
            assert (file.parent / f"image/{arch}.tar").is_file(), f"the image's context lacks {arch}"
            assert any(other.name.endswith(f"-{arch}.cdx.json") for other in files), f"there is no SBOM for {arch}"
            if arch == NATIVE:
                shutil.copy(file, root.path / "usr/local/bin" / program)
        assert "LICENSES.txt" in [file.name for file in files], files
        install_server(root, "trixie")
        check_drill(root)


def copy_toolchain(root: Root) -> pathlib.Path:
    """The folder for the root's PATH. It is fetched outside, because the root knows only this machine's Debian mirror."""
    programs = pathlib.Path(subprocess.check_output([SOURCE / "scripts/fetch/toolchain"], text=True).strip())
    shutil.copytree(programs.parent, root.path / programs.parent.relative_to("/"), symlinks=True)
    return programs


def install_from_clone(suite: str) -> None:
    with bare_root(suite) as root:
        subprocess.run(["git", "clone", "--quiet", "--depth=1", SOURCE.as_uri(), root.path / "src"], check=True)
        root.install("ccache")
        install_server(root, suite)
        root.as_root(f"""cd /src
            PATH={shlex.quote(str(copy_toolchain(root)))}:$PATH
            scripts/deps build
            cmake --preset release -DFS_TESTS=OFF -DFS_WERROR=ON -DCMAKE_C_COMPILER_LAUNCHER=ccache
            cmake --build --preset release --parallel "$(nproc)" -- -k 0
            cmake --install build/release""")
        shutil.rmtree(root.path / "src")
        check_installation(root.path / "usr/local")
        assert root.as_user("farshore --version; /usr/sbin/nats-server --version").returncode == 0
        check_drill(root)


def clone_debian_12() -> None:
    install_from_clone("bookworm")


def clone_debian_13() -> None:
    install_from_clone("trixie")


def main() -> None:
    chosen = parts.select([packages, static_files, clone_debian_12, clone_debian_13])
    if reason := why_unavailable():
        print(f"skip: {reason}")
        sys.exit(77)
    subprocess.run([SOURCE / "scripts/deps", "full"], check=True)
    for part in chosen:
        part()


if __name__ == "__main__":
    main()
