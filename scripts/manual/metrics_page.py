"""docs/reference/metrics.md. The sources name every metric, and the goldens add the number of each state."""
import re
from collections.abc import Iterator

from . import markdown, sources
from .markdown import inline, paragraph, table
from .sources import STRING

GROUPS = (("Status", "src/report/status/*.c", "`farshore status --prometheus` prints these, and the observer serves them on `/metrics`."),
          ("Webhooks", "src/webhooks/*.c", "The observer adds these if it has webhooks. Their labels are `webhook` and `type`."),
          ("Readiness", "src/observer/observer_check.c", "The observer adds these with `--check-interval`."),
          ("Check", "src/report/check/*.c", "`farshore check --prometheus` prints these."))
INTRODUCTION = """This page lists every Prometheus metric of farshore. Use it when you write a query or an alert of your own.
[Monitoring](../tasks/monitoring.md) explains how to scrape them and has ready alerts, and [Formats](formats.md#status-metrics) has their
labels and conventions."""


def help_in_source(name: str, text: str) -> str:
    """The help follows the metric's name, or the first use of the constant that holds the name."""
    if constant := re.search(rf'char (\w+)\[\] = "{name}";', text):
        return re.search(rf"prom_head\(out, {constant[1]},\s+{STRING}", text[constant.end():])[1]
    return re.search(rf'"{name}",\s+(?:"gauge", |"counter", )?{STRING}', text)[1]


def blocks() -> Iterator[str]:
    printed = dict(re.findall(r"^# HELP (\w+) (.*)$", sources.read("tests/golden/*/*.prom"), flags=re.M))
    yield paragraph(INTRODUCTION)
    for title, files, note in GROUPS:
        text = sources.read(files)
        yield f"## {title}"
        yield note
        yield table(("metric", "meaning"), ((f"`{name}`", inline(printed.get(name) or help_in_source(name, text)))
                                            for name in sorted(set(re.findall(r'"(farshore_\w+)"', text)))))


def page() -> str:
    return markdown.page("Metrics", "the HELP texts in the sources", blocks())
