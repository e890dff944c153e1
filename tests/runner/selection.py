"""The tests that --changed selects, and the targets that a selection needs."""
import os
import pathlib
import re
import subprocess

NAMED_TEST = re.compile(r"tests/[\w/]+\.(?:c|py)\b")


def git_lines(root, *arguments):
    return subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False).stdout.splitlines()


def changed_files(root):
    """Those that differ from main, and uncommitted ones, as in `scripts/lint --changed`."""
    base = git_lines(root, "merge-base", "HEAD", "main") or ["HEAD"]
    names = git_lines(root, "diff", "--name-only", "--diff-filter=d", *base) + git_lines(root, "ls-files", "--others", "--exclude-standard")
    return [root / name for name in names]


def unit_tests_of_source(root, source):
    """The tests that have its name, that are in its folder's twin, or that it names. A lab that it names takes too long."""
    twin = root / "tests/unit" / source.parent.relative_to(root / "src")
    named = [root / name for name in NAMED_TEST.findall(source.read_text(errors="replace")) if name.endswith(".c")]
    return {*root.glob(f"tests/unit/**/test_{source.stem}.c"), *twin.glob("test_*.c"), *named}


def unit_tests_that_include(root, ending):
    return {test for test in root.glob("tests/unit/**/test_*.c") if f'{ending}"' in test.read_text(errors="replace")}


def test_files_of(root, path):
    """The files of the tests that a change of this file concerns."""
    place = path.relative_to(root).as_posix()
    if place.startswith(("src/", "include/")) and path.suffix in (".c", ".h"):
        sources = [path] if place.startswith("src/") else root.glob(f"src/**/{path.stem}.c")
        return unit_tests_that_include(root, f"/{path.stem}.h").union(*(unit_tests_of_source(root, source) for source in sources))
    if place.startswith("tests/support/"):
        return unit_tests_that_include(root, path.with_suffix(".h").relative_to(root / "tests"))
    return {path}


def unit_name(root, test):
    """The name that fs_test() gives it."""
    module, stem = test.relative_to(root / "tests/unit").parts[0], test.stem.removeprefix("test_")
    return stem if re.match(f"{module}(_|$)", stem) else f"{module}_{stem}"


def names_for(root, files, tests):
    """The names of CMake's tests for these changed files. Any change can concern the linters, and the tests that write a page."""
    wanted = {test for path in files for test in test_files_of(root, path)}
    names = {unit_name(root, test) for test in wanted if test.match("test_*.c") and test.is_relative_to(root / "tests/unit")}
    labels = {"lint", "docs", *("golden" for path in files if path.is_relative_to(root / "tests/golden"))}
    return {name for name, command, properties in tests
            if name in names or labels & set(properties.get("LABELS", ())) or wanted & set(map(pathlib.Path, command))}


def targets_for(build, tests):
    """What to build for these tests. CTest lists no command for a program that is not built, which then has its test's name."""
    found = set()
    for name, command, properties in tests:
        words = [*command, *(entry.partition("=")[2] for entry in properties.get("ENVIRONMENT", ()))]
        found |= {os.path.relpath(word, build) for word in words if pathlib.Path(word).is_relative_to(build)} if command else {name}
    if "." in found:  # such a test reads the programs' objects, or installs the programs
        found = (found - {"."}) | {"farshore", "farshore-lab"}
    listed = subprocess.run(["ninja", "-C", build, "-t", "targets", "all"], capture_output=True, text=True, check=True).stdout
    return sorted(found) if found <= {line.partition(": ")[0] for line in listed.splitlines()} else ["all"]
