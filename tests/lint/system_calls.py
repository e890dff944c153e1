#!/usr/bin/env python3
"""system_calls.py - keep what only Linux or glibc has in src/base/system.c.

Why:   the static binaries link musl and must run on old kernels, and that file has the fallbacks.
How:   the code of src/ and include/, without its comments, is searched for the names below.
Rules: the lab may use Linux's calls, but like all other code nothing that musl lacks.
Usage: system_calls.py ROOT        prints file:line: message for each finding; exit 1 when there is one
"""
import pathlib
import re
import sys

HOME = "src/base/system.c"
NOT_IN_MUSL = (r"\b(?:__GLIBC__|\w+_np(?=\()|close_range|closefrom|pidfd_\w+|mallopt|malloc_trim|mallinfo2?|on_exit"
               r"|scandirat|statx|renameat2|strerror_r)\b|<(?:sys/pidfd|execinfo|error)\.h>")
ONLY_LINUX = (r"\b(?:accept4|pipe2|dup3|ppoll|syscall|prctl|gettid|getrandom|getauxval|memfd_create|fallocate|syncfs"
              r"|sendfile|copy_file_range|setfs[ug]id|unshare|tmpfile|ttyname(?:_r)?|pthread_condattr_setclock|malloc_usable_size"
              r"|(?:eventfd|signalfd|timerfd|inotify|epoll)\w*)\("
              r"|\b(?:SOCK_CLOEXEC|SOCK_NONBLOCK|O_TMPFILE|O_PATH|F_OFD_\w+|CLOCK_BOOTTIME|CLOCK_\w+_COARSE)\b"
              r'|"/(?:proc|sys|dev/(?:fd|shm|null))[/"]|<(?:linux/\w+|malloc)\.h>')
TEXT_OR_COMMENT = re.compile(r"""("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')|/\*.*?\*/""", re.DOTALL)


def check(root: pathlib.Path) -> list[str]:
    findings = []
    for path in sorted([*root.glob("src/**/*.[ch]"), *root.glob("include/**/*.h")]):
        name = path.relative_to(root).as_posix()
        if name == HOME:
            continue
        code = TEXT_OR_COMMENT.sub(lambda match: match[1] or "\n" * match[0].count("\n"),
                                   path.read_text(encoding="utf-8"))
        for match in re.finditer(NOT_IN_MUSL if name.startswith("src/lab/") else f"{NOT_IN_MUSL}|{ONLY_LINUX}", code):
            line = code.count("\n", 0, match.start()) + 1
            word = match[0].strip('("')
            findings.append(f"{name}:{line}: {word} is not portable; use a function of {HOME}")
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
