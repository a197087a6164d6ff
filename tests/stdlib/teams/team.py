"""Members with their own checkouts and state directories, a machine for their copies, and two hosts of the lab."""
import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
HOSTS = ["web1", "web2"]
PATIENCE = 120
RELEASED = [f"{host} {word}" for host in HOSTS for word in ("drain", "migrate", "undrain")]
PROCEDURE = """
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Deploy", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { default = { "web1", "web2" } } },
  run = function(ctx, p)
    ctx:each(p.hosts, { parallel = %(parallel)d }, function(name)
      local host = ssh.connect(name)
      local function send(word, is_repeatable)
        host:run({ "sh", "-c", 'echo "$0" >>%(world)s/log', name .. " " .. word }, { repeatable = is_repeatable })
      end
      ctx:during("drained", { enter = function() send("drain", true) end,
        verify = function() return not host:exists("%(world)s/" .. name .. ".unhealthy") end, timeout = 0,
        leave = function() send("undrain", true) end },
        function()
          ensure.on(ctx, host, { backups = "%(world)s/backups" }):file("%(world)s/" .. name .. ".conf", "new\\n")
          ctx:step("migrate", { run = function() send("migrate", false) end,
            undo = function() send("revert", true) end })
        end)
    end)
  end,
}
"""
# For a `body` of its own. `sql` stands for a change that is not made over ssh.
ON_ONE_HOST = """
local machine, procedure, ssh = require "local", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Deploy", uses = { ssh = "change", ["local"] = "change" }, %(fields)s
  params = { host = procedure.param.host { default = "web1" } },
  run = function(ctx, p)
    local function send(word, is_repeatable)
      ssh.connect(p.host):run({ "sh", "-c",
        'test ! -e fail-$0 && echo "$0" >>log && while test -e hold-$0; do sleep 0.05; done', word },
        { repeatable = is_repeatable, cwd = "%(world)s" })
    end
    local function sql(word) machine.append_file("%(world)s/log", word .. "\\n") end
    local function gate(name)
      ctx:step("gate " .. name, function() machine.read { "test", "!", "-e", "%(world)s/closed-" .. name } end)
    end
    %(body)s
    return send ~= nil and sql ~= nil and gate ~= nil
  end,
}
"""


class Wrong(Exception):
    pass


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise Wrong(f"gave up waiting until {what}")
        time.sleep(0.01)


class Team:
    """`folder` has the members and ops1, and `world` the files of the hosts."""

    def __init__(self, opshost, folder, world):
        self.opshost, self.folder, self.world, self.transcript = opshost, folder, world, []
        self.parallel, self.has_copy, self.body, self.fields = 1, True, None, ""
        (world / "log").touch()
        (world / "log").chmod(0o666)
        # The records on the hosts go by the name of the procedure.
        self.script = f"deploy_{folder.name[-8:]}.lua"
        (folder / "bin").mkdir()
        (folder / "bin/opshost").symlink_to(opshost)
        (folder / "bin/ssh").write_text(f"""#!/bin/sh
export OPSHOST_STATE={folder}/ops1
[ ! -e {folder}/down ] || exit 255
[ -z "$FAULT" ] || [ -e {folder}/faulted ] || exec /usr/bin/python3 -BS {HERE}/faulty_link.py {opshost} {folder}
exec {opshost} journal-copy team
""")
        (folder / "bin/ssh").chmod(0o755)

    def checkout(self, member):
        checkout = self.folder / member
        if not checkout.exists():
            (checkout / ".git").mkdir(parents=True)
            (checkout / self.script).write_text((ON_ONE_HOST if self.body else PROCEDURE) % vars(self))
            copy = 'journal_copy = "ops1"\n' if self.has_copy else ""
            (checkout / "opshost.toml").write_text(copy + 'inventory = "hosts.ini"\n')
            (checkout / "hosts.ini").write_text("".join(
                f"{name} ansible_host={os.environ['LAB_SSH_ADDRESS_PREFIX']}{number} "
                f"ansible_port={os.environ['LAB_SSH_PORT']} ansible_user={os.environ['LAB_SSH_KEY_USER']} "
                f"ansible_ssh_private_key_file={os.environ['LAB_SSH_KEY']} "
                f"ansible_ssh_common_args='-o UserKnownHostsFile={os.environ['LAB_SSH_KNOWN_HOSTS']}'\n"
                for number, name in enumerate(HOSTS, 1)))
        return checkout

    def start_program(self, member, argv, stdin=subprocess.DEVNULL, **variables):
        environment = {**os.environ, "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
                       "OPSHOST_STATE": f"{self.folder}/{member}.state", **variables}
        return subprocess.Popen(argv, cwd=self.checkout(member), env=environment, text=True,
                                stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def start(self, member, *words, fault=""):
        return self.start_program(member, [self.opshost, *words], FAULT=fault)

    def end(self, member, process):
        output = process.communicate(timeout=PATIENCE)[0]
        self.transcript.append(f"{member}$ opshost {' '.join(process.args[1:])}: {process.returncode}\n{output}")
        return process.returncode, output

    def run(self, member, *words):
        return self.end(member, self.start(member, *words))

    def log(self):
        return (self.world / "log").read_text().splitlines()

    def records(self, state, run):
        path = self.folder / state / "runs" / run / "journal.jsonl"
        return [json.loads(line) for line in path.read_text().split("\n")[:-1]]

    def is_disconnected(self):
        """True if no run has a receiver on ops1."""
        for path in self.folder.glob("ops1/runs/*/lock"):
            with contextlib.suppress(FileNotFoundError), open(path) as lock:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    return False
        return True


def in_new_team(opshost, title, play):
    """Returns the result of play(team), or prints what has happened and returns "wrong"."""
    world = pathlib.Path(tempfile.mkdtemp(dir=os.environ["LAB_SSH_DISK"]))
    world.chmod(0o777)
    with tempfile.TemporaryDirectory() as folder:
        team = Team(os.path.realpath(opshost), pathlib.Path(folder), world)
        try:
            return play(team)
        except (Wrong, subprocess.TimeoutExpired) as wrong:
            print(f"not ok  {title}: {wrong}", *team.transcript, *team.log(), sep="\n", flush=True)
            return "wrong"
        finally:
            shutil.rmtree(world)


def expect(result, code, *parts):
    if result[0] != code or not all(part in result[1] for part in parts):
        raise Wrong(f"expected exit code {code} and {parts}")
    return result[1]


def expect_log(team, lines):
    if team.log() != lines:
        raise Wrong(f"expected the log {lines}")


def play_all(plays):
    """For a command line OPSHOST [NAME...]. Returns true if one has gone wrong."""
    results = {play.__name__: in_new_team(sys.argv[1], play.__name__, play)
               for play in plays if play.__name__ in sys.argv[2:] or not sys.argv[2:]}
    print(*(f"ok      {name}" for name, result in results.items() if result != "wrong"), sep="\n")
    return "wrong" in results.values()
