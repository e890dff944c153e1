"""What each tier builds and runs.

CMake is the list of tests: after a build, `ctest --show-only` gives their commands, labels and timeouts.
tests/integration/CMakeLists.txt explains how a test with servers chooses its tier.
"""
import fnmatch
import json
import math
import os
import pathlib
import platform
import shutil
import subprocess
import sys

from jobs import CPU, LAB, WHOLE_POOL, Job

TIERS = QUICK, DEFAULT, EXTENDED, FULL = "quick", "default", "extended", "full"  # each includes those before it
LABELS = ("unit", "lint", "golden", "integration", "e2e", "fuzz", "static")
QUICK_LABELS = ("unit", "golden", "integration", "e2e")
SERVER_LABELS = {"integration", "e2e"}
PRESETS = ("release", "asan", "tsan")
CTEST_PROPERTIES = {"COST", "ENVIRONMENT", "LABELS", "SKIP_REGULAR_EXPRESSION", "SKIP_RETURN_CODE", "TIMEOUT", "WORKING_DIRECTORY"}
BUSY_S = 90  # the long labs have workloads: side by side, their servers miss pings, and guards warn
CORES = len(os.sched_getaffinity(0))
ROOT = pathlib.Path(__file__).resolve().parents[2]


def sanitizer_settings():
    """verify_asan_link_order: tests preload stop_at.c, which puts it before ASan's runtime."""
    def suppressions(name):
        path = ROOT / "tests" / f"{name}.supp"
        return f":suppressions='{path}'" if path.exists() else ""
    return {"ASAN_OPTIONS": "detect_stack_use_after_return=1:verify_asan_link_order=0", "UBSAN_OPTIONS": "print_stacktrace=1",
            "LSAN_OPTIONS": "print_suppressions=0" + suppressions("lsan"),
            "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1" + suppressions("tsan")}


def without_aslr():
    """A command prefix. Some kernels map memory where the sanitizers of gcc 12 and clang 14 do not expect it."""
    prefix = ["setarch", platform.machine(), "-R"]
    return prefix if shutil.which("setarch") and subprocess.run([*prefix, "true"], capture_output=True).returncode == 0 else []


def failure(name, message):
    return Job(name, [sys.executable, "-c", "import sys; sys.exit(sys.argv[1])", message])


