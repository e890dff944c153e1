"""The static programs can be built again from their SBOM: a copy of the source with an empty cache gives the same bytes.

Usage: rebuild.py
"""
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile

from checks import check
from image import NATIVE, SOURCE, static_folder

FILES = ("farshore", "farshore-lab", "LICENSES.txt", "sbom.cdx.json")


def checksum(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


def main():
    first = static_folder()
    with tempfile.TemporaryDirectory(prefix="farshore-rebuild-") as folder:
        copy = pathlib.Path(folder, "another/source")
        shutil.copytree(SOURCE, copy, ignore=lambda parent, _: [".git", "build"] if parent == str(SOURCE) else [])
        env = {**os.environ, "XDG_CACHE_HOME": f"{folder}/cache", "TZ": "Asia/Tokyo"}
        printed = subprocess.check_output([copy / "scripts/static", NATIVE, "--versions", first / "sbom.cdx.json"], env=env, text=True)
        second = pathlib.Path(printed.splitlines()[-1])
        for name in FILES:
            check(f"both builds of {name} have the SHA-256 {checksum(first / name)}", checksum(first / name) == checksum(second / name))
        for name in FILES:
            check(f"{name} has no path of its builder", folder.encode() not in (second / name).read_bytes())


if __name__ == "__main__":
    main()
