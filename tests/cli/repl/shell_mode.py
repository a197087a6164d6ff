"""See shell_mode_slow_test.sh."""
import os
import re
import signal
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
        self.shows(":sh a,b", r"sh:a,b> $")
        self.shows("cd 'my logs'; umask 027", r"sh:a,b:/\S*/my logs> $")
        self.shows("export A=\"it's $(printf 'x\\ny')\"; b=plain; unset LC_ALL; printf end", r"\n  end\n")
        self.shows('echo "[$A] [$b] [${LC_ALL-none}] $(umask) ${PWD##*/}"',
                   r"\[it's x\n  y\] \[plain\] \[none\] 0027 my logs")
        self.shows("cat /proc/$$/cmdline | grep -c pl''ain", r"\n  0\n.*exit code 1")
        self.shows("cd missing", r"missing.*/my logs> $")
        self.shows("cd /missing", r"missing.*/my logs> $")
        for number, line in enumerate(("b=0 # a comment", "b=1 2>/dev/null", "b=${none:-2 x}", "readonly b=3")):
            self.prompt.enter(line)
            self.shows("echo $b", f"\n  {number}")
        self.shows("cd -", r"sh:a,b> $")
        self.assertRegex(self.prompt.press("\x04"), r"\n\w+> $")

    def test_no_line_runs_without_its_directory(self):
        self.start()
        self.prompt.enter(":sh! a,b")
        self.prompt.enter("cd 'my logs'")
        Path("my logs").rmdir()
        self.shows("touch astray", "exit code")
        self.assertFalse(Path("astray").exists())
        self.shows("cd /", r"sh!:a,b:/> $")

    def test_a_group_moves_together(self):
        self.start()
        self.prompt.enter(":sh a,b")
        self.shows("echo same", r"a, b \(2\):\n  same\n")
        # Only the host that comes first gets the directory.
        self.shows('if "mkdir" won 2>/dev/null; then cd won; else cd missing; fi', r"failed on \w\)\n.*sh:a,b> $")

    def test_a_group_runs_bash(self):
        self.start()
        self.prompt.enter(":sh a,b")
        self.shows("ls missing &>/dev/null && echo found", "exit code 2")
        self.shows("echo {x,y}$?", "x2 y2")
        self.shows("files=(x y)", "nothing was run")
        self.shows(":sh a echo {x,y}z", "a: xz yz")

    def test_a_change_asks_in_production_and_is_recorded(self):
        self.start("--incident", "fire", variables="opshost_production=true")
        self.shows(":sh a sed -i s/a/b/ refused",
                   r"changes:\n  a: sed -i s/a/b/ refused\nRun the whole line\? \[y/N\] $")
        self.shows("no", r"^opshost: a: sed -i s/a/b/ refused was not confirmed; nothing was sent")
        self.prompt.enter(":sh a,b")
        self.shows("touch refused", r"a, b: touch refused\n.*\[y/N\] $")
        self.shows("no", "not confirmed")
        self.shows("level=hidden-level; cd 'my logs'", "my logs> $")
        self.prompt.enter("touch agreed")
        self.shows("y", "my logs> $")
        self.assertEqual([path.name for path in Path().glob("**/*e[ed]d")] + list(Path().glob("refused")), ["agreed"])
        journal = next(Path("state/runs").glob("*/journal.jsonl")).read_text()
        self.assertRegex(journal, "my logs.*touch agreed")
        self.assertNotIn("hidden-level", journal)
        opshost("incident", "fire", "fire.md")
        self.assertRegex(Path("fire.md").read_text(), "(?s)touch refused.*cd 'my logs'.*touch agreed")

    def test_pasted_input_never_answers(self):
        self.start(variables="opshost_production=true")
        self.prompt.enter(":sh a,b")
        for keys in ("touch pasted\ry\r", PASTE.format("touch pasted\ny")):
            self.assertRegex(self.prompt.press(keys, until=r"\[y/N\] $"), "touch")
            self.shows("n", "not confirmed")
            self.assertFalse(Path("pasted").exists())

    def test_observe_only_and_watch_refuse(self):
        self.start("--observe-only")
        self.shows(":watch :sh a", "Name a shell line")
        self.shows(":watch :sh a perl -e 1", "counts as a change")
        self.shows(":sh a", "gate.observe_only")
        self.prompt.enter(":sh a,b")
        self.shows("sort -o refused site.ini", "gate.observe_only")
        self.shows("sort site.ini | head -n 1", "a ansible")
        self.assertFalse(Path("refused").exists())

    def test_a_group_streams_and_ctrl_c_keeps_the_mode(self):
        self.start()
        self.prompt.enter(":sh a,b")
        shown = self.prompt.press("echo pid $$; exec sleep 600\r", until=r"(?s)(\n[ab]: pid \d+.*){2}\n")
        self.assertRegex(self.prompt.press("\x03"), r"sh:a,b> $")
        self.assertFalse(Path("/proc", re.search(r"pid (\d+)", shown)[1]).exists())
        self.prompt.enter(":save stopped.lua")
        self.assertIn("--   sh:a,b> echo pid $$; exec sleep 600\nerror(", Path("stopped.lua").read_text())

    def test_ctrl_z_does_not_suspend_a_line(self):
        self.start()
        self.prompt.enter(":sh a,b")
        self.prompt.press("echo begun; exec sleep 600\r", until=r"(?s)(\n[ab]: begun.*){2}\n")
        self.prompt.press("\x1a", until="Ctrl-Z cannot suspend a command on a host; Ctrl-C stops it")
        self.assertRegex(self.prompt.press("\x03"), r"sh:a,b> $")
        caught = re.search(r"SigCgt:\s+(\w+)", Path(f"/proc/{self.prompt.pid}/status").read_text())[1]
        self.assertFalse(int(caught, 16) & 1 << signal.SIGTSTP - 1, "Ctrl-Z works again at the prompt")

    def test_loops_and_documents_take_several_lines(self):
        self.start()
        self.prompt.enter(":sh a,b")
        keys = PASTE.format("for n in 1 2; do\n echo n$n\ndone\ntr a-z A-Z <<END\nvi it's\nEND")
        self.assertRegex(self.prompt.press(keys, until=r"VI IT'S\n.*> $"), r"n1\n  n2\n.*\n  VI IT'S\n")

    def test_a_shell_session_is_recorded_and_becomes_a_manual_task(self):
        os.environ.update(HOME=str(self.folder), SHELL="/bin/bash")
        Path(".profile").write_text("PS1='inner> '; alias mend='touch mended'")
        self.start("--incident", "fire")
        self.prompt.enter(":sh a")
        self.prompt.enter("mend; expr 4700 + 11")
        self.shows("exit", r"the shell on a ended with exit code 0\)")
        self.assertTrue(Path("mended").exists())
        self.prompt.enter(":sh a touch later; echo finished")
        self.prompt.enter(":save --changes repair.lua")
        report = opshost("incident", "fire")
        self.assertRegex(report, r"(?s)the shell of \S+ on a began\n\S+ \$ mend; expr 4700 \+ 11\n.*the shell ended")
        self.assertNotRegex(report, r"\n4711")
        Path("later").unlink()
        ended = subprocess.run([OPSHOST, "run", "repair.lua"], input="", capture_output=True, text=True,
                               start_new_session=True)
        self.assertIn("answer.needed", ended.stderr)
        attended = Prompt([OPSHOST, "run", "repair.lua"], until=r"(?s)Manual task.*\n  \$ mend.*Press Enter")
        self.addCleanup(attended.close)
        self.assertFalse(Path("later").exists())
        attended.press("\r", until="finished")
        self.assertTrue(Path("later").exists())

    def test_save_drops_no_change(self):
        self.start()
        for line in (":sh a perl -e 'mkdir q(edited)'", "!perl -e 'mkdir q(here)'", ":sh a touch half && false",
                     ":sh a touch reloaded"):
            self.prompt.enter(line)
        self.shows(":save --changes repair.lua", "It stops at a change")
        self.assertRegex(Path("repair.lua").read_text(),
                         r"(?s)\nreq[^\n]*edited.*\nio[^\n]*here.*touch half.*\nerror\(.*touch reloaded")

    def test_tab_completes_programs_and_paths(self):
        self.start()
        self.prompt.enter(":sh a,b")
        Path("my logs/a;b.log").touch()
        for typed, rest in (("sha256su", "m"), ("ls my", "\\ logs/"), ("cat my\\ logs/a", "\\;b.log")):
            self.assertIn(rest, self.prompt.complete(typed, rest)[0])

    def test_save_keeps_only_the_repair(self):
        self.start()
        self.shows(":save --changes early.lua", "no change")
        for line in ('unused = local.read{"false"}', 'old = local.read{"cat", "site.ini"}', 'name = "repai" .. "red"',
                     ":sh a cat site.ini", 'a:run{"touch", name}', ":sh! a,b", "cd 'my logs'", "level=4",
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
        for line in (":sh! a,b", "export PGPASSWORD=hunter2x9 K=plain-value", "touch one",
                     "API_TOKEN=other3x9 touch two", ":save saved.lua"):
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
