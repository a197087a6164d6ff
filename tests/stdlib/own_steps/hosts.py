"""The site of one incident: its hosts with their state and their log, the fault, and the opshost process."""

import asyncio
import json
import os
import re
import shutil
import signal
from asyncio.subprocess import DEVNULL, PIPE
from typing import NamedTuple

import files
from network import Machine
from procedures import BROKEN, CHANGES, HOSTS, MACHINES, NEEDS_REPAIR, READS

HERE = os.path.dirname(os.path.abspath(__file__))
COMMANDS = sorted([*CHANGES, *READS], key=len, reverse=True)
# Seconds after which an opshost process counts as hanging.
PATIENCE = 30


class Event(NamedTuple):
    """A line of the log. kind: "begin", "ok", "failed", "killed", "by hand", "fault", "opshost", or "meanwhile"."""

    kind: str
    host: str = ""
    command: str = ""
    value: str = ""  # the input at "begin", the output at "ok"
    state: frozenset = frozenset()  # of the host, before the event
    files: dict = {}  # host -> files.picture, after the event


class Result(NamedTuple):
    """The end of an opshost process. It is in the log, too."""

    code: int  # negative: a signal; None: it hung
    report: dict
    text: str
    states: dict
    unreachable: bool
    files: dict = {}  # host -> files.picture
    keeps_foreign: set = set()  # the hosts that have the text of the other tool
    kind: str = "exit"


def parse(machine, text):
    """The host that a command is about, and the command's name in the tables."""
    command = next((name for name in COMMANDS if (text + " ").startswith(name + " ")), None)
    return (machine.name if machine.name in HOSTS else text.rpartition(" ")[2]), command


def prepare(folder, data, binary):
    """Creates what all incidents share. `data` is a folder for the journals and the hosts' files."""
    for name in ("bin", "programs", "links", "tmp"):
        os.mkdir(f"{folder}/{name}")
    os.symlink(data, f"{folder}/data")
    os.symlink(binary, f"{folder}/bin/opshost")
    os.symlink(f"{HERE}/bin/ssh", f"{folder}/bin/ssh")
    for program in {name.split()[0] for name in COMMANDS}:
        os.symlink(f"{HERE}/bin/program", f"{folder}/programs/{program}")


def copy_folder(source, target):
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, symlinks=True)


