"""docs/reference/keys.md, from the shipped keymaps and the texts of the console's help page."""
import re
from collections.abc import Iterator

from . import markdown, sources
from .markdown import inline, paragraph, table
from .sources import STRING

Binding = tuple[str, str, str]  # the table, the key and the action

TABLES = {"main": "On the main page", "generic": "Everywhere", "replay": "In a replay, and while looking back"}
NOTES = {"main": "The keys for `filter` and `sort` work on every list, and those for `arm` and the forms on every page.\n"
                 "A key such as `X` only opens a form, and changes nothing.",
         "generic": "These apply unless the open page, popup or prompt has its own use for the key.",
         "replay": "These take priority over all other keys, except while you type."}
KEY_NAMES = {"<Lt>": "<", "<Hash>": "#", "<S-Tab>": "Shift-Tab"}
INTRODUCTION = """This page lists the keys and `:` commands of the console and the replay. In the console, `?` shows the same list for the
keymap that you use. [The console](../guide/console.md) explains the screens and the forms, whose keys are fixed, and [how to change
keys](console.md#themes-and-keymaps)."""


def keymap(name: str) -> list[Binding]:
    return re.findall(r"^bind +(\S+) +(\S+) +(\S+)", sources.read(f"keymaps/{name}.keys"), flags=re.M)


def pages() -> list[dict[str, str]]:
    return [page for page in sources.members(sources.read("src/ui/**/*.c"), "page").values() if "help" in page]


def actions() -> dict[str, str]:
    """The help of each action. Verbs and pages describe their own."""
    fixed = re.findall(rf'\] = \{{{STRING}, (?:NULL|"[^"]*"), ACTION_\w+,\s+{STRING}\}}', sources.read("src/ui/view/action.c"))
    verbs = sources.members(sources.read("src/core/plan/**/*.c"), "verb")
    return {**dict(fixed), **{name.removeprefix("verb_"): verb["form_help"] for name, verb in verbs.items() if "form_help" in verb},
            **{page["name"]: page["help"] for page in pages()}}


def key_name(key: str) -> str:
    return f"`{KEY_NAMES.get(key, key[1:-1] if len(key) > 1 else key)}`"


def bound(bindings: list[Binding], name: str) -> dict[str, str]:
    """The keys of each action in one table."""
    keys: dict[str, list[str]] = {}
    for table_name, key, action in dict.fromkeys(bindings):
        if table_name == name:
            keys.setdefault(action, []).append(key_name(key))
    return {action: " ".join(names) for action, names in keys.items()}


def blocks() -> Iterator[str]:
    helps = actions()
    defaults = keymap("default") + [("generic", page["key"], page["name"]) for page in pages() if "key" in page]
    yield paragraph(INTRODUCTION)
    for name, title in TABLES.items():
        yield f"## {title}"
        if name in NOTES:
            yield NOTES[name]
        yield table(("key", "action", "what it does"),
                    ((keys, f"`{action}`", inline(helps[action])) for action, keys in bound(defaults, name).items()))
    yield "## Filters"
    yield table(("example", "shows"), ((f"`{example}`", inline(text)) for example, text in
                                       re.findall(rf'\{{"(/[^"]+)", {STRING}\}}', sources.read("src/ui/panels/page_help.c"))))
    yield "## Commands without a key"
    yield "Type `:` and the name; `Tab` completes it. The actions above work by their names too, as in `:failover`."
    has_key = {"none", *(action for _, _, action in defaults)}
    commands = {**dict(re.findall(rf"^    \{{{STRING}, {STRING}\}},", sources.read("src/replay/recorded_screen.c"), flags=re.M)),
                **{action: text for action, text in helps.items() if action not in has_key}}
    yield table(("command", "what it does"), ((f"`:{name}`", inline(text)) for name, text in commands.items()))
    yield "## Other keymaps"
    yield paragraph("""[default.keys](../../keymaps/default.keys) also has the keys of pages, popups and the prompt.
                    `--keymap vim` and `--keymap emacs` add the keys of [vim.keys](../../keymaps/vim.keys) or
                    [emacs.keys](../../keymaps/emacs.keys) to the defaults, and replace a default that has the same key.""")


def page() -> str:
    return markdown.page("Keys", "the files in `keymaps` and the texts of the console's help page", blocks())
