#!/usr/bin/env python3
"""Rewrite the files that are generated from the program: pages of the manual, man pages, the JSON Schema and the completion scripts.

Usage: scripts/man.py FARSHORE            update them
       scripts/man.py FARSHORE --check    exit with 1 if that would change one

farshore-lab must be beside FARSHORE, because it has the help of the lab's subcommands.
"""
import json
import sys

from manual import commands_page, config_page, help_text, keys_page, man_pages, metrics_page, steps_page
from manual.help_text import output_of
from manual.sources import ROOT

COMPLETIONS = {"bash": "farshore.bash", "zsh": "_farshore", "fish": "farshore.fish"}


def generated_files(program: str) -> dict[str, str]:
    texts = help_text.read(program)
    schema_text = output_of(program, "config", "schema")
    schema = json.loads(schema_text)
    man = {"docs/reference/farshore.1": man_pages.commands(texts), "docs/reference/farshore.yaml.5": man_pages.config_keys(schema)}
    return {"docs/farshore.schema.json": schema_text,
            "docs/reference/commands.md": commands_page.page(texts),
            "docs/reference/configuration-keys.md": config_page.page(schema),
            "docs/reference/keys.md": keys_page.page(),
            "docs/reference/metrics.md": metrics_page.page(),
            "docs/develop/step-index.md": steps_page.page(),
            **{name: man_pages.updated((ROOT / name).read_text(encoding="utf-8"), lines) for name, lines in man.items()},
            **{f"packaging/completions/{name}": output_of(program, "completion", shell) for shell, name in COMPLETIONS.items()}}


def main() -> int:
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 64
    code = 0
    for name, text in generated_files(sys.argv[1]).items():
        path = ROOT / name
        if not sys.argv[2:]:
            path.write_text(text, encoding="utf-8")
        elif not path.exists() or path.read_text(encoding="utf-8") != text:
            print(f"{name} is out of date: run scripts/man.py {sys.argv[1]}", file=sys.stderr)
            code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
