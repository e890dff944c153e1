"""Every link of the installed manual leads somewhere.

Usage: installed_manual.py

It installs a copy of the source with the project's own rules, but without the programs, so it needs no build.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(SOURCE / "tests/lint"))
import links  # noqa: E402

PROJECT = """cmake_minimum_required(VERSION 3.25)
project(farshore LANGUAGES NONE)
set(CMAKE_INSTALL_LIBDIR lib)
include(GNUInstallDirs)
include(cmake/Install.cmake)
"""


class InstalledManual(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="farshore manual-"))).resolve()
        self.source, self.stage = self.folder / "source", self.folder / "stage"
        for name in ("cmake", "docs", "examples", "keymaps", "packaging", "scripts", "themes"):
            shutil.copytree(SOURCE / name, self.source / name)
        for path in (*SOURCE.glob("*.md"), SOURCE / "LICENSE"):
            shutil.copy(path, self.source)
        (self.source / "tests").symlink_to(SOURCE / "tests")
        (self.source / "CMakeLists.txt").write_text(PROJECT)

    def install(self, *options):
        for words in (["-G", "Ninja", "-S", "source", "-B", "build", *options], ["--install", "build", "--prefix", self.folder / "usr"]):
            subprocess.run(["cmake", *words], cwd=self.folder, env={**os.environ, "DESTDIR": str(self.stage)}, umask=0o077,
                           stdout=subprocess.DEVNULL, check=True, timeout=120)
        [changelog] = self.stage.rglob("CHANGELOG.md")
        return changelog.parent

    def assert_links_work(self, manual):
        self.assertEqual([f"{page.relative_to(manual)}: {message}" for page in manual.rglob("*.md")
                          for message in links.check_links(page, page.read_text())], [])

    def test_every_link_works(self):
        self.assert_links_work(self.install())

    def test_every_link_works_with_the_manual_outside_the_prefix(self):
        self.assert_links_work(self.install(f"-DCMAKE_INSTALL_DOCDIR={self.folder}/elsewhere"))

    def test_installing_twice_leaves_a_page_as_it_is(self):
        text = "# Page\n\nCMake must keep ; and [ and \\1 and ${this} and ….\n\n## Stays\n"
        page = pathlib.Path("docs", "new", "page.md")
        (self.source / page).parent.mkdir()
        (self.source / page).write_text(text)
        self.install()
        manual = self.install()
        self.assert_links_work(manual)
        self.assertEqual((manual / page).read_text(), text)

    def test_the_pages_are_readable_and_in_the_manifest(self):
        self.assertEqual({page.stat().st_mode & 0o777 for page in self.install().rglob("*.md")}, {0o644})
        self.assertCountEqual((self.folder / "build/install_manifest.txt").read_text().splitlines(),
                              [f"/{path.relative_to(self.stage)}" for path in self.stage.rglob("*") if path.is_file()])


if __name__ == "__main__":
    unittest.main()
