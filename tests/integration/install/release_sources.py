"""A release is built only from current sources or from those of an SBOM. Nothing is compiled, and no network is used.

Usage: release_sources.py
"""
import hashlib
import json
import os
import pathlib
import platform
import random
import re
import subprocess
import sys
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "scripts"
sys.path.insert(0, str(SCRIPTS))
import sbom  # noqa: E402

NATIVE = "arm64" if platform.machine() == "aarch64" else "amd64"
PACKAGES = re.search(r"packages=\((.*)\)", (SCRIPTS / "static-libraries").read_text())[1].split()
DSC = b"Source: test\nChecksums-Sha256:\n " + hashlib.sha256(b"code").hexdigest().encode() + b" 4 test.orig.tar.gz\n"
PARTS = [*(sbom.Part("source", name, "1:1.2+dfsg-3~deb13u1", hashlib.sha256(DSC).hexdigest()) for name in PACKAGES),
         sbom.Part("tool", "libgcc-12-dev", "12.2.0-14")]


def document(parts=PARTS):
    return json.dumps(sbom.document_of(parts, "0.5.0", NATIVE)).encode()


class Sources(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="farshore-sources-")))
        # apt knows no mirror of this machine, and the only other one is an empty folder.
        (self.folder / "apt.conf").write_text('Dir::Etc::SourceList "/dev/null";\nDir::Etc::SourceParts "/dev/null";\n')
        (self.folder / "clang-22").symlink_to("/usr/bin/env")  # The quick tier installs no clang. Any file of a package stands in.
        self.env = {**os.environ, "XDG_CACHE_HOME": str(self.folder), "APT_CONFIG": str(self.folder / "apt.conf"),
                    "FARSHORE_DEBIAN_MIRROR": f"file:{self.folder}/debian", "PATH": f"{self.folder}:{os.environ['PATH']}"}
        self.sources = self.folder / "farshore/static/sources"

    def build(self, listed=None):
        options = []
        if listed is not None:
            (self.folder / "sbom.json").write_bytes(listed)
            options = ["--versions", self.folder / "sbom.json"]
        done = subprocess.run([SCRIPTS / "static-libraries", NATIVE, *options], env=self.env, capture_output=True, text=True, timeout=60)
        self.assertEqual(done.stdout, "")
        return done.returncode, done.stderr

    def expect(self, result, code, text):
        self.assertIn(text, result[1])
        self.assertEqual(result[0], code, result[1])

    def store(self, name, dsc=DSC, code=b"code"):
        self.sources.mkdir(parents=True, exist_ok=True)
        (self.sources / f"{name}_1.2+dfsg-3~deb13u1.dsc").write_bytes(dsc)
        (self.sources / "test.orig.tar.gz").write_bytes(code)

    def test_a_failed_update_ends_the_build(self):
        self.expect(self.build(), 3, "cannot get Debian's current list of sources")

    def test_a_listed_version_that_cannot_be_fetched_says_where_to_find_it(self):
        result = self.build(document())
        self.expect(result, 3, f"source package {PACKAGES[0]} 1:1.2+dfsg-3~deb13u1;")
        self.expect(result, 3, f"from Debian's snapshot archive into {self.sources}")

    def test_a_stored_source_counts_only_with_the_listed_checksums(self):
        self.store(PACKAGES[0])
        self.expect(self.build(document()), 3, f"cannot fetch the source package {PACKAGES[1]} ")
        for change in ({"dsc": DSC + b"\n"}, {"code": b"other"}):
            self.store(PACKAGES[0], **change)
            self.expect(self.build(document()), 3, f"cannot fetch the source package {PACKAGES[0]} ")

    def test_a_list_that_lacks_a_library_is_refused(self):
        self.expect(self.build(document([part for part in PARTS if part.name != "openssl"])), 65, "lists no version of openssl")

    def test_another_file_is_refused(self):
        self.expect(self.build(b"openssl=3.5.7\n"), 65, "Expected the file farshore-VERSION-linux-ARCH.cdx.json")


class Sbom(unittest.TestCase):
    def test_it_is_read_as_it_was_written(self):
        self.assertEqual(sbom.parts_in(document()), PARTS)

    def test_a_package_url_has_the_escaped_version(self):
        urls = [component.get("purl") for component in json.loads(document())["components"]]
        self.assertIn("pkg:deb/debian/openssl@1%3A1.2%2Bdfsg-3~deb13u1?arch=source&distro=debian-13", urls)

    def test_a_library_with_two_versions_is_refused(self):
        with self.assertRaisesRegex(ValueError, "listed twice"):
            sbom.parts_in(document([*PARTS, PARTS[0]]))

    def test_fuzzed_files_are_refused_or_give_only_safe_words(self):
        tokens, generator = re.findall(rb'"[^"]*"|[^"]', document(PARTS[-2:])), random.Random(1)
        others = [b"null", b"1", b"[]", b"{}", b'""', b'"../x"', b'"a b"', b'"-o"', b'"1\\n"', b"\xff", b"", *tokens]
        refused = 0
        for _ in range(5000):
            changed = list(tokens)
            changed[generator.randrange(len(changed))] = generator.choice(others)
            try:
                parts = sbom.parts_in(b"".join(changed))
            except ValueError:
                refused += 1
                continue
            for part in parts:
                self.assertRegex(f"{part.name}_{part.version}", r"\A\w[\w.+~:-]*\Z")
        self.assertTrue(0 < refused < 5000, refused)


if __name__ == "__main__":
    unittest.main()
