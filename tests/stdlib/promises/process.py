"""Runs one opshost process, unattended or at a pseudo-terminal, and serves the commands that it sends to the hosts."""

import json
import os
import pty
import re
import select
import shlex
import signal
import subprocess
import termios
from dataclasses import dataclass, field

from hosts import Event

HERE = os.path.dirname(os.path.abspath(__file__))
# Seconds without output or command after which a process counts as hanging.
PATIENCE = 20
# The file of --events, which shows when an automatic rollback begins.
EVENTS = "events.jsonl"
PROMPT = re.compile(r"(?:\[y/N\]|^([\w-]+(?:/[\w-]+)+)\?) \Z", re.M)
LOG_LINE = re.compile(r"^\d\d:\d\d:\d\d info: .*\n(?:  .*\n)*", re.M)
WARNING = re.compile(r"^\d\d:\d\d:\d\d warning: .*\n(?:  .*\n)*", re.M)


@dataclass(eq=False)
class Process:
    words: list
    at_terminal: bool = False
    fault: tuple = ()  # its kind; the number of the command that it hits, or the id of that command's node
    is_printed: bool = False
    moves: list = field(default_factory=list)  # what has happened since the last process
    plan: "Process" = None
    events: list = field(default_factory=list)
    text: str = ""
    code: int = None  # negative: a signal; None: it hung
    was_hit: bool = False
    flags_before: dict = None
    flags_after: dict = None
    # An automatic rollback is judged as a process of its own, which follows the failed part.
    is_automatic: bool = False
    rollback: "Process" = None
    may_remove_obstacle: bool = False  # by an earlier undo or an `enter`, according to its plan
    expired: tuple = ()  # (host, flag) of the states that the fault has ended

    @property
    def mode(self):
        """Where the process goes: "forward", "rollback" or "cleanup"."""
        if self.is_automatic:
            return "rollback"
        # A resume continues a rollback that has begun.
        if "--rollback" in self.words or self.plan and re.search(r'"summary":"Roll back|rolling back', self.plan.text):
            return "rollback"
        return "cleanup" if self.words[0] == "cleanup" else "forward"

    @property
    def changes(self):
        return [event for event in self.events if event.is_change]

    @property
    def questions(self):
        return [event for event in self.events if event.verb == "question"]

    @property
    def answers(self):
        return [word for flag, word in zip(self.words, self.words[1:]) if flag == "--answer"]

    @property
    def skipped_hosts(self):
        return skipped_hosts(self.words)

    @property
    def report(self):
        """The error with which the process has ended."""
        return ("\n" + WARNING.sub("", self.text)).partition("\nopshost: ")[2]

    @property
    def has_finished(self):
        return self.code in (0, 7) and self.mode != "cleanup"

    @property
    def printed(self):
        """The commands in the output that continue the run, without the word `opshost`."""
        lines = re.findall(r"(?:^ +|: +)opshost ((?:resume|cleanup|abandon) \d{8}-.*)$", self.text, re.M)
        return [shlex.split(re.sub(r" +[#(].*", "", line) if "'" not in line else line) for line in lines]


def skipped_hosts(words):
    return {host for flag, word in zip(words, words[1:]) if flag == "--skip-host" for host in word.split(",")}


def prepare(folder, binary, binary_for_runs):
    os.mkdir(f"{folder}/bin")
    os.symlink(binary, f"{folder}/bin/opshost")
    os.symlink(binary_for_runs, f"{folder}/bin/opshost-run")
    for name in ("site", "service", "systemctl", "journalctl"):
        os.symlink(f"{HERE}/bin/site", f"{folder}/bin/{name}")


