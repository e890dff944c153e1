"""The tests' Go programs, built once for each state of their sources and kept in the user's cache."""
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys


def build(folder):
    """The path of the program that the Go module in this folder builds. Ends the test as skipped if that needs a missing go."""
    sources = sorted(path for path in pathlib.Path(folder).iterdir() if path.suffix in (".go", ".mod", ".sum"))
    digest = hashlib.sha256(b"\0".join(path.read_bytes() for path in sources)).hexdigest()[:16]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "farshore", "go-programs")
    cache.mkdir(parents=True, exist_ok=True)
    program = cache / f"{pathlib.Path(folder).name}-{digest}"
    with open(f"{program}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists():
            if not shutil.which("go"):
                print("no go to build the nats.go applications: skipped")
                sys.exit(77)
            subprocess.run(["go", "build", "-buildvcs=false", "-o", f"{program}.new", "."], cwd=folder,
                           env={**os.environ, "CGO_ENABLED": "0"}, check=True)
            os.replace(f"{program}.new", program)
    return str(program)
