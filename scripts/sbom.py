#!/usr/bin/env python3
"""Write and read the SBOM of the static programs, in CycloneDX 1.5.

A *list* has one line for each part that is linked in: `KIND NAME VERSION [SHA256]`. KIND is `source` for a Debian source
package, whose SHA256 is that of its .dsc file, and `tool` for an installed package that adds code of its own, such as libgcc.
"""

import argparse
import dataclasses
import json
import pathlib
import re
import sys
import urllib.parse
from collections.abc import Iterable
from typing import Any

DEBIAN_RELEASE = 13  # of the source packages; scripts/static-libraries calls it by its code name
# These values become arguments and file names in the script that builds the libraries.
PATTERNS = {"kind": r"source|tool", "name": r"[a-z0-9][a-z0-9+.-]+", "version": r"[0-9][A-Za-z0-9.+~:-]*", "sha256": r"([0-9a-f]{64})?"}


@dataclasses.dataclass(frozen=True)
class Part:
    kind: str
    name: str
    version: str
    sha256: str = ""

    def __post_init__(self) -> None:
        for field, pattern in PATTERNS.items():
            value = getattr(self, field)
            if not isinstance(value, str) or not re.fullmatch(pattern, value):
                raise ValueError(f"the component {self.name!r} has the invalid {field} {value!r}")
        if self.kind == "source" and not self.sha256:
            raise ValueError(f"the component {self.name!r} has no SHA-256")


def component_of(part: Part) -> dict[str, Any]:
    component: dict[str, Any] = {"type": "library", "bom-ref": part.name, "name": part.name, "version": part.version,
                                 "properties": [{"name": "farshore:kind", "value": part.kind}]}
    url = f"pkg:deb/debian/{urllib.parse.quote(part.name)}@{urllib.parse.quote(part.version)}"
    if part.kind == "tool":
        return {**component, "purl": url}
    url += f"?arch=source&distro=debian-{DEBIAN_RELEASE}"
    return {**component, "purl": url, "hashes": [{"alg": "SHA-256", "content": part.sha256}]}


def part_of(component: dict[str, Any]) -> Part:
    properties = {entry["name"]: entry["value"] for entry in component["properties"]}
    hashes = {entry["alg"]: entry["content"] for entry in component.get("hashes", [])}
    return Part(properties["farshore:kind"], component["name"], component["version"], hashes.get("SHA-256", ""))


def document_of(parts: list[Part], version: str, architecture: str) -> dict[str, Any]:
    """It has no time and no serial number, so that the same build gives the same file."""
    program = {"type": "application", "bom-ref": "farshore", "name": "farshore", "version": version,
               "licenses": [{"license": {"id": "Apache-2.0"}}], "properties": [{"name": "farshore:architecture", "value": architecture}]}
    # Scanners take the distribution, and with it the list of security fixes, from this component.
    system = {"type": "operating-system", "bom-ref": "debian", "name": "debian", "version": str(DEBIAN_RELEASE)}
    return {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": program},
            "components": [system, *map(component_of, parts)],
            "dependencies": [{"ref": "farshore", "dependsOn": [part.name for part in parts]}]}


def parts_in(data: bytes) -> list[Part]:
    """Raises ValueError, with the reason, for anything that is not an SBOM of this script."""
    try:
        parts = [part_of(component) for component in json.loads(data)["components"] if component["type"] == "library"]
    except KeyError as error:
        raise ValueError(f"the member {error} is missing") from error
    except (TypeError, AttributeError, RecursionError) as error:
        raise ValueError("a member has the wrong type") from error
    names = [part.name for part in parts]
    if twice := [name for name in names if names.count(name) > 1]:
        raise ValueError(f"the component {twice[0]!r} is listed twice")
    if not parts:
        raise ValueError("no library is listed")
    return parts


def read_sbom(path: pathlib.Path) -> list[Part]:
    try:
        return parts_in(path.read_bytes())
    except (OSError, ValueError) as error:
        print(f"{path}: {error}. Expected the file farshore-VERSION-linux-ARCH.cdx.json of a release, unchanged.", file=sys.stderr)
        sys.exit(65)


def write_package_database(parts: Iterable[Part], architecture: str, root: pathlib.Path) -> None:
    """Scanners of container images read these files, which distroless images have too."""
    folder = root / "var/lib/dpkg/status.d"
    folder.mkdir(parents=True, exist_ok=True)
    for part in parts:
        if part.kind == "source":
            (folder / part.name).write_text(f"Package: {part.name}\nStatus: install ok installed\nArchitecture: {architecture}\n"
                                            f"Source: {part.name}\nVersion: {part.version}\nMaintainer: Debian\n"
                                            "Description: linked into /usr/bin/farshore\n")
    (root / "etc").mkdir(exist_ok=True)
    (root / "etc/debian_version").write_text(f"{DEBIAN_RELEASE}.0\n")
    (root / "etc/os-release").write_text(f'PRETTY_NAME="farshore, with libraries of Debian {DEBIAN_RELEASE}"\nNAME="Debian GNU/Linux"\n'
                                         f'ID=debian\nVERSION_ID="{DEBIAN_RELEASE}"\n')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    write = commands.add_parser("write", help="print the SBOM of the list on standard input")
    write.add_argument("version")
    write.add_argument("architecture")
    commands.add_parser("list", help="print the list of an SBOM").add_argument("sbom", type=pathlib.Path)
    database = commands.add_parser("database", help="write an SBOM's libraries into the package database of an image's root")
    database.add_argument("sbom", type=pathlib.Path)
    database.add_argument("architecture")
    database.add_argument("root", type=pathlib.Path)
    options = parser.parse_args()
    if options.command == "write":
        print(json.dumps(document_of([Part(*line.split()) for line in sys.stdin], options.version, options.architecture), indent=2))
    elif options.command == "list":
        for part in read_sbom(options.sbom):
            print(" ".join(dataclasses.astuple(part)).rstrip())
    else:
        write_package_database(read_sbom(options.sbom), options.architecture, options.root)


if __name__ == "__main__":
    main()
