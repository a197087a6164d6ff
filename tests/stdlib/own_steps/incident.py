"""Plays one incident: a fault, one action while the fault lasts, the repair, and then only what opshost prints."""

import re
import shlex
from typing import NamedTuple

from faults import ACTIONS, FAULTS
from files import MEANWHILE, Edit
from hosts import HERE, Site
from oracle import Violation, check, is_obstructed, judge
from procedures import CHANGES, HOSTS, PROCEDURES

# Printed commands after the operator's action, including the answers to its questions. The manual tasks of a procedure
# do not count, and after a detour the count begins again. A corrected path is new work in a block that was left, so the
# question whether its finished steps are outdated is due, and does not count either.
MOST_COMMANDS = 2
# It needs one more: the failed host is finished first, its command is in doubt, and the other host gets the new path.
LONGER = "patch/run/web2/apt-get_dist-upgrade/fails+corrected-path/resume"
MOST_ANSWERS = 5
# Seconds. On a machine that is too slow to reach the fault within a short timeout, the next one is used.
TIMEOUTS = (0.5, 2, 8)

snapshots = {}  # name -> (key, snapshot)


class Point(NamedTuple):
    phase: str  # "run", "rollback" of a run that has succeeded, or "done": that run itself
    host: str
    command: str


class Incident(NamedTuple):
    procedure: str
    point: Point
    fault: str
    action: str
    meanwhile: str = ""

    def __str__(self):
        fault = f"{self.fault}+{self.meanwhile}".rstrip("+")
        return "/".join((self.procedure, *self.point, fault, self.action)).replace(" ", "_")


def question_of(result):
    return result.text.partition("\nWhat to do: ")[0]


