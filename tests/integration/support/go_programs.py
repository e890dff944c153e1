"""The tests' Go programs, built once for each state of their sources and kept in the user's cache.

As a script it builds them all, so that no compiler runs inside a lab.
"""
import fcntl
import hashlib
import os
import pathlib
import subprocess

GO = pathlib.Path(__file__).resolve().parents[3] / "scripts/fetch/go"


def build(folder):
    """The path of the program that the Go module in this folder builds."""
    sources = sorted(path for path in pathlib.Path(folder).iterdir() if path.suffix in (".go", ".mod", ".sum"))
    digest = hashlib.sha256(b"\0".join(path.read_bytes() for path in sources)).hexdigest()[:16]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "farshore", "go-programs")
    cache.mkdir(parents=True, exist_ok=True)
    program = cache / f"{pathlib.Path(folder).name}-{digest}"
    with open(f"{program}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists():
            subprocess.run([GO, "build", "-o", f"{program}.new", "."], cwd=folder, check=True)
            os.replace(f"{program}.new", program)
    return str(program)


if __name__ == "__main__":
    for module in sorted(pathlib.Path(__file__).resolve().parents[1].glob("**/go.mod")):
        if module.parent.name != "framework_pods":  # scripts/fetch/frameworks builds it, and only for --extended
            print(build(module.parent))
