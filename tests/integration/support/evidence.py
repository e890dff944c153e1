"""A lab's temporary folders, whose logs, configs, journals and recordings outlive them.

If FARSHORE_TEST_KEEP names a folder, each one is copied there before it is removed. A test may fail long after its servers have
ended, so this does not ask for the verdict. scripts/test sets the variable, and deletes the copies of a lab that has passed.

As a program, this copies the folders that a killed test has left. With --remove it also removes them.
"""
import contextlib
import os
import pathlib
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator

VARIABLE = "FARSHORE_TEST_KEEP"
FOLDERS, LEFT_OUT = "folders.txt", "left-out.txt"  # where each copy came from, and what it lacks
STORES = {"jetstream", "links", "msgs", "obs", "member"}  # of nats-server, a watcher, a gate and etcd
ALWAYS_KEPT = {".log", ".jsonl", ".frec"}
LARGEST_BYTES = 4 << 20  # of other files, which leaves out programs and snapshots
NOT_PORTABLE = re.compile(r'[":<>|*?\r\n]')  # GitHub refuses an artifact with such a name


def destination() -> pathlib.Path | None:
    return pathlib.Path(os.environ[VARIABLE]) if os.environ.get(VARIABLE) else None


def note(name: str, line: object) -> None:
    if kept := destination():
        kept.mkdir(parents=True, exist_ok=True)
        with (kept / name).open("a", encoding="utf-8", errors="surrogateescape") as file:
            print(line, file=file)


def make_folder(prefix: str) -> str:
    folder = tempfile.mkdtemp(prefix=prefix)
    note(FOLDERS, folder)
    return folder


def copy_file(path: pathlib.Path, target: pathlib.Path) -> None:
    """Only a regular file. A running lab may remove it meanwhile."""
    try:
        if path.is_symlink() or not path.is_file():
            return
        if path.suffix not in ALWAYS_KEPT and path.stat().st_size > LARGEST_BYTES:
            note(LEFT_OUT, f"{path}: too large")
            return
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, target)
    except OSError as error:
        note(LEFT_OUT, f"{path}: {error.strerror}")


def keep(folder: str | pathlib.Path) -> None:
    """Copies the folder without its stores. A second call updates the copy, and keeps the files that have gone since."""
    root, kept = pathlib.Path(folder), destination()
    if not kept:
        return
    for parent, folders, files in root.walk():
        folders[:] = [name for name in folders if name not in STORES]
        for path in (parent / name for name in files):
            copy_file(path, kept / NOT_PORTABLE.sub("_", str(path.relative_to(root.parent))))


def remove_folder(folder: str | pathlib.Path) -> None:
    keep(folder)
    shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def temporary_folder(prefix: str) -> Iterator[str]:
    folder = make_folder(prefix)
    try:
        yield folder
    finally:
        remove_folder(folder)


def main() -> None:
    if (kept := destination()) and (kept / FOLDERS).exists():
        for folder in (kept / FOLDERS).read_text(encoding="utf-8").splitlines():
            (remove_folder if "--remove" in sys.argv else keep)(folder)


if __name__ == "__main__":
    main()
