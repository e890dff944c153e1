#!/usr/bin/env python3
"""lab_symbols.py - keep the lab's kubelet, JWT issuer and fault proxy out of the farshore binary.

Why:   one call from a command into the lab's servers would link all of them in again.
How:   nm lists what these parts of the lab's library define; farshore must have none of it, farshore-lab all.
Usage: lab_symbols.py LIBRARY FARSHORE FARSHORE_LAB [NM]    prints each finding; exit 1 when there is one
"""
import subprocess
import sys

PARTS = ("kubelet.c", "jwt.c", "credentials_operator.c", "certificates.c", "proxy.c", "supervisor.c")


def defined(nm: str, path: str) -> list[tuple[str, str]]:
    """(file or archive member, symbol) for each global definition."""
    listing = subprocess.run([nm, "-gAP", "--defined-only", path], capture_output=True, text=True, check=True).stdout
    return [(place, rest.split()[0]) for place, rest in (line.rsplit(": ", 1) for line in listing.splitlines())]


def check(library: str, farshore: str, farshore_lab: str, nm: str = "nm") -> list[str]:
    members = defined(nm, library)
    in_farshore, in_lab = ({symbol for _, symbol in defined(nm, path)} for path in (farshore, farshore_lab))
    findings = []
    for part in PARTS:
        symbols = {symbol for place, symbol in members if place.endswith(f"[{part}.o]")}
        if not symbols & in_lab:
            findings.append(f"{part}: farshore-lab has none of its symbols; update PARTS in tests/lint/lab_symbols.py")
        findings += [f"{part}: farshore contains {symbol}" for symbol in sorted(symbols & in_farshore)]
    return findings


def main() -> int:
    findings = check(*sys.argv[1:])
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
