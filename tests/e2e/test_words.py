"""The program's words: commands, options, help, and a man page that says the same."""

import os
import re
import shutil
import stat
import subprocess
import tempfile
import unittest

PROGRAM = os.environ["FARSHORE"]
SOURCE = os.environ["FS_SOURCE_DIR"]


def run(*arguments, **options):
    """Run the program to its end."""
    return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=60,
                          stdin=subprocess.DEVNULL, check=False, **options)


class Words(unittest.TestCase):
    """Everything that needs neither a server nor a terminal."""

    def test_help_is_complete_and_the_man_page_says_the_same(self):
        """Each option and sentence of every help is in the man page."""
        commands = re.findall(r"^  farshore ([a-z]+)", run("help").stdout, flags=re.M)
        self.assertEqual(commands, ["wall", "setup", "observe", "notify", "status", "check", "plan", "run", "approve", "acknowledge",
                                    "keep", "gate", "lab", "drill", "replay", "verify", "export", "config", "keymap", "theme",
                                    "completion", "help"])
        for command in commands:
            self.assertEqual(run(command, "--help").stdout, run("help", command).stdout)
        done = subprocess.run([os.path.join(SOURCE, "scripts", "man.py"), PROGRAM, "--check"], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_an_installed_tree_may_lie_anywhere(self):
        """Themes are found beside the program, wherever it was built for."""
        with tempfile.TemporaryDirectory() as place:
            themes = os.path.join(place, "share", "farshore", "themes")
            os.makedirs(themes)
            os.makedirs(os.path.join(place, "bin"))
            shutil.copy(PROGRAM, os.path.join(place, "bin"))
            shutil.copy(os.path.join(SOURCE, "themes", "mono.theme"), os.path.join(themes, "night.theme"))
            done = subprocess.run([os.path.join(place, "bin", "farshore"), "theme", "list"], capture_output=True,
                                  text=True, timeout=60, check=False)
            self.assertRegex(done.stdout, r"(?m)^night ")

    def test_plan_names_the_nearest_word(self):
        """Before anything is asked, and without a configuration."""
        for words, near in ((("fenec",), "did you mean fence?"), (("fence", "--recipe", "restor"), "did you mean restore?"),
                            ((), "needs one verb"), (("fence", "--stream", "A"), "did you mean --streams?"),
                            (("fence", "--streams", "A,,B"), "separated by commas"),
                            (("fence", "--region", "rg1"), "--region is only for return"),
                            (("return", "--to", "rg2"), "return takes --region")):
            done = run("plan", *words)
            self.assertEqual(done.returncode, 64, words)
            self.assertIn(near, done.stderr)

    def test_verify_tells_what_a_recording_is(self):
        """Whole, damaged, torn, or none at all: by words and by exit code."""
        seeds = os.path.join(SOURCE, "tests", "fuzz", "corpus", "record_recording")
        for seed, code, words in (("session", 0, ": intact\n"), ("flipped", 2, ": BROKEN\n"),
                                  ("torn", 0, "with a truncated last frame"), ("trailers", 3, ": not a recording\n")):
            done = run("verify", os.path.join(seeds, seed))
            self.assertEqual(done.returncode, code, seed)
            self.assertIn(words, done.stdout)
        self.assertEqual(run("verify").returncode, 64)
        self.assertEqual(run("verify", "/nonexistent").returncode, 3)
        done = run("verify", os.path.join(seeds, "session"), os.path.join(seeds, "flipped"))
        self.assertEqual(done.returncode, 2)
        self.assertIn("  - frame 0 is damaged", done.stdout)

    def test_output_that_cannot_be_written_is_no_success(self):
        """A full disk and a closed output are told; a reader that has enough is no error."""
        for redirect in ("> /dev/full", ">&-"):
            for words in ("--help", "--version", "theme list"):
                done = subprocess.run(f'"{PROGRAM}" {words} {redirect}', shell=True, timeout=60,
                                      stderr=subprocess.PIPE, text=True, check=False)
                self.assertEqual(done.returncode, 74, f"{words} {redirect}")
                self.assertIn("the output could not be written", done.stderr)
        done = subprocess.run(f'"{PROGRAM}" help | head -c 1 >/dev/null; exit ${{PIPESTATUS[0]}}', shell=True,
                              executable="/bin/bash", timeout=60, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_a_deep_nest_is_refused_at_once(self):
        """The YAML library would take minutes over it."""
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write("version: 1\nregions: " + "[" * 200000)
            file.flush()
            done = run("--config", file.name, "config", "check")
        self.assertEqual(done.returncode, 78)
        self.assertIn(":2:41: the file is nested deeper than 32", done.stderr + done.stdout)

    def test_a_theme_or_keymap_that_is_not_there_is_named(self):
        """Before anything begins, with the nearest name."""
        done = run("--theme", "defualt")
        self.assertEqual(done.returncode, 64)
        self.assertIn('did you mean "default"', done.stderr)
        done = run("lab", "--keymap", "nada")
        self.assertEqual(done.returncode, 64)
        self.assertIn('no keymap is named "nada"', done.stderr)

    def test_mistakes_name_the_nearest_word(self):
        """Usage errors end with 64."""
        for arguments, message in ((["statsu"], "did you mean status?"),
                                   (["--confg", "x"], "did you mean --config?"),
                                   (["status", "--force"], "does not take --force"),
                                   (["status", "--json", "--prometheus"], "not both"),
                                   (["status", "--for", "soon"], "needs a duration"),
                                   (["--config"], "needs a value"),
                                   (["config"], "check, init, show, rbac or schema"),
                                   (["config", "chekc"], "did you mean check?"),
                                   (["theme"], "check [NAME|FILE], or list"),
                                   (["theme", "paint"], "expected one of: check, list")):
            done = run(*arguments)
            self.assertEqual(done.returncode, 64, arguments)
            self.assertIn(message, done.stderr)

    def test_who_has_no_configuration_is_told_how_to_get_one(self):
        """Also by what checks it; but not who named a file that is not there."""
        with tempfile.TemporaryDirectory() as home:
            for arguments in (["config", "check"], ["status"]):
                done = run(*arguments, env={**os.environ, "XDG_CONFIG_HOME": home, "FARSHORE_CONFIG": ""})
                self.assertEqual(done.returncode, 78)
                self.assertIn("farshore config init", done.stderr)
            done = run("config", "check", os.path.join(home, "x.yaml"))
            self.assertNotIn("farshore config init", done.stderr)

    def test_version(self):
        """The first line is the program's version alone; test_habits.py checks the others."""
        self.assertRegex(run("--version").stdout, r"^farshore \d+\.\d+\.\d+\nnats\.c ")

    def test_themes_and_keymaps_are_checked(self):
        """The shipped ones are good; a bad line is told with its place and ends with 1."""
        for name in ("default", "mono"):
            self.assertEqual(run("theme", "check", name).returncode, 0)
            self.assertIn(name, run("theme", "list").stdout)
        self.assertEqual(run("keymap", "check").returncode, 0)
        with tempfile.NamedTemporaryFile("w", suffix=".theme") as file:
            file.write("color sev.crit red default\ncolour x\n")
            file.flush()
            done = run("theme", "check", file.name)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"{file.name}:2:", done.stderr)
        self.assertEqual(run("theme", "check", "no-such").returncode, 1)

    def test_a_wrong_configuration_is_told_with_its_places(self):
        """All mistakes at once, exit 78, and nothing else starts."""
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write("version: 1\nregoins: []\nverdict: {hold: 5}\n")
            file.flush()
            done = run("config", "check", file.name)
            self.assertEqual(done.returncode, 78)
            self.assertIn(f'{file.name}:2:1: unknown key "regoins"', done.stderr)
            self.assertIn(f"{file.name}:3:17: ", done.stderr)
            self.assertEqual(run("--config", file.name, "status").returncode, 78)
            self.assertEqual(run("--config", file.name).returncode, 78)

    def test_init_writes_a_template_once(self):
        """Without a server: a private template that passes its own check; never over a file."""
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "a", "farshore.yaml")
            done = run("--config", path, "config", "init")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("template", done.stderr)
            self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
            self.assertEqual(run("config", "check", path).returncode, 0)
            with open(path, "a", encoding="utf-8") as file:
                file.write("# mine\n")
            self.assertEqual(run("--config", path, "config", "init").returncode, 78)
            with open(path, encoding="utf-8") as file:
                self.assertIn("# mine", file.read())
            self.assertEqual(run("--config", path, "config", "init", "--force").returncode, 0)

    def test_no_secret_is_shown(self):
        """config show masks what it must."""
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write("version: 1\nregions:\n  - {name: rg1, role: primary, nats: {urls: "
                       '["nats://127.0.0.1:1"], view: {user: u, password: hunter2}}}\n')
            file.flush()
            for word in ("show", "check"):
                done = run("--config", file.name, "config", word)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertNotIn("hunter2", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