class Site:
    def __init__(self, folder, point, fault, has_files):
        self.folder, self.work, self.point, self.fault = folder, f"{folder}/data/work", point, fault
        self.states = {host: frozenset() for host in HOSTS}
        self.log, self.is_armed, self.has_files = [], False, has_files
        self.process = self.interrupted = None
        self.held = self.session = self.machine = None  # the faulty command's exit code, its session and its machine
        self.polls = 0
        shutil.rmtree(self.work, ignore_errors=True)
        os.makedirs(f"{self.work}/.ssh")
        # With a proxy, opshost neither resolves the names nor opens a socket.
        self.write(".ssh/config", "ProxyCommand false\n")
        self.machines = []
        for name in MACHINES:
            os.mkdir(f"{self.work}/{name}")
            environment = {"HOME": f"{self.work}/{name}", "PATH": f"{folder}/programs:/usr/bin:/bin"}
            self.machines.append(Machine(name, folder, environment, self.on_line, self.on_program))
        if has_files:
            files.create(self.work, f"{HERE}/procedures")

    def pictures(self, hosts=HOSTS):
        return {host: files.picture(self.work, host) for host in hosts if self.has_files}

    def write(self, name, text):
        with open(f"{self.work}/{name}", "w") as file:
            file.write(text)

    def save(self, name):
        """A snapshot for `restore`. It replaces the last one of that name, and has no running command."""
        copy_folder(self.work, f"{self.folder}/data/{name}")
        unreachable = [machine.name for machine in self.machines if not machine.server]
        return name, dict(self.states), list(self.log), unreachable

    def restore(self, snapshot):
        name, states, log, unreachable = snapshot
        copy_folder(f"{self.folder}/data/{name}", self.work)
        self.states, self.log = dict(states), list(log)
        for machine in self.machines:
            if machine.name in unreachable:
                machine.take_link_down()

    def record(self, kind, host="", command="", value=""):
        seen = [host] if command == "shop reload" else []
        self.log.append(Event(kind, host, command, value, self.states.get(host, frozenset()), self.pictures(seen)))

    def apply(self, kind, host, command, output=""):
        self.record(kind, host, command, output)
        change = CHANGES[command]
        if kind in ("ok", "by hand"):
            self.states[host] = self.states[host] - change.clears | change.sets
        elif change.damages:
            self.states[host] |= {"damaged"}

    # The hosts

    @property
    def was_hit(self):
        return any(event.kind == "fault" for event in self.log)

    def is_hit(self, host, command, before):
        return self.is_armed and (host, command, before) == (self.point.host, self.point.command, self.fault.before)

    async def inject(self, machine):
        self.is_armed, self.machine = False, machine
        self.record("fault", self.point.host, self.point.command)
        for event in self.fault.events:
            await getattr(self, event)()

    async def on_line(self, machine, line):
        # The arguments of the script that tracks a command: VERB NAME MARK, then numbers and the command.
        job = re.search(r"opshost-job (\w+) \S+ \S+[\d ]*(.*)", re.sub(r"['\\]", "", line.rpartition("esac")[2]))
        verb = job and job[1]
        if verb in ("run", "stream") and self.is_hit(*parse(machine, job[2].strip()), before=True):
            await self.inject(machine)
            return False
        if verb in ("status", "wait", "since") and machine is self.machine and self.fault.polls:
            self.polls += 1
            if self.polls >= self.fault.polls or verb == "wait":
                await self.finish_command()
        return True

    async def on_program(self, machine, reader, writer, session):
        request = (await reader.readline()).decode()
        if request in ("", "killed\n"):
            return
        text, _, value = request[:-1].partition("|")
        host, command = parse(machine, text)
        assert command and host in HOSTS, f"{machine.name} has no command {text}"
        self.record("begin", host, command, value)
        code = 0
        if self.is_hit(host, command, before=False):
            self.held, self.session = asyncio.Future(), session
            killed = asyncio.create_task(reader.readline())
            await self.inject(machine)
            await asyncio.wait([self.held, killed], return_when=asyncio.FIRST_COMPLETED)
            killed.cancel()
            if not self.held.done():
                self.held.cancel()
                return self.record("killed", host, command) if command in READS else self.apply("killed", host, command)
            code = self.held.result()
        output = f"id-{len(self.log)}"
        if command in READS:
            code = 0 if READS[command](self.states[host]) else 1
            self.record("failed" if code else "ok", host, command)
        else:
            self.apply("failed" if code else "ok", host, command, output)
        writer.write(f"{code} {output}\n".encode())

    def is_command_running(self):
        return self.held is not None and not self.held.done()

    async def finish_command(self):
        """Lets a slow command end, and waits until its host has stored the result."""
        if self.is_command_running():
            await self.end_command()
            await asyncio.wait([self.session])

    async def settle(self):
        """Waits for all sessions, except that of a command that is held."""
        for machine in self.machines:
            for session in machine.sessions:
                if session is not self.session or not self.is_command_running():
                    await session

    async def bring_links_up(self):
        for machine in self.machines:
            await machine.bring_link_up()

    async def repair(self):
        await self.bring_links_up()
        await self.finish_command()
        for host in HOSTS:
            self.states[host] -= NEEDS_REPAIR

    async def close(self):
        await self.finish_command()
        for machine in self.machines:
            machine.take_link_down()
        await self.settle()

    # The events of faults.FAULTS

    async def end_command(self):
        self.held.set_result(0)

    async def fail_command(self):
        self.held.set_result(1)

    async def make_sick(self):
        self.states[self.point.host] |= {"sick"}

    async def kill_opshost(self):
        self.process.kill()
        await self.process.wait()

    async def terminate_opshost(self):
        self.process.send_signal(signal.SIGTERM)
        await self.interrupted.wait()

    async def terminate_opshost_again(self):
        if self.process.returncode is None:
            self.process.send_signal(signal.SIGTERM)

    async def cut_connections(self):
        self.machine.cut_connections()

    async def take_link_down(self):
        self.machine.take_link_down()

    async def silence_link(self):
        self.machine.is_silent = True

    # opshost

    async def read_errors(self):
        text = ""
        while line := (await self.process.stderr.readline()).decode():
            text += line
            if line.startswith("opshost: interrupted"):
                self.interrupted.set()
        self.interrupted.set()
        return text

    async def look(self, words, extra=None, as_text=False):
        """Runs `opshost WORDS --json`, without a line in the log. `extra`: for its environment."""
        environment = {"HOME": self.work, "TMPDIR": f"{self.folder}/tmp", "OPSHOST_STATE": f"{self.work}/state",
                       "SITE": self.folder, "PATH": f"{self.folder}/bin:/usr/bin:/bin", "LC_ALL": "C.UTF-8",
                       "OPSHOST_SSH_TRANSPORT": "openssh", **(extra or {})}
        if self.has_files:
            environment["WITH_FILES"] = "yes"
        json_flag = [] if as_text or words[0] == "abandon" else ["--json"]
        self.interrupted = asyncio.Event()
        self.process = await asyncio.create_subprocess_exec(
            f"{self.folder}/bin/opshost", words[0], *json_flag, *words[1:], stdin=DEVNULL, stdout=PIPE, stderr=PIPE,
            cwd=self.work, env=environment)
        ended = asyncio.gather(self.process.stdout.read(), self.read_errors(), self.process.wait())
        _, hanging = await asyncio.wait([ended], timeout=PATIENCE)
        if hanging:
            self.process.kill()
        output, errors, code = await ended
        await self.settle()
        document = re.search(r"^\{.*", output.decode(), re.M | re.S)
        report = json.loads(document[0]) if document else {}
        text = errors + ("" if document else output.decode())
        unreachable = any(not machine.server for machine in self.machines)
        pictures = self.pictures()
        return Result(None if hanging else code, report, text, dict(self.states), unreachable, pictures,
                      {host for host in pictures if files.has_foreign_text(self.work, host)})

    def may_stay_broken(self, words):
        state = frozenset().union(*self.states.values())
        if words[0] == "cleanup":
            return state & BROKEN or self.is_command_running()
        # A run continues after a clean-up that has failed.
        change = CHANGES.get(self.point.command)
        is_clean_up = change and change.leaves and not change.opposite
        return state & NEEDS_REPAIR or self.is_armed and (is_clean_up or "make_sick" in self.fault.events)

    async def opshost(self, words, timeout):
        """`timeout`: seconds, for the command of a fault that `times_out`. Waits are short only if they may fail."""
        self.record("opshost", command=" ".join(words))
        limits = {}
        if self.is_armed and self.fault.times_out:
            limits["SHORT_LIMIT"] = f"{self.point.host}|{self.point.command}|{timeout}s"
        if self.may_stay_broken(words):
            limits["HEALTH_LIMIT"] = f"{timeout}s"
        result = await self.look(words, limits)
        self.log.append(result)
        return result
