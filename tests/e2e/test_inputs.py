"""Files as editors save them, and files beyond the limits in docs/reference/formats.md. No test here connects anywhere."""

import os
import resource
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

PROGRAM = os.environ["FARSHORE"]
RECORDING = Path(os.environ["FS_SOURCE_DIR"], "tests/fixtures/0.1.0/failover.frec")
MIB = 1 << 20
HUGE = 1 << 30  # such files are sparse
LOGIN = "urls: ['nats://127.0.0.1:1'], "


def saved(text: str) -> Iterator[bytes]:
    """The same text from several editors."""
    windows = text.replace("\n", "\r\n")
    yield from (text.encode(), text.rstrip("\n").encode(), text.replace("\n", " \t\n").encode())
    yield from (("\ufeff" + windows).encode(encoding) for encoding in ("utf-8", "utf-16-le", "utf-16-be"))


class Inputs(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name: str, content: bytes = b"", size: int = 0) -> str:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        path.chmod(0o600)
        os.truncate(path, max(size, len(content)))
        return str(path)

    def expect(self, code: int, text: str, *words: str, before: Callable[[], None] | None = None) -> str:
        environment = {**os.environ, "XDG_CONFIG_HOME": str(self.folder), "XDG_STATE_HOME": str(self.folder)}
        done = subprocess.run([PROGRAM, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=120, check=False, env=environment, preexec_fn=before)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn(text, done.stdout)
        return done.stdout

    def config(self, nats: str, more: str = "") -> tuple[str, str]:
        regions = f"  - {{name: rg1, role: primary, nats: {{{nats}}}}}\n  - {{name: rg2, role: standby}}\n"
        return "--config", self.write("farshore.yaml", f"version: 1\nregions:\n{regions}{more}".encode())

    def check(self, code: int, text: str, nats: str) -> None:
        self.expect(code, text, *self.config(nats), "config", "check")

    def test_themes_and_keymaps_read_the_same_from_every_editor(self) -> None:
        text = "color key 200 default\n# grün\ncolor sev.ok 33 default\n"
        results = {self.expect(0, "", "theme", "check", self.write("a.theme", content)) for content in saved(text)}
        self.assertEqual(len(results), 1)
        self.assertNotIn(self.expect(0, "", "theme", "check", self.write("a.theme")), results)
        for content in saved("# first\nbnid x quit\n"):
            self.expect(1, 'a.keys:2: unknown command "bnid"', "keymap", "check", self.write("a.keys", content))

    def test_a_theme_or_keymap_is_never_cut_or_passed_over(self) -> None:
        self.expect(0, "", "theme", "check", self.write("a.theme", b"\n" * 256 * 1024))
        self.expect(1, "limit of 256 KiB", "theme", "check", self.write("a.theme", b"\n" * (256 * 1024 + 1)))
        self.write("farshore/keymaps/vim.keys", size=HUGE)
        self.expect(1, "vim.keys: larger than the limit of 256 KiB", "keymap", "check", "vim")
        self.expect(1, "save the file as UTF-8", "theme", "check", self.write("a.theme", "# x".encode("utf-16-le")))

    def test_contexts(self) -> None:
        for content in saved('{\n"url": "nats://127.0.0.1:1",\n"creds": "/nowhere/grün.creds"\n}\n'):
            self.check(78, "/nowhere/grün.creds: No such file", "context: " + self.write("a.json", content))
        self.check(78, "limit of 64 levels", "context: " + self.write("a.json", b'{"a":' + b"[" * 5000))
        self.check(78, "limit of 65535 bytes", "context: " + self.write("a.json", size=HUGE))

    def test_secrets(self) -> None:
        login = LOGIN + "view: {user: view, password_file: %s}"
        self.check(0, "not UTF-8", login % self.write("password", "grün".encode("cp1252")))
        self.check(78, "limit of 65535 bytes", login % self.write("password", size=HUGE))
        self.check(78, "limit of 65535 bytes", login % self.write("password", ("€" * 30000).encode("utf-16")))

    def test_blanks_in_a_dns_key_draw_a_warning_unless_they_are_skipped(self) -> None:
        self.write("key", b"c2VjcmV0 \n")
        for provider, warns in (("powerdns, url: 'http://127.0.0.1:1'", True), ("rfc2136, url: 'dns://127.0.0.1:1', key_name: a", False)):
            dns = f"dns: {{providers: [{{name: main, zone: lab.test., key_file: key, type: {provider}}}]}}\n"
            self.assertEqual("white space" in self.expect(0, "", *self.config(LOGIN, dns), "config", "check"), warns)

    def test_a_bad_tls_file_is_explained(self) -> None:
        block = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----"
        for content, size, cause in ((block.encode("utf-16"), 0, "as UTF-8"), (b"\x30\x82\x01\x00", 0, "DER"),
                                     (block.replace("\n", "\r").encode(), 0, "in PEM format"),
                                     (2 * block.encode(), 0, "share a line"), (b"", HUGE, "limit of 16 MiB")):
            path = self.write("a.pem", content, size)
            self.check(78, cause, LOGIN + f"tls: {{ca: {path}}}")
            self.check(78, cause, LOGIN + f"tls: {{cert: {path}, key: {path}}}")

    def test_stream_configs(self) -> None:
        plan = (*self.config(LOGIN), "plan", "fence", "--stream-config")
        for content in saved('{\n"name": "A",\n"mirror": {"name": "B"}\n}\n'):
            self.expect(64, "the config of a mirror", *plan, self.write("a.json", content))
        self.expect(64, "limit of 8 MiB", *plan, self.write("a.json", size=HUGE))

    def test_a_huge_journal_is_refused(self) -> None:
        self.write("farshore/runs/a.jsonl", size=HUGE)
        self.expect(64, "limit of 256 MiB", *self.config(LOGIN), "run", "--resume", "a", "--reason", "test")

    def test_a_large_file_that_is_no_recording_is_not_searched(self) -> None:
        foreign_zstd = b"\x28\xb5\x2f\xfd\x20\x02\x11\x00\x00x\n"
        for content in (b"", foreign_zstd):
            self.expect(3, "no frame in the first or last 4 MiB", "verify", self.write("a.frec", content, HUGE))

    def test_a_large_recording_opens_if_one_end_is_intact(self) -> None:
        content = RECORDING.read_bytes()
        for damaged in (content + bytes(9 * MIB), bytes(9 * MIB) + content):
            self.expect(2, "are damaged", "verify", self.write("a.frec", damaged))

    def test_replay_works_with_little_address_space(self) -> None:
        program = Path(PROGRAM).read_bytes()
        if b"__asan_init" in program or b"__tsan_init" in program:
            self.skipTest("a sanitizer cannot start under ulimit -v")
        expected = self.expect(0, "rg1", "replay", str(RECORDING), "--plain")
        self.expect(0, expected, "replay", str(RECORDING), "--plain",
                    before=lambda: resource.setrlimit(resource.RLIMIT_AS, (1000000 * 1024,) * 2))


if __name__ == "__main__":
    unittest.main()