def ctest_tests(preset):
    """(name, command, properties) of each test of a build. The command is empty if its program is not built."""
    done = subprocess.run(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1"], capture_output=True, check=True)
    return [(test["name"], test.get("command", []), {row["name"]: row["value"] for row in test["properties"]})
            for test in json.loads(done.stdout)["tests"]]


def labels_of(tier):
    """The kinds of tests that a tier has."""
    return QUICK_LABELS if tier == QUICK else LABELS


def part_patterns(tier, preset, labels):
    """Which parts of a test with servers run in a tier, by its labels TIER=PRESET and TIER=PRESET:PATTERN."""
    if tier == FULL:
        return ["*"]
    found = []
    for label in labels:
        label_tier, _, value = label.partition("=")
        label_preset, _, pattern = value.partition(":")
        if label_tier in TIERS[:TIERS.index(tier) + 1] and label_preset == preset:
            found.append(pattern or "*")
    return found


def is_heavy(part, labels):
    """Does the part match a label heavy=PATTERN?"""
    return any(fnmatch.fnmatchcase(part, label.removeprefix("heavy=")) for label in labels if label.startswith("heavy="))


def runs_without_servers(tier, preset, labels):
    """Does a unit, golden or lint test run in this build? All of them run in the release build."""
    if preset == "release":
        return True
    if "lint" in labels or (tier == DEFAULT and (preset == "tsan" or "slow-asan" in labels)):
        return False
    return tier == FULL or f"not-{preset}" not in labels


class Tier:
    """Creates the jobs. Those that depend on a build are created when it has passed."""

    def __init__(self, name, labels, only, logs):
        self.name, self.labels, self.only, self.logs = name, set(labels) & set(labels_of(name)), only, logs
        self.presets = ("release",) if name == QUICK else PRESETS
        self.has_labs = bool(self.labels & SERVER_LABELS)
        self.servers = dict.fromkeys(("FARSHORE_NATS_SERVERS", "FARSHORE_DNS_SERVERS", "FARSHORE_KUBERNETES", "FARSHORE_MOTO",
                                      "FARSHORE_PROMTOOL", "FARSHORE_NSC", "FARSHORE_OPERATORS", "FARSHORE_CLIENTS",
                                      "FARSHORE_STATIC", "FARSHORE_STATIC_ARM64"), "")
        self.idle = [str(ROOT / "scripts/idle")] if self.has_labs else []  # labs must not wait for a compiler
        self.without_aslr = without_aslr()

    def is_wanted(self, name):
        return not self.only or any(fnmatch.fnmatchcase(name, f"*{pattern}*") for pattern in self.only)

    def needs_build(self, preset):
        """A pattern that starts with the name of a build needs no other build."""
        others = tuple(set(PRESETS) - {preset})
        return not self.only or not all(pattern.startswith(others) for pattern in self.only)

    # --- before the builds ---

    def set_up(self):
        packages = {QUICK: "quick", DEFAULT: "test"}.get(self.name, "extended")
        found = [Job("packages", ["scripts/deps", packages], rank=(0,), slots=WHOLE_POOL, then=list)]
        if self.has_labs:
            found += [self.find_server(f"nats-server {kind}", "FARSHORE_NATS_SERVERS", "scripts/servers", kind)
                      for kind in (("lab",) if self.name == QUICK else ("debian", "newest"))]
            found.append(self.find_server("DNS servers", "FARSHORE_DNS_SERVERS", "scripts/dns-servers"))
        if self.has_labs and self.name != QUICK:
            found.append(self.find_server("Kubernetes", "FARSHORE_KUBERNETES", "scripts/kubernetes"))
            if self.name != DEFAULT:
                found.append(self.find_server("moto", "FARSHORE_MOTO", "scripts/moto"))
                found.append(self.find_server("promtool", "FARSHORE_PROMTOOL", "scripts/promtool"))
                found.append(self.find_server("nsc", "FARSHORE_NSC", "scripts/nsc"))
                found.append(self.find_server("client libraries", "FARSHORE_CLIENTS", "scripts/clients"))
            if self.name == FULL:
                found.append(self.find_server("operators", "FARSHORE_OPERATORS", "scripts/operators", "all"))
        return found

    def find_server(self, name, variable, *command, rank=1, then=list):
        """The command prints a path, or exits with 3 if the server cannot be had: a skip, but in CI a failure."""
        path = self.logs / (name.replace(" ", "-") + ".path")

        def remember():
            self.servers[variable] = f"{self.servers[variable]} {path.read_text().strip()}".strip()
            return then()
        return Job(name, ["sh", "-c", '"$@" >"$0"', str(path), *command], rank=(rank,), slots=WHOLE_POOL, then=remember,
                   timeout_s=4 * 3600, skip_code=None if os.environ.get("CI") == "true" else 3)

    # --- builds ---

    def build(self, preset, target, rank, then=list):
        """Warnings are errors, so a build is a test too."""
        script = 'cmake --preset "$0" -DFS_WERROR=ON -DFS_TESTS=ON && cmake --build --preset "$0" --target "$1" -j "$2"'
        return Job(f"build {preset} {target}", [*self.idle, "sh", "-c", script, preset, target, str(CORES)],
                   timeout_s=4 * 3600, slots=WHOLE_POOL, rank=(rank,), then=then)

    def first_jobs(self):
        """The programs that labs need are built first, so that everything else runs while labs wait."""
        found = []
        for preset in filter(self.needs_build, self.presets):
            if self.has_labs:
                found.append(self.build(preset, "lab_programs", -3, lambda preset=preset: self.lab_tests(preset)))
            if any(runs_without_servers(self.name, preset, [label]) for label in self.labels & {"unit", "golden", "lint"}):
                found.append(self.build(preset, "all", -2, lambda preset=preset: self.other_tests(preset)))
        if self.name != DEFAULT and "static" in self.labels and self.is_wanted("build clang all"):
            found.append(self.build("clang", "all", -1))
        if self.name != DEFAULT and "fuzz" in self.labels and self.needs_build("fuzz"):
            found.append(self.build("fuzz", "fuzz", 1, self.fuzz_targets))
        return found + [job for job in self.static_checks() if self.is_wanted(job.name)]

    # --- tests that CMake lists ---

    def test(self, preset, name, command, properties, pool, part=None, **more):
        name = " ".join(filter(None, (preset, name, part)))
        if unknown := set(properties) - CTEST_PROPERTIES:
            return failure(name, f"tests/runner/tiers.py does not support the test properties {sorted(unknown)}")
        if not command:
            return failure(name, "its program was not built")
        cut = "sanitizer" if preset != "release" else "full" if self.name == FULL else "fast"
        env = {**self.servers, **sanitizer_settings(), "FARSHORE_TEST_CUT": cut, "FARSHORE_TEST_PART": part or "",
               **dict(entry.split("=", 1) for entry in properties.get("ENVIRONMENT", []))}
        idle = self.idle if pool == CPU else []
        return Job(name, [*idle, *self.without_aslr, *command], properties["WORKING_DIRECTORY"], env,
                   timeout_s=properties.get("TIMEOUT", 1500) * (4 if idle else 1), skip_code=properties.get("SKIP_RETURN_CODE"),
                   skip_pattern="|".join(properties.get("SKIP_REGULAR_EXPRESSION", [])), pool=pool, **more)

    def other_tests(self, preset):
        """A test without one of the known labels counts as a unit test, so that it cannot be left out."""
        found = []
        for name, command, properties in ctest_tests(preset):
            labels = properties.get("LABELS", [])
            kinds = set(labels) & set(LABELS) or {"unit"}
            if kinds & self.labels and not kinds & SERVER_LABELS and runs_without_servers(self.name, preset, labels):
                found.append(self.test(preset, name, command, properties, CPU, is_quiet=True, rank=(0, -properties.get("TIMEOUT", 0))))
        return [job for job in found if self.is_wanted(job.name)]

    def lab_tests(self, preset):
        """The static programs take many minutes to build, so only the tests that run them wait for them."""
        def static(arch, variable, then):
            return [self.find_server(f"static {arch}", variable, *self.idle, "scripts/static", arch, rank=-2, then=then)]

        def static_tests():
            return self.wanted_parts(preset, needs_static=True)

        found = self.wanted_parts(preset, needs_static=False)
        if static_tests():
            found += static("amd64", "FARSHORE_STATIC", lambda: static("arm64", "FARSHORE_STATIC_ARM64", static_tests))
        return found

    def wanted_parts(self, preset, needs_static):
        found = []
        for name, command, properties in ctest_tests(preset):
            labels = properties.get("LABELS", [])
            patterns = part_patterns(self.name, preset, labels)
            if patterns and set(labels) & self.labels & SERVER_LABELS and ("needs-static" in labels) == needs_static:
                found += self.parts(preset, name, command, properties, patterns)
        return [job for job in found if self.is_wanted(job.name)]

    def parts(self, preset, name, command, properties, patterns):
        """A job for each part of a test (support/parts.py). The full tier starts with one part of every test,
        and ends with the heavy parts, one at a time."""
        whole = self.test(preset, name, command, properties, LAB, may_retry=True, rank=(0, -properties.get("COST", 0)),
                          is_busy=self.name == DEFAULT and properties.get("COST", 0) >= BUSY_S)
        if "parts" not in properties["LABELS"] or not self.servers["FARSHORE_NATS_SERVERS"]:
            return [whole]
        done = subprocess.run(whole.command, cwd=whole.cwd, env={**os.environ, **whole.env, "FARSHORE_TEST_PART": "?"},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode == whole.skip_code:
            return [whole]
        parts = [part for part in done.stdout.split() if any(fnmatch.fnmatchcase(part, pattern) for pattern in patterns)]
        if done.returncode != 0 or not parts:
            return [failure(whole.name, f"no part matches {patterns}; the test lists:\n{done.stdout}{done.stderr}")]
        found = []
        for number, part in enumerate(parts):
            is_alone = self.name == FULL and is_heavy(part, properties["LABELS"])
            turn = math.inf if is_alone else number if self.name == FULL else 0
            found.append(self.test(preset, name, command, properties, LAB, part, may_retry=True, rank=(turn, whole.rank[1]),
                                   slots=WHOLE_POOL if is_alone else 1, is_busy=whole.is_busy and not is_alone))
        return found

    # --- the rest ---

    def static_checks(self):
        """The linters have wall-clock limits, so the long tiers run them after the labs, which leave little idle time."""
        found, phase = [], int(self.name != DEFAULT)
        if "static" in self.labels:
            tools = ["tidy", "format", "shell", "ruff"]
            tools += ["cppcheck"] if self.name != DEFAULT else []
            tools += ["vet"] if any(any(folder.rglob("*.go")) for folder in ROOT.glob("*/") if folder.name != "build") else []
            options = {DEFAULT: dict.fromkeys(tools, ["--quick"]), FULL: {"vet": ["--all"]}}.get(self.name, {})
            found += [Job(f"lint {tool}", [*self.idle, "scripts/lint", *options.get(tool, []), tool], skip_pattern="^skip ",
                          timeout_s=4 * 3600, phase=phase, rank=(-1,),
                          slots=WHOLE_POOL if tool in ("tidy", "cppcheck") else 1) for tool in tools]
        if "unit" in self.labels:
            found.append(Job("test runner", [sys.executable, "-B", "tests/runner/test_runner.py"], rank=(-1,)))
        return found

    def fuzz_targets(self):
        """libFuzzer stops by the wall clock, so it runs after the labs, when it gets whole cores."""
        seconds = "60" if self.name == FULL else "4"
        targets = [path.stem.removeprefix("fuzz_") for path in sorted(ROOT.glob("tests/fuzz/fuzz_*.c"))]
        return [Job(f"fuzz {target}", ["scripts/fuzz", seconds, target], phase=1, rank=(2,), is_quiet=True)
                for target in targets if self.is_wanted(f"fuzz {target}")]
