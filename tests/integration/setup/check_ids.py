"""The tables of docs/reference/checks.md have one row for each check of the source, and no other."""
import re

from checks import check
from manual import SOURCE

defined = [found for path in SOURCE.glob("src/**/*.c")
           for found in re.findall(r'^const struct ready_check_def \w+ = \{\s+\.id = "(\w+)"', path.read_text(encoding="utf-8"), re.M)]
listed = re.findall(r"^ +X\(ready_check_\w+\)", (SOURCE / "src/core/guards/readiness.c").read_text(encoding="utf-8"), re.M)
rows = re.findall(r"^\| `(\w+)` \|", (SOURCE / "docs/reference/checks.md").read_text(encoding="utf-8"), re.M)
check("the id of each check in READY_CHECKS is found", len(defined) == len(listed) > 0, (len(defined), len(listed)))
check("each check has one row", sorted(rows) == sorted(defined), set(rows) ^ set(defined) or "a row is repeated")
