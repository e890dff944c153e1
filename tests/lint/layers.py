#!/usr/bin/env python3
"""layers.py - hold the includes to the order of the layers, and the folders to their size.

Why:   a dependency that points up or sideways is cheap to add and expensive to take away.
How:   every #include of src/ and include/farshore/ is read as text and looked up in the tables
       below and in order.txt; so is every USES of an fs_module() in src/*/CMakeLists.txt. An include
       that no table knows is an error, so that a new library is decided here and not by accident.
Rules: MODULES is the table of docs/develop/architecture.md. A module is used only through its
       folder in include/farshore. calls.py holds function calls to the same order.
Usage: layers.py ROOT        prints file:line: message for each finding; exit 1 when there is one
"""
import pathlib
import re
import sys

ORDER = [line for line in (pathlib.Path(__file__).parent / "order.txt").read_text().splitlines()
         if line and not line.startswith("#")]

# The largest folders have the same subfolders, by feature. Those share their folder's place in the order.
BY_FEATURE = {"core/health", "core/plan", "core/guards", "actions/steps"}
FEATURES = {"consumers", "custom", "dns", "domains", "kubernetes", "limits", "logins", "loss", "mirrors", "moves", "names",
            "evacuation", "promotion", "recovery", "regions", "rehearsal", "sourcing"}

# What each module may use directly. It may also use all that those may use.
DIRECT = {
    "base": [],
    "core": ["base"],
    "net": ["core"],
    "providers": ["net"],
    "feeds": ["providers"],
    "actions": ["providers"],
    "lab": ["net"],
    "record": ["core"],
    "store": ["core"],
    "ui": ["core"],
    "config": ["providers"],
    "connect": ["config", "actions"],
    "discovery": ["connect", "feeds"],
    "session": ["connect", "feeds", "record"],
    "replay": ["config", "record", "ui"],
    "report": ["replay", "actions"],
    "failover": ["report", "session"],
    "setup": ["connect", "feeds", "report"],
    "gate": ["connect", "feeds", "store"],
    "webhooks": ["report"],
    "observer": ["failover", "webhooks"],
    "console": ["observer", "lab"],
    "drill": ["failover", "setup", "lab"],
    "cli": ["console", "drill", "discovery", "gate", "store"],
}
MODULES = {}
for name, direct in DIRECT.items():
    MODULES[name] = set(direct).union(*(MODULES[used] for used in direct))

# Prefix of a library's header: who may include it. ui gets callbacks instead of a loop, and core
# knows no library at all.
LIBRARIES = {
    "ev.h": {"net", "providers", "feeds", "lab", "connect", "session", "failover", "observer", "console", "drill", "cli"},
    "nats/": {"net", "feeds", "actions", "lab"},
    "cjson/": {"net"},
    "ares.h": {"net"},
    "curl/": {"net"},
    "expat.h": {"providers"},
    "openssl/": {"net", "providers", "record", "store", "actions", "lab"},
    "yaml.h": {"net", "config"},
    "curses.h": {"ui"},
    "ncurses.h": {"ui"},
    "ncursesw/": {"ui"},
    "term.h": {"ui"},
    "utf8proc.h": {"base", "ui", "actions"},
    "zstd.h": {"record"},
}

# The headers of the C library that have pure functions; core_symbols.allow lists those.
CORE_HEADERS = {"errno.h", "inttypes.h", "limits.h", "stdarg.h", "stdckdint.h", "stddef.h", "stdint.h", "stdio.h",
                "stdlib.h", "string.h", "time.h"}

C_LIBRARY = re.compile(
    r"(sys|net|netinet|arpa|linux)/\w+\.h|"
    r"(assert|ctype|dirent|dlfcn|endian|errno|execinfo|fcntl|fnmatch|ftw|getopt|glob|grp|iconv|ifaddrs|inttypes|"
    r"langinfo|libgen|limits|locale|malloc|math|netdb|paths|poll|pthread|pty|pwd|sched|semaphore|"
    r"setjmp|signal|spawn|stdalign|stdarg|stdatomic|stdckdint|stddef|stdint|stdio|stdlib|stdnoreturn|"
    r"string|strings|syslog|termios|threads|time|ucontext|unistd|wchar|wctype)\.h")

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
USES = re.compile(r"fs_module\(\s*(\w+)(.*?)\)", re.DOTALL)


def library_of(header):
    for prefix in LIBRARIES:
        if header == prefix or (prefix.endswith("/") and header.startswith(prefix)):
            return prefix
    return None


def without_feature(folder: str) -> str:
    parent, _, name = folder.rpartition("/")
    return parent if parent in BY_FEATURE and name in FEATURES else folder


def points_up(folder, used):
    folder, used = without_feature(folder), without_feature(used)
    return folder in ORDER and used in ORDER and ORDER.index(used) > ORDER.index(folder)


