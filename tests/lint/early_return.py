#!/usr/bin/env python3
"""early_return.py - find a status that is passed along in `?:` instead of being returned.

Why:   in a chain of `status = status == ST_OK ? next() : status`, the reader must test every later
       line for whether it still runs after a failure. TRY() returns at once.
How:   it finds `x == ST_OK ? ... : x` and `x != ST_OK ? x : ...`, whatever x is named, also
       with further conditions and across lines. STEP_CHECK_YES and NATS_OK count as ST_OK.
Usage: early_return.py ROOT  prints file:line: message for each finding; exit 1 when there is one
"""
import pathlib
import re
import sys

NOT_CODE = re.compile(r'"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|/\*.*?\*/', re.S)
COMPARISON = re.compile(r"(\*?\b\w+(?:(?:\.|->)\w+)*)\s+([=!])=\s+(?:ST_OK|STEP_CHECK_YES|NATS_OK)\b")
ADVICE = "return the failure with TRY(), and let the scope free what it owns (base/scope.h)"


def operands(code: str, start: int) -> list[str]:
    """The rest of the expression at `start`, split at its own `?` and `:`. Each part keeps its sign."""
    parts, depth = [""], 0
    for character in code[start:]:
        depth += (character in "([{") - (character in ")]}")
        if depth < 0 or (depth == 0 and character in ",;"):
            break
        if depth == 0 and character in "?:":
            parts.append("")
        parts[-1] += character.strip()
    return parts


def is_chain(code: str, comparison: re.Match[str]) -> bool:
    name, sign = comparison.groups()
    parts = operands(code, comparison.end())
    if len(parts) < 3 or not parts[1].startswith("?"):
        return False
    return parts[-1] == ":" + name if sign == "=" else parts[1] == "?" + name


def check(root: pathlib.Path) -> list[str]:
    findings = []
    for path in sorted(path for folder in ("include", "src") for path in (root / folder).rglob("*.[ch]")):
        code = NOT_CODE.sub(lambda match: "\n" * match[0].count("\n"), path.read_text(encoding="utf-8"))
        findings += [f"{path.relative_to(root)}:{code.count('\n', 0, match.start()) + 1}: {ADVICE}"
                     for match in COMPARISON.finditer(code) if is_chain(code, match)]
    return findings


def main() -> int:
    findings = check(pathlib.Path(sys.argv[1]))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
