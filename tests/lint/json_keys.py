#!/usr/bin/env python3
"""json_keys.py - keep hand-written tests of JSON keys out of src/.

Usage: json_keys.py ROOT
Rules: json_key_is() with a literal belongs to the readers of recordings alone, whose formats depend on
       the order of their keys. All other code uses a table or a path (core/util/json_decode.h).
"""

import pathlib
import re
import sys

ALLOWED = ("core/events/delta_", "core/events/event_codec.c", "core/events/snapshot_read.c", "record/read/frame_reader.c")
KEY_TEST = re.compile(r'\bjson_key_is\([^,()]+,\s*"')


def main():
    source = pathlib.Path(sys.argv[1]) / "src"
    paths = sorted(source.rglob("*.[ch]"))
    findings = [] if paths else [f"{source}: no source files"]
    for path in paths:
        name = path.relative_to(source).as_posix()
        text = "" if name.startswith(ALLOWED) else path.read_text(encoding="utf-8")
        for match in KEY_TEST.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            findings.append(f"src/{name}:{line}: use a table or a path of core/util/json_decode.h")
    print("\n".join(findings), end="\n" if findings else "")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
