#!/ usr / bin / env python3
"""test_lint.py - the lint tests fail on what they are there to catch.

Usage: CC=cc NM=nm test_lint.py      (unittest's exit code)
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import calls
import core_symbols
import early_return
import form
import headers
import layers
import links
import one_way
import system_calls

HERE = pathlib.Path(__file__).resolve().parent


class Tree(unittest.TestCase):
    """A small project in a temporary folder."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="farshore-lint-")
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.put("include/farshore/base/text.h", "/* text */\n#ifndef TEXT_H\n#define TEXT_H\nint text(void);\n#endif\n")
        self.put("include/farshore/ui/grid.h", "/* grid */\n#ifndef GRID_H\n#define GRID_H\nint grid(void);\n#endif\n")
        self.put("include/farshore/feeds/nats.h", "/* nats */\n#ifndef NATS_H\n#define NATS_H\nint feed(void);\n#endif\n")
        self.put("src/base/text.c", '/* text */\n#include "farshore/base/text.h"\n')

    def put(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path


class SystemCallsTest(Tree):
    def test_only_one_file_and_the_lab_may_call_linux(self):
        code = '/* pipe2() of "/proc/1"\n */\nint a = pipe2(ends, 0);\nchar *b = "/proc/self";\nint c = closefrom(3);\n'
        for name in ("src/base/system.c", "src/lab/up.c", "src/ui/term.c"):
            self.put(name, code)
        self.assertEqual([finding.split(" is ")[0] for finding in system_calls.check(self.root)],
                         ["src/lab/up.c:5: closefrom", "src/ui/term.c:3: pipe2", "src/ui/term.c:4: /proc/",
                          "src/ui/term.c:5: closefrom"])


class OneWayTest(Tree):
    def test_each_second_way_is_found_outside_its_owner(self):
        text = ('/* sleep(1), "$JS.API.INFO" */\nclock_sleep_ns(1); wait_sleep(1);\nask("$JS.API.INFO");\nstep->values[0] = value;\n'
                'x = step->values[0].name;\nprint("{\\"seq\\":%d}");\nJOIN(plan, "{\\"a\\":", a);\nask("{\\"a\\":1}");\n')
        for name in ("src/actions/a.c", "src/core/plan/a.c", "src/core/plan/step_builder.c", "include/farshore/core/formats/js_api.h"):
            self.put(name, text)
        self.assertEqual([finding.split(": ")[0].removeprefix("src/") for finding in one_way.check(self.root)],
                         [*(f"actions/a.c:{line}" for line in (2, 3, 6, 7)), *(f"core/plan/a.c:{line}" for line in (3, 4, 6, 7)),
                          *(f"core/plan/step_builder.c:{line}" for line in (3, 6, 7))])


class EarlyReturnTest(Tree):
    def test_each_form_of_a_chain_is_found(self):
        chains = ["status = status == ST_OK ? next(a ? 1 : 2, b) : status;", "return own != ST_OK ? own : next();",
                  "self->status = self->status == ST_OK && more\n ? next() : self->status;",
                  "checked = checked == STEP_CHECK_YES ? next() : checked;"]
        others = ["return status == ST_END ? ST_OK : status;", "next(status == ST_OK ? err : NULL, status);",
                  "/* status == ST_OK ? next() : status */", "if (status == ST_OK) { return more ? ST_END : status; }"]
        self.put("src/base/a.c", "\n".join(chains + others))
        self.assertEqual([finding.split(":")[1] for finding in early_return.check(self.root)], ["1", "2", "3", "5"])


class LayersTest(Tree):
    def findings(self, name, text):
        self.put(name, text)
        return layers.Layers(self.root).run()

    def check_one(self, name, text, part):
        findings = self.findings(name, text)
        self.assertEqual(len(findings), 1, findings)
        self.assertIn(part, findings[0])
        self.assertTrue(findings[0].startswith(name), findings[0])

    def test_good_tree_is_quiet(self):
        self.put("src/ui/term/cell.h", "/* cell */\n")
        self.assertEqual(self.findings("src/ui/term/grid.c", '/* g */\n#include "farshore/ui/grid.h"\n'
                                       '\n#include <string.h>\n\n#include <curses.h>\n\n'
                                       '#include "cell.h"\n#include "farshore/base/text.h"\n'), [])

    def test_base_may_not_use_ui(self):
        self.check_one("src/base/a.c", '#include "farshore/ui/grid.h"\n', "base may not use ui")

    def test_ui_may_not_use_feeds(self):
        self.check_one("src/ui/term/a.c", '#include "farshore/feeds/nats.h"\n', "ui may not use feeds")

    def test_public_headers_are_held_too(self):
        self.check_one("include/farshore/core/util/a.h", '#include "farshore/ui/grid.h"\n',
                       "core may not use ui")

    def test_public_header_may_not_include_a_private_one(self):
        self.put("src/ui/term/cell.h", "/* cell */\n")
        self.check_one("include/farshore/ui/a.h", '#include "cell.h"\n', "private")

    def test_private_header_of_another_module(self):
        self.put("src/ui/term/cell.h", "/* cell */\n")
        self.check_one("src/cli/a.c", '#include "cell.h"\n', "not in this folder")
        self.check_one("src/cli/a.c", '#include "../ui/term/cell.h"\n', "not a path from src/")
        self.check_one("src/cli/a.c", '#include "ui/term/cell.h"\n', "private to ui")

    def test_folders_of_one_module_have_an_order(self):
        self.put("src/ui/term/cell.h", "/* cell */\n")
        self.assertEqual(self.findings("src/ui/panels/a.h", '#include "ui/term/cell.h"\n'), [])
        self.check_one("src/ui/term/a.c", '#include "ui/panels/a.h"\n', "ui/term may not use ui/panels")

    def test_session_may_not_use_the_console(self):
        self.put("include/farshore/console/a.h", "/* a */\n")
        self.assertEqual(self.findings("src/cli/a.c", '#include "farshore/console/a.h"\n'), [])
        self.check_one("src/session/a.c", '#include "farshore/console/a.h"\n', "session may not use console")

    def test_module_without_public_headers_is_private(self):
        self.put("src/console/a.h", "/* a */\n")
        self.check_one("src/cli/a.c", '#include "console/a.h"\n', "private to console")

    def test_feature_has_its_folders_place_in_the_order(self):
        self.put("src/core/plan/dns/a.h", "/* a */\n")
        self.assertEqual(self.findings("src/core/plan/moves/b.c", '#include "core/plan/dns/a.h"\n'), [])
        self.check_one("src/core/health/dns/b.c", '#include "core/plan/dns/a.h"\n', "core/health/dns may not use core/plan/dns")

    def test_unknown_feature_is_refused(self):
        self.check_one("src/core/plan/misc/a.c", "/* a */\n", "not in tests/lint/order.txt")

    def test_header_of_core_needs_a_folder(self):
        self.check_one("include/farshore/core/a.h", "/* a */\n", "named like its source's")

    def test_folder_without_a_place_in_the_order(self):
        self.check_one("src/ui/misc/a.c", "/* a */\n", "not in tests/lint/order.txt")

    def test_curses_outside_ui(self):
        self.check_one("src/cli/a.c", "#include <curses.h>\n", "cli may not use <curses.h>")

    def test_nats_in_ui_and_loop_in_core(self):
        self.check_one("src/ui/term/a.c", "#include <nats/nats.h>\n", "ui may not use <nats/nats.h>")
        (self.root / "src/ui/term/a.c").unlink()
        self.check_one("src/core/util/a.c", "#include <ev.h>\n", "core may not use <ev.h>")

    def test_core_may_not_know_system_calls(self):
        self.check_one("src/core/util/a.c", "#  include <unistd.h>\n", "core is pure")

    def test_unknown_library_is_refused(self):
        self.check_one("src/cli/a.c", "#include <glib.h>\n", "no table")

    def test_missing_header_and_unknown_module(self):
        self.check_one("src/cli/a.c", '#include "farshore/base/gone.h"\n', "does not exist")
        (self.root / "src/cli/a.c").unlink()
        self.check_one("src/extra/a.c", "/* nothing */\n", "no module extra")

    def test_own_header_comes_first(self):
        self.check_one("src/base/text.c", '#include <string.h>\n#include "farshore/base/text.h"\n',
                       "own header")

    def test_cmake_uses_are_held_too(self):
        self.check_one("src/ui/CMakeLists.txt", "fs_module(ui\n SOURCES a.c\n USES core lab LIBS x)\n",
                       "ui may not use lab")


class FormTest(Tree):
    def findings(self, name, text):
        self.put(name, text)
        return form.check(self.root)

    def test_good_tree_is_quiet(self):
        body = "    a();\n" * form.FUNCTION_LINES
        self.assertEqual(self.findings("src/base/a.c", "/* a */\nvoid f(void)\n{\n" + body + "}\n"), [])

    def test_long_function(self):
        body = "    a();\n" * (form.FUNCTION_LINES + 1)
        findings = self.findings("src/base/a.c", "/* a */\nvoid f(void)\n{\n" + body + "}\n")
        self.assertEqual(findings, ["src/base/a.c:3: function of 61 lines, at most 60"])

    def test_marks_paths_and_typedefs(self):
        self.assertIn("later", self.findings("docs/a.md", "TO" + "DO: write\n")[0])
        (self.root / "docs/a.md").unlink()
        self.assertIn("machine", self.findings("scripts/a", "cd /ho" + "me/bob/farshore\n")[0])
        (self.root / "scripts/a").unlink()
        self.assertIn("typedef", self.findings("src/base/a.c", "/* a */\ntypedef struct a a;\n")[0])

    def test_file_without_a_purpose(self):
        self.assertIn("comment", self.findings("src/base/a.c", "int a;\n")[0])


class HeadersTest(Tree):
    def test_header_that_needs_another_one(self):
        compiler = os.environ.get("CC", "cc")
        self.assertEqual(headers.check(self.root, compiler), [])
        self.put("include/farshore/base/bad.h", "/* bad */\nsize_t bad(void);\n")
        findings = headers.check(self.root, compiler)
        self.assertEqual(len(findings), 1)
        self.assertIn("farshore/base/bad.h: does not compile alone", findings[0])

    def test_header_without_a_guard(self):
        self.put("include/farshore/base/bad.h", "/* bad */\nstruct bad {\n    int a;\n};\n")
        self.assertEqual(len(headers.check(self.root, os.environ.get("CC", "cc"))), 1)


class LinksTest(Tree):
    def test_links_and_paths(self):
        self.put("docs/B.md", "# The `b` page\n```sh\n# gone\n```\n")
        self.put("docs/A.md", "[b](B.md#the-b-page) `src/base/text.c` `src/base/NAME.c`\n"
                              "[c](C.md) [b](B.md#gone) `src/base/gone.c`\n")
        self.assertEqual(links.check(self.root), ["docs/A.md:2: C.md does not exist", "docs/A.md:2: B.md has no heading #gone",
                                                  "docs/A.md:2: src/base/gone.c does not exist"])


class CallsTest(Tree):
    def findings(self, lower, upper):
        commands = []
        for name, text in (("src/ui/term/a.c", lower), ("src/ui/panels/b.c", upper)):
            source = self.put(name, text)
            command = [os.environ.get("CC", "cc"), "-o", f"{source.name}.o", "-c", str(source)]
            subprocess.run(command, cwd=self.root, check=True)
            commands.append({"directory": str(self.root), "file": str(source), "command": " ".join(command)})
        self.put("compile_commands.json", json.dumps(commands))
        return calls.check(self.root, self.root, os.environ.get("NM", "nm"))

    def test_call_down_is_quiet(self):
        self.assertEqual(self.findings("void a(void) {}", "void a(void); void b(void) { a(); }"), [])

    def test_call_up(self):
        self.assertEqual(self.findings("void b(void); void a(void) { b(); }", "void b(void) {}"),
                         ["src/ui/term/a.c: ui/term may not use b of ui/panels"])

    def test_list_may_name_a_constant_descriptor_above_it(self):
        self.assertEqual(self.findings("extern const int b; const int *const a = &b;", "const int b = 1;"), [])


class CoreSymbolsTest(Tree):
    def archive(self, **sources):
        objects = []
        for name, text in sources.items():
            source = self.put(f"{name}.c", text)
            objects.append(str(source.with_suffix(".o")))
            subprocess.run([os.environ.get("CC", "cc"), "-O0", "-c", str(source), "-o", objects[-1]],
                           check=True)
        archive = str(self.root / "libcore.a")
        subprocess.run(["ar", "rcs", archive, *objects], check=True)
        return archive

    def findings(self, **sources):
        return core_symbols.check(self.archive(**sources), HERE / "core_symbols.allow",
                                  os.environ.get("NM", "nm"))

    def test_pure_objects_that_use_each_other_are_quiet(self):
        self.assertEqual(self.findings(
            one="#include <string.h>\nsize_t one(const char *t) { return strlen(t); }",
            three="#include <stdio.h>\nint three(char *t, int n) { return snprintf(t, 9, \"%d\", n); }",
            two="int one(const char *);\nint hash_text(void);\n"
                "int two(void) { return one(\"\") + hash_text(); }"), [])

    def test_io_clock_heap_and_printf_are_caught(self):
        for call in ("puts(\"\")", "(int)time(0)", "malloc(1) != 0", "printf(\"%d\", 1)",
                     "setlocale(0, 0) != 0", "log_write()", "localtime(0) != 0", "alloc_heap()"):
            code = ("#include <locale.h>\n#include <stdio.h>\n#include <stdlib.h>\n#include <time.h>\n"
                    "int log_write(void);\nint alloc_heap(void);\n"
                    f"int f(void) {{ return {call}; }}")
            findings = self.findings(bad=code)
            self.assertEqual(len(findings), 1, (call, findings))
            self.assertIn("bad.o: core may not reach", findings[0])

    def test_empty_archive_is_no_success(self):
        self.assertEqual(len(self.findings(empty="extern int nothing;\n")), 1)


class TidyTest(Tree):
    """With a clang-tidy that counts how often it is asked, and dislikes the word "bad"."""

    def setUp(self):
        super().setUp()
        tool = self.put("bin/clang-tidy-22", '#!/bin/sh\n[ "$1" = --version ] && exit\nfor file; do :; done\n'
                                          f'echo >>{self.root}/asked\n! grep bad "$file"\n')
        tool.chmod(0o755)
        self.put("asked", "")
        self.put("build/compile_commands.json", json.dumps([{
            "directory": str(self.root / "build"), "file": str(self.root / "src/base/text.c"),
            "command": f"{os.environ.get('CC', 'cc')} -I{self.root}/include -o text.o -c ../src/base/text.c"}]))

    def run_tidy(self):
        """Its exit code, and how often clang-tidy was asked till then."""
        done = subprocess.run([sys.executable, "-B", HERE / "tidy.py", "build", "1", "src/base/text.c"], cwd=self.root,
                              env={**os.environ, "PATH": f"{self.root}/bin:{os.environ['PATH']}",
                                   "XDG_CACHE_HOME": str(self.root / "cache")}, capture_output=True, check=False)
        return done.returncode, (self.root / "asked").read_text(encoding="utf-8").count("\n")

    def test_what_passed_is_asked_again_only_when_it_changed(self):
        self.assertEqual([self.run_tidy(), self.run_tidy()], [(0, 1), (0, 1)])
        self.put("include/farshore/base/text.h", "/* another comment */\nint text(void);\n")
        self.assertEqual([self.run_tidy(), self.run_tidy()], [(0, 2), (0, 2)])
        self.put(".clang-tidy", "Checks: '*'\n")
        self.assertEqual(self.run_tidy(), (0, 3))

    def test_what_failed_is_asked_each_time(self):
        self.put("src/base/text.c", "/* bad */\n")
        self.assertEqual([self.run_tidy(), self.run_tidy()], [(1, 1), (1, 2)])


if __name__ == "__main__":
    unittest.main()
