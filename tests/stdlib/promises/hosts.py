"""The hosts of one incident: a database with a role and data, an application that writes to it, and their log.

Scripts read a host's flags from files, and change them with commands. Steps write the files in `etc` directly, so the
hosts compare those files before each entry of the log.
"""

import os
from dataclasses import dataclass

from generate import FENCES, SHARED_FILES, Node

SERVICES = ("db-down", "app-down")
# A further member of the cluster. It is the primary while no host of the procedure has that role.
SPARE = "db0"


@dataclass(eq=False)
class Event:
    verb: str
    host: str = ""
    node: Node = None
    outcome: str = "ok"  # or "failed", "killed before", "killed after"
    flags: dict = None  # of the host, before the event: flag -> who has set it
    text: str = ""  # of a question, or what a change has destroyed
    answer: str = ""
    shown: str = ""  # the output of the process before the event
    position: int = 0  # of the host's data, before the event
    carried: int = None  # the position that the command names
    has_verified: bool = False  # a "verify" has found the host healthy, and the block's state has outlasted it

    @property
    def is_change(self):
        return self.verb not in ("reached", "question", "verify")

    @property
    def is_undo(self):
        return self.verb in ("undo", "erase")

    @property
    def is_unrepeatable(self):
        return self.verb == "apply" and "repeatable" not in self.node.traits

    @property
    def has_effect(self):
        return self.outcome in ("ok", "killed after")

    def __str__(self):
        if self.verb == "question":
            return f"question, answered with {self.answer}"
        remarks = [remark for remark in (self.outcome, self.text) if remark not in ("ok", "")]
        remarks += [f"with pos-{self.carried} at pos-{self.position}"] if self.carried else []
        return ", ".join([f"{self.host}: {self.verb} {self.node.name if self.node else ''}", *remarks])


class Host:
    def __init__(self, folder, name):
        self.name, self.folder = name, f"{folder}/{name}"
        self.flags = {}
        self.unsaved_writes = 0
        self.loaded = set()  # the lines that the database has read at its start
        for part in ("flags", "etc"):
            os.makedirs(f"{self.folder}/{part}")
        for file in (*SHARED_FILES, "notes"):
            self.write(file, "port = 1\n")
        self.lines = self.read_lines()
        self.position = 0
        self.advance()

    def advance(self):
        self.position += 1
        with open(f"{self.folder}/position", "w") as stream:
            stream.write(f"pos-{self.position}")

    def has_change(self, node):
        return node.id in self.flags or any(key == node.id for _, key in self.lines)

    def take_back(self, block):
        """Reverts the steps of a block's body, as a revert timer or the on-call does."""
        for node in block.walk():
            self.clear(node.id)
            self.clear(node.id + "-begun")
            if node.kind in ("setting", "line"):
                lines = self.read(node.subject).splitlines(keepends=True)
                self.write(node.subject, "".join(line for line in lines if not line.startswith(node.id)))

    def read(self, file):
        with open(f"{self.folder}/etc/{file}") as stream:
            return stream.read()

    def write(self, file, text):
        with open(f"{self.folder}/etc/{file}", "w") as stream:
            stream.write(text)

    def read_lines(self):
        """(file, key) of all lines. A step's key is the id of its node."""
        files = [name for name in os.listdir(f"{self.folder}/etc") if name == "notes" or name.endswith(".conf")]
        return {(file, line.partition("=")[0].strip()) for file in files for line in self.read(file).splitlines()}

    def set(self, flag, cause="run"):
        self.flags.setdefault(flag, cause)
        open(f"{self.folder}/flags/{flag}", "w").close()

    def clear(self, flag):
        if self.flags.pop(flag, None):
            os.unlink(f"{self.folder}/flags/{flag}")
            if flag == "db-down":
                self.loaded = set(self.lines)

    def stop_database(self, cause):
        """The database saves nothing when it stops. Returns the number of writes that no replica has."""
        lost, self.unsaved_writes = self.unsaved_writes, 0
        self.set("db-down", cause)
        return lost


