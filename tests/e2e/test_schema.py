"""The JSON Schema of the configuration, checked with a real validator, and the man page that is built from it."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import textwrap
import unittest
from typing import Any

import jsonschema
import labs
import parts
import yaml
from servers import free_blocks

PROGRAM = os.environ["FARSHORE"]
SOURCE = pathlib.Path(os.environ["FS_SOURCE_DIR"])
REGION = '{name: a, role: primary, nats: {urls: ["nats://127.0.0.1:1"], view: {anonymous: true}}}'
MINIMAL = f"version: 1\nregions:\n  - {REGION}\n"

# farshore and the schema must both accept these, and both refuse the next ones.
ACCEPTED = (
    MINIMAL + "name: 2024\nmouse: 'TRUE'\nverdict: {hold: 1m30s}\nrecording: {size: 1GiB}\nkubernetes: [anything]",
    MINIMAL + "kubernetes: {clusters: {region: a, context: c}, namespaces: shop, steps: [], replicas: [{workload: shop/web, count: 0}]}",
    MINIMAL + "kubernetes: {contexts: {a: c}}",
    MINIMAL + "verify: {publish_subject: null}",
    MINIMAL.replace("version: 1", "version: '1'").replace("primary", "Primary").replace('["nats://127.0.0.1:1"]', "127.0.0.1:1"),
    MINIMAL + "mouse: 1\nno_bell: 'Off'\ninterval: 2 seconds\nrecording: {keep: P30D, size: 1.5 GB}",
    MINIMAL + "controls:\nverdict:\nname:\ninterval: ~\nfailover: {priority: }\ndns: {records: []}\nrecording: {size: 20_000_000}",
    MINIMAL + "failover: {priority: APP/ORDERS}\ncontrols: {name: c, tcp: '127.0.0.1:1'}",
    MINIMAL + "x-timing: &t {interval: 2s}\ncontrols: [{<<: *t, name: c, tcp: '127.0.0.1:1'}]",
    MINIMAL.replace("version: 1", "version: ${ONE}").replace("primary", "'${ROLE}'")
    + "expand_env: true\nmouse: ${ONE}\ninterval: ${ONE}s\nrecording: {size: '${ONE}GiB'}",
    MINIMAL + "dns:\n  providers: {name: p, type: EXEC, command: /bin/true, zone: example.org}\n"
              "  records: {name: a.example.org, type: a, provider: p, targets: {a: 192.0.2.1}}",
)
REFUSED = (
    MINIMAL + "intervall: 1s", MINIMAL + "verdict: {hodl: 5s}", MINIMAL + "verdict: {hold: soon}", MINIMAL + "mouse: perhaps",
    MINIMAL + "name: [a, b]", MINIMAL + "lock: {regoin: a}", MINIMAL + "controls: [{tcp: 'a:1'}]", MINIMAL + "nats: {urls: [nats://a]}",
    MINIMAL + "failover: {priority: [{a: b}]}", MINIMAL.replace("anonymous", "anonymus"), MINIMAL.replace("primary", "main"),
    MINIMAL.replace("role: primary, ", ""), MINIMAL.replace("version: 1", "version: 2"), "version: 1",
    MINIMAL + "kubernetes: {clusters: [{region: a}]}", MINIMAL + "kubernetes: {clusters: [{region: a, context: c}], namespace: shop}",
    MINIMAL + "mouse: 2", MINIMAL + "interval: 5", MINIMAL + "verdict: {x-hold: 5s}",
)


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(arguments, capture_output=True, text=True, timeout=120, check=False,
                          env={**os.environ, "ONE": "1", "ROLE": "primary"})


class Schema(unittest.TestCase):
    """The schema that the program prints."""

    def setUp(self) -> None:
        self.schema = json.loads(run(PROGRAM, "config", "schema").stdout)
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "farshore.yaml"

    def errors(self, document: Any) -> list[str]:
        return [f"{error.json_path}: {error.message}" for error in jsonschema.Draft7Validator(self.schema).iter_errors(document)]

    def show(self, text: str) -> subprocess.CompletedProcess[str]:
        self.path.touch(mode=0o600)
        self.path.write_text(text, encoding="utf-8")
        return run(PROGRAM, "--config", str(self.path), "config", "show")

    def test_examples(self) -> None:
        """The docs, the released file with every key, and the template of `config init` are valid."""
        jsonschema.Draft7Validator.check_schema(self.schema)
        self.assertEqual(run(PROGRAM, "--config", str(self.path), "config", "init").returncode, 0)
        texts = [path.read_text(encoding="utf-8") for path in (self.path, *SOURCE.glob("tests/fixtures/*/every-key*.yaml"))]
        for page in (SOURCE / "README.md", *SOURCE.glob("docs/**/*.md")):
            texts += re.findall(r"^```yaml\n(.*?)^```", page.read_text(encoding="utf-8"), flags=re.M | re.S)
        man_page = (SOURCE / "docs/reference/farshore.yaml.5").read_text(encoding="utf-8")
        texts += re.findall(r"^\.EX\n(.*?)^\.EE", man_page.replace("\\-", "-"), flags=re.M | re.S)
        checked = 0
        for text in texts:
            document = next(yaml.safe_load_all(textwrap.dedent(text)))
            if set(document) <= {"providers", "records"}:
                document = {"dns": document}
            if set(document) & set(self.schema["properties"]):  # the others are Prometheus or Kubernetes files
                self.assertEqual(self.errors({**yaml.safe_load(MINIMAL), **document}), [], text)
                checked += 1
        self.assertGreaterEqual(checked, 16)

    def test_examples_of_forms_and_mistakes(self) -> None:
        """The schema and the program agree."""
        for text in (*ACCEPTED, *REFUSED):
            done, errors = self.show(text), self.errors(yaml.safe_load(text))
            expected = (0, False) if text in ACCEPTED else (78, True)
            self.assertEqual((done.returncode, bool(errors)), expected, f"{text}\n{done.stderr}{errors}")

    def test_examples_of_defaults(self) -> None:
        """Writing out the schema's defaults changes nothing."""
        def defaults(mapping: dict[str, Any]) -> dict[str, Any]:
            return {key: value["default"] for key, value in mapping["properties"].items() if "default" in value}
        definitions = self.schema["definitions"]
        short = {**yaml.safe_load(MINIMAL), "gate": {}, "controls": [{"name": "c", "tcp": "127.0.0.1:1"}]}
        full = {**short, **defaults(self.schema), "controls": [{**short["controls"][0], **defaults(definitions["controls"])}],
                **{name: defaults(definitions[name]) for name in ("verdict", "objectives", "failover", "recording", "gate", "copies")}}
        self.assertEqual((full["verdict"]["hold"], full["recording"]["size"]), ("60s", "4GiB"))
        shown = self.show(json.dumps(full))
        self.assertEqual((shown.returncode, shown.stdout), (0, self.show(json.dumps(short)).stdout), shown.stderr)

    def test_examples_of_defaults_with_remarks(self) -> None:
        """A remark beside the default in a key's help is not the default."""
        for name, default in (("failover.steps", "1m"), ("dns.providers", "30s")):
            self.assertEqual(self.schema["definitions"][name]["properties"]["timeout"]["default"], default)

    def test_examples_of_one_region(self) -> None:
        """`config check` counts one region in the singular."""
        self.path.write_text(MINIMAL, encoding="utf-8")
        self.assertRegex(run(PROGRAM, "config", "check", str(self.path)).stdout, "OK: 1 region\n")

    def test_lab(self) -> None:
        """The configuration of a lab, and the one that `config init` discovers from it, are valid."""
        if not (server := os.environ.get("FARSHORE_NATS_SERVER")):
            parts.skip("no nats-server")
        folder = str(self.path.parent / "lab")
        self.addCleanup(labs.run_lab, PROGRAM, folder, "down")
        dns = [] if os.environ.get("FARSHORE_DNS_SERVERS") else ["--no-dns"]
        labs.run_lab(PROGRAM, folder, "up", "--nats-server", server, "--base-port", str(free_blocks()),
                     "--rate", "0", "--no-observer", *dns)
        done = run("env", f"XDG_CONFIG_HOME={folder}", PROGRAM, "--config", str(self.path), "config", "init",
                   "--context", "sys-rg2", "--context", "app-rg2")
        self.assertEqual(done.returncode, 0, done.stderr)
        for path in (self.path, pathlib.Path(folder, "farshore.yaml")):
            self.assertEqual(self.errors(yaml.safe_load(path.read_text(encoding="utf-8"))), [], path)

    def test_man_pages(self) -> None:
        """groff has no warning about farshore.yaml(5), which has every key of the help."""
        if shutil.which("groff") is None:
            parts.skip("groff is not installed")
        done = run("groff", "-man", "-ww", "-Tascii", "-P-cbou", str(SOURCE / "docs/reference/farshore.yaml.5"))
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        keys = re.findall(r"^ +(\w+)  ", run(PROGRAM, "help", "config").stdout.partition("Keys of the file:")[2], flags=re.M)
        self.assertLessEqual({"password_command", "txt_wildcard_replacement"}, set(keys))
        self.assertEqual(set(keys) - set(re.findall(r"^ {5,7}(\w+)", done.stdout, flags=re.M)), set())


if __name__ == "__main__":
    parts.unittest_main(Schema)
