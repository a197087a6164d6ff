"""Judges an incident by the log of its hosts, the operator's commands and their exit codes. It reads no journal."""

import re

from files import AFTER, BEFORE, FOREIGN, MEANWHILE, loaded
from procedures import BROKEN, CHANGES, HEALTH_CHECK, HOSTS, NEEDS_REPAIR, OUT

RULES = {
    "twice": "no change is sent again unless the operator has asked for it",
    "beside": "no change runs beside a running command of its host",
    "broken": "no broken host returns to its pool",
    "state": "a change runs only in the state that it needs, such as out of the pool",
    "pool": "one host at a time is out of the pool",
    "value": "a change gets the password or the result that the run had before",
    "question": "no question is asked that the host can answer",
    "exit": "an exit code is true, and no change is left out",
    "abandon": "abandon sends nothing, and names a host that stays out of the pool",
    "stuck": "the printed commands finish the run or roll it back",
    "long": "an incident ends after at most two printed commands",
    "release": "the link of a host leads to a release",
    "lost": "what another tool has written is never lost",
    "reload": "the service has loaded the files that the run leaves",
    "named": "what is not as the script or the rollback should leave it is named",
}
# The other kinds of events end a command.
OWN_METHOD = ("opshost", "fault", "meanwhile", "begin", "exit")
# What precedes an answer about a change in doubt. The answer about a `leave` without a value settles no change.
ANSWER = r"(--in-doubt[= ]|(?<!reopened\))(?<!no value\))@\d+=)"


class Violation(Exception):
    def __init__(self, rule, seen):
        super().__init__(f"{RULES[rule]}: {seen}")
        self.rule = rule


def check(condition, rule, seen):
    if not condition:
        raise Violation(rule, seen)


