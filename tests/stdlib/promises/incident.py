"""Plays one seed: faults stop a run, the site changes meanwhile, and an operator follows the printed commands."""

import json
import os
import random
import re
import shutil

from generate import CONDITIONS, FENCES, READY_STEPS, SHARED_FILES, Procedure
from hosts import SERVICES, SPARE, Site
from process import EVENTS, HERE, Process, Runner, skipped_hosts

FAULTS = (*("failed",) * 5, *("killed before", "killed after", "interrupt") * 2, "crash", "no quorum", "bad release",
          "failover", "expiry")
RELEASE_FAULTS = ("failed", "bad release")
MOST_PROCESSES = 20
WITHOUT_ANSWERS = "the operator leaves out the answers"
RUN = ["run", "change.lua"]
RELEASE = [*RUN, "--on-failure", "rollback", "--events", EVENTS]
# These leave the printed route, leave work pending, or need a repair first.
DETOURS = {"stop", "again", "repl", "rollback", "skip-host", "--skip-host", "--skip-step"}


class Incident:
    def __init__(self, seed, programs, folder, has_ready_blocks, at_terminal):
        self.folder, self.at_terminal = folder, at_terminal
        self.procedure = Procedure(random.Random(seed), has_ready_blocks)
        self.random = random.Random(f"incident {seed}")
        self.start = self.random.choices(("plain", "automatic rollback", "saved plan"), (6, 3, 1))[0]
        # A CI job has --yes in every command.
        self.habits = ["--yes"] if self.random.random() < 0.4 and not at_terminal else []
        self.faults = FAULTS
        self.twin = None  # the same incident, with a terminal if this one has none
        self.retries = []  # (the number of processes before it, a second start of the run)
        self.site = Site(folder, self.procedure)
        self.runner = Runner(programs, folder, self.site, self.choose)
        self.processes, self.moves, self.scripts = [], [], []
        self.wants_rollback = self.has_declined = self.has_ended = self.is_retrying = False
        self.faults_left = self.random.choice((0, 1, 1, 1, 2, 2))
        self.stale_lines = {}  # process -> (host, key) that a running database has loaded, and no file has
        shutil.copy(f"{HERE}/parts.lua", folder)
        self.write_script()

    def write_script(self):
        self.scripts.append(self.procedure.source())
        with open(f"{self.folder}/change.lua", "w") as file:
            file.write(self.scripts[-1])

    # What happens while no process runs. Each function returns a description, or None if it does not apply.

    def fail_over(self, host):
        self.site.promote(host.name)
        return "becomes the primary"

    def lose_quorum(self, _):
        self.site.is_spare_down = True
        return f"its peer {SPARE} dies"

    def let_time_pass(self, host):
        states = self.site.expire(host)
        return states and f"{states} expire"

    def end_outage(self, host):
        """A repair by hand, after which clients write."""
        blocks = [node for node in self.procedure.of_kind("block")
                  if node.subject in FENCES and node.subject in host.flags]
        reverts = self.random.random() < 0.4
        for block in blocks:
            host.clear(block.subject)
            if reverts:
                host.take_back(block)
        return blocks and "the on-call ends the outage" + ", and restores the old state" * reverts

    def end_state(self, host):
        held = [node.subject for node in self.procedure.of_kind("block") if node.subject in host.flags]
        for flag in held if self.random.random() < 0.7 else held[:1]:
            host.clear(flag)
        return held and f"the on-call ends states; {sorted(set(held) & set(host.flags))} remain"

    def set_state(self, host):
        flags = [node.subject for node in self.procedure.of_kind("block") if node.subject not in host.flags]
        if flags:
            flag = self.random.choice(flags)
            host.set(flag, "crash" if flag in SERVICES and self.random.random() < 0.6 else "colleague")
            return f"{flag}, by a {host.flags[flag]}"

    def edit_file(self, host):
        files = sorted({node.subject for node in self.procedure.of_kind("setting", "line", "rewrite")})
        if files:
            last_nodes = [event.node for event in self.processes[-1].changes[-1:] if event.node]
            is_rewriting = any(node.kind == "rewrite" for node in last_nodes)
            file = "notes" if is_rewriting else self.random.choice(files)
            host.write(file, host.read(file) + f"repair{len(self.processes)}x{len(self.moves)} = 1\n")
            return f"the on-call edits {file}"

    def restore_file(self, host):
        file = self.random.choice(SHARED_FILES)
        if host.read(file) != "port = 1\n" and self.wants_rollback:
            host.write(file, "port = 1\n")
            return f"the on-call restores {file}"

    def edit_script(self, _):
        steps = [node for node in self.procedure.of_kind("own") if not node.traits & {"deleted", "renamed"}]
        if steps and self.random.random() < 0.7:
            self.random.choice(steps).traits.add(self.random.choice(("deleted", "renamed")))
        self.procedure.revision += 1
        self.write_script()
        return "a commit edits the script"

    def move(self, last):
        weights = {self.fail_over: 3, self.lose_quorum: 1.5, self.end_state: 3, self.end_outage: 5,
                   self.let_time_pass: 4, self.set_state: 2.5, self.edit_file: 4, self.restore_file: 1,
                   self.edit_script: 1}
        busy = [event.host for event in last.changes[-1:] if not last.has_finished]
        moves = self.random.choices(list(weights), list(weights.values()), k=self.random.choice((0, 1, 2, 3, 4)))
        for move in [self.end_outage] * (self.random.random() < 0.3) + moves:
            host = self.site.hosts[self.random.choice([*self.site.hosts, *busy, *busy])]
            if description := move(host):
                self.moves.append(f"{host.name}: {description}")
            self.site.file_events()
        self.site.let_clients_write()

    # The operator

    def repair(self, last):
        """Removes the cause that the last process has named."""
        self.site.crashes_at_start = self.site.is_release_bad = False
        self.site.bad_change = ()
        report = last.text.rpartition("\nopshost: ")[2] + "".join(event.text for event in last.questions[-1:])
        for host in self.site.hosts.values():
            named = {flag for text, flag in CONDITIONS.items() if text in report}
            named |= {"primary"} if re.search(r"failover.*procedure\.goal", report) else set()
            named |= set(SERVICES) if re.search(r"verify|procedure\.goal|\[service\.", report) else set()
            if "no-quorum" in named & set(host.flags):
                self.repair_peers(host)
            for flag in sorted(named & set(host.flags) - {"no-quorum"}):
                if flag == "primary":
                    self.site.promote(SPARE)
                elif host.flags[flag] == "run":
                    continue
                host.clear(flag)
                self.moves.append(f"{host.name}: the operator repairs {flag}")
        self.site.count_members()

    def repair_peers(self, host):
        peers = [peer for peer in self.site.hosts.values()
                 if peer is not host and peer.flags.get("db-down", "run") != "run"]
        if peers or self.site.is_spare_down:
            self.moves.append(f"{host.name}: the operator repairs its peers")
        self.site.is_spare_down = False
        for peer in peers:
            peer.clear("db-down")

    def choose(self, text, choices):
        if self.is_retrying:
            return "no" if "no" in choices else "stop"
        if any(condition in text for condition in CONDITIONS) and "stop" in choices and not self.has_declined:
            self.has_declined = True
            return "stop"
        if "keep" in choices:
            return self.random.choice([word for word in choices if word not in DETOURS] + ["keep"])
        return next((word for word in choices if word not in DETOURS), "stop")

    def printed_command(self, last):
        """The first printed command in the direction that the operator wants, or else the first of all."""
        # A command that has skipped a host prints its questions with that option.
        has_skipped = last.skipped_hosts and last.code == 3
        detours = DETOURS - {"--skip-host"} if has_skipped else DETOURS
        printed = [words for words in last.printed if not detours & set(words)]
        if last.code == 3 and not self.moves:  # Nothing is repaired, so checking again is useless.
            printed = [words for words in printed if set(words[2:]) - {"--rollback", *last.words}] or printed
        wanted = [words for words in printed if words[0] == "resume" and ("--rollback" in words) == self.wants_rollback]
        if self.processes[-1].mode == "rollback":
            wanted = printed
        restoring = [words for words in wanted if {"restore", "revert"} & set(words)]
        if restoring and self.random.random() < 0.35:
            return self.random.choice(restoring)
        return next(iter(wanted + printed), None)

    def look(self, *words):
        return self.runner.run(Process(list(words)))

    def typed(self, words):
        return words + [word for word in self.habits if word not in words]

    def choose_fault(self, words):
        kind = self.random.choice(self.faults)
        if words[0] != "run":
            return kind, self.random.randint(1, 3)
        # Few commands use a fact or depend on a timer, so chance alone would rarely hit them.
        delicate = [node.id for node in self.procedure.of_kind("own", "block")
                    if "carries" in node.traits or node.subject == "armed"]
        if delicate and EVENTS not in words and self.random.random() < 0.6:
            return self.random.choice(("failed", "killed before", "killed after")), self.random.choice(delicate)
        commands = sum(node.kind not in (*READY_STEPS, "check", "confirm") for _, node, _ in self.procedure.order)
        return kind, 1 if kind == "bad release" and self.random.random() < 0.6 else self.random.randint(1, commands + 1)

    def execute(self, words, is_printed=True):
        process = Process(self.typed(words), self.at_terminal, is_printed=is_printed, moves=self.moves)
        self.moves = []
        if words[0] == "resume":
            flags = [word for word in process.words[2:] if word not in ("--rollback", "--without-plan")]
            direction = "--rollback" if process.mode == "rollback" else "--resume"
            process.plan = self.look("plan", direction, "--json", *flags, words[1])
            # Only the page says whether an obstacle without an answer is certain.
            if "cannot restore" in process.plan.text and "--obstacles" not in words:
                process.may_remove_obstacle = "obstacle: " not in self.look("plan", direction, *flags, words[1]).text
        if self.faults_left and (words[0] == "run" or self.random.random() < 0.5):
            process.fault = self.choose_fault(words)
        self.runner.run(process)
        for process in filter(None, (process, process.rollback)):
            self.processes.append(process)
            self.faults_left -= process.was_hit
            self.wants_rollback = process.is_automatic or self.wants_rollback and process.mode != "forward"
            self.stale_lines[process] = {(host.name, key) for host in self.site.hosts.values()
                                         for _, key in host.loaded - host.lines if "db-down" not in host.flags}
        if words[0] == "run":
            self.run_id = max(os.listdir(f"{self.folder}/state/runs"), default="last")
        return process

    def retry_job(self, words):
        """Starts the run again, if that would repeat a change. Returns whether the second run has changed the site."""
        if not any(event.is_unrepeatable and event.has_effect and "deleted" not in event.node.traits
                   for process in self.processes for event in process.changes):
            return False
        self.is_retrying = True
        retry = self.runner.run(Process(self.typed(words), self.at_terminal), is_retry=True)
        self.is_retrying = False
        self.retries.append((len(self.processes), retry))
        return bool(retry.changes)

    def state(self):
        return json.loads(self.look("show", "--json", self.run_id).text)["state"]

    def next_command(self, last):
        """None: the run has ended, or nothing is printed."""
        if last.code is None:
            return None
        if last.has_finished and last.skipped_hosts and last.printed:
            self.repair(last)
            return self.printed_command(last)
        if last.has_finished or not last.printed and self.state() in ("done", "rolled_back", "abandoned"):
            self.has_ended = True
            return None
        if last.code != 3 or last.mode != "rollback" or self.random.random() < 0.7:
            self.repair(last)
        report = last if last.printed else self.look("show", self.run_id)
        is_untouched = not any(process.changes for process in self.processes)
        if ("has changed nothing" in last.text or is_untouched) and not self.printed_command(report):
            return RUN
        is_new_stop = last.was_hit or last.words[0] == "run" or last.mode == "cleanup"
        if is_new_stop and self.random.random() < 0.25 and self.retry_job(RUN):
            self.has_ended = True
            return None
        if is_new_stop:
            self.wants_rollback |= self.random.random() < 0.3
            self.move(last)
        cleanups = [words for words in report.printed if words[0] == "cleanup"]
        if is_new_stop and cleanups and last.mode != "cleanup" and self.random.random() < 0.3:
            return cleanups[0]
        skips = [words for words in report.printed if skipped_hosts(words) and "--rollback" not in words]
        # The oracle knows one point of no return for the run, which a skipped host would not reach.
        if is_new_stop and skips and not self.procedure.of_kind("point") and self.random.random() < 0.6:
            return skips[0]
        words = self.printed_command(report)
        # `--json` lists the commands without their answers.
        if is_new_stop and words and "--answer" in words and self.random.random() < 0.3:
            self.moves.append(WITHOUT_ANSWERS)
            return words[:words.index("--answer")]
        return words

    def follow(self, words, is_printed=False):
        self.has_ended = False
        while words and len(self.processes) < MOST_PROCESSES:
            words, is_printed = self.next_command(self.execute(words, is_printed)), True

    def first_command(self):
        if self.start == "automatic rollback":
            return RELEASE
        if self.start == "saved plan" and self.look("plan", "--save", "plan.json", "change.lua").code == 10:
            return ["run", "--as-planned", "plan.json"]
        return RUN

    def release(self):
        """A CI job on a healthy site, with one fault and no operator. Returns the state of its run."""
        self.faults, self.faults_left, self.habits, self.has_ended = RELEASE_FAULTS, 1, ["--yes"], True
        self.site.promote(self.random.choice((SPARE, *self.procedure.hosts)))
        try:
            self.execute(RELEASE, is_printed=False)
            return self.state()
        finally:
            self.runner.close()

    def play(self):
        self.site.promote(self.random.choice((SPARE, *self.procedure.hosts)))
        if self.random.random() < 0.08 and (description := self.set_state(self.site.hosts["db1"])):
            self.moves.append(f"db1: {description}")
        self.site.let_clients_write()
        try:
            first = self.first_command()
            self.follow(first)
            if any(retry.changes for _, retry in self.retries) or "--as-planned" in first and self.retry_job(first):
                return self
            if self.processes[-1].mode == "forward" and self.processes[-1].has_finished:
                self.wants_rollback = True
                self.move(self.processes[-1])
                self.follow(["resume", self.run_id, "--rollback"])
        finally:
            self.runner.close()
        return self
