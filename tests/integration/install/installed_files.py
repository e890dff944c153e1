"""`cmake --install` into another prefix installs every shipped file, and the program there finds its data.

Usage: installed_files.py CMAKE BUILD_DIR
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

SHIPPED = (
    "bin/farshore",
    "bin/farshore-lab",
    "lib/systemd/system/farshore-observe.service",
    "lib/systemd/system/farshore-rehearse.service",
    "lib/systemd/system/farshore-rehearse.timer",
    "lib/systemd/system/farshore-wall@.service",
    "lib/sysusers.d/farshore.conf",
    "share/bash-completion/completions/farshore",
    "share/doc/farshore/docs/on-call/runbook.md",
    "share/farshore/examples/dns/farshore_exec.py",
    "share/farshore/farshore.schema.json",
    "share/farshore/grafana/farshore.json",
    "share/farshore/helm/farshore-observer/templates/observer.yaml",
    "share/farshore/keymaps/vim.keys",
    "share/farshore/prometheus/farshore.rules.yml",
    "share/farshore/scripts/dns-servers",
    "share/farshore/scripts/fetch/conda-forge",
    "share/farshore/scripts/fetch/go",
    "share/farshore/scripts/kubernetes",
    "share/farshore/scripts/servers",
    "share/farshore/themes/dark.theme",
    "share/fish/vendor_completions.d/farshore.fish",
    "share/man/man1/farshore.1",
    "share/man/man5/farshore.yaml.5",
)


def check_installation(prefix: pathlib.Path, zsh_folder: str = "site-functions") -> None:
    """Every shipped file is below the prefix. The packages compress the man pages."""
    names = (*SHIPPED, f"share/zsh/{zsh_folder}/_farshore")
    missing = [name for name in names if not (prefix / name).is_file() and not (prefix / f"{name}.gz").is_file()]
    assert not missing, f"{prefix} lacks {missing}"


def check_relocated(prefix: pathlib.Path) -> None:
    """The program reads the themes of its own prefix, and prints the unit that is installed there."""
    def farshore(*args: str) -> str:
        env = {**os.environ, "XDG_CONFIG_HOME": str(prefix / "no-config")}
        return subprocess.check_output([prefix / "bin/farshore", *args], env=env, text=True, timeout=60)

    themes = prefix / "share/farshore/themes"
    shutil.copy(themes / "dark.theme", themes / "only-in-this-prefix.theme")
    assert "only-in-this-prefix" in farshore("theme", "list")
    before, after = (prefix / "lib/systemd/system/farshore-observe.service").read_text().split("ExecStart=farshore")
    before = before.replace("Documentation=man:farshore(1)\n", "")
    printed = farshore("setup", "unit")
    assert f"{before}ExecStart=/" in printed and printed.endswith(f"/farshore{after}"), printed


def check_no_builder_path(prefix: pathlib.Path, *folders: pathlib.Path) -> None:
    for program in (prefix / "bin").iterdir():
        found = [str(folder) for folder in folders if f"{folder}/".encode() in program.read_bytes()]
        assert not found, f"{program.name} contains {found}"


def main() -> None:
    cmake, build = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="farshore-install-") as prefix:
        subprocess.run([cmake, "--install", build, "--prefix", prefix, "--strip"], check=True, stdout=subprocess.DEVNULL)
        check_installation(pathlib.Path(prefix))
        check_relocated(pathlib.Path(prefix))
        check_no_builder_path(pathlib.Path(prefix), pathlib.Path(__file__).resolve().parents[3], pathlib.Path(build))


if __name__ == "__main__":
    main()
