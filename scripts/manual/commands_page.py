"""docs/reference/commands.md, from the program's help."""
import itertools
import re
from collections.abc import Iterator, Sequence

from . import markdown
from .help_text import Help, Option, Topic
from .markdown import code, inline, paragraph, table

# A row of a list in the help. Its term is indented or followed by a gap; in `config`, the longest term has no gap.
ROW = re.compile(r" *(\S.*?) {2,}(\S.*)|(schema) (.*)")
CONTINUED = re.compile(r"\n {5,}(?=\S)")
EXIT_CODES = re.compile(r"^Exit codes: (\d.*)$", flags=re.M)

INTRODUCTION = """This page lists every command and verb of farshore, with its options and exit codes. `farshore help COMMAND`,
`farshore help plan VERB` and `man farshore` also describe what each one does."""
COMMON_CODES = (("64", "the command line is wrong"), ("74", "the command succeeded, but its output could not be written"),
                ("78", "the configuration is missing or invalid"))


def spelled(option: Option) -> str:
    return f"`{option.name} {option.value}`" if option.value else f"`{option.name}`"


def options(entries: list[Option], shared: Sequence[Option] = ()) -> Iterator[str]:
    """Those that `shared` has are only named."""
    if own := [entry for entry in entries if entry not in shared]:
        yield table(("option", "meaning"), ((spelled(entry), inline(entry.meaning)) for entry in own))
    if named := [spelled(entry) for entry in entries if entry in shared]:
        yield paragraph(f"Options as for [the console](#farshore): {', '.join(named)}.")


def rows_table(rows: list[tuple[str, str]], verbs: set[str]) -> str:
    if all(term.isdigit() for term, _ in rows):
        return table(("exit code", "meaning"), ((term, inline(text)) for term, text in rows if text != "usage error"))
    if all(term in verbs for term, _ in rows):
        return table(("verb", "what it does"), ((f"`{term}`", inline(text)) for term, text in rows))
    if all(term.startswith("~/") for term, _ in rows):
        return table(("file", "line"), ((f"`{term}`", f"`{text}`") for term, text in rows))
    return table(("argument", "meaning"), ((f"`{term}`", inline(text)) for term, text in rows))


def prose(text: str, verbs: set[str]) -> Iterator[str]:
    """Sentences become paragraphs, and lines with two columns become tables."""
    text = EXIT_CODES.sub(lambda found: "\n".join("  " + row.replace(" ", "  ", 1) for row in re.split(r"; (?=\d)", found[1])), text)
    for block in CONTINUED.sub(" ", text).split("\n\n"):
        for is_table, lines in itertools.groupby(filter(None, block.splitlines()), key=lambda line: bool(ROW.fullmatch(line))):
            if is_table:
                yield rows_table([tuple(filter(None, ROW.fullmatch(line).groups())) for line in lines], verbs)
            elif words := " ".join(lines).removesuffix("Exit codes:").strip():
                yield paragraph(inline(words))


def tables(text: str) -> Iterator[str]:
    """The tables of a help text, each with the sentence that introduces it."""
    parts = list(prose(text, set()))
    for before, part in itertools.pairwise(["", *parts]):
        if part.startswith("|"):
            if before.endswith(":"):
                yield paragraph(re.split(r"(?<=\.)\s+(?=[A-Z])", before)[-1])
            yield part


def index(overview: str) -> Iterator[str]:
    groups = re.findall(r"^(\w[^(\n]*?)(?: \(.*\))?:\n((?:  farshore .*\n)+)", overview, flags=re.M)
    yield table(("when", "commands"), ((group, ", ".join(f"[`{name.split()[-1]}`](#{name.replace(' ', '-')})"
                                                         for name in re.findall(r"  (farshore(?: [a-z]+)?)  ", lines)))
                                       for group, lines in groups))


def command(topic: Topic, texts: Help) -> Iterator[str]:
    """`run` repeats the verbs and options of `plan`, so its section has only what it adds."""
    about, own = topic.about, topic.options
    if topic.name in ("plan", "run"):
        about = about.rstrip().rpartition("\n\n")[2]  # without the list of verbs
    yield f"### farshore {topic.name}"
    yield topic.summary
    if topic.usage != f"farshore {topic.name}":
        yield code(topic.usage + " [OPTIONS]", "text")
    yield from tables(about)
    if topic.name == "run":
        planned = next(other.options for other in texts.commands if other.name == "plan")
        lacking = ", ".join(f"`{option.name}`" for option in planned if option not in own)
        yield f"It takes the options of [`farshore plan`](#farshore-plan) except {lacking}, and also these:"
        own = [option for option in own if option not in planned]
    elif topic.name == "lab":
        yield paragraph(f"Options without a subcommand, as for `lab up` and the console: {', '.join(map(spelled, own))}.")
        own = []
    yield from options(own, texts.console_options)
    for subcommand in texts.lab_subcommands if topic.name == "lab" else []:
        yield f"#### farshore lab {subcommand.name}"
        yield code(subcommand.usage, "text")
        yield from tables(subcommand.about)
        yield from options(subcommand.options)


def verbs(texts: Help) -> Iterator[str]:
    yield "## Verbs"
    yield paragraph("""A verb is an operation that [`farshore plan`](#farshore-plan) previews and [`farshore run`](#farshore-run) executes.
                    Those two sections have the exit codes, and explain each option. Only `plan return` has
                    [exit codes of its own](formats.md#return-plan-json).""")
    listing = next(topic.about for topic in texts.commands if topic.name == "plan").rstrip().rpartition("\n\n")[0]
    yield from prose(listing, {verb.name for verb in texts.verbs})


def blocks(texts: Help) -> Iterator[str]:
    yield paragraph(INTRODUCTION)
    yield from index(texts.overview)
    yield "## Global options"
    yield from options(texts.global_options)
    yield "## Exit codes of every command"
    yield table(("exit code", "meaning"), COMMON_CODES)
    yield paragraph("A closed pipe, as in `farshore help | head`, is not an error. Each command's own codes are in its section.")
    yield "## Commands"
    yield "### farshore"
    yield paragraph("""Without a command, farshore opens the [console](../guide/console.md), which is read-only until you arm it.
                    It exits with 0, or with 1 if it cannot use the terminal. [Keys](keys.md) lists its keys.""")
    yield from options(texts.console_options)
    for topic in texts.commands:
        yield from command(topic, texts)
    yield from verbs(texts)


def page(texts: Help) -> str:
    return markdown.page("Commands", "the program's help texts", blocks(texts))
