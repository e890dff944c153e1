#!/usr/bin/env python3
"""tidy.py - clang-tidy over files, but for those that have passed as they are.

Why:   it takes seconds a file, most of which nobody touched since it was last asked.
How:   a file's mark is the hash of all that clang-tidy reads: the file behind the preprocessor, with comments and macros,
       its flags, each .clang-tidy, and the tool's version. Marks of files that passed lie in the user's cache, whatever folder
       the clone is in; without them every file is looked at. One that was not used for a month is forgotten.
Usage: tidy.py [--quick] BUILD JOBS FILE...      what it found is on standard output; exit 1 when there is something
       --quick leaves out the path-sensitive analyzer
"""
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "farshore" / "tidy"
PROGRAM = "clang-tidy-22"
KEPT_S = 30 * 24 * 3600
ROOT = pathlib.Path.cwd()


def words_of(entry):
    """The compiler and its flags, without what it writes and without a launcher before it."""
    words = entry.get("arguments") or shlex.split(entry["command"])
    words = words[1:] if os.path.basename(words[0]) == "ccache" else words
    flags, left = [], iter(words)
    for word in left:
        if word in ("-o", "-MF", "-MT", "-MQ"):
            next(left)
        elif word not in ("-c", "-MD", "-MMD"):
            flags.append(word)
    return flags


def mark_of(entry, settings):
    """None: the preprocessor has something to say, and so will clang-tidy."""
    words = words_of(entry)
    done = subprocess.run([*words, "-E", "-CC", "-dD"], cwd=entry["directory"], capture_output=True, check=False)
    if done.returncode != 0:
        return None
    text = b"\0".join([settings, " ".join(words).encode(), done.stdout])
    return hashlib.sha256(text.replace(os.fsencode(ROOT), b".")).hexdigest()


def look(command, entry, settings):
    """What clang-tidy finds in a file; "" nothing."""
    mark = mark_of(entry, settings)
    if mark and (CACHE / mark).exists():
        (CACHE / mark).touch()
        return ""
    done = subprocess.run([*command, entry["file"]], capture_output=True, text=True, check=False)
    if done.returncode == 0:
        if mark:
            (CACHE / mark).touch()
        return ""
    said = re.sub(r"\x1b\[[0-9;]*m", "", done.stdout).strip()
    return said or "%s: clang-tidy ended with %d: %s" % (entry["file"], done.returncode, done.stderr.strip()[-2000:])


def main():
    is_quick = sys.argv[1] == "--quick"
    build, jobs, *files = sys.argv[1 + is_quick:]
    command = [PROGRAM, "-quiet", "-p", build] + (["--checks=-clang-analyzer-*"] if is_quick else [])
    wanted = {str(ROOT / file) for file in files}
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as file:
        entries = {entry["file"]: entry for entry in json.load(file) if entry["file"] in wanted}
    version = subprocess.run([PROGRAM, "--version"], capture_output=True, check=True).stdout
    settings = version + b"".join(path.read_bytes() for path in (ROOT / ".clang-tidy", ROOT / "tests/.clang-tidy") if path.exists())
    settings += b"quick" if is_quick else b""
    CACHE.mkdir(parents=True, exist_ok=True)
    for old in CACHE.iterdir():
        if time.time() - old.stat().st_mtime > KEPT_S:
            old.unlink(missing_ok=True)
    with concurrent.futures.ThreadPoolExecutor(int(jobs)) as pool:
        found = [text for text in pool.map(lambda entry: look(command, entry, settings), entries.values()) if text]
    print("\n".join(found), end="\n" if found else "")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
