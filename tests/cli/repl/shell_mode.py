"""See shell_mode_test.sh."""
import os
import re
import subprocess
import unittest
from pathlib import Path

from typed_prompt import Prompt

OPSHOST = os.environ["OPSHOST"]
HERE = Path.cwd()
PASTE = "\x1b[200~{}\x1b[201~\r"


def opshost(*words):
    return subprocess.run([OPSHOST, *words], capture_output=True, text=True, check=True).stdout


class ShellMode(unittest.TestCase):
    def setUp(self):
        self.folder = HERE / self._testMethodName
        (self.folder / "my logs").mkdir(parents=True)
        os.chdir(self.folder)
        os.environ["OPSHOST_STATE"] = str(self.folder / "state")

    def start(self, *options, variables="", rows=60):
        Path("site.ini").write_text("".join(f"{name} ansible_connection=local {variables}\n" for name in "ab"))
        os.chmod("site.ini", 0o600)
        self.prompt = Prompt([OPSHOST, "repl", "-i", "site.ini", *options], rows=rows, columns=250)
        self.addCleanup(self.prompt.close)

    def shows(self, line, pattern):
        self.assertRegex(self.prompt.enter(line), re.compile(pattern, re.S))

    def test_keeps_directory_variables_and_umask(self):
        self.start()
        self.shows(":sh a", r"sh:a> $")
        self.shows("cd 'my logs'; umask 027", r"sh:a:/\S*/my logs> $")
        self.shows("export A=\"it's $(printf 'x\\ny')\"; b=plain; unset LC_ALL; printf end", r"^end\n")
        self.shows('echo "[$A] [$b] [${LC_ALL-none}] $(umask) ${PWD##*/}"',
                   r"\[it's x\ny\] \[plain\] \[none\] 0027 my logs")
        self.shows("cat /proc/$$/cmdline | grep -c pl''ain", r"^0\n\(exit code 1\)")
        self.shows("cd missing", r"missing.*/my logs> $")
        self.shows("cd /missing", r"missing.*/my logs> $")
        for number, line in enumerate(("b=0 # a comment", "b=1 2>/dev/null", "b=${none:-2 x}", "readonly b=3")):
            self.prompt.enter(line)
            self.shows("echo $b", f"^{number}")
        self.shows("cd -", r"sh:a> $")
        self.assertRegex(self.prompt.press("\x04"), r"\n\w+> $")
        self.assertFalse(Path("state/runs").exists())

    def test_no_line_runs_without_its_directory(self):
        self.start()
        self.prompt.enter(":sh! a")
        self.prompt.enter("cd 'my logs'")
        Path("my logs").rmdir()
        self.shows("touch astray", "exit code")
        self.assertFalse(Path("astray").exists())
        self.shows("cd /", r"sh!:a:/> $")

    def test_a_group_moves_together(self):
        self.start()
        self.prompt.enter(":sh a,b")
        self.shows("echo same", r"a, b \(2\):\n  same\n")
        # Only the host that comes first gets the directory.
        self.shows('if "mkdir" won 2>/dev/null; then cd won; else cd missing; fi', r"failed on \w\)\n.*sh:a,b> $")
        self.shows("vi notes", "only one host")

    def test_a_change_asks_and_is_recorded(self):
        self.start("--incident", "fire")
        self.prompt.enter(":sh a")
        self.shows("touch refused", r"`touch` changes something on a.*\[y/N\] $")
        self.shows("no", "not confirmed")
        self.shows("echo 'DELETE FROM t' | psql", "`psql DELETE` changes")
        self.prompt.enter("")
        self.prompt.enter("export LEVEL=hidden-level")
        self.prompt.enter("cd 'my logs'")
        self.prompt.enter("touch agreed")
        self.prompt.enter("y")
        self.assertEqual([path.name for path in Path().glob("**/*e[ed]d")] + list(Path().glob("refused")), ["agreed"])
        journal = next(Path("state/runs").glob("*/journal.jsonl")).read_text()
        self.assertRegex(journal, "my logs.*touch agreed")
        self.assertNotIn("hidden-level", journal)
        opshost("incident", "fire", "fire.md")
        self.assertRegex(Path("fire.md").read_text(), "(?s)touch refused.*cd 'my logs'.*touch agreed")

    def test_pasted_input_never_answers(self):
        for variables in ("", "opshost_production=true"):
            self.start(variables=variables)
            self.prompt.enter(":sh a")
            for keys in ("touch pasted\ry\r", PASTE.format("touch pasted\ny")):
                self.assertRegex(self.prompt.press(keys, until=r"\[y/N\] $"), "touch")
                self.shows("n", "not confirmed")
                self.assertFalse(Path("pasted").exists())

    def test_observe_only_and_watch_refuse(self):
        self.start("--observe-only")
        self.shows(":watch :sh a", "Name a shell line")
        self.prompt.enter(":sh a")
        self.shows("touch refused", "gate.observe_only")
        self.shows("vi refused", "gate.observe_only")
        self.assertFalse(Path("refused").exists())

    def test_ctrl_c_keeps_the_output_and_the_mode(self):
        self.start()
        self.prompt.enter(":sh a")
        shown = self.prompt.press("echo pid $$; exec sleep 600\r", until=r"pid \d+\n")
        self.assertRegex(self.prompt.press("\x03"), r"sh:a> $")
        self.assertFalse(Path("/proc", re.search(r"pid (\d+)", shown)[1]).exists())
        self.prompt.enter(":save stopped.lua")
        self.assertIn("--   sh:a> echo pid $$; exec sleep 600\n", Path("stopped.lua").read_text())

    def test_the_verb_of_a_server_program_is_a_change(self):
        self.start()
        for line in ("pg_ctlcluster 15 main start", "pg_ctl -D none promote", "nginx -s reload"):
            self.shows(":sh a PATH=/nowhere " + line, "Use :sh!")

    def test_loops_and_documents_take_several_lines(self):
        self.start()
        self.prompt.enter(":sh a")
        keys = PASTE.format("for n in 1 2; do\n echo n$n\ndone\ntr a-z A-Z <<END\nvi it's\nEND")
        self.assertIn("n1\nn2\nVI IT'S\n", self.prompt.press(keys, until=r"VI IT'S\n.*> $"))

    def test_a_terminal_has_the_directory_and_the_variables(self):
        self.start()
        self.prompt.enter(":sh a")
        self.prompt.enter("cd 'my logs'; export COLOUR=green PS1='inner> '")
        self.prompt.press("sh\r", until=r"inner> $")
        shown = self.prompt.press('test -t 0 && echo "$COLOUR ${PWD##*/}"\r', until=r"\ninner> $")
        self.assertIn("green my logs", shown)
        self.assertRegex(self.prompt.press("exit 3\r"), r"exit code 3\)\n.*sh:a")
        self.assertEqual(list(Path(os.environ["TMPDIR"]).glob("tmp.*")), [])

    def test_tab_completes_programs_and_paths(self):
        self.start()
        self.prompt.enter(":sh a")
        Path("my logs/a;b.log").touch()
        for typed, rest in (("sha256su", "m"), ("ls my", "\\ logs/"), ("cat my\\ logs/a", "\\;b.log")):
            self.assertIn(rest, self.prompt.complete(typed, rest)[0])

    def test_save_keeps_only_the_repair(self):
        self.start()
        self.shows(":save --changes early.lua", "no change")
        for line in ('unused = local.read{"false"}', 'old = local.read{"cat", "site.ini"}', 'name = "repai" .. "red"',
                     ":sh a cat site.ini", 'a:run{"touch", name}', ":sh! a", "cd 'my logs'", "level=4",
                     "touch level$level; : kill -9 4194000 web-7c9d8f6b5-x2x9k", "exit", "old.stdout"):
            self.prompt.enter(line)
        self.shows(":save --changes repair.lua", "out of date")
        script = Path("repair.lua").read_text()
        self.assertNotRegex(script, "unused|old")
        self.assertIn("-- omitted: :sh a cat site.ini\n", script)
        self.assertRegex(script, "(?s)4194000 looks like the id of a process.*web-7c9d8f6b5-x2x9k looks like the name")
        made = [Path("repaired"), Path("my logs/level4")]
        for path in made:
            path.unlink()
        opshost("run", "-i", "site.ini", "repair.lua")
        self.assertTrue(all(path.exists() for path in made))

    def test_save_keeps_what_alters_a_needed_variable(self):
        self.start()
        for line in ('files = {"first", "dropped"}', "table.remove(files)", "function add(n) files[#files + 1] = n end",
                     'add("second")', "alias = files", 'table.insert(alias, "third")',
                     'local.run{"touch", unpack(files)}', ":save --changes repair.lua"):
            self.prompt.enter(line)
        for name in ("first", "second", "third"):
            Path(name).unlink()
        opshost("run", "repair.lua")
        self.assertEqual([name for name in ("first", "dropped", "second", "third") if Path(name).exists()],
                         ["first", "second", "third"])

    def test_a_secret_variable_is_neither_recorded_nor_saved(self):
        self.start()
        for line in (":sh! a", "export PGPASSWORD=hunter2x9 K=plain-value", "touch one", "API_TOKEN=other3x9 touch two",
                     ":save saved.lua"):
            self.prompt.enter(line)
        self.assertNotRegex(next(Path("state/runs").glob("*/journal.jsonl")).read_text(), "hunter|other3|plain-value")
        script = Path("saved.lua").read_text()
        self.assertRegex(script, r'"touch one".*K = "plain-value", PGPASSWORD = \S+secret.input\("PGPASSWORD"\)')
        self.assertRegex(script, r"left out, because it has a secret:\n.*touch two")
        self.assertNotRegex(script, "hunter|other3")

    def test_long_output_goes_to_the_pager(self):
        self.addCleanup(os.environ.update, PAGER="")
        os.environ["PAGER"] = "cat >paged"
        self.start(rows=10)
        self.shows(":sh a seq 3", "3\n")
        self.assertFalse(Path("paged").exists())
        self.prompt.enter(":sh a seq 50")
        self.assertEqual(Path("paged").read_text().split()[-1], "50")
        os.environ["PAGER"] = "no-such-pager"
        self.start(rows=10)
        self.shows(":sh a seq 50", "lines left")


unittest.main()
