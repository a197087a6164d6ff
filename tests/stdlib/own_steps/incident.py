"""Plays one incident: a fault, one action while the fault lasts, the repair, and then only what opshost prints."""

import re
import shlex
from typing import NamedTuple

from faults import ACTIONS, FAULTS
from hosts import HERE, Site
from oracle import Violation, check, judge
from procedures import CHANGES, HOSTS, PROCEDURES

# After the repair: a resume or a rollback, the work of a skipped host, and a clean-up.
MOST_COMMANDS = 3
MOST_ANSWERS = 5
# Seconds. On a machine that is too slow to reach the fault within a short timeout, the next one is used.
TIMEOUTS = (0.5, 2, 8)

snapshots = {}  # name -> (key, snapshot)


class Point(NamedTuple):
    phase: str  # "run", or "rollback" of a run that has succeeded
    host: str
    command: str


class Incident(NamedTuple):
    procedure: str
    point: Point
    fault: str
    action: str

    def __str__(self):
        return "/".join((self.procedure, *self.point, self.fault, self.action)).replace(" ", "_")


def question_of(result):
    return result.text.partition("\nWhat to do: ")[0]


class Operator:
    def __init__(self, site, incident, timeout):
        self.site, self.incident, self.timeout = site, incident, timeout
        self.procedure, self.action = PROCEDURES[incident.procedure], ACTIONS[incident.action]
        self.wants_rollback = incident.point.phase == "rollback"
        self.offered = set()  # the answers to --in-doubt that would have been true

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

    def answer(self, result):
        """The printed command with a true answer to the question; None: the operator cannot check the host now."""
        lines = re.findall(r"^(?: +|To answer \w+: +)opshost (.* --.*)$", result.text.replace(" --json", ""), re.M)
        printed = {words[-1]: words for words in map(shlex.split, lines)}
        check(printed, "stuck", "the question has no command that answers it")
        words = shlex.split(lines[0])
        if words[-2] == "--in-doubt":
            return None if result.unreachable else printed[self.answer_doubt(set(printed))]
        if words[-2] == "--reopened":
            return printed["skip"]  # No clean-up of these procedures takes an unrepeatable change back.
        check(self.do_task(result) or "--skip-host" in words, "question", question_of(result))
        return words

    async def command(self, words, until_fault=False):
        """Runs a command, and then answers each of its questions."""
        for _ in range(MOST_ANSWERS + 1):
            result = await self.opshost(words)
            if result.code != 3 or until_fault and self.site.was_hit or not (words := self.answer(result)):
                return result
        raise Violation("stuck", "the answers do not end the questions")

    async def run(self):
        path = f"{HERE}/procedures/{self.incident.procedure}.lua"
        return await self.command(["run", path, "--hosts", ",".join(HOSTS)], until_fault=True)

    async def succeed(self):
        check((await self.run()).code == 0, "stuck", "the run fails without a fault")
        return True

    async def meet_fault(self):
        site = self.site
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
        result = await self.command(words)
        if words[0] == "abandon" and result.code == 0:
            return
        await self.site.repair()
        for count in range(MOST_COMMANDS + 1):
            if "commands" not in result.report:
                result = await self.site.look(["show", "last"])
            words = self.printed_command(result)
            if not words:
                break
            check(count < MOST_COMMANDS, "stuck", f"{count} commands after the repair have not ended the run")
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
    """Returns the Violation or None, the log, and the answers to --in-doubt that were possible."""
    for timeout in TIMEOUTS:
        site = Site(folder, incident.point, FAULTS[incident.fault])
        operator = Operator(site, incident, timeout)
        try:
            await site.bring_links_up()
            await operator.once("faulty", incident._replace(action=""), operator.meet_fault)
            if not site.was_hit and timeout != TIMEOUTS[-1]:
                continue
            check(site.was_hit, "exit", f"`{incident.point.command}` was never sent")
            await operator.act()
            return None, site.log, operator.offered
        except Violation as violation:
            return violation, site.log, operator.offered
        finally:
            await site.close()
