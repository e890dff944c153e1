"""reaper.py COMMAND...: run a command, and adopt the daemons that it starts, so that their CPU time counts as the job's."""
import contextlib
import ctypes
import os
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    command = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ, setsigdef=(13, 25))  # Python ignores SIGPIPE and SIGXFSZ
    pid = status = 0
    while pid != command:
        pid, status = os.wait()
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
