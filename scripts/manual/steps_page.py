"""docs/develop/step-index.md. An id often reaches STEP_OF() as a parameter, so it is followed back to the caller that spells it."""
import re
from collections.abc import Iterator
from typing import NamedTuple

from . import markdown, sources
from .markdown import paragraph, table
from .sources import ROOT, STRING

INTRODUCTION = """This page leads from a step or a guard that a run prints to its code.
[The steps of a failover](run-steps.md) explains the order of the main steps, and
[Guards](../reference/guards.md) what each guard checks."""
STEPS = """Look up the part of the id before its first dot: `erase` for `erase.ORDERS`. The planner decides when there is such a step.
The executor has the kind's `struct step_ops`. Journals and JSON name the kind as in the column "stored as"."""


class Function(NamedTuple):
    file: str
    name: str
    is_static: bool
    parameters: list[str]
    body: str


def files(pattern: str) -> dict[str, str]:
    """The matching files without their comments, by their paths from the root."""
    return {str(path.relative_to(ROOT)): re.sub(rf"{STRING}|/\*.*?\*/", lambda found: found[0] if found[0][0] == '"' else "",
                                                path.read_text(encoding="utf-8"), flags=re.S)
            for path in sorted(ROOT.glob(pattern))}


def split(text: str, separators: str) -> list[str]:
    """Split an expression outside its strings and brackets. It ends at a bracket that it has not opened."""
    parts, depth = [""], 0
    for token in (found[0] for found in re.finditer(rf"{STRING}|'[^']+'|.", text, flags=re.S)):
        depth += (token in ("(", "{")) - (token in (")", "}"))
        if depth < 0:
            break
        if depth == 0 and token in separators:
            parts.append("")
        else:
            parts[-1] += token
    return [part.strip() for part in parts]


def calls(function: Function, name: str) -> list[list[str]]:
    return [split(function.body[found.end():], ",") for found in re.finditer(rf"\b{name}\(", function.body)]


def can_call(caller: Function, callee: Function) -> bool:
    return caller.file == callee.file or not callee.is_static


def read_planners() -> list[Function]:
    return [Function(file, name, start.startswith("static"), re.findall(r"(\w+)\s*(?:,|$)", parameters), body)
            for file, text in files("src/core/plan/**/*.c").items()
            for start, name, parameters, body in re.findall(r"^(\w[\w *]*?)\b(\w+)\(([^;{]*)\)\n\{\n(.*?)^\}", text, flags=re.M | re.S)]


def choices(function: Function, expression: str) -> list[str]:
    """What the expression may begin with: string literals, constants and the function's parameters."""
    if len(branches := split(expression, "?:")) > 1:
        return [choice for branch in (*branches[1:-1:2], branches[-1]) for choice in choices(function, branch)]
    if joined := re.match(r"(?:JOIN|plan_step_id)\(", expression):
        return choices(function, split(expression[joined.end():], ",")[1])
    if local := re.search(rf"const char \*{re.escape(expression)} =([^;]*);", function.body):
        return choices(function, local[1].strip())
    if member := re.fullmatch(r"(\w+)->id", expression):
        return re.findall(rf'\b{member[1]} = \{{\.id = ("[^"]*")', sources.read(function.file))
    return [expression]


def follow(planners: list[Function], function: Function, kind: str, prefix: str) -> Iterator[tuple[str, str, str]]:
    """The prefix, the kind and the file of each step that the function adds with these two expressions."""
    for choice in choices(function, prefix):
        if kind not in function.parameters and choice not in function.parameters:
            yield choice, kind, function.file
            continue
        for caller in planners:
            for arguments in calls(caller, function.name) if can_call(caller, function) else ():
                given = dict(zip(function.parameters, arguments, strict=True))
                yield from follow(planners, caller, given.get(kind, kind), given.get(choice, choice))


def planned_steps() -> Iterator[tuple[str, str, str]]:
    planners = read_planners()
    kube_words = dict(re.findall(r'\[(DO_KUBE_\w+)\] = "([\w-]+)"', sources.read("src/core/plan/kubernetes/*.c")))
    for function in planners:
        for _, _, kind, prefix, *_ in calls(function, "STEP_(?:OF|IN)"):
            if function.name != "plan_add_custom":
                yield from follow(planners, function, kind, prefix)
            else:  # the configuration chooses the kind, which has the prefix
                for name, constant in re.findall(r"^DEFINE_CUSTOM_KIND\((\w+), \w+, (\w+)\)", sources.read(function.file), flags=re.M):
                    yield constant, f"DO_{name.upper()}", function.file
        for adder, prefix in re.findall(r"\*step = (\w+)\([^;]*;\s*step->id = ([^;]*);", function.body):
            body = next(other.body for other in planners if other.name == adder and can_call(function, other))
            yield from follow(planners, function, re.search(r"\bDO_\w+", body)[0], prefix)
        for _, _, kind, _ in calls(function, "kube_add_action"):
            yield from ((f'"kube-{kube_words[found]}"', found, file) for _, found, file in follow(planners, function, kind, '""'))


def step_rows(headers: str, constants: dict[str, str]) -> Iterator[tuple[str, ...]]:
    kinds = {constant: rest for constant, *rest in re.findall(r'STEP_KIND\((DO_\w+), (\w+), "(\w+)"\)', headers)}
    executors = {name: file for file, text in files("src/actions/steps/**/*.c").items()
                 for name in re.findall(r"^(?:const struct step_ops step_ops_|KUBE_OPS\()(\w+)(?: =|,)", text, flags=re.M)}
    steps: dict[tuple[str, str], set[str]] = {}
    for prefix, kind, file in planned_steps():
        literal = re.fullmatch(r'"([\w-]+)\.?"', constants.get(prefix, prefix))
        if literal is None or kind not in kinds:
            raise ValueError(f"{file}: cannot tell a step's id and kind from {prefix} and {kind}")
        steps.setdefault((literal[1], kind), set()).add(file)
    if unplanned := kinds.keys() - {kind for _, kind in steps}:
        raise ValueError(f"found no planner of {', '.join(sorted(unplanned))}")
    for (prefix, kind), planners in sorted(steps.items()):
        name, stored = kinds[kind]
        yield f"`{prefix}`", f"`{kind}`", f"`{stored}`", ", ".join(f"`{file}`" for file in sorted(planners)), f"`{executors[name]}`"


def guard_rows(constants: dict[str, str]) -> list[tuple[str, ...]]:
    rows = []
    for file, text in files("src/core/guards/**/*.c").items():
        for name in sources.members(sources.read(file), "guard"):
            guard = re.search(rf"guard {name} = \{{\s*\.id = (\S+),", text)[1]
            rows.append((constants.get(guard, guard).strip('"'), f"`{file}`"))
    return sorted(rows, key=lambda row: int(row[0].removeprefix("G")))


def page() -> str:
    headers = sources.read("include/farshore/core/*/*.h")
    constants = dict(re.findall(r'^#define (\w+) ("[^"]*")', headers, flags=re.M))
    return markdown.page("Index of steps and guards", "the sources of the planners, the steps and the guards", (
        paragraph(INTRODUCTION),
        "## Steps", paragraph(STEPS), table(("id", "kind", "stored as", "planner", "executor"), step_rows(headers, constants)),
        "## Guards", table(("id", "file"), guard_rows(constants))))