class Operator:
    def __init__(self, site, incident, timeout):
        self.site, self.incident, self.timeout = site, incident, timeout
        self.procedure, self.action = PROCEDURES[incident.procedure], ACTIONS[incident.action]
        if incident.meanwhile:
            self.procedure = self.procedure.with_files()
        self.printed = 0
        self.wants_rollback = incident.point.phase == "rollback"
        self.offered = set()  # the answers about a change in doubt that would have been true

    async def opshost(self, words):
        result = await self.site.opshost(words, self.timeout)
        self.seen = judge(self.procedure, self.site.log)
        return result

    def do_task(self, result):
        """Returns false unless the question orders a manual task."""
        for host, commands in self.procedure.run + self.procedure.rollback:
            if commands[0] in CHANGES and CHANGES[commands[0]].is_task and commands[0] in question_of(result):
                self.site.record("begin", host, commands[0])
                self.site.apply("ok", host, commands[0])
                return True
        return False

    def answer_doubt(self, offered):
        host, faulty = self.seen.faulty
        has_failed = self.seen.faulty in self.seen.failed
        if offered == {"skip-rest"} and has_failed:
            return "skip-rest"  # `enter` has failed, so there is nothing to leave.
        # These answers claim that changes are there, so the operator first makes them by hand. That cannot give the
        # procedure a result.
        by_hand = {"skip": [faulty], "skip-rest": [command for command in self.procedure.function_of(faulty)
                                                   if (host, command) not in self.seen.made]}
        if not has_failed or any(change.takes == faulty for change in CHANGES.values()):
            offered -= by_hand.keys()
        self.offered |= offered
        answer = next((word for word in (self.action.answer, "retry", "continue", "restart") if word in offered), None)
        check(answer, "stuck", "no answer to the question is true")
        for command in by_hand.get(answer, ()):
            self.site.apply("by hand", host, command)
        return answer

    async def answer(self, result):
        """The printed command with a true answer to the question; None: the operator cannot check the host now."""
        if is_obstructed(result):
            return self.answer_obstacles(result)
        lines = re.findall(r"^(?: +|To answer \w+: +)opshost (.* --.*)$", result.text.replace(" --json", ""), re.M)
        if "has more commands" in result.text:
            shown = await self.site.look(["show", "last"], as_text=True)
            lines += re.findall(r" \([a-z-]+\): +opshost (.* --answer .*)$", shown.text, re.M)
        printed = {words[-1].rpartition("=")[2]: words for words in map(shlex.split, reversed(lines))}
        check(printed, "stuck", "the question has no command that answers it")
        words = shlex.split(lines[0])
        if "(reopened)@" in words[-1]:
            return printed["skip"]  # No clean-up of these procedures takes an unrepeatable change back.
        if "(outdated)" in words[-1]:
            if self.incident.meanwhile == "corrected-path":
                self.printed -= 1
            return printed["keep"]  # Nothing changes the source of a finished step on these hosts.
        if re.search(r"(@\d+|\))=", words[-1]):
            return None if result.unreachable else printed[self.answer_doubt(set(printed))]
        if self.do_task(result):
            self.printed -= 1
        else:
            is_expected = "--skip-host" in words or self.incident.meanwhile == "deleted-command"
            check(is_expected, "question", question_of(result))
        return words

    def answer_obstacles(self, result):
        commands = [shlex.split(entry["command"])[1:] for entry in result.report["commands"]]
        printed = {words[words.index("--obstacles") + 1]: words for words in commands if "--obstacles" in words}
        self.offered |= printed.keys()
        return printed.get(self.action.answer, printed["keep"])

    def count_printed(self):
        self.printed += 1
        most = MOST_COMMANDS + (str(self.incident) == LONGER)
        check(self.printed <= most, "long", f"{most} have not ended the run")

    async def command(self, words, until_fault=False):
        """Runs a command, and then answers each of its questions."""
        for _ in range(MOST_ANSWERS + 1):
            result = await self.opshost(words)
            asks = result.code == 3 or is_obstructed(result)
            if not asks or until_fault and self.site.was_hit or not (words := await self.answer(result)):
                return result
            self.count_printed()
        raise Violation("stuck", "the answers do not end the questions")

    async def run(self):
        path = f"{self.site.work if self.site.has_files else HERE}/procedures/{self.incident.procedure}.lua"
        return await self.command(["run", path, "--hosts", ",".join(HOSTS)], until_fault=True)

    async def succeed(self):
        check((await self.run()).code == 0, "stuck", "the run fails without a fault")
        return True

    async def meet_fault(self):
        site = self.site
        if self.incident.point.phase == "done":
            return await self.succeed()
        if self.incident.point.phase == "rollback":
            await self.once("succeeded", self.incident.procedure, self.succeed)
        site.is_armed = True
        await (self.command(["resume", "last", "--rollback"], until_fault=True) if self.wants_rollback else self.run())
        if not site.fault.link_stays_down:
            await site.bring_links_up()
        return site.was_hit and not site.is_command_running()

    async def once(self, name, key, play_part):
        """Incidents that begin alike share a snapshot of that part, if `play_part` returns true."""
        known_key, snapshot = snapshots.get(name, (None, None))
        if known_key == key:
            self.site.restore(snapshot)
        elif await play_part():
            snapshots[name] = key, self.site.save(name)

    def printed_command(self, result):
        """The printed command that leads to the end that the operator wants, or else to the other end."""
        printed = {entry["action"]: entry["command"] for entry in reversed(result.report["commands"])}
        order = ("rollback", "resume", "cleanup") if self.wants_rollback else ("resume", "cleanup", "rollback")
        if result.report["state"] in ("done", "rolled_back"):
            order = ("cleanup",)
        return next((shlex.split(printed[action])[1:] for action in order if action in printed), None)

    async def act(self):
        words = self.action.line.replace("HOST", self.incident.point.host).split()
        self.wants_rollback |= "--rollback" in words
        self.printed = 0
        if event := MEANWHILE.get(self.incident.meanwhile):
            event(self.site.work)
            self.site.record("meanwhile", command=self.incident.meanwhile)
            words += ["--edited"] if isinstance(event, Edit) else []
        result = await self.command(words)
        if words[0] == "abandon" and result.code == 0:
            return
        if self.action.is_detour:
            self.printed = 0
        await self.site.repair()
        while True:
            if "commands" not in result.report:
                result = await self.site.look(["show", "last"])
            words = self.printed_command(result)
            if not words:
                break
            self.count_printed()
            result = await self.command(words)
        self.check_end(result.report["state"])

    def check_end(self, state):
        if state not in ("done", "rolled_back"):
            check(not any(self.site.states.values()), "stuck", f"no command is printed for a run that is {state}")
        else:
            self.seen.check_end(state, self.site.states)


def transcript(log):
    lines = []
    for event, following in zip(log, log[1:] + log[:1]):
        if event.kind == "begin" and following.kind in ("ok", "failed") and following[1:3] == event[1:3]:
            continue
        if event.kind == "exit":
            lines += [f"    | {line}" for line in event.text.splitlines()[-24:]] + [f"    exit code {event.code}"]
        elif event.kind == "opshost":
            lines.append("  $ opshost " + event.command.replace(HERE + "/", ""))
        else:
            lines.append(f"    {event.host}: {event.kind}: {event.command}")
    return "\n".join(lines)


async def play(folder, incident):
    """Returns the Violation or None, the log, and the answers about a change in doubt that were possible."""
    for timeout in TIMEOUTS:
        site = Site(folder, incident.point, FAULTS[incident.fault], bool(incident.meanwhile))
        operator = Operator(site, incident, timeout)
        try:
            await site.bring_links_up()
            await operator.once("faulty", incident._replace(action="", meanwhile=site.has_files), operator.meet_fault)
            has_begun = site.was_hit or incident.point.phase == "done"
            if not has_begun and timeout != TIMEOUTS[-1]:
                continue
            check(has_begun, "exit", f"`{incident.point.command}` was never sent")
            await operator.act()
            return None, site.log, operator.offered
        except Violation as violation:
            return violation, site.log, operator.offered
        finally:
            await site.close()
