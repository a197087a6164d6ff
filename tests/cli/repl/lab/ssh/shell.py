"""See shell_test.sh."""
import fcntl
import json
import os
import pwd
import re
import signal
import struct
import subprocess
import termios
import unittest
from pathlib import Path

from habits import HABITS, HISTORY, PROFILE, RESIZE
from typed_prompt import Prompt

ENV = os.environ
USER, PORT = ENV["LAB_SSH_KEY_USER"], ENV["LAB_SSH_PORT"]
HOME = Path(pwd.getpwnam(USER).pw_dir)
SSH = ["ssh", "-F", "none", "-i", ENV["LAB_SSH_KEY"], "-p", PORT, "-oUserKnownHostsFile=" + ENV["LAB_SSH_KNOWN_HOSTS"],
       f"{USER}@{ENV['LAB_SSH_ADDRESS_PREFIX']}1"]


def prepare(variables=""):
    for name, content in ((".bash_profile", PROFILE), (".bash_history", HISTORY)):
        (HOME / name).write_text(content)
        os.chown(HOME / name, HOME.stat().st_uid, -1)
    Path("site.ini").write_text("".join(
        f"web{n} address={ENV['LAB_SSH_ADDRESS_PREFIX']}{n} port={PORT} user={USER} key={ENV['LAB_SSH_KEY']} "
        f"known_hosts={ENV['LAB_SSH_KNOWN_HOSTS']} {variables}\n" for n in (1, 2, 3)))
    os.chmod("site.ini", 0o600)
    ENV.update(OPSHOST_STATE=str(Path.cwd() / "state"), OPSHOST_INVENTORY="site.ini", PAGER="")


def try_habit(terminal, steps):
    for keys, shown in steps:
        if keys is RESIZE:
            fcntl.ioctl(terminal.terminal, termios.TIOCSWINSZ, struct.pack("4H", 30, 100, 0, 0))
        terminal.press("" if keys is RESIZE else keys, until="(?s)" + shown)


class Shell(unittest.TestCase):
    def start(self, *options, variables=""):
        prepare(variables)
        self.prompt = Prompt([ENV["OPSHOST"], "repl", *options])
        self.addCleanup(self.prompt.close)

    def shows(self, line, pattern):
        self.assertRegex(self.prompt.enter(line), re.compile(pattern, re.S))

    def test_habits_work_as_in_ssh(self):
        self.start()
        self.prompt.press(":sh web1\r", until="ready> $")
        ssh = Prompt(SSH[:1] + ["-t"] + SSH[1:], until="ready> $")
        self.addCleanup(ssh.close)
        settings = []
        for terminal in (ssh, self.prompt):
            for steps in HABITS.values():
                try_habit(terminal, steps)
                terminal.enter("cd; rm -f note")
            settings.append(terminal.enter("shopt; set -o; umask; echo $HISTFILE $PATH; env | cut -d= -f1 | sort"))
        self.assertEqual(*settings)

    def test_the_record_has_the_lines_and_no_output(self):
        self.start("--incident", "fire", variables="opshost_production=true")
        self.shows(":ssh web1", r"web1: open a shell\n.*\[y/N\] $")
        self.prompt.press("y\r", until="ready> $")
        for line in (" echo private", "seq 4710 4712", "touch fixed", "touch fixed", "DB_PASSWORD=hunter2 true"):
            self.assertNotIn("opshost", self.prompt.enter(line))
        self.shows("exit 3", "the shell on web1 ended with exit code 3")
        records = [json.loads(line) for line in next(Path("state/incidents/fire").iterdir()).read_text().splitlines()]
        self.assertEqual([(one["event"], one["text"]) for one in records if one["k"] == "shell"], [
            ("start", ""), ("omitted", ""), ("read", "seq 4710 4712"), ("change", "touch fixed"), ("omitted", ""),
            ("change", "DB_PASSWORD=*** true"), ("read", "exit 3"), ("end", "with exit code 3")])
        report = subprocess.check_output([ENV["OPSHOST"], "incident", "fire"], text=True)
        self.assertRegex(report, f"touch fixed.*typed in the shell of {USER} on web1")
        self.assertNotRegex(report, r"\b4711\b|private$|from-an-earlier")
        self.assertIn("touch fixed\n", (HOME / ".bash_history").read_text())

    def test_another_user_gets_its_own_login_shell(self):
        self.start()
        self.prompt.press(":sh web1 -u mon\r", until=r"\$ $")
        shown = self.prompt.press('echo "is $(id -un) $0 ${PWD##*/} ${HOME##*/}"; exit\r', until=r"ended.*\n.*> $")
        self.assertRegex(shown, r"is mon -bash mon mon\n(?s:.*)exit code 0\)")

    def test_a_frozen_host_leaves_the_group(self):
        self.start()
        server = int(re.search(r"pid (\d+)", self.prompt.enter(":sh web3 echo pid $PPID"))[1])
        self.prompt.enter(":sh web1,web2,web3")
        os.kill(server, signal.SIGSTOP)
        self.addCleanup(os.kill, server, signal.SIGKILL)
        self.shows("cd /etc", r"waiting for web3.*web3: .*ssh.timeout.*without web3.*sh:web1,web2,web3,!web3:/etc> $")
        shown = self.prompt.press("tail -f passwd | grep keyonly\r", until=r"(?s)(web\d: keyonly:.*){2}")
        self.assertNotIn("web3:", shown.partition("\n")[2])
        self.prompt.press("\x03")


if __name__ == "__main__":
    unittest.main()
