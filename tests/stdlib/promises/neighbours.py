"""Generated incidents with several runs. A needless question or refusal is a fault, as a wrong file is.

    neighbours.py OPSHOST FIRST LAST

A release stops: at its confirmation, at a failed command, or by a kill. Meanwhile a colleague publishes, runs an
unrelated job, makes a hotfix or replaces the release, and a deleted container may get a successor of the same name.
The operator then resumes the release or rolls it back. The files and the Docker engine judge the result.
"""

import collections
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from containers import Engine

# Each step changes the file of its name. The file fail-NAME makes `sh` fail, and kill-NAME makes it kill opshost.
STEPS = {
    "conf": """ctx:handler("restart", { repeatable = true, run = function() sh("restart", "cp conf served") end },
      function() require("ops.ensure").on(ctx, machine):file("conf", release) end)""",
    "own": """ctx:step("own", { run = function() machine.write_file("own", release) end,
      undo = function() machine.write_file("own", "old") end })""",
    "object": """ctx:step("object", { undo = function() machine.write_file("object", "old") end, run = function()
      assert(machine.read_file "object" ~= "")
      machine.delete "object"
      sh("object", "true")
      machine.write_file("object", release)
    end })""",
    "container": """ctx:step("container", { undo = function() machine.write_file("container", "old") end,
      run = function()
        local old = require("docker").connect("unix://" .. os.getenv "HOME" .. "/docker.sock"):container "web"
        old:delete()
        sh("container", "printf " .. old:id() .. " >deleted")
        machine.write_file("container", release)
      end })""",
    "schema": """ctx:step("schema", { run = function() sh("schema", "printf " .. release .. " >schema") end,
      undo = function() sh("undo", "printf old >schema") end })""",
    "rows": 'ctx:step("rows", function() machine.write_file("rows", release) end)',
}
COMMANDS = {"conf": "restart", "object": "object", "container": "container", "schema": "schema"}
FRAME = """local machine, procedure = require "local", require "ops.procedure"
local function sh(name, line)
  local faults = "if test -e kill-$0; then kill -9 $PPID; exit 1; fi; test ! -e fail-$0 && "
  machine.run({ "sh", "-c", faults .. line, name }, { repeatable = true })
end
local uses = { ["local"] = "destroy", docker = "destroy" }
return procedure.define { summary = "%s", uses = uses, params = { %s }, run = function(ctx)
  %s
end }
"""


class Fault(Exception):
    pass


def check(holds, kind, text):
    if not holds:
        raise Fault(kind, text)


