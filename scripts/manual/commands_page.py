"""docs/reference/commands.md, from the program's help."""
import itertools
import re
from collections.abc import Iterator

from . import markdown
from .help_text import Help, Option, Topic
from .markdown import code, inline, paragraph, table

# A row of a list in the help. Its term is indented or followed by a gap; in `config`, the longest term has no gap.
ROW = re.compile(r" *(\S.*?) {2,}(\S.*)|(schema) (.*)")
CONTINUED = re.compile(r"\n {5,}(?=\S)")
EXIT_CODES = re.compile(r"^Exit codes: (\d.*)$", flags=re.M)

INTRODUCTION = """This page lists every command and verb of farshore, with its options and exit codes. Use it to look up an option, or
when you write a script. `farshore COMMAND --help` and `man farshore` have the same texts. For what to do in an outage, read the
[runbook](../on-call/runbook.md)."""
COMMON_CODES = (("64", "the command line is wrong"), ("74", "the command succeeded, but its output could not be written"),
                ("78", "the configuration is missing or invalid"))


def options(entries: list[Option]) -> Iterator[str]:
    if entries:
        yield table(("option", "meaning"), ((f"`{entry.name} {entry.value}`" if entry.value else f"`{entry.name}`", inline(entry.meaning))
                                            for entry in entries))


def rows_table(rows: list[tuple[str, str]], verbs: set[str]) -> str:
    if all(term.isdigit() for term, _ in rows):
        return table(("exit code", "meaning"), ((term, inline(text)) for term, text in rows))
    if all(term in verbs for term, _ in rows):
        return table(("verb", "what it does"), ((f"[`{term}`](#{term})", inline(text)) for term, text in rows))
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


def index(overview: str) -> Iterator[str]:
    rows = []
    for group, lines in re.findall(r"^(\w[^(\n]*?)(?: \(.*\))?:\n((?:  farshore .*\n)+)", overview, flags=re.M):
        for number, (name, summary) in enumerate(re.findall(r"  (farshore(?: [a-z]+)?)  +(.*)", lines)):
            rows.append((group if number == 0 else "", f"[`{name}`](#{name.replace(' ', '-')})", inline(summary)))
    yield table(("when", "command", "what it does"), rows)


def command(topic: Topic, texts: Help) -> Iterator[str]:
    """`run` repeats the verbs and options of `plan`, so its section has only what it adds."""
    verbs = {verb.name for verb in texts.verbs}
    about, own = topic.about, topic.options
    if topic.name in ("plan", "run"):
        about = "The [verbs](#verbs) have a section of their own.\n\n" + about.rstrip().rpartition("\n\n")[2]
    yield f"### farshore {topic.name}"
    yield topic.summary
    yield code(topic.usage + " [OPTIONS]", "text")
    yield from prose(about, verbs)
    if topic.name == "run":
        planned = next(other.options for other in texts.commands if other.name == "plan")
        lacking = ", ".join(f"`{option.name}`" for option in planned if option not in own)
        yield f"It takes the options of [`farshore plan`](#farshore-plan) except {lacking}, and also these:"
        own = [option for option in own if option not in planned]
    elif topic.name == "lab":
        yield "These options apply without a subcommand:"
    yield from options(own)
    for subcommand in texts.lab_subcommands if topic.name == "lab" else []:
        yield f"#### farshore lab {subcommand.name}"
        yield code(subcommand.usage, "text")
        yield from prose(subcommand.about, verbs)
        yield from options(subcommand.options)


def verbs(texts: Help) -> Iterator[str]:
    yield "## Verbs"
    yield paragraph("""A verb is an operation that [`farshore plan`](#farshore-plan) previews and [`farshore run`](#farshore-run) executes.
                    Those two sections have the exit codes, and explain each option. Only `plan return` has
                    [exit codes of its own](formats.md#return-plan-json).""")
    listing = next(topic.about for topic in texts.commands if topic.name == "plan").rstrip().rpartition("\n\n")[0]
    yield from prose(listing, {verb.name for verb in texts.verbs})
    for verb in texts.verbs:
        yield f"### {verb.name}"
        yield verb.summary
        yield from prose(verb.about, set())
        yield code(verb.example, "sh")
        yield paragraph("Options: " + ", ".join(f"`{option.name}`" for option in verb.options) + ".")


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
