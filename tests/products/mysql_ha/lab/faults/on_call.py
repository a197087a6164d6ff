"""The operator, who knows nothing about MySQL: runs the commands that opshost prints, and repairs hardware when stuck."""
import contextlib
import json
import re
import shlex
import time

import hosts
import pymysql
import sites
from topology import ADDRESSES, Server

SCRIPT_ERROR, FINDINGS, ANSWER_NEEDED, REFUSED = 1, 2, 3, 5
#: For one incident.
MOST_COMMANDS = 20
#: Seconds for which a finding without a command may stay, such as a lag.
PATIENCE = 30
CURE = re.compile(r"REVOKE READ_ONLY ADMIN ON \*\.\* FROM \S+@['`][^'`]*['`]"
                  r"|ALTER (?:PROCEDURE|FUNCTION) \S+ SQL SECURITY INVOKER")
OWN_XA = re.compile(r"only (db\d) has the prepared XA transaction (X'\w*',X'\w*',\d+)")
#: The manual says that the account of `prepare --account` is not enough for these.
NEED_ADMINISTRATOR = ("mysql_ha.rebuild",)
#: Faults after which a replica starts again, perhaps without its relay log.
RESTARTS = ("kill the server", "power off", "fill the disk")


class OnCall:
    def __init__(self, trial, application, judge):
        self.trial, self.application, self.judge = trial, application, judge
        self.begin_incident()

    def begin_incident(self):
        #: Faults that are repaired last, because the incident is about them.
        self.disasters = []
        #: The commands in the findings of a finished run.
        self.advised = []
        #: The commands that opshost has not refused.
        self.accepted = []
        self.commands, self.answers = 0, None
        self.earlier_faults, self.earlier_injected = len(self.trial.faults), len(self.trial.injected)

    def faults(self):
        """Those that were injected into the runs of this incident."""
        return self.trial.faults[self.earlier_faults:]

    def repair_hardware(self):
        """Returns whether something was broken."""
        others = [fault for fault in self.trial.active if fault not in self.disasters]
        return self.trial.heal(*others) if others else self.trial.heal()

    def procedures_in(self, text):
        """Where the choice depends on which server was the primary, the operator knows that from the application's logs."""
        text = re.sub(f"if it was (?!{self.application.last_primary()})\\w+, run `[^`]+`", "", text)
        commands = [shlex.split(command) for command in re.findall("`opshost (run [^`]+)`", text)]
        return [words for words in commands if words[1] not in ("mysql_ha.status", "mysql_ha.doctor")]

    def run(self, words, fault=None):
        """Runs a procedure to its end, and tells the judge what it has promised."""
        with sites.as_administrator(self.trial.folder) if words[1] in NEED_ADMINISTRATOR else contextlib.nullcontext():
            return self.run_to_end(words, fault)

    def run_to_end(self, words, fault):
        self.commands += 1
        self.trial.check(self.commands <= MOST_COMMANDS, f"the printed commands lead nowhere: {MOST_COMMANDS} were not enough")
        old, began = self.application.last_primary(), time.monotonic()
        self.application.is_slow = words[1] == "mysql_ha.rebuild" or words[1] == "mysql_ha.rejoin" and not fault
        outcomes = [self.trial.run([*words, "--yes"], fault)]
        self.trial.check(outcomes[0].code != SCRIPT_ERROR, "a printed command ends with an error of usage or of the script")
        try:
            self.finish(outcomes)
        finally:
            self.application.is_slow = False
            if outcomes[0].code != REFUSED:
                self.accepted.append(words)
                self.trial.count(words[1].removeprefix("mysql_ha."))
                self.report(words, "\n".join(outcome.text for outcome in outcomes), old, began)
        return outcomes[-1]

    def report(self, words, text, old, began):
        if words[1] in ("mysql_ha.failover", "mysql_ha.repair"):
            for name in (fault.name for fault in self.trial.injected[self.earlier_injected:]):
                if name.startswith(RESTARTS) and old not in name:
                    self.judge.suspend_semi_sync(name)
            self.judge.hear(words, text, old, began)
        if "--allow-async" in words:
            self.judge.suspend_semi_sync("--allow-async", since=began)

    def finish(self, outcomes):
        """Takes an open run to its end, or abandons it as its message says. Appends the outcomes."""
        while (outcome := outcomes[-1]).offered:
            attempts = len(outcomes)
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
            elif outcome.code == ANSWER_NEEDED and (stopped := re.findall(r"applier of (\S+) was stopped", outcome.text)):
                self.answers = {**(self.answers or {}), **{f"start {name}": "start it" for name in stopped}}
            elif attempts > 1 or self.trial.random.random() < 0.5:
                self.repair_hardware()
            outcomes.append(self.trial.follow(outcome, answers=self.answers))
        self.answers = None

    def power_off(self, outcome):
        fault = hosts.power_off(outcome.text.split("Power off ")[1][:3])
        self.trial.inject(fault)
        self.disasters.append(fault)
        self.answers = {re.search('the question "([^"]+)"', outcome.text)[1]: "fenced"}

    def cure(self, text):
        """Runs the statements of a refusal. Returns whether it has any."""
        if found := OWN_XA.search(text):
            self.trial.note(f"on {found[1]}: XA ROLLBACK {found[2]}")
            with Server(found[1]) as server:
                server.run(*["SET GLOBAL super_read_only = OFF"] * (not server.is_mariadb), "XA ROLLBACK " + found[2])
            return True
        statements = list(dict.fromkeys(CURE.findall(text)))
        if not statements or self.trial.active and self.repair_hardware() and not self.application.is_served(3):
            return False
        with Server(self.application.last_primary()) as primary:
            for statement in statements:
                self.trial.note(f"on {primary.host}: {statement}")
                self.trial.count("cures")
                primary.run("SET sql_log_bin = 1", statement)
        return True

    def with_names(self, words):
        old = self.application.last_primary()
        names = {"--old": old, "--to": self.trial.random.choice([name for name in ADDRESSES if name != old])}
        return [names.get(before, word) if word == "NAME" else word for before, word in zip(["", *words], words)]

    def carry_out(self, words, fault=None):
        """Runs a command, and those that its refusals name. Returns the last outcome."""
        tried = []
        while True:
            tried.append(words)
            words = self.with_names(words)
            outcome = self.run(words, fault)
            fault = None if self.faults() else fault
            if outcome.code == ANSWER_NEEDED and "Power off" in outcome.text and "--answers" not in words:
                self.power_off(outcome)
                (self.trial.folder / "answers.json").write_text(json.dumps(self.answers))
                words = [*words, "--answers", "answers.json"]
                continue
            if outcome.code == REFUSED and self.cure(outcome.text):
                continue
            named = [command for command in self.procedures_in(outcome.text) if command not in tried]
            same = [command for command in named if command[1] == words[1]]
            is_open = outcome.code == FINDINGS and words[1] == "mysql_ha.failover" and same
            if outcome.code != REFUSED and not is_open or not named:
                if outcome.state == "done" and outcome.code == FINDINGS:
                    self.advised = named
                return outcome
            can_repair = any(active not in self.disasters for active in self.trial.active)
            # Only a server that is lost or fenced may be left out.
            if "--servers" in (same or named)[0] and self.trial.active or can_repair and self.trial.random.random() < 0.5:
                self.repair_hardware()
                return outcome
            fault = fault if same else None
            words = (same or named)[0]

    def hangs(self, name):
        with contextlib.suppress(pymysql.OperationalError), Server(name) as server:
            return server.value("SELECT COUNT(*) FROM information_schema.processlist"
                                " WHERE state LIKE 'Waiting for semi-sync ACK%' AND time > 5")

    def status(self):
        outcome = self.trial.opshost(["run", "mysql_ha.status", "--json"], quiet=True)
        self.trial.check(outcome.code in (0, FINDINGS), f"the status fails: {outcome.text}")
        return json.loads(outcome.stdout.splitlines()[0])

    def follow_status(self, until_healthy):
        """Repairs all hardware, and follows the status until it has no findings, or only until clients can write."""
        said, since, tried = None, time.monotonic(), None
        while True:
            if not until_healthy and self.application.is_served(0.7):
                if self.trial.heal():
                    continue
                return
            if self.advised:
                self.repair_hardware()
                self.carry_out(self.advised.pop(0))
                since = time.monotonic()
                continue
            findings = self.status()["findings"]
            if not findings and not self.trial.heal():
                self.trial.check(self.application.is_served(10), "the status is healthy, but no server acknowledges a write")
                return
            texts = "; ".join(finding["text"] for finding in findings)
            if texts and re.sub(r"\d+", "", texts) != said:
                self.trial.note("status: " + texts)
                said = re.sub(r"\d+", "", texts)
            # The first finding without a command may be the hardware's.
            command = next((words for finding in (findings[:1] if self.trial.active else findings)
                            for words in self.procedures_in(f"`{finding.get('command')}` {finding['text']}")), None)
            # A server comes back before its rejoin, and whatever did not help the first time needs a repair.
            needs_hardware = not command or command == tried or "mysql_ha.rejoin" in command
            if needs_hardware and self.repair_hardware():
                tried, since = None, time.monotonic()
            elif command:
                if command == tried:
                    time.sleep(1)
                self.carry_out(command)
                tried, since = command, time.monotonic()
            elif findings and "SIGKILL" in findings[0]["text"] and self.hangs(findings[0]["server"]):
                self.trial.count("primaries killed because MariaDB missed an acknowledgement")
                self.disasters.append(hosts.crash(findings[0]["server"]))
                self.trial.inject(self.disasters[-1])
            else:
                self.trial.check(time.monotonic() - since < PATIENCE, "the status names no command for: " + texts)
                time.sleep(0.3)
