"""What each tier builds and runs.

CMake is the list of tests: after a build, `ctest --show-only` gives their commands, labels and timeouts.
tests/integration/CMakeLists.txt explains how a test with servers chooses its tier.
"""
import fnmatch
import json
import os
import pathlib
import platform
import shutil
import subprocess
import sys

import costs
import lab_coverage
import selection
from jobs import Job

TIERS = QUICK, DEFAULT, EXTENDED, FULL = "quick", "default", "extended", "full"  # each includes those before it
LABELS = ("unit", "lint", "golden", "integration", "e2e", "fuzz", "static")
QUICK_LABELS = ("unit", "golden", "integration", "e2e")
SERVER_LABELS = {"integration", "e2e"}
PRESETS = ("release", "asan", "tsan")
CTEST_PROPERTIES = {"ENVIRONMENT", "LABELS", "SKIP_REGULAR_EXPRESSION", "SKIP_RETURN_CODE", "TIMEOUT", "WORKING_DIRECTORY"}
NEWEST = "2.15"  # and VERSION_TESTED in src/core/util/versions.h
OLDER = "2.12"  # for the tests that mix two versions
# The versions of nats-server that each tier adds, and the argument of scripts/servers that fetches each.
# That script pins their releases, and docs/reference/servers.md names them.
NATS_SERVERS = {QUICK: {NEWEST: NEWEST}, DEFAULT: {OLDER: OLDER},
                EXTENDED: {"2.14": "2.14", "2.11": "2.11", "2.10": "2.10", "2.9": "debian"}}
# The other programs that each tier adds: the variable that tests read, and the command that prints its value.
PROGRAMS = {
    QUICK: {"FARSHORE_DNS_SERVERS": ["scripts/dns-servers"]},
    DEFAULT: {"FARSHORE_KUBERNETES": ["scripts/kubernetes"], "FARSHORE_NSC": ["scripts/fetch/nsc"]},
    EXTENDED: {"FARSHORE_MOTO": ["scripts/fetch/moto"], "FARSHORE_PROMTOOL": ["scripts/fetch/promtool"],
               "FARSHORE_PROMETHEUS": ["scripts/fetch/promtool", "prometheus"],
               "FARSHORE_CLIENTS": ["scripts/clients"], "FARSHORE_FRAMEWORKS": ["scripts/fetch/frameworks"]},
    FULL: {"FARSHORE_OPERATORS": ["scripts/operators", "all"]},
}
# The parts of --extended, each of at most an hour on 2 cores, and the CMake files that list their labs, as patterns.
EXTENDED_PARTS = {
    "code": (),  # all that needs no server
    "incidents": ("incident/*",),
    "applications": ("keep_names/applications", "keep_names/in_flight", "keep_names/returns", "keep_names/versions"),
    "moves": ("keep_names/moves", "failback/*", "domains/*"),
    "failover": ("keep_names/resumes", "actions/*", "failover/*", "released/*", "transfer/*"),
    "setup": ("custom_steps/*", "deployments/*", "dns/*", "dns_failover/*", "install/*", "kubernetes/*", "setup/*", "support/*"),
    "console": ("e2e/*", "drills/*", "lab/*", "monitoring/*", "situations/*"),
}
REST = "rest"  # the part of the default tier that runs on request, as in .ci/run: the linters, the sanitizers, and the labs but these:
FIRST_LABS = ("release integration_incident quick",)  # and those of the quick tier
# These wait five minutes for a removed server. One works while the other waits, and both start before the unit tests are built.
LONG_LABS = ("release e2e_journey", "release integration_incident quick")
STATIC_PROGRAMS = {"FARSHORE_STATIC": "amd64", "FARSHORE_STATIC_ARM64": "arm64"}
UNIT_TESTS_ENDED = "the tests without servers have ended"  # the job that says so
CMAKE_OPTIONS = "-DFS_WERROR=ON -DFS_TESTS=ON"
IDLE_TIMEOUT_S = 1800  # of a test that gets only the time which the labs leave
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
    """A command prefix. Some kernels map memory where the sanitizers do not expect it."""
    prefix = ["setarch", platform.machine(), "-R"]
    return prefix if shutil.which("setarch") and subprocess.run([*prefix, "true"], capture_output=True).returncode == 0 else []


def failure(name, message):
    return Job(name, [sys.executable, "-c", "import sys; sys.exit(sys.argv[1])", message])