class Site:
    def __init__(self, folder, procedure):
        self.procedure = procedure
        self.hosts = {name: Host(folder, name) for name in procedure.hosts}
        self.crashes_at_start = False
        self.is_spare_down = False
        self.is_release_bad = False
        self.bad_change = ()  # (host, handler or block, the step in its body)

    def flags(self):
        return {name: dict(host.flags) for name, host in self.hosts.items()}

    def promote(self, name):
        for host in self.hosts.values():
            host.clear("primary")
            host.unsaved_writes = 0
        if name != SPARE:
            self.hosts[name].set("primary")

    def count_members(self):
        """The cluster has three members, so a host may stop only while both others run."""
        for host in self.hosts.values():
            others = [other for other in self.hosts.values() if other is not host]
            if self.is_spare_down or any("db-down" in other.flags for other in others):
                host.set("no-quorum", "fault")
            else:
                host.clear("no-quorum")

    def expire(self, host):
        """Ends the states that have a time limit, and returns them."""
        blocks = [block for block in self.procedure.of_kind("block")
                  if block.subject in host.flags and block.subject not in SERVICES]
        for block in blocks:
            host.clear(block.subject)
            if block.subject == "armed":
                host.take_back(block)
        self.file_events()
        return [block.subject for block in blocks]

    def is_broken(self, host, node):
        """A bad release is a change that can be undone, in the body of the next handler or block with a `verify`."""
        if self.is_release_bad and not self.bad_change and node.traits & {"verify", "verify-later"}:
            self.bad_change = next(((host, node, step) for step in node.body if host.has_change(step)
                                    and (step.kind != "own" or "undo" in step.traits)), ())
        return self.bad_change[:2] == (host, node) and host.has_change(self.bad_change[2])

    def let_clients_write(self):
        self.count_members()
        for host in self.hosts.values():
            if not any(flag in host.flags for flag in FENCES):
                host.advance()
            if "primary" in host.flags and not any(flag in host.flags for flag in SERVICES):
                host.unsaved_writes += 10

    def file_events(self):
        """The changes of files since the last call. Their order among each other is unknown."""
        events = []
        for host in self.hosts.values():
            before, host.lines = host.lines, host.read_lines()
            for file, key in sorted(before ^ host.lines):
                node = self.procedure.by_id.get(key)
                verb = "overwrite" if not node else "write" if (file, key) in host.lines else "erase"
                events.append(Event(verb, host.name, node, flags=dict(host.flags), text="" if node else file,
                                    position=host.position))
        return events

    def start(self, host, node, flag):
        host.clear(flag)
        if flag in SERVICES and (self.crashes_at_start or self.is_broken(host, node)):
            self.crashes_at_start = False
            host.set(flag, "crash")

    def apply(self, event):
        host, node, lost = self.hosts[event.host], event.node, 0
        if event.verb == "restart" or event.verb == "enter" and node.subject == "db-down":
            lost = host.stop_database("run")
        if event.verb == "restart":
            self.start(host, node, "db-down")
        elif event.verb == "enter":
            host.set(node.subject)
        elif event.verb == "leave":
            self.start(host, node, node.subject)
        elif event.verb == "demote":
            self.promote(SPARE)
        elif event.verb == "undo":
            host.clear(node.id)
            host.clear(node.id + "-begun")
        elif event.verb in ("apply", "finish"):
            host.set(node.id + "-begun")
            if event.verb == "finish" or "twice" not in node.traits:
                host.set(node.id)
        event.text = f"{lost} writes are lost" if lost else ""
        self.let_clients_write()

    def verify(self, event):
        host = self.hosts[event.host]
        is_healthy = "db-down" not in host.flags and not self.is_broken(host, event.node)
        event.has_verified = is_healthy and event.node.subject in host.flags
        return "healthy" if is_healthy else "broken"

    def parse(self, words):
        """The host, node and verb of a command. A unit is named HOST-NODE, and only on:stopped uses units."""
        if words[0] == "site":
            return words[2], self.procedure.by_id[words[3]], words[1]
        unit = next((word for word in words if word[:3] in self.hosts), None)
        if not unit:
            return None, None, "other"
        verbs = {"stop": "enter", "start": "leave", "status": "status", "show": "show"}
        verb = next((verbs[word] for word in words if word in verbs), "other")
        return unit[:3], self.procedure.by_id[unit[4:7]], verb

    def query(self, host, node, verb):
        """The exit code and output of a command that changes nothing; None for any other command."""
        if verb == "other":
            return 0, ""
        cause = self.hosts[host].flags.get(node.subject)
        code, state, detail = {None: (0, "active", "running"), "crash": (1, "failed", "failed")}.get(
            cause, (3, "inactive", "dead"))
        if verb == "show":
            return 0, f"LoadState=loaded\\nActiveState={state}\\nSubState={detail}\\nUnitFileState=enabled\\n"
        return (code, detail + "\\n") if verb == "status" else None
