"""One seed of a fault test: runs opshost, injects a fault, and follows the commands that opshost prints."""
import json
import os
import random
import re
import shlex
import signal
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass, field
from typing import Optional

MOST_COMMANDS = 6
ANSWER_NEEDED = 3
ABOUT_A_STEP = r"--in-doubt|cannot continue|\(reopened\)@"


class Violation(Exception):
    """opshost broke a guarantee."""


@dataclass
class Outcome:
    code: int
    stdout: str
    #: stdout and stderr
    text: str
    events: list = field(default_factory=list)
    #: The id and the state of its run, and the commands that `opshost show` offers. None: no run began.
    run: Optional[str] = None
    state: Optional[str] = None
    offered: list = field(default_factory=list)

    def commands(self):
        """The commands in the text, in backticks or at the end of a line, as words without "opshost"."""
        return [shlex.split(quoted or bare) for quoted, bare in re.findall(r"`opshost ([^`]+)`|(?:^|:? )opshost ([^`\n]+)$",
                                                                             self.text, re.MULTILINE)]


class Trial:
    """`lengths` has the number of events of each procedure. A trial with the seed 0 injects no fault, and fills it."""

    def __init__(self, seed, folder, lengths, counts):
        self.seed, self.folder, self.random = seed, folder, random.Random(seed)
        self.timeline, self.faults, self.injected = [], [], []
        #: What the scenario adds to the seed's line in the report.
        self.summary = []
        #: Seconds after which a process of opshost counts as hanging.
        self.longest_command = 240
        self._lengths, self._counts, self._began = lengths, counts, time.monotonic()
        self.active, self._healing, self.on_event = [], threading.Lock(), None

    def note(self, text):
        self.timeline.append(f"{self.clock(time.monotonic()):>7} {text}")

    def clock(self, moment):
        """A time of time.monotonic(), as the timeline shows it."""
        return f"{moment - self._began:.3f}"

    def count(self, what, number=1):
        if self.seed:
            self._counts[what] += number

    def check(self, condition, text):
        if not condition:
            raise Violation(text)

    def wait(self, what, function, seconds=60):
        deadline = time.monotonic() + seconds
        while not (result := function()):
            self.check(time.monotonic() < deadline, f"not within {seconds} s: {what}")
            time.sleep(0.05)
        return result

    def inject(self, fault):
        self.note(f"FAULT {fault.name}")
        self.active.append(fault)
        self.injected.append(fault)
        fault.inject()

    def heal(self, *faults):
        """Heals these faults, or all. Returns whether one was active."""
        with self._healing:
            chosen = [fault for fault in reversed(self.active) if not faults or fault in faults]
            for fault in chosen:
                self.active.remove(fault)
                fault.heal()
                self.note(f"HEALED {fault.name}")
            return bool(chosen)

    def opshost(self, words, quiet=False):
        """Runs a command that has no events."""
        return self._execute(words, None, quiet)

    def run(self, words, fault=None, on_event=None):
        """Runs a procedure, or resumes one. The fault begins at a random event, while opshost is stopped."""
        self.on_event = on_event or self.on_event
        procedure = words[1] if words[0] == "run" else words[0]
        if not fault or not self.seed:
            outcome = self._execute(words, lambda *_: None)
            if not self.seed:
                self._lengths[procedure] = max(self._lengths.get(procedure, 0), len(outcome.events))
            return self._with_state(outcome)
        position = self.random.randrange(1, max(2, self._lengths[procedure]))
        seconds = self.random.choice([self.random.uniform(0.05, 1.5), fault.longest])
        timer, failures = threading.Timer(seconds, lambda: self._heal_in_thread(fault, failures)), []

        def at_event(process, number):
            if number != position:
                return
            process.send_signal(signal.SIGKILL if fault.kills_opshost else signal.SIGSTOP)
            self.faults.append(f"{fault.name} at event {position} of {procedure}")
            self.count("faults injected")
            self.inject(fault)
            process.send_signal(signal.SIGCONT)
            if not fault.lasts:
                timer.start()

        try:
            outcome = self._execute(words, at_event)
        finally:
            timer.cancel()
        if timer.is_alive():
            timer.join()
        if failures:
            raise failures[0]
        if not fault.lasts:
            self.heal(fault)
        self._with_state(outcome)
        if outcome.code == -signal.SIGKILL and not outcome.offered and outcome.state == "killed while running":
            # It had changed nothing, so there is nothing to resume.
            outcome.offered = [{"action": "new run", "command": shlex.join(["opshost", *words])}]
        return outcome

    def finish(self, outcome, rollback=True, in_doubt=None):
        """Runs commands that `opshost show` offers, until there are none. Skips nothing."""
        for _ in range(MOST_COMMANDS):
            if not outcome.offered:
                return outcome
            outcome = self.follow(outcome, rollback, in_doubt)
        self.check(not outcome.offered, f"the run is still {outcome.state} after {MOST_COMMANDS} of the commands that it offers")
        return outcome

    def follow(self, outcome, rollback=True, in_doubt=None, fault=None, answers=None):
        """Runs one of the offered commands. After a refused rollback it goes forward, as the refusal says."""
        offered = [offer for offer in outcome.offered if offer["action"] != "skip"]
        self.check(offered, f"the run is {outcome.state}, and offers only to skip something")
        forward = [offer for offer in offered if offer["action"] != "rollback"]
        was_rollback = any(event.get("mode") == "rollback" for event in outcome.events)
        offer = self.random.choice(offered if rollback and not was_rollback or not forward else forward)
        words = shlex.split(offer["command"])[1:]
        if words[0] == "resume":
            words += ["--yes"] + (["--in-doubt", in_doubt] if in_doubt else [])
        if answers and words[0] == "resume":
            (self.folder / "answers.json").write_text(json.dumps(answers))
            words += ["--answers", "answers.json"]
        self.count(offer["action"] + "s")
        followed = self.run(words, fault)
        self.check(followed.code != ANSWER_NEEDED or not re.search(ABOUT_A_STEP, followed.text),
                   "the operator has to answer a question that the servers could answer")
        return followed if followed.run else self._with_state(followed, outcome.run)

    def _heal_in_thread(self, fault, failures):
        try:
            self.heal(fault)
        except Exception as failure:
            failures.append(failure)

    def _with_state(self, outcome, run=None):
        outcome.run = run or next((event["run"] for event in outcome.events), None)
        if outcome.run:
            shown = self.opshost(["show", outcome.run, "--json"], quiet=True)
            if shown.code != 0 and outcome.code == -signal.SIGKILL and not any(e["event"] == "change" for e in outcome.events):
                # Its first record was not on disk yet.
                outcome.state = "killed while running"
                return outcome
            self.check(shown.code == 0, f"the run cannot be shown: {shown.text}")
            record = json.loads(shown.stdout)
            outcome.state, outcome.offered = record["state"], record["commands"]
        return outcome

    def _execute(self, words, at_event, quiet=False):
        if not quiet:
            self.note("$ opshost " + shlex.join(words))
        reading, writing = os.pipe()
        if at_event:
            # Before the procedure's name, because later words may be its parameters.
            position = 1 if words[0] in ("run", "resume", "cleanup") else len(words)
            words = [*words[:position], "--events", f"/dev/fd/{writing}", *words[position:]]
        with open(reading) as stream, tempfile.TemporaryFile("w+") as stdout, tempfile.TemporaryFile("w+") as stderr:
            process = subprocess.Popen([os.environ["OPSHOST"], *words], cwd=self.folder, pass_fds=[writing],
                                       stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr,
                                       env={**os.environ, "OPSHOST_STATE": str(self.folder / "state")})
            os.close(writing)
            began, events, watchdog = time.monotonic(), [], threading.Timer(self.longest_command, process.kill)
            watchdog.start()
            try:
                # A kill may cut the last line.
                for event in (json.loads(line) for line in stream if line.endswith("\n")):
                    events.append(event)
                    at_event(process, len(events))
                    self._record(event)
                process.wait()
            finally:
                watchdog.cancel()
                process.kill()
                process.wait()
            stdout.seek(0)
            stderr.seek(0)
            printed = stdout.read()
            outcome = Outcome(process.returncode, printed, printed + stderr.read(), events)
        if not quiet:
            self.note(f"exit code {outcome.code}" + "".join("\n          | " + line for line in outcome.text.splitlines()))
        self.check(time.monotonic() - began < self.longest_command, f"opshost did not end within {self.longest_command} s")
        self.check(outcome.code >= 0 or outcome.code == -signal.SIGKILL, f"opshost crashed with signal {-outcome.code}")
        return outcome

    def _record(self, event):
        if event["event"] == "step" and event["state"] not in ("begun", "attempt"):
            self.note(f"  {event['state']}: {event['path']}")
        elif event["event"] == "change" and event["state"] == "begun":
            self.note(f"    {event['function']} {event.get('subject', '')} {json.dumps(event.get('arguments'))[:120]}")
        if self.on_event:
            self.on_event(event)
