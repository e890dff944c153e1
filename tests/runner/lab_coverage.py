"""The kinds of steps and the guards that each lab has reached, from which --changed chooses its labs.

A lab reports them while it runs (tests/integration/support/reached.py). Every run adds that to a table in the build folder, and
`scripts/test --save-costs` to coverage.tsv. A lab that is in neither table is taken to cover everything, so a new one is never left out.
"""
import pathlib
import re

PATH = pathlib.Path(__file__).with_name("coverage.tsv")
LOCAL = pathlib.Path(__file__).resolve().parents[2] / "build/test-logs/coverage.tsv"
HEAD = "# lab\tthe steps that it ran, and the guards that objected (written by scripts/test --save-costs)\n"
INDEX = "docs/develop/step-index.md"  # generated from the source, which lint_generated checks
FOLDERS = ("src/actions/steps/", "src/core/guards/")
INDEX_ROW = re.compile(r"^\| (?:(G\d+) \||`[\w-]+` \| `DO_\w+` \| `(\w+)` \|)(.*)", re.MULTILINE)


def read(*paths: pathlib.Path) -> dict[str, set[str]]:
    """The tables' lines together."""
    rows = {}
    for path in filter(pathlib.Path.exists, paths):
        for line in path.read_text(encoding="utf-8").splitlines():
            if not line.startswith("#"):
                name, _, reached = line.partition("\t")
                rows.setdefault(name, set()).update(reached.split())
    return rows


def save(measured: dict[str, set[str]], path: pathlib.Path) -> None:
    rows = {**read(path), **measured}
    path.write_text(HEAD + "".join(f"{name}\t{' '.join(sorted(rows[name]))}".rstrip() + "\n" for name in sorted(rows)), encoding="utf-8")


def report_of(log: pathlib.Path) -> pathlib.Path:
    """The file into which the job with this log writes what it reaches."""
    return log.with_suffix(".reached")


def reached_by(log: pathlib.Path) -> set[str]:
    return set(report_of(log).read_text(encoding="utf-8").split())


def read_index(root: pathlib.Path) -> dict[str, set[str]]:
    """Maps each planner, executor and guard's source to its kinds of steps, as journals name them, and to its guards."""
    found = {}
    for guard, kind, rest in INDEX_ROW.findall((root / INDEX).read_text(encoding="utf-8")):
        for source in re.findall(r"`(src/[\w/]+\.c)`", rest):
            found.setdefault(source, set()).add(guard or kind)
    return found


def concerned_by(root: pathlib.Path, files: list[pathlib.Path]) -> set[str]:
    """The steps and guards of these files. A helper in FOLDERS, which defines none, concerns all those in and below its folder."""
    index, found = read_index(root), set()
    for path in files:
        source = path.relative_to(root).as_posix()
        if source in index:
            found |= index[source]
        elif source.startswith(FOLDERS):
            found.update(*(names for other, names in index.items() if other.startswith(source.rpartition("/")[0] + "/")))
    return found