def ctest_tests(preset):
    """(name, command, properties) of each test of a build. The command is empty if its program is not built."""
    done = subprocess.run(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1"], capture_output=True, check=True)
    return [(test["name"], test.get("command", []), {row["name"]: row["value"] for row in test["properties"]})
            for test in json.loads(done.stdout)["tests"]]


def list_parts(job):
    """The names of a test's parts, and all that it printed. A test that is skipped has one part, without a name."""
    done = subprocess.run(job.command, cwd=job.cwd, env={**os.environ, **job.env, "FARSHORE_TEST_PART": "?"},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return {0: done.stdout.split(), job.skip_code: [""]}.get(done.returncode, []), done.stdout + done.stderr


def matches(name, pattern):
    return fnmatch.fnmatchcase(name, f"*{pattern}*")


def is_lab(properties):
    return bool(SERVER_LABELS & set(properties.get("LABELS", [])))


def labels_of(tier):
    """The kinds of tests that a tier has."""
    return QUICK_LABELS if tier == QUICK else LABELS


def up_to(tier):
    return TIERS[:TIERS.index(tier) + 1]


def extended_part_of(labels):
    """The part of --extended that has a lab with these labels, or None."""
    files = [label.removeprefix("list=") for label in labels if label.startswith("list=")]
    return next((part for part, patterns in EXTENDED_PARTS.items() if any(fnmatch.filter(files, pattern) for pattern in patterns)), None)


def places(tier, labels):
    """(build, version, pattern of parts) of each label TIER=BUILD[:PATTERN][@VERSION] that applies to the tier."""
    found = []
    for label_tier, _, value in (label.partition("=") for label in labels):
        if label_tier in up_to(tier):
            rest, _, version = value.partition("@")
            preset, _, pattern = rest.partition(":")
            found.append((preset, version or NEWEST, pattern or "*"))
    return found


def runs_without_servers(tier, preset, labels):
    """Does a unit, golden or lint test run in this build? All of them run in the release build."""
    if preset == "release":
        return True
    if "lint" in labels or (tier == DEFAULT and "slow-asan" in labels):
        return False
    return f"not-{preset}" not in labels


class Tier:
    """Creates the jobs. Those that depend on a build are created when it has passed."""

    def __init__(self, name, labels, only, logs, part=None, changed=None):
        """`only` has the patterns of --only, and `changed` the files of --changed."""
        self.name, self.labels, self.only, self.logs = name, set(labels) & set(labels_of(name)), only, logs
        self.part, self.changed = part if part in EXTENDED_PARTS else None, changed
        self.changed_tests = set()  # the names of CMake's tests for those files
        self.changed_code = lab_coverage.concerned_by(ROOT, changed or ())  # their steps and guards
        self.coverage = lab_coverage.read(lab_coverage.PATH, lab_coverage.LOCAL)
        self.is_rest, self.is_selection = part == REST, bool(only) or changed is not None
        # A plain run of the default tier leaves the linters, and the programs that only the other labs need, to the part REST.
        self.is_first_half = name == DEFAULT and not (self.is_rest or self.is_selection)
        if self.part:
            self.labels = self.labels & SERVER_LABELS if EXTENDED_PARTS[part] else self.labels - SERVER_LABELS
        self.presets = [preset for preset in {QUICK: PRESETS[:1], DEFAULT: PRESETS[:2]}.get(name, PRESETS) if self.needs_build(preset)]
        self.has_labs = bool(self.labels & SERVER_LABELS)
        self.paths = {}  # of what was found, by the version of a nats-server, or by a program's variable
        self.searches = []  # the names of the jobs that find them
        self.tests = set()  # the names of the jobs that CMake lists
        self.costs = costs.read()
        self.without_aslr = without_aslr()

    def is_wanted(self, name):
        if self.changed is not None:
            return name.split()[1] in self.changed_tests
        return not self.only or any(matches(name, pattern) for pattern in self.only)

    def covers_change(self, job):
        """A lab that has not been measured may cover anything."""
        return job.is_lab and bool(self.changed_code & self.coverage.get(job.name, self.changed_code))

    def needs_build(self, preset):
        """A pattern that starts with the name of a build needs that build. Any other is for the builds that would run without it."""
        if self.name == DEFAULT or self.changed is not None:
            is_usual = preset == "release" or self.is_rest
        else:
            is_usual = True
        return any(pattern.startswith(preset) if pattern.startswith(PRESETS) else is_usual for pattern in self.only or [""])

    def background(self, name, command, weight=CORES, timeout_s=4 * 3600, **more):
        """Labs must not wait for a compiler, a linter, or a long test that only computes."""
        idle = [str(ROOT / "scripts/idle")] if self.has_labs else []
        return Job(name, [*idle, *command], timeout_s=timeout_s, weight=weight, is_idle=self.has_labs, after=("packages",), **more)

    def start(self):
        """A selection is known only once CMake has listed the tests, so nothing is fetched or built before that."""
        packages = Job("packages", ["scripts/deps", self.name if self.name in (QUICK, FULL) else "test"], then=list, is_required=True)
        if not self.is_selection or not self.presets:
            return [packages, *self.set_up(), *self.first_jobs()]
        script = 'for preset; do cmake --preset "$preset" $0 || exit; done'
        return [packages, Job("configure", ["sh", "-c", script, CMAKE_OPTIONS, *self.presets], after=("packages",), is_quiet=True,
                              then=self.selected_jobs)]

    def selected_jobs(self):
        tests = [(preset, *test) for preset in self.presets for test in ctest_tests(preset)]
        if self.changed is not None:
            self.changed_tests = selection.names_for(ROOT, self.changed, [test[1:] for test in tests])
        self.has_labs = self.has_labs and self.may_select_labs(tests)
        return self.set_up() + self.first_jobs()

    def may_select_labs(self, tests):
        """Listing a lab's parts takes its servers. So a pattern that selects another job is compared only with the known parts."""
        labs = {f"{preset} {name}" for preset, name, _, properties in tests if is_lab(properties)}
        others = [f"{preset} {name}" for preset, name, _, properties in tests if not is_lab(properties)]
        others += [job.name for job in self.static_checks()]
        known_parts = [name for name in self.costs if " ".join(name.split()[:2]) in labs]
        return (bool(self.changed_code) or any(map(self.is_wanted, [*labs, *known_parts])) or
                not all(any(matches(name, pattern) for name in others) for pattern in self.only or ()))

    # --- beside the first build ---

    def set_up(self):
        found = []
        if self.has_labs:
            tiers = [QUICK] if self.is_first_half else up_to(self.name)
            versions = {version: word for tier in tiers for version, word in NATS_SERVERS.get(tier, {}).items()}
            found += [self.search(f"nats-server {version}", version, ["scripts/servers", word])
                      for version, word in versions.items()]
            found += [self.search(" ".join(command).rpartition("/")[2], variable, command)
                      for tier in tiers for variable, command in PROGRAMS[tier].items()]
        if self.has_labs and self.name != QUICK:
            found.append(self.search("Go applications", "applications", [sys.executable, "-B", "tests/integration/support/go_programs.py"]))
        self.searches = [job.name for job in found]
        return found

    def search(self, name, key, command):
        """The command prints a path, or says in one line why it cannot. That ends the run, which could not have been complete."""
        path = self.logs / (name.replace(" ", "-") + ".path")

        def remember():
            self.paths[key] = path.read_text().strip()
            return []
        return Job(name, ["sh", "-c", '"$@" >"$0"', str(path), *command], after=("packages",), rank=(-1,), then=remember,
                   timeout_s=4 * 3600, is_required=True)

    # --- builds ---

    def build(self, preset, name, rank, then, targets=None):
        """Warnings are errors, so a build is a test too. `targets` are those of a selection, whose build is configured already."""
        script = f'cmake --preset "$0" {CMAKE_OPTIONS} && ' * (not targets) + f'cmake --build --preset "$0" -j {CORES} --target "$@"'
        return self.background(f"build {preset} {name}", ["sh", "-c", script, preset, *(targets or [name])], rank=(rank,), then=then)

    def build_other_tests(self, preset):
        def all_tests():
            found = self.other_tests(preset)
            ended = Job(UNIT_TESTS_ENDED, ["true"], weight=0, after=tuple(job.name for job in found if not job.is_idle), rank=(-1,))
            return found + [ended] * (preset == "release" and self.has_labs)

        if not self.is_selection:
            return [self.build(preset, "all", -3, all_tests)]
        targets = selection.targets_for(ROOT / "build" / preset, self.tests_without_servers(preset))
        return [self.build(preset, "selection", -3, lambda: self.other_tests(preset), targets)] if targets else self.other_tests(preset)

    def first_jobs(self):
        """The programs that labs need are built first, so that everything else runs while labs wait."""
        found = []
        for preset in self.presets:
            if self.has_labs:
                found.append(self.build(preset, "lab_programs", -4, lambda preset=preset: self.await_searches(preset)))
            kinds = set() if self.is_rest and preset == "release" else self.labels & {"unit", "golden", "lint"}
            if any(runs_without_servers(self.name, preset, [label]) for label in kinds):
                found += self.build_other_tests(preset)
        if self.name in (EXTENDED, FULL) and "fuzz" in self.labels and self.changed is None and self.needs_build("fuzz"):
            found.append(self.build("fuzz", "fuzz", -2, self.fuzz_targets))
        return found + [job for job in self.static_checks() if self.changed is not None or self.is_wanted(job.name)]

    # --- tests that CMake lists ---

    def test(self, preset, name, command, properties, part="", version=None):
        """A test with a version is a lab. Labs wait for the release build's other tests, so that a broken unit test shows early.
        LONG_LABS do not, and start first. Then the widest do, so that narrow ones fill the gaps and cannot keep a wide one waiting.
        The other jobs start with the longest."""
        name = " ".join(filter(None, (preset, name, part, version not in (None, NEWEST) and f"on {version}")))
        if unknown := set(properties) - CTEST_PROPERTIES:
            return failure(name, f"tests/runner/tiers.py does not support the test properties {sorted(unknown)}")
        if not command:
            return failure(name, "its program was not built")
        variables = [*(variable for programs in PROGRAMS.values() for variable in programs), *STATIC_PROGRAMS]
        env = {**{variable: self.paths.get(variable, "") for variable in variables}, **sanitizer_settings(),
               "FARSHORE_NATS_SERVER": self.paths.get(version, ""), "FARSHORE_TEST_PART": part,
               "FARSHORE_OLDER_NATS_SERVER": self.paths.get(OLDER, ""),
               "FARSHORE_TEST_SLOWER": "1" if preset == "release" else "3",
               **dict(entry.split("=", 1) for entry in properties.get("ENVIRONMENT", []))}
        cost = self.costs.get(name, costs.NEW_LAB if version else costs.SHORT_JOB)
        # Real operators, emulators and builds on bare systems take the whole machine.
        is_alone = self.name == FULL and f"rest={FULL}" in properties.get("LABELS", [])
        weight = CORES if is_alone else costs.weight(cost, bool(version))
        self.tests.add(name)
        if "pure" in properties.get("LABELS", []) and name in self.costs:
            return self.background(name, [*self.without_aslr, *command], weight, cwd=properties["WORKING_DIRECTORY"], env=env,
                                   timeout_s=IDLE_TIMEOUT_S, is_quiet=True, rank=(1, -cost.seconds))
        is_long = name in LONG_LABS
        return Job(name, [*self.without_aslr, *command], properties["WORKING_DIRECTORY"], env, timeout_s=properties.get("TIMEOUT", 1500),
                   skip_code=properties.get("SKIP_RETURN_CODE"), skip_pattern="|".join(properties.get("SKIP_REGULAR_EXPRESSION", [])),
                   weight=weight, is_lab=bool(version), is_long=is_long, is_quiet=not version,
                   after=("build release all", UNIT_TESTS_ENDED) if version and not is_long else (),
                   rank=(0, not is_long, -weight) if version else (1, -cost.seconds))

    def tests_without_servers(self, preset):
        """A test without one of the known labels counts as a unit test, so that it cannot be left out."""
        found = []
        for name, command, properties in ctest_tests(preset):
            labels = properties.get("LABELS", [])
            kinds = set(labels) & set(LABELS) or {"unit"}
            if kinds & self.labels and not kinds & SERVER_LABELS and runs_without_servers(self.name, preset, labels):
                found.append((name, command, properties))
        return [test for test in found if self.is_wanted(f"{preset} {test[0]}")]

    def other_tests(self, preset):
        return [self.test(preset, *test) for test in self.tests_without_servers(preset)]

    def await_searches(self, preset):
        return [Job(f"list the labs of {preset}", ["true"], weight=0, after=tuple(self.searches), rank=(-1,), is_quiet=True,
                    then=lambda: self.lab_tests(preset))]

    def lab_tests(self, preset):
        """The static programs take many minutes to build, so only the tests that run them wait for them."""
        def static_tests():
            return self.wanted_parts(preset, needs_static=True)

        found = self.wanted_parts(preset, needs_static=False)
        if static_tests():
            builds = [self.search(f"static {arch}", variable, ["scripts/idle", "scripts/static", arch])
                      for variable, arch in STATIC_PROGRAMS.items()]
            found += [*builds, Job("list the labs of the static programs", ["true"], weight=0, is_quiet=True,
                                   after=tuple(job.name for job in builds), then=static_tests)]
        return found

    def is_in_this_half(self, job, labels):
        """The default tier shares out its labs between a plain run and the part REST. A selection can name any of them."""
        if self.name != DEFAULT or (self.is_selection and not self.is_rest):
            return True
        is_first = job.name in FIRST_LABS or (job.name.startswith("release ") and bool(places(QUICK, labels)))
        return is_first != self.is_rest

    def wanted_parts(self, preset, needs_static):
        found = []
        for name, command, properties in ctest_tests(preset):
            labels = properties.get("LABELS", [])
            if not set(labels) & self.labels & SERVER_LABELS or ("needs-static" in labels) != needs_static:
                continue
            if not (part := extended_part_of(labels)):
                found.append(failure(name, "EXTENDED_PARTS in tests/runner/tiers.py lacks the file that lists this test"))
            elif self.part in (None, part):
                found += [job for job in self.parts(preset, name, command, properties) if self.is_in_this_half(job, labels)]
        return [job for job in found if self.is_wanted(job.name) or self.covers_change(job)]

    def parts(self, preset, name, command, properties):
        """A job for each part of a test (support/parts.py) and each version that it runs on in this build.

        The label rest=TIER adds the parts that no place names for the newest server. They run in the release build."""
        labels, found = properties["LABELS"], []
        named = places(self.name, labels)
        has_rest = preset == "release" and any(f"rest={tier}" in labels for tier in up_to(self.name))
        for version in sorted({version for build, version, _ in named if build == preset} | ({NEWEST} if has_rest else set())):
            whole = self.test(preset, name, command, properties, version=version)
            if version not in {known for tier in up_to(self.name) for known in NATS_SERVERS.get(tier, ())}:
                found.append(failure(whole.name, f"the {self.name} tier fetches no nats-server {version}"))
                continue
            listed, complaint = list_parts(whole) if "parts" in labels else ([""], "")
            matches = {place: fnmatch.filter(listed, place[2]) or [""] * (listed == [""]) for place in named if place[1] == version}
            if not listed or not all(matches.values()):
                found.append(failure(whole.name, f"a pattern of {list(matches)} matches no part; the test lists:\n{complaint}"))
                continue
            for part in listed:
                builds = {build for (build, _, _), parts in matches.items() if part in parts}
                if preset in builds or (has_rest and version == NEWEST and not builds):
                    found.append(self.test(preset, name, command, properties, part, version))
        return found

    # --- the rest ---

    def static_checks(self):
        found = []
        if "static" in self.labels and not (self.is_first_half and self.labels == set(LABELS)):
            options = {"tidy": ["--quick", "--unreleased"]} if self.name != FULL else {"vet": ["--all"]}
            changed = ["--changed"] * (self.changed is not None)
            found += [self.background(f"lint {tool}", ["scripts/lint", *options.get(tool, []), *changed, tool],
                                      CORES if tool == "tidy" else 1, skip_pattern="^skip ", rank=(-1,))
                      for tool in ("tidy", "format", "shell", "ruff", "vet")]
        is_runner_concerned = self.changed is None or any(path.parent == ROOT / "tests/runner" for path in self.changed)
        if "unit" in self.labels and not self.is_rest and is_runner_concerned:
            found.append(Job("test runner", [sys.executable, "-B", "tests/runner/test_runner.py"], after=("packages",), rank=(1,)))
        return found

    def fuzz_targets(self):
        seconds = "60" if self.name == FULL else "2"
        targets = [path.stem.removeprefix("fuzz_") for path in sorted(ROOT.glob("tests/fuzz/fuzz_*.c"))]
        return [Job(f"fuzz {target}", ["scripts/fuzz", seconds, target], rank=(2,), is_quiet=True)
                for target in targets if self.is_wanted(f"fuzz {target}")]
