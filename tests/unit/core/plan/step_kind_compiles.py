"""A step kind that does not state what it is must not compile.

Usage: step_kind_compiles.py COMPILER INCLUDE_FOLDER
"""

import subprocess
import sys

COMPLETE = "STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_FENCES"

# The arguments after the kind's id, and what the compiler must say ("": any error).
INCOMPLETE = [
    (".traits = STEP_FENCES", ""),
    ("STEP_SENDS, .traits = STEP_FENCES", ""),
    ("STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0, .recipe = 0", "whether the step kind sends"),
    ("STEP_SENDS, STEP_REVERSIBLE, .traits = 0, .recipe = 0", "changes the meta group"),
    ("0, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0", "whether the step kind sends"),
    ("STEP_SENDS, false, STEP_REVERSIBLE, .traits = 0", "whether the step kind changes the meta"),
    ("STEP_SENDS, STEP_KEEPS_META, 0, .traits = 0", "is reversible"),
    ("STEP_SENDS_NOTHING, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0", "meta group sends"),
]


def compile_kind(compiler, include, arguments):
    source = f'#include "farshore/core/plan/step_kind.h"\nDEFINE_STEP_KIND(example, {arguments});\n'
    done = subprocess.run(
        [compiler, "-std=gnu23", "-fsyntax-only", "-I", include, "-x", "c", "-"],
        input=source,
        capture_output=True,
        text=True,
        check=False,
    )
    errors = "\n".join(line for line in done.stderr.splitlines() if "error:" in line)
    return done.returncode == 0, errors


def main(compiler, include):
    is_compiled, errors = compile_kind(compiler, include, COMPLETE)
    if not is_compiled:
        return f"a complete step kind does not compile:\n{errors}"
    for arguments, message in INCOMPLETE:
        is_compiled, errors = compile_kind(compiler, include, arguments)
        if is_compiled:
            return f"this step kind compiles: {arguments}"
        if message not in errors:
            return f"the errors for ({arguments}) lack {message!r}:\n{errors}"
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