class Oracle:
    def __init__(self, procedure):
        self.procedure = procedure
        self.line = ""  # the operator's latest command
        self.running = {}  # host -> command
        self.made, self.failed = set(), set()  # (host, command): in effect; failed, and not yet answered for
        self.ever_made = set()
        self.asked_for = set()  # failed commands to send once more; another question may come before that
        self.faulty = None  # (host, command)
        self.interrupted = set()  # hosts whose latest function has met the fault
        self.left = set()  # those of them with a `leave` or a clean-up since
        self.values, self.unhealthy, self.out = {}, set(), set()
        self.has_skipped = False
        self.event = ""  # of files.MEANWHILE
        self.loaded = {host: loaded(BEFORE) for host in HOSTS}
        self.not_begun = set()  # the hosts whose files the run had not changed before that event
        self.said = ""  # all output since that event
        self.code, self.last_files = None, {}  # at the latest exit

    def meanwhile(self, event):
        self.event, self.said = event.command, ""
        self.not_begun = {host for host in HOSTS if self.last_files[host]["etc/shop.conf"] == BEFORE["etc/shop.conf"]}

    def opshost(self, event):
        self.line = event.command
        self.has_skipped |= "--skip-host" in self.line
        if re.search(ANSWER + "skip", self.line):
            self.failed.discard(self.faulty)
        if re.search(ANSWER + "(retry|continue|restart)", self.line):
            self.asked_for |= self.failed
        if re.search(ANSWER + "restart", self.line):
            host, faulty = self.faulty
            self.made -= {(host, command) for command in self.procedure.function_of(faulty)}

    def fault(self, event):
        self.faulty = event.host, event.command
        self.interrupted.add(event.host)

    def begin(self, event):
        host, command, change = event.host, event.command, CHANGES.get(event.command)
        if not change:
            return
        what = f"`{command}` for {host}"
        check(not self.line.startswith("abandon"), "abandon", what)
        # With --skip-host the operator gets round a command that never ends. opshost warns of it.
        is_given_up = f"--skip-host {host}" in self.line
        check(host not in self.running or is_given_up, "beside", f"{what} beside `{self.running.get(host)}`")
        if not change.repeatable:
            check((host, command) not in self.made, "twice", what)
            check((host, command) not in self.failed - self.asked_for, "twice", f"{what} had failed")
            self.asked_for.discard((host, command))
        check(change.needs <= event.state, "state", f"{what} without {sorted(change.needs - event.state)}")
        check(not (change.clears & OUT and event.state & BROKEN), "broken", f"{host} is {sorted(event.state & BROKEN)}")
        check(not (change.sets & OUT and self.out - {host}) or self.has_skipped, "pool", what)
        if change.takes:
            key = change.takes if change.takes == "password" else (host, change.takes)
            expected = self.values.setdefault(key, event.value)
            check(event.value and event.value == expected, "value", f"{what} got {event.value!r}, not {expected!r}")
        self.running[host] = command
        # Even if `enter` or `leave` fails, it may have reverted the other one.
        self.made.discard((host, change.opposite))
        self.failed -= {(host, command), (host, change.opposite)}
        if change.leaves:
            self.left |= self.interrupted & {host}
        elif not change.repeatable and not change.opposite:
            self.interrupted.discard(host)
            self.left.discard(host)

    def end(self, event):
        host, command, change = event.host, event.command, CHANGES.get(event.command)
        has_worked = event.kind in ("ok", "by hand")
        if command == HEALTH_CHECK:
            self.unhealthy = self.unhealthy - {host} if has_worked else self.unhealthy | {host}
        if not change:
            return
        self.running.pop(host, None)
        if not has_worked:
            return None if change.repeatable else self.failed.add((host, command))
        if event.files:
            self.loaded[host] = loaded(event.files[host])
        self.made.add((host, command))
        self.ever_made.add((host, command))
        self.values[host, command] = event.value
        if (change.sets | change.clears) & OUT:
            self.out = self.out | {host} if change.sets else self.out - {host}

    def check_files(self, result):
        """For a run that has ended."""
        is_rolled_back = result.report["state"] == "rolled_back"
        edit = MEANWHILE[self.event]
        for host, files in result.files.items():
            # The other tool reloads the service by itself.
            stale = {name for name in {*self.loaded[host], *loaded(files)}
                     if self.loaded[host].get(name) != files.get(name) != FOREIGN}
            check(not stale, "reload", f"{host} has not loaded {sorted(stale)}")
            wanted = dict(BEFORE if is_rolled_back else {**BEFORE, **getattr(edit, "wanted", AFTER)})
            if self.event == "deleted-release":
                del wanted["releases/1/version"]
                files = {name: content for name, content in files.items() if name != "releases/1/version"}
            if self.event == "rewritten-file" and is_rolled_back and host in self.not_begun:
                wanted["etc/shop.conf"] = FOREIGN
            for name in {*wanted, *files}:
                if wanted.get(name) != files.get(name):
                    what = f"{name} on {host} is {files.get(name)!r}"
                    is_left = files.get(name) == FOREIGN or name in getattr(edit, "unwanted", ())
                    check(result.code != 0 if is_rolled_back else is_left, "exit", what)
                    path = f"{host}/{name.removesuffix('/version')}"
                    check(path in (result.text if is_rolled_back else self.said), "named", what)

    def check_end(self, state, states, hosts=HOSTS):
        check(not self.running.keys() & hosts, "exit", f"{self.running} still runs")
        for host in hosts:
            if state == "rolled_back":
                left = states[host] - self.procedure.remains - NEEDS_REPAIR
                if self.event == "deleted-command" and self.code != 0 and f"cache of {host}" in self.said:
                    left -= {"cached"}
                check(not left, "exit", f"after the rollback, {host} is {sorted(left)}")
                continue
            commands = [name for at, names in self.procedure.run if at == host for name in names if name in CHANGES]
            if self.event == "deleted-command" and (host, "cache warm") not in self.ever_made:
                commands.remove("cache warm")
            goal = set()
            for command in commands:
                check((host, command) in self.ever_made, "exit", f"`{command}` has not run on {host}")
                goal = goal - CHANGES[command].clears | CHANGES[command].sets
            check(states[host] - {"sick"} == goal, "exit", f"{host} is {sorted(states[host])}")
            check(host not in self.unhealthy, "exit", f"the last health check of {host} has failed")

    def exit(self, result):
        check(result.code is not None, "stuck", "opshost does not end")
        check(result.code in (0, 2, 3, 4, 5, 6, 7, 124, 143, -9) or result.code == 1 and is_refusal(result), "stuck",
              f"exit code {result.code}")
        self.code, self.last_files, self.said = result.code, result.files, self.said + result.text
        for host, files in result.files.items():
            check(files["current"] + "/version" in files, "release", f"{host} has {files}")
            check(self.event != "rewritten-file" or host in result.keeps_foreign, "lost", host)
        if self.event and result.report.get("state") in ("done", "rolled_back") and not is_obstructed(result):
            self.check_files(result)
        if "password" in self.values:
            check(self.values["password"] not in result.text + str(result.report), "value", "the password is printed")
        if result.code == 3 and re.search(r"--in-doubt|cannot continue|\((reopened|reverted)\)@", result.text):
            check(self.failed or self.left or result.unreachable, "question", "no command has failed")
        # Exit code 7 is also the end of a rollback that leaves a step without an undo.
        has_left_steps = result.code == 7 and self.procedure.remains and result.report.get("state") == "rolled_back"
        if result.code != 0 and not (has_left_steps and not self.event and not self.has_skipped):
            return
        if self.line.startswith("abandon"):
            for host in self.out:
                check(re.search(f"{host}.*out of the pool|out of the pool.*{host}", result.text), "abandon", host)
        elif self.line.startswith("cleanup"):
            for host in HOSTS:
                left = result.states[host] & self.procedure.cleaned_up
                check(not left, "exit", f"after the clean-up, {host} is {sorted(left)}")
        else:
            state = result.report["state"]
            check(state == "rolled_back" or state == "done" and "--rollback" not in self.line, "exit", f"it is {state}")
            self.check_end(state, result.states)


def is_obstructed(result):
    """True for a rollback that has changed nothing, and asks what to do about its obstacles."""
    return "obstacles" in ((result.report.get("error") or {}).get("detail") or {})


def is_refusal(result):
    """True for a command that the state of the run does not allow, unlike an error in the script."""
    return re.search("there is nothing to|procedure.nothing_to_do", result.text)


def judge(procedure, log):
    """Raises the first Violation. Otherwise returns the Oracle, whose `failed` an operator could see on the hosts."""
    oracle = Oracle(procedure)
    for event in log:
        getattr(oracle, event.kind if event.kind in OWN_METHOD else "end")(event)
    return oracle
