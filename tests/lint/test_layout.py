#!/usr/bin/env python3
"""test_layout.py - comment_paths.py and unit_folders.py find what they are there to catch, and nothing else.

Usage: test_layout.py      (unittest's exit code)
"""
import unittest

import comment_paths
import test_lint
import unit_folders


class Layout(test_lint.Tree):
    def setUp(self) -> None:
        super().setUp()
        self.put("src/core/plan/dns/plan_flip.c", "")
        self.put("tests/lint/exempt.txt", "tests/unit/core/old/test_old.c\n")
        self.put("tests/unit/core/old/test_old.c", "/* core/plan_flip.c */\n")


class CommentPathsTest(Layout):
    def findings(self, name: str, text: str) -> list[str]:
        self.put(name, text)
        return [finding.removeprefix(f"{name}:").removesuffix(" does not exist") for finding in comment_paths.check(self.root)]

    def test_a_wrong_folder_or_name_is_found_with_its_line(self) -> None:
        text = "/* core/plan_flip.c;\n * plan/plan_flip.c, plan_flop.c. */\nint a;\n// core/harm (tests/unit/core/fate) guard_NAME.c\n"
        self.assertEqual(self.findings("src/base/a.c", text),
                         ["1: core/plan_flip.c", "2: plan/plan_flip.c", "2: plan_flop.c", "4: core/harm", "4: tests/unit/core/fate",
                          "4: guard_NAME.c"])

    def test_the_end_of_a_real_path_passes(self) -> None:
        text = "/* src/core/plan/dns/plan_flip.c, dns/plan_flip.c, plan_flip.c, core/plan, base/text.h, plan_NAME.c, core/plan/*.c */\n"
        self.assertEqual(self.findings("src/base/a.c", text), [])

    def test_other_projects_prose_and_code_pass(self) -> None:
        text = '/* nats.c, server/stream.go, retries/standard.py, account/stream, /usr/include/a_b.h */\nf("/* core/gone.c */");\n'
        self.assertEqual(self.findings("src/base/a.c", text), [])

    def test_a_script_has_comments_and_docstrings(self) -> None:
        text = '"""One.\ncore/one.c\n"""\nf(" # core/no.c")  # core/two.c\nx = """\n# core/no.c\n"""\n'
        self.assertEqual(self.findings("scripts/a.py", text), ["2: core/one.c", "4: core/two.c"])


class UnitFoldersTest(Layout):
    def findings(self, name: str) -> str:
        self.put(f"tests/unit/{name}", "")
        return "\n".join(unit_folders.check(self.root))

    def test_a_folder_that_src_lacks_is_found(self) -> None:
        self.assertIn("src/core/old does not exist", self.findings("core/old/test_new.c"))

    def test_a_test_above_its_source_is_found(self) -> None:
        self.assertIn("move the test to tests/unit/core/plan/dns", self.findings("core/plan/test_plan_flip.c"))

    def test_a_test_in_its_place_passes(self) -> None:
        for name in ("core/plan/dns/test_plan_flip.c", "core/plan/test_priority.c", "base/test_plan_flip.c"):
            self.assertEqual(self.findings(name), "")


if __name__ == "__main__":
    unittest.main()
