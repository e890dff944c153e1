#!/usr/bin/env python3
"""calls.py - hold function calls to the order of the folders.

Why:   a shared header hides from layers.py which folder really calls which.
How:   nm lists what each object file of the build defines and uses.
Rules: only functions count within a module, so that a list may name descriptors that are defined above it.
Usage: calls.py ROOT BUILD [NM]    prints each finding; exit 1 when there is one
"""
import json
import pathlib
import re
import subprocess
import sys

import layers


def objects(root: pathlib.Path, build: pathlib.Path) -> dict[str, pathlib.Path]:
    """The sources below src/, by the path of their object file."""
    found = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        source = pathlib.Path(entry["file"])
        if source.is_relative_to(root / "src"):
            output = re.findall(r" -o (\S+)", entry["command"])[0]
            found[str(pathlib.Path(entry["directory"]) / output)] = source.relative_to(root)
    return found


def check(root: pathlib.Path, build: pathlib.Path, nm: str) -> list[str]:
    sources = objects(root.resolve(), build.resolve())
    listing = subprocess.run([nm, "-gAP", *sources], capture_output=True, text=True, check=True).stdout
    defined, used = {}, []
    for line in listing.splitlines():
        path, rest = line.split(": ")
        symbol, kind = rest.split()[:2]
        folder = sources[path].parent.relative_to("src").as_posix()
        if kind == "U":
            used.append((sources[path], folder, symbol))
        else:
            defined[symbol] = (folder, kind == "T")
    findings = []
    for source, folder, symbol in used:
        home, is_function = defined.get(symbol, (folder, False))
        module, other = folder.split("/")[0], home.split("/")[0]
        if (is_function and layers.points_up(folder, home)) if module == other else other not in layers.MODULES[module]:
            findings.append(f"{source}: {folder} may not use {symbol} of {home}")
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3] if sys.argv[3:] else "nm")
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