class Incident:
    def __init__(self, seed, opshost, folder, engine):
        self.random, self.opshost, self.folder, self.log = random.Random(seed), opshost, Path(folder), []
        self.engine = engine
        self.steps = self.random.sample(sorted(STEPS), self.random.randint(1, 4))
        self.has_host = self.random.random() < 0.5
        self.release, self.hotfix, self.has_later_change, self.replaced = "first", None, False, set()
        for name in (*STEPS, "served"):
            self.write(name, "old")
        self.write("published", self.release)
        self.define("release", self.has_host, "\n  ".join([
            'local release = ctx:fact("release", function() return machine.read_file "published" end)',
            'ctx:confirm("go", { text = "Go?" })', *(STEPS[name] for name in self.steps),
            'ctx:step("check", { repeatable = true, run = function() assert(not machine.exists "fail-check") end })']))

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def read(self, name):
        return (self.folder / name).read_text() if (self.folder / name).exists() else None

    def define(self, name, has_host, body):
        self.write(name + ".lua", FRAME % (name, 'host = procedure.param.host { default = "db1" }' * has_host, body))

    def run(self, *words, kill_at=None):
        environment = {"PATH": os.environ["PATH"], "HOME": self.folder, "OPSHOST_STATE": self.folder / "state"}
        environment |= {"OPSHOST_KILL_AT": kill_at} if kill_at else {}
        self.child = subprocess.Popen([self.opshost, *words], cwd=self.folder, stdin=subprocess.DEVNULL, text=True,
                                      stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment)
        try:
            self.output, errors = self.child.communicate(timeout=60)
        finally:
            self.child.kill()
        self.log.append(f"$ opshost {' '.join(words)}\n{errors}exit code {self.child.returncode}")
        return self.child.returncode

    def expect(self, code, wanted, what):
        kind = "needless stop" if code in (3, 5) else "no refusal" if 5 in wanted else "exit code"
        check(code in wanted, kind, f"{what}: {code}, not {sorted(wanted)}")

    def stop(self):
        """False: the run has not stopped, or has not begun."""
        commands = [COMMANDS[name] for name in self.steps if name in COMMANDS]
        how = self.random.choice(("waits", "fail", "fail", "kill at a record", *["kill"] * bool(commands),
                                  *["kill at the delete"] * 2 * ("container" in self.steps)))
        failing = self.random.choice(commands + ["check"] * (how != "kill"))
        fault = self.folder / f"{how}-{failing}"
        fault.touch()
        if how == "kill at the delete":
            self.engine.after_delete = lambda: self.child.kill()
        record = str(self.random.randint(8, 12 * len(self.steps) + 8)) if how == "kill at a record" else None
        code = self.run("run", "release.lua", *["--yes"] * (how != "waits"), kill_at=record)
        fault.unlink()
        self.engine.after_delete = lambda: None
        if code == 0 or self.run("show", "--json", "last") or json.loads(self.output)["state"] == "done":
            return False
        self.id = json.loads(self.output)["run"]
        self.changed = {name for name in self.steps if self.read(name) != "old"
                        or how in ("fail", "kill") and name == failing or name == "container" and self.engine.deleted}
        # After a kill, the next change may be recorded, and not sent.
        self.doubtful = set([name for name in self.steps if name not in self.changed][:bool(record)])
        # The steps that have deleted something, and may have been killed before their command.
        self.before_command = {name for name in {"object", "container"} & (self.changed | self.doubtful)
                               if how.startswith("kill at") and self.read(name) != self.release}
        return True

    def outcomes(self, conflicts, otherwise):
        """The right exit codes. `conflicts(steps)`: a run that has sent those steps is a reason to refuse."""
        return {5 if conflicts(steps) else otherwise(steps) for steps in (self.changed, self.changed | self.doubtful)}

    def neighbour(self, file, body):
        has_host = self.random.random() < 0.5
        self.define("job", has_host, f'ctx:step("job", function() {body} end)')
        code = self.run("run", "job.lua")
        self.expect(code, self.outcomes(lambda sent: sent and has_host and self.has_host or file in sent, lambda _: 0),
                    "the neighbour")
        if code:
            self.expect(self.run("run", "job.lua", "--if-locked", "beside:" + self.id), {0}, "the neighbour, beside it")
        self.has_later_change = True

    def meanwhile(self):
        if self.random.random() < 0.5:
            self.engine.create()
        event = self.random.choice(("nothing", "publish", "file job", "command job", "hotfix", "replace"))
        if event == "publish" and not self.doubtful:
            self.write("published", "second")
            self.release = "first" if self.changed else "second"
        elif event.endswith("job"):
            self.neighbour("report", 'machine.write_file("report", "")' if event == "file job" else 'sh("job", "true")')
        elif event == "hotfix" and (files := [name for name in self.steps if name in ("conf", "own", "rows")]):
            self.hotfix = self.random.choice(files)
            self.neighbour(self.hotfix, f'machine.write_file("{self.hotfix}", "hotfix")')
        elif event == "replace" and self.is_locked() and not self.doubtful and self.read("object"):
            self.write("published", "second")
            self.engine.create()
            code = self.run("run", "release.lua", "--yes", "--if-locked", "replace:" + self.id)
            self.expect(code, {0}, "the new release")
            self.replaced, self.changed = self.changed, set(self.steps)

    def is_locked(self):
        """A repeatable command has no subject, so it locks only the hosts of its run."""
        return self.changed if self.has_host else self.changed - {"schema"}

    def is_left(self, sent):
        return "rows" in sent or self.replaced - {"conf"}

    def finish(self):
        rolls_back = self.replaced or self.changed and self.random.random() < 0.5
        code = self.run("resume", self.id, "--yes", *["--rollback"] * bool(rolls_back))
        # Deleting a container is not repeatable, so a lost answer is a reason to ask. Both answers must end the run.
        if code == 3 and not rolls_back and "container" in self.before_command:
            answer = self.random.choice(("retry", "skip")) if self.engine.deleted else "retry"
            code = self.run("resume", self.id, "--yes", "--in-doubt", answer)
        check(self.replaced or len(self.engine.deleted) < 2, "lost change", "the newer container is deleted")
        if rolls_back:
            # Before its first undo, a rollback expects a command from the undo of each step that has sent one.
            commands = {"schema", "object", "container"} if self.has_later_change else set()
            wanted = {code for unsent in (set(), self.before_command) for code in self.outcomes(
                lambda sent: self.hotfix in sent or commands & sent - unsent,
                lambda sent: 7 if self.is_left(sent) else 0)}
        else:
            wanted = {5 if self.hotfix else 0}
        if self.hotfix and (not rolls_back or self.hotfix in self.changed):
            check(self.read(self.hotfix) == "hotfix", "lost change", f"{self.hotfix} is {self.read(self.hotfix)}")
        self.expect(code, wanted, "the rollback" if rolls_back else "the resume")
        for name in set(self.steps) - {self.hotfix, "rows" * bool(rolls_back)} if code != 5 else ():
            for file in (name, "served") if name == "conf" else (name,):
                found = self.read(file)
                check(found == ("old" if rolls_back else self.release), "wrong file", f"{file} is {found}")
        if code == 0 and not rolls_back and "container" in self.steps:
            check([self.read("deleted")] == self.engine.deleted, "wrong handle", f"its id is {self.read('deleted')}")

    def play(self):
        if self.stop():
            self.meanwhile()
            self.finish()


def main(opshost, first, last):
    faults = collections.Counter()
    for seed in range(int(first), int(last) + 1):
        with (tempfile.TemporaryDirectory(dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else "/tmp") as folder,
              Engine(f"{folder}/docker.sock") as engine):  # The path of a socket must be short.
            incident = Incident(seed, os.path.abspath(opshost), folder, engine)
            try:
                incident.play()
            except Fault as fault:
                faults[fault.args[0]] += 1
                print(f"FAILED seed {seed}, {': '.join(fault.args)}", incident.steps, *incident.log, sep="\n")
    print(f"{int(last) - int(first) + 1} seeds, {faults.total()} failed", *map(str, faults.most_common()), sep="; ")
    sys.exit(bool(faults))


if __name__ == "__main__":
    main(*sys.argv[1:])