class Runner:
    """`choose(text, choices)` answers a question at the terminal."""

    def __init__(self, programs, folder, site, choose):
        self.folder, self.site, self.choose = folder, site, choose
        self.environment = {"HOME": folder, "TMPDIR": folder, "SITE": folder, "OPSHOST_STATE": f"{folder}/state",
                            "PATH": f"{programs}/bin:/usr/bin:/bin", "LC_ALL": "C.UTF-8", "TERM": "dumb"}
        self.requests, self.replies = (self.open_pipe(name) for name in ("requests", "answers"))

    def open_pipe(self, name):
        os.mkfifo(f"{self.folder}/{name}")
        return os.open(f"{self.folder}/{name}", os.O_RDWR)

    def close(self):
        os.close(self.requests)
        os.close(self.replies)

    def start(self, process, is_retry):
        self.output, theirs = pty.openpty() if process.at_terminal else os.pipe()
        if process.at_terminal:
            termios.tcsetwinsize(theirs, (50, 400))
        goes_forward = process.words[0] in ("run", "resume") and process.mode == "forward"
        # `setsid --ctty` gives the process its controlling terminal.
        program = "opshost-run" if process.words[0] == "run" and not is_retry else "opshost"
        argv = ["setsid", "--ctty"] * process.at_terminal + [program, *process.words]
        self.child = subprocess.Popen(
            argv, stdin=theirs if process.at_terminal else subprocess.DEVNULL, stdout=theirs, stderr=theirs,
            cwd=self.folder, env=self.environment | ({"GOES_FORWARD": "yes"} if goes_forward else {}))
        os.close(theirs)

    def run(self, process, is_retry=False):
        self.process, self.raw, self.answered, self.commands = process, b"", 0, 0
        process.flags_before = self.site.flags()
        self.start(process, is_retry)
        while ready := select.select([self.output, self.requests], [], [], PATIENCE)[0]:
            # The output comes first, so that each event has everything that was shown before it.
            if self.output not in ready:
                for line in os.read(self.requests, 65536).decode().splitlines():
                    self.serve(*line.split())
            elif self.read_output():
                self.answer_question()
            else:
                self.notice_rollback()
                self.process.code = self.child.wait()
                break
        self.child.kill()
        self.child.wait()
        os.close(self.output)
        self.log_files()
        self.process.flags_after = self.site.flags()
        return process

    def notice_rollback(self):
        failed = self.process
        if EVENTS not in failed.words or failed.is_automatic or not os.path.exists(f"{self.folder}/{EVENTS}"):
            return
        with open(f"{self.folder}/{EVENTS}") as file:
            if not any(json.loads(line)["event"] == "rollback" for line in file if line.endswith("\n")):
                return
        failed.code, failed.flags_after = 2, self.site.flags()
        self.process = failed.rollback = Process(
            failed.words, failed.at_terminal, () if failed.was_hit else failed.fault, text=failed.text,
            flags_before=failed.flags_after, is_automatic=True)
        for event in self.site.file_events():
            (failed if event.verb == "write" else self.process).events.append(event)

    def read_output(self):
        try:
            data = os.read(self.output, 65536)
        except OSError:  # A terminal without a process has no end of file.
            return False
        self.raw += data
        self.process.text = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|\r", "", self.raw.decode(errors="replace"))
        return bool(data)

    def log_files(self):
        for event in self.site.file_events():
            event.shown = self.process.text
            self.process.events.append(event)

    def log(self, event):
        self.notice_rollback()
        self.log_files()
        event.shown = self.process.text
        self.process.events.append(event)

    def answer_question(self):
        unanswered = self.process.text[self.answered:]
        if self.process.at_terminal and (prompt := PROMPT.search(unanswered)):
            text = WARNING.sub("", LOG_LINE.split(unanswered)[-1])
            answer = self.choose(text, prompt[1].split("/") if prompt[1] else ["yes", "no"])
            self.log(Event("question", text=text, answer=answer))
            # The terminal echoes the answer.
            self.answered = len(self.process.text) + len(answer) + 1
            os.write(self.output, answer.encode() + b"\n")

    def serve(self, sender, *words):
        host, node, verb = self.site.parse(words)
        code, output = self.site.query(host, node, verb) or self.execute(host, node, verb, words[-1])
        os.write(self.replies, f"{sender} {code} {output.replace(chr(92), chr(92) * 2)}\n".encode())

    def execute(self, host, node, verb, last_word):
        server = self.site.hosts[host]
        event = Event(verb, host, node, flags=dict(server.flags), position=server.position,
                      carried=int(last_word[4:]) if last_word.startswith("pos-") else None)
        self.log(event)
        self.commands += 1
        kind, target = self.process.fault or ("", "")
        is_target = node.id == target if isinstance(target, str) else self.commands >= target
        is_due = is_target and not self.process.was_hit
        # Only a change can fail. A state expires after the command.
        if is_due and kind != "expiry" and (event.is_change or kind != "failed"):
            self.process.was_hit = True
            self.inject(kind, event)
        if event.is_change and event.has_effect:
            self.site.apply(event)
        if is_due and kind == "expiry":
            self.process.expired = tuple((host, flag) for flag in self.site.expire(server))
            self.process.was_hit = bool(self.process.expired)
        return int(event.outcome == "failed"), self.site.verify(event) if verb == "verify" else ""

    def inject(self, kind, event):
        if kind == "crash":
            self.site.crashes_at_start = True
        elif kind == "no quorum":
            self.site.is_spare_down = True
            self.site.count_members()
        elif kind == "bad release":
            self.site.is_release_bad = True
        elif kind == "failover":
            self.site.promote("db1")
        elif kind == "interrupt":
            self.child.send_signal(signal.SIGTERM)
            while "interrupted" not in self.process.text and select.select([self.output], [], [], PATIENCE)[0]:
                if not self.read_output():
                    break
        else:
            event.outcome = kind
            if kind != "failed":
                self.child.kill()
                self.child.wait()
