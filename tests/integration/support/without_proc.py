"""Run a command on a machine that seems to have no /proc."""
import subprocess

WITHOUT_PROC = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh"]


def can_hide_proc() -> bool:
    return subprocess.run([*WITHOUT_PROC, "true"], check=False).returncode == 0
