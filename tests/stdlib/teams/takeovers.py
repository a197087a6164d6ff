"""takeovers.py OPSHOST FIRST_SEED COUNT: generated takeovers on the hosts of the lab's group ssh.

A run is killed, frozen or cut off at a seeded record (faulty_link.py). One or two colleagues with their own checkouts
and state directories take it over. Then the first machine comes back. The hosts' own log is the judge.
"""
import collections
import concurrent.futures
import contextlib
import fcntl
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
OPSHOST = os.path.realpath(sys.argv[1])
HOSTS = ["web1", "web2"]
PATIENCE = 120
PROCEDURE = """
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Deploy", uses = { ssh = "change" }, params = { hosts = procedure.param.hosts {} },
  run = function(ctx, p)
    ctx:each(p.hosts, { parallel = %(parallel)d }, function(name)
      local host = ssh.connect(name)
      local function send(word, is_repeatable)
        host:run({ "sh", "-c", 'echo "$0" >>%(world)s/log', name .. " " .. word }, { repeatable = is_repeatable })
      end
      ctx:during("drained", { enter = function() send("drain", true) end,
        leave = function() send("undrain", true) end },
        function()
          ensure.on(ctx, host, { backups = "%(world)s/backups" }):file("%(world)s/" .. name .. ".conf", "new\\n")
          ctx:step("migrate", { run = function() send("migrate", false) end })
        end)
    end)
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


class Takeover:
    def __init__(self, seed, team, world):
        self.team, self.world, self.transcript = team, world, []
        choose = random.Random(seed)
        self.fault = {"kind": choose.choice(["kill", "freeze", "cut"]),
                      "moment": choose.choice(["sent", "synced", "told"])}
        parallel = choose.choice([1, 2])
        # Parallel hosts share their syncs, and the first one has the start of the run.
        self.fault["sync"] = choose.randint(2, 36 if parallel == 1 else 18)
        self.colleagues = ["bob", "carol"] if choose.random() < 0.3 else ["bob"]
        self.is_back_early = choose.random() < 0.5
        # The records on the hosts go by the name of the procedure.
        self.script = f"deploy_{team.name[-8:]}.lua"
        for member in "alice", *self.colleagues:
            (team / member / ".git").mkdir(parents=True)
            (team / member / self.script).write_text(PROCEDURE % {"world": world, "parallel": parallel})
            (team / member / "opshost.toml").write_text('journal_copy = "ops1"\ninventory = "hosts.ini"\n')
            (team / member / "hosts.ini").write_text("".join(
                f"{name} ansible_host={os.environ['LAB_SSH_ADDRESS_PREFIX']}{number} "
                f"ansible_port={os.environ['LAB_SSH_PORT']} ansible_user={os.environ['LAB_SSH_KEY_USER']} "
                f"ansible_ssh_private_key_file={os.environ['LAB_SSH_KEY']} "
                f"ansible_ssh_common_args='-o UserKnownHostsFile={os.environ['LAB_SSH_KNOWN_HOSTS']}'\n"
                for number, name in enumerate(HOSTS, 1)))
        (team / "bin").mkdir()
        (team / "bin/ssh").write_text(f"""#!/bin/sh
