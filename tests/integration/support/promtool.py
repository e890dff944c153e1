"""Run Prometheus' promtool on metrics, and on the shipped alert rules."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from labs import Failure

SOURCE = pathlib.Path(__file__).resolve().parents[3]
RULES = SOURCE / "packaging/prometheus/farshore.rules.yml"
MINUTES = 40  # longer than the `for` of any rule


def program() -> str:
    """The path of promtool. Without one, the test ends as skipped."""
    path = os.environ.get("FARSHORE_PROMTOOL")
    if not path:
        print("no promtool: FARSHORE_PROMTOOL is empty; scripts/fetch/promtool prints its value")
        sys.exit(77)
    return path


def run(*arguments: str, text: str = "") -> None:
    done = subprocess.run([program(), *arguments], input=text, capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        raise Failure(f"promtool {' '.join(arguments)}: exit {done.returncode}\n{done.stdout}{done.stderr}")


def run_on(document: dict, *arguments: str) -> None:
    """The last argument is a file with the document. JSON is valid YAML."""
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump(document, file)
        file.flush()
        run(*arguments, file.name)


def samples(text: str) -> dict[str, str]:
    """{series: value} of a text in the exposition format."""
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if line and not line.startswith("#"))


def case(name: str, series: dict[str, str], firing: set[str]) -> dict:
    """A test that exactly these alerts fire after MINUTES. A plain number is constant; others are in promtool's notation."""
    rows = [{"series": key, "values": value if "x" in value else f"{value}+0x{MINUTES}"} for key, value in series.items()]
    expected = [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in sorted(firing)]
    query = {"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{MINUTES}m", "exp_samples": expected}
    return {"name": name, "interval": "1m", "input_series": rows, "promql_expr_test": [query]}


def test_rules(cases: list[dict]) -> None:
    run_on({"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": cases}, "test", "rules")
