"""One generated procedure, from its first run to the verdict of the hosts' log."""
import re
import shlex
import signal
from dataclasses import dataclass

import process
from generator import Scenario
from hosts import Host, read_log
from person import Operator
from printed import commands_in

MOST_COMMANDS_PER_STOP = 6
MOST_PROMPTS = 30
KILLED = -signal.SIGKILL


@dataclass
class Stop:
    """An injected failure or a kill. The stop is over when the run ends, or meets the next injected fault."""
    commands: int = 0
    refused: int = 0
    is_question_due: bool = False  # for a reason that only the hosts show
    is_over: bool = False


class Incident:
    def __init__(self, binary, folder, seed, at_terminal):
        self.binary, self.folder, self.seed, self.at_terminal = binary, folder, seed, at_terminal
        self.scenario = Scenario(seed)
        self.hosts = [Host(folder, name) for name in self.scenario.hosts]
        self.operator = Operator(folder, self.hosts, self.scenario)
        self.transcript = [self.scenario.script(folder)]
        self.stops, self.faults = [], []
        self.processes = self.prompts = self.shown_entries = 0
        self.code, self.output = None, ""
        self.is_news = False
        (folder / "habits.lua").write_text(self.transcript[0])
        (folder / "log").touch()
        for host, verb, call in self.scenario.failures:
            (folder / host / f"fail.{verb}").write_text(f"{call}\n")

    def play(self):
        try:
            self.run("run", "habits.lua", "--yes")
            while self.code != 0 and self.stops and self.recover():
                pass
        except TimeoutError as error:
            self.transcript.append(str(error))
            self.faults.append("hang")
            return
        if self.code != 0:
            self.faults.append("dead end" if self.stops else "fails undisturbed")
            return
        if self.stops:
            self.stops[-1].is_over = True
        self.judge("is_right_after_rollback" if self.operator.is_rolling_back else "is_right", "wrong with exit code 0")
        if self.scenario.is_drained and not all(map(respects_drain, self.hosts)):
            self.faults.append("wrong with exit code 0: drain")

    def judge(self, rule, fault):
        self.faults += [f"{fault}: {type(habit).__name__}" for habit in self.scenario.habits
                        if not all(map(getattr(habit, rule), self.hosts))]

    def show_log(self):
        entries = read_log(self.folder)[self.shown_entries:]
        self.transcript += [f"    log of {entry.host}: {entry.verb} {entry.text}" for entry in entries]
        self.shown_entries += len(entries)
        return entries

    def run(self, *arguments, answer=None):
        """Returns whether the process has achieved anything."""
        self.show_log()
        kill_at = self.scenario.kills.get(self.processes)
        self.processes += 1
        self.transcript.append(f"$ {f'OPSHOST_KILL_AT={kill_at} ' if kill_at else ''}opshost {shlex.join(arguments)}")
        self.code, self.output = process.run([self.binary, *arguments], self.folder, kill_at, answer)
        if more := re.search(r"show (\S+)` has more commands", self.output):
            self.output += process.run([self.binary, "show", more[1]], self.folder)[1]
        self.transcript.append(f"{self.output}exit code {self.code}")
        # A rollback that leaves a step without an undo has ended too, and its result is judged.
        if self.code == 7 and "habits" in process.run([self.binary, "runs", "--state", "rolled_back"], self.folder)[1]:
            self.code = 0
        self.is_news = True
        entries = self.show_log()
        if self.code == KILLED or any(entry.verb == "FAILED" for entry in entries):
            self.begin_stop()
        return bool(entries) or self.code in (0, KILLED)

    def begin_stop(self):
        if self.stops:
            self.stops[-1].is_over = True
        has_lost_input = self.operator.hosts_between("dump", "upload") or any(
            host.last("FAILED") in ("FAILED unpack", "FAILED seed") for host in self.hosts)
        has_open_news = any(host.last("COLLEAGUE", "ACCEPTED") == "COLLEAGUE" for host in self.hosts)
        self.stops.append(Stop(is_question_due=bool(has_lost_input) or has_open_news))
        if self.code == KILLED:
            self.operator.look_after_kill()
            # A kill after the last record leaves nothing to resume.
            if process.run([self.binary, "runs", "--state", "done"], self.folder)[1].count("habits"):
                self.code = 0
        else:
            self.judge("is_right_while_stopped", "step cut in two")
        self.move_world()

    def move_world(self):
        self.is_news = False
        if self.scenario.moves_world and not self.scenario.wants_rollback:
            for habit in self.scenario.habits:
                for host in self.hosts:
                    self.stops[-1].is_question_due |= habit.move_world(host)

    def answer_prompt(self, offers, text):
        self.prompts += 1
        choice = self.prompts <= MOST_PROMPTS and self.operator.choose(offers, text, is_news=True)
        return choice.arguments[0] if choice else "stop"

    def recover(self):
        """Runs one command. Returns false at a dead end."""
        stop = self.stops[-1]
        if stop.commands == MOST_COMMANDS_PER_STOP:
            return False
        run_id = next(self.folder.glob("state/runs/*/journal.jsonl")).parent.name
        if self.at_terminal:
            if self.is_news:
                self.operator.repair_replicas()
            stop.commands += 1
            self.run("resume", run_id, answer=self.answer_prompt)
        elif self.code == KILLED:
            # A killed process prints no command, so this one is not counted.
            self.run("resume", run_id)
        elif not (choice := self.operator.choose(commands_in(self.output), self.output, self.is_news)):
            return False
        elif choice.action == "cleanup":
            self.clean_up(choice)
        else:
            stop.commands += 1
            has_achieved = self.run(*choice.arguments)
            # This question must come before the block is entered again, so that the service keeps running meanwhile.
            asks_about_outdated = " (outdated)" in self.output
            if not has_achieved and not stop.is_question_due and not asks_about_outdated:
                stop.refused += 1
        return True

    def clean_up(self, choice):
        """A clean-up is a detour that the operator wants, and does not count as an attempt to end the run."""
        code, report = self.code, self.output
        self.operator.wants_cleanup = False
        self.run(*choice.arguments)
        for _ in self.hosts:
            for offer in commands_in(self.output):
                if offer.action == "cleanup" and offer.words == {"continue"}:
                    self.run(*offer.arguments)
                    break
        self.code = code
        if not any(offer.action == "resume" for offer in commands_in(self.output)):
            # The earlier report could not know that the copy's block would be left.
            self.output = report
            self.stops[-1].is_question_due |= bool(self.operator.hosts_between("copy", "retire"))
        self.move_world()


def respects_drain(host):
    is_serving = True
    for entry in host.entries():
        if entry.verb in ("drain", "serve"):
            is_serving = entry.verb == "serve"
        elif is_serving and entry.receipt != "-" and entry.verb not in ("FAILED", "report"):
            return False
    return is_serving
