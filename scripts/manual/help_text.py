"""The program's help, cut into its parts."""
import dataclasses
import re
import subprocess

OPTION = re.compile(r"  (--[a-z-]+)(?: (\S+))?\s{2,}(.+)")
WRAPPED = re.compile(r"\n {14,}(?=\S)")  # between the lines of one option
GLOBAL = "\nGlobal options:\n"


@dataclasses.dataclass(frozen=True)
class Option:
    name: str
    value: str | None
    meaning: str


@dataclasses.dataclass(frozen=True)
class Topic:
    """The help of a command, a verb, or a subcommand of `lab`."""
    name: str
    usage: str
    summary: str
    about: str
    options: list[Option]
    example: str = ""


@dataclasses.dataclass(frozen=True)
class Help:
    overview: str
    global_options: list[Option]
    console_options: list[Option]
    commands: list[Topic]
    verbs: list[Topic]
    lab_subcommands: list[Topic]


def output_of(*arguments: str) -> str:
    return subprocess.run(arguments, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout


def sentence(text: str) -> str:
    return text[0].upper() + text[1:] + "."


def options_in(text: str) -> list[Option]:
    return [Option(*found.groups()) for line in WRAPPED.sub(" ", text).splitlines() if (found := OPTION.fullmatch(line))]


def command(name: str, text: str) -> Topic:
    usage, summary, rest = text.partition(GLOBAL)[0].split("\n", 2)
    about, *own_options = re.split(r"^Options.*:$", rest, flags=re.MULTILINE)
    return Topic(name, usage.removesuffix(" [OPTIONS]"), sentence(summary.strip()), about, options_in("".join(own_options)))


def verb(name: str, text: str) -> Topic:
    usage, summary, about, example, own = re.match(r"(.*?)\n  (.*?)\n\n(.*?)\nExample:\n(.*?)\n(.*)", text, flags=re.DOTALL).groups()
    return Topic(name, usage.removesuffix(" [OPTIONS]"), sentence(summary), about, options_in(own), example)


def lab_subcommand(name: str, text: str) -> Topic:
    """farshore-lab prints these. They have no summary, and their options no heading."""
    usage, _, rest = text.partition("\n")
    about = "\n".join(line for line in WRAPPED.sub(" ", rest).splitlines() if not OPTION.fullmatch(line))
    return Topic(name, usage.removeprefix("usage: "), "", about, options_in(rest))


def read(program: str) -> Help:
    overview = output_of(program, "help")
    console, _, shared = overview.partition(GLOBAL)
    commands = [command(name, output_of(program, "help", name)) for name in re.findall(r"^  farshore ([a-z]+)", overview, flags=re.M)]
    by_name = {topic.name: topic for topic in commands}
    verbs = [verb(name, output_of(program, "help", "plan", name))
             for name in re.findall(r"^  ([a-z]+)  ", by_name["plan"].about, flags=re.M)]
    lab = [lab_subcommand(name, output_of(program, "lab", name, "--help")) for name in re.findall(r"[a-z]+", by_name["lab"].usage)[2:]]
    return Help(overview, options_in(shared), options_in(console), commands, verbs, lab)