export OPSHOST_STATE={team}/ops1
[ -z "$FAULT" ] || [ -e {team}/faulted ] || exec /usr/bin/python3 -BS {HERE}/faulty_link.py {OPSHOST} {team}
exec {OPSHOST} journal-copy team
""")
        (team / "bin/ssh").chmod(0o755)

    def start(self, member, *words, fault=""):
        environment = {**os.environ, "PATH": f"{self.team}/bin:{os.environ['PATH']}", "FAULT": fault,
                       "OPSHOST_STATE": f"{self.team}/{member}.state"}
        return subprocess.Popen([OPSHOST, *words], cwd=self.team / member, env=environment, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def end(self, member, process):
        output = process.communicate(timeout=PATIENCE)[0]
        self.transcript.append(f"{member}$ opshost {' '.join(process.args[1:])}: {process.returncode}\n{output}")
        return process.returncode, output

    def log(self):
        path = self.world / "log"
        return path.read_text().splitlines() if path.exists() else []

    def records(self, state):
        path = self.team / state / "runs" / self.id / "journal.jsonl"
        return [json.loads(line) for line in path.read_text().split("\n")[:-1]]

    def is_disconnected(self):
        with open(self.team / "ops1/runs" / self.id / "lock") as lock, contextlib.suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return True
        return False

    def come_back(self, first):
        (self.team / "back").touch()
        first.send_signal(signal.SIGCONT)

    def take_over(self, first):
        """Returns the number of commands of the winner, and what they have printed."""
        attempts = [self.start(member, "resume", self.id, "--take-over") for member in self.colleagues]
        if self.is_back_early:
            wait_until(lambda: any(record["k"] == "copy" for record in self.records("ops1"))
                       or all(attempt.poll() is not None for attempt in attempts), "the fence")
            self.come_back(first)
        results = [self.end(member, attempt) for member, attempt in zip(self.colleagues, attempts)]
        if all("there is nothing to resume" in output for _, output in results):
            return 1, ""
        # A colleague who comes after a question has stopped the other one takes the run over in turn.
        winners = [member for member, (code, _) in zip(self.colleagues, results) if code in (0, 3)]
        if not winners or [code for code, _ in results].count(0) > 1:
            raise Wrong("not exactly one colleague has won")
        shown, commands = "".join(output for _, output in results), 1
        code = min(code for code, _ in results if code in (0, 3))
        while code != 0:
            if code != 3 or commands > len(HOSTS):
                raise Wrong("the run cannot be finished")
            self.has_answer, commands = True, commands + 1
            again = self.start(winners[0], "resume", self.id, "--take-over", "--in-doubt", "retry")
            code, _ = self.end(winners[0], again)
        return commands, shown

    def play(self):
        """Returns the number of commands; 0: the run has ended before its fault."""
        self.has_answer = False
        first = self.start("alice", "run", self.script, "--hosts", ",".join(HOSTS), fault=json.dumps(self.fault))
        try:
            # The link kills the run before it notes the fault.
            wait_until(lambda: (self.team / "faulted").exists() or first.poll() not in (None, -signal.SIGKILL),
                       "the fault")
            if not (self.team / "faulted").exists():
                if self.end("alice", first)[0] != 0:
                    raise Wrong("the run has failed without a fault")
                return 0
            self.id = next((self.team / "ops1/runs").iterdir()).name
            wait_until(self.is_disconnected, "the run is disconnected")
            commands, shown = self.take_over(first)
            finished = self.log()
            self.come_back(first)
            self.end("alice", first)
        finally:
            (self.team / "back").touch()
            first.kill()
        self.judge(finished, shown)
        return commands

    def judge(self, finished, shown):
        log, copy = self.log(), self.records("ops1")
        in_doubt = re.findall(r"^  in doubt .*(web\d \w+)", shown, re.MULTILINE)
        for line in log[len(finished):]:
            if line not in in_doubt:
                raise Wrong(f"the first machine has sent '{line}', which the takeover has not named")
        fence = next((record["n"] for record in copy if record["k"] == "copy"), len(copy) + 1)
        own = self.records("alice.state")
        refused = {record["id"] for record in own if record["k"] == "outcome" and "error" in record}
        for record in own:
            is_late = record["n"] >= fence and record["k"] == "outcome" and record["id"] not in refused
            if is_late and not any(one["k"] == "intent" and one["id"] == record["id"] for one in own[:fence - 1]):
                raise Wrong(f"the first machine has begun the change {record['id']} after the fence")
        for host in HOSTS:
            count = log.count(f"{host} migrate")
            if count == 0 or count > (2 if self.has_answer else 1):
                raise Wrong(f"{host} was migrated {count} times")
            states = [line for line in finished if line.startswith(host) and "drain" in line]
            if states[-1] != f"{host} undrain" and f"{host} drain" not in in_doubt:
                raise Wrong(f"{host} is still drained")
            if (self.world / f"{host}.conf").read_text() != "new\n":
                raise Wrong(f"{host} lacks its file")
        if (copy[-1]["k"], copy[-1].get("state")) != ("result", "done"):
            raise Wrong("the copy does not end with the result")


def try_seed(seed):
    world = pathlib.Path(tempfile.mkdtemp(dir=os.environ["LAB_SSH_DISK"]))
    world.chmod(0o777)
    with tempfile.TemporaryDirectory() as team:
        takeover = Takeover(seed, pathlib.Path(team), world)
        try:
            return takeover.play()
        except (Wrong, subprocess.TimeoutExpired) as wrong:
            print(f"not ok  seed {seed}, {takeover.fault}: {wrong}", *takeover.transcript, *takeover.log(), sep="\n",
                  flush=True)
            return "wrong"
        finally:
            shutil.rmtree(world)


def main():
    first, count = int(sys.argv[2]), int(sys.argv[3])
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = collections.Counter(pool.map(try_seed, range(first, first + count)))
    takeovers = count - results[0]
    print(f"{takeovers} takeovers of {count} seeds: {results['wrong']} wrong, {results[1]} with one command")
    return results["wrong"] > 0 or takeovers == 0 or results[1] < 0.9 * takeovers


sys.exit(main())
