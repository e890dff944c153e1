"""The program's words: commands, options, help, and a man page that says the same."""

import os
import re
import shlex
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


def verbs_of(command):
    """The verbs in the order of the command's help."""
    return re.findall(r"^  ([a-z]+)  ", run("help", command).stdout, flags=re.M)


def options_in(text):
    """Each option that a help lists before the global ones, with the name of its value."""
    return dict(re.findall(r"^  (--[a-z-]+) (\S*)", text.partition("Global options:")[0], flags=re.M))


def parse(*arguments):
    """A command line that parses ends with 78, because its configuration is missing."""
    return run("--config", "/nonexistent/farshore.yaml", *arguments)


class Words(unittest.TestCase):
    """Everything that needs neither a server nor a terminal."""

    def test_help_is_complete_and_the_generated_pages_are_current(self):
        """The man pages, the schema and the reference of commands, keys and metrics are what scripts/man.py would write."""
        commands = re.findall(r"^  farshore ([a-z]+)", run("help").stdout, flags=re.M)
        self.assertEqual(commands, ["status", "plan", "run", "approve", "acknowledge", "lab", "drill", "config", "setup", "check",
                                    "orphans", "requeue", "observe", "wall", "notify", "gate", "keep", "incidents", "replay", "export",
                                    "verify", "keymap", "theme", "completion", "help"])
        for command in commands:
            self.assertEqual(run(command, "--help").stdout, run("help", command).stdout)
        done = subprocess.run([os.path.join(SOURCE, "scripts", "man.py"), PROGRAM, "--check"], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_help_leads_with_the_runbook_and_lists_every_verb(self):
        """The verbs are those that the parser knows, and the lists fit a terminal."""
        known = re.search(r"needs one verb: (.*)", run("plan").stderr)[1].replace(" or ", ", ").split(", ")
        for command in ("plan", "run"):
            self.assertEqual(verbs_of(command)[:6], ["failover", "evacuate", "return", "reconcile", "failback", "switchover"])
            self.assertCountEqual(verbs_of(command), known)
            self.assertEqual(run(command, "nonsense", "--help").stdout, run("help", command).stdout)
        for topic in ([], ["plan"], ["run"]):
            self.assertLessEqual(max(map(len, run("help", *topic).stdout.splitlines())), 80, topic)

    def test_each_verb_has_a_help_whose_example_parses(self):
        """Both ways to ask give the same page, which fits a terminal and cites a page that exists."""
        for command in ("plan", "run"):
            self.assertEqual(run(command, "fence", "--help").stdout, run("help", command, "fence").stdout)
            for verb in verbs_of(command):
                text = run(command, verb, "--help").stdout
                self.assertLessEqual(max(map(len, text.splitlines())), 80, text)
                self.assertTrue(os.path.exists(os.path.join(SOURCE, re.search(r"See (docs/\S+\.md)", text)[1])), text)
                example = shlex.split(re.search(r"^Example:\n(.*)", text.replace("\\\n", ""), flags=re.M)[1])
                self.assertEqual(example[:3], ["farshore", command, verb])
                done = parse(*example[1:])
                self.assertEqual(done.returncode, 78, (example, done.stderr))

    def test_a_verb_takes_the_options_of_its_help(self):
        """An option is refused for exactly the verbs whose help omits it."""
        moves, names = "failover, evacuate, switchover and failback", "failover, evacuate, switchover, reconcile, demote and failback"
        owners = {"--region": "return", "--mirror": "promote, failover, evacuate, switchover and reclaim",
                  "--create-empty": "failover and evacuate",
                  "--stream-config": "fence, unfence, reopen, promote, consumers, failover, evacuate and reclaim",
                  "--except": "failover, evacuate, switchover, demote and failback",
                  "--import": "reconcile, demote and failback", "--unknown-floors": "consumers, failover, evacuate and reclaim",
                  "--without-dns": moves, "--without-kubernetes": moves, "--without-steps": moves, "--max-erase": "repair",
                  "--without-workloads": "failover and evacuate", "--keep-removed": "failover, evacuate and reclaim",
                  "--skip-finished": "reconcile, demote and failback", "--backup": "failover, evacuate, switchover, failback and restore",
                  "--keep-names": names, "--no-keep-names": names}
        values = {"--recipe": "restore", "--unknown-floors": "skip", "--for": "1s"}
        every = options_in(run("help", "plan").stdout)
        listed = {verb: options_in(run("help", "plan", verb).stdout) for verb in verbs_of("plan")}

        def words(*options):
            return [f"{option}={values.get(option, '1')}" if every[option] else option for option in options]

        for verb, options in listed.items():
            # Four options contradict others, and a file would be read before the configuration.
            contradicting = ("--no-keep-names", "--without-kubernetes", "--without-workloads", "--except")
            compatible = [name for name in options if name not in contradicting and every[name] != "FILE"]
            done = parse("plan", verb, *words(*compatible))
            self.assertEqual(done.returncode, 78, (verb, done.stderr))
        for option, verbs in owners.items():
            self.assertCountEqual([verb for verb in listed if option in listed[verb]], re.split(", | and ", verbs), option)
            done = parse("plan", "flip", *words(option))
            self.assertEqual(done.returncode, 64, option)
            self.assertIn(f"{option} is only for {verbs};", done.stderr)
        self.assertEqual(parse("run", "switchover", "--confirm=x", "--reason=x", *words("--unknown-floors")).returncode, 64)
        for option in ("--recipe", "--parallel-moves", "--assert-death", "--streams"):
            self.assertEqual(parse("plan", "leader", *words(option)).returncode, 64, option)
        self.assertEqual(list(listed["return"]), ["--region", "--json", "--for"])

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
        for words, near in ((("fenec",), "did you mean fence?"), (("promote", "--recipe", "restor"), "did you mean restore?"),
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
            self.assertNotIn(" 0 bytes in a truncated frame", done.stdout)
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
