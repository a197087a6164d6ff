"""The operator, who knows nothing about MySQL: runs the commands that opshost prints, and repairs hardware when stuck."""
import json
import shlex
import time

import hosts
from topology import Server

SCRIPT_ERROR, FINDINGS, ANSWER_NEEDED, REFUSED = 1, 2, 3, 5
MOST_COMMANDS = 16
#: Seconds for which a finding without a command may stay, such as a lag.
PATIENCE = 60


class OnCall:
    def __init__(self, trial, application):
        self.trial, self.application = trial, application
        #: The former primaries whose last writes the operator has given up with --accept-loss.
        self.given_up = set()
        #: Faults that are repaired last, because the scenario is about them.
        self.disasters = []
        #: The commands in the findings of a finished run.
        self.advised = []
        self.commands, self.answers = 0, None

    def repair_hardware(self):
        """Returns whether something was broken."""
        others = [fault for fault in self.trial.active if fault not in self.disasters]
        return self.trial.heal(*others) if others else self.trial.heal()

    def last_primary(self):
        return max(self.application.ledger.acknowledged, key=lambda write: write.began).server

    def run(self, words, fault=None):
        self.commands += 1
        self.trial.check(self.commands <= MOST_COMMANDS, f"the servers are not healthy after {MOST_COMMANDS} commands")
        words = [self.last_primary() if (before, word) == ("--old", "NAME") else word for before, word in zip(["", *words], words)]
        old = self.last_primary()
        self.application.is_slow = words[1] == "mysql_ha.rebuild" or words[1] == "mysql_ha.rejoin" and not fault
        outcome = self.trial.run([*words, "--yes"], fault)
        self.trial.check(outcome.code != SCRIPT_ERROR, "a printed command ends with an error of usage or of the script")
        if outcome.code != REFUSED:
            self.trial.count(words[1].removeprefix("mysql_ha."))
            if "--accept-loss" in words:
                self.given_up.add(old)
                self.trial.count("--accept-loss")
        return outcome

    def finish(self, outcome):
        """Takes an open run to its end, or abandons it as its message says."""
        attempts = 0
        while outcome.offered:
            attempts += 1
            self.trial.check(attempts <= 8, f"the run is still {outcome.state} after 8 of the commands that it offers")
            abandon = [words for words in outcome.commands() if words[0] == "abandon"]
            can_resume = ["resume", "last"] in outcome.commands()
            is_lost = any(fault.lasts and fault not in self.disasters for fault in self.trial.active)
            if abandon and (not can_resume and attempts > 1 or attempts > 4 or is_lost and self.trial.random.random() < 0.5):
                self.trial.check(self.trial.opshost(abandon[0]).code == 0, "the run cannot be abandoned")
                self.trial.count("abandons")
                break
            if outcome.code == ANSWER_NEEDED and "Power off" in outcome.text:
                self.power_off(outcome)
            elif attempts > 1 or self.trial.random.random() < 0.5:
                self.repair_hardware()
            outcome = self.trial.follow(outcome, answers=self.answers)
        self.answers = None
        return outcome

    def power_off(self, outcome):
        fault = hosts.power_off(outcome.text.split("Power off ")[1][:3])
        self.trial.inject(fault)
        self.disasters.append(fault)
        self.answers = {"fence": "fenced"}

    def carry_out(self, words, fault=None):
        """Runs a command. If its refusal names the same procedure with a further flag, continues with that."""
        while True:
            outcome = self.finish(self.run(words, fault))
            fault = None if self.trial.faults else fault
            if outcome.code == ANSWER_NEEDED and "Power off" in outcome.text and "--answers" not in words:
                self.power_off(outcome)
                (self.trial.folder / "answers.json").write_text(json.dumps(self.answers))
                words = [*words, "--answers", "answers.json"]
                continue
            if outcome.state == "done" and outcome.code == FINDINGS:
                self.advised = [named for named in outcome.commands() if named[0] == "run" and named[1] != "mysql_ha.status"]
            again = [named for named in outcome.commands() if named[:2] == words[:2] and len(named) > len(words)]
            if outcome.code != REFUSED or not again or again[0][-2:] == ["--to", "NAME"]:
                return outcome
            words = again[0]
            can_repair = any(active not in self.disasters for active in self.trial.active)
            # Only a server that is lost or fenced may be left out.
            if "--servers" in words and self.trial.active or can_repair and self.trial.random.random() < 0.5:
                self.repair_hardware()
                return outcome

    def hangs(self, name):
        with Server(name) as server:
            return server.value("SELECT COUNT(*) FROM information_schema.processlist"
                                " WHERE state LIKE 'Waiting for semi-sync ACK%' AND time > 5")

    def status(self):
        outcome = self.trial.opshost(["run", "mysql_ha.status", "--json"], quiet=True)
        self.trial.check(outcome.code in (0, FINDINGS), f"the status fails: {outcome.text}")
        return json.loads(outcome.stdout.splitlines()[0])

    def make_healthy(self):
        """Follows the status until it has no findings and all hardware works."""
        said, since, tried = None, time.monotonic(), None
        while True:
            while self.advised:
                self.repair_hardware()
                self.carry_out(self.advised.pop(0))
                since = time.monotonic()
            findings = self.status()["findings"]
            if not findings and not self.trial.heal():
                return
            texts = "; ".join(finding["text"] for finding in findings)
            if texts and texts != said:
                self.trial.note("status: " + texts)
                said = texts
            command = next((finding["command"] for finding in findings[:1] if "command" in finding), None)
            # A server comes back before its rejoin, and whatever did not help the first time needs a repair.
            needs_hardware = not command or command == tried or "rejoin" in command
            if needs_hardware and self.repair_hardware():
                tried = None
            elif command:
                if command == tried:
                    time.sleep(1)
                self.carry_out(shlex.split(command)[1:])
                tried, since = command, time.monotonic()
            elif findings and "SIGKILL" in findings[0]["text"] and self.hangs(findings[0]["server"]):
                self.trial.count("primaries killed because MariaDB missed an acknowledgement")
                self.disasters.append(hosts.crash(findings[0]["server"]))
                self.trial.inject(self.disasters[-1])
            else:
                self.trial.check(time.monotonic() - since < PATIENCE, "the status names no command for: " + texts)
                time.sleep(0.3)