class Layers:
    def __init__(self, root):
        self.root = pathlib.Path(root)
        self.findings = []

    def say(self, path, line, message):
        self.findings.append(f"{path.relative_to(self.root)}:{line}: {message}")

    def check_module(self, path, line, module, used):
        if used not in MODULES:
            self.say(path, line, f"there is no module {used}")
        elif used != module and used not in MODULES[module]:
            allowed = " ".join(sorted(MODULES[module])) or "nothing"
            self.say(path, line, f"{module} may not use {used} (it may use: {allowed})")

    def check_quoted(self, path, line, module, header, is_public):
        parts = header.split("/")
        if parts[0] == "farshore":
            if len(parts) < 3:
                self.say(path, line, f'"{header}" names no module')
                return
            self.check_module(path, line, module, parts[1])
            if not (self.root / "include" / header).is_file():
                self.say(path, line, f'"{header}" does not exist')
        elif is_public:
            self.say(path, line, f'a public header may not include the private "{header}"')
        elif len(parts) == 1:
            if not (path.parent / header).is_file():
                self.say(path, line, f'"{header}" is not in this folder: give its path from src/')
        elif ".." in parts or not (self.root / "src" / header).is_file():
            self.say(path, line, f'"{header}" is not a path from src/')
        elif parts[0] != module:
            self.say(path, line, f'"{header}" is private to {parts[0]}')
        else:
            folder, used = self.folder_of(path), "/".join(parts[:-1])
            if points_up(folder, used):
                self.say(path, line, f"{folder} may not use {used}: see tests/lint/order.txt")

    def folder_of(self, path):
        return path.parent.relative_to(self.root / "src").as_posix()

    def check_angled(self, path, line, module, header):
        library = library_of(header)
        if library is not None:
            if module not in LIBRARIES[library]:
                allowed = " ".join(sorted(LIBRARIES[library]))
                self.say(path, line, f"{module} may not use <{header}> (only: {allowed})")
        elif not C_LIBRARY.fullmatch(header):
            self.say(path, line, f"<{header}> stands in no table of tests/lint/layers.py")
        elif module == "core" and header not in CORE_HEADERS:
            self.say(path, line, f"core is pure: <{header}> is not for it")

    def check_own_header_first(self, path, module, first):
        if path.suffix != ".c" or first is None:
            return
        own = path.stem + ".h"
        folder = without_feature(self.folder_of(path)) if module == "core" else module
        if (self.root / "include/farshore" / folder / own).is_file():
            own = f"farshore/{folder}/{own}"
        elif not (path.parent / own).is_file():
            return
        if first[1] != own:
            self.say(path, first[0], f'the first include must be the own header "{own}"')

    def check_file(self, path, module, is_public):
        first = None
        text = path.read_text(encoding="utf-8")
        for number, line in enumerate(text.splitlines(), start=1):
            match = INCLUDE.match(line)
            if match is None:
                continue
            kind, header = match.groups()
            first = first or (number, header)
            if kind == '"':
                self.check_quoted(path, number, module, header, is_public)
            else:
                self.check_angled(path, number, module, header)
        self.check_own_header_first(path, module, first)

    def check_cmake(self, path):
        text = path.read_text(encoding="utf-8")
        for match in USES.finditer(text):
            module, words = match.group(1), match.group(2).split()
            line = text.count("\n", 0, match.start()) + 1
            if module not in MODULES:
                self.say(path, line, f"there is no module {module}")
            elif "USES" in words:
                for used in words[words.index("USES") + 1:]:
                    if used in ("LIBS", "SOURCES"):
                        break
                    self.check_module(path, line, module, used)

    def check_tree(self, folder, is_public):
        for module in sorted(p for p in folder.iterdir() if p.is_dir()):
            files = sorted(p for p in module.rglob("*") if p.suffix in (".c", ".h"))
            if files and module.name not in MODULES:
                self.say(files[0], 1, f"there is no module {module.name}")
                continue
            for path in files:
                self.check_file(path, module.name, is_public)

    def check_folders(self):
        sources = (p for p in (self.root / "src").rglob("*") if p.suffix in (".c", ".h"))
        for folder in sorted({p.parent for p in sources}):
            files = sorted(p for p in folder.iterdir() if p.is_file())
            name = self.folder_of(files[0])
            if without_feature(name) not in ORDER and name.split("/")[0] in MODULES:
                self.say(files[0], 1, f"the folder {name} is not in tests/lint/order.txt")
        public = self.root / "include/farshore"
        for header in sorted(public.glob("core/**/*.h")):
            if header.parent.relative_to(public).as_posix() not in ORDER:
                self.say(header, 1, "a header of core belongs in a folder that is named like its source's")

    def run(self):
        self.check_folders()
        self.check_tree(self.root / "include/farshore", True)
        self.check_tree(self.root / "src", False)
        for path in sorted((self.root / "src").glob("*/CMakeLists.txt")):
            self.check_cmake(path)
        return self.findings


def main():
    findings = Layers(sys.argv[1]).run()
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
